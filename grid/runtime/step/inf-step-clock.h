#pragma once

#include <time.h>

long long inf_step_now_us (void);
long long inf_step_timespec_to_us (const struct timespec *time);
long long inf_step_clock_from_unix_us (long long unix_us);
void inf_step_set_timeout (unsigned timeout_s);
void inf_step_clear_timeout (void);
