#include "discovery/files/swarm/inf-chunk-download.h"

#include "common/inf-error.h"
#include "common/inf-rate-limiter.h"
#include "common/inf-thread-pool.h"
#include "discovery/files/inf-file-messages.h"
#include "discovery/files/swarm/inf-chunk-socket.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define PROGRESS_INTERVAL_US (10 * 1000)
/* The thread blocks when this many events are pending, so that a source cannot flood the main
 * context. */
#define MAX_PENDING_EVENTS 64
/* How many chunks of one source are verified at once. Each needs a buffer. */
#define MAX_VERIFYING 4
/* An assignment is a seeder's list of other peers to download from. Each one can make this node
 * open new channels, so assignments are rate-limited. */
static const InfRate assignment_rate = { .per_s = 5, .burst = 64 };

static InfThreadPool pool = { .name = "chunks in", .max_threads = 1024 };
static InfThreadPool verifiers = { .name = "verify chunks", .max_threads = 16 };

typedef struct
{
  guint index;
  InfPartial *partial;
  InfChunkDownload *download;
  guint8 *data;
  gboolean is_done; /* it is verified and written, or has @error */
  GError *error;
} ChunkRequest;

struct _InfChunkDownload
{
  InfChunkRequest request;
  InfTraffic *traffic;
  int fd;
  GAsyncQueue *requested; /* of ChunkRequest */
  GMutex lock;
  GCond changed;
  GArray *pending_events; /* of InfChunkEvent */
  GQueue verifying;       /* of ChunkRequest, oldest first */
  GQueue spare_buffers;
  GError *chunk_error; /* of the first chunk that was corrupt or could not be written */
  GError *error;

  /* The fields below are used by the main context. */
  InfChunkEventFunc func; /* event callback; NULL once the download is closed */
  gpointer user_data;
  GCancellable *cancellable;
  InfLinkChannel *channel;

  /* The fields below are used by the download thread. */
  GBytes *list;
  ChunkRequest *current;
  gsize got_bytes;
  gint64 progress_posted_us;
  InfRateLimiter assignments;
};

static void
chunk_request_free (gpointer data)
{
  ChunkRequest *requested = data;

  inf_partial_unref (requested->partial);
  g_free (requested->data);
  g_clear_error (&requested->error);
  g_free (requested);
}

static void
download_clear (gpointer data)
{
  InfChunkDownload *self = data;

  if (self->fd >= 0)
    close (self->fd);
  inf_traffic_unref (self->traffic);
  g_async_queue_unref (self->requested);
  g_mutex_clear (&self->lock);
  g_cond_clear (&self->changed);
  g_array_unref (self->pending_events);
  g_clear_error (&self->error);
  g_object_unref (self->cancellable);
  g_clear_pointer (&self->list, g_bytes_unref);
  g_clear_error (&self->chunk_error);
  g_queue_clear_full (&self->spare_buffers, g_free);
}

static void
download_unref (gpointer download)
{
  g_atomic_rc_box_release_full (download, download_clear);
}

static gboolean
dispatch_events (gpointer data)
{
  InfChunkDownload *self = data;
  gsize n_events;

  g_mutex_lock (&self->lock);
  g_autofree InfChunkEvent *event = g_array_steal (self->pending_events, &n_events);
  g_cond_signal (&self->changed);
  g_mutex_unlock (&self->lock);
  for (gsize i = 0; i < n_events && self->func; i++)
    self->func (&event[i], self->user_data);
  return G_SOURCE_REMOVE;
}

static void
post_event_locked (InfChunkDownload *self, InfChunkEvent event)
{
  if (self->pending_events->len == 0)
    g_idle_add_full (G_PRIORITY_DEFAULT, dispatch_events, g_atomic_rc_box_acquire (self),
                     download_unref);
  g_array_append_val (self->pending_events, event);
}

static void
post_event (InfChunkDownload *self, InfChunkEvent event)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);

  while (self->pending_events->len >= MAX_PENDING_EVENTS)
    g_cond_wait (&self->changed, &self->lock);
  if (event.type == INF_CHUNK_EVENT_PROGRESS)
    event.number += self->verifying.length * INF_CHUNK_BYTES;
  post_event_locked (self, event);
}

/* Reports the finished chunks in the order of their requests, up to the first failure. */
static void
report_chunks_locked (InfChunkDownload *self)
{
  ChunkRequest *chunk;

  while ((chunk = g_queue_peek_head (&self->verifying)) && chunk->is_done)
    {
      if (!self->chunk_error)
        self->chunk_error = g_steal_pointer (&chunk->error);
      if (self->chunk_error)
        shutdown (self->fd, SHUT_RDWR); /* ends the download thread */
      else
        post_event_locked (self, (InfChunkEvent){ INF_CHUNK_EVENT_ARRIVED, chunk->index });
      g_queue_push_head (&self->spare_buffers, g_steal_pointer (&chunk->data));
      chunk_request_free (g_queue_pop_head (&self->verifying));
    }
  g_cond_signal (&self->changed);
}

static void
verify_in_thread (gpointer data)
{
  ChunkRequest *chunk = data;
  InfChunkDownload *self = g_atomic_rc_box_acquire (chunk->download);
  gsize size_bytes = inf_chunk_get_size (self->request.object.size_bytes, chunk->index);

  if (!inf_chunk_list_check (self->list, chunk->index, chunk->data, size_bytes))
    inf_error_set (&chunk->error, INF_ERROR_CORRUPT, "checksum mismatch in chunk %u of the file",
                   chunk->index);
  else if (chunk->partial)
    inf_partial_put (chunk->partial, self->list, chunk->index, chunk->data, &chunk->error);
  g_clear_pointer (&chunk->partial, inf_partial_unref);
  g_mutex_lock (&self->lock);
  chunk->is_done = TRUE;
  report_chunks_locked (self);
  g_mutex_unlock (&self->lock);
  download_unref (self);
}

/* Sends a frame without blocking. A source that lets the socket buffer fill up is disconnected. */
static void
send_frame (InfChunkDownload *self, InfChunkFrameType type, guint number)
{
  guint8 head[INF_CHUNK_FRAME_BYTES];

  inf_chunk_frame_encode (&(InfChunkFrame){ type, number }, head);
  if (send (self->fd, head, sizeof head, MSG_DONTWAIT | MSG_NOSIGNAL) != sizeof head)
    shutdown (self->fd, SHUT_RDWR);
}

/* This and the following functions run in the download thread. They return whether to continue,
 * and set no error if the channel was merely closed. */

static gboolean
fail_protocol (InfChunkDownload *self)
{
  return inf_error_set (&self->error, INF_ERROR_CORRUPT, "the peer violated the transfer protocol");
}

static gboolean
read_list (InfChunkDownload *self, const InfChunkFrame *frame)
{
  guint8 *states = g_malloc (frame->body_bytes);

  self->list = g_bytes_new_take (states, frame->body_bytes);
  if (!inf_chunk_socket_read (self->fd, states, frame->body_bytes))
    return FALSE;
  if (!inf_chunk_list_is_for (self->list, &self->request.object))
    return fail_protocol (self);
  post_event (self, (InfChunkEvent){ INF_CHUNK_EVENT_LIST, frame->number, self->list });
  return TRUE;
}

static gboolean
read_assignment (InfChunkDownload *self, const InfChunkFrame *frame)
{
  InfSwarmAssignment assignment
      = { .number = frame->number, .n_neighbors = frame->body_bytes / sizeof (InfPeerId) };

  if (!inf_chunk_socket_read (self->fd, assignment.neighbors, frame->body_bytes))
    return FALSE;
  post_event (self, (InfChunkEvent){ INF_CHUNK_EVENT_ASSIGN, .assignment = assignment });
  g_usleep ((gulong)inf_rate_limiter_reserve (&self->assignments, assignment_rate, 1,
                                              g_get_monotonic_time ()));
  return TRUE;
}

static gboolean
begin_chunk (InfChunkDownload *self)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);

  self->current = g_async_queue_try_pop (self->requested);
  if (!self->current)
    return fail_protocol (self);
  self->current->data = g_queue_pop_head (&self->spare_buffers) ?: g_malloc (INF_CHUNK_BYTES);
  self->got_bytes = 0;
  return TRUE;
}

static gboolean
end_chunk (InfChunkDownload *self)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);

  while (self->verifying.length >= MAX_VERIFYING)
    g_cond_wait (&self->changed, &self->lock);
  g_queue_push_tail (&self->verifying, self->current);
  inf_thread_pool_push (&verifiers, verify_in_thread, g_steal_pointer (&self->current));
  return !self->chunk_error;
}

static gboolean
read_part (InfChunkDownload *self, const InfChunkFrame *frame)
{
  if (!self->current && !begin_chunk (self))
    return FALSE;
  gsize hole_bytes = frame->number, end = self->got_bytes + hole_bytes + frame->body_bytes;
  gsize chunk_bytes = inf_chunk_get_size (self->request.object.size_bytes, self->current->index);
  if (end > chunk_bytes)
    return fail_protocol (self);
  memset (self->current->data + self->got_bytes, 0, hole_bytes);
  self->got_bytes += hole_bytes;
  while (self->got_bytes < end)
    {
      gsize portion = inf_traffic_get_portion (self->traffic, INF_TRAFFIC_DOWN);
      gssize n = recv (self->fd, self->current->data + self->got_bytes,
                       MIN (end - self->got_bytes, portion), 0);
      if (n < 0 && errno == EINTR)
        continue;
      if (n <= 0)
        return FALSE;
      self->got_bytes += (gsize)n;
      inf_traffic_pace (self->traffic, INF_TRAFFIC_DOWN, (gsize)n);
      /* The end of a chunk is always reported, so that the next request does not wait for its hash.
       */
      if (self->got_bytes < chunk_bytes
          && g_get_monotonic_time () - self->progress_posted_us < PROGRESS_INTERVAL_US)
        continue;
      self->progress_posted_us = g_get_monotonic_time ();
      post_event (self, (InfChunkEvent){ INF_CHUNK_EVENT_PROGRESS, (guint)self->got_bytes });
    }
  return end < chunk_bytes || end_chunk (self);
}

static gboolean
read_frame (InfChunkDownload *self)
{
  guint8 head[INF_CHUNK_FRAME_BYTES];
  InfChunkFrame frame;

  if (!inf_chunk_socket_read (self->fd, head, sizeof head))
    return FALSE;
  if (!inf_chunk_frame_decode (&frame, head, self->request.object.size_bytes))
    return fail_protocol (self);
  if (!self->list)
    return frame.type == INF_CHUNK_LIST ? read_list (self, &frame) : fail_protocol (self);
  if (frame.type == INF_CHUNK_DATA || frame.type == INF_CHUNK_HOLE)
    return read_part (self, &frame);
  if (frame.type == INF_CHUNK_ASSIGN && !self->request.is_to_leecher)
    return read_assignment (self, &frame);
  if (frame.type != INF_CHUNK_HAVE || !self->request.is_to_leecher)
    return fail_protocol (self);
  post_event (self, (InfChunkEvent){ INF_CHUNK_EVENT_HAVE, frame.number });
  return TRUE;
}

static void
download_in_thread (gpointer data)
{
  InfChunkDownload *self = data;

  while (!g_cancellable_is_cancelled (self->cancellable) && read_frame (self))
    ;
  /* Drop the references here, because the last one deletes the partial file, which would block
   * the main thread. */
  do
    g_clear_pointer (&self->current, chunk_request_free);
  while ((self->current = g_async_queue_try_pop (self->requested)));
  if (!self->error)
    g_set_error_literal (&self->error, INF_ERROR, INF_ERROR_UNREACHABLE,
                         "the transfer was interrupted");
  g_mutex_lock (&self->lock);
  while (self->verifying.length > 0)
    g_cond_wait (&self->changed, &self->lock);
  g_mutex_unlock (&self->lock);
  InfChunkEvent event = { INF_CHUNK_EVENT_ENDED, .error = self->chunk_error ?: self->error };
  if (self->chunk_error && !g_error_matches (self->chunk_error, INF_ERROR, INF_ERROR_CORRUPT))
    event.type = INF_CHUNK_EVENT_WRITE_FAILED;
  post_event (self, event);
  download_unref (self);
}

static void
on_channel_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfChunkDownload *self = user_data;
  g_autoptr (InfLinkChannel) channel
      = inf_file_request_open_finish (INF_LINKS (source), result, &self->error);

  if (channel && self->func
      && inf_thread_pool_try_run (&pool, download_in_thread, self, &self->error))
    {
      self->channel = g_steal_pointer (&channel);
      return;
    }
  if (channel)
    inf_link_channel_close (channel);
  post_event (self, (InfChunkEvent){ INF_CHUNK_EVENT_ENDED, .error = self->error });
  download_unref (self);
}

/**
 * inf_chunk_download_open:
 * @source: the peer to download from; @request says whether it has the whole object (a seeder) or
 *   is still downloading (a leecher)
 * @list: (nullable): the chunk hashes that verify a leecher's data; a seeder sends its own list
 * @func: receives all events, including a failure to open the channel
 *
 * Returns: (transfer full): free with inf_chunk_download_close()
 */
InfChunkDownload *
inf_chunk_download_open (InfLinks *links, InfTraffic *traffic, const InfPeerId *source,
                         const InfChunkRequest *request, GBytes *list, InfChunkEventFunc func,
                         gpointer user_data)
{
  InfChunkDownload *self = g_atomic_rc_box_new0 (InfChunkDownload);
  g_autoptr (GBytes) header = inf_message_encode (&inf_chunk_request_type, request);
  InfSplice splice = { -1, -1 };

  self->request = *request;
  self->traffic = inf_traffic_ref (traffic);
  self->requested = g_async_queue_new_full (chunk_request_free);
  g_mutex_init (&self->lock);
  g_cond_init (&self->changed);
  self->pending_events = g_array_new (FALSE, FALSE, sizeof (InfChunkEvent));
  self->func = func;
  self->user_data = user_data;
  self->cancellable = g_cancellable_new ();
  self->list = list ? g_bytes_ref (list) : NULL;
  self->fd = inf_chunk_socket_open (&splice, &self->error);
  if (self->fd < 0)
    post_event (self, (InfChunkEvent){ INF_CHUNK_EVENT_ENDED, .error = self->error });
  else
    inf_links_open_channel_async (links, source, INF_SERVICE_CHUNKS, header, &splice,
                                  self->cancellable, on_channel_opened,
                                  g_atomic_rc_box_acquire (self));
  return self;
}

void
inf_chunk_download_close (InfChunkDownload *download)
{
  download->func = NULL;
  g_cancellable_cancel (download->cancellable);
  if (download->channel)
    inf_link_channel_close (download->channel);
  g_clear_object (&download->channel);
  download_unref (download);
}

/* Asks the seeder to add this node to the peers that download the object. The seeder replies
 * with an #InfSwarmAssignment, which names other peers to download from. */
void
inf_chunk_download_join (InfChunkDownload *download)
{
  send_frame (download, INF_CHUNK_JOIN, 0);
}

/**
 * inf_chunk_download_request:
 * @partial: (nullable): where to write the chunk; %NULL only verifies it
 *
 * Requests chunk @index. Chunks arrive in the order of the requests.
 */
void
inf_chunk_download_request (InfChunkDownload *download, guint index, InfPartial *partial)
{
  const ChunkRequest requested = { index, partial ? inf_partial_ref (partial) : NULL, download };

  g_async_queue_push (download->requested, g_memdup2 (&requested, sizeof requested));
  send_frame (download, INF_CHUNK_REQUEST, index);
}
