#pragma once

#include <adwaita.h>

AdwMessageDialog *inf_message_dialog_new (GtkWindow *parent, const char *heading, const char *body);
AdwMessageDialog *inf_message_dialog_new_question (GtkWindow *parent, const char *heading,
                                                   const char *body, const char *verb,
                                                   AdwResponseAppearance appearance);
void inf_message_dialog_show (GtkWindow *parent, const char *heading, const char *body);
