#include "widgets/plot/inf-scatter.h"

#include "widgets/plot/inf-axis.h"
#include "widgets/plot/inf-legend.h"

#include <glib/gi18n.h>
#include <math.h>

/* More points are drawn as small squares, which is much faster. */
#define MAX_DOTS 1000
#define MAX_POINTS_IN_LINES 20000
#define DOT_RADIUS 3.0
#define SQUARE_PX 2
#define RING_RADIUS 6.0
#define REACH_PX 12 /* of the pointer */
#define GAP 6
#define LINE_ALPHA 0.4
#define GROUP_LINE_ALPHA 0.8
#define GRID_ALPHA 0.15
#define TICK_ALPHA 0.7
/* The space for each tick, in line heights. */
#define X_TICK_LINES 4
#define Y_TICK_LINES 1.5
#define PICTURE_WIDTH 640
#define PICTURE_HEIGHT 420
#define PICTURE_MARGIN 12
#define PICTURE_SCALE 2

/* On a logarithmic axis, these coordinates are exponents of ten. */
typedef struct
{
  double x;
  double y;
  guint row;
  guint line; /* in the legend */
} Point;

typedef struct
{
  char *title;
  gboolean is_logarithmic;
  double lowest; /* above @highest if there is no value */
  double highest;
} Scale;

struct _InfScatter
{
  GArray *points;
  Scale x;
  Scale y;
  guint n_omitted;
  gboolean is_joined;
  InfLegend legend; /* without lines if the points have no groups */
};

/* Where the parts of a plot are. @layout is for all its texts. */
typedef struct
{
  PangoLayout *layout;
  int line_height;
  InfAxis x_axis;
  InfAxis y_axis;
  graphene_rect_t area;
} Frame;

static double
get_value (const InfScatterColumn *column, guint row)
{
  return column->values ? column->values[row] : row + 1;
}

static double
get_coordinate (const InfScatterColumn *column, guint row)
{
  return column->is_logarithmic ? log10 (get_value (column, row)) : get_value (column, row);
}

static Scale
new_scale (const InfScatterColumn *column)
{
  return (Scale){ g_strdup (column->title), column->is_logarithmic, INFINITY, -INFINITY };
}

static void
widen (Scale *scale, double coordinate)
{
  scale->lowest = MIN (scale->lowest, coordinate);
  scale->highest = MAX (scale->highest, coordinate);
}

static int
compare_points (gconstpointer a, gconstpointer b)
{
  const Point *one = a, *other = b;

  if (one->line != other->line)
    return one->line < other->line ? -1 : 1;
  return (one->x > other->x) - (one->x < other->x);
}

static gboolean
repeats_x (const Point *points, guint index)
{
  return index > 0 && points[index].line == points[index - 1].line
         && points[index].x == points[index - 1].x;
}

/* A line would zigzag through points with the same x, as in a sweep over a further parameter. In a
 * group, it passes by a few of them, which are jobs that have run again. */
static void
join_if_curve (InfScatter *self)
{
  const Point *points = (const Point *)self->points->data;
  gboolean has_groups = self->legend.n_lines > 0;
  guint n_repeated = 0;

  self->is_joined = FALSE;
  if (self->points->len > (has_groups ? MAX_POINTS_IN_LINES : MAX_DOTS))
    return;
  g_array_sort (self->points, compare_points);
  for (guint i = 1; i < self->points->len; i++)
    n_repeated += repeats_x (points, i);
  self->is_joined = has_groups ? 2 * n_repeated < self->points->len : n_repeated == 0;
}

/* Copies the rows that have two finite numbers. A row with only x still widens that axis, so that
 * it stays the same while the other numbers arrive. */
InfScatter *
inf_scatter_new (const InfScatterColumn *x, const InfScatterColumn *y, guint n_rows)
{
  InfScatter *self = g_new0 (InfScatter, 1);

  self->points = g_array_sized_new (FALSE, FALSE, sizeof (Point), n_rows);
  self->x = new_scale (x);
  self->y = new_scale (y);
  for (guint row = 0; row < n_rows; row++)
    {
      const Point point = { get_coordinate (x, row), get_coordinate (y, row), row };

      if (isfinite (point.x))
        widen (&self->x, point.x);
      if (isfinite (point.x) && isfinite (point.y))
        {
          widen (&self->y, point.y);
          g_array_append_val (self->points, point);
        }
      else if (isfinite (get_value (x, row)) && isfinite (get_value (y, row)))
        self->n_omitted++;
    }
  join_if_curve (self);
  return self;
}

/**
 * inf_scatter_group:
 * @labels: at least two
 * @groups: for each row, the position of its label
 *
 * Gives the points of each group a color and a line of their own. Call it at most once.
 */
void
inf_scatter_group (InfScatter *self, const char *title, char **labels, const guint *groups)
{
  self->legend = (InfLegend){ g_strdup (title), g_strdupv (labels), g_strv_length (labels) };
  for (guint i = 0; i < self->points->len; i++)
    {
      Point *point = &g_array_index (self->points, Point, i);

      point->line = groups[point->row];
    }
  join_if_curve (self);
}

void
inf_scatter_free (InfScatter *self)
{
  g_array_unref (self->points);
  g_free (self->x.title);
  g_free (self->y.title);
  g_free (self->legend.title);
  g_strfreev (self->legend.labels);
  g_free (self);
}

/* Returns: the number of rows that a logarithmic axis has no place for */
guint
inf_scatter_count_omitted (const InfScatter *self)
{
  return self->n_omitted;
}

static double
to_value (const Scale *scale, double coordinate)
{
  return scale->is_logarithmic ? pow (10, coordinate) : coordinate;
}

/* Returns: (transfer full): a text for screen readers */
char *
inf_scatter_describe (const InfScatter *self)
{
  const Scale *x = &self->x, *y = &self->y;

  if (self->points->len == 0)
    return g_strdup (_ ("No data yet"));
  /* Translators: describes a plot for screen readers; the name and range of its y and x axes */
  g_autofree char *axes = g_strdup_printf (
      _ ("%s from %g to %g, against %s from %g to %g"), y->title, to_value (y, y->lowest),
      to_value (y, y->highest), x->title, to_value (x, x->lowest), to_value (x, x->highest));
  if (self->legend.n_lines == 0)
    return g_steal_pointer (&axes);
  /* Translators: the description of a plot, its number of lines, and the name of a column */
  return g_strdup_printf (_ ("%s, for %u values of %s"), axes, self->legend.n_lines,
                          self->legend.title);
}

static void
fit_axis (InfAxis *axis, const Scale *scale, double space_for_ticks)
{
  guint max_ticks = (guint)MAX (space_for_ticks, 3);
  gboolean is_empty = scale->lowest > scale->highest;
  double lowest = is_empty ? 0 : scale->lowest;
  double highest = is_empty ? 1 : scale->highest;

  if (scale->is_logarithmic)
    inf_axis_fit_exponents (axis, lowest, highest, max_ticks);
  else
    inf_axis_fit_any (axis, lowest, highest, max_ticks);
}

/* Returns: the width of the text, in pixels */
static int
set_text (Frame *frame, const char *text)
{
  int width;

  pango_layout_set_text (frame->layout, text, -1);
  pango_layout_get_pixel_size (frame->layout, &width, NULL);
  return width;
}

static int
set_tick_text (Frame *frame, const Scale *scale, const InfAxis *axis, guint index)
{
  g_autofree char *text = scale->is_logarithmic ? inf_axis_format_power (axis, index)
                                                : inf_axis_format_tick (axis, index);

  return set_text (frame, text);
}

static void
frame_init (Frame *frame, const InfScatter *self, const InfScatterStyle *style)
{
  PangoContext *context = pango_font_map_create_context (pango_cairo_font_map_get_default ());
  int tick_width = 0;

  frame->layout = pango_layout_new (context);
  g_object_unref (context);
  pango_layout_set_font_description (frame->layout, style->font);
  pango_layout_set_text (frame->layout, "0", -1);
  pango_layout_get_pixel_size (frame->layout, NULL, &frame->line_height);

  int line = MAX (frame->line_height, 1);
  int top = line / 2;
  if (self->legend.n_lines > 0)
    top += inf_legend_measure (&self->legend, frame->layout, style->width) + GAP;
  int height = MAX (style->height - top - 2 * line - GAP, 1);
  fit_axis (&frame->y_axis, &self->y, (double)height / (Y_TICK_LINES * line));
  for (guint i = 0; i < frame->y_axis.n_ticks; i++)
    {
      int width = set_tick_text (frame, &self->y, &frame->y_axis, i);

      tick_width = MAX (tick_width, width);
    }

  int left = line + tick_width + 2 * GAP;
  int width = MAX (style->width - left - 2 * GAP, 1);
  fit_axis (&frame->x_axis, &self->x, (double)width / (X_TICK_LINES * line));
  frame->area = GRAPHENE_RECT_INIT (left, top, width, height);
}

static void
frame_clear (Frame *frame)
{
  g_object_unref (frame->layout);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Frame, frame_clear)

/* Returns: @point in pixels */
static Point
project (const Frame *frame, Point point)
{
  const graphene_rect_t *area = &frame->area;
  double right = inf_axis_get_fraction (&frame->x_axis, point.x);
  double up = inf_axis_get_fraction (&frame->y_axis, point.y);

  point.x = area->origin.x + area->size.width * CLAMP (right, 0, 1);
  point.y = area->origin.y + area->size.height * (1 - CLAMP (up, 0, 1));
  return point;
}

static void
set_color (cairo_t *cr, const GdkRGBA *color, double alpha)
{
  cairo_set_source_rgba (cr, color->red, color->green, color->blue, color->alpha * alpha);
}

static void
show_text (const Frame *frame, cairo_t *cr, double x, double y)
{
  cairo_move_to (cr, round (x), round (y));
  pango_cairo_show_layout (cr, frame->layout);
  cairo_new_path (cr);
}

static void
draw_ticks (const InfScatter *self, Frame *frame, cairo_t *cr, const InfScatterStyle *style)
{
  const graphene_rect_t *area = &frame->area;
  double bottom = area->origin.y + area->size.height;

  for (guint i = 0; i < frame->y_axis.n_ticks; i++)
    {
      double y = round (bottom - area->size.height * i / (frame->y_axis.n_ticks - 1));
      int width = set_tick_text (frame, &self->y, &frame->y_axis, i);

      set_color (cr, &style->text, GRID_ALPHA);
      cairo_rectangle (cr, area->origin.x, y, area->size.width, 1);
      cairo_fill (cr);
      set_color (cr, &style->text, TICK_ALPHA);
      show_text (frame, cr, area->origin.x - GAP - width, y - frame->line_height / 2.0);
    }
  for (guint i = 0; i < frame->x_axis.n_ticks; i++)
    {
      double x = round (area->origin.x + area->size.width * i / (frame->x_axis.n_ticks - 1));
      int width = set_tick_text (frame, &self->x, &frame->x_axis, i);

      cairo_rectangle (cr, x, bottom, 1, GAP / 2);
      cairo_fill (cr);
      show_text (frame, cr, MIN (x - width / 2.0, style->width - width), bottom + GAP);
    }
}

static void
draw_titles (const InfScatter *self, Frame *frame, cairo_t *cr, const InfScatterStyle *style)
{
  graphene_point_t center;

  graphene_rect_get_center (&frame->area, &center);
  set_color (cr, &style->text, 1);
  int width = set_text (frame, self->x.title);
  show_text (frame, cr, center.x - width / 2.0, style->height - frame->line_height);

  width = set_text (frame, self->y.title);
  cairo_save (cr);
  cairo_rotate (cr, -G_PI_2);
  show_text (frame, cr, -center.y - width / 2.0, 0);
  cairo_restore (cr);
}

static GdkRGBA
get_color (const InfScatter *self, guint line, const InfScatterStyle *style)
{
  return self->legend.n_lines > 0 ? inf_legend_get_color (&self->legend, line) : style->accent;
}

static void
draw_lines (const InfScatter *self, const Frame *frame, cairo_t *cr, const InfScatterStyle *style)
{
  const Point *points = (const Point *)self->points->data;

  cairo_set_line_join (cr, CAIRO_LINE_JOIN_ROUND);
  for (guint i = 0; i < self->points->len; i++)
    {
      Point pixel = project (frame, points[i]);
      GdkRGBA color = get_color (self, pixel.line, style);

      if (!repeats_x (points, i))
        cairo_line_to (cr, pixel.x, pixel.y);
      if (i + 1 < self->points->len && points[i + 1].line == pixel.line)
        continue;
      set_color (cr, &color, self->legend.n_lines > 0 ? GROUP_LINE_ALPHA : LINE_ALPHA);
      cairo_stroke (cr);
    }
}

static void
draw_dots (const InfScatter *self, const Frame *frame, cairo_t *cr, const InfScatterStyle *style)
{
  for (guint i = 0; i < self->points->len; i++)
    {
      Point pixel = project (frame, g_array_index (self->points, Point, i));
      GdkRGBA color = get_color (self, pixel.line, style);

      set_color (cr, &color, 1);
      cairo_arc (cr, pixel.x, pixel.y, DOT_RADIUS, 0, 2 * G_PI);
      cairo_fill (cr);
    }
}

/* Returns: (transfer full): the color of each line, as an opaque pixel of %CAIRO_FORMAT_ARGB32 */
static guint32 *
list_pixel_colors (const InfScatter *self, const InfScatterStyle *style)
{
  guint n_lines = MAX (self->legend.n_lines, 1);
  guint32 *pixels = g_new (guint32, n_lines);

  for (guint i = 0; i < n_lines; i++)
    {
      GdkRGBA color = get_color (self, i, style);

      pixels[i] = 0xff000000u | (guint32)(color.red * G_MAXUINT8) << 16
                  | (guint32)(color.green * G_MAXUINT8) << 8 | (guint32)(color.blue * G_MAXUINT8);
    }
  return pixels;
}

/* Sets the pixels of one image, because Cairo would take too long to fill each square. */
static void
draw_squares (const InfScatter *self, const Frame *frame, cairo_t *cr, const InfScatterStyle *style)
{
  const graphene_rect_t *area = &frame->area;
  cairo_surface_t *image = cairo_image_surface_create (
      CAIRO_FORMAT_ARGB32, (int)(area->origin.x + area->size.width) + SQUARE_PX,
      (int)(area->origin.y + area->size.height) + SQUARE_PX);
  guint32 *pixels = (void *)cairo_image_surface_get_data (image);
  gsize stride = (gsize)cairo_image_surface_get_stride (image) / sizeof *pixels;
  g_autofree guint32 *colors = list_pixel_colors (self, style);

  for (guint i = 0; pixels && i < self->points->len; i++)
    {
      Point pixel = project (frame, g_array_index (self->points, Point, i));
      guint32 *corner = pixels + (gsize)pixel.y * stride + (gsize)pixel.x;

      for (gsize down = 0; down < SQUARE_PX; down++)
        for (gsize right = 0; right < SQUARE_PX; right++)
          corner[down * stride + right] = colors[pixel.line];
    }
  cairo_surface_mark_dirty (image);
  cairo_set_source_surface (cr, image, -SQUARE_PX / 2, -SQUARE_PX / 2);
  cairo_paint (cr);
  cairo_surface_destroy (image);
}

static void
draw_ring (const InfScatter *self, const Frame *frame, cairo_t *cr, const InfScatterStyle *style)
{
  for (guint i = 0; i < self->points->len; i++)
    if (g_array_index (self->points, Point, i).row == style->marked_row)
      {
        Point pixel = project (frame, g_array_index (self->points, Point, i));

        set_color (cr, &style->text, 1);
        cairo_arc (cr, pixel.x, pixel.y, RING_RADIUS, 0, 2 * G_PI);
        cairo_stroke (cr);
      }
}

void
inf_scatter_draw (const InfScatter *self, cairo_t *cr, const InfScatterStyle *style)
{
  g_auto (Frame) frame = { 0 };

  frame_init (&frame, self, style);
  draw_ticks (self, &frame, cr, style);
  draw_titles (self, &frame, cr, style);
  if (self->legend.n_lines > 0)
    inf_legend_draw (&self->legend, frame.layout, style->width, cr, &style->text);
  if (self->is_joined)
    draw_lines (self, &frame, cr, style);
  if (self->points->len <= MAX_DOTS)
    draw_dots (self, &frame, cr, style);
  else
    draw_squares (self, &frame, cr, style);
  draw_ring (self, &frame, cr, style);
}

/* Returns: whether a point is near the pixel at @x and @y. @ret_row gets the row of the nearest */
gboolean
inf_scatter_find_row (const InfScatter *self, const InfScatterStyle *style, double x, double y,
                      guint *ret_row)
{
  g_auto (Frame) frame = { 0 };
  double least = REACH_PX * REACH_PX; /* the square of the distance */
  gboolean is_found = FALSE;

  frame_init (&frame, self, style);
  for (guint i = 0; i < self->points->len; i++)
    {
      Point pixel = project (&frame, g_array_index (self->points, Point, i));
      double square = (pixel.x - x) * (pixel.x - x) + (pixel.y - y) * (pixel.y - y);

      if (square >= least)
        continue;
      least = square;
      is_found = TRUE;
      *ret_row = pixel.row;
    }
  return is_found;
}

static cairo_status_t
append_to_array (void *array, const unsigned char *data, unsigned int size_bytes)
{
  g_byte_array_append (array, data, size_bytes);
  return CAIRO_STATUS_SUCCESS;
}

/* Returns: (transfer full): a picture on white, whatever the window's size and colors are */
GBytes *
inf_scatter_render_png (const InfScatter *self, const PangoFontDescription *font)
{
  const InfScatterStyle style = { .width = PICTURE_WIDTH - 2 * PICTURE_MARGIN,
                                  .height = PICTURE_HEIGHT - 2 * PICTURE_MARGIN,
                                  .font = font,
                                  .text = { 0, 0, 0, 1 },
                                  .accent = { 0.11f, 0.44f, 0.85f, 1 },
                                  .marked_row = G_MAXUINT };
  cairo_surface_t *surface = cairo_image_surface_create (
      CAIRO_FORMAT_RGB24, PICTURE_WIDTH * PICTURE_SCALE, PICTURE_HEIGHT * PICTURE_SCALE);
  cairo_t *cr = cairo_create (surface);
  GByteArray *png = g_byte_array_new ();

  cairo_set_source_rgb (cr, 1, 1, 1);
  cairo_paint (cr);
  cairo_scale (cr, PICTURE_SCALE, PICTURE_SCALE);
  cairo_translate (cr, PICTURE_MARGIN, PICTURE_MARGIN);
  inf_scatter_draw (self, cr, &style);
  cairo_destroy (cr);
  cairo_surface_write_to_png_stream (surface, append_to_array, png);
  cairo_surface_destroy (surface);
  return g_byte_array_free_to_bytes (png);
}
