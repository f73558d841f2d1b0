#include "widgets/log/inf-log-rows-private.h"

#include <glib/gi18n.h>

/* Selection and copying in a log. Clicks and keys select rows, a double click selects a word,
 * and dragging selects any text. */

static void
redraw (InfLogRows *self)
{
  gboolean has_selection = self->has_selection;

  gtk_widget_action_set_enabled (GTK_WIDGET (self), "log.copy", has_selection);
  for (guint i = 0; i < self->rows->len; i++)
    g_array_index (self->rows, InfLogChild, i).is_stale = TRUE;
  gtk_widget_queue_allocate (GTK_WIDGET (self));
}

static void
move_cursor (InfLogRows *self, guint64 row, gboolean is_extending)
{
  self->cursor = row;
  if (!is_extending || !self->has_selection)
    self->anchor = row;
  self->has_selection = TRUE;
  self->is_partial = FALSE;
  inf_log_rows_scroll_to (self, row, 0);
  redraw (self);
}

/**
 * inf_log_rows_get_selection:
 *
 * Returns whether there is a selection, and stores its half-open range of rows.
 */
gboolean
inf_log_rows_get_selection (InfLogRows *self, guint64 *ret_first, guint64 *ret_end)
{
  if (!self->has_selection)
    return FALSE;
  *ret_first = MIN (self->anchor, self->cursor);
  *ret_end = MAX (self->anchor, self->cursor) + 1;
  return TRUE;
}

/* Clamps @byte to a character boundary in @row, which may have been dropped or overwritten since
 * it was selected. */
static gsize
fit_byte (InfLogRows *self, guint64 row, gsize byte)
{
  gsize size_bytes;

  if (row < inf_log_lines_get_first_row (self->lines)
      || row >= inf_log_lines_get_end_row (self->lines))
    return 0;
  const char *text = inf_log_lines_peek_row (self->lines, row, &size_bytes);
  while (byte < size_bytes && ((guchar)text[byte] & 0xC0) == 0x80)
    byte++;
  return MIN (byte, size_bytes);
}

/* Gets the offsets at which a partial selection starts in its first row and ends in its last. */
static void
get_bytes (InfLogRows *self, gsize *ret_start, gsize *ret_end)
{
  gsize anchor = fit_byte (self, self->anchor, self->anchor_byte);
  gsize cursor = fit_byte (self, self->cursor, self->cursor_byte);
  gboolean is_forward
      = self->anchor == self->cursor ? anchor <= cursor : self->anchor < self->cursor;

  *ret_start = is_forward ? anchor : cursor;
  *ret_end = is_forward ? cursor : anchor;
}

/* Adds the highlight of a partial selection to the @attributes of @row. */
void
inf_log_rows_mark_selection (InfLogRows *self, guint64 row, PangoAttrList *attributes)
{
  guint64 first, end;
  gsize start_byte, end_byte;

  if (!self->is_partial || !inf_log_rows_get_selection (self, &first, &end) || row < first
      || row >= end)
    return;
  /* Fixed colors that work in any theme: white on blue. */
  PangoAttribute *marks[] = { pango_attr_foreground_new (0xFFFF, 0xFFFF, 0xFFFF),
                              pango_attr_background_new (0x1C1C, 0x7171, 0xD8D8) };
  get_bytes (self, &start_byte, &end_byte);
  for (guint i = 0; i < G_N_ELEMENTS (marks); i++)
    {
      marks[i]->start_index = row == first ? (guint)start_byte : 0;
      marks[i]->end_index = row + 1 == end ? (guint)end_byte : PANGO_ATTR_INDEX_TO_TEXT_END;
      pango_attr_list_change (attributes, marks[i]);
    }
}

static void
copy (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfLogRows *self = INF_LOG_ROWS (widget);
  g_autofree char *text = NULL;
  guint64 first;
  guint64 end;

  if (!self->lines || !inf_log_rows_get_selection (self, &first, &end))
    return;
  text = inf_log_lines_dup_rows (self->lines, first, end);
  gsize start_byte = 0, end_byte;
  if (self->is_partial)
    {
      g_autofree char *last = inf_log_lines_dup_rows (self->lines, end - 1, end);

      get_bytes (self, &start_byte, &end_byte);
      text[strlen (text) - strlen (last) + end_byte] = '\0';
    }
  gdk_clipboard_set_text (gtk_widget_get_clipboard (widget), text + start_byte);
}

static void
select_all (GtkWidget *widget, const char *action, GVariant *parameter)
{
  InfLogRows *self = INF_LOG_ROWS (widget);

  if (!self->lines
      || inf_log_lines_get_end_row (self->lines) == inf_log_lines_get_first_row (self->lines))
    return;
  self->anchor = inf_log_lines_get_first_row (self->lines);
  self->cursor = inf_log_lines_get_end_row (self->lines) - 1;
  self->has_selection = TRUE;
  self->is_partial = FALSE;
  redraw (self);
}

static gboolean
on_key_copy (GtkWidget *widget, GVariant *args, gpointer user_data)
{
  copy (widget, NULL, NULL);
  return TRUE;
}

static gboolean
on_key_select_all (GtkWidget *widget, GVariant *args, gpointer user_data)
{
  select_all (widget, NULL, NULL);
  return TRUE;
}

/* Moves the cursor. @args holds the number of rows and of pages to move by, and whether to
 * extend the selection. */
static gboolean
on_key_move (GtkWidget *widget, GVariant *args, gpointer user_data)
{
  InfLogRows *self = INF_LOG_ROWS (widget);
  gint64 by_rows;
  gint64 by_pages;
  gint64 n_page;
  gint64 first;
  gint64 last;
  gint64 from;
  gboolean is_extending;

  if (!self->lines)
    return FALSE;
  g_variant_get (args, "(xxb)", &by_rows, &by_pages, &is_extending);
  first = (gint64)inf_log_lines_get_first_row (self->lines);
  last = (gint64)inf_log_lines_get_end_row (self->lines) - 1;
  if (last < first)
    return TRUE;
  n_page = MAX (gtk_widget_get_height (widget) / self->line_px - 1, 1);
  from = self->has_selection ? (gint64)self->cursor : (gint64)inf_log_rows_pick_row (self, 0);
  from = CLAMP (from, first, last);
  /* Home and End pass huge values, so clamp first to avoid overflow. */
  by_rows = CLAMP (by_rows, first - from, last - from);
  move_cursor (self, (guint64)CLAMP (from + by_rows + by_pages * n_page, first, last),
               is_extending);
  return TRUE;
}

/* Selects the clicked row, or extends the selection if Shift is held. */
static void
press (InfLogRows *self, GtkGesture *gesture, double y)
{
  GdkModifierType state
      = gtk_event_controller_get_current_event_state (GTK_EVENT_CONTROLLER (gesture));

  gtk_widget_grab_focus (GTK_WIDGET (self));
  if (self->lines
      && inf_log_lines_get_end_row (self->lines) > inf_log_lines_get_first_row (self->lines))
    move_cursor (self, inf_log_rows_pick_row (self, y), (state & GDK_SHIFT_MASK) != 0);
}

static void
on_drag_begin (GtkGestureDrag *gesture, double x, double y, gpointer user_data)
{
  InfLogRows *self = user_data;

  self->drag_x = x;
  self->drag_y = y;
  self->anchor_byte = inf_log_rows_pick_byte (self, x, y);
  press (self, GTK_GESTURE (gesture), y);
}

static void
on_dragged (GtkGestureDrag *gesture, double offset_x, double offset_y, gpointer user_data)
{
  InfLogRows *self = user_data;
  double x = self->drag_x + offset_x, y = self->drag_y + offset_y;

  /* Ignore small pointer movements during a click. */
  if (!self->has_selection
      || (!self->is_partial && ABS (offset_x) + ABS (offset_y) < self->column_px / 2))
    return;
  self->cursor_byte = inf_log_rows_pick_byte (self, x, y);
  move_cursor (self, inf_log_rows_pick_row (self, y), TRUE);
  self->is_partial = TRUE;
}

/* Returns whether @byte can be part of a word. Paths, and numbers with a sign or exponent, count
 * as single words. */
static gboolean
is_in_word (char byte)
{
  return (guchar)byte >= 0x80 || g_ascii_isalnum (byte) || strchr ("+-._/", byte);
}

static void
on_released (GtkGestureClick *gesture, int n_press, double x, double y, gpointer user_data)
{
  InfLogRows *self = user_data;

  if (n_press != 2 || !self->has_selection)
    return;
  guint64 row = inf_log_rows_pick_row (self, y);
  g_autofree char *text = inf_log_lines_dup_rows (self->lines, row, row + 1);
  self->anchor_byte = self->cursor_byte = inf_log_rows_pick_byte (self, x, y);
  while (self->anchor_byte > 0 && is_in_word (text[self->anchor_byte - 1]))
    self->anchor_byte--;
  while (text[self->cursor_byte] && is_in_word (text[self->cursor_byte]))
    self->cursor_byte++;
  move_cursor (self, row, FALSE);
  self->is_partial = TRUE;
}

static void
pop_up (InfLogRows *self, double x, double y)
{
  GtkWidget *widget = GTK_WIDGET (self);

  if (!self->menu)
    {
      g_autoptr (GMenu) menu = g_menu_new ();

      g_menu_append (menu, _ ("_Copy"), "log.copy");
      g_menu_append (menu, _ ("Select _All"), "log.select-all");
      g_menu_append (menu, _ ("_Wrap Long Lines"), "log.wrap");
      self->menu = gtk_popover_menu_new_from_model (G_MENU_MODEL (menu));
      gtk_popover_set_has_arrow (GTK_POPOVER (self->menu), FALSE);
      gtk_widget_set_halign (self->menu, GTK_ALIGN_START);
      gtk_widget_set_parent (self->menu, widget);
    }
  gtk_popover_set_pointing_to (GTK_POPOVER (self->menu), &(GdkRectangle){ (int)x, (int)y, 1, 1 });
  gtk_popover_popup (GTK_POPOVER (self->menu));
}

static void
on_menu_click (GtkGestureClick *gesture, int n_press, double x, double y, gpointer user_data)
{
  InfLogRows *self = user_data;
  guint64 row = inf_log_rows_pick_row (self, y);
  guint64 first;
  guint64 end;

  if (!inf_log_rows_get_selection (self, &first, &end) || row < first || row >= end)
    press (self, GTK_GESTURE (gesture), y);
  pop_up (self, x, y);
}

static gboolean
on_key_menu (GtkWidget *widget, GVariant *args, gpointer user_data)
{
  pop_up (INF_LOG_ROWS (widget), 0, 0);
  return TRUE;
}

static void
add_moves (GtkWidgetClass *widget_class, guint key, gint64 by_rows, gint64 by_pages)
{
  gtk_widget_class_add_binding (widget_class, key, 0, on_key_move, "(xxb)", by_rows, by_pages,
                                FALSE);
  gtk_widget_class_add_binding (widget_class, key, GDK_SHIFT_MASK, on_key_move, "(xxb)", by_rows,
                                by_pages, TRUE);
}

void
inf_log_rows_install_selection (GtkWidgetClass *widget_class)
{
  const gint64 far = G_MAXINT64 / 4;

  gtk_widget_class_install_action (widget_class, "log.copy", NULL, copy);
  gtk_widget_class_install_action (widget_class, "log.select-all", NULL, select_all);
  gtk_widget_class_install_property_action (widget_class, "log.wrap", "wraps");
  gtk_widget_class_add_binding (widget_class, GDK_KEY_c, GDK_CONTROL_MASK, on_key_copy, NULL);
  gtk_widget_class_add_binding (widget_class, GDK_KEY_Insert, GDK_CONTROL_MASK, on_key_copy, NULL);
  gtk_widget_class_add_binding (widget_class, GDK_KEY_a, GDK_CONTROL_MASK, on_key_select_all, NULL);
  gtk_widget_class_add_binding (widget_class, GDK_KEY_Menu, 0, on_key_menu, NULL);
  gtk_widget_class_add_binding (widget_class, GDK_KEY_F10, GDK_SHIFT_MASK, on_key_menu, NULL);
  add_moves (widget_class, GDK_KEY_Up, -1, 0);
  add_moves (widget_class, GDK_KEY_Down, 1, 0);
  add_moves (widget_class, GDK_KEY_Page_Up, 0, -1);
  add_moves (widget_class, GDK_KEY_Page_Down, 0, 1);
  add_moves (widget_class, GDK_KEY_Home, -far, 0);
  add_moves (widget_class, GDK_KEY_End, far, 0);
}

void
inf_log_rows_init_selection (InfLogRows *self)
{
  GtkGesture *drag = gtk_gesture_drag_new ();
  GtkGesture *click = gtk_gesture_click_new ();
  GtkGesture *double_click = gtk_gesture_click_new ();

  g_signal_connect (drag, "drag-begin", G_CALLBACK (on_drag_begin), self);
  g_signal_connect (drag, "drag-update", G_CALLBACK (on_dragged), self);
  gtk_widget_add_controller (GTK_WIDGET (self), GTK_EVENT_CONTROLLER (drag));
  g_signal_connect (double_click, "released", G_CALLBACK (on_released), self);
  gtk_widget_add_controller (GTK_WIDGET (self), GTK_EVENT_CONTROLLER (double_click));
  gtk_gesture_single_set_button (GTK_GESTURE_SINGLE (click), GDK_BUTTON_SECONDARY);
  g_signal_connect (click, "pressed", G_CALLBACK (on_menu_click), self);
  gtk_widget_add_controller (GTK_WIDGET (self), GTK_EVENT_CONTROLLER (click));
  gtk_widget_action_set_enabled (GTK_WIDGET (self), "log.copy", FALSE);
}
