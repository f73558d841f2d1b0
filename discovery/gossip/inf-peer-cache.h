#pragma once

#include "discovery/gossip/swim/inf-roster.h"
#include "discovery/identity/inf-membership.h"

/**
 * InfPeerCache:
 *
 * The latest snapshot of each peer. Many modules look up a peer whenever it changes, and they all
 * share one snapshot.
 */
typedef struct _InfPeerCache InfPeerCache;

InfPeerCache *inf_peer_cache_new (void);
void inf_peer_cache_free (InfPeerCache *cache);

InfPeerInfo *inf_peer_cache_get (InfPeerCache *cache, const InfPeer *peer, const InfRoster *roster,
                                 const InfMembership *membership);
