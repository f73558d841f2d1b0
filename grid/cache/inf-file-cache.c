/* The index of the cache, its records on disk, and eviction. The content is in the store.
 *
 *   entries/NAME            its modification time is the entry's last use
 *   entries/NAME/record     see RecordHeader
 *   entries/NAME/manifest   of software, an image or a kept cache
 *   entries/NAME/tree       of software, built in tmp/; of inputs, see inf-cached-inputs.c; or of
 *                           a kept cache, see inf-kept-cache.c
 *   entries/NAME/archive    of an image: its path
 *   entries/NAME/software   of an image: an InfSoftware
 *   tmp/                    emptied when the cache is loaded
 *
 * Jobs don't wait for the disk. A thread syncs it some time after a tree was built, and only then
 * marks the record as complete. After a restart, any other tree is removed, and all content is
 * hashed again before it goes into a new tree or a job's folder. */

#include "grid/cache/inf-file-cache-private.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-thread-pool.h"
#include "common/inf-tree.h"
#include "discovery/files/inf-store-batch.h"
#include "grid/cache/inf-content-file.h"
#include "grid/cache/inf-pack.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <malloc.h>
#include <string.h>
#include <unistd.h>

/* By then, the kernel has written most of the data on its own. */
#define SYNC_DELAY_US (30 * G_TIME_SPAN_SECOND)
/* These bound the memory and the time that the index takes. */
#define MAX_ENTRIES 256
#define MAX_CONTENTS 500000
/* Enough for about 200,000 files with ordinary paths. */
#define MAX_IDLE_INDEX_BYTES (64 * 1024 * 1024)
#define REVIEW_INTERVAL_US (5 * G_TIME_SPAN_MINUTE)
#define CANCEL_CHECK_US (100 * G_TIME_SPAN_MILLISECOND)
#define INPUTS_MAX_AGE_US G_TIME_SPAN_DAY
/* Without this, a parameter sweep would evict everyone's software. */
#define MAX_SIMILAR_PER_SUBMITTER 16

/* A record is this header and an array of InfObject, in this machine's byte order. */
typedef struct
{
  guint8 checksum[INF_SHA256_SIZE_BYTES]; /* of the rest of the record */
  InfObjectId id;
  InfPeerId submitter;
  char description[INF_SOFTWARE_DESCRIPTION_SIZE_BYTES];
  guint64 record_bytes;
  guint64 tree_bytes;
  guint32 n_files;
  guint16 kind;
  guint16 is_complete;
} RecordHeader;

typedef struct
{
  guint64 used_bytes;      /* including what pinned entries have yet to write */
  guint64 pinned_bytes;    /* the part that cannot be evicted */
  guint64 unwritten_bytes; /* the part that is not on the disk yet */
  guint64 n_unwritten_inodes;
  guint64 n_indexed; /* the entries of the trees of inputs */
} Usage;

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
  g_clear_pointer (&entry->index, g_hash_table_unref);
  g_free (entry);
}

/**
 * inf_file_cache_new_for_system:
 * @usr_dir: the directory to use instead of /usr
 * @release: the release of @usr_dir
 *
 * Like inf_file_cache_new(), for tests.
 */
InfFileCache *
inf_file_cache_new_for_system (const char *dir, InfStore *store, const char *usr_dir,
                               const char *release, GError **error)
{
  /* The files in the trees are world-readable, so this directory keeps other users out. */
  if (g_mkdir_with_parents (dir, 0700) != 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", dir);
      return NULL;
    }
  InfFileCache *cache = g_new0 (InfFileCache, 1);
  g_atomic_ref_count_init (&cache->ref_count);
  cache->store = inf_store_ref (store);
  cache->limit_bytes = G_MAXUINT64;
  cache->entries_dir = g_build_filename (dir, "entries", NULL);
  cache->tmp_dir = g_build_filename (dir, "tmp", NULL);
  cache->usr = inf_host_usr_new (usr_dir, release);
  g_mutex_init (&cache->lock);
  g_cond_init (&cache->has_changed);
  cache->entries = g_hash_table_new_full (g_str_hash, g_str_equal, NULL, entry_free);
  cache->contents = g_hash_table_new_full (inf_object_hash, inf_object_equal, content_free, NULL);
  return cache;
}

/**
 * inf_file_cache_new:
 * @dir: created if necessary. Only one cache may use it at a time
 * @error: #INF_ERROR_FAILED
 *
 * Doesn't block: the directory is read when the cache is first used.
 */
InfFileCache *
inf_file_cache_new (const char *dir, InfStore *store, GError **error)
{
  g_autofree char *release = inf_manifest_dup_local_release ();

  return inf_file_cache_new_for_system (dir, store, "/usr", release, error);
}

InfFileCache *
inf_file_cache_ref (InfFileCache *cache)
{
  g_atomic_ref_count_inc (&cache->ref_count);
  return cache;
}

void
inf_file_cache_unref (InfFileCache *cache)
{
  if (!cache || !g_atomic_ref_count_dec (&cache->ref_count))
    return;
  g_mutex_lock (&cache->lock);
  cache->is_closing = TRUE;
  g_cond_broadcast (&cache->has_changed);
  g_mutex_unlock (&cache->lock);
  g_clear_pointer (&cache->thread, g_thread_join);
  g_hash_table_unref (cache->entries);
  g_hash_table_unref (cache->contents);
  g_cond_clear (&cache->has_changed);
  g_mutex_clear (&cache->lock);
  inf_host_usr_free (cache->usr);
  inf_store_unref (cache->store);
  g_free (cache->entries_dir);
  g_free (cache->tmp_dir);
  g_free (cache);
}

/* Returns: (transfer none): the content of @file. New content gets the attributes of @file. */
InfContent *
inf_file_cache_add_content (InfFileCache *cache, InfCacheEntry *entry, const InfTreeEntry *file)
{
  InfContent *content = g_hash_table_lookup (cache->contents, &file->object);

  if (!content)
    {
      content = g_new0 (InfContent, 1);
      content->object = file->object;
      g_hash_table_add (cache->contents, content);
    }
  if (!content->is_present && content->mode == 0)
    {
      content->mode = file->mode;
      content->mtime_unix_ns = file->mtime_unix_ns;
    }
  content->is_software |= entry->kind != INF_CACHE_INPUTS;
  content->n_entries++;
  g_ptr_array_add (entry->contents, content);
  return content;
}

/* Removes the first @n_first contents from @entry. Returns: the disk space that was freed */
guint64
inf_file_cache_drop_contents (InfFileCache *cache, InfCacheEntry *entry, guint n_first)
{
  guint64 freed_bytes = 0;

  for (guint i = 0; i < n_first; i++)
    {
      InfContent *content = entry->contents->pdata[i];

      if (--content->n_entries > 0)
        continue;
      if (content->is_present)
        {
          inf_store_set_cached (cache->store, &content->object.id, FALSE);
          freed_bytes += inf_content_file_get_disk_bytes (content->object.size_bytes);
        }
      g_hash_table_remove (cache->contents, content);
    }
  g_ptr_array_remove_range (entry->contents, 0, n_first);
  return freed_bytes;
}

/* Returns: whether the store has its own copy of @object, hidden or not */
static gboolean
stat_object (InfFileCache *cache, const InfObject *object, struct stat *ret_info)
{
  g_autofree char *path = inf_store_build_path (inf_store_get_dir (cache->store), &object->id);

  if (lstat (path, ret_info) == 0)
    return S_ISREG (ret_info->st_mode) && (guint64)ret_info->st_size == object->size_bytes;
  /* No file of a manifest has this mode, so a bundled object is copied instead of linked. */
  *ret_info = (struct stat){ .st_mode = S_IFREG | 0400, .st_nlink = 1 };
  return inf_store_has_bundled (cache->store, object);
}

/* Adds objects that should be in the store already. */
static void
add_stored (InfFileCache *cache, InfCacheEntry *entry, const InfObject *objects, gsize n_objects)
{
  /* Such an entry may name another job's output file, which is also linked in that job's folder. */
  gboolean is_unproven = (entry->kind == INF_CACHE_ROOT || entry->kind == INF_CACHE_LAYER)
                         && entry->state != INF_CACHE_ENTRY_SYNCED;

  for (gsize i = 0; i < n_objects; i++)
    {
      InfContent *content
          = inf_file_cache_add_content (cache, entry, &(InfTreeEntry){ .object = objects[i] });
      struct stat info;

      if (!content->is_present && stat_object (cache, &objects[i], &info)
          && (!is_unproven || info.st_nlink == 1))
        {
          inf_store_set_cached (cache->store, &objects[i].id, TRUE);
          content->is_present = TRUE;
          content->mode = info.st_mode & 07777;
          content->mtime_unix_ns = inf_file_time_from_timespec (&info.st_mtim);
        }
      if (entry->state == INF_CACHE_ENTRY_SYNCED)
        inf_content_add_owner (content, entry->owner);
    }
}

/**
 * inf_file_cache_check_content:
 * @error: #INF_ERROR_NOT_FOUND if the content is lost, which makes it absent; #INF_ERROR_CANCELLED;
 *   #INF_ERROR_FAILED
 *
 * Checks present content, and hashes it unless the store has done so. Call this without the lock.
 */
gboolean
inf_file_cache_check_content (InfFileCache *cache, const InfObject *object, InfCopy *copy,
                              GError **error)
{
  if (inf_store_owns_verified (cache->store, object))
    return TRUE;
  g_autoptr (GError) damage = NULL;
  guint64 size_bytes;
  inf_autofd int fd = inf_store_open_unchecked (cache->store, &object->id, &size_bytes, &damage);
  struct stat info;

  if (fd >= 0 && !inf_store_is_verified (cache->store, &object->id, fd))
    inf_store_check (cache->store, &object->id, copy, &damage);
  if (damage && !inf_error_is_not_found (damage)
      && !g_error_matches (damage, INF_ERROR, INF_ERROR_CORRUPT))
    {
      g_propagate_error (error, g_steal_pointer (&damage));
      return FALSE;
    }
  /* The store has removed a corrupt file, but another thread may have replaced it. */
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (cache);
  InfContent *content = g_hash_table_lookup (cache->contents, object);
  if (stat_object (cache, object, &info))
    return TRUE;
  if (content && content->is_present)
    {
      content->is_present = FALSE;
      inf_store_set_cached (cache->store, &object->id, FALSE);
    }
  return inf_error_set (error, INF_ERROR_NOT_FOUND, "a cached file was lost");
}

static const char *
intern_owner (const InfPeerId *submitter)
{
  g_autofree char *text = inf_peer_id_to_text (submitter);

  return g_intern_string (text);
}

static InfCacheEntry *
add_entry (InfFileCache *cache, const char *name, InfCacheKind kind, const InfPeerId *submitter)
{
  InfCacheEntry *entry = g_new0 (InfCacheEntry, 1);

  entry->name = g_strdup (name);
  entry->dir = g_build_filename (cache->entries_dir, name, NULL);
  entry->kind = kind;
  entry->submitter = *submitter;
  entry->owner = intern_owner (submitter);
  entry->contents = g_ptr_array_new ();
  g_hash_table_insert (cache->entries, entry->name, entry);
  return entry;
}

void
inf_cache_entry_note_use (InfCacheEntry *entry)
{
  entry->used_unix_us = g_get_real_time ();
  utimensat (AT_FDCWD, entry->dir, NULL, 0);
}

/* Returns: (transfer none): the entry, with one more pin. A new one is only in memory */
InfCacheEntry *
inf_file_cache_use_entry (InfFileCache *cache, const char *name, InfCacheKind kind,
                          const InfPeerId *submitter)
{
  InfCacheEntry *entry
      = g_hash_table_lookup (cache->entries, name) ?: add_entry (cache, name, kind, submitter);

  g_atomic_int_inc (&entry->n_pins);
  inf_cache_entry_note_use (entry);
  return entry;
}

/* Waits until no other thread is building the pinned @entry, or @copy is cancelled. */
gboolean
inf_file_cache_await_entry (InfFileCache *cache, InfCacheEntry *entry, InfCopy *copy,
                            GError **error)
{
  while (entry->state == INF_CACHE_ENTRY_BUILDING)
    {
      if (!inf_copy_advance (copy, 0, error))
        return FALSE;
      g_cond_wait_until (&cache->has_changed, &cache->lock,
                         g_get_monotonic_time () + CANCEL_CHECK_US);
    }
  return TRUE;
}

/* Sets the untrusted @description, unless the entry has one. */
void
inf_cache_entry_describe (InfCacheEntry *entry, const char *description)
{
  g_autofree char *valid = g_utf8_make_valid (*entry->description ? "" : description, -1);
  gsize length = 0;

  for (const char *at = valid; *at; at = g_utf8_next_char (at))
    {
      gunichar character = g_unichar_isprint (g_utf8_get_char (at)) ? g_utf8_get_char (at) : '?';

      if (length + (gsize)g_unichar_to_utf8 (character, NULL) >= sizeof entry->description)
        break;
      length += (gsize)g_unichar_to_utf8 (character, entry->description + length);
      entry->description[length] = '\0';
    }
}

gboolean
inf_cache_entry_write (InfCacheEntry *entry, const char *name, GBytes *bytes, GError **error)
{
  g_autofree char *path = g_build_filename (entry->dir, name, NULL);

  return (g_mkdir_with_parents (entry->dir, 0700) == 0
          && g_file_set_contents_full (path, g_bytes_get_data (bytes, NULL),
                                       (gssize)g_bytes_get_size (bytes), G_FILE_SET_CONTENTS_NONE,
                                       0600, NULL))
         || inf_content_file_set_error (error, errno);
}

gboolean
inf_file_cache_save_entry (InfCacheEntry *entry, GError **error)
{
  gsize size_bytes = sizeof (RecordHeader) + entry->contents->len * sizeof (InfObject);
  g_autofree RecordHeader *header = g_malloc (size_bytes);
  InfObject *keys = (InfObject *)(header + 1);

  *header = (RecordHeader){
    .id = entry->id,
    .submitter = entry->submitter,
    .record_bytes = entry->record_bytes,
    .tree_bytes = entry->tree_bytes,
    .n_files = entry->n_files,
    .kind = (guint16)entry->kind,
    .is_complete = entry->state == INF_CACHE_ENTRY_SYNCED,
  };
  memcpy (header->description, entry->description, sizeof header->description);
  for (guint i = 0; i < entry->contents->len; i++)
    keys[i] = ((InfContent *)entry->contents->pdata[i])->object;
  inf_sha256_of_data ((guint8 *)header + sizeof header->checksum,
                      size_bytes - sizeof header->checksum, header->checksum);
  g_autoptr (GBytes) bytes = g_bytes_new_static (header, size_bytes);
  return inf_cache_entry_write (entry, "record", bytes, error);
}

static gboolean
load_entry (InfFileCache *cache, const char *name, const char *dir)
{
  g_autofree char *path = g_build_filename (dir, "record", NULL);
  g_autofree char *archive_path = g_build_filename (dir, "archive", NULL);
  g_autofree char *archive = NULL;
  g_autofree char *tree = g_build_filename (dir, "tree", NULL);
  g_autofree RecordHeader *header = NULL;
  guint8 checksum[INF_SHA256_SIZE_BYTES];
  gsize size_bytes;
  struct stat info;

  if (!g_file_get_contents (path, (char **)&header, &size_bytes, NULL)
      || size_bytes < sizeof *header || stat (dir, &info) != 0)
    return FALSE;
  inf_sha256_of_data ((guint8 *)header + sizeof checksum, size_bytes - sizeof checksum, checksum);
  if (memcmp (checksum, header->checksum, sizeof checksum) != 0 || header->kind > INF_CACHE_KEPT
      || (header->kind == INF_CACHE_IMAGE
          && !g_file_get_contents (archive_path, &archive, NULL, NULL))
      || (!header->is_complete && !inf_tree_remove (tree, NULL)))
    return FALSE;

  InfCacheEntry *entry = add_entry (cache, name, header->kind, &header->submitter);
  entry->state = header->is_complete ? INF_CACHE_ENTRY_SYNCED : INF_CACHE_ENTRY_INCOMPLETE;
  entry->id = header->id;
  entry->archive = g_intern_string (archive);
  memcpy (entry->description, header->description, sizeof entry->description - 1);
  if (!g_utf8_validate (entry->description, -1, NULL))
    *entry->description = '\0';
  entry->n_files = header->n_files;
  entry->record_bytes = header->record_bytes;
  entry->tree_bytes = header->tree_bytes;
  entry->used_unix_us = info.st_mtime * G_USEC_PER_SEC + info.st_mtim.tv_nsec / 1000;
  add_stored (cache, entry, (const InfObject *)(header + 1),
              (size_bytes - sizeof *header) / sizeof (InfObject));
  return TRUE;
}

/* Jobs pin their image's id in the store, also across restarts. */
static gboolean
is_pinned (InfFileCache *cache, InfCacheEntry *entry)
{
  return g_atomic_int_get (&entry->n_pins) > 0
         || (entry->kind == INF_CACHE_IMAGE && inf_store_is_pinned (cache->store, &entry->id));
}

static gboolean
has_tree (const InfCacheEntry *entry)
{
  return entry->state >= INF_CACHE_ENTRY_BUILT;
}

static guint
count_indexed (const InfCacheEntry *entry)
{
  return entry->index ? g_hash_table_size (entry->index) : 0;
}

/* Adds @entry to @usage, except for the content that the current measurement has counted. */
static void
count_entry (InfFileCache *cache, const InfCacheEntry *entry, gboolean counts_unwritten,
             Usage *usage)
{
  usage->used_bytes += entry->record_bytes;
  usage->n_indexed += count_indexed (entry);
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
      gboolean is_absent = !content->is_present;

      if (content->last_count == cache->n_counts || (is_absent && !counts_unwritten))
        continue;
      guint64 disk_bytes = inf_content_file_get_disk_bytes (content->object.size_bytes);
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
measure (InfFileCache *cache, Usage *ret_usage)
{
  GPtrArray *unpinned = g_ptr_array_new ();
  g_autoptr (GPtrArray) pinned = g_ptr_array_new ();
  Usage usage = { 0 }, exempt = { 0 };
  GHashTableIter iter;
  InfCacheEntry *entry;

  cache->n_counts++;
  g_hash_table_iter_init (&iter, cache->entries);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&entry))
    if (!is_pinned (cache, entry))
      g_ptr_array_add (unpinned, entry);
    else if (entry->kind != INF_CACHE_IMAGE)
      g_ptr_array_add (pinned, entry);
    else /* The files that the owner submits don't take space from hosted jobs. */
      count_entry (cache, entry, FALSE, &exempt);
  for (guint i = 0; i < pinned->len; i++)
    count_entry (cache, pinned->pdata[i], TRUE, &usage);
  usage.pinned_bytes = usage.used_bytes;
  cache->pinned_bytes = usage.pinned_bytes;
  for (guint i = 0; i < unpinned->len; i++)
    count_entry (cache, unpinned->pdata[i], FALSE, &usage);
  g_ptr_array_sort (unpinned, compare_last_use);
  cache->used_bytes = usage.used_bytes;
  *ret_usage = usage;
  return unpinned;
}

/* Updates the used space. */
void
inf_file_cache_count (InfFileCache *cache)
{
  Usage usage;

  g_ptr_array_unref (measure (cache, &usage));
}

static void
load (InfFileCache *cache)
{
  g_autoptr (GDir) entries = g_dir_open (cache->entries_dir, 0, NULL);
  const char *name;

  inf_tree_remove (cache->tmp_dir, NULL);
  while (entries && (name = g_dir_read_name (entries)))
    {
      g_autofree char *dir = g_build_filename (cache->entries_dir, name, NULL);

      if (!load_entry (cache, name, dir))
        inf_tree_remove (dir, NULL);
    }
  inf_file_cache_count (cache);
  cache->is_loaded = TRUE;
}

/* Locks the cache, and loads it on first use. */
GMutexLocker *
inf_file_cache_lock (InfFileCache *cache)
{
  GMutexLocker *locker = g_mutex_locker_new (&cache->lock);

  if (!cache->is_loaded)
    load (cache);
  return locker;
}

/**
 * inf_file_cache_remove_entry:
 * @entry: (transfer full): an entry that is not pinned
 *
 * Returns: the disk space that was freed
 */
guint64
inf_file_cache_remove_entry (InfFileCache *cache, InfCacheEntry *entry)
{
  guint64 freed_bytes = entry->record_bytes + (has_tree (entry) ? entry->tree_bytes : 0);
  g_autofree char *record = g_build_filename (entry->dir, "record", NULL);
  g_autoptr (GError) error = NULL;

  /* Without its record, a partly removed tree is never used. */
  g_unlink (record);
  if (!inf_tree_remove (entry->dir, &error))
    g_message ("%s", error->message);
  freed_bytes += inf_file_cache_drop_contents (cache, entry, entry->contents->len);
  g_hash_table_remove (cache->entries, entry->name);
  return freed_bytes;
}

/* Returns: whether an index was dropped */
static gboolean
drop_idle_indexes (InfFileCache *cache)
{
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (cache);
  g_autoptr (GPtrArray) idle = g_ptr_array_new ();
  gsize kept_bytes = 0;
  gboolean has_dropped = FALSE;
  GHashTableIter iter;
  InfCacheEntry *entry;

  g_hash_table_iter_init (&iter, cache->entries);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&entry))
    if (entry->index && !is_pinned (cache, entry))
      g_ptr_array_add (idle, entry);
  g_ptr_array_sort (idle, compare_last_use);
  for (guint i = idle->len; i > 0; i--)
    {
      entry = idle->pdata[i - 1];
      if (kept_bytes + entry->index_bytes <= MAX_IDLE_INDEX_BYTES)
        kept_bytes += entry->index_bytes;
      else
        {
          g_clear_pointer (&entry->index, g_hash_table_unref);
          has_dropped = TRUE;
        }
    }
  return has_dropped;
}

static void
limit_indexes_in_thread (gpointer data)
{
  InfFileCache *cache = data;
  gboolean has_dropped = drop_idle_indexes (cache);

  inf_file_cache_unref (cache);
  /* An index consists of many small blocks, which glibc would keep. */
  if (has_dropped)
    malloc_trim (0);
}

/* Bounds the memory of the trees that no lease uses. Those that were used last keep their indexes.
 * The others stay on the disk, and their next lease hashes them again. Doesn't block. */
void
inf_file_cache_limit_idle_indexes (InfFileCache *cache)
{
  static InfThreadPool pool = { .name = "limit indexes", .max_threads = 1 };

  inf_thread_pool_push (&pool, limit_indexes_in_thread, inf_file_cache_ref (cache));
}

static gboolean
fits_on_disk (InfFileCache *cache, const Usage *usage)
{
  InfFreeSpace space = inf_free_space_measure (inf_store_get_dir (cache->store));

  return space.n_bytes >= (gint64)usage->unwritten_bytes
         && space.n_inodes >= (gint64)usage->n_unwritten_inodes;
}

static gboolean
is_too_full (InfFileCache *cache, guint64 space_bytes, const Usage *usage)
{
  return usage->used_bytes > space_bytes || g_hash_table_size (cache->entries) > MAX_ENTRIES
         || g_hash_table_size (cache->contents) + usage->n_indexed > MAX_CONTENTS
         || !fits_on_disk (cache, usage);
}

static void
evict (InfFileCache *cache, GPtrArray *unpinned, guint64 space_bytes, Usage *usage)
{
  gboolean is_full = TRUE;

  for (guint i = 0; i < unpinned->len; i++)
    {
      InfCacheEntry *entry = unpinned->pdata[i];

      is_full = is_full && is_too_full (cache, space_bytes, usage);
      if (is_full
          || ((entry->kind == INF_CACHE_INPUTS || entry->state == INF_CACHE_ENTRY_INCOMPLETE)
              && ABS (g_get_real_time () - entry->used_unix_us) > INPUTS_MAX_AGE_US))
        {
          usage->n_indexed -= count_indexed (entry);
          usage->used_bytes -= inf_file_cache_remove_entry (cache, entry);
        }
    }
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
 * inf_file_cache_make_space:
 * @error: #INF_ERROR_TOO_LARGE
 *
 * Evicts entries until all pinned entries can be completed. Evicts nothing if that cannot free
 * enough bytes.
 */
gboolean
inf_file_cache_make_space (InfFileCache *cache, guint64 space_bytes, GError **error)
{
  Usage usage;
  g_autoptr (GPtrArray) unpinned = measure (cache, &usage);
  gint64 available_bytes = inf_free_space_measure (inf_store_get_dir (cache->store)).n_bytes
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
 * inf_file_cache_trim:
 * @space_bytes: the disk space that the cache may use; 0 clears it
 *
 * Evicts the least recently used entries until the cache fits into @space_bytes and the node's
 * reserve of disk space is free, and expired inputs and incomplete entries. Pinned entries stay.
 *
 * Returns: the disk space that was freed
 */
guint64
inf_file_cache_trim (InfFileCache *cache, guint64 space_bytes)
{
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (cache);
  Usage usage;
  g_autoptr (GPtrArray) unpinned = measure (cache, &usage);
  guint64 before_bytes = usage.used_bytes;

  evict (cache, unpinned, space_bytes, &usage);
  return before_bytes - usage.used_bytes;
}

/**
 * inf_file_cache_get_used_bytes:
 *
 * Doesn't block.
 *
 * Returns: the disk space that is used or reserved. It is 0 until a blocking function, such as
 *   inf_file_cache_trim(), has loaded the cache
 */
guint64
inf_file_cache_get_used_bytes (InfFileCache *cache)
{
  return cache->used_bytes;
}

/* Returns: the part of the used space that could not be evicted lately. Doesn't block */
guint64
inf_file_cache_get_pinned_bytes (InfFileCache *cache)
{
  return MIN (cache->pinned_bytes, cache->used_bytes);
}

/* Returns: (transfer full) (element-type InfFileCacheItem): the entries, in no order */
GArray *
inf_file_cache_list (InfFileCache *cache)
{
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (cache);
  GArray *items = g_array_new (FALSE, FALSE, sizeof (InfFileCacheItem));
  GHashTableIter iter;
  InfCacheEntry *entry;

  g_hash_table_iter_init (&iter, cache->entries);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&entry))
    {
      Usage usage = { 0 };

      cache->n_counts++;
      count_entry (cache, entry, FALSE, &usage);
      InfFileCacheItem item = {
        .submitter = entry->submitter,
        .kind = entry->kind,
        .archive = entry->archive,
        .is_complete = has_tree (entry),
        .is_in_use = is_pinned (cache, entry),
        .n_files = entry->n_files,
        .size_bytes = usage.used_bytes,
        .used_unix_us = entry->used_unix_us,
      };
      memcpy (item.id, entry->id.bytes, sizeof item.id);
      memcpy (item.description, entry->description, sizeof item.description);
      g_array_append_val (items, item);
    }
  return items;
}

static gboolean
is_entry_of (const InfCacheEntry *entry, const guint8 *id, const InfPeerId *submitter)
{
  return entry->kind <= INF_CACHE_LAYER && memcmp (entry->id.bytes, id, sizeof entry->id) == 0
         && inf_peer_id_equal (&entry->submitter, submitter);
}

static char *
dup_manifest_path (InfFileCache *cache, const guint8 *id, const InfPeerId *submitter)
{
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (cache);
  GHashTableIter iter;
  InfCacheEntry *entry;

  g_hash_table_iter_init (&iter, cache->entries);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&entry))
    if (is_entry_of (entry, id, submitter))
      return g_build_filename (entry->dir, "manifest", NULL);
  return NULL;
}

/**
 * inf_file_cache_lookup_manifest:
 *
 * Returns: (transfer full) (nullable): the manifest whose hash is @id, if @submitter has sent it
 */
InfManifest *
inf_file_cache_lookup_manifest (InfFileCache *cache, const guint8 id[INF_SHA256_SIZE_BYTES],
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
change_states (InfFileCache *cache, InfCacheEntryState from, InfCacheEntryState to)
{
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (cache);
  GHashTableIter iter;
  InfCacheEntry *entry;

  g_hash_table_iter_init (&iter, cache->entries);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&entry))
    if (entry->state == from)
      {
        entry->state = to;
        if (to == INF_CACHE_ENTRY_SYNCED && !inf_file_cache_save_entry (entry, NULL))
          entry->state = INF_CACHE_ENTRY_BUILT;
      }
}

/* Makes the committed trees survive a restart. The cache does this by itself after a delay. */
void
inf_file_cache_sync (InfFileCache *cache)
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
run_thread (gpointer data)
{
  InfFileCache *cache = data;
  gint64 review_due_us = 0;

  g_mutex_locker_free (inf_file_cache_lock (cache));
  inf_store_resume_removal (cache->store);
  g_mutex_lock (&cache->lock);
  while (!cache->is_closing)
    if (!g_cond_wait_until (&cache->has_changed, &cache->lock, cache->sync_due_us ?: review_due_us))
      {
        gboolean must_sync = cache->sync_due_us != 0;

        cache->sync_due_us = 0;
        g_mutex_unlock (&cache->lock);
        if (must_sync)
          inf_file_cache_sync (cache);
        inf_file_cache_trim (cache, cache->limit_bytes);
        inf_store_compact (cache->store);
        review_due_us = g_get_monotonic_time () + REVIEW_INTERVAL_US;
        g_mutex_lock (&cache->lock);
      }
  g_mutex_unlock (&cache->lock);
  return NULL;
}

/* Starts the thread that loads, syncs and trims the cache, and ends inf_store_defer_removal(). Call
 * this when the objects of earlier jobs are pinned. Doesn't block. */
void
inf_file_cache_start (InfFileCache *cache)
{
  cache->thread = g_thread_new ("cache", run_thread, cache);
}

/* Sets the owner's disk limit, which applies even if the node hosts no jobs. Doesn't block. */
void
inf_file_cache_set_limit (InfFileCache *cache, guint64 limit_bytes)
{
  cache->limit_bytes = limit_bytes;
}

/* Removes the unused entries that the pinned @entry replaces: its trees from before the host's /usr
 * changed, older versions of its archive, or its submitter's oldest inputs of the same form or
 * kept caches. */
void
inf_file_cache_remove_replaced (InfFileCache *cache, const InfCacheEntry *entry)
{
  Usage usage;
  g_autoptr (GPtrArray) unpinned = measure (cache, &usage);
  guint n_similar = 1;

  for (guint i = unpinned->len; i-- > 0;)
    {
      InfCacheEntry *old = unpinned->pdata[i];
      gboolean is_replaced;

      if (entry->kind == INF_CACHE_INPUTS || entry->kind == INF_CACHE_KEPT)
        is_replaced
            = old->kind == entry->kind && old->owner == entry->owner
              && inf_cache_entry_is_input_tree (old) == inf_cache_entry_is_input_tree (entry)
              && ++n_similar > MAX_SIMILAR_PER_SUBMITTER;
      else if (entry->kind == INF_CACHE_IMAGE)
        is_replaced = old->archive == entry->archive;
      else
        is_replaced = is_entry_of (old, entry->id.bytes, &entry->submitter);
      if (is_replaced)
        cache->used_bytes -= inf_file_cache_remove_entry (cache, old);
    }
}

/* Records that the tree of @entry is in place. */
void
inf_file_cache_finish_entry (InfFileCache *cache, InfCacheEntry *entry)
{
  entry->state = INF_CACHE_ENTRY_BUILT;
  for (guint i = 0; i < entry->contents->len; i++)
    inf_content_add_owner (entry->contents->pdata[i], entry->owner);
  inf_file_cache_remove_replaced (cache, entry);
  if (cache->sync_due_us == 0)
    cache->sync_due_us = g_get_monotonic_time () + SYNC_DELAY_US;
}

/**
 * inf_file_cache_holds:
 * @pins: keeps the object available in the store, if it is found
 *
 * Returns: whether @object is cached and intact, and @submitter is known to have it
 */
gboolean
inf_file_cache_holds (InfFileCache *cache, const InfObject *object, const InfPeerId *submitter,
                      InfStorePins *pins)
{
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (cache);
  const InfContent *content = g_hash_table_lookup (cache->contents, object);

  if (!content || !content->is_present || !g_slist_find (content->owners, intern_owner (submitter)))
    return FALSE;
  inf_store_pins_add (pins, &object->id);
  g_clear_pointer (&locker, g_mutex_locker_free);
  if (!inf_file_cache_check_content (cache, object, NULL, NULL))
    return FALSE;
  inf_store_recall (cache->store, &object->id);
  return TRUE;
}

/**
 * inf_file_cache_keep_inputs:
 * @objects: pinned objects in the store, which @submitter has proven to have
 * @description: (nullable): untrusted
 * @space_bytes: the disk space that the whole cache may use, if that is less than its limit
 *
 * Caches @objects until they have not been used for a day, if there is space.
 */
void
inf_file_cache_keep_inputs (InfFileCache *cache, const InfObject *objects, guint n_objects,
                            const InfPeerId *submitter, const char *description,
                            guint64 space_bytes)
{
  g_autoptr (InfSha256) hash = inf_sha256_new ();
  InfObjectId id;

  if (n_objects == 0)
    return;
  inf_sha256_update (hash, submitter->bytes, sizeof submitter->bytes);
  inf_sha256_update (hash, objects, n_objects * sizeof *objects);
  inf_sha256_finish (hash, id.bytes);

  g_autofree char *hex = inf_sha256_to_hex (id.bytes);
  g_autofree char *name = g_strconcat ("inputs-", hex, NULL);
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (cache);
  InfCacheEntry *entry = inf_file_cache_use_entry (cache, name, INF_CACHE_INPUTS, submitter);
  guint n_old = entry->contents->len;

  entry->id = id;
  /* There is no tree to sync. */
  entry->state = INF_CACHE_ENTRY_SYNCED;
  entry->n_files = n_objects;
  entry->record_bytes
      = inf_content_file_get_disk_bytes (1)
        + inf_content_file_get_disk_bytes (sizeof (RecordHeader) + n_objects * sizeof *objects);
  inf_cache_entry_describe (entry, description ?: "");
  /* An existing entry gets back the content that it has lost. */
  add_stored (cache, entry, objects, n_objects);
  inf_file_cache_drop_contents (cache, entry, n_old);
  if (n_old == 0)
    inf_file_cache_remove_replaced (cache, entry);
  space_bytes = MIN (space_bytes, cache->limit_bytes);
  gboolean is_kept = (n_old > 0 && cache->used_bytes <= space_bytes)
                     || (inf_file_cache_make_space (cache, space_bytes, NULL)
                         && inf_file_cache_save_entry (entry, NULL));
  g_atomic_int_add (&entry->n_pins, -1);
  if (is_kept)
    return;
  inf_file_cache_remove_entry (cache, entry);
  inf_file_cache_count (cache);
}

/* Calls inf_file_cache_keep_inputs(), unless sending the #InfObject array again costs less. */
void
inf_file_cache_keep_worthwhile (InfFileCache *cache, const GArray *objects,
                                const InfPeerId *submitter, const char *description,
                                guint64 space_bytes)
{
  guint64 disk_bytes = 0;

  for (guint i = 0; i < objects->len; i++)
    disk_bytes
        += inf_content_file_get_disk_bytes (g_array_index (objects, InfObject, i).size_bytes);
  if (disk_bytes >= INF_PACK_MIN_INPUT_BYTES)
    inf_file_cache_keep_inputs (cache, (const InfObject *)objects->data, objects->len, submitter,
                                description, space_bytes);
}

/* Stops caching the pinned @object, which is going into a tree of @submitter, unless anything else
 * needs it in the store. Call this without the lock. */
void
inf_file_cache_release_input (InfFileCache *cache, const InfObject *object,
                              const InfPeerId *submitter)
{
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (cache);
  InfContent *content = g_hash_table_lookup (cache->contents, object);
  InfStoreObject stored;

  if (!content || !content->is_present || content->is_software
      || g_slist_length (content->owners) != 1 || content->owners->data != intern_owner (submitter)
      || !inf_store_stat (cache->store, &object->id, &stored) || stored.n_pins > 1)
    return;
  content->is_present = FALSE;
  cache->used_bytes
      -= MIN (cache->used_bytes, inf_content_file_get_disk_bytes (object->size_bytes));
  inf_store_set_cached (cache->store, &object->id, FALSE);
}
