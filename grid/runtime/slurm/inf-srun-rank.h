#pragma once

#include <stdbool.h>

/* The arguments of `infinity-step --task`. Each has a "=" in front, which hides it from mpiexec. */
typedef enum
{
  INF_STEP_TASK_DIR,
  INF_STEP_TASK_COUNTS,  /* the tasks on each of the step's hosts, such as "2,2,1" */
  INF_STEP_TASK_PROGRAM, /* followed by its arguments */
} InfStepTaskArgument;

int inf_step_task_run (char **args);
bool inf_step_task_appends_by_default (void);
int inf_step_task_open_output (const char *pattern, int flags);
void inf_step_task_set_place (unsigned task, unsigned node, unsigned local_task, const char *host);
