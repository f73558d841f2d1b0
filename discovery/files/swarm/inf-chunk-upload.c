#include "discovery/files/swarm/inf-chunk-upload.h"

#include "common/inf-error.h"
#include "common/inf-sparse.h"
#include "common/inf-thread-pool.h"
#include "discovery/files/inf-pack-upload.h"
#include "discovery/files/swarm/inf-chunk-socket.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

static InfThreadPool pool = { .name = "chunks out", .max_threads = INF_UPLOAD_MAX_THREADS };

struct _InfChunkUpload
{
  InfChunkUploadSpec spec;
  InfLinkChannel *channel; /* NULL once the upload is closed */
  int fd;
  int file_fd;
  struct stat opened; /* file status at open; unset for a partial file */
  int wake_fd;
  gint64 active_us;
  guint64 sent_bytes;
  gboolean has_joined;

  GMutex lock;
  GByteArray *outbox; /* control frames queued for the upload thread */
};

static void
upload_clear (gpointer data)
{
  InfChunkUpload *self = data;
  const int fds[] = { self->fd, self->file_fd, self->wake_fd };

  for (guint i = 0; i < G_N_ELEMENTS (fds); i++)
    if (fds[i] >= 0)
      close (fds[i]);
  g_mutex_clear (&self->lock);
  g_byte_array_unref (self->outbox);
  inf_store_end_sending (self->spec.store, &self->spec.object.id);
  inf_store_unref (self->spec.store);
  inf_traffic_unref (self->spec.traffic);
}

static void
upload_unref (gpointer upload)
{
  g_atomic_rc_box_release_full (upload, upload_clear);
}

static gboolean
notify_joined (gpointer data)
{
  InfChunkUpload *self = data;

  if (self->channel)
    self->spec.changed (FALSE, self->spec.user_data);
  return G_SOURCE_REMOVE;
}

static gboolean
notify_finished (gpointer data)
{
  InfChunkUpload *self = data;

  if (self->channel)
    self->spec.changed (TRUE, self->spec.user_data);
  return G_SOURCE_REMOVE;
}

/* This and the following functions run in the upload thread. They return whether to continue. */

static gboolean
send_list (InfChunkUpload *self)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) list = inf_store_get_chunk_list (self->spec.store, &self->spec.object, &error);
  guint64 size_bytes;

  if (list)
    self->file_fd
        = inf_store_open_unchecked (self->spec.store, &self->spec.object.id, &size_bytes, &error);
  if (self->file_fd < 0)
    {
      g_info ("cannot send a requested file: %s", error->message);
      return FALSE;
    }
  fstat (self->file_fd, &self->opened);
  guint data_mib = inf_chunk_count (inf_sparse_count_data (self->file_fd));
  return inf_chunk_socket_write_head (self->fd, INF_CHUNK_LIST, data_mib, g_bytes_get_size (list))
         && inf_chunk_socket_write (self->fd, g_bytes_get_data (list, NULL),
                                    g_bytes_get_size (list));
}

static gboolean
send_outbox (InfChunkUpload *self)
{
  eventfd_t count;
  gsize n_bytes;

  eventfd_read (self->wake_fd, &count);
  g_mutex_lock (&self->lock);
  g_autofree guint8 *frames = g_byte_array_steal (self->outbox, &n_bytes);
  g_mutex_unlock (&self->lock);
  return inf_chunk_socket_write (self->fd, frames, n_bytes);
}

static gboolean
send_data (InfChunkUpload *self, off_t offset, gsize n_bytes)
{
  if (!inf_chunk_socket_write_head (self->fd, INF_CHUNK_DATA, 0, n_bytes))
    return FALSE;
  for (off_t end = offset + (off_t)n_bytes; offset < end;)
    {
      gssize n = sendfile (self->fd, self->file_fd, &offset, (gsize)(end - offset));
      if (n == 0 || (n < 0 && errno != EINTR))
        return FALSE;
    }
  inf_traffic_pace (self->spec.traffic, INF_TRAFFIC_UP, n_bytes);
  return TRUE;
}

/* Only a hole at the start of the chunk is skipped, because searching for others could scan the
 * whole file each time. The receiver turns zeros back into holes. */
static gboolean
send_chunk (InfChunkUpload *self, guint index)
{
  off_t begin = (off_t)index * INF_CHUNK_BYTES;
  off_t end = begin + (off_t)inf_chunk_get_size (self->spec.object.size_bytes, index);
  off_t offset = lseek (self->file_fd, begin, SEEK_DATA);

  offset = offset < 0 && errno == ENXIO ? end : CLAMP (offset, begin, end);
  if (offset > begin
      && !inf_chunk_socket_write_head (self->fd, INF_CHUNK_HOLE, (guint)(offset - begin), 0))
    return FALSE;
  for (;;)
    {
      __atomic_store_n (&self->active_us, g_get_monotonic_time (), __ATOMIC_RELAXED);
      if (offset == end)
        {
          __atomic_add_fetch (&self->sent_bytes, (guint64)(end - begin), __ATOMIC_RELAXED);
          return TRUE;
        }
      gsize portion = inf_traffic_get_portion (self->spec.traffic, INF_TRAFFIC_UP);
      portion = MIN (portion, (gsize)(end - offset));
      if (!send_outbox (self) || !send_data (self, offset, portion))
        return FALSE;
      offset += (off_t)portion;
    }
}

/* Checks that the file is unchanged. A file in one of the owner's shared folders can be changed
 * or unshared during the upload. */
static gboolean
is_still_the_object (InfChunkUpload *self)
{
  struct stat now;

  return inf_store_has (self->spec.store, &self->spec.object.id) && fstat (self->file_fd, &now) == 0
         && now.st_mtim.tv_sec == self->opened.st_mtim.tv_sec
         && now.st_mtim.tv_nsec == self->opened.st_mtim.tv_nsec;
}

static gboolean
handle_frame (InfChunkUpload *self)
{
  guint8 head[INF_CHUNK_FRAME_BYTES];
  InfChunkFrame frame;

  if (!inf_chunk_socket_read (self->fd, head, sizeof head)
      || !inf_chunk_frame_decode (&frame, head, self->spec.object.size_bytes))
    return FALSE;
  if (self->spec.obeys_monthly_limit && !inf_traffic_check_month (self->spec.traffic, NULL))
    return FALSE;
  if (self->spec.partial_fd < 0 && !is_still_the_object (self))
    return FALSE;
  if (frame.type == INF_CHUNK_REQUEST)
    return send_chunk (self, frame.number);
  if (frame.type != INF_CHUNK_JOIN || self->has_joined || self->spec.partial_fd >= 0)
    return FALSE;
  self->has_joined = TRUE;
  g_idle_add_full (G_PRIORITY_DEFAULT, notify_joined, g_atomic_rc_box_acquire (self), upload_unref);
  return TRUE;
}

static void
upload_in_thread (gpointer data)
{
  InfChunkUpload *self = data;
  const struct timeval idle_timeout = { .tv_sec = INF_UPLOAD_IDLE_TIMEOUT_S };

  setsockopt (self->fd, SOL_SOCKET, SO_SNDTIMEO, &idle_timeout, sizeof idle_timeout);
  setsockopt (self->fd, SOL_SOCKET, SO_RCVTIMEO, &idle_timeout, sizeof idle_timeout);
  for (gboolean is_running = self->file_fd >= 0 || send_list (self); is_running;)
    {
      struct pollfd ready[] = { { self->wake_fd, POLLIN }, { self->fd, POLLIN } };
      is_running = poll (ready, G_N_ELEMENTS (ready), INF_UPLOAD_IDLE_TIMEOUT_S * 1000) > 0
                   && (!ready[0].revents || send_outbox (self))
                   && (!ready[1].revents || handle_frame (self));
    }
  /* Close the file in this thread, because that is slow if it has been deleted. */
  if (self->file_fd >= 0)
    close (g_steal_fd (&self->file_fd));
  g_idle_add_full (G_PRIORITY_DEFAULT, notify_finished, self, upload_unref);
}

/**
 * inf_chunk_upload_accept:
 * @incoming: an `infinity-chunks` channel; on failure, the caller must reject it
 * @error: set if the process is out of descriptors or threads
 *
 * Returns: (transfer full) (nullable): free with inf_chunk_upload_close()
 */
InfChunkUpload *
inf_chunk_upload_accept (InfLinkIncoming *incoming, const InfChunkUploadSpec *spec, GError **error)
{
  InfChunkUpload *self = g_atomic_rc_box_new0 (InfChunkUpload);
  InfSplice splice = { .in_fd = -1, .out_fd = -1 };
  gboolean is_running = FALSE;

  self->spec = *spec;
  inf_store_ref (spec->store);
  inf_store_begin_sending (spec->store, &self->spec.object.id);
  inf_traffic_ref (spec->traffic);
  g_mutex_init (&self->lock);
  self->outbox = g_byte_array_new ();
  self->active_us = g_get_monotonic_time ();
  self->fd = -1;
  self->file_fd = spec->partial_fd >= 0 ? fcntl (spec->partial_fd, F_DUPFD_CLOEXEC, 3) : -1;
  self->wake_fd = eventfd (0, EFD_CLOEXEC | EFD_NONBLOCK);
  if (self->wake_fd < 0 || (spec->partial_fd >= 0 && self->file_fd < 0))
    inf_error_set_errno (error, INF_ERROR_FAILED, "cannot send a file");
  else
    self->fd = inf_chunk_socket_open (&splice, error);
  if (self->fd >= 0)
    is_running = inf_thread_pool_try_run (&pool, upload_in_thread, self, error);
  if (!is_running)
    {
      inf_splice_close (&splice);
      upload_unref (self);
      return NULL;
    }
  self->channel = inf_link_incoming_accept (incoming, &splice);
  return g_atomic_rc_box_acquire (self);
}

void
inf_chunk_upload_close (InfChunkUpload *upload)
{
  inf_link_channel_close (upload->channel);
  g_clear_object (&upload->channel);
  upload_unref (upload);
}

static void
queue_frame (InfChunkUpload *self, const InfChunkFrame *frame, const void *body)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  guint8 head[INF_CHUNK_FRAME_BYTES];

  if (self->outbox->len == 0)
    eventfd_write (self->wake_fd, 1);
  inf_chunk_frame_encode (frame, head);
  g_byte_array_append (self->outbox, head, sizeof head);
  g_byte_array_append (self->outbox, body, frame->body_bytes);
}

void
inf_chunk_upload_send_have (InfChunkUpload *upload, guint index)
{
  queue_frame (upload, &(InfChunkFrame){ INF_CHUNK_HAVE, index }, NULL);
}

void
inf_chunk_upload_send_assignment (InfChunkUpload *upload, const InfSwarmAssignment *assignment)
{
  const InfChunkFrame frame
      = { INF_CHUNK_ASSIGN, assignment->number, assignment->n_neighbors * sizeof (InfPeerId) };

  queue_frame (upload, &frame, assignment->neighbors);
}

/* Returns: the monotonic time at which data was last sent */
gint64
inf_chunk_upload_get_active_us (InfChunkUpload *upload)
{
  return __atomic_load_n (&upload->active_us, __ATOMIC_RELAXED);
}

/* Returns the total size of the chunks that have been sent completely. */
guint64
inf_chunk_upload_get_sent_bytes (InfChunkUpload *upload)
{
  return __atomic_load_n (&upload->sent_bytes, __ATOMIC_RELAXED);
}
