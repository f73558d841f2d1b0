#include "discovery/dht/inf-dht-replica.h"

/* A writer checks its own quota, before it has stored anything anywhere. Replicas only stop writers
 * that ignore it. The margin allows for estimation errors and for both sides of a partition. */
#define HARD_LIMIT_BYTES (3 * (guint64)INF_DHT_QUOTA_BYTES)
#define SUBSCRIPTION_US G_TIME_SPAN_MINUTE
/* Further watches of a peer notice changes only when they poll. */
#define MAX_SUBSCRIPTIONS 4096
#define N_RECENT_COPIES 1024

struct _InfDhtReplica
{
  InfDhtContext *context;
  GSourceOnceFunc on_stray;
  gpointer user_data;
  GHashTable *subscriptions; /* InfDhtPeer → (key → monotonic expiry time) */
  gboolean is_disk_failing;

  /* A repair can deliver an item before its writer does. If the item is then replaced, the writer
   * must not write it again. This ring has the positions of the latest copies. */
  guint64 recent_copies[N_RECENT_COPIES];
  guint n_copies;
};

/* @on_stray: called when an item is stored in a shard of which this node is no replica */
InfDhtReplica *
inf_dht_replica_new (InfDhtContext *context, GSourceOnceFunc on_stray, gpointer user_data)
{
  InfDhtReplica *self = g_new0 (InfDhtReplica, 1);

  *self = (InfDhtReplica){ context, on_stray, user_data };
  self->subscriptions
      = g_hash_table_new_full (NULL, NULL, NULL, (GDestroyNotify)g_hash_table_unref);
  return self;
}

void
inf_dht_replica_free (InfDhtReplica *self)
{
  g_hash_table_unref (self->subscriptions);
  g_free (self);
}

static void
subscribe (InfDhtReplica *self, InfDhtPeer *peer, const char *key)
{
  GHashTable *keys = g_hash_table_lookup (self->subscriptions, peer);
  gint64 expires_us = inf_dht_port_get_monotonic_time (&self->context->port) + SUBSCRIPTION_US;

  if (!keys)
    {
      keys = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
      g_hash_table_insert (self->subscriptions, peer, keys);
    }
  if (g_hash_table_size (keys) < MAX_SUBSCRIPTIONS || g_hash_table_contains (keys, key))
    g_hash_table_insert (keys, g_strdup (key), g_memdup2 (&expires_us, sizeof expires_us));
}

static void
notify_subscribers (InfDhtReplica *self, const char *key)
{
  GHashTableIter iter;
  gpointer peer, keys;

  g_hash_table_iter_init (&iter, self->subscriptions);
  while (g_hash_table_iter_next (&iter, &peer, &keys))
    if (g_hash_table_remove (keys, key))
      inf_dht_batcher_notify (self->context->batcher, peer, key);
}

static gboolean
is_subscription_expired (gpointer key, gpointer expires_us, gpointer now_us)
{
  return *(gint64 *)expires_us <= *(gint64 *)now_us;
}

static gboolean
remove_expired_keys (gpointer peer, gpointer keys, gpointer now_us)
{
  g_hash_table_foreach_remove (keys, is_subscription_expired, now_us);
  return g_hash_table_size (keys) == 0;
}

void
inf_dht_replica_expire_subscriptions (InfDhtReplica *self)
{
  gint64 now_us = inf_dht_port_get_monotonic_time (&self->context->port);

  g_hash_table_foreach_remove (self->subscriptions, remove_expired_keys, &now_us);
}

/* Extrapolates from this node's shards to the whole grid. */
InfDhtUsage
inf_dht_estimate_usage (InfDhtContext *context, const InfDhtPeer *writer)
{
  guint n_shards = inf_dht_peers_count_own_shards (context->peers);

  if (n_shards == 0)
    return (InfDhtUsage){ 0 };
  return (InfDhtUsage){
    inf_dht_store_get_used_bytes (context->db, &writer->id, FALSE) * INF_DHT_N_SHARDS / n_shards,
    inf_dht_store_get_used_bytes (context->db, &writer->id, TRUE) * INF_DHT_N_SHARDS / n_shards,
  };
}

static gboolean
is_leaving (InfDhtReplica *self)
{
  return inf_dht_peers_get_self (self->context->peers)->departure != INF_DHT_STAYING;
}

static gboolean
is_established (InfDhtReplica *self)
{
  return inf_dht_history_is_established (&self->context->history,
                                         inf_dht_port_get_real_time (&self->context->port));
}

static void
describe_shard (InfDhtReplica *self, guint shard, InfDhtResponse *response)
{
  response->is_current = inf_dht_peers_is_current (self->context->peers, shard);
  response->is_stale
      = inf_dht_peers_is_stale (self->context->peers)
        || inf_dht_history_is_in_doubt (&self->context->history,
                                        inf_dht_port_get_real_time (&self->context->port));
  response->is_established = is_established (self);
}

static void
serve_read (InfDhtReplica *self, const char *key, InfDhtResponse *response)
{
  guint shard = inf_dht_key_get_shard (key);
  g_autoptr (InfDhtItem) item = NULL;

  if (!inf_dht_store_get (self->context->db, key, &item, NULL))
    response->status = INF_DHT_STATUS_DISK_ERROR;
  describe_shard (self, shard, response);
  response->are_replicas_offline
      = !item && inf_dht_peers_are_replicas_offline (self->context->peers, shard);
  if (item)
    {
      response->header = g_steal_pointer (&item->header);
      response->value = g_steal_pointer (&item->value);
    }
}

static gboolean
fits_limit (InfDhtReplica *self, const InfDhtItem *item, const InfDhtItem *stored)
{
  if (!item->value && stored && stored->value)
    return TRUE;
  return inf_dht_store_get_used_bytes (self->context->db, &item->writer,
                                       inf_dht_key_is_of_job (item->key))
         < HARD_LIMIT_BYTES;
}

/* @stored: (nullable): the key's current item */
static InfDhtStatus
decide_write (InfDhtReplica *self, const InfDhtRequest *request, const InfDhtItem *item,
              const InfDhtItem *stored, gint64 now_unix_us)
{
  if (stored && g_bytes_equal (stored->header, item->header))
    return INF_DHT_STATUS_OK;
  if (request->type == INF_DHT_REQUEST_WRITE_IF
      && inf_dht_item_get_live_version (stored, now_unix_us) != request->if_version)
    return INF_DHT_STATUS_CONFLICT;
  if (!inf_dht_item_supersedes (item, stored))
    return INF_DHT_STATUS_SUPERSEDED;
  if (item->version > now_unix_us + INF_DHT_MAX_CLOCK_SKEW_US)
    return INF_DHT_STATUS_TOO_FAR_AHEAD;
  return fits_limit (self, item, stored) ? INF_DHT_STATUS_OK : INF_DHT_STATUS_OVER_QUOTA;
}

static gboolean
was_copied_recently (InfDhtReplica *self, const InfDhtItem *item)
{
  for (guint i = 0; i < N_RECENT_COPIES; i++)
    if (self->recent_copies[i] == item->position)
      return TRUE;
  return FALSE;
}

/* Storing an item again repairs a damaged value, and returns the item to its shard. */
static gboolean
is_already_stored (const InfDhtItem *item, const InfDhtItem *stored)
{
  return stored && stored->position == item->position
         && g_bytes_equal (stored->header, item->header)
         && (!item->value || (stored->value && g_bytes_equal (stored->value, item->value)));
}

/* A writer sends to this node although two replicas precede it. So the writer cannot reach those
 * replicas or does not know them yet, while readers may. This is Dynamo's hinted handoff. */
static void
forward (InfDhtReplica *self, InfDhtPeer *writer, const InfDhtItem *item)
{
  g_autoptr (InfDhtRequest) copy = inf_dht_request_new_for_item (INF_DHT_REQUEST_COPY, item);
  InfDhtPeer *replicas[INF_DHT_N_REPLICAS];
  guint n_replicas = inf_dht_peers_find_replicas (
      self->context->peers, inf_dht_position_get_shard (item->position), replicas);

  for (guint i = 0; i < n_replicas && !replicas[i]->is_self; i++)
    if (replicas[i] != writer)
      inf_dht_batcher_send_in_background (self->context->batcher, replicas[i], copy, NULL, NULL);
}

/* @caller: (nullable): %NULL for an item that this node has pulled */
static gboolean
serve_write (InfDhtReplica *self, InfDhtPeer *caller, const InfDhtRequest *request,
             InfDhtResponse *response, GError **error)
{
  InfDhtContext *context = self->context;
  gboolean is_local = caller && caller->is_self;
  gint64 now_unix_us = inf_dht_peers_get_grid_time (context->peers);
  g_autoptr (InfDhtItem) item
      = inf_dht_item_decode (context->signer, request->header, !is_local, NULL);
  g_autoptr (InfDhtItem) stored = NULL;

  response->status = INF_DHT_STATUS_INVALID;
  if (!item
      || !inf_dht_item_attach_value (item, context->signer, request->value, now_unix_us, NULL))
    return TRUE;
  if (!inf_dht_store_get (context->db, item->key, &stored, error))
    return FALSE;
  guint shard = inf_dht_position_get_shard (item->position);
  describe_shard (self, shard, response);
  response->status = decide_write (self, request, item, stored, now_unix_us);
  if (response->status == INF_DHT_STATUS_SUPERSEDED && request->type == INF_DHT_REQUEST_WRITE
      && was_copied_recently (self, item))
    {
      response->status = INF_DHT_STATUS_OK;
      return TRUE;
    }
  if (response->status != INF_DHT_STATUS_OK && stored && request->type != INF_DHT_REQUEST_COPY)
    response->header = g_bytes_ref (stored->header);
  if (response->status != INF_DHT_STATUS_OK || is_already_stored (item, stored))
    return TRUE;
  if (!inf_dht_store_put (context->db, item, error))
    return FALSE;

  if (request->type == INF_DHT_REQUEST_COPY)
    self->recent_copies[self->n_copies++ % N_RECENT_COPIES] = item->position;
  if (caller)
    inf_dht_shard_set_add (&caller->written, shard);
  notify_subscribers (self, item->key);
  guint rank = inf_dht_peers_get_own_rank (context->peers, shard);
  if (rank >= INF_DHT_QUORUM && request->type != INF_DHT_REQUEST_COPY && !is_local)
    forward (self, caller, item);
  if (rank == INF_DHT_N_REPLICAS)
    self->on_stray (self->user_data);
  return TRUE;
}

/* A savepoint works like a transaction, and also inside one. A simulation uses an outer transaction
 * to model the writes that a power failure loses. */
static gboolean
begin_writes (InfDhtReplica *self, GError **error)
{
  return inf_db_execute (self->context->db, error, "SAVEPOINT writes");
}

/* @error: (nullable) (transfer full): why a write has failed */
static gboolean
end_writes (InfDhtReplica *self, GError *error)
{
  InfDb *db = self->context->db;

  if (!error && inf_db_execute (db, &error, "RELEASE writes"))
    {
      self->is_disk_failing = FALSE;
      return TRUE;
    }
  inf_db_run (db, "ROLLBACK TO writes; RELEASE writes", NULL);
  if (!self->is_disk_failing)
    g_message ("cannot store DHT keys on this node: %s", error->message);
  self->is_disk_failing = TRUE;
  inf_dht_peers_reset_sync (self->context->peers);
  g_error_free (error);
  return FALSE;
}

static void
serve_writes (InfDhtReplica *self, InfDhtPeer *caller, const GPtrArray *requests,
              GPtrArray *responses)
{
  InfDhtStatus failure = INF_DHT_STATUS_LEAVING;
  GError *error = NULL;

  if (!is_leaving (self) || caller->is_self)
    {
      begin_writes (self, &error);
      for (guint i = 0; i < responses->len && !error; i++)
        if (inf_dht_request_is_write (requests->pdata[i]))
          serve_write (self, caller, requests->pdata[i], responses->pdata[i], &error);
      if (end_writes (self, error))
        return;
      failure = INF_DHT_STATUS_DISK_ERROR;
    }
  for (guint i = 0; i < responses->len; i++)
    if (inf_dht_request_is_write (requests->pdata[i]))
      ((InfDhtResponse *)responses->pdata[i])->status = failure;
}

/* Notifications get an empty response. They are meant for the coordinator. If the values fill the
 * reply, the remaining requests get no response, and the caller sends them again. */
InfDhtBatchReply *
inf_dht_replica_serve_batch (InfDhtReplica *self, InfDhtPeer *caller, const InfDhtBatch *batch)
{
  InfDhtBatchReply *reply = inf_record_new (inf_dht_batch_method.reply);
  gboolean has_writes = FALSE;
  gsize size_bytes = 0;

  reply->is_leaving = is_leaving (self);
  for (guint i = 0; i < batch->requests->len && size_bytes < INF_DHT_BATCH_BYTES; i++)
    {
      const InfDhtRequest *request = batch->requests->pdata[i];
      InfDhtResponse *response = inf_record_new (&inf_dht_response_type);

      g_ptr_array_add (reply->responses, response);
      if (request->type == INF_DHT_REQUEST_WATCH)
        subscribe (self, caller, request->key);
      if (request->type == INF_DHT_REQUEST_WATCH || request->type == INF_DHT_REQUEST_READ)
        serve_read (self, request->key, response);
      size_bytes += response->value ? g_bytes_get_size (response->value) : 0;
      has_writes |= inf_dht_request_is_write (request);
    }
  if (has_writes)
    {
      serve_writes (self, caller, batch->requests, reply->responses);
      reply->usage = inf_dht_estimate_usage (self->context, caller);
    }
  return reply;
}

/**
 * inf_dht_replica_store_copies:
 * @copies: (element-type InfDhtCopy): untrusted; invalid and older items are skipped
 *
 * Returns: %FALSE after a disk error
 */
gboolean
inf_dht_replica_store_copies (InfDhtReplica *self, const GPtrArray *copies)
{
  GError *error = NULL;

  if (copies->len == 0)
    return TRUE;
  begin_writes (self, &error);
  for (guint i = 0; i < copies->len && !error; i++)
    {
      const InfDhtCopy *copy = copies->pdata[i];
      const InfDhtRequest request
          = { INF_DHT_REQUEST_COPY, .header = copy->header, .value = copy->value };

      serve_write (self, NULL, &request, &(InfDhtResponse){ 0 }, &error);
    }
  return end_writes (self, error);
}

InfDhtHello
inf_dht_replica_make_hello (InfDhtReplica *self)
{
  gint64 now_unix_us = inf_dht_port_get_real_time (&self->context->port);

  return (InfDhtHello){ now_unix_us,
                        inf_dht_history_get_length (&self->context->history, now_unix_us),
                        inf_dht_history_is_witness (&self->context->history, now_unix_us),
                        inf_dht_peers_get_self (self->context->peers)->departure };
}

/* Returns: whether items may be exchanged with @peer */
gboolean
inf_dht_replica_receive_hello (InfDhtReplica *self, InfDhtPeer *peer, const InfDhtHello *hello)
{
  InfDhtContext *context = self->context;

  inf_dht_peers_set_clock (context->peers, peer, hello->clock_unix_us);
  inf_dht_peers_set_departure (context->peers, peer, hello->departure);
  InfDhtContact contact = inf_dht_history_add_contact (&context->history, &peer->id, hello,
                                                       inf_dht_port_get_real_time (&context->port));
  if (contact == INF_DHT_CONTACT_DISCARDED)
    inf_dht_peers_reset_sync (context->peers);
  return contact != INF_DHT_CONTACT_DEFERRED;
}

static void
set_numbers (GBytes **member, const guint64 *numbers, guint n_numbers)
{
  g_bytes_unref (*member);
  *member = inf_dht_numbers_encode (numbers, n_numbers);
}

InfDhtHashes *
inf_dht_replica_serve_hello (InfDhtReplica *self, InfDhtPeer *caller, const InfDhtHello *hello,
                             GError **error)
{
  InfDhtSummary summary;

  if (!inf_dht_replica_receive_hello (self, caller, hello))
    {
      inf_error_set (error, INF_ERROR_REFUSED, "the node is still checking its old keys");
      return NULL;
    }
  if (!inf_dht_store_summarize (self->context->db, &summary, error))
    return NULL;
  InfDhtHashes *reply = inf_record_new (inf_dht_hello_method.reply);
  reply->hello = inf_dht_replica_make_hello (self);
  reply->usage = inf_dht_estimate_usage (self->context, caller);
  reply->is_caller_usable = inf_dht_peer_is_usable (caller);
  set_numbers (&reply->hashes, summary.hashes, INF_DHT_N_SHARDS);
  return reply;
}

/* Returns: the size of the copy in bytes */
static gsize
add_copy (GPtrArray *copies, GBytes *header, GBytes *value)
{
  InfDhtCopy *copy = inf_record_new (&inf_dht_copy_type);

  g_bytes_unref (copy->header);
  copy->header = g_bytes_ref (header);
  copy->value = value ? g_bytes_ref (value) : NULL;
  g_ptr_array_add (copies, copy);
  return g_bytes_get_size (header) + (value ? g_bytes_get_size (value) : 0);
}

/* Merges the caller's sorted positions with this node's, until the reply is full. */
InfDhtExchangeReply *
inf_dht_replica_serve_exchange (InfDhtReplica *self, const InfDhtExchange *exchange, GError **error)
{
  const guint max_own = 2 * INF_DHT_EXCHANGE_MAX_POSITIONS;
  g_autoptr (GArray) own = inf_dht_store_list_positions (
      self->context->db, &exchange->shards, exchange->first, exchange->last, max_own, error);

  if (!own)
    return NULL;
  g_autoptr (GArray) theirs = inf_dht_numbers_decode (exchange->positions);
  g_autoptr (GArray) wanted = g_array_new (FALSE, FALSE, sizeof (guint64));
  InfDhtExchangeReply *reply = inf_record_new (inf_dht_exchange_method.reply);
  gsize size_bytes = 0;
  guint next = 0;

  reply->last = own->len == max_own ? g_array_index (own, guint64, max_own - 1) : exchange->last;
  for (guint i = 0; i < own->len; i++)
    {
      guint64 position = g_array_index (own, guint64, i);

      for (; next < theirs->len && g_array_index (theirs, guint64, next) < position; next++)
        g_array_append_val (wanted, g_array_index (theirs, guint64, next));
      if (next < theirs->len && g_array_index (theirs, guint64, next) == position)
        next++;
      else if (inf_dht_shard_set_contains (&exchange->pull, inf_dht_position_get_shard (position)))
        {
          g_autoptr (InfDhtItem) item = inf_dht_store_find (self->context->db, position);

          size_bytes += item ? add_copy (reply->items, item->header, item->value) : 0;
        }
      if (size_bytes >= INF_DHT_BATCH_BYTES || reply->items->len == INF_DHT_BATCH_MAX_REQUESTS)
        {
          reply->last = position;
          break;
        }
    }
  for (; next < theirs->len && g_array_index (theirs, guint64, next) <= reply->last; next++)
    g_array_append_val (wanted, g_array_index (theirs, guint64, next));
  set_numbers (&reply->wanted, (guint64 *)(gpointer)wanted->data, wanted->len);
  return reply;
}

InfDhtListReply *
inf_dht_replica_serve_list (InfDhtReplica *self, const InfDhtListRequest *request, GError **error)
{
  g_autoptr (GPtrArray) headers
      = inf_dht_store_list_headers (self->context->db, &request->shards, request->prefix,
                                    request->after, INF_DHT_LIST_MAX_ITEMS, error);

  if (!headers)
    return NULL;
  InfDhtListReply *reply = inf_record_new (inf_dht_list_method.reply);
  for (guint i = 0; i < headers->len; i++)
    add_copy (reply->items, headers->pdata[i], NULL);
  reply->is_stale = inf_dht_peers_is_stale (self->context->peers);
  reply->is_current = TRUE;
  for (guint shard = 0; shard < INF_DHT_N_SHARDS && reply->is_current; shard++)
    if (inf_dht_shard_set_contains (&request->shards, shard))
      reply->is_current = inf_dht_peers_is_current (self->context->peers, shard);
  return reply;
}
