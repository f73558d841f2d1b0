#include "grid/submit/inf-job-dependencies.h"

#include "common/inf-display.h"
#include "common/inf-fd.h"
#include "common/inf-hint.h"
#include "grid/submit/inputs/inf-held-spec.h"
#include "grid/submit/result/inf-job-delivery.h"
#include "libinfinity/spec/inf-dependency.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"
#include "results/inf-result-file.h"
#include "results/inf-result-path.h"

#include <fcntl.h>
#include <string.h>

/* Holds a job until the jobs in its spec's `after` have ended. It then reads their outputs from
 * the user's folders, so `afterok` also requires that they have arrived there. A job can only name
 * older ones, so there are no cycles. */

#define AWAITED_KEY "awaited-jobs"

/* Returns whether @name has the form JOB_INDEX or JOB_[INDICES]. */
static gboolean
names_task (InfJobStore *store, const char *name)
{
  const char *end = strrchr (name, '_');
  gboolean has_index = end && (g_ascii_isdigit (end[1]) || end[1] == '[');
  g_autofree char *start = has_index ? g_strndup (name, (gsize)(end - name)) : NULL;
  g_autoptr (InfJob) job = start ? inf_job_store_get (store, start, NULL) : NULL;

  return job != NULL;
}

/* Returns: (transfer full) (nullable) (element-type InfJob): the matches, oldest first */
static GPtrArray *
find_matches (InfJobStore *store, const char *pattern, GError **error)
{
  guint total;
  g_autoptr (InfJobRows) rows = inf_job_store_select_matching (
      store, pattern, 0, INF_JOB_SPEC_MAX_DEPENDENCIES, &total, error);

  if (!rows)
    return NULL;
  if (total > INF_JOB_SPEC_MAX_DEPENDENCIES)
    {
      inf_error_set (error, INF_ERROR_INVALID,
                     "'%s' matches %u jobs, but a job can depend on at most %d" INF_HINT
                     "remove old jobs with 'infinity job rm', or submit the jobs as an array",
                     pattern, total, INF_JOB_SPEC_MAX_DEPENDENCIES);
      return NULL;
    }
  g_autoptr (GPtrArray) jobs = inf_record_list_new ();
  for (guint i = inf_job_rows_get_n (rows); i > 0; i--)
    {
      InfJob *job = inf_job_rows_read (rows, i - 1);

      if (job)
        g_ptr_array_add (jobs, job);
    }
  if (jobs->len > 0)
    return g_steal_pointer (&jobs);
  inf_error_set (error, INF_ERROR_NOT_FOUND, "no job matches '%s'", pattern);
  return NULL;
}

/* Returns: (transfer full) (nullable) (element-type InfJob): the jobs that @name stands for */
static GPtrArray *
find_jobs (InfJobStore *store, const char *name, GError **error)
{
  if (inf_job_name_is_pattern (name))
    return find_matches (store, name, error);
  g_autoptr (InfJob) job = inf_job_store_get (store, name, error);
  if (!job)
    return NULL;

  /* A number from another cluster must not pass as the prefix of an id. */
  g_autofree char *number = inf_job_id_to_slurm (job->id_text);
  if (!name[strspn (name, G_CSET_DIGITS)] && !g_str_equal (name, number))
    {
      inf_error_set (error, INF_ERROR_NOT_FOUND, "no such job '%s'", name);
      return NULL;
    }
  GPtrArray *jobs = inf_record_list_new ();
  g_ptr_array_add (jobs, g_steal_pointer (&job));
  return jobs;
}

/* Returns whether @earlier has ended in a way that @dependency does not accept. */
static gboolean
has_ended_otherwise (const InfJob *earlier, const char *dependency)
{
  if (!inf_job_is_finished (earlier))
    return FALSE;
  gboolean is_done = inf_job_get_state (earlier) == INF_JOB_DONE;
  g_auto (GStrv) pending = inf_job_delivery_list_pending (earlier);
  if (is_done && pending[0] && !inf_dependency_is_met (dependency, FALSE))
    return TRUE;
  return !inf_dependency_is_met (dependency, is_done && !inf_job_is_delivery_incomplete (earlier));
}

/* Refuses the pattern in @dependency if one of its @matches would fail the new job at once. Only
 * the user knows whether that match is a leftover, or a failure that matters. */
static gboolean
check_matches (const char *dependency, const GPtrArray *matches, GError **error)
{
  const char *pattern = inf_dependency_get_job (dependency);
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  g_autoptr (GString) words = g_string_new (NULL);

  for (guint i = 0; i < matches->len; i++)
    {
      const InfJob *job = matches->pdata[i];

      if (!has_ended_otherwise (job, dependency))
        continue;
      g_autofree char *quoted = inf_hint_quote (job->name);
      g_strv_builder_add (builder, job->name);
      g_string_append_printf (words, " %s", quoted);
    }
  g_auto (GStrv) names = g_strv_builder_end (builder);
  if (!names[0])
    return TRUE;

  g_autofree char *shown = inf_display_strv (names);
  g_autofree char *quoted_pattern = inf_hint_quote (pattern);
  if (g_strv_length (names) > INF_DISPLAY_MAX_NAMES)
    g_string_printf (words, " %s", quoted_pattern);
  if (inf_dependency_is_met (dependency, FALSE))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "'%s' matches %s, which succeeded, so the job could never start" INF_HINT
                          "to leave such jobs out, run: infinity job rm%s",
                          pattern, shown, words->str);
  return inf_error_set (
      error, INF_ERROR_INVALID,
      "'%s' matches %s, which ended without success or without delivering all outputs" INF_HINT
      "retry such jobs first, use afterany, or leave them out with: infinity job rm%s",
      pattern, shown, words->str);
}

/* Adds @dependency to @resolved once for each of its jobs, with the job's full id. */
static gboolean
resolve_one (InfJobStore *store, const char *dependency, GPtrArray *resolved, GError **error)
{
  const char *name = inf_dependency_get_job (dependency);
  g_autoptr (GError) problem = NULL;
  g_autoptr (GPtrArray) jobs = find_jobs (store, name, &problem);

  if (!jobs && inf_error_is_not_found (problem) && names_task (store, name))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "a dependency on one task ('%s') is not supported; name the whole array",
                          name);
  if (!jobs)
    return inf_error_set (error, INF_ERROR_INVALID, "invalid dependency: %s", problem->message);
  if (inf_job_name_is_pattern (name) && !check_matches (dependency, jobs, error))
    return FALSE;
  for (guint i = 0; i < jobs->len; i++)
    {
      const InfJob *job = jobs->pdata[i];
      g_autofree char *item
          = g_strdup_printf ("%.*s%s", (int)(name - dependency), dependency, job->id_text);

      if (!g_ptr_array_find_with_equal_func (resolved, item, g_str_equal, NULL))
        g_ptr_array_add (resolved, g_steal_pointer (&item));
    }
  return TRUE;
}

/**
 * inf_job_dependencies_resolve:
 * @error: #INF_ERROR_INVALID
 *
 * Rewrites the dependencies of a new job, so that each has one condition and one full job id. A
 * pattern stands for all jobs that match it now, whether they have ended or not.
 */
gboolean
inf_job_dependencies_resolve (InfJobStore *store, InfJobSpec *spec, GError **error)
{
  g_autofree char *text = g_strjoinv (",", spec->after);
  g_autoptr (GPtrArray) resolved = g_ptr_array_new_with_free_func (g_free);

  if (!spec->after[0])
    return TRUE;
  if (spec->no_wait)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "a job with dependencies has to wait" INF_HINT
                          "use either --after or --no-wait");
  g_auto (GStrv) all = inf_dependency_parse (text, error);
  if (!all)
    return FALSE;
  gboolean has_too_many = g_strv_length (all) > INF_JOB_SPEC_MAX_DEPENDENCIES;
  for (char **item = all; *item && !has_too_many; item++)
    {
      if (!resolve_one (store, *item, resolved, error))
        return FALSE;
      has_too_many = resolved->len > INF_JOB_SPEC_MAX_DEPENDENCIES;
    }
  if (has_too_many)
    return inf_error_set (error, INF_ERROR_INVALID, "a job can depend on at most %d jobs",
                          INF_JOB_SPEC_MAX_DEPENDENCIES);
  g_ptr_array_add (resolved, NULL);
  inf_set_strv (&spec->after, (char **)g_ptr_array_steal (resolved, NULL));
  return TRUE;
}

/* A job's own earlier attempts count too. There are at most as many as a job can name. */
void
inf_job_dependencies_add_predecessor (InfJobFindings *findings, const char *name)
{
  guint n = g_strv_length (findings->predecessors);

  if (n >= INF_JOB_SPEC_MAX_DEPENDENCIES
      || g_strv_contains ((const char *const *)findings->predecessors, name))
    return;
  findings->predecessors = g_renew (char *, findings->predecessors, n + 2);
  findings->predecessors[n] = g_strdup (name);
  findings->predecessors[n + 1] = NULL;
}

/* Adds the jobs that the new job @spec depends on to @findings, and those that they depend on. */
void
inf_job_dependencies_find_predecessors (InfJobStore *store, const InfJobSpec *spec,
                                        InfJobFindings *findings)
{
  g_autofree char *text = g_strjoinv (",", spec->after);
  g_auto (GStrv) direct = *text ? inf_dependency_parse (text, NULL) : NULL;

  for (char **item = direct; item && *item; item++)
    {
      /* The dependencies of a preview are not resolved. */
      g_autoptr (GPtrArray) jobs = find_jobs (store, inf_dependency_get_job (*item), NULL);

      for (guint i = 0; jobs && i < jobs->len; i++)
        {
          const InfJob *job = jobs->pdata[i];

          inf_job_dependencies_add_predecessor (findings, job->name);
          for (char **name = job->findings->predecessors; *name; name++)
            inf_job_dependencies_add_predecessor (findings, *name);
        }
    }
}

/* Returns: whether the job @active has not been released, and still can be */
gboolean
inf_job_dependencies_is_held (InfActiveJob *active)
{
  return active->job->stage == INF_JOB_STAGE_HELD && !active->driver->is_suspended;
}

static void
report (InfActiveJob *active, InfCauseCode code, const char *other, InfCause *because)
{
  const InfCause cause = { code, .other = other, .because = because };

  inf_job_driver_handle (active->driver,
                         &(InfJobEvent){ INF_JOB_EVENT_DEPENDENCY, .obstacle.cause = &cause });
}

/* Returns whether @spec waits for the job @id with `afterok`. */
static gboolean
requires_success (const InfJobSpec *spec, const char *id)
{
  for (char **item = spec->after; *item; item++)
    if (g_str_equal (inf_dependency_get_job (*item), id) && !inf_dependency_is_met (*item, FALSE))
      return TRUE;
  return FALSE;
}

/* Returns: (transfer full): the command that copies all outputs of @job to @folder */
static char *
format_export (const InfJob *job, const char *folder)
{
  g_autofree char *name = inf_hint_quote (job->name);
  g_autofree char *quoted = g_shell_quote (folder);

  return g_strdup_printf ("infinity results %s --to %s", name, quoted);
}

/* Returns: (transfer full): the command that delivers the @pending outputs of @earlier */
static char *
format_delivery (const InfJob *earlier, char **pending)
{
  g_autofree char *export = format_export (earlier, earlier->spec->to ?: "DIR");
  g_autoptr (GString) names = g_string_new (" --");

  /* A host has chosen these names, and the user pastes them into a shell. */
  for (char **path = pending; *path; path++)
    {
      g_autofree char *quoted = g_shell_quote (*path);

      g_string_append_printf (names, " %s", quoted);
    }
  if (g_str_equal (pending[0], INF_JOB_ALL_OUTPUTS))
    g_string_truncate (names, 0);
  else if (g_strv_length (pending) > INF_DISPLAY_MAX_NAMES
           || g_strv_contains ((const char *const *)pending, INF_JOB_ALL_OUTPUTS))
    g_string_assign (names, " FILE…");
  return g_strconcat (export, " --force", names->str, NULL);
}

static InfCauseCode
describe_end (const InfJob *earlier)
{
  InfJobState state = inf_job_get_state (earlier);

  if (state != INF_JOB_DONE)
    return state == INF_JOB_FAILED ? INF_CAUSE_EARLIER_FAILED : INF_CAUSE_EARLIER_CANCELLED;
  if (!inf_job_is_delivery_incomplete (earlier))
    return INF_CAUSE_EARLIER_SUCCEEDED;
  if (earlier->delivery.had_conflict)
    return INF_CAUSE_EARLIER_HAS_CONFLICT;
  return earlier->log.is_truncated ? INF_CAUSE_EARLIER_LOST_LOG : INF_CAUSE_EARLIER_LOST_OUTPUTS;
}

/* Fails the held job if it depends on another end of the finished job @earlier, or on outputs that
 * the user does not have. */
static gboolean
check_end (InfActiveJob *active, const InfJob *earlier)
{
  const InfJob *job = active->job;
  InfJobState state = inf_job_get_state (earlier);
  gboolean is_ok = state == INF_JOB_DONE && !inf_job_is_delivery_incomplete (earlier);
  g_auto (GStrv) pending = inf_job_delivery_list_pending (earlier);
  gboolean lacks_outputs = state == INF_JOB_DONE && pending[0];

  if (lacks_outputs && requires_success (job->spec, earlier->id_text))
    {
      g_autofree char *command = format_delivery (earlier, pending);

      report (active, INF_CAUSE_DEPENDENCY_FAILED, earlier->name,
              &(InfCause){ INF_CAUSE_EARLIER_WITHHELD, .program = command });
      return FALSE;
    }
  for (char **item = job->spec->after; *item; item++)
    if (g_str_equal (inf_dependency_get_job (*item), earlier->id_text)
        && !inf_dependency_is_met (*item, is_ok))
      {
        report (active, INF_CAUSE_DEPENDENCY_FAILED, earlier->name,
                &(InfCause){ describe_end (earlier) });
        return FALSE;
      }
  return TRUE;
}

/* `afterany` and `afternotok` accept a job whose outputs are incomplete. */
static void
warn_of_pending (InfActiveJob *active, const InfJob *earlier)
{
  g_auto (GStrv) pending = inf_job_delivery_list_pending (earlier);

  if (!pending[0])
    return;
  g_autofree char *message = g_strdup_printf (
      "warning: this job does not get the outputs of job %s that were withheld or not delivered",
      earlier->name);
  inf_job_streams_announce (active->streams, message);
}

/* A job stays active until its final state is on disk. */
static gboolean
has_ended (GHashTable *active_jobs, const InfJob *job)
{
  return inf_job_is_finished (job) && !g_hash_table_contains (active_jobs, job->id_text);
}

/* Looks up the job's dependencies, and adds those that have not ended to @awaited.
 *
 * Returns: whether all are met */
static gboolean
review (GHashTable *active_jobs, InfActiveJob *active, GPtrArray *awaited)
{
  g_autoptr (GPtrArray) ended = inf_record_list_new ();

  for (char **item = active->job->spec->after; *item; item++)
    {
      const char *id = inf_dependency_get_job (*item);
      g_autoptr (GError) error = NULL;
      InfJob *earlier
          = inf_active_job_find_job (active_jobs, active->driver->job_store, id, &error);

      if (!earlier)
        {
          InfCause removed = { INF_CAUSE_EARLIER_REMOVED };
          InfCause unreadable = { INF_CAUSE_SYSTEM_MESSAGE, .detail = error->message };

          report (active, INF_CAUSE_DEPENDENCY_FAILED, id,
                  inf_error_is_not_found (error) ? &removed : &unreadable);
          return FALSE;
        }
      gboolean is_over = has_ended (active_jobs, earlier);
      g_ptr_array_add (is_over ? ended : awaited, earlier);
      if (is_over && !check_end (active, earlier))
        return FALSE;
    }
  if (awaited->len > 0)
    {
      report (active, INF_CAUSE_AWAITING_JOB, ((InfJob *)awaited->pdata[0])->name, NULL);
      return FALSE;
    }
  for (guint i = 0; i < ended->len; i++)
    warn_of_pending (active, ended->pdata[i]);
  report (active, INF_CAUSE_AWAITING_JOB, ((InfJob *)ended->pdata[0])->name,
          &(InfCause){ INF_CAUSE_READING_INPUTS });
  return TRUE;
}

static gboolean
is_same_job (gconstpointer a, gconstpointer b)
{
  return g_str_equal (((const InfJob *)a)->id_text, ((const InfJob *)b)->id_text);
}

/* Call this for a watched job @active whenever any job has changed.
 *
 * Returns: whether that has met the last dependency */
gboolean
inf_job_dependencies_update (GHashTable *active_jobs, InfJob *changed, InfActiveJob *active)
{
  GPtrArray *awaited = g_object_get_data (G_OBJECT (active), AWAITED_KEY);
  guint index;

  if (!awaited || !inf_job_dependencies_is_held (active) || !has_ended (active_jobs, changed)
      || !g_ptr_array_find_with_equal_func (awaited, changed, is_same_job, &index)
      || !check_end (active, changed))
    return FALSE;
  /* The list may name a job more than once. */
  do
    g_ptr_array_remove_index (awaited, index);
  while (g_ptr_array_find_with_equal_func (awaited, changed, is_same_job, &index));
  if (awaited->len == 0)
    return review (active_jobs, active, awaited);
  report (active, INF_CAUSE_AWAITING_JOB, ((InfJob *)awaited->pdata[0])->name, NULL);
  return FALSE;
}

/* If the started job @active is held, makes it fail once a dependency cannot be met.
 *
 * Returns: whether it is held, and its dependencies are met already */
gboolean
inf_job_dependencies_watch (GHashTable *active_jobs, InfActiveJob *active)
{
  if (!inf_job_dependencies_is_held (active))
    return FALSE;
  GPtrArray *awaited = inf_record_list_new ();
  g_object_set_data_full (G_OBJECT (active), AWAITED_KEY, awaited,
                          (GDestroyNotify)g_ptr_array_unref);
  return review (active_jobs, active, awaited);
}

/* Returns: (transfer full) (element-type InfJob): private copies of the jobs that @spec waits for
 *   with `afterok` */
GPtrArray *
inf_job_dependencies_list_required (InfJobStore *store, const InfJobSpec *spec)
{
  GPtrArray *required = inf_record_list_new ();

  for (char **item = spec->after; *item; item++)
    {
      if (inf_dependency_is_met (*item, FALSE))
        continue;
      InfJob *job = inf_job_store_get (store, inf_dependency_get_job (*item), NULL);
      if (job)
        g_ptr_array_add (required, job);
    }
  return required;
}

/* Returns whether the job @spec gets @folder (nullable), or something in it. */
static gboolean
reads_folder (const InfJobSpec *spec, const InfJobFindings *findings, const char *folder)
{
  if (!folder)
    return FALSE;
  g_autofree char *path = g_canonicalize_filename (folder, "/");
  for (guint i = 0; i < spec->inputs->len; i++)
    if (inf_path_is_within (((InfJobInput *)spec->inputs->pdata[i])->path, path))
      return TRUE;
  for (char **input = findings->chosen_inputs; input && *input; input++)
    if (inf_path_is_within (*input, path))
      return TRUE;
  return inf_job_spec_sends_path (spec, findings, path);
}

/* Returns whether the job @spec would look in vain for the outputs of @earlier. If it has nothing
 * to do with the folder of @earlier, the dependency only orders the jobs. */
static gboolean
misses_destination (const InfJobSpec *spec, const InfJobFindings *findings, const InfJob *earlier)
{
  const char *to = earlier->spec->to;
  const char *copied_to = earlier->delivery.copied_to;

  if (!to && !copied_to)
    return TRUE;
  if (reads_folder (spec, findings, to) || reads_folder (spec, findings, copied_to))
    return FALSE;
  return earlier->spec->working_dir
         && inf_job_spec_sends_path (spec, findings, earlier->spec->working_dir);
}

/* Returns whether the job path @path could have been delivered, and would be sent from there. */
static gboolean
is_visible_output (const InfJob *job, const char *path)
{
  if (inf_job_path_is_outside (path))
    {
      g_autofree char *local = inf_job_path_to_absolute ("/", path);

      if (!inf_job_spec_sends_path (job->spec, job->findings, local))
        return FALSE;
    }
  return inf_job_delivery_is_visible (job, path);
}

static gboolean
has_visible_output (const InfJob *job, const InfResultManifest *result)
{
  for (guint i = 0; i < result->outputs->len; i++)
    {
      const InfTreeEntry *output = inf_tree_get (result->outputs, i);

      if (is_visible_output (job, inf_result_path_get_job_path (output->path)))
        return TRUE;
    }
  return FALSE;
}

/* Returns whether the job @spec gets the local @path of @output, but with other content. */
static gboolean
is_stale (const InfJobSpec *spec, const InfJobFindings *findings, const InfTreeEntry *output,
          const char *path)
{
  g_autofree char *folder = g_path_get_dirname (path);
  g_autofree char *name = g_path_get_basename (path);

  if (*name == '.' || !inf_job_spec_sends_path (spec, findings, path))
    return FALSE;
  inf_autofd int folder_fd = open (folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const InfTreeEntry expected = { .path = name, .object = output->object };
  return inf_result_file_check (folder_fd, &expected, NULL) != INF_RESULT_VERIFIED;
}

/* Jobs often write to places that nobody reads, so an output outside their folders counts only if
 * the job @spec would get that place. */
static gboolean
check_outside_outputs (const InfJob *earlier, const InfResultManifest *result,
                       const InfJobSpec *spec, const InfJobFindings *findings, GError **error)
{
  const char *to = earlier->spec->to;
  gboolean went_to_folders = to && inf_result_folders_is_project_path (result->folders, to);

  for (guint i = 0; i < result->outputs->len; i++)
    {
      const InfTreeEntry *output = inf_tree_get (result->outputs, i);

      if (output->kind != INF_ENTRY_FILE || !inf_job_path_is_outside (output->path))
        continue;
      if (went_to_folders && inf_result_folders_contain (result->folders, output->path))
        continue;
      const char *path = output->path + strlen (INF_JOB_FOLDER_OUTSIDE);
      if (!is_stale (spec, findings, output, path))
        continue;
      g_autofree char *quoted = inf_hint_quote (earlier->name);
      if (earlier->delivery.n_offered > 0)
        return inf_error_set (error, INF_ERROR_INVALID,
                              "job %s wrote '%s', which stayed in its result; deliver it with "
                              "\"infinity results %s --deliver\", or give that job the folder as "
                              "an input",
                              earlier->name, path, quoted);
      return inf_error_set (error, INF_ERROR_INVALID,
                            "job %s wrote '%s', which stayed in its result; copy it from there, "
                            "or give that job the folder as an input",
                            earlier->name, path);
    }
  return TRUE;
}

static gboolean
check_result (const InfJob *earlier, const InfJobSpec *spec, const InfJobFindings *findings,
              InfResults *results, GError **error)
{
  gboolean is_elsewhere = misses_destination (spec, findings, earlier);
  g_autoptr (InfResultManifest) result = inf_results_load (results, earlier->name, NULL);

  /* The user has removed the result, and so has no use for it. */
  if (!result)
    return TRUE;
  if (!check_outside_outputs (earlier, result, spec, findings, error))
    return FALSE;
  if (!is_elsewhere || !has_visible_output (earlier, result))
    return TRUE;
  if (!inf_held_spec_reads_later (spec))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "an uploaded job cannot get the outputs of job %s; upload them with it, "
                          "or use afterany if it only has to wait",
                          earlier->name);
  g_autofree char *export
      = format_export (earlier, spec->working_dir ? inf_job_spec_get_project_dir (spec) : "DIR");
  return inf_error_set (error, INF_ERROR_INVALID,
                        "the outputs of job %s are not in a folder that this job gets; copy them "
                        "with \"%s\", or use afterany if the job only has to wait",
                        earlier->name, export);
}

/**
 * inf_job_dependencies_check_results:
 * @required: from inf_job_dependencies_list_required()
 * @error: #INF_ERROR_INVALID
 *
 * Refuses the job @spec if it would run without outputs that were copied to no folder or another
 * one. Blocks.
 */
gboolean
inf_job_dependencies_check_results (const GPtrArray *required, const InfJobSpec *spec,
                                    const InfJobFindings *findings, InfResults *results,
                                    GError **error)
{
  for (guint i = 0; i < required->len; i++)
    if (!check_result (required->pdata[i], spec, findings, results, error))
      return FALSE;
  return TRUE;
}

/* Lets the held job @active wait for hosts, or fails it with @error (nullable). */
void
inf_job_dependencies_release (InfActiveJob *active, const GError *error)
{
  if (!error)
    {
      inf_job_driver_handle (active->driver, &(InfJobEvent){ INF_JOB_EVENT_DEPENDENCY });
      return;
    }
  report (active, INF_CAUSE_NODE_FAILED, NULL,
          &(InfCause){ INF_CAUSE_RELEASE_FAILED, .detail = error->message });
}
