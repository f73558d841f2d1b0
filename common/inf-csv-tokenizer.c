#include "common/inf-csv-tokenizer.h"

/* Reads the cells of RFC 4180, but also accepts any line ending, spaces around cells, and quotes
 * within unquoted cells. The text is untrusted. */

static bool
is_at (const InfCsvTokenizer *self, char c)
{
  return self->at < self->end && *self->at == c;
}

static bool
is_at_line_break (const InfCsvTokenizer *self)
{
  return is_at (self, '\n') || is_at (self, '\r');
}

/* Appends the text up to the next separator or line break, without the spaces at its end. */
static void
read_bare_text (InfCsvTokenizer *self, GString *cell)
{
  const char *start = self->at;

  while (self->at < self->end && !is_at (self, self->separator) && !is_at_line_break (self))
    self->at++;
  const char *end = self->at;
  while (end > start && end[-1] == ' ')
    end--;
  g_string_append_len (cell, start, end - start);
}

/* Reads from after an opening quote. Returns whether there is a closing one. */
static bool
read_quoted_text (InfCsvTokenizer *self, GString *cell)
{
  while (self->at < self->end)
    {
      char c = *self->at;

      self->at++;
      if (c == '"' && !is_at (self, '"'))
        return true;
      if (c == '"')
        self->at++;
      g_string_append_c (cell, c);
    }
  return false;
}

/* Replaces @cell with the text up to the next separator or line break that is outside of quotes.
 * Spaces around it are dropped, unless they are within the quotes. */
InfCsvCellForm
inf_csv_tokenizer_read_cell (InfCsvTokenizer *self, GString *cell)
{
  g_string_truncate (cell, 0);
  while (is_at (self, ' '))
    self->at++;
  if (!is_at (self, '"'))
    {
      read_bare_text (self, cell);
      return INF_CSV_CELL_BARE;
    }
  self->at++;
  if (!read_quoted_text (self, cell))
    return INF_CSV_CELL_UNCLOSED;
  gsize quoted_bytes = cell->len;
  read_bare_text (self, cell);
  return cell->len == quoted_bytes ? INF_CSV_CELL_QUOTED : INF_CSV_CELL_TEXT_AFTER_QUOTES;
}

/* Call this after a cell. Returns whether its row has another one. */
bool
inf_csv_tokenizer_skip_separator (InfCsvTokenizer *self)
{
  if (!is_at (self, self->separator))
    return false;
  self->at++;
  return true;
}

/* Skips line breaks. Returns whether a row follows. */
bool
inf_csv_tokenizer_find_row (InfCsvTokenizer *self)
{
  while (is_at_line_break (self))
    self->at++;
  return self->at < self->end;
}
