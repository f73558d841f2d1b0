#include "grid/credits/inf-pair-sync.h"

#include "common/inf-backoff.h"
#include "grid/lease/inf-lease-protocol.h"

/* For each payer, a host runs two steps independently, so that neither can delay the other:
 *
 *   publish   read the DHT's record ─▶ merge it into the ledger ─▶ write, if the two differ
 *   settle    send the record to the payer ─▶ check and save the new total ─▶ publish */

/* Merges the leases of consecutive jobs into one update. */
#define PUBLISH_DELAY_MS 500

/* A node that has just started may not reach all replicas yet, so it reads its records a few times.
 * Then members take turns, because the records of each one need links to several replicas. */
#define N_FULL_REFRESHES 4
/* A ledger from a backup may lack a record. In a larger grid, that waits for the member's turn. */
#define MAX_MEMBERS_TO_SEARCH 16

static const InfBackoff refresh_backoff
    = { .first_us = 2 * G_TIME_SPAN_SECOND, .factor = 4, .max_us = G_TIME_SPAN_MINUTE };
static const InfBackoff retry_backoff
    = { .first_us = G_TIME_SPAN_SECOND, .factor = 2, .max_us = 5 * G_TIME_SPAN_MINUTE };

/* From a host to a payer. The reply holds the signed #InfRunningTotal. */
static const InfRpcMethod sign_method
    = { "account.sign", &inf_pair_record_type, &inf_lease_data_type, 10000 };

struct _InfPairSync
{
  InfLedger *ledger;
  InfMembership *membership;
  InfDht *dht; /* NULL once stopped */
  InfLinks *links;
  InfGossip *gossip;
  InfPeerId own_id;
  GHashTable *peers; /* InfPeerId → Peer */
  guint refresh_timer;
  guint n_refreshes;
  guint next_member; /* for refresh_next() */
};

/* Each running operation holds a reference to @sync. */
typedef struct
{
  InfPairSync *sync;
  InfPeerId id;
  guint publish_timer;
  guint retry_timer;
  guint n_retries;
  gboolean is_publishing;
  gboolean has_read_income; /* the ledger had its chance to recover the last total */
  gboolean is_reading_expense;
  gboolean has_income_answer, has_expense_answer; /* from the DHT, and merged into the ledger */
  InfPairRecord *proposal;                        /* the record that the peer is signing, or NULL */
} Peer;

static void
peer_free (gpointer peer)
{
  inf_record_unref (((Peer *)peer)->proposal);
  g_free (peer);
}

static Peer *
get_peer (InfPairSync *self, const InfPeerId *id)
{
  Peer *peer = g_hash_table_lookup (self->peers, id);

  if (!peer)
    {
      peer = g_memdup2 (&(Peer){ self, *id }, sizeof *peer);
      g_hash_table_insert (self->peers, &peer->id, peer);
    }
  return peer;
}

static Peer *
hold (Peer *peer)
{
  inf_pair_sync_ref (peer->sync);
  return peer;
}

/**
 * inf_pair_read_finish:
 * @result: of inf_dht_get_async() for a key from inf_pair_make_key()
 * @ret_record: (out) (transfer full): the record, which the DHT has verified; unchanged if there is
 *   none
 *
 * Returns: whether the DHT had an answer
 */
gboolean
inf_pair_read_finish (GAsyncResult *result, InfPairRecord **ret_record)
{
  g_auto (InfDhtEntry) entry = { 0 };

  if (!inf_dht_finish (result, &entry, NULL))
    return FALSE;
  if (entry.value)
    *ret_record = inf_message_decode (&inf_pair_record_type, entry.value, NULL);
  return TRUE;
}

/* A new ledger is complete once the DHT has answered for both records of every other member. */
static void
check_rebuild (InfPairSync *self)
{
  if (!inf_ledger_is_rebuilding (self->ledger))
    return;
  g_autoptr (GPtrArray) members = inf_membership_list (self->membership);
  for (guint i = 0; i < members->len; i++)
    {
      const InfMember *member = members->pdata[i];
      const Peer *peer = g_hash_table_lookup (self->peers, &member->id);

      if (!inf_peer_id_equal (&member->id, &self->own_id)
          && !(peer && peer->has_income_answer && peer->has_expense_answer))
        return;
    }
  inf_ledger_end_rebuild (self->ledger);
}

static void publish (Peer *peer);

static gboolean
on_retry_timer (gpointer user_data)
{
  Peer *peer = user_data;

  peer->retry_timer = 0;
  publish (peer);
  return G_SOURCE_REMOVE;
}

static void
retry_later (Peer *peer, const GError *error)
{
  g_autofree char *name = inf_links_dup_peer_name (peer->sync->links, &peer->id);

  if (peer->retry_timer)
    return;
  if (peer->n_retries == 0)
    g_message ("cannot update the payment record of %s, will retry: %s", name, error->message);
  peer->retry_timer
      = inf_backoff_add_timeout (&retry_backoff, &peer->n_retries, on_retry_timer, peer);
}

/* Returns: (transfer full) (nullable): the record to send. Excess leases follow in the next one. */
static InfPairRecord *
load_income (Peer *peer)
{
  g_autoptr (GError) error = NULL;
  InfPairRecord *record = NULL;

  if (!inf_ledger_get_income (peer->sync->ledger, &peer->id, &record, &error))
    retry_later (peer, error);
  if (record && record->leases->len > INF_PAIR_MAX_LEASES)
    g_ptr_array_set_size (record->leases, INF_PAIR_MAX_LEASES);
  return record;
}

static void
on_total_signed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Peer *peer = user_data;
  g_autoptr (InfPairSync) self = peer->sync;
  g_autoptr (InfPairRecord) proposal = g_steal_pointer (&peer->proposal), settled = NULL;
  g_autoptr (InfLeaseData) reply = NULL;
  g_autoptr (GError) error = NULL;

  if (inf_rpc_call_finish (result, &reply, &error))
    settled = inf_pair_record_apply_total (proposal, reply->data, &error);
  if (!self->dht)
    return;
  if (!settled || !inf_ledger_merge_income (self->ledger, settled, g_get_real_time (), &error))
    {
      retry_later (peer, error);
      return;
    }
  peer->n_retries = 0;
  inf_pair_sync_publish (self, &peer->id);
}

static void
request_total (Peer *peer)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (peer->sync->gossip, &peer->id);

  if (peer->proposal || !peer->has_read_income || !info
      || (info->state != INF_PEER_ALIVE && info->state != INF_PEER_SUSPECT))
    return;
  g_autoptr (InfPairRecord) record = load_income (peer);
  if (inf_pair_record_sum (record).n_ended == 0)
    return;
  peer->proposal = g_steal_pointer (&record);
  inf_rpc_call_async (peer->sync->links, &peer->id, &sign_method, peer->proposal, NULL,
                      on_total_signed, hold (peer));
}

static void
on_income_written (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Peer *peer = user_data;
  g_autoptr (InfPairSync) self = peer->sync;
  g_auto (InfDhtEntry) entry = { 0 };
  g_autoptr (GError) error = NULL;

  peer->is_publishing = FALSE;
  if (!inf_dht_finish (result, &entry, &error) && self->dht)
    retry_later (peer, error);
}

/* @published: (nullable): the DHT's record */
static void
write_income (Peer *peer, const InfPairRecord *published)
{
  g_autoptr (InfPairRecord) record = load_income (peer);
  g_autoptr (GBytes) value = record ? inf_message_encode (&inf_pair_record_type, record) : NULL;
  g_autoptr (GBytes) old = published ? inf_message_encode (&inf_pair_record_type, published) : NULL;
  g_autofree char *key = inf_pair_make_key (&peer->id, &peer->sync->own_id);

  if (!value || (old && g_bytes_equal (value, old)))
    return;
  peer->is_publishing = TRUE;
  inf_dht_write_async (peer->sync->dht, &(InfDhtWrite){ key, value }, on_income_written,
                       hold (peer));
}

static void
on_income_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Peer *peer = user_data;
  g_autoptr (InfPairSync) self = peer->sync;
  g_autoptr (InfPairRecord) published = NULL;
  g_autoptr (GError) error = NULL;

  /* If the replicas are offline, write anyway. The highest total wins when they return. */
  gboolean has_answer = inf_pair_read_finish (result, &published);
  peer->is_publishing = FALSE;
  if (!self->dht)
    return;
  if (published && !inf_ledger_merge_income (self->ledger, published, g_get_real_time (), &error))
    {
      retry_later (peer, error);
      return;
    }
  peer->has_income_answer |= has_answer;
  check_rebuild (self);
  write_income (peer, published);
  if (!peer->has_read_income)
    {
      peer->has_read_income = TRUE;
      request_total (peer);
    }
}

static void
publish (Peer *peer)
{
  g_autofree char *key = inf_pair_make_key (&peer->id, &peer->sync->own_id);

  request_total (peer);
  if (peer->is_publishing)
    {
      inf_pair_sync_publish (peer->sync, &peer->id);
      return;
    }
  peer->is_publishing = TRUE;
  inf_dht_get_async (peer->sync->dht, key, on_income_read, hold (peer));
}

static void
on_publish_timer (gpointer user_data)
{
  Peer *peer = user_data;

  peer->publish_timer = 0;
  publish (peer);
}

/* After a failure, the next call includes the same leases. */
static void
settle_own_claims (InfPairSync *self)
{
  g_autoptr (GError) error = NULL;

  if (self->dht && !inf_ledger_settle_own_claims (self->ledger, g_get_real_time (), &error))
    g_message ("cannot settle the leases that this node has paid to itself: %s", error->message);
}

/* Schedules an update of the record of @payer, after one of its leases here has changed. */
void
inf_pair_sync_publish (InfPairSync *self, const InfPeerId *payer)
{
  if (inf_peer_id_equal (payer, &self->own_id))
    {
      settle_own_claims (self);
      return;
    }
  Peer *peer = get_peer (self, payer);
  if (self->dht && !peer->publish_timer)
    peer->publish_timer = g_timeout_add_once (PUBLISH_DELAY_MS, on_publish_timer, peer);
}

static void
flush_peer (gpointer id, gpointer data, gpointer user_data)
{
  Peer *peer = data;

  if (!peer->publish_timer && !peer->is_publishing)
    return;
  g_clear_handle_id (&peer->publish_timer, g_source_remove);
  request_total (peer);
  write_income (peer, NULL);
}

/* Returns: (transfer none) (nullable): the DHT that holds the records; %NULL once stopped */
InfDht *
inf_pair_sync_get_dht (InfPairSync *self)
{
  return self->dht;
}

/* Starts the scheduled writes now. Call it before the DHT hands over its keys. */
void
inf_pair_sync_flush (InfPairSync *self)
{
  if (self->dht)
    g_hash_table_foreach (self->peers, flush_peer, NULL);
}

static void
on_expense_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Peer *peer = user_data;
  g_autoptr (InfPairSync) self = peer->sync;
  g_autoptr (InfPairRecord) record = NULL;
  g_autoptr (GError) error = NULL;

  peer->is_reading_expense = FALSE;
  if (!inf_pair_read_finish (result, &record) || !self->dht)
    return;
  if (record && !inf_ledger_merge_expense (self->ledger, record, g_get_real_time (), &error))
    {
      g_message ("cannot update the ledger, will retry: %s", error->message);
      return;
    }
  peer->has_expense_answer = TRUE;
  check_rebuild (self);
}

static void
refresh_peer (InfPairSync *self, const InfPeerId *id)
{
  if (inf_peer_id_equal (id, &self->own_id))
    return;
  g_autofree char *key = inf_pair_make_key (&self->own_id, id);
  Peer *peer = get_peer (self, id);

  publish (peer);
  if (peer->is_reading_expense)
    return;
  peer->is_reading_expense = TRUE;
  inf_dht_get_async (self->dht, key, on_expense_read, hold (peer));
}

/* Compares all of this node's records with the DHT now. */
void
inf_pair_sync_refresh (InfPairSync *self)
{
  if (!self->dht)
    return;
  g_autoptr (GPtrArray) members = inf_membership_list (self->membership);
  for (guint i = 0; i < members->len; i++)
    refresh_peer (self, &((const InfMember *)members->pdata[i])->id);
  check_rebuild (self);
}

static gboolean
is_small_grid (InfPairSync *self)
{
  g_autoptr (GPtrArray) members = inf_membership_list (self->membership);

  return members->len <= MAX_MEMBERS_TO_SEARCH;
}

/* Refreshes the records with @id, unless there is no sign that they exist. */
static void
refresh_partner (InfPairSync *self, const InfPeerId *id)
{
  if (inf_ledger_has_partner (self->ledger, id) || inf_ledger_is_rebuilding (self->ledger)
      || is_small_grid (self))
    refresh_peer (self, id);
}

static void
refresh_partners (InfPairSync *self)
{
  g_autoptr (GPtrArray) members = inf_membership_list (self->membership);

  for (guint i = 0; i < members->len; i++)
    refresh_partner (self, &((const InfMember *)members->pdata[i])->id);
  check_rebuild (self);
}

static void
refresh_next (InfPairSync *self)
{
  g_autoptr (GPtrArray) members = inf_membership_list (self->membership);

  if (members->len > 0)
    refresh_peer (self,
                  &((const InfMember *)members->pdata[self->next_member++ % members->len])->id);
}

static gboolean
on_refresh_timer (gpointer user_data)
{
  InfPairSync *self = user_data;

  if (self->n_refreshes < N_FULL_REFRESHES || inf_ledger_is_rebuilding (self->ledger))
    refresh_partners (self);
  else
    refresh_next (self);
  self->refresh_timer
      = inf_backoff_add_timeout (&refresh_backoff, &self->n_refreshes, on_refresh_timer, self);
  return G_SOURCE_REMOVE;
}

/* A new link is the only sign of a payer that restarted within seconds. */
static void
on_link_up (InfPairSync *self, const InfPeerId *id)
{
  request_total (get_peer (self, id));
}

static void
on_sign (InfRpcCall *call, gpointer record, gpointer user_data)
{
  InfPairSync *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) total = NULL;

  if (!self->dht)
    inf_error_set (&error, INF_ERROR_UNREACHABLE, "the node is disconnecting from the grid");
  else if (inf_pair_record_verify (record, &inf_membership_get_grid (self->membership)->id,
                                   inf_rpc_get_peer_id (call), &error))
    total = inf_ledger_sign_total (self->ledger, record, g_get_real_time (), &error);
  if (total)
    inf_rpc_return (call, &(InfLeaseData){ total });
  else
    inf_rpc_return_error (call, error);
}

/**
 * inf_pair_sync_new:
 *
 * Borrows its arguments until inf_pair_sync_stop(). No lease may be running on this node yet.
 *
 * Returns: (transfer full)
 */
InfPairSync *
inf_pair_sync_new (InfLedger *ledger, InfMembership *membership, InfDht *dht, InfLinks *links,
                   InfGossip *gossip)
{
  InfPairSync *self = g_rc_box_new (InfPairSync);
  g_autoptr (GError) error = NULL;

  *self = (InfPairSync){ ledger, membership, dht, links, gossip };
  self->own_id = *inf_keypair_get_peer_id (inf_membership_get_keypair (membership));
  self->peers = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, peer_free);
  /* A node that never runs for long must not always check the same members. */
  self->next_member = g_random_int ();
  if (!inf_ledger_end_all_claims (ledger, g_get_real_time (), &error))
    g_message ("cannot record the earnings of interrupted leases: %s", error->message);
  settle_own_claims (self);
  inf_rpc_add_handler (links, &sign_method, on_sign, inf_pair_sync_ref (self),
                       (GDestroyNotify)inf_pair_sync_unref);
  g_signal_connect_swapped (gossip, "peer-joined", G_CALLBACK (refresh_partner), self);
  g_signal_connect_swapped (links, "link-up", G_CALLBACK (on_link_up), self);
  on_refresh_timer (self);
  return self;
}

InfPairSync *
inf_pair_sync_ref (InfPairSync *self)
{
  return g_rc_box_acquire (self);
}

static void
clear (gpointer self)
{
  g_hash_table_unref (((InfPairSync *)self)->peers);
}

void
inf_pair_sync_unref (InfPairSync *self)
{
  g_rc_box_release_full (self, clear);
}

static void
stop_peer (gpointer id, gpointer data, gpointer user_data)
{
  Peer *peer = data;

  g_clear_handle_id (&peer->publish_timer, g_source_remove);
  g_clear_handle_id (&peer->retry_timer, g_source_remove);
}

/* Releases the creator's reference. Calls through other references then have no effect. */
void
inf_pair_sync_stop (InfPairSync *self)
{
  self->dht = NULL;
  g_hash_table_foreach (self->peers, stop_peer, NULL);
  g_clear_handle_id (&self->refresh_timer, g_source_remove);
  g_signal_handlers_disconnect_by_data (self->gossip, self);
  g_signal_handlers_disconnect_by_data (self->links, self);
  inf_pair_sync_unref (self);
}
