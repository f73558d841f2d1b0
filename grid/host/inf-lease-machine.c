#include "grid/host/inf-lease-machine.h"

#include "grid/host/lease/inf-host-policy.h"
#include "grid/host/lease/inf-pay-deadlines.h"
#include "grid/lease/inf-lease-times.h"

/* The life cycle of a lease on the host:
 *
 *  SIGNED ──prepare──▶ STAGING ──staged──▶ READY ──launch──▶ RUNNING ──────exit──────┐
 *    │  ▲────failed──────┘ │                 │                │  │ withdraw, notice, │
 *    │                     │                 │                │  ▼ loss, time over   ▼
 *    │                     │                 │                │ TERMINATING ─exit─▶ EXITING
 *    │                     │                 │                │  │                  │ │ sandbox
 *    │                     │                 │                │  │                  │ ▼ stopped
 *    │ end, or a deadline  │                 │                │  │                  │ EXITED
 *    ├─────────────────────┴─────────────────┴────────────────┴──┴──────────────────┴─┘
 *    ▼
 *  STOPPING ──sandbox stopped, spool finished──▶ STOPPED ──close, or discarded───────▶ CLOSED
 *
 * A RUNNING job that is paid for is frozen while this host or another one has a reason to suspend
 * it. Its meter and its time limit then stand still. Leaving RUNNING thaws it, so that it can use
 * the notice of a stop.
 *
 * A TERMINATING program has received SIGTERM. After an exit, the lease waits only for its first
 * voucher. A stopped lease retains its outputs and its bill until the submitter returns. A paid
 * lease is saved in its directory, and is STOPPED after a restart of this node.
 */

/* The time to start downloading the files of a job that has exceeded the disk limit. */
#define OVER_LIMIT_RETENTION_US (10 * G_TIME_SPAN_MINUTE)
/* The longest time by which a download delays the end of the retention. */
#define MAX_DOWNLOAD_S (24 * 3600)
/* Most leases are closed sooner than this, so their files need never be written to disk. */
#define SYNC_DELAY_US (3 * G_TIME_SPAN_SECOND)
/* After another host's notice, infinity-tee (the wrapper around each rank) hides the exit of this
 * host's ranks from mpiexec. The job would therefore hang if the other host did not stop. */
#define NOTICE_TIMEOUT_US (2 * INF_HOST_POLICY_MAX_NOTICE_S * G_TIME_SPAN_SECOND)
/* A submitter must not hold slots for free by having another host suspend its job. */
#define MAX_WAIT_FOR_OTHERS_US (10 * G_TIME_SPAN_MINUTE)

void
inf_lease_machine_clear (InfLeaseMachine *self)
{
  inf_record_unref (self->end_cause);
  inf_record_unref (self->fault.cause);
}

/* Returns the coarser state that clients see. */
InfHostLeaseState
inf_lease_machine_get_state (const InfLeaseMachine *self)
{
  if (self->phase < INF_LEASE_PHASE_STOPPING)
    return (InfHostLeaseState)MIN (self->phase, INF_LEASE_PHASE_RUNNING);
  if (self->phase == INF_LEASE_PHASE_STOPPING)
    return self->stopping.shown_state;
  return self->phase == INF_LEASE_PHASE_STOPPED ? INF_HOST_LEASE_STOPPED : INF_HOST_LEASE_CLOSED;
}

static gboolean
is_program_running (const InfLeaseMachine *self)
{
  return self->phase == INF_LEASE_PHASE_RUNNING || self->phase == INF_LEASE_PHASE_TERMINATING;
}

static gboolean
has_exited (const InfLeaseMachine *self)
{
  return self->phase == INF_LEASE_PHASE_EXITING || self->phase == INF_LEASE_PHASE_EXITED;
}

/* Returns the time for which the job has been frozen, and which the totals do not include yet. */
static gint64
get_uncounted_us (const InfLeaseSuspension *suspension, gint64 now_us)
{
  return suspension->is_frozen ? now_us - suspension->counted_us : 0;
}

static gint64
get_frozen_us (const InfLeaseMachine *self, gint64 now_us)
{
  return self->suspension.total_us + get_uncounted_us (&self->suspension, now_us);
}

/* Returns how long the job has been frozen, or this machine asleep, in total. */
gint64
inf_lease_machine_get_suspended_us (const InfLeaseMachine *self, const InfLeaseReadings *readings)
{
  return get_frozen_us (self, readings->now_us) + readings->slept_us;
}

/* Returns whether the job is frozen only for other hosts, and has been for so long in total that
 * other jobs may take its slots. */
gboolean
inf_lease_machine_has_waited_for_others (const InfLeaseMachine *self, gint64 now_us)
{
  const InfLeaseSuspension *suspension = &self->suspension;

  if (!suspension->is_frozen || suspension->own_reason != INF_SUSPENSION_NONE)
    return FALSE;
  return suspension->for_others_us + get_uncounted_us (suspension, now_us)
         >= MAX_WAIT_FOR_OTHERS_US;
}

static gint64
get_expiry_us (const InfLeaseMachine *self, const InfLeaseReadings *readings)
{
  return readings->expiry_us + get_frozen_us (self, readings->now_us);
}

/* Returns when a running job will have been suspended for too long. */
static gint64
get_suspension_deadline_us (const InfLeaseMachine *self, const InfLeaseReadings *readings)
{
  gint64 left_us = INF_SUSPENSION_MAX_US - inf_lease_machine_get_suspended_us (self, readings);

  if (self->phase != INF_LEASE_PHASE_RUNNING || (left_us > 0 && !self->suspension.is_frozen))
    return G_MAXINT64;
  return readings->now_us + left_us;
}

/* Returns when the retention of a stopped lease ends. A download delays that, but only for as long
 * as a slow link needs for the files. */
gint64
inf_lease_machine_get_retention_end_us (const InfLeaseMachine *self,
                                        const InfLeaseReadings *readings)
{
  gint64 end_us = self->stopped.since_us;
  guint64 download_s = MIN (readings->disk_bytes / INF_UNPAID_MIN_BYTES_PER_S, MAX_DOWNLOAD_S);

  if (self->retention == INF_LEASE_RETAIN_NOTHING)
    return end_us;
  end_us += self->retention == INF_LEASE_RETAIN_BRIEFLY ? OVER_LIMIT_RETENTION_US
                                                        : readings->retention_us;
  if (readings->fetched_us == 0)
    return end_us;
  return CLAMP (readings->fetched_us + INF_LEASE_FETCHING_US, end_us,
                end_us + (gint64)download_s * G_USEC_PER_SEC);
}

/* Paid results stay beyond their retention, until their space is needed. */
static gint64
get_close_us (const InfLeaseMachine *self, const InfLeaseReadings *readings)
{
  if (self->retention == INF_LEASE_RETAIN_FULLY && readings->retention_us >= INF_RETENTION_US)
    return G_MAXINT64;
  return inf_lease_machine_get_retention_end_us (self, readings);
}

/* Returns when this host must next act to end the program. The first host sends SIGTERM on all
 * hosts, early enough for the program to exit within the funded time. */
static gint64
get_program_deadline_us (const InfLeaseMachine *self, const InfLeaseReadings *readings)
{
  if (self->phase < INF_LEASE_PHASE_RUNNING || !readings->has_voucher)
    return G_MAXINT64;
  if (has_exited (self))
    return readings->now_us;
  if (!readings->is_first_host
      || (self->phase == INF_LEASE_PHASE_TERMINATING && self->terminating.is_time_over))
    return readings->funded_end_us;
  return readings->funded_end_us - inf_job_grace_us (readings->funded_us);
}

/* Returns when %INF_LEASE_ON_TIMER is due. */
gint64
inf_lease_machine_get_deadline_us (const InfLeaseMachine *self, const InfLeaseReadings *readings)
{
  gint64 deadline_us = MIN (readings->unpaid_us, get_expiry_us (self, readings));
  gint64 suspension_deadline_us = get_suspension_deadline_us (self, readings);

  if (self->suspension.is_frozen)
    return suspension_deadline_us;
  /* A download does not count toward the lease's duration. The meter detects a stalled one. */
  if (self->phase == INF_LEASE_PHASE_STAGING)
    return readings->unpaid_us;
  if (self->phase == INF_LEASE_PHASE_STOPPED)
    return MIN (self->stopped.sync_us, get_close_us (self, readings));
  /* Stopping can take seconds on a busy machine, and the submitter no longer pays meanwhile. */
  if (self->phase >= INF_LEASE_PHASE_STOPPING)
    return G_MAXINT64;
  if (self->phase == INF_LEASE_PHASE_TERMINATING)
    deadline_us
        = MIN (deadline_us, MIN (self->terminating.grace_end_us, self->terminating.notice_end_us));
  deadline_us = MIN (deadline_us, suspension_deadline_us);
  return MIN (deadline_us, get_program_deadline_us (self, readings));
}

/* Records that this host, not the program or the submitter, ends the job. Only the first cause is
 * kept. */
static void
set_cause (InfLeaseMachine *self, const InfCause *cause, const InfHostFault *fault)
{
  if (!cause || self->end_cause || self->phase >= INF_LEASE_PHASE_STOPPED)
    return;
  self->end_cause = inf_cause_copy (cause);
  if (fault)
    {
      g_assert (!self->fault.cause);
      self->fault = inf_host_fault_copy (fault);
    }
}

static InfLeaseActions
advance (InfLeaseMachine *self, InfLeasePhase from, InfLeasePhase to)
{
  if (self->phase != from)
    return 0;
  self->phase = to;
  return INF_LEASE_DO_REPORT_STATE;
}

static InfLeaseActions
begin_stopping (InfLeaseMachine *self, const InfCause *cause)
{
  InfLeasePhase from = self->phase;

  set_cause (self, cause, NULL);
  if (from >= INF_LEASE_PHASE_STOPPING)
    return 0;
  self->stopping.shown_state = inf_lease_machine_get_state (self);
  self->phase = INF_LEASE_PHASE_STOPPING;
  return INF_LEASE_DO_STOP_CLOCK | INF_LEASE_DO_DISCONNECT
         | (from == INF_LEASE_PHASE_EXITING ? 0 : INF_LEASE_DO_STOP_SANDBOX);
}

static void
begin_terminating (InfLeaseMachine *self)
{
  if (!advance (self, INF_LEASE_PHASE_RUNNING, INF_LEASE_PHASE_TERMINATING))
    return;
  self->terminating.grace_end_us = G_MAXINT64;
  self->terminating.notice_end_us = G_MAXINT64;
  self->terminating.is_time_over = FALSE;
}

static gboolean
is_withdrawing (const InfLeaseMachine *self)
{
  return self->phase == INF_LEASE_PHASE_TERMINATING && self->terminating.grace_end_us < G_MAXINT64;
}

static InfLeaseActions
withdraw (InfLeaseMachine *self, const InfCause *cause, gint64 end_us)
{
  InfLeaseActions actions = is_withdrawing (self) ? 0 : INF_LEASE_DO_TERMINATE;

  /* If the program has already ended, do not report a reason that would fail the attempt. */
  if (!is_program_running (self))
    return begin_stopping (self, self->phase < INF_LEASE_PHASE_RUNNING ? cause : NULL);
  set_cause (self, cause, NULL);
  begin_terminating (self);
  g_assert (self->phase == INF_LEASE_PHASE_TERMINATING);
  self->terminating.grace_end_us = MIN (self->terminating.grace_end_us, end_us);
  return actions;
}

/* Ends the lease as an owner's stop, which costs the job no retry. */
static InfLeaseActions
reclaim (InfLeaseMachine *self, const InfCause *cause, gint64 end_us)
{
  if (self->phase < INF_LEASE_PHASE_RUNNING || is_program_running (self))
    set_cause (self, cause, &(InfHostFault){ .is_reclaimed = TRUE });
  return withdraw (self, cause, end_us);
}

static InfLeaseActions
end_funded_time (InfLeaseMachine *self, const InfLeaseReadings *readings)
{
  begin_terminating (self);
  g_assert (self->phase == INF_LEASE_PHASE_TERMINATING);
  /* The first host was paid for longer, and must not take the loss of this one for success. */
  if (!readings->is_first_host && self->terminating.notice_end_us == G_MAXINT64)
    return begin_stopping (self, &(InfCause){ INF_CAUSE_PAID_TIME_SHORTER });
  InfLeaseActions actions = self->terminating.is_time_over ? 0 : INF_LEASE_DO_NOTE_TIME_OVER;
  self->terminating.is_time_over = TRUE;
  if (readings->now_us < readings->funded_end_us)
    return actions | INF_LEASE_DO_TERMINATE;
  return actions | begin_stopping (self, NULL);
}

static InfLeaseActions
close_lease (InfLeaseMachine *self)
{
  InfLeaseActions actions = self->storage == INF_LEASE_UNSAVED ? 0 : INF_LEASE_DO_FORGET;

  if (!advance (self, INF_LEASE_PHASE_STOPPED, INF_LEASE_PHASE_CLOSED))
    return 0;
  self->storage = INF_LEASE_UNSAVED;
  return actions | INF_LEASE_DO_SETTLE | INF_LEASE_DO_REPORT_STATE;
}

static InfLeaseActions
handle_deadline (InfLeaseMachine *self, const InfLeaseReadings *readings)
{
  gint64 now_us = readings->now_us;

  if (now_us < inf_lease_machine_get_deadline_us (self, readings))
    return 0;
  if (self->phase == INF_LEASE_PHASE_STOPPED)
    {
      if (now_us >= get_close_us (self, readings))
        return close_lease (self);
      self->stopped.sync_us = G_MAXINT64;
      self->storage = INF_LEASE_SYNCING;
      return INF_LEASE_DO_SYNC;
    }
  if (now_us >= get_suspension_deadline_us (self, readings))
    return reclaim (self, &(InfCause){ INF_CAUSE_SUSPENDED_TOO_LONG },
                    now_us + INF_HOST_POLICY_NOTICE_S * G_TIME_SPAN_SECOND);
  if (now_us >= get_program_deadline_us (self, readings))
    return has_exited (self) ? begin_stopping (self, NULL) : end_funded_time (self, readings);
  if (self->phase != INF_LEASE_PHASE_STAGING && now_us >= get_expiry_us (self, readings))
    return begin_stopping (self, &(InfCause){ INF_CAUSE_LEASE_EXPIRED });
  if (self->phase < INF_LEASE_PHASE_RUNNING)
    return begin_stopping (self, &(InfCause){ INF_CAUSE_LEASE_UNUSED });
  if (now_us >= readings->unpaid_us)
    return begin_stopping (self, &(InfCause){ INF_CAUSE_LEASE_UNPAID });
  /* No other phase has a deadline of its own. */
  g_assert (self->phase == INF_LEASE_PHASE_TERMINATING);
  if (now_us >= self->terminating.grace_end_us)
    return begin_stopping (self, NULL);
  return begin_stopping (self, &(InfCause){ INF_CAUSE_OTHER_HOST_DID_NOT_STOP });
}

static InfLeaseActions
dispatch (InfLeaseMachine *self, const InfLeaseReadings *readings, const InfLeaseEvent *event)
{
  gint64 now_us = readings->now_us;

  switch (event->type)
    {
    case INF_LEASE_ON_TIMER:
      return handle_deadline (self, readings);
    case INF_LEASE_ON_PREPARE:
      return advance (self, INF_LEASE_PHASE_SIGNED, INF_LEASE_PHASE_STAGING);
    case INF_LEASE_ON_STAGED:
      return advance (self, INF_LEASE_PHASE_STAGING, INF_LEASE_PHASE_READY);
    case INF_LEASE_ON_STAGING_FAILED:
      return advance (self, INF_LEASE_PHASE_STAGING, INF_LEASE_PHASE_SIGNED);
    case INF_LEASE_ON_LAUNCH:
      return advance (self, INF_LEASE_PHASE_READY, INF_LEASE_PHASE_RUNNING);
    case INF_LEASE_ON_VOUCHER:
      if (inf_lease_machine_get_state (self) != INF_HOST_LEASE_RUNNING)
        break;
      return self->storage == INF_LEASE_UNSAVED ? INF_LEASE_DO_SAVE : 0;
    case INF_LEASE_ON_WITHDRAW:
      return reclaim (self, event->cause, now_us + event->notice_s * G_TIME_SPAN_SECOND);
    case INF_LEASE_ON_OVERDRAWN:
      if (is_withdrawing (self))
        break;
      return withdraw (self, event->cause,
                       now_us + INF_HOST_POLICY_MIN_NOTICE_S * G_TIME_SPAN_SECOND);
    case INF_LEASE_ON_NOTICE:
      begin_terminating (self);
      if (self->phase == INF_LEASE_PHASE_TERMINATING
          && self->terminating.notice_end_us == G_MAXINT64)
        self->terminating.notice_end_us = now_us + NOTICE_TIMEOUT_US;
      break;
    case INF_LEASE_ON_SIGNAL:
      self->suspension.is_signaled = TRUE;
      break;
    case INF_LEASE_ON_OWN_SUSPENSION:
      self->suspension.own_reason = event->own_reason;
      return self->suspension.is_frozen ? INF_LEASE_DO_REPORT_STATE : 0;
    case INF_LEASE_ON_OTHER_SUSPENSION:
      self->suspension.waits_for_others = event->waits_for_others;
      return self->suspension.is_frozen ? INF_LEASE_DO_REPORT_STATE : 0;
    case INF_LEASE_ON_HOST_FAULT:
      set_cause (self, event->cause, event->fault);
      /* Nothing can be saved without the first host, which has the job's folder and its output. */
      if (!readings->is_first_host || !event->fault->is_lost)
        return begin_stopping (self, NULL);
      return withdraw (self, NULL, now_us + INF_HOST_POLICY_NOTICE_S * G_TIME_SPAN_SECOND);
    case INF_LEASE_ON_FAILURE:
      set_cause (self, event->cause, NULL);
      break;
    case INF_LEASE_ON_EXIT:
    case INF_LEASE_ON_FIRST_HOST_EXIT:
      if (!is_program_running (self))
        break;
      /* The other hosts run a step server, which exits only if it fails or is killed. */
      self->is_exit_unexpected = event->type == INF_LEASE_ON_EXIT && !readings->is_first_host
                                 && self->phase == INF_LEASE_PHASE_RUNNING && !self->end_cause;
      self->phase = INF_LEASE_PHASE_EXITING;
      return INF_LEASE_DO_STOP_CLOCK | INF_LEASE_DO_NOTE_EXIT | INF_LEASE_DO_STOP_SANDBOX;
    case INF_LEASE_ON_END:
      set_cause (self, event->cause, event->fault);
      return begin_stopping (self, NULL);
    case INF_LEASE_ON_OVER_DISK_LIMIT:
      self->retention = MAX (self->retention, INF_LEASE_RETAIN_BRIEFLY);
      set_cause (self, event->cause, event->fault);
      return begin_stopping (self, NULL);
    case INF_LEASE_ON_DISCARD:
      self->retention = INF_LEASE_RETAIN_NOTHING;
      return begin_stopping (self, event->cause);
    case INF_LEASE_ON_SANDBOX_STOPPED:
      advance (self, INF_LEASE_PHASE_EXITING, INF_LEASE_PHASE_EXITED);
      return self->phase == INF_LEASE_PHASE_STOPPING ? INF_LEASE_DO_FINISH_SPOOL : 0;
    case INF_LEASE_ON_SPOOL_FINISHED:
      /* Until now, the sandbox could report a better reason, such as its memory limit. */
      if (self->is_exit_unexpected)
        set_cause (self, &(InfCause){ INF_CAUSE_STEP_SERVER_EXITED }, NULL);
      if (!advance (self, INF_LEASE_PHASE_STOPPING, INF_LEASE_PHASE_STOPPED))
        break;
      self->stopped.since_us = now_us;
      self->stopped.sync_us = G_MAXINT64;
      return INF_LEASE_DO_SETTLE | INF_LEASE_DO_REPORT_STATE
             | (self->storage == INF_LEASE_SAVED ? INF_LEASE_DO_SAVE : 0);
    case INF_LEASE_ON_SAVED:
      self->storage = INF_LEASE_SAVED;
      if (self->phase == INF_LEASE_PHASE_STOPPED)
        self->stopped.sync_us = now_us + SYNC_DELAY_US;
      break;
    case INF_LEASE_ON_SYNCED:
      if (self->storage == INF_LEASE_SYNCING)
        self->storage = INF_LEASE_SAVED;
      break;
    case INF_LEASE_ON_CLOSE:
      return close_lease (self);
    }
  return 0;
}

static void
count_suspended_time (InfLeaseSuspension *suspension, gint64 now_us)
{
  gint64 new_us = get_uncounted_us (suspension, now_us);

  suspension->total_us += new_us;
  if (suspension->own_reason == INF_SUSPENSION_NONE)
    suspension->for_others_us += new_us;
  suspension->counted_us = now_us;
}

/* Freezes or thaws the job after any event. A job is not frozen before its first voucher, because
 * the submitter is still waiting for its launch. */
static InfLeaseActions
follow_suspension (InfLeaseMachine *self, const InfLeaseReadings *readings)
{
  InfLeaseSuspension *suspension = &self->suspension;
  gboolean has_reason
      = suspension->own_reason != INF_SUSPENSION_NONE || suspension->waits_for_others;
  gboolean must_freeze
      = has_reason && self->phase == INF_LEASE_PHASE_RUNNING && readings->has_voucher;

  /* A job that has got SIGTERM may save its state, but cannot escape a suspension in this way. */
  if (must_freeze && suspension->is_signaled)
    {
      begin_terminating (self);
      self->terminating.grace_end_us = readings->now_us + INF_JOB_MAX_GRACE_US;
      must_freeze = FALSE;
    }
  if (must_freeze == suspension->is_frozen)
    return 0;
  suspension->is_frozen = must_freeze;
  return (must_freeze ? INF_LEASE_DO_FREEZE : INF_LEASE_DO_THAW) | INF_LEASE_DO_REPORT_STATE;
}

/* Asserts what holds after every event, in whatever order a submitter causes them. */
static void
check_invariants (const InfLeaseMachine *self, InfLeasePhase from, InfLeaseActions actions)
{
  gboolean has_staging_failed
      = from == INF_LEASE_PHASE_STAGING && self->phase == INF_LEASE_PHASE_SIGNED;

  g_assert (self->phase >= from || has_staging_failed);
  /* A bill is final, so nothing of the job may run any more. */
  if (actions & INF_LEASE_DO_SETTLE)
    g_assert (self->phase >= INF_LEASE_PHASE_STOPPED && self->phase != from);
  if (actions & INF_LEASE_DO_TERMINATE)
    g_assert (self->phase == INF_LEASE_PHASE_TERMINATING);
  if (actions & INF_LEASE_DO_FORGET)
    g_assert (self->phase == INF_LEASE_PHASE_CLOSED);
  if (self->suspension.is_frozen)
    g_assert (self->phase == INF_LEASE_PHASE_RUNNING);
  if (self->storage == INF_LEASE_SYNCING)
    g_assert (self->phase == INF_LEASE_PHASE_STOPPED);
}

/* Ignores events that do not apply to the current phase. */
InfLeaseActions
inf_lease_machine_handle (InfLeaseMachine *self, const InfLeaseReadings *readings,
                          const InfLeaseEvent *event)
{
  InfLeasePhase from = self->phase;

  count_suspended_time (&self->suspension, readings->now_us);
  InfLeaseActions actions = dispatch (self, readings, event);
  actions |= follow_suspension (self, readings);
  check_invariants (self, from, actions);
  return actions;
}
