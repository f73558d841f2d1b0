#include "grid/submit/inf-job-retry.h"

#include "common/inf-error.h"
#include "grid/submit/array/inf-array.h"
#include "grid/submit/inf-job-reader.h"
#include "grid/submit/inf-line-changes.h"
#include "grid/submit/plan/inf-job-planner.h"

static gboolean
check_retry (InfJobQueue *jobs, InfJob *job, GError **error)
{
  const char *reason = inf_job_queue_is_finishing (jobs, job) ? "its result is still being saved"
                                                              : inf_job_check_retry (job);

  if (!reason && !job->save_error && job->tasks.counts.n_done > 0
      && !inf_result_writer_has_result (inf_job_queue_get_result_writer (jobs), job->name))
    reason = "the result of its finished tasks was removed; submit it again";
  if (reason)
    return inf_error_set (error, INF_ERROR_INVALID, "cannot retry job %s: %s", job->name, reason);
  return inf_job_queue_check_open (jobs, error);
}

static gboolean
retry_job (InfJobQueue *jobs, InfJob *job, GError **error)
{
  InfActiveJob *active = inf_job_queue_lookup (jobs, job);

  if (job->save_error)
    {
      inf_job_queue_activate (jobs, job, NULL, INF_JOB_EVENT_SAVE_REQUESTED);
      return TRUE;
    }
  if (active)
    inf_active_job_retry (active);
  else
    inf_job_queue_activate (jobs, job, NULL, INF_JOB_EVENT_RETRY_REQUESTED);
  /* The event decides how much time is left. The job is planned later, from the main loop. */
  if (!inf_array_awaits_tasks (job))
    inf_job_renew_quote (job, inf_job_queue_quote (jobs, job->spec, job->findings, job));
  return inf_job_store_put (inf_job_queue_get_store (jobs), job, error);
}

/* Gives @job the snapshot that @reader has just taken. */
static gboolean
renew_job (InfJobQueue *jobs, InfJob *job, InfJobReader *reader, GError **error)
{
  InfJobStore *store = inf_job_queue_get_store (jobs);
  InfResultWriter *writer = inf_job_queue_get_result_writer (jobs);

  if (job->ended_unix_us != reader->job->ended_unix_us)
    return inf_error_set (error, INF_ERROR_INVALID, "job %s has just been retried", job->name);
  bool has_new_lines
      = inf_job_spec_get_list_file (reader->spec) && !job->awaits_release && reader->task_values;
  if (has_new_lines
      && !inf_line_changes_apply (store, job, reader->task_values, reader->findings, error))
    return FALSE;
  if (!inf_job_reader_save (reader, store, job, error))
    return FALSE;
  inf_job_set_spec (job, reader->spec);
  inf_job_set_findings (job, reader->findings);
  inf_job_set_avoids_submitter (job, inf_job_planner_should_avoid_submitter (
                                         reader->context, reader->spec, reader->findings));
  if (!inf_result_writer_has_result (writer, job->name))
    inf_job_set_merged_outputs (job, 0);
  inf_result_writer_set_inputs (writer, job->id_text, g_steal_pointer (&reader->pins));
  return TRUE;
}

static void
on_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfJobQueue *jobs = g_task_get_source_object (task);
  InfJobReader *reader = g_task_get_task_data (task);
  g_autoptr (InfJob) job = NULL;
  GError *error = NULL;

  /* A late bill may have changed the stored job. */
  if (inf_job_reader_read_finish (result, &error) && inf_job_queue_check_open (jobs, &error)
      && inf_copy_advance (reader->copy, 0, &error))
    job = inf_job_queue_get (jobs, reader->job->id_text, &error);
  if (job && check_retry (jobs, job, &error) && renew_job (jobs, job, reader, &error)
      && retry_job (jobs, job, &error))
    g_task_return_pointer (task, g_steal_pointer (&job), inf_record_unref);
  else
    g_task_return_error (task, error);
}

static void
retry_with_new_snapshot (GTask *task, InfJob *job, const InfJobLimits *limits, InfCopy *copy)
{
  InfJobQueue *jobs = g_task_get_source_object (task);
  GError *error = NULL;
  InfJobReader *reader = inf_job_reader_new_for_retry (
      inf_job_queue_get_context (jobs), inf_job_queue_get_store (jobs), job, limits, copy, &error);

  if (!reader)
    {
      g_task_return_error (task, error);
      return;
    }
  g_task_set_task_data (task, reader, (GDestroyNotify)inf_job_reader_free);
  inf_job_reader_read_async (reader, on_read, g_object_ref (task));
}

/**
 * inf_job_retry_async:
 * @job: from inf_job_queue_get()
 *
 * Starts another attempt, from the job's last checkpoint and with a new maximum cost. A job that
 * has ended gets @limits and a new snapshot. If its result could not be saved, this only retries
 * saving, because another attempt would discard it. Finish with inf_job_submit_finish().
 */
void
inf_job_retry_async (InfJobQueue *jobs, InfJob *job, const InfJobLimits *limits, InfCopy *copy,
                     GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (jobs, NULL, callback, user_data);
  bool has_ended = inf_job_is_finished (job) && !job->save_error;
  GError *error = NULL;

  if (!has_ended && (limits->time_limit_us || limits->memory_bytes))
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_INVALID,
                             "cannot change the limits of job %s; cancel it first", job->name);
  else if (!check_retry (jobs, job, &error))
    g_task_return_error (task, error);
  else if (has_ended)
    retry_with_new_snapshot (task, job, limits, copy);
  else if (retry_job (jobs, job, &error))
    g_task_return_pointer (task, inf_record_ref (job), inf_record_unref);
  else
    g_task_return_error (task, error);
}
