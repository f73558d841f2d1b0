#pragma once

#include <glib.h>

gboolean inf_meminfo_create (guint64 limit_bytes, GError **error);
void inf_meminfo_update (guint64 limit_bytes, guint64 used_bytes);
