#pragma once

#include "discovery/identity/inf-peer-id.h"
#include "grid/job/inf-job-host.h"

#include <glib.h>

/**
 * InfLeaseChecked:
 * @unreachable: (nullable): a participant of the job that the host cannot reach; %NULL if it
 *   reaches all
 * @reason: (nullable): the error message for @unreachable
 *
 * The reply to `lease.check` from a host whose sandbox is running.
 */
typedef struct
{
  InfPeerId *unreachable;
  char *reason;
} InfLeaseChecked;

void inf_lease_checked_clear (InfLeaseChecked *checked);
GBytes *inf_lease_checked_encode (const InfLeaseChecked *checked);
gboolean inf_lease_checked_decode (InfLeaseChecked *checked, GBytes *bytes, GError **error);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfLeaseChecked, inf_lease_checked_clear)

#define INF_LEASE_MAX_PAYLOAD_BYTES 65536
#define INF_LEASE_MAX_REASON_BYTES 1024

/**
 * InfLeasePayload:
 * @payload: a signed partial payment (voucher) or final payment (settlement); see inf-voucher.h
 *
 * The body of `lease.pay` and `lease.close`.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  GBytes *payload;
} InfLeasePayload;

/**
 * InfLeasePaid:
 * @accepted_ucredits: the highest total amount for which the host has a valid signed promise to pay
 *   (voucher)
 * @paid_for_us: the remaining paid time by the host's clock, or 0
 *
 * The reply to `lease.pay`.
 */
typedef struct
{
  guint64 accepted_ucredits;
  gint64 paid_for_us;
} InfLeasePaid;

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
 * @bill: the signed bill; empty if the host never received a payment
 * @reason: (nullable): why the host ended the lease; %NULL if the submitter ended it
 *
 * The reply to `lease.stop`.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  GBytes *bill;
  char *reason;
} InfLeaseStopped;

/**
 * InfLeaseProgress:
 * @done_bytes: bytes of the lease's files that the host has downloaded or hashed so far
 * @size_bytes: the total; 0 while the host is neither downloading nor hashing
 * @rate: bytes per second
 *
 * The reply to %INF_METHOD_LEASE_PROGRESS. It shows the submitter that a slow request is still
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
 *
 * The body of `job.status`, which the submitter sends to each host once a second while the program
 * runs. Only the submitter sees the output of all ranks.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  double progress;
  char *text;
} InfLeaseStatus;

/**
 * InfLeaseUsage:
 * @cpu_milli: the number of cores in use, times 1000; -1 if unknown
 * @memory_bytes: the memory in use; -1 if unknown
 *
 * The reply to `job.status`: the resources that the lease's processes use.
 */
typedef struct
{
  gint64 cpu_milli;
  gint64 memory_bytes;
} InfLeaseUsage;

/* The most bytes of a file that one `lease.browse` request returns. */
#define INF_LEASE_BROWSE_MAX_BYTES (1024 * 1024)

/**
 * InfLeaseBrowse:
 * @path: a job path, or "" to list the files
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

void inf_lease_payload_init (InfLeasePayload *payload);
void inf_lease_payload_clear (InfLeasePayload *payload);
GBytes *inf_lease_payload_encode (const InfLeasePayload *payload, guint8 kind);
gboolean inf_lease_payload_decode (InfLeasePayload *payload, GBytes *bytes, guint8 kind,
                                   GError **error);

GBytes *inf_lease_paid_encode (const InfLeasePaid *paid);
gboolean inf_lease_paid_decode (InfLeasePaid *paid, GBytes *bytes, GError **error);

GBytes *inf_lease_progress_encode (const InfLeaseProgress *progress);
gboolean inf_lease_progress_decode (InfLeaseProgress *progress, GBytes *bytes, GError **error);

void inf_lease_status_clear (InfLeaseStatus *status);
GBytes *inf_lease_status_encode (const InfLeaseStatus *status);
gboolean inf_lease_status_decode (InfLeaseStatus *status, GBytes *bytes, GError **error);

GBytes *inf_lease_usage_encode (const InfLeaseUsage *usage);
gboolean inf_lease_usage_decode (InfLeaseUsage *usage, GBytes *bytes, GError **error);

void inf_lease_stop_init (InfLeaseStop *stop);
void inf_lease_stop_clear (InfLeaseStop *stop);
GBytes *inf_lease_stop_encode (const InfLeaseStop *stop);
gboolean inf_lease_stop_decode (InfLeaseStop *stop, GBytes *bytes, GError **error);

void inf_lease_stopped_init (InfLeaseStopped *stopped);
void inf_lease_stopped_clear (InfLeaseStopped *stopped);
GBytes *inf_lease_stopped_encode (const InfLeaseStopped *stopped);
gboolean inf_lease_stopped_decode (InfLeaseStopped *stopped, GBytes *bytes, GError **error);

GBytes *inf_lease_ref_encode (const guint8 lease_id[INF_LEASE_ID_SIZE_BYTES], guint8 kind);
gboolean inf_lease_ref_decode (guint8 ret_lease_id[INF_LEASE_ID_SIZE_BYTES], GBytes *bytes,
                               guint8 kind, GError **error);

void inf_lease_browse_clear (InfLeaseBrowse *browse);
GBytes *inf_lease_browse_encode (const InfLeaseBrowse *browse);
gboolean inf_lease_browse_decode (InfLeaseBrowse *browse, GBytes *bytes, GError **error);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfLeaseBrowse, inf_lease_browse_clear)
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfLeasePayload, inf_lease_payload_clear)
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfLeaseStatus, inf_lease_status_clear)
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfLeaseStop, inf_lease_stop_clear)
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfLeaseStopped, inf_lease_stopped_clear)
