#include "widgets/plot/inf-plot-layer.h"

#define LINE_WIDTH 2.0
#define FILL_ALPHA 0.15

static double
get_x (const InfPlotLayer *layer, const graphene_rect_t *area, guint index)
{
  gint64 age_us = layer->end_us - inf_series_get_time (layer->series, index);

  return area->origin.x + area->size.width * (1 - (double)age_us / layer->window_us);
}

static double
get_y (const InfPlotLayer *layer, const InfAxis *axis, const graphene_rect_t *area, guint index)
{
  double fraction = inf_axis_get_fraction (axis, inf_series_get_value (layer->series, index));

  return area->origin.y + area->size.height * (1 - CLAMP (fraction, 0, 1));
}

/* Draws the samples from @first to @last as one line. A single sample becomes a dot. */
static void
draw_segment (const InfPlotLayer *layer, cairo_t *cr, const InfAxis *axis,
              const graphene_rect_t *area, guint first, guint last)
{
  double bottom = area->origin.y + area->size.height;
  GdkRGBA fill = layer->color;

  cairo_move_to (cr, get_x (layer, area, first), get_y (layer, axis, area, first));
  for (guint i = first; i <= last; i++)
    cairo_line_to (cr, get_x (layer, area, i), get_y (layer, axis, area, i));
  gdk_cairo_set_source_rgba (cr, &layer->color);
  cairo_stroke_preserve (cr);

  fill.alpha *= FILL_ALPHA;
  cairo_line_to (cr, get_x (layer, area, last), bottom);
  cairo_line_to (cr, get_x (layer, area, first), bottom);
  gdk_cairo_set_source_rgba (cr, &fill);
  cairo_fill (cr);
}

/**
 * inf_plot_layer_draw:
 * @axis: the vertical axis
 *
 * Draws the series, leaving its gaps empty. The line extends up to one pixel beyond the top and
 * bottom of @area, and the caller must clip samples that are older than the window.
 */
void
inf_plot_layer_draw (const InfPlotLayer *layer, cairo_t *cr, const InfAxis *axis,
                     const graphene_rect_t *area)
{
  guint length = inf_series_get_length (layer->series);
  guint first = 0;

  cairo_set_line_width (cr, LINE_WIDTH);
  cairo_set_line_join (cr, CAIRO_LINE_JOIN_ROUND);
  cairo_set_line_cap (cr, CAIRO_LINE_CAP_ROUND);
  for (guint i = 1; i <= length; i++)
    if (i == length || inf_series_has_gap_before (layer->series, i))
      {
        draw_segment (layer, cr, axis, area, first, i - 1);
        first = i;
      }
}
