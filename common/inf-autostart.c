#include "common/inf-autostart.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-paths.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <signal.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

/* infinityd probes the machine's capabilities at startup, which is slow on a busy machine. */
#define START_TIMEOUT_S 60
#define POLL_US 20000
#define LOG_MAX_BYTES (1024 * 1024)
#define LOG_TAIL_BYTES 2048
#define LOG_TAIL_LINES 5

typedef struct
{
  char *state_dir;
  char *log_path;
  int lock_fd;
  int log_fd;
  off_t log_start; /* size of the log before infinityd was spawned */
  GPid pid;
  int status; /* from waitpid(); valid if has_ended */
  gboolean has_ended;
} Start;

static void
start_clear (Start *start)
{
  inf_fd_clear (&start->lock_fd);
  inf_fd_clear (&start->log_fd);
  g_free (start->state_dir);
  g_free (start->log_path);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Start, start_clear)

/* Ensures that concurrent commands start only one infinityd. The others wait here and then find
 * it running. */
static gboolean
take_lock (Start *start, gint64 deadline_us, GError **error)
{
  g_autofree char *path = g_build_filename (start->state_dir, "start.lock", NULL);

  start->lock_fd = open (path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
  if (start->lock_fd < 0)
    return inf_error_set_errno (error, INF_ERROR_UNREACHABLE, "cannot open '%s'", path);
  while (flock (start->lock_fd, LOCK_EX | LOCK_NB) != 0)
    {
      if (errno != EWOULDBLOCK && errno != EINTR)
        return inf_error_set_errno (error, INF_ERROR_UNREACHABLE, "cannot lock '%s'", path);
      if (g_get_monotonic_time () > deadline_us)
        return inf_error_set (error, INF_ERROR_UNREACHABLE,
                              "timed out after %d s waiting for another command to start infinityd",
                              START_TIMEOUT_S);
      g_usleep (POLL_US);
    }
  return TRUE;
}

/* Rotates a large log and keeps one old copy, so that the logs do not fill the disk. */
static gboolean
open_log (Start *start, GError **error)
{
  struct stat info;

  start->log_path = g_build_filename (start->state_dir, "daemon.log", NULL);
  if (stat (start->log_path, &info) == 0 && info.st_size > LOG_MAX_BYTES)
    {
      g_autofree char *older = g_strconcat (start->log_path, ".1", NULL);
      if (g_rename (start->log_path, older) != 0)
        return inf_error_set_errno (error, INF_ERROR_UNREACHABLE, "cannot rename '%s'",
                                    start->log_path);
    }
  start->log_fd
      = open (start->log_path, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC | O_NOFOLLOW, 0600);
  if (start->log_fd < 0 || fstat (start->log_fd, &info) != 0)
    return inf_error_set_errno (error, INF_ERROR_UNREACHABLE, "cannot open '%s'", start->log_path);
  start->log_start = info.st_size;
  return TRUE;
}

/* The node outlives the command that starts it. It must not depend on that command's terminal, or
 * pass the signals that the command ignores on to every job. */
static void
enter_own_session (gpointer user_data)
{
  setsid ();
  for (int number = 1; number < NSIG; number++)
    signal (number, SIG_DFL);
}

/* infinityd runs in the root directory so that it keeps no file system busy. Relative paths in
 * the environment therefore have to be made absolute. */
static char **
make_environment (const char *state_dir)
{
  char **env = g_get_environ ();
  const char *libexec_dir = g_environ_getenv (env, "INFINITY_LIBEXEC_DIR");

  if (libexec_dir && *libexec_dir)
    {
      g_autofree char *absolute = g_canonicalize_filename (libexec_dir, NULL);
      env = g_environ_setenv (env, "INFINITY_LIBEXEC_DIR", absolute, TRUE);
    }
  if (g_environ_getenv (env, "INFINITY_HOME"))
    env = g_environ_setenv (env, "INFINITY_HOME", state_dir, TRUE);
  return env;
}

static gboolean
spawn (Start *start, GError **error)
{
  g_autofree char *helper = inf_paths_helper ("infinityd");
  g_autofree char *program = inf_paths_unresolve (helper);
  g_auto (GStrv) env = make_environment (start->state_dir);
  const char *const argv[] = { program, NULL };
  g_autoptr (GError) reason = NULL;
  gboolean is_spawned = g_spawn_async_with_pipes_and_fds (
      "/", argv, (const char *const *)env, G_SPAWN_DO_NOT_REAP_CHILD, enter_own_session, NULL, -1,
      start->log_fd, start->log_fd, NULL, NULL, 0, &start->pid, NULL, NULL, NULL, &reason);
  if (!is_spawned)
    g_set_error (error, INF_ERROR, INF_ERROR_UNREACHABLE, "cannot start infinityd: %s",
                 reason->message);
  return is_spawned;
}

/* Returns: (transfer full): the last lines that the spawned infinityd logged, each preceded by a
 *   newline */
static char *
read_log_tail (Start *start)
{
  char buffer[LOG_TAIL_BYTES + 1];
  g_auto (GStrv) lines = NULL;
  GString *tail = g_string_new (NULL);
  struct stat info;
  gssize size = 0;
  guint n_lines;

  if (fstat (start->log_fd, &info) == 0)
    size = pread (start->log_fd, buffer, LOG_TAIL_BYTES,
                  MAX (start->log_start, info.st_size - LOG_TAIL_BYTES));
  buffer[MAX (size, 0)] = '\0';
  lines = g_strsplit (g_strchomp (buffer), "\n", -1);
  n_lines = g_strv_length (lines);
  for (guint i = n_lines - MIN (n_lines, LOG_TAIL_LINES); i < n_lines; i++)
    g_string_append_printf (tail, "\n  %s", lines[i]);
  return g_string_free (tail, FALSE);
}

static void
check_ended (Start *start)
{
  if (!start->has_ended)
    start->has_ended = waitpid (start->pid, &start->status, WNOHANG) == start->pid;
}

static void
explain_end (Start *start, GError **error)
{
  g_autofree char *tail = read_log_tail (start);
  struct statvfs disk;

  /* If the disk is full, infinityd could not log why it failed. */
  if (!*tail && fstatvfs (start->log_fd, &disk) == 0 && disk.f_blocks > 0 && disk.f_bavail == 0)
    g_set_error (error, INF_ERROR, INF_ERROR_UNREACHABLE,
                 "cannot start infinityd: the disk that holds '%s' is full; free some space",
                 start->state_dir);
  else if (WIFSIGNALED (start->status))
    g_set_error (error, INF_ERROR, INF_ERROR_UNREACHABLE,
                 "infinityd was killed by signal %d during startup; last lines of %s:%s",
                 WTERMSIG (start->status), start->log_path, tail);
  else
    g_set_error (error, INF_ERROR, INF_ERROR_UNREACHABLE,
                 "infinityd exited with status %d during startup; last lines of %s:%s",
                 WEXITSTATUS (start->status), start->log_path, tail);
}

static gpointer
wait_until_ready (Start *start, InfAutostartConnect connect, gpointer user_data, gint64 deadline_us,
                  GError **error)
{
  for (;;)
    {
      g_autoptr (GError) reason = NULL;
      gpointer client;

      /* Check before connecting, so that one more attempt is made after the process exits. */
      check_ended (start);
      client = connect (user_data, &reason);
      if (client)
        return client;
      if (start->has_ended)
        {
          explain_end (start, error);
          return NULL;
        }
      /* Keep waiting if the connection was accepted and then closed. infinityd listens before it
       * loads its state, and closes the connection if loading fails. */
      if (!inf_error_is_not_found (reason) && !inf_error_is_unreachable (reason))
        {
          g_propagate_error (error, g_steal_pointer (&reason));
          return NULL;
        }
      if (g_get_monotonic_time () > deadline_us)
        {
          g_set_error (error, INF_ERROR, INF_ERROR_UNREACHABLE,
                       "infinityd started but did not respond within %d s; see %s", START_TIMEOUT_S,
                       start->log_path);
          return NULL;
        }
      g_usleep (POLL_US);
    }
}

/* Returns the path of a marker file that exists while infinityd is stopped at the owner's
 * request. */
static char *
stopped_path (const char *state_dir)
{
  return g_build_filename (state_dir, "stopped", NULL);
}

/**
 * inf_autostart_is_wanted:
 *
 * Returns: whether infinityd may be started automatically; %FALSE after its owner has stopped it,
 *   until it runs again
 */
gboolean
inf_autostart_is_wanted (void)
{
  g_autofree char *state_dir = inf_paths_state_dir ();
  g_autofree char *path = stopped_path (state_dir);

  return !g_file_test (path, G_FILE_TEST_EXISTS);
}

/**
 * inf_autostart_set_wanted:
 * @is_wanted: %TRUE when infinityd starts, %FALSE when the owner stops it
 *
 * Records whether clients may start infinityd automatically.
 */
void
inf_autostart_set_wanted (const char *state_dir, gboolean is_wanted)
{
  g_autofree char *path = stopped_path (state_dir);
  g_autoptr (GError) error = NULL;

  if (is_wanted)
    g_unlink (path);
  else if (!g_file_set_contents (path, "", 0, &error))
    g_warning ("cannot record that infinityd was stopped, so the apps will restart it: %s",
               error->message);
}

/**
 * inf_autostart:
 * @connect: must report %INF_ERROR_NOT_FOUND while nothing is listening
 * @error: %INF_ERROR_UNREACHABLE; includes the end of the log if infinityd exited
 *
 * Starts infinityd in a new session, logging to `daemon.log` in the state directory. Waits about a
 * minute for it to accept a connection.
 *
 * Returns: (transfer full): the connection
 */
gpointer
inf_autostart (InfAutostartConnect connect, gpointer user_data, GError **error)
{
  g_auto (Start) start = { .lock_fd = -1, .log_fd = -1 };
  gint64 deadline_us = g_get_monotonic_time () + START_TIMEOUT_S * G_USEC_PER_SEC;
  gpointer client;

  start.state_dir = inf_paths_state_dir ();
  if (g_mkdir_with_parents (start.state_dir, 0700) != 0)
    {
      inf_error_set_errno (error, INF_ERROR_UNREACHABLE, "cannot create '%s'", start.state_dir);
      return NULL;
    }
  if (!take_lock (&start, deadline_us, error))
    return NULL;
  client = connect (user_data, NULL);
  if (client)
    return client;
  if (!open_log (&start, error) || !spawn (&start, error))
    return NULL;
  return wait_until_ready (&start, connect, user_data, deadline_us, error);
}
