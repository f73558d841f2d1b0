#include "libinfinity/views/inf-job-exit.h"

/* Returns: the exit status of a job that has failed or was cancelled for @cause (nullable) */
int
inf_job_exit_from_cause (const InfCause *cause)
{
  switch (cause ? cause->code : INF_CAUSE_NONE)
    {
    case INF_CAUSE_EXITED:
    case INF_CAUSE_BAD_DATA:
    case INF_CAUSE_IO_ERROR:
    case INF_CAUSE_STEP_FAILED:
      return cause->status;
    case INF_CAUSE_KILLED:
      return 128 + cause->signal;
    case INF_CAUSE_INCOMPATIBLE_PROGRAM:
      return INF_JOB_EXIT_NOT_EXECUTABLE;
    case INF_CAUSE_TASKS_FAILED:
    case INF_CAUSE_TOO_MANY_FAILS:
    case INF_CAUSE_FIRST_TASKS_FAILED:
      return INF_JOB_EXIT_TASKS_FAILED;
    case INF_CAUSE_TIME_LIMIT:
      return INF_JOB_EXIT_TIME_LIMIT;
    default:
      return INF_JOB_EXIT_INFINITY_FAILED;
    }
}
