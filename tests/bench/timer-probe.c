#include <glib.h>
#include <stdio.h>

/* Preloaded into an app. Appends one byte to the file $TIMER_PROBE_FILE whenever a timer wakes the
 * main loop. */

static FILE *wakeups;

static int
poll_and_count (GPollFD *fds, guint n_fds, int timeout_ms)
{
  int n_ready = g_poll (fds, n_fds, timeout_ms);

  if (n_ready == 0 && timeout_ms > 0)
    {
      fputc ('.', wakeups);
      fflush (wakeups);
    }
  return n_ready;
}

__attribute__ ((constructor)) static void
watch_main_loop (void)
{
  g_unsetenv ("LD_PRELOAD");
  wakeups = fopen (g_getenv ("TIMER_PROBE_FILE"), "ae");
  if (wakeups)
    g_main_context_set_poll_func (NULL, poll_and_count);
}
