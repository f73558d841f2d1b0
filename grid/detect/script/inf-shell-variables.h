#pragma once

#include <glib.h>

/**
 * InfShellVariables:
 *
 * The variables of a shell, each with all the values that it may have. The first value is the most
 * likely. A part of a value that is not known stays as it was written, with its "$".
 *
 * Three names are no variables of a real shell. Their values change in the same way.
 */
typedef GHashTable InfShellVariables;

#define INF_SHELL_DIR "."
#define INF_SHELL_ARGS "@" /* joined by INF_SHELL_SEPARATOR */
#define INF_SHELL_SCRIPT "0"

/* Stands between the elements of a list that is kept in one string. */
#define INF_SHELL_SEPARATOR "\x1f"
#define INF_SHELL_MAX_VALUES 16

/* @texts: (element-type filename): never empty
 * @are_all_used: whether each value will occur, as those of a `for` do */
typedef struct
{
  GPtrArray *texts;
  bool are_all_used;
} InfShellValues;

InfShellVariables *inf_shell_variables_new (void);
InfShellVariables *inf_shell_variables_copy (InfShellVariables *self);

InfShellValues *inf_shell_variables_get (InfShellVariables *self, const char *name);
const char *inf_shell_variables_get_likely (InfShellVariables *self, const char *name);
void inf_shell_variables_set (InfShellVariables *self, const char *name, const char *text);
void inf_shell_variables_set_each (InfShellVariables *self, const char *name,
                                   const GPtrArray *texts);
void inf_shell_variables_forget (InfShellVariables *self, const char *name);
void inf_shell_variables_restore (InfShellVariables *self, InfShellVariables *saved,
                                  const char *name);

void inf_shell_variables_merge (InfShellVariables *self, InfShellVariables *other);
void inf_shell_variables_mark_all_used (InfShellVariables *self, InfShellVariables *before);
void inf_shell_variables_widen (InfShellVariables *self, InfShellVariables *before);

char **inf_shell_variables_dup_env (InfShellVariables *self);
void inf_shell_variables_set_env (InfShellVariables *self, char **env);

InfShellValues *inf_shell_values_ref (InfShellValues *values);
void inf_shell_values_unref (gpointer values);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfShellVariables, g_hash_table_unref)
