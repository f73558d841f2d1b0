#pragma once

#include "discovery/membership/inf-gossip-carrier.h"

/**
 * InfRelayKeeper:
 *
 * Tells links which relays lead to a peer, keeps this node connected to its own two, and restores
 * gossip across routers after an outage.
 */
typedef struct _InfRelayKeeper InfRelayKeeper;

InfRelayKeeper *inf_relay_keeper_new (InfGossip *gossip, InfLinks *links,
                                      InfGossipCarrier *carrier);
void inf_relay_keeper_free (InfRelayKeeper *keeper);

const char *inf_relay_keeper_get_relay_name (InfRelayKeeper *keeper);
