#include "grid/host/inf-host-lease-private.h"

#include "common/inf-error.h"

#include <errno.h>
#include <fcntl.h>
#include <glib-unix.h>
#include <sys/stat.h>
#include <unistd.h>

/* A job's output reaches the submitter inside Open MPI's own streams, which the host does not
 * parse. infinity-tee writes a copy to a FIFO, so that the host's owner can see it too. */

#define PART_SIZE_BYTES 65536
#define FIFO_NAME "log"

static gboolean
on_output (int fd, GIOCondition condition, gpointer user_data)
{
  InfHostLease *self = user_data;
  guint8 data[PART_SIZE_BYTES];
  gssize n = read (fd, data, sizeof data);

  /* Read once per main loop iteration, so that endless output cannot starve the daemon. */
  if (n > 0)
    inf_lease_log_append (self->log, data, (gsize)n);
  return n > 0 || errno == EAGAIN || errno == EINTR ? G_SOURCE_CONTINUE : G_SOURCE_REMOVE;
}

/**
 * inf_host_lease_open_log:
 * @lease: must have a directory
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): the path of the FIFO that receives the job's output
 */
char *
inf_host_lease_open_log (InfHostLease *lease, GError **error)
{
  g_autofree char *path = g_build_filename (inf_lease_dir_get_path (lease->dir), FIFO_NAME, NULL);

  if (lease->log_fd >= 0)
    return g_steal_pointer (&path);
  /* The job may run as a different user. The directory's mode keeps all other users out. */
  if (mkfifo (path, 0622) == 0 && chmod (path, 0622) == 0)
    /* O_RDWR avoids end-of-file between one writer and the next. */
    lease->log_fd = open (path, O_RDWR | O_NONBLOCK | O_CLOEXEC);
  if (lease->log_fd < 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", path);
      return NULL;
    }
  lease->log = inf_lease_log_new ();
  lease->log_source = g_unix_fd_add (lease->log_fd, G_IO_IN, on_output, lease);
  return g_steal_pointer (&path);
}

void
inf_host_lease_close_log (InfHostLease *lease)
{
  g_clear_handle_id (&lease->log_source, g_source_remove);
  if (lease->log_fd >= 0)
    close (lease->log_fd);
  lease->log_fd = -1;
}

/**
 * inf_host_lease_read_log:
 *
 * Works like inf_lease_log_read(), but returns no bytes if the log is not open yet.
 */
GBytes *
inf_host_lease_read_log (InfHostLease *lease, guint64 offset, gsize max_bytes, guint64 *ret_start)
{
  *ret_start = 0;
  if (lease->log)
    return inf_lease_log_read (lease->log, offset, max_bytes, ret_start);
  return g_bytes_new (NULL, 0);
}
