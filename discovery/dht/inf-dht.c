#include "discovery/dht/inf-dht.h"

#include "common/inf-clock.h"
#include "discovery/dht/inf-dht-core.h"
#include "discovery/dht/inf-dht-greeter.h"
#include "discovery/membership/inf-firewall-watch.h"

/* Connects an InfDhtCore to the links, gossip, the disk and the main loop. */

/* A node that has just started waits this long for its first peer, before it responds alone. */
#define DISCOVERY_TIMEOUT_MS inf_clock_scale_timeout (3000)
#define REOPEN_TIMEOUT_US (10 * G_TIME_SPAN_SECOND)
#define REOPEN_INTERVAL_US (20 * G_TIME_SPAN_MILLISECOND)

/* It is reference counted, because calls and threads can outlive inf_dht_stop(). */
struct _InfDht
{
  InfLinks *links;
  InfGossip *gossip;
  InfMembership *membership;
  const InfDhtNamespace *namespaces;
  GCancellable *cancellable; /* cancelled by inf_dht_stop() */
  char *db_path;
  GThread *opener; /* returns the database; NULL once that is open, and after inf_dht_stop() */
  InfDb *db;
  InfDhtCore *core;       /* NULL while the database is being opened, and after inf_dht_stop() */
  InfDhtGreeter *greeter; /* likewise */
  InfFirewallWatch *firewall; /* NULL until the first hello in a datagram */

  gboolean is_ready;
  guint discovery_timer;
  GQueue early_tasks;    /* of GTask, which wait until the DHT is ready */
  GQueue early_calls;    /* of Incoming, which wait for the database */
  GQueue handover_tasks; /* of GTask */
};

typedef enum
{
  REQUEST_GET,
  REQUEST_WRITE,
  REQUEST_WATCH,
  REQUEST_LIST,
  REQUEST_WAIT,
} RequestKind;

/* The data of a task. */
typedef struct
{
  InfDht *dht;
  RequestKind kind;
  InfDhtWrite write; /* owns its key, which is a listing's prefix, and its value */
  char *after;
  GSource *cancellation;
} Request;

typedef struct
{
  InfDht *dht;
  const InfRpcMethod *method;
  InfRpcCall *call;
  gpointer reply;
} Incoming;

typedef struct
{
  InfDht *dht;
  InfDhtReplyFunc func;
  gpointer data;
} Outgoing;

static void
dht_clear (gpointer data)
{
  InfDht *self = data;

  inf_membership_unref (self->membership);
  g_object_unref (self->cancellable);
  g_free (self->db_path);
}

static void
dht_unref (gpointer self)
{
  g_rc_box_release_full (self, dht_clear);
}

static void
on_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Outgoing *outgoing = user_data;
  gpointer reply = NULL;

  inf_rpc_call_finish (result, &reply, NULL);
  if (outgoing->dht->core)
    outgoing->func (reply, outgoing->data);
  inf_record_unref (reply);
  dht_unref (outgoing->dht);
}

static void
call_peer (const InfPeerId *peer, const InfRpcMethod *method, gconstpointer request,
           InfDhtReplyFunc func, gpointer data, gpointer user_data)
{
  InfDht *self = user_data;
  const Outgoing outgoing = { g_rc_box_acquire (self), func, data };

  inf_rpc_call_async (self->links, peer, method, request, NULL, on_reply,
                      g_memdup2 (&outgoing, sizeof outgoing));
}

static void
on_firewall_checked (gboolean is_firewalled, gpointer user_data)
{
  InfDht *self = user_data;

  self->core->context.is_firewalled = is_firewalled;
  if (is_firewalled)
    inf_dht_peers_request_sync (self->core->context.peers, NULL);
}

static void
greet_peer (const InfPeerId *peer, const InfDhtHello *hello, InfDhtReplyFunc func, gpointer data,
            gpointer user_data)
{
  InfDht *self = user_data;

  if (!self->firewall)
    self->firewall = inf_firewall_watch_new (self->gossip, self->links, on_firewall_checked, self);
  inf_dht_greeter_send (self->greeter, peer, hello, func, data);
}

static InfDhtHashes *
serve_greeting (const InfPeerId *caller, const InfDhtHello *hello, gpointer user_data)
{
  InfDht *self = user_data;
  gboolean is_durable;

  return inf_dht_core_serve (self->core, caller, &inf_dht_hello_method, hello, &is_durable, NULL);
}

static guint
add_timeout (gint64 delay_us, GSourceOnceFunc func, gpointer data, gpointer user_data)
{
  return g_timeout_add_once ((delay_us + 999) / 1000, func, data);
}

static void
remove_timeout (guint id, gpointer user_data)
{
  g_source_remove (id);
}

static gint64
get_monotonic_time (gpointer user_data)
{
  return g_get_monotonic_time ();
}

static gint64
get_real_time (gpointer user_data)
{
  return g_get_real_time ();
}

static void
incoming_free (gpointer data)
{
  Incoming *incoming = data;

  inf_record_unref (incoming->reply);
  dht_unref (incoming->dht);
  g_free (incoming);
}

static void
send_reply (gboolean is_saved, gpointer user_data)
{
  Incoming *incoming = user_data;

  if (is_saved)
    inf_rpc_return (incoming->call, incoming->reply);
  else
    inf_rpc_return_new_error (incoming->call, INF_ERROR_FAILED, "cannot save state to disk");
  incoming_free (incoming);
}

/* @incoming: (transfer full) */
static void
serve (Incoming *incoming)
{
  InfDht *self = incoming->dht;
  g_autoptr (GError) error = NULL;
  gboolean is_durable = FALSE;

  if (self->core)
    incoming->reply
        = inf_dht_core_serve (self->core, inf_rpc_get_peer_id (incoming->call), incoming->method,
                              inf_rpc_get_request (incoming->call), &is_durable, &error);
  else
    inf_error_set (&error, INF_ERROR_REFUSED, "the node is disconnecting from the grid");
  if (error)
    {
      inf_rpc_return_error (incoming->call, error);
      incoming_free (incoming);
    }
  else if (is_durable)
    inf_db_when_saved (send_reply, incoming);
  else
    send_reply (TRUE, incoming);
}

static void
on_call (InfRpcCall *call, gpointer request, gpointer user_data)
{
  Incoming *incoming = g_memdup2 (user_data, sizeof *incoming);
  InfDht *self = g_rc_box_acquire (incoming->dht);

  incoming->call = call;
  if (self->core || g_cancellable_is_cancelled (self->cancellable))
    serve (incoming);
  else
    g_queue_push_tail (&self->early_calls, incoming);
}

static void
request_free (gpointer data)
{
  Request *request = data;

  if (request->cancellation)
    g_source_destroy (request->cancellation);
  g_clear_pointer (&request->cancellation, g_source_unref);
  g_free ((char *)request->write.key);
  g_bytes_unref (request->write.value);
  g_free (request->after);
  dht_unref (request->dht);
  g_free (request);
}

typedef struct
{
  GTask *task;
  gpointer result;
  GDestroyNotify free_result;
  GError *error;
} Completion;

static gboolean
deliver_completion (gpointer data)
{
  g_autofree Completion *completion = data;
  g_autoptr (GTask) task = completion->task;

  if (completion->error)
    g_task_return_error (task, completion->error);
  else
    g_task_return_pointer (task, completion->result, completion->free_result);
  return G_SOURCE_REMOVE;
}

/* Takes @task and @result. The callback must not run inside the core, which it might free. */
static void
complete_later (GTask *task, gpointer result, GDestroyNotify free_result, const GError *error)
{
  const Completion completion = { task, result, free_result, error ? g_error_copy (error) : NULL };

  g_idle_add_full (G_PRIORITY_DEFAULT, deliver_completion,
                   g_memdup2 (&completion, sizeof completion), NULL);
}

static void
entry_free (gpointer entry)
{
  inf_dht_entry_clear (entry);
  g_free (entry);
}

static void
on_entry (const InfDhtEntry *entry, const GError *error, gpointer task)
{
  if (entry && entry->value)
    g_bytes_ref (entry->value);
  complete_later (task, g_memdup2 (entry, sizeof *entry), entry_free, error);
}

static void
on_page (InfDhtPage *page, const GError *error, gpointer task)
{
  complete_later (task, page ? inf_dht_page_ref (page) : NULL, (GDestroyNotify)inf_dht_page_unref,
                  error);
}

static gboolean
on_watch_cancelled (GCancellable *cancellable, gpointer task)
{
  const Request *request = g_task_get_task_data (task);

  if (request->dht->core)
    inf_dht_coordinator_cancel_watch (request->dht->core->coordinator, task);
  return G_SOURCE_REMOVE;
}

/* @task: (transfer full) */
static void
start_task (InfDht *self, GTask *task)
{
  Request *request = g_task_get_task_data (task);
  const InfDhtWrite *write = &request->write;

  if (!self->is_ready)
    g_queue_push_tail (&self->early_tasks, task);
  else if (request->kind == REQUEST_GET)
    inf_dht_coordinator_get (self->core->coordinator, write->key, on_entry, task);
  else if (request->kind == REQUEST_WRITE)
    inf_dht_coordinator_write (self->core->coordinator, write, on_entry, task);
  else if (request->kind == REQUEST_LIST)
    inf_dht_lister_list (self->core->lister, write->key, request->after, on_page, task);
  else if (request->kind == REQUEST_WAIT)
    complete_later (task, NULL, NULL, NULL);
  else
    {
      request->cancellation = g_cancellable_source_new (g_task_get_cancellable (task));
      g_source_set_callback (request->cancellation, G_SOURCE_FUNC (on_watch_cancelled), task, NULL);
      g_source_attach (request->cancellation, NULL);
      inf_dht_coordinator_watch (self->core->coordinator, write->key, write->if_version, on_entry,
                                 task);
    }
}

static void
submit (InfDht *self, const Request *template, GCancellable *cancellable,
        GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (NULL, cancellable, callback, user_data);
  Request *request = g_memdup2 (template, sizeof *request);

  request->dht = g_rc_box_acquire (self);
  request->write.key = g_strdup (request->write.key);
  request->after = g_strdup (request->after);
  if (request->write.value)
    g_bytes_ref (request->write.value);
  g_task_set_check_cancellable (task, FALSE);
  g_task_set_task_data (task, request, request_free);
  start_task (self, task);
}

/**
 * inf_dht_get_async:
 *
 * Reads @key. A key without a value is no error, unless its replicas are offline
 * (#INF_ERROR_UNREACHABLE).
 */
void
inf_dht_get_async (InfDht *dht, const char *key, GAsyncReadyCallback callback, gpointer user_data)
{
  submit (dht, &(Request){ .kind = REQUEST_GET, .write.key = key }, NULL, callback, user_data);
}

/**
 * inf_dht_write_async:
 * @callback: (nullable): called when two replicas have the write on disk, or one if no other can be
 *   reached
 *
 * Puts or deletes a key. It fails with #INF_ERROR_EXISTS if the condition does not hold, with
 * #INF_ERROR_NOT_FOUND if there is nothing to delete, with #INF_ERROR_DENIED if the key belongs to
 * another node, and with #INF_ERROR_TOO_LARGE if the value or the quota is exceeded.
 */
void
inf_dht_write_async (InfDht *dht, const InfDhtWrite *write, GAsyncReadyCallback callback,
                     gpointer user_data)
{
  submit (dht, &(Request){ .kind = REQUEST_WRITE, .write = *write }, NULL, callback, user_data);
}

/* Like inf_dht_get_async(), but completes only when the key's version differs from @version. */
void
inf_dht_watch_async (InfDht *dht, const char *key, guint64 version, GCancellable *cancellable,
                     GAsyncReadyCallback callback, gpointer user_data)
{
  submit (dht, &(Request){ .kind = REQUEST_WATCH, .write = { key, .if_version = version } },
          cancellable, callback, user_data);
}

/* @ret_entry: (out): clear it with inf_dht_entry_clear() */
gboolean
inf_dht_finish (GAsyncResult *result, InfDhtEntry *ret_entry, GError **error)
{
  g_autofree InfDhtEntry *entry = g_task_propagate_pointer (G_TASK (result), error);

  if (entry)
    *ret_entry = *entry;
  return entry != NULL;
}

/* Lists one page of the keys that start with @prefix and sort after @after. Both may be empty. */
void
inf_dht_list_async (InfDht *dht, const char *prefix, const char *after,
                    GAsyncReadyCallback callback, gpointer user_data)
{
  submit (dht, &(Request){ .kind = REQUEST_LIST, .write.key = prefix, .after = (char *)after },
          NULL, callback, user_data);
}

InfDhtPage *
inf_dht_list_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}

/* Calls @callback once the database is open and the peers are known, or the DHT has stopped. */
void
inf_dht_wait_ready_async (InfDht *dht, GAsyncReadyCallback callback, gpointer user_data)
{
  submit (dht, &(Request){ .kind = REQUEST_WAIT }, NULL, callback, user_data);
}

static void
on_handed_over (guint n_unsaved_keys, gpointer user_data)
{
  InfDht *self = user_data;

  while (!g_queue_is_empty (&self->handover_tasks))
    complete_later (g_queue_pop_head (&self->handover_tasks), GUINT_TO_POINTER (n_unsaved_keys),
                    NULL, NULL);
}

static void
start_handover (InfDht *self)
{
  gboolean is_leaving_grid
      = GPOINTER_TO_INT (g_task_get_task_data (g_queue_peek_tail (&self->handover_tasks)));

  inf_dht_sync_hand_over (self->core->sync,
                          is_leaving_grid ? INF_DHT_LEAVING_GRID : INF_DHT_STOPPING, on_handed_over,
                          self);
}

/**
 * inf_dht_hand_over_async:
 * @is_leaving_grid: whether this node will not return
 * @callback: called within a minute; at once if the node has no keys or no peers
 *
 * Copies this node's keys to the nodes that replace it. The node stores no further keys for others,
 * so call inf_dht_stop() afterwards.
 */
void
inf_dht_hand_over_async (InfDht *dht, gboolean is_leaving_grid, GAsyncReadyCallback callback,
                         gpointer user_data)
{
  GTask *task = g_task_new (NULL, NULL, callback, user_data);

  g_task_set_task_data (task, GINT_TO_POINTER (is_leaving_grid), NULL);
  g_queue_push_tail (&dht->handover_tasks, task);
  if (dht->core)
    start_handover (dht);
}

/* Returns: the number of keys that no other online node is known to have */
guint
inf_dht_hand_over_finish (GAsyncResult *result)
{
  return GPOINTER_TO_UINT (g_task_propagate_pointer (G_TASK (result), NULL));
}

static void
become_ready (InfDht *self)
{
  g_clear_handle_id (&self->discovery_timer, g_source_remove);
  self->is_ready = TRUE;
  while (!g_queue_is_empty (&self->early_tasks))
    start_task (self, g_queue_pop_head (&self->early_tasks));
}

static void
on_discovery_timeout (gpointer user_data)
{
  InfDht *self = user_data;

  self->discovery_timer = 0;
  become_ready (self);
}

static void
update_peer (InfDht *self, const InfPeerInfo *info)
{
  if (info->is_self)
    return;
  if (info->state != INF_PEER_ALIVE && info->state != INF_PEER_SUSPECT)
    {
      inf_dht_peers_set_offline (self->core->context.peers, &info->id,
                                 info->state != INF_PEER_LEFT);
      return;
    }
  inf_dht_peers_set_online (self->core->context.peers, &info->id, info->session, info->certificate);
}

/* Gossip reports the peers one by one, so this waits for the rest of them. */
static void
wait_for_peers (InfDht *self)
{
  const GPtrArray *peers = inf_dht_peers_list (self->core->context.peers);
  gboolean has_peers = FALSE;

  for (guint i = 0; i < peers->len && !has_peers; i++)
    {
      const InfDhtPeer *peer = peers->pdata[i];
      has_peers = !peer->is_self && peer->state == INF_DHT_PEER_ONLINE;
    }
  if (self->is_ready || (self->discovery_timer && !has_peers))
    return;
  g_clear_handle_id (&self->discovery_timer, g_source_remove);
  if (inf_dht_peers_is_stale (self->core->context.peers))
    self->discovery_timer
        = g_timeout_add_once (has_peers ? 0 : DISCOVERY_TIMEOUT_MS, on_discovery_timeout, self);
  else
    become_ready (self);
}

static void
on_peer_changed (InfGossip *gossip, const InfPeerId *id, InfDht *self)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (gossip, id);

  if (info)
    update_peer (self, info);
  else
    inf_dht_peers_set_offline (self->core->context.peers, id, TRUE);
  wait_for_peers (self);
}

static void
on_membership_changed (InfGossip *gossip, InfDht *self)
{
  inf_dht_peers_forget_removed (self->core->context.peers);
}

static void
start_core (InfDht *self)
{
  static const char *const signals[] = { "peer-joined", "peer-changed", "peer-dead", "peer-left" };
  const InfDhtPort port = { call_peer,          greet_peer,    add_timeout, remove_timeout,
                            get_monotonic_time, get_real_time, self };
  g_autoptr (GPtrArray) infos = inf_gossip_list (self->gossip);

  self->core = inf_dht_core_new (self->membership, self->namespaces, self->db, &port);
  self->greeter = inf_dht_greeter_new (self->gossip, serve_greeting, self);
  for (guint i = 0; i < G_N_ELEMENTS (signals); i++)
    g_signal_connect (self->gossip, signals[i], G_CALLBACK (on_peer_changed), self);
  g_signal_connect (self->gossip, "membership-changed", G_CALLBACK (on_membership_changed), self);
  for (guint i = 0; i < infos->len; i++)
    update_peer (self, infos->pdata[i]);
  while (!g_queue_is_empty (&self->early_calls))
    serve (g_queue_pop_head (&self->early_calls));
  wait_for_peers (self);
  if (!g_queue_is_empty (&self->handover_tasks))
    start_handover (self);
}

static gboolean
on_database_opened (gpointer user_data)
{
  InfDht *self = user_data;

  if (!self->opener)
    return G_SOURCE_REMOVE;
  /* The thread has nothing left to do but return. */
  self->db = g_thread_join (g_steal_pointer (&self->opener));
  start_core (self);
  return G_SOURCE_REMOVE;
}

/* Runs in a thread, and passes its reference to the main loop. */
static gpointer
open_database (gpointer user_data)
{
  InfDht *self = user_data;
  gint64 deadline_us = g_get_monotonic_time () + REOPEN_TIMEOUT_US;
  g_autoptr (GError) error = NULL;
  InfDb *db = inf_db_open (self->db_path, &inf_dht_store_schema, &error);

  /* Opening checks the whole file, so after a quick reconnect the previous DHT may still lock it.
   */
  while (g_error_matches (error, INF_ERROR, INF_ERROR_DENIED)
         && g_get_monotonic_time () < deadline_us
         && !g_cancellable_is_cancelled (self->cancellable))
    {
      g_clear_error (&error);
      g_usleep (REOPEN_INTERVAL_US);
      db = inf_db_open (self->db_path, &inf_dht_store_schema, &error);
    }
  if (!db && !g_cancellable_is_cancelled (self->cancellable))
    g_warning ("this node cannot store DHT keys: %s", error->message);
  g_idle_add_full (G_PRIORITY_DEFAULT, on_database_opened, self, dht_unref);
  return db;
}

/**
 * inf_dht_new:
 * @links: must stay alive until inf_dht_stop()
 * @gossip: likewise
 * @namespaces: (nullable): must be static
 *
 * Opens the database in the background. Operations wait for it, and briefly for the first peer.
 *
 * Returns: (transfer full): the DHT
 */
InfDht *
inf_dht_new (InfLinks *links, InfGossip *gossip, InfMembership *membership,
             const InfDhtNamespace *namespaces, const char *state_dir)
{
  InfDht *self = g_rc_box_new0 (InfDht);
  g_autofree char *grid_id = inf_grid_id_to_text (&inf_membership_get_grid (membership)->id);

  self->links = links;
  self->gossip = gossip;
  self->membership = inf_membership_ref (membership);
  self->namespaces = namespaces;
  self->cancellable = g_cancellable_new ();
  for (const InfRpcMethod *const *method = inf_dht_methods; *method; method++)
    {
      const Incoming template = { g_rc_box_acquire (self), *method };

      inf_rpc_add_handler (links, *method, on_call, g_memdup2 (&template, sizeof template),
                           incoming_free);
    }
  self->db_path = g_strdup_printf ("%s/dht-%.16s.db", state_dir, grid_id);
  self->opener = g_thread_new ("dht-open", open_database, g_rc_box_acquire (self));
  return self;
}

/**
 * inf_dht_stop:
 * @dht: (transfer full)
 *
 * Fails the running operations with #INF_ERROR_UNREACHABLE, and closes the database in the
 * background; see inf_db_wait_closed().
 */
void
inf_dht_stop (InfDht *dht)
{
  g_autoptr (GError) error = g_error_new_literal (INF_ERROR, INF_ERROR_UNREACHABLE,
                                                  "this node is disconnecting from the grid");

  g_cancellable_cancel (dht->cancellable);
  g_signal_handlers_disconnect_by_data (dht->gossip, dht);
  g_clear_handle_id (&dht->discovery_timer, g_source_remove);
  g_clear_pointer (&dht->core, inf_dht_core_free);
  g_clear_pointer (&dht->greeter, inf_dht_greeter_stop);
  g_clear_pointer (&dht->firewall, inf_firewall_watch_free);
  g_clear_pointer (&dht->opener, inf_db_close_when_opened);
  g_clear_pointer (&dht->db, inf_db_close_in_background);
  while (!g_queue_is_empty (&dht->early_tasks))
    complete_later (g_queue_pop_head (&dht->early_tasks), NULL, NULL, error);
  while (!g_queue_is_empty (&dht->early_calls))
    serve (g_queue_pop_head (&dht->early_calls));
  on_handed_over (0, dht);
  dht_unref (dht);
}

/**
 * inf_dht_list_replicas:
 * @key: a valid key
 *
 * Returns: (transfer full) (element-type InfPeerId): the nodes that store @key now, in the order in
 *   which they are asked; none while the database is being opened
 */
GArray *
inf_dht_list_replicas (InfDht *dht, const char *key)
{
  GArray *ids = g_array_new (FALSE, FALSE, sizeof (InfPeerId));
  InfDhtPeer *replicas[INF_DHT_N_REPLICAS];
  guint n_replicas = dht->core ? inf_dht_peers_find_replicas (dht->core->context.peers,
                                                              inf_dht_key_get_shard (key), replicas)
                               : 0;

  for (guint i = 0; i < n_replicas; i++)
    g_array_append_val (ids, replicas[i]->id);
  return ids;
}

/* @ret_stats: (out): all zero while the database is being opened */
void
inf_dht_get_stats (InfDht *dht, InfDhtStats *ret_stats)
{
  *ret_stats = (InfDhtStats){ 0 };
  if (dht->core)
    inf_dht_core_get_stats (dht->core, ret_stats);
}

/* Returns: the number of keys on this node that start with @prefix; 0 until the database is open */
guint
inf_dht_count_local_keys (InfDht *dht, const char *prefix)
{
  return dht->db ? inf_dht_store_count_keys (dht->db, prefix) : 0;
}
