#pragma once

#include "libinfinity/views/inf-array-view.h"

#define INF_TASK_CSV_MAX_WORDS 8
#define INF_TASK_CSV_MAX_ANSWERS 16

/**
 * InfTaskCsv:
 *
 * A job's tasks as a CSV table. Its columns are "task", "value", the words of the values, "state",
 * the answers, "time_s", "host", and, if they are needed, "error" and "output". No two columns have
 * the same name.
 */
typedef struct _InfTaskCsv InfTaskCsv;

InfTaskCsv *inf_task_csv_new (gboolean splits_values);
void inf_task_csv_free (InfTaskCsv *self);
void inf_task_csv_add (InfTaskCsv *self, const InfArrayTaskView *task);
GBytes *inf_task_csv_finish (InfTaskCsv *self);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTaskCsv, inf_task_csv_free)
