#include "libinfinity/inf-client.h"
#include "cli/inf-command.h"
#include "cli/inf-handover.h"
#include "cli/inf-terminal.h"
#include "common/inf-damaged-file.h"
#include "common/inf-error.h"
#include "common/inf-paths.h"
#include "libinfinity/inf-reply.h"

static int
run_start (char **arguments, GError **error)
{
  g_autoptr (InfClient) client = inf_client_connect (error);
  g_autofree char *state_dir = inf_paths_state_dir ();
  g_auto (GStrv) warnings = inf_damaged_file_list_warnings (state_dir);

  for (guint i = 0; warnings[i]; i++)
    inf_terminal_message ("Warning: %s", warnings[i]);
  return client ? INF_EXIT_SUCCESS : INF_EXIT_UNREACHABLE;
}

/* Prints which active jobs stop, which keep running, and how many will resume later. */
static void
print_active_jobs (InfClient *client)
{
  InfDBusJobs1 *jobs = inf_client_get_jobs (client, NULL);
  g_autoptr (GVariant) list = NULL;
  g_autoptr (GString) stopped = g_string_new (NULL), prepaid = g_string_new (NULL);
  guint n_waiting = 0;

  if (!jobs || !inf_dbus_jobs1_call_list_sync (jobs, "active", &list, NULL, NULL))
    return;
  for (gsize i = 0; i < g_variant_n_children (list); i++)
    {
      g_autoptr (GVariant) value = g_variant_get_child_value (list, i);
      g_autoptr (InfJobView) job = inf_reply_decode (&inf_job_view_type, value);

      if (job && job->state == INF_JOB_RUNNING && job->prepaid_us > 0)
        g_string_append_printf (prepaid, "%s%s", prepaid->len ? ", " : "", job->name);
      else if (job && (job->state == INF_JOB_LAUNCHING || job->state == INF_JOB_RUNNING))
        g_string_append_printf (stopped, "%s%s", stopped->len ? ", " : "", job->name);
      else
        n_waiting++;
    }
  if (stopped->len)
    inf_terminal_message ("Stopping running jobs: %s", stopped->str);
  if (prepaid->len)
    inf_terminal_message ("These jobs keep running on their hosts: %s", prepaid->str);
  if (n_waiting)
    inf_terminal_message ("%u job%s resume when infinityd starts again.", n_waiting,
                          n_waiting == 1 ? " will" : "s will");
}

static int
run_stop (char **arguments, GError **error)
{
  g_autoptr (GError) reason = NULL;
  g_autoptr (InfClient) client = inf_client_connect_running (INF_CLIENT_CONNECT_TIMEOUT_MS, error);
  InfDBusNode1 *node = client ? inf_client_get_node (client, error) : NULL;

  if (!node)
    return INF_EXIT_UNREACHABLE;
  print_active_jobs (client);
  /* infinityd may exit before its reply arrives, which is not an error. */
  if (!inf_dbus_node1_call_quit_sync (node, NULL, &reason)
      && !g_dbus_connection_is_closed (inf_client_get_connection (client))
      && g_dbus_error_is_remote_error (reason)
      && !g_error_matches (reason, G_DBUS_ERROR, G_DBUS_ERROR_NO_REPLY))
    {
      g_propagate_error (error, g_steal_pointer (&reason));
      return INF_EXIT_FAILURE;
    }
  return inf_handover_wait_for_exit (client, error) ? INF_EXIT_SUCCESS : INF_EXIT_FAILURE;
}

const InfCommand inf_commands_daemon[] = {
  { .name = "daemon start",
    .summary = "Start infinityd (other commands start it when needed)",
    .examples = "infinity daemon start",
    .run = run_start },
  { .name = "daemon stop",
    .summary = "Stop infinityd and the jobs that need it; queued jobs resume later",
    .examples = "infinity daemon stop",
    .run = run_stop },
  { NULL },
};
