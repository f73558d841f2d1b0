#include "grid/submit/job/inf-state-times.h"

void
inf_state_times_advance (InfStateTimes *state_times, InfJobState from, InfJobState to,
                         gint64 unix_us)
{
  if (from < INF_JOB_N_ACTIVE_STATES)
    state_times[from].ended_unix_us = unix_us;
  if (to < INF_JOB_N_ACTIVE_STATES)
    state_times[to] = (InfStateTimes){ .began_unix_us = unix_us };
}

/* See inf_job_shift_times(). */
void
inf_state_times_shift (InfStateTimes *state_times, gint64 jump_us)
{
  for (guint i = 0; i < INF_JOB_N_ACTIVE_STATES; i++)
    {
      if (state_times[i].began_unix_us != 0)
        state_times[i].began_unix_us += jump_us;
      if (state_times[i].ended_unix_us != 0)
        state_times[i].ended_unix_us += jump_us;
    }
}

/* Copies the times of the states that a run has entered to those of its job. */
void
inf_state_times_add_run (InfStateTimes *state_times, const InfStateTimes *run_times)
{
  for (InfJobState state = INF_JOB_LEASING; state <= INF_JOB_SETTLING; state++)
    if (run_times[state].began_unix_us != 0)
      state_times[state] = run_times[state];
}
