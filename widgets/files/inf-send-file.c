#include "widgets/files/inf-send-file.h"

#include <glib/gi18n.h>

static void
on_response (GtkNativeDialog *chooser, int response, InfService *service)
{
  g_autoptr (GFile) file = gtk_file_chooser_get_file (GTK_FILE_CHOOSER (chooser));
  InfDBusFiles1 *files = inf_service_get_files (service);

  if (response == GTK_RESPONSE_ACCEPT && files && file && g_file_peek_path (file))
    inf_dbus_files1_call_send (files, g_file_peek_path (file),
                               g_object_get_data (G_OBJECT (chooser), "peer"), "", NULL, NULL,
                               NULL);
  g_object_unref (chooser);
}

/* Asks for a file and offers it to a node. */
void
inf_send_file_choose (GtkWidget *parent, InfService *service, const char *peer_id,
                      const char *peer_name)
{
  /* Translators: %s is a node name */
  g_autofree char *title = g_strdup_printf (_ ("Send to %s"), peer_name);
  GtkFileChooserNative *chooser
      = gtk_file_chooser_native_new (title, GTK_WINDOW (gtk_widget_get_root (parent)),
                                     GTK_FILE_CHOOSER_ACTION_OPEN, _ ("_Send"), _ ("_Cancel"));

  g_object_set_data_full (G_OBJECT (chooser), "peer", g_strdup (peer_id), g_free);
  g_signal_connect_object (chooser, "response", G_CALLBACK (on_response), service, 0);
  gtk_native_dialog_set_modal (GTK_NATIVE_DIALOG (chooser), TRUE);
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (chooser));
}
