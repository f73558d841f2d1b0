#pragma once

#include "common/record/inf-record.h"

#define INF_TASK_MAX_PARAMETERS 32

typedef enum
{
  INF_TASK_FILE,
  INF_TASK_INTEGER,
  INF_TASK_SIZE,
  INF_TASK_TEXT,
  INF_TASK_CHOICE,
  INF_TASK_BOOLEAN,
} InfTaskParameterType;

typedef struct
{
  char *value;
  char *title;
} InfTaskChoice;

/* A field in a task's form, and an argument of its program. */
typedef struct
{
  char *name;
  char *title;
  char *description;
  InfTaskParameterType type;
  gboolean is_required;
  char *initial;
  gint64 minimum;
  gint64 maximum;
  GPtrArray *choices; /* InfTaskChoice */
  char *option;
  char *short_option;
  char *file_prefix;
  char *excludes;
  gboolean has_side_effects;
  char *pattern;
  guint output_bytes;

  /* Set when the task is decoded. */
  char *id; /* "parameter:NAME" */
} InfTaskParameter;

/* A built-in task, as described by its NAME.task file and by Jobs1.ListTasks. */
typedef struct
{
  char *name;
  char *title;
  char *description;
  char *icon;
  gboolean uses_internet;
  GPtrArray *parameters; /* InfTaskParameter */

  char *checkpoint_files; /* a pattern or NULL; only infinityd knows it */

  /* Set when the task is decoded. */
  char *id;                          /* "builtin:NAME" */
  const InfTaskParameter *input;     /* the main input: the first file parameter, or NULL */
  const InfTaskParameter *generator; /* replaces @input with generated data; or NULL */
} InfTask;

/**
 * InfTaskSource:
 * @INF_TASK_SOURCE_MISSING: the task takes an input file, but the arguments name none
 * @INF_TASK_SOURCE_STDIN: the arguments name "-" as the input file, or as a file with a prefix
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

extern const InfRecordType inf_task_type, inf_task_parameter_type, inf_task_choice_type;
extern const char *const inf_task_parameter_type_names[];

InfTask *inf_task_find (const GPtrArray *tasks, const char *name);
const InfTaskParameter *inf_task_find_parameter (const InfTask *task, const char *name);
gboolean inf_task_parameter_has_option (const InfTaskParameter *parameter, const char *option);
const char *inf_task_parameter_get_file (const InfTaskParameter *parameter, const char *value);
gboolean inf_task_has_side_effects (const InfTask *task, char **args);
gboolean inf_task_names_file (const InfTask *task, char **args, const char *name);
InfTaskSource inf_task_find_source (const InfTask *task, char **args, const char **ret_file);
guint64 inf_task_estimate_output (const InfTask *task, char **args, guint64 input_bytes);
char **inf_task_add_input (const InfTask *task, char **args, const char *name);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTask, inf_record_unref)
