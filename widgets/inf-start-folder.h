#pragma once

#include <gtk/gtk.h>

const char *inf_start_folder_get_downloads (void);
void inf_start_folder_use_downloads (GtkFileChooser *chooser);
void inf_start_folder_use_last (GtkFileChooser *chooser);
