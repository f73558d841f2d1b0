#include "host-app/sharing/inf-hours.h"

#define N_DAYS 7

/* Every night and all weekend. */
static const InfHours suggestion = { INF_HOURS_ALL_DAYS, 18 * 60, 8 * 60, FALSE, TRUE, 0x60 };

static guint
next_day (guint day)
{
  return (day + 1) % N_DAYS;
}

/* Returns whether @hours produces the ranges of @rule, in any order. */
static gboolean
is_same (GVariant *rule, const InfHours *hours)
{
  g_autoptr (GVariant) written = g_variant_ref_sink (inf_hours_write (hours));
  gsize n_spans = g_variant_n_children (rule);
  guint n_found = 0;

  if (g_variant_n_children (written) != n_spans)
    return FALSE;
  for (gsize i = 0; i < n_spans; i++)
    for (gsize j = 0; j < n_spans; j++)
      {
        g_autoptr (GVariant) one = g_variant_get_child_value (rule, i);
        g_autoptr (GVariant) other = g_variant_get_child_value (written, j);
        n_found += g_variant_equal (one, other);
      }
  return n_found == n_spans;
}

/* With @is_overnight, a range that starts at midnight continues the previous day's range. */
static void
read_ranges (InfHours *hours, GVariant *rule, gboolean is_overnight)
{
  GVariantIter iter;
  guint day, from, to;

  hours->days = 0;
  hours->whole_days = 0;
  g_variant_iter_init (&iter, rule);
  while (g_variant_iter_next (&iter, "(uuu)", &day, &from, &to))
    {
      guint bit = day >= 1 && day <= N_DAYS ? 1u << (day - 1) : 0;

      if (from == 0 && to == INF_HOURS_DAY_END)
        hours->whole_days |= bit;
      else if (from == 0 && is_overnight)
        hours->to = to;
      else
        {
          hours->days |= bit;
          hours->from = from;
          if (!is_overnight)
            hours->to = to;
        }
    }
}

/**
 * inf_hours_read:
 * @hours: (out caller-allocates): the hours
 * @rule: (nullable): "hours" of the policy, `a(uuu)`: weekday from 1 for Monday, from, to
 */
void
inf_hours_read (InfHours *hours, GVariant *rule)
{
  *hours = suggestion;
  if (!rule || g_variant_n_children (rule) == 0)
    return;
  hours->is_limited = TRUE;
  read_ranges (hours, rule, FALSE);
  hours->is_exact = is_same (rule, hours);
  if (hours->is_exact)
    return;
  read_ranges (hours, rule, TRUE);
  hours->is_exact = is_same (rule, hours);
}

/**
 * inf_hours_write:
 *
 * Returns: (transfer floating): the rule
 */
GVariant *
inf_hours_write (const InfHours *hours)
{
  gboolean is_night = hours->to <= hours->from;
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("a(uuu)"));
  for (guint day = 0; hours->is_limited && day < N_DAYS; day++)
    {
      gboolean is_whole = (hours->whole_days & (1u << day)) != 0;

      if (is_whole)
        g_variant_builder_add (&builder, "(uuu)", day + 1, 0, INF_HOURS_DAY_END);
      if (!(hours->days & (1u << day)) || (is_whole && hours->from == 0 && hours->to == 0))
        continue;
      g_variant_builder_add (&builder, "(uuu)", day + 1, hours->from,
                             is_night ? INF_HOURS_DAY_END : hours->to);
      if (is_night && hours->to > 0)
        g_variant_builder_add (&builder, "(uuu)", next_day (day) + 1, 0, hours->to);
    }
  return g_variant_builder_end (&builder);
}
