#include "widgets/preview/inf-csv-view.h"

#include "widgets/inf-accessible.h"
#include "widgets/inf-list-view.h"
#include "widgets/inf-text-column.h"
#include "widgets/plot/inf-plot.h"

#include <glib/gi18n.h>

#define MAX_COLUMN_CHARS 24
/* A column view has 200 cells for each column. Creating all at once would freeze the window. */
#define COLUMNS_PER_FRAME 3

/**
 * InfCsvView:
 *
 * An #InfCsv as a table, below a plot of one numeric column against the first. If the first cannot
 * serve for that, the row numbers do. A click on a column plots it; the drop-down does the same for
 * the keyboard.
 */
struct _InfCsvView
{
  GtkBox parent_instance;

  InfCsv *csv;
  guint numeric[INF_CSV_MAX_COLUMNS]; /* the column of each choice in the drop-down */
  guint n_numeric;
  guint n_added; /* the columns that the table has */

  GtkWidget *figure;
  GtkDropDown *choice;
  GtkLabel *against;
  InfPlot *plot;
  GtkColumnView *table;
};

G_DEFINE_FINAL_TYPE (InfCsvView, inf_csv_view, GTK_TYPE_BOX)

static char *
format_title (InfCsvView *self, guint column)
{
  const char *title = inf_csv_get_title (self->csv, column);

  if (!*title)
    return g_strdup_printf (_ ("Column %u"), column + 1);
  if (g_utf8_strlen (title, -1) <= MAX_COLUMN_CHARS)
    return g_strdup (title);
  g_autofree char *start = g_utf8_substring (title, 0, MAX_COLUMN_CHARS);
  return g_strconcat (start, "…", NULL);
}

static void
update_plot (InfCsvView *self)
{
  guint choice = gtk_drop_down_get_selected (self->choice);

  if (choice >= self->n_numeric)
    return;
  guint column = self->numeric[choice], n_rows = self->csv->rows->len;
  gboolean has_x = self->numeric[0] == 0 && column > 0;
  g_autofree InfPlotPoint *points = g_new (InfPlotPoint, n_rows);
  g_autofree char *first = format_title (self, 0);
  /* Translators: follows the name of a plotted column; %s is the name of another one */
  g_autofree char *against = g_strdup_printf (_ ("against %s"), first);

  for (guint row = 0; row < n_rows; row++)
    {
      points[row].x = has_x ? inf_csv_get_number (self->csv, row, 0) : row + 1;
      points[row].y = inf_csv_get_number (self->csv, row, column);
    }
  inf_plot_set_points (self->plot, points, n_rows, TRUE);
  gtk_label_set_text (self->against, has_x ? against : _ ("against the row number"));
}

/* GTK 4.8 has no signal for a click on a column, but its first child has a widget for each. */
static void
on_pressed (InfCsvView *self, int n_presses, double x, double y)
{
  GtkWidget *table = GTK_WIDGET (self->table);
  GtkWidget *title = gtk_widget_get_first_child (gtk_widget_get_first_child (table));
  guint column = 0;

  for (; title; title = gtk_widget_get_next_sibling (title))
    {
      graphene_rect_t bounds;
      gboolean has_bounds = gtk_widget_compute_bounds (title, table, &bounds);

      if (has_bounds && x >= bounds.origin.x && x < bounds.origin.x + bounds.size.width)
        break;
      column++;
    }
  for (guint i = 0; i < self->n_numeric; i++)
    if (self->numeric[i] == column)
      gtk_drop_down_set_selected (self->choice, i);
}

static void
bind_cell (GtkListItemFactory *factory, GtkListItem *item, InfCsvView *self)
{
  guint column = GPOINTER_TO_UINT (g_object_get_data (G_OBJECT (factory), "column"));

  inf_text_column_set_cell (
      GTK_INSCRIPTION (gtk_list_item_get_child (item)),
      inf_csv_get_cell (self->csv, gtk_list_item_get_position (item), column));
}

static void
add_column (InfCsvView *self, guint column)
{
  g_autofree char *title = format_title (self, column);
  glong n_chars = 1;

  for (guint row = 0; row < self->csv->rows->len; row++)
    n_chars = MAX (n_chars, g_utf8_strlen (inf_csv_get_cell (self->csv, row, column), -1));
  g_autoptr (GtkColumnViewColumn) added
      = inf_text_column_new (title, MIN (n_chars, MAX_COLUMN_CHARS) + 1);
  GtkListItemFactory *factory = gtk_column_view_column_get_factory (added);

  gtk_column_view_column_set_expand (added, TRUE);
  g_object_set_data (G_OBJECT (factory), "column", GUINT_TO_POINTER (column));
  g_signal_connect (factory, "bind", G_CALLBACK (bind_cell), self);
  gtk_column_view_append_column (self->table, added);
}

static gboolean
add_columns (GtkWidget *widget, GdkFrameClock *clock, gpointer user_data)
{
  InfCsvView *self = INF_CSV_VIEW (widget);
  guint end = MIN (self->n_added + COLUMNS_PER_FRAME, self->csv->n_columns);

  for (; self->n_added < end; self->n_added++)
    add_column (self, self->n_added);
  return end < self->csv->n_columns ? G_SOURCE_CONTINUE : G_SOURCE_REMOVE;
}

/* The cells find their text by position, so the items only have to exist. */
static void
add_rows (InfCsvView *self)
{
  GtkStringList *rows = gtk_string_list_new (NULL);

  for (guint row = 0; row < self->csv->rows->len; row++)
    gtk_string_list_append (rows, "");
  g_autoptr (GtkNoSelection) model = gtk_no_selection_new (G_LIST_MODEL (rows));
  gtk_column_view_set_model (self->table, GTK_SELECTION_MODEL (model));
}

static void
inf_csv_view_finalize (GObject *object)
{
  inf_csv_free (INF_CSV_VIEW (object)->csv);
  G_OBJECT_CLASS (inf_csv_view_parent_class)->finalize (object);
}

static void
inf_csv_view_class_init (InfCsvViewClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_csv_view_finalize;
  g_type_ensure (INF_TYPE_PLOT);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/widgets/inf-csv-view.ui");
  gtk_widget_class_bind_template_child (widget_class, InfCsvView, figure);
  gtk_widget_class_bind_template_child (widget_class, InfCsvView, choice);
  gtk_widget_class_bind_template_child (widget_class, InfCsvView, against);
  gtk_widget_class_bind_template_child (widget_class, InfCsvView, plot);
  gtk_widget_class_bind_template_child (widget_class, InfCsvView, table);
  gtk_widget_class_bind_template_callback (widget_class, update_plot);
  gtk_widget_class_bind_template_callback (widget_class, on_pressed);
}

static void
inf_csv_view_init (InfCsvView *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_list_view_skip_on_tab (GTK_WIDGET (self->table));
  inf_accessible_name_inner (GTK_WIDGET (self->choice), GTK_TYPE_TOGGLE_BUTTON,
                             _ ("Plotted Column"));
}

/* @csv: (transfer full) */
GtkWidget *
inf_csv_view_new (InfCsv *csv)
{
  InfCsvView *self = g_object_new (INF_TYPE_CSV_VIEW, NULL);
  g_autoptr (GtkStringList) choices = gtk_string_list_new (NULL);

  self->csv = csv;
  for (guint column = 0; column < csv->n_columns; column++)
    {
      g_autofree char *title = format_title (self, column);

      if (!inf_csv_is_numeric (csv, column))
        continue;
      self->numeric[self->n_numeric] = column;
      self->n_numeric++;
      gtk_string_list_append (choices, title);
    }
  add_rows (self);
  gtk_widget_add_tick_callback (GTK_WIDGET (self), add_columns, NULL, NULL);
  gtk_drop_down_set_model (self->choice, G_LIST_MODEL (choices));
  if (self->n_numeric > 1 && self->numeric[0] == 0)
    gtk_drop_down_set_selected (self->choice, 1);
  gtk_widget_set_visible (self->figure, self->n_numeric > 0 && csv->rows->len > 1);
  return GTK_WIDGET (self);
}
