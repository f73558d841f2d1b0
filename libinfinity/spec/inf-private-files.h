#pragma once

#include <glib.h>

/* Files that are left out when a directory is sent to hosts, as an input or as software. */

gboolean inf_file_name_is_version_control (const char *name);
gboolean inf_file_name_is_private (const char *name);
gboolean inf_file_name_is_metadata (const char *name);
gboolean inf_file_is_login_token (const char *path);
gboolean inf_umask_is_strict (void);
gboolean inf_file_mode_is_private (guint mode, guint64 size_bytes);
gboolean inf_dir_is_node_state (const char *path);
