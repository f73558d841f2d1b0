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
 * @error: why a command did not succeed
 *
 * Returns: the exit status that tells a script as much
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
 * inf_exit_beside_program:
 * @status: why a command did not succeed
 *
 * Returns: the same for a command whose status is a program's otherwise
 */
InfExit
inf_exit_beside_program (InfExit status)
{
  switch (status)
    {
    case INF_EXIT_SUCCESS:
    case INF_EXIT_NOT_EXECUTABLE:
    case INF_EXIT_NO_PROGRAM:
    case INF_EXIT_INTERRUPTED:
      return status;
    default:
      return INF_EXIT_BESIDE_PROGRAM;
    }
}

/* A script that goes on to use the outputs must know. */
static gboolean
lacks_outputs (GVariant *job)
{
  const char *to = "", *copied_to = "";
  gboolean has_lost_outputs = FALSE;

  g_variant_lookup (job, "lost-outputs", "b", &has_lost_outputs);
  g_variant_lookup (job, "to", "&s", &to);
  g_variant_lookup (job, "copied-to", "&s", &copied_to);
  return has_lost_outputs || (*to && !*copied_to);
}

/**
 * inf_exit_from_job:
 * @job: a job, as org.infinitygrid.Jobs1 describes it
 *
 * Returns: the exit status of a command that waited for @job: the program's if that decided how the
 * job ended, with 128 and the signal's number for one that a signal ended, as a shell has it
 */
int
inf_exit_from_job (GVariant *job)
{
  const char *state = "", *code = "";
  g_autoptr (GVariant) cause = NULL;
  gint32 number;

  g_variant_lookup (job, "state", "&s", &state);
  g_variant_lookup (job, "cause", "@a{sv}", &cause);

  if (g_str_equal (state, "done"))
    return lacks_outputs (job) ? INF_EXIT_BESIDE_PROGRAM : INF_EXIT_SUCCESS;
  if (cause && g_variant_lookup (cause, "status", "i", &number))
    return number;
  if (cause && g_variant_lookup (cause, "signal", "i", &number))
    return 128 + number;
  if (cause)
    g_variant_lookup (cause, "code", "&s", &code);
  if (g_str_equal (code, "unfit-program"))
    return INF_EXIT_NOT_EXECUTABLE;
  if (g_str_equal (code, "time-limit"))
    return INF_EXIT_TIME_LIMIT;
  return INF_EXIT_BESIDE_PROGRAM;
}
