#pragma once

#include "daemon/node/inf-capacity.h"
#include "daemon/node/usage/inf-usage-monitor.h"

/**
 * InfSuspender:
 *
 * Takes the machine back from jobs that are already here. It suspends leases for a pause, for sleep
 * and for the owner's load, and ends the slots of arrays that are no longer shared.
 */
typedef struct _InfSuspender InfSuspender;

InfSuspender *inf_suspender_new (const InfMachine *machine, InfUsageMonitor *resources,
                                 InfHostService *host, InfCapacity *capacity,
                                 InfCapacityChanged changed, gpointer user_data);
void inf_suspender_free (InfSuspender *suspender);

void inf_suspender_apply_policy (InfSuspender *suspender);
void inf_suspender_set_paused (InfSuspender *suspender, InfSuspensionReason reason,
                               gint64 until_unix_us);
void inf_suspender_set_asleep (InfSuspender *suspender, gboolean is_asleep);
void inf_suspender_stop_frozen (InfSuspender *suspender, InfCauseCode code);
