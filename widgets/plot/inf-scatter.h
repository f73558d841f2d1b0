#pragma once

#include "widgets/plot/inf-axis.h"

#include <gtk/gtk.h>

typedef struct
{
  double x;
  double y;
} InfPlotPoint;

/**
 * InfScatter:
 * @points: (element-type InfPlotPoint): finite, and sorted by x
 * @lowest: the lowest x and the lowest y; 0 if there are no points
 *
 * The points of a plot with a numeric x axis.
 */
typedef struct
{
  GArray *points;
  InfPlotPoint lowest;
  InfPlotPoint highest;
  gboolean is_joined;
} InfScatter;

InfScatter *inf_scatter_new (const InfPlotPoint *points, gsize n_points, gboolean is_joined);
void inf_scatter_free (InfScatter *self);
void inf_scatter_draw (const InfScatter *self, cairo_t *cr, const InfAxis *x_axis,
                       const InfAxis *y_axis, const graphene_rect_t *area, const GdkRGBA *color);
