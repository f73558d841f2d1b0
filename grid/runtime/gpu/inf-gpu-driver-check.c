#include "grid/runtime/gpu/inf-gpu-driver-check.h"

#include "common/inf-error.h"
#include "grid/software/inf-device-paths.h"

#ifdef __aarch64__
#define LOADER_PATH "/lib/ld-linux-aarch64.so.1"
#else
#define LOADER_PATH "/lib64/ld-linux-x86-64.so.2"
#endif
/* The loader is the submitter's, and runs unpaid. A real one needs a few milliseconds. */
#define TIMEOUT_MS 3000

static gboolean
on_timeout (gpointer cancellable)
{
  g_cancellable_cancel (cancellable);
  return G_SOURCE_CONTINUE;
}

static void
on_loader_exited (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  int wait_status = 0;

  g_source_remove (GPOINTER_TO_UINT (g_task_get_task_data (task)));
  /* A timeout on a busy host proves nothing, and a failed sandbox is reported elsewhere. */
  if (inf_sandbox_exec_finish (INF_SANDBOX (source), result, &wait_status, NULL)
      && wait_status != 0)
    g_task_return_new_error (
        task, INF_ERROR, INF_ERROR_FAILED,
        "the job's software cannot load the GPU's driver, because its glibc is "
        "missing, as in Alpine's images, or is incomplete or too old");
  else
    g_task_return_boolean (task, TRUE);
}

/**
 * inf_gpu_driver_check_async:
 * @sandbox: a job's, which has started with cards
 *
 * Asks the job's own dynamic loader whether it can load the host's driver. The job's root is the
 * submitter's, so the answer says nothing about the cards.
 */
void
inf_gpu_driver_check_async (InfSandbox *sandbox, GAsyncReadyCallback callback, gpointer user_data)
{
  const char *const argv[]
      = { LOADER_PATH, "--list", INF_DEVICE_LIBRARY_DIR "/libcuda.so.1", NULL };
  GTask *task = g_task_new (sandbox, NULL, callback, user_data);
  GCancellable *cancellable = g_cancellable_new ();
  guint timer = g_timeout_add_full (G_PRIORITY_DEFAULT, TIMEOUT_MS, on_timeout, cancellable,
                                    g_object_unref);

  g_task_set_task_data (task, GUINT_TO_POINTER (timer), NULL);
  inf_sandbox_exec_async (sandbox, argv, "/", (int[]){ -1, -1, -1 }, cancellable, on_loader_exited,
                          task);
}

/* @error: #INF_ERROR_FAILED if the driver does not load */
gboolean
inf_gpu_driver_check_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}
