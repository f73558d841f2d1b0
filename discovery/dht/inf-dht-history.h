#pragma once

#include "discovery/dht/inf-dht-messages.h"
#include "discovery/dht/inf-dht-store.h"

/* A day less than the lifetime of a tombstone, which allows for clock skew. */
#define INF_DHT_MAX_ABSENCE_US (INF_DHT_TOMBSTONE_LIFETIME_US - G_TIME_SPAN_DAY)

/**
 * InfDhtHistory:
 * @start_unix_us: since this time, the node or its peers have followed the grid without a long gap
 * @own_start_unix_us: the same for the node alone
 * @last_contact_unix_us: 0 if the node has never met a peer
 *
 * Keeps deleted keys from returning after their tombstones are purged.
 *
 * A node is *established* if its history is as long as the lifetime of a tombstone. Only
 * established nodes purge tombstones. Nodes that meet adopt the longer history, so a grid becomes
 * established all at once. A node with a shorter history that meets an established one has been
 * apart from it, and first discards its old items. So a node that was away for months discards its
 * copies, but a grid that was switched off for months loses nothing.
 *
 * A liar could erase keys by claiming to be established. So protected keys are discarded only after
 * meeting two *witnesses*, which are established without having adopted another node's history.
 */
typedef struct
{
  InfDb *db;
  gint64 start_unix_us;
  gint64 own_start_unix_us;
  gint64 last_contact_unix_us;

  gint64 doubt_unix_us; /* since when the node has been waiting for witnesses, or 0 */
  gboolean has_witness;
  InfPeerId witness;
} InfDhtHistory;

typedef enum
{
  INF_DHT_CONTACT_ACCEPTED,
  INF_DHT_CONTACT_DISCARDED, /* accepted, after discarding old items */
  INF_DHT_CONTACT_DEFERRED,  /* no items may be exchanged with the peer yet */
} InfDhtContact;

void inf_dht_history_load (InfDhtHistory *history, InfDb *db, gint64 now_unix_us);
gint64 inf_dht_history_get_length (const InfDhtHistory *history, gint64 now_unix_us);
gboolean inf_dht_history_is_established (const InfDhtHistory *history, gint64 now_unix_us);
gboolean inf_dht_history_is_witness (const InfDhtHistory *history, gint64 now_unix_us);
gboolean inf_dht_history_is_in_doubt (const InfDhtHistory *history, gint64 now_unix_us);
InfDhtContact inf_dht_history_add_contact (InfDhtHistory *history, const InfPeerId *peer,
                                           const InfDhtHello *hello, gint64 now_unix_us);
