#pragma once

#include <glib.h>

char *inf_portable_find (const char *name);
char *inf_portable_find_bubblewrap (void);
char *inf_portable_find_builtin (const char *task);
void inf_portable_ensure_locale (void);
