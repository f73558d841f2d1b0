#include "discovery/gossip/swim/inf-swim-private.h"

/* Sends peers' certificates and signed descriptions (records) to nodes that request them,
 * several per datagram. Also distributes the founder's list of revoked nodes, over a TCP link if
 * the list is too long for a datagram. */
#define MESSAGE_OVERHEAD_BYTES 16

static void
flush (InfIntroducer *introducer)
{
  if (introducer->n == 0)
    return;
  g_autoptr (GBytes) payload = inf_introductions_encode (introducer->introductions, introducer->n);
  inf_swim_send (introducer->swim, introducer->recipient, payload);
  introducer->n = 0;
  introducer->size_bytes = 0;
}

/* Adds the record of @peer, and optionally its certificate, to the datagram being built. If that
 * datagram is full, it is sent first. */
void
inf_introducer_add (InfIntroducer *introducer, const InfPeer *peer, gboolean with_certificate)
{
  const InfContact *contact = inf_peer_get_contact (peer);
  const InfIntroduction introduction = {
    .certificate = with_certificate ? peer->certificate->bytes : NULL,
    .record = inf_peer_record_get_bytes (peer->record),
    .has_address = contact->has_address && contact->is_confirmed,
    .address = contact->address,
  };
  gsize size_bytes = inf_introduction_count_bytes (&introduction);

  if (introducer->n == G_N_ELEMENTS (introducer->introductions)
      || MESSAGE_OVERHEAD_BYTES + introducer->size_bytes + size_bytes > INF_PAYLOAD_MAX_SIZE_BYTES)
    flush (introducer);
  introducer->introductions[introducer->n++] = introduction;
  introducer->size_bytes += size_bytes;
}

void
inf_introducer_finish (InfIntroducer *introducer)
{
  if (introducer->swim)
    flush (introducer);
}

static void
introduce_all (InfIntroducer *introducer, GArray *hints, gboolean with_certificate)
{
  for (guint i = 0; i < hints->len; i++)
    {
      const InfPeer *peer
          = inf_roster_find (introducer->swim->roster, g_array_index (hints, guint64, i));
      if (peer)
        inf_introducer_add (introducer, peer, with_certificate);
    }
}

void
inf_swim_receive_want (InfSwim *swim, const InfPeer *sender, const InfWant *want)
{
  g_auto (InfIntroducer) introducer = { .swim = swim, .recipient = sender };

  introduce_all (&introducer, want->unknown, TRUE);
  introduce_all (&introducer, want->outdated, FALSE);
}

void
inf_swim_receive_introduction (InfSwim *swim, const InfIntroduction *introduction, gint64 now_us)
{
  gboolean is_new = FALSE;
  InfPeer *peer
      = inf_swim_admit (swim, introduction->certificate, introduction->record, now_us, &is_new);

  if (!peer)
    return;
  inf_swim_drop_want (swim, peer->hint);
  if (is_new && introduction->has_address && !inf_peer_get_contact (peer)->has_address)
    {
      InfContact *contact = inf_peer_ensure_contact (peer);
      contact->address = introduction->address;
      contact->has_address = TRUE;
    }
}

void
inf_swim_send_revocations (InfSwim *swim, const InfPeer *recipient)
{
  InfRevocations *revocations = inf_membership_get_revocations (swim->membership);

  if (!revocations)
    return;
  g_autoptr (GBytes) payload
      = inf_revocations_update_encode (inf_revocations_get_bytes (revocations));
  inf_swim_send (swim, recipient, payload);
}

/* Spreads the revocation list by gossip if it fits in a probe message. A longer list is sent
 * directly to a few peers, which forward it in the same way. */
static void
spread_revocations (InfSwim *swim, gint64 now_us)
{
  InfRevocations *revocations = inf_membership_get_revocations (swim->membership);
  InfPeer *peers[4];

  if (!revocations)
    return;
  GBytes *bytes = inf_revocations_get_bytes (revocations);
  if (g_bytes_get_size (bytes) <= INF_PROBE_MAX_REVOCATIONS_BYTES)
    {
      const InfRumor rumor = { .class = INF_RUMOR_REVOCATIONS, .full = bytes, .is_urgent = TRUE };
      inf_swim_queue_rumor (swim, &rumor, now_us);
      return;
    }
  guint n_peers = inf_swim_choose_live (swim, 0, G_N_ELEMENTS (peers), peers);
  for (guint i = 0; i < n_peers; i++)
    inf_swim_send_revocations (swim, peers[i]);
}

void
inf_swim_receive_revocations (InfSwim *swim, GBytes *revocations, gint64 now_us)
{
  gboolean changed = FALSE;

  if (!inf_membership_update_revocations (swim->membership, revocations, &changed, NULL)
      || !changed)
    return;
  inf_swim_emit (swim, INF_SWIM_REVOCATIONS, NULL);
  inf_swim_note_change (swim, now_us);
  spread_revocations (swim, now_us);
  /* Defer removing the revoked peers. The sender may be one of them, and the caller still uses
   * its InfPeer. */
  swim->is_review_due = TRUE;
  swim->next_housekeeping_us = now_us;
}

/**
 * inf_swim_revocations_changed:
 *
 * Drops revoked peers and gossips the new revocation list. Call this after changing the list in the
 * membership.
 */
void
inf_swim_revocations_changed (InfSwim *swim, gint64 now_us)
{
  inf_swim_drop_former_members (swim, now_us);
  inf_swim_note_change (swim, now_us);
  spread_revocations (swim, now_us);
}
