#include "tests/lab/inf-lab-private.h"

#include "common/inf-error.h"
#include "tests/lab/inf-lab-dirs.h"
#include "tests/lab/inf-lab-display.h"
#include "tests/lab/inf-lab-message.h"
#include "tests/lab/inf-lab-names.h"
#include "tests/lab/inf-lab-programs.h"
#include "tests/lab/inf-lab.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#define REQUEST_TIMEOUT_MS 60000
/* Stopping deletes the files of all hosts, which can be slow. */
#define STOP_TIMEOUT_MS 600000
#define START_TIMEOUT_MS 120000
#define LOG_EXCERPT_BYTES 8192

static InfLab *
lab_new (const char *name, guint n_hosts)
{
  InfLab *lab = g_new0 (InfLab, 1);

  lab->name = g_strdup (name);
  lab->dir = inf_lab_dirs_lab (name);
  lab->n_hosts = n_hosts;
  lab->owner_fd = -1;
  lab->hosts = g_new0 (char *, n_hosts + 1);
  for (guint i = 0; i < n_hosts; i++)
    lab->hosts[i] = inf_lab_names_host (i + 1);
  return lab;
}

/* Returns a name that is unique within this process and across processes. */
static char *
unique_name (void)
{
  static int count;

  return g_strdup_printf ("run-%d-%d", (int)getpid (), g_atomic_int_add (&count, 1) + 1);
}

static gboolean
check_config (const InfLabConfig *config, GError **error)
{
  if (config->n_hosts < 1 || config->n_hosts > INF_LAB_MAX_HOSTS)
    return inf_error_set (error, INF_ERROR_INVALID, "a lab must have 1 to %d hosts, not %u",
                          INF_LAB_MAX_HOSTS, config->n_hosts);
  for (guint i = 0; config->outside && config->outside[i]; i++)
    if (!inf_lab_names_is_outside (config->outside[i]))
      return inf_error_set (error, INF_ERROR_INVALID,
                            "invalid outside host '%s': expected NAME=ADDRESS with an IPv4 address",
                            config->outside[i]);
  if (!config->name || inf_lab_names_is_valid_lab (config->name))
    return TRUE;
  return inf_error_set (error, INF_ERROR_INVALID,
                        "invalid lab name '%s': use 1 to 32 letters, digits, '-' or '_'",
                        config->name);
}

/* Returns: (transfer full) (nullable): the supervisor's reply, unless it reports an error */
static InfLabReply *
receive_reply (int fd, int timeout_ms, const char *error_prefix, GError **error)
{
  g_autoptr (InfLabReply) reply
      = inf_lab_message_receive (fd, &inf_lab_reply_type, timeout_ms, error);

  if (reply && !reply->problem)
    return g_steal_pointer (&reply);
  if (reply)
    g_set_error_literal (error, INF_ERROR, reply->value, reply->problem);
  else
    g_prefix_error (error, "%s", error_prefix);
  return NULL;
}

/* Returns the paths that must stay visible in the hosts: the build tree, the source tree of a test,
 * the working directory, the display, and @more. */
static char **
shared_paths (const char *const *more)
{
  GPtrArray *paths = g_ptr_array_new ();
  const char *tests = g_getenv ("G_TEST_SRCDIR");

  g_ptr_array_add (paths, inf_lab_programs_find_build_tree ());
  if (tests && g_path_is_absolute (tests))
    g_ptr_array_add (paths, g_canonicalize_filename ("..", tests));
  g_ptr_array_add (paths, g_get_current_dir ());
  inf_lab_display_add_sockets (paths);
  for (guint i = 0; more && more[i]; i++)
    g_ptr_array_add (paths, g_canonicalize_filename (more[i], NULL));
  g_ptr_array_add (paths, NULL);
  return (char **)g_ptr_array_free (paths, FALSE);
}

static gboolean
spawn (char **argv, int socket_fd, gboolean keep, GPid *ret_pid, GError **error)
{
  g_auto (GStrv) env = inf_lab_programs_add_admin_path (g_get_environ ());
  const int target_fd = 3;

  return g_spawn_async_with_pipes_and_fds (
      "/", (const char *const *)argv, (const char *const *)env,
      G_SPAWN_STDOUT_TO_DEV_NULL | (keep ? G_SPAWN_STDERR_TO_DEV_NULL : G_SPAWN_DO_NOT_REAP_CHILD),
      NULL, NULL, -1, -1, -1, &socket_fd, &target_fd, 1, keep ? NULL : ret_pid, NULL, NULL, NULL,
      error);
}

/**
 * launch_supervisor:
 * @ret_pid: (out): the supervisor's process ID, which the caller must reap; not set with `keep`
 *
 * Starts a lab's supervisor.
 *
 * Returns: a socket on which the supervisor reports the result of startup, or -1 on error. Closing
 *   the socket stops a lab that was started without `keep`.
 */
static int
launch_supervisor (const char *name, const InfLabConfig *config, GPid *ret_pid, GError **error)
{
  g_autofree char *program = inf_lab_programs_find ("tests/lab/infinity-lab-supervisor");
  g_autofree char *n_hosts = g_strdup_printf ("%u", config->n_hosts + (config->outside ? 1 : 0));
  g_auto (GStrv) share = shared_paths (config->share);
  g_autoptr (GPtrArray) argv = g_ptr_array_new ();
  int pair[2];
  gboolean spawned;

  if (socketpair (AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "socketpair");
      return -1;
    }
  g_ptr_array_add (argv, program);
  g_ptr_array_add (argv, (char *)name);
  g_ptr_array_add (argv, n_hosts);
  g_ptr_array_add (argv, (char *)(config->keep ? "keep" : "owned"));
  g_ptr_array_add (argv, (char *)(config->bare ? "bare" : "full"));
  for (guint i = 0; share[i]; i++)
    g_ptr_array_add (argv, share[i]);
  g_ptr_array_add (argv, (char *)"--");
  for (guint i = 0; config->outside && config->outside[i]; i++)
    g_ptr_array_add (argv, (char *)config->outside[i]);
  g_ptr_array_add (argv, NULL);
  spawned = spawn ((char **)argv->pdata, pair[1], config->keep, ret_pid, error);
  close (pair[1]);
  if (spawned)
    return pair[0];
  close (pair[0]);
  return -1;
}

/**
 * inf_lab_start:
 *
 * Starts a lab and waits until every host is up and connected. First removes the files of labs
 * whose supervisor was killed.
 *
 * Returns: (transfer full) (nullable): the lab, or %NULL with %INF_ERROR_UNSUPPORTED if this
 *   machine cannot run one, %INF_ERROR_EXISTS if the name is in use, or %INF_ERROR_INVALID
 */
InfLab *
inf_lab_start (const InfLabConfig *config, GError **error)
{
  g_autofree char *name = NULL;
  g_autoptr (InfLab) lab = NULL;
  int fd;

  if (!check_config (config, error))
    return NULL;
  name = config->name ? g_strdup (config->name) : unique_name ();
  lab = lab_new (name, config->n_hosts + (config->outside ? 1 : 0));
  inf_lab_dirs_sweep ();
  fd = launch_supervisor (name, config, &lab->supervisor_pid, error);
  if (fd < 0)
    return NULL;
  lab->owner_fd = fd;
  g_autoptr (InfLabReply) ready
      = receive_reply (fd, START_TIMEOUT_MS, "cannot start the lab: ", error);
  if (!ready)
    return NULL;
  if (config->keep)
    {
      close (fd);
      lab->owner_fd = -1;
    }
  return g_steal_pointer (&lab);
}

/* Sends a request to the supervisor, the process that runs the lab, and waits for the reply. */
InfLabReply *
inf_lab_request (InfLab *lab, const InfLabRequest *request, GError **error)
{
  g_autofree char *path = g_build_filename (lab->dir, "control", NULL);
  int timeout_ms = g_str_equal (request->verb, "stop") ? STOP_TIMEOUT_MS : REQUEST_TIMEOUT_MS;
  int fd = inf_lab_message_connect (path, NULL);
  InfLabReply *reply = NULL;

  if (fd < 0)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND,
                   "lab '%s' is not running; start it with 'infinity lab start --name %s'",
                   lab->name, lab->name);
      return NULL;
    }
  if (inf_lab_message_send (fd, &inf_lab_request_type, request, NULL, error))
    reply = receive_reply (fd, timeout_ms, "", error);
  close (fd);
  return reply;
}

/**
 * inf_lab_open:
 *
 * Connects to a running lab. Freeing the result does not stop the lab.
 *
 * Returns: (transfer full) (nullable): the lab, or %NULL with %INF_ERROR_NOT_FOUND
 */
InfLab *
inf_lab_open (const char *name, GError **error)
{
  g_autoptr (InfLab) probe = NULL;
  g_autoptr (InfLabReply) reply = NULL;

  if (!inf_lab_names_is_valid_lab (name))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "invalid lab name '%s'", name);
      return NULL;
    }
  probe = lab_new (name, 0);
  reply = inf_lab_request (probe, &(InfLabRequest){ "status" }, error);
  return reply ? lab_new (name, reply->hosts->len) : NULL;
}

/* Returns the line of @log at which the first sanitizer report starts, or %NULL. */
static const char *
find_sanitizer_report (const char *log, gsize size)
{
  static const char *const markers[] = { "ERROR: AddressSanitizer", "ERROR: LeakSanitizer",
                                         "AddressSanitizer:DEADLYSIGNAL", ": runtime error: " };
  const char *first = NULL;

  for (guint i = 0; i < G_N_ELEMENTS (markers); i++)
    {
      const char *found = memmem (log, size, markers[i], strlen (markers[i]));

      if (found && (!first || found < first))
        first = found;
    }
  while (first && first > log && first[-1] != '\n')
    first--;
  return first;
}

static void
append_crashes (InfLab *lab, const char *host, GString *report)
{
  g_autofree char *dir = inf_lab_dirs_host (lab->dir, host);
  g_autofree char *crashes_path = g_build_filename (dir, INF_LAB_CRASHES_FILE, NULL);
  g_autofree char *log_path = g_build_filename (dir, INF_LAB_STATE_DIR, "daemon.log", NULL);
  g_autofree char *crashes = NULL, *log = NULL;
  const char *excerpt = NULL;
  gsize log_size = 0;

  if (g_file_get_contents (log_path, &log, &log_size, NULL))
    excerpt = find_sanitizer_report (log, log_size);
  if (g_file_get_contents (crashes_path, &crashes, NULL, NULL))
    g_string_append (report, crashes);
  if (!excerpt && log && crashes && *crashes)
    excerpt = log + log_size - MIN (log_size, LOG_EXCERPT_BYTES);
  if (excerpt && *excerpt)
    g_string_append_printf (report, "daemon.log on %s:\n%.*s\n", host, LOG_EXCERPT_BYTES, excerpt);
}

/**
 * inf_lab_stop:
 * @error: %INF_ERROR_FAILED, with a log excerpt, if a node died from a signal other than SIGKILL or
 *   logged a sanitizer report. The lab is stopped in that case too.
 *
 * Kills all processes in the lab's hosts and removes their files.
 *
 * Returns: %TRUE if the lab stopped and no node had crashed
 */
gboolean
inf_lab_stop (InfLab *lab, GError **error)
{
  g_autoptr (GString) crashes = g_string_new (NULL);
  g_autoptr (InfLabReply) reply = NULL;

  for (guint i = 0; i < lab->n_hosts; i++)
    append_crashes (lab, lab->hosts[i], crashes);
  reply = inf_lab_request (lab, &(InfLabRequest){ "stop" }, error);
  inf_lab_dirs_sweep ();
  if (!reply)
    return FALSE;
  if (crashes->len == 0)
    return TRUE;
  return inf_error_set (error, INF_ERROR_FAILED, "the lab is stopped, but a node crashed:\n%s",
                        g_strchomp (crashes->str));
}

/**
 * inf_lab_free:
 * @lab: (nullable) (transfer full)
 *
 * Frees @lab. If the lab was started without `keep` in its #InfLabConfig, also stops the lab and
 * waits until it has stopped.
 */
void
inf_lab_free (InfLab *lab)
{
  if (!lab)
    return;
  if (lab->owner_fd >= 0)
    close (lab->owner_fd);
  if (lab->supervisor_pid > 0)
    while (waitpid (lab->supervisor_pid, NULL, 0) < 0 && errno == EINTR)
      ;
  g_free (lab->name);
  g_free (lab->dir);
  g_strfreev (lab->hosts);
  g_free (lab);
}

const char *
inf_lab_get_name (InfLab *lab)
{
  return lab->name;
}

/**
 * inf_lab_get_n_hosts:
 *
 * Returns: the number of hosts, including those that are down
 */
guint
inf_lab_get_n_hosts (InfLab *lab)
{
  return lab->n_hosts;
}

/**
 * inf_lab_get_supervisor_pid:
 *
 * Returns: the ID of the process that runs the lab (its supervisor) if this process started the lab
 *   without `keep` in its #InfLabConfig, otherwise 0
 */
GPid
inf_lab_get_supervisor_pid (InfLab *lab)
{
  return lab->supervisor_pid;
}

/**
 * inf_lab_get_host_name:
 * @index: a host number, starting at 1
 *
 * Returns: (transfer none) (nullable): the host's name, such as "oak"
 */
const char *
inf_lab_get_host_name (InfLab *lab, guint index)
{
  return index >= 1 && index <= lab->n_hosts ? lab->hosts[index - 1] : NULL;
}
