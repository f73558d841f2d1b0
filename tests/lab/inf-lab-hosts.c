#include "tests/lab/inf-lab-private.h"

#include "common/inf-error.h"
#include "tests/lab/inf-lab-dirs.h"
#include "tests/lab/inf-lab-names.h"
#include "tests/lab/inf-lab-process-private.h"

/* Controls a lab's hosts and runs commands in them. */

static guint
find_host (InfLab *lab, const char *host, GError **error)
{
  guint index = inf_lab_names_find (host, lab->n_hosts);
  g_autofree char *names = NULL;

  if (index > 0)
    return index;
  names = g_strjoinv (", ", lab->hosts);
  g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "lab '%s' has no host '%s'; its hosts are %s",
               lab->name, host, names);
  return 0;
}

static char *
host_path (InfLab *lab, const char *host, const char *below)
{
  guint index = find_host (lab, host, NULL);
  g_autofree char *dir = index ? inf_lab_dirs_host (lab->dir, lab->hosts[index - 1]) : NULL;

  return dir ? g_build_filename (dir, below, NULL) : NULL;
}

/**
 * inf_lab_dup_host_address:
 *
 * Returns: (transfer full) (nullable): the host's IPv4 address, such as 10.99.0.1
 */
char *
inf_lab_dup_host_address (InfLab *lab, const char *host)
{
  guint index = find_host (lab, host, NULL);

  return index ? inf_lab_names_address (index) : NULL;
}

/**
 * inf_lab_dup_home:
 *
 * Returns: (transfer full) (nullable): the path of the host's /home/owner outside the lab
 */
char *
inf_lab_dup_home (InfLab *lab, const char *host)
{
  return host_path (lab, host, "home");
}

/**
 * inf_lab_dup_infinity_home:
 *
 * Returns: (transfer full) (nullable): the path of the host's `$INFINITY_HOME` outside the lab. The
 *   caller can connect to the node's socket there.
 */
char *
inf_lab_dup_infinity_home (InfLab *lab, const char *host)
{
  return host_path (lab, host, INF_LAB_STATE_DIR);
}

/**
 * inf_lab_dup_tmp:
 *
 * Returns: (transfer full) (nullable): the path of the host's /tmp outside the lab
 */
char *
inf_lab_dup_tmp (InfLab *lab, const char *host)
{
  return host_path (lab, host, "tmp");
}

/**
 * inf_lab_get_status:
 *
 * Returns: (transfer full) (element-type InfLabHostStatus) (nullable): the status of each host, in
 *   order
 */
GPtrArray *
inf_lab_get_status (InfLab *lab, GError **error)
{
  g_autoptr (InfLabReply) reply = inf_lab_request (lab, &(InfLabRequest){ "status" }, error);

  /* The reply leaves out the paths, because those of 1000 hosts would not fit into a message. */
  for (guint i = 0; reply && i < reply->hosts->len; i++)
    {
      InfLabHostStatus *status = reply->hosts->pdata[i];

      status->infinity_home = inf_lab_dup_infinity_home (lab, status->name);
    }
  return reply ? g_ptr_array_ref (reply->hosts) : NULL;
}

/**
 * inf_lab_request_host:
 * @verb: a fault's command from docs/internals/lab.md, such as "cut" or "kill"
 * @other: (nullable): the receiver, for "block" and "unblock"
 * @value: percent for "loss", Mbit/s for "rate", and milliseconds for "delay"; 0 ends the fault
 *
 * Injects or undoes a fault. A network fault lasts even if the host is killed and booted.
 */
gboolean
inf_lab_request_host (InfLab *lab, const char *verb, const char *host, const char *other,
                      double value, GError **error)
{
  guint index = find_host (lab, host, error);
  guint other_index = index && other ? find_host (lab, other, error) : 0;
  g_autoptr (InfLabReply) reply = NULL;

  if (!index || (other && !other_index))
    return FALSE;
  reply = inf_lab_request (lab, &(InfLabRequest){ verb, index, other_index, value }, error);
  return reply != NULL;
}

/**
 * inf_lab_set_router:
 * @kind: "nat", "random-nat", "forward", "ipv6", "firewall" or "public"
 * @hosts: (array zero-terminated=1): at least one host
 *
 * Moves @hosts behind the router that belongs to the first of them, and sets its kind.
 * inf_lab_get_status() returns their new addresses.
 */
gboolean
inf_lab_set_router (InfLab *lab, const char *kind, const char *const *hosts, GError **error)
{
  for (guint i = 0; hosts[i]; i++)
    if (!find_host (lab, hosts[i], error))
      return FALSE;
  for (guint i = 0; hosts[i]; i++)
    {
      InfLabRequest request = { "router", find_host (lab, hosts[i], NULL),
                                find_host (lab, hosts[0], NULL), .kind = kind };
      g_autoptr (InfLabReply) reply = inf_lab_request (lab, &request, error);

      if (!reply)
        return FALSE;
    }
  return TRUE;
}

/**
 * inf_lab_exec:
 *
 * Starts a command in @host, in a new session.
 *
 * Returns: (transfer full) (nullable): the process, or %NULL with %INF_ERROR_NOT_FOUND if the host
 *   or program does not exist, or %INF_ERROR_UNREACHABLE if the host is down
 */
InfLabProcess *
inf_lab_exec (InfLab *lab, const char *host, const InfLabCommand *command, GError **error)
{
  guint index = find_host (lab, host, error);
  g_autofree char *dir = index ? inf_lab_dirs_host (lab->dir, lab->hosts[index - 1]) : NULL;

  return dir ? inf_lab_process_start (dir, command, error) : NULL;
}

/**
 * inf_lab_run:
 * @argv: (array zero-terminated=1): the program and its arguments
 * @ret_out: (out) (nullable): the command's stdout
 * @ret_err: (out) (nullable): the command's stderr
 * @ret_status: (out) (nullable): the wait status. If %NULL, a nonzero status is an error that
 *   quotes stderr.
 *
 * Runs a command in @host with an empty stdin and waits for it. The command is killed on timeout.
 *
 * Returns: %TRUE if the command exited in time
 */
gboolean
inf_lab_run (InfLab *lab, const char *host, const char *const *argv, guint timeout_ms,
             char **ret_out, char **ret_err, int *ret_status, GError **error)
{
  guint index = find_host (lab, host, error);
  g_autofree char *dir = index ? inf_lab_dirs_host (lab->dir, lab->hosts[index - 1]) : NULL;

  return dir
         && inf_lab_process_run (dir, argv, NULL, timeout_ms, ret_out, ret_err, ret_status, error);
}

/**
 * inf_lab_count_processes:
 *
 * Counts the processes in the host's PID namespace, including nested namespaces. Zombies and the
 * init process are not counted.
 *
 * Returns: the number of processes, 0 if the host is down, or -1 on error
 */
int
inf_lab_count_processes (InfLab *lab, const char *host, GError **error)
{
  g_autofree char *text = inf_lab_describe_processes (lab, host, error);
  int n = 0;

  if (!text)
    return -1;
  for (const char *line = text; *line; line = strchr (line, '\n') + 1)
    n += strchr (line, ' ')[1] != 'Z';
  return n;
}

/**
 * inf_lab_describe_processes:
 *
 * Returns: (transfer full) (nullable): one line with the ID, state and name of each process, for
 *   use in messages
 */
char *
inf_lab_describe_processes (InfLab *lab, const char *host, GError **error)
{
  guint index = find_host (lab, host, error);
  g_autoptr (GPtrArray) hosts = index ? inf_lab_get_status (lab, error) : NULL;

  if (!hosts)
    return NULL;
  const InfLabHostStatus *status = hosts->pdata[index - 1];
  if (!status->up)
    return g_strdup ("");
  g_autofree char *proc = g_strdup_printf ("/proc/%d/root/proc", status->pid);
  g_autoptr (GDir) dir = g_dir_open (proc, 0, error);
  if (!dir)
    return NULL;

  GString *lines = g_string_new (NULL);
  for (const char *entry; (entry = g_dir_read_name (dir));)
    {
      g_autofree char *path = g_build_filename (proc, entry, "stat", NULL);
      g_autofree char *text = NULL;
      char *start, *end;

      /* The format is "PID (NAME) STATE …", and NAME may contain parentheses. */
      if (atoi (entry) > 1 && g_file_get_contents (path, &text, NULL, NULL)
          && (start = strchr (text, '(')) && (end = strrchr (start, ')')) && strlen (end) >= 3)
        g_string_append_printf (lines, "%s %c %.*s\n", entry, end[2], (int)(end - start - 1),
                                g_strdelimit (start + 1, "\n", ' '));
    }
  return g_string_free (lines, FALSE);
}
