#include "tests/lab/supervisor/inf-lab-machine.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-tree.h"
#include "tests/lab/inf-lab-dirs.h"
#include "tests/lab/inf-lab-message.h"
#include "tests/lab/inf-lab-names.h"
#include "tests/lab/inf-lab-programs.h"
#include "tests/lab/supervisor/inf-lab-namespace.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <poll.h>
#include <signal.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define READY_TIMEOUT_MS 30000
#define KILL_TIMEOUT_MS 30000

/**
 * inf_lab_machine_init:
 *
 * Initializes @machine as a host that is down.
 */
void
inf_lab_machine_init (InfLabMachine *machine, const char *lab_dir, guint index)
{
  machine->index = index;
  machine->name = inf_lab_names_host (index);
  machine->dir = inf_lab_dirs_host (lab_dir, machine->name);
  machine->pid = 0;
  machine->init_fd = -1;
}

static gboolean
make_dir (const char *parent, const char *name, mode_t mode, gboolean empty, GError **error)
{
  g_autofree char *path = g_build_filename (parent, name, NULL);

  if (empty && !inf_tree_remove (path, error))
    return FALSE;
  return (g_mkdir_with_parents (path, 0700) == 0 && chmod (path, mode) == 0)
         || inf_error_set_errno (error, INF_ERROR_FAILED, "%s", path);
}

/* Creates the host's directories. The home directory survives a reboot; temporary files do not. */
static gboolean
make_dirs (InfLabMachine *machine, GError **error)
{
  g_autofree char *hostname = g_build_filename (machine->dir, "hostname", NULL);
  g_autofree char *line = g_strdup_printf ("%s\n", machine->name);

  return make_dir (machine->dir, "home", 0700, FALSE, error)
         && make_dir (machine->dir, INF_LAB_STATE_DIR, 0700, FALSE, error)
         && make_dir (machine->dir, "tmp", 01777, TRUE, error)
         && make_dir (machine->dir, "var-tmp", 01777, TRUE, error)
         && make_dir (machine->dir, "stage", 0700, FALSE, error)
         && g_file_set_contents (hostname, line, -1, error) && g_chmod (hostname, 0644) == 0;
}

static G_GNUC_NORETURN void
exec_host (int init_fd, int listen_fd)
{
  g_autofree char *path = inf_lab_programs_find ("tests/lab/infinity-lab-host");
  sigset_t none;
  int high[] = { fcntl (init_fd, F_DUPFD_CLOEXEC, 10), fcntl (listen_fd, F_DUPFD_CLOEXEC, 10) };

  dup2 (high[0], 3);
  dup2 (high[1], 4);
  sigemptyset (&none);
  sigprocmask (SIG_SETMASK, &none, NULL);
  execl (path, "infinity-lab-host", NULL);
  g_printerr ("%s: %s\n", path, g_strerror (errno));
  _exit (127);
}

/**
 * inf_lab_machine_spawn:
 *
 * Starts the init process of a host that is down. That process then waits for
 * inf_lab_machine_configure().
 */
gboolean
inf_lab_machine_spawn (InfLabMachine *machine, GError **error)
{
  g_autofree char *path = g_build_filename (machine->dir, "exec", NULL);
  int pair[2], listen_fd;

  if (!make_dirs (machine, error))
    return FALSE;
  listen_fd = inf_lab_message_listen (path, error);
  if (listen_fd < 0)
    return FALSE;
  if (socketpair (AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0)
    pair[0] = pair[1] = -1;
  machine->pid = pair[0] < 0 ? -1 : inf_lab_namespace_fork_host ();
  if (machine->pid == 0)
    exec_host (pair[1], listen_fd);
  close (listen_fd);
  close (pair[1]);
  machine->init_fd = pair[0];
  if (machine->pid > 0)
    return TRUE;
  inf_error_set_errno (error, INF_ERROR_UNSUPPORTED, "cannot create namespaces for %s",
                       machine->name);
  inf_lab_machine_mark_down (machine);
  return FALSE;
}

/**
 * inf_lab_machine_configure:
 * @machine: a host that has just been spawned and has an eth0
 * @share: (array zero-terminated=1): paths that stay visible in the host
 * @router: the gateway's host number, or 0 for none
 * @outside: (array zero-terminated=1): `NAME=ADDRESS` pairs of simulated internet addresses, which
 *   the gateway answers for
 *
 * Sends the configuration to the host. Call inf_lab_machine_await() for the result.
 */
gboolean
inf_lab_machine_configure (InfLabMachine *machine, const char *lab_dir, const char *const *share,
                           guint router, const char *const *outside, GError **error)
{
  g_autofree char *etc_hosts = g_build_filename (lab_dir, "etc-hosts", NULL);
  g_autofree char *bare_dir = g_build_filename (lab_dir, INF_LAB_BARE_DIR, NULL);
  /* The first host keeps this machine's software, so that it has programs to submit. */
  gboolean is_bare = machine->index > 1 && g_file_test (bare_dir, G_FILE_TEST_IS_DIR);
  const InfLabHostConfig config
      = { machine->index, machine->name, machine->dir, etc_hosts, is_bare ? bare_dir : NULL,
          share,          router,        outside };

  return inf_lab_message_send (machine->init_fd, &inf_lab_host_config_type, &config, NULL, error);
}

/**
 * inf_lab_machine_await:
 *
 * Waits until a configured host is ready for commands.
 */
gboolean
inf_lab_machine_await (InfLabMachine *machine, GError **error)
{
  g_autoptr (InfLabReply) ready
      = inf_lab_message_receive (machine->init_fd, &inf_lab_reply_type, READY_TIMEOUT_MS, error);

  if (!ready)
    {
      g_prefix_error (error, "%s did not start: ", machine->name);
      return FALSE;
    }
  return !ready->problem
         || inf_error_set (error, INF_ERROR_UNSUPPORTED, "%s did not start: %s", machine->name,
                           ready->problem);
}

/* Waits for a killed host's init process to exit. The wait has a timeout, because a process
 * stuck in the kernel, for example on an unreachable NFS server, would otherwise block the whole
 * lab. */
static void
await_exit (InfLabMachine *machine)
{
  inf_autofd int pid_fd = (int)syscall (SYS_pidfd_open, machine->pid, 0);
  struct pollfd poll_fd = { pid_fd, POLLIN, 0 };

  if (poll (&poll_fd, 1, KILL_TIMEOUT_MS) == 0)
    g_warning ("a process in %s did not exit after SIGKILL", machine->name);
  else
    while (waitpid (machine->pid, NULL, 0) < 0 && errno == EINTR)
      ;
}

/**
 * inf_lab_machine_kill:
 *
 * Kills all processes in the host, if it is up. They have all exited on return, because the init of
 * a PID namespace can only be reaped after all its other processes.
 */
void
inf_lab_machine_kill (InfLabMachine *machine)
{
  if (machine->pid <= 0)
    return;
  kill (machine->pid, SIGKILL);
  await_exit (machine);
  inf_lab_machine_mark_down (machine);
}

/**
 * inf_lab_machine_mark_down:
 *
 * Marks the host as down after its init process has been reaped.
 */
void
inf_lab_machine_mark_down (InfLabMachine *machine)
{
  g_autofree char *path = g_build_filename (machine->dir, "exec", NULL);

  unlink (path);
  machine->pid = 0;
  inf_fd_clear (&machine->init_fd);
}

/**
 * inf_lab_machine_clear:
 *
 * Kills the host and frees its fields. Its directory is not removed.
 */
void
inf_lab_machine_clear (InfLabMachine *machine)
{
  if (machine->dir)
    inf_lab_machine_kill (machine);
  g_clear_pointer (&machine->name, g_free);
  g_clear_pointer (&machine->dir, g_free);
}
