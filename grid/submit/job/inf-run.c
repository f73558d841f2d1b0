#include "grid/submit/job/inf-run-private.h"

#include "common/inf-sanitize.h"

#include <string.h>

/* The state machine of a run. Like that of a job, it does no I/O.
 *
 *  ──planned──▶ LEASING ──▶ STAGING ──▶ CHECKING ──▶ LAUNCHING ──▶ RUNNING
 *                  │           │           │             │            │ stop, exit
 *                  └───────────┼───────────┘             ▼            │
 *                              ▼ refused, failed     COLLECTING ◀─────┘
 *               ENDED ◀──── SETTLING ◀───────────────────┘
 *
 *  - Every state has a deadline, after which missing replies count as failures.
 *  - Every failure goes through SETTLING. Each lease that a host holds, or may hold
 *    because its reply is missing, is settled, released or abandoned before the run ends.
 *  - A program first receives SIGTERM if it is cancelled, this node shuts down, or a host other
 *    than the first is lost. The run stays RUNNING, and keeps paying, during the grace period.
 *  - The hosts end the program at its time limit, or when its credits are used up.
 *  - A suspended run stays RUNNING; see inf-run-suspension.c.
 *  - A prepaid job stays RUNNING across restarts of this node.
 *  - COLLECTING starts by stopping the program, unless it has already exited.
 *  - SETTLING ends with a search if the program reported missing software, or after a package
 *    upgrade. */

#define CHECK_TIMEOUT_US (30 * G_USEC_PER_SEC)
#define LAUNCH_TIMEOUT_US (60 * G_USEC_PER_SEC)
/* The exit status follows the output. This lets a host's full buffers drain at 16 kB/s. */
#define DRAIN_TIMEOUT_US (120 * G_USEC_PER_SEC)
#define MAX_PROGRESS_BYTES 256

/* Less processor use counts as idle. One busy process is enough on any number of slots. */
#define IDLE_MILLI_PER_SLOT 50
#define MAX_IDLE_MILLI 500

/* Returns whether the program has received SIGTERM, and may still exit by itself. */
static gboolean
is_in_grace (const InfRun *run)
{
  return run->state == INF_JOB_RUNNING && run->outcome != INF_JOB_OUTCOME_NONE;
}

static void
begin_state (InfRunTransition *transition, InfJobState state, gint64 timeout_us,
             InfJobActionType type)
{
  inf_run_transition_enter (transition, state, timeout_us);
  inf_run_transition_act_on_held (transition, type);
}

/* The first host enforces the time limit. This is for a host that does not report the end. */
static gint64
get_run_timeout_us (const InfRun *run)
{
  return run->limit_us
         + CLAMP (inf_job_get_advance_us (run->job), DRAIN_TIMEOUT_US, INF_JOB_RESULT_TIMEOUT_US);
}

static void
finish_state (InfRunTransition *transition)
{
  switch (transition->run->state)
    {
    case INF_JOB_STAGING:
      begin_state (transition, INF_JOB_CHECKING, CHECK_TIMEOUT_US, INF_JOB_ACTION_CHECK);
      return;
    case INF_JOB_CHECKING:
      begin_state (transition, INF_JOB_LAUNCHING, LAUNCH_TIMEOUT_US, INF_JOB_ACTION_LAUNCH);
      return;
    default:
      g_assert (transition->run->state == INF_JOB_LAUNCHING);
      transition->run->is_metered = TRUE;
      inf_run_fund (transition->run, transition->run->funded_us);
      begin_state (transition, INF_JOB_RUNNING, get_run_timeout_us (transition->run),
                   INF_JOB_ACTION_START_METER);
      return;
    }
}

static void
host_ready (InfRunTransition *transition, InfJobHost *host)
{
  if (!host)
    return;
  host->in_state.has_replied = TRUE;
  if (transition->run->state == INF_JOB_STAGING)
    transition->run->deadline_us = transition->now_us + INF_JOB_STAGE_IDLE_TIMEOUT_US;
  if (inf_run_are_hosts_ready (transition->run))
    finish_state (transition);
}

/* Marks the run as refused, and returns whether other hosts may be chosen without using a retry. */
static gboolean
use_free_run (InfRun *run)
{
  run->is_refused = TRUE;
  return inf_retry_policy_has_free_run (run);
}

static void
fail_state (InfRunTransition *transition, InfJobHost *host, InfJobEventType type, InfError code,
            const char *message)
{
  static const InfCauseCode codes[INF_JOB_N_ACTIVE_STATES] = {
    [INF_JOB_STAGING] = INF_CAUSE_STAGING_FAILED,
    [INF_JOB_CHECKING] = INF_CAUSE_CHECKING_FAILED,
    [INF_JOB_LAUNCHING] = INF_CAUSE_LAUNCHING_FAILED,
  };

  g_assert (transition->run->state >= INF_JOB_STAGING);
  g_assert (transition->run->state <= INF_JOB_LAUNCHING);
  const InfCause cause
      = { codes[transition->run->state], .host = host ? host->name : NULL, .detail = message };

  /* Two hosts cannot reach each other. Nothing has run yet and neither host is at fault, so this
   * does not count as an attempt. */
  if (type == INF_JOB_EVENT_HOSTS_PARTITIONED && use_free_run (transition->run))
    inf_run_transition_end (transition, INF_JOB_OUTCOME_REPLAN, code, &cause);
  /* Nor does a host that has no space for the job's software. */
  else if (type == INF_JOB_EVENT_STAGE_FAILED && host && code == INF_ERROR_REFUSED
           && use_free_run (transition->run))
    {
      host->fault = INF_JOB_FAULT_FAILED;
      inf_run_set_refusal (transition->run, code, &cause);
      inf_run_transition_end (transition, INF_JOB_OUTCOME_REPLAN, code, &cause);
    }
  /* Nor does a package upgrade on this node. */
  else if (type == INF_JOB_EVENT_STAGE_FAILED && !host && code == INF_ERROR_EXPIRED)
    {
      transition->run->has_outdated_packages = TRUE;
      inf_run_transition_end (transition, INF_JOB_OUTCOME_REPLAN, code, &cause);
    }
  else if (host)
    inf_run_transition_fail (transition, host, code, &cause);
  else
    inf_run_transition_end (transition, INF_JOB_OUTCOME_FAILED, code, &cause);
}

static InfJobHost *
first_unready (const InfRun *run)
{
  for (guint i = 0; i < run->hosts->len; i++)
    if (!((InfJobHost *)run->hosts->pdata[i])->in_state.has_replied)
      return run->hosts->pdata[i];
  return NULL;
}

static void
time_out_state (InfRunTransition *transition)
{
  InfRun *run = transition->run;
  InfJobHost *host = first_unready (run);
  const InfCause time_limit = inf_run_describe_time_limit (run);
  InfCauseCode code
      = run->state == INF_JOB_STAGING ? INF_CAUSE_STAGING_TIMEOUT : INF_CAUSE_CHECKING_TIMEOUT;

  /* The program may have finished long ago on a host that this node cannot reach. */
  if (inf_run_is_detached (run) && inf_run_is_blocked (run))
    run->deadline_us = transition->now_us + INF_JOB_RESULT_TIMEOUT_US;
  else if (run->state == INF_JOB_RUNNING)
    inf_run_transition_terminate (transition, INF_JOB_OUTCOME_FAILED, INF_ERROR_TIMED_OUT,
                                  &time_limit);
  else if (run->state == INF_JOB_LAUNCHING)
    inf_run_transition_fail (transition, NULL, INF_ERROR_TIMED_OUT,
                             &(InfCause){ INF_CAUSE_LAUNCHING_TIMEOUT });
  else
    inf_run_transition_fail (transition, host, INF_ERROR_TIMED_OUT,
                             &(InfCause){ code, .host = host ? host->name : NULL });
}

static void
host_lost (InfRunTransition *transition, InfJobHost *host, const InfJobLoss *loss)
{
  if (!host || host->contact != INF_JOB_CONTACT_OK)
    return;
  const InfCause cause = inf_run_describe_loss (transition->run, host, loss);
  inf_job_host_note_loss (host, loss->kind);
  if (loss->is_over_limit)
    inf_run_transition_end (transition, INF_JOB_OUTCOME_FAILED, INF_ERROR_JOB_FAILED, &cause);
  else if (loss->has_survivors && transition->run->state == INF_JOB_RUNNING)
    {
      inf_run_transition_act_on (transition, INF_JOB_ACTION_STOP_METER, host);
      inf_run_transition_terminate (transition, inf_run_note_failure (transition->run, host),
                                    INF_ERROR_JOB_FAILED, &cause);
    }
  else
    inf_run_transition_fail (transition, host, INF_ERROR_JOB_FAILED, &cause);
}

/* Returns whether an event of @type replies to the action that @state is waiting for. */
static gboolean
is_reply_for_state (InfJobState state, InfJobEventType type)
{
  switch (state)
    {
    case INF_JOB_STAGING:
      return type == INF_JOB_EVENT_STAGED || type == INF_JOB_EVENT_STAGE_FAILED;
    case INF_JOB_CHECKING:
      return type == INF_JOB_EVENT_CHECKED || type == INF_JOB_EVENT_CHECK_FAILED
             || type == INF_JOB_EVENT_HOSTS_PARTITIONED;
    case INF_JOB_LAUNCHING:
      return type == INF_JOB_EVENT_LAUNCHED || type == INF_JOB_EVENT_LAUNCH_FAILED
             || type == INF_JOB_EVENT_PROGRAM_EXITED;
    default:
      g_assert (state == INF_JOB_RUNNING);
      return type == INF_JOB_EVENT_PROGRAM_EXITED;
    }
}

static void
handle_reply (InfRunTransition *transition, InfJobHost *host, const InfJobEvent *event)
{
  switch (event->type)
    {
    case INF_JOB_EVENT_STAGED:
    case INF_JOB_EVENT_CHECKED:
      host_ready (transition, host);
      return;
    case INF_JOB_EVENT_LAUNCHED:
      finish_state (transition);
      return;
    case INF_JOB_EVENT_PROGRAM_EXITED:
      inf_run_transition_exited (transition, event);
      return;
    case INF_JOB_EVENT_HOSTS_PARTITIONED:
      fail_state (transition, host, event->type, INF_ERROR_UNREACHABLE, event->partition.message);
      return;
    default:
      transition->run->is_reclaimed = host && event->failure.code == INF_ERROR_BUSY;
      if (transition->run->is_reclaimed || (host && event->failure.code == INF_ERROR_DECLINED))
        host_lost (transition, host, &(InfJobLoss){ INF_JOB_LOSS_STOPPED, event->failure.message });
      else
        fail_state (transition, host, event->type, event->failure.code, event->failure.message);
      return;
    }
}

/* Handles an event in STAGING, CHECKING, LAUNCHING or RUNNING, where any failure ends the
 * attempt. */
static void
handle_in_leased_state (InfRunTransition *transition, InfJobHost *host, const InfJobEvent *event)
{
  InfRun *run = transition->run;

  g_assert (inf_run_uses_leases (run));
  if (is_in_grace (run))
    {
      inf_run_transition_in_grace (transition, host, event);
      return;
    }
  switch (event->type)
    {
    case INF_JOB_EVENT_HOST_LOST:
      host_lost (transition, host, &event->loss);
      return;
    case INF_JOB_EVENT_TRANSFER_PROGRESS:
      if (run->state == INF_JOB_STAGING)
        inf_run_transition_note_progress (transition, event, INF_JOB_STAGE_IDLE_TIMEOUT_US);
      return;
    case INF_JOB_EVENT_TICK:
      time_out_state (transition);
      return;
    default:
      if (is_reply_for_state (run->state, event->type))
        handle_reply (transition, host, event);
      return;
    }
}

/* Resumes a run after a node restart. Only a prepaid program may still be running, and earlier
 * requests may or may not have taken effect. */
static void
restarted (InfRunTransition *transition)
{
  InfRun *run = transition->run;
  const InfCause cause = { INF_CAUSE_RESTARTED, .phase = inf_job_state_to_text (run->state) };

  switch (run->state)
    {
    case INF_JOB_LEASING:
    case INF_JOB_STAGING:
    case INF_JOB_CHECKING:
      inf_run_transition_end (transition, INF_JOB_OUTCOME_REPLAN, INF_ERROR_FAILED, &cause);
      return;
    case INF_JOB_LAUNCHING:
    case INF_JOB_RUNNING:
      if (run->outcome != INF_JOB_OUTCOME_NONE)
        {
          inf_run_transition_stop_program (transition); /* SIGTERM was already sent */
          return;
        }
      if (inf_run_is_detached (run))
        {
          run->deadline_us = transition->now_us + get_run_timeout_us (run);
          inf_run_transition_act (transition, INF_JOB_ACTION_ATTACH);
          inf_run_transition_act_on_held (transition, INF_JOB_ACTION_START_METER);
          return;
        }
      inf_run_transition_fail (transition, NULL, INF_ERROR_JOB_FAILED, &cause);
      return;
    case INF_JOB_COLLECTING:
      if (run->in_state.phase == INF_JOB_PHASE_STOPPING)
        inf_run_transition_stop_program (transition);
      else
        inf_run_transition_collect (transition);
      return;
    default:
      g_assert (run->state == INF_JOB_SETTLING);
      inf_run_transition_settle (transition);
      return;
    }
}

/* Prepares a run for a node shutdown. If it has not launched, its job is planned again after the
 * restart. A running program is terminated. Collecting and settling resume later. */
static void
node_stopping (InfRunTransition *transition, InfCause *because)
{
  const InfCause cause = { INF_CAUSE_NODE_STOPPED, .because = because };

  switch (transition->run->state)
    {
    case INF_JOB_LEASING:
    case INF_JOB_STAGING:
    case INF_JOB_CHECKING:
      inf_run_transition_end (transition, INF_JOB_OUTCOME_REPLAN, INF_ERROR_FAILED, &cause);
      return;
    case INF_JOB_LAUNCHING:
    case INF_JOB_RUNNING:
      inf_run_transition_interrupt (transition, &cause);
      return;
    default:
      return;
    }
}

static void
out_of_credits (InfRunTransition *transition, const InfJobEvent *event)
{
  InfRun *run = transition->run;
  /* Another job reserved the credits first. Choose hosts again, based on the remaining balance. */
  gboolean can_replan
      = run->state == INF_JOB_LEASING && (run->job->spec->wait_for_hosts || use_free_run (run));

  if (is_in_grace (run))
    inf_run_transition_stop_program (transition);
  else if (run->state <= INF_JOB_RUNNING)
    inf_run_transition_end (
        transition, can_replan ? INF_JOB_OUTCOME_REPLAN : INF_JOB_OUTCOME_FAILED,
        INF_ERROR_NO_CREDITS, &(InfCause){ INF_CAUSE_OUT_OF_CREDITS, .because = event->because });
}

/* @funded_us: untrusted; it lacks the top-ups that did not reach the host in time */
static void
paid_time_over (InfRun *run, guint64 funded_us)
{
  gboolean lacks_credits
      = run->top_up_us > 0 && MIN (funded_us, (guint64)run->funded_us) < (guint64)run->limit_us;

  if (run->state != INF_JOB_RUNNING || run->outcome != INF_JOB_OUTCOME_NONE)
    return;
  run->outcome = lacks_credits && inf_run_pauses_for_credits (run) ? INF_JOB_OUTCOME_RETRY
                                                                   : INF_JOB_OUTCOME_FAILED;
  const InfCause time_limit = inf_run_describe_time_limit (run);
  if (lacks_credits)
    inf_run_set_cause (run, INF_ERROR_NO_CREDITS,
                       &(InfCause){ INF_CAUSE_OUT_OF_CREDITS,
                                    .because = &(InfCause){ INF_CAUSE_RESERVATION_USED_UP } });
  else
    inf_run_set_cause (run, INF_ERROR_TIMED_OUT, &time_limit);
}

static void
node_failed (InfRunTransition *transition, const InfJobEvent *event)
{
  /* Choosing hosts again is safe: the program has not run yet, and no new leases are requested
   * until the job can be saved to disk. */
  gboolean can_retry = inf_job_waits_for_hosts (transition->run->job)
                       && transition->run->state < INF_JOB_LAUNCHING
                       && use_free_run (transition->run);

  if (is_in_grace (transition->run))
    inf_run_transition_stop_program (transition);
  else if (transition->run->state <= INF_JOB_RUNNING)
    inf_run_transition_end (
        transition, can_retry ? INF_JOB_OUTCOME_REPLAN : INF_JOB_OUTCOME_FAILED, INF_ERROR_FAILED,
        &(InfCause){ INF_CAUSE_NODE_FAILED, .detail = event->reason, .because = event->because });
}

static void
record_answer (InfRun *run, const char *text)
{
  g_autofree char *line = inf_sanitize_line (text, -1, MAX_PROGRESS_BYTES);
  const char *space = strchr (line, ' ');

  g_free (run->program.answer);
  g_free (run->program.answer_label);
  run->program.answer = space ? g_strndup (line, (gsize)(space - line)) : g_strdup (line);
  run->program.answer_label = space ? g_strchug (g_strdup (space)) : NULL;
}

static void
record_silence (InfRun *run, InfJobHost *host, int release_order)
{
  host->in_state.release_order = release_order;

  g_autoptr (InfCause) cause = inf_run_describe_silence (run, host);
  inf_set_string (&run->in_state.status, inf_cause_explain (cause, INF_CAUSE_STYLE_MESSAGE));
  run->in_state.is_blocked = TRUE;
  run->in_state.silent_host = host;
}

static void
record_usage (const InfRun *run, InfJobHost *host, const InfJobEvent *event, gint64 now_us)
{
  gboolean is_unknown = host->in_state.cpu_milli < 0 || event->usage.cpu_milli < 0;
  gboolean is_busy
      = event->usage.cpu_milli >= MIN (host->slots * IDLE_MILLI_PER_SLOT, MAX_IDLE_MILLI);

  if (is_unknown || is_busy || inf_run_get_suspended_host (run))
    host->in_state.busy_us = now_us;
  host->in_state.is_idle = now_us - host->in_state.busy_us >= G_TIME_SPAN_MINUTE;
  host->in_state.cpu_milli = event->usage.cpu_milli;
  host->in_state.memory_used_bytes = event->usage.memory_bytes;
  host->in_state.network_bytes_s = event->usage.network_bytes_s;
}

/* Records what the program has reported about its progress and its result. */
static void
record_report (InfRun *run, const InfJobEvent *event)
{
  gboolean has_started = run->state == INF_JOB_LAUNCHING || run->state == INF_JOB_RUNNING;
  gboolean has_fraction = event->report.fraction >= 0 && event->report.fraction <= 1;

  if (event->report.answer)
    record_answer (run, event->report.answer);
  if (event->report.summary)
    inf_set_string (&run->program.summary,
                    inf_sanitize_line (event->report.summary, -1, MAX_PROGRESS_BYTES));
  if (!event->report.text)
    return;
  run->program.workflow = event->report.counts;
  if (has_started && has_fraction)
    run->program.progress = event->report.fraction;
  inf_set_string (&run->program.progress_text,
                  inf_sanitize_line (event->report.text, -1, MAX_PROGRESS_BYTES));
}

/* Records the figures that @event brings for the user. They never change the run's state. */
static void
record_status (InfRun *run, const InfJobEvent *event, gint64 now_us)
{
  InfJobHost *host = event->host ? inf_run_get_host (run, event->host) : NULL;

  if (event->type == INF_JOB_EVENT_SPENT && host && run->is_metered)
    {
      host->spent_ucredits = MAX (host->spent_ucredits, event->spent.ucredits);
      host->served_us = MAX (host->served_us, event->spent.served_us);
    }
  else if (event->type == INF_JOB_EVENT_HOST_SILENT && host)
    record_silence (run, host, event->release_order);
  else if (event->type == INF_JOB_EVENT_HOST_OVERDUE)
    run->in_state.is_overdue = run->in_state.silent_host != NULL;
  else if (event->type == INF_JOB_EVENT_USAGE && host && run->state == INF_JOB_RUNNING)
    record_usage (run, host, event, now_us);
  else if (event->type == INF_JOB_EVENT_REPORTED)
    record_report (run, event);
}

/* A tick counts only once the deadline has passed. */
static gboolean
is_early_tick (const InfRunTransition *transition, const InfJobEvent *event)
{
  return event->type == INF_JOB_EVENT_TICK && transition->now_us < transition->run->deadline_us;
}

static void
handle_in_state (InfRunTransition *transition, const InfJobEvent *event)
{
  InfRun *run = transition->run;
  InfJobHost *host = event->host ? inf_run_get_host (run, event->host) : NULL;

  switch (run->state)
    {
    case INF_JOB_LEASING:
      inf_run_transition_in_leasing (transition, host, event);
      return;
    case INF_JOB_COLLECTING:
      inf_run_transition_in_collecting (transition, host, event);
      return;
    case INF_JOB_SETTLING:
      inf_run_transition_in_settling (transition, host, event);
      return;
    default:
      handle_in_leased_state (transition, host, event);
      return;
    }
}

/* Handles an event while the run is active. */
static void
dispatch (InfRunTransition *transition, const InfJobEvent *event)
{
  InfRun *run = transition->run;

  g_assert (inf_run_is_active (run));
  inf_run_transition_note_suspension (transition, event);
  gboolean counts_time = event->type == INF_JOB_EVENT_SUSPENSION
                         || event->type == INF_JOB_EVENT_TICK
                         || event->type == INF_JOB_EVENT_HOST_SILENT;
  gboolean has_expired = FALSE;
  if (counts_time)
    has_expired = inf_run_transition_expire_suspension (transition);
  /* A suspension may have moved the deadline. */
  if (has_expired || is_early_tick (transition, event))
    return;
  if (event->type == INF_JOB_EVENT_HOST_LOST)
    {
      const InfJobHost *host = event->host ? inf_run_get_host (run, event->host) : NULL;

      run->is_over_limit |= event->loss.is_over_limit;
      run->is_reclaimed |= event->loss.is_reclaimed || inf_run_is_host_asleep (run, host);
    }
  switch (event->type)
    {
    case INF_JOB_EVENT_CANCEL_REQUESTED:
      inf_run_transition_cancel (transition, event->because);
      return;
    case INF_JOB_EVENT_RETRY_REQUESTED:
      inf_run_transition_give_up_host (transition, FALSE);
      return;
    case INF_JOB_EVENT_WAIT_EXPIRED:
      if (inf_run_get_suspended_host (run))
        inf_run_transition_move (transition);
      else
        inf_run_transition_give_up_host (transition, TRUE);
      return;
    case INF_JOB_EVENT_RESTARTED:
      restarted (transition);
      return;
    case INF_JOB_EVENT_NODE_STOPPING:
      node_stopping (transition, event->because ?: &(InfCause){ INF_CAUSE_SUBMITTER_STOPPED });
      return;
    case INF_JOB_EVENT_PAID_TIME_OVER:
      paid_time_over (run, event->limit_us);
      return;
    case INF_JOB_EVENT_TOPPED_UP:
      if (run->state == INF_JOB_RUNNING)
        inf_run_fund (run, (gint64)event->limit_us);
      return;
    case INF_JOB_EVENT_OUT_OF_CREDITS:
      out_of_credits (transition, event);
      return;
    case INF_JOB_EVENT_NODE_FAILED:
      node_failed (transition, event);
      return;
    case INF_JOB_EVENT_NEEDS_SUBMITTER:
      inf_run_transition_end (transition, INF_JOB_OUTCOME_CANCELLED, INF_ERROR_CANCELLED,
                              &(InfCause){ INF_CAUSE_STANDBY_ENDED });
      return;
    default:
      record_status (run, event, transition->now_us);
      handle_in_state (transition, event);
      return;
    }
}

/* @reason: (nullable): %NULL if the run is no longer blocked */
static void
set_blocked (InfRun *run, const char *reason)
{
  inf_set_string (&run->in_state.status,
                  reason ? inf_sanitize_line (reason, -1, MAX_PROGRESS_BYTES) : NULL);
  run->in_state.is_blocked = TRUE;
  run->in_state.silent_host = NULL;
  run->in_state.is_overdue = FALSE;
}

/* Like inf_job_handle(), for a run that has been in #InfJob.runs. */
GPtrArray *
inf_run_handle (InfRun *run, gint64 now_us, gint64 unix_us, const InfJobEvent *event)
{
  InfRunTransition transition = { .run = run, .now_us = now_us, .unix_us = unix_us };

  transition.actions = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_job_action_free);
  if (event->type == INF_JOB_EVENT_BLOCKED)
    set_blocked (run, event->reason);
  else if (!inf_run_is_active (run) && event->type == INF_JOB_EVENT_RESTARTED)
    inf_run_transition_act (&transition, INF_JOB_ACTION_END_RUN);
  else if (!inf_run_is_active (run))
    inf_run_transition_late_reply (&transition, event);
  else if (!is_early_tick (&transition, event))
    dispatch (&transition, event);
  return transition.actions;
}
