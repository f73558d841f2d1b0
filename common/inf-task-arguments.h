#pragma once

#include <glib.h>

/**
 * InfTaskSource:
 * @INF_TASK_SOURCE_MISSING: the task takes an input file, but the arguments name none
 * @INF_TASK_SOURCE_STDIN: the arguments name "-" as the input file
 * @INF_TASK_SOURCE_FILE: the arguments name a file, or have a word that belongs to no option
 * @INF_TASK_SOURCE_OTHER: an option rules out an input file, or the task takes no input
 * @INF_TASK_SOURCE_UNKNOWN: the arguments have an option that the task's description does not list
 *
 * Where a built-in task reads its input from, according to its arguments.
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
