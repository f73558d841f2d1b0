#pragma once

#include <gtk/gtk.h>

void inf_recent_projects_add (GSettings *settings, GVariant *project);
GVariant *inf_recent_projects_dup_last (GSettings *settings);
void inf_recent_projects_bind (GSettings *settings, GtkFlowBox *box);
