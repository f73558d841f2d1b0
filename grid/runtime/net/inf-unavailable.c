#include "grid/runtime/net/inf-unavailable.h"

#include <errno.h>
#include <glib-unix.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

/* The request is not parsed. It is read to its end nevertheless, because closing a socket with
 * unread data resets the connection, and the client would lose the response. */

#define TIMEOUT_MS 10000
#define MAX_REQUEST_BYTES (256 * 1024)
#define BODY                                                                                       \
  "{\"status\":503,\"code\":\"Unreachable\",\"title\":\"Service Unavailable\","                    \
  "\"detail\":\"the job's submitter is unreachable; try again later\"}\n"

typedef struct
{
  int fd;
  InfStreamPermit *permit;
  gsize read_bytes;
  guint watch, timer;
} Client;

static void
client_free (Client *client)
{
  g_source_remove (client->watch);
  g_source_remove (client->timer);
  close (client->fd);
  inf_stream_permit_free (client->permit);
  g_free (client);
}

static gboolean
respond (int fd)
{
  g_autofree char *response = g_strdup_printf ("HTTP/1.1 503 Service Unavailable\r\n"
                                               "Retry-After: 10\r\n"
                                               "Connection: close\r\n"
                                               "Content-Type: application/problem+json\r\n"
                                               "Content-Length: %zu\r\n\r\n%s",
                                               strlen (BODY), BODY);

  return send (fd, response, strlen (response), MSG_DONTWAIT | MSG_NOSIGNAL) > 0
         && shutdown (fd, SHUT_WR) == 0;
}

static gboolean
on_readable (int fd, GIOCondition condition, gpointer user_data)
{
  Client *client = user_data;
  char data[16384];
  gssize n = recv (fd, data, sizeof data, MSG_DONTWAIT);

  if (n < 0 && (errno == EAGAIN || errno == EINTR))
    return G_SOURCE_CONTINUE;
  if (n <= 0 || client->read_bytes > MAX_REQUEST_BYTES
      || (client->read_bytes == 0 && !respond (fd)))
    {
      client_free (client);
      return G_SOURCE_REMOVE;
    }
  client->read_bytes += (gsize)n;
  return G_SOURCE_CONTINUE;
}

static gboolean
on_timeout (gpointer client)
{
  client_free (client);
  return G_SOURCE_REMOVE;
}

/**
 * inf_unavailable_serve:
 * @fd: (transfer full): a connection from an untrusted process
 * @permit: (transfer full): freed when the connection is closed
 *
 * Responds with status 503, and closes the connection.
 */
void
inf_unavailable_serve (int fd, InfStreamPermit *permit)
{
  Client *client = g_new (Client, 1);

  *client = (Client){ fd, permit };
  client->watch = g_unix_fd_add (fd, G_IO_IN, on_readable, client);
  client->timer = g_timeout_add (TIMEOUT_MS, on_timeout, client);
}
