/* The cache of unpacked images.
 *
 *   images/KEY/content/SHA256   an InfImagePin locks this directory
 *   images/KEY/manifest
 *   images/KEY/software         an InfSoftware
 *   images/KEY/record           an InfUnpackedImage; its modification time is the last use
 *   images/tmp.XXXXXX           being unpacked or removed
 *
 * KEY is a hash of the archive's inode, size and times. Unpacking holds a lock on images/. */

#include "grid/software/inf-image.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-tree.h"
#include "common/record/inf-field-filename.h"
#include "grid/software/inf-content-file.h"
#include "grid/software/inf-image-unpack.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#define MAX_UNUSED_IMAGES 8
#define MAX_UNUSED_BYTES ((guint64)10 << 30)
#define TYPICAL_EXPANSION 4
#define LOCK_POLL_US (100 * G_TIME_SPAN_MILLISECOND)

static void
clear_image (gpointer record)
{
  g_free (((InfUnpackedImage *)record)->key);
}

static const InfField image_fields[] = {
  { "path", INF_FILENAME (InfUnpackedImage, path) },
  { "files", INF_UINT32 (InfUnpackedImage, n_files) },
  { "size-bytes", INF_UINT64 (InfUnpackedImage, size_bytes) },
};
static const InfRecordType image_type
    = { "unpacked image", INF_FIELDS (InfUnpackedImage, image_fields),
        .max_size_bytes = 2 * PATH_MAX, .clear = clear_image };

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfUnpackedImage, inf_record_unref)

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

static gboolean
write_file (const char *dir, const char *name, GBytes *bytes, GError **error)
{
  g_autofree char *path = g_build_filename (dir, name, NULL);

  return g_file_set_contents_full (path, g_bytes_get_data (bytes, NULL),
                                   (gssize)g_bytes_get_size (bytes), G_FILE_SET_CONTENTS_NONE, 0600,
                                   NULL)
         || inf_content_file_set_error (error, errno);
}

static InfUnpackedImage *
read_record (const char *dir)
{
  g_autoptr (GBytes) bytes = read_file (dir, "record");

  return bytes ? inf_message_decode (&image_type, bytes, NULL) : NULL;
}

/* Returns: a descriptor that holds the only lock on the image, or -1 with errno set */
static int
lock_unused_image (const char *dir)
{
  g_autofree char *path = g_build_filename (dir, "content", NULL);
  int fd = open (path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

  if (fd < 0 || flock (fd, LOCK_EX | LOCK_NB) == 0)
    return fd;
  close (fd);
  errno = EWOULDBLOCK;
  return -1;
}

static gboolean
remove_image (const char *images_dir, const char *key)
{
  g_autofree char *dir = g_build_filename (images_dir, key, NULL);
  g_autofree char *removed = g_strdup_printf ("%s/tmp.%08x", images_dir, g_random_int ());
  int fd = lock_unused_image (dir);

  if (fd < 0 && errno != ENOENT)
    return FALSE;
  gboolean is_renamed = g_rename (dir, removed) == 0;
  if (fd >= 0)
    close (fd);
  return is_renamed && inf_tree_remove (removed, NULL);
}

static int
compare_last_use (gconstpointer a, gconstpointer b)
{
  gint64 a_us = (*(InfUnpackedImage *const *)a)->used_unix_us;
  gint64 b_us = (*(InfUnpackedImage *const *)b)->used_unix_us;

  return (a_us < b_us) - (a_us > b_us);
}

static gboolean
is_key (const char *name)
{
  guint8 sha256[INF_SHA256_SIZE_BYTES];

  return inf_sha256_from_hex (name, sha256);
}

static GPtrArray *
list_images (const char *images_dir)
{
  GPtrArray *images = inf_record_list_new ();
  g_autoptr (GDir) names = g_dir_open (images_dir, 0, NULL);
  const char *name;

  while (names && (name = g_dir_read_name (names)))
    {
      g_autofree char *dir = g_build_filename (images_dir, name, NULL);
      g_autofree char *record_path = g_build_filename (dir, "record", NULL);
      g_autoptr (InfUnpackedImage) image = read_record (dir);
      struct stat info;

      if (!is_key (name) || !image || stat (record_path, &info) != 0)
        continue;
      image->key = g_strdup (name);
      image->used_unix_us = info.st_mtime * G_USEC_PER_SEC + info.st_mtim.tv_nsec / 1000;
      int fd = lock_unused_image (dir);
      image->is_in_use = fd < 0 && errno == EWOULDBLOCK;
      if (fd >= 0)
        close (fd);
      g_ptr_array_add (images, g_steal_pointer (&image));
    }
  g_ptr_array_sort (images, compare_last_use);
  return images;
}

/* Returns: (transfer full) (element-type InfUnpackedImage): most recently used first */
GPtrArray *
inf_image_cache_list (const char *cache_dir)
{
  g_autofree char *images_dir = g_build_filename (cache_dir, "images", NULL);

  return list_images (images_dir);
}

/* Removes what a killed process has left. Needs the lock on @images_dir. */
static void
remove_leftovers (const char *images_dir)
{
  g_autoptr (GDir) names = g_dir_open (images_dir, 0, NULL);
  const char *name;

  while (names && (name = g_dir_read_name (names)))
    if (!is_key (name))
      {
        g_autofree char *dir = g_build_filename (images_dir, name, NULL);

        inf_tree_remove (dir, NULL);
      }
}

/* Removes the images that are not in use. Returns: the disk space that was freed */
guint64
inf_image_cache_clear (const char *cache_dir)
{
  g_autofree char *images_dir = g_build_filename (cache_dir, "images", NULL);
  g_autoptr (GPtrArray) images = list_images (images_dir);
  inf_autofd int fd = open (images_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  guint64 freed_bytes = 0;

  for (guint i = 0; i < images->len; i++)
    {
      const InfUnpackedImage *image = images->pdata[i];

      freed_bytes += remove_image (images_dir, image->key) ? image->size_bytes : 0;
    }
  if (fd >= 0 && flock (fd, LOCK_EX | LOCK_NB) == 0)
    remove_leftovers (images_dir);
  return freed_bytes;
}

/* Evicts unused images before the archive at @path is unpacked, starting with its older versions.
 */
static void
make_space (const char *images_dir, const char *path, guint64 archive_bytes)
{
  g_autoptr (GPtrArray) images = list_images (images_dir);
  guint64 unused_bytes = 0;
  guint n_unused = 0;

  remove_leftovers (images_dir);
  for (guint i = 0; i < images->len; i++)
    {
      const InfUnpackedImage *image = images->pdata[i];

      if (!image->is_in_use
          && (g_str_equal (image->path, path) || ++n_unused >= MAX_UNUSED_IMAGES
              || (unused_bytes += image->size_bytes) > MAX_UNUSED_BYTES))
        remove_image (images_dir, image->key);
    }
  for (guint i = images->len; i-- > 0;)
    if (inf_free_space_measure (images_dir).n_bytes / TYPICAL_EXPANSION < (gint64)archive_bytes)
      remove_image (images_dir, ((InfUnpackedImage *)images->pdata[i])->key);
}

/* Returns: (nullable): the cached image, pinned */
static InfSoftware *
load_image (const char *dir)
{
  g_autofree char *record_path = g_build_filename (dir, "record", NULL);
  g_autofree char *content_dir = g_build_filename (dir, "content", NULL);
  g_autoptr (InfUnpackedImage) record = read_record (dir);
  g_autoptr (GBytes) fields = read_file (dir, "software");
  g_autoptr (GBytes) bytes = read_file (dir, "manifest");
  g_autoptr (InfManifest) manifest = bytes ? inf_manifest_decode (bytes, NULL) : NULL;

  if (!record || !fields || !manifest)
    return NULL;
  g_autoptr (InfSoftware) software = inf_software_decode (fields, manifest, NULL);
  if (!software || software->parts->len != 1
      || !inf_software_set_content_dir (software, content_dir))
    return NULL;
  utimensat (AT_FDCWD, record_path, NULL, 0);
  return g_steal_pointer (&software);
}

static gboolean
save_image (InfSoftware *software, const char *path, const char *dir, GError **error)
{
  InfSoftwarePart *part = inf_software_add_part (software, INF_SOFTWARE_PART_IMAGE, path, NULL);
  g_autoptr (GBytes) manifest = inf_manifest_encode (software->manifest);
  g_autoptr (GHashTable) seen = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  guint64 disk_bytes = g_bytes_get_size (manifest);

  part->size_bytes = software->manifest->content_bytes;
  for (guint i = 0; i < software->manifest->entries->len; i++)
    {
      const InfTreeEntry *entry = software->manifest->entries->pdata[i];

      if (entry->kind != INF_ENTRY_FILE)
        continue;
      part->n_files++;
      if (g_hash_table_add (seen, inf_sha256_to_hex (entry->object.id.bytes)))
        disk_bytes += inf_content_file_get_disk_bytes (entry->object.size_bytes);
    }
  g_autoptr (GBytes) fields = inf_message_encode (&inf_software_type, software);
  g_autoptr (GBytes) record = inf_message_encode (
      &image_type, &(InfUnpackedImage){ NULL, part->name, part->n_files, disk_bytes });
  return write_file (dir, "manifest", manifest, error)
         && write_file (dir, "software", fields, error)
         && write_file (dir, "record", record, error);
}

static gboolean
sync_disk (const char *dir)
{
  inf_autofd int fd = open (dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

  return fd >= 0 && syncfs (fd) == 0;
}

/* Unpacks the archive into @temporary, and renames that once it is on the disk. */
static InfSoftware *
unpack_into (const char *temporary, const char *dir, int fd, const char *path,
             const struct stat *info, InfCopy *copy, GError **error)
{
  g_autofree char *content_dir = g_build_filename (temporary, "content", NULL);
  g_autofree char *key = dup_key (info);
  g_autoptr (InfSoftware) software = NULL;
  struct stat now;

  if (g_mkdir_with_parents (content_dir, 0700) != 0)
    {
      inf_content_file_set_error (error, errno);
      return NULL;
    }
  software = inf_image_unpack (fd, (guint64)info->st_size, content_dir, copy, error);
  if (!software || !save_image (software, path, temporary, error))
    return NULL;
  g_autofree char *key_now = fstat (fd, &now) == 0 ? dup_key (&now) : NULL;
  if (g_strcmp0 (key, key_now) != 0)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_FAILED,
                           "it changed while it was being read");
      return NULL;
    }
  /* This pin moves with the directory. */
  g_autoptr (InfImagePin) pin = inf_image_pin_new (content_dir);
  g_autofree char *final_dir = g_build_filename (dir, "content", NULL);
  if (!sync_disk (temporary) || g_rename (temporary, dir) != 0
      || !inf_software_set_content_dir (software, final_dir))
    {
      inf_content_file_set_error (error, errno);
      return NULL;
    }
  return g_steal_pointer (&software);
}

/* Waits until no other image is being unpacked. Returns: a descriptor that holds the lock, or -1 */
static int
lock_cache (const char *images_dir, InfCopy *copy, GError **error)
{
  int fd = g_mkdir_with_parents (images_dir, 0700) == 0
               ? open (images_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
               : -1;

  if (fd < 0)
    inf_content_file_set_error (error, errno);
  while (fd >= 0 && flock (fd, LOCK_EX | LOCK_NB) != 0)
    {
      if (errno == EWOULDBLOCK ? !inf_copy_advance (copy, 0, error)
                               : !inf_content_file_set_error (error, errno))
        {
          close (fd);
          return -1;
        }
      g_usleep (LOCK_POLL_US);
    }
  return fd;
}

static InfSoftware *
read_archive (int fd, const char *path, const struct stat *info, const char *cache_dir,
              InfCopy *copy, GError **error)
{
  g_autofree char *key = dup_key (info);
  g_autofree char *images_dir = g_build_filename (cache_dir, "images", NULL);
  g_autofree char *dir = g_build_filename (images_dir, key, NULL);
  g_autofree char *temporary = g_strdup_printf ("%s/tmp.%08x", images_dir, g_random_int ());
  InfSoftware *software = load_image (dir);
  int lock_fd;

  if (software || (lock_fd = lock_cache (images_dir, copy, error)) < 0)
    return software;
  software = load_image (dir);
  if (!software)
    {
      remove_image (images_dir, key);
      make_space (images_dir, path, (guint64)info->st_size);
      software = unpack_into (temporary, dir, fd, path, info, copy, error);
      inf_tree_remove (temporary, NULL);
    }
  close (lock_fd);
  return software;
}

/**
 * inf_image_read:
 * @path: an untrusted archive from `docker save` or `podman save`, or a root file system as a tar
 *   file. It may be compressed
 * @cache_dir: its subdirectory "images" holds the unpacked images
 * @copy: (nullable): for progress and cancellation
 * @error: #INF_ERROR_NOT_FOUND; #INF_ERROR_INVALID; #INF_ERROR_CORRUPT for a wrong digest;
 *   #INF_ERROR_TOO_LARGE for a decompression bomb or a full disk; #INF_ERROR_UNSUPPORTED;
 *   #INF_ERROR_CANCELLED; #INF_ERROR_FAILED
 *
 * Unpacks an image, unless the same file was unpacked before.
 *
 * Returns: (transfer full) (nullable): the environment. Its files stay in the cache while it exists
 */
InfSoftware *
inf_image_read (const char *path, const char *cache_dir, InfCopy *copy, GError **error)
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
    software = read_archive (fd, path, &info, cache_dir, copy, error);
  if (!software)
    g_prefix_error (error, "cannot read image '%s': ", name);
  return software;
}
