/* The folder that a file chooser starts in. GTK's default is the list of recent files, which is
 * empty for a new user. */
#include "widgets/inf-start-folder.h"

static GFile *last_folder;

/* Returns (transfer none) the Downloads folder, or the home folder if there is none. */
const char *
inf_start_folder_get_downloads (void)
{
  const char *folder = g_get_user_special_dir (G_USER_DIRECTORY_DOWNLOAD);

  return folder && g_file_test (folder, G_FILE_TEST_IS_DIR) ? folder : g_get_home_dir ();
}

void
inf_start_folder_use_downloads (GtkFileChooser *chooser)
{
  g_autoptr (GFile) folder = g_file_new_for_path (inf_start_folder_get_downloads ());

  gtk_file_chooser_set_current_folder (chooser, folder, NULL);
}

static void
remember_folder (GtkFileChooser *chooser, int response)
{
  if (response != GTK_RESPONSE_ACCEPT)
    return;
  g_autoptr (GListModel) files = gtk_file_chooser_get_files (chooser);
  g_autoptr (GFile) file = g_list_model_get_item (files, 0);

  g_clear_object (&last_folder);
  last_folder = file ? g_file_get_parent (file) : NULL;
}

/* Starts in the folder of the last file that the user chose, and at first in Downloads. */
void
inf_start_folder_use_last (GtkFileChooser *chooser)
{
  if (last_folder)
    gtk_file_chooser_set_current_folder (chooser, last_folder, NULL);
  else
    inf_start_folder_use_downloads (chooser);
  g_signal_connect (chooser, "response", G_CALLBACK (remember_folder), NULL);
}
