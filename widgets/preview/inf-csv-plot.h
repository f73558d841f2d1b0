#pragma once

#include "widgets/preview/inf-csv-layout.h"

#include <gtk/gtk.h>

/* The titles of the columns on the x and y axes, or "" for the defaults, and whether each axis is
 * logarithmic. */
#define INF_CSV_PLOT_AXES_TYPE "(ssbb)"

#define INF_TYPE_CSV_PLOT (inf_csv_plot_get_type ())
G_DECLARE_FINAL_TYPE (InfCsvPlot, inf_csv_plot, INF, CSV_PLOT, GtkBox)

void inf_csv_plot_set_table (InfCsvPlot *self, InfCsv *csv, GArray *rows,
                             const InfCsvLayout *layout);
void inf_csv_plot_choose_y (InfCsvPlot *self, guint column);
void inf_csv_plot_mark_row (InfCsvPlot *self, guint row);
GVariant *inf_csv_plot_get_axes (InfCsvPlot *self);
void inf_csv_plot_set_axes (InfCsvPlot *self, GVariant *axes);
