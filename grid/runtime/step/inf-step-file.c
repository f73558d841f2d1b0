#include "grid/runtime/step/inf-step-file.h"

#include "grid/runtime/mpi/inf-step-protocol.h"
#include "grid/runtime/step/inf-step-clock.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Calls poll() for one descriptor, with a timeout on the job's clock. Returns 1 if it is ready, 0
 * after the timeout, or -1. */
int
inf_step_wait_for (int fd, short events, int timeout_ms)
{
  struct pollfd request = { .fd = fd, .events = events };

  if (timeout_ms <= 0)
    return poll (&request, 1, timeout_ms);

  long long deadline_us = inf_step_now_us () + timeout_ms * 1000LL;
  int n_ready = 0;
  while (n_ready == 0 && timeout_ms > 0)
    {
      n_ready = poll (&request, 1, timeout_ms);
      timeout_ms = (int)((deadline_us - inf_step_now_us ()) / 1000);
    }
  return n_ready;
}

/* Returns whether a failed read or write should be repeated. Waits if @fd is non-blocking. */
static bool
wait_to_retry (int fd, short events)
{
  if (errno == EAGAIN)
    {
      if (inf_step_wait_for (fd, events, -1) >= 0)
        return true;
    }
  return errno == EINTR;
}

/* Blocks until @size_bytes have arrived. Fails if the stream ends first. */
bool
inf_step_read_all (int fd, void *data, size_t size_bytes)
{
  size_t done_bytes = 0;

  while (done_bytes < size_bytes)
    {
      ssize_t n = read (fd, (char *)data + done_bytes, size_bytes - done_bytes);

      if (n == 0)
        return false;
      if (n > 0)
        done_bytes += (size_t)n;
      else if (!wait_to_retry (fd, POLLIN))
        return false;
    }
  return true;
}

bool
inf_step_write_all (int fd, const void *data, size_t size_bytes)
{
  size_t done_bytes = 0;

  while (done_bytes < size_bytes)
    {
      ssize_t n = write (fd, (const char *)data + done_bytes, size_bytes - done_bytes);

      if (n >= 0)
        done_bytes += (size_t)n;
      else if (!wait_to_retry (fd, POLLOUT))
        return false;
    }
  return true;
}

bool
inf_step_write_file (const char *path, const char *text, mode_t mode)
{
  int fd = open (path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode);

  if (fd < 0 || !inf_step_write_all (fd, text, strlen (text)))
    return false;
  return close (fd) == 0;
}

/* Creates an empty file. Returns false if it exists or cannot be created. */
bool
inf_step_is_first_time (const char *marker_path)
{
  int fd = open (marker_path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

  if (fd < 0)
    return false;
  return close (fd) == 0;
}

/* Returns: (transfer none): the path of a private file of the job script or the workflow's step,
 * valid until the next call */
const char *
inf_step_get_path (const char *name)
{
  static char path[128];
  const char *dir = getenv (INF_STEP_DIR_VARIABLE) ?: INF_STEP_DIR;

  snprintf (path, sizeof path, "%s/%s", dir, name);
  return path;
}
