#pragma once

#include <glib.h>

/* Files that are left out when a directory is sent to hosts, as an input or as software. */

gboolean inf_file_name_is_version_control (const char *name);
gboolean inf_file_name_is_never_sent (const char *name);
gboolean inf_file_name_is_metadata (const char *name);
gboolean inf_file_is_login_token (const char *path);
gboolean inf_umask_is_strict (void);
gboolean inf_file_mode_is_private (guint mode);
gboolean inf_file_name_suggests_secret (const char *name);
gboolean inf_umask_hides_file (gboolean is_strict, const char *path);
gboolean inf_path_is_private (const char *top, const char *path, gboolean ignores_modes);
gboolean inf_dir_is_node_state (const char *path);
