#include "common/inf-interrupt.h"

#include <signal.h>
#include <stdbool.h>
#include <stddef.h>
#include <unistd.h>

static volatile sig_atomic_t noted_signal;
static volatile sig_atomic_t is_for_group;

/* Records that this process has received the signal @number. Only the first signal counts, and an
 * ignored one never does. */
void
inf_interrupt_note (int number)
{
  struct sigaction action;

  sigaction (number, NULL, &action);
  if (!noted_signal && action.sa_handler != SIG_IGN)
    noted_signal = number;
}

/* Records a Ctrl+C that was read as a key. The terminal has sent no signal then, so the shell that
 * runs a script needs one too. */
void
inf_interrupt_note_key (int terminal_fd)
{
  bool is_in_foreground = tcgetpgrp (terminal_fd) == getpgrp ();

  inf_interrupt_note (SIGINT);
  is_for_group = is_in_foreground && noted_signal == SIGINT;
}

/* Kills this process with the noted signal, without flushing its streams. Returns if there is none,
 * or if this is the first process of a container. */
void
inf_interrupt_finish (void)
{
  int number = noted_signal;
  sigset_t signals;

  if (!number)
    return;
  signal (number, SIG_DFL);
  sigemptyset (&signals);
  sigaddset (&signals, number);
  sigprocmask (SIG_UNBLOCK, &signals, NULL);
  if (is_for_group)
    kill (0, number);
  raise (number);
}
