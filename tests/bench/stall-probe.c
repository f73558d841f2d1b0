#include <errno.h>
#include <glib.h>
#include <stdio.h>
#include <stdlib.h>

/* Preloaded into infinityd. Appends the wall time of each main loop iteration that takes 1 ms or
 * more to /tmp/stalls, in microseconds. */

static FILE *stalls;

static int
poll_and_measure (GPollFD *fds, guint n_fds, int timeout_ms)
{
  static gint64 woken_us;
  gint64 took_us = g_get_monotonic_time () - woken_us;

  if (woken_us > 0 && took_us >= 1000)
    {
      fprintf (stalls, "%" G_GINT64_FORMAT "\n", took_us);
      fflush (stalls);
    }
  int n_ready = g_poll (fds, n_fds, timeout_ms);
  woken_us = g_get_monotonic_time ();
  return n_ready;
}

__attribute__ ((constructor)) static void
watch_main_loop (void)
{
  if (!g_str_equal (program_invocation_short_name, "infinityd"))
    return;
  unsetenv ("LD_PRELOAD");
  stalls = fopen ("/tmp/stalls", "ae");
  if (stalls)
    g_main_context_set_poll_func (NULL, poll_and_measure);
}
