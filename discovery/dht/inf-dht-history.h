#pragma once

#include "discovery/dht/inf-dht-store.h"

/* A day less than the lifetime of a tombstone, which allows for clock skew. */
#define INF_DHT_MAX_ABSENCE_US (INF_DHT_TOMBSTONE_LIFETIME_US - G_TIME_SPAN_DAY)

/**
 * InfDhtHistory:
 * @start_unix_us: since this time, the node has never been out of contact for too long
 * @last_contact_unix_us: 0 if the node has never met a peer
 *
 * Keeps deleted keys from returning after their tombstones are purged.
 *
 * A node is *established* if it has followed the grid for the whole lifetime of a tombstone. Only
 * established nodes purge tombstones. When another node meets one, it discards its old items and
 * becomes established itself. So a node that was away for months discards its copies, but a grid
 * that was switched off for months loses nothing.
 */
typedef struct
{
  InfDb *db;
  gint64 start_unix_us;
  gint64 last_contact_unix_us;
} InfDhtHistory;

void inf_dht_history_load (InfDhtHistory *history, InfDb *db, gint64 now_unix_us);
gboolean inf_dht_history_is_established (const InfDhtHistory *history, gint64 now_unix_us);
gboolean inf_dht_history_add_contact (InfDhtHistory *history, gboolean is_peer_established,
                                      gint64 now_unix_us);
