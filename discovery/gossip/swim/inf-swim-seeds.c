#include "discovery/gossip/swim/inf-swim-private.h"

#include "common/inf-backoff.h"

/* Seeds are addresses at which members may be found: peers from the last run, addresses in the
 * invite, and addresses that the user added. A new seed is tried immediately, then with
 * exponential backoff from 0.2 s. After N_QUICK attempts it is retried slowly but indefinitely,
 * because it may lead to the other side of a partition. A seed is skipped while its peer is
 * alive. */
#define SLOW_GAP_US (60 * INF_SWIM_SECOND_US)
#define N_QUICK 8
#define MAX_SEEDS 256
static const InfBackoff backoff
    = { .first_us = INF_SWIM_SECOND_US / 5, .factor = 2, .max_us = SLOW_GAP_US };

/* After a restart, the first multicast is delayed this long, so that the peers saved by the last
 * run are tried first. */
#define HEAD_START_US (INF_SWIM_SECOND_US / 5)

/* Saved peers are contacted in batches, because one reply is enough to learn about the rest. */
#define BATCH 4
#define BATCH_GAP_US (INF_SWIM_SECOND_US / 4)
#define MAX_SAVED_PEERS 64

/* After this many UDP attempts to reach an address, a TCP link is tried as well. */
#define N_BEFORE_LINK 3

typedef struct
{
  InfAddress address;
  guint64 hint; /* the short ID of the peer there, or 0 if unknown */
  gint64 next_us;
  guint n_tries;
  gboolean can_wait; /* skip the fast retries if any peer is known */
} Seed;

struct _InfSwimSeeds
{
  GArray *list;
  GHashTable *saved; /* short peer ID → InfSwimSavedPeer */
  gint64 next_us;
};

gint64
inf_swim_get_seeds_deadline_us (const InfSwim *swim)
{
  return swim->seeds->next_us;
}

static void
saved_peer_free (gpointer data)
{
  InfSwimSavedPeer *saved = data;

  inf_record_unref (saved->certificate);
  inf_peer_record_unref (saved->record);
  g_free (saved);
}

void
inf_swim_init_seeds (InfSwim *swim)
{
  swim->seeds = g_new0 (InfSwimSeeds, 1);
  swim->seeds->list = g_array_new (FALSE, FALSE, sizeof (Seed));
  swim->seeds->saved = g_hash_table_new_full (g_int64_hash, g_int64_equal, NULL, saved_peer_free);
  swim->seeds->next_us = G_MAXINT64;
}

void
inf_swim_clear_seeds (InfSwim *swim)
{
  g_array_unref (swim->seeds->list);
  g_hash_table_unref (swim->seeds->saved);
  g_free (swim->seeds);
}

static Seed *
find_seed (const InfSwim *swim, const InfAddress *address)
{
  for (guint i = 0; i < swim->seeds->list->len; i++)
    {
      Seed *seed = &g_array_index (swim->seeds->list, Seed, i);
      if (inf_address_equal (&seed->address, address))
        return seed;
    }
  return NULL;
}

static void
add_seed (InfSwim *swim, const InfAddress *address, guint64 hint, gint64 delay_us, gint64 now_us)
{
  const Seed seed = {
    .address = *address,
    .hint = hint,
    .next_us = now_us + delay_us,
    .can_wait = delay_us > 0,
  };
  Seed *known = find_seed (swim, address);

  if (known)
    {
      guint64 known_hint = known->hint;
      *known = seed;
      known->hint = hint ? hint : known_hint;
    }
  else if (swim->seeds->list->len < MAX_SEEDS)
    g_array_append_val (swim->seeds->list, seed);
  swim->seeds->next_us = MIN (swim->seeds->next_us, seed.next_us);
}

/**
 * inf_swim_add_seed:
 *
 * Adds an address at which to look for the grid (a seed). The address is retried until a member
 * replies, and skipped while that member is alive.
 */
void
inf_swim_add_seed (InfSwim *swim, const InfAddress *address, gint64 now_us)
{
  add_seed (swim, address, 0, 0, now_us);
}

/**
 * inf_swim_add_late_seed:
 *
 * Works like inf_swim_add_seed(), but the address is first tried after @delay_us. If a peer is
 * found before then, the address is only tried at long intervals.
 */
void
inf_swim_add_late_seed (InfSwim *swim, const InfAddress *address, gint64 delay_us, gint64 now_us)
{
  add_seed (swim, address, 0, delay_us, now_us);
}

/* Validates a saved certificate and record as if they had come from the network. */
static InfSwimSavedPeer *
check_saved_peer (InfSwim *swim, GBytes *certificate_bytes, GBytes *record_bytes)
{
  g_autoptr (InfPeerRecord) record
      = inf_peer_record_from_bytes (record_bytes, inf_membership_get_grid (swim->membership), NULL);
  g_autoptr (InfCertificate) certificate
      = inf_membership_check (swim->membership, certificate_bytes, NULL);

  if (!record || !certificate || !inf_peer_record_verify (record)
      || !inf_peer_id_equal (inf_peer_record_get_peer_id (record), &certificate->peer_id)
      || inf_peer_hint (inf_peer_record_get_peer_id (record)) == swim->self.hint)
    return NULL;
  InfSwimSavedPeer *saved = g_new0 (InfSwimSavedPeer, 1);
  saved->hint = inf_peer_hint (inf_peer_record_get_peer_id (record));
  saved->certificate = g_steal_pointer (&certificate);
  saved->record = g_steal_pointer (&record);
  return saved;
}

/**
 * inf_swim_add_saved_peer:
 * @address: (nullable): where the peer was last reached
 *
 * Adds a peer that was saved by an earlier run. The peer is contacted before any multicast is sent.
 * It enters the peer list, and is announced to other nodes, only after it sends a datagram.
 */
void
inf_swim_add_saved_peer (InfSwim *swim, GBytes *certificate, GBytes *record,
                         const InfAddress *address, gint64 now_us)
{
  InfAddress addresses[INF_PEER_RECORD_MAX_TARGETS];
  guint n_known = g_hash_table_size (swim->seeds->saved);
  gint64 delay_us = n_known / BATCH * BATCH_GAP_US;

  if (n_known >= MAX_SAVED_PEERS)
    return;
  InfSwimSavedPeer *saved = check_saved_peer (swim, certificate, record);
  if (!saved)
    return;
  g_hash_table_replace (swim->seeds->saved, &saved->hint, saved);
  inf_swim_delay_first_multicast (swim, now_us + HEAD_START_US);
  if (address)
    add_seed (swim, address, saved->hint, delay_us, now_us);
  else if (inf_peer_record_get_targets (saved->record, addresses) > 0)
    add_seed (swim, &addresses[0], saved->hint, delay_us, now_us);
}

const InfSwimSavedPeer *
inf_swim_get_saved_peer (const InfSwim *swim, guint64 hint)
{
  return g_hash_table_lookup (swim->seeds->saved, &hint);
}

/* Returns: (transfer container) (element-type InfPeerRecord): the relays that an earlier run saved
 *   and this run has not heard of */
GPtrArray *
inf_swim_list_unseen_relays (const InfSwim *swim)
{
  GPtrArray *records = g_ptr_array_new ();
  GHashTableIter iter;
  InfSwimSavedPeer *saved;

  g_hash_table_iter_init (&iter, swim->seeds->saved);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&saved))
    if (inf_peer_record_is_relay (saved->record) && !inf_roster_find (swim->roster, saved->hint))
      g_ptr_array_add (records, saved->record);
  return records;
}

/**
 * inf_swim_choose_absent_relay:
 *
 * Returns: (transfer none) (nullable): the last record of a random relay that is not live, or that
 *   an earlier run saved and this run has not heard of
 */
InfPeerRecord *
inf_swim_choose_absent_relay (InfSwim *swim)
{
  static const InfPeerState states[] = { INF_PEER_DEAD, INF_PEER_LEFT, INF_PEER_AWAY };
  g_autoptr (GPtrArray) records = inf_swim_list_unseen_relays (swim);

  for (guint k = 0; k < G_N_ELEMENTS (states); k++)
    for (guint i = 0; i < inf_roster_count_in_state (swim->roster, states[k]); i++)
      {
        const InfPeer *peer = inf_roster_get_in_state (swim->roster, states[k], i);
        if (!peer->is_self && inf_peer_record_is_relay (peer->record))
          g_ptr_array_add (records, peer->record);
      }
  return records->len > 0 ? records->pdata[inf_swim_random (swim) % records->len] : NULL;
}

/* Moves the peer with the short ID @hint from the peers saved by an earlier run to the peer
 * list, now that it has sent a datagram. */
InfPeer *
inf_swim_restore_peer (InfSwim *swim, guint64 hint, gint64 now_us)
{
  const InfSwimSavedPeer *saved = inf_swim_get_saved_peer (swim, hint);
  gboolean is_new;

  if (!saved)
    return NULL;
  g_autoptr (GBytes) certificate = g_bytes_ref (saved->certificate->bytes);
  g_autoptr (GBytes) record = g_bytes_ref (inf_peer_record_get_bytes (saved->record));
  g_hash_table_remove (swim->seeds->saved, &hint);
  return inf_swim_admit (swim, certificate, record, now_us, &is_new);
}

/* If @address is one of the addresses at which this node looks for the grid, records that the
 * peer with the short ID @hint replied from there. */
void
inf_swim_seed_replied (InfSwim *swim, guint64 hint, const InfAddress *address)
{
  Seed *seed = find_seed (swim, address);

  if (seed)
    seed->hint = hint;
}

/* Resets the retry delays of all addresses at which this node looks for the grid. Call this
 * after a network change. */
void
inf_swim_retry_seeds (InfSwim *swim, gint64 now_us)
{
  for (guint i = 0; i < swim->seeds->list->len; i++)
    {
      Seed *seed = &g_array_index (swim->seeds->list, Seed, i);
      seed->next_us = MIN (seed->next_us, now_us + i / BATCH * BATCH_GAP_US);
      seed->n_tries = 0;
    }
  if (swim->seeds->list->len > 0)
    swim->seeds->next_us = now_us;
}

/* Returns: (nullable): the live peer that replied at the seed @address */
const InfPeer *
inf_swim_find_seed_peer (const InfSwim *swim, const InfAddress *address)
{
  const Seed *seed = find_seed (swim, address);
  const InfPeer *peer = seed && seed->hint ? inf_roster_find (swim->roster, seed->hint) : NULL;

  return peer && inf_peer_is_live (peer) && inf_peer_get_contact (peer)->is_confirmed ? peer : NULL;
}

static gboolean
can_skip (const InfSwim *swim, const Seed *seed)
{
  for (guint i = 0; i < swim->self.n_addresses; i++)
    if (inf_address_equal (&seed->address, &swim->self.addresses[i]))
      return TRUE;
  return inf_swim_find_seed_peer (swim, &seed->address) != NULL;
}

static void
try_seed (InfSwim *swim, Seed *seed, gint64 now_us)
{
  gboolean has_peers = inf_roster_count_live (swim->roster) > 1;
  gint64 slow_us = SLOW_GAP_US * (has_peers ? swim->seeds->list->len : 1);

  if (can_skip (swim, seed) || (has_peers && seed->can_wait))
    {
      seed->can_wait = FALSE;
      seed->n_tries = MAX (seed->n_tries, N_QUICK);
      seed->next_us = now_us + inf_swim_jitter (swim, slow_us);
      return;
    }
  seed->can_wait = FALSE;
  inf_swim_send_hello_to (swim, seed->hint, &seed->address, seed->n_tries >= N_BEFORE_LINK);
  gint64 gap_us
      = seed->n_tries < N_QUICK ? inf_backoff_get_delay_us (&backoff, seed->n_tries) : slow_us;
  seed->next_us = now_us + inf_swim_jitter (swim, gap_us);
  seed->n_tries = MIN (seed->n_tries + 1, N_QUICK);
}

void
inf_swim_tick_seeds (InfSwim *swim, gint64 now_us)
{
  if (now_us < swim->seeds->next_us)
    return;
  swim->seeds->next_us = G_MAXINT64;
  for (guint i = 0; i < swim->seeds->list->len; i++)
    {
      Seed *seed = &g_array_index (swim->seeds->list, Seed, i);
      if (now_us >= seed->next_us)
        try_seed (swim, seed, now_us);
      swim->seeds->next_us = MIN (swim->seeds->next_us, seed->next_us);
    }
}
