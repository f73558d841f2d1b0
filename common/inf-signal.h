#pragma once

#include <glib.h>

gboolean inf_signal_is_ignored (int number);
guint inf_signal_add_unless_ignored (int number, GSourceFunc func, gpointer user_data);
