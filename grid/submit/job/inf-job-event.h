#pragma once

#include "common/inf-error.h"
#include "common/inf-resource-use.h"
#include "grid/submit/job/inf-job-host.h"
#include "libinfinity/views/inf-cause.h"
#include "libinfinity/views/inf-progress-line.h"
#include "libinfinity/views/inf-suspension.h"

#include <glib.h>

typedef struct _InfRun InfRun;

/**
 * InfJobActionType:
 * @INF_JOB_ACTION_LEASE: request a lease from each host; reply LEASED or LEASE_REFUSED for each
 * @INF_JOB_ACTION_STAGE: send the program and inputs to each host; reply STAGED or STAGE_FAILED for
 *   each
 * @INF_JOB_ACTION_CHECK: run the pre-launch check on each host; reply CHECKED, CHECK_FAILED or
 *   HOSTS_PARTITIONED for each
 * @INF_JOB_ACTION_LAUNCH: start the program; reply LAUNCHED or LAUNCH_FAILED, and later
 *   PROGRAM_EXITED
 * @INF_JOB_ACTION_START_METER: start paying; no reply, but SPENT is sent periodically
 * @INF_JOB_ACTION_ATTACH: follow a prepaid program that was launched before this node restarted;
 *   reply PROGRAM_EXITED when it has ended
 * @INF_JOB_ACTION_STOP_METER: stop signing vouchers; no reply
 * @INF_JOB_ACTION_TERMINATE: send SIGTERM to the program on each host; reply TERMINATED when every
 *   process that handles the signal has exited
 * @INF_JOB_ACTION_STOP_PROGRAM: kill the program on every host, even if it is still starting; reply
 *   PROGRAM_EXITED when no process is left, even if none was running
 * @INF_JOB_ACTION_COLLECT: download each host's output files; reply COLLECTED, LISTING_FAILED or
 *   COLLECT_FAILED for each
 * @INF_JOB_ACTION_SETTLE: close each host's lease with the final payment; reply SETTLED or
 *   SETTLE_FAILED for each
 * @INF_JOB_ACTION_RELEASE: release an unused lease, or withdraw the request by job id if the lease
 *   id is all zero; reply SETTLED or SETTLE_FAILED for each host
 * @INF_JOB_ACTION_ABANDON: close the lease of an unreachable host locally, at the amount of the
 *   last voucher; no reply
 * @INF_JOB_ACTION_FIND_SOFTWARE: search this node for #InfRun.missing, and add it to the job
 *   if inf_retry_policy_can_add_software(), or else replace its outdated packages;
 *   reply SOFTWARE_ADDED or SOFTWARE_NOT_ADDED
 * @INF_JOB_ACTION_END_RUN: the run has ended; send RUN_ENDED to its job
 * @INF_JOB_ACTION_PLAN: choose hosts, except those for which inf_job_is_excluded() is true; reply
 *   PLANNED or NO_HOSTS
 * @INF_JOB_ACTION_SAVE: write the result to the local disk; reply SAVED or SAVE_FAILED
 * @INF_JOB_ACTION_FINISHED: the job has reached its final state; no reply
 *
 * The last three are the actions of a job, and the others are those of a run.
 */
typedef enum
{
  INF_JOB_ACTION_LEASE,
  INF_JOB_ACTION_STAGE,
  INF_JOB_ACTION_CHECK,
  INF_JOB_ACTION_LAUNCH,
  INF_JOB_ACTION_START_METER,
  INF_JOB_ACTION_ATTACH,
  INF_JOB_ACTION_STOP_METER,
  INF_JOB_ACTION_TERMINATE,
  INF_JOB_ACTION_STOP_PROGRAM,
  INF_JOB_ACTION_COLLECT,
  INF_JOB_ACTION_SETTLE,
  INF_JOB_ACTION_RELEASE,
  INF_JOB_ACTION_ABANDON,
  INF_JOB_ACTION_FIND_SOFTWARE,
  INF_JOB_ACTION_END_RUN,
  INF_JOB_ACTION_PLAN,
  INF_JOB_ACTION_SAVE,
  INF_JOB_ACTION_FINISHED,
} InfJobActionType;

/**
 * InfJobAction:
 * @hosts: (element-type InfJobHost): the hosts to act on, ordered by index; may be empty
 */
typedef struct
{
  InfJobActionType type;
  GPtrArray *hosts;
} InfJobAction;

/* A comment starts with the members of #InfJobEvent that the type uses, if any. */
typedef enum
{
  /* For jobs and runs. */
  INF_JOB_EVENT_SUBMITTED,        /* it was created and stored */
  INF_JOB_EVENT_RESTARTED,        /* the node started and found it unfinished */
  INF_JOB_EVENT_CANCEL_REQUESTED, /* because */
  INF_JOB_EVENT_RETRY_REQUESTED,  /* the user wants another attempt */
  INF_JOB_EVENT_TICK,             /* its deadline has passed */
  INF_JOB_EVENT_BLOCKED,          /* reason: NULL if it is no longer blocked */

  /* For jobs. */
  INF_JOB_EVENT_DEPENDENCY, /* obstacle: why a held job waits or fails; no cause releases it */
  INF_JOB_EVENT_NO_HOSTS,   /* obstacle: why there is no plan, also while the job is queued */
  INF_JOB_EVENT_PLANNED,    /* run: it has hosts, and joins the job's runs unless it is refused */
  INF_JOB_EVENT_ADOPTED,    /* run: another node has launched it; see inf_shared_run_adopt() */
  INF_JOB_EVENT_RUN_ENDED,  /* run */
  INF_JOB_EVENT_TASKS_STARTED,  /* an array no longer waits for hosts */
  INF_JOB_EVENT_TASKS_FAILED,   /* obstacle: why no more tasks may start */
  INF_JOB_EVENT_TASKS_ENDED,    /* no task will start, and all runs have ended */
  INF_JOB_EVENT_EXTENDED,       /* limit_us: the job has leases and credits for a new limit */
  INF_JOB_EVENT_SAVE_REQUESTED, /* the user retries saving a finished job's result */
  INF_JOB_EVENT_SAVED,          /* the result is on disk */

  /* For runs. */
  INF_JOB_EVENT_NODE_STOPPING,     /* because: the node will resume the job when it restarts */
  INF_JOB_EVENT_NODE_FAILED,       /* reason: a local failure, such as a full disk */
  INF_JOB_EVENT_NEEDS_SUBMITTER,   /* a standby cannot give the program what it asks for */
  INF_JOB_EVENT_TRANSFER_PROGRESS, /* transfer: restarts the timeout of the run's state */
  INF_JOB_EVENT_REPORTED,          /* report: the program printed report lines */
  INF_JOB_EVENT_USAGE,             /* host, usage */
  INF_JOB_EVENT_SPENT,             /* host, spent */
  INF_JOB_EVENT_HOST_SILENT,       /* host, release_order: blocks until BLOCKED or progress */
  INF_JOB_EVENT_HOST_OVERDUE,      /* the silent host has probably failed, but may still return */
  INF_JOB_EVENT_SUSPENSION,        /* suspension: also sent while the job is not suspended */
  INF_JOB_EVENT_WAIT_EXPIRED,      /* other hosts should replace the silent or suspended one */
  INF_JOB_EVENT_HOST_LOST,         /* host, loss */
  INF_JOB_EVENT_PAID_TIME_OVER,    /* limit_us: the funded time that a host enforced */
  INF_JOB_EVENT_TOPPED_UP,         /* limit_us: credits are reserved for this running time */
  INF_JOB_EVENT_OUT_OF_CREDITS,    /* because */

  /* Replies to the actions of a run. */
  INF_JOB_EVENT_LEASED,             /* host, lease */
  INF_JOB_EVENT_STAGED,             /* host */
  INF_JOB_EVENT_CHECKED,            /* host */
  INF_JOB_EVENT_HOSTS_PARTITIONED,  /* host, partition: the next plan avoids this pair of hosts */
  INF_JOB_EVENT_LAUNCHED,           /* the program is running */
  INF_JOB_EVENT_PROGRAM_EXITED,     /* exit; host if one is at fault */
  INF_JOB_EVENT_TERMINATED,         /* every process that handles SIGTERM has exited */
  INF_JOB_EVENT_COLLECTED,          /* host */
  INF_JOB_EVENT_SETTLED,            /* host, paid_ucredits */
  INF_JOB_EVENT_SOFTWARE_ADDED,     /* added */
  INF_JOB_EVENT_SOFTWARE_NOT_ADDED, /* not_added */

  /* Replies to actions that failed. All of them use `failure`. */
  INF_JOB_EVENT_PROGRAM_INCOMPATIBLE, /* no host can run the program; no lease was requested */
  INF_JOB_EVENT_LEASE_REFUSED,        /* host: it refused or did not reply */
  INF_JOB_EVENT_STAGE_FAILED,         /* host, unless the error is local */
  INF_JOB_EVENT_CHECK_FAILED,         /* host */
  INF_JOB_EVENT_LAUNCH_FAILED,        /* host, unless the error is local */
  INF_JOB_EVENT_LISTING_FAILED,       /* host: it did not list its outputs, so a retry can help */
  INF_JOB_EVENT_COLLECT_FAILED,       /* host */
  INF_JOB_EVENT_SETTLE_FAILED,        /* host */
  INF_JOB_EVENT_SAVE_FAILED,          /* for the job */
} InfJobEventType;

/* How a job lost a host, from the least to the most severe. */
typedef enum
{
  INF_JOB_LOSS_STOPPED,     /* the host ended the lease, but can still send the output files */
  INF_JOB_LOSS_UNREACHABLE, /* the host may still be running */
  INF_JOB_LOSS_DEAD,
  INF_JOB_LOSS_FORGOTTEN, /* the host responds, but has deleted the lease and its files */
} InfJobLossKind;

typedef struct
{
  InfJobLossKind kind;
  const char *detail;     /* an error message */
  gboolean is_unpaid;     /* no voucher has reached the host for the lease's whole grace period */
  gboolean is_over_limit; /* see #InfHostFault; a retry would only fail again */
  gboolean has_survivors; /* the program may still be running on the first host */
  gboolean is_reclaimed;  /* see #InfHostFault */
  InfCause *cause;        /* (nullable): the host's own, or how the loss was detected */
} InfJobLoss;

typedef struct
{
  int wait_status;
  const char *error_line;     /* for the #InfCause */
  const char *last_file;      /* likewise */
  const char *const *missing; /* software that the output names, for inf_missing_from_text() */
  gboolean is_missing_old;    /* the program went on after naming it */
  gboolean is_aborted;        /* the program called MPI_Abort() */
  const char *unfit_host;     /* it may lack an instruction, and the job fits without it; or NULL */
} InfJobExit;

/* What the first host has last said about the job. All of it is untrusted. */
typedef struct
{
  InfSuspension current;
  gint64 total_us;  /* of all suspensions */
  gint64 served_us; /* the running time */
} InfSuspensionStatus;

/**
 * InfJobEvent:
 * @type: selects the member of the union
 * @host: (nullable): the host concerned
 * @because: (nullable): why a program has exited, or in place of a `reason`
 *
 * Texts are one-line messages for the user, or %NULL. The caller owns all fields. The job copies
 * those that it needs.
 */
typedef struct
{
  InfJobEventType type;
  const InfPeerId *host;
  union
  {
    const char *reason;
    InfRun *run;
    guint64 limit_us;
    guint64 paid_ucredits;
    int release_order;
    InfJobLoss loss;
    InfJobExit exit;
    InfSuspensionStatus suspension;
    struct
    {
      InfError code;
      const char *message;
    } failure;
    struct
    {
      InfError code;
      const InfCause *cause;
    } obstacle;
    struct
    {
      const guint8 *id;
      GBytes *signed_lease;
    } lease;
    struct
    {
      const InfPeerId *other; /* the host that @host cannot reach */
      const char *message;
    } partition;
    struct
    {
      const char *text;
      double fraction;     /* up to 1; 0 if unknown */
      gboolean is_blocked; /* the text says why */
    } transfer;
    struct
    {
      const char *text;
      double fraction; /* from 0 to 1; set with the text */
      const char *summary;
      const char *answer;   /* a short result, then optionally a space and its label */
      InfStepCounts counts; /* set with the text */
    } report;
    struct
    {
      gint64 cpu_milli;       /* cores times 1000; -1 if unknown */
      gint64 memory_bytes;    /* -1 if unknown */
      gint64 network_bytes_s; /* likewise */
    } usage;
    struct
    {
      guint64 ucredits; /* the total of this attempt */
      gint64 served_us; /* the running time that the host has reported */
    } spent;
    struct
    {
      const char *const *items; /* what the next attempt will have */
      const char *description;
    } added;
    struct
    {
      const InfCause *cause;
      const char *unsent_path;  /* see #InfSoftwareRepair */
      gboolean is_result_wrong; /* this node has the software, so even status 0 is a failure */
    } not_added;
  };
  InfResourceUse resources; /* SETTLED */
  InfCause *because;
} InfJobEvent;

InfJobAction *inf_job_action_new (InfJobActionType type);
void inf_job_action_free (InfJobAction *action);

gboolean inf_job_event_is_failure (const InfJobEvent *event);
InfError inf_job_event_code_for (const GError *error);
const char *inf_job_action_type_to_text (InfJobActionType type);
