#include "discovery/link/session/inf-link-pump.h"

#include <errno.h>
#include <fcntl.h>
#include <glib-unix.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

/* Reopens a pipe or terminal in non-blocking mode. Setting O_NONBLOCK on the original would
 * affect every process that shares it, such as those that share a job launcher's standard
 * streams. Sockets do not need this because they support MSG_DONTWAIT. */
static int
reopen_nonblocking (int fd, int mode)
{
  g_autofree char *path = g_strdup_printf ("/proc/self/fd/%d", fd);
  int reopened = open (path, mode | O_NONBLOCK | O_CLOEXEC | O_NOCTTY);

  if (reopened < 0)
    {
      g_unix_set_fd_nonblocking (fd, TRUE, NULL);
      return fd;
    }
  close (fd);
  return reopened;
}

/* Regular files are not reopened, because that would lose the file position. */
static void
set_fd (InfLinkDescriptor *descriptor, int fd, int mode)
{
  struct stat info;

  descriptor->fd = fd;
  if (fd < 0 || fstat (fd, &info) != 0)
    return;
  descriptor->is_ready = TRUE;
  descriptor->is_socket = S_ISSOCK (info.st_mode);
  descriptor->is_device = S_ISCHR (info.st_mode);
  if (S_ISFIFO (info.st_mode) || descriptor->is_device)
    descriptor->fd = reopen_nonblocking (fd, mode);
}

/* Adds the descriptor to the epoll set. This fails harmlessly for a regular file, which is
 * always ready. */
static void
watch (InfLinkDescriptor *descriptor, guint32 events)
{
  struct epoll_event event = { .events = events | EPOLLET, .data.ptr = descriptor };

  if (descriptor->fd < 0 || descriptor->is_watched)
    return;
  descriptor->is_watched
      = epoll_ctl (descriptor->pump->epoll_fd, EPOLL_CTL_ADD, descriptor->fd, &event) == 0;
}

static gboolean
is_shared (const InfLinkPump *pump)
{
  return pump->in.fd >= 0 && pump->in.fd == pump->out.fd;
}

void
inf_link_pump_init (InfLinkPump *pump)
{
  pump->epoll_fd = -1;
  pump->in.pump = pump;
  pump->out.pump = pump;
  pump->in.fd = -1;
  pump->out.fd = -1;
}

/**
 * inf_link_pump_attach:
 * @pump: a channel end that has no descriptors yet
 * @splice: (transfer full): the descriptors
 * @epoll_fd: the epoll set to add them to. Each event's data points to the #InfLinkDescriptor,
 *   which is @pump->in for a socket used in both directions.
 */
void
inf_link_pump_attach (InfLinkPump *pump, const InfSplice *splice, int epoll_fd)
{
  gboolean is_one = splice->in_fd >= 0 && splice->in_fd == splice->out_fd;

  pump->epoll_fd = epoll_fd;
  set_fd (&pump->in, splice->in_fd, O_RDONLY);
  if (is_one && !pump->in.is_socket)
    set_fd (&pump->out, fcntl (pump->in.fd, F_DUPFD_CLOEXEC, 3), O_WRONLY);
  else
    set_fd (&pump->out, splice->out_fd, O_WRONLY);

  watch (&pump->in, EPOLLIN | EPOLLRDHUP | (is_shared (pump) ? EPOLLOUT : 0));
}

static void
close_descriptor (InfLinkDescriptor *descriptor)
{
  if (descriptor->fd < 0)
    return;
  /* close() alone leaves the file in the epoll set if another descriptor refers to it. */
  if (descriptor->is_watched)
    epoll_ctl (descriptor->pump->epoll_fd, EPOLL_CTL_DEL, descriptor->fd, NULL);
  close (descriptor->fd);
  descriptor->fd = -1;
  descriptor->is_ready = FALSE;
  descriptor->is_watched = FALSE;
}

static void
reset_on_close (int socket_fd)
{
  const struct linger reset = { .l_onoff = 1, .l_linger = 0 };

  setsockopt (socket_fd, SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
}

/**
 * inf_link_pump_close:
 * @is_abort: whether to reset a socket, so that its reader can distinguish an abort from end of
 *   file
 *
 * Closes all descriptors and discards pending data. The pump cannot be attached again.
 */
void
inf_link_pump_close (InfLinkPump *pump, gboolean is_abort)
{
  if (is_abort && pump->out.is_socket && pump->out.fd >= 0)
    reset_on_close (pump->out.fd);
  if (is_shared (pump))
    pump->out.fd = -1;
  close_descriptor (&pump->in);
  close_descriptor (&pump->out);
  inf_byte_queue_clear (&pump->pending);
}

void
inf_splice_close (const InfSplice *splice)
{
  if (splice->in_fd >= 0)
    close (splice->in_fd);
  if (splice->out_fd >= 0 && splice->out_fd != splice->in_fd)
    close (splice->out_fd);
}

/**
 * inf_splice_reset:
 * @splice: (transfer full): the descriptors
 *
 * Closes descriptors that were meant for a channel that has already been aborted, and resets the
 * socket.
 */
void
inf_splice_reset (const InfSplice *splice)
{
  if (splice->out_fd >= 0)
    reset_on_close (splice->out_fd);
  inf_splice_close (splice);
}

/**
 * inf_link_pump_read:
 * @data: (out): the buffer
 * @size_bytes: the size of the buffer, greater than 0
 * @ret_size_bytes: (out): the number of bytes read, set for %INF_LINK_READ_BYTES
 *
 * Reads from the channel's local input descriptor. A short read marks the descriptor as not ready,
 * which saves a system call that would return EAGAIN.
 */
InfLinkRead
inf_link_pump_read (InfLinkPump *pump, guint8 *data, gsize size_bytes, gsize *ret_size_bytes)
{
  InfLinkDescriptor *from = &pump->in;
  gssize n;

  do
    n = from->is_socket ? recv (from->fd, data, size_bytes, MSG_DONTWAIT)
                        : read (from->fd, data, size_bytes);
  while (n < 0 && errno == EINTR);

  if (n > 0)
    {
      if ((gsize)n < size_bytes && from->is_watched && !from->has_hung_up)
        from->is_ready = FALSE;
      *ret_size_bytes = n;
      return INF_LINK_READ_BYTES;
    }
  from->is_ready = FALSE;
  if (n == 0)
    return INF_LINK_READ_END;
  if (errno == EAGAIN)
    return INF_LINK_READ_AGAIN;
  /* A pseudo-terminal returns EIO when its other side is closed. For a file, EIO is a real
   * error. */
  return errno == EIO && from->is_device ? INF_LINK_READ_END : INF_LINK_READ_BROKEN;
}

static gssize
write_some (InfLinkDescriptor *to, const guint8 *data, gsize size_bytes)
{
  gssize n;

  do
    n = to->is_socket ? send (to->fd, data, size_bytes, MSG_DONTWAIT | MSG_NOSIGNAL)
                      : write (to->fd, data, size_bytes);
  while (n < 0 && errno == EINTR);
  if (n >= 0)
    return n;
  return errno == EAGAIN ? 0 : -1;
}

/* Handles a write error by discarding the output's data. A socket that is also the input stays
 * open after EPIPE, because it may hold unread data. Returns FALSE for its other errors: a reset is
 * reported only once, so a later read would mistake it for end of file. */
static gboolean
discard_output (InfLinkPump *pump, gsize size_bytes, gsize *ret_consumed_bytes)
{
  InfLinkDescriptor *to = &pump->out;

  if (!is_shared (pump))
    close_descriptor (to);
  else if (errno == EPIPE)
    pump->is_socket_closed = TRUE;
  else
    return FALSE;
  *ret_consumed_bytes = inf_byte_queue_get_size (&pump->pending) + size_bytes;
  inf_byte_queue_clear (&pump->pending);
  return TRUE;
}

static void
wait_until_writable (InfLinkPump *pump, InfLinkDescriptor *to)
{
  to->is_ready = FALSE;
  if (!is_shared (pump))
    watch (to, EPOLLOUT);
}

/**
 * inf_link_pump_write:
 * @data: (array length=size_bytes): the received bytes
 * @ret_consumed_bytes: (out): the number of bytes written or discarded, including bytes that were
 *   queued earlier
 *
 * Writes as much as possible to the channel's local output descriptor, and queues the rest.
 * Everything is queued if no descriptors are attached yet.
 *
 * Returns: %FALSE if the socket has failed and the channel must be aborted
 */
gboolean
inf_link_pump_write (InfLinkPump *pump, const guint8 *data, gsize size_bytes,
                     gsize *ret_consumed_bytes)
{
  InfLinkDescriptor *to = &pump->out;
  gssize n = 0;

  *ret_consumed_bytes = 0;
  if (pump->epoll_fd >= 0 && to->fd < 0)
    {
      *ret_consumed_bytes = size_bytes;
      return TRUE;
    }
  if (to->is_ready && inf_byte_queue_get_size (&pump->pending) == 0)
    {
      n = write_some (to, data, size_bytes);
      if (n < 0)
        return discard_output (pump, size_bytes, ret_consumed_bytes);
      if ((gsize)n < size_bytes)
        wait_until_writable (pump, to);
    }
  inf_byte_queue_add (&pump->pending, data + n, size_bytes - n);
  *ret_consumed_bytes = n;
  return TRUE;
}

/**
 * inf_link_pump_flush:
 * @ret_consumed_bytes: (out): the number of bytes written or discarded
 *
 * Writes queued data to the channel's local output descriptor, which must already be attached.
 *
 * Returns: %FALSE if the socket has failed and the channel must be aborted
 */
gboolean
inf_link_pump_flush (InfLinkPump *pump, gsize *ret_consumed_bytes)
{
  InfLinkDescriptor *to = &pump->out;
  InfByteQueue *pending = &pump->pending;
  gsize size = inf_byte_queue_get_size (pending);

  *ret_consumed_bytes = 0;
  if (size == 0)
    return TRUE;
  if (to->fd < 0)
    return discard_output (pump, 0, ret_consumed_bytes);
  if (!to->is_ready)
    return TRUE;
  gssize n = write_some (to, inf_byte_queue_peek (pending), size);
  if (n < 0)
    return discard_output (pump, 0, ret_consumed_bytes);
  inf_byte_queue_drop (pending, n);
  if ((gsize)n < size)
    wait_until_writable (pump, to);
  *ret_consumed_bytes = n;
  return TRUE;
}

/**
 * inf_link_pump_end_output:
 *
 * Signals end of file to the reader of an output. No data may be pending for that output.
 */
void
inf_link_pump_end_output (InfLinkPump *pump)
{
  InfLinkDescriptor *to = &pump->out;

  if (to->fd < 0)
    return;
  if (to->is_socket)
    shutdown (to->fd, SHUT_WR);
  else
    close_descriptor (to);
}

/**
 * inf_link_pump_stop_input:
 *
 * Stops reading an input. A process that keeps writing to it gets EPIPE instead of blocking
 * forever.
 */
void
inf_link_pump_stop_input (InfLinkPump *pump)
{
  InfLinkDescriptor *from = &pump->in;

  if (!is_shared (pump))
    close_descriptor (from);
  else
    shutdown (from->fd, SHUT_RD);
  from->is_ready = FALSE;
}

gboolean
inf_link_pump_has_pending (const InfLinkPump *pump)
{
  return inf_byte_queue_get_size (&pump->pending) > 0;
}
