#include "grid/host/inf-lease-log.h"

/* Old data is dropped a quarter of the buffer at a time, so that each byte is moved only a few
 * times. */
#define SLACK_BYTES (INF_LEASE_LOG_MAX_BYTES / 4)

struct _InfLeaseLog
{
  GByteArray *bytes; /* the tail of the stream */
  guint64 begin;     /* stream offset of the first byte */
};

InfLeaseLog *
inf_lease_log_new (void)
{
  InfLeaseLog *log = g_new0 (InfLeaseLog, 1);

  log->bytes = g_byte_array_new ();
  return log;
}

void
inf_lease_log_free (InfLeaseLog *log)
{
  if (!log)
    return;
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
