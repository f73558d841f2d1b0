#include "tests/lab/host/inf-lab-spawn.h"

#include "tests/lab/host/inf-lab-mounts.h"
#include "tests/lab/inf-lab-programs.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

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
  int fd = open ("/dev/fuse", O_RDWR | O_CLOEXEC);
  struct stat info;

  if (fd < 0)
    return FALSE;
  gboolean is_open = fstat (fd, &info) == 0 && (info.st_mode & S_IWOTH);
  close (fd);
  return is_open;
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
 * inf_lab_spawn:
 * @fds: stdin, stdout and stderr
 *
 * Starts a command in a new session, with no signals blocked or ignored.
 *
 * Returns: the process ID, or -1 with @ret_errno set
 */
GPid
inf_lab_spawn (const char *host, const InfLabExec *request, const int fds[3], int *ret_errno)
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
