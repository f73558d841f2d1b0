/* infinity-tee LOG PROGRAM ARGUMENT…: what Open MPI's daemon on a host starts each rank by.
 *
 * Runs PROGRAM, whose output goes on to where it went, and a copy of it into LOG, a FIFO that
 * the host's infinityd reads. The copying is done by a process that is no child of PROGRAM's: to
 * the daemon, and to PROGRAM itself, nothing is different. Where LOG can't be had, there is no
 * copy.
 *
 * Where INFINITY_STDIN is ADDRESS:PORT, rank 0 reads its standard input from there.
 *
 * It ends as PROGRAM does, but not after a SIGURG, which says that the job's grace time has begun:
 * mpiexec would kill the ranks that are still saving as soon as it heard of the first one's end.
 *
 * infinity-tee --alone LOG NAME=VALUE… /PROGRAM ARGUMENT…: where there is no such daemon, this is
 * PROGRAM's parent, and ends with its status as a shell would. */

#include "grid/mpi/inf-launcher-marker.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pty.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#define EXIT_NOT_RUN 127
/* so much goes into a FIFO at once, and stays together there */
#define PART_SIZE_BYTES 4096
#define INPUT_PART_BYTES 65536
#define LOG_TIMEOUT_MS 1000
#define GATHER_US 500
#define N_STREAMS 2

typedef struct
{
  int from; /* what the program writes, -1 once it has ended */
  int to;   /* where that went, -1 once nobody is there */
} Stream;

static void
wait_for (int fd, short events, int timeout_ms)
{
  struct pollfd wait = { .fd = fd, .events = events };

  poll (&wait, 1, timeout_ms);
}

static int
write_all (int fd, const char *data, size_t size)
{
  while (size > 0)
    {
      ssize_t n = write (fd, data, size);

      if (n > 0)
        {
          data += n;
          size -= (size_t)n;
        }
      else if (errno == EAGAIN)
        wait_for (fd, POLLOUT, -1);
      else if (errno != EINTR)
        return -1;
    }
  return 0;
}

/* Who reads the log is waited for, but not for ever: a job must not stand still for it. */
static void
write_log (int log, const char *data, size_t size, unsigned long *n_left_out)
{
  char text[64];

  if (log < 0)
    return;
  if (*n_left_out > 0)
    {
      int length = snprintf (text, sizeof text,
                             "\n"
                             "[%lu bytes omitted]\n",
                             *n_left_out);
      if (write (log, text, (size_t)length) == length)
        *n_left_out = 0;
    }
  if (write (log, data, size) == (ssize_t)size)
    return;
  wait_for (log, POLLOUT, LOG_TIMEOUT_MS);
  if (write (log, data, size) != (ssize_t)size)
    *n_left_out += size;
}

static void
copy (Stream streams[N_STREAMS], int log)
{
  unsigned long n_left_out = 0;
  char data[PART_SIZE_BYTES];

  while (streams[0].from >= 0 || streams[1].from >= 0)
    {
      struct pollfd wait[N_STREAMS] = { { .fd = streams[0].from, .events = POLLIN },
                                        { .fd = streams[1].from, .events = POLLIN } };
      ssize_t n_copied = 0;

      if (poll (wait, N_STREAMS, -1) < 0)
        continue;
      for (int i = 0; i < N_STREAMS; i++)
        {
          Stream *stream = &streams[i];
          ssize_t n;

          if (!wait[i].revents)
            continue;
          n = read (stream->from, data, sizeof data);
          if (n < 0 && (errno == EINTR || errno == EAGAIN))
            continue;
          /* of a terminal, EIO is the end */
          if (n <= 0)
            {
              close (stream->from);
              close (stream->to);
              stream->from = stream->to = -1;
              continue;
            }
          /* first, so that when the job is over nothing is still to come */
          write_log (log, data, (size_t)n, &n_left_out);
          if (stream->to >= 0 && write_all (stream->to, data, (size_t)n) != 0)
            {
              close (stream->to);
              stream->to = -1;
            }
          n_copied += n;
        }
      /* Lines of a flood go on together: each part wakes two nodes and their links. */
      if (n_copied > 0 && n_copied < PART_SIZE_BYTES / 8)
        usleep (GATHER_US);
    }
}

/* A pipe, or a terminal like the one that @like is: programs print lines at once to a terminal. */
static int
make_channel (int like, int *ret_reading, int *ret_writing)
{
  struct termios attributes;
  int fds[2];

  if (isatty (like) && tcgetattr (like, &attributes) == 0)
    return openpty (ret_reading, ret_writing, NULL, &attributes, NULL);
  if (pipe (fds) != 0)
    return -1;
  *ret_reading = fds[0];
  *ret_writing = fds[1];
  return 0;
}

/* In a process group of its own, what ends the program does not end the copying of its last words.
 * (A session would begin with the owner's weight, and the kernel lowers only ten a second.)
 * Returns whether it is done. */
static int
copy_in_background (Stream streams[N_STREAMS], const int writing[N_STREAMS], int log)
{
  pid_t pid = fork ();
  int status = 0;

  if (pid == 0)
    {
      setpgid (0, 0);
      pid = fork ();
      if (pid != 0)
        _exit (pid < 0);
      signal (SIGPIPE, SIG_IGN);
      for (int i = 0; i < N_STREAMS; i++)
        {
          close (writing[i]);
          close (i == 0 ? STDOUT_FILENO : STDERR_FILENO);
        }
      close (STDIN_FILENO);
      copy (streams, log);
      _exit (0);
    }
  return pid > 0 && waitpid (pid, &status, 0) == pid && status == 0;
}

/* Puts the copying between the program and its output; leaves all as it is where that can't be. */
static void
begin_copying (const char *path)
{
  Stream streams[N_STREAMS] = { { -1, -1 }, { -1, -1 } };
  int writing[N_STREAMS] = { -1, -1 };
  int log = open (path, O_WRONLY | O_NONBLOCK | O_CLOEXEC);
  int is_ready = log >= 0;

  for (int i = 0; i < N_STREAMS && is_ready; i++)
    {
      int fd = i == 0 ? STDOUT_FILENO : STDERR_FILENO;

      streams[i].to = dup (fd);
      is_ready = streams[i].to >= 0 && make_channel (fd, &streams[i].from, &writing[i]) == 0;
    }
  is_ready = is_ready && copy_in_background (streams, writing, log);
  for (int i = 0; i < N_STREAMS; i++)
    {
      if (is_ready)
        dup2 (writing[i], i == 0 ? STDOUT_FILENO : STDERR_FILENO);
      close (writing[i]);
      close (streams[i].from);
      close (streams[i].to);
    }
  close (log);
}

/* What is sent to the process group is for the program. */
static void
ignore_signals (void)
{
  for (int number = 1; number < NSIG; number++)
    if (number != SIGURG && number != SIGCHLD)
      signal (number, SIG_IGN);
}

/* Returns: whether all has arrived that the program wanted */
static int
fetch_input (const char *place, int to)
{
  static char data[INPUT_PART_BYTES];
  struct sockaddr_in address = { .sin_family = AF_INET };
  char host[INET_ADDRSTRLEN];
  unsigned short port;
  int from = socket (AF_INET, SOCK_STREAM, 0);
  ssize_t n;

  if (sscanf (place, "%15[^:]:%hu", host, &port) != 2
      || inet_pton (AF_INET, host, &address.sin_addr) != 1)
    return 0;
  address.sin_port = htons (port);
  if (connect (from, (struct sockaddr *)&address, sizeof address) != 0)
    return 0;
  do
    n = read (from, data, sizeof data);
  while (n > 0 && write_all (to, data, (size_t)n) == 0);
  return n >= 0;
}

/* Makes standard input a pipe that a process of its own fills. When the input is cut off, that
 * kills the rank's process group before the pipe closes: whoever reads would take a part for the
 * whole. */
static int
begin_fetching_input (const char *place)
{
  pid_t rank = getpid (), pid;
  int fds[2];

  setpgid (0, 0);
  if (pipe (fds) != 0 || (pid = fork ()) < 0)
    return -1;
  if (pid == 0)
    {
      prctl (PR_SET_PDEATHSIG, SIGKILL);
      ignore_signals ();
      dup2 (fds[1], STDOUT_FILENO);
      closefrom (STDERR_FILENO + 1);
      if (getppid () != rank || fetch_input (place, STDOUT_FILENO))
        _exit (0);
      perror ("infinity-tee: lost the connection for standard input");
      kill (0, SIGKILL);
      _exit (1);
    }
  dup2 (fds[0], STDIN_FILENO);
  close (fds[0]);
  close (fds[1]);
  return 0;
}

/* Processes that are spawned have a rank 0 too. */
static int
is_first_rank (void)
{
  const char *rank = getenv ("OMPI_COMM_WORLD_RANK");

  return rank && strcmp (rank, "0") == 0 && !getenv ("OMPI_PARENT_PORT");
}

static int
become (char **argv)
{
  char interpreter[256];

  execvp (argv[0], argv);
  int saved = errno;
  /* "No such file" is also said of a script that is there */
  FILE *script = saved == ENOENT ? fopen (argv[0], "r") : NULL;
  if (!script || fscanf (script, "#! %255[^ \t\n]", interpreter) != 1)
    fprintf (stderr, "%s: %s\n", argv[0], strerror (saved));
  else if (strchr (interpreter, '\r'))
    fprintf (stderr, "%s has Windows line endings; convert it with dos2unix\n", argv[0]);
  else
    fprintf (stderr, "%s needs the interpreter %s, which is not installed on this host\n", argv[0],
             interpreter);
  if (script)
    fclose (script);
  return EXIT_NOT_RUN;
}

static volatile sig_atomic_t is_in_grace;

static void
on_grace (int number)
{
  is_in_grace = 1;
}

/* Returns: the exit status of a rank whose program returned @status */
static int
check_launcher_calls (int status)
{
  if (status != 0 || access (INF_LAUNCHER_MARKER_PATH, F_OK) != 0)
    return status;
  fprintf (stderr, "The program called a launcher such as mpirun, which cannot run inside a job. "
                   "Pass the MPI program itself to 'infinity run'.\n");
  return INF_LAUNCHER_EXIT_STATUS;
}

static int
run_rank (char **argv)
{
  int status;

  signal (SIGURG, on_grace);
  signal (SIGCHLD, SIG_DFL);
  pid_t pid = fork ();
  if (pid == 0)
    prctl (PR_SET_PDEATHSIG, SIGKILL);
  if (pid <= 0)
    return become (argv);
  ignore_signals ();
  close (STDIN_FILENO);
  close (STDOUT_FILENO);
  closefrom (STDERR_FILENO + 1);
  if (waitpid (pid, &status, 0) != pid)
    return EXIT_NOT_RUN;
  while (is_in_grace)
    pause ();
  if (WIFEXITED (status))
    return check_launcher_calls (WEXITSTATUS (status));
  signal (WTERMSIG (status), SIG_DFL);
  raise (WTERMSIG (status));
  return 128 + WTERMSIG (status);
}

/* As under Open MPI's daemon, standard output is a terminal, to which programs print lines at once.
 */
static int
run_alone (const char *log_path, char **words)
{
  struct termios raw = { 0 };
  int out[2], err[2], status;
  pid_t pid;

  for (; words[1] && words[0][0] != '/'; words++)
    putenv (words[0]);
  cfmakeraw (&raw);
  if ((openpty (&out[0], &out[1], NULL, &raw, NULL) != 0 && pipe (out) != 0) || pipe (err) != 0
      || (pid = fork ()) < 0)
    {
      perror ("infinity-tee");
      return EXIT_NOT_RUN;
    }
  if (pid == 0)
    {
      dup2 (out[1], STDOUT_FILENO);
      dup2 (err[1], STDERR_FILENO);
      closefrom (STDERR_FILENO + 1);
      _exit (become (words));
    }
  close (out[1]);
  close (err[1]);
  signal (SIGPIPE, SIG_IGN);
  /* The originals stay open: their end would be taken for the program's. */
  Stream streams[N_STREAMS] = { { out[0], dup (STDOUT_FILENO) }, { err[0], dup (STDERR_FILENO) } };
  copy (streams, open (log_path, O_WRONLY | O_NONBLOCK));
  if (waitpid (pid, &status, 0) != pid)
    return EXIT_NOT_RUN;
  return WIFEXITED (status) ? WEXITSTATUS (status) : 128 + WTERMSIG (status);
}

int
main (int argc, char **argv)
{
  if (argc < 3)
    {
      fprintf (stderr, "usage: infinity-tee LOG PROGRAM [ARGUMENT…]\n");
      return EXIT_NOT_RUN;
    }
  if (argc > 3 && strcmp (argv[1], "--alone") == 0)
    return run_alone (argv[2], argv + 3);
  begin_copying (argv[1]);

  const char *place = getenv ("INFINITY_STDIN");
  if (place && is_first_rank () && begin_fetching_input (place) != 0)
    {
      perror ("infinity-tee: cannot open standard input");
      return EXIT_NOT_RUN;
    }
  unsetenv ("INFINITY_STDIN");
  return run_rank (argv + 2);
}
