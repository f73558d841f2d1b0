#pragma once

#include "common/inf-fd.h"

#include <sys/types.h>

/* An O_PATH descriptor for a file in an untrusted tree, or -1 with errno set. A descriptor for a
 * symbolic link refers to the link itself. */
typedef int InfPathFd;

InfPathFd inf_path_fd_open (InfPathFd dir_fd, const char *path);
InfPathFd inf_path_fd_open_or_create (InfPathFd dir_fd, const char *name, InfPathFd model_fd);

mode_t inf_path_fd_get_type (InfPathFd fd);
char *inf_path_fd_read_link (InfPathFd fd);
char **inf_path_fd_list (InfPathFd fd, guint max_names);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfPathFd, inf_fd_clear)
