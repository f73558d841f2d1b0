#pragma once

#include "discovery/table/inf-dht-message.h"
#include "discovery/table/inf-dht-page.h"

#include <glib.h>

/**
 * InfDhtReplica:
 *
 * One node's part of the table: what it has promised and accepted for the keys that it owns. It
 * votes; who asks for votes is inf-dht-core.c. No I/O.
 */
typedef struct _InfDhtReplica InfDhtReplica;

/**
 * InfDhtSaveFunc:
 * @name: which row of the node's store
 * @row: (nullable): what it is from now on; %NULL: gone
 *
 * Rows reach the disk in the order of these calls.
 *
 * Returns: the number of this write, greater than that of the one before
 */
typedef guint64 (*InfDhtSaveFunc) (const char *name, GBytes *row, gpointer user_data);

/**
 * InfDhtChangedFunc:
 * @key: what has another state than before, though perhaps not for good: nothing is decided by one
 *   owner
 */
typedef void (*InfDhtChangedFunc) (const char *key, gpointer user_data);

InfDhtReplica *inf_dht_replica_new (const InfPeerId *self, const InfPeerId *founder,
                                    guint64 new_store, InfDhtSaveFunc save,
                                    InfDhtChangedFunc changed, gpointer user_data);
void inf_dht_replica_free (InfDhtReplica *replica);
gboolean inf_dht_replica_load (InfDhtReplica *replica, const char *name, GBytes *row,
                               GError **error);
void inf_dht_replica_start (InfDhtReplica *replica, gint64 now_us);
void inf_dht_replica_begin (InfDhtReplica *replica);

const InfDhtEpoch *inf_dht_replica_get_epoch (const InfDhtReplica *replica);
guint64 inf_dht_replica_get_store (const InfDhtReplica *replica);
guint64 inf_dht_replica_get_safe_after (const InfDhtReplica *replica);
gboolean inf_dht_replica_is_owner (const InfDhtReplica *replica, guint shard);
gboolean inf_dht_replica_is_ready (const InfDhtReplica *replica, guint shard);
guint64 inf_dht_replica_get_used_bytes (const InfDhtReplica *replica, const InfPeerId *writer,
                                        gboolean by_jobs);
guint inf_dht_replica_count_keys (const InfDhtReplica *replica);
gboolean inf_dht_replica_lookup (const InfDhtReplica *replica, const char *key, InfDhtState *ret);
InfDhtPage *inf_dht_replica_list (const InfDhtReplica *replica, const char *prefix,
                                  const char *after);
InfDhtReport inf_dht_replica_make_report (const InfDhtReplica *replica);

gboolean inf_dht_replica_adopt (InfDhtReplica *replica, const InfDhtEpoch *epoch);
void inf_dht_replica_see_number (InfDhtReplica *replica, guint64 number);
guint64 inf_dht_replica_next_number (InfDhtReplica *replica);

guint64 inf_dht_replica_answer (InfDhtReplica *replica, const InfPeerId *asker,
                                const InfDhtRequest *request, gint64 now_us, InfDhtReply *ret);

/* Taking a shard over */
gboolean inf_dht_replica_was_ready (const InfDhtReplica *replica, guint shard);
guint64 inf_dht_replica_get_digest (const InfDhtReplica *replica, guint shard);
void inf_dht_replica_drop_leftovers (InfDhtReplica *replica, guint shard);
void inf_dht_replica_take_over (InfDhtReplica *replica, guint shard, GHashTable *rows,
                                guint64 clock, gint64 now_us);

/* What is due: an expired value, a deletion that may be forgotten */
typedef void (*InfDhtDueFunc) (const char *key, const InfDhtState *state, gpointer user_data);
void inf_dht_replica_list_due (InfDhtReplica *replica, gint64 now_us, InfDhtDueFunc func,
                               gpointer user_data);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDhtReplica, inf_dht_replica_free)
