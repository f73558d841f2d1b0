#pragma once

#include <glib.h>

#define INF_CSV_MAX_ROWS 10000
#define INF_CSV_MAX_COLUMNS 24
#define INF_CSV_MAX_CELL_BYTES 200

/**
 * InfCsv:
 * @header: (nullable): the first line, unless it contains a number
 * @rows: (element-type GStrv): the other lines, each with one line of valid UTF-8 for each cell
 * @n_columns: the length of the longest row
 * @lacks_rows: whether the end of the file is missing
 * @lacks_columns: whether a row has lost cells
 * @lacks_text: whether a cell was shortened
 *
 * The start of an untrusted CSV or TSV file.
 */
typedef struct
{
  char **header;
  GPtrArray *rows;
  guint n_columns;
  gboolean lacks_rows;
  gboolean lacks_columns;
  gboolean lacks_text;
} InfCsv;

InfCsv *inf_csv_parse (const char *name, GBytes *bytes, gboolean is_whole);
void inf_csv_free (InfCsv *self);

const char *inf_csv_get_title (const InfCsv *self, guint column);
const char *inf_csv_get_cell (const InfCsv *self, guint row, guint column);
double inf_csv_get_number (const InfCsv *self, guint row, guint column);
gboolean inf_csv_is_numeric (const InfCsv *self, guint column);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfCsv, inf_csv_free)
