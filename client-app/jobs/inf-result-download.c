#include "client-app/jobs/inf-result-download.h"

#include "common/inf-display.h"
#include "common/inf-error.h"
#include "libinfinity/client/inf-copy-op.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/inf-result-view.h"
#include "widgets/inf-file-prompt.h"
#include "widgets/inf-message-dialog.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/**
 * InfResultDownload:
 *
 * Prompts for a destination and has infinityd save a result there, one request at a time. The
 * properties describe the progress. A download continues after the job's page is closed.
 */
struct _InfResultDownload
{
  InfItem parent_instance;

  GtkWindow *window; /* weak */
  InfClientModel *model;
  char *result;
  char *file; /* the only file to export; NULL for all */
  char *destination;
  InfCopyOp *copy; /* set while saving */

  gboolean is_active;
  double fraction;
  char *status;
};

G_DEFINE_FINAL_TYPE (InfResultDownload, inf_result_download, INF_TYPE_ITEM)

static void
derive (gpointer item)
{
  InfResultDownload *self = item;
  guint64 done_bytes = self->copy ? inf_copy_op_get_done_bytes (self->copy) : 0;
  guint64 total_bytes = self->copy ? inf_copy_op_get_total_bytes (self->copy) : 0;
  g_autofree char *done = inf_ui_format_size (done_bytes),
                  *total = inf_ui_format_size (total_bytes);

  self->is_active = self->copy != NULL;
  self->fraction = total_bytes > 0 ? MIN ((double)done_bytes / total_bytes, 1) : -1;
  /* Translators: both are sizes */
  self->status = total_bytes > 0 ? g_strdup_printf (_ ("Saved %s of %s"), done, total)
                                 : g_strdup (_ ("Saving…"));
}

static const InfField derived[] = {
  { "active", INF_BOOLEAN (InfResultDownload, is_active) },
  { "fraction", INF_DOUBLE (InfResultDownload, fraction) },
  { "status", INF_STRING (InfResultDownload, status) },
};

/* Returns: (transfer full) (nullable): a paragraph for each notice that is not routine */
static char *
format_report (const InfExportView *report)
{
  g_autofree char *text
      = inf_notices_explain (report->notices, INF_TOPIC_OUTCOME, INF_CAUSE_STYLE_SENTENCE);
  g_auto (GStrv) lines = g_strsplit (text, "\n", -1);

  return *text ? g_strjoinv ("\n\n", lines) : NULL;
}

static void export_files (InfResultDownload *self, gboolean replaces);

static void
on_report_response (AdwMessageDialog *dialog, const char *response, gpointer self)
{
  if (g_str_equal (response, "replace"))
    export_files (self, TRUE);
}

static void
show_report (InfResultDownload *self, const InfExportView *report, const char *text)
{
  AdwMessageDialog *dialog = inf_message_dialog_new (
      self->window, report->is_complete ? _ ("Result Saved") : _ ("Some Files Were Not Saved"),
      text);

  adw_message_dialog_add_response (dialog, "close", _ ("_Close"));
  adw_message_dialog_set_default_response (dialog, "close");
  if (inf_export_view_has_conflicts (report))
    {
      adw_message_dialog_add_response (dialog, "replace", _ ("_Replace"));
      adw_message_dialog_set_response_appearance (dialog, "replace", ADW_RESPONSE_DESTRUCTIVE);
    }
  g_object_set_data_full (G_OBJECT (dialog), "download", g_object_ref (self), g_object_unref);
  g_signal_connect (dialog, "response", G_CALLBACK (on_report_response), self);
  gtk_window_present (GTK_WINDOW (dialog));
}

static void
on_progress (InfResultDownload *self)
{
  inf_item_update (self, NULL);
}

static void
on_saved (InfCopyOp *copy, GVariant *reply, GError *error, gpointer user_data)
{
  g_autoptr (InfResultDownload) self = user_data;
  g_autoptr (GVariant) value
      = reply && g_variant_n_children (reply) > 0 ? g_variant_get_child_value (reply, 0) : NULL;
  g_autoptr (InfExportView) report = value ? inf_reply_decode (&inf_export_view_type, value) : NULL;
  g_autofree char *text = report ? format_report (report) : NULL;
  g_autofree char *path = g_build_filename (self->destination, self->file, NULL);
  g_autofree char *abbreviated = inf_display_path (path);
  g_autofree char *shown = g_filename_display_name (abbreviated);
  /* Translators: %s is a file or folder */
  g_autofree char *message = g_strdup_printf (_ ("Saved to %s"), shown);

  g_signal_handlers_disconnect_by_func (copy, on_progress, self);
  g_clear_object (&self->copy);
  on_progress (self);
  if (inf_error_is_cancelled (error))
    inf_client_model_show_toast (self->model, _ ("Download cancelled"));
  else if (error)
    inf_client_model_show_error (self->model, error);
  else if (!text)
    inf_client_model_show_toast (self->model, message);
  else if (self->window)
    show_report (self, report, text);
}

static void
export_files (InfResultDownload *self, gboolean replaces)
{
  InfService *service = inf_client_model_get_service (self->model);
  InfDBusResults1 *results = inf_service_get_results (service);
  const char *files[] = { self->file, NULL };

  if (!results)
    return;
  self->copy = inf_copy_op_new (service);
  g_signal_connect_swapped (self->copy, "changed", G_CALLBACK (on_progress), self);
  on_progress (self);
  inf_copy_op_begin (self->copy, results, "Export",
                     g_variant_new ("(s^assbs)", self->result, files, self->destination, replaces,
                                    inf_copy_op_get_id (self->copy)),
                     on_saved, g_object_ref (self));
}

static void
on_folder_chosen (gpointer download, GFile *folder)
{
  InfResultDownload *self = download;
  const char *path = g_file_peek_path (folder);

  /* D-Bus strings must be UTF-8. */
  if (!path || !g_utf8_validate (path, -1, NULL))
    {
      inf_client_model_show_toast (self->model,
                                   _ ("Cannot save there. Select another local folder."));
      return;
    }
  /* Several files get a visible folder of their own, so that they don't mix with others. */
  g_autofree char *name = g_strconcat (*self->result == '.' ? "result" : "", self->result, NULL);
  g_strdelimit (name, "/\\", '-');
  inf_set_string (&self->destination, g_build_filename (path, self->file ? NULL : name, NULL));
  export_files (self, FALSE);
}

/* Saves the output file @file of @result in a folder, or all its files if @file is %NULL. */
void
inf_result_download_export (InfResultDownload *self, GtkWindow *window, InfClientModel *model,
                            const char *result, const char *file)
{
  if (self->copy)
    {
      inf_client_model_show_toast (model, _ ("Another download is in progress"));
      return;
    }
  g_set_weak_pointer (&self->window, window);
  g_set_object (&self->model, model);
  g_free (self->result);
  g_free (self->file);
  self->result = g_strdup (result);
  self->file = g_strdup (file);

  GtkFileChooser *chooser
      = inf_file_prompt_new (self, GTK_WIDGET (window), _ ("Select Destination Folder"),
                             GTK_FILE_CHOOSER_ACTION_SELECT_FOLDER, _ ("_Save"), on_folder_chosen);
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (chooser));
}

void
inf_result_download_cancel (InfResultDownload *self)
{
  if (self->copy)
    inf_copy_op_cancel (self->copy);
}

static void
inf_result_download_finalize (GObject *object)
{
  InfResultDownload *self = INF_RESULT_DOWNLOAD (object);

  g_clear_weak_pointer (&self->window);
  g_clear_object (&self->model);
  g_free (self->result);
  g_free (self->file);
  g_free (self->destination);
  G_OBJECT_CLASS (inf_result_download_parent_class)->finalize (object);
}

static void
inf_result_download_class_init (InfResultDownloadClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_result_download_finalize;
  inf_item_class_set_derived (klass, derived, G_N_ELEMENTS (derived), derive);
}

static void
inf_result_download_init (InfResultDownload *self)
{
}
