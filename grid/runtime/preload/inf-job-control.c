/* A host without a cgroup freezer resumes a job with SIGCONT. Open MPI's launcher and daemons would
 * forward that signal and report it in the job's output, and their only setting for it also stops
 * them from forwarding SIGUSR1. A blocked SIGCONT still resumes a process, so they get it blocked.
 * They unblock all signals in the ranks. */

#undef _FORTIFY_SOURCE /* which would need newer functions of the C library */

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdbool.h>
#include <string.h>
#include <unistd.h>

static bool
is_open_mpi_runtime (void)
{
  /* mpiexec, mpirun and prterun are links to these, or run them. */
  static const char *const names[] = { "/orterun", "/orted", "/prte", "/prterun", "/prted" };
  char path[PATH_MAX];
  ssize_t length = readlink ("/proc/self/exe", path, sizeof path - 1);

  if (length <= 0)
    return false;
  path[length] = '\0';

  const char *name = strrchr (path, '/');
  for (size_t i = 0; name && i < sizeof names / sizeof *names; i++)
    if (strcmp (name, names[i]) == 0)
      return true;
  return false;
}

static __attribute__ ((constructor)) void
hide_job_control (void)
{
  int saved_errno = errno;
  sigset_t signals;

  if (is_open_mpi_runtime ())
    {
      sigemptyset (&signals);
      sigaddset (&signals, SIGCONT);
      /* A forwarded SIGTSTP would stop the ranks for good. */
      sigaddset (&signals, SIGTSTP);
      sigprocmask (SIG_BLOCK, &signals, NULL);
    }
  errno = saved_errno;
}
