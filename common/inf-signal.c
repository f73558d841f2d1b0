#include "common/inf-signal.h"

#include <glib-unix.h>
#include <signal.h>

/* A signal that the parent process ignored stays ignored. nohup relies on that for SIGHUP, and a
 * shell script for the SIGINT of its background commands. Blocking a signal to read it from a
 * signalfd delivers it even when it is ignored, so such code has to check too. */

gboolean
inf_signal_is_ignored (int number)
{
  struct sigaction action;

  return sigaction (number, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
}

/**
 * inf_signal_add_unless_ignored:
 *
 * Like g_unix_signal_add(), but leaves an ignored signal alone.
 *
 * Returns: the source's id, or 0 if the signal is ignored
 */
guint
inf_signal_add_unless_ignored (int number, GSourceFunc func, gpointer user_data)
{
  return inf_signal_is_ignored (number) ? 0 : g_unix_signal_add (number, func, user_data);
}
