#pragma once

#include <glib.h>

/* How far ahead a client pays, and how long after the paid time a host waits before it stops:
 * twice an outage of 30 s, since TCP can take as long again to notice that it is over. */
#define INF_PAY_STEP_US ((gint64)2 * G_USEC_PER_SEC)
#define INF_PAY_GRACE_US ((gint64)60 * G_USEC_PER_SEC)

/* How long a launch may take before its first voucher must be there. */
#define INF_PAY_FIRST_US ((gint64)10 * G_USEC_PER_SEC)

/* How long a lease may wait for its program, unpaid: for the client to read its files, and for them
 * to reach all hosts, on slow links too; a day at most. */
#define INF_UNPAID_WAIT_US ((gint64)1800 * G_USEC_PER_SEC)
#define INF_UNPAID_LEAST_BYTES_PER_S 16384
#define INF_UNPAID_LONGEST_WAIT_US ((gint64)24 * 3600 * G_USEC_PER_SEC)

/* And how long while nothing moves. */
#define INF_UNPAID_IDLE_US ((gint64)60 * G_USEC_PER_SEC)
