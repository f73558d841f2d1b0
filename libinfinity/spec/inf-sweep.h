#pragma once

#include <glib.h>

char **inf_sweep_list_names (char **sweep);
gboolean inf_sweep_check (char **sweep, GError **error);
gboolean inf_sweep_add_values (char **sweep, GPtrArray *values, GError **error);
char *inf_sweep_dup_value (char **sweep, guint index);
