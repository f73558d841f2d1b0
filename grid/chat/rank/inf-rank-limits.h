#pragma once

#include <stdbool.h>

/* The CPU time for the whole life of a rank and its launcher. */
#define INF_RANK_LAUNCHER_CPU_S 2
#define INF_RANK_CPU_S 4

#define INF_RANK_MAX_FILES 64

bool inf_rank_limits_apply (unsigned cpu_s);
