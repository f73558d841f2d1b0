#include "cli/inf-port-report.h"

#include "cli/inf-terminal.h"
#include "cli/inf-text.h"

#define SILENCE_MS 1000

/* Anyone can see that a firewall is on, but only root can read its rules.
 * Returns: (nullable): the command that opens @port in it */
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
    return g_strdup_printf ("start the container with -p %u:%u -p %u:%u/udp", port, port, port,
                            port);
  return g_strdup_printf ("forward it in the router, or open it here: for p in tcp udp; do sudo "
                          "iptables -I INPUT -p $p --dport %u -j ACCEPT; done",
                          port);
}

static void
keep_result (GObject *source, GAsyncResult *result, gpointer user_data)
{
  *(GAsyncResult **)user_data = g_object_ref (result);
}

static void
explain_wait (gpointer timer)
{
  *(guint *)timer = 0;
  inf_terminal_message ("Checking whether others reach this node…");
}

/**
 * inf_port_report_print:
 *
 * Has another member try the node's port. Says what is wrong with it, if anything, and how to mend
 * that.
 */
void
inf_port_report_print (InfDBusNode1 *node)
{
  guint port = inf_dbus_node1_get_port (node), wanted = inf_dbus_node1_get_wanted_port (node);
  g_autoptr (GAsyncResult) result = NULL;
  g_autofree char *member = NULL;
  gboolean is_reached;
  guint timer;

  if (port && wanted && port != wanted)
    inf_terminal_message (
        "Port %u is in use, probably by another node on this machine; this one took %u.", wanted,
        port);

  timer = g_timeout_add_once (SILENCE_MS, explain_wait, &timer);
  inf_dbus_node1_call_check_port (node, NULL, keep_result, &result);
  while (!result)
    g_main_context_iteration (NULL, TRUE);
  g_clear_handle_id (&timer, g_source_remove);
  /* A node that is not connected has no port, and the status says so already. */
  if (!inf_dbus_node1_call_check_port_finish (node, &member, &is_reached, result, NULL)
      || is_reached)
    return;

  g_autofree char *command = find_firewall_command (port);
  if (*member)
    {
      g_autofree char *name = inf_text_make_safe (member);
      g_autofree char *remedy = command ? g_strdup (command) : guess_remedy (port);
      inf_terminal_message (
          "%s can't reach port %u of this machine, so jobs may fail; to mend it: %s", name, port,
          remedy);
    }
  else if (command)
    inf_terminal_message (
        "A firewall is on, and no member could try port %u. If it is not open yet: %s", port,
        command);
}
