#include "grid/submit/job/inf-job-private.h"

/* The part of the state machine for job arrays. An array waits in the queue like any job, and is
 * RUNNING from its first batch until its last one is gone. Only the batches have leases.
 *
 *   QUEUED, PLANNING ──ARRAY_STARTED──▶ RUNNING ──ARRAY_ENDED──▶ SAVING ──▶ DONE, FAILED, CANCELLED
 *
 * Its sum has one host for each node that it has used, with the figures of the current batches.
 * Its past hosts have the cost of the removed batches: one entry for each node, and one for each
 * lease that still has no bill. */

static void
decide (InfJob *job, InfJobOutcome outcome, InfError code, const InfCause *cause)
{
  if (job->outcome != INF_JOB_OUTCOME_NONE)
    return;
  job->outcome = outcome;
  inf_job_set_cause (job, code, cause);
}

static void
end_array (InfJobTransition *transition)
{
  InfJob *job = transition->job;
  guint n_missing = job->findings->n_tasks - job->tasks.counts.n_done;
  const InfCause cause
      = { INF_CAUSE_TASKS_FAILED, .found = n_missing, .requested = job->findings->n_tasks };

  g_assert (job->state == INF_JOB_RUNNING);
  if (n_missing > 0)
    decide (job, INF_JOB_OUTCOME_FAILED, INF_ERROR_JOB_FAILED, &cause);
  else
    decide (job, INF_JOB_OUTCOME_DONE, INF_ERROR_FAILED, NULL);
  inf_run_end_sum (&job->run,
                   transition->unix_us - job->state_times[INF_JOB_RUNNING].began_unix_us);
  inf_job_transition_save (transition);
}

/* Returns: %FALSE if @event must be handled as for any job */
gboolean
inf_job_transition_in_array (InfJobTransition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;

  if (job->state <= INF_JOB_PLANNING && event->type == INF_JOB_EVENT_ARRAY_FAILED)
    {
      inf_job_transition_end (transition, INF_JOB_OUTCOME_FAILED, event->no_hosts.code,
                              event->no_hosts.cause);
      return TRUE;
    }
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
