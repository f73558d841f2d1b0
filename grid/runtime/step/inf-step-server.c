#include "grid/runtime/step/inf-step-server.h"

#include "grid/runtime/step/inf-step-access.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-processes.h"
#include "grid/runtime/step/inf-step-shell.h"
#include "grid/runtime/workflow/inf-workflow-step.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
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
 * connection ends. */

/* How long a client may take to send its command, or to disconnect after the exit status. This is
 * longer than the network outages that a job survives. */
#define CLIENT_TIMEOUT_S 120
#define SUBMITTER_ADDRESS "10.77.0.1"
#define ACCEPT_RETRY_US 100000

typedef struct
{
  int socket_fd;
  int children_fd;
  int fds[3];            /* the command's standard streams; -1 once closed */
  pid_t pid;             /* 0 if the streams are a forwarded connection */
  int exit_status;       /* -1 while the command runs */
  InfStepFrame input;    /* standard input that the command has not read yet */
  struct winsize window; /* of the command's terminal; no rows without one */
  bool is_for_submitter;
} Step;

static InfStepHosts hosts; /* that may connect */

static void
close_stream (Step *step, int stream)
{
  if (step->pid == 0 && stream == STDIN_FILENO)
    shutdown (step->fds[stream], SHUT_WR);
  close (step->fds[stream]);
  step->fds[stream] = -1;
}

/* Makes a terminal or socket both the standard input and output. */
static bool
share_stream (Step *step, int fd)
{
  step->fds[STDIN_FILENO] = fd;
  step->fds[STDOUT_FILENO] = dup (fd);
  return fcntl (fd, F_SETFL, O_NONBLOCK) == 0;
}

static bool
start_command (Step *step, const char *line)
{
  int pipes[3][2], n_pipes = step->window.ws_row ? 0 : 3, terminal_fd = -1;
  sigset_t children;

  sigemptyset (&children);
  sigaddset (&children, SIGCHLD);
  signal (SIGCHLD, SIG_DFL);
  sigprocmask (SIG_BLOCK, &children, NULL);
  step->children_fd = signalfd (-1, &children, SFD_CLOEXEC | SFD_NONBLOCK);
  for (int i = 0; i < n_pipes; i++)
    if (pipe2 (pipes[i], O_CLOEXEC) != 0)
      return false;
  if (step->children_fd < 0
      || (step->pid = n_pipes ? fork () : forkpty (&terminal_fd, NULL, NULL, &step->window)) < 0)
    return false;
  if (step->pid == 0)
    {
      setpgid (0, 0);
      signal (SIGPIPE, SIG_DFL);
      sigprocmask (SIG_UNBLOCK, &children, NULL);
      for (int i = 0; i < n_pipes; i++)
        dup2 (pipes[i][i != STDIN_FILENO], i);
      _exit (inf_step_shell_exec (line));
    }
  for (int i = 0; i < n_pipes; i++)
    {
      close (pipes[i][i != STDIN_FILENO]);
      step->fds[i] = pipes[i][i == STDIN_FILENO];
    }
  return n_pipes ? fcntl (step->fds[STDIN_FILENO], F_SETFL, O_NONBLOCK) == 0
                 : share_stream (step, terminal_fd);
}

static void
reap_children (Step *step)
{
  int status;

  inf_step_read_signals (step->children_fd);
  for (pid_t pid; (pid = waitpid (-1, &status, WNOHANG)) > 0;)
    if (pid == step->pid && step->exit_status < 0)
      step->exit_status = inf_step_exit_status (status);
  /* Background processes would keep the streams open, and the user waiting. */
  if (step->is_for_submitter && step->exit_status >= 0)
    inf_step_kill_descendants ();
}

static bool
parse_window (Step *step, const InfStepFrame *frame)
{
  return frame->type == INF_STEP_WINDOW
         && sscanf (frame->data, "%hu %hu", &step->window.ws_row, &step->window.ws_col) == 2;
}

static bool
receive_input (Step *step)
{
  if (!inf_step_frame_read (step->socket_fd, &step->input))
    return false;
  if (parse_window (step, &step->input))
    {
      ioctl (step->fds[STDIN_FILENO], TIOCSWINSZ, &step->window);
      step->input.size_bytes = 0;
    }
  else if (step->input.type != INF_STEP_STDIN)
    return false;
  else if (step->fds[STDIN_FILENO] < 0)
    step->input.size_bytes = 0;
  else if (step->input.size_bytes == 0)
    close_stream (step, STDIN_FILENO);
  return true;
}

static void
write_input (Step *step)
{
  ssize_t n = write (step->fds[STDIN_FILENO], step->input.data, step->input.size_bytes);

  if (n >= 0)
    {
      step->input.data += n;
      step->input.size_bytes -= (size_t)n;
    }
  else if (errno != EAGAIN)
    {
      close_stream (step, STDIN_FILENO);
      step->input.size_bytes = 0;
    }
}

static bool
send_output (Step *step, int stream, InfStepFrameType type)
{
  char data[INF_STEP_CHUNK_BYTES];
  ssize_t n = read (step->fds[stream], data, sizeof data);

  if (n < 0 && errno == EAGAIN)
    return true;
  if (n <= 0)
    close_stream (step, stream);
  /* A forwarded connection can be reset, or end in only one direction. */
  if (n <= 0 && step->pid == 0)
    return n == 0 && inf_step_frame_write (step->socket_fd, type, "", 0);
  return n <= 0 || inf_step_frame_write (step->socket_fd, type, data, (size_t)n);
}

/* Returns true when the command has exited and all output is sent, false if the client is gone. */
static bool
forward (Step *step)
{
  while (step->exit_status < 0 || step->fds[STDOUT_FILENO] >= 0 || step->fds[STDERR_FILENO] >= 0
         || (step->pid == 0 && step->fds[STDIN_FILENO] >= 0))
    {
      bool has_input = step->input.size_bytes > 0;
      struct pollfd wait[] = {
        { .fd = has_input ? step->fds[STDIN_FILENO] : -1, .events = POLLOUT },
        { .fd = step->fds[STDOUT_FILENO], .events = POLLIN },
        { .fd = step->fds[STDERR_FILENO], .events = POLLIN },
        { .fd = step->socket_fd, .events = has_input ? POLLRDHUP : POLLIN },
        { .fd = step->children_fd, .events = POLLIN },
      };

      if (poll (wait, sizeof wait / sizeof *wait, -1) < 0)
        continue;
      if (wait[0].revents)
        write_input (step);
      if ((wait[1].revents && !send_output (step, STDOUT_FILENO, INF_STEP_STDOUT))
          || (wait[2].revents && !send_output (step, STDERR_FILENO, INF_STEP_STDERR))
          || (wait[3].revents && (has_input || !receive_input (step))))
        return false;
      if (wait[4].revents)
        reap_children (step);
    }
  return true;
}

static int
serve_connection (int fd, bool is_for_submitter)
{
  Step step = { fd, -1, { -1, -1, -1 }, .exit_status = -1, .is_for_submitter = is_for_submitter };
  InfStepFrame frame;

  prctl (PR_SET_CHILD_SUBREAPER, 1);
  setsockopt (fd, IPPROTO_TCP, TCP_NODELAY, &(int){ 1 }, sizeof (int));
  alarm (CLIENT_TIMEOUT_S);
  if (!inf_step_frame_read (fd, &frame))
    return INF_STEP_EXIT_FAILED;
  if (frame.type == INF_STEP_START)
    return inf_workflow_step_serve (fd, &frame);
  for (char **entry = inf_step_frame_split (&frame); *entry; entry++)
    if (strchr (*entry, '='))
      putenv (*entry);
  if (frame.type != INF_STEP_ENV || !inf_step_frame_read (fd, &frame)
      || (parse_window (&step, &frame) && !inf_step_frame_read (fd, &frame))
      || (frame.type != INF_STEP_COMMAND && frame.type != INF_STEP_CONNECT))
    return INF_STEP_EXIT_FAILED;
  alarm (0);
  if (frame.type == INF_STEP_CONNECT)
    step.exit_status = !share_stream (&step, inf_step_access_connect (atoi (frame.data)));
  else if (!start_command (&step, frame.data))
    return inf_step_fail ("cannot start a command");
  bool is_complete = forward (&step);
  inf_step_kill_descendants ();
  if (!is_complete
      || !inf_step_frame_write (fd, INF_STEP_EXIT, &(unsigned char){ step.exit_status }, 1))
    return INF_STEP_EXIT_FAILED;
  /* Closing with unread input would reset the connection and could discard the exit status. */
  alarm (CLIENT_TIMEOUT_S);
  while (inf_step_frame_read (fd, &frame))
    ;
  return 0;
}

/* Ignoring SIGCHLD would remove the children too, but the kernel would discard their CPU time. */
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
 *
 * Serves until the sandbox ends.
 *
 * Returns: %INF_STEP_EXIT_FAILED, if the server cannot start
 */
int
inf_step_server_run (unsigned short port)
{
  int listen_fd = inf_step_server_listen (port);

  if (listen_fd < 0)
    return inf_step_fail ("cannot listen on port %d", port);
  prctl (PR_SET_NAME, INF_STEP_LAUNCHER_NAME);
  /* After an array rank, inf-task-agent.c kills the children of this process. */
  prctl (PR_SET_CHILD_SUBREAPER, 1);
  signal (SIGCHLD, on_child_exited);
  signal (SIGPIPE, SIG_IGN);
  for (;;)
    {
      int fd = inf_step_server_accept (listen_fd);

      if (fd >= 0 && fork () == 0)
        {
          close (listen_fd);
          signal (SIGCHLD, SIG_DFL);
          _exit (serve_connection (fd, port == INF_STEP_ACCESS_PORT));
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

  if (port == INF_STEP_ACCESS_PORT)
    strcpy (hosts.items[hosts.n++].address, SUBMITTER_ADDRESS);
  else
    inf_step_hosts_read (&hosts);
  return fd >= 0 && bind (fd, (struct sockaddr *)&address, sizeof address) == 0
                 && listen (fd, SOMAXCONN) == 0
             ? fd
             : -1;
}

/* Returns a connection from an allowed address, or -1. The job network verifies source
 * addresses. */
int
inf_step_server_accept (int listen_fd)
{
  struct sockaddr_in peer;
  int fd = accept4 (listen_fd, (struct sockaddr *)&peer, &(socklen_t){ sizeof peer }, SOCK_CLOEXEC);

  for (unsigned i = 0; fd >= 0 && i < hosts.n; i++)
    if (inet_addr (hosts.items[i].address) == peer.sin_addr.s_addr)
      return fd;
  if (fd < 0)
    usleep (ACCEPT_RETRY_US);
  else
    close (fd);
  return -1;
}
