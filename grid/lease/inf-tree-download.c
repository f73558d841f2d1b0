#include "grid/lease/inf-tree-download.h"

#include "common/inf-error.h"
#include "discovery/files/inf-chunk-list.h"
#include "grid/lease/inf-pack-request.h"

#include <string.h>

/* A transfer is the files of one stored pack, or files fetched as objects.
 * Several are in progress at once, so that the source packs, the network transfers and this node
 * unpacks at the same time:
 *
 *                                      ┌─── without a pack ───▼
 *   NEW ─▶ REQUESTED ─▶ READY ─▶ FETCHING ─▶ VERIFYING ─▶ DONE */

#define MAX_FETCHING 2
#define MAX_OTHER_SOURCES 4
#define MAX_KEPT_BYTES (512 * 1024 * 1024)

typedef enum
{
  TRANSFER_NEW,
  TRANSFER_REQUESTED,
  TRANSFER_READY,
  TRANSFER_FETCHING,
  TRANSFER_VERIFYING,
  TRANSFER_DONE,
} TransferState;

typedef struct
{
  InfTreeDownload *download;
  TransferState state;
  GArray *objects; /* of InfObject; NULL for a pack */
  InfPackFiles files;
  InfPackRequest request;
  InfObject reply;
  InfStorePins *pins; /* non-NULL while the pack takes disk space */
  guint64 content_bytes;
  guint64 fetched_bytes; /* the part of @content_bytes that has arrived */
} Transfer;

struct _InfTreeDownload
{
  GObject parent;

  InfFiles *files;
  InfStore *store;
  InfPeerId source;
  InfPackSwarm swarm;
  gpointer data;
  InfFilesProgressFunc progress;
  gpointer progress_data;
  GPtrArray *transfers; /* those of earlier runs hold packs for the other hosts */
  guint64 pack_bytes;   /* the packs on disk or being downloaded */

  /* While a finisher runs, only its thread uses these. */
  InfStorePins *pins;
  GPtrArray *added;   /* the transfers of the next run */
  Transfer *unpacked; /* the one of them that has no pack, or NULL */

  /* The current run. */
  GTask *task; /* keeps this object alive */
  gulong cancel_handler;
  GCancellable *cancellable;
  InfTreeDownloadFinisher finisher;
  InfCopy *verifying; /* counts the content that is unpacked */
  InfCopy *finishing; /* NULL until the finisher starts */
  guint first_transfer;
  guint n_pending; /* calls, fetches and threads */
  gint64 began_us;
  GError *error;
};

G_DEFINE_FINAL_TYPE (InfTreeDownload, inf_tree_download, G_TYPE_OBJECT)

static void
transfer_free (gpointer data)
{
  Transfer *transfer = data;

  g_clear_pointer (&transfer->objects, g_array_unref);
  g_clear_pointer (&transfer->request.indexes, g_array_unref);
  inf_store_pins_free (transfer->pins);
  g_free (transfer);
}

static void
inf_tree_download_finalize (GObject *object)
{
  InfTreeDownload *self = INF_TREE_DOWNLOAD (object);

  g_ptr_array_unref (self->transfers);
  g_ptr_array_unref (self->added);
  inf_store_pins_free (self->pins);
  g_object_unref (self->cancellable);
  g_clear_pointer (&self->swarm.other_hosts, g_ptr_array_unref);
  inf_store_unref (self->store);
  g_object_unref (self->files);
  G_OBJECT_CLASS (inf_tree_download_parent_class)->finalize (object);
}

static void
inf_tree_download_class_init (InfTreeDownloadClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_tree_download_finalize;
}

static void
inf_tree_download_init (InfTreeDownload *self)
{
  self->cancellable = g_cancellable_new ();
  self->transfers = g_ptr_array_new_with_free_func (transfer_free);
  self->added = g_ptr_array_new_with_free_func (transfer_free);
}

/**
 * inf_tree_download_new:
 * @swarm: (nullable): needed for packs. The download takes ownership of its list of hosts
 * @data: passed to the steps
 */
InfTreeDownload *
inf_tree_download_new (InfFiles *files, InfStore *store, const InfPeerId *source,
                       const InfPackSwarm *swarm, gpointer data)
{
  InfTreeDownload *self = g_object_new (INF_TYPE_TREE_DOWNLOAD, NULL);

  self->files = inf_files_ref_for_peer (files, source);
  self->store = inf_store_ref (store);
  self->source = *source;
  self->swarm = swarm ? *swarm : (InfPackSwarm){ .other_hosts = g_ptr_array_new () };
  self->data = data;
  self->pins = inf_store_pins_new (store);
  return self;
}

/* @progress: (nullable): receives the progress of the files that are not in packs */
void
inf_tree_download_watch (InfTreeDownload *self, InfFilesProgressFunc progress, gpointer user_data)
{
  self->progress = progress;
  self->progress_data = user_data;
}

static Transfer *
add_transfer (InfTreeDownload *self, TransferState state)
{
  Transfer *transfer = g_new (Transfer, 1);

  *transfer = (Transfer){ .download = self, .state = state };
  g_ptr_array_add (self->added, transfer);
  return transfer;
}

/* Adds an object in the source's store. */
void
inf_tree_download_add (InfTreeDownload *self, const InfObject *object)
{

  if (!self->unpacked)
    {
      self->unpacked = add_transfer (self, TRANSFER_READY);
      self->unpacked->objects = g_array_new (FALSE, FALSE, sizeof (InfObject));
    }
  inf_store_pins_add (self->pins, &object->id);
  g_array_append_val (self->unpacked->objects, *object);
}

/* Calls inf_tree_download_add() for each file of @tree. */
void
inf_tree_download_add_tree (InfTreeDownload *self, const InfTree *tree)
{
  for (guint i = 0; i < tree->len; i++)
    {
      const InfTreeEntry *entry = tree->pdata[i];

      if (entry->kind == INF_ENTRY_FILE)
        inf_tree_download_add (self, &entry->object);
    }
}

/**
 * inf_tree_download_add_packs:
 * @files: has the source's tree for @kind. Its members are borrowed until the next run has ended
 * @indexes: (element-type guint32): the ascending positions of the files to download. The
 *   caller must keep these files pinned, and reserve the space of inf_pack_get_largest_size()
 */
void
inf_tree_download_add_packs (InfTreeDownload *self, InfPackKind kind, const InfPackFiles *files,
                             const GArray *indexes)
{
  g_autoptr (GPtrArray) lists = inf_pack_split (files->tree, indexes);

  for (guint i = 0; i < lists->len; i++)
    {
      Transfer *transfer = add_transfer (self, TRANSFER_NEW);

      transfer->files = *files;
      transfer->content_bytes = inf_pack_count_content (files->tree, lists->pdata[i]);
      memcpy (transfer->request.job_id, self->swarm.job_id, sizeof transfer->request.job_id);
      transfer->request.indexes = g_array_ref (lists->pdata[i]);
      transfer->request.kind = kind;
    }
}

/* Takes ownership of @error, and stops all work. The first error is the result. */
static void
fail (InfTreeDownload *self, GError *error)
{
  if (self->error)
    g_error_free (error);
  else
    self->error = error;
  inf_copy_cancel (self->finishing ?: self->verifying);
  g_cancellable_cancel (self->cancellable);
}

static void advance (InfTreeDownload *self);

/* Ends one call, fetch or thread. Takes ownership of @error, which may be NULL. */
static void
end_pending (InfTreeDownload *self, GError *error)
{
  if (error)
    fail (self, error);
  if (!self->error && !self->finishing)
    advance (self);
  if (--self->n_pending > 0)
    return;
  g_autoptr (GTask) task = g_steal_pointer (&self->task);
  g_clear_signal_handler (&self->cancel_handler, g_task_get_cancellable (task));
  g_clear_pointer (&self->verifying, inf_copy_unref);
  g_clear_pointer (&self->finishing, inf_copy_unref);
  if (self->error)
    g_task_return_error (task, g_steal_pointer (&self->error));
  else
    g_task_return_boolean (task, TRUE);
}

typedef struct
{
  InfTreeDownload *download;
  Transfer *transfer; /* NULL for the finisher */
  GError *error;
} Work;

static void
work_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  Work *work = task_data;
  InfTreeDownload *self = work->download;
  const Transfer *transfer = work->transfer;

  g_task_return_boolean (
      task, transfer ? inf_pack_extract (&transfer->files, transfer->request.indexes,
                                         &transfer->reply.id, self->verifying, &work->error)
                     : self->finisher (self->data, self->finishing, &work->error));
}

static void
on_worked (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Work *work = user_data;

  if (work->transfer)
    work->transfer->state = TRANSFER_DONE;
  end_pending (work->download, work->error);
}

/* The task holds no reference, so that the download is never finalized in a worker thread. */
static void
start_thread (InfTreeDownload *self, Transfer *transfer)
{
  Work *work = g_new (Work, 1);
  g_autoptr (GTask) task = g_task_new (NULL, NULL, on_worked, work);

  *work = (Work){ self, transfer };
  if (transfer)
    {
      transfer->state = TRANSFER_VERIFYING;
      transfer->fetched_bytes = transfer->content_bytes;
    }
  else
    self->finishing = inf_copy_new ();
  self->n_pending++;
  g_task_set_task_data (task, work, NULL);
  g_task_run_in_thread (task, work_in_thread);
}

static void
on_fetched (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Transfer *transfer = user_data;
  InfTreeDownload *self = transfer->download;
  const GPtrArray *hosts = self->swarm.other_hosts;
  GError *error = NULL;

  transfer->state = TRANSFER_DONE;
  if (inf_files_fetch_finish (INF_FILES (source), result, &error) && !transfer->objects)
    {
      /* Share the pack only now. Otherwise the source could name any object in this store. */
      for (guint i = 0; i < hosts->len; i++)
        inf_store_pins_grant (transfer->pins, hosts->pdata[i]);
      start_thread (self, transfer);
    }
  end_pending (self, error);
}

static void
on_progress (const InfFetchProgress *progress, gpointer user_data)
{
  Transfer *transfer = user_data;

  if (transfer->objects)
    transfer->content_bytes = progress->size_bytes;
  if (progress->size_bytes > 0)
    transfer->fetched_bytes
        = (guint64)((double)transfer->content_bytes / (double)progress->size_bytes
                    * (double)progress->got_bytes);
  if (transfer->objects && transfer->download->progress)
    transfer->download->progress (progress, transfer->download->progress_data);
}

static void
fetch_transfer (InfTreeDownload *self, Transfer *transfer)
{
  const GPtrArray *hosts = self->swarm.other_hosts;
  const GArray *objects = transfer->objects;

  transfer->state = TRANSFER_FETCHING;
  if (!objects)
    {
      transfer->pins = inf_store_pins_new (self->store);
      inf_store_pins_add (transfer->pins, &transfer->reply.id);
      self->pack_bytes += transfer->reply.size_bytes;
    }
  self->n_pending++;
  guint fetch = inf_files_fetch_async (
      self->files, &self->source, objects ? (const InfObject *)objects->data : &transfer->reply,
      objects ? objects->len : 1, self->cancellable, on_progress, transfer, on_fetched, transfer);
  /* The swarm only connects hosts that download at the same time. Hosts that are ahead have the
   * whole pack, and the others refuse at once. */
  for (guint i = 0; inf_object_is_chunked (transfer->reply.size_bytes)
                    && i < MIN (hosts->len, MAX_OTHER_SOURCES);
       i++)
    inf_files_add_source (self->files, fetch, hosts->pdata[i]);
}

static void
on_replied (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Transfer *transfer = user_data;
  const GArray *indexes = transfer->request.indexes;
  GError *error = NULL;
  InfObject *reply = NULL;

  if (inf_rpc_call_finish (result, &reply, &error))
    transfer->reply = *reply;
  inf_record_unref (reply);
  transfer->state = TRANSFER_READY;
  if (transfer->reply.size_bytes > inf_pack_get_max_size (transfer->content_bytes))
    inf_error_set (&error, INF_ERROR_INVALID,
                   "the job's files are larger than the submitter declared");
  else if (transfer->request.kind == INF_PACK_INPUTS && transfer->reply.size_bytes == 0)
    {
      transfer->objects = g_array_new (FALSE, FALSE, sizeof (InfObject));
      for (guint i = 0; i < indexes->len; i++)
        g_array_append_val (transfer->objects,
                            inf_pack_get_entry (transfer->files.tree, indexes, i)->object);
    }
  end_pending (transfer->download, error);
}

/* Removes extracted packs, oldest first. Returns whether all packs now fit into @max_bytes. */
static gboolean
drop_packs (InfTreeDownload *self, guint64 max_bytes)
{
  for (guint i = 0; i < self->transfers->len && self->pack_bytes > max_bytes; i++)
    {
      Transfer *transfer = self->transfers->pdata[i];

      if (transfer->state != TRANSFER_DONE || !transfer->pins)
        continue;
      g_clear_pointer (&transfer->pins, inf_store_pins_free);
      self->pack_bytes -= transfer->reply.size_bytes;
    }
  return self->pack_bytes <= max_bytes;
}

/* One pack always fits, because its space is reserved. */
static gboolean
make_space (InfTreeDownload *self, const Transfer *transfer)
{
  guint64 space_bytes = transfer->objects ? G_MAXUINT64 : self->swarm.get_space_bytes (self->data);

  return drop_packs (self, space_bytes - MIN (transfer->reply.size_bytes, space_bytes));
}

/* Starts whatever the transfers can do next. Packs are downloaded in order, so that the job's hosts
 * download the same ones at the same time. */
static void
advance (InfTreeDownload *self)
{
  guint first = self->first_transfer, n_fetching = 0;
  gboolean may_fetch = TRUE;

  drop_packs (self, self->swarm.other_hosts->len > 0 ? MAX_KEPT_BYTES : 0);
  while (first < self->transfers->len
         && ((Transfer *)self->transfers->pdata[first])->state == TRANSFER_DONE)
    first++;
  if (first == self->transfers->len && self->finisher)
    start_thread (self, NULL);
  for (guint i = first; i < MIN (self->transfers->len, first + INF_PACK_REQUEST_WINDOW); i++)
    {
      Transfer *transfer = self->transfers->pdata[i];

      if (transfer->state == TRANSFER_NEW)
        {
          transfer->state = TRANSFER_REQUESTED;
          self->n_pending++;
          inf_rpc_call_async (self->swarm.links, &self->source, &inf_method_job_pack,
                              &transfer->request, self->cancellable, on_replied, transfer);
        }
      if (transfer->state == TRANSFER_READY && may_fetch && n_fetching < MAX_FETCHING
          && make_space (self, transfer))
        fetch_transfer (self, transfer);
      may_fetch = may_fetch && transfer->state >= TRANSFER_FETCHING;
      n_fetching += transfer->state == TRANSFER_FETCHING;
    }
}

static void
on_cancelled (GCancellable *cancellable, InfTreeDownload *self)
{
  g_autoptr (InfTreeDownload) self_ref = g_object_ref (self);

  fail (self, g_error_new_literal (INF_ERROR, INF_ERROR_CANCELLED, "the transfer was cancelled"));
}

/**
 * inf_tree_download_run_async:
 * @self: a download that is not running and has not failed
 * @finisher: (nullable): runs in a thread once all files are verified and stored
 * @cancellable: (nullable): only the main thread may cancel it
 */
void
inf_tree_download_run_async (InfTreeDownload *self, InfTreeDownloadFinisher finisher,
                             GCancellable *cancellable, GAsyncReadyCallback callback,
                             gpointer user_data)
{
  self->task = g_task_new (self, cancellable, callback, user_data);
  g_task_set_check_cancellable (self->task, FALSE);
  self->finisher = finisher;
  self->verifying = inf_copy_new ();
  self->began_us = g_get_monotonic_time ();
  self->first_transfer = self->transfers->len;
  self->unpacked = NULL;
  g_ptr_array_extend_and_steal (self->transfers, g_ptr_array_ref (self->added));
  self->n_pending++;
  if (g_cancellable_is_cancelled (cancellable))
    on_cancelled (cancellable, self);
  else if (cancellable)
    self->cancel_handler
        = g_signal_connect (cancellable, "cancelled", G_CALLBACK (on_cancelled), self);
  end_pending (self, NULL);
}

/* @error: #INF_ERROR_INVALID or #INF_ERROR_CORRUPT for wrong data from the source; an error of
 *   inf_files_fetch_finish() or of the finisher */
gboolean
inf_tree_download_run_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

/* Returns: (transfer full): the pins of the objects that were added so far */
InfStorePins *
inf_tree_download_steal_pins (InfTreeDownload *self)
{
  InfStorePins *pins = self->pins;

  self->pins = inf_store_pins_new (self->store);
  return pins;
}

/**
 * inf_tree_download_get_progress:
 * @ret_progress: (out): that of the finisher, or else of the run's uncompressed content. For packs,
 *   downloading and extracting count half each. All zero between runs
 *
 * Returns: whether the finisher is running
 */
gboolean
inf_tree_download_get_progress (InfTreeDownload *self, InfFetchProgress *ret_progress)
{
  *ret_progress = (InfFetchProgress){ 0 };
  if (!self->task)
    return FALSE;
  inf_copy_get_progress (self->finishing ?: self->verifying, &ret_progress->got_bytes,
                         &ret_progress->size_bytes);
  if (self->finishing)
    return TRUE;
  ret_progress->got_bytes /= 2;
  for (guint i = self->first_transfer; i < self->transfers->len; i++)
    {
      const Transfer *transfer = self->transfers->pdata[i];

      ret_progress->got_bytes += transfer->fetched_bytes / (transfer->objects ? 1 : 2);
      ret_progress->size_bytes += transfer->content_bytes;
    }
  guint64 elapsed_ms = (guint64)(g_get_monotonic_time () - self->began_us) / 1000 + 1;
  ret_progress->rate = ret_progress->got_bytes * 1000 / elapsed_ms;
  return FALSE;
}

/* Returns: the disk space of the packs that the download holds, also for the other hosts */
guint64
inf_tree_download_get_pack_bytes (InfTreeDownload *self)
{
  return self->pack_bytes;
}
