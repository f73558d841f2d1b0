#include "libinfinity/spec/inf-project-folder.h"

#include "common/inf-dir.h"
#include "libinfinity/spec/inf-ignore-file.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-script-cd.h"
#include "libinfinity/spec/inf-script-text.h"
#include "libinfinity/spec/inf-unsent-arguments.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* A job runs in a copy of its project folder, which is the working directory or a parent, and its
 * outputs are copied back there. These functions may block, but never read a directory. */

#define LARGE_FILES 10000
#define LARGE_BYTES (100 * 1024 * 1024)

/* Returns: whether @path leads into a folder such as ~/.ssh, or into a node's state directory apart
 *   from its job results */
static gboolean
is_private (const char *path)
{
  g_autofree char *real = inf_path_resolve (path);
  const char *child = "";

  for (char *slash; (slash = strrchr (real, '/')); *slash = '\0', child = slash + 1)
    if (inf_file_name_is_private (slash + 1)
        || (inf_dir_is_node_state (real) && !g_str_equal (child, "results")))
      return TRUE;
  return FALSE;
}

gboolean
inf_project_folder_is_usable (const char *folder)
{
  return inf_job_folder_can_cover (folder) && !is_private (folder);
}

/* Returns: whether @folder is a place where unrelated files collect, such as Downloads, or is in a
 *   hidden folder of the home directory, such as ~/.config */
gboolean
inf_project_folder_is_general (const char *folder)
{
  g_autofree char *real = inf_path_resolve (folder), *home = inf_path_resolve (g_get_home_dir ());
  g_autofree char *downloads = g_build_filename (g_get_home_dir (), "Downloads", NULL);
  const char *others[G_USER_N_DIRECTORIES + 3] = { downloads, "/tmp", g_get_tmp_dir () };

  for (GUserDirectory i = 0; i < G_USER_N_DIRECTORIES; i++)
    others[3 + i] = g_get_user_special_dir (i);
  for (guint i = 0; i < G_N_ELEMENTS (others); i++)
    {
      g_autofree char *other = others[i] ? inf_path_resolve (others[i]) : NULL;

      if (g_strcmp0 (other, real) == 0)
        return TRUE;
    }
  return inf_path_is_within (home, real) || *(inf_path_get_below (real, home) ?: "") == '.';
}

/* Returns: whether the working directory looks like a project, or has a program, the array's files,
 *   or any @names from the arguments */
static gboolean
is_used (const InfJobSpec *spec, char **names)
{
  static const char *const markers[]
      = { ".git",     INF_IGNORE_FILE_NAME, "pyproject.toml", "pixi.toml",
          "Makefile", "makefile",           "GNUmakefile" };
  const char *list = spec->each ?: spec->each_line;
  g_autofree char *path
      = list && *list != '~' ? g_canonicalize_filename (list, spec->working_dir) : NULL;

  for (guint i = 0; i < G_N_ELEMENTS (markers); i++)
    if (inf_dir_has_entry (spec->working_dir, markers[i])
        && !inf_project_folder_is_general (spec->working_dir))
      return TRUE;
  for (guint i = 0; i <= spec->commands->len; i++)
    if (inf_path_is_within (inf_job_spec_get_program (spec, i), spec->working_dir))
      return TRUE;
  return names[0] || (path && inf_path_is_within (path, spec->working_dir));
}

static gboolean
is_ignored (const char *path)
{
  g_autofree char *dir = g_strdup (path);
  InfIgnoreMatch match = INF_IGNORE_NO_MATCH;

  for (char *slash; match == INF_IGNORE_NO_MATCH && (slash = strrchr (dir, '/'));)
    {
      *slash = '\0';
      g_autofree char *name = g_strconcat (dir, "/" INF_IGNORE_FILE_NAME, NULL);
      g_autofree char *text = inf_script_text_read (name);
      g_autoptr (InfIgnoreFile) file = inf_ignore_file_parse (text ?: "");

      match = inf_ignore_file_match (file, path + strlen (dir) + 1,
                                     g_file_test (path, G_FILE_TEST_IS_DIR));
    }
  return match == INF_IGNORE_EXCLUDED;
}

/* Returns: whether infinityd skips @path or one of its parents below @folder, whatever its mode */
static gboolean
is_skipped (const char *folder, const char *path)
{
  g_autofree char *parent = g_path_get_dirname (path), *name = g_path_get_basename (path);

  return !inf_path_is_within (folder, path)
         && ((*name == '.' && !inf_file_name_is_metadata (name)) || inf_file_name_is_private (name)
             || g_str_equal (name, "__pycache__") || inf_dir_has_entry (path, "pyvenv.cfg")
             || is_ignored (path) || is_skipped (folder, parent));
}

static gboolean
is_owner_only (const char *path, gboolean must_be_small)
{
  struct stat info;

  return stat (path, &info) == 0
         && inf_file_mode_is_private (info.st_mode, must_be_small ? (guint64)info.st_size : 0);
}

/* Returns: whether an input replaces the working directory, or would be sent with @folder anyway */
static gboolean
selects_files (const InfJobSpec *spec, const char *folder, char **names)
{
  g_autofree char *script = g_build_filename (spec->working_dir, names[0], NULL);
  /* With umask 077, all files look private. */
  gboolean ignores_modes = is_owner_only (spec->program, FALSE) || is_owner_only (script, FALSE);

  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];
      g_autofree char *real = inf_path_resolve (input->path);

      if (g_str_equal (input->name, INF_JOB_INPUT_TOP)
          || (inf_path_is_within (input->path, folder) && !inf_project_folder_is_general (folder)
              && !is_skipped (folder, input->path) && !is_skipped (folder, real)
              && (ignores_modes || !is_owner_only (real, TRUE))))
        return TRUE;
    }
  return FALSE;
}

/* An argument such as "Documents" or ".ssh/id_rsa" is no consent to send that path. */
static void
add_named_files (InfJobSpec *spec, gboolean is_selection)
{
  InfJobSpec command = *spec;

  /* A job may have written an array's list, or a link. */
  if (is_selection)
    command.each = command.each_line = NULL;
  g_auto (GStrv) names = inf_unsent_arguments_list_inside (&command);
  for (char **name = names; *name; name++)
    {
      g_autofree char *path = g_build_filename (spec->working_dir, *name, NULL);

      if (g_file_test (path, G_FILE_TEST_IS_REGULAR) && !is_skipped (spec->working_dir, path)
          && !is_private (path) && !(is_selection && g_file_test (path, G_FILE_TEST_IS_SYMLINK)))
        inf_job_spec_add_input (spec, *name, path);
    }
}

/* Returns: (nullable): the outermost input that contains the working directory and can be a project
 */
static const char *
find_enclosing_input (const InfJobSpec *spec)
{
  const char *found = NULL;

  for (guint i = 0; i < spec->inputs->len; i++)
    {
      const InfJobInput *input = spec->inputs->pdata[i];
      g_autofree char *place = g_canonicalize_filename (input->name ?: ".", spec->working_dir);

      if (g_strcmp0 (place, input->path) == 0
          && inf_path_is_within (found ?: spec->working_dir, place)
          && (g_str_equal (place, spec->working_dir) || access (place, W_OK) == 0)
          && inf_project_folder_is_usable (place) && !inf_project_folder_is_general (place))
        found = input->path;
    }
  return found;
}

/* The folder comes first, because a later input replaces the files of an earlier one. */
static void
add_folder (InfJobSpec *spec, const char *folder)
{
  g_autofree char *name = inf_job_folder_name_input (spec->working_dir, folder);

  if (!inf_job_spec_has_input (spec, folder))
    g_ptr_array_insert (
        spec->inputs, 0,
        inf_record_copy (&inf_job_input_type, &(InfJobInput){ name, (char *)folder }));
}

/* Keeps @patterns relative to @dir, although job paths are relative to the project. */
static void
anchor_patterns (char **patterns, const char *dir)
{
  for (; *patterns; patterns++)
    if (**patterns != '*')
      inf_set_string (patterns, g_canonicalize_filename (*patterns, dir));
}

/**
 * inf_project_folder_apply:
 * @spec: with its arguments, working directory and the inputs that the user named
 * @is_wanted: whether the job needs its folder whatever it names, as a job script does
 *
 * Decides on the job's project, adds it to the inputs, and makes it the default destination. See
 * "The project folder" in docs/concepts/jobs.md. A private folder is neither sent nor written to.
 */
void
inf_project_folder_apply (InfJobSpec *spec, gboolean is_wanted)
{
  const char *dir = spec->working_dir;

  if (!dir || !inf_project_folder_is_usable (dir))
    return;
  g_autoptr (GPtrArray) no_inputs = g_ptr_array_new ();
  InfJobSpec command = *spec;
  command.inputs = no_inputs;
  g_auto (GStrv) names = is_wanted ? NULL : inf_unsent_arguments_list_inside (&command);
  g_autofree char *script = inf_script_cd_find_script (spec);
  g_autofree char *parent = inf_script_cd_find_parent (script, dir);
  const char *named = find_enclosing_input (spec), *project = named ?: parent ?: dir;
  gboolean is_sent = is_wanted || named || parent || is_used (spec, names);

  if (!is_wanted && !named && selects_files (spec, project, names))
    {
      add_named_files (spec, TRUE);
      return;
    }
  /* The arguments of a dependent job may name future outputs, so its own are copied back too. */
  if ((is_sent || spec->after[0]) && (!spec->to || g_str_equal (spec->to, dir))
      && access (project, W_OK) == 0)
    inf_set_string (&spec->to, g_strdup (project));
  spec->is_folder_implied = is_sent && !named && !inf_project_folder_is_general (dir);
  if (spec->is_folder_implied)
    add_folder (spec, project);
  else if (is_sent && !named)
    add_named_files (spec, FALSE);
  inf_set_string (&spec->project_dir, g_str_equal (project, dir) ? NULL : g_strdup (project));
  if (!spec->project_dir)
    return;
  if (is_skipped (project, dir))
    add_folder (spec, dir);
  anchor_patterns (spec->outputs, parent ?: dir);
  anchor_patterns (spec->checkpoint_files, parent ?: dir);
}

gboolean
inf_project_folder_sends_history (const InfJobSpec *spec)
{
  for (guint i = 0; i < spec->inputs->len; i++)
    if (g_str_has_suffix (((InfJobInput *)spec->inputs->pdata[i])->path, "/.git"))
      return TRUE;
  return FALSE;
}

/* Returns: whether the user must confirm before a program's folder of this size is sent */
gboolean
inf_project_folder_is_large (guint64 n_files, guint64 size_bytes)
{
  return n_files > LARGE_FILES || size_bytes > LARGE_BYTES;
}
