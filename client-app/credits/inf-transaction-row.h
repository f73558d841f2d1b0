#pragma once

#include <gtk/gtk.h>

#define INF_TYPE_TRANSACTION_ROW (inf_transaction_row_get_type ())
G_DECLARE_FINAL_TYPE (InfTransactionRow, inf_transaction_row, INF, TRANSACTION_ROW, GtkListBoxRow)

GtkWidget *inf_transaction_row_new (gpointer item, gpointer user_data);
void inf_transaction_row_toggle (InfTransactionRow *self);
