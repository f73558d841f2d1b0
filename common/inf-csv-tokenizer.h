#pragma once

#include <glib.h>

/* A position in the text of a table. */
typedef struct
{
  const char *at;
  const char *end;
  char separator;
} InfCsvTokenizer;

/* How a cell was written. */
typedef enum
{
  INF_CSV_CELL_BARE,
  INF_CSV_CELL_QUOTED,
  INF_CSV_CELL_UNCLOSED,          /* its quotes last to the end of the text */
  INF_CSV_CELL_TEXT_AFTER_QUOTES, /* as in "a"b */
} InfCsvCellForm;

InfCsvCellForm inf_csv_tokenizer_read_cell (InfCsvTokenizer *self, GString *cell);
bool inf_csv_tokenizer_skip_separator (InfCsvTokenizer *self);
bool inf_csv_tokenizer_find_row (InfCsvTokenizer *self);
