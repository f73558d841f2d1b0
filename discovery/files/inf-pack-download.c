#include "discovery/files/inf-pack-download.h"

#include "common/inf-error.h"
#include "common/inf-thread-pool.h"
#include "discovery/files/inf-file-messages.h"
#include "discovery/files/inf-pack-codec.h"

#include <fcntl.h>
#include <unistd.h>

/* A stream is the attempt to get the pack from one source. Its thread reads a pipe that a link
 * channel fills, and verifies and stores the objects as they arrive. A stream that is slow for a
 * trial period gets a rival. After the next period, the one that would finish later is stopped. */

#define PIPE_SIZE_BYTES (1024 * 1024)

static InfThreadPool pool = { .name = "download", .max_threads = 1024 };

/* Lives until end_stream(), which can be later than its download. */
typedef struct
{
  InfPackDownload *download; /* NULL once the download is freed */
  InfPeerId source;
  GCancellable *cancellable;
  InfLinkChannel *channel;
  GError *timeout;     /* why the stream was stopped, or NULL */
  guint64 got_bytes;   /* the content at the last tick */
  guint64 trial_bytes; /* the part of it that arrived in this trial period */
  guint64 seen_bytes;  /* @packed_bytes at the last tick */
  gint64 active_us;

  /* The thread uses the fields below. */
  InfStore *store;
  InfTraffic *traffic;
  GArray *objects;
  int fd;
  InfPackReader *reader;
  InfCopy *copy;
  guint64 packed_bytes; /* atomic */
  guint64 max_packed_bytes;
  guint n_stored;
  GError *error;
} Stream;

struct _InfPackDownload
{
  InfLinks *links;
  InfStore *store;
  InfTraffic *traffic;
  GArray *objects;    /* of InfObject */
  GPtrArray *sources; /* of InfPeerId, in the order in which they are tried */
  guint n_tried;
  GPtrArray *streams;
  gint64 trial_began_us;
  InfFetchProgress progress;
  InfPackDownloadEnded ended;
  gpointer user_data;
};

static void start_stream (InfPackDownload *self);

/* Makes end_stream() follow soon. */
static void
stop_stream (Stream *stream)
{
  inf_copy_cancel (stream->copy);
  g_cancellable_cancel (stream->cancellable);
  if (stream->channel)
    inf_link_channel_close (stream->channel);
}

static void
take_result (InfPackDownload *self, Stream *stream)
{
  GError *error = stream->error && stream->timeout ? stream->timeout : stream->error;

  g_ptr_array_remove (self->streams, stream);
  self->progress.source = stream->source;
  if (error && self->streams->len > 0)
    return;
  if (error && self->n_tried < self->sources->len)
    {
      start_stream (self);
      return;
    }
  /* Name the source, unless the local disk is at fault. */
  g_autofree char *name = inf_links_dup_peer_name (self->links, &stream->source);
  if (!g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE)
      && !g_error_matches (error, INF_ERROR, INF_ERROR_FAILED))
    g_prefix_error (&error, "%s: ", name);
  self->ended (self->user_data, error);
}

static gboolean
end_stream (gpointer data)
{
  g_autofree Stream *stream = data;

  stop_stream (stream);
  if (stream->download)
    take_result (stream->download, stream);
  else /* objects may have arrived after their pins were released */
    for (guint i = 0; i < stream->n_stored; i++)
      inf_store_remove_unneeded (stream->store, &g_array_index (stream->objects, InfObject, i).id,
                                 NULL);
  if (stream->fd >= 0)
    close (stream->fd);
  g_clear_object (&stream->channel);
  g_object_unref (stream->cancellable);
  g_clear_error (&stream->timeout);
  g_clear_error (&stream->error);
  inf_copy_unref (stream->copy);
  g_array_unref (stream->objects);
  inf_traffic_unref (stream->traffic);
  inf_store_unref (stream->store);
  return G_SOURCE_REMOVE;
}

static gssize
receive_bytes (gpointer user_data, void *buffer, gsize size_bytes, GError **error)
{
  Stream *stream = user_data;
  gsize portion = inf_traffic_get_portion (stream->traffic, INF_TRAFFIC_DOWN);
  gssize n = TEMP_FAILURE_RETRY (read (stream->fd, buffer, MIN (size_bytes, portion)));

  inf_traffic_pace (stream->traffic, INF_TRAFFIC_DOWN, (gsize)MAX (n, 0));
  if (inf_pack_reader_has_ended (stream->reader))
    inf_error_set (error, INF_ERROR_NOT_FOUND, "the file is no longer available");
  else if (n <= 0)
    inf_error_set (error, INF_ERROR_UNREACHABLE, "the transfer was interrupted");
  else if (__atomic_add_fetch (&stream->packed_bytes, n, __ATOMIC_RELAXED)
           > stream->max_packed_bytes)
    inf_error_set (error, INF_ERROR_CORRUPT, "the peer violated the transfer protocol");
  else
    return n;
  return -1;
}

static void
extract_in_thread (gpointer data)
{
  Stream *stream = data;
  const InfObject *objects = (const InfObject *)stream->objects->data;

  stream->reader = inf_pack_reader_new_for_source (receive_bytes, stream, stream->copy);
  inf_pack_reader_extract (stream->reader, stream->store, objects, stream->objects->len,
                           &stream->n_stored, &stream->error);
  inf_pack_reader_free (stream->reader);
  g_idle_add_full (G_PRIORITY_DEFAULT, end_stream, stream, NULL);
}

static void
on_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Stream *stream = user_data;

  stream->channel = inf_file_request_open_finish (INF_LINKS (source), result, &stream->error);
  if (!stream->channel || g_cancellable_set_error_if_cancelled (stream->cancellable, &stream->error)
      || !inf_thread_pool_try_run (&pool, extract_in_thread, stream, &stream->error))
    g_idle_add_full (G_PRIORITY_DEFAULT, end_stream, stream, NULL);
}

/* Requests the pack from the next source. */
static void
start_stream (InfPackDownload *self)
{
  Stream *stream = g_new (Stream, 1);
  g_autoptr (GBytes) header
      = inf_file_request_encode ((const InfObject *)self->objects->data, self->objects->len);
  int fds[2];

  self->trial_began_us = g_get_monotonic_time ();
  *stream = (Stream){
    .download = self,
    .source = *(InfPeerId *)self->sources->pdata[self->n_tried++],
    .cancellable = g_cancellable_new (),
    .active_us = self->trial_began_us,
    .store = inf_store_ref (self->store),
    .traffic = inf_traffic_ref (self->traffic),
    .objects = g_array_ref (self->objects),
    .fd = -1,
    .copy = inf_copy_new (),
    .max_packed_bytes = inf_pack_get_max_size (self->progress.size_bytes),
  };
  g_ptr_array_add (self->streams, stream);
  if (pipe2 (fds, O_CLOEXEC) != 0)
    {
      inf_error_set_errno (&stream->error, INF_ERROR_FAILED, "cannot create a pipe");
      g_idle_add_full (G_PRIORITY_DEFAULT, end_stream, stream, NULL);
      return;
    }
  stream->fd = fds[0];
  fcntl (stream->fd, F_SETPIPE_SZ, PIPE_SIZE_BYTES);
  inf_links_open_channel_async (self->links, &stream->source, INF_SERVICE_PACK, header,
                                &(InfSplice){ .in_fd = -1, .out_fd = fds[1] }, stream->cancellable,
                                on_opened, stream);
}

/**
 * inf_pack_download_new:
 * @links: must outlive the download, as must @store and @traffic
 * @objects: (element-type InfObject): 1 to %INF_FILE_REQUEST_MAX_OBJECTS pinned objects, each
 *   smaller than %INF_CHUNKED_MIN_BYTES
 *
 * Returns: (transfer full): a download that starts when it gets its first source
 */
InfPackDownload *
inf_pack_download_new (InfLinks *links, InfStore *store, InfTraffic *traffic, GArray *objects,
                       InfPackDownloadEnded ended, gpointer user_data)
{
  InfPackDownload *self = g_new (InfPackDownload, 1);

  *self = (InfPackDownload){ links, store, traffic, .ended = ended, .user_data = user_data };
  self->objects = g_array_ref (objects);
  self->sources = g_ptr_array_new_with_free_func (g_free);
  self->streams = g_ptr_array_new ();
  for (guint i = 0; i < objects->len; i++)
    self->progress.size_bytes += g_array_index (objects, InfObject, i).size_bytes;
  return self;
}

/* Frees the download, and cancels it if it is still running. */
void
inf_pack_download_free (InfPackDownload *self)
{
  for (guint i = 0; i < self->streams->len; i++)
    {
      ((Stream *)self->streams->pdata[i])->download = NULL;
      stop_stream (self->streams->pdata[i]);
    }
  g_ptr_array_unref (self->streams);
  g_ptr_array_unref (self->sources);
  g_array_unref (self->objects);
  g_free (self);
}

/* Adds a peer that is expected to have all of the objects. */
void
inf_pack_download_add_source (InfPackDownload *self, const InfPeerId *source)
{
  if (!g_ptr_array_find_with_equal_func (self->sources, source, inf_peer_id_equal, NULL))
    g_ptr_array_add (self->sources, inf_peer_id_copy (source));
  if (self->n_tried == 0)
    start_stream (self);
}

static void
time_out (Stream *stream, const char *reason)
{
  if (!stream->timeout)
    inf_error_set (&stream->timeout, INF_ERROR_TIMED_OUT, "the download timed out: %s", reason);
  stop_stream (stream);
}

static void
measure_stream (InfPackDownload *self, Stream *stream, gint64 now_us)
{
  guint64 packed_bytes = __atomic_load_n (&stream->packed_bytes, __ATOMIC_RELAXED);
  guint64 got_bytes, total_bytes;

  /* A compressed block yields no content until it is complete, which can take long. Count a
   * byte meanwhile, so that neither this download nor its job times out. */
  inf_copy_get_progress (stream->copy, &got_bytes, &total_bytes);
  got_bytes = MAX (got_bytes, stream->got_bytes + (packed_bytes > stream->seen_bytes));
  if (got_bytes > stream->got_bytes)
    stream->active_us = now_us;
  stream->trial_bytes += got_bytes - stream->got_bytes;
  stream->got_bytes = MIN (got_bytes, self->progress.size_bytes);
  stream->seen_bytes = packed_bytes;
  if (now_us - stream->active_us >= INF_FETCH_IDLE_TIMEOUT_US)
    time_out (stream, "no data for a minute");
}

static double
estimate_trials_left (const InfPackDownload *self, const Stream *stream)
{
  return (double)(self->progress.size_bytes - stream->got_bytes)
         / (double)(stream->trial_bytes + 1);
}

/* Updates the progress, and replaces slow sources. Call it at least once per second. */
void
inf_pack_download_tick (InfPackDownload *self, gint64 now_us)
{
  Stream **streams = (Stream **)self->streams->pdata, *best = streams[0];
  gint64 trial_us = MAX (now_us - self->trial_began_us, 1);

  for (guint i = 0; i < self->streams->len; i++)
    {
      measure_stream (self, streams[i], now_us);
      if (estimate_trials_left (self, streams[i]) < estimate_trials_left (self, best))
        best = streams[i];
    }
  self->progress.got_bytes = best->got_bytes;
  self->progress.rate = best->trial_bytes * G_USEC_PER_SEC / (guint64)trial_us;
  self->progress.source = best->source;
  self->progress.n_sources = best->got_bytes > 0;
  if (trial_us < INF_FETCH_TRIAL_US)
    return;
  for (guint i = 0; i < self->streams->len; i++)
    if (streams[i] != best)
      time_out (streams[i], "the peer is too slow");
  best->trial_bytes = 0;
  self->trial_began_us = now_us;
  if (self->progress.rate < INF_FETCH_MIN_RATE && self->n_tried < self->sources->len)
    start_stream (self);
}

void
inf_pack_download_get_progress (const InfPackDownload *self, InfFetchProgress *ret_progress)
{
  *ret_progress = self->progress;
}
