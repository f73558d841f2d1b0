#pragma once

#include <glib.h>

gboolean inf_input_overlay_mount (const char *job_dir, char **layers, GError **error);
