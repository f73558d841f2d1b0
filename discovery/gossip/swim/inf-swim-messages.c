#include "discovery/gossip/swim/inf-swim-private.h"

#include "common/inf-wire.h"

/* Messages of others that travel as gossip's datagrams do: sealed, from members alone, over a link
 * where UDP does not get through. The core passes them on and reads nothing but their kind. */

/**
 * inf_swim_send_message:
 * @to: a member; one that is not known gets nothing
 * @message: what to send
 */
void
inf_swim_send_message (InfSwim *swim, const InfPeerId *to, GBytes *message)
{
  const InfPeer *peer = inf_roster_find (swim->roster, inf_peer_hint (to));

  if (!swim->self.has_left && peer && !peer->is_self)
    inf_swim_send (swim, peer, message);
}

/**
 * inf_swim_is_message:
 * @payload: what was in a datagram, from anyone who has the grid's key
 *
 * Returns: whether it is called out to supernodes, and no hello
 */
gboolean
inf_swim_is_message (GBytes *payload)
{
  guint8 kind;

  return inf_wire_peek_kind (g_bytes_get_data (payload, NULL), g_bytes_get_size (payload), &kind)
         && kind == INF_KIND_SEARCH;
}

void
inf_swim_pass_on (InfSwim *swim, const InfPeer *sender, GBytes *payload)
{
  InfSwimAction *action = g_new0 (InfSwimAction, 1);

  action->type = INF_SWIM_MESSAGE;
  action->peer = *inf_record_get_peer_id (sender->record);
  action->payload = g_bytes_ref (payload);
  g_queue_push_tail (&swim->actions, action);
}

/**
 * inf_swim_receive_multicast:
 * @sender_hint: who called out; proved, but perhaps long ago: no sign of life
 * @payload: what inf_swim_is_message()
 */
void
inf_swim_receive_multicast (InfSwim *swim, guint64 sender_hint, GBytes *payload)
{
  const InfPeer *sender = inf_roster_find (swim->roster, sender_hint);

  if (!swim->self.has_left && sender && !sender->is_self && inf_peer_is_live (sender))
    inf_swim_pass_on (swim, sender, payload);
}
