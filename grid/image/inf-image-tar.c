/* Reads one tar archive. Decompression is a separate libarchive reader in front of the tar reader,
 * because a layer's digest and the size limit apply to the stream between the two. */

#include "grid/image/inf-image-tar.h"

#include "common/inf-error.h"

#include <archive.h>
#include <archive_entry.h>
#include <errno.h>
#include <string.h>
#include <unistd.h>

#define BUFFER_BYTES (128 * 1024)

typedef struct
{
  InfImageUnpacker *unpacker;
  int fd;
  struct archive *decompressor;
  struct archive *tar;
  gboolean is_empty;
  InfSha256 *hash;
  GError *error; /* from a callback */
  char input[BUFFER_BYTES];
  char output[BUFFER_BYTES];
} Reader;

static gboolean
set_archive_error (Reader *reader, struct archive *archive, GError **error)
{
  const char *message = archive_error_string (archive);
  g_autofree char *escaped = g_strescape (message ? message : "unknown error", NULL);

  if (reader->error)
    g_propagate_error (error, g_error_copy (reader->error));
  else
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                 "it is damaged or is not a tar archive (%.200s)", escaped);
  return FALSE;
}

static gboolean
charge (InfImageUnpacker *unpacker, guint64 *total_bytes, guint64 more_bytes, GError **error)
{
  if (more_bytes <= unpacker->max_bytes - *total_bytes)
    {
      *total_bytes += more_bytes;
      return TRUE;
    }
  g_autofree char *limit = g_format_size (unpacker->max_bytes);
  return inf_error_set (error, INF_ERROR_TOO_LARGE,
                        "it unpacks to more than %s, the limit for an archive of its size", limit);
}

static la_ssize_t
read_compressed (struct archive *archive, void *data, const void **ret_buffer)
{
  Reader *reader = data;

  if (reader->error)
    return -1;
  gssize n_bytes = TEMP_FAILURE_RETRY (read (reader->fd, reader->input, sizeof reader->input));
  if (n_bytes < 0)
    g_set_error_literal (&reader->error, INF_ERROR, INF_ERROR_FAILED, g_strerror (errno));
  else
    inf_copy_advance (reader->unpacker->copy, (guint64)n_bytes, &reader->error);
  *ret_buffer = reader->input;
  return reader->error ? -1 : n_bytes;
}

static la_ssize_t
read_decompressed (struct archive *archive, void *data, const void **ret_buffer)
{
  Reader *reader = data;
  InfImageUnpacker *unpacker = reader->unpacker;
  g_autoptr (GError) error = NULL;

  if (reader->error || reader->is_empty)
    return reader->error ? -1 : 0;
  la_ssize_t n_bytes
      = archive_read_data (reader->decompressor, reader->output, sizeof reader->output);
  if (n_bytes < 0)
    set_archive_error (reader, reader->decompressor, &error);
  else if (charge (unpacker, &unpacker->stream_bytes, (guint64)n_bytes, &error)
           && inf_copy_advance (unpacker->copy, 0, &error) && reader->hash)
    inf_sha256_update (reader->hash, reader->output, (gsize)n_bytes);
  if (!reader->error)
    reader->error = g_steal_pointer (&error);
  *ret_buffer = reader->output;
  return reader->error ? -1 : n_bytes;
}

static gboolean
open_archives (Reader *reader, GError **error)
{
  struct archive_entry *header;

  /* archive_read_support_filter_all() would also start external programs. */
  archive_read_support_filter_gzip (reader->decompressor);
  archive_read_support_filter_bzip2 (reader->decompressor);
  archive_read_support_filter_xz (reader->decompressor);
  archive_read_support_filter_zstd (reader->decompressor);
  archive_read_support_format_raw (reader->decompressor);
  archive_read_support_format_empty (reader->decompressor);
  archive_read_support_format_tar (reader->tar);
  archive_read_support_format_empty (reader->tar);
  int status = archive_read_open (reader->decompressor, reader, NULL, read_compressed, NULL);
  if (status == ARCHIVE_OK)
    status = archive_read_next_header (reader->decompressor, &header);
  reader->is_empty = status == ARCHIVE_EOF;
  if (status < ARCHIVE_OK)
    return set_archive_error (reader, reader->decompressor, error);
  return archive_read_open (reader->tar, reader, NULL, read_decompressed, NULL) == ARCHIVE_OK
         || set_archive_error (reader, reader->tar, error);
}

static gboolean
read_file_data (void *buffer, gsize size_bytes, gpointer data, GError **error)
{
  Reader *reader = data;

  for (gsize done_bytes = 0; done_bytes < size_bytes;)
    {
      char *rest = (char *)buffer + done_bytes;
      la_ssize_t n_bytes = archive_read_data (reader->tar, rest, size_bytes - done_bytes);

      if (n_bytes < 0)
        return set_archive_error (reader, reader->tar, error);
      /* This is the hole at the end of a sparse file. A truncated archive is an error instead. */
      if (n_bytes == 0)
        {
          memset (rest, 0, size_bytes - done_bytes);
          break;
        }
      done_bytes += (gsize)n_bytes;
    }
  return TRUE;
}

/* Returns: (transfer full): where the content of @file is stored */
char *
inf_image_unpacker_dup_path (const InfImageUnpacker *unpacker, const InfTreeEntry *file)
{
  return inf_store_get_path (unpacker->cache->store, &file->object.id);
}

/* Stores the data of @file, and sets its hash. */
gboolean
inf_image_unpacker_store (InfImageUnpacker *unpacker, InfTreeEntry *file,
                          InfSoftwareReadFunc read_data, gpointer user_data, GError **error)
{
  InfStore *store = unpacker->cache->store;
  InfFreeSpace space = inf_free_space_measure (inf_store_get_dir (store));

  if (!charge (unpacker, &unpacker->file_bytes, file->object.size_bytes, error))
    return FALSE;
  if (space.n_bytes < (gint64)inf_content_file_get_disk_bytes (file->object.size_bytes)
      || space.n_inodes < 1)
    return inf_content_file_set_error (error, ENOSPC);
  char *path = inf_content_file_write (store, file, read_data, user_data, unpacker->copy, error);
  if (!path)
    return FALSE;
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (unpacker->cache);
  if (!inf_store_adopt_cached (store, path, &file->object.id, error))
    return FALSE;
  inf_file_cache_add_content (unpacker->cache, unpacker->entry, file)->is_present = TRUE;
  return TRUE;
}

/* Owners, extended attributes and all mode bits but "executable" are dropped. */
static gboolean
add_entry (Reader *reader, struct archive_entry *header, InfImageTree *tree, gboolean is_layer,
           GError **error)
{
  InfTreeEntry entry = { .path = archive_entry_pathname (header) };

  if (!entry.path)
    return set_archive_error (reader, reader->tar, error);
  if (is_layer && inf_image_path_is_whiteout (entry.path))
    return inf_image_tree_add_whiteout (tree, entry.path, error);
  if (archive_entry_hardlink (header))
    return inf_image_tree_add_hard_link (tree, entry.path, archive_entry_hardlink (header), error);
  switch (archive_entry_filetype (header))
    {
    case AE_IFDIR:
      entry.kind = INF_ENTRY_DIRECTORY;
      break;
    case AE_IFLNK:
      entry.kind = INF_ENTRY_LINK;
      entry.target = archive_entry_symlink (header);
      break;
    case AE_IFREG:
      entry.kind = INF_ENTRY_FILE;
      entry.mode = archive_entry_perm (header) & 0111 ? 0755 : 0644;
      entry.mtime_unix_ns
          = INF_NS_PER_S * CLAMP ((gint64)archive_entry_mtime (header), 0, G_MAXUINT32);
      entry.object.size_bytes = (guint64)archive_entry_size (header);
      if (!inf_image_unpacker_store (reader->unpacker, &entry, read_file_data, reader, error))
        return FALSE;
      break;
    default:
      return inf_image_tree_add_special (tree, entry.path, error);
    }
  return inf_image_tree_add (tree, &entry, error);
}

static gboolean
read_entries (Reader *reader, InfImageTree *tree, gboolean is_layer, GError **error)
{
  struct archive_entry *header;
  const void *buffer;
  int status;

  /* The warnings are about names that the locale cannot represent, which are kept as bytes. */
  while ((status = archive_read_next_header (reader->tar, &header)) == ARCHIVE_OK
         || status == ARCHIVE_WARN)
    if (!add_entry (reader, header, tree, is_layer, error))
      return FALSE;
  /* The digest covers the padding after the last entry. */
  while (status == ARCHIVE_EOF && read_decompressed (NULL, reader, &buffer) > 0)
    ;
  return (status == ARCHIVE_EOF && !reader->error)
         || set_archive_error (reader, reader->tar, error);
}

/**
 * inf_image_unpack_tar:
 * @fd: an untrusted tar archive, plain or compressed with gzip, bzip2, xz or zstd
 * @is_layer: whether to apply whiteouts
 * @ret_sha256: (out) (optional): the hash of the decompressed archive
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, #INF_ERROR_CANCELLED or #INF_ERROR_FAILED
 *
 * Adds the archive's entries to @tree and stores their content. Blocks.
 */
gboolean
inf_image_unpack_tar (InfImageUnpacker *unpacker, int fd, InfImageTree *tree, gboolean is_layer,
                      guint8 *ret_sha256, GError **error)
{
  g_autoptr (InfSha256) hash = ret_sha256 ? inf_sha256_new () : NULL;
  g_autofree Reader *reader = g_new0 (Reader, 1);

  reader->unpacker = unpacker;
  reader->fd = fd;
  reader->hash = hash;
  reader->decompressor = archive_read_new ();
  reader->tar = archive_read_new ();
  inf_image_tree_start_layer (tree);
  gboolean is_ok = open_archives (reader, error) && read_entries (reader, tree, is_layer, error);
  archive_read_free (reader->tar);
  archive_read_free (reader->decompressor);
  g_clear_error (&reader->error);
  if (is_ok && hash)
    inf_sha256_finish (hash, ret_sha256);
  return is_ok;
}
