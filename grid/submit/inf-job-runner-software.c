#include "grid/submit/inf-job-runner-private.h"

#include "common/inf-error.h"
#include "grid/software/inf-image.h"

/* Provides a job's software to its hosts while the job is staging. */

typedef struct
{
  InfJobCall *call;
  InfSoftware *software;
  InfCopy *copy;
} Restoring;

static void
restore_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  const Restoring *restoring = task_data;
  const InfJobRunner *runner = restoring->call->runner;
  const char *path = inf_job_get_spec (runner->job)->image;
  GError *error = NULL;
  InfSoftware *image
      = inf_image_read (path, inf_software_finder_get_cache_dir (runner->context->software_finder),
                        restoring->copy, &error);

  if (image && g_str_equal (image->content_dir, restoring->software->content_dir))
    {
      g_task_return_pointer (task, image, (GDestroyNotify)inf_software_unref);
      return;
    }
  if (image)
    g_set_error (&error, INF_ERROR, INF_ERROR_INVALID,
                 "the image '%s' changed after the job was submitted; submit the job again", path);
  inf_software_unref (image);
  g_task_return_error (task, error);
}

static void
on_restored (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Restoring *restoring = user_data;
  InfJobCall *call = restoring->call;
  g_autoptr (GError) error = NULL;
  g_autoptr (InfSoftware) image = g_task_propagate_pointer (G_TASK (result), &error);

  if (inf_job_call_is_still_staging (call) && !call->runner->is_suspended)
    {
      if (image)
        {
          /* Take over the lock. */
          restoring->software->content_fd = g_steal_fd (&image->content_fd);
          inf_job_runner_stage (call->runner, &(InfJobAction){ .round = call->round });
        }
      else
        inf_job_runner_handle (call->runner, &(InfJobEvent){ .type = INF_JOB_EVENT_STAGE_FAILED,
                                                             .round = call->round,
                                                             .code = inf_job_event_code_for (error),
                                                             .text = error->message });
    }
  inf_software_unref (restoring->software);
  inf_copy_unref (restoring->copy);
  inf_job_call_free (call);
}

/* Unpacks the job's image again if it was evicted while the job was queued, and then calls
 * inf_job_runner_stage(). Returns FALSE, and does nothing, if there is no need to. */
gboolean
inf_job_runner_restore_image (InfJobRunner *runner, guint round)
{
  if (!runner->software || !runner->software->content_dir || runner->software->content_fd >= 0)
    return FALSE;
  Restoring *restoring = g_new0 (Restoring, 1);
  g_autoptr (GTask) task = g_task_new (NULL, NULL, on_restored, restoring);

  inf_job_runner_watch_hashing (runner, inf_copy_new ());
  restoring->call = inf_job_call_new (runner, round, NULL);
  restoring->software = inf_software_ref (runner->software);
  restoring->copy = inf_copy_ref (runner->hashing);
  g_task_set_task_data (task, restoring, NULL);
  g_task_run_in_thread (task, restore_in_thread);
  return TRUE;
}

/* No host is at fault, and another attempt would fail in the same way. */
static void
on_upload_failed (InfSoftwareUpload *upload, const GError *error, gpointer user_data)
{
  InfJobRunner *self = user_data;
  const InfJobEvent event = {
    .type = INF_JOB_EVENT_STAGE_FAILED,
    .round = inf_job_get_round (self->job),
    .code = inf_job_event_code_for (error),
    .text = error->message,
  };

  if (upload == self->upload)
    inf_job_runner_handle (self, &event);
}

/* Starts accepting the hosts' requests for the job's software. */
void
inf_job_runner_start_upload (InfJobRunner *self)
{
  inf_job_runner_watch_hashing (self, inf_copy_new ());
  self->upload = inf_software_upload_new (self->context->store, self->software, self->hashing);
  g_signal_connect_object (self->upload, "failed", G_CALLBACK (on_upload_failed), self, 0);
}

static void
on_software_served (GObject *source, GAsyncResult *result, gpointer call)
{
  g_autoptr (GError) error = NULL;
  InfJobObject object;

  if (!inf_software_upload_serve_finish (result, &object, &error))
    {
      inf_link_call_return_error (call, error);
      return;
    }
  g_autoptr (GBytes) reply = inf_software_reply_encode (&object);
  inf_link_call_return (call, reply);
}

/**
 * inf_job_runner_serve_software:
 * @runner: (nullable): the active job that @request names
 * @call: (transfer full): a `software.files` call from any peer
 */
void
inf_job_runner_serve_software (InfJobRunner *runner, InfLinkCall *call,
                               const InfSoftwareRequest *request)
{
  if (runner && runner->upload)
    {
      inf_software_upload_serve_async (runner->upload, inf_link_call_get_peer_id (call), request,
                                       on_software_served, call);
      return;
    }
  g_autoptr (GError) error
      = g_error_new_literal (INF_ERROR, INF_ERROR_NOT_FOUND, "the job is not sending its software");
  inf_link_call_return_error (call, error);
}
