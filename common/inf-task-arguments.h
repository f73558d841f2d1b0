#pragma once

#include <glib.h>

/**
 * InfTaskSource:
 * @INF_TASK_SOURCE_MISSING: the task takes an input file, and the arguments give no source
 * @INF_TASK_SOURCE_STDIN: they name "-" as the input file
 * @INF_TASK_SOURCE_FILE: they name a file, or have a word that belongs to no option
 * @INF_TASK_SOURCE_OTHER: they exclude the input file, or the task takes no input
 * @INF_TASK_SOURCE_UNKNOWN: they have an option that the task's description lacks
 *
 * The input source that a built-in task's arguments select.
 */
typedef enum
{
  INF_TASK_SOURCE_MISSING,
  INF_TASK_SOURCE_STDIN,
  INF_TASK_SOURCE_FILE,
  INF_TASK_SOURCE_OTHER,
  INF_TASK_SOURCE_UNKNOWN,
} InfTaskSource;

InfTaskSource inf_task_arguments_find_source (GVariant *task, char **args);
char **inf_task_arguments_add_input (GVariant *task, char **args, const char *name);
