#include "grid/submit/job/inf-script-changes.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "grid/detect/inf-script-survey.h"
#include "grid/submit/job/inf-defaults.h"
#include "libinfinity/spec/inf-directives.h"
#include "libinfinity/spec/inf-script-text.h"

/* Gives a retry the directives that its job script has now.
 *
 * A job's spec does not say which values came from its script. So each version of the script is
 * applied to a blank spec. Where the two results differ, the job gets the new value if it still has
 * the old one. Any other value was the user's own choice, and then the retry is refused. */

#define MAX_FIELDS 7

/* Fields that depend on each other, and change together. */
typedef struct
{
  const char *noun;
  const char *fields[MAX_FIELDS + 1];
  const char *option; /* of `job retry`, or NULL */
} Setting;

/* A retry keeps all other fields. They choose its files, its tasks, or what it may access. */
static const Setting settings[] = {
  { "time limit", { "time-limit-us" }, "--time-limit" },
  { "memory", { "memory-bytes", "memory-per-slot-bytes" }, "--memory" },
  { "size",
    { "ranks", "nodes", "slots", "all-slots", "cpus-per-rank", "exclusive", "ranks-per-node" } },
  { "GPUs", { "gpus", "gpus-per-rank", "gpu-memory-bytes", "gpu-type" } },
  { "retries", { "retries", "requeue" } },
  { "output file", { "output-file" } },
  { "error file", { "error-file" } },
  { "signal", { "signal" } },
  { "notification", { "notify" } },
  { "limit of failed tasks", { "max-fails" } },
  { "checkpoint interval", { "checkpoint-interval-us" } },
};

static gboolean
is_field_equal (const InfField *field, const InfJobSpec *a, const InfJobSpec *b)
{
  g_autoptr (GVariant) first = inf_field_get (field, a);
  g_autoptr (GVariant) second = inf_field_get (field, b);

  return g_variant_equal (first, second);
}

static gboolean
is_setting_equal (const Setting *setting, const InfJobSpec *a, const InfJobSpec *b)
{
  for (const char *const *name = setting->fields; *name; name++)
    if (!is_field_equal (inf_record_find_field (&inf_job_spec_type, *name), a, b))
      return FALSE;
  return TRUE;
}

static gboolean
copy_setting (const Setting *setting, InfJobSpec *to, const InfJobSpec *from, GError **error)
{
  for (const char *const *name = setting->fields; *name; name++)
    {
      const InfField *field = inf_record_find_field (&inf_job_spec_type, *name);
      g_autoptr (GVariant) value = inf_field_get (field, from);

      /* The codec cannot unset a string. */
      if (field->type == &inf_field_string && inf_field_is_omitted (field, from))
        inf_set_string (G_STRUCT_MEMBER_P (to, field->offset), NULL);
      else if (!inf_field_set (field, to, value, error))
        return FALSE;
    }
  return TRUE;
}

static gboolean
can_change (const InfField *field)
{
  for (guint i = 0; i < G_N_ELEMENTS (settings); i++)
    if (g_strv_contains (settings[i].fields, field->name))
      return TRUE;
  return FALSE;
}

/* Returns: (transfer full) (nullable): the job that the script @text would be without options */
static InfJobSpec *
read_version (const InfJobSpec *job, const char *text, const char *old_text, const char *name,
              GError **error)
{
  g_autoptr (InfJobSpec) spec = inf_record_new (&inf_job_spec_type);

  inf_set_string (&spec->program, g_strdup (job->program));
  spec->has_kind = TRUE;
  spec->working_dir = g_strdup (job->working_dir);
  spec->is_script = TRUE;
  spec->is_workflow = job->is_workflow;
  spec->is_attached = job->is_attached;
  spec->ignores_gpus = job->ignores_gpus;
  if (!inf_directives_apply_again (spec, text, old_text, name, error))
    return NULL;
  /* Only its defaults matter. Without the user's options, it need not be a valid job. */
  inf_job_spec_complete (spec, NULL, NULL);
  return g_steal_pointer (&spec);
}

static gboolean
check_fixed_fields (const InfJobSpec *before, const InfJobSpec *now, const char *name,
                    GError **error)
{
  /* The fields that users know come last. */
  for (guint i = inf_job_spec_type.n_fields; i-- > 0;)
    {
      const InfField *field = &inf_job_spec_type.fields[i];

      if (can_change (field) || is_field_equal (field, before, now))
        continue;
      return inf_error_set (error, INF_ERROR_INVALID,
                            "the directives of '%s' now give another '%s', which a retry cannot "
                            "change; undo that, or submit the script as a new job" INF_HINT
                            "run 'infinity submit %s', with the job's other options and arguments",
                            name, field->option ?: field->name, name);
    }
  return TRUE;
}

static gboolean
refuse_overridden (const Setting *setting, const char *name, GError **error)
{
  g_autofree char *text
      = g_strdup_printf ("the directives of '%s' change the job's %s, which you had chosen "
                         "yourself; undo that, or submit the script as a new job",
                         name, setting->noun);

  if (setting->option)
    return inf_error_set (error, INF_ERROR_INVALID, "%s" INF_HINT "retry with %s", text,
                          setting->option);
  return inf_error_set (error, INF_ERROR_INVALID,
                        "%s" INF_HINT
                        "run 'infinity submit %s', with the job's other options and arguments",
                        text, name);
}

static gboolean
is_in_limits (const Setting *setting, const InfJobLimits *limits)
{
  return (limits->time_limit_us > 0 && g_strv_contains (setting->fields, "time-limit-us"))
         || (limits->memory_bytes > 0 && g_strv_contains (setting->fields, "memory-bytes"));
}

static gboolean
apply_directives (InfJobSpec *spec, const char *old_text, const char *text, const char *name,
                  const InfJobLimits *limits, GError **error)
{
  g_autoptr (InfJobSpec) now = read_version (spec, text, old_text, name, error);
  g_autoptr (InfJobSpec) before = now ? read_version (spec, old_text, old_text, name, error) : NULL;

  if (!before)
    {
      g_prefix_error (error, "its directives have changed; correct them, or submit a new job: ");
      return FALSE;
    }
  if (!check_fixed_fields (before, now, name, error))
    return FALSE;
  for (const Setting *setting = settings; setting < settings + G_N_ELEMENTS (settings); setting++)
    {
      if (is_setting_equal (setting, before, now) || is_setting_equal (setting, spec, now)
          || is_in_limits (setting, limits))
        continue;
      if (!is_setting_equal (setting, spec, before))
        return refuse_overridden (setting, name, error);
      if (!copy_setting (setting, spec, now, error))
        return FALSE;
    }
  return TRUE;
}

/**
 * inf_script_changes_apply:
 * @spec: of a job script's job, with @limits. It may be partly changed on failure
 * @old_path: a copy of the script as the job last read it
 * @limits: those of the retry, which override the script
 * @error: %INF_ERROR_INVALID if a change cannot apply, with what to do instead
 *
 * Blocks.
 */
gboolean
inf_script_changes_apply (InfJobSpec *spec, const char *old_path, const InfJobLimits *limits,
                          GError **error)
{
  g_autofree char *text = inf_script_text_read_raw (spec->program);
  g_autofree char *name = g_filename_display_basename (spec->program);

  /* A workflow's program may be compiled. The snapshot reports one that is missing. */
  if (!text)
    return TRUE;
  g_autofree char *old_text = inf_script_text_read_raw (old_path) ?: g_strdup ("");
  if (g_str_equal (old_text, text))
    return TRUE;
  if (!inf_directives_are_equal (old_text, text)
      && !apply_directives (spec, old_text, text, name, limits, error))
    return FALSE;
  g_autoptr (InfJobFindings) findings = inf_job_findings_new ();
  g_autoptr (InfScriptSurvey) survey = inf_script_survey_new (spec, findings);
  spec->step_slots = survey->launches.step_slots;
  return inf_script_problems_check (survey->launches.problems, error)
         && inf_job_spec_validate (spec, error);
}
