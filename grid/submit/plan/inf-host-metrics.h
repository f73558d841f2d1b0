#pragma once

#include "grid/submit/plan/inf-plan.h"

/**
 * InfHostMetrics:
 *
 * The load and latency of each host, as a plan that was shown to the user saw them. They decide
 * between otherwise equal hosts and change constantly, so without this a job would often get other
 * hosts than its plan named. Each submitter measures its own values, so submitters still differ in
 * their choice. Does no I/O and reads no clock.
 */
typedef struct _InfHostMetrics InfHostMetrics;

InfHostMetrics *inf_host_metrics_new (void);
void inf_host_metrics_free (InfHostMetrics *metrics);

void inf_host_metrics_freeze (InfHostMetrics *metrics, gint64 now_us);
void inf_host_metrics_apply (InfHostMetrics *metrics, InfPlanCandidate *candidates,
                             guint n_candidates, gint64 now_us);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfHostMetrics, inf_host_metrics_free)
