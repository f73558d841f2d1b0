#pragma once

#include "grid/host/inf-host-lease.h"
#include "grid/host/inf-host-policy.h"

#include <gio/gio.h>

#define INF_TYPE_HOST_SERVICE (inf_host_service_get_type ())
G_DECLARE_FINAL_TYPE (InfHostService, inf_host_service, INF, HOST_SERVICE, GObject)

/**
 * InfHostService:
 *
 * Grants leases according to the owner's policy and handles all requests about them.
 *
 * Signals:
 * `lease-changed` (InfHostLease *lease)
 * `capacity-changed`: slots were taken or released
 */

InfHostService *inf_host_service_new (InfJobContext *context);
gboolean inf_host_service_delete_saved (const char *state_dir, GError **error);

void inf_host_service_set_policy (InfHostService *service, const InfHostPolicy *policy);
void inf_host_service_set_machine (InfHostService *service, const char *arch,
                                   const char *open_mpi_version, const char *const *offers,
                                   gboolean can_overlay, const char *blocked_reason);
/**
 * InfLeaseApprovalFunc:
 * @call: if the callback returns %FALSE, it takes ownership and must later refuse the call or pass
 *   it to inf_host_service_serve_request()
 * @request: already accepted by the policy
 * @can_wait: whether the submitter waits for the owner's decision
 *
 * Returns: whether the lease may be signed now
 */
typedef gboolean (*InfLeaseApprovalFunc) (InfRpcCall *call, const InfLeaseRequest *request,
                                          const char *submitter_name, gboolean can_wait,
                                          gpointer user_data);

void inf_host_service_set_approval_func (InfHostService *service, InfLeaseApprovalFunc func,
                                         gpointer user_data);
void inf_host_service_serve_request (InfHostService *service, InfRpcCall *call);

/**
 * InfLeaseUsageFunc:
 * @call: (transfer full): a `job.status` request, to be answered with the #InfLeaseUsage of @lease
 */
typedef void (*InfLeaseUsageFunc) (InfHostLease *lease, InfRpcCall *call, gpointer user_data);

void inf_host_service_set_usage_func (InfHostService *service, InfLeaseUsageFunc func,
                                      gpointer user_data);
void inf_host_service_set_draining (InfHostService *service, gboolean is_draining);

guint inf_host_service_get_slots_used (InfHostService *service);
GPtrArray *inf_host_service_list (InfHostService *service);
InfHostLease *inf_host_service_lookup (InfHostService *service, const guint8 *lease_id);

guint inf_host_service_count_active (InfHostService *service);
gboolean inf_host_service_is_idle (InfHostService *service);
void inf_host_service_end_all_async (InfHostService *service, const char *reason,
                                     GAsyncReadyCallback callback, gpointer user_data);
void inf_host_service_shutdown_async (InfHostService *service, const char *reason, guint timeout_ms,
                                      GAsyncReadyCallback callback, gpointer user_data);
