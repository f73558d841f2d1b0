#include "common/inf-clock.h"

#include <time.h>

/* A smaller jump of the wall clock is treated as noise, because two clocks cannot be read at the
 * same instant. */
#define MIN_STEP_US G_TIME_SPAN_SECOND

/* Returns: (transfer full) (nullable): a text that changes when the machine reboots */
char *
inf_clock_read_boot_id (void)
{
  char *id = NULL;

  g_file_get_contents ("/proc/sys/kernel/random/boot_id", &id, NULL, NULL);
  return id;
}

/* Returns: the time since this machine started, including time in suspend */
gint64
inf_clock_get_boottime_us (void)
{
  struct timespec now = { 0 };

  clock_gettime (CLOCK_BOOTTIME, &now);
  return (gint64)now.tv_sec * G_USEC_PER_SEC + now.tv_nsec / 1000;
}

/* Returns: how long this machine has been suspended since it started */
gint64
inf_clock_get_suspended_us (void)
{
  return inf_clock_get_boottime_us () - g_get_monotonic_time ();
}

/* Returns: the wall clock time at which this machine booted, according to the clock's current
 *   setting. Add it to a result of inf_clock_get_boottime_us() to get a Unix timestamp. */
gint64
inf_clock_get_boot_unix_us (void)
{
  return g_get_real_time () - inf_clock_get_boottime_us ();
}

/**
 * inf_clock_take_jump_us:
 * @boot_unix_us: (inout): an earlier result of inf_clock_get_boot_unix_us(); updated after a jump
 *
 * Add the result to earlier timestamps to keep them comparable with new ones.
 *
 * Returns: how far the wall clock has jumped since then, negative if backward; 0 if by less than a
 *   second
 */
gint64
inf_clock_take_jump_us (gint64 *boot_unix_us)
{
  gint64 step_us = inf_clock_get_boot_unix_us () - *boot_unix_us;

  if (ABS (step_us) < MIN_STEP_US)
    return 0;
  *boot_unix_us += step_us;
  return step_us;
}

/**
 * inf_clock_scale_timeout:
 * @timeout: in any unit
 *
 * Shortens a wait by the factor in `INFINITY_TIMEOUT_SCALE`, from 0.01 to 1, which tests set. Use
 * it for pauses before a retry, and for waits for something that may never happen. Don't use it for
 * the time that work may take, because tests run on busy machines.
 *
 * Returns: the timeout to use, in the same unit
 */
guint
inf_clock_scale_timeout (guint timeout)
{
  double scale = g_ascii_strtod (g_getenv ("INFINITY_TIMEOUT_SCALE") ?: "1", NULL);

  return scale >= 0.01 && scale < 1 ? MAX ((guint)(timeout * scale), 1) : timeout;
}
