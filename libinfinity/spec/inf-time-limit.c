#include "libinfinity/spec/inf-time-limit.h"

#include "common/inf-hint.h"
#include "common/inf-quantity.h"

/* The warning that a job is about to reach its time limit. */

#define WARNING_PART 5
#define MAX_WARNING_US G_TIME_SPAN_HOUR
/* Nobody could react to a warning about a shorter limit. */
#define MIN_LIMIT_US (10 * G_TIME_SPAN_SECOND)

/* Returns whether the last fifth of the limit, but at most its last hour, has begun. */
gboolean
inf_time_limit_is_near (guint64 limit_us, gint64 elapsed_us)
{
  gint64 left_us = (gint64)limit_us - elapsed_us;

  return limit_us >= MIN_LIMIT_US && left_us > 0
         && left_us <= MIN ((gint64)limit_us / WARNING_PART, MAX_WARNING_US);
}

/* Returns: (transfer full): one line, which ends with the command that extends the job */
char *
inf_time_limit_format_warning (const char *job_name, guint64 limit_us, gint64 elapsed_us)
{
  gint64 left_us = MAX ((gint64)limit_us - elapsed_us, G_TIME_SPAN_SECOND);
  gint64 unit_us = left_us > 2 * G_TIME_SPAN_MINUTE ? G_TIME_SPAN_MINUTE : G_TIME_SPAN_SECOND;
  g_autofree char *left
      = inf_quantity_format_limit ((guint64)((left_us + unit_us / 2) / unit_us * unit_us));
  g_autofree char *limit = inf_quantity_format_limit (limit_us);
  g_autofree char *quoted = inf_hint_quote (job_name);

  return g_strdup_printf ("warning: job %s reaches its time limit of %s in %s; to add an hour, run "
                          "'infinity job extend %s 1h'",
                          job_name, limit, left, quoted);
}
