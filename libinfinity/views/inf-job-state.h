#pragma once

#include <glib.h>

/**
 * InfJobState:
 *
 * The state of a job; see the diagram in grid/submit/job/inf-job.c.
 */
typedef enum
{
  INF_JOB_QUEUED,
  INF_JOB_PLANNING,
  INF_JOB_LEASING,
  INF_JOB_STAGING,
  INF_JOB_CHECKING,
  INF_JOB_LAUNCHING,
  INF_JOB_RUNNING,
  INF_JOB_COLLECTING,
  INF_JOB_SETTLING,
  INF_JOB_SAVING,
  INF_JOB_DONE,
  INF_JOB_FAILED,
  INF_JOB_CANCELLED,
} InfJobState;

#define INF_JOB_N_ACTIVE_STATES (INF_JOB_SAVING + 1)
#define INF_JOB_N_STATES (INF_JOB_CANCELLED + 1)

extern const char *const inf_job_state_names[]; /* ends with NULL */

const char *inf_job_state_to_text (InfJobState state);
const char *inf_state_get_label (const char *name);
