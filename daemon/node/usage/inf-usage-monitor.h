#pragma once

#include "daemon/node/usage/inf-hosted-jobs.h"
#include "grid/credits/inf-ledger.h"
#include "grid/host/inf-host-service.h"

#include <glib.h>

/**
 * InfUsageMonitor:
 *
 * Samples the CPU and memory use of the machine and of hosted jobs, and the earnings. It samples
 * once a minute for the history, and once a second while a client is subscribed. It also
 * reports the use of each running lease to its submitter.
 */
typedef struct _InfUsageMonitor InfUsageMonitor;

/**
 * InfUsageMonitorFunc:
 *
 * Called once a second with the newest sample.
 */
typedef void (*InfUsageMonitorFunc) (const InfSample *sample, gpointer user_data);

InfUsageMonitor *inf_usage_monitor_new (const char *state_dir, GError **error);
void inf_usage_monitor_free (InfUsageMonitor *resources);

void inf_usage_monitor_set_host (InfUsageMonitor *resources, InfHostService *host);
void inf_usage_monitor_set_ledger (InfUsageMonitor *resources, InfLedger *ledger);
void inf_usage_monitor_start (InfUsageMonitor *resources);
void inf_usage_monitor_set_live (InfUsageMonitor *resources, InfUsageMonitorFunc func,
                                 gpointer user_data);

void inf_usage_monitor_measure_async (InfUsageMonitor *resources, GCancellable *cancellable,
                                      GAsyncReadyCallback callback, gpointer user_data);
guint64 inf_usage_monitor_get_own_ticks (InfUsageMonitor *resources);
InfLeaseUsage inf_usage_monitor_measure_lease (InfUsageMonitor *resources, InfHostLease *lease);
guint64 inf_usage_monitor_get_earned_today (InfUsageMonitor *resources);
GArray *inf_usage_monitor_list_earnings (InfUsageMonitor *resources, guint n_days, GError **error);
GArray *inf_usage_monitor_list_samples (InfUsageMonitor *resources, gint64 since_unix_us,
                                        guint step_s, GError **error);
InfHistory *inf_usage_monitor_get_history (InfUsageMonitor *resources);
InfHostedJobs *inf_usage_monitor_get_jobs (InfUsageMonitor *resources);
