#pragma once

#include <gtk/gtk.h>

typedef void (*InfFilePromptFunc) (gpointer owner, GFile *file);

GtkFileChooser *inf_file_prompt_new (gpointer owner, GtkWidget *parent, const char *title,
                                     GtkFileChooserAction action, const char *accept_label,
                                     InfFilePromptFunc chosen);
void inf_file_prompt_close (gpointer owner);
