#include "discovery/gossip/inf-gossip-private.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"
#include "discovery/gossip/socket/inf-interfaces.h"

/* Read-only accessors of InfGossip. */

/**
 * inf_gossip_get_port:
 *
 * Returns the bound UDP port, or the requested port if gossip is not running.
 */
guint16
inf_gossip_get_port (InfGossip *self)
{
  return self->socket ? inf_gossip_socket_get_port (self->socket) : self->port;
}

/**
 * inf_gossip_get_self_id:
 *
 * Returns: (transfer none): this node's ID
 */
const InfPeerId *
inf_gossip_get_self_id (InfGossip *self)
{
  return inf_keypair_get_peer_id (inf_membership_get_keypair (self->membership));
}

/**
 * inf_gossip_get_sent_bytes:
 *
 * Returns the number of UDP payload bytes sent since the start.
 */
guint64
inf_gossip_get_sent_bytes (InfGossip *self)
{
  return self->socket ? inf_gossip_socket_get_sent_bytes (self->socket) : 0;
}

/**
 * inf_gossip_dup_own_addresses:
 *
 * Returns: (transfer full) (array zero-terminated=1): this node's addresses as "ip:port", best
 *   first, for use in invites
 */
char **
inf_gossip_dup_own_addresses (InfGossip *self)
{
  InfAddress addresses[8];
  guint n_addresses = inf_interfaces_list_addresses (inf_gossip_get_port (self), addresses,
                                                     G_N_ELEMENTS (addresses));
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  for (guint i = 0; i < n_addresses; i++)
    {
      g_autofree char *text = inf_address_to_text (&addresses[i]);
      g_strv_builder_add (builder, text);
    }
  return g_strv_builder_end (builder);
}

static const InfRoster *
get_roster (InfGossip *self)
{
  return inf_swim_get_roster (inf_gossip_core_get_swim (self->core));
}

static const InfPeer *
get_own_entry (InfGossip *self)
{
  return inf_roster_find (get_roster (self), inf_peer_hint (inf_gossip_get_self_id (self)));
}

/**
 * inf_gossip_count_others:
 *
 * Returns the number of other nodes that are alive, including those that are only suspected of
 * having failed.
 */
guint
inf_gossip_count_others (InfGossip *self)
{
  if (!self->core)
    return 0;
  return inf_roster_count_live (get_roster (self)) - inf_peer_is_live (get_own_entry (self));
}

/* Returns the number of other nodes that have not left, including those that are dead or away. */
guint
inf_gossip_count_known (InfGossip *self)
{
  if (!self->core)
    return 0;
  guint n_nodes = inf_roster_get_size (get_roster (self))
                  - inf_roster_count_in_state (get_roster (self), INF_PEER_LEFT);
  return n_nodes - (get_own_entry (self)->state != INF_PEER_LEFT);
}

/* Returns whether at least one peer is alive and not suspected. */
gboolean
inf_gossip_has_alive_peers (InfGossip *self)
{
  return self->core && inf_roster_count_in_state (get_roster (self), INF_PEER_ALIVE) > 1;
}

/* Returns: (transfer none): the membership that was passed to inf_gossip_new() */
InfMembership *
inf_gossip_get_membership (InfGossip *self)
{
  return self->membership;
}

static InfPeerInfo *
describe (InfGossip *self, const InfPeer *peer)
{
  return inf_peer_cache_get (self->peers, peer, get_roster (self), self->membership);
}

/**
 * inf_gossip_list:
 *
 * Returns: (transfer full) (element-type InfPeerInfo): all known nodes, including this one and
 *   those that died or left in the last day; empty if gossip is not running
 */
GPtrArray *
inf_gossip_list (InfGossip *self)
{
  GPtrArray *list = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_peer_info_unref);
  InfRosterIter iter;
  const InfPeer *peer;

  if (!self->core)
    return list;
  inf_roster_iter_init (&iter, get_roster (self), 0);
  while ((peer = inf_roster_iter_next (&iter)))
    g_ptr_array_add (list, describe (self, peer));
  return list;
}

/**
 * inf_gossip_lookup_address:
 * @address: as given to inf_gossip_add_address()
 *
 * Returns: (transfer full) (nullable): the live peer that replied there
 */
InfPeerInfo *
inf_gossip_lookup_address (InfGossip *self, const char *address)
{
  InfAddress parsed;

  if (!self->core || !inf_address_from_text (address, INF_GOSSIP_DEFAULT_PORT, &parsed))
    return NULL;
  const InfSwim *swim = inf_gossip_core_get_swim (self->core);
  const InfPeer *peer = inf_swim_find_seed_peer (swim, &parsed);
  return peer ? describe (self, peer) : NULL;
}

/**
 * inf_gossip_lookup:
 *
 * Returns: (transfer full) (nullable): a shared snapshot of the peer, or %NULL if it is unknown
 */
InfPeerInfo *
inf_gossip_lookup (InfGossip *self, const InfPeerId *id)
{
  if (!self->core)
    return NULL;
  const InfPeer *peer = inf_roster_find (get_roster (self), inf_peer_hint (id));
  if (!peer || !inf_peer_id_equal (inf_peer_record_get_peer_id (peer->record), id))
    return NULL;
  return describe (self, peer);
}
