#include "grid/runtime/slurm/inf-srun-output.h"

#include "grid/runtime/folder/inf-write-mark.h"
#include "grid/runtime/slurm/inf-srun-rank.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-file.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-socket.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

/* Collects the output of srun's ranks, and writes it in whole lines as Slurm does. Launchers would
 * mix parts of lines from different ranks.
 *
 * Each rank's infinity-tee connects, sends its number and then its output, and waits until the
 * connection is closed. So all output has been written when the ranks have ended. */

#define MAX_CONNECTIONS 4096
#define ABORT_TIMEOUT_S 10
#define MAX_LINE_BYTES (1024 * 1024)

typedef struct
{
  char *data; /* not written yet */
  size_t size_bytes;
  bool is_in_line; /* whether a part of the current line has been written */
} Stream;

typedef struct
{
  unsigned number;
  Stream streams[2];
} Task;

static struct
{
  const InfSrunOptions *options;
  const InfStepHosts *hosts;
  const unsigned *counts;
  const char *patterns[2]; /* NULL for srun's own streams */
  pid_t srun;
} step;

/* A step whose output is lost must not succeed. Its connections stay open, so it cannot. */
static _Noreturn void
abort_step (void)
{
  kill (step.srun, SIGTERM);
  sleep (ABORT_TIMEOUT_S);
  kill (step.srun, SIGKILL);
  _exit (1);
}

static int
open_file (const char *pattern, unsigned rank, int flags)
{
  unsigned position = 0, node = 0, local_rank = rank;

  for (; position + 1 < step.hosts->n && local_rank >= step.counts[position]; position++)
    {
      local_rank -= step.counts[position];
      node += step.counts[position] > 0;
    }
  inf_srun_rank_set_place (rank, node, local_rank, step.hosts->items[position].name);
  return inf_srun_rank_open_output (pattern, flags);
}

static void
write_or_abort (int fd, const char *data, size_t size_bytes)
{
  if (inf_step_write_all (fd, data, size_bytes))
    return;
  if (errno != EPIPE)
    inf_step_fail ("cannot write the output");
  abort_step ();
}

/* Writes the first @size_bytes of a stream. Other steps may write to the same pipe, so each write
 * ends with a line and is short enough to be atomic, unless one line is longer. */
static void
flush (Task *rank, int index, size_t size_bytes)
{
  Stream *stream = &rank->streams[index];
  const char *pattern = step.patterns[index];
  char batch[PIPE_BUF], label[16] = "";
  size_t batch_bytes = 0;

  if (size_bytes == 0)
    return;
  int fd = pattern ? open_file (pattern, rank->number, 0) : STDOUT_FILENO + index;
  if (fd < 0)
    abort_step ();
  if (step.options->has_labels)
    snprintf (label, sizeof label, "%*u: ", snprintf (NULL, 0, "%u", step.options->n_ranks - 1),
              rank->number);
  for (const char *line = stream->data, *end = line + size_bytes; line < end;)
    {
      const char *newline = memchr (line, '\n', (size_t)(end - line));
      size_t line_bytes = (size_t)((newline ? newline + 1 : end) - line);
      size_t label_bytes = stream->is_in_line ? 0 : strlen (label);

      if (batch_bytes + label_bytes + line_bytes > sizeof batch)
        {
          write_or_abort (fd, batch, batch_bytes);
          batch_bytes = 0;
        }
      memcpy (batch + batch_bytes, label, label_bytes);
      batch_bytes += label_bytes;
      if (batch_bytes + line_bytes <= sizeof batch)
        {
          memcpy (batch + batch_bytes, line, line_bytes);
          batch_bytes += line_bytes;
        }
      else
        {
          write_or_abort (fd, batch, batch_bytes);
          write_or_abort (fd, line, line_bytes);
          batch_bytes = 0;
        }
      stream->is_in_line = !newline;
      line += line_bytes;
    }
  write_or_abort (fd, batch, batch_bytes);
  if (pattern && close (fd) != 0)
    {
      inf_step_fail ("cannot write the output");
      abort_step ();
    }
  stream->size_bytes -= size_bytes;
  memmove (stream->data, stream->data + size_bytes, stream->size_bytes);
}

static void
add_output (Task *rank, int index, const char *data, size_t size_bytes)
{
  Stream *stream = &rank->streams[index];
  const char *newline = memrchr (data, '\n', size_bytes);

  if (!(stream->data = realloc (stream->data, stream->size_bytes + size_bytes + 1)))
    abort_step ();
  memcpy (stream->data + stream->size_bytes, data, size_bytes);
  stream->size_bytes += size_bytes;
  if (step.options->is_unbuffered || (!newline && stream->size_bytes >= MAX_LINE_BYTES))
    flush (rank, index, stream->size_bytes);
  else if (newline)
    flush (rank, index, stream->size_bytes - (size_t)(data + size_bytes - (newline + 1)));
}

/* Returns false after the rank's last output. */
static bool
receive (int fd, Task *rank)
{
  InfStepFrame frame;

  if (inf_step_frame_read (fd, &frame))
    {
      if (frame.type == INF_STEP_RANK)
        rank->number = (unsigned)strtoul (frame.data, NULL, 10);
      else
        add_output (rank, frame.type == INF_STEP_STDERR, frame.data, frame.size_bytes);
      return true;
    }
  for (int i = 0; i < 2; i++)
    {
      Stream *stream = &rank->streams[i];

      if (step.options->has_labels && (stream->size_bytes > 0 || stream->is_in_line))
        add_output (rank, i, "\n", 1);
      flush (rank, i, stream->size_bytes);
      free (stream->data);
    }
  return false;
}

static _Noreturn void
collect (int listen_fd)
{
  static const int ignored[] = { SIGHUP, SIGINT, SIGPIPE, SIGTERM, SIGUSR1, SIGUSR2 };
  static struct pollfd fds[MAX_CONNECTIONS];
  static Task ranks[MAX_CONNECTIONS];
  unsigned n = 1;

  prctl (PR_SET_PDEATHSIG, SIGKILL);
  if (getppid () != step.srun)
    _exit (1);
  for (size_t i = 0; i < sizeof ignored / sizeof *ignored; i++)
    signal (ignored[i], SIG_IGN);
  fds[0] = (struct pollfd){ listen_fd, POLLIN };
  while (poll (fds, n, -1) >= 0)
    {
      for (unsigned i = n - 1; i > 0; i--)
        if (fds[i].revents && !receive (fds[i].fd, &ranks[i]))
          {
            close (fds[i].fd);
            fds[i] = fds[--n];
            ranks[i] = ranks[n];
          }
      if (!fds[0].revents)
        continue;
      int fd = n < MAX_CONNECTIONS ? accept (listen_fd, NULL, NULL) : -1;
      if (fd < 0)
        {
          inf_step_fail ("cannot receive the output of %u tasks", step.options->n_ranks);
          break;
        }
      fds[n] = (struct pollfd){ fd, POLLIN };
      ranks[n++] = (Task){ 0 };
    }
  abort_step ();
}

/**
 * inf_srun_output_collect:
 * @counts: the step's ranks on each of @hosts
 *
 * Creates the output files, starts a child process that writes the ranks' output, and sets the
 * variable with which ranks find that.
 *
 * Returns: false after printing an error
 */
bool
inf_srun_output_collect (const InfSrunOptions *options, const InfStepHosts *hosts,
                         const unsigned *counts)
{
  step.options = options;
  step.hosts = hosts;
  step.counts = counts;
  step.patterns[0] = options->output;
  step.patterns[1] = options->error ? options->error : options->output;
  step.srun = getpid ();
  for (unsigned i = 0; i < 2 * options->n_ranks; i++)
    if (step.patterns[i % 2])
      {
        int flags = options->appends ? 0 : O_TRUNC;
        int fd = open_file (step.patterns[i % 2], i / 2, flags);

        if (fd < 0)
          return false;
        inf_write_mark_note_open (fd, O_WRONLY | O_APPEND | flags, "");
        close (fd);
      }
  int listen_fd = inf_step_listen (INF_STEP_OUTPUT_VARIABLE);
  pid_t pid = listen_fd >= 0 ? fork () : -1;
  if (pid < 0)
    return !inf_step_fail ("cannot prepare the launch");
  if (pid == 0)
    collect (listen_fd);
  close (listen_fd);
  return true;
}
