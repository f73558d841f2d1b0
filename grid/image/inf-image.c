/* Unpacks container images into the submitter's cache. */

#include "grid/image/inf-image.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "grid/cache/inf-content-file.h"
#include "grid/image/inf-image-unpack.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#define TYPICAL_EXPANSION 4

static char *
dup_key (const struct stat *info)
{
  const gint64 identity[] = {
    (gint64)info->st_dev,  (gint64)info->st_ino, info->st_size,         info->st_mtime,
    info->st_mtim.tv_nsec, info->st_ctime,       info->st_ctim.tv_nsec,
  };

  return g_compute_checksum_for_data (G_CHECKSUM_SHA256, (const guchar *)identity, sizeof identity);
}

static GBytes *
read_file (const char *dir, const char *name)
{
  g_autofree char *path = g_build_filename (dir, name, NULL);
  gsize size_bytes;
  char *data;

  return g_file_get_contents (path, &data, &size_bytes, NULL) ? g_bytes_new_take (data, size_bytes)
                                                              : NULL;
}

/* Returns: (nullable): the cached image, unless a part of it was lost. Needs the lock. */
static InfSoftware *
load_image (const InfCacheEntry *entry)
{
  for (guint i = 0; i < entry->contents->len; i++)
    if (!((InfContent *)entry->contents->pdata[i])->is_present)
      return NULL;
  g_autoptr (GBytes) fields = read_file (entry->dir, "software");
  g_autoptr (GBytes) bytes = read_file (entry->dir, "manifest");
  g_autoptr (InfManifest) manifest = bytes ? inf_manifest_decode (bytes, NULL) : NULL;
  return fields && manifest ? inf_software_decode (fields, manifest, NULL) : NULL;
}

/* Also drops the layers' archives, and the files that later layers have replaced. Needs the lock.
 */
static gboolean
save_image (InfFileCache *cache, InfCacheEntry *entry, InfSoftware *software, GError **error)
{
  InfSoftwarePart *part
      = inf_software_add_part (software, INF_SOFTWARE_PART_IMAGE, entry->archive, NULL);
  g_autoptr (GBytes) manifest = inf_manifest_encode (software->manifest);
  g_autoptr (GBytes) archive = g_bytes_new_static (entry->archive, strlen (entry->archive));
  const InfTree *tree = software->manifest->entries;
  guint n_unpacked = entry->contents->len;

  for (guint i = 0; i < tree->len; i++)
    if (inf_tree_get (tree, i)->kind == INF_ENTRY_FILE)
      inf_file_cache_add_content (cache, entry, tree->pdata[i]);
  inf_file_cache_drop_contents (cache, entry, n_unpacked);
  part->size_bytes = software->manifest->content_bytes;
  entry->n_files = entry->contents->len;
  part->n_files = entry->n_files;
  entry->record_bytes = inf_content_file_get_disk_bytes (g_bytes_get_size (manifest)
                                                         + entry->n_files * sizeof (InfObject));
  inf_sha256_of_data (g_bytes_get_data (manifest, NULL), g_bytes_get_size (manifest),
                      entry->id.bytes);
  g_autoptr (GBytes) fields = inf_message_encode (&inf_software_type, software);
  return inf_cache_entry_write (entry, "manifest", manifest, error)
         && inf_cache_entry_write (entry, "software", fields, error)
         && inf_cache_entry_write (entry, "archive", archive, error);
}

/* Needs the lock, and releases it while it works. */
static InfSoftware *
unpack (InfFileCache *cache, InfCacheEntry *entry, int fd, guint64 size_bytes, InfCopy *copy,
        GError **error)
{
  struct stat now;

  entry->state = INF_CACHE_ENTRY_BUILDING;
  inf_file_cache_remove_replaced (cache, entry);
  gint64 space_bytes
      = (gint64)cache->used_bytes
        + inf_free_space_measure (inf_store_get_dir (cache->store)).n_bytes
        - (gint64)MIN (size_bytes, INF_MANIFEST_MAX_CONTENT_BYTES) * TYPICAL_EXPANSION;
  g_mutex_unlock (&cache->lock);
  inf_file_cache_trim (cache, MIN ((guint64)MAX (space_bytes, 0), cache->limit_bytes));
  g_autoptr (InfSoftware) software = inf_image_unpack (fd, size_bytes, cache, entry, copy, error);
  g_autofree char *key_now = fstat (fd, &now) == 0 ? dup_key (&now) : NULL;
  g_mutex_lock (&cache->lock);
  gboolean is_ok = FALSE;
  if (software && g_strcmp0 (entry->name, key_now) != 0)
    inf_error_set (error, INF_ERROR_FAILED, "it changed while it was being read");
  else if (software)
    is_ok = save_image (cache, entry, software, error);
  entry->state = is_ok ? INF_CACHE_ENTRY_BUILT : INF_CACHE_ENTRY_INCOMPLETE;
  g_cond_broadcast (&cache->has_changed);
  return is_ok ? g_steal_pointer (&software) : NULL;
}

/* A queued job needs its image after a power failure too. The record is written after the first
 * sync, so it needs a second one. Needs the lock, and releases it while it works. */
static gboolean
sync_image (InfFileCache *cache, InfCacheEntry *entry, GError **error)
{
  if (entry->state == INF_CACHE_ENTRY_SYNCED)
    return TRUE;
  g_mutex_unlock (&cache->lock);
  inf_file_cache_sync (cache);
  inf_file_cache_sync (cache);
  g_mutex_lock (&cache->lock);
  return entry->state == INF_CACHE_ENTRY_SYNCED || inf_content_file_set_error (error, EIO);
}

static InfSoftware *
read_archive (int fd, const char *path, const struct stat *info, InfFileCache *cache, InfCopy *copy,
              GError **error)
{
  g_autofree char *key = dup_key (info);
  g_autofree char *name = g_filename_display_basename (path);
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (cache);
  InfCacheEntry *entry
      = inf_file_cache_use_entry (cache, key, INF_CACHE_IMAGE, &(InfPeerId){ { 0 } });
  InfSoftware *software = NULL;

  entry->archive = g_intern_string (path);
  inf_cache_entry_describe (entry, name);
  if (inf_file_cache_await_entry (cache, entry, copy, error))
    {
      if (entry->state != INF_CACHE_ENTRY_INCOMPLETE)
        software = load_image (entry);
      if (!software)
        software = unpack (cache, entry, fd, (guint64)info->st_size, copy, error);
    }
  if (software && !sync_image (cache, entry, error))
    g_clear_pointer (&software, inf_record_unref);
  if (software)
    {
      software->content_dir = g_strdup (inf_store_get_dir (cache->store));
      software->image_id = entry->id;
      software->pins = inf_store_pins_new (cache->store);
      inf_store_pins_add (software->pins, &entry->id);
    }
  if (g_atomic_int_dec_and_test (&entry->n_pins) && entry->state == INF_CACHE_ENTRY_INCOMPLETE)
    inf_file_cache_remove_entry (cache, entry);
  inf_file_cache_count (cache);
  return software;
}

/**
 * inf_image_read:
 * @path: an untrusted archive from `docker save` or `podman save`, a root file system as a tar
 *   file, or a SIF file. An archive may be compressed
 * @copy: (nullable): for progress and cancellation
 * @error: #INF_ERROR_NOT_FOUND; #INF_ERROR_INVALID; #INF_ERROR_CORRUPT for a wrong digest;
 *   #INF_ERROR_TOO_LARGE for a decompression bomb or a full disk; #INF_ERROR_UNSUPPORTED;
 *   #INF_ERROR_CANCELLED; #INF_ERROR_FAILED
 *
 * Unpacks an image, unless the same file was unpacked before. Blocks.
 *
 * Returns: (transfer full) (nullable): the environment. Its files stay in the cache while it exists
 *   or its `image_id` is pinned in the store
 */
InfSoftware *
inf_image_read (const char *path, InfFileCache *cache, InfCopy *copy, GError **error)
{
  inf_autofd int fd = open (path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  g_autofree char *name = g_filename_display_name (path);
  InfSoftware *software = NULL;
  struct stat info;

  if (fd < 0 || fstat (fd, &info) != 0)
    g_set_error_literal (error, INF_ERROR, inf_error_code_for_read (errno), g_strerror (errno));
  else if (!S_ISREG (info.st_mode))
    g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "it is not a regular file");
  else
    software = read_archive (fd, path, &info, cache, copy, error);
  if (!software)
    g_prefix_error (error, "cannot read image '%s': ", name);
  return software;
}
