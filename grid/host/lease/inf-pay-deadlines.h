#pragma once

#include <glib.h>

/* How long a host waits after the paid time has ended. The grace period covers a 30 s outage,
 * because TCP's backoff can delay recovery by another 30 s. */
#define INF_PAY_GRACE_US ((gint64)60 * G_USEC_PER_SEC)

/* The time within which the first payment (voucher) must arrive, counted from the launch of the
 * program. */
#define INF_PAY_FIRST_US ((gint64)10 * G_USEC_PER_SEC)

/* How long an unpaid lease may wait for its program to start: a base time, plus the time to
 * transfer the files that have arrived over a slow link, up to one day. */
#define INF_UNPAID_WAIT_US ((gint64)600 * G_USEC_PER_SEC)
#define INF_UNPAID_MIN_BYTES_PER_S 16384
#define INF_UNPAID_MAX_WAIT_US ((gint64)24 * 3600 * G_USEC_PER_SEC)

/* How long an unpaid lease may wait without any transfer progress. */
#define INF_UNPAID_IDLE_US ((gint64)60 * G_USEC_PER_SEC)

/* How long a stopped lease's files are retained in preference to older ones. They are deleted only
 * when jobs need the space. A lease without payments is retained only to answer late requests. */
#define INF_RETENTION_US (7 * G_TIME_SPAN_DAY)
#define INF_RETENTION_UNPAID_US (15 * G_TIME_SPAN_SECOND)
