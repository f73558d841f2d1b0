#include "libinfinity/spec/inf-array-range.h"

#include "common/inf-error.h"
#include "common/inf-slurm-syntax.h"
#include "libinfinity/spec/inf-decimal-range.h"
#include "libinfinity/spec/inf-job-spec.h"

#include <string.h>

/**
 * inf_array_range_parse:
 * @range: (out caller-allocates)
 * @text: as for the --array option of sbatch, such as "1,3,10-20:2%4"
 * @error: #INF_ERROR_INVALID
 */
gboolean
inf_array_range_parse (InfArrayRange *range, const char *text, GError **error)
{
  g_autofree guint32 *indices = NULL;
  guint max_running = 0;
  guint n = inf_slurm_parse_range (text, INF_JOB_SPEC_MAX_TASKS, &indices, &max_running);

  if (n > INF_JOB_SPEC_MAX_TASKS)
    return inf_error_set (error, INF_ERROR_INVALID, "an array can have at most %d tasks",
                          INF_JOB_SPEC_MAX_TASKS);
  if (n == 0 && inf_slurm_has_large_number (text))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "an array can have at most %d tasks, with numbers up to %d",
                          INF_JOB_SPEC_MAX_TASKS, INF_SLURM_MAX_INDEX);
  if (n == 0)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "invalid array '%s': expected numbers such as 1-100, 1,5,9 or 0-90:10%%4",
                          text);
  *range = (InfArrayRange){ g_array_new (FALSE, FALSE, sizeof *indices), max_running };
  g_array_append_vals (range->indices, indices, n);
  return TRUE;
}

static gboolean
number_decimals (InfArrayRange *range, const char *text, GError **error)
{
  guint n_tasks = inf_decimal_range_expand (text, NULL, 0, error);

  if (n_tasks == 0)
    return FALSE;
  if (inf_array_range_parse_or_all (range, strchr (text, '%'), n_tasks, NULL))
    return TRUE;
  return inf_error_set (error, INF_ERROR_INVALID,
                        "invalid array '%s': expected a whole number after the %%", text);
}

/* Like inf_array_range_parse(), but if @text is %NULL or only a limit such as "%4", the indices are
 * 1 to @n_tasks. Decimals are numbered from 1 too. */
gboolean
inf_array_range_parse_or_all (InfArrayRange *range, const char *text, guint n_tasks, GError **error)
{
  if (text && *text != '%')
    return inf_decimal_range_is_meant (text) ? number_decimals (range, text, error)
                                             : inf_array_range_parse (range, text, error);

  g_autofree char *all = g_strdup_printf ("1-%u%s", n_tasks, text ?: "");
  return inf_array_range_parse (range, all, error);
}

void
inf_array_range_clear (InfArrayRange *range)
{
  g_clear_pointer (&range->indices, g_array_unref);
}
