#pragma once

#include "libinfinity/views/inf-sheet.h"

/**
 * InfColumnGroup:
 *
 * The columns of a table that its rows name, in the order of their first use. A full group drops
 * the cells of further names.
 */
typedef struct _InfColumnGroup InfColumnGroup;

InfColumnGroup *inf_column_group_new (InfSheetRole role, guint n_rows, guint max_columns);
void inf_column_group_free (InfColumnGroup *self);

void inf_column_group_set (InfColumnGroup *self, guint row, const char *name, const char *text,
                           const char *unit);
gboolean inf_column_group_is_full (const InfColumnGroup *self);
void inf_column_group_remove_constant (InfColumnGroup *self, const char *kept_text);
void inf_column_group_add_to_sheet (InfColumnGroup *self, InfSheet *sheet, GHashTable *taken);
