#include "grid/submit/result/inf-parts.h"

#include "grid/lease/inf-lease.h"
#include "grid/submit/inputs/inf-snapshot.h"
#include "libinfinity/spec/inf-workflow-files.h"

#include <string.h>

/* Returns: (transfer full) (nullable): the #InfFileList of each of @parts, then that of the inputs
 */
static GPtrArray *
decode_lists (InfJobStore *store, const InfRun *run, const GPtrArray *parts, GError **error)
{
  g_autoptr (GPtrArray) lists
      = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_file_list_unref);
  g_autoptr (GBytes) bytes = inf_job_store_get_inputs (store, run->id_text, error);
  g_autoptr (InfJobSnapshot) snapshot = bytes ? inf_job_snapshot_decode (bytes, error) : NULL;

  if (!snapshot)
    return NULL;
  for (guint i = 0; i < parts->len; i++)
    {
      InfFileList *list = inf_job_part_decode (parts->pdata[i], run->job->spec, error);

      if (!list)
        return NULL;
      inf_tree_sort (list->files);
      g_ptr_array_add (lists, list);
    }
  g_ptr_array_add (lists, inf_file_list_ref (snapshot->files));
  return g_steal_pointer (&lists);
}

/* Returns whether @file differs from its first version in @lists, from the index @first on. */
static gboolean
is_changed (const InfTreeEntry *file, const GPtrArray *lists, guint first)
{
  const InfTreeEntry *old = NULL;

  for (guint i = first; !old && i < lists->len; i++)
    old = inf_tree_lookup (((InfFileList *)lists->pdata[i])->files, file->path);
  return !old || memcmp (&old->object.id, &file->object.id, sizeof old->object.id) != 0;
}

static gboolean
shows_progress (const InfJobSpec *spec, const InfTreeEntry *file)
{
  /* A workflow tool writes a new log in every attempt. */
  return file->kind == INF_ENTRY_FILE
         && !(spec->is_workflow && inf_workflow_file_classify (file->path))
         && (spec->checkpoint_files[0] ? inf_job_spec_is_checkpoint_file (spec, file->path)
                                       : !inf_job_spec_is_script_log (spec, file->path));
}

/* Returns: how long the program had run at @unix_ns on @host's clock, or 0. That clock may differ
 *   from this node's, but the lease was signed at a time that is known on both. */
static gint64
get_run_us (const InfRun *run, const InfJobHost *host, gint64 unix_ns)
{
  g_autoptr (InfLease) lease
      = host && host->signed_lease ? inf_lease_from_bytes (host->signed_lease, NULL) : NULL;
  gint64 setup_us = run->state_times[INF_JOB_RUNNING].began_unix_us
                    - run->state_times[INF_JOB_LEASING].ended_unix_us;
  gint64 unix_us = MAX (unix_ns / 1000, 0);

  if (!lease || setup_us < 0)
    return 0;
  return MAX (unix_us - CLAMP (inf_lease_get_terms (lease)->signed_unix_us, 0, unix_us) - setup_us,
              0);
}

/**
 * inf_job_parts_review:
 * @error: the stored lists cannot be read
 *
 * Tells @run whether the files of its current attempt include a newer checkpoint. Files that a
 * retry would not use don't count, nor do files that were written again with the same contents.
 */
gboolean
inf_job_parts_review (InfJobStore *store, InfRun *run, GError **error)
{
  g_autoptr (GPtrArray) parts
      = inf_job_store_list_parts_before (store, run, run->number + 1, error);
  g_autoptr (GPtrArray) lists = parts ? decode_lists (store, run, parts, error) : NULL;
  gboolean is_newer = FALSE;
  gint64 run_us = 0;
  guint n_current = 0;

  if (!lists)
    return FALSE;
  while (n_current < parts->len
         && ((InfJobPart *)parts->pdata[n_current])->run_number == run->number)
    n_current++;
  for (guint i = 0; i < n_current; i++)
    {
      const InfTree *files = ((InfFileList *)lists->pdata[i])->files;
      gint64 unix_ns = 0;

      for (guint k = 0; k < files->len; k++)
        if (shows_progress (run->job->spec, files->pdata[k])
            && is_changed (files->pdata[k], lists, n_current))
          {
            is_newer = TRUE;
            unix_ns = MAX (unix_ns, inf_tree_get (files, k)->mtime_unix_ns);
          }
      gint64 host_us
          = get_run_us (run, inf_job_part_find_host (parts->pdata[i], run->hosts), unix_ns);
      run_us = MAX (run_us, host_us);
    }
  /* Many scripts with --requeue ignore their old files, and need the whole time limit again. */
  inf_run_set_newer_checkpoint (run, is_newer, run->job->spec->checkpoint_files[0] ? run_us : 0);
  return TRUE;
}

/* Drops the entries of @list that a later run than @run_number has replaced or removed.
 * @run_numbers: maps each path to the last run that changed it, and is updated */
static void
drop_replaced (InfFileList *list, guint run_number, GHashTable *run_numbers,
               const InfFileList *inputs)
{
  inf_file_list_note_removals (list, run_number, run_numbers);
  for (guint i = list->files->len; i-- > 0;)
    {
      const char *path = inf_tree_get (list->files, i)->path;

      if (GPOINTER_TO_UINT (g_hash_table_lookup (run_numbers, path)) > run_number)
        g_ptr_array_remove_index_fast (list->files, i);
      else
        g_hash_table_insert (run_numbers, g_strdup (path), GUINT_TO_POINTER (run_number));
    }
  /* Other removed files are dropped from the earlier lists, so nothing is left to hide. */
  for (guint i = list->removed->len; i-- > 0;)
    if (!inf_tree_lookup (inputs->files, list->removed->pdata[i])
        || GPOINTER_TO_UINT (g_hash_table_lookup (run_numbers, list->removed->pdata[i]))
               > run_number)
      g_ptr_array_remove_index_fast (list->removed, i);
}

static gboolean
rewrite (InfJobStore *store, InfJobPart part, InfFileList *list, GError **error)
{
  if (list->files->len + list->removed->len + list->n_missing == 0)
    return inf_job_store_remove_part (store, &part, error);
  g_autoptr (GBytes) encoded = inf_file_list_encode (list);
  if (part.kind != INF_JOB_PART_INTERRUPTED && g_bytes_equal (encoded, part.outputs))
    return TRUE;
  part.outputs = encoded;
  /* The remaining files were chosen, which must not change when other parts are removed. */
  if (part.kind == INF_JOB_PART_INTERRUPTED)
    part.kind = INF_JOB_PART_PLAIN;
  return inf_job_store_put_part (store, &part, error);
}

/* Keeps the earlier attempts' versions and removals of the set of @paths from carrying over,
 * because the project has changed there since. The error is as for inf_job_parts_prune(). */
gboolean
inf_job_parts_forget (InfJobStore *store, InfRun *run, GHashTable *paths, GError **error)
{
  g_autoptr (GPtrArray) parts = inf_job_store_list_parts (store, run->id_text, error);

  for (guint i = 0; parts && i < parts->len; i++)
    {
      InfJobPart part = *(InfJobPart *)parts->pdata[i];
      g_autoptr (InfFileList) list = inf_file_list_decode (part.outputs, error);

      if (!list)
        return FALSE;
      for (guint k = list->files->len; k-- > 0;)
        if (g_hash_table_contains (paths, inf_tree_get (list->files, k)->path))
          g_ptr_array_remove_index (list->files, k);
      for (guint k = list->removed->len; k-- > 0;)
        if (g_hash_table_contains (paths, list->removed->pdata[k]))
          g_ptr_array_remove_index (list->removed, k);
      g_autoptr (GBytes) encoded = inf_file_list_encode (list);
      part.outputs = encoded;
      if (!inf_job_store_put_part (store, &part, error))
        return FALSE;
    }
  return parts != NULL;
}

static gboolean
is_same_part (gconstpointer a, gconstpointer b)
{
  const InfJobPart *one = a, *other = b;

  return one->run_number == other->run_number && one->kind == other->kind
         && inf_peer_id_equal (&one->host, &other->host);
}

/**
 * inf_job_parts_prune:
 * @run: a job whose current run has no files yet
 * @error: the stored lists cannot be read or written
 *
 * Forgets the files of earlier attempts that neither a retry nor the result would use.
 */
gboolean
inf_job_parts_prune (InfJobStore *store, InfRun *run, GError **error)
{
  g_autoptr (GPtrArray) all = inf_job_store_list_parts (store, run->id_text, error);
  g_autoptr (GPtrArray) used = all ? inf_job_store_list_earlier_parts (store, run, error) : NULL;
  g_autoptr (GPtrArray) lists = used ? decode_lists (store, run, used, error) : NULL;
  g_autoptr (GHashTable) run_numbers
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);

  if (!lists)
    return FALSE;
  for (guint i = 0; i < all->len; i++)
    if (!g_ptr_array_find_with_equal_func (used, all->pdata[i], is_same_part, NULL)
        && !inf_job_store_remove_part (store, all->pdata[i], error))
      return FALSE;
  for (guint i = 0; i < used->len; i++)
    drop_replaced (lists->pdata[i], ((InfJobPart *)used->pdata[i])->run_number, run_numbers,
                   lists->pdata[used->len]);
  /* Oldest first, so that a crash in between does not bring back a removed file. */
  for (guint i = used->len; i-- > 0;)
    if (!rewrite (store, *(InfJobPart *)used->pdata[i], lists->pdata[i], error))
      return FALSE;
  return TRUE;
}

/**
 * inf_job_part_subtract:
 * @base: an earlier checkpoint of the batch that @part is from
 * @inputs: (nullable): the batch's
 *
 * Leaves only the changes since @base in @part. Files that are gone count as removed.
 */
gboolean
inf_job_part_subtract (InfJobPart *part, const InfFileList *base, const InfTree *inputs,
                       GError **error)
{
  g_autoptr (InfFileList) all = inf_file_list_decode (part->outputs, error);
  g_autoptr (InfFileList) changes = inf_file_list_new ();
  g_autoptr (GHashTable) absent = g_hash_table_new (g_str_hash, g_str_equal);

  if (!all)
    return FALSE;
  for (guint i = 0; i < all->files->len; i++)
    {
      const InfTreeEntry *file = all->files->pdata[i],
                         *old = inf_tree_lookup (base->files, file->path);

      if (!old || old->mtime_unix_ns != file->mtime_unix_ns || old->mode != file->mode
          || !inf_object_equal (&old->object, &file->object)
          || g_strcmp0 (old->target, file->target) != 0)
        inf_file_list_copy_parent_times (changes, all, inf_tree_add (changes->files, file)->path);
    }
  for (guint i = 0; i < base->removed->len; i++)
    g_hash_table_add (absent, base->removed->pdata[i]);
  for (guint i = 0; i < all->removed->len; i++)
    if (inputs && inf_tree_lookup (inputs, all->removed->pdata[i])
        && g_hash_table_add (absent, all->removed->pdata[i]))
      g_ptr_array_add (changes->removed, g_strdup (all->removed->pdata[i]));
  for (guint i = 0; i < base->files->len && changes->removed->len < INF_FILE_LIST_MAX_FILES; i++)
    {
      const char *path = inf_tree_get (base->files, i)->path;

      if (!inf_tree_lookup (all->files, path) && !g_hash_table_contains (all->parent_times, path)
          && !(inputs && inf_tree_lookup (inputs, path)))
        g_ptr_array_add (changes->removed, g_strdup (path));
    }
  g_hash_table_remove_all (absent);
  for (guint i = 0; i < base->missing->len; i++)
    g_hash_table_add (absent, ((InfMissingFile *)base->missing->pdata[i])->path);
  for (guint i = 0; i < all->missing->len; i++)
    {
      const InfMissingFile *file = all->missing->pdata[i];

      if (!g_hash_table_contains (absent, file->path))
        inf_file_list_add_missing (changes, file->path, file->reason);
    }
  changes->n_missing
      = MAX (changes->n_missing, all->n_missing - MIN (base->n_missing, all->n_missing));
  g_bytes_unref (part->outputs);
  part->outputs = inf_file_list_encode (changes);
  return TRUE;
}
