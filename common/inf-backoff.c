#include "common/inf-backoff.h"

/* Returns: the delay before the next retry, after @n_retries earlier ones */
gint64
inf_backoff_get_delay_us (const InfBackoff *backoff, guint n_retries)
{
  double delay_us = (double)backoff->first_us;

  for (guint i = 0; i < n_retries && delay_us < backoff->max_us; i++)
    delay_us *= backoff->factor;
  return MIN ((gint64)delay_us, backoff->max_us);
}

/**
 * inf_backoff_add_timeout:
 * @n_retries: (inout): the retries so far; incremented
 *
 * Schedules the next retry like g_timeout_add().
 *
 * Returns: the id of the source
 */
guint
inf_backoff_add_timeout (const InfBackoff *backoff, guint *n_retries, GSourceFunc func,
                         gpointer data)
{
  return g_timeout_add ((guint)(inf_backoff_get_delay_us (backoff, (*n_retries)++) / 1000), func,
                        data);
}
