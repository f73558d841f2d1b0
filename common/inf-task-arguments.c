#include "common/inf-task-arguments.h"

#include <string.h>

/* A task's main input is its first parameter of type "file" (tasks/README.md). */

static const char *
get_text (GVariant *parameter, const char *key)
{
  const char *text = "";

  g_variant_lookup (parameter, key, "&s", &text);
  return text;
}

static gboolean
is_file (GVariant *parameter, const char *unused)
{
  return g_str_equal (get_text (parameter, "type"), "file");
}

/* Returns whether getopt would match @word to @parameter: by its long option, an abbreviation,
 * or its first letter. */
static gboolean
is_named_by (GVariant *parameter, const char *word)
{
  const char *option = get_text (parameter, "option");

  if (word[1] != '-')
    return g_str_has_prefix (option, "--") && option[2] == word[1];
  return word[2] && strncmp (option, word, strcspn (word, "=")) == 0;
}

/* Returns: (transfer full) (nullable): the first parameter that @matches */
static GVariant *
find_parameter (GVariant *task, gboolean (*matches) (GVariant *, const char *), const char *word)
{
  g_autoptr (GVariant) parameters
      = g_variant_lookup_value (task, "parameters", G_VARIANT_TYPE ("aa{sv}"));

  for (gsize i = 0; parameters && i < g_variant_n_children (parameters); i++)
    {
      g_autoptr (GVariant) parameter = g_variant_get_child_value (parameters, i);
      if (matches (parameter, word))
        return g_steal_pointer (&parameter);
    }
  return NULL;
}

/* Returns: (nullable): the value in "--name=VALUE" or "-nVALUE" */
static const char *
get_attached_value (const char *word)
{
  const char *equals = strchr (word, '=');

  if (word[1] == '-')
    return equals ? equals + 1 : NULL;
  return word[2] ? word + 2 : NULL;
}

static InfTaskSource
get_source_of_file (const char *name)
{
  return g_strcmp0 (name, "-") == 0 ? INF_TASK_SOURCE_STDIN : INF_TASK_SOURCE_FILE;
}

/**
 * inf_task_arguments_find_source:
 * @task: a task's description, as in Jobs1.ListTasks
 * @args: (array zero-terminated=1): its arguments
 */
InfTaskSource
inf_task_arguments_find_source (GVariant *task, char **args)
{
  g_autoptr (GVariant) input = find_parameter (task, is_file, NULL);
  InfTaskSource source = input ? INF_TASK_SOURCE_MISSING : INF_TASK_SOURCE_OTHER;
  const char *operand = NULL;

  for (; input && *args; args++)
    {
      /* Keep scanning after a non-option argument, because a later option can still select
       * standard input, as in "URL --input -". */
      if (**args != '-' || !(*args)[1])
        {
          operand = operand ? operand : *args;
          continue;
        }

      g_autoptr (GVariant) parameter = find_parameter (task, is_named_by, *args);
      const char *value = get_attached_value (*args);
      gboolean has_next = !value && args[1];

      if (!parameter)
        {
          source = INF_TASK_SOURCE_UNKNOWN;
          args += has_next && *args[1] != '-';
          continue;
        }
      if (has_next && !g_str_equal (get_text (parameter, "type"), "boolean"))
        value = *++args;
      if (g_variant_equal (parameter, input))
        return get_source_of_file (value);
      if (!operand && *get_text (parameter, "excludes")
          && g_str_equal (get_text (parameter, "excludes"), get_text (input, "name")))
        return INF_TASK_SOURCE_OTHER;
    }
  return operand ? get_source_of_file (operand) : source;
}

/**
 * inf_task_arguments_add_input:
 * @task: a task's description, as in Jobs1.ListTasks
 * @args: (array zero-terminated=1): the task's arguments, which name no input yet
 *   (%INF_TASK_SOURCE_MISSING)
 * @name: an input's name, or "-" for standard input
 *
 * Returns: (transfer full): a copy of @args with @name added as the main input
 */
char **
inf_task_arguments_add_input (GVariant *task, char **args, const char *name)
{
  g_autoptr (GVariant) input = find_parameter (task, is_file, NULL);
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  if (*get_text (input, "option"))
    g_strv_builder_add (builder, get_text (input, "option"));
  g_strv_builder_add (builder, name);
  g_strv_builder_addv (builder, (const char **)args);
  return g_strv_builder_end (builder);
}
