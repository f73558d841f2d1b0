#include "grid/submit/job/inf-run-private.h"

/* The part of the state machine that follows a suspension. The run stays RUNNING, and its deadline
 * moves by the suspended time.
 *
 * The first host reports for all hosts. This node also counts the time itself, so that a host
 * cannot keep a job by understating it. A suspension is believed only while the first host replies,
 * unless it has announced sleep: the job may have resumed and finished since. */

/* In the job's network. */
#define FIRST_HOST_INDEX 2

static gint64
get_passed_us (const InfRun *run, gint64 unix_us)
{
  return MAX (unix_us - run->state_times[INF_JOB_RUNNING].began_unix_us, 0);
}

static void
raise_total (InfRun *run, gint64 total_us)
{
  gint64 added_us = MAX (total_us - run->suspension.total_us, 0);

  run->suspension.total_us += added_us;
  if (run->deadline_us < G_MAXINT64)
    run->deadline_us += added_us;
}

static void
count_time (InfRun *run, gint64 now_us)
{
  InfRunSuspension *suspension = &run->suspension;

  if (suspension->reason != INF_SUSPENSION_NONE && suspension->counted_us > 0)
    raise_total (run, suspension->total_us + now_us - suspension->counted_us);
  suspension->counted_us = now_us;
}

static void
take_report (InfRunTransition *transition, const InfSuspensionStatus *report)
{
  InfRun *run = transition->run;
  InfRunSuspension *suspension = &run->suspension;
  gint64 passed_us = get_passed_us (run, transition->unix_us);
  guint position = report->current.host_index - FIRST_HOST_INDEX;

  /* Only the host knows when the job has resumed. */
  if (report->current.reason == INF_SUSPENSION_NONE)
    suspension->reason = INF_SUSPENSION_NONE;
  count_time (run, transition->now_us);
  raise_total (run, MIN (report->total_us, passed_us));
  suspension->reason = report->current.reason;
  suspension->host_position = position < run->hosts->len ? position : 0;
  suspension->left_us = CLAMP (report->current.left_us, 0, INF_SUSPENSION_MAX_US);
  suspension->worked_us = CLAMP (report->served_us, 0, passed_us);
}

static void
forget_unless_asleep (InfRun *run)
{
  if (run->suspension.reason != INF_SUSPENSION_ASLEEP)
    run->suspension.reason = INF_SUSPENSION_NONE;
}

/* Updates the suspension and the deadline. Call this before @event is handled. */
void
inf_run_transition_note_suspension (InfRunTransition *transition, const InfJobEvent *event)
{
  InfRun *run = transition->run;
  const InfJobHost *host = event->host ? inf_run_get_host (run, event->host) : NULL;

  if (!inf_run_is_suspendable (run))
    return;
  switch (event->type)
    {
    case INF_JOB_EVENT_SUSPENSION:
      take_report (transition, &event->suspension);
      return;
    case INF_JOB_EVENT_RESTARTED:
      forget_unless_asleep (run);
      return;
    case INF_JOB_EVENT_HOST_SILENT:
      if (host && host == run->hosts->pdata[0])
        forget_unless_asleep (run);
      count_time (run, transition->now_us);
      return;
    case INF_JOB_EVENT_TICK:
      count_time (run, transition->now_us);
      return;
    default:
      return;
    }
}

/* Ends the attempt like an owner's stop. The program gets its usual notice, unless the host is
 * silent. */
static void
leave_host (InfRunTransition *transition, InfCauseCode code)
{
  InfRun *run = transition->run;
  InfJobHost *host = inf_run_get_suspended_host (run);
  InfCause reason = inf_run_describe_suspension_reason (run);
  const InfCause cause = { code, .first = &reason };

  run->is_reclaimed = TRUE;
  InfJobOutcome outcome = inf_run_note_failure (run, NULL);
  host->fault = INF_JOB_FAULT_BUSY;
  if (host != run->in_state.silent_host)
    {
      inf_run_transition_terminate (transition, outcome, INF_ERROR_JOB_FAILED, &cause);
      return;
    }
  inf_job_host_note_loss (host, INF_JOB_LOSS_DEAD);
  inf_run_transition_end (transition, outcome, INF_ERROR_JOB_FAILED, &cause);
}

/* Ends the attempt of a suspended run, so that the job continues on other hosts. */
void
inf_run_transition_move (InfRunTransition *transition)
{
  g_assert (inf_run_get_suspended_host (transition->run) != NULL);
  leave_host (transition, INF_CAUSE_MOVED);
}

/* Returns: whether the run has been suspended for too long, and is now ending */
gboolean
inf_run_transition_expire_suspension (InfRunTransition *transition)
{
  const InfRun *run = transition->run;

  if (!inf_run_get_suspended_host (run) || run->suspension.total_us < INF_SUSPENSION_MAX_US)
    return FALSE;
  leave_host (transition, INF_CAUSE_SUSPENSION_TIMEOUT);
  return TRUE;
}

/* Returns: (transfer full) (nullable): why the run is suspended, and when it moves */
InfCause *
inf_run_describe_suspension (const InfRun *run, gint64 unix_us)
{
  if (!inf_run_get_suspended_host (run))
    return NULL;

  InfCause reason = inf_run_describe_suspension_reason (run);
  InfCause cause = { INF_CAUSE_SUSPENDED, .first = &reason };
  InfCause move = { INF_CAUSE_MOVES_WHEN_FREE };
  gint64 delay_us = 0;
  if (inf_retry_policy_plans_move (run, &delay_us))
    cause.then = &move;
  if (delay_us > 0)
    move = (InfCause){ INF_CAUSE_MOVES_AT, .time_unix_us = unix_us + delay_us };
  return inf_cause_copy (&cause);
}
