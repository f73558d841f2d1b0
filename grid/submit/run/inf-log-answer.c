#include "grid/submit/run/inf-log-answer.h"

#include "grid/submit/run/inf-job-log.h"
#include "grid/submit/task/inf-task-lines.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* A plain job's answer is not stored, but read from the end of its log. See inf-job-log.c for the
 * two files of a log. */

#define MAX_TAIL_BYTES 8192
/* A line that is printed between those of standard error has a piece for each of its parts. */
#define MAX_PIECES 64

static guint64
get_size_bytes (int fd)
{
  struct stat info;

  return fstat (fd, &info) == 0 ? (guint64)info.st_size : 0;
}

/* Returns: where @piece starts in the log. Even pieces are standard output */
static guint64
read_piece_start (int switches_fd, guint64 piece)
{
  guint64 offset = 0;

  if (piece == 0)
    return 0;
  ssize_t n_read = pread (switches_fd, &offset, sizeof offset, (piece - 1) * sizeof offset);
  return n_read == sizeof offset ? GUINT64_FROM_LE (offset) : G_MAXUINT64;
}

/* Prepends the end of a piece to @tail. Returns whether that was all of the piece. */
static gboolean
prepend_piece (GString *tail, int fd, guint64 start, guint64 end)
{
  char data[MAX_TAIL_BYTES];
  gsize size_bytes = MIN (end - MIN (start, end), MAX_TAIL_BYTES - tail->len);
  ssize_t n_read = pread (fd, data, size_bytes, (off_t)(end - size_bytes));

  if (n_read != (ssize_t)size_bytes)
    return FALSE;
  g_string_prepend_len (tail, data, n_read);
  return size_bytes == end - start;
}

/* Returns: (transfer full): the last whole lines of standard output */
static GString *
read_tail (int fd, int switches_fd, guint64 start_bytes)
{
  GString *tail = g_string_new (NULL);
  guint64 last = get_size_bytes (switches_fd) / sizeof (guint64);
  guint64 piece = last - last % 2;

  for (guint i = 0; i < MAX_PIECES; i++, piece -= 2)
    {
      guint64 end = piece == last ? get_size_bytes (fd) : read_piece_start (switches_fd, piece + 1);

      /* The output of an earlier attempt is no answer. */
      if (end <= start_bytes)
        return tail;
      if (!prepend_piece (tail, fd, read_piece_start (switches_fd, piece), end))
        break;
      if (piece == 0)
        return tail;
    }
  /* The end of a long number must not pass for the answer. */
  gsize n_partial = 0;
  while (n_partial < tail->len && tail->str[n_partial] != '\n' && tail->str[n_partial] != '\r')
    n_partial++;
  return g_string_erase (tail, 0, (gssize)n_partial);
}

/**
 * inf_log_answer_read:
 * @start_bytes: where the output of the job's last attempt starts
 *
 * Reads a few kilobytes. Any thread may call this.
 *
 * Returns: (transfer full) (nullable): the untrusted line that has the answers, as for a task
 */
char *
inf_log_answer_read (const char *log_path, guint64 start_bytes)
{
  g_autoptr (GUnixFDList) files = inf_job_log_open_files (log_path, NULL);

  if (!files || g_unix_fd_list_get_length (files) == 0)
    return NULL;
  const int *fds = g_unix_fd_list_peek_fds (files, NULL);
  g_autoptr (GString) tail = read_tail (fds[0], fds[1], start_bytes);
  g_autoptr (InfTaskLines) lines = inf_task_lines_new ();

  inf_task_lines_add (lines, tail->str, tail->len, FALSE);
  return inf_task_lines_finish (lines, 0);
}
