#include "daemon/owner/inf-owner-rules.h"

/* Decides whether to share the machine, from the rules, the time and the sensor readings. Does
 * no I/O. */

/* A pause "until tomorrow" ends at 06:00, before most people start work. */
#define TOMORROW_HOUR 6
/* Hysteresis: sharing resumes only when the load falls to 80% of the limit, so that it does not
 * flap. */
#define CALM_NUMERATOR 4
#define CALM_DENOMINATOR 5
#define MINUTES_PER_DAY (24 * 60)

static gint64
to_unix_us (GDateTime *time)
{
  return g_date_time_to_unix (time) * G_USEC_PER_SEC;
}

static guint
minute_of (GDateTime *time)
{
  return (guint)(g_date_time_get_hour (time) * 60 + g_date_time_get_minute (time));
}

static gboolean
is_within (const InfOwnerRules *rules, guint weekday, guint minute)
{
  for (guint i = 0; i < rules->hours.n_ranges; i++)
    if (rules->hours.ranges[i].weekday == weekday && minute >= rules->hours.ranges[i].from
        && minute < rules->hours.ranges[i].to)
      return TRUE;
  return rules->hours.n_ranges == 0;
}

/* Returns the time of @minute on the day @days after @now. Uses the calendar, because not all
 * days have 24 hours. */
static gint64
minute_to_unix_us (GDateTime *now, int days, guint minute)
{
  g_autoptr (GDateTime) day = g_date_time_add_days (now, days);
  guint hour = minute / 60;
  g_autoptr (GDateTime) time = g_date_time_new (
      g_date_time_get_timezone (now), g_date_time_get_year (day), g_date_time_get_month (day),
      g_date_time_get_day_of_month (day), (int)MIN (hour, 23), (int)(minute % 60), 0);

  return time ? to_unix_us (time) : 0;
}

static gint64
next_begin_unix_us (const InfOwnerRules *rules, GDateTime *now)
{
  gint64 now_us = to_unix_us (now), next = G_MAXINT64;

  for (guint i = 0; i < rules->hours.n_ranges; i++)
    for (int days = 0; days <= 7; days++)
      {
        guint weekday = (guint)((g_date_time_get_day_of_week (now) - 1 + days) % 7 + 1);
        gint64 begin = 0;
        if (rules->hours.ranges[i].weekday == weekday)
          begin = minute_to_unix_us (now, days, rules->hours.ranges[i].from);
        if (begin > now_us)
          next = MIN (next, begin);
      }
  return next == G_MAXINT64 ? 0 : next;
}

/* Ranges may overlap or continue on the next day, so not every end of a range stops sharing. */
static gint64
next_end_unix_us (const InfOwnerRules *rules, GDateTime *now)
{
  guint today = (guint)g_date_time_get_day_of_week (now), next = G_MAXUINT;

  for (guint i = 0; i < rules->hours.n_ranges; i++)
    {
      /* In minutes since the start of today. */
      guint end = (rules->hours.ranges[i].weekday + 7 - today) % 7 * MINUTES_PER_DAY
                  + rules->hours.ranges[i].to;

      if (end <= minute_of (now))
        end += 7 * MINUTES_PER_DAY;
      if (!is_within (rules, (today - 1 + end / MINUTES_PER_DAY) % 7 + 1, end % MINUTES_PER_DAY))
        next = MIN (next, end);
    }
  return next == G_MAXUINT
             ? 0
             : minute_to_unix_us (now, (int)(next / MINUTES_PER_DAY), next % MINUTES_PER_DAY);
}

static InfOwnerVerdict
make_verdict (InfOwnerReason reason, gint64 until_unix_us)
{
  return (InfOwnerVerdict){ .reason = reason, .until_unix_us = until_unix_us };
}

static gboolean
are_others_busy (const InfOwnerRules *rules, int busy_percent, InfOwnerReason before)
{
  int limit = (int)rules->busy_percent;

  if (before == INF_OWNER_BUSY)
    limit = limit * CALM_NUMERATOR / CALM_DENOMINATOR;
  return busy_percent > limit;
}

/* Returns: when the pauses of both the owner and an administrator have ended, or 0 without any */
gint64
inf_owner_rules_get_pause_end_unix_us (const InfOwnerRules *rules)
{
  return MAX (rules->snoozed_until_unix_us, rules->remote_pause_until_unix_us);
}

/**
 * inf_owner_rules_evaluate:
 * @now: the local time
 * @before: the reason that the previous evaluation returned
 *
 * If a rule needs a reading that is unavailable, sharing is paused: an owner who set a rule would
 * rather earn nothing than be disturbed. The CPU load is exempt, because it becomes known after a
 * few seconds. So is the power source, which servers and containers may not report.
 *
 * Returns: the first reason to pause sharing, or %INF_OWNER_SHARING if there is none
 */
InfOwnerVerdict
inf_owner_rules_evaluate (const InfOwnerRules *rules, const InfOwnerSensors *sensors,
                          GDateTime *now, InfOwnerReason before)
{
  gint64 now_us = to_unix_us (now);
  gint64 pause_end_us = inf_owner_rules_get_pause_end_unix_us (rules);

  if (pause_end_us == INF_OWNER_SNOOZED_UNTIL_RESUMED)
    return make_verdict (INF_OWNER_SNOOZED, 0);
  if (pause_end_us > now_us)
    return make_verdict (INF_OWNER_SNOOZED, pause_end_us);
  if (!is_within (rules, (guint)g_date_time_get_day_of_week (now), minute_of (now)))
    return make_verdict (INF_OWNER_OUTSIDE_HOURS, next_begin_unix_us (rules, now));
  if (rules->mains_only && sensors->power == INF_POWER_BATTERY)
    return make_verdict (INF_OWNER_ON_BATTERY, 0);
  if (rules->idle_minutes > 0 && sensors->idle_s < 0)
    return make_verdict (INF_OWNER_IDLE_UNKNOWN, 0);
  if (rules->idle_minutes > 0 && sensors->idle_s < (gint64)rules->idle_minutes * 60)
    return make_verdict (INF_OWNER_IN_USE,
                         now_us + (rules->idle_minutes * 60 - sensors->idle_s) * G_USEC_PER_SEC);
  if (rules->busy_percent > 0 && are_others_busy (rules, sensors->busy_percent, before))
    return make_verdict (INF_OWNER_BUSY, 0);
  if (rules->month_bytes > 0 && sensors->month_bytes >= rules->month_bytes)
    return make_verdict (INF_OWNER_TRAFFIC_LIMIT, 0);
  if (sensors->is_shared_by_other_node || rules->was_refused)
    return make_verdict (INF_OWNER_SHARED_BY_OTHER_NODE, 0);
  return (InfOwnerVerdict){ INF_OWNER_SHARING, .hours_end_unix_us = next_end_unix_us (rules, now) };
}

/**
 * inf_owner_rules_tomorrow_unix_us:
 * @now: the local time
 *
 * Returns: the next 06:00, when a pause "until tomorrow" ends
 */
gint64
inf_owner_rules_tomorrow_unix_us (GDateTime *now)
{
  int days = g_date_time_get_hour (now) < TOMORROW_HOUR ? 0 : 1;

  return minute_to_unix_us (now, days, TOMORROW_HOUR * 60);
}

/* Returns when suspended jobs can expect to resume, or 0 if that is unknown. @now is local. */
gint64
inf_owner_verdict_get_end_unix_us (const InfOwnerVerdict *verdict, GDateTime *now)
{
  int days_in_month
      = g_date_get_days_in_month (g_date_time_get_month (now), g_date_time_get_year (now));

  if (verdict->reason != INF_OWNER_TRAFFIC_LIMIT)
    return verdict->until_unix_us;
  return minute_to_unix_us (now, days_in_month + 1 - g_date_time_get_day_of_month (now), 0);
}

InfSuspensionReason
inf_owner_reason_to_suspension (InfOwnerReason reason)
{
  switch (reason)
    {
    case INF_OWNER_SHARING:
      return INF_SUSPENSION_NONE;
    case INF_OWNER_OUTSIDE_HOURS:
      return INF_SUSPENSION_HOURS;
    case INF_OWNER_ON_BATTERY:
      return INF_SUSPENSION_BATTERY;
    case INF_OWNER_IN_USE:
    case INF_OWNER_IDLE_UNKNOWN:
    case INF_OWNER_BUSY:
      return INF_SUSPENSION_IN_USE;
    default:
      return INF_SUSPENSION_PAUSED;
    }
}

/**
 * inf_owner_reason_to_text:
 *
 * Returns: (transfer none): the reason code used in Host1.State; "" for %INF_OWNER_SHARING
 */
const char *
inf_owner_reason_to_text (InfOwnerReason reason)
{
  static const char *const texts[] = { "",
                                       "snoozed",
                                       "outside-hours",
                                       "on-battery",
                                       "in-use",
                                       "idle-unknown",
                                       "busy",
                                       "shared-by-other-node",
                                       "traffic-limit" };

  return texts[reason];
}

/* Returns: the cause for submitters, which is less detailed than @reason to protect the owner's
 *   privacy */
InfCauseCode
inf_owner_reason_to_cause (InfOwnerReason reason)
{
  switch (reason)
    {
    case INF_OWNER_OUTSIDE_HOURS:
      return INF_CAUSE_PAUSED_OUTSIDE_HOURS;
    case INF_OWNER_ON_BATTERY:
      return INF_CAUSE_PAUSED_ON_BATTERY;
    case INF_OWNER_IN_USE:
    case INF_OWNER_IDLE_UNKNOWN:
    case INF_OWNER_BUSY:
      return INF_CAUSE_PAUSED_IN_USE;
    case INF_OWNER_TRAFFIC_LIMIT:
      return INF_CAUSE_PAUSED_FOR_TRAFFIC;
    case INF_OWNER_SHARED_BY_OTHER_NODE:
      return INF_CAUSE_PAUSED_FOR_OTHER_NODE;
    default:
      return INF_CAUSE_PAUSED;
    }
}
