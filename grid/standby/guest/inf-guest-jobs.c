#include "grid/standby/guest/inf-guest-jobs.h"

#include "common/inf-base32.h"
#include "grid/submit/task/inf-task-table.h"

/* Turns a guest's copy into jobs. Everything in a copy is untrusted. */

static gboolean
import_tasks (InfJobStore *job_store, InfJob *job, const InfJobCopy *copy, GError **error)
{
  g_autoptr (GArray) rows = g_array_new (FALSE, FALSE, sizeof (InfTaskRow));
  const guint8 *states = g_bytes_get_data (copy->tasks, NULL);

  if (!inf_task_table_create (job_store, job, copy->task_values, error))
    return FALSE;
  g_autoptr (InfTaskTable) table = inf_task_table_load (job_store, job, error);
  if (!table)
    return FALSE;
  if (table->n_tasks != job->findings->n_tasks)
    return inf_error_set (error, INF_ERROR_INVALID, "the number of tasks is wrong");
  for (guint i = 0; i < table->n_tasks; i++)
    {
      InfTaskRow row = { .position = i, .state = INF_ARRAY_TASK_DONE };

      if (states[i] == INF_COPIED_TASK_FAILED)
        row = (InfTaskRow){ .position = i, .exit_status = 1, .state = INF_ARRAY_TASK_FAILED };
      else if (states[i] == INF_COPIED_TASK_CANCELLED)
        row = (InfTaskRow){ .position = i, .exit_status = -1, .state = INF_ARRAY_TASK_CANCELLED };
      if (states[i] >= INF_COPIED_TASK_DONE)
        g_array_append_val (rows, row);
    }
  return inf_task_table_commit (table, rows, NULL, error);
}

/* The job is saved last, so an interruption only repeats this. */
static gboolean
import_job (InfJobStore *job_store, InfStore *store, InfJobCopy *copy, GError **error)
{
  g_autoptr (InfJobSnapshot) snapshot = inf_job_copy_load_snapshot (store, &copy->snapshot, error);

  if (!snapshot)
    return FALSE;
  /* Nobody is there to submit the job again if it finds no hosts. */
  copy->spec->wait_for_hosts = TRUE;
  copy->spec->no_wait = FALSE;
  copy->spec->has_max_cost = TRUE;
  copy->spec->max_cost_ucredits = copy->max_cost_ucredits;
  /* Only the programs of the snapshot were sent. No file of this node needs the gate. */
  copy->findings->program = *(InfObject *)snapshot->programs->pdata[0];
  copy->findings->has_passed_gate = TRUE;

  g_autoptr (InfJob) job = inf_job_new (copy->id, copy->name, copy->spec,
                                        MIN (copy->submitted_unix_us, g_get_real_time ()));
  g_autoptr (GBytes) encoded = inf_job_snapshot_encode (snapshot);
  inf_job_set_findings (job, copy->findings);
  inf_job_continue (job, copy->attempt, copy->n_failures, copy->kept_us);
  if (!inf_job_store_put_inputs (job_store, job->id_text, encoded, error))
    return FALSE;
  if (copy->tasks && !import_tasks (job_store, job, copy, error))
    return FALSE;
  return inf_job_store_put (job_store, job, error);
}

/**
 * inf_guest_jobs_import:
 * @job_store: (nullable): %NULL to only read the jobs
 * @copy: an #InfQueueCopy that is in @store with all its files
 *
 * Adds the jobs that @job_store lacks. One that cannot be added is left to its submitter. Blocks.
 *
 * Returns: (transfer full) (nullable) (element-type InfJobCopy): all jobs of @copy
 */
GPtrArray *
inf_guest_jobs_import (InfJobStore *job_store, InfStore *store, const InfObject *copy,
                       GError **error)
{
  g_autoptr (InfQueueCopy) queue = inf_stored_record_get (store, &inf_queue_copy_type, copy, error);
  g_autoptr (GPtrArray) jobs = inf_record_list_new ();

  if (!queue)
    return NULL;
  for (guint i = 0; i < queue->jobs->len; i++)
    {
      InfJobCopy *job
          = inf_stored_record_get (store, &inf_job_copy_type, queue->jobs->pdata[i], error);

      if (!job)
        return NULL;
      g_ptr_array_add (jobs, job);
      g_autofree char *id = inf_base32_encode (job->id, sizeof job->id);
      g_autoptr (InfJob) known = job_store ? inf_job_store_get (job_store, id, NULL) : NULL;
      g_autoptr (GError) problem = NULL;
      if (job_store && !known && !import_job (job_store, store, job, &problem))
        g_message ("cannot take over job %s: %s", job->name, problem->message);
      g_clear_pointer (&job->task_values, g_bytes_unref);
    }
  return g_steal_pointer (&jobs);
}
