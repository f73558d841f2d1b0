#pragma once

#include "widgets/plot/inf-series.h"

#include <gtk/gtk.h>

#define INF_TYPE_PLOT (inf_plot_get_type ())

G_DECLARE_FINAL_TYPE (InfPlot, inf_plot, INF, PLOT, GtkWidget)

void inf_plot_set_series (InfPlot *self, InfSeries *series);
void inf_plot_set_part (InfPlot *self, InfSeries *part);
