#include "grid/runtime/gpu/inf-gpu-self-test.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-paths.h"
#include "common/inf-sanitize.h"
#include "common/inf-tree.h"
#include "grid/runtime/preload/inf-write-mark.h"
#include "grid/runtime/sandbox/inf-sandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <glib-unix.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <sysexits.h>
#include <unistd.h>

/* Runs infinity-gpu-test in a sandbox with the host's own software. If that fails, it runs again
 * outside, which shows whether the sandbox or the driver is at fault. */

#define PROGRAM "infinity-gpu-test"
#define PROGRAM_PATH "/infinity/gpu-test"
/* A driver takes several seconds to start a card that is not in use. */
#define TIMEOUT_S 30
#define MEMORY_BYTES (1 << 30)
#define MAX_OUTPUT_BYTES 4096
#define MAX_LINE_BYTES 400
#define MAX_MODEL_BYTES 64

/* One run of the program, in the calling thread's own main context. */
typedef struct
{
  GMainContext *context;
  GSource *limit; /* is destroyed by the timeout or by cancellation */
  GAsyncResult *result;
  int pipe_fds[2];
} Run;

static guint
get_timeout_s (void)
{
  const char *text = g_getenv ("INFINITY_GPU_TIMEOUT");

  return text ? (guint)atoi (text) : TIMEOUT_S;
}

static gboolean
remove_source (gpointer user_data)
{
  return G_SOURCE_REMOVE;
}

static gboolean
run_begin (Run *run, GCancellable *cancellable, GError **error)
{
  g_autoptr (GSource) cancelled = g_cancellable_source_new (cancellable);

  *run = (Run){ g_main_context_new (), g_timeout_source_new (get_timeout_s () * 1000),
                .pipe_fds = { -1, -1 } };
  g_main_context_push_thread_default (run->context);
  g_source_set_dummy_callback (cancelled);
  g_source_add_child_source (run->limit, cancelled);
  g_source_set_callback (run->limit, remove_source, NULL, NULL);
  g_source_attach (run->limit, run->context);
  return g_unix_open_pipe (run->pipe_fds, FD_CLOEXEC, error)
         && g_unix_set_fd_nonblocking (run->pipe_fds[0], TRUE, error);
}

static void
run_clear (Run *run)
{
  g_source_destroy (run->limit);
  g_source_unref (run->limit);
  while (g_main_context_iteration (run->context, FALSE))
    ;
  g_clear_object (&run->result);
  inf_fd_clear (&run->pipe_fds[0]);
  inf_fd_clear (&run->pipe_fds[1]);
  g_main_context_pop_thread_default (run->context);
  g_main_context_unref (run->context);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Run, run_clear)

static void
store_result (GObject *source, GAsyncResult *result, gpointer slot)
{
  g_set_object ((GAsyncResult **)slot, result);
}

static gboolean
await_result (Run *run, GError **error)
{
  g_clear_object (&run->result);
  while (!run->result && !g_source_is_destroyed (run->limit))
    g_main_context_iteration (run->context, TRUE);
  if (!run->result)
    return inf_error_set (error, INF_ERROR_TIMED_OUT, "no result after %u s", get_timeout_s ());
  return TRUE;
}

/* Returns: (transfer full) (nullable): the last line of a program that has succeeded */
static char *
read_output (Run *run, int wait_status, GError **error)
{
  char output[MAX_OUTPUT_BYTES] = "";

  if (read (run->pipe_fds[0], output, sizeof output - 1) < 0)
    g_debug ("the self-test printed nothing");
  g_strchomp (output);
  const char *newline = strrchr (output, '\n');
  if (wait_status == 0)
    return g_strdup (newline ? newline + 1 : output);
  g_autofree char *line = inf_sanitize_line (g_strdelimit (output, "\n", ' '), -1, MAX_LINE_BYTES);
  int status = WIFEXITED (wait_status) ? WEXITSTATUS (wait_status) : 128 + WTERMSIG (wait_status);
  if (status > 128)
    inf_error_set (error, INF_ERROR_FAILED, "crashed with signal %d", status - 128);
  else
    inf_error_set (error, status == EX_TEMPFAIL ? INF_ERROR_BUSY : INF_ERROR_FAILED, "%s",
                   *line ? line : "failed without a message");
  return NULL;
}

static gboolean
exec_in_sandbox (Run *run, InfSandbox *sandbox, const char *address, int *ret_wait_status,
                 GError **error)
{
  const char *argv[] = { PROGRAM_PATH, "--alone", address, NULL };
  const int fds[] = { -1, run->pipe_fds[1], run->pipe_fds[1] };

  inf_sandbox_start_async (sandbox, NULL, store_result, &run->result);
  if (!await_result (run, error) || !inf_sandbox_start_finish (sandbox, run->result, error))
    return FALSE;
  inf_sandbox_exec_async (sandbox, argv, NULL, fds, NULL, store_result, &run->result);
  if (!await_result (run, error))
    return FALSE;
  return inf_sandbox_exec_finish (sandbox, run->result, ret_wait_status, error);
}

static char *
run_inside (const InfGpuCard *card, const char *dir, GCancellable *cancellable, GError **error)
{
  g_autofree char *program = inf_paths_helper (PROGRAM);
  g_autofree char *opens = inf_paths_helper ("infinity-opens.so");
  g_autoptr (GAsyncResult) stopped = NULL;
  g_auto (Run) run = { 0 };
  int wait_status = 0;

  if (!run_begin (&run, cancellable, error))
    return NULL;
  InfSandboxConfig *config = inf_sandbox_config_new (dir, INF_SANDBOX_FIRST_HOST_INDEX);
  config->limits.memory_bytes = MEMORY_BYTES;
  config->limits.lowest_priority = FALSE;
  inf_sandbox_config_add_bind (config, program, PROGRAM_PATH);
  inf_sandbox_config_add_bind (config, opens, INF_OPENS_LIBRARY_PATH);
  inf_sandbox_config_set_device (config, card->device);
  g_autoptr (InfSandbox) sandbox = inf_sandbox_new (config);
  gboolean has_exited = exec_in_sandbox (&run, sandbox, card->address, &wait_status, error);
  inf_sandbox_stop_async (sandbox, store_result, &stopped);
  while (!stopped)
    g_main_context_iteration (run.context, TRUE);
  return has_exited ? read_output (&run, wait_status, error) : NULL;
}

/* Gives the program the libraries and variables that it has in the sandbox. */
static gboolean
set_environment (GSubprocessLauncher *launcher, const InfDevice *device, const char *dir,
                 GError **error)
{
  for (guint i = 0; i < device->files->len; i++)
    {
      const InfDeviceFile *file = device->files->pdata[i];
      g_autofree char *name = g_path_get_basename (file->name);
      g_autofree char *path = g_build_filename (dir, name, NULL);

      if (!g_str_has_prefix (file->name, "lib/"))
        continue;
      if (symlink (file->host_path, path) < 0)
        return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", path);
    }
  g_subprocess_launcher_set_environ (launcher, device->variables);
  g_subprocess_launcher_setenv (launcher, "LD_LIBRARY_PATH", dir, TRUE);
  g_subprocess_launcher_setenv (launcher, "CUDA_CACHE_DISABLE", "1", TRUE);
  return TRUE;
}

static char *
run_outside (const InfGpuCard *card, const char *dir, GCancellable *cancellable, GError **error)
{
  g_autofree char *program = inf_paths_helper (PROGRAM);
  g_autoptr (GSubprocessLauncher) launcher
      = g_subprocess_launcher_new (G_SUBPROCESS_FLAGS_STDERR_MERGE);
  g_autoptr (GCancellable) waiting = g_cancellable_new ();
  g_auto (Run) run = { 0 };

  if (!run_begin (&run, cancellable, error)
      || !set_environment (launcher, card->device, dir, error))
    return NULL;
  g_subprocess_launcher_take_stdout_fd (launcher, g_steal_fd (&run.pipe_fds[1]));
  g_autoptr (GSubprocess) process
      = g_subprocess_launcher_spawn (launcher, error, program, card->address, NULL);
  if (!process)
    return NULL;
  g_subprocess_wait_async (process, waiting, store_result, &run.result);
  if (await_result (&run, error))
    return read_output (&run, g_subprocess_get_status (process), error);
  /* A process that hangs in the kernel may never exit. */
  g_subprocess_force_exit (process);
  g_cancellable_cancel (waiting);
  return NULL;
}

typedef char *(*RunFunc) (const InfGpuCard *card, const char *dir, GCancellable *cancellable,
                          GError **error);

static char *
run_with_dir (RunFunc func, const InfGpuCard *card, GCancellable *cancellable, GError **error)
{
  g_autofree char *dir = g_dir_make_tmp ("infinity-gpu-XXXXXX", error);

  if (!dir)
    return NULL;
  char *line = func (card, dir, cancellable, error);
  inf_tree_remove (dir, NULL);
  return line;
}

static gboolean
check_nodes (const InfDevice *device, GError **error)
{
  for (guint i = 0; i < device->nodes->len; i++)
    {
      const InfDeviceFile *node = device->nodes->pdata[i];

      if (!g_file_test (node->host_path, G_FILE_TEST_EXISTS))
        return inf_error_set (error, INF_ERROR_NOT_FOUND,
                              "%s is missing; run 'sudo nvidia-modprobe -u -c 0' and 'nvidia-smi'",
                              node->host_path);
      if (access (node->host_path, R_OK | W_OK) < 0)
        return inf_error_set_errno (error, INF_ERROR_DENIED, "cannot open %s", node->host_path);
    }
  return TRUE;
}

static gboolean
parse_result (InfGpuCard *card, const char *line, GError **error)
{
  g_auto (GStrv) fields = g_strsplit (line, "\t", -1);

  if (g_strv_length (fields) != 4 || !g_str_equal (fields[0], "ok") || !*fields[1]
      || !g_ascii_string_to_unsigned (fields[2], 10, 1, G_MAXINT64, &card->memory_bytes, NULL))
    return inf_error_set (error, INF_ERROR_INVALID, "exited without a result");
  card->model = inf_sanitize_line (fields[1], -1, MAX_MODEL_BYTES);
  card->details = inf_sanitize_line (fields[3], -1, MAX_LINE_BYTES);
  return TRUE;
}

/**
 * inf_gpu_self_test_run:
 *
 * Sets either the model, memory and details of @card, or its problem. Blocks for up to two minutes.
 */
void
inf_gpu_self_test_run (InfGpuCard *card, GCancellable *cancellable)
{
  g_autoptr (GError) inside_error = NULL;
  g_autoptr (GError) outside_error = NULL;
  g_autoptr (GError) error = NULL;

  /* Nodes are often missing after a boot. The driver creates them on first use with a setuid
   * program, which cannot work in a sandbox. */
  if (!check_nodes (card->device, NULL))
    g_free (run_with_dir (run_outside, card, cancellable, NULL));
  if (!check_nodes (card->device, &error))
    {
      card->problem = g_strdup (error->message);
      return;
    }
  g_autofree char *inside = run_with_dir (run_inside, card, cancellable, &inside_error);
  if (inside && parse_result (card, inside, &inside_error))
    return;
  g_autofree char *outside = run_with_dir (run_outside, card, cancellable, &outside_error);
  gboolean is_busy_outside = g_error_matches (outside_error, INF_ERROR, INF_ERROR_BUSY);
  /* The other program may have ended between the two runs. */
  card->is_busy
      = g_error_matches (inside_error, INF_ERROR, INF_ERROR_BUSY) && (outside || is_busy_outside);
  if (card->is_busy && is_busy_outside)
    card->problem = g_strdup_printf (
        "the card is busy, and will be tested again in a few minutes: %s", inside_error->message);
  else if (outside)
    card->problem = g_strdup_printf ("the self-test passes outside the sandbox, so the card works "
                                     "and Infinity cannot use it. Inside: %s",
                                     inside_error->message);
  else
    card->problem = g_strdup_printf ("the self-test also fails outside the sandbox, so the card or "
                                     "its driver is at fault. Inside: %s. Outside: %s",
                                     inside_error->message, outside_error->message);
}
