#include "grid/detect/inf-script-scan-private.h"
#include "grid/detect/script/inf-pattern.h"
#include "grid/detect/script/inf-shell-paths.h"
#include "grid/detect/script/inf-wrappers.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-environment.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-tools.h"
#include "libinfinity/spec/inf-workflow-files.h"

#include <string.h>

/* Finds the software in the commands that the evaluator reports for a shell script. Words with an
 * unknown part match no file. */

#define MAX_SOURCE_DEPTH 8

typedef struct
{
  InfScan *scan;
  InfShell *evaluator;
  const char *path; /* $0; NULL for `sh -c` */
  char *dir;        /* the last folder of a command that exists here */
  const InfShellCommand *command;
  guint source_depth;
  gboolean is_main; /* whether the job's command line has this script or its text */
} Shell;

/* Built-in commands that are also programs. */
#define BUILTINS "^(\\[|test|echo|printf|true|false|pwd|kill)$"
/* The other names that need no file: those of the shell, and those that Infinity provides. */
#define PROVIDED_COMMANDS                                                                          \
  "^(alias|bg|break|builtin|caller|command|compgen|complete|continue|coproc|deactivate|dirs|"      \
  "disown|enable|exec|fg|hash|history|jobs|logout|print|setopt|shopt|source|times|type|ulimit|"    \
  "umask|unalias|wait|conda|mamba|micromamba|module|ml|scontrol|sacct|sstat|seff|squeue|sinfo|"    \
  "sacctmgr|sshare)$"
#define LAUNCHERS "^(srun|mpirun|mpiexec|time|timeout|env|nice|nohup)\\b(?!-)"
#define CONDA_BASE "^\\S*(conda|CONDA_EXE\\S*) info --base\\b"

/* Scripts compute their project's folder in many ways. If @word has the form DIR/NAME/bin/… with an
 * unknown DIR, and the project has a venv NAME, this replaces DIR. */
static void
assume_project_venv (GString *word, gpointer user_data)
{
  const Shell *shell = user_data;
  const char *start
      = word->str + (inf_environment_is_variable (word->str) ? strcspn (word->str, "=") + 1 : 0);
  const char *end = strstr (start, "/bin");
  g_autofree char *named = g_strndup (start, end ? (gsize)(end - start) : 0);
  g_autofree char *path = g_canonicalize_filename (named, shell->dir);
  g_autofree char *dir = g_strdup (inf_job_spec_get_working_dir (shell->scan->spec));
  const char *name = strrchr (named, '/');

  if (shell->scan->is_in_installed_script || *start != '$')
    return;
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

/* Job scripts often read ~/.bashrc, whose commands have nothing to do with the job. */
static gboolean
is_unsent_startup_file (const InfJobSpec *spec, const InfJobFindings *findings, const char *path)
{
  g_autofree char *prefix = g_strconcat (spec->home_dir, "/.", NULL);

  return prefix && g_str_has_prefix (path, prefix) && !strchr (path + strlen (prefix), '/')
         && !inf_job_spec_sends_path (spec, findings, path)
         && !(spec->with && g_strv_contains ((const char *const *)spec->with, path));
}

/* In a here-document or a string, the command must fail the job, and not be skipped. */
static void
note_hidden_activation (InfScan *scan, const InfScanContext *context, const char *text)
{
  if (!scan->is_in_installed_script
      && inf_pattern_matches ("(?m)^[^#\\n]*\\b(conda|mamba|source) +activate\\b", text))
    inf_scan_command (scan, context, (const char *const[]){ "conda", NULL });
}

/* A script may call itself for a part of its work. Deeper calls rarely add commands. */
static gboolean
is_running_twice (const InfScan *scan, const char *path)
{
  const GSList *first = g_slist_find_custom (scan->running_scripts, path, (GCompareFunc)strcmp);

  return first && g_slist_find_custom (first->next, path, (GCompareFunc)strcmp);
}

/* @args: (nullable): as for inf_shell_source() */
static void
scan_file (Shell *shell, const InfScanContext *context, const char *path, char **args,
           gboolean is_sourced)
{
  InfScan *scan = shell->scan;
  g_autofree char *text = is_running_twice (scan, path) ? NULL : inf_scan_read (scan, path);
  gboolean was_installed = scan->is_in_installed_script;

  if (!text)
    return;
  scan->running_scripts = g_slist_prepend (scan->running_scripts, (char *)path);
  scan->is_in_installed_script = !inf_job_spec_sends_path (scan->spec, scan->findings, path)
                                 && !g_str_equal (path, scan->spec->program);
  if (is_sourced)
    inf_shell_source (shell->evaluator, path, text, args);
  else
    inf_shell_run (shell->evaluator, path, text, args, NULL);
  note_hidden_activation (scan, context, text);
  scan->is_in_installed_script = was_installed;
  scan->running_scripts = g_slist_delete_link (scan->running_scripts, scan->running_scripts);
}

static void
activate_venv (Shell *shell, const char *script)
{
  InfShellVariables *variables = inf_shell_get_variables (shell->evaluator);
  g_autofree char *prefix = inf_scan_dup_prefix (script);
  g_autofree char *python = g_build_filename (prefix, "bin", "python", NULL);
  g_auto (InfScanContext) context = { .env = inf_shell_variables_dup_env (variables) };

  inf_scan_context_activate (&context, prefix);
  context.env = g_environ_setenv (context.env, "VIRTUAL_ENV", prefix, TRUE);
  inf_shell_variables_set_env (variables, context.env);
  inf_scan_add (shell->scan, python);
}

/* @args: (nullable) */
static void
source_file (Shell *shell, const InfScanContext *context, const char *name, char **args)
{
  g_autofree char *path = inf_scan_add_script (shell->scan, context, name);
  g_autofree char *venv_config = g_canonicalize_filename ("../../pyvenv.cfg", path);

  if (!g_file_test (path, G_FILE_TEST_EXISTS) || !inf_trust_may_read (shell->scan->trust, path))
    inf_shell_skip_code (shell->evaluator);
  /* A venv's script has the path at which it was created, and many cases. */
  if (g_str_has_suffix (path, "/bin/activate") && g_file_test (venv_config, G_FILE_TEST_IS_REGULAR))
    activate_venv (shell, path);
  else if (shell->source_depth < MAX_SOURCE_DEPTH
           && !is_unsent_startup_file (shell->scan->spec, shell->scan->findings, path))
    {
      shell->source_depth++;
      scan_file (shell, context, path, args, TRUE);
      shell->source_depth--;
    }
}

/* Returns: whether the command activates or sources something, and has been scanned */
static gboolean
scan_activation (Shell *shell, InfScanContext *context, char **argv)
{
  g_autoptr (GPtrArray) sourced = g_ptr_array_new_with_free_func (g_free);
  gboolean is_source = (g_str_equal (*argv, ".") || g_str_equal (*argv, "source")) && argv[1];
  g_auto (GStrv) args = is_source ? inf_shell_dup_args (shell->evaluator) : NULL;
  gboolean is_handled
      = is_source ? inf_scan_activation_file (shell->scan, context, (const char *const *)argv + 1,
                                              (const char *const *)args, sourced)
                  : inf_scan_activation (shell->scan, context, (const char *const *)argv, sourced);

  if (is_handled)
    inf_shell_variables_set_env (inf_shell_get_variables (shell->evaluator), context->env);
  else if (is_source)
    source_file (shell, context, argv[1], argv + 2);
  for (guint i = 0; i < sourced->len; i++)
    source_file (shell, context, sourced->pdata[i], NULL);
  return is_handled || is_source;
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
  if (inf_shell_has_function (shell->evaluator, name))
    return FALSE;
  return !inf_pattern_matches (BUILTINS, name);
}

/* Warns if this machine lacks the command @argv of the user's script, or the one that it launches.
 * A relative path may be a program that the job creates, and so may any name after a build. */
static void
check_command (Shell *shell, const InfScanContext *context, char **argv)
{
  InfScan *scan = shell->scan;

  gboolean is_expected_to_run = shell->is_main || (shell->path && !scan->is_conditional);
  gboolean has_guessed_name = shell->command->is_alternative && !shell->command->has_literal_name;
  gboolean has_computed_path
      = strpbrk (g_environ_getenv (context->env, "PATH") ?: "", "$`") != NULL;

  if (scan->is_in_installed_script || !is_expected_to_run || has_guessed_name)
    return;
  /* In these cases, the job may have commands that the scan cannot see. */
  if (scan->build || inf_shell_has_skipped_code (shell->evaluator) || has_computed_path)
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

/* This scan follows calls that inf_job_calls_walk() does not, which leave the job without an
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
scan_simple_command (Shell *shell, InfScanContext *context, char **argv)
{
  const InfShellCommand *command = shell->command;
  g_autofree char *input
      = command->input ? g_canonicalize_filename (command->input, context->dir) : NULL;

  context->stdin_path = input ?: command->file;
  for (char **assignment = command->words; assignment < command->argv; assignment++)
    inf_scan_context_assign (context, *assignment);
  check_command (shell, context, argv);
  check_container (shell, argv);
  inf_scan_command (shell->scan, context, (const char *const *)argv);

  /* `time` is a keyword in bash, and a script behaves differently if `which` finds nothing. */
  if (g_str_equal (*argv, "time") || g_str_equal (*argv, "which") || g_str_equal (*argv, "type"))
    {
      do
        argv++;
      while (*argv && **argv == '-');
      if (*argv && !inf_shell_has_function (shell->evaluator, *argv))
        inf_scan_command (shell->scan, context, (const char *const *)argv);
    }
  context->stdin_path = NULL;
}

static void
scan_program (Shell *shell, InfScanContext *context)
{
  char **argv = shell->command->argv;

  while (*argv && (inf_pattern_matches ("^(exec|command|builtin)$", *argv) || **argv == '-'))
    argv++;
  if (!*argv || inf_pattern_matches (BUILTINS, *argv))
    return;

  g_autofree char *line = g_strjoinv (" ", argv);
  g_autofree char *base = inf_pattern_matches (CONDA_BASE, line)
                              ? inf_scan_dup_conda_base (shell->scan, context)
                              : NULL;
  if (base)
    inf_shell_print (shell->evaluator, base);
  if (inf_pattern_matches ("^\\S*(conda|mamba) shell.*hook", line))
    inf_shell_keep_variables (shell->evaluator);
  /* Running conda or a module system takes long, and the folder hardly matters to them. */
  if (shell->command->is_repeated
      && inf_pattern_matches ("^(module|ml|\\S*(conda|mamba)|(source|\\.) \\S*activate) ", line))
    return;
  if (!scan_activation (shell, context, argv))
    scan_simple_command (shell, context, argv);
}

/* A script expects a shared file system, so the user is asked about the paths that it names.
 * inf-input-names.c finds those in the job's folder. */
static void
note_path (const char *name, bool is_guess, gpointer user_data)
{
  Shell *shell = user_data;
  g_autofree char *path = g_canonicalize_filename (name, shell->dir);

  if ((*name != '/' && !strstr (name, "../")) || inf_path_is_in_system (path))
    return;
  if (!is_guess)
    inf_scan_add_own_file (shell->scan, path);
  else if (shell->scan->notes && shell->scan->notes->guesses)
    g_hash_table_add (shell->scan->notes->guesses, g_steal_pointer (&path));
}

static void
note_words (Shell *shell, const InfScanContext *context, char **words)
{
  InfScan *scan = shell->scan;

  for (; *words; words++)
    {
      g_auto (GStrv) elements = g_strsplit (*words, INF_SHELL_SEPARATOR, -1);

      for (char **word = elements; *word && !strchr (*word, '\n'); word++)
        {
          inf_scan_select_environment (scan, context, *word);
          if (scan->notes && strchr (*word, '/'))
            g_hash_table_add (scan->notes->words, g_strdup (*word));
        }
    }
}

static void
on_command (InfShell *evaluator, const InfShellCommand *command, gpointer user_data)
{
  Shell *shell = user_data;
  InfScan *scan = shell->scan;
  const InfShellCommand *outer = shell->command;
  gboolean was_conditional = scan->is_conditional;

  if (!inf_scan_step (scan))
    return;
  /* Scripts change to folders that only the job has, and copy their files there. */
  if (*command->dir == '/' && g_file_test (command->dir, G_FILE_TEST_IS_DIR))
    inf_set_string (&shell->dir, g_strdup (command->dir));
  g_auto (InfScanContext) context = {
    .env = inf_shell_variables_dup_env (inf_shell_get_variables (evaluator)),
    .dir = g_strdup (shell->dir),
  };
  shell->command = command;
  scan->is_conditional |= command->is_conditional;
  note_words (shell, &context, command->words);
  note_words (shell, &context, command->files);
  if (!scan->is_in_installed_script)
    {
      InfShellCommand reading = *command;

      /* A file that the command writes is no software, and uses none. */
      reading.files = (char *[]){ (char *)command->input, NULL };
      note_known_commands (scan, command->words);
      inf_shell_paths_find (&reading, note_path, shell);
    }
  if (command->kind == INF_SHELL_PROGRAM)
    scan_program (shell, &context);
  scan->is_conditional = was_conditional;
  shell->command = outer;
}

/* Each line gets its own shell, so a `cd` doesn't affect the next one. */
static void
scan_lines (InfScan *scan, const InfScanContext *context)
{
  g_autoptr (GPtrArray) lines
      = inf_scan_visit (scan, "each-line", "") ? inf_array_list_values (scan->spec, NULL) : NULL;

  for (guint i = 0; lines && i < lines->len && inf_scan_step (scan); i++)
    inf_scan_shell_command (scan, context, lines->pdata[i]);
}

/* Returns: whether the script has not been scanned with these arguments and in this folder yet */
static gboolean
visit_script (InfScan *scan, const InfScanContext *context, const char *path, char **args)
{
  g_autofree char *joined = g_strjoinv ("\n", args);
  g_autofree char *text = g_strconcat (context->dir, "\n", joined, NULL);
  g_autofree char *key = g_compute_checksum_for_string (G_CHECKSUM_SHA256, text, -1);

  return inf_scan_visit (scan, path, key);
}

void
inf_scan_shell (InfScan *scan, const InfScanContext *context, const char *interpreter,
                const char *const *options)
{
  static const InfShellFilter filter = { on_command, assume_project_venv };
  bool is_inline;
  char **args = (char **)inf_wrapper_skip_shell_options (options, &is_inline);

  if (!*args)
    return;
  if (is_inline && scan->spec->each_line && g_str_equal (*args, "{}"))
    {
      scan_lines (scan, context);
      return;
    }

  g_autofree char *path = is_inline ? NULL : inf_scan_add_script (scan, context, *args);
  Shell shell = { .scan = scan, .path = path, .dir = g_strdup (context->dir) };
  g_autoptr (InfShell) evaluator
      = inf_shell_new (scan->spec, context->env, context->dir, &filter, &shell);
  shell.evaluator = evaluator;
  shell.is_main = g_str_equal (*args, scan->spec->program)
                  || g_strv_contains ((const char *const *)scan->spec->args, *args);
  if (is_inline)
    {
      /* The first argument is $0. */
      inf_shell_run (evaluator, NULL, *args, args + (args[1] ? 2 : 1), NULL);
      note_hidden_activation (scan, context, *args);
    }
  else if (visit_script (scan, context, path, args + 1))
    scan_file (&shell, context, path, args + 1, FALSE);
  g_free (shell.dir);
}
