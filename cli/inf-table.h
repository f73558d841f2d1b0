#pragma once

#include "common/record/inf-record.h"

/**
 * InfCell:
 * @INF_CELL_TEXT: a string or an array of strings; never truncated
 * @INF_CELL_NOTE: prose, which is truncated if the terminal is too narrow
 * @INF_CELL_NODES: names of nodes, separated by commas; the first three are shown if they fit
 * @INF_CELL_ID: an id; tables show only a prefix
 * @INF_CELL_NUMBER: an integer; -1 means unknown
 * @INF_CELL_MILLI: a number in thousandths; negative means unknown
 * @INF_CELL_CREDITS: micro-credits
 * @INF_CELL_PRICE: micro-credits per second
 * @INF_CELL_SIZE: bytes; negative means unknown
 * @INF_CELL_RTT: microseconds; -1 means unknown
 * @INF_CELL_TIME: microseconds since 1970; 0 means never
 * @INF_CELL_YES_NO: a boolean
 * @INF_CELL_PERCENT: a double from 0 to 1; negative means unknown
 */
typedef enum
{
  INF_CELL_TEXT,
  INF_CELL_NOTE,
  INF_CELL_NODES,
  INF_CELL_ID,
  INF_CELL_NUMBER,
  INF_CELL_MILLI,
  INF_CELL_CREDITS,
  INF_CELL_PRICE,
  INF_CELL_SIZE,
  INF_CELL_RTT,
  INF_CELL_TIME,
  INF_CELL_YES_NO,
  INF_CELL_PERCENT,
} InfCell;

/**
 * InfColumn:
 * @key: the key in a row's dictionary. `--columns` accepts it as well as @title
 * @title: (nullable): the header; %NULL ends an array of columns
 * @cell: how the value is formatted
 * @is_extra: whether the column is hidden unless `--columns` selects it
 * @rank: 0 for an essential column. The others are shown if they fit, starting with rank 1
 * @format: (nullable): computes the cell's text from the whole row
 * @format_record: (nullable): the same, from the decoded row
 * @row_type: (nullable): the record type of the rows. It is set in the entry that ends the array
 *
 * A column of a table, or a field of a record.
 */
typedef struct
{
  const char *key;
  const char *title;
  InfCell cell;
  gboolean is_extra;
  guint rank;
  char *(*format) (GVariant *row);
  char *(*format_record) (gconstpointer record);
  const InfRecordType *row_type;
} InfColumn;

/* A table whose rows arrive in pages. */
typedef struct _InfTable InfTable;

InfTable *inf_table_new (const InfColumn *columns, const char *selection, gsize width,
                         GError **error);
void inf_table_free (InfTable *self);
void inf_table_add_rows (InfTable *self, GVariant *rows);
void inf_table_add_record (InfTable *self, gpointer record);
char *inf_table_render_page (InfTable *self);

const InfRecordType *inf_table_get_row_type (const InfColumn *columns);
char *inf_table_render (const InfColumn *columns, GVariant *rows, const char *selection,
                        gsize width, GError **error);
char *inf_table_render_cells (const InfColumn *columns, const GPtrArray *rows, gsize width);
char *inf_table_format_value (InfCell cell, GVariant *value);
char *inf_table_get_text (const InfColumn *columns, const char *key, GVariant *row);
char *inf_table_get_record_text (const InfColumn *columns, const char *key, gpointer record);
char *inf_table_render_record (const InfColumn *columns, GVariant *row);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTable, inf_table_free)
