#include "common/inf-rate-limiter.h"

#define START_US G_TIME_SPAN_HOUR

static const InfRate rate = { .per_s = 10, .burst = 3 };

static void
test_burst_then_steady_rate (void)
{
  InfRateLimiter limiter = { 0 };
  guint n_taken = 0;

  for (gint64 now_us = START_US; now_us <= START_US + G_USEC_PER_SEC; now_us += 1000)
    n_taken += inf_rate_limiter_take (&limiter, rate, 1, now_us);
  g_assert_cmpuint (n_taken, ==, 3 + 10);
}

static void
test_refusal_takes_nothing (void)
{
  InfRateLimiter limiter = { 0 };

  g_assert_false (inf_rate_limiter_take (&limiter, rate, 4, START_US));
  g_assert_true (inf_rate_limiter_allows (limiter, rate, 3, START_US));
  g_assert_true (inf_rate_limiter_take (&limiter, rate, 3, START_US));
  g_assert_false (inf_rate_limiter_allows (limiter, rate, 1, START_US));
}

static void
test_debts_add_up (void)
{
  InfRateLimiter limiter = { 0 };

  g_assert_cmpint (inf_rate_limiter_reserve (&limiter, rate, 3, START_US), ==, 0);
  g_assert_cmpint (inf_rate_limiter_reserve (&limiter, rate, 5, START_US), ==, 500000);
  g_assert_cmpint (inf_rate_limiter_reserve (&limiter, rate, 1, START_US), ==, 600000);
  g_assert_cmpint (inf_rate_limiter_reserve (&limiter, rate, 4, 2 * START_US), ==, 100000);
}

static void
test_refund_does_not_overfill (void)
{
  InfRateLimiter limiter = { 0 };

  g_assert_true (inf_rate_limiter_take (&limiter, rate, 3, START_US));
  inf_rate_limiter_refund (&limiter, rate, 100);
  g_assert_false (inf_rate_limiter_take (&limiter, rate, 4, START_US));
  g_assert_true (inf_rate_limiter_take (&limiter, rate, 3, START_US));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/rate-limiter/burst-then-steady-rate", test_burst_then_steady_rate);
  g_test_add_func ("/rate-limiter/refusal-takes-nothing", test_refusal_takes_nothing);
  g_test_add_func ("/rate-limiter/debts-add-up", test_debts_add_up);
  g_test_add_func ("/rate-limiter/refund-does-not-overfill", test_refund_does_not_overfill);
  return g_test_run ();
}
