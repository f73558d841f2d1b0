#include "grid/submit/task/inf-task-query.h"

#include "common/inf-error.h"

gboolean
inf_task_query_matches (const InfTaskQuery *query, InfArrayTaskState state)
{
  return !*query->state || g_str_equal (query->state, inf_array_task_state_names[state]);
}

/* Counts the next task, which has @state. Returns: whether the query's function must get it */
gboolean
inf_task_query_count (InfTaskQuery *query, InfArrayTaskState state)
{
  if (!inf_task_query_matches (query, state))
    return FALSE;
  query->n_matching++;
  return query->n_matching > query->offset && query->n_matching - query->offset <= query->limit;
}

/* Counts those of the next @n_tasks that are outside the page whatever their states.
 * Returns: their number */
guint
inf_task_query_skip (InfTaskQuery *query, guint n_tasks)
{
  guint n_skipped = 0;

  if (*query->state)
    return 0;
  if (query->n_matching < query->offset)
    n_skipped = MIN (query->offset - query->n_matching, n_tasks);
  else if (query->n_matching - query->offset >= query->limit)
    n_skipped = n_tasks;
  query->n_matching += n_skipped;
  return n_skipped;
}

/* Checks the `state` that a client has sent for a query. */
gboolean
inf_task_query_check_state (const char *state, GError **error)
{
  if (*state && !g_strv_contains (inf_array_task_state_names, state))
    return inf_error_set (error, INF_ERROR_INVALID, "unknown task state '%s'", state);
  return TRUE;
}
