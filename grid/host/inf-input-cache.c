#include "grid/host/inf-input-cache.h"

/* Slow is what takes this long, at a small part of any disk's speed. */
#define SLOW_US (5 * G_TIME_SPAN_SECOND)
#define SLOW_BYTES_PER_US 10
#define MIN_BYTES (1024 * 1024)

typedef struct
{
  InfPeerId client;
  InfStorePins *pins;
  guint64 size_bytes;
  gint64 used_us;
} Entry;

struct _InfInputCache
{
  InfStore *store;
  GPtrArray *entries; /* the least recently used first */
};

static void
entry_free (gpointer data)
{
  Entry *entry = data;

  inf_store_pins_free (entry->pins);
  g_free (entry);
}

static gboolean
is_of_client (gconstpointer entry, gconstpointer client)
{
  return inf_peer_id_equal (&((const Entry *)entry)->client, client);
}

InfInputCache *
inf_input_cache_new (InfStore *store)
{
  InfInputCache *cache = g_new0 (InfInputCache, 1);

  cache->store = inf_store_ref (store);
  cache->entries = g_ptr_array_new_with_free_func (entry_free);
  return cache;
}

void
inf_input_cache_free (InfInputCache *cache)
{
  g_ptr_array_unref (cache->entries);
  inf_store_unref (cache->store);
  g_free (cache);
}

/**
 * inf_input_cache_offer:
 * @inputs: what has just come, and is still pinned
 * @room_bytes: what the whole cache may take; inf_input_cache_trim() is to follow
 *
 * Keeps them in the place of that client's earlier ones, if they were slow to come.
 */
void
inf_input_cache_offer (InfInputCache *cache, const InfFetchedInputs *inputs, guint64 room_bytes,
                       gint64 now_us)
{
  Entry entry = { .client = *inputs->client, .used_us = now_us };
  guint index;

  if (inputs->took_us < SLOW_US || inputs->fetched_bytes < MIN_BYTES
      || inputs->fetched_bytes / SLOW_BYTES_PER_US > (guint64)inputs->took_us)
    return;
  for (guint i = 0; i < inputs->objects->len; i++)
    entry.size_bytes += g_array_index (inputs->objects, InfObject, i).size_bytes;
  if (entry.size_bytes > room_bytes)
    return;
  entry.pins = inf_store_pins_new (cache->store);
  for (guint i = 0; i < inputs->objects->len; i++)
    inf_store_pins_add (entry.pins, &g_array_index (inputs->objects, InfObject, i).id);
  inf_store_pins_grant (entry.pins, inputs->client);
  if (g_ptr_array_find_with_equal_func (cache->entries, inputs->client, is_of_client, &index))
    g_ptr_array_remove_index (cache->entries, index);
  g_ptr_array_add (cache->entries, g_memdup2 (&entry, sizeof entry));
}

/**
 * inf_input_cache_touch:
 * @client: one that has a job here now, so that its inputs go last
 */
void
inf_input_cache_touch (InfInputCache *cache, const InfPeerId *client, gint64 now_us)
{
  guint index;

  if (!g_ptr_array_find_with_equal_func (cache->entries, client, is_of_client, &index))
    return;
  Entry *entry = g_ptr_array_steal_index (cache->entries, index);
  entry->used_us = now_us;
  g_ptr_array_add (cache->entries, entry);
}

/**
 * inf_input_cache_trim:
 * @room_bytes: what it may take
 *
 * Lets go of what is too old, and of what has no room beside those used more recently.
 *
 * Returns: whether anything is left
 */
gboolean
inf_input_cache_trim (InfInputCache *cache, guint64 room_bytes, gint64 now_us)
{
  for (guint i = cache->entries->len; i-- > 0;)
    {
      const Entry *entry = cache->entries->pdata[i];

      if (entry->size_bytes > room_bytes || now_us - entry->used_us >= INF_INPUT_CACHE_KEEP_US)
        g_ptr_array_remove_index (cache->entries, i);
      else
        room_bytes -= entry->size_bytes;
    }
  return cache->entries->len > 0;
}
