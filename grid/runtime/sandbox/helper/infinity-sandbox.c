/* infinity-sandbox creates the namespaces and the job network for one lease. infinityd starts it
 * with a control socket as its standard input.
 *
 *   infinityd ── supervisor (this process: runs as the caller's user, waits and cleans up)
 *                  └─ helper (process 1 of new user, PID, mount and network namespaces)
 *                       └─ bubblewrap … (one per command, in nested namespaces)
 *
 * The supervisor kills the helper when infinityd dies or sends SIGTERM. Once the supervisor has
 * exited, no process of the sandbox remains.
 *
 * `infinity-sandbox --self-test DIR` prints which features work on this machine, for
 * inf_sandbox_probe(). DIR is an empty directory on the file system of the software cache.
 *
 * Exit status: 0 after a stop, 1 if the sandbox could not be created, 2 for a usage error. */

#include "common/inf-error.h"
#include "common/inf-portable.h"
#include "grid/runtime/sandbox/helper/inf-cgroup.h"
#include "grid/runtime/sandbox/helper/inf-lease-uid.h"
#include "grid/runtime/sandbox/helper/inf-namespaces.h"
#include "grid/runtime/sandbox/helper/inf-sandbox-helper.h"
#include "grid/runtime/sandbox/helper/inf-self-test.h"
#include "grid/runtime/sandbox/helper/inf-staging.h"
#include "grid/runtime/sandbox/inf-sandbox-config.h"
#include "grid/runtime/sandbox/inf-sandbox-message.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define CONFIGURE_TIMEOUT_MS 10000

typedef struct
{
  int control_fd;
  InfSandboxConfig *config;
  InfCgroup *cgroup; /* the job's cgroup; NULL if none could be created */
  gboolean drops_user;
  InfLeaseUid lease_uid;
  uid_t owner_uid; /* the job directory's original uid */
  gid_t owner_gid;
} Supervisor;

static void
report_failure (int control_fd, const char *detail)
{
  InfCause cause = { INF_CAUSE_SYSTEM_MESSAGE, .detail = detail };
  g_autoptr (InfSocketMessage) message
      = inf_socket_message_new (&inf_sandbox_failure_type, &(InfSandboxFailure){ &cause });

  if (!inf_socket_message_send (message, control_fd, NULL))
    g_printerr ("infinity-sandbox: %s\n", detail);
}

static gboolean
isolate (Supervisor *supervisor, GError **error)
{
  /* Without a cgroup, the seccomp filter denies memfd_create(), which drivers need. */
  if (supervisor->config->polls_memory && inf_sandbox_config_has_device (supervisor->config))
    return inf_error_set (error, INF_ERROR_UNSUPPORTED,
                          "a job with a device needs a cgroup that limits its memory, and this "
                          "node cannot create one");
  if (supervisor->cgroup && !inf_cgroup_enter (supervisor->cgroup, error))
    return FALSE;
  if (!supervisor->drops_user)
    return inf_namespaces_enter (error) && inf_staging_mount (supervisor->config, error);
  /* Mount before changing the uid, while the job directory is still accessible. The mount
   * namespace that inf_namespaces_enter() creates afterwards inherits the mounts. */
  if (unshare (CLONE_NEWNS) < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create a mount namespace");
  return inf_staging_mount (supervisor->config, error)
         && inf_lease_uid_drop (&supervisor->lease_uid, error) && inf_namespaces_enter (error);
}

/* Enters the sandbox's namespaces and starts the helper, which is process 1 there. This runs in
 * a child of the supervisor, the outermost infinity-sandbox process. CLONE_PARENT makes the
 * helper a child of the supervisor too, so that the supervisor can wait for the helper and
 * PDEATHSIG applies. */
static int
run_isolated (Supervisor *supervisor, int pid_fd)
{
  g_autoptr (GError) error = NULL;
  InfHelperSetup setup = { .config = supervisor->config,
                           .control_fd = supervisor->control_fd,
                           .cgroup = supervisor->cgroup };

  prctl (PR_SET_PDEATHSIG, SIGKILL);
  if (!isolate (supervisor, &error))
    {
      report_failure (supervisor->control_fd, error->message);
      return 1;
    }
  pid_t helper = (pid_t)syscall (SYS_clone, CLONE_PARENT | SIGCHLD, NULL, NULL, NULL, NULL);
  if (helper == 0)
    {
      close (pid_fd);
      if (supervisor->drops_user)
        close (supervisor->lease_uid.lock_fd);
      _exit (inf_sandbox_helper_run (&setup));
    }
  if (helper < 0 || write (pid_fd, &helper, sizeof helper) != sizeof helper)
    {
      report_failure (supervisor->control_fd, g_strerror (errno));
      return 1;
    }
  return 0;
}

/* Returns the helper's pid, or -1 on failure. */
static pid_t
start_helper (Supervisor *supervisor)
{
  int pipe_fds[2];
  pid_t isolated, helper = -1;

  if (pipe2 (pipe_fds, O_CLOEXEC) < 0)
    return -1;
  isolated = fork ();
  if (isolated == 0)
    {
      close (pipe_fds[0]);
      _exit (run_isolated (supervisor, pipe_fds[1]));
    }
  close (pipe_fds[1]);
  if (isolated > 0)
    {
      if (read (pipe_fds[0], &helper, sizeof helper) != sizeof helper)
        helper = -1;
      waitpid (isolated, NULL, 0);
    }
  close (pipe_fds[0]);
  return helper;
}

static int
wait_for_helper (pid_t helper, const sigset_t *signals)
{
  int status = 1;

  for (;;)
    {
      siginfo_t info;
      int signal_number = sigwaitinfo (signals, &info);

      if (signal_number == SIGTERM || signal_number == SIGINT || signal_number == SIGHUP)
        kill (helper, SIGKILL);
      if (waitpid (helper, &status, WNOHANG) == helper)
        break;
    }
  return WIFEXITED (status) ? WEXITSTATUS (status) : 0;
}

/* Changes the owner of the folders that the job can write to. It can run without its cache. */
static gboolean
chown_folders (const InfSandboxConfig *config, uid_t uid, gid_t gid, GError **error)
{
  if (*config->cache_dir)
    inf_lease_uid_chown_tree (config->cache_dir, uid, gid, NULL);
  return inf_lease_uid_chown_tree (config->job_dir, uid, gid, error);
}

static gboolean
take_user (Supervisor *supervisor, GError **error)
{
  struct stat info;

  supervisor->drops_user = inf_lease_uid_is_needed ();
  if (!supervisor->drops_user)
    return TRUE;
  if (stat (supervisor->config->job_dir, &info) < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "%s", supervisor->config->job_dir);
  supervisor->owner_uid = info.st_uid;
  supervisor->owner_gid = info.st_gid;
  if (!inf_lease_uid_take (&supervisor->lease_uid, error))
    return FALSE;
  return chown_folders (supervisor->config, supervisor->lease_uid.uid, supervisor->lease_uid.uid,
                        error);
}

static void
clean_up (Supervisor *supervisor)
{
  g_autoptr (GError) error = NULL;

  inf_cgroup_remove (g_steal_pointer (&supervisor->cgroup));
  if (!supervisor->drops_user || supervisor->lease_uid.lock_fd < 0)
    return;
  if (!chown_folders (supervisor->config, supervisor->owner_uid, supervisor->owner_gid, &error))
    g_printerr ("infinity-sandbox: %s\n", error->message);
  inf_lease_uid_release (&supervisor->lease_uid);
}

static void
enable_memory_polling (InfSandboxConfig *config)
{
  g_autofree char *program = g_file_read_link ("/proc/self/exe", NULL);
  g_autofree char *dir = g_path_get_dirname (program ?: "/");
  g_autofree char *library = g_build_filename (dir, "infinity-mmap.so", NULL);

  config->polls_memory = TRUE;
  inf_sandbox_config_add_bind (config, library, INF_MMAP_LIBRARY_PATH);
}

static int
supervise (Supervisor *supervisor, const sigset_t *signals)
{
  g_autofree char *name = g_strdup_printf (INF_CGROUP_PREFIX "%d", (int)getpid ());
  g_autoptr (GError) error = NULL;
  int status = 1;

  if (take_user (supervisor, &error))
    {
      supervisor->cgroup = inf_cgroup_new (name, &supervisor->config->limits, NULL);
      supervisor->config->cpu_group_fd = inf_cgroup_open_cpu_group (supervisor->cgroup);
      if (!inf_cgroup_limits_memory (supervisor->cgroup))
        enable_memory_polling (supervisor->config);
      pid_t helper = start_helper (supervisor);
      if (helper > 0)
        status = wait_for_helper (helper, signals);
    }
  else
    report_failure (supervisor->control_fd, error->message);
  clean_up (supervisor);
  return status;
}

static InfSandboxConfig *
receive_config (int control_fd, GError **error)
{
  static const InfRecordType *const types[] = { &inf_sandbox_config_type, NULL };
  struct pollfd wait = { .fd = control_fd, .events = POLLIN };

  if (poll (&wait, 1, CONFIGURE_TIMEOUT_MS) != 1)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_TIMED_OUT,
                           "timed out waiting for the configuration");
      return NULL;
    }
  g_autoptr (InfSocketMessage) message = inf_socket_message_receive (control_fd, types, error);
  return message ? inf_record_ref (message->record) : NULL;
}

static void
block_signals (sigset_t *ret_signals)
{
  /* Leave infinityd's process group. Signals from the terminal are meant for infinityd, which
   * may ignore them under nohup. */
  setpgid (0, 0);
  sigemptyset (ret_signals);
  sigaddset (ret_signals, SIGTERM);
  sigaddset (ret_signals, SIGINT);
  sigaddset (ret_signals, SIGHUP);
  sigaddset (ret_signals, SIGCHLD);
  sigprocmask (SIG_BLOCK, ret_signals, NULL);
  prctl (PR_SET_PDEATHSIG, SIGTERM);
}

/* AppArmor may allow only this program to create user namespaces. Bubblewrap inherits that. */
static int
exec_bubblewrap (char **argv)
{
  g_autofree char *program = argv[0] = inf_portable_find_bubblewrap ();

  execvp (program, argv);
  g_printerr ("cannot run '%s': %s\n", program, g_strerror (errno));
  return 1;
}

int
main (int argc, char **argv)
{
  g_autoptr (GError) error = NULL;
  Supervisor supervisor = { .lease_uid.lock_fd = -1 };
  sigset_t signals;

  if (argc > 1 && g_str_equal (argv[1], "--bubblewrap"))
    return exec_bubblewrap (argv + 1);
  closefrom (STDERR_FILENO + 1);
  if (argc == 3 && g_str_equal (argv[1], "--self-test"))
    return inf_self_test_run (argv[2]);
  supervisor.control_fd = fcntl (STDIN_FILENO, F_DUPFD_CLOEXEC, 10);
  if (argc != 1 || supervisor.control_fd < 0)
    {
      g_printerr (
          "usage: infinity-sandbox [--self-test DIR | --bubblewrap ARGUMENT...]\n"
          "This program is started by infinityd, with a control socket on standard input.\n");
      return 2;
    }
  int null_fd = open ("/dev/null", O_RDWR | O_CLOEXEC);
  dup2 (null_fd, STDIN_FILENO);
  close (null_fd);
  umask (022);
  block_signals (&signals);
  supervisor.config = receive_config (supervisor.control_fd, &error);
  if (!supervisor.config)
    {
      report_failure (supervisor.control_fd, error->message);
      return 1;
    }
  int status = supervise (&supervisor, &signals);
  inf_record_unref (supervisor.config);
  return status;
}
