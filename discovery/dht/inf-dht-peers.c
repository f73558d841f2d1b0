#include "discovery/dht/inf-dht-peers.h"

#define REMEMBER_US (30 * G_TIME_SPAN_DAY)
/* A replica pulls from this many usable nodes. Those beyond the replicas may have held the shard
 * before the replicas came online. */
#define N_SOURCES 8
/* Smaller differences between clocks can be network delays. */
#define CLOCK_TOLERANCE_US (5 * G_TIME_SPAN_SECOND)

struct _InfDhtPeers
{
  InfMembership *membership;
  InfDb *db;
  const InfDhtPort *port;
  GSourceOnceFunc on_changed;
  gpointer user_data;

  InfDhtPeer *self;
  GPtrArray *all;
  GHashTable *by_id;
  GPtrArray *orders[INF_DHT_N_SHARDS]; /* the online peers, by descending score */
  gint n_own_shards;                   /* -1 if it must be recomputed */
  gboolean is_stale;

  gboolean has_two_clocks;
  gint64 grid_offset_us;
  gint64 clock_base_us; /* real minus monotonic time, when the offsets were measured */
};

static void
notify_changed (InfDhtPeers *self)
{
  self->n_own_shards = -1;
  self->on_changed (self->user_data);
}

/* The mixing function is that of SplitMix64 (Steele, Lea and Flood, 2014). */
static guint64
get_score (const InfDhtPeer *peer, guint shard)
{
  guint64 x;

  memcpy (&x, peer->id.bytes, sizeof x);
  x = GUINT64_FROM_LE (x) + (shard + 1) * G_GUINT64_CONSTANT (0x9e3779b97f4a7c15);
  x = (x ^ x >> 30) * G_GUINT64_CONSTANT (0xbf58476d1ce4e5b9);
  x = (x ^ x >> 27) * G_GUINT64_CONSTANT (0x94d049bb133111eb);
  return x ^ x >> 31;
}

static void
add_to_orders (InfDhtPeers *self, InfDhtPeer *peer)
{
  for (guint shard = 0; shard < INF_DHT_N_SHARDS; shard++)
    {
      GPtrArray *order = self->orders[shard];
      guint low = 0, high = order->len;

      while (low < high)
        if (get_score (order->pdata[(low + high) / 2], shard) > get_score (peer, shard))
          low = (low + high) / 2 + 1;
        else
          high = (low + high) / 2;
      g_ptr_array_insert (order, low, peer);
    }
}

static void
save_peer (InfDhtPeers *self, const InfDhtPeer *peer)
{
  if (peer->state == INF_DHT_PEER_UNKNOWN)
    inf_db_execute (self->db, NULL, "DELETE FROM peers WHERE id = ?1", INF_DB_ID (peer->id));
  else
    inf_db_execute (self->db, NULL, "INSERT OR REPLACE INTO peers VALUES (?1, ?2, ?3, ?4, ?5)",
                    INF_DB_ID (peer->id), INF_DB_BYTES (peer->certificate->bytes),
                    INF_DB_INT (peer->state), INF_DB_INT (peer->first_seen_unix_us),
                    INF_DB_INT (peer->offline_since_unix_us));
}

static void
load_peers (InfDhtPeers *self)
{
  /* This node cannot know what became of the peers that were online when it stopped. */
  inf_db_execute (
      self->db, NULL, "UPDATE peers SET state = ?1, offline_since = ?2 WHERE state = ?3",
      INF_DB_INT (INF_DHT_PEER_VANISHED), INF_DB_INT (inf_dht_port_get_real_time (self->port)),
      INF_DB_INT (INF_DHT_PEER_ONLINE));
  g_auto (InfDbQuery) query = inf_db_query (
      self->db, NULL, "SELECT id, certificate, state, first_seen, offline_since FROM peers");
  InfDhtPeer row = { 0 };
  GBytes *bytes;
  guint state;

  while (inf_db_next (&query, INF_DB_INTO_ID (row.id), INF_DB_INTO (bytes), INF_DB_INTO (state),
                      INF_DB_INTO (row.first_seen_unix_us),
                      INF_DB_INTO (row.offline_since_unix_us)))
    {
      g_autoptr (GBytes) certificate = bytes;

      row.certificate = certificate ? inf_certificate_from_bytes (certificate, NULL) : NULL;
      if (!row.certificate)
        continue;
      row.state = state == INF_DHT_PEER_STOPPED ? INF_DHT_PEER_STOPPED : INF_DHT_PEER_VANISHED;
      *inf_dht_peers_ensure (self, &row.id) = row;
    }
}

static void
peer_free (gpointer data)
{
  inf_record_unref (((InfDhtPeer *)data)->certificate);
  g_free (data);
}

/**
 * inf_dht_peers_new:
 * @is_newcomer: whether this node has joined a grid, but has never met one of its members
 * @on_changed: called when the placement has changed or a synchronization is due
 */
InfDhtPeers *
inf_dht_peers_new (InfMembership *membership, gboolean is_newcomer, InfDb *db,
                   const InfDhtPort *port, GSourceOnceFunc on_changed, gpointer user_data)
{
  InfDhtPeers *self = g_new0 (InfDhtPeers, 1);
  const InfCertificate *certificate = inf_membership_get_certificate (membership);

  *self = (InfDhtPeers){ inf_membership_ref (membership), db, port, on_changed, user_data };
  self->all = g_ptr_array_new_with_free_func (peer_free);
  self->by_id = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);
  self->n_own_shards = -1;
  for (guint shard = 0; shard < INF_DHT_N_SHARDS; shard++)
    self->orders[shard] = g_ptr_array_new ();
  self->clock_base_us = inf_dht_port_get_real_time (port) - inf_dht_port_get_monotonic_time (port);
  load_peers (self);
  self->self = inf_dht_peers_ensure (self, &certificate->peer_id);
  self->self->is_self = TRUE;
  self->self->state = INF_DHT_PEER_ONLINE;
  self->self->has_clock_offset = TRUE;
  self->self->first_seen_unix_us = certificate->terms.issued_unix_us;
  add_to_orders (self, self->self);
  inf_dht_peers_forget_removed (self);
  self->is_stale = is_newcomer || inf_dht_peers_count_members (self) > 1;
  return self;
}

void
inf_dht_peers_free (InfDhtPeers *self)
{
  for (guint shard = 0; shard < INF_DHT_N_SHARDS; shard++)
    g_ptr_array_unref (self->orders[shard]);
  g_hash_table_unref (self->by_id);
  g_ptr_array_unref (self->all);
  inf_membership_unref (self->membership);
  g_free (self);
}

InfDhtPeer *
inf_dht_peers_get_self (InfDhtPeers *self)
{
  return self->self;
}

/* @id: an authenticated member */
InfDhtPeer *
inf_dht_peers_ensure (InfDhtPeers *self, const InfPeerId *id)
{
  InfDhtPeer *peer = g_hash_table_lookup (self->by_id, id);

  if (peer)
    return peer;
  peer = g_new0 (InfDhtPeer, 1);
  peer->id = *id;
  g_ptr_array_add (self->all, peer);
  g_hash_table_insert (self->by_id, &peer->id, peer);
  return peer;
}

/* Returns: (transfer none) (element-type InfDhtPeer): all peers and this node, in any state */
const GPtrArray *
inf_dht_peers_list (InfDhtPeers *self)
{
  return self->all;
}

/* Returns: the number of nodes that are online or remembered, including this one */
guint
inf_dht_peers_count_members (InfDhtPeers *self)
{
  guint n_members = 0;

  for (guint i = 0; i < self->all->len; i++)
    n_members += ((InfDhtPeer *)self->all->pdata[i])->state != INF_DHT_PEER_UNKNOWN;
  return n_members;
}

/* Returns: the number of nodes, including the members that a newcomer has not met yet */
guint
inf_dht_peers_estimate_grid_size (InfDhtPeers *self)
{
  g_autoptr (GPtrArray) members = inf_membership_list (self->membership);

  return MAX (members->len, self->orders[0]->len);
}

static void
reset_sync (InfDhtPeer *peer)
{
  peer->pushed = (InfDhtShardSet){ 0 };
  peer->pulled = peer->pushed;
  peer->generation++;
}

void
inf_dht_peers_set_online (InfDhtPeers *self, const InfPeerId *id, guint64 session,
                          InfCertificate *certificate)
{
  InfDhtPeer *peer = inf_dht_peers_ensure (self, id);

  if (peer->is_self || (peer->state == INF_DHT_PEER_ONLINE && peer->session == session))
    return;
  if (peer->state == INF_DHT_PEER_UNKNOWN)
    peer->first_seen_unix_us = inf_dht_port_get_real_time (self->port);
  if (peer->state != INF_DHT_PEER_ONLINE)
    add_to_orders (self, peer);
  inf_record_unref (peer->certificate);
  peer->certificate = inf_record_ref (certificate);
  peer->state = INF_DHT_PEER_ONLINE;
  peer->session = session;
  peer->departure = INF_DHT_STAYING;
  peer->is_unreachable = FALSE;
  peer->has_usage = FALSE;
  peer->n_failures = 0;
  reset_sync (peer);
  save_peer (self, peer);
  notify_changed (self);
}

/* A writer that went offline may not have sent all copies of its last writes. The replicas that it
 * did reach complete them. */
static void
complete_writes (InfDhtPeers *self, InfDhtPeer *writer)
{
  for (guint shard = 0; shard < INF_DHT_N_SHARDS; shard++)
    {
      InfDhtPeer *replicas[INF_DHT_N_REPLICAS];

      if (!inf_dht_shard_set_contains (&writer->written, shard))
        continue;
      guint n_replicas = inf_dht_peers_find_replicas (self, shard, replicas);
      for (guint i = 0; i < n_replicas; i++)
        replicas[i]->is_sync_due = TRUE;
    }
  writer->written = (InfDhtShardSet){ 0 };
}

/* @has_vanished: %FALSE if the peer announced that it stopped */
void
inf_dht_peers_set_offline (InfDhtPeers *self, const InfPeerId *id, gboolean has_vanished)
{
  InfDhtPeer *peer = g_hash_table_lookup (self->by_id, id);

  if (!peer || peer->is_self || peer->state != INF_DHT_PEER_ONLINE)
    return;
  for (guint shard = 0; shard < INF_DHT_N_SHARDS; shard++)
    g_ptr_array_remove (self->orders[shard], peer);
  peer->state = has_vanished ? INF_DHT_PEER_VANISHED : INF_DHT_PEER_STOPPED;
  if (!has_vanished && peer->departure == INF_DHT_LEAVING_GRID)
    peer->state = INF_DHT_PEER_UNKNOWN;
  peer->offline_since_unix_us = inf_dht_port_get_real_time (self->port);
  reset_sync (peer);
  save_peer (self, peer);
  complete_writes (self, peer);
  notify_changed (self);
}

static void
forget (InfDhtPeers *self, InfDhtPeer *peer)
{
  inf_dht_peers_set_offline (self, &peer->id, TRUE);
  peer->state = INF_DHT_PEER_UNKNOWN;
  peer->has_clock_offset = FALSE;
  save_peer (self, peer);
  if (inf_dht_peers_count_members (self) == 1)
    self->is_stale = FALSE;
}

/* Forgets the peers that were removed from the grid. */
void
inf_dht_peers_forget_removed (InfDhtPeers *self)
{
  for (guint i = 0; i < self->all->len; i++)
    {
      InfDhtPeer *peer = self->all->pdata[i];

      if (!peer->is_self && peer->state != INF_DHT_PEER_UNKNOWN
          && !inf_membership_check_certificate (self->membership, peer->certificate, NULL))
        forget (self, peer);
    }
}

/* Forgets the peers that have been offline for 30 days. Don't call this before gossip has had time
 * to find the peers, because they may have returned while this node was off. */
void
inf_dht_peers_forget_absent (InfDhtPeers *self)
{
  gint64 oldest_unix_us = inf_dht_port_get_real_time (self->port) - REMEMBER_US;

  for (guint i = 0; i < self->all->len; i++)
    {
      InfDhtPeer *peer = self->all->pdata[i];

      if ((peer->state == INF_DHT_PEER_VANISHED || peer->state == INF_DHT_PEER_STOPPED)
          && peer->offline_since_unix_us <= oldest_unix_us)
        forget (self, peer);
    }
}

/* A node that departs is no replica anymore, but is still read until it has handed over. */
void
inf_dht_peers_set_departure (InfDhtPeers *self, InfDhtPeer *peer, InfDhtDeparture departure)
{
  gboolean was_staying = peer->departure == INF_DHT_STAYING;

  peer->departure = departure;
  if (was_staying == (departure == INF_DHT_STAYING))
    return;
  reset_sync (peer);
  notify_changed (self);
}

void
inf_dht_peers_set_reachable (InfDhtPeers *self, InfDhtPeer *peer, gboolean is_reachable)
{
  if (peer->is_self || (is_reachable && !peer->is_unreachable))
    return;
  peer->is_unreachable = !is_reachable;
  if (!is_reachable)
    {
      peer->n_failures++;
      reset_sync (peer);
    }
  notify_changed (self);
}

/* @peer: (nullable): %NULL for all peers */
void
inf_dht_peers_request_sync (InfDhtPeers *self, InfDhtPeer *peer)
{
  if (peer)
    peer->is_sync_due = TRUE;
  for (guint i = 0; !peer && i < self->all->len; i++)
    ((InfDhtPeer *)self->all->pdata[i])->is_sync_due = TRUE;
  notify_changed (self);
}

/* Call this when this node has lost or missed items. It does not count until it has caught up. */
void
inf_dht_peers_reset_sync (InfDhtPeers *self)
{
  for (guint i = 0; i < self->all->len; i++)
    reset_sync (self->all->pdata[i]);
  notify_changed (self);
}

void
inf_dht_peers_set_synchronized (InfDhtPeers *self)
{
  self->is_stale = FALSE;
}

/* Returns: whether this node may have missed writes, and has not synchronized with any peer yet */
gboolean
inf_dht_peers_is_stale (InfDhtPeers *self)
{
  return self->is_stale;
}

gboolean
inf_dht_peer_is_usable (const InfDhtPeer *peer)
{
  return peer->state == INF_DHT_PEER_ONLINE && !peer->is_unreachable
         && peer->departure == INF_DHT_STAYING;
}

/* Returns: (transfer none) (element-type InfDhtPeer): the online nodes, in rendezvous order */
const GPtrArray *
inf_dht_peers_get_order (InfDhtPeers *self, guint shard)
{
  return self->orders[shard];
}

/* Returns: the number of replicas */
guint
inf_dht_peers_find_replicas (InfDhtPeers *self, guint shard,
                             InfDhtPeer *ret_replicas[INF_DHT_N_REPLICAS])
{
  const GPtrArray *order = self->orders[shard];
  guint n_replicas = 0;

  for (guint i = 0; i < order->len && n_replicas < INF_DHT_N_REPLICAS; i++)
    if (inf_dht_peer_is_usable (order->pdata[i]))
      ret_replicas[n_replicas++] = order->pdata[i];
  return n_replicas;
}

/* Returns: this node's index among the replicas, or %INF_DHT_N_REPLICAS if it is none of them */
guint
inf_dht_peers_get_own_rank (InfDhtPeers *self, guint shard)
{
  InfDhtPeer *replicas[INF_DHT_N_REPLICAS];
  guint n_replicas = inf_dht_peers_find_replicas (self, shard, replicas);

  for (guint i = 0; i < n_replicas; i++)
    if (replicas[i]->is_self)
      return i;
  return INF_DHT_N_REPLICAS;
}

guint
inf_dht_peers_count_own_shards (InfDhtPeers *self)
{
  if (self->n_own_shards >= 0)
    return self->n_own_shards;
  self->n_own_shards = 0;
  for (guint shard = 0; shard < INF_DHT_N_SHARDS; shard++)
    self->n_own_shards += inf_dht_peers_get_own_rank (self, shard) < INF_DHT_N_REPLICAS;
  return self->n_own_shards;
}

/* Returns: how many nodes at the start of the shard's order a replica must pull from */
guint
inf_dht_peers_count_sources (InfDhtPeers *self, guint shard)
{
  const GPtrArray *order = self->orders[shard];
  guint n_sources = 0;

  for (guint n_usable = 0; n_sources < order->len && n_usable < N_SOURCES; n_sources++)
    n_usable += inf_dht_peer_is_usable (order->pdata[n_sources]);
  return n_sources;
}

/**
 * inf_dht_peers_is_current:
 *
 * A replica that cannot reach one of its sources is never current, because clients of that source
 * may be unable to reach the replica.
 *
 * Returns: whether this node is a replica of @shard and has caught up with all its sources
 */
gboolean
inf_dht_peers_is_current (InfDhtPeers *self, guint shard)
{
  guint n_sources = inf_dht_peers_count_sources (self, shard);

  for (guint i = 0; i < n_sources; i++)
    {
      const InfDhtPeer *source = self->orders[shard]->pdata[i];

      if (!source->is_self && !inf_dht_shard_set_contains (&source->pulled, shard))
        return FALSE;
    }
  return !self->is_stale && inf_dht_peers_get_own_rank (self, shard) < INF_DHT_N_REPLICAS;
}

static gboolean
is_missing (const InfDhtPeer *peer)
{
  return peer->state == INF_DHT_PEER_VANISHED
         || (peer->state == INF_DHT_PEER_ONLINE && peer->is_unreachable);
}

/* Returns: whether all former replicas of @shard have vanished or are unreachable */
gboolean
inf_dht_peers_are_replicas_offline (InfDhtPeers *self, guint shard)
{
  const GPtrArray *order = self->orders[shard];
  const InfDhtPeer *survivor = NULL;
  gint64 outage_unix_us = 0;
  guint n_missing = 0;

  for (guint i = 0; i < self->all->len; i++)
    {
      const InfDhtPeer *peer = self->all->pdata[i];

      if (is_missing (peer))
        outage_unix_us
            = MAX (outage_unix_us,
                   peer->state == INF_DHT_PEER_ONLINE ? G_MAXINT64 : peer->offline_since_unix_us);
    }
  /* Nodes that joined after the outage never had the keys. */
  for (guint i = 0; outage_unix_us != 0 && i < order->len && !survivor; i++)
    {
      const InfDhtPeer *peer = order->pdata[i];

      if (!is_missing (peer) && peer->first_seen_unix_us <= outage_unix_us)
        survivor = peer;
    }
  for (guint i = 0; survivor && i < self->all->len; i++)
    n_missing += is_missing (self->all->pdata[i])
                 && get_score (self->all->pdata[i], shard) > get_score (survivor, shard);
  return n_missing >= INF_DHT_N_REPLICAS;
}

static int
compare_offsets (gconstpointer a, gconstpointer b)
{
  return (*(const gint64 *)a > *(const gint64 *)b) - (*(const gint64 *)a < *(const gint64 *)b);
}

/* Returns: the local time. If it has jumped, the offsets of the peers are measured again. */
static gint64
check_local_clock (InfDhtPeers *self)
{
  gint64 now_unix_us = inf_dht_port_get_real_time (self->port);
  gint64 base_us = now_unix_us - inf_dht_port_get_monotonic_time (self->port);

  if (ABS (base_us - self->clock_base_us) <= CLOCK_TOLERANCE_US)
    return now_unix_us;
  self->clock_base_us = base_us;
  self->grid_offset_us = 0;
  for (guint i = 0; i < self->all->len; i++)
    {
      InfDhtPeer *peer = self->all->pdata[i];

      peer->has_clock_offset = peer->is_self;
    }
  /* The clock also jumps after a suspend, during which this node has missed writes. */
  inf_dht_peers_reset_sync (self);
  return now_unix_us;
}

/* @clock_unix_us: untrusted */
void
inf_dht_peers_set_clock (InfDhtPeers *self, InfDhtPeer *peer, gint64 clock_unix_us)
{
  gint64 offset_us = clock_unix_us - check_local_clock (self);
  g_autoptr (GArray) offsets = g_array_new (FALSE, FALSE, sizeof (gint64));

  peer->has_clock_offset = ABS (offset_us) <= INF_DHT_MAX_CLOCK_SKEW_US;
  peer->clock_offset_us = ABS (offset_us) > CLOCK_TOLERANCE_US ? offset_us : 0;
  for (guint i = 0; i < self->all->len; i++)
    {
      const InfDhtPeer *other = self->all->pdata[i];

      if (other->has_clock_offset)
        g_array_append_val (offsets, other->clock_offset_us);
    }
  g_array_sort (offsets, compare_offsets);
  gint64 lower_us = g_array_index (offsets, gint64, (offsets->len - 1) / 2);
  gint64 upper_us = g_array_index (offsets, gint64, offsets->len / 2);
  /* A single peer cannot be outvoted, so it must not be able to advance the time. */
  self->has_two_clocks = offsets->len == 2;
  self->grid_offset_us = self->has_two_clocks ? lower_us : (lower_us + upper_us) / 2;
}

/**
 * inf_dht_peers_get_grid_time:
 *
 * Versions and expiry use the median of the members' clocks, so that all nodes agree on when a key
 * expires, even if some clocks are wrong by hours.
 *
 * Returns: microseconds since the Unix epoch
 */
gint64
inf_dht_peers_get_grid_time (InfDhtPeers *self)
{
  gint64 now_unix_us = check_local_clock (self);

  return now_unix_us + self->grid_offset_us;
}

/* Returns: the grid time at which a key that is written now expires. A single peer cannot make it
 * earlier by reporting a slow clock for a while. */
gint64
inf_dht_peers_get_expiry_time (InfDhtPeers *self, guint ttl_s)
{
  gint64 now_unix_us = check_local_clock (self);

  return now_unix_us + (self->has_two_clocks ? 0 : self->grid_offset_us)
         + ttl_s * G_TIME_SPAN_SECOND;
}
