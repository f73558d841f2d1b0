#pragma once

#include <glib.h>

#define INF_LEASE_MAX_DURATION_US ((gint64)31 * 24 * 3600 * G_USEC_PER_SEC)
/* A lease lasts this much longer than the program, to allow time for sending the inputs,
 * retrieving the outputs and making the final payment. */
#define INF_LEASE_MARGIN_US ((gint64)30 * 60 * G_USEC_PER_SEC)
/* How far in advance `infinity run` pays, and the range that hosts accept. Other jobs use the
 * longest advance. A host records every payment, so a shorter advance would keep its disk busy. */
#define INF_LEASE_ADVANCE_US (2 * G_TIME_SPAN_SECOND)
#define INF_LEASE_MIN_ADVANCE_US (100 * G_TIME_SPAN_MILLISECOND)
#define INF_LEASE_MAX_ADVANCE_US INF_LEASE_MAX_DURATION_US

/* The time between SIGTERM and the forced stop, in which the program can write a checkpoint. */
#define INF_JOB_MAX_GRACE_US (30 * G_TIME_SPAN_SECOND)

/**
 * inf_job_grace_us:
 * @limit_us: the running time that the time limit or the reserved credits allow
 *
 * Returns: how long before @limit_us the program receives SIGTERM. This grace period is part of
 *   @limit_us, because hosts are paid for it
 */
static inline gint64
inf_job_grace_us (gint64 limit_us)
{
  return MIN (INF_JOB_MAX_GRACE_US, limit_us / 10);
}
