#include "widgets/preview/inf-row-index.h"

#include <string.h>

/* Maps rows of text to byte offsets without holding the file in memory.
 *
 * A line of n bytes has ceil (n / columns) rows, and an empty line has one. Columns count bytes,
 * and inf_row_index_cut() moves a boundary inside a character to that character's end. Row
 * positions therefore follow from line offsets. Only some line offsets are stored, as marks:
 *
 *   rows   0        64       128 ────────────────── 90,128     90,192
 *          ▲ mark            ▲ mark: a long line    ▲ mark     ▲ mark
 *
 * Marks are normally at least 64 rows apart, and a line of more than 64 rows gets its own mark.
 * Any row is at most 127 rows from a mark, or lies in a long line where its offset can be
 * computed.
 *
 * An "unbroken" file is treated as a single line, so its rows are known without reading it. */

#define ROWS_PER_MARK 64

typedef struct
{
  guint64 offset;
  guint row;
  gboolean is_long;
} Mark;

struct _InfRowIndex
{
  guint columns;
  gboolean is_unbroken;
  gboolean is_full;
  GArray *marks;
  guint64 n_fed;      /* bytes indexed so far */
  guint64 line_begin; /* offset of the current, unterminated line */
  guint line_row;     /* the first display row of that unterminated line */
};

/**
 * inf_row_index_new:
 *
 * Creates an empty index with @columns bytes per row (at least 8). Fill it with
 * inf_row_index_feed().
 */
InfRowIndex *
inf_row_index_new (guint columns)
{
  InfRowIndex *index = g_new0 (InfRowIndex, 1);
  Mark first = { 0 };

  index->columns = MAX (columns, 8);
  index->marks = g_array_new (FALSE, FALSE, sizeof (Mark));
  g_array_append_val (index->marks, first);
  return index;
}

/**
 * inf_row_index_new_unbroken:
 *
 * Creates the index of a file that is treated as one line regardless of its contents. @columns is
 * at least 8.
 */
InfRowIndex *
inf_row_index_new_unbroken (guint columns, guint64 size_bytes)
{
  InfRowIndex *index = inf_row_index_new (columns);

  index->is_unbroken = TRUE;
  index->n_fed = size_bytes;
  index->is_full = inf_row_index_get_n_rows (index) == INF_ROW_INDEX_MAX_ROWS;
  return index;
}

void
inf_row_index_free (InfRowIndex *index)
{
  if (!index)
    return;
  g_array_unref (index->marks);
  g_free (index);
}

static guint64
count_rows (const InfRowIndex *index, guint64 line_bytes)
{
  return line_bytes ? (line_bytes - 1) / index->columns + 1 : 1;
}

/* Returns the number of rows indexed so far, at most %INF_ROW_INDEX_MAX_ROWS. */
guint
inf_row_index_get_n_rows (const InfRowIndex *index)
{
  guint64 n_rows = index->line_row;

  /* A trailing newline does not start a row. */
  if (index->n_fed > index->line_begin)
    n_rows += count_rows (index, index->n_fed - index->line_begin);
  return (guint)MIN (n_rows, INF_ROW_INDEX_MAX_ROWS);
}

/* Returns whether the row limit has been reached. */
gboolean
inf_row_index_is_full (const InfRowIndex *index)
{
  return index->is_full;
}

/* Returns the number of bytes to read from the offset of an #InfRowLocation, so that
 * inf_row_index_cut() can extract the row. */
gsize
inf_row_index_get_read_size (const InfRowIndex *index)
{
  /* Allow for one newline per row and a partial character at each end. */
  return (2 * ROWS_PER_MARK + 1) * (gsize)(index->columns + 1) + 8;
}

static void
end_line (InfRowIndex *index, guint64 newline)
{
  guint64 n_rows = count_rows (index, newline - index->line_begin);
  Mark *last = &g_array_index (index->marks, Mark, index->marks->len - 1);
  Mark mark = { index->line_begin, index->line_row, n_rows > ROWS_PER_MARK };

  if (mark.is_long && last->row == mark.row)
    last->is_long = TRUE;
  else if (mark.is_long || mark.row - last->row >= ROWS_PER_MARK || last->is_long)
    g_array_append_val (index->marks, mark);
  index->line_begin = newline + 1;
  if (index->line_row + n_rows > INF_ROW_INDEX_MAX_ROWS)
    {
      index->is_full = TRUE;
      n_rows = INF_ROW_INDEX_MAX_ROWS - index->line_row;
    }
  index->line_row += (guint)n_rows;
}

/**
 * inf_row_index_feed:
 *
 * Indexes the next chunk of the file. Do not call this on an index from
 * inf_row_index_new_unbroken(). Returns %FALSE once the row limit is reached.
 */
gboolean
inf_row_index_feed (InfRowIndex *index, const guint8 *bytes, gsize n_bytes)
{
  const guint8 *at = bytes;
  const guint8 *end = bytes + n_bytes;
  const guint8 *newline;

  g_return_val_if_fail (!index->is_unbroken, FALSE);

  if (index->is_full)
    return FALSE;
  while (!index->is_full && at < end && (newline = memchr (at, '\n', (gsize)(end - at))))
    {
      end_line (index, index->n_fed + (guint64)(newline - bytes));
      at = newline + 1;
    }
  if (index->is_full)
    {
      /* Data beyond the row limit is ignored. */
      index->n_fed = index->line_begin;
      return FALSE;
    }
  index->n_fed += n_bytes;
  index->is_full = inf_row_index_get_n_rows (index) == INF_ROW_INDEX_MAX_ROWS;
  return !index->is_full;
}

static const Mark *
find_mark (const InfRowIndex *index, guint row)
{
  guint low = 0;
  guint high = index->marks->len;

  while (high - low > 1)
    {
      guint middle = low + (high - low) / 2;
      if (g_array_index (index->marks, Mark, middle).row <= row)
        low = middle;
      else
        high = middle;
    }
  return &g_array_index (index->marks, Mark, low);
}

static InfRowLocation
locate_in_line (const InfRowIndex *index, guint64 line_begin, guint row)
{
  return (InfRowLocation){ line_begin + (guint64)row * index->columns, 0, row > 0 };
}

/**
 * inf_row_index_locate:
 *
 * Gets the location of the zero-based @row. Returns %FALSE if it does not exist.
 */
gboolean
inf_row_index_locate (const InfRowIndex *index, guint row, InfRowLocation *ret_location)
{
  const Mark *mark;

  if (row >= inf_row_index_get_n_rows (index))
    return FALSE;
  mark = find_mark (index, row);
  /* The unterminated last line may be long, and its offset is not in index->marks yet. */
  if (row >= index->line_row)
    *ret_location = locate_in_line (index, index->line_begin, row - index->line_row);
  else if (mark->is_long)
    *ret_location = locate_in_line (index, mark->offset, row - mark->row);
  else
    *ret_location = (InfRowLocation){ mark->offset, row - mark->row, FALSE };
  return TRUE;
}

static gsize
find_line_end (const InfRowIndex *index, const guint8 *bytes, gsize begin, gsize n_bytes)
{
  const guint8 *newline = index->is_unbroken ? NULL : memchr (bytes + begin, '\n', n_bytes - begin);

  return newline ? (gsize)(newline - bytes) : n_bytes;
}

/* Advances @at past the continuation bytes of a UTF-8 character, by three bytes at most. */
static gsize
skip_character_rest (const guint8 *bytes, gsize at, gsize limit)
{
  gsize rest = at;

  while (rest < limit && rest - at < 3 && (bytes[rest] & 0xc0) == 0x80)
    rest++;
  return rest;
}

/**
 * inf_row_index_cut:
 * @bytes: (array length=n_bytes): the contents of the file at the row's location
 * @n_bytes: inf_row_index_get_read_size(), or less at the end of the file
 * @ret_begin: (out): the start of the row in @bytes
 * @ret_end: (out): the end of the row, excluding any newline
 *
 * Returns: %FALSE if the row no longer exists because the file has changed
 */
gboolean
inf_row_index_cut (const InfRowIndex *index, const InfRowLocation *location, const guint8 *bytes,
                   gsize n_bytes, gsize *ret_begin, gsize *ret_end)
{
  gsize line = 0;
  gsize line_end = find_line_end (index, bytes, 0, n_bytes);
  guint row = location->n_rows_before;
  gsize begin;
  gsize end;

  while (row >= count_rows (index, line_end - line))
    {
      row -= (guint)count_rows (index, line_end - line);
      if (line_end >= n_bytes)
        return FALSE;
      line = line_end + 1;
      line_end = find_line_end (index, bytes, line, n_bytes);
    }
  begin = line + (gsize)row * index->columns;
  if (begin >= n_bytes && location->n_rows_before)
    return FALSE;
  end = MIN (begin + index->columns, line_end);
  *ret_begin = row || location->is_in_line ? skip_character_rest (bytes, begin, end) : begin;
  *ret_end = MAX (*ret_begin, skip_character_rest (bytes, end, line_end));
  return TRUE;
}
