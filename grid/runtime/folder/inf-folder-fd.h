#pragma once

#include <errno.h>
#include <glib.h>
#include <sys/stat.h>

/* A file descriptor, or a negative errno. */
typedef int InfFolderFd;

typedef struct
{
  char text[32];
} InfFolderFdPath;

void inf_folder_fd_clear (InfFolderFd *fd);
InfFolderFd inf_folder_fd_dup (int fd);
InfFolderFd inf_folder_fd_find (int dir_fd, const char *path);
InfFolderFd inf_folder_fd_reopen (int fd, int flags);
InfFolderFdPath inf_folder_fd_path (int fd);
int inf_folder_fd_stat (int fd, const char *name, struct statx *ret_info);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfFolderFd, inf_folder_fd_clear)

/* Returns the result of a system call, or its negative errno. */
static inline int
inf_folder_result (gint64 returned)
{
  return returned < 0 ? -errno : (int)returned;
}
