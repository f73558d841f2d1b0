#include "grid/runtime/step/inf-step-input.h"

#include "grid/runtime/step/inf-step-file.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-socket.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

/* Sends a launcher's standard input to its ranks, whose infinity-tee fetches it. Open MPI reads
 * ahead without limit, and Hydra fails if a rank reads slowly. */

#define SPOOL_RETRY_US 10000

/* Where each rank's copy of the input comes from. */
typedef struct
{
  off_t file_offset; /* where the input starts if it is a regular file, otherwise -1 */
  int spool_fd;      /* a file that saves a pipe's data if several ranks need it, otherwise -1 */
} Source;

/* Blocks even if standard input is non-blocking. */
static ssize_t
read_input (char *data, size_t size_bytes)
{
  inf_step_wait_for (STDIN_FILENO, POLLIN, -1);
  return read (STDIN_FILENO, data, size_bytes);
}

/* @type: F_WRLCK or F_UNLCK. Returns false if another process has the lock. */
static bool
set_lock (int fd, short type)
{
  struct flock lock = { .l_type = type };

  return fcntl (fd, F_SETLK, &lock) == 0;
}

/* Reads new input, and appends it to the spool. The caller has the lock. */
static ssize_t
extend_spool (int spool_fd, char *data, size_t size_bytes, off_t offset)
{
  /* Another process may have extended it before this one got the lock. */
  ssize_t n = pread (spool_fd, data, size_bytes, offset);

  if (n != 0)
    return n;
  n = read_input (data, size_bytes);
  if (n <= 0)
    return n;
  if (pwrite (spool_fd, data, (size_t)n, offset) != n)
    return -1;
  return n;
}

/* Reads the input at @offset from the spool file, and extends that if necessary. A pipe can be read
 * only once, so the rank that is furthest ahead saves it for the others. */
static ssize_t
read_through_spool (int spool_fd, char *data, size_t size_bytes, off_t offset)
{
  for (;;)
    {
      ssize_t n = pread (spool_fd, data, size_bytes, offset);

      if (n != 0)
        return n;
      if (set_lock (spool_fd, F_WRLCK))
        {
          n = extend_spool (spool_fd, data, size_bytes, offset);
          set_lock (spool_fd, F_UNLCK);
          return n;
        }
      usleep (SPOOL_RETRY_US);
    }
}

/* @done_bytes: how much of the input this process has read */
static ssize_t
read_source (const Source *source, char *data, size_t size_bytes, off_t done_bytes)
{
  if (source->file_offset >= 0)
    return pread (STDIN_FILENO, data, size_bytes, source->file_offset + done_bytes);
  if (source->spool_fd >= 0)
    return read_through_spool (source->spool_fd, data, size_bytes, done_bytes);
  return read_input (data, size_bytes);
}

/* Sets whether closing @fd resets the connection. A reset makes the rank fail, so that it cannot
 * mistake partial input for all of it. */
static void
set_reset_on_close (int fd, bool resets)
{
  struct linger linger = { .l_onoff = resets, .l_linger = 0 };

  setsockopt (fd, SOL_SOCKET, SO_LINGER, &linger, sizeof linger);
}

/* Sends all of the input to one rank. */
static void
send_input (int fd, const Source *source)
{
  char data[INF_STEP_CHUNK_BYTES];
  off_t done_bytes = 0;

  set_reset_on_close (fd, true);
  for (;;)
    {
      ssize_t n = read_source (source, data, sizeof data, done_bytes);

      if (n == 0)
        break;
      if (n < 0 || !inf_step_write_all (fd, data, (size_t)n))
        return;
      done_bytes += n;
    }
  set_reset_on_close (fd, false);
}

/* Starts a process for each rank that connects. */
static _Noreturn void
serve (int listen_fd, const Source *source, pid_t launcher)
{
  prctl (PR_SET_PDEATHSIG, SIGKILL);
  /* The launcher may have exited before prctl() took effect. */
  if (getppid () != launcher)
    _exit (EXIT_SUCCESS);
  signal (SIGCHLD, SIG_IGN);
  for (;;)
    {
      int fd = accept (listen_fd, NULL, NULL);

      if (fd < 0 && errno == ECONNABORTED)
        continue;
      if (fd < 0)
        _exit (EXIT_FAILURE);

      pid_t pid = fork ();
      if (pid == 0)
        {
          prctl (PR_SET_PDEATHSIG, SIGKILL);
          send_input (fd, source);
          _exit (EXIT_SUCCESS);
        }
      if (pid < 0)
        set_reset_on_close (fd, true);
      close (fd);
    }
}

static bool
is_null_device (const struct stat *info)
{
  struct stat null;

  if (!S_ISCHR (info->st_mode) || stat ("/dev/null", &null) != 0)
    return false;
  return info->st_rdev == null.st_rdev;
}

/* Returns an empty file without a name, or -1. */
static int
create_spool (void)
{
  char path[] = INF_STEP_DIR "/input-XXXXXX";
  int fd = mkostemp (path, O_CLOEXEC);

  if (fd < 0 || unlink (path) != 0)
    return -1;
  return fd;
}

/**
 * inf_step_input_serve:
 * @is_for_all: whether every rank gets a copy, instead of only rank 0
 *
 * Hands standard input to a child process, and sets the variables with which ranks find that.
 */
bool
inf_step_input_serve (bool is_for_all)
{
  Source source = { .file_offset = -1, .spool_fd = -1 };
  struct stat input;

  if (fstat (STDIN_FILENO, &input) != 0 || is_null_device (&input))
    return true;
  if (S_ISREG (input.st_mode))
    source.file_offset = lseek (STDIN_FILENO, 0, SEEK_CUR);
  if (is_for_all && source.file_offset < 0)
    {
      source.spool_fd = create_spool ();
      if (source.spool_fd < 0)
        return false;
    }

  int listen_fd = inf_step_listen (is_for_all ? "INFINITY_STDIN_ALL" : "INFINITY_STDIN");
  if (listen_fd < 0)
    return false;
  pid_t launcher = getpid ();
  pid_t pid = fork ();
  if (pid == 0)
    serve (listen_fd, &source, launcher);
  close (listen_fd);
  if (pid < 0)
    return false;
  return freopen ("/dev/null", "r", stdin) != NULL;
}
