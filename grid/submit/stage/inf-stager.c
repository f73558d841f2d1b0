#include "grid/submit/stage/inf-stager.h"

#include "common/inf-blocking.h"
#include "common/inf-portable.h"
#include "grid/cache/inf-cached-inputs.h"
#include "grid/cache/inf-pack.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/submit/inputs/inf-git-stub.h"
#include "grid/submit/inputs/inf-snapshot.h"
#include "grid/submit/job/inf-job-store.h"

/* Puts the files of one attempt into the submitter's store, from which hosts download them. They
 * are the job's inputs as of submission (its snapshot), plus the checkpoint files of earlier
 * attempts. */
typedef struct
{
  InfStore *store;
  InfFileCache *cache; /* NULL, like @keypair, if nothing is cached */
  InfKeypair *keypair;
  const InfJobSpec *spec;
  GBytes *snapshot;
  char *builtin_path; /* the built-in program's path, otherwise NULL */
  GPtrArray *earlier; /* InfJobPart: outputs of earlier attempts, or NULL */
  InfCopy *copy;
  InfStagedFiles *staged;
} Hashing;

void
inf_staged_files_free (InfStagedFiles *staged)
{
  if (!staged)
    return;
  inf_store_pins_free (staged->pins);
  inf_file_list_unref (staged->files);
  g_clear_pointer (&staged->packable, g_ptr_array_unref);
  g_free (staged->program_path);
  g_strfreev (staged->shared_paths);
  g_free (staged);
}

static void
hashing_free (Hashing *hashing)
{
  g_bytes_unref (hashing->snapshot);
  inf_staged_files_free (hashing->staged);
  inf_store_unref (hashing->store);
  inf_file_cache_unref (hashing->cache);
  g_clear_pointer (&hashing->keypair, inf_keypair_unref);
  inf_job_spec_unref (hashing->spec);
  inf_copy_unref (hashing->copy);
  g_clear_pointer (&hashing->earlier, g_ptr_array_unref);
  g_free (hashing->builtin_path);
  g_free (hashing);
}

/* Adds the built-in program to the store. It is read again for each attempt, because Infinity
 * may have been updated. */
static gboolean
add_builtin (Hashing *hashing, GError **error)
{
  if (!inf_store_add_file (hashing->store, hashing->builtin_path, hashing->copy,
                           &hashing->staged->builtin.id, &hashing->staged->builtin.size_bytes,
                           error))
    return FALSE;
  inf_store_pins_take (hashing->staged->pins, &hashing->staged->builtin.id);
  return TRUE;
}

/* Adds the checkpoint files of an earlier attempt, which replace inputs with the same path. They
 * stay in the store until the job finishes. */
static void
add_checkpoint_files (Hashing *hashing, const InfFileList *outputs)
{
  InfFileList *files = hashing->staged->files;
  g_autoptr (GHashTable) entries = g_hash_table_new (g_str_hash, g_str_equal);

  for (guint i = 0; i < files->files->len; i++)
    g_hash_table_insert (entries, (char *)inf_tree_get (files->files, i)->path,
                         files->files->pdata[i]);
  for (guint i = 0; i < outputs->files->len; i++)
    {
      const InfTreeEntry *left = outputs->files->pdata[i];
      InfTreeEntry *file = g_hash_table_lookup (entries, left->path);

      if (!inf_job_spec_carries_over (hashing->spec, left->path)
          || g_str_equal (left->path, hashing->staged->program_path))
        continue;
      if (file)
        inf_tree_entry_assign (file, left);
      else
        file = inf_tree_add (files->files, left);
      file->write_mode = INF_WRITE_UNKNOWN;
      inf_file_list_copy_parent_times (files, outputs, left->path);
      /* Pin the checkpoint file in the store, because hosts may download only pinned files. */
      if (left->kind == INF_ENTRY_FILE)
        inf_store_pins_add (hashing->staged->pins, &left->object.id);
    }
}

/* Removes from @list the checkpoint files that a later attempt deleted. @run_number is the sequence
 * number of the run that produced @list, and @removals maps each path to the last run that
 * deleted it. */
static void
drop_removed (const InfJobSpec *spec, InfFileList *list, guint run_number, GHashTable *removals)
{
  for (guint i = list->files->len; i-- > 0;)
    {
      const char *path = ((InfTreeEntry *)list->files->pdata[i])->path;

      if (GPOINTER_TO_UINT (g_hash_table_lookup (removals, path)) > run_number
          && inf_job_spec_carries_over (spec, path))
        g_ptr_array_remove_index_fast (list->files, i);
    }
}

static gboolean
apply_earlier_attempts (Hashing *hashing, GError **error)
{
  g_autoptr (GHashTable) removals = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GPtrArray) lists
      = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_file_list_unref);

  /* The latest attempt comes first. */
  for (guint i = 0; i < hashing->earlier->len; i++)
    {
      const InfJobPart *part = hashing->earlier->pdata[i];
      InfFileList *outputs = inf_job_part_decode (part, hashing->spec, error);

      if (!outputs)
        return FALSE;
      g_ptr_array_add (lists, outputs);
      inf_file_list_note_removals (outputs, part->run_number, removals);
      drop_removed (hashing->spec, outputs, part->run_number, removals);
    }
  drop_removed (hashing->spec, hashing->staged->files, 0, removals);
  for (guint i = lists->len; i-- > 0;)
    add_checkpoint_files (hashing, lists->pdata[i]);
  return TRUE;
}

static gboolean
hash_all (Hashing *hashing, GError **error)
{
  InfStagedFiles *staged = hashing->staged;
  g_autoptr (InfJobSnapshot) snapshot = inf_job_snapshot_decode (hashing->snapshot, error);

  if (!snapshot || (hashing->builtin_path && !add_builtin (hashing, error)))
    return FALSE;
  inf_job_snapshot_pin (snapshot, staged->pins);
  const InfJobContext context
      = { .keypair = hashing->keypair, .store = hashing->store, .file_cache = hashing->cache };
  if (!inf_job_snapshot_copy_large_files (snapshot, &context, staged->pins, hashing->copy, error))
    return FALSE;
  staged->mounts_inputs
      = !snapshot->needs_copy && inf_inputs_are_worth_mounting (snapshot->files->files);
  if (!inf_git_stubs_add_files (snapshot, hashing->store, staged->pins, error))
    return FALSE;
  staged->files = inf_file_list_ref (snapshot->files);
  staged->program_mtime_unix_ns = snapshot->program_mtime_unix_ns;
  staged->manifest = snapshot->manifest;
  staged->program_path = g_strdup (snapshot->program_path);
  staged->shared_paths = g_strdupv (snapshot->shared_paths);
  if (hashing->earlier && !apply_earlier_attempts (hashing, error))
    return FALSE;
  inf_tree_sort (staged->files->files);
  staged->packable = inf_pack_list_inputs (staged->files->files,
                                           hashing->builtin_path ? &hashing->staged->builtin
                                                                 : snapshot->programs->pdata[0]);
  return inf_file_list_fits_message (staged->files)
         || inf_stored_list_put (hashing->store, staged->pins, staged->files, &staged->list, error);
}

static void
hash_in_thread (gpointer data, GError **error)
{
  hash_all (data, error);
}

/**
 * inf_job_stager_hash_async:
 * @snapshot: the job's encoded #InfJobSnapshot
 * @earlier: (nullable) (element-type InfJobPart): the outputs of earlier attempts, from
 *   inf_job_store_list_earlier_parts()
 * @copy: reports progress, and can stop the copying
 * @cancellable: (nullable): cancelling it discards the result
 *
 * Adds all files of an attempt to the store, in a thread.
 */
void
inf_job_stager_hash_async (const InfJobContext *context, const InfJobSpec *spec, GBytes *snapshot,
                           GPtrArray *earlier, InfCopy *copy, GCancellable *cancellable,
                           GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, cancellable, callback, user_data);
  Hashing *hashing = g_new0 (Hashing, 1);

  hashing->store = inf_store_ref (context->store);
  hashing->cache = context->file_cache ? inf_file_cache_ref (context->file_cache) : NULL;
  hashing->keypair = context->keypair ? inf_keypair_ref (context->keypair) : NULL;
  hashing->spec = inf_job_spec_ref (spec);
  hashing->snapshot = g_bytes_ref (snapshot);
  if (spec->kind == INF_PROGRAM_BUILTIN)
    hashing->builtin_path = inf_portable_find_builtin (spec->program);
  hashing->earlier = earlier ? g_ptr_array_ref (earlier) : NULL;
  hashing->copy = inf_copy_ref (copy);
  hashing->staged = g_new0 (InfStagedFiles, 1);
  hashing->staged->pins = inf_store_pins_new (context->store);
  inf_blocking_run_task (task, hash_in_thread, hashing, (GDestroyNotify)hashing_free);
}

/**
 * inf_job_stager_hash_finish:
 * @error: #INF_ERROR_NOT_FOUND, #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, #INF_ERROR_FAILED, or a
 *   cancellation error
 *
 * Returns: (transfer full) (nullable): the files, which stay pinned in the store until this is
 *   freed
 */
InfStagedFiles *
inf_job_stager_hash_finish (GAsyncResult *result, GError **error)
{
  Hashing *hashing = g_task_get_task_data (G_TASK (result));

  if (!g_task_propagate_boolean (G_TASK (result), error))
    return NULL;
  return g_steal_pointer (&hashing->staged);
}
