#include "grid/submit/inputs/inf-script-logs.h"

#include "libinfinity/spec/inf-job-folder.h"

/* Matches a visible name with one of Slurm's symbols for the job's id. */
#define NAME_WITH_JOB_ID "^(?!\\.)([^%]|%.)*%\\d*[jJA]"

static gboolean
is_in_job_folder (const InfJobSpec *spec, const InfJobFindings *findings, const char *path)
{
  g_autofree char *local = inf_job_spec_find_local_path (spec, findings, path);

  return g_strcmp0 (local, path) == 0;
}

/* Returns: (transfer full): @path without the links among its folders */
static char *
resolve_folders (const char *path)
{
  g_autofree char *folder = g_path_get_dirname (path);
  g_autofree char *real_folder = inf_path_resolve (folder);
  g_autofree char *name = g_path_get_basename (path);

  return g_build_filename (real_folder, name, NULL);
}

/* Returns: (transfer full) (nullable): the absolute @path relative to the working directory, if it
 *   is in the project or an input. The shell may reach those through a link */
static char *
find_in_job_folders (const InfJobSpec *spec, const InfJobFindings *findings, const char *path)
{
  g_autofree char *job_path = inf_job_spec_to_job_path (spec, path);
  g_autofree char *place = inf_job_path_to_absolute (inf_job_spec_get_project_dir (spec), job_path);
  g_autofree char *real = resolve_folders (path);
  g_autofree char *start = g_strconcat (inf_job_spec_get_working_dir (spec), "/log", NULL);
  const char *candidates[] = { place, path, real };

  for (guint i = 0; i < G_N_ELEMENTS (candidates); i++)
    if (is_in_job_folder (spec, findings, candidates[i])
        && g_utf8_validate (candidates[i], -1, NULL))
      return inf_path_make_relative (start, candidates[i]);
  return NULL;
}

/* The new name contains the job's id, so that it replaces none of the user's files. */
static char *
choose_name_in_working_dir (const char *path)
{
  g_autofree char *name = g_path_get_basename (path);

  if (g_regex_match_simple (NAME_WITH_JOB_ID, name, G_REGEX_RAW, 0))
    return g_steal_pointer (&name);
  return g_strconcat ("slurm-%j-", name, NULL);
}

static void
place_log (const InfJobSpec *spec, InfJobFindings *findings, char **pattern)
{
  if (!*pattern || g_str_equal (*pattern, "/dev/null"))
    return;
  if (!g_path_is_absolute (*pattern) && !g_str_has_prefix (*pattern, "../"))
    return;

  g_autofree char *path = g_canonicalize_filename (*pattern, inf_job_spec_get_working_dir (spec));
  char *placed = find_in_job_folders (spec, findings, path);
  if (!placed)
    {
      placed = choose_name_in_working_dir (path);
      inf_notices_add (findings->notices,
                       &(InfCause){ INF_CAUSE_LOG_MOVED, .program = path, .other = placed });
    }
  inf_set_string (pattern, placed);
}

/**
 * inf_script_logs_place:
 * @spec: of a job that is being submitted
 * @findings: from inf_file_choice_make(), which decides on the job's folders
 *
 * Makes the output and error files of a job script relative to the working directory. A file
 * outside the job's folders would not come back, so it moves to the working directory, and
 * a notice says so. Blocks.
 */
void
inf_script_logs_place (InfJobSpec *spec, InfJobFindings *findings)
{
  place_log (spec, findings, &spec->output_file);
  place_log (spec, findings, &spec->error_file);
}
