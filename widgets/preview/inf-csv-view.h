#pragma once

#include "widgets/preview/inf-csv-plot.h"

#define INF_TYPE_CSV_VIEW (inf_csv_view_get_type ())
G_DECLARE_FINAL_TYPE (InfCsvView, inf_csv_view, INF, CSV_VIEW, GtkBox)

GtkWidget *inf_csv_view_new (InfCsv *csv);
void inf_csv_view_set_table (InfCsvView *self, InfCsv *csv, const InfCsvLayout *layout);
void inf_csv_view_embed (InfCsvView *self, int max_table_height, const char *label);
void inf_csv_view_fill_page (InfCsvView *self, const char *label);
InfCsvPlot *inf_csv_view_get_plot (InfCsvView *self);
gboolean inf_csv_view_has_plot (InfCsvView *self);

void inf_csv_view_search (InfCsvView *self, const char *text);
void inf_csv_view_sort (InfCsvView *self, const char *title);
guint inf_csv_view_count_rows (InfCsvView *self);

guint inf_csv_view_get_selected (InfCsvView *self);
const char *inf_csv_view_get_selected_cell (InfCsvView *self, const char *title);
char **inf_csv_view_list_values (InfCsvView *self, const char *title, guint max_values);
void inf_csv_view_select (InfCsvView *self, guint row);
