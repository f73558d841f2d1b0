#include "grid/submit/job/inf-task-form.h"

#include "common/inf-error.h"
#include "common/record/inf-record-key-file.h"
#include "libinfinity/spec/inf-job-name.h"

#include <string.h>

/* Reads a task's description and parameters from its NAME.task (see tasks/README.md). The whole
 * file is checked here, so later code can rely on it. */

#define TASK_GROUP "Task"
#define PARAMETER_PREFIX "Parameter "
#define CHOICE_PREFIX "Choice "
#define CHECKPOINT_KEY "CheckpointFiles"
#define MAX_TEXT_BYTES 1024

typedef struct
{
  GKeyFile *file;
  const char *language;
  InfTask *task;
} Form;

/* Rejects unknown keys, because a mistyped key would otherwise be ignored silently. */
static gboolean
check_key (const Form *form, const InfRecordType *type, const char *group, const char *key,
           GError **error)
{
  g_autofree char *plain = g_strndup (key, strcspn (key, "["));
  g_autoptr (GError) reason = NULL;
  g_autofree char *value = g_key_file_get_string (form->file, group, key, &reason);

  if (!inf_record_find_key (type, group, plain)
      && !(type == &inf_task_type && g_str_equal (plain, CHECKPOINT_KEY)))
    return inf_field_reject (error, "[%s] has an unknown key '%s'", group, key);
  if (reason)
    return inf_field_reject (error, "[%s] %s: %s", group, key, reason->message);
  return strlen (value) <= MAX_TEXT_BYTES
         || inf_field_reject (error, "[%s] %s is longer than %d bytes", group, key, MAX_TEXT_BYTES);
}

static gboolean
require (const Form *form, const char *group, const char *key, GError **error)
{
  g_autofree char *text = g_key_file_get_string (form->file, group, key, NULL);

  return (text && *text) || inf_field_reject (error, "[%s] %s is required", group, key);
}

/* Reads @group into @record, with its texts in the form's language. */
static gboolean
read_group (const Form *form, const InfRecordType *type, gpointer record, const char *group,
            GError **error)
{
  g_auto (GStrv) keys = g_key_file_get_keys (form->file, group, NULL, NULL);

  if (!require (form, group, "Name", error))
    return FALSE;
  for (char **key = keys; *key; key++)
    if (!check_key (form, type, group, *key, error))
      return FALSE;
  for (const char *const *key = (const char *[]){ "Name", "Comment", NULL }; *key; key++)
    {
      g_autofree char *text
          = g_key_file_get_locale_string (form->file, group, *key, form->language, NULL);

      if (text)
        g_key_file_set_string (form->file, group, *key, text);
    }
  return inf_record_read_key_file (type, record, form->file, group, error);
}

static gboolean
check_range (const Form *form, const char *group, InfTaskParameter *parameter, GError **error)
{
  gboolean has_minimum = g_key_file_has_key (form->file, group, "Minimum", NULL);

  if (parameter->type != INF_TASK_INTEGER && parameter->type != INF_TASK_SIZE
      && (has_minimum || g_key_file_has_key (form->file, group, "Maximum", NULL)))
    return inf_field_reject (error, "[%s] a range is only valid for numeric parameters", group);
  if (parameter->type == INF_TASK_SIZE && !has_minimum)
    parameter->minimum = 0;
  if (parameter->type == INF_TASK_SIZE && parameter->minimum < 0)
    return inf_field_reject (error, "[%s] Minimum must not be negative", group);
  return parameter->minimum <= parameter->maximum
         || inf_field_reject (error, "[%s] Minimum is greater than Maximum", group);
}

static gboolean
read_parameter (const Form *form, const char *group, GError **error)
{
  if (form->task->parameters->len == INF_TASK_MAX_PARAMETERS)
    return inf_field_reject (error, "more than %d parameters", INF_TASK_MAX_PARAMETERS);

  InfTaskParameter *parameter = inf_record_new (&inf_task_parameter_type);
  g_ptr_array_add (form->task->parameters, parameter);
  inf_set_string (&parameter->name, g_strdup (group + strlen (PARAMETER_PREFIX)));
  if (!read_group (form, &inf_task_parameter_type, parameter, group, error)
      || !require (form, group, "Type", error) || !check_range (form, group, parameter, error))
    return FALSE;
  if (!g_regex_match_simple ("^[a-z][a-z0-9-]{0,31}$", parameter->name, 0, 0))
    return inf_field_reject (error, "[%s] has an invalid name: use only a to z, 0 to 9 and -",
                             group);
  if (!g_regex_match_simple ("^(-[^\\s=]+)?\\z", parameter->option, 0, 0))
    return inf_field_reject (error, "[%s] has an invalid Option '%s'", group, parameter->option);
  if (!g_regex_match_simple ("^(-[a-zA-Z])?\\z", parameter->short_option, 0, 0))
    return inf_field_reject (error, "[%s] has an invalid ShortOption '%s'", group,
                             parameter->short_option);
  return parameter->type != INF_TASK_BOOLEAN || require (form, group, "Option", error);
}

/* Reads a group named "Choice PARAMETER VALUE". */
static gboolean
read_choice (const Form *form, const char *group, GError **error)
{
  g_auto (GStrv) parts = g_strsplit (group, " ", 3);
  const InfTaskParameter *parameter = g_strv_length (parts) == 3 && *parts[2]
                                          ? inf_task_find_parameter (form->task, parts[1])
                                          : NULL;

  if (!parameter || parameter->type != INF_TASK_CHOICE)
    return inf_field_reject (error, "[%s] must follow a parameter of type choice", group);

  InfTaskChoice *choice = inf_record_new (&inf_task_choice_type);
  g_ptr_array_add (parameter->choices, choice);
  inf_set_string (&choice->value, g_strdup (parts[2]));
  return read_group (form, &inf_task_choice_type, choice, group, error);
}

static gboolean
is_default_valid (const InfTaskParameter *parameter)
{
  switch (parameter->type)
    {
    case INF_TASK_FILE:
      return FALSE;
    case INF_TASK_INTEGER:
    case INF_TASK_SIZE:
      return g_ascii_string_to_signed (parameter->initial, 10, parameter->minimum,
                                       parameter->maximum, NULL, NULL);
    case INF_TASK_CHOICE:
      for (guint i = 0; i < parameter->choices->len; i++)
        if (g_str_equal (((InfTaskChoice *)parameter->choices->pdata[i])->value,
                         parameter->initial))
          return TRUE;
      return FALSE;
    case INF_TASK_BOOLEAN:
      return g_str_equal (parameter->initial, "true") || g_str_equal (parameter->initial, "false");
    default:
      return TRUE;
    }
}

/* Runs the checks that need all groups to be read first. */
static gboolean
check_parameter (const InfTask *task, const InfTaskParameter *parameter, GError **error)
{
  const InfTaskParameter *excluded = inf_task_find_parameter (task, parameter->excludes);

  if (parameter->type == INF_TASK_CHOICE && parameter->choices->len == 0)
    inf_field_reject (error, "has no choices");
  else if (*parameter->initial && !is_default_valid (parameter))
    inf_field_reject (error, "has an invalid Default '%s'", parameter->initial);
  else if (*parameter->excludes && (!excluded || excluded == parameter))
    inf_field_reject (error, "Excludes must name another parameter, not '%s'", parameter->excludes);
  else
    return TRUE;
  g_prefix_error (error, "[" PARAMETER_PREFIX "%s] ", parameter->name);
  return FALSE;
}

static gboolean
read_groups (const Form *form, GError **error)
{
  g_auto (GStrv) groups = g_key_file_get_groups (form->file, NULL);
  gboolean is_valid = read_group (form, &inf_task_type, form->task, TASK_GROUP, error)
                      && require (form, TASK_GROUP, "Comment", error);

  for (char **group = groups; is_valid && *group; group++)
    if (g_str_has_prefix (*group, PARAMETER_PREFIX))
      is_valid = read_parameter (form, *group, error);
    else if (g_str_has_prefix (*group, CHOICE_PREFIX))
      is_valid = read_choice (form, *group, error);
    else if (!g_str_equal (*group, TASK_GROUP))
      is_valid = inf_field_reject (error, "unknown group [%s]", *group);
  for (guint i = 0; is_valid && i < form->task->parameters->len; i++)
    is_valid = check_parameter (form->task, form->task->parameters->pdata[i], error);
  return is_valid;
}

/**
 * inf_task_form_parse:
 * @name: the task's name, which is also the name of its program
 * @data: the contents of its NAME.task file
 * @language: such as "de" or "de_AT", or "" for English
 * @error: #INF_ERROR_INVALID, naming the group and the key; #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): the task
 */
InfTask *
inf_task_form_parse (const char *name, const char *data, gsize size_bytes, const char *language,
                     GError **error)
{
  g_autoptr (GKeyFile) file = g_key_file_new ();
  g_autoptr (InfTask) draft = inf_record_new (&inf_task_type);
  g_autoptr (GError) problem = NULL;
  InfTask *task = NULL;

  if (size_bytes > INF_TASK_FORM_MAX_SIZE_BYTES)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE, "%s.task: larger than %d bytes", name,
                   INF_TASK_FORM_MAX_SIZE_BYTES);
      return NULL;
    }
  inf_set_string (&draft->name, g_strdup (name));
  if (!inf_job_name_is_safe (name))
    inf_field_reject (&problem, "invalid task name");
  else if (!g_utf8_validate_len (data, size_bytes, NULL))
    inf_field_reject (&problem, "not UTF-8");
  else if (g_key_file_load_from_data (file, data, size_bytes, G_KEY_FILE_KEEP_TRANSLATIONS,
                                      &problem)
           && read_groups (&(Form){ file, language, draft }, &problem))
    /* Decoding checks the limits, and sets the derived members. */
    task = inf_record_from_variant (&inf_task_type, inf_record_to_variant (&inf_task_type, draft),
                                    &problem);
  if (task)
    task->checkpoint_files = g_key_file_get_string (file, TASK_GROUP, CHECKPOINT_KEY, NULL);
  else
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "%s.task: %s", name, problem->message);
  return task;
}
