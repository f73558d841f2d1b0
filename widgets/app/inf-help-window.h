#pragma once

#include <adwaita.h>

GtkWidget *inf_help_window_show (GtkWindow *parent, const char *resource);
