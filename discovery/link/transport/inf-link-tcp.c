#include "discovery/link/transport/inf-link-transport.h"

#include "common/inf-error.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>

/**
 * inf_link_parse_address:
 * @text: such as "192.0.2.1:7848" or "[2001:db8::1]:7848"
 *
 * Returns: (transfer full) (nullable): the address, or %NULL if @text is invalid
 */
GSocketAddress *
inf_link_parse_address (const char *text)
{
  g_autoptr (GSocketConnectable) parsed = g_network_address_parse (text, 0, NULL);
  guint16 port = parsed ? g_network_address_get_port (G_NETWORK_ADDRESS (parsed)) : 0;

  if (port == 0)
    return NULL;
  return g_inet_socket_address_new_from_string (
      g_network_address_get_hostname (G_NETWORK_ADDRESS (parsed)), port);
}

static void
on_connected (GObject *client, GAsyncResult *result, gpointer data)
{
  g_autoptr (GTask) task = data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GSocketConnection) connection
      = g_socket_client_connect_finish (G_SOCKET_CLIENT (client), result, &error);
  int fd = -1;

  if (connection)
    fd = fcntl (g_socket_get_fd (g_socket_connection_get_socket (connection)), F_DUPFD_CLOEXEC, 3);
  if (fd >= 0)
    {
      g_task_return_int (task, fd);
      return;
    }
  /* GIO's prefix would repeat the address. */
  const char *message = error ? error->message : g_strerror (errno);
  const char *colon = g_strrstr (message, ": ");
  g_task_return_new_error (task, INF_ERROR, INF_ERROR_UNREACHABLE, "%s",
                           colon ? colon + 2 : message);
}

static void
connect_tcp (InfLinks *links, const InfLinkTarget *target, GTask *task)
{
  g_autoptr (GSocketConnectable) name = g_network_address_parse (target->address, 0, NULL);
  g_autoptr (GSocketAddress) numeric = inf_link_parse_address (target->address);
  g_autoptr (GSocketClient) client = g_socket_client_new ();

  if (!name || g_network_address_get_port (G_NETWORK_ADDRESS (name)) == 0)
    {
      g_task_return_new_error (task, INF_ERROR, INF_ERROR_INVALID, "expected HOST:PORT");
      g_object_unref (task);
      return;
    }
  g_socket_client_set_enable_proxy (client, FALSE);
  g_socket_client_connect_async (client, numeric ? G_SOCKET_CONNECTABLE (numeric) : name,
                                 g_task_get_cancellable (task), on_connected, task);
}

static char *
describe_tcp (InfLinks *links, const InfLinkTarget *target)
{
  return g_strdup (target->address);
}

/* The short delay spares a peer on the LAN one connection for each of its addresses. */
const InfLinkTransport inf_link_tcp_transport = {
  .connect = connect_tcp,
  .describe = describe_tcp,
  .delay_ms = 10,
  .timeout_ms = 3000,
};
