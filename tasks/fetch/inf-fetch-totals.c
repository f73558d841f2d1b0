#include "tasks/fetch/inf-fetch-totals.h"

#define MAX_SHOWN_URL_BYTES 200

/**
 * inf_fetch_totals_add:
 * @needs_body: whether a response without a 2xx status is a failure, because its body is not saved
 *
 * Counts the result of one URL.
 */
void
inf_fetch_totals_add (InfFetchTotals *totals, const InfFetchLine *line, bool needs_body)
{
  int length = line->url_length < MAX_SHOWN_URL_BYTES ? (int)line->url_length : MAX_SHOWN_URL_BYTES;
  char status[40], *text;

  if (!line->error && (!needs_body || line->status / 100 == 2))
    {
      totals->n_fetched++;
      return;
    }
  if (totals->n_failed++ >= INF_FETCH_TOTALS_MAX_FAILURES)
    return;
  text = totals->failures[totals->n_failed - 1];
  snprintf (status, sizeof status, "HTTP status %ld", line->status);
  snprintf (text, sizeof totals->failures[0], "cannot fetch '%.*s' on %s: %s", length, line->url,
            line->host, line->error ? line->error : status);
  for (; *text; text++)
    if ((unsigned char)*text < ' ' || *text == 0x7f)
      *text = '?';
}
