#include "tests/discovery/dht/dht-sim.h"

#include "common/inf-base32.h"
#include "discovery/identity/inf-owned-id.h"
#include "tests/fuzz/fuzz-grid.h"

#define MAX_SYNC_US (5 * MS)

typedef enum
{
  EVENT_TIMER,
  EVENT_REQUEST,
  EVENT_REPLY,
  EVENT_CALL_TIMEOUT,
  EVENT_SYNC,
  EVENT_GOSSIP,
  EVENT_EXIT,
} EventKind;

/* The data of an event, which is reference counted. It is void once @node has restarted. */
typedef struct
{
  DhtNode *node;
  guint session;
  DhtNode *peer;
  gpointer data;

  guint timer;
  GSourceOnceFunc on_timeout;

  const InfRpcMethod *method;
  GBytes *message; /* the request, then the reply; NULL for an error */
  InfDhtReplyFunc on_reply;
} Task;

static gboolean
rank_by_number (const InfGridId *grid, const char *key, const InfPeerId *writer, GBytes *value,
                gint64 *ret_rank, GError **error)
{
  g_autofree char *text = g_strndup (g_bytes_get_data (value, NULL), g_bytes_get_size (value));

  return g_ascii_string_to_signed (text ? text : "", 10, 0, G_MAXINT64, ret_rank, error);
}

static const InfDhtNamespace namespaces[] = { { "max/", rank_by_number }, { NULL } };

static Task *
task_new (DhtNode *node, DhtNode *peer)
{
  Task *task = g_rc_box_new (Task);

  *task = (Task){ node, node->session, peer };
  return task;
}

static void
task_clear (gpointer task)
{
  g_bytes_unref (((Task *)task)->message);
}

static void
task_unref (gpointer task)
{
  g_rc_box_release_full (task, task_clear);
}

/* Takes a reference from the caller. */
static void
schedule (EventKind kind, gint64 delay_us, Task *task)
{
  DhtSim *sim = task->node->sim;

  inf_event_queue_push (sim->events,
                        &(InfEvent){ sim->now_us + delay_us, .kind = kind, .data = task });
}

/* Each pair of nodes has its own random sequence, because a core may call its peers in the order of
 * their addresses in memory. */
static gint64
draw_delay (DhtNode *from, DhtNode *to, gint64 max_us)
{
  guint64 x = (guint64)from->sim->seed << 40 ^ (guint64)from->index << 34 ^ (guint64)to->index << 28
              ^ from->n_messages[to->index]++;

  for (guint i = 0; i < 3; i++)
    x = (x ^ x >> 31) * G_GUINT64_CONSTANT (0xbf58476d1ce4e5b9);
  return 20 + (x >> 8) % max_us * (x >> 60 == 0 ? 8 : 1);
}

static void
send_message (EventKind kind, DhtNode *from, DhtNode *to, Task *call)
{
  schedule (kind, draw_delay (from, to, from == to ? 50 : from->sim->max_delay_us),
            g_rc_box_acquire (call));
}

/* The result of a delete has no version, but the checker needs one. */
static void
note_tombstones (DhtNode *node, const InfDhtBatch *batch)
{
  const GPtrArray *operations = node->sim->operations;

  for (guint i = 0; i < batch->requests->len; i++)
    {
      const InfDhtRequest *request = batch->requests->pdata[i];

      if (request->value || !request->header || request->type == INF_DHT_REQUEST_COPY)
        continue;
      g_autoptr (InfDhtItem) item
          = inf_dht_item_decode (node->core->context.signer, request->header, FALSE, NULL);
      for (guint j = 0; j < operations->len; j++)
        {
          DhtOperation *op = operations->pdata[j];

          if (op->node == node && op->action == DHT_DELETE && !op->end_us && !op->version
              && g_str_equal (op->write.key, item->key))
            op->version = item->version;
        }
    }
}

/* A datagram passes the firewalls, as gossip does. */
static void
start_call (DhtNode *node, const InfPeerId *id, const InfRpcMethod *method, gconstpointer request,
            gboolean is_datagram, InfDhtReplyFunc func, gpointer data)
{
  DhtNode *peer = node->sim->nodes;

  while (!inf_peer_id_equal (&peer->id, id))
    peer++;
  Task *call = task_new (node, peer);
  call->method = method;
  call->message = inf_message_encode (method->request, request);
  call->on_reply = func;
  call->data = data;
  node->sim->n_calls++;
  if (method == &inf_dht_batch_method)
    note_tombstones (node, request);
  if (!is_datagram)
    node->has_dialed[peer->index] = TRUE;
  if (is_datagram ? !peer->ignores_datagrams : !node->is_blocked[peer->index])
    send_message (EVENT_REQUEST, node, peer, call);
  schedule (EVENT_CALL_TIMEOUT, method->timeout_ms * MS, call);
}

static void
call_peer (const InfPeerId *id, const InfRpcMethod *method, gconstpointer request,
           InfDhtReplyFunc func, gpointer data, gpointer node)
{
  start_call (node, id, method, request, FALSE, func, data);
}

static void
greet_peer (const InfPeerId *id, const InfDhtHello *hello, InfDhtReplyFunc func, gpointer data,
            gpointer node)
{
  start_call (node, id, &inf_dht_hello_method, hello, TRUE, func, data);
}

static guint
add_timeout (gint64 delay_us, GSourceOnceFunc func, gpointer data, gpointer user_data)
{
  DhtNode *node = user_data;
  Task *task = task_new (node, NULL);

  task->timer = ++node->sim->last_timer;
  task->on_timeout = func;
  task->data = data;
  g_hash_table_add (node->sim->timers, GUINT_TO_POINTER (task->timer));
  schedule (EVENT_TIMER, delay_us, task);
  return node->sim->last_timer;
}

static void
remove_timeout (guint id, gpointer node)
{
  g_assert_true (g_hash_table_remove (((DhtNode *)node)->sim->timers, GUINT_TO_POINTER (id)));
}

static gint64
get_monotonic_time (gpointer node)
{
  return ((DhtNode *)node)->sim->now_us + ((DhtNode *)node)->sim->skipped_us;
}

static gint64
get_real_time (gpointer node)
{
  return FUZZ_NOW_UNIX_US + get_monotonic_time (node) + ((DhtNode *)node)->clock_skew_us;
}

static void
sync_disk (DhtNode *node)
{
  g_assert_true (!node->db || inf_db_run (node->db, "COMMIT; BEGIN", NULL));
  node->is_sync_pending = FALSE;
  for (guint i = 0; i < node->unsynced_calls->len; i++)
    {
      Task *call = node->unsynced_calls->pdata[i];

      send_message (EVENT_REPLY, node, call->node, call);
    }
  g_ptr_array_set_size (node->unsynced_calls, 0);
}

static void
serve (Task *call)
{
  DhtNode *node = call->peer;
  g_autoptr (GBytes) bytes = g_steal_pointer (&call->message);
  g_autoptr (GError) error = NULL;
  gboolean is_durable = FALSE;

  /* A machine without power is silent. After a stop, it refuses the connection. */
  if (node->side != call->node->side || (!node->core && !node->has_stopped))
    return;
  gpointer request = inf_message_decode (call->method->request, bytes, &error);
  g_assert_no_error (error);
  gpointer reply = node->core ? inf_dht_core_serve (node->core, &call->node->id, call->method,
                                                    request, &is_durable, NULL)
                              : NULL;
  gboolean is_sent = !reply || !node->tamper || node == call->node
                     || node->tamper (node, call->method, request, reply);
  if (reply)
    call->message = inf_message_encode (call->method->reply, reply);
  if (is_sent && reply && is_durable)
    g_ptr_array_add (node->unsynced_calls, g_rc_box_acquire (call));
  else if (is_sent)
    send_message (EVENT_REPLY, node, call->node, call);
  if (is_durable && !node->is_sync_pending)
    {
      node->is_sync_pending = TRUE;
      schedule (EVENT_SYNC, draw_delay (node, node, MAX_SYNC_US), task_new (node, NULL));
    }
  inf_record_unref (request);
  inf_record_unref (reply);
}

static void
complete_call (Task *call, GBytes *message)
{
  g_autoptr (GError) error = NULL;

  if (!call->on_reply)
    return;
  gpointer reply = message ? inf_message_decode (call->method->reply, message, &error) : NULL;
  if (!call->peer->tamper)
    g_assert_no_error (error);
  g_steal_pointer (&call->on_reply) (reply, call->data);
  inf_record_unref (reply);
}

static void
report_peer (DhtNode *node, DhtNode *peer)
{
  if (peer->core && peer->side == node->side)
    inf_dht_peers_set_online (node->core->context.peers, &peer->id, peer->session,
                              inf_membership_get_certificate (peer->membership));
  else
    inf_dht_peers_set_offline (node->core->context.peers, &peer->id,
                               !peer->has_stopped || peer->side != node->side);
}

/* Gossip reports what is true at the time of the report, so it can miss a short outage. */
static void
schedule_report (DhtNode *node, DhtNode *peer, gint64 min_us, gint64 max_us)
{
  if (node != peer && node->core)
    schedule (EVENT_GOSSIP, g_rand_int_range (node->sim->random, min_us, max_us),
              task_new (node, peer));
}

static void
switch_off (DhtNode *node, gboolean is_orderly)
{
  if (is_orderly)
    sync_disk (node);
  g_clear_pointer (&node->core, inf_dht_core_free);
  g_assert_true (!node->db || inf_db_run (node->db, "ROLLBACK; BEGIN", NULL));
  g_ptr_array_set_size (node->unsynced_calls, 0);
  node->session++;
  node->is_sync_pending = node->is_stopping = FALSE;
  node->has_stopped = is_orderly;
  for (guint i = 0; i < node->sim->n_nodes; i++)
    schedule_report (&node->sim->nodes[i], node, is_orderly ? MS : 3 * SECOND,
                     is_orderly ? SECOND : 12 * SECOND);
}

static void
dispatch (EventKind kind, Task *task)
{
  DhtSim *sim = task->node->sim;

  /* A request that is under way arrives even if its sender has been killed. */
  if (kind == EVENT_REQUEST)
    serve (task);
  else if (task->session != task->node->session)
    return;
  else if (kind == EVENT_TIMER && g_hash_table_remove (sim->timers, GUINT_TO_POINTER (task->timer)))
    {
      sim->n_timeouts++;
      task->on_timeout (task->data);
    }
  else if (kind == EVENT_REPLY && task->node->side == task->peer->side)
    complete_call (task, task->message);
  else if (kind == EVENT_CALL_TIMEOUT)
    complete_call (task, NULL);
  else if (kind == EVENT_SYNC)
    sync_disk (task->node);
  else if (kind == EVENT_GOSSIP)
    report_peer (task->node, task->peer);
  else if (kind == EVENT_EXIT)
    switch_off (task->node, TRUE);
}

/* Processes the next event. */
void
dht_sim_step (DhtSim *sim)
{
  InfEvent event;

  g_assert_true (inf_event_queue_pop (sim->events, &event));
  sim->now_us = event.at_us;
  dispatch (event.kind, event.data);
  task_unref (event.data);
}

void
dht_sim_run (DhtSim *sim, gint64 duration_us)
{
  gint64 end_us = sim->now_us + duration_us;
  const InfEvent *next;

  while ((next = inf_event_queue_peek (sim->events)) && next->at_us <= end_us)
    dht_sim_step (sim);
  sim->now_us = end_us;
}

/* Runs long enough for gossip and anti-entropy to react to a change, but ends before the next
 * periodic synchronization. */
void
dht_sim_settle (DhtSim *sim)
{
  dht_sim_run (sim, 90 * SECOND);
}

/* Advances the clocks in steps. After each, the nodes synchronize and collect garbage. */
void
dht_sim_pass_days (DhtSim *sim, guint n_days)
{
  for (guint step; n_days > 0; n_days -= step)
    {
      step = MIN (n_days, 30);
      sim->skipped_us += step * G_TIME_SPAN_DAY;
      dht_sim_run (sim, 6 * G_TIME_SPAN_MINUTE);
    }
}

/* @nodes_on_other_side: a bit for each node; 0 heals the partition */
void
dht_sim_partition (DhtSim *sim, guint64 nodes_on_other_side)
{
  for (guint i = 0; i < sim->n_nodes; i++)
    sim->nodes[i].side = nodes_on_other_side >> i & 1;
  for (guint i = 0; i < sim->n_nodes; i++)
    for (guint j = 0; j < sim->n_nodes; j++)
      schedule_report (&sim->nodes[i], &sim->nodes[j], SECOND, 12 * SECOND);
}

guint
dht_sim_pick (DhtSim *sim, guint n_choices)
{
  return g_rand_int_range (sim->random, 0, n_choices);
}

/* Returns: the node at @rank in the order of @key, as the first running node sees it */
DhtNode *
dht_sim_find_replica (DhtSim *sim, const char *key, guint rank)
{
  DhtNode *node = sim->nodes;

  while (!node->core)
    node++;
  const GPtrArray *order
      = inf_dht_peers_get_order (node->core->context.peers, inf_dht_key_get_shard (key));
  g_assert_cmpuint (rank, <, order->len);
  for (node = sim->nodes; !inf_peer_id_equal (&node->id, &((InfDhtPeer *)order->pdata[rank])->id);)
    node++;
  return node;
}

/* Returns: (transfer full) (nullable): the item in the node's store */
InfDhtItem *
dht_node_dup_item (DhtNode *node, const char *key)
{
  InfDhtItem *item = NULL;

  inf_dht_store_get (node->db, key, &item, NULL);
  return item;
}

/* Returns: the number of running nodes that have a value or tombstone of @key in their shards */
guint
dht_sim_count_copies (DhtSim *sim, const char *key)
{
  guint n_copies = 0;

  for (guint i = 0; i < sim->n_nodes; i++)
    {
      g_autoptr (InfDhtItem) item = dht_node_dup_item (&sim->nodes[i], key);

      n_copies += sim->nodes[i].core && item && item->position != 0;
    }
  return n_copies;
}

void
dht_node_start (DhtNode *node)
{
  const InfDhtPort port = { call_peer,          greet_peer,    add_timeout, remove_timeout,
                            get_monotonic_time, get_real_time, node };

  g_assert_null (node->core);
  node->has_stopped = FALSE;
  node->core = inf_dht_core_new (node->membership, namespaces, node->db, &port);
  for (guint i = 0; i < node->sim->n_nodes; i++)
    {
      schedule_report (node, &node->sim->nodes[i], MS, 200 * MS);
      schedule_report (&node->sim->nodes[i], node, MS, 2 * SECOND);
    }
}

/* Cuts the power. The node loses what it has not synced. */
void
dht_node_kill (DhtNode *node)
{
  switch_off (node, FALSE);
}

static void
on_handed_over (guint n_unsaved_keys, gpointer user_data)
{
  DhtNode *node = user_data;

  node->n_unsaved_keys = n_unsaved_keys;
  schedule (EVENT_EXIT, 0, task_new (node, NULL));
}

/* Begins a handover, after which the node switches off. */
void
dht_node_stop (DhtNode *node, InfDhtDeparture departure)
{
  node->is_stopping = TRUE;
  inf_dht_sync_hand_over (node->core->sync, departure, on_handed_over, node);
}

gint64
dht_node_get_time (DhtNode *node)
{
  return inf_dht_peers_get_grid_time (node->core->context.peers);
}

/* Like inf_owned_id_generate(), but reproducible. */
char *
dht_node_make_job_key (DhtNode *node, const char *name)
{
  g_autoptr (GChecksum) hash = g_checksum_new (G_CHECKSUM_SHA256);
  guint8 id[INF_OWNED_ID_SIZE_BYTES / 2 + 32] = { 0 };
  gsize size_bytes = 32;

  g_checksum_update (hash, id, INF_OWNED_ID_SIZE_BYTES / 2);
  g_checksum_update (hash, node->id.bytes, sizeof node->id.bytes);
  g_checksum_get_digest (hash, id + INF_OWNED_ID_SIZE_BYTES / 2, &size_bytes);
  g_assert_true (inf_owned_id_belongs_to (id, &node->id));
  g_autofree char *text = inf_base32_encode (id, INF_OWNED_ID_SIZE_BYTES);
  return g_strdup_printf ("job/%s/%s", text, name);
}

char *
dht_node_make_peer_key (DhtNode *node, const char *name)
{
  g_autofree char *id = inf_peer_id_to_text (&node->id);

  return g_strdup_printf ("peer/%s/%s", id, name);
}

/* Returns: a new member with an empty disk, which has not started yet */
DhtNode *
dht_sim_add_node (DhtSim *sim)
{
  g_assert_cmpuint (sim->n_nodes, <, DHT_SIM_MAX_NODES);
  DhtNode *node = &sim->nodes[sim->n_nodes];

  *node = (DhtNode){ sim, sim->n_nodes, fuzz_membership (sim->n_nodes + 1) };
  sim->n_nodes++;
  node->id = inf_membership_get_certificate (node->membership)->peer_id;
  node->unsynced_calls = g_ptr_array_new_with_free_func (task_unref);
  node->db = inf_db_open_in_memory (&inf_dht_store_schema, NULL);
  g_assert_true (inf_db_run (node->db, "BEGIN", NULL));
  return node;
}

/* Returns: a grid in which all nodes are running and have synchronized. Node 0 is the founder. */
DhtSim *
dht_sim_new (guint32 seed, guint n_nodes)
{
  DhtSim *sim = g_new0 (DhtSim, 1);

  sim->seed = seed;
  sim->random = g_rand_new_with_seed (seed);
  sim->now_us = SECOND;
  sim->max_delay_us = 2 * MS;
  sim->operations = g_ptr_array_new_with_free_func (dht_operation_free);
  sim->events = inf_event_queue_new ();
  sim->timers = g_hash_table_new (NULL, NULL);
  for (guint i = 0; i < n_nodes; i++)
    dht_node_start (dht_sim_add_node (sim));
  /* Skip the intermediate states of membership, which cost more than most tests. */
  for (guint i = 0; i < n_nodes; i++)
    for (guint j = 0; j < n_nodes; j++)
      report_peer (&sim->nodes[i], &sim->nodes[j]);
  dht_sim_run (sim, 3 * SECOND);
  return sim;
}

void
dht_sim_free (DhtSim *sim)
{
  InfEvent event;

  for (guint i = 0; i < sim->n_nodes; i++)
    {
      DhtNode *node = &sim->nodes[i];

      g_clear_pointer (&node->core, inf_dht_core_free);
      inf_db_close (node->db);
      inf_membership_unref (node->membership);
      g_ptr_array_unref (node->unsynced_calls);
    }
  g_assert_cmpuint (g_hash_table_size (sim->timers), ==, 0);
  while (inf_event_queue_pop (sim->events, &event))
    task_unref (event.data);
  inf_event_queue_free (sim->events);
  g_hash_table_unref (sim->timers);
  g_ptr_array_unref (sim->operations);
  g_rand_free (sim->random);
  g_free (sim);
}
