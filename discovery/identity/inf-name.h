#pragma once

#include <glib.h>

#define INF_NAME_MAX_BYTES 63

gboolean inf_name_is_valid (const char *name);
gboolean inf_name_check (const char *name, const char *kind, GError **error);
char *inf_name_fold (const char *name);
