#pragma once

#include <glib.h>

GBytes *inf_secret_file_load (const char *state_dir, const char *name, GError **error);
gboolean inf_secret_file_save (const char *state_dir, const char *name, GBytes *bytes,
                               GError **error);
