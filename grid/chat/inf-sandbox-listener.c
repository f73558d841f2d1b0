#include "grid/chat/inf-sandbox-listener.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"

#include <fcntl.h>
#include <glib/gstdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/**
 * inf_sandbox_listener_open:
 * @type: %SOCK_STREAM or %SOCK_SEQPACKET
 * @error: #INF_ERROR_FAILED
 *
 * Creates the Unix socket @name in @dir, for a program in a sandbox to connect to. It is bound
 * through the directory's descriptor, because the path may not fit into a socket address.
 *
 * Returns: (transfer full): a listening, non-blocking socket, or -1
 */
int
inf_sandbox_listener_open (const char *dir, const char *name, int type, int backlog, GError **error)
{
  struct sockaddr_un address = { .sun_family = AF_UNIX };
  g_autofree char *path = g_build_filename (dir, name, NULL);
  inf_autofd int dir_fd = open (dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
  inf_autofd int fd = socket (AF_UNIX, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  gboolean ok = dir_fd >= 0 && fd >= 0;

  g_snprintf (address.sun_path, sizeof address.sun_path, "/proc/self/fd/%d/%s", dir_fd, name);
  if (ok)
    g_unlink (path);
  /* The sandbox may run as another user, who is not known yet. */
  ok = ok && bind (fd, (struct sockaddr *)&address, sizeof address) == 0
       && g_chmod (path, 0666) == 0 && g_chmod (dir, 0711) == 0 && listen (fd, backlog) == 0;
  if (!ok)
    inf_error_set_errno (error, INF_ERROR_FAILED, "%s", path);
  return ok ? g_steal_fd (&fd) : -1;
}
