#include "libinfinity/spec/inf-array-range.h"

#include "common/inf-error.h"
#include "libinfinity/spec/inf-job-spec.h"

static gboolean
read_number (const char **text, guint *ret_number)
{
  if (!g_ascii_isdigit (**text))
    return FALSE;
  guint64 number = g_ascii_strtoull (*text, (char **)text, 10);
  *ret_number = (guint)number;
  return number <= G_MAXINT32;
}

static gboolean
skip (const char **text, char expected)
{
  return **text == expected && (*text)++;
}

static int
compare_indices (gconstpointer a, gconstpointer b)
{
  return *(const int *)a - *(const int *)b;
}

/**
 * inf_array_range_parse:
 * @range: (out caller-allocates)
 * @text: as for the --array option of sbatch, such as "1,3,10-20:2%4"
 * @error: #INF_ERROR_INVALID
 */
gboolean
inf_array_range_parse (InfArrayRange *range, const char *text, GError **error)
{
  g_autoptr (GArray) indices = g_array_new (FALSE, FALSE, sizeof (guint32));
  const char *rest = text;
  gboolean has_brackets = skip (&rest, '['), is_valid;
  guint max_running = 0, n_unique = 0;

  do
    {
      guint first = 0, step = 1;

      is_valid = read_number (&rest, &first);
      guint last = first;
      if (is_valid && skip (&rest, '-'))
        is_valid = read_number (&rest, &last) && last >= first
                   && (!skip (&rest, ':') || (read_number (&rest, &step) && step > 0));
      if (is_valid && (last - first) / step >= INF_JOB_SPEC_MAX_TASKS - indices->len)
        return inf_error_set (error, INF_ERROR_INVALID, "an array can have at most %d tasks",
                              INF_JOB_SPEC_MAX_TASKS);
      for (guint index = first; is_valid && index <= last; index += step)
        g_array_append_val (indices, index);
    }
  while (is_valid && skip (&rest, ','));
  if (!is_valid || (has_brackets && !skip (&rest, ']'))
      || (skip (&rest, '%') && !read_number (&rest, &max_running)) || *rest)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "invalid array '%s': expected numbers such as 1-100, 1,5,9 or 0-90:10%%4",
                          text);

  g_array_sort (indices, compare_indices);
  guint32 *all = (guint32 *)indices->data;
  for (guint i = 0; i < indices->len; i++)
    if (n_unique == 0 || all[i] != all[n_unique - 1])
      all[n_unique++] = all[i];
  g_array_set_size (indices, n_unique);
  *range = (InfArrayRange){ g_steal_pointer (&indices), max_running };
  return TRUE;
}

/* Like inf_array_range_parse(), but if @text is %NULL or only a limit such as "%4", the indices are
 * 1 to @n_tasks. */
gboolean
inf_array_range_parse_or_all (InfArrayRange *range, const char *text, guint n_tasks, GError **error)
{
  g_autofree char *all = g_strdup_printf ("1-%u%s", n_tasks, text ?: "");

  return inf_array_range_parse (range, text && *text != '%' ? text : all, error);
}

void
inf_array_range_clear (InfArrayRange *range)
{
  g_clear_pointer (&range->indices, g_array_unref);
}
