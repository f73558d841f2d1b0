#include "grid/runtime/step/inf-step-socket.h"

#include "grid/runtime/mpi/inf-step-protocol.h"
#include "grid/runtime/step/inf-step-hosts.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

/* TCP sockets in the job network. */

/* Listens on a free port of the first host, and sets @variable to ADDRESS:PORT. Returns the socket,
 * or -1. */
int
inf_step_listen (const char *variable)
{
  struct sockaddr_in address = { .sin_family = AF_INET };
  socklen_t length = sizeof address;
  int fd = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  char endpoint[32];

  if (fd < 0)
    return -1;
  if (bind (fd, (struct sockaddr *)&address, sizeof address) != 0 || listen (fd, SOMAXCONN) != 0)
    return -1;
  if (getsockname (fd, (struct sockaddr *)&address, &length) != 0)
    return -1;
  snprintf (endpoint, sizeof endpoint, "%s:%u", inf_step_hosts_get_first_address (),
            ntohs (address.sin_port));
  setenv (variable, endpoint, 1);
  return fd;
}

static int
connect_to (const struct sockaddr *address, socklen_t length)
{
  int fd = socket (address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);

  if (fd < 0)
    return -1;
  if (connect (fd, address, length) != 0)
    {
      close (fd);
      return -1;
    }
  return fd;
}

/* Returns a connection to @endpoint, which is an ADDRESS:PORT from inf_step_listen(), or -1. */
int
inf_step_connect_to_endpoint (const char *endpoint)
{
  struct sockaddr_in address = { .sin_family = AF_INET };
  char host[INET_ADDRSTRLEN];
  unsigned short port;

  if (sscanf (endpoint, "%15[^:]:%hu", host, &port) != 2)
    return -1;
  if (inet_pton (AF_INET, host, &address.sin_addr) != 1)
    return -1;
  address.sin_port = htons (port);
  return connect_to ((struct sockaddr *)&address, sizeof address);
}

/* Returns a connection to @port on any of the addresses of this host, which is the first, or -1. */
int
inf_step_connect_to_own_port (unsigned short port)
{
  struct sockaddr_in ipv4 = { .sin_family = AF_INET,
                              .sin_port = htons (port),
                              .sin_addr.s_addr = htonl (INADDR_LOOPBACK) };
  struct sockaddr_in6 ipv6
      = { .sin6_family = AF_INET6, .sin6_port = htons (port), .sin6_addr = IN6ADDR_LOOPBACK_INIT };
  int fd = connect_to ((struct sockaddr *)&ipv4, sizeof ipv4);

  if (fd < 0)
    fd = connect_to ((struct sockaddr *)&ipv6, sizeof ipv6);
  if (fd < 0)
    {
      inet_pton (AF_INET, INF_STEP_FIRST_HOST_ADDRESS, &ipv4.sin_addr);
      fd = connect_to ((struct sockaddr *)&ipv4, sizeof ipv4);
    }
  if (fd >= 0)
    inf_step_disable_delay (fd);
  return fd;
}

/* Makes the socket send short writes at once. */
void
inf_step_disable_delay (int fd)
{
  int value = 1;

  setsockopt (fd, IPPROTO_TCP, TCP_NODELAY, &value, sizeof value);
}

/* Writes to a corked socket are sent together. */
void
inf_step_cork (int fd, bool is_corked)
{
  int value = is_corked ? 1 : 0;

  setsockopt (fd, IPPROTO_TCP, TCP_CORK, &value, sizeof value);
}

/* Sends a Slurm command its exit status and its output or error, and closes @fd. */
void
inf_step_reply (int fd, int status, const char *text)
{
  dprintf (fd, "%c%s%c", status, text, '\0');
  close (fd);
}
