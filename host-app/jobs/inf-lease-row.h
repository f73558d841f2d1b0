#pragma once

#include <gtk/gtk.h>

#define INF_TYPE_LEASE_ROW (inf_lease_row_get_type ())

G_DECLARE_FINAL_TYPE (InfLeaseRow, inf_lease_row, INF, LEASE_ROW, GtkListBoxRow)

GtkWidget *inf_lease_row_new (gpointer item, gpointer user_data);
