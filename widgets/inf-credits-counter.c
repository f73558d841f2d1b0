#include "widgets/inf-credits-counter.h"

/* The displayed amount stops counting up or down after this long without a new reported amount. */
#define STALE_US (10 * G_USEC_PER_SEC)
/* The smallest visible changes, in microcredits. */
#define COARSE_STEP 10000
#define FINE_STEP 100
#define MIN_WAIT_MS 100
#define MAX_WAIT_MS 1000

/**
 * inf_credits_counter_update:
 * @counter: must be zeroed before the first call
 * @rate: the expected change in microcredits per second
 * @now_us: monotonic time
 *
 * Reports a new amount, which the displayed value then moves toward.
 */
void
inf_credits_counter_update (InfCreditsCounter *counter, gint64 ucredits, double rate, gint64 now_us)
{
  gint64 shown = counter->is_set ? inf_credits_counter_get (counter, now_us) : ucredits;

  *counter = (InfCreditsCounter){ shown, ucredits, now_us, rate, TRUE };
}

/**
 * inf_credits_counter_get:
 *
 * Returns the amount to display in microcredits. @now_us must not precede the last update.
 */
gint64
inf_credits_counter_get (const InfCreditsCounter *counter, gint64 now_us)
{
  gint64 since_us = CLAMP (now_us - counter->from_us, 0, STALE_US);
  double extrapolated = counter->rate * (double)since_us / G_USEC_PER_SEC;
  double left = 1 - (double)MIN (since_us, INF_CREDITS_GLIDE_US) / INF_CREDITS_GLIDE_US;
  double behind = (double)(counter->from_ucredits - counter->to_ucredits);

  /* Approach the reported amount with a quadratic ease-out. */
  return counter->to_ucredits + (gint64)(extrapolated + behind * left * left);
}

/**
 * inf_credits_counter_get_wait_ms:
 *
 * Returns the delay until the displayed text next changes, or 0 if the amount is constant. Amounts
 * are displayed with two decimals, or four if they are below 0.01. @now_us must not precede the
 * last update.
 */
guint
inf_credits_counter_get_wait_ms (const InfCreditsCounter *counter, gint64 now_us)
{
  gint64 since_us = now_us - counter->from_us;
  double step = ABS (counter->to_ucredits) < COARSE_STEP ? FINE_STEP : COARSE_STEP;

  if (since_us < INF_CREDITS_GLIDE_US && counter->from_ucredits != counter->to_ucredits)
    return MIN_WAIT_MS;
  if (counter->rate == 0 || since_us >= STALE_US)
    return 0;
  return (guint)CLAMP (step / ABS (counter->rate) / 2 * 1000, MIN_WAIT_MS, MAX_WAIT_MS);
}
