#pragma once

#include <glib.h>

char *inf_limited_file_read (const char *path, guint max_mib, gsize *ret_size_bytes,
                             GError **error);
