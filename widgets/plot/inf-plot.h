#pragma once

#include "widgets/plot/inf-scatter.h"
#include "widgets/plot/inf-series.h"

#include <gtk/gtk.h>

/**
 * InfPlotUnit:
 * @INF_PLOT_PERCENT: percent
 * @INF_PLOT_BYTES: ticks are powers of two apart
 * @INF_PLOT_CREDITS: microcredits per second
 *
 * The unit of a plot, which determines its axis and labels.
 */
typedef enum
{
  INF_PLOT_PERCENT,
  INF_PLOT_BYTES,
  INF_PLOT_CREDITS,
} InfPlotUnit;

#define INF_TYPE_PLOT (inf_plot_get_type ())

G_DECLARE_FINAL_TYPE (InfPlot, inf_plot, INF, PLOT, GtkWidget)

void inf_plot_set_points (InfPlot *self, const InfPlotPoint *points, gsize n_points);
void inf_plot_set_series (InfPlot *self, InfSeries *series, InfPlotUnit unit);
void inf_plot_set_window (InfPlot *self, gint64 window_us);
