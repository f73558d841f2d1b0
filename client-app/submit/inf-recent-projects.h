#pragma once

#include <gtk/gtk.h>

void inf_recent_projects_add (GSettings *settings, GVariant *project);
void inf_recent_projects_bind (GSettings *settings, GtkFlowBox *box);
