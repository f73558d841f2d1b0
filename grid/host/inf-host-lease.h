#pragma once

#include "grid/host/collect/inf-lease-checkpoints.h"
#include "grid/host/collect/inf-lease-collector.h"
#include "grid/host/inf-lease-machine.h"
#include "grid/host/lease/inf-host-payments.h"
#include "grid/host/run/inf-lease-heartbeat.h"
#include "grid/host/run/inf-lease-sandbox.h"
#include "grid/lease/inf-lease-protocol.h"

#define INF_TYPE_HOST_LEASE (inf_host_lease_get_type ())
G_DECLARE_FINAL_TYPE (InfHostLease, inf_host_lease, INF, HOST_LEASE, GObject)

/**
 * InfHostLease:
 *
 * The host's side of one lease. It carries out what its #InfLeaseMachine decides. Its parts do the
 * work, and don't know the lease. The submitter's requests are handled in inf-lease-calls.c.
 *
 * Signals:
 * `changed`: the state, the earnings or the size of a stopped lease changed
 * `sandbox-failed`: the sandbox could not start
 */

/* These exist as long as their lease. */
typedef struct
{
  InfJobContext *context;
  InfLeaseFollowers *followers;
  InfHostPayments *payments;
  InfMeterHost *meter; /* owned by @payments */
  InfLeaseFiles *files;
  InfLeaseCheckpoints *checkpoints;
  InfLeaseSandbox *sandbox;
  InfLeaseSpool *spool;
  InfLeaseCollector *collector;
  InfLeaseHeartbeat *heartbeat;
} InfHostLeaseParts;

InfHostLease *inf_host_lease_new (InfJobContext *context, InfLease *lease, const InfTenant *tenant,
                                  const char *submitter_name, const char *array_id,
                                  const char *job_name);
InfHostLease *inf_host_lease_restore (InfJobContext *context, const char *path, GError **error);

const InfHostLeaseParts *inf_host_lease_get_parts (InfHostLease *lease);
const InfTenant *inf_host_lease_get_tenant (InfHostLease *lease);
InfLease *inf_host_lease_get_lease (InfHostLease *lease);
const InfLeaseTerms *inf_host_lease_get_terms (InfHostLease *lease);
InfHostLeaseState inf_host_lease_get_state (InfHostLease *lease);
const char *inf_host_lease_get_array_id (InfHostLease *lease);
gboolean inf_host_lease_runs_tasks (InfHostLease *lease);
gboolean inf_host_lease_has_only_savepoint (InfHostLease *lease);
void inf_host_lease_set_contended (InfHostLease *lease, gboolean is_contended);
gboolean inf_host_lease_is_contended (InfHostLease *lease);
const char *inf_host_lease_get_job_name (InfHostLease *lease);
const char *inf_host_lease_get_submitter_name (InfHostLease *lease);
const char *inf_host_lease_get_program (InfHostLease *lease);
GPtrArray *inf_host_lease_list_hosts (InfHostLease *lease);
double inf_host_lease_get_progress (InfHostLease *lease);
const char *inf_host_lease_get_progress_text (InfHostLease *lease);
void inf_host_lease_set_status (InfHostLease *lease, const InfLeaseStatus *status);
guint64 inf_host_lease_get_earned_ucredits (InfHostLease *lease);
InfCause *inf_host_lease_get_end_cause (InfHostLease *lease);
const InfHostFault *inf_host_lease_get_fault (InfHostLease *lease);
InfNetworkUse inf_host_lease_get_network_use (InfHostLease *lease);
GBytes *inf_host_lease_dup_lookups (InfHostLease *lease);
InfResourceUse inf_host_lease_get_resource_use (InfHostLease *lease);
gboolean inf_host_lease_is_end_confirmed (InfHostLease *lease);
gint64 inf_host_lease_get_since_unix_us (InfHostLease *lease);
gint64 inf_host_lease_get_ended_unix_us (InfHostLease *lease);
gboolean inf_host_lease_is_expendable (InfHostLease *lease);
gint64 inf_host_lease_get_kept_until_unix_us (InfHostLease *lease);
const char *const *inf_host_lease_get_discarded (InfHostLease *lease);
int inf_host_lease_open_folder (InfHostLease *lease);
char *inf_host_lease_dup_job_path (InfHostLease *lease);
guint64 inf_host_lease_get_disk_bytes (InfHostLease *lease);
guint64 inf_host_lease_get_mounted_bytes (InfHostLease *lease);
void inf_host_lease_set_disk_bytes (InfHostLease *lease, guint64 disk_bytes);
gint64 inf_host_lease_get_pid (InfHostLease *lease);
gboolean inf_host_lease_holds_slots (InfHostLease *lease);
void inf_host_lease_submitter_gone (InfHostLease *lease);
gboolean inf_host_lease_is_preemptible (InfHostLease *lease);
gboolean inf_host_lease_charge (InfHostLease *lease, InfQuotas *quotas, gint64 now_us);
void inf_host_lease_suspend (InfHostLease *lease, InfSuspensionReason reason, gint64 until_unix_us);
InfSuspensionReason inf_host_lease_get_own_suspension (InfHostLease *lease);
InfSuspension inf_host_lease_get_suspension (InfHostLease *lease);
gint64 inf_host_lease_get_suspended_us (InfHostLease *lease);
void inf_host_lease_preempt (InfHostLease *lease);
void inf_host_lease_discard (InfHostLease *lease);
void inf_host_lease_exceed_disk_limit (InfHostLease *lease, guint64 limit_bytes);
gboolean inf_host_lease_is_over_disk_limit (InfHostLease *lease);
void inf_host_lease_note_exit (InfHostLease *lease, InfLeaseEventType type);
gboolean inf_host_lease_is_stopping (InfHostLease *lease);
gboolean inf_host_lease_is_in_use (InfHostLease *lease);
gboolean inf_host_lease_is_saved (InfHostLease *lease);
gboolean inf_host_lease_is_active (InfHostLease *lease);
gboolean inf_host_lease_runs_with (InfHostLease *lease, const guint8 *job_id,
                                   const InfPeerId *peer_id);
gboolean inf_host_lease_is_payer (InfHostLease *lease, const InfPeerId *peer_id);
gboolean inf_host_lease_has_tenant (InfHostLease *lease, const InfPeerId *tenant_id);

GBytes *inf_host_lease_read_log (InfHostLease *lease, guint64 offset, gsize max_bytes,
                                 guint64 *ret_start);

void inf_host_lease_handle (InfHostLease *lease, InfLeaseEventType type);
gboolean inf_host_lease_can_extend (InfHostLease *lease);
void inf_host_lease_extend (InfHostLease *lease, gint64 time_limit_us);
void inf_host_lease_note_interruption (InfHostLease *lease, const InfPeerId *caller);
void inf_host_lease_check_free_space (InfHostLease *lease);
void inf_host_lease_note_notice (InfHostLease *lease, const InfPeerId *sender);

void inf_host_lease_withdraw_async (InfHostLease *lease, InfCauseCode code, guint notice_s,
                                    GAsyncReadyCallback callback, gpointer user_data);
void inf_host_lease_end_async (InfHostLease *lease, const InfCause *cause,
                               GAsyncReadyCallback callback, gpointer user_data);
