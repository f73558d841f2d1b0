#include "client-app/jobs/inf-client-log.h"

#include "common/inf-hint.h"
#include "libinfinity/views/inf-report-filter.h"

#include <gio/gunixfdlist.h>
#include <gio/gunixinputstream.h>
#include <unistd.h>

#define READ_SIZE_BYTES 65536
/* More than the view shows, because progress reports and overwritten lines take no space there. */
#define MAX_BACKLOG_BYTES (16 * 1024 * 1024)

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
  InfLogView *view;      /* not owned */
  GInputStream *file;    /* NULL until the job has a log */
  guint64 skipped_bytes; /* the length of the start that the view has no space for */
  gboolean is_reading;
  gboolean has_grown; /* whether output was announced since the current read started */
  InfReportFilter filter;
  GByteArray *text;
  GString *banners;
  GtkLabel *banner_label; /* not owned */
};

static void read_more (InfClientLog *self);

static void
end_read (InfClientLog *self, GError *error, gboolean has_data)
{
  self->is_reading = FALSE;
  if (error)
    {
      inf_hint_remove_from_error (error);
      inf_log_view_set_error (self->view, error->message);
    }
  else if (has_data || self->has_grown)
    read_more (self);
  else
    inf_log_view_set_loading (self->view, FALSE);
}

static void
on_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfClientLog *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) bytes
      = g_input_stream_read_bytes_finish (G_INPUT_STREAM (source), result, &error);
  gsize size_bytes = bytes ? g_bytes_get_size (bytes) : 0;

  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  g_byte_array_set_size (self->text, 0);
  if (size_bytes > 0)
    {
      g_autoptr (GBytes) shown = inf_report_filter_take_banners (bytes, self->banners);
      g_autofree char *banners = g_utf8_make_valid (self->banners->str, (gssize)self->banners->len);

      gtk_label_set_label (self->banner_label, g_strchomp (banners));
      inf_report_filter_feed (&self->filter, g_bytes_get_data (shown, NULL),
                              g_bytes_get_size (shown), self->text);
    }
  if (self->text->len)
    inf_log_view_append (self->view, self->text->data, self->text->len);
  end_read (self, error, size_bytes > 0);
}

static void
on_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfClientLog *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GUnixFDList) files = NULL;
  int fd = -1;

  if (inf_dbus_jobs1_call_open_log_finish (INF_DBUS_JOBS1 (source), NULL, &files, result, &error)
      && files && g_unix_fd_list_get_length (files) > 0)
    fd = g_unix_fd_list_get (files, 0, &error);
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  if (fd >= 0)
    {
      g_autofree char *link = g_strdup_printf ("/proc/self/fd/%d", fd);
      g_autofree char *path = g_file_read_link (link, NULL);

      /* The files of a system service belong to another user. */
      if (path && access (path, R_OK) == 0)
        inf_log_view_set_path (self->view, path);
      lseek (fd, (off_t)self->skipped_bytes, SEEK_SET);
      self->file = g_unix_input_stream_new (fd, TRUE);
    }
  end_read (self, error, fd >= 0);
}

static void
read_more (InfClientLog *self)
{
  self->is_reading = TRUE;
  self->has_grown = FALSE;
  if (self->file)
    g_input_stream_read_bytes_async (self->file, READ_SIZE_BYTES, G_PRIORITY_DEFAULT,
                                     self->cancellable, on_read, self);
  else
    inf_dbus_jobs1_call_open_log (self->jobs, self->job, NULL, self->cancellable, on_opened, self);
}

static void
on_log_appended (InfDBusJobs1 *jobs, const char *id, guint64 size_bytes, gpointer user_data)
{
  InfClientLog *self = user_data;

  if (!g_str_equal (id, self->job))
    return;
  self->has_grown = TRUE;
  if (!self->is_reading)
    read_more (self);
}

/**
 * inf_client_log_new:
 * @job: a full job ID
 * @size_bytes: the log's current size; the start of a log that exceeds the view's limit is skipped
 * @view: is cleared first, and must outlive the reader
 * @banner_label: gets Open MPI's banners instead of @view, and must outlive the reader too
 */
InfClientLog *
inf_client_log_new (InfService *service, const char *job, guint64 size_bytes, InfLogView *view,
                    GtkLabel *banner_label)
{
  InfClientLog *self = g_new0 (InfClientLog, 1);

  self->jobs = g_object_ref (inf_service_get_jobs (service));
  self->cancellable = g_cancellable_new ();
  self->job = g_strdup (job);
  self->text = g_byte_array_new ();
  self->view = view;
  self->banners = g_string_new (NULL);
  self->banner_label = banner_label;
  self->skipped_bytes = size_bytes > MAX_BACKLOG_BYTES ? size_bytes - MAX_BACKLOG_BYTES : 0;
  inf_log_view_clear (view);
  inf_log_view_set_error (view, NULL);
  if (self->skipped_bytes > 0)
    inf_log_view_mark_truncated (view);
  inf_log_view_set_loading (view, TRUE);
  g_signal_connect (self->jobs, "log-appended", G_CALLBACK (on_log_appended), self);
  read_more (self);
  return self;
}

void
inf_client_log_free (InfClientLog *self)
{
  g_cancellable_cancel (self->cancellable);
  g_signal_handlers_disconnect_by_data (self->jobs, self);
  g_object_unref (self->cancellable);
  g_object_unref (self->jobs);
  g_clear_object (&self->file);
  g_byte_array_unref (self->text);
  g_string_free (self->banners, TRUE);
  g_free (self->job);
  g_free (self);
}
