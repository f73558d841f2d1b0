#include "grid/runtime/step/inf-step-launcher.h"

#include "common/inf-interrupt.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-hosts.h"
#include "grid/runtime/step/inf-step-processes.h"
#include "grid/runtime/step/inf-step-ranks.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* Supervises an MPI launcher, which may hang after its ranks have exited, or exit with status 0
 * before they have. The ranks' own records in INF_STEP_RANKS_FILE decide. */

#define RUN_COUNTER_FILE INF_STEP_DIR "/runs"
/* Launchers that share a session directory race to create and remove it. Reusing directories after
 * this many runs bounds their memory. */
#define N_LAUNCH_DIRS 4096
#define RUNS_PER_HOST (1 << 22)
/* Shorter runs are not watched, so they cause no traffic. */
#define WATCH_DELAY_S 2
/* How long a launcher may be idle after its last rank. It takes 2 s to end a failed launch. */
#define HANG_TIMEOUT_MS 5000
#define SAMPLE_MS 100
/* A launcher that writes less than this during the timeout is not forwarding output. */
#define IDLE_BYTES 256

static unsigned long long
count_written_bytes (pid_t pid)
{
  unsigned long long n_bytes = 0;
  char path[32];

  snprintf (path, sizeof path, "/proc/%d/io", pid);
  FILE *file = fopen (path, "re");
  if (file && fscanf (file, "rchar: %*u wchar: %llu", &n_bytes) != 1)
    n_bytes = 0;
  if (file)
    fclose (file);
  return n_bytes;
}

/* Waits for the timeout. A launcher is not idle while it writes output or waits for its reader. */
static bool
stays_idle (pid_t launcher)
{
  unsigned long long before_bytes = count_written_bytes (launcher);
  bool is_blocked = false;

  for (int i = 0; i < HANG_TIMEOUT_MS / SAMPLE_MS; i++)
    {
      struct pollfd outputs[] = { { STDOUT_FILENO, POLLOUT }, { STDERR_FILENO, POLLOUT } };

      is_blocked |= poll (outputs, 2, 0) != 2;
      usleep (SAMPLE_MS * 1000);
    }
  return !is_blocked && count_written_bytes (launcher) - before_bytes < IDLE_BYTES;
}

static bool
are_independent (void)
{
  return getenv (INF_STEP_INDEPENDENT_VARIABLE) != NULL;
}

static bool
have_all_exited (const InfStepRanks *ranks)
{
  return ranks->n_started > 0 && ranks->n_exited >= ranks->n_started
         && ranks->n_started >= ranks->n_expected;
}

/* Returns the ranks' exit status once @launcher hangs. Unless it @waits for all ranks, one failed
 * rank counts as the end of all. */
static int
await_hang (unsigned number, pid_t launcher, bool waits)
{
  InfStepRanksQuery query = waits ? INF_STEP_RANKS_AWAIT : INF_STEP_RANKS_COUNT;

  for (InfStepRanks before, after;;)
    {
      bool is_known = inf_step_ranks_read (number, query, &before);
      /* An ended rank that left no exit status was killed together with its wrapper. */
      int status = before.lowest_status > 0                      ? (int)before.lowest_status
                   : waits && before.n_exited < before.n_started ? 128 + SIGKILL
                                                                 : 0;

      if (!is_known || (status == 0 && !(waits && have_all_exited (&before))))
        sleep (WATCH_DELAY_S);
      else if (stays_idle (launcher) && inf_step_ranks_read (number, query, &after)
               && memcmp (&before, &after, sizeof after) == 0)
        return are_independent () && after.highest_status > 0 ? (int)(after.highest_status & 0xff)
                                                              : status;
    }
}

/* Keeps the failed ranks that have connected to @failures_fd waiting, because the launcher would
 * kill the others. Returns as soon as a rank uses MPI, which may then wait for a failed one. */
static void
hold_failures (unsigned number, int failures_fd)
{
  useconds_t delay_us = SAMPLE_MS * 1000;

  for (bool is_first = true;; is_first = false)
    {
      InfStepRanks ranks;
      bool is_known = inf_step_ranks_read (number, INF_STEP_RANKS_INSPECT, &ranks);

      /* After an ordinary exit, the other ranks may be about to leave MPI_Finalize(). */
      if (ranks.uses_mpi && (!is_first || ranks.highest_status > INF_STEP_SIGNALED))
        return;
      if (is_known && have_all_exited (&ranks))
        break;
      usleep (delay_us);
      if (delay_us < WATCH_DELAY_S * 1000000)
        delay_us += delay_us / 4;
    }
  for (int fd; (fd = accept (failures_fd, NULL, NULL)) >= 0 || errno == ECONNABORTED; close (fd))
    send (fd, "", 1, MSG_NOSIGNAL);
}

/* Starts a process that exits with the ranks' status once @launcher hangs.
 *
 * @failures_fd: a socket on which to wait for the report of a failed rank; -1 to wait for all */
static pid_t
start_watcher (unsigned number, pid_t launcher, int failures_fd)
{
  pid_t pid = fork ();

  if (pid != 0)
    return pid;
  prctl (PR_SET_PDEATHSIG, SIGKILL);
  if (failures_fd >= 0)
    poll (&(struct pollfd){ .fd = failures_fd, .events = POLLIN }, 1, -1);
  if (failures_fd >= 0 && are_independent ())
    hold_failures (number, failures_fd);
  /* This resets the connections of the ranks that are waiting. */
  shutdown (failures_fd, SHUT_RDWR);
  _exit (await_hang (number, launcher, failures_fd < 0));
}

/* @status: the launcher's, which is not 0
 * @failures_fd: the socket for reports of failed ranks, or -1 */
static int
check_failure (unsigned number, int status, int failures_fd)
{
  /* Some of Open MPI's own error codes look like signals, such as 134 for a missing program. */
  bool is_like_signal = status > 128 && status <= 128 + SIGSYS;
  bool has_failed_rank
      = are_independent () && poll (&(struct pollfd){ failures_fd, POLLIN }, 1, 0) == 1;
  InfStepRanks ranks;

  /* Reading waits for a lost host until the job is stopped. A script needs that, because it would
   * take the loss for a failure of its program. */
  if (!(is_like_signal || has_failed_rank || inf_step_uses_hydra ()
        || access (INF_STEP_SCRIPT_FILE, F_OK) == 0 || getenv (INF_STEP_WORKFLOW_VARIABLE))
      || !inf_step_ranks_read (number, INF_STEP_RANKS_COUNT, &ranks))
    return status;
  if (has_failed_rank && ranks.highest_status > 0)
    return (int)(ranks.highest_status & 0xff);
  /* Hydra combines the statuses of all ranks, including those that it killed. */
  if (inf_step_uses_hydra () && ranks.lowest_status > 0)
    return (int)ranks.lowest_status;
  if (!is_like_signal || (ranks.n_started > 0 && ranks.n_started >= ranks.n_expected)
      || ranks.lowest_status == (unsigned)status)
    return status;
  fprintf (stderr, "mpiexec could not start the program\n");
  return 1;
}

static int
check_success (unsigned number)
{
  InfStepRanks ranks;

  if (!inf_step_ranks_read (number, INF_STEP_RANKS_COUNT, &ranks))
    fprintf (stderr, "mpiexec exited, but a host did not confirm that its ranks had finished\n");
  else if (ranks.n_started == 0)
    fprintf (stderr, "mpiexec exited without starting the program\n");
  else if (!have_all_exited (&ranks))
    fprintf (stderr, "mpiexec exited before all ranks had finished\n");
  else
    return are_independent () ? (int)(ranks.highest_status & 0xff) : 0;
  return 1;
}

static bool
count_launch (const char *path, unsigned *ret_n_earlier)
{
  int fd = open (path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);

  if (fd < 0 || write (fd, "", 1) != 1)
    return false;
  *ret_n_earlier = (unsigned)lseek (fd, 0, SEEK_CUR) - 1;
  return close (fd) == 0;
}

/* Numbers a new launch, and sets the variables that tie launchers and ranks to it. */
bool
inf_step_launch_begin (InfStepLaunch *launch)
{
  /* In a workflow, any host can start runs, so each has its own range of numbers. */
  unsigned first = (ntohl (inet_addr (inf_step_hosts_get_first_address ()))
                    - ntohl (inet_addr (INF_STEP_FIRST_HOST_ADDRESS)))
                   * RUNS_PER_HOST;
  unsigned count;

  if (!count_launch (RUN_COUNTER_FILE, &count))
    return false;
  launch->number = first + count;
  launch->step_id = count;
  if (getenv (INF_STEP_DIR_VARIABLE)
      && !count_launch (inf_step_get_path ("runs"), &launch->step_id))
    return false;
  snprintf (launch->dir, sizeof launch->dir, INF_STEP_SESSION_DIR "/%u",
            first + count % N_LAUNCH_DIRS);
  inf_step_set_number (INF_STEP_LAUNCH_VARIABLE, launch->number);
  if (getenv ("OMPI_MCA_orte_tmpdir_base"))
    setenv ("OMPI_MCA_orte_tmpdir_base", launch->dir, 1);
  prctl (PR_SET_NAME, INF_STEP_LAUNCHER_NAME);
  return mkdir (launch->dir, 0700) == 0 || errno == EEXIST;
}

/**
 * inf_step_launcher_run:
 * @launcher: the path or name of mpiexec, which must start each rank through `infinity-tee`
 *
 * Runs @launcher, passes signals on to it, and kills all descendants of this process afterwards.
 *
 * Returns: the launcher's exit status, unless the ranks' records contradict it or it hangs
 */
int
inf_step_launcher_run (const InfStepLaunch *launch, const char *launcher, char **argv)
{
  static const int handled[] = { SIGCHLD, SIGHUP, SIGINT, SIGTERM, SIGUSR1, SIGUSR2 };
  sigset_t signals, original;
  pid_t watcher = 0, failure_watcher = 0;
  int status = -1, failures_fd = -1;
  bool is_interrupted = false;

  /* Hydra can leave ranks waiting forever for one that has failed. */
  if ((inf_step_uses_hydra () || are_independent ())
      && (failures_fd = inf_step_listen (INF_STEP_SUPERVISOR_VARIABLE)) < 0)
    return inf_step_fail ("cannot prepare the launch");
  sigemptyset (&signals);
  for (size_t i = 0; i < sizeof handled / sizeof *handled; i++)
    sigaddset (&signals, handled[i]);
  signal (SIGCHLD, SIG_DFL);
  sigprocmask (SIG_BLOCK, &signals, &original);
  prctl (PR_SET_CHILD_SUBREAPER, 1);
  pid_t pid = fork ();
  if (pid < 0)
    return inf_step_fail ("cannot run '%s'", launcher);
  if (pid == 0)
    {
      prctl (PR_SET_PDEATHSIG, SIGTERM);
      sigprocmask (SIG_SETMASK, &original, NULL);
      execvp (launcher, argv);
      inf_step_fail ("cannot run '%s'", launcher);
      _exit (INF_STEP_EXIT_NOT_FOUND);
    }
  while (status < 0)
    {
      if (failure_watcher <= 0 && failures_fd >= 0)
        failure_watcher = start_watcher (launch->number, pid, failures_fd);
      int number = sigtimedwait (&signals, NULL, &(struct timespec){ .tv_sec = WATCH_DELAY_S });
      int wait_status;

      if (number < 0 && watcher <= 0)
        watcher = start_watcher (launch->number, pid, -1);
      if (number > 0 && number != SIGCHLD)
        kill (pid, number);
      if (number == SIGINT)
        is_interrupted = true;
      for (pid_t child; status < 0 && (child = waitpid (-1, &wait_status, WNOHANG)) > 0;)
        if (child == pid)
          status = wait_status == 0
                       ? check_success (launch->number)
                       : check_failure (launch->number, inf_step_exit_status (wait_status),
                                        failures_fd);
        else if ((child == watcher || child == failure_watcher) && WIFEXITED (wait_status))
          {
            fprintf (stderr, "mpiexec did not exit after its ranks had %s, so Infinity ended it\n",
                     WEXITSTATUS (wait_status) ? "failed" : "finished");
            status = WEXITSTATUS (wait_status);
          }
    }
  inf_step_kill_descendants ();
  /* Open MPI exits with an ordinary failure after Ctrl+C. Other signals may be a stop notice, after
   * which a script needs the program's own status. */
  if (is_interrupted && status != 0)
    inf_interrupt_note (SIGINT);
  return status;
}
