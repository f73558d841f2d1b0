#pragma once

#include <gtk/gtk.h>

typedef void (*InfFilePromptFunc) (gpointer owner, GFile *file);

GtkFileChooser *inf_file_prompt_new (gpointer owner, GtkWidget *parent, const char *title,
                                     GtkFileChooserAction action, const char *accept_label,
                                     InfFilePromptFunc chosen);
GtkFileChooser *inf_file_prompt_new_full (gpointer owner, GtkWidget *parent, const char *title,
                                          GtkFileChooserAction action, const char *accept_label,
                                          InfFilePromptFunc chosen, gboolean uses_last_folder);
void inf_file_prompt_set_last_folder (const char *path);
void inf_file_prompt_close (gpointer owner);
const char *inf_file_prompt_get_downloads (void);
void inf_file_prompt_save_bytes (GtkWidget *parent, GFile *file, GBytes *content);
void inf_file_prompt_open_as_text (GtkWidget *parent, const char *path);
