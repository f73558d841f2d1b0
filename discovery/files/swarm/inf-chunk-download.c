#include "discovery/files/swarm/inf-chunk-download.h"

#include "common/inf-error.h"
#include "discovery/files/swarm/inf-chunk-socket.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define MOVED_EVERY_US (10 * 1000)
/* The thread waits for the main context beyond that, so that a source can't flood it. */
#define MAX_UNTOLD 64
/* Each seat may open channels to others. Beyond so many, a holder has to slow down. */
#define MANY_SEATS 64
#define SEAT_EVERY_US (200 * 1000)

typedef struct
{
  guint index;
  InfPartial *partial;
} Asked;

struct _InfChunkDownload
{
  InfChunkRequest request;
  InfTraffic *traffic;
  int fd;
  GAsyncQueue *asked; /* of Asked */
  GMutex lock;
  GCond told;
  GArray *untold; /* of InfChunkNews */
  GError *error;

  /* of the main context */
  InfChunkNewsFunc func; /* NULL once it is closed */
  gpointer user_data;
  GCancellable *cancellable;
  InfLinkChannel *channel;

  /* of the thread */
  GBytes *list;
  Asked *coming;
  guint8 *chunk;
  gsize got_bytes;
  gint64 moved_told_us;
  guint n_seats;
  gboolean is_unwritten;
};

static void
asked_free (gpointer data)
{
  Asked *asked = data;

  inf_partial_unref (asked->partial);
  g_free (asked);
}

static void
download_clear (gpointer data)
{
  InfChunkDownload *self = data;

  if (self->fd >= 0)
    close (self->fd);
  inf_traffic_unref (self->traffic);
  g_async_queue_unref (self->asked);
  g_mutex_clear (&self->lock);
  g_cond_clear (&self->told);
  g_array_unref (self->untold);
  g_clear_error (&self->error);
  g_object_unref (self->cancellable);
  g_clear_pointer (&self->list, g_bytes_unref);
  g_free (self->chunk);
}

static void
download_unref (gpointer download)
{
  g_atomic_rc_box_release_full (download, download_clear);
}

static gboolean
tell_news (gpointer data)
{
  InfChunkDownload *self = data;
  gsize n_news;

  g_mutex_lock (&self->lock);
  g_autofree InfChunkNews *news = g_array_steal (self->untold, &n_news);
  g_cond_signal (&self->told);
  g_mutex_unlock (&self->lock);
  for (gsize i = 0; i < n_news && self->func; i++)
    self->func (&news[i], self->user_data);
  return G_SOURCE_REMOVE;
}

static void
post_news (InfChunkDownload *self, InfChunkNews news)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);

  while (self->untold->len >= MAX_UNTOLD)
    g_cond_wait (&self->told, &self->lock);
  if (self->untold->len == 0)
    g_idle_add_full (G_PRIORITY_DEFAULT, tell_news, g_atomic_rc_box_acquire (self), download_unref);
  g_array_append_val (self->untold, news);
}

/* Never waits: a source that leaves these few bytes unread is cut off. */
static void
send_frame (InfChunkDownload *self, InfChunkFrameType type, guint number)
{
  guint8 head[INF_CHUNK_FRAME_BYTES];

  inf_chunk_frame_encode (&(InfChunkFrame){ type, number }, head);
  if (send (self->fd, head, sizeof head, MSG_DONTWAIT | MSG_NOSIGNAL) != sizeof head)
    shutdown (self->fd, SHUT_RDWR);
}

/* The thread. Its functions return whether to go on, and set no error where the channel ended. */

static gboolean
blame_source (InfChunkDownload *self)
{
  g_set_error_literal (&self->error, INF_ERROR, INF_ERROR_CORRUPT,
                       "the sender does not keep to the protocol");
  return FALSE;
}

static gboolean
read_list (InfChunkDownload *self, const InfChunkFrame *frame)
{
  guint8 *states = g_malloc (frame->body_bytes);

  self->list = g_bytes_new_take (states, frame->body_bytes);
  if (!inf_chunk_socket_read (self->fd, states, frame->body_bytes))
    return FALSE;
  if (!inf_chunk_list_is_for (self->list, &self->request.object))
    return blame_source (self);
  post_news (self, (InfChunkNews){ INF_CHUNK_NEWS_LIST, frame->number, self->list });
  return TRUE;
}

static gboolean
read_seat (InfChunkDownload *self, const InfChunkFrame *frame)
{
  InfSeat seat = { .number = frame->number, .n_fellows = frame->body_bytes / sizeof (InfPeerId) };

  if (!inf_chunk_socket_read (self->fd, seat.fellows, frame->body_bytes))
    return FALSE;
  post_news (self, (InfChunkNews){ INF_CHUNK_NEWS_SEAT, .seat = seat });
  if (++self->n_seats > MANY_SEATS)
    g_usleep (SEAT_EVERY_US);
  return TRUE;
}

static gboolean
keep_chunk (InfChunkDownload *self)
{
  guint index = self->coming->index;
  InfPartial *partial = self->coming->partial;

  if (!inf_chunk_list_check (self->list, index, self->chunk, self->got_bytes))
    {
      g_set_error (&self->error, INF_ERROR, INF_ERROR_CORRUPT,
                   "something other than chunk %u of the file came; it was dropped", index);
      return FALSE;
    }
  self->is_unwritten
      = partial && !inf_partial_put (partial, self->list, index, self->chunk, &self->error);
  if (self->is_unwritten)
    return FALSE;
  g_clear_pointer (&self->coming, asked_free);
  self->got_bytes = 0;
  post_news (self, (InfChunkNews){ INF_CHUNK_NEWS_ARRIVED, index });
  return TRUE;
}

static gboolean
read_part (InfChunkDownload *self, const InfChunkFrame *frame)
{
  gsize hole_bytes = frame->number, end = self->got_bytes + hole_bytes + frame->body_bytes;

  if (!self->coming && !(self->coming = g_async_queue_try_pop (self->asked)))
    return blame_source (self);
  gsize chunk_bytes = inf_chunk_get_size (self->request.object.size_bytes, self->coming->index);
  if (end > chunk_bytes)
    return blame_source (self);
  memset (self->chunk + self->got_bytes, 0, hole_bytes);
  self->got_bytes += hole_bytes;
  while (self->got_bytes < end)
    {
      gsize portion = inf_traffic_get_portion (self->traffic, INF_TRAFFIC_DOWN);
      gssize n
          = recv (self->fd, self->chunk + self->got_bytes, MIN (end - self->got_bytes, portion), 0);
      if (n < 0 && errno == EINTR)
        continue;
      if (n <= 0)
        return FALSE;
      self->got_bytes += (gsize)n;
      inf_traffic_pace (self->traffic, INF_TRAFFIC_DOWN, (gsize)n);
      if (g_get_monotonic_time () - self->moved_told_us < MOVED_EVERY_US)
        continue;
      self->moved_told_us = g_get_monotonic_time ();
      post_news (self, (InfChunkNews){ INF_CHUNK_NEWS_MOVED, (guint)self->got_bytes });
    }
  return end < chunk_bytes || keep_chunk (self);
}

static gboolean
read_frame (InfChunkDownload *self)
{
  guint8 head[INF_CHUNK_FRAME_BYTES];
  InfChunkFrame frame;

  if (!inf_chunk_socket_read (self->fd, head, sizeof head))
    return FALSE;
  if (!inf_chunk_frame_decode (&frame, head, self->request.object.size_bytes))
    return blame_source (self);
  if (!self->list)
    return frame.type == INF_CHUNK_LIST ? read_list (self, &frame) : blame_source (self);
  if (frame.type == INF_CHUNK_DATA || frame.type == INF_CHUNK_HOLE)
    return read_part (self, &frame);
  if (frame.type == INF_CHUNK_SEAT && !self->request.is_to_fellow)
    return read_seat (self, &frame);
  if (frame.type != INF_CHUNK_HAVE || !self->request.is_to_fellow)
    return blame_source (self);
  post_news (self, (InfChunkNews){ INF_CHUNK_NEWS_HAVE, frame.number });
  return TRUE;
}

static gpointer
download_in_thread (gpointer data)
{
  InfChunkDownload *self = data;

  self->chunk = g_malloc (INF_CHUNK_BYTES);
  while (!g_cancellable_is_cancelled (self->cancellable) && read_frame (self))
    ;
  /* whoever lets go of a partial object last removes it, which is no work for the main thread */
  do
    g_clear_pointer (&self->coming, asked_free);
  while ((self->coming = g_async_queue_try_pop (self->asked)));
  if (!self->error)
    g_set_error_literal (&self->error, INF_ERROR, INF_ERROR_UNREACHABLE, "the transfer broke off");
  post_news (self,
             (InfChunkNews){ self->is_unwritten ? INF_CHUNK_NEWS_UNWRITTEN : INF_CHUNK_NEWS_ENDED,
                             .error = self->error });
  download_unref (self);
  return NULL;
}

static void
on_channel_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfChunkDownload *self = user_data;
  g_autoptr (InfLinkChannel) channel
      = inf_links_open_channel_finish (INF_LINKS (source), result, &self->error);
  g_autoptr (GThread) thread = NULL;

  if (channel && self->func)
    thread = g_thread_try_new ("chunks in", download_in_thread, self, &self->error);
  if (thread)
    {
      self->channel = g_steal_pointer (&channel);
      return;
    }
  if (channel)
    inf_link_channel_close (channel);
  post_news (self, (InfChunkNews){ INF_CHUNK_NEWS_ENDED, .error = self->error });
  download_unref (self);
}

/**
 * inf_chunk_download_open:
 * @source: a holder or a fellow, as @request says
 * @list: (nullable): what a fellow's chunks are checked by; a holder sends its own
 * @func: hears all that happens, also that the channel can't be opened
 *
 * Returns: (transfer full): for inf_chunk_download_close()
 */
InfChunkDownload *
inf_chunk_download_open (InfLinks *links, InfTraffic *traffic, InfEndpoint *source,
                         const InfChunkRequest *request, GBytes *list, InfChunkNewsFunc func,
                         gpointer user_data)
{
  InfChunkDownload *self = g_atomic_rc_box_new0 (InfChunkDownload);
  g_autoptr (GBytes) header = inf_chunk_request_encode (request);
  InfSplice splice;

  self->request = *request;
  self->traffic = inf_traffic_ref (traffic);
  self->asked = g_async_queue_new_full (asked_free);
  g_mutex_init (&self->lock);
  g_cond_init (&self->told);
  self->untold = g_array_new (FALSE, FALSE, sizeof (InfChunkNews));
  self->func = func;
  self->user_data = user_data;
  self->cancellable = g_cancellable_new ();
  self->list = list ? g_bytes_ref (list) : NULL;
  self->fd = inf_chunk_socket_open (&splice, &self->error);
  if (self->fd < 0)
    post_news (self, (InfChunkNews){ INF_CHUNK_NEWS_ENDED, .error = self->error });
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

/* Asks a holder for a seat. */
void
inf_chunk_download_join (InfChunkDownload *download)
{
  send_frame (download, INF_CHUNK_JOIN, 0);
}

/**
 * inf_chunk_download_ask:
 * @index: a chunk, which comes after those that were asked for before
 * @partial: (nullable): where it goes; %NULL: it is only checked
 */
void
inf_chunk_download_ask (InfChunkDownload *download, guint index, InfPartial *partial)
{
  const Asked asked = { index, partial ? inf_partial_ref (partial) : NULL };

  g_async_queue_push (download->asked, g_memdup2 (&asked, sizeof asked));
  send_frame (download, INF_CHUNK_ASK, index);
}
