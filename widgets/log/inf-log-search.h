#pragma once

#include "widgets/log/inf-log-lines.h"

typedef struct _InfLogSearch InfLogSearch;

/**
 * InfLogMatch:
 * @row: the row in which the match starts
 * @start: the byte offset in that row
 * @size_bytes: the length, truncated at the end of the row
 * @number: the position among all matches, starting at 1
 */
typedef struct
{
  guint64 row;
  gsize start;
  gsize size_bytes;
  guint64 number;
} InfLogMatch;

/**
 * InfLogFind:
 * @INF_LOG_FIND_PENDING: the log is not scanned far enough to find the next match; retry after more
 *   calls to inf_log_search_step()
 */
typedef enum
{
  INF_LOG_FIND_NOTHING,
  INF_LOG_FIND_FOUND,
  INF_LOG_FIND_PENDING,
} InfLogFind;

/* Called for a search match. The `number` field of @match is not set. */
typedef void (*InfLogMatchFunc) (const InfLogMatch *match, gpointer user_data);

InfLogSearch *inf_log_search_new (InfLogLines *lines);
void inf_log_search_free (InfLogSearch *self);

gboolean inf_log_search_is_set (InfLogSearch *self);
gboolean inf_log_search_is_done (InfLogSearch *self);
guint64 inf_log_search_get_n_matches (InfLogSearch *self);

void inf_log_search_set_text (InfLogSearch *self, const char *text);
gboolean inf_log_search_step (InfLogSearch *self);
InfLogFind inf_log_search_find (InfLogSearch *self, guint64 row, gsize offset, gboolean is_forward,
                                InfLogMatch *ret_match);
void inf_log_search_each_in_row (InfLogSearch *self, guint64 row, InfLogMatchFunc func,
                                 gpointer user_data);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLogSearch, inf_log_search_free)
