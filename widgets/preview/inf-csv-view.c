#include "widgets/preview/inf-csv-view.h"

#include "widgets/inf-list-view.h"
#include "widgets/inf-row-numbers.h"
#include "widgets/inf-text-column.h"
#include "widgets/preview/inf-csv-rows.h"

#define NO_ROW GTK_INVALID_LIST_POSITION
#define MIN_PAGE_TABLE_HEIGHT 160
#define MAX_COLUMN_CHARS 24
/* A column view has 200 cells for each column. Creating all at once would freeze the window. */
#define COLUMNS_PER_FRAME 3

/**
 * InfCsvView:
 *
 * An #InfCsv as a table, below an #InfCsvPlot. A click on a column's title sorts by it, and plots
 * an answer. A click on a point selects its row. A "row" is one of the #InfCsv, and a "position" is
 * where the table shows it.
 *
 * Emits "selected" when another row is selected, or none, and then "point-clicked" if a point was
 * the cause; "row-activated" for the selected row; and "rows-changed" when it shows other rows.
 */
struct _InfCsvView
{
  GtkBox parent_instance;

  InfCsv *csv; /* NULL until the first table is shown */
  InfCsvLayout layout;
  GArray *order; /* the row at each position */
  guint selected_row;
  InfRowNumbers *rows;
  GHashTable *bound;    /* the set of list items that show a cell */
  guint tick_id;        /* while the columns are being added */
  gboolean is_updating; /* so a change of the selection or the sorter is not the user's */
  guint compared;       /* the position of the column whose sorter was called last */

  InfCsv *next_csv; /* the last table that was set */
  InfCsvLayout next_layout;
  InfCsvQuery query;
  GCancellable *arranging; /* set while a thread searches and sorts that table */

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

  for (guint position = 0; title; position++)
    {
      graphene_rect_t bounds;
      gboolean has_bounds = gtk_widget_compute_bounds (title, table, &bounds);
      guint column = self->layout.columns[position];
      gboolean is_answer
          = column >= self->layout.answers.start && column < self->layout.answers.end;

      if (is_answer && has_bounds
          && graphene_rect_contains_point (&bounds, &GRAPHENE_POINT_INIT (x, y)))
        inf_csv_plot_choose_y (self->plot, column);
      title = gtk_widget_get_next_sibling (title);
    }
}

static guint
get_row (InfCsvView *self, guint position)
{
  return position < self->order->len ? g_array_index (self->order, guint, position) : NO_ROW;
}

static guint
find_position (InfCsvView *self, guint row)
{
  for (guint i = 0; i < self->order->len; i++)
    if (g_array_index (self->order, guint, i) == row)
      return i;
  return GTK_INVALID_LIST_POSITION;
}

static void
on_selected (InfCsvView *self)
{
  guint row = get_row (self, gtk_single_selection_get_selected (self->selection));

  if (self->is_updating || row == self->selected_row)
    return;
  self->selected_row = row;
  inf_csv_plot_mark_row (self->plot, row);
  g_signal_emit_by_name (self, "selected");
}

static void
on_activated (InfCsvView *self, guint position)
{
  gtk_single_selection_set_selected (self->selection, position);
  g_signal_emit_by_name (self, "row-activated");
}

static void
on_row_chosen (InfCsvView *self, guint row)
{
  inf_csv_view_select (self, row);
  g_signal_emit_by_name (self, "point-clicked");
}

static void
scroll_to (InfCsvView *self, guint position)
{
  /* GTK 4.8 has the action only on the list inside a column view. */
  GtkWidget *list = gtk_widget_get_last_child (GTK_WIDGET (self->table));

  if (position < self->order->len)
    gtk_widget_activate_action (list, "list.scroll-to-item", "u", position);
}

static gboolean
scroll_to_selection (GtkWidget *widget, GdkFrameClock *clock, gpointer user_data)
{
  InfCsvView *self = INF_CSV_VIEW (widget);

  scroll_to (self, gtk_single_selection_get_selected (self->selection));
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
  guint position = GPOINTER_TO_UINT (g_object_get_data (G_OBJECT (item), "column"));
  guint row = get_row (self, gtk_list_item_get_position (item));

  /* The table has shrunk, and is about to remove this cell. */
  if (row == NO_ROW || position >= self->layout.n_columns)
    return;
  guint column = self->layout.columns[position];
  gtk_inscription_set_min_chars (GTK_INSCRIPTION (cell),
                                 MIN (self->csv->columns[column].n_chars, MAX_COLUMN_CHARS) + 1);
  inf_text_column_set_cell (GTK_INSCRIPTION (cell), inf_csv_get_cell (self->csv, row, column));
  if (g_strcmp0 (inf_csv_get_cell (self->csv, row, self->layout.error_column),
                 self->layout.error_text)
      == 0)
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

/* The view sorts its rows itself. A column's sorter only tells that it is the chosen one, for which
 * GTK 4.8 has no function. */
static int
note_compared (gconstpointer a, gconstpointer b, gpointer column)
{
  InfCsvView *self = INF_CSV_VIEW (gtk_widget_get_ancestor (
      GTK_WIDGET (gtk_column_view_column_get_column_view (column)), INF_TYPE_CSV_VIEW));

  self->compared = GPOINTER_TO_UINT (
      g_object_get_data (G_OBJECT (gtk_column_view_column_get_factory (column)), "column"));
  return GTK_ORDERING_LARGER;
}

static const InfCsvColumn *
get_column (InfCsvView *self, guint position)
{
  return &self->csv->columns[self->layout.columns[position]];
}

/* Puts the arrow on the title of the sorted column, which may have moved. */
static void
show_sorting (InfCsvView *self)
{
  GListModel *columns = gtk_column_view_get_columns (self->table);
  g_autoptr (GtkColumnViewColumn) sorted = NULL;
  gboolean was_updating = self->is_updating;

  for (guint i = 0; !sorted && i < g_list_model_get_n_items (columns); i++)
    if (g_strcmp0 (inf_csv_get_title (self->csv, self->layout.columns[i]), self->query.sort_title)
        == 0)
      sorted = g_list_model_get_item (columns, i);
  self->is_updating = TRUE;
  /* The title of the previous column would keep its arrow. */
  gtk_column_view_sort_by_column (self->table, NULL, GTK_SORT_ASCENDING);
  gtk_column_view_sort_by_column (
      self->table, sorted, self->query.is_descending ? GTK_SORT_DESCENDING : GTK_SORT_ASCENDING);
  self->is_updating = was_updating;
}

static void
add_column (InfCsvView *self, guint column)
{
  g_autoptr (GtkColumnViewColumn) added = inf_text_column_new (get_column (self, column)->label);
  g_autoptr (GtkCustomSorter) sorter = gtk_custom_sorter_new (note_compared, added, NULL);
  GtkListItemFactory *factory = gtk_column_view_column_get_factory (added);

  gtk_column_view_column_set_expand (added, TRUE);
  gtk_column_view_column_set_sorter (added, GTK_SORTER (sorter));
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
  guint end = MIN (column + COLUMNS_PER_FRAME, self->layout.n_columns);

  for (; column < end; column++)
    add_column (self, column);
  if (end < self->layout.n_columns)
    return G_SOURCE_CONTINUE;
  show_sorting (self);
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

      if (i > self->layout.n_columns)
        gtk_column_view_remove_column (self->table, column);
      else
        gtk_column_view_column_set_title (column, get_column (self, i - 1)->label);
    }
  if (self->tick_id == 0)
    self->tick_id = gtk_widget_add_tick_callback (GTK_WIDGET (self), add_columns, NULL, NULL);
}

/* The first cell identifies a row, which may have moved in a new table. */
static guint
find_selected_row (InfCsvView *self, const InfCsv *csv)
{
  guint row = self->selected_row;

  if (row == NO_ROW)
    return NO_ROW;
  const char *key = inf_csv_get_cell (self->csv, row, 0);
  if (row < csv->rows->len && g_str_equal (inf_csv_get_cell (csv, row, 0), key))
    return row;
  for (row = 0; row < csv->rows->len; row++)
    if (g_str_equal (inf_csv_get_cell (csv, row, 0), key))
      return row;
  return NO_ROW;
}

/* Shows the rows of the last table that was set. @order: (transfer full) */
static void
show_rows (InfCsvView *self, GArray *order)
{
  guint selected_row = find_selected_row (self, self->next_csv);
  GHashTableIter iter;
  gpointer item;

  g_clear_pointer (&self->csv, inf_csv_unref);
  g_array_unref (self->order);
  self->csv = inf_csv_ref (self->next_csv);
  self->layout = self->next_layout;
  self->order = order;

  self->is_updating = TRUE;
  update_columns (self);
  inf_row_numbers_set_size (self->rows, order->len);
  gtk_single_selection_set_selected (self->selection, find_position (self, selected_row));
  self->is_updating = FALSE;
  g_hash_table_iter_init (&iter, self->bound);
  while (g_hash_table_iter_next (&iter, &item, NULL))
    fill_cell (self, item);
  inf_csv_plot_set_table (self->plot, self->csv, order, &self->layout);
  on_selected (self);
  g_signal_emit_by_name (self, "rows-changed");
}

typedef struct
{
  InfCsv *csv;
  InfCsvQuery query;
} Arrangement;

static void
free_arrangement (gpointer data)
{
  Arrangement *arrangement = data;

  inf_csv_unref (arrangement->csv);
  g_free (arrangement->query.search);
  g_free (arrangement->query.sort_title);
  g_free (arrangement);
}

static void
arrange_in_thread (GTask *task, gpointer source, gpointer data, GCancellable *cancellable)
{
  const Arrangement *arrangement = data;

  g_task_return_pointer (task, inf_csv_rows_select (arrangement->csv, &arrangement->query),
                         (GDestroyNotify)g_array_unref);
}

static void
on_arranged (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfCsvView *self = user_data;
  GArray *order = g_task_propagate_pointer (G_TASK (result), NULL);

  /* The only error is that the view was destroyed, or needs other rows. */
  if (!order)
    return;
  g_clear_object (&self->arranging);
  show_rows (self, order);
}

static void
stop_arranging (InfCsvView *self)
{
  g_cancellable_cancel (self->arranging);
  g_clear_object (&self->arranging);
}

/* Searching and sorting many rows takes longer than a frame. */
static void
arrange (InfCsvView *self)
{
  stop_arranging (self);
  if (!self->next_csv)
    return;
  if (!self->query.search && !self->query.sort_title)
    {
      show_rows (self, inf_csv_rows_select (self->next_csv, &self->query));
      return;
    }
  Arrangement *arrangement = g_new (Arrangement, 1);
  *arrangement = (Arrangement){ inf_csv_ref (self->next_csv), self->query };
  arrangement->query.search = g_strdup (self->query.search);
  arrangement->query.sort_title = g_strdup (self->query.sort_title);

  self->arranging = g_cancellable_new ();
  g_autoptr (GTask) task = g_task_new (NULL, self->arranging, on_arranged, self);
  g_task_set_task_data (task, arrangement, free_arrangement);
  g_task_run_in_thread (task, arrange_in_thread);
}

static void
sort_by (InfCsvView *self, const char *title, gboolean is_descending)
{
  g_autofree char *old_title = self->query.sort_title;

  self->query.sort_title = g_strdup (title);
  self->query.is_descending = is_descending;
  scroll_to (self, 0);
  arrange (self);
}

static void
on_sorter_changed (InfCsvView *self, GtkSorterChange change, GtkSorter *sorter)
{
  if (self->is_updating || !self->selection)
    return;
  /* Any two objects will do. */
  GtkOrdering ordering = gtk_sorter_compare (sorter, self, self->plot);
  if (ordering != GTK_ORDERING_EQUAL)
    sort_by (self, inf_csv_get_title (self->csv, self->layout.columns[self->compared]),
             ordering == GTK_ORDERING_SMALLER);
}

static void
inf_csv_view_finalize (GObject *object)
{
  InfCsvView *self = INF_CSV_VIEW (object);

  g_clear_pointer (&self->csv, inf_csv_unref);
  g_clear_pointer (&self->next_csv, inf_csv_unref);
  g_free (self->query.search);
  g_free (self->query.sort_title);
  g_array_unref (self->order);
  g_object_unref (self->rows);
  g_hash_table_unref (self->bound);
  G_OBJECT_CLASS (inf_csv_view_parent_class)->finalize (object);
}

static void
inf_csv_view_dispose (GObject *object)
{
  InfCsvView *self = INF_CSV_VIEW (object);

  stop_arranging (self);
  /* Destroying the table deselects its row. */
  if (self->selection)
    g_signal_handlers_disconnect_by_data (g_steal_pointer (&self->selection), self);
  G_OBJECT_CLASS (inf_csv_view_parent_class)->dispose (object);
}

static void
inf_csv_view_class_init (InfCsvViewClass *klass)
{
  static const char *const signals[]
      = { "selected", "point-clicked", "row-activated", "rows-changed" };
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_csv_view_dispose;
  G_OBJECT_CLASS (klass)->finalize = inf_csv_view_finalize;
  for (guint i = 0; i < G_N_ELEMENTS (signals); i++)
    g_signal_new (signals[i], INF_TYPE_CSV_VIEW, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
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
  gtk_widget_class_bind_template_callback (widget_class, on_activated);
}

static void
inf_csv_view_init (InfCsvView *self)
{
  self->rows = inf_row_numbers_new ();
  self->order = g_array_new (FALSE, FALSE, sizeof (guint));
  self->selected_row = NO_ROW;
  self->bound = g_hash_table_new (NULL, NULL);
  gtk_widget_init_template (GTK_WIDGET (self));
  gtk_single_selection_set_model (self->selection, G_LIST_MODEL (self->rows));
  g_signal_connect_object (gtk_column_view_get_sorter (self->table), "changed",
                           G_CALLBACK (on_sorter_changed), self, G_CONNECT_SWAPPED);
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
  gboolean has_x = csv->columns[0].numbers && later != INF_CSV_NO_COLUMN;
  InfCsvLayout layout = { .x = has_x ? 0 : INF_CSV_NO_COLUMN,
                          .y = has_x ? later : inf_csv_find_numeric (csv, 0, csv->n_columns),
                          .answers = { 0, csv->n_columns },
                          .n_columns = csv->n_columns };

  for (guint i = 0; i < csv->n_columns; i++)
    layout.columns[i] = i;
  inf_csv_view_set_table (self, csv, &layout);
  return GTK_WIDGET (self);
}

/* Shows @csv, which may be a later version of the previous table. The selection, the order and the
 * scroll position stay. */
void
inf_csv_view_set_table (InfCsvView *self, InfCsv *csv, const InfCsvLayout *layout)
{
  g_autoptr (InfCsv) old = self->next_csv;

  self->next_csv = inf_csv_ref (csv);
  self->next_layout = *layout;
  arrange (self);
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

/* Makes the view the whole of a page, with the last row first. @label is as above. */
void
inf_csv_view_fill_page (InfCsvView *self, const char *label)
{
  self->query.is_reversed = TRUE;
  gtk_scrolled_window_set_min_content_height (self->scroller, MIN_PAGE_TABLE_HEIGHT);
  gtk_accessible_update_property (GTK_ACCESSIBLE (self->table), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  label, -1);
}

/* Returns: (transfer none) */
InfCsvPlot *
inf_csv_view_get_plot (InfCsvView *self)
{
  return self->plot;
}

gboolean
inf_csv_view_has_plot (InfCsvView *self)
{
  return gtk_widget_get_visible (GTK_WIDGET (self->plot));
}

/* Shows and plots only the rows that match @text; see #InfCsvQuery. */
void
inf_csv_view_search (InfCsvView *self, const char *text)
{
  g_free (self->query.search);
  self->query.search = *text ? g_strdup (text) : NULL;
  arrange (self);
}

/* Like a click on the column with @title: the second time reverses the order. */
void
inf_csv_view_sort (InfCsvView *self, const char *title)
{
  gboolean is_same = g_strcmp0 (title, self->query.sort_title) == 0;

  sort_by (self, title, is_same && !self->query.is_descending);
  show_sorting (self);
}

/* Returns: how many rows are shown */
guint
inf_csv_view_count_rows (InfCsvView *self)
{
  return self->order->len;
}

/* Returns: the row, or %GTK_INVALID_LIST_POSITION */
guint
inf_csv_view_get_selected (InfCsvView *self)
{
  return self->selected_row;
}

/* Returns: (transfer none) (nullable): the selected row's cell in the column with @title */
const char *
inf_csv_view_get_selected_cell (InfCsvView *self, const char *title)
{
  if (self->selected_row == NO_ROW)
    return NULL;
  return inf_csv_get_cell (self->csv, self->selected_row, inf_csv_find_column (self->csv, title));
}

/* Returns: (transfer full): the first distinct cells in the column with @title, as they are shown
 */
char **
inf_csv_view_list_values (InfCsvView *self, const char *title, guint max_values)
{
  g_autoptr (GHashTable) seen = g_hash_table_new (g_str_hash, g_str_equal);
  g_autoptr (GStrvBuilder) values = g_strv_builder_new ();
  guint column = self->csv ? inf_csv_find_column (self->csv, title) : INF_CSV_NO_COLUMN;

  for (guint i = 0; i < self->order->len && g_hash_table_size (seen) < max_values; i++)
    {
      const char *cell
          = inf_csv_get_cell (self->csv, g_array_index (self->order, guint, i), column);

      if (cell && g_hash_table_add (seen, (char *)cell))
        g_strv_builder_add (values, cell);
    }
  return g_strv_builder_end (values);
}

/* Also scrolls to @row, which may be %GTK_INVALID_LIST_POSITION. A row that is not shown is
 * ignored. */
void
inf_csv_view_select (InfCsvView *self, guint row)
{
  guint position = find_position (self, row);

  if (row != NO_ROW && position == GTK_INVALID_LIST_POSITION)
    return;
  gtk_single_selection_set_selected (self->selection, position);
  scroll_to (self, position);
}
