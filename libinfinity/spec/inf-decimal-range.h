#pragma once

#include <glib.h>

gboolean inf_decimal_range_is_meant (const char *text);
guint inf_decimal_range_expand (const char *text, GPtrArray *values, guint max_values,
                                GError **error);
