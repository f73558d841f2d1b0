#pragma once

#include "grid/lease/inf-lease-control.h"
#include "libinfinity/views/inf-lease-view.h"

/* A submitter counts as active for this long after it last downloaded a file. */
#define INF_LEASE_FETCHING_US G_TIME_SPAN_MINUTE

/* In the order of the diagram in inf-lease-machine.c. */
typedef enum
{
  INF_LEASE_PHASE_SIGNED = INF_HOST_LEASE_SIGNED,
  INF_LEASE_PHASE_STAGING = INF_HOST_LEASE_STAGING,
  INF_LEASE_PHASE_READY = INF_HOST_LEASE_READY,
  INF_LEASE_PHASE_RUNNING = INF_HOST_LEASE_RUNNING,
  INF_LEASE_PHASE_TERMINATING,
  INF_LEASE_PHASE_EXITING,
  INF_LEASE_PHASE_EXITED,
  INF_LEASE_PHASE_STOPPING,
  INF_LEASE_PHASE_STOPPED,
  INF_LEASE_PHASE_CLOSED,
} InfLeasePhase;

/* Whether a RUNNING job is frozen, and for how long it has been. */
typedef struct
{
  InfSuspensionReason own_reason; /* set in any phase, and applies once the job is paid for */
  gboolean waits_for_others;      /* another host of the job has a reason */
  gboolean is_signaled;           /* the submitter has sent SIGTERM */
  gboolean is_frozen;
  gint64 counted_us; /* the time up to which the totals below are counted */
  gint64 total_us;
  gint64 for_others_us; /* the part of @total_us without an own reason */
} InfLeaseSuspension;

/* The host's side of one lease, without I/O. It starts as all zero. Times are monotonic, and a
 * deadline that does not apply is G_MAXINT64. */
typedef struct
{
  InfLeasePhase phase;
  union
  {
    struct
    {
      gint64 grace_end_us;  /* this host withdraws */
      gint64 notice_end_us; /* another host withdraws */
      gboolean is_time_over;
    } terminating;
    struct
    {
      InfHostLeaseState shown_state;
    } stopping;
    struct
    {
      gint64 since_us;
      gint64 sync_us;
    } stopped;
  };
  enum
  {
    INF_LEASE_UNSAVED,
    INF_LEASE_SAVED,
    INF_LEASE_SYNCING,
  } storage;
  enum
  {
    INF_LEASE_RETAIN_FULLY,
    INF_LEASE_RETAIN_BRIEFLY,
    INF_LEASE_RETAIN_NOTHING,
  } retention;
  InfLeaseSuspension suspension;
  gboolean is_exit_unexpected;
  InfCause *end_cause; /* why this host ended the lease, or NULL */
  InfHostFault fault;  /* the other host that led to @end_cause, if any */
} InfLeaseMachine;

/* The current values of the clock, the meter and the lease's other parts. */
typedef struct
{
  gint64 now_us;
  gint64 expiry_us; /* without the time for which the job was frozen */
  gint64 slept_us;  /* how long this machine has slept since the grant; @now_us stood still */
  gint64 unpaid_us; /* the meter's deadline */
  gboolean has_voucher;
  gboolean is_first_host;
  gint64 funded_us; /* the total duration */
  gint64 funded_end_us;
  gint64 retention_us; /* the full duration */
  gint64 fetched_us;   /* when the submitter last downloaded a file, or 0 */
  guint64 disk_bytes;
} InfLeaseReadings;

typedef enum
{
  INF_LEASE_ON_TIMER,
  INF_LEASE_ON_PREPARE,
  INF_LEASE_ON_STAGED,
  INF_LEASE_ON_STAGING_FAILED,
  INF_LEASE_ON_LAUNCH,
  INF_LEASE_ON_VOUCHER,
  INF_LEASE_ON_WITHDRAW,  /* with a cause and notice_s */
  INF_LEASE_ON_OVERDRAWN, /* with a cause */
  INF_LEASE_ON_NOTICE,
  INF_LEASE_ON_SIGNAL,           /* the submitter is about to send SIGTERM */
  INF_LEASE_ON_OWN_SUSPENSION,   /* with own_reason, which is none to resume */
  INF_LEASE_ON_OTHER_SUSPENSION, /* with waits_for_others */
  INF_LEASE_ON_HOST_FAULT,       /* with a cause and its fault */
  INF_LEASE_ON_FAILURE,          /* records its cause, but ends nothing */
  INF_LEASE_ON_EXIT,
  INF_LEASE_ON_FIRST_HOST_EXIT,
  INF_LEASE_ON_END,             /* with a cause unless the end is normal, and perhaps a fault */
  INF_LEASE_ON_OVER_DISK_LIMIT, /* with a cause, and perhaps a fault */
  INF_LEASE_ON_DISCARD,         /* with a cause */
  INF_LEASE_ON_SANDBOX_STOPPED,
  INF_LEASE_ON_SPOOL_FINISHED,
  INF_LEASE_ON_SAVED,
  INF_LEASE_ON_SYNCED,
  INF_LEASE_ON_CLOSE,
} InfLeaseEventType;

typedef struct
{
  InfLeaseEventType type;
  const InfCause *cause;
  union
  {
    const InfHostFault *fault;
    guint notice_s;
    InfSuspensionReason own_reason;
    gboolean waits_for_others;
  };
} InfLeaseEvent;

/* To be carried out in this order. The comments name the event that reports completion. */
typedef enum
{
  INF_LEASE_DO_FREEZE = 1 << 0,
  INF_LEASE_DO_THAW = 1 << 1,
  INF_LEASE_DO_NOTE_TIME_OVER = 1 << 2,
  INF_LEASE_DO_TERMINATE = 1 << 3, /* END */
  INF_LEASE_DO_STOP_CLOCK = 1 << 4,
  INF_LEASE_DO_NOTE_EXIT = 1 << 5,
  INF_LEASE_DO_DISCONNECT = 1 << 6,
  INF_LEASE_DO_STOP_SANDBOX = 1 << 7, /* SANDBOX_STOPPED; SPOOL_FINISHED if there is none */
  INF_LEASE_DO_FINISH_SPOOL = 1 << 8, /* SPOOL_FINISHED */
  INF_LEASE_DO_SETTLE = 1 << 9,
  INF_LEASE_DO_SAVE = 1 << 10, /* SAVED, on success */
  INF_LEASE_DO_SYNC = 1 << 11, /* SYNCED */
  INF_LEASE_DO_FORGET = 1 << 12,
  INF_LEASE_DO_REPORT_STATE = 1 << 13,
} InfLeaseActions;

InfLeaseActions inf_lease_machine_handle (InfLeaseMachine *machine,
                                          const InfLeaseReadings *readings,
                                          const InfLeaseEvent *event);
void inf_lease_machine_clear (InfLeaseMachine *machine);

InfHostLeaseState inf_lease_machine_get_state (const InfLeaseMachine *machine);
gint64 inf_lease_machine_get_deadline_us (const InfLeaseMachine *machine,
                                          const InfLeaseReadings *readings);
gint64 inf_lease_machine_get_retention_end_us (const InfLeaseMachine *machine,
                                               const InfLeaseReadings *readings);
gint64 inf_lease_machine_get_suspended_us (const InfLeaseMachine *machine,
                                           const InfLeaseReadings *readings);
gboolean inf_lease_machine_has_waited_for_others (const InfLeaseMachine *machine, gint64 now_us);
