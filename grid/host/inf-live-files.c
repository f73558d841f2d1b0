#include "grid/host/inf-live-files.h"

#include "common/inf-error.h"
#include "grid/job/inf-job-name.h"
#include "grid/lease/inf-lease-control.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Reads the files of a running job; nothing is hashed, copied or changed. The kernel keeps every
 * access inside the directory, even if the job swaps a file for a link. */

/* An answer has 4 MiB. */
#define MAX_LIST_BYTES (2 * 1024 * 1024)

static int
open_below (int dir_fd, const char *path, int flags)
{
  const struct open_how how = {
    .flags = (guint64)(O_RDONLY | O_CLOEXEC | O_NONBLOCK | flags),
    .resolve = RESOLVE_BENEATH | RESOLVE_NO_MAGICLINKS,
  };

  return (int)syscall (SYS_openat2, dir_fd, path, &how, sizeof how);
}

static int
open_top (const char *job_path, GError **error)
{
  int fd = open (job_path, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);

  if (fd < 0)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_NOT_FOUND, "the job has no files here");
  return fd;
}

/* @fd: taken */
static void
list_directory (InfFileList *files, int fd, const char *prefix, gsize *room_bytes)
{
  DIR *stream = fdopendir (fd);
  struct dirent *entry;

  if (!stream)
    {
      close (fd);
      return;
    }
  while ((entry = readdir (stream)))
    {
      g_autofree char *path
          = *prefix ? g_strconcat (prefix, "/", entry->d_name, NULL) : g_strdup (entry->d_name);
      gsize size = strlen (path) + 64;
      struct stat info;

      if (g_str_equal (entry->d_name, ".") || g_str_equal (entry->d_name, "..")
          || fstatat (dirfd (stream), entry->d_name, &info, AT_SYMLINK_NOFOLLOW) != 0)
        continue;
      if (!inf_job_path_is_safe (path) || size > *room_bytes)
        inf_file_list_add_missing (files, path, INF_MISSING_MANY);
      else if (S_ISDIR (info.st_mode))
        {
          int below = openat (dirfd (stream), entry->d_name,
                              O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
          if (below >= 0)
            list_directory (files, below, path, room_bytes);
        }
      else if (S_ISREG (info.st_mode))
        {
          inf_file_list_add (files, path, INF_LISTED_FILE)->object.size_bytes
              = (guint64)info.st_size;
          *room_bytes -= size;
        }
    }
  closedir (stream);
}

/**
 * inf_live_files_list:
 * @job_path: a job's directory
 * @error: #INF_ERROR_NOT_FOUND
 *
 * Returns: (transfer full) (nullable): its regular files, as an encoded #InfFileList without
 * hashes; as many as an answer has room for
 */
GBytes *
inf_live_files_list (const char *job_path, GError **error)
{
  g_autoptr (InfFileList) files = inf_file_list_new ();
  gsize room_bytes = MAX_LIST_BYTES;
  int fd = open_top (job_path, error);

  if (fd < 0)
    return NULL;
  list_directory (files, fd, "", &room_bytes);
  return inf_file_list_encode (files);
}

/**
 * inf_live_files_read:
 * @job_path: a job's directory
 * @path: a file in it
 * @offset: where to begin
 * @error: #INF_ERROR_NOT_FOUND, #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): %INF_LEASE_LOOK_MAX_BYTES at most; none at its end
 */
GBytes *
inf_live_files_read (const char *job_path, const char *path, guint64 offset, GError **error)
{
  g_autofree char *data = g_malloc (INF_LEASE_LOOK_MAX_BYTES);
  int dir_fd = open_top (job_path, error);
  struct stat info;

  if (dir_fd < 0)
    return NULL;
  int fd = open_below (dir_fd, path, 0);
  gboolean is_file = fd >= 0 && fstat (fd, &info) == 0 && S_ISREG (info.st_mode);
  gssize n = is_file ? pread (fd, data, INF_LEASE_LOOK_MAX_BYTES, (off_t)offset) : 0;

  close (dir_fd);
  if (fd >= 0)
    close (fd);
  if (is_file && n >= 0)
    return g_bytes_new (data, (gsize)n);
  g_set_error (error, INF_ERROR, is_file ? INF_ERROR_FAILED : INF_ERROR_NOT_FOUND,
               is_file ? "“%s” can't be read" : "the job has no file “%s”", path);
  return NULL;
}
