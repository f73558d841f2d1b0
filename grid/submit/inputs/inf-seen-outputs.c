#include "grid/submit/inputs/inf-seen-outputs.h"

#include "grid/detect/inf-hash-cache.h"
#include "grid/detect/inf-software-finder.h"
#include "results/inf-result-merger.h"

#include <sys/stat.h>

/* A dependent job may start at night, so it must not ask about the outputs of the jobs before it.
 * Hosts have seen those. The content decides, because the user may have put a secret in the place
 * of an output. */

typedef struct
{
  GPtrArray *lists; /* each InfTree that owns keys of the next two */
  GHashTable *sizes;
  GHashTable *hashes;
  InfFileTree *tree;
  char *hashes_path;
  InfCopy *copy;
} Outputs;

static void
outputs_clear (Outputs *self)
{
  g_hash_table_unref (self->sizes);
  g_hash_table_unref (self->hashes);
  g_ptr_array_unref (self->lists);
  inf_file_tree_free (self->tree);
  g_free (self->hashes_path);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Outputs, outputs_clear)

/* Outputs reach the user's folder before their result has a manifest. */
static void
add_result (Outputs *self, InfResults *results, const char *name)
{
  g_autoptr (InfResultManifest) finished = inf_results_load (results, name, NULL);
  g_autoptr (InfResultMerger) merger = inf_result_merger_new (results);
  const InfTree *outputs
      = finished ? finished->outputs : inf_result_merger_read (merger, name, NULL);

  if (!outputs)
    return;
  g_ptr_array_add (self->lists, g_ptr_array_ref ((InfTree *)outputs));
  for (guint i = 0; i < outputs->len; i++)
    {
      InfTreeEntry *output = outputs->pdata[i];

      if (output->kind != INF_ENTRY_FILE)
        continue;
      g_hash_table_add (self->sizes, &output->object.size_bytes);
      g_hash_table_add (self->hashes, &output->object.id);
    }
}

static gboolean
is_output (Outputs *self, InfFile *file)
{
  g_autoptr (GPtrArray) files = g_ptr_array_new ();

  if (!g_hash_table_contains (self->sizes, &file->version.size_bytes))
    return FALSE;
  g_ptr_array_add (files, file);
  return inf_hash_cache_hash (self->hashes_path, files, g_get_real_time (), self->copy, NULL)
         && g_hash_table_contains (self->hashes, &file->id);
}

/* @paths: receives @file and all that is in it
 * Returns: whether all regular files among those are outputs */
static gboolean
has_only_outputs (Outputs *self, InfFile *file, GPtrArray *paths)
{
  g_ptr_array_add (paths, g_strdup (file->path));
  if (!S_ISDIR (file->mode))
    return !S_ISREG (file->mode) || is_output (self, file);

  g_autoptr (GPtrArray) children = inf_file_tree_list (self->tree, file);
  for (guint i = 0; i < children->len; i++)
    if (!has_only_outputs (self, children->pdata[i], paths))
      return FALSE;
  return TRUE;
}

/**
 * inf_seen_outputs_find:
 * @paths: (element-type filename): the real paths of private files and folders
 *
 * Blocks.
 *
 * Returns: (transfer full): those that equal outputs of the job's predecessors, and all that is in
 *   such folders
 */
char **
inf_seen_outputs_find (const GPtrArray *paths, const InfJobFindings *findings,
                       const InfJobContext *context, InfCopy *copy)
{
  GPtrArray *seen = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  g_auto (Outputs) self = {
    .lists = g_ptr_array_new_with_free_func ((GDestroyNotify)g_ptr_array_unref),
    .sizes = g_hash_table_new (g_int64_hash, g_int64_equal),
    .hashes = g_hash_table_new (inf_object_id_hash, inf_object_id_equal),
    .tree = inf_file_tree_new (),
    .hashes_path = inf_software_finder_dup_hashes_path (context->software_finder),
    .copy = copy,
  };

  for (char **name = findings->predecessors; *name; name++)
    add_result (&self, context->results, *name);
  for (guint i = 0; i < paths->len; i++)
    {
      InfFile *file = inf_file_tree_lookup (self.tree, NULL, paths->pdata[i], NULL);
      guint n_before = seen->len;

      if (file && !has_only_outputs (&self, file, seen))
        g_ptr_array_set_size (seen, (int)n_before);
    }
  return (char **)g_ptr_array_free (seen, FALSE);
}
