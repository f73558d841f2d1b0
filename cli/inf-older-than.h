#pragma once

#include <glib.h>

/* The option `--older-than`, which commands that remove things accept instead of names. */
extern const GOptionEntry inf_older_than_options[];

gboolean inf_older_than_parse (char **names, gint64 *ret_before_unix_us, GError **error);
