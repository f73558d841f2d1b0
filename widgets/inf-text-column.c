#include "widgets/inf-text-column.h"

static gboolean
show_whole_text (GtkInscription *cell, int x, int y, gboolean is_keyboard, GtkTooltip *tooltip)
{
  const char *text = gtk_inscription_get_text (cell);

  if (!text || g_utf8_strlen (text, -1) <= gtk_inscription_get_min_chars (cell))
    return FALSE;
  gtk_tooltip_set_text (tooltip, text);
  return TRUE;
}

static void
set_up_cell (GtkListItemFactory *factory, GtkListItem *item)
{
  GtkWidget *cell
      = g_object_new (GTK_TYPE_INSCRIPTION, "text-overflow", GTK_INSCRIPTION_OVERFLOW_ELLIPSIZE_END,
                      "valign", GTK_ALIGN_CENTER, "has-tooltip", TRUE, NULL);

  g_signal_connect (cell, "query-tooltip", G_CALLBACK (show_whole_text), NULL);
  gtk_list_item_set_child (item, cell);
}

/**
 * inf_text_column_new:
 *
 * Creates a resizable column of #GtkInscription cells. Their size does not depend on their text, so
 * scrolling only lays out the visible ones. Connect to the factory's "bind" to fill them, and to
 * set their "min-chars".
 *
 * Returns: (transfer full): the column
 */
GtkColumnViewColumn *
inf_text_column_new (const char *title)
{
  GtkListItemFactory *factory = gtk_signal_list_item_factory_new ();
  GtkColumnViewColumn *column = gtk_column_view_column_new (title, factory);

  g_signal_connect (factory, "setup", G_CALLBACK (set_up_cell), NULL);
  gtk_column_view_column_set_resizable (column, TRUE);
  return column;
}

/* Sets the @text (nullable) of a cell, also for screen readers. */
void
inf_text_column_set_cell (GtkInscription *cell, const char *text)
{
  if (g_strcmp0 (text, gtk_inscription_get_text (cell)) == 0)
    return;
  gtk_inscription_set_text (cell, text);
  gtk_accessible_update_property (GTK_ACCESSIBLE (cell), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  text ? text : "", -1);
}
