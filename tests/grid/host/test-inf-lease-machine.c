#include "grid/host/inf-lease-machine.h"
#include "grid/host/lease/inf-host-policy.h"
#include "grid/host/lease/inf-pay-deadlines.h"
#include "grid/lease/inf-lease-times.h"
#include "grid/submit/job/inf-job.h"

#define SECOND G_TIME_SPAN_SECOND
#define STOP (INF_LEASE_DO_STOP_CLOCK | INF_LEASE_DO_DISCONNECT | INF_LEASE_DO_STOP_SANDBOX)
#define SEND(...) inf_lease_machine_handle (&machine, &readings, &(InfLeaseEvent){ __VA_ARGS__ })
#define EXPECT(actions, ...) g_assert_cmphex (SEND (__VA_ARGS__), ==, actions)

static InfLeaseMachine machine;
static InfLeaseReadings readings;

static void
prepare (void)
{
  inf_lease_machine_clear (&machine);
  machine = (InfLeaseMachine){ 0 };
  readings = (InfLeaseReadings){ .expiry_us = 9000 * SECOND,
                                 .unpaid_us = 9900 * SECOND,
                                 .has_voucher = TRUE,
                                 .is_first_host = TRUE,
                                 .funded_us = 8000 * SECOND,
                                 .funded_end_us = 8000 * SECOND,
                                 .retention_us = INF_RETENTION_US };
  EXPECT (INF_LEASE_DO_REPORT_STATE, INF_LEASE_ON_PREPARE);
}

static void
launch (void)
{
  prepare ();
  SEND (INF_LEASE_ON_STAGED);
  EXPECT (INF_LEASE_DO_REPORT_STATE, INF_LEASE_ON_LAUNCH);
}

static void
expect_at (gint64 deadline_us, InfLeaseActions actions)
{
  g_assert_cmpint (inf_lease_machine_get_deadline_us (&machine, &readings), ==, deadline_us);
  if (readings.now_us < deadline_us)
    EXPECT (0, INF_LEASE_ON_TIMER);
  readings.now_us = deadline_us;
  EXPECT (actions, INF_LEASE_ON_TIMER);
}

static void
test_exit_is_saved_then_synced (void)
{
  launch ();
  readings.has_voucher = FALSE;
  EXPECT (INF_LEASE_DO_STOP_CLOCK | INF_LEASE_DO_NOTE_EXIT | INF_LEASE_DO_STOP_SANDBOX,
          INF_LEASE_ON_EXIT);
  EXPECT (0, INF_LEASE_ON_TIMER);
  readings.has_voucher = TRUE;
  EXPECT (INF_LEASE_DO_SAVE, INF_LEASE_ON_VOUCHER);
  SEND (INF_LEASE_ON_SAVED);
  expect_at (0, STOP & ~INF_LEASE_DO_STOP_SANDBOX);
  EXPECT (0, INF_LEASE_ON_WITHDRAW, &(InfCause){ INF_CAUSE_STOPPED_BY_OWNER });
  EXPECT (INF_LEASE_DO_FINISH_SPOOL, INF_LEASE_ON_SANDBOX_STOPPED);
  g_assert_cmpint (inf_lease_machine_get_state (&machine), ==, INF_HOST_LEASE_RUNNING);
  EXPECT (INF_LEASE_DO_SETTLE | INF_LEASE_DO_SAVE | INF_LEASE_DO_REPORT_STATE,
          INF_LEASE_ON_SPOOL_FINISHED);
  SEND (INF_LEASE_ON_SAVED);
  EXPECT (0, INF_LEASE_ON_END, &(InfCause){ INF_CAUSE_DISK_FULL });
  expect_at (3 * SECOND, INF_LEASE_DO_SYNC);
  readings.now_us = 50 * INF_RETENTION_US;
  EXPECT (0, INF_LEASE_ON_TIMER);
  SEND (INF_LEASE_ON_DISCARD, &(InfCause){ INF_CAUSE_DISK_NEEDED });
  expect_at (0, INF_LEASE_DO_SETTLE | INF_LEASE_DO_FORGET | INF_LEASE_DO_REPORT_STATE);
  EXPECT (0, INF_LEASE_ON_CLOSE);
  g_assert_null (machine.end_cause);
}

static void
test_first_host_enforces_time_limit (void)
{
  launch ();
  expect_at (readings.funded_end_us - inf_job_grace_us (readings.funded_us),
             INF_LEASE_DO_NOTE_TIME_OVER | INF_LEASE_DO_TERMINATE);
  expect_at (readings.funded_end_us, STOP);
  g_assert_null (machine.end_cause);

  launch ();
  readings.is_first_host = FALSE;
  expect_at (readings.funded_end_us, STOP);
  g_assert_nonnull (machine.end_cause);
}

static void
test_step_server_exit_is_a_failure (void)
{
  launch ();
  readings.is_first_host = FALSE;
  SEND (INF_LEASE_ON_EXIT);
  SEND (INF_LEASE_ON_TIMER);
  SEND (INF_LEASE_ON_SANDBOX_STOPPED);
  g_assert_null (machine.end_cause);
  SEND (INF_LEASE_ON_SPOOL_FINISHED);
  g_assert_nonnull (machine.end_cause);
}

static void
test_earliest_withdrawal_applies (void)
{
  launch ();
  EXPECT (INF_LEASE_DO_TERMINATE, INF_LEASE_ON_WITHDRAW, &(InfCause){ INF_CAUSE_STOPPED_BY_OWNER },
          .notice_s = 60);
  EXPECT (0, INF_LEASE_ON_WITHDRAW, &(InfCause){ INF_CAUSE_PAUSED }, .notice_s = 30);
  EXPECT (0, INF_LEASE_ON_WITHDRAW, &(InfCause){ INF_CAUSE_PAUSED }, .notice_s = 90);
  EXPECT (0, INF_LEASE_ON_OVERDRAWN, &(InfCause){ INF_CAUSE_LEASE_UNPAID });
  expect_at (30 * SECOND, STOP);
  g_assert_cmpint (machine.end_cause->code, ==, INF_CAUSE_STOPPED_BY_OWNER);
}

static void
test_false_notice_ends_lease (void)
{
  launch ();
  SEND (INF_LEASE_ON_NOTICE);
  readings.now_us += SECOND;
  SEND (INF_LEASE_ON_NOTICE);
  expect_at (2 * INF_HOST_POLICY_MAX_NOTICE_S * SECOND, STOP);
  g_assert_nonnull (machine.end_cause);
}

static void
test_staging_does_not_expire (void)
{
  prepare ();
  expect_at (readings.unpaid_us, STOP);
  EXPECT (0, INF_LEASE_ON_STAGED);
  EXPECT (0, INF_LEASE_ON_TIMER);

  prepare ();
  SEND (INF_LEASE_ON_STAGED);
  expect_at (readings.expiry_us, STOP);
}

static void
test_retention_is_bounded (void)
{
  launch ();
  EXPECT (STOP, INF_LEASE_ON_OVER_DISK_LIMIT, &(InfCause){ INF_CAUSE_OVER_DISK_LIMIT });
  SEND (INF_LEASE_ON_SPOOL_FINISHED);
  readings.fetched_us = 599 * SECOND;
  readings.disk_bytes = 5 * INF_UNPAID_MIN_BYTES_PER_S;
  g_assert_cmpint (inf_lease_machine_get_deadline_us (&machine, &readings), ==, 605 * SECOND);
  EXPECT (0, INF_LEASE_ON_DISCARD, &(InfCause){ INF_CAUSE_DISK_NEEDED });
  expect_at (0, INF_LEASE_DO_SETTLE | INF_LEASE_DO_REPORT_STATE);
}

#define FREEZE (INF_LEASE_DO_FREEZE | INF_LEASE_DO_REPORT_STATE)
#define THAW (INF_LEASE_DO_THAW | INF_LEASE_DO_REPORT_STATE)

static void
test_job_is_frozen_while_any_host_has_a_reason (void)
{
  launch ();
  EXPECT (FREEZE, INF_LEASE_ON_OWN_SUSPENSION, .own_reason = INF_SUSPENSION_BATTERY);
  EXPECT (INF_LEASE_DO_REPORT_STATE, INF_LEASE_ON_OTHER_SUSPENSION, .waits_for_others = TRUE);
  readings.now_us = 20000 * SECOND;
  EXPECT (0, INF_LEASE_ON_TIMER);
  EXPECT (INF_LEASE_DO_REPORT_STATE, INF_LEASE_ON_OWN_SUSPENSION,
          .own_reason = INF_SUSPENSION_NONE);
  g_assert_false (inf_lease_machine_has_waited_for_others (&machine, 20599 * SECOND));
  g_assert_true (inf_lease_machine_has_waited_for_others (&machine, 20600 * SECOND));
  EXPECT (THAW, INF_LEASE_ON_OTHER_SUSPENSION, .waits_for_others = FALSE);

  /* The meter moves its own deadlines. */
  readings.funded_end_us = 50000 * SECOND;
  readings.unpaid_us = 50000 * SECOND;
  expect_at (29000 * SECOND, STOP);
  g_assert_cmpint (machine.end_cause->code, ==, INF_CAUSE_LEASE_EXPIRED);
}

static void
test_job_is_frozen_once_it_is_paid_for (void)
{
  prepare ();
  readings.has_voucher = FALSE;
  EXPECT (0, INF_LEASE_ON_OWN_SUSPENSION, .own_reason = INF_SUSPENSION_PAUSED);
  SEND (INF_LEASE_ON_STAGED);
  EXPECT (INF_LEASE_DO_REPORT_STATE, INF_LEASE_ON_LAUNCH);
  readings.has_voucher = TRUE;
  EXPECT (FREEZE | INF_LEASE_DO_SAVE, INF_LEASE_ON_VOUCHER);
}

static void
test_stop_thaws_job_for_its_notice (void)
{
  launch ();
  SEND (INF_LEASE_ON_OWN_SUSPENSION, .own_reason = INF_SUSPENSION_PAUSED);
  EXPECT (THAW | INF_LEASE_DO_TERMINATE, INF_LEASE_ON_WITHDRAW,
          &(InfCause){ INF_CAUSE_STOPPED_BY_OWNER }, .notice_s = 10);
  expect_at (10 * SECOND, STOP);
}

static void
test_sigterm_does_not_escape_a_suspension (void)
{
  launch ();
  EXPECT (0, INF_LEASE_ON_SIGNAL);
  readings.now_us = 100 * SECOND;
  EXPECT (0, INF_LEASE_ON_OWN_SUSPENSION, .own_reason = INF_SUSPENSION_PAUSED);
  expect_at (130 * SECOND, STOP);

  launch ();
  SEND (INF_LEASE_ON_OWN_SUSPENSION, .own_reason = INF_SUSPENSION_PAUSED);
  EXPECT (THAW, INF_LEASE_ON_SIGNAL);
  expect_at (30 * SECOND, STOP);
}

static void
test_waits_end_after_a_day_in_total (void)
{
  launch ();
  readings.slept_us = 20 * G_TIME_SPAN_HOUR;
  SEND (INF_LEASE_ON_OWN_SUSPENSION, .own_reason = INF_SUSPENSION_HOURS);
  readings.now_us = G_TIME_SPAN_HOUR;
  SEND (INF_LEASE_ON_OWN_SUSPENSION, .own_reason = INF_SUSPENSION_NONE);
  SEND (INF_LEASE_ON_OWN_SUSPENSION, .own_reason = INF_SUSPENSION_HOURS);
  expect_at (4 * G_TIME_SPAN_HOUR, THAW | INF_LEASE_DO_TERMINATE);
  g_assert_true (machine.fault.is_reclaimed);

  launch ();
  readings.slept_us = G_TIME_SPAN_DAY;
  expect_at (0, INF_LEASE_DO_TERMINATE);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/lease-machine/exit-is-saved-then-synced", test_exit_is_saved_then_synced);
  g_test_add_func ("/lease-machine/first-host-enforces-time-limit",
                   test_first_host_enforces_time_limit);
  g_test_add_func ("/lease-machine/step-server-exit-is-a-failure",
                   test_step_server_exit_is_a_failure);
  g_test_add_func ("/lease-machine/earliest-withdrawal-applies", test_earliest_withdrawal_applies);
  g_test_add_func ("/lease-machine/false-notice-ends-lease", test_false_notice_ends_lease);
  g_test_add_func ("/lease-machine/staging-does-not-expire", test_staging_does_not_expire);
  g_test_add_func ("/lease-machine/retention-is-bounded", test_retention_is_bounded);
  g_test_add_func ("/lease-machine/job-is-frozen-while-any-host-has-a-reason",
                   test_job_is_frozen_while_any_host_has_a_reason);
  g_test_add_func ("/lease-machine/job-is-frozen-once-it-is-paid-for",
                   test_job_is_frozen_once_it_is_paid_for);
  g_test_add_func ("/lease-machine/stop-thaws-job-for-its-notice",
                   test_stop_thaws_job_for_its_notice);
  g_test_add_func ("/lease-machine/sigterm-does-not-escape-a-suspension",
                   test_sigterm_does_not_escape_a_suspension);
  g_test_add_func ("/lease-machine/waits-end-after-a-day-in-total",
                   test_waits_end_after_a_day_in_total);
  return g_test_run ();
}
