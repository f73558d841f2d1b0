#pragma once

#include <adwaita.h>

GtkWidget *inf_message_dialog_new (GtkWindow *parent, const char *heading, const char *body);
