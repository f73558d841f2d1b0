#include "grid/folder/inf-folder-fd.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/syscall.h>
#include <unistd.h>

/* How a file is reached whose name came from another host: first found without opening it or
 * following a link, then opened through that descriptor. Nobody can swap it in between. */

void
inf_folder_fd_clear (InfFolderFd *fd)
{
  if (*fd >= 0)
    close (*fd);
  *fd = -EBADF;
}

InfFolderFd
inf_folder_fd_dup (int fd)
{
  return inf_folder_result (fcntl (fd, F_DUPFD_CLOEXEC, 0));
}

/**
 * inf_folder_fd_find:
 * @dir_fd: a directory
 * @path: from anyone; it can't leave the directory or lead through a link
 *
 * Returns: (transfer full): an O_PATH descriptor; of the link itself, where it is one
 */
InfFolderFd
inf_folder_fd_find (int dir_fd, const char *path)
{
  struct open_how how = { .flags = O_PATH | O_NOFOLLOW | O_CLOEXEC,
                          .resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS };

  return inf_folder_result (syscall (SYS_openat2, dir_fd, path, &how, sizeof how));
}

/**
 * inf_folder_fd_reopen:
 * @fd: any descriptor
 * @flags: as for open()
 *
 * Returns: (transfer full): a new open file; -EINVAL unless it is a regular one
 */
InfFolderFd
inf_folder_fd_reopen (int fd, int flags)
{
  struct stat info;

  if (fstat (fd, &info) < 0 || !S_ISREG (info.st_mode))
    return -EINVAL;
  return inf_folder_result (open (inf_folder_fd_path (fd).text, flags | O_CLOEXEC));
}

/* Returns: a path for calls that take no O_PATH descriptor */
InfFolderFdPath
inf_folder_fd_path (int fd)
{
  InfFolderFdPath path;

  g_snprintf (path.text, sizeof path.text, "/proc/self/fd/%d", fd);
  return path;
}

/**
 * inf_folder_fd_stat:
 * @fd: any descriptor
 * @name: an entry of it, or "" for itself; a link is not followed
 * @ret_info: (out): with the time of birth, where the file system keeps it
 *
 * Returns: 0, or a negative errno
 */
int
inf_folder_fd_stat (int fd, const char *name, struct statx *ret_info)
{
  return inf_folder_result (statx (fd, name, AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW,
                                   STATX_BASIC_STATS | STATX_BTIME, ret_info));
}
