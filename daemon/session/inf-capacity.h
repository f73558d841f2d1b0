#pragma once

#include "daemon/inf-machine.h"
#include "daemon/inf-settings.h"
#include "discovery/gossip/inf-gossip.h"
#include "grid/host/inf-lender.h"
#include "grid/sandbox/inf-sandbox-probe.h"

/**
 * InfCapacity:
 *
 * What this machine has for its grid: tells the host of leases what it may promise, and peers what
 * is there.
 */
typedef struct _InfCapacity InfCapacity;

/**
 * InfCapacityChanged:
 *
 * Peers were told something else than before.
 */
typedef void (*InfCapacityChanged) (gpointer user_data);

InfCapacity *inf_capacity_new (const InfMachine *machine, InfLender *host, InfGossip *gossip,
                               InfCapacityChanged changed, gpointer user_data);
void inf_capacity_free (InfCapacity *capacity);

void inf_capacity_apply (InfCapacity *capacity, const InfSettings *settings,
                         const InfSandboxReport *report, const char *obstacle);
void inf_capacity_set_paused (InfCapacity *capacity, const char *reason);
void inf_capacity_set_draining (InfCapacity *capacity, gboolean is_draining);
