#include "grid/host/run/inf-lease-log.h"

#include "common/inf-error.h"

#include <errno.h>
#include <fcntl.h>
#include <glib-unix.h>
#include <sys/stat.h>
#include <unistd.h>

/* A job's output reaches the submitter inside Open MPI's own streams, which the host does not
 * parse. infinity-tee writes a copy to a FIFO, so that the host's owner can see it too. */

#define FIFO_SIZE_BYTES (256 * 1024)
#define PAUSE_MS 2
#define FIFO_NAME "log"
/* Old data is dropped a quarter of the buffer at a time, so that each byte is moved only a few
 * times. */
#define SLACK_BYTES (INF_LEASE_LOG_MAX_BYTES / 4)

struct _InfLeaseLog
{
  GByteArray *bytes; /* the tail of the stream */
  guint64 begin;     /* stream offset of the first byte */
  int fifo_fd;       /* -1 until the FIFO is opened */
  guint fifo_source;
  InfLeaseLogFunc func;
  gpointer user_data;
};

InfLeaseLog *
inf_lease_log_new (void)
{
  InfLeaseLog *log = g_new0 (InfLeaseLog, 1);

  log->bytes = g_byte_array_new ();
  log->fifo_fd = -1;
  return log;
}

/* @func: (nullable): receives everything that is read from the FIFO */
void
inf_lease_log_set_func (InfLeaseLog *log, InfLeaseLogFunc func, gpointer user_data)
{
  log->func = func;
  log->user_data = user_data;
}

void
inf_lease_log_free (InfLeaseLog *log)
{
  if (!log)
    return;
  g_clear_handle_id (&log->fifo_source, g_source_remove);
  if (log->fifo_fd >= 0)
    close (log->fifo_fd);
  g_byte_array_unref (log->bytes);
  g_free (log);
}

static void
drop (InfLeaseLog *log, guint n)
{
  g_byte_array_remove_range (log->bytes, 0, n);
  log->begin += n;
}

void
inf_lease_log_append (InfLeaseLog *log, const void *data, gsize size_bytes)
{
  if (size_bytes > INF_LEASE_LOG_MAX_BYTES)
    {
      gsize n_lost = size_bytes - INF_LEASE_LOG_MAX_BYTES;
      drop (log, log->bytes->len);
      log->begin += n_lost;
      data = (const guint8 *)data + n_lost;
      size_bytes = INF_LEASE_LOG_MAX_BYTES;
    }
  g_byte_array_append (log->bytes, data, (guint)size_bytes);
  if (log->bytes->len > INF_LEASE_LOG_MAX_BYTES + SLACK_BYTES)
    drop (log, log->bytes->len - INF_LEASE_LOG_MAX_BYTES);
}

static void watch_fifo (gpointer user_data);

/* Lets output accumulate between reads, because waking up for each write would slow the job. */
static gboolean
on_output (int fd, GIOCondition condition, gpointer user_data)
{
  InfLeaseLog *log = user_data;
  g_autofree guint8 *data = g_malloc (FIFO_SIZE_BYTES);
  gssize n = read (fd, data, FIFO_SIZE_BYTES);

  if (n > 0)
    inf_lease_log_append (log, data, (gsize)n);
  if (n > 0 && log->func)
    log->func (data, (gsize)n, log->user_data);
  if (n > FIFO_SIZE_BYTES / 2)
    return G_SOURCE_CONTINUE;
  log->fifo_source = g_timeout_add_once (PAUSE_MS, watch_fifo, log);
  return G_SOURCE_REMOVE;
}

static void
watch_fifo (gpointer user_data)
{
  InfLeaseLog *log = user_data;

  log->fifo_source = g_unix_fd_add (log->fifo_fd, G_IO_IN, on_output, log);
}

/**
 * inf_lease_log_open_fifo:
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): the path of a FIFO in @dir whose input is appended to @log
 */
char *
inf_lease_log_open_fifo (InfLeaseLog *log, const char *dir, GError **error)
{
  g_autofree char *path = g_build_filename (dir, FIFO_NAME, NULL);

  if (log->fifo_fd >= 0)
    return g_steal_pointer (&path);
  /* The job may run as a different user. The directory's mode keeps all other users out. */
  if (mkfifo (path, 0622) == 0 && chmod (path, 0622) == 0)
    /* O_RDWR avoids end-of-file between one writer and the next. */
    log->fifo_fd = open (path, O_RDWR | O_NONBLOCK | O_CLOEXEC);
  if (log->fifo_fd < 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", path);
      return NULL;
    }
  fcntl (log->fifo_fd, F_SETPIPE_SZ, FIFO_SIZE_BYTES);
  watch_fifo (log);
  return g_steal_pointer (&path);
}

static guint64
get_start (const InfLeaseLog *log)
{
  guint n_old
      = log->bytes->len > INF_LEASE_LOG_MAX_BYTES ? log->bytes->len - INF_LEASE_LOG_MAX_BYTES : 0;

  return log->begin + n_old;
}

/**
 * inf_lease_log_read:
 * @ret_start: (out): the offset of the oldest available byte
 *
 * Returns: (transfer full): up to @max_bytes from @offset, or from @ret_start if that is later;
 *   empty if there is no new output
 */
GBytes *
inf_lease_log_read (const InfLeaseLog *log, guint64 offset, gsize max_bytes, guint64 *ret_start)
{
  guint64 start = get_start (log), end = log->begin + log->bytes->len;
  guint64 from = CLAMP (offset, start, end);

  *ret_start = start;
  return g_bytes_new (log->bytes->data + (from - log->begin), MIN (end - from, max_bytes));
}
