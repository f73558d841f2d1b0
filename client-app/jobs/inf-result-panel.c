#include "client-app/jobs/inf-result-panel.h"

#include "client-app/jobs/inf-output-item.h"
#include "common/inf-hint.h"
#include "libinfinity/client/inf-reply.h"

#include <glib/gi18n.h>

/* A long list of files is requested less often. */
#define POLL_INTERVAL_US G_TIME_SPAN_SECOND
#define POLL_INTERVAL_PER_FILE_US G_TIME_SPAN_MILLISECOND

G_DEFINE_FINAL_TYPE (InfJobResult, inf_job_result, INF_TYPE_ITEM)

/* The job's notices report any missing files. */
static char *
format_warning (InfJobResult *self)
{
  GString *text = g_string_new (self->error);

  if (!self->view.is_complete && self->view.n_missing == 0 && self->has_files)
    g_string_append_printf (text, "\n%s",
                            _ ("The job did not finish, so its output files may be incomplete."));
  return g_strchug (g_string_free (text, FALSE));
}

static void
derive (gpointer item)
{
  InfJobResult *self = item;

  self->has_files = self->view.outputs->len > 0;
  self->warning = format_warning (self);
}

static const InfField derived[] = {
  { "has-files", INF_BOOLEAN (InfJobResult, has_files) },
  { "warning", INF_STRING (InfJobResult, warning) },
};

static GCancellable *
renew_cancellable (InfJobResult *self)
{
  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  self->cancellable = g_cancellable_new ();
  return self->cancellable;
}

static int
compare_files (gconstpointer a, gconstpointer b)
{
  return inf_output_item_compare (*(InfOutputItem *const *)a, *(InfOutputItem *const *)b);
}

static void
announce_files (InfJobResult *self)
{
  g_ptr_array_sort (self->files, compare_files);
  g_signal_emit_by_name (self, "files-changed");
}

static void
on_loaded (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  InfJobResult *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = NULL;

  inf_dbus_results1_call_get_finish (INF_DBUS_RESULTS1 (proxy), &reply, result, &error);
  /* @self may be gone. */
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  if (error)
    inf_hint_remove_from_error (error);
  inf_set_string (&self->error, error ? g_strdup (error->message) : NULL);
  inf_item_update (self, reply);
  if (!reply)
    return;
  g_ptr_array_set_size (self->files, 0);
  for (guint i = 0; i < self->view.outputs->len; i++)
    {
      const InfOutputFileView *output = self->view.outputs->pdata[i];
      const InfJobFileView view
          = { output->name, output->size_bytes, output->host, .task = output->task };

      g_ptr_array_add (self->files, inf_output_item_new (&view, NULL, self->view.directory));
    }
  announce_files (self);
}

/* Loads the result of @job, or clears everything if it has none. */
void
inf_job_result_load (InfJobResult *self, InfClientModel *model, InfJobItem *job)
{
  g_set_object (&self->model, model);
  g_set_object (&self->job, job);
  self->next_poll_us = 0;
  if (*job->view.result)
    {
      InfDBusResults1 *results = inf_service_get_results (inf_client_model_get_service (model));
      GCancellable *cancellable = renew_cancellable (self);

      if (results)
        inf_dbus_results1_call_get (results, job->view.name, cancellable, on_loaded, self);
      return;
    }
  g_cancellable_cancel (self->cancellable);
  g_ptr_array_set_size (self->files, 0);
  announce_files (self);
  g_clear_pointer (&self->error, g_free);
  inf_item_set_record (self, &(InfResultView){ 0 });
}

/* An error keeps the last list, because the job's own state reports a silent host. */
static void
on_polled (GObject *proxy, GAsyncResult *result, gpointer user_data)
{
  InfJobResult *self = user_data;
  InfDBusJobs1 *jobs = INF_DBUS_JOBS1 (proxy);
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = NULL;

  inf_dbus_jobs1_call_list_files_finish (jobs, &reply, result, &error);
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  g_autoptr (GPtrArray) views
      = reply ? inf_reply_decode_list (&inf_job_file_view_type, reply) : NULL;
  self->next_poll_us = g_get_monotonic_time () + POLL_INTERVAL_US;
  if (!views)
    return;
  self->next_poll_us += views->len * POLL_INTERVAL_PER_FILE_US;
  g_ptr_array_set_size (self->files, 0);
  for (guint i = 0; i < views->len; i++)
    {
      const InfJobFileView *view = views->pdata[i];

      /* A host also lists the inputs, which keep their modification times. */
      if (self->job->view.is_array || view->modified_unix >= self->job->view.submitted_unix)
        g_ptr_array_add (self->files, inf_output_item_new (view, jobs, self->job->view.id));
    }
  announce_files (self);
}

/* Updates the files of a running job, if that is due. */
void
inf_job_result_poll (InfJobResult *self)
{
  if (!self->job || self->job->view.state != INF_JOB_RUNNING
      || !inf_client_model_is_up (self->model) || g_get_monotonic_time () < self->next_poll_us)
    return;
  self->next_poll_us = G_MAXINT64;
  inf_dbus_jobs1_call_list_files (inf_service_get_jobs (inf_client_model_get_service (self->model)),
                                  self->job->view.id, renew_cancellable (self), on_polled, self);
}

static void
inf_job_result_finalize (GObject *object)
{
  InfJobResult *self = INF_JOB_RESULT (object);

  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  g_ptr_array_unref (self->files);
  g_clear_object (&self->job);
  g_clear_object (&self->model);
  g_free (self->error);
  G_OBJECT_CLASS (inf_job_result_parent_class)->finalize (object);
}

static void
inf_job_result_class_init (InfJobResultClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_job_result_finalize;
  g_signal_new ("files-changed", INF_TYPE_JOB_RESULT, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
  inf_item_class_set_record (klass, &inf_result_view_type, offsetof (InfJobResult, view));
  inf_item_class_set_derived (klass, derived, G_N_ELEMENTS (derived), derive);
}

static void
inf_job_result_init (InfJobResult *self)
{
  self->files = g_ptr_array_new_with_free_func (g_object_unref);
}
