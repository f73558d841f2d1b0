#include "grid/runtime/tee/inf-tee-input.h"

#include "grid/runtime/step/inf-step-file.h"
#include "grid/runtime/step/inf-step-processes.h"
#include "grid/runtime/step/inf-step-socket.h"
#include "grid/runtime/tee/inf-tee-rank.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <unistd.h>

/* Fetches a rank's standard input from the submitter, or from inf-step-input.c. */

#define PART_SIZE_BYTES 65536

static pid_t fetcher_pid; /* 0 if there is none */

/* Returns false if the connection failed before the program stopped reading. */
static bool
fetch (const char *place, int to_fd)
{
  static char data[PART_SIZE_BYTES];
  int from_fd = inf_step_connect_to_endpoint (place);

  if (from_fd < 0)
    return false;
  for (;;)
    {
      ssize_t n = read (from_fd, data, sizeof data);

      if (n < 0)
        return false;
      if (n == 0 || !inf_step_write_all (to_fd, data, (size_t)n))
        return true;
    }
}

/* If the connection fails, this kills the rank's process group, so that the program cannot mistake
 * partial input for all of it. */
static _Noreturn void
run_fetcher (const char *place, int pipe_fd, pid_t rank)
{
  prctl (PR_SET_PDEATHSIG, SIGKILL);
  inf_step_ignore_signals ();
  dup2 (pipe_fd, STDOUT_FILENO);
  closefrom (STDERR_FILENO + 1);
  /* The rank may have exited before prctl() took effect. */
  if (getppid () != rank)
    _exit (EXIT_SUCCESS);
  if (fetch (place, STDOUT_FILENO))
    _exit (EXIT_SUCCESS);
  perror ("infinity-tee: lost the connection for standard input");
  kill (0, SIGKILL);
  _exit (EXIT_FAILURE);
}

/* Replaces standard input with a pipe that a child process fills. */
static bool
start_fetcher (const char *place)
{
  pid_t rank = getpid ();
  int fds[2];

  setpgid (0, 0);
  if (pipe (fds) != 0)
    return false;
  pid_t pid = fork ();
  if (pid < 0)
    return false;
  if (pid == 0)
    run_fetcher (place, fds[1], rank);
  fetcher_pid = pid;
  dup2 (fds[0], STDIN_FILENO);
  close (fds[0]);
  close (fds[1]);
  return true;
}

static bool
is_first_rank (void)
{
  /* Processes from MPI_Comm_spawn() have a rank 0 too, which does not count. */
  bool is_spawned = getenv ("OMPI_PARENT_PORT") || getenv ("PMI_SPAWNED");

  return inf_tee_rank_get_number () == 0 && !is_spawned;
}

/* Starts to fetch standard input, if this rank has any. Returns false after printing an error. */
bool
inf_tee_input_open (void)
{
  const char *place = getenv ("INFINITY_STDIN_ALL");

  if (!place && is_first_rank ())
    place = getenv ("INFINITY_STDIN");
  if (place && !start_fetcher (place))
    {
      perror ("infinity-tee: cannot open standard input");
      return false;
    }
  unsetenv ("INFINITY_STDIN");
  unsetenv ("INFINITY_STDIN_ALL");
  return true;
}

void
inf_tee_input_stop (void)
{
  if (fetcher_pid > 0)
    kill (fetcher_pid, SIGKILL);
}
