#pragma once

#include <gtk/gtk.h>

gpointer inf_accessible_new_hidden (GType type);
void inf_accessible_name_menu_items (void);
void inf_accessible_follow_stack (GtkWidget *stack);
void inf_accessible_name_inner (GtkWidget *outer, GType type, const char *name);
