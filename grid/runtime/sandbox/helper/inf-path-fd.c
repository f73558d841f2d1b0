#include "grid/runtime/sandbox/helper/inf-path-fd.h"

#include "common/inf-dir.h"
#include "grid/runtime/folder/inf-placeholder.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

/**
 * inf_path_fd_open:
 * @path: relative to @dir_fd, even if it starts with a slash
 *
 * Returns: (transfer full): the file, or -1; errno is ELOOP if one of its parents is a link
 */
InfPathFd
inf_path_fd_open (InfPathFd dir_fd, const char *path)
{
  const struct open_how how = { .flags = O_PATH | O_NOFOLLOW | O_CLOEXEC,
                                .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS };

  path += strspn (path, "/");
  return (int)syscall (SYS_openat2, dir_fd, *path ? path : ".", &how, sizeof how);
}

static int
create_like (InfPathFd dir_fd, const char *name, InfPathFd model_fd)
{
  mode_t type = model_fd < 0 ? S_IFDIR : inf_path_fd_get_type (model_fd);

  if (type == S_IFDIR)
    return mkdirat (dir_fd, name, 0755);
  if (type != S_IFLNK)
    return mknodat (dir_fd, name, S_IFREG | 0644, 0);
  g_autofree char *target = inf_path_fd_read_link (model_fd);
  return target ? symlinkat (target, dir_fd, name) : -1;
}

/**
 * inf_path_fd_open_or_create:
 * @name: a single path component
 * @model_fd: the file that the placeholder stands for, or -1 for a directory
 *
 * Opens @name. If it does not exist, creates a placeholder for it (see inf-placeholder.h) and
 * preserves the modification time of @dir_fd.
 *
 * Returns: (transfer full): the file, which can have any type, or -1
 */
InfPathFd
inf_path_fd_open_or_create (InfPathFd dir_fd, const char *name, InfPathFd model_fd)
{
  struct timespec times[] = { { .tv_nsec = UTIME_OMIT }, { INF_PLACEHOLDER_MTIME_UNIX_S } };
  InfPathFd fd = inf_path_fd_open (dir_fd, name);
  struct stat parent;

  if (fd >= 0 || errno != ENOENT || fstat (dir_fd, &parent) < 0)
    return fd;
  if (create_like (dir_fd, name, model_fd) < 0)
    return errno == EEXIST ? inf_path_fd_open (dir_fd, name) : -1;
  if (utimensat (dir_fd, name, times, AT_SYMLINK_NOFOLLOW) < 0)
    return -1;
  /* This fails for the job's /tmp if root mounted it, but that time does not matter. */
  times[1] = parent.st_mtim;
  utimensat (dir_fd, ".", times, 0);
  return inf_path_fd_open (dir_fd, name);
}

/* Returns the S_IFMT bits of the file's mode, or 0 if @fd is -1. A file's type never changes, so
 * this sends no request to the shared folder's server. */
mode_t
inf_path_fd_get_type (InfPathFd fd)
{
  struct statx info;

  if (fd < 0 || statx (fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE, &info) < 0)
    return 0;
  return info.stx_mode & S_IFMT;
}

/* Returns a newly allocated copy of the link's target, or NULL with errno set. */
char *
inf_path_fd_read_link (InfPathFd fd)
{
  char target[PATH_MAX];
  gssize length = readlinkat (fd, "", target, sizeof target);

  return length < 0 ? NULL : g_strndup (target, (gsize)length);
}

/**
 * inf_path_fd_list:
 *
 * Returns: (transfer full) (nullable): the names in the directory, or %NULL; errno is E2BIG if
 *   there are more than @max_names
 */
char **
inf_path_fd_list (InfPathFd fd, guint max_names)
{
  g_autoptr (GStrvBuilder) names = g_strv_builder_new ();
  DIR *stream = inf_dir_open (fd, ".");
  const struct dirent *entry;
  guint n_names = 0;

  if (!stream)
    return NULL;
  for (; n_names <= max_names && (entry = inf_dir_read (stream)); n_names++)
    g_strv_builder_add (names, entry->d_name);
  int code = n_names > max_names ? E2BIG : errno;
  closedir (stream);
  errno = code;
  return code == 0 ? g_strv_builder_end (names) : NULL;
}
