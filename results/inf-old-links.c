#include "results/inf-old-links.h"

#include "common/inf-dir.h"
#include "common/inf-disabled-link.h"
#include "common/inf-fd.h"
#include "common/inf-tree-writer.h"

#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

/* Up to 0.11.0, the links in a result worked. They stay inside it, but not inside a part that the
 * user copies elsewhere. */

/* This file in the folder of the results says that none of them has a working link. */
#define MARKER ".links-disabled"

static gboolean
disable_link (int dir_fd, const char *name, const struct stat *info)
{
  g_autofree char *disabled = inf_disabled_link_read (dir_fd, name);
  char target[PATH_MAX] = "";

  if (disabled)
    return TRUE;
  if (readlinkat (dir_fd, name, target, sizeof target - 1) < 0)
    return FALSE;

  const InfTreeEntry link = { .path = name,
                              .target = target,
                              .kind = INF_ENTRY_LINK,
                              .mtime_unix_ns = inf_file_time_from_timespec (&info->st_mtim) };
  if (inf_tree_write (dir_fd, INF_TREE_RESULT, &link, NULL, NULL))
    return TRUE;
  /* The target may be too long. The manifest still has it. */
  return unlinkat (dir_fd, name, 0) == 0;
}

/* Returns whether no working link is left in the folder @name. */
static gboolean
disable_below (int parent_fd, const char *name)
{
  g_autoptr (DIR) dir = inf_dir_open (parent_fd, name);
  gboolean is_complete = TRUE;
  struct stat folder;

  if (!dir || fstat (dirfd (dir), &folder) != 0)
    return FALSE;
  for (const struct dirent *entry = inf_dir_read (dir); entry; entry = inf_dir_read (dir))
    {
      struct stat info;

      if (entry->d_type == DT_REG)
        continue;
      if (fstatat (dirfd (dir), entry->d_name, &info, AT_SYMLINK_NOFOLLOW) != 0)
        continue;
      if (S_ISDIR (info.st_mode))
        is_complete &= disable_below (dirfd (dir), entry->d_name);
      else if (S_ISLNK (info.st_mode))
        is_complete &= disable_link (dirfd (dir), entry->d_name, &info);
    }
  /* An export copies the times of the result's folders. */
  inf_file_time_set (dirfd (dir), ".", inf_file_time_from_timespec (&folder.st_mtim));
  return is_complete;
}

/* Disables the links in the results of earlier releases, unless that is done already. Blocks. A
 * failure is logged, and the next call tries again. */
void
inf_old_links_disable (const char *results_dir)
{
  inf_autofd int dir_fd = open (results_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

  if (dir_fd < 0 || inf_dir_has_entry (results_dir, MARKER))
    return;
  if (!disable_below (dir_fd, ".") || mknodat (dir_fd, MARKER, S_IFREG | 0600, 0) != 0)
    g_message ("cannot disable all symbolic links in '%s'; check its permissions", results_dir);
}
