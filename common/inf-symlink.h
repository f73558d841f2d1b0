#pragma once

#include <glib.h>
#include <sys/types.h>

/**
 * InfReadLinkFunc:
 * @path: an absolute, canonical path whose parents are not links
 * @is_parent: whether a slash follows it, so that it must be a directory
 *
 * Returns: (transfer none) (nullable): the target, or %NULL if @path is not a link
 */
typedef const char *(*InfReadLinkFunc) (const char *path, gboolean is_parent, gpointer user_data);

gboolean inf_symlink_is_users (uid_t owner);
char *inf_symlink_resolve (const char *path, InfReadLinkFunc read_link, gpointer user_data,
                           gboolean *ret_is_loop);
