#pragma once

#include <glib.h>

GPtrArray *inf_row_file_parse (const char *name, const char *text, const char *const *words,
                               GError **error);
