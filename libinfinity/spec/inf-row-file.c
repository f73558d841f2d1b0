#include "libinfinity/spec/inf-row-file.h"

#include "common/inf-csv-tokenizer.h"
#include "common/inf-error.h"
#include "common/inf-parameter-text.h"
#include "common/inf-sanitize.h"
#include "libinfinity/spec/inf-array-parameters.h"

#include <string.h>

/* Reads the table of --each-row. The command says which columns it needs, so the header and the
 * separator need no guess: they are the first row and the separator that give most of those names.
 * Rows above the header are a title. The other columns are not kept, and never reach a host. */

#define MAX_TITLE_ROWS 50
#define MAX_COLUMNS 16384 /* as in Excel */
#define MAX_NAME_BYTES 200
#define MAX_SHOWN_BYTES 80
#define MAX_SHOWN_NAMES 3

typedef struct
{
  char *text;
  InfCsvCellForm form;
} Cell;

typedef struct
{
  const char *name; /* of the file */
  const char *text;
  GHashTable *wanted; /* the NAME of each {NAME} in the command */
  InfCsvTokenizer tokenizer;
  GString *buffer;
  const char *row_start;
  GArray *row;    /* of Cell */
  GArray *header; /* likewise */
  GArray *used;   /* the index of each column that the command names */
  /* For each of those, whether it has anything but numbers below the first task's row. */
  bool has_text[INF_PARAMETER_TEXT_MAX_PARAMETERS];
} Reader;

static void
clear_cell (gpointer data)
{
  Cell *cell = data;

  g_free (cell->text);
}

static GArray *
new_row (void)
{
  GArray *row = g_array_new (FALSE, FALSE, sizeof (Cell));

  g_array_set_clear_func (row, clear_cell);
  return row;
}

static void
reader_clear (Reader *self)
{
  g_hash_table_unref (self->wanted);
  g_string_free (self->buffer, TRUE);
  g_array_unref (self->row);
  g_array_unref (self->header);
  g_array_unref (self->used);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Reader, reader_clear)

static const char *
get_text (const GArray *row, guint column)
{
  return g_array_index (row, Cell, column).text;
}

/* Returns: the number of cells up to the last one that is not empty */
static guint
measure_row (const GArray *row)
{
  guint n_cells = row->len;

  while (n_cells > 0 && !*get_text (row, n_cells - 1))
    n_cells--;
  return n_cells;
}

/* Reads the next row that is not empty, but at most one cell more than the limit. Returns whether
 * there is one. */
static bool
read_row (Reader *self)
{
  while (inf_csv_tokenizer_find_row (&self->tokenizer))
    {
      self->row_start = self->tokenizer.at;
      g_array_set_size (self->row, 0);
      do
        {
          Cell cell = { .form = inf_csv_tokenizer_read_cell (&self->tokenizer, self->buffer) };

          cell.text = g_strdup (self->buffer->str);
          g_array_append_val (self->row, cell);
        }
      while (self->row->len <= MAX_COLUMNS && inf_csv_tokenizer_skip_separator (&self->tokenizer));
      if (measure_row (self->row) > 0)
        return true;
    }
  return false;
}

static void
seek (Reader *self, const char *at, char separator)
{
  self->tokenizer.at = at;
  self->tokenizer.separator = separator;
}

/* Sets an error about the current row. Returns %FALSE. */
static G_GNUC_PRINTF (3, 4) gboolean
    refuse_row (const Reader *self, GError **error, const char *format, ...)
{
  guint line_number = 1;
  va_list arguments;

  va_start (arguments, format);
  g_autofree char *problem = g_strdup_vprintf (format, arguments);
  va_end (arguments);
  for (const char *at = self->text; at < self->row_start; at++)
    if (*at == '\n')
      line_number++;
  return inf_error_set (error, INF_ERROR_INVALID, "%s:%u: %s", self->name, line_number, problem);
}

static char *
shorten (const char *text)
{
  return inf_sanitize_line (text, -1, MAX_SHOWN_BYTES);
}

static guint
count_wanted (const Reader *self, const GArray *row)
{
  g_autoptr (GHashTable) found = g_hash_table_new (g_str_hash, g_str_equal);

  for (guint i = 0; i < row->len; i++)
    if (g_hash_table_contains (self->wanted, get_text (row, i)))
      g_hash_table_add (found, (gpointer)get_text (row, i));
  return g_hash_table_size (found);
}

/* Explains a table without a header, by the first of its widest rows. */
static gboolean
refuse_header (Reader *self, const char *separators, GError **error)
{
  g_autoptr (GString) names = g_string_new (NULL);
  guint widest = 0;

  if (!self->text[strspn (self->text, ",;\t\n \"")])
    return inf_error_set (error, INF_ERROR_INVALID, "'%s' is empty", self->name);
  for (const char *separator = separators; *separator; separator++)
    {
      seek (self, self->text, *separator);
      for (guint i = 0; i <= MAX_TITLE_ROWS && read_row (self); i++)
        {
          guint n_cells = measure_row (self->row);

          if (n_cells <= widest)
            continue;
          widest = n_cells;
          g_string_truncate (names, 0);
          for (guint column = 0; column < MIN (n_cells, MAX_SHOWN_NAMES); column++)
            {
              g_autofree char *name = shorten (get_text (self->row, column));

              g_string_append_printf (names, "%s{%s}", column > 0 ? ", " : "", name);
            }
        }
    }
  return inf_error_set (error, INF_ERROR_INVALID,
                        "the command names no column of '%s'; use its header's names, such as %s, "
                        "or add a header with commas, semicolons or tabs",
                        self->name, names->str);
}

/* Makes the header the current row. */
static gboolean
find_header (Reader *self, GError **error)
{
  g_autofree char *lower_name = g_ascii_strdown (self->name, -1);
  /* The first wins if the header has only one column. */
  const char *separators = g_str_has_suffix (lower_name, ".tsv") ? "\t,;" : ",;\t";
  InfCsvTokenizer best = { 0 };
  guint most_wanted = 0;

  for (const char *separator = separators; *separator; separator++)
    {
      seek (self, self->text, *separator);
      for (guint i = 0; i <= MAX_TITLE_ROWS && read_row (self); i++)
        {
          guint n_wanted = count_wanted (self, self->row);

          if (n_wanted <= most_wanted)
            continue;
          most_wanted = n_wanted;
          best = (InfCsvTokenizer){ .at = self->row_start, .separator = *separator };
        }
    }
  if (most_wanted == 0)
    return refuse_header (self, separators, error);
  seek (self, best.at, best.separator);
  return read_row (self);
}

/* A mistake in any cell's quotes can shift the others, or hide rows. */
static gboolean
check_syntax (const Reader *self, GError **error)
{
  if (self->row->len > MAX_COLUMNS)
    return refuse_row (self, error, "the row has more than %d cells", MAX_COLUMNS);
  for (guint i = 0; i < self->row->len; i++)
    {
      InfCsvCellForm form = g_array_index (self->row, Cell, i).form;

      if (form == INF_CSV_CELL_UNCLOSED)
        return refuse_row (self, error, "cell %u opens a quote that is never closed", i + 1);
      if (form == INF_CSV_CELL_TEXT_AFTER_QUOTES)
        return refuse_row (self, error,
                           "cell %u goes on after its closing quote; put the whole cell in quotes, "
                           "and write \"\" for a quote in it",
                           i + 1);
    }
  return TRUE;
}

/* A misspelled {NAME} would stay as it is, so that all tasks might write the same file. */
static gboolean
check_spelling (const Reader *self, const char *column, GError **error)
{
  GHashTableIter iter;
  gpointer wanted;

  g_hash_table_iter_init (&iter, self->wanted);
  while (g_hash_table_iter_next (&iter, &wanted, NULL))
    {
      bool is_column = false;

      if (!inf_parameter_name_is_similar (wanted, column))
        continue;
      for (guint i = 0; i < self->row->len && !is_column; i++)
        is_column = g_str_equal (wanted, get_text (self->row, i));
      if (is_column)
        continue;
      g_autofree char *written = shorten (wanted);
      g_autofree char *meant = shorten (column);
      return refuse_row (self, error, "no column is called '%s'; write {%s}, or rename that column",
                         written, meant);
    }
  return TRUE;
}

static gboolean
use_column (Reader *self, guint column, GError **error)
{
  const char *name = get_text (self->row, column);

  for (guint i = 0; i < self->used->len; i++)
    if (g_str_equal (name, get_text (self->row, g_array_index (self->used, guint, i))))
      {
        g_autofree char *shown = shorten (name);

        return refuse_row (self, error, "two columns are called '%s'; rename one", shown);
      }
  if (self->used->len == INF_PARAMETER_TEXT_MAX_PARAMETERS)
    return refuse_row (self, error, "the command can name at most %d columns",
                       INF_PARAMETER_TEXT_MAX_PARAMETERS);
  g_array_append_val (self->used, column);
  return TRUE;
}

static gboolean
read_header (Reader *self, GError **error)
{
  if (!find_header (self, error) || !check_syntax (self, error))
    return FALSE;
  for (guint i = 0; i < self->row->len; i++)
    {
      const char *name = get_text (self->row, i);
      bool is_used = g_hash_table_contains (self->wanted, name);

      if (is_used && !use_column (self, i, error))
        return FALSE;
      if (!is_used && !check_spelling (self, name, error))
        return FALSE;
    }
  g_array_unref (self->header);
  self->header = self->row;
  self->row = new_row ();
  return TRUE;
}

static bool
repeats_header (const Reader *self)
{
  for (guint i = 0; i < measure_row (self->header); i++)
    if (!g_str_equal (get_text (self->row, i), get_text (self->header, i)))
      return false;
  return true;
}

static gboolean
check_shape (const Reader *self, GError **error)
{
  guint n_names = measure_row (self->header);

  if (measure_row (self->row) > self->header->len)
    return refuse_row (self, error,
                       "the row has %u cells, but the header has %u; put quotes around a cell "
                       "that contains the separator",
                       measure_row (self->row), self->header->len);
  if (self->row->len < n_names)
    return refuse_row (self, error,
                       "the row has only %u of the header's %u cells; complete or remove it",
                       self->row->len, n_names);
  if (repeats_header (self))
    return refuse_row (self, error, "the row repeats the header; remove it");
  return TRUE;
}

/* Returns whether @text is a number such as "-0,5", "1.234,5" or "1,5E-03". */
static bool
has_decimal_comma (const char *text)
{
  const char *digits = *text == '-' ? text + 1 : text;
  const char *comma = digits + strspn (digits, G_CSET_DIGITS ".");

  if (!g_ascii_isdigit (*digits) || *comma != ',' || !g_ascii_isdigit (comma[1]))
    return false;
  return strspn (comma + 1, G_CSET_DIGITS "eE+-") == strlen (comma + 1);
}

/* Returns: (transfer full) (nullable): the value of the current row's task */
static char *
join_row (const Reader *self, GError **error)
{
  InfParameters parameters = { .n_items = self->used->len };

  for (guint i = 0; i < self->used->len; i++)
    {
      guint column = g_array_index (self->used, guint, i);
      const Cell *cell = &g_array_index (self->row, Cell, column);

      /* atof() would read 0,5 as 0, without an error. */
      if (cell->form == INF_CSV_CELL_BARE && has_decimal_comma (cell->text))
        {
          g_autofree char *shown = shorten (cell->text);

          refuse_row (self, error,
                      "'%s' has a decimal comma, which most programs misread; save the file with "
                      "decimal points, or put quotes around the cell to pass it as it is",
                      shown);
          return NULL;
        }
      parameters.items[i] = (InfParameter){ get_text (self->header, column), cell->text };
    }
  g_autofree char *value = inf_parameter_text_join (&parameters);
  if (strlen (value) <= INF_ARRAY_MAX_VALUE_BYTES)
    return g_steal_pointer (&value);
  refuse_row (self, error, "the row's cells and their names are longer than %d bytes",
              INF_ARRAY_MAX_VALUE_BYTES);
  return NULL;
}

static bool
is_number (const char *text)
{
  char *end;

  g_ascii_strtod (text, &end);
  return end > text && !*end;
}

static const Cell *
get_used_cell (const Reader *self, guint index)
{
  return &g_array_index (self->row, Cell, g_array_index (self->used, guint, index));
}

/* Returns whether the current row, the first, has words above numbers and nothing above texts. */
static bool
looks_like_units (const Reader *self)
{
  bool has_unit = false;

  for (guint i = 0; i < self->used->len; i++)
    {
      const Cell *cell = get_used_cell (self, i);
      bool is_blank = !*cell->text || g_str_equal (cell->text, "-") || strchr ("([", *cell->text);

      if (is_number (cell->text) || (self->has_text[i] && !is_blank))
        return false;
      if (!self->has_text[i] && *cell->text && cell->form == INF_CSV_CELL_BARE)
        has_unit = true;
    }
  return has_unit;
}

/* Returns whether the current row, the last, starts with a spreadsheet's label for a sum. */
static bool
looks_like_total (const Reader *self)
{
  static const char *const labels[]
      = { "Total", "TOTAL", "Totals", "Grand Total", "Sum", "SUM", "Summe", "Gesamt", NULL };
  const Cell *cell = &g_array_index (self->row, Cell, 0);

  while (!*cell->text)
    cell++;
  g_autofree char *label = g_strndup (cell->text, strcspn (cell->text, ":"));
  return cell->form == INF_CSV_CELL_BARE && g_strv_contains (labels, label);
}

/* Refuses a first or last row that may be no task, and would be paid for as one. */
static gboolean
check_edges (Reader *self, const char *first_start, const char *last_start, GError **error)
{
  const char *kind = NULL;

  seek (self, last_start, self->tokenizer.separator);
  read_row (self);
  if (looks_like_total (self))
    kind = "a total";
  else
    {
      seek (self, first_start, self->tokenizer.separator);
      read_row (self);
      if (looks_like_units (self))
        kind = "a row of units";
    }
  if (!kind)
    return TRUE;
  return refuse_row (self, error,
                     "this looks like %s; remove it, or put quotes around its words to run it as "
                     "a task",
                     kind);
}

static gboolean
read_tasks (Reader *self, GPtrArray *values, GError **error)
{
  const char *first_start = NULL;
  const char *last_start = NULL;
  gsize total_bytes = 0;

  while (read_row (self))
    {
      if (!check_syntax (self, error) || !check_shape (self, error))
        return FALSE;
      char *value = join_row (self, error);
      if (!value)
        return FALSE;
      g_ptr_array_add (values, value);
      for (guint i = 0; first_start && i < self->used->len; i++)
        if (!is_number (get_used_cell (self, i)->text))
          self->has_text[i] = true;
      first_start = first_start ?: self->row_start;
      last_start = self->row_start;
      total_bytes += strlen (value) + 1;
      if (values->len > INF_JOB_SPEC_MAX_ROWS || total_bytes > INF_JOB_SPEC_MAX_ROWS_BYTES)
        return refuse_row (self, error,
                           "a table can have at most %d rows, and %d MiB in the columns that the "
                           "command names; split the file before this row",
                           INF_JOB_SPEC_MAX_ROWS, INF_JOB_SPEC_MAX_ROWS_BYTES >> 20);
    }
  if (values->len == 0)
    return inf_error_set (error, INF_ERROR_INVALID, "'%s' has no rows below its header",
                          self->name);
  return values->len == 1 || check_edges (self, first_start, last_start, error);
}

static GHashTable *
list_wanted (const char *const *words)
{
  GHashTable *names = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);

  for (const char *const *word = words; *word; word++)
    {
      const char *at = *word;
      gsize length;

      while ((at = inf_parameter_find_braces (*word, at, &length)))
        {
          if (length <= MAX_NAME_BYTES)
            g_hash_table_add (names, g_strndup (at + 1, length));
          at++;
        }
    }
  return names;
}

/**
 * inf_row_file_parse:
 * @name: of the file, for errors
 * @text: untrusted, from inf_text_file_decode()
 * @words: the arguments of the command
 * @error: #INF_ERROR_INVALID
 *
 * Returns: (transfer full) (nullable) (element-type utf8): the value of each row's task, as from
 *   inf_parameter_text_join(); at least one
 */
GPtrArray *
inf_row_file_parse (const char *name, const char *text, const char *const *words, GError **error)
{
  g_autoptr (GPtrArray) values = g_ptr_array_new_with_free_func (g_free);
  g_auto (Reader) reader = {
    .name = name,
    .text = text,
    .wanted = list_wanted (words),
    .tokenizer.end = text + strlen (text),
    .buffer = g_string_new (NULL),
    .row = new_row (),
    .header = new_row (),
    .used = g_array_new (FALSE, FALSE, sizeof (guint)),
  };

  if (!read_header (&reader, error) || !read_tasks (&reader, values, error))
    return NULL;
  return g_steal_pointer (&values);
}
