#include "cli/inf-signal-trap.h"

#include "common/inf-interrupt.h"
#include "common/inf-signal.h"

#include <errno.h>
#include <fcntl.h>
#include <glib-unix.h>
#include <signal.h>
#include <unistd.h>

/* g_unix_signal_add() would lose a signal that arrives after the last iteration of the main loop.
 * This handler notes it at once. */

static const int numbers[] = { SIGINT, SIGTERM, SIGHUP };

/* Carries signal numbers to the main loop. It stays open, because any thread can be in the
 * handler. */
static int pipe_fds[2] = { -1, -1 };

struct _InfSignalTrap
{
  InfSignalFunc func;
  gpointer user_data;
  guint source;
  struct sigaction previous[G_N_ELEMENTS (numbers)];
};

static void
on_signal (int number)
{
  int saved_errno = errno;
  guint8 byte = (guint8)number;

  inf_interrupt_note (number);
  /* This fails only if the pipe is full of earlier signals. */
  G_GNUC_UNUSED gssize n_written = write (pipe_fds[1], &byte, 1);
  errno = saved_errno;
}

static gboolean
on_readable (int fd, GIOCondition condition, gpointer user_data)
{
  InfSignalTrap *trap = user_data;
  guint8 number;
  gssize n_read = read (fd, &number, 1);

  if (n_read == 1)
    trap->func (number, trap->user_data);
  return G_SOURCE_CONTINUE;
}

static void
open_pipe (void)
{
  if (pipe2 (pipe_fds, O_CLOEXEC | O_NONBLOCK) != 0)
    g_error ("cannot create a pipe: %s", g_strerror (errno));
}

/**
 * inf_signal_trap_new:
 * @traps_hang_up: whether SIGHUP calls @func too
 *
 * Makes SIGINT and SIGTERM call @func from the main loop. Ignored signals stay ignored. Only one
 * trap may exist at a time.
 */
InfSignalTrap *
inf_signal_trap_new (gboolean traps_hang_up, InfSignalFunc func, gpointer user_data)
{
  const struct sigaction action = { .sa_handler = on_signal, .sa_flags = SA_RESTART };
  InfSignalTrap *trap = g_new0 (InfSignalTrap, 1);

  if (pipe_fds[0] < 0)
    open_pipe ();
  trap->func = func;
  trap->user_data = user_data;
  trap->source = g_unix_fd_add (pipe_fds[0], G_IO_IN, on_readable, trap);
  for (guint i = 0; i < G_N_ELEMENTS (numbers); i++)
    {
      gboolean is_wanted = numbers[i] != SIGHUP || traps_hang_up;

      sigaction (numbers[i], NULL, &trap->previous[i]);
      if (is_wanted && !inf_signal_is_ignored (numbers[i]))
        sigaction (numbers[i], &action, NULL);
    }
  return trap;
}

void
inf_signal_trap_free (InfSignalTrap *trap)
{
  for (guint i = 0; i < G_N_ELEMENTS (numbers); i++)
    sigaction (numbers[i], &trap->previous[i], NULL);
  g_source_remove (trap->source);
  g_free (trap);
}
