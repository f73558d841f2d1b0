#include "tests/lab/inf-lab-attach.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-interrupt.h"
#include "common/inf-signal.h"
#include "tests/lab/inf-lab-display.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

/* Runs a command in a host with this process's stdin, stdout and stderr. The descriptors are
 * passed directly unless they are a terminal. A terminal can control only one session, so in
 * that case the command gets a pseudoterminal, and data is copied between the two. */

typedef struct
{
  InfLabProcess *process;
  int signal_fd;
  int master_fd; /* the pseudoterminal's master side, or -1 if there is none */
  gboolean input_open;
  guint8 last_input;
  sigset_t forwarded;
} Attachment;

static int
catch_signals (sigset_t *ret_old)
{
  const int numbers[] = { SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGUSR1, SIGUSR2, SIGWINCH };
  sigset_t signals;

  sigemptyset (&signals);
  for (guint i = 0; i < G_N_ELEMENTS (numbers); i++)
    if (!inf_signal_is_ignored (numbers[i]))
      sigaddset (&signals, numbers[i]);
  sigprocmask (SIG_BLOCK, &signals, ret_old);
  return signalfd (-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
}

static void
copy_window_size (int from_fd, int to_fd)
{
  struct winsize size;

  if (ioctl (from_fd, TIOCGWINSZ, &size) == 0)
    ioctl (to_fd, TIOCSWINSZ, &size);
}

static void
forward_signals (Attachment *attachment)
{
  struct signalfd_siginfo info;

  while (read (attachment->signal_fd, &info, sizeof info) == sizeof info)
    if (info.ssi_signo == SIGWINCH && attachment->master_fd >= 0)
      copy_window_size (STDIN_FILENO, attachment->master_fd);
    else if (info.ssi_signo != SIGWINCH)
      {
        sigaddset (&attachment->forwarded, (int)info.ssi_signo);
        inf_lab_process_signal_group (attachment->process, (int)info.ssi_signo, NULL);
      }
}

/* Copies one buffer of data. Returns %FALSE at end of file or on error.
 * @ret_last: (out) (optional): the last byte, if there was one */
static gboolean
copy_some (int from_fd, int to_fd, guint8 *ret_last)
{
  char buffer[4096];
  gssize n = read (from_fd, buffer, sizeof buffer);

  if (n > 0 && ret_last)
    *ret_last = (guint8)buffer[n - 1];
  return n > 0 ? inf_fd_write_all (to_fd, buffer, (gsize)n) : n < 0 && errno == EINTR;
}

/* Copies any output that is still buffered after the command has exited. */
static void
drain (Attachment *attachment)
{
  struct pollfd poll_fd = { attachment->master_fd, POLLIN, 0 };

  while (attachment->master_fd >= 0 && poll (&poll_fd, 1, 0) > 0
         && copy_some (attachment->master_fd, STDOUT_FILENO, NULL))
    ;
}

static gboolean
follow (Attachment *attachment, int *ret_status, GError **error)
{
  while (TRUE)
    {
      struct pollfd fds[]
          = { { inf_lab_process_get_fd (attachment->process), POLLIN, 0 },
              { attachment->signal_fd, POLLIN, 0 },
              { attachment->master_fd, POLLIN, 0 },
              { attachment->master_fd >= 0 && attachment->input_open ? STDIN_FILENO : -1, POLLIN,
                0 } };

      if (poll (fds, G_N_ELEMENTS (fds), -1) < 0 && errno != EINTR)
        return inf_error_set_errno (error, INF_ERROR_FAILED, "poll");
      if (fds[1].revents)
        forward_signals (attachment);
      if (fds[2].revents & POLLIN)
        copy_some (attachment->master_fd, STDOUT_FILENO, NULL);
      if (fds[3].revents)
        attachment->input_open
            = copy_some (STDIN_FILENO, attachment->master_fd, &attachment->last_input);
      if (fds[0].revents)
        {
          drain (attachment);
          return inf_lab_process_wait (attachment->process, 0, ret_status, error);
        }
      /* The command closed its terminal but is still running. */
      if ((fds[2].revents & (POLLHUP | POLLIN)) == POLLHUP)
        {
          close (attachment->master_fd);
          attachment->master_fd = -1;
        }
    }
}

static gboolean
attach_terminal (InfLab *lab, const char *host, InfLabCommand *command, Attachment *attachment,
                 int *ret_status, GError **error)
{
  struct termios saved, raw;
  int slave_fd;
  gboolean ended;

  if (openpty (&attachment->master_fd, &slave_fd, NULL, NULL, NULL) < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot open a pseudoterminal");
  tcgetattr (STDIN_FILENO, &saved);
  tcsetattr (slave_fd, TCSANOW, &saved);
  copy_window_size (STDIN_FILENO, slave_fd);
  command->in_fd = command->out_fd = command->err_fd = slave_fd;
  command->terminal = TRUE;
  attachment->process = inf_lab_exec (lab, host, command, error);
  close (slave_fd);
  ended = attachment->process != NULL;
  if (ended)
    {
      raw = saved;
      cfmakeraw (&raw);
      tcsetattr (STDIN_FILENO, TCSADRAIN, &raw);
      ended = follow (attachment, ret_status, error);
      tcsetattr (STDIN_FILENO, TCSADRAIN, &saved);
    }
  if (attachment->master_fd >= 0)
    close (attachment->master_fd);
  return ended;
}

/* The command decides whether an interrupt ends it, as it would in a shell. */
static void
note_interrupt (const Attachment *attachment, int status)
{
  if (!WIFSIGNALED (status))
    return;
  int number = WTERMSIG (status);
  gboolean is_interrupt = number == SIGINT || number == SIGTERM || number == SIGHUP;

  if (is_interrupt && sigismember (&attachment->forwarded, number))
    inf_interrupt_note (number);
  else if (number == SIGINT && attachment->last_input == 'C' - '@')
    inf_interrupt_note_key (STDIN_FILENO);
}

/**
 * inf_lab_attach:
 * @argv: (array zero-terminated=1): the program and its arguments
 * @ret_status: (out): the wait status
 *
 * Runs a command in @host with this process's stdin, stdout, stderr, working directory, terminal
 * and display. Signals that this process receives are forwarded to the command.
 *
 * Returns: %TRUE if the command started and exited
 */
gboolean
inf_lab_attach (InfLab *lab, const char *host, const char *const *argv, int *ret_status,
                GError **error)
{
  g_autofree char *cwd = g_get_current_dir ();
  g_autofree char *home = inf_lab_dup_home (lab, host);
  g_auto (GStrv) display = home ? inf_lab_display_prepare (home) : NULL;
  InfLabCommand command = { .argv = argv,
                            .env = (const char *const *)display,
                            .cwd = cwd,
                            .in_fd = STDIN_FILENO,
                            .out_fd = STDOUT_FILENO,
                            .err_fd = STDERR_FILENO };
  Attachment attachment = { .master_fd = -1, .input_open = TRUE };
  sigset_t old;
  gboolean ended;

  sigemptyset (&attachment.forwarded);
  attachment.signal_fd = catch_signals (&old);
  if (isatty (STDIN_FILENO) && isatty (STDOUT_FILENO))
    {
      ended = attach_terminal (lab, host, &command, &attachment, ret_status, error);
    }
  else
    {
      attachment.process = inf_lab_exec (lab, host, &command, error);
      ended = attachment.process && follow (&attachment, ret_status, error);
    }
  if (ended)
    note_interrupt (&attachment, *ret_status);
  inf_lab_process_free (attachment.process);
  close (attachment.signal_fd);
  sigprocmask (SIG_SETMASK, &old, NULL);
  return ended;
}
