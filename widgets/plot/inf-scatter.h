#pragma once

#include <gtk/gtk.h>

/**
 * InfScatterColumn:
 * @title: names the axis
 * @values: (nullable): an untrusted number for each row, which may be infinite or NaN. %NULL stands
 *   for the row numbers, from 1
 *
 * The data along one axis.
 */
typedef struct
{
  const char *title;
  const double *values;
  gboolean is_logarithmic;
} InfScatterColumn;

/* How to draw an #InfScatter. @marked_row gets a ring; it is G_MAXUINT for none. */
typedef struct
{
  int width;
  int height;
  const PangoFontDescription *font;
  GdkRGBA text;
  GdkRGBA accent;
  guint marked_row;
} InfScatterStyle;

/**
 * InfScatter:
 *
 * A plot of numbers against numbers, with its axes. It is no widget, so that the same code draws
 * the window and a picture file.
 */
typedef struct _InfScatter InfScatter;

InfScatter *inf_scatter_new (const InfScatterColumn *x, const InfScatterColumn *y, guint n_rows);
void inf_scatter_group (InfScatter *self, const char *title, char **labels, const guint *groups);
void inf_scatter_free (InfScatter *self);

guint inf_scatter_count_omitted (const InfScatter *self);
char *inf_scatter_describe (const InfScatter *self);

void inf_scatter_draw (const InfScatter *self, cairo_t *cr, const InfScatterStyle *style);
gboolean inf_scatter_find_row (const InfScatter *self, const InfScatterStyle *style, double x,
                               double y, guint *ret_row);
GBytes *inf_scatter_render_png (const InfScatter *self, const PangoFontDescription *font);
