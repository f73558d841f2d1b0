#pragma once

#include <glib.h>

/* The upgrade rules that databases and other state files share. */

gboolean inf_state_file_check_version (const char *name, int version, int supported,
                                       GError **error);
char *inf_state_file_prepare_backup (const char *state_dir, const char *name, int version,
                                     GError **error);
gboolean inf_state_file_rename (const char *from, const char *to, GError **error);
gboolean inf_state_file_back_up (const char *state_dir, const char *name, int version,
                                 GBytes *contents, GError **error);
gboolean inf_state_file_write (const char *path, GBytes *contents, GError **error);
