#include "results/inf-result-folder.h"

#include "common/inf-dir.h"
#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-paths.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-tools.h"

#include <fcntl.h>
#include <string.h>

/* Matches the folders in which a venv or conda environment keeps its software. */
#define SOFTWARE_FOLDER "^(s?bin|lib\\w*|etc|share|include)$"

static const InfField fields[] = {
  { "job-path", INF_STRING (InfResultFolder, job_path) },
  { "path", INF_STRING (InfResultFolder, path), .is_valid = g_path_is_absolute },
  { "id", INF_STRING (InfResultFolder, id) },
  { "file", INF_BOOLEAN (InfResultFolder, is_file) },
};
const InfRecordType inf_result_folder_type = { "job folder", INF_FIELDS (InfResultFolder, fields) };

/* Adds the directory that is at @path now, if there is one. Add the project first. Blocks. */
void
inf_result_folders_add (GPtrArray *folders, const char *job_path, const char *path,
                        gboolean is_file)
{
  g_autofree char *id = inf_dir_identify (AT_FDCWD, path);
  const InfResultFolder folder
      = { .job_path = (char *)job_path, .path = (char *)path, .id = id, .is_file = is_file };

  if (id && g_utf8_validate (path, -1, NULL))
    inf_record_list_add (folders, &inf_result_folder_type, &folder);
}

/* Returns: (nullable): the folder that job paths are relative to, unless the job has none here */
const InfResultFolder *
inf_result_folders_get_project (const GPtrArray *folders)
{
  return folders->len > 0 ? folders->pdata[0] : NULL;
}

/* Returns: (nullable): the innermost input outside the project that is or contains @job_path */
const InfResultFolder *
inf_result_folders_find_input (const GPtrArray *folders, const char *job_path)
{
  const InfResultFolder *project = inf_result_folders_get_project (folders);
  const InfResultFolder *found = NULL;

  if (!project || !inf_job_path_is_outside (job_path))
    return NULL;
  /* With a second name for a file of the project, a host could evade the rules for the first. */
  if (inf_path_is_within (job_path + strlen (INF_JOB_FOLDER_OUTSIDE), project->path))
    return NULL;
  for (guint i = 1; i < folders->len; i++)
    {
      const InfResultFolder *folder = folders->pdata[i];
      const char *below = inf_path_get_below (job_path, folder->job_path);

      if (!below || (folder->is_file && *below))
        continue;
      if (!found || strlen (folder->job_path) > strlen (found->job_path))
        found = folder;
    }
  return found;
}

/* Returns: whether the project had the name @path at submission */
gboolean
inf_result_folders_is_project_path (const GPtrArray *folders, const char *path)
{
  const InfResultFolder *project = inf_result_folders_get_project (folders);

  return project && g_str_equal (project->path, path);
}

/* Returns: whether @job_path is in the project or in one of the inputs */
gboolean
inf_result_folders_contain (const GPtrArray *folders, const char *job_path)
{
  return !inf_job_path_is_outside (job_path) || inf_result_folders_find_input (folders, job_path);
}

/* Returns: whether @job_path is in a hidden entry of the home directory that has none of the job's
 *   folders. Programs keep their settings and state there. Credentials don't count, because the
 * user should hear of a job that writes to them */
gboolean
inf_result_folders_is_tool_state (const GPtrArray *folders, const char *job_path)
{
  const InfResultFolder *project = inf_result_folders_get_project (folders);

  if (inf_result_folders_contain (folders, job_path))
    return FALSE;

  const char *path = job_path + strlen (INF_JOB_FOLDER_OUTSIDE);
  const char *below = inf_path_get_below (path, g_get_home_dir ());
  if (!below || *below != '.')
    return FALSE;
  for (const char *const *name = inf_tools_get (INF_TOOL_CREDENTIALS); *name; name++)
    if (inf_path_is_within (below, *name))
      return FALSE;
  g_autofree char *entry = g_strndup (path, (gsize)(strchrnul (below, '/') - path));
  return !project || !inf_path_is_within (project->path, entry);
}

/* Returns: whether @job_path is in a folder of /scratch or /scratch/$USER that this machine lacks.
 *   Scripts leave their temporary files there, so all other outputs take precedence. Blocks. */
gboolean
inf_result_folders_is_spare (const GPtrArray *folders, const char *job_path)
{
  const char *below = inf_path_get_below (job_path, INF_JOB_PATH_SCRATCH);

  if (!below || inf_result_folders_contain (folders, job_path))
    return FALSE;
  const char *path = job_path + strlen (INF_JOB_FOLDER_OUTSIDE);
  if (inf_path_is_within (path, g_get_home_dir ()))
    return FALSE;

  const char *below_own = inf_path_get_below (below, g_get_user_name ());
  const char *end = below_own ? strchr (below_own, '/') : NULL;
  if (!end)
    end = strchr (below, '/');
  if (!end)
    return TRUE;
  g_autofree char *folder = g_strndup (path, (gsize)(end - path));
  return !g_file_test (folder, G_FILE_TEST_IS_DIR);
}

/**
 * inf_result_folder_get_below:
 * @folder: (nullable): from inf_result_folders_find_input(), or %NULL for the project
 *
 * Returns: (transfer none): the end of @job_path that is relative to the folder's directory
 */
const char *
inf_result_folder_get_below (const InfResultFolder *folder, const char *job_path)
{
  if (!folder)
    return job_path;
  if (folder->is_file)
    return strrchr (job_path, '/') + 1;
  return inf_path_get_below (job_path, folder->job_path);
}

/* Returns: whether the directory at @path is @folder, which may have been moved there. Blocks. */
gboolean
inf_result_folder_is_at (const InfResultFolder *folder, const char *path)
{
  g_autofree char *id = inf_dir_identify (AT_FDCWD, path);

  if (g_strcmp0 (id, folder->id) != 0)
    return FALSE;
  gboolean has_birth_time = g_ascii_isdigit (id[0]);
  if (has_birth_time)
    return TRUE;
  /* On a file system without birth times, only the name tells directories apart. */
  g_autofree char *real = inf_path_resolve (path);
  g_autofree char *own = inf_path_resolve (folder->path);
  return g_str_equal (real, own);
}

/* Returns: the descriptor of @folder, or -1 if it is no longer at its path. Blocks. */
int
inf_result_folder_open (const InfResultFolder *folder, GError **error)
{
  inf_autofd int fd = open (folder->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  g_autofree char *id = fd >= 0 ? inf_dir_identify (fd, "") : NULL;

  if (g_strcmp0 (id, folder->id) == 0)
    return g_steal_fd (&fd);
  inf_error_set (error, INF_ERROR_NOT_FOUND,
                 "'%s' was moved, removed or replaced after the job was submitted", folder->path);
  return -1;
}

/* Returns: whether a folder of this @name has the software of a venv or conda environment */
gboolean
inf_result_folder_has_software_name (const char *name)
{
  return g_regex_match_simple (SOFTWARE_FOLDER, name, G_REGEX_RAW, 0);
}

static gboolean
is_in_installation (const char *path, const char *program)
{
  g_autofree char *helper = inf_paths_helper (program);
  g_autofree char *folder = g_path_get_dirname (helper);

  return inf_path_is_within (path, folder);
}

/* Returns whether Git would take the directory @path for a repository's own files. */
static gboolean
is_repository (const char *path)
{
  if (!inf_dir_has_marker (path, "HEAD"))
    return FALSE;
  /* Git also accepts an executable file as "refs". */
  return inf_dir_has_entry (path, "refs") || inf_dir_has_marker (path, "commondir");
}

/* Returns whether the directory @path is one like "bin" in a venv or conda environment. */
static gboolean
is_environment_software (const char *path)
{
  g_autofree char *name = g_path_get_basename (path);
  g_autofree char *parent = g_path_get_dirname (path);
  gboolean is_in_environment
      = inf_dir_has_marker (parent, "pyvenv.cfg") || inf_dir_has_marker (parent, "conda-meta/");

  return is_in_environment && inf_result_folder_has_software_name (name);
}

/* Returns whether an input's directory gets no outputs, because it is in a system folder, a
 * repository, an environment's software or Infinity's own files. The export's rules cannot see
 * that, because they examine only what is below the directory. Blocks. */
gboolean
inf_result_folder_is_protected (const InfResultFolder *folder)
{
  g_autofree char *path = inf_path_resolve (folder->path);

  if (!inf_job_folder_can_cover (path))
    return TRUE;
  if (is_in_installation (path, "infinityd") || is_in_installation (path, "infinity-sandbox"))
    return TRUE;
  while (!g_str_equal (path, "/"))
    {
      if (is_repository (path) || inf_dir_is_node_state (path) || is_environment_software (path))
        return TRUE;
      inf_set_string (&path, g_path_get_dirname (path));
    }
  return FALSE;
}
