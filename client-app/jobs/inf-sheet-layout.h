#pragma once

#include "widgets/preview/inf-csv-layout.h"

/* How a table of jobs or tasks looks in a wide and in a narrow window. */
typedef struct
{
  InfCsvLayout wide;
  InfCsvLayout narrow;
} InfSheetLayout;

void inf_sheet_layout_init (InfSheetLayout *self, InfCsv *table);
