#include "discovery/files/inf-download.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-sparse.h"
#include "common/inf-thread-pool.h"
#include "discovery/files/inf-object-stream.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

/* The thread blocks on a pipe that a link channel writes to. The channel closes its end when all
 * data has arrived, the link fails or the transfer is cancelled. Each object is added to the
 * store as soon as it is complete and verified. */

#define PIPE_SIZE_BYTES (1024 * 1024)
#define BUFFER_SIZE_BYTES (256 * 1024)
/* Each time this many bytes are processed, the download rechecks the free disk space or, in a
 * sparse file's hole, updates its progress. */
#define STEP_BYTES (16 * 1024 * 1024)

static InfThreadPool pool = { .name = "download", .max_threads = 1024 };

/* The object that is being received. */
typedef struct
{
  char *path; /* temporary file; NULL between objects */
  int fd;
  InfSha256 *hash;
  guint64 offset;
  guint64 checked_until_bytes;
} Incoming;

struct _InfDownload
{
  gatomicrefcount ref_count;
  InfStore *store;
  InfTraffic *traffic;
  GArray *objects; /* of InfObject */
  GError **failures;
  int fd;
  guint next; /* index of the current or next object */
  Incoming incoming;
  guint64 position_bytes;
  gint is_stopped;
  InfDownloadEnded ended;
  gpointer user_data;
};

void
inf_download_unref (InfDownload *download)
{
  if (!download || !g_atomic_ref_count_dec (&download->ref_count))
    return;
  for (guint i = 0; i < download->objects->len; i++)
    g_clear_error (&download->failures[i]);
  g_free (download->failures);
  g_array_unref (download->objects);
  inf_traffic_unref (download->traffic);
  inf_store_unref (download->store);
  g_free (download);
}

static const InfObject *
get_expected (const InfDownload *self)
{
  return &g_array_index (self->objects, InfObject, self->next);
}

static void
advance (InfDownload *self, guint64 n_bytes)
{
  __atomic_fetch_add (&self->position_bytes, n_bytes, __ATOMIC_RELAXED);
}

static void
drop_incoming (InfDownload *self)
{
  Incoming *incoming = &self->incoming;

  if (!incoming->path)
    return;
  close (incoming->fd);
  inf_store_discard (self->store, g_steal_pointer (&incoming->path));
  g_clear_pointer (&incoming->hash, inf_sha256_free);
}

static gboolean
begin_object (InfDownload *self, const InfObjectStream *stream, GError **error)
{
  const InfObject *expected = get_expected (self);

  if (stream->size_bytes != expected->size_bytes)
    return inf_error_set (error, INF_ERROR_CORRUPT,
                          "the peer sent a file of %" G_GUINT64_FORMAT
                          " bytes instead of %" G_GUINT64_FORMAT,
                          stream->size_bytes, expected->size_bytes);
  if (!inf_store_has_space (self->store, stream->size_bytes, stream->data_bytes, error))
    return FALSE;
  self->incoming = (Incoming){ .fd = -1, .checked_until_bytes = STEP_BYTES };
  self->incoming.fd = inf_store_create_temporary (self->store, &self->incoming.path, error);
  self->incoming.hash = self->incoming.fd >= 0 ? inf_sha256_new () : NULL;
  return self->incoming.fd >= 0;
}

static gboolean
write_data (InfDownload *self, const guint8 *data, guint64 n_bytes, GError **error)
{
  Incoming *incoming = &self->incoming;

  /* Check again, because other writers use up space too. */
  if (incoming->offset >= incoming->checked_until_bytes)
    {
      if (!inf_store_has_space (self->store, n_bytes, n_bytes, error))
        return FALSE;
      incoming->checked_until_bytes = incoming->offset + STEP_BYTES;
    }
  inf_sha256_update (incoming->hash, data, (gsize)n_bytes);
  advance (self, n_bytes);
  if (!inf_fd_pwrite_all (incoming->fd, data, (gsize)n_bytes, incoming->offset))
    return inf_error_set_errno (error, inf_error_code_for_write (errno),
                                "cannot write the downloaded file");
  incoming->offset += n_bytes;
  return TRUE;
}

static void
skip_hole (InfDownload *self, guint64 n_bytes)
{
  self->incoming.offset += n_bytes;
  while (n_bytes > 0 && !g_atomic_int_get (&self->is_stopped))
    {
      guint64 step = MIN (n_bytes, STEP_BYTES);
      inf_sparse_hash_zeros (self->incoming.hash, step);
      advance (self, step);
      n_bytes -= step;
    }
}

static gboolean
end_object (InfDownload *self, GError **error)
{
  Incoming *incoming = &self->incoming;
  const InfObject *expected = get_expected (self);
  InfObjectId found;

  inf_sha256_finish (incoming->hash, found.bytes);
  if (!inf_object_id_equal (&found, &expected->id))
    g_set_error (error, INF_ERROR, INF_ERROR_CORRUPT,
                 "checksum mismatch in a downloaded file of %" G_GUINT64_FORMAT " bytes",
                 expected->size_bytes);
  else if (ftruncate (incoming->fd, (off_t)incoming->offset) != 0)
    inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write the downloaded file");
  else
    {
      close (incoming->fd);
      g_clear_pointer (&incoming->hash, inf_sha256_free);
      return inf_store_adopt (self->store, g_steal_pointer (&incoming->path), &expected->id, NULL,
                              error);
    }
  return FALSE;
}

/* Returns FALSE if the rest of the stream is unusable. */
static gboolean
take_event (InfDownload *self, InfObjectStreamEvent event, const InfObjectStream *stream,
            GError **error)
{
  switch (event)
    {
    case INF_OBJECT_STREAM_BEGIN:
      return begin_object (self, stream, error);
    case INF_OBJECT_STREAM_DATA:
      return write_data (self, stream->data, stream->size_bytes, error);
    case INF_OBJECT_STREAM_HOLE:
      skip_hole (self, stream->size_bytes);
      return TRUE;
    case INF_OBJECT_STREAM_END:
      if (!end_object (self, error))
        return FALSE;
      self->next++;
      return TRUE;
    case INF_OBJECT_STREAM_MISSING:
      self->failures[self->next]
          = g_error_new_literal (INF_ERROR, INF_ERROR_NOT_FOUND, "the file is no longer available");
      advance (self, get_expected (self)->size_bytes);
      self->next++;
      return TRUE;
    default:
      g_set_error_literal (error, INF_ERROR, INF_ERROR_CORRUPT,
                           "the peer violated the transfer protocol");
      return FALSE;
    }
}

static gboolean
take_bytes (InfDownload *self, InfObjectStream *stream, const guint8 *data, gsize n_bytes,
            GError **error)
{
  InfObjectStreamEvent event;

  while (self->next < self->objects->len
         && (event = inf_object_stream_read (stream, &data, &n_bytes)) != INF_OBJECT_STREAM_MORE)
    if (!take_event (self, event, stream, error))
      return FALSE;
  return TRUE;
}

static gboolean
read_all (InfDownload *self, GError **error)
{
  g_autofree guint8 *buffer = g_malloc (BUFFER_SIZE_BYTES);
  InfObjectStream stream = { 0 };

  while (self->next < self->objects->len && !g_atomic_int_get (&self->is_stopped))
    {
      gsize portion = inf_traffic_get_portion (self->traffic, INF_TRAFFIC_DOWN);
      gssize n = read (self->fd, buffer, MIN (portion, BUFFER_SIZE_BYTES));
      if (n == 0 || (n < 0 && errno != EINTR))
        break;
      inf_traffic_pace (self->traffic, INF_TRAFFIC_DOWN, (gsize)MAX (n, 0));
      if (n > 0 && !take_bytes (self, &stream, buffer, (gsize)n, error))
        return FALSE;
    }
  if (self->next == self->objects->len)
    return TRUE;
  return inf_error_set (
      error, INF_ERROR_UNREACHABLE,
      "the transfer was interrupted after %" G_GUINT64_FORMAT " of %" G_GUINT64_FORMAT " bytes",
      self->incoming.path ? self->incoming.offset : 0, get_expected (self)->size_bytes);
}

static gboolean
notify_ended (gpointer data)
{
  InfDownload *self = data;

  self->ended (self, self->user_data);
  inf_download_unref (self);
  return G_SOURCE_REMOVE;
}

static void
download_in_thread (gpointer data)
{
  InfDownload *self = data;
  g_autoptr (GError) error = NULL;

  if (!read_all (self, &error))
    for (guint i = self->next; i < self->objects->len; i++)
      self->failures[i] = g_error_copy (error);
  drop_incoming (self);
  close (self->fd);
  g_idle_add_full (G_PRIORITY_DEFAULT, notify_ended, self, NULL);
}

/**
 * inf_download_start:
 * @store: the caller must have pinned the objects in it
 * @objects: (element-type InfObject): the expected objects, in order
 * @ended: called once
 * @ret_fd: (out) (transfer full): accepts the stream described in inf-object-stream.c; closing it
 *   ends the download
 * @error: set if the process is out of descriptors or threads
 */
InfDownload *
inf_download_start (InfStore *store, InfTraffic *traffic, GArray *objects, InfDownloadEnded ended,
                    gpointer user_data, int *ret_fd, GError **error)
{
  int fds[2];

  if (pipe2 (fds, O_CLOEXEC) != 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create a pipe");
      return NULL;
    }
  fcntl (fds[0], F_SETPIPE_SZ, PIPE_SIZE_BYTES);
  InfDownload *download = g_new0 (InfDownload, 1);
  g_atomic_ref_count_init (&download->ref_count);
  download->store = inf_store_ref (store);
  download->traffic = inf_traffic_ref (traffic);
  download->objects = g_array_ref (objects);
  download->failures = g_new0 (GError *, objects->len);
  download->fd = fds[0];
  download->ended = ended;
  download->user_data = user_data;
  g_atomic_ref_count_inc (&download->ref_count);
  if (!inf_thread_pool_try_run (&pool, download_in_thread, download, error))
    {
      close (fds[0]);
      close (fds[1]);
      inf_download_unref (download);
      inf_download_unref (download);
      return NULL;
    }
  *ret_fd = fds[1];
  return download;
}

/**
 * inf_download_stop:
 *
 * Cancels the download. The thread may stay blocked until the descriptor from inf_download_start()
 * is closed.
 */
void
inf_download_stop (InfDownload *download)
{
  g_atomic_int_set (&download->is_stopped, TRUE);
}

/* Returns: how many bytes the download has processed, counted across all its objects */
guint64
inf_download_get_position (InfDownload *download)
{
  return __atomic_load_n (&download->position_bytes, __ATOMIC_RELAXED);
}

/**
 * inf_download_get_error:
 * @download: a download that has ended
 *
 * Returns: (nullable): the error for object @index, or %NULL if it is in the store
 */
const GError *
inf_download_get_error (InfDownload *download, guint index)
{
  return download->failures[index];
}
