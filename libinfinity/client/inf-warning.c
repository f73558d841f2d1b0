#include "libinfinity/client/inf-warning.h"

#include "common/inf-damaged-file.h"
#include "common/inf-quantity.h"
#include "common/inf-sanitize.h"
#include "libinfinity/client/inf-client.h"

#include <glib/gi18n.h>

#define MAX_REMOTE_TEXT_BYTES 512

static InfWarning *warning_new (gboolean is_serious, const char *title, const char *fix,
                                const char *format, ...) G_GNUC_PRINTF (4, 5);

static InfWarning *
warning_new (gboolean is_serious, const char *title, const char *fix, const char *format, ...)
{
  InfWarning *warning = g_new0 (InfWarning, 1);
  va_list args;

  warning->is_serious = is_serious;
  warning->title = g_strdup (title);
  warning->fix = g_strdup (fix);
  va_start (args, format);
  warning->text = g_strdup_vprintf (format, args);
  va_end (args);
  return warning;
}

void
inf_warning_free (InfWarning *warning)
{
  if (!warning)
    return;
  g_free (warning->title);
  g_free (warning->text);
  g_free (warning->fix);
  g_free (warning);
}

static InfWarning *
check_connection (const InfConnectionView *detail)
{
  if (detail->is_removed)
    return warning_new (TRUE, _ ("This node was removed from the grid"), "infinity grid leave",
                        _ ("Other nodes reject this node. Leave the grid, then join with a new "
                           "invite."));
  if (g_str_equal (detail->reason, "no-response"))
    return warning_new (TRUE, _ ("No other node responds"), "infinity peers add ADDRESS",
                        _ ("This node has no contact with its grid. Check the network, or add a "
                           "node by its address."));
  if (g_str_equal (detail->reason, "no-network"))
    return warning_new (TRUE, _ ("No network connection"), "",
                        _ ("This node will reconnect to the grid when a network is available."));
  if (g_str_equal (detail->reason, "failed"))
    return warning_new (TRUE, _ ("Could not connect to the grid"), "",
                        _ ("The connection failed: %s."), detail->message);
  if (*detail->newer_peer)
    return warning_new (TRUE, _ ("This node needs an update"), "",
                        _ ("This node cannot work with %s, which runs a newer release. Update "
                           "Infinity on this node."),
                        detail->newer_peer);
  if (*detail->older_peer)
    return warning_new (FALSE, _ ("Another node needs an update"), "",
                        _ ("This node cannot work with %s, which runs an older release. Update "
                           "Infinity on that node."),
                        detail->older_peer);
  if (*detail->other_arch)
    return warning_new (FALSE, _ ("Different processor architecture"), "",
                        _ ("This node cannot compute for the grid's %s nodes, because their "
                           "programs need that architecture."),
                        detail->other_arch);
  return NULL;
}

static void
add_damaged_files (GPtrArray *warnings, char **texts)
{
  for (guint i = 0; texts && texts[i]; i++)
    {
      texts[i][0] = g_ascii_toupper (texts[i][0]);
      g_ptr_array_add (warnings, warning_new (FALSE, _ ("A file was damaged"), "", "%s", texts[i]));
    }
}

static void
add_missing_capabilities (GPtrArray *warnings, GPtrArray *capabilities)
{
  /* A node hosts all jobs without these. A job that is slower for it, or that needs Open MPI on its
   * submitter, says so itself. */
  static const char *const dispensable[] = { "cgroups", "direct-sockets", "open-mpi", NULL };

  for (guint i = 0; capabilities && i < capabilities->len; i++)
    {
      const InfCapabilityView *each = capabilities->pdata[i];
      const char *name = each->name;

      if (each->is_available || g_strv_contains (dispensable, name))
        continue;
      /* Only jobs on several hosts need it. */
      gboolean is_optional = g_str_equal (name, "shared-folder");
      /* Translators: %s is a program or a feature of the system, such as "bubblewrap" */
      g_autofree char *title = g_strdup_printf (
          is_optional ? _ ("Missing optional feature: %s") : _ ("Missing requirement: %s"), name);

      /* infinityd sends each purpose in English, and marks it for translation. */
      InfWarning *warning
          = warning_new (!is_optional, title, each->fix, _ ("%s is missing (%s): %s."), name,
                         each->found, *each->reason ? _ (each->reason) : "");
      warning->is_for_hosting = TRUE;
      g_ptr_array_add (warnings, warning);
    }
}

static GPtrArray *
list_warnings (const InfNodeView *node, guint configured_port)
{
  GPtrArray *warnings = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_warning_free);
  guint port = node->port;
  InfWarning *connection = check_connection (&node->detail);

  if (connection)
    g_ptr_array_add (warnings, connection);
  add_damaged_files (warnings, node->warnings);
  add_missing_capabilities (warnings, node->capabilities);
  if (port && configured_port && port != configured_port)
    g_ptr_array_add (warnings, warning_new (FALSE, _ ("Using a different port"), "",
                                            _ ("Port %u is in use, probably by another local "
                                               "node. This node uses port %u instead."),
                                            configured_port, port));
  return warnings;
}

/**
 * inf_warning_list:
 *
 * Lists the problems that the properties of @node show. A closed port needs a test by another node:
 * see inf_warning_check_port_finish().
 *
 * Returns: (transfer full) (element-type InfWarning): the warnings
 */
GPtrArray *
inf_warning_list (InfDBusNode1 *node)
{
  g_autoptr (InfConnectionView) detail = inf_client_read_connection (node);
  const char *state_dir = inf_dbus_node1_get_state_directory (node);
  g_auto (GStrv) texts = state_dir ? inf_damaged_file_list_warnings (state_dir) : NULL;
  g_autoptr (GPtrArray) capabilities = inf_client_read_capabilities (node);
  const InfNodeView view = { .detail = *detail,
                             .warnings = texts,
                             .capabilities = capabilities,
                             .port = inf_dbus_node1_get_port (node) };

  return list_warnings (&view, inf_dbus_node1_get_configured_port (node));
}

/* Returns the command that opens @port in the active firewall, or NULL if none is detected. Only
 * root can read the rules, so the port may be open already. */
static char *
find_firewall_command (guint port)
{
  g_autofree char *ufw = NULL;

  if (g_file_test ("/run/firewalld", G_FILE_TEST_EXISTS))
    return g_strdup_printf ("sudo firewall-cmd --permanent --add-port=%u/tcp --add-port=%u/udp && "
                            "sudo firewall-cmd --reload",
                            port, port);
  if (g_file_get_contents ("/etc/ufw/ufw.conf", &ufw, NULL, NULL)
      && g_regex_match_simple ("^ENABLED=yes", ufw, G_REGEX_MULTILINE | G_REGEX_RAW, 0))
    return g_strdup_printf ("sudo ufw allow %u", port);
  return NULL;
}

static char *
guess_remedy (guint port)
{
  if (g_file_test ("/.dockerenv", G_FILE_TEST_EXISTS)
      || g_file_test ("/run/.containerenv", G_FILE_TEST_EXISTS))
    return g_strdup_printf (_ ("start the container with -p %u:%u -p %u:%u/udp"), port, port, port,
                            port);
  return g_strdup_printf (_ ("forward the port in your router, or open it on this node: for p in "
                             "tcp udp; do sudo iptables -I INPUT -p $p --dport %u -j ACCEPT; done"),
                          port);
}

/**
 * inf_warning_new_for_port:
 * @member: the node that has failed to reach this one's port, or "" if none could try
 *
 * Returns: (transfer full) (nullable): a warning if the port is closed, or if it may be
 */
InfWarning *
inf_warning_new_for_port (InfDBusNode1 *node, const char *member)
{
  guint port = inf_dbus_node1_get_port (node);
  g_autofree char *command = find_firewall_command (port);

  if (*member)
    {
      g_autofree char *fix = command ? g_strdup (command) : guess_remedy (port);

      return warning_new (TRUE, _ ("Other nodes cannot reach this node"), fix,
                          _ ("%s cannot reach port %u on this node, so jobs may fail."), member,
                          port);
    }
  if (command)
    return warning_new (FALSE, _ ("The port may be closed"), command,
                        _ ("A firewall is active, and no other node could test port %u."), port);
  return NULL;
}

/**
 * inf_warning_check_port_finish:
 * @result: the result of inf_dbus_node1_call_check_port()
 *
 * Returns: (transfer full) (nullable): as for inf_warning_new_for_port(). Returns %NULL if the port
 *   is open, or if the call failed, as it does while disconnected
 */
InfWarning *
inf_warning_check_port_finish (InfDBusNode1 *node, GAsyncResult *result)
{
  g_autofree char *member = NULL;
  gboolean is_reached;

  if (!inf_dbus_node1_call_check_port_finish (node, &member, &is_reached, result, NULL)
      || is_reached)
    return NULL;
  return inf_warning_new_for_port (node, member);
}

static InfWarning *
check_disk (guint64 results_bytes, guint64 jobs_bytes, guint64 disk_bytes)
{
  if (disk_bytes == 0 || results_bytes + jobs_bytes < disk_bytes / 10)
    return NULL;

  g_autofree char *results = inf_quantity_format_size (results_bytes);
  g_autofree char *jobs = inf_quantity_format_size (jobs_bytes);
  g_autofree char *disk = inf_quantity_format_size (disk_bytes);
  const char *title = _ ("Results use a lot of disk space");
  if (jobs_bytes == 0)
    return warning_new (FALSE, title, "infinity results rm --older-than 30d",
                        _ ("Results use %s of the %s disk."), results, disk);
  return warning_new (
      FALSE, title, "infinity results rm --older-than 30d; infinity job rm --older-than 30d",
      _ ("Results use %s of the %s disk, and failed or cancelled jobs use another %s."), results,
      disk, jobs);
}

/**
 * inf_warning_check_disk_finish:
 * @result: the result of inf_dbus_node1_call_check_disk()
 *
 * Returns: (transfer full) (nullable): a warning if finished jobs take a tenth of the disk
 */
InfWarning *
inf_warning_check_disk_finish (InfDBusNode1 *node, GAsyncResult *result)
{
  guint64 results_bytes, jobs_bytes, disk_bytes;

  if (!inf_dbus_node1_call_check_disk_finish (node, &results_bytes, &jobs_bytes, &disk_bytes,
                                              result, NULL))
    return NULL;
  return check_disk (results_bytes, jobs_bytes, disk_bytes);
}

/* Like inf_warning_list() plus the disk check, for a node's reply to %INF_REMOTE_STATUS. */
GPtrArray *
inf_warning_list_remote (const InfRemoteReply *reply)
{
  GPtrArray *warnings = list_warnings (&reply->status, reply->configured_port);
  InfWarning *disk = check_disk (reply->results_bytes, reply->jobs_bytes, reply->disk_bytes);

  for (guint i = 0; i < warnings->len; i++)
    {
      InfWarning *warning = warnings->pdata[i];

      inf_set_string (&warning->text, inf_sanitize_line (warning->text, -1, MAX_REMOTE_TEXT_BYTES));
      /* Another node must not suggest commands to run. */
      if (*warning->fix)
        inf_set_string (&warning->fix, g_strdup ("see 'infinity status'"));
    }
  if (disk)
    g_ptr_array_add (warnings, disk);
  return warnings;
}
