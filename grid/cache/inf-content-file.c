#include "grid/cache/inf-content-file.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "discovery/files/inf-store.h"

#include <errno.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define BLOCK_BYTES 4096
#define INODE_BYTES 512
#define BUFFER_BYTES (256 * 1024)
#define RESERVED_INODES_DIVISOR 20

InfFreeSpace
inf_free_space_measure (const char *dir)
{
  InfFreeSpace space = { G_MAXINT64 / 2, G_MAXINT64 / 2 };
  struct statvfs disk;

  if (statvfs (dir, &disk) != 0)
    return space;
  if (disk.f_blocks > 0)
    space.n_bytes = (gint64)(disk.f_bavail * disk.f_frsize)
                    - (gint64)inf_store_get_reserved_bytes (disk.f_blocks * disk.f_frsize);
  /* File systems that allocate inodes on demand report none. */
  if (disk.f_files > 0)
    space.n_inodes = (gint64)disk.f_favail - (gint64)(disk.f_files / RESERVED_INODES_DIVISOR);
  return space;
}

/* Returns: an estimate of the disk space that a file takes, including its inode */
guint64
inf_content_file_get_disk_bytes (guint64 size_bytes)
{
  return INODE_BYTES + (size_bytes + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
}

/**
 * inf_content_file_set_error:
 * @error: #INF_ERROR_TOO_LARGE if the disk is full, otherwise #INF_ERROR_FAILED
 * @code: the errno of a failed write
 *
 * Returns: %FALSE
 */
gboolean
inf_content_file_set_error (GError **error, int code)
{
  return inf_error_set (error, inf_error_code_for_write (code),
                        "cannot write to the software cache: %s", g_strerror (code));
}

/* An #InfSoftwareReadFunc for a descriptor in GINT_TO_POINTER(). It fails with #INF_ERROR_CORRUPT.
 */
gboolean
inf_content_file_read_fd (void *buffer, gsize size_bytes, gpointer fd, GError **error)
{
  for (gsize done_bytes = 0; done_bytes < size_bytes;)
    {
      gssize n_bytes = TEMP_FAILURE_RETRY (
          read (GPOINTER_TO_INT (fd), (char *)buffer + done_bytes, size_bytes - done_bytes));

      if (n_bytes <= 0)
        return inf_error_set (error, INF_ERROR_CORRUPT, "cannot read a cached file: %s",
                              n_bytes < 0 ? g_strerror (errno) : "it is truncated");
      done_bytes += (gsize)n_bytes;
    }
  return TRUE;
}

static gboolean
write_all (int fd, const char *buffer, gsize size_bytes, GError **error)
{
  return inf_fd_write_all (fd, buffer, size_bytes) || inf_content_file_set_error (error, errno);
}

/**
 * inf_content_file_copy:
 * @to_fd: the destination, or -1 to compute only the hash
 * @ret_sha256: (out) (optional): the hash of the @size_bytes that were read
 * @copy: (nullable): checked for cancellation
 */
gboolean
inf_content_file_copy (InfSoftwareReadFunc read, gpointer data, int to_fd, guint64 size_bytes,
                       guint8 *ret_sha256, InfCopy *copy, GError **error)
{
  g_autoptr (InfSha256) hash = ret_sha256 ? inf_sha256_new () : NULL;
  g_autofree char *buffer = g_malloc (MIN (size_bytes, BUFFER_BYTES));

  for (guint64 left_bytes = size_bytes; left_bytes > 0;)
    {
      gsize n_bytes = MIN (left_bytes, BUFFER_BYTES);

      if (!inf_copy_advance (copy, 0, error) || !read (buffer, n_bytes, data, error)
          || (to_fd >= 0 && !write_all (to_fd, buffer, n_bytes, error)))
        return FALSE;
      if (hash)
        inf_sha256_update (hash, buffer, n_bytes);
      left_bytes -= n_bytes;
    }
  if (hash)
    inf_sha256_finish (hash, ret_sha256);
  return TRUE;
}

/**
 * inf_content_file_write:
 * @file: supplies the size, mode and time, and receives the hash
 *
 * Returns: (transfer full) (nullable): a temporary file for inf_store_adopt_cached()
 */
char *
inf_content_file_write (InfStore *store, InfTreeEntry *file, InfSoftwareReadFunc read,
                        gpointer data, InfCopy *copy, GError **error)
{
  const struct timespec times[]
      = { { .tv_nsec = UTIME_OMIT }, inf_file_time_to_timespec (file->mtime_unix_ns) };
  char *path = NULL;
  int fd = inf_store_create_temporary (store, &path, error);

  if (fd < 0)
    return NULL;
  gboolean is_ok = inf_content_file_copy (read, data, fd, file->object.size_bytes,
                                          file->object.id.bytes, copy, error)
                   && ((fchmod (fd, file->mode) == 0 && futimens (fd, times) == 0)
                       || inf_content_file_set_error (error, errno));
  if (close (fd) != 0 && is_ok)
    is_ok = inf_content_file_set_error (error, errno);
  if (!is_ok)
    inf_store_discard (store, g_steal_pointer (&path));
  return path;
}
