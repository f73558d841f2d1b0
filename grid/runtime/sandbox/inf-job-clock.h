#pragma once

#include <stdint.h>

/* The read-only file with the #InfJobClock inside the sandbox. */
#define INF_JOB_CLOCK_PATH "/infinity/clock"

/* A monotonic clock that stands still while the job is frozen. A positive value is the time at
 * which it stands, in microseconds. Any other is what to add to CLOCK_MONOTONIC. The helper sets
 * it before any process continues, so none sees the time that has passed. */
typedef _Atomic int64_t InfJobClock;
