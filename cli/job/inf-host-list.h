#pragma once

#include <glib.h>

char **inf_host_list_read_file (const char *path, GError **error);
char **inf_host_list_resolve (char **entries, guint n_nodes, guint n_ranks, GError **error);
