#pragma once

#include <gtk/gtk.h>

#define INF_TYPE_ARRAY_MAP (inf_array_map_get_type ())
G_DECLARE_FINAL_TYPE (InfArrayMap, inf_array_map, INF, ARRAY_MAP, GtkWidget)

void inf_array_map_set (InfArrayMap *self, const char *states, int selected);
