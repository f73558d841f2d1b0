#include "grid/submit/job/inf-job-private.h"

/* The part of the state machine for job arrays. An array waits in the queue like any job, and is
 * RUNNING from its first batch until its last one is gone. Only the batches have leases.
 *
 *   QUEUED, PLANNING ──ARRAY_STARTED──▶ RUNNING ──ARRAY_ENDED──▶ SAVING ──▶ DONE, FAILED, CANCELLED
 *
 * Its hosts have one entry for each node that it has used, with the figures of the current batches.
 * Its past hosts have the cost of the removed batches: one entry for each node, and one for each
 * lease that still has no bill. */

static void
decide (InfJob *job, InfJobOutcome outcome, InfError code, const InfCause *cause)
{
  if (job->run.outcome != INF_JOB_OUTCOME_NONE)
    return;
  job->run.outcome = outcome;
  inf_job_set_cause (job, code, cause);
}

static void
end_array (InfJobTransition *transition)
{
  InfJob *job = transition->job;
  guint n_missing = job->spec->n_tasks - job->array.n_done;
  const InfCause cause
      = { INF_CAUSE_TASKS_FAILED, .found = n_missing, .requested = job->spec->n_tasks };

  if (n_missing > 0)
    decide (job, INF_JOB_OUTCOME_FAILED, INF_ERROR_JOB_FAILED, &cause);
  else
    decide (job, INF_JOB_OUTCOME_DONE, INF_ERROR_FAILED, NULL);
  if (job->run.outcome == INF_JOB_OUTCOME_DONE)
    job->run.exit_status = 0;
  inf_job_transition_save (transition);
}

/* Returns: %FALSE if @event must be handled as for any job */
gboolean
inf_job_transition_in_array (InfJobTransition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;

  if (job->state <= INF_JOB_PLANNING && event->type == INF_JOB_EVENT_ARRAY_FAILED)
    inf_job_transition_end (transition, INF_JOB_OUTCOME_FAILED, event->no_hosts.code,
                            event->no_hosts.cause);
  if (job->state <= INF_JOB_PLANNING && event->type == INF_JOB_EVENT_ARRAY_STARTED)
    inf_job_transition_enter (transition, INF_JOB_RUNNING, 0);
  if (job->state != INF_JOB_RUNNING)
    return FALSE;
  job->deadline_us = G_MAXINT64;
  job->queue_deadline_us = 0;
  if (event->type == INF_JOB_EVENT_ARRAY_STARTED || event->type == INF_JOB_EVENT_NO_HOSTS)
    decide (job, INF_JOB_OUTCOME_NONE, event->no_hosts.code, event->no_hosts.cause);
  else if (event->type == INF_JOB_EVENT_ARRAY_FAILED)
    decide (job, INF_JOB_OUTCOME_FAILED, event->no_hosts.code, event->no_hosts.cause);
  else if (event->type == INF_JOB_EVENT_CANCEL_REQUESTED)
    decide (job, INF_JOB_OUTCOME_CANCELLED, INF_ERROR_CANCELLED,
            &(InfCause){ INF_CAUSE_CANCELLED, .detail = event->reason });
  else if (event->type == INF_JOB_EVENT_ARRAY_ENDED)
    end_array (transition);
  return TRUE;
}

static InfJobHost *
get_total (GPtrArray *totals, const InfJobHost *host)
{
  for (guint i = 0; i < totals->len; i++)
    {
      InfJobHost *total = totals->pdata[i];

      if (total->round == 0 && inf_peer_id_equal (&total->peer_id, &host->peer_id))
        return total;
    }
  InfJobHost *total = inf_job_host_new (&host->peer_id, host->name, 0, 0);
  total->lease = INF_JOB_LEASE_CLOSED;
  total->address = g_strdup (host->address);
  total->cores = host->cores;
  g_ptr_array_add (totals, total);
  return total;
}

static void
count_host (InfJob *array, const InfJob *batch, const InfJobHost *host)
{
  InfJobHost *total = get_total (array->hosts, host);
  InfJobHostStateData *usage = &total->in_state;

  total->spent_ucredits += host->spent_ucredits;
  total->promised_ucredits
      += host->lease == INF_JOB_LEASE_CLOSED || host->lease == INF_JOB_LEASE_NONE
             ? MAX (host->spent_ucredits, host->promised_ucredits)
             : inf_job_host_get_cost_ucredits (host, inf_job_get_time_left_us (batch));
  inf_network_use_merge (&total->network, host->network);
  if (!inf_job_uses_leases (batch))
    return;
  total->price_ucredits += host->price_ucredits;
  /* The index is free to count the current slots. The most at once are shown. */
  total->index += host->slots;
  total->slots = MAX (total->slots, total->index);
  if (host->in_state.cpu_milli >= 0)
    usage->cpu_milli = MAX (usage->cpu_milli, 0) + MIN (host->in_state.cpu_milli, G_MAXINT32);
  if (host->in_state.memory_used_bytes >= 0)
    usage->memory_used_bytes = MAX (usage->memory_used_bytes, 0)
                               + MIN (host->in_state.memory_used_bytes, G_MAXINT64 >> 20);
  if (host->in_state.network_bytes_s >= 0)
    usage->network_bytes_s = MAX (usage->network_bytes_s, 0) + host->in_state.network_bytes_s;
}

/* Sets the hosts, cost, progress and status of @array from its current @batches (of #InfJob). */
void
inf_job_count_batches (InfJob *array, GPtrArray *batches)
{
  const InfArrayView *counts = &array->array;
  const InfJob *shown = NULL;
  gboolean is_computing = FALSE;

  array->run.progress = (double)(counts->n_done + counts->n_failed) / MAX (counts->n_tasks, 1);
  for (guint i = 0; i < array->hosts->len; i++)
    {
      InfJobHost *total = array->hosts->pdata[i];

      total->spent_ucredits = total->promised_ucredits = total->price_ucredits = total->index = 0;
      inf_job_host_reset_state (total);
    }
  for (guint i = 0; i < batches->len; i++)
    {
      InfJob *batch = batches->pdata[i];

      for (guint k = 0; k < batch->hosts->len; k++)
        count_host (array, batch, batch->hosts->pdata[k]);
      for (guint k = 0; k < batch->past_hosts->len; k++)
        count_host (array, batch, batch->past_hosts->pdata[k]);
      batch->run.progress = array->run.progress;
      is_computing |= batch->state == INF_JOB_RUNNING && !batch->in_state.status;
      shown = shown ?: batch->in_state.status ? batch : NULL;
    }
  if (array->state != INF_JOB_RUNNING)
    return;
  /* Transfers and outages matter to the user only while no task runs. */
  InfJobStateData *data = &array->in_state;
  const char *wait_reason = array->run.outcome == INF_JOB_OUTCOME_NONE ? array->reason : NULL;
  inf_set_string (&data->status, g_strdup (is_computing ? NULL
                                           : shown      ? shown->in_state.status
                                                        : wait_reason));
  data->is_blocked = !shown || shown->in_state.is_blocked;
  data->transferred = shown ? shown->in_state.transferred : 0;
}

/* Moves the cost and resource use of @batch, whose leases are closed, to @array. A second call has
 * no effect. */
void
inf_job_add_batch_cost (InfJob *array, InfJob *batch)
{
  array->uses_mpi |= batch->uses_mpi;
  inf_resource_use_add (&array->resources, &batch->resources);
  batch->resources = (InfResourceUse){ 0 };
  for (guint i = 0; i < batch->hosts->len + batch->past_hosts->len; i++)
    {
      InfJobHost *host = i < batch->hosts->len ? batch->hosts->pdata[i]
                                               : batch->past_hosts->pdata[i - batch->hosts->len];

      if (host->promised_ucredits > 0)
        {
          InfJobHost *unbilled = inf_record_copy (&inf_job_host_type, host);
          guint64 reserved_ucredits = host->spent_ucredits;

          unbilled->round = batch->batch.number;
          g_clear_pointer (&unbilled->signed_lease, g_bytes_unref);
          g_ptr_array_add (array->past_hosts, unbilled);
          for (guint k = 0; k < array->past_hosts->len; k++)
            {
              const InfJobHost *other = array->past_hosts->pdata[k];

              if (inf_peer_id_equal (&other->peer_id, &host->peer_id))
                reserved_ucredits += other->promised_ucredits
                                     - MIN (other->spent_ucredits, other->promised_ucredits);
            }
          inf_job_remove_missing_bill (array, host);
          inf_job_add_missing_bill (array, host, reserved_ucredits);
        }
      else if (host->spent_ucredits > 0)
        {
          InfJobHost *total = get_total (array->past_hosts, host);

          total->spent_ucredits += host->spent_ucredits;
          total->price_ucredits = host->price_ucredits;
        }
      host->spent_ucredits = host->promised_ucredits = 0;
    }
}
