#pragma once

#include "discovery/gossip/inf-gossip.h"
#include "discovery/link/inf-links.h"

/**
 * InfReachability:
 *
 * Finds out whether other networks can dial this node, by asking the most remote peers to try.
 */
typedef struct _InfReachability InfReachability;

/* Where a peer is, as seen from this node. Higher values are more remote. */
typedef enum
{
  INF_REMOTENESS_SAME_SITE,
  INF_REMOTENESS_PRIVATE, /* in another private network */
  INF_REMOTENESS_INTERNET,
} InfRemoteness;

InfRemoteness inf_remoteness_of_peer (const InfPeerInfo *peer, const InfPeerInfo *own);

InfReachability *inf_reachability_new (InfGossip *gossip, InfLinks *links, GHookFunc changed,
                                       gpointer user_data);
void inf_reachability_free (InfReachability *reachability);

gboolean inf_reachability_is_dialable (InfReachability *reachability);
gboolean inf_reachability_is_local_only (InfReachability *reachability);
