#pragma once

#include "grid/inf-job-context.h"
#include "grid/lease/inf-lease-protocol.h"
#include "grid/lease/inf-lease.h"
#include "grid/submit/job/inf-job-event.h"

#include <gio/gio.h>

#define INF_TYPE_LEASE_CLIENT (inf_lease_client_get_type ())
G_DECLARE_FINAL_TYPE (InfLeaseClient, inf_lease_client, INF, LEASE_CLIENT, GObject)

/**
 * InfLeaseClient:
 *
 * The submitter's side of one lease. Its steps are request, prepare, check, pay, stop, collect and
 * close, in that order.
 *
 * Signals:
 * `progress`: a file transfer has advanced; see inf_lease_client_get_progress()
 * `usage` (const InfLeaseUsage *usage): the host replied to inf_lease_client_send_status(), or
 * the call failed and the values are unknown
 * `replied` (const InfRpcMethod *method, gpointer request, gpointer reply): a call of
 * inf_lease_client_rpc_async() has succeeded, and its caller is about to get the reply
 * `awaits-keeper`: returns whether a standby may have the lease's results
 * `refuses-outputs` (InfTree *files): returns whether there is no space for these
 * `payment-failed` (char *reason): a voucher cannot be recorded, so the job must end
 */

InfLeaseClient *inf_lease_client_new (InfJobContext *context, const InfPublicKey *host_key,
                                      const char *host_name);
InfLeaseClient *inf_lease_client_new_held (InfJobContext *context, const InfPublicKey *host_key,
                                           const char *host_name, InfLease *lease,
                                           guint64 signed_ucredits);

void inf_lease_client_set_foreign (InfLeaseClient *client, GBytes *ticket);
void inf_lease_client_set_keeper (InfLeaseClient *client, const InfPeerId *keeper);
const InfPeerId *inf_lease_client_get_source_id (InfLeaseClient *client);
void inf_lease_client_rpc_async (InfLeaseClient *client, const InfRpcMethod *method,
                                 gconstpointer request, guint extra_timeout_ms,
                                 GCancellable *cancellable, GAsyncReadyCallback callback,
                                 gpointer user_data);

const InfPeerId *inf_lease_client_get_host_id (InfLeaseClient *client);
const InfPublicKey *inf_lease_client_get_host_key (InfLeaseClient *client);
const char *inf_lease_client_get_host_name (InfLeaseClient *client);
InfLease *inf_lease_client_get_lease (InfLeaseClient *client);

const InfLeaseProgress *inf_lease_client_get_progress (InfLeaseClient *client);
void inf_lease_client_reset_progress (InfLeaseClient *client);

void inf_lease_client_request_async (InfLeaseClient *client, InfLeaseRequest *request,
                                     GCancellable *cancellable, GAsyncReadyCallback callback,
                                     gpointer user_data);
gboolean inf_lease_client_call_finish (InfLeaseClient *client, GAsyncResult *result,
                                       GError **error);

void inf_lease_client_set_duration_async (InfLeaseClient *client, gint64 duration_us,
                                          GCancellable *cancellable, GAsyncReadyCallback callback,
                                          gpointer user_data);

void inf_lease_client_prepare_async (InfLeaseClient *client, const InfLeasePrepare *prepare,
                                     GCancellable *cancellable, GAsyncReadyCallback callback,
                                     gpointer user_data);

void inf_lease_client_check_async (InfLeaseClient *client, GCancellable *cancellable,
                                   GAsyncReadyCallback callback, gpointer user_data);
const InfLeaseChecked *inf_lease_client_check_finish (InfLeaseClient *client, GAsyncResult *result,
                                                      GError **error);

void inf_lease_client_terminate_async (InfLeaseClient *client, gboolean has_lost_host,
                                       GCancellable *cancellable, GAsyncReadyCallback callback,
                                       gpointer user_data);

void inf_lease_client_start_paying (InfLeaseClient *client, gint64 funded_us, gint64 now_us);
void inf_lease_client_extend_payment (InfLeaseClient *client, gint64 funded_us);
void inf_lease_client_note_followed (InfLeaseClient *client, const InfLeaseFollowed *reply);
gboolean inf_lease_client_take_suspension (InfLeaseClient *client, InfSuspensionStatus *ret_report);
InfNetworkUse inf_lease_client_get_network_use (InfLeaseClient *client);
InfResourceUse inf_lease_client_get_resource_use (InfLeaseClient *client);
gint64 inf_lease_client_get_served_us (InfLeaseClient *client);
gboolean inf_lease_client_is_prepaid (InfLeaseClient *client);
void inf_lease_client_stop_paying (InfLeaseClient *client);
void inf_lease_client_show_spent (InfLeaseClient *client, guint64 spent_ucredits);
guint64 inf_lease_client_get_spent_ucredits (InfLeaseClient *client);
void inf_lease_client_send_status (InfLeaseClient *client, double progress, const char *text,
                                   GBytes *controls);

void inf_lease_client_stop_async (InfLeaseClient *client, const char *reason,
                                  gint64 extra_timeout_us, GAsyncReadyCallback callback,
                                  gpointer user_data);
void inf_lease_client_send_keepalive (InfLeaseClient *client);
gboolean inf_lease_client_is_unpaid (InfLeaseClient *client);
gint64 inf_lease_client_get_seen_unix_us (InfLeaseClient *client);
gint64 inf_lease_client_get_outage_us (InfLeaseClient *client);
gboolean inf_lease_client_is_stopped (InfLeaseClient *client);
const InfHostFault *inf_lease_client_get_fault (InfLeaseClient *client);
GBytes *inf_lease_client_get_savepoint (GAsyncResult *result);
gboolean inf_lease_client_has_caught_up (InfLeaseClient *client);
gboolean inf_lease_client_is_contended (InfLeaseClient *client);

void inf_lease_client_collect_async (InfLeaseClient *client, const InfRun *run,
                                     GPtrArray *all_clients, GCancellable *cancellable,
                                     GAsyncReadyCallback callback, gpointer user_data);
InfFileList *inf_lease_client_collect_finish (InfLeaseClient *client, GAsyncResult *result,
                                              GError **error);

void inf_lease_client_read_async (InfLeaseClient *client, const char *path, guint64 offset,
                                  GCancellable *cancellable, GAsyncReadyCallback callback,
                                  gpointer user_data);
void inf_lease_client_read_lookups_async (InfLeaseClient *client, GCancellable *cancellable,
                                          GAsyncReadyCallback callback, gpointer user_data);
GBytes *inf_lease_client_read_finish (InfLeaseClient *client, GAsyncResult *result, GError **error);

GBytes *inf_lease_client_get_statement (InfLeaseClient *client);

void inf_lease_client_close_async (InfLeaseClient *client, GAsyncReadyCallback callback,
                                   gpointer user_data);
gboolean inf_lease_client_close_finish (InfLeaseClient *client, GAsyncResult *result,
                                        guint64 *ret_paid_ucredits, GError **error);
void inf_lease_client_decline (InfLeaseClient *client);
void inf_lease_client_release (const InfJobContext *context, const InfPeerId *host,
                               const guint8 id[INF_LEASE_ID_SIZE_BYTES]);
void inf_lease_client_release_unknown (const InfJobContext *context, const InfPeerId *host,
                                       const guint8 job_id[INF_JOB_ID_SIZE_BYTES]);
gboolean inf_lease_client_close_locally (InfLeaseClient *client, guint64 *ret_paid_ucredits,
                                         GError **error);
