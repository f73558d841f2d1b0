#include "widgets/log/inf-log-lines.h"

#include "widgets/log/inf-log-sanitizer.h"

#include <string.h>

/* A new block starts at the first line break after this size, or mid-line at twice this size. */
#define BLOCK_BYTES ((gsize)256 * 1024)
#define TAB_COLUMNS 8

typedef struct
{
  GString *text;
  GArray *starts; /* guint32: the offset of each row */
  GArray *runs;   /* of InfLogRun: style changes; text starts unstyled */
  guint64 first_row;
  guint serial;
} Block;

/**
 * InfLogLines:
 *
 * Stores a large log with random access by row number. The text is held in blocks with an index of
 * row offsets. The oldest blocks are dropped when a limit is exceeded, and row numbers stay stable.
 */
struct _InfLogLines
{
  InfLogSanitizer sanitizer;
  GString *scratch;
  InfLogStyle style; /* style of the next text to be added */
  GPtrArray *blocks;
  guint64 first_block; /* number of the oldest stored block */
  guint64 n_dropped_bytes;
  gsize n_bytes;
  gsize max_bytes;
  guint max_rows;
  guint max_columns;
  gboolean is_row_open; /* the last row is not terminated yet */
};

static void
block_free (gpointer data)
{
  Block *block = data;

  g_string_free (block->text, TRUE);
  g_array_unref (block->starts);
  g_array_unref (block->runs);
  g_free (block);
}

/**
 * inf_log_lines_new:
 *
 * Creates an empty log. Both limits are approximate. The usual values are %INF_LOG_MAX_BYTES and
 * %INF_LOG_MAX_ROWS.
 */
InfLogLines *
inf_log_lines_new (gsize max_bytes, guint max_rows)
{
  InfLogLines *self = g_new0 (InfLogLines, 1);

  self->max_bytes = max_bytes;
  self->max_rows = max_rows;
  self->scratch = g_string_new (NULL);
  self->blocks = g_ptr_array_new_with_free_func (block_free);
  return self;
}

void
inf_log_lines_free (InfLogLines *self)
{
  if (!self)
    return;
  g_string_free (self->scratch, TRUE);
  g_ptr_array_unref (self->blocks);
  g_free (self);
}

static Block *
get_last_block (InfLogLines *self)
{
  return self->blocks->len ? self->blocks->pdata[self->blocks->len - 1] : NULL;
}

guint64
inf_log_lines_get_first_row (InfLogLines *self)
{
  return self->blocks->len ? ((Block *)self->blocks->pdata[0])->first_row : 0;
}

/* Returns the number of the last row plus one. */
guint64
inf_log_lines_get_end_row (InfLogLines *self)
{
  Block *last = get_last_block (self);

  return last ? last->first_row + last->starts->len : 0;
}

/* Returns the number of bytes dropped from the start of the log. */
guint64
inf_log_lines_get_dropped_bytes (InfLogLines *self)
{
  return self->n_dropped_bytes;
}

/* Returns the width in columns of the widest row so far, including dropped rows. */
guint
inf_log_lines_get_max_columns (InfLogLines *self)
{
  return self->max_columns;
}

static guint
count_columns (const char *text, gsize size_bytes)
{
  guint n_columns = 0;

  for (const char *at = text; at < text + size_bytes; at = g_utf8_next_char (at))
    {
      gunichar character = g_utf8_get_char (at);

      if (character == '\t')
        n_columns += TAB_COLUMNS - n_columns % TAB_COLUMNS;
      else if (character != '\n' && !g_unichar_iszerowidth (character))
        n_columns += g_unichar_iswide (character) ? 2 : 1;
    }
  return n_columns;
}

static void
update_max_columns (InfLogLines *self, Block *block)
{
  guint32 start = g_array_index (block->starts, guint32, block->starts->len - 1);
  gsize size_bytes = block->text->len - start;

  /* Skip rows that cannot be the widest. One byte takes at most eight columns (a tab). */
  if (size_bytes * TAB_COLUMNS <= self->max_columns)
    return;
  if (size_bytes > self->max_columns || memchr (block->text->str + start, '\t', size_bytes) != NULL)
    self->max_columns
        = MAX (self->max_columns, count_columns (block->text->str + start, size_bytes));
}

static void
drop_first_block (InfLogLines *self)
{
  Block *first = self->blocks->pdata[0];

  self->n_bytes -= first->text->len + first->runs->len * sizeof (InfLogRun);
  self->n_dropped_bytes += first->text->len;
  self->first_block++;
  g_ptr_array_remove_index (self->blocks, 0);
}

static Block *
add_block (InfLogLines *self)
{
  Block *block = g_new0 (Block, 1);

  block->first_row = inf_log_lines_get_end_row (self);
  block->text = g_string_new (NULL);
  block->starts = g_array_new (FALSE, FALSE, sizeof (guint32));
  block->runs = g_array_new (FALSE, FALSE, sizeof (InfLogRun));
  g_ptr_array_add (self->blocks, block);
  while (self->blocks->len > 1
         && (self->n_bytes > self->max_bytes
             || inf_log_lines_get_end_row (self) - inf_log_lines_get_first_row (self)
                    > self->max_rows))
    drop_first_block (self);
  return block;
}

/* Starts a new row, and returns the block that holds it. @is_line_start is %FALSE if the row
 * continues a long line. */
static Block *
begin_row (InfLogLines *self, gboolean is_line_start)
{
  Block *block = get_last_block (self);
  gsize limit_bytes = is_line_start ? BLOCK_BYTES : 2 * BLOCK_BYTES;
  guint32 start;

  if (!block || block->text->len >= limit_bytes)
    block = add_block (self);
  start = (guint32)block->text->len;
  g_array_append_val (block->starts, start);
  self->is_row_open = TRUE;
  return block;
}

/* Returns how many bytes of @text fit into @available without splitting a character. */
static gsize
fit (const char *text, gsize size_bytes, gsize available)
{
  if (size_bytes <= available)
    return size_bytes;
  while (available > 0 && ((guchar)text[available] & 0xC0) == 0x80)
    available--;
  return available;
}

static void
record_style (InfLogLines *self, Block *block)
{
  InfLogRun run = { (guint32)block->text->len, self->style }, last = { 0 };

  if (block->runs->len > 0)
    last = g_array_index (block->runs, InfLogRun, block->runs->len - 1);
  if (memcmp (&last.style, &run.style, sizeof run.style) == 0)
    return;
  g_array_append_val (block->runs, run);
  self->n_bytes += sizeof run;
}

/* Returns the number of style changes (runs) in @block before the byte @offset. */
static guint
count_runs_before (const Block *block, gsize offset)
{
  guint low = 0;
  guint high = block->runs->len;

  while (low < high)
    {
      guint middle = low + (high - low) / 2;

      if (g_array_index (block->runs, InfLogRun, middle).start < offset)
        low = middle + 1;
      else
        high = middle;
    }
  return low;
}

/* Appends @text to the current line, starting new rows if the line gets too long. @text must not
 * contain line breaks. */
static void
add_text (InfLogLines *self, const char *text, gsize size_bytes)
{
  Block *block = get_last_block (self);

  while (size_bytes > 0)
    {
      gsize start;
      gsize n_fit;

      if (!self->is_row_open)
        block = begin_row (self, TRUE);
      start = g_array_index (block->starts, guint32, block->starts->len - 1);
      n_fit = fit (text, size_bytes, INF_LOG_ROW_MAX_BYTES - (block->text->len - start));
      if (n_fit == 0)
        {
          block = begin_row (self, FALSE);
          continue;
        }
      record_style (self, block);
      g_string_append_len (block->text, text, (gssize)n_fit);
      block->serial++;
      self->n_bytes += n_fit;
      update_max_columns (self, block);
      text += n_fit;
      size_bytes -= n_fit;
    }
}

static void
end_line (InfLogLines *self)
{
  Block *block = self->is_row_open ? get_last_block (self) : begin_row (self, TRUE);

  g_string_append_c (block->text, '\n');
  block->serial++;
  self->n_bytes++;
  self->is_row_open = FALSE;
}

/* Handles a carriage return, as used by progress bars. Only the last row of the line is erased. */
static void
erase_last_row (InfLogLines *self)
{
  Block *block = get_last_block (self);
  guint32 start;

  if (!self->is_row_open)
    return;
  start = g_array_index (block->starts, guint32, block->starts->len - 1);
  guint n_runs = count_runs_before (block, start);
  self->n_bytes -= block->text->len - start + (block->runs->len - n_runs) * sizeof (InfLogRun);
  g_array_set_size (block->runs, n_runs);
  g_string_truncate (block->text, start);
  block->serial++;
}

/* Adds a range of the sanitized text that has a single style. */
static void
add_sanitized (InfLogLines *self, gsize start, gsize end)
{
  char *text = self->scratch->str;
  char behind = text[end];

  text[end] = '\0';
  for (const char *at = text + start; *at; at += *at != '\0')
    {
      gsize n_text = strcspn (at, "\r\n");

      add_text (self, at, n_text);
      at += n_text;
      if (*at == '\n')
        end_line (self);
      else if (*at == '\r')
        erase_last_row (self);
    }
  text[end] = behind;
}

/**
 * inf_log_lines_append:
 *
 * Appends untrusted program output. Invalidates the pointers from inf_log_lines_peek_row() and
 * inf_log_lines_peek_block().
 */
void
inf_log_lines_append (InfLogLines *self, const guint8 *data, gsize size_bytes)
{
  g_autoptr (GArray) runs = g_array_new (FALSE, FALSE, sizeof (InfLogRun));
  gsize start = 0;

  g_string_truncate (self->scratch, 0);
  inf_log_sanitizer_feed (&self->sanitizer, data, size_bytes, self->scratch, runs);
  for (guint i = 0; i < runs->len; i++)
    {
      const InfLogRun *run = &g_array_index (runs, InfLogRun, i);

      add_sanitized (self, start, run->start);
      start = run->start;
      self->style = run->style;
    }
  add_sanitized (self, start, self->scratch->len);
}

/* Removes all text and restarts row numbers at 0. */
void
inf_log_lines_clear (InfLogLines *self)
{
  self->sanitizer = (InfLogSanitizer){ 0 };
  self->style = (InfLogStyle){ 0 };
  /* Block numbers are never reused, so cached data cannot be mistaken for a new block. */
  self->first_block += self->blocks->len;
  g_ptr_array_set_size (self->blocks, 0);
  self->n_dropped_bytes = 0;
  self->n_bytes = 0;
  self->max_columns = 0;
  self->is_row_open = FALSE;
}

guint64
inf_log_lines_get_first_block (InfLogLines *self)
{
  return self->first_block;
}

guint64
inf_log_lines_get_end_block (InfLogLines *self)
{
  return self->first_block + self->blocks->len;
}

static Block *
get_block (InfLogLines *self, guint64 index)
{
  g_assert (index >= self->first_block && index - self->first_block < self->blocks->len);
  return self->blocks->pdata[index - self->first_block];
}

/**
 * inf_log_lines_peek_block:
 * @index: the number of a stored block
 * @ret_block: (out): the block; its text is borrowed and NUL-terminated
 */
void
inf_log_lines_peek_block (InfLogLines *self, guint64 index, InfLogBlock *ret_block)
{
  Block *block = get_block (self, index);

  *ret_block = (InfLogBlock){ block->text->str, block->text->len, block->first_row, block->serial };
}

/* Returns the number of the block that contains @row, which must be stored. */
guint64
inf_log_lines_find_block (InfLogLines *self, guint64 row)
{
  guint low = 0;
  guint high = self->blocks->len;

  while (high - low > 1)
    {
      guint middle = low + (high - low) / 2;
      Block *block = self->blocks->pdata[middle];

      if (block->first_row <= row)
        low = middle;
      else
        high = middle;
    }
  return self->first_block + low;
}

/**
 * inf_log_lines_find_row:
 * @block: the number of a stored block
 * @offset: a byte offset in its text
 * @ret_start: (out): the offset at which the row starts
 *
 * Returns: the number of the row that contains @offset
 */
guint64
inf_log_lines_find_row (InfLogLines *self, guint64 block, gsize offset, gsize *ret_start)
{
  Block *found = get_block (self, block);
  guint low = 0;
  guint high = found->starts->len;

  while (high - low > 1)
    {
      guint middle = low + (high - low) / 2;

      if (g_array_index (found->starts, guint32, middle) <= offset)
        low = middle;
      else
        high = middle;
    }
  *ret_start = g_array_index (found->starts, guint32, low);
  return found->first_row + low;
}

/* Returns the text of @row, including the `\n` if it is the last row of a line. */
static const char *
peek_whole_row (InfLogLines *self, guint64 row, gsize *ret_size_bytes)
{
  Block *block = get_block (self, inf_log_lines_find_block (self, row));
  guint index = (guint)(row - block->first_row);
  guint32 start = g_array_index (block->starts, guint32, index);
  gsize end = index + 1 < block->starts->len ? g_array_index (block->starts, guint32, index + 1)
                                             : block->text->len;

  *ret_size_bytes = end - start;
  return block->text->str + start;
}

/**
 * inf_log_lines_peek_row:
 * @row: the number of a stored row
 * @ret_size_bytes: (out): the length of the text
 *
 * Returns: (transfer none) (array length=ret_size_bytes): valid UTF-8, with no newline and no
 *   terminating NUL
 */
const char *
inf_log_lines_peek_row (InfLogLines *self, guint64 row, gsize *ret_size_bytes)
{
  const char *text = peek_whole_row (self, row, ret_size_bytes);

  if (*ret_size_bytes && text[*ret_size_bytes - 1] == '\n')
    (*ret_size_bytes)--;
  return text;
}

/**
 * inf_log_lines_dup_attributes:
 *
 * Returns (transfer full) the terminal colors and effects of @row, which must be stored.
 */
PangoAttrList *
inf_log_lines_dup_attributes (InfLogLines *self, guint64 row)
{
  PangoAttrList *attributes = pango_attr_list_new ();
  Block *block = get_block (self, inf_log_lines_find_block (self, row));
  gsize size_bytes;
  guint start = (guint)(inf_log_lines_peek_row (self, row, &size_bytes) - block->text->str);
  guint end = start + (guint)size_bytes;

  for (guint i = count_runs_before (block, end); i > 0 && end > start; i--)
    {
      const InfLogRun *run = &g_array_index (block->runs, InfLogRun, i - 1);

      inf_log_style_add_attributes (&run->style, MAX (run->start, start) - start, end - start,
                                    attributes);
      end = run->start;
    }
  return attributes;
}

/**
 * inf_log_lines_dup_rows:
 *
 * Returns (transfer full) the text of the stored rows from @first up to but excluding @end. Split
 * lines are rejoined.
 */
char *
inf_log_lines_dup_rows (InfLogLines *self, guint64 first, guint64 end)
{
  g_autoptr (GString) text = g_string_new (NULL);

  first = MAX (first, inf_log_lines_get_first_row (self));
  end = MIN (end, inf_log_lines_get_end_row (self));
  for (guint64 row = first; row < end; row++)
    {
      gsize size_bytes;
      const char *at = peek_whole_row (self, row, &size_bytes);

      g_string_append_len (text, at, (gssize)size_bytes);
    }
  return g_string_free (g_steal_pointer (&text), FALSE);
}
