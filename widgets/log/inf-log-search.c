#include "widgets/log/inf-log-search.h"

/* The number of matches in one block of the log. Positions are recomputed on demand, so memory
 * use does not depend on the number of matches. */
typedef struct
{
  guint n_matches;
  guint serial; /* InfLogBlock.serial when the block was scanned */
  gboolean is_known;
} Tally;

/**
 * InfLogSearch:
 *
 * An incremental, case-insensitive search in a log. It scans one block at a time and rescans blocks
 * that have changed.
 */
struct _InfLogSearch
{
  InfLogLines *lines; /* unowned */
  GRegex *regex;
  GArray *tallies; /* one Tally per block, starting at first_block */
  guint64 first_block;
  guint64 n_matches;
  /* How many blocks, counted from first_block, have been scanned. The last of these blocks may have
   * grown since. */
  guint n_known;
};

/**
 * inf_log_search_new:
 *
 * Creates a search with no text. @lines must outlive it.
 */
InfLogSearch *
inf_log_search_new (InfLogLines *lines)
{
  InfLogSearch *self = g_new0 (InfLogSearch, 1);

  self->lines = lines;
  self->tallies = g_array_new (FALSE, TRUE, sizeof (Tally));
  return self;
}

void
inf_log_search_free (InfLogSearch *self)
{
  if (!self)
    return;
  g_clear_pointer (&self->regex, g_regex_unref);
  g_array_unref (self->tallies);
  g_free (self);
}

gboolean
inf_log_search_is_set (InfLogSearch *self)
{
  return self->regex != NULL;
}

static Tally *
get_tally (InfLogSearch *self, guint64 block)
{
  return &g_array_index (self->tallies, Tally, block - self->first_block);
}

/* Adds and removes per-block match counts, after the log has gained or dropped blocks. */
static void
follow_blocks (InfLogSearch *self)
{
  guint64 first = inf_log_lines_get_first_block (self->lines);
  guint64 n_gone = MIN (first - self->first_block, self->tallies->len);

  for (guint i = 0; i < n_gone; i++)
    self->n_matches -= g_array_index (self->tallies, Tally, i).n_matches;
  g_array_remove_range (self->tallies, 0, (guint)n_gone);
  self->n_known -= MIN (self->n_known, (guint)n_gone);
  self->first_block = first;
  g_array_set_size (self->tallies, (guint)(inf_log_lines_get_end_block (self->lines) - first));
}

/**
 * inf_log_search_set_text:
 *
 * Sets the literal text to search for. "" disables the search.
 */
void
inf_log_search_set_text (InfLogSearch *self, const char *text)
{
  g_autofree char *pattern = g_regex_escape_string (text, -1);

  g_clear_pointer (&self->regex, g_regex_unref);
  g_array_set_size (self->tallies, 0);
  self->n_matches = 0;
  self->n_known = 0;
  if (*text)
    self->regex = g_regex_new (pattern, G_REGEX_CASELESS | G_REGEX_OPTIMIZE, 0, NULL);
}

static gboolean
is_current (InfLogSearch *self, guint64 block)
{
  Tally *tally = get_tally (self, block);
  InfLogBlock text;

  inf_log_lines_peek_block (self->lines, block, &text);
  return tally->is_known && tally->serial == text.serial;
}

static void
count_matches (InfLogSearch *self, guint64 block)
{
  Tally *tally = get_tally (self, block);
  g_autoptr (GMatchInfo) info = NULL;
  InfLogBlock text;
  guint n_matches = 0;

  inf_log_lines_peek_block (self->lines, block, &text);
  g_regex_match_full (self->regex, text.text, (gssize)text.size_bytes, 0, 0, &info, NULL);
  while (g_match_info_matches (info))
    {
      n_matches++;
      g_match_info_next (info, NULL);
    }
  self->n_matches = self->n_matches - tally->n_matches + n_matches;
  *tally = (Tally){ n_matches, text.serial, TRUE };
}

/* Returns whether the whole log has been scanned. */
gboolean
inf_log_search_is_done (InfLogSearch *self)
{
  if (!self->regex)
    return TRUE;
  follow_blocks (self);
  /* Recheck the last scanned block, which may have grown since. */
  self->n_known -= MIN (self->n_known, 1);
  while (self->n_known < self->tallies->len && is_current (self, self->first_block + self->n_known))
    self->n_known++;
  return self->n_known == self->tallies->len;
}

/**
 * inf_log_search_step:
 *
 * Scans one more block, which takes a few milliseconds at most.
 *
 * Returns: whether blocks remain to be scanned
 */
gboolean
inf_log_search_step (InfLogSearch *self)
{
  if (inf_log_search_is_done (self))
    return FALSE;
  count_matches (self, self->first_block + self->n_known);
  return !inf_log_search_is_done (self);
}

/* Returns the number of matches found so far. */
guint64
inf_log_search_get_n_matches (InfLogSearch *self)
{
  return self->n_matches;
}

static guint64
count_before (InfLogSearch *self, guint64 block)
{
  guint64 n_matches = 0;

  for (guint64 i = self->first_block; i < block; i++)
    n_matches += get_tally (self, i)->n_matches;
  return n_matches;
}

static void
fill_match (InfLogSearch *self, guint64 block, GMatchInfo *info, InfLogMatch *ret_match)
{
  gsize row_start;
  gsize row_size_bytes;
  int begin;
  int end;

  g_match_info_fetch_pos (info, 0, &begin, &end);
  ret_match->row = inf_log_lines_find_row (self->lines, block, (gsize)begin, &row_start);
  ret_match->start = (gsize)begin - row_start;
  inf_log_lines_peek_row (self->lines, ret_match->row, &row_size_bytes);
  ret_match->size_bytes
      = MIN ((gsize)(end - begin), row_size_bytes - MIN (ret_match->start, row_size_bytes));
}

/* Finds the nearest match in @block after or before the byte @offset. A negative @offset
 * searches the whole block. */
static gboolean
find_in_block (InfLogSearch *self, guint64 block, gint64 offset, gboolean is_forward,
               InfLogMatch *ret_match)
{
  g_autoptr (GMatchInfo) info = NULL;
  InfLogBlock text;
  guint64 number = 0;
  gboolean is_found = FALSE;

  inf_log_lines_peek_block (self->lines, block, &text);
  g_regex_match_full (self->regex, text.text, (gssize)text.size_bytes, 0, 0, &info, NULL);
  for (; g_match_info_matches (info); g_match_info_next (info, NULL))
    {
      int begin;

      g_match_info_fetch_pos (info, 0, &begin, NULL);
      number++;
      if (offset >= 0 && is_forward && begin <= offset)
        continue;
      if (offset >= 0 && !is_forward && begin >= offset)
        break;
      fill_match (self, block, info, ret_match);
      ret_match->number = count_before (self, block) + number;
      is_found = TRUE;
      if (is_forward)
        break;
    }
  return is_found;
}

/**
 * inf_log_search_find:
 * @self: a search whose text is set
 * @row: the row to start from
 * @offset: a byte offset in @row; a match that starts exactly there is skipped
 * @ret_match: (out)
 *
 * Finds the next or previous match, wrapping around at the ends of the log.
 */
InfLogFind
inf_log_search_find (InfLogSearch *self, guint64 row, gsize offset, gboolean is_forward,
                     InfLogMatch *ret_match)
{
  guint64 n_blocks;
  guint64 block;
  gint64 at = -1;

  inf_log_search_is_done (self);
  n_blocks = self->tallies->len;
  if (!n_blocks)
    return INF_LOG_FIND_NOTHING;
  if (row < inf_log_lines_get_first_row (self->lines)
      || row >= inf_log_lines_get_end_row (self->lines))
    block = is_forward ? self->first_block : self->first_block + n_blocks - 1;
  else
    {
      InfLogBlock text;
      gsize size_bytes;
      const char *begin = inf_log_lines_peek_row (self->lines, row, &size_bytes);

      block = inf_log_lines_find_block (self->lines, row);
      inf_log_lines_peek_block (self->lines, block, &text);
      at = begin - text.text + (gint64)offset;
    }
  /* The starting block is visited twice, to find matches on the other side of the start
   * position. */
  for (guint64 i = 0; i <= n_blocks; i++)
    {
      if (!is_current (self, block))
        return INF_LOG_FIND_PENDING;
      if (get_tally (self, block)->n_matches
          && find_in_block (self, block, at, is_forward, ret_match))
        return INF_LOG_FIND_FOUND;
      at = -1;
      block -= self->first_block;
      block = self->first_block + (is_forward ? block + 1 : block + n_blocks - 1) % n_blocks;
    }
  return INF_LOG_FIND_NOTHING;
}

/**
 * inf_log_search_each_in_row:
 *
 * Calls @func for every match that lies entirely within @row, which must be stored.
 */
void
inf_log_search_each_in_row (InfLogSearch *self, guint64 row, InfLogMatchFunc func,
                            gpointer user_data)
{
  g_autoptr (GMatchInfo) info = NULL;
  gsize size_bytes;
  const char *text;

  if (!self->regex)
    return;
  text = inf_log_lines_peek_row (self->lines, row, &size_bytes);
  g_regex_match_full (self->regex, text, (gssize)size_bytes, 0, 0, &info, NULL);
  for (; g_match_info_matches (info); g_match_info_next (info, NULL))
    {
      InfLogMatch match = { .row = row };
      int begin;
      int end;

      g_match_info_fetch_pos (info, 0, &begin, &end);
      match.start = (gsize)begin;
      match.size_bytes = (gsize)(end - begin);
      func (&match, user_data);
    }
}
