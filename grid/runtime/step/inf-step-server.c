#include "grid/runtime/step/inf-step-server.h"

#include "grid/runtime/step/inf-step-clock.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-hosts.h"
#include "grid/runtime/step/inf-step-processes.h"
#include "grid/runtime/step/inf-step-shell.h"
#include "grid/runtime/step/inf-step-socket.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

/* Runs commands for the job's hosts or submitter. Each connection gets its own process, which
 * starts one command, forwards its streams, and kills everything that it started when the
 * connection ends. A client sends these frames:
 *
 *   ENV ──▶ WINDOW (optional) ──▶ COMMAND or CONNECT ──▶ any number of STDIN and WINDOW
 *
 * A workflow's queue sends START instead, and the server's #InfStepStartFunc takes over. */

/* How long a client may take to send its command, or to disconnect after the exit status. This is
 * longer than the network outages that a job survives. */
#define CLIENT_TIMEOUT_S 120
#define SUBMITTER_ADDRESS "10.77.0.1"
#define ACCEPT_RETRY_US 100000
#define N_STREAMS 3

/* The command or the forwarded port of one client. */
typedef struct
{
  int client_fd;
  int children_fd;       /* reports SIGCHLD; -1 for a forwarded port */
  int fds[N_STREAMS];    /* this end of the command's standard streams; -1 once closed */
  pid_t pid;             /* of the command; 0 for a forwarded port */
  int exit_status;       /* -1 while the command runs */
  InfStepFrame input;    /* standard input that the command has not read yet */
  struct winsize window; /* of the command's terminal; no rows without one */
  bool is_for_submitter;
} Connection;

static InfStepHosts allowed_hosts;

static bool
is_forwarded_port (const Connection *self)
{
  return self->pid == 0;
}

static bool
is_open (const Connection *self, int stream)
{
  return self->fds[stream] >= 0;
}

static void
close_stream (Connection *self, int stream)
{
  assert (is_open (self, stream));
  /* Closing would not end a socket's input, because its output is a duplicate. */
  if (is_forwarded_port (self) && stream == STDIN_FILENO)
    shutdown (self->fds[stream], SHUT_WR);
  close (self->fds[stream]);
  self->fds[stream] = -1;
}

/* Makes a terminal or socket both the standard input and output. */
static bool
share_stream (Connection *self, int fd)
{
  self->fds[STDIN_FILENO] = fd;
  self->fds[STDOUT_FILENO] = dup (fd);
  return fcntl (fd, F_SETFL, O_NONBLOCK) == 0;
}

/* @blocked: the signals that the parent has blocked for itself */
static _Noreturn void
exec_command (const char *line, const sigset_t *blocked)
{
  setpgid (0, 0);
  signal (SIGPIPE, SIG_DFL);
  sigprocmask (SIG_UNBLOCK, blocked, NULL);
  _exit (inf_step_shell_exec (line));
}

static bool
start_on_terminal (Connection *self, const char *line, const sigset_t *blocked)
{
  int terminal_fd;

  self->pid = forkpty (&terminal_fd, NULL, NULL, &self->window);
  if (self->pid < 0)
    return false;
  if (self->pid == 0)
    exec_command (line, blocked);
  return share_stream (self, terminal_fd);
}

static bool
start_on_pipes (Connection *self, const char *line, const sigset_t *blocked)
{
  int input[2];
  int output[2];
  int errors[2];

  if (pipe2 (input, O_CLOEXEC) != 0 || pipe2 (output, O_CLOEXEC) != 0
      || pipe2 (errors, O_CLOEXEC) != 0)
    return false;
  self->pid = fork ();
  if (self->pid < 0)
    return false;
  if (self->pid == 0)
    {
      dup2 (input[0], STDIN_FILENO);
      dup2 (output[1], STDOUT_FILENO);
      dup2 (errors[1], STDERR_FILENO);
      exec_command (line, blocked);
    }

  close (input[0]);
  close (output[1]);
  close (errors[1]);
  self->fds[STDIN_FILENO] = input[1];
  self->fds[STDOUT_FILENO] = output[0];
  self->fds[STDERR_FILENO] = errors[0];
  return fcntl (input[1], F_SETFL, O_NONBLOCK) == 0;
}

static bool
start_command (Connection *self, const char *line)
{
  sigset_t children;

  sigemptyset (&children);
  sigaddset (&children, SIGCHLD);
  sigprocmask (SIG_BLOCK, &children, NULL);
  self->children_fd = signalfd (-1, &children, SFD_CLOEXEC | SFD_NONBLOCK);
  if (self->children_fd < 0)
    return false;
  if (self->window.ws_row > 0)
    return start_on_terminal (self, line, &children);
  return start_on_pipes (self, line, &children);
}

/* Connects a forwarded port. There is no process to wait for, so the exit status is set at once,
 * and says whether anything listens there. */
static void
connect_to_port (Connection *self, const char *port)
{
  int fd = inf_step_connect_to_own_port ((unsigned short)atoi (port));

  if (fd >= 0 && share_stream (self, fd))
    self->exit_status = EXIT_SUCCESS;
  else
    self->exit_status = EXIT_FAILURE;
}

static void
reap_children (Connection *self)
{
  int wait_status;
  pid_t pid;

  inf_step_read_signals (self->children_fd);
  while ((pid = waitpid (-1, &wait_status, WNOHANG)) > 0)
    if (pid == self->pid && self->exit_status < 0)
      self->exit_status = inf_step_exit_status (wait_status);
  /* Background processes would keep the streams open, and the user waiting. */
  if (self->is_for_submitter && self->exit_status >= 0)
    inf_step_kill_descendants ();
}

static bool
parse_window (const InfStepFrame *frame, struct winsize *window)
{
  return sscanf (frame->data, "%hu %hu", &window->ws_row, &window->ws_col) == 2;
}

/* Reads the client's next frame. Returns false if the client is gone, or breaks the protocol. */
static bool
receive_input (Connection *self)
{
  InfStepFrame frame;

  /* The new frame overwrites the data of the last one. */
  assert (self->input.size_bytes == 0);
  if (!inf_step_frame_read (self->client_fd, &frame))
    return false;

  if (frame.type == INF_STEP_WINDOW)
    {
      if (!parse_window (&frame, &self->window))
        return false;
      ioctl (self->fds[STDIN_FILENO], TIOCSWINSZ, &self->window);
      return true;
    }
  if (frame.type != INF_STEP_STDIN)
    return false;

  /* Input is dropped once the command has stopped reading. */
  if (!is_open (self, STDIN_FILENO))
    return true;
  if (frame.size_bytes == 0)
    close_stream (self, STDIN_FILENO);
  else
    self->input = frame;
  return true;
}

static void
write_input (Connection *self)
{
  ssize_t n = write (self->fds[STDIN_FILENO], self->input.data, self->input.size_bytes);

  if (n >= 0)
    {
      self->input.data += n;
      self->input.size_bytes -= (size_t)n;
    }
  else if (errno != EAGAIN)
    {
      close_stream (self, STDIN_FILENO);
      self->input.size_bytes = 0;
    }
}

/* Reads from @stream once. Returns false if the client's connection must end. */
static bool
send_output (Connection *self, int stream, InfStepFrameType type)
{
  char data[INF_STEP_CHUNK_BYTES];
  ssize_t n = read (self->fds[stream], data, sizeof data);

  if (n > 0)
    return inf_step_frame_write (self->client_fd, type, data, (size_t)n);
  if (n < 0 && errno == EAGAIN)
    return true;

  close_stream (self, stream);
  if (!is_forwarded_port (self))
    return true;
  /* A forwarded connection can be reset, or end in only this direction. */
  if (n < 0)
    return false;
  return inf_step_frame_write (self->client_fd, type, "", 0);
}

static bool
is_finished (const Connection *self)
{
  if (is_open (self, STDOUT_FILENO) || is_open (self, STDERR_FILENO))
    return false;
  if (is_forwarded_port (self))
    return !is_open (self, STDIN_FILENO);
  return self->exit_status >= 0;
}

/* Returns true when the command has exited and all output is sent, false if the client is gone. */
static bool
forward (Connection *self)
{
  enum
  {
    INPUT,
    OUTPUT,
    ERRORS,
    CLIENT,
    CHILDREN,
    N_FDS
  };

  while (!is_finished (self))
    {
      /* Until the command has read its input, the client is only checked for having left. */
      bool has_input = self->input.size_bytes > 0;
      struct pollfd fds[N_FDS] = {
        [INPUT] = { .fd = has_input ? self->fds[STDIN_FILENO] : -1, .events = POLLOUT },
        [OUTPUT] = { .fd = self->fds[STDOUT_FILENO], .events = POLLIN },
        [ERRORS] = { .fd = self->fds[STDERR_FILENO], .events = POLLIN },
        [CLIENT] = { .fd = self->client_fd, .events = has_input ? POLLRDHUP : POLLIN },
        [CHILDREN] = { .fd = self->children_fd, .events = POLLIN },
      };

      if (poll (fds, N_FDS, -1) < 0)
        continue;
      if (fds[INPUT].revents)
        write_input (self);
      if (fds[OUTPUT].revents && !send_output (self, STDOUT_FILENO, INF_STEP_STDOUT))
        return false;
      if (fds[ERRORS].revents && !send_output (self, STDERR_FILENO, INF_STEP_STDERR))
        return false;
      if (fds[CLIENT].revents)
        {
          if (has_input || !receive_input (self))
            return false;
        }
      if (fds[CHILDREN].revents)
        reap_children (self);
    }
  return true;
}

static void
apply_environment (const InfStepFrame *frame)
{
  for (char **entry = inf_step_frame_split (frame); *entry; entry++)
    if (strchr (*entry, '='))
      putenv (*entry);
}

/* Reads the client's COMMAND or CONNECT, and the size of its terminal if that comes first. */
static bool
read_request (Connection *self, InfStepFrame *frame)
{
  if (!inf_step_frame_read (self->client_fd, frame))
    return false;
  if (frame->type == INF_STEP_WINDOW)
    {
      if (!parse_window (frame, &self->window) || !inf_step_frame_read (self->client_fd, frame))
        return false;
    }
  return frame->type == INF_STEP_COMMAND || frame->type == INF_STEP_CONNECT;
}

static bool
send_exit_status (Connection *self)
{
  unsigned char status = (unsigned char)self->exit_status;
  InfStepFrame ignored;

  assert (self->exit_status >= 0);
  if (!inf_step_frame_write (self->client_fd, INF_STEP_EXIT, &status, 1))
    return false;
  /* Closing with unread input would reset the connection and could discard the exit status. */
  inf_step_set_timeout (CLIENT_TIMEOUT_S);
  while (inf_step_frame_read (self->client_fd, &ignored))
    ;
  return true;
}

/* Runs in the connection's own process, and returns the exit status of that. */
static int
serve_connection (int fd, bool is_for_submitter, InfStepStartFunc serve_step)
{
  Connection self = { .client_fd = fd,
                      .children_fd = -1,
                      .fds = { -1, -1, -1 },
                      .exit_status = -1,
                      .is_for_submitter = is_for_submitter };
  InfStepFrame frame;

  signal (SIGCHLD, SIG_DFL);
  prctl (PR_SET_CHILD_SUBREAPER, 1);
  inf_step_disable_delay (fd);

  inf_step_set_timeout (CLIENT_TIMEOUT_S);
  if (!inf_step_frame_read (fd, &frame))
    return INF_STEP_EXIT_FAILED;
  if (frame.type == INF_STEP_START)
    return serve_step (fd, &frame);
  if (frame.type != INF_STEP_ENV)
    return INF_STEP_EXIT_FAILED;
  apply_environment (&frame);
  if (!read_request (&self, &frame))
    return INF_STEP_EXIT_FAILED;
  inf_step_clear_timeout ();

  if (frame.type == INF_STEP_CONNECT)
    connect_to_port (&self, frame.data);
  else if (!start_command (&self, frame.data))
    return inf_step_fail ("cannot start a command");

  bool is_complete = forward (&self);
  inf_step_kill_descendants ();
  if (!is_complete || !send_exit_status (&self))
    return INF_STEP_EXIT_FAILED;
  return EXIT_SUCCESS;
}

/* Reaps the children that have exited. Ignoring SIGCHLD would remove the children too, but the
 * kernel would discard their CPU time. */
static void
on_child_exited (int number)
{
  int saved_errno = errno;

  while (waitpid (-1, NULL, WNOHANG) > 0)
    ;
  errno = saved_errno;
}

/**
 * inf_step_server_run:
 * @serve_step: runs the steps of a workflow
 *
 * Serves until the sandbox ends.
 *
 * Returns: %INF_STEP_EXIT_FAILED, if the server cannot start
 */
int
inf_step_server_run (unsigned short port, InfStepStartFunc serve_step)
{
  bool is_for_submitter = port == INF_STEP_ACCESS_PORT;
  int listen_fd = inf_step_server_listen (port);

  if (listen_fd < 0)
    return inf_step_fail ("cannot listen on port %d", port);
  prctl (PR_SET_NAME, INF_STEP_LAUNCHER_NAME);
  /* After an array task, inf-task-agent.c kills the children of this process. */
  prctl (PR_SET_CHILD_SUBREAPER, 1);
  signal (SIGCHLD, on_child_exited);
  signal (SIGPIPE, SIG_IGN);

  for (;;)
    {
      int fd = inf_step_server_accept (listen_fd);

      if (fd < 0)
        continue;
      pid_t pid = fork ();
      if (pid == 0)
        {
          close (listen_fd);
          _exit (serve_connection (fd, is_for_submitter, serve_step));
        }
      close (fd);
    }
}

/* Returns a socket, or -1. The access port is for the submitter, and others for the job's hosts. */
int
inf_step_server_listen (unsigned short port)
{
  struct sockaddr_in address = { .sin_family = AF_INET, .sin_port = htons (port) };
  int fd = socket (AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

  if (fd < 0)
    return -1;
  if (port == INF_STEP_ACCESS_PORT)
    {
      strcpy (allowed_hosts.items[0].address, SUBMITTER_ADDRESS);
      allowed_hosts.n = 1;
    }
  else
    inf_step_hosts_read (&allowed_hosts);
  if (bind (fd, (struct sockaddr *)&address, sizeof address) != 0 || listen (fd, SOMAXCONN) != 0)
    return -1;
  return fd;
}

/* Returns a connection from an allowed address, or -1. The job network verifies source
 * addresses. */
int
inf_step_server_accept (int listen_fd)
{
  struct sockaddr_in peer;
  socklen_t length = sizeof peer;
  int fd = accept4 (listen_fd, (struct sockaddr *)&peer, &length, SOCK_CLOEXEC);

  if (fd < 0)
    {
      usleep (ACCEPT_RETRY_US);
      return -1;
    }
  for (unsigned i = 0; i < allowed_hosts.n; i++)
    if (inet_addr (allowed_hosts.items[i].address) == peer.sin_addr.s_addr)
      return fd;
  close (fd);
  return -1;
}
