#include "discovery/gossip/inf-peer-cache.h"

#include "discovery/identity/inf-node-name.h"

#include <string.h>

/* A snapshot, and the values that it was made from. */
typedef struct
{
  guint64 hint;
  InfPeerInfo *info;
  InfPeerRecord *record;
  InfContact contact;
  InfPeerRecordNeighbor neighbors[INF_PEER_RECORD_MAX_NEIGHBORS]; /* those of @record */
  guint n_neighbors;
  guint known_neighbors; /* a snapshot lists only those that the roster has */
} Entry;

struct _InfPeerCache
{
  GHashTable *entries; /* hint → Entry */
};

static void
entry_free (gpointer data)
{
  Entry *entry = data;

  inf_peer_info_unref (entry->info);
  inf_peer_record_unref (entry->record);
  g_free (entry);
}

InfPeerCache *
inf_peer_cache_new (void)
{
  InfPeerCache *self = g_new (InfPeerCache, 1);

  self->entries = g_hash_table_new_full (g_int64_hash, g_int64_equal, NULL, entry_free);
  return self;
}

void
inf_peer_cache_free (InfPeerCache *self)
{
  g_hash_table_unref (self->entries);
  g_free (self);
}

/* Returns a bit for each neighbor of @entry that is in @roster. */
static guint
find_known_neighbors (const Entry *entry, const InfRoster *roster)
{
  guint known = 0;

  for (guint i = 0; i < entry->n_neighbors; i++)
    if (inf_roster_find (roster, entry->neighbors[i].hint))
      known |= 1U << i;
  return known;
}

static gboolean
is_current (const Entry *entry, const InfPeer *peer, const InfRoster *roster, const char *name)
{
  return entry->record == peer->record && entry->info->certificate == peer->certificate
         && entry->info->state == peer->state
         && entry->known_neighbors == find_known_neighbors (entry, roster)
         && memcmp (&entry->contact, inf_peer_get_contact (peer), sizeof entry->contact) == 0
         && g_str_equal (entry->info->name, name);
}

/**
 * inf_peer_cache_get:
 * @peer: an entry of @roster
 * @membership: supplies the peer's name
 *
 * Returns: (transfer full): a current snapshot of @peer, which must not be modified
 */
InfPeerInfo *
inf_peer_cache_get (InfPeerCache *self, const InfPeer *peer, const InfRoster *roster,
                    const InfMembership *membership)
{
  const char *name = inf_node_name_get (membership, peer->certificate);
  Entry *entry = g_hash_table_lookup (self->entries, &peer->hint);

  if (entry && is_current (entry, peer, roster, name))
    return inf_peer_info_ref (entry->info);
  /* The roster drops peers without notice, so their entries accumulate. */
  if (g_hash_table_size (self->entries) > 2 * inf_roster_get_size (roster))
    g_hash_table_remove_all (self->entries);

  entry = g_new (Entry, 1);
  entry->hint = peer->hint;
  entry->info = inf_peer_to_info (peer, roster);
  inf_set_string (&entry->info->name, g_strdup (name));
  entry->record = inf_peer_record_ref (peer->record);
  /* An assignment need not copy the padding, which is_current() compares too. */
  memcpy (&entry->contact, inf_peer_get_contact (peer), sizeof entry->contact);
  entry->n_neighbors = inf_peer_record_get_neighbors (peer->record, entry->neighbors);
  entry->known_neighbors = find_known_neighbors (entry, roster);
  g_hash_table_replace (self->entries, &entry->hint, entry);
  return inf_peer_info_ref (entry->info);
}
