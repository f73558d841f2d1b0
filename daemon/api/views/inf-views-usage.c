#include "daemon/api/views/inf-views.h"

#include "common/inf-error.h"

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

/* Returns a list of #InfEarningDay. */
GVariant *
inf_view_list_earnings (InfNode *node, guint n_days, GError **error)
{
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(xtu)"));
  g_autoptr (GArray) days = NULL;

  if (n_days >= 1 && n_days <= MAX_DAYS)
    days = inf_usage_monitor_list_earnings (inf_node_get_resources (node), n_days, error);
  else
    inf_error_set (error, INF_ERROR_INVALID, "the number of days must be 1 to %u, not %u", MAX_DAYS,
                   n_days);
  for (guint i = 0; days && i < days->len; i++)
    g_variant_builder_add_value (
        &builder,
        inf_record_to_variant (&inf_earning_day_type, &g_array_index (days, InfEarningDay, i)));
  return days ? g_variant_builder_end (&builder) : NULL;
}
