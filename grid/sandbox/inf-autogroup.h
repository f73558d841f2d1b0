#pragma once

#include <glib.h>

/* The kernel allows one autogroup nice change per interval, across all users. */
#define INF_AUTOGROUP_RETRY_MS 100

gboolean inf_autogroup_set_nice (const char *pid, int nice);
gboolean inf_autogroup_lower_others (void);
