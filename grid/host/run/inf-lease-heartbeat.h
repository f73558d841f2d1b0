#pragma once

#include "grid/host/stage/inf-lease-files.h"
#include "grid/lease/inf-lease-protocol.h"

/* Lets the hosts of a job notice its end, its suspension, or the loss of one of them, without the
 * submitter. */
typedef struct _InfLeaseHeartbeat InfLeaseHeartbeat;

/**
 * InfJobEndedFunc:
 * @fault: (nullable): the other host that failed; %NULL if the job has ended normally
 */
typedef void (*InfJobEndedFunc) (const InfHostFault *fault, gpointer user_data);

/* Called when inf_lease_heartbeat_get_suspension() names another host or reason. */
typedef void (*InfJobSuspendedFunc) (gpointer user_data);

InfLeaseHeartbeat *inf_lease_heartbeat_new (InfJobContext *context, InfLease *lease,
                                            InfLeaseFiles *files, InfJobEndedFunc on_ended,
                                            InfJobSuspendedFunc on_suspended, gpointer user_data);
void inf_lease_heartbeat_free (InfLeaseHeartbeat *heartbeat);

void inf_lease_heartbeat_start (InfLeaseHeartbeat *heartbeat);
void inf_lease_heartbeat_set_suspension (InfLeaseHeartbeat *heartbeat, InfSuspensionReason reason,
                                         gint64 until_unix_us);
InfSuspension inf_lease_heartbeat_get_suspension (InfLeaseHeartbeat *heartbeat, guint except_index);
void inf_lease_heartbeat_check_links (InfLeaseHeartbeat *heartbeat);
void inf_lease_heartbeat_stop (InfLeaseHeartbeat *heartbeat, const InfHostFault *fault,
                               gboolean has_succeeded);
gboolean inf_lease_heartbeat_has_succeeded (InfLeaseHeartbeat *self);
gboolean inf_lease_heartbeat_is_overdue (InfLeaseHeartbeat *self);
gboolean inf_lease_heartbeat_is_end_confirmed (InfLeaseHeartbeat *heartbeat);
void inf_lease_heartbeat_serve (InfLeaseHeartbeat *heartbeat, InfRpcCall *call);
