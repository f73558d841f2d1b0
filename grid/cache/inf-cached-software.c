/* Fills one entry of the cache: finds its content, receives the rest, and builds its tree. */

#include "grid/cache/inf-file-cache-private.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-tree-writer.h"
#include "grid/cache/inf-content-file.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <string.h>
#include <unistd.h>

#define DIRENT_BYTES 16
#define MAX_INLINE_LINK_BYTES 59 /* in an ext4 inode */

/* One distinct content of the tree. */
typedef struct
{
  InfContent *content;
  guint index;     /* the first entry of the tree with this content */
  gboolean is_met; /* atomic */
} Need;

struct _InfCachedSoftware
{
  InfFileCache *cache;
  InfCacheEntry *entry;
  InfManifest *manifest;
  InfTreePlan plan;
  guint64 space_bytes;
  char *tree;
  gboolean was_complete;
  /* Both are empty if the entry was complete, and don't change after opening. */
  GPtrArray *needs;         /* by index */
  GHashTable *needs_by_key; /* InfObject → Need */
};

static const InfTreeEntry *
get_file (InfCachedSoftware *software, guint index)
{
  return software->manifest->entries->pdata[index];
}

static gboolean
has_content (const InfTreeEntry *file)
{
  return file->kind == INF_ENTRY_FILE && file->object.size_bytes > 0;
}

static Need *
find_need (InfCachedSoftware *software, const InfTreeEntry *file)
{
  return has_content (file) ? g_hash_table_lookup (software->needs_by_key, &file->object) : NULL;
}

static gboolean
can_link (const InfContent *content, const InfTreeEntry *file)
{
  return content->mode == file->mode && content->mtime_unix_ns == file->mtime_unix_ns;
}

static gboolean
is_owned (InfCachedSoftware *software, const InfContent *content)
{
  return content->is_present && g_slist_find (content->owners, software->entry->owner);
}

/* The name covers the plan, so a change in the host's /usr leads to another entry. */
static char *
dup_entry_name (InfCachedSoftware *software, const guint8 *id, const InfPeerId *submitter)
{
  g_autoptr (InfSha256) hash = inf_sha256_new ();
  guint8 digest[INF_SHA256_SIZE_BYTES];

  inf_sha256_update (hash, id, INF_SHA256_SIZE_BYTES);
  inf_sha256_update (hash, submitter->bytes, sizeof submitter->bytes);
  inf_sha256_update (hash, &software->plan.is_layer, sizeof software->plan.is_layer);
  inf_sha256_update (hash, software->plan.is_included, software->manifest->entries->len);
  inf_sha256_finish (hash, digest);
  return inf_sha256_to_hex (digest);
}

/* Returns: the size of the inode that the tree needs for @file, unless that is a hard link */
static guint64
get_inode_size (const InfTreeEntry *file)
{
  if (file->kind == INF_ENTRY_LINK)
    return strlen (file->target) > MAX_INLINE_LINK_BYTES ? strlen (file->target) : 0;
  return file->kind == INF_ENTRY_DIRECTORY ? 1 : file->object.size_bytes;
}

/* Lists the needs, and sets the entry's contents and the size of its tree. Needs the lock. */
static void
plan_entry (InfCachedSoftware *software)
{
  InfCacheEntry *entry = software->entry;
  guint64 tree_bytes = inf_content_file_get_disk_bytes (1);
  guint n_old = entry->contents->len;

  entry->n_files = 0;
  entry->n_tree_inodes = 0;
  for (guint i = 0; i < software->manifest->entries->len; i++)
    {
      const InfTreeEntry *file = get_file (software, i);

      if (!software->plan.is_included[i])
        continue;
      Need *need = find_need (software, file);
      if (!need && has_content (file))
        {
          need = g_new0 (Need, 1);
          need->content = inf_file_cache_add_content (software->cache, entry, file);
          need->index = i;
          g_ptr_array_add (software->needs, need);
          g_hash_table_insert (software->needs_by_key, &need->content->object, need);
        }
      entry->n_files += file->kind == INF_ENTRY_FILE ? 1 : 0;
      /* The blocks of a large directory can be half empty. */
      tree_bytes += 2 * (DIRENT_BYTES + strlen (strrchr (file->path, '/')));
      if (need && can_link (need->content, file))
        continue;
      tree_bytes += inf_content_file_get_disk_bytes (get_inode_size (file));
      entry->n_tree_inodes++;
    }
  if (entry->state == INF_CACHE_ENTRY_INCOMPLETE)
    entry->tree_bytes = tree_bytes;
  inf_file_cache_drop_contents (software->cache, entry, n_old);
}

/* Reserves the space of an incomplete entry and saves it. Needs the lock. */
static gboolean
reserve_entry (InfCachedSoftware *software, GError **error)
{
  InfFileCache *cache = software->cache;
  InfCacheEntry *entry = software->entry;
  g_autoptr (GBytes) manifest = inf_manifest_encode (software->manifest);

  plan_entry (software);
  entry->record_bytes
      = inf_content_file_get_disk_bytes (1)
        + inf_content_file_get_disk_bytes (g_bytes_get_size (manifest))
        + inf_content_file_get_disk_bytes ((entry->contents->len + 5) * sizeof (InfObject));
  return inf_file_cache_make_space (cache, software->space_bytes, error)
         && (g_mkdir_with_parents (cache->tmp_dir, 0700) == 0
             || inf_content_file_set_error (error, errno))
         && inf_cache_entry_write (entry, "manifest", manifest, error)
         && inf_file_cache_save_entry (entry, error);
}

static gboolean
pin_entry (InfCachedSoftware *software, const guint8 *id, const InfPeerId *submitter,
           GError **error)
{
  InfFileCache *cache = software->cache;
  g_autofree char *name = dup_entry_name (software, id, submitter);
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (cache);
  gboolean is_new = !g_hash_table_contains (cache->entries, name);
  InfCacheEntry *entry = inf_file_cache_use_entry (
      cache, name, software->plan.is_layer ? INF_CACHE_LAYER : INF_CACHE_ROOT, submitter);

  memcpy (entry->id.bytes, id, sizeof entry->id);
  software->entry = entry;
  software->tree = g_build_filename (entry->dir, "tree", NULL);
  if (entry->state >= INF_CACHE_ENTRY_BUILT && !g_file_test (software->tree, G_FILE_TEST_IS_DIR))
    entry->state = INF_CACHE_ENTRY_INCOMPLETE;
  if (entry->state >= INF_CACHE_ENTRY_BUILT)
    {
      software->was_complete = TRUE;
      return cache->used_bytes <= software->space_bytes
             || inf_file_cache_make_space (cache, software->space_bytes, error);
    }
  if (reserve_entry (software, error))
    return TRUE;
  software->entry = NULL;
  g_atomic_int_add (&entry->n_pins, -1);
  if (is_new)
    inf_file_cache_remove_entry (cache, entry);
  inf_file_cache_count (cache);
  return FALSE;
}

static gboolean
check_hash (const InfTreeEntry *file, const InfObjectId *id, GError **error)
{
  if (inf_object_id_equal (id, &file->object.id))
    return TRUE;
  g_autofree char *escaped = g_strescape (file->path, NULL);
  return inf_error_set (error, INF_ERROR_CORRUPT,
                        "'%.200s' does not match its hash in the software environment", escaped);
}

static gboolean
read_verified (const InfTreeEntry *file, InfSoftwareReadFunc read, gpointer data, InfCopy *copy,
               GError **error)
{
  InfObjectId id;

  return inf_content_file_copy (read, data, -1, file->object.size_bytes, id.bytes, copy, error)
         && check_hash (file, &id, error);
}

/* Reads and verifies the content of @need, which proves that the submitter has it. Stores it if the
 * cache lacks it. */
static gboolean
receive (InfCachedSoftware *software, Need *need, InfSoftwareReadFunc read, gpointer data,
         InfCopy *copy, GError **error)
{
  InfFileCache *cache = software->cache;
  InfContent *content = need->content;
  const InfTreeEntry *file = get_file (software, need->index);
  char *path = NULL;

  g_mutex_lock (&cache->lock);
  gboolean is_present = content->is_present;
  InfTreeEntry stored = { .mode = content->mode,
                          .object = content->object,
                          .mtime_unix_ns = content->mtime_unix_ns };
  g_mutex_unlock (&cache->lock);
  gboolean is_ok
      = is_present
            ? read_verified (file, read, data, copy, error)
            : (path = inf_content_file_write (cache->store, &stored, read, data, copy, error))
                  && check_hash (file, &stored.object.id, error);

  g_mutex_lock (&cache->lock);
  if (is_ok && path && !content->is_present)
    {
      content->is_present
          = inf_store_adopt_cached (cache->store, g_steal_pointer (&path), &file->object.id, error);
      is_ok = content->is_present;
    }
  if (is_ok)
    {
      inf_content_add_owner (content, software->entry->owner);
      g_atomic_int_set (&need->is_met, TRUE);
    }
  g_mutex_unlock (&cache->lock);
  if (path)
    inf_store_discard (cache->store, path);
  return is_ok;
}

/* Checks that the file is still there, and hashes it if it may not have been synced. */
static gboolean
find_in_cache (InfCachedSoftware *software, Need *need, InfCopy *copy, GError **error)
{
  InfFileCache *cache = software->cache;
  InfContent *content = need->content;
  g_autoptr (GError) damage = NULL;

  g_mutex_lock (&cache->lock);
  gboolean is_present = content->is_present;
  /* Another submitter's file may be private, so knowing its hash is not enough. */
  gboolean is_own = is_owned (software, content);
  g_mutex_unlock (&cache->lock);
  if (is_present && inf_file_cache_check_content (cache, &content->object, copy, &damage))
    need->is_met = is_own;
  if (!damage || inf_error_is_not_found (damage))
    return inf_copy_advance (copy, 0, error);
  g_propagate_error (error, g_steal_pointer (&damage));
  return FALSE;
}

/* Meets as many needs as possible without a download. */
static gboolean
find_locally (InfCachedSoftware *software, InfCopy *copy, GError **error)
{
  for (guint i = 0; i < software->needs->len; i++)
    if (!find_in_cache (software, software->needs->pdata[i], copy, error))
      return FALSE;
  /* This includes the files that a layer leaves out, because a venv may contain a copy of one. */
  for (guint i = 0; software->needs->len > 0 && i < software->manifest->entries->len; i++)
    {
      Need *need = find_need (software, get_file (software, i));
      g_autoptr (GError) local_error = NULL;
      int fd;

      if (!need || need->is_met)
        continue;
      fd = inf_host_usr_open (software->cache->usr, get_file (software, i));
      if (fd < 0)
        continue;
      receive (software, need, inf_content_file_read_fd, GINT_TO_POINTER (fd), copy, &local_error);
      close (fd);
      if (local_error && !g_error_matches (local_error, INF_ERROR, INF_ERROR_CORRUPT))
        {
          g_propagate_error (error, g_steal_pointer (&local_error));
          return FALSE;
        }
    }
  return TRUE;
}

/**
 * inf_file_cache_open:
 * @id: the hash of the encoded @manifest, which the caller has verified
 * @can_overlay: whether sandboxes can use overlayfs
 * @space_bytes: the disk space that the whole cache may use
 * @copy: (nullable): for cancellation
 * @error: #INF_ERROR_TOO_LARGE, #INF_ERROR_CANCELLED or #INF_ERROR_FAILED
 *
 * Pins the entry for @manifest, complete or not, and reserves its space, evicting other entries as
 * needed. Copies the files that the entry needs from the host's /usr. Add the missing files, and
 * then call inf_cached_software_commit().
 *
 * Returns: (transfer full) (nullable): the pin, which keeps @cache alive
 */
InfCachedSoftware *
inf_file_cache_open (InfFileCache *cache, const guint8 id[INF_SHA256_SIZE_BYTES],
                     InfManifest *manifest, const InfPeerId *submitter, gboolean can_overlay,
                     guint64 space_bytes, InfCopy *copy, GError **error)
{
  g_autoptr (InfCachedSoftware) software = g_new0 (InfCachedSoftware, 1);

  software->cache = inf_file_cache_ref (cache);
  software->manifest = inf_manifest_ref (manifest);
  software->space_bytes = space_bytes;
  software->needs = g_ptr_array_new_with_free_func (g_free);
  software->needs_by_key = g_hash_table_new (inf_object_hash, inf_object_equal);
  if (!inf_host_usr_plan (cache->usr, manifest, can_overlay, &software->plan, copy, error)
      || !pin_entry (software, id, submitter, error) || !find_locally (software, copy, error))
    return NULL;
  return g_steal_pointer (&software);
}

/* Unpins the entry. Its verified content stays in the cache even if it is incomplete. */
void
inf_cached_software_free (InfCachedSoftware *software)
{
  if (!software)
    return;
  g_hash_table_unref (software->needs_by_key);
  g_ptr_array_unref (software->needs);
  if (software->entry)
    g_atomic_int_add (&software->entry->n_pins, -1);
  inf_file_cache_unref (software->cache);
  inf_manifest_unref (software->manifest);
  g_free (software->plan.is_included);
  g_free (software->tree);
  g_free (software);
}

/**
 * inf_cached_software_describe:
 * @program_name: (nullable): untrusted
 *
 * Names the entry after the first program that uses it and the directories that its manifest
 * mounts, as in "python3, venv". The name is no part of the manifest, which programs can share.
 */
void
inf_cached_software_describe (InfCachedSoftware *software, const char *program_name)
{
  GPtrArray *points = software->manifest->mount_points;
  g_autoptr (GString) text = g_string_new (program_name);

  for (guint i = 0; i < points->len && text->len < INF_SOFTWARE_DESCRIPTION_SIZE_BYTES; i++)
    if (inf_tree_lookup (software->manifest->entries, points->pdata[i])->kind
        == INF_ENTRY_DIRECTORY)
      g_string_append_printf (text, "%s%s", text->len > 0 ? ", " : "",
                              strrchr (points->pdata[i], '/') + 1);

  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (software->cache);
  /* The record is saved again when the tree has been synced. */
  inf_cache_entry_describe (software->entry, text->str);
}

/**
 * inf_cached_software_list_missing:
 *
 * Doesn't block.
 *
 * Returns: (transfer full) (element-type guint): the ascending indexes of the manifest entries that
 *   have yet to be added, one for each distinct content. Empty files are never missing
 */
GArray *
inf_cached_software_list_missing (InfCachedSoftware *software)
{
  GArray *indexes = g_array_new (FALSE, FALSE, sizeof (guint));

  for (guint i = 0; i < software->needs->len; i++)
    {
      Need *need = software->needs->pdata[i];

      if (!g_atomic_int_get (&need->is_met))
        g_array_append_val (indexes, need->index);
    }
  return indexes;
}

/**
 * inf_cached_software_add:
 * @index: a manifest entry; untrusted
 * @read: called until it has supplied exactly the size of the file
 * @error: #INF_ERROR_CORRUPT for a wrong hash; #INF_ERROR_TOO_LARGE for a full disk;
 *   #INF_ERROR_INVALID if @index is not a file; or an error of @read
 *
 * Receives one file. A file that is not needed is verified and discarded.
 */
gboolean
inf_cached_software_add (InfCachedSoftware *software, guint index, InfSoftwareReadFunc read,
                         gpointer data, GError **error)
{
  if (index >= software->manifest->entries->len
      || get_file (software, index)->kind != INF_ENTRY_FILE)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "entry %u of the software environment is not a file", index);
  Need *need = find_need (software, get_file (software, index));
  return need ? receive (software, need, read, data, NULL, error)
              : read_verified (get_file (software, index), read, data, NULL, error);
}

static gboolean
reserve_copy (InfCachedSoftware *software, const InfTreeEntry *file, GError **error)
{
  InfFileCache *cache = software->cache;
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (cache);
  guint64 disk_bytes = inf_content_file_get_disk_bytes (file->object.size_bytes);
  InfFreeSpace space = inf_free_space_measure (cache->entries_dir);

  software->entry->tree_bytes += disk_bytes;
  cache->used_bytes += disk_bytes;
  if (space.n_bytes < (gint64)disk_bytes || space.n_inodes < 1)
    return inf_content_file_set_error (error, ENOSPC);
  return cache->used_bytes <= software->space_bytes
         || inf_file_cache_make_space (cache, software->space_bytes, error);
}

static gboolean
place_file (InfCachedSoftware *software, int tree_fd, const InfTreeEntry *file, InfCopy *copy,
            GError **error)
{
  Need *need = find_need (software, file);

  if (!need)
    return inf_tree_write (tree_fd, INF_TREE_READ_ONLY, file, &(InfTreeSource){ -1 }, error);
  if (can_link (need->content, file))
    {
      g_autofree char *source = inf_store_get_path (software->cache->store, &file->object.id);

      /* This fails if the object has too many links, if the file system supports none, or if the
       * store has replaced it with a file that has other attributes. */
      if (inf_tree_write (tree_fd, INF_TREE_READ_ONLY, file, &(InfTreeSource){ .path = source },
                          NULL))
        return TRUE;
      if (!reserve_copy (software, file, error))
        return FALSE;
    }
  guint64 size_bytes;
  inf_autofd int fd
      = inf_store_open_unchecked (software->cache->store, &file->object.id, &size_bytes, error);
  if (fd < 0)
    return FALSE;
  inf_copy_expect (copy, file->object.size_bytes);
  return inf_tree_write (tree_fd, INF_TREE_READ_ONLY, file, &(InfTreeSource){ fd, copy }, error);
}

static gboolean
fill_tree (InfCachedSoftware *software, int tree_fd, InfCopy *copy, GError **error)
{
  if (fchmod (tree_fd, 0755) != 0)
    return inf_content_file_set_error (error, errno);
  for (guint i = 0; i < software->manifest->entries->len; i++)
    if (software->plan.is_included[i]
        && (!inf_copy_advance (copy, 0, error)
            || !place_file (software, tree_fd, get_file (software, i), copy, error)))
      return FALSE;
  return TRUE;
}

static gboolean
build_tree (InfCachedSoftware *software, InfCopy *copy, GError **error)
{
  g_autofree char *temporary = g_strconcat (software->cache->tmp_dir, "/XXXXXX", NULL);

  if (!g_mkdtemp (temporary))
    return inf_content_file_set_error (error, errno);
  inf_autofd int fd = open (temporary, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  gboolean is_ok
      = fd >= 0 ? fill_tree (software, fd, copy, error) : inf_content_file_set_error (error, errno);
  if (is_ok && g_rename (temporary, software->tree) != 0)
    is_ok = inf_content_file_set_error (error, errno);
  if (!is_ok)
    inf_tree_remove (temporary, NULL);
  return is_ok;
}

/**
 * inf_cached_software_commit:
 * @copy: (nullable): for cancellation
 * @error: #INF_ERROR_NOT_FOUND if a file is missing; #INF_ERROR_TOO_LARGE for a full disk;
 *   #INF_ERROR_CANCELLED; #INF_ERROR_FAILED
 *
 * Builds the tree atomically, unless it exists.
 */
gboolean
inf_cached_software_commit (InfCachedSoftware *software, InfCopy *copy, GError **error)
{
  InfFileCache *cache = software->cache;
  InfCacheEntry *entry = software->entry;
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (cache);

  if (!inf_file_cache_await_entry (cache, entry, copy, error))
    return FALSE;
  if (entry->state != INF_CACHE_ENTRY_INCOMPLETE)
    return TRUE;
  for (guint i = 0; i < software->needs->len; i++)
    {
      Need *need = software->needs->pdata[i];

      if (!g_atomic_int_get (&need->is_met) && !is_owned (software, need->content))
        return inf_error_set (error, INF_ERROR_NOT_FOUND,
                              "file %u of the software environment is not in the cache",
                              need->index);
    }
  if (software->was_complete)
    return inf_error_set (error, INF_ERROR_NOT_FOUND,
                          "the software environment was removed from the cache");

  entry->state = INF_CACHE_ENTRY_BUILDING;
  g_mutex_unlock (&cache->lock);
  gboolean is_built = build_tree (software, copy, error);
  g_mutex_lock (&cache->lock);
  entry->state = INF_CACHE_ENTRY_INCOMPLETE;
  if (is_built)
    inf_file_cache_finish_entry (cache, entry);
  g_cond_broadcast (&cache->has_changed);
  return is_built;
}

/* Returns: (transfer none): the root directory, which exists after inf_cached_software_commit() */
const char *
inf_cached_software_get_tree (InfCachedSoftware *software)
{
  return software->tree;
}

/* Returns: whether the tree leaves out the files that the host's /usr has */
gboolean
inf_cached_software_is_layer (InfCachedSoftware *software)
{
  return software->plan.is_layer;
}

/* Returns: whether the layer must be laid over /usr. If not, its usr/ has only module directories
 * that the host has too. */
gboolean
inf_cached_software_overlays_usr (InfCachedSoftware *software)
{
  return software->plan.overlays_usr;
}
