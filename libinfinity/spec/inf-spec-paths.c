#include "libinfinity/spec/inf-job-spec.h"

#include "common/inf-umask.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-tools.h"
#include "libinfinity/spec/inf-workflow-files.h"

#include <stdlib.h>
#include <string.h>

/* The names and paths that follow from a job spec. */

#define SCRIPT_NAME "(^|/)\\S+\\.(py|sh|bash|R|jl|pl)$"
/* These run the command that follows "run". */
#define PROJECT_RUNNER "(^|/)(uv|pixi)$"
/* The folders that a job without its own software gets from its host. */
#define HOST_FOLDERS "^/(usr|s?bin|lib\\w*|etc)(/|$)"

/* Returns: (transfer full): a safe file name based on @name. The contents of @name are
 *   overwritten */
static char *
make_safe (char *name, gsize max_bytes)
{
  if (strlen (name) > max_bytes)
    name[max_bytes] = '\0';
  g_strcanon (name, G_CSET_A_2_Z G_CSET_a_2_z G_CSET_DIGITS "._+-", '-');
  return g_strdup (inf_job_name_is_safe (name) ? name : "job");
}

static gboolean
is_script_name (const char *word)
{
  return g_regex_match_simple (SCRIPT_NAME, word, 0, 0);
}

/* For a command such as "uv run …", which has at least two arguments. */
static const char *
find_script_of_runner (const InfJobSpec *spec)
{
  for (char **arg = spec->args; *arg; arg++)
    if (is_script_name (*arg))
      return *arg;

  /* Without a script, the word after "run" is a command. */
  const char *command = spec->args[1];
  return *command == '-' ? spec->program : command;
}

/* Returns "sim.py" for "python3 -u sim.py", and the program if it is not given a script. */
static const char *
find_script (const InfJobSpec *spec)
{
  gboolean is_job_script = spec->is_script && !spec->is_workflow;

  if (is_job_script || is_script_name (spec->program))
    return spec->program;
  if (g_regex_match_simple (PROJECT_RUNNER, spec->program, 0, 0) && g_strv_length (spec->args) >= 2)
    return find_script_of_runner (spec);

  char **arg = spec->args;
  while (*arg && **arg == '-')
    arg++;
  return *arg && is_script_name (*arg) ? *arg : spec->program;
}

/**
 * inf_job_spec_base_name:
 * @spec: a valid job description
 *
 * Returns: (transfer full): the job's name without its "-NUMBER" suffix: the chosen name or the
 *   script's or program's name, made safe for use as a folder name
 */
char *
inf_job_spec_base_name (const InfJobSpec *spec)
{
  g_autofree char *base
      = spec->name ? g_strdup (spec->name) : g_path_get_basename (find_script (spec));

  /* Leave space for the "-NUMBER" suffix. */
  return make_safe (base, INF_JOB_NAME_MAX_BYTES / 2);
}

/* Returns: (transfer none): the absolute path of the directory that the job starts in */
const char *
inf_job_spec_get_working_dir (const InfJobSpec *spec)
{
  return spec->working_dir ? spec->working_dir : INF_JOB_FOLDER_DEFAULT_DIR;
}

/* Returns: (transfer none): the directory that job paths are relative to */
const char *
inf_job_spec_get_project_dir (const InfJobSpec *spec)
{
  const char *dir = inf_job_spec_get_working_dir (spec);

  return spec->project_dir && inf_path_is_within (dir, spec->project_dir) ? spec->project_dir : dir;
}

/* Returns: (transfer none): the job path of the working directory, which is usually "" */
const char *
inf_job_spec_get_start_folder (const InfJobSpec *spec)
{
  return inf_path_get_below (inf_job_spec_get_working_dir (spec),
                             inf_job_spec_get_project_dir (spec));
}

/* Returns: (transfer full): the working directory, or the absolute path of a script's --chdir */
char *
inf_job_spec_dup_script_dir (const InfJobSpec *spec)
{
  const char *dir = inf_job_spec_get_working_dir (spec);

  return spec->script_dir ? g_canonicalize_filename (spec->script_dir, dir) : g_strdup (dir);
}

static void
add_search_paths (GStrvBuilder *paths, char **environment, const char *const *names)
{
  for (; *names; names++)
    {
      g_auto (GStrv) entries = g_strsplit (g_environ_getenv (environment, *names) ?: "", ":", -1);

      for (char **entry = entries; *entry; entry++)
        if (g_path_is_absolute (*entry) && g_utf8_validate (*entry, -1, NULL))
          g_strv_builder_add (paths, *entry);
    }
}

/* Returns: (transfer full): the folders in which @environment makes programs look for software or
 *   settings */
char **
inf_search_paths_list (char **environment)
{
  static const char *const others[]
      = { "MODULEPATH", "XDG_CACHE_HOME", "XDG_CONFIG_HOME", "XDG_DATA_HOME", NULL };
  g_autoptr (GStrvBuilder) paths = g_strv_builder_new ();

  add_search_paths (paths, environment, inf_tools_get (INF_TOOL_SOFTWARE_VARIABLES));
  add_search_paths (paths, environment, others);
  return g_strv_builder_end (paths);
}

/**
 * inf_job_spec_set_dirs:
 * @working_dir: the local directory that the job starts in, or "" if there is none
 *
 * Sets the working directory and the home directory, and notes the user's umask and search paths.
 * A directory that a job can't use is left unset.
 */
void
inf_job_spec_set_dirs (InfJobSpec *spec, const char *working_dir)
{
  g_autofree char *home_dir = g_canonicalize_filename (g_get_home_dir (), "/");

  inf_set_string (&spec->working_dir,
                  inf_job_folder_can_cover (working_dir) ? g_strdup (working_dir) : NULL);
  if (inf_job_folder_can_cover (home_dir))
    inf_set_string (&spec->home_dir, g_steal_pointer (&home_dir));
  spec->has_strict_umask = inf_umask_is_strict ();
  spec->has_umask = inf_umask_read (&spec->umask);
  g_auto (GStrv) environment = g_get_environ ();
  inf_set_strv (&spec->search_paths, inf_search_paths_list (environment));
}

/* Returns: the project or the job file that the user's answers for this job are saved for */
const char *
inf_job_spec_get_answers_owner (const InfJobSpec *spec)
{
  return spec->job_file ?: inf_job_spec_get_project_dir (spec);
}

/* Returns: whether the user has named @path, which is in @spec, and not a job file */
gboolean
inf_job_spec_is_own_path (const InfJobSpec *spec, const char *path)
{
  return !spec->job_file || g_strv_contains ((const char *const *)spec->own_paths, path);
}

/* Returns: (transfer full): the variables from the user's shell, without those that a job's files
 *   have set */
char **
inf_job_spec_dup_shell_env (const InfJobSpec *spec)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  g_strv_builder_addv (builder, (const char **)spec->software_env);
  g_strv_builder_addv (builder, (const char **)spec->tool_env);

  char **env = g_strv_builder_end (builder);
  for (char **name = spec->script_variables; *name; name++)
    env = g_environ_unsetenv (env, *name);
  return env;
}

static void
add_once (char ***list, const char *text)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  if (g_strv_contains ((const char *const *)*list, text))
    return;
  g_strv_builder_addv (builder, (const char **)*list);
  g_strv_builder_add (builder, text);
  inf_set_strv (list, g_strv_builder_end (builder));
}

/* Records that a script or a job file has chosen the value of the variable @name, not the user. */
void
inf_job_spec_mark_script_variable (InfJobSpec *spec, const char *name)
{
  add_once (&spec->script_variables, name);
}

/* Records that the user has named @path, in a spec that is otherwise from a job file. */
void
inf_job_spec_add_own_path (InfJobSpec *spec, const char *path)
{
  add_once (&spec->own_paths, path);
}

/* Returns: whether the local @path itself is one of the inputs */
gboolean
inf_job_spec_has_input (const InfJobSpec *spec, const char *path)
{
  for (guint i = 0; i < spec->inputs->len; i++)
    if (g_strcmp0 (((InfJobInput *)spec->inputs->pdata[i])->path, path) == 0)
      return TRUE;
  return FALSE;
}

static gboolean
is_in_chosen_input (const InfJobFindings *findings, const char *path)
{
  if (!findings)
    return FALSE;
  for (char **input = findings->chosen_inputs; *input; input++)
    if (inf_path_is_within (path, *input))
      return TRUE;
  return FALSE;
}

/* @findings: (nullable): with these, the paths that infinityd has chosen count as inputs too
 * Returns: whether the canonical local @path is an input or lies in one. It may still be skipped */
gboolean
inf_job_spec_sends_path (const InfJobSpec *spec, const InfJobFindings *findings, const char *path)
{
  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];

      if (input->path && inf_path_is_within (path, input->path))
        return TRUE;
    }
  return is_in_chosen_input (findings, path);
}

/* @findings: (nullable): as for inf_job_spec_sends_path()
 * Returns: (transfer full) (nullable): the local path of the job's file @name */
char *
inf_job_spec_find_local_path (const InfJobSpec *spec, const InfJobFindings *findings,
                              const char *name)
{
  const char *working_dir = inf_job_spec_get_working_dir (spec);
  g_autofree char *place = g_canonicalize_filename (name, working_dir);

  for (guint i = spec->inputs->len; i-- > 0;)
    {
      const InfJobInput *input = spec->inputs->pdata[i];
      g_autofree char *top = g_canonicalize_filename (input->name, working_dir);

      if (inf_path_is_within (place, top))
        return g_build_filename (input->path, inf_path_get_below (place, top), NULL);
    }
  return is_in_chosen_input (findings, place) ? g_steal_pointer (&place) : NULL;
}

/* Returns: whether @program, one of the job's programs, is a file on the submitter */
gboolean
inf_job_spec_is_local_program (const InfJobSpec *spec, const char *program)
{
  gboolean is_installed
      = spec->kind == INF_PROGRAM_INSTALLED && g_str_equal (program, spec->program);

  return g_path_is_absolute (program) && !is_installed;
}

/**
 * inf_job_spec_dup_sandbox_path:
 * @spec: a valid job description
 * @program: one of the job's programs
 *
 * A program has the same path as on the submitter. One inside a renamed input moves with that
 * input, so that it finds the files next to it.
 *
 * Returns: (transfer full): the absolute path by which the job starts @program, or an installed
 *   program as it was named
 */
char *
inf_job_spec_dup_sandbox_path (const InfJobSpec *spec, const char *program)
{
  const char *working_dir = inf_job_spec_get_working_dir (spec);
  g_autofree char *name = g_path_get_basename (program);
  g_autofree char *dir = g_path_get_dirname (program);

  if (!inf_job_spec_is_local_program (spec, program))
    return spec->kind == INF_PROGRAM_INSTALLED ? g_strdup (program)
                                               : g_build_filename ("/app", program, NULL);
  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];
      const char *below = input->path ? inf_path_get_below (program, input->path) : NULL;
      g_autofree char *moved = below ? g_build_filename (input->name, below, NULL) : NULL;

      if (moved)
        return g_canonicalize_filename (moved, working_dir);
    }
  /* The hosts' own /usr is read-only, so nothing can be added to it. */
  gboolean is_in_host_folder = spec->no_software && g_regex_match_simple (HOST_FOLDERS, dir, 0, 0)
                               && !inf_path_is_within (program, working_dir);
  if (is_in_host_folder || !inf_job_folder_can_hold (program))
    return g_build_filename (working_dir, name, NULL);
  return g_strdup (program);
}

/* Returns: (transfer full) (nullable): @path with its prefix @alias replaced by the real path */
static char *
resolve_alias (const char *path, const char *alias)
{
  if (!alias || *alias != '/')
    return NULL;
  const char *below = inf_path_get_below (path, alias);
  if (!below)
    return NULL;
  g_autofree char *real = realpath (alias, NULL);
  if (!real || !g_utf8_validate (real, -1, NULL))
    return NULL;
  return g_build_filename (real, below, NULL);
}

/* Returns: (transfer full) (nullable): the real form of @path, if it starts with the shell's name
 *   for the working or the home directory. Those names may lead through links */
static char *
resolve_aliases (const InfJobSpec *spec, const char *path)
{
  if (inf_path_is_within (path, inf_job_spec_get_working_dir (spec)))
    return NULL;
  return resolve_alias (path, g_environ_getenv (spec->env, "PWD"))
             ?: resolve_alias (path, spec->home_dir);
}

/**
 * inf_job_spec_to_job_path:
 * @text: a path or pattern from the user: a job path, an absolute path, or one with ".."
 *
 * Returns: (transfer full): the job path or pattern for @text
 */
char *
inf_job_spec_to_job_path (const InfJobSpec *spec, const char *text)
{
  const char *working_dir = inf_job_spec_get_working_dir (spec);

  if (*text != '/' && !strstr (text, "../") && !g_str_equal (text, ".."))
    return g_strdup (text);
  g_autofree char *path = g_canonicalize_filename (text, working_dir);
  g_autofree char *real = resolve_aliases (spec, path);
  g_autofree char *job_path
      = inf_job_path_from_absolute (inf_job_spec_get_project_dir (spec), real ? real : path);
  return g_strdup (*job_path ? job_path : ".");
}

/**
 * inf_job_pattern_matches:
 * @pattern: may contain `?` and `*`, which also matches '/'. A leading "./" and a trailing "/" are
 *   ignored
 * @path: a job path
 *
 * Returns: whether @pattern matches @path or one of its parent directories
 */
gboolean
inf_job_pattern_matches (const char *pattern, const char *path)
{
  g_autofree char *name = g_strdup (g_str_has_prefix (pattern, "./") ? pattern + 2 : pattern);

  if (g_str_has_suffix (name, "/"))
    name[strlen (name) - 1] = '\0';
  g_autofree char *below = g_strconcat (name, "/*", NULL);
  return !*name || g_str_equal (name, ".") || g_pattern_match_simple (name, path)
         || g_pattern_match_simple (below, path);
}

/* Returns whether inf_job_pattern_matches() for one of @patterns. */
gboolean
inf_job_patterns_match (char **patterns, const char *path)
{
  for (; *patterns; patterns++)
    if (inf_job_pattern_matches (*patterns, path))
      return TRUE;
  return FALSE;
}

/* Returns whether one of @patterns could match something in the directory with the job path @dir.
 */
gboolean
inf_job_patterns_may_match_below (char **patterns, const char *dir)
{
  g_autofree char *prefix = g_strconcat (dir, "/", NULL);

  for (; *patterns; patterns++)
    {
      const char *pattern = g_str_has_prefix (*patterns, "./") ? *patterns + 2 : *patterns;

      /* Up to its first wildcard, the pattern must agree with the directory. */
      gsize n_compared = MIN (strcspn (pattern, "*?"), strlen (prefix));
      if (inf_job_pattern_matches (pattern, dir) || strncmp (pattern, prefix, n_compared) == 0)
        return TRUE;
    }
  return FALSE;
}

/**
 * inf_job_spec_is_checkpoint_file:
 * @path: a job path
 *
 * Returns: whether @path matches the job's checkpoint patterns
 */
gboolean
inf_job_spec_is_checkpoint_file (const InfJobSpec *spec, const char *path)
{
  return inf_job_patterns_match (spec->checkpoint_files, path);
}

/* Returns whether a retry gets any files from earlier attempts. */
gboolean
inf_job_spec_resumes (const InfJobSpec *spec)
{
  return spec->requeue || spec->checkpoint_files[0];
}

/* Returns whether the file with the job path @path is passed from one attempt to the next. */
gboolean
inf_job_spec_carries_over (const InfJobSpec *spec, const char *path)
{
  return spec->requeue || inf_job_spec_is_checkpoint_file (spec, path);
}

/* Returns: the length of the symbol that @text starts with, such as "%x" or "%4j"; or 0 */
static gsize
measure_symbol (const char *text)
{
  if (*text != '%')
    return 0;
  const char *letter = text + 1 + strspn (text + 1, G_CSET_DIGITS);
  return *letter ? (gsize)(letter - text) + 1 : 0;
}

/* Returns: (transfer full): a glob for Slurm's file name @pattern, such as "%x-%4j.out" */
static char *
to_glob (const InfJobSpec *spec, const char *pattern)
{
  g_autoptr (GString) glob = g_string_new (NULL);

  for (const char *at = pattern; *at; at++)
    {
      gsize symbol_length = measure_symbol (at);

      if (symbol_length == 0)
        {
          g_string_append_c (glob, *at);
          continue;
        }
      g_string_append_c (glob, '*');
      at += symbol_length - 1;
    }
  if (g_str_has_prefix (pattern, "../"))
    return inf_job_spec_to_job_path (spec, glob->str);
  return g_build_filename (inf_job_spec_get_start_folder (spec), glob->str, NULL);
}

static gboolean
matches_script_file (const InfJobSpec *spec, const char *pattern, const char *path)
{
  g_autofree char *glob = to_glob (spec, pattern);

  return g_pattern_match_simple (glob, path);
}

/* Returns: (transfer full): patterns for the output and error files that a job script names */
char **
inf_job_spec_list_log_patterns (const InfJobSpec *spec)
{
  GPtrArray *patterns = g_ptr_array_new_null_terminated (2, NULL, TRUE);

  if (spec->output_file)
    g_ptr_array_add (patterns, to_glob (spec, spec->output_file));
  if (spec->error_file)
    g_ptr_array_add (patterns, to_glob (spec, spec->error_file));
  return (char **)g_ptr_array_free (patterns, FALSE);
}

/**
 * inf_job_spec_wants_output:
 * @path: a job path
 *
 * Returns: whether the file at @path should be downloaded
 */
gboolean
inf_job_spec_wants_output (const InfJobSpec *spec, const char *path)
{
  if (!spec->outputs[0] || inf_job_patterns_match (spec->outputs, path))
    return TRUE;
  /* The job's own records come back whatever the patterns say. */
  if (inf_job_spec_is_checkpoint_file (spec, path) || inf_job_spec_is_script_log (spec, path))
    return TRUE;
  return spec->is_workflow && inf_workflow_file_classify (path) != INF_WORKFLOW_FILE_OTHER;
}

/* Returns whether the job path @path is a job script's output or error file. */
gboolean
inf_job_spec_is_script_log (const InfJobSpec *spec, const char *path)
{
  if (spec->is_script && matches_script_file (spec, spec->output_file ?: "slurm-%j.out", path))
    return TRUE;
  return spec->error_file && matches_script_file (spec, spec->error_file, path);
}
