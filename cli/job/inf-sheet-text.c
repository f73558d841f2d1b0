#include "cli/job/inf-sheet-text.h"

#include "cli/inf-table.h"
#include "libinfinity/views/inf-sheet.h"

#include <stdio.h>
#include <string.h>

/* Shows a table of jobs on a terminal. It has only the columns that tell its rows apart. */

#define N_WEEKDAYS 7
#define DATE_FORMAT "%Y-%m-%d"
#define DATE_LENGTH strlen ("2027-01-08")
#define MINUTE_LENGTH strlen ("2027-01-08 14:30")

/* The lines of the table, whose cells point into one text. */
typedef struct
{
  char **roles;
  GPtrArray *lines; /* the names of the columns, and then the rows */
  guint n_columns;
} Sheet;

static char *
get_cell (const Sheet *sheet, guint line, guint column)
{
  return ((char **)sheet->lines->pdata[line])[column];
}

static void
set_cell (Sheet *sheet, guint line, guint column, const char *text)
{
  ((const char **)sheet->lines->pdata[line])[column] = text;
}

/* Returns: (transfer container): the cells of @line, with "-" for an empty one */
static const char **
split_line (char *line, guint n_columns)
{
  const char **cells = g_new0 (const char *, n_columns + 1);

  for (guint i = 0; i < n_columns; i++)
    {
      const char *cell = strsep (&line, "\t");

      cells[i] = cell && *cell ? cell : "-";
    }
  return cells;
}

static gboolean
has_other_cell (const Sheet *sheet, guint column, const char *text)
{
  for (guint line = 1; line < sheet->lines->len; line++)
    if (!g_str_equal (get_cell (sheet, line, column), text))
      return TRUE;
  return FALSE;
}

/* An answer may end with its unit. */
static gboolean
is_numeric (const Sheet *sheet, guint column)
{
  for (guint line = 1; line < sheet->lines->len; line++)
    {
      const char *cell = get_cell (sheet, line, column);
      char word[G_ASCII_DTOSTR_BUF_SIZE];

      g_strlcpy (word, cell, MIN (strcspn (cell, " ") + 1, sizeof word));
      if (!inf_sheet_is_number (word) && !g_str_equal (cell, "-"))
        return FALSE;
    }
  return TRUE;
}

/* Shortens each time to "14:30" for today, "Mon" within a week, and else to its date. */
static void
shorten_times (Sheet *sheet, guint column, GDateTime *now, GStringChunk *texts)
{
  const char *dates[N_WEEKDAYS];
  const char *weekdays[N_WEEKDAYS];

  for (int age = 0; age < N_WEEKDAYS; age++)
    {
      g_autoptr (GDateTime) day = g_date_time_add_days (now, -age);
      g_autofree char *date = g_date_time_format (day, DATE_FORMAT);
      g_autofree char *weekday = g_date_time_format (day, "%a");

      dates[age] = g_string_chunk_insert (texts, date);
      weekdays[age] = g_string_chunk_insert (texts, weekday);
    }
  for (guint line = 1; line < sheet->lines->len; line++)
    {
      char *time = get_cell (sheet, line, column);

      if (strlen (time) < MINUTE_LENGTH)
        continue;
      time[DATE_LENGTH] = '\0';
      time[MINUTE_LENGTH] = '\0';
      for (int age = 0; age < N_WEEKDAYS; age++)
        if (g_str_equal (time, dates[age]))
          set_cell (sheet, line, column, age == 0 ? time + DATE_LENGTH + 1 : weekdays[age]);
    }
}

/* Names such as "t" and "T" keep their case. */
static const char *
make_title (const Sheet *sheet, guint column, GStringChunk *texts)
{
  const char *name = get_cell (sheet, 0, column);

  for (guint i = 0; i < sheet->n_columns; i++)
    if (i != column && g_ascii_strcasecmp (get_cell (sheet, 0, i), name) == 0)
      return name;
  g_autofree char *capitals = g_ascii_strup (name, -1);
  return g_string_chunk_insert (texts, capitals);
}

static InfColumn
describe_column (const Sheet *sheet, guint index, GStringChunk *texts)
{
  const char *name = get_cell (sheet, 0, index);
  const char *role = sheet->roles[index];
  InfColumn column = { .key = name, .title = make_title (sheet, index, texts) };

  if (g_str_equal (role, inf_sheet_role_names[INF_SHEET_PARAMETER])
      || g_str_equal (role, inf_sheet_role_names[INF_SHEET_ANSWER]))
    column.cell = is_numeric (sheet, index) ? INF_CELL_NUMBER : INF_CELL_NOTE;
  else if (g_str_equal (name, "code"))
    column.is_extra = !has_other_cell (sheet, index, "-");
  else if (g_str_equal (name, "state"))
    column.is_extra = !has_other_cell (sheet, index, "done");
  else if (g_str_equal (name, "when"))
    column.rank = 1;
  else
    column.is_extra = !g_str_equal (name, "name");
  return column;
}

/* Leaves each line with the cells of the columns that are shown. */
static void
remove_extra_cells (Sheet *sheet, const InfColumn *columns)
{
  guint n_shown = 0;

  for (guint i = 0; i < sheet->n_columns; i++)
    {
      if (columns[i].is_extra)
        continue;
      set_cell (sheet, 0, n_shown, columns[i].title);
      for (guint line = 1; line < sheet->lines->len; line++)
        set_cell (sheet, line, n_shown, get_cell (sheet, line, i));
      n_shown++;
    }
}

/**
 * inf_sheet_text_render:
 * @tsv: from `Jobs1.OpenTable`
 * @width: as for inf_table_render()
 *
 * Returns: (transfer full) (nullable): the table, if it has rows
 */
char *
inf_sheet_text_render (GBytes *tsv, GDateTime *now, gsize width)
{
  g_autofree char *text = g_strndup (g_bytes_get_data (tsv, NULL), g_bytes_get_size (tsv));
  g_autoptr (GStringChunk) texts = g_string_chunk_new (BUFSIZ);
  g_autoptr (GPtrArray) lines = g_ptr_array_new_with_free_func (g_free);
  char *rest = text;
  g_auto (GStrv) roles = g_strsplit (text ? strsep (&rest, "\n") : "", "\t", -1);
  Sheet sheet = { roles, lines, g_strv_length (roles) };

  while (rest && *rest)
    g_ptr_array_add (lines, split_line (strsep (&rest, "\n"), sheet.n_columns));
  if (lines->len < 2)
    return NULL;

  g_autofree InfColumn *columns = g_new0 (InfColumn, sheet.n_columns + 1);
  for (guint i = 0; i < sheet.n_columns; i++)
    {
      columns[i] = describe_column (&sheet, i, texts);
      if (g_str_equal (columns[i].key, "when"))
        shorten_times (&sheet, i, now, texts);
    }
  remove_extra_cells (&sheet, columns);
  return inf_table_render_cells (columns, lines, width);
}
