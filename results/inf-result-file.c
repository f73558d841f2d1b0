#include "results/inf-result-file.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-quantity.h"
#include "common/inf-sparse.h"
#include "libinfinity/spec/inf-job-name.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define MAX_SYNCED_ALONE 16
#define BLOCK_BYTES 4096
#define BUFFER_BYTES 65536

/* Opens a regular file for reading. Any other file type, such as a link, counts as missing. */
int
inf_result_file_open (int dir_fd, const char *path, GError **error)
{
  const char *base;
  inf_autofd int parent = inf_tree_open_parent (dir_fd, path, 0, &base);
  /* O_NONBLOCK prevents a FIFO at this path from blocking the open. */
  inf_autofd int fd
      = parent >= 0 ? openat (parent, base, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC) : -1;
  struct stat status;

  if (fd >= 0 && fstat (fd, &status) == 0 && S_ISREG (status.st_mode))
    return g_steal_fd (&fd);
  if (fd >= 0)
    errno = ENOENT;
  inf_error_set_errno (error, inf_error_code_for_read (errno), "cannot open '%s'", path);
  return -1;
}

static gboolean
fail_to_write (const char *path, GError **error)
{
  return inf_error_set_errno (error, inf_error_code_for_write (errno), "cannot write '%s'", path);
}

/* Replaces the file @path under @dir_fd, not atomically, with the content of @first_fd followed by
 * that of @second_fd from @offset on. */
gboolean
inf_result_file_concatenate (int first_fd, int second_fd, guint64 offset, int dir_fd,
                             const char *path, GError **error)
{
  const char *base;
  inf_autofd int parent = inf_tree_open_parent (dir_fd, path, 0, &base);
  inf_autofd int fd = parent >= 0 && unlinkat (parent, base, 0) == 0
                          ? openat (parent, base, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666)
                          : -1;
  guint64 size_bytes;

  if (fd < 0)
    return fail_to_write (path, error);
  return inf_sparse_copy (first_fd, fd, G_MAXUINT64, NULL, NULL, &size_bytes, error)
         && inf_result_file_append (fd, second_fd, offset, path, error);
}

/* Zeros become a hole, so that a sparse output cannot fill the disk. */
static gboolean
write_at_end (int fd, const char *data, gsize size_bytes, guint64 end)
{
  if (data[0] == 0 && memcmp (data, data + 1, size_bytes - 1) == 0)
    return ftruncate (fd, (off_t)(end + size_bytes)) == 0;
  return inf_fd_pwrite_all (fd, data, size_bytes, end);
}

/* Appends the content of @from_fd, from @offset on, to @fd. @path is for the error message. */
gboolean
inf_result_file_append (int fd, int from_fd, guint64 offset, const char *path, GError **error)
{
  guint64 end = (guint64)lseek (fd, 0, SEEK_END);
  char buffer[BUFFER_BYTES];
  gssize n;

  while ((n = pread (from_fd, buffer, sizeof buffer, (off_t)offset)) > 0
         && write_at_end (fd, buffer, (gsize)n, end))
    offset += (guint64)n, end += (guint64)n;
  return n == 0 || fail_to_write (path, error);
}

/* Replaces a read-only file, which the store may share, with a writable copy. */
static gboolean
copy_in_place (int dir_fd, InfTreeEntry entry, guint64 size_bytes, GError **error)
{
  inf_autofd int fd = inf_result_file_open (dir_fd, entry.path, error);
  const InfTreeSource source = { fd, .verified_ctime_ns = inf_fd_get_ctime_ns (fd) };

  entry.object.size_bytes = size_bytes;
  return fd >= 0 && inf_tree_write (dir_fd, INF_TREE_RESULT, &entry, &source, error);
}

/* Opens the file of @entry for writing, and truncates it to the size of @entry.
 * Returns: the descriptor or -1. It is no error if the file is missing or shorter */
int
inf_result_file_truncate (int dir_fd, const InfTreeEntry *entry, GError **error)
{
  const char *base;
  struct stat info;

  inf_tree_stat (dir_fd, entry->path, &info);
  if (!S_ISREG (info.st_mode) || (guint64)info.st_size < entry->object.size_bytes)
    return -1;
  if ((!(info.st_mode & S_IWUSR) || info.st_nlink > 1)
      && !copy_in_place (dir_fd, *entry, (guint64)info.st_size, error))
    return -1;
  inf_autofd int parent = inf_tree_open_parent (dir_fd, entry->path, 0, &base);
  inf_autofd int fd = parent >= 0 ? openat (parent, base, O_RDWR | O_NOFOLLOW | O_CLOEXEC) : -1;
  if (fd >= 0 && ftruncate (fd, (off_t)entry->object.size_bytes) == 0)
    return g_steal_fd (&fd);
  fail_to_write (entry->path, error);
  return -1;
}

/* Sets the hash of @entry from its truncated file. A missing file is left to fail verification. */
gboolean
inf_result_file_rehash (int dir_fd, InfTreeEntry *entry, GError **error)
{
  GError *local = NULL;
  inf_autofd int fd = inf_result_file_truncate (dir_fd, entry, &local);
  guint64 size_bytes;

  if (fd >= 0)
    return inf_sparse_copy (fd, -1, G_MAXUINT64, NULL, entry->object.id.bytes, &size_bytes, error);
  if (!local)
    return TRUE;
  g_propagate_error (error, local);
  return FALSE;
}

/* Returns: whether @fd starts with the content @start */
gboolean
inf_result_file_starts_with (int fd, const InfObject *start)
{
  g_autoptr (InfSha256) hash = inf_sha256_new ();
  guint8 buffer[BUFFER_BYTES];
  InfObject found = { 0 };
  gssize n;

  while ((n = pread (fd, buffer, MIN (start->size_bytes - found.size_bytes, sizeof buffer),
                     (off_t)found.size_bytes))
         > 0)
    {
      inf_sha256_update (hash, buffer, (gsize)n);
      found.size_bytes += (guint64)n;
    }
  inf_sha256_finish (hash, found.id.bytes);
  return inf_object_equal (&found, start);
}

gboolean
inf_result_file_is_line_start (int fd, guint64 offset)
{
  char last;

  return offset == 0 || (pread (fd, &last, 1, (off_t)offset - 1) == 1 && last == '\n');
}

/* Compares @fd, which may be -1, with a job's @input (nullable). */
InfOutputVersion
inf_result_file_examine (int fd, InfWriteMode mode, const InfTreeEntry *input)
{
  InfOutputVersion version = { mode, INF_GROWTH_NONE };
  char buffer[BUFFER_BYTES];
  guint64 end = 0;
  gssize n;

  /* The content of other new files decides nothing, so they are not read. */
  if (fd < 0 || (input ? input->kind != INF_ENTRY_FILE : mode != INF_WRITE_APPENDED))
    return version;
  while ((n = pread (fd, buffer, sizeof buffer, (off_t)end)) > 0
         && !memchr (buffer, '\0', (gsize)n))
    end += (guint64)n;
  if (n == 0 && (!input || inf_result_file_starts_with (fd, &input->object)))
    version.growth
        = inf_result_file_is_line_start (fd, end)
                  && (!input || inf_result_file_is_line_start (fd, input->object.size_bytes))
              ? INF_GROWTH_LINES
              : INF_GROWTH_TEXT;
  return version;
}

/* Returns: whether both files begin with the same line */
gboolean
inf_result_file_repeats_header (int fd, int other_fd)
{
  char line[BUFFER_BYTES], other[BUFFER_BYTES];
  gssize n = pread (fd, line, sizeof line, 0);
  const char *end = n > 0 ? memchr (line, '\n', (gsize)n) : NULL;

  n = end ? end + 1 - line : n;
  return n > 1 && pread (other_fd, other, (gsize)n, 0) == n && memcmp (line, other, (gsize)n) == 0;
}

/* Returns: the disk space for a copy of the file @fd; 0 if @fd is -1 */
guint64
inf_result_file_count_space (int fd)
{
  return fd < 0 ? 0 : (inf_sparse_count_data (fd) + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
}

/* Fails with #INF_ERROR_TOO_LARGE if the file system of @directory is known to lack space. */
gboolean
inf_result_file_check_space (const char *directory, guint64 needed_bytes, GError **error)
{
  struct statvfs disk;

  if (statvfs (directory, &disk) != 0 || disk.f_blocks == 0
      || needed_bytes <= (guint64)disk.f_bavail * disk.f_frsize)
    return TRUE;
  g_autofree char *needed = inf_quantity_format_size (needed_bytes);
  g_autofree char *available = inf_quantity_format_size ((guint64)disk.f_bavail * disk.f_frsize);
  return inf_error_set (error, INF_ERROR_TOO_LARGE,
                        "not enough disk space: the files need %s, but only %s is free", needed,
                        available);
}

/* Compares @entry with the file, link or directory at its path. @copy (nullable) receives the
 * progress. */
InfResultCheck
inf_result_file_check (int dir_fd, const InfTreeEntry *entry, InfCopy *copy)
{
  struct stat info;
  InfObject found;

  if (entry->kind == INF_ENTRY_DIRECTORY)
    return inf_tree_stat (dir_fd, entry->path, &info) && S_ISDIR (info.st_mode)
               ? INF_RESULT_VERIFIED
               : INF_RESULT_MISSING;
  if (entry->kind == INF_ENTRY_LINK)
    {
      char target[PATH_MAX] = "";
      const char *base;
      inf_autofd int parent = inf_tree_open_parent (dir_fd, entry->path, 0, &base);

      if (parent < 0
          || (readlinkat (parent, base, target, sizeof target - 1) < 0 && errno != EINVAL))
        return INF_RESULT_MISSING;
      return g_str_equal (target, entry->target) ? INF_RESULT_VERIFIED : INF_RESULT_CHANGED;
    }
  inf_autofd int fd = inf_result_file_open (dir_fd, entry->path, NULL);
  if (fd < 0)
    return INF_RESULT_MISSING;
  if ((guint64)lseek (fd, 0, SEEK_END) != entry->object.size_bytes)
    return INF_RESULT_CHANGED;
  inf_copy_expect (copy, entry->object.size_bytes);
  gboolean is_read = inf_sparse_copy (fd, -1, entry->object.size_bytes, copy, found.id.bytes,
                                      &found.size_bytes, NULL);
  return is_read && inf_object_equal (&found, &entry->object) ? INF_RESULT_VERIFIED
                                                              : INF_RESULT_CHANGED;
}

/* Syncs @outputs under @dir_fd to disk. Each fsync() waits for the
 * disk, so a single syncfs() is used if there are many files. */
gboolean
inf_result_file_sync (int dir_fd, InfTree *outputs, GError **error)
{
  gboolean ok = TRUE;

  if (outputs->len > MAX_SYNCED_ALONE)
    {
      if (syncfs (dir_fd) == 0)
        return TRUE;
      return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write the output files to disk");
    }
  for (guint i = 0; i < outputs->len && ok; i++)
    {
      const InfTreeEntry *output = outputs->pdata[i];
      if (output->kind != INF_ENTRY_FILE)
        continue;
      int fd = inf_result_file_open (dir_fd, output->path, error);
      if (fd < 0)
        return FALSE;
      ok = fsync (fd) == 0
           || inf_error_set_errno (error, inf_error_code_for_read (errno), "cannot write '%s'",
                                   output->path);
      close (fd);
    }
  return ok;
}

/* Preserves the read and write permissions and the group of a replaced file that this user owns. */
static gboolean
keep_permissions (int from, int to, const char *base)
{
  struct stat before, after;

  if (fstatat (to, base, &before, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG (before.st_mode)
      || fstatat (from, base, &after, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG (after.st_mode)
      || before.st_uid != after.st_uid)
    return TRUE;
  mode_t mode = before.st_mode & 0666;
  if (before.st_gid != after.st_gid && fchownat (from, base, (uid_t)-1, before.st_gid, 0) != 0)
    mode &= ~(mode_t)S_IRWXG;
  if (after.st_mode & S_IXUSR)
    mode |= (mode & 0444) >> 2;
  return mode == (after.st_mode & 0777) || fchmodat (from, base, mode, 0) == 0;
}

/* Moves @from_path under @from_fd to @path under @to_fd, which must be on the same file system.
 * Replaces any existing file. */
gboolean
inf_result_file_move (int from_fd, const char *from_path, int to_fd, const char *path,
                      GError **error)
{
  const char *from_base, *base;
  inf_autofd int from = inf_tree_open_parent (from_fd, from_path, 0, &from_base);
  inf_autofd int to = inf_tree_open_parent (to_fd, path, 0777, &base);

  return (from >= 0 && to >= 0 && keep_permissions (from, to, base)
          && renameat (from, from_base, to, base) == 0)
         || inf_error_set_errno (error, inf_error_code_for_read (errno), "cannot write '%s'", path);
}

/* Creates @link in place of any file or link. Unlike inf_tree_write(), this allows any target. */
gboolean
inf_result_file_write_link (int dir_fd, const InfTreeEntry *link, GError **error)
{
  g_autofree char *unique = g_uuid_string_random ();
  g_autofree char *temporary = g_strconcat (INF_JOB_PATH_OWN_PREFIX, unique, NULL);
  const char *name;
  inf_autofd int parent = inf_tree_open_parent (dir_fd, link->path, 0777, &name);

  if (parent < 0 || symlinkat (link->target, parent, temporary) != 0)
    return fail_to_write (link->path, error);
  inf_file_time_set (parent, temporary, link->mtime_unix_ns);
  if (renameat (parent, temporary, parent, name) == 0)
    return TRUE;
  fail_to_write (link->path, error);
  unlinkat (parent, temporary, 0);
  return FALSE;
}

/* Returns whether both entries exist and have the same content. */
gboolean
inf_result_file_equal (const InfTreeEntry *one, const InfTreeEntry *other)
{
  return one && other && one->kind == other->kind && inf_object_equal (&one->object, &other->object)
         && g_strcmp0 (one->target, other->target) == 0;
}
