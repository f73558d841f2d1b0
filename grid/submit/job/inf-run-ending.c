#include "grid/lease/inf-lease-times.h"
#include "grid/software/inf-missing.h"
#include "grid/submit/job/inf-run-private.h"

#include <stdlib.h>
#include <sys/wait.h>

/* The part of the state machine that ends a run. See the diagram in inf-run.c.
 *
 * A run has one outcome, and the first cause wins. There is one exception: if the program
 * failed and a host turns out to have died, the host becomes the reason. `mpiexec` notices a
 * dead host long before the failure detector does. */

/* The time between SIGTERM and the forced stop when this node shuts down. It is shorter, because
 * the node also needs time to download the checkpoint. */
#define SHUTDOWN_GRACE_US (10 * G_USEC_PER_SEC)
#define STOP_TIMEOUT_US (10 * G_USEC_PER_SEC)
#define COLLECT_IDLE_TIMEOUT_US (120 * G_USEC_PER_SEC)
#define SETTLE_TIMEOUT_US (20 * G_USEC_PER_SEC)
/* EX_DATAERR and EX_IOERR from sysexits.h. Built-in tasks use them, and other programs may too. */
#define EXIT_BAD_DATA 65
#define EXIT_IO 74

static gboolean
is_contact_lost (InfError code)
{
  return code == INF_ERROR_UNREACHABLE || code == INF_ERROR_TIMED_OUT;
}

static void
finish_run (InfRunTransition *transition)
{
  if (inf_run_transition_find_software (transition))
    return;
  inf_run_transition_enter (transition, INF_RUN_ENDED, 0);
  inf_run_transition_act (transition, INF_JOB_ACTION_END_RUN);
}

static gboolean
is_open (const InfJobHost *host)
{
  return host->lease != INF_JOB_LEASE_NONE && host->lease != INF_JOB_LEASE_CLOSED;
}

static void
abandon (InfRunTransition *transition, InfJobHost *host)
{
  g_assert (is_open (host));
  host->lease = INF_JOB_LEASE_CLOSED;
  inf_run_transition_act_on (transition, INF_JOB_ACTION_ABANDON, host);
}

static void
finish_run_when_settled (InfRunTransition *transition)
{
  InfRun *run = transition->run;

  for (guint i = 0; i < run->hosts->len; i++)
    if (((InfJobHost *)run->hosts->pdata[i])->lease == INF_JOB_LEASE_CLOSING)
      return;
  finish_run (transition);
}

/* Closes every lease that a host has granted or may have granted. If there is no such lease, the
 * run ends at once. */
void
inf_run_transition_settle (InfRunTransition *transition)
{
  InfRun *run = transition->run;
  InfJobActionType type = run->is_metered ? INF_JOB_ACTION_SETTLE : INF_JOB_ACTION_RELEASE;
  gboolean any_open = FALSE;

  for (guint i = 0; i < run->hosts->len; i++)
    if (is_open (run->hosts->pdata[i]))
      any_open = TRUE;
  if (any_open)
    inf_run_transition_enter (transition, INF_JOB_SETTLING, SETTLE_TIMEOUT_US);
  for (guint i = 0; i < run->hosts->len; i++)
    {
      InfJobHost *host = run->hosts->pdata[i];
      if (is_open (host) && host->contact == INF_JOB_CONTACT_DEAD)
        abandon (transition, host);
    }
  for (guint i = 0; i < run->hosts->len; i++)
    {
      InfJobHost *host = run->hosts->pdata[i];
      if (!is_open (host))
        continue;
      host->lease = INF_JOB_LEASE_CLOSING;
      inf_run_transition_act_on (transition, type, host);
    }
  finish_run_when_settled (transition);
}

static gboolean
is_collected (const InfJobHost *host)
{
  return host->in_state.has_replied || host->contact != INF_JOB_CONTACT_OK
         || host->lease != INF_JOB_LEASE_HELD;
}

/* Returns whether to download this attempt's output files. They are not needed if the job will
 * be retried and has no checkpoint files, because the retry starts from scratch. */
static gboolean
wants_outputs (const InfRun *run)
{
  return run->outcome != INF_JOB_OUTCOME_RETRY || inf_job_spec_resumes (run->job->spec);
}

static void
settle_when_collected (InfRunTransition *transition)
{
  InfRun *run = transition->run;

  g_assert (run->state == INF_JOB_COLLECTING);
  for (guint i = 0; i < run->hosts->len; i++)
    if (wants_outputs (run) && !is_collected (run->hosts->pdata[i]))
      return;
  inf_run_transition_settle (transition);
}

/* Starts downloading the output files, even if the program failed. */
void
inf_run_transition_collect (InfRunTransition *transition)
{
  inf_run_transition_enter (transition, INF_JOB_COLLECTING, COLLECT_IDLE_TIMEOUT_US);
  if (wants_outputs (transition->run))
    inf_run_transition_act_on_held (transition, INF_JOB_ACTION_COLLECT);
  settle_when_collected (transition);
}

/* Stops paying all hosts, including lost ones. */
static void
stop_meter (InfRunTransition *transition)
{
  InfRun *run = transition->run;

  if (!run->is_metered)
    return;
  for (guint i = 0; i < run->hosts->len; i++)
    {
      InfJobHost *host = run->hosts->pdata[i];
      if (host->lease == INF_JOB_LEASE_HELD)
        inf_run_transition_act_on (transition, INF_JOB_ACTION_STOP_METER, host);
    }
}

/* Stops the program on all hosts. This is the first phase of COLLECTING. */
void
inf_run_transition_stop_program (InfRunTransition *transition)
{
  inf_run_transition_enter (transition, INF_JOB_COLLECTING, STOP_TIMEOUT_US);
  transition->run->in_state.phase = INF_JOB_PHASE_STOPPING;
  stop_meter (transition);
  inf_run_transition_act (transition, INF_JOB_ACTION_STOP_PROGRAM);
}

/* Records how the attempt ends (@outcome), sends SIGTERM to the program and gives it a grace
 * period to exit. Hosts are still paid during that period. */
void
inf_run_transition_terminate (InfRunTransition *transition, InfJobOutcome outcome, InfError code,
                              const InfCause *cause)
{
  InfRun *run = transition->run;

  g_assert (run->state == INF_JOB_RUNNING);
  g_assert (outcome != INF_JOB_OUTCOME_NONE);
  run->outcome = outcome;
  inf_run_set_cause (run, code, cause);
  run->deadline_us = transition->now_us + INF_JOB_MAX_GRACE_US;
  inf_run_transition_act_on_held (transition, INF_JOB_ACTION_TERMINATE);
}

/* Handles an event between SIGTERM and the forced stop. The run is still RUNNING, but how the
 * attempt ends is already decided. */
void
inf_run_transition_in_grace (InfRunTransition *transition, InfJobHost *host,
                             const InfJobEvent *event)
{
  InfRun *run = transition->run;

  g_assert (run->state == INF_JOB_RUNNING && run->outcome != INF_JOB_OUTCOME_NONE);
  switch (event->type)
    {
    case INF_JOB_EVENT_PROGRAM_EXITED:
      run->program.exit_status = event->exit.wait_status;
      stop_meter (transition);
      inf_run_transition_collect (transition);
      return;
    case INF_JOB_EVENT_HOST_LOST:
      if (!host)
        return;
      inf_job_host_note_loss (host, event->loss.kind);
      /* A loss is reported more than once, and hosts often lose power together. */
      if (!event->loss.has_survivors || !run->cause || !*run->cause->host)
        inf_run_transition_stop_program (transition);
      return;
    case INF_JOB_EVENT_TERMINATED:
    case INF_JOB_EVENT_TICK:
      inf_run_transition_stop_program (transition);
      return;
    default:
      return;
    }
}

/* Records how the attempt ends (@outcome) and starts whatever cleanup the current state
 * requires. */
void
inf_run_transition_end (InfRunTransition *transition, InfJobOutcome outcome, InfError code,
                        const InfCause *cause)
{
  InfRun *run = transition->run;

  g_assert (outcome != INF_JOB_OUTCOME_NONE);
  run->outcome = outcome;
  inf_run_set_cause (run, code, cause);
  switch (run->state)
    {
    case INF_JOB_LAUNCHING:
    case INF_JOB_RUNNING:
      inf_run_transition_stop_program (transition);
      break;
    case INF_JOB_COLLECTING:
      if (run->in_state.phase != INF_JOB_PHASE_STOPPING)
        settle_when_collected (transition);
      break;
    case INF_JOB_SETTLING:
      break;
    default:
      inf_run_transition_settle (transition);
      break;
    }
}

/* Returns the outcome of an attempt that @host, or else this node, has made fail. */
InfJobOutcome
inf_run_note_failure (InfRun *run, InfJobHost *host)
{
  if (!inf_retry_policy_may_retry (run))
    return INF_JOB_OUTCOME_FAILED;
  run->uses_retry = TRUE;
  if (host)
    host->fault = INF_JOB_FAULT_FAILED;
  return INF_JOB_OUTCOME_RETRY;
}

/* Fails the attempt, and retries if any retries are left. @host is the host at fault, or NULL if
 * this node is. */
void
inf_run_transition_fail (InfRunTransition *transition, InfJobHost *host, InfError code,
                         const InfCause *cause)
{
  inf_run_transition_end (transition, inf_run_note_failure (transition->run, host), code, cause);
}

/* Fails the attempt of a launched program because this node is shutting down. */
void
inf_run_transition_interrupt (InfRunTransition *transition, const InfCause *cause)
{
  InfRun *run = transition->run;

  if (run->state == INF_JOB_LAUNCHING)
    {
      inf_run_transition_fail (transition, NULL, INF_ERROR_JOB_FAILED, cause);
      return;
    }
  if (run->outcome == INF_JOB_OUTCOME_NONE)
    inf_run_transition_terminate (transition, inf_run_note_failure (run, NULL),
                                  INF_ERROR_JOB_FAILED, cause);
  run->deadline_us = MIN (run->deadline_us, transition->now_us + SHUTDOWN_GRACE_US);
}

/* Returns: the cause for a program that failed; it borrows from the arguments */
static InfCause
describe_exit (const InfJobExit *exit, InfCause *because)
{
  int status = WEXITSTATUS (exit->wait_status);
  InfCauseCode code = INF_CAUSE_EXITED;

  if (WIFSIGNALED (exit->wait_status))
    return (InfCause){ INF_CAUSE_KILLED, .signal = WTERMSIG (exit->wait_status),
                       .because = because };
  if (status == EXIT_BAD_DATA)
    code = INF_CAUSE_BAD_DATA;
  else if (status == EXIT_IO)
    code = INF_CAUSE_IO_ERROR;
  return (InfCause){ code, .status = status, .because = because, .error_line = exit->error_line,
                     .last_file = exit->error_line ? NULL : exit->last_file };
}

/* The last lines of a failed workflow are about the consequences, such as cancelled steps. So if a
 * step has failed, this makes @cause name it. @cause then borrows from @run. */
static void
blame_failed_step (const InfRun *run, InfCause *cause)
{
  const InfCause *step = run->job->tasks.steps.error;

  if (!step)
    return;
  /* A script passes on the step's status, and a tool exits with 1. Another status means that the
   * command got past that step, and has failed by itself. */
  if (cause->status != step->status && cause->status != EXIT_FAILURE)
    return;
  cause->code = INF_CAUSE_STEP_FAILED;
  cause->other = step->other;
  cause->detail = step->detail;
  cause->because = NULL;
  cause->error_line = step->error_line;
  cause->last_file = step->last_file;
  cause->missing = *step->error_line ? run->missing : NULL;
}

/* Handles a program that exited without being asked to. */
void
inf_run_transition_exited (InfRunTransition *transition, const InfJobEvent *event)
{
  InfRun *run = transition->run;
  InfJobHost *host = event->host ? inf_run_get_host (run, event->host) : NULL;

  run->program.exit_status = event->exit.wait_status;
  if (event->exit.missing && inf_job_spec_can_add_software (run->job->spec))
    inf_run_set_missing (run, event->exit.missing);
  else if (event->exit.missing && g_strv_contains (event->exit.missing, INF_MISSING_COPY_ITEM))
    inf_run_set_missing (run, (const char *const[]){ INF_MISSING_COPY_ITEM, NULL });
  if (event->exit.wait_status == 0)
    {
      run->outcome = INF_JOB_OUTCOME_DONE;
      run->program.progress = 1;
      if (event->exit.is_aborted)
        inf_notices_add (run->notices,
                         &(InfCause){ INF_CAUSE_ABORTED_WITH_SUCCESS, .first = event->because });
      inf_misses_add_not_found (&run->misses, event->exit.missing);
    }
  else if (host)
    {
      run->outcome = inf_run_note_failure (run, host);
      inf_run_set_cause (run, INF_ERROR_JOB_FAILED,
                         &(InfCause){ INF_CAUSE_HOST_ABORTED, .host = host->name,
                                      .because = event->because, .missing = run->missing });
    }
  else
    {
      InfCause cause = describe_exit (&event->exit, event->because);

      cause.missing = event->exit.is_missing_old ? NULL : run->missing;
      inf_set_string (&run->unfit_host, g_strdup (event->exit.unfit_host));
      run->outcome = run->unfit_host ? INF_JOB_OUTCOME_RETRY : INF_JOB_OUTCOME_FAILED;
      run->has_failed_exit = cause.code == INF_CAUSE_EXITED || cause.code == INF_CAUSE_KILLED;
      if (cause.code == INF_CAUSE_EXITED)
        blame_failed_step (run, &cause);
      inf_run_set_cause (run, run->has_failed_exit ? INF_ERROR_JOB_FAILED : INF_ERROR_BAD_DATA,
                         &cause);
    }
  stop_meter (transition);
  inf_run_transition_collect (transition);
}

/* Reports the loss of @host as the reason why the job failed. Used when the host is lost after
 * the program has ended. */
static void
blame (InfRunTransition *transition, InfJobHost *host, InfCause cause, gboolean is_final)
{
  InfRun *run = transition->run;

  if (run->outcome == INF_JOB_OUTCOME_FAILED && run->has_failed_exit)
    {
      /* If a host stopped the job, the exit status only shows how Open MPI reacted. */
      if (cause.code != INF_CAUSE_HOST_STOPPED && cause.code != INF_CAUSE_OUT_OF_MEMORY)
        cause.then = run->cause;
      run->has_failed_exit = FALSE;
    }
  else if (run->outcome != INF_JOB_OUTCOME_DONE || run->state != INF_JOB_COLLECTING)
    return;
  run->outcome = is_final ? INF_JOB_OUTCOME_FAILED : inf_run_note_failure (run, host);
  inf_run_set_cause (run, INF_ERROR_JOB_FAILED, &cause);
}

/* @text: the error message, or %NULL after a timeout */
static void
collect_failed (InfRunTransition *transition, InfJobHost *host, InfError code, const char *text,
                gboolean is_host_fault)
{
  InfRun *run = transition->run;
  const InfCause cause = { INF_CAUSE_COLLECTING_FAILED, .host = host->name, .detail = text,
                           .because = text ? NULL : &(InfCause){ INF_CAUSE_TIMED_OUT } };

  host->in_state.has_replied = TRUE;
  if (is_contact_lost (code))
    blame (transition, host, cause, FALSE);
  else if (run->outcome == INF_JOB_OUTCOME_DONE)
    {
      run->outcome = is_host_fault ? inf_run_note_failure (run, host) : INF_JOB_OUTCOME_FAILED;
      inf_run_set_cause (run, code, &cause);
    }
}

static void
collecting_deadline (InfRunTransition *transition)
{
  InfRun *run = transition->run;

  if (run->in_state.phase == INF_JOB_PHASE_STOPPING)
    {
      inf_run_transition_collect (transition);
      return;
    }
  for (guint i = 0; i < run->hosts->len; i++)
    if (!is_collected (run->hosts->pdata[i]))
      collect_failed (transition, run->hosts->pdata[i], INF_ERROR_TIMED_OUT, NULL, FALSE);
  settle_when_collected (transition);
}

static void
lost_in_collecting (InfRunTransition *transition, InfJobHost *host, const InfJobLoss *loss)
{
  gboolean was_collected = is_collected (host);

  inf_job_host_note_loss (host, loss->kind);
  if (transition->run->in_state.phase == INF_JOB_PHASE_STOPPING)
    return;
  if (!was_collected || transition->run->has_failed_exit)
    blame (transition, host, inf_run_describe_loss (transition->run, host, loss),
           loss->is_over_limit);
  settle_when_collected (transition);
}

void
inf_run_transition_in_collecting (InfRunTransition *transition, InfJobHost *host,
                                  const InfJobEvent *event)
{
  InfRun *run = transition->run;

  g_assert (run->state == INF_JOB_COLLECTING);
  switch (event->type)
    {
    case INF_JOB_EVENT_PROGRAM_EXITED:
      if (run->in_state.phase != INF_JOB_PHASE_STOPPING)
        return;
      run->program.exit_status = event->exit.wait_status;
      inf_run_transition_collect (transition);
      return;
    case INF_JOB_EVENT_COLLECTED:
    case INF_JOB_EVENT_LISTING_FAILED:
    case INF_JOB_EVENT_COLLECT_FAILED:
      if (!host || run->in_state.phase == INF_JOB_PHASE_STOPPING || is_collected (host))
        return;
      if (event->type == INF_JOB_EVENT_COLLECTED)
        {
          host->in_state.has_replied = TRUE;
          host->has_sent_outputs = TRUE;
        }
      else
        collect_failed (transition, host, event->failure.code, event->failure.message,
                        event->type == INF_JOB_EVENT_LISTING_FAILED);
      run->deadline_us = transition->now_us + COLLECT_IDLE_TIMEOUT_US;
      settle_when_collected (transition);
      return;
    case INF_JOB_EVENT_HOST_LOST:
      if (host && host->contact != INF_JOB_CONTACT_DEAD)
        lost_in_collecting (transition, host, &event->loss);
      return;
    case INF_JOB_EVENT_HOST_SILENT:
      if (inf_run_waits_for_outputs (run))
        run->deadline_us = transition->now_us + COLLECT_IDLE_TIMEOUT_US;
      return;
    case INF_JOB_EVENT_TRANSFER_PROGRESS:
      if (run->in_state.phase != INF_JOB_PHASE_STOPPING)
        inf_run_transition_note_progress (transition, event, COLLECT_IDLE_TIMEOUT_US);
      return;
    case INF_JOB_EVENT_TICK:
      collecting_deadline (transition);
      return;
    default:
      return;
    }
}

static void
lost_in_settling (InfRunTransition *transition, InfJobHost *host, const InfJobLoss *loss)
{
  inf_job_host_note_loss (host, loss->kind);
  blame (transition, host, inf_run_describe_loss (transition->run, host, loss), FALSE);
  if (loss->kind == INF_JOB_LOSS_DEAD && host->lease == INF_JOB_LEASE_CLOSING)
    abandon (transition, host);
}

static void
settling_deadline (InfRunTransition *transition)
{
  InfRun *run = transition->run;

  for (guint i = 0; i < run->hosts->len; i++)
    {
      InfJobHost *host = run->hosts->pdata[i];
      if (host->lease == INF_JOB_LEASE_CLOSING)
        abandon (transition, host);
    }
}

/* Returns the running time that a bill stands for. The host's last report can be seconds old, but
 * its bill covers the whole run. The result is at most the time that has passed, so that the user
 * can see if a bill is too high. */
static gint64
get_billed_us (const InfRunTransition *transition, const InfJobHost *host, guint64 paid_ucredits)
{
  double billed_us = (double)paid_ucredits * G_USEC_PER_SEC / host->price_ucredits;
  gint64 began_unix_us = transition->run->state_times[INF_JOB_RUNNING].began_unix_us;
  gint64 passed_us = MAX (transition->unix_us - began_unix_us, 0);

  return (gint64)MIN (billed_us, passed_us);
}

/* Handles a host's reply about its lease during SETTLING. */
static void
handle_lease_reply (InfRunTransition *transition, InfJobHost *host, const InfJobEvent *event)
{
  if (event->type == INF_JOB_EVENT_LEASED)
    inf_run_transition_late_reply (transition, event);
  if (host->lease != INF_JOB_LEASE_CLOSING)
    return;
  if (event->type == INF_JOB_EVENT_SETTLED)
    {
      host->lease = INF_JOB_LEASE_CLOSED;
      host->promised_ucredits = 0;
      inf_resource_use_add (&transition->run->resources, &event->resources);
      if (transition->run->is_metered)
        host->spent_ucredits = event->paid_ucredits;
      if (host->run_us > 0 && host->price_ucredits > 0 && event->paid_ucredits > 0)
        host->run_us = get_billed_us (transition, host, event->paid_ucredits);
    }
  else if (event->type == INF_JOB_EVENT_SETTLE_FAILED)
    abandon (transition, host);
}

void
inf_run_transition_in_settling (InfRunTransition *transition, InfJobHost *host,
                                const InfJobEvent *event)
{
  g_assert (transition->run->state == INF_JOB_SETTLING);
  if (transition->run->in_state.phase == INF_JOB_PHASE_FINDING_SOFTWARE)
    {
      if (inf_run_transition_in_finding_software (transition, event))
        finish_run (transition);
      return;
    }
  switch (event->type)
    {
    case INF_JOB_EVENT_LEASED:
    case INF_JOB_EVENT_SETTLED:
    case INF_JOB_EVENT_SETTLE_FAILED:
      if (host)
        handle_lease_reply (transition, host, event);
      break;
    case INF_JOB_EVENT_HOST_LOST:
      if (host && host->contact != INF_JOB_CONTACT_DEAD && event->loss.kind != INF_JOB_LOSS_STOPPED)
        lost_in_settling (transition, host, &event->loss);
      break;
    case INF_JOB_EVENT_TICK:
      settling_deadline (transition);
      break;
    default:
      return;
    }
  finish_run_when_settled (transition);
}

/* Returns whether nothing can change the outcome of @run any more. */
static gboolean
has_final_outcome (const InfRun *run)
{
  if (run->outcome == INF_JOB_OUTCOME_CANCELLED)
    return TRUE;
  /* Missing software can still turn a failure or a success into a retry. */
  if (run->missing[0] || inf_run_may_lack_missed (run))
    return FALSE;
  if (run->outcome == INF_JOB_OUTCOME_DONE)
    return run->state >= INF_JOB_SETTLING;
  return run->outcome == INF_JOB_OUTCOME_FAILED;
}

/* Cancels the run. A run that has already failed or completed keeps that outcome, but stops
 * waiting for the program or its outputs. */
void
inf_run_transition_cancel (InfRunTransition *transition, InfCause *because)
{
  InfRun *run = transition->run;
  InfJobOutcome outcome = run->outcome;
  gboolean is_decided = has_final_outcome (run);
  InfCause cause = { INF_CAUSE_CANCELLED, .because = because };

  if (run->state == INF_JOB_RUNNING && is_decided)
    inf_run_transition_stop_program (transition); /* skip the rest of the grace period */
  else if (run->state == INF_JOB_RUNNING && outcome == INF_JOB_OUTCOME_NONE)
    inf_run_transition_terminate (transition, INF_JOB_OUTCOME_CANCELLED, INF_ERROR_CANCELLED,
                                  &cause);
  else if (run->state == INF_JOB_COLLECTING && run->in_state.phase != INF_JOB_PHASE_STOPPING)
    {
      if (!is_decided)
        {
          cause.phase = inf_job_state_to_text (run->state);
          run->outcome = INF_JOB_OUTCOME_CANCELLED;
          inf_run_set_cause (run, INF_ERROR_CANCELLED, &cause);
        }
      inf_run_transition_settle (transition);
    }
  else if (!is_decided)
    inf_run_transition_end (transition, INF_JOB_OUTCOME_CANCELLED, INF_ERROR_CANCELLED, &cause);
  if (run->in_state.phase == INF_JOB_PHASE_FINDING_SOFTWARE)
    finish_run (transition);
}

/* Ends the attempt that waits for a silent host, whose lease is closed when it returns. */
void
inf_run_transition_give_up_host (InfRunTransition *transition, gboolean uses_retry)
{
  InfRun *run = transition->run;
  InfJobHost *host = inf_run_get_silent_host (run);

  if (!host)
    return;
  const InfCause cause
      = inf_run_describe_loss (run, host, &(InfJobLoss){ INF_JOB_LOSS_UNREACHABLE });
  inf_job_host_note_loss (host, INF_JOB_LOSS_DEAD);
  run->uses_retry = uses_retry;
  host->fault = INF_JOB_FAULT_FAILED;
  inf_run_transition_end (transition, INF_JOB_OUTCOME_RETRY, INF_ERROR_JOB_FAILED, &cause);
}
