#include "discovery/gossip/socket/inf-interface-watch.h"
#include "common/inf-fd.h"

#include <errno.h>
#include <linux/rtnetlink.h>
#include <sys/socket.h>
#include <unistd.h>

struct _InfInterfaceWatch
{
  int fd;
  GSource *source;
  GSourceFunc changed;
  gpointer data;
};

/* The message contents are ignored, because the callback rescans all interfaces. ENOBUFS means
 * that messages were lost, which also counts as a change. */
static gboolean
on_readable (int fd, GIOCondition condition, gpointer data)
{
  InfInterfaceWatch *watch = data;
  guint8 buffer[8192];
  gboolean has_changed = FALSE;
  gssize size;

  while ((size = recv (fd, buffer, sizeof buffer, 0)) > 0 || (size < 0 && errno == ENOBUFS))
    has_changed = TRUE;
  if (has_changed)
    watch->changed (watch->data);
  return G_SOURCE_CONTINUE;
}

/**
 * inf_interface_watch_new:
 * @context: (nullable): the context in which @changed is called
 * @changed: called after a change, often several times in a row. It must not free the watch, and
 *   its return value is ignored.
 *
 * Returns: (transfer full) (nullable): the watch, or %NULL if rtnetlink is unavailable
 */
InfInterfaceWatch *
inf_interface_watch_new (GMainContext *context, GSourceFunc changed, gpointer data)
{
  struct sockaddr_nl name = {
    .nl_family = AF_NETLINK,
    .nl_groups = RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR,
  };
  inf_autofd int fd = socket (AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);

  if (fd < 0 || bind (fd, (struct sockaddr *)&name, sizeof name) != 0)
    return NULL;
  InfInterfaceWatch *watch = g_new0 (InfInterfaceWatch, 1);
  watch->fd = g_steal_fd (&fd);
  watch->changed = changed;
  watch->data = data;
  watch->source = g_unix_fd_source_new (watch->fd, G_IO_IN);
  g_source_set_callback (watch->source, G_SOURCE_FUNC (on_readable), watch, NULL);
  g_source_attach (watch->source, context);
  return watch;
}

void
inf_interface_watch_free (InfInterfaceWatch *watch)
{
  g_source_destroy (watch->source);
  g_source_unref (watch->source);
  close (watch->fd);
  g_free (watch);
}
