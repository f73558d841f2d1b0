#pragma once

#include "grid/host/lease/inf-host-admission.h"

#define INF_TYPE_HOST_SERVICE (inf_host_service_get_type ())
G_DECLARE_FINAL_TYPE (InfHostService, inf_host_service, INF, HOST_SERVICE, GObject)

/**
 * InfLeaseUsageFunc:
 * @call: (transfer full): a `job.status` request, to be answered with the #InfLeaseUsage of @lease
 */
typedef void (*InfLeaseUsageFunc) (InfHostLease *lease, InfRpcCall *call, gpointer user_data);

/* A node's role as a host. It passes each request to the lease that it concerns, if the sender is
 * entitled to make it. */
struct _InfHostService
{
  GObject parent;

  InfLeaseTable *leases;
  InfHostAdmission *admission;
  InfGpuPool *gpus; /* the context's */

  /*< private >*/
  InfLeaseUsageFunc report_usage; /* NULL if leases are not measured */
  gpointer report_usage_data;
};

InfHostService *inf_host_service_new (InfJobContext *context);
void inf_host_service_set_usage_func (InfHostService *service, InfLeaseUsageFunc func,
                                      gpointer user_data);
void inf_host_service_end_all_async (InfHostService *service, InfCauseCode code,
                                     GAsyncReadyCallback callback, gpointer user_data);
void inf_host_service_shutdown_async (InfHostService *service, InfCauseCode code, guint timeout_ms,
                                      GAsyncReadyCallback callback, gpointer user_data);
