#include "common/inf-rate-limiter.h"

/* The generic cell rate algorithm (ITU-T I.371, annex A): a token bucket that needs no refilling,
 * because it stores a time instead of a number of tokens. */

static gint64
get_refill_us (InfRate rate, double n)
{
  return (gint64)(n * G_USEC_PER_SEC / rate.per_s + 0.5);
}

/**
 * inf_rate_limiter_reserve:
 *
 * Takes @n tokens, even if that leaves a debt. Later callers wait for earlier debts too.
 *
 * Returns: the delay until the tokens may be used, in microseconds
 */
gint64
inf_rate_limiter_reserve (InfRateLimiter *limiter, InfRate rate, guint64 n, gint64 now_us)
{
  limiter->full_us = MAX (limiter->full_us, now_us) + get_refill_us (rate, (double)n);
  return MAX (limiter->full_us - now_us - get_refill_us (rate, rate.burst), 0);
}

/* Returns: whether the bucket holds @n tokens */
gboolean
inf_rate_limiter_allows (InfRateLimiter limiter, InfRate rate, guint64 n, gint64 now_us)
{
  return inf_rate_limiter_reserve (&limiter, rate, n, now_us) == 0;
}

/* Takes @n tokens, or none if the bucket holds fewer. Returns: whether they were taken */
gboolean
inf_rate_limiter_take (InfRateLimiter *limiter, InfRate rate, guint64 n, gint64 now_us)
{
  return inf_rate_limiter_allows (*limiter, rate, n, now_us)
         && inf_rate_limiter_reserve (limiter, rate, n, now_us) == 0;
}

/* Puts @n tokens back, as far as the bucket has space. */
void
inf_rate_limiter_refund (InfRateLimiter *limiter, InfRate rate, guint64 n)
{
  limiter->full_us -= get_refill_us (rate, (double)n);
}
