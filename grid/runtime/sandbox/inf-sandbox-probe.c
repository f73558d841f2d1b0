#include "grid/runtime/sandbox/inf-sandbox-probe.h"

#include "common/inf-error.h"
#include "common/inf-namespaces-remedy.h"
#include "common/inf-paths.h"
#include "common/inf-portable.h"
#include "common/inf-tree.h"
#include "grid/runtime/sandbox/inf-sandbox-probe-private.h"
#include "grid/runtime/sandbox/inf-sandbox.h"

#include <glib/gi18n.h>
#include <glib/gstdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* The apps translate these. */
#define PURPOSE_NAMESPACES N_ ("required to isolate jobs from this node")
#define PURPOSE_NETWORK N_ ("required to confine a job's processes to a private network")
#define PURPOSE_BUBBLEWRAP N_ ("required to hide your files from jobs")
#define PURPOSE_CGROUPS                                                                            \
  N_ ("used to enforce memory limits in the kernel; otherwise Infinity polls each job's memory "   \
      "use")
#define PURPOSE_FOLDER                                                                             \
  N_ ("used to share /job between hosts; otherwise this host runs only single-host jobs and jobs " \
      "with separate folders")
#define PURPOSE_DIRECT                                                                             \
  N_ ("used to connect processes directly; otherwise MPI between hosts is slower")
#define INSTALL "sudo apt install "

static void
capability_free (gpointer data)
{
  InfSandboxCapability *capability = data;

  g_free (capability->name);
  g_free (capability->found);
  g_free (capability->purpose);
  g_free (capability->remedy);
  g_free (capability);
}

/**
 * inf_sandbox_support_new:
 *
 * Returns: (transfer full): an empty report
 */
InfSandboxSupport *
inf_sandbox_support_new (void)
{
  InfSandboxSupport *report = g_new0 (InfSandboxSupport, 1);

  report->capabilities = g_ptr_array_new_with_free_func (capability_free);
  report->can_sandbox = TRUE;
  report->open_mpi_version = g_strdup ("");
  return report;
}

void
inf_sandbox_support_free (InfSandboxSupport *report)
{
  if (!report)
    return;
  g_ptr_array_unref (report->capabilities);
  g_free (report->open_mpi_version);
  g_free (report);
}

/**
 * inf_sandbox_support_add:
 *
 * Appends a test result; see #InfSandboxCapability for the parameters. @found is joined into one
 * line, and @remedy is ignored if @works, or if it needs apt on a system without it.
 */
void
inf_sandbox_support_add (InfSandboxSupport *report, const char *name, gboolean works,
                         gboolean needed, const char *found, const char *purpose,
                         const char *remedy)
{
  InfSandboxCapability *capability = g_new0 (InfSandboxCapability, 1);

  capability->name = g_strdup (name);
  capability->works = works;
  capability->needed = needed;
  capability->found = g_strdup (found);
  g_strdelimit (capability->found, "\r\n", ' ');
  g_strstrip (capability->found);
  capability->purpose = g_strdup (purpose);
  gboolean is_foreign
      = !works && g_str_has_prefix (remedy, INSTALL) && access ("/var/lib/dpkg/status", F_OK) != 0;
  capability->remedy = g_strdup (works || is_foreign ? "" : remedy);
  g_ptr_array_add (report->capabilities, capability);
}

static void
add_finding (InfSandboxSupport *report, const char *name, gboolean works, gboolean needed,
             const char *found, const char *purpose, const char *remedy)
{
  inf_sandbox_support_add (report, name, works, needed, found, purpose, remedy);
  report->can_sandbox &= works || !needed;
}

/* Runs @argv and returns its output, or NULL if it fails. */
static char *
capture_output (const char *const *argv, GError **error)
{
  g_autoptr (GSubprocess) process = g_subprocess_newv (
      argv, G_SUBPROCESS_FLAGS_STDOUT_PIPE | G_SUBPROCESS_FLAGS_STDERR_MERGE, error);
  g_autofree char *output = NULL;

  if (!process || !g_subprocess_communicate_utf8 (process, NULL, NULL, &output, NULL, error))
    return NULL;
  if (g_subprocess_get_successful (process))
    return g_steal_pointer (&output);
  g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "%s: %s", argv[0], output);
  return NULL;
}

/**
 * inf_sandbox_probe_parse_line:
 * @output: the output of `infinity-sandbox --self-test`
 * @name: the step to look up
 * @ret_found: (out): the step's result or error message
 *
 * Returns: whether the step succeeded
 */
gboolean
inf_sandbox_probe_parse_line (const char *output, const char *name, char **ret_found)
{
  g_auto (GStrv) lines = g_strsplit (output, "\n", -1);

  for (char **line = lines; *line; line++)
    {
      g_auto (GStrv) fields = g_strsplit (*line, "\t", 3);

      if (g_strv_length (fields) != 3 || !g_str_equal (fields[0], name))
        continue;
      *ret_found = g_strdup (fields[2]);
      return g_str_equal (fields[1], "ok");
    }
  *ret_found = g_strdup ("the self-test exited without a result");
  return FALSE;
}

/* Returns a command that makes cgroups available, or "". Containers have no systemd user
 * instance, so installing a session bus would not help there. */
static const char *
find_cgroups_remedy (void)
{
  g_autofree char *path = g_strdup_printf ("/run/user/%u/systemd", (guint)getuid ());

  return g_file_test (path, G_FILE_TEST_IS_DIR) ? INSTALL "dbus-user-session" : "";
}

static const char *
find_folder_remedy (void)
{
  if (!g_file_test ("/dev/fuse", G_FILE_TEST_EXISTS)
      && g_file_test ("/.dockerenv", G_FILE_TEST_EXISTS))
    return "docker run --device /dev/fuse …";
  return "sudo modprobe fuse; sudo chmod 666 /dev/fuse";
}

static gboolean
probe_helper (InfSandboxSupport *report, const char *layer_dir)
{
  g_autofree char *helper = inf_paths_helper ("infinity-sandbox");
  const char *argv[] = { helper, "--self-test", layer_dir, NULL };
  g_autoptr (GError) error = NULL;
  g_autofree char *output = capture_output (argv, &error);
  g_autofree char *namespaces = NULL;
  g_autofree char *network = NULL;
  g_autofree char *cgroups = NULL;
  g_autofree char *folder = NULL;
  g_autofree char *overlay = NULL;
  g_autofree char *inputs = NULL;
  g_autofree char *guard = NULL;
  g_autofree char *remedy = inf_namespaces_remedy ();
  const char *printed = output ? output : "";
  gboolean has_namespaces = inf_sandbox_probe_parse_line (printed, "user-namespaces", &namespaces);
  gboolean has_network = inf_sandbox_probe_parse_line (printed, "job-network", &network);
  gboolean has_cgroups = inf_sandbox_probe_parse_line (printed, "cgroups", &cgroups);

  add_finding (report, "user-namespaces", has_namespaces, TRUE, error ? error->message : namespaces,
               PURPOSE_NAMESPACES, error ? "reinstall Infinity" : remedy);
  add_finding (report, "job-network", has_network, TRUE, error ? error->message : network,
               PURPOSE_NETWORK, has_namespaces ? "sudo modprobe veth" : remedy);
  add_finding (report, "cgroups", has_cgroups, FALSE, error ? error->message : cgroups,
               PURPOSE_CGROUPS, find_cgroups_remedy ());
  report->can_share_folder = inf_sandbox_probe_parse_line (printed, "shared-folder", &folder);
  add_finding (report, "shared-folder", report->can_share_folder, FALSE,
               error ? error->message : folder, PURPOSE_FOLDER,
               has_namespaces ? find_folder_remedy () : remedy);
  report->can_guard_sockets = inf_sandbox_probe_parse_line (printed, "direct-sockets", &guard);
  add_finding (report, "direct-sockets", report->can_guard_sockets, FALSE,
               error ? error->message : guard, PURPOSE_DIRECT, has_namespaces ? "" : remedy);
  /* These are not capabilities to show, because all jobs run without them. */
  report->can_overlay = inf_sandbox_probe_parse_line (printed, "overlay", &overlay);
  if (has_namespaces && !report->can_overlay)
    g_message ("software environments will use more disk space: %s", overlay);
  report->can_mount_inputs = inf_sandbox_probe_parse_line (printed, "input-overlay", &inputs);
  if (has_namespaces && !report->can_mount_inputs)
    g_message ("each job will get a copy of its input files: %s", inputs);
  return has_namespaces && has_network;
}

/* A test that starts a sandbox, runs `true` and stops the sandbox. */
typedef struct
{
  GMainLoop *loop;
  GError *error;
  int wait_status;
} Trial;

static void
on_trial_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Trial *trial = user_data;

  inf_sandbox_stop_finish (INF_SANDBOX (source), result, trial->error ? NULL : &trial->error);
  g_main_loop_quit (trial->loop);
}

static void
stop_trial (InfSandbox *sandbox, Trial *trial)
{
  inf_sandbox_stop_async (sandbox, on_trial_stopped, trial);
}

static void
on_trial_ran (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Trial *trial = user_data;

  inf_sandbox_exec_finish (INF_SANDBOX (source), result, &trial->wait_status, &trial->error);
  stop_trial (INF_SANDBOX (source), trial);
}

static void
on_trial_started (GObject *source, GAsyncResult *result, gpointer user_data)
{
  static const char *const argv[] = { "true", NULL };
  static const int no_fds[3] = { -1, -1, -1 };
  Trial *trial = user_data;

  if (inf_sandbox_start_finish (INF_SANDBOX (source), result, &trial->error))
    inf_sandbox_exec_async (INF_SANDBOX (source), argv, NULL, no_fds, NULL, on_trial_ran, trial);
  else
    stop_trial (INF_SANDBOX (source), trial);
}

static gboolean
try_sandbox (GError **error)
{
  g_autofree char *dir = g_dir_make_tmp ("infinity-probe-XXXXXX", error);
  g_autoptr (GMainContext) context = g_main_context_new ();
  Trial trial = { 0 };

  if (!dir)
    return FALSE;
  g_main_context_push_thread_default (context);
  trial.loop = g_main_loop_new (context, FALSE);
  g_autoptr (InfSandbox) sandbox = inf_sandbox_new (inf_sandbox_config_new (dir, 2));
  inf_sandbox_start_async (sandbox, NULL, on_trial_started, &trial);
  g_main_loop_run (trial.loop);
  g_main_loop_unref (trial.loop);
  g_main_context_pop_thread_default (context);
  g_rmdir (dir);
  if (!trial.error && trial.wait_status != 0)
    g_set_error (&trial.error, INF_ERROR, INF_ERROR_UNSUPPORTED,
                 "bwrap cannot run a program (wait status %d)", trial.wait_status);
  if (trial.error)
    g_propagate_error (error, trial.error);
  return trial.error == NULL;
}

static void
probe_bubblewrap (InfSandboxSupport *report, gboolean helper_works)
{
  g_autofree char *program = inf_portable_find_bubblewrap ();
  const char *argv[] = { program, "--version", NULL };
  g_autoptr (GError) error = NULL;
  g_autofree char *version = capture_output (argv, &error);
  gboolean works = version && helper_works && try_sandbox (&error);
  g_autofree char *remedy = version ? inf_namespaces_remedy () : g_strdup (INSTALL "bubblewrap");

  if (version && !helper_works)
    add_finding (report, "bubblewrap", FALSE, TRUE,
                 "not tested, because it needs user namespaces and the job network",
                 PURPOSE_BUBBLEWRAP, remedy);
  else
    add_finding (report, "bubblewrap", works, TRUE, works ? version : error->message,
                 PURPOSE_BUBBLEWRAP, remedy);
}

/**
 * inf_sandbox_probe:
 * @state_dir: a writable directory on the file system of the software cache
 *
 * Tests this machine's sandbox support by creating a real sandbox, instead of reading system
 * settings. The result is not cached. Blocks for a few tenths of a second, and at most 30 s.
 *
 * Returns: (transfer full): the test results
 */
InfSandboxSupport *
inf_sandbox_probe (const char *state_dir)
{
  InfSandboxSupport *report = inf_sandbox_support_new ();
  g_autofree char *layer_dir = g_build_filename (state_dir, "overlay-probe-XXXXXX", NULL);
  gboolean has_layer_dir = g_mkdtemp (layer_dir) != NULL;

  /* The uid of a lease must be able to read it, whatever the umask is. */
  if (has_layer_dir)
    g_chmod (layer_dir, 0755);
  probe_bubblewrap (report, probe_helper (report, layer_dir));
  if (has_layer_dir)
    inf_tree_remove (layer_dir, NULL);
  return report;
}
