#pragma once

#include <gtk/gtk.h>

void inf_keyboard_walk_check (GtkWidget *root, const char *screen);
