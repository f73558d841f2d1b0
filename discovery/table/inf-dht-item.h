#pragma once

#include "discovery/identity/inf-keypair.h"

#include <glib.h>

#define INF_DHT_KEY_MAX_BYTES 1024
#define INF_DHT_VALUE_MAX_BYTES (64 * 1024)
#define INF_DHT_ITEM_MAX_BYTES (INF_DHT_VALUE_MAX_BYTES + INF_DHT_KEY_MAX_BYTES + 512)

/**
 * InfDhtItem:
 * @value: what was put
 * @ttl_s: for how long, counted by those who keep it; 0: for good
 * @written_unix_us: when, by the writer's clock: to show, never to compare
 * @writer: who signed it
 */
typedef struct
{
  GBytes *value;
  guint32 ttl_s;
  gint64 written_unix_us;
  InfPeerId writer;
} InfDhtItem;

void inf_dht_item_clear (InfDhtItem *item);

GBytes *inf_dht_item_sign (const InfKeypair *keypair, const char *key, GBytes *value, guint32 ttl_s,
                           gint64 now_unix_us);
gboolean inf_dht_item_open (InfDhtItem *ret, const char *key, GBytes *bytes, GError **error);
gboolean inf_dht_item_peek (GBytes *bytes, InfPeerId *ret_writer, guint32 *ret_ttl_s,
                            GError **error);

gboolean inf_dht_key_check (const char *key, GError **error);
gboolean inf_dht_key_is_of_job (const char *key);
gboolean inf_dht_key_may_write (const char *key, const InfPeerId *writer, GError **error);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfDhtItem, inf_dht_item_clear)
