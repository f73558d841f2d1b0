#pragma once

#include <glib.h>

/**
 * InfRate:
 * @per_s: the tokens added per second; must be positive
 * @burst: the most tokens that can accumulate
 */
typedef struct
{
  double per_s;
  double burst;
} InfRate;

/**
 * InfRateLimiter:
 * @full_us: the monotonic time at which the bucket is full again
 *
 * A token bucket, which is full when zeroed. Each call takes the rate, so that many buckets can
 * share one and it can change. Not thread-safe.
 */
typedef struct
{
  gint64 full_us;
} InfRateLimiter;

gboolean inf_rate_limiter_allows (InfRateLimiter limiter, InfRate rate, guint64 n, gint64 now_us);
gboolean inf_rate_limiter_take (InfRateLimiter *limiter, InfRate rate, guint64 n, gint64 now_us);
gint64 inf_rate_limiter_reserve (InfRateLimiter *limiter, InfRate rate, guint64 n, gint64 now_us);
void inf_rate_limiter_refund (InfRateLimiter *limiter, InfRate rate, guint64 n);
