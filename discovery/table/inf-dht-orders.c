#include "discovery/table/inf-dht-private.h"

#include "common/inf-error.h"
#include "discovery/table/inf-dht-codec.h"
#include "discovery/table/inf-dht-order-message.h"
#include "discovery/table/inf-dht-peek.h"

#include <string.h>

/* Routes requests to the table. Each order goes to the first live owner of its key, who carries it
 * out. Another owner is tried only if it is certain that nothing has changed. A read first looks
 * whether a majority of the owners has the same. */

#define PATIENCE_US (10 * (gint64)G_USEC_PER_SEC)
#define ORDER_TIMEOUT_MS 12000
/* Short, since an order gets by without an owner that is stuck. */
#define PEEK_TIMEOUT_MS 1000
#define AGAIN_MS 100
#define WATCH_TIMEOUT_MS 60000
#define WATCH_S 50
#define MAX_WATCHES 1024
/* A link carries 256 calls at a time, and those that wait for a change must leave room for all
 * others. Further watches of this node ask again and again. */
#define MAX_WAITING_CALLS 128
#define POLL_MS 1000
/* Of each member's values, at each of their owners; as much again for those of its jobs */
#define QUOTA_BYTES (16 * 1024 * 1024)

/* An order of this node */
typedef struct
{
  InfDht *dht;
  InfDhtOrder order;
  gboolean may_be_old;
  gboolean is_watch; /* until the version is another than the order's */
  gint64 give_up_us;
  InfPeerId owners[INF_DHT_MAX_OWNERS];
  guint n_owners;
  guint owner; /* who is asked */
  InfDhtPeek peek;
  GError *last_error;
  guint timer;
} Ask;

/* The question to one of the owners that a read peeks at */
typedef struct
{
  GTask *task;
  guint index;
} Peeking;

/* A peer that waits for a key to change */
typedef struct
{
  InfDht *dht;
  char *key;
  InfLinkCall *call;
  guint timer;
} Watch;

static void begin_ask (GTask *task);

void
inf_dht_entry_clear (InfDhtEntry *entry)
{
  inf_dht_item_clear (&entry->item);
}

static void
entry_free (gpointer entry)
{
  inf_dht_entry_clear (entry);
  g_free (entry);
}

static void
ask_free (gpointer data)
{
  Ask *ask = data;

  if (ask->timer)
    g_source_remove (ask->timer);
  g_clear_error (&ask->last_error);
  inf_dht_peek_clear (&ask->peek);
  inf_dht_order_clear (&ask->order);
  inf_dht_unref (ask->dht);
  g_free (ask);
}

/* A deletion has a version too, until it is forgotten. Who asks need not know. */
static guint64
current_version (const InfDhtState *state)
{
  return state->item ? state->version : 0;
}

/* Asking */

static gboolean
begin_again (gpointer user_data)
{
  GTask *task = user_data;
  Ask *ask = g_task_get_task_data (task);

  ask->timer = 0;
  begin_ask (task);
  return G_SOURCE_REMOVE;
}

static void
ask_again_later (GTask *task, guint delay_ms)
{
  Ask *ask = g_task_get_task_data (task);

  ask->timer = g_timeout_add_full (G_PRIORITY_DEFAULT, delay_ms, begin_again, g_object_ref (task),
                                   g_object_unref);
}

static void
return_state (GTask *task, const InfDhtState *state, gboolean is_stale)
{
  Ask *ask = g_task_get_task_data (task);
  InfDhtEntry *entry = g_new0 (InfDhtEntry, 1);
  GError *error = NULL;

  entry->version = ask->order.action == INF_DHT_PUT ? state->version : current_version (state);
  entry->is_stale = is_stale;
  if (!state->item || ask->order.action != INF_DHT_GET
      || inf_dht_item_open (&entry->item, ask->order.key, state->item, &error))
    {
      g_task_return_pointer (task, entry, entry_free);
      return;
    }
  g_free (entry);
  g_task_return_error (task, error);
}

static void
return_conflict (GTask *task, const InfDhtState *state)
{
  const Ask *ask = g_task_get_task_data (task);

  if (state->item)
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_EXISTS,
                             "version conflict: '%s' now has version %" G_GUINT64_FORMAT
                             "; nothing was changed",
                             ask->order.key, state->version);
  else
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_EXISTS,
                             "version conflict: '%s' no longer exists; nothing was changed",
                             ask->order.key);
}

static void
return_unclear (GTask *task)
{
  const Ask *ask = g_task_get_task_data (task);

  g_task_return_new_error (task, INF_ERROR, INF_ERROR_TIMED_OUT,
                           "too few replicas of '%s' responded, so the change may or may not have "
                           "been applied; read the key before retrying",
                           ask->order.key);
}

/* A request can outlive inf_dht_stop(), after which the links and the gossip service may be freed.
 * Call this before using either from a callback. */
static gboolean
return_if_stopped (GTask *task)
{
  const Ask *ask = g_task_get_task_data (task);

  if (ask->dht->error)
    g_task_return_error (task, g_error_copy (ask->dht->error));
  return ask->dht->error != NULL;
}

/* This owner has changed nothing: perhaps the next one can. */
static void
try_next_owner (GTask *task)
{
  Ask *ask = g_task_get_task_data (task);

  if (g_task_return_error_if_cancelled (task) || return_if_stopped (task))
    return;
  if (++ask->owner < ask->n_owners)
    begin_ask (task);
  else if (g_get_monotonic_time () >= ask->give_up_us)
    g_task_return_error (task, g_steal_pointer (&ask->last_error));
  else
    {
      /* Others may keep the table by now. */
      inf_dht_news_ask_around (ask->dht);
      ask->n_owners = 0;
      ask_again_later (task, AGAIN_MS);
    }
}

static void
fail_owner (GTask *task, GError *error)
{
  Ask *ask = g_task_get_task_data (task);

  g_clear_error (&ask->last_error);
  ask->last_error = error;
  try_next_owner (task);
}

static void
look_again_later (GTask *task, guint delay_ms)
{
  Ask *ask = g_task_get_task_data (task);

  ask->give_up_us = g_get_monotonic_time () + PATIENCE_US;
  ask->n_owners = 0;
  ask_again_later (task, delay_ms);
}

static void
on_changed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  Ask *ask = g_task_get_task_data (task);
  g_autoptr (GBytes) bytes = inf_links_call_finish (INF_LINKS (source), result, NULL);

  ask->dht->n_waiting_calls--;
  look_again_later (task, AGAIN_MS);
}

static void
wait_for_change (GTask *task)
{
  const Ask *ask = g_task_get_task_data (task);

  if (return_if_stopped (task))
    return;
  g_autoptr (InfEndpoint) endpoint = inf_dht_find_endpoint (ask->dht, &ask->owners[ask->owner]);
  g_autoptr (GBytes) bytes = inf_dht_order_encode (&ask->order);

  ask->dht->n_waiting_calls++;
  inf_links_call_async (ask->dht->links, endpoint, INF_DHT_METHOD_WATCH, bytes, WATCH_TIMEOUT_MS,
                        g_task_get_cancellable (task), on_changed, g_object_ref (task));
}

static void
take_outcome (GTask *task, const InfDhtOutcome *outcome)
{
  Ask *ask = g_task_get_task_data (task);

  switch (outcome->result)
    {
    case INF_DHT_DONE:
      if (!ask->is_watch || current_version (&outcome->state) != ask->order.if_version)
        return_state (task, &outcome->state, FALSE);
      else if (ask->dht->n_waiting_calls < MAX_WAITING_CALLS)
        wait_for_change (task);
      else
        look_again_later (task, POLL_MS);
      break;
    case INF_DHT_ABSENT:
      g_task_return_new_error (task, INF_ERROR, INF_ERROR_NOT_FOUND, "key '%s' not found",
                               ask->order.key);
      break;
    case INF_DHT_CONFLICT:
      return_conflict (task, &outcome->state);
      break;
    case INF_DHT_NOT_OWNER:
      inf_dht_news_exchange (ask->dht, &ask->owners[ask->owner]);
      fail_owner (task,
                  g_error_new (INF_ERROR, INF_ERROR_UNREACHABLE,
                               "key '%s' is moving to other replicas; try again", ask->order.key));
      break;
    case INF_DHT_NO_MAJORITY:
      /* It has tried for as long as that makes sense. */
      g_task_return_new_error (task, INF_ERROR, INF_ERROR_UNREACHABLE,
                               "only %u of %u replicas of '%s' responded, but %u are required; "
                               "nothing was changed; run 'infinity dht replicas %s' to list them",
                               outcome->n_answering, outcome->n_owners, ask->order.key,
                               outcome->n_owners / 2 + 1, ask->order.key);
      break;
    default:
      if (ask->order.action == INF_DHT_GET)
        fail_owner (task,
                    g_error_new (INF_ERROR, INF_ERROR_UNREACHABLE,
                                 "cannot read '%s': too few replicas responded", ask->order.key));
      else
        return_unclear (task);
    }
}

static void
on_answered (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  const Ask *ask = g_task_get_task_data (task);
  GError *error = NULL;
  g_autoptr (GBytes) bytes = inf_links_call_finish (INF_LINKS (source), result, &error);
  InfDhtOutcome outcome;

  if (bytes && inf_dht_outcome_decode (&outcome, bytes, &error))
    {
      take_outcome (task, &outcome);
      inf_dht_state_clear (&outcome.state);
    }
  /* A replica that is still starting has done nothing. */
  else if (inf_error_is_refused (error) || inf_error_is_not_found (error))
    fail_owner (task, error);
  else if (!inf_error_is_unreachable (error)
           && !g_error_matches (error, INF_ERROR, INF_ERROR_TIMED_OUT))
    g_task_return_error (task, error);
  else if (ask->order.action == INF_DHT_GET)
    fail_owner (task, error);
  else
    {
      g_error_free (error);
      return_unclear (task);
    }
}

static void
send_order (GTask *task)
{
  const Ask *ask = g_task_get_task_data (task);

  if (return_if_stopped (task))
    return;
  g_autoptr (InfEndpoint) endpoint = inf_dht_find_endpoint (ask->dht, &ask->owners[ask->owner]);
  g_autoptr (GBytes) bytes = inf_dht_order_encode (&ask->order);

  inf_links_call_async (ask->dht->links, endpoint, INF_DHT_METHOD_ORDER, bytes, ORDER_TIMEOUT_MS,
                        g_task_get_cancellable (task), on_answered, g_object_ref (task));
}

static void
on_peeked (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Peeking *peeking = user_data;
  g_autoptr (GTask) task = peeking->task;
  Ask *ask = g_task_get_task_data (task);
  g_autoptr (GBytes) bytes = inf_links_call_finish (INF_LINKS (source), result, NULL);
  g_auto (InfDhtReply) reply = { 0 };
  gboolean has_reply = bytes && inf_dht_reply_decode (&reply, bytes, NULL);

  if (has_reply && reply.verdict == INF_DHT_OTHER_EPOCH)
    inf_dht_news_exchange (ask->dht, &ask->owners[peeking->index]);
  if (!inf_dht_peek_take_reply (&ask->peek, peeking->index, has_reply ? &reply : NULL))
    return;
  if (ask->peek.is_agreed)
    take_outcome (task, &(InfDhtOutcome){ .result = INF_DHT_DONE, .state = ask->peek.state });
  else
    send_order (task);
}

/* Returns: whether enough owners are there for that */
static gboolean
peek_at_owners (GTask *task)
{
  Ask *ask = g_task_get_task_data (task);
  guint64 epoch = inf_dht_replica_get_epoch (ask->dht->replica)->number;

  inf_dht_peek_begin (&ask->peek, ask->n_owners);
  if (ask->n_owners == 0 || !inf_dht_is_there (ask->dht, &ask->owners[ask->peek.n_asked - 1]))
    return FALSE;
  for (guint i = 0; i < ask->peek.n_asked; i++)
    {
      const InfDhtRequest request = inf_dht_peek_make_request (i, epoch, ask->order.key);
      g_autoptr (InfEndpoint) endpoint = inf_dht_find_endpoint (ask->dht, &ask->owners[i]);
      g_autoptr (GBytes) bytes = inf_dht_request_encode (&request);
      const Peeking peeking = { g_object_ref (task), i };

      inf_links_call_async (ask->dht->links, endpoint, INF_DHT_METHOD_VOTE, bytes, PEEK_TIMEOUT_MS,
                            g_task_get_cancellable (task), on_peeked,
                            g_memdup2 (&peeking, sizeof peeking));
    }
  return TRUE;
}

static void
on_linked (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  GError *error = NULL;

  if (inf_links_connect_finish (INF_LINKS (source), result, &error))
    send_order (task);
  else
    fail_owner (task, error);
}

/* Those that are there first, each in the order in which all see them. */
static void
find_owners (Ask *ask)
{
  InfPeerId owners[INF_DHT_MAX_OWNERS];
  guint n = inf_dht_find_owners (ask->dht, ask->order.key, owners);

  ask->owner = ask->n_owners = 0;
  for (guint pass = 0; pass < 2; pass++)
    for (guint i = 0; i < n; i++)
      if (inf_dht_is_there (ask->dht, &owners[i]) == (pass == 0))
        ask->owners[ask->n_owners++] = owners[i];
}

/* A change needs the link first: without one, it is sure that nothing was changed. */
static void
begin_ask (GTask *task)
{
  Ask *ask = g_task_get_task_data (task);

  if (g_task_return_error_if_cancelled (task) || return_if_stopped (task))
    return;
  if (ask->n_owners == 0)
    find_owners (ask);
  if (ask->may_be_old)
    {
      g_auto (InfDhtState) state = { 0 };
      if (inf_dht_replica_lookup (ask->dht->replica, ask->order.key, &state))
        {
          return_state (task, &state, TRUE);
          return;
        }
    }
  if (ask->order.action == INF_DHT_GET)
    {
      if (ask->owner > 0 || !peek_at_owners (task))
        send_order (task);
      return;
    }
  g_autoptr (InfEndpoint) endpoint = inf_dht_find_endpoint (ask->dht, &ask->owners[ask->owner]);
  inf_links_connect_async (ask->dht->links, endpoint, g_task_get_cancellable (task), on_linked,
                           g_object_ref (task));
}

static GTask *
ask_new (InfDht *dht, InfDhtAction action, const char *key, const guint64 *if_version,
         GCancellable *cancellable, GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (NULL, cancellable, callback, user_data);
  Ask *ask = g_new0 (Ask, 1);

  ask->dht = inf_dht_ref (dht);
  ask->order.action = action;
  ask->order.key = g_strdup (key);
  ask->order.is_conditional = if_version != NULL;
  ask->order.if_version = if_version ? *if_version : 0;
  ask->give_up_us = g_get_monotonic_time () + PATIENCE_US;
  g_task_set_task_data (task, ask, ask_free);
  return task;
}

/* Takes @task. */
static void
start_ask (GTask *task)
{
  const Ask *ask = g_task_get_task_data (task);
  GError *error = NULL;

  if (!inf_dht_key_check (ask->order.key, &error)
      || (ask->order.action != INF_DHT_GET
          && !inf_dht_key_may_write (ask->order.key, inf_dht_get_self (ask->dht), &error)))
    g_task_return_error (task, error);
  else if (ask->dht->core || ask->dht->error)
    begin_ask (task);
  else
    {
      g_ptr_array_add (ask->dht->early, task);
      return;
    }
  g_object_unref (task);
}

/**
 * inf_dht_get_async:
 * @may_be_old: whether what this node has itself will do, if it keeps the key
 * @cancellable: (nullable): gives up
 * @callback: when it is known
 * @user_data: for @callback
 */
void
inf_dht_get_async (InfDht *dht, const char *key, gboolean may_be_old, GCancellable *cancellable,
                   GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = ask_new (dht, INF_DHT_GET, key, NULL, cancellable, callback, user_data);
  Ask *ask = g_task_get_task_data (task);

  ask->may_be_old = may_be_old;
  start_ask (task);
}

/**
 * inf_dht_put_async:
 * @key: a key that this node may write
 * @value: at most %INF_DHT_VALUE_MAX_BYTES
 * @ttl_s: for how long; 0: for good
 * @if_version: (nullable): the version that it must have; 0: nothing
 * @cancellable: (nullable): gives up; it may be changed all the same
 * @callback: when a majority of its owners has it on disk
 * @user_data: for @callback
 */
void
inf_dht_put_async (InfDht *dht, const char *key, GBytes *value, guint32 ttl_s,
                   const guint64 *if_version, GCancellable *cancellable,
                   GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = ask_new (dht, INF_DHT_PUT, key, if_version, cancellable, callback, user_data);
  Ask *ask = g_task_get_task_data (task);

  if (g_bytes_get_size (value) > INF_DHT_VALUE_MAX_BYTES)
    {
      g_task_return_new_error (task, INF_ERROR, INF_ERROR_TOO_LARGE,
                               "the value is too large (%zu bytes; the limit is %d); share it with "
                               "'infinity files add' and store its hash instead",
                               g_bytes_get_size (value), INF_DHT_VALUE_MAX_BYTES);
      g_object_unref (task);
      return;
    }
  ask->order.item = inf_dht_item_sign (dht->keypair, key, value, ttl_s, g_get_real_time ());
  start_ask (task);
}

/**
 * inf_dht_delete_async:
 * @key: a key that this node may write
 * @if_version: (nullable): the version that it must have
 * @cancellable: (nullable): gives up; it may be deleted all the same
 * @callback: when it is done
 * @user_data: for @callback
 */
void
inf_dht_delete_async (InfDht *dht, const char *key, const guint64 *if_version,
                      GCancellable *cancellable, GAsyncReadyCallback callback, gpointer user_data)
{
  start_ask (ask_new (dht, INF_DHT_DELETE, key, if_version, cancellable, callback, user_data));
}

/**
 * inf_dht_watch_async:
 * @version: the version that is known; 0: nothing
 * @cancellable: (nullable): gives up
 * @callback: when the key has another version
 * @user_data: for @callback
 */
void
inf_dht_watch_async (InfDht *dht, const char *key, guint64 version, GCancellable *cancellable,
                     GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = ask_new (dht, INF_DHT_GET, key, &version, cancellable, callback, user_data);
  Ask *ask = g_task_get_task_data (task);

  ask->is_watch = TRUE;
  start_ask (task);
}

/**
 * inf_dht_finish:
 * @ret: (out): what the key has now, after a change only its version; to be cleared
 * @error: #INF_ERROR_NOT_FOUND when there was nothing to delete; #INF_ERROR_EXISTS when it has
 *   another version; #INF_ERROR_UNREACHABLE when too few owners answer; #INF_ERROR_TIMED_OUT when
 *   it may have been changed or not; #INF_ERROR_CORRUPT when its writer did not sign it;
 *   #INF_ERROR_DENIED, #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 */
gboolean
inf_dht_finish (GAsyncResult *result, InfDhtEntry *ret, GError **error)
{
  g_autofree InfDhtEntry *entry = g_task_propagate_pointer (G_TASK (result), error);

  if (!entry)
    return FALSE;
  *ret = *entry;
  return TRUE;
}

/**
 * inf_dht_find_owners:
 * @dht: a table that is ready
 * @ret_owners: (out): who has it
 *
 * Returns: how many that are
 */
guint
inf_dht_find_owners (InfDht *dht, const char *key, InfPeerId ret_owners[3])
{
  InfDhtMember owners[INF_DHT_MAX_MEMBERS];
  guint n;

  if (!dht->replica || inf_dht_shard_of (key) == INF_DHT_N_SHARDS)
    return 0;
  n = inf_dht_owners_of_key (inf_dht_replica_get_epoch (dht->replica), key, owners);
  for (guint i = 0; i < n; i++)
    ret_owners[i] = owners[i].id;
  return n;
}

/* Carrying out what others ask */

static void
on_done (const InfDhtOutcome *outcome, gpointer user_data)
{
  InfLinkCall *call = user_data;
  g_autoptr (GBytes) reply = inf_dht_outcome_encode (outcome);

  inf_link_call_return (call, reply);
}

/* Who has put a value need not be sent it. */
static void
on_put (const InfDhtOutcome *outcome, gpointer call)
{
  InfDhtOutcome told = *outcome;

  if (told.result == INF_DHT_DONE)
    told.state.item = NULL;
  on_done (&told, call);
}

/* A put that this node, as an owner, merges with what the key has. It guesses that there is
 * nothing; where its condition fails, it learns what there is, and merges again. */
typedef struct
{
  InfDht *dht;
  InfLinkCall *call;
  char *key;
  InfDhtItem offered;
} Merger;

static void merge_with (Merger *merger, const InfDhtState *state);

static void
merger_free (gpointer data)
{
  Merger *merger = data;

  inf_dht_item_clear (&merger->offered);
  g_free (merger->key);
  g_free (merger);
}

static void
on_merged (const InfDhtOutcome *outcome, gpointer user_data)
{
  Merger *merger = user_data;

  if (outcome->result == INF_DHT_CONFLICT)
    {
      merge_with (merger, &outcome->state);
      return;
    }
  on_put (outcome, merger->call);
  g_hash_table_remove (merger->dht->mergers, merger);
}

static void
merge_with (Merger *merger, const InfDhtState *state)
{
  InfDht *self = merger->dht;
  g_auto (InfDhtItem) kept = { 0 };
  g_autoptr (GError) error = NULL;

  /* What was forged counts as nothing. */
  if (state->item)
    inf_dht_item_open (&kept, merger->key, state->item, NULL);
  g_autoptr (GBytes) value = self->merge (merger->key, &merger->offered.writer, kept.value,
                                          merger->offered.value, &error);
  if (!value)
    {
      inf_link_call_return_error (merger->call, error);
      g_hash_table_remove (merger->dht->mergers, merger);
      return;
    }
  g_auto (InfDhtOrder) order = {
    .action = INF_DHT_PUT,
    .key = g_strdup (merger->key),
    .is_conditional = TRUE,
    .if_version = current_version (state),
    .item = inf_dht_item_sign (self->keypair, merger->key, value, 0, g_get_real_time ()),
    .writer = *inf_dht_get_self (self),
  };
  inf_dht_order (self, &order, on_merged, merger);
}

/* @order: a put that was checked */
static void
begin_merger (InfDht *self, InfLinkCall *call, const InfDhtOrder *order)
{
  Merger *merger = g_new0 (Merger, 1);

  merger->dht = self;
  merger->call = call;
  merger->key = g_strdup (order->key);
  inf_dht_item_open (&merger->offered, order->key, order->item, NULL);
  g_hash_table_add (self->mergers, merger);
  merge_with (merger, &(InfDhtState){ 0 });
}

static gboolean
is_merged (InfDht *self, const char *key)
{
  return self->merged_prefix && g_str_has_prefix (key, self->merged_prefix);
}

/**
 * inf_dht_set_merge:
 * @prefix: a constant: how some keys begin
 * @merge: what their owners make of a put; the same on all nodes
 *
 * Such keys are never deleted, don't expire, and have as their writer the owner that merged last.
 */
void
inf_dht_set_merge (InfDht *dht, const char *prefix, InfDhtMergeFunc merge)
{
  dht->merged_prefix = prefix;
  dht->merge = merge;
}

static gboolean
check_order (InfDht *self, const InfDhtOrder *order, const InfPeerId *caller, GError **error)
{
  g_auto (InfDhtItem) item = { 0 };
  g_auto (InfDhtState) old = { 0 };

  if (inf_dht_shard_of (order->key) == INF_DHT_N_SHARDS)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_DENIED, "key '%s' is reserved for internal use",
                   order->key);
      return FALSE;
    }
  if (order->action == INF_DHT_GET)
    return TRUE;
  if (!inf_dht_key_may_write (order->key, caller, error))
    return FALSE;
  if (order->action == INF_DHT_DELETE && is_merged (self, order->key))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_DENIED, "key '%s' cannot be deleted", order->key);
      return FALSE;
    }
  if (order->action == INF_DHT_DELETE)
    return TRUE;
  if (!inf_dht_item_open (&item, order->key, order->item, error))
    return FALSE;
  if (!inf_peer_id_equal (&item.writer, caller))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_DENIED,
                   "cannot write '%s': the value was signed by another node", order->key);
      return FALSE;
    }
  guint64 used_bytes
      = inf_dht_replica_get_used_bytes (self->replica, caller, inf_dht_key_is_of_job (order->key));
  if (inf_dht_replica_lookup (self->replica, order->key, &old) && old.item
      && inf_peer_id_equal (&old.writer, caller))
    used_bytes -= g_bytes_get_size (old.item);
  else
    used_bytes += strlen (order->key);
  if (is_merged (self, order->key) || used_bytes + g_bytes_get_size (order->item) <= QUOTA_BYTES)
    return TRUE;
  g_set_error (
      error, INF_ERROR, INF_ERROR_TOO_LARGE,
      "cannot write '%s': quota exceeded (%s can store %d MiB on each replica); delete some keys",
      order->key, inf_dht_key_is_of_job (order->key) ? "a node's jobs" : "a node",
      QUOTA_BYTES / 1024 / 1024);
  return FALSE;
}

static void
on_order (InfLinkCall *call, gpointer user_data)
{
  InfDht *self = user_data;
  g_auto (InfDhtOrder) order = { 0 };
  g_autoptr (GError) error = NULL;

  if (inf_dht_check_ready (self, &error)
      && inf_dht_order_decode (&order, inf_link_call_get_request (call), &error))
    check_order (self, &order, inf_link_call_get_peer_id (call), &error);
  if (error)
    inf_link_call_return_error (call, error);
  else if (order.action == INF_DHT_PUT && is_merged (self, order.key))
    begin_merger (self, call, &order);
  else
    inf_dht_order (self, &order, order.action == INF_DHT_PUT ? on_put : on_done, call);
}

static void
watch_free (gpointer data)
{
  Watch *watch = data;

  g_source_remove (watch->timer);
  inf_link_call_return (watch->call, NULL);
  g_free (watch->key);
  g_free (watch);
}

static gboolean
on_watched_enough (gpointer user_data)
{
  Watch *watch = user_data;

  g_ptr_array_remove_fast (watch->dht->watches, watch);
  return G_SOURCE_CONTINUE; /* watch_free() has removed it */
}

static void
on_watch (InfLinkCall *call, gpointer user_data)
{
  InfDht *self = user_data;
  g_auto (InfDhtOrder) order = { 0 };
  g_auto (InfDhtState) state = { 0 };
  g_autoptr (GError) error = NULL;

  if (self->watches->len >= MAX_WATCHES)
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_REFUSED,
                         "the replica has too many active watches");
  else if (inf_dht_check_ready (self, &error))
    inf_dht_order_decode (&order, inf_link_call_get_request (call), &error);
  if (error)
    {
      inf_link_call_return_error (call, error);
      return;
    }
  inf_dht_replica_lookup (self->replica, order.key, &state);
  if (current_version (&state) != order.if_version)
    {
      inf_link_call_return (call, NULL);
      return;
    }
  Watch *watch = g_new0 (Watch, 1);
  watch->dht = self;
  watch->key = g_strdup (order.key);
  watch->call = call;
  watch->timer = g_timeout_add_seconds (WATCH_S, on_watched_enough, watch);
  g_ptr_array_add (self->watches, watch);
}

/* Something was accepted for @key here: whoever watches it asks what is agreed on. */
void
inf_dht_orders_on_changed (InfDht *dht, const char *key)
{
  for (guint i = dht->watches->len; i > 0; i--)
    {
      const Watch *watch = dht->watches->pdata[i - 1];
      if (g_str_equal (watch->key, key))
        g_ptr_array_remove_index_fast (dht->watches, i - 1);
    }
}

void
inf_dht_orders_start (InfDht *dht)
{
  dht->watches = g_ptr_array_new_with_free_func (watch_free);
  dht->mergers = g_hash_table_new_full (NULL, NULL, merger_free, NULL);
  inf_links_add_method (dht->links, INF_DHT_METHOD_WATCH, INF_LINK_METHOD_MEMBERS, on_watch,
                        inf_dht_ref (dht), (GDestroyNotify)inf_dht_unref);
  inf_links_add_method (dht->links, INF_DHT_METHOD_ORDER, INF_LINK_METHOD_MEMBERS, on_order,
                        inf_dht_ref (dht), (GDestroyNotify)inf_dht_unref);
}

/* The store is read, or can't be. */
void
inf_dht_orders_begin_early (InfDht *dht)
{
  g_autoptr (GPtrArray) early = g_steal_pointer (&dht->early);

  dht->early = g_ptr_array_new_with_free_func (g_object_unref);
  for (guint i = 0; i < early->len; i++)
    begin_ask (early->pdata[i]);
}

/* With the table's error set: that is what all who wait are told. */
void
inf_dht_orders_stop (InfDht *dht)
{
  g_ptr_array_set_size (dht->watches, 0);
  inf_dht_orders_begin_early (dht);
}
