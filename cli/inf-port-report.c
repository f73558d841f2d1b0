#include "cli/inf-port-report.h"

#include "cli/inf-terminal.h"
#include "cli/inf-text.h"

#define WAIT_MESSAGE_DELAY_MS 1000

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
    return g_strdup_printf ("start the container with -p %u:%u -p %u:%u/udp", port, port, port,
                            port);
  return g_strdup_printf ("forward the port in your router, or open it on this machine: for p in "
                          "tcp udp; do sudo iptables -I INPUT -p $p --dport %u -j ACCEPT; done",
                          port);
}

static void
store_result (GObject *source, GAsyncResult *result, gpointer user_data)
{
  *(GAsyncResult **)user_data = g_object_ref (result);
}

static void
explain_wait (gpointer timer)
{
  *(guint *)timer = 0;
  inf_terminal_message ("Checking whether other nodes can reach this node…");
}

/**
 * inf_port_report_print:
 *
 * Asks another node to connect to this node's port. Prints any problem and how to fix it.
 */
void
inf_port_report_print (InfDBusNode1 *node)
{
  guint port = inf_dbus_node1_get_port (node), wanted = inf_dbus_node1_get_configured_port (node);
  g_autoptr (GAsyncResult) result = NULL;
  g_autofree char *member = NULL;
  gboolean is_reached;
  guint timer;

  if (port && wanted && port != wanted)
    inf_terminal_message ("Port %u is in use, probably by another node on this machine. This node "
                          "uses port %u instead.",
                          wanted, port);

  timer = g_timeout_add_once (WAIT_MESSAGE_DELAY_MS, explain_wait, &timer);
  inf_dbus_node1_call_check_port (node, NULL, store_result, &result);
  while (!result)
    g_main_context_iteration (NULL, TRUE);
  g_clear_handle_id (&timer, g_source_remove);
  /* The CheckPort call fails if the node is not connected. The status output already says so. */
  if (!inf_dbus_node1_call_check_port_finish (node, &member, &is_reached, result, NULL)
      || is_reached)
    return;

  g_autofree char *command = find_firewall_command (port);
  if (*member)
    {
      g_autofree char *name = inf_text_make_safe (member);
      g_autofree char *remedy = command ? g_strdup (command) : guess_remedy (port);
      inf_terminal_message (
          "%s cannot reach port %u on this node, so jobs may fail. To fix this: %s", name, port,
          remedy);
    }
  else if (command)
    inf_terminal_message (
        "A firewall is active, and no other node could test port %u. To open the port: %s", port,
        command);
}
