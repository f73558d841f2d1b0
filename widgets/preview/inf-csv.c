#include "widgets/preview/inf-csv.h"

#include "common/inf-csv-tokenizer.h"
#include "common/inf-plain-text.h"
#include "common/inf-sanitize.h"

#include <glib/gi18n.h>
#include <math.h>
#include <string.h>

#define MAX_LABEL_CHARS 24
#define CHUNK_BYTES 65536

/* Rows may have different lengths. */

typedef struct
{
  InfCsvTokenizer text;
  guint max_rows;
  gboolean has_header; /* for certain */
} Reader;

/* Returns the separator of the file @name, or 0 if it is no table. */
static char
choose_separator (const char *name, const char *text, gsize size_bytes)
{
  g_autofree char *lower = g_ascii_strdown (name, -1);
  const char *line_end = memchr (text, '\n', size_bytes);
  gsize line_bytes = line_end ? (gsize)(line_end - text) : size_bytes;

  if (g_str_has_suffix (lower, ".tsv"))
    return '\t';
  if (!g_str_has_suffix (lower, ".csv"))
    return 0;
  if (memchr (text, ',', line_bytes))
    return ',';
  /* Many programs write ".csv" files with other separators. */
  if (memchr (text, '\t', line_bytes))
    return '\t';
  return memchr (text, ';', line_bytes) ? ';' : ',';
}

static char *
make_printable (InfCsv *self, const GString *cell)
{
  g_autofree char *text = g_utf8_make_valid (cell->str, (gssize)cell->len);

  g_strchomp (g_strdelimit (text, "\t\n\r\f", ' '));
  g_autofree char *line = inf_sanitize_line (text, -1, INF_CSV_MAX_CELL_BYTES);
  if (strlen (text) <= INF_CSV_MAX_CELL_BYTES)
    return g_steal_pointer (&line);
  self->lacks_text = TRUE;
  /* The mark also keeps the start of a long number from being read as a number. */
  return g_strconcat (line, g_str_has_suffix (line, "…") ? "" : "…", NULL);
}

/* Returns: (transfer container): the cells, which @self owns */
static char **
read_row (InfCsv *self, Reader *reader)
{
  g_autoptr (GString) cell = g_string_new (NULL);
  GPtrArray *cells = g_ptr_array_new ();

  for (;;)
    {
      inf_csv_tokenizer_read_cell (&reader->text, cell);
      if (cells->len < (reader->has_header ? INF_CSV_MAX_TABLE_COLUMNS : INF_CSV_MAX_COLUMNS))
        {
          g_autofree char *text = make_printable (self, cell);

          g_ptr_array_add (cells, g_string_chunk_insert (self->cells, text));
        }
      else
        self->lacks_columns = TRUE;
      if (!inf_csv_tokenizer_skip_separator (&reader->text))
        break;
    }
  g_ptr_array_add (cells, NULL);
  return (char **)g_ptr_array_free (cells, FALSE);
}

/* "nan" and "inf" count as numbers. */
static gboolean
parse_number (const char *text, double *ret_number)
{
  char *end;
  double number = g_ascii_strtod (text, &end);

  if (end == text || *end)
    return FALSE;
  *ret_number = number;
  return TRUE;
}

static gboolean
has_number (char **row)
{
  double number;

  for (char **cell = row; *cell; cell++)
    if (parse_number (*cell, &number))
      return TRUE;
  return FALSE;
}

static void
read_rows (InfCsv *self, Reader *reader, gboolean is_whole)
{
  for (;;)
    {
      if (!inf_csv_tokenizer_find_row (&reader->text) || self->rows->len == reader->max_rows)
        break;
      g_autofree char **row = read_row (self, reader);
      /* The last cell may continue in the rest of the file. */
      if (!is_whole && reader->text.at == reader->text.end)
        break;
      self->n_columns = MAX (self->n_columns, g_strv_length (row));
      if (!self->header && self->rows->len == 0 && (reader->has_header || !has_number (row)))
        self->header = g_steal_pointer (&row);
      else
        g_ptr_array_add (self->rows, g_steal_pointer (&row));
    }
  self->lacks_rows = !is_whole || reader->text.at < reader->text.end;
}

static char *
make_label (const InfCsv *self, guint column)
{
  const char *title = inf_csv_get_title (self, column);

  if (!*title)
    return g_strdup_printf (_ ("Column %u"), column + 1);
  if (g_utf8_strlen (title, -1) <= MAX_LABEL_CHARS)
    return g_strdup (title);
  /* Related names often differ only at their end. */
  g_autofree char *start = g_utf8_substring (title, 0, MAX_LABEL_CHARS / 2);
  const char *end = g_utf8_offset_to_pointer (title + strlen (title), -MAX_LABEL_CHARS / 2);
  return g_strconcat (start, "…", end, NULL);
}

/* A column is numeric if it has a finite number, and at least as many numbers as other texts. Some
 * text is usual, such as "NA", or a header that each task has repeated. */
static InfCsvColumn
describe_column (const InfCsv *self, guint index)
{
  InfCsvColumn column = { .label = make_label (self, index) };
  g_autofree double *numbers = g_new (double, self->rows->len);
  gboolean has_finite = FALSE;
  guint n_numbers = 0, n_texts = 0;

  for (guint row = 0; row < self->rows->len; row++)
    {
      const char *cell = inf_csv_get_cell (self, row, index);

      column.n_chars = MAX (column.n_chars, (guint)g_utf8_strlen (cell, -1));
      numbers[row] = NAN;
      if (parse_number (cell, &numbers[row]))
        n_numbers++;
      else if (*cell)
        n_texts++;
      if (isfinite (numbers[row]))
        has_finite = TRUE;
    }
  if (has_finite && n_numbers >= n_texts)
    column.numbers = g_steal_pointer (&numbers);
  return column;
}

/* Returns: (transfer full) (nullable): the table, if it has rows */
static InfCsv *
read_table (Reader *reader, gboolean is_whole)
{
  g_autoptr (InfCsv) self = g_atomic_rc_box_new0 (InfCsv);

  self->rows = g_ptr_array_new_with_free_func (g_free);
  self->cells = g_string_chunk_new (CHUNK_BYTES);
  read_rows (self, reader, is_whole);
  if (self->rows->len == 0)
    return NULL;
  for (guint i = 0; i < self->n_columns; i++)
    self->columns[i] = describe_column (self, i);
  return g_steal_pointer (&self);
}

/**
 * inf_csv_parse:
 * @name: the file's name
 * @bytes: its untrusted start
 * @is_whole: whether that is all of the file
 *
 * Returns: (transfer full) (nullable): the table; %NULL if @name does not end in ".csv" or ".tsv",
 *   or if there are no rows
 */
InfCsv *
inf_csv_parse (const char *name, GBytes *bytes, gboolean is_whole)
{
  gsize size_bytes;
  const char *data = g_bytes_get_data (bytes, &size_bytes);
  g_autofree char *text = inf_plain_text_convert (data, size_bytes, &size_bytes);

  if (size_bytes == 0)
    return NULL;
  Reader reader = { { text, text + size_bytes, choose_separator (name, text, size_bytes) },
                    INF_CSV_MAX_ROWS };
  if (!reader.text.separator)
    return NULL;
  return read_table (&reader, is_whole);
}

/* Like inf_csv_parse(), for all of a table that Infinity has written, with commas and a header. It
 * is slow for many rows, and any thread may call it. */
InfCsv *
inf_csv_parse_table (GBytes *bytes)
{
  gsize size_bytes;
  const char *text = g_bytes_get_data (bytes, &size_bytes);

  if (size_bytes == 0)
    return NULL;
  Reader reader = { { text, text + size_bytes, ',' }, G_MAXUINT, TRUE };
  return read_table (&reader, TRUE);
}

InfCsv *
inf_csv_ref (InfCsv *self)
{
  return g_atomic_rc_box_acquire (self);
}

static void
clear_csv (gpointer data)
{
  InfCsv *self = data;

  for (guint i = 0; i < self->n_columns; i++)
    {
      g_free (self->columns[i].label);
      g_free (self->columns[i].numbers);
    }
  g_free (self->header);
  g_ptr_array_unref (self->rows);
  g_string_chunk_free (self->cells);
}

void
inf_csv_unref (InfCsv *self)
{
  g_atomic_rc_box_release_full (self, clear_csv);
}

static const char *
get_cell (char **row, guint column)
{
  return row && column < g_strv_length (row) ? row[column] : "";
}

/* Returns: (transfer none): the column's cell in the header, or "" */
const char *
inf_csv_get_title (const InfCsv *self, guint column)
{
  return get_cell (self->header, column);
}

/* Returns: (transfer none): the cell, or "" beyond the end of a short row */
const char *
inf_csv_get_cell (const InfCsv *self, guint row, guint column)
{
  g_assert (row < self->rows->len);
  return get_cell (self->rows->pdata[row], column);
}

/* Returns: the first column with @title, or %INF_CSV_NO_COLUMN */
guint
inf_csv_find_column (const InfCsv *self, const char *title)
{
  for (guint i = 0; i < self->n_columns; i++)
    if (g_str_equal (inf_csv_get_title (self, i), title))
      return i;
  return INF_CSV_NO_COLUMN;
}

/* Returns: the first numeric column from @start to before @end, or %INF_CSV_NO_COLUMN */
guint
inf_csv_find_numeric (const InfCsv *self, guint start, guint end)
{
  for (guint i = start; i < MIN (end, self->n_columns); i++)
    if (self->columns[i].numbers)
      return i;
  return INF_CSV_NO_COLUMN;
}
