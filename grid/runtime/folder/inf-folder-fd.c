#include "grid/runtime/folder/inf-folder-fd.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Opens files whose names come from another host. A file is first resolved with O_PATH, without
 * following links, and then reopened through that descriptor. This way, the file cannot be
 * replaced between the two steps. */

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
 * @path: untrusted; it cannot escape from @dir_fd or pass through a symbolic link
 *
 * Returns: (transfer full): an O_PATH descriptor; if @path is a symbolic link, it refers to the
 *   link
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
 * @flags: as for open()
 *
 * Returns: (transfer full): a new open file description for @fd, or -EINVAL if it is not a regular
 *   file
 */
InfFolderFd
inf_folder_fd_reopen (int fd, int flags)
{
  struct stat info;

  if (fstat (fd, &info) < 0 || !S_ISREG (info.st_mode))
    return -EINVAL;
  return inf_folder_result (open (inf_folder_fd_path (fd).text, flags | O_CLOEXEC));
}

/* Returns a /proc path for system calls that do not accept an O_PATH descriptor. */
InfFolderFdPath
inf_folder_fd_path (int fd)
{
  InfFolderFdPath path;

  g_snprintf (path.text, sizeof path.text, "/proc/self/fd/%d", fd);
  return path;
}

/**
 * inf_folder_fd_stat:
 * @name: an entry in the directory @fd, or "" for @fd itself; links are not followed
 * @ret_info: (out): includes the birth time if the file system records it
 *
 * Returns: 0 or a negative errno
 */
int
inf_folder_fd_stat (int fd, const char *name, struct statx *ret_info)
{
  return inf_folder_result (statx (fd, name, AT_EMPTY_PATH | AT_SYMLINK_NOFOLLOW,
                                   STATX_BASIC_STATS | STATX_BTIME, ret_info));
}
