#pragma once

#include <glib.h>

/**
 * InfBackoff:
 * @first_us: the delay before the first retry
 * @factor: the growth of the delay with each further retry; at least 1
 * @max_us: the longest delay
 *
 * The delays between the attempts of an operation. Callers count their retries, and reset the count
 * after a success.
 */
typedef struct
{
  gint64 first_us;
  double factor;
  gint64 max_us;
} InfBackoff;

gint64 inf_backoff_get_delay_us (const InfBackoff *backoff, guint n_retries);
guint inf_backoff_add_timeout (const InfBackoff *backoff, guint *n_retries, GSourceFunc func,
                               gpointer data);
