#include "discovery/gossip/swim/inf-swim-private.h"

#include "common/inf-wire.h"

/* Transports messages for other modules, such as file search. These messages get the same
 * encryption, authentication and TCP fallback as gossip. Only their type code is inspected here. */

/**
 * inf_swim_send_message:
 *
 * Sends @message to the peer @to. Does nothing if the peer is unknown.
 */
void
inf_swim_send_message (InfSwim *swim, const InfPeerId *to, GBytes *message)
{
  const InfPeer *peer = inf_roster_find (swim->roster, inf_peer_hint (to));

  if (!swim->self.has_left && peer && !peer->is_self)
    inf_swim_send (swim, peer, message);
}

/* Sends @message to up to @n_peers random live peers. */
void
inf_swim_send_to_random (InfSwim *swim, guint n_peers, GBytes *message)
{
  g_autofree InfPeer **peers = g_new (InfPeer *, n_peers);
  guint n_chosen = swim->self.has_left ? 0 : inf_swim_choose_live (swim, 0, n_peers, peers);

  for (guint i = 0; i < n_chosen; i++)
    inf_swim_send (swim, peers[i], message);
}

/**
 * inf_swim_is_message:
 *
 * Returns whether an untrusted multicast payload is a file search request, which gossip only
 * transports.
 */
gboolean
inf_swim_is_message (GBytes *payload)
{
  guint8 kind;

  return inf_wire_peek_kind (g_bytes_get_data (payload, NULL), g_bytes_get_size (payload), &kind)
         && kind == INF_KIND_SEARCH;
}

void
inf_swim_emit_message (InfSwim *swim, const InfPeer *sender, GBytes *payload)
{
  InfSwimAction *action = g_new0 (InfSwimAction, 1);

  action->type = INF_SWIM_MESSAGE;
  action->peer = *inf_peer_record_get_peer_id (sender->record);
  action->payload = g_bytes_ref (payload);
  g_queue_push_tail (&swim->actions, action);
}

/**
 * inf_swim_receive_multicast:
 * @payload: a payload for which inf_swim_is_message() is true
 *
 * Handles a multicast message. The sender is authenticated, but the message may be old, so it does
 * not count as a sign of life.
 */
void
inf_swim_receive_multicast (InfSwim *swim, guint64 sender_hint, GBytes *payload)
{
  const InfPeer *sender = inf_roster_find (swim->roster, sender_hint);

  if (!swim->self.has_left && sender && !sender->is_self && inf_peer_is_live (sender))
    inf_swim_emit_message (swim, sender, payload);
}
