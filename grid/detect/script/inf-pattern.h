#pragma once

#include <glib.h>

/* Regular expressions that are compiled only once. Each @pattern must be a string literal, and
 * @text need not be UTF-8. */

GRegex *inf_pattern_get (const char *pattern);
bool inf_pattern_matches (const char *pattern, const char *text);
