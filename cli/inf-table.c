#include "cli/inf-table.h"

#include "cli/inf-text.h"
#include "common/inf-display.h"
#include "common/inf-quantity.h"
#include "libinfinity/client/inf-reply.h"

#include <string.h>

#define GAP 2
#define SHORT_ID_LENGTH 10
/* Essential notes and lists of nodes get this much space before any optional column does. */
#define NOTE_WIDTH 30
#define NODES_WIDTH 18
/* No column is narrowed below this width. */
#define MIN_WIDTH 9

typedef struct
{
  GVariant *value;
  const InfRecordType *type; /* nullable */
  gpointer record;           /* NULL without a type, or if the row is invalid */
} Row;

struct _InfTable
{
  const InfColumn *all;
  GPtrArray *columns; /* the selected ones */
  gboolean are_named; /* whether the user has chosen the columns, and so wants all of each */
  GPtrArray *lines;   /* the cells of each line of the next page */
  gsize width;
  gsize *widths; /* of each column's widest cell so far, or 0 if it does not fit; at first NULL */
};

const InfRecordType *
inf_table_get_row_type (const InfColumn *columns)
{
  while (columns->title)
    columns++;
  return columns->row_type;
}

static Row
decode_row (const InfColumn *columns, GVariant *value)
{
  const InfRecordType *type = inf_table_get_row_type (columns);

  return (Row){ value, type, type ? inf_reply_decode (type, value) : NULL };
}

static void
row_clear (Row *row)
{
  inf_record_unref (row->record);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Row, row_clear)

static GVariant *
get_value (const Row *row, const char *key)
{
  if (!row->type)
    return g_variant_lookup_value (row->value, key, NULL);
  const InfField *field = inf_record_find_field (row->type, key);
  if (!row->record || (field->presence && inf_field_is_omitted (field, row->record)))
    return NULL;
  return inf_field_get (field, row->record);
}

static gboolean
read_integer (GVariant *value, gint64 *ret_number)
{
  if (g_variant_is_of_type (value, G_VARIANT_TYPE_INT64))
    *ret_number = g_variant_get_int64 (value);
  else if (g_variant_is_of_type (value, G_VARIANT_TYPE_UINT64))
    *ret_number = (gint64)MIN (g_variant_get_uint64 (value), (guint64)G_MAXINT64);
  else if (g_variant_is_of_type (value, G_VARIANT_TYPE_UINT32))
    *ret_number = g_variant_get_uint32 (value);
  else if (g_variant_is_of_type (value, G_VARIANT_TYPE_INT32))
    *ret_number = g_variant_get_int32 (value);
  else
    return FALSE;
  return TRUE;
}

static char *
format_integer (InfCell cell, gint64 number)
{
  switch (cell)
    {
    case INF_CELL_MILLI:
      return number < 0 ? NULL : g_strdup_printf ("%.2f", number / 1000.0);
    case INF_CELL_CREDITS:
      return inf_credits_format (number);
    case INF_CELL_PRICE:
      return inf_credits_format_rate (number, 0);
    case INF_CELL_SIZE:
      return number < 0 ? NULL : inf_quantity_format_size ((guint64)number);
    case INF_CELL_RTT:
      return number < 0 ? g_strdup ("-") : inf_quantity_format_duration (number);
    case INF_CELL_TIME:
      return inf_quantity_format_time (number);
    default:
      return number == -1 ? g_strdup ("-") : g_strdup_printf ("%" G_GINT64_FORMAT, number);
    }
}

static char *
format_text (InfCell cell, GVariant *value)
{
  if (g_variant_is_of_type (value, G_VARIANT_TYPE_STRING_ARRAY))
    {
      g_autofree const char **words = g_variant_get_strv (value, NULL);
      return g_strjoinv (", ", (char **)words);
    }
  if (!g_variant_is_of_type (value, G_VARIANT_TYPE_STRING))
    return NULL;
  if (cell == INF_CELL_ID)
    return g_utf8_substring (
        g_variant_get_string (value, NULL), 0,
        MIN (SHORT_ID_LENGTH, g_utf8_strlen (g_variant_get_string (value, NULL), -1)));
  return g_variant_dup_string (value, NULL);
}

/* Returns: (transfer full) (nullable): the text of @value, or %NULL if it has the wrong type */
char *
inf_table_format_value (InfCell cell, GVariant *value)
{
  gint64 number;

  switch (cell)
    {
    case INF_CELL_TEXT:
    case INF_CELL_NOTE:
    case INF_CELL_NODES:
    case INF_CELL_ID:
      return format_text (cell, value);
    case INF_CELL_YES_NO:
      if (!g_variant_is_of_type (value, G_VARIANT_TYPE_BOOLEAN))
        return NULL;
      return g_strdup (g_variant_get_boolean (value) ? "yes" : "no");
    case INF_CELL_PERCENT:
      if (!g_variant_is_of_type (value, G_VARIANT_TYPE_DOUBLE)
          || !(g_variant_get_double (value) >= 0))
        return NULL;
      return g_strdup_printf ("%.0f%%", CLAMP (g_variant_get_double (value), 0, 1) * 100);
    default:
      return read_integer (value, &number) ? format_integer (cell, number) : NULL;
    }
}

/* Formats a cell. Returns "-" if the value is empty, missing or of an unexpected type. */
static char *
format_cell (const InfColumn *column, const Row *row, gboolean is_short)
{
  g_autoptr (GVariant) value = NULL;
  g_autofree char *text = NULL;

  if (column->format)
    text = column->format (row->value);
  else if (column->format_record)
    text = row->record ? column->format_record (row->record) : NULL;
  else
    {
      InfCell cell = column->cell == INF_CELL_ID && !is_short ? INF_CELL_TEXT : column->cell;
      value = get_value (row, column->key);
      text = value ? inf_table_format_value (cell, value) : NULL;
    }
  return text && *text ? inf_text_make_safe (text) : g_strdup ("-");
}

static const InfColumn *
find_column (const InfColumn *columns, const char *key)
{
  for (; columns->title; columns++)
    if (g_ascii_strcasecmp (columns->key, key) == 0)
      return columns;
  return NULL;
}

/* Finds the column that the user named in --columns. A column's header takes precedence over
 * another column's key, because users type what they see. */
static const InfColumn *
find_selected_column (const InfColumn *columns, const char *name)
{
  for (const InfColumn *column = columns; column->title; column++)
    if (g_ascii_strcasecmp (column->title, name) == 0)
      return column;
  return find_column (columns, name);
}

static void
refuse_column (const InfColumn *columns, const char *key, GError **error)
{
  GString *known = g_string_new (NULL);

  for (; columns->title; columns++)
    g_string_append_printf (known, "%s%s", known->len ? ", " : "", columns->title);
  g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
               "unknown column '%s'; available columns: %s", key, known->str);
  g_string_free (known, TRUE);
}

/* Returns the InfColumn pointers to show, in order. */
static GPtrArray *
select_columns (const InfColumn *columns, const char *selection, GError **error)
{
  g_autoptr (GPtrArray) selected = g_ptr_array_new ();
  g_auto (GStrv) keys = NULL;

  if (!selection)
    {
      for (; columns->title; columns++)
        if (!columns->is_extra)
          g_ptr_array_add (selected, (gpointer)columns);
      return g_steal_pointer (&selected);
    }
  if (!*selection)
    {
      refuse_column (columns, selection, error);
      return NULL;
    }
  keys = g_strsplit (selection, ",", -1);
  for (guint i = 0; keys[i]; i++)
    {
      const InfColumn *column = find_selected_column (columns, g_strstrip (keys[i]));
      if (!column)
        {
          refuse_column (columns, keys[i], error);
          return NULL;
        }
      g_ptr_array_add (selected, (gpointer)column);
    }
  return g_steal_pointer (&selected);
}

static gboolean
is_elastic (const InfColumn *column)
{
  return column->cell == INF_CELL_NOTE || column->cell == INF_CELL_NODES;
}

/* Returns the space in which @column is still useful, given the @width of its widest cell. */
static gsize
get_useful_width (const InfColumn *column, gsize width)
{
  if (column->cell == INF_CELL_NODES)
    return MIN (width, column->rank > 0 ? MIN_WIDTH : NODES_WIDTH);
  return column->cell == INF_CELL_NOTE ? MIN (width, NOTE_WIDTH) : width;
}

/* Sets the width of the optional columns that don't fit into @width to 0. */
static void
drop_columns (GPtrArray *columns, gsize *widths, gsize width)
{
  gsize used = 0;

  for (guint rank = 0; rank <= columns->len; rank++)
    for (guint i = 0; i < columns->len; i++)
      {
        const InfColumn *column = columns->pdata[i];
        gsize needed = get_useful_width (column, widths[i]);

        if (column->rank == rank && (rank == 0 || used + needed <= width))
          used += needed + GAP;
        else if (column->rank == rank)
          widths[i] = 0;
      }
}

/* Narrows the elastic column with the most space to spare, until the table fits @width. As a last
 * resort it narrows the widest text column, so that a very long name only overflows its own row. */
static void
shrink (GPtrArray *columns, gsize *widths, gsize width)
{
  gsize total = 0;

  for (guint i = 0; i < columns->len; i++)
    total += widths[i] > 0 ? widths[i] + GAP : 0;
  for (; total > width + GAP; total--)
    {
      gsize *elastic = NULL, *text = NULL, most_spare = 0;

      for (guint i = 0; i < columns->len; i++)
        {
          const InfColumn *column = columns->pdata[i];
          gsize spare = widths[i] - get_useful_width (column, widths[i]);

          if (widths[i] <= MAX (MIN_WIDTH, strlen (column->title)))
            continue;
          if (is_elastic (column) && spare >= most_spare)
            {
              elastic = &widths[i];
              most_spare = spare;
            }
          if (column->cell == INF_CELL_TEXT && (!text || widths[i] > *text))
            text = &widths[i];
        }
      if (!elastic && !text)
        return;
      (*(elastic ?: text))--;
    }
}

/* Shortens a list of names to "elm, ash +2", or to "4 nodes". */
static char *
fit_nodes (const char *names, guint max_names, gsize width)
{
  g_auto (GStrv) all = g_strsplit (names, ",", -1);
  guint n_all = g_strv_length (all);

  for (guint n_shown = MIN (n_all, max_names); n_shown > 0; n_shown--)
    {
      g_autoptr (GString) text = g_string_new (all[0]);

      for (guint i = 1; i < n_shown; i++)
        g_string_append_printf (text, ",%s", all[i]);
      if (n_shown < n_all)
        g_string_append_printf (text, " +%u", n_all - n_shown);
      if (inf_text_get_width (text->str) <= width)
        return g_strdup (text->str);
    }
  return g_strdup_printf ("%u node%s", n_all, n_all == 1 ? "" : "s");
}

/* Returns the width that @cell takes if there is no limit. */
static gsize
measure_cell (const InfColumn *column, const char *cell, guint max_names)
{
  g_autofree char *nodes
      = column->cell == INF_CELL_NODES ? fit_nodes (cell, max_names, G_MAXSIZE) : NULL;

  return inf_text_get_width (nodes ?: cell);
}

static gboolean
is_aligned_right (const InfColumn *column)
{
  return column->cell != INF_CELL_TEXT && column->cell != INF_CELL_ID && !is_elastic (column)
         && column->cell != INF_CELL_YES_NO && column->cell != INF_CELL_TIME;
}

static void
append_line (GString *out, GPtrArray *columns, char **cells, const gsize *widths, guint max_names)
{
  int gap = 0;

  for (guint i = 0; i < columns->len; i++)
    {
      const InfColumn *column = columns->pdata[i];

      if (widths[i] == 0)
        continue;
      g_autofree char *fitted = NULL;
      if (column->cell == INF_CELL_NOTE)
        fitted = inf_text_fit (cells[i], widths[i]);
      else if (column->cell == INF_CELL_NODES)
        fitted = fit_nodes (cells[i], max_names, widths[i]);
      const char *cell = fitted ? fitted : cells[i];
      gsize cell_width = inf_text_get_width (cell);
      int padding = (int)(widths[i] - MIN (widths[i], cell_width));
      int before = is_aligned_right (column) ? padding : 0;

      for (int n = 0; n < gap + before; n++)
        g_string_append_c (out, ' ');
      g_string_append (out, cell);
      gap = padding - before + GAP;
    }
  g_string_append_c (out, '\n');
}

static char **
title_cells (GPtrArray *columns)
{
  char **cells = g_new0 (char *, columns->len + 1);

  for (guint i = 0; i < columns->len; i++)
    cells[i] = g_strdup (((const InfColumn *)g_ptr_array_index (columns, i))->title);
  return cells;
}

static void
add_row (InfTable *self, const Row *row)
{
  char **cells = g_new0 (char *, self->columns->len + 1);

  for (guint i = 0; i < self->columns->len; i++)
    cells[i] = format_cell (g_ptr_array_index (self->columns, i), row, TRUE);
  g_ptr_array_add (self->lines, cells);
}

static char *
render_lines (InfTable *self, const GPtrArray *lines)
{
  GPtrArray *columns = self->columns;
  gboolean is_first_page = !self->widths;
  guint max_names = self->are_named ? G_MAXUINT : INF_DISPLAY_MAX_NAMES;
  GString *out = g_string_new (NULL);

  if (is_first_page)
    self->widths = g_new0 (gsize, columns->len);
  for (guint i = 0; i < lines->len; i++)
    for (guint j = 0; j < columns->len; j++)
      {
        char **cells = g_ptr_array_index (lines, i);
        gsize cell_width = measure_cell (columns->pdata[j], cells[j], max_names);

        if (is_first_page || self->widths[j] > 0)
          self->widths[j] = MAX (self->widths[j], cell_width);
      }
  if (is_first_page && self->width && !self->are_named)
    drop_columns (columns, self->widths, self->width);
  g_autofree gsize *widths = g_memdup2 (self->widths, columns->len * sizeof (gsize));
  if (self->width)
    shrink (columns, widths, self->width);

  for (guint i = 0; i < lines->len; i++)
    append_line (out, columns, g_ptr_array_index (lines, i), widths, max_names);
  return g_string_free (out, FALSE);
}

/* The arguments are as for inf_table_render(). */
InfTable *
inf_table_new (const InfColumn *columns, const char *selection, gsize width, GError **error)
{
  GPtrArray *selected = select_columns (columns, selection, error);

  if (!selected)
    return NULL;
  InfTable *self = g_new (InfTable, 1);
  *self = (InfTable){ columns, selected, .are_named = selection != NULL, .width = width };
  self->lines = g_ptr_array_new_with_free_func ((GDestroyNotify)g_strfreev);
  g_ptr_array_add (self->lines, title_cells (selected));
  return self;
}

void
inf_table_free (InfTable *self)
{
  g_ptr_array_unref (self->columns);
  g_ptr_array_unref (self->lines);
  g_free (self->widths);
  g_free (self);
}

void
inf_table_add_rows (InfTable *self, GVariant *rows)
{
  for (gsize i = 0; i < g_variant_n_children (rows); i++)
    {
      g_autoptr (GVariant) value = g_variant_get_child_value (rows, i);
      g_auto (Row) row = decode_row (self->all, value);

      add_row (self, &row);
    }
}

/* Adds a decoded row. No selected column may have a `format` function. */
void
inf_table_add_record (InfTable *self, gpointer record)
{
  add_row (self, &(Row){ .type = inf_table_get_row_type (self->all), .record = record });
}

/* The first page has the header, and decides which columns fit. Later ones only widen them.
 *
 * Returns: (transfer full): the rows that were added since the last call, escaped for a terminal */
char *
inf_table_render_page (InfTable *self)
{
  char *text = render_lines (self, self->lines);

  g_ptr_array_set_size (self->lines, 0);
  return text;
}

/**
 * inf_table_render:
 * @rows: (transfer floating): an array of the row type, or else `aa{sv}`
 * @selection: (nullable): comma-separated headers or keys, or %NULL for the default columns
 * @width: the terminal width, or 0 for no limit
 * @error: %G_OPTION_ERROR_BAD_VALUE if @selection has an unknown column
 *
 * Returns: (transfer full) (nullable): a header line and one line per row, escaped for a terminal
 */
char *
inf_table_render (const InfColumn *columns, GVariant *rows, const char *selection, gsize width,
                  GError **error)
{
  G_GNUC_UNUSED g_autoptr (GVariant) owned = g_variant_ref_sink (rows);
  g_autoptr (InfTable) table = inf_table_new (columns, selection, width, error);

  if (!table)
    return NULL;
  inf_table_add_rows (table, rows);
  return inf_table_render_page (table);
}

/**
 * inf_table_render_cells:
 * @rows: (element-type GStrv): the header and then the rows, with a printable text for each column
 *
 * Like inf_table_render(), for cells that are already formatted.
 */
char *
inf_table_render_cells (const InfColumn *columns, const GPtrArray *rows, gsize width)
{
  g_autoptr (InfTable) table = inf_table_new (columns, NULL, width, NULL);

  return render_lines (table, rows);
}

/**
 * inf_table_get_text:
 * @value: a row
 *
 * Returns: (transfer full): the escaped text of the cell @key, or "-" if it is empty. Ids are not
 *   shortened
 */
char *
inf_table_get_text (const InfColumn *columns, const char *key, GVariant *value)
{
  const InfColumn *column = find_column (columns, key);
  g_auto (Row) row = decode_row (columns, value);

  return column ? format_cell (column, &row, FALSE) : g_strdup ("-");
}

/* Like inf_table_get_text(), for a row as in inf_table_add_record(). */
char *
inf_table_get_record_text (const InfColumn *columns, const char *key, gpointer record)
{
  const Row row = { .type = inf_table_get_row_type (columns), .record = record };

  return format_cell (find_column (columns, key), &row, FALSE);
}

/**
 * inf_table_render_record:
 * @value: a row
 *
 * Returns: (transfer full): an escaped "Title: value" line for each field that has a value. Ids are
 *   not shortened
 */
char *
inf_table_render_record (const InfColumn *columns, GVariant *value)
{
  g_auto (Row) row = decode_row (columns, value);
  GString *out = g_string_new (NULL);
  gsize widest = 0;

  for (const InfColumn *column = columns; column->title; column++)
    widest = MAX (widest, inf_text_get_width (column->title));
  for (const InfColumn *column = columns; column->title; column++)
    {
      g_autofree char *cell = format_cell (column, &row, FALSE);
      if (!g_str_equal (cell, "-"))
        g_string_append_printf (out, "%s:%*s%s\n", column->title,
                                (int)(widest - inf_text_get_width (column->title)) + GAP, "", cell);
    }
  return g_string_free (out, FALSE);
}
