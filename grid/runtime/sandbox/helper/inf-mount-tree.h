#pragma once

#include <gio/gio.h>

typedef enum
{
  INF_MOUNT_READ_ONLY,
  INF_MOUNT_WRITABLE,
} InfMountAccess;

/**
 * InfMountTree:
 *
 * A list of files and directories to show at given paths, on top of a base directory. All sources
 * may be hostile and may change at any time: no symbolic link in them is ever followed.
 */
typedef struct _InfMountTree InfMountTree;

InfMountTree *inf_mount_tree_new (int base_fd);
void inf_mount_tree_free (InfMountTree *tree);

void inf_mount_tree_add (InfMountTree *tree, const char *path, InfMountAccess access, int fd);
const char *inf_mount_tree_find_writable (InfMountTree *tree, const char *path);
gboolean inf_mount_tree_mount (InfMountTree *tree, const char *target, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfMountTree, inf_mount_tree_free)
