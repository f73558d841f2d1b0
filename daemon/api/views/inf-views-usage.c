#include "daemon/api/views/inf-views.h"

#include "common/inf-error.h"
#include "daemon/node/usage/inf-earnings.h"
#include "grid/credits/inf-ledger-core-time.h"

#define MAX_DAYS 366

/* Returns one kind of sample as `a(xd)`: the time and the value. */
GVariant *
inf_view_list_samples (InfNode *node, const char *kind_text, gint64 since_unix_us, guint step_s,
                       GError **error)
{
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(xd)"));
  g_autoptr (GArray) samples = NULL;
  InfSampleKind kind;

  if (inf_sample_kind_from_text (kind_text, &kind))
    samples = inf_usage_monitor_list_samples (inf_node_get_resources (node), since_unix_us, step_s,
                                              error);
  else
    inf_error_set (error, INF_ERROR_INVALID, "unknown history kind '%s'", kind_text);
  for (guint i = 0; samples && i < samples->len; i++)
    {
      const InfSample *sample = &g_array_index (samples, InfSample, i);
      g_variant_builder_add (&builder, "(xd)", sample->time_unix_us, sample->values[kind]);
    }
  return samples ? g_variant_builder_end (&builder) : NULL;
}

static gboolean
check_days (guint n_days, GError **error)
{
  if (n_days >= 1 && n_days <= MAX_DAYS)
    return TRUE;
  return inf_error_set (error, INF_ERROR_INVALID, "the number of days must be 1 to %u, not %u",
                        MAX_DAYS, n_days);
}

/* Returns an #InfCoreTimeView of the last @n_days days. */
GVariant *
inf_view_get_core_time (InfNode *node, guint n_days, GError **error)
{
  InfLedger *ledger = inf_node_get_account (node)->ledger;
  g_autoptr (GDateTime) now = g_date_time_new_now_local ();

  if (!check_days (n_days, error))
    return NULL;
  if (!ledger && !inf_view_require_grid (node, error))
    return NULL;
  inf_hosted_jobs_save (inf_usage_monitor_get_jobs (inf_node_get_resources (node)));
  g_autoptr (InfCoreTimeView) view
      = inf_ledger_sum_core_time (ledger, inf_day_begin_unix_us (now, 1 - (int)n_days), error);
  return view ? inf_record_to_variant (&inf_core_time_view_type, view) : NULL;
}

/* Returns a list of #InfEarningDay. */
GVariant *
inf_view_list_earnings (InfNode *node, guint n_days, GError **error)
{
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(xtu)"));
  g_autoptr (GArray) days = NULL;

  if (check_days (n_days, error))
    days = inf_usage_monitor_list_earnings (inf_node_get_resources (node), n_days, error);
  for (guint i = 0; days && i < days->len; i++)
    g_variant_builder_add_value (
        &builder,
        inf_record_to_variant (&inf_earning_day_type, &g_array_index (days, InfEarningDay, i)));
  return days ? g_variant_builder_end (&builder) : NULL;
}
