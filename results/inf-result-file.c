#include "results/inf-result-file.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-sparse.h"
#include "common/inf-job-name.h"
#include "common/inf-quantity.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define MAX_TREE_DEPTH 64
#define MAX_SYNCED_ALONE 16
#define BLOCK_BYTES 4096
#define BUFFER_BYTES 65536

/* Opens the parent directory of @path. Creates missing directories if @make is set. */
static int
open_parent (int dir_fd, const char *path, gboolean make, const char **ret_base)
{
  int fd = fcntl (dir_fd, F_DUPFD_CLOEXEC, 0);
  const char *slash;

  while (fd >= 0 && (slash = strchr (path, '/')))
    {
      g_autofree char *name = g_strndup (path, (gsize)(slash - path));
      inf_autofd int parent = fd;

      if (make && mkdirat (parent, name, 0777) != 0 && errno != EEXIST)
        return -1;
      fd = openat (parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
      path = slash + 1;
    }
  *ret_base = path;
  return fd;
}

/* Opens a regular file for reading. Any other file type, such as a link, counts as missing. */
int
inf_result_file_open (int dir_fd, const char *path, GError **error)
{
  const char *base;
  inf_autofd int parent = open_parent (dir_fd, path, FALSE, &base);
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

/* Sets @ret_status to that of @path itself, or to all zero if there is no such file.
 * Returns: FALSE if a parent of @path is a link, a file, or unreadable */
gboolean
inf_result_file_stat (int dir_fd, const char *path, struct stat *ret_status)
{
  const char *base;
  inf_autofd int parent = open_parent (dir_fd, path, FALSE, &base);
  gboolean exists = parent >= 0 && fstatat (parent, base, ret_status, AT_SYMLINK_NOFOLLOW) == 0;
  gboolean is_reachable = exists || errno == ENOENT;

  if (!exists)
    *ret_status = (struct stat){ 0 };
  return is_reachable;
}

static gboolean
copy_verified (int from_fd, int to_fd, const InfResultManifestOutput *output, InfCopy *copy,
               GError **error)
{
  const char *path = output->path;
  guint64 size_bytes = output->size_bytes;
  guint8 found[INF_SHA256_SIZE_BYTES];
  guint64 found_size;

  if (!inf_sparse_copy (from_fd, to_fd, size_bytes, copy, found, &found_size, error))
    {
      g_prefix_error (error, "%s: ", path);
      return FALSE;
    }
  if (found_size != size_bytes || memcmp (found, output->sha256, sizeof found) != 0)
    {
      g_autofree char *found_hex = inf_sha256_to_hex (found);
      if (found_size > size_bytes)
        g_set_error (error, INF_ERROR, INF_ERROR_CORRUPT,
                     "'%s' is longer than the expected %" G_GUINT64_FORMAT " bytes", path,
                     size_bytes);
      else
        g_set_error (error, INF_ERROR, INF_ERROR_CORRUPT,
                     "checksum mismatch in '%s': read %" G_GUINT64_FORMAT " of %" G_GUINT64_FORMAT
                     " bytes with hash %s",
                     path, found_size, size_bytes, found_hex);
      return FALSE;
    }
  return inf_copy_advance (copy, 0, error);
}

/* Returns: the ctime of @fd, or -1 */
gint64
inf_result_file_get_ctime_ns (int fd)
{
  struct stat status;

  return fstat (fd, &status) == 0 ? inf_file_time_from_timespec (&status.st_ctim) : -1;
}

/* Hashes the content unless @from_fd is unchanged since it was verified. */
static gboolean
copy_content (const InfResultManifestOutput *output, int from_fd, int to_fd, InfCopy *copy,
              GError **error)
{
  guint64 size_bytes;

  if (!output->verified_ctime_ns
      || output->verified_ctime_ns != inf_result_file_get_ctime_ns (from_fd))
    return copy_verified (from_fd, to_fd, output, copy, error);
  if (!inf_sparse_copy (from_fd, to_fd, output->size_bytes, copy, NULL, &size_bytes, error))
    {
      g_prefix_error (error, "%s: ", output->path);
      return FALSE;
    }
  /* The source may have changed during the copy. */
  return (size_bytes == output->size_bytes
          && output->verified_ctime_ns == inf_result_file_get_ctime_ns (from_fd))
         || copy_verified (to_fd, -1, output, NULL, error);
}

/* Writes and verifies the content under a temporary name, which the caller renames on success. */
static gboolean
put_file (const InfResultManifestOutput *output, int from_fd, int parent, const char *temporary,
          InfCopy *copy, GError **error)
{
  int fd = openat (parent, temporary, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC,
                   output->is_executable ? 0777 : 0666);

  if (fd < 0)
    return inf_error_set_errno (error, inf_error_code_for_read (errno), "cannot write '%s'",
                                output->path);
  gboolean ok = copy_content (output, from_fd, fd, copy, error);
  if (close (fd) != 0 && ok)
    ok = inf_error_set_errno (error, inf_error_code_for_read (errno), "cannot write '%s'",
                              output->path);
  return ok;
}

/* Writes @output under @dir_fd, replacing any existing file. A regular file is copied from
 * @from_fd, and @copy (nullable) receives the progress. Does not sync; call
 * inf_result_file_sync() afterwards for all outputs. */
gboolean
inf_result_file_put (const InfResultManifestOutput *output, int from_fd, int dir_fd, InfCopy *copy,
                     GError **error)
{
  static gint counter = 0;
  gboolean is_directory = output->kind == INF_ENTRY_DIRECTORY;
  g_autofree char *path = g_strconcat (output->path, is_directory ? "/" : NULL, NULL);
  const char *base;
  inf_autofd int parent = open_parent (dir_fd, path, TRUE, &base);

  if (parent < 0)
    return inf_error_set_errno (error, inf_error_code_for_read (errno),
                                "cannot create the parent directories of '%s'", output->path);
  if (is_directory)
    {
      inf_file_time_set (parent, ".", output->mtime_unix_ns);
      return TRUE;
    }
  g_autofree char *temporary = g_strdup_printf (INF_JOB_PATH_OWN_PREFIX "%d-%d", (int)getpid (),
                                                g_atomic_int_add (&counter, 1));
  gboolean ok
      = output->kind == INF_ENTRY_FILE
            ? put_file (output, from_fd, parent, temporary, copy, error)
            : symlinkat (output->target, parent, temporary) == 0
                  || inf_error_set_errno (error, inf_error_code_for_read (errno),
                                          "cannot create the symbolic link '%s'", output->path);
  /* Some network file systems refuse to set times, so a failure is only logged. */
  if (ok && !inf_file_time_set (parent, temporary, output->mtime_unix_ns))
    g_message ("cannot set the modification time of '%s': %s", output->path, g_strerror (errno));
  if (ok && renameat (parent, temporary, parent, base) != 0)
    ok = inf_error_set_errno (error, inf_error_code_for_read (errno), "cannot write '%s'",
                              output->path);
  if (!ok)
    unlinkat (parent, temporary, 0);
  return ok;
}

/* Replaces the file @path under @dir_fd, not atomically, with the content of @first_fd followed by
 * that of @second_fd from @offset on. */
gboolean
inf_result_file_concatenate (int first_fd, int second_fd, guint64 offset, int dir_fd,
                             const char *path, GError **error)
{
  const char *base;
  inf_autofd int parent = open_parent (dir_fd, path, FALSE, &base);
  inf_autofd int fd = parent >= 0 && unlinkat (parent, base, 0) == 0
                          ? openat (parent, base, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666)
                          : -1;
  char buffer[BUFFER_BYTES];
  guint64 end = 0;
  gssize n = -1;

  if (fd >= 0 && !inf_sparse_copy (first_fd, fd, G_MAXUINT64, NULL, NULL, &end, error))
    return FALSE;
  while (fd >= 0 && (n = pread (second_fd, buffer, sizeof buffer, (off_t)offset)) > 0
         && inf_fd_pwrite_all (fd, buffer, (gsize)n, end))
    offset += (guint64)n, end += (guint64)n;
  return n == 0
         || inf_error_set_errno (error, inf_error_code_for_write (errno), "cannot write '%s'",
                                 path);
}

/* Returns: whether @fd starts with the non-empty content that has @sha256 and @size_bytes, and
 *   both that start and the whole file are text that ends in a newline */
gboolean
inf_result_file_extends (int fd, const guint8 *sha256, guint64 size_bytes)
{
  g_autoptr (InfSha256) hash = inf_sha256_new ();
  guint8 buffer[BUFFER_BYTES], found[INF_SHA256_SIZE_BYTES], last = 0;
  guint64 offset = 0;
  gssize n = -1;

  while (size_bytes > 0)
    {
      gboolean is_start = offset < size_bytes;

      n = pread (fd, buffer, is_start ? MIN (size_bytes - offset, sizeof buffer) : sizeof buffer,
                 (off_t)offset);
      if (n <= 0 || memchr (buffer, '\0', (gsize)n))
        break;
      offset += (guint64)n;
      last = buffer[n - 1];
      if (is_start)
        inf_sha256_update (hash, buffer, (gsize)n);
      if (offset != size_bytes)
        continue;
      inf_sha256_finish (hash, found);
      if (last != '\n' || memcmp (found, sha256, sizeof found) != 0)
        break;
    }
  return n == 0 && offset >= size_bytes && last == '\n';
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

/* Sets the modification time of the directory @path. Does nothing if @path is not a directory,
 * or leads through a symbolic link. */
void
inf_result_file_set_directory_time (int dir_fd, const char *path, gint64 mtime_unix_ns)
{
  g_autofree char *inside = g_strconcat (path, "/", NULL);
  const char *base;
  int fd = open_parent (dir_fd, inside, FALSE, &base);

  if (fd < 0)
    return;
  inf_file_time_set (fd, ".", mtime_unix_ns);
  close (fd);
}

/* Checks that the link or directory @output exists unchanged under @dir_fd. */
InfResultCheck
inf_result_file_check_special (const InfResultManifestOutput *output, int dir_fd)
{
  gboolean is_directory = output->kind == INF_ENTRY_DIRECTORY;
  g_autofree char *path = g_strconcat (output->path, is_directory ? "/" : NULL, NULL);
  char target[PATH_MAX];
  const char *base;
  int parent = open_parent (dir_fd, path, FALSE, &base);

  if (parent < 0)
    return INF_RESULT_MISSING;
  gssize length = is_directory ? 0 : readlinkat (parent, base, target, sizeof target - 1);
  int saved = errno;
  close (parent);
  if (is_directory)
    return INF_RESULT_VERIFIED;
  if (length < 0)
    return saved == EINVAL ? INF_RESULT_CHANGED : INF_RESULT_MISSING;
  target[length] = '\0';
  return g_str_equal (target, output->target) ? INF_RESULT_VERIFIED : INF_RESULT_CHANGED;
}

/* Syncs @outputs (of InfResultManifestOutput) under @dir_fd to disk. Each fsync() waits for the
 * disk, so a single syncfs() is used if there are many files. */
gboolean
inf_result_file_sync (int dir_fd, GPtrArray *outputs, GError **error)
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
      const InfResultManifestOutput *output = outputs->pdata[i];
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
  inf_autofd int from = open_parent (from_fd, from_path, FALSE, &from_base);
  inf_autofd int to = open_parent (to_fd, path, TRUE, &base);

  return (from >= 0 && to >= 0 && keep_permissions (from, to, base)
          && renameat (from, from_base, to, base) == 0)
         || inf_error_set_errno (error, inf_error_code_for_read (errno), "cannot write '%s'", path);
}

static gboolean
remove_entry (int dir_fd, const char *name, guint depth)
{
  if (unlinkat (dir_fd, name, 0) == 0)
    return TRUE;
  if (errno != EISDIR && errno != EPERM)
    return FALSE;
  int fd = openat (dir_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  DIR *dir = fd >= 0 && depth < MAX_TREE_DEPTH ? fdopendir (fd) : NULL;
  struct dirent *entry;
  gboolean ok = dir != NULL;

  if (!dir && fd >= 0)
    close (fd);
  while (ok && (entry = readdir (dir)))
    if (!g_str_equal (entry->d_name, ".") && !g_str_equal (entry->d_name, ".."))
      ok = remove_entry (dirfd (dir), entry->d_name, depth + 1);
  if (dir)
    closedir (dir);
  return ok && unlinkat (dir_fd, name, AT_REMOVEDIR) == 0;
}

/* Removes @name recursively, without following links. */
gboolean
inf_result_file_remove_tree (int dir_fd, const char *name, GError **error)
{
  if (remove_entry (dir_fd, name, 0))
    return TRUE;
  return inf_error_set_errno (error, inf_error_code_for_read (errno), "cannot remove '%s'", name);
}
