#pragma once

#include "client-app/jobs/inf-job-item.h"
#include "libinfinity/client/inf-service.h"

#include <gtk/gtk.h>

#define INF_TYPE_ARRAY_PANEL (inf_array_panel_get_type ())
G_DECLARE_FINAL_TYPE (InfArrayPanel, inf_array_panel, INF, ARRAY_PANEL, GtkBox)

GtkWidget *inf_array_panel_new (InfService *service, InfJobItem *job);
gboolean inf_array_panel_has_plot (InfArrayPanel *self);
void inf_array_panel_set_narrow (InfArrayPanel *self, gboolean is_narrow);
