#include "discovery/gossip/swim/inf-swim-private.h"

#include "common/inf-wire.h"

#include <string.h>

/* The SWIM membership and failure detection protocol (Das, Gupta, Motivala, 2002), adapted to
 * nodes that don't fully trust each other. The code uses these terms:
 *
 *   roster        the list of all known nodes
 *   hint          the first eight bytes of a node's ID
 *   record        a node's signed description of itself
 *   accusation    a signed report that a node failed a probe
 *   incarnation   a counter that a node raises to override accusations against it
 *   heartbeat     a node's signed announcement of a higher incarnation
 *
 * The implementation is split into these files:
 *
 *   inf-swim.c                input, output and the next deadline
 *   inf-swim-probes.c         the failure detector's probes and timeouts
 *   inf-swim-indirect.c       indirect probes on behalf of other nodes
 *   inf-swim-suspects.c       accusations, heartbeats and suspicion timeouts
 *   inf-swim-refutation.c     replying to accusations; suspend and resume
 *   inf-swim-peers.c          peer state transitions, with a diagram
 *   inf-swim-self.c           this node's record
 *   inf-swim-neighbors.c      the latency measurements listed in the record
 *   inf-swim-location.c       Vivaldi coordinates and addresses behind NAT
 *   inf-swim-spread.c         spreading updates
 *   inf-swim-sync.c           comparing and repairing rosters (anti-entropy)
 *   inf-swim-introductions.c  sending requested records and membership statements
 *   inf-swim-bootstrap.c      hello messages, the first contact between nodes
 *   inf-swim-seeds.c          addresses at which to look for the grid
 *   inf-swim-messages.c       messages of higher layers
 *
 * There are two main differences from the paper. Each node signs its own record and incarnation,
 * so no other node can revive it, change its address or announce its departure. Accusations are
 * signed too, and evicting a node takes several accusers and a timeout during which it can
 * refute them. */
#define HOUSEKEEPING_US (5 * INF_SWIM_SECOND_US)

/* If inf_swim_tick() is called more than this long after its deadline, this node was stalled. */
#define LATE_US (INF_SWIM_SECOND_US / 5)

/* If this node was stalled for longer than this, it stops suspecting any peers of having failed,
 * because its information is stale. */
#define SLEPT_US (3 * INF_SWIM_SECOND_US)

const InfSwimTiming inf_swim_default_timing = {
  .probe_period_us = INF_SWIM_SECOND_US,
  .indirect_timeout_us = INF_SWIM_SECOND_US,
};

void
inf_swim_action_free (InfSwimAction *action)
{
  if (!action)
    return;
  g_clear_pointer (&action->payload, g_bytes_unref);
  g_free (action);
}

/* SplitMix64's finalizer. */
guint64
inf_swim_mix (guint64 value)
{
  value = (value ^ value >> 30) * G_GUINT64_CONSTANT (0xbf58476d1ce4e5b9);
  value = (value ^ value >> 27) * G_GUINT64_CONSTANT (0x94d049bb133111eb);
  return value ^ value >> 31;
}

/* Returns the next SplitMix64 value (Steele, Lea, Flood, 2014). The sequence is the same on
 * every platform. */
guint64
inf_swim_random (InfSwim *swim)
{
  return inf_swim_mix (swim->random_state += G_GUINT64_CONSTANT (0x9e3779b97f4a7c15));
}

/* Returns @interval_us ± 25%, so that nodes that start together don't stay synchronized. */
gint64
inf_swim_jitter (InfSwim *swim, gint64 interval_us)
{
  return interval_us * 3 / 4 + (gint64)(inf_swim_random (swim) % (guint64)(interval_us / 2 + 1));
}

/**
 * inf_swim_new:
 * @membership: (transfer none): this node's membership
 * @timing: the probe timing, usually &inf_swim_default_timing
 * @seed: the seed for all random choices
 * @incarnation: the counter that orders this node's announcements; must be greater than in every
 *   earlier run of this node
 * @now_us: the monotonic time, as in all other calls
 * @now_unix_us: the wall-clock time
 *
 * Returns: (transfer full): an instance that knows only this node; call inf_swim_tick() next
 */
InfSwim *
inf_swim_new (InfMembership *membership, const InfSwimTiming *timing, guint64 seed,
              guint32 incarnation, guint16 port, gint64 now_us, gint64 now_unix_us)
{
  InfSwim *swim = g_new0 (InfSwim, 1);
  InfKeypair *keypair = inf_membership_get_keypair (membership);

  swim->membership = inf_membership_ref (membership);
  swim->timing = *timing;
  swim->random_state = seed;
  swim->unix_offset_us = now_unix_us - now_us;
  swim->self.session = (guint64)now_unix_us;
  inf_vivaldi_init (&swim->vivaldi);
  g_queue_init (&swim->actions);
  swim->verify_cache = inf_verify_cache_new (inf_membership_get_grid (membership));
  swim->roster = inf_roster_new ();
  swim->rumors = inf_rumor_queue_new ();
  swim->self.hint = inf_peer_hint (inf_keypair_get_peer_id (keypair));
  swim->self.capacity = inf_peer_info_new ();
  swim->self.port = port;
  swim->self.incarnation = incarnation;
  inf_swim_init_probes (swim, now_us);
  inf_swim_init_indirect (swim);
  inf_swim_init_suspects (swim);
  inf_swim_init_refutation (swim, now_us);
  inf_swim_init_seeds (swim);
  inf_swim_init_bootstrap (swim, now_us);
  inf_swim_init_spread (swim, now_us);
  inf_swim_init_sync (swim, now_us);
  swim->next_housekeeping_us = now_us + HOUSEKEEPING_US;
  inf_swim_publish (swim, now_us);
  return swim;
}

void
inf_swim_free (InfSwim *swim)
{
  if (!swim)
    return;
  g_queue_clear_full (&swim->actions, (GDestroyNotify)inf_swim_action_free);
  inf_membership_unref (swim->membership);
  inf_roster_free (swim->roster);
  inf_verify_cache_unref (swim->verify_cache);
  inf_rumor_queue_free (swim->rumors);
  inf_peer_info_unref (swim->self.capacity);
  inf_peer_info_unref (swim->self.published);
  g_clear_pointer (&swim->neighbors, g_array_unref);
  inf_swim_clear_probes (swim);
  g_array_unref (swim->indirect_probes);
  inf_swim_clear_suspects (swim);
  inf_swim_clear_seeds (swim);
  inf_swim_clear_bootstrap (swim);
  inf_swim_clear_sync (swim);
  g_free (swim->refutation);
  g_free (swim->spread);
  g_free (swim);
}

/**
 * inf_swim_share_verify_cache:
 * @verify_cache: (transfer none): a cache for the same grid
 *
 * Shares a verification cache between instances in one process, as in the simulator. Call this
 * before @swim receives anything.
 */
void
inf_swim_share_verify_cache (InfSwim *swim, InfVerifyCache *verify_cache)
{
  inf_verify_cache_ref (verify_cache);
  inf_verify_cache_unref (swim->verify_cache);
  swim->verify_cache = verify_cache;
}

/**
 * inf_swim_get_roster:
 *
 * Returns: (transfer none): the list of all known nodes, including this one
 */
const InfRoster *
inf_swim_get_roster (const InfSwim *swim)
{
  return swim->roster;
}

guint64
inf_swim_get_session (const InfSwim *swim)
{
  return swim->self.session;
}

guint32
inf_swim_get_incarnation (const InfSwim *swim)
{
  return swim->self.incarnation;
}

/**
 * inf_swim_get_summary:
 *
 * Returns a hash of the peer list. Nodes compare this hash to detect that their lists differ.
 */
guint64
inf_swim_get_summary (const InfSwim *swim)
{
  return inf_roster_get_summary (swim->roster);
}

/**
 * inf_swim_find_key:
 *
 * Returns: (transfer none) (nullable): the public key of the peer with the short ID @hint, which is
 *   in the peer list or was saved by an earlier run
 */
const InfPublicKey *
inf_swim_find_key (const InfSwim *swim, guint64 hint)
{
  const InfPeer *peer = inf_roster_find (swim->roster, hint);
  const InfSwimSavedPeer *saved = peer ? NULL : inf_swim_get_saved_peer (swim, hint);

  if (saved)
    return &saved->certificate->terms.subject;
  return peer ? &peer->certificate->terms.subject : NULL;
}

void
inf_swim_emit (InfSwim *swim, InfSwimActionType type, const InfPeer *peer)
{
  InfSwimAction *action = g_new0 (InfSwimAction, 1);

  action->type = type;
  if (peer)
    action->peer = *inf_peer_record_get_peer_id (peer->record);
  if (type == INF_SWIM_DEAD)
    inf_swim_note_loss (swim);
  g_queue_push_tail (&swim->actions, action);
}

void
inf_swim_send_to (InfSwim *swim, const InfPeer *peer, const InfAddress *address, GBytes *payload)
{
  InfSwimAction *action = g_new0 (InfSwimAction, 1);

  action->type = INF_SWIM_SEND;
  action->peer = *inf_peer_record_get_peer_id (peer->record);
  action->recipient = peer->certificate->terms.subject;
  action->address = *address;
  action->over_link = g_bytes_get_size (payload) > INF_PAYLOAD_MAX_SIZE_BYTES;
  action->payload = g_bytes_ref (payload);
  g_queue_push_tail (&swim->actions, action);
}

/* Sends @payload to the address at which @peer is known to be reachable, or to all of its
 * addresses if none is confirmed yet. */
void
inf_swim_send (InfSwim *swim, const InfPeer *peer, GBytes *payload)
{
  const InfContact *contact = inf_peer_get_contact (peer);

  if (contact->has_address && contact->is_confirmed)
    inf_swim_send_to (swim, peer, &contact->address, payload);
  else
    inf_swim_send_everywhere (swim, peer, payload);
}

void
inf_swim_send_everywhere (InfSwim *swim, const InfPeer *peer, GBytes *payload)
{
  const InfContact *contact = inf_peer_get_contact (peer);
  InfAddress addresses[INF_PEER_RECORD_MAX_TARGETS];
  guint n_addresses = inf_peer_record_get_targets (peer->record, addresses);

  if (contact->has_address)
    inf_swim_send_to (swim, peer, &contact->address, payload);
  for (guint i = 0; i < n_addresses; i++)
    if (!contact->has_address || !inf_address_equal (&addresses[i], &contact->address))
      inf_swim_send_to (swim, peer, &addresses[i], payload);
}

/* Sends @payload over the TCP link to @peer, in case UDP is blocked. Does nothing if all traffic
 * to @peer already uses that link. */
void
inf_swim_send_over_link (InfSwim *swim, const InfPeer *peer, GBytes *payload)
{
  InfAddress link;

  if (!swim->has_links || inf_address_is_link (&inf_peer_get_contact (peer)->address))
    return;
  inf_address_init_link (&link, peer->hint);
  inf_swim_send_to (swim, peer, &link, payload);
}

/**
 * inf_swim_use_links:
 *
 * Enables TCP links as a fallback for UDP. The caller must then be able to send to the placeholder
 * addresses of inf_address_init_link(). Call this right after inf_swim_new().
 */
void
inf_swim_use_links (InfSwim *swim)
{
  swim->has_links = TRUE;
}

/* Picks random peers by reservoir sampling. This visits every alive peer, so it is only for
 * small grids. */
static guint
choose_among_few (InfSwim *swim, guint64 except, guint n_wanted, InfPeer **ret_peers)
{
  guint n_alive = inf_roster_count_in_state (swim->roster, INF_PEER_ALIVE);
  guint n_seen = 0;

  for (guint i = 0; i < n_alive; i++)
    {
      InfPeer *peer = inf_roster_get_in_state (swim->roster, INF_PEER_ALIVE, i);
      if (peer->is_self || peer->hint == except)
        continue;
      n_seen++;
      if (n_seen <= n_wanted)
        ret_peers[n_seen - 1] = peer;
      else
        {
          guint64 slot = inf_swim_random (swim) % n_seen;
          if (slot < n_wanted)
            ret_peers[slot] = peer;
        }
    }
  return MIN (n_seen, n_wanted);
}

gboolean
inf_peer_is_among (InfPeer *const *peers, guint n_peers, const InfPeer *peer)
{
  for (guint i = 0; i < n_peers; i++)
    if (peers[i] == peer)
      return TRUE;
  return FALSE;
}

/* Picks up to @n_wanted alive peers uniformly at random, excluding this node and the peer with
 * the short ID @except. The cost depends on @n_wanted, not on the grid size. */
guint
inf_swim_choose_live (InfSwim *swim, guint64 except, guint n_wanted, InfPeer **ret_peers)
{
  guint n_alive = inf_roster_count_in_state (swim->roster, INF_PEER_ALIVE);
  guint n_chosen = 0;

  /* With few peers, random draws would often hit a peer that is excluded or already chosen.
   * Above this size, more than half of the draws succeed. */
  if (n_alive <= 2 * n_wanted + 4)
    return choose_among_few (swim, except, n_wanted, ret_peers);
  while (n_chosen < n_wanted)
    {
      guint index = (guint)(inf_swim_random (swim) % n_alive);
      InfPeer *peer = inf_roster_get_in_state (swim->roster, INF_PEER_ALIVE, index);
      if (!peer->is_self && peer->hint != except && !inf_peer_is_among (ret_peers, n_chosen, peer))
        ret_peers[n_chosen++] = peer;
    }
  return n_chosen;
}

/**
 * inf_swim_next_action:
 *
 * Pops the next action. Drain the queue after every call that takes the current time.
 *
 * Returns: (transfer full) (nullable): the action, or %NULL if there is none
 */
InfSwimAction *
inf_swim_next_action (InfSwim *swim)
{
  return g_queue_pop_head (&swim->actions);
}

/**
 * inf_swim_get_deadline_us:
 *
 * Returns when inf_swim_tick() must be called next, or %G_MAXINT64 for never.
 */
gint64
inf_swim_get_deadline_us (const InfSwim *swim)
{
  gint64 deadline_us = MIN (swim->self.publish_us, swim->next_housekeeping_us);

  deadline_us = MIN (deadline_us, inf_swim_get_spread_deadline_us (swim));
  deadline_us = MIN (deadline_us, inf_swim_get_sync_deadline_us (swim));

  if (swim->self.has_left)
    return G_MAXINT64;
  deadline_us = MIN (deadline_us, inf_swim_get_probes_deadline_us (swim));
  deadline_us = MIN (deadline_us, inf_swim_get_bootstrap_deadline_us (swim));
  return MIN (deadline_us, inf_swim_get_suspects_deadline_us (swim));
}

/* Extends all timeouts after this node was stalled. Replies may have been dropped or still be
 * unread, and peers must not be blamed for that. */
static void
compensate_for_stall (InfSwim *swim, gint64 late_us)
{
  inf_local_health_worsen (&swim->health);
  inf_swim_postpone_probes (swim, late_us);
  inf_swim_postpone_indirect (swim, late_us);
  inf_swim_postpone_suspects (swim, late_us);
  if (late_us > SLEPT_US)
    inf_swim_clear_all_suspicions (swim, swim->now_us);
}

static void
run_housekeeping (InfSwim *swim, gint64 now_us)
{
  /* Housekeeping pings peers. Jitter spreads out the pings of nodes that started together. */
  swim->next_housekeeping_us = now_us + inf_swim_jitter (swim, HOUSEKEEPING_US);
  if (swim->is_review_due)
    inf_swim_drop_former_members (swim, now_us);
  swim->is_review_due = FALSE;
  inf_swim_review_some_peers (swim, now_us);
  inf_swim_review_neighbors (swim, now_us);
  inf_swim_review_location (swim, now_us);
  inf_swim_review_away (swim, now_us);
  inf_swim_expire_evidence (swim, now_us);
}

/**
 * inf_swim_tick:
 *
 * Runs the timers that are due. Pass in all received datagrams first.
 */
void
inf_swim_tick (InfSwim *swim, gint64 now_us)
{
  gint64 late_us = now_us - inf_swim_get_deadline_us (swim);

  if (swim->self.has_left)
    return;
  swim->now_us = now_us;
  if (late_us > LATE_US)
    compensate_for_stall (swim, late_us);
  inf_swim_tick_suspects (swim, now_us);
  inf_swim_tick_probes (swim, now_us);
  /* Publish first, because a hello must list the address that it is sent from. */
  inf_swim_publish_due (swim, now_us);
  inf_swim_tick_bootstrap (swim, now_us);
  if (now_us >= swim->next_housekeeping_us)
    run_housekeeping (swim, now_us);
  inf_swim_tick_sync (swim, now_us);
  inf_swim_tick_spread (swim, now_us);
}

static void
receive_probe_bytes (InfSwim *swim, InfPeer *sender, const InfAddress *from, GBytes *payload,
                     gint64 now_us)
{
  g_auto (InfProbe) probe = { 0 };

  if (!inf_probe_decode (payload, &probe))
    return;
  inf_swim_measure_ack (swim, sender, &probe, now_us);
  inf_swim_note_contact (swim, sender, from, now_us);
  inf_swim_receive_probe (swim, sender, from, &probe, now_us);
}

static void
receive_digest_bytes (InfSwim *swim, InfPeer *sender, GBytes *payload, gint64 now_us)
{
  g_auto (InfDigest) digest = { 0 };

  if (inf_digest_decode (payload, &digest))
    inf_swim_receive_digest (swim, sender, &digest, now_us);
}

static void
receive_buckets_bytes (InfSwim *swim, const InfPeer *sender, GBytes *payload, gint64 now_us)
{
  InfBuckets buckets;

  if (inf_buckets_decode (payload, &buckets))
    inf_swim_receive_buckets (swim, sender, &buckets, now_us);
}

static void
receive_want_bytes (InfSwim *swim, const InfPeer *sender, GBytes *payload)
{
  g_auto (InfWant) want = { 0 };

  if (inf_want_decode (payload, &want))
    inf_swim_receive_want (swim, sender, &want);
}

static void
receive_introduction_bytes (InfSwim *swim, GBytes *payload, gint64 now_us)
{
  g_autoptr (GArray) introductions = inf_introductions_decode (payload);

  for (guint i = 0; introductions && i < introductions->len; i++)
    inf_swim_receive_introduction (swim, &g_array_index (introductions, InfIntroduction, i),
                                   now_us);
}

static void
receive_kind (InfSwim *swim, guint8 kind, InfPeer *sender, GBytes *payload, const InfAddress *from,
              gint64 now_us)
{
  switch (kind)
    {
    case INF_KIND_PROBE:
      receive_probe_bytes (swim, sender, from, payload, now_us);
      break;
    case INF_KIND_BUCKETS:
      receive_buckets_bytes (swim, sender, payload, now_us);
      break;
    case INF_KIND_DIGEST:
      receive_digest_bytes (swim, sender, payload, now_us);
      break;
    case INF_KIND_WANT:
      receive_want_bytes (swim, sender, payload);
      break;
    case INF_KIND_INTRODUCTION:
      receive_introduction_bytes (swim, payload, now_us);
      break;
    case INF_KIND_MEMBERSHIP_DIGEST:
    case INF_KIND_SEARCH:
    case INF_KIND_SEARCH_RESPONSE:
    case INF_KIND_DHT:
      inf_swim_emit_message (swim, sender, payload);
      break;
    default:
      break;
    }
}

/**
 * inf_swim_receive:
 * @sender_hint: the short ID of the authenticated sender
 * @payload: the decrypted contents, which are untrusted although they come from a member
 *
 * Handles a datagram that was encrypted for this node. Unknown and removed senders are ignored.
 */
void
inf_swim_receive (InfSwim *swim, guint64 sender_hint, GBytes *payload, const InfAddress *from,
                  gint64 now_us)
{
  InfPeer *sender = inf_roster_find (swim->roster, sender_hint);
  guint8 kind;

  if (!sender && !swim->self.has_left)
    sender = inf_swim_restore_peer (swim, sender_hint, now_us);
  if (swim->self.has_left || !sender || sender->is_self
      || !inf_wire_peek_kind (g_bytes_get_data (payload, NULL), g_bytes_get_size (payload), &kind))
    return;
  swim->now_us = now_us;
  if (kind != INF_KIND_PROBE)
    inf_swim_note_contact (swim, sender, from, now_us);
  receive_kind (swim, kind, sender, payload, from, now_us);
  inf_swim_pump_wants (swim, now_us);
}
