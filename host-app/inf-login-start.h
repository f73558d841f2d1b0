#pragma once

#include <glib.h>

gboolean inf_login_start_is_on (void);
gboolean inf_login_start_set (gboolean is_on, GError **error);
