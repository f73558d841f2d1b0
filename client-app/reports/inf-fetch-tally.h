#pragma once

#include "widgets/plot/inf-series.h"

#define INF_FETCH_TALLY_MAX_FAILURES 10000

/**
 * InfFetchFailure:
 * @reason: the error message, or an HTTP status of 400 or higher
 * @host: the host that made the request
 */
typedef struct
{
  char *url;
  char *reason;
  char *host;
} InfFetchFailure;

/**
 * InfFetchTally:
 * @times_us: (element-type gint64): the start time of each request, by its host's clock
 * @n_failed: the number of requests with no response or a status of 400 or higher
 * @failures: (element-type InfFetchFailure): the first %INF_FETCH_TALLY_MAX_FAILURES failures
 * @line: the incomplete last line
 *
 * Statistics over the output of `taskfetch`.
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
