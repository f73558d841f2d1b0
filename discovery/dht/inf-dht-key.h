#pragma once

#include "discovery/identity/inf-peer-id.h"

#define INF_DHT_KEY_MAX_BYTES 1024

gboolean inf_dht_key_check (const char *key, GError **error);
gboolean inf_dht_key_check_writer (const char *key, const InfPeerId *writer, GError **error);
gboolean inf_dht_key_is_of_job (const char *key);
guint inf_dht_key_get_shard (const char *key);
