#pragma once

#include <glib.h>

/* A job's program reports to infinityd by printing lines that start with this prefix. See
 * docs/concepts/jobs.md. */
#define INF_REPORT_PREFIX "@infinity "
/* After this line, the rest of the stream is data and has no reports. */
#define INF_REPORT_RAW INF_REPORT_PREFIX "raw"

/**
 * InfReportFilter:
 *
 * A streaming filter that removes report lines (those starting with %INF_REPORT_PREFIX) from a
 * job's log. Initialize it with zeros.
 */
typedef struct
{
  /*< private >*/
  gsize n_matched; /* bytes of the current line that match INF_REPORT_RAW */
  gboolean is_text;
  gboolean is_report;
  gboolean is_raw;
} InfReportFilter;

void inf_report_filter_feed (InfReportFilter *self, const guint8 *data, gsize size_bytes,
                             GByteArray *out);
void inf_report_filter_finish (InfReportFilter *self, GByteArray *out);

GBytes *inf_report_filter_take_banners (GBytes *log, GString *banners);
