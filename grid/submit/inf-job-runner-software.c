#include "grid/submit/inf-job-runner-private.h"

#include "common/inf-error.h"

/* Provides a job's software to its hosts while the job is staging. */

/* No host is at fault, and another attempt would fail in the same way. */
static void
on_upload_failed (InfSoftwareUpload *upload, const GError *error, gpointer user_data)
{
  InfJobRunner *self = user_data;
  const InfJobEvent event = {
    .type = INF_JOB_EVENT_STAGE_FAILED,
    .round = self->job->round,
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
