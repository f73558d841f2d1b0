#include "discovery/gossip/swim/inf-swim-private.h"

/* Peer state transitions:
 *
 *   unknown ── record ──→ alive ── failed probe or K accusers ──→ suspect ── timeout ──→ dead
 *   suspect ── direct datagram, or a higher incarnation ──→ alive
 *   dead    ── heartbeat or record with a higher incarnation ──→ alive
 *   any     ── record announcing departure ──→ left
 *   left    ── record with a higher incarnation ──→ alive
 *   any     ── record announcing absence ──→ away ── overdue ──→ suspect
 *   away    ── record without an absence ──→ alive
 *
 * A record is a peer's signed description of itself. An accuser is a node that reports that the
 * peer failed a probe, and K is InfSuspicionRules.n_needed. The incarnation is a counter that
 * the peer raises, in a record or a heartbeat, to prove that it is alive.
 *
 * Dead and departed peers stay in the peer list as tombstones for a day. This lets a partitioned
 * grid merge again, and keeps stale updates from reviving a peer. */
#define TOMBSTONE_US (G_GINT64_CONSTANT (24) * 3600 * INF_SWIM_SECOND_US)

/* Each periodic check for expired peers covers only 1/N_REVIEWS of the peer list. */
#define N_REVIEWS 8

/* A peer that announced an absence may return this much later than it said before it is
 * suspected of having failed. This allows for clock skew and the time to resume. */
#define AWAY_GRACE_US (60 * INF_SWIM_SECOND_US)

void
inf_swim_set_state (InfSwim *swim, InfPeer *peer, InfPeerState state, gint64 now_us)
{
  InfPeerState old = peer->state;

  if (old == state)
    return;
  inf_roster_set_state (swim->roster, peer, state);
  peer->state_since_us = now_us;
  inf_swim_note_change (swim, now_us);
  if (state == INF_PEER_DEAD)
    inf_swim_emit (swim, INF_SWIM_DEAD, peer);
  else if (state == INF_PEER_LEFT)
    inf_swim_emit (swim, INF_SWIM_LEFT, peer);
  else if (old == INF_PEER_DEAD || old == INF_PEER_LEFT)
    inf_swim_emit (swim, INF_SWIM_JOINED, peer);
  else
    inf_swim_emit (swim, INF_SWIM_CHANGED, peer);
}

/* Parses a peer record without verifying its signature. Expired records are rejected, because
 * other nodes would drop them and the nodes' peer lists would never converge. */
static InfPeerRecord *
read_record (InfSwim *swim, GBytes *bytes, gint64 now_us)
{
  g_autoptr (InfPeerRecord) record = inf_verify_cache_read_record (swim->verify_cache, bytes);

  if (!record || inf_peer_record_has_expired (record, now_us + swim->unix_offset_us))
    return NULL;
  return g_steal_pointer (&record);
}

static void
report_other_run (InfSwim *swim, const InfPeerRecord *record)
{
  InfAddress addresses[INF_PEER_RECORD_MAX_TARGETS];
  guint n_addresses = inf_peer_record_get_targets (record, addresses);

  for (guint i = 0; i < n_addresses; i++)
    {
      const InfSwimAction action = { .type = INF_SWIM_OTHER_RUN, .address = addresses[i] };
      g_queue_push_tail (&swim->actions, g_memdup2 (&action, sizeof action));
    }
}

/* Handles a record that describes this node. Its version can be higher than the current one after
 * the state directory was lost. This node then publishes a record with an even higher version. */
static void
receive_own_record (InfSwim *swim, InfPeerRecord *record, gint64 now_us)
{
  const InfPeer *self = inf_roster_find (swim->roster, swim->self.hint);
  gboolean is_newer = inf_peer_record_is_newer (record, self->record);
  gboolean is_other_run = inf_peer_record_get_session (record) != swim->self.session;

  if (!(is_newer || is_other_run) || !inf_peer_record_verify (record))
    return;
  if (is_other_run)
    report_other_run (swim, record);
  if (is_newer)
    inf_swim_supersede_incarnation (swim, inf_peer_record_get_incarnation (record), now_us);
}

/* Returns the state that a peer claims in its record. */
static InfPeerState
claimed_state (const InfSwim *swim, const InfPeerRecord *record, gint64 now_us)
{
  gint64 until_unix_us = inf_peer_record_get_away_until_unix_us (record);

  if (inf_peer_record_has_left (record))
    return INF_PEER_LEFT;
  return until_unix_us + AWAY_GRACE_US > now_us + swim->unix_offset_us ? INF_PEER_AWAY
                                                                       : INF_PEER_ALIVE;
}

/* Replaces the record of @peer with a newer, verified one. */
static void
replace_record (InfSwim *swim, InfPeer *peer, InfPeerRecord *record, InfSwimUrgency urgency,
                gint64 now_us)
{
  gboolean has_new_incarnation
      = inf_peer_record_get_incarnation (record) > inf_peer_record_get_incarnation (peer->record);

  inf_roster_set_record (swim->roster, peer, record);
  inf_swim_drop_superseded_evidence (swim, peer);
  inf_swim_note_change (swim, now_us);
  inf_swim_queue_record (swim, peer, urgency, now_us);
  InfPeerState state = claimed_state (swim, record, now_us);
  if (state == INF_PEER_LEFT)
    inf_peer_ensure_contact (peer)->is_confirmed = FALSE;
  if (state == INF_PEER_ALIVE && !has_new_incarnation && peer->state != INF_PEER_AWAY)
    state = peer->state;
  if (state != peer->state)
    inf_swim_set_state (swim, peer, state, now_us);
  else
    inf_swim_emit (swim, INF_SWIM_CHANGED, peer);
}

static InfPeer *
add_peer (InfSwim *swim, InfCertificate *certificate, InfPeerRecord *record, gint64 now_us)
{
  InfPeerState state = claimed_state (swim, record, now_us);
  InfPeer *peer = inf_roster_add (swim->roster, certificate, record, state);

  peer->state_since_us = now_us;
  inf_swim_note_change (swim, now_us);
  if (peer->state == INF_PEER_ALIVE)
    inf_swim_queue_record (swim, peer, INF_SWIM_BRIEF, now_us);
  if (peer->state == INF_PEER_ALIVE)
    inf_swim_emit (swim, INF_SWIM_JOINED, peer);
  return peer;
}

/**
 * inf_swim_add_known:
 * @certificate: (transfer none): the peer's verified certificate
 * @record: (transfer none): the same peer's verified record
 * @address: (nullable): an address at which the peer is known to be reachable
 *
 * Adds a peer directly, without emitting an action or announcing the peer to other nodes. Does
 * nothing if the peer is already known.
 */
void
inf_swim_add_known (InfSwim *swim, InfCertificate *certificate, InfPeerRecord *record,
                    const InfAddress *address, gint64 now_us)
{
  if (inf_roster_find (swim->roster, inf_peer_hint (inf_peer_record_get_peer_id (record))))
    return;

  InfPeerState state = claimed_state (swim, record, now_us);
  InfPeer *peer = inf_roster_add (swim->roster, certificate, record, state);
  peer->state_since_us = now_us;
  if (!address)
    return;
  InfContact *contact = inf_peer_ensure_contact (peer);
  contact->has_address = TRUE;
  contact->is_confirmed = TRUE;
  contact->address = *address;
}

/* Works like inf_membership_check(), but uses the verification cache. */
InfCertificate *
inf_swim_check_member (InfSwim *swim, GBytes *bytes)
{
  g_autoptr (InfCertificate) certificate
      = inf_verify_cache_check_certificate (swim->verify_cache, bytes);

  if (!certificate || inf_membership_is_revoked (swim->membership, certificate))
    return NULL;
  return g_steal_pointer (&certificate);
}

static InfCertificate *
check_certificate (InfSwim *swim, GBytes *bytes, const InfPeerRecord *record)
{
  g_autoptr (InfCertificate) certificate = inf_swim_check_member (swim, bytes);

  if (!certificate
      || !inf_peer_id_equal (&certificate->peer_id, inf_peer_record_get_peer_id (record)))
    return NULL;
  return g_steal_pointer (&certificate);
}

/* Validates an untrusted certificate and record, and adds or updates the peer.
 * @certificate_bytes may be NULL if the peer is known. Returns the peer, or NULL if validation
 * fails or the record is this node's own. */
InfPeer *
inf_swim_admit (InfSwim *swim, GBytes *certificate_bytes, GBytes *record_bytes, gint64 now_us,
                gboolean *ret_is_new)
{
  g_autoptr (InfPeerRecord) record = read_record (swim, record_bytes, now_us);
  if (!record)
    return NULL;

  InfPeer *peer
      = inf_roster_find (swim->roster, inf_peer_hint (inf_peer_record_get_peer_id (record)));
  *ret_is_new = FALSE;
  if (peer && peer->is_self)
    {
      receive_own_record (swim, record, now_us);
      return NULL;
    }
  gboolean knows_certificate
      = peer && (!certificate_bytes || g_bytes_equal (peer->certificate->bytes, certificate_bytes));
  if (!certificate_bytes && !knows_certificate)
    return NULL;
  g_autoptr (InfCertificate) certificate
      = knows_certificate ? inf_record_ref (peer->certificate)
                          : check_certificate (swim, certificate_bytes, record);
  if (!certificate)
    return NULL;
  gboolean is_newer = !peer || inf_peer_record_is_newer (record, peer->record);
  g_autoptr (InfPeerRecord) verified
      = is_newer ? inf_verify_cache_check_record (swim->verify_cache, record) : NULL;
  if (is_newer && !verified)
    return NULL;

  if (!peer)
    {
      *ret_is_new = TRUE;
      return add_peer (swim, certificate, verified, now_us);
    }
  if (certificate->terms.issued_unix_us > peer->certificate->terms.issued_unix_us)
    {
      g_clear_pointer (&peer->certificate, inf_record_unref);
      peer->certificate = g_steal_pointer (&certificate);
    }
  if (is_newer)
    replace_record (swim, peer, verified, INF_SWIM_PIGGYBACK, now_us);
  return peer;
}

/* Handles a peer record that arrived by gossip, without a certificate. If the peer is unknown,
 * its certificate and record are requested from @sender. */
void
inf_swim_admit_record (InfSwim *swim, const InfPeer *sender, GBytes *record_bytes, gint64 now_us)
{
  g_autoptr (InfPeerRecord) record = read_record (swim, record_bytes, now_us);
  if (!record)
    return;

  guint64 hint = inf_peer_hint (inf_peer_record_get_peer_id (record));
  InfPeer *peer = inf_roster_find (swim->roster, hint);
  if (!peer)
    inf_swim_add_want (swim, hint, sender->hint, now_us);
  else if (peer->is_self)
    receive_own_record (swim, record, now_us);
  else if (inf_peer_id_equal (inf_peer_record_get_peer_id (record),
                              inf_peer_record_get_peer_id (peer->record))
           && inf_peer_record_is_newer (record, peer->record))
    {
      g_autoptr (InfPeerRecord) verified
          = inf_verify_cache_check_record (swim->verify_cache, record);
      if (verified)
        replace_record (swim, peer, verified, INF_SWIM_URGENT, now_us);
    }
}

/* Notes that an authenticated datagram arrived from @peer. */
void
inf_swim_note_contact (InfSwim *swim, InfPeer *peer, const InfAddress *from, gint64 now_us)
{
  InfContact *contact = inf_peer_ensure_contact (peer);

  contact->last_seen_us = now_us;
  contact->last_seen_unix_us = now_us + swim->unix_offset_us;
  inf_swim_update_address (swim, peer, from, FALSE, now_us);
  inf_swim_probe_succeeded (swim, peer);
  inf_swim_ack_indirect (swim, peer->hint);
  if (peer->state == INF_PEER_DEAD)
    inf_swim_send_evidence (swim, peer, peer);
  else
    inf_swim_clear_suspicion (swim, peer, now_us);
}

static gboolean
is_former_member (InfSwim *swim, const InfPeer *peer, gint64 now_us)
{
  return !peer->is_self
         && (inf_membership_is_revoked (swim->membership, peer->certificate)
             || inf_peer_record_has_expired (peer->record, now_us + swim->unix_offset_us));
}

static gboolean
is_old_tombstone (const InfPeer *peer, gint64 now_us)
{
  return !peer->is_self && (peer->state == INF_PEER_DEAD || peer->state == INF_PEER_LEFT)
         && now_us - peer->state_since_us > TOMBSTONE_US;
}

static void
remove_peer (InfSwim *swim, InfPeer *peer, gint64 now_us)
{
  if (inf_peer_is_live (peer))
    {
      inf_swim_emit (swim, INF_SWIM_LEFT, peer);
      inf_swim_note_change (swim, now_us);
    }
  inf_swim_drop_probe (swim, peer->hint);
  inf_swim_drop_suspect (swim, peer->hint);
  inf_swim_drop_heartbeat (swim, peer->hint);
  inf_rumor_queue_drop_subject (swim->rumors, peer->hint);
  inf_roster_remove (swim->roster, peer);
}

static void
review_peers (InfSwim *swim, guint64 first, guint64 last, gint64 now_us)
{
  g_autoptr (GPtrArray) expired = g_ptr_array_new ();
  InfRosterIter iter;
  InfPeer *peer;

  inf_roster_iter_init (&iter, swim->roster, first);
  while ((peer = inf_roster_iter_next (&iter)) && peer->hint <= last)
    if (is_former_member (swim, peer, now_us) || is_old_tombstone (peer, now_us))
      g_ptr_array_add (expired, peer);
  for (guint i = 0; i < expired->len; i++)
    remove_peer (swim, g_ptr_array_index (expired, i), now_us);
}

/* Removes the peers that were revoked or whose record has expired. */
void
inf_swim_drop_former_members (InfSwim *swim, gint64 now_us)
{
  review_peers (swim, 0, G_MAXUINT64, now_us);
}

/* Removes peers that were revoked, have expired or have been gone for a day. Each call checks
 * only the next of %N_REVIEWS slices of the peer list, to avoid long pauses in a large grid. */
void
inf_swim_review_some_peers (InfSwim *swim, gint64 now_us)
{
  guint64 part = G_MAXUINT64 / N_REVIEWS + 1;
  guint64 first = part * (swim->n_reviews++ % N_REVIEWS);

  review_peers (swim, first, first + (part - 1), now_us);
}

/* Finds peers that announced an absence and did not return in time, marks them as suspect, and
 * probes them. */
void
inf_swim_review_away (InfSwim *swim, gint64 now_us)
{
  for (guint i = inf_roster_count_in_state (swim->roster, INF_PEER_AWAY); i-- > 0;)
    {
      InfPeer *peer = inf_roster_get_in_state (swim->roster, INF_PEER_AWAY, i);
      if (!peer->is_self && claimed_state (swim, peer->record, now_us) != INF_PEER_AWAY)
        {
          inf_swim_set_state (swim, peer, INF_PEER_SUSPECT, now_us);
          inf_swim_probe (swim, peer, now_us);
        }
    }
}
