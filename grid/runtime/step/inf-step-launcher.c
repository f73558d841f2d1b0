#include "grid/runtime/step/inf-step-launcher.h"

#include "common/inf-interrupt.h"
#include "grid/runtime/mpi/inf-step-protocol.h"
#include "grid/runtime/step/inf-step-env.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-file.h"
#include "grid/runtime/step/inf-step-hosts.h"
#include "grid/runtime/step/inf-step-processes.h"
#include "grid/runtime/step/inf-step-ranks.h"
#include "grid/runtime/step/inf-step-socket.h"

#include <arpa/inet.h>
#include <assert.h>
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

/* Has one byte for each launch that this host has begun. */
#define LAUNCH_COUNTER_FILE INF_STEP_DIR "/runs"
/* Launchers that share a session directory race to create and remove it. Reusing directories after
 * this many launches bounds their memory. */
#define N_LAUNCH_DIRS 4096
#define LAUNCHES_PER_HOST (1 << 22)
/* Shorter launches are not watched, so they cause no traffic. */
#define WATCH_DELAY_S 2
/* How long a launcher may be idle after its last rank. It takes 2 s to end a failed launch. */
#define HANG_TIMEOUT_MS 5000
#define SAMPLE_MS 100
/* A launcher that writes less than this during the timeout is not forwarding output. */
#define IDLE_BYTES 256
/* In place of an exit status, this means that the launch has not ended. */
#define STILL_RUNNING (-1)

typedef struct
{
  unsigned launch; /* its number */
  pid_t launcher;
  int failures_fd; /* the socket to which failed ranks connect, or -1 */
  /* These children exit if the launcher hangs. They are not positive until they have started. */
  pid_t end_watcher;     /* waits for the end of all ranks */
  pid_t failure_watcher; /* waits for the first failed rank */
  bool is_interrupted;   /* by Ctrl+C */
} Supervisor;

static unsigned long long
count_written_bytes (pid_t pid)
{
  unsigned long long n_bytes = 0;
  char path[32];

  snprintf (path, sizeof path, "/proc/%d/io", pid);
  FILE *file = fopen (path, "re");
  if (!file)
    return 0;
  if (fscanf (file, "rchar: %*u wchar: %llu", &n_bytes) != 1)
    n_bytes = 0;
  fclose (file);
  return n_bytes;
}

/* Watches the launcher for HANG_TIMEOUT_MS, and returns whether it was idle. It is not idle while
 * it writes output or waits for its reader. */
static bool
stays_idle (pid_t launcher)
{
  unsigned long long before_bytes = count_written_bytes (launcher);
  bool is_blocked = false;

  for (int i = 0; i < HANG_TIMEOUT_MS / SAMPLE_MS; i++)
    {
      struct pollfd outputs[] = { { .fd = STDOUT_FILENO, .events = POLLOUT },
                                  { .fd = STDERR_FILENO, .events = POLLOUT } };
      int n_writable = poll (outputs, 2, 0);

      if (n_writable != 2)
        is_blocked = true;
      usleep (SAMPLE_MS * 1000);
    }
  return !is_blocked && count_written_bytes (launcher) - before_bytes < IDLE_BYTES;
}

/* Returns whether the other ranks continue after one has failed, as under srun without -K. */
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

/* Returns the exit status that the ranks' records call for, or STILL_RUNNING. One failed rank ends
 * the launch, with the lowest status of a failed rank.
 * @waits_for_all: whether @ranks was read after waiting until no rank runs. Otherwise it can only
 *   show a failure */
static int
get_expected_status (const InfStepRanks *ranks, bool waits_for_all)
{
  if (ranks->lowest_status > 0)
    return (int)ranks->lowest_status;
  if (!waits_for_all)
    return STILL_RUNNING;
  /* No rank is running, so one that left no exit status was killed together with its wrapper. */
  if (ranks->n_exited < ranks->n_started)
    return INF_STEP_EXIT_SIGNAL_BASE + SIGKILL;
  return have_all_exited (ranks) ? EXIT_SUCCESS : STILL_RUNNING;
}

/* Returns the ranks' exit status once the launcher hangs: it should have exited, but it stays idle
 * and the ranks' records don't change. */
static int
await_hang (const Supervisor *self, bool waits_for_all)
{
  InfStepRanksQuery query = waits_for_all ? INF_STEP_RANKS_AWAIT : INF_STEP_RANKS_COUNT;

  for (;;)
    {
      InfStepRanks before;
      InfStepRanks after;
      int status = STILL_RUNNING;

      if (inf_step_ranks_read (self->launch, query, &before))
        status = get_expected_status (&before, waits_for_all);
      if (status == STILL_RUNNING)
        {
          sleep (WATCH_DELAY_S);
          continue;
        }
      if (!stays_idle (self->launcher) || !inf_step_ranks_read (self->launch, query, &after))
        continue;
      if (memcmp (&before, &after, sizeof after) != 0)
        continue;
      if (are_independent () && after.highest_status > 0)
        return inf_step_ranks_get_highest_status (&after);
      return status;
    }
}

/* Sends each waiting rank the byte that tells it to hide its failure from the launcher. */
static void
release_failed_ranks (int failures_fd)
{
  for (;;)
    {
      int fd = accept (failures_fd, NULL, NULL);

      if (fd < 0 && errno == ECONNABORTED)
        continue;
      if (fd < 0)
        return;
      send (fd, "", 1, MSG_NOSIGNAL);
      close (fd);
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
      bool may_be_finalizing = is_first && !inf_step_ranks_has_killed_rank (&ranks);

      if (ranks.uses_mpi && !may_be_finalizing)
        return;
      if (is_known && have_all_exited (&ranks))
        break;
      usleep (delay_us);
      if (delay_us < WATCH_DELAY_S * 1000000)
        delay_us += delay_us / 4;
    }
  release_failed_ranks (failures_fd);
}

/* Starts a process that exits with the ranks' status once the launcher hangs after all of them. */
static pid_t
start_end_watcher (const Supervisor *self)
{
  pid_t pid = fork ();

  if (pid != 0)
    return pid;
  prctl (PR_SET_PDEATHSIG, SIGKILL);
  _exit (await_hang (self, true));
}

/* Starts a process that exits with a failed rank's status once the launcher hangs after that. */
static pid_t
start_failure_watcher (const Supervisor *self)
{
  assert (self->failures_fd >= 0);
  pid_t pid = fork ();
  if (pid != 0)
    return pid;

  prctl (PR_SET_PDEATHSIG, SIGKILL);
  inf_step_wait_for (self->failures_fd, POLLIN, -1);
  if (are_independent ())
    hold_failures (self->launch, self->failures_fd);
  /* This resets the connections of the ranks that are waiting. */
  shutdown (self->failures_fd, SHUT_RDWR);
  _exit (await_hang (self, false));
}

static bool
is_in_script (void)
{
  return access (INF_STEP_SCRIPT_FILE, F_OK) == 0 || getenv (INF_STEP_WORKFLOW_VARIABLE);
}

/* Returns whether @status is that of a process that a signal has killed. Some of Open MPI's own
 * error codes look like that too, such as 134 for a missing program. */
static bool
is_like_signal (int status)
{
  return status > INF_STEP_EXIT_SIGNAL_BASE && status <= INF_STEP_EXIT_SIGNAL_BASE + SIGSYS;
}

/* Returns whether the launcher's @status means that it could not start the program. */
static bool
is_start_failure (const InfStepRanks *ranks, int status)
{
  bool have_all_started = ranks->n_started > 0 && ranks->n_started >= ranks->n_expected;
  bool is_from_rank = ranks->lowest_status == (unsigned)status;

  return is_like_signal (status) && !have_all_started && !is_from_rank;
}

/* Returns whether a rank has failed in a launch whose other ranks continue after that. */
static bool
has_independent_failure (const Supervisor *self)
{
  if (!are_independent ())
    return false;
  return inf_step_wait_for (self->failures_fd, POLLIN, 0) == 1;
}

/* Returns the exit status of a launch whose launcher has failed with @status. The ranks' records
 * correct it in three cases. */
static int
check_failure (const Supervisor *self, int status)
{
  bool has_failed_rank = has_independent_failure (self);
  bool may_be_wrong = has_failed_rank || inf_step_uses_hydra () || is_like_signal (status);
  InfStepRanks ranks;

  /* If a host is lost, reading the records blocks until the job is stopped. A script needs that
   * even for a correct status, because it would take the loss for a failure of its program. */
  if (!may_be_wrong && !is_in_script ())
    return status;
  if (!inf_step_ranks_read (self->launch, INF_STEP_RANKS_COUNT, &ranks))
    return status;

  /* 1. Independent ranks end with the highest of their statuses, as under srun. */
  if (has_failed_rank && ranks.highest_status > 0)
    return inf_step_ranks_get_highest_status (&ranks);

  /* 2. Hydra combines the statuses of all ranks, including those that it killed. */
  if (inf_step_uses_hydra () && ranks.lowest_status > 0)
    return (int)ranks.lowest_status;

  /* 3. The launcher's own error code must not be mistaken for a crash of the program. */
  if (is_start_failure (&ranks, status))
    {
      fprintf (stderr, "mpiexec could not start the program\n");
      return EXIT_FAILURE;
    }
  return status;
}

/* Returns the exit status of a launch whose launcher has reported success. */
static int
check_success (const Supervisor *self)
{
  InfStepRanks ranks;

  if (!inf_step_ranks_read (self->launch, INF_STEP_RANKS_COUNT, &ranks))
    {
      fprintf (stderr, "mpiexec exited, but a host did not confirm that its ranks had finished\n");
      return EXIT_FAILURE;
    }
  if (ranks.n_started == 0)
    {
      fprintf (stderr, "mpiexec exited without starting the program\n");
      return EXIT_FAILURE;
    }
  if (!have_all_exited (&ranks))
    {
      fprintf (stderr, "mpiexec exited before all ranks had finished\n");
      return EXIT_FAILURE;
    }
  /* Independent ranks hide their failures from the launcher. */
  return are_independent () ? inf_step_ranks_get_highest_status (&ranks) : EXIT_SUCCESS;
}

/* Counts a launch by appending a byte to the file. That is atomic, so the number of earlier
 * launches is unique without a lock. */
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
  /* In a workflow, any host can begin launches, so each has its own range of numbers. */
  unsigned own_address = ntohl (inet_addr (inf_step_hosts_get_first_address ()));
  unsigned host_index = own_address - ntohl (inet_addr (INF_STEP_FIRST_HOST_ADDRESS));
  unsigned first_number = host_index * LAUNCHES_PER_HOST;
  unsigned n_earlier;

  if (!count_launch (LAUNCH_COUNTER_FILE, &n_earlier))
    return false;
  launch->number = first_number + n_earlier;

  /* Each step of a workflow counts its own launches. */
  if (!getenv (INF_STEP_DIR_VARIABLE))
    launch->step_id = n_earlier;
  else if (!count_launch (inf_step_get_path ("runs"), &launch->step_id))
    return false;

  snprintf (launch->dir, sizeof launch->dir, INF_STEP_SESSION_DIR "/%u",
            first_number + n_earlier % N_LAUNCH_DIRS);
  inf_step_set_number (INF_STEP_LAUNCH_VARIABLE, launch->number);
  if (getenv ("OMPI_MCA_orte_tmpdir_base"))
    setenv ("OMPI_MCA_orte_tmpdir_base", launch->dir, 1);
  prctl (PR_SET_NAME, INF_STEP_LAUNCHER_NAME);
  if (mkdir (launch->dir, 0700) != 0 && errno != EEXIST)
    return false;
  return true;
}

/* Returns the exit status of the launch if a child's exit has decided it, otherwise
 * STILL_RUNNING. */
static int
reap_children (const Supervisor *self)
{
  int wait_status;
  pid_t child;

  while ((child = waitpid (-1, &wait_status, WNOHANG)) > 0)
    {
      bool is_watcher = child == self->end_watcher || child == self->failure_watcher;
      int status = inf_step_exit_status (wait_status);

      if (child == self->launcher && status == 0)
        return check_success (self);
      if (child == self->launcher)
        return check_failure (self, status);
      if (is_watcher && WIFEXITED (wait_status))
        {
          fprintf (stderr, "mpiexec did not exit after its ranks had %s, so Infinity ended it\n",
                   status != 0 ? "failed" : "finished");
          return status;
        }
    }
  return STILL_RUNNING;
}

/* Passes the blocked @signals on to the launcher. Returns the exit status of the launch. */
static int
supervise (Supervisor *self, const sigset_t *signals)
{
  const struct timespec watch_delay = { .tv_sec = WATCH_DELAY_S };
  int status = STILL_RUNNING;

  assert (self->launcher > 0);
  while (status == STILL_RUNNING)
    {
      if (self->failure_watcher <= 0 && self->failures_fd >= 0)
        self->failure_watcher = start_failure_watcher (self);

      int number = sigtimedwait (signals, NULL, &watch_delay);
      if (number < 0 && self->end_watcher <= 0)
        self->end_watcher = start_end_watcher (self);
      if (number > 0 && number != SIGCHLD)
        kill (self->launcher, number);
      if (number == SIGINT)
        self->is_interrupted = true;
      status = reap_children (self);
    }
  return status;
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
  Supervisor self = { .launch = launch->number, .failures_fd = -1 };
  sigset_t signals;
  sigset_t original_mask;

  /* Hydra can leave ranks waiting forever for one that has failed. */
  if (inf_step_uses_hydra () || are_independent ())
    {
      self.failures_fd = inf_step_listen (INF_STEP_SUPERVISOR_VARIABLE);
      if (self.failures_fd < 0)
        return inf_step_fail ("cannot prepare the launch");
    }

  sigemptyset (&signals);
  for (size_t i = 0; i < sizeof handled / sizeof *handled; i++)
    sigaddset (&signals, handled[i]);
  signal (SIGCHLD, SIG_DFL);
  sigprocmask (SIG_BLOCK, &signals, &original_mask);
  prctl (PR_SET_CHILD_SUBREAPER, 1);

  self.launcher = fork ();
  if (self.launcher < 0)
    return inf_step_fail ("cannot run '%s'", launcher);
  if (self.launcher == 0)
    {
      prctl (PR_SET_PDEATHSIG, SIGTERM);
      sigprocmask (SIG_SETMASK, &original_mask, NULL);
      execvp (launcher, argv);
      inf_step_fail ("cannot run '%s'", launcher);
      _exit (INF_STEP_EXIT_NOT_FOUND);
    }

  int status = supervise (&self, &signals);
  inf_step_kill_descendants ();
  /* Open MPI exits with an ordinary failure after Ctrl+C. Other signals may be a stop notice, after
   * which a script needs the program's own status. */
  if (self.is_interrupted && status != 0)
    inf_interrupt_note (SIGINT);
  return status;
}
