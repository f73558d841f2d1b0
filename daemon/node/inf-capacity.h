#pragma once

#include "daemon/node/inf-machine.h"
#include "discovery/gossip/inf-gossip.h"
#include "grid/host/inf-host-service.h"
#include "libinfinity/views/host/inf-settings.h"

/**
 * InfCapacity:
 *
 * Derives the slots and memory that this node offers from the settings and the machine. Passes
 * these limits to #InfHostAdmission, which grants leases, and announces them to peers.
 */
typedef struct _InfCapacity InfCapacity;

/**
 * InfCapacityChanged:
 *
 * Called after the capacity was announced to peers.
 */
typedef void (*InfCapacityChanged) (gpointer user_data);

InfCapacity *inf_capacity_new (const InfMachine *machine, const InfSettings *settings,
                               InfHostService *host, InfGossip *gossip, InfCapacityChanged changed,
                               gpointer user_data);
void inf_capacity_free (InfCapacity *capacity);

void inf_capacity_apply (InfCapacity *capacity);
void inf_capacity_set_paused (InfCapacity *capacity, const char *reason, gboolean admits_own_jobs,
                              gint64 hours_end_unix_us);
void inf_capacity_set_load (InfCapacity *capacity, guint owner_cores, guint slots_withheld);
void inf_capacity_set_draining (InfCapacity *capacity, gboolean is_draining);
void inf_capacity_set_alone (InfCapacity *capacity, gboolean is_alone);
void inf_capacity_withdraw (InfCapacity *capacity);
