#include "widgets/files/inf-send-file.h"

#include "widgets/files/inf-transfer-list.h"
#include "widgets/inf-start-folder.h"

#include <glib/gi18n.h>

static void
on_response (GtkNativeDialog *chooser, int response, InfTransferList *transfers)
{
  g_autoptr (GListModel) files = gtk_file_chooser_get_files (GTK_FILE_CHOOSER (chooser));

  for (guint i = 0; response == GTK_RESPONSE_ACCEPT && i < g_list_model_get_n_items (files); i++)
    {
      g_autoptr (GFile) file = g_list_model_get_item (files, i);
      g_autofree char *uri = g_file_get_uri (file);

      /* infinityd rejects a URI with an error that the transfer then shows. */
      inf_transfer_list_send (transfers, g_file_peek_path (file) ? g_file_peek_path (file) : uri,
                              g_object_get_data (G_OBJECT (chooser), "peer-id"),
                              g_object_get_data (G_OBJECT (chooser), "peer-name"));
    }
  g_object_unref (chooser);
}

/* Asks for files and offers them to a node. The Files page shows the progress. */
void
inf_send_file_choose (GtkWidget *parent, InfService *service, const char *peer_id,
                      const char *peer_name)
{
  /* Translators: %s is a node name */
  g_autofree char *title = g_strdup_printf (_ ("Send to %s"), peer_name);
  GtkFileChooserNative *chooser
      = gtk_file_chooser_native_new (title, GTK_WINDOW (gtk_widget_get_root (parent)),
                                     GTK_FILE_CHOOSER_ACTION_OPEN, _ ("_Send"), _ ("_Cancel"));

  inf_start_folder_use_last (GTK_FILE_CHOOSER (chooser));
  g_object_set_data_full (G_OBJECT (chooser), "peer-id", g_strdup (peer_id), g_free);
  g_object_set_data_full (G_OBJECT (chooser), "peer-name", g_strdup (peer_name), g_free);
  g_signal_connect_object (chooser, "response", G_CALLBACK (on_response),
                           inf_transfer_list_get (service), 0);
  gtk_file_chooser_set_select_multiple (GTK_FILE_CHOOSER (chooser), TRUE);
  gtk_native_dialog_set_modal (GTK_NATIVE_DIALOG (chooser), TRUE);
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (chooser));
}
