#include "common/inf-sparse.h"

#include "common/inf-error.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#define BUFFER_SIZE_BYTES (1 << 20)

/**
 * inf_sparse_next:
 * @fd: a regular file, whose position changes
 * @offset: where to look
 * @ret_end: (out): where what begins there ends
 * @ret_is_hole: (out): whether it is a hole
 *
 * Returns: whether there is anything: %FALSE at the file's end. Where the file system knows of no
 *   holes, all is data.
 */
gboolean
inf_sparse_next (int fd, guint64 offset, guint64 *ret_end, gboolean *ret_is_hole)
{
  off_t end = lseek (fd, 0, SEEK_END);
  off_t data, hole;

  if (end < 0 || offset >= (guint64)end)
    return FALSE;
  data = lseek (fd, (off_t)offset, SEEK_DATA);
  if (data < 0 && errno == ENXIO)
    data = end;
  *ret_is_hole = data > (off_t)offset;
  hole = *ret_is_hole ? data : lseek (fd, (off_t)offset, SEEK_HOLE);
  *ret_end = (guint64)(hole > (off_t)offset ? hole : end);
  return TRUE;
}

/* Returns: how many bytes of a regular file are no holes; its position changes */
guint64
inf_sparse_count_data (int fd)
{
  guint64 offset = 0, end, data_bytes = 0;
  gboolean is_hole;

  for (; inf_sparse_next (fd, offset, &end, &is_hole); offset = end)
    data_bytes += is_hole ? 0 : end - offset;
  return data_bytes;
}

void
inf_sparse_hash_zeros (InfSha256 *hash, guint64 n_bytes)
{
  static const guint8 zeros[64 * 1024];

  for (; n_bytes > sizeof zeros; n_bytes -= sizeof zeros)
    inf_sha256_update (hash, zeros, sizeof zeros);
  inf_sha256_update (hash, zeros, (gsize)n_bytes);
}

static gboolean
fail_with_errno (GError **error, const char *what)
{
  int saved = errno;

  g_set_error (error, INF_ERROR,
               saved == ENOSPC || saved == EDQUOT ? INF_ERROR_TOO_LARGE : INF_ERROR_FAILED,
               "can't %s: %s", what, g_strerror (saved));
  return FALSE;
}

static gboolean
write_at (int fd, const guint8 *data, gsize n_bytes, guint64 offset, GError **error)
{
  while (n_bytes > 0)
    {
      gssize n = pwrite (fd, data, n_bytes, (off_t)offset);
      if (n < 0 && errno == EINTR)
        continue;
      if (n < 0)
        return fail_with_errno (error, "write");
      data += n;
      offset += (guint64)n;
      n_bytes -= (gsize)n;
    }
  return TRUE;
}

/**
 * inf_sparse_write:
 * @fd: a regular file that has nothing but zeros where this goes
 * @data: (array length=n_bytes): what it is to have at @offset; pages of zeros stay holes
 * @error: #INF_ERROR_TOO_LARGE for a full disk, #INF_ERROR_FAILED
 */
gboolean
inf_sparse_write (int fd, const guint8 *data, gsize n_bytes, guint64 offset, GError **error)
{
  static const guint8 empty_page[4096];
  gsize begin = 0;

  for (gsize i = 0; i + sizeof empty_page <= n_bytes; i += sizeof empty_page)
    {
      if (memcmp (data + i, empty_page, sizeof empty_page) != 0)
        continue;
      if (!write_at (fd, data + begin, i - begin, offset + begin, error))
        return FALSE;
      begin = i + sizeof empty_page;
    }
  return write_at (fd, data + begin, n_bytes - begin, offset + begin, error);
}

/* The kernel moves what nobody has to see; some file systems then store it once. Returns -1 where
 * it can't. */
static gssize
copy_unseen (int from_fd, int to_fd, guint64 offset, gsize n_bytes)
{
  off_t from = (off_t)offset, to = (off_t)offset;

  return copy_file_range (from_fd, &from, to_fd, &to, n_bytes, 0);
}

/* Returns how much of the data from @offset to @end was taken; 0 at the file's end, -1 on error */
static gssize
copy_data (int from_fd, int to_fd, guint64 offset, guint64 end, guint8 *buffer, InfSha256 *hash,
           GError **error)
{
  gsize n_bytes = (gsize)MIN (end - offset, BUFFER_SIZE_BYTES);
  gssize n = hash ? -1 : copy_unseen (from_fd, to_fd, offset, n_bytes);

  if (n >= 0)
    return n;
  do
    n = pread (from_fd, buffer, n_bytes, (off_t)offset);
  while (n < 0 && errno == EINTR);
  if (n < 0)
    fail_with_errno (error, "read");
  else if (hash)
    inf_sha256_update (hash, buffer, (gsize)n);
  return n > 0 && to_fd >= 0 && !write_at (to_fd, buffer, (gsize)n, offset, error) ? -1 : n;
}

/**
 * inf_sparse_copy:
 * @from_fd: a regular file, read from its beginning; its position changes
 * @to_fd: an empty one; -1: only the hash is wanted
 * @max_bytes: where the file is longer, no more than a little beyond that is copied
 * @copy: (nullable): told how far it is
 * @ret_sha256: (out) (optional): the hash of what was copied; left alone on failure
 * @ret_size_bytes: (out) (optional): its length
 * @error: #INF_ERROR_TOO_LARGE for a full disk, #INF_ERROR_CANCELLED by @copy, #INF_ERROR_FAILED
 *
 * Copies a file's content; its holes stay holes. What is hashed is what was written, also when the
 * file changes meanwhile. Blocks; large files belong in a thread.
 */
gboolean
inf_sparse_copy (int from_fd, int to_fd, guint64 max_bytes, InfCopy *copy,
                 guint8 ret_sha256[INF_SHA256_SIZE_BYTES], guint64 *ret_size_bytes, GError **error)
{
  g_autoptr (InfSha256) hash = ret_sha256 ? inf_sha256_new () : NULL;

  if (!inf_sparse_copy_hashing (from_fd, to_fd, max_bytes, copy, hash, ret_size_bytes, error))
    return FALSE;
  if (hash)
    inf_sha256_finish (hash, ret_sha256);
  return TRUE;
}

/**
 * inf_sparse_copy_hashing:
 * @hash: (nullable): gets what is copied, and is the caller's to finish
 *
 * Otherwise as inf_sparse_copy().
 */
gboolean
inf_sparse_copy_hashing (int from_fd, int to_fd, guint64 max_bytes, InfCopy *copy, InfSha256 *hash,
                         guint64 *ret_size_bytes, GError **error)
{
  g_autofree guint8 *buffer = g_malloc (BUFFER_SIZE_BYTES);
  guint64 offset = 0, end;
  gboolean is_hole;

  while (offset <= max_bytes && inf_sparse_next (from_fd, offset, &end, &is_hole))
    while (offset < end && offset <= max_bytes)
      {
        gssize n = (gssize)MIN (end - offset, BUFFER_SIZE_BYTES);
        if (is_hole && hash)
          inf_sparse_hash_zeros (hash, (guint64)n);
        else if (!is_hole)
          n = copy_data (from_fd, to_fd, offset, end, buffer, hash, error);
        if (n < 0 || !inf_copy_advance (copy, (guint64)n, error))
          return FALSE;
        if (n == 0)
          break; /* it was cut off meanwhile */
        offset += (guint64)n;
      }
  if (to_fd >= 0 && ftruncate (to_fd, (off_t)offset) != 0)
    return fail_with_errno (error, "write");
  if (ret_size_bytes)
    *ret_size_bytes = offset;
  return TRUE;
}
