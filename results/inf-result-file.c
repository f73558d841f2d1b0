#include "results/inf-result-file.h"

#include "common/inf-disabled-link.h"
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

/* Each fsync() waits for the disk, so one syncfs() is faster for more files than this. */
#define MAX_SYNCED_ALONE 16
#define BLOCK_BYTES 4096
#define BUFFER_BYTES 65536

/* Like openat(), but follows no symbolic link, not even in a parent of @path. */
static int
open_below (int dir_fd, const char *path, int flags)
{
  const char *name;
  inf_autofd int parent = inf_tree_open_parent (dir_fd, path, 0, &name);

  if (parent < 0)
    return -1;
  return openat (parent, name, flags | O_NOFOLLOW | O_CLOEXEC, 0666);
}

/* Opens a regular file for reading. Any other file type, such as a link, counts as missing. */
int
inf_result_file_open (int dir_fd, const char *path, GError **error)
{
  /* O_NONBLOCK prevents a FIFO at this path from blocking the open. */
  inf_autofd int fd = open_below (dir_fd, path, O_RDONLY | O_NONBLOCK);
  struct stat status;

  if (fd >= 0 && fstat (fd, &status) == 0 && S_ISREG (status.st_mode))
    return g_steal_fd (&fd);
  if (fd >= 0)
    errno = ENOENT;
  inf_error_set_errno (error, inf_error_code_for_read (errno), "cannot open '%s'", path);
  return -1;
}

/* Returns: whether there is an entry of any kind at @path */
gboolean
inf_result_file_exists (int dir_fd, const char *path)
{
  struct stat info;

  inf_tree_stat (dir_fd, path, &info);
  return info.st_mode != 0;
}

/* Returns: (transfer full) (nullable): as for inf_disabled_link_read() */
char *
inf_result_file_read_disabled_link (int dir_fd, const char *path)
{
  const char *name;
  inf_autofd int parent = inf_tree_open_parent (dir_fd, path, 0, &name);

  return parent >= 0 ? inf_disabled_link_read (parent, name) : NULL;
}

/* @flags: as for unlinkat() */
gboolean
inf_result_file_unlink (int dir_fd, const char *path, int flags)
{
  const char *name;
  inf_autofd int parent = inf_tree_open_parent (dir_fd, path, 0, &name);

  if (parent < 0)
    return FALSE;
  return unlinkat (parent, name, flags) == 0;
}

/* Reads all of @fd to find its hash and size. */
gboolean
inf_result_file_hash (int fd, InfObject *ret_object, GError **error)
{
  return inf_sparse_copy (fd, -1, G_MAXUINT64, NULL, ret_object->id.bytes, &ret_object->size_bytes,
                          error);
}

/* Returns: the value that stands for the content of a link to @target. Its size is 0 */
InfObject
inf_result_file_hash_target (const char *target)
{
  InfObject object = { 0 };

  inf_sha256_of_data (target, strlen (target), object.id.bytes);
  return object;
}

static gboolean
fail_to_write (const char *path, GError **error)
{
  return inf_error_set_errno (error, inf_error_code_for_write (errno), "cannot write '%s'", path);
}

/* Opens the existing regular file @path with O_APPEND, and for reading. */
int
inf_result_file_open_to_append (int dir_fd, const char *path, GError **error)
{
  inf_autofd int fd = open_below (dir_fd, path, O_RDWR | O_APPEND | O_NOCTTY);
  struct stat info;

  if (fd >= 0 && fstat (fd, &info) == 0 && S_ISREG (info.st_mode))
    return g_steal_fd (&fd);
  if (fd >= 0)
    errno = ENOENT;
  fail_to_write (path, error);
  return -1;
}

/* Returns: (transfer full) (nullable): the content of @fd from @offset on. Nothing may truncate the
 *   file while that exists */
GBytes *
inf_result_file_map (int fd, guint64 offset, GError **error)
{
  g_autoptr (GMappedFile) mapping = g_mapped_file_new_from_fd (fd, FALSE, error);

  if (!mapping)
    return NULL;
  g_autoptr (GBytes) all = g_mapped_file_get_bytes (mapping);
  gsize size_bytes = g_bytes_get_size (all);
  gsize start = (gsize)MIN (offset, size_bytes);
  return g_bytes_new_from_bytes (all, start, size_bytes - start);
}

/* Returns: the hash and size of the first @size_bytes of @fd, followed by @rest (nullable) */
InfObject
inf_result_file_hash_start (int fd, guint64 size_bytes, GBytes *rest)
{
  g_autoptr (InfSha256) hash = inf_sha256_new ();
  guint8 buffer[BUFFER_BYTES];
  InfObject found = { 0 };

  while (found.size_bytes < size_bytes)
    {
      gsize wanted_bytes = MIN (size_bytes - found.size_bytes, sizeof buffer);
      gssize n = pread (fd, buffer, wanted_bytes, (off_t)found.size_bytes);

      if (n <= 0)
        break;
      inf_sha256_update (hash, buffer, (gsize)n);
      found.size_bytes += (guint64)n;
    }
  if (rest && g_bytes_get_size (rest) > 0)
    {
      inf_sha256_update (hash, g_bytes_get_data (rest, NULL), g_bytes_get_size (rest));
      found.size_bytes += g_bytes_get_size (rest);
    }
  inf_sha256_finish (hash, found.id.bytes);
  return found;
}

static gboolean
is_all_zeros (const char *data, gsize size_bytes)
{
  g_assert (size_bytes > 0);
  /* If each byte equals the next one, all equal the first. */
  return data[0] == 0 && memcmp (data, data + 1, size_bytes - 1) == 0;
}

/* Zeros become a hole, so that a sparse output cannot fill the disk. */
static gboolean
write_at_end (int fd, const char *data, gsize size_bytes, guint64 end)
{
  if (is_all_zeros (data, size_bytes))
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

  while ((n = pread (from_fd, buffer, sizeof buffer, (off_t)offset)) != 0)
    {
      if (n < 0 || !write_at_end (fd, buffer, (gsize)n, end))
        return fail_to_write (path, error);
      offset += (guint64)n;
      end += (guint64)n;
    }
  return TRUE;
}

/* Replaces a read-only file, which the store may share, with a writable copy. */
static gboolean
copy_in_place (int dir_fd, InfTreeEntry entry, guint64 size_bytes, GError **error)
{
  inf_autofd int fd = inf_result_file_open (dir_fd, entry.path, error);

  if (fd < 0)
    return FALSE;

  const InfTreeSource source = { .fd = fd, .verified_ctime_ns = inf_fd_get_ctime_ns (fd) };
  entry.object.size_bytes = size_bytes;
  return inf_tree_write (dir_fd, INF_TREE_RESULT, &entry, &source, error);
}

/* Opens the file of @entry for writing, and truncates it to the size of @entry.
 * Returns: the descriptor or -1. It is no error if the file is missing or shorter */
int
inf_result_file_truncate (int dir_fd, const InfTreeEntry *entry, GError **error)
{
  struct stat info;

  inf_tree_stat (dir_fd, entry->path, &info);
  if (!S_ISREG (info.st_mode) || (guint64)info.st_size < entry->object.size_bytes)
    return -1;

  gboolean may_be_shared = !(info.st_mode & S_IWUSR) || info.st_nlink > 1;
  if (may_be_shared && !copy_in_place (dir_fd, *entry, (guint64)info.st_size, error))
    return -1;

  inf_autofd int fd = open_below (dir_fd, entry->path, O_RDWR);
  if (fd < 0 || ftruncate (fd, (off_t)entry->object.size_bytes) != 0)
    {
      fail_to_write (entry->path, error);
      return -1;
    }
  return g_steal_fd (&fd);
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
  InfObject found = inf_result_file_hash_start (fd, start->size_bytes, NULL);

  return inf_object_equal (&found, start);
}

gboolean
inf_result_file_is_line_start (int fd, guint64 offset)
{
  char previous;

  if (offset == 0)
    return TRUE;
  if (pread (fd, &previous, 1, (off_t)offset - 1) != 1)
    return FALSE;
  return previous == '\n';
}

/* Returns whether @fd can be read, and has no NUL byte. */
static gboolean
scan_text (int fd, guint64 *ret_size_bytes)
{
  char buffer[BUFFER_BYTES];
  guint64 size_bytes = 0;
  gssize n;

  while ((n = pread (fd, buffer, sizeof buffer, (off_t)size_bytes)) != 0)
    {
      if (n < 0 || memchr (buffer, '\0', (gsize)n))
        return FALSE;
      size_bytes += (guint64)n;
    }
  *ret_size_bytes = size_bytes;
  return TRUE;
}

static InfGrowth
find_growth (int fd, const InfTreeEntry *input)
{
  guint64 input_bytes = input ? input->object.size_bytes : 0;
  guint64 size_bytes;

  if (!scan_text (fd, &size_bytes))
    return INF_GROWTH_NONE;
  if (input && !inf_result_file_starts_with (fd, &input->object))
    return INF_GROWTH_NONE;
  if (inf_result_file_is_line_start (fd, size_bytes)
      && inf_result_file_is_line_start (fd, input_bytes))
    return INF_GROWTH_LINES;
  return INF_GROWTH_TEXT;
}

/* Compares @fd, which may be -1, with a job's @input (nullable). */
InfOutputVersion
inf_result_file_examine (int fd, InfWriteMode mode, const InfTreeEntry *input)
{
  InfOutputVersion version = { .mode = mode, .growth = INF_GROWTH_NONE };
  /* A new file is read only if it was appended to. Otherwise its content decides nothing. */
  gboolean may_have_grown = input ? input->kind == INF_ENTRY_FILE : mode == INF_WRITE_APPENDED;

  if (fd >= 0 && may_have_grown)
    version.growth = find_growth (fd, input);
  return version;
}

/* Returns: whether both files begin with the same line */
gboolean
inf_result_file_repeats_header (int fd, int other_fd)
{
  char line[BUFFER_BYTES];
  char other[BUFFER_BYTES];
  gssize length = pread (fd, line, sizeof line, 0);

  if (length <= 0)
    return FALSE;
  const char *newline = memchr (line, '\n', (gsize)length);
  if (newline)
    length = newline + 1 - line;
  /* An empty line is no header. */
  if (length == 1)
    return FALSE;
  if (pread (other_fd, other, (gsize)length, 0) != length)
    return FALSE;
  return memcmp (line, other, (gsize)length) == 0;
}

/* Returns: the disk space for a copy of the file @fd; 0 if @fd is -1 */
guint64
inf_result_file_count_space (int fd)
{
  if (fd < 0)
    return 0;

  guint64 n_blocks = (inf_sparse_count_data (fd) + BLOCK_BYTES - 1) / BLOCK_BYTES;
  return n_blocks * BLOCK_BYTES;
}

/* Fails with #INF_ERROR_TOO_LARGE if the file system of @directory is known to lack space. */
gboolean
inf_result_file_check_space (const char *directory, guint64 needed_bytes, GError **error)
{
  struct statvfs disk;

  if (statvfs (directory, &disk) != 0 || disk.f_blocks == 0)
    return TRUE;
  guint64 free_bytes = (guint64)disk.f_bavail * disk.f_frsize;
  if (needed_bytes <= free_bytes)
    return TRUE;

  g_autofree char *needed = inf_quantity_format_size (needed_bytes);
  g_autofree char *available = inf_quantity_format_size (free_bytes);
  return inf_error_set (error, INF_ERROR_TOO_LARGE,
                        "not enough disk space: the files need %s, but only %s is free", needed,
                        available);
}

static InfResultCheck
check_directory (int dir_fd, const InfTreeEntry *entry)
{
  struct stat info;

  inf_tree_stat (dir_fd, entry->path, &info);
  return S_ISDIR (info.st_mode) ? INF_RESULT_VERIFIED : INF_RESULT_MISSING;
}

static InfResultCheck
check_link (int dir_fd, const InfTreeEntry *entry)
{
  char target[PATH_MAX] = "";
  const char *name;
  inf_autofd int parent = inf_tree_open_parent (dir_fd, entry->path, 0, &name);

  if (parent < 0)
    return INF_RESULT_MISSING;
  /* EINVAL means that something else than a link is there, which counts as a change. */
  if (readlinkat (parent, name, target, sizeof target - 1) < 0 && errno != EINVAL)
    return INF_RESULT_MISSING;

  g_autofree char *disabled = inf_disabled_link_decode (target);
  gboolean is_equal = g_str_equal (disabled ?: target, entry->target);
  return is_equal ? INF_RESULT_VERIFIED : INF_RESULT_CHANGED;
}

static InfResultCheck
check_content (int dir_fd, const InfTreeEntry *entry, InfCopy *copy)
{
  inf_autofd int fd = inf_result_file_open (dir_fd, entry->path, NULL);
  guint64 size_bytes = entry->object.size_bytes;
  InfObject found;

  if (fd < 0)
    return INF_RESULT_MISSING;
  if ((guint64)lseek (fd, 0, SEEK_END) != size_bytes)
    return INF_RESULT_CHANGED;
  inf_copy_expect (copy, size_bytes);
  if (!inf_sparse_copy (fd, -1, size_bytes, copy, found.id.bytes, &found.size_bytes, NULL))
    return INF_RESULT_CHANGED;
  return inf_object_equal (&found, &entry->object) ? INF_RESULT_VERIFIED : INF_RESULT_CHANGED;
}

/* Compares @entry with the file, link or directory at its path. A link may be disabled or working.
 * @copy (nullable) receives the progress. */
InfResultCheck
inf_result_file_check (int dir_fd, const InfTreeEntry *entry, InfCopy *copy)
{
  if (entry->kind == INF_ENTRY_DIRECTORY)
    return check_directory (dir_fd, entry);
  if (entry->kind == INF_ENTRY_LINK)
    return check_link (dir_fd, entry);
  return check_content (dir_fd, entry, copy);
}

/* Syncs the regular files among @outputs, which are under @dir_fd, to disk. */
gboolean
inf_result_file_sync (int dir_fd, InfTree *outputs, GError **error)
{
  if (outputs->len > MAX_SYNCED_ALONE)
    {
      if (syncfs (dir_fd) == 0)
        return TRUE;
      return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write the output files to disk");
    }
  for (guint i = 0; i < outputs->len; i++)
    {
      const InfTreeEntry *output = outputs->pdata[i];

      if (output->kind != INF_ENTRY_FILE)
        continue;
      inf_autofd int fd = inf_result_file_open (dir_fd, output->path, error);
      if (fd < 0)
        return FALSE;
      if (fsync (fd) != 0)
        return inf_error_set_errno (error, inf_error_code_for_read (errno), "cannot write '%s'",
                                    output->path);
    }
  return TRUE;
}

static gboolean
stat_regular_file (int parent_fd, const char *name, struct stat *ret_info)
{
  if (fstatat (parent_fd, name, ret_info, AT_SYMLINK_NOFOLLOW) != 0)
    return FALSE;
  return S_ISREG (ret_info->st_mode);
}

/* Gives the file @name in @from_fd the group and the read and write permissions of the one in
 * @to_fd, which it is about to replace. Does nothing unless both have the same owner. */
static gboolean
keep_permissions (int from_fd, int to_fd, const char *name)
{
  struct stat old, new;

  if (!stat_regular_file (to_fd, name, &old) || !stat_regular_file (from_fd, name, &new))
    return TRUE;
  if (old.st_uid != new.st_uid)
    return TRUE;

  mode_t mode = old.st_mode & 0666;
  /* The old group's permissions must not pass to another group. */
  if (old.st_gid != new.st_gid && fchownat (from_fd, name, (uid_t)-1, old.st_gid, 0) != 0)
    mode &= ~(mode_t)S_IRWXG;
  /* Each user who can read a program may execute it. */
  if (new.st_mode & S_IXUSR)
    mode |= (mode & 0444) >> 2;
  if (mode == (new.st_mode & 0777))
    return TRUE;
  return fchmodat (from_fd, name, mode, 0) == 0;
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

  if (from < 0 || to < 0 || !keep_permissions (from, to, base)
      || renameat (from, from_base, to, base) != 0)
    return inf_error_set_errno (error, inf_error_code_for_read (errno), "cannot write '%s'", path);
  return TRUE;
}

/* Replaces the disabled @link with a working one. A host chose its target, so only the user may ask
 * for this. */
gboolean
inf_result_file_enable_link (int dir_fd, const InfTreeEntry *link, GError **error)
{
  g_autofree char *unique = g_uuid_string_random ();
  g_autofree char *temporary = g_strconcat (INF_JOB_PATH_OWN_PREFIX, unique, NULL);
  const char *name;
  inf_autofd int parent = inf_tree_open_parent (dir_fd, link->path, 0, &name);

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
  if (!one || !other || one->kind != other->kind)
    return FALSE;
  return inf_object_equal (&one->object, &other->object)
         && g_strcmp0 (one->target, other->target) == 0;
}
