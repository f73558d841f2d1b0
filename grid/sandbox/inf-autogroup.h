#pragma once

#include <glib.h>

/* How often the kernel lets the weight of a session be changed, by all users together. */
#define INF_AUTOGROUP_AGAIN_MS 100

gboolean inf_autogroup_set_nice (const char *pid, int nice);
gboolean inf_autogroup_lower_others (void);
