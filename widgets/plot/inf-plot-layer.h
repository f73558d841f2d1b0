#pragma once

#include "widgets/plot/inf-axis.h"
#include "widgets/plot/inf-series.h"

#include <gtk/gtk.h>

/**
 * InfPlotLayer:
 * @series: (transfer none): the data
 * @color: the line color; the area below is filled with a tint of it
 * @window_us: the time span that the width represents
 * @end_us: the time at the right edge
 *
 * One line of a plot.
 */
typedef struct
{
  InfSeries *series;
  GdkRGBA color;
  gint64 window_us;
  gint64 end_us;
} InfPlotLayer;

void inf_plot_layer_draw (const InfPlotLayer *layer, cairo_t *cr, const InfAxis *axis,
                          const graphene_rect_t *area);
