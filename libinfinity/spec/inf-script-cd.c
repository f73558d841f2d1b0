#include "libinfinity/spec/inf-script-cd.h"

#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-script-text.h"
#include "libinfinity/spec/inf-shell-lexer.h"
#include "libinfinity/spec/inf-work-tree.h"

/* Finds where a shell script's first cd leads, without running the script. Blocks. */

#define MAX_EXPANSIONS 16
#define EXPANSION                                                                                  \
  "(?|\\$(\\w+)|\\$\\{(\\w+)(?:\\[0\\])?(?::?-([^${}]*))?\\}|\\$\\((pwd)\\)"                       \
  "|`(dirname) +([^$`]*)`|\\$\\{(0%)/\\*\\}|\\$\\(git rev-parse --(show-toplevel)\\)"              \
  "|\\$\\( *(dirname|realpath|readlink|cd) +(?:-\\S* +)*([^$()]*?) *(?:[&;>][^$()]*)?\\))"

typedef struct
{
  const char *working_dir;
  GRegex *regex;
  char **env;
  char *target;
} Search;

static gboolean
append_value (const GMatchInfo *match, GString *text, gpointer env)
{
  g_autofree char *name = g_match_info_fetch (match, 1), *operand = g_match_info_fetch (match, 2);
  const char *value = g_environ_getenv (env, g_str_equal (name, "pwd") ? "PWD" : name);

  g_string_append (text, value ?: operand && *operand ? operand : "$?");
  g_string_append (text, g_str_equal (name, "dirname") ? "/.." : "");
  return FALSE;
}

/* Returns: (transfer full): the value of @word, which has a "$" if it is unknown */
static char *
expand (const Search *search, const InfShellWord *word)
{
  g_auto (GStrv) parts = g_strsplit_set (word->source + (*word->source == '~'), "\"'", -1);
  g_autofree char *unquoted = g_strjoinv ("", parts);
  g_autofree char *text = g_strconcat (*word->source == '~' ? "$HOME" : "", unquoted, NULL);

  for (guint i = 0; i < MAX_EXPANSIONS && text && strlen (text) < PATH_MAX; i++)
    {
      if (!strpbrk (text, "$`"))
        return g_steal_pointer (&text);
      inf_set_string (&text, g_regex_replace_eval (search->regex, text, -1, 0, 0, append_value,
                                                   search->env, NULL));
    }
  return g_strdup ("$?");
}

static void
on_command (const InfShellWord *words, guint n_words, gpointer user_data)
{
  Search *search = user_data;
  gboolean is_cd
      = n_words > 1 && (g_str_equal (words[0].text, "cd") || g_str_equal (words[0].text, "pushd"));

  if (search->target)
    return;
  g_autofree char *value = expand (
      search, words + (is_cd ? 1u + (n_words > 2 && *words[1].text == '-') : n_words - 1));
  g_auto (GStrv) assignment = g_strsplit (value, "=", 2);
  if (is_cd)
    search->target
        = g_canonicalize_filename (strchr (value, '$') ? "/" : value, search->working_dir);
  else if (assignment[0] && assignment[1])
    search->env = g_environ_setenv (search->env, assignment[0], assignment[1], TRUE);
  /* Many scripts begin with "cd $SLURM_SUBMIT_DIR", which changes nothing. */
  if (g_strcmp0 (search->target, search->working_dir) == 0)
    g_clear_pointer (&search->target, g_free);
}

static void
on_comment (const char *line, gpointer user_data)
{
}

/* Returns: (transfer full): the file that the program runs if it is a shell, or else the program */
char *
inf_script_cd_find_script (const InfJobSpec *spec)
{
  gboolean is_shell = g_regex_match_simple ("(^|/)(ba|da|k|z)?sh$", spec->program, G_REGEX_RAW, 0);
  char **arg = spec->args;

  while (*arg && (**arg == '-' || g_str_equal (*arg, "pipefail")))
    arg++;
  return g_canonicalize_filename (is_shell && *arg ? *arg : spec->program, spec->working_dir);
}

/* Returns: (transfer full) (nullable): the target of the first cd of @script, if that is a parent
 *   of @working_dir in the script's Git work tree */
char *
inf_script_cd_find_parent (const char *script, const char *working_dir)
{
  g_autofree char *top = inf_work_tree_find (working_dir);
  g_autofree char *text
      = top && inf_path_is_within (script, top) ? inf_script_text_read (script) : NULL;

  if (!text || !inf_script_text_is_shell (text))
    return NULL;
  g_autoptr (GRegex) regex = g_regex_new (EXPANSION, G_REGEX_RAW, 0, NULL);
  g_autofree char *script_dir = g_path_get_dirname (script);
  Search search = { working_dir, regex, g_environ_setenv (NULL, "0", script, TRUE) };
  search.env = g_environ_setenv (search.env, "BASH_SOURCE", script, TRUE);
  search.env = g_environ_setenv (search.env, "HOME", g_get_home_dir (), TRUE);
  search.env = g_environ_setenv (search.env, "PWD", working_dir, TRUE);
  search.env = g_environ_setenv (search.env, "SLURM_SUBMIT_DIR", working_dir, TRUE);
  search.env = g_environ_setenv (search.env, "0%", script_dir, TRUE);
  search.env = g_environ_setenv (search.env, "show-toplevel", top, TRUE);
  inf_shell_lex (text, &(InfShellFuncs){ on_command, on_comment }, &search);
  g_strfreev (search.env);
  g_autofree char *target = search.target;
  return target && inf_path_is_within (target, top) && inf_path_is_within (working_dir, target)
             ? g_steal_pointer (&target)
             : NULL;
}
