#pragma once

#include <gtk/gtk.h>

typedef void (*InfFilePromptFunc) (gpointer parent, GFile *file);

GtkFileChooser *inf_file_prompt_new (gpointer parent, const char *title,
                                     GtkFileChooserAction action, const char *accept_label,
                                     InfFilePromptFunc chosen);
