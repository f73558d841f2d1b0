#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "tests/lab/host/inf-lab-mounts.h"
#include "tests/lab/inf-lab-dirs.h"
#include "tests/lab/inf-lab-message.h"
#include "tests/lab/inf-lab-programs.h"
#include "tests/lab/supervisor/inf-lab-lan.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define REQUEST_TIMEOUT_MS 2000
#define CONFIG_TIMEOUT_MS 30000

/* A host's init process (PID 1 of its PID namespace). When it exits, the kernel kills all other
 * processes of the host and then releases its network and mounts. It exits when the supervisor's
 * socket closes.
 *
 * Each connection to its socket runs one command. Init receives a request with three
 * descriptors, replies with the process ID or an error, forwards signals, and finally sends the
 * wait status. */

typedef struct
{
  int fd;
  GPid pid;
} Command;

typedef struct
{
  int supervisor_fd;
  int listen_fd;
  int signal_fd;
  int crashes_fd;
  char *name;
  GArray *commands; /* (element-type Command): still running */
} Init;

static gboolean
set_up_host (Init *init, const InfLabHostConfig *config, GError **error)
{
  g_autofree char *crashes = g_build_filename (config->dir, INF_LAB_CRASHES_FILE, NULL);

  init->name = g_strdup (config->name);
  /* Open the crash log now, because the host's mounts will hide its directory. */
  init->crashes_fd = open (crashes, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  if (init->crashes_fd < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", crashes);
  if (sethostname (init->name, strlen (init->name)) < 0)
    g_warning ("sethostname: %s", g_strerror (errno));
  return inf_lab_lan_configure_host (config, error)
         && inf_lab_mounts_set_up (config->dir, config->etc_hosts, config->bare_dir, config->share,
                                   error);
}

/* Waits for the configuration, which the supervisor sends once eth0 exists. Then sets up the
 * host and reports the result. */
static gboolean
start_up (Init *init)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfLabHostConfig) config = inf_lab_message_receive (
      init->supervisor_fd, &inf_lab_host_config_type, CONFIG_TIMEOUT_MS, &error);
  gboolean ready = config && set_up_host (init, config, &error);

  return inf_lab_message_send_result (init->supervisor_fd, error) && ready;
}

static void
send_reply (int fd, const InfLabReply *reply)
{
  g_autoptr (GError) error = NULL;

  if (!inf_lab_message_send (fd, &inf_lab_reply_type, reply, NULL, &error))
    g_debug ("%s", error->message);
}

/* The environment variables that commands in a lab host do not inherit. They refer to the
 * session and directories outside the lab. */
static const char *const dropped[]
    = { "XDG_STATE_HOME",           "XDG_DATA_HOME", "XDG_CONFIG_HOME",
        "DBUS_SESSION_BUS_ADDRESS", "TMPDIR",        "INFINITY_LAB_DIR" };

/* Returns whether every user can open /dev/fuse. Jobs with a shared folder need the device, and
 * they run unprivileged. */
static gboolean
is_fuse_open_to_all (void)
{
  inf_autofd int fd = open ("/dev/fuse", O_RDWR | O_CLOEXEC);
  struct stat info;

  return fd >= 0 && fstat (fd, &info) == 0 && (info.st_mode & S_IWOTH);
}

static char **
make_environment (const char *host, char **base, const char *const *settings)
{
  char **env = inf_lab_programs_add_admin_path (base);

  for (guint i = 0; i < G_N_ELEMENTS (dropped); i++)
    env = g_environ_unsetenv (env, dropped[i]);
  env = g_environ_setenv (env, "HOME", INF_LAB_HOME, TRUE);
  env = g_environ_setenv (env, "PWD", INF_LAB_HOME, TRUE);
  env = g_environ_setenv (env, "HOSTNAME", host, TRUE);
  env = g_environ_setenv (env, "INFINITY_HOME", INF_LAB_INFINITY_HOME, TRUE);
  /* Measured speeds would differ with the load, and hosts offer more slots than there are cores. */
  env = g_environ_setenv (env, "INFINITY_PROCESSOR", "500,1024,3", FALSE);
  /* All hosts share the real machine, so each would take the others for its owner. */
  env = g_environ_setenv (env, "INFINITY_LOAD", INF_LAB_HOME "/owner-load", TRUE);
  /* Nor may they all offer its cards. */
  env = g_environ_setenv (env, "INFINITY_GPUS", INF_LAB_HOME "/gpus/cards", TRUE);
  env = g_environ_setenv (env, "INFINITY_LAB_HOST", host, TRUE);
  /* Without this variable, Mesa ignores $HOME and uses the home directory of the real root. */
  env = g_environ_setenv (env, "XDG_CACHE_HOME", INF_LAB_HOME "/.cache", TRUE);
  env = g_environ_setenv (env, "XDG_RUNTIME_DIR", INF_LAB_RUNTIME_DIR, TRUE);
  if (!is_fuse_open_to_all ())
    env = g_environ_setenv (env, "INFINITY_SEPARATE_FOLDERS", "1", TRUE);
  for (guint i = 0; settings[i]; i++)
    {
      const char *equals = strchr (settings[i], '=');
      g_autofree char *name = equals ? g_strndup (settings[i], equals - settings[i]) : NULL;

      if (name && *name)
        env = g_environ_setenv (env, name, equals + 1, TRUE);
    }
  return env;
}

static G_GNUC_NORETURN void
exec_command (char **argv, char **env, const char *cwd, gboolean terminal, const int fds[3],
              int report_fd)
{
  sigset_t none;
  int failure;

  /* The descriptors may overlap 0 to 2, so copy them to higher numbers first. */
  int high[3];
  for (int i = 0; i < 3; i++)
    high[i] = fcntl (fds[i], F_DUPFD_CLOEXEC, 10);
  for (int i = 0; i < 3; i++)
    dup2 (high[i], i);
  setsid ();
  if (terminal)
    ioctl (0, TIOCSCTTY, 0);
  if (chdir (cwd) < 0 && chdir (INF_LAB_HOME) < 0 && chdir ("/") < 0)
    _exit (127);
  for (int i = 1; i < NSIG; i++)
    signal (i, SIG_DFL);
  sigemptyset (&none);
  sigprocmask (SIG_SETMASK, &none, NULL);
  /* execvpe() searches the PATH of the current environment, not that of @env. */
  setenv ("PATH", g_environ_getenv (env, "PATH"), TRUE);
  execvpe (argv[0], argv, env);
  failure = errno;
  if (write (report_fd, &failure, sizeof failure) < 0)
    _exit (126);
  _exit (127);
}

/* Returns the errno of a failed exec, or 0 if the pipe closed because exec succeeded. */
static int
read_failure (int fd)
{
  int failure = 0;
  gssize n;

  do
    n = read (fd, &failure, sizeof failure);
  while (n < 0 && errno == EINTR);
  return n == sizeof failure ? failure : 0;
}

/**
 * spawn_command:
 * @fds: stdin, stdout and stderr
 *
 * Starts a command in a new session, with no signals blocked or ignored.
 *
 * Returns: the process ID, or -1 with @ret_errno set
 */
static GPid
spawn_command (const char *host, const InfLabExec *request, const int fds[3], int *ret_errno)
{
  int pipe_fds[2];

  if (pipe2 (pipe_fds, O_CLOEXEC) < 0)
    {
      *ret_errno = errno;
      return -1;
    }
  g_auto (GStrv) env
      = make_environment (host, g_strdupv (request->env), (const char *const *)request->overrides);
  GPid pid = fork ();
  if (pid == 0)
    exec_command (request->argv, env, request->cwd ? request->cwd : INF_LAB_HOME, request->terminal,
                  fds, pipe_fds[1]);
  *ret_errno = pid < 0 ? errno : 0;
  close (pipe_fds[1]);
  if (pid > 0 && (*ret_errno = read_failure (pipe_fds[0])) != 0)
    pid = -1; /* the main loop reaps the child */
  close (pipe_fds[0]);
  return pid;
}

static void
start_command (Init *init, int fd, const InfLabExec *request, const int fds[3])
{
  int spawn_errno = 0;
  GPid pid = spawn_command (init->name, request, fds, &spawn_errno);
  Command command = { fd, pid };

  if (pid < 0)
    {
      send_reply (fd, &(InfLabReply){ g_strerror (spawn_errno) });
      close (fd);
      return;
    }
  send_reply (fd, &(InfLabReply){ .value = pid });
  g_array_append_val (init->commands, command);
}

static void
accept_command (Init *init)
{
  static const InfRecordType *const types[] = { &inf_lab_exec_type, NULL };
  g_autoptr (GError) error = NULL;
  int fd = accept4 (init->listen_fd, NULL, NULL, SOCK_CLOEXEC);

  if (fd < 0)
    return;
  g_autoptr (InfSocketMessage) request
      = inf_lab_message_receive_any (fd, types, REQUEST_TIMEOUT_MS, &error);
  if (request && request->n_fds == 3)
    start_command (init, fd, request->record, request->fds);
  else
    {
      g_debug ("invalid request: %s", error ? error->message : "it has no standard streams");
      close (fd);
    }
}

/* Forwards a signal to a command. If the client has disconnected, sends SIGHUP, as a closed
 * terminal would. */
static void
handle_command (Init *init, guint index)
{
  Command *command = &g_array_index (init->commands, Command, index);
  g_autoptr (InfLabSignal) message
      = inf_lab_message_receive (command->fd, &inf_lab_signal_type, 0, NULL);
  gboolean group = !message || message->is_for_group;

  if (kill (group ? -command->pid : command->pid, message ? message->number : SIGHUP) < 0)
    g_debug ("kill %d: %s", command->pid, g_strerror (errno));
  if (!message)
    {
      close (command->fd);
      g_array_remove_index_fast (init->commands, index);
    }
}

/* Records a crash of infinityd, which would otherwise go unnoticed because the next command
 * restarts it. SIGKILL is ignored, since tests use it to simulate a power failure. @child must
 * still be a zombie so that its name can be read. */
static void
record_crash (Init *init, const siginfo_t *child)
{
  g_autofree char *path = g_strdup_printf ("/proc/%d/comm", child->si_pid);
  g_autofree char *name = NULL;

  if (child->si_code == CLD_EXITED || child->si_status == SIGKILL)
    return;
  if (g_file_get_contents (path, &name, NULL, NULL) && g_str_equal (name, "infinityd\n"))
    dprintf (init->crashes_fd, "infinityd on %s died from signal %d (%s)\n", init->name,
             child->si_status, g_strsignal (child->si_status));
}

static void
report_exit (Init *init, GPid pid, int status)
{
  for (guint i = 0; i < init->commands->len; i++)
    {
      Command *command = &g_array_index (init->commands, Command, i);

      if (command->pid != pid)
        continue;
      send_reply (command->fd, &(InfLabReply){ .value = status });
      close (command->fd);
      g_array_remove_index_fast (init->commands, i);
      return;
    }
}

/* Reaps exited children, including adopted orphans such as infinityd. */
static void
reap (Init *init)
{
  while (TRUE)
    {
      siginfo_t child = { 0 };
      int status;

      if (waitid (P_ALL, 0, &child, WEXITED | WNOHANG | WNOWAIT) < 0 || child.si_pid == 0)
        return;
      record_crash (init, &child);
      if (waitpid (child.si_pid, &status, 0) == child.si_pid)
        report_exit (init, child.si_pid, status);
    }
}

static void
drain_signals (Init *init)
{
  struct signalfd_siginfo info;

  while (read (init->signal_fd, &info, sizeof info) == sizeof info)
    ;
  reap (init);
}

static void
serve (Init *init)
{
  while (TRUE)
    {
      guint n = init->commands->len;
      g_autofree struct pollfd *fds = g_new0 (struct pollfd, n + 3);

      fds[0] = (struct pollfd){ init->supervisor_fd, POLLIN, 0 };
      fds[1] = (struct pollfd){ init->signal_fd, POLLIN, 0 };
      fds[2] = (struct pollfd){ init->listen_fd, POLLIN, 0 };
      for (guint i = 0; i < n; i++)
        fds[i + 3] = (struct pollfd){ g_array_index (init->commands, Command, i).fd, POLLIN, 0 };
      if (poll (fds, n + 3, -1) < 0 && errno != EINTR)
        return;
      if (fds[0].revents)
        return;
      /* Handle commands first and in reverse order, so that their indexes still match @fds.
       * Removing a command moves the last command into its place, and accepting or reaping also
       * changes the array. */
      for (guint i = n; i-- > 0;)
        if (fds[i + 3].revents)
          handle_command (init, i);
      if (fds[1].revents)
        drain_signals (init);
      if (fds[2].revents)
        accept_command (init);
    }
}

/**
 * run_init:
 * @supervisor_fd: a socket to the supervisor; the host stops when it closes
 * @listen_fd: the listening socket for commands
 *
 * Runs a host's init process. The caller must already be in the host's namespaces.
 *
 * Returns: the exit status
 */
static int
run_init (int supervisor_fd, int listen_fd)
{
  Init init = { .supervisor_fd = supervisor_fd, .listen_fd = listen_fd };
  sigset_t signals;

  prctl (PR_SET_PDEATHSIG, SIGKILL);
  sigfillset (&signals);
  sigprocmask (SIG_BLOCK, &signals, NULL);
  sigemptyset (&signals);
  sigaddset (&signals, SIGCHLD);
  init.signal_fd = signalfd (-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
  if (init.signal_fd < 0 || !start_up (&init))
    return 1;
  init.commands = g_array_new (FALSE, FALSE, sizeof (Command));
  serve (&init);
  return 0;
}

/* The init process of a lab host. The supervisor starts it with sockets on descriptors 3 and 4. */
int
main (int argc, char **argv)
{
  if (getpid () != 1)
    {
      fputs ("infinity-lab-host is an internal program; see 'infinity lab --help'\n", stderr);
      return 2;
    }
  return run_init (3, 4);
}
