#include "discovery/dht/inf-dht-quorum.h"

/* After this time, a round that has asked as many peers as there are replicas asks no more. */
#define ROUND_TIMEOUT_US (10 * G_TIME_SPAN_SECOND)

static void
clear_vote (gpointer vote)
{
  inf_record_unref (((InfDhtVote *)vote)->response);
}

/* The quorum must have no round running, unless the batcher is freed too. */
void
inf_dht_quorum_clear (InfDhtQuorum *self)
{
  g_clear_pointer (&self->votes, g_array_unref);
  g_clear_pointer (&self->failed, g_ptr_array_unref);
  g_clear_pointer (&self->request, inf_record_unref);
}

/* Returns: whether the replica has processed the request, whatever it decided */
gboolean
inf_dht_vote_is_accepted (const InfDhtVote *vote)
{
  return vote->response && vote->response->status <= INF_DHT_STATUS_CONFLICT;
}

const InfDhtVote *
inf_dht_quorum_find_vote (const InfDhtQuorum *self, const InfDhtPeer *peer)
{
  for (guint i = 0; i < self->votes->len; i++)
    if (g_array_index (self->votes, InfDhtVote, i).peer == peer)
      return &g_array_index (self->votes, InfDhtVote, i);
  return NULL;
}

void
inf_dht_quorum_exclude (InfDhtQuorum *self, InfDhtPeer *peer)
{
  if (!self->failed)
    self->failed = g_ptr_array_new ();
  g_ptr_array_add (self->failed, peer);
}

static gboolean
is_excluded (InfDhtQuorum *self, InfDhtPeer *peer)
{
  return peer->is_unreachable || (self->failed && g_ptr_array_find (self->failed, peer, NULL));
}

/* Returns: (nullable): the replica that decides conditional writes */
InfDhtPeer *
inf_dht_quorum_find_first (InfDhtQuorum *self)
{
  const GPtrArray *order = inf_dht_peers_get_order (self->context->peers, self->shard);
  InfDhtPeer *local = inf_dht_peers_get_self (self->context->peers);

  for (guint i = 0; i < order->len && !self->includes_self; i++)
    if (inf_dht_peer_is_usable (order->pdata[i]) && !is_excluded (self, order->pdata[i]))
      return order->pdata[i];
  return is_excluded (self, local) ? NULL : local;
}

static void on_response (InfDhtPeer *peer, const InfDhtResponse *response, gpointer data);

static void
send_once (InfDhtQuorum *self, InfDhtPeer *peer, gboolean is_extra)
{
  const InfDhtVote vote = { peer, .is_extra = is_extra };

  if (inf_dht_quorum_find_vote (self, peer))
    return;
  g_array_append_val (self->votes, vote);
  self->n_pending++;
  inf_dht_batcher_send (self->context->batcher, peer, self->request, on_response, self);
}

static void
send_to_replicas (InfDhtQuorum *self, guint n_replicas)
{
  const GPtrArray *order = inf_dht_peers_get_order (self->context->peers, self->shard);
  /* Nodes that are leaving may have items that they have not handed over yet. */
  gboolean asks_leaving = self->needs_all && !inf_dht_request_is_write (self->request);

  for (guint i = 0; i < order->len && n_replicas > 0; i++)
    {
      InfDhtPeer *peer = order->pdata[i];

      if (is_excluded (self, peer) || (!inf_dht_peer_is_usable (peer) && !asks_leaving))
        continue;
      send_once (self, peer, FALSE);
      n_replicas -= inf_dht_peer_is_usable (peer);
    }
}

static gboolean
has_accepted_vote (InfDhtQuorum *self)
{
  for (guint i = 0; i < self->votes->len; i++)
    if (inf_dht_vote_is_accepted (&g_array_index (self->votes, InfDhtVote, i)))
      return TRUE;
  return FALSE;
}

static void
on_response (InfDhtPeer *peer, const InfDhtResponse *response, gpointer data)
{
  InfDhtQuorum *self = data;
  InfDhtVote *vote = (InfDhtVote *)inf_dht_quorum_find_vote (self, peer);

  vote->response = response ? inf_record_ref ((gpointer)response) : NULL;
  if (!inf_dht_vote_is_accepted (vote))
    inf_dht_quorum_exclude (self, peer);
  if (!inf_dht_vote_is_accepted (vote) || !self->check (vote, self->data)
      || !(response->is_current || vote->is_extra))
    self->needs_all = TRUE;
  if (--self->n_pending > 0)
    return;
  if (self->can_widen && self->needs_all
      && (self->votes->len < INF_DHT_N_REPLICAS
          || inf_dht_port_get_monotonic_time (&self->context->port) < self->deadline_us))
    send_to_replicas (self, INF_DHT_N_REPLICAS);
  if (self->can_widen && self->n_pending == 0 && !has_accepted_vote (self))
    send_once (self, inf_dht_peers_get_self (self->context->peers), TRUE);
  if (self->n_pending == 0)
    self->on_done (self->data);
}

static void
begin_round (InfDhtQuorum *self, InfDhtRequest *request, GSourceOnceFunc on_done)
{
  inf_record_unref (self->request);
  self->request = inf_record_ref (request);
  self->on_done = on_done;
  self->needs_all = FALSE;
  self->can_widen = FALSE;
  g_clear_pointer (&self->votes, g_array_unref);
  self->votes = g_array_new (FALSE, FALSE, sizeof (InfDhtVote));
  g_array_set_clear_func (self->votes, clear_vote);
}

/* @on_done: called with the quorum's data, never before this returns. It may clear @quorum. */
void
inf_dht_quorum_ask (InfDhtQuorum *self, InfDhtRequest *request, GSourceOnceFunc on_done)
{
  begin_round (self, request, on_done);
  self->can_widen = TRUE;
  self->deadline_us = inf_dht_port_get_monotonic_time (&self->context->port) + ROUND_TIMEOUT_US;
  send_to_replicas (self, INF_DHT_QUORUM);
  self->needs_all = self->n_pending < INF_DHT_QUORUM;
  if (self->includes_self || self->n_pending == 0)
    send_once (self, inf_dht_peers_get_self (self->context->peers), TRUE);
}

/* Like inf_dht_quorum_ask(), but asks only @peers, of which there must be at least one. */
void
inf_dht_quorum_ask_peers (InfDhtQuorum *self, InfDhtPeer **peers, guint n_peers,
                          InfDhtRequest *request, GSourceOnceFunc on_done)
{
  begin_round (self, request, on_done);
  for (guint i = 0; i < n_peers; i++)
    send_once (self, peers[i], FALSE);
}
