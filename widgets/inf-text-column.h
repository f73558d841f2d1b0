#pragma once

#include <gtk/gtk.h>

GtkColumnViewColumn *inf_text_column_new (const char *title);
void inf_text_column_set_cell (GtkInscription *cell, const char *text);
