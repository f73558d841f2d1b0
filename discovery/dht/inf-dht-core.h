#pragma once

#include "discovery/dht/inf-dht-coordinator.h"
#include "discovery/dht/inf-dht-lister.h"
#include "discovery/dht/inf-dht-sync.h"
#include "libinfinity/views/inf-dht-stats.h"

/**
 * InfDhtCore:
 *
 * One node of the DHT. It uses the network and the clocks only through its #InfDhtPort, so that
 * tests can simulate a grid. Report the members to `context.peers`, and start operations on the
 * other parts.
 */
typedef struct
{
  InfDhtContext context;
  InfDhtReplica *replica;
  InfDhtCoordinator *coordinator;
  InfDhtLister *lister;
  InfDhtSync *sync;
  InfDhtTimer maintenance;
} InfDhtCore;

/* The methods to serve, followed by %NULL. */
extern const InfRpcMethod *const inf_dht_methods[];

InfDhtCore *inf_dht_core_new (InfMembership *membership, const InfDhtNamespace *namespaces,
                              InfDb *db, const InfDhtPort *port);
void inf_dht_core_free (InfDhtCore *core);

gpointer inf_dht_core_serve (InfDhtCore *core, const InfPeerId *caller, const InfRpcMethod *method,
                             gconstpointer request, gboolean *ret_is_durable, GError **error);
void inf_dht_core_get_stats (InfDhtCore *core, InfDhtStats *ret_stats);
