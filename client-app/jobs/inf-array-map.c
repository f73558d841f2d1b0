#include "client-app/jobs/inf-array-map.h"

#include "libinfinity/views/inf-array-view.h"

#include <string.h>

#define MAX_LARGE_CELLS 200
#define LARGE_CELL_PX 20
#define SMALL_CELL_PX 13

/**
 * InfArrayMap:
 *
 * Draws a cell for each letter of an array's map. Every state has its own color and shape.
 *
 * Emits "chosen" with the number of the cell that the user clicked or reached with a key.
 */
struct _InfArrayMap
{
  GtkWidget parent_instance;

  char states[INF_ARRAY_MAX_MAP_LENGTH + 1];
  int n_cells;
  int cell_px;
  int selected;
};

G_DEFINE_FINAL_TYPE (InfArrayMap, inf_array_map, GTK_TYPE_WIDGET)

static int
count_columns (InfArrayMap *self)
{
  return MAX (gtk_widget_get_width (GTK_WIDGET (self)) / self->cell_px, 1);
}

static void
set_color (GtkWidget *widget, cairo_t *cr, const char *name, double alpha)
{
  GdkRGBA color = { 0 };

  gtk_style_context_lookup_color (gtk_widget_get_style_context (widget), name, &color);
  cairo_set_source_rgba (cr, color.red, color.green, color.blue, color.alpha * alpha);
}

static void
draw_cell (GtkWidget *widget, cairo_t *cr, char state, double x, double y, double size)
{
  double near = size / 4, middle = size / 2, far = size - near;
  const char *color = state == 'd'   ? "success_bg_color"
                      : state == 'f' ? "error_bg_color"
                      : state == 'r' ? "accent_color"
                                     : NULL;

  set_color (widget, cr, color ?: "card_fg_color", color ? 1 : 0.25);
  if (state == 'r')
    cairo_arc (cr, x + middle, y + middle, middle, 0, 2 * G_PI);
  else if (state == 'q')
    cairo_rectangle (cr, x + 3, y + 3, size - 6, size - 6);
  else
    cairo_rectangle (cr, x, y, size, size);
  cairo_fill (cr);
  if (state == 'f')
    {
      set_color (widget, cr, "error_fg_color", 1);
      cairo_move_to (cr, x + near, y + near);
      cairo_line_to (cr, x + far, y + far);
      cairo_move_to (cr, x + far, y + near);
      cairo_line_to (cr, x + near, y + far);
    }
  else if (state == 'c')
    {
      set_color (widget, cr, "card_fg_color", 1);
      cairo_move_to (cr, x + near, y + middle);
      cairo_line_to (cr, x + far, y + middle);
    }
  cairo_stroke (cr);
}

static void
inf_array_map_snapshot (GtkWidget *widget, GtkSnapshot *snapshot)
{
  InfArrayMap *self = INF_ARRAY_MAP (widget);
  int n_columns = count_columns (self), size = self->cell_px;
  cairo_t *cr = gtk_snapshot_append_cairo (
      snapshot, &GRAPHENE_RECT_INIT (-1, -1, gtk_widget_get_width (widget) + 2,
                                     gtk_widget_get_height (widget) + 2));

  for (int i = 0; i < self->n_cells; i++)
    {
      int x = i % n_columns * size, y = i / n_columns * size;

      draw_cell (widget, cr, self->states[i], x + 1, y + 1, size - 2);
      if (i != self->selected)
        continue;
      set_color (widget, cr, "card_fg_color", 1);
      cairo_rectangle (cr, x, y, size, size);
      cairo_stroke (cr);
    }
  cairo_destroy (cr);
}

static GtkSizeRequestMode
inf_array_map_get_request_mode (GtkWidget *widget)
{
  return GTK_SIZE_REQUEST_HEIGHT_FOR_WIDTH;
}

static void
inf_array_map_measure (GtkWidget *widget, GtkOrientation orientation, int for_size, int *minimum,
                       int *natural, int *minimum_baseline, int *natural_baseline)
{
  InfArrayMap *self = INF_ARRAY_MAP (widget);
  int n_lines = orientation == GTK_ORIENTATION_VERTICAL && for_size >= self->cell_px
                    ? (self->n_cells - 1) / (for_size / self->cell_px) + 1
                    : 1;

  *natural = n_lines * self->cell_px;
  *minimum = *natural;
}

static gboolean
choose (InfArrayMap *self, int cell)
{
  if (cell < 0 || cell >= self->n_cells)
    return FALSE;
  g_signal_emit_by_name (self, "chosen", cell);
  return TRUE;
}

static void
on_released (InfArrayMap *self, int n_presses, double x, double y)
{
  int n_columns = count_columns (self), column = (int)x / self->cell_px;

  if (column < n_columns && choose (self, (int)y / self->cell_px * n_columns + column))
    gtk_widget_grab_focus (GTK_WIDGET (self));
}

static gboolean
on_key_pressed (InfArrayMap *self, guint key, guint code, GdkModifierType modifiers)
{
  int step = key == GDK_KEY_Up || key == GDK_KEY_Down ? count_columns (self) : 1;

  if (modifiers & gtk_accelerator_get_default_mod_mask ())
    return FALSE;
  if (key == GDK_KEY_Left || key == GDK_KEY_Up)
    return choose (self, self->selected - step);
  if (key == GDK_KEY_Right || key == GDK_KEY_Down)
    return choose (self, self->selected < 0 ? 0 : self->selected + step);
  if (key == GDK_KEY_Home)
    return choose (self, 0);
  return choose (self, key == GDK_KEY_End ? self->n_cells - 1 : -1);
}

static void
inf_array_map_class_init (InfArrayMapClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  widget_class->snapshot = inf_array_map_snapshot;
  widget_class->get_request_mode = inf_array_map_get_request_mode;
  widget_class->measure = inf_array_map_measure;
  gtk_widget_class_set_css_name (widget_class, "arraymap");
  gtk_widget_class_set_accessible_role (widget_class, GTK_ACCESSIBLE_ROLE_IMG);
  g_signal_new ("chosen", INF_TYPE_ARRAY_MAP, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE,
                1, G_TYPE_INT);
}

static void
inf_array_map_init (InfArrayMap *self)
{
  GtkGesture *click = gtk_gesture_click_new ();
  GtkEventController *keys = gtk_event_controller_key_new ();

  g_signal_connect_swapped (click, "released", G_CALLBACK (on_released), self);
  g_signal_connect_swapped (keys, "key-pressed", G_CALLBACK (on_key_pressed), self);
  gtk_widget_add_controller (GTK_WIDGET (self), GTK_EVENT_CONTROLLER (click));
  gtk_widget_add_controller (GTK_WIDGET (self), keys);
  inf_array_map_set (self, "", -1);
}

/* @states is like the map of an #InfArrayView. @selected is the cell to outline, or -1. */
void
inf_array_map_set (InfArrayMap *self, const char *states, int selected)
{
  if (self->selected == selected && g_str_equal (self->states, states))
    return;
  g_strlcpy (self->states, states, sizeof self->states);
  self->selected = selected;
  self->n_cells = (int)strlen (self->states);
  /* A single cell is an entry of the legend. */
  self->cell_px
      = self->n_cells > 1 && self->n_cells <= MAX_LARGE_CELLS ? LARGE_CELL_PX : SMALL_CELL_PX;
  gtk_widget_queue_resize (GTK_WIDGET (self));
}
