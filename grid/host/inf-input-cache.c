#include "grid/host/inf-input-cache.h"

/* A download is slow if it takes at least this long at a rate far below disk speed. */
#define SLOW_US (5 * G_TIME_SPAN_SECOND)
#define SLOW_BYTES_PER_US 10
#define MIN_BYTES (1024 * 1024)

typedef struct
{
  InfPeerId submitter;
  InfStorePins *pins;
  guint64 size_bytes;
  gint64 used_us;
} Entry;

struct _InfInputCache
{
  InfStore *store;
  GPtrArray *entries; /* Entry items, least recently used first */
};

static void
entry_free (gpointer data)
{
  Entry *entry = data;

  inf_store_pins_free (entry->pins);
  g_free (entry);
}

static gboolean
is_of_submitter (gconstpointer entry, gconstpointer submitter)
{
  return inf_peer_id_equal (&((const Entry *)entry)->submitter, submitter);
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
 * @inputs: just downloaded and still pinned
 * @space_bytes: the size limit of the whole cache
 *
 * Caches @inputs if they were slow to download, replacing the submitter's previous entry. Call
 * inf_input_cache_trim() afterwards.
 */
void
inf_input_cache_offer (InfInputCache *cache, const InfFetchedInputs *inputs, guint64 space_bytes,
                       gint64 now_us)
{
  Entry entry = { .submitter = *inputs->submitter, .used_us = now_us };
  guint index;

  if (inputs->took_us < SLOW_US || inputs->fetched_bytes < MIN_BYTES
      || inputs->fetched_bytes / SLOW_BYTES_PER_US > (guint64)inputs->took_us)
    return;
  for (guint i = 0; i < inputs->objects->len; i++)
    entry.size_bytes += g_array_index (inputs->objects, InfObject, i).size_bytes;
  if (entry.size_bytes > space_bytes)
    return;
  entry.pins = inf_store_pins_new (cache->store);
  for (guint i = 0; i < inputs->objects->len; i++)
    inf_store_pins_add (entry.pins, &g_array_index (inputs->objects, InfObject, i).id);
  inf_store_pins_grant (entry.pins, inputs->submitter);
  if (g_ptr_array_find_with_equal_func (cache->entries, inputs->submitter, is_of_submitter, &index))
    g_ptr_array_remove_index (cache->entries, index);
  g_ptr_array_add (cache->entries, g_memdup2 (&entry, sizeof entry));
}

/**
 * inf_input_cache_touch:
 *
 * Marks the entry of @submitter as the most recently used.
 */
void
inf_input_cache_touch (InfInputCache *cache, const InfPeerId *submitter, gint64 now_us)
{
  guint index;

  if (!g_ptr_array_find_with_equal_func (cache->entries, submitter, is_of_submitter, &index))
    return;
  Entry *entry = g_ptr_array_steal_index (cache->entries, index);
  entry->used_us = now_us;
  g_ptr_array_add (cache->entries, entry);
}

/**
 * inf_input_cache_trim:
 *
 * Evicts expired entries, and entries that do not fit in @space_bytes beside more recently used
 * ones.
 *
 * Returns: whether any entries remain
 */
gboolean
inf_input_cache_trim (InfInputCache *cache, guint64 space_bytes, gint64 now_us)
{
  for (guint i = cache->entries->len; i-- > 0;)
    {
      const Entry *entry = cache->entries->pdata[i];

      if (entry->size_bytes > space_bytes || now_us - entry->used_us >= INF_INPUT_CACHE_MAX_AGE_US)
        g_ptr_array_remove_index (cache->entries, i);
      else
        space_bytes -= entry->size_bytes;
    }
  return cache->entries->len > 0;
}
