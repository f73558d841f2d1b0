#include "grid/runtime/sandbox/inf-device-watch.h"

#include "common/inf-fd.h"
#include "grid/runtime/sandbox/inf-device.h"

#include <sys/inotify.h>
#include <unistd.h>

/* Programs open a device for writing. Bubblewrap opens it with O_PATH, which Linux reports before
 * version 6.10, so a file that is closed without having been writable does not count. */

struct _InfDeviceWatch
{
  int fd;
  int n_open;
  gboolean was_used; /* also if that is unknown */
};

/* @nodes: (element-type InfDeviceFile): the shared ones are ignored */
InfDeviceWatch *
inf_device_watch_new (const GPtrArray *nodes)
{
  InfDeviceWatch *self = g_new0 (InfDeviceWatch, 1);

  self->fd = inotify_init1 (IN_CLOEXEC | IN_NONBLOCK);
  for (guint i = 0; i < nodes->len; i++)
    {
      const InfDeviceFile *node = nodes->pdata[i];

      if (node->is_shared)
        continue;
      int id = inotify_add_watch (self->fd, node->host_path, IN_OPEN | IN_CLOSE);
      if (id < 0)
        self->was_used = TRUE;
    }
  return self;
}

void
inf_device_watch_free (InfDeviceWatch *self)
{
  inf_fd_clear (&self->fd);
  g_free (self);
}

/* Returns %TRUE if in doubt. */
gboolean
inf_device_watch_was_opened (InfDeviceWatch *self)
{
  struct inotify_event event;

  while (!self->was_used && read (self->fd, &event, sizeof event) == sizeof event)
    {
      if (event.mask & IN_OPEN)
        self->n_open++;
      else if (event.mask & IN_CLOSE_NOWRITE)
        self->n_open = MAX (self->n_open - 1, 0);
      else
        self->was_used = TRUE;
    }
  return self->was_used || self->n_open > 0;
}
