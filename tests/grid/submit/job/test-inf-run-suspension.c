#include "grid/submit/job/inf-retry-policy.h"
#include "tests/grid/submit/job/job-fixture.h"

#define MINUTE G_TIME_SPAN_MINUTE
#define OAK 2
#define ASH 3

static void
start (JobFixture *f, guint retries)
{
  job_fixture_init (f, 2, retries, FALSE);
  job_fixture_advance (f, INF_JOB_RUNNING);
}

static const char *
report (JobFixture *f, InfSuspension current, gint64 total_us, gint64 served_us)
{
  return job_fixture_send (
      f, (InfJobEvent){ INF_JOB_EVENT_SUSPENSION, .suspension = { current, total_us, served_us } });
}

/* Suspends the job on ash after ten minutes of work. */
static void
suspend (JobFixture *f, InfSuspensionReason reason)
{
  f->now_us += 10 * MINUTE;
  report (f, (InfSuspension){ reason, ASH }, 0, 10 * MINUTE);
}

static gint64
get_move_delay_us (JobFixture *f)
{
  gint64 delay_us = -1;

  inf_retry_policy_plans_move (f->run, &delay_us);
  return delay_us;
}

static void
test_rule (void)
{
  static const gint64 minutes[][4] = {
    /* lost, waited, left, delay */
    { 30, 0, 0, 30 }, { 30, 29, 0, 1 },  { 30, 30, 0, 0 },   { 30, 90, 0, 0 },
    { 0, 0, 0, 1 },   { 30, 10, 21, 0 }, { 30, 10, 19, 20 },
  };

  for (guint i = 0; i < G_N_ELEMENTS (minutes); i++)
    g_assert_cmpint (inf_retry_policy_get_move_delay_us (
                         minutes[i][0] * MINUTE, minutes[i][1] * MINUTE, minutes[i][2] * MINUTE),
                     ==, minutes[i][3] * MINUTE);
}

static void
test_deadline_stands_still (void)
{
  g_auto (JobFixture) f;

  start (&f, 0);
  gint64 deadline_us = f.run->deadline_us;
  suspend (&f, INF_SUSPENSION_BATTERY);
  g_autoptr (InfCause) cause = inf_run_describe_suspension (f.run, 0);
  g_autofree char *text = inf_cause_explain (cause, INF_CAUSE_STYLE_MESSAGE);
  g_assert_cmpstr (text, ==, "suspended: ash is on battery");
  gint64 suspended_at_us = f.now_us;
  assert_actions (job_fixture_expire (&f), "");
  gint64 total_us = f.now_us - suspended_at_us;
  report (&f, (InfSuspension){ 0 }, total_us, 10 * MINUTE);
  g_assert_cmpint (f.run->deadline_us, ==, deadline_us + total_us);
  assert_actions (job_fixture_expire (&f), "terminate oak ash");
}

static void
test_report_is_bounded (void)
{
  g_auto (JobFixture) f;

  start (&f, 1);
  f.now_us += MINUTE;
  report (&f, (InfSuspension){ INF_SUSPENSION_PAUSED, 99 }, G_MAXINT64, G_MAXINT64);
  g_assert_cmpstr (inf_run_get_suspended_host (f.run)->name, ==, "oak");
  g_assert_cmpint (f.run->suspension.total_us, ==, MINUTE);
  g_assert_cmpint (f.run->suspension.worked_us, ==, MINUTE);
}

static void
test_waits_add_up (void)
{
  g_auto (JobFixture) f;

  start (&f, 1);
  suspend (&f, INF_SUSPENSION_PAUSED);
  g_assert_cmpint (get_move_delay_us (&f), ==, 10 * MINUTE);
  f.now_us += 5 * MINUTE;
  report (&f, (InfSuspension){ 0 }, 4 * MINUTE, 11 * MINUTE);
  g_assert_cmpint (get_move_delay_us (&f), ==, -1);
  report (&f, (InfSuspension){ INF_SUSPENSION_PAUSED, OAK }, 4 * MINUTE, 11 * MINUTE);
  g_assert_cmpint (get_move_delay_us (&f), ==, 7 * MINUTE);
}

static void
test_move_uses_no_retry (void)
{
  g_auto (JobFixture) f;
  const InfPeerId ash = job_fixture_peer ("ash");

  start (&f, 1);
  suspend (&f, INF_SUSPENSION_PAUSED);
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_WAIT_EXPIRED, NULL), "terminate oak ash");
  assert_reason (&f, "moved because ash is paused");
  job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL);
  job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "oak");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "ash"), "plan");
  g_assert_cmpuint (f.job->attempt, ==, 2);
  g_assert_cmpuint (f.job->retries.n_failures, ==, 0);
  g_assert_false (inf_job_is_excluded (f.job, &ash));
  g_assert_cmpint (job_fixture_get_status (&f)->suspended_us, ==, 0);
}

/* The host claims that no time has passed. */
static void
test_job_without_retries_waits_for_a_day (void)
{
  g_auto (JobFixture) f;
  const InfSuspension paused = { INF_SUSPENSION_PAUSED, ASH };

  start (&f, 0);
  suspend (&f, INF_SUSPENSION_PAUSED);
  g_assert_cmpint (get_move_delay_us (&f), ==, -1);
  f.now_us += INF_SUSPENSION_MAX_US - 1;
  assert_actions (report (&f, paused, 0, 0), "");
  f.now_us++;
  assert_actions (report (&f, paused, 0, 0), "terminate oak ash");
  assert_reason (&f, "gave up after a day of suspension: ash is paused");
}

static void
test_announced_sleep_uses_no_retry (void)
{
  g_auto (JobFixture) f;

  start (&f, 1);
  suspend (&f, INF_SUSPENSION_ASLEEP);
  job_fixture_lose (&f, INF_JOB_LOSS_DEAD, "ash", NULL);
  job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL);
  job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "oak");
  g_assert_cmpuint (f.job->attempt, ==, 2);
  g_assert_cmpuint (f.job->retries.n_failures, ==, 0);
}

static void
test_restart_remembers_only_sleep (void)
{
  for (InfSuspensionReason reason = INF_SUSPENSION_PAUSED; reason <= INF_SUSPENSION_ASLEEP;
       reason++)
    {
      g_auto (JobFixture) f;

      start (&f, 1);
      g_autoptr (InfJobSpec) spec = inf_job_spec_copy (f.job->spec);
      spec->is_attached = FALSE;
      inf_job_set_spec (f.job, spec);
      suspend (&f, reason);
      f.now_us += 3 * MINUTE;
      report (&f, (InfSuspension){ reason, ASH }, 0, 10 * MINUTE);
      job_fixture_restart (&f);
      job_fixture_emit (&f, INF_JOB_EVENT_RESTARTED, NULL);
      g_assert_cmpint (f.run->suspension.total_us, ==, 3 * MINUTE);
      g_assert_cmpint (get_move_delay_us (&f), ==,
                       reason == INF_SUSPENSION_ASLEEP ? 7 * MINUTE : -1);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/suspension/rule", test_rule);
  g_test_add_func ("/suspension/deadline-stands-still", test_deadline_stands_still);
  g_test_add_func ("/suspension/report-is-bounded", test_report_is_bounded);
  g_test_add_func ("/suspension/waits-add-up", test_waits_add_up);
  g_test_add_func ("/suspension/move-uses-no-retry", test_move_uses_no_retry);
  g_test_add_func ("/suspension/job-without-retries-waits-for-a-day",
                   test_job_without_retries_waits_for_a_day);
  g_test_add_func ("/suspension/announced-sleep-uses-no-retry", test_announced_sleep_uses_no_retry);
  g_test_add_func ("/suspension/restart-remembers-only-sleep", test_restart_remembers_only_sleep);
  return g_test_run ();
}
