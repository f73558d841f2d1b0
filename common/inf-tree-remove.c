#include "common/inf-tree.h"

#include "common/inf-error.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#define MAX_DEPTH 64

/* The state of a recursive removal. A job's directories can be nested arbitrarily deep, and each
 * level needs an open descriptor. Directories deeper than MAX_DEPTH are therefore moved into the
 * top directory before they are removed. */
typedef struct
{
  int top_fd;
  guint n_moved;
} Removal;

static gboolean remove_entries (Removal *removal, int dir_fd, guint depth);

static gboolean
move_up (Removal *removal, int dir_fd, const char *name)
{
  for (;;)
    {
      g_autofree char *new_name = g_strdup_printf (".deep-%u", removal->n_moved++);
      if (renameat (dir_fd, name, removal->top_fd, new_name) == 0)
        return TRUE;
      if (errno != EEXIST && errno != ENOTEMPTY && errno != ENOTDIR)
        return FALSE;
    }
}

/* Removes @name recursively. Restores the permissions of directories, because a job may have
 * revoked them. A missing entry is not an error, because another thread may be removing files
 * too. */
static gboolean
remove_entry (Removal *removal, int dir_fd, const char *name, guint depth)
{
  if (unlinkat (dir_fd, name, 0) == 0 || errno == ENOENT)
    return TRUE;
  if (errno != EISDIR && errno != EPERM && errno != ENOTEMPTY)
    return FALSE;
  /* chmod fails on another user's directory, but removing the directory may still succeed. */
  if (fchmodat (dir_fd, name, 0700, AT_SYMLINK_NOFOLLOW) != 0 && errno == ENOENT)
    return TRUE;
  if (unlinkat (dir_fd, name, AT_REMOVEDIR) == 0 || errno == ENOENT)
    return TRUE;
  if (depth >= MAX_DEPTH)
    return move_up (removal, dir_fd, name);
  int fd = openat (dir_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  if (fd < 0)
    return errno == ENOENT;
  return remove_entries (removal, fd, depth + 1)
         && (unlinkat (dir_fd, name, AT_REMOVEDIR) == 0 || errno == ENOENT);
}

static gboolean
is_entry (const struct dirent *entry)
{
  return !g_str_equal (entry->d_name, ".") && !g_str_equal (entry->d_name, "..");
}

static gboolean
remove_entries (Removal *removal, int dir_fd, guint depth)
{
  DIR *stream = fdopendir (dir_fd);
  gboolean removed = TRUE;
  struct dirent *entry;

  if (!stream)
    {
      close (dir_fd);
      return FALSE;
    }
  while ((entry = readdir (stream)))
    if (is_entry (entry))
      removed = remove_entry (removal, dirfd (stream), entry->d_name, depth) && removed;
  closedir (stream);
  return removed;
}

static gboolean
remove_tree (const char *path)
{
  guint n_moved_before;
  Removal removal = { .top_fd = open (path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC) };

  if (removal.top_fd < 0)
    return errno == ENOENT;
  gboolean removed;
  do
    {
      n_moved_before = removal.n_moved;
      int fd = openat (removal.top_fd, ".", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
      removed = fd >= 0 ? remove_entries (&removal, fd, 0) : errno == ENOENT;
    }
  while (removed && removal.n_moved != n_moved_before);
  close (removal.top_fd);
  return removed && (rmdir (path) == 0 || errno == ENOENT);
}

/**
 * inf_tree_remove:
 * @path: a directory; it is not an error if it does not exist
 * @error: #INF_ERROR_FAILED if anything remains
 *
 * Removes a directory recursively, regardless of its depth and permissions. Never follows symbolic
 * links. Blocks.
 */
gboolean
inf_tree_remove (const char *path, GError **error)
{
  if (remove_tree (path))
    return TRUE;
  return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot remove '%s'", path);
}
