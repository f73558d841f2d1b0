#pragma once

#include "libinfinity/views/inf-cause.h"

/* The exit statuses of a job that are not its program's own. */
enum
{
  INF_JOB_EXIT_TASKS_FAILED = 123, /* as for xargs */
  INF_JOB_EXIT_TIME_LIMIT = 124,
  INF_JOB_EXIT_INFINITY_FAILED = 125,
  INF_JOB_EXIT_NOT_EXECUTABLE = 126,
};

int inf_job_exit_from_cause (const InfCause *cause);
