#pragma once

#include "common/inf-copy.h"
#include "common/inf-tree.h"

#include <sys/stat.h>

/* Creates and opens the entries of an untrusted tree below the directory @top_fd. No function here
 * follows a symbolic link. Paths are relative to @top_fd, even if they start with "/". */

/**
 * InfTreeUse:
 * @INF_TREE_WRITABLE: a new tree that a job may change. Links must stay inside it
 * @INF_TREE_READ_ONLY: a new tree that is mounted read-only. Links may point anywhere, and only
 *   files get their modification times
 * @INF_TREE_RESULT: a directory of the user. Content is verified, existing files are replaced
 *   atomically, and modes follow the umask. Every link is disabled; see inf-disabled-link.h
 */
typedef enum
{
  INF_TREE_WRITABLE,
  INF_TREE_READ_ONLY,
  INF_TREE_RESULT,
} InfTreeUse;

/**
 * InfTreeSource:
 * @fd: the file to reflink or copy; may be -1 for an empty file
 * @copy: (nullable): receives the progress
 * @verified_ctime_ns: the ctime at which @fd was known to have the right content; 0 if unknown
 * @path: (nullable): a file to use instead of @fd. It is moved into a writable tree. A read-only
 *   tree gets a hard link, so the file must already have the entry's mode and time
 * @appears_complete: whether even a new file of a result gets its name only once it is written
 *
 * The content of a regular file.
 */
typedef struct
{
  int fd;
  InfCopy *copy;
  gint64 verified_ctime_ns;
  const char *path;
  gboolean appears_complete;
} InfTreeSource;

gboolean inf_tree_write (int top_fd, InfTreeUse use, const InfTreeEntry *entry,
                         const InfTreeSource *source, GError **error);
void inf_tree_set_directory_time (int top_fd, const char *path, gint64 mtime_unix_ns);

int inf_tree_open_parent (int top_fd, const char *path, mode_t make_mode, const char **ret_name);
gboolean inf_tree_stat (int top_fd, const char *path, struct stat *ret_status);

gboolean inf_link_stays_inside (const char *path, const char *target);
gboolean inf_path_remove_extended_attributes (const char *path);
gint64 inf_fd_get_ctime_ns (int fd);
