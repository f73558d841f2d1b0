#include "widgets/plot/inf-scatter.h"

#include "widgets/plot/inf-axis.h"

#include <glib/gi18n.h>
#include <math.h>

/* More points are drawn as small squares without a line, which is much faster. */
#define MAX_DOTS 1000
#define DOT_RADIUS 3.0
#define SQUARE_PX 2
#define RING_RADIUS 6.0
#define REACH_PX 12 /* of the pointer */
#define GAP 6
#define LINE_ALPHA 0.4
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
compare_x (gconstpointer a, gconstpointer b)
{
  const Point *one = a, *other = b;

  return (one->x > other->x) - (one->x < other->x);
}

/* A line would zigzag through points with the same x, as in a sweep over two parameters. */
static void
join_if_curve (InfScatter *self)
{
  const Point *points = (const Point *)self->points->data;

  if (self->points->len > MAX_DOTS)
    return;
  g_array_sort (self->points, compare_x);
  for (guint i = 1; i < self->points->len; i++)
    if (points[i].x == points[i - 1].x)
      return;
  self->is_joined = TRUE;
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

void
inf_scatter_free (InfScatter *self)
{
  g_array_unref (self->points);
  g_free (self->x.title);
  g_free (self->y.title);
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
  return g_strdup_printf (_ ("%s from %g to %g, against %s from %g to %g"), y->title,
                          to_value (y, y->lowest), to_value (y, y->highest), x->title,
                          to_value (x, x->lowest), to_value (x, x->highest));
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

static void
draw_dots (const InfScatter *self, const Frame *frame, cairo_t *cr, const GdkRGBA *color)
{
  for (guint i = 0; self->is_joined && i < self->points->len; i++)
    {
      Point pixel = project (frame, g_array_index (self->points, Point, i));

      cairo_line_to (cr, pixel.x, pixel.y);
    }
  set_color (cr, color, LINE_ALPHA);
  cairo_set_line_join (cr, CAIRO_LINE_JOIN_ROUND);
  cairo_stroke (cr);

  set_color (cr, color, 1);
  for (guint i = 0; i < self->points->len; i++)
    {
      Point pixel = project (frame, g_array_index (self->points, Point, i));

      cairo_arc (cr, pixel.x, pixel.y, DOT_RADIUS, 0, 2 * G_PI);
      cairo_fill (cr);
    }
}

/* Sets the pixels of one mask, because Cairo would take too long to fill each square. */
static void
draw_squares (const InfScatter *self, const Frame *frame, cairo_t *cr, const GdkRGBA *color)
{
  const graphene_rect_t *area = &frame->area;
  cairo_surface_t *mask = cairo_image_surface_create (
      CAIRO_FORMAT_A8, (int)(area->origin.x + area->size.width) + SQUARE_PX,
      (int)(area->origin.y + area->size.height) + SQUARE_PX);
  guint8 *pixels = cairo_image_surface_get_data (mask);
  gsize stride = (gsize)cairo_image_surface_get_stride (mask);

  for (guint i = 0; pixels && i < self->points->len; i++)
    {
      Point pixel = project (frame, g_array_index (self->points, Point, i));

      for (gsize down = 0; down < SQUARE_PX; down++)
        memset (pixels + ((gsize)pixel.y + down) * stride + (gsize)pixel.x, G_MAXUINT8, SQUARE_PX);
    }
  cairo_surface_mark_dirty (mask);
  set_color (cr, color, 1);
  cairo_mask_surface (cr, mask, -SQUARE_PX / 2, -SQUARE_PX / 2);
  cairo_surface_destroy (mask);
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
  if (self->points->len <= MAX_DOTS)
    draw_dots (self, &frame, cr, &style->accent);
  else
    draw_squares (self, &frame, cr, &style->accent);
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
