#pragma once

#include "discovery/gossip/inf-gossip.h"
#include "discovery/link/inf-links.h"

/**
 * InfGossipCarrier:
 *
 * Tunnels gossip datagrams over SSH connections (links), for peers that UDP does not reach.
 */
typedef struct _InfGossipCarrier InfGossipCarrier;

InfGossipCarrier *inf_gossip_carrier_new (InfGossip *gossip, InfLinks *links);
void inf_gossip_carrier_free (InfGossipCarrier *carrier);
void inf_gossip_carrier_reset_backoff (InfGossipCarrier *carrier);
