#include "grid/lease/inf-lease-times.h"
#include "grid/software/inf-missing.h"
#include "grid/submit/job/inf-job-private.h"

#include <sys/wait.h>

/* The part of the state machine that ends an attempt. See the diagram in inf-job.c.
 *
 * An attempt has one outcome, and the first cause wins. There is one exception: if the program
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

/* Starts saving the result. The program has ended and all hosts are paid. */
void
inf_job_transition_save (InfJobTransition *transition)
{
  inf_job_transition_enter (transition, INF_JOB_SAVING, 0);
  inf_job_transition_act (transition, INF_JOB_ACTION_SAVE);
}

static void
finish_job (InfJobTransition *transition)
{
  InfJobState state = inf_job_get_end_state (transition->job);

  inf_job_transition_enter (
      transition, transition->job->save_error && state == INF_JOB_DONE ? INF_JOB_FAILED : state, 0);
  inf_job_transition_act (transition, INF_JOB_ACTION_FINISHED);
}

static void
finish_round (InfJobTransition *transition)
{
  InfJob *job = transition->job;

  if (inf_job_transition_find_software (transition))
    return;
  inf_job_count_attempt (job);
  switch (job->run.outcome)
    {
    case INF_JOB_OUTCOME_RETRY:
      inf_job_set_problem (job, job->error_code, job->cause);
      job->attempt++;
      job->refusals = 0;
      inf_job_transition_begin_round (transition);
      return;
    case INF_JOB_OUTCOME_REPLAN:
      inf_job_transition_begin_round (transition);
      return;
    case INF_JOB_OUTCOME_QUEUE:
      inf_job_transition_queue (transition, job->problem_code, job->problem);
      return;
    default:
      /* A job without hosts has no result to save, unless earlier attempts left checkpoint
       * files. */
      if (job->hosts->len > 0 || (job->attempt > 1 && inf_job_spec_resumes (job->spec)))
        inf_job_transition_save (transition);
      else
        finish_job (transition);
      return;
    }
}

static void
save_failed (InfJobTransition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;

  inf_job_set_save_error (job, event->failure.message ? event->failure.message
                                                      : "cannot save the result");
  if (job->run.outcome == INF_JOB_OUTCOME_DONE)
    inf_job_set_cause (job, event->failure.code,
                       &(InfCause){ INF_CAUSE_SAVING_FAILED, .detail = job->save_error });
  finish_job (transition);
}

void
inf_job_transition_in_saving (InfJobTransition *transition, const InfJobEvent *event)
{
  switch (event->type)
    {
    case INF_JOB_EVENT_SAVED:
      inf_job_set_save_error (transition->job, NULL);
      if (transition->job->run.outcome == INF_JOB_OUTCOME_DONE)
        inf_job_set_cause (transition->job, INF_ERROR_FAILED, NULL);
      finish_job (transition);
      return;
    case INF_JOB_EVENT_SAVE_FAILED:
      save_failed (transition, event);
      return;
    default:
      inf_job_transition_late_reply (transition, event);
      return;
    }
}

static void
abandon (InfJobTransition *transition, InfJobHost *host)
{
  host->lease = INF_JOB_LEASE_CLOSED;
  inf_job_transition_act_on (transition, INF_JOB_ACTION_ABANDON, transition->job->round, host);
}

static void
finish_round_when_settled (InfJobTransition *transition)
{
  InfJob *job = transition->job;

  for (guint i = 0; i < job->hosts->len; i++)
    if (((InfJobHost *)job->hosts->pdata[i])->lease == INF_JOB_LEASE_CLOSING)
      return;
  finish_round (transition);
}

static gboolean
is_open (const InfJobHost *host)
{
  return host->lease != INF_JOB_LEASE_NONE && host->lease != INF_JOB_LEASE_CLOSED;
}

/* Closes every lease that a host has granted or may have granted. If there is no such lease, the
 * job goes on at once to finish or to choose new hosts. */
void
inf_job_transition_settle (InfJobTransition *transition)
{
  InfJob *job = transition->job;
  InfJobActionType type = job->run.is_metered ? INF_JOB_ACTION_SETTLE : INF_JOB_ACTION_RELEASE;
  gboolean any_open = FALSE;

  for (guint i = 0; i < job->hosts->len; i++)
    any_open = any_open || is_open (job->hosts->pdata[i]);
  if (any_open)
    inf_job_transition_enter (transition, INF_JOB_SETTLING, SETTLE_TIMEOUT_US);
  for (guint i = 0; i < job->hosts->len; i++)
    {
      InfJobHost *host = job->hosts->pdata[i];
      if (is_open (host) && host->contact == INF_JOB_CONTACT_DEAD)
        abandon (transition, host);
    }
  for (guint i = 0; i < job->hosts->len; i++)
    {
      InfJobHost *host = job->hosts->pdata[i];
      if (!is_open (host))
        continue;
      host->lease = INF_JOB_LEASE_CLOSING;
      inf_job_transition_act_on (transition, type, job->round, host);
    }
  finish_round_when_settled (transition);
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
wants_outputs (const InfJob *job)
{
  return job->run.outcome != INF_JOB_OUTCOME_RETRY || inf_job_spec_resumes (job->spec);
}

static void
settle_when_collected (InfJobTransition *transition)
{
  InfJob *job = transition->job;

  for (guint i = 0; i < job->hosts->len; i++)
    if (wants_outputs (job) && !is_collected (job->hosts->pdata[i]))
      return;
  inf_job_transition_settle (transition);
}

/* Starts downloading the output files, even if the program failed. */
void
inf_job_transition_collect (InfJobTransition *transition)
{
  inf_job_transition_enter (transition, INF_JOB_COLLECTING, COLLECT_IDLE_TIMEOUT_US);
  if (wants_outputs (transition->job))
    inf_job_transition_act_on_held (transition, INF_JOB_ACTION_COLLECT);
  settle_when_collected (transition);
}

/* Stops paying all hosts, including lost ones. */
static void
stop_meter (InfJobTransition *transition)
{
  InfJob *job = transition->job;

  for (guint i = 0; job->run.is_metered && i < job->hosts->len; i++)
    {
      InfJobHost *host = job->hosts->pdata[i];
      if (host->lease == INF_JOB_LEASE_HELD)
        inf_job_transition_act_on (transition, INF_JOB_ACTION_STOP_METER, job->round, host);
    }
}

/* Stops the program on all hosts. This is the first phase of COLLECTING. */
void
inf_job_transition_stop_program (InfJobTransition *transition)
{
  inf_job_transition_enter (transition, INF_JOB_COLLECTING, STOP_TIMEOUT_US);
  transition->job->in_state.phase = INF_JOB_PHASE_STOPPING;
  stop_meter (transition);
  inf_job_transition_act (transition, INF_JOB_ACTION_STOP_PROGRAM);
}

/* Records how the attempt ends (@outcome), sends SIGTERM to the program and gives it a grace
 * period to exit. Hosts are still paid during that period. */
void
inf_job_transition_terminate (InfJobTransition *transition, InfJobOutcome outcome, InfError code,
                              const InfCause *cause)
{
  InfJob *job = transition->job;

  job->run.outcome = outcome;
  inf_job_set_cause (job, code, cause);
  job->deadline_us = transition->now_us + INF_JOB_MAX_GRACE_US;
  inf_job_transition_act_on_held (transition, INF_JOB_ACTION_TERMINATE);
}

/* Handles an event between SIGTERM and the forced stop. The job is still RUNNING, but how the
 * attempt ends is already decided. */
void
inf_job_transition_in_grace (InfJobTransition *transition, InfJobHost *host,
                             const InfJobEvent *event)
{
  InfJob *job = transition->job;

  switch (event->type)
    {
    case INF_JOB_EVENT_PROGRAM_EXITED:
      job->run.exit_status = event->exit.wait_status;
      stop_meter (transition);
      inf_job_transition_collect (transition);
      return;
    case INF_JOB_EVENT_HOST_LOST:
      if (!host)
        return;
      inf_job_host_note_loss (host, event->loss.kind);
      /* A loss is reported more than once, and hosts often lose power together. */
      if (!event->loss.has_survivors || !job->cause || !*job->cause->host)
        inf_job_transition_stop_program (transition);
      return;
    case INF_JOB_EVENT_TERMINATED:
    case INF_JOB_EVENT_TICK:
      inf_job_transition_stop_program (transition);
      return;
    default:
      return;
    }
}

/* Records how the attempt ends (@outcome) and starts whatever cleanup the current state
 * requires. */
void
inf_job_transition_end (InfJobTransition *transition, InfJobOutcome outcome, InfError code,
                        const InfCause *cause)
{
  InfJob *job = transition->job;

  job->run.outcome = outcome;
  inf_job_set_cause (job, code, cause);
  switch (job->state)
    {
    case INF_JOB_LAUNCHING:
    case INF_JOB_RUNNING:
      inf_job_transition_stop_program (transition);
      break;
    case INF_JOB_COLLECTING:
      if (job->in_state.phase != INF_JOB_PHASE_STOPPING)
        settle_when_collected (transition);
      break;
    case INF_JOB_SETTLING:
      break;
    default:
      inf_job_transition_settle (transition);
      break;
    }
}

/* Returns the outcome of an attempt that @host, or else this node, has made fail. */
InfJobOutcome
inf_job_note_failure (InfJob *job, const InfJobHost *host)
{
  /* The files that are still to be downloaded may reset the count. */
  gboolean may_reset = job->spec->retries > 0 && inf_job_spec_resumes (job->spec);

  if (!may_reset && !inf_job_has_retries_left (job))
    return INF_JOB_OUTCOME_FAILED;
  job->run.uses_retry = TRUE;
  if (host)
    inf_job_exclude (job, &host->peer_id);
  return INF_JOB_OUTCOME_RETRY;
}

/* Fails the attempt, and retries if any retries are left. @host is the host at fault, or NULL if
 * this node is. */
void
inf_job_transition_fail (InfJobTransition *transition, InfJobHost *host, InfError code,
                         const InfCause *cause)
{
  inf_job_transition_end (transition, inf_job_note_failure (transition->job, host), code, cause);
}

/* Fails the attempt of a launched program because this node is shutting down. */
void
inf_job_transition_interrupt (InfJobTransition *transition, const InfCause *cause)
{
  InfJob *job = transition->job;

  if (job->state == INF_JOB_LAUNCHING)
    {
      inf_job_transition_fail (transition, NULL, INF_ERROR_JOB_FAILED, cause);
      return;
    }
  if (job->run.outcome == INF_JOB_OUTCOME_NONE)
    inf_job_transition_terminate (transition, inf_job_note_failure (job, NULL),
                                  INF_ERROR_JOB_FAILED, cause);
  job->deadline_us = MIN (job->deadline_us, transition->now_us + SHUTDOWN_GRACE_US);
}

/* Returns: the cause for a program that failed; it borrows from @exit */
static InfCause
describe_exit (const InfJobExit *exit)
{
  int status = WEXITSTATUS (exit->wait_status);
  InfCauseCode code = status == EXIT_BAD_DATA ? INF_CAUSE_BAD_DATA
                      : status == EXIT_IO     ? INF_CAUSE_IO_ERROR
                                              : INF_CAUSE_EXITED;

  if (WIFSIGNALED (exit->wait_status))
    return (InfCause){ INF_CAUSE_KILLED, .signal = WTERMSIG (exit->wait_status),
                       .detail = exit->detail };
  return (InfCause){ code, .status = status, .detail = exit->detail,
                     .error_line = exit->error_line };
}

/* Handles a program that exited without being asked to. */
void
inf_job_transition_exited (InfJobTransition *transition, const InfJobEvent *event)
{
  InfJob *job = transition->job;
  InfJobHost *host = event->host ? inf_job_get_host (job, event->host) : NULL;

  job->run.exit_status = event->exit.wait_status;
  if (event->exit.missing && inf_job_spec_can_add_software (job->spec))
    inf_job_set_missing (job, event->exit.missing);
  else if (event->exit.missing && g_strv_contains (event->exit.missing, INF_MISSING_COPY_ITEM))
    inf_job_set_missing (job, (const char *const[]){ INF_MISSING_COPY_ITEM, NULL });
  if (event->exit.wait_status == 0)
    {
      job->run.outcome = INF_JOB_OUTCOME_DONE;
      job->run.progress = 1;
      if (event->exit.is_aborted)
        {
          g_autofree char *notice = g_strconcat ("Warning: ", event->exit.detail, NULL);
          inf_job_set_result (job, FALSE, notice);
        }
      inf_job_add_not_found (job, event->exit.missing);
    }
  else if (host)
    {
      job->run.outcome = inf_job_note_failure (job, host);
      inf_job_set_cause (job, INF_ERROR_JOB_FAILED,
                         &(InfCause){ INF_CAUSE_HOST_ABORTED, .host = host->name,
                                      .detail = event->exit.detail, .missing = job->missing });
    }
  else
    {
      InfCause cause = describe_exit (&event->exit);

      cause.missing = job->missing;
      job->run.outcome = INF_JOB_OUTCOME_FAILED;
      job->run.has_failed_exit = cause.code == INF_CAUSE_EXITED || cause.code == INF_CAUSE_KILLED;
      inf_job_set_cause (job, job->run.has_failed_exit ? INF_ERROR_JOB_FAILED : INF_ERROR_BAD_DATA,
                         &cause);
    }
  stop_meter (transition);
  inf_job_transition_collect (transition);
}

/* Reports the loss of @host as the reason why the job failed. Used when the host is lost after
 * the program has ended. */
static void
blame (InfJobTransition *transition, InfJobHost *host, InfCause cause, gboolean is_final)
{
  InfJob *job = transition->job;

  if (job->run.outcome == INF_JOB_OUTCOME_FAILED && job->run.has_failed_exit)
    {
      /* If a host stopped the job, the exit status only shows how Open MPI reacted. */
      if (cause.code != INF_CAUSE_HOST_STOPPED)
        cause.then = job->cause;
      job->run.has_failed_exit = FALSE;
    }
  else if (job->run.outcome != INF_JOB_OUTCOME_DONE || job->state != INF_JOB_COLLECTING)
    return;
  job->run.outcome = is_final ? INF_JOB_OUTCOME_FAILED : inf_job_note_failure (job, host);
  inf_job_set_cause (job, INF_ERROR_JOB_FAILED, &cause);
}

static void
collect_failed (InfJobTransition *transition, InfJobHost *host, InfError code, const char *text,
                gboolean is_host_fault)
{
  InfJob *job = transition->job;
  const InfCause cause = { INF_CAUSE_COLLECTING_FAILED, .host = host->name, .detail = text };

  host->in_state.has_replied = TRUE;
  if (is_contact_lost (code))
    blame (transition, host, cause, FALSE);
  else if (job->run.outcome == INF_JOB_OUTCOME_DONE)
    {
      job->run.outcome = is_host_fault ? inf_job_note_failure (job, host) : INF_JOB_OUTCOME_FAILED;
      inf_job_set_cause (job, code, &cause);
    }
}

static void
collecting_deadline (InfJobTransition *transition)
{
  InfJob *job = transition->job;

  if (job->in_state.phase == INF_JOB_PHASE_STOPPING)
    {
      inf_job_transition_collect (transition);
      return;
    }
  for (guint i = 0; i < job->hosts->len; i++)
    if (!is_collected (job->hosts->pdata[i]))
      collect_failed (transition, job->hosts->pdata[i], INF_ERROR_TIMED_OUT, "timed out", FALSE);
  settle_when_collected (transition);
}

static void
lost_in_collecting (InfJobTransition *transition, InfJobHost *host, const InfJobLoss *loss)
{
  gboolean was_collected = is_collected (host);

  inf_job_host_note_loss (host, loss->kind);
  if (transition->job->in_state.phase == INF_JOB_PHASE_STOPPING)
    return;
  if (!was_collected || transition->job->run.has_failed_exit)
    blame (transition, host, inf_job_describe_loss (transition->job, host, loss),
           loss->is_over_limit);
  settle_when_collected (transition);
}

void
inf_job_transition_in_collecting (InfJobTransition *transition, InfJobHost *host,
                                  const InfJobEvent *event)
{
  InfJob *job = transition->job;

  switch (event->type)
    {
    case INF_JOB_EVENT_PROGRAM_EXITED:
      if (job->in_state.phase != INF_JOB_PHASE_STOPPING)
        return;
      job->run.exit_status = event->exit.wait_status;
      inf_job_transition_collect (transition);
      return;
    case INF_JOB_EVENT_COLLECTED:
    case INF_JOB_EVENT_LISTING_FAILED:
    case INF_JOB_EVENT_COLLECT_FAILED:
      if (!host || job->in_state.phase == INF_JOB_PHASE_STOPPING || is_collected (host))
        return;
      if (event->type == INF_JOB_EVENT_COLLECTED)
        host->in_state.has_replied = TRUE;
      else
        collect_failed (transition, host, event->failure.code, event->failure.message,
                        event->type == INF_JOB_EVENT_LISTING_FAILED);
      job->deadline_us = transition->now_us + COLLECT_IDLE_TIMEOUT_US;
      settle_when_collected (transition);
      return;
    case INF_JOB_EVENT_HOST_LOST:
      if (host && host->contact != INF_JOB_CONTACT_DEAD)
        lost_in_collecting (transition, host, &event->loss);
      return;
    case INF_JOB_EVENT_HOST_SILENT:
      if (inf_job_waits_for_outputs (job))
        job->deadline_us = transition->now_us + COLLECT_IDLE_TIMEOUT_US;
      return;
    case INF_JOB_EVENT_TRANSFER_PROGRESS:
      if (job->in_state.phase != INF_JOB_PHASE_STOPPING)
        inf_job_transition_note_progress (transition, event, COLLECT_IDLE_TIMEOUT_US);
      return;
    case INF_JOB_EVENT_TICK:
      collecting_deadline (transition);
      return;
    default:
      return;
    }
}

static void
lost_in_settling (InfJobTransition *transition, InfJobHost *host, const InfJobLoss *loss)
{
  inf_job_host_note_loss (host, loss->kind);
  blame (transition, host, inf_job_describe_loss (transition->job, host, loss), FALSE);
  if (loss->kind == INF_JOB_LOSS_DEAD && host->lease == INF_JOB_LEASE_CLOSING)
    abandon (transition, host);
}

static void
settling_deadline (InfJobTransition *transition)
{
  InfJob *job = transition->job;

  for (guint i = 0; i < job->hosts->len; i++)
    {
      InfJobHost *host = job->hosts->pdata[i];
      if (host->lease == INF_JOB_LEASE_CLOSING)
        abandon (transition, host);
    }
}

/* Handles a host's reply about its lease during SETTLING. */
static void
handle_lease_reply (InfJobTransition *transition, InfJobHost *host, const InfJobEvent *event)
{
  if (event->type == INF_JOB_EVENT_LEASED)
    inf_job_transition_late_reply (transition, event);
  if (host->lease != INF_JOB_LEASE_CLOSING)
    return;
  if (event->type == INF_JOB_EVENT_SETTLED)
    {
      host->lease = INF_JOB_LEASE_CLOSED;
      host->promised_ucredits = 0;
      inf_resource_use_add (&transition->job->resources, &event->resources);
      if (transition->job->run.is_metered)
        host->spent_ucredits = event->paid_ucredits;
      /* The host's last report can be seconds old, but its bill covers the whole run. A bill for
       * more time than has passed must stay visible as such. */
      if (host->run_us > 0 && host->price_ucredits > 0 && event->paid_ucredits > 0)
        host->run_us = (gint64)MIN (
            (double)event->paid_ucredits * G_USEC_PER_SEC / host->price_ucredits,
            MAX (transition->unix_us - transition->job->steps[INF_JOB_RUNNING].began_unix_us, 0));
    }
  else if (event->type == INF_JOB_EVENT_SETTLE_FAILED)
    abandon (transition, host);
}

void
inf_job_transition_in_settling (InfJobTransition *transition, InfJobHost *host,
                                const InfJobEvent *event)
{
  if (transition->job->in_state.phase == INF_JOB_PHASE_FINDING_SOFTWARE)
    {
      if (inf_job_transition_in_finding_software (transition, event))
        finish_round (transition);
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
  finish_round_when_settled (transition);
}

/* Cancels the job. A job that has already failed or completed keeps that outcome, but stops
 * waiting for the program or its outputs. */
void
inf_job_transition_cancel (InfJobTransition *transition, const char *text)
{
  InfJob *job = transition->job;
  InfJobOutcome outcome = job->run.outcome;
  /* Missing software can still turn either outcome into a retry. */
  gboolean is_decided
      = outcome == INF_JOB_OUTCOME_CANCELLED
        || (!job->missing[0]
            && (outcome == INF_JOB_OUTCOME_FAILED
                || (outcome == INF_JOB_OUTCOME_DONE && job->state >= INF_JOB_SETTLING)));

  InfCause cause = { INF_CAUSE_CANCELLED, .detail = text };

  if (job->state == INF_JOB_RUNNING && is_decided)
    inf_job_transition_stop_program (transition); /* skip the rest of the grace period */
  else if (job->state == INF_JOB_RUNNING && outcome == INF_JOB_OUTCOME_NONE)
    inf_job_transition_terminate (transition, INF_JOB_OUTCOME_CANCELLED, INF_ERROR_CANCELLED,
                                  &cause);
  else if (job->state == INF_JOB_COLLECTING && job->in_state.phase != INF_JOB_PHASE_STOPPING)
    {
      if (!is_decided)
        {
          cause.phase = inf_job_state_to_text (job->state);
          job->run.outcome = INF_JOB_OUTCOME_CANCELLED;
          inf_job_set_cause (job, INF_ERROR_CANCELLED, &cause);
        }
      inf_job_transition_settle (transition);
    }
  else if (!is_decided)
    inf_job_transition_end (transition, INF_JOB_OUTCOME_CANCELLED, INF_ERROR_CANCELLED, &cause);
  if (job->in_state.phase == INF_JOB_PHASE_FINDING_SOFTWARE)
    finish_round (transition);
}
