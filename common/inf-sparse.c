#include "common/inf-sparse.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#define BUFFER_SIZE_BYTES (1 << 20)
/* A file of one block is not searched for holes. */
#define BLOCK_BYTES 4096

/**
 * sparse_next:
 * @fd: a regular file; its position is changed
 * @ret_end: (out): the end of the extent that starts at @offset
 * @ret_is_hole: (out): whether the extent is a hole
 *
 * Finds the next data or hole extent. On a file system without holes, the whole file is data.
 *
 * Returns: %FALSE at the end of the file
 */
static gboolean
sparse_next (int fd, guint64 offset, guint64 *ret_end, gboolean *ret_is_hole)
{
  off_t end = lseek (fd, 0, SEEK_END);
  off_t data, hole;

  if (end < 0 || offset >= (guint64)end)
    return FALSE;
  if (end <= BLOCK_BYTES)
    {
      *ret_is_hole = FALSE;
      *ret_end = (guint64)end;
      return TRUE;
    }
  data = lseek (fd, (off_t)offset, SEEK_DATA);
  if (data < 0 && errno == ENXIO)
    data = end;
  *ret_is_hole = data > (off_t)offset;
  hole = *ret_is_hole ? data : lseek (fd, (off_t)offset, SEEK_HOLE);
  *ret_end = (guint64)(hole > (off_t)offset ? hole : end);
  return TRUE;
}

/* Returns: the size of a regular file, excluding holes. Changes the file position. */
guint64
inf_sparse_count_data (int fd)
{
  guint64 offset = 0, end, data_bytes = 0;
  gboolean is_hole;

  for (; sparse_next (fd, offset, &end, &is_hole); offset = end)
    data_bytes += is_hole ? 0 : end - offset;
  return data_bytes;
}

static void
sparse_hash_zeros (InfSha256 *hash, guint64 n_bytes)
{
  static const guint8 zeros[64 * 1024];

  for (; n_bytes > sizeof zeros; n_bytes -= sizeof zeros)
    inf_sha256_update (hash, zeros, sizeof zeros);
  inf_sha256_update (hash, zeros, (gsize)n_bytes);
}

static gboolean
write_at (int fd, const guint8 *data, gsize n_bytes, guint64 offset, GError **error)
{
  if (!inf_fd_pwrite_all (fd, data, n_bytes, offset))
    return inf_error_set_errno (error, inf_error_code_for_write (errno), "cannot write the file");
  return TRUE;
}

/**
 * inf_sparse_write:
 * @fd: a regular file whose target range contains only zeros
 * @error: #INF_ERROR_TOO_LARGE if the disk is full, #INF_ERROR_FAILED
 *
 * Writes @data at @offset, skipping pages of zeros so that they remain holes.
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

/* Copies within the kernel, which lets some file systems share the blocks. Returns -1 if that is
 * not possible. */
static gssize
copy_in_kernel (int from_fd, int to_fd, guint64 offset, gsize n_bytes)
{
  off_t from = (off_t)offset, to = (off_t)offset;

  return copy_file_range (from_fd, &from, to_fd, &to, n_bytes, 0);
}

/* Copies part of the range from @offset to @end. Returns the number of bytes, 0 at the end of
 * the file, or -1 on error. */
static gssize
copy_data (int from_fd, int to_fd, guint64 offset, guint64 end, guint8 *buffer, InfSha256 *hash,
           GError **error)
{
  gsize n_bytes = (gsize)MIN (end - offset, BUFFER_SIZE_BYTES);
  gssize n = hash ? -1 : copy_in_kernel (from_fd, to_fd, offset, n_bytes);

  if (n >= 0)
    return n;
  do
    n = pread (from_fd, buffer, n_bytes, (off_t)offset);
  while (n < 0 && errno == EINTR);
  if (n < 0)
    inf_error_set_errno (error, inf_error_code_for_write (errno), "cannot read the file");
  else if (hash)
    inf_sha256_update (hash, buffer, (gsize)n);
  return n > 0 && to_fd >= 0 && !write_at (to_fd, buffer, (gsize)n, offset, error) ? -1 : n;
}

/**
 * inf_sparse_copy:
 * @from_fd: a regular file, read from the start; its position is changed
 * @to_fd: an empty file, or -1 to only compute the hash
 * @max_bytes: copying stops shortly after this size is exceeded
 * @copy: (nullable): receives progress
 * @ret_sha256: (out) (optional): the hash of the copied data; unchanged on failure
 * @ret_size_bytes: (out) (optional): the size of the copied data
 * @error: #INF_ERROR_TOO_LARGE if the disk is full, #INF_ERROR_CANCELLED, #INF_ERROR_FAILED
 *
 * Copies a file and preserves its holes. The hash matches the written data even if the source
 * changes meanwhile. Blocks, so call it from a thread for large files.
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
 * @hash: (nullable): updated with the copied data; the caller finishes it
 *
 * Like inf_sparse_copy(), but with the caller's hash.
 */
gboolean
inf_sparse_copy_hashing (int from_fd, int to_fd, guint64 max_bytes, InfCopy *copy, InfSha256 *hash,
                         guint64 *ret_size_bytes, GError **error)
{
  g_autofree guint8 *buffer = g_malloc (BUFFER_SIZE_BYTES);
  guint64 offset = 0, written_end = 0, end;
  gboolean is_hole;

  while (offset <= max_bytes && sparse_next (from_fd, offset, &end, &is_hole))
    while (offset < end && offset <= max_bytes)
      {
        gssize n = (gssize)MIN (end - offset, BUFFER_SIZE_BYTES);
        if (is_hole && hash)
          sparse_hash_zeros (hash, (guint64)n);
        else if (!is_hole)
          n = copy_data (from_fd, to_fd, offset, end, buffer, hash, error);
        if (n < 0 || !inf_copy_advance (copy, (guint64)n, error))
          return FALSE;
        if (n == 0)
          break; /* the file was truncated meanwhile */
        offset += (guint64)n;
        written_end = is_hole ? written_end : offset;
      }
  if (to_fd >= 0 && written_end < offset && ftruncate (to_fd, (off_t)offset) != 0)
    return inf_error_set_errno (error, inf_error_code_for_write (errno), "cannot write the file");
  if (ret_size_bytes)
    *ret_size_bytes = offset;
  return TRUE;
}
