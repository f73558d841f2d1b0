#include "widgets/inf-list-view.h"

static void
on_items_changed (GtkWidget *view, guint position, guint n_removed, guint n_added)
{
  GtkAdjustment *adjustment = gtk_scrollable_get_vadjustment (GTK_SCROLLABLE (view));
  gboolean has_focus = gtk_widget_get_focus_child (view) != NULL;

  if (position > 0 || n_added == 0 || !adjustment || gtk_adjustment_get_value (adjustment) >= 1)
    return;
  /* Tab enters the list at the row that was last its focus child. GTK 4.8 records that row in the
   * scroll action. */
  if (!has_focus)
    gtk_widget_set_focus_child (view, gtk_widget_get_first_child (view));
  gtk_widget_activate_action (view, "list.scroll-to-item", "u", 0);
  if (!has_focus)
    gtk_widget_set_focus_child (view, NULL);
}

/**
 * inf_list_view_show_new_rows:
 * @view: a list whose model is set and is never replaced
 *
 * GtkListView stays on its first row when others are inserted above it, so the new rows are out of
 * view and Tab skips them. This makes @view return to the top, unless the user has scrolled down.
 */
void
inf_list_view_show_new_rows (GtkListView *view)
{
  g_signal_connect_object (gtk_list_view_get_model (view), "items-changed",
                           G_CALLBACK (on_items_changed), view,
                           G_CONNECT_SWAPPED | G_CONNECT_AFTER);
}

static gboolean
leave_on_tab (GtkWidget *view, guint key, guint code, GdkModifierType modifiers)
{
  GtkDirectionType direction
      = modifiers & GDK_SHIFT_MASK ? GTK_DIR_TAB_BACKWARD : GTK_DIR_TAB_FORWARD;

  if (key != GDK_KEY_Tab && key != GDK_KEY_ISO_Left_Tab && key != GDK_KEY_KP_Tab)
    return FALSE;
  gtk_widget_set_can_focus (view, FALSE);
  g_signal_emit_by_name (gtk_widget_get_root (view), "move-focus", direction);
  gtk_widget_set_can_focus (view, TRUE);
  return TRUE;
}

/* Makes Tab leave the list or column @view. GTK 4.8 would visit each of its rows first. */
void
inf_list_view_skip_on_tab (GtkWidget *view)
{
  GtkEventController *keys = gtk_event_controller_key_new ();

  g_signal_connect_swapped (keys, "key-pressed", G_CALLBACK (leave_on_tab), view);
  gtk_widget_add_controller (view, keys);
}
