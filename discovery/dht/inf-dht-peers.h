#pragma once

#include "common/inf-rate-limiter.h"
#include "discovery/dht/inf-dht-messages.h"
#include "discovery/dht/inf-dht-port.h"
#include "discovery/dht/inf-dht-store.h"

#define INF_DHT_N_REPLICAS 5
/* The number of replicas that a read or write waits for. */
#define INF_DHT_QUORUM 2
#define INF_DHT_MAX_CLOCK_SKEW_US G_TIME_SPAN_DAY

/**
 * InfDhtPeerState:
 * @INF_DHT_PEER_UNKNOWN: not reported by gossip yet, or forgotten
 * @INF_DHT_PEER_VANISHED: went offline without handing over its keys
 * @INF_DHT_PEER_STOPPED: went offline in an orderly way
 */
typedef enum
{
  INF_DHT_PEER_UNKNOWN,
  INF_DHT_PEER_ONLINE,
  INF_DHT_PEER_VANISHED,
  INF_DHT_PEER_STOPPED,
} InfDhtPeerState;

/**
 * InfDhtPeer:
 * @session: changes when the peer restarts
 * @generation: changes whenever @pulled and @pushed are reset, which invalidates calls in flight
 * @is_unreachable: a call has failed, and no synchronization has reached the peer since
 * @n_failures: the calls that have failed since the last successful batch
 * @pulled: the shards for which this node has received all of the peer's items
 * @pushed: the shards for which the peer has received all of this node's items
 * @written: the shards to which the peer has written on this node since it came online
 * @is_sync_due: whether to synchronize even if @pulled and @pushed are complete
 *
 * A member of the grid, which may be this node. It lives as long as the #InfDhtPeers.
 */
typedef struct
{
  InfPeerId id;
  gboolean is_self;
  InfDhtPeerState state;
  InfDhtDeparture departure;
  InfCertificate *certificate;
  gint64 first_seen_unix_us;
  gint64 offline_since_unix_us;

  guint64 session;
  guint generation;
  gboolean is_unreachable;
  guint n_failures;
  InfDhtShardSet pulled;
  InfDhtShardSet pushed;
  InfDhtShardSet written;
  gboolean is_sync_due;

  gboolean has_clock_offset;
  gint64 clock_offset_us;
  gboolean has_usage;
  InfDhtUsage usage;
  InfRateLimiter unconfirmed_pages; /* see inf-dht-lister.c */
} InfDhtPeer;

/**
 * InfDhtPeers:
 *
 * This node's view of the members, and the placement of the shards on them. Each shard orders the
 * online nodes by rendezvous hashing (Thaler and Ravishankar, 1998). Its replicas are the first
 * five that are usable.
 */
typedef struct _InfDhtPeers InfDhtPeers;

InfDhtPeers *inf_dht_peers_new (InfMembership *membership, gboolean is_newcomer, InfDb *db,
                                const InfDhtPort *port, GSourceOnceFunc on_changed,
                                gpointer user_data);
void inf_dht_peers_free (InfDhtPeers *peers);

InfDhtPeer *inf_dht_peers_get_self (InfDhtPeers *peers);
InfDhtPeer *inf_dht_peers_ensure (InfDhtPeers *peers, const InfPeerId *id);
const GPtrArray *inf_dht_peers_list (InfDhtPeers *peers);
guint inf_dht_peers_count_members (InfDhtPeers *peers);
guint inf_dht_peers_estimate_grid_size (InfDhtPeers *peers);

void inf_dht_peers_set_online (InfDhtPeers *peers, const InfPeerId *id, guint64 session,
                               InfCertificate *certificate);
void inf_dht_peers_set_offline (InfDhtPeers *peers, const InfPeerId *id, gboolean has_vanished);
void inf_dht_peers_forget_removed (InfDhtPeers *peers);
void inf_dht_peers_forget_absent (InfDhtPeers *peers);
void inf_dht_peers_set_departure (InfDhtPeers *peers, InfDhtPeer *peer, InfDhtDeparture departure);
void inf_dht_peers_set_reachable (InfDhtPeers *peers, InfDhtPeer *peer, gboolean is_reachable);
void inf_dht_peers_request_sync (InfDhtPeers *peers, InfDhtPeer *peer);
void inf_dht_peers_reset_sync (InfDhtPeers *peers);
void inf_dht_peers_set_synchronized (InfDhtPeers *peers);

gboolean inf_dht_peer_is_usable (const InfDhtPeer *peer);
const GPtrArray *inf_dht_peers_get_order (InfDhtPeers *peers, guint shard);
guint inf_dht_peers_find_replicas (InfDhtPeers *peers, guint shard,
                                   InfDhtPeer *ret_replicas[INF_DHT_N_REPLICAS]);
guint inf_dht_peers_get_own_rank (InfDhtPeers *peers, guint shard);
guint inf_dht_peers_count_own_shards (InfDhtPeers *peers);
guint inf_dht_peers_count_sources (InfDhtPeers *peers, guint shard);
gboolean inf_dht_peers_is_current (InfDhtPeers *peers, guint shard);
gboolean inf_dht_peers_is_stale (InfDhtPeers *peers);
gboolean inf_dht_peers_are_replicas_offline (InfDhtPeers *peers, guint shard);

void inf_dht_peers_set_clock (InfDhtPeers *peers, InfDhtPeer *peer, gint64 clock_unix_us);
gint64 inf_dht_peers_get_expiry_time (InfDhtPeers *peers, guint ttl_s);
gint64 inf_dht_peers_get_grid_time (InfDhtPeers *peers);
