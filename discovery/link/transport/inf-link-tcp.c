#include "discovery/link/transport/inf-link-transport.h"

#include "common/inf-error.h"

#include <errno.h>
#include <fcntl.h>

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

/* Fails @task without GIO's prefix in @message, which would repeat the address. */
static void
return_unreachable (GTask *task, const char *message)
{
  const char *colon = g_strrstr (message, ": ");

  g_task_return_new_error (task, INF_ERROR, INF_ERROR_UNREACHABLE, "%s",
                           colon ? colon + 2 : message);
}

static void
on_connected (GObject *source, GAsyncResult *result, gpointer data)
{
  GSocketConnection *connection = G_SOCKET_CONNECTION (source);
  g_autoptr (GTask) task = data;
  g_autoptr (GError) error = NULL;
  int fd = -1;

  if (g_socket_connection_connect_finish (connection, result, &error))
    fd = fcntl (g_socket_get_fd (g_socket_connection_get_socket (connection)), F_DUPFD_CLOEXEC, 3);
  if (fd >= 0)
    g_task_return_int (task, fd);
  else
    return_unreachable (task, error ? error->message : g_strerror (errno));
}

/* Completes @task, which it borrows, with a connected descriptor. This avoids GSocketClient, which
 * leaks memory in GLib 2.74 when an address does not answer. */
void
inf_link_connect_address (GSocketAddress *address, GTask *task)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GSocket) socket = g_socket_new (g_socket_address_get_family (address),
                                             G_SOCKET_TYPE_STREAM, G_SOCKET_PROTOCOL_TCP, &error);

  if (!socket)
    {
      return_unreachable (task, error->message);
      return;
    }
  g_autoptr (GSocketConnection) connection = g_socket_connection_factory_create_connection (socket);
  g_socket_connection_connect_async (connection, address, g_task_get_cancellable (task),
                                     on_connected, g_object_ref (task));
}

/* Prefers a name's IPv4 address, because that is where a router forwards a port. */
static void
on_resolved (GObject *resolver, GAsyncResult *result, gpointer data)
{
  g_autoptr (GTask) task = data;
  g_autoptr (GError) error = NULL;
  g_autolist (GInetAddress) found
      = g_resolver_lookup_by_name_finish (G_RESOLVER (resolver), result, &error);
  GList *ipv4 = found;

  if (!found)
    {
      return_unreachable (task, error->message);
      return;
    }
  while (ipv4 && g_inet_address_get_family (ipv4->data) != G_SOCKET_FAMILY_IPV4)
    ipv4 = ipv4->next;
  g_autoptr (GSocketAddress) address = g_inet_socket_address_new (
      ipv4 ? ipv4->data : found->data, g_network_address_get_port (g_task_get_task_data (task)));
  inf_link_connect_address (address, task);
}

static void
connect_tcp (InfLinks *links, const InfLinkTarget *target, GTask *task)
{
  g_autoptr (GSocketConnectable) name = g_network_address_parse (target->address, 0, NULL);
  g_autoptr (GSocketAddress) numeric = inf_link_parse_address (target->address);

  if (numeric)
    inf_link_connect_address (numeric, task);
  else if (!name || g_network_address_get_port (G_NETWORK_ADDRESS (name)) == 0)
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_INVALID, "expected HOST:PORT");
  else
    {
      g_autoptr (GResolver) resolver = g_resolver_get_default ();
      const char *host = g_network_address_get_hostname (G_NETWORK_ADDRESS (name));

      g_task_set_task_data (task, g_object_ref (name), g_object_unref);
      g_resolver_lookup_by_name_async (resolver, host, g_task_get_cancellable (task), on_resolved,
                                       g_object_ref (task));
    }
  g_object_unref (task);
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
