#pragma once

#include <gtk/gtk.h>

/**
 * InfCellText:
 * @item: a list item that emits "changed"
 *
 * Returns: (transfer full): the text of the cell
 */
typedef char *(*InfCellText) (gpointer item);

/* Creates the widget for a cell that is not yet bound to an item. */
typedef GtkWidget *(*InfCellMake) (void);
/* Updates @cell, which was created by an #InfCellMake, to show @item. */
typedef void (*InfCellUpdate) (GtkWidget *cell, gpointer item);

GtkColumnViewColumn *inf_cell_add_widget (GtkColumnView *view, const char *title, InfCellMake make,
                                          InfCellUpdate update_cell);
GtkColumnViewColumn *inf_cell_add_column (GtkColumnView *view, const char *title, InfCellText text,
                                          GCompareDataFunc compare);
GtkColumnViewColumn *inf_cell_add_number (GtkColumnView *view, const char *title, InfCellText text,
                                          GCompareDataFunc compare);
