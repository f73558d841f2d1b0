#include "cli/job/inf-run-input.h"

#include <fcntl.h>
#include <glib-unix.h>
#include <limits.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

/* A file or pipe is passed directly to infinityd. Only the foreground process may read a
 * terminal, so terminal input is read here and forwarded through a pipe. */

#define POLL_INTERVAL_S 1
#define FIRST_BYTE_TIMEOUT_MS 250

struct _InfRunInput
{
  int fd;
  gboolean is_typed;
  int to; /* write end of the pipe for terminal input, or -1 */
  guint source;
};

static gboolean
is_closed_or_null (void)
{
  int flags = fcntl (STDIN_FILENO, F_GETFL);
  struct stat info;

  if (flags < 0 || (flags & O_ACCMODE) == O_WRONLY || fstat (STDIN_FILENO, &info) != 0)
    return TRUE;
  return S_ISCHR (info.st_mode) && info.st_rdev == makedev (1, 3); /* /dev/null */
}

/* Reading the terminal from the background would stop this process with SIGTTIN. That applies
 * only to the controlling terminal. */
static gboolean
is_in_background (void)
{
  pid_t foreground = tcgetpgrp (STDIN_FILENO);

  return foreground >= 0 && foreground != getpgrp ();
}

static gboolean
is_writable (int fd)
{
  struct pollfd wait = { .fd = fd, .events = POLLOUT };

  return poll (&wait, 1, 0) > 0;
}

static void read_terminal (InfRunInput *input);

static gboolean
on_poll (gpointer user_data)
{
  InfRunInput *input = user_data;

  input->source = 0;
  read_terminal (input);
  return G_SOURCE_REMOVE;
}

static gboolean
on_typed (int fd, GIOCondition condition, gpointer user_data)
{
  InfRunInput *input = user_data;
  char text[PIPE_BUF]; /* a writable pipe accepts this much without blocking */
  gssize size;

  /* There is no notification for returning to the foreground, so poll. */
  if (is_in_background () || !is_writable (input->to))
    {
      input->source = g_timeout_add_seconds (POLL_INTERVAL_S, on_poll, input);
      return G_SOURCE_REMOVE;
    }
  size = read (fd, text, sizeof text);
  if (size > 0 && write (input->to, text, (gsize)size) == size)
    return G_SOURCE_CONTINUE;
  /* The user pressed Ctrl+D, or the program closed its input. */
  close (input->to);
  input->to = -1;
  input->source = 0;
  return G_SOURCE_REMOVE;
}

static void
read_terminal (InfRunInput *input)
{
  input->source = g_unix_fd_add (STDIN_FILENO, G_IO_IN, on_typed, input);
}

/**
 * inf_run_input_new:
 *
 * Wraps standard input. If it is a terminal, starts reading it.
 *
 * Returns: (transfer full) (nullable): the input, or %NULL if standard input is closed or /dev/null
 */
InfRunInput *
inf_run_input_new (void)
{
  InfRunInput *input;
  int pipe_fds[2] = { STDIN_FILENO, -1 };
  gboolean is_typed = isatty (STDIN_FILENO);

  if (is_closed_or_null () || (is_typed && !g_unix_open_pipe (pipe_fds, FD_CLOEXEC, NULL)))
    return NULL;
  input = g_new0 (InfRunInput, 1);
  input->fd = pipe_fds[0];
  input->to = pipe_fds[1];
  input->is_typed = is_typed;
  if (is_typed)
    read_terminal (input);
  return input;
}

void
inf_run_input_free (InfRunInput *input)
{
  g_clear_handle_id (&input->source, g_source_remove);
  if (input->to >= 0)
    close (input->to);
  if (input->is_typed)
    close (input->fd);
  g_free (input);
}

/**
 * inf_run_input_get_fd:
 *
 * Returns: the descriptor to pass to infinityd
 */
int
inf_run_input_get_fd (const InfRunInput *input)
{
  return input->fd;
}

/**
 * inf_run_input_is_typed:
 *
 * Returns: whether the input is a terminal rather than a file or pipe
 */
gboolean
inf_run_input_is_typed (const InfRunInput *input)
{
  return input->is_typed;
}

/* Checks whether the parent has the same standard input, like the shell of a "while read" loop. */
static gboolean
is_inherited (void)
{
  g_autofree char *path = g_strdup_printf ("/proc/%d/fd/0", (int)getppid ());
  struct stat own, parents;

  return fstat (STDIN_FILENO, &own) == 0 && stat (path, &parents) == 0
         && own.st_dev == parents.st_dev && own.st_ino == parents.st_ino;
}

/**
 * inf_run_input_probe:
 *
 * Checks whether standard input has data, without consuming any. May wait up to 250 ms for a pipe.
 */
InfRunInputState
inf_run_input_probe (void)
{
  struct pollfd input = { .fd = STDIN_FILENO, .events = POLLIN };
  int size_bytes = 0;

  if (is_closed_or_null () || isatty (STDIN_FILENO))
    return INF_RUN_INPUT_NONE;
  /* For "command <file", dash also redirects its own standard input, so the file looks
   * inherited. An offset of 0 tells this case from a "while read" loop, which has already read
   * from the file. */
  gboolean is_own = lseek (STDIN_FILENO, 0, SEEK_CUR) == 0 || !is_inherited ();
  if (poll (&input, 1, is_own ? FIRST_BYTE_TIMEOUT_MS : 0) == 0)
    return is_own ? INF_RUN_INPUT_PENDING : INF_RUN_INPUT_NONE;
  if (ioctl (STDIN_FILENO, FIONREAD, &size_bytes) != 0 || size_bytes == 0)
    return INF_RUN_INPUT_NONE;
  return is_own ? INF_RUN_INPUT_GIVEN : INF_RUN_INPUT_POSSIBLE;
}

/* Returns: whether standard input is a file, a pipe or a socket */
gboolean
inf_run_input_is_redirected (void)
{
  return !is_closed_or_null () && !isatty (STDIN_FILENO);
}
