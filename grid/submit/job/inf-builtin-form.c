#include "grid/submit/job/inf-builtin-form.h"

#include "common/inf-error.h"
#include "common/record/inf-record-key-file.h"
#include "libinfinity/spec/inf-job-name.h"

#include <string.h>

/* Reads a task's description and parameters from its NAME.task (see tasks/README.md). The whole
 * file is checked here, so later code can rely on it. */

#define BUILTIN_GROUP "Task"
#define PARAMETER_PREFIX "Parameter "
#define CHOICE_PREFIX "Choice "
#define CHECKPOINT_KEY "CheckpointFiles"
#define MAX_TEXT_BYTES 1024

typedef struct
{
  GKeyFile *file;
  const char *language;
  InfBuiltin *builtin;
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
      && !(type == &inf_builtin_type && g_str_equal (plain, CHECKPOINT_KEY)))
    return inf_field_reject (error, "[%s] has an unknown key '%s'", group, key);
  if (reason)
    return inf_field_reject (error, "[%s] %s: %s", group, key, reason->message);
  if (strlen (value) > MAX_TEXT_BYTES)
    return inf_field_reject (error, "[%s] %s is longer than %d bytes", group, key, MAX_TEXT_BYTES);
  return TRUE;
}

static gboolean
require (const Form *form, const char *group, const char *key, GError **error)
{
  g_autofree char *text = g_key_file_get_string (form->file, group, key, NULL);

  if (text && *text)
    return TRUE;
  return inf_field_reject (error, "[%s] %s is required", group, key);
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
check_range (const Form *form, const char *group, InfBuiltinParameter *parameter, GError **error)
{
  gboolean has_minimum = g_key_file_has_key (form->file, group, "Minimum", NULL);

  if (parameter->type != INF_BUILTIN_INTEGER && parameter->type != INF_BUILTIN_SIZE
      && (has_minimum || g_key_file_has_key (form->file, group, "Maximum", NULL)))
    return inf_field_reject (error, "[%s] a range is only valid for numeric parameters", group);
  if (parameter->type == INF_BUILTIN_SIZE && !has_minimum)
    parameter->minimum = 0;
  if (parameter->type == INF_BUILTIN_SIZE && parameter->minimum < 0)
    return inf_field_reject (error, "[%s] Minimum must not be negative", group);
  if (parameter->minimum > parameter->maximum)
    return inf_field_reject (error, "[%s] Minimum is greater than Maximum", group);
  return TRUE;
}

static gboolean
read_parameter (const Form *form, const char *group, GError **error)
{
  if (form->builtin->parameters->len == INF_BUILTIN_MAX_PARAMETERS)
    return inf_field_reject (error, "more than %d parameters", INF_BUILTIN_MAX_PARAMETERS);

  InfBuiltinParameter *parameter = inf_record_new (&inf_builtin_parameter_type);
  g_ptr_array_add (form->builtin->parameters, parameter);
  inf_set_string (&parameter->name, g_strdup (group + strlen (PARAMETER_PREFIX)));
  if (!read_group (form, &inf_builtin_parameter_type, parameter, group, error)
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
  return parameter->type != INF_BUILTIN_BOOLEAN || require (form, group, "Option", error);
}

/* Reads a group named "Choice PARAMETER VALUE". */
static gboolean
read_choice (const Form *form, const char *group, GError **error)
{
  g_auto (GStrv) parts = g_strsplit (group, " ", 3);
  const InfBuiltinParameter *parameter = g_strv_length (parts) == 3 && *parts[2]
                                             ? inf_builtin_find_parameter (form->builtin, parts[1])
                                             : NULL;

  if (!parameter || parameter->type != INF_BUILTIN_CHOICE)
    return inf_field_reject (error, "[%s] must follow a parameter of type choice", group);

  InfBuiltinChoice *choice = inf_record_new (&inf_builtin_choice_type);
  g_ptr_array_add (parameter->choices, choice);
  inf_set_string (&choice->value, g_strdup (parts[2]));
  return read_group (form, &inf_builtin_choice_type, choice, group, error);
}

static gboolean
is_default_valid (const InfBuiltinParameter *parameter)
{
  switch (parameter->type)
    {
    case INF_BUILTIN_FILE:
      return FALSE;
    case INF_BUILTIN_INTEGER:
    case INF_BUILTIN_SIZE:
      return g_ascii_string_to_signed (parameter->initial, 10, parameter->minimum,
                                       parameter->maximum, NULL, NULL);
    case INF_BUILTIN_CHOICE:
      for (guint i = 0; i < parameter->choices->len; i++)
        if (g_str_equal (((InfBuiltinChoice *)parameter->choices->pdata[i])->value,
                         parameter->initial))
          return TRUE;
      return FALSE;
    case INF_BUILTIN_BOOLEAN:
      return g_str_equal (parameter->initial, "true") || g_str_equal (parameter->initial, "false");
    default:
      return TRUE;
    }
}

/* Runs the checks that need all groups to be read first. */
static gboolean
check_parameter (const InfBuiltin *builtin, const InfBuiltinParameter *parameter, GError **error)
{
  const InfBuiltinParameter *excluded = inf_builtin_find_parameter (builtin, parameter->excludes);

  if (parameter->type == INF_BUILTIN_CHOICE && parameter->choices->len == 0)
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
  gboolean is_valid = read_group (form, &inf_builtin_type, form->builtin, BUILTIN_GROUP, error)
                      && require (form, BUILTIN_GROUP, "Comment", error);

  for (char **group = groups; is_valid && *group; group++)
    if (g_str_has_prefix (*group, PARAMETER_PREFIX))
      is_valid = read_parameter (form, *group, error);
    else if (g_str_has_prefix (*group, CHOICE_PREFIX))
      is_valid = read_choice (form, *group, error);
    else if (!g_str_equal (*group, BUILTIN_GROUP))
      is_valid = inf_field_reject (error, "unknown group [%s]", *group);
  for (guint i = 0; is_valid && i < form->builtin->parameters->len; i++)
    is_valid = check_parameter (form->builtin, form->builtin->parameters->pdata[i], error);
  return is_valid;
}

/**
 * inf_builtin_form_parse:
 * @name: the task's name, which is also the name of its program
 * @data: the contents of its NAME.task file
 * @language: such as "de" or "de_AT", or "" for English
 * @error: #INF_ERROR_INVALID, naming the group and the key; #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): the task
 */
InfBuiltin *
inf_builtin_form_parse (const char *name, const char *data, gsize size_bytes, const char *language,
                        GError **error)
{
  g_autoptr (GKeyFile) file = g_key_file_new ();
  g_autoptr (InfBuiltin) draft = inf_record_new (&inf_builtin_type);
  g_autoptr (GError) problem = NULL;
  InfBuiltin *builtin = NULL;

  if (size_bytes > INF_BUILTIN_FORM_MAX_SIZE_BYTES)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE, "%s.task: larger than %d bytes", name,
                   INF_BUILTIN_FORM_MAX_SIZE_BYTES);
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
    builtin = inf_record_from_variant (&inf_builtin_type,
                                       inf_record_to_variant (&inf_builtin_type, draft), &problem);
  if (builtin)
    builtin->checkpoint_files = g_key_file_get_string (file, BUILTIN_GROUP, CHECKPOINT_KEY, NULL);
  else
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "%s.task: %s", name, problem->message);
  return builtin;
}
