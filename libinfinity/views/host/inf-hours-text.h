#pragma once

#include <glib.h>

GVariant *inf_hours_text_parse (const char *text, GError **error);
char *inf_hours_text_format (GVariant *hours);
