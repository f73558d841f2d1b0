#pragma once

#include "libinfinity/views/inf-job-state.h"

/**
 * InfStateTimes:
 * @began_unix_us: when the state was last entered, or 0 if never
 * @ended_unix_us: when it was last left, or 0 if it has not been left yet
 */
typedef struct
{
  gint64 began_unix_us;
  gint64 ended_unix_us;
} InfStateTimes;

/* These functions take arrays with an element for each of the %INF_JOB_N_ACTIVE_STATES. */

void inf_state_times_advance (InfStateTimes *state_times, InfJobState from, InfJobState to,
                              gint64 unix_us);
void inf_state_times_shift (InfStateTimes *state_times, gint64 jump_us);
void inf_state_times_add_run (InfStateTimes *state_times, const InfStateTimes *run_times);
