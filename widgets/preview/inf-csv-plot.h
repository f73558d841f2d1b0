#pragma once

#include "widgets/preview/inf-csv.h"

#include <gtk/gtk.h>

#define INF_TYPE_CSV_PLOT (inf_csv_plot_get_type ())
G_DECLARE_FINAL_TYPE (InfCsvPlot, inf_csv_plot, INF, CSV_PLOT, GtkBox)

void inf_csv_plot_set_table (InfCsvPlot *self, InfCsv *csv, guint default_x, guint default_y);
void inf_csv_plot_choose_y (InfCsvPlot *self, guint column);
void inf_csv_plot_mark_row (InfCsvPlot *self, guint row);
