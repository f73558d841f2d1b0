#pragma once

#include <glib.h>

char *inf_text_make_safe (const char *text);
gsize inf_text_get_width (const char *text);
char *inf_text_fit (const char *text, gsize width);
void inf_text_append_wrapped (GString *out, const char *text, gsize indent, gsize max_width);
