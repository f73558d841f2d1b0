#include "client-app/results/inf-result-save.h"

#include "client-app/results/inf-result-words.h"
#include "widgets/inf-message-dialog.h"

#include <glib/gi18n.h>

/* Asks where to save a result; infinityd verifies it and writes it there. */

typedef struct
{
  GtkWidget *owner;
  InfService *service;
  char *result;
  char **outputs; /* (nullable): all */
  char *place;
  InfResultSaveBegun begun;
  InfResultSaveDone done;
} Saving;

static Saving *
saving_new (GtkWidget *owner, InfService *service, const char *result, const char *const *outputs,
            InfResultSaveBegun begun, InfResultSaveDone done)
{
  Saving *saving = g_new0 (Saving, 1);

  saving->owner = g_object_ref (owner);
  saving->service = g_object_ref (service);
  saving->result = g_strdup (result);
  saving->outputs = g_strdupv ((char **)outputs);
  saving->begun = begun;
  saving->done = done;
  return saving;
}

static void
saving_free (Saving *saving)
{
  g_object_unref (saving->owner);
  g_object_unref (saving->service);
  g_free (saving->result);
  g_strfreev (saving->outputs);
  g_free (saving->place);
  g_free (saving);
}

static void export_outputs (Saving *saving, gboolean force);

static void
on_replace (AdwMessageDialog *dialog, const char *response, gpointer user_data)
{
  Saving *saving = g_object_steal_data (G_OBJECT (dialog), "saving");

  if (saving)
    export_outputs (saving, TRUE);
}

/* @saving: (transfer full) */
static void
show_report (Saving *saving, GtkWindow *window, GVariant *report, const char *text)
{
  g_autofree const char **conflicts = NULL;
  gboolean is_complete = FALSE;

  g_variant_lookup (report, "complete", "b", &is_complete);
  g_variant_lookup (report, "conflicts", "^a&s", &conflicts);
  AdwMessageDialog *dialog = ADW_MESSAGE_DIALOG (inf_message_dialog_new (
      window, is_complete ? _ ("Result Saved") : _ ("Some Files Were Not Saved"), text));
  adw_message_dialog_add_response (dialog, "close", _ ("_Close"));
  adw_message_dialog_set_default_response (dialog, "close");
  if (conflicts && conflicts[0])
    {
      adw_message_dialog_add_response (dialog, "replace", _ ("_Replace"));
      adw_message_dialog_set_response_appearance (dialog, "replace", ADW_RESPONSE_DESTRUCTIVE);
    }
  g_object_set_data_full (G_OBJECT (dialog), "saving", saving, (GDestroyNotify)saving_free);
  g_signal_connect (dialog, "response::replace", G_CALLBACK (on_replace), NULL);
  gtk_window_present (GTK_WINDOW (dialog));
}

static void
on_saved (InfCopyOp *copying, GVariant *answer, GError *error, gpointer user_data)
{
  Saving *saving = user_data;
  GtkRoot *root = gtk_widget_get_root (saving->owner);
  g_autoptr (GVariant) report
      = answer && g_variant_n_children (answer) > 0 ? g_variant_get_child_value (answer, 0) : NULL;
  g_autofree char *text = report ? inf_result_words_export (report) : NULL;

  saving->done (saving->owner, answer && !text ? saving->place : NULL, error);
  if (text && root)
    show_report (saving, GTK_WINDOW (root), report, text);
  else
    saving_free (saving);
}

/* @arguments: (transfer floating): of @method */
static void
call (Saving *saving, InfCopyOp *copying, const char *method, GVariant *arguments)
{
  g_autoptr (GVariant) owned = g_variant_ref_sink (arguments);
  InfDBusResults1 *results = inf_service_get_results (saving->service);

  if (!results)
    {
      saving_free (saving);
      return;
    }
  saving->begun (saving->owner, copying);
  inf_copy_op_begin (copying, results, method, owned, on_saved, saving);
}

/* Takes @saving. */
static void
export_outputs (Saving *saving, gboolean force)
{
  static const char *const all[] = { NULL };
  g_autoptr (InfCopyOp) copying = inf_copy_op_new (saving->service);

  call (saving, copying, "Export",
        g_variant_new ("(s^assbs)", saving->result,
                       saving->outputs ? (const char *const *)saving->outputs : all, saving->place,
                       force, inf_copy_op_get_id (copying)));
}

/* Takes @saving. All of a result goes to a folder of its name, so that it mixes with nothing. */
static void
save_outputs (Saving *saving, const char *directory)
{
  g_autofree char *folder = inf_result_words_archive_name (saving->result, "");

  saving->place = g_build_filename (directory, saving->outputs ? NULL : folder, NULL);
  export_outputs (saving, FALSE);
}

static void
save_archive (Saving *saving, const char *file)
{
  g_autoptr (InfCopyOp) copying = inf_copy_op_new (saving->service);

  saving->place = g_strdup (file);
  call (saving, copying, "Archive",
        g_variant_new ("(sss)", saving->result, file, inf_copy_op_get_id (copying)));
}

typedef void (*Save) (Saving *saving, const char *path);

static void
on_chosen (GtkNativeDialog *chooser, int response, gpointer user_data)
{
  Save save = (Save)g_object_get_data (G_OBJECT (chooser), "save");
  g_autoptr (GFile) file = gtk_file_chooser_get_file (GTK_FILE_CHOOSER (chooser));
  const char *path = file ? g_file_peek_path (file) : NULL;

  if (response == GTK_RESPONSE_ACCEPT && path)
    save (user_data, path);
  else
    saving_free (user_data);
  g_object_unref (chooser);
}

static void
choose (Saving *saving, const char *title, GtkFileChooserAction action, const char *name, Save save)
{
  GtkWindow *window = GTK_WINDOW (gtk_widget_get_root (saving->owner));
  GtkFileChooserNative *chooser
      = gtk_file_chooser_native_new (title, window, action, _ ("_Save"), _ ("_Cancel"));

  if (name)
    gtk_file_chooser_set_current_name (GTK_FILE_CHOOSER (chooser), name);
  g_object_set_data (G_OBJECT (chooser), "save", save);
  gtk_native_dialog_set_modal (GTK_NATIVE_DIALOG (chooser), TRUE);
  g_signal_connect (chooser, "response", G_CALLBACK (on_chosen), saving);
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (chooser));
}

/**
 * inf_result_save_outputs:
 * @owner: asked in its window, and kept until it is done
 * @service: whose result it is
 * @result: its name
 * @outputs: (nullable): relative names, %NULL for all
 * @begun: called when it begins
 * @done: called when it is done, if it began
 *
 * Asks for a folder and saves there.
 */
void
inf_result_save_outputs (GtkWidget *owner, InfService *service, const char *result,
                         const char *const *outputs, InfResultSaveBegun begun,
                         InfResultSaveDone done)
{
  choose (saving_new (owner, service, result, outputs, begun, done),
          _ ("Select Destination Folder"), GTK_FILE_CHOOSER_ACTION_SELECT_FOLDER, NULL,
          save_outputs);
}

/* As inf_result_save_outputs(), to one file. @ending: .zip, .tar.gz or .tar.zst */
void
inf_result_save_archive (GtkWidget *owner, InfService *service, const char *result,
                         const char *ending, InfResultSaveBegun begun, InfResultSaveDone done)
{
  g_autofree char *name = inf_result_words_archive_name (result, ending);

  choose (saving_new (owner, service, result, NULL, begun, done), _ ("Export as Archive"),
          GTK_FILE_CHOOSER_ACTION_SAVE, name, save_archive);
}
