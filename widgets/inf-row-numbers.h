#pragma once

#include <gio/gio.h>

#define INF_TYPE_ROW_NUMBERS (inf_row_numbers_get_type ())
G_DECLARE_FINAL_TYPE (InfRowNumbers, inf_row_numbers, INF, ROW_NUMBERS, GObject)

InfRowNumbers *inf_row_numbers_new (void);
void inf_row_numbers_set_size (InfRowNumbers *self, guint n_rows);
