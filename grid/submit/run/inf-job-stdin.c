#include "grid/submit/run/inf-job-stdin.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"

#include <errno.h>
#include <fcntl.h>
#include <glib-unix.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

/* A regular file is reopened for each attempt. It can therefore be read again, and a shell that
 * reads the same file keeps its own offset.
 *
 * A pipe can be read only once, and is read ahead of the program. Its data is spliced into a new
 * pipe for each attempt. A retry is possible as long as no data has been spliced. */

/* The most bytes to move in one splice() call. It is at least the capacity of a pipe. */
#define MAX_SPLICE_BYTES (1 << 20)

struct _InfJobStdin
{
  int fd;
  gboolean is_file;
  off_t begin; /* read offset at submission, if the input is a file */

  int to; /* write end of the program's stdin pipe, or -1 */
  guint source;
  gboolean is_consumed;
};

/**
 * inf_job_stdin_new:
 * @fd: (transfer full): a file, a pipe or a socket, open for reading
 *
 * Returns: (transfer full): a new input
 */
InfJobStdin *
inf_job_stdin_new (int fd)
{
  InfJobStdin *in = g_new0 (InfJobStdin, 1);
  struct stat info;

  in->fd = fd;
  in->to = -1;
  in->is_file = fstat (fd, &info) == 0 && S_ISREG (info.st_mode);
  if (in->is_file)
    in->begin = lseek (fd, 0, SEEK_CUR);
  return in;
}

static void
end_attempt (InfJobStdin *in)
{
  g_clear_handle_id (&in->source, g_source_remove);
  inf_fd_clear (&in->to);
}

void
inf_job_stdin_free (InfJobStdin *in)
{
  end_attempt (in);
  close (in->fd);
  g_free (in);
}

static gboolean
is_writable (int fd)
{
  struct pollfd wait = { .fd = fd, .events = POLLOUT };

  return poll (&wait, 1, 0) > 0;
}

static void wait_for (InfJobStdin *in, int fd, GIOCondition condition);

/* Forwards data from the submitted pipe to the program's pipe. The submitting process shares the
 * first pipe, so O_NONBLOCK must not be set on it. SPLICE_F_NONBLOCK avoids blocking instead. */
static gboolean
on_ready (int fd, GIOCondition condition, gpointer user_data)
{
  InfJobStdin *in = user_data;
  gssize n = splice (in->fd, NULL, in->to, NULL, MAX_SPLICE_BYTES, SPLICE_F_NONBLOCK);

  in->source = 0;
  if (n > 0)
    in->is_consumed = TRUE;
  if (n > 0 || (n < 0 && (errno == EAGAIN || errno == EINTR)))
    {
      if (is_writable (in->to))
        wait_for (in, in->fd, G_IO_IN);
      else
        wait_for (in, in->to, G_IO_OUT);
      return G_SOURCE_REMOVE;
    }
  /* EPIPE means that the program exited or closed its standard input. */
  if (n < 0 && errno != EPIPE)
    g_warning ("cannot read a job's standard input: %s", g_strerror (errno));
  end_attempt (in);
  return G_SOURCE_REMOVE;
}

static void
wait_for (InfJobStdin *in, int fd, GIOCondition condition)
{
  in->source = g_unix_fd_add (fd, condition, on_ready, in);
}

static int
open_file (InfJobStdin *in, GError **error)
{
  g_autofree char *path = g_strdup_printf ("/proc/self/fd/%d", in->fd);
  inf_autofd int fd = open (path, O_RDONLY | O_CLOEXEC);

  /* If reopening the file failed, duplicate the descriptor instead. The process that opened the
   * file may have had other permissions. */
  if (fd < 0)
    fd = fcntl (in->fd, F_DUPFD_CLOEXEC, 3);
  if (fd >= 0 && lseek (fd, in->begin, SEEK_SET) >= 0)
    return g_steal_fd (&fd);
  inf_error_set_errno (error, INF_ERROR_FAILED, "cannot read standard input");
  return -1;
}

/* Returns: whether an attempt has read from a pipe, so that the job cannot be retried */
gboolean
inf_job_stdin_is_consumed (const InfJobStdin *in)
{
  return in->is_consumed;
}

/**
 * inf_job_stdin_open:
 * @error: #INF_ERROR_FAILED if an earlier attempt has consumed data from a pipe
 *
 * Opens the input for a new attempt. The previous attempt receives no more data.
 *
 * Returns: (transfer full): a file descriptor, or -1 on failure
 */
int
inf_job_stdin_open (InfJobStdin *in, GError **error)
{
  int pipe_fds[2];

  if (in->is_file)
    return open_file (in, error);
  if (in->is_consumed)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_FAILED,
                           "cannot retry the job because its standard input is a pipe that has "
                           "already been read; redirect from a file ('< FILE') to allow retries");
      return -1;
    }
  end_attempt (in);
  if (!g_unix_open_pipe (pipe_fds, FD_CLOEXEC, error))
    return -1;
  in->to = pipe_fds[1];
  wait_for (in, in->fd, G_IO_IN);
  return pipe_fds[0];
}
