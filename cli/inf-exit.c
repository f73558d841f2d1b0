#include "cli/inf-exit.h"

#include "common/inf-error.h"

#include <gio/gio.h>

G_DEFINE_QUARK (inf_exit_error, inf_exit_error)

static InfExit
from_code (InfError code)
{
  switch (code)
    {
    case INF_ERROR_UNREACHABLE:
      return INF_EXIT_UNREACHABLE;
    case INF_ERROR_NO_HOSTS:
    case INF_ERROR_NO_CREDITS:
      return INF_EXIT_NOT_ENOUGH;
    case INF_ERROR_BAD_DATA:
      return INF_EXIT_BAD_DATA;
    case INF_ERROR_CANCELLED:
      return INF_EXIT_INTERRUPTED;
    default:
      return INF_EXIT_FAILURE;
    }
}

static gboolean
is_connection_lost (const GError *error)
{
  return g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CLOSED)
         || g_error_matches (error, G_IO_ERROR, G_IO_ERROR_BROKEN_PIPE)
         || g_error_matches (error, G_IO_ERROR, G_IO_ERROR_TIMED_OUT)
         || g_error_matches (error, G_DBUS_ERROR, G_DBUS_ERROR_NO_REPLY)
         || g_error_matches (error, G_DBUS_ERROR, G_DBUS_ERROR_TIMED_OUT)
         || g_error_matches (error, G_DBUS_ERROR, G_DBUS_ERROR_TIMEOUT)
         || g_error_matches (error, G_DBUS_ERROR, G_DBUS_ERROR_DISCONNECTED);
}

/**
 * inf_exit_from_error:
 *
 * Returns: the exit status for a command that failed with @error
 */
InfExit
inf_exit_from_error (const GError *error)
{
  if (error->domain == INF_ERROR)
    return from_code (error->code);
  if (error->domain == G_OPTION_ERROR)
    return INF_EXIT_USAGE;
  if (error->domain == INF_EXIT_ERROR)
    return error->code;
  if (error->domain == G_FILE_ERROR)
    return INF_EXIT_IO;
  if (is_connection_lost (error))
    return INF_EXIT_UNREACHABLE;
  return INF_EXIT_FAILURE;
}

/**
 * inf_exit_avoid_program_range:
 *
 * Maps Infinity's own exit @status to 124 or above, so that scripts can tell it from the exit
 * status of the user's program.
 */
InfExit
inf_exit_avoid_program_range (InfExit status)
{
  switch (status)
    {
    case INF_EXIT_SUCCESS:
    case INF_EXIT_NOT_EXECUTABLE:
    case INF_EXIT_NO_PROGRAM:
    case INF_EXIT_INTERRUPTED:
      return status;
    default:
      return INF_EXIT_INFINITY_FAILED;
    }
}

/**
 * inf_exit_from_job:
 *
 * Returns: the exit status of a command that waited for @job. If the program ended the job, this is
 *   the program's status, or 128 plus the signal number as in a shell
 */
int
inf_exit_from_job (const InfJobView *job)
{
  if (job->state == INF_JOB_DONE)
    return job->delivery == INF_DELIVERY_INCOMPLETE ? INF_EXIT_INFINITY_FAILED : INF_EXIT_SUCCESS;
  return inf_job_exit_from_cause (job->cause);
}
