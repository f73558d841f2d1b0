#include "grid/detect/script/inf-shell-builtins.h"

#include "grid/detect/script/inf-pattern.h"
#include "libinfinity/spec/inf-environment.h"

#include <string.h>

#define MAX_VALUE_BYTES 32768
#define DECLARATIONS "export|local|declare|typeset|readonly"
/* These give values that no script shows to the names among their arguments. */
#define READERS "read|getopts|mapfile|readarray"
#define OTHERS "cd|pushd|popd|set|shift|unset|let|eval|trap|return|exit"
#define NAME "^[A-Za-z_]\\w*$"
/* A name that arithmetic changes. */
#define CHANGED_NAME                                                                               \
  "(?|([A-Za-z_]\\w*+)\\s*(?:\\+\\+|--|[-+*/%]?=(?!=))|(?:\\+\\+|--)\\s*([A-Za-z_]\\w*))"
/* The variable in which pushd keeps the folder that it has left. */
#define PUSHED_DIR ".pushed"

/* Returns: whether the evaluator carries out @argv, which may be empty */
bool
inf_shell_builtin_is_known (char **argv)
{
  if (*argv && g_str_equal (*argv, "printf"))
    return g_strcmp0 (argv[1], "-v") == 0 && argv[2];
  return !*argv || inf_pattern_matches ("^(" DECLARATIONS "|" READERS "|" OTHERS ")$", *argv);
}

/* Returns: (transfer full): the name in @assignment, which has the form NAME=VALUE */
char *
inf_shell_builtin_assign (InfShellVariables *variables, const char *assignment)
{
  const char *value = strchr (assignment, '=') + 1;
  char *name = g_strndup (assignment, (gsize)(value - assignment) - 1);

  if (strlen (value) > MAX_VALUE_BYTES)
    inf_shell_variables_forget (variables, name);
  else
    inf_shell_variables_set (variables, name, value);
  return name;
}

/* @locals: (nullable): receives the names, if they are local */
static void
declare (InfShellVariables *variables, char **words, GPtrArray *locals)
{
  for (; *words; words++)
    {
      g_autofree char *name = NULL;

      if (inf_environment_is_variable (*words))
        name = inf_shell_builtin_assign (variables, *words);
      else if (locals && inf_pattern_matches (NAME, *words))
        {
          name = g_strdup (*words);
          inf_shell_variables_set (variables, name, NULL);
        }
      if (name && locals)
        g_ptr_array_add (locals, g_steal_pointer (&name));
    }
}

static void
forget_names (InfShellVariables *variables, char **words, bool unsets)
{
  for (; *words; words++)
    if (!inf_pattern_matches (NAME, *words))
      continue;
    else if (unsets)
      inf_shell_variables_set (variables, *words, NULL);
    else
      inf_shell_variables_forget (variables, *words);
}

static void
forget_changed_names (InfShellVariables *variables, char **words)
{
  g_autofree char *text = g_strjoinv (" ", words);
  g_autoptr (GMatchInfo) match = NULL;

  for (g_regex_match (inf_pattern_get (CHANGED_NAME), text, 0, &match);
       g_match_info_matches (match); g_match_info_next (match, NULL))
    {
      g_autofree char *name = g_match_info_fetch (match, 1);

      inf_shell_variables_forget (variables, name);
    }
}

/* Returns: (transfer full): the folder @name, as seen from @dir. Neither need be known */
static char *
join_dirs (const char *dir, const char *name)
{
  g_autofree char *path
      = *name == '/' || *name == '$' ? g_strdup (name) : g_build_filename (dir, name, NULL);

  if (strlen (path) > PATH_MAX)
    return g_strdup ("${PWD}");
  /* What is not known may have any number of slashes. */
  return inf_shell_word_is_known (path) ? g_canonicalize_filename (path, "/")
                                        : g_steal_pointer (&path);
}

/* Sets the folder to the values of @name, and @name to the folder. */
static void
swap_dir (InfShellVariables *variables, const char *name, const char *dir)
{
  InfShellValues *values = inf_shell_variables_get (variables, name);

  if (values)
    g_hash_table_insert (variables, g_ref_string_new (INF_SHELL_DIR),
                         inf_shell_values_ref (values));
  else
    inf_shell_variables_forget (variables, INF_SHELL_DIR);
  inf_shell_variables_set (variables, name, dir);
}

static void
change_dir (InfShellExpander *expander, const InfShellCommand *command)
{
  InfShellVariables *variables = expander->variables;
  char **argv = command->argv;
  char **operand = argv + 1;

  while (*operand && **operand == '-' && (*operand)[1])
    operand++;
  if (g_str_equal (*argv, "popd"))
    swap_dir (variables, PUSHED_DIR, NULL);
  else if (g_strcmp0 (*operand, "-") == 0)
    swap_dir (variables, "OLDPWD", command->dir);
  else
    {
      const char *home = inf_shell_variables_get_likely (expander->fallbacks, "HOME");
      g_autofree char *dir = join_dirs (command->dir, *operand ?: home);

      inf_shell_variables_set (variables, INF_SHELL_DIR, dir);
      inf_shell_variables_set (variables, **argv == 'p' ? PUSHED_DIR : "OLDPWD", command->dir);
    }
}

/* @count: (nullable): the argument of `shift` */
static void
shift_args (InfShellVariables *variables, const char *count)
{
  const InfShellValues *values = inf_shell_variables_get (variables, INF_SHELL_ARGS);
  g_autoptr (GPtrArray) shifted = g_ptr_array_new_with_free_func (g_free);
  guint64 n_shifted = 1;

  if (count && !g_ascii_string_to_unsigned (count, 10, 0, G_MAXUINT, &n_shifted, NULL))
    {
      g_ptr_array_add (shifted, g_strdup (values->texts->pdata[0]));
      g_ptr_array_add (shifted, g_strdup ("${" INF_SHELL_ARGS "}"));
      n_shifted = 0;
    }
  for (guint i = 0; i < values->texts->len; i++)
    {
      const char *rest = values->texts->pdata[i];

      for (guint64 n = 0; n < n_shifted && *rest && !g_str_has_prefix (rest, "${@}"); n++)
        {
          rest += strcspn (rest, INF_SHELL_SEPARATOR);
          rest += *rest ? 1 : 0;
        }
      g_ptr_array_add (shifted, g_strdup (rest));
    }
  inf_shell_variables_set_each (variables, INF_SHELL_ARGS, shifted);
  inf_shell_variables_get (variables, INF_SHELL_ARGS)->are_all_used = false;
}

static void
set_args (InfShellVariables *variables, char **words)
{
  while (*words && inf_pattern_matches ("^[-+]\\w+$", *words))
    words += g_str_has_suffix (*words, "o") && words[1] ? 2 : 1;
  if (!*words)
    return;
  g_autofree char *joined
      = g_strjoinv (INF_SHELL_SEPARATOR, g_str_equal (*words, "--") ? words + 1 : words);
  inf_shell_variables_set (variables, INF_SHELL_ARGS, joined);
}

/* @locals: (nullable): receives the names that become local, in a function */
void
inf_shell_builtin_run (InfShellExpander *expander, const InfShellCommand *command,
                       GPtrArray *locals)
{
  InfShellVariables *variables = expander->variables;
  char **argv = command->argv;

  if (!*argv)
    declare (variables, command->words, NULL);
  else if (inf_pattern_matches ("^(export|readonly)$", *argv) || g_strcmp0 (argv[1], "-g") == 0)
    declare (variables, argv + 1, NULL);
  else if (inf_pattern_matches ("^(" DECLARATIONS ")$", *argv))
    declare (variables, argv + 1, locals);
  else if (inf_pattern_matches ("^(unset|" READERS ")$", *argv))
    forget_names (variables, argv + 1, **argv == 'u');
  else if (g_str_equal (*argv, "printf"))
    forget_names (variables, (char *[]){ argv[2], NULL }, false);
  else if (g_str_equal (*argv, "let"))
    forget_changed_names (variables, argv + 1);
  else if (inf_pattern_matches ("^(cd|pushd|popd)$", *argv))
    change_dir (expander, command);
  else if (g_str_equal (*argv, "shift"))
    shift_args (variables, argv[1]);
  else if (g_str_equal (*argv, "set"))
    set_args (variables, argv + 1);
}
