#pragma once

#include <stdbool.h>

/* The CPU time for the whole life of a relay's two processes. */
#define INF_RELAY_LAUNCHER_CPU_S 2
#define INF_RELAY_RANK_CPU_S 4

#define INF_RELAY_MAX_FILES 64

bool inf_relay_limits_apply (unsigned cpu_s);
