#pragma once

#include <gtk/gtk.h>

void inf_recovery_dialog_show (GtkWindow *parent, const char *recovery_key);
