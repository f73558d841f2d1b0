#include "client-app/jobs/inf-output-item.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-hint.h"
#include "common/inf-picture-name.h"
#include "widgets/inf-ui-format.h"

#include <gio/gunixoutputstream.h>
#include <glib/gi18n.h>
#include <sys/mman.h>

/* A file of a running job is previewed from a copy in memory. */
#define MAX_LIVE_BYTES (64 * 1024 * 1024)

G_DEFINE_FINAL_TYPE (InfOutputItem, inf_output_item, G_TYPE_OBJECT)

/* Puts images first, and then sorts by name. Returns 0 for two versions of the same file. */
int
inf_output_item_compare (const InfOutputItem *one, const InfOutputItem *other)
{
  if (one->is_image != other->is_image)
    return other->is_image - one->is_image;
  int order = strverscmp (one->view->name, other->view->name);
  /* Only running jobs can have files with the same name on several hosts. */
  if (order == 0 && one->jobs && other->jobs)
    return strcmp (one->view->host, other->view->host);
  return order;
}

/* Returns (transfer full) a text such as "13 bytes from elm". */
char *
inf_output_item_describe (InfOutputItem *self)
{
  g_autofree char *size = inf_ui_format_size (self->view->size_bytes);
  const char *host = self->view->host;

  return *host ? g_strdup_printf (_ ("%s from %s"), size, host) : g_strdup (size);
}

static gboolean
copy_parts (InfOutputItem *self, GOutputStream *stream, guint64 max_bytes,
            GCancellable *cancellable, GError **error)
{
  for (guint64 offset = 0; offset < max_bytes;)
    {
      g_autoptr (GVariant) part = NULL;

      if (!inf_dbus_jobs1_call_read_file_sync (self->jobs, self->location, self->view->host,
                                               self->view->name, offset, &part, cancellable, error))
        return FALSE;
      if (g_variant_get_size (part) == 0)
        break;
      if (!g_output_stream_write_all (stream, g_variant_get_data (part), g_variant_get_size (part),
                                      NULL, cancellable, error))
        return FALSE;
      offset += g_variant_get_size (part);
    }
  return g_output_stream_close (stream, cancellable, error);
}

static void
save_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  GFile *target = task_data;
  gboolean existed = g_file_query_exists (target, NULL);
  GError *error = NULL;
  g_autoptr (GFileOutputStream) stream
      = g_file_replace (target, NULL, FALSE, G_FILE_CREATE_NONE, cancellable, &error);

  if (stream && !copy_parts (source, G_OUTPUT_STREAM (stream), G_MAXUINT64, cancellable, &error))
    {
      /* A cancelled close keeps the original file. */
      g_autoptr (GCancellable) cancelled = g_cancellable_new ();

      g_cancellable_cancel (cancelled);
      g_output_stream_close (G_OUTPUT_STREAM (stream), cancelled, NULL);
      if (!existed)
        g_file_delete (target, NULL, NULL);
    }
  if (error)
    g_task_return_error (task, error);
  else
    g_task_return_boolean (task, TRUE);
}

static void
on_saved (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfClientModel) model = user_data;
  g_autoptr (GError) error = NULL;

  if (g_task_propagate_boolean (G_TASK (result), &error))
    inf_client_model_show_toast (model, _ ("Saved a snapshot of the file"));
  else
    inf_client_model_show_error (model, error);
}

/* Copies a file of a running job to @target, and shows the outcome in a toast. */
void
inf_output_item_save (InfOutputItem *self, InfClientModel *model, GFile *target)
{
  g_autoptr (GTask) task
      = g_task_new (self, inf_client_model_get_cancellable (model), on_saved, g_object_ref (model));

  g_task_set_task_data (task, g_object_ref (target), g_object_unref);
  g_task_run_in_thread (task, save_in_thread);
}

/* An #InfPreviewOpenFunc. */
InfUntrustedFile *
inf_output_item_open (gpointer item, GCancellable *cancellable, GError **error)
{
  InfOutputItem *self = item;

  if (!self->jobs)
    return inf_untrusted_file_open (self->location, self->view->name, error);
  inf_autofd int fd
      = self->view->size_bytes <= MAX_LIVE_BYTES ? memfd_create ("preview", MFD_CLOEXEC) : -1;
  if (fd < 0)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                           _ ("The file is too large to preview while the job runs."));
      return NULL;
    }
  g_autoptr (GOutputStream) stream = g_unix_output_stream_new (fd, FALSE);
  if (copy_parts (self, stream, self->view->size_bytes, cancellable, error))
    return inf_untrusted_file_new_take (g_steal_fd (&fd), self->view->name, error);
  inf_hint_remove_from_error (*error);
  return NULL;
}

static void
inf_output_item_finalize (GObject *object)
{
  InfOutputItem *self = INF_OUTPUT_ITEM (object);

  inf_record_unref (self->view);
  g_clear_object (&self->jobs);
  g_free (self->location);
  G_OBJECT_CLASS (inf_output_item_parent_class)->finalize (object);
}

static void
inf_output_item_class_init (InfOutputItemClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_output_item_finalize;
}

static void
inf_output_item_init (InfOutputItem *self)
{
}

InfOutputItem *
inf_output_item_new (const InfJobFileView *view, InfDBusJobs1 *jobs, const char *location)
{
  InfOutputItem *self = g_object_new (INF_TYPE_OUTPUT_ITEM, NULL);

  self->view = inf_record_copy (&inf_job_file_view_type, view);
  self->is_image = inf_is_picture_name (view->name);
  self->location = g_strdup (location);
  g_set_object (&self->jobs, jobs);
  return self;
}
