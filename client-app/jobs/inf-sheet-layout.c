#include "client-app/jobs/inf-sheet-layout.h"

#include "libinfinity/views/inf-sheet.h"
#include "widgets/preview/inf-csv-rows.h"

#include <glib/gi18n.h>

/* See #InfJobTableKind for the order of the columns. */

#define VALUE_COLUMN 1
/* Parameters with more values than this are equally good for the horizontal axis. */
#define MAX_COUNTED_VALUES 1000

typedef struct
{
  const InfCsv *table;
  guint units[INF_CSV_MAX_TABLE_COLUMNS]; /* the column to show after each answer, or 0 */
  gboolean is_hidden[INF_CSV_MAX_TABLE_COLUMNS];
} Columns;

/* Returns: (nullable): the unit of all the numbers in @answer, if they have the same */
static const char *
find_common_unit (const InfCsv *table, guint answer, guint units)
{
  const char *common = NULL;

  for (guint row = 0; row < table->rows->len; row++)
    {
      const char *unit = inf_csv_get_cell (table, row, units);

      if (!*inf_csv_get_cell (table, row, answer))
        continue;
      if (common && !g_str_equal (unit, common))
        return NULL;
      common = unit;
    }
  return common;
}

/* A common unit becomes a part of the label. Others keep their column, beside the numbers. */
static void
label_units (InfCsv *table, InfCsvRange answers, Columns *columns)
{
  for (guint answer = answers.start; answer < answers.end; answer++)
    {
      g_autofree char *title
          = g_strconcat (inf_csv_get_title (table, answer), INF_SHEET_UNIT_SUFFIX, NULL);
      guint units = inf_csv_find_column (table, title);

      if (units == INF_CSV_NO_COLUMN || units < answers.end)
        continue;
      const char *unit = find_common_unit (table, answer, units);
      g_autofree char *label = table->columns[answer].label;
      table->columns[answer].label
          = g_strdup_printf ("%s (%s)", label, unit ? unit : _ ("mixed units"));
      columns->is_hidden[units] = TRUE;
      columns->units[answer] = unit ? 0 : units;
    }
}

/* Returns: the numeric column in @range with the most values, so that the other parameter has few
 *   lines; or %INF_CSV_NO_COLUMN */
static guint
choose_x (const InfCsv *table, InfCsvRange range)
{
  g_autoptr (GArray) rows = inf_csv_rows_select (table, &(InfCsvQuery){});
  guint best = INF_CSV_NO_COLUMN;
  guint most = 0;

  for (guint column = range.start; column < range.end; column++)
    {
      g_auto (InfCsvGroups) groups = {};

      if (!table->columns[column].numbers)
        continue;
      if (!inf_csv_rows_group (table, rows, column, MAX_COUNTED_VALUES, &groups))
        return column;
      if (g_strv_length (groups.labels) <= most)
        continue;
      most = g_strv_length (groups.labels);
      best = column;
    }
  return best;
}

static gboolean
is_shown (const InfCsvLayout *layout, guint column)
{
  for (guint i = 0; i < layout->n_columns; i++)
    if (layout->columns[i] == column)
      return TRUE;
  return FALSE;
}

static void
append_column (InfCsvLayout *layout, guint column)
{
  layout->columns[layout->n_columns] = column;
  layout->n_columns++;
}

/* Shows the columns in @range that have no place yet. */
static void
show_range (InfCsvLayout *layout, const Columns *columns, InfCsvRange range)
{
  for (guint column = range.start; column < MIN (range.end, columns->table->n_columns); column++)
    {
      if (columns->is_hidden[column] || is_shown (layout, column))
        continue;
      append_column (layout, column);
      if (columns->units[column] > 0)
        append_column (layout, columns->units[column]);
    }
}

/* A row's name has its job and its task. */
static void
hide_for_project (const InfCsv *table, Columns *columns)
{
  for (guint i = 0; i < table->n_columns; i++)
    {
      const char *title = inf_csv_get_title (table, i);

      columns->is_hidden[i] = table->columns[i].n_chars == 0 || g_str_equal (title, "job")
                              || g_str_equal (title, "task");
    }
}

/* The value of a sweep's task only repeats its parameters, as in "gamma=0.1 omega=2". */
static gboolean
is_sweep (const InfCsv *table, InfCsvRange parameters)
{
  g_autofree char *start = g_strconcat (inf_csv_get_title (table, parameters.start), "=", NULL);

  return parameters.start < parameters.end
         && g_str_has_prefix (inf_csv_get_cell (table, 0, VALUE_COLUMN), start);
}

/* Also adds the units to the labels of the new @table. This is slow for many rows, and any thread
 * may call it. */
void
inf_sheet_layout_init (InfSheetLayout *self, InfCsv *table)
{
  gboolean is_project = g_str_equal (inf_csv_get_title (table, 0), "name");
  guint state = MIN (inf_csv_find_column (table, "state"), table->n_columns);
  guint time = MIN (inf_csv_find_column (table, "time_s"), table->n_columns);
  const InfCsvRange first = { 0, 1 };
  const InfCsvRange all = { 0, table->n_columns };
  const InfCsvRange parameters = { 2, is_project ? state - 1 : state };
  const InfCsvRange answers = { state + 1, time };
  Columns columns = { .table = table };
  guint x = choose_x (
      table, (InfCsvRange){ is_project ? parameters.start : VALUE_COLUMN, parameters.end });

  if (is_project)
    hide_for_project (table, &columns);
  else
    columns.is_hidden[VALUE_COLUMN] = is_sweep (table, parameters);
  label_units (table, answers, &columns);
  self->wide = (InfCsvLayout){ .x = x == INF_CSV_NO_COLUMN && !is_project ? 0 : x,
                               .y = inf_csv_find_numeric (table, answers.start, answers.end),
                               .parameters = parameters,
                               .answers = answers,
                               .error_column = state,
                               .error_text = "failed" };
  self->narrow = self->wide;

  show_range (&self->narrow, &columns, first);
  show_range (&self->narrow, &columns, answers);
  show_range (&self->narrow, &columns, parameters);
  if (is_project)
    {
      const InfCsvRange code_and_state = { parameters.end, answers.start };

      show_range (&self->narrow, &columns, code_and_state);
      show_range (&self->wide, &columns, first);
      show_range (&self->wide, &columns, parameters);
      show_range (&self->wide, &columns, answers);
      show_range (&self->wide, &columns, code_and_state);
    }
  show_range (&self->narrow, &columns, all);
  show_range (&self->wide, &columns, all);
}
