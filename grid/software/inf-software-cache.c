/* The index of the cache, its records on disk, and eviction.
 *
 *   content/SHA256          a verified file
 *   entries/NAME/manifest   its modification time is the entry's last use
 *   entries/NAME/record     see RecordHeader
 *   entries/NAME/tree       built in tmp/ and then renamed
 *   tmp/                    emptied when the cache is loaded
 *
 * Jobs don't wait for the disk. A thread syncs it some time after a tree was built, and only then
 * marks the record as complete. After a restart, any other tree is removed, and its content is
 * hashed again before it is used. */

#include "grid/software/inf-software-cache-private.h"

#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "grid/software/inf-content-file.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <string.h>
#include <unistd.h>

/* By then, the kernel has written most of the data on its own. */
#define SYNC_DELAY_US (30 * G_TIME_SPAN_SECOND)
/* These bound the memory and the time that the index takes. */
#define MAX_ENTRIES 256
#define MAX_CONTENTS 500000

/* A record is this header and an array of InfContentKey, in this machine's byte order. */
typedef struct
{
  guint8 checksum[INF_SHA256_SIZE_BYTES]; /* of the rest of the record */
  guint8 id[INF_SHA256_SIZE_BYTES];
  InfPeerId submitter;
  char description[INF_SOFTWARE_DESCRIPTION_SIZE_BYTES];
  guint64 record_bytes;
  guint64 tree_bytes;
  guint32 n_files;
  guint16 is_layer;
  guint16 is_complete;
} RecordHeader;

typedef struct
{
  guint64 used_bytes;      /* including what pinned entries have yet to write */
  guint64 pinned_bytes;    /* the part that cannot be evicted */
  guint64 unwritten_bytes; /* the part that is not on the disk yet */
  guint64 n_unwritten_inodes;
} Usage;

/* Submitters choose the keys, so all of a key's bytes count. */
guint
inf_content_key_hash (gconstpointer key)
{
  static gsize seed;
  guint64 words[sizeof (InfContentKey) / sizeof (guint64)];

  if (g_once_init_enter (&seed))
    g_once_init_leave (&seed, g_random_int () | 1);
  memcpy (words, key, sizeof words);
  guint64 hash = seed;
  for (guint i = 0; i < G_N_ELEMENTS (words); i++)
    {
      hash = (hash ^ words[i]) * 0x9e3779b97f4a7c15;
      hash ^= hash >> 32;
    }
  return (guint)hash;
}

gboolean
inf_content_key_equal (gconstpointer a, gconstpointer b)
{
  return memcmp (a, b, sizeof (InfContentKey)) == 0;
}

InfContentKey
inf_content_key_of (const InfTreeEntry *file)
{
  InfContentKey key = { .size_bytes = file->object.size_bytes };

  memcpy (key.sha256, file->object.id.bytes, sizeof key.sha256);
  return key;
}

void
inf_content_add_owner (InfContent *content, const char *owner)
{
  if (!g_slist_find (content->owners, owner))
    content->owners = g_slist_prepend (content->owners, (gpointer)owner);
}

static void
content_free (gpointer data)
{
  InfContent *content = data;

  g_slist_free (content->owners);
  g_free (content);
}

static void
entry_free (gpointer data)
{
  InfCacheEntry *entry = data;

  g_free (entry->name);
  g_free (entry->dir);
  g_ptr_array_unref (entry->contents);
  g_free (entry);
}

/**
 * inf_software_cache_new_for_system:
 * @usr_dir: the directory to use instead of /usr
 * @release: the release of @usr_dir
 *
 * Like inf_software_cache_new(), for tests.
 */
InfSoftwareCache *
inf_software_cache_new_for_system (const char *dir, const char *usr_dir, const char *release,
                                   GError **error)
{
  /* The files in the trees are world-readable, so this directory keeps other users out. */
  if (g_mkdir_with_parents (dir, 0700) != 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", dir);
      return NULL;
    }
  InfSoftwareCache *cache = g_new0 (InfSoftwareCache, 1);
  g_atomic_ref_count_init (&cache->ref_count);
  cache->content_dir = g_build_filename (dir, "content", NULL);
  cache->entries_dir = g_build_filename (dir, "entries", NULL);
  cache->tmp_dir = g_build_filename (dir, "tmp", NULL);
  cache->usr = inf_host_usr_new (usr_dir, release);
  g_mutex_init (&cache->lock);
  g_cond_init (&cache->has_changed);
  cache->entries = g_hash_table_new_full (g_str_hash, g_str_equal, NULL, entry_free);
  cache->contents
      = g_hash_table_new_full (inf_content_key_hash, inf_content_key_equal, content_free, NULL);
  return cache;
}

/**
 * inf_software_cache_new:
 * @dir: created if necessary. Only one cache may use it at a time
 * @error: #INF_ERROR_FAILED
 *
 * Doesn't block: the directory is read when the cache is first used.
 */
InfSoftwareCache *
inf_software_cache_new (const char *dir, GError **error)
{
  g_autofree char *release = inf_manifest_dup_local_release ();

  return inf_software_cache_new_for_system (dir, "/usr", release, error);
}

InfSoftwareCache *
inf_software_cache_ref (InfSoftwareCache *cache)
{
  g_atomic_ref_count_inc (&cache->ref_count);
  return cache;
}

void
inf_software_cache_unref (InfSoftwareCache *cache)
{
  if (!cache || !g_atomic_ref_count_dec (&cache->ref_count))
    return;
  g_mutex_lock (&cache->lock);
  cache->is_closing = TRUE;
  g_cond_broadcast (&cache->has_changed);
  g_mutex_unlock (&cache->lock);
  g_clear_pointer (&cache->sync_thread, g_thread_join);
  g_hash_table_unref (cache->entries);
  g_hash_table_unref (cache->contents);
  g_cond_clear (&cache->has_changed);
  g_mutex_clear (&cache->lock);
  inf_host_usr_free (cache->usr);
  g_free (cache->content_dir);
  g_free (cache->entries_dir);
  g_free (cache->tmp_dir);
  g_free (cache);
}

char *
inf_software_cache_dup_content_path (InfSoftwareCache *cache, const InfContent *content)
{
  g_autofree char *name = inf_sha256_to_hex (content->key.sha256);

  return g_strconcat (cache->content_dir, "/", name, NULL);
}

/* Returns: (transfer none): the content of @file. New content gets the attributes of @file. */
InfContent *
inf_software_cache_ensure_content (InfSoftwareCache *cache, const InfTreeEntry *file)
{
  InfContentKey key = inf_content_key_of (file);
  InfContent *content = g_hash_table_lookup (cache->contents, &key);

  if (content)
    return content;
  content = g_new0 (InfContent, 1);
  content->key = key;
  content->is_executable = inf_tree_entry_is_executable (file);
  content->mtime_unix_s = file->mtime_unix_ns / INF_NS_PER_S;
  g_hash_table_add (cache->contents, content);
  return content;
}

/* Returns: (transfer none): a new entry, which is only in memory */
InfCacheEntry *
inf_software_cache_add_entry (InfSoftwareCache *cache, const char *name, const guint8 *id,
                              const InfPeerId *submitter)
{
  InfCacheEntry *entry = g_new0 (InfCacheEntry, 1);
  g_autofree char *owner = inf_peer_id_to_text (submitter);

  entry->name = g_strdup (name);
  entry->dir = g_build_filename (cache->entries_dir, name, NULL);
  memcpy (entry->id, id, sizeof entry->id);
  entry->submitter = *submitter;
  entry->owner = g_intern_string (owner);
  entry->contents = g_ptr_array_new ();
  g_hash_table_insert (cache->entries, entry->name, entry);
  return entry;
}

gboolean
inf_software_cache_save_entry (InfCacheEntry *entry, GError **error)
{
  gsize size_bytes = sizeof (RecordHeader) + entry->contents->len * sizeof (InfContentKey);
  g_autofree RecordHeader *header = g_malloc (size_bytes);
  g_autofree char *path = g_build_filename (entry->dir, "record", NULL);
  InfContentKey *keys = (InfContentKey *)(header + 1);

  *header = (RecordHeader){
    .submitter = entry->submitter,
    .record_bytes = entry->record_bytes,
    .tree_bytes = entry->tree_bytes,
    .n_files = entry->n_files,
    .is_layer = (guint16)entry->is_layer,
    .is_complete = entry->state == INF_CACHE_ENTRY_SYNCED,
  };
  memcpy (header->id, entry->id, sizeof header->id);
  memcpy (header->description, entry->description, sizeof header->description);
  for (guint i = 0; i < entry->contents->len; i++)
    keys[i] = ((InfContent *)entry->contents->pdata[i])->key;
  inf_sha256_of_data ((guint8 *)header + sizeof header->checksum,
                      size_bytes - sizeof header->checksum, header->checksum);
  return g_file_set_contents_full (path, (const char *)header, (gssize)size_bytes,
                                   G_FILE_SET_CONTENTS_NONE, 0600, NULL)
         || inf_content_file_set_error (error, errno);
}

static gboolean
load_entry (InfSoftwareCache *cache, const char *name)
{
  g_autofree char *path = g_build_filename (cache->entries_dir, name, "record", NULL);
  g_autofree char *manifest = g_build_filename (cache->entries_dir, name, "manifest", NULL);
  g_autofree char *tree = g_build_filename (cache->entries_dir, name, "tree", NULL);
  g_autofree RecordHeader *header = NULL;
  guint8 checksum[INF_SHA256_SIZE_BYTES];
  gsize size_bytes;
  struct stat info;

  if (!g_file_get_contents (path, (char **)&header, &size_bytes, NULL)
      || size_bytes < sizeof *header || stat (manifest, &info) != 0)
    return FALSE;
  inf_sha256_of_data ((guint8 *)header + sizeof checksum, size_bytes - sizeof checksum, checksum);
  if (memcmp (checksum, header->checksum, sizeof checksum) != 0
      || (!header->is_complete && !inf_tree_remove (tree, NULL)))
    return FALSE;

  InfCacheEntry *entry = inf_software_cache_add_entry (cache, name, header->id, &header->submitter);
  entry->state = header->is_complete ? INF_CACHE_ENTRY_SYNCED : INF_CACHE_ENTRY_INCOMPLETE;
  entry->is_layer = header->is_layer;
  memcpy (entry->description, header->description, sizeof entry->description - 1);
  if (!g_utf8_validate (entry->description, -1, NULL))
    *entry->description = '\0';
  entry->n_files = header->n_files;
  entry->record_bytes = header->record_bytes;
  entry->tree_bytes = header->tree_bytes;
  entry->used_unix_us = info.st_mtime * G_USEC_PER_SEC + info.st_mtim.tv_nsec / 1000;
  const InfContentKey *keys = (const InfContentKey *)(header + 1);
  for (gsize i = 0; i < (size_bytes - sizeof *header) / sizeof *keys; i++)
    {
      InfContent *content = g_hash_table_lookup (cache->contents, &keys[i]);

      if (!content)
        continue;
      g_ptr_array_add (entry->contents, content);
      content->n_entries++;
      if (header->is_complete)
        {
          content->state = INF_CONTENT_PRESENT;
          inf_content_add_owner (content, entry->owner);
        }
    }
  return TRUE;
}

static void
load_content (InfSoftwareCache *cache, const char *name)
{
  g_autofree char *path = g_build_filename (cache->content_dir, name, NULL);
  InfTreeEntry file = { 0 };
  struct stat info;

  if (!inf_sha256_from_hex (name, file.object.id.bytes) || lstat (path, &info) != 0)
    return;
  file.object.size_bytes = (guint64)info.st_size;
  file.mode = info.st_mode & 0777;
  file.mtime_unix_ns = inf_file_time_from_timespec (&info.st_mtim);
  inf_software_cache_ensure_content (cache, &file)->state = INF_CONTENT_UNVERIFIED;
}

/* Returns: the disk space that was freed */
static guint64
unlink_content (InfSoftwareCache *cache, const InfContent *content)
{
  if (content->state == INF_CONTENT_ABSENT)
    return 0;
  g_autofree char *path = inf_software_cache_dup_content_path (cache, content);
  g_unlink (path);
  return inf_content_file_get_disk_bytes (content->key.size_bytes);
}

static gboolean
unlink_if_unused (gpointer key, gpointer value, gpointer cache)
{
  const InfContent *content = key;

  if (content->n_entries == 0)
    unlink_content (cache, content);
  return content->n_entries == 0;
}

static gboolean
is_pinned (InfCacheEntry *entry)
{
  return g_atomic_int_get (&entry->n_pins) > 0;
}

static gboolean
has_tree (const InfCacheEntry *entry)
{
  return entry->state >= INF_CACHE_ENTRY_BUILT;
}

/* Adds @entry to @usage, except for the content that the current measurement has counted. */
static void
count_entry (InfSoftwareCache *cache, const InfCacheEntry *entry, gboolean counts_unwritten,
             Usage *usage)
{
  usage->used_bytes += entry->record_bytes;
  if (has_tree (entry) || counts_unwritten)
    usage->used_bytes += entry->tree_bytes;
  if (!has_tree (entry) && counts_unwritten)
    {
      usage->unwritten_bytes += entry->tree_bytes;
      usage->n_unwritten_inodes += entry->n_tree_inodes;
    }
  for (guint i = 0; i < entry->contents->len; i++)
    {
      InfContent *content = entry->contents->pdata[i];
      gboolean is_absent = content->state == INF_CONTENT_ABSENT;

      if (content->last_count == cache->n_counts || (is_absent && !counts_unwritten))
        continue;
      guint64 disk_bytes = inf_content_file_get_disk_bytes (content->key.size_bytes);
      content->last_count = cache->n_counts;
      usage->used_bytes += disk_bytes;
      usage->unwritten_bytes += is_absent ? disk_bytes : 0;
      usage->n_unwritten_inodes += is_absent ? 1 : 0;
    }
}

static int
compare_last_use (gconstpointer a, gconstpointer b)
{
  gint64 a_us = (*(InfCacheEntry *const *)a)->used_unix_us;
  gint64 b_us = (*(InfCacheEntry *const *)b)->used_unix_us;

  return (a_us > b_us) - (a_us < b_us);
}

/* Returns: (transfer container): the entries that are not pinned, least recently used first */
static GPtrArray *
measure (InfSoftwareCache *cache, Usage *ret_usage)
{
  GPtrArray *unpinned = g_ptr_array_new ();
  Usage usage = { 0 };
  GHashTableIter iter;
  gpointer entry;

  cache->n_counts++;
  g_hash_table_iter_init (&iter, cache->entries);
  while (g_hash_table_iter_next (&iter, NULL, &entry))
    if (is_pinned (entry))
      count_entry (cache, entry, TRUE, &usage);
    else
      g_ptr_array_add (unpinned, entry);
  usage.pinned_bytes = usage.used_bytes;
  for (guint i = 0; i < unpinned->len; i++)
    count_entry (cache, unpinned->pdata[i], FALSE, &usage);
  g_ptr_array_sort (unpinned, compare_last_use);
  cache->used_bytes = usage.used_bytes;
  *ret_usage = usage;
  return unpinned;
}

/* Updates the used space. */
void
inf_software_cache_count (InfSoftwareCache *cache)
{
  Usage usage;

  g_ptr_array_unref (measure (cache, &usage));
}

static void
load (InfSoftwareCache *cache)
{
  g_autoptr (GDir) contents = g_dir_open (cache->content_dir, 0, NULL);
  g_autoptr (GDir) entries = g_dir_open (cache->entries_dir, 0, NULL);
  const char *name;

  inf_tree_remove (cache->tmp_dir, NULL);
  while (contents && (name = g_dir_read_name (contents)))
    load_content (cache, name);
  while (entries && (name = g_dir_read_name (entries)))
    if (!load_entry (cache, name))
      {
        g_autofree char *dir = g_build_filename (cache->entries_dir, name, NULL);

        inf_tree_remove (dir, NULL);
      }
  g_hash_table_foreach_remove (cache->contents, unlink_if_unused, cache);
  inf_software_cache_count (cache);
  cache->is_loaded = TRUE;
}

/* Locks the cache, and loads it on first use. */
GMutexLocker *
inf_software_cache_lock (InfSoftwareCache *cache)
{
  GMutexLocker *locker = g_mutex_locker_new (&cache->lock);

  if (!cache->is_loaded)
    load (cache);
  return locker;
}

/**
 * inf_software_cache_remove_entry:
 * @entry: (transfer full): an entry that is not pinned
 *
 * Returns: the disk space that was freed
 */
guint64
inf_software_cache_remove_entry (InfSoftwareCache *cache, InfCacheEntry *entry)
{
  guint64 freed_bytes = entry->record_bytes + (has_tree (entry) ? entry->tree_bytes : 0);
  g_autofree char *record = g_build_filename (entry->dir, "record", NULL);
  g_autoptr (GError) error = NULL;

  /* Without its record, a partly removed tree is never used. */
  g_unlink (record);
  if (!inf_tree_remove (entry->dir, &error))
    g_message ("%s", error->message);
  for (guint i = 0; i < entry->contents->len; i++)
    {
      InfContent *content = entry->contents->pdata[i];

      if (--content->n_entries > 0)
        continue;
      freed_bytes += unlink_content (cache, content);
      g_hash_table_remove (cache->contents, content);
    }
  g_hash_table_remove (cache->entries, entry->name);
  return freed_bytes;
}

static gboolean
fits_on_disk (InfSoftwareCache *cache, const Usage *usage)
{
  InfFreeSpace space = inf_free_space_measure (cache->entries_dir);

  return space.n_bytes >= (gint64)usage->unwritten_bytes
         && space.n_inodes >= (gint64)usage->n_unwritten_inodes;
}

static gboolean
is_too_full (InfSoftwareCache *cache, guint64 space_bytes, const Usage *usage)
{
  return usage->used_bytes > space_bytes || g_hash_table_size (cache->entries) > MAX_ENTRIES
         || g_hash_table_size (cache->contents) > MAX_CONTENTS || !fits_on_disk (cache, usage);
}

static void
evict (InfSoftwareCache *cache, GPtrArray *unpinned, guint64 space_bytes, Usage *usage)
{
  for (guint i = 0; i < unpinned->len && is_too_full (cache, space_bytes, usage); i++)
    usage->used_bytes -= inf_software_cache_remove_entry (cache, unpinned->pdata[i]);
  cache->used_bytes = usage->used_bytes;
}

static gboolean
refuse_space (GError **error, const char *limit, guint64 needed_bytes, guint64 available_bytes)
{
  g_autofree char *needed = g_format_size (needed_bytes);
  g_autofree char *available = g_format_size (available_bytes);

  return inf_error_set (
      error, INF_ERROR_TOO_LARGE,
      "not enough disk space for the software environment: the host needs %s, and %s is %s", needed,
      limit, available);
}

/**
 * inf_software_cache_make_space:
 * @error: #INF_ERROR_TOO_LARGE
 *
 * Evicts entries until all pinned entries can be completed. Evicts nothing if that cannot free
 * enough bytes.
 */
gboolean
inf_software_cache_make_space (InfSoftwareCache *cache, guint64 space_bytes, GError **error)
{
  Usage usage;
  g_autoptr (GPtrArray) unpinned = measure (cache, &usage);
  gint64 available_bytes = inf_free_space_measure (cache->entries_dir).n_bytes
                           + (gint64)(usage.used_bytes - usage.pinned_bytes);

  if (usage.pinned_bytes > space_bytes)
    return refuse_space (error, "the space within its disk limit", usage.pinned_bytes, space_bytes);
  if (usage.unwritten_bytes > 0 && (gint64)usage.unwritten_bytes > available_bytes)
    return refuse_space (error, "its free space", usage.unwritten_bytes,
                         (guint64)MAX (available_bytes, 0));
  evict (cache, unpinned, space_bytes, &usage);
  return usage.unwritten_bytes == 0 || fits_on_disk (cache, &usage)
         || inf_content_file_set_error (error, ENOSPC);
}

/**
 * inf_software_cache_trim:
 * @space_bytes: the disk space that the cache may use; 0 clears it
 *
 * Evicts the least recently used entries until the cache fits into @space_bytes and the node's
 * reserve of disk space is free. Pinned entries stay.
 *
 * Returns: the disk space that was freed
 */
guint64
inf_software_cache_trim (InfSoftwareCache *cache, guint64 space_bytes)
{
  g_autoptr (GMutexLocker) locker = inf_software_cache_lock (cache);
  Usage usage;
  g_autoptr (GPtrArray) unpinned = measure (cache, &usage);
  guint64 before_bytes = usage.used_bytes;

  evict (cache, unpinned, space_bytes, &usage);
  return before_bytes - usage.used_bytes;
}

/**
 * inf_software_cache_get_used_bytes:
 *
 * Doesn't block.
 *
 * Returns: the disk space that is used or reserved. It is 0 until a blocking function, such as
 *   inf_software_cache_trim(), has loaded the cache
 */
guint64
inf_software_cache_get_used_bytes (InfSoftwareCache *cache)
{
  return cache->used_bytes;
}

/* Returns: (transfer full) (element-type InfSoftwareCacheItem): the entries, in no order */
GArray *
inf_software_cache_list (InfSoftwareCache *cache)
{
  g_autoptr (GMutexLocker) locker = inf_software_cache_lock (cache);
  GArray *items = g_array_new (FALSE, FALSE, sizeof (InfSoftwareCacheItem));
  GHashTableIter iter;
  InfCacheEntry *entry;

  g_hash_table_iter_init (&iter, cache->entries);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&entry))
    {
      Usage usage = { 0 };

      cache->n_counts++;
      count_entry (cache, entry, FALSE, &usage);
      InfSoftwareCacheItem item = {
        .submitter = entry->submitter,
        .is_layer = entry->is_layer,
        .is_complete = has_tree (entry),
        .is_in_use = is_pinned (entry),
        .n_files = entry->n_files,
        .size_bytes = usage.used_bytes,
        .used_unix_us = entry->used_unix_us,
      };
      memcpy (item.id, entry->id, sizeof item.id);
      memcpy (item.description, entry->description, sizeof item.description);
      g_array_append_val (items, item);
    }
  return items;
}

static gboolean
is_entry_of (const InfCacheEntry *entry, const guint8 *id, const InfPeerId *submitter)
{
  return memcmp (entry->id, id, sizeof entry->id) == 0
         && inf_peer_id_equal (&entry->submitter, submitter);
}

static char *
dup_manifest_path (InfSoftwareCache *cache, const guint8 *id, const InfPeerId *submitter)
{
  g_autoptr (GMutexLocker) locker = inf_software_cache_lock (cache);
  GHashTableIter iter;
  InfCacheEntry *entry;

  g_hash_table_iter_init (&iter, cache->entries);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&entry))
    if (is_entry_of (entry, id, submitter))
      return g_build_filename (entry->dir, "manifest", NULL);
  return NULL;
}

/**
 * inf_software_cache_lookup_manifest:
 *
 * Returns: (transfer full) (nullable): the manifest whose hash is @id, if @submitter has sent it
 */
InfManifest *
inf_software_cache_lookup_manifest (InfSoftwareCache *cache, const guint8 id[INF_SHA256_SIZE_BYTES],
                                    const InfPeerId *submitter)
{
  g_autofree char *path = dup_manifest_path (cache, id, submitter);
  guint8 sha256[INF_SHA256_SIZE_BYTES];
  gsize size_bytes;
  char *data;

  if (!path || !g_file_get_contents (path, &data, &size_bytes, NULL))
    return NULL;
  g_autoptr (GBytes) bytes = g_bytes_new_take (data, size_bytes);
  inf_sha256_of_data (data, size_bytes, sha256);
  return memcmp (sha256, id, sizeof sha256) == 0 ? inf_manifest_decode (bytes, NULL) : NULL;
}

static void
change_states (InfSoftwareCache *cache, InfCacheEntryState from, InfCacheEntryState to)
{
  g_autoptr (GMutexLocker) locker = inf_software_cache_lock (cache);
  GHashTableIter iter;
  InfCacheEntry *entry;

  g_hash_table_iter_init (&iter, cache->entries);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&entry))
    if (entry->state == from)
      {
        entry->state = to;
        /* If this fails, the entry is only lost at the next restart. */
        if (to == INF_CACHE_ENTRY_SYNCED)
          inf_software_cache_save_entry (entry, NULL);
      }
}

/* Makes the committed trees survive a restart. The cache does this by itself after a delay. */
void
inf_software_cache_sync (InfSoftwareCache *cache)
{
  static GMutex sync_lock;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&sync_lock);
  int fd = open (cache->entries_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

  if (fd < 0)
    return;
  change_states (cache, INF_CACHE_ENTRY_BUILT, INF_CACHE_ENTRY_SYNCING);
  change_states (cache, INF_CACHE_ENTRY_SYNCING,
                 syncfs (fd) == 0 ? INF_CACHE_ENTRY_SYNCED : INF_CACHE_ENTRY_BUILT);
  close (fd);
}

static gpointer
run_sync_thread (gpointer data)
{
  InfSoftwareCache *cache = data;

  g_mutex_lock (&cache->lock);
  while (!cache->is_closing)
    if (cache->sync_due_us == 0)
      g_cond_wait (&cache->has_changed, &cache->lock);
    else if (!g_cond_wait_until (&cache->has_changed, &cache->lock, cache->sync_due_us))
      {
        cache->sync_due_us = 0;
        g_mutex_unlock (&cache->lock);
        inf_software_cache_sync (cache);
        g_mutex_lock (&cache->lock);
      }
  g_mutex_unlock (&cache->lock);
  return NULL;
}

/* Records that the tree of @entry is in place, and removes the trees that were made for the same
 * environment before the host's /usr changed. */
void
inf_software_cache_finish_entry (InfSoftwareCache *cache, InfCacheEntry *entry)
{
  g_autoptr (GList) entries = g_hash_table_get_values (cache->entries);

  entry->state = INF_CACHE_ENTRY_BUILT;
  for (guint i = 0; i < entry->contents->len; i++)
    inf_content_add_owner (entry->contents->pdata[i], entry->owner);
  for (GList *link = entries; link; link = link->next)
    if (is_entry_of (link->data, entry->id, &entry->submitter) && !is_pinned (link->data))
      cache->used_bytes -= inf_software_cache_remove_entry (cache, link->data);
  if (cache->sync_due_us == 0)
    cache->sync_due_us = g_get_monotonic_time () + SYNC_DELAY_US;
  if (!cache->sync_thread)
    cache->sync_thread = g_thread_new ("software-sync", run_sync_thread, cache);
}
