#include "grid/submit/job/inf-run-private.h"

#include "grid/software/inf-missing.h"

/* The part of the state machine that retries a job with the software that its output reports as
 * missing or that it did not find, or with upgraded packages. The search is the last phase of
 * SETTLING, so that no host waits for it. */

#define SEARCH_IDLE_TIMEOUT_US (120 * G_USEC_PER_SEC)

/* @missing: (nullable) */
void
inf_run_set_missing (InfRun *run, const char *const *missing)
{
  inf_set_strv (&run->missing, missing ? g_strdupv ((char **)missing) : g_new0 (char *, 1));
}

void
inf_run_set_failed_early (InfRun *run, gboolean has_failed_early)
{
  run->has_failed_early = has_failed_early;
}

/* Healthy programs look for optional commands too, so such a lookup is weak evidence. It justifies
 * a retry only after a failure, and only if little work is lost.
 *
 * Returns: whether the run is to be retried with its missed software, if that can be added */
gboolean
inf_run_may_lack_missed (const InfRun *run)
{
  const InfJobSpec *spec = run->job->spec;
  gboolean has_program_failed = run->outcome == INF_JOB_OUTCOME_FAILED && run->has_failed_exit;
  gboolean has_step_failed
      = run->outcome == INF_JOB_OUTCOME_DONE && run->program.workflow.n_failed > 0;

  if (!run->misses.software[0] || run->has_tried_missed || !inf_job_spec_can_add_software (spec))
    return FALSE;
  if (!inf_retry_policy_can_add_software (run))
    return FALSE;
  if (spec->is_workflow && has_program_failed)
    return TRUE;
  if (run->has_failed_early)
    return run->outcome <= INF_JOB_OUTCOME_DONE;
  const InfJobHost *first = run->hosts->pdata[0];
  return (has_program_failed || has_step_failed) && first->run_us <= INF_JOB_MAX_SOFTWARE_RUN_US;
}

/* Returns: whether the attempt's outcome depends on a search, which has then been started */
gboolean
inf_run_transition_find_software (InfRunTransition *transition)
{
  InfRun *run = transition->run;
  gboolean has_ended
      = run->outcome == INF_JOB_OUTCOME_DONE || run->outcome == INF_JOB_OUTCOME_FAILED;
  gboolean may_lack_software = has_ended && (run->missing[0] || inf_run_may_lack_missed (run));
  gboolean needs_upgrade = run->has_outdated_packages && run->outcome == INF_JOB_OUTCOME_REPLAN;

  if (!may_lack_software && !needs_upgrade)
    {
      inf_run_set_missing (run, NULL);
      return FALSE;
    }
  inf_run_transition_enter (transition, INF_JOB_SETTLING, SEARCH_IDLE_TIMEOUT_US);
  run->in_state.phase = INF_JOB_PHASE_FINDING_SOFTWARE;
  inf_run_transition_act (transition, INF_JOB_ACTION_FIND_SOFTWARE);
  return TRUE;
}

static void
software_added (InfRun *run, const InfJobEvent *event)
{
  g_autoptr (GStrvBuilder) added = g_strv_builder_new ();

  g_strv_builder_addv (added, (const char **)run->added);
  if (event->added.items)
    g_strv_builder_addv (added, (const char **)event->added.items);
  inf_set_strv (&run->added, g_strv_builder_end (added));
  run->n_software_retries++;
  inf_run_set_newer_checkpoint (run, FALSE, 0); /* the time limit starts again */
  run->outcome = INF_JOB_OUTCOME_RETRY;
  inf_run_set_cause (
      run, INF_ERROR_JOB_FAILED,
      &(InfCause){ INF_CAUSE_MISSING_SOFTWARE, .detail = event->added.description,
                   .missing = run->missing[0] ? run->missing : run->misses.software });
}

/* @obstacle, @unsent_path: (nullable): as in #InfSoftwareRepair
 * @is_result_wrong: whether the program would have found the software on this node */
static void
software_not_added (InfRun *run, const InfCause *obstacle, const char *unsent_path,
                    gboolean is_result_wrong)
{
  InfRemedyCode remedy = unsent_path ? INF_REMEDY_SEND_SOFTWARE : INF_REMEDY_NAME_SOFTWARE;

  /* The next job of this program gets a copy by itself. */
  if (g_strv_contains ((const char *const *)run->missing, INF_MISSING_COPY_ITEM))
    remedy = INF_REMEDY_REPEAT;
  if (run->has_outdated_packages)
    {
      run->outcome = INF_JOB_OUTCOME_FAILED;
      inf_run_set_cause (run, INF_ERROR_FAILED,
                         &(InfCause){ INF_CAUSE_STAGING_FAILED, .because = (InfCause *)obstacle });
    }
  else if (!run->missing[0])
    return; /* Lookups alone do not show why the program failed. */
  else if (run->has_failed_exit && run->cause && !run->cause->missing[0])
    return; /* Nor does a message from long before the failure. */
  else if (obstacle && run->outcome == INF_JOB_OUTCOME_FAILED && run->cause)
    {
      InfCause cause = *run->cause;

      cause.then = cause.then ?: (InfCause *)obstacle;
      cause.remedy = remedy;
      cause.program = unsent_path;
      inf_run_set_cause (run, run->error_code, &cause);
    }
  else if (obstacle && is_result_wrong)
    {
      run->outcome = INF_JOB_OUTCOME_FAILED;
      /* Without a list, the cause reports exit status 0, which a batch has even if tasks failed. */
      inf_run_set_cause (
          run, INF_ERROR_JOB_FAILED,
          &(InfCause){ INF_CAUSE_MISSING_SOFTWARE, .because = (InfCause *)obstacle,
                       .remedy = remedy, .program = unsent_path,
                       .missing = inf_run_has_task_status (run) ? NULL : run->missing });
    }
}

/* Returns: whether the search has ended */
gboolean
inf_run_transition_in_finding_software (InfRunTransition *transition, const InfJobEvent *event)
{
  InfRun *run = transition->run;

  switch (event->type)
    {
    case INF_JOB_EVENT_SOFTWARE_ADDED:
      if (!run->has_outdated_packages)
        software_added (run, event);
      break;
    case INF_JOB_EVENT_SOFTWARE_NOT_ADDED:
      software_not_added (run, event->not_added.cause, event->not_added.unsent_path,
                          event->not_added.is_result_wrong);
      break;
    case INF_JOB_EVENT_TICK:
      software_not_added (run,
                          &(InfCause){ run->has_outdated_packages ? INF_CAUSE_UPGRADE_TIMEOUT
                                                                  : INF_CAUSE_SEARCH_TIMEOUT },
                          NULL, TRUE);
      break;
    case INF_JOB_EVENT_TRANSFER_PROGRESS:
      inf_run_transition_note_progress (transition, event, SEARCH_IDLE_TIMEOUT_US);
      return FALSE;
    default:
      return FALSE;
    }
  run->has_outdated_packages = FALSE;
  run->has_tried_missed = TRUE;
  inf_run_set_missing (run, NULL);
  return TRUE;
}
