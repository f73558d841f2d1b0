#include "discovery/files/guest/inf-guest-download.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-thread-pool.h"
#include "common/record/inf-message.h"
#include "discovery/files/guest/inf-guest-proxy.h"
#include "discovery/files/inf-fetch-plan.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

/* Once the channel to the proxy is open, a thread reads the file from the channel's socket into a
 * temporary file. The file enters the store only if its hash matches. */

#define BUFFER_SIZE_BYTES (256 * 1024)
/* Each download can use this much of the reserved disk space before it fails. */
#define SPACE_CHECK_BYTES (256 * 1024)
#define TIMEOUT_S 60
#define TICK_MS 500

static InfThreadPool pool = { .name = "guest-download", .max_threads = 64 };

typedef struct
{
  InfStore *store;
  InfTraffic *traffic;
  InfObjectId id;
  int fd;
  guint64 size_bytes; /* atomic; 0 while unknown */
  guint64 got_bytes;  /* atomic */
  GError *error;

  /* Used in the main context only */
  GTask *task;
  InfLinkChannel *channel;
  InfFilesProgressFunc progress;
  gpointer progress_data;
  guint64 reported_bytes;
  guint timer;
} Download;

InfGuestSource *
inf_guest_source_copy (const InfGuestSource *source)
{
  InfGuestSource *copy = g_new (InfGuestSource, 1);

  *copy = (InfGuestSource){ source->proxy, g_strdup (source->name), g_strdup (source->address),
                            g_strdup (source->file_name), source->size_bytes };
  return copy;
}

void
inf_guest_source_free (InfGuestSource *source)
{
  g_free (source->name);
  g_free (source->address);
  g_free (source->file_name);
  g_free (source);
}

/* Returns whether to download from @source too, because the download that has made the most
 * @progress is slow, or its size is in doubt. */
gboolean
inf_guest_source_is_worth_adding (const InfGuestSource *source, const InfFetchProgress *progress)
{
  return progress->rate < INF_FETCH_MIN_RATE || progress->size_bytes == 0
         || (source->size_bytes > 0 && source->size_bytes != progress->size_bytes);
}

/* Returns the number of bytes received, 0 at the end of the stream, or -1 on error. */
static gssize
receive (Download *self, void *buffer, gsize size_bytes, int flags, GError **error)
{
  gssize n = recv (self->fd, buffer, size_bytes, flags);

  while (n < 0 && errno == EINTR)
    n = recv (self->fd, buffer, size_bytes, flags);
  if (n < 0 && errno == EAGAIN)
    inf_error_set (error, INF_ERROR_TIMED_OUT, "no data arrived for %d seconds", TIMEOUT_S);
  else if (n < 0)
    inf_error_set_errno (error, INF_ERROR_UNREACHABLE, "the transfer was interrupted");
  return n;
}

static gboolean
read_head (Download *self, GError **error)
{
  InfGuestResponseHead head;
  gssize n = receive (self, &head, sizeof head, MSG_WAITALL, error);

  if (n < 0)
    return FALSE;
  if (n != sizeof head || head.status == 0)
    return inf_error_set (error, INF_ERROR_UNREACHABLE, "the guest does not respond");
  if (GUINT64_FROM_BE (head.status) != 200)
    return inf_error_set (error, INF_ERROR_UNREACHABLE,
                          "the guest responded with HTTP status %" G_GUINT64_FORMAT,
                          GUINT64_FROM_BE (head.status));
  if (self->size_bytes == 0)
    __atomic_store_n (&self->size_bytes, GUINT64_FROM_BE (head.size_bytes), __ATOMIC_RELAXED);
  return inf_store_has_space (self->store, self->size_bytes, self->size_bytes, error);
}

/* Copies the stream to @fd. A file of unknown size is limited only by the free disk space. */
static gboolean
read_body (Download *self, int fd, InfSha256 *hash, GError **error)
{
  g_autofree guint8 *buffer = g_malloc (BUFFER_SIZE_BYTES);
  guint64 checked_until_bytes = 0;

  for (;;)
    {
      gsize portion = inf_traffic_get_portion (self->traffic, INF_TRAFFIC_DOWN);
      gssize n = receive (self, buffer, MIN (portion, BUFFER_SIZE_BYTES), 0, error);
      if (n <= 0)
        return n == 0;
      guint64 end_bytes = self->got_bytes + (guint64)n;
      if (self->size_bytes > 0 && end_bytes > self->size_bytes)
        return inf_error_set (error, INF_ERROR_CORRUPT,
                              "the guest sent more than the expected %" G_GUINT64_FORMAT " bytes",
                              self->size_bytes);
      if (end_bytes > checked_until_bytes)
        {
          if (!inf_store_has_space (self->store, (guint64)n, (guint64)n, error)
              || !inf_traffic_check_month (self->traffic, error))
            return FALSE;
          checked_until_bytes = end_bytes + SPACE_CHECK_BYTES;
        }
      if (!inf_fd_write_all (fd, buffer, (gsize)n))
        return inf_error_set_errno (error, inf_error_code_for_write (errno),
                                    "cannot write the downloaded file");
      inf_sha256_update (hash, buffer, (gsize)n);
      __atomic_store_n (&self->got_bytes, end_bytes, __ATOMIC_RELAXED);
      inf_traffic_pace (self->traffic, INF_TRAFFIC_DOWN, (gsize)n);
    }
}

static gboolean
verify (Download *self, InfSha256 *hash, GError **error)
{
  InfObjectId found;

  inf_sha256_finish (hash, found.bytes);
  if (inf_object_id_equal (&found, &self->id))
    return TRUE;
  if (self->got_bytes < self->size_bytes)
    return inf_error_set (error, INF_ERROR_UNREACHABLE,
                          "the transfer ended after %" G_GUINT64_FORMAT " of %" G_GUINT64_FORMAT
                          " bytes",
                          self->got_bytes, self->size_bytes);
  return inf_error_set (error, INF_ERROR_CORRUPT,
                        "checksum mismatch in a downloaded file of %" G_GUINT64_FORMAT " bytes",
                        self->got_bytes);
}

static gboolean
download (Download *self, GError **error)
{
  g_autoptr (InfSha256) hash = inf_sha256_new ();
  char *path = NULL;

  if (!read_head (self, error))
    return FALSE;
  int fd = inf_store_create_temporary (self->store, &path, error);
  if (fd < 0)
    return FALSE;
  gboolean is_intact = read_body (self, fd, hash, error) && verify (self, hash, error);
  close (fd);
  if (is_intact)
    return inf_store_adopt (self->store, path, &self->id, NULL, error);
  inf_store_discard (self->store, path);
  return FALSE;
}

static gboolean
finish (gpointer data)
{
  g_autofree Download *self = data;
  g_autoptr (GTask) task = self->task;

  g_clear_handle_id (&self->timer, g_source_remove);
  if (self->channel)
    inf_link_channel_close (self->channel);
  g_clear_object (&self->channel);
  inf_fd_clear (&self->fd);
  inf_traffic_unref (self->traffic);
  inf_store_unref (self->store);
  if (self->error)
    g_task_return_error (task, self->error);
  else
    g_task_return_boolean (task, TRUE);
  return G_SOURCE_REMOVE;
}

static void
download_in_thread (gpointer data)
{
  Download *self = data;

  download (self, &self->error);
  g_idle_add_full (G_PRIORITY_DEFAULT, finish, self, NULL);
}

static gboolean
on_tick (gpointer data)
{
  Download *self = data;
  InfFetchProgress progress = {
    .size_bytes = __atomic_load_n (&self->size_bytes, __ATOMIC_RELAXED),
    .got_bytes = __atomic_load_n (&self->got_bytes, __ATOMIC_RELAXED),
    .n_sources = 1,
  };

  progress.rate = (progress.got_bytes - self->reported_bytes) * 1000 / TICK_MS;
  self->reported_bytes = progress.got_bytes;
  if (g_cancellable_is_cancelled (g_task_get_cancellable (self->task)))
    shutdown (self->fd, SHUT_RDWR); /* ends the thread */
  else
    self->progress (&progress, self->progress_data);
  return G_SOURCE_CONTINUE;
}

static void
on_opened (GObject *source, GAsyncResult *result, gpointer data)
{
  Download *self = data;
  GError *error = NULL;

  self->channel = inf_links_open_channel_finish (INF_LINKS (source), result, &error);
  if (self->channel && inf_thread_pool_try_run (&pool, download_in_thread, self, &error))
    {
      self->timer = g_timeout_add (TICK_MS, on_tick, self);
      return;
    }
  self->error = error;
  finish (self);
}

/**
 * inf_guest_download_async:
 * @id: the file, which the caller must have pinned in @store
 * @cancellable: (nullable)
 * @progress: called with @user_data. The size is 0 if it is unknown, and the source is not set.
 *
 * Downloads a file from a guest into @store, even if the store already has it.
 */
void
inf_guest_download_async (InfLinks *links, InfStore *store, InfTraffic *traffic,
                          const InfGuestSource *source, const InfObjectId *id,
                          GCancellable *cancellable, InfFilesProgressFunc progress,
                          GAsyncReadyCallback callback, gpointer user_data)
{
  const struct timeval timeout = { .tv_sec = TIMEOUT_S };
  g_autoptr (GBytes) header
      = inf_message_encode (&inf_guest_request_type, &(InfGuestRequest){ *id, source->address });
  Download *self = g_new (Download, 1);
  int fds[2];

  *self = (Download){
    .store = inf_store_ref (store),
    .traffic = inf_traffic_ref (traffic),
    .id = *id,
    .fd = -1,
    .size_bytes = source->size_bytes,
    .task = g_task_new (NULL, cancellable, callback, user_data),
    .progress = progress,
    .progress_data = user_data,
  };
  /* The caller must learn about a file that arrived just before the cancellation. */
  g_task_set_check_cancellable (self->task, FALSE);
  if (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0)
    {
      inf_error_set_errno (&self->error, INF_ERROR_FAILED, "cannot create a socket pair");
      g_idle_add_full (G_PRIORITY_DEFAULT, finish, self, NULL);
      return;
    }
  self->fd = fds[0];
  setsockopt (self->fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  inf_links_open_channel_async (links, &source->proxy, INF_SERVICE_GUEST_FILE, header,
                                &(InfSplice){ -1, fds[1] }, cancellable, on_opened, self);
}

/**
 * inf_guest_download_finish:
 * @error: #INF_ERROR_CORRUPT for a hash or size mismatch, or an error from the guest, the link or
 *   the store
 */
gboolean
inf_guest_download_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}
