#include "client-app/jobs/inf-client-log.h"

#include "common/inf-report-filter.h"
#include "widgets/log/inf-log-lines.h"

/* The maximum size of a reply to Jobs1.ReadLog. */
#define READ_SIZE_BYTES 65536

/**
 * InfClientLog:
 *
 * Follows a job's log and appends it to a view, without the program's progress reports. Create a
 * new reader after infinityd restarts.
 */
struct _InfClientLog
{
  InfDBusJobs1 *jobs;
  GCancellable *cancellable;
  char *job;
  InfLogView *view;    /* not owned */
  guint64 read_bytes;  /* the offset of the next read */
  guint64 known_bytes; /* the last reported size */
  gboolean is_reading;
  InfReportFilter filter;
  GByteArray *text;
};

static void read_more (InfClientLog *self);

static void
on_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) data = NULL;
  InfClientLog *self;
  const guint8 *bytes;
  gsize size_bytes;

  if (!inf_dbus_jobs1_call_read_log_finish (INF_DBUS_JOBS1 (source), &data, result, &error)
      && g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  self = user_data;
  self->is_reading = FALSE;
  if (error)
    {
      g_dbus_error_strip_remote_error (error);
      inf_log_view_set_error (self->view, error->message);
      return;
    }
  bytes = g_variant_get_fixed_array (data, &size_bytes, 1);
  g_byte_array_set_size (self->text, 0);
  inf_report_filter_feed (&self->filter, bytes, size_bytes, self->text);
  if (self->text->len)
    inf_log_view_append (self->view, self->text->data, self->text->len);
  self->read_bytes += size_bytes;
  /* More data may follow a full reply. */
  if (size_bytes > 0 && (size_bytes == READ_SIZE_BYTES || self->read_bytes < self->known_bytes))
    read_more (self);
  else
    inf_log_view_set_loading (self->view, FALSE);
}

static void
read_more (InfClientLog *self)
{
  if (self->is_reading)
    return;
  self->is_reading = TRUE;
  inf_dbus_jobs1_call_read_log (self->jobs, self->job, self->read_bytes, self->cancellable, on_read,
                                self);
}

static void
on_log_appended (InfDBusJobs1 *jobs, const char *id, guint64 size_bytes, gpointer user_data)
{
  InfClientLog *self = user_data;

  if (!g_str_equal (id, self->job))
    return;
  self->known_bytes = size_bytes;
  if (size_bytes > self->read_bytes)
    read_more (self);
}

/**
 * inf_client_log_new:
 * @job: a full job ID
 * @size_bytes: the log's current size; the start of a log that exceeds the view's limit is skipped
 * @view: is cleared first, and must outlive the reader
 */
InfClientLog *
inf_client_log_new (InfService *service, const char *job, guint64 size_bytes, InfLogView *view)
{
  InfClientLog *self = g_new0 (InfClientLog, 1);

  self->jobs = g_object_ref (inf_service_get_jobs (service));
  self->cancellable = g_cancellable_new ();
  self->job = g_strdup (job);
  self->text = g_byte_array_new ();
  self->view = view;
  self->known_bytes = size_bytes;
  self->read_bytes = size_bytes > INF_LOG_MAX_BYTES ? size_bytes - INF_LOG_MAX_BYTES : 0;
  inf_log_view_clear (view);
  inf_log_view_set_error (view, NULL);
  inf_log_view_set_skipped (view, self->read_bytes);
  inf_log_view_set_loading (view, TRUE);
  g_signal_connect (self->jobs, "log-appended", G_CALLBACK (on_log_appended), self);
  read_more (self);
  return self;
}

void
inf_client_log_free (InfClientLog *self)
{
  if (!self)
    return;
  g_cancellable_cancel (self->cancellable);
  g_signal_handlers_disconnect_by_data (self->jobs, self);
  g_object_unref (self->cancellable);
  g_object_unref (self->jobs);
  g_byte_array_unref (self->text);
  g_free (self->job);
  g_free (self);
}
