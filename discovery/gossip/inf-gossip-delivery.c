#include "discovery/gossip/inf-gossip-private.h"

#include "discovery/gossip/message/inf-gossip-kinds.h"

/* Carries out the network actions that the gossip protocol requests: sending datagrams by UDP or
 * over a TCP link, and probing a peer's TCP port. */

/* Lists the addresses to dial: the one in @action, followed by the peer's known addresses. */
static char **
list_addresses (InfGossip *self, const InfSwimAction *action)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self, &action->peer);
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  if (!inf_address_is_link (&action->address))
    {
      g_autofree char *text = inf_address_to_text (&action->address);
      g_strv_builder_add (builder, text);
    }
  if (info)
    g_strv_builder_addv (builder, (const char **)info->addresses);
  return g_strv_builder_end (builder);
}

static void
carry (InfGossip *self, const InfSwimAction *action)
{
  if (!self->carry || inf_peer_id_equal (&action->peer, inf_gossip_get_self_id (self)))
    return;
  g_auto (GStrv) dial_addresses = list_addresses (self, action);
  self->carry (&action->peer, (const char *const *)dial_addresses, action->payload,
               self->carry_data);
}

void
inf_gossip_deliver (InfGossip *self, const InfSwimAction *action)
{
  gboolean is_link = inf_address_is_link (&action->address);

  if (inf_clone_watch_is_muted (self->clone_watch))
    return;
  inf_clone_watch_note_sent (self->clone_watch);
  if (action->type == INF_SWIM_MULTICAST)
    inf_gossip_socket_multicast (self->socket, action->payload);
  else if (!is_link)
    inf_gossip_socket_send (self->socket, &action->address, action->payload);
  if (is_link || action->over_link)
    carry (self, action);
}

static gboolean
is_published_address (InfGossip *self, const InfPeerId *id, const InfAddress *address)
{
  const InfRoster *roster = inf_swim_get_roster (inf_gossip_core_get_swim (self->core));
  const InfPeer *peer = inf_roster_find (roster, inf_peer_hint (id));

  return peer && inf_peer_record_has_address (peer->record, address);
}

/* Passes the result of a TCP probe to the failure detector. A refused connection normally means
 * that the peer has exited, but it may also come from a NAT router. It is therefore treated as
 * no response unless @address is one of the peer's own addresses. */
void
inf_gossip_tcp_probed (InfGossip *self, const InfPeerId *peer, const InfAddress *address,
                       InfSwimTcpProbe tcp_probe)
{
  if (tcp_probe == INF_SWIM_TCP_PROBE_REFUSED && !is_published_address (self, peer, address))
    tcp_probe = INF_SWIM_TCP_PROBE_NO_RESPONSE;
  inf_swim_tcp_probed (inf_gossip_core_get_swim (self->core), peer, tcp_probe,
                       g_get_monotonic_time ());
}

/* Starts a TCP probe of the peer in @action. If the action's address is only a placeholder for a
 * TCP link, the first address that the peer advertises is probed instead. */
void
inf_gossip_tcp_probe (InfGossip *self, const InfSwimAction *action)
{
  InfAddress addresses[INF_PEER_RECORD_MAX_ADDRESSES];
  const InfRoster *roster = inf_swim_get_roster (inf_gossip_core_get_swim (self->core));
  const InfPeer *peer = inf_roster_find (roster, inf_peer_hint (&action->peer));

  if (!inf_address_is_link (&action->address))
    inf_tcp_prober_start (self->prober, &action->peer, &action->address);
  else if (peer && inf_peer_record_get_addresses (peer->record, addresses) > 0)
    inf_tcp_prober_start (self->prober, &action->peer, &addresses[0]);
}
