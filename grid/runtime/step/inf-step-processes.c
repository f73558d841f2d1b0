#include "grid/runtime/step/inf-step-processes.h"

#include "grid/runtime/mpi/inf-step-protocol.h"

#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

/* Finds and stops processes on this host. */

/* The sandbox allows no more. */
#define MAX_PROCESSES 1024

typedef struct
{
  pid_t pid;
  pid_t parent; /* 0 if the process has exited, or is the first in the sandbox */
  char name[16];
  unsigned long long blocked; /* a mask with bit N - 1 for signal N */
  unsigned long long caught;  /* in the same format */
} Process;

/* The processes that got SIGTERM from inf_step_terminate_descendants(), and may still exist. */
static pid_t terminated[MAX_PROCESSES];
static unsigned n_terminated;

/* Returns whether the file /proc/@pid/@name contains the first @size_bytes of @text. The file is
 * read in pieces that end with @separator, so that can only be the last byte of @text. */
bool
inf_step_proc_has (pid_t pid, const char *name, char separator, const char *text, size_t size_bytes)
{
  char path[300];
  char *piece = NULL;
  size_t allocated_bytes = 0;
  bool is_found = false;

  snprintf (path, sizeof path, "/proc/%d/%s", pid, name);
  FILE *file = fopen (path, "re");
  if (!file)
    return false;
  while (!is_found)
    {
      ssize_t n = getdelim (&piece, &allocated_bytes, separator, file);

      if (n <= 0)
        break;
      is_found = memmem (piece, (size_t)n, text, size_bytes) != NULL;
    }
  fclose (file);
  free (piece);
  return is_found;
}

static Process
read_process (pid_t pid)
{
  Process process = { .pid = pid };
  char path[32];
  char line[256];

  snprintf (path, sizeof path, "/proc/%d/status", pid);
  FILE *status = fopen (path, "re");
  if (!status)
    return process;
  while (fgets (line, sizeof line, status))
    {
      sscanf (line, "Name: %15s", process.name);
      sscanf (line, "PPid: %d", &process.parent);
      sscanf (line, "SigBlk: %llx", &process.blocked);
      /* The later lines are of no interest. */
      if (sscanf (line, "SigCgt: %llx", &process.caught) == 1)
        break;
    }
  fclose (status);
  return process;
}

/* Returns whether @process runs a program for the job, as infinity-tee does. */
static bool
is_wrapper (const Process *process)
{
  return strcmp (process->name, INF_STEP_WRAPPER_NAME) == 0;
}

/* Returns whether @process is a step server, or the supervisor of mpiexec. */
static bool
is_launcher (const Process *process)
{
  return strcmp (process->name, INF_STEP_LAUNCHER_NAME) == 0;
}

/* Reads the next process other than this one. Closes @proc at its end. @proc may be NULL. */
static bool
read_next (DIR *proc, Process *process)
{
  struct dirent *entry;

  if (!proc)
    return false;
  while ((entry = readdir (proc)))
    {
      pid_t pid = atoi (entry->d_name);

      if (pid > 0 && pid != getpid ())
        {
          *process = read_process (pid);
          return true;
        }
    }
  closedir (proc);
  return false;
}

pid_t
inf_step_get_parent (pid_t pid)
{
  return read_process (pid).parent;
}

/* Returns whether @parent had any child other than @spared. */
bool
inf_step_kill_children (pid_t parent, pid_t spared)
{
  DIR *proc = opendir ("/proc");
  bool is_found = false;
  Process process;

  while (read_next (proc, &process))
    if (process.parent == parent && process.pid != spared)
      {
        kill (process.pid, SIGKILL);
        is_found = true;
      }
  return is_found;
}

/* Kills and reaps one generation after another, because ranks have their own process groups. This
 * process must be a subreaper, so that the orphans of one generation become its children. */
void
inf_step_kill_descendants (void)
{
  for (;;)
    {
      /* This is much faster than reading /proc, and usually there are none. */
      bool has_children = waitpid (-1, NULL, WNOHANG) >= 0;

      if (!has_children || !inf_step_kill_children (getpid (), 0))
        return;
      wait (NULL);
    }
}

/* Kills and reaps all descendants, which adds their CPU time to that of this process. A job's first
 * process calls this before it exits. The kernel would then kill them too, but discard their time,
 * and the step server has the time of all the steps that it has run. */
void
inf_step_collect_cpu_time (void)
{
  prctl (PR_SET_CHILD_SUBREAPER, 1);
  inf_step_kill_descendants ();
}

/* Returns whether @process is a descendant of @root.
 *
 * @needs_wrapper: whether a wrapper must also be above @process, with no launcher in between */
static bool
is_below (Process process, pid_t root, bool needs_wrapper)
{
  /* The limit ends a loop that reused process ids might form. */
  for (int i = 0; i < MAX_PROCESSES && process.parent > 0; i++)
    {
      if (needs_wrapper && is_launcher (&process))
        return false;
      process = read_process (process.parent);
      if (is_wrapper (&process))
        needs_wrapper = false;
      if (process.pid == root)
        return !needs_wrapper;
    }
  return false;
}

static bool
handles_sigterm (const Process *process)
{
  const unsigned long long sigterm_bit = 1ULL << (SIGTERM - 1);

  /* The masks don't show the signals for which a process is waiting in sigwait(). */
  if (inf_step_proc_has (process->pid, "wchan", '\n', "sigtimedwait", strlen ("sigtimedwait")))
    return true;
  return ((process->blocked | process->caught) & sigterm_bit) != 0;
}

/* Returns whether a descendant handles SIGTERM, or has started ranks that may. */
bool
inf_step_may_be_saving (void)
{
  DIR *proc = opendir ("/proc");
  bool is_found = false;
  Process process;

  while (read_next (proc, &process))
    {
      bool has_ranks = is_launcher (&process) || strcmp (process.name, "srun") == 0;
      bool may_save = has_ranks || handles_sigterm (&process);

      if (may_save && is_below (process, getpid (), false))
        is_found = true;
    }
  return is_found;
}

/* Starts the grace period of one array task, as the sandbox does for a whole job: the wrappers get
 * SIGURG, and then only the programs that handle SIGTERM get that. */
void
inf_step_terminate_descendants (pid_t root)
{
  DIR *proc = opendir ("/proc");
  Process process;

  n_terminated = 0;
  while (read_next (proc, &process))
    {
      if (is_wrapper (&process) && is_below (process, root, false))
        kill (process.pid, SIGURG);
      else if (handles_sigterm (&process) && is_below (process, root, true))
        {
          if (n_terminated < MAX_PROCESSES)
            terminated[n_terminated++] = process.pid;
        }
    }
  for (unsigned i = 0; i < n_terminated; i++)
    kill (terminated[i], SIGTERM);
}

/* Returns whether a process that got that SIGTERM still exists. */
bool
inf_step_is_terminating (void)
{
  while (n_terminated > 0)
    {
      bool exists = kill (terminated[n_terminated - 1], 0) == 0;

      if (exists)
        return true;
      n_terminated--;
    }
  return false;
}

/* Returns whether the variable @name has the same value in @pid as in this process. */
static bool
shares_variable (pid_t pid, const char *name)
{
  const char *value = getenv (name) ?: "";
  char entry[128];

  snprintf (entry, sizeof entry, "%s=%s", name, value);
  return inf_step_proc_has (pid, "environ", '\0', entry, strlen (entry) + 1);
}

/* Returns the nearest wrapper above @process. Returns 0 if there is none, if a launcher is nearer,
 * or if @process itself is one of these. */
static pid_t
find_wrapper (const Process *process)
{
  Process above = *process;

  while (above.parent > 0 && !is_wrapper (&above) && !is_launcher (&above))
    above = read_process (above.parent);
  if (above.pid == process->pid || !is_wrapper (&above))
    return 0;
  return above.pid;
}

/* If @wrapper is 0, this selects all wrappers that share @variable with this process. */
static void
signal_programs (int number, pid_t wrapper, const char *variable, pid_t spared)
{
  DIR *proc = opendir ("/proc");
  pid_t found[MAX_PROCESSES];
  unsigned n_found = 0;
  Process process;

  /* All are found first, because the signal could break the chain of their parents. */
  while (read_next (proc, &process))
    {
      pid_t nearest = find_wrapper (&process);

      if (nearest == 0 || process.pid == spared || n_found == MAX_PROCESSES)
        continue;
      bool is_wanted = wrapper > 0 ? nearest == wrapper : shares_variable (nearest, variable);
      if (is_wanted)
        found[n_found++] = process.pid;
    }
  for (unsigned i = 0; i < n_found; i++)
    kill (found[i], number);
}

/* Signals the programs whose nearest wrapper is @wrapper, but no launchers. With 0, these are the
 * ranks that the current step of a workflow has on this host. */
void
inf_step_signal_programs (int number, pid_t wrapper, pid_t spared)
{
  signal_programs (number, wrapper, INF_STEP_DIR_VARIABLE, spared);
}

/* Signals the ranks that the current launch has on this host. */
void
inf_step_signal_launch (int number)
{
  signal_programs (number, 0, INF_STEP_LAUNCH_VARIABLE, 0);
}

/* Makes a wrapper survive the signals to its process group, which are meant for its program. */
void
inf_step_ignore_signals (void)
{
  for (int number = 1; number < NSIG; number++)
    if (number != SIGURG && number != SIGCHLD)
      signal (number, SIG_IGN);
}

/* Makes this process a wrapper. Returns a descriptor for SIGCHLD and SIGURG, or -1. */
int
inf_step_watch_signals (void)
{
  sigset_t signals;

  sigemptyset (&signals);
  sigaddset (&signals, SIGCHLD);
  sigaddset (&signals, SIGURG);
  signal (SIGCHLD, SIG_DFL);
  sigprocmask (SIG_BLOCK, &signals, NULL);
  prctl (PR_SET_NAME, INF_STEP_WRAPPER_NAME);
  return signalfd (-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK);
}

/* Empties that descriptor. Returns whether the grace period has begun since the last call. */
bool
inf_step_read_signals (int fd)
{
  struct signalfd_siginfo info;
  bool has_begun = false;

  while (read (fd, &info, sizeof info) > 0)
    if (info.ssi_signo == SIGURG)
      has_begun = true;
  return has_begun;
}
