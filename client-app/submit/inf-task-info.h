#pragma once

#include <glib.h>

/* A parameter of a built-in task. The keys are described in org.infinitygrid.xml. */
typedef struct
{
  char *field; /* its name in an #InfJobDraft */
  const char *name;
  const char *title;
  const char *description;
  const char *type;
  const char *initial;
  const char *option;
  const char *excludes;
  gboolean is_required;
  gint64 minimum;
  gint64 maximum;
  GVariant *choices; /* a(ss), or NULL */
} InfTaskParameter;

/* A built-in task from Jobs1.ListTasks. Its strings are borrowed from @info, and never NULL. */
typedef struct
{
  GVariant *info;
  char *id; /* "builtin:NAME" */
  const char *title;
  const char *description;
  const char *icon;
  gboolean uses_internet;
  InfTaskParameter *parameters;
  guint n_parameters;
  const InfTaskParameter *input;     /* the first file parameter, or NULL */
  const InfTaskParameter *generator; /* replaces @input with generated data; or NULL */
} InfTaskInfo;

GPtrArray *inf_task_info_parse_list (GVariant *tasks);
const InfTaskInfo *inf_task_info_find (GPtrArray *tasks, const char *id);
