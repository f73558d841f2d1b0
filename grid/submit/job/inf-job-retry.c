#include "grid/submit/job/inf-job-private.h"

/* Starts another attempt of a job that has ended, or that waits for a silent host. */

/* Returns whether the job's snapshot must be kept, for an attempt or for saving the result. */
gboolean
inf_job_needs_inputs (const InfJob *job)
{
  return !inf_job_is_finished (job) || !inf_job_check_retry (job);
}

/* Likewise for the files that were downloaded from its hosts, which include its checkpoint. */
gboolean
inf_job_needs_outputs (const InfJob *job)
{
  return !inf_job_is_finished (job) || job->save_error
         || (!inf_job_check_retry (job) && inf_job_spec_resumes (job->spec));
}

/* Returns: (nullable): a host that does not reply, and that the job would otherwise wait for */
InfJobHost *
inf_job_get_silent_host (const InfJob *job)
{
  return inf_job_is_detached (job) || inf_job_waits_for_outputs (job) ? job->in_state.silent_host
                                                                      : NULL;
}

/* Returns: (transfer full) (nullable): that the job waits for @host, or %NULL if that is %NULL */
InfCause *
inf_job_describe_silence (const InfJob *job, const InfJobHost *host)
{
  if (!host)
    return NULL;
  return inf_cause_copy (&(InfCause){
      INF_CAUSE_HOST_SILENT, .host = host->name,
      .time_unix_us = host->seen_unix_us ?: job->steps[INF_JOB_RUNNING].began_unix_us });
}

/* Returns: (nullable): why the user cannot retry the job now */
const char *
inf_job_check_retry (const InfJob *job)
{
  if (inf_job_get_silent_host (job)
      || (job->state <= INF_JOB_RUNNING && inf_cause_is (job->cause, INF_CAUSE_ABOVE_MAX_COST)))
    return NULL;
  if (!inf_job_is_finished (job))
    return "it is still active; cancel it first";
  if (job->save_error)
    return NULL;
  if (job->state == INF_JOB_DONE)
    return "it has succeeded; submit it again to repeat it";
  return job->spec->needs_stdin ? "its standard input was not stored; run it again" : NULL;
}

/* Ends the attempt that waits for a silent host, whose lease is closed when it returns. */
void
inf_job_transition_give_up_host (InfJobTransition *transition, gboolean uses_retry)
{
  InfJob *job = transition->job;
  InfJobHost *host = inf_job_get_silent_host (job);

  if (!host)
    return;
  const InfCause cause
      = inf_job_describe_loss (job, host, &(InfJobLoss){ INF_JOB_LOSS_UNREACHABLE });
  inf_job_host_note_loss (host, INF_JOB_LOSS_DEAD);
  job->run.uses_retry = uses_retry;
  inf_job_exclude (job, &host->peer_id);
  inf_job_transition_end (transition, INF_JOB_OUTCOME_RETRY, INF_ERROR_JOB_FAILED, &cause);
}

static void
reopen (InfJobTransition *transition)
{
  InfJob *job = transition->job;

  /* The 'infinity run' that started the job has exited. */
  job->spec->is_attached = FALSE;
  if (inf_cause_is (job->cause, INF_CAUSE_TIME_LIMIT))
    job->kept_us = 0;
  job->attempt += !job->is_held;
  job->n_earlier_results += job->steps[INF_JOB_SAVING].began_unix_us != 0;
  job->refusals = 0;
  job->ended_unix_us = 0;
  memset (job->steps, 0, sizeof job->steps);
  g_ptr_array_set_size (job->excluded, 0);
  inf_job_set_problem (job, INF_ERROR_FAILED, NULL);

  job->has_lost_outputs = FALSE;
  g_clear_pointer (&job->copied_to, g_free);
  g_clear_pointer (&job->export_notice, g_free);
  g_clear_pointer (&job->export_errors, g_free);
  inf_set_strv (&job->undelivered, g_new0 (char *, 1));
  job->withholds_data = FALSE;
  inf_set_strv (&job->withheld, g_new0 (char *, 1));
  inf_job_transition_begin_round (transition);
}

/* Handles the user's request, which does not depend on the job's retries and restores them. */
void
inf_job_transition_retry (InfJobTransition *transition)
{
  InfJob *job = transition->job;

  if (job->save_error || inf_job_check_retry (job))
    return;
  job->n_failures = 0;
  if (inf_job_is_finished (job))
    reopen (transition);
  else if (job->state == INF_JOB_QUEUED)
    inf_job_transition_begin_round (transition);
  else
    inf_job_transition_give_up_host (transition, FALSE);
}
