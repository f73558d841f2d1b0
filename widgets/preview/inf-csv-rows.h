#pragma once

#include "widgets/preview/inf-csv.h"

/**
 * InfCsvQuery:
 * @search: (nullable): words that a row must all have. "NAME=TEXT" is a whole cell of that column
 * @sort_title: (nullable): the title of the column to sort by
 * @is_reversed: whether the last row comes first, unless the rows are sorted
 */
typedef struct
{
  char *search;
  char *sort_title;
  gboolean is_descending;
  gboolean is_reversed;
} InfCsvQuery;

/**
 * InfCsvGroups:
 * @labels: each distinct cell of a column, sorted
 * @of_row: for each row that was grouped, the position of its cell in @labels
 */
typedef struct
{
  char **labels;
  guint *of_row;
} InfCsvGroups;

GArray *inf_csv_rows_select (const InfCsv *csv, const InfCsvQuery *query);
gboolean inf_csv_rows_group (const InfCsv *csv, const GArray *rows, guint column, guint max_groups,
                             InfCsvGroups *ret_groups);
void inf_csv_groups_clear (InfCsvGroups *groups);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfCsvGroups, inf_csv_groups_clear)
