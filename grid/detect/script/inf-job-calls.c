/* Gives the evaluator a job's command line, and follows its commands through wrappers and into the
 * job's shell scripts. */

#include "grid/detect/script/inf-job-calls.h"

#include "grid/detect/script/inf-pattern.h"
#include "grid/detect/script/inf-wrappers.h"
#include "libinfinity/spec/inf-environment.h"
#include "libinfinity/spec/inf-script-text.h"

#include <stdlib.h>
#include <string.h>

#define MAX_READ_FILES 4096
#define MAX_READ_BYTES (64 << 20)
#define MAX_WRAPPERS 16
/* Each later word may be the command of a wrapper, so nested ones multiply. */
#define MAX_CALLS_PER_COMMAND 256
/* The job has no such files of the user. */
#define STARTUP_FILE "/\\.(bashrc|bash_profile|profile|zshrc)$|^/etc/(profile|bashrc$)"

/* A file that the job runs or sources. */
typedef struct
{
  char *real; /* NULL if it is no regular file */
  bool may_read;
  char *text; /* NULL if it is not read, or is compiled */
} Script;

typedef struct
{
  const InfJobSpec *spec;
  const InfJobCallFuncs *funcs;
  gpointer user_data;
  GPtrArray *running;  /* the real paths of the scripts that enclose the current command */
  GHashTable *scripts; /* by their paths in the job */
  guint n_files;
  gsize read_bytes;
  guint n_wrappers;
  guint n_calls; /* within the current command */
  bool has_skipped_calls;
} Walk;

static void visit (Walk *walk, const InfJobCall *outer, char **argv);

/* Returns: the base name of the call's program, or "" */
const char *
inf_job_call_get_name (const InfJobCall *call)
{
  return *call->argv ? basename (*call->argv) : "";
}

/* Returns: (transfer full) (nullable): the absolute path that @word names, if that is known */
char *
inf_job_call_locate (const InfJobCall *call, const char *word)
{
  const char *dir = *word == '/' ? "/" : call->command->dir;
  g_autofree char *path = g_build_filename (dir, word, NULL);

  if (!inf_shell_word_is_known (path) || strpbrk (path, "*?") || !g_utf8_validate (path, -1, NULL))
    return NULL;
  return g_canonicalize_filename (path, "/");
}

/* Returns: (transfer full): the likely values of the variables that @call gets */
char **
inf_job_call_dup_env (const InfJobCall *call)
{
  char **env = inf_shell_variables_dup_env (inf_shell_get_variables (call->shell));

  for (char **entry = call->assignments; entry && *entry; entry++)
    {
      g_auto (GStrv) pair = g_strsplit (*entry, "=", 2);

      env = g_environ_setenv (env, pair[0], pair[1], TRUE);
    }
  return env;
}

static void
report (Walk *walk, InfJobCall *call, InfCallKind kind)
{
  call->kind = kind;
  call->depth = walk->running->len;
  walk->funcs->call (call, walk->user_data);
}

/* Returns: (transfer full) (nullable): the real path of the regular file that the job has at @path
 */
static char *
find_file (const Walk *walk, const char *path)
{
  g_autofree char *input = inf_job_spec_find_local_path (walk->spec, NULL, path);
  char *real = realpath (input && g_file_test (input, G_FILE_TEST_EXISTS) ? input : path, NULL);

  if (real && !g_file_test (real, G_FILE_TEST_IS_REGULAR))
    g_clear_pointer (&real, g_free);
  return real;
}

static void
script_free (gpointer data)
{
  Script *script = data;

  g_free (script->real);
  g_free (script->text);
  g_free (script);
}

static bool
is_within_limits (const Walk *walk)
{
  return walk->n_files <= MAX_READ_FILES && walk->read_bytes <= MAX_READ_BYTES;
}

/* Generated scripts run the same file thousands of times, so each is read once. */
static const Script *
get_script (Walk *walk, const char *path)
{
  Script *script = g_hash_table_lookup (walk->scripts, path);

  if (script)
    return script;
  script = g_new0 (Script, 1);
  g_hash_table_insert (walk->scripts, g_strdup (path), script);
  script->real = find_file (walk, path);
  script->may_read = script->real && walk->funcs->may_read (script->real, walk->user_data);
  walk->n_files += script->may_read ? 1 : 0;
  if (script->may_read && is_within_limits (walk))
    script->text = inf_script_text_read (script->real);
  walk->read_bytes += script->text ? strlen (script->text) : 0;
  return script;
}

/* Scripts copy the job's files to a folder that only the job has, and change to it. So a relative
 * name that is not in the command's folder may be in the job's.
 *
 * Returns: (transfer full) (nullable): the absolute path of the script @name */
static char *
locate_script (Walk *walk, const InfJobCall *call, const char *name)
{
  g_autofree char *path = inf_job_call_locate (call, name);

  if (*name == '/' || (path && get_script (walk, path)->real))
    return g_steal_pointer (&path);
  g_autofree char *dir = inf_job_spec_dup_script_dir (walk->spec);
  g_autofree char *in_job = g_build_filename (dir, name, NULL);
  g_autofree char *original = inf_job_call_locate (call, in_job);
  bool is_copied = original && get_script (walk, original)->real;
  return is_copied ? g_steal_pointer (&original) : g_steal_pointer (&path);
}

/* Reports @call, which runs the file @name, and then the file's commands.
 * @args: (nullable): %NULL if they are not known */
static void
follow (Walk *walk, InfJobCall *call, const char *name, char **args, bool is_sourced)
{
  /* The path of the job's program is literal, whatever its characters. */
  g_autofree char *path
      = *name == '/' && walk->running->len == 0 && g_file_test (name, G_FILE_TEST_EXISTS)
            ? g_strdup (name)
            : locate_script (walk, call, name);
  bool is_startup_file = is_sourced && inf_pattern_matches (STARTUP_FILE, name);
  const Script script = path && !is_startup_file ? *get_script (walk, path) : (Script){};
  const char *text = script.text;
  char *real = script.real;

  call->script = path ?: name;
  call->text = text;
  if (is_startup_file)
    report (walk, call, INF_CALL_STARTUP_FILE);
  else if (real && !script.may_read)
    report (walk, call, INF_CALL_UNSENT_SCRIPT);
  else
    report (walk, call, text ? INF_CALL_SCRIPT : INF_CALL_OTHER);
  if (!text && is_sourced)
    inf_shell_skip_code (call->shell);
  if (!text || !inf_script_text_is_shell (text)
      || g_ptr_array_find_with_equal_func (walk->running, real, g_str_equal, NULL))
    return;

  g_ptr_array_add (walk->running, real);
  if (is_sourced)
    inf_shell_source (call->shell, path, text, args);
  else
    inf_shell_run (call->shell, path, text, args, call->assignments);
  g_ptr_array_remove (walk->running, real);
}

static void
visit_shell (Walk *walk, InfJobCall *call)
{
  bool is_inline;
  char **operands
      = (char **)inf_wrapper_skip_shell_options ((const char *const *)call->argv + 1, &is_inline);

  call->is_read_by_shell = *operands && !is_inline;
  if (call->is_read_by_shell)
    {
      follow (walk, call, *operands, operands + 1, false);
      return;
    }
  report (walk, call, *operands ? INF_CALL_WRAPPER : INF_CALL_OTHER);
  /* The first argument is $0. */
  if (*operands)
    inf_shell_run (call->shell, NULL, *operands, operands + (operands[1] ? 2 : 1),
                   call->assignments);
}

static void
visit_wrapper (Walk *walk, InfJobCall *call)
{
  const char *name = inf_job_call_get_name (call);
  char **args = call->argv + 1;
  g_autoptr (GPtrArray) assignments = g_ptr_array_new_null_terminated (1, NULL, TRUE);
  bool is_in_options = true;

  report (walk, call, INF_CALL_WRAPPER);
  for (char **entry = call->assignments; entry && *entry; entry++)
    g_ptr_array_add (assignments, *entry);
  for (char **arg = args; *arg; arg++)
    if (g_str_equal (*arg, ":") && inf_wrapper_is_launcher (name))
      is_in_options = true;
    else if (!is_in_options || **arg == '-'
             || inf_wrapper_is_value (name, (const char *const *)args, (const char *const *)arg))
      continue;
    else if (inf_environment_is_variable (*arg))
      g_ptr_array_add (assignments, *arg);
    else
      {
        call->assignments = (char **)assignments->pdata;
        /* An unknown word may be an option. */
        is_in_options = **arg == '$';
        visit (walk, call, arg);
      }
}

static void
visit_find (Walk *walk, InfJobCall *call)
{
  report (walk, call, INF_CALL_OTHER);
  for (char **arg = call->argv; arg[0] && arg[1]; arg++)
    if (inf_pattern_matches ("^-(exec|ok)(dir)?$", *arg))
      visit (walk, call, arg + 1);
}

/* @outer: the call of a wrapper, or one that has only the command and its assignments */
static void
visit (Walk *walk, const InfJobCall *outer, char **argv)
{
  InfJobCall call = { .command = outer->command,
                      .shell = outer->shell,
                      .argv = argv,
                      .assignments = outer->assignments };
  const char *name = inf_job_call_get_name (&call);
  bool is_query
      = g_str_equal (name, "command") && argv[1] && inf_pattern_matches ("^-p?[vV]$", argv[1]);
  /* The `time` of a shell can call a function. */
  bool is_function = outer->argv && g_str_equal (*outer->argv, "time")
                     && inf_shell_has_function (call.shell, *argv);
  bool is_beyond_limit = walk->n_wrappers >= MAX_WRAPPERS || walk->n_calls >= MAX_CALLS_PER_COMMAND;

  walk->has_skipped_calls |= is_beyond_limit;
  if (is_function || is_beyond_limit)
    return;
  walk->n_calls++;
  walk->n_wrappers += outer->argv ? 1 : 0;
  if (!*argv || call.command->kind != INF_SHELL_PROGRAM || is_query)
    report (walk, &call, INF_CALL_OTHER);
  else if (walk->spec->is_script && g_str_equal (*argv, walk->spec->program)
           && !walk->spec->is_workflow)
    follow (walk, &call, *argv, argv + 1, false);
  else if (argv[1] && (g_str_equal (*argv, "source") || g_str_equal (*argv, ".")))
    {
      call.is_read_by_shell = true;
      follow (walk, &call, argv[1], argv + 2, true);
    }
  /* The lexer has taken the commands of "source <(…)". */
  else if (g_str_equal (*argv, "source") || g_str_equal (*argv, "."))
    {
      inf_shell_skip_code (call.shell);
      report (walk, &call, INF_CALL_OTHER);
    }
  else if (inf_wrapper_is_shell (name))
    visit_shell (walk, &call);
  else if (inf_wrapper_is_known (name))
    visit_wrapper (walk, &call);
  else if (g_str_equal (name, "find"))
    visit_find (walk, &call);
  else if (strchr (*argv, '/'))
    follow (walk, &call, *argv, argv + 1, false);
  else
    report (walk, &call, INF_CALL_OTHER);
  walk->n_wrappers -= outer->argv ? 1 : 0;
}

static void
on_command (InfShell *shell, const InfShellCommand *command, gpointer user_data)
{
  Walk *walk = user_data;
  g_autofree char **assignments = g_new0 (char *, command->argv - command->words + 1);
  const InfJobCall start = { .command = command, .shell = shell, .assignments = assignments };

  memcpy (assignments, command->words, sizeof (char *) * (gsize)(command->argv - command->words));
  guint n_outer_calls = walk->n_calls;
  walk->n_calls = 0;
  visit (walk, &start, command->argv);
  walk->n_calls = n_outer_calls;
}

/* @args: (nullable): %NULL if they are not known */
static void
run_program (InfShell *shell, const char *program, char **args)
{
  g_autofree char *quoted = g_shell_quote (program);
  g_autofree char *code = g_strconcat (quoted, " \"$@\"", NULL);

  inf_shell_run (shell, NULL, code, args, NULL);
}

static char **
dup_job_env (const InfJobSpec *spec)
{
  g_autoptr (GStrvBuilder) env = g_strv_builder_new ();

  g_strv_builder_addv (env, (const char **)spec->software_env);
  g_strv_builder_addv (env, (const char **)spec->env);
  return g_strv_builder_end (env);
}

/**
 * inf_job_calls_walk:
 * @script: (nullable): the absolute path of a script to read in place of the job's programs. Its
 *   arguments are not known
 *
 * Reports each command that the job may run, as far as its shell scripts show. Blocks.
 *
 * Returns: whether it has read them all, within its limits
 */
bool
inf_job_calls_walk (const InfJobSpec *spec, const char *script, const InfJobCallFuncs *funcs,
                    gpointer user_data)
{
  static const InfShellFilter filter = { on_command };
  g_autoptr (GPtrArray) running = g_ptr_array_new ();
  g_autoptr (GHashTable) scripts
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, script_free);
  Walk walk = { spec, funcs, user_data, running, scripts };
  g_auto (GStrv) env = dup_job_env (spec);
  g_autofree char *dir = inf_job_spec_dup_script_dir (spec);
  g_autoptr (InfShell) shell = inf_shell_new (spec, env, dir, &filter, &walk);

  if (script)
    run_program (shell, script, NULL);
  for (guint i = 0; !script && i <= spec->commands->len; i++)
    run_program (shell, inf_job_spec_get_program (spec, i), inf_job_spec_get_args (spec, i));
  return !inf_shell_is_incomplete (shell) && is_within_limits (&walk) && !walk.has_skipped_calls;
}
