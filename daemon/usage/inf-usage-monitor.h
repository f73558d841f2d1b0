#pragma once

#include "daemon/usage/inf-history.h"
#include "grid/host/inf-lender.h"
#include "grid/ledger/inf-ledger.h"

#include <glib.h>

/**
 * InfUsageMonitor:
 *
 * Watches what this machine and the jobs of others on it use, and what they bring: once a minute
 * for the history, and once a second while somebody looks on.
 */
typedef struct _InfUsageMonitor InfUsageMonitor;

/**
 * InfUsageMonitorFunc:
 * @sample: the newest
 *
 * Called once a second while somebody looks on.
 */
typedef void (*InfUsageMonitorFunc) (const InfSample *sample, gpointer user_data);

InfUsageMonitor *inf_usage_monitor_new (const char *state_dir, GError **error);
void inf_usage_monitor_free (InfUsageMonitor *resources);

void inf_usage_monitor_set_host (InfUsageMonitor *resources, InfLender *host);
void inf_usage_monitor_set_ledger (InfUsageMonitor *resources, InfLedger *ledger);
void inf_usage_monitor_start (InfUsageMonitor *resources);
void inf_usage_monitor_set_live (InfUsageMonitor *resources, InfUsageMonitorFunc func,
                                 gpointer user_data);

guint64 inf_usage_monitor_get_jobs_ticks (InfUsageMonitor *resources);
void inf_usage_monitor_look_at_lease (InfUsageMonitor *resources, InfHostLease *lease,
                                      gint64 *ret_cpu_milli, gint64 *ret_memory_bytes);
guint64 inf_usage_monitor_get_earned_today (InfUsageMonitor *resources);
GArray *inf_usage_monitor_list_earnings (InfUsageMonitor *resources, guint n_days, GError **error);
GArray *inf_usage_monitor_list_samples (InfUsageMonitor *resources, gint64 since_unix_us,
                                        guint step_s, GError **error);
InfHistory *inf_usage_monitor_get_history (InfUsageMonitor *resources);
