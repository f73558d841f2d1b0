#include "discovery/gossip/swim/inf-swim-private.h"

/* Sends peers' certificates and signed descriptions (records) to nodes that request them,
 * several per datagram. Also spreads the newest change to the grid's membership (statement). */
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

static void
spread_statement (InfSwim *swim, GBytes *statement, gint64 now_us)
{
  const InfRumor rumor = { .class = INF_RUMOR_STATEMENT, .full = statement, .is_urgent = TRUE };

  if (g_bytes_get_size (statement) <= INF_PROBE_MAX_STATEMENT_BYTES)
    inf_swim_queue_rumor (swim, &rumor, now_us);
}

void
inf_swim_receive_statement (InfSwim *swim, GBytes *statement, gint64 now_us)
{
  gboolean has_changed;

  inf_membership_merge (swim->membership, statement, now_us + swim->unix_offset_us, &has_changed,
                        NULL);
  if (!has_changed)
    return;
  spread_statement (swim, statement, now_us);
  /* Defer removing the revoked peers. The sender may be one of them, and the caller still uses
   * its InfPeer. */
  swim->is_review_due = TRUE;
  swim->next_housekeeping_us = now_us;
}

/**
 * inf_swim_membership_changed:
 * @statement: (nullable): a new statement to gossip, if it fits in a datagram
 *
 * Drops the peers whose certificates are revoked.
 */
void
inf_swim_membership_changed (InfSwim *swim, GBytes *statement, gint64 now_us)
{
  inf_swim_drop_former_members (swim, now_us);
  if (statement)
    spread_statement (swim, statement, now_us);
}
