#include "cli/inf-exit.h"

#include "common/inf-error.h"

#include <gio/gio.h>

static void
test_errors (void)
{
  const struct
  {
    GQuark domain;
    int code;
    InfExit status;
  } cases[] = { { INF_ERROR, INF_ERROR_FAILED, INF_EXIT_FAILURE },
                { INF_ERROR, INF_ERROR_NOT_FOUND, INF_EXIT_FAILURE },
                { INF_ERROR, INF_ERROR_UNREACHABLE, INF_EXIT_UNREACHABLE },
                { INF_ERROR, INF_ERROR_NO_HOSTS, INF_EXIT_NOT_ENOUGH },
                { INF_ERROR, INF_ERROR_NO_CREDITS, INF_EXIT_NOT_ENOUGH },
                { INF_ERROR, INF_ERROR_BAD_DATA, INF_EXIT_BAD_DATA },
                { INF_ERROR, INF_ERROR_CANCELLED, INF_EXIT_INTERRUPTED },
                { G_OPTION_ERROR, G_OPTION_ERROR_UNKNOWN_OPTION, INF_EXIT_USAGE },
                { G_FILE_ERROR, G_FILE_ERROR_NOENT, INF_EXIT_IO },
                { G_IO_ERROR, G_IO_ERROR_CLOSED, INF_EXIT_UNREACHABLE },
                { G_DBUS_ERROR, G_DBUS_ERROR_NO_REPLY, INF_EXIT_UNREACHABLE },
                { G_DBUS_ERROR, G_DBUS_ERROR_UNKNOWN_METHOD, INF_EXIT_FAILURE } };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (GError) error = g_error_new_literal (cases[i].domain, cases[i].code, "x");
      g_assert_cmpint (inf_exit_from_error (error), ==, cases[i].status);
    }
}

static void
test_jobs (void)
{
  const struct
  {
    const char *job;
    int status;
  } cases[] = {
    { "{'state': <'done'>, 'exit-status': <0>}", 0 },
    { "{'state': <'failed'>, 'cause': <{'code': <'exited'>, 'status': <3>}>}", 3 },
    { "{'state': <'failed'>, 'cause': <{'code': <'killed'>, 'signal': <11>}>}", 139 },
    { "{'state': <'failed'>, 'exit-status': <1>, 'cause': <{'code': <'host-died'>}>}", 125 },
    { "{'state': <'failed'>, 'exit-status': <-1>, 'failure': <'NoHosts'>}", 125 },
    { "{'state': <'failed'>, 'failure': <'org.infinitygrid.Error.NoCredits'>}", 125 },
    { "{'state': <'failed'>, 'exit-status': <-1>, 'failure': <'Refused'>}", 125 },
    { "{'state': <'failed'>, 'failure': <'Unreachable'>}", 125 },
    { "{'state': <'cancelled'>, 'exit-status': <65>}", 125 },
    { "@a{sv} {}", 125 },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (InfJobView) job
          = inf_record_from_variant (&inf_job_view_type, g_variant_new_parsed (cases[i].job), NULL);
      g_assert_cmpint (inf_exit_from_job (job), ==, cases[i].status);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/exit/errors", test_errors);
  g_test_add_func ("/exit/jobs", test_jobs);
  return g_test_run ();
}
