#pragma once

#include <glib.h>

gboolean inf_activation_is_known_variable (const char *entry);
char **inf_activation_select (const char *const *environment, GError **error);
char *inf_activation_find_program (const char *name, const char *search_path, GError **error);
