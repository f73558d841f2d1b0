#include "client-app/inf-file-prompt.h"

#include "widgets/inf-start-folder.h"

#include <glib/gi18n.h>

#define PROMPT_KEY "inf-file-prompt"

typedef struct
{
  GtkFileChooserNative *chooser;
  GObject *owner;
  InfFilePromptFunc chosen;
} Prompt;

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

      prompt->chosen (prompt->owner, file);
    }
  inf_file_prompt_close (prompt->owner);
}

/**
 * inf_file_prompt_new:
 * @owner: an object that has at most one dialog, which closes when the object is finalized
 * @parent: the window to show the dialog above, or a widget in it
 * @chosen: called for each chosen file
 *
 * Returns: (transfer none): a modal file chooser; show it with gtk_native_dialog_show()
 */
GtkFileChooser *
inf_file_prompt_new (gpointer owner, GtkWidget *parent, const char *title,
                     GtkFileChooserAction action, const char *accept_label,
                     InfFilePromptFunc chosen)
{
  GtkWindow *window = GTK_WINDOW (gtk_widget_get_root (parent));
  Prompt *prompt = g_new (Prompt, 1);

  *prompt
      = (Prompt){ gtk_file_chooser_native_new (title, window, action, accept_label, _ ("_Cancel")),
                  owner, chosen };
  /* Callers must not set another folder: GTK 4.8 shows the cancelled first one as an error. */
  if (action == GTK_FILE_CHOOSER_ACTION_OPEN)
    inf_start_folder_use_last (GTK_FILE_CHOOSER (prompt->chooser));
  else
    inf_start_folder_use_downloads (GTK_FILE_CHOOSER (prompt->chooser));
  gtk_native_dialog_set_modal (GTK_NATIVE_DIALOG (prompt->chooser), TRUE);
  g_signal_connect_swapped (prompt->chooser, "response", G_CALLBACK (on_response), prompt);
  g_object_set_data_full (owner, PROMPT_KEY, prompt, prompt_free);
  return GTK_FILE_CHOOSER (prompt->chooser);
}

void
inf_file_prompt_close (gpointer owner)
{
  g_object_set_data (owner, PROMPT_KEY, NULL);
}
