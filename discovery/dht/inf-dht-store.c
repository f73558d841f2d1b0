#include "discovery/dht/inf-dht-store.h"

/* A value is kept this long after it expires, for nodes whose clock is slightly behind. */
#define EXPIRY_GRACE_US G_TIME_SPAN_MINUTE
/* Limits how long one call of inf_dht_store_collect_garbage() takes. */
#define GARBAGE_BATCH 500

/* Triggers keep the tables `shards` and `usage` consistent with `items`. SQLite has no XOR. */
/* clang-format off */
#define UPDATE_TOTALS(row, sign)                                                                   \
  "INSERT INTO shards SELECT " row ".position >> " G_STRINGIFY (INF_DHT_DIGEST_BITS) ","           \
  " " row ".position, " sign "(" row ".value NOTNULL) WHERE " row ".position NOTNULL"              \
  " ON CONFLICT DO UPDATE SET hash = (hash | excluded.hash) - (hash & excluded.hash),"             \
  " n_keys = n_keys + excluded.n_keys;"                                                            \
  "INSERT INTO usage SELECT " row ".writer, " row ".is_of_job,"                                    \
  " " sign "(length (CAST (" row ".key AS BLOB)) + coalesce (length (" row ".value) + 256, 128))"  \
  " WHERE " row ".position NOTNULL ON CONFLICT DO UPDATE SET bytes = bytes + excluded.bytes;"
/* clang-format on */
#define ADD_NEW UPDATE_TOTALS ("new", "+")
#define REMOVE_OLD UPDATE_TOTALS ("old", "-")

/* An item without a position belongs to no shard; see inf_dht_store_drop_shard(). `due` is the time
 * at which its value is discarded or, if it has none, the item is. */
static const char tables[]
    = "CREATE TABLE items (key TEXT PRIMARY KEY, position INTEGER, version INTEGER NOT NULL,"
      " expires INTEGER NOT NULL, rank INTEGER NOT NULL, due INTEGER, writer BLOB NOT NULL,"
      " is_of_job INTEGER NOT NULL, header BLOB NOT NULL, value BLOB) STRICT;"
      "CREATE INDEX items_by_position ON items (position);"
      "CREATE INDEX items_by_due ON items (due) WHERE due NOTNULL;"
      "CREATE TABLE shards (shard INTEGER PRIMARY KEY, hash INTEGER NOT NULL,"
      " n_keys INTEGER NOT NULL) STRICT;"
      "CREATE TABLE usage (writer BLOB, is_of_job INTEGER, bytes INTEGER NOT NULL,"
      " PRIMARY KEY (writer, is_of_job)) STRICT, WITHOUT ROWID;"
      "CREATE TRIGGER added AFTER INSERT ON items BEGIN " ADD_NEW " END;"
      "CREATE TRIGGER removed AFTER DELETE ON items BEGIN " REMOVE_OLD " END;"
      "CREATE TRIGGER changed AFTER UPDATE ON items BEGIN " REMOVE_OLD ADD_NEW " END;"
      /* for inf-dht-peers.c and inf-dht-history.c */
      "CREATE TABLE peers (id BLOB PRIMARY KEY, certificate BLOB NOT NULL, state INTEGER NOT NULL,"
      " first_seen INTEGER NOT NULL, offline_since INTEGER NOT NULL) STRICT, WITHOUT ROWID;"
      "CREATE TABLE history (start INTEGER NOT NULL, own_start INTEGER NOT NULL,"
      " last_contact INTEGER NOT NULL) STRICT;";

const InfDbSchema inf_dht_store_schema
    = { .label = "DHT database", .application_id = 0x496e6654 /* "InfT" */, .sql = tables };

#define SELECT_ITEM "SELECT key, position, version, expires, rank, header, value FROM items "

static InfDhtItem *
read_item (InfDbQuery *query)
{
  g_autoptr (InfDhtItem) item = inf_record_new (&inf_dht_item_type);

  g_clear_pointer (&item->key, g_free);
  if (!inf_db_next (query, INF_DB_INTO (item->key), INF_DB_INTO (item->position),
                    INF_DB_INTO (item->version), INF_DB_INTO (item->expires_unix_us),
                    INF_DB_INTO (item->rank), INF_DB_INTO (item->header),
                    INF_DB_INTO (item->value)))
    return NULL;
  return g_steal_pointer (&item);
}

/* @ret_item: (out) (transfer full) (nullable): its position is 0 if it belongs to no shard */
gboolean
inf_dht_store_get (InfDb *db, const char *key, InfDhtItem **ret_item, GError **error)
{
  g_auto (InfDbQuery) query
      = inf_db_query (db, error, SELECT_ITEM "WHERE key = ?1", INF_DB_TEXT (key));

  *ret_item = read_item (&query);
  return !query.has_failed;
}

/* Returns: (transfer full) (nullable): the item at @position, unless it has been replaced */
InfDhtItem *
inf_dht_store_find (InfDb *db, guint64 position)
{
  g_auto (InfDbQuery) query
      = inf_db_query (db, NULL, SELECT_ITEM "WHERE position = ?1", INF_DB_UINT (position));

  return read_item (&query);
}

/* Replaces the item of the same key, if there is one. */
gboolean
inf_dht_store_put (InfDb *db, const InfDhtItem *item, GError **error)
{
  gint64 due_unix_us = 0;

  if (!item->value)
    due_unix_us = MAX (item->version, item->expires_unix_us) + INF_DHT_TOMBSTONE_LIFETIME_US;
  else if (item->expires_unix_us != 0)
    due_unix_us = item->expires_unix_us + EXPIRY_GRACE_US;
  return inf_db_execute (
      db, error,
      "INSERT INTO items VALUES (?1, ?2, ?3, ?4, ?5, nullif (?6, 0), ?7, ?8, ?9, ?10)"
      " ON CONFLICT DO UPDATE SET (position, version, expires, rank, due, writer, header, value)"
      " = (?2, ?3, ?4, ?5, nullif (?6, 0), ?7, ?9, ?10)",
      INF_DB_TEXT (item->key), INF_DB_UINT (item->position), INF_DB_INT (item->version),
      INF_DB_INT (item->expires_unix_us), INF_DB_INT (item->rank), INF_DB_INT (due_unix_us),
      INF_DB_ID (item->writer), INF_DB_INT (inf_dht_key_is_of_job (item->key)),
      INF_DB_BYTES (item->header), INF_DB_BYTES (item->value));
}

/**
 * inf_dht_store_list_headers:
 *
 * Returns: (transfer full) (nullable) (element-type GBytes): the headers of the first keys that
 *   start with @prefix and sort after @after, including tombstones
 */
GPtrArray *
inf_dht_store_list_headers (InfDb *db, const InfDhtShardSet *shards, const char *prefix,
                            const char *after, guint max_items, GError **error)
{
  g_autoptr (GPtrArray) headers = g_ptr_array_new_with_free_func ((GDestroyNotify)g_bytes_unref);
  /* UTF-8 never has this byte, so every key with the prefix sorts before the limit. */
  g_autofree char *limit = g_strconcat (prefix, "\xff", NULL);
  g_auto (InfDbQuery) query = inf_db_query (
      db, error,
      "SELECT position, header FROM items WHERE key >= max (?1, ?2) AND key != ?2 AND key < ?3"
      " AND position NOTNULL ORDER BY key",
      INF_DB_TEXT (prefix), INF_DB_TEXT (after), INF_DB_TEXT (limit));

  while (headers->len < max_items)
    {
      guint64 position;
      g_autoptr (GBytes) header = NULL;

      if (!inf_db_next (&query, INF_DB_INTO (position), INF_DB_INTO (header)))
        break;
      if (inf_dht_shard_set_contains (shards, inf_dht_position_get_shard (position)))
        g_ptr_array_add (headers, g_steal_pointer (&header));
    }
  return query.has_failed ? NULL : g_steal_pointer (&headers);
}

/**
 * inf_dht_store_list_positions:
 *
 * Returns: (transfer full) (nullable) (element-type guint64): the lowest positions in @shards from
 *   @first to @last inclusive, in ascending order
 */
GArray *
inf_dht_store_list_positions (InfDb *db, const InfDhtShardSet *shards, guint64 first, guint64 last,
                              guint max_items, GError **error)
{
  g_autoptr (GArray) positions = g_array_new (FALSE, FALSE, sizeof (guint64));

  for (guint shard = inf_dht_position_get_shard (first);
       shard <= inf_dht_position_get_shard (last) && positions->len < max_items; shard++)
    {
      if (!inf_dht_shard_set_contains (shards, shard))
        continue;
      guint64 low = MAX (first, inf_dht_shard_get_first_position (shard));
      guint64 high = MIN (last, inf_dht_shard_get_last_position (shard)), position;
      g_auto (InfDbQuery) query = inf_db_query (
          db, error, "SELECT position FROM items WHERE position BETWEEN ?1 AND ?2 ORDER BY 1",
          INF_DB_UINT (low), INF_DB_UINT (high));

      while (positions->len < max_items && inf_db_next (&query, INF_DB_INTO (position)))
        g_array_append_val (positions, position);
      if (query.has_failed)
        return NULL;
    }
  return g_steal_pointer (&positions);
}

/* @ret_summary: (out): set even on failure */
gboolean
inf_dht_store_summarize (InfDb *db, InfDhtSummary *ret_summary, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (db, error, "SELECT shard, hash, n_keys FROM shards");
  guint shard, n_keys;
  guint64 hash;

  memset (ret_summary, 0, sizeof *ret_summary);
  while (inf_db_next (&query, INF_DB_INTO (shard), INF_DB_INTO (hash), INF_DB_INTO (n_keys)))
    {
      ret_summary->hashes[shard % INF_DHT_N_SHARDS] = hash;
      ret_summary->n_keys[shard % INF_DHT_N_SHARDS] = n_keys;
    }
  return !query.has_failed;
}

/**
 * inf_dht_store_get_used_bytes:
 * @is_of_job: selects either the keys under `job/` or all others
 *
 * Returns: the size of the keys and values from @writer, plus 256 bytes for each value and 128 for
 *   each tombstone
 */
guint64
inf_dht_store_get_used_bytes (InfDb *db, const InfPeerId *writer, gboolean is_of_job)
{
  g_auto (InfDbQuery) query
      = inf_db_query (db, NULL, "SELECT bytes FROM usage WHERE writer = ?1 AND is_of_job = ?2",
                      INF_DB_ID (*writer), INF_DB_INT (is_of_job));
  guint64 used_bytes = 0;

  inf_db_next (&query, INF_DB_INTO (used_bytes));
  return used_bytes;
}

/* Returns: the number of keys that start with @prefix and have a value */
guint
inf_dht_store_count_keys (InfDb *db, const char *prefix)
{
  g_auto (InfDbQuery) query = inf_db_query (
      db, NULL,
      "SELECT count (*) FROM items WHERE key >= ?1 AND key < ?1 || x'ff' AND value NOTNULL",
      INF_DB_TEXT (prefix));
  guint n_keys = 0;

  inf_db_next (&query, INF_DB_INTO (n_keys));
  return n_keys;
}

/**
 * inf_dht_store_drop_shard:
 *
 * Empties @shard. The keys of this node's jobs remain readable outside of any shard, because this
 * node decides the conditional writes to them.
 */
gboolean
inf_dht_store_drop_shard (InfDb *db, guint shard, const InfPeerId *self, GError **error)
{
  InfDbValue first = INF_DB_UINT (inf_dht_shard_get_first_position (shard));
  InfDbValue last = INF_DB_UINT (inf_dht_shard_get_last_position (shard));

  return inf_db_execute (db, error,
                         "UPDATE items SET position = NULL"
                         " WHERE position BETWEEN ?1 AND ?2 AND is_of_job AND writer = ?3",
                         first, last, INF_DB_ID (*self))
         && inf_db_execute (db, error, "DELETE FROM items WHERE position BETWEEN ?1 AND ?2", first,
                            last);
}

/* Ranked items are never deleted, so they have no tombstones to miss. */
#define IS_OLDER "version < ?1 AND rank = 0"
#define IS_PROTECTED "(is_of_job OR key GLOB 'peer/*')"

gboolean
inf_dht_store_has_older_protected (InfDb *db, gint64 version)
{
  g_auto (InfDbQuery) query = inf_db_query (
      db, NULL, "SELECT 1 FROM items WHERE " IS_OLDER " AND " IS_PROTECTED, INF_DB_INT (version));

  return inf_db_next (&query);
}

gboolean
inf_dht_store_drop_older (InfDb *db, gint64 version, gboolean drops_protected, GError **error)
{
  return inf_db_execute (db, error,
                         "DELETE FROM items WHERE " IS_OLDER " AND (?2 OR NOT " IS_PROTECTED ")",
                         INF_DB_INT (version), INF_DB_INT (drops_protected));
}

/* Returns: whether the statement changed a full batch of rows */
static gboolean
run_garbage_batch (InfDb *db, const char *sql, gint64 now_unix_us)
{
  g_auto (InfDbQuery) query
      = inf_db_query (db, NULL, sql, INF_DB_INT (now_unix_us), INF_DB_INT (GARBAGE_BATCH),
                      INF_DB_INT (INF_DHT_TOMBSTONE_LIFETIME_US));
  guint n_rows = 0;

  while (inf_db_next (&query))
    n_rows++;
  return !query.has_failed && n_rows == GARBAGE_BATCH;
}

/**
 * inf_dht_store_collect_garbage:
 *
 * Turns expired items into tombstones, and optionally deletes old tombstones.
 *
 * Returns: whether there is more to do
 */
gboolean
inf_dht_store_collect_garbage (InfDb *db, gint64 now_unix_us, gboolean purges_tombstones)
{
  static const char expire[]
      = "UPDATE items SET value = NULL, due = max (version, expires) + ?3 WHERE rowid IN"
        " (SELECT rowid FROM items WHERE due <= ?1 AND value NOTNULL LIMIT ?2) RETURNING 1";
  static const char purge[]
      = "DELETE FROM items WHERE rowid IN"
        " (SELECT rowid FROM items WHERE due <= ?1 AND value ISNULL LIMIT ?2) RETURNING 1";

  return run_garbage_batch (db, expire, now_unix_us)
         || (purges_tombstones && run_garbage_batch (db, purge, now_unix_us));
}
