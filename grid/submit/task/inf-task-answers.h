#pragma once

#include "grid/submit/task/inf-task-table.h"

/* A task's value and its answer, laid out like the GVariant type `(dd)`. */
typedef struct
{
  double value;
  double answer;
} InfTaskAnswer;

GArray *inf_task_answers_list_points (const InfTaskTable *table, const InfTaskRow **rows);
