#include "common/inf-traffic.h"

#include "common/inf-damaged-file.h"
#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-hint.h"
#include "common/inf-quantity.h"
#include "common/inf-rate-limiter.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* After each portion of data, a transfer records the bytes and sleeps until the average rate is
 * within the limit. The delays accumulate in order, so transfers share the rate evenly. */

#define BURST_S 0.1
#define PORTIONS_A_SECOND 50
#define MIN_PORTION_BYTES 256
#define MAX_PORTION_BYTES (256 * 1024)
/* The monthly traffic count is saved after this many bytes, so a crash loses at most this much
 * of it. */
#define SAVE_EVERY_BYTES (16 * 1024 * 1024)

struct _InfTraffic
{
  char *path;
  GMutex lock;
  InfTrafficLimits limits;
  InfRateLimiter limiters[2]; /* by direction */
  guint month;                /* the month being counted, as YYYYMM */
  guint64 month_bytes;
  guint64 unsaved_bytes;
};

static void
turn_month_locked (InfTraffic *self)
{
  time_t now = time (NULL);
  struct tm date;

  localtime_r (&now, &date);
  guint month = (guint)((1900 + date.tm_year) * 100 + date.tm_mon + 1);
  if (month != self->month)
    self->month_bytes = 0;
  self->month = month;
}

/**
 * inf_traffic_new:
 * @path: (nullable): the file that stores the monthly count
 *
 * Returns: (transfer full): a new instance without limits
 */
InfTraffic *
inf_traffic_new (const char *path)
{
  InfTraffic *self = g_atomic_rc_box_new0 (InfTraffic);
  g_autofree char *text = NULL;
  char *rest;

  self->path = g_strdup (path);
  g_mutex_init (&self->lock);
  if (path && g_file_get_contents (path, &text, NULL, NULL))
    {
      self->month = (guint)g_ascii_strtoull (text, &rest, 10);
      self->month_bytes = g_ascii_strtoull (rest, &rest, 10);
      if (*rest && *rest != '\n')
        {
          inf_damaged_file_quarantine (path, "invalid traffic count", NULL);
          self->month_bytes = 0;
        }
    }
  return self;
}

InfTraffic *
inf_traffic_ref (InfTraffic *traffic)
{
  return g_atomic_rc_box_acquire (traffic);
}

static void
traffic_clear (gpointer data)
{
  InfTraffic *self = data;

  g_mutex_clear (&self->lock);
  g_free (self->path);
}

void
inf_traffic_unref (InfTraffic *traffic)
{
  if (traffic)
    g_atomic_rc_box_release_full (traffic, traffic_clear);
}

/* Sets the limits. They also apply to transfers in progress. */
void
inf_traffic_set_limits (InfTraffic *traffic, const InfTrafficLimits *limits)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&traffic->lock);

  traffic->limits = *limits;
}

static guint64
get_rate_locked (InfTraffic *self, InfTrafficDirection direction)
{
  return direction == INF_TRAFFIC_UP ? self->limits.up_bytes_s : self->limits.down_bytes_s;
}

/* Returns: the maximum number of bytes to transfer between calls to inf_traffic_pace(), at most
 *   256 KiB */
gsize
inf_traffic_get_portion (InfTraffic *traffic, InfTrafficDirection direction)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&traffic->lock);
  guint64 rate = get_rate_locked (traffic, direction);

  return rate ? (gsize)CLAMP (rate / PORTIONS_A_SECOND, MIN_PORTION_BYTES, MAX_PORTION_BYTES)
              : MAX_PORTION_BYTES;
}

/**
 * inf_traffic_record:
 * @n_bytes: bytes just transferred
 * @now_us: monotonic time
 *
 * Returns: the delay before the next portion, in microseconds
 */
gint64
inf_traffic_record (InfTraffic *traffic, InfTrafficDirection direction, gsize n_bytes,
                    gint64 now_us)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&traffic->lock);
  guint64 rate = get_rate_locked (traffic, direction);

  turn_month_locked (traffic);
  traffic->month_bytes += n_bytes;
  traffic->unsaved_bytes += n_bytes;
  if (rate == 0)
    return 0;
  return inf_rate_limiter_reserve (&traffic->limiters[direction], (InfRate){ rate, rate * BURST_S },
                                   n_bytes, now_us);
}

/* Saves the monthly traffic count if more than @n_bytes are unsaved. The line has a fixed length
 * and is overwritten in place, so the file is never empty. */
static void
save_beyond (InfTraffic *self, guint64 n_bytes)
{
  g_autofree char *line = NULL;

  g_mutex_lock (&self->lock);
  if (self->path && self->unsaved_bytes > n_bytes)
    {
      line = g_strdup_printf ("%u %20" G_GUINT64_FORMAT "\n", self->month, self->month_bytes);
      self->unsaved_bytes = 0;
    }
  g_mutex_unlock (&self->lock);
  if (!line)
    return;
  inf_autofd int fd = open (self->path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  if (fd < 0 || write (fd, line, strlen (line)) < 0)
    g_info ("cannot save the monthly traffic count to '%s'", self->path);
}

/* Saves the monthly count. Call this before the node exits. */
void
inf_traffic_save (InfTraffic *traffic)
{
  save_beyond (traffic, 0);
}

/* Calls inf_traffic_record() and sleeps for the delay. Do not call it from the main thread. */
void
inf_traffic_pace (InfTraffic *traffic, InfTrafficDirection direction, gsize n_bytes)
{
  gint64 wait_us = inf_traffic_record (traffic, direction, n_bytes, g_get_monotonic_time ());

  save_beyond (traffic, SAVE_EVERY_BYTES);
  if (wait_us > 0)
    g_usleep ((gulong)wait_us);
}

guint64
inf_traffic_get_month_bytes (InfTraffic *traffic)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&traffic->lock);

  turn_month_locked (traffic);
  return traffic->month_bytes;
}

/* @ret_month: (out): the month being counted, as YYYYMM
 *
 * Returns: the monthly limit in bytes, or 0 if there is none */
guint64
inf_traffic_get_month_limit (InfTraffic *traffic, guint *ret_month)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&traffic->lock);

  turn_month_locked (traffic);
  *ret_month = traffic->month;
  return traffic->limits.month_bytes;
}

/**
 * inf_traffic_check_month:
 * @error: #INF_ERROR_REFUSED
 *
 * Returns: whether the monthly limit has not been reached yet
 */
gboolean
inf_traffic_check_month (InfTraffic *traffic, GError **error)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&traffic->lock);

  turn_month_locked (traffic);
  if (traffic->limits.month_bytes == 0 || traffic->month_bytes < traffic->limits.month_bytes)
    return TRUE;
  g_autofree char *limit = inf_quantity_format_size (traffic->limits.month_bytes);
  return inf_error_set (
      error, INF_ERROR_REFUSED,
      "the monthly transfer limit of %s has been reached; the node's owner can raise it" INF_HINT
      "run 'infinity host set --monthly-limit SIZE'",
      limit);
}
