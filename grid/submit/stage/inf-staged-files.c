#include "grid/submit/stage/inf-staged-files.h"

#include "common/inf-blocking.h"
#include "common/inf-portable.h"
#include "grid/cache/inf-cached-inputs.h"
#include "grid/cache/inf-pack.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/submit/inputs/inf-git-stub.h"
#include "grid/submit/inputs/inf-job-snapshot.h"

/* Puts the files of one attempt into the submitter's store, from which hosts download them. They
 * are those of the job's snapshot. */
typedef struct
{
  InfStore *store;
  InfFileCache *cache; /* NULL, like @keypair, if nothing is cached */
  InfKeypair *keypair;
  GBytes *snapshot;
  char *builtin_path; /* the built-in program's path, otherwise NULL */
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
  inf_copy_unref (hashing->copy);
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
 * inf_staged_files_hash_async:
 * @snapshot: the job's encoded #InfJobSnapshot
 * @copy: reports progress, and can stop the copying
 * @cancellable: (nullable): cancelling it discards the result
 *
 * Adds all files of an attempt to the store, in a thread.
 */
void
inf_staged_files_hash_async (const InfJobContext *context, const InfJobSpec *spec, GBytes *snapshot,
                             InfCopy *copy, GCancellable *cancellable, GAsyncReadyCallback callback,
                             gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, cancellable, callback, user_data);
  Hashing *hashing = g_new0 (Hashing, 1);

  hashing->store = inf_store_ref (context->store);
  hashing->cache = context->file_cache ? inf_file_cache_ref (context->file_cache) : NULL;
  hashing->keypair = context->keypair ? inf_keypair_ref (context->keypair) : NULL;
  hashing->snapshot = g_bytes_ref (snapshot);
  /* A guest has sent its own. */
  if (spec->kind == INF_PROGRAM_BUILTIN && !inf_job_context_is_guest (context))
    hashing->builtin_path = inf_portable_find_builtin (spec->program);
  hashing->copy = inf_copy_ref (copy);
  hashing->staged = g_new0 (InfStagedFiles, 1);
  hashing->staged->pins = inf_store_pins_new (context->store);
  inf_blocking_run_task (task, hash_in_thread, hashing, (GDestroyNotify)hashing_free);
}

/**
 * inf_staged_files_hash_finish:
 * @error: #INF_ERROR_NOT_FOUND, #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, #INF_ERROR_FAILED, or a
 *   cancellation error
 *
 * Returns: (transfer full) (nullable): the files, which stay pinned in the store until this is
 *   freed
 */
InfStagedFiles *
inf_staged_files_hash_finish (GAsyncResult *result, GError **error)
{
  Hashing *hashing = g_task_get_task_data (G_TASK (result));

  if (!g_task_propagate_boolean (G_TASK (result), error))
    return NULL;
  return g_steal_pointer (&hashing->staged);
}
