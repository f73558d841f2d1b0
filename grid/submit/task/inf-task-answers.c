#include "grid/submit/task/inf-task-answers.h"

#include <math.h>

/* Returns whether all of @text (nullable) is one finite number. */
static gboolean
parse_number (const char *text, double *ret_number)
{
  char *end;

  if (!text)
    return FALSE;
  *ret_number = g_ascii_strtod (text, &end);
  return end != text && *end == '\0' && isfinite (*ret_number);
}

static int
compare_values (gconstpointer a, gconstpointer b)
{
  const InfTaskAnswer *first = a;
  const InfTaskAnswer *second = b;

  if (first->value == second->value)
    return 0;
  return first->value < second->value ? -1 : 1;
}

/* Keeps the lowest and the highest point of each group, so that no peak disappears. */
static GArray *
decimate (const GArray *all)
{
  const InfTaskAnswer *points = (const InfTaskAnswer *)all->data;
  GArray *kept = g_array_new (FALSE, FALSE, sizeof *points);
  guint64 n_groups = INF_ARRAY_MAX_POINTS / 2;

  for (guint64 group = 0; group < n_groups; group++)
    {
      guint start = group * all->len / n_groups;
      guint end = (group + 1) * all->len / n_groups;
      guint lowest = start;
      guint highest = start;

      for (guint i = start; i < end; i++)
        {
          if (points[i].answer < points[lowest].answer)
            lowest = i;
          if (points[i].answer >= points[highest].answer)
            highest = i;
        }
      g_array_append_val (kept, points[MIN (lowest, highest)]);
      g_array_append_val (kept, points[MAX (lowest, highest)]);
    }
  return kept;
}

/**
 * inf_task_answers_list_points:
 * @rows: from inf_task_table_list_rows()
 *
 * Returns: (transfer full) (element-type InfTaskAnswer): at most %INF_ARRAY_MAX_POINTS of the done
 *   tasks whose value and answer are numbers, sorted by value. Unless there are none, an array of
 *   indices adds its first and last one with the answer NaN, so that a plot can span them
 */
GArray *
inf_task_answers_list_points (const InfTaskTable *table, const InfTaskRow **rows)
{
  g_autoptr (GArray) points = g_array_new (FALSE, FALSE, sizeof (InfTaskAnswer));

  for (guint i = 0; i < table->n_tasks; i++)
    {
      InfTaskAnswer point = { .value = inf_task_table_get_index (table, i) };

      if (rows[i]->state != INF_ARRAY_TASK_DONE || !parse_number (rows[i]->line, &point.answer))
        continue;
      if (table->values && !parse_number (table->values[i], &point.value))
        continue;
      g_array_append_val (points, point);
    }
  /* Indices are sorted already. */
  if (table->values)
    g_array_sort (points, compare_values);
  GArray *listed = points->len > INF_ARRAY_MAX_POINTS ? decimate (points) : g_array_ref (points);
  if (table->values || listed->len == 0)
    return listed;
  InfTaskAnswer first = { inf_task_table_get_index (table, 0), NAN };
  InfTaskAnswer last = { inf_task_table_get_index (table, table->n_tasks - 1), NAN };
  g_array_prepend_val (listed, first);
  g_array_append_val (listed, last);
  return listed;
}
