#include "discovery/table/inf-dht-private.h"

#include "common/inf-damaged-file.h"
#include "common/inf-error.h"
#include "discovery/table/inf-dht-codec.h"

#include <glib/gstdio.h>
#include <string.h>

/* The core's driver: its store, the votes that it asks for and gives, and its timer. */

#define VOTE_TIMEOUT_MS 3000
#define WRITE_AGAIN_S 1
#define REOPEN_TIMEOUT_US (10 * G_USEC_PER_SEC)
#define REOPEN_INTERVAL_US (20 * 1000)

static const char tables[]
    = "CREATE TABLE rows (name TEXT PRIMARY KEY, row BLOB NOT NULL) STRICT, WITHOUT ROWID;";
static const InfDbSchema schema
    = { .label = "table", .application_id = 0x496e6654 /* "InfT" */, .sql = tables };

typedef struct
{
  guint64 after;
  InfLinkCall *call; /* NULL: this node's vote for itself */
  GBytes *reply;
  InfDhtTicket ticket;
  InfDhtReply vote;
} Held;

typedef struct
{
  InfDhtRequest request;
  InfDhtTicket ticket;
} LocalVote;

typedef struct
{
  InfDht *dht;
  InfPeerId owner;
  InfDhtTicket ticket;
} RemoteVote;

InfDht *
inf_dht_ref (InfDht *dht)
{
  g_ref_count_inc (&dht->ref_count);
  return dht;
}

void
inf_dht_unref (InfDht *dht)
{
  if (!g_ref_count_dec (&dht->ref_count))
    return;
  inf_dht_planner_free (dht->planner);
  inf_dht_proof_free (dht->proof);
  g_clear_pointer (&dht->reports, g_hash_table_unref);
  g_clear_pointer (&dht->exchanging, g_hash_table_unref);
  inf_dht_core_free (dht->core);
  inf_dht_replica_free (dht->replica);
  g_clear_error (&dht->error);
  g_object_unref (dht->cancellable);
  g_clear_pointer (&dht->early, g_ptr_array_unref);
  g_hash_table_unref (dht->peers);
  g_hash_table_unref (dht->backlog);
  g_clear_pointer (&dht->mergers, g_hash_table_unref);
  g_clear_pointer (&dht->watches, g_ptr_array_unref);
  inf_keypair_unref (dht->keypair);
  inf_record_unref (dht->grid);
  g_free (dht->path);
  g_free (dht);
}

const InfPeerId *
inf_dht_get_self (const InfDht *dht)
{
  return inf_keypair_get_peer_id (dht->keypair);
}

/* Gossip unpacks a whole record each time that it is asked, and every order asks several times.
 * Returns: (transfer none) (nullable): what it knows of @peer */
static const InfPeerInfo *
look_up_peer (InfDht *self, const InfPeerId *peer)
{
  InfPeerInfo *info = g_hash_table_lookup (self->peers, peer);

  if (!info && (info = inf_gossip_lookup (self->gossip, peer)))
    g_hash_table_insert (self->peers, &info->id, info);
  return info;
}

static void
forget_peer (InfGossip *gossip, const InfPeerId *peer, InfDht *self)
{
  g_hash_table_remove (self->peers, peer);
}

/* Returns: (transfer full): where a peer may be reached; without an address where gossip has none,
 *   which is enough where there is a link */
InfEndpoint *
inf_dht_find_endpoint (InfDht *dht, const InfPeerId *peer)
{
  static const char *const nowhere[] = { NULL };
  const InfPeerInfo *info = look_up_peer (dht, peer);

  return inf_endpoint_new (peer, info ? (const char *const *)info->addresses : nowhere);
}

gboolean
inf_dht_is_there (InfDht *dht, const InfPeerId *peer)
{
  if (inf_peer_id_equal (peer, inf_dht_get_self (dht)))
    return TRUE;
  const InfPeerInfo *info = look_up_peer (dht, peer);
  return info && (info->state == INF_PEER_ALIVE || info->state == INF_PEER_SUSPECT);
}

/* The store */

static void wait_for_disk (InfDht *self);

/* @row: no bytes: it goes */
static gboolean
write_row (InfDb *db, const char *name, GBytes *row, GError **error)
{
  if (g_bytes_get_size (row) == 0)
    return inf_db_execute (db, error, "DELETE FROM rows WHERE name = ?1", INF_DB_TEXT (name));
  return inf_db_execute (db, error, "INSERT OR REPLACE INTO rows VALUES (?1, ?2)",
                         INF_DB_TEXT (name), INF_DB_BYTES (row));
}

static gboolean
write_backlog (gpointer user_data)
{
  InfDht *self = user_data;
  GHashTableIter iter;
  gpointer name, row;
  gboolean ok = inf_db_begin (self->db, NULL);

  if (!ok)
    return G_SOURCE_CONTINUE;
  g_hash_table_iter_init (&iter, self->backlog);
  while (ok && g_hash_table_iter_next (&iter, &name, &row))
    ok = write_row (self->db, name, row, NULL);
  if (!inf_db_end (self->db, ok, NULL))
    return G_SOURCE_CONTINUE;
  g_message ("the DHT can write to disk again and has resumed on this node");
  g_hash_table_remove_all (self->backlog);
  self->backlog_timer = 0;
  wait_for_disk (self);
  return G_SOURCE_REMOVE;
}

/**
 * inf_dht_save:
 * @dht: a table whose store is read
 * @name: which row
 * @row: (nullable): what it is from now on; %NULL: gone
 *
 * Returns: the write's number
 */
guint64
inf_dht_save (InfDht *dht, const char *name, GBytes *row)
{
  g_autoptr (GBytes) bytes = row ? g_bytes_ref (row) : g_bytes_new (NULL, 0);
  g_autoptr (GError) error = NULL;

  if (dht->backlog_timer > 0 || !write_row (dht->db, name, bytes, &error))
    {
      g_hash_table_replace (dht->backlog, g_strdup (name), g_steal_pointer (&bytes));
      if (dht->backlog_timer == 0)
        {
          /* This node answers nobody meanwhile: it would say what it may not keep. */
          g_warning ("the DHT is paused on this node until it can write to disk: %s",
                     error->message);
          dht->backlog_timer = g_timeout_add_seconds (WRITE_AGAIN_S, write_backlog, dht);
        }
    }
  return ++dht->n_written;
}

/**
 * inf_dht_check_ready:
 * @error: why it answers nobody now: #INF_ERROR_REFUSED
 */
gboolean
inf_dht_check_ready (InfDht *dht, GError **error)
{
  if (!dht->error && dht->core && dht->backlog_timer == 0 && !inf_db_is_disk_full ())
    return TRUE;
  g_set_error_literal (error, INF_ERROR, INF_ERROR_REFUSED, "the DHT replica is not ready");
  return FALSE;
}

static guint64
save_row (const char *name, GBytes *row, gpointer user_data)
{
  return inf_dht_save (user_data, name, row);
}

static void
on_key_changed (const char *key, gpointer user_data)
{
  inf_dht_orders_on_changed (user_data, key);
}

/* Voting */

static void cast_own_votes (InfDht *self);

static void
held_free (Held *held)
{
  if (held->reply)
    g_bytes_unref (held->reply);
  inf_dht_reply_clear (&held->vote);
  g_free (held);
}

static void
local_vote_free (LocalVote *vote)
{
  inf_dht_request_clear (&vote->request);
  g_free (vote);
}

static void
release_answer (InfDht *self, Held *held)
{
  if (held->call)
    inf_link_call_return (held->call, held->reply);
  else
    inf_dht_core_take_reply (self->core, held->ticket, inf_dht_get_self (self), &held->vote,
                             g_get_monotonic_time ());
  held_free (held);
}

static void
on_saved (gboolean is_saved, gpointer user_data)
{
  InfDht *self = user_data;
  GQueue held = self->held;
  Held *one;

  /* Who was not told that it is saved waits in vain; so does a table that has ended. */
  if (is_saved && !self->error)
    {
      self->n_saved = self->n_asked;
      g_queue_init (&self->held);
      while ((one = g_queue_pop_head (&held)))
        if (one->after <= self->n_saved)
          release_answer (self, one);
        else
          g_queue_push_tail (&self->held, one);
      self->is_waiting = FALSE;
      if (!g_queue_is_empty (&self->held))
        wait_for_disk (self);
      cast_own_votes (self);
    }
  inf_dht_unref (self);
}

static void
wait_for_disk (InfDht *self)
{
  if (self->is_waiting || self->backlog_timer > 0)
    return;
  self->is_waiting = TRUE;
  self->n_asked = self->n_written;
  inf_db_when_saved (on_saved, inf_dht_ref (self));
}

static void
hold_until_saved (InfDht *self, Held *held)
{
  if (held->after <= self->n_saved)
    {
      release_answer (self, held);
      return;
    }
  g_queue_push_tail (&self->held, held);
  wait_for_disk (self);
}

/* What this node asks of itself takes no link. It is answered here, one after the other, rather
 * than within the core's question. To be called after whatever the core was told. */
static void
cast_own_votes (InfDht *self)
{
  LocalVote *local;

  if (self->is_voting)
    return;
  self->is_voting = TRUE;
  while ((local = g_queue_pop_head (&self->local_votes)))
    {
      Held *held = g_new0 (Held, 1);
      held->ticket = local->ticket;
      held->after = inf_dht_core_answer (self->core, inf_dht_get_self (self), &local->request,
                                         g_get_monotonic_time (), &held->vote);
      hold_until_saved (self, held);
      local_vote_free (local);
    }
  self->is_voting = FALSE;
}

/**
 * inf_dht_return_when_saved:
 * @call: (transfer full): a peer's call
 * @reply: its answer
 * @after: the write that must be on disk first
 */
void
inf_dht_return_when_saved (InfDht *dht, InfLinkCall *call, GBytes *reply, guint64 after)
{
  Held *held = g_new0 (Held, 1);

  held->call = call;
  held->reply = g_bytes_ref (reply);
  held->after = after;
  hold_until_saved (dht, held);
}

static void
on_vote_asked (InfLinkCall *call, gpointer user_data)
{
  InfDht *self = user_data;
  g_auto (InfDhtRequest) request = { 0 };
  g_auto (InfDhtReply) reply = { 0 };
  g_autoptr (GError) error = NULL;

  if (inf_dht_check_ready (self, &error)
      && inf_dht_request_decode (&request, inf_link_call_get_request (call), &error)
      && request.verb != INF_DHT_PEEK
      && request.epoch == inf_dht_replica_get_epoch (self->replica)->number
      && !inf_dht_epoch_has (inf_dht_replica_get_epoch (self->replica),
                             inf_link_call_get_peer_id (call)))
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_DENIED,
                         "the requesting node is not a DHT replica");
  if (error)
    {
      inf_link_call_return_error (call, error);
      return;
    }
  guint64 after = inf_dht_core_answer (self->core, inf_link_call_get_peer_id (call), &request,
                                       g_get_monotonic_time (), &reply);
  g_autoptr (GBytes) bytes = inf_dht_reply_encode (&reply);
  inf_dht_return_when_saved (self, call, bytes, after);
  cast_own_votes (self);
}

static void
on_voted (GObject *source, GAsyncResult *result, gpointer user_data)
{
  RemoteVote *remote = user_data;
  InfDht *self = remote->dht;
  g_autoptr (GBytes) bytes = inf_links_call_finish (INF_LINKS (source), result, NULL);
  g_auto (InfDhtReply) reply = { 0 };

  if (!g_cancellable_is_cancelled (self->cancellable))
    {
      gboolean has_reply = bytes && inf_dht_reply_decode (&reply, bytes, NULL);
      inf_dht_core_take_reply (self->core, remote->ticket, &remote->owner,
                               has_reply ? &reply : NULL, g_get_monotonic_time ());
      cast_own_votes (self);
    }
  inf_dht_unref (self);
  g_free (remote);
}

static void
ask_for_vote (const InfPeerId *owner, const InfDhtRequest *request, InfDhtTicket ticket,
              gpointer user_data)
{
  InfDht *self = user_data;

  if (inf_peer_id_equal (owner, inf_dht_get_self (self)))
    {
      LocalVote *local = g_new0 (LocalVote, 1);
      local->request = *request;
      local->request.key = g_strdup (request->key);
      local->request.state.item = request->state.item ? g_bytes_ref (request->state.item) : NULL;
      local->ticket = ticket;
      g_queue_push_tail (&self->local_votes, local);
      return;
    }
  g_autoptr (InfEndpoint) endpoint = inf_dht_find_endpoint (self, owner);
  g_autoptr (GBytes) bytes = inf_dht_request_encode (request);
  RemoteVote *remote = g_new0 (RemoteVote, 1);
  remote->dht = inf_dht_ref (self);
  remote->owner = *owner;
  remote->ticket = ticket;
  inf_links_call_async (self->links, endpoint, INF_DHT_METHOD_VOTE, bytes, VOTE_TIMEOUT_MS,
                        self->cancellable, on_voted, remote);
}

static gboolean
is_alive (const InfPeerId *peer, gpointer user_data)
{
  return inf_dht_is_there (user_data, peer);
}

static void
fetch_epoch (const InfPeerId *peer, gpointer user_data)
{
  inf_dht_news_exchange (user_data, peer);
}

/* The alarm clock */

static gboolean
on_alarm (gpointer user_data)
{
  InfDht *self = user_data;

  g_source_set_ready_time (self->alarm, -1);
  inf_dht_core_wake (self->core, g_get_monotonic_time ());
  cast_own_votes (self);
  return G_SOURCE_CONTINUE;
}

static gboolean
dispatch_alarm (GSource *source, GSourceFunc callback, gpointer user_data)
{
  return callback (user_data);
}

static void
wake_at (gint64 time_us, gpointer user_data)
{
  InfDht *self = user_data;
  gint64 ready_us = g_source_get_ready_time (self->alarm);

  if (ready_us < 0 || time_us < ready_us)
    g_source_set_ready_time (self->alarm, time_us);
}

static void
start_alarm (InfDht *self)
{
  static GSourceFuncs funcs = { .dispatch = dispatch_alarm };

  self->alarm = g_source_new (&funcs, sizeof (GSource));
  g_source_set_callback (self->alarm, on_alarm, self, NULL);
  g_source_attach (self->alarm, g_main_context_get_thread_default ());
}

/**
 * inf_dht_order:
 * @dht: a table that is ready
 * @order: to be carried out by this node, as an owner of its key
 * @done: called once
 * @done_data: for @done
 */
void
inf_dht_order (InfDht *dht, const InfDhtOrder *order, InfDhtDoneFunc done, gpointer done_data)
{
  inf_dht_core_order (dht->core, order, g_get_monotonic_time (), done, done_data);
  cast_own_votes (dht);
}

/* Returns: whether @epoch is news */
gboolean
inf_dht_adopt (InfDht *dht, const InfDhtEpoch *epoch)
{
  gboolean is_news = inf_dht_core_adopt (dht->core, epoch, g_get_monotonic_time ());

  cast_own_votes (dht);
  return is_news;
}

/* Starting: the store may be large, so a thread reads it. */

typedef struct
{
  char *path;
  InfDhtReplica *replica;
  InfDb *db;
  InfDhtReplica *empty_replica; /* replaces it if the file has an invalid row */
  GBytes *proof;
} Store;

static void
store_free (gpointer data)
{
  Store *store = data;

  inf_dht_replica_free (store->replica);
  inf_dht_replica_free (store->empty_replica);
  inf_db_close (store->db);
  if (store->proof)
    g_bytes_unref (store->proof);
  g_free (store->path);
  g_free (store);
}

static gboolean
start_afresh (Store *store, const char *reason, GError **error)
{
  g_clear_pointer (&store->db, inf_db_close);
  g_clear_pointer (&store->proof, g_bytes_unref);
  inf_dht_replica_free (store->replica);
  store->replica = g_steal_pointer (&store->empty_replica);
  return inf_damaged_file_quarantine (store->path, reason, error)
         && (store->db = inf_db_open (store->path, &schema, error));
}

/* After a quick reconnect, the stopped DHT may still be reading the file, so retry until it has
 * closed it. Runs in a thread. */
static InfDb *
open_when_free (const char *path, GCancellable *cancellable, GError **error)
{
  gint64 deadline_us = g_get_monotonic_time () + REOPEN_TIMEOUT_US;

  while (!g_cancellable_set_error_if_cancelled (cancellable, error))
    {
      g_autoptr (GError) local_error = NULL;
      InfDb *db = inf_db_open (path, &schema, &local_error);

      if (db)
        return db;
      if (!g_error_matches (local_error, INF_ERROR, INF_ERROR_DENIED)
          || g_get_monotonic_time () > deadline_us)
        {
          g_propagate_error (error, g_steal_pointer (&local_error));
          return NULL;
        }
      g_usleep (REOPEN_INTERVAL_US);
    }
  return NULL;
}

static gboolean
read_rows (Store *store, GCancellable *cancellable, GError **error)
{
  g_autoptr (GError) damage = NULL;

  store->db = open_when_free (store->path, cancellable, error);
  if (!store->db)
    return FALSE;
  g_auto (InfDbQuery) query = inf_db_query (store->db, error, "SELECT name, row FROM rows");
  while (TRUE)
    {
      g_autofree char *name = NULL;
      g_autoptr (GBytes) row = NULL;
      if (!inf_db_next (&query, INF_DB_INTO (name), INF_DB_INTO (row)))
        return !query.has_failed;
      if (name && g_str_equal (name, INF_DHT_PROOF_ROW))
        store->proof = g_steal_pointer (&row);
      else if (!name || !row || !inf_dht_replica_load (store->replica, name, row, &damage))
        {
          inf_db_query_clear (&query);
          return start_afresh (store, damage ? damage->message : "empty row in the DHT database",
                               error);
        }
    }
}

static void
read_store (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  GError *error = NULL;

  if (read_rows (task_data, cancellable, &error))
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_error (task, error);
}

static void
start_core (InfDht *self, Store *store)
{
  static const InfDhtPort port = {
    .ask = ask_for_vote, .is_alive = is_alive, .fetch_epoch = fetch_epoch, .wake_at = wake_at
  };
  g_autoptr (GError) error = NULL;
  gint64 now_us = g_get_monotonic_time ();

  self->db = g_steal_pointer (&store->db);
  self->replica = g_steal_pointer (&store->replica);
  if (store->proof && !inf_dht_news_load (self, store->proof, &error))
    g_warning ("%s", error->message);
  inf_dht_replica_start (self->replica, now_us);
  self->core = inf_dht_core_new (self->replica, inf_dht_get_self (self), &port, self);
  start_alarm (self);
  inf_dht_core_wake (self->core, now_us);
  cast_own_votes (self);
  inf_dht_news_start (self);
  inf_dht_orders_begin_early (self);
}

static void
on_store_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfDht *self = user_data;
  Store *store = g_task_get_task_data (G_TASK (result));
  g_autoptr (GError) error = NULL;

  if (g_cancellable_is_cancelled (self->cancellable))
    g_task_propagate_boolean (G_TASK (result), NULL);
  else if (g_task_propagate_boolean (G_TASK (result), &error))
    start_core (self, store);
  else
    {
      g_warning ("this node cannot serve as a DHT replica: %s", error->message);
      self->error = g_steal_pointer (&error);
      inf_dht_orders_begin_early (self);
    }
  inf_dht_unref (self);
}

static guint64
draw_number (void)
{
  return (guint64)g_random_int () << 32 | g_random_int ();
}

/**
 * inf_dht_new:
 * @links: the node's links, which outlast the table
 * @gossip: its gossip, likewise
 * @membership: its grid
 * @state_dir: the node's state directory
 *
 * Returns: (transfer full): the table; it is read in the background, and what is asked of it waits
 *   for that
 */
InfDht *
inf_dht_new (InfLinks *links, InfGossip *gossip, InfMembership *membership, const char *state_dir)
{
  static const char *const peer_signals[]
      = { "peer-joined", "peer-changed", "peer-dead", "peer-left" };
  InfDht *dht = g_new0 (InfDht, 1);
  Store *store = g_new0 (Store, 1);

  g_ref_count_init (&dht->ref_count);
  dht->links = links;
  dht->gossip = gossip;
  dht->peers = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL,
                                      (GDestroyNotify)inf_peer_info_unref);
  for (guint i = 0; i < G_N_ELEMENTS (peer_signals); i++)
    g_signal_connect (gossip, peer_signals[i], G_CALLBACK (forget_peer), dht);
  dht->keypair = inf_keypair_ref (inf_membership_get_keypair (membership));
  dht->grid = inf_record_ref (inf_membership_get_grid (membership));
  inf_peer_id_of_key (&dht->grid->founder, &dht->founder);
  dht->founded_alone = inf_membership_count_issued (membership) <= 1;
  dht->cancellable = g_cancellable_new ();
  dht->early = g_ptr_array_new_with_free_func (g_object_unref);
  dht->backlog
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_bytes_unref);

  g_autofree char *grid_id = inf_grid_id_to_text (&dht->grid->id);
  g_autofree char *name = g_strdup_printf ("table-%.16s.db", grid_id);
  dht->path = g_build_filename (state_dir, name, NULL);
  store->path = g_strdup (dht->path);
  store->replica = inf_dht_replica_new (inf_dht_get_self (dht), &dht->founder, draw_number (),
                                        save_row, on_key_changed, dht);
  store->empty_replica = inf_dht_replica_new (inf_dht_get_self (dht), &dht->founder, draw_number (),
                                              save_row, on_key_changed, dht);
  g_autoptr (GTask) task = g_task_new (NULL, dht->cancellable, on_store_read, inf_dht_ref (dht));
  g_task_set_task_data (task, store, store_free);
  g_task_run_in_thread (task, read_store);

  inf_links_add_method (links, INF_DHT_METHOD_VOTE, INF_LINK_METHOD_MEMBERS, on_vote_asked,
                        inf_dht_ref (dht), (GDestroyNotify)inf_dht_unref);
  inf_links_add_method (links, INF_DHT_METHOD_LIST, INF_LINK_METHOD_MEMBERS, inf_dht_listing_answer,
                        inf_dht_ref (dht), (GDestroyNotify)inf_dht_unref);
  inf_dht_orders_start (dht);
  return dht;
}

/**
 * inf_dht_stop:
 * @dht: (transfer full): a table, given up; what waits for it is told so
 */
void
inf_dht_stop (InfDht *dht)
{
  Held *held;
  LocalVote *local;
  g_autoptr (GError) error = g_error_new_literal (INF_ERROR, INF_ERROR_CANCELLED,
                                                  "this node is disconnecting from the grid");

  if (!dht->error)
    dht->error = g_error_copy (error);
  g_cancellable_cancel (dht->cancellable);
  g_signal_handlers_disconnect_by_func (dht->gossip, forget_peer, dht);
  inf_dht_news_stop (dht);
  inf_dht_orders_stop (dht);
  if (dht->core)
    inf_dht_core_abort (dht->core);
  while ((held = g_queue_pop_head (&dht->held)))
    {
      if (held->call)
        inf_link_call_return_error (held->call, error);
      held_free (held);
    }
  while ((local = g_queue_pop_head (&dht->local_votes)))
    local_vote_free (local);
  if (dht->alarm)
    g_source_destroy (dht->alarm);
  g_clear_pointer (&dht->alarm, g_source_unref);
  g_clear_handle_id (&dht->backlog_timer, g_source_remove);
  g_clear_pointer (&dht->db, inf_db_close);
  inf_dht_unref (dht);
}

/**
 * inf_dht_get_stats:
 * @ret: (out): how it is here; all zero while it is read
 */
void
inf_dht_get_stats (InfDht *dht, InfDhtStats *ret)
{
  memset (ret, 0, sizeof *ret);
  if (!dht->replica)
    return;
  const InfDhtEpoch *epoch = inf_dht_replica_get_epoch (dht->replica);
  ret->epoch = epoch->number;
  ret->n_members = epoch->n_members;
  ret->is_member = inf_dht_epoch_has (epoch, inf_dht_get_self (dht));
  for (guint i = 0; i < INF_DHT_N_SHARDS; i++)
    {
      gboolean is_owner = inf_dht_replica_is_owner (dht->replica, i);
      ret->n_shards += is_owner;
      ret->n_ready += is_owner && inf_dht_replica_is_ready (dht->replica, i);
    }
  ret->n_keys = inf_dht_replica_count_keys (dht->replica);
  ret->used_bytes = inf_dht_replica_get_used_bytes (dht->replica, inf_dht_get_self (dht), FALSE)
                    + inf_dht_replica_get_used_bytes (dht->replica, inf_dht_get_self (dht), TRUE);
}
