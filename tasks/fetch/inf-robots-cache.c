#include "tasks/fetch/inf-robots-cache.h"

#include "tasks/fetch/inf-text-table.h"
#include "tasks/inf-builtin-memory.h"

#include <stdlib.h>
#include <string.h>

/* The cache needs limits because a list can name a million hosts, each with 512 KiB of rules. */
#define MAX_ENTRIES 1024
#define MAX_SIZE_BYTES ((size_t)64 << 20)

static void
remove_entry (InfRobotsCache *cache, size_t index)
{
  InfRobotsEntry *entry = cache->entries[index];

  cache->size_bytes -= entry->rules.size_bytes;
  inf_robots_clear (&entry->rules);
  free (entry->origin);
  free (entry);
  cache->entries[index] = cache->entries[--cache->n_entries];
}

/* Evicts the least recently used entries until the cache is within its limits. */
static void
evict (InfRobotsCache *cache)
{
  while (cache->n_entries >= MAX_ENTRIES || cache->size_bytes > MAX_SIZE_BYTES)
    {
      size_t oldest = cache->n_entries;

      for (size_t i = 0; i < cache->n_entries; i++)
        {
          const InfRobotsEntry *entry = cache->entries[i];
          bool is_older
              = oldest == cache->n_entries || entry->last_used < cache->entries[oldest]->last_used;

          if (entry->state >= INF_ROBOTS_KNOWN && !entry->waiting && is_older)
            oldest = i;
        }
      if (oldest == cache->n_entries)
        return;
      remove_entry (cache, oldest);
    }
}

/**
 * inf_robots_cache_get:
 * @origin: (array length=length): scheme, host and port, such as "http://oak:8080"
 *
 * Returns: (transfer none): the entry, which may be new; valid until the next call, or for as long
 *   as its `waiting` field is set
 */
InfRobotsEntry *
inf_robots_cache_get (InfRobotsCache *cache, const char *origin, size_t length)
{
  uint64_t hash = inf_text_hash (origin, length);
  InfRobotsEntry *entry;

  for (size_t i = 0; i < cache->n_entries; i++)
    {
      entry = cache->entries[i];
      if (entry->hash == hash && strncmp (entry->origin, origin, length) == 0
          && entry->origin[length] == '\0')
        {
          entry->last_used = ++cache->clock;
          return entry;
        }
    }
  evict (cache);
  entry = inf_builtin_alloc (1, sizeof *entry);
  *entry = (InfRobotsEntry){ .origin = inf_builtin_alloc (length + 1, 1),
                             .hash = hash,
                             .last_used = ++cache->clock };
  memcpy (entry->origin, origin, length);
  entry->origin[length] = '\0';
  cache->entries
      = inf_builtin_realloc (cache->entries, cache->n_entries + 1, sizeof *cache->entries);
  cache->entries[cache->n_entries++] = entry;
  return entry;
}

/* Stores the rules in @text, which is empty if the origin has no robots.txt. */
void
inf_robots_cache_store (InfRobotsCache *cache, InfRobotsEntry *entry, const char *text,
                        size_t size_bytes)
{
  inf_robots_parse (text, size_bytes, "taskfetch", &entry->rules);
  entry->state = INF_ROBOTS_KNOWN;
  cache->size_bytes += entry->rules.size_bytes;
}

void
inf_robots_cache_clear (InfRobotsCache *cache)
{
  while (cache->n_entries > 0)
    remove_entry (cache, cache->n_entries - 1);
  free (cache->entries);
  *cache = (InfRobotsCache){ .entries = NULL };
}
