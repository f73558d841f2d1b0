#pragma once

#include "discovery/identity/inf-peer-id.h"

/**
 * InfDhtEntry:
 * @version: increases with each write; 0 if the key has no value
 * @value: (nullable): %NULL if the key has no value
 * @expires_unix_us: 0 if the value never expires
 * @is_stale: whether only nodes that may have missed writes have responded
 *
 * The state of a key after an operation.
 */
typedef struct
{
  guint64 version;
  GBytes *value;
  InfPeerId writer;
  gint64 expires_unix_us;
  gboolean is_stale;
} InfDhtEntry;

/**
 * InfDhtWrite:
 * @value: (nullable): at most %INF_DHT_VALUE_MAX_BYTES; %NULL deletes the key
 * @ttl_s: 0 if the value never expires
 * @is_conditional: whether the key must have @if_version, where 0 means that it has no value
 * @expires_unix_us: 0, or the time of expiry, which replaces @ttl_s
 */
typedef struct
{
  const char *key;
  GBytes *value;
  guint32 ttl_s;
  gboolean is_conditional;
  guint64 if_version;
  gint64 expires_unix_us;
} InfDhtWrite;

static inline void
inf_dht_entry_clear (InfDhtEntry *entry)
{
  g_clear_pointer (&entry->value, g_bytes_unref);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfDhtEntry, inf_dht_entry_clear)
