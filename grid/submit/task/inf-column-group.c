#include "grid/submit/task/inf-column-group.h"

#include "grid/submit/task/inf-unit.h"

#define CHUNK_BYTES 65536

typedef struct
{
  const char *name;
  const char **cells;     /* for each row; NULL for an empty one */
  const char **units;     /* likewise; NULL until a cell has a unit */
  const char *known_unit; /* the first that others can be converted to, or NULL */
} Column;

struct _InfColumnGroup
{
  InfSheetRole role;
  guint n_rows;
  guint max_columns;
  GArray *columns;
  GStringChunk *texts;
};

static void
clear_column (gpointer data)
{
  Column *column = data;

  g_free (column->cells);
  g_free (column->units);
}

InfColumnGroup *
inf_column_group_new (InfSheetRole role, guint n_rows, guint max_columns)
{
  InfColumnGroup *self = g_new0 (InfColumnGroup, 1);

  self->role = role;
  self->n_rows = n_rows;
  self->max_columns = max_columns;
  self->columns = g_array_new (FALSE, FALSE, sizeof (Column));
  self->texts = g_string_chunk_new (CHUNK_BYTES);
  g_array_set_clear_func (self->columns, clear_column);
  return self;
}

void
inf_column_group_free (InfColumnGroup *self)
{
  g_array_unref (self->columns);
  g_string_chunk_free (self->texts);
  g_free (self);
}

gboolean
inf_column_group_is_full (const InfColumnGroup *self)
{
  return self->columns->len == self->max_columns;
}

/* Returns: (nullable): the first column of @name that is free in @row, or a new one */
static Column *
choose_column (InfColumnGroup *self, guint row, const char *name)
{
  for (guint i = 0; i < self->columns->len; i++)
    {
      Column *column = &g_array_index (self->columns, Column, i);

      if (!column->cells[row] && g_str_equal (column->name, name))
        return column;
    }
  if (inf_column_group_is_full (self))
    return NULL;
  const Column added = { .name = g_string_chunk_insert (self->texts, name),
                         .cells = g_new0 (const char *, self->n_rows) };
  g_array_append_val (self->columns, added);
  return &g_array_index (self->columns, Column, self->columns->len - 1);
}

/* Copies @text and its @unit (nullable) into a cell. A number is converted to the unit that its
 * column has, if that is possible, so that 900 ms and 1.2 s can be compared. */
void
inf_column_group_set (InfColumnGroup *self, guint row, const char *name, const char *text,
                      const char *unit)
{
  Column *column = choose_column (self, row, name);

  if (!column)
    return;
  gboolean has_other_unit = unit && column->known_unit && !g_str_equal (unit, column->known_unit);
  g_autofree char *converted
      = has_other_unit ? inf_unit_convert (text, unit, column->known_unit) : NULL;

  column->cells[row] = g_string_chunk_insert (self->texts, converted ? converted : text);
  if (!unit)
    return;
  if (!column->units)
    column->units = g_new0 (const char *, self->n_rows);
  column->units[row]
      = converted ? column->known_unit : g_string_chunk_insert_const (self->texts, unit);
  if (!column->known_unit && inf_unit_is_known (unit))
    column->known_unit = column->units[row];
}

static gboolean
is_constant (const InfColumnGroup *self, const Column *column)
{
  for (guint row = 1; row < self->n_rows; row++)
    if (g_strcmp0 (column->cells[row], column->cells[0]) != 0)
      return FALSE;
  return TRUE;
}

/* Removes the columns whose cells are all the same, unless they have @kept_text. */
void
inf_column_group_remove_constant (InfColumnGroup *self, const char *kept_text)
{
  for (guint i = self->columns->len; i > 0; i--)
    {
      const Column *column = &g_array_index (self->columns, Column, i - 1);

      if (is_constant (self, column) && g_strcmp0 (column->cells[0], kept_text) != 0)
        g_array_remove_index (self->columns, i - 1);
    }
}

/* Returns: (transfer none): @name, with a number after it if it is @taken */
static const char *
take_name (InfColumnGroup *self, const char *name, GHashTable *taken)
{
  char *unique = g_string_chunk_insert (self->texts, name);

  for (guint n = 2; g_hash_table_contains (taken, unique); n++)
    {
      g_autofree char *numbered = g_strdup_printf ("%s_%u", name, n);

      unique = g_string_chunk_insert (self->texts, numbered);
    }
  g_hash_table_add (taken, unique);
  return unique;
}

/* @taken: the set of names that other columns have, which gets the new ones */
void
inf_column_group_add_to_sheet (InfColumnGroup *self, InfSheet *sheet, GHashTable *taken)
{
  for (guint i = 0; i < self->columns->len; i++)
    {
      const Column *column = &g_array_index (self->columns, Column, i);
      InfSheetColumn added = { .name = take_name (self, column->name, taken),
                               .role = self->role,
                               .cells = column->cells,
                               .units = column->units };
      g_autofree char *unit_name = g_strconcat (added.name, INF_SHEET_UNIT_SUFFIX, NULL);

      if (column->units)
        added.unit_name = take_name (self, unit_name, taken);
      inf_sheet_add_column (sheet, &added);
    }
}
