#pragma once

#include "grid/host/inf-software-download.h"
#include "grid/inf-job-context.h"
#include "common/host/inf-internet-policy.h"
#include "grid/lease/inf-lease-protocol.h"
#include "grid/lease/inf-lease.h"

#include <gio/gio.h>

/**
 * InfHostLeaseState:
 * @INF_HOST_LEASE_SIGNED: slots are reserved, but no files have arrived
 * @INF_HOST_LEASE_STAGING: the software and the input files are being downloaded
 * @INF_HOST_LEASE_READY: the files are in place; `lease.check` then starts the sandbox
 * @INF_HOST_LEASE_RUNNING: the job's command or the step server has been started
 * @INF_HOST_LEASE_STOPPED: all processes have ended; the submitter can fetch the outputs and the
 *   bill
 * @INF_HOST_LEASE_CLOSED: the lease is settled or abandoned, and can be freed
 */
typedef enum
{
  INF_HOST_LEASE_SIGNED,
  INF_HOST_LEASE_STAGING,
  INF_HOST_LEASE_READY,
  INF_HOST_LEASE_RUNNING,
  INF_HOST_LEASE_STOPPED,
  INF_HOST_LEASE_CLOSED,
} InfHostLeaseState;

#define INF_TYPE_HOST_LEASE (inf_host_lease_get_type ())
G_DECLARE_FINAL_TYPE (InfHostLease, inf_host_lease, INF, HOST_LEASE, GObject)

/**
 * InfHostLease:
 *
 * The host's side of one lease. Each request handler takes ownership of its #InfRpcCall and
 * replies to it.
 *
 * Signals:
 * `changed`: the state or the earnings changed
 * `inputs-fetched` (#InfFetchedInputs): emitted before the inputs move from the store to the job
 * directory
 */

InfHostLease *inf_host_lease_new (InfJobContext *context, InfLease *lease, InfEndpoint *submitter,
                                  const char *submitter_name);

void inf_host_lease_set_internet (InfHostLease *lease, const char *names,
                                  const InfInternetPolicy *policy);

InfLease *inf_host_lease_get_lease (InfHostLease *lease);
InfHostLeaseState inf_host_lease_get_state (InfHostLease *lease);
const char *inf_host_lease_get_submitter_name (InfHostLease *lease);
const char *inf_host_lease_get_program (InfHostLease *lease);
GPtrArray *inf_host_lease_list_hosts (InfHostLease *lease);
double inf_host_lease_get_progress (InfHostLease *lease);
const char *inf_host_lease_get_progress_text (InfHostLease *lease);
void inf_host_lease_set_status (InfHostLease *lease, const InfLeaseStatus *status);
guint64 inf_host_lease_get_earned_ucredits (InfHostLease *lease);
const char *inf_host_lease_get_end_reason (InfHostLease *lease);
gint64 inf_host_lease_get_since_unix_us (InfHostLease *lease);
gint64 inf_host_lease_get_ended_unix_us (InfHostLease *lease);
char *inf_host_lease_dup_job_path (InfHostLease *lease);
guint64 inf_host_lease_get_disk_bytes (InfHostLease *lease);
void inf_host_lease_set_disk_bytes (InfHostLease *lease, guint64 disk_bytes);
gint64 inf_host_lease_get_pid (InfHostLease *lease);
gboolean inf_host_lease_holds_slots (InfHostLease *lease);
void inf_host_lease_submitter_gone (InfHostLease *lease);
gboolean inf_host_lease_is_collecting (InfHostLease *lease);
gboolean inf_host_lease_runs_with (InfHostLease *lease, const guint8 *job_id,
                                   const InfPeerId *peer_id);
gboolean inf_host_lease_is_submitter (InfHostLease *lease, const InfPeerId *peer_id);

GBytes *inf_host_lease_read_log (InfHostLease *lease, guint64 offset, gsize max_bytes,
                                 guint64 *ret_start);

void inf_host_lease_withdraw_async (InfHostLease *lease, const char *reason, guint notice_s,
                                    GAsyncReadyCallback callback, gpointer user_data);
void inf_host_lease_prepare (InfHostLease *lease, InfRpcCall *call, const InfSoftwareLimits *limits,
                             InfSoftwareDownload *leader);
void inf_host_lease_check (InfHostLease *lease, InfRpcCall *call);
void inf_host_lease_exec (InfHostLease *lease, InfLinkIncoming *incoming);
void inf_host_lease_pay (InfHostLease *lease, InfRpcCall *call, GBytes *voucher);
void inf_host_lease_handle_notice (InfHostLease *lease, InfRpcCall *call);
void inf_host_lease_terminate (InfHostLease *lease, InfRpcCall *call);
void inf_host_lease_stop (InfHostLease *lease, InfRpcCall *call);
void inf_host_lease_outputs (InfHostLease *lease, InfRpcCall *call);
void inf_host_lease_browse (InfHostLease *lease, InfRpcCall *call, const InfLeaseBrowse *browse);
void inf_host_lease_report_progress (InfHostLease *lease, InfRpcCall *call);
void inf_host_lease_close (InfHostLease *lease, InfRpcCall *call, GBytes *settlement);

void inf_host_lease_end_async (InfHostLease *lease, const char *reason,
                               GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_host_lease_end_finish (InfHostLease *lease, GAsyncResult *result, GError **error);

const char *inf_host_lease_state_to_text (InfHostLeaseState state);
