#pragma once

#include "widgets/preview/inf-csv-plot.h"

#define INF_TYPE_CSV_VIEW (inf_csv_view_get_type ())
G_DECLARE_FINAL_TYPE (InfCsvView, inf_csv_view, INF, CSV_VIEW, GtkBox)

GtkWidget *inf_csv_view_new (InfCsv *csv);
void inf_csv_view_set_table (InfCsvView *self, InfCsv *csv, guint default_x, guint default_y);
void inf_csv_view_embed (InfCsvView *self, int max_table_height, const char *label);
void inf_csv_view_set_error_cell (InfCsvView *self, guint column, const char *text);
gboolean inf_csv_view_has_plot (InfCsvView *self);

guint inf_csv_view_get_selected (InfCsvView *self);
void inf_csv_view_select (InfCsvView *self, guint row);
