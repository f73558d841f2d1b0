#pragma once

#include "client-app/jobs/inf-output-item.h"

#include <gtk/gtk.h>

#define INF_TYPE_OUTPUT_VIEW (inf_output_view_get_type ())
G_DECLARE_FINAL_TYPE (InfOutputView, inf_output_view, INF, OUTPUT_VIEW, GtkWidget)

InfOutputView *inf_output_view_new_tiles (void);
InfOutputView *inf_output_view_new_rows (void);
void inf_output_view_set_files (InfOutputView *self, const GPtrArray *files);
