#include "common/inf-hint.h"
#include "grid/detect/inf-script-scan-private.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-environment.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-shell-lexer.h"
#include "libinfinity/spec/inf-tools.h"
#include "libinfinity/spec/inf-workflow-files.h"

#include <string.h>

/* Scans every command of a shell script, in every branch. It tracks assignments and `cd`, so that
 * `$PYTHON "$HERE/sim.py"` resolves. Expansions with an unknown value stay as they are, and so
 * match no file. */

#define MAX_WORD_BYTES 8192
#define MAX_DEFAULT_BYTES 512 /* also limits the nesting of ${A:-${B:-…}} */
#define MAX_WORDS 256
#define MAX_SOURCE_DEPTH 8

typedef struct
{
  InfScan *scan;
  InfScanContext context;
  const char *path;        /* $0; NULL for `sh -c` */
  const char *const *args; /* $@ */
  GHashTable *functions;   /* their names, which hide commands */
  GHashTable *loops;       /* NAME -> the words of `for NAME in …`, until NAME is assigned */
  guint source_depth;
  gboolean is_main;         /* whether the job's command line has this script or its text */
  gboolean has_unread_code; /* which may define any command */
} Shell;

/* Words that can precede a command. */
static const char *const prefixes[] = {
  "if", "then", "elif", "else", "while", "until", "do", "!", "{", "exec", "eval", "command", NULL,
};

/* Built-in commands that are also programs, and the keywords whose arguments aren't commands. */
static const char *const builtins[] = {
  "[", "test", "echo", "printf", "true", "false", "pwd", "kill", "for", "case", "select", NULL,
};

static const char *const declarations[] = { "export", "local", "readonly", "declare", NULL };

/* The other names that need no file: those of the shell, and those that Infinity provides. */
#define PROVIDED_COMMANDS                                                                          \
  "^(alias|bg|break|builtin|caller|cd|compgen|complete|continue|coproc|deactivate|dirs|disown|"    \
  "done|enable|esac|exit|fg|fi|getopts|hash|history|jobs|let|logout|mapfile|popd|print|pushd|"     \
  "read|readarray|return|set|setopt|shift|shopt|times|trap|type|typeset|ulimit|umask|unalias|"     \
  "unset|wait|conda|mamba|micromamba|module|ml|scontrol|sacct|sstat|seff|squeue|sinfo|"            \
  "sacctmgr|sshare)$"
#define LAUNCHERS "^(srun|mpirun|mpiexec|time|timeout|env|nice|nohup)\\b(?!-)"

static void scan_file (Shell *shell, const char *path);
static char *expand (const Shell *shell, const InfShellWord *word);

/* @expression: the text of an expansion without its "$" and braces
 * Returns: (transfer full) (nullable) */
static char *
evaluate (const Shell *shell, const char *expression)
{
  gsize length = 0;

  while (g_ascii_isalnum (expression[length]) || expression[length] == '_')
    length++;
  g_autofree char *name = g_strndup (expression, length);
  const char *rest = expression + length;
  const char *value = g_environ_getenv (shell->context.env, name);

  if (length == 1 && g_ascii_isdigit (*name))
    {
      guint index = (guint)(*name - '0');

      if (index == 0)
        value = shell->path;
      else if (index <= g_strv_length ((char **)shell->args))
        value = shell->args[index - 1];
    }
  else if (g_str_equal (name, "PWD"))
    value = shell->context.dir;
  else if (g_str_equal (name, "SLURM_SUBMIT_DIR"))
    value = shell->scan->spec->working_dir;

  if (!*rest)
    return g_strdup (value);
  if (g_str_equal (rest, "%/*") && value)
    return g_path_get_dirname (value);
  if (*rest == ':')
    rest++;
  if ((*rest != '-' && *rest != '=') || strlen (rest) > MAX_DEFAULT_BYTES)
    return NULL;
  if (value)
    return g_strdup (value);
  g_autoptr (GString) fallback = g_string_new (rest + 1);
  g_string_replace (fallback, "\"", "", 0);
  return expand (shell, &(InfShellWord){ .text = fallback->str, .source = fallback->str });
}

/* Returns: (transfer full) (nullable): the output of `$(pwd)`, `$(conda info --base)`, and the many
 *   spellings of "the script's directory" */
static char *
substitute (const Shell *shell, const char *command)
{
  if (shell->path && strstr (command, "dirname")
      && (strstr (command, "$0") || strstr (command, "BASH_SOURCE")))
    return g_path_get_dirname (shell->path);
  if (g_regex_match_simple ("^\\S*(conda|CONDA_EXE\\S*) info --base\\b", command, G_REGEX_RAW, 0))
    return inf_scan_dup_conda_base (shell->scan, &shell->context);
  return g_str_equal (command, "pwd") ? g_strdup (shell->context.dir) : NULL;
}

/* Returns: the character after the expansion that starts with the "$" at @at */
static const char *
skip_expansion (const char *at)
{
  char open = at[1];
  char close = open == '(' ? ')' : '}';

  at++;
  if (open != '(' && open != '{')
    {
      while (g_ascii_isalnum (*at) || *at == '_')
        at++;
      return at;
    }
  for (int depth = 0; *at;)
    {
      if (*at == open)
        depth++;
      else if (*at == close)
        depth--;
      at++;
      if (depth == 0)
        break;
    }
  return at;
}

/* Scripts compute their project's folder in many ways. If @word has the form DIR/NAME/bin/… with an
 * unknown DIR, and the project has a venv NAME, this replaces DIR. */
static void
assume_project_venv (const Shell *shell, GString *word)
{
  const char *start
      = word->str + (inf_environment_is_variable (word->str) ? strcspn (word->str, "=") + 1 : 0);
  const char *end = strstr (start, "/bin");
  g_autofree char *named = g_strndup (start, end ? (gsize)(end - start) : 0);
  g_autofree char *path = g_canonicalize_filename (named, shell->context.dir);
  g_autofree char *dir = g_strdup (inf_job_spec_get_working_dir (shell->scan->spec));
  const char *name = strrchr (named, '/');

  if (!name || strstr (named, ":/") || g_file_test (path, G_FILE_TEST_EXISTS))
    return;
  do
    {
      g_autofree char *marker = g_build_filename (dir, name, "pyvenv.cfg", NULL);
      gssize offset = start - word->str;

      if (g_file_test (marker, G_FILE_TEST_IS_REGULAR)
          && inf_trust_is_software (shell->scan->trust, marker))
        {
          g_string_erase (word, offset, name - named);
          g_string_insert (word, offset, dir);
          return;
        }
      *strrchr (dir, '/') = '\0';
    }
  while (*dir && inf_job_spec_sends_path (shell->scan->spec, shell->scan->findings, dir));
}

static char *
expand (const Shell *shell, const InfShellWord *word)
{
  const char *home = g_environ_getenv (shell->context.env, "HOME");
  GString *result = g_string_new (NULL);

  if (word->source[0] == '\'')
    return g_string_free (g_string_append (result, word->text), FALSE);
  for (const char *at = word->text; *at && result->len < MAX_WORD_BYTES;)
    if (at[0] == '~' && at[1] == '/' && home && (at == word->text || strchr ("=:", at[-1])))
      {
        g_string_append (result, home);
        at++;
      }
    else if (*at == '$')
      {
        const char *end = skip_expansion (at);
        gboolean has_brackets = (at[1] == '(' || at[1] == '{') && end - at >= 3;
        gsize n_brackets = has_brackets ? 1 : 0; /* on each side */
        g_autofree char *inner
            = g_strndup (at + 1 + n_brackets, (gsize)(end - at) - 1 - 2 * n_brackets);
        g_autofree char *value = at[1] == '(' ? substitute (shell, inner) : evaluate (shell, inner);

        if (value)
          g_string_append (result, value);
        else
          g_string_append_len (result, at, end - at);
        at = end;
      }
    else
      {
        g_string_append_c (result, *at);
        at++;
      }
  if (!shell->scan->is_in_installed_script && strstr (result->str, "/bin")
      && inf_scan_matches ("^(\\w+=)?[$`]", word->text))
    assume_project_venv (shell, result);
  return g_string_free (g_string_truncate (result, MAX_WORD_BYTES), FALSE);
}

/* @ret_stdin_path: (out) (nullable): the file after "<"
 * Returns: (transfer full): the expanded words, without redirections */
static char **
expand_words (const Shell *shell, const InfShellWord *words, guint n_words, char **ret_stdin_path)
{
  g_autoptr (GPtrArray) argv = g_ptr_array_new ();

  for (guint i = 0; i < n_words && argv->len < MAX_WORDS; i++)
    {
      const char *source = words[i].source;
      const char *redirection = source + strspn (source, "0123456789&");
      g_autofree char *text = expand (shell, &words[i]);

      if (*redirection == '<' || *redirection == '>')
        {
          gboolean is_separate = !redirection[strspn (redirection, "<>")] && i + 1 < n_words;
          g_autofree char *next = NULL;

          if (is_separate)
            {
              i++;
              next = expand (shell, &words[i]);
            }
          if (*source == '<' && !*ret_stdin_path)
            *ret_stdin_path = g_canonicalize_filename (next ? next : text + 1, shell->context.dir);
        }
      else if (g_str_equal (text, "$@") || g_str_equal (text, "${@}") || g_str_equal (text, "$*"))
        for (const char *const *arg = shell->args; *arg; arg++)
          g_ptr_array_add (argv, g_strdup (*arg));
      else if (*source == '$' && source[1] != '(' && strchr (text, ' '))
        {
          g_auto (GStrv) fields = g_strsplit (text, " ", MAX_WORDS);

          for (char **field = fields; *field; field++)
            if (**field)
              g_ptr_array_add (argv, g_strdup (*field));
        }
      else
        g_ptr_array_add (argv, g_steal_pointer (&text));
    }
  g_ptr_array_add (argv, NULL);
  return (char **)g_ptr_array_free (g_steal_pointer (&argv), FALSE);
}

static void
change_directory (Shell *shell, const char *name)
{
  g_autofree char *dir = g_canonicalize_filename (name, shell->context.dir);

  if (g_file_test (dir, G_FILE_TEST_IS_DIR))
    inf_set_string (&shell->context.dir, g_steal_pointer (&dir));
}

/* Job scripts often read ~/.bashrc, whose commands have nothing to do with the job. */
static gboolean
is_unsent_startup_file (const InfJobSpec *spec, const InfJobFindings *findings, const char *path)
{
  g_autofree char *prefix = g_strconcat (spec->home_dir, "/.", NULL);

  return prefix && g_str_has_prefix (path, prefix) && !strchr (path + strlen (prefix), '/')
         && !inf_job_spec_sends_path (spec, findings, path)
         && !(spec->with && g_strv_contains ((const char *const *)spec->with, path));
}

static void
source_file (Shell *shell, const char *name)
{
  g_autofree char *path = inf_scan_add_script (shell->scan, &shell->context, name);
  g_autofree char *venv_config = g_canonicalize_filename ("../../pyvenv.cfg", path);

  shell->has_unread_code
      |= !g_file_test (path, G_FILE_TEST_EXISTS) || !inf_trust_may_read (shell->scan->trust, path);
  /* A venv's script also defines `deactivate`, whose assignments must not take effect. */
  if (g_str_has_suffix (path, "/bin/activate") && g_file_test (venv_config, G_FILE_TEST_IS_REGULAR))
    {
      g_autofree char *prefix = inf_scan_dup_prefix (path);
      g_autofree char *python = g_build_filename (prefix, "bin", "python", NULL);

      inf_scan_context_activate (&shell->context, prefix);
      shell->context.env = g_environ_setenv (shell->context.env, "VIRTUAL_ENV", prefix, TRUE);
      inf_scan_add (shell->scan, python);
    }
  else if (shell->source_depth < MAX_SOURCE_DEPTH
           && !is_unsent_startup_file (shell->scan->spec, shell->scan->findings, path))
    {
      shell->source_depth++;
      scan_file (shell, path);
      shell->source_depth--;
    }
}

/* Returns: whether the command activates software, and has been scanned */
static gboolean
scan_activation (Shell *shell, const char *const *argv)
{
  g_autoptr (GPtrArray) sourced = g_ptr_array_new_with_free_func (g_free);
  gboolean is_source = (g_str_equal (*argv, ".") || g_str_equal (*argv, "source")) && argv[1];
  gboolean is_handled = FALSE;

  if (is_source)
    is_handled
        = inf_scan_activation_file (shell->scan, &shell->context, argv + 1, shell->args, sourced);
  else if (!g_hash_table_contains (shell->functions, *argv))
    is_handled = inf_scan_activation (shell->scan, &shell->context, argv, sourced);
  for (guint i = 0; i < sourced->len; i++)
    source_file (shell, sourced->pdata[i]);
  return is_handled;
}

/* Returns whether the command @name can work only if this machine has installed it. */
static gboolean
needs_installed_file (const Shell *shell, const char *name)
{
  /* The job may create a command at any other path. */
  static const char plain_name_or_system_path[] = "^(/(opt|usr)/[\\w.+/-]+|\\w[\\w.+-]*)$";

  if (!inf_scan_matches (plain_name_or_system_path, name)
      || inf_scan_matches (PROVIDED_COMMANDS, name))
    return FALSE;
  if (shell->scan->spec->is_workflow && inf_program_is_from_slurm (name))
    return FALSE;
  if (g_hash_table_contains (shell->functions, name))
    return FALSE;
  return !g_strv_contains (prefixes, name) && !g_strv_contains (builtins, name);
}

/* Warns if this machine lacks the command @argv of the user's script, or the one that it launches.
 * A relative path may be a program that the job creates, and so may any name after a build. */
static void
check_command (Shell *shell, const InfScanContext *context, char **argv)
{
  InfScan *scan = shell->scan;

  gboolean is_expected_to_run = shell->is_main || (shell->path && !scan->is_conditional);
  gboolean has_computed_path
      = strpbrk (g_environ_getenv (context->env, "PATH") ?: "", "$`") != NULL;

  if (scan->is_in_installed_script || !is_expected_to_run)
    return;
  /* In these cases, the job may have commands that the scan cannot see. */
  if (scan->build || shell->has_unread_code || has_computed_path)
    return;
  for (char **word = argv; *word; word++)
    {
      if (inf_scan_matches (LAUNCHERS, *word)
          || (word > argv && inf_scan_matches ("^[-0-9]|^\\$\\{?SLURM_|=", *word)))
        continue;
      if (inf_file_tree_is_omitted (inf_trust_get_tree (scan->trust), *word))
        return;
      g_autofree char *path = inf_scan_context_find_command (context, *word);
      g_autofree char *local = g_canonicalize_filename (*word, context->dir);
      if (path || !needs_installed_file (shell, *word))
        return;
      if (word > argv && g_file_test (local, G_FILE_TEST_EXISTS))
        return;
      /* The value of a launcher's option. */
      if (word - argv > 1
          && (inf_scan_matches ("^-[^=0-9]*$", word[-1])
              || inf_scan_matches ("^-.*(mca|env)$", word[-2])))
        continue;
      if (inf_scan_visit (scan, "known command", strrchr (local, '/') + 1))
        inf_scan_warn (scan, &(InfCause){ INF_CAUSE_COMMAND_NOT_FOUND_HERE, .program = *word });
      return;
    }
}

/* This scan follows calls that inf_container_script_scan() cannot, which leave the job without an
 * image. Shell code in a program's strings may never run, so only script files count. */
static void
check_container (Shell *shell, char **argv)
{
  if (shell->scan->spec->image || !shell->path)
    return;
  for (char **word = argv; word[0] && word[1]; word++)
    {
      g_autofree char *name = g_path_get_basename (*word);

      if (inf_scan_matches ("^(exec|run)$", word[1])
          && inf_tools_match (INF_TOOL_CONTAINER_COMMANDS, name))
        inf_scan_refuse (shell->scan, name, &(InfCause){ INF_CAUSE_INDIRECT_CONTAINER });
    }
}

/* A script that tests for a command, defines it or installs it does not expect it to exist. */
static void
note_known_commands (InfScan *scan, char **words)
{
  static const char *const verbs[]
      = { "command", "which",   "type", "hash", "[",  "[[",    "test", "alias",
          "export",  "install", "cp",   "ln",   "mv", "chmod", NULL };

  while (*words && !g_strv_contains (verbs, *words))
    words++;
  for (; *words; words++)
    {
      g_autofree char *name = g_strdelimit (g_path_get_basename (*words), "=", '\0');

      inf_scan_visit (scan, "known command", name);
    }
}

static void
scan_simple_command (Shell *shell, char **assignments, char **argv, const char *stdin_path)
{
  g_auto (InfScanContext) context = { 0 };

  inf_scan_context_copy (&context, &shell->context);
  context.stdin_path = stdin_path ? stdin_path : shell->path;
  for (char **assignment = assignments; assignment < argv; assignment++)
    inf_scan_context_assign (&context, *assignment);
  check_command (shell, &context, argv);
  check_container (shell, argv);
  inf_scan_command (shell->scan, &context, (const char *const *)argv);

  /* `time` is a keyword in bash, and a script behaves differently if `which` finds nothing. */
  if (g_str_equal (*argv, "time") || g_str_equal (*argv, "which") || g_str_equal (*argv, "type"))
    {
      do
        argv++;
      while (*argv && **argv == '-');
      if (*argv && !g_hash_table_contains (shell->functions, *argv))
        inf_scan_command (shell->scan, &context, (const char *const *)argv);
    }
}

/* A script expects a shared file system, so the user is asked about the paths that it names.
 *
 * @word: a path or a list of paths, or a word of the form OPTION=PATH */
static void
note_named_path (Shell *shell, const char *word)
{
  const char *equals = strchr (word, '=');
  gboolean starts_as_path = word[0] == '.' || word[0] == '/';
  const char *name = equals && !starts_as_path ? equals + 1 : word;

  if (!strchr (name, '/') || shell->scan->is_in_installed_script)
    return;
  g_auto (GStrv) items = g_strsplit (name, ":", MAX_WORDS);
  for (char **item = items; *item; item++)
    {
      char *computed = strpbrk (*item, "$`*?[{");

      /* Of "../data/$name", only the folder is known. */
      if (computed)
        {
          *computed = '\0';
          inf_set_string (item, g_path_get_dirname (*item));
        }
      g_autofree char *path = g_canonicalize_filename (*item, shell->context.dir);
      /* A search path has many directories that the job doesn't need. */
      if ((**item == '/' || strstr (*item, "../")) && !inf_path_is_in_system (path)
          && (!items[1] || g_file_test (path, G_FILE_TEST_IS_REGULAR)))
        inf_scan_add_own_file (shell->scan, path);
    }
}

static void
note_word (InfScan *scan, const char *word)
{
  if (scan->notes && word && strchr (word, '/'))
    g_hash_table_add (scan->notes->words, g_strdup (word));
}

static void
scan_words (Shell *shell, const InfShellWord *words, guint n_words)
{
  g_autofree char *stdin_path = NULL;

  if (!inf_scan_step (shell->scan))
    return;
  g_auto (GStrv) expanded = expand_words (shell, words, n_words, &stdin_path);
  char **first = expanded;
  gboolean skips_functions = FALSE;

  for (char **word = expanded; *word; word++)
    {
      note_word (shell->scan, *word);
      inf_scan_select_environment (shell->scan, &shell->context, *word);
    }
  note_word (shell->scan, stdin_path);
  if (*first && first[1] && g_str_equal (*first, "function"))
    first += 2;
  for (; *first && (g_strv_contains (prefixes, *first) || **first == '-'); first++)
    skips_functions |= g_str_equal (*first, "command") || g_str_equal (*first, "exec");
  char **argv = first;
  while (*argv && inf_environment_is_variable (*argv))
    argv++;

  if (!shell->scan->is_in_installed_script)
    note_known_commands (shell->scan, expanded);
  /* The job doesn't need module files. */
  if (!*argv || !g_strv_contains ((const char *[]){ ".", "source", "module", "ml", NULL }, *argv))
    for (char **word = first; *word; word++)
      if (!g_str_has_prefix (*word, "MODULEPATH="))
        note_named_path (shell, *word);
  if (stdin_path)
    note_named_path (shell, stdin_path);
  if (!*argv || g_strv_contains (declarations, *argv))
    {
      for (; *first; first++)
        if (inf_environment_is_variable (*first))
          {
            g_autofree char *name = g_strndup (*first, strcspn (*first, "="));

            g_hash_table_remove (shell->loops, name);
            inf_scan_context_assign (&shell->context, *first);
          }
    }
  else if (scan_activation (shell, (const char *const *)argv))
    return;
  else if (g_str_equal (*argv, "for") && argv[1] && g_strcmp0 (argv[2], "in") == 0)
    g_hash_table_insert (shell->loops, g_strdup (argv[1]), g_strdupv (argv));
  else if (g_str_equal (*argv, "cd") && argv[1])
    change_directory (shell, argv[1]);
  else if ((g_str_equal (*argv, ".") || g_str_equal (*argv, "source")) && argv[1])
    source_file (shell, argv[1]);
  else if (!g_strv_contains (builtins, *argv)
           && (skips_functions || !g_hash_table_contains (shell->functions, *argv)))
    scan_simple_command (shell, first, argv, stdin_path);
}

/* Returns: (transfer full) (nullable): the words of a `for` loop, if the command activates software
 *   whose name depends on the loop's variable */
static char **
find_activation_loop (const Shell *shell, const InfShellWord *words, guint n_words)
{
  g_autoptr (GString) line = g_string_new (NULL);
  char **loop = NULL;

  for (guint i = 0; i < n_words && g_hash_table_size (shell->loops) > 0; i++)
    g_string_append_printf (line, "%s ", words[i].text);
  if (!strchr (line->str, '$')
      || !g_regex_match_simple ("\\b(module|ml|activate|(conda|mamba) run) ", line->str,
                                G_REGEX_RAW, 0))
    return NULL;
  for (const char *at = line->str; !loop && (at = strchr (at, '$'));)
    {
      at += strspn (at, "${");
      g_autofree char *name
          = g_strndup (at, strspn (at, G_CSET_A_2_Z G_CSET_a_2_z G_CSET_DIGITS "_"));

      loop = g_hash_table_lookup (shell->loops, name);
    }
  return g_strdupv (loop);
}

static void
on_command (const InfShellWord *words, guint n_words, gpointer user_data)
{
  Shell *shell = user_data;
  g_auto (GStrv) loop = find_activation_loop (shell, words, n_words);
  gboolean was_conditional = shell->scan->is_conditional;

  shell->scan->is_conditional |= words->is_conditional;
  if (!loop)
    scan_words (shell, words, n_words);
  for (guint i = 3; loop && loop[i]; i++)
    {
      g_autofree char *assignment = g_strconcat (loop[1], "=", loop[i], NULL);

      inf_scan_context_assign (&shell->context, assignment);
      scan_words (shell, words, n_words);
    }
  shell->scan->is_conditional = was_conditional;
}

/* An array often holds a command, which the script runs as "${NAME[@]}". */
static void
on_array (const InfShellWord *words, guint n_words, gpointer user_data)
{
  Shell *shell = user_data;
  g_autofree char *stdin_path = NULL;
  g_auto (GStrv) items = expand_words (shell, words, n_words, &stdin_path);

  for (char **item = items; *item && inf_scan_step (shell->scan); item++)
    if (inf_scan_select_environment (shell->scan, &shell->context, *item)
        || inf_scan_matches ("(^|/)(uv|pixi)$", *item))
      inf_scan_command (shell->scan, &shell->context, (const char *const *)item);
}

static void
on_comment (const char *line, gpointer user_data)
{
}

static void
on_function (const char *name, gpointer user_data)
{
  Shell *shell = user_data;

  if (inf_scan_step (shell->scan))
    g_hash_table_add (shell->functions, g_strdup (name));
}

static void
find_function_keyword (const InfShellWord *words, guint n_words, gpointer user_data)
{
  if (n_words > 1 && g_str_equal (words[0].source, "function"))
    on_function (words[1].text, user_data);
}

/* Definitions are read first, because a function can call one that is defined below it. */
static void
scan_text (Shell *shell, const char *text)
{
  static const InfShellFuncs definitions
      = { .command = find_function_keyword, .comment = on_comment, .function = on_function };
  static const InfShellFuncs commands
      = { .command = on_command, .comment = on_comment, .array = on_array };

  inf_shell_lex (text, &definitions, shell);
  inf_shell_lex (text, &commands, shell);
  /* In a here-document or a string, the command must fail the job, and not be skipped. */
  if (!shell->scan->is_in_installed_script
      && g_regex_match_simple ("^[^#\\n]*\\b(conda|mamba|source) +activate\\b", text,
                               G_REGEX_RAW | G_REGEX_MULTILINE, 0))
    inf_scan_command (shell->scan, &shell->context, (const char *const[]){ "conda", NULL });
}

static void
scan_file (Shell *shell, const char *path)
{
  g_autofree char *args = g_strjoinv ("\n", (char **)shell->args);
  g_autofree char *key = g_compute_checksum_for_string (G_CHECKSUM_SHA256, args, -1);

  if (!inf_scan_visit (shell->scan, path, key))
    return;
  g_autofree char *text = inf_scan_read (shell->scan, path);
  if (!text)
    return;
  gboolean was_installed = shell->scan->is_in_installed_script;
  shell->scan->is_in_installed_script
      = !inf_job_spec_sends_path (shell->scan->spec, shell->scan->findings, path)
        && !g_str_equal (path, shell->scan->spec->program);
  scan_text (shell, text);
  shell->scan->is_in_installed_script = was_installed;
}

void
inf_scan_shell (InfScan *scan, const InfScanContext *context, const char *interpreter,
                const char *const *args)
{
  gboolean has_command = FALSE;
  g_autoptr (GHashTable) functions = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GHashTable) loops
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_strfreev);
  Shell shell = { .scan = scan, .functions = functions, .loops = loops };

  for (; *args && (**args == '-' || **args == '+'); args++)
    if ((*args)[1] != '-')
      {
        has_command |= strchr (*args, 'c') != NULL;
        /* These options have a value. */
        if (strpbrk (*args, "oO") && args[1])
          args++;
      }
  if (!*args)
    return;

  inf_scan_context_copy (&shell.context, context);
  shell.is_main = g_str_equal (*args, scan->spec->program)
                  || g_strv_contains ((const char *const *)scan->spec->args, *args);
  if (has_command && scan->spec->each_line && g_str_equal (*args, "{}"))
    {
      g_autoptr (GPtrArray) lines = NULL;

      if (inf_scan_visit (scan, "each-line", ""))
        lines = inf_array_list_values (scan->spec, NULL);
      /* Each line gets its own shell, so a `cd` doesn't affect the next one. */
      for (guint i = 0; lines && i < lines->len && inf_scan_step (scan); i++)
        inf_scan_shell (scan, context, interpreter,
                        (const char *const[]){ "-c", lines->pdata[i], NULL });
    }
  else if (has_command)
    {
      shell.args = args[1] ? args + 2 : args + 1;
      scan_text (&shell, *args);
    }
  else
    {
      g_autofree char *path = inf_scan_add_script (scan, context, *args);

      shell.path = path;
      shell.args = args + 1;
      scan_file (&shell, path);
    }
  inf_scan_context_clear (&shell.context);
}
