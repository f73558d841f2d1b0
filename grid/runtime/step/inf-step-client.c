#include "grid/runtime/step/inf-step-client.h"

#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-hosts.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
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
  size_t size_bytes;
  size_t sent_bytes;
  bool has_ended;
} Input;

static int
connect_to_server (const struct sockaddr_in *address)
{
  long long deadline_us = inf_step_now_us () + CONNECT_TIMEOUT_S * 1000000LL;

  for (useconds_t delay_us = FIRST_RETRY_US;;)
    {
      int fd = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

      if (fd < 0 || connect (fd, (const struct sockaddr *)address, sizeof *address) == 0)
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
  inf_step_unset_variables (is_direct ? "INFINITY_HOST="
                                      : "INFINITY_HOST= OMPI_ ORTE_ PMIX_ PRTE_");
  return inf_step_frame_write_strings (fd, INF_STEP_ENV, environ);
}

/* Joins the words with spaces, as ssh does. */
static bool
send_command (int fd, char **words, bool is_direct)
{
  char *line = NULL;
  size_t size_bytes = 0;
  FILE *stream = inf_step_need (open_memstream (&line, &size_bytes));

  for (; *words; words++)
    if (is_direct)
      inf_step_put_quoted (*words, stream);
    else
      fprintf (stream, "%s ", *words);
  bool is_sent
      = fclose (stream) == 0 && inf_step_frame_write (fd, INF_STEP_COMMAND, line, size_bytes);
  free (line);
  return is_sent;
}

static void
read_input (Input *input)
{
  InfStepFrameHeader header = { .type = htonl (INF_STEP_STDIN) };
  ssize_t n = read (STDIN_FILENO, input->data + sizeof header, INF_STEP_CHUNK_BYTES);

  if (n < 0 && (errno == EAGAIN || errno == EINTR))
    return;
  input->has_ended = n <= 0;
  n = n < 0 ? 0 : n;
  header.size_bytes = htonl ((uint32_t)n);
  memcpy (input->data, &header, sizeof header);
  input->size_bytes = sizeof header + (size_t)n;
  input->sent_bytes = 0;
}

/* Returns the command's exit status, or -1 if the connection ends without one. */
static int
forward (int fd)
{
  static Input input;
  InfStepFrame frame;

  for (;;)
    {
      size_t unsent_bytes = input.size_bytes - input.sent_bytes;
      struct pollfd wait[] = {
        { .fd = fd, .events = POLLIN | (unsent_bytes > 0 ? POLLOUT : 0) },
        { .fd = unsent_bytes > 0 || input.has_ended ? -1 : STDIN_FILENO, .events = POLLIN },
      };

      if (poll (wait, 2, -1) < 0)
        continue;
      if (wait[1].revents)
        read_input (&input);
      if (wait[0].revents & POLLOUT)
        {
          ssize_t n
              = send (fd, input.data + input.sent_bytes, unsent_bytes, MSG_DONTWAIT | MSG_NOSIGNAL);
          input.sent_bytes += n > 0 ? (size_t)n : 0;
        }
      if (!(wait[0].revents & ~POLLOUT))
        continue;
      if (!inf_step_frame_read (fd, &frame))
        return -1;
      if (frame.type == INF_STEP_EXIT && frame.size_bytes == 1)
        return (unsigned char)frame.data[0];
      if (frame.type != INF_STEP_STDOUT && frame.type != INF_STEP_STDERR)
        return -1;
      /* Output that nobody reads is dropped. Open MPI's daemon must not die because of it. */
      inf_step_write_all (frame.type == INF_STEP_STDOUT ? STDOUT_FILENO : STDERR_FILENO, frame.data,
                          frame.size_bytes);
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
  int status
      = send_environment (fd, is_direct) && send_command (fd, words, is_direct) ? forward (fd) : -1;
  /* Print nothing if the host is lost. mpiexec notices that too, and the job reports the cause. */
  return status < 0 ? INF_STEP_EXIT_FAILED : status;
}

/* @host: an address. Returns a socket, or -1 after printing an error. */
int
inf_step_client_connect (const char *host, unsigned short port)
{
  struct sockaddr_in address = { .sin_family = AF_INET, .sin_port = htons (port) };
  int fd = -1;

  errno = 0;
  if (inet_pton (AF_INET, host, &address.sin_addr) != 1)
    inf_step_fail ("'%s' is not a host of this job", host);
  else if ((fd = connect_to_server (&address)) < 0)
    inf_step_fail ("cannot connect to %s", host);
  else
    setsockopt (fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof (int));
  return fd;
}
