#include "grid/runtime/slurm/inf-srun-output.h"

#include "grid/runtime/preload/inf-first-access.h"
#include "grid/runtime/preload/inf-write-mark.h"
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

/* The indices of a rank's streams. */
enum
{
  OUTPUT,
  ERRORS,
  N_STREAMS,
};

typedef struct
{
  char *data; /* not written yet */
  size_t size_bytes;
  bool is_in_line; /* whether a part of the current line has been written */
} Stream;

typedef struct
{
  unsigned number;
  Stream streams[N_STREAMS];
} Rank;

/* Gathers lines for one write. Other steps may write to the same pipe, so a write must end with a
 * line and be short enough to be atomic, unless one line is longer. */
typedef struct
{
  int fd;
  size_t size_bytes;
  char data[PIPE_BUF];
} LineWriter;

static struct
{
  const InfSlurmOptions *options;
  const InfStepHosts *hosts;
  const unsigned *counts;
  const char *patterns[N_STREAMS]; /* NULL for srun's own streams */
  pid_t srun;
} step;

/* Stops srun, because a step whose output is lost must not succeed. The ranks cannot end first:
 * each waits until this process closes its connection. */
static _Noreturn void
abort_step (void)
{
  kill (step.srun, SIGTERM);
  inf_step_wait_for (-1, 0, ABORT_TIMEOUT_S * 1000);
  kill (step.srun, SIGKILL);
  _exit (EXIT_FAILURE);
}

/* Opens the file that @pattern names for @rank. The pattern may refer to the rank's place. */
static int
open_file (const char *pattern, unsigned rank, int flags)
{
  unsigned position = 0; /* among the job's hosts */
  unsigned node = 0;     /* among the hosts that have ranks */
  unsigned local_rank = rank;

  while (position + 1 < step.hosts->n && local_rank >= step.counts[position])
    {
      local_rank -= step.counts[position];
      if (step.counts[position] > 0)
        node++;
      position++;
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

static void
flush_writer (LineWriter *writer)
{
  write_or_abort (writer->fd, writer->data, writer->size_bytes);
  writer->size_bytes = 0;
}

/* A text that is too long for the buffer is written at once. */
static void
add_text (LineWriter *writer, const char *text, size_t size_bytes)
{
  if (writer->size_bytes + size_bytes > sizeof writer->data)
    {
      flush_writer (writer);
      write_or_abort (writer->fd, text, size_bytes);
      return;
    }
  memcpy (writer->data + writer->size_bytes, text, size_bytes);
  writer->size_bytes += size_bytes;
}

static void
add_line (LineWriter *writer, const char *label, const char *line, size_t line_bytes)
{
  size_t label_bytes = strlen (label);

  if (writer->size_bytes + label_bytes + line_bytes > sizeof writer->data)
    flush_writer (writer);
  add_text (writer, label, label_bytes);
  add_text (writer, line, line_bytes);
}

/* Writes the first @size_bytes of one of the streams of @rank, and removes them from it. */
static void
write_stream (Rank *rank, int index, size_t size_bytes)
{
  Stream *stream = &rank->streams[index];
  const char *pattern = step.patterns[index];
  char label[16] = "";
  LineWriter writer;

  if (size_bytes == 0)
    return;
  writer.size_bytes = 0;
  writer.fd = pattern ? open_file (pattern, rank->number, 0) : STDOUT_FILENO + index;
  if (writer.fd < 0)
    abort_step ();
  if (step.options->has_labels)
    {
      int n_digits = snprintf (NULL, 0, "%u", step.options->n_ranks - 1);

      snprintf (label, sizeof label, "%*u: ", n_digits, rank->number);
    }

  const char *line = stream->data;
  const char *end = line + size_bytes;
  while (line < end)
    {
      const char *newline = memchr (line, '\n', (size_t)(end - line));
      const char *next = newline ? newline + 1 : end;

      add_line (&writer, stream->is_in_line ? "" : label, line, (size_t)(next - line));
      stream->is_in_line = newline == NULL;
      line = next;
    }
  flush_writer (&writer);
  if (pattern && close (writer.fd) != 0)
    {
      inf_step_fail ("cannot write the output");
      abort_step ();
    }
  stream->size_bytes -= size_bytes;
  memmove (stream->data, end, stream->size_bytes);
}

/* Appends @data to a stream, and writes the lines that are now complete. */
static void
add_output (Rank *rank, int index, const char *data, size_t size_bytes)
{
  Stream *stream = &rank->streams[index];
  size_t old_bytes = stream->size_bytes;
  const char *newline = memrchr (data, '\n', size_bytes);

  stream->data = realloc (stream->data, old_bytes + size_bytes + 1);
  if (!stream->data)
    abort_step ();
  memcpy (stream->data + old_bytes, data, size_bytes);
  stream->size_bytes += size_bytes;

  bool has_overlong_line = !newline && stream->size_bytes >= MAX_LINE_BYTES;
  if (step.options->is_unbuffered || has_overlong_line)
    write_stream (rank, index, stream->size_bytes);
  else if (newline)
    write_stream (rank, index, old_bytes + (size_t)(newline + 1 - data));
}

static void
finish_stream (Rank *rank, int index)
{
  Stream *stream = &rank->streams[index];
  bool has_incomplete_line = stream->size_bytes > 0 || stream->is_in_line;

  /* The next label must start a line. */
  if (step.options->has_labels && has_incomplete_line)
    add_output (rank, index, "\n", 1);
  write_stream (rank, index, stream->size_bytes);
  free (stream->data);
}

/* Returns false after the rank's last output. */
static bool
receive (int fd, Rank *rank)
{
  InfStepFrame frame;

  if (!inf_step_frame_read (fd, &frame))
    {
      finish_stream (rank, OUTPUT);
      finish_stream (rank, ERRORS);
      return false;
    }
  if (frame.type == INF_STEP_RANK)
    rank->number = (unsigned)strtoul (frame.data, NULL, 10);
  else if (frame.type == INF_STEP_STDERR)
    add_output (rank, ERRORS, frame.data, frame.size_bytes);
  else
    add_output (rank, OUTPUT, frame.data, frame.size_bytes);
  return true;
}

/* The collector must outlive the ranks, which may print after a signal, but not srun. */
static void
end_only_with_srun (void)
{
  static const int ignored[] = { SIGHUP, SIGINT, SIGPIPE, SIGTERM, SIGUSR1, SIGUSR2 };

  prctl (PR_SET_PDEATHSIG, SIGKILL);
  if (getppid () != step.srun)
    _exit (EXIT_FAILURE);
  for (size_t i = 0; i < sizeof ignored / sizeof *ignored; i++)
    signal (ignored[i], SIG_IGN);
}

static _Noreturn void
collect (int listen_fd)
{
  /* The first descriptor is the listener. Each other one belongs to the rank with its index. */
  static struct pollfd fds[MAX_CONNECTIONS];
  static Rank ranks[MAX_CONNECTIONS];
  unsigned n_fds = 1;

  end_only_with_srun ();
  fds[0] = (struct pollfd){ .fd = listen_fd, .events = POLLIN };
  while (poll (fds, n_fds, -1) >= 0)
    {
      for (unsigned i = n_fds - 1; i > 0; i--)
        {
          if (!fds[i].revents)
            continue;
          if (receive (fds[i].fd, &ranks[i]))
            continue;
          close (fds[i].fd);
          n_fds--;
          fds[i] = fds[n_fds];
          ranks[i] = ranks[n_fds];
        }
      if (!fds[0].revents)
        continue;
      int fd = n_fds < MAX_CONNECTIONS ? accept (listen_fd, NULL, NULL) : -1;
      if (fd < 0)
        {
          inf_step_fail ("cannot receive the output of %u tasks", step.options->n_ranks);
          break;
        }
      fds[n_fds] = (struct pollfd){ .fd = fd, .events = POLLIN };
      ranks[n_fds] = (Rank){ 0 };
      n_fds++;
    }
  abort_step ();
}

/* Creates or truncates the file of @pattern for each rank. Returns false after printing an error.
 */
static bool
create_files (const char *pattern)
{
  int flags = step.options->appends == INF_SLURM_YES ? 0 : O_TRUNC;

  if (!pattern)
    return true;
  for (unsigned rank = 0; rank < step.options->n_ranks; rank++)
    {
      int fd = open_file (pattern, rank, flags);

      if (fd < 0)
        return false;
      inf_first_access_note_open (fd, AT_FDCWD, "", O_WRONLY | flags, "");
      inf_write_mark_note_open (fd, O_WRONLY | O_APPEND | flags, "");
      close (fd);
    }
  return true;
}

/**
 * inf_srun_output_collect:
 * @counts: the step's ranks on each of @hosts
 *
 * Creates the output files, starts a child process that writes the ranks' output, and sets the
 * variable that tells the ranks its address.
 *
 * Returns: false after printing an error
 */
bool
inf_srun_output_collect (const InfSlurmOptions *options, const InfStepHosts *hosts,
                         const unsigned *counts)
{
  step.options = options;
  step.hosts = hosts;
  step.counts = counts;
  step.patterns[OUTPUT] = options->output;
  step.patterns[ERRORS] = options->error ? options->error : options->output;
  step.srun = getpid ();
  if (!create_files (options->output) || !create_files (options->error))
    return false;

  int listen_fd = inf_step_listen (INF_STEP_OUTPUT_VARIABLE);
  pid_t pid = listen_fd >= 0 ? fork () : -1;
  if (pid < 0)
    {
      inf_step_fail ("cannot prepare the launch");
      return false;
    }
  if (pid == 0)
    collect (listen_fd);
  close (listen_fd);
  return true;
}
