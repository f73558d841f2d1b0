#include "grid/runtime/step/inf-step-clock.h"

#include <time.h>

/* Returns the monotonic time. */
long long
inf_step_now_us (void)
{
  struct timespec now;

  clock_gettime (CLOCK_MONOTONIC, &now);
  return now.tv_sec * 1000000LL + now.tv_nsec / 1000;
}
