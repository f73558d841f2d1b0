#include "discovery/dht/inf-dht-history.h"

#define SAVE_INTERVAL_US G_TIME_SPAN_HOUR

static void
save (const InfDhtHistory *self)
{
  inf_db_execute (self->db, NULL,
                  "INSERT OR REPLACE INTO history (rowid, start, last_contact) VALUES (1, ?1, ?2)",
                  INF_DB_INT (self->start_unix_us), INF_DB_INT (self->last_contact_unix_us));
}

void
inf_dht_history_load (InfDhtHistory *self, InfDb *db, gint64 now_unix_us)
{
  g_auto (InfDbQuery) query = inf_db_query (db, NULL, "SELECT start, last_contact FROM history");

  *self = (InfDhtHistory){ db, now_unix_us };
  if (!inf_db_next (&query, INF_DB_INTO (self->start_unix_us),
                    INF_DB_INTO (self->last_contact_unix_us)))
    save (self);
}

/* Returns: microseconds; 0 after a long absence */
gint64
inf_dht_history_get_length (const InfDhtHistory *self, gint64 now_unix_us)
{
  if (self->last_contact_unix_us != 0
      && self->last_contact_unix_us < now_unix_us - INF_DHT_MAX_ABSENCE_US)
    return 0;
  /* The extra day keeps the node established if its clock is set back. */
  return CLAMP (now_unix_us - self->start_unix_us, 0,
                INF_DHT_TOMBSTONE_LIFETIME_US + G_TIME_SPAN_DAY);
}

gboolean
inf_dht_history_is_established (const InfDhtHistory *self, gint64 now_unix_us)
{
  return inf_dht_history_get_length (self, now_unix_us) >= INF_DHT_TOMBSTONE_LIFETIME_US;
}

/**
 * inf_dht_history_add_contact:
 * @peer_length_us: the length of the peer's history; untrusted, but not negative
 *
 * Call this before exchanging items with a peer.
 *
 * Returns: whether old items were discarded
 */
gboolean
inf_dht_history_add_contact (InfDhtHistory *self, gint64 peer_length_us, gint64 now_unix_us)
{
  gint64 length_us = inf_dht_history_get_length (self, now_unix_us);
  /* Items that were written during this node's history cannot have a purged tombstone. */
  gboolean discards
      = peer_length_us >= INF_DHT_TOMBSTONE_LIFETIME_US && length_us < INF_DHT_MAX_ABSENCE_US;

  if (discards && !inf_dht_store_drop_older (self->db, now_unix_us - INF_DHT_MAX_ABSENCE_US, NULL))
    return FALSE;
  if (peer_length_us < length_us + SAVE_INTERVAL_US
      && ABS (now_unix_us - self->last_contact_unix_us) < SAVE_INTERVAL_US)
    return FALSE;
  self->start_unix_us = now_unix_us - MAX (length_us, peer_length_us);
  self->last_contact_unix_us = now_unix_us;
  save (self);
  return discards;
}
