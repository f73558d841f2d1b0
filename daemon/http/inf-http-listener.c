#include "daemon/http/inf-http-listener.h"

#include "common/inf-error.h"
#include "daemon/http/inf-http-connections.h"

#include <netinet/in.h>

/* Adds a listening socket to @sockets. If *@port is 0, stores the port that the kernel chose. */
static gboolean
add_socket (GPtrArray *sockets, const char *ip, guint16 *port, GError **error)
{
  g_autoptr (GSocketAddress) address = g_inet_socket_address_new_from_string (ip, *port);

  if (!address)
    return inf_error_set (error, INF_ERROR_INVALID, "'%s' is not an IP address", ip);
  GSocketFamily family = g_socket_address_get_family (address);
  g_autoptr (GSocket) socket
      = g_socket_new (family, G_SOCKET_TYPE_STREAM, G_SOCKET_PROTOCOL_DEFAULT, error);
  if (!socket)
    return FALSE;
  if (family == G_SOCKET_FAMILY_IPV6)
    g_socket_set_option (socket, IPPROTO_IPV6, IPV6_V6ONLY, TRUE, NULL);
  /* Clients beyond GLib's default backlog of 10 would be delayed by a second. */
  g_socket_set_listen_backlog (socket, INF_HTTP_MAX_CONNECTIONS);
  if (!g_socket_bind (socket, address, TRUE, error) || !g_socket_listen (socket, error))
    return FALSE;
  g_autoptr (GSocketAddress) local = g_socket_get_local_address (socket, error);
  if (!local)
    return FALSE;
  *port = g_inet_socket_address_get_port (G_INET_SOCKET_ADDRESS (local));
  g_ptr_array_add (sockets, g_steal_pointer (&socket));
  return TRUE;
}

static GPtrArray *
listen_at_port (const char *address, guint16 *port, GError **error)
{
  g_autoptr (GPtrArray) sockets = g_ptr_array_new_with_free_func (g_object_unref);
  g_autoptr (GError) ipv6_error = NULL;

  if (address && !g_str_equal (address, "0.0.0.0") && !g_str_equal (address, "::"))
    return add_socket (sockets, address, port, error) ? g_steal_pointer (&sockets) : NULL;
  if (!add_socket (sockets, address ? "0.0.0.0" : "127.0.0.1", port, error))
    return NULL;
  /* IPv6 may be disabled, as in Docker. But another program must not have the same port there,
   * because clients of "localhost" would send it their tokens. */
  if (add_socket (sockets, address ? "::" : "::1", port, &ipv6_error)
      || !g_error_matches (ipv6_error, G_IO_ERROR, G_IO_ERROR_ADDRESS_IN_USE))
    return g_steal_pointer (&sockets);
  g_propagate_error (error, g_steal_pointer (&ipv6_error));
  return NULL;
}

/**
 * inf_http_listen:
 * @address: (nullable): an IP address; "0.0.0.0" or "::" for all; %NULL for localhost only
 * @port: (inout): the preferred port; changed to a free one if it is 0 or taken
 * @error: #INF_ERROR_INVALID or a #GIOErrorEnum
 *
 * Returns: (transfer full) (element-type GSocket) (nullable): the listening sockets
 */
GPtrArray *
inf_http_listen (const char *address, guint16 *port, GError **error)
{
  for (guint n_tries = 1;; n_tries++, *port = 0)
    {
      g_autoptr (GError) local_error = NULL;
      GPtrArray *sockets = listen_at_port (address, port, &local_error);

      if (sockets)
        return sockets;
      /* A port that is free for IPv4 can be taken for IPv6. */
      if (n_tries == 10 || !g_error_matches (local_error, G_IO_ERROR, G_IO_ERROR_ADDRESS_IN_USE))
        {
          g_propagate_error (error, g_steal_pointer (&local_error));
          return NULL;
        }
    }
}
