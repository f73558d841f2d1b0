#include "grid/runtime/step/inf-step-input.h"

#include "grid/runtime/step/inf-step-frame.h"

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

static ssize_t
read_input (char *data, size_t size_bytes)
{
  poll (&(struct pollfd){ .fd = STDIN_FILENO, .events = POLLIN }, 1, -1);
  return read (STDIN_FILENO, data, size_bytes);
}

/* A pipe can be read only once, so the rank that is furthest ahead saves it for the others. */
static ssize_t
read_through_spool (int spool, char *data, size_t size_bytes, off_t offset)
{
  ssize_t n = pread (spool, data, size_bytes, offset);

  while (n == 0 && fcntl (spool, F_SETLK, &(struct flock){ .l_type = F_WRLCK }) != 0)
    {
      usleep (10000);
      n = pread (spool, data, size_bytes, offset);
    }
  if (n == 0 && (n = pread (spool, data, size_bytes, offset)) == 0
      && (n = read_input (data, size_bytes)) > 0 && pwrite (spool, data, (size_t)n, offset) != n)
    n = -1;
  fcntl (spool, F_SETLK, &(struct flock){ .l_type = F_UNLCK });
  return n;
}

/* @offset: where the input starts if it is a regular file, otherwise -1 */
static void
send_input (int fd, off_t offset, int spool)
{
  char data[INF_STEP_CHUNK_BYTES];
  ssize_t n;

  /* Unless the input is complete, reset the connection, which makes the rank fail. */
  setsockopt (fd, SOL_SOCKET, SO_LINGER, &(struct linger){ .l_onoff = 1 }, sizeof (struct linger));
  for (off_t done = 0;; done += n)
    {
      n = offset >= 0  ? pread (STDIN_FILENO, data, sizeof data, offset + done)
          : spool >= 0 ? read_through_spool (spool, data, sizeof data, done)
                       : read_input (data, sizeof data);
      if (n <= 0 || !inf_step_write_all (fd, data, (size_t)n))
        break;
    }
  if (n == 0)
    setsockopt (fd, SOL_SOCKET, SO_LINGER, &(struct linger){ 0 }, sizeof (struct linger));
}

static _Noreturn void
serve (int listen_fd, off_t offset, int spool)
{
  prctl (PR_SET_PDEATHSIG, SIGKILL);
  signal (SIGCHLD, SIG_IGN);
  for (int fd; (fd = accept (listen_fd, NULL, NULL)) >= 0 || errno == ECONNABORTED; close (fd))
    {
      pid_t pid = fd >= 0 ? fork () : 1;

      if (pid == 0)
        {
          prctl (PR_SET_PDEATHSIG, SIGKILL);
          send_input (fd, offset, spool);
          _exit (0);
        }
      if (pid < 0)
        setsockopt (fd, SOL_SOCKET, SO_LINGER, &(struct linger){ 1, 0 }, sizeof (struct linger));
    }
  _exit (1);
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
  char spool_path[] = INF_STEP_DIR "/input-XXXXXX";
  struct stat input, null;
  int spool = -1;

  if (fstat (STDIN_FILENO, &input) != 0
      || (S_ISCHR (input.st_mode) && stat ("/dev/null", &null) == 0
          && input.st_rdev == null.st_rdev))
    return true;
  off_t offset = S_ISREG (input.st_mode) ? lseek (STDIN_FILENO, 0, SEEK_CUR) : -1;
  if (is_for_all && offset < 0
      && ((spool = mkostemp (spool_path, O_CLOEXEC)) < 0 || unlink (spool_path) != 0))
    return false;
  int fd = inf_step_listen (is_for_all ? "INFINITY_STDIN_ALL" : "INFINITY_STDIN");
  if (fd < 0)
    return false;
  pid_t pid = fork ();
  if (pid == 0)
    serve (fd, offset, spool);
  close (fd);
  return pid > 0 && freopen ("/dev/null", "r", stdin);
}
