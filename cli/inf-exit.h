#pragma once

#include <glib.h>

/**
 * InfExit:
 *
 * The exit statuses of `infinity`; infinity(1) documents them. A command that ends with the status
 * of a program gives only the last ones for itself.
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
  INF_EXIT_TIME_LIMIT = 124,
  INF_EXIT_BESIDE_PROGRAM = 125,
  INF_EXIT_NOT_EXECUTABLE = 126,
  INF_EXIT_NO_PROGRAM = 127,
  INF_EXIT_INTERRUPTED = 130,
} InfExit;

/* Errors whose code is the #InfExit that they lead to. */
#define INF_EXIT_ERROR (inf_exit_error_quark ())
GQuark inf_exit_error_quark (void);

InfExit inf_exit_from_error (const GError *error);
InfExit inf_exit_beside_program (InfExit status);
int inf_exit_from_job (GVariant *job);
