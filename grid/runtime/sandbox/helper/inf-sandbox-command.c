#include "grid/runtime/sandbox/helper/inf-sandbox-command.h"

#include "common/inf-error.h"
#include "grid/runtime/folder/inf-folder-fd.h"
#include "grid/runtime/folder/inf-folder-inputs.h"
#include "grid/runtime/sandbox/helper/inf-cgroup.h"
#include "grid/runtime/sandbox/helper/inf-namespaces.h"
#include "grid/runtime/sandbox/helper/inf-staging.h"
#include "grid/runtime/sandbox/inf-bubblewrap.h"
#include "grid/runtime/sandbox/inf-process-usage.h"
#include "grid/runtime/sandbox/inf-sandbox-config.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#define DEFAULT_PROCESSES 1024
#define MAX_FILES 4096
/* Queued signals and timers use kernel memory. */
#define MAX_PENDING_SIGNALS 8192
/* The exit status for a failure of Infinity itself. */
#define EXIT_SETUP_FAILED 125

static void
limit (int resource, guint64 value)
{
  struct rlimit bound;

  if (getrlimit (resource, &bound) < 0)
    return;
  if (bound.rlim_max == RLIM_INFINITY || bound.rlim_max > value)
    bound.rlim_max = value;
  bound.rlim_cur = bound.rlim_max;
  setrlimit (resource, &bound);
}

/* Sets the job's rlimits. Since Linux 5.14, RLIMIT_NPROC counts per user namespace, so it limits
 * only this job. No rlimit is set for memory: RLIMIT_DATA would make one allocation fail and the
 * program report an obscure error, whereas the host should end the whole job and give the real
 * reason. */
static void
apply_limits (const InfSandboxLimits *limits)
{
  limit (RLIMIT_CORE, 0);
  limit (RLIMIT_NPROC, limits->n_processes ? limits->n_processes : DEFAULT_PROCESSES);
  limit (RLIMIT_NOFILE, MAX_FILES);
  limit (RLIMIT_MSGQUEUE, 0);
  limit (RLIMIT_SIGPENDING, MAX_PENDING_SIGNALS);
  /* Allow any stack size, because Fortran puts automatic arrays on the stack. The used part of
   * the stack counts toward the memory limit. */
  limit (RLIMIT_STACK, RLIM_INFINITY);
}

/* Starts a process that sets the command's first process id, and exits before the command starts.
 * Returns its socket for bubblewrap, or -1. */
static int
start_pid_randomizer (void)
{
  int ends[2];
  pid_t pid = socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0 ? fork () : -1;

  if (pid != 0)
    return pid > 0 ? ends[0] : -1;
  close (ends[0]);
  if (fscanf (fdopen (ends[1], "r"), "{ \"child-pid\": %d%*[^}]", &pid) == 1)
    inf_namespaces_randomize_pids (pid);
  _exit (0);
}

static void
install_fds (const int fds[3], int seccomp_fd, int randomizer_fd)
{
  int all[] = { fds[0], fds[1], fds[2], seccomp_fd, randomizer_fd, randomizer_fd };

  /* Duplicate to high numbers first, so that dup2() does not overwrite a source. */
  for (guint i = 0; i < G_N_ELEMENTS (all); i++)
    all[i] = fcntl (all[i], F_DUPFD_CLOEXEC, 10);
  for (guint i = 0; i < G_N_ELEMENTS (all); i++)
    dup2 (all[i], (int)i);
}

static void G_GNUC_NORETURN
run_child (InfSandboxConfig *config, InfSandboxRoot *root, InfSocketGuard *guard, char **argv,
           const int fds[3], int seccomp_fd)
{
  char path[] = "PATH=/usr/local/bin:/usr/bin:/bin";
  char *env[] = { path, NULL };
  g_autoptr (GError) error = NULL;
  sigset_t none;

  prctl (PR_SET_PDEATHSIG, SIGKILL);
  sigemptyset (&none);
  sigprocmask (SIG_SETMASK, &none, NULL);
  signal (SIGPIPE, SIG_DFL);
  int randomizer_fd = start_pid_randomizer ();
  if (randomizer_fd < 0)
    inf_error_set_errno (&error, INF_ERROR_FAILED, "cannot start a process");
  else if (!inf_cgroup_take_job_priority (config))
    inf_error_set_errno (&error, INF_ERROR_FAILED, "cannot enter the job's control group");
  if (error || (root && !inf_sandbox_root_wait (root, &error))
      || (guard && !inf_socket_guard_enter (guard, &error)))
    {
      dprintf (fds[2], "infinity-sandbox: %s\n", error->message);
      _exit (EXIT_SETUP_FAILED);
    }
  install_fds (fds, seccomp_fd, randomizer_fd);
  /* Make the OOM killer choose the job before any of the owner's processes. */
  inf_proc_write ("/proc/self", "oom_score_adj", "1000");
  apply_limits (&config->limits);
  execvpe (argv[0], argv, env);
  dprintf (STDERR_FILENO, "infinity-sandbox: cannot run '%s': %s\n", argv[0], strerror (errno));
  _exit (127);
}

/* @root is NULL for the shared folder process, which has its own. */
static pid_t
start_bubblewrap (InfSandboxConfig *config, InfSandboxRoot *root, InfSocketGuard *guard,
                  char **argv, const int fds[3], GError **error)
{
  int seccomp_fd = open (INF_STAGING_SECCOMP, O_RDONLY | O_CLOEXEC);
  if (seccomp_fd < 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot open the seccomp filter");
      return -1;
    }
  pid_t pid = fork ();
  if (pid == 0)
    run_child (config, root, guard, argv, fds, seccomp_fd);
  if (pid < 0)
    inf_error_set_errno (error, INF_ERROR_FAILED, "cannot start a command");
  close (seccomp_fd);
  return pid;
}

static gboolean
check_request (const char *const *argv, const char *cwd, GError **error)
{
  if (argv[0] && *argv[0] && g_path_is_absolute (cwd))
    return TRUE;
  return inf_error_set (error, INF_ERROR_INVALID,
                        "a command needs a program name and an absolute working directory");
}

/**
 * inf_sandbox_command_start:
 * @guard: (nullable): makes the command's socket calls
 * @fds: (array fixed-size=3): stdin, stdout and stderr; all must be open
 * @error: #INF_ERROR_INVALID or #INF_ERROR_FAILED
 *
 * Returns: the pid of the bubblewrap process that runs the command, or -1 on failure
 */
pid_t
inf_sandbox_command_start (InfSandboxConfig *config, InfSandboxRoot *root, InfSocketGuard *guard,
                           const InfSandboxExec *request, const int fds[3], GError **error)
{
  if (!check_request (request->argv, request->cwd, error))
    return -1;
  g_auto (GStrv) argv = inf_bubblewrap_argv (config, request->cwd, request->argv);
  return start_bubblewrap (config, root, guard, argv, fds, error);
}

/**
 * inf_sandbox_command_start_folder:
 * @fd: (transfer full): the mounted FUSE device, or the listening socket on the first host
 * @error: #INF_ERROR_FAILED
 *
 * Starts `infinity-folder`, the shared folder's client or server. Call this before any other
 * command, while the job's input files are still unchanged.
 *
 * Returns: the pid of the bubblewrap process, or -1 on failure
 */
pid_t
inf_sandbox_command_start_folder (InfSandboxConfig *config, int fd, GError **error)
{
  g_auto (GStrv) argv = inf_bubblewrap_folder_argv (config);
  g_auto (InfFolderFd) owned_fd = fd;
  g_auto (InfFolderFd) null_fd = open ("/dev/null", O_RDWR | O_CLOEXEC);

  if (inf_sandbox_config_mounts_folder (config))
    return start_bubblewrap (config, NULL, NULL, argv, (int[]){ owned_fd, null_fd, null_fd },
                             error);
  g_auto (InfFolderFd) inputs_fd = inf_folder_inputs_survey (INF_STAGING_JOB, error);
  if (inputs_fd < 0)
    return -1;
  return start_bubblewrap (config, NULL, NULL, argv, (int[]){ owned_fd, inputs_fd, null_fd },
                           error);
}
