#pragma once

#include <glib.h>

char *inf_base32_encode (const guint8 *data, gsize size_bytes);
guint8 *inf_base32_decode (const char *text, gsize *ret_size_bytes);
gboolean inf_base32_is_abbreviation (const char *text, const char *encoded);
