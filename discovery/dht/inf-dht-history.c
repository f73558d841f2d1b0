#include "discovery/dht/inf-dht-history.h"

#define SAVE_INTERVAL_US G_TIME_SPAN_HOUR
#define WITNESS_TIMEOUT_US (30 * G_TIME_SPAN_SECOND)

static void
save (const InfDhtHistory *self)
{
  inf_db_execute (self->db, NULL,
                  "INSERT OR REPLACE INTO history (rowid, start, own_start, last_contact)"
                  " VALUES (1, ?1, ?2, ?3)",
                  INF_DB_INT (self->start_unix_us), INF_DB_INT (self->own_start_unix_us),
                  INF_DB_INT (self->last_contact_unix_us));
}

void
inf_dht_history_load (InfDhtHistory *self, InfDb *db, gint64 now_unix_us)
{
  g_auto (InfDbQuery) query
      = inf_db_query (db, NULL, "SELECT start, own_start, last_contact FROM history");

  *self = (InfDhtHistory){ db, now_unix_us, now_unix_us };
  if (!inf_db_next (&query, INF_DB_INTO (self->start_unix_us),
                    INF_DB_INTO (self->own_start_unix_us),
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

gboolean
inf_dht_history_is_witness (const InfDhtHistory *self, gint64 now_unix_us)
{
  return inf_dht_history_is_established (self, now_unix_us)
         && self->own_start_unix_us <= now_unix_us - INF_DHT_TOMBSTONE_LIFETIME_US;
}

/* Returns: whether the node has recently met an established peer, but still has its old items */
gboolean
inf_dht_history_is_in_doubt (const InfDhtHistory *self, gint64 now_unix_us)
{
  return ABS (now_unix_us - self->doubt_unix_us) < 10 * WITNESS_TIMEOUT_US;
}

/* Returns: %FALSE while waiting for a second witness, or after a disk error */
static gboolean
discard_old_items (InfDhtHistory *self, const InfPeerId *peer, gboolean is_witness,
                   gint64 now_unix_us)
{
  gint64 version = now_unix_us - INF_DHT_MAX_ABSENCE_US;
  gboolean is_confirmed
      = is_witness && self->has_witness && !inf_peer_id_equal (peer, &self->witness);

  if (is_witness)
    {
      self->has_witness = TRUE;
      self->witness = *peer;
    }
  if (!inf_dht_history_is_in_doubt (self, now_unix_us))
    self->doubt_unix_us = now_unix_us;
  if (!is_confirmed && ABS (now_unix_us - self->doubt_unix_us) < WITNESS_TIMEOUT_US
      && inf_dht_store_has_older_protected (self->db, version))
    return FALSE;
  return inf_dht_store_drop_older (self->db, version, is_confirmed, NULL);
}

/* Call this before exchanging items with @peer. Its @hello is untrusted. */
InfDhtContact
inf_dht_history_add_contact (InfDhtHistory *self, const InfPeerId *peer, const InfDhtHello *hello,
                             gint64 now_unix_us)
{
  gint64 length_us = inf_dht_history_get_length (self, now_unix_us);
  /* Items that were written during this node's history cannot have a purged tombstone. */
  gboolean discards
      = hello->history_us >= INF_DHT_TOMBSTONE_LIFETIME_US && length_us < INF_DHT_MAX_ABSENCE_US;

  if (discards && !discard_old_items (self, peer, hello->is_witness, now_unix_us))
    return INF_DHT_CONTACT_DEFERRED;
  if (hello->history_us < length_us + SAVE_INTERVAL_US
      && ABS (now_unix_us - self->last_contact_unix_us) < SAVE_INTERVAL_US)
    return INF_DHT_CONTACT_ACCEPTED;
  if (hello->history_us >= INF_DHT_MAX_ABSENCE_US)
    {
      self->doubt_unix_us = 0;
      self->has_witness = FALSE;
    }
  if (length_us == 0)
    self->own_start_unix_us = now_unix_us;
  self->start_unix_us = now_unix_us - MAX (length_us, hello->history_us);
  self->last_contact_unix_us = now_unix_us;
  save (self);
  return discards ? INF_DHT_CONTACT_DISCARDED : INF_DHT_CONTACT_ACCEPTED;
}
