#include "discovery/files/inf-pack-upload.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-thread-pool.h"
#include "discovery/files/inf-chunk-list.h"
#include "discovery/files/inf-pack-codec.h"
#include "discovery/files/inf-store-batch.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

/* The thread writes to a pipe that a link channel reads, so it blocks while the peer does not
 * read. It ends when all data is written, the channel closes the pipe, or the peer is idle. */

#define PIPE_SIZE_BYTES (256 * 1024)
#define BUFFER_SIZE_BYTES (64 * 1024)

static InfThreadPool pool = { .name = "upload", .max_threads = INF_UPLOAD_MAX_THREADS };

struct _InfPackUpload
{
  gatomicrefcount ref_count;
  InfStore *store;
  InfTraffic *traffic;
  GArray *ids;       /* of InfObjectId */
  GArray *unchecked; /* those that were read without verifying them */
  gboolean obeys_monthly_limit;
  int fd;
  gint is_finished;
  gint64 active_us;
};

void
inf_pack_upload_unref (InfPackUpload *upload)
{
  if (!upload || !g_atomic_ref_count_dec (&upload->ref_count))
    return;
  inf_traffic_unref (upload->traffic);
  inf_store_unref (upload->store);
  g_array_unref (upload->ids);
  g_array_unref (upload->unchecked);
  g_free (upload);
}

static void
record_activity (InfPackUpload *self)
{
  __atomic_store_n (&self->active_us, g_get_monotonic_time (), __ATOMIC_RELAXED);
}

static gboolean
send_bytes (gpointer user_data, const void *data, gsize size_bytes, GError **error)
{
  InfPackUpload *self = user_data;

  for (gsize done = 0; done < size_bytes;)
    {
      gsize portion = inf_traffic_get_portion (self->traffic, INF_TRAFFIC_UP);
      gssize n = write (self->fd, (const guint8 *)data + done, MIN (size_bytes - done, portion));
      struct pollfd writable = { self->fd, POLLOUT };
      if (n < 0 && errno == EAGAIN && poll (&writable, 1, INF_UPLOAD_IDLE_TIMEOUT_S * 1000) > 0)
        continue;
      if (n < 0)
        return inf_error_set_errno (error, INF_ERROR_UNREACHABLE, "the peer stopped reading");
      record_activity (self);
      inf_traffic_pace (self->traffic, INF_TRAFFIC_UP, (gsize)n);
      done += (gsize)n;
    }
  return !self->obeys_monthly_limit || inf_traffic_check_month (self->traffic, error);
}

static gboolean
send_file (InfPackUpload *self, InfPackWriter *writer, const InfObjectId *id, GError **error)
{
  guint8 buffer[BUFFER_SIZE_BYTES];
  guint64 size_bytes;
  inf_autofd int fd = inf_store_open_unchecked (self->store, id, &size_bytes, error);

  if (fd < 0)
    return FALSE;
  g_array_append_val (self->unchecked, *id);
  if (size_bytes >= INF_CHUNKED_MIN_BYTES)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "it is too large for a pack");
  for (guint64 done = 0; done < size_bytes;)
    {
      gssize n = read (fd, buffer, MIN (size_bytes - done, sizeof buffer));

      /* A file in one of the owner's shared folders can be changed or unshared meanwhile. */
      if (n <= 0 || (done > 0 && !inf_store_has (self->store, id)))
        return inf_error_set (error, INF_ERROR_NOT_FOUND, "it has changed or cannot be read");
      if (!inf_pack_writer_write (writer, buffer, (gsize)n, error))
        return FALSE;
      done += (guint64)n;
    }
  return TRUE;
}

static gboolean
send_object (InfPackUpload *self, InfPackWriter *writer, const InfObjectId *id, GError **error)
{
  g_autoptr (GBytes) content = inf_store_read_bundled (self->store, id);

  if (!content)
    return send_file (self, writer, id, error);
  gsize size_bytes = g_bytes_get_size (content);
  return size_bytes == 0
         || inf_pack_writer_write (writer, g_bytes_get_data (content, NULL), size_bytes, error);
}

/* Verifies the objects after sending, so that a corrupt one is not sent again. Verifying first
 * would only delay the receiver, which verifies them anyway. */
static void
check_all (InfPackUpload *self)
{
  for (guint i = 0; i < self->unchecked->len; i++)
    {
      guint64 size_bytes;
      int fd = inf_store_open_object (self->store, &g_array_index (self->unchecked, InfObjectId, i),
                                      &size_bytes, NULL);
      if (fd >= 0)
        close (fd);
    }
}

static void
upload_in_thread (gpointer data)
{
  InfPackUpload *self = data;
  g_autoptr (InfPackWriter) writer = inf_pack_writer_new (send_bytes, self);
  g_autoptr (GError) error = NULL;

  for (guint i = 0; i < self->ids->len && !error; i++)
    {
      const InfObjectId *id = &g_array_index (self->ids, InfObjectId, i);

      inf_store_begin_sending (self->store, id);
      if (!send_object (self, writer, id, &error))
        g_info ("cannot send a requested file: %s", error->message);
      inf_store_end_sending (self->store, id);
    }
  if (!error || g_error_matches (error, INF_ERROR, INF_ERROR_NOT_FOUND))
    inf_pack_writer_write (writer, NULL, 0, NULL);
  close (self->fd);
  record_activity (self);
  g_atomic_int_set (&self->is_finished, TRUE);
  check_all (self);
  inf_pack_upload_unref (self);
}

/**
 * inf_pack_upload_start:
 * @ids: (element-type InfObjectId): the objects to send, in order
 * @obeys_monthly_limit: whether to stop when the monthly limit is reached
 * @ret_fd: (out) (transfer full): yields the pack; closing it cancels the upload
 * @error: set if the process is out of descriptors or threads
 */
InfPackUpload *
inf_pack_upload_start (InfStore *store, InfTraffic *traffic, GArray *ids,
                       gboolean obeys_monthly_limit, int *ret_fd, GError **error)
{
  int fds[2];

  if (pipe2 (fds, O_CLOEXEC) != 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create a pipe");
      return NULL;
    }
  fcntl (fds[1], F_SETPIPE_SZ, PIPE_SIZE_BYTES);
  fcntl (fds[1], F_SETFL, O_NONBLOCK);
  InfPackUpload *upload = g_new0 (InfPackUpload, 1);
  g_atomic_ref_count_init (&upload->ref_count);
  upload->store = inf_store_ref (store);
  upload->traffic = inf_traffic_ref (traffic);
  upload->ids = g_array_ref (ids);
  upload->unchecked = g_array_new (FALSE, FALSE, sizeof (InfObjectId));
  upload->obeys_monthly_limit = obeys_monthly_limit;
  upload->fd = fds[1];
  record_activity (upload);
  g_atomic_ref_count_inc (&upload->ref_count);
  if (!inf_thread_pool_try_run (&pool, upload_in_thread, upload, error))
    {
      close (fds[0]);
      close (fds[1]);
      inf_pack_upload_unref (upload);
      inf_pack_upload_unref (upload);
      return NULL;
    }
  *ret_fd = fds[0];
  return upload;
}

gboolean
inf_pack_upload_is_finished (InfPackUpload *upload)
{
  return g_atomic_int_get (&upload->is_finished);
}

/* Returns: the monotonic time at which data was last sent */
gint64
inf_pack_upload_get_active_us (InfPackUpload *upload)
{
  return __atomic_load_n (&upload->active_us, __ATOMIC_RELAXED);
}
