#include "grid/software/detect/inf-source-cache.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Caches what the script scanner has parsed from each file, so that a repeated scan of a large
 * Python package costs one stat() per module. All threads share the cache. */

#define MAX_CACHE_BYTES (8 * 1024 * 1024)
#define ALLOCATION_OVERHEAD_BYTES 32

typedef struct
{
  struct stat info;
  InfSourceParser parser;
  char **items;
} Entry;

static GMutex lock;
static GHashTable *entries; /* path -> Entry */
static gsize cache_bytes;

static void
entry_free (gpointer data)
{
  Entry *entry = data;

  g_strfreev (entry->items);
  g_free (entry);
}

static gboolean
is_unchanged (const struct stat *a, const struct stat *b)
{
  return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size
         && a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

/**
 * inf_source_read:
 *
 * Returns: (transfer full) (nullable): up to @max_bytes from the start of the file, or %NULL unless
 *   it is a readable regular file
 */
char *
inf_source_read (const char *path, gsize max_bytes)
{
  struct stat info;

  /* Opening a device can have side effects, and opening a FIFO can block. */
  if (stat (path, &info) != 0 || !S_ISREG (info.st_mode))
    return NULL;
  int fd = open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
  if (fd < 0)
    return NULL;

  gsize size = MIN ((gsize)info.st_size, max_bytes), length = 0;
  char *text = g_malloc (size + 1);
  for (gssize n; length < size && (n = read (fd, text + length, size - length)) > 0;)
    length += (gsize)n;
  text[length] = '\0';
  close (fd);
  return text;
}

/**
 * inf_source_parse_text:
 *
 * Returns: (transfer full): the items that @parser finds in @text
 */
char **
inf_source_parse_text (const char *text, InfSourceParser parser)
{
  GPtrArray *items = g_ptr_array_new ();

  parser (text, items);
  g_ptr_array_add (items, NULL);
  return (char **)g_ptr_array_free (items, FALSE);
}

static char **
look_up (const char *path, const struct stat *info, InfSourceParser parser)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&lock);
  const Entry *entry = entries ? g_hash_table_lookup (entries, path) : NULL;

  if (!entry || entry->parser != parser || !is_unchanged (&entry->info, info))
    return NULL;
  return g_strdupv (entry->items);
}

static void
store (const char *path, const struct stat *info, InfSourceParser parser, char **items)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&lock);
  gsize size_bytes = sizeof (Entry) + strlen (path);

  for (char **item = items; *item; item++)
    size_bytes += strlen (*item) + ALLOCATION_OVERHEAD_BYTES;
  /* A file that has just changed can change again without getting a new timestamp. */
  if (size_bytes > MAX_CACHE_BYTES || info->st_ctime + 2 > g_get_real_time () / G_USEC_PER_SEC)
    return;
  if (!entries)
    entries = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, entry_free);
  if (cache_bytes + size_bytes > MAX_CACHE_BYTES)
    {
      g_hash_table_remove_all (entries);
      cache_bytes = 0;
    }
  cache_bytes += size_bytes;

  Entry entry = { *info, parser, g_strdupv (items) };
  g_hash_table_replace (entries, g_strdup (path), g_memdup2 (&entry, sizeof entry));
}

/**
 * inf_source_parse:
 * @total_read_bytes: (inout): grows by the bytes read, which is 0 if the result is cached
 *
 * Returns: (transfer full): the items that @parser finds in the first %INF_SOURCE_MAX_SIZE_BYTES of
 *   the file; none if it can't be read
 */
char **
inf_source_parse (const char *path, InfSourceParser parser, guint64 *total_read_bytes)
{
  struct stat info;

  if (stat (path, &info) != 0)
    return g_new0 (char *, 1);
  char **items = look_up (path, &info, parser);
  if (items)
    return items;

  g_autofree char *text = inf_source_read (path, INF_SOURCE_MAX_SIZE_BYTES);
  if (!text)
    return g_new0 (char *, 1);
  *total_read_bytes += MIN ((guint64)info.st_size, INF_SOURCE_MAX_SIZE_BYTES);
  items = inf_source_parse_text (text, parser);
  store (path, &info, parser, items);
  return items;
}

/* Appends what the first group of @pattern matches. */
void
inf_source_list_matches (const char *pattern, const char *text, const char *suffix,
                         GPtrArray *items)
{
  g_autoptr (GRegex) regex = g_regex_new (pattern, G_REGEX_RAW | G_REGEX_MULTILINE, 0, NULL);
  g_autoptr (GMatchInfo) match = NULL;

  for (g_regex_match (regex, text, 0, &match); g_match_info_matches (match);
       g_match_info_next (match, NULL))
    {
      g_autofree char *item = g_match_info_fetch (match, 1);

      if (item && *item)
        g_ptr_array_add (items, g_strconcat (item, suffix, NULL));
    }
}
