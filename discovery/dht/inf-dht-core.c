#include "discovery/dht/inf-dht-core.h"

#define MAINTENANCE_INTERVAL_US G_TIME_SPAN_MINUTE
/* Changes of membership come in bursts, which share one round of synchronization. */
#define SYNC_DELAY_US (50 * G_TIME_SPAN_MILLISECOND)
#define STRAY_DELAY_US (2 * G_TIME_SPAN_SECOND)
#define RESUBSCRIBE_DELAY_US G_TIME_SPAN_SECOND

const InfRpcMethod *const inf_dht_methods[] = {
  &inf_dht_batch_method,
  &inf_dht_hello_method,
  &inf_dht_exchange_method,
  &inf_dht_list_method,
  NULL,
};

static void
on_peers_changed (gpointer data)
{
  InfDhtCore *self = data;

  inf_dht_sync_schedule (self->sync, SYNC_DELAY_US);
  inf_dht_coordinator_wake_watches (self->coordinator, NULL, RESUBSCRIBE_DELAY_US);
}

static void
on_stray (gpointer data)
{
  inf_dht_sync_schedule (((InfDhtCore *)data)->sync, STRAY_DELAY_US);
}

static void
maintain (gpointer data)
{
  InfDhtCore *self = data;
  InfDhtContext *context = &self->context;
  gboolean is_established = inf_dht_history_is_established (
      &context->history, inf_dht_port_get_real_time (&context->port));
  gboolean has_more = inf_dht_store_collect_garbage (
      context->db, inf_dht_peers_get_grid_time (context->peers), is_established);

  inf_dht_replica_expire_subscriptions (self->replica);
  inf_dht_peers_forget_absent (context->peers);
  inf_dht_timer_start (&self->maintenance,
                       has_more ? 10 * G_TIME_SPAN_MILLISECOND : MAINTENANCE_INTERVAL_US);
}

/**
 * inf_dht_core_new:
 * @namespaces: (nullable): must be static
 * @db: (nullable): has the schema #inf_dht_store_schema, and must outlive the core. Without it,
 *   this node stores nothing, but can still use the other replicas.
 */
InfDhtCore *
inf_dht_core_new (InfMembership *membership, const InfDhtNamespace *namespaces, InfDb *db,
                  const InfDhtPort *port)
{
  InfDhtCore *self = g_new0 (InfDhtCore, 1);
  InfDhtContext *context = &self->context;

  context->port = *port;
  context->db = db;
  context->signer = inf_dht_signer_new (membership, namespaces);
  inf_dht_history_load (&context->history, db, inf_dht_port_get_real_time (port));
  self->replica = inf_dht_replica_new (context, on_stray, self);
  self->coordinator = inf_dht_coordinator_new (context);
  self->lister = inf_dht_lister_new (context);
  self->sync = inf_dht_sync_new (context, self->replica);
  gboolean is_newcomer
      = !inf_membership_is_founder (membership) && context->history.last_contact_unix_us == 0;
  context->peers
      = inf_dht_peers_new (membership, is_newcomer, db, &context->port, on_peers_changed, self);
  context->batcher = inf_dht_batcher_new (context->peers, &context->port);
  self->maintenance = (InfDhtTimer){ &context->port, maintain, self };
  inf_dht_timer_start (&self->maintenance, MAINTENANCE_INTERVAL_US);
  return self;
}

/* Fails the running operations. Don't call this from a function that the core has invoked. */
void
inf_dht_core_free (InfDhtCore *self)
{
  inf_dht_timer_stop (&self->maintenance);
  inf_dht_coordinator_free (self->coordinator);
  inf_dht_lister_free (self->lister);
  inf_dht_sync_free (self->sync);
  inf_dht_replica_free (self->replica);
  inf_dht_batcher_free (self->context.batcher);
  inf_dht_peers_free (self->context.peers);
  inf_dht_signer_free (self->context.signer);
  g_free (self);
}

static gpointer
serve_batch (InfDhtCore *self, InfDhtPeer *caller, const InfDhtBatch *batch,
             gboolean *ret_is_durable)
{
  for (guint i = 0; i < batch->requests->len; i++)
    {
      const InfDhtRequest *request = batch->requests->pdata[i];

      if (request->type == INF_DHT_REQUEST_NOTIFY)
        inf_dht_coordinator_wake_watches (self->coordinator, request->key, 0);
      *ret_is_durable |= inf_dht_request_is_write (request);
    }
  return inf_dht_replica_serve_batch (self->replica, caller, batch);
}

/**
 * inf_dht_core_serve:
 * @caller: an authenticated member, or this node
 * @method: one of #inf_dht_methods
 * @request: a validated record
 * @ret_is_durable: (out): whether the reply must wait until the database is on disk
 *
 * Returns: (transfer full) (nullable): the reply record
 */
gpointer
inf_dht_core_serve (InfDhtCore *self, const InfPeerId *caller, const InfRpcMethod *method,
                    gconstpointer request, gboolean *ret_is_durable, GError **error)
{
  InfDhtPeer *peer = inf_dht_peers_ensure (self->context.peers, caller);

  /* A peer may drop the items that a hello or an exchange has confirmed. */
  *ret_is_durable = method == &inf_dht_hello_method || method == &inf_dht_exchange_method;
  if (method == &inf_dht_batch_method)
    return serve_batch (self, peer, request, ret_is_durable);
  if (method == &inf_dht_exchange_method)
    return inf_dht_replica_serve_exchange (self->replica, request, error);
  if (method == &inf_dht_list_method)
    return inf_dht_replica_serve_list (self->replica, request, error);
  inf_dht_sync_retry_peer (self->sync, peer);
  return inf_dht_replica_serve_hello (self->replica, peer, request, error);
}

static guint
count_copies (InfDhtPeers *peers, guint shard)
{
  InfDhtPeer *replicas[INF_DHT_N_REPLICAS];
  guint n_replicas = inf_dht_peers_find_replicas (peers, shard, replicas), n_copies = 0;

  for (guint i = 0; i < n_replicas; i++)
    n_copies += replicas[i]->is_self || inf_dht_shard_set_contains (&replicas[i]->pushed, shard);
  return n_copies;
}

void
inf_dht_core_get_stats (InfDhtCore *self, InfDhtStats *ret_stats)
{
  InfDhtPeers *peers = self->context.peers;
  const GPtrArray *online = inf_dht_peers_get_order (peers, 0);
  InfDhtSummary summary;
  InfDhtStats stats = {
    .n_copies = MIN (inf_dht_peers_count_members (peers), INF_DHT_N_REPLICAS),
    .n_shards = inf_dht_peers_count_own_shards (peers),
    .used_bytes = inf_dht_coordinator_get_used_bytes (self->coordinator, FALSE),
    .job_used_bytes = inf_dht_coordinator_get_used_bytes (self->coordinator, TRUE),
    .quota_bytes = INF_DHT_QUOTA_BYTES,
  };

  for (guint i = 0; i < online->len; i++)
    stats.n_nodes += inf_dht_peer_is_usable (online->pdata[i]);
  inf_dht_store_summarize (self->context.db, &summary, NULL);
  for (guint shard = 0; shard < INF_DHT_N_SHARDS; shard++)
    {
      stats.n_current_shards += inf_dht_peers_is_current (peers, shard);
      stats.n_keys += summary.n_keys[shard];
      if (count_copies (peers, shard) < stats.n_copies)
        stats.n_under_replicated_keys += summary.n_keys[shard];
    }
  *ret_stats = stats;
}
