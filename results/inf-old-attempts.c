#include "results/inf-old-attempts.h"

#include "results/inf-result-file.h"
#include "results/inf-result-path.h"

#include <fcntl.h>
#include <string.h>

typedef InfResultManifestOutput Output;

/* Returns whether an earlier attempt has left @output without finishing its work on it. */
static gboolean
is_left_unfinished (const InfChange *change, const Output *output)
{
  return output->merge.attempt < change->attempt
         && (output->merge.is_interrupted || output->merge.is_only_from_failed_tasks);
}

/* Backs up @output, and removes the folders in the result that this leaves empty. */
static gboolean
retire (InfResultDraft *draft, const Output *output, GError **error)
{
  g_autofree char *folder = g_strdup (output->entry.path);

  if (!inf_result_draft_back_up (draft, output, error))
    return FALSE;
  inf_result_draft_unlist (draft, output);
  for (char *slash; (slash = strrchr (folder, '/'));)
    {
      *slash = '\0';
      inf_result_file_unlink (inf_result_draft_get_fd (draft), folder, AT_REMOVEDIR);
    }
  return TRUE;
}

/* Retires the unfinished outputs that are in the way of @file at @path, because one of the two
 * needs a folder where the other has a file. */
gboolean
inf_old_attempts_retire_obstacles (InfResultDraft *draft, const InfTree *outputs,
                                   const InfChange *change, const InfTreeEntry *file,
                                   const char *path, GError **error)
{
  gboolean is_folder = file->kind == INF_ENTRY_DIRECTORY;
  g_autofree char *below = g_strconcat (path, "/", NULL);

  for (const char *slash = strchr (below, '/'); slash; slash = strchr (slash + 1, '/'))
    {
      g_autofree char *prefix = g_strndup (below, (gsize)(slash - below));
      const Output *output = inf_result_draft_find (draft, prefix);
      gboolean needs_folder = is_folder || slash[1] != '\0';

      if (output && (output->entry.kind == INF_ENTRY_DIRECTORY) != needs_folder
          && is_left_unfinished (change, output) && !retire (draft, output, error))
        return FALSE;
    }

  guint index = inf_tree_search (outputs, below);
  while (!is_folder && index < outputs->len
         && g_str_has_prefix (inf_tree_get (outputs, index)->path, below))
    {
      if (!is_left_unfinished (change, outputs->pdata[index]))
        break;
      if (!retire (draft, outputs->pdata[index], error))
        return FALSE;
    }
  return TRUE;
}

/* Backs up the versions of the change's files that the other hosts of an unfinished attempt have
 * left in their folders. */
gboolean
inf_old_attempts_retire_versions (InfResultDraft *draft, const InfTree *outputs,
                                  const InfChange *change, GError **error)
{
  guint index = inf_tree_search (outputs, INF_RESULT_PATH_PREFIX);

  while (index < outputs->len
         && g_str_has_prefix (inf_tree_get (outputs, index)->path, INF_RESULT_PATH_PREFIX))
    {
      const Output *output = outputs->pdata[index];
      const char *path = output->entry.path;

      if (!is_left_unfinished (change, output) || g_str_has_prefix (path, INF_RESULT_PATH_TASKS)
          || !inf_tree_lookup (change->files->files, inf_result_path_get_job_path (path)))
        {
          index++;
          continue;
        }
      if (!retire (draft, output, error))
        return FALSE;
    }
  return TRUE;
}
