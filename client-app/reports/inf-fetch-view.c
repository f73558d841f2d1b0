#include "client-app/reports/inf-fetch-view.h"

#include "widgets/inf-ui-format.h"
#include "widgets/plot/inf-plot.h"

#include <glib/gi18n.h>

#define TABLE_HEIGHT 160

static void
append_heading (GtkBox *box, const char *text)
{
  GtkWidget *label
      = g_object_new (GTK_TYPE_LABEL, "label", text, "xalign", 0.0, "wrap", TRUE, NULL);

  gtk_widget_add_css_class (label, "heading");
  gtk_box_append (box, label);
}

static void
append_plot (GtkBox *box, const InfFetchTally *tally)
{
  gint64 span_us;
  g_autoptr (InfSeries) rates = inf_fetch_tally_make_rates (tally, &span_us);
  g_autofree char *span = inf_ui_format_duration (span_us);
  /* Translators: %s is a duration */
  g_autofree char *title = g_strdup_printf (_ ("Requests per Second Over %s"), span);
  InfPlot *plot = INF_PLOT (inf_plot_new ());

  inf_plot_set_label (plot, title);
  inf_plot_set_window (plot, span_us);
  inf_plot_set_series (plot, rates, INF_PLOT_PAST_RATE);
  append_heading (box, title);
  gtk_box_append (box, GTK_WIDGET (plot));
}

static void
on_setup_cell (GtkSignalListItemFactory *factory, GtkListItem *list_item, gpointer user_data)
{
  gtk_list_item_set_child (list_item, g_object_new (GTK_TYPE_LABEL, "xalign", 0.0, "ellipsize",
                                                    PANGO_ELLIPSIZE_MIDDLE, NULL));
}

/* Each row is a GtkStringList with one string per column. */
static void
on_bind_cell (GtkSignalListItemFactory *factory, GtkListItem *list_item, gpointer column)
{
  const char *text
      = gtk_string_list_get_string (gtk_list_item_get_item (list_item), GPOINTER_TO_UINT (column));

  g_object_set (gtk_list_item_get_child (list_item), "label", text, "tooltip-text", text, NULL);
}

static GtkWidget *
make_table (GPtrArray *failures)
{
  const char *titles[] = { _ ("URL"), _ ("Error"), _ ("Host") };
  GListStore *rows = g_list_store_new (GTK_TYPE_STRING_LIST);

  for (guint i = 0; i < failures->len; i++)
    {
      const InfFetchFailure *failure = failures->pdata[i];
      const char *cells[] = { failure->url, failure->reason, failure->host, NULL };
      g_autoptr (GtkStringList) row = gtk_string_list_new (cells);
      g_list_store_append (rows, row);
    }
  GtkWidget *table
      = gtk_column_view_new (GTK_SELECTION_MODEL (gtk_no_selection_new (G_LIST_MODEL (rows))));
  for (guint i = 0; i < G_N_ELEMENTS (titles); i++)
    {
      GtkListItemFactory *factory = gtk_signal_list_item_factory_new ();
      g_signal_connect (factory, "setup", G_CALLBACK (on_setup_cell), NULL);
      g_signal_connect (factory, "bind", G_CALLBACK (on_bind_cell), GUINT_TO_POINTER (i));
      g_autoptr (GtkColumnViewColumn) column = gtk_column_view_column_new (titles[i], factory);
      gtk_column_view_column_set_expand (column, TRUE);
      gtk_column_view_append_column (GTK_COLUMN_VIEW (table), column);
    }
  gtk_widget_add_css_class (table, "data-table");
  gtk_accessible_update_property (GTK_ACCESSIBLE (table), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  _ ("Failed requests"), -1);
  return g_object_new (GTK_TYPE_SCROLLED_WINDOW, "child", table, "vexpand", TRUE, "has-frame", TRUE,
                       "min-content-height", TABLE_HEIGHT, NULL);
}

/**
 * inf_fetch_view_new:
 *
 * Creates a plot of the request rate and a table of failures. @tally must contain at least one
 * request.
 */
GtkWidget *
inf_fetch_view_new (const InfFetchTally *tally)
{
  GtkBox *box = GTK_BOX (gtk_box_new (GTK_ORIENTATION_VERTICAL, 6));
  guint n_requests = tally->times_us->len, n_shown = tally->failures->len;
  g_autofree char *title
      = n_shown < tally->n_failed
            ? g_strdup_printf (_ ("%u of %u Requests Failed (First %u Shown)"), tally->n_failed,
                               n_requests, n_shown)
            : g_strdup_printf (_ ("%u of %u Requests Failed"), tally->n_failed, n_requests);

  gtk_widget_add_css_class (GTK_WIDGET (box), "report");
  append_plot (box, tally);
  append_heading (box, title);
  if (n_shown > 0)
    gtk_box_append (box, make_table (tally->failures));
  return g_object_new (GTK_TYPE_SCROLLED_WINDOW, "child", box, "hscrollbar-policy",
                       GTK_POLICY_NEVER, NULL);
}
