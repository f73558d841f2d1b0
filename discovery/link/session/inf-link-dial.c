#include "discovery/link/session/inf-link-session-private.h"

#include "common/inf-error.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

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

static gboolean
parse_address (const char *text, struct sockaddr_storage *ret_address, socklen_t *ret_length,
               GError **error)
{
  g_autoptr (GSocketAddress) address = inf_link_parse_address (text);

  if (!address)
    return inf_error_set (error, INF_ERROR_INVALID, "invalid address '%s': expected IP:PORT", text);
  *ret_length = g_socket_address_get_native_size (address);
  return g_socket_address_to_native (address, ret_address, sizeof *ret_address, error);
}

static gboolean
wait_connected (int fd, int wake_fd, guint timeout_ms, GError **error)
{
  struct pollfd polled[2] = { { fd, POLLOUT, 0 }, { wake_fd, POLLIN, 0 } };
  int cause = 0;
  socklen_t length = sizeof cause;
  int n;

  do
    n = poll (polled, G_N_ELEMENTS (polled), timeout_ms);
  while (n < 0 && errno == EINTR);
  if (n == 0)
    cause = ETIMEDOUT;
  else if (polled[0].revents == 0)
    cause = ECANCELED;
  else
    getsockopt (fd, SOL_SOCKET, SO_ERROR, &cause, &length);
  if (cause == 0)
    return TRUE;
  g_set_error_literal (error, INF_ERROR, INF_ERROR_UNREACHABLE, g_strerror (cause));
  return FALSE;
}

static int
connect_to (const char *text, int wake_fd, guint timeout_ms, GError **error)
{
  struct sockaddr_storage address;
  socklen_t length;

  if (!parse_address (text, &address, &length, error))
    return -1;
  int fd = socket (address.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd >= 0 && connect (fd, (struct sockaddr *)&address, length) < 0 && errno != EINPROGRESS)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_UNREACHABLE, g_strerror (errno));
      close (fd);
      return -1;
    }
  if (fd < 0)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_FAILED, g_strerror (errno));
      return -1;
    }
  if (!wait_connected (fd, wake_fd, timeout_ms, error))
    {
      close (fd);
      return -1;
    }
  return fd;
}

/**
 * inf_link_dial:
 * @wake_fd: interrupts the wait when it becomes readable
 * @address_timeout_ms: the timeout for each address
 * @index: (inout): the first address to try; set to the index after the one that connected
 * @error: (optional): #INF_ERROR_UNREACHABLE, with the error of each address in the message
 *
 * Tries the addresses of @endpoint in order.
 *
 * Returns: a connected socket, or -1
 */
static int
inf_link_dial (InfEndpoint *endpoint, int wake_fd, guint address_timeout_ms, guint *index,
               GError **error)
{
  const char *const *addresses = inf_endpoint_get_addresses (endpoint);
  g_autoptr (GString) errors = g_string_new (NULL);

  while (addresses[*index])
    {
      const char *address = addresses[(*index)++];
      g_autoptr (GError) local_error = NULL;
      int fd = connect_to (address, wake_fd, address_timeout_ms, &local_error);
      if (fd >= 0)
        return fd;
      g_string_append_printf (errors, "%s%s: %s", errors->len > 0 ? "; " : "", address,
                              local_error->message);
    }
  g_set_error_literal (error, INF_ERROR, INF_ERROR_UNREACHABLE,
                       errors->len > 0 ? errors->str : "no known address");
  return -1;
}

/* Runs the handshake. A session without a socket tries each address of its endpoint in turn. */
gboolean
inf_link_dial_and_authenticate (InfLinkSession *session, const InfLinkHandshakeOptions *options)
{
  GError **error = &session->error;
  gboolean is_up = FALSE;
  guint index = 0;
  int fd;

  if (inf_link_connection_get_fd (session->connection) >= 0)
    return inf_link_connection_authenticate (session->connection, options, &session->login, error);
  g_mutex_lock (&session->lock);
  session->wake_fd = eventfd (session->is_closing, EFD_CLOEXEC);
  g_mutex_unlock (&session->lock);
  while (!is_up && !g_error_matches (*error, INF_ERROR, INF_ERROR_DENIED)
         && (fd = inf_link_dial (session->endpoint, session->wake_fd, 3000, &index,
                                 *error ? NULL : error))
                >= 0)
    {
      g_clear_error (error);
      g_mutex_lock (&session->lock);
      inf_link_connection_free (session->connection);
      session->connection = inf_link_connection_new (fd, &session->first_route);
      if (session->is_closing)
        inf_link_connection_shut_down (session->connection);
      g_mutex_unlock (&session->lock);
      is_up
          = inf_link_connection_authenticate (session->connection, options, &session->login, error);
    }
  g_mutex_lock (&session->lock);
  close (g_steal_fd (&session->wake_fd));
  g_mutex_unlock (&session->lock);
  if (g_error_matches (*error, INF_ERROR, INF_ERROR_DENIED))
    g_prefix_error (error, "%s rejected the connection: ", session->peer_name);
  else
    g_prefix_error (error, "cannot reach %s: ", session->peer_name);
  return is_up;
}
