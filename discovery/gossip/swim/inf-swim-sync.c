#include "discovery/gossip/swim/inf-swim-private.h"

/* Repairs differences between the nodes' peer lists that gossip has missed (anti-entropy). Every
 * probe carries an eight-byte hash of the sender's list, the summary, which is the only cost
 * while the lists agree. If the summaries still differ after updates have had time to spread,
 * this exchange follows:
 *
 *   A ── buckets ──→ B    hashes of A's peers, grouped into buckets by ID prefix
 *   A ←─ digest ──── B    the versions of B's peer records in some of the buckets that differ
 *   A ── want ─────→ B    a request for the records that A lacks or has in an older version
 *   A ←─ introduction ─ B the requested records
 *
 * A also gives B the records that the digest lacks. It sends a few directly, and offers more in
 * a digest that covers no bucket. Apart from those few, records are sent only on request, so a
 * joining node downloads a large peer list at its own pace. If B would use more buckets than A,
 * it replies with its own buckets instead of a digest.
 *
 * Differences that don't fit in one datagram wait for the next exchange. Exchanges run back to
 * back while they find many differences, and otherwise at most once a second. */
#define SETTLE_US (INF_SWIM_SECOND_US * 2 / 5)
#define GAP_US INF_SWIM_SECOND_US
#define UNSETTLED_GAP_US (2 * INF_SWIM_SECOND_US)
#define BULK_GAP_US (INF_SWIM_SECOND_US / 50)

/* If comparing peer lists with another node finds at least BULK_THRESHOLD differences, a bulk
 * sync starts. In a bulk sync, the next comparison with that node follows as soon as nearly all
 * requested records have arrived. */
#define BULK_THRESHOLD 10
#define BULK_LOW_WATER 8
#define BULK_MAX_TRIES 4
#define BULK_RETRY_US (INF_SWIM_SECOND_US / 4)

/* If a node lacks at most this many peer records, they are sent without waiting for a request. */
#define MAX_UNSOLICITED 3
#define MAX_OFFERS 512

#define HINTS_PER_WANT 32

struct _InfSwimSync
{
  gint64 changed_us;
  gint64 synced_us;
  gint64 due_us; /* when to compare lists with @partner, or G_MAXINT64 */
  guint64 partner;
  guint64 summary;
  gint64 noted_us;
  guint64 bulk_partner; /* the other node of the bulk sync, or 0 if none */
  gint64 bulk_us;       /* next comparison; G_MAXINT64 if awaiting records */
  guint n_bulk_tries;
  InfWantList *wants;
};

void
inf_swim_init_sync (InfSwim *swim, gint64 now_us)
{
  swim->sync = g_new0 (InfSwimSync, 1);
  swim->sync->wants = inf_want_list_new ();
  swim->sync->synced_us = now_us - INF_SWIM_SECOND_US;
  swim->sync->due_us = G_MAXINT64;
  swim->sync->bulk_us = G_MAXINT64;
}

void
inf_swim_clear_sync (InfSwim *swim)
{
  inf_want_list_free (swim->sync->wants);
  g_free (swim->sync);
}

/* Notes when the peer list last changed. Comparing lists with other nodes is postponed while
 * changes are still spreading. */
void
inf_swim_note_change (InfSwim *swim, gint64 now_us)
{
  swim->sync->changed_us = now_us;
}

void
inf_swim_add_want (InfSwim *swim, guint64 hint, guint64 source, gint64 now_us)
{
  inf_want_list_add (swim->sync->wants, hint, source, now_us);
}

void
inf_swim_drop_want (InfSwim *swim, guint64 hint)
{
  inf_want_list_remove (swim->sync->wants, hint);
}

static guint
choose_n_bits (const InfSwim *swim)
{
  /* To compare peer lists, the peers are grouped into buckets with one hash each. Choose the
   * number of buckets so that the list of hashes is about as long as the list of peers in one
   * bucket. */
  guint n_bits = (g_bit_storage (inf_roster_get_size (swim->roster)) + 2) / 2;

  return MIN (n_bits, INF_BUCKETS_MAX_BITS);
}

static guint32
hash_bucket (const InfSwim *swim, guint n_bits, guint bucket)
{
  guint n_leaves = INF_ROSTER_N_LEAVES >> n_bits;
  guint64 hash = 0;

  for (guint i = bucket * n_leaves; i < (bucket + 1) * n_leaves; i++)
    hash ^= inf_roster_get_leaf_hash (swim->roster, i);
  return (guint32)(hash ^ hash >> 32);
}

static void
send_buckets (InfSwim *swim, const InfPeer *recipient, gint64 now_us)
{
  InfBuckets buckets = {
    .n_bits = choose_n_bits (swim),
  };

  for (guint i = 0; i < 1u << buckets.n_bits; i++)
    buckets.hashes[i] = hash_bucket (swim, buckets.n_bits, i);
  g_autoptr (GBytes) payload = inf_buckets_encode (&buckets);
  inf_swim_send (swim, recipient, payload);
  swim->sync->synced_us = now_us;
}

/* Starts comparing peer lists with the newly discovered @peer, unless a comparison has just run.
 * The comparison is retried quickly, because a joining node has no other source for the list. */
void
inf_swim_sync_with (InfSwim *swim, const InfPeer *peer, gint64 now_us)
{
  if (now_us - swim->sync->synced_us < INF_SWIM_SECOND_US / 5)
    return;
  send_buckets (swim, peer, now_us);
  if (swim->sync->bulk_partner != 0)
    return;
  swim->sync->bulk_partner = peer->hint;
  swim->sync->bulk_us = now_us + BULK_RETRY_US;
  swim->sync->n_bulk_tries = 0;
}

/* Schedules a comparison of peer lists with @sender if @summary, the hash of its list, differs
 * from ours. The comparison is delayed, because gossip resolves most differences shortly after a
 * change. */
void
inf_swim_compare_summary (InfSwim *swim, const InfPeer *sender, guint64 summary, gint64 now_us)
{
  if (summary == inf_swim_get_summary (swim) || swim->sync->due_us != G_MAXINT64)
    return;
  swim->sync->partner = sender->hint;
  swim->sync->summary = summary;
  swim->sync->noted_us = now_us;
  swim->sync->due_us
      = MAX (now_us + inf_swim_jitter (swim, SETTLE_US), swim->sync->synced_us + GAP_US);
}

static void
sync_if_still_needed (InfSwim *swim, gint64 now_us)
{
  const InfPeer *partner = inf_roster_find (swim->roster, swim->sync->partner);
  gboolean has_settled = swim->sync->changed_us <= swim->sync->noted_us
                         || now_us - swim->sync->synced_us >= UNSETTLED_GAP_US;

  swim->sync->due_us = G_MAXINT64;
  if (partner && has_settled && swim->sync->summary != inf_swim_get_summary (swim))
    send_buckets (swim, partner, now_us);
}

static void
append_peer (GArray *entries, const InfPeer *peer)
{
  const InfDigestEntry entry = {
    .hint = peer->hint,
    .incarnation = inf_peer_record_get_incarnation (peer->record),
    .sequence = inf_peer_record_get_sequence (peer->record),
    .state = peer->state,
  };

  g_array_append_val (entries, entry);
}

/* Appends the record versions of the peers in @bucket, a range of peer IDs, to @digest. If all
 * of them fit, marks the bucket as completely listed (covered) and returns TRUE. */
static gboolean
append_bucket (InfSwim *swim, InfDigest *digest, guint bucket)
{
  guint64 first = digest->n_bits == 0 ? 0 : (guint64)bucket << (64 - digest->n_bits);
  guint64 last = first + (G_MAXUINT64 >> digest->n_bits);
  InfRosterIter iter;
  const InfPeer *peer;

  inf_roster_iter_init (&iter, swim->roster, first);
  while ((peer = inf_roster_iter_next (&iter)) && peer->hint <= last)
    {
      if (inf_digest_count_bytes (digest) + INF_DIGEST_ENTRY_SIZE_BYTES
          >= INF_DIGEST_CAPACITY_BYTES)
        return FALSE;
      append_peer (digest->entries, peer);
    }
  digest->covered[digest->n_covered++] = (guint8)bucket;
  return TRUE;
}

static void
send_digest (InfSwim *swim, const InfPeer *recipient, const InfDigest *digest)
{
  g_autoptr (GBytes) payload = inf_digest_encode (digest);

  inf_swim_send (swim, recipient, payload);
}

/* Makes @digest list the buckets from @first on whose hashes differ. Returns whether all fit. */
static gboolean
list_differing (InfSwim *swim, InfDigest *digest, const InfBuckets *buckets, guint first)
{
  digest->n_covered = 0;
  g_array_set_size (digest->entries, 0);
  for (guint i = first; i < 1u << buckets->n_bits; i++)
    if (buckets->hashes[i] != hash_bucket (swim, buckets->n_bits, i)
        && !append_bucket (swim, digest, i))
      return FALSE;
  return TRUE;
}

/* Sends @sender the record versions in the ranges of peer IDs (buckets) whose hashes differ. If
 * they don't all fit, it starts at a random bucket, so that each gets a turn in later exchanges. */
static void
reply_with_digest (InfSwim *swim, const InfPeer *sender, const InfBuckets *buckets)
{
  g_auto (InfDigest) digest = { 0 };

  inf_digest_init (&digest, buckets->n_bits);
  if (!list_differing (swim, &digest, buckets, 0))
    {
      list_differing (swim, &digest, buckets, inf_swim_random (swim) % (1u << buckets->n_bits));
      if (digest.n_covered == 0 && digest.entries->len == 0)
        list_differing (swim, &digest, buckets, 0);
    }
  if (digest.n_covered > 0 || digest.entries->len > 0)
    send_digest (swim, sender, &digest);
}

void
inf_swim_receive_buckets (InfSwim *swim, const InfPeer *sender, const InfBuckets *buckets,
                          gint64 now_us)
{
  if (choose_n_bits (swim) > buckets->n_bits)
    send_buckets (swim, sender, now_us);
  else
    reply_with_digest (swim, sender, buckets);
}

/* Returns -1, 0 or 1 if @entry is older than, equal to or newer than the record of @peer. */
static int
compare_versions (const InfDigestEntry *entry, const InfPeer *peer)
{
  guint32 incarnation = inf_peer_record_get_incarnation (peer->record);
  guint32 sequence = inf_peer_record_get_sequence (peer->record);

  if (entry->incarnation != incarnation)
    return entry->incarnation < incarnation ? -1 : 1;
  return (entry->sequence > sequence) - (entry->sequence < sequence);
}

static const InfDigestEntry *
find_entry (const InfDigest *digest, guint64 hint)
{
  for (guint i = 0; i < digest->entries->len; i++)
    {
      const InfDigestEntry *entry = &g_array_index (digest->entries, InfDigestEntry, i);
      if (entry->hint == hint)
        return entry;
    }
  return NULL;
}

/* Lists the peers whose records the sender of @digest lacks or has in an older version. This can
 * include the sender's own record, if the sender lost its state and must supersede its old
 * record. */
static GPtrArray *
list_lacking (InfSwim *swim, const InfDigest *digest)
{
  GPtrArray *lacking = g_ptr_array_new ();
  InfRosterIter iter;
  InfPeer *peer;

  for (guint i = 0; i < digest->entries->len; i++)
    {
      const InfDigestEntry *entry = &g_array_index (digest->entries, InfDigestEntry, i);
      peer = inf_roster_find (swim->roster, entry->hint);
      if (peer && compare_versions (entry, peer) < 0)
        g_ptr_array_add (lacking, peer);
    }
  for (guint i = 0; i < digest->n_covered; i++)
    {
      guint shift = 64 - digest->n_bits;
      guint64 first = digest->n_bits == 0 ? 0 : (guint64)digest->covered[i] << shift;
      guint64 last = first + (G_MAXUINT64 >> digest->n_bits);
      inf_roster_iter_init (&iter, swim->roster, first);
      while (lacking->len < MAX_OFFERS && (peer = inf_roster_iter_next (&iter))
             && peer->hint <= last)
        if (peer->state != INF_PEER_DEAD && peer->state != INF_PEER_LEFT
            && !find_entry (digest, peer->hint))
          g_ptr_array_add (lacking, peer);
    }
  return lacking;
}

static void
offer (InfSwim *swim, const InfPeer *recipient, GPtrArray *peers)
{
  g_auto (InfDigest) digest = { 0 };

  inf_digest_init (&digest, 0);
  for (guint i = 0; i < peers->len; i++)
    {
      append_peer (digest.entries, g_ptr_array_index (peers, i));
      if (inf_digest_count_bytes (&digest) + INF_DIGEST_ENTRY_SIZE_BYTES < INF_DIGEST_CAPACITY_BYTES
          && i + 1 < peers->len)
        continue;
      send_digest (swim, recipient, &digest);
      g_array_set_size (digest.entries, 0);
    }
}

/* Finds the peer records that @sender lacks according to its @digest, sends them to it or
 * announces their versions, and returns their number. */
static guint
push_missing (InfSwim *swim, const InfPeer *sender, const InfDigest *digest)
{
  g_autoptr (GPtrArray) lacking = list_lacking (swim, digest);

  if (lacking->len > MAX_UNSOLICITED)
    {
      offer (swim, sender, lacking);
      return lacking->len;
    }
  g_auto (InfIntroducer) introducer = { .swim = swim, .recipient = sender };
  for (guint i = 0; i < lacking->len; i++)
    {
      const InfPeer *peer = g_ptr_array_index (lacking, i);
      inf_introducer_add (&introducer, peer, !find_entry (digest, peer->hint));
    }
  return lacking->len;
}

/* Handles a record version announced by @sender, and requests the record if it is new. */
void
inf_swim_receive_version (InfSwim *swim, const InfPeer *sender, guint64 hint, guint32 incarnation,
                          guint32 sequence, gint64 now_us)
{
  const InfPeer *peer = inf_roster_find (swim->roster, hint);
  const InfDigestEntry entry = { .hint = hint, .incarnation = incarnation, .sequence = sequence };

  if (!peer || compare_versions (&entry, peer) > 0)
    inf_want_list_add (swim->sync->wants, hint, sender->hint, now_us);
}

static void
start_bulk (InfSwim *swim, const InfPeer *partner)
{
  swim->sync->bulk_partner = partner->hint;
  swim->sync->bulk_us = G_MAXINT64;
  swim->sync->n_bulk_tries = 0;
}

static void
stop_bulk (InfSwim *swim)
{
  swim->sync->bulk_partner = 0;
  swim->sync->bulk_us = G_MAXINT64;
}

/* Requests the peer records that @digest lists and that this node lacks or has in an older
 * version. Returns their number. */
static guint
pull_missing (InfSwim *swim, const InfPeer *sender, const InfDigest *digest, gint64 now_us)
{
  guint n_before = inf_want_list_get_size (swim->sync->wants);

  for (guint i = 0; i < digest->entries->len; i++)
    {
      const InfDigestEntry *entry = &g_array_index (digest->entries, InfDigestEntry, i);
      gboolean is_gone = entry->state == INF_PEER_DEAD || entry->state == INF_PEER_LEFT;
      if (!is_gone || inf_roster_find (swim->roster, entry->hint))
        inf_swim_receive_version (swim, sender, entry->hint, entry->incarnation, entry->sequence,
                                  now_us);
    }
  return inf_want_list_get_size (swim->sync->wants) - n_before;
}

/* Finds peers that this node considers dead and @sender does not, or vice versa, although both
 * have the same record of the peer. For each such peer, sends @sender the stored failure reports
 * or proof that the peer is alive. */
static void
reconcile_states (InfSwim *swim, InfPeer *sender, const InfDigest *digest, gint64 now_us)
{
  for (guint i = 0; i < digest->entries->len; i++)
    {
      const InfDigestEntry *entry = &g_array_index (digest->entries, InfDigestEntry, i);
      const InfPeer *peer = inf_roster_find (swim->roster, entry->hint);
      if (!peer || (!peer->is_self && compare_versions (entry, peer) != 0))
        continue;
      if (peer->is_self && entry->state == INF_PEER_DEAD)
        inf_swim_refute_death (swim, sender, entry->incarnation, now_us);
      else if ((entry->state == INF_PEER_DEAD && inf_peer_is_live (peer))
               || (entry->state == INF_PEER_ALIVE && peer->state == INF_PEER_DEAD))
        inf_swim_send_evidence (swim, sender, peer);
    }
}

void
inf_swim_receive_digest (InfSwim *swim, InfPeer *sender, const InfDigest *digest, gint64 now_us)
{
  guint n_pushed = push_missing (swim, sender, digest);
  guint n_pulled = pull_missing (swim, sender, digest, now_us);

  if (n_pushed + n_pulled >= BULK_THRESHOLD)
    start_bulk (swim, sender);
  else if (swim->sync->bulk_partner == sender->hint && swim->sync->bulk_us != G_MAXINT64)
    stop_bulk (swim);
  reconcile_states (swim, sender, digest, now_us);
}

/* Sends requests for missing records, up to the limit on outstanding requests. */
static void
send_wants (InfSwim *swim, gint64 now_us)
{
  g_autoptr (GArray) hints = g_array_new (FALSE, FALSE, sizeof (guint64));
  guint64 source;

  while (inf_want_list_take (swim->sync->wants, now_us, HINTS_PER_WANT, &source, hints))
    {
      const InfPeer *recipient = inf_roster_find (swim->roster, source);
      g_auto (InfWant) want = { 0 };
      inf_want_init (&want);
      for (guint i = 0; i < hints->len; i++)
        {
          guint64 hint = g_array_index (hints, guint64, i);
          gboolean is_known = inf_roster_find (swim->roster, hint) != NULL;
          g_array_append_val (is_known ? want.outdated : want.unknown, hint);
        }
      if (!recipient)
        continue;
      g_autoptr (GBytes) payload = inf_want_encode (&want);
      inf_swim_send (swim, recipient, payload);
    }
}

/* Sends the pending requests for missing peer records. This runs after every received datagram,
 * which may have revealed missing records or delivered requested ones. */
void
inf_swim_pump_wants (InfSwim *swim, gint64 now_us)
{
  send_wants (swim, now_us);
  if (swim->sync->bulk_partner != 0 && swim->sync->bulk_us == G_MAXINT64
      && inf_want_list_get_size (swim->sync->wants) <= BULK_LOW_WATER)
    swim->sync->bulk_us = MAX (now_us, swim->sync->synced_us + BULK_GAP_US);
}

static void
continue_bulk (InfSwim *swim, gint64 now_us)
{
  const InfPeer *partner = inf_roster_find (swim->roster, swim->sync->bulk_partner);

  if (!partner || !inf_peer_is_live (partner) || swim->sync->n_bulk_tries++ == BULK_MAX_TRIES)
    {
      stop_bulk (swim);
      return;
    }
  send_buckets (swim, partner, now_us);
  swim->sync->bulk_us = now_us + BULK_RETRY_US;
}

void
inf_swim_tick_sync (InfSwim *swim, gint64 now_us)
{
  if (now_us >= swim->sync->due_us)
    sync_if_still_needed (swim, now_us);
  if (now_us >= swim->sync->bulk_us)
    continue_bulk (swim, now_us);
  if (now_us >= inf_want_list_get_deadline_us (swim->sync->wants))
    inf_swim_pump_wants (swim, now_us);
}

gint64
inf_swim_get_sync_deadline_us (const InfSwim *swim)
{
  return MIN (MIN (swim->sync->due_us, swim->sync->bulk_us),
              inf_want_list_get_deadline_us (swim->sync->wants));
}
