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

static gboolean
was_away (const InfDhtHistory *self, gint64 now_unix_us)
{
  return self->last_contact_unix_us != 0
         && self->last_contact_unix_us < now_unix_us - INF_DHT_MAX_ABSENCE_US;
}

gboolean
inf_dht_history_is_established (const InfDhtHistory *self, gint64 now_unix_us)
{
  return self->start_unix_us <= now_unix_us - INF_DHT_TOMBSTONE_LIFETIME_US
         && !was_away (self, now_unix_us);
}

/**
 * inf_dht_history_add_contact:
 *
 * Call this before exchanging items with a peer.
 *
 * Returns: whether old items were discarded
 */
gboolean
inf_dht_history_add_contact (InfDhtHistory *self, gboolean is_peer_established, gint64 now_unix_us)
{
  gboolean discards
      = is_peer_established && !inf_dht_history_is_established (self, now_unix_us)
        && inf_dht_store_drop_older (self->db, now_unix_us - INF_DHT_MAX_ABSENCE_US, NULL);

  /* The extra day keeps the node established if its clock is set back. */
  if (discards)
    self->start_unix_us = now_unix_us - INF_DHT_TOMBSTONE_LIFETIME_US - G_TIME_SPAN_DAY;
  else if (was_away (self, now_unix_us))
    self->start_unix_us = now_unix_us;
  else if (self->last_contact_unix_us > now_unix_us - SAVE_INTERVAL_US)
    return FALSE;
  self->last_contact_unix_us = now_unix_us;
  save (self);
  return discards;
}
