#include "discovery/dht/inf-dht-sync.h"

#include "common/inf-backoff.h"

/* A session with one peer:
 *
 *   idle ──▶ hello ──▶ exchange ──▶ push ──▶ idle
 *                         ▲           │
 *                         └───────────┘ next page
 *
 * The hello returns the hash of each of the peer's shards. For the shards that differ, an exchange
 * sends a page of this node's positions. It returns the items that this node lacks, and the
 * positions that the peer lacks.
 *
 * In a grid of a hundred, a node shares shards with most others. It then sends its hellos in
 * datagrams, and opens a link only if the hashes differ or there is no reply. */

/* Up to this size, hellos use links, which also finds the peers that cannot be dialed. */
#define MAX_NODES_FOR_LINKS 16
/* Peers also bypass a newcomer, for the few seconds until gossip reports it as online. */
#define N_BYPASSED_SESSIONS_FOR_LINK 5

#define INTERVAL_US (5 * G_TIME_SPAN_MINUTE)
/* Keeps an idle node's rate of sessions, and so of new links, the same in any larger grid. */
#define INTERVAL_PER_PARTNER_US G_TIME_SPAN_MINUTE
/* After a change of placement, a second session collects the writes of nodes that learned of the
 * change late. */
#define FOLLOW_UP_US (10 * G_TIME_SPAN_SECOND)
#define HANDOVER_TIMEOUT_US G_TIME_SPAN_MINUTE
#define HANDOVER_POLL_US (20 * G_TIME_SPAN_MILLISECOND)
/* Bounds the work that a peer can cause by advancing slowly. */
#define MAX_PAGES 16384
/* Two nodes that fail each other's hellos must not prompt each other without end. */
#define PROMPT_INTERVAL_US (30 * G_TIME_SPAN_SECOND)

static const InfBackoff retry_backoff = { G_TIME_SPAN_SECOND / 2, 2, G_TIME_SPAN_MINUTE };

typedef struct
{
  InfDhtSync *sync;
  InfDhtPeer *peer;
  InfDhtShardSet pull, push;               /* what the placement currently requires */
  guint64 pushed_hashes[INF_DHT_N_SHARDS]; /* the state of each shard in the peer's `pushed` */
  gint64 next_us;                          /* when the next periodic session is due */
  gint64 retry_us;                         /* no session starts before this time */
  guint64 peer_session;
  guint n_failed_sessions;
  gboolean has_hello_failed;
  gint64 next_prompt_us;

  /* The running session */
  gboolean is_running;
  gboolean is_follow_up_needed;
  guint generation;
  InfDhtShardSet pulling, pushing;
  guint64 hashes[INF_DHT_N_SHARDS]; /* this node's, at the start */
  InfDhtExchange exchange;
  guint n_pages;
  GArray *wanted;     /* the positions to push before the next page */
  guint64 wanted_end; /* the next position to push must be below this */
  guint n_copies_in_flight;
  gboolean is_refused;
  gboolean is_bypassed; /* the peer writes to other nodes instead, so this one cannot catch up */
} Partner;

struct _InfDhtSync
{
  InfDhtContext *context;
  InfDhtReplica *replica;
  GHashTable *partners; /* InfDhtPeer → Partner */
  InfDhtTimer timer;

  /* Pulls take turns page by page, or all peers would send the same items at once. */
  GQueue waiting;
  Partner *pulling;

  InfDhtHandoverFunc on_handed_over;
  gpointer user_data;
  gint64 handover_deadline_us;
};

static gint64
get_now (InfDhtSync *self)
{
  return inf_dht_port_get_monotonic_time (&self->context->port);
}

static void
partner_free (gpointer data)
{
  g_clear_pointer (&((Partner *)data)->wanted, g_array_unref);
  g_free (data);
}

static Partner *
ensure_partner (InfDhtSync *self, InfDhtPeer *peer)
{
  Partner *partner = g_hash_table_lookup (self->partners, peer);

  if (partner)
    return partner;
  partner = g_new0 (Partner, 1);
  partner->sync = self;
  partner->peer = peer;
  g_hash_table_insert (self->partners, peer, partner);
  return partner;
}

/* With equal intervals, a node would open links to all its partners at once. */
static gint64
choose_interval_us (const Partner *partner)
{
  guint64 jitter
      = (guint64)inf_peer_id_hash (&partner->peer->id) * (guint64)get_now (partner->sync);
  gint64 max_us
      = MAX (INTERVAL_US, g_hash_table_size (partner->sync->partners) * INTERVAL_PER_PARTNER_US);

  return max_us - (gint64)(jitter % (guint64)(max_us - INTERVAL_US / 2 - 1));
}

static void
end_session (Partner *partner, gboolean has_succeeded)
{
  InfDhtSync *self = partner->sync;
  InfDhtPeer *peer = partner->peer;

  partner->is_running = FALSE;
  partner->next_us = get_now (self)
                     + (partner->is_follow_up_needed ? FOLLOW_UP_US : choose_interval_us (partner));
  partner->n_failed_sessions = has_succeeded ? 0 : partner->n_failed_sessions + 1;
  /* Also back off from a peer that responds to hellos but not to requests. */
  guint n_failures = MAX (partner->n_failed_sessions, peer->n_failures);
  if (n_failures > 0)
    partner->retry_us = get_now (self) + inf_backoff_get_delay_us (&retry_backoff, n_failures - 1);
  inf_dht_sync_schedule (self, 0);
}

static void
fail_session (Partner *partner)
{
  inf_dht_peers_set_reachable (partner->sync->context->peers, partner->peer, FALSE);
  end_session (partner, FALSE);
}

/* Ends the session if the peer has restarted, failed or begun to leave since its start. */
static gboolean
end_if_outdated (Partner *partner)
{
  if (partner->generation == partner->peer->generation)
    return FALSE;
  partner->is_running = FALSE;
  inf_dht_sync_schedule (partner->sync, 0);
  return TRUE;
}

static void
mark_shard_done (Partner *partner, guint shard)
{
  InfDhtPeer *peer = partner->peer;

  if (inf_dht_shard_set_contains (&partner->pulling, shard) && !partner->is_bypassed)
    inf_dht_shard_set_add (&peer->pulled, shard);
  if (inf_dht_shard_set_contains (&partner->pushing, shard))
    {
      inf_dht_shard_set_add (&peer->pushed, shard);
      partner->pushed_hashes[shard] = partner->hashes[shard];
    }
}

static void
complete_session (Partner *partner)
{
  InfDhtSync *self = partner->sync;

  /* A handover cannot wait for a peer that refuses items, and moves on to the next one. */
  if (partner->is_refused && self->on_handed_over)
    {
      fail_session (partner);
      return;
    }
  if (partner->is_refused)
    {
      inf_dht_shard_set_remove_all (&partner->peer->pushed, &partner->exchange.shards);
      partner->pushing = (InfDhtShardSet){ 0 };
    }
  for (guint shard = 0; shard < INF_DHT_N_SHARDS; shard++)
    mark_shard_done (partner, shard);
  if (!inf_dht_shard_set_is_empty (&partner->pulling))
    inf_dht_peers_set_synchronized (self->context->peers);
  end_session (partner, !partner->is_refused && !partner->is_bypassed);
}

static void request_page (Partner *partner);
static void push_wanted (Partner *partner);

static void
on_pushed (InfDhtPeer *peer, const InfDhtResponse *response, gpointer data)
{
  Partner *partner = data;

  /* Only a writer that floods the grid exceeds a replica's limit. Its items need no saving. */
  if (!response
      || (response->status != INF_DHT_STATUS_OK && response->status != INF_DHT_STATUS_SUPERSEDED
          && response->status != INF_DHT_STATUS_OVER_QUOTA))
    partner->is_refused = TRUE;
  if (--partner->n_copies_in_flight == 0 && !end_if_outdated (partner))
    push_wanted (partner);
}

/* Every peer would refuse a damaged item, and its shard would never be confirmed. */
static gboolean
is_intact (InfDhtContext *context, const InfDhtItem *stored)
{
  g_autoptr (InfDhtItem) item = inf_dht_item_decode (context->signer, stored->header, FALSE, NULL);

  return item
         && inf_dht_item_attach_value (item, context->signer, stored->value,
                                       inf_dht_peers_get_grid_time (context->peers), NULL);
}

static void
push_wanted (Partner *partner)
{
  InfDhtContext *context = partner->sync->context;
  GArray *wanted = partner->wanted;
  gsize size_bytes = 0;

  while (wanted->len > 0 && size_bytes < INF_DHT_BATCH_BYTES
         && partner->n_copies_in_flight < INF_DHT_BATCH_MAX_REQUESTS)
    {
      guint64 position = g_array_index (wanted, guint64, wanted->len - 1);

      g_array_set_size (wanted, wanted->len - 1);
      /* Without the order and the range, a peer could ask for one item over and over. */
      if (position < partner->exchange.first || position >= partner->wanted_end)
        continue;
      partner->wanted_end = position;
      if (!inf_dht_shard_set_contains (&partner->pushing, inf_dht_position_get_shard (position)))
        continue;
      g_autoptr (InfDhtItem) item = inf_dht_store_find (context->db, position);
      if (!item || !is_intact (context, item))
        continue;
      g_autoptr (InfDhtRequest) copy = inf_dht_request_new_for_item (INF_DHT_REQUEST_COPY, item);
      size_bytes += item->value ? g_bytes_get_size (item->value) : 0;
      partner->n_copies_in_flight++;
      inf_dht_batcher_send_in_background (context->batcher, partner->peer, copy, on_pushed,
                                          partner);
    }
  if (partner->n_copies_in_flight > 0)
    return;
  if (partner->exchange.last == INF_DHT_MAX_POSITION)
    complete_session (partner);
  else
    {
      partner->exchange.first = partner->exchange.last + 1;
      request_page (partner);
    }
}

static void
receive_page (Partner *partner, const InfDhtExchangeReply *reply)
{
  InfDhtExchange *exchange = &partner->exchange;

  if (!reply || reply->last < exchange->first || reply->last > exchange->last
      || ++partner->n_pages > MAX_PAGES)
    fail_session (partner);
  else if (!inf_dht_replica_store_copies (partner->sync->replica, reply->items))
    end_session (partner, FALSE);
  else
    {
      exchange->last = reply->last;
      partner->wanted_end = reply->last + 1;
      g_clear_pointer (&partner->wanted, g_array_unref);
      partner->wanted = inf_dht_numbers_decode (reply->wanted);
      push_wanted (partner);
    }
}

static void start_next_pull (InfDhtSync *self);

static void
on_page (gpointer reply, gpointer data)
{
  Partner *partner = data;
  InfDhtSync *self = partner->sync;
  gboolean had_turn = self->pulling == partner;

  if (!end_if_outdated (partner))
    receive_page (partner, reply);
  if (had_turn)
    {
      self->pulling = NULL;
      start_next_pull (self);
    }
}

/* Returns: whether a call was started; otherwise the session has ended */
static gboolean
send_page (Partner *partner)
{
  InfDhtContext *context = partner->sync->context;
  InfDhtExchange *exchange = &partner->exchange;

  if (end_if_outdated (partner))
    return FALSE;
  g_autoptr (GArray) positions
      = inf_dht_store_list_positions (context->db, &exchange->shards, exchange->first,
                                      INF_DHT_MAX_POSITION, INF_DHT_EXCHANGE_MAX_POSITIONS, NULL);
  if (!positions)
    {
      end_session (partner, FALSE);
      return FALSE;
    }
  g_autoptr (GBytes) encoded
      = inf_dht_numbers_encode ((guint64 *)(gpointer)positions->data, positions->len);
  exchange->last = positions->len == INF_DHT_EXCHANGE_MAX_POSITIONS
                       ? g_array_index (positions, guint64, positions->len - 1)
                       : INF_DHT_MAX_POSITION;
  exchange->positions = encoded;
  context->port.call (&partner->peer->id, &inf_dht_exchange_method, exchange, on_page, partner,
                      context->port.user_data);
  exchange->positions = NULL;
  return TRUE;
}

static void
start_next_pull (InfDhtSync *self)
{
  while (!self->pulling && !g_queue_is_empty (&self->waiting))
    {
      Partner *partner = g_queue_pop_head (&self->waiting);

      if (send_page (partner))
        self->pulling = partner;
    }
}

static void
request_page (Partner *partner)
{
  if (inf_dht_shard_set_is_empty (&partner->exchange.pull))
    send_page (partner);
  else
    {
      g_queue_push_tail (&partner->sync->waiting, partner);
      start_next_pull (partner->sync);
    }
}

static void
compare_hashes (Partner *partner, const guint64 *theirs)
{
  InfDhtExchange *exchange = &partner->exchange;

  *exchange = (InfDhtExchange){ 0 };
  for (guint shard = 0; shard < INF_DHT_N_SHARDS; shard++)
    {
      gboolean differs = theirs[shard] != partner->hashes[shard];
      gboolean pulls
          = differs && theirs[shard] != 0 && inf_dht_shard_set_contains (&partner->pulling, shard);
      gboolean pushes = differs && partner->hashes[shard] != 0
                        && inf_dht_shard_set_contains (&partner->pushing, shard);

      if (pulls)
        inf_dht_shard_set_add (&exchange->pull, shard);
      if (pulls || pushes)
        inf_dht_shard_set_add (&exchange->shards, shard);
      else
        mark_shard_done (partner, shard);
    }
}

static void
on_hello (gpointer record, gpointer data)
{
  const InfDhtHashes *reply = record;
  Partner *partner = data;
  InfDhtPeer *peer = partner->peer;
  InfDhtContext *context = partner->sync->context;
  InfDhtSummary summary;

  if (end_if_outdated (partner))
    return;
  partner->has_hello_failed = !reply;
  if (!reply)
    {
      fail_session (partner);
      return;
    }
  inf_dht_peers_set_reachable (context->peers, peer, TRUE);
  gboolean is_accepted
      = inf_dht_replica_receive_hello (partner->sync->replica, peer, &reply->hello);
  peer->usage = reply->usage;
  peer->has_usage = TRUE;
  partner->is_bypassed
      = !reply->is_caller_usable && !inf_dht_shard_set_is_empty (&partner->pulling);
  if (partner->is_bypassed)
    peer->pulled = (InfDhtShardSet){ 0 };
  if (end_if_outdated (partner))
    return;
  if (!is_accepted || !inf_dht_store_summarize (context->db, &summary, NULL))
    {
      end_session (partner, FALSE);
      return;
    }
  g_autoptr (GArray) theirs = inf_dht_numbers_decode (reply->hashes);
  memcpy (partner->hashes, summary.hashes, sizeof partner->hashes);
  compare_hashes (partner, (guint64 *)(gpointer)theirs->data);
  if (inf_dht_shard_set_is_empty (&partner->exchange.shards))
    complete_session (partner);
  else
    request_page (partner);
}

static void
call_hello (Partner *partner)
{
  const InfDhtPort *port = &partner->sync->context->port;
  const InfDhtHello hello = inf_dht_replica_make_hello (partner->sync->replica);

  port->call (&partner->peer->id, &inf_dht_hello_method, &hello, on_hello, partner,
              port->user_data);
}

static void
on_greeted (gpointer reply, gpointer data)
{
  if (reply)
    on_hello (reply, data);
  else if (!end_if_outdated (data))
    call_hello (data);
}

/* Only a link shows that an unreachable peer is back. A peer that bypasses this node may be unable
 * to dial it, and then needs this node's link. All peers of a firewalled node do. */
static gboolean
needs_link (const Partner *partner)
{
  gboolean stays_bypassed
      = partner->is_bypassed && partner->n_failed_sessions >= N_BYPASSED_SESSIONS_FOR_LINK;

  return partner->peer->is_unreachable || stays_bypassed || partner->sync->context->is_firewalled
         || inf_dht_peers_estimate_grid_size (partner->sync->context->peers) <= MAX_NODES_FOR_LINKS;
}

static void
begin_session (Partner *partner, gboolean is_behind)
{
  const InfDhtPort *port = &partner->sync->context->port;

  partner->is_running = TRUE;
  partner->is_follow_up_needed = is_behind;
  partner->generation = partner->peer->generation;
  partner->pulling = partner->pull;
  partner->pushing = partner->push;
  partner->n_pages = 0;
  partner->is_refused = FALSE;
  partner->peer->is_sync_due = FALSE;
  if (needs_link (partner))
    {
      call_hello (partner);
      return;
    }
  const InfDhtHello hello = inf_dht_replica_make_hello (partner->sync->replica);
  port->greet (&partner->peer->id, &hello, on_greeted, partner, port->user_data);
}

/* Sets which shards to pull from and push to each peer. */
static void
assign_shards (InfDhtSync *self, const InfDhtSummary *summary)
{
  InfDhtPeers *peers = self->context->peers;
  gboolean is_leaving_grid = inf_dht_peers_get_self (peers)->departure == INF_DHT_LEAVING_GRID;
  GHashTableIter iter;
  Partner *partner;

  g_hash_table_iter_init (&iter, self->partners);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&partner))
    {
      partner->push = (InfDhtShardSet){ 0 };
      partner->pull = partner->push;
    }
  for (guint shard = 0; shard < INF_DHT_N_SHARDS; shard++)
    {
      gboolean is_replica = inf_dht_peers_get_own_rank (peers, shard) < INF_DHT_N_REPLICAS;
      InfDhtPeer **order = (InfDhtPeer **)inf_dht_peers_get_order (peers, shard)->pdata;
      guint n_sources = is_replica ? inf_dht_peers_count_sources (peers, shard) : 0;
      InfDhtPeer *replicas[INF_DHT_N_REPLICAS];
      /* A node that leaves the grid notifies some peers, even if it has no items for them. */
      gboolean pushes
          = is_replica || summary->hashes[shard] != 0 || (is_leaving_grid && shard == 0);
      guint n_replicas = pushes ? inf_dht_peers_find_replicas (peers, shard, replicas) : 0;

      for (guint i = 0; i < n_sources; i++)
        if (!order[i]->is_self)
          inf_dht_shard_set_add (&ensure_partner (self, order[i])->pull, shard);
      for (guint i = 0; i < n_replicas; i++)
        if (!replicas[i]->is_self)
          inf_dht_shard_set_add (&ensure_partner (self, replicas[i])->push, shard);
    }
}

static gboolean
has_current_copy (const Partner *partner, guint shard, const InfDhtSummary *summary)
{
  return inf_dht_shard_set_contains (&partner->peer->pushed, shard)
         && partner->pushed_hashes[shard] == summary->hashes[shard];
}

/* Forgets the progress on shards that no longer concern the peer, because they can change unseen.
 *
 * Returns: whether some shard has yet to be pulled or pushed */
static gboolean
update_progress (Partner *partner, const InfDhtSummary *summary)
{
  InfDhtPeer *peer = partner->peer;

  inf_dht_shard_set_intersect (&peer->pulled, &partner->pull);
  inf_dht_shard_set_intersect (&partner->pulling, &partner->pull);
  inf_dht_shard_set_intersect (&peer->pushed, &partner->push);
  gboolean is_behind = !inf_dht_shard_set_equal (&peer->pulled, &partner->pull)
                       || !inf_dht_shard_set_equal (&peer->pushed, &partner->push);
  /* Writers keep replicas up to date. Items that are about to leave this node need a confirmation
   * for the shard's latest state. */
  for (guint shard = 0; shard < INF_DHT_N_SHARDS && !is_behind; shard++)
    is_behind = inf_dht_shard_set_contains (&partner->push, shard)
                && !inf_dht_shard_set_contains (&partner->pull, shard)
                && summary->hashes[shard] != 0 && !has_current_copy (partner, shard, summary);
  return is_behind;
}

/* Starts a session with the peer if one is due.
 *
 * Returns: whether this node and the peer still have items to exchange */
static gboolean
plan_session (InfDhtSync *self, Partner *partner, const InfDhtSummary *summary)
{
  InfDhtPeer *peer = partner->peer;
  gboolean is_behind = update_progress (partner, summary);
  gboolean has_shards = !inf_dht_shard_set_is_empty (&partner->pull)
                        || !inf_dht_shard_set_is_empty (&partner->push);
  gint64 now_us = get_now (self);

  if (partner->peer_session != peer->session || peer->state != INF_DHT_PEER_ONLINE)
    {
      partner->retry_us = 0;
      partner->n_failed_sessions = 0;
    }
  partner->peer_session = peer->session;
  if (partner->is_running || peer->state != INF_DHT_PEER_ONLINE)
    return is_behind;
  if (self->on_handed_over ? !is_behind : !has_shards && !peer->is_unreachable)
    return FALSE;
  gboolean is_urgent = is_behind || peer->is_unreachable || peer->is_sync_due;
  gint64 due_us = MAX (is_urgent ? now_us : partner->next_us, partner->retry_us);
  if (due_us <= now_us)
    begin_session (partner, is_behind);
  else
    inf_dht_timer_start (&self->timer, due_us - now_us);
  return is_behind;
}

/* Returns: the number of replicas that have confirmed all of this node's items in @shard */
static guint
count_confirmations (InfDhtSync *self, guint shard, const InfDhtSummary *summary)
{
  InfDhtPeer *replicas[INF_DHT_N_REPLICAS];
  guint n_replicas = inf_dht_peers_find_replicas (self->context->peers, shard, replicas);
  guint n_confirmations = 0;

  for (guint i = 0; i < n_replicas; i++)
    n_confirmations += !replicas[i]->is_self
                       && has_current_copy (ensure_partner (self, replicas[i]), shard, summary);
  return n_confirmations;
}

/* Drops one shard that five other nodes have confirmed. They all precede this node in the shard's
 * order, so two nodes can never both rely on each other's copy. */
static void
drop_moved_shard (InfDhtSync *self, const InfDhtSummary *summary)
{
  InfDhtContext *context = self->context;

  for (guint shard = 0; shard < INF_DHT_N_SHARDS; shard++)
    if (summary->hashes[shard] != 0
        && count_confirmations (self, shard, summary) == INF_DHT_N_REPLICAS)
      {
        if (inf_dht_store_drop_shard (context->db, shard,
                                      &inf_dht_peers_get_self (context->peers)->id, NULL))
          inf_dht_sync_schedule (self, 10 * G_TIME_SPAN_MILLISECOND);
        return;
      }
}

static void
check_handover (InfDhtSync *self, gboolean is_behind, const InfDhtSummary *summary)
{
  guint n_unsaved_keys = 0;

  if ((is_behind || inf_dht_batcher_has_copies (self->context->batcher))
      && get_now (self) < self->handover_deadline_us)
    {
      inf_dht_sync_schedule (self, HANDOVER_POLL_US);
      return;
    }
  for (guint shard = 0; shard < INF_DHT_N_SHARDS; shard++)
    if (count_confirmations (self, shard, summary) == 0)
      n_unsaved_keys += summary->n_keys[shard];
  g_steal_pointer (&self->on_handed_over) (n_unsaved_keys, self->user_data);
}

static void
plan (gpointer data)
{
  InfDhtSync *self = data;
  const GPtrArray *peers = inf_dht_peers_list (self->context->peers);
  gboolean is_leaving = inf_dht_peers_get_self (self->context->peers)->departure != INF_DHT_STAYING;
  gboolean is_behind = FALSE;
  InfDhtSummary summary;

  if (is_leaving && !self->on_handed_over)
    return;
  inf_dht_store_summarize (self->context->db, &summary, NULL);
  assign_shards (self, &summary);
  for (guint i = 0; i < peers->len; i++)
    {
      InfDhtPeer *peer = peers->pdata[i];

      if (peer->is_unreachable || g_hash_table_contains (self->partners, peer))
        is_behind |= plan_session (self, ensure_partner (self, peer), &summary);
    }
  if (is_leaving)
    check_handover (self, is_behind, &summary);
  else
    drop_moved_shard (self, &summary);
}

/* Checks within @delay_us which sessions are due. */
void
inf_dht_sync_schedule (InfDhtSync *self, gint64 delay_us)
{
  inf_dht_timer_start (&self->timer, delay_us);
}

/* Call this when @peer has made contact. Its link may work where this node's own attempt failed. */
void
inf_dht_sync_retry_peer (InfDhtSync *self, InfDhtPeer *peer)
{
  Partner *partner = g_hash_table_lookup (self->partners, peer);

  if (!partner || !(partner->has_hello_failed || partner->is_bypassed)
      || get_now (self) < partner->next_prompt_us)
    return;
  partner->next_prompt_us = get_now (self) + PROMPT_INTERVAL_US;
  partner->has_hello_failed = FALSE;
  partner->retry_us = 0;
  inf_dht_sync_schedule (self, 0);
}

/**
 * inf_dht_sync_hand_over:
 * @func: called within a minute, unless @sync is freed first
 *
 * Stops accepting writes, and pushes all items to the nodes that replace this one. Peers that stop
 * at the same time refuse them, so they end up on nodes that stay.
 */
void
inf_dht_sync_hand_over (InfDhtSync *self, InfDhtDeparture departure, InfDhtHandoverFunc func,
                        gpointer user_data)
{
  InfDhtPeers *peers = self->context->peers;
  const GPtrArray *all = inf_dht_peers_list (peers);

  self->on_handed_over = func;
  self->user_data = user_data;
  self->handover_deadline_us = get_now (self) + HANDOVER_TIMEOUT_US;
  inf_dht_peers_set_departure (peers, inf_dht_peers_get_self (peers), departure);
  /* Earlier confirmations are void, because those peers may be stopping too. */
  inf_dht_peers_reset_sync (peers);
  for (guint i = 0; i < all->len; i++)
    {
      InfDhtPeer *peer = all->pdata[i];
      Partner *partner = g_hash_table_lookup (self->partners, peer);

      inf_dht_peers_set_reachable (peers, peer, TRUE);
      peer->n_failures = 0;
      if (partner)
        partner->retry_us = 0;
    }
  inf_dht_sync_schedule (self, 0);
}

InfDhtSync *
inf_dht_sync_new (InfDhtContext *context, InfDhtReplica *replica)
{
  InfDhtSync *self = g_new0 (InfDhtSync, 1);

  self->context = context;
  self->replica = replica;
  self->partners = g_hash_table_new_full (NULL, NULL, NULL, partner_free);
  self->timer = (InfDhtTimer){ &context->port, plan, self };
  return self;
}

void
inf_dht_sync_free (InfDhtSync *self)
{
  inf_dht_timer_stop (&self->timer);
  g_queue_clear (&self->waiting);
  g_hash_table_unref (self->partners);
  g_free (self);
}
