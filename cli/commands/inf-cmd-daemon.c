#include "cli/inf-adoption.h"
#include "cli/inf-command.h"
#include "cli/inf-handover.h"
#include "cli/inf-terminal.h"
#include "cli/inf-user-unit.h"
#include "common/inf-damaged-file.h"
#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-hint.h"
#include "common/inf-paths.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/client/inf-reply.h"

#include <errno.h>
#include <unistd.h>

#define SERVICE_START_TIMEOUT_S 60
#define POLL_US 50000

/* The variables that choose the state directory. */
static const char *const state_variables[] = { "INFINITY_HOME", "XDG_STATE_HOME", NULL };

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

  g_autoptr (InfStandbyView) standby = n_waiting ? inf_client_fetch_standby (jobs) : NULL;
  if (standby && standby->state == INF_STANDBY_READY)
    inf_terminal_message ("Your standby, %s, takes over.", standby->name);
  else if (standby && standby->state != INF_STANDBY_RETURNING && *standby->name)
    inf_terminal_message ("Your standby, %s, takes over the jobs that it has a copy of. The rest "
                          "will resume when infinityd starts again.",
                          standby->name);
  else if (n_waiting)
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

/* Returns: (transfer full): @text as one word in a unit file; see systemd.syntax(7) */
static char *
quote_for_systemd (const char *text)
{
  g_autofree char *escaped = g_strescape (text, NULL);
  GString *word = g_string_new (escaped);

  g_string_replace (word, "%", "%%", 0);
  return g_string_free (g_string_append_c (g_string_prepend_c (word, '"'), '"'), FALSE);
}

/* Returns: (transfer full): the value of ExecStart. systemd accepts special characters only in
 *   arguments, so a shell starts such a @path. Its status for a missing program is 127. */
static char *
format_exec_start (const char *path)
{
  g_autofree char *quoted = quote_for_systemd (path);

  if (!strpbrk (path, "'\"\\$*?[\t\n"))
    return g_steal_pointer (&quoted);
  g_autoptr (GString) word = g_string_new (quoted);
  g_string_replace (word, "$", "$$", 0);
  return g_strdup_printf ("/bin/sh -c 'exec \"$$0\"' %s\nRestartPreventExitStatus=127", word->str);
}

/* Returns: (transfer full): @text as one word, both in a shell script and in a crontab */
static char *
quote_for_cron (const char *text)
{
  g_autofree char *quoted = g_shell_quote (text);
  GString *word = g_string_new (quoted);

  g_string_replace (word, "%", "'\\%'", 0);
  return g_string_free (word, FALSE);
}

/* Returns: (transfer full) (nullable): the NAME=VALUE that has chosen the state directory */
static char *
find_state_assignment (void)
{
  for (const char *const *name = state_variables; *name; name++)
    if (g_getenv (*name) && *g_getenv (*name))
      {
        g_autofree char *path = g_canonicalize_filename (g_getenv (*name), NULL);
        return g_strconcat (*name, "=", path, NULL);
      }
  return NULL;
}

static char *
quote_program (const char *name, char *(*quote) (const char *))
{
  g_autofree char *found = inf_paths_helper (name);
  g_autofree char *path = inf_paths_unresolve (found);

  return quote (path);
}

static int
print_boot_command (void)
{
  g_autofree char *program = quote_program ("infinity", quote_for_cron);
  g_autofree char *assignment = find_state_assignment ();
  g_autofree char *quoted = assignment ? quote_for_cron (assignment) : NULL;

  inf_terminal_message ("Nothing was enabled, because this system does not use systemd. Run this "
                        "command as %s at boot, for example after '@reboot' in 'crontab -e':",
                        g_get_user_name ());
  g_autofree char *command = g_strjoin (" ", "env", quoted, NULL);
  g_autofree char *line = g_strdup_printf ("%s %s daemon start\n", command, program);
  inf_terminal_print (line);
  return INF_EXIT_FAILURE;
}

static gboolean
write_unit (const char *path, GError **error)
{
  g_autofree char *dir = g_path_get_dirname (path);
  g_autofree char *program = quote_program ("infinityd", format_exec_start);
  g_autofree char *assignment = find_state_assignment ();
  g_autofree char *quoted = assignment ? quote_for_systemd (assignment) : NULL;
  g_autofree char *start = g_strjoin ("\nEnvironment=", program, quoted, NULL);
  g_autoptr (GString) unit = g_string_new (INF_USER_UNIT);
  g_autofree char *existing = NULL;

  g_string_replace (unit, "@bindir@/infinityd", start, 1);
  if (g_file_get_contents (path, &existing, NULL, NULL) && !g_str_equal (existing, unit->str))
    return inf_error_set (error, INF_ERROR_EXISTS,
                          "'%s' has other settings, or starts another node; delete it and retry",
                          path);
  if (g_mkdir_with_parents (dir, 0700) < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", dir);
  return g_file_set_contents (path, unit->str, -1, error);
}

/* The tool prints its own errors, and may ask for a password. */
static gboolean
run_tool (const char *const *argv)
{
  g_autoptr (GSubprocess) tool = g_subprocess_newv (argv, G_SUBPROCESS_FLAGS_STDIN_INHERIT, NULL);

  return tool && g_subprocess_wait_check (tool, NULL, NULL);
}

static gboolean
has_lingering (void)
{
  g_autofree char *mark = g_build_filename ("/var/lib/systemd/linger", g_get_user_name (), NULL);

  return g_file_test (mark, G_FILE_TEST_EXISTS);
}

static gboolean
enable_user_unit (GError **error)
{
  g_autofree char *path
      = g_build_filename (g_get_user_config_dir (), "systemd/user/infinityd.service", NULL);
  g_autofree char *runtime_dir = g_strdup_printf ("/run/user/%u", (guint)getuid ());
  const char *user = g_get_user_name ();

  if (inf_paths_is_system_node ())
    return inf_error_set (
        error, INF_ERROR_INVALID,
        "this is the system service's node; run 'sudo systemctl enable --now infinity'");
  /* After su or sudo, this is unset, and only lingering starts the user's service manager. */
  g_setenv ("XDG_RUNTIME_DIR", runtime_dir, FALSE);
  gboolean lingers
      = has_lingering () || run_tool ((const char *[]){ "loginctl", "enable-linger", user, NULL });
  /* A running node may have jobs, so the service takes over only at the next boot. */
  g_autoptr (InfClient) running = inf_client_connect_running (INF_CLIENT_CONNECT_TIMEOUT_MS, NULL);
  if (!write_unit (path, error))
    return FALSE;
  /* With this file, `infinity-deploy --remove` disables the service on only one of the machines
   * that share a home directory. */
  g_autofree char *exclusion = g_strdup_printf ("%s.d/not-on-%s.conf", path, g_get_host_name ());
  if (unlink (exclusion) != 0 && errno != ENOENT)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot delete '%s'", exclusion);
  if (!run_tool ((const char *[]){ "systemctl", "--user", "--quiet", "--force", "enable", path,
                                   running ? NULL : "--now", NULL }))
    return inf_error_set (error, INF_ERROR_FAILED, "cannot enable '%s'; log in as %s and retry",
                          path, user);
  if (!lingers)
    return inf_error_set (
        error, INF_ERROR_DENIED,
        "the node will start at login, but not at boot; run 'sudo loginctl enable-linger %s'",
        user);
  return TRUE;
}

static int
run_enable (char **arguments, GError **error)
{
  if (!g_file_test ("/run/systemd/system", G_FILE_TEST_IS_DIR))
    return print_boot_command ();
  if (!enable_user_unit (error))
    return INF_EXIT_FAILURE;
  inf_terminal_message (
      "The node will start at boot. To undo this, run 'systemctl --user disable infinityd'.");
  return INF_EXIT_SUCCESS;
}

/* Returns whether the node of @client runs as the systemd user service. */
static gboolean
is_user_service (InfClient *client)
{
  GIOStream *stream = g_dbus_connection_get_stream (inf_client_get_connection (client));
  GSocket *socket = g_socket_connection_get_socket (G_SOCKET_CONNECTION (stream));
  g_autoptr (GCredentials) peer = g_socket_get_credentials (socket, NULL);
  g_autofree char *path
      = g_strdup_printf ("/proc/%d/cgroup", peer ? g_credentials_get_unix_pid (peer, NULL) : 0);
  g_autofree char *groups = NULL;

  g_file_get_contents (path, &groups, NULL, NULL);
  return groups && strstr (groups, "/infinityd.service");
}

/* If this fails, the caller starts the node as any command does. */
static void
restart_user_service (void)
{
  gint64 deadline_us = g_get_monotonic_time () + SERVICE_START_TIMEOUT_S * G_USEC_PER_SEC;

  if (!run_tool ((const char *[]){ "systemctl", "--user", "restart", "infinityd", NULL }))
    return;
  while (g_get_monotonic_time () < deadline_us)
    {
      g_autoptr (InfClient) client
          = inf_client_connect_running (INF_CLIENT_CONNECT_TIMEOUT_MS, NULL);

      if (client)
        return;
      g_usleep (POLL_US);
    }
}

/* Stops the node that this machine has had since its ID changed, unless that is in use. */
static gboolean
stop_unused_node (gboolean *ret_was_service, GError **error)
{
  g_autoptr (InfClient) client = NULL;
  g_autoptr (GVariant) active = NULL;

  /* Only a running node can say whether its grid has other members. */
  if (inf_adoption_is_wanted (NULL))
    {
      client = inf_client_connect_running (INF_CLIENT_CONNECT_TIMEOUT_MS, NULL);
      if (!client)
        return TRUE;
    }
  else
    client = inf_client_connect (error);
  InfDBusJobs1 *jobs = inf_client_get_jobs (client, error);
  if (!jobs)
    return FALSE;
  if (!inf_adoption_is_wanted (client))
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "this machine's node is already in a grid" INF_HINT
                          "run 'infinity grid leave' first");
  inf_dbus_jobs1_call_list_sync (jobs, "active", &active, NULL, NULL);
  if (active && g_variant_n_children (active) > 0)
    return inf_error_set (error, INF_ERROR_BUSY,
                          "this machine's node has active jobs" INF_HINT
                          "wait for them or cancel them; see 'infinity jobs'");
  *ret_was_service = is_user_service (client);
  return run_stop (NULL, error) == INF_EXIT_SUCCESS;
}

static int
run_adopt (char **arguments, GError **error)
{
  g_autofree char *replaced = NULL;
  gboolean was_service = FALSE;
  int lock_fd = inf_adoption_lock (arguments[0], error);

  if (lock_fd < 0)
    return INF_EXIT_FAILURE;
  gboolean is_adopted = stop_unused_node (&was_service, error)
                        && inf_adoption_link (arguments[0], &replaced, error);
  inf_fd_clear (&lock_fd);
  if (!is_adopted)
    return INF_EXIT_FAILURE;
  inf_terminal_message ("Adopted the state '%s'.", arguments[0]);
  if (replaced)
    inf_terminal_message ("The state that it replaces is now in '%s'.", replaced);
  if (was_service)
    restart_user_service ();
  /* The unit is in the home directory, but lingering was a setting of the previous image. */
  if (was_service && !has_lingering ())
    inf_terminal_message ("To keep the node running after logout, run 'infinity daemon enable'.");
  return run_start (NULL, error);
}

const InfCommand inf_commands_daemon[] = {
  { .name = "daemon start",
    .summary = "Start infinityd (other commands start it when needed)",
    .examples = "infinity daemon start",
    .run = run_start },
  { .name = "daemon stop",
    .summary = "Stop infinityd and the jobs that need it; a standby takes over the queue",
    .examples = "infinity daemon stop",
    .run = run_stop },
  { .name = "daemon enable",
    .summary = "Start infinityd at boot, with a systemd user service",
    .examples = "infinity daemon enable",
    .run = run_enable },
  { .name = "daemon adopt",
    .arguments = "STATE",
    .summary = "Use this machine's earlier state after its machine ID changed",
    .details = "In a home directory on a network file system, a new system image hides the node's "
               "state. 'infinity status' then names it. A state that is in use is refused. The "
               "node restarts, and its present state is moved aside, not deleted.",
    .examples = "infinity daemon adopt oak-5d41402a",
    .min_arguments = 1,
    .max_arguments = 1,
    .run = run_adopt },
  { NULL },
};
