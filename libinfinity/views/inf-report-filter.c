#include "libinfinity/views/inf-report-filter.h"

#include <string.h>

#define PREFIX_BYTES (sizeof INF_REPORT_PREFIX - 1)
#define RAW_LINE INF_REPORT_RAW "\n"
#define RAW_BYTES (sizeof RAW_LINE - 1)

#define MAX_BANNERS_BYTES 16384

/* The messages with which Open MPI 4.1 and 5 report that a rank has ended the program. Its other
 * messages may be the only explanation of a failure. A space stands for any white space, because
 * Open MPI 5 wraps the lines. */
#define BANNER_PATTERN                                                                             \
  "-{55,74}\\n(?:"                                                                                 \
  "Primary job terminated normally, .{0,99}\\n.{0,99}the job has been aborted\\."                  \
  "|\\S+ detected that one or more processes exited [^:]{1,200}:"                                  \
  " Process name:.{0,99} Exit code: \\d+"                                                          \
  "|\\S+ noticed that process rank \\d+ with PID \\d+ on node \\S+ exited on signal [^.]{1,60}\\." \
  "|\\S+ has exited due to process rank [^\"]{1,200}\"abort\"[^(]{1,200}\\(as reported here\\)\\." \
  "|MPI_ABORT was invoked on rank (?:.{0,99}\\n){5,6}exactly when Open MPI kills them\\."          \
  ") -{55,74}\\n"                                                                                  \
  "|^\\[\\S+\\] (?:\\d+ more process.{0,99}/ mpi-abort"                                            \
  "|Set MCA parameter \"\\w+_help_aggregate\".{0,99})\\n"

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

static GRegex *
get_banner_regex (void)
{
  static GRegex *regex;

  if (g_once_init_enter (&regex))
    {
      g_autoptr (GString) pattern = g_string_new (BANNER_PATTERN);

      g_string_replace (pattern, " ", "\\s{1,9}+", 0);
      g_once_init_leave (&regex,
                         g_regex_new (pattern->str, G_REGEX_RAW | G_REGEX_MULTILINE, 0, NULL));
    }
  return regex;
}

/**
 * inf_report_filter_take_banners:
 * @log: the next piece of a log
 * @banners: collects Open MPI's notices about failed ranks, up to a limit
 *
 * A banner that spans two pieces stays in the log.
 *
 * Returns: (transfer full): @log without the text that was appended to @banners
 */
GBytes *
inf_report_filter_take_banners (GBytes *log, GString *banners)
{
  gsize size_bytes;
  const char *text = g_bytes_get_data (log, &size_bytes);
  g_autoptr (GMatchInfo) match = NULL;
  int at = 0, start, end;

  if (size_bytes == 0
      || !g_regex_match_full (get_banner_regex (), text, (gssize)size_bytes, 0, 0, &match, NULL))
    return g_bytes_ref (log);
  GString *rest = g_string_new (NULL);
  for (; g_match_info_matches (match) && banners->len < MAX_BANNERS_BYTES;
       g_match_info_next (match, NULL))
    {
      g_match_info_fetch_pos (match, 0, &start, &end);
      g_string_append_len (rest, text + at, start - at);
      g_string_append_len (banners, text + start, end - start);
      at = end;
    }
  return g_string_free_to_bytes (g_string_append_len (rest, text + at, (gssize)size_bytes - at));
}
