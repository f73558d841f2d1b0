#pragma once

#include "common/inf-db.h"
#include "discovery/dht/inf-dht-item.h"
#include "discovery/dht/inf-dht-shard.h"

#define INF_DHT_TOMBSTONE_LIFETIME_US (90 * G_TIME_SPAN_DAY)

/* The functions below store a node's items in a database with this schema. Their errors are those
 * of inf_db_fail(). The items that they return have no writer, certificate or value hash. */
extern const InfDbSchema inf_dht_store_schema;

/**
 * InfDhtSummary:
 * @hashes: for each shard, the XOR of the positions of its items; 0 if it is empty
 * @n_keys: for each shard, the items that have a value
 */
typedef struct
{
  guint64 hashes[INF_DHT_N_SHARDS];
  guint n_keys[INF_DHT_N_SHARDS];
} InfDhtSummary;

gboolean inf_dht_store_get (InfDb *db, const char *key, InfDhtItem **ret_item, GError **error);
gboolean inf_dht_store_put (InfDb *db, const InfDhtItem *item, GError **error);
InfDhtItem *inf_dht_store_find (InfDb *db, guint64 position);

GPtrArray *inf_dht_store_list_headers (InfDb *db, const InfDhtShardSet *shards, const char *prefix,
                                       const char *after, guint max_items, GError **error);
GArray *inf_dht_store_list_positions (InfDb *db, const InfDhtShardSet *shards, guint64 first,
                                      guint64 last, guint max_items, GError **error);
gboolean inf_dht_store_summarize (InfDb *db, InfDhtSummary *ret_summary, GError **error);
guint inf_dht_store_count_keys (InfDb *db, const char *prefix);
guint64 inf_dht_store_get_used_bytes (InfDb *db, const InfPeerId *writer, gboolean is_of_job);

gboolean inf_dht_store_drop_shard (InfDb *db, guint shard, const InfPeerId *self, GError **error);
gboolean inf_dht_store_has_older_protected (InfDb *db, gint64 version);
gboolean inf_dht_store_drop_older (InfDb *db, gint64 version, gboolean drops_protected,
                                   GError **error);
gboolean inf_dht_store_collect_garbage (InfDb *db, gint64 now_unix_us, gboolean purges_tombstones);
