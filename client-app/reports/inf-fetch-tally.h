#pragma once

#include "widgets/plot/inf-series.h"

#define INF_FETCH_TALLY_MAX_FAILURES 10000

/**
 * InfFetchFailure:
 * @url: what was asked for
 * @reason: the error, or the status of 400 and more
 * @host: who asked
 */
typedef struct
{
  char *url;
  char *reason;
  char *host;
} InfFetchFailure;

/**
 * InfFetchTally:
 * @times_us: (element-type gint64): when each request began, by its host's clock
 * @n_failed: how many have no answer, or a status of 400 and more
 * @failures: (element-type InfFetchFailure): the first of them
 * @line: the beginning of the line that has not ended yet
 *
 * What the lines of `taskfetch` add up to.
 */
typedef struct
{
  GArray *times_us;
  guint n_failed;
  GPtrArray *failures;
  GString *line;
} InfFetchTally;

InfFetchTally *inf_fetch_tally_new (void);
void inf_fetch_tally_free (InfFetchTally *tally);

gboolean inf_fetch_tally_feed (InfFetchTally *tally, const char *data, gsize size_bytes);
InfSeries *inf_fetch_tally_make_rates (const InfFetchTally *tally, gint64 *ret_span_us);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFetchTally, inf_fetch_tally_free)
