#include "cli/job/inf-step-channel.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"

#include <errno.h>
#include <gio/gunixfdlist.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#define POLL_MS 100
/* A job counts as running shortly before its server listens. */
#define START_TIMEOUT_US (20 * G_USEC_PER_SEC)

/* Fails with #INF_ERROR_BUSY if it may succeed later. Call inf_job_channel_run() on success. */
gboolean
inf_job_channel_open (InfJobChannel *self, InfDBusJobs1 *jobs, const char *job, GError **error)
{
  gint64 deadline_us = g_get_monotonic_time () + START_TIMEOUT_US;
  g_autoptr (GVariant) handle = NULL;
  g_autoptr (GUnixFDList) fds = NULL;

  while (!inf_dbus_jobs1_call_open_channel_sync (jobs, job, NULL, &handle, &fds, NULL, error))
    {
      if (!g_error_matches (*error, INF_ERROR, INF_ERROR_REFUSED)
          || g_get_monotonic_time () > deadline_us)
        return FALSE;
      g_clear_error (error);
      g_usleep (POLL_MS * 1000);
    }
  self->fd = g_unix_fd_list_get (fds, g_variant_get_handle (handle), error);
  if (self->fd < 0)
    return FALSE;
  self->unsent = g_byte_array_new ();
  return TRUE;
}

void
inf_job_channel_queue (InfJobChannel *self, InfStepFrameType type, const char *data,
                       gsize size_bytes)
{
  const InfStepFrameHeader header = { g_htonl (type), g_htonl (size_bytes) };

  g_byte_array_append (self->unsent, (const guint8 *)&header, sizeof header);
  g_byte_array_append (self->unsent, (const guint8 *)data, size_bytes);
}

static gboolean
read_input (InfJobChannel *self)
{
  char data[INF_STEP_CHUNK_BYTES];
  gssize n = read (self->in_fd, data, sizeof data);

  /* nohup makes the standard input unreadable. */
  if (n < 0 && errno != EBADF)
    return errno == EAGAIN || errno == EINTR;
  inf_job_channel_queue (self, INF_STEP_STDIN, data, MAX (n, 0));
  if (n <= 0)
    self->in_fd = -1;
  else
    self->last_input = (guint8)data[n - 1];
  return TRUE;
}

static gboolean
receive (int fd, void *data, gsize size_bytes)
{
  for (gsize done = 0; done < size_bytes;)
    {
      gssize n = read (fd, (char *)data + done, size_bytes - done);

      if (n <= 0)
        return FALSE;
      done += (gsize)n;
    }
  return TRUE;
}

static gboolean
handle_frame (InfJobChannel *self, int *ret_status, GError **error)
{
  InfStepFrameHeader header = { 0 };
  guint8 data[INF_STEP_CHUNK_BYTES];
  gboolean has_header = receive (self->fd, &header, sizeof header);
  guint32 type = g_ntohl (header.type), size_bytes = g_ntohl (header.size_bytes);

  if (!has_header || size_bytes > sizeof data || !receive (self->fd, data, size_bytes))
    return inf_error_set (error, INF_ERROR_UNREACHABLE,
                          "the job has stopped, or the connection to its host was lost");
  if (type == INF_STEP_STDOUT || type == INF_STEP_STDERR)
    {
      if (!self->on_output (self, type == INF_STEP_STDERR, data, size_bytes))
        return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write the command's output");
      return TRUE;
    }
  if (type != INF_STEP_EXIT || size_bytes != 1)
    return inf_error_set (error, INF_ERROR_BAD_DATA, "the job's host sent an invalid reply");
  *ret_status = data[0];
  return TRUE;
}

/* Copies the streams, and closes the channel. Returns the exit status, or -1 with @error set. */
int
inf_job_channel_run (InfJobChannel *self, GError **error)
{
  g_autoptr (GByteArray) unsent = self->unsent;
  inf_autofd int fd = self->fd;
  int status = -1;

  for (gboolean ok = TRUE; ok && status < 0;)
    {
      struct pollfd wait[] = { { fd, POLLIN | (unsent->len ? POLLOUT : 0) },
                               { unsent->len ? -1 : self->in_fd, POLLIN } };

      poll (wait, G_N_ELEMENTS (wait), self->on_poll ? POLL_MS : -1);
      if (self->on_poll)
        self->on_poll (self);
      if (wait[1].revents && !read_input (self))
        ok = inf_error_set_errno (error, INF_ERROR_FAILED, "cannot read standard input");
      /* The server may be waiting for its output to be read, so sending must not block. */
      gssize n
          = unsent->len ? send (fd, unsent->data, unsent->len, MSG_DONTWAIT | MSG_NOSIGNAL) : 0;
      if (n > 0)
        g_byte_array_remove_range (unsent, 0, n);
      if (ok && (wait[0].revents & ~POLLOUT))
        ok = handle_frame (self, &status, error);
    }
  return status;
}
