#pragma once

#include "libinfinity/views/inf-job-exit.h"
#include "libinfinity/views/inf-job-view.h"

/**
 * InfExit:
 *
 * The exit statuses of `infinity`, documented in infinity(1). A command that passes on a program's
 * exit status uses only 124 and above for its own failures.
 */
typedef enum
{
  INF_EXIT_SUCCESS = 0,
  INF_EXIT_FAILURE = 1,
  INF_EXIT_USAGE = 2,
  INF_EXIT_UNREACHABLE = 3,
  INF_EXIT_NOT_ENOUGH = 5,
  INF_EXIT_BAD_DATA = 65,
  INF_EXIT_IO = 74,
  INF_EXIT_TASKS_FAILED = INF_JOB_EXIT_TASKS_FAILED,
  INF_EXIT_TIME_LIMIT = INF_JOB_EXIT_TIME_LIMIT,
  INF_EXIT_INFINITY_FAILED = INF_JOB_EXIT_INFINITY_FAILED,
  INF_EXIT_NOT_EXECUTABLE = INF_JOB_EXIT_NOT_EXECUTABLE,
  INF_EXIT_NO_PROGRAM = 127,
  INF_EXIT_INTERRUPTED = 130,
} InfExit;

/* The code of an error in this domain is the #InfExit to exit with. */
#define INF_EXIT_ERROR (inf_exit_error_quark ())
GQuark inf_exit_error_quark (void);

InfExit inf_exit_from_error (const GError *error);
InfExit inf_exit_avoid_program_range (InfExit status);
int inf_exit_from_job (const InfJobView *job);
