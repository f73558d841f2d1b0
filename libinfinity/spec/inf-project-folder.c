#include "libinfinity/spec/inf-project-folder.h"

#include "common/inf-dir.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "libinfinity/spec/inf-arguments.h"
#include "libinfinity/spec/inf-ignore-file.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-script-text.h"
#include "libinfinity/spec/inf-tools.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* A job runs in a copy of its project folder, which is the working directory or a parent, and its
 * outputs are copied back there. These functions may block. */

#define LARGE_FILES 10000
#define LARGE_BYTES (100 * 1024 * 1024)

/* Returns: whether @path leads into a folder such as ~/.ssh, or into a node's state directory apart
 *   from its job results */
static gboolean
is_private (const char *path)
{
  g_autofree char *real = inf_path_resolve (path);
  const char *child = "";
  char *slash;

  while ((slash = strrchr (real, '/')))
    {
      const char *name = slash + 1;

      if (inf_file_name_is_never_sent (name))
        return TRUE;
      if (inf_dir_is_node_state (real) && !g_str_equal (child, "results"))
        return TRUE;
      *slash = '\0';
      child = name;
    }
  return FALSE;
}

gboolean
inf_project_folder_is_usable (const char *folder)
{
  return inf_job_folder_can_cover (folder) && !is_private (folder);
}

/* @path: (nullable) */
static gboolean
leads_to (const char *path, const char *real)
{
  g_autofree char *resolved = path ? inf_path_resolve (path) : NULL;

  return g_strcmp0 (resolved, real) == 0;
}

/* Returns: whether @folder is a place where unrelated files collect, such as Downloads, or is in a
 *   hidden folder of the home directory, such as ~/.config */
gboolean
inf_project_folder_is_general (const char *folder)
{
  g_autofree char *real = inf_path_resolve (folder);
  g_autofree char *home = inf_path_resolve (g_get_home_dir ());
  g_autofree char *downloads = g_build_filename (g_get_home_dir (), "Downloads", NULL);
  const char *below_home = inf_path_get_below (real, home);

  if (inf_path_is_within (home, real))
    return TRUE;
  if (below_home && *below_home == '.')
    return TRUE;
  if (leads_to (downloads, real) || leads_to ("/tmp", real) || leads_to (g_get_tmp_dir (), real))
    return TRUE;
  for (GUserDirectory i = 0; i < G_USER_N_DIRECTORIES; i++)
    if (leads_to (g_get_user_special_dir (i), real))
      return TRUE;
  return FALSE;
}

/* Another user could otherwise make a shared folder, with all that is in it, the project. */
static gboolean
has_own_marker (const char *dir, const char *marker)
{
  g_autofree char *path = g_canonicalize_filename (marker, dir);
  struct stat info;

  return inf_dir_has_marker (dir, marker) && lstat (path, &info) == 0 && info.st_uid == geteuid ();
}

/* Returns: (transfer full): the nearest folder from @dir upward that has a marker, or else @dir */
static char *
find_project (const char *dir)
{
  g_autofree char *folder = g_strdup (dir);

  while (inf_project_folder_is_usable (folder) && !inf_project_folder_is_general (folder))
    {
      if (has_own_marker (folder, ".git/") || has_own_marker (folder, ".git")
          || has_own_marker (folder, INF_IGNORE_FILE_NAME))
        return g_steal_pointer (&folder);
      inf_set_string (&folder, g_path_get_dirname (folder));
    }
  return g_strdup (dir);
}

/* Returns: whether the working directory looks like a project, or the job uses @project */
static gboolean
is_used (const InfJobSpec *spec, const char *project)
{
  const char *list = spec->each ?: inf_job_spec_get_list_file (spec);
  g_autofree char *list_path = list ? g_canonicalize_filename (list, spec->working_dir) : NULL;

  /* A dependent job may name files that do not exist yet. */
  if (spec->after[0])
    return TRUE;
  for (const char *const *marker = inf_tools_get (INF_TOOL_PROJECT_MARKERS); *marker; marker++)
    if (inf_dir_has_marker (spec->working_dir, *marker))
      return TRUE;
  for (guint i = 0; i <= spec->commands->len; i++)
    if (inf_path_is_within (inf_job_spec_get_program (spec, i), project))
      return TRUE;
  if (list_path && inf_path_is_within (list_path, project))
    return TRUE;
  return inf_arguments_name_path_in (spec, project);
}

/* The nearest ignore file with a pattern for @path decides. */
static gboolean
is_ignored (const char *path)
{
  g_autofree char *dir = g_strdup (path);
  char *slash;

  while ((slash = strrchr (dir, '/')))
    {
      *slash = '\0';
      g_autofree char *name = g_strconcat (dir, "/" INF_IGNORE_FILE_NAME, NULL);
      g_autofree char *text = inf_script_text_read (name);
      g_autoptr (InfIgnoreFile) file = inf_ignore_file_parse (text ?: "");

      const char *below = path + strlen (dir) + 1;
      InfIgnoreMatch match
          = inf_ignore_file_match (file, below, g_file_test (path, G_FILE_TEST_IS_DIR));
      if (match != INF_IGNORE_NO_MATCH)
        return match == INF_IGNORE_EXCLUDED;
    }
  return FALSE;
}

/* Returns: whether @path, which is in @folder, or one of its parents there is hidden or ignored */
static gboolean
has_skipped_name (const char *folder, const char *path)
{
  return strstr (path + strlen (folder), "/.") || inf_project_folder_ignores (folder, path);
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
 * @is_wanted: whether the job needs its project whatever it names, as a job script does
 *
 * Decides on the job's project, adds it to the inputs, and makes it the default destination. See
 * "What a job gets" in docs/concepts/jobs.md. A private folder is neither sent nor written to.
 * A second call changes nothing.
 */
void
inf_project_folder_apply (InfJobSpec *spec, gboolean is_wanted)
{
  const char *dir = spec->working_dir;

  if (!dir || !inf_project_folder_is_usable (dir) || spec->gets_named_files)
    return;
  /* A job file has no project. It gets what it names, and what its script names in its folder. */
  if (spec->job_file)
    {
      if (!spec->to && access (inf_job_spec_get_project_dir (spec), W_OK) == 0)
        spec->to = g_strdup (inf_job_spec_get_project_dir (spec));
      return;
    }
  g_autofree char *project = spec->never_asks ? g_strdup (dir) : find_project (dir);
  gboolean has_project = !spec->no_project && !inf_project_folder_is_general (dir)
                         && (is_wanted || is_used (spec, project));
  const char *top = has_project ? project : dir;

  spec->gets_named_files = TRUE;
  gboolean has_other_destination = spec->to && !g_str_equal (spec->to, dir);
  if (!has_other_destination && access (top, W_OK) == 0)
    inf_set_string (&spec->to, g_strdup (top));
  inf_set_string (&spec->project_dir, g_str_equal (top, dir) ? NULL : g_strdup (top));
  if (!has_project)
    return;
  spec->is_project_implied = !spec->never_asks && !inf_job_spec_has_input (spec, project);
  add_folder (spec, project);
  if (!spec->project_dir)
    return;
  /* The project would be sent without such a working directory. */
  if (has_skipped_name (project, dir) || inf_dir_has_marker (dir, "pyvenv.cfg"))
    add_folder (spec, dir);
  anchor_patterns (spec->outputs, dir);
  anchor_patterns (spec->checkpoint_files, dir);
}

/**
 * inf_project_folder_check_input:
 * @spec: after inf_project_folder_apply()
 * @path: the absolute path of an --input
 * @error: #INF_ERROR_INVALID
 *
 * Refuses an input that the user may expect to be sent instead of the project. Only names decide,
 * because a host can return files of any kind and mode.
 */
gboolean
inf_project_folder_check_input (const InfJobSpec *spec, const char *path, GError **error)
{
  const char *below
      = spec->is_project_implied ? inf_path_get_below (path, spec->working_dir) : NULL;

  if (!below || !*below || has_skipped_name (spec->working_dir, path))
    return TRUE;
  return inf_error_set (error, INF_ERROR_INVALID,
                        "'%s' is in the job's project, which is sent whole" INF_HINT
                        "drop that --input, or "
                        "add --no-project to send only the named files",
                        below);
}

/* Returns: whether an ignore file excludes @path, or one of its parents below @folder */
gboolean
inf_project_folder_ignores (const char *folder, const char *path)
{
  g_autofree char *parent = g_path_get_dirname (path);

  if (inf_path_is_within (folder, path))
    return FALSE;
  return is_ignored (path) || inf_project_folder_ignores (folder, parent);
}

gboolean
inf_project_folder_sends_history (const InfJobSpec *spec)
{
  for (guint i = 0; i < spec->inputs->len; i++)
    if (g_str_has_suffix (((InfJobInput *)spec->inputs->pdata[i])->path, "/.git"))
      return TRUE;
  return FALSE;
}

/* Returns: whether a .git at the top of the job's folder is a generated one, if there is any */
gboolean
inf_project_folder_gets_git_stub (const InfJobSpec *spec, const InfJobFindings *findings)
{
  return findings->git_head && spec->working_dir && !spec->no_project
         && !inf_project_folder_sends_history (spec);
}

/* Returns: whether the user must confirm before a project of this size is first sent */
gboolean
inf_project_folder_is_large (guint64 n_files, guint64 size_bytes)
{
  return n_files > LARGE_FILES || size_bytes > LARGE_BYTES;
}
