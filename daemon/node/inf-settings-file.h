#pragma once

#include "libinfinity/views/host/inf-settings.h"

/* Stores the owner's settings as `settings.ini` in the state directory. */

gboolean inf_settings_load (InfSettings *settings, const char *state_dir, GError **error);
gboolean inf_settings_save (const InfSettings *settings, const char *state_dir, GError **error);
