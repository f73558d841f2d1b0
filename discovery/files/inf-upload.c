#include "discovery/files/inf-upload.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-sparse.h"
#include "common/inf-thread-pool.h"
#include "discovery/files/inf-object-stream.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include <unistd.h>

/* The thread writes to a pipe that a link channel reads, so it blocks while the peer does not
 * read. It ends when all data is written, the channel closes the pipe, or the peer is idle. */

#define PIPE_SIZE_BYTES (256 * 1024)
#define BUFFER_SIZE_BYTES (64 * 1024)

static InfThreadPool pool = { .name = "upload", .max_threads = INF_UPLOAD_MAX_THREADS };

struct _InfUpload
{
  gatomicrefcount ref_count;
  InfStore *store;
  InfTraffic *traffic;
  GArray *ids; /* of InfObjectId */
  const InfObjectId *sending;
  gboolean obeys_monthly_limit;
  int fd;
  guint8 *buffer; /* pending output */
  gsize n_buffered;
  gint is_finished;
  gint64 active_us;
};

void
inf_upload_unref (InfUpload *upload)
{
  if (!upload || !g_atomic_ref_count_dec (&upload->ref_count))
    return;
  inf_traffic_unref (upload->traffic);
  inf_store_unref (upload->store);
  g_array_unref (upload->ids);
  g_free (upload->buffer);
  g_free (upload);
}

static void
record_activity (InfUpload *self)
{
  __atomic_store_n (&self->active_us, g_get_monotonic_time (), __ATOMIC_RELAXED);
}

static gboolean
flush (InfUpload *self)
{
  const guint8 *data = self->buffer;

  while (self->n_buffered > 0)
    {
      gsize portion = inf_traffic_get_portion (self->traffic, INF_TRAFFIC_UP);
      gssize n = write (self->fd, data, MIN (self->n_buffered, portion));
      struct pollfd writable = { self->fd, POLLOUT };
      if (n < 0 && errno == EAGAIN && poll (&writable, 1, INF_UPLOAD_IDLE_TIMEOUT_S * 1000) > 0)
        continue;
      if (n < 0)
        return FALSE;
      record_activity (self);
      inf_traffic_pace (self->traffic, INF_TRAFFIC_UP, (gsize)n);
      data += n;
      self->n_buffered -= (gsize)n;
    }
  return TRUE;
}

static gboolean
ensure_space (InfUpload *self, gsize n_bytes)
{
  return self->n_buffered + n_bytes <= BUFFER_SIZE_BYTES || flush (self);
}

static gboolean
send_number (InfUpload *self, const guint8 *bytes, gsize n_bytes)
{
  if (!ensure_space (self, n_bytes))
    return FALSE;
  memcpy (self->buffer + self->n_buffered, bytes, n_bytes);
  self->n_buffered += n_bytes;
  return TRUE;
}

/* Checks that the monthly limit is not reached and that the file is still in the store. A file
 * in one of the owner's shared folders can be changed or unshared during the upload. */
static gboolean
may_continue (InfUpload *self)
{
  return inf_store_has (self->store, self->sending)
         && (!self->obeys_monthly_limit || inf_traffic_check_month (self->traffic, NULL));
}

/* Copies instead of splicing, because spliced pages would expose later writes to the file. */
static gboolean
send_data (InfUpload *self, int from_fd, guint64 offset, guint64 end)
{
  while (offset < end)
    {
      if (self->n_buffered == BUFFER_SIZE_BYTES && !(flush (self) && may_continue (self)))
        return FALSE;
      gssize n
          = pread (from_fd, self->buffer + self->n_buffered,
                   (gsize)MIN (end - offset, BUFFER_SIZE_BYTES - self->n_buffered), (off_t)offset);
      if (n < 0 && errno == EINTR)
        continue;
      if (n <= 0)
        return FALSE;
      self->n_buffered += (gsize)n;
      offset += (guint64)n;
    }
  return TRUE;
}

static gboolean
send_parts (InfUpload *self, int from_fd)
{
  guint8 part[INF_OBJECT_STREAM_PART_BYTES];
  guint64 offset = 0, end;
  gboolean is_hole;

  for (; inf_sparse_next (from_fd, offset, &end, &is_hole); offset = end)
    {
      inf_object_stream_write_part (part, end - offset, is_hole);
      if (!send_number (self, part, sizeof part)
          || (!is_hole && !send_data (self, from_fd, offset, end)))
        return FALSE;
    }
  return TRUE;
}

static gboolean
send_framed (InfUpload *self, int from_fd, guint64 size_bytes)
{
  guint8 head[INF_OBJECT_STREAM_HEAD_BYTES];

  inf_object_stream_write_head (head, size_bytes, inf_sparse_count_data (from_fd));
  return send_number (self, head, sizeof head) && send_parts (self, from_fd);
}

static gboolean
send_object (InfUpload *self)
{
  guint8 head[INF_OBJECT_STREAM_HEAD_BYTES];
  g_autoptr (GError) error = NULL;
  guint64 size_bytes;
  inf_autofd int fd = inf_store_open_unchecked (self->store, self->sending, &size_bytes, &error);

  if (fd < 0)
    {
      g_info ("cannot send a requested file: %s", error->message);
      inf_object_stream_write_missing (head);
      return send_number (self, head, sizeof head);
    }
  return send_framed (self, fd, size_bytes);
}

/* Verifies the objects after sending, so that a corrupt one is not sent again. Verifying first
 * would only delay the receiver, which verifies them anyway. */
static void
check_all (InfUpload *self)
{
  for (guint i = 0; i < self->ids->len; i++)
    {
      guint64 size_bytes;
      int fd = inf_store_open_object (self->store, &g_array_index (self->ids, InfObjectId, i),
                                      &size_bytes, NULL);
      if (fd >= 0)
        close (fd);
    }
}

static void
upload_in_thread (gpointer data)
{
  InfUpload *self = data;
  gboolean is_sent = TRUE;

  for (guint i = 0; i < self->ids->len && is_sent; i++)
    {
      self->sending = &g_array_index (self->ids, InfObjectId, i);
      inf_store_begin_sending (self->store, self->sending);
      is_sent = send_object (self);
      inf_store_end_sending (self->store, self->sending);
    }
  if (is_sent)
    flush (self);
  close (self->fd);
  record_activity (self);
  g_atomic_int_set (&self->is_finished, TRUE);
  check_all (self);
  inf_upload_unref (self);
}

/**
 * inf_upload_start:
 * @ids: (element-type InfObjectId): the objects to send, in order
 * @obeys_monthly_limit: whether to stop when the monthly limit is reached
 * @ret_fd: (out) (transfer full): yields the stream described in inf-object-stream.c; closing it
 *   cancels the upload
 * @error: set if the process is out of descriptors or threads
 */
InfUpload *
inf_upload_start (InfStore *store, InfTraffic *traffic, GArray *ids, gboolean obeys_monthly_limit,
                  int *ret_fd, GError **error)
{
  int fds[2];

  if (pipe2 (fds, O_CLOEXEC) != 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create a pipe");
      return NULL;
    }
  fcntl (fds[1], F_SETPIPE_SZ, PIPE_SIZE_BYTES);
  fcntl (fds[1], F_SETFL, O_NONBLOCK);
  InfUpload *upload = g_new0 (InfUpload, 1);
  g_atomic_ref_count_init (&upload->ref_count);
  upload->store = inf_store_ref (store);
  upload->traffic = inf_traffic_ref (traffic);
  upload->ids = g_array_ref (ids);
  upload->obeys_monthly_limit = obeys_monthly_limit;
  upload->fd = fds[1];
  upload->buffer = g_malloc (BUFFER_SIZE_BYTES);
  record_activity (upload);
  g_atomic_ref_count_inc (&upload->ref_count);
  if (!inf_thread_pool_try_run (&pool, upload_in_thread, upload, error))
    {
      close (fds[0]);
      close (fds[1]);
      inf_upload_unref (upload);
      inf_upload_unref (upload);
      return NULL;
    }
  *ret_fd = fds[0];
  return upload;
}

gboolean
inf_upload_is_finished (InfUpload *upload)
{
  return g_atomic_int_get (&upload->is_finished);
}

/* Returns: the monotonic time at which data was last sent */
gint64
inf_upload_get_active_us (InfUpload *upload)
{
  return __atomic_load_n (&upload->active_us, __ATOMIC_RELAXED);
}
