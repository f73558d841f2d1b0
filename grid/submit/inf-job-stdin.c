#include "grid/submit/inf-job-stdin.h"

#include "common/inf-error.h"

#include <errno.h>
#include <fcntl.h>
#include <glib-unix.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

/* A file is opened anew for each attempt. So it can be read again, and a shell that reads the same
 * file keeps its position.
 *
 * What comes through a pipe can be read once, and is read ahead of the program. So the kernel moves
 * it from that pipe to one of each attempt's own, and it is known whether anything has gone: only
 * then is there nothing left for another attempt. */

/* more than any pipe holds */
#define MOST_AT_ONCE_BYTES (1 << 20)

struct _InfJobStdin
{
  int fd;
  gboolean is_file;
  off_t begin; /* of a file: what was read before the job had it is not the job's */

  int to; /* the attempt's pipe; -1 when it has all, or none is there */
  guint source;
  gboolean has_moved;
};

/**
 * inf_job_stdin_new:
 * @fd: (transfer full): a file, a pipe or a socket, open for reading
 *
 * Returns: (transfer full): an input that nobody has read of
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
  if (in->to >= 0)
    close (in->to);
  in->to = -1;
}

void
inf_job_stdin_free (InfJobStdin *in)
{
  if (!in)
    return;
  end_attempt (in);
  close (in->fd);
  g_free (in);
}

static gboolean
has_room (int fd)
{
  struct pollfd wait = { .fd = fd, .events = POLLOUT };

  return poll (&wait, 1, 0) > 0;
}

static void wait_for (InfJobStdin *in, int fd, GIOCondition condition);

/* There is something to be read, or room for it. Neither pipe is made non-blocking: the one is
 * shared with whoever has it as standard input, too. splice() doesn't block all the same. */
static gboolean
on_ready (int fd, GIOCondition condition, gpointer user_data)
{
  InfJobStdin *in = user_data;
  gssize n = splice (in->fd, NULL, in->to, NULL, MOST_AT_ONCE_BYTES, SPLICE_F_NONBLOCK);

  in->source = 0;
  if (n > 0)
    in->has_moved = TRUE;
  if (n > 0 || (n < 0 && (errno == EAGAIN || errno == EINTR)))
    {
      if (has_room (in->to))
        wait_for (in, in->fd, G_IO_IN);
      else
        wait_for (in, in->to, G_IO_OUT);
      return G_SOURCE_REMOVE;
    }
  /* EPIPE: the program has ended, or wants no more */
  if (n < 0 && errno != EPIPE)
    g_warning ("a job's standard input can't be read to its end: %s", g_strerror (errno));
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
  int fd = open (path, O_RDONLY | O_CLOEXEC);

  /* somebody else may have opened it, who was allowed to */
  if (fd < 0)
    fd = fcntl (in->fd, F_DUPFD_CLOEXEC, 3);
  if (fd >= 0 && lseek (fd, in->begin, SEEK_SET) >= 0)
    return fd;
  g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "its standard input can't be read: %s",
               g_strerror (errno));
  if (fd >= 0)
    close (fd);
  return -1;
}

/**
 * inf_job_stdin_open:
 * @in: an input
 * @error: #INF_ERROR_FAILED when an earlier attempt has read some of what can't be read twice
 *
 * To be called for each attempt; one before it gets no more.
 *
 * Returns: (transfer full): what the attempt is to read; -1 on failure
 */
int
inf_job_stdin_open (InfJobStdin *in, GError **error)
{
  int pipe_fds[2];

  if (in->is_file)
    return open_file (in, error);
  if (in->has_moved)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_FAILED,
                           "it can't be started anew, as some of its standard input has been read "
                           "and came through a pipe; a file (“< FILE”) can be read again");
      return -1;
    }
  end_attempt (in);
  if (!g_unix_open_pipe (pipe_fds, FD_CLOEXEC, error))
    return -1;
  in->to = pipe_fds[1];
  wait_for (in, in->fd, G_IO_IN);
  return pipe_fds[0];
}
