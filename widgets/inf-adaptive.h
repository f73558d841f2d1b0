#pragma once

#include <gtk/gtk.h>

#define INF_TYPE_ADAPTIVE (inf_adaptive_get_type ())

G_DECLARE_FINAL_TYPE (InfAdaptive, inf_adaptive, INF, ADAPTIVE, GtkWidget)

void inf_adaptive_set_child (InfAdaptive *self, GtkWidget *child);
gboolean inf_adaptive_is_narrow (InfAdaptive *self);
