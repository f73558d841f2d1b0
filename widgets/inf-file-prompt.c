#include "widgets/inf-file-prompt.h"

#include "widgets/inf-message-dialog.h"

#include <glib/gi18n.h>

#define PROMPT_KEY "inf-file-prompt"

typedef struct
{
  GtkFileChooserNative *chooser;
  GObject *owner;
  InfFilePromptFunc chosen;
  gboolean uses_last_folder;
} Prompt;

static GFile *last_folder; /* of the file that the user opened last */

static void
prompt_free (gpointer data)
{
  Prompt *prompt = data;

  /* A portal holds its own reference while the dialog is open. */
  g_signal_handlers_disconnect_by_data (prompt->chooser, prompt);
  gtk_native_dialog_hide (GTK_NATIVE_DIALOG (prompt->chooser));
  g_object_unref (prompt->chooser);
  g_free (prompt);
}

static void
on_response (Prompt *prompt, int response)
{
  g_autoptr (GListModel) files = NULL;

  if (response == GTK_RESPONSE_ACCEPT)
    files = gtk_file_chooser_get_files (GTK_FILE_CHOOSER (prompt->chooser));
  for (guint i = 0; files && i < g_list_model_get_n_items (files); i++)
    {
      g_autoptr (GFile) file = g_list_model_get_item (files, i);

      if (i == 0 && prompt->uses_last_folder)
        {
          g_clear_object (&last_folder);
          last_folder = g_file_get_parent (file);
        }
      prompt->chosen (prompt->owner, file);
    }
  inf_file_prompt_close (prompt->owner);
}

/**
 * inf_file_prompt_new_full:
 * @owner: an object that has at most one dialog, which closes when the object is finalized
 * @parent: the window to show the dialog above, or a widget in it
 * @chosen: called for each chosen file
 * @uses_last_folder: whether to start in the folder of the last such choice, not in Downloads
 *
 * Returns: (transfer none): a modal file chooser; show it with gtk_native_dialog_show()
 */
GtkFileChooser *
inf_file_prompt_new_full (gpointer owner, GtkWidget *parent, const char *title,
                          GtkFileChooserAction action, const char *accept_label,
                          InfFilePromptFunc chosen, gboolean uses_last_folder)
{
  GtkWindow *window = GTK_WINDOW (gtk_widget_get_root (parent));
  g_autoptr (GFile) downloads = g_file_new_for_path (inf_file_prompt_get_downloads ());
  Prompt *prompt = g_new (Prompt, 1);

  *prompt
      = (Prompt){ gtk_file_chooser_native_new (title, window, action, accept_label, _ ("_Cancel")),
                  owner, chosen, uses_last_folder };
  /* GTK would start in the list of recent files, which is empty for a new user. Callers must not
   * set another folder: GTK 4.8 shows the cancelled first one as an error. */
  gtk_file_chooser_set_current_folder (GTK_FILE_CHOOSER (prompt->chooser),
                                       uses_last_folder && last_folder ? last_folder : downloads,
                                       NULL);
  gtk_native_dialog_set_modal (GTK_NATIVE_DIALOG (prompt->chooser), TRUE);
  g_signal_connect_swapped (prompt->chooser, "response", G_CALLBACK (on_response), prompt);
  g_object_set_data_full (owner, PROMPT_KEY, prompt, prompt_free);
  return GTK_FILE_CHOOSER (prompt->chooser);
}

/* Like inf_file_prompt_new_full(). Only a dialog that opens files uses the last folder. */
GtkFileChooser *
inf_file_prompt_new (gpointer owner, GtkWidget *parent, const char *title,
                     GtkFileChooserAction action, const char *accept_label,
                     InfFilePromptFunc chosen)
{
  return inf_file_prompt_new_full (owner, parent, title, action, accept_label, chosen,
                                   action == GTK_FILE_CHOOSER_ACTION_OPEN);
}

/* Makes the next dialog that opens files start in @path. */
void
inf_file_prompt_set_last_folder (const char *path)
{
  g_clear_object (&last_folder);
  last_folder = g_file_new_for_path (path);
}

void
inf_file_prompt_close (gpointer owner)
{
  g_object_set_data (owner, PROMPT_KEY, NULL);
}

/* Returns (transfer none) the Downloads folder, or the home folder if there is none. */
const char *
inf_file_prompt_get_downloads (void)
{
  const char *folder = g_get_user_special_dir (G_USER_DIRECTORY_DOWNLOAD);

  return folder && g_file_test (folder, G_FILE_TEST_IS_DIR) ? folder : g_get_home_dir ();
}

/* Opens an untrusted file in the user's text editor. Neither the file's name nor its contents
 * choose the app, which might run it. */
void
inf_file_prompt_open_as_text (GtkWidget *parent, const char *path)
{
  g_autoptr (GAppInfo) editor = g_app_info_get_default_for_type ("text/plain", FALSE);
  g_autoptr (GFile) file = g_file_new_for_path (path);
  g_autoptr (GError) error = NULL;

  if (!editor || !g_app_info_launch (editor, &(GList){ file }, NULL, &error))
    inf_message_dialog_show (GTK_WINDOW (gtk_widget_get_root (parent)), _ ("Could Not Open File"),
                             error ? error->message : _ ("No text editor is installed"));
}

static void
on_bytes_saved (GObject *file, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GtkWindow) window = user_data;
  g_autoptr (GError) error = NULL;

  if (!g_file_replace_contents_finish (G_FILE (file), result, NULL, &error))
    inf_message_dialog_show (window, _ ("Could Not Save File"), error->message);
}

/* Writes a @file that the user has chosen, in the background. A dialog reports a failure. */
void
inf_file_prompt_save_bytes (GtkWidget *parent, GFile *file, GBytes *content)
{
  g_file_replace_contents_bytes_async (file, content, NULL, FALSE, G_FILE_CREATE_NONE, NULL,
                                       on_bytes_saved, g_object_ref (gtk_widget_get_root (parent)));
}
