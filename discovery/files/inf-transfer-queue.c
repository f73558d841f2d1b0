#include "discovery/files/inf-transfer-queue.h"

#include "common/inf-clock.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "discovery/files/inf-file-finder.h"

#include <unistd.h>

/* State transitions:
 *
 *               no peer has the file, or all sources failed
 *   SEARCHING ─────────────────────────────────────────► FAILED
 *    │  ▲                                                  ▲
 *    │  │ sources failed, other peers may have the file    │ saving failed
 *    ▼  │                                                  │
 *   FETCHING ──────────────────────────────────────────────┴─► DONE
 *
 * The owner can cancel a transfer in either state. Suggested peers are queried first. All other
 * peers are queried if those fail or are too slow. Every peer that has the file becomes a
 * source. Each claimed size gets its own fetch, so a peer that lies about the size cannot block
 * the others.
 *
 * A file that a peer sends is OFFERED until the owner accepts it, and is then fetched only from
 * that peer. */

#define MAX_ENDED 50
#define MAX_LENGTHS 4
#define MAX_OFFERS_PER_PEER 8

/* A peer that claims to have the file, and its name for the file. */
typedef struct
{
  InfTransferPeer *peer;
  char *name;
} Source;

/* A transfer and its private state. */
typedef struct
{
  InfTransfer info;    /* the public part; must be first */
  gint64 boot_unix_us; /* boot time, to detect wall clock jumps */
  InfTransferQueue *transfers;
  GCancellable *cancellable;
  InfFileFinder *finder;   /* searches for peers; NULL once the search is over */
  GPtrArray *sources;      /* of Source */
  GPtrArray *attempts;     /* of Attempt: one download per size that peers claim */
  gboolean queries_all;    /* query every peer, not just the suggested ones */
  InfCopy *saving;         /* progress of saving to info.to; NULL before and after */
  gboolean has_own_name;   /* the owner chose the name */
  InfRpcCall *offer;       /* call of a peer that offers the file, else NULL */
  InfTransferPeer *sender; /* the offering peer; NULL once the offer is accepted */
  gboolean has_pin;        /* whether it keeps its object in the store */
  GSource *offer_watch;
  gint64 last_attempt_us; /* when the newest attempt began */
  gboolean is_for_client; /* see inf_transfer_queue_begin_for_client() */
  GTask *client_task;
} Work;

typedef struct
{
  Work *work;
  guint fetch;
  guint64 size_bytes;
  guint64 got_bytes;
} Attempt;

struct _InfTransferQueue
{
  GObject parent;

  InfStore *store;
  InfOwnerFiles *owner_files;
  InfLinks *links; /* peer connections; NULL while offline */
  InfFiles *files;
  InfFiles *client_files; /* never reuses the private files of jobs */
  InfTransferQueuePeers peers;
  gpointer peers_data;
  GPtrArray *works; /* of Work, newest last */
  guint last_id;
};

G_DEFINE_FINAL_TYPE (InfTransferQueue, inf_transfer_queue, G_TYPE_OBJECT)

static void continue_search (Work *work);
static void query_all (Work *work);

static void
source_free (gpointer data)
{
  Source *source = data;

  inf_transfer_peer_free (source->peer);
  g_free (source->name);
  g_free (source);
}

static void
work_clear (gpointer data)
{
  Work *work = data;

  g_clear_object (&work->cancellable);
  g_clear_pointer (&work->finder, inf_file_finder_free);
  g_clear_pointer (&work->sources, g_ptr_array_unref);
  g_clear_pointer (&work->attempts, g_ptr_array_unref);
  g_clear_pointer (&work->saving, inf_copy_unref);
  inf_transfer_peer_free (work->sender);
  g_free (work->info.name);
  g_free (work->info.from);
  g_free (work->info.message);
  g_free (work->info.to);
}

static void
work_unref (gpointer work)
{
  g_rc_box_release_full (work, work_clear);
}

/* Takes a reference on @work and its queue for a callback. A download can finish after its
 * transfer has been removed from the queue. */
static Work *
work_hold (Work *work)
{
  g_object_ref (work->transfers);
  return g_rc_box_acquire (work);
}

static void
work_release (gpointer data)
{
  Work *work = data;
  g_autoptr (InfTransferQueue) transfers = work->transfers;

  work_unref (work);
}

static void
inf_transfer_queue_finalize (GObject *object)
{
  InfTransferQueue *self = INF_TRANSFER_QUEUE (object);

  g_ptr_array_unref (self->works);
  g_clear_object (&self->client_files);
  inf_store_unref (self->store);
  G_OBJECT_CLASS (inf_transfer_queue_parent_class)->finalize (object);
}

static void
inf_transfer_queue_class_init (InfTransferQueueClass *klass)
{
  GType type = G_TYPE_FROM_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_transfer_queue_finalize;
  g_signal_new ("changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_POINTER);
  g_signal_new ("arrived", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_POINTER);
}

static void
inf_transfer_queue_init (InfTransferQueue *self)
{
  self->works = g_ptr_array_new_with_free_func (work_unref);
}

/**
 * inf_transfer_queue_new:
 * @owner_files: (transfer none): must outlive the queue
 *
 * Returns: (transfer full): a queue that accepts no transfers until inf_transfer_queue_open()
 */
InfTransferQueue *
inf_transfer_queue_new (InfStore *store, InfOwnerFiles *owner_files)
{
  InfTransferQueue *self = g_object_new (INF_TYPE_TRANSFER_QUEUE, NULL);

  self->store = inf_store_ref (store);
  self->owner_files = owner_files;
  return self;
}

static void
emit_changed (Work *work)
{
  if (!work->is_for_client)
    g_signal_emit_by_name (work->transfers, "changed", &work->info);
}

static gboolean
has_ended (const Work *work)
{
  return work->info.state >= INF_TRANSFER_DONE;
}

static void
forget_old (InfTransferQueue *self)
{
  guint n_ended = 0;

  for (guint i = self->works->len; i > 0; i--)
    {
      const Work *work = self->works->pdata[i - 1];
      if (has_ended (work) && (work->is_for_client || ++n_ended > MAX_ENDED))
        g_ptr_array_remove_index (self->works, i - 1);
    }
}

static void
reply_to_offer (Work *work, InfTransferState state)
{
  InfRpcCall *call = g_steal_pointer (&work->offer);
  g_autoptr (GError) error
      = g_error_new_literal (INF_ERROR, INF_ERROR_REFUSED,
                             state == INF_TRANSFER_CANCELLED && work->sender
                                 ? "the file was declined"
                                 : "the receiver cancelled the transfer, or it failed");

  g_source_destroy (work->offer_watch);
  g_source_unref (work->offer_watch);
  if (state == INF_TRANSFER_DONE)
    inf_rpc_return (call, NULL);
  else
    inf_rpc_return_error (call, error);
}

static void
end_transfer (Work *work, InfTransferState state, const char *message)
{
  g_autoptr (InfTransferQueue) self = g_object_ref (work->transfers);
  g_autoptr (GTask) task = g_steal_pointer (&work->client_task);

  if (work->offer)
    reply_to_offer (work, state);
  work->info.state = state;
  inf_set_string (&work->info.message, g_strdup (message));
  work->info.started_unix_us += inf_clock_take_jump_us (&work->boot_unix_us);
  work->info.ended_unix_us = g_get_real_time ();
  g_clear_pointer (&work->finder, inf_file_finder_free);
  g_cancellable_cancel (work->cancellable);
  if (work->has_pin)
    inf_store_unpin (self->store, &work->info.object);
  work->has_pin = FALSE;
  emit_changed (work);
  if (task && state == INF_TRANSFER_DONE)
    g_task_return_boolean (task, TRUE);
  else if (task)
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_UNREACHABLE, "%s",
                             message ? message : "the transfer was cancelled");
  forget_old (self);
}

static void
in_thread (Work *work, GTaskThreadFunc func, GAsyncReadyCallback callback)
{
  /* The task keeps the queue alive, and the callback's reference keeps @work alive. */
  g_autoptr (GTask) task = g_task_new (work->transfers, NULL, callback, work_hold (work));

  g_task_set_task_data (task, work, NULL);
  g_task_run_in_thread (task, func);
}

static void
save_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  Work *work = task_data;
  GError *error = NULL;

  gboolean is_saved = inf_owner_files_wait_saved (work->transfers->owner_files, &error);
  if (is_saved && work->info.to)
    is_saved = inf_store_save (work->transfers->store, &work->info.object, work->info.to,
                               work->saving, &error);
  if (is_saved)
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_error (task, error);
}

static void
finish_transfer (Work *work, const GError *error)
{
  g_clear_pointer (&work->saving, inf_copy_unref);
  if (!error)
    end_transfer (work, INF_TRANSFER_DONE, NULL);
  else if (inf_error_is_cancelled (error))
    end_transfer (work, INF_TRANSFER_CANCELLED, NULL);
  else
    end_transfer (work, INF_TRANSFER_FAILED, error->message);
}

static void
on_saved (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Work *work = user_data;
  g_autoptr (GError) error = NULL;

  g_task_propagate_boolean (G_TASK (result), &error);
  finish_transfer (work, error);
  work_release (work);
}

static void
sync_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  Work *work = task_data;
  GError *error = NULL;
  guint64 size_bytes;
  /* Opening the object verifies it if it is left from an earlier run. */
  int fd = inf_store_open_object (work->transfers->store, &work->info.object, &size_bytes, &error);

  if (fd >= 0)
    close (fd);
  if (fd >= 0 && inf_store_sync (work->transfers->store, &work->info.object, &error))
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_error (task, error);
}

static void
on_synced (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Work *work = user_data;
  InfTransferQueue *self = work->transfers;
  g_autoptr (GError) error = NULL;

  if (g_task_propagate_boolean (G_TASK (result), &error)
      && inf_owner_files_put (self->owner_files, &work->info.object, work->info.name,
                              g_get_real_time (), &error))
    g_signal_emit_by_name (self, "arrived", &work->info.object);
  if (error)
    finish_transfer (work, error);
  else
    in_thread (work, save_in_thread, on_saved);
  work_release (work);
}

/* Handles a file that is now in the store. From here on, only the copy to its destination can be
 * cancelled. */
static void
arrive (Work *work)
{
  InfStoreObject object;

  if (work->is_for_client)
    {
      end_transfer (work, INF_TRANSFER_DONE, NULL);
      return;
    }
  g_clear_pointer (&work->finder, inf_file_finder_free);
  /* Cancel the downloads from peers that claimed a different, wrong size for the file. */
  g_cancellable_cancel (work->cancellable);
  if (inf_store_stat (work->transfers->store, &work->info.object, &object))
    {
      work->info.got_bytes = object.size_bytes;
      work->info.size_bytes = work->info.got_bytes;
    }
  emit_changed (work);
  work->saving = inf_copy_new ();
  if (work->offer)
    in_thread (work, save_in_thread, on_saved);
  else
    in_thread (work, sync_in_thread, on_synced);
}

static void
set_source (Work *work, const Source *source)
{
  inf_set_string (&work->info.from, g_strdup (source->peer->name));
  work->info.from_id = source->peer->id;
  if (!work->has_own_name)
    inf_set_string (&work->info.name, g_strdup (source->name));
}

/* Peers may claim different sizes for the file, and each size has its own download. Only the
 * download that has received the most reports progress. */
static void
on_progress (const InfFetchProgress *progress, gpointer user_data)
{
  Attempt *attempt = user_data;
  Work *work = attempt->work;
  g_autoptr (GError) error = NULL;

  attempt->got_bytes = progress->got_bytes;
  for (guint i = 0; i < work->attempts->len; i++)
    if (((Attempt *)work->attempts->pdata[i])->got_bytes > attempt->got_bytes)
      return;
  if (has_ended (work) || work->saving)
    return;
  if (progress->got_bytes < attempt->size_bytes
      && !inf_traffic_check_month (inf_files_get_traffic (work->transfers->files), &error))
    {
      end_transfer (work, INF_TRANSFER_FAILED, error->message);
      return;
    }
  work->info.n_sources = progress->n_sources;
  work->info.size_bytes = attempt->size_bytes;
  work->info.got_bytes = progress->got_bytes;
  work->info.rate = progress->rate;
  gboolean is_trial_over = g_get_monotonic_time () - work->last_attempt_us > INF_FETCH_TRIAL_US;
  if (is_trial_over && progress->rate < INF_FETCH_MIN_RATE)
    query_all (work);
  for (guint i = 0; i < work->sources->len; i++)
    {
      const Source *source = work->sources->pdata[i];
      if (inf_peer_id_equal (&source->peer->id, &progress->source))
        set_source (work, source);
    }
  emit_changed (work);
}

static void
on_fetched (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Attempt *attempt = user_data;
  Work *work = attempt->work;
  g_autoptr (GError) error = NULL;
  gboolean is_present = inf_files_fetch_finish (INF_FILES (source), result, &error);

  g_ptr_array_remove (work->attempts, attempt);
  g_free (attempt);
  /* The download may have completed just before it was cancelled. */
  if (has_ended (work) && is_present)
    inf_store_remove_unneeded (work->transfers->store, &work->info.object, NULL);
  else if (!has_ended (work) && !work->saving && is_present)
    arrive (work);
  else if (!has_ended (work) && !work->saving)
    {
      /* Keep the first error, because later ones are less useful. For example, a peer that sent
       * corrupt data deletes its copy, and then only reports that the file is missing. */
      if (!work->info.message)
        work->info.message = g_strdup_printf ("%s: %s", work->info.from, error->message);
      continue_search (work);
    }
  work_release (work);
}

static Attempt *
add_attempt (Work *work, const Source *source, guint64 size_bytes)
{
  Attempt *attempt = g_new0 (Attempt, 1);

  if (work->attempts->len == 0)
    {
      work->info.state = INF_TRANSFER_FETCHING;
      work->info.size_bytes = size_bytes;
      work->info.got_bytes = 0;
      set_source (work, source);
    }
  work->last_attempt_us = g_get_monotonic_time ();
  attempt->work = work_hold (work);
  attempt->size_bytes = size_bytes;
  g_ptr_array_add (work->attempts, attempt);
  emit_changed (work);
  return attempt;
}

/* @peer: (transfer full): a peer that claims to have the file
 *
 * Adds @peer to the download for the size that it claims, or starts such a download. */
static void
add_source (Work *work, InfTransferPeer *peer, const InfFileFound *found)
{
  InfFiles *files = work->is_for_client ? work->transfers->client_files : work->transfers->files;
  const InfObject object = { work->info.object, found->size_bytes };
  Source *source = g_new0 (Source, 1);

  source->peer = peer;
  source->name = g_strdup (found->name ? found->name : "");
  g_ptr_array_add (work->sources, source);
  for (guint i = 0; i < work->attempts->len; i++)
    {
      const Attempt *attempt = work->attempts->pdata[i];
      if (attempt->size_bytes != found->size_bytes)
        continue;
      inf_files_add_source (files, attempt->fetch, &peer->id);
      return;
    }
  if (work->attempts->len >= MAX_LENGTHS)
    return;
  Attempt *attempt = add_attempt (work, source, found->size_bytes);
  attempt->fetch = inf_files_fetch_async (files, &peer->id, &object, 1, work->cancellable,
                                          on_progress, attempt, on_fetched, attempt);
  if (!work->is_for_client)
    inf_files_make_resumable (files, attempt->fetch);
}

static void
on_find_result (InfTransferPeer *seeder, const InfFileFound *found, gpointer user_data)
{
  Work *work = work_hold (user_data);

  if (seeder)
    add_source (work, seeder, found);
  if (work->finder)
    continue_search (work);
  work_release (work);
}

/* Queries all peers. Repeating a few queries is cheaper than tracking who was queried. */
static void
query_all (Work *work)
{
  if (work->queries_all)
    return;
  work->queries_all = TRUE;
  g_autoptr (GPtrArray) peers = work->transfers->peers (work->transfers->peers_data);
  while (peers->len > 0)
    inf_file_finder_query (work->finder, g_ptr_array_steal_index_fast (peers, 0));
}

/* Continues the search, or fails the transfer if no peer is left. */
static void
continue_search (Work *work)
{
  if (work->attempts->len > 0)
    return;
  if (!inf_file_finder_is_busy (work->finder))
    query_all (work);
  if (!inf_file_finder_is_busy (work->finder))
    {
      g_autofree char *failure
          = g_steal_pointer (&work->info.message) ?: inf_file_finder_explain_failure (work->finder);
      end_transfer (work, INF_TRANSFER_FAILED, failure);
    }
  else if (work->info.state != INF_TRANSFER_SEARCHING)
    {
      work->info.state = INF_TRANSFER_SEARCHING;
      emit_changed (work);
    }
}

static gboolean
begin_later (gpointer user_data)
{
  Work *work = user_data;

  if (!work->finder)
    return G_SOURCE_REMOVE;
  if (!work->is_for_client && inf_store_has (work->transfers->store, &work->info.object))
    arrive (work);
  else
    continue_search (work);
  return G_SOURCE_REMOVE;
}

static gboolean
check_request (InfTransferQueue *self, const char *name, const char *to, GError **error)
{
  g_autofree char *folder = to ? g_path_get_dirname (to) : NULL;

  if (*name && !inf_file_name_is_safe (name))
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "invalid file name '%s'", name);
  else if (to && !g_path_is_absolute (to))
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "'%s' is not an absolute path", to);
  else if (to && g_file_test (to, G_FILE_TEST_EXISTS))
    g_set_error (error, INF_ERROR, INF_ERROR_EXISTS,
                 "'%s' already exists; choose another destination", to);
  else if (to && access (folder, W_OK | X_OK) != 0)
    inf_error_set_errno (error, INF_ERROR_INVALID, "cannot write to '%s'", folder);
  else if (!self->links)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_UNREACHABLE,
                         "this node is not connected to its grid");
  else
    return inf_traffic_check_month (inf_files_get_traffic (self->files), error);
  return FALSE;
}

static Work *
add_work (InfTransferQueue *transfers, const InfObjectId *object, const char *name)
{
  Work *work = g_rc_box_new0 (Work);

  work->transfers = transfers;
  work->cancellable = g_cancellable_new ();
  work->finder = inf_file_finder_new (transfers->links, object, on_find_result, work);
  work->sources = g_ptr_array_new_with_free_func (source_free);
  work->attempts = g_ptr_array_new ();
  work->has_own_name = *name != '\0';
  work->info.id = ++transfers->last_id;
  work->info.state = INF_TRANSFER_SEARCHING;
  work->info.object = *object;
  work->info.name = g_strdup (name);
  work->info.from = g_strdup ("");
  work->boot_unix_us = inf_clock_get_boot_unix_us ();
  work->info.started_unix_us = g_get_real_time ();
  g_ptr_array_add (transfers->works, work);
  return work;
}

/**
 * inf_transfer_queue_begin:
 * @name: the file name, or "" to use the name that the sending peer has for the file
 * @to: (nullable): an absolute path to which the file is also saved
 * @error: #INF_ERROR_INVALID, #INF_ERROR_EXISTS if @to exists, #INF_ERROR_UNREACHABLE while offline
 *
 * Returns: (transfer none) (nullable): the new transfer
 */
const InfTransfer *
inf_transfer_queue_begin (InfTransferQueue *transfers, const InfObjectId *object, const char *name,
                          const char *to, GError **error)
{
  if (!check_request (transfers, name, to, error))
    return NULL;
  Work *work = add_work (transfers, object, name);
  work->info.to = g_strdup (to);
  /* Keep the object in the store for this transfer, even if its other users release it. */
  inf_store_pin (transfers->store, object);
  work->has_pin = TRUE;
  emit_changed (work);
  g_idle_add_full (G_PRIORITY_DEFAULT, begin_later, work_hold (work), work_release);
  return &work->info;
}

/**
 * inf_transfer_queue_begin_for_client:
 * @object: the caller must pin it in the store for as long as it needs the file
 * @callback: called when the transfer ends, with a #GTask that returns a boolean
 *
 * Downloads a file on behalf of an HTTP client. The owner does not see the transfer, and the file
 * is not shared afterward. Knowing a hash must not give access to a job's files, so a source has to
 * send the file even if the store has it.
 *
 * Returns: the id of the transfer, or 0 on error
 */
guint
inf_transfer_queue_begin_for_client (InfTransferQueue *transfers, const InfObjectId *object,
                                     GAsyncReadyCallback callback, gpointer user_data,
                                     GError **error)
{
  if (!check_request (transfers, "", NULL, error))
    return 0;
  Work *work = add_work (transfers, object, "");
  work->is_for_client = TRUE;
  work->client_task = g_task_new (NULL, NULL, callback, user_data);
  inf_store_pin (transfers->store, object);
  work->has_pin = TRUE;
  g_idle_add_full (G_PRIORITY_DEFAULT, begin_later, work_hold (work), work_release);
  return work->info.id;
}

/* Returns the transfer with this id, or NULL if it is unknown or has ended. */
static Work *
find_work (InfTransferQueue *self, guint id)
{
  for (guint i = 0; i < self->works->len; i++)
    if (((Work *)self->works->pdata[i])->info.id == id && !has_ended (self->works->pdata[i]))
      return self->works->pdata[i];
  return NULL;
}

/**
 * inf_transfer_queue_suggest:
 * @id: a transfer that has just started
 * @peer: (transfer full)
 *
 * Suggests a peer that probably has the file. Other peers are queried only if the suggested ones
 * fail.
 */
void
inf_transfer_queue_suggest (InfTransferQueue *transfers, guint id, InfTransferPeer *peer)
{
  Work *work = find_work (transfers, id);

  if (work && work->finder)
    inf_file_finder_query (work->finder, g_steal_pointer (&peer));
  inf_transfer_peer_free (peer);
}

/**
 * inf_transfer_queue_cancel:
 * @error: #INF_ERROR_NOT_FOUND if the transfer is unknown or has ended
 *
 * Cancels a transfer. If the file is already being saved, only the saving is cancelled,
 * asynchronously.
 */
gboolean
inf_transfer_queue_cancel (InfTransferQueue *transfers, guint id, GError **error)
{
  Work *work = find_work (transfers, id);

  if (!work)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "no active transfer has id %u", id);
  if (work->saving)
    inf_copy_cancel (work->saving);
  else
    end_transfer (work, INF_TRANSFER_CANCELLED, NULL);
  return TRUE;
}

/**
 * inf_transfer_queue_list:
 *
 * Returns: (transfer container) (element-type InfTransfer): active and recently ended transfers,
 *   newest first; valid until the next change
 */
GPtrArray *
inf_transfer_queue_list (InfTransferQueue *transfers)
{
  GPtrArray *list = g_ptr_array_new ();

  for (guint i = transfers->works->len; i > 0; i--)
    if (!((Work *)transfers->works->pdata[i - 1])->is_for_client)
      g_ptr_array_add (list, transfers->works->pdata[i - 1]);
  return list;
}

static void
on_find_request (InfRpcCall *call, gpointer id, gpointer user_data)
{
  InfTransferQueue *self = user_data;
  /* Report only the owner's files. The inputs and outputs of jobs are in the store too, but are
   * private. */
  const InfOwnerFile *file = inf_owner_files_lookup (self->owner_files, id);
  InfFileFound found = { 0 };
  InfStoreObject object;

  if (file && inf_store_stat (self->store, id, &object))
    found
        = (InfFileFound){ .is_present = TRUE, .size_bytes = object.size_bytes, .name = file->name };
  inf_rpc_return (call, &found);
}

static gboolean
on_offer_withdrawn (GCancellable *cancellable, gpointer user_data)
{
  Work *work = user_data;

  if (!work->saving)
    end_transfer (work, INF_TRANSFER_FAILED, "the sender withdrew the offer");
  return G_SOURCE_REMOVE;
}

static InfTransferPeer *
admit_sender (InfTransferQueue *self, const InfPeerId *peer_id, GError **error)
{
  g_autoptr (GPtrArray) peers = self->links ? self->peers (self->peers_data) : g_ptr_array_new ();
  guint n_offers = 0;

  for (guint i = 0; i < self->works->len; i++)
    {
      const Work *work = self->works->pdata[i];
      n_offers += work->offer && inf_peer_id_equal (inf_rpc_get_peer_id (work->offer), peer_id);
    }
  for (guint i = 0; i < peers->len && n_offers < MAX_OFFERS_PER_PEER; i++)
    if (inf_peer_id_equal (&((InfTransferPeer *)peers->pdata[i])->id, peer_id))
      return g_ptr_array_steal_index (peers, i);
  g_set_error_literal (error, INF_ERROR, INF_ERROR_REFUSED,
                       "the receiver is not accepting more files from you; try again later");
  return NULL;
}

static void
on_offered (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfTransferQueue *self = user_data;
  g_autoptr (GError) error = NULL;
  const InfFileOffer *offer = request;
  InfTransferPeer *sender = admit_sender (self, inf_rpc_get_peer_id (call), &error);

  if (!sender)
    {
      inf_rpc_return_error (call, error);
      return;
    }
  Work *work = add_work (self, &offer->object.id, offer->name);
  work->info.state = INF_TRANSFER_OFFERED;
  work->info.size_bytes = offer->object.size_bytes;
  set_source (work, &(Source){ sender, (char *)offer->name });
  work->queries_all = TRUE; /* makes query_all() a no-op: use only the sender */
  work->sender = sender;
  work->offer = call;
  work->offer_watch = g_cancellable_source_new (inf_rpc_get_cancellable (call));
  g_source_set_callback (work->offer_watch, G_SOURCE_FUNC (on_offer_withdrawn), work, NULL);
  g_source_attach (work->offer_watch, NULL);
  emit_changed (work);
}

/**
 * inf_transfer_queue_accept:
 * @id: an offered transfer
 * @to: the absolute path of the destination file or folder
 * @error: #INF_ERROR_NOT_FOUND, or as for inf_transfer_queue_begin()
 */
gboolean
inf_transfer_queue_accept (InfTransferQueue *transfers, guint id, const char *to, GError **error)
{
  Work *work = find_work (transfers, id);

  if (!work || work->info.state != INF_TRANSFER_OFFERED)
    return inf_error_set (error, INF_ERROR_NOT_FOUND,
                          "no offer has that id" INF_HINT
                          "'infinity files transfers' lists the offers");
  g_autofree char *path = g_file_test (to, G_FILE_TEST_IS_DIR)
                              ? g_build_filename (to, work->info.name, NULL)
                              : g_strdup (to);
  if (!check_request (transfers, "", path, error))
    return FALSE;
  work->info.to = g_steal_pointer (&path);
  inf_store_pin (transfers->store, &work->info.object);
  work->has_pin = TRUE;
  add_source (work, g_steal_pointer (&work->sender),
              &(InfFileFound){ .size_bytes = work->info.size_bytes });
  return TRUE;
}

/**
 * inf_transfer_queue_open:
 * @links: (transfer none): used until inf_transfer_queue_close()
 * @files: (transfer none)
 * @peers: lists the peers to query
 *
 * Brings a closed queue online, so that it can download files and reply to peers.
 */
void
inf_transfer_queue_open (InfTransferQueue *transfers, InfLinks *links, InfFiles *files,
                         InfTransferQueuePeers peers, gpointer user_data)
{
  transfers->links = links;
  transfers->files = files;
  transfers->client_files = inf_files_ref_for_peer (files, &(InfPeerId){ 0 });
  transfers->peers = peers;
  transfers->peers_data = user_data;
  inf_rpc_add_handler (links, &inf_files_offer_method, on_offered, transfers, NULL);
  inf_rpc_add_handler (links, &inf_files_find_method, on_find_request, transfers, NULL);
}

/**
 * inf_transfer_queue_close:
 * @reason: a message for the user
 *
 * Takes the queue offline and ends all active transfers.
 */
void
inf_transfer_queue_close (InfTransferQueue *transfers, const char *reason)
{
  g_autoptr (GPtrArray) works = g_ptr_array_new_with_free_func (work_release);

  for (guint i = 0; i < transfers->works->len; i++)
    g_ptr_array_add (works, work_hold (transfers->works->pdata[i]));
  for (guint i = 0; i < works->len; i++)
    {
      Work *work = works->pdata[i];
      if (work->saving)
        inf_copy_cancel (work->saving);
      else if (!has_ended (work))
        end_transfer (work, INF_TRANSFER_FAILED, reason);
    }
  transfers->links = NULL;
  transfers->files = NULL;
  g_clear_object (&transfers->client_files);
}
