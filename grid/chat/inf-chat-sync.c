#include "grid/chat/inf-chat-sync.h"

#include "common/inf-backoff.h"

#include <sodium.h>
#include <string.h>

/* A pull follows the replication protocol of CouchDB:
 *
 *   chat.changes ──▶ drop the known ──▶ chat.entries ──▶ verify and store ──▶ advance the cursor
 *     ▲    │ none                                                                    │
 *     │    ▼                                                                         │
 *     │   done                                                                       │
 *     └──────────────────────────────────────────────────────────────────────────────┘
 *
 * The cursor is a sequence number of the peer, and also confirms that this node has everything up
 * to there. It is valid for one epoch, which ends when the peer restarts, because a power failure
 * can make it reuse sequence numbers.
 *
 * Nodes pull when they meet, and when the room's server sends chat.changed. */

/* The pause between batches, which limits the work that a peer can cause. */
#define BATCH_DELAY_MS 100
/* One notification covers the entries of this period. */
#define NOTIFY_DELAY_MS 500
#define MAX_RETRIES 10
static const InfBackoff retry_backoff
    = { .first_us = G_TIME_SPAN_SECOND, .factor = 2, .max_us = G_TIME_SPAN_MINUTE };

/* The request and the reply of all three methods. */
typedef struct
{
  guint8 room[INF_CHAT_ROOM_ID_SIZE_BYTES];
  guint64 epoch;
  guint64 after;
  gboolean has_gap; /* the caller rejected an entry before @after */
  GPtrArray *changes;
} Batch;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Batch, inf_record_unref)

static const InfField batch_fields[] = {
  { "room", INF_FIXED_BYTES (Batch, room) },
  { "epoch", INF_UINT64 (Batch, epoch) },
  { "after", INF_UINT64 (Batch, after) },
  { "gap", INF_BOOLEAN (Batch, has_gap) },
  { "changes", INF_LIST (Batch, changes, inf_chat_change_type), .max = INF_CHAT_BATCH_ENTRIES },
};
static const InfRecordType batch_type = { "chat history batch", INF_FIELDS (Batch, batch_fields),
                                          .max_size_bytes = 2 * INF_CHAT_BATCH_BYTES };

const InfRpcMethod inf_chat_changes_method
    = { "chat.changes", &batch_type, &batch_type, 15000, INF_RPC_DURABLE };
const InfRpcMethod inf_chat_entries_method
    = { "chat.entries", &batch_type, &batch_type, .timeout_ms = 60000 };
static const InfRpcMethod changed_method = { "chat.changed", &batch_type, .timeout_ms = 15000 };

struct _InfChatSync
{
  GObject parent;

  InfJobContext *context;
  InfGrid *grid;
  InfChatStore *store; /* NULL after inf_chat_sync_stop() */
  guint64 epoch;
  GPtrArray *replicas; /* of Replica */
};

/* Another node that stores a room. A pull or notification in progress holds a reference to @sync.
 */
typedef struct
{
  InfChatSync *sync;
  InfChatDescriptor *room;
  InfPeerId peer;
  Batch cursor;

  gboolean is_pulling;
  gboolean is_stale; /* the peer has changed since the current batch was listed */
  guint pull_timer;
  guint n_pull_retries;
  Batch *batch;      /* the changes being processed */
  guint64 batch_end; /* the sequence number of the batch's last change */
  GPtrArray *merged; /* of InfChatEntry */
  guint n_rejected;
  gboolean has_confirmed; /* the batch lists a message that was not yet delivered */

  guint notify_timer;
  guint n_notify_retries;
} Replica;

G_DEFINE_FINAL_TYPE (InfChatSync, inf_chat_sync, G_TYPE_OBJECT)

enum
{
  SIGNAL_MERGED,
  SIGNAL_DELIVERED,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

static gboolean pull (gpointer user_data);

static void
replica_free (gpointer data)
{
  Replica *replica = data;

  inf_record_unref (replica->room);
  g_ptr_array_unref (replica->merged);
  g_free (replica);
}

static void
inf_chat_sync_finalize (GObject *object)
{
  InfChatSync *self = INF_CHAT_SYNC (object);

  g_ptr_array_unref (self->replicas);
  inf_record_unref (self->grid);
  inf_job_context_unref (self->context);
  G_OBJECT_CLASS (inf_chat_sync_parent_class)->finalize (object);
}

static void
inf_chat_sync_class_init (InfChatSyncClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_chat_sync_finalize;
  signals[SIGNAL_MERGED]
      = g_signal_new ("merged", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                      G_TYPE_NONE, 2, G_TYPE_POINTER, G_TYPE_POINTER);
  signals[SIGNAL_DELIVERED]
      = g_signal_new ("delivered", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL,
                      NULL, G_TYPE_NONE, 2, G_TYPE_POINTER, G_TYPE_POINTER);
}

static void
inf_chat_sync_init (InfChatSync *self)
{
  randombytes_buf (&self->epoch, sizeof self->epoch);
  self->replicas = g_ptr_array_new_with_free_func (replica_free);
}

static const InfPeerId *
own_id (InfChatSync *self)
{
  return inf_keypair_get_peer_id (self->context->keypair);
}

static Replica *
ensure_replica (InfChatSync *self, InfChatDescriptor *room, const InfPeerId *peer)
{
  for (guint i = 0; i < self->replicas->len; i++)
    {
      Replica *replica = self->replicas->pdata[i];

      if (inf_peer_id_equal (&replica->peer, peer)
          && g_bytes_equal (replica->room->bytes, room->bytes))
        return replica;
    }
  Replica *replica = g_new0 (Replica, 1);
  replica->sync = self;
  replica->room = inf_record_ref (room);
  replica->peer = *peer;
  replica->merged = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_chat_entry_unref);
  memcpy (replica->cursor.room, room->id, sizeof room->id);
  g_ptr_array_add (self->replicas, replica);
  return replica;
}

/* Returns FALSE after inf_chat_sync_stop(), and after the room's descriptor was replaced. */
static gboolean
is_active (const Replica *replica)
{
  return replica->sync->store && inf_chat_store_is_current (replica->sync->store, replica->room);
}

/* Returns FALSE, without calling @callback, if the peer is offline or the replica is inactive. */
static gboolean
call_replica (Replica *replica, const InfRpcMethod *method, const Batch *request,
              GAsyncReadyCallback callback)
{
  InfJobContext *context = replica->sync->context;
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (context->gossip, &replica->peer);

  if (!is_active (replica) || !info
      || (info->state != INF_PEER_ALIVE && info->state != INF_PEER_SUSPECT))
    return FALSE;
  inf_rpc_call_async (context->links, &info->id, method, request, NULL, callback, replica);
  return TRUE;
}

/* Pulling from a peer. */

static void
end_batch (Replica *replica, gboolean ok)
{
  g_autoptr (InfChatSync) self = replica->sync;

  g_clear_pointer (&replica->batch, inf_record_unref);
  g_ptr_array_set_size (replica->merged, 0);
  replica->is_pulling = FALSE;
  if (!is_active (replica))
    return;
  if (ok)
    replica->n_pull_retries = 0;
  if (replica->is_stale)
    replica->pull_timer = g_timeout_add (BATCH_DELAY_MS, pull, replica);
  else if (!ok && replica->n_pull_retries < MAX_RETRIES)
    replica->pull_timer
        = inf_backoff_add_timeout (&retry_backoff, &replica->n_pull_retries, pull, replica);
}

static void
advance_cursor (Replica *replica)
{
  replica->cursor.after = replica->batch_end;
  replica->is_stale = TRUE;
  end_batch (replica, TRUE);
}

static gboolean
merge_batch (InfDb *db, gpointer data, GError **error)
{
  Replica *replica = data;

  return inf_chat_history_merge (db, replica->room, replica->sync->grid, &replica->peer,
                                 replica->batch->changes, replica->merged, &replica->n_rejected,
                                 error);
}

static void
on_merged (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Replica *replica = user_data;

  if (!inf_chat_store_run_finish (result, NULL) || !replica->sync->store)
    {
      end_batch (replica, FALSE);
      return;
    }
  replica->cursor.has_gap |= replica->n_rejected > 0;
  for (guint i = 0; i < replica->merged->len; i++)
    inf_chat_store_track_moderation (replica->sync->store, replica->merged->pdata[i]);
  if (replica->merged->len > 0 && is_active (replica))
    g_signal_emit (replica->sync, signals[SIGNAL_MERGED], 0, replica->room, replica->merged);
  advance_cursor (replica);
}

static void
on_entries (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Replica *replica = user_data;

  g_clear_pointer (&replica->batch, inf_record_unref);
  if (inf_rpc_call_finish (result, &replica->batch, NULL) && is_active (replica))
    inf_chat_store_run_async (replica->sync->store, merge_batch, on_merged, replica);
  else
    end_batch (replica, FALSE);
}

static gboolean
drop_known (InfDb *db, gpointer data, GError **error)
{
  Replica *replica = data;

  return inf_chat_history_drop_known (db, replica->room, replica->batch->changes,
                                      &replica->has_confirmed, error);
}

static void
on_known_dropped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Replica *replica = user_data;
  Batch request = replica->cursor;

  request.changes = replica->batch->changes;
  gboolean ok = inf_chat_store_run_finish (result, NULL) && is_active (replica);
  if (ok && replica->has_confirmed)
    inf_chat_sync_report_delivered (replica->sync, replica->room);
  if (ok && request.changes->len == 0)
    advance_cursor (replica);
  else if (!ok || !call_replica (replica, &inf_chat_entries_method, &request, on_entries))
    end_batch (replica, FALSE);
}

static void
on_changes (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Replica *replica = user_data;

  if (!inf_rpc_call_finish (result, &replica->batch, NULL) || !replica->sync->store)
    {
      end_batch (replica, FALSE);
      return;
    }
  GPtrArray *changes = replica->batch->changes;
  if (replica->batch->epoch != replica->cursor.epoch)
    {
      replica->cursor.epoch = replica->batch->epoch;
      replica->cursor.after = 0;
      replica->cursor.has_gap = FALSE;
    }
  if (changes->len == 0)
    {
      end_batch (replica, TRUE);
      return;
    }
  replica->batch_end = ((InfChatChange *)changes->pdata[changes->len - 1])->sequence;
  inf_chat_store_run_async (replica->sync->store, drop_known, on_known_dropped, replica);
}

static gboolean
pull (gpointer user_data)
{
  Replica *replica = user_data;

  replica->pull_timer = 0;
  replica->is_stale = FALSE;
  replica->is_pulling = TRUE;
  g_object_ref (replica->sync);
  if (!call_replica (replica, &inf_chat_changes_method, &replica->cursor, on_changes))
    end_batch (replica, FALSE);
  return G_SOURCE_REMOVE;
}

/* Records that @peer stores @room too, and copies the entries that this node lacks. */
void
inf_chat_sync_pull (InfChatSync *self, InfChatDescriptor *room, const InfPeerId *peer)
{
  if (inf_peer_id_equal (peer, own_id (self)))
    return;
  Replica *replica = ensure_replica (self, room, peer);
  if (replica->n_pull_retries > 0)
    g_clear_handle_id (&replica->pull_timer, g_source_remove);
  replica->n_pull_retries = 0;
  replica->is_stale = TRUE;
  if (!replica->is_pulling && !replica->pull_timer)
    replica->pull_timer = g_timeout_add (BATCH_DELAY_MS, pull, replica);
}

/* Notifying the other replicas. */

static gboolean notify (gpointer user_data);

static void
on_notified (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Replica *replica = user_data;
  g_autoptr (InfChatSync) self = replica->sync;

  if (inf_rpc_call_finish (result, NULL, NULL))
    replica->n_notify_retries = 0;
  else if (self->store && !replica->notify_timer && replica->n_notify_retries < MAX_RETRIES)
    replica->notify_timer
        = inf_backoff_add_timeout (&retry_backoff, &replica->n_notify_retries, notify, replica);
}

static gboolean
notify (gpointer user_data)
{
  Replica *replica = user_data;

  replica->notify_timer = 0;
  if (call_replica (replica, &changed_method, &replica->cursor, on_notified))
    g_object_ref (replica->sync);
  return G_SOURCE_REMOVE;
}

/* Asks the other replicas of a room to pull from this node. */
void
inf_chat_sync_notify (InfChatSync *self, const guint8 *room_id)
{
  for (guint i = 0; i < self->replicas->len; i++)
    {
      Replica *replica = self->replicas->pdata[i];

      if (!replica->notify_timer
          && memcmp (replica->room->id, room_id, INF_CHAT_ROOM_ID_SIZE_BYTES) == 0)
        replica->notify_timer = g_timeout_add (NOTIFY_DELAY_MS, notify, replica);
    }
}

/* Asks only @peer to pull from this node. */
void
inf_chat_sync_notify_peer (InfChatSync *self, InfChatDescriptor *room, const InfPeerId *peer)
{
  Replica *replica = ensure_replica (self, room, peer);

  if (!replica->notify_timer)
    replica->notify_timer = g_timeout_add (NOTIFY_DELAY_MS, notify, replica);
}

/* Stores an @entry that this node has accepted as the room's server, and offers it to the others.
 */
void
inf_chat_sync_publish (InfChatSync *self, InfChatEntry *entry)
{
  inf_chat_store_add (self->store, entry,
                      !inf_peer_id_equal (&entry->message->author_id, own_id (self)));
  inf_chat_sync_notify (self, entry->message->room);
}

/* Serving the pulls of other nodes. */

typedef struct
{
  InfChatSync *sync;
  InfChatDescriptor *room;
  InfRpcCall *call; /* NULL for inf_chat_sync_report_delivered() */
  InfPeerId peer;
  Batch *batch;      /* the request, which becomes the reply */
  GArray *delivered; /* of guint64 */
} Request;

static Request *
request_new (InfChatSync *self, InfChatDescriptor *room)
{
  Request *request = g_new0 (Request, 1);

  request->sync = g_object_ref (self);
  request->room = inf_record_ref (room);
  request->delivered = g_array_new (FALSE, FALSE, sizeof (guint64));
  return request;
}

static void
on_request_done (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Request *request = user_data;
  g_autoptr (InfChatSync) self = request->sync;
  g_autoptr (InfChatDescriptor) room = request->room;
  g_autoptr (Batch) reply = request->batch;
  g_autoptr (GArray) delivered = request->delivered;
  gboolean ok = inf_chat_store_run_finish (result, NULL);

  if (request->call && ok)
    inf_rpc_return (request->call, reply);
  else if (request->call)
    inf_rpc_return_new_error (request->call, INF_ERROR_FAILED, "cannot read the chat history");
  if (self->store && delivered->len > 0)
    g_signal_emit (self, signals[SIGNAL_DELIVERED], 0, room, delivered);
}

static gboolean
list_changes (InfDb *db, gpointer data, GError **error)
{
  Request *request = data;
  Batch *batch = request->batch;
  /* A removed member's cursor skips the messages, so it must not outlast the removal. */
  gboolean is_removed = inf_chat_history_is_removed (db, request->room, &request->peer);
  guint64 epoch = request->sync->epoch + (guint64)is_removed;

  if (batch->epoch != epoch)
    batch->after = 0;
  batch->epoch = epoch;
  g_ptr_array_set_size (batch->changes, 0);
  if (batch->after > 0 && !batch->has_gap && !is_removed
      && !inf_chat_history_confirm (db, request->room, own_id (request->sync), batch->after,
                                    request->delivered, error))
    return FALSE;
  return inf_chat_history_list_changes (db, request->room, &request->peer, batch->after,
                                        batch->changes, error);
}

static gboolean
read_frames (InfDb *db, gpointer data, GError **error)
{
  Request *request = data;

  return inf_chat_history_read_frames (db, request->room, &request->peer, request->batch->changes,
                                       error);
}

/* Returns the room that @batch names, or NULL after failing @call. */
static InfChatDescriptor *
require_room (InfChatSync *self, InfRpcCall *call, const Batch *batch)
{
  const InfChatKnownRoom *room
      = self->store ? inf_chat_store_get_room (self->store, batch->room) : NULL;

  if (!room)
    inf_rpc_return_new_error (call, INF_ERROR_NOT_FOUND, "this node has no history of the room");
  return room ? room->descriptor : NULL;
}

static void
serve (InfChatSync *self, InfRpcCall *call, Batch *batch, InfChatStoreFunc func)
{
  InfChatDescriptor *room = require_room (self, call, batch);

  if (!room)
    return;
  Request *request = request_new (self, room);
  request->call = call;
  request->peer = *inf_rpc_get_peer_id (call);
  request->batch = inf_record_copy (&batch_type, batch);
  if (!inf_peer_id_equal (&request->peer, own_id (self)))
    ensure_replica (self, room, &request->peer);
  inf_chat_store_run_async (self->store, func, on_request_done, request);
}

static void
handle_changes (InfRpcCall *call, gpointer batch, gpointer self)
{
  serve (self, call, batch, list_changes);
}

static void
handle_entries (InfRpcCall *call, gpointer batch, gpointer self)
{
  serve (self, call, batch, read_frames);
}

static void
handle_changed (InfRpcCall *call, gpointer batch, gpointer self)
{
  InfChatDescriptor *room = require_room (self, call, batch);

  if (!room)
    return;
  inf_chat_sync_pull (self, room, inf_rpc_get_peer_id (call));
  inf_rpc_return (call, NULL);
}

static gboolean
list_delivered (InfDb *db, gpointer data, GError **error)
{
  Request *request = data;

  return inf_chat_history_confirm (db, request->room, own_id (request->sync), 0, request->delivered,
                                   error);
}

/* Emits "delivered" for the messages that other nodes have confirmed so far. */
void
inf_chat_sync_report_delivered (InfChatSync *self, InfChatDescriptor *room)
{
  inf_chat_store_run_async (self->store, list_delivered, on_request_done, request_new (self, room));
}

/**
 * inf_chat_sync_new:
 * @store: (transfer none): must stay open until inf_chat_sync_stop()
 */
InfChatSync *
inf_chat_sync_new (InfJobContext *context, InfGrid *grid, InfChatStore *store)
{
  InfChatSync *self = g_object_new (INF_TYPE_CHAT_SYNC, NULL);

  self->context = inf_job_context_ref (context);
  self->grid = inf_record_ref (grid);
  self->store = store;
  inf_rpc_add_handler (context->links, &inf_chat_changes_method, handle_changes, self, NULL);
  inf_rpc_add_handler (context->links, &inf_chat_entries_method, handle_entries, self, NULL);
  inf_rpc_add_handler (context->links, &changed_method, handle_changed, self, NULL);
  return self;
}

/* The node's links must already be stopped. No signals are emitted afterwards. */
void
inf_chat_sync_stop (InfChatSync *self)
{
  self->store = NULL;
  for (guint i = 0; i < self->replicas->len; i++)
    {
      Replica *replica = self->replicas->pdata[i];

      g_clear_handle_id (&replica->pull_timer, g_source_remove);
      g_clear_handle_id (&replica->notify_timer, g_source_remove);
    }
}
