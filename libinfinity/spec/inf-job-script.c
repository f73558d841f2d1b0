#include "libinfinity/spec/inf-job-script.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-slurm-words.h"
#include "libinfinity/spec/inf-directives.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/spec/inf-script-text.h"
#include "libinfinity/spec/inf-shell-lexer.h"

#include <string.h>

/* Recognizes a job script by its directives, and applies them. Only infinityd reads its commands,
 * which can make it a job script too; see grid/detect/inf-script-survey.h. */

/* The variables for which the job or its shell has its own value, and invalid names. */
#define OWN_VARIABLE                                                                               \
  "^(HOME|HOSTNAME|LOGNAME|(OLD)?PWD|SHELL|SHLVL|TMPDIR|USER|_|OMP_NUM_THREADS|\\w+_CPU_COUNT|"    \
  "\\w*PATH|(SLURM|INFINITY)\\w*)$|\\W"

/* A search for the first comment that starts with one of the @markers and has an option. */
typedef struct
{
  const char *const *markers;
  const char *found;
} MarkerSearch;

static gboolean
matches (const char *pattern, const char *word)
{
  return g_regex_match_simple (pattern, word, G_REGEX_RAW, 0);
}

static void
skip_command (const InfShellWord *words, guint n_words, gpointer user_data)
{
}

static void
scan_comment (const char *line, gpointer user_data)
{
  MarkerSearch *search = user_data;

  for (const char *const *marker = search->markers; *marker && !search->found; marker++)
    if (g_str_has_prefix (line, *marker) && matches ("^[ \\t]+-", line + strlen (*marker)))
      search->found = *marker;
}

/* In another language than the shell's, only the comments before the first statement count. */
static void
scan_leading_comments (MarkerSearch *search, const char *text)
{
  g_auto (GStrv) lines = g_strsplit (text, "\n", -1);

  for (guint i = 0; lines[i]; i++)
    {
      char first = lines[i][strspn (lines[i], " \t")];

      if (first != '#' && first != '\0')
        return;
      scan_comment (lines[i], search);
    }
}

static const char *
find_marker (const char *text, const char *const *markers)
{
  static const InfShellFuncs funcs = { skip_command, scan_comment };
  MarkerSearch search = { markers };

  if (inf_script_text_is_shell (text))
    inf_shell_lex (text, &funcs, &search);
  else
    scan_leading_comments (&search, text);
  return search.found;
}

/* A directive with a look-alike character counts, so that inf_job_script_apply() refuses it.
 * Returns: (nullable): "#SBATCH" or "#INFINITY", if the script @text has such a line */
const char *
inf_job_script_find_marker (const char *text)
{
  static const char *const markers[] = { "#SBATCH", "#INFINITY", NULL };
  InfDirectiveLines lines = { .rest = text };
  InfDirectiveKind kind;

  do
    kind = inf_directive_lines_next (&lines);
  while (kind != INF_DIRECTIVE_END && kind != INF_DIRECTIVE_LOOK_ALIKE);
  if (kind == INF_DIRECTIVE_END)
    return find_marker (text, markers);
  return memmem (lines.line, lines.length, "#INF", 4) ? "#INFINITY" : "#SBATCH";
}

/* Likewise, for the directives of PBS and LSF. */
const char *
inf_job_script_find_foreign_marker (const char *text)
{
  static const char *const markers[] = { "#PBS", "#BSUB", NULL };

  return find_marker (text, markers);
}

/* @path: an absolute path, which need not exist. Blocks to read it */
InfScriptKind
inf_job_script_classify (const char *path)
{
  g_autofree char *text = inf_script_text_read (path);

  if (text && inf_job_script_find_marker (text))
    return INF_SCRIPT_WITH_DIRECTIVES;
  return text && inf_script_text_is_shell_file (text, path) ? INF_SCRIPT_SHELL : INF_SCRIPT_NONE;
}

/**
 * inf_job_script_apply:
 * @spec: what the user chose, which overrides the script. Without a working directory, the job
 *   starts in the script's folder, unless the script is one of its inputs
 * @path: the absolute path of a job script
 * @notices: (nullable): gets those about ignored directives
 * @error: %INF_ERROR_INVALID or %INF_ERROR_TOO_LARGE
 *
 * Makes @spec the job that sbatch would make of the script: applies its directives, sends the
 * working directory, and copies the outputs back there. Blocks.
 */
gboolean
inf_job_script_apply (InfJobSpec *spec, const char *path, GPtrArray *notices, GError **error)
{
  g_autofree char *text = inf_script_text_read_raw (path);
  g_autofree char *name = g_filename_display_basename (path);
  gboolean has_inputs = spec->inputs->len > 0;

  if (!text)
    return inf_error_set (error, INF_ERROR_INVALID, "cannot read job script '%s'", name);
  if (inf_script_text_is_too_long (path))
    return inf_error_set (error, INF_ERROR_TOO_LARGE,
                          "job script '%s' is larger than the limit of %d MiB; move its data or "
                          "commands to another file",
                          name, INF_SCRIPT_MAX_MIB);
  if (!spec->working_dir && !inf_job_spec_has_input (spec, path))
    spec->working_dir = g_path_get_dirname (path);
  if (spec->working_dir && !g_path_is_absolute (spec->working_dir))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "working directory '%s' is not an absolute path", spec->working_dir);
  if (!inf_directives_apply (spec, text, name, notices, error))
    return FALSE;
  spec->is_script = TRUE;
  if (spec->working_dir && !has_inputs && !inf_project_folder_is_usable (spec->working_dir))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "a job script is sent with the current directory, but '%s' is a system "
                          "directory or holds keys; submit it from a directory of its own" INF_HINT
                          "or name its files with --input",
                          spec->working_dir);
  return TRUE;
}

static gboolean
gets_variable (const InfJobSpec *spec, const char *name)
{
  return matches (OWN_VARIABLE, name) || g_environ_getenv (spec->env, name)
         || g_environ_getenv (spec->software_env, name) || g_environ_getenv (spec->tool_env, name);
}

/* infinityd looks for these itself, and in all of the job's code. */
static gboolean
is_withheld (const InfJobSpec *spec, const char *name)
{
  return g_environ_getenv (spec->withheld_env, name)
         || g_strv_contains ((const char *const *)spec->withheld_env, name);
}

/* Returns whether @pattern occurs in a line of @text, before any comment. */
static gboolean
has_code (const char *text, const char *pattern)
{
  g_autofree char *outside_comment = g_strconcat ("^[^#\\n]*", pattern, NULL);

  return g_regex_match_simple (outside_comment, text, G_REGEX_RAW | G_REGEX_MULTILINE, 0);
}

/* Returns whether the script @text expands the variable @name, and gives it no value itself. */
static gboolean
needs_variable (const char *text, const char *name)
{
  g_autofree char *expansion = g_strdup_printf ("\\$\\{?%s\\b", name);
  /* An assignment such as "N=${N:-1}" does not count, because it uses the user's value. */
  g_autofree char *assignment
      = g_strdup_printf ("\\b(%s=(?!\\S*%s)|for %s in)", name, expansion, name);

  return has_code (text, expansion) && !has_code (text, assignment);
}

/**
 * inf_job_script_list_unsent_variables:
 * @spec: a job whose program is a job script
 * @env: the user's environment, which sbatch would pass on
 *
 * Blocks to read the script.
 *
 * Returns: (transfer full): the names from @env that the script seems to read, but will not get
 *   because of `export`, or because they describe this machine
 */
char **
inf_job_script_list_unsent_variables (const InfJobSpec *spec, char **env)
{
  g_autofree char *text = inf_script_text_read (spec->program);
  g_autoptr (GStrvBuilder) unsent = g_strv_builder_new ();

  for (; text && *env; env++)
    {
      g_autofree char *name = g_strndup (*env, strcspn (*env, "="));

      if (!*name || !strstr (text, name) || gets_variable (spec, name) || is_withheld (spec, name))
        continue;
      if (needs_variable (text, name))
        g_strv_builder_add (unsent, name);
    }
  return g_strv_builder_end (unsent);
}
