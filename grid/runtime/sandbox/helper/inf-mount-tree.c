#include "grid/runtime/sandbox/helper/inf-mount-tree.h"

#include "common/inf-error.h"
#include "grid/runtime/sandbox/helper/inf-path-fd.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mount.h>
#include <sys/stat.h>

/* A mount needs an existing mount point of the same type. How it gets one depends on its parent:
 *
 *   a writable directory    gets a placeholder
 *   a read-only directory   is split, unless it has the mount point: a tmpfs takes its place, and
 *                           each of its entries is mounted there separately
 *
 * Every step works on descriptors and single path components, so a link cannot redirect it. */

/* Bubblewrap needs quadratic time in the number of mounts. */
#define MAX_SPLIT_ENTRIES 4096
/* With these flags set, bubblewrap does not remount anything, which it would do by path. */
#define SAFE_ATTRIBUTES (MOUNT_ATTR_NOSUID | MOUNT_ATTR_NODEV)

typedef struct
{
  char *path;
  gboolean is_added; /* otherwise it is only the parent of added paths */
  InfMountAccess access;
  InfPathFd fd;
  GHashTable *children; /* name → Node */
} Node;

struct _InfMountTree
{
  Node *root;
  guint n_split_entries;
};

typedef enum
{
  PARENT_READ_ONLY,
  PARENT_WRITABLE,
  PARENT_SPLIT,
} ParentKind;

/* A directory of the result, which already exists. */
typedef struct
{
  ParentKind kind;
  InfPathFd fd;
  InfPathFd source_fd; /* the directory that it was split from, or -1 */
} Parent;

static void
node_free (gpointer data)
{
  Node *node = data;

  g_hash_table_unref (node->children);
  inf_fd_clear (&node->fd);
  g_free (node->path);
  g_free (node);
}

static Node *
node_new (const char *parent_path, const char *name)
{
  Node *node = g_new0 (Node, 1);

  node->path = g_build_filename (parent_path, name, NULL);
  node->fd = -1;
  node->children = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, node_free);
  return node;
}

/**
 * inf_mount_tree_new:
 * @base_fd: (transfer full): the directory that provides all other paths, read-only; -1 for none
 *
 * Returns: (transfer full): a tree without mounts
 */
InfMountTree *
inf_mount_tree_new (int base_fd)
{
  InfMountTree *tree = g_new0 (InfMountTree, 1);

  tree->root = node_new ("/", "");
  inf_mount_tree_add (tree, "/", INF_MOUNT_READ_ONLY, base_fd);
  return tree;
}

void
inf_mount_tree_free (InfMountTree *tree)
{
  node_free (tree->root);
  g_free (tree);
}

/**
 * inf_mount_tree_add:
 * @path: absolute, without "." and ".." components
 * @fd: (transfer full): a file, directory or link; -1 for an empty, read-only directory
 *
 * Shows @fd at @path, in place of anything that was added there before. The parents of @path become
 * directories, even if a read-only source has links or files there.
 */
void
inf_mount_tree_add (InfMountTree *tree, const char *path, InfMountAccess access, int fd)
{
  g_auto (GStrv) names = g_strsplit (path, "/", -1);
  Node *node = tree->root;

  for (char **name = names; *name; name++)
    {
      if (!**name)
        continue;
      if (!g_hash_table_contains (node->children, *name))
        g_hash_table_insert (node->children, g_strdup (*name), node_new (node->path, *name));
      node = g_hash_table_lookup (node->children, *name);
    }
  inf_fd_clear (&node->fd);
  node->is_added = TRUE;
  node->access = access;
  node->fd = fd;
}

/**
 * inf_mount_tree_find_writable:
 *
 * Returns: (transfer none) (nullable): the path of the innermost mount that is or contains @path,
 *   if that mount is writable
 */
const char *
inf_mount_tree_find_writable (InfMountTree *tree, const char *path)
{
  g_auto (GStrv) names = g_strsplit (path + 1, "/", -1);
  const Node *node = tree->root;
  const Node *found = node;

  for (char **name = names; *name && (node = g_hash_table_lookup (node->children, *name)); name++)
    if (node->is_added)
      found = node;
  return found->access == INF_MOUNT_WRITABLE ? found->path : NULL;
}

static gboolean
fail_to_mount (const Node *node, GError **error)
{
  if (errno == E2BIG)
    return inf_error_set (error, INF_ERROR_FAILED,
                          "cannot mount '%s': the directory has too many entries", node->path);
  return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot mount '%s'", node->path);
}

/* Returns the type of the mount point that @node needs. */
static mode_t
get_needed_type (const Node *node)
{
  mode_t type = node->fd < 0 ? S_IFDIR : inf_path_fd_get_type (node->fd);

  return type == S_IFDIR || type == S_IFLNK ? type : S_IFREG;
}

static gboolean
has_mount_points (InfPathFd dir_fd, const Node *node)
{
  GHashTableIter iter;
  gpointer name, child;

  g_hash_table_iter_init (&iter, node->children);
  while (g_hash_table_iter_next (&iter, &name, &child))
    {
      g_auto (InfPathFd) fd = inf_path_fd_open (dir_fd, name);
      mode_t type = get_needed_type (child);

      if (type == S_IFLNK || inf_path_fd_get_type (fd) != type)
        return FALSE;
    }
  return TRUE;
}

static InfPathFd
attach (InfPathFd mount_fd, InfPathFd point_fd)
{
  if (mount_fd >= 0
      && move_mount (mount_fd, "", point_fd, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH)
             < 0)
    inf_fd_clear (&mount_fd);
  return mount_fd;
}

/* Returns the root of the new mount. */
static InfPathFd
bind_mount (InfPathFd source_fd, InfMountAccess access, InfPathFd point_fd)
{
  struct mount_attr attributes
      = { .attr_set = SAFE_ATTRIBUTES | (access == INF_MOUNT_READ_ONLY ? MOUNT_ATTR_RDONLY : 0) };
  InfPathFd fd
      = open_tree (source_fd, "", AT_EMPTY_PATH | AT_RECURSIVE | OPEN_TREE_CLONE | O_CLOEXEC);

  if (fd >= 0
      && mount_setattr (fd, "", AT_EMPTY_PATH | AT_RECURSIVE, &attributes, sizeof attributes) < 0)
    inf_fd_clear (&fd);
  return attach (fd, point_fd);
}

/* Returns the root of the new mount. */
static InfPathFd
mount_tmpfs (InfPathFd point_fd)
{
  g_auto (InfPathFd) fd = fsopen ("tmpfs", FSOPEN_CLOEXEC);

  if (fd < 0 || fsconfig (fd, FSCONFIG_SET_STRING, "mode", "755", 0) < 0
      || fsconfig (fd, FSCONFIG_CMD_CREATE, NULL, NULL, 0) < 0)
    return -1;
  return attach (fsmount (fd, FSMOUNT_CLOEXEC, SAFE_ATTRIBUTES), point_fd);
}

static gboolean place_node (InfMountTree *self, const Parent *parent, const char *name,
                            const Node *node, GError **error);

static gboolean
place_children (InfMountTree *self, const Parent *parent, const Node *node, GError **error)
{
  GHashTableIter iter;
  gpointer name, child;

  g_hash_table_iter_init (&iter, node->children);
  while (g_hash_table_iter_next (&iter, &name, &child))
    if (!place_node (self, parent, name, child, error))
      return FALSE;
  return TRUE;
}

/* Shows the entry @name of a split directory's source. Special files are left out. */
static gboolean
copy_entry (const Parent *parent, const char *name)
{
  g_auto (InfPathFd) fd = inf_path_fd_open (parent->source_fd, name);
  mode_t type = inf_path_fd_get_type (fd);

  if (type != S_IFDIR && type != S_IFREG && type != S_IFLNK)
    return fd >= 0;
  g_auto (InfPathFd) point_fd = inf_path_fd_open_or_create (parent->fd, name, fd);
  if (point_fd < 0 || type == S_IFLNK)
    return point_fd >= 0;
  g_auto (InfPathFd) mount_fd = bind_mount (fd, INF_MOUNT_READ_ONLY, point_fd);
  return mount_fd >= 0;
}

/* Fills @dir_fd, an empty directory on one of our tmpfs mounts, with the children of @node and the
 * other entries of @source_fd, which may be -1. */
static gboolean
split (InfMountTree *self, InfPathFd dir_fd, InfPathFd source_fd, const Node *node, GError **error)
{
  const Parent parent = { PARENT_SPLIT, dir_fd, source_fd };
  g_auto (GStrv) names
      = source_fd < 0 ? g_new0 (char *, 1)
                      : inf_path_fd_list (source_fd, MAX_SPLIT_ENTRIES - self->n_split_entries);

  if (!names)
    return fail_to_mount (node, error);
  self->n_split_entries += g_strv_length (names);
  for (char **name = names; *name; name++)
    if (!g_hash_table_contains (node->children, *name) && !copy_entry (&parent, *name))
      return fail_to_mount (node, error);
  return place_children (self, &parent, node, error);
}

static gboolean
split_on_new_tmpfs (InfMountTree *self, InfPathFd point_fd, InfPathFd source_fd, const Node *node,
                    GError **error)
{
  struct mount_attr read_only = { .attr_set = MOUNT_ATTR_RDONLY };
  g_auto (InfPathFd) fd = mount_tmpfs (point_fd);

  if (fd < 0)
    return fail_to_mount (node, error);
  if (!split (self, fd, source_fd, node, error))
    return FALSE;
  /* A job could otherwise fill memory by writing there. */
  if (mount_setattr (fd, "", AT_EMPTY_PATH, &read_only, sizeof read_only) != 0)
    return fail_to_mount (node, error);
  return TRUE;
}

/* Shows @source_fd, which is -1 for an empty directory, and the children of @node at @point_fd. */
static gboolean
place_source (InfMountTree *self, const Parent *parent, InfPathFd point_fd, InfPathFd source_fd,
              const Node *node, GError **error)
{
  gboolean is_writable = node->access == INF_MOUNT_WRITABLE;

  if (!is_writable && (source_fd < 0 || !has_mount_points (source_fd, node)))
    return parent->kind == PARENT_SPLIT
               ? split (self, point_fd, source_fd, node, error)
               : split_on_new_tmpfs (self, point_fd, source_fd, node, error);
  g_auto (InfPathFd) fd = bind_mount (source_fd, node->access, point_fd);
  if (fd < 0)
    return fail_to_mount (node, error);
  const Parent mounted = { is_writable ? PARENT_WRITABLE : PARENT_READ_ONLY, fd, -1 };
  return place_children (self, &mounted, node, error);
}

static gboolean
place_node (InfMountTree *self, const Parent *parent, const char *name, const Node *node,
            GError **error)
{
  g_auto (InfPathFd) point_fd = inf_path_fd_open_or_create (parent->fd, name, node->fd);
  mode_t type = get_needed_type (node);

  if (point_fd < 0)
    return fail_to_mount (node, error);
  if (inf_path_fd_get_type (point_fd) != type
      || (type != S_IFDIR && g_hash_table_size (node->children) > 0))
    return inf_error_set (error, INF_ERROR_FAILED,
                          "cannot mount '%s': a file of another type is at that path", node->path);
  if (type == S_IFLNK)
    return TRUE;
  if (node->is_added)
    return place_source (self, parent, point_fd, node->fd, node, error);
  if (parent->kind == PARENT_SPLIT)
    {
      g_auto (InfPathFd) fd = inf_path_fd_open (parent->source_fd, name);
      return place_source (self, parent, point_fd, inf_path_fd_get_type (fd) == S_IFDIR ? fd : -1,
                           node, error);
    }
  if (parent->kind == PARENT_READ_ONLY && !has_mount_points (point_fd, node))
    return split_on_new_tmpfs (self, point_fd, point_fd, node, error);
  return place_children (self, &(Parent){ parent->kind, point_fd, -1 }, node, error);
}

/**
 * inf_mount_tree_mount:
 * @target: a trusted path of a directory
 * @error: names the path in the tree
 *
 * Mounts the tree, nosuid and nodev. Needs CAP_SYS_ADMIN. After a failure, some mounts remain.
 */
gboolean
inf_mount_tree_mount (InfMountTree *tree, const char *target, GError **error)
{
  g_auto (InfPathFd) fd = open (target, O_PATH | O_DIRECTORY | O_CLOEXEC);

  if (fd < 0)
    return fail_to_mount (tree->root, error);
  return split_on_new_tmpfs (tree, fd, tree->root->fd, tree->root, error);
}
