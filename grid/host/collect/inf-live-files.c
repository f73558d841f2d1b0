#include "grid/host/collect/inf-live-files.h"

#include "common/inf-dir.h"
#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "grid/lease/inf-lease-control.h"
#include "grid/runtime/folder/inf-placeholder.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"
#include "libinfinity/views/inf-live-list.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Reads the files of a running job; nothing is hashed, copied or changed. The kernel keeps every
 * access inside the directory, even if the job swaps a file for a link. */

static int
open_below (int dir_fd, const char *path, int flags)
{
  const struct open_how how = {
    .flags = (guint64)(O_RDONLY | O_CLOEXEC | O_NONBLOCK | flags),
    .resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS,
  };

  return (int)syscall (SYS_openat2, dir_fd, path, &how, sizeof how);
}

static int
open_top (const char *folder, GError **error)
{
  int fd = open (folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC | O_NOFOLLOW);

  if (fd < 0)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_NOT_FOUND,
                         "the job has no files on this host");
  return fd;
}

/* Lists the directory @name, which is at @prefix in the sandbox. */
static void
list_directory (InfFileList *files, const char *working_dir, int parent_fd, const char *name,
                const char *prefix, gsize *space_bytes)
{
  g_autoptr (DIR) stream = inf_dir_open (parent_fd, name);

  for (const struct dirent *entry; (entry = inf_dir_read (stream));)
    {
      g_autofree char *place = g_strconcat (prefix, "/", entry->d_name, NULL);
      g_autofree char *path = inf_job_path_from_absolute (working_dir, place);
      gsize size = strlen (path) + INF_LIVE_LIST_ENTRY_BYTES;
      struct stat info;

      if (fstatat (dirfd (stream), entry->d_name, &info, AT_SYMLINK_NOFOLLOW) != 0)
        continue;
      if ((*path ? !inf_job_path_is_safe (path) : !S_ISDIR (info.st_mode)) || size > *space_bytes)
        inf_file_list_add_missing (files, path, INF_MISSING_MANY);
      else if (S_ISDIR (info.st_mode))
        list_directory (files, working_dir, dirfd (stream), entry->d_name, place, space_bytes);
      else if (S_ISREG (info.st_mode) && !inf_is_placeholder (&info))
        {
          InfTreeEntry *file = inf_file_list_add (files, path, INF_ENTRY_FILE);

          file->object.size_bytes = (guint64)info.st_size;
          file->mtime_unix_ns = inf_file_time_from_timespec (&info.st_mtim);
          *space_bytes -= size;
        }
    }
}

/**
 * inf_live_files_list:
 * @error: #INF_ERROR_NOT_FOUND
 *
 * Returns: (transfer full) (nullable): as many regular files as fit in a reply, as an encoded
 *   #InfFileList without hashes
 */
GBytes *
inf_live_files_list (const char *folder, const char *working_dir, GError **error)
{
  g_autoptr (InfFileList) files = inf_file_list_new ();
  gsize space_bytes = INF_LIVE_LIST_MAX_BYTES;
  inf_autofd int fd = open_top (folder, error);

  if (fd < 0)
    return NULL;
  list_directory (files, working_dir, fd, ".", "", &space_bytes);
  return inf_file_list_encode (files);
}

/**
 * inf_live_files_read:
 * @path: a job path
 * @error: #INF_ERROR_NOT_FOUND, #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): up to %INF_LEASE_BROWSE_MAX_BYTES; empty at the end of the
 *   file
 */
GBytes *
inf_live_files_read (const char *folder, const char *working_dir, const char *path, guint64 offset,
                     GError **error)
{
  g_autofree char *data = g_malloc (INF_LEASE_BROWSE_MAX_BYTES);
  inf_autofd int dir_fd = open_top (folder, error);
  struct stat info;

  if (dir_fd < 0)
    return NULL;
  g_autofree char *place = inf_job_path_to_absolute (working_dir, path);
  inf_autofd int fd = open_below (dir_fd, place, 0);
  gboolean is_file = fd >= 0 && fstat (fd, &info) == 0 && S_ISREG (info.st_mode);
  gssize n = is_file ? pread (fd, data, INF_LEASE_BROWSE_MAX_BYTES, (off_t)offset) : 0;

  if (is_file && n >= 0)
    return g_bytes_new (data, (gsize)n);
  g_set_error (error, INF_ERROR, is_file ? INF_ERROR_FAILED : INF_ERROR_NOT_FOUND,
               is_file ? "cannot read '%s'" : "the job has no file '%s'", path);
  return NULL;
}
