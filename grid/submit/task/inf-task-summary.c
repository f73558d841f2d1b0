#include "grid/submit/task/inf-task-summary.h"

/* Further kinds of error are not counted. This bounds the work for each update. */
#define MAX_ERRORS 1000

typedef struct
{
  guint n_tasks;
  guint first_position;
} Error;

struct _InfTaskSummary
{
  guint n_added;
  guint group_size;
  guint counts[INF_ARRAY_TASK_CANCELLED + 1];
  char map[INF_ARRAY_MAX_MAP_LENGTH + 1];
  guint8 shown_importance[INF_ARRAY_MAX_MAP_LENGTH];
  GHashTable *errors; /* hash → Error */
  Error most_common;
};

/* @n_tasks: how many will be added */
InfTaskSummary *
inf_task_summary_new (guint n_tasks)
{
  InfTaskSummary *self = g_new0 (InfTaskSummary, 1);

  self->group_size = (MAX (n_tasks, 1) - 1) / INF_ARRAY_MAX_MAP_LENGTH + 1;
  self->errors = g_hash_table_new_full (NULL, NULL, NULL, g_free);
  return self;
}

void
inf_task_summary_free (InfTaskSummary *self)
{
  g_hash_table_unref (self->errors);
  g_free (self);
}

static void
count_error (InfTaskSummary *self, guint hash)
{
  Error *error = g_hash_table_lookup (self->errors, GUINT_TO_POINTER (hash));

  if (!error && g_hash_table_size (self->errors) == MAX_ERRORS)
    return;
  if (!error)
    {
      error = g_new0 (Error, 1);
      error->first_position = self->n_added;
      g_hash_table_insert (self->errors, GUINT_TO_POINTER (hash), error);
    }
  error->n_tasks++;
  if (error->n_tasks > self->most_common.n_tasks)
    self->most_common = *error;
}

/* Adds the next task. Failed tasks with the same @error_hash have the same error. */
void
inf_task_summary_add (InfTaskSummary *self, InfArrayTaskState state, guint error_hash)
{
  /* Each square of the map shows the initial of the most important state in its group of tasks. */
  static const guint importance[] = { [INF_ARRAY_TASK_DONE] = 1,
                                      [INF_ARRAY_TASK_CANCELLED] = 2,
                                      [INF_ARRAY_TASK_QUEUED] = 3,
                                      [INF_ARRAY_TASK_RUNNING] = 4,
                                      [INF_ARRAY_TASK_FAILED] = 5 };
  guint square = self->n_added / self->group_size;

  g_assert (square < INF_ARRAY_MAX_MAP_LENGTH);
  self->counts[state]++;
  if (importance[state] > self->shown_importance[square])
    {
      self->shown_importance[square] = importance[state];
      self->map[square] = inf_array_task_state_names[state][0];
    }
  if (state == INF_ARRAY_TASK_FAILED)
    count_error (self, error_hash);
  self->n_added++;
}

/* Sets the counts, the map and the position of the error in @view. It clears the error's cause and
 * index, which the caller must set if any task has failed. */
void
inf_task_summary_fill (InfTaskSummary *self, InfArrayView *view)
{
  view->n_tasks = self->n_added;
  view->group_size = self->group_size;
  inf_set_string (&view->map, g_strdup (self->map));
  view->n_running = self->counts[INF_ARRAY_TASK_RUNNING];
  view->n_done = self->counts[INF_ARRAY_TASK_DONE];
  view->n_failed = self->counts[INF_ARRAY_TASK_FAILED];
  view->n_cancelled = self->counts[INF_ARRAY_TASK_CANCELLED];
  view->n_errors = self->most_common.n_tasks;
  view->error_position = self->most_common.first_position;
  view->error_index = 0;
  g_clear_pointer (&view->error, inf_record_unref);
}
