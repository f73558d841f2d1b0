#include "grid/lease/inf-checkpoint.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-signed.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/lease/inf-tree-download.h"

#include <string.h>

/* No disk reaches this limit. It keeps sums from overflowing. */
#define MAX_DISK_BYTES ((guint64)1 << 56)
#define ENTRY_OVERHEAD_BYTES 4096

static gboolean
check_checkpoint (gpointer record, GError **error)
{
  const InfCheckpoint *checkpoint = record;

  if (checkpoint->list.size_bytes > INF_FILE_LIST_MAX_SIZE_BYTES)
    return inf_field_reject (error, "the stored file list is too large");
  return TRUE;
}

static const InfField checkpoint_fields[] = {
  { "lease-id", INF_FIXED_BYTES (InfCheckpoint, lease_id) },
  { "host", INF_FIXED_BYTES (InfCheckpoint, host) },
  { "generation", INF_UINT64 (InfCheckpoint, generation), .min = 1, .max = G_MAXINT64 },
  { "run-us", INF_UINT64 (InfCheckpoint, run_us), .max = G_MAXINT64 / 2 },
  { "list", INF_RECORD (InfCheckpoint, list, inf_object_type) },
  { "disk-bytes", INF_UINT64 (InfCheckpoint, disk_bytes), .max = MAX_DISK_BYTES },
};
const InfRecordType inf_checkpoint_type
    = { "checkpoint", INF_FIELDS (InfCheckpoint, checkpoint_fields),
        .max_size_bytes = INF_CHECKPOINT_MAX_SIZE_BYTES, .check = check_checkpoint };

static const InfField offer_fields[] = {
  { "job-id", INF_FIXED_BYTES (InfCheckpointOffer, job_id) },
  { "statement", INF_BYTES (InfCheckpointOffer, statement), .max = INF_CHECKPOINT_MAX_SIZE_BYTES,
    .flags = INF_FIELD_NULLABLE },
  { "notice", INF_HOST_CAUSE (InfCheckpointOffer, notice) },
};

static gboolean
check_offer (gpointer record, GError **error)
{
  const InfCheckpointOffer *offer = record;

  if (offer->notice && offer->notice->topic != INF_TOPIC_CHECKPOINT)
    return inf_field_reject (error, "'notice' must be about the checkpoint");
  return TRUE;
}

const InfRecordType inf_checkpoint_offer_type
    = { "checkpoint offer", INF_FIELDS (InfCheckpointOffer, offer_fields),
        .max_size_bytes = 16 * 1024, .check = check_offer };

/**
 * inf_checkpoint_verify:
 * @statement: untrusted
 * @error: #INF_ERROR_CORRUPT unless @host has signed it; otherwise as for inf_message_decode()
 *
 * Returns: (transfer full) (nullable): the checkpoint. The caller must check the lease id.
 */
InfCheckpoint *
inf_checkpoint_verify (GBytes *statement, const InfPeerId *host, GError **error)
{
  g_autoptr (InfCheckpoint) checkpoint = inf_signed_decode (&inf_checkpoint_type, statement, error);
  InfPeerId signer;

  if (!checkpoint)
    return NULL;
  inf_peer_id_of_key (&checkpoint->host, &signer);
  if (inf_peer_id_equal (&signer, host)
      && inf_signed_is_from (&inf_checkpoint_type, statement, &checkpoint->host))
    return g_steal_pointer (&checkpoint);
  inf_error_set (error, INF_ERROR_CORRUPT, "the checkpoint is not signed by the job's first host");
  return NULL;
}

/* Returns: the disk space that the entries of @list may need */
guint64
inf_checkpoint_count_bytes (const InfFileList *list)
{
  return MIN (inf_tree_count_bytes (list->files), MAX_DISK_BYTES)
         + (guint64)list->files->len * ENTRY_OVERHEAD_BYTES;
}

void
inf_checkpoint_files_free (InfCheckpointFiles *files)
{
  if (!files)
    return;
  g_clear_pointer (&files->statement, g_bytes_unref);
  inf_record_unref (files->checkpoint);
  inf_file_list_unref (files->list);
  inf_store_pins_free (files->pins);
  g_free (files);
}

/* The steps: download the list ─▶ read it ─▶ download the files ─▶ sync them. */
typedef struct
{
  InfTreeDownload *download;
  InfStore *store;
  InfPeerId source;
  char **patterns;
  InfCheckpointFiles *files;
} Fetch;

static void
fetch_free (gpointer data)
{
  Fetch *fetch = data;

  inf_checkpoint_files_free (fetch->files);
  g_strfreev (fetch->patterns);
  inf_store_unref (fetch->store);
  g_object_unref (fetch->download);
  g_free (fetch);
}

static gboolean
read_list (gpointer data, InfCopy *copy, GError **error)
{
  Fetch *fetch = data;
  const InfCheckpoint *checkpoint = fetch->files->checkpoint;
  InfFileList *list = inf_stored_list_get (fetch->store, &checkpoint->list, error);
  gboolean is_wanted = TRUE;

  fetch->files->list = list;
  if (!list)
    return FALSE;
  if (inf_checkpoint_count_bytes (list) > checkpoint->disk_bytes)
    return inf_error_set (error, INF_ERROR_INVALID, "the checkpoint is larger than declared");
  for (guint i = 0; i < list->removed->len; i++)
    is_wanted &= inf_job_patterns_match (fetch->patterns, list->removed->pdata[i]);
  for (guint i = 0; i < list->files->len; i++)
    is_wanted &= inf_job_patterns_match (fetch->patterns, inf_tree_get (list->files, i)->path);
  inf_tree_download_add_tree (fetch->download, list->files);
  if (is_wanted && list->n_missing == 0)
    return TRUE;
  return inf_error_set (error, INF_ERROR_INVALID, "the checkpoint lists other files");
}

static gboolean
sync_files (gpointer data, InfCopy *copy, GError **error)
{
  Fetch *fetch = data;

  fetch->files->pins = inf_tree_download_steal_pins (fetch->download);
  /* A peer must send every object that it could not download, so this spares it the files that are
   * unchanged in the next generation. */
  inf_store_pins_grant (fetch->files->pins, &fetch->source);
  return inf_store_pins_sync (fetch->files->pins, error);
}

static void
on_downloaded (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  Fetch *fetch = g_task_get_task_data (task);
  GError *error = NULL;

  if (!inf_tree_download_run_finish (result, &error))
    g_task_return_error (task, error);
  else if (!fetch->files->pins)
    inf_tree_download_run_async (fetch->download, sync_files, g_task_get_cancellable (task),
                                 on_downloaded, g_object_ref (task));
  else
    g_task_return_pointer (task, g_steal_pointer (&fetch->files),
                           (GDestroyNotify)inf_checkpoint_files_free);
}

/**
 * inf_checkpoint_fetch_async:
 * @checkpoint: from inf_checkpoint_verify() of @statement
 * @patterns: the job's checkpoint files; a list with other files is rejected
 * @progress: (nullable): also receives @user_data
 *
 * Downloads a checkpoint into @store and syncs it. It may take at most half of the free space,
 * because the next generation must fit beside it.
 */
void
inf_checkpoint_fetch_async (InfFiles *files, InfStore *store, const InfPeerId *source,
                            GBytes *statement, InfCheckpoint *checkpoint, char **patterns,
                            GCancellable *cancellable, InfFilesProgressFunc progress,
                            GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, cancellable, callback, user_data);
  Fetch *fetch = g_new0 (Fetch, 1);
  GError *error = NULL;

  fetch->download = inf_tree_download_new (files, store, source, NULL, fetch);
  fetch->store = inf_store_ref (store);
  fetch->source = *source;
  fetch->patterns = g_strdupv (patterns);
  fetch->files = g_new0 (InfCheckpointFiles, 1);
  fetch->files->statement = g_bytes_ref (statement);
  fetch->files->checkpoint = inf_record_ref (checkpoint);
  g_task_set_task_data (task, fetch, fetch_free);
  if (!inf_store_has_space (store, 0, 2 * checkpoint->disk_bytes + checkpoint->list.size_bytes,
                            &error))
    {
      g_task_return_error (task, error);
      return;
    }
  inf_tree_download_watch (fetch->download, progress, user_data);
  inf_tree_download_add (fetch->download, &checkpoint->list);
  inf_tree_download_run_async (fetch->download, read_list, cancellable, on_downloaded,
                               g_steal_pointer (&task));
}

/**
 * inf_checkpoint_fetch_finish:
 * @error: #INF_ERROR_INVALID, or as for inf_files_fetch_finish()
 *
 * Returns: (transfer full) (nullable): the verified files
 */
InfCheckpointFiles *
inf_checkpoint_fetch_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}
