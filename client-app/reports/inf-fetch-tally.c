#include "client-app/reports/inf-fetch-tally.h"

#include "common/inf-json.h"

#include <string.h>

/* There may be millions of lines, so only the failures to display are parsed as JSON. Other
 * lines are scanned for two fields in the exact format of taskfetch. A JSON string cannot match
 * these patterns, because its quotes would be escaped. */

#define TIME_FIELD ", \"time\": \""
#define STATUS_FIELD ", \"status\": "
#define HEADERS_FIELD ", \"headers\": "
/* Longer lines of the report are truncated, which only drops their HTTP headers. */
#define MAX_LINE_BYTES (256 * 1024)
#define MAX_REQUESTS (50 * 1000 * 1000)
#define MAX_SHOWN_CHARS 1000
#define FIRST_BAD_STATUS 400
#define MAX_STEPS 100
#define MIN_STEP_US (G_USEC_PER_SEC / 4)

static void
failure_free (InfFetchFailure *failure)
{
  g_free (failure->url);
  g_free (failure->reason);
  g_free (failure->host);
  g_free (failure);
}

InfFetchTally *
inf_fetch_tally_new (void)
{
  InfFetchTally *tally = g_new0 (InfFetchTally, 1);

  tally->times_us = g_array_new (FALSE, FALSE, sizeof (gint64));
  tally->failures = g_ptr_array_new_with_free_func ((GDestroyNotify)failure_free);
  tally->line = g_string_new (NULL);
  return tally;
}

void
inf_fetch_tally_free (InfFetchTally *tally)
{
  g_array_unref (tally->times_us);
  g_ptr_array_unref (tally->failures);
  g_string_free (tally->line, TRUE);
  g_free (tally);
}

static const char *
find_value (const GString *line, const char *field)
{
  const char *found = strstr (line->str, field);

  return found ? found + strlen (field) : "";
}

static char *
dup_member (JsonObject *object, const char *name)
{
  return inf_json_dup_text (json_object_get_member (object, name), MAX_SHOWN_CHARS);
}

/* Adds the request in the current line to the list of failures. @status is the HTTP status, or 0
 * if there was no response. */
static gboolean
record_failure (InfFetchTally *self, guint status)
{
  const char *headers = strstr (self->line->str, HEADERS_FIELD);

  if (headers)
    g_string_append (g_string_truncate (self->line, (gsize)(headers - self->line->str)), "}");
  g_autoptr (JsonObject) object = inf_json_parse_object (self->line->str, self->line->len);
  if (!object)
    return FALSE;
  InfFetchFailure *failure = g_new (InfFetchFailure, 1);
  failure->url = dup_member (object, "url");
  failure->reason = status ? g_strdup_printf ("HTTP %u", status) : dup_member (object, "error");
  failure->host = dup_member (object, "host");
  g_ptr_array_add (self->failures, failure);
  return failure->url && failure->reason && failure->host;
}

static gboolean
count_line (InfFetchTally *self)
{
  const char *value = find_value (self->line, TIME_FIELD);
  g_autofree char *text = g_strndup (value, strcspn (value, "\""));
  g_autoptr (GDateTime) time = g_date_time_new_from_iso8601 (text, NULL);
  guint status = (guint)g_ascii_strtoull (find_value (self->line, STATUS_FIELD), NULL, 10);

  if (!time || self->times_us->len == MAX_REQUESTS)
    return FALSE;
  gint64 time_us = g_date_time_to_unix (time) * G_USEC_PER_SEC + g_date_time_get_microsecond (time);
  g_array_append_val (self->times_us, time_us);
  if (status > 0 && status < FIRST_BAD_STATUS)
    return TRUE;
  return ++self->n_failed > INF_FETCH_TALLY_MAX_FAILURES || record_failure (self, status);
}

/**
 * inf_fetch_tally_feed:
 * @data: (array length=size_bytes): the next chunk of an untrusted `fetch.jsonl`
 *
 * Counts complete lines only, because the last line from a failed host may be truncated.
 *
 * Returns: %FALSE if the format is invalid, in which case the tally must be discarded
 */
gboolean
inf_fetch_tally_feed (InfFetchTally *tally, const char *data, gsize size_bytes)
{
  for (const char *end = data + size_bytes; data < end;)
    {
      const char *newline = memchr (data, '\n', (gsize)(end - data));
      gsize length = (gsize)((newline ? newline : end) - data);

      g_string_append_len (tally->line, data,
                           (gssize)MIN (length, MAX_LINE_BYTES - tally->line->len));
      if (!newline)
        break;
      if (!count_line (tally))
        return FALSE;
      g_string_truncate (tally->line, 0);
      data = newline + 1;
    }
  return TRUE;
}

/**
 * inf_fetch_tally_make_rates:
 * @tally: must contain at least one request
 * @ret_span_us: (out): the time that the series covers, at least one second
 *
 * Returns: (transfer full): requests per second in intervals of equal length, with a sample at both
 *   ends of each interval
 */
InfSeries *
inf_fetch_tally_make_rates (const InfFetchTally *tally, gint64 *ret_span_us)
{
  gint64 first_us = G_MAXINT64, last_us = G_MININT64;
  guint counts[MAX_STEPS] = { 0 };

  for (guint i = 0; i < tally->times_us->len; i++)
    {
      first_us = MIN (first_us, g_array_index (tally->times_us, gint64, i));
      last_us = MAX (last_us, g_array_index (tally->times_us, gint64, i));
    }
  gint64 span_us = MAX (last_us - first_us, G_USEC_PER_SEC);
  guint n_steps = (guint)MIN (span_us / MIN_STEP_US, MAX_STEPS);
  gint64 step_us = span_us / n_steps + 1;
  for (guint i = 0; i < tally->times_us->len; i++)
    counts[(g_array_index (tally->times_us, gint64, i) - first_us) / step_us]++;

  InfSeries *series = inf_series_new (2 * n_steps);
  for (guint i = 0; i < n_steps; i++)
    {
      double rate = (double)counts[i] * G_USEC_PER_SEC / (double)step_us;
      inf_series_push (series, i * step_us, rate);
      inf_series_push (series, (i + 1) * step_us, rate);
    }
  *ret_span_us = n_steps * step_us;
  return series;
}
