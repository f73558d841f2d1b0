#pragma once

#include <glib.h>

#define INF_CSV_MAX_ROWS 10000
#define INF_CSV_MAX_COLUMNS 32
#define INF_CSV_MAX_TABLE_COLUMNS 112 /* for inf_csv_parse_table() */
#define INF_CSV_MAX_CELL_BYTES 200
#define INF_CSV_NO_COLUMN G_MAXUINT

/**
 * InfCsvColumn:
 * @label: its title in short, or else its number
 * @n_chars: the length of its longest cell
 * @numbers: (nullable): for a numeric column, each row's number, which may be infinite, or else NaN
 */
typedef struct
{
  char *label;
  guint n_chars;
  double *numbers;
} InfCsvColumn;

/**
 * InfCsv:
 * @header: (nullable): the first line, unless it contains a number
 * @rows: (element-type GStrv): the other lines, each with one line of valid UTF-8 for each cell
 * @n_columns: the length of the longest row
 * @lacks_rows: whether the end of the file is missing
 * @lacks_columns: whether a row has lost cells
 * @lacks_text: whether a cell was shortened
 *
 * The start of an untrusted CSV or TSV file. It never changes.
 */
typedef struct
{
  char **header;
  GPtrArray *rows;
  InfCsvColumn columns[INF_CSV_MAX_TABLE_COLUMNS];
  guint n_columns;
  gboolean lacks_rows;
  gboolean lacks_columns;
  gboolean lacks_text;

  /*< private >*/
  GStringChunk *cells;
} InfCsv;

InfCsv *inf_csv_parse (const char *name, GBytes *bytes, gboolean is_whole);
InfCsv *inf_csv_parse_table (GBytes *bytes);
InfCsv *inf_csv_ref (InfCsv *self);
void inf_csv_unref (InfCsv *self);

const char *inf_csv_get_title (const InfCsv *self, guint column);
const char *inf_csv_get_cell (const InfCsv *self, guint row, guint column);
guint inf_csv_find_column (const InfCsv *self, const char *title);
guint inf_csv_find_numeric (const InfCsv *self, guint start, guint end);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfCsv, inf_csv_unref)
