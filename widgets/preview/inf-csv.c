#include "widgets/preview/inf-csv.h"

#include "common/inf-sanitize.h"

#include <math.h>
#include <string.h>

#define BYTE_ORDER_MARK "\xef\xbb\xbf"

/* Reads RFC 4180, but also accepts any line ending, rows of different lengths, and quotes within
 * unquoted cells. */

typedef struct
{
  const char *at;
  const char *end;
  char separator;
} Reader;

static gboolean
is_at (const Reader *reader, char c)
{
  return reader->at < reader->end && *reader->at == c;
}

static gboolean
is_at_line_break (const Reader *reader)
{
  return is_at (reader, '\n') || is_at (reader, '\r');
}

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

/* Reads up to the next separator or line break that is outside of quotes. */
static void
read_cell (Reader *reader, GString *cell)
{
  g_string_truncate (cell, 0);
  while (is_at (reader, ' '))
    reader->at++;
  gboolean is_quoted = is_at (reader, '"');
  if (is_quoted)
    reader->at++;

  while (reader->at < reader->end)
    {
      char c = *reader->at;

      if (!is_quoted && (c == reader->separator || is_at_line_break (reader)))
        return;
      reader->at++;
      if (!is_quoted || c != '"')
        g_string_append_c (cell, g_ascii_isspace (c) ? ' ' : c);
      else if (is_at (reader, '"'))
        {
          g_string_append_c (cell, '"');
          reader->at++;
        }
      else
        is_quoted = FALSE;
    }
}

static char *
make_printable (InfCsv *self, const GString *cell)
{
  g_autofree char *text = g_utf8_make_valid (cell->str, (gssize)cell->len);

  g_strchomp (text);
  g_autofree char *line = inf_sanitize_line (text, -1, INF_CSV_MAX_CELL_BYTES);
  if (strlen (text) <= INF_CSV_MAX_CELL_BYTES)
    return g_steal_pointer (&line);
  self->lacks_text = TRUE;
  /* The mark also keeps the start of a long number from being read as a number. */
  return g_strconcat (line, g_str_has_suffix (line, "…") ? "" : "…", NULL);
}

static char **
read_row (InfCsv *self, Reader *reader)
{
  g_autoptr (GString) cell = g_string_new (NULL);
  GPtrArray *cells = g_ptr_array_new ();

  for (;;)
    {
      read_cell (reader, cell);
      if (cells->len < INF_CSV_MAX_COLUMNS)
        g_ptr_array_add (cells, make_printable (self, cell));
      else
        self->lacks_columns = TRUE;
      if (!is_at (reader, reader->separator))
        break;
      reader->at++;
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
      while (is_at_line_break (reader))
        reader->at++;
      if (reader->at == reader->end || self->rows->len == INF_CSV_MAX_ROWS)
        break;
      g_auto (GStrv) row = read_row (self, reader);
      /* The last cell may continue in the rest of the file. */
      if (!is_whole && reader->at == reader->end)
        break;
      self->n_columns = MAX (self->n_columns, g_strv_length (row));
      if (!self->header && self->rows->len == 0 && !has_number (row))
        self->header = g_steal_pointer (&row);
      else
        g_ptr_array_add (self->rows, g_steal_pointer (&row));
    }
  self->lacks_rows = !is_whole || reader->at < reader->end;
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
  const char *text = g_bytes_get_data (bytes, &size_bytes);
  gsize mark_bytes = strlen (BYTE_ORDER_MARK);

  if (size_bytes == 0)
    return NULL;
  Reader reader = { text, text + size_bytes, choose_separator (name, text, size_bytes) };
  if (!reader.separator)
    return NULL;
  if (size_bytes >= mark_bytes && memcmp (text, BYTE_ORDER_MARK, mark_bytes) == 0)
    reader.at += mark_bytes;

  g_autoptr (InfCsv) self = g_new0 (InfCsv, 1);
  self->rows = g_ptr_array_new_with_free_func ((GDestroyNotify)g_strfreev);
  read_rows (self, &reader, is_whole);
  if (self->rows->len == 0)
    return NULL;
  return g_steal_pointer (&self);
}

void
inf_csv_free (InfCsv *self)
{
  g_strfreev (self->header);
  g_ptr_array_unref (self->rows);
  g_free (self);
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

/* Returns the cell's number, which may be infinite, or else NaN. */
double
inf_csv_get_number (const InfCsv *self, guint row, guint column)
{
  double number = NAN;

  parse_number (inf_csv_get_cell (self, row, column), &number);
  return number;
}

/* Returns whether the column has a finite number, and at least as many numbers as other texts. Some
 * text is usual, such as "NA", or a header that each task has repeated. */
gboolean
inf_csv_is_numeric (const InfCsv *self, guint column)
{
  gboolean has_finite = FALSE;
  guint n_numbers = 0, n_texts = 0;

  for (guint row = 0; row < self->rows->len; row++)
    {
      const char *cell = inf_csv_get_cell (self, row, column);
      double number = NAN;
      gboolean is_number = parse_number (cell, &number);

      if (is_number)
        n_numbers++;
      else if (*cell)
        n_texts++;
      if (isfinite (number))
        has_finite = TRUE;
    }
  return has_finite && n_numbers >= n_texts;
}
