#pragma once

#include <glib.h>

char *inf_text_file_decode (const char *data, gsize size_bytes, GError **error);
char *inf_text_file_read (const char *path, guint max_mib, GError **error);
char *inf_text_file_read_unchecked (const char *path, gsize *ret_size_bytes, GError **error);
