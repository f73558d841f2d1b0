#include "widgets/files/inf-send-file.h"

#include "widgets/files/inf-transfer-list.h"
#include "widgets/inf-file-prompt.h"

#include <glib/gi18n.h>

static void
on_chosen (gpointer parent, GFile *file)
{
  g_autofree char *uri = g_file_get_uri (file);

  /* infinityd rejects a URI with an error that the transfer then shows. */
  inf_transfer_list_send (inf_transfer_list_get (g_object_get_data (parent, "service")),
                          g_file_peek_path (file) ?: uri, g_object_get_data (parent, "peer-id"),
                          g_object_get_data (parent, "peer-name"));
}

/* Asks for files and offers them to a node. The Files page shows the progress. */
void
inf_send_file_choose (GtkWidget *parent, InfService *service, const char *peer_id,
                      const char *peer_name)
{
  /* Translators: %s is a node name */
  g_autofree char *title = g_strdup_printf (_ ("Send to %s"), peer_name);
  GtkFileChooser *chooser = inf_file_prompt_new (
      parent, parent, title, GTK_FILE_CHOOSER_ACTION_OPEN, _ ("_Send"), on_chosen);

  g_object_set_data_full (G_OBJECT (parent), "service", g_object_ref (service), g_object_unref);
  g_object_set_data_full (G_OBJECT (parent), "peer-id", g_strdup (peer_id), g_free);
  g_object_set_data_full (G_OBJECT (parent), "peer-name", g_strdup (peer_name), g_free);
  gtk_file_chooser_set_select_multiple (chooser, TRUE);
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (chooser));
}
