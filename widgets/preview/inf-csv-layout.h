#pragma once

#include "widgets/preview/inf-csv.h"

/* The columns from @start to before @end. */
typedef struct
{
  guint start;
  guint end;
} InfCsvRange;

/**
 * InfCsvLayout:
 * @x: the numeric column that is plotted at first, or %INF_CSV_NO_COLUMN for the row numbers
 * @y: likewise, or %INF_CSV_NO_COLUMN for no plot
 * @parameters: one of these that is on no axis gets a line for each of its values
 * @answers: a click on the title of one of these plots it
 * @columns: those that the table shows, in order
 * @error_column: a row is red if it has @error_text there
 * @error_text: (nullable): a static text
 *
 * How to show an #InfCsv.
 */
typedef struct
{
  guint x;
  guint y;
  InfCsvRange parameters;
  InfCsvRange answers;
  guint columns[INF_CSV_MAX_TABLE_COLUMNS];
  guint n_columns;
  guint error_column;
  const char *error_text;
} InfCsvLayout;
