#include "daemon/api/bus/inf-bus-views.h"
#include "daemon/node/inf-crash-report.h"
#include "daemon/node/inf-heap-trimmer.h"
#include "daemon/node/inf-invite-file.h"
#include "daemon/node/inf-state.h"
#include "daemon/node/inf-update-watch.h"

#include "common/inf-autostart.h"
#include "common/inf-db.h"
#include "common/inf-error.h"
#include "common/inf-paths.h"
#include "common/inf-portable.h"
#include "common/inf-signal.h"
#include "common/inf-version.h"
#include "grid/runtime/sandbox/inf-autogroup.h"

#include <errno.h>
#include <glib-unix.h>
#include <glib/gstdio.h>
#include <locale.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/lsan_interface.h>
#endif

#define OWN_NICE 10
#define RESTART_POLL_MS 1000
#define TRIM_INTERVAL_US (15 * G_TIME_SPAN_SECOND)
/* The exit status for errors that a restart cannot fix. The systemd units do not restart on it. */
#define EXIT_NO_RESTART 3

/* infinityd opens the state directory, serves D-Bus and HTTP, and runs until it is stopped. */

typedef struct
{
  InfNode *node;
  InfBus *bus;
  GMainLoop *loop;
  guint n_signals;
  guint restart_timer;
  gboolean is_removed;
  gboolean restarts; /* the executable was replaced or removed */
} Program;

/* GLib before 2.76 has its own allocator, which keeps freed memory from the heap trimmer. It can
 * only be turned off before the constructor of GObject uses it. */
static void
turn_off_slices (void)
{
  G_GNUC_BEGIN_IGNORE_DEPRECATIONS
  g_slice_set_config (G_SLICE_CONFIG_ALWAYS_MALLOC, TRUE);
  G_GNUC_END_IGNORE_DEPRECATIONS
}

[[gnu::section (".preinit_array"), gnu::used]] static void (*const before_libraries) (void)
    = turn_off_slices;

static void
on_shut_down (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_main_loop_quit (user_data);
}

/* The first signal stops all jobs and settles their payments before exiting. A second signal
 * exits immediately. */
static gboolean
on_signal (gpointer user_data)
{
  Program *program = user_data;

  if (program->n_signals++ == 0)
    inf_node_shut_down_async (program->node, on_shut_down, program->loop);
  else
    g_main_loop_quit (program->loop);
  return G_SOURCE_CONTINUE;
}

static gboolean
restart_when_idle (gpointer user_data)
{
  Program *program = user_data;

  /* A detached job survives a restart, but an `infinity job wait` for it would fail. */
  if (!inf_node_drain (program->node, program->is_removed || inf_bus_has_clients (program->bus)))
    return G_SOURCE_CONTINUE;
  program->restart_timer = 0;
  program->restarts = TRUE;
  inf_node_shut_down_async (program->node, on_shut_down, program->loop);
  return G_SOURCE_REMOVE;
}

/* Called when the executable is replaced or removed. A node whose identity has a passphrase does
 * not restart automatically after an update, because it would come back locked. */
static void
on_updated (gboolean is_removed, gpointer user_data)
{
  Program *program = user_data;

  if (!is_removed && inf_identity_is_sealed (inf_node_get_account (program->node)->identity))
    {
      g_message (
          "Infinity was updated; restart infinityd and unlock the identity to use the new version");
      return;
    }
  if (is_removed)
    g_message ("Infinity was uninstalled; infinityd will exit when no jobs are running");
  else
    g_message ("Infinity was updated; the new version will start when no job needs this node");
  program->is_removed = is_removed;
  program->restart_timer = g_timeout_add (RESTART_POLL_MS, restart_when_idle, program);
}

/* Raises the open file limit, because forwarding the network traffic of jobs takes one file
 * descriptor per connection. */
static void
raise_descriptor_limit (void)
{
  struct rlimit limit;

  if (getrlimit (RLIMIT_NOFILE, &limit) != 0)
    return;
  limit.rlim_cur = limit.rlim_max;
  setrlimit (RLIMIT_NOFILE, &limit);
}

/* Lowers the daemon's scheduling weight to a tenth, so that forwarding job traffic does not slow
 * down the owner's programs. Does nothing if infinityd shares its POSIX session, for example
 * with a terminal. */
static gboolean
lower_priority (gpointer user_data)
{
  return getsid (0) == getpid () && !inf_autogroup_set_nice ("self", OWN_NICE);
}

static gboolean
make_state_dir (const char *state_dir, GError **error)
{
  if (g_mkdir_with_parents (state_dir, 0700) == 0)
    return TRUE;
  return inf_error_set (
      error, INF_ERROR_FAILED,
      "cannot create the state directory '%s': %s; set INFINITY_HOME to use another", state_dir,
      g_strerror (errno));
}

static void
add_views (InfBus *bus, InfNode *node, InfWeb *web, GMainLoop *loop)
{
  inf_bus_add (bus, inf_bus_node_new (node, loop));
  inf_bus_add (bus, inf_bus_identity_new (node));
  inf_bus_add (bus, inf_bus_host_new (node));
  inf_bus_add (bus, inf_bus_resources_new (node));
  inf_bus_add (bus, inf_bus_jobs_new (node));
  inf_bus_add (bus, inf_bus_results_new (node));
  inf_bus_add (bus, inf_bus_files_new (node));
  inf_bus_add (bus, inf_bus_copies_new (node));
  inf_bus_add (bus, inf_bus_chat_new (node));
  inf_bus_add (bus, inf_bus_credits_new (node));
  inf_bus_add (bus, inf_bus_dht_new (node));
  inf_bus_add (bus, inf_bus_web_new (node, web));
}

/* Sets @ret_restarts if infinityd must re-execute itself after an update. */
static gboolean
run_node (const char *path, gboolean *ret_restarts, GError **error)
{
  g_autofree char *state_dir = inf_paths_state_dir ();
  g_autofree char *socket_path = inf_paths_socket (state_dir);
  g_autoptr (GMainLoop) loop = g_main_loop_new (NULL, FALSE);

  if (!make_state_dir (state_dir, error))
    return FALSE;
  /* Do this first, because the socket's lock keeps a second infinityd out of the state
   * directory. */
  g_autoptr (InfBus) bus = inf_bus_new (socket_path, error);
  if (!bus || !inf_state_upgrade (state_dir, inf_state_migrations, error))
    return FALSE;
  inf_autostart_set_wanted (state_dir, TRUE);
  g_autoptr (InfNode) node = inf_node_new (state_dir, error);
  if (!node)
    return FALSE;
  inf_ops_serve_remote_calls (node);
  if (!inf_node_start (node, error))
    return FALSE;
  g_autoptr (InfWeb) web = inf_web_new (node, error);
  if (!web)
    return FALSE;
  add_views (bus, node, web, loop);
  inf_bus_start (bus);
  g_timeout_add (INF_AUTOGROUP_RETRY_MS, lower_priority, NULL);

  Program program = { .node = node, .bus = bus, .loop = loop };
  g_autoptr (InfInviteFile) invite = inf_invite_file_new (node);
  g_autoptr (InfUpdateWatch) updates = inf_update_watch_new (path, on_updated, &program);
  guint sources[] = { g_unix_signal_add (SIGTERM, on_signal, &program),
                      inf_signal_add_unless_ignored (SIGINT, on_signal, &program) };
  g_autoptr (GSource) trimmer = inf_heap_trimmer_new (TRIM_INTERVAL_US);
  g_source_attach (trimmer, NULL);
  g_main_loop_run (loop);
  /* Finish closing the databases before disconnecting clients, because the state directory may be
   * copied as soon as `infinity daemon stop` returns. */
  inf_db_wait_closed ();
  *ret_restarts
      = program.restarts && program.n_signals == 0 && g_file_test (path, G_FILE_TEST_EXISTS);
  /* Disable autostart only if a client called the Quit method. A signal may just mean that the
   * user logged out. */
  if (program.n_signals == 0 && !program.restarts)
    inf_autostart_set_wanted (state_dir, FALSE);
  for (guint i = 0; i < G_N_ELEMENTS (sources); i++)
    g_clear_handle_id (&sources[i], g_source_remove);
  g_clear_handle_id (&program.restart_timer, g_source_remove);
  return TRUE;
}

/* Worker threads may still be hashing a file or closing a link. exit() would run the cleanup
 * handlers of OpenSSL and libssh, which free what those threads use. */
static G_GNUC_NORETURN void
exit_without_cleanup (int status)
{
#ifdef __SANITIZE_ADDRESS__
  __lsan_do_leak_check ();
#endif
  fflush (NULL);
  _exit (status);
}

int
main (int argc, char **argv)
{
  gboolean version = FALSE, restarts = FALSE;
  g_auto (GStrv) arguments = g_strdupv (argv);
  const GOptionEntry entries[] = {
    { "version", 0, 0, G_OPTION_ARG_NONE, &version, "Print the version and exit", NULL },
    G_OPTION_ENTRY_NULL,
  };
  g_autoptr (GOptionContext) options = g_option_context_new (NULL);
  g_autoptr (GError) error = NULL;

  setlocale (LC_CTYPE, "");
  inf_portable_ensure_locale ();
  g_option_context_set_summary (
      options, "Run this user's node of an Infinity compute grid.\n"
               "State is stored in $INFINITY_HOME, or else in $XDG_STATE_HOME/infinity\n"
               "(on a network file system, in a subdirectory for each machine).");
  g_option_context_add_main_entries (options, entries, NULL);
  /* Reject positional and single-dash arguments here. GOption would ignore the former, and would
   * print the help for "-host". */
  if (argc > 1 && !g_str_has_prefix (argv[1], "--") && !g_str_equal (argv[1], "-h"))
    {
      g_printerr ("infinityd: unexpected argument '%s'; try 'infinityd --help'\n", argv[1]);
      return 2;
    }
  if (!g_option_context_parse (options, &argc, &argv, &error))
    {
      g_printerr ("infinityd: %s\n", error->message);
      return 2;
    }
  if (version)
    {
      g_print ("infinityd %s\n", inf_version_get ());
      return EXIT_SUCCESS;
    }
  signal (SIGPIPE, SIG_IGN);
  inf_crash_report_enable ();
  inf_heap_trimmer_limit_arenas ();
  raise_descriptor_limit ();
  g_autofree char *tls_modules = inf_portable_find ("runtime/gio");
  if (tls_modules)
    {
      g_io_extension_point_register (G_TLS_BACKEND_EXTENSION_POINT_NAME);
      g_io_modules_scan_all_in_directory (tls_modules);
    }
  g_autofree char *self = g_file_read_link ("/proc/self/exe", NULL);
  g_autofree char *path = inf_paths_unresolve (self ? self : argv[0]);
  gboolean ok = run_node (path, &restarts, &error);
  inf_db_wait_saved ();
  if (ok && !restarts)
    exit_without_cleanup (EXIT_SUCCESS);
  if (ok)
    {
      execv (path, arguments);
      inf_error_set_errno (&error, INF_ERROR_FAILED, "cannot start the new version");
    }
  g_printerr ("infinityd: %s\n", error->message);
  gboolean is_permanent = g_error_matches (error, INF_ERROR, INF_ERROR_EXISTS)
                          || g_error_matches (error, INF_ERROR, INF_ERROR_INVALID)
                          || g_error_matches (error, INF_ERROR, INF_ERROR_UNSUPPORTED);
  exit_without_cleanup (is_permanent ? EXIT_NO_RESTART : EXIT_FAILURE);
}
