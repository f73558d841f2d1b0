#include "grid/mpi/step/inf-step-launcher.h"

#include "grid/mpi/step/inf-step-client.h"
#include "grid/mpi/step/inf-step-frame.h"
#include "grid/mpi/step/inf-step-hosts.h"
#include "grid/mpi/step/inf-step-server.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* Supervises an MPI launcher, which may hang after its ranks have exited, or exit with status 0
 * without having started any. The ranks' own records in INF_STEP_RANKS_FILE decide. */

#define RUN_COUNTER_FILE INF_STEP_DIR "/runs"
/* Launchers that share a session directory race to create and remove it. Reusing directories after
 * this many runs bounds their memory. */
#define N_RUN_DIRS 4096
/* Shorter runs are not watched, so they cause no traffic. */
#define WATCH_DELAY_S 2
/* How long a launcher may be idle after its last rank. It takes 2 s to end a failed run. */
#define HANG_TIMEOUT_MS 5000
#define SAMPLE_MS 100
/* A launcher that writes less than this during the timeout is not relaying output. */
#define IDLE_BYTES 256
#define EXIT_NOT_FOUND 127

/* @exit_status: the lowest that is not 0, because ranks that a launcher kills have high ones */
typedef struct
{
  unsigned n_started;
  unsigned n_exited;
  unsigned n_expected;
  unsigned exit_status;
} Ranks;

static InfStepHosts hosts;

static void
add_ranks (Ranks *sum, const Ranks *more)
{
  sum->n_started += more->n_started;
  sum->n_exited += more->n_exited;
  if (more->n_expected > sum->n_expected)
    sum->n_expected = more->n_expected;
  if (more->exit_status > 0 && (sum->exit_status == 0 || more->exit_status < sum->exit_status))
    sum->exit_status = more->exit_status & 0xff;
}

/* Adds this host's ranks to @sum. If @waits, first waits until none of them is running. */
static bool
read_local_ranks (unsigned number, bool waits, Ranks *sum)
{
  struct flock lock = { .l_type = F_WRLCK, .l_start = number, .l_len = 1 };
  FILE *file = fopen (INF_STEP_RANKS_FILE, "r+e");
  bool is_valid = file && (!waits || fcntl (fileno (file), F_OFD_SETLKW, &lock) == 0);

  for (InfStepRankRecord record; is_valid && fread (&record, sizeof record, 1, file) == 1;)
    if (record.run == number)
      add_ranks (sum, record.has_exited ? &(Ranks){ .n_exited = 1, .exit_status = record.value }
                                        : &(Ranks){ .n_started = 1, .n_expected = record.value });
  if (file)
    fclose (file);
  return is_valid;
}

/* The other end of read_remote_ranks(). */
int
inf_step_launcher_print_ranks (unsigned number, bool waits)
{
  Ranks ranks = { 0 };

  if (!read_local_ranks (number, waits, &ranks))
    return INF_STEP_EXIT_FAILED;
  printf ("%u %u %u %u\n", ranks.n_started, ranks.n_exited, ranks.n_expected, ranks.exit_status);
  return 0;
}

static bool
read_remote_ranks (const char *address, unsigned number, bool waits, Ranks *sum)
{
  char command[64], reply[64] = "";
  Ranks ranks;
  int fds[2];

  snprintf (command, sizeof command, INF_STEP_PATH " --%s-ranks %u", waits ? "await" : "count",
            number);
  if (pipe (fds) != 0)
    return false;
  pid_t pid = fork ();
  if (pid == 0)
    {
      int null = open ("/dev/null", O_RDWR);

      _exit (dup2 (null, STDIN_FILENO) < 0 || dup2 (fds[1], STDOUT_FILENO) < 0
             || dup2 (null, STDERR_FILENO) < 0
             || inf_step_client_run (address, (char *[]){ command, NULL }, false));
    }
  close (fds[1]);
  bool is_valid = read (fds[0], reply, sizeof reply - 1) > 0
                  && sscanf (reply, "%u %u %u %u", &ranks.n_started, &ranks.n_exited,
                             &ranks.n_expected, &ranks.exit_status)
                         == 4;
  close (fds[0]);
  if (pid > 0)
    waitpid (pid, NULL, 0);
  if (is_valid)
    add_ranks (sum, &ranks);
  return is_valid;
}

static bool
read_ranks (unsigned number, bool waits, Ranks *ranks)
{
  *ranks = (Ranks){ 0 };
  bool is_valid = inf_step_hosts_read (&hosts) && read_local_ranks (number, waits, ranks);

  for (unsigned i = 1; is_valid && i < hosts.n; i++)
    is_valid = read_remote_ranks (hosts.items[i].address, number, waits, ranks);
  return is_valid;
}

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

/* Returns the ranks' exit status once @launcher hangs. Unless it @waits for all ranks, one failed
 * rank counts as the end of all. */
static int
await_hang (unsigned number, pid_t launcher, bool waits)
{
  for (Ranks before, after;;)
    {
      bool is_known = read_ranks (number, waits, &before);
      bool lacks_status = before.n_exited < before.n_started;
      /* An ended rank that left no exit status was killed together with its wrapper. */
      int status = before.exit_status > 0  ? (int)before.exit_status
                   : waits && lacks_status ? 128 + SIGKILL
                                           : 0;

      if (!is_known || before.n_started == 0
          || (status == 0 && (!waits || lacks_status || before.n_started < before.n_expected)))
        sleep (WATCH_DELAY_S);
      else if (stays_idle (launcher) && read_ranks (number, waits, &after)
               && memcmp (&before, &after, sizeof after) == 0)
        return status;
    }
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
  _exit (await_hang (number, launcher, failures_fd < 0));
}

static int
check_status (unsigned number, int wait_status)
{
  int status = inf_step_exit_status (wait_status);
  Ranks ranks = { 0 };

  /* Hydra combines the statuses of all ranks, including those that it killed. */
  if (status != 0 && inf_step_uses_hydra () && read_ranks (number, false, &ranks)
      && ranks.exit_status > 0)
    return (int)ranks.exit_status;
  if (status != 0 || (read_local_ranks (number, false, &ranks) && ranks.n_started > 0)
      || (read_ranks (number, false, &ranks) && ranks.n_started > 0))
    return status;
  fprintf (stderr, "mpiexec exited without starting the program\n");
  return 1;
}

/* Numbers a new run, and sets the variables that tie launchers and ranks to it. */
bool
inf_step_run_begin (InfStepRun *run)
{
  int fd = open (RUN_COUNTER_FILE, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);

  if (fd < 0 || write (fd, "", 1) != 1)
    return false;
  run->number = (unsigned)lseek (fd, 0, SEEK_CUR) - 1;
  close (fd);
  snprintf (run->dir, sizeof run->dir, INF_STEP_SESSION_DIR "/%u", run->number % N_RUN_DIRS);
  inf_step_set_number (INF_STEP_RUN_VARIABLE, run->number);
  if (getenv ("OMPI_MCA_orte_tmpdir_base"))
    setenv ("OMPI_MCA_orte_tmpdir_base", run->dir, 1);
  prctl (PR_SET_NAME, INF_STEP_LAUNCHER_NAME);
  return mkdir (run->dir, 0700) == 0 || errno == EEXIST;
}

/**
 * inf_step_launcher_run:
 * @launcher: the path or name of mpiexec, which must start each rank through `infinity-tee`
 *
 * Runs @launcher, passes signals on to it, and kills all descendants of this process afterwards.
 *
 * Returns: the launcher's exit status, or that of the ranks if it hangs
 */
int
inf_step_launcher_run (const InfStepRun *run, const char *launcher, char **argv)
{
  static const int handled[] = { SIGCHLD, SIGHUP, SIGINT, SIGTERM, SIGUSR1, SIGUSR2 };
  sigset_t signals, original;
  pid_t watcher = 0, failure_watcher = 0;
  int status = -1, failures_fd = -1;

  /* Hydra can leave ranks waiting forever for one that has failed. */
  if (inf_step_uses_hydra () && (failures_fd = inf_step_listen (INF_STEP_SUPERVISOR_VARIABLE)) < 0)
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
      _exit (EXIT_NOT_FOUND);
    }
  while (status < 0)
    {
      int number = sigtimedwait (&signals, NULL, &(struct timespec){ .tv_sec = WATCH_DELAY_S });
      int wait_status;

      if (number < 0 && watcher <= 0)
        watcher = start_watcher (run->number, pid, -1);
      if (number < 0 && failure_watcher <= 0 && failures_fd >= 0)
        failure_watcher = start_watcher (run->number, pid, failures_fd);
      if (number > 0 && number != SIGCHLD)
        kill (pid, number);
      for (pid_t child; status < 0 && (child = waitpid (-1, &wait_status, WNOHANG)) > 0;)
        if (child == pid)
          status = check_status (run->number, wait_status);
        else if ((child == watcher || child == failure_watcher) && WIFEXITED (wait_status))
          {
            fprintf (stderr, "mpiexec did not exit after its ranks had %s, so Infinity ended it\n",
                     WEXITSTATUS (wait_status) ? "failed" : "finished");
            status = WEXITSTATUS (wait_status);
          }
    }
  inf_step_kill_descendants ();
  return status;
}
