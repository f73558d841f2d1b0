#include "common/inf-error.h"
#include "config.h"
#include "tests/lab/inf-lab-dirs.h"
#include "tests/lab/inf-lab-message.h"
#include "tests/lab/inf-lab-programs.h"
#include "tests/lab/supervisor/inf-lab-cluster.h"
#include "tests/lab/supervisor/inf-lab-namespace.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <unistd.h>

#define REQUEST_TIMEOUT_MS 2000

/*
 * The supervisor is the parent of every host's init process and owns the network namespace with
 * the bridge. When it exits or is killed, all hosts stop.
 *
 *   starting ── ready ──> serving ── "stop", SIGTERM, end of file on owner_fd,
 *                                    or control socket deleted ──> stopping
 *
 * It is single-threaded and handles one request at a time.
 */

typedef struct
{
  char *dir;
  int lock_fd;
  int owner_fd;
  int signal_fd;
  int control_fd;
  int watch_fd;
  InfLabCluster *machines;
} Supervisor;

static gboolean
block_signals (Supervisor *supervisor)
{
  sigset_t signals;

  sigemptyset (&signals);
  sigaddset (&signals, SIGCHLD);
  sigaddset (&signals, SIGTERM);
  sigaddset (&signals, SIGINT);
  sigprocmask (SIG_BLOCK, &signals, NULL);
  signal (SIGHUP, SIG_IGN);
  supervisor->signal_fd = signalfd (-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
  return supervisor->signal_fd >= 0;
}

/* Creates the files of the bare hosts in the lab's directory. */
static gboolean
make_bare_system (const char *lab_dir, GError **error)
{
  static const char *const programs[]
      = { "cli/infinity", "daemon/infinityd", "grid/infinity-sandbox", "grid/infinity-folder",
          "tests/lab/infinity-lab-host" };
  g_autoptr (GPtrArray) argv = g_ptr_array_new_null_terminated (0, g_free, TRUE);
  g_autofree char *messages = NULL;
  int wait_status;

  g_ptr_array_add (argv, inf_lab_programs_find ("tests/lab/infinity-lab-bare"));
  g_ptr_array_add (argv, g_build_filename (lab_dir, INF_LAB_BARE_DIR, NULL));
  g_ptr_array_add (argv, g_strdup (INF_LIBEXEC_DIR));
  g_ptr_array_add (argv, g_strdup (INF_DATA_DIR));
  for (guint i = 0; i < G_N_ELEMENTS (programs); i++)
    g_ptr_array_add (argv, inf_lab_programs_find (programs[i]));
  if (!g_spawn_sync (NULL, (char **)argv->pdata, NULL, G_SPAWN_DEFAULT, NULL, NULL, NULL, &messages,
                     &wait_status, error))
    return FALSE;
  if (wait_status == 0)
    return TRUE;
  return inf_error_set (error, INF_ERROR_UNSUPPORTED, "cannot create a minimal Debian: %s",
                        g_strstrip (messages));
}

static gboolean
start_lab (Supervisor *supervisor, const char *name, guint n_hosts, gboolean bare,
           const char *const *share, const char *const *outside, GError **error)
{
  g_autofree char *control = NULL;

  supervisor->dir = inf_lab_dirs_lab (name);
  control = g_build_filename (supervisor->dir, "control", NULL);
  supervisor->lock_fd = inf_lab_dirs_claim (supervisor->dir, error);
  if (supervisor->lock_fd < 0 || (bare && !make_bare_system (supervisor->dir, error))
      || !inf_lab_namespace_enter (error))
    return FALSE;
  supervisor->machines = inf_lab_cluster_new (supervisor->dir, n_hosts, share, outside, error);
  if (!supervisor->machines)
    return FALSE;
  supervisor->control_fd = inf_lab_message_listen (control, error);
  /* Stop if the control socket is deleted, because the lab could never be stopped otherwise. */
  supervisor->watch_fd = inotify_init1 (IN_NONBLOCK | IN_CLOEXEC);
  if (supervisor->watch_fd >= 0 && inotify_add_watch (supervisor->watch_fd, control, IN_ATTRIB) < 0)
    g_debug ("inotify: %s", g_strerror (errno));
  return supervisor->control_fd >= 0;
}

/* Returns whether the control socket still exists. Unlinking it triggers IN_ATTRIB. */
static gboolean
is_reachable (Supervisor *supervisor)
{
  g_autofree char *control = g_build_filename (supervisor->dir, "control", NULL);
  char events[4096];

  while (read (supervisor->watch_fd, events, sizeof events) > 0)
    ;
  return g_file_test (control, G_FILE_TEST_EXISTS);
}

static void
stop_lab (Supervisor *supervisor)
{
  g_autoptr (GError) error = NULL;

  g_clear_pointer (&supervisor->machines, inf_lab_cluster_free);
  if (supervisor->lock_fd >= 0
      && !inf_lab_dirs_release (supervisor->dir, supervisor->lock_fd, &error))
    g_warning ("%s", error->message);
  supervisor->lock_fd = -1;
}

/* Performs a request and sends the reply. Returns %FALSE if the supervisor should exit. */
static gboolean
handle_request (Supervisor *supervisor, int fd, const InfLabRequest *request)
{
  g_autoptr (GError) error = NULL;

  if (strcmp (request->verb, "status") == 0)
    {
      g_autoptr (GPtrArray) hosts = inf_lab_cluster_status (supervisor->machines);

      inf_lab_message_send (fd, &inf_lab_reply_type, &(InfLabReply){ .hosts = hosts }, NULL, NULL);
      return TRUE;
    }
  if (strcmp (request->verb, "stop") == 0)
    stop_lab (supervisor);
  else if (strcmp (request->verb, "router") == 0)
    inf_lab_cluster_set_router (supervisor->machines, request->host, request->other, request->kind,
                                &error);
  else
    inf_lab_cluster_handle (supervisor->machines, request->verb, request->host, request->other,
                            request->value, &error);
  inf_lab_message_send_result (fd, error);
  return supervisor->machines != NULL;
}

static gboolean
accept_request (Supervisor *supervisor)
{
  g_autoptr (InfLabRequest) request = NULL;
  g_autoptr (GError) error = NULL;
  gboolean running = TRUE;
  int fd = accept4 (supervisor->control_fd, NULL, NULL, SOCK_CLOEXEC);

  if (fd < 0)
    return TRUE;
  request = inf_lab_message_receive (fd, &inf_lab_request_type, REQUEST_TIMEOUT_MS, &error);
  if (request)
    running = handle_request (supervisor, fd, request);
  else
    g_debug ("invalid request: %s", error->message);
  close (fd);
  return running;
}

static gboolean
handle_signals (Supervisor *supervisor)
{
  struct signalfd_siginfo info;
  gboolean running = TRUE;

  while (read (supervisor->signal_fd, &info, sizeof info) == sizeof info)
    if (info.ssi_signo != SIGCHLD)
      running = FALSE;
  inf_lab_cluster_reap (supervisor->machines);
  return running;
}

static void
serve (Supervisor *supervisor)
{
  gboolean running = TRUE;

  while (running)
    {
      struct pollfd fds[] = { { supervisor->signal_fd, POLLIN, 0 },
                              { supervisor->control_fd, POLLIN, 0 },
                              { supervisor->owner_fd, POLLIN, 0 },
                              { supervisor->watch_fd, POLLIN, 0 } };

      if (poll (fds, G_N_ELEMENTS (fds), -1) < 0 && errno != EINTR)
        return;
      if (fds[2].revents || (fds[3].revents && !is_reachable (supervisor)))
        return;
      if (fds[0].revents)
        running = handle_signals (supervisor);
      if (running && fds[1].revents)
        running = accept_request (supervisor);
    }
}

/**
 * supervise:
 * @keep: whether the lab keeps running after the process that started it exits
 * @bare: see #InfLabConfig
 * @share: (array zero-terminated=1): paths that stay visible in the hosts
 * @outside: (array zero-terminated=1): `NAME=ADDRESS` pairs served by the last host; may be empty
 * @owner_fd: a socket to the process that started the lab, which receives the startup report
 *
 * Runs the supervisor until the lab stops.
 *
 * Returns: the exit status
 */
static int
supervise (const char *name, guint n_hosts, gboolean keep, gboolean bare, const char *const *share,
           const char *const *outside, int owner_fd)
{
  Supervisor supervisor = { .lock_fd = -1, .owner_fd = owner_fd, .control_fd = -1, .watch_fd = -1 };
  g_autoptr (GError) error = NULL;
  gboolean started;

  /* Leave the terminal's session, so that Ctrl+C does not reach the supervisor. Otherwise the
   * lab could stop while the process that started it is still using it. */
  setsid ();
  fcntl (owner_fd, F_SETFD, FD_CLOEXEC);
  started = block_signals (&supervisor)
            && start_lab (&supervisor, name, n_hosts, bare, share, outside, &error);
  if (!started && supervisor.lock_fd >= 0)
    stop_lab (&supervisor);
  if (!inf_lab_message_send_result (owner_fd, error) && started)
    {
      stop_lab (&supervisor);
      started = FALSE;
    }
  if (started && keep)
    {
      close (owner_fd);
      supervisor.owner_fd = -1; /* poll() ignores negative descriptors */
    }
  if (started)
    {
      serve (&supervisor);
      if (supervisor.machines)
        stop_lab (&supervisor);
    }
  g_free (supervisor.dir);
  return started ? 0 : 1;
}

/* Usage: infinity-lab-supervisor NAME HOSTS keep|owned bare|full [SHARED-PATH…] -- [NAME=ADDRESS…]
 *
 * The lab library starts this program with a socket on descriptor 3 for the startup report. */
int
main (int argc, char **argv)
{
  guint64 n_hosts;
  int end = 5;

  while (end < argc && strcmp (argv[end], "--") != 0)
    end++;
  if (end >= argc || !g_ascii_string_to_unsigned (argv[2], 10, 1, 1000, &n_hosts, NULL))
    {
      fputs ("infinity-lab-supervisor is an internal program; use 'infinity lab start'\n", stderr);
      return 2;
    }
  argv[end] = NULL;
  return supervise (argv[1], (guint)n_hosts, strcmp (argv[3], "keep") == 0,
                    strcmp (argv[4], "bare") == 0, (const char *const *)argv + 5,
                    (const char *const *)argv + end + 1, 3);
}
