#include "grid/submit/job/inf-job-private.h"

/* Starts another attempt of a job that has ended, or that waits for a silent host. */

/* Returns whether the job's snapshot must be kept, for an attempt or for saving the result. */
gboolean
inf_job_needs_inputs (const InfJob *job)
{
  return !inf_job_is_finished (job) || !inf_job_check_retry (job);
}

/* Likewise for the files that were downloaded from its hosts, and are not in its result yet. */
gboolean
inf_job_needs_outputs (const InfJob *job)
{
  return !inf_job_is_finished (job) || job->save_error;
}

/* Returns whether an earlier release has begun the job's result, so that no run may add to it. */
gboolean
inf_job_has_old_result (const InfJob *job)
{
  return job->is_from_old_release && (job->n_earlier_results > 0 || job->tasks.n_batches > 0);
}

/* Returns: (nullable): why the user cannot retry the job now */
const char *
inf_job_check_retry (const InfJob *job)
{
  if (inf_run_get_silent_host (&job->run)
      || (job->state <= INF_JOB_RUNNING && inf_cause_is (job->cause, INF_CAUSE_ABOVE_MAX_COST)))
    return NULL;
  if (!inf_job_is_finished (job))
    return "it is still active; cancel it first";
  if (job->save_error)
    return NULL;
  if (job->state == INF_JOB_DONE)
    return "it has succeeded; submit it again to repeat it";
  if (job->is_from_old_release)
    return "it was submitted before Infinity was upgraded; submit it again";
  return inf_job_needs_stdin (job) ? "its standard input was not stored; run it again" : NULL;
}

/* The 'infinity run' that started the job has exited. */
static void
detach (InfJob *job)
{
  g_autoptr (InfJobSpec) spec = inf_job_spec_copy (job->spec);

  spec->is_attached = FALSE;
  inf_job_set_spec (job, spec);
}

/* The retry of an active job does not read its files again. */
static void
forget_changes (InfJob *job)
{
  g_autoptr (InfJobFindings) findings = inf_job_findings_copy (job->findings);

  findings->is_refreshed = FALSE;
  findings->n_changed = 0;
  findings->n_failed_outputs = 0;
  inf_set_strv (&findings->failed_outputs, g_new0 (char *, 1));
  inf_job_set_findings (job, findings);
}

static void
reopen (InfJobTransition *transition)
{
  InfJob *job = transition->job;

  if (job->spec->is_attached)
    detach (job);
  if (inf_cause_is (job->cause, INF_CAUSE_TIME_LIMIT))
    job->kept_us = 0;
  if (!job->is_held)
    job->attempt++;
  job->ended_unix_us = 0;
  memset (job->state_times, 0, sizeof job->state_times);
  inf_record_clear (&inf_job_delivery_type, &job->delivery);
  inf_record_init (&inf_job_delivery_type, &job->delivery);
  inf_job_transition_begin_run (transition);
}

/* Handles the user's request, which does not depend on the job's retries and restores them. */
void
inf_job_transition_retry (InfJobTransition *transition)
{
  InfJob *job = transition->job;

  if (job->save_error || inf_job_check_retry (job))
    return;
  inf_retry_policy_restore (job);
  if (!inf_job_is_finished (job))
    forget_changes (job);
  if (inf_job_is_finished (job))
    reopen (transition);
  else if (job->state == INF_JOB_QUEUED)
    inf_job_transition_begin_run (transition);
  else
    inf_run_transition_give_up_host (transition, FALSE);
}
