#pragma once

#include "grid/host/collect/inf-lease-tasks.h"
#include "grid/host/run/inf-lease-internet.h"
#include "grid/host/run/inf-lease-spool.h"
#include "grid/host/stage/inf-lease-files.h"

#define INF_TYPE_LEASE_SANDBOX (inf_lease_sandbox_get_type ())
G_DECLARE_FINAL_TYPE (InfLeaseSandbox, inf_lease_sandbox, INF, LEASE_SANDBOX, GObject)

/**
 * InfLeaseSandbox:
 *
 * A lease's sandbox with its connections: the job's network, the internet proxy, the log, and the
 * spool.
 *
 * Signals:
 * `ended` (InfCause *cause, nullable InfHostFault *fault): the lease must end, because the sandbox
 * has failed or a submitter that must renew its voucher is gone
 */

InfLeaseSandbox *inf_lease_sandbox_new (InfJobContext *context, InfLease *lease,
                                        InfLeaseFiles *files);
void inf_lease_sandbox_allow_internet (InfLeaseSandbox *sandbox, const InfInternetPolicy *policy,
                                       const char *names, const char *submitter_name);
void inf_lease_sandbox_set_forward_reason (InfLeaseSandbox *sandbox, InfForwardReason reason);

void inf_lease_sandbox_claim_gpus (InfLeaseSandbox *sandbox, guint64 min_memory_bytes);
void inf_lease_sandbox_test_gpus_async (InfLeaseSandbox *sandbox, GAsyncReadyCallback callback,
                                        gpointer user_data);
gboolean inf_lease_sandbox_test_gpus_finish (GAsyncResult *result, GError **error);
InfGpuClaim *inf_lease_sandbox_get_gpus (InfLeaseSandbox *sandbox);
gboolean inf_lease_sandbox_has_lost_gpus (InfLeaseSandbox *sandbox);
void inf_lease_sandbox_release_gpus (InfLeaseSandbox *sandbox);

InfSandbox *inf_lease_sandbox_create (InfLeaseSandbox *sandbox, GError **error);
gboolean inf_lease_sandbox_exec (InfLeaseSandbox *sandbox, InfLinkIncoming *incoming,
                                 InfLeaseSpool *spool, InfLeaseTasks *tasks,
                                 GAsyncReadyCallback on_exit, gpointer user_data, GError **error);
void inf_lease_sandbox_terminate_all_async (InfLeaseSandbox *sandbox, guint lost_index,
                                            GAsyncReadyCallback callback, gpointer user_data);
void inf_lease_sandbox_set_controls (InfLeaseSandbox *sandbox, GBytes *controls);
void inf_lease_sandbox_set_frozen (InfLeaseSandbox *self, gboolean is_frozen);
void inf_lease_sandbox_end_slice (InfLeaseSandbox *self);
void inf_lease_sandbox_withhold_status (InfLeaseSandbox *sandbox);
void inf_lease_sandbox_disconnect (InfLeaseSandbox *sandbox);

InfSandbox *inf_lease_sandbox_get_sandbox (InfLeaseSandbox *sandbox);
GCancellable *inf_lease_sandbox_get_cancellable (InfLeaseSandbox *sandbox);
InfLeaseLog *inf_lease_sandbox_get_log (InfLeaseSandbox *sandbox);
gboolean inf_lease_sandbox_is_running_program (InfLeaseSandbox *sandbox);
gboolean inf_lease_sandbox_has_succeeded (InfLeaseSandbox *self);
InfNetworkUse inf_lease_sandbox_get_network_use (InfLeaseSandbox *sandbox);
guint64 inf_lease_sandbox_get_traffic_bytes (InfLeaseSandbox *sandbox);
GBytes *inf_lease_sandbox_dup_lookups (InfLeaseSandbox *self);
InfResourceUse inf_lease_sandbox_get_resource_use (InfLeaseSandbox *sandbox);
guint64 inf_lease_sandbox_get_saved_bytes (InfLeaseSandbox *sandbox);
