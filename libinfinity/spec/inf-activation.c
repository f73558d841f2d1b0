#include "libinfinity/spec/inf-activation.h"

#include "common/inf-dir.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-text-file.h"
#include "libinfinity/spec/inf-environment.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-pyenv.h"
#include "libinfinity/spec/inf-tools.h"

#include <glib/gi18n.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Activates the user's software, and selects the variables that a job gets without their being
 * named. */

#define DEFAULT_PATH "/usr/local/bin:/usr/bin:/bin"
#define MAX_SCRIPT_BYTES (1 << 20)
/* A venv can be active on top of a conda environment. */
#define MAX_ACTIVE_PREFIXES 2
/* These keep `withheld-env` well within the size of a job spec. */
#define MAX_WITHHELD_NAME_BYTES 64
#define MAX_WITHHELD_VALUE_BYTES 4096
#define MAX_WITHHELD_BYTES (16 * 1024)

/* A line such as 'export NAME="$CONDA_PREFIX/path"'. The groups are the name and the path. */
#define CONDA_ASSIGNMENT "^\\s*export (\\w+)=\"?\\$\\{?CONDA_PREFIX\\}?\"?([\\w/.+-]*)\"?\\s*$"
/* A line of .Renviron that sets a library path. The groups are the name and the value. */
#define R_LIBRARY_SETTING                                                                          \
  "^\\h*(R_LIBS(?:_USER|_SITE)?|RENV_PATHS_(?:CACHE|ROOT))\\h*=\\h*[\"']?([^\"'\\r\\n]*)"
#define SYSTEM_DIRECTORY "^/(usr|s?bin|lib\\w*|opt)/"

/**
 * inf_activation_is_known_variable:
 * @entry: NAME=VALUE
 *
 * Returns: whether a variable of this name activates software, whatever its value
 */
gboolean
inf_activation_is_known_variable (const char *entry)
{
  g_autofree char *name = g_strndup (entry, strcspn (entry, "="));

  return inf_tools_match (INF_TOOL_SOFTWARE_VARIABLES, name);
}

static gboolean
is_selected (const char *entry)
{
  switch (inf_environment_classify (entry))
    {
    case INF_VARIABLE_SECRET:
    case INF_VARIABLE_LOCAL:
      return FALSE;
    case INF_VARIABLE_TEXT:
      return inf_activation_is_known_variable (entry);
    default:
      return TRUE;
    }
}

/**
 * inf_activation_select:
 * @environment: (array zero-terminated=1): NAME=VALUE entries, as from g_get_environ()
 * @error: %INF_ERROR_INVALID if a selected value is not valid UTF-8
 *
 * Selects the variables that activate software, the user's settings and the locale; see
 * #InfVariableKind. Does no I/O.
 *
 * Returns: (transfer full) (nullable): the entries for a job's `software-env`
 */
char **
inf_activation_select (const char *const *environment, GError **error)
{
  g_autoptr (GStrvBuilder) selected = g_strv_builder_new ();

  for (; *environment; environment++)
    {
      const char *entry = *environment;

      if (!is_selected (entry))
        continue;
      if (!g_utf8_validate (entry, -1, NULL))
        {
          g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                       "the value of the environment variable %.*s is not valid UTF-8",
                       (int)strcspn (entry, "="), entry);
          return NULL;
        }
      g_strv_builder_add (selected, entry);
    }
  return g_strv_builder_end (selected);
}

/**
 * inf_activation_get_prefix:
 *
 * Returns: (transfer none) (nullable): the active venv, or else the active conda environment
 */
const char *
inf_activation_get_prefix (const char *const *environment)
{
  const char *venv = g_environ_getenv ((char **)environment, "VIRTUAL_ENV");
  const char *conda = g_environ_getenv ((char **)environment, "CONDA_PREFIX");

  if (venv && *venv)
    return venv;
  if (conda && *conda)
    return conda;
  return NULL;
}

/* Returns: (transfer full) (nullable): the colon-separated @list without the paths in @prefix;
 *   %NULL if it has no others */
static char *
remove_paths_in (const char *list, const char *prefix)
{
  g_auto (GStrv) paths = g_strsplit (list, ":", -1);
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  for (char **path = paths; *path; path++)
    if (!inf_path_is_within (*path, prefix))
      g_strv_builder_add (builder, *path);
  g_auto (GStrv) kept = g_strv_builder_end (builder);
  return kept[0] ? g_strjoinv (":", kept) : NULL;
}

/* Removes the paths in @prefix from every variable, and the variables that have no others. */
static char **
deactivate (char **environment, const char *prefix)
{
  g_auto (GStrv) old = environment;
  g_autoptr (GStrvBuilder) remaining = g_strv_builder_new ();

  for (char **entry = old; *entry; entry++)
    {
      const char *equals = strchr (*entry, '=');

      if (!equals || g_str_has_prefix (*entry, "CONDA_DEFAULT_ENV="))
        continue;
      g_autofree char *value = remove_paths_in (equals + 1, prefix);
      if (!value)
        continue;
      g_autofree char *name = g_strndup (*entry, (gsize)(equals - *entry));
      g_autofree char *changed = g_strconcat (name, "=", value, NULL);
      g_strv_builder_add (remaining, changed);
    }
  return g_strv_builder_end (remaining);
}

static char *
read_script (const char *path)
{
  struct stat info;

  if (stat (path, &info) != 0 || !S_ISREG (info.st_mode) || info.st_size > MAX_SCRIPT_BYTES)
    return NULL;
  return inf_text_file_read_unchecked (path, NULL, NULL);
}

/* Sets the variables that conda's activation scripts point into @prefix. The scripts are read
 * and not run, because a job file from someone else can name the folder. */
static char **
read_conda_scripts (char **environment, const char *prefix)
{
  g_autofree char *folder = g_build_filename (prefix, "etc", "conda", "activate.d", NULL);
  g_autoptr (GDir) dir = g_dir_open (folder, 0, NULL);
  g_autoptr (GRegex) assignment
      = g_regex_new (CONDA_ASSIGNMENT, G_REGEX_MULTILINE | G_REGEX_RAW, 0, NULL);
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    {
      g_autofree char *path = g_build_filename (folder, name, NULL);
      g_autofree char *script = g_str_has_suffix (name, ".sh") ? read_script (path) : NULL;
      g_autoptr (GMatchInfo) match = NULL;

      if (!script)
        continue;
      for (g_regex_match (assignment, script, 0, &match); g_match_info_matches (match);
           g_match_info_next (match, NULL))
        {
          g_autofree char *variable = g_match_info_fetch (match, 1);
          g_autofree char *rest = g_match_info_fetch (match, 2);
          g_autofree char *target = g_strconcat (prefix, rest, NULL);

          if (!strstr (rest, "..") && g_file_test (target, G_FILE_TEST_EXISTS))
            environment = g_environ_setenv (environment, variable, target, TRUE);
        }
    }
  return environment;
}

/**
 * inf_activation_switch_prefix:
 * @prefix: the absolute path of a conda environment or a venv, or "" for none
 * @error: %INF_ERROR_INVALID if @prefix is neither, with a translated sentence
 *
 * Activates @prefix without a shell.
 *
 * Returns: (transfer full) (nullable): @environment with @prefix instead of the active prefix
 */
char **
inf_activation_switch_prefix (const char *const *environment, const char *prefix, GError **error)
{
  g_auto (GStrv) result = g_strdupv ((char **)environment);
  const char *active = inf_activation_get_prefix (environment);

  if (g_str_equal (active ?: "", prefix))
    return g_steal_pointer (&result);
  for (guint i = 0; i < MAX_ACTIVE_PREFIXES; i++)
    {
      active = inf_activation_get_prefix ((const char *const *)result);
      if (active)
        result = deactivate (result, active);
    }
  if (!*prefix)
    return g_steal_pointer (&result);

  gboolean is_venv = inf_dir_has_marker (prefix, "pyvenv.cfg");
  if (!is_venv && !inf_dir_has_marker (prefix, "conda-meta/"))
    {
      g_autofree char *shown = g_filename_display_name (prefix);
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   _ ("“%s” is not a conda environment or a venv."), shown);
      return NULL;
    }
  g_autofree char *path
      = g_strconcat (prefix, "/bin:", g_environ_getenv (result, "PATH") ?: DEFAULT_PATH, NULL);
  if (!is_venv)
    result = read_conda_scripts (result, prefix);
  result = g_environ_setenv (result, "PATH", path, TRUE);
  result = g_environ_setenv (result, is_venv ? "VIRTUAL_ENV" : "CONDA_PREFIX", prefix, TRUE);
  return g_environ_unsetenv (g_steal_pointer (&result), "PYTHONHOME");
}

/**
 * inf_activation_is_used:
 * @spec: a job specification whose program is not a built-in task
 *
 * Returns: whether the job runs the user's software, and not that of the hosts or of an image
 */
gboolean
inf_activation_is_used (const InfJobSpec *spec)
{
  return !spec->no_software && spec->kind == INF_PROGRAM_OWN && !spec->image;
}

static gboolean
append_variable (const GMatchInfo *match, GString *result, gpointer environment)
{
  g_autofree char *name = g_match_info_fetch (match, 1);

  g_string_append (result, g_environ_getenv (environment, name) ?: "");
  return FALSE;
}

/* Returns: (transfer full): the path of the .Renviron that R would read; it need not exist */
static char *
find_renviron (char **environment, const char *working_dir)
{
  const char *chosen = g_environ_getenv (environment, "R_ENVIRON_USER");
  const char *home = g_environ_getenv (environment, "HOME") ?: g_get_home_dir ();

  if (chosen)
    return g_canonicalize_filename (chosen, working_dir);
  if (inf_dir_has_marker (working_dir, ".Renviron"))
    return g_canonicalize_filename (".Renviron", working_dir);
  return g_canonicalize_filename (".Renviron", home);
}

/* R users set their library paths in .Renviron, which is not sent because it often holds tokens.
 * The file is described under "Startup" in R's reference manual. A project's is like a script.
 *
 * @users: the variables that the user has chosen */
static char **
read_r_libraries (InfJobSpec *spec, char **environment, char **users, const char *working_dir)
{
  g_autofree char *path = find_renviron (users, working_dir);
  g_autofree char *text = read_script (path);
  g_autofree char *dir = g_path_get_dirname (path);
  const char *home = g_environ_getenv (users, "HOME") ?: g_get_home_dir ();
  gboolean is_projects = g_str_equal (dir, working_dir) && !g_str_equal (dir, home);

  if (!text)
    return environment;
  g_autoptr (GRegex) setting
      = g_regex_new (R_LIBRARY_SETTING, G_REGEX_RAW | G_REGEX_MULTILINE, 0, NULL);
  g_autoptr (GRegex) variable = g_regex_new ("\\$\\{(\\w+)\\}", G_REGEX_RAW, 0, NULL);
  g_autoptr (GMatchInfo) match = NULL;
  /* The values go to the hosts, so a project's file must not read a secret. */
  g_auto (GStrv) sent = inf_activation_select ((const char *const *)environment, NULL);

  sent = g_environ_setenv (sent, "HOME", home, TRUE);
  for (g_regex_match (setting, text, 0, &match); g_match_info_matches (match);
       g_match_info_next (match, NULL))
    {
      g_autofree char *name = g_match_info_fetch (match, 1);
      g_autofree char *written = g_match_info_fetch (match, 2);
      g_autofree char *value
          = g_regex_replace_eval (variable, g_strchomp (written), -1, 0, 0, append_variable,
                                  is_projects ? sent : environment, NULL);

      if (!value || !*value || strchr (value, '$'))
        continue;
      environment = g_environ_setenv (environment, name, value, TRUE);
      if (is_projects)
        inf_job_spec_mark_script_variable (spec, name);
    }
  return environment;
}

/* Selects what conda, Lmod and Environment Modules need to evaluate a script's commands, and the
 * place of the user's cache. */
static char **
select_tool_variables (char **environment)
{
  g_autoptr (GStrvBuilder) selected = g_strv_builder_new ();
  g_autoptr (GRegex) wanted
      = g_regex_new ("^(CONDA_(EXE|SHLVL|ENVS_\\w+|(PREFIX|STACKED)_\\d+)|CONDARC|MAMBARC"
                     "|MAMBA_(EXE|ROOT_PREFIX)|LOADEDMODULES|_LMFILES_|_ModuleTable\\w+"
                     "|(__)?(LMOD_|MODULE)\\w+|XDG_CACHE_HOME)=",
                     G_REGEX_RAW, 0, NULL);

  for (char **entry = environment; *entry; entry++)
    if (g_regex_match (wanted, *entry, 0, NULL) && g_utf8_validate (*entry, -1, NULL)
        && !inf_environment_is_secret (*entry))
      g_strv_builder_add (selected, *entry);
  return g_strv_builder_end (selected);
}

/**
 * inf_activation_is_image_path:
 * @program: the program of a job that has an image
 *
 * Returns: whether @program is the path of a file in the image, and not of a local file to send.
 *   In a system directory, a local file with the same path is a coincidence
 */
gboolean
inf_activation_is_image_path (const char *program)
{
  if (!g_path_is_absolute (program))
    return FALSE;
  return g_regex_match_simple (SYSTEM_DIRECTORY, program, 0, 0)
         || !g_file_test (program, G_FILE_TEST_EXISTS);
}

static gboolean
is_wanted (const InfJobSpec *spec, const char *entry)
{
  const char *const *exported = (const char *const *)spec->exported;
  g_autofree char *name = g_strndup (entry, strcspn (entry, "="));

  /* Even with --export=NONE, Slurm has the user name and the search paths of a login shell. */
  if (g_str_equal (name, "USER"))
    return TRUE;
  if (inf_activation_is_known_variable (entry))
    return inf_activation_is_used (spec);
  if (!inf_activation_is_used (spec) && inf_environment_classify (entry) == INF_VARIABLE_LOCALE)
    return FALSE;
  return !exported[0] || g_strv_contains (exported, "ALL") || g_strv_contains (exported, name);
}

/* Lists the variables that infinityd may ask about. A value that cannot be sent stays here. */
static char **
list_withheld (const InfJobSpec *spec, const char *const *environment)
{
  g_autoptr (GStrvBuilder) withheld = g_strv_builder_new ();
  guint n_entries = 0;
  gsize size_bytes = 0;

  for (; *environment && n_entries < INF_JOB_SPEC_MAX_ENV; environment++)
    {
      const char *entry = *environment;
      InfVariableKind kind = inf_environment_classify (entry);
      g_autofree char *name = g_strndup (entry, strcspn (entry, "="));

      if (kind == INF_VARIABLE_LOCAL || is_selected (entry) || !is_wanted (spec, entry))
        continue;
      gsize value_bytes = strlen (entry) - strlen (name) - 1;
      if (value_bytes == 0 || strlen (name) > MAX_WITHHELD_NAME_BYTES
          || g_environ_getenv (spec->env, name))
        continue;
      gboolean fits = value_bytes <= MAX_WITHHELD_VALUE_BYTES
                      && size_bytes + value_bytes <= MAX_WITHHELD_BYTES;
      gboolean has_value = kind == INF_VARIABLE_TEXT && fits && g_utf8_validate (entry, -1, NULL);
      g_strv_builder_add (withheld, has_value ? entry : name);
      size_bytes += has_value ? value_bytes : 0;
      n_entries++;
    }
  return g_strv_builder_end (withheld);
}

/**
 * inf_activation_pass_variables:
 * @spec: a job specification whose program is not a built-in task
 * @error: %INF_ERROR_DENIED if `export` names a variable that may be a secret and that `env`
 *   lacks; %INF_ERROR_INVALID
 *
 * Sets `software-env` and `withheld-env` to the variables from @environment that `export` allows. A
 * job with an image or the hosts' software gets neither this machine's search paths nor its locale.
 */
gboolean
inf_activation_pass_variables (InfJobSpec *spec, const char *const *environment, GError **error)
{
  g_auto (GStrv) selected = inf_activation_select (environment, error);
  g_autoptr (GStrvBuilder) passed = g_strv_builder_new ();

  if (!selected)
    return FALSE;
  for (const char *const *entry = environment; *entry; entry++)
    {
      g_autofree char *name = g_strndup (*entry, strcspn (*entry, "="));
      gboolean is_requested = g_strv_contains ((const char *const *)spec->exported, name);
      gboolean is_sent = g_environ_getenv (selected, name) || g_environ_getenv (spec->env, name);

      if (is_requested && !is_sent && inf_environment_classify (*entry) != INF_VARIABLE_LOCAL)
        return inf_error_set (
            error, INF_ERROR_DENIED,
            "a script cannot send your variable %s to the hosts; write %s=VALUE" INF_HINT
            "or submit it with '--env %s'",
            name, name, name);
    }
  for (char **entry = selected; *entry; entry++)
    if (is_wanted (spec, *entry))
      g_strv_builder_add (passed, *entry);
  inf_set_strv (&spec->software_env, g_strv_builder_end (passed));
  inf_set_strv (&spec->withheld_env, list_withheld (spec, environment));
  return TRUE;
}

/* Returns: whether a job file has chosen the environment to activate, and not the user */
static gboolean
is_activated_by_file (const InfJobSpec *spec)
{
  return spec->job_file && spec->activate && *spec->activate
         && !g_strv_contains ((const char *const *)spec->own_paths, spec->activate);
}

static void
mark_changed_variables (InfJobSpec *spec, const char *const *before, char **after)
{
  for (char **entry = after; *entry; entry++)
    {
      g_autofree char *name = g_strndup (*entry, strcspn (*entry, "="));

      if (is_selected (*entry) && !g_strv_contains (before, *entry))
        inf_job_spec_mark_script_variable (spec, name);
    }
}

/* Returns: (transfer full): the folder whose .Renviron and .python-version apply. A job file cannot
 *   choose another project's */
static char *
find_settings_dir (const InfJobSpec *spec)
{
  if (!spec->working_dir)
    return g_get_current_dir ();
  if (!spec->job_file)
    return g_strdup (spec->working_dir);
  g_autofree char *folder = g_path_get_dirname (spec->job_file);
  g_autofree char *real = inf_path_resolve (spec->working_dir);
  gboolean is_in_own_folder = !g_str_equal (folder, "/") && inf_path_is_within (real, folder);
  return g_strdup (is_in_own_folder ? real : folder);
}

/**
 * inf_activation_put:
 * @spec: a job specification for which inf_activation_is_used()
 * @error: as for inf_activation_pass_variables()
 *
 * Sets `software-env` from @environment. Consumes the key `activate` of a job file, which replaces
 * the active prefix. The variables that this changes count as a script's.
 */
gboolean
inf_activation_put (InfJobSpec *spec, const char *const *environment, GError **error)
{
  const char *active = inf_activation_get_prefix (environment) ?: "";
  const char *prefix = spec->activate ?: active;
  g_auto (GStrv) switched = inf_activation_switch_prefix (environment, prefix, error);

  if (!switched)
    return FALSE;
  gboolean is_from_file = is_activated_by_file (spec);
  if (is_from_file)
    mark_changed_variables (spec, environment, switched);
  /* The activation scripts that a job file brings must choose neither a tool nor a file to read. */
  g_auto (GStrv) users = g_strdupv (is_from_file ? (char **)environment : switched);
  g_autofree char *settings_dir = find_settings_dir (spec);

  switched = inf_pyenv_replace_shims (switched, settings_dir);
  switched = read_r_libraries (spec, switched, users, settings_dir);
  if (!inf_activation_pass_variables (spec, (const char *const *)switched, error))
    return FALSE;
  g_clear_pointer (&spec->activate, g_free);
  inf_set_strv (&spec->tool_env, select_tool_variables (users));
  return TRUE;
}

/**
 * inf_activation_find_program:
 * @spec: a job specification, whose `software-env` has the PATH to search
 * @name: a name without '/'
 * @error: %G_FILE_ERROR_NOENT, or %G_FILE_ERROR_ACCES if only files without execute permission
 *   have this name
 *
 * Searches as a shell does. Symbolic links are not followed, because a venv's python3 is a link
 * that finds the venv by its own path.
 *
 * Returns: (transfer full) (nullable): the program's absolute path
 */
char *
inf_activation_find_program (const InfJobSpec *spec, const char *name, GError **error)
{
  g_auto (GStrv) dirs
      = g_strsplit (g_environ_getenv (spec->software_env, "PATH") ?: DEFAULT_PATH, ":", -1);
  g_autofree char *denied = NULL;

  for (char **dir = dirs; *dir; dir++)
    {
      g_autofree char *relative = g_build_filename (**dir ? *dir : ".", name, NULL);
      g_autofree char *path = g_canonicalize_filename (relative, NULL);

      if (!g_utf8_validate (path, -1, NULL) || !g_file_test (path, G_FILE_TEST_IS_REGULAR))
        continue;
      if (access (path, X_OK) == 0)
        return g_steal_pointer (&path);
      if (!denied)
        denied = g_steal_pointer (&path);
    }
  if (denied)
    g_set_error (error, G_FILE_ERROR, G_FILE_ERROR_ACCES, "'%s' is not executable", denied);
  else
    g_set_error (error, G_FILE_ERROR, G_FILE_ERROR_NOENT, "cannot find '%s' in PATH", name);
  return NULL;
}

static char *
resolve_program (const InfJobSpec *spec, guint index, gconstpointer user_data, GError **error)
{
  const char *program = inf_job_spec_get_program (spec, index);

  return strchr (program, '/') ? g_strdup (program)
                               : inf_activation_find_program (spec, program, error);
}

/**
 * inf_activation_resolve_programs:
 * @spec: a job specification for which inf_activation_is_used()
 * @error: as for inf_activation_find_program()
 *
 * Replaces the name of each of the job's programs by its path.
 */
gboolean
inf_activation_resolve_programs (InfJobSpec *spec, GError **error)
{
  return inf_job_spec_resolve_programs (spec, resolve_program, NULL, error);
}
