#include "grid/runtime/step/inf-step-client.h"

#include "grid/runtime/step/inf-step-clock.h"
#include "grid/runtime/step/inf-step-env.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-file.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-hosts.h"
#include "grid/runtime/step/inf-step-socket.h"
#include "grid/runtime/step/inf-step-text.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* All hosts start at once, so a step server may not be listening yet. */
#define CONNECT_TIMEOUT_S 60
#define FIRST_RETRY_US 1000
#define MAX_RETRY_US 100000

/* A frame of standard input that is being sent. Sending must not block: the server may be waiting
 * for this process to read its output. */
typedef struct
{
  char data[sizeof (InfStepFrameHeader) + INF_STEP_CHUNK_BYTES];
  size_t size_bytes; /* of the frame, with its header */
  size_t sent_bytes;
  bool has_ended; /* whether the frame is the empty one that ends the input */
} Input;

/* Retries while the connection is refused. Returns a socket, or -1. */
static int
connect_to_server (const struct sockaddr_in *address)
{
  long long deadline_us = inf_step_now_us () + CONNECT_TIMEOUT_S * 1000000LL;
  useconds_t delay_us = FIRST_RETRY_US;

  for (;;)
    {
      int fd = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

      if (fd < 0)
        return -1;
      if (connect (fd, (const struct sockaddr *)address, sizeof *address) == 0)
        return fd;
      if (errno != ECONNREFUSED || inf_step_now_us () >= deadline_us)
        return -1;
      close (fd);
      usleep (delay_us);
      if (delay_us < MAX_RETRY_US)
        delay_us += delay_us / 2;
    }
}

/* Ranks get a script's exported variables on every host, as they do under Slurm. Open MPI forwards
 * its own variables. Those of mpiexec itself would confuse its daemons. */
static bool
send_environment (int fd, bool is_direct)
{
  inf_step_unset_variables ("INFINITY_HOST=");
  if (!is_direct)
    inf_step_unset_variables ("OMPI_ ORTE_ PMIX_ PRTE_");
  return inf_step_frame_write_strings (fd, INF_STEP_ENV, environ);
}

/* Joins the words with spaces, as ssh does. Those of a direct command are quoted. */
static bool
send_command (int fd, char **words, bool is_direct)
{
  char *line = NULL;
  size_t size_bytes = 0;
  FILE *stream = inf_step_need (open_memstream (&line, &size_bytes));
  bool is_sent = false;

  for (char **word = words; *word; word++)
    {
      if (is_direct)
        inf_step_put_quoted (*word, stream);
      else
        fprintf (stream, "%s ", *word);
    }
  if (fclose (stream) == 0)
    is_sent = inf_step_frame_write (fd, INF_STEP_COMMAND, line, size_bytes);
  free (line);
  return is_sent;
}

/* Reads the next frame from standard input. An error counts as the end of the input. */
static void
read_input (Input *input)
{
  InfStepFrameHeader header;

  assert (input->sent_bytes == input->size_bytes);
  ssize_t n = read (STDIN_FILENO, input->data + sizeof header, INF_STEP_CHUNK_BYTES);
  if (n < 0 && (errno == EAGAIN || errno == EINTR))
    return;

  size_t data_bytes = n > 0 ? (size_t)n : 0;
  header = inf_step_frame_make_header (INF_STEP_STDIN, data_bytes);
  memcpy (input->data, &header, sizeof header);
  input->has_ended = data_bytes == 0;
  input->size_bytes = sizeof header + data_bytes;
  input->sent_bytes = 0;
}

static void
send_input (Input *input, int fd)
{
  ssize_t n = send (fd, input->data + input->sent_bytes, input->size_bytes - input->sent_bytes,
                    MSG_DONTWAIT | MSG_NOSIGNAL);

  if (n > 0)
    input->sent_bytes += (size_t)n;
}

/* Sends standard input, and writes the command's output. Returns the command's exit status, or
 * %INF_STEP_EXIT_FAILED if the connection ends without one. */
static int
forward (int fd)
{
  static Input input;

  for (;;)
    {
      struct pollfd fds[] = { { .fd = fd, .events = POLLIN }, { .fd = -1, .events = POLLIN } };
      struct pollfd *server = &fds[0];
      struct pollfd *own_input = &fds[1];
      InfStepFrame frame;

      if (input.sent_bytes < input.size_bytes)
        server->events |= POLLOUT;
      else if (!input.has_ended)
        own_input->fd = STDIN_FILENO;
      if (poll (fds, 2, -1) < 0)
        continue;

      if (own_input->revents)
        read_input (&input);
      if (server->revents & POLLOUT)
        send_input (&input, fd);
      if ((server->revents & ~POLLOUT) == 0)
        continue;

      if (!inf_step_frame_read (fd, &frame))
        return INF_STEP_EXIT_FAILED;
      /* Output that nobody reads is dropped. Open MPI's daemon must not die because of it. */
      if (frame.type == INF_STEP_STDOUT)
        inf_step_write_all (STDOUT_FILENO, frame.data, frame.size_bytes);
      else if (frame.type == INF_STEP_STDERR)
        inf_step_write_all (STDERR_FILENO, frame.data, frame.size_bytes);
      else if (frame.type == INF_STEP_EXIT && frame.size_bytes == 1)
        return (unsigned char)frame.data[0];
      else
        return INF_STEP_EXIT_FAILED;
    }
}

/**
 * inf_step_client_run:
 * @host: the name or address of one of the job's hosts
 * @words: (array zero-terminated=1): the parts of a shell command line
 * @is_direct: whether @words are a program and its arguments instead, without a launcher
 *
 * The remote shell. Runs a command on another host, connected to this process's standard streams
 * and with its variables.
 *
 * Returns: the command's exit status, or %INF_STEP_EXIT_FAILED
 */
int
inf_step_client_run (const char *host, char **words, bool is_direct)
{
  static InfStepHosts hosts;

  if (!is_direct)
    signal (SIGPIPE, SIG_IGN);
  inf_step_hosts_read (&hosts);
  int fd = inf_step_client_connect (inf_step_hosts_resolve (&hosts, host), INF_STEP_PORT);
  if (fd < 0)
    return INF_STEP_EXIT_FAILED;
  /* Print nothing if the host is lost. mpiexec notices that too, and the job reports the cause. */
  if (!send_environment (fd, is_direct) || !send_command (fd, words, is_direct))
    return INF_STEP_EXIT_FAILED;
  return forward (fd);
}

/* @host: an address. Returns a socket, or -1 after printing an error. */
int
inf_step_client_connect (const char *host, unsigned short port)
{
  struct sockaddr_in address = { .sin_family = AF_INET, .sin_port = htons (port) };

  errno = 0;
  if (inet_pton (AF_INET, host, &address.sin_addr) != 1)
    {
      inf_step_fail ("'%s' is not a host of this job", host);
      return -1;
    }
  int fd = connect_to_server (&address);
  if (fd < 0)
    {
      inf_step_fail ("cannot connect to %s", host);
      return -1;
    }
  inf_step_disable_delay (fd);
  return fd;
}
