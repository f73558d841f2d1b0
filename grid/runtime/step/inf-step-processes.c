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
  pid_t pid, parent;
  char name[16];
  unsigned long long blocked, caught; /* signal masks */
} Process;

static pid_t terminated[MAX_PROCESSES];
static unsigned n_terminated;

/* Searches a file of a process for the first @size_bytes of @text, which span no @separator. */
bool
inf_step_proc_has (pid_t pid, const char *name, char separator, const char *text, size_t size_bytes)
{
  char path[300], *item = NULL;
  size_t allocated_bytes = 0;
  bool is_found = false;

  snprintf (path, sizeof path, "/proc/%d/%s", pid, name);
  FILE *file = fopen (path, "re");
  for (ssize_t n;
       file && !is_found && (n = getdelim (&item, &allocated_bytes, separator, file)) > 0;)
    is_found = memmem (item, (size_t)n, text, size_bytes) != NULL;
  if (file)
    fclose (file);
  free (item);
  return is_found;
}

static Process
read_process (pid_t pid)
{
  Process process = { pid };
  char path[32], line[256];

  snprintf (path, sizeof path, "/proc/%d/status", pid);
  FILE *status = fopen (path, "re");
  while (status && fgets (line, sizeof line, status)
         && sscanf (line, "SigCgt: %llx", &process.caught) != 1)
    {
      sscanf (line, "Name: %15s", process.name);
      sscanf (line, "PPid: %d", &process.parent);
      sscanf (line, "SigBlk: %llx", &process.blocked);
    }
  if (status)
    fclose (status);
  return process;
}

/* Skips this process, and closes @proc at its end. */
static bool
read_next (DIR *proc, Process *process)
{
  for (struct dirent *entry; proc && (entry = readdir (proc));)
    if (atoi (entry->d_name) > 0 && atoi (entry->d_name) != getpid ())
      {
        *process = read_process (atoi (entry->d_name));
        return true;
      }
  if (proc)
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
  bool is_found = false;
  Process process;

  for (DIR *proc = opendir ("/proc"); read_next (proc, &process);)
    if (process.parent == parent && process.pid != spared)
      {
        kill (process.pid, SIGKILL);
        is_found = true;
      }
  return is_found;
}

/* Ranks have their own process groups. This process must be their subreaper, so each round finds
 * the orphans of the previous one. */
void
inf_step_kill_descendants (void)
{
  while (waitpid (-1, NULL, WNOHANG) >= 0 && inf_step_kill_children (getpid (), 0))
    wait (NULL);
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

/* @needs_wrapper: whether a wrapper must be above @process, with no launcher in between */
static bool
is_below (Process process, pid_t root, bool needs_wrapper)
{
  for (int i = 0; i < MAX_PROCESSES && process.parent > 0; i++)
    {
      if (needs_wrapper && strcmp (process.name, INF_STEP_LAUNCHER_NAME) == 0)
        return false;
      process = read_process (process.parent);
      needs_wrapper &= strcmp (process.name, INF_STEP_WRAPPER_NAME) != 0;
      if (process.pid == root)
        return !needs_wrapper;
    }
  return false;
}

/* The masks don't show the signals for which a process is waiting in sigwait(). */
static bool
handles_sigterm (const Process *process)
{
  return inf_step_proc_has (process->pid, "wchan", '\n', "sigtimedwait", strlen ("sigtimedwait"))
         || ((process->blocked | process->caught) >> (SIGTERM - 1) & 1);
}

/* Returns whether a descendant handles SIGTERM, or has started ranks that may. */
bool
inf_step_may_be_saving (void)
{
  bool is_found = false;
  Process process;

  for (DIR *proc = opendir ("/proc"); read_next (proc, &process);)
    is_found |= (handles_sigterm (&process) || strcmp (process.name, "srun") == 0
                 || strcmp (process.name, INF_STEP_LAUNCHER_NAME) == 0)
                && is_below (process, getpid (), false);
  return is_found;
}

/* Starts the grace period of one array rank, as the sandbox does for a whole job: only the programs
 * that handle SIGTERM get it. */
void
inf_step_terminate_descendants (pid_t root)
{
  Process process;

  n_terminated = 0;
  for (DIR *proc = opendir ("/proc"); read_next (proc, &process);)
    if (strcmp (process.name, INF_STEP_WRAPPER_NAME) == 0 && is_below (process, root, false))
      kill (process.pid, SIGURG);
    else if (n_terminated < MAX_PROCESSES && handles_sigterm (&process)
             && is_below (process, root, true))
      terminated[n_terminated++] = process.pid;
  for (unsigned i = 0; i < n_terminated; i++)
    kill (terminated[i], SIGTERM);
}

/* Returns whether a process that got that SIGTERM still exists. */
bool
inf_step_is_terminating (void)
{
  while (n_terminated > 0 && kill (terminated[n_terminated - 1], 0) != 0)
    n_terminated--;
  return n_terminated > 0;
}

static bool
is_in_this_step (pid_t pid)
{
  char own[128];

  snprintf (own, sizeof own, INF_STEP_DIR_VARIABLE "=%s", getenv (INF_STEP_DIR_VARIABLE) ?: "");
  return inf_step_proc_has (pid, "environ", '\0', own, strlen (own) + 1);
}

/* Signals the programs whose nearest wrapper is @wrapper, but no launchers. With 0, these are the
 * ranks that the current step of a workflow has on this host. */
void
inf_step_signal_programs (int number, pid_t wrapper, pid_t spared)
{
  pid_t found[MAX_PROCESSES];
  unsigned n = 0;
  Process process;

  for (DIR *proc = opendir ("/proc"); read_next (proc, &process);)
    {
      Process above = process;

      while (above.parent > 0 && strcmp (above.name, INF_STEP_WRAPPER_NAME) != 0
             && strcmp (above.name, INF_STEP_LAUNCHER_NAME) != 0)
        above = read_process (above.parent);
      if (n < MAX_PROCESSES && process.pid != spared && process.pid != above.pid
          && strcmp (above.name, INF_STEP_WRAPPER_NAME) == 0
          && (wrapper ? above.pid == wrapper : is_in_this_step (above.pid)))
        found[n++] = process.pid;
    }
  for (unsigned i = 0; i < n; i++)
    kill (found[i], number);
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
  bool has_begun = false;

  for (struct signalfd_siginfo info; read (fd, &info, sizeof info) > 0;)
    has_begun |= info.ssi_signo == SIGURG;
  return has_begun;
}
