#include "grid/runtime/tee/inf-tee-output.h"

#include "grid/runtime/step/inf-step-file.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-socket.h"
#include "grid/runtime/tee/inf-tee-rank.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

/* Copies a program's output to the host's log, and to srun or to its original destination. */

/* Writes to a FIFO are atomic up to this size. */
#define PART_SIZE_BYTES 4096
#define LOG_TIMEOUT_MS 1000
/* This many reads empty the largest pipe. */
#define N_LAST_POLLS 512
#define LAST_POLL_MS 4
/* After a short write, the copier waits for more, because each write wakes up several processes on
 * two nodes. */
#define SHORT_WRITE_BYTES (PART_SIZE_BYTES / 8)
#define GATHER_US 500
#define CHECKPOINT_REQUEST "@infinity checkpoint\n"
#define N_STREAMS 2

typedef struct
{
  int from_fd;           /* the program's output; -1 after its end */
  int to_fd;             /* the original destination; -1 once it is closed */
  InfStepFrameType type; /* of its frames for srun */
  size_t n_matched;      /* how much of CHECKPOINT_REQUEST the output so far ends with */
} Stream;

typedef struct
{
  Stream streams[N_STREAMS];
  int log_fd;                  /* -1 if the host has no log */
  unsigned long omitted_bytes; /* that did not fit into the log, and are not reported there yet */
} Copier;

static const int standard_fds[N_STREAMS] = { STDOUT_FILENO, STDERR_FILENO };
static int srun_fd = -1;
/* On a script's host, the ranks' output reaches the log as part of the script's. */
static bool is_script_logged;

static bool
send_to_srun (InfStepFrameType type, const char *data, size_t size_bytes)
{
  struct
  {
    InfStepFrameHeader header;
    char data[PART_SIZE_BYTES];
  } frame;

  assert (size_bytes <= sizeof frame.data);
  frame.header = inf_step_frame_make_header (type, size_bytes);
  memcpy (frame.data, data, size_bytes);
  return inf_step_write_all (srun_fd, &frame, sizeof frame.header + size_bytes);
}

/* Does nothing unless this is a rank of srun. Returns false after printing an error. */
bool
inf_tee_output_connect_to_srun (void)
{
  const char *place = getenv (INF_STEP_OUTPUT_VARIABLE);
  char rank[32];

  if (!place)
    return true;
  snprintf (rank, sizeof rank, "%ld", inf_tee_rank_get_number ());
  srun_fd = inf_step_connect_to_endpoint (place);
  if (srun_fd < 0 || !send_to_srun (INF_STEP_RANK, rank, strlen (rank)))
    {
      perror ("infinity-tee: cannot connect to srun");
      return false;
    }
  inf_step_disable_delay (srun_fd);
  unsetenv (INF_STEP_OUTPUT_VARIABLE);
  return true;
}

bool
inf_tee_output_has_srun (void)
{
  return srun_fd >= 0;
}

/* As in Slurm, a rank of srun writes to pipes. Programs such as ls and xz behave differently on a
 * terminal. */
bool
inf_tee_output_needs_pipes (void)
{
  return inf_tee_output_has_srun () && !getenv (INF_STEP_UNBUFFERED_VARIABLE);
}

/* srun closes the connection when it has written all of the output. */
static bool
await_srun (void)
{
  char byte;

  if (shutdown (srun_fd, SHUT_WR) != 0)
    return false;
  return read (srun_fd, &byte, 1) == 0;
}

/* Returns the host's log, or -1. Call this before the program starts. */
int
inf_tee_output_open_log (void)
{
  is_script_logged = access (INF_STEP_SCRIPT_FILE, F_OK) == 0;
  return open (INF_TEE_LOG_PATH, O_WRONLY | O_NONBLOCK | O_CLOEXEC);
}

/* Waits only briefly for a full log, so that a slow reader cannot stall the job. */
static void
write_log (Copier *self, const char *data, size_t size_bytes)
{
  if (self->log_fd < 0)
    return;
  if (self->omitted_bytes > 0)
    {
      char text[64];
      int length = snprintf (text, sizeof text, "\n[%lu bytes omitted]\n", self->omitted_bytes);

      if (write (self->log_fd, text, (size_t)length) == length)
        self->omitted_bytes = 0;
    }
  if (write (self->log_fd, data, size_bytes) == (ssize_t)size_bytes)
    return;
  inf_step_wait_for (self->log_fd, POLLOUT, LOG_TIMEOUT_MS);
  if (write (self->log_fd, data, size_bytes) != (ssize_t)size_bytes)
    self->omitted_bytes += size_bytes;
}

/* Returns whether @data completes a request for a checkpoint. */
static bool
scan_for_request (Stream *stream, const char *data, size_t size_bytes)
{
  bool is_found = false;

  for (size_t i = 0; i < size_bytes; i++)
    {
      if (data[i] == CHECKPOINT_REQUEST[stream->n_matched])
        stream->n_matched++;
      else if (data[i] == CHECKPOINT_REQUEST[0])
        stream->n_matched = 1;
      else
        stream->n_matched = 0;

      if (stream->n_matched == strlen (CHECKPOINT_REQUEST))
        {
          stream->n_matched = 0;
          is_found = true;
        }
    }
  return is_found;
}

static void
end_stream (Stream *stream)
{
  close (stream->from_fd);
  /* The launcher must wait until srun has written everything. */
  if (!inf_tee_output_has_srun ())
    close (stream->to_fd);
  stream->from_fd = -1;
  stream->to_fd = -1;
}

/* Reads from @stream once. Returns the number of bytes, or -1 if srun is gone. */
static ssize_t
copy_part (Copier *self, Stream *stream)
{
  char data[PART_SIZE_BYTES];

  assert (stream->from_fd >= 0);
  ssize_t n = read (stream->from_fd, data, sizeof data);
  if (n < 0 && (errno == EINTR || errno == EAGAIN))
    return 0;
  /* A terminal reports its end with EIO. */
  if (n <= 0)
    {
      end_stream (stream);
      return 0;
    }

  /* Write the log first, so that it is complete when the job ends. */
  if (!is_script_logged)
    write_log (self, data, (size_t)n);
  /* The host finds this request in the log, and the script may send it to a file. */
  else if (scan_for_request (stream, data, (size_t)n))
    write_log (self, CHECKPOINT_REQUEST, strlen (CHECKPOINT_REQUEST));

  if (inf_tee_output_has_srun ())
    {
      if (!send_to_srun (stream->type, data, (size_t)n))
        return -1;
    }
  else if (stream->to_fd >= 0 && !inf_step_write_all (stream->to_fd, data, (size_t)n))
    {
      close (stream->to_fd);
      stream->to_fd = -1;
    }
  return n;
}

static bool
has_open_stream (const Copier *self)
{
  return self->streams[0].from_fd >= 0 || self->streams[1].from_fd >= 0;
}

/* See inf_tee_output_copy(). */
static bool
copy (Copier *self, pid_t program, InfTeeEndFunc ends_with_program)
{
  int program_fd = -1;
  bool is_ending = false;
  int n_polls_left = N_LAST_POLLS;

  if (inf_tee_output_has_srun () || ends_with_program)
    program_fd = (int)syscall (SYS_pidfd_open, program, 0);
  if (inf_tee_output_has_srun () && program_fd < 0 && errno == ESRCH)
    is_ending = true;

  while (n_polls_left > 0 && has_open_stream (self))
    {
      struct pollfd fds[] = { { .fd = self->streams[0].from_fd, .events = POLLIN },
                              { .fd = self->streams[1].from_fd, .events = POLLIN },
                              { .fd = program_fd, .events = POLLIN } };
      ssize_t copied_bytes = 0;

      if (is_ending)
        n_polls_left--;
      if (poll (fds, N_STREAMS + 1, is_ending ? LAST_POLL_MS : -1) < 0)
        continue;
      if (fds[N_STREAMS].revents)
        {
          is_ending = ends_with_program ? ends_with_program (program) : true;
          close (program_fd);
          program_fd = -1;
        }
      for (int i = 0; i < N_STREAMS; i++)
        {
          if (!fds[i].revents)
            continue;
          ssize_t n = copy_part (self, &self->streams[i]);
          if (n < 0)
            return false;
          copied_bytes += n;
        }
      if (copied_bytes > 0 && copied_bytes < SHORT_WRITE_BYTES)
        usleep (GATHER_US);
    }

  if (inf_tee_output_has_srun ())
    return await_srun ();
  return true;
}

static Copier
make_copier (int log_fd)
{
  return (Copier){ .streams = { { .from_fd = -1, .to_fd = -1, .type = INF_STEP_STDOUT },
                                { .from_fd = -1, .to_fd = -1, .type = INF_STEP_STDERR } },
                   .log_fd = log_fd };
}

/**
 * inf_tee_output_copy:
 * @ends_with_program: (nullable): by default, only a rank of srun does, as in Slurm
 *
 * Copies the output of the child @program in this process, until its streams end.
 *
 * Returns: false if srun did not get all of the output
 */
bool
inf_tee_output_copy (int output_fd, int error_fd, int log_fd, pid_t program,
                     InfTeeEndFunc ends_with_program)
{
  Copier copier = make_copier (log_fd);

  copier.streams[0].from_fd = output_fd;
  copier.streams[1].from_fd = error_fd;
  /* Keep the original descriptors open, because closing them would look like the program's exit. */
  for (int i = 0; i < N_STREAMS; i++)
    copier.streams[i].to_fd = dup (standard_fds[i]);
  return copy (&copier, program, ends_with_program);
}

/* Creates a terminal if @like_fd is one, so that output stays line-buffered; otherwise a pipe. */
static bool
make_channel (int like_fd, int *ret_reading_fd, int *ret_writing_fd)
{
  struct termios attributes;
  int fds[2];

  if (!inf_tee_output_needs_pipes () && tcgetattr (like_fd, &attributes) == 0)
    {
      /* Open MPI's terminal translates nothing, but output processing still makes the kernel pass
       * on each line separately. */
      if (attributes.c_oflag == OPOST)
        attributes.c_oflag = 0;
      tcsetattr (like_fd, TCSANOW, &attributes);
      return openpty (ret_reading_fd, ret_writing_fd, NULL, &attributes, NULL) == 0;
    }
  if (pipe (fds) != 0)
    return false;
  *ret_reading_fd = fds[0];
  *ret_writing_fd = fds[1];
  return true;
}

static bool
open_streams (Copier *self, int writing_fds[N_STREAMS])
{
  for (int i = 0; i < N_STREAMS; i++)
    {
      Stream *stream = &self->streams[i];

      stream->to_fd = dup (standard_fds[i]);
      if (stream->to_fd < 0 || !make_channel (standard_fds[i], &stream->from_fd, &writing_fds[i]))
        return false;
    }
  return true;
}

static _Noreturn void
run_copier (Copier *self, const int writing_fds[N_STREAMS], pid_t rank)
{
  signal (SIGPIPE, SIG_IGN);
  for (int i = 0; i < N_STREAMS; i++)
    {
      close (writing_fds[i]);
      close (standard_fds[i]);
    }
  close (STDIN_FILENO);
  if (!copy (self, rank, NULL))
    kill (rank, SIGKILL);
  _exit (EXIT_SUCCESS);
}

/* Forks twice, so that the copier is not a child of the rank. It gets its own process group, so
 * that the last output survives when the rank is killed. A new session would start at normal
 * priority, and the kernel limits how often that can be lowered. */
static bool
fork_copier (Copier *self, const int writing_fds[N_STREAMS])
{
  pid_t rank = getpid ();
  pid_t child = fork ();
  int wait_status;

  if (child < 0)
    return false;
  if (child == 0)
    {
      setpgid (0, 0);
      pid_t grandchild = fork ();
      if (grandchild == 0)
        run_copier (self, writing_fds, rank);
      _exit (grandchild > 0 ? EXIT_SUCCESS : EXIT_FAILURE);
    }
  if (waitpid (child, &wait_status, 0) != child)
    return false;
  return wait_status == 0;
}

/* Redirects standard output and error through a copying process. Changes nothing on failure.
 * Returns a descriptor that reports end of file when that process has exited, or -1. */
int
inf_tee_output_start_copier (void)
{
  Copier copier = make_copier (inf_tee_output_open_log ());
  int writing_fds[N_STREAMS] = { -1, -1 };
  int lifetime[2] = { -1, -1 };
  bool has_started = false;

  if (copier.log_fd < 0)
    return -1;
  if (pipe2 (lifetime, O_CLOEXEC) == 0 && open_streams (&copier, writing_fds))
    has_started = fork_copier (&copier, writing_fds);

  for (int i = 0; i < N_STREAMS; i++)
    {
      if (has_started)
        dup2 (writing_fds[i], standard_fds[i]);
      close (writing_fds[i]);
      close (copier.streams[i].from_fd);
      close (copier.streams[i].to_fd);
    }
  close (copier.log_fd);
  close (lifetime[1]);
  return has_started ? lifetime[0] : -1;
}
