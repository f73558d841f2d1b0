#include "grid/submit/inf-job-reader.h"

#include "common/inf-blocking.h"
#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "grid/detect/inf-learned-software.h"
#include "grid/detect/inf-script-survey.h"
#include "grid/software/inf-missing.h"
#include "grid/submit/inf-job-dependencies.h"
#include "grid/submit/inputs/inf-code-choice.h"
#include "grid/submit/inputs/inf-file-choice.h"
#include "grid/submit/inputs/inf-held-spec.h"
#include "grid/submit/inputs/inf-look-ahead.h"
#include "grid/submit/inputs/inf-project-changes.h"
#include "grid/submit/inputs/inf-script-dir.h"
#include "grid/submit/inputs/inf-script-logs.h"
#include "grid/submit/job/inf-kept-files.h"
#include "grid/submit/job/inf-script-changes.h"
#include "grid/submit/job/inf-sent-files.h"
#include "grid/submit/task/inf-task-table.h"
#include "libinfinity/spec/inf-array-parameters.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "results/inf-result-merger.h"

#include <string.h>

#define SOFTWARE_BUSY_TIMEOUT_US (2 * G_TIME_SPAN_MINUTE)
#define SOFTWARE_BUSY_DELAY_US (500 * G_TIME_SPAN_MILLISECOND)

/* Takes over the references to @spec and @findings. */
static InfJobReader *
create (InfJobContext *context, InfJobSpec *spec, InfJobFindings *findings, InfCopy *copy)
{
  InfJobReader *self = g_new0 (InfJobReader, 1);

  self->spec = spec;
  self->findings = findings;
  self->copy = inf_copy_ref (copy);
  self->context = inf_job_context_ref (context);
  self->pins = inf_store_pins_new (context->store);
  return self;
}

/* Returns: (transfer full) (nullable): a reader that starts from the saved snapshot of @job */
static InfJobReader *
create_for_job (InfJobContext *context, InfJobStore *store, InfJob *job, InfCopy *copy,
                GError **error)
{
  GBytes *snapshot = inf_job_store_get_inputs (store, job->id_text, error);

  if (!snapshot)
    return NULL;
  InfJobReader *self = create (context, inf_job_spec_copy (job->spec),
                               inf_job_findings_copy (job->findings), copy);
  self->job = inf_record_ref (job);
  self->snapshot = snapshot;
  return self;
}

/* Returns: (transfer full): the reader for a new job, which changes @spec and @findings */
InfJobReader *
inf_job_reader_new (InfJobContext *context, InfJobSpec *spec, InfJobFindings *findings,
                    InfCopy *copy)
{
  InfJobReader *self = create (context, inf_record_ref (spec), inf_record_ref (findings), copy);

  self->is_check = inf_held_spec_reads_later (spec);
  return self;
}

/* Returns: (transfer full) (nullable): the reader for a job that has ended, and gets @limits */
InfJobReader *
inf_job_reader_new_for_retry (InfJobContext *context, InfJobStore *store, InfJob *job,
                              const InfJobLimits *limits, InfCopy *copy, GError **error)
{
  g_autoptr (InfJobReader) self = create_for_job (context, store, job, copy, error);

  if (!self)
    return NULL;
  InfJobSpec *spec = self->spec;
  self->limits = *limits;
  spec->time_limit_us = limits->time_limit_us ?: spec->time_limit_us;
  spec->memory_bytes = limits->memory_bytes ?: spec->memory_bytes;
  self->is_check = job->awaits_release && inf_held_spec_reads_later (spec);
  if (spec->each && !job->awaits_release)
    {
      g_autoptr (InfTaskTable) table = inf_task_table_load (store, job, error);

      if (!table)
        return NULL;
      self->task_values = g_bytes_ref (table->value_bytes);
    }
  return inf_job_spec_validate (spec, error) ? g_steal_pointer (&self) : NULL;
}

/* Returns: (transfer full) (nullable): the reader for a held job whose dependencies are met */
InfJobReader *
inf_job_reader_new_for_release (InfJobContext *context, InfJobStore *store, InfJob *job,
                                GError **error)
{
  InfCopy *copy = inf_copy_new ();
  InfJobReader *self = create_for_job (context, store, job, copy, error);

  inf_copy_unref (copy);
  if (self)
    self->required = inf_job_dependencies_list_required (store, job->spec);
  return self;
}

/* Returns: (transfer full) (nullable): a reader that tries the release of a held job now, without
 *   the outputs of its dependencies. It fails with #INF_ERROR_BAD_DATA if that is impossible */
InfJobReader *
inf_job_reader_new_for_draft (InfJobContext *context, InfJobStore *store, InfJob *job,
                              GError **error)
{
  g_autoptr (InfCopy) copy = inf_copy_new ();
  InfJobReader *self = create_for_job (context, store, job, copy, error);

  if (!self)
    return NULL;
  self->required = inf_record_list_new ();
  self->is_draft = true;
  return self;
}

void
inf_job_reader_free (InfJobReader *self)
{
  inf_record_unref (self->spec);
  inf_record_unref (self->findings);
  inf_copy_unref (self->copy);
  inf_store_pins_free (self->pins);
  inf_job_context_unref (self->context);
  g_clear_pointer (&self->sample, g_bytes_unref);
  g_clear_pointer (&self->code, g_ptr_array_unref);
  g_clear_pointer (&self->snapshot, g_bytes_unref);
  g_clear_pointer (&self->task_values, g_bytes_unref);
  g_clear_pointer (&self->job, inf_record_unref);
  g_clear_pointer (&self->required, g_ptr_array_unref);
  g_free (self);
}

static bool
check_scripts (const InfJobSpec *spec, const InfJobFindings *findings, GError **error)
{
  g_autoptr (InfScriptSurvey) survey = inf_script_survey_new (spec, findings);
  g_autoptr (InfScriptProblems) problems = inf_script_survey_list_problems (survey, spec, false);

  return inf_script_problems_check (problems, error);
}

/* @spec: that of the reader, or a version that is adapted to the disk; see inf-held-spec.c */
static InfJobSnapshot *
read_project (InfJobReader *self, const InfJobSpec *spec, GError **error)
{
  const InfJobContext *context = self->context;
  InfJobFindings *findings = self->findings;
  const char *const *added = self->job ? (const char *const *)self->job->added : NULL;

  if (self->job)
    inf_job_dependencies_add_predecessor (findings, self->job->name);
  g_autoptr (InfFileChoice) choice
      = inf_file_choice_make (spec, findings, self->old_matches, context, added, self->copy, error);
  if (!choice)
    return NULL;
  /* Such a client fetches no preview, so the refusal must name all that is missing. */
  if (spec->never_asks)
    inf_look_ahead_complete_offers (choice, spec, findings, context, self->copy);
  if (!inf_file_choice_commit (choice, spec, findings, context, error)
      || !check_scripts (spec, findings, error))
    return NULL;
  if (!self->is_check && !inf_script_dir_check (spec, choice->scan->files, error))
    return NULL;
  if (!self->is_check)
    inf_script_logs_place (self->spec, findings);
  if (choice->ignores_number && !self->job)
    inf_notices_add (findings->notices, &(InfCause){ INF_CAUSE_TASK_NUMBER_UNUSED });
  if (choice->partly_read && !self->job)
    inf_notices_add_with_paths (findings->notices, &(InfCause){ INF_CAUSE_PARTLY_READ },
                                (const char *const *)choice->partly_read->pdata,
                                choice->partly_read->len);
  InfSoftware *software = choice->software;
  guint64 max_copy_bytes
      = self->is_check ? INF_JOB_SNAPSHOT_NO_INPUTS : INF_JOB_SNAPSHOT_MAX_COPY_BYTES;
  g_autoptr (InfJobSnapshot) snapshot = inf_job_snapshot_take (
      spec, findings, choice->scan, context, self->pins, max_copy_bytes, self->copy, error);
  if (!snapshot
      || (software && !self->is_check
          && !inf_job_snapshot_set_software (snapshot, software, context, self->pins, self->copy,
                                             error)))
    return NULL;
  /* The files may have changed since they were counted. A retry keeps its tasks. */
  gboolean gets_tasks = !self->is_check && (!self->job || self->required);
  if (gets_tasks && snapshot->task_values
      && !inf_array_count_tasks (spec, findings, snapshot->n_task_values, error))
    return NULL;
  findings->program = *(InfObject *)snapshot->programs->pdata[0];
  inf_job_findings_set_software (findings, software ? inf_software_summarize (software) : NULL);
  g_bytes_unref (self->task_values);
  self->task_values = g_steal_pointer (&snapshot->task_values);
  inf_array_parameters_set_rows (self->spec, self->task_values);
  g_auto (GStrv) learned = inf_learned_software_load (
      inf_software_finder_get_cache_dir (context->software_finder), spec, findings);
  snapshot->needs_copy = g_strv_contains ((const char *const *)learned, INF_MISSING_COPY_ITEM);
  return g_steal_pointer (&snapshot);
}

static gboolean
apply_changed_script (InfJobReader *self, GError **error)
{
  if (!self->spec->is_script || self->spec->kind != INF_PROGRAM_OWN)
    return TRUE;
  /* The findings are saved together with the spec, and the snapshot is not. */
  g_autofree char *old_path
      = inf_store_get_path (self->context->store, &self->job->findings->program.id);
  return inf_script_changes_apply (self->spec, old_path, &self->limits, error);
}

/* Returns: (transfer full): the snapshot for a retry, which has the same tasks */
static InfJobSnapshot *
read_project_again (InfJobReader *self, GError **error)
{
  g_autoptr (InfResultManifest) result
      = inf_result_merger_load (self->context->results, self->job->name, NULL);
  g_autoptr (InfJobSnapshot) old = inf_job_snapshot_decode (self->snapshot, error);
  g_autoptr (GPtrArray) matches = g_ptr_array_new_with_free_func (g_free);
  const InfJobSpec *spec = self->spec;
  InfJobFindings *findings = self->findings;
  gsize size_bytes = 0;
  const char *values = spec->each ? g_bytes_get_data (self->task_values, &size_bytes) : NULL;

  if (!old)
    return NULL;
  /* These must stay until the new snapshot is on disk. */
  inf_job_snapshot_pin (old, self->pins);

  /* An upload has no project. */
  findings->is_refreshed = spec->working_dir != NULL;
  if (!findings->is_refreshed)
    return g_steal_pointer (&old);

  for (gsize at = 0; at < size_bytes; at += strnlen (values + at, size_bytes - at) + 1)
    g_ptr_array_add (matches, g_strndup (values + at, strnlen (values + at, size_bytes - at)));
  self->old_matches = spec->each ? matches : NULL;
  InfJobSnapshot *snapshot
      = apply_changed_script (self, error) ? read_project (self, spec, error) : NULL;
  self->old_matches = NULL;
  if (!snapshot)
    {
      g_prefix_error (error, "cannot retry job %s: ", self->job->name);
      return NULL;
    }
  snapshot->has_complete_checkpoint = old->has_complete_checkpoint;
  snapshot->first_attempt = self->job->attempt + 1;
  /* The job may have saved no result, or the user may have removed it. */
  g_auto (GStrv) removals = NULL;
  if (result && result->removed[0])
    removals = inf_result_merger_list_final_removals (self->context->results, self->job->name);
  inf_project_changes_find (snapshot, old, spec, result ? result->outputs : NULL, removals,
                            findings);
  return snapshot;
}

/* Reads the project with the job script in @saved (nullable). A check ignores missing files. */
static InfJobSnapshot *
read_adapted_project (InfJobReader *self, const InfJobSnapshot *saved, GError **error)
{
  g_autoptr (InfJobSpec) adapted = inf_job_spec_copy (self->spec);
  g_autofree char *script_folder = NULL;
  InfJobSnapshot *snapshot = NULL;
  gboolean has_script = TRUE;

  if (saved)
    has_script = inf_held_spec_use_saved_script (adapted, saved, self->context->store,
                                                 &script_folder, error);
  if (has_script)
    {
      if (self->is_check)
        inf_held_spec_omit_missing (adapted);
      else if (self->is_draft)
        inf_held_spec_omit_missing_inputs (adapted);
      snapshot = read_project (self, adapted, error);
    }
  if (script_folder)
    inf_tree_remove (script_folder, NULL);
  return snapshot;
}

/* Returns: (transfer full): the snapshot for the release of a held job, or for its retry */
static InfJobSnapshot *
read_held_job (InfJobReader *self, GError **error)
{
  g_autoptr (InfJobSnapshot) saved = inf_job_snapshot_decode (self->snapshot, error);

  if (!saved)
    return NULL;
  /* These must stay until the new snapshot is on disk. */
  inf_job_snapshot_pin (saved, self->pins);
  if (self->required
      && !inf_job_dependencies_check_results (self->required, self->spec, self->findings,
                                              self->context->results, error))
    return NULL;
  if (!inf_held_spec_reads_later (self->spec))
    return g_steal_pointer (&saved);
  if (self->is_draft && inf_held_spec_lacks_essentials (self->spec))
    {
      inf_error_set (error, INF_ERROR_BAD_DATA, "an earlier job has yet to create its files");
      return NULL;
    }
  return read_adapted_project (self, saved, error);
}

static InfJobSnapshot *
read_job (InfJobReader *self, GError **error)
{
  if (self->job && self->job->awaits_release)
    return read_held_job (self, error);
  if (self->job)
    return read_project_again (self, error);
  if (self->is_check)
    return read_adapted_project (self, NULL, error);
  return read_project (self, self->spec, error);
}

static GBytes *
sample_files (const InfJobSnapshot *snapshot)
{
  g_autoptr (InfFileSample) sample = inf_file_sample_new ();

  inf_file_sample_add (sample, snapshot->programs->pdata[0]);
  inf_file_sample_add_tree (sample, snapshot->files->files);
  if (snapshot->software)
    inf_file_sample_add_tree (sample, snapshot->software->manifest->entries);
  return inf_file_sample_encode (sample);
}

static gboolean
take_snapshot (InfJobReader *self, GError **error)
{
  g_autoptr (InfJobSnapshot) snapshot = read_job (self, error);

  if (!snapshot)
    return FALSE;
  g_bytes_unref (self->snapshot);
  self->snapshot = inf_job_snapshot_encode (snapshot);
  /* A saved snapshot that is used again comes without its software. */
  inf_job_snapshot_load_software (snapshot, self->context->store, NULL);
  self->sample = sample_files (snapshot);
  if (!self->is_check && !self->is_draft)
    self->code = inf_code_choice_make (self->spec, snapshot, self->context->store);
  return TRUE;
}

static void
take_snapshot_in_thread (gpointer data, GError **error)
{
  InfJobReader *self = data;
  gint64 deadline_us = g_get_monotonic_time () + SOFTWARE_BUSY_TIMEOUT_US;

  /* A package installation rewrites files such as /etc/ld.so.cache several times. */
  while (!take_snapshot (self, error) && g_error_matches (*error, INF_ERROR, INF_ERROR_BUSY)
         && g_get_monotonic_time () < deadline_us)
    {
      g_clear_error (error);
      g_usleep (SOFTWARE_BUSY_DELAY_US);
    }
}

/* Call this once, and keep the reader until @callback runs. */
void
inf_job_reader_read_async (InfJobReader *self, GAsyncReadyCallback callback, gpointer user_data)
{
  inf_blocking_run (take_snapshot_in_thread, self, NULL, callback, user_data);
}

/* Fails like inf_file_choice_make(), inf_file_choice_commit() or inf_job_snapshot_take(). */
gboolean
inf_job_reader_read_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

/* Saves the snapshot as that of @job. The caller then gives the pins to the result writer. */
gboolean
inf_job_reader_save (const InfJobReader *self, InfJobStore *store, const InfJob *job,
                     GError **error)
{
  inf_job_store_put_sample (store, job->id_text, self->sample);
  if (self->code
      && !inf_kept_files_put (inf_job_store_get_db (store), job->id_text, self->code, error))
    return FALSE;
  return inf_job_store_put_inputs (store, job->id_text, self->snapshot, error);
}
