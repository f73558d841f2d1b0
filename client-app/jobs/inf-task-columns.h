#pragma once

#include <gtk/gtk.h>

void inf_task_columns_add (GtkColumnView *table, const char *first_title);
