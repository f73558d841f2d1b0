#include "grid/lease/inf-lease-control.h"

#include "grid/lease/inf-price.h"
#include "grid/runtime/mpi/inf-batch-protocol.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"
#include "libinfinity/views/inf-progress-line.h"

#define MAX_REASON_BYTES 1024
#define MAX_DATA_BYTES (4 * 1024 * 1024) /* the limit of a link */
/* No host reaches these limits. They keep sums over all hosts from overflowing. */
#define MAX_CPU_MILLI ((gint64)1000 << 16)
#define MAX_MEMORY_BYTES ((gint64)1 << 50)
#define MAX_NETWORK_BYTES_S ((gint64)1 << 42)

static const InfField ref_fields[] = {
  { "lease-id", INF_FIXED_BYTES (InfLeaseRef, lease_id) },
};
const InfRecordType inf_lease_ref_type
    = { "lease reference", INF_FIELDS (InfLeaseRef, ref_fields) };

static const InfField job_ref_fields[] = {
  { "job-id", INF_FIXED_BYTES (InfJobRef, job_id) },
};
const InfRecordType inf_job_ref_type = { "job reference", INF_FIELDS (InfJobRef, job_ref_fields) };

static const InfField data_fields[] = {
  { "data", INF_BYTES (InfLeaseData, data) },
};
const InfRecordType inf_lease_data_type
    = { "lease reply", INF_FIELDS (InfLeaseData, data_fields), .max_size_bytes = MAX_DATA_BYTES };

static const InfField checked_fields[] = {
  { "has-unreachable", INF_BOOLEAN (InfLeaseChecked, has_unreachable) },
  { "unreachable", INF_FIXED_BYTES (InfLeaseChecked, unreachable) },
  { "reason", INF_STRING (InfLeaseChecked, reason), .max = 500, .flags = INF_FIELD_SANITIZED },
};
const InfRecordType inf_lease_checked_type
    = { "lease check reply", INF_FIELDS (InfLeaseChecked, checked_fields) };

static const InfField pay_fields[] = {
  { "lease-id", INF_FIXED_BYTES (InfLeasePayload, lease_id) },
  { "payload", INF_BYTES (InfLeasePayload, payload) },
  { "funded-ms", INF_UINT64 (InfLeasePayload, funded_ms), .max = INF_SERVED_MS_MAX },
};
const InfRecordType inf_lease_pay_type
    = { "lease payment", INF_FIELDS (InfLeasePayload, pay_fields) };

static const InfField fault_fields[] = {
  { "host-index", INF_UINT32 (InfHostFault, host_index) },
  { "lost", INF_BOOLEAN (InfHostFault, is_lost) },
  { "over-limit", INF_BOOLEAN (InfHostFault, is_over_limit) },
  { "reason", INF_HOST_CAUSE_TEXT (InfHostFault, cause) },
  { "reclaimed", INF_BOOLEAN (InfHostFault, is_reclaimed), .flags = INF_FIELD_OPTIONAL },
};
const InfRecordType inf_host_fault_type = { "host fault", INF_FIELDS (InfHostFault, fault_fields) };

/* Returns: a copy of @fault, whose cause the caller releases */
InfHostFault
inf_host_fault_copy (const InfHostFault *fault)
{
  InfHostFault copy = *fault;

  copy.cause = inf_cause_copy (fault->cause);
  return copy;
}

static const InfField heartbeat_fields[] = {
  { "job-id", INF_FIXED_BYTES (InfJobHeartbeat, job_id) },
  { "submitter", INF_FIXED_BYTES (InfJobHeartbeat, submitter) },
  { "ended", INF_BOOLEAN (InfJobHeartbeat, has_ended) },
  { "fault", INF_RECORD (InfJobHeartbeat, fault, inf_host_fault_type) },
  { "suspension", INF_RECORD (InfJobHeartbeat, suspension, inf_suspension_type) },
  { "succeeded", INF_BOOLEAN (InfJobHeartbeat, has_succeeded) },
};
const InfRecordType inf_heartbeat_type
    = { "job heartbeat", INF_FIELDS (InfJobHeartbeat, heartbeat_fields) };

static const InfField follow_fields[] = {
  { "lease-id", INF_FIXED_BYTES (InfLeaseFollow, lease_id) },
  { "offset", INF_UINT64 (InfLeaseFollow, offset), .max = G_MAXINT64 },
};
const InfRecordType inf_lease_follow_type
    = { "lease follow request", INF_FIELDS (InfLeaseFollow, follow_fields) };

static const InfField followed_fields[] = {
  { "data", INF_BYTES (InfLeaseFollowed, data) },
  { "has-more", INF_BOOLEAN (InfLeaseFollowed, has_more) },
  { "stopped", INF_BOOLEAN (InfLeaseFollowed, is_stopped) },
  { "reason", INF_HOST_CAUSE_TEXT (InfLeaseFollowed, cause) },
  { "fault", INF_RECORD (InfLeaseFollowed, fault, inf_host_fault_type) },
  { "served-ms", INF_UINT64 (InfLeaseFollowed, served_ms) },
  { "network", INF_RECORD (InfLeaseFollowed, network, inf_network_use_type) },
  { "contended", INF_BOOLEAN (InfLeaseFollowed, is_contended) },
  { "suspension", INF_RECORD (InfLeaseFollowed, suspension, inf_suspension_type) },
  { "suspended-ms", INF_UINT64 (InfLeaseFollowed, suspended_ms), .max = INF_SERVED_MS_MAX },
};
const InfRecordType inf_lease_followed_type
    = { "lease follow reply", INF_FIELDS (InfLeaseFollowed, followed_fields),
        .max_size_bytes = 2 * INF_LEASE_FOLLOW_MAX_BYTES };

static const InfField terminate_fields[] = {
  { "lease-id", INF_FIXED_BYTES (InfLeaseTerminate, lease_id) },
  { "lost-host", INF_BOOLEAN (InfLeaseTerminate, has_lost_host) },
};
const InfRecordType inf_lease_terminate_type
    = { "lease terminate request", INF_FIELDS (InfLeaseTerminate, terminate_fields) };

static const InfField stop_fields[] = {
  { "lease-id", INF_FIXED_BYTES (InfLeaseStop, lease_id) },
  { "reason", INF_STRING (InfLeaseStop, reason), .max = MAX_REASON_BYTES,
    .flags = INF_FIELD_SANITIZED },
};
const InfRecordType inf_lease_stop_type
    = { "lease stop request", INF_FIELDS (InfLeaseStop, stop_fields) };

static const InfField stopped_fields[] = {
  { "bill", INF_BYTES (InfLeaseStopped, bill), .flags = INF_FIELD_NULLABLE },
  { "over-limit", INF_BOOLEAN (InfLeaseStopped, is_over_limit) },
  { "reason", INF_HOST_CAUSE_TEXT (InfLeaseStopped, cause) },
  { "network", INF_RECORD (InfLeaseStopped, network, inf_network_use_type) },
  { "resources", INF_RECORD (InfLeaseStopped, resources, inf_resource_use_type),
    .flags = INF_FIELD_OPTIONAL },
  { "reclaimed", INF_BOOLEAN (InfLeaseStopped, is_reclaimed), .flags = INF_FIELD_OPTIONAL },
};
const InfRecordType inf_lease_stopped_type
    = { "lease stop reply", INF_FIELDS (InfLeaseStopped, stopped_fields) };

static gboolean
check_progress (gpointer record, GError **error)
{
  const InfLeaseProgress *progress = record;

  if (progress->done_bytes > progress->size_bytes)
    return inf_field_reject (error, "more bytes are done than the total");
  return TRUE;
}

static const InfField progress_fields[] = {
  { "done-bytes", INF_UINT64 (InfLeaseProgress, done_bytes) },
  { "size-bytes", INF_UINT64 (InfLeaseProgress, size_bytes), .max = G_MAXINT64 },
  { "rate", INF_UINT64 (InfLeaseProgress, rate), .max = G_MAXINT64 },
};
const InfRecordType inf_lease_progress_type
    = { "transfer progress", INF_FIELDS (InfLeaseProgress, progress_fields),
        .check = check_progress };

static gboolean
check_status (gpointer record, GError **error)
{
  InfLeaseStatus *status = record;

  if (status->progress < 0)
    status->progress = -1;
  return TRUE;
}

static const InfField status_fields[] = {
  { "lease-id", INF_FIXED_BYTES (InfLeaseStatus, lease_id) },
  { "progress", INF_DOUBLE (InfLeaseStatus, progress), .min = -1, .max = 1 },
  { "text", INF_STRING (InfLeaseStatus, text), .max = INF_PROGRESS_TEXT_MAX_BYTES,
    .flags = INF_FIELD_SANITIZED },
  { "controls", INF_BYTES (InfLeaseStatus, controls), .max = INF_BATCH_MAX_CONTROLS_BYTES,
    .flags = INF_FIELD_NULLABLE },
};
const InfRecordType inf_lease_status_type
    = { "lease status", INF_FIELDS (InfLeaseStatus, status_fields), .check = check_status };

static const InfField usage_fields[] = {
  { "cpu-milli", INF_INT64 (InfLeaseUsage, cpu_milli), .min = -1, .max = MAX_CPU_MILLI },
  { "memory-bytes", INF_INT64 (InfLeaseUsage, memory_bytes), .min = -1, .max = MAX_MEMORY_BYTES },
  { "network-rate", INF_INT64 (InfLeaseUsage, network_bytes_s), .min = -1,
    .max = MAX_NETWORK_BYTES_S },
};
const InfRecordType inf_lease_usage_type
    = { "lease usage", INF_FIELDS (InfLeaseUsage, usage_fields) };

static const InfField browse_fields[] = {
  { "lease-id", INF_FIXED_BYTES (InfLeaseBrowse, lease_id) },
  { "path", INF_STRING (InfLeaseBrowse, path), .is_valid = inf_job_path_is_safe,
    .flags = INF_FIELD_NULLABLE },
  { "offset", INF_UINT64 (InfLeaseBrowse, offset), .max = G_MAXINT64 },
};
const InfRecordType inf_lease_browse_type
    = { "lease browse request", INF_FIELDS (InfLeaseBrowse, browse_fields) };
