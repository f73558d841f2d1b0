#pragma once

#include "libinfinity/views/inf-array-view.h"

/**
 * InfTaskSummary:
 *
 * Counts the tasks of an array or the steps of a workflow, and finds their most common error.
 */
typedef struct _InfTaskSummary InfTaskSummary;

InfTaskSummary *inf_task_summary_new (guint n_tasks);
void inf_task_summary_free (InfTaskSummary *self);
void inf_task_summary_add (InfTaskSummary *self, InfArrayTaskState state, guint error_hash);
void inf_task_summary_fill (InfTaskSummary *self, InfArrayView *view);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTaskSummary, inf_task_summary_free)
