#include "grid/submit/plan/inf-host-metrics.h"

/* A new plan reuses values up to this age, so that a plan on the screen does not keep changing. */
#define MAX_AGE_US G_TIME_SPAN_MINUTE
/* How long after a plan its job may be submitted. */
#define FROZEN_US (30 * G_TIME_SPAN_MINUTE)

typedef struct
{
  InfPeerId id;
  guint load_milli;
  gint64 rtt_us;
} Values;

struct _InfHostMetrics
{
  GHashTable *values; /* InfPeerId → Values */
  gint64 fresh_until_us;
  gint64 frozen_until_us;
};

InfHostMetrics *
inf_host_metrics_new (void)
{
  InfHostMetrics *metrics = g_new0 (InfHostMetrics, 1);

  metrics->values = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, g_free);
  return metrics;
}

void
inf_host_metrics_free (InfHostMetrics *metrics)
{
  g_hash_table_unref (metrics->values);
  g_free (metrics);
}

/* Call this before making a plan for the user. Later jobs then see the same values as that plan. */
void
inf_host_metrics_freeze (InfHostMetrics *metrics, gint64 now_us)
{
  if (now_us >= metrics->fresh_until_us)
    {
      g_hash_table_remove_all (metrics->values);
      metrics->fresh_until_us = now_us + MAX_AGE_US;
    }
  metrics->frozen_until_us = now_us + FROZEN_US;
}

/* Replaces the load and latency of @candidates with the frozen values, if there was a recent
 * plan. */
void
inf_host_metrics_apply (InfHostMetrics *metrics, InfPlanCandidate *candidates, guint n_candidates,
                        gint64 now_us)
{
  for (guint i = 0; now_us < metrics->frozen_until_us && i < n_candidates; i++)
    {
      InfPlanCandidate *candidate = &candidates[i];
      Values *values = g_hash_table_lookup (metrics->values, &candidate->id);

      if (!values)
        {
          values = g_new (Values, 1);
          *values = (Values){ candidate->id, candidate->load_milli, candidate->rtt_us };
          g_hash_table_insert (metrics->values, &values->id, values);
        }
      candidate->load_milli = values->load_milli;
      candidate->rtt_us = values->rtt_us;
    }
}
