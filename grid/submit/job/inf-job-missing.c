#include "grid/submit/job/inf-job-private.h"

/* The part of the state machine that retries a job with the software that its output reports as
 * missing, or with upgraded packages. The search is the last phase of SETTLING, so that no host
 * waits for it. */

#define SEARCH_IDLE_TIMEOUT_US (120 * G_USEC_PER_SEC)

/**
 * inf_job_can_add_software:
 *
 * Returns: whether the job has a software retry left, and is a batch or ended within a minute
 */
gboolean
inf_job_can_add_software (const InfJob *job)
{
  return job->n_software_retries < INF_JOB_MAX_SOFTWARE_RETRIES && job->hosts->len > 0
         && (inf_job_is_batch (job)
             || ((InfJobHost *)job->hosts->pdata[0])->run_us <= INF_JOB_MAX_SOFTWARE_RUN_US);
}

/* @missing: (nullable) */
void
inf_job_set_missing (InfJob *job, const char *const *missing)
{
  inf_set_strv (&job->missing, missing ? g_strdupv ((char **)missing) : g_new0 (char *, 1));
}

/* Returns: whether the attempt's outcome depends on a search, which has then been started */
gboolean
inf_job_transition_find_software (InfJobTransition *transition)
{
  InfJob *job = transition->job;
  gboolean has_ended
      = job->run.outcome == INF_JOB_OUTCOME_DONE || job->run.outcome == INF_JOB_OUTCOME_FAILED;

  if (!(job->missing[0] && has_ended)
      && !(job->run.has_outdated_packages && job->run.outcome == INF_JOB_OUTCOME_REPLAN))
    {
      inf_job_set_missing (job, NULL);
      return FALSE;
    }
  inf_job_transition_enter (transition, INF_JOB_SETTLING, SEARCH_IDLE_TIMEOUT_US);
  job->in_state.phase = INF_JOB_PHASE_FINDING_SOFTWARE;
  inf_job_transition_act (transition, INF_JOB_ACTION_FIND_SOFTWARE);
  return TRUE;
}

static void
software_added (InfJob *job, const InfJobEvent *event)
{
  g_autoptr (GStrvBuilder) added = g_strv_builder_new ();

  g_strv_builder_addv (added, (const char **)job->added);
  if (event->added.items)
    g_strv_builder_addv (added, (const char **)event->added.items);
  inf_set_strv (&job->added, g_strv_builder_end (added));
  job->n_software_retries++;
  inf_job_set_newer_checkpoint (job, FALSE, 0); /* the attempt's files are discarded */
  job->run.outcome = INF_JOB_OUTCOME_RETRY;
  inf_job_set_cause (job, INF_ERROR_JOB_FAILED,
                     &(InfCause){ INF_CAUSE_MISSING_SOFTWARE, .detail = event->added.description,
                                  .missing = job->missing });
}

/* @advice: (nullable)
 * @is_result_wrong: whether the program would have found the software on this node */
static void
software_not_added (InfJob *job, const char *advice, gboolean is_result_wrong)
{
  if (job->run.has_outdated_packages)
    {
      job->run.outcome = INF_JOB_OUTCOME_FAILED;
      inf_job_set_cause (job, INF_ERROR_FAILED,
                         &(InfCause){ INF_CAUSE_STAGING_FAILED, .detail = advice });
    }
  else if (advice && job->run.outcome == INF_JOB_OUTCOME_FAILED && job->cause)
    {
      InfCause cause = *job->cause;

      cause.advice = advice;
      inf_job_set_cause (job, job->error_code, &cause);
    }
  else if (advice && is_result_wrong)
    {
      job->run.outcome = INF_JOB_OUTCOME_FAILED;
      /* Without a list, the cause reports exit status 0, which a batch has even if tasks failed. */
      inf_job_set_cause (job, INF_ERROR_JOB_FAILED,
                         &(InfCause){ INF_CAUSE_MISSING_SOFTWARE, .detail = advice,
                                      .missing = inf_job_is_batch (job) ? job->missing : NULL });
    }
}

/* Returns: whether the search has ended */
gboolean
inf_job_transition_in_finding_software (InfJobTransition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;

  switch (event->type)
    {
    case INF_JOB_EVENT_SOFTWARE_ADDED:
      if (!job->run.has_outdated_packages)
        software_added (job, event);
      break;
    case INF_JOB_EVENT_SOFTWARE_NOT_ADDED:
      software_not_added (job, event->not_added.advice, event->not_added.is_result_wrong);
      break;
    case INF_JOB_EVENT_TICK:
      software_not_added (job,
                          job->run.has_outdated_packages
                              ? "timed out reading the upgraded packages"
                              : "timed out searching for missing software; add it with --with",
                          TRUE);
      break;
    case INF_JOB_EVENT_TRANSFER_PROGRESS:
      inf_job_transition_note_progress (transition, event, SEARCH_IDLE_TIMEOUT_US);
      return FALSE;
    default:
      return FALSE;
    }
  job->run.has_outdated_packages = FALSE;
  inf_job_set_missing (job, NULL);
  return TRUE;
}
