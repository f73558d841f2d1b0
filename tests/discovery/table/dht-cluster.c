#include "dht-cluster.h"

#include "discovery/table/inf-dht-codec.h"
#include "discovery/table/inf-dht-item.h"
#include "discovery/table/inf-dht-peek.h"
#include "tests/sim/inf-event-queue.h"
#include "tests/sim/inf-sim-random.h"

#include <string.h>

/* Nodes, their disks, the wires between them and their clients, in one thread and with a clock of
 * its own. Everything that nodes say goes through the messages that travel in truth. A seed gives
 * the same run every time. */

#define N_NODES 7
#define N_CLIENTS 4
#define N_KEYS 3
#define CALL_TIMEOUT_US (1000 * 1000)
/* Of tickets: far above those of a core */
#define FIRST_PEEK_ID (G_GUINT64_CONSTANT (1) << 62)

typedef struct
{
  guint64 number;
  char *name;
  GBytes *row;
} Write;

typedef struct
{
  InfPeerId id;
  gboolean is_up;
  guint life; /* counts restarts: what belongs to an earlier one is dropped */
  GHashTable *disk;
  GHashTable *backup; /* the disk as it was when the node started */
  GQueue writes;      /* Write, those that are not on disk yet */
  guint64 last_write;
  guint64 saved;
  GQueue held; /* Message, replies that wait for the disk */
  InfDhtReplica *replica;
  InfDhtCore *core;
  gint64 wake_us; /* its one alarm, as a real node has it; 0: not set */
} Node;

typedef struct
{
  guint life;
  InfDhtTicket ticket;
  GBytes *bytes;
  guint64 after;
  guint from, to;
} Message;

typedef struct
{
  InfSimRandom random;
  InfEventQueue *events;
  gint64 now_us;
  DhtFaults faults;
  Node nodes[N_NODES];
  gboolean is_cut[N_NODES][N_NODES];
  InfDhtEpoch epoch;
  gboolean has_lost_disk;
  InfKeypair *keypair;
  DhtHistory *history;
  GPtrArray *peeks;  /* Peek, all that there were */
  GPtrArray *wishes; /* of Wish; a node that is killed answers none */
  guint64 last_item;
  guint64 last_seen[N_KEYS];
  DhtRun *run;
} Cluster;

enum
{
  EVENT_REQUEST,
  EVENT_REPLY,
  EVENT_SAVED,
  EVENT_WAKE,
  EVENT_EPOCH,
  EVENT_CLIENT,
  EVENT_TROUBLE,
};

/* The core's callbacks know their node alone. */
static Cluster *cluster;

static const char *const keys[N_KEYS] = { "user/a", "user/b", "user/c" };

static guint64
below (guint64 end)
{
  return inf_sim_random_below (&cluster->random, end);
}

static void
push (gint64 delay_us, guint kind, guint from, guint to, gpointer data)
{
  const InfEvent event
      = { .at_us = cluster->now_us + delay_us, .kind = kind, .from = from, .to = to, .data = data };

  inf_event_queue_push (cluster->events, &event);
}

static void
message_free (Message *message)
{
  if (message->bytes)
    g_bytes_unref (message->bytes);
  g_free (message);
}

static void
write_free (Write *write)
{
  if (write->row)
    g_bytes_unref (write->row);
  g_free (write->name);
  g_free (write);
}

static guint
index_of (const InfPeerId *id)
{
  for (guint i = 0; i < N_NODES; i++)
    if (inf_peer_id_equal (&cluster->nodes[i].id, id))
      return i;
  g_assert_not_reached ();
}

/* Most messages are fast, some take longer than the patience of those who wait for them. */
static gint64
draw_delay_us (void)
{
  return (gint64)(below (50) == 0 ? below (3 * CALL_TIMEOUT_US) : 100 + below (5000));
}

static void
send_message (guint kind, const Message *message)
{
  gboolean is_local = message->from == message->to;
  guint n_copies = !is_local && below (40) == 0 ? 2 : 1;

  if (cluster->is_cut[message->from][message->to] || (!is_local && below (200) == 0))
    return;
  for (guint i = 0; i < n_copies; i++)
    {
      Message *copy = g_memdup2 (message, sizeof *message);
      g_bytes_ref (copy->bytes);
      push (is_local ? 1 : draw_delay_us (), kind, message->from, message->to, copy);
    }
}

/* What the core needs */

static guint64
save (const char *name, GBytes *row, gpointer user_data)
{
  Node *node = user_data;
  Write *write = g_new0 (Write, 1);

  write->number = ++node->last_write;
  write->name = g_strdup (name);
  write->row = row ? g_bytes_ref (row) : NULL;
  if (g_queue_is_empty (&node->writes))
    push ((gint64)(100 + below (10000)), EVENT_SAVED, node->life, index_of (&node->id), NULL);
  g_queue_push_tail (&node->writes, write);
  return write->number;
}

static void
changed (const char *key, gpointer user_data)
{
}

static void
ask (const InfPeerId *owner, const InfDhtRequest *request, InfDhtTicket ticket, gpointer user_data)
{
  Node *node = user_data;
  g_autoptr (GBytes) bytes = inf_dht_request_encode (request);
  Message message = { .life = node->life,
                      .ticket = ticket,
                      .bytes = bytes,
                      .from = index_of (&node->id),
                      .to = index_of (owner) };

  if (request->verb == INF_DHT_ACCEPT && !request->state.item)
    dht_history_add_deletion (cluster->history, request->key, request->state.version,
                              cluster->now_us);
  send_message (EVENT_REQUEST, &message);
  Message *no_reply = g_memdup2 (&message, sizeof message);
  no_reply->bytes = NULL;
  push (CALL_TIMEOUT_US, EVENT_REPLY, message.to, message.from, no_reply);
}

static gboolean
is_alive (const InfPeerId *peer, gpointer user_data)
{
  return cluster->nodes[index_of (peer)].is_up;
}

static void
fetch_epoch (const InfPeerId *peer, gpointer user_data)
{
  Node *node = user_data;

  push (draw_delay_us (), EVENT_EPOCH, 0, index_of (&node->id),
        g_memdup2 (&cluster->epoch, sizeof cluster->epoch));
}

static void
wake_at (gint64 time_us, gpointer user_data)
{
  Node *node = user_data;

  if (node->wake_us && node->wake_us <= time_us)
    return;
  node->wake_us = time_us;
  push (MAX (time_us - cluster->now_us, 0), EVENT_WAKE, node->life, index_of (&node->id), NULL);
}

/* Nodes */

static GHashTable *
copy_disk (GHashTable *disk)
{
  GHashTable *copy
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_bytes_unref);
  GHashTableIter iter;
  gpointer name, row;

  g_hash_table_iter_init (&iter, disk);
  while (g_hash_table_iter_next (&iter, &name, &row))
    g_hash_table_insert (copy, g_strdup (name), g_bytes_ref (row));
  return copy;
}

static void
start_node (Node *node)
{
  static const InfDhtPort port
      = { .ask = ask, .is_alive = is_alive, .fetch_epoch = fetch_epoch, .wake_at = wake_at };
  guint64 new_store = inf_sim_random_next (&cluster->random);
  GHashTableIter iter;
  gpointer name, row;

  node->is_up = TRUE;
  node->wake_us = 0;
  g_clear_pointer (&node->backup, g_hash_table_unref);
  node->backup = copy_disk (node->disk);
  node->replica
      = inf_dht_replica_new (&node->id, &cluster->nodes[0].id, new_store, save, changed, node);
  g_hash_table_iter_init (&iter, node->disk);
  while (g_hash_table_iter_next (&iter, &name, &row))
    g_assert_true (inf_dht_replica_load (node->replica, name, row, NULL));
  inf_dht_replica_start (node->replica, cluster->now_us);
  if (node == &cluster->nodes[0] && !g_hash_table_contains (node->disk, "epoch"))
    inf_dht_replica_begin (node->replica);
  node->core = inf_dht_core_new (node->replica, &node->id, &port, node);
  inf_dht_core_wake (node->core, cluster->now_us);
}

static void
write_one (Node *node)
{
  Write *write = g_queue_pop_head (&node->writes);

  if (write->row)
    g_hash_table_replace (node->disk, g_strdup (write->name), g_bytes_ref (write->row));
  else
    g_hash_table_remove (node->disk, write->name);
  node->saved = write->number;
  write_free (write);
}

static void
kill_node (Node *node)
{
  /* Some of what was under way may have come to the disk all the same. */
  for (guint64 n = below (g_queue_get_length (&node->writes) + 1); n > 0; n--)
    write_one (node);
  if (cluster->faults.disks_revert)
    {
      g_hash_table_unref (node->disk);
      node->disk = copy_disk (node->backup);
    }
  node->is_up = FALSE;
  node->life++;
  g_queue_clear_full (&node->writes, (GDestroyNotify)write_free);
  g_queue_clear_full (&node->held, (GDestroyNotify)message_free);
  node->last_write = node->saved;
  g_clear_pointer (&node->core, inf_dht_core_free);
  g_clear_pointer (&node->replica, inf_dht_replica_free);
}

static void
send_held (Node *node)
{
  for (Message *message = g_queue_peek_head (&node->held); message && message->after <= node->saved;
       message = g_queue_peek_head (&node->held))
    {
      send_message (EVENT_REPLY, message);
      message_free (g_queue_pop_head (&node->held));
    }
}

static void
on_request (Node *node, const Message *message)
{
  g_auto (InfDhtRequest) request = { 0 };
  g_auto (InfDhtReply) reply = { 0 };

  g_assert_true (inf_dht_request_decode (&request, message->bytes, NULL));
  guint64 after = inf_dht_core_answer (node->core, &cluster->nodes[message->from].id, &request,
                                       cluster->now_us, &reply);
  Message *answer = g_new0 (Message, 1);
  answer->life = message->life;
  answer->ticket = message->ticket;
  answer->bytes = inf_dht_reply_encode (&reply);
  answer->from = message->to;
  answer->to = message->from;
  answer->after = after;
  /* In order, though a later one could go first: that is what a busy disk looks like. */
  g_queue_push_tail (&node->held, answer);
  send_held (node);
}

static void on_peeked (InfDhtTicket ticket, const InfDhtReply *reply);

static void
on_reply (Node *node, const Message *message, guint from)
{
  g_auto (InfDhtReply) reply = { 0 };

  if (message->life != node->life)
    return;
  if (message->bytes)
    g_assert_true (inf_dht_reply_decode (&reply, message->bytes, NULL));
  if (message->ticket.id >= FIRST_PEEK_ID)
    on_peeked (message->ticket, message->bytes ? &reply : NULL);
  else
    inf_dht_core_take_reply (node->core, message->ticket, &cluster->nodes[from].id,
                             message->bytes ? &reply : NULL, cluster->now_us);
}

static void
on_saved (Node *node)
{
  while (!g_queue_is_empty (&node->writes))
    write_one (node);
  send_held (node);
}

/* Clients: each asks one thing at a time, of any node */

typedef struct
{
  guint client;
  DhtEvent *event;
  guint key;
} Wish;

static guint64
item_number (GBytes *bytes, const char *key)
{
  g_auto (InfDhtItem) item = { 0 };

  if (!bytes)
    return 0;
  g_assert_true (inf_dht_item_open (&item, key, bytes, NULL));
  return g_ascii_strtoull (g_bytes_get_data (item.value, NULL), NULL, 10);
}

static void
on_done (const InfDhtOutcome *outcome, gpointer user_data)
{
  Wish *wish = user_data;
  DhtEvent *event = wish->event;

  event->result = outcome->result;
  if (outcome->result != INF_DHT_UNCLEAR)
    event->end_us = cluster->now_us;
  event->version = outcome->state.version;
  if (outcome->result <= INF_DHT_CONFLICT)
    {
      event->seen = item_number (outcome->state.item, event->key);
      cluster->last_seen[wish->key] = event->seen ? event->version : 0;
    }
  cluster->run->n_done += outcome->result <= INF_DHT_CONFLICT;
  cluster->run->n_refused += outcome->result == INF_DHT_NO_MAJORITY;
  cluster->run->n_unclear += outcome->result == INF_DHT_UNCLEAR;
}

typedef struct
{
  InfDhtPeek peek;
  Node *node;
  Wish *wish; /* NULL once it is over */
} Peek;

static void
peek_free (Peek *peek)
{
  inf_dht_peek_clear (&peek->peek);
  g_free (peek);
}

static void
on_peeked (InfDhtTicket ticket, const InfDhtReply *reply)
{
  Peek *peek = cluster->peeks->pdata[ticket.id - FIRST_PEEK_ID];

  if (!inf_dht_peek_take_reply (&peek->peek, ticket.step, reply))
    return;
  Wish *wish = g_steal_pointer (&peek->wish);
  const InfDhtOrder order = { .action = INF_DHT_GET, .key = (char *)keys[wish->key] };

  cluster->run->n_peeked += peek->peek.is_agreed;
  if (peek->peek.is_agreed)
    on_done (&(InfDhtOutcome){ .result = INF_DHT_DONE, .state = peek->peek.state }, wish);
  else
    inf_dht_core_order (peek->node->core, &order, cluster->now_us, on_done, wish);
}

static void
peek_at_owners (Node *node, Wish *wish)
{
  const InfDhtEpoch *epoch = inf_dht_replica_get_epoch (node->replica);
  InfDhtMember owners[INF_DHT_MAX_MEMBERS];
  guint n_owners = inf_dht_owners_of_key (epoch, keys[wish->key], owners);
  guint first = (guint)below (n_owners);
  guint64 id = FIRST_PEEK_ID + cluster->peeks->len;
  Peek *peek = g_new0 (Peek, 1);

  peek->node = node;
  peek->wish = wish;
  g_ptr_array_add (cluster->peeks, peek);
  inf_dht_peek_begin (&peek->peek, n_owners);
  for (guint i = 0; i < peek->peek.n_asked; i++)
    {
      const InfDhtRequest request = inf_dht_peek_make_request (i, epoch->number, keys[wish->key]);

      ask (&owners[(first + i) % n_owners].id, &request, (InfDhtTicket){ id, i }, node);
    }
}

static void
make_wish (guint client)
{
  guint n = (guint)below (N_NODES), key = (guint)below (N_KEYS);
  Node *node = &cluster->nodes[n];
  InfDhtOrder order = { .key = (char *)keys[key] };
  Wish *wish;

  push ((gint64)(1000 + below (400 * 1000)), EVENT_CLIENT, 0, client, NULL);
  if (!node->is_up)
    return;
  order.action = below (3) == 0 ? INF_DHT_GET : below (4) == 0 ? INF_DHT_DELETE : INF_DHT_PUT;
  order.is_conditional = order.action != INF_DHT_GET && below (2) == 0;
  order.if_version = cluster->last_seen[key];
  wish = g_new0 (Wish, 1);
  g_ptr_array_add (cluster->wishes, wish);
  wish->key = key;
  wish->event = dht_history_add (cluster->history, order.key, order.action, cluster->now_us);
  wish->event->is_conditional = order.is_conditional;
  wish->event->if_version = order.if_version;
  if (order.action == INF_DHT_PUT)
    {
      g_autofree char *text = g_strdup_printf ("%" G_GUINT64_FORMAT, ++cluster->last_item);
      g_autoptr (GBytes) value = g_bytes_new (text, strlen (text) + 1);
      order.ttl_s = below (5) == 0 ? 1 + (guint32)below (5) : 0;
      order.writer = *inf_keypair_get_peer_id (cluster->keypair);
      order.item = inf_dht_item_sign (cluster->keypair, order.key, value, order.ttl_s, 0);
      wish->event->item = cluster->last_item;
    }
  if (order.action == INF_DHT_GET && below (2) == 0)
    peek_at_owners (node, wish);
  else
    inf_dht_core_order (node->core, &order, cluster->now_us, on_done, wish);
  g_clear_pointer (&order.item, g_bytes_unref);
}

/* Who keeps the table */

/* Whether a majority of the owners of each shard has it, and knows so after a restart too. */
static gboolean
has_settled (gboolean by_all)
{
  for (guint shard = 0; shard < INF_DHT_N_SHARDS; shard++)
    {
      InfDhtMember owners[INF_DHT_MAX_OWNERS];
      guint n_ready = 0,
            n = inf_dht_owners_of (cluster->epoch.members, cluster->epoch.n_members, shard, owners);
      for (guint i = 0; i < n; i++)
        {
          const Node *node = &cluster->nodes[index_of (&owners[i].id)];
          n_ready += node->is_up
                     && inf_dht_replica_get_epoch (node->replica)->number == cluster->epoch.number
                     && inf_dht_replica_is_ready (node->replica, shard)
                     && inf_dht_replica_get_safe_after (node->replica) <= node->saved;
        }
      if (n_ready < (by_all ? n : n / 2 + 1))
        return FALSE;
    }
  return TRUE;
}

static GBytes *
epoch_to_bytes (const InfDhtEpoch *epoch)
{
  g_autoptr (GVariant) value = g_variant_ref_sink (inf_dht_epoch_to_variant (epoch));

  return g_variant_get_data_as_bytes (value);
}

/* Several may propose at once, and not all hear what came of it. There must be one answer. */
static void
on_epoch_decided (const InfDhtOutcome *outcome, gpointer user_data)
{
  g_auto (InfDhtItem) item = { 0 };
  g_autofree char *key = user_data;
  InfDhtEpoch epoch;

  if (outcome->result > INF_DHT_CONFLICT || !outcome->state.item)
    return;
  g_assert_true (inf_dht_item_open (&item, key, outcome->state.item, NULL));
  g_autoptr (GVariant) value = g_variant_ref_sink (
      g_variant_new_from_bytes (G_VARIANT_TYPE (INF_DHT_EPOCH_TYPE), item.value, FALSE));
  g_assert_true (inf_dht_epoch_from_variant (value, &epoch));
  g_autoptr (GBytes) known = epoch_to_bytes (&cluster->epoch);
  if (epoch.number == cluster->epoch.number)
    g_assert_true (g_bytes_equal (known, item.value));
  if (epoch.number <= cluster->epoch.number)
    return;
  g_assert_cmpuint (epoch.number, ==, cluster->epoch.number + 1);
  cluster->epoch = epoch;
  cluster->has_lost_disk = FALSE;
  for (guint i = 0; i < N_NODES; i++)
    if (below (4) > 0)
      fetch_epoch (NULL, &cluster->nodes[i]);
}

static void
propose_epoch (Node *proposer, const InfDhtMember *members, guint n_members)
{
  InfDhtEpoch epoch = cluster->epoch;
  InfDhtOrder order = { .action = INF_DHT_PUT, .is_conditional = TRUE };

  order.key = inf_dht_epoch_key (&epoch);
  inf_dht_epoch_succeed (&epoch, members, n_members);
  g_autoptr (GBytes) value = epoch_to_bytes (&epoch);
  order.item = inf_dht_item_sign (cluster->keypair, order.key, value, 0, 0);
  order.writer = *inf_keypair_get_peer_id (cluster->keypair);
  inf_dht_core_order (proposer->core, &order, cluster->now_us, on_epoch_decided,
                      g_strdup (order.key));
  inf_dht_order_clear (&order);
}

static void
begin_epoch (void)
{
  static const guint sizes[] = { 1, 3, 3, 4, 5 };
  guint n = 0, wanted = sizes[below (G_N_ELEMENTS (sizes))], first = (guint)below (N_NODES);
  InfDhtMember members[INF_DHT_MAX_MEMBERS];

  for (guint i = 0; i < N_NODES && n < wanted; i++)
    {
      const Node *node = &cluster->nodes[(first + i) % N_NODES];
      if (!node->is_up || inf_dht_replica_get_safe_after (node->replica) > node->saved)
        continue;
      members[n].id = node->id;
      members[n++].store = inf_dht_replica_get_store (node->replica);
    }
  if (n < wanted)
    return;
  for (guint i = 0; i < N_NODES; i++)
    if (cluster->nodes[i].is_up && below (3) == 0)
      propose_epoch (&cluster->nodes[i], members, n - (n > 3 && below (2)));
}

/* Trouble */

static void
toggle_node (void)
{
  Node *node = &cluster->nodes[below (N_NODES)];

  if (!node->is_up)
    {
      start_node (node);
      return;
    }
  /* The founder's disk is all there is at first. */
  gboolean loses_disk = cluster->faults.lost_disks && !cluster->has_lost_disk && below (4) == 0
                        && node != &cluster->nodes[0] && cluster->epoch.n_members >= 3
                        && has_settled (TRUE);
  kill_node (node);
  if (loses_disk)
    {
      g_hash_table_remove_all (node->disk);
      cluster->has_lost_disk = TRUE;
    }
}

static void
cut_wires (void)
{
  gboolean heals = below (2) == 0;

  for (guint i = 0; i < N_NODES; i++)
    for (guint j = 0; j < N_NODES; j++)
      cluster->is_cut[i][j] = !heals && i != j && below (3) == 0;
}

static void
make_trouble (void)
{
  push ((gint64)below (2 * G_USEC_PER_SEC), EVENT_TROUBLE, 0, 0, NULL);
  switch (below (4))
    {
    case 0:
    case 1:
      if (cluster->faults.crashes)
        toggle_node ();
      break;
    case 2:
      if (cluster->faults.partitions)
        cut_wires ();
      break;
    default:
      if (cluster->faults.epochs && has_settled (FALSE))
        begin_epoch ();
      break;
    }
}

static void
on_event (const InfEvent *event)
{
  Node *node = &cluster->nodes[event->to];
  gboolean is_current = node->is_up && node->life == event->from;

  switch (event->kind)
    {
    case EVENT_REQUEST:
      if (node->is_up)
        on_request (node, event->data);
      message_free (event->data);
      break;
    case EVENT_REPLY:
      if (node->is_up)
        on_reply (node, event->data, event->from);
      message_free (event->data);
      break;
    case EVENT_SAVED:
      if (is_current)
        on_saved (node);
      break;
    case EVENT_WAKE:
      if (!is_current || node->wake_us > cluster->now_us)
        break;
      node->wake_us = 0;
      inf_dht_core_wake (node->core, cluster->now_us);
      /* else nothing would expire any more */
      g_assert_cmpint (node->wake_us, >, 0);
      break;
    case EVENT_EPOCH:
      if (node->is_up)
        inf_dht_core_adopt (node->core, event->data, cluster->now_us);
      g_free (event->data);
      break;
    case EVENT_CLIENT:
      make_wish (event->to);
      break;
    default:
      make_trouble ();
    }
}

/**
 * dht_cluster_run:
 * @seed: gives the same run every time
 * @length_us: how long it is, by its own clock
 * @faults: what goes wrong
 * @ret: (out): what came of it
 */
void
dht_cluster_run (guint64 seed, gint64 length_us, const DhtFaults *faults, DhtRun *ret)
{
  static const guint8 seed_bytes[INF_SEED_SIZE_BYTES] = { 1 };
  Cluster self = { .random = { seed }, .now_us = 1, .faults = *faults, .run = ret };
  InfEvent event;

  memset (ret, 0, sizeof *ret);
  cluster = &self;
  self.events = inf_event_queue_new ();
  self.history = dht_history_new ();
  self.peeks = g_ptr_array_new_with_free_func ((GDestroyNotify)peek_free);
  self.wishes = g_ptr_array_new_with_free_func (g_free);
  self.keypair = inf_keypair_from_seed (seed_bytes);
  for (guint i = 0; i < N_NODES; i++)
    {
      Node *node = &self.nodes[i];
      for (guint j = 0; j < sizeof node->id.bytes; j++)
        node->id.bytes[j] = (guint8)below (256);
      node->disk
          = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, (GDestroyNotify)g_bytes_unref);
    }
  inf_dht_epoch_init_first (&self.epoch, &self.nodes[0].id);
  for (guint i = 0; i < N_NODES; i++)
    start_node (&self.nodes[i]);
  for (guint i = 0; i < N_CLIENTS; i++)
    push (0, EVENT_CLIENT, 0, i, NULL);
  push (0, EVENT_TROUBLE, 0, 0, NULL);

  while (self.now_us < length_us && inf_event_queue_pop (self.events, &event))
    {
      self.now_us = event.at_us;
      on_event (&event);
    }
  ret->violation = dht_history_find_violation (self.history);
  ret->n_epochs = self.epoch.number;

  while (inf_event_queue_pop (self.events, &event))
    if (event.kind == EVENT_REQUEST || event.kind == EVENT_REPLY)
      message_free (event.data);
    else if (event.kind == EVENT_EPOCH)
      g_free (event.data);
  for (guint i = 0; i < N_NODES; i++)
    {
      if (self.nodes[i].is_up)
        kill_node (&self.nodes[i]);
      g_hash_table_unref (self.nodes[i].disk);
      g_hash_table_unref (self.nodes[i].backup);
    }
  inf_event_queue_free (self.events);
  g_ptr_array_unref (self.peeks);
  g_ptr_array_unref (self.wishes);
  dht_history_free (self.history);
  inf_keypair_unref (self.keypair);
}
