#include "discovery/membership/inf-membership-sync.h"

#include "common/inf-backoff.h"
#include "discovery/identity/inf-secret-file.h"
#include "discovery/identity/inf-statement-batch.h"
#include "discovery/rpc/inf-rpc.h"

/* Gossip spreads a new statement quickly, but not reliably. So in each round, a node sends the
 * digest of its statements to a few peers. If a peer's digest differs, both pull what they lack:
 *
 *   node                                 peer
 *     digest (datagram)              →
 *                                    ←   grid.pull: known ids, mutual
 *     grid.pull: known ids           →
 *
 * Rounds are frequent after a change, and then slow down. */

/* While many nodes join, digests differ only because gossip is still delivering statements. Pulling
 * then would open a link to every peer, so a node ignores digests this long after a change. */
#define SETTLE_US G_TIME_SPAN_SECOND
#define PEERS_PER_ROUND 3
#define PEERS_PER_CATCH_UP 16
#define MAX_BATCHES_PER_PULL 1024
static const InfBackoff backoff
    = { .first_us = 200 * G_TIME_SPAN_MILLISECOND, .factor = 2, .max_us = 30 * G_TIME_SPAN_SECOND };

typedef struct
{
  GBytes *known;
  guint64 cursor;
  gboolean is_mutual;
} PullRequest;

typedef struct
{
  GBytes *batch;
  guint64 cursor;
} PullReply;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (PullReply, inf_record_unref)

static const InfField request_fields[] = {
  { "known", INF_BYTES (PullRequest, known) },
  { "cursor", INF_UINT64 (PullRequest, cursor) },
  { "mutual", INF_BOOLEAN (PullRequest, is_mutual) },
};
static const InfRecordType request_type
    = { "statement request", INF_FIELDS (PullRequest, request_fields), .max_size_bytes = 3 << 20 };

static const InfField reply_fields[] = {
  { "batch", INF_BYTES (PullReply, batch) },
  { "cursor", INF_UINT64 (PullReply, cursor) },
};
static const InfRecordType reply_type = { "statement reply", INF_FIELDS (PullReply, reply_fields),
                                          .max_size_bytes = INF_STATEMENT_BATCH_MAX_SIZE_BYTES };

static const InfRpcMethod pull_method
    = { "grid.pull", &request_type, &reply_type, .timeout_ms = 30000 };

/* Pending calls hold references, so the struct outlives inf_membership_sync_stop(). */
struct _InfMembershipSync
{
  InfLinks *links;
  InfGossip *gossip;
  InfMembership *membership; /* NULL once stopped */
  const char *state_dir;
  InfRecoveryDelivery *delivery;
  GHashTable *certificates; /* InfPeerId → the InfCertificate that the peer presented */
  GHashTable *pulls;        /* the ids of the peers that this node is pulling from */
  gint64 pulled_us;         /* when a pull last completed */
  gint64 changed_us;        /* when the statements last changed */
  guint64 digest;
  gulong watch_id;
  guint apply_id;
  guint round_id;
  guint n_rounds;

  gboolean is_unsaved;
  GThread *writer;
  GBytes *membership_file, *contacts_file; /* the writer's input */
  gint is_writing;                         /* atomic */
};

typedef struct
{
  InfMembershipSync *sync;
  InfPeerId peer;
  guint n_batches;
} Pull;

/* Returns: (nullable): a #GError */
static gpointer
write_files (gpointer data)
{
  InfMembershipSync *self = data;
  g_autoptr (GBytes) membership = g_steal_pointer (&self->membership_file);
  g_autoptr (GBytes) contacts = g_steal_pointer (&self->contacts_file);
  GError *error = NULL;

  if (!contacts || inf_secret_file_save (self->state_dir, INF_CONTACTS_FILE_NAME, contacts, &error))
    inf_secret_file_save (self->state_dir, INF_MEMBERSHIP_FILE_NAME, membership, &error);
  g_atomic_int_set (&self->is_writing, FALSE);
  return error;
}

static void
finish_saving (InfMembershipSync *self)
{
  g_autoptr (GError) error = self->writer ? g_thread_join (g_steal_pointer (&self->writer)) : NULL;

  if (!error)
    return;
  g_message ("cannot save the membership: %s", error->message);
  self->is_unsaved = TRUE;
}

static void
start_saving (InfMembershipSync *self)
{
  finish_saving (self);
  self->contacts_file = inf_recovery_delivery_take_changes (self->delivery);
  if (!self->is_unsaved && !self->contacts_file)
    return;
  self->membership_file = inf_membership_encode (self->membership);
  self->is_unsaved = FALSE;
  g_atomic_int_set (&self->is_writing, TRUE);
  self->writer = g_thread_new ("membership", write_files, self);
}

static void request_batch (Pull *pull, guint64 cursor, gboolean is_mutual);

static void
pull_free (Pull *pull)
{
  if (pull->sync->membership)
    g_hash_table_remove (pull->sync->pulls, &pull->peer);
  g_rc_box_release (pull->sync);
  g_free (pull);
}

static void
on_batch (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Pull *pull = user_data;
  InfMembership *membership = pull->sync->membership;
  g_autoptr (PullReply) reply = NULL;
  g_autoptr (GError) error = NULL;

  gboolean is_merged
      = inf_rpc_call_finish (result, &reply, &error) && membership
        && inf_membership_merge (membership, reply->batch, g_get_real_time (), NULL, &error);
  if (is_merged && reply->cursor == 0)
    pull->sync->pulled_us = g_get_monotonic_time ();
  if (is_merged && reply->cursor != 0 && ++pull->n_batches < MAX_BATCHES_PER_PULL)
    request_batch (pull, reply->cursor, FALSE);
  else
    pull_free (pull);
  if (error)
    g_debug ("cannot pull membership statements: %s", error->message);
}

static void
request_batch (Pull *pull, guint64 cursor, gboolean is_mutual)
{
  InfMembershipSync *self = pull->sync;
  g_autoptr (InfPeerInfo) peer = inf_gossip_lookup (self->gossip, &pull->peer);

  if (!peer)
    {
      pull_free (pull);
      return;
    }
  g_autoptr (GBytes) known
      = inf_statement_batch_list_known (inf_membership_get_statements (self->membership));
  inf_rpc_call_async (self->links, &peer->id, &pull_method,
                      &(PullRequest){ known, cursor, is_mutual }, NULL, on_batch, pull);
}

static void
start_pull (InfMembershipSync *self, const InfPeerId *peer, gboolean is_mutual)
{
  if (g_hash_table_contains (self->pulls, peer))
    return;

  Pull *pull = g_new (Pull, 1);
  *pull = (Pull){ g_rc_box_acquire (self), *peer };
  g_hash_table_add (self->pulls, &pull->peer);
  request_batch (pull, 0, is_mutual);
}

/* Returns whether a pull has completed since the monotonic time @since_us. If not, starts pulls
 * from several peers. */
gboolean
inf_membership_sync_catch_up (InfMembershipSync *self, gint64 since_us)
{
  if (self->pulled_us >= since_us)
    return TRUE;

  g_autoptr (GPtrArray) peers = inf_gossip_list (self->gossip);
  for (guint i = 0; i < peers->len && g_hash_table_size (self->pulls) < PEERS_PER_CATCH_UP; i++)
    {
      const InfPeerInfo *peer = peers->pdata[i];
      if (!peer->is_self && peer->state == INF_PEER_ALIVE)
        start_pull (self, &peer->id, FALSE);
    }
  return FALSE;
}

gboolean
inf_membership_sync_is_pulling (InfMembershipSync *self)
{
  return g_hash_table_size (self->pulls) > 0;
}

/* Returns: (transfer none): the owner of the saved contacts */
InfRecoveryDelivery *
inf_membership_sync_get_delivery (InfMembershipSync *self)
{
  return self->delivery;
}

static void
on_pull (InfRpcCall *call, gpointer data, gpointer user_data)
{
  InfMembershipSync *self = user_data;
  const PullRequest *request = data;
  guint64 cursor = request->cursor;

  if (!self->membership)
    {
      inf_rpc_return_new_error (call, INF_ERROR_UNREACHABLE, "the node is disconnecting");
      return;
    }
  if (request->is_mutual)
    start_pull (self, inf_rpc_get_peer_id (call), FALSE);
  g_autoptr (GBytes) batch = inf_statement_batch_select (
      inf_membership_get_statements (self->membership), request->known, &cursor);
  inf_rpc_return (call, &(PullReply){ batch, cursor });
}

static void
on_digest (InfMembershipSync *self, const InfPeerId *peer, guint64 digest)
{
  if (digest == self->digest)
    inf_recovery_delivery_mark_current (self->delivery, peer);
  else if (g_get_monotonic_time () - self->changed_us >= SETTLE_US)
    start_pull (self, peer, TRUE);
}

static gboolean
run_round (gpointer user_data)
{
  InfMembershipSync *self = user_data;

  self->round_id = inf_backoff_add_timeout (&backoff, &self->n_rounds, run_round, self);
  inf_gossip_send_membership_digest (self->gossip, self->digest, PEERS_PER_ROUND);
  inf_recovery_delivery_run (self->delivery);
  if (!g_atomic_int_get (&self->is_writing))
    start_saving (self);
  return G_SOURCE_REMOVE;
}

static void
restart_rounds (InfMembershipSync *self)
{
  /* A stream of changes must not postpone the first round. */
  if (self->n_rounds == 1)
    return;
  g_clear_handle_id (&self->round_id, g_source_remove);
  self->n_rounds = 0;
  self->round_id = inf_backoff_add_timeout (&backoff, &self->n_rounds, run_round, self);
}

static gboolean
disconnect_if_revoked (gpointer id, gpointer certificate, gpointer user_data)
{
  InfMembershipSync *self = user_data;

  if (!inf_membership_is_revoked (self->membership, certificate))
    return FALSE;
  inf_links_disconnect (self->links, id);
  return TRUE;
}

static gboolean
apply_changes (gpointer user_data)
{
  InfMembershipSync *self = user_data;

  self->apply_id = 0;
  inf_gossip_membership_changed (self->gossip, NULL);
  g_hash_table_foreach_remove (self->certificates, disconnect_if_revoked, self);
  return G_SOURCE_REMOVE;
}

/* This may run inside gossip or a link's handshake, so it defers calling them. */
static void
on_membership_changed (gpointer user_data)
{
  InfMembershipSync *self = user_data;

  self->digest
      = inf_statement_batch_compute_digest (inf_membership_get_statements (self->membership));
  self->changed_us = g_get_monotonic_time ();
  self->is_unsaved = TRUE;
  if (!self->apply_id)
    self->apply_id = g_idle_add_full (G_PRIORITY_DEFAULT, apply_changes, self, NULL);
  restart_rounds (self);
}

/**
 * inf_membership_sync_add_certificate:
 * @certificate: (transfer none): the valid certificate of a peer that opens a link
 *
 * Records the admission, in case its issuer has not published it, and closes the peer's links when
 * the certificate is revoked.
 */
void
inf_membership_sync_add_certificate (InfMembershipSync *self, InfCertificate *certificate)
{
  g_hash_table_replace (self->certificates, &certificate->peer_id, inf_record_ref (certificate));
  inf_membership_merge (self->membership, certificate->bytes, g_get_real_time (), NULL, NULL);
}

static void
on_peer_joined (InfMembershipSync *self, const InfPeerId *id)
{
  g_autoptr (InfPeerInfo) peer = inf_gossip_lookup (self->gossip, id);

  if (peer)
    inf_membership_merge (self->membership, peer->certificate->bytes, g_get_real_time (), NULL,
                          NULL);
  restart_rounds (self);
}

/**
 * inf_membership_sync_publish:
 * @error: #INF_ERROR_FAILED
 *
 * Saves the membership and gossips its newest statement. Call this after signing one.
 */
gboolean
inf_membership_sync_publish (InfMembershipSync *self, GError **error)
{
  const InfStatementSet *set = inf_membership_get_statements (self->membership);
  const InfStatement *newest = inf_statement_set_get (set, inf_statement_set_get_size (set) - 1);

  finish_saving (self);
  if (!inf_membership_save (self->membership, self->state_dir, error))
    {
      g_prefix_error (error, "the change applies, but may be lost at a restart: ");
      return FALSE;
    }
  self->is_unsaved = FALSE;
  inf_gossip_membership_changed (self->gossip, newest->bytes);
  return TRUE;
}

/**
 * inf_membership_sync_new:
 * @error: #INF_ERROR_FAILED if the contacts cannot be read from @state_dir
 *
 * The arguments are borrowed until inf_membership_sync_stop().
 *
 * Returns: (transfer full) (nullable): the service
 */
InfMembershipSync *
inf_membership_sync_new (InfLinks *links, InfGossip *gossip, InfMembership *membership,
                         const char *state_dir, GError **error)
{
  InfRecoveryDelivery *delivery
      = inf_recovery_delivery_new (links, gossip, membership, state_dir, error);

  if (!delivery)
    return NULL;
  InfMembershipSync *self = g_rc_box_new (InfMembershipSync);
  *self = (InfMembershipSync){ links, gossip, membership, state_dir, delivery };
  self->certificates
      = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, inf_record_unref);
  self->pulls = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);
  self->digest = inf_statement_batch_compute_digest (inf_membership_get_statements (membership));
  self->watch_id = inf_membership_watch (membership, on_membership_changed, self);
  g_signal_connect_swapped (gossip, "peer-joined", G_CALLBACK (on_peer_joined), self);
  g_signal_connect_swapped (gossip, "membership-digest", G_CALLBACK (on_digest), self);
  inf_rpc_add_handler (links, &pull_method, on_pull, g_rc_box_acquire (self), g_rc_box_release);
  restart_rounds (self);
  return self;
}

/* Saves any remaining changes, and releases the service. */
void
inf_membership_sync_stop (InfMembershipSync *self)
{
  start_saving (self);
  finish_saving (self);
  g_signal_handlers_disconnect_by_data (self->gossip, self);
  inf_membership_unwatch (g_steal_pointer (&self->membership), self->watch_id);
  g_clear_handle_id (&self->apply_id, g_source_remove);
  g_clear_handle_id (&self->round_id, g_source_remove);
  inf_recovery_delivery_stop (self->delivery);
  g_hash_table_unref (self->certificates);
  g_hash_table_unref (self->pulls);
  g_rc_box_release (self);
}
