#include "daemon/owner/inf-owner-rules.h"

#define NINE (9 * 60)
#define SIX_PM (18 * 60)

/* Returns a time in the week of Monday, 6 November 2023, in UTC+1. */
static GDateTime *
at (guint weekday, int hour, int minute)
{
  g_autoptr (GTimeZone) zone = g_time_zone_new_identifier ("+01:00");

  return g_date_time_new (zone, 2023, 11, 5 + (int)weekday, hour, minute, 0);
}

static gint64
unix_us_of (guint weekday, int hour, int minute)
{
  g_autoptr (GDateTime) time = at (weekday, hour, minute);

  return g_date_time_to_unix (time) * G_USEC_PER_SEC;
}

static const InfOwnerSensors calm = { .idle_s = 3600, .power = INF_POWER_MAINS, .busy_percent = 0 };

static InfOwnerVerdict
judge_after (const InfOwnerRules *rules, InfOwnerSensors sensors, GDateTime *time,
             InfOwnerReason before)
{
  g_autoptr (GDateTime) now = time;

  return inf_owner_rules_evaluate (rules, &sensors, now, before);
}

static void
assert_verdict (const InfOwnerRules *rules, InfOwnerSensors sensors, GDateTime *time,
                InfOwnerReason reason, gint64 until_unix_us)
{
  InfOwnerVerdict verdict = judge_after (rules, sensors, time, INF_OWNER_SHARING);

  g_assert_cmpint (verdict.reason, ==, reason);
  g_assert_cmpint (verdict.until_unix_us, ==, until_unix_us);
}

static void
test_shares_without_rules (void)
{
  InfOwnerRules rules = { 0 };
  InfOwnerSensors unknown = { .idle_s = -1, .busy_percent = -1 };

  assert_verdict (&rules, unknown, at (3, 4, 0), INF_OWNER_SHARING, 0);
}

static void
test_only_one_user_shares_a_machine (void)
{
  InfOwnerRules rules = { 0 };
  InfOwnerSensors taken = calm;

  taken.is_shared_by_other_node = TRUE;
  assert_verdict (&rules, taken, at (3, 4, 0), INF_OWNER_SHARED_BY_OTHER_NODE, 0);
  assert_verdict (&rules, calm, at (3, 4, 0), INF_OWNER_SHARING, 0);
}

static void
test_a_snooze_ends_at_its_time (void)
{
  InfOwnerRules rules = { .snoozed_until_unix_us = unix_us_of (1, 12, 0) };

  assert_verdict (&rules, calm, at (1, 11, 59), INF_OWNER_SNOOZED, unix_us_of (1, 12, 0));
  assert_verdict (&rules, calm, at (1, 12, 0), INF_OWNER_SHARING, 0);
}

static void
test_a_snooze_until_resumed_does_not_end (void)
{
  InfOwnerRules rules = { .snoozed_until_unix_us = INF_OWNER_SNOOZED_UNTIL_RESUMED };

  assert_verdict (&rules, calm, at (7, 23, 59), INF_OWNER_SNOOZED, 0);
}

static void
test_hours_begin_and_end (void)
{
  InfOwnerRules rules = { .hours = { { { 1, NINE, SIX_PM } }, 1 } };

  assert_verdict (&rules, calm, at (1, 8, 59), INF_OWNER_OUTSIDE_HOURS, unix_us_of (1, 9, 0));
  assert_verdict (&rules, calm, at (1, 9, 0), INF_OWNER_SHARING, 0);
  assert_verdict (&rules, calm, at (1, 17, 59), INF_OWNER_SHARING, 0);
  assert_verdict (&rules, calm, at (1, 18, 0), INF_OWNER_OUTSIDE_HOURS, unix_us_of (8, 9, 0));
}

static gint64
get_hours_end (const InfOwnerRules *rules, GDateTime *time)
{
  return judge_after (rules, calm, time, INF_OWNER_SHARING).hours_end_unix_us;
}

static void
test_adjacent_hours_have_one_end (void)
{
  InfOwnerRules rules = { .hours = { { { 7, SIX_PM, 1440 }, { 1, 0, NINE }, { 2, 0, 1440 } }, 3 } };

  g_assert_cmpint (get_hours_end (&rules, at (7, 19, 0)), ==, unix_us_of (8, 9, 0));
  g_assert_cmpint (get_hours_end (&rules, at (2, 0, 0)), ==, unix_us_of (3, 0, 0));
  rules.hours.n_ranges = 7;
  for (guint i = 0; i < 7; i++)
    {
      rules.hours.ranges[i] = rules.hours.ranges[2];
      rules.hours.ranges[i].weekday = i + 1;
    }
  g_assert_cmpint (get_hours_end (&rules, at (2, 0, 0)), ==, 0);
}

static void
test_the_nearest_hours_come_next (void)
{
  InfOwnerRules rules
      = { .hours = { { { 1, NINE, SIX_PM }, { 6, 0, 1440 }, { 5, 22 * 60, 1440 } }, 3 } };

  assert_verdict (&rules, calm, at (2, 12, 0), INF_OWNER_OUTSIDE_HOURS, unix_us_of (5, 22, 0));
  assert_verdict (&rules, calm, at (5, 23, 59), INF_OWNER_SHARING, 0);
  assert_verdict (&rules, calm, at (6, 0, 0), INF_OWNER_SHARING, 0);
  assert_verdict (&rules, calm, at (7, 0, 0), INF_OWNER_OUTSIDE_HOURS, unix_us_of (8, 9, 0));
}

static void
test_pauses_on_battery (void)
{
  InfOwnerRules rules = { .mains_only = TRUE };
  InfOwnerSensors sensors = calm;

  assert_verdict (&rules, sensors, at (1, 0, 0), INF_OWNER_SHARING, 0);
  sensors.power = INF_POWER_BATTERY;
  assert_verdict (&rules, sensors, at (1, 0, 0), INF_OWNER_ON_BATTERY, 0);
  sensors.power = INF_POWER_UNKNOWN;
  assert_verdict (&rules, sensors, at (1, 0, 0), INF_OWNER_SHARING, 0);
}

static void
test_pauses_while_in_use (void)
{
  InfOwnerRules rules = { .idle_minutes = 10 };
  InfOwnerSensors sensors = calm;

  sensors.idle_s = 600;
  assert_verdict (&rules, sensors, at (1, 12, 0), INF_OWNER_SHARING, 0);
  sensors.idle_s = 599;
  assert_verdict (&rules, sensors, at (1, 12, 0), INF_OWNER_IN_USE,
                  unix_us_of (1, 12, 0) + G_USEC_PER_SEC);
}

static void
test_pauses_if_idle_time_is_unknown (void)
{
  InfOwnerRules rules = { .idle_minutes = 1 };
  InfOwnerSensors sensors = calm;

  sensors.idle_s = -1;
  assert_verdict (&rules, sensors, at (1, 12, 0), INF_OWNER_IDLE_UNKNOWN, 0);
}

/* With a limit of 30%, sharing resumes at 24%. */
static void
test_busy_limit_has_hysteresis (void)
{
  InfOwnerRules rules = { .busy_percent = 30 };
  InfOwnerSensors sensors = calm;

  sensors.busy_percent = 30;
  assert_verdict (&rules, sensors, at (1, 12, 0), INF_OWNER_SHARING, 0);
  sensors.busy_percent = 31;
  assert_verdict (&rules, sensors, at (1, 12, 0), INF_OWNER_BUSY, 0);
  sensors.busy_percent = 25;
  g_assert_cmpint (judge_after (&rules, sensors, at (1, 12, 0), INF_OWNER_BUSY).reason, ==,
                   INF_OWNER_BUSY);
  sensors.busy_percent = 24;
  g_assert_cmpint (judge_after (&rules, sensors, at (1, 12, 0), INF_OWNER_BUSY).reason, ==,
                   INF_OWNER_SHARING);
  sensors.busy_percent = -1;
  assert_verdict (&rules, sensors, at (1, 12, 0), INF_OWNER_SHARING, 0);
}

static void
test_manual_pause_takes_precedence (void)
{
  InfOwnerRules rules = { .hours = { { { 1, NINE, SIX_PM } }, 1 },
                          .mains_only = TRUE,
                          .snoozed_until_unix_us = INF_OWNER_SNOOZED_UNTIL_RESUMED };
  InfOwnerSensors sensors = { .power = INF_POWER_BATTERY };

  assert_verdict (&rules, sensors, at (2, 0, 0), INF_OWNER_SNOOZED, 0);
  rules.snoozed_until_unix_us = 0;
  assert_verdict (&rules, sensors, at (2, 0, 0), INF_OWNER_OUTSIDE_HOURS, unix_us_of (8, 9, 0));
}

static void
assert_tomorrow (GDateTime *time, gint64 unix_us)
{
  g_autoptr (GDateTime) now = time;

  g_assert_cmpint (inf_owner_rules_tomorrow_unix_us (now), ==, unix_us);
}

static void
test_tomorrow_begins_at_six (void)
{
  assert_tomorrow (at (1, 12, 0), unix_us_of (2, 6, 0));
  assert_tomorrow (at (1, 23, 59), unix_us_of (2, 6, 0));
  assert_tomorrow (at (2, 0, 30), unix_us_of (2, 6, 0));
  assert_tomorrow (at (2, 6, 0), unix_us_of (3, 6, 0));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
#define ADD(path, func) g_test_add_func ("/owner-rules/" path, func)
  ADD ("shares-without-rules", test_shares_without_rules);
  ADD ("only-one-user-shares-a-machine", test_only_one_user_shares_a_machine);
  ADD ("a-snooze-ends-at-its-time", test_a_snooze_ends_at_its_time);
  ADD ("a-snooze-until-resumed-does-not-end", test_a_snooze_until_resumed_does_not_end);
  ADD ("hours-begin-and-end", test_hours_begin_and_end);
  ADD ("the-nearest-hours-come-next", test_the_nearest_hours_come_next);
  ADD ("pauses-on-battery", test_pauses_on_battery);
  ADD ("pauses-while-in-use", test_pauses_while_in_use);
  ADD ("pauses-if-idle-time-is-unknown", test_pauses_if_idle_time_is_unknown);
  ADD ("busy-limit-has-hysteresis", test_busy_limit_has_hysteresis);
  ADD ("manual-pause-takes-precedence", test_manual_pause_takes_precedence);
  ADD ("tomorrow-begins-at-six", test_tomorrow_begins_at_six);
  g_test_add_func ("/owner-rules/adjacent-hours-have-one-end", test_adjacent_hours_have_one_end);
  return g_test_run ();
}
