#include "discovery/table/inf-dht-core.h"

#include "discovery/table/inf-dht-takeover.h"

#include <string.h>

/* Each key is a register that its owners agree on by themselves (CASPaxos; Rystsov 2018, section
 * 2.2). One of them, usually the first that is there, carries an order out:
 *
 *   waiting → preparing → done                          nothing to change, and a majority agrees
 *                       → accepting → done              a majority has it on disk
 *      ↑__________|___________|                         somebody else came between
 *
 * Preparing learns what the key has, accepting writes what it is to have: the same again where the
 * owners did not agree. A majority is one of all owners, dead ones too.
 *
 * An order whose accepting failed may have been carried out, by whoever finds its traces. So it
 * keeps the version that it tried first, knows it again by that, and before it says "no" it writes
 * over the traces.
 *
 * A deletion is a state without an item. Once every owner has it, they forget the key, and their
 * floors keep late messages from bringing it back (inf-dht-replica.c); in the paper (section 3.1)
 * the proposers' ages do that. */

#define PATIENCE_US (10 * (gint64)G_USEC_PER_SEC)
#define BUSY_US (50 * 1000)
#define LOOK_AFTER_US ((gint64)G_USEC_PER_SEC)

typedef enum
{
  PHASE_WAITING,
  PHASE_PREPARING,
  PHASE_ACCEPTING,
} Phase;

typedef struct
{
  guint64 id;
  InfDhtOrder order;
  gboolean collects; /* forgets a deletion, rather than to carry out an order */
  InfDhtDoneFunc done;
  gpointer done_data;
  gint64 give_up_us;
  gint64 retry_us;
  guint64 tried; /* the version that it has tried to make; 0: none yet */

  Phase phase;
  guint step;
  guint64 epoch;
  InfDhtMember owners[INF_DHT_MAX_MEMBERS];
  guint n_owners;
  guint64 number;
  gboolean has_answered[INF_DHT_MAX_MEMBERS];
  guint n_granted;
  guint n_busy;
  guint n_silent;

  /* What preparing has found */
  guint64 accepted;
  guint n_votes;
  guint64 floor;
  InfDhtState state;
  /* What comes of it once the state is accepted */
  InfDhtResult result;
} Operation;

struct _InfDhtCore
{
  InfDhtReplica *replica;
  InfDhtTakeovers *takeovers;
  InfPeerId self;
  InfDhtPort port;
  gpointer user_data;
  GHashTable *operations; /* id → Operation, those that run */
  GHashTable *queues;     /* key → GQueue of Operation: the first runs */
  guint64 last_id;
  gint64 look_us;
};

/* Orders of takeovers have the shard's number as id. */
#define FIRST_ID 1000

static void begin_operation (InfDhtCore *self, Operation *operation, gint64 now_us);

void
inf_dht_order_clear (InfDhtOrder *order)
{
  g_clear_pointer (&order->key, g_free);
  g_clear_pointer (&order->item, g_bytes_unref);
}

static void
operation_free (Operation *operation)
{
  inf_dht_order_clear (&operation->order);
  inf_dht_state_clear (&operation->state);
  g_free (operation);
}

static void
queue_free (gpointer queue)
{
  g_queue_free_full (queue, (GDestroyNotify)operation_free);
}

/**
 * inf_dht_core_new:
 * @replica: (transfer none): this node's part of the table, started
 * @self: this node
 * @port: what does the rest; does not call the core before it has returned
 * @user_data: for @port
 *
 * Returns: (transfer full): a core; wake it to begin with
 */
InfDhtCore *
inf_dht_core_new (InfDhtReplica *replica, const InfPeerId *self, const InfDhtPort *port,
                  gpointer user_data)
{
  InfDhtCore *core = g_new0 (InfDhtCore, 1);

  core->replica = replica;
  core->takeovers = inf_dht_takeovers_new (replica, self, port, user_data);
  core->self = *self;
  core->port = *port;
  core->user_data = user_data;
  core->operations = g_hash_table_new (g_int64_hash, g_int64_equal);
  core->queues = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, queue_free);
  core->last_id = FIRST_ID;
  return core;
}

/* Orders that are not done yet are dropped without a word. */
void
inf_dht_core_free (InfDhtCore *core)
{
  if (!core)
    return;
  inf_dht_takeovers_free (core->takeovers);
  g_hash_table_unref (core->operations);
  g_hash_table_unref (core->queues);
  g_free (core);
}

/* Ends every unfinished operation with %INF_DHT_UNCLEAR. The callbacks must not start new ones. */
void
inf_dht_core_abort (InfDhtCore *core)
{
  const InfDhtOutcome outcome = { .result = INF_DHT_UNCLEAR };
  GHashTableIter iter;
  GQueue *queue;

  g_hash_table_remove_all (core->operations);
  g_hash_table_iter_init (&iter, core->queues);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&queue))
    for (GList *item = queue->head; item; item = item->next)
      {
        const Operation *operation = item->data;
        if (operation->done)
          operation->done (&outcome, operation->done_data);
      }
  g_hash_table_remove_all (core->queues);
}

static void
finish_operation (InfDhtCore *self, Operation *operation, InfDhtResult result, gint64 now_us)
{
  g_autofree char *key = g_strdup (operation->order.key);
  GQueue *queue = g_hash_table_lookup (self->queues, key);
  const InfDhtOutcome outcome = {
    .result = result,
    .state = operation->state,
    .n_owners = operation->n_owners,
    .n_answering = operation->n_granted + operation->n_busy,
  };

  g_hash_table_remove (self->operations, &operation->id);
  if (operation->done)
    operation->done (&outcome, operation->done_data);
  operation_free (g_queue_pop_head (queue));

  Operation *next = g_queue_peek_head (queue);
  if (next)
    begin_operation (self, next, now_us);
  else
    g_hash_table_remove (self->queues, key);
}

static void
retry_later (InfDhtCore *self, Operation *operation, gint64 now_us, gint64 delay_us)
{
  operation->phase = PHASE_WAITING;
  operation->step++;
  operation->retry_us = now_us + delay_us;
  self->port.wake_at (operation->retry_us, self->user_data);
}

/* Two that outbid each other must not do so in step. */
static gint64
draw_delay_us (InfDhtCore *self, const Operation *operation)
{
  guint64 draw = operation->number * 7919 + self->self.bytes[0] * 4099;

  return BUSY_US / 8 + (gint64)(draw % BUSY_US);
}

/* A majority can't be had in this round. */
static void
fail_round (InfDhtCore *self, Operation *operation, gint64 now_us)
{
  gboolean may_succeed = operation->n_busy > 0 || operation->tried;

  if (now_us >= operation->give_up_us || !may_succeed)
    finish_operation (self, operation, operation->tried ? INF_DHT_UNCLEAR : INF_DHT_NO_MAJORITY,
                      now_us);
  else
    retry_later (self, operation, now_us, draw_delay_us (self, operation));
}

static void
ask_owners (InfDhtCore *self, Operation *operation, const InfDhtRequest *request)
{
  const InfDhtTicket ticket = { .id = operation->id, .step = operation->step };

  for (guint i = 0; i < operation->n_owners; i++)
    if (!operation->has_answered[i])
      self->port.ask (&operation->owners[i].id, request, ticket, self->user_data);
}

static void
begin_step (Operation *operation, Phase phase)
{
  operation->phase = phase;
  operation->step++;
  operation->n_granted = operation->n_busy = operation->n_silent = 0;
  memset (operation->has_answered, 0, sizeof operation->has_answered);
}

/* Asks this node first: so the number is on disk before others hear it, and none is used twice. */
static void
begin_operation (InfDhtCore *self, Operation *operation, gint64 now_us)
{
  const InfDhtEpoch *epoch = inf_dht_replica_get_epoch (self->replica);
  guint shard = inf_dht_shard_of (operation->order.key);

  g_hash_table_insert (self->operations, &operation->id, operation);
  operation->n_owners = inf_dht_owners_of_key (epoch, operation->order.key, operation->owners);
  if (operation->n_owners == 0 || !inf_dht_replica_is_owner (self->replica, shard))
    {
      finish_operation (self, operation, operation->tried ? INF_DHT_UNCLEAR : INF_DHT_NOT_OWNER,
                        now_us);
      return;
    }
  if (now_us >= operation->give_up_us)
    {
      finish_operation (self, operation, operation->tried ? INF_DHT_UNCLEAR : INF_DHT_NO_MAJORITY,
                        now_us);
      return;
    }
  if (!inf_dht_replica_is_ready (self->replica, shard))
    {
      retry_later (self, operation, now_us, BUSY_US);
      return;
    }
  begin_step (operation, PHASE_PREPARING);
  operation->epoch = epoch->number;
  operation->number = inf_dht_replica_next_number (self->replica);
  operation->accepted = operation->floor = 0;
  operation->n_votes = 0;
  inf_dht_state_clear (&operation->state);

  const InfDhtRequest request = {
    .verb = INF_DHT_PREPARE,
    .epoch = operation->epoch,
    .key = operation->order.key,
    .number = operation->number,
  };
  self->port.ask (&self->self, &request,
                  (InfDhtTicket){ .id = operation->id, .step = operation->step }, self->user_data);
}

static void
accept_state (InfDhtCore *self, Operation *operation, InfDhtResult result)
{
  const InfDhtRequest request = {
    .verb = INF_DHT_ACCEPT,
    .epoch = operation->epoch,
    .key = operation->order.key,
    .number = operation->number,
    .state = operation->state,
  };

  operation->result = result;
  begin_step (operation, PHASE_ACCEPTING);
  ask_owners (self, operation, &request);
}

/* The key keeps what it has. Where a majority has voted for that, or none was ever asked to vote
 * for anything, it is agreed on. */
static void
keep_state (InfDhtCore *self, Operation *operation, InfDhtResult result, gint64 now_us)
{
  gboolean is_agreed
      = operation->accepted == 0 || operation->n_votes >= operation->n_owners / 2 + 1;

  if (is_agreed && !operation->tried && !operation->collects)
    finish_operation (self, operation, result, now_us);
  else
    accept_state (self, operation, result);
}

static void
change_state (InfDhtCore *self, Operation *operation)
{
  const InfDhtOrder *order = &operation->order;
  gboolean is_put = order->action == INF_DHT_PUT;

  if (!operation->tried)
    operation->tried = operation->number;
  const InfDhtState state = {
    .version = operation->tried,
    .item = is_put ? order->item : NULL,
    .writer = order->writer,
    .ttl_s = is_put ? order->ttl_s : 0,
  };
  inf_dht_state_copy (&operation->state, &state);
  accept_state (self, operation, INF_DHT_DONE);
}

/* A majority has said what the key has. */
static void
decide_on_order (InfDhtCore *self, Operation *operation, gint64 now_us)
{
  const InfDhtOrder *order = &operation->order;
  const InfDhtState *state = &operation->state;
  guint64 current = state->item ? state->version : 0;
  guint64 last = operation->accepted ? state->version : operation->floor;

  if (operation->collects)
    {
      if (state->item || state->version != order->if_version)
        finish_operation (self, operation, INF_DHT_CONFLICT, now_us);
      else
        keep_state (self, operation, INF_DHT_DONE, now_us);
    }
  else if (operation->tried && operation->accepted && state->version == operation->tried)
    keep_state (self, operation, INF_DHT_DONE, now_us);
  else if (operation->tried && last > operation->tried)
    /* Others have written since; whether over this change or without it can't be told. */
    finish_operation (self, operation, INF_DHT_UNCLEAR, now_us);
  else if (order->action == INF_DHT_GET)
    keep_state (self, operation, INF_DHT_DONE, now_us);
  else if (order->is_conditional && order->if_version != current)
    keep_state (self, operation, INF_DHT_CONFLICT, now_us);
  else if (order->action == INF_DHT_DELETE && !state->item)
    keep_state (self, operation, INF_DHT_ABSENT, now_us);
  else
    change_state (self, operation);
}

static void
take_promise (Operation *operation, const InfDhtReply *reply)
{
  operation->floor = MAX (operation->floor, reply->floor);
  if (reply->accepted > operation->accepted)
    {
      operation->accepted = reply->accepted;
      operation->n_votes = 0;
      inf_dht_state_copy (&operation->state, &reply->state);
    }
  if (reply->accepted && reply->accepted == operation->accepted)
    operation->n_votes += reply->is_vote;
}

/* The first promise is this node's own. */
static void
ask_others (InfDhtCore *self, Operation *operation)
{
  const InfDhtRequest request = {
    .verb = INF_DHT_PREPARE,
    .epoch = operation->epoch,
    .key = operation->order.key,
    .number = operation->number,
    .known = operation->accepted,
  };

  ask_owners (self, operation, &request);
}

static void
forget_key (InfDhtCore *self, Operation *operation)
{
  const InfDhtRequest request = {
    .verb = INF_DHT_FORGET,
    .epoch = operation->epoch,
    .key = operation->order.key,
    .number = operation->number,
  };

  begin_step (operation, PHASE_WAITING);
  ask_owners (self, operation, &request);
}

static void
on_vote (InfDhtCore *self, Operation *operation, gint64 now_us)
{
  guint majority = operation->n_owners / 2 + 1;
  guint n_refused = operation->n_busy + operation->n_silent;
  gboolean needs_all = operation->collects && operation->phase == PHASE_ACCEPTING;
  guint n_needed = needs_all ? operation->n_owners : majority;

  if (operation->n_granted >= n_needed)
    {
      if (operation->phase == PHASE_PREPARING)
        {
          decide_on_order (self, operation, now_us);
          return;
        }
      if (operation->collects)
        forget_key (self, operation);
      finish_operation (self, operation, operation->result, now_us);
    }
  else if (n_refused > operation->n_owners - n_needed
           || (operation->phase == PHASE_PREPARING && operation->n_granted == 0))
    {
      if (operation->collects)
        finish_operation (self, operation, INF_DHT_NO_MAJORITY, now_us);
      else
        fail_round (self, operation, now_us);
    }
  else if (operation->phase == PHASE_PREPARING && operation->n_granted + n_refused == 1)
    ask_others (self, operation);
}

/* A doubled message is one vote. */
static gboolean
is_first_answer (Operation *operation, const InfPeerId *owner)
{
  for (guint i = 0; i < operation->n_owners; i++)
    if (inf_peer_id_equal (&operation->owners[i].id, owner))
      {
        gboolean is_first = !operation->has_answered[i];
        operation->has_answered[i] = TRUE;
        return is_first;
      }
  return FALSE;
}

/**
 * inf_dht_core_take_reply:
 * @ticket: of the question
 * @owner: who was asked
 * @reply: (nullable): the answer; %NULL when there was none
 * @now_us: monotonic time
 */
void
inf_dht_core_take_reply (InfDhtCore *core, InfDhtTicket ticket, const InfPeerId *owner,
                         const InfDhtReply *reply, gint64 now_us)
{
  Operation *operation;

  if (reply)
    inf_dht_replica_see_number (core->replica, reply->clock);
  if (reply && reply->epoch > inf_dht_replica_get_epoch (core->replica)->number)
    core->port.fetch_epoch (owner, core->user_data);
  if (ticket.id < INF_DHT_N_SHARDS)
    {
      inf_dht_takeovers_take_reply (core->takeovers, ticket, reply, now_us);
      return;
    }
  operation = g_hash_table_lookup (core->operations, &ticket.id);
  if (!operation || operation->step != ticket.step || !is_first_answer (operation, owner))
    return;
  if (!reply)
    operation->n_silent++;
  else if (reply->verdict != INF_DHT_GRANTED)
    operation->n_busy++;
  else
    {
      operation->n_granted++;
      if (operation->phase == PHASE_PREPARING)
        take_promise (operation, reply);
    }
  on_vote (core, operation, now_us);
}

static void
add_operation (InfDhtCore *self, Operation *operation, gint64 now_us)
{
  GQueue *queue = g_hash_table_lookup (self->queues, operation->order.key);

  operation->id = ++self->last_id;
  operation->give_up_us = now_us + PATIENCE_US;
  if (!queue)
    {
      queue = g_queue_new ();
      g_hash_table_insert (self->queues, g_strdup (operation->order.key), queue);
    }
  g_queue_push_tail (queue, operation);
  if (queue->length == 1)
    begin_operation (self, operation, now_us);
}

/**
 * inf_dht_core_order:
 * @order: what to do
 * @now_us: monotonic time
 * @done: called once, perhaps before this returns, within some seconds
 * @done_data: for @done
 *
 * Orders about one key are carried out one after the other.
 */
void
inf_dht_core_order (InfDhtCore *core, const InfDhtOrder *order, gint64 now_us, InfDhtDoneFunc done,
                    gpointer done_data)
{
  Operation *operation = g_new0 (Operation, 1);

  operation->order = *order;
  operation->order.key = g_strdup (order->key);
  operation->order.item = order->item ? g_bytes_ref (order->item) : NULL;
  operation->done = done;
  operation->done_data = done_data;
  add_operation (core, operation, now_us);
}

/**
 * inf_dht_core_answer:
 * @asker: who asks
 * @request: what for
 * @now_us: monotonic time
 * @ret: (out): the answer, to be cleared
 *
 * Returns: the write that must be on disk before @ret is sent
 */
guint64
inf_dht_core_answer (InfDhtCore *core, const InfPeerId *asker, const InfDhtRequest *request,
                     gint64 now_us, InfDhtReply *ret)
{
  if (request->epoch > inf_dht_replica_get_epoch (core->replica)->number)
    core->port.fetch_epoch (asker, core->user_data);
  return inf_dht_replica_answer (core->replica, asker, request, now_us, ret);
}

/**
 * inf_dht_core_adopt:
 * @epoch: an epoch that was decided on
 * @now_us: monotonic time
 *
 * Returns: whether it is news
 */
gboolean
inf_dht_core_adopt (InfDhtCore *core, const InfDhtEpoch *epoch, gint64 now_us)
{
  if (!inf_dht_replica_adopt (core->replica, epoch))
    return FALSE;
  inf_dht_takeovers_begin (core->takeovers, now_us);
  return TRUE;
}

/* Whether no owner before this one is there to do it. */
static gboolean
is_first_there (InfDhtCore *self, const char *key)
{
  const InfDhtEpoch *epoch = inf_dht_replica_get_epoch (self->replica);
  InfDhtMember owners[INF_DHT_MAX_MEMBERS];
  guint n = inf_dht_owners_of_key (epoch, key, owners);

  for (guint i = 0; i < n; i++)
    if (inf_peer_id_equal (&owners[i].id, &self->self))
      return TRUE;
    else if (self->port.is_alive (&owners[i].id, self->user_data))
      return FALSE;
  return FALSE;
}

typedef struct
{
  InfDhtCore *core;
  gint64 now_us;
} Look;

/* An expired item is deleted; a deletion is collected. */
static void
on_due (const char *key, const InfDhtState *state, gpointer user_data)
{
  const Look *look = user_data;

  if (!is_first_there (look->core, key))
    return;
  Operation *operation = g_new0 (Operation, 1);
  operation->order.action = INF_DHT_DELETE;
  operation->order.key = g_strdup (key);
  operation->order.is_conditional = TRUE;
  operation->order.if_version = state->version;
  operation->collects = state->item == NULL;
  add_operation (look->core, operation, look->now_us);
}

/**
 * inf_dht_core_wake:
 * @now_us: monotonic time
 *
 * To be called at the start, and when the core has asked for it.
 */
void
inf_dht_core_wake (InfDhtCore *core, gint64 now_us)
{
  g_autoptr (GList) running = g_hash_table_get_values (core->operations);
  g_autoptr (GArray) ids = g_array_new (FALSE, FALSE, sizeof (guint64));

  for (GList *l = running; l; l = l->next)
    {
      const Operation *operation = l->data;
      if (operation->phase == PHASE_WAITING && operation->retry_us <= now_us)
        g_array_append_val (ids, operation->id);
      else if (operation->phase == PHASE_WAITING)
        core->port.wake_at (operation->retry_us, core->user_data);
    }
  /* One may end another that waits for the same key. */
  for (guint i = 0; i < ids->len; i++)
    {
      Operation *operation
          = g_hash_table_lookup (core->operations, &g_array_index (ids, guint64, i));
      if (operation)
        begin_operation (core, operation, now_us);
    }
  if (core->look_us == 0)
    inf_dht_takeovers_begin (core->takeovers, now_us);
  else
    inf_dht_takeovers_wake (core->takeovers, now_us);
  if (now_us >= core->look_us)
    {
      Look look = { core, now_us };
      inf_dht_replica_list_due (core->replica, now_us, on_due, &look);
      core->look_us = now_us + LOOK_AFTER_US;
    }
  core->port.wake_at (core->look_us, core->user_data);
}
