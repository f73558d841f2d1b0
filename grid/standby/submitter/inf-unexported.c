#include "grid/standby/submitter/inf-unexported.h"

#include "common/inf-fd.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/submit/inputs/inf-job-snapshot.h"
#include "results/inf-result-file.h"
#include "results/inf-result-merger.h"

#include <fcntl.h>

/* A running array exports a growing file only now and then. Its latest lines are in its result, but
 * not in the user's folder, from which the jobs that depend on it are drafted. */

static bool
is_unexported (const InfResultManifestOutput *output)
{
  if (output->entry.kind != INF_ENTRY_FILE || output->merge.state == INF_OUTPUT_EXPORTED)
    return false;
  return !output->merge.is_conflict && !output->stays_in_result;
}

/* Adds the part of @output that is not in the user's folder to @list. */
static gboolean
add_output (InfStore *store, int folder_fd, const InfResultManifestOutput *output,
            const InfTreeEntry *input, InfStorePins *pins, InfFileList *list, GError **error)
{
  InfTreeEntry entry = output->entry;
  bool has_grown = !inf_object_is_known (&entry.object) || entry.write_mode == INF_WRITE_APPENDED;
  guint64 offset = input ? input->object.size_bytes : 0;

  if (inf_object_is_known (&output->merge.exported))
    offset = output->merge.exported.size_bytes;
  inf_autofd int fd = inf_result_file_open (folder_fd, entry.path, error);
  g_autoptr (GBytes) part
      = fd >= 0 ? inf_result_file_map (fd, has_grown ? offset : 0, error) : NULL;
  if (!part || !inf_stored_bytes_put (store, pins, part, &entry.object, error))
    return FALSE;
  entry.write_mode = has_grown ? INF_WRITE_APPENDED : INF_WRITE_REPLACED;
  inf_tree_add (list->files, &entry);
  return TRUE;
}

/**
 * inf_unexported_store:
 * @name: of an array that is not merging outputs
 * @snapshot: its encoded inputs
 * @objects: gains the list and its files, like @pins
 * @ret_list: (out): see #InfJobCopy
 *
 * Blocks.
 */
gboolean
inf_unexported_store (const InfJobContext *context, const char *name, GBytes *snapshot,
                      InfStorePins *pins, InfObjectSet *objects, InfObject *ret_list,
                      GError **error)
{
  g_autoptr (InfResultMerger) merger = inf_result_merger_new (context->results);
  const InfTree *outputs = inf_result_merger_read (merger, name, NULL);
  g_autofree char *folder = inf_results_get_path (context->results, name);
  inf_autofd int folder_fd = open (folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  g_autoptr (InfJobSnapshot) inputs = inf_job_snapshot_decode (snapshot, error);

  if (!inputs || !outputs || folder_fd < 0)
    return inputs != NULL;
  g_autoptr (InfFileList) project = inf_job_snapshot_list_project (inputs);
  g_autoptr (InfFileList) list = inf_file_list_new ();
  for (guint i = 0; i < outputs->len; i++)
    {
      const InfResultManifestOutput *output = outputs->pdata[i];
      const InfTreeEntry *input = inf_tree_lookup (project->files, output->entry.path);

      if (is_unexported (output)
          && !add_output (context->store, folder_fd, output, input, pins, list, error))
        return FALSE;
    }
  if (list->files->len == 0)
    return TRUE;
  if (!inf_stored_list_put (context->store, pins, list, ret_list, error))
    return FALSE;
  inf_object_set_add (objects, ret_list);
  inf_object_set_add_tree (objects, list->files);
  return TRUE;
}
