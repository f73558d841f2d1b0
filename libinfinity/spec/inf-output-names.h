#pragma once

#include <glib.h>

/* Returns: whether the destination has an entry at @path, or gets one */
typedef gboolean (*InfHasPathFunc) (const char *path, gconstpointer user_data);

gboolean inf_output_path_is_refused (const char *path);
gboolean inf_output_path_changes_folder_kind (const char *path);
gboolean inf_output_path_is_in_repository (const char *path, InfHasPathFunc has_path,
                                           gconstpointer user_data);
