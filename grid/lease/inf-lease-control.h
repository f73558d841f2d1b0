#pragma once

#include "common/inf-resource-use.h"
#include "common/record/inf-record.h"
#include "discovery/identity/inf-peer-id.h"
#include "libinfinity/spec/inf-job-id.h"
#include "libinfinity/views/inf-cause.h"
#include "libinfinity/views/inf-network-use.h"
#include "libinfinity/views/inf-suspension.h"

/* A request that only names a lease. Every other request about a lease starts with the same member,
 * so it can be read as this type. So can a bare lease id, and a job id as an #InfJobRef. */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
} InfLeaseRef;

typedef struct
{
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
} InfJobRef;

/* A reply that holds a signed message or file data. The receiver must validate @data. */
typedef struct
{
  GBytes *data;
} InfLeaseData;

/**
 * InfLeaseChecked:
 * @unreachable: a participant of the job that the host cannot reach, if @has_unreachable
 * @reason: the error message for @unreachable
 *
 * The reply to `lease.check` from a host whose sandbox is running.
 */
typedef struct
{
  gboolean has_unreachable;
  InfPeerId unreachable;
  char *reason;
} InfLeaseChecked;

/**
 * InfLeasePayload:
 * @payload: a signed voucher; see inf-voucher.h
 * @funded_ms: the running time that the time limit and the reserved credits allow
 *
 * The body of `lease.pay`.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  GBytes *payload;
  guint64 funded_ms;
} InfLeasePayload;

/* The body of `lease.terminate`. */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  gboolean has_lost_host; /* a checkpoint would now lack that host's part */
} InfLeaseTerminate;

/**
 * InfLeaseStop:
 * @reason: a one-line explanation for the host's owner
 *
 * The body of `lease.stop`.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  char *reason;
} InfLeaseStop;

/**
 * InfLeaseStopped:
 * @bill: (nullable): the signed bill; %NULL if the host never received a payment
 * @cause: (nullable): why the host ended the lease; %NULL if the submitter ended it
 * @is_over_limit: see #InfHostFault
 * @is_reclaimed: likewise
 * @network: the final value; a short job can end before this host replies to `lease.follow`
 *
 * The reply to `lease.stop`.
 */
typedef struct
{
  GBytes *bill;
  InfCause *cause;
  gboolean is_over_limit;
  InfNetworkUse network;
  InfResourceUse resources;
  gboolean is_reclaimed;
} InfLeaseStopped;

/**
 * InfLeaseProgress:
 * @done_bytes: bytes of the lease's files that the host has downloaded or hashed so far
 * @size_bytes: the total; 0 while the host is neither downloading nor hashing
 * @rate: bytes per second
 *
 * The reply to `lease.progress`. It shows the submitter that a slow request is still
 * making progress.
 */
typedef struct
{
  guint64 done_bytes;
  guint64 size_bytes;
  guint64 rate;
} InfLeaseProgress;

/**
 * InfLeaseStatus:
 * @progress: the program's progress from 0 to 1, or -1 if it reports none
 * @text: the program's progress message, or ""
 * @controls: (nullable): for the task runner of a batch, or a script's timer; see
 *   inf-batch-protocol.h and inf-script-timer.c
 *
 * The body of `job.status`, which the submitter sends to each host once a second while the program
 * runs. Only the submitter sees the output of all ranks.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  double progress;
  char *text;
  GBytes *controls;
} InfLeaseStatus;

/**
 * InfLeaseUsage:
 * @cpu_milli: the number of cores in use, times 1000; -1 if unknown
 * @memory_bytes: the memory in use; -1 if unknown
 * @network_bytes_s: the traffic to and from the job's other hosts; -1 until there is some
 *
 * The reply to `job.status`: the resources that the lease's processes use.
 */
typedef struct
{
  gint64 cpu_milli;
  gint64 memory_bytes;
  gint64 network_bytes_s;
} InfLeaseUsage;

/* The most bytes of a file that one `lease.browse` request returns. */
#define INF_LEASE_BROWSE_MAX_BYTES (1024 * 1024)

/**
 * InfLeaseBrowse:
 * @path: (nullable): a job path, or %NULL to list the files
 * @offset: where to start reading
 *
 * A request to list or read the files of a running job. The reply is either file data from @offset,
 * empty at the end of the file, or an encoded #InfFileList without hashes.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  char *path;
  guint64 offset;
} InfLeaseBrowse;

/**
 * InfHostFault:
 * @host_index: the host's index in the job's network; 0 if no host has failed
 * @is_lost: whether it became unreachable; otherwise it ended the job
 * @cause: (nullable): why it ended the job
 * @is_over_limit: the job used too much memory or disk space there, or too many processes. Without
 *   @host_index, this describes the sender
 * @is_reclaimed: likewise, that the owner has stopped the job or the node
 *
 * The failure of one of a job's hosts.
 */
typedef struct
{
  guint host_index;
  gboolean is_lost;
  InfCause *cause;
  gboolean is_over_limit;
  gboolean is_reclaimed;
} InfHostFault;

/* The request and the reply of `lease.heartbeat`: whether the job has ended on the sender, and why
 * the receiver must suspend it. */
typedef struct
{
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  InfPeerId submitter;
  gboolean has_ended;
  InfHostFault fault;
  InfSuspension suspension;
  gboolean has_succeeded; /* only the first host knows that */
} InfJobHeartbeat;

extern const InfRecordType inf_host_fault_type, inf_heartbeat_type;
InfHostFault inf_host_fault_copy (const InfHostFault *fault);
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobHeartbeat, inf_record_unref)

#define INF_LEASE_FOLLOW_MAX_BYTES (512 * 1024)
/* How long a host delays its reply to `lease.follow` if there is nothing new. */
#define INF_LEASE_FOLLOW_WAIT_MS 1000

/* A request for the frames of a lease's spool, from @offset on. */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  guint64 offset;
} InfLeaseFollow;

/**
 * InfLeaseFollowed:
 * @data: whole frames; see inf-spool-frame.h
 * @has_more: whether the spool goes on after @data
 * @is_stopped: whether no process is left, so that the spool is complete
 * @cause: (nullable): why the host ended the lease
 * @fault: the other host whose failure led to @cause, if any
 * @served_ms: the running time so far
 * @is_contended: whether another submitter waits for the host's slots
 * @suspension: why the job is frozen on this host, if it is. A change ends the host's delay
 * @suspended_ms: how long the lease has been frozen or asleep in total
 *
 * The reply to `lease.follow`.
 */
typedef struct
{
  GBytes *data;
  gboolean has_more;
  gboolean is_stopped;
  InfCause *cause;
  InfHostFault fault;
  guint64 served_ms;
  InfNetworkUse network;
  gboolean is_contended;
  InfSuspension suspension;
  guint64 suspended_ms;
} InfLeaseFollowed;

extern const InfRecordType inf_lease_follow_type, inf_lease_followed_type;
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLeaseFollowed, inf_record_unref)

extern const InfRecordType inf_lease_ref_type, inf_job_ref_type, inf_lease_data_type,
    inf_lease_checked_type, inf_lease_pay_type, inf_lease_stop_type, inf_lease_stopped_type,
    inf_lease_progress_type, inf_lease_status_type, inf_lease_usage_type, inf_lease_browse_type,
    inf_lease_terminate_type;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLeaseData, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLeaseStopped, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLeaseProgress, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLeaseUsage, inf_record_unref)
