#pragma once

#include "grid/host/lease/inf-lease-followers.h"
#include "grid/host/stage/inf-lease-files.h"

/* Hashes the output files of a stopped lease, and keeps them in the store for its followers. */
typedef struct _InfLeaseCollector InfLeaseCollector;

InfLeaseCollector *inf_lease_collector_new (InfJobContext *context, InfLease *lease,
                                            InfLeaseFiles *files, InfLeaseFollowers *followers);
void inf_lease_collector_free (InfLeaseCollector *collector);

void inf_lease_collector_run_async (InfLeaseCollector *collector, const char *const *discarded,
                                    gboolean is_end_confirmed, gboolean is_savepoint,
                                    GAsyncReadyCallback callback, gpointer user_data);
GBytes *inf_lease_collector_run_finish (GAsyncResult *result, GError **error);

void inf_lease_collector_get_progress (InfLeaseCollector *collector, InfLeaseProgress *progress);
void inf_lease_collector_grant (InfLeaseCollector *self);
void inf_lease_collector_cancel (InfLeaseCollector *self);
void inf_lease_collector_cache_outputs (InfLeaseCollector *collector);
gboolean inf_lease_collector_needs_folder (InfLeaseCollector *collector);
gboolean inf_lease_collector_is_running (InfLeaseCollector *collector);
gint64 inf_lease_collector_get_listed_us (InfLeaseCollector *collector);
gint64 inf_lease_collector_get_served_us (InfLeaseCollector *collector);
