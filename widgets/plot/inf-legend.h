#pragma once

#include <gtk/gtk.h>

/* Names the lines of a plot. @labels has a text for each of the @n_lines. */
typedef struct
{
  char *title;
  char **labels;
  guint n_lines;
} InfLegend;

GdkRGBA inf_legend_get_color (const InfLegend *self, guint line);
int inf_legend_measure (const InfLegend *self, PangoLayout *layout, int width);
void inf_legend_draw (const InfLegend *self, PangoLayout *layout, int width, cairo_t *cr,
                      const GdkRGBA *text_color);
