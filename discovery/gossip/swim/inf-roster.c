#include "discovery/gossip/swim/inf-roster.h"

#include "discovery/gossip/message/inf-gossip-kinds.h"

#include <string.h>

/* The roster is the list of all known peers. It is split into 256 sorted arrays (leaves) by the
 * first byte of each peer's short ID (hint). This keeps lookups and insertions fast with 10,000
 * peers, and walking the leaves visits all peers in order. An additional unordered list per
 * state makes it cheap to pick a random live peer or to list the suspects.
 *
 * Each leaf stores the XOR of its peers' hashes. The XOR of all leaves is the summary, which
 * nodes compare to find out whether their rosters differ. Updating these values costs two
 * hashes, regardless of the number of peers. */
#define N_STATES 8 /* at least the number of InfPeerState values */

typedef struct
{
  InfPeer **peers;
  guint n_peers;
  guint n_allocated;
  guint n_live;
  guint64 hash;
} Leaf;

struct _InfRoster
{
  Leaf leaves[INF_ROSTER_N_LEAVES];
  GPtrArray *by_state[N_STATES];
  guint n_peers;
  guint n_live;
  guint64 hash;
};

static const InfContact no_contact;

static void
peer_free (InfPeer *peer)
{
  inf_record_unref (peer->certificate);
  inf_peer_record_unref (peer->record);
  g_free (peer->contact);
  g_slice_free (InfPeer, peer);
}

InfRoster *
inf_roster_new (void)
{
  InfRoster *roster = g_new0 (InfRoster, 1);

  for (guint i = 0; i < N_STATES; i++)
    roster->by_state[i] = g_ptr_array_new ();
  return roster;
}

void
inf_roster_free (InfRoster *roster)
{
  if (!roster)
    return;
  for (guint i = 0; i < INF_ROSTER_N_LEAVES; i++)
    {
      for (guint j = 0; j < roster->leaves[i].n_peers; j++)
        peer_free (roster->leaves[i].peers[j]);
      g_free (roster->leaves[i].peers);
    }
  for (guint i = 0; i < N_STATES; i++)
    g_ptr_array_unref (roster->by_state[i]);
  g_free (roster);
}

guint
inf_roster_get_size (const InfRoster *roster)
{
  return roster->n_peers;
}

/**
 * inf_roster_count_live:
 *
 * Returns the number of nodes in the state %INF_PEER_ALIVE or %INF_PEER_SUSPECT, including this
 * node.
 */
guint
inf_roster_count_live (const InfRoster *roster)
{
  return roster->n_live;
}

guint
inf_roster_count_in_state (const InfRoster *roster, InfPeerState state)
{
  return roster->by_state[state]->len;
}

/**
 * inf_roster_get_in_state:
 * @index: must be less than inf_roster_count_in_state()
 *
 * Gets a peer in @state. The order is arbitrary. Iterate backward if the loop changes states or
 * removes peers.
 *
 * Returns: (transfer none): the peer
 */
InfPeer *
inf_roster_get_in_state (const InfRoster *roster, InfPeerState state, guint index)
{
  return g_ptr_array_index (roster->by_state[state], index);
}

static guint
leaf_of (guint64 hint)
{
  return (guint)(hint >> 56);
}

/* Returns the index of the first peer in the sorted array @leaf whose short ID is at least
 * @hint. */
static guint
find_in_leaf (const Leaf *leaf, guint64 hint)
{
  guint low = 0, high = leaf->n_peers;

  while (low < high)
    {
      guint middle = low + (high - low) / 2;
      if (leaf->peers[middle]->hint < hint)
        low = middle + 1;
      else
        high = middle;
    }
  return low;
}

/**
 * inf_roster_find:
 *
 * Returns: (transfer none) (nullable): the peer with the short ID @hint
 */
InfPeer *
inf_roster_find (const InfRoster *roster, guint64 hint)
{
  const Leaf *leaf = &roster->leaves[leaf_of (hint)];
  guint index = find_in_leaf (leaf, hint);

  return index < leaf->n_peers && leaf->peers[index]->hint == hint ? leaf->peers[index] : NULL;
}

/**
 * inf_roster_iter_init:
 *
 * Starts an iteration at the first peer whose short ID (hint) is at least @first. Peers must not be
 * added or removed during the iteration.
 */
void
inf_roster_iter_init (InfRosterIter *iter, const InfRoster *roster, guint64 first)
{
  iter->roster = roster;
  iter->leaf = leaf_of (first);
  iter->index = find_in_leaf (&roster->leaves[iter->leaf], first);
}

/**
 * inf_roster_iter_next:
 *
 * Returns: (transfer none) (nullable): the next peer, or %NULL at the end
 */
InfPeer *
inf_roster_iter_next (InfRosterIter *iter)
{
  for (; iter->leaf < INF_ROSTER_N_LEAVES; iter->leaf++, iter->index = 0)
    {
      const Leaf *leaf = &iter->roster->leaves[iter->leaf];
      if (iter->index < leaf->n_peers)
        return leaf->peers[iter->index++];
    }
  return NULL;
}

/**
 * inf_roster_rank_live:
 *
 * Returns the number of live peers whose short ID is lower than @hint. This is the position of
 * @hint among the live peers sorted by short ID.
 */
guint
inf_roster_rank_live (const InfRoster *roster, guint64 hint)
{
  guint own = leaf_of (hint), rank = 0;
  const Leaf *leaf = &roster->leaves[own];

  for (guint i = 0; i < own; i++)
    rank += roster->leaves[i].n_live;
  for (guint i = 0; i < leaf->n_peers && leaf->peers[i]->hint < hint; i++)
    rank += inf_peer_is_live (leaf->peers[i]) ? 1 : 0;
  return rank;
}

/**
 * inf_roster_get_live:
 * @index: must be less than inf_roster_count_live()
 *
 * Returns: (transfer none): the peer at position @index among the live peers sorted by short ID
 *   (hint)
 */
InfPeer *
inf_roster_get_live (const InfRoster *roster, guint index)
{
  const Leaf *leaf = roster->leaves;
  guint i = 0;

  for (; index >= leaf->n_live; leaf++)
    index -= leaf->n_live;
  for (; !inf_peer_is_live (leaf->peers[i]) || index > 0; i++)
    index -= inf_peer_is_live (leaf->peers[i]) ? 1 : 0;
  return leaf->peers[i];
}

/* The MurmurHash3 finalizer (Appleby, 2011). */
static guint64
mix (guint64 value)
{
  value ^= value >> 33;
  value *= G_GUINT64_CONSTANT (0xff51afd7ed558ccd);
  value ^= value >> 33;
  value *= G_GUINT64_CONSTANT (0xc4ceb9fe1a85ec53);
  value ^= value >> 33;
  return value;
}

/* Returns the contribution of @peer to the hash of the peer list. Peers that are dead or have
 * left contribute nothing, because nodes remove them from their lists at different times. */
static guint64
hash_peer (const InfPeer *peer)
{
  guint64 version = (guint64)inf_peer_record_get_incarnation (peer->record) << 32
                    | inf_peer_record_get_sequence (peer->record);

  if (peer->state == INF_PEER_DEAD || peer->state == INF_PEER_LEFT)
    return 0;
  return mix (peer->hint ^ mix (version));
}

/* Adds @peer to the hashes of the peer list, or removes it if it is included. XOR makes these
 * the same operation. */
static void
toggle_hash (InfRoster *roster, const InfPeer *peer)
{
  guint64 hash = hash_peer (peer);

  roster->leaves[leaf_of (peer->hint)].hash ^= hash;
  roster->hash ^= hash;
}

/**
 * inf_roster_get_summary:
 *
 * Returns a hash (the summary) of the peer list. Two nodes have the
 * same summary if they hold the same record versions for all peers, not counting peers that are
 * dead or have left.
 */
guint64
inf_roster_get_summary (const InfRoster *roster)
{
  return roster->hash;
}

/**
 * inf_roster_get_leaf_hash:
 *
 * Returns the hash of the peers whose short ID (hint) starts with the byte @leaf.
 */
guint64
inf_roster_get_leaf_hash (const InfRoster *roster, guint leaf)
{
  return roster->leaves[leaf].hash;
}

static void
enter_state (InfRoster *roster, InfPeer *peer)
{
  guint n_live = inf_peer_is_live (peer) ? 1 : 0;

  roster->n_live += n_live;
  roster->leaves[leaf_of (peer->hint)].n_live += n_live;
  peer->index_in_state = roster->by_state[peer->state]->len;
  g_ptr_array_add (roster->by_state[peer->state], peer);
  toggle_hash (roster, peer);
}

static void
leave_state (InfRoster *roster, InfPeer *peer)
{
  GPtrArray *list = roster->by_state[peer->state];
  InfPeer *last = g_ptr_array_index (list, list->len - 1);
  guint n_live = inf_peer_is_live (peer) ? 1 : 0;

  toggle_hash (roster, peer);
  roster->n_live -= n_live;
  roster->leaves[leaf_of (peer->hint)].n_live -= n_live;
  last->index_in_state = peer->index_in_state;
  g_ptr_array_remove_index_fast (list, peer->index_in_state);
}

static void
insert_into_leaf (Leaf *leaf, InfPeer *peer)
{
  guint index = find_in_leaf (leaf, peer->hint);

  if (leaf->n_peers == leaf->n_allocated)
    {
      leaf->n_allocated += MAX (4, leaf->n_allocated / 4);
      leaf->peers = g_renew (InfPeer *, leaf->peers, leaf->n_allocated);
    }
  memmove (leaf->peers + index + 1, leaf->peers + index,
           (leaf->n_peers - index) * sizeof *leaf->peers);
  leaf->peers[index] = peer;
  leaf->n_peers++;
}

/**
 * inf_roster_add:
 * @certificate: (transfer none): the peer's verified certificate
 * @record: (transfer none): the same peer's verified record
 *
 * Adds a peer, which must not be in the list yet.
 *
 * Returns: (transfer none): the new peer
 */
InfPeer *
inf_roster_add (InfRoster *roster, InfCertificate *certificate, InfPeerRecord *record,
                InfPeerState state)
{
  InfPeer *peer = g_slice_new0 (InfPeer);

  peer->hint = inf_peer_hint (inf_peer_record_get_peer_id (record));
  peer->certificate = inf_record_ref (certificate);
  peer->record = inf_peer_record_ref (record);
  peer->state = state;
  insert_into_leaf (&roster->leaves[leaf_of (peer->hint)], peer);
  roster->n_peers++;
  enter_state (roster, peer);
  return peer;
}

/**
 * inf_roster_remove:
 *
 * Removes @peer from the roster and frees it.
 */
void
inf_roster_remove (InfRoster *roster, InfPeer *peer)
{
  Leaf *leaf = &roster->leaves[leaf_of (peer->hint)];
  guint index = find_in_leaf (leaf, peer->hint);

  leave_state (roster, peer);
  leaf->n_peers--;
  memmove (leaf->peers + index, leaf->peers + index + 1,
           (leaf->n_peers - index) * sizeof *leaf->peers);
  roster->n_peers--;
  peer_free (peer);
}

/**
 * inf_roster_set_state:
 *
 * Changes #InfPeer.state and updates the lists and hashes. Never assign the field directly.
 */
void
inf_roster_set_state (InfRoster *roster, InfPeer *peer, InfPeerState state)
{
  leave_state (roster, peer);
  peer->state = state;
  enter_state (roster, peer);
}

/**
 * inf_roster_set_record:
 * @record: (transfer none): must be verified
 *
 * Changes #InfPeer.record and updates the hashes. Never assign the field directly.
 */
void
inf_roster_set_record (InfRoster *roster, InfPeer *peer, InfPeerRecord *record)
{
  toggle_hash (roster, peer);
  inf_peer_record_ref (record);
  inf_peer_record_unref (peer->record);
  peer->record = record;
  toggle_hash (roster, peer);
}

/**
 * inf_peer_get_contact:
 *
 * Returns: (transfer none): the address and statistics from direct traffic with @peer, all zero if
 *   there was no such traffic
 */
const InfContact *
inf_peer_get_contact (const InfPeer *peer)
{
  return peer->contact ? peer->contact : &no_contact;
}

/**
 * inf_peer_ensure_contact:
 *
 * Works like inf_peer_get_contact(), but allocates the data if necessary so that it can be
 * modified.
 *
 * Returns: (transfer none): the writable data
 */
InfContact *
inf_peer_ensure_contact (InfPeer *peer)
{
  if (!peer->contact)
    peer->contact = g_new0 (InfContact, 1);
  return peer->contact;
}

gboolean
inf_peer_is_live (const InfPeer *peer)
{
  return peer->state == INF_PEER_ALIVE || peer->state == INF_PEER_SUSPECT;
}

static void
append_address (GPtrArray *texts, const InfAddress *address)
{
  g_autofree char *text = inf_address_is_link (address) ? NULL : inf_address_to_text (address);

  if (text && !g_ptr_array_find_with_equal_func (texts, text, g_str_equal, NULL))
    g_ptr_array_add (texts, g_steal_pointer (&text));
}

static char **
list_addresses (const InfPeer *peer)
{
  const InfContact *contact = inf_peer_get_contact (peer);
  InfAddress addresses[INF_PEER_RECORD_MAX_TARGETS];
  guint n_addresses = inf_peer_record_get_targets (peer->record, addresses);
  GPtrArray *texts = g_ptr_array_new ();

  if (contact->has_address && contact->is_confirmed)
    append_address (texts, &contact->address);
  for (guint i = 0; i < n_addresses; i++)
    append_address (texts, &addresses[i]);
  if (contact->has_address)
    append_address (texts, &contact->address);
  g_ptr_array_add (texts, NULL);
  return (char **)g_ptr_array_free (texts, FALSE);
}

static gboolean
is_behind_nat (const InfPeer *peer)
{
  const InfContact *contact = inf_peer_get_contact (peer);

  return contact->is_confirmed && inf_address_is_ipv4 (&contact->address)
         && !inf_peer_record_has_address (peer->record, &contact->address);
}

/**
 * inf_peer_to_info:
 * @roster: the peer list, used to expand the short IDs in the peer's latency measurements
 *
 * Returns: (transfer full): a snapshot of @peer
 */
InfPeerInfo *
inf_peer_to_info (const InfPeer *peer, const InfRoster *roster)
{
  InfPeerInfo *info = inf_peer_info_copy (inf_peer_record_get_info (peer->record));
  const InfContact *contact = inf_peer_get_contact (peer);
  InfPeerRecordNeighbor neighbors[INF_PEER_RECORD_MAX_NEIGHBORS];
  guint n_neighbors = inf_peer_record_get_neighbors (peer->record, neighbors);

  info->certificate = inf_record_ref (peer->certificate);
  inf_set_string (&info->name, g_strdup (peer->certificate->terms.name));
  inf_set_strv (&info->addresses, list_addresses (peer));
  info->is_self = peer->is_self;
  info->state = peer->state;
  info->rtt_us = contact->rtt.smoothed_us;
  info->loss_permille = contact->n_pings > 0 ? contact->loss_permille : INF_LOSS_UNKNOWN;
  info->last_seen_us = contact->last_seen_us;
  info->last_seen_unix_us = MAX (contact->last_seen_unix_us, info->signed_unix_us);
  info->is_behind_nat = is_behind_nat (peer);
  info->is_udp_blocked = contact->is_confirmed && inf_address_is_link (&contact->address)
                         && contact->udp_seen_us == 0;
  for (guint i = 0; i < n_neighbors; i++)
    {
      const InfPeer *neighbor = inf_roster_find (roster, neighbors[i].hint);
      if (!neighbor)
        continue;
      InfNeighbor entry = { .id = *inf_peer_record_get_peer_id (neighbor->record),
                            .rtt_us = neighbors[i].rtt_us,
                            .loss_permille = neighbors[i].loss_permille };
      g_array_append_val (info->neighbors, entry);
    }
  return info;
}
