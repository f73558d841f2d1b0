#include "results/inf-export-lock.h"

#include <errno.h>
#include <sys/file.h>

#define POLL_INTERVAL_US (10 * G_TIME_SPAN_MILLISECOND)

GMutex inf_export_destination_lock;

/**
 * inf_export_lock_directory:
 * @copy: (nullable): cancels the wait
 *
 * Takes an exclusive flock(), which also keeps out the exports of other processes. A file system
 * without such locks counts as locked.
 *
 * Returns: %FALSE if the lock is still taken after the timeout, or @copy was cancelled
 */
gboolean
inf_export_lock_directory (int fd, gint64 timeout_us, InfCopy *copy)
{
  gint64 deadline_us = g_get_monotonic_time () + timeout_us;

  while (flock (fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    {
      if (g_get_monotonic_time () > deadline_us || !inf_copy_advance (copy, 0, NULL))
        return FALSE;
      g_usleep (POLL_INTERVAL_US);
    }
  return TRUE;
}
