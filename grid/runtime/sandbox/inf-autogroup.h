#pragma once

#include <glib.h>

/* The kernel allows only one change of an autogroup's nice value in this interval, across all
 * users. */
#define INF_AUTOGROUP_RETRY_MS 100

gboolean inf_autogroup_set_nice (const char *pid, int nice);
gboolean inf_autogroup_lower_others (void);
