#pragma once

#include <glib.h>

/* Ends the name of the column that has the units of an answer. */
#define INF_SHEET_UNIT_SUFFIX "_unit"

/**
 * InfSheetRole:
 * @INF_SHEET_TEXT: a text that every table has, such as a name or a state
 * @INF_SHEET_NUMBER: likewise, a number
 * @INF_SHEET_PARAMETER: an argument, a variable or a parameter of a sweep
 * @INF_SHEET_ANSWER: what a program has printed
 */
typedef enum
{
  INF_SHEET_TEXT,
  INF_SHEET_NUMBER,
  INF_SHEET_PARAMETER,
  INF_SHEET_ANSWER,
} InfSheetRole;

typedef enum
{
  INF_SHEET_CSV,
  INF_SHEET_JSON,
  INF_SHEET_TSV,
} InfSheetFormat;

/* These end with NULL. */
extern const char *const inf_sheet_role_names[];
extern const char *const inf_sheet_format_names[];

/**
 * InfSheetColumn:
 * @cells: one line of printable UTF-8 for each row, or %NULL for an empty cell
 * @unit_name: (nullable): the name of @units as a column
 * @units: (nullable): like @cells, the unit of each answer
 */
typedef struct
{
  const char *name;
  InfSheetRole role;
  const char *const *cells;
  const char *unit_name;
  const char *const *units;
} InfSheetColumn;

/**
 * InfSheet:
 *
 * A table of untrusted texts, which can be sorted and written in several formats. It borrows the
 * names and cells of its columns. Any thread may use it.
 */
typedef struct _InfSheet InfSheet;

InfSheet *inf_sheet_new (guint n_rows);
void inf_sheet_free (InfSheet *self);
void inf_sheet_add_column (InfSheet *self, const InfSheetColumn *column);

gboolean inf_sheet_sort (InfSheet *self, const char *order, GError **error);
GBytes *inf_sheet_write (const InfSheet *self, InfSheetFormat format, guint max_rows);

gboolean inf_sheet_is_number (const char *text);
guint *inf_sheet_order_cells (const char *const *cells, guint n_cells, gboolean is_descending);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSheet, inf_sheet_free)
