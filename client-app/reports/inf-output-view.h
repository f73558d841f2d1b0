#pragma once

#include <adwaita.h>

#define INF_TYPE_OUTPUT_VIEW (inf_output_view_get_type ())

G_DECLARE_FINAL_TYPE (InfOutputView, inf_output_view, INF, OUTPUT_VIEW, AdwBin)

gboolean inf_output_view_is_report (const char *name);
GtkWidget *inf_output_view_new (const char *directory, const char *name);
