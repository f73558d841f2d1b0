#include "grid/sandbox/helper/inf-proxy-socket.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "grid/sandbox/helper/inf-netlink.h"
#include "grid/sandbox/inf-sandbox-config.h"

#include <arpa/inet.h>
#include <errno.h>
#include <gio/gio.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#define BACKLOG 128

/**
 * inf_proxy_socket_new:
 * @error: #INF_ERROR_FAILED
 *
 * Adds %INF_SANDBOX_PROXY_ADDRESS to the job's network namespace, which this thread must be in, and
 * listens there. infinityd serves the proxy on this socket.
 *
 * Returns: (transfer full): a non-blocking listening socket, or -1 on failure
 */
int
inf_proxy_socket_new (GError **error)
{
  const struct sockaddr_in address = { .sin_family = AF_INET,
                                       .sin_addr.s_addr = inet_addr (INF_SANDBOX_PROXY_ADDRESS),
                                       .sin_port = htons (INF_SANDBOX_PROXY_PORT) };
  g_autoptr (InfNetlink) netlink = inf_netlink_open (error);
  inf_autofd int fd = -1;

  if (!netlink
      || !inf_netlink_add_address (netlink, "lo", ntohl (address.sin_addr.s_addr), 32, error))
    return -1;
  fd = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd >= 0 && bind (fd, (const struct sockaddr *)&address, sizeof address) == 0
      && listen (fd, BACKLOG) == 0)
    return g_steal_fd (&fd);
  inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create the proxy socket");
  return -1;
}
