#pragma once

#include "discovery/gossip/inf-gossip.h"
#include "discovery/link/inf-links.h"

/**
 * InfFirewallWatch:
 *
 * Finds out whether this node is *firewalled*: peers cannot dial it, and the grid has no relay.
 * They then reach it only over the links that it has opened itself.
 */
typedef struct _InfFirewallWatch InfFirewallWatch;

typedef void (*InfFirewallFunc) (gboolean is_firewalled, gpointer user_data);

InfFirewallWatch *inf_firewall_watch_new (InfGossip *gossip, InfLinks *links, InfFirewallFunc func,
                                          gpointer user_data);
void inf_firewall_watch_free (InfFirewallWatch *watch);
