#include "discovery/files/inf-transfer-queue.h"

#include "common/inf-clock.h"
#include "common/inf-error.h"
#include "discovery/files/inf-file-finder.h"

#include <errno.h>
#include <unistd.h>

/*          nobody has it, or all that did failed
 *  LOOKING ────────────────────────────────────► FAILED
 *   │  ▲ ▲                                         ▲
 *   │  │ └── those failed, others may have it      │ it can't be saved
 *   ▼  │                                           │
 *  FETCHING ───────────────────────────────────────┴─► DONE
 *
 * and from the upper two, by its owner, to CANCELLED. Those that are said to have the file are
 * asked first, and all the others when none of those gives it, or not fast enough.
 * Whoever says yes is a source for the fetch, which sees to it that the best of them is used.
 * A peer that lies about the length is in nobody's way: each length is a fetch of its own, and the
 * hash decides.
 *
 * A file that a peer sends is OFFERED until the owner accepts it, and is then fetched from that
 * peer alone. */

#define MAX_ENDED 50
#define MAX_LENGTHS 4
#define MAX_OFFERS_OF_ONE 8

/* A peer that says that it has the file, and what it calls it. */
typedef struct
{
  InfTransferPeer *peer;
  InfFileFound found;
} Source;

/* A transfer with what is needed to get on with it. */
typedef struct
{
  InfTransfer told;    /* first: what others see */
  gint64 boot_unix_us; /* see inf_clock_take_step_us() */
  InfTransferQueue *transfers;
  GCancellable *cancellable;
  InfFileFinder *finder;    /* NULL once the file is here, or the transfer has ended */
  GPtrArray *sources;       /* of Source */
  GPtrArray *attempts;      /* of Attempt, one for each length that was told */
  gboolean asks_all;        /* and not only those that are said to have it */
  gint64 fetching_since_us; /* when somebody was found who has it */
  InfCopy *saving;          /* NULL unless it is here and being kept */
  gboolean has_own_name;    /* its owner gave it */
  InfLinkCall *offer;       /* of who sends it, answered at the end; NULL where nobody does */
  InfTransferPeer *sender;  /* NULL once the offer is accepted */
  GSource *offer_watch;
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
  InfLinks *links; /* NULL while there is no network */
  InfFiles *files;
  InfTransferQueuePeers peers;
  gpointer peers_data;
  GPtrArray *works; /* of Work, the newest last */
  guint last_id;
};

G_DEFINE_FINAL_TYPE (InfTransferQueue, inf_transfer_queue, G_TYPE_OBJECT)

enum
{
  SIGNAL_CHANGED,
  SIGNAL_ARRIVED,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

static void look_on (Work *work);
static void ask_all (Work *work);

static void
source_free (gpointer data)
{
  Source *source = data;

  inf_transfer_peer_free (source->peer);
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
  g_free (work->told.name);
  g_free (work->told.from);
  g_free (work->told.message);
  g_free (work->told.to);
}

static void
work_unref (gpointer work)
{
  g_rc_box_release_full (work, work_clear);
}

/* For who comes back to it later: a fetch may still end for a transfer that nobody lists
 * any more. */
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
  inf_store_unref (self->store);
  G_OBJECT_CLASS (inf_transfer_queue_parent_class)->finalize (object);
}

static void
inf_transfer_queue_class_init (InfTransferQueueClass *klass)
{
  GType type = G_TYPE_FROM_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_transfer_queue_finalize;
  signals[SIGNAL_CHANGED] = g_signal_new ("changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                                          G_TYPE_NONE, 1, G_TYPE_POINTER);
  signals[SIGNAL_ARRIVED] = g_signal_new ("arrived", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                                          G_TYPE_NONE, 1, G_TYPE_POINTER);
}

static void
inf_transfer_queue_init (InfTransferQueue *self)
{
  self->works = g_ptr_array_new_with_free_func (work_unref);
}

/**
 * inf_transfer_queue_new:
 * @store: where files come to
 * @owner_files: (transfer none): outlives the transfers
 *
 * Returns: (transfer full): transfers, of which none can begin before inf_transfer_queue_open()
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
  g_signal_emit (work->transfers, signals[SIGNAL_CHANGED], 0, &work->told);
}

static gboolean
has_ended (const Work *work)
{
  return work->told.state >= INF_TRANSFER_DONE;
}

static void
forget_old (InfTransferQueue *self)
{
  guint n_ended = 0;

  for (guint i = self->works->len; i > 0; i--)
    if (has_ended (self->works->pdata[i - 1]) && ++n_ended > MAX_ENDED)
      g_ptr_array_remove_index (self->works, i - 1);
}

static void
answer_offer (Work *work, InfTransferState state)
{
  InfLinkCall *call = g_steal_pointer (&work->offer);
  g_autoptr (GError) error
      = g_error_new_literal (INF_ERROR, INF_ERROR_REFUSED,
                             state == INF_TRANSFER_CANCELLED && work->sender
                                 ? "the file was declined"
                                 : "the transfer was stopped there, or failed");

  g_source_destroy (work->offer_watch);
  g_source_unref (work->offer_watch);
  if (state == INF_TRANSFER_DONE)
    inf_link_call_return (call, NULL);
  else
    inf_link_call_return_error (call, error);
}

static void
end_transfer (Work *work, InfTransferState state, const char *message)
{
  g_autoptr (InfTransferQueue) self = g_object_ref (work->transfers);

  if (work->offer)
    answer_offer (work, state);
  work->told.state = state;
  g_free (work->told.message);
  work->told.message = g_strdup (message);
  work->told.began_unix_us += inf_clock_take_step_us (&work->boot_unix_us);
  work->told.ended_unix_us = g_get_real_time ();
  g_clear_pointer (&work->finder, inf_file_finder_free);
  g_cancellable_cancel (work->cancellable);
  if (!work->sender)
    inf_store_unpin (self->store, &work->told.object);
  emit_changed (work);
  forget_old (self);
}

static void
in_thread (Work *work, GTaskThreadFunc func, GAsyncReadyCallback callback)
{
  /* the task holds on to this until the callback has run, and that to the work */
  g_autoptr (GTask) task = g_task_new (work->transfers, NULL, callback, work_hold (work));

  g_task_set_task_data (task, work, NULL);
  g_task_run_in_thread (task, func);
}

static void
save_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  Work *work = task_data;
  GError *error = NULL;

  if (inf_store_save (work->transfers->store, &work->told.object, work->told.to, work->saving,
                      &error))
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
keep_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  Work *work = task_data;
  GError *error = NULL;
  guint64 size_bytes;
  /* hashes what has lain on the disk since an earlier run */
  int fd = inf_store_open_object (work->transfers->store, &work->told.object, &size_bytes, &error);

  if (fd >= 0)
    close (fd);
  if (fd >= 0 && inf_store_make_lasting (work->transfers->store, &work->told.object, &error))
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_error (task, error);
}

static void
on_kept (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Work *work = user_data;
  InfTransferQueue *self = work->transfers;
  g_autoptr (GError) error = NULL;

  if (g_task_propagate_boolean (G_TASK (result), &error)
      && inf_owner_files_put (self->owner_files, &work->told.object, work->told.name,
                              g_get_real_time (), &error))
    g_signal_emit (self, signals[SIGNAL_ARRIVED], 0, &work->told.object);
  if (error || !work->told.to)
    finish_transfer (work, error);
  else
    in_thread (work, save_in_thread, on_saved);
  work_release (work);
}

/* The file is in the store, and from here on only the copy of it can be cancelled. */
static void
arrive (Work *work)
{
  InfStoreObject object;

  g_clear_pointer (&work->finder, inf_file_finder_free);
  /* other lengths were lies */
  g_cancellable_cancel (work->cancellable);
  if (inf_store_look (work->transfers->store, &work->told.object, &object))
    work->told.size_bytes = work->told.got_bytes = object.size_bytes;
  emit_changed (work);
  work->saving = inf_copy_new ();
  if (work->offer)
    in_thread (work, save_in_thread, on_saved);
  else
    in_thread (work, keep_in_thread, on_kept);
}

static void
set_source (Work *work, const Source *source)
{
  g_free (work->told.from);
  work->told.from = g_strdup (source->peer->name);
  if (work->has_own_name)
    return;
  g_free (work->told.name);
  work->told.name = g_strdup (source->found.name);
}

/* Of several lengths, what is told is of the one that has most. */
static void
on_progress (const InfMovement *movement, gpointer user_data)
{
  Attempt *attempt = user_data;
  Work *work = attempt->work;
  g_autoptr (GError) error = NULL;

  attempt->got_bytes = movement->got_bytes;
  for (guint i = 0; i < work->attempts->len; i++)
    if (((Attempt *)work->attempts->pdata[i])->got_bytes > attempt->got_bytes)
      return;
  if (has_ended (work) || work->saving)
    return;
  if (movement->got_bytes < attempt->size_bytes
      && !inf_traffic_check_month (inf_files_get_traffic (work->transfers->files), &error))
    {
      end_transfer (work, INF_TRANSFER_FAILED, error->message);
      return;
    }
  work->told.n_sources = movement->n_sources;
  work->told.size_bytes = attempt->size_bytes;
  work->told.got_bytes = movement->got_bytes;
  work->told.rate = movement->rate;
  if (movement->rate < INF_FETCH_TRICKLE_BYTES
      && g_get_monotonic_time () - work->fetching_since_us > INF_FETCH_TRIAL_US)
    ask_all (work);
  for (guint i = 0; i < work->sources->len; i++)
    {
      const Source *source = work->sources->pdata[i];
      if (inf_peer_id_equal (inf_endpoint_get_peer_id (source->peer->endpoint), &movement->source))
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
  gboolean is_here = inf_files_fetch_finish (INF_FILES (source), result, &error);

  g_ptr_array_remove (work->attempts, attempt);
  g_free (attempt);
  /* it may have been complete already when its owner gave it up */
  if (has_ended (work) && is_here)
    inf_store_remove_unneeded (work->transfers->store, &work->told.object, NULL);
  else if (!has_ended (work) && !work->saving && is_here)
    arrive (work);
  else if (!has_ended (work) && !work->saving)
    {
      /* the first reason is the telling one: who sent wrong bytes has dropped the file by now */
      if (!work->told.message)
        work->told.message = g_strdup_printf ("%s: %s", work->told.from, error->message);
      look_on (work);
    }
  work_release (work);
}

/* @peer: (transfer full): says that it has the file */
static void
add_source (Work *work, InfTransferPeer *peer, const InfFileFound *found)
{
  InfFiles *files = work->transfers->files;
  const InfObject object = { work->told.object, found->size_bytes };
  Source *source = g_new0 (Source, 1);

  source->peer = peer;
  source->found = *found;
  g_ptr_array_add (work->sources, source);
  for (guint i = 0; i < work->attempts->len; i++)
    {
      const Attempt *attempt = work->attempts->pdata[i];
      if (attempt->size_bytes != found->size_bytes)
        continue;
      inf_files_add_source (files, attempt->fetch, peer->endpoint);
      return;
    }
  if (work->attempts->len >= MAX_LENGTHS)
    return;
  if (work->attempts->len == 0)
    {
      work->told.state = INF_TRANSFER_FETCHING;
      work->fetching_since_us = g_get_monotonic_time ();
      work->told.size_bytes = found->size_bytes;
      work->told.got_bytes = 0;
      set_source (work, source);
    }
  Attempt *attempt = g_new0 (Attempt, 1);
  attempt->work = work_hold (work);
  attempt->size_bytes = found->size_bytes;
  g_ptr_array_add (work->attempts, attempt);
  emit_changed (work);
  attempt->fetch = inf_files_fetch_async (files, peer->endpoint, &object, 1, work->cancellable,
                                          on_progress, attempt, on_fetched, attempt);
  inf_files_make_resumable (files, attempt->fetch);
}

static void
on_answered (InfTransferPeer *holder, const InfFileFound *found, gpointer user_data)
{
  Work *work = work_hold (user_data);

  if (holder)
    add_source (work, holder, found);
  if (work->finder)
    look_on (work);
  work_release (work);
}

/* Those that were asked already are asked once more, which costs less than to remember them. */
static void
ask_all (Work *work)
{
  if (work->asks_all)
    return;
  work->asks_all = TRUE;
  g_autoptr (GPtrArray) peers = work->transfers->peers (work->transfers->peers_data);
  while (peers->len > 0)
    inf_file_finder_ask (work->finder, g_ptr_array_steal_index_fast (peers, 0));
}

/* Gives up when nobody is left. */
static void
look_on (Work *work)
{
  if (work->attempts->len > 0)
    return;
  if (!inf_file_finder_is_asking (work->finder))
    ask_all (work);
  if (!inf_file_finder_is_asking (work->finder))
    {
      g_autofree char *problem = g_steal_pointer (&work->told.message);
      end_transfer (work, INF_TRANSFER_FAILED,
                    problem ? problem : "none of the peers that are here now has this file");
    }
  else if (work->told.state != INF_TRANSFER_LOOKING)
    {
      work->told.state = INF_TRANSFER_LOOKING;
      emit_changed (work);
    }
}

static gboolean
begin_later (gpointer user_data)
{
  Work *work = user_data;

  if (!work->finder)
    return G_SOURCE_REMOVE;
  if (inf_store_has (work->transfers->store, &work->told.object))
    arrive (work);
  else
    look_on (work);
  return G_SOURCE_REMOVE;
}

static gboolean
check_request (InfTransferQueue *self, const char *name, const char *to, GError **error)
{
  g_autofree char *folder = to ? g_path_get_dirname (to) : NULL;

  if (*name && !inf_file_name_is_safe (name))
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "no file can be called “%s”", name);
  else if (to && !g_path_is_absolute (to))
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "“%s” is no absolute path", to);
  else if (to && g_file_test (to, G_FILE_TEST_EXISTS))
    g_set_error (error, INF_ERROR, INF_ERROR_EXISTS, "%s exists already; choose another place", to);
  else if (to && access (folder, W_OK | X_OK) != 0)
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "can't write in %s: %s", folder,
                 g_strerror (errno));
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
  work->finder = inf_file_finder_new (transfers->links, object, on_answered, work);
  work->sources = g_ptr_array_new_with_free_func (source_free);
  work->attempts = g_ptr_array_new ();
  work->has_own_name = *name != '\0';
  work->told.id = ++transfers->last_id;
  work->told.object = *object;
  work->told.name = g_strdup (name);
  work->told.from = g_strdup ("");
  work->boot_unix_us = inf_clock_get_boot_unix_us ();
  work->told.began_unix_us = g_get_real_time ();
  g_ptr_array_add (transfers->works, work);
  return work;
}

/**
 * inf_transfer_queue_begin:
 * @object: what to fetch
 * @name: what to call it; "" for what the peer that has it does
 * @to: (nullable): an absolute path to save it to as well
 * @error: #INF_ERROR_INVALID, #INF_ERROR_EXISTS when @to does, #INF_ERROR_UNREACHABLE while there
 *   is no network
 *
 * Returns: (transfer none) (nullable): the transfer, which has begun
 */
const InfTransfer *
inf_transfer_queue_begin (InfTransferQueue *transfers, const InfObjectId *object, const char *name,
                          const char *to, GError **error)
{
  Work *work;

  if (!check_request (transfers, name, to, error))
    return NULL;
  work = add_work (transfers, object, name);
  work->told.state = INF_TRANSFER_LOOKING;
  work->told.to = g_strdup (to);
  /* whoever else lets go of it meanwhile does not take it along */
  inf_store_pin (transfers->store, object);
  emit_changed (work);
  g_idle_add_full (G_PRIORITY_DEFAULT, begin_later, work_hold (work), work_release);
  return &work->told;
}

/**
 * inf_transfer_queue_suggest:
 * @id: one that has just begun
 * @peer: (transfer full): who is said to have the file; all the others are asked only when none of
 *   those gives it
 */
void
inf_transfer_queue_suggest (InfTransferQueue *transfers, guint id, InfTransferPeer *peer)
{
  for (guint i = 0; i < transfers->works->len; i++)
    {
      Work *work = transfers->works->pdata[i];
      if (work->told.id == id && work->finder)
        inf_file_finder_ask (work->finder, g_steal_pointer (&peer));
    }
  inf_transfer_peer_free (peer);
}

/**
 * inf_transfer_queue_cancel:
 * @id: one of them
 * @error: #INF_ERROR_NOT_FOUND when it has ended, or never was
 *
 * Of one that has arrived and is being saved only the saving ends, a moment later.
 */
gboolean
inf_transfer_queue_cancel (InfTransferQueue *transfers, guint id, GError **error)
{
  for (guint i = 0; i < transfers->works->len; i++)
    {
      Work *work = transfers->works->pdata[i];
      if (work->told.id != id || has_ended (work))
        continue;
      if (work->saving)
        {
          inf_copy_cancel (work->saving);
          return TRUE;
        }
      g_clear_pointer (&work->told.message, g_free);
      end_transfer (work, INF_TRANSFER_CANCELLED, NULL);
      return TRUE;
    }
  g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "no transfer %u is under way", id);
  return FALSE;
}

/**
 * inf_transfer_queue_list:
 *
 * Returns: (transfer container) (element-type InfTransfer): those under way and the last that have
 *   ended, the newest first; valid until the next change
 */
GPtrArray *
inf_transfer_queue_list (InfTransferQueue *transfers)
{
  GPtrArray *list = g_ptr_array_new ();

  for (guint i = transfers->works->len; i > 0; i--)
    g_ptr_array_add (list, transfers->works->pdata[i - 1]);
  return list;
}

static void
on_asked (InfLinkCall *call, gpointer user_data)
{
  InfTransferQueue *self = user_data;
  InfFileFound found = { 0 };
  InfStoreObject object;
  g_autoptr (GError) error = NULL;
  InfObjectId id;

  if (!inf_file_find_decode (&id, inf_link_call_get_request (call), &error))
    {
      inf_link_call_return_error (call, error);
      return;
    }
  /* What only jobs brought is not shared. */
  const InfKeptFile *file = inf_owner_files_look (self->owner_files, &id);
  if (file && inf_store_look (self->store, &id, &object))
    {
      found.is_here = TRUE;
      found.size_bytes = object.size_bytes;
      g_strlcpy (found.name, file->name, sizeof found.name);
    }
  g_autoptr (GBytes) reply = inf_file_found_encode (&found);
  inf_link_call_return (call, reply);
}

static gboolean
on_offer_withdrawn (GCancellable *cancellable, gpointer user_data)
{
  Work *work = user_data;

  if (!work->saving)
    end_transfer (work, INF_TRANSFER_FAILED, "its sender has given up");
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
      n_offers
          += work->offer && inf_peer_id_equal (inf_link_call_get_peer_id (work->offer), peer_id);
    }
  for (guint i = 0; i < peers->len && n_offers < MAX_OFFERS_OF_ONE; i++)
    if (inf_peer_id_equal (
            inf_endpoint_get_peer_id (((InfTransferPeer *)peers->pdata[i])->endpoint), peer_id))
      return g_ptr_array_steal_index (peers, i);
  g_set_error_literal (error, INF_ERROR, INF_ERROR_REFUSED,
                       "no more files of yours are taken now; try again later");
  return NULL;
}

static void
on_offered (InfLinkCall *call, gpointer user_data)
{
  InfTransferQueue *self = user_data;
  g_autoptr (GError) error = NULL;
  InfTransferPeer *sender;
  InfFileFound found;
  InfObjectId id;

  if (!inf_file_offer_decode (&id, &found, inf_link_call_get_request (call), &error)
      || !(sender = admit_sender (self, inf_link_call_get_peer_id (call), &error)))
    {
      inf_link_call_return_error (call, error);
      return;
    }
  Work *work = add_work (self, &id, found.name);
  work->told.state = INF_TRANSFER_OFFERED;
  work->told.size_bytes = found.size_bytes;
  set_source (work, &(Source){ sender, found });
  work->asks_all = TRUE; /* so nobody else is asked */
  work->sender = sender;
  work->offer = call;
  work->offer_watch = g_cancellable_source_new (inf_link_call_get_cancellable (call));
  g_source_set_callback (work->offer_watch, G_SOURCE_FUNC (on_offer_withdrawn), work, NULL);
  g_source_attach (work->offer_watch, NULL);
  emit_changed (work);
}

/**
 * inf_transfer_queue_accept:
 * @id: one that is offered
 * @to: the absolute path that it is saved to, or a folder for it
 * @error: #INF_ERROR_NOT_FOUND, and as of inf_transfer_queue_begin()
 */
gboolean
inf_transfer_queue_accept (InfTransferQueue *transfers, guint id, const char *to, GError **error)
{
  for (guint i = 0; i < transfers->works->len; i++)
    {
      Work *work = transfers->works->pdata[i];
      if (work->told.id != id || work->told.state != INF_TRANSFER_OFFERED)
        continue;
      g_autofree char *path = g_file_test (to, G_FILE_TEST_IS_DIR)
                                  ? g_build_filename (to, work->told.name, NULL)
                                  : g_strdup (to);
      if (!check_request (transfers, "", path, error))
        return FALSE;
      work->told.to = g_steal_pointer (&path);
      inf_store_pin (transfers->store, &work->told.object);
      add_source (work, g_steal_pointer (&work->sender),
                  &(InfFileFound){ .size_bytes = work->told.size_bytes });
      return TRUE;
    }
  g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND,
               "no offer has that id; “infinity files transfers” lists them");
  return FALSE;
}

/**
 * inf_transfer_queue_open:
 * @transfers: transfers, closed
 * @links: (transfer none): how peers are reached, until inf_transfer_queue_close()
 * @files: (transfer none): what fetches from one of them
 * @peers: tells who can be asked
 * @user_data: for @peers
 *
 * There is a network: files can be fetched, and others are answered.
 */
void
inf_transfer_queue_open (InfTransferQueue *transfers, InfLinks *links, InfFiles *files,
                         InfTransferQueuePeers peers, gpointer user_data)
{
  transfers->links = links;
  transfers->files = files;
  transfers->peers = peers;
  transfers->peers_data = user_data;
  inf_links_add_method (links, INF_METHOD_FILES_OFFER, INF_LINK_METHOD_MEMBERS, on_offered,
                        transfers, NULL);
  inf_links_add_method (links, INF_METHOD_FILES_FIND, INF_LINK_METHOD_MEMBERS, on_asked, transfers,
                        NULL);
}

/**
 * inf_transfer_queue_close:
 * @why: for people
 *
 * There is no network any more: what is under way ends.
 */
void
inf_transfer_queue_close (InfTransferQueue *transfers, const char *why)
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
        end_transfer (work, INF_TRANSFER_FAILED, why);
    }
  transfers->links = NULL;
  transfers->files = NULL;
}
