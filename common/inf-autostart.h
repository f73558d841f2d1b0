#pragma once

#include <glib.h>

/**
 * InfAutostartConnect:
 *
 * Makes one connection attempt.
 *
 * Returns: (transfer full) (nullable): the connection, of a type that the caller chooses
 */
typedef gpointer (*InfAutostartConnect) (gpointer user_data, GError **error);

gboolean inf_autostart_is_wanted (void);
void inf_autostart_set_wanted (const char *state_dir, gboolean is_wanted);
gpointer inf_autostart (InfAutostartConnect connect, gpointer user_data, GError **error);
