#pragma once

#include <glib.h>

/* The most names that a list in a message has. */
#define INF_DISPLAY_MAX_NAMES 3

char *inf_display_names (const char *const *names, guint64 n_names);
char *inf_display_strv (char **names);
char *inf_display_path (const char *path);
char *inf_display_paths (const char *const *paths, guint64 n_paths);
