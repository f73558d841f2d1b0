#include "libinfinity/views/inf-job-state.h"

const char *const inf_job_state_names[] = {
  "queued",     "planning", "leasing", "staging", "checking", "launching", "running",
  "collecting", "settling", "saving",  "done",    "failed",   "cancelled", NULL,
};

G_STATIC_ASSERT (G_N_ELEMENTS (inf_job_state_names) == INF_JOB_N_STATES + 1);

const char *
inf_job_state_to_text (InfJobState state)
{
  g_return_val_if_fail ((guint)state < INF_JOB_N_STATES, NULL);
  return inf_job_state_names[state];
}
