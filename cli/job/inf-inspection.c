#include "cli/job/inf-inspection.h"

#include "cli/inf-daemon-connection.h"
#include "cli/inf-exit.h"
#include "common/inf-error.h"
#include "libinfinity/spec/inf-activation.h"
#include "libinfinity/spec/inf-job-script.h"
#include "libinfinity/views/inf-script-view.h"

/* Returns: (transfer full) (nullable): the reply of Jobs1.Inspect */
static InfScriptView *
fetch (const InfJobSpec *spec, GError **error)
{
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  g_autoptr (GVariant) reply = NULL;

  if (!jobs
      || !inf_dbus_jobs1_call_inspect_sync (jobs, inf_job_spec_to_dictionary (spec), &reply, NULL,
                                            error))
    return NULL;
  return inf_record_from_variant (&inf_script_view_type, reply, error);
}

/* Returns: (transfer full): a copy of the unfinished @spec, with the user's variables */
static InfJobSpec *
dup_with_variables (const InfJobSpec *spec)
{
  InfJobSpec *copy = inf_job_spec_copy (spec);
  g_auto (GStrv) env = g_get_environ ();

  /* The finished spec reports a failure. */
  inf_activation_pass_variables (copy, (const char *const *)env, NULL);
  return copy;
}

/* Returns: whether the file at the absolute @path would be a job script as the program of @spec */
bool
inf_job_inspection_finds_script (const InfJobSpec *spec, const char *path)
{
  InfScriptKind kind = inf_job_script_classify (path);

  if (kind != INF_SCRIPT_SHELL)
    return kind == INF_SCRIPT_WITH_DIRECTIVES;
  g_autoptr (InfJobSpec) copy = dup_with_variables (spec);
  inf_set_string (&copy->program, g_strdup (path));
  g_autoptr (InfScriptView) script = fetch (copy, NULL);
  return script && script->is_script;
}

/**
 * inf_job_inspection_apply_script:
 *
 * Like inf_job_script_apply(), but also sets the image that the script gives to Apptainer. If a
 * directive is invalid, @error lists the problems of the commands too.
 */
bool
inf_job_inspection_apply_script (InfJobSpec *spec, GPtrArray *notices, GError **error)
{
  g_autoptr (GError) refusal = NULL;

  inf_job_script_apply (spec, spec->program, notices, &refusal);
  /* Reading the commands of such a script would take seconds. */
  if (g_error_matches (refusal, INF_ERROR, INF_ERROR_TOO_LARGE))
    {
      g_propagate_error (error, g_steal_pointer (&refusal));
      return false;
    }
  g_autoptr (InfJobSpec) copy = dup_with_variables (spec);
  copy->is_script = TRUE;
  /* The invalid directives may request GPUs. */
  copy->ignores_gpus |= refusal != NULL;
  g_autoptr (InfScriptView) script = fetch (copy, refusal ? NULL : error);
  if (refusal)
    {
      const char *more = script ? script->refusal : "";

      g_set_error (error, refusal->domain, refusal->code, "%s%s%s", refusal->message,
                   *more ? "\n" : "", more);
      return false;
    }
  if (script && *script->image)
    {
      inf_set_string (&spec->image, g_strdup (script->image));
      spec->is_image_from_script = TRUE;
    }
  return script != NULL;
}

/* Refuses the finished @spec if its commands would not work, with the status of a shell. */
bool
inf_job_inspection_check (InfJobSpec *spec, GError **error)
{
  g_autoptr (InfScriptView) script = fetch (spec, error);

  if (!script)
    return false;
  spec->step_slots = script->step_slots;
  if (*script->refusal)
    g_set_error_literal (error, INF_EXIT_ERROR, INF_EXIT_NOT_EXECUTABLE, script->refusal);
  return !*script->refusal;
}
