#include "common/inf-report-filter.h"

#include <string.h>

#define PREFIX_BYTES (sizeof INF_REPORT_PREFIX - 1)
#define RAW_LINE INF_REPORT_RAW "\n"
#define RAW_BYTES (sizeof RAW_LINE - 1)

/* Returns: the size of @data up to and including the first occurrence of @end, or all of it */
static gsize
count_through (const guint8 *data, gsize size_bytes, char end)
{
  const guint8 *found = memchr (data, end, size_bytes);

  return found ? (gsize)(found - data) + 1 : size_bytes;
}

/* Returns: how much of @data, which starts inside an ordinary line, cannot be a report. A job may
 *   print millions of lines, so this doesn't stop at each. */
static gsize
count_text (const guint8 *data, gsize size_bytes)
{
  gsize n_bytes = count_through (data, size_bytes, INF_REPORT_PREFIX[0]);

  return n_bytes > 1 && data[n_bytes - 2] == '\n' ? n_bytes - 1 : n_bytes;
}

/**
 * inf_report_filter_feed:
 *
 * Appends the next piece of the log to @out, without its report lines.
 */
void
inf_report_filter_feed (InfReportFilter *self, const guint8 *data, gsize size_bytes,
                        GByteArray *out)
{
  for (gsize at = 0; at < size_bytes;)
    {
      gsize n_rest;

      if (self->is_raw)
        {
          g_byte_array_append (out, data + at, (guint)(size_bytes - at));
          return;
        }
      if (!self->is_text && !self->is_report)
        {
          if (data[at] == INF_REPORT_PREFIX[self->n_matched])
            {
              at++;
              self->is_report = ++self->n_matched == PREFIX_BYTES;
              continue;
            }
          /* The bytes that were held back are not a report prefix after all. */
          g_byte_array_append (out, (const guint8 *)INF_REPORT_PREFIX, (guint)self->n_matched);
          self->is_text = TRUE;
        }
      n_rest = self->is_text ? count_text (data + at, size_bytes - at)
                             : count_through (data + at, size_bytes - at, '\n');
      if (self->is_text)
        g_byte_array_append (out, data + at, (guint)n_rest);
      else if (self->n_matched + n_rest <= RAW_BYTES
               && memcmp (&RAW_LINE[self->n_matched], data + at, n_rest) == 0)
        self->n_matched += n_rest;
      else
        self->n_matched = RAW_BYTES + 1;
      at += n_rest;
      if (data[at - 1] == '\n')
        *self = (InfReportFilter){ .is_raw = self->n_matched == RAW_BYTES };
    }
}

/**
 * inf_report_filter_finish:
 *
 * Appends any bytes that are still held back to @out. Call this at the end of the log.
 */
void
inf_report_filter_finish (InfReportFilter *self, GByteArray *out)
{
  if (!self->is_text && !self->is_report)
    g_byte_array_append (out, (const guint8 *)INF_REPORT_PREFIX, (guint)self->n_matched);
  *self = (InfReportFilter){ 0 };
}
