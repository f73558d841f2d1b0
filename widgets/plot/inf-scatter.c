#include "widgets/plot/inf-scatter.h"

#include <math.h>

/* More points are drawn as small squares without a line, which is much faster. */
#define MAX_DOTS 200
#define DOT_RADIUS 3.0
#define SQUARE_PX 2
#define LINE_ALPHA 0.4

static int
compare_x (gconstpointer a, gconstpointer b)
{
  const InfPlotPoint *one = a, *other = b;

  return (one->x > other->x) - (one->x < other->x);
}

/* Copies the finite ones of @points, which may be in any order. A point that only has a finite x
 * widens the range of x. @is_joined asks for a line through the points. */
InfScatter *
inf_scatter_new (const InfPlotPoint *points, gsize n_points, gboolean is_joined)
{
  InfScatter *self = g_new0 (InfScatter, 1);

  self->is_joined = is_joined;
  self->points = g_array_new (FALSE, FALSE, sizeof (InfPlotPoint));
  for (gsize i = 0; i < n_points; i++)
    {
      InfPlotPoint point = points[i];

      if (!isfinite (point.x) || !isfinite (point.y))
        continue;
      if (self->points->len == 0)
        {
          self->lowest = point;
          self->highest = point;
        }
      self->lowest.y = fmin (self->lowest.y, point.y);
      self->highest.y = fmax (self->highest.y, point.y);
      g_array_append_val (self->points, point);
    }
  for (gsize i = 0; self->points->len > 0 && i < n_points; i++)
    if (isfinite (points[i].x))
      {
        self->lowest.x = fmin (self->lowest.x, points[i].x);
        self->highest.x = fmax (self->highest.x, points[i].x);
      }
  g_array_sort (self->points, compare_x);
  return self;
}

void
inf_scatter_free (InfScatter *self)
{
  g_array_unref (self->points);
  g_free (self);
}

static InfPlotPoint
project (InfPlotPoint point, const InfAxis *x_axis, const InfAxis *y_axis,
         const graphene_rect_t *area)
{
  double right = inf_axis_get_fraction (x_axis, point.x);
  double up = inf_axis_get_fraction (y_axis, point.y);

  return (InfPlotPoint){ area->origin.x + area->size.width * CLAMP (right, 0, 1),
                         area->origin.y + area->size.height * (1 - CLAMP (up, 0, 1)) };
}

/* Draws a dot for each point. Those at the edge of @area extend a few pixels beyond it. */
void
inf_scatter_draw (const InfScatter *self, cairo_t *cr, const InfAxis *x_axis, const InfAxis *y_axis,
                  const graphene_rect_t *area, const GdkRGBA *color)
{
  const InfPlotPoint *points = (const InfPlotPoint *)self->points->data;
  gboolean is_sparse = self->points->len <= MAX_DOTS;

  for (guint i = 0; self->is_joined && is_sparse && i < self->points->len; i++)
    {
      InfPlotPoint pixel = project (points[i], x_axis, y_axis, area);

      cairo_line_to (cr, pixel.x, pixel.y);
    }
  cairo_set_source_rgba (cr, color->red, color->green, color->blue, color->alpha * LINE_ALPHA);
  cairo_set_line_join (cr, CAIRO_LINE_JOIN_ROUND);
  cairo_stroke (cr);

  gdk_cairo_set_source_rgba (cr, color);
  for (guint i = 0; i < self->points->len; i++)
    {
      InfPlotPoint pixel = project (points[i], x_axis, y_axis, area);

      if (is_sparse)
        cairo_arc (cr, pixel.x, pixel.y, DOT_RADIUS, 0, 2 * G_PI);
      else
        cairo_rectangle (cr, round (pixel.x) - 1, round (pixel.y) - 1, SQUARE_PX, SQUARE_PX);
      cairo_fill (cr);
    }
}
