#pragma once

#include <gtk/gtk.h>

void inf_list_view_show_new_rows (GtkListView *view);
void inf_list_view_skip_on_tab (GtkWidget *view);
