#pragma once

#include <glib.h>

/* The units that programs commonly print after a number. */

gboolean inf_unit_is_known (const char *unit);
char *inf_unit_convert (const char *number, const char *from, const char *to);
