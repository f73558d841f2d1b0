#pragma once

#include "discovery/gossip/inf-gossip.h"
#include "discovery/identity/inf-membership.h"
#include "discovery/link/inf-links.h"
#include "discovery/table/inf-dht-item.h"
#include "discovery/table/inf-dht-page.h"

#include <gio/gio.h>

/**
 * InfDht:
 *
 * The table that the members of a grid keep together, as one node has it: its own part, and the way
 * to all others. Belongs to the main context in which it was made; waits for neither disk nor
 * network.
 */
typedef struct _InfDht InfDht;

/**
 * InfDhtEntry:
 * @version: greater with each change of the key; 0 when it never was, or long ago
 * @item: what it has; the value is %NULL when that is nothing
 * @is_stale: whether this is one node's own copy, which may be old
 */
typedef struct
{
  guint64 version;
  InfDhtItem item;
  gboolean is_stale;
} InfDhtEntry;

void inf_dht_entry_clear (InfDhtEntry *entry);

/**
 * InfDhtStats:
 * @epoch: the number of the epoch
 * @n_members: how many nodes keep the table
 * @is_member: whether this one does
 * @n_shards: how many of the 256 shards are this node's
 * @n_ready: how many of them it has taken over in full
 * @n_keys: keys that it has itself
 * @used_bytes: what the values of this member and its jobs take here
 */
typedef struct
{
  guint64 epoch;
  guint n_members;
  gboolean is_member;
  guint n_shards;
  guint n_ready;
  guint n_keys;
  guint64 used_bytes;
} InfDhtStats;

/**
 * InfDhtMergeFunc:
 * @writer: who puts something there
 * @kept: (nullable): what it has
 * @offered: what is put
 * @error: why that is refused
 *
 * Returns: (transfer full) (nullable): what it is to have
 */
typedef GBytes *(*InfDhtMergeFunc) (const char *key, const InfPeerId *writer, GBytes *kept,
                                    GBytes *offered, GError **error);

InfDht *inf_dht_new (InfLinks *links, InfGossip *gossip, InfMembership *membership,
                     const char *state_dir);
void inf_dht_stop (InfDht *dht);
void inf_dht_set_merge (InfDht *dht, const char *prefix, InfDhtMergeFunc merge);

/* Where @if_version is given, the key must have that version; 0: nothing. */
void inf_dht_get_async (InfDht *dht, const char *key, gboolean may_be_old,
                        GCancellable *cancellable, GAsyncReadyCallback callback,
                        gpointer user_data);
void inf_dht_put_async (InfDht *dht, const char *key, GBytes *value, guint32 ttl_s,
                        const guint64 *if_version, GCancellable *cancellable,
                        GAsyncReadyCallback callback, gpointer user_data);
void inf_dht_delete_async (InfDht *dht, const char *key, const guint64 *if_version,
                           GCancellable *cancellable, GAsyncReadyCallback callback,
                           gpointer user_data);
void inf_dht_watch_async (InfDht *dht, const char *key, guint64 version, GCancellable *cancellable,
                          GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_dht_finish (GAsyncResult *result, InfDhtEntry *ret, GError **error);

void inf_dht_list_async (InfDht *dht, const char *prefix, const char *after,
                         GAsyncReadyCallback callback, gpointer user_data);
InfDhtPage *inf_dht_list_finish (GAsyncResult *result, GError **error);

void inf_dht_recover_async (InfDht *dht, gboolean is_meant, GAsyncReadyCallback callback,
                            gpointer user_data);
InfDhtRecovery *inf_dht_recover_finish (GAsyncResult *result, GError **error);

guint inf_dht_find_owners (InfDht *dht, const char *key, InfPeerId ret_owners[3]);
void inf_dht_get_stats (InfDht *dht, InfDhtStats *ret);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfDhtEntry, inf_dht_entry_clear)
