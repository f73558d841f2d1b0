#include "widgets/preview/inf-csv-view.h"

#include "widgets/inf-list-view.h"
#include "widgets/inf-row-numbers.h"
#include "widgets/inf-text-column.h"

#define MAX_COLUMN_CHARS 24
/* A column view has 200 cells for each column. Creating all at once would freeze the window. */
#define COLUMNS_PER_FRAME 3

/**
 * InfCsvView:
 *
 * An #InfCsv as a table, below an #InfCsvPlot. A click on a column's title plots it, and a click on
 * a point selects its row. Emits "selected" when another row is selected, or none, and then
 * "point-clicked" if a point was the cause.
 */
struct _InfCsvView
{
  GtkBox parent_instance;

  InfCsv *csv;
  InfRowNumbers *rows;
  GHashTable *bound; /* the set of list items that show a cell */
  guint tick_id;     /* while the columns are being added */
  guint error_column;
  const char *error_text; /* or NULL */

  InfCsvPlot *plot;
  GtkScrolledWindow *scroller;
  GtkColumnView *table;
  GtkSingleSelection *selection;
};

G_DEFINE_FINAL_TYPE (InfCsvView, inf_csv_view, GTK_TYPE_BOX)

/* GTK 4.8 has no signal for a click on a title, but its first child has a widget for each. */
static void
on_pressed (InfCsvView *self, int n_presses, double x, double y)
{
  GtkWidget *table = GTK_WIDGET (self->table);
  GtkWidget *title = gtk_widget_get_first_child (gtk_widget_get_first_child (table));

  for (guint column = 0; title; column++)
    {
      graphene_rect_t bounds;
      gboolean has_bounds = gtk_widget_compute_bounds (title, table, &bounds);

      if (has_bounds && graphene_rect_contains_point (&bounds, &GRAPHENE_POINT_INIT (x, y)))
        inf_csv_plot_choose_y (self->plot, column);
      title = gtk_widget_get_next_sibling (title);
    }
}

static void
on_selected (InfCsvView *self)
{
  inf_csv_plot_mark_row (self->plot, inf_csv_view_get_selected (self));
  g_signal_emit_by_name (self, "selected");
}

static void
on_row_chosen (InfCsvView *self, guint row)
{
  inf_csv_view_select (self, row);
  g_signal_emit_by_name (self, "point-clicked");
}

static gboolean
scroll_to_selection (GtkWidget *widget, GdkFrameClock *clock, gpointer user_data)
{
  InfCsvView *self = INF_CSV_VIEW (widget);
  guint row = inf_csv_view_get_selected (self);
  /* GTK 4.8 has the action only on the list inside a column view. */
  GtkWidget *list = gtk_widget_get_last_child (GTK_WIDGET (self->table));

  if (row != GTK_INVALID_LIST_POSITION)
    gtk_widget_activate_action (list, "list.scroll-to-item", "u", row);
  return G_SOURCE_REMOVE;
}

/* A table that has no height yet cannot scroll to a row. */
static void
on_table_resized (GtkWidget *self)
{
  gtk_widget_add_tick_callback (self, scroll_to_selection, NULL, NULL);
}

static void
fill_cell (InfCsvView *self, GtkListItem *item)
{
  GtkWidget *cell = gtk_list_item_get_child (item);
  guint column = GPOINTER_TO_UINT (g_object_get_data (G_OBJECT (item), "column"));
  guint row = gtk_list_item_get_position (item);

  /* The table has shrunk, and is about to remove this cell. */
  if (row >= self->csv->rows->len || column >= self->csv->n_columns)
    return;
  gtk_inscription_set_min_chars (GTK_INSCRIPTION (cell),
                                 MIN (self->csv->columns[column].n_chars, MAX_COLUMN_CHARS) + 1);
  inf_text_column_set_cell (GTK_INSCRIPTION (cell), inf_csv_get_cell (self->csv, row, column));
  if (g_strcmp0 (inf_csv_get_cell (self->csv, row, self->error_column), self->error_text) == 0)
    gtk_widget_add_css_class (cell, "error");
  else
    gtk_widget_remove_css_class (cell, "error");
}

static void
bind_cell (GtkListItemFactory *factory, GtkListItem *item, InfCsvView *self)
{
  g_object_set_data (G_OBJECT (item), "column", g_object_get_data (G_OBJECT (factory), "column"));
  g_hash_table_add (self->bound, item);
  fill_cell (self, item);
}

static void
unbind_cell (GtkListItemFactory *factory, GtkListItem *item, InfCsvView *self)
{
  g_hash_table_remove (self->bound, item);
}

static void
add_column (InfCsvView *self, guint column)
{
  g_autoptr (GtkColumnViewColumn) added = inf_text_column_new (self->csv->columns[column].label);
  GtkListItemFactory *factory = gtk_column_view_column_get_factory (added);

  gtk_column_view_column_set_expand (added, TRUE);
  g_object_set_data (G_OBJECT (factory), "column", GUINT_TO_POINTER (column));
  g_signal_connect (factory, "bind", G_CALLBACK (bind_cell), self);
  g_signal_connect (factory, "unbind", G_CALLBACK (unbind_cell), self);
  gtk_column_view_append_column (self->table, added);
}

static gboolean
add_columns (GtkWidget *widget, GdkFrameClock *clock, gpointer user_data)
{
  InfCsvView *self = INF_CSV_VIEW (widget);
  guint column = g_list_model_get_n_items (gtk_column_view_get_columns (self->table));
  guint end = MIN (column + COLUMNS_PER_FRAME, self->csv->n_columns);

  for (; column < end; column++)
    add_column (self, column);
  if (end < self->csv->n_columns)
    return G_SOURCE_CONTINUE;
  self->tick_id = 0;
  return G_SOURCE_REMOVE;
}

/* A column shows whatever is at its position, so only its title changes. */
static void
update_columns (InfCsvView *self)
{
  GListModel *columns = gtk_column_view_get_columns (self->table);

  for (guint i = g_list_model_get_n_items (columns); i > 0; i--)
    {
      g_autoptr (GtkColumnViewColumn) column = g_list_model_get_item (columns, i - 1);

      if (i > self->csv->n_columns)
        gtk_column_view_remove_column (self->table, column);
      else
        gtk_column_view_column_set_title (column, self->csv->columns[i - 1].label);
    }
  if (self->tick_id == 0)
    self->tick_id = gtk_widget_add_tick_callback (GTK_WIDGET (self), add_columns, NULL, NULL);
}

static void
inf_csv_view_finalize (GObject *object)
{
  InfCsvView *self = INF_CSV_VIEW (object);

  g_clear_pointer (&self->csv, inf_csv_unref);
  g_object_unref (self->rows);
  g_hash_table_unref (self->bound);
  G_OBJECT_CLASS (inf_csv_view_parent_class)->finalize (object);
}

static void
inf_csv_view_dispose (GObject *object)
{
  InfCsvView *self = INF_CSV_VIEW (object);

  /* Destroying the table deselects its row. */
  if (self->selection)
    g_signal_handlers_disconnect_by_data (g_steal_pointer (&self->selection), self);
  G_OBJECT_CLASS (inf_csv_view_parent_class)->dispose (object);
}

static void
inf_csv_view_class_init (InfCsvViewClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_csv_view_dispose;
  G_OBJECT_CLASS (klass)->finalize = inf_csv_view_finalize;
  g_signal_new ("selected", INF_TYPE_CSV_VIEW, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE,
                0);
  g_signal_new ("point-clicked", INF_TYPE_CSV_VIEW, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
  g_type_ensure (INF_TYPE_CSV_PLOT);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/widgets/inf-csv-view.ui");
  gtk_widget_class_bind_template_child (widget_class, InfCsvView, plot);
  gtk_widget_class_bind_template_child (widget_class, InfCsvView, scroller);
  gtk_widget_class_bind_template_child (widget_class, InfCsvView, table);
  gtk_widget_class_bind_template_child (widget_class, InfCsvView, selection);
  gtk_widget_class_bind_template_callback (widget_class, on_row_chosen);
  gtk_widget_class_bind_template_callback (widget_class, on_pressed);
  gtk_widget_class_bind_template_callback (widget_class, on_selected);
}

static void
inf_csv_view_init (InfCsvView *self)
{
  self->rows = inf_row_numbers_new ();
  self->bound = g_hash_table_new (NULL, NULL);
  gtk_widget_init_template (GTK_WIDGET (self));
  gtk_single_selection_set_model (self->selection, G_LIST_MODEL (self->rows));
  inf_list_view_skip_on_tab (GTK_WIDGET (self->table));
  g_signal_connect_object (gtk_scrollable_get_vadjustment (GTK_SCROLLABLE (self->table)),
                           "notify::page-size", G_CALLBACK (on_table_resized), self,
                           G_CONNECT_SWAPPED);
}

/* Shows a file. It plots the second numeric column against the first column, or else the first
 * numeric column against the row numbers. */
GtkWidget *
inf_csv_view_new (InfCsv *csv)
{
  InfCsvView *self = g_object_new (INF_TYPE_CSV_VIEW, NULL);
  guint later = inf_csv_find_numeric (csv, 1, csv->n_columns);

  if (csv->columns[0].numbers && later != INF_CSV_NO_COLUMN)
    inf_csv_view_set_table (self, csv, 0, later);
  else
    inf_csv_view_set_table (self, csv, INF_CSV_NO_COLUMN,
                            inf_csv_find_numeric (csv, 0, csv->n_columns));
  return GTK_WIDGET (self);
}

/* Like inf_csv_plot_set_table(). The selection and the scroll position stay. */
void
inf_csv_view_set_table (InfCsvView *self, InfCsv *csv, guint default_x, guint default_y)
{
  GHashTableIter iter;
  gpointer item;

  g_clear_pointer (&self->csv, inf_csv_unref);
  self->csv = inf_csv_ref (csv);
  update_columns (self);
  inf_row_numbers_set_size (self->rows, csv->rows->len);
  g_hash_table_iter_init (&iter, self->bound);
  while (g_hash_table_iter_next (&iter, &item, NULL))
    fill_cell (self, item);
  inf_csv_plot_set_table (self->plot, csv, default_x, default_y);
}

/* Makes the view a part of a page that scrolls. @label names the table for screen readers. */
void
inf_csv_view_embed (InfCsvView *self, int max_table_height, const char *label)
{
  gtk_widget_set_vexpand (GTK_WIDGET (self), FALSE);
  gtk_scrolled_window_set_propagate_natural_height (self->scroller, TRUE);
  gtk_scrolled_window_set_max_content_height (self->scroller, max_table_height);
  gtk_accessible_update_property (GTK_ACCESSIBLE (self->table), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  label, -1);
}

/* Makes the rows of the next table red if they have the static @text in @column. */
void
inf_csv_view_set_error_cell (InfCsvView *self, guint column, const char *text)
{
  self->error_column = column;
  self->error_text = text;
}

gboolean
inf_csv_view_has_plot (InfCsvView *self)
{
  return gtk_widget_get_visible (GTK_WIDGET (self->plot));
}

/* Returns: the row, or %GTK_INVALID_LIST_POSITION */
guint
inf_csv_view_get_selected (InfCsvView *self)
{
  return gtk_single_selection_get_selected (self->selection);
}

/* Also scrolls to @row, which may be %GTK_INVALID_LIST_POSITION. A row that does not exist is
 * ignored. */
void
inf_csv_view_select (InfCsvView *self, guint row)
{
  if (row != GTK_INVALID_LIST_POSITION
      && row >= g_list_model_get_n_items (G_LIST_MODEL (self->rows)))
    return;
  gtk_single_selection_set_selected (self->selection, row);
  scroll_to_selection (GTK_WIDGET (self), NULL, NULL);
}
