#include "common/inf-error.h"
#include "grid/host/lease/inf-meter-host.h"
#include "grid/lease/inf-price.h"
#include "tests/grid/lease/inf-market-fixture.h"

#define SECOND ((gint64)G_USEC_PER_SEC)
#define PRICE 1000 /* one micro-credit per millisecond */
#define HOUR (3600 * SECOND)
#define T0 (100 * SECOND)

static InfVoucherSchedule
make_schedule (gint64 funded_us)
{
  return (InfVoucherSchedule){ 2 * SECOND, (guint64)funded_us / 1000, T0 };
}

static InfMeterHost *
new_host (void)
{
  g_autoptr (InfLease) lease = fixture_lease (PRICE);

  return inf_meter_host_new (lease);
}

static void
deliver (InfVoucherSchedule *schedule, InfMeterHost *host, gint64 now_us)
{
  schedule->is_unacknowledged = FALSE;
  if (!host)
    return;
  g_assert_true (
      inf_meter_host_pay (host, &(InfVoucher){ .covers_ms = schedule->covers_ms }, now_us, NULL));
  inf_meter_host_fund (host, schedule->funded_ms);
}

/* Delivers the vouchers that are due until @until_us. @host may be %NULL. */
static void
run (InfVoucherSchedule *schedule, InfMeterHost *host, gint64 until_us)
{
  gint64 now_us;

  while ((now_us = inf_voucher_schedule_get_due_us (schedule)) <= until_us)
    {
      g_assert_true (inf_voucher_schedule_renew (schedule, now_us));
      deliver (schedule, host, now_us);
    }
}

static void
test_first_step_is_paid_in_advance (void)
{
  InfVoucherSchedule schedule = make_schedule (HOUR);

  g_assert_true (inf_voucher_schedule_renew (&schedule, T0));
  g_assert_cmpuint (schedule.covers_ms, ==, 2000);
}

static void
test_next_step_is_paid_when_half_is_left (void)
{
  InfVoucherSchedule schedule = make_schedule (HOUR);

  run (&schedule, NULL, T0);
  g_assert_false (inf_voucher_schedule_renew (&schedule, T0 + SECOND - 1));
  g_assert_true (inf_voucher_schedule_renew (&schedule, T0 + SECOND));
  g_assert_cmpuint (schedule.covers_ms, ==, 3000);
}

static void
test_exposure_is_one_step (void)
{
  InfVoucherSchedule schedule = make_schedule (HOUR);

  for (gint64 now_us = T0; now_us < T0 + 60 * SECOND; now_us += SECOND / 7)
    {
      run (&schedule, NULL, now_us);
      guint64 elapsed_ms = inf_price_served_ms (now_us - T0);
      guint64 signed_ms = schedule.covers_ms;
      g_assert_cmpuint (signed_ms, <=, elapsed_ms + 2000);
      g_assert_cmpuint (signed_ms + 1, >=, elapsed_ms + 1000);
    }
}

static void
test_no_payment_without_acknowledgement (void)
{
  InfVoucherSchedule schedule = make_schedule (HOUR);

  g_assert_true (inf_voucher_schedule_renew (&schedule, T0));
  g_assert_false (inf_voucher_schedule_renew (&schedule, T0 + HOUR));
  g_assert_cmpuint (schedule.covers_ms, ==, 2000);
}

static void
test_payments_end_with_the_funded_time (void)
{
  InfVoucherSchedule schedule = make_schedule (10 * SECOND);
  g_autoptr (InfMeterHost) host = new_host ();

  run (&schedule, host, T0 + HOUR);
  g_assert_cmpuint (schedule.covers_ms, ==, 10000);
  g_assert_cmpint (inf_meter_host_get_funded_for_us (host, T0 + 9 * SECOND), ==, SECOND);
}

static void
test_long_step_pays_all_at_once (void)
{
  InfVoucherSchedule schedule = { INF_LEASE_MAX_ADVANCE_US, 60000, T0 };

  run (&schedule, NULL, T0);
  g_assert_cmpuint (schedule.covers_ms, ==, 60000);
  g_assert_false (inf_voucher_schedule_renew (&schedule, T0 + 50 * SECOND));
  schedule.funded_ms = 90000;
  g_assert_true (inf_voucher_schedule_renew (&schedule, T0 + 50 * SECOND));
  g_assert_cmpuint (schedule.covers_ms, ==, 90000);
}

static void
test_free_lease_is_kept_alive_by_vouchers (void)
{
  g_autoptr (InfLease) lease = fixture_lease (0);
  InfVoucherSchedule schedule = make_schedule (HOUR);
  g_autoptr (InfMeterHost) host = inf_meter_host_new (lease);

  run (&schedule, host, T0 + 60 * SECOND);
  g_assert_cmpint (inf_meter_host_get_deadline_us (host), >, T0 + 62 * SECOND);
  g_assert_cmpint (inf_meter_host_get_deadline_us (host), <=, T0 + 64 * SECOND);
  g_assert_cmpuint (inf_meter_host_get_earned_ucredits (host, T0 + 62 * SECOND), ==, 0);
}

static void
test_host_stops_when_pay_and_grace_are_over (void)
{
  g_autoptr (InfMeterHost) host = new_host ();
  InfVoucher voucher = { .covers_ms = 2000 };

  g_assert_true (inf_meter_host_pay (host, &voucher, T0 + 5, NULL));
  g_assert_cmpint (inf_meter_host_get_deadline_us (host), ==, T0 + 5 + 4 * SECOND);
  inf_meter_host_finish (host, T0 + 5 + 4 * SECOND);
  InfBill bill;
  g_assert_true (inf_meter_host_get_bill (host, &bill));
  g_assert_cmpuint (bill.served_ms, ==, 2000);
}

static void
test_host_stops_an_unpaid_launch (void)
{
  g_autoptr (InfMeterHost) host = new_host ();

  g_assert_cmpint (inf_meter_host_get_deadline_us (host), ==, G_MAXINT64);
  inf_meter_host_launched (host, T0);
  inf_meter_host_launched (host, T0 + SECOND);
  g_assert_cmpint (inf_meter_host_get_deadline_us (host), ==, T0 + INF_PAY_FIRST_US);
}

static void
test_same_voucher_twice_counts_once (void)
{
  g_autoptr (InfMeterHost) host = new_host ();
  InfVoucher voucher = { .covers_ms = 2000 };

  g_assert_true (inf_meter_host_pay (host, &voucher, T0, NULL));
  g_assert_true (inf_meter_host_pay (host, &voucher, T0 + SECOND, NULL));
  g_assert_cmpuint (inf_meter_host_get_prepaid_ucredits (host), ==, 2000);
  g_assert_cmpint (inf_meter_host_get_deadline_us (host), ==, T0 + 4 * SECOND);
}

static void
test_voucher_never_lowers_the_amount (void)
{
  g_autoptr (InfMeterHost) host = new_host ();
  InfVoucher more = { .covers_ms = 3000 };
  InfVoucher less = { .covers_ms = 2999 };

  g_assert_true (inf_meter_host_pay (host, &more, T0, NULL));
  g_assert_true (inf_meter_host_pay (host, &less, T0, NULL));
  g_assert_cmpuint (inf_meter_host_get_prepaid_ucredits (host), ==, 3000);
}

static void
test_voucher_after_the_end_is_rejected (void)
{
  g_autoptr (InfMeterHost) host = new_host ();
  InfVoucher voucher = { .covers_ms = 3000 };
  g_autoptr (GError) error = NULL;

  inf_meter_host_finish (host, T0);
  g_assert_false (inf_meter_host_pay (host, &voucher, T0, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_EXPIRED);
}

static void
test_both_sides_agree_to_the_micro_credit (void)
{
  g_autoptr (InfLease) lease = fixture_lease (777);
  InfVoucherSchedule schedule = make_schedule (HOUR);
  g_autoptr (InfMeterHost) host = inf_meter_host_new (lease);
  InfBill bill;

  run (&schedule, host, T0 + 7 * SECOND);
  inf_meter_host_finish (host, T0 + 7654321);
  inf_meter_host_finish (host, T0 + 9 * SECOND);
  g_assert_true (inf_meter_host_get_bill (host, &bill));
  g_assert_cmpuint (bill.served_ms, ==, 7655);
  g_assert_cmpuint (bill.amount_ucredits, ==, (7655 * 777 + 999) / 1000);
  guint64 signed_ucredits = inf_voucher_make (lease, schedule.covers_ms).cumulative_ucredits;
  g_assert_cmpuint (bill.amount_ucredits, <, signed_ucredits);
  g_assert_cmpuint (inf_bill_get_payable_ucredits (&bill, signed_ucredits), ==,
                    bill.amount_ucredits);
}

/* A submitter that never starts its program holds the slots only for a limited time, which still
 * allows large inputs over a slow link. */
static void
test_waiting_for_a_program_is_bounded (void)
{
  g_autoptr (InfMeterHost) host = new_host ();
  const gint64 base_us = 600 * SECOND;

  inf_meter_host_expect (host, T0, 0);
  g_assert_cmpint (inf_meter_host_get_deadline_us (host), ==, T0 + 60 * SECOND);
  inf_meter_host_note_progress (host, T0 + base_us - SECOND);
  g_assert_cmpint (inf_meter_host_get_deadline_us (host), ==, T0 + base_us);
  inf_meter_host_expect (host, T0 + base_us + HOUR - SECOND, 16384 * 3600);
  g_assert_cmpint (inf_meter_host_get_deadline_us (host), ==, T0 + base_us + HOUR);
  /* A lease that has waited for the download of another one lacks nothing itself. */
  inf_meter_host_expect (host, T0 + base_us + HOUR - SECOND, 0);
  g_assert_cmpint (inf_meter_host_get_deadline_us (host), ==, T0 + base_us + HOUR);
  inf_meter_host_expect (host, T0 + 24 * HOUR - SECOND, G_MAXUINT64);
  g_assert_cmpint (inf_meter_host_get_deadline_us (host), ==, T0 + 24 * HOUR);
  inf_meter_host_launched (host, T0 + 24 * HOUR);
  g_assert_cmpint (inf_meter_host_get_deadline_us (host), ==, T0 + 24 * HOUR + 10 * SECOND);
}

static void
test_clock_starts_at_the_launch (void)
{
  g_autoptr (InfMeterHost) host = new_host ();

  inf_meter_host_launched (host, T0);
  inf_meter_host_stop_clock (host, T0 + SECOND);
  inf_meter_host_pay (host, &(InfVoucher){ .covers_ms = 2000 }, T0 + 9 * SECOND, NULL);
  g_assert_cmpuint (inf_meter_host_get_served_ms (host, T0 + 9 * SECOND), ==, 1000);
}

static void
test_all_time_is_accounted_for (void)
{
  g_autoptr (InfMeterHost) host = new_host ();

  inf_meter_host_expect (host, T0, 3000000);
  inf_meter_host_launched (host, T0 + 10 * SECOND);
  inf_meter_host_pay (host, &(InfVoucher){ .covers_ms = 2000 }, T0 + 15 * SECOND, NULL);
  inf_meter_host_stop_clock (host, T0 + 16 * SECOND);
  inf_meter_host_finish (host, T0 + 17 * SECOND);
  InfUsedTime used = inf_meter_host_take_used_time (host, T0 + 30 * SECOND);
  g_assert_cmpint (used.paid_us, ==, 2 * SECOND);
  g_assert_cmpint (used.unpaid_us[INF_UNPAID_TRANSFERRING], ==, 3 * SECOND);
  g_assert_cmpint (used.unpaid_us[INF_UNPAID_WAITING], ==, 8 * SECOND);
  g_assert_cmpint (used.unpaid_us[INF_UNPAID_RUNNING], ==, 4 * SECOND);
  g_assert_cmpint (used.unpaid_us[INF_UNPAID_STORING], ==, 13 * SECOND - used.paid_us);
  used = inf_meter_host_take_used_time (host, T0 + 30 * SECOND);
  g_assert_cmpmem (&used, sizeof used, &(InfUsedTime){ 0 }, sizeof used);
  g_assert_cmpint (inf_meter_host_get_retention_us (host), ==, 7 * 24 * HOUR);
}

static void
test_downtime_is_not_unpaid_running (void)
{
  g_autoptr (InfMeterHost) host = new_host ();

  inf_meter_host_restore (host, 2000, HOUR / 2, HOUR);
  inf_meter_host_stop_clock (host, HOUR);
  g_assert_cmpint (inf_meter_host_take_used_time (host, HOUR).unpaid_us[INF_UNPAID_RUNNING], ==, 0);
}

static InfLease *
patient_lease (void)
{
  g_autoptr (InfLease) usual = fixture_lease (PRICE);
  g_autoptr (InfKeypair) host = fixture_keypair (1);
  InfLeaseTerms terms = *inf_lease_get_terms (usual);

  terms.grace_us = 60 * SECOND;
  return inf_lease_sign (&terms, host);
}

static void
test_both_meters_pause_in_an_outage (void)
{
  g_autoptr (InfLease) lease = patient_lease ();
  g_autoptr (InfMeterHost) host = inf_meter_host_new (lease);
  InfVoucherSchedule schedule = make_schedule (HOUR);
  const gint64 back_us = T0 + 65 * SECOND, end_us = back_us + 10 * SECOND;
  InfBill bill;

  run (&schedule, host, T0 + 9 * SECOND);
  g_assert_true (inf_voucher_schedule_renew (&schedule, T0 + 10 * SECOND));
  g_assert_false (inf_voucher_schedule_renew (&schedule, back_us));
  g_assert_cmpint (inf_meter_host_get_deadline_us (host), >, back_us);
  deliver (&schedule, host, back_us);
  g_assert_true (inf_voucher_schedule_renew (&schedule, back_us));
  deliver (&schedule, host, back_us);
  g_assert_cmpint (inf_meter_host_get_funded_for_us (host, back_us), ==, T0 + HOUR - back_us);
  run (&schedule, host, end_us);
  inf_meter_host_finish (host, end_us);
  inf_meter_host_get_bill (host, &bill);
  g_assert_cmpuint (bill.served_ms, ==, 21000);
  g_assert_cmpuint (schedule.covers_ms, ==, 24000);
}

static void
test_feigned_outages_are_bounded (void)
{
  g_autoptr (InfLease) lease = patient_lease ();
  g_autoptr (InfMeterHost) host = inf_meter_host_new (lease);
  gint64 now_us = T0;

  for (guint i = 1; i <= 100; i++)
    {
      inf_meter_host_pay (host, &(InfVoucher){ .covers_ms = i * 1000 }, now_us, NULL);
      now_us = inf_meter_host_get_deadline_us (host);
    }
  g_assert_cmpint (now_us - T0, ==, (100 + 2 * 60 + 10) * SECOND);
}

/* The amount recorded with a voucher must never exceed the later bill. A host that is killed in
 * between relies on that record, and would reject the submitter's settlement. */
static void
test_late_voucher_does_not_add_to_the_bill (void)
{
  g_autoptr (InfMeterHost) host = new_host ();
  InfVoucher first = { .covers_ms = 2000 };
  InfVoucher late = { .covers_ms = 3000 };
  InfBill bill;

  g_assert_true (inf_meter_host_pay (host, &first, T0, NULL));
  inf_meter_host_stop_clock (host, T0 + SECOND);
  inf_meter_host_stop_clock (host, T0 + 2 * SECOND);
  g_assert_true (inf_meter_host_pay (host, &late, T0 + SECOND + 5000, NULL));
  guint64 recorded_ms = inf_meter_host_get_served_ms (host, T0 + SECOND + 5000);
  inf_meter_host_finish (host, T0 + 3 * SECOND);
  g_assert_true (inf_meter_host_get_bill (host, &bill));
  g_assert_cmpuint (bill.served_ms, ==, 1000);
  g_assert_cmpuint (recorded_ms, ==, bill.served_ms);
}

static void
test_excessive_bill_is_rejected (void)
{
  g_assert_cmpuint (inf_bill_get_payable_ucredits (&(InfBill){ .amount_ucredits = 9001 }, 9000), ==,
                    9000);
}

static void
test_lost_host_is_paid_the_last_voucher (void)
{
  g_assert_cmpuint (inf_bill_get_payable_ucredits (NULL, 9000), ==, 9000);
}

static void
test_unused_lease_costs_nothing (void)
{
  g_autoptr (InfLease) lease = fixture_lease (PRICE);
  g_autoptr (InfMeterHost) host = inf_meter_host_new (lease);
  InfBill bill;

  inf_meter_host_finish (host, T0);
  g_assert_true (inf_meter_host_get_bill (host, &bill));
  g_assert_cmpuint (bill.amount_ucredits, ==, 0);
}

#define ADD(name, func) g_test_add_func ("/meter/" name, func)

static void
test_suspended_time_is_free_and_endless (void)
{
  g_autoptr (InfMeterHost) host = new_host ();
  InfVoucherSchedule schedule = make_schedule (HOUR);

  inf_meter_host_expect (host, T0, 0);
  inf_meter_host_launched (host, T0);
  run (&schedule, host, T0 + 10 * SECOND);
  gint64 deadline_us = inf_meter_host_get_deadline_us (host);
  inf_meter_host_set_suspended (host, TRUE, T0 + 10 * SECOND);
  g_assert_cmpint (inf_meter_host_get_deadline_us (host), ==, G_MAXINT64);
  g_assert_cmpuint (inf_meter_host_get_served_ms (host, T0 + 5 * HOUR), ==, 10000);
  g_assert_cmpint (inf_meter_host_get_funded_for_us (host, T0 + 5 * HOUR), ==, HOUR - 10 * SECOND);

  inf_meter_host_set_suspended (host, FALSE, T0 + 10 * SECOND + 5 * HOUR);
  g_assert_cmpint (inf_meter_host_get_deadline_us (host), ==, deadline_us + 5 * HOUR);
  const InfUsedTime used = inf_meter_host_take_used_time (host, T0 + 11 * SECOND + 5 * HOUR);
  g_assert_cmpint (used.paid_us, ==, 11 * SECOND);
  for (guint kind = 0; kind < INF_UNPAID_N_KINDS; kind++)
    g_assert_cmpint (used.unpaid_us[kind], ==, 0);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("bounded-wait", test_waiting_for_a_program_is_bounded);
  ADD ("clock-starts-at-the-launch", test_clock_starts_at_the_launch);
  ADD ("all-time-is-accounted-for", test_all_time_is_accounted_for);
  ADD ("downtime-is-not-unpaid-running", test_downtime_is_not_unpaid_running);
  ADD ("suspended-time", test_suspended_time_is_free_and_endless);
  ADD ("outage", test_both_meters_pause_in_an_outage);
  ADD ("feigned-outages", test_feigned_outages_are_bounded);
  ADD ("late-voucher", test_late_voucher_does_not_add_to_the_bill);
  ADD ("first-step-is-paid-in-advance", test_first_step_is_paid_in_advance);
  ADD ("next-step-is-paid-when-half-is-left", test_next_step_is_paid_when_half_is_left);
  ADD ("exposure-is-one-step", test_exposure_is_one_step);
  ADD ("no-payment-without-acknowledgement", test_no_payment_without_acknowledgement);
  ADD ("payments-end-with-the-funded-time", test_payments_end_with_the_funded_time);
  ADD ("long-step-pays-all-at-once", test_long_step_pays_all_at_once);
  ADD ("free-lease-is-kept-alive-by-vouchers", test_free_lease_is_kept_alive_by_vouchers);
  ADD ("host-stops-when-pay-and-grace-are-over", test_host_stops_when_pay_and_grace_are_over);
  ADD ("host-stops-an-unpaid-launch", test_host_stops_an_unpaid_launch);
  ADD ("same-voucher-twice-counts-once", test_same_voucher_twice_counts_once);
  ADD ("voucher-never-lowers-the-amount", test_voucher_never_lowers_the_amount);
  ADD ("voucher-after-the-end-is-rejected", test_voucher_after_the_end_is_rejected);
  ADD ("both-sides-agree-to-the-micro-credit", test_both_sides_agree_to_the_micro_credit);
  ADD ("excessive-bill-is-rejected", test_excessive_bill_is_rejected);
  ADD ("lost-host-is-paid-the-last-voucher", test_lost_host_is_paid_the_last_voucher);
  ADD ("unused-lease-costs-nothing", test_unused_lease_costs_nothing);
  return g_test_run ();
}
