#include "discovery/gossip/inf-gossip-core.h"

#include "discovery/gossip/message/inf-gossip-kinds.h"
#include "discovery/gossip/socket/inf-source-limiter.h"

struct _InfGossipCore
{
  InfSwim *swim;
  InfSealer *sealer;
  InfSourceLimiter *limiter;
};

/**
 * inf_gossip_core_new:
 * @session: a number that identifies this run; must be greater than in every earlier run of this
 *   node
 *
 * See inf_swim_new() for the other parameters.
 *
 * Returns: (transfer full): a new instance that knows no peers yet
 */
InfGossipCore *
inf_gossip_core_new (InfMembership *membership, const InfSwimTiming *timing, guint64 seed,
                     guint32 incarnation, guint64 session, guint16 port, gint64 now_us,
                     gint64 now_unix_us)
{
  InfGossipCore *core = g_new0 (InfGossipCore, 1);

  core->swim = inf_swim_new (membership, timing, seed, incarnation, port, now_us, now_unix_us);
  inf_swim_set_session (core->swim, session, now_us);
  core->sealer = inf_sealer_new (inf_membership_get_keypair (membership),
                                 inf_membership_get_grid (membership), session);
  core->limiter = inf_source_limiter_new (seed);
  return core;
}

void
inf_gossip_core_free (InfGossipCore *core)
{
  if (!core)
    return;
  inf_swim_free (core->swim);
  inf_sealer_free (core->sealer);
  inf_source_limiter_free (core->limiter);
  g_free (core);
}

InfSwim *
inf_gossip_core_get_swim (InfGossipCore *core)
{
  return core->swim;
}

InfSealer *
inf_gossip_core_get_sealer (InfGossipCore *core)
{
  return core->sealer;
}

/**
 * inf_gossip_core_supersede:
 *
 * Raises this node's session and incarnation numbers above those that a clone has used. Peers that
 * have seen the clone's numbers ignore lower ones.
 */
void
inf_gossip_core_supersede (InfGossipCore *core, guint64 session, guint32 incarnation, gint64 now_us)
{
  guint32 own_incarnation = inf_swim_get_incarnation (core->swim);

  if (session >= inf_swim_get_session (core->swim) && session < G_MAXINT64)
    {
      inf_sealer_raise_session (core->sealer, session + 1);
      inf_swim_set_session (core->swim, session + 1, now_us);
    }
  else if (incarnation < own_incarnation)
    return;
  inf_swim_supersede_incarnation (core->swim, MAX (incarnation, own_incarnation), now_us);
  inf_swim_network_changed (core->swim, now_us);
}

static const InfPublicKey *
find_key (guint64 hint, gpointer data)
{
  const InfGossipCore *core = data;

  return inf_swim_find_key (core->swim, hint);
}

static void
receive_first_contact (InfGossipCore *core, const InfOpened *opened, const InfAddress *from,
                       gint64 now_us)
{
  /* An eavesdropper can capture and resend the message with which a node introduces itself
   * (hello), so check for a replay before the two expensive signature checks. */
  if (!inf_sealer_is_new (core->sealer, opened)
      || !inf_swim_is_hello_fresh (core->swim, opened->payload, from, now_us))
    return;
  const InfPublicKey *sender = inf_swim_check_hello (core->swim, opened->payload, now_us);
  if (!sender || !inf_sealer_accept_first (core->sealer, opened, sender))
    {
      inf_source_limiter_penalize (core->limiter, from, now_us);
      return;
    }
  inf_source_limiter_trust (core->limiter, from, now_us);
  inf_swim_receive_hello (core->swim, opened->payload, from, now_us);
}

static void
receive (InfGossipCore *core, const guint8 *data, gsize size_bytes, const InfAddress *from,
         gint64 now_us)
{
  g_auto (InfOpened) opened = { 0 };

  if (!inf_source_limiter_admit (core->limiter, from, now_us)
      || !inf_sealer_open (core->sealer, data, size_bytes, find_key, core, &opened))
    return;
  if (opened.is_first_contact)
    {
      receive_first_contact (core, &opened, from, now_us);
      return;
    }
  inf_source_limiter_trust (core->limiter, from, now_us);
  if (!opened.is_multicast)
    inf_swim_receive (core->swim, opened.sender_hint, opened.payload, from, now_us);
  else if (inf_swim_is_message (opened.payload))
    inf_swim_receive_multicast (core->swim, opened.sender_hint, opened.payload);
}

/**
 * inf_gossip_core_receive:
 *
 * Handles an untrusted UDP datagram. It is silently dropped if its source exceeds the rate limit,
 * or if it is forged, replayed or not from a member.
 */
void
inf_gossip_core_receive (InfGossipCore *core, const guint8 *data, gsize size_bytes,
                         const InfAddress *from, gint64 now_us)
{
  if (size_bytes <= INF_DATAGRAM_MAX_SIZE_BYTES)
    receive (core, data, size_bytes, from, now_us);
}

/**
 * inf_gossip_core_receive_carried:
 *
 * Handles a datagram that arrived over the TCP link to @peer. The datagram may exceed the UDP size
 * limit, and must have been encrypted by @peer.
 */
void
inf_gossip_core_receive_carried (InfGossipCore *core, const guint8 *data, gsize size_bytes,
                                 const InfPeerId *peer, gint64 now_us)
{
  InfAddress link;

  inf_address_init_link (&link, inf_peer_hint (peer));
  if (inf_sealer_is_from (core->sealer, data, size_bytes, inf_peer_hint (peer)))
    receive (core, data, size_bytes, &link, now_us);
}

/* Passes the number of the peer's current run (session) from its signed description (record) to
 * the encryption layer, which needs that number to encrypt for the peer. After the peer
 * restarts, its new record may arrive before any datagram of the new session. */
static void
learn_session (InfGossipCore *core, const InfPeerId *id)
{
  guint64 hint = inf_peer_hint (id);
  const InfPeer *peer = inf_roster_find (inf_swim_get_roster (core->swim), hint);

  if (peer)
    inf_sealer_learn_session (core->sealer, hint, inf_peer_record_get_session (peer->record));
}

/**
 * inf_gossip_core_seal_multicast:
 * @to: (element-type InfPeerId): the recipients; unknown peers are skipped
 *
 * Encrypts @message for multicast.
 *
 * Returns: (transfer full) (nullable): one datagram for all recipients, or %NULL if there are too
 *   many recipients
 */
GBytes *
inf_gossip_core_seal_multicast (InfGossipCore *core, const GArray *to, GBytes *message)
{
  g_autoptr (GPtrArray) keys = g_ptr_array_new ();

  for (guint i = 0; i < to->len; i++)
    {
      const InfPeerId *id = &g_array_index (to, InfPeerId, i);
      const InfPublicKey *key = inf_swim_find_key (core->swim, inf_peer_hint (id));

      learn_session (core, id);
      if (key)
        g_ptr_array_add (keys, (gpointer)key);
    }
  return inf_sealer_seal_multicast (core->sealer, keys, message);
}

/* Replaces the payload of @action with an encrypted datagram. Fails if the recipient's key is
 * invalid. */
static gboolean
seal (InfGossipCore *core, InfSwimAction *action)
{
  if (action->type == INF_SWIM_SEND)
    learn_session (core, &action->peer);
  GBytes *datagram = action->type == INF_SWIM_SEND
                         ? inf_sealer_seal (core->sealer, &action->recipient, action->payload)
                         : inf_sealer_seal_first (core->sealer, action->payload);

  if (!datagram)
    return FALSE;
  g_bytes_unref (action->payload);
  action->payload = datagram;
  if (action->type == INF_SWIM_SEND && g_bytes_get_size (datagram) > INF_DATAGRAM_MAX_SIZE_BYTES)
    inf_address_init_link (&action->address, inf_peer_hint (&action->peer));
  return TRUE;
}

/**
 * inf_gossip_core_next_action:
 *
 * Works like inf_swim_next_action(), but outgoing payloads are encrypted.
 *
 * Returns: (transfer full) (nullable): the next action
 */
InfSwimAction *
inf_gossip_core_next_action (InfGossipCore *core)
{
  for (;;)
    {
      g_autoptr (InfSwimAction) action = inf_swim_next_action (core->swim);
      if (!action)
        return NULL;
      if (!action->payload || action->type == INF_SWIM_MESSAGE || seal (core, action))
        return g_steal_pointer (&action);
    }
}
