#pragma once

#include <glib.h>

gboolean inf_login_start_is_enabled (void);
gboolean inf_login_start_set (gboolean is_on, GError **error);
