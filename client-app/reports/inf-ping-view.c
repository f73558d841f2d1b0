#include "client-app/reports/inf-ping-view.h"

#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/* A pair of hosts is shown as slow or very slow if its time is at least this many times that of
 * the fastest pair. Keep the factors in sync with the legend text. */
#define SLOW_FACTOR 2
#define VERY_SLOW_FACTOR 5
#define NAME_CHARS 12

typedef char *(*Describe) (double round_trip_s, guint64 size_bytes);

static char *
describe_round_trip (double round_trip_s, guint64 size_bytes)
{
  if (round_trip_s < 1e-3)
    return g_strdup_printf (_ ("%.0f µs"), round_trip_s * 1e6);
  return inf_ui_format_round_trip ((gint64)(round_trip_s * 1e6));
}

static char *
describe_bandwidth (double round_trip_s, guint64 size_bytes)
{
  g_autofree char *size = inf_ui_format_size ((guint64)(2 * (double)size_bytes / round_trip_s));

  /* Translators: %s is a size; the result is a transfer rate */
  return g_strdup_printf (_ ("%s/s"), size);
}

static void
append_text (GtkBox *box, const char *text, const char *css_class)
{
  GtkWidget *label
      = g_object_new (GTK_TYPE_LABEL, "label", text, "xalign", 0.0, "wrap", TRUE, NULL);

  gtk_widget_add_css_class (label, css_class);
  gtk_box_append (box, label);
}

static GtkWidget *
make_name (const char *name)
{
  return g_object_new (GTK_TYPE_LABEL, "label", name, "ellipsize", PANGO_ELLIPSIZE_MIDDLE,
                       "width-chars", (int)MIN (g_utf8_strlen (name, -1), NAME_CHARS),
                       "max-width-chars", NAME_CHARS, NULL);
}

static GtkWidget *
make_cell (GPtrArray *hosts, const InfPingTimes *times, guint a, guint b, Describe describe)
{
  double time_s = times->round_trip_s[a][b];
  g_autofree char *value = describe (time_s, times->size_bytes);
  /* Translators: two node names, then a round-trip time or a bandwidth */
  g_autofree char *spoken = g_strdup_printf (_ ("Between %s and %s: %s"), (char *)hosts->pdata[a],
                                             (char *)hosts->pdata[b], value);
  GtkWidget *cell = gtk_label_new (value);

  gtk_widget_set_tooltip_text (cell, spoken);
  gtk_accessible_update_property (GTK_ACCESSIBLE (cell), GTK_ACCESSIBLE_PROPERTY_LABEL, spoken, -1);
  if (a != b)
    gtk_widget_add_css_class (cell, time_s >= VERY_SLOW_FACTOR * times->best_s ? "very-slow"
                                    : time_s >= SLOW_FACTOR * times->best_s    ? "slow"
                                                                               : "fast");
  return cell;
}

static void
append_matrix (GtkBox *box, const char *title, GPtrArray *hosts, const InfPingTimes *times,
               Describe describe)
{
  GtkGrid *grid = g_object_new (GTK_TYPE_GRID, "row-spacing", 2, "column-spacing", 2, NULL);

  gtk_widget_add_css_class (GTK_WIDGET (grid), "matrix");
  for (guint a = 0; a < hosts->len; a++)
    {
      gtk_grid_attach (grid, make_name (hosts->pdata[a]), (int)a + 1, 0, 1, 1);
      gtk_grid_attach (grid, make_name (hosts->pdata[a]), 0, (int)a + 1, 1, 1);
      for (guint b = 0; b < hosts->len; b++)
        if (times->round_trip_s[a][b] > 0)
          gtk_grid_attach (grid, make_cell (hosts, times, a, b, describe), (int)b + 1, (int)a + 1,
                           1, 1);
    }
  append_text (box, title, "heading");
  gtk_box_append (box, GTK_WIDGET (grid));
}

/**
 * inf_ping_view_new:
 *
 * Creates color-coded tables of the round-trip time and bandwidth between all pairs of hosts.
 */
GtkWidget *
inf_ping_view_new (const InfPingMatrix *matrix)
{
  GtkBox *box = GTK_BOX (gtk_box_new (GTK_ORIENTATION_VERTICAL, 6));
  g_autofree char *size = inf_ui_format_size (matrix->longest.size_bytes);
  g_autofree char *title = g_strdup_printf (_ ("Bandwidth With %s Messages"), size);

  gtk_widget_add_css_class (GTK_WIDGET (box), "report");
  if (matrix->is_truncated)
    append_text (box,
                 _ ("Only the first nodes are shown. See ping.txt for the slowest pair overall."),
                 "warning");
  append_matrix (box, _ ("Round-Trip Time"), matrix->hosts, &matrix->shortest, describe_round_trip);
  append_matrix (box, title, matrix->hosts, &matrix->longest, describe_bandwidth);
  append_text (box,
               _ ("Yellow pairs take at least twice as long as the fastest pair, and red pairs at "
                  "least five times as long."),
               "dim-label");
  return g_object_new (GTK_TYPE_SCROLLED_WINDOW, "child", box, NULL);
}
