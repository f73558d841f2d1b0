#include "grid/submit/inputs/inf-script-dir.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "libinfinity/spec/inf-job-folder.h"

/* Returns whether @inputs has the folder with the absolute path @dir, or something in it. */
static gboolean
has_folder (const InfJobSpec *spec, const InfFileList *inputs, const char *dir)
{
  const char *project_dir = inf_job_spec_get_project_dir (spec);
  g_autofree char *folder = inf_job_path_from_absolute (project_dir, dir);

  if (g_str_equal (dir, project_dir))
    return TRUE;
  for (guint i = 0; i < inputs->files->len; i++)
    {
      const InfTreeEntry *entry = inf_tree_get (inputs->files, i);

      if (!g_str_has_prefix (entry->path, folder))
        continue;
      char next = entry->path[strlen (folder)];
      if (next == '/' || (next == '\0' && entry->kind == INF_ENTRY_DIRECTORY))
        return TRUE;
    }
  return FALSE;
}

/**
 * inf_script_dir_check:
 * @inputs: the files that the job gets
 * @error: %INF_ERROR_INVALID
 *
 * A host may have written a job script, so its --chdir adds nothing to the job's inputs. Blocks.
 *
 * Returns: whether the folder in which the script starts will exist on its hosts
 */
gboolean
inf_script_dir_check (const InfJobSpec *spec, const InfFileList *inputs, GError **error)
{
  if (!spec->script_dir)
    return TRUE;
  g_autofree char *dir = inf_job_spec_dup_script_dir (spec);
  g_autofree char *real_dir = inf_path_resolve (dir);
  if (has_folder (spec, inputs, dir) || has_folder (spec, inputs, real_dir))
    return TRUE;
  return inf_error_set (error, INF_ERROR_INVALID,
                        "--chdir: the job does not get the folder '%s', because it is missing, "
                        "hidden or ignored; create it, or send it as an input" INF_HINT
                        "send it with --input",
                        g_str_has_prefix (spec->script_dir, "..") ? dir : spec->script_dir);
}
