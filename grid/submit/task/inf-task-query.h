#pragma once

#include "libinfinity/views/inf-array-view.h"

/* @task is valid only during the call. */
typedef void (*InfTaskFunc) (const InfArrayTaskView *task, gpointer user_data);

/**
 * InfTaskQuery:
 * @state: the name of a state, or "" for all tasks
 * @offset: the number of matching tasks to skip
 * @limit: the most tasks to pass to @func
 * @n_matching: the result: how many of all tasks have @state
 *
 * Selects some of an array's tasks or a workflow's steps, in order.
 */
typedef struct
{
  const char *state;
  guint offset;
  guint limit;
  InfTaskFunc func;
  gpointer user_data;
  guint n_matching;
} InfTaskQuery;

gboolean inf_task_query_matches (const InfTaskQuery *query, InfArrayTaskState state);
gboolean inf_task_query_count (InfTaskQuery *query, InfArrayTaskState state);
guint inf_task_query_skip (InfTaskQuery *query, guint n_tasks);
gboolean inf_task_query_check_state (const char *state, GError **error);
