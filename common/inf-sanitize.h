#pragma once

#include <glib.h>

char *inf_sanitize_line (const char *text, gssize size_bytes, gsize max_bytes);
char *inf_sanitize_path (const char *path);
