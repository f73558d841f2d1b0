#pragma once

#include <glib.h>

gboolean inf_tree_remove (const char *path, GError **error);
