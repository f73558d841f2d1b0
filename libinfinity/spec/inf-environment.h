#pragma once

#include <glib.h>

/**
 * InfVariableKind:
 * @INF_VARIABLE_SETTING: numbers, paths, a time zone or a short value
 * @INF_VARIABLE_LOCALE: chooses the locale, and works only with that locale's data
 * @INF_VARIABLE_TEXT: any other value, which may be a secret despite its name
 * @INF_VARIABLE_SECRET: its name suggests a secret, or its value holds a login
 * @INF_VARIABLE_LOCAL: describes this shell, desktop or machine
 */
typedef enum
{
  INF_VARIABLE_SETTING,
  INF_VARIABLE_LOCALE,
  INF_VARIABLE_TEXT,
  INF_VARIABLE_SECRET,
  INF_VARIABLE_LOCAL,
} InfVariableKind;

gboolean inf_environment_is_variable (const char *text);
gboolean inf_environment_is_secret (const char *entry);
InfVariableKind inf_environment_classify (const char *entry);
char **inf_environment_parse_export (const char *list, char ***ret_assignments, GError **error);
