#include "results/inf-local-file.h"

#include "common/inf-error.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <signal.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

#define BUFFER_BYTES 65536
/* A kill or a power failure cuts a write short only at a multiple of this in the file. */
#define SECTOR_BYTES 512

/* The kernel refuses a read lease on a file that is open for writing. NFS and SMB also refuse it
 * for other reasons. SIGURG is ignored by default. */
static gboolean
may_have_writer (int fd)
{
  if (fcntl (fd, F_SETSIG, SIGURG) != 0)
    return FALSE;
  if (fcntl (fd, F_SETLEASE, F_RDLCK) != 0)
    return errno == EAGAIN;
  fcntl (fd, F_SETLEASE, F_UNLCK);
  return FALSE;
}

static gboolean
is_on_file_server (int fd)
{
  struct statfs info;

  if (fstatfs (fd, &info) != 0)
    return FALSE;
  return (guint32)info.f_type == NFS_SUPER_MAGIC || (guint32)info.f_type == SMB2_SUPER_MAGIC;
}

/* Returns how the descriptor @number of the process @pid writes to @file. */
static InfWriter
examine_descriptor (const char *pid, const char *number, const struct stat *file)
{
  static const char key[] = "\nflags:";
  g_autofree char *link = g_build_filename ("/proc", pid, "fd", number, NULL);
  g_autofree char *text = NULL;
  struct statx info;

  /* The descriptor may be on a file server that does not respond. */
  if (statx (AT_FDCWD, link, AT_STATX_DONT_SYNC, STATX_INO, &info) != 0)
    return INF_WRITER_NONE;
  if (info.stx_ino != file->st_ino
      || makedev (info.stx_dev_major, info.stx_dev_minor) != file->st_dev)
    return INF_WRITER_NONE;

  g_autofree char *path = g_build_filename ("/proc", pid, "fdinfo", number, NULL);
  g_file_get_contents (path, &text, NULL, NULL);
  const char *line = text ? strstr (text, key) : NULL;
  guint64 flags = line ? g_ascii_strtoull (line + strlen (key), NULL, 8) : O_RDONLY;
  if ((flags & O_ACCMODE) == O_RDONLY)
    return INF_WRITER_NONE;
  return flags & O_APPEND ? INF_WRITER_APPENDING : INF_WRITER_OTHER;
}

static InfWriter
examine_process (const char *pid, const struct stat *file)
{
  g_autofree char *folder = g_build_filename ("/proc", pid, "fd", NULL);
  g_autoptr (GDir) descriptors = g_dir_open (folder, 0, NULL);
  InfWriter found = INF_WRITER_NONE;
  const char *number;

  while (descriptors && (number = g_dir_read_name (descriptors)))
    {
      InfWriter writer = examine_descriptor (pid, number, file);

      found = MAX (found, writer);
    }
  return found;
}

/* @fd: a regular file that is open for reading
 * Returns: how programs have it open for writing. One that is not visible counts as appending,
 *   or as none on a file server */
InfWriter
inf_local_file_find_writer (int fd)
{
  struct stat file;
  const char *name;

  if (!may_have_writer (fd) || fstat (fd, &file) != 0)
    return INF_WRITER_NONE;

  InfWriter found = is_on_file_server (fd) ? INF_WRITER_NONE : INF_WRITER_APPENDING;
  g_autoptr (GDir) processes = g_dir_open ("/proc", 0, NULL);
  while (processes && found != INF_WRITER_OTHER && (name = g_dir_read_name (processes)))
    {
      InfWriter writer = g_ascii_isdigit (*name) ? examine_process (name, &file) : INF_WRITER_NONE;

      found = MAX (found, writer);
    }
  return found;
}

/* Removes the last @size_bytes that were written to @fd, unless another program has added more. */
static void
undo_write (int fd, gsize size_bytes)
{
  off_t end = lseek (fd, 0, SEEK_CUR);
  struct stat info;

  if (fstat (fd, &info) != 0 || info.st_size != end)
    return;
  if (ftruncate (fd, end - (off_t)size_bytes) != 0)
    g_debug ("cannot remove incomplete lines: %s", g_strerror (errno));
}

/**
 * inf_local_file_append:
 * @fd: open with O_APPEND
 * @path: for the error message
 *
 * Appends @lines with one write, so that those of other programs land before or after them.
 */
gboolean
inf_local_file_append (int fd, GBytes *lines, const char *path, GError **error)
{
  gsize size_bytes;
  const char *data = g_bytes_get_data (lines, &size_bytes);
  off_t start = 0;

  /* A write is short only if the disk is full, or if it exceeds 2 GiB. */
  for (gsize done_bytes = 0; done_bytes < size_bytes;)
    {
      gssize n = write (fd, data + done_bytes, size_bytes - done_bytes);

      if (n < 0 && errno == EINTR)
        continue;
      if (n < 0)
        {
          inf_error_set_errno (error, inf_error_code_for_write (errno), "cannot write '%s'", path);
          if (done_bytes > 0 && lseek (fd, 0, SEEK_CUR) == start + (off_t)done_bytes)
            undo_write (fd, done_bytes);
          return FALSE;
        }
      if (done_bytes == 0)
        start = lseek (fd, 0, SEEK_CUR) - n;
      done_bytes += (gsize)n;
    }
  return TRUE;
}

/* Returns: how many bytes at the start of @data the file @fd has between @start and @end */
static gsize
count_equal (int fd, guint64 start, guint64 end, const char *data, gsize size_bytes)
{
  char buffer[4096];
  gsize wanted_bytes = (gsize)MIN (size_bytes, end - start);
  gsize n_equal = 0;

  while (n_equal < wanted_bytes)
    {
      gssize n = pread (fd, buffer, MIN (sizeof buffer, wanted_bytes - n_equal),
                        (off_t)(start + n_equal));

      if (n <= 0)
        break;
      for (gssize i = 0; i < n; i++, n_equal++)
        if (buffer[i] != data[n_equal])
          return n_equal;
    }
  return n_equal;
}

/* Returns: how much of @lines a write at @start has left, as for inf_local_file_count_appended() */
static gsize
count_written_at (int fd, guint64 start, guint64 end, GBytes *lines)
{
  gsize size_bytes;
  const char *data = g_bytes_get_data (lines, &size_bytes);
  gsize n_equal = count_equal (fd, start, end, data, size_bytes);

  if (n_equal == size_bytes)
    return n_equal;
  if (start % SECTOR_BYTES + n_equal < SECTOR_BYTES)
    return 0;
  if (start + n_equal == (guint64)lseek (fd, 0, SEEK_END))
    return n_equal;
  /* Another program has continued the incomplete line, so all of that is still to be written. */
  const char *newline = memrchr (data, '\n', n_equal);
  return newline ? (gsize)(newline + 1 - data) : 0;
}

/**
 * inf_local_file_count_appended:
 * @start: the size of the file before the write. Other programs may have added lines after that
 * @end: where to stop searching; may exceed the size of the file
 *
 * Returns: how many bytes of @lines an interrupted inf_local_file_append() has written to @fd
 */
gsize
inf_local_file_count_appended (int fd, guint64 start, guint64 end, GBytes *lines)
{
  char buffer[BUFFER_BYTES];
  gboolean is_line_start = TRUE;
  guint64 offset = start;
  gssize n;

  while (offset < end
         && (n = pread (fd, buffer, MIN (sizeof buffer, end - offset), (off_t)offset)) > 0)
    for (gssize i = 0; i < n; i++, offset++)
      {
        gsize written_bytes = is_line_start ? count_written_at (fd, offset, end, lines) : 0;

        if (written_bytes > 0)
          return written_bytes;
        is_line_start = buffer[i] == '\n';
      }
  return 0;
}
