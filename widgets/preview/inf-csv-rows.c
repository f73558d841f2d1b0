#include "widgets/preview/inf-csv-rows.h"

#include "libinfinity/views/inf-sheet.h"

#include <string.h>

/* Searches, sorts and groups the rows of a table. Any thread may call these functions. */

#define EMPTY_LABEL "–"

/* One word of a search. @column is %INF_CSV_NO_COLUMN unless the word names one. */
typedef struct
{
  const char *text;
  guint column;
} Term;

static Term
parse_term (const InfCsv *csv, const char *word)
{
  gsize length = strcspn (word, "=");

  for (guint i = 0; word[length] && word[length + 1] && i < csv->n_columns; i++)
    {
      const char *title = inf_csv_get_title (csv, i);

      if (strlen (title) == length && g_ascii_strncasecmp (title, word, length) == 0)
        return (Term){ word + length + 1, i };
    }
  return (Term){ word, INF_CSV_NO_COLUMN };
}

/* "1.0" is the same as "1". */
static gboolean
is_same (const char *one, const char *other)
{
  if (g_ascii_strcasecmp (one, other) == 0)
    return TRUE;
  return inf_sheet_is_number (one) && inf_sheet_is_number (other)
         && g_ascii_strtod (one, NULL) == g_ascii_strtod (other, NULL);
}

static gboolean
has_term (const InfCsv *csv, guint row, const Term *term)
{
  if (term->column != INF_CSV_NO_COLUMN)
    return is_same (inf_csv_get_cell (csv, row, term->column), term->text);
  for (char **cell = csv->rows->pdata[row]; *cell; cell++)
    if (strcasestr (*cell, term->text))
      return TRUE;
  return FALSE;
}

static void
keep_matches (const InfCsv *csv, GArray *rows, const char *word)
{
  const Term term = parse_term (csv, word);
  guint n_kept = 0;

  for (guint i = 0; i < rows->len; i++)
    {
      guint row = g_array_index (rows, guint, i);

      if (!has_term (csv, row, &term))
        continue;
      g_array_index (rows, guint, n_kept) = row;
      n_kept++;
    }
  g_array_set_size (rows, n_kept);
}

static void
sort_rows (const InfCsv *csv, GArray *rows, guint column, gboolean is_descending)
{
  g_autoptr (GArray) unsorted = g_array_copy (rows);
  g_autofree const char **cells = g_new (const char *, rows->len + 1);

  for (guint i = 0; i < rows->len; i++)
    cells[i] = inf_csv_get_cell (csv, g_array_index (rows, guint, i), column);
  g_autofree guint *order = inf_sheet_order_cells (cells, rows->len, is_descending);
  for (guint i = 0; i < rows->len; i++)
    g_array_index (rows, guint, i) = g_array_index (unsorted, guint, order[i]);
}

/* Returns: (transfer full) (element-type guint): the rows that @query selects, in its order */
GArray *
inf_csv_rows_select (const InfCsv *csv, const InfCsvQuery *query)
{
  guint n_rows = csv->rows->len;
  GArray *rows = g_array_sized_new (FALSE, FALSE, sizeof (guint), n_rows);
  g_auto (GStrv) words = g_strsplit (query->search ? query->search : "", " ", -1);
  guint column
      = query->sort_title ? inf_csv_find_column (csv, query->sort_title) : INF_CSV_NO_COLUMN;

  g_array_set_size (rows, n_rows);
  for (guint i = 0; i < n_rows; i++)
    g_array_index (rows, guint, i) = query->is_reversed ? n_rows - 1 - i : i;
  for (char **word = words; *word; word++)
    if (**word)
      keep_matches (csv, rows, *word);
  if (column != INF_CSV_NO_COLUMN)
    sort_rows (csv, rows, column, query->is_descending);
  return rows;
}

/* @ret_positions: (out caller-allocates): for each of @cells, the position of its label
 * Returns: (transfer full): the sorted labels, with one for cells such as "1" and "1.0" */
static char **
sort_labels (const GPtrArray *cells, guint *ret_positions)
{
  g_autofree guint *order
      = inf_sheet_order_cells ((const char *const *)cells->pdata, cells->len, FALSE);
  char **labels = g_new0 (char *, cells->len + 1);
  guint n_labels = 0;

  for (guint i = 0; i < cells->len; i++)
    {
      const char *cell = cells->pdata[order[i]];
      gboolean is_repeated
          = i > 0 && inf_sheet_is_number (cell) && is_same (cell, cells->pdata[order[i - 1]]);

      if (!is_repeated)
        {
          labels[n_labels] = g_strdup (*cell ? cell : EMPTY_LABEL);
          n_labels++;
        }
      ret_positions[order[i]] = n_labels - 1;
    }
  return labels;
}

/* Groups @rows by their cells in @column. Returns FALSE if there are more than @max_groups. */
gboolean
inf_csv_rows_group (const InfCsv *csv, const GArray *rows, guint column, guint max_groups,
                    InfCsvGroups *ret_groups)
{
  g_autoptr (GHashTable) numbers = g_hash_table_new (g_str_hash, g_str_equal);
  g_autoptr (GPtrArray) cells = g_ptr_array_new ();
  g_autofree guint *of_row = g_new0 (guint, csv->rows->len);

  for (guint i = 0; i < rows->len; i++)
    {
      guint row = g_array_index (rows, guint, i);
      const char *cell = inf_csv_get_cell (csv, row, column);
      guint number = GPOINTER_TO_UINT (g_hash_table_lookup (numbers, cell));

      if (number == 0 && cells->len == max_groups)
        return FALSE;
      if (number == 0)
        {
          g_ptr_array_add (cells, (gpointer)cell);
          number = cells->len;
          g_hash_table_insert (numbers, (gpointer)cell, GUINT_TO_POINTER (number));
        }
      of_row[row] = number - 1;
    }

  g_autofree guint *positions = g_new0 (guint, cells->len + 1);
  ret_groups->labels = sort_labels (cells, positions);
  for (guint row = 0; row < csv->rows->len; row++)
    of_row[row] = positions[of_row[row]];
  ret_groups->of_row = g_steal_pointer (&of_row);
  return TRUE;
}

void
inf_csv_groups_clear (InfCsvGroups *groups)
{
  g_clear_pointer (&groups->labels, g_strfreev);
  g_clear_pointer (&groups->of_row, g_free);
}
