#pragma once

#include "common/inf-cause.h"
#include "common/inf-error.h"
#include "grid/job/inf-job-host.h"

#include <glib.h>

/**
 * InfJobActionType:
 * @INF_JOB_ACTION_PLAN: choose hosts, except those for which inf_job_is_excluded() is true; reply
 *   PLANNED or PLAN_IMPOSSIBLE
 * @INF_JOB_ACTION_LEASE: request a lease from each host; reply LEASED or LEASE_REFUSED for each
 * @INF_JOB_ACTION_STAGE: send the program and inputs to each host; reply STAGED or STAGE_FAILED for
 *   each
 * @INF_JOB_ACTION_CHECK: run the pre-launch check on each host; reply CHECKED or CHECK_FAILED for
 *   each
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
 * @INF_JOB_ACTION_COLLECT: download each host's output files; reply COLLECTED or COLLECT_FAILED for
 *   each
 * @INF_JOB_ACTION_SETTLE: close each host's lease with the final payment; reply SETTLED or
 *   SETTLE_FAILED for each
 * @INF_JOB_ACTION_RELEASE: release an unused lease, or withdraw the request by job id if the lease
 *   id is all zero; reply SETTLED or SETTLE_FAILED for each host
 * @INF_JOB_ACTION_ABANDON: close the lease of an unreachable host locally, at the amount of the
 *   last voucher; no reply
 * @INF_JOB_ACTION_FIND_SOFTWARE: search this node for #InfJob.missing, and add it to the job
 *   if inf_job_can_add_software(); reply SOFTWARE_ADDED or SOFTWARE_NOT_ADDED
 * @INF_JOB_ACTION_SAVE: write the result to the local disk; reply SAVED or SAVE_FAILED
 * @INF_JOB_ACTION_FINISHED: the job has reached its final state; no reply
 */
typedef enum
{
  INF_JOB_ACTION_PLAN,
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
  INF_JOB_ACTION_SAVE,
  INF_JOB_ACTION_FINISHED,
} InfJobActionType;

/**
 * InfJobAction:
 * @round: the number of the job's current plan (choice of hosts); must be copied into every event
 *   that replies to this action
 * @hosts: (element-type InfJobHost): the hosts to act on, ordered by index; may be empty
 */
typedef struct
{
  InfJobActionType type;
  guint round;
  GPtrArray *hosts;
} InfJobAction;

/**
 * InfJobEventType:
 * @INF_JOB_EVENT_SUBMITTED: the job was created and stored
 * @INF_JOB_EVENT_RESTARTED: the node started and found this job unfinished in its store
 * @INF_JOB_EVENT_NODE_STOPPING: the node is shutting down and will resume the job later; text: why
 * @INF_JOB_EVENT_CANCEL_REQUESTED: text: the reason, or %NULL
 * @INF_JOB_EVENT_EXTENDED: limit_us: the new time limit, for which the job has leases and credits
 * @INF_JOB_EVENT_HOSTS_FOUND: hosts are available for a queued job, so it is planned again
 * @INF_JOB_EVENT_HOSTS_MISSING: code, cause: the current reason why a queued job is waiting
 * @INF_JOB_EVENT_TICK: the time from #InfJob.deadline_us has passed
 * @INF_JOB_EVENT_PLANNED: hosts; ucredits: the worst-case cost; duration_us: the time to prepay
 * @INF_JOB_EVENT_PLAN_IMPOSSIBLE: code, cause
 * @INF_JOB_EVENT_PROGRAM_INCOMPATIBLE: no host can run the program, so no lease was requested;
 *   code, text
 * @INF_JOB_EVENT_APPROVAL_NEEDED: host: its lease request waits for its owner's decision
 * @INF_JOB_EVENT_LEASED: host, lease_id, signed_lease
 * @INF_JOB_EVENT_LEASE_REFUSED: host, code, text: the refusal, or why there was no reply
 * @INF_JOB_EVENT_STAGED: host
 * @INF_JOB_EVENT_STAGE_FAILED: host (%NULL for a local error), code, text
 * @INF_JOB_EVENT_CHECKED: host
 * @INF_JOB_EVENT_CHECK_FAILED: host, code, text; flag: whether the host cannot reach another host
 *   of the job, in which case the next plan avoids that pair; other: that host
 * @INF_JOB_EVENT_LAUNCHED: the program is running
 * @INF_JOB_EVENT_LAUNCH_FAILED: host (or %NULL), code, text
 * @INF_JOB_EVENT_PROGRAM_EXITED: status; host: the host at fault, or %NULL; text: what happened on
 *   that host, otherwise an explanation taken from the log, or %NULL; flag: whether the program
 *   called MPI_Abort(); missing: the software that its output reports as missing
 * @INF_JOB_EVENT_TERMINATED: every process that handles SIGTERM has exited
 * @INF_JOB_EVENT_PROGRESS: fraction, text
 * @INF_JOB_EVENT_TRANSFER_PROGRESS: files are being read or transferred, which restarts the step's
 *   timeout; text: the progress; flag: the transfer is blocked on this node, and the text says why
 * @INF_JOB_EVENT_BLOCKED: text: why the current step is blocked, or %NULL if it no longer is
 * @INF_JOB_EVENT_SUMMARY: text: the program's one-line summary
 * @INF_JOB_EVENT_ANSWER: text: the program's short result, then optionally a space and its label
 * @INF_JOB_EVENT_USAGE: host, cpu_milli, memory_bytes: the resources that the program uses there
 * @INF_JOB_EVENT_SPENT: host, ucredits: the total paid to the host in this attempt; duration_us:
 *   the running time that a prepaid host has reported
 * @INF_JOB_EVENT_HOST_DEAD: host, text: how the death was detected, or %NULL
 * @INF_JOB_EVENT_LINK_LOST: host, text: as above, but the host may still be running; flag: whether
 *   the host has not responded for the lease's whole grace period
 * @INF_JOB_EVENT_HOST_STOPPED: host, text, flag: as above, but the host ended the lease, for
 *   example at its owner's request or for lack of payment
 * @INF_JOB_EVENT_CREDITS_LOW: the reserved credits only cover a grace period
 * @INF_JOB_EVENT_PAID_TIME_OVER: the hosts have ended a prepaid program; PROGRAM_EXITED follows
 * @INF_JOB_EVENT_OUT_OF_CREDITS: text (or %NULL)
 * @INF_JOB_EVENT_NODE_FAILED: text: a local failure, such as a payment that cannot be recorded
 *   because the disk is full
 * @INF_JOB_EVENT_COLLECTED: host
 * @INF_JOB_EVENT_COLLECT_FAILED: host, code, text; flag: whether the host is at fault, so that a
 *   retry can help
 * @INF_JOB_EVENT_SETTLED: host, ucredits: the final amount
 * @INF_JOB_EVENT_SETTLE_FAILED: host, text
 * @INF_JOB_EVENT_SOFTWARE_ADDED: missing: what the next attempt will have; text: the same in words
 * @INF_JOB_EVENT_SOFTWARE_NOT_ADDED: text: advice for the user, or %NULL; flag: whether this node
 *   has software that the program lacked, so that even status 0 is a failure
 * @INF_JOB_EVENT_SAVED: the result is on disk
 * @INF_JOB_EVENT_SAVE_FAILED: code, text
 * @INF_JOB_EVENT_SAVE_REQUESTED: the user asked to retry saving a finished job's result
 *
 * Each type lists the fields of #InfJobEvent that it uses.
 */
typedef enum
{
  INF_JOB_EVENT_SUBMITTED,
  INF_JOB_EVENT_RESTARTED,
  INF_JOB_EVENT_NODE_STOPPING,
  INF_JOB_EVENT_CANCEL_REQUESTED,
  INF_JOB_EVENT_EXTENDED,
  INF_JOB_EVENT_HOSTS_FOUND,
  INF_JOB_EVENT_HOSTS_MISSING,
  INF_JOB_EVENT_TICK,
  INF_JOB_EVENT_PLANNED,
  INF_JOB_EVENT_PLAN_IMPOSSIBLE,
  INF_JOB_EVENT_PROGRAM_INCOMPATIBLE,
  INF_JOB_EVENT_APPROVAL_NEEDED,
  INF_JOB_EVENT_LEASED,
  INF_JOB_EVENT_LEASE_REFUSED,
  INF_JOB_EVENT_STAGED,
  INF_JOB_EVENT_STAGE_FAILED,
  INF_JOB_EVENT_CHECKED,
  INF_JOB_EVENT_CHECK_FAILED,
  INF_JOB_EVENT_LAUNCHED,
  INF_JOB_EVENT_LAUNCH_FAILED,
  INF_JOB_EVENT_PROGRAM_EXITED,
  INF_JOB_EVENT_TERMINATED,
  INF_JOB_EVENT_PROGRESS,
  INF_JOB_EVENT_TRANSFER_PROGRESS,
  INF_JOB_EVENT_BLOCKED,
  INF_JOB_EVENT_SUMMARY,
  INF_JOB_EVENT_ANSWER,
  INF_JOB_EVENT_USAGE,
  INF_JOB_EVENT_SPENT,
  INF_JOB_EVENT_HOST_DEAD,
  INF_JOB_EVENT_LINK_LOST,
  INF_JOB_EVENT_HOST_STOPPED,
  INF_JOB_EVENT_CREDITS_LOW,
  INF_JOB_EVENT_PAID_TIME_OVER,
  INF_JOB_EVENT_OUT_OF_CREDITS,
  INF_JOB_EVENT_NODE_FAILED,
  INF_JOB_EVENT_COLLECTED,
  INF_JOB_EVENT_COLLECT_FAILED,
  INF_JOB_EVENT_SETTLED,
  INF_JOB_EVENT_SETTLE_FAILED,
  INF_JOB_EVENT_SOFTWARE_ADDED,
  INF_JOB_EVENT_SOFTWARE_NOT_ADDED,
  INF_JOB_EVENT_SAVED,
  INF_JOB_EVENT_SAVE_FAILED,
  INF_JOB_EVENT_SAVE_REQUESTED,
} InfJobEventType;

/**
 * InfJobEvent:
 * @type: determines which other fields are used
 * @round: the round of the action that this event replies to, or 0 for unsolicited events such as a
 *   cancel or progress. It identifies stale replies from earlier rounds
 * @host: (nullable): the host concerned
 * @hosts: (nullable) (element-type InfJobHost): the hosts of a plan, starting with that of rank 0
 * @lease_id: (nullable): 16 bytes
 * @code: the error code; 0 is %INF_ERROR_FAILED
 * @text: (nullable): a one-line message for the user
 * @error_line: (nullable): for the #InfCause of a program that has exited
 * @cause: (nullable): why no hosts were found
 * @missing: (nullable) (array zero-terminated=1): items for inf_missing_from_text()
 * @status: a wait status, as from waitpid()
 * @fraction: 0 to 1
 * @cpu_milli: cores times 1000, or -1 if unknown
 * @memory_bytes: -1 if unknown
 * @flag: depends on @type
 *
 * The caller owns all fields. The job copies those that it needs.
 */
typedef struct
{
  InfJobEventType type;
  guint round;
  const InfPeerId *host;
  const InfPeerId *other;
  GPtrArray *hosts;
  const guint8 *lease_id;
  GBytes *signed_lease;
  gint64 duration_us;
  InfError code;
  const char *text;
  const char *error_line;
  const InfCause *cause;
  const char *const *missing;
  guint64 ucredits;
  guint64 limit_us;
  int status;
  double fraction;
  gint64 cpu_milli;
  gint64 memory_bytes;
  gboolean flag;
} InfJobEvent;

InfJobAction *inf_job_action_new (InfJobActionType type, guint round);
void inf_job_action_free (InfJobAction *action);

InfError inf_job_event_code_for (const GError *error);
const char *inf_job_action_type_to_text (InfJobActionType type);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobAction, inf_job_action_free)
