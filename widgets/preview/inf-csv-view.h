#pragma once

#include "widgets/preview/inf-csv.h"

#include <gtk/gtk.h>

#define INF_TYPE_CSV_VIEW (inf_csv_view_get_type ())
G_DECLARE_FINAL_TYPE (InfCsvView, inf_csv_view, INF, CSV_VIEW, GtkBox)

GtkWidget *inf_csv_view_new (InfCsv *csv);
