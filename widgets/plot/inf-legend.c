#include "widgets/plot/inf-legend.h"

/* More lines get a range of colors, of which the legend shows this many. */
#define MAX_ENTRIES 12
#define SAMPLE_WIDTH 14
#define SAMPLE_HEIGHT 3
#define SAMPLE_GAP 4
#define ENTRY_GAP 12
#define BLUE_HUE 0.62f

/* After Okabe and Ito (2008), "Color Universal Design". They can be seen on light and dark. */
static const GdkRGBA palette[] = {
  { 0.21f, 0.52f, 0.89f, 1 }, { 0.90f, 0.62f, 0.00f, 1 }, { 0.00f, 0.62f, 0.45f, 1 },
  { 0.80f, 0.47f, 0.65f, 1 }, { 0.84f, 0.37f, 0.00f, 1 }, { 0.34f, 0.71f, 0.91f, 1 },
  { 0.55f, 0.55f, 0.55f, 1 },
};

GdkRGBA
inf_legend_get_color (const InfLegend *self, guint line)
{
  GdkRGBA color = { .alpha = 1 };

  if (self->n_lines <= G_N_ELEMENTS (palette))
    return palette[line];
  float hue = BLUE_HUE * (1 - (float)line / (float)(self->n_lines - 1));
  gtk_hsv_to_rgb (hue, 0.8f, 0.82f, &color.red, &color.green, &color.blue);
  return color;
}

/* Fills the rows of a legend from left to right. Without @cr, it only measures. */
typedef struct
{
  PangoLayout *layout;
  int width;
  cairo_t *cr;
  const GdkRGBA *text_color;
  int x;
  int y;
  int row_height;
} Pen;

/* @color: (nullable): of the sample before @text */
static void
add_entry (Pen *pen, const char *text, const GdkRGBA *color)
{
  int indent = color ? SAMPLE_WIDTH + SAMPLE_GAP : 0;
  int text_width;

  pango_layout_set_text (pen->layout, text, -1);
  pango_layout_get_pixel_size (pen->layout, &text_width, &pen->row_height);
  if (pen->x > 0 && pen->x + indent + text_width > pen->width)
    {
      pen->x = 0;
      pen->y += pen->row_height;
    }
  if (pen->cr && color)
    {
      int top = pen->y + (pen->row_height - SAMPLE_HEIGHT) / 2;

      gdk_cairo_set_source_rgba (pen->cr, color);
      cairo_rectangle (pen->cr, pen->x, top, SAMPLE_WIDTH, SAMPLE_HEIGHT);
      cairo_fill (pen->cr);
    }
  if (pen->cr)
    {
      gdk_cairo_set_source_rgba (pen->cr, pen->text_color);
      cairo_move_to (pen->cr, pen->x + indent, pen->y);
      pango_cairo_show_layout (pen->cr, pen->layout);
      cairo_new_path (pen->cr);
    }
  pen->x += indent + text_width + ENTRY_GAP;
}

static void
add_entries (const InfLegend *self, Pen *pen)
{
  guint n_entries = MIN (self->n_lines, MAX_ENTRIES);

  add_entry (pen, self->title, NULL);
  for (guint i = 0; i < n_entries; i++)
    {
      guint line = i * (self->n_lines - 1) / MAX (n_entries - 1, 1);
      GdkRGBA color = inf_legend_get_color (self, line);

      add_entry (pen, self->labels[line], &color);
    }
}

/* Returns: the height of the legend in pixels. @layout loses its text */
int
inf_legend_measure (const InfLegend *self, PangoLayout *layout, int width)
{
  Pen pen = { .layout = layout, .width = width };

  add_entries (self, &pen);
  return pen.y + pen.row_height;
}

/* Draws the legend at the origin of @cr. */
void
inf_legend_draw (const InfLegend *self, PangoLayout *layout, int width, cairo_t *cr,
                 const GdkRGBA *text_color)
{
  add_entries (self,
               &(Pen){ .layout = layout, .width = width, .cr = cr, .text_color = text_color });
}
