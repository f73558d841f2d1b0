#pragma once

#include "grid/detect/script/inf-shell-variables.h"

/**
 * InfShellExpander:
 * @variables: the current ones
 * @fallbacks: those that the job has, unless @variables does
 * @substitute: evaluates the code of a command substitution. Returns its output, or %NULL
 *
 * Expands the words of a statement, once for each combination of its variables' values:
 *
 *   inf_shell_expander_begin (expander, true);
 *   do
 *     inf_shell_expand_word (expander, …);
 *   while (inf_shell_expander_next (expander));
 *
 * The statements in a command substitution belong to the same combination.
 */
typedef struct
{
  InfShellVariables *variables;
  InfShellVariables *fallbacks;
  char *(*substitute) (const char *code, gpointer user_data);
  gpointer user_data;

  /* These describe the current combination. */
  bool has_read_variable;
  bool has_choice;      /* there are others */
  bool has_alternative; /* it may not occur */
  gsize n_bytes;        /* the work so far */
  gsize max_bytes;

  /*< private >*/
  GArray *choices;
  GHashTable *chosen;
  guint n_combinations;
  guint depth;
} InfShellExpander;

/* What stands for the output of a command, or for the result of arithmetic. */
#define INF_SHELL_UNKNOWN_OUTPUT "$(...)"

void inf_shell_expander_begin (InfShellExpander *self, bool has_combinations);
bool inf_shell_expander_next (InfShellExpander *self);
void inf_shell_expander_clear (InfShellExpander *self);

const char *inf_shell_expander_get (InfShellExpander *self, const char *name);
void inf_shell_expand_word (InfShellExpander *self, const char *source, GPtrArray *fields);
char *inf_shell_expand_document (InfShellExpander *self, const char *text);
char *inf_shell_predict_output (char **argv, const char *dir, const char *user);
