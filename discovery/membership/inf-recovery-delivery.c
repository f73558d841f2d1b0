#include "discovery/membership/inf-recovery-delivery.h"

#include "discovery/identity/inf-secret-file.h"
#include "discovery/identity/inf-statement-batch.h"
#include "discovery/rpc/inf-rpc.h"

/* A stolen administrator key can remove all members, which then refuse each other's gossip and
 * links. The statements that undo this therefore travel over enrollment links, which need no
 * certificate. The password proves that the caller has a statement of the recovery key that the
 * receiver lacks.
 *
 * Gossip forgets removed and absent nodes, so this file saves where and when every member was
 * last seen. */
#define MAX_PROOFS 16
#define MAX_CALLS 8
#define REFRESH_INTERVAL_US G_TIME_SPAN_HOUR

typedef struct
{
  InfPeerId id;
  char **addresses;
  gint64 last_seen_unix_us;
  guint32 n_delivered; /* this node's count of proofs when the member was last up to date */
  gboolean is_pending;
} Contact;

typedef struct
{
  GPtrArray *contacts;
} ContactsFile;

typedef struct
{
  GBytes *batch;
} Request;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (ContactsFile, inf_record_unref)

static const InfField contact_fields[] = {
  { "id", INF_FIXED_BYTES (Contact, id) },
  { "addresses", INF_STRV (Contact, addresses) },
  { "last-seen", INF_INT64 (Contact, last_seen_unix_us) },
};
static const InfRecordType contact_type = { "contact", INF_FIELDS (Contact, contact_fields) };

static const InfField file_fields[]
    = { { "contacts", INF_LIST (ContactsFile, contacts, contact_type) } };
static const InfRecordType file_type
    = { "contacts", INF_FIELDS (ContactsFile, file_fields), .max_size_bytes = 64 << 20 };

static const InfField request_fields[] = { { "batch", INF_BYTES (Request, batch) } };
static const InfRecordType request_type
    = { "recovery request", INF_FIELDS (Request, request_fields),
        .max_size_bytes = INF_STATEMENT_BATCH_MAX_SIZE_BYTES };
static const InfRpcMethod recover_method
    = { "grid.recover", &request_type, .timeout_ms = 15000, .flags = INF_RPC_ENROLLMENT };

/* Pending calls hold references, so the struct outlives inf_recovery_delivery_stop(). */
struct _InfRecoveryDelivery
{
  InfLinks *links;
  InfGossip *gossip;
  InfMembership *membership; /* NULL once stopped */
  GPtrArray *contacts;
  GHashTable *by_id;
  gboolean has_changes;
  gint64 refreshed_us;
  GArray *proofs; /* InfStatementProof, of the statements that can undo a removal */
  guint n_scanned;
  guint next_contact;
  guint n_calls;
};

typedef struct
{
  InfRecoveryDelivery *delivery;
  Contact *contact;
  guint n_proofs;
} Call;

static void
update_proofs (InfRecoveryDelivery *self)
{
  const InfStatementSet *set = inf_membership_get_statements (self->membership);
  const InfGrid *grid = inf_membership_get_grid (self->membership);

  while (self->n_scanned < inf_statement_set_get_size (set))
    {
      const InfStatement *statement = inf_statement_set_get (set, self->n_scanned++);
      if (inf_public_key_equal (&statement->signer, &grid->recovery)
          && (statement->kind == INF_STATEMENT_DISMISSAL
              || statement->kind == INF_STATEMENT_APPOINTMENT))
        g_array_append_val (self->proofs, statement->proof);
    }
}

/* Returns: whether the untrusted @password of an enrollment link announces a new statement of the
 *   recovery key. At most one signature is checked. */
gboolean
inf_recovery_delivery_check_password (const InfMembership *membership, GBytes *password)
{
  gsize size_bytes;
  const InfStatementProof *proofs = g_bytes_get_data (password, &size_bytes);

  for (gsize i = 0; i < size_bytes / sizeof *proofs; i++)
    if (!inf_statement_set_contains (inf_membership_get_statements (membership), &proofs[i].id))
      return inf_statement_proof_verify (&proofs[i],
                                         &inf_membership_get_grid (membership)->recovery);
  return FALSE;
}

static void
on_recover (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfRecoveryDelivery *self = user_data;
  g_autoptr (GError) error = NULL;

  if (!self->membership)
    inf_rpc_return_new_error (call, INF_ERROR_UNREACHABLE, "the node is disconnecting");
  else if (inf_membership_merge (self->membership, ((Request *)request)->batch, g_get_real_time (),
                                 NULL, &error))
    inf_rpc_return (call, NULL);
  else
    inf_rpc_return_error (call, error);
}

static void
on_delivered (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Call *call = user_data;
  InfRecoveryDelivery *self = call->delivery;
  g_autoptr (GError) error = NULL;

  inf_rpc_call_finish (result, NULL, &error);
  self->n_calls--;
  if (self->membership)
    call->contact->is_pending = FALSE;
  /* A member that already has the statements rejects the password. */
  if (self->membership && (!error || g_error_matches (error, INF_ERROR, INF_ERROR_DENIED)))
    {
      g_auto (GStrv) addresses = g_strdupv (call->contact->addresses);
      call->contact->n_delivered = call->n_proofs;
      for (guint i = 0; addresses[i] && (!error || !inf_gossip_has_alive_peers (self->gossip)); i++)
        inf_gossip_add_invited_address (self->gossip, addresses[i], NULL);
    }
  g_rc_box_release (self);
}

static gboolean
needs_delivery (InfRecoveryDelivery *self, const Contact *contact)
{
  const InfMember *member = inf_membership_lookup (self->membership, &contact->id);

  if (contact->is_pending || contact->n_delivered == self->proofs->len || !member
      || member->is_removed || !contact->addresses[0])
    return FALSE;
  g_autoptr (InfPeerInfo) peer = inf_gossip_lookup (self->gossip, &contact->id);
  return !peer || peer->state != INF_PEER_ALIVE;
}

/* Calls the next few members that gossip does not reach and that may lack the statements. */
void
inf_recovery_delivery_run (InfRecoveryDelivery *self)
{
  g_autoptr (GBytes) batch = NULL;

  update_proofs (self);
  guint n_proofs = MIN (self->proofs->len, MAX_PROOFS);
  if (n_proofs == 0)
    return;
  g_autoptr (GBytes) password
      = g_bytes_new (&g_array_index (self->proofs, InfStatementProof, self->proofs->len - n_proofs),
                     n_proofs * sizeof (InfStatementProof));
  for (guint i = 0; i < self->contacts->len && self->n_calls < MAX_CALLS; i++)
    {
      Contact *contact = self->contacts->pdata[self->next_contact++ % self->contacts->len];
      if (!needs_delivery (self, contact))
        continue;
      if (!batch)
        batch = inf_statement_batch_select (inf_membership_get_statements (self->membership), NULL,
                                            NULL);
      g_autoptr (InfEndpoint) endpoint
          = inf_endpoint_new (&contact->id, (const char *const *)contact->addresses);
      const Call call = { g_rc_box_acquire (self), contact, self->proofs->len };
      contact->is_pending = TRUE;
      self->n_calls++;
      inf_rpc_enroll_async (self->links, endpoint, password, &recover_method, &(Request){ batch },
                            on_delivered, g_memdup2 (&call, sizeof call));
    }
}

/* Notes that the member @id has the same statements as this node. */
void
inf_recovery_delivery_mark_current (InfRecoveryDelivery *self, const InfPeerId *id)
{
  Contact *contact = g_hash_table_lookup (self->by_id, id);

  update_proofs (self);
  if (contact)
    contact->n_delivered = self->proofs->len;
}

static void
add_contact (InfRecoveryDelivery *self, Contact *contact)
{
  g_ptr_array_add (self->contacts, contact);
  g_hash_table_insert (self->by_id, &contact->id, contact);
}

/* The time of a live peer changes constantly, so it alone does not cause a save. */
static void
on_peer_changed (InfRecoveryDelivery *self, const InfPeerId *id)
{
  g_autoptr (InfPeerInfo) peer = inf_gossip_lookup (self->gossip, id);
  Contact *contact = g_hash_table_lookup (self->by_id, id);

  if (!peer || peer->is_self)
    return;
  if (!contact)
    {
      contact = inf_record_copy (&contact_type, &(Contact){ *id, peer->addresses });
      add_contact (self, contact);
      self->has_changes = TRUE;
    }
  if (peer->addresses[0]
      && !g_strv_equal ((const char *const *)contact->addresses,
                        (const char *const *)peer->addresses))
    {
      inf_set_strv (&contact->addresses, g_strdupv (peer->addresses));
      self->has_changes = TRUE;
    }
  gint64 seen_unix_us = MAX (contact->last_seen_unix_us, peer->last_seen_unix_us);
  contact->last_seen_unix_us = MIN (seen_unix_us, g_get_real_time ());
  self->has_changes |= peer->state == INF_PEER_DEAD || peer->state == INF_PEER_LEFT;
}

/* Notes when each peer that gossip knows was last seen, for the next save. */
void
inf_recovery_delivery_refresh_contacts (InfRecoveryDelivery *self)
{
  g_autoptr (GPtrArray) peers = inf_gossip_list (self->gossip);

  for (guint i = 0; i < peers->len; i++)
    on_peer_changed (self, &((const InfPeerInfo *)peers->pdata[i])->id);
  self->has_changes |= peers->len > 1;
  self->refreshed_us = g_get_monotonic_time ();
}

/* Returns: when the member @id was last known to run, or 0 if this node has never seen it */
gint64
inf_recovery_delivery_get_last_seen_unix_us (InfRecoveryDelivery *self, const InfPeerId *id)
{
  const Contact *contact = g_hash_table_lookup (self->by_id, id);

  return contact ? contact->last_seen_unix_us : 0;
}

/* Returns: (transfer full) (nullable): the contents of the file %INF_CONTACTS_FILE_NAME, if they
 *   have changed since the last call */
GBytes *
inf_recovery_delivery_take_changes (InfRecoveryDelivery *self)
{
  if (g_get_monotonic_time () - self->refreshed_us > REFRESH_INTERVAL_US)
    inf_recovery_delivery_refresh_contacts (self);
  if (!self->has_changes)
    return NULL;
  self->has_changes = FALSE;
  return inf_message_encode (&file_type, &(ContactsFile){ self->contacts });
}

/* The arguments and the error are those of inf_membership_sync_new(). */
InfRecoveryDelivery *
inf_recovery_delivery_new (InfLinks *links, InfGossip *gossip, InfMembership *membership,
                           const char *state_dir, GError **error)
{
  g_autoptr (ContactsFile) file
      = inf_secret_file_load_record (state_dir, INF_CONTACTS_FILE_NAME, &file_type, error);

  if (!file)
    return NULL;
  InfRecoveryDelivery *self = g_rc_box_new (InfRecoveryDelivery);
  *self = (InfRecoveryDelivery){ links, gossip, membership, inf_record_list_new () };
  self->by_id = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);
  self->proofs = g_array_new (FALSE, FALSE, sizeof (InfStatementProof));
  /* Nodes that all start with the same contacts would overload them. */
  self->next_contact = g_random_int ();
  for (guint i = 0; i < file->contacts->len; i++)
    {
      Contact *contact = file->contacts->pdata[i];
      if (inf_membership_lookup (membership, &contact->id))
        add_contact (self, inf_record_ref (contact));
    }
  g_signal_connect_swapped (gossip, "peer-joined", G_CALLBACK (on_peer_changed), self);
  g_signal_connect_swapped (gossip, "peer-changed", G_CALLBACK (on_peer_changed), self);
  g_signal_connect_swapped (gossip, "peer-dead", G_CALLBACK (on_peer_changed), self);
  g_signal_connect_swapped (gossip, "peer-left", G_CALLBACK (on_peer_changed), self);
  inf_rpc_add_handler (links, &recover_method, on_recover, g_rc_box_acquire (self),
                       g_rc_box_release);
  return self;
}

void
inf_recovery_delivery_stop (InfRecoveryDelivery *self)
{
  self->membership = NULL;
  g_signal_handlers_disconnect_by_data (self->gossip, self);
  g_hash_table_unref (self->by_id);
  g_ptr_array_unref (self->contacts);
  g_array_unref (self->proofs);
  g_rc_box_release (self);
}
