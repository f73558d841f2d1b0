#pragma once

#include "common/record/inf-record.h"

#define INF_BUILTIN_MAX_PARAMETERS 32

typedef enum
{
  INF_BUILTIN_FILE,
  INF_BUILTIN_INTEGER,
  INF_BUILTIN_SIZE,
  INF_BUILTIN_TEXT,
  INF_BUILTIN_CHOICE,
  INF_BUILTIN_BOOLEAN,
} InfBuiltinParameterType;

typedef struct
{
  char *value;
  char *title;
} InfBuiltinChoice;

/* A field in a task's form, and an argument of its program. */
typedef struct
{
  char *name;
  char *title;
  char *description;
  InfBuiltinParameterType type;
  gboolean is_required;
  char *initial;
  gint64 minimum;
  gint64 maximum;
  GPtrArray *choices; /* InfBuiltinChoice */
  char *option;
  char *short_option;
  char *file_prefix;
  char *excludes;
  gboolean has_side_effects;
  char *pattern;
  guint output_bytes;

  /* Set when the task is decoded. */
  char *id; /* "parameter:NAME" */
} InfBuiltinParameter;

/* A built-in task, as described by its NAME.task file and by Jobs1.ListTasks. */
typedef struct
{
  char *name;
  char *title;
  char *description;
  char *icon;
  gboolean uses_internet;
  GPtrArray *parameters; /* InfBuiltinParameter */

  char *checkpoint_files; /* a pattern or NULL; only infinityd knows it */

  /* Set when the task is decoded. */
  char *id;                             /* "builtin:NAME" */
  const InfBuiltinParameter *input;     /* the main input: the first file parameter, or NULL */
  const InfBuiltinParameter *generator; /* replaces @input with generated data; or NULL */
} InfBuiltin;

/**
 * InfBuiltinSource:
 * @INF_BUILTIN_SOURCE_MISSING: the task takes an input file, but the arguments name none
 * @INF_BUILTIN_SOURCE_STDIN: the arguments name "-" as the input file, or as a file with a prefix
 * @INF_BUILTIN_SOURCE_FILE: the arguments name a file, or have a word that belongs to no option
 * @INF_BUILTIN_SOURCE_OTHER: an option rules out an input file, or the task takes no input
 * @INF_BUILTIN_SOURCE_UNKNOWN: the arguments have an option that the task's description does not
 * list
 *
 * Where a built-in task reads its input from, according to its arguments.
 */
typedef enum
{
  INF_BUILTIN_SOURCE_MISSING,
  INF_BUILTIN_SOURCE_STDIN,
  INF_BUILTIN_SOURCE_FILE,
  INF_BUILTIN_SOURCE_OTHER,
  INF_BUILTIN_SOURCE_UNKNOWN,
} InfBuiltinSource;

extern const InfRecordType inf_builtin_type, inf_builtin_parameter_type, inf_builtin_choice_type;
extern const char *const inf_builtin_parameter_type_names[];

InfBuiltin *inf_builtin_find (const GPtrArray *builtins, const char *name);
const InfBuiltinParameter *inf_builtin_find_parameter (const InfBuiltin *builtin, const char *name);
gboolean inf_builtin_parameter_has_option (const InfBuiltinParameter *parameter,
                                           const char *option);
const char *inf_builtin_parameter_get_file (const InfBuiltinParameter *parameter,
                                            const char *value);
gboolean inf_builtin_has_side_effects (const InfBuiltin *builtin, char **args);
gboolean inf_builtin_names_file (const InfBuiltin *builtin, char **args, const char *name);
InfBuiltinSource inf_builtin_find_source (const InfBuiltin *builtin, char **args,
                                          const char **ret_file);
guint64 inf_builtin_estimate_output (const InfBuiltin *builtin, char **args, guint64 input_bytes);
char **inf_builtin_add_input (const InfBuiltin *builtin, char **args, const char *name);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfBuiltin, inf_record_unref)
