#pragma once

#include <glib.h>

/* The prefix of the lines with which a program reports to infinityd. See docs/concepts/jobs.md. */
#define INF_REPORT_PREFIX "@infinity "

/**
 * InfReportFilter:
 *
 * A streaming filter that removes report lines from a log. Initialize it with zeros.
 */
typedef struct
{
  /*< private >*/
  gsize n_matched; /* prefix bytes matched on the current line */
  gboolean is_text;
  gboolean is_report;
} InfReportFilter;

void inf_report_filter_feed (InfReportFilter *self, const guint8 *data, gsize size_bytes,
                             GByteArray *out);
void inf_report_filter_finish (InfReportFilter *self, GByteArray *out);
