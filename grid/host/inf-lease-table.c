#include "grid/host/inf-lease-table.h"

#include "common/inf-error.h"
#include "common/inf-quantity.h"
#include "common/inf-tree.h"

#include <string.h>

/* Limits the number of leases, so that a dead or malicious submitter cannot exhaust the host. */
#define MAX_LEASES 256
#define MAX_LEASES_PER_SUBMITTER 64
/* Both grow with the host's slots, because an array leases each one. A lease keeps a call open, and
 * the link needs some for other purposes. */
#define MAX_EXTRA_LEASES 128
#define CHARGE_INTERVAL_S 1

G_DEFINE_FINAL_TYPE (InfLeaseTable, inf_lease_table, G_TYPE_OBJECT)

static void
inf_lease_table_finalize (GObject *object)
{
  InfLeaseTable *self = INF_LEASE_TABLE (object);

  inf_disk_watch_free (self->disk_watch);
  g_object_unref (self->disk);
  inf_record_unref (self->deleted);
  g_clear_handle_id (&self->charge_timer, g_source_remove);
  inf_quotas_free (self->quotas);
  g_ptr_array_unref (self->all);
  inf_job_context_unref (self->context);
  G_OBJECT_CLASS (inf_lease_table_parent_class)->finalize (object);
}

static void
inf_lease_table_class_init (InfLeaseTableClass *klass)
{
  GType type = G_TYPE_FROM_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_lease_table_finalize;
  g_signal_new ("lease-changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                INF_TYPE_HOST_LEASE);
  g_signal_new ("capacity-changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  g_signal_new ("sandbox-failed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  g_signal_new ("removed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
}

static void
inf_lease_table_init (InfLeaseTable *self)
{
  self->all = g_ptr_array_new_with_free_func (g_object_unref);
}

/* Runs from an idle callback, so that a lease is not freed during its own signal emission. */
static void
remove_closed (gpointer user_data)
{
  g_autoptr (InfLeaseTable) self = user_data;

  self->is_removal_pending = FALSE;
  for (guint i = self->all->len; i-- > 0;)
    if (inf_host_lease_get_state (self->all->pdata[i]) == INF_HOST_LEASE_CLOSED)
      g_ptr_array_remove_index (self->all, i);
  g_signal_emit_by_name (self, "removed");
}

static gboolean on_charge_timer (gpointer user_data);

static void
charge_leases (InfLeaseTable *self)
{
  gint64 now_us = g_get_monotonic_time ();
  gboolean has_changed = FALSE;

  for (guint i = 0; i < self->all->len; i++)
    has_changed |= inf_host_lease_charge (self->all->pdata[i], self->quotas, now_us);
  if (self->all->len > 0 && self->charge_timer == 0)
    self->charge_timer = g_timeout_add_seconds (CHARGE_INTERVAL_S, on_charge_timer, self);
  if (has_changed)
    g_signal_emit_by_name (self, "capacity-changed");
}

static gboolean
is_removed (InfLeaseTable *self, const InfPeerId *peer_id)
{
  const InfMember *member
      = inf_membership_lookup (inf_gossip_get_membership (self->context->gossip), peer_id);

  return member && member->is_removed;
}

/* A prepaid job would otherwise run on, although nobody can cancel it or fetch its results. */
static void
end_leases_of_removed_nodes (InfLeaseTable *self)
{
  g_autoptr (GPtrArray) leases = inf_lease_table_list (self);

  for (guint i = 0; i < leases->len; i++)
    {
      InfHostLease *lease = leases->pdata[i];
      const InfTenant *tenant = inf_host_lease_get_tenant (lease);
      gboolean has_removed_node
          = is_removed (self, &tenant->payer) || is_removed (self, &tenant->principal);

      if (has_removed_node && inf_host_lease_holds_slots (lease)
          && !inf_host_lease_is_stopping (lease))
        inf_host_lease_end_async (lease, &(InfCause){ INF_CAUSE_SUBMITTER_REMOVED }, NULL, NULL);
    }
}

static gboolean
on_charge_timer (gpointer user_data)
{
  INF_LEASE_TABLE (user_data)->charge_timer = 0;
  end_leases_of_removed_nodes (user_data);
  charge_leases (user_data);
  return G_SOURCE_REMOVE;
}

/* Keeps the bill of @lease, and an explanation for its submitter. */
static void
record_deletion (InfLeaseTable *self, InfHostLease *lease, InfCauseCode code)
{
  g_autoptr (GBytes) bill
      = inf_host_payments_make_bill (inf_host_lease_get_parts (lease)->payments);
  gint64 age_us = g_get_real_time () - inf_host_lease_get_ended_unix_us (lease);
  InfDeletedLease deleted = { .submitter = inf_host_lease_get_tenant (lease)->payer,
                              .stopped = { bill, inf_host_lease_get_end_cause (lease) },
                              .cause = &(InfCause){ code, .duration_us = MAX (age_us, 0) } };

  memcpy (deleted.lease_id, inf_host_lease_get_terms (lease)->lease_id, sizeof deleted.lease_id);
  if (bill)
    inf_deleted_leases_add (self->deleted, self->context->state_dir, &deleted);
}

static void
on_lease_changed (InfHostLease *lease, gpointer user_data)
{
  InfLeaseTable *self = user_data;

  charge_leases (self);
  inf_disk_watch_note_lease (self->disk_watch, lease);
  g_signal_emit_by_name (self, "lease-changed", lease);
  if (!inf_host_lease_holds_slots (lease))
    g_signal_emit_by_name (self, "capacity-changed");
  if (inf_host_lease_get_state (lease) != INF_HOST_LEASE_CLOSED)
    return;
  if (inf_host_lease_is_over_disk_limit (lease))
    record_deletion (self, lease, INF_CAUSE_DELETED_FOR_SPACE);
  if (self->is_removal_pending)
    return;
  self->is_removal_pending = TRUE;
  g_idle_add_once (remove_closed, g_object_ref (self));
}

static void
on_submitter_gone (InfGossip *gossip, const InfPeerId *peer_id, gpointer user_data)
{
  g_autoptr (GPtrArray) leases = inf_lease_table_list (user_data);

  for (guint i = 0; i < leases->len; i++)
    if (inf_host_lease_is_payer (leases->pdata[i], peer_id))
      inf_host_lease_submitter_gone (leases->pdata[i]);
}

/* Restores the saved leases, and removes the other directories that a killed daemon left behind. */
static void
restore_leases (InfLeaseTable *self)
{
  g_autofree char *parent = g_build_filename (self->context->local_dir, "leases", NULL);
  g_autoptr (GDir) dir = g_dir_open (parent, 0, NULL);
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    {
      g_autofree char *path = g_build_filename (parent, name, NULL);
      g_autoptr (GError) error = NULL;
      InfHostLease *lease = inf_host_lease_restore (self->context, path, &error);

      if (lease)
        {
          g_signal_connect_object (lease, "changed", G_CALLBACK (on_lease_changed), self, 0);
          g_ptr_array_add (self->all, lease);
          inf_disk_watch_note_lease (self->disk_watch, lease);
          continue;
        }
      if (!inf_error_is_not_found (error))
        g_message ("cannot restore the results of a job: %s", error->message);
      g_clear_error (&error);
      if (!inf_tree_remove (path, &error))
        g_warning ("%s", error->message);
    }
  charge_leases (self);
}

/* Returns: (transfer full): a table with the leases that were saved before this node restarted */
InfLeaseTable *
inf_lease_table_new (InfJobContext *context)
{
  InfLeaseTable *self = g_object_new (INF_TYPE_LEASE_TABLE, NULL);

  self->context = inf_job_context_ref (context);
  self->quotas = inf_quotas_new (inf_keypair_get_peer_id (context->keypair));
  self->deleted = inf_deleted_leases_load (context->state_dir);
  self->disk = inf_host_disk_new (context, self->all);
  self->disk_watch = inf_disk_watch_new (context, self->disk);
  g_signal_connect_object (context->gossip, "peer-dead", G_CALLBACK (on_submitter_gone), self, 0);
  g_signal_connect_object (context->gossip, "peer-left", G_CALLBACK (on_submitter_gone), self, 0);
  restore_leases (self);
  return self;
}

/* Deletes the results that a host keeps for absent submitters. No table may exist. */
gboolean
inf_lease_table_delete_saved (const char *local_dir, GError **error)
{
  g_autofree char *path = g_build_filename (local_dir, "leases", NULL);

  return inf_tree_remove (path, error);
}

static guint
count_leases_of (InfLeaseTable *self, const InfPeerId *tenant_id)
{
  guint n = 0;

  for (guint i = 0; i < self->all->len; i++)
    n += inf_host_lease_has_tenant (self->all->pdata[i], tenant_id);
  return n;
}

/* Makes room for a new lease, if necessary by deleting the oldest results that may be evicted. */
gboolean
inf_lease_table_make_room (InfLeaseTable *self, const InfPeerId *tenant_id, guint slots)
{
  InfHostLease *oldest = NULL;
  guint n_extra = MIN (slots, MAX_EXTRA_LEASES);
  gboolean has_too_many = count_leases_of (self, tenant_id) >= MAX_LEASES_PER_SUBMITTER + n_extra;

  if (!has_too_many && self->all->len < MAX_LEASES + n_extra)
    return TRUE;
  guint share = (MAX_LEASES + n_extra) / inf_host_disk_count_submitters (self->disk, tenant_id);
  for (guint i = 0; i < self->all->len; i++)
    {
      InfHostLease *lease = self->all->pdata[i];

      if (!inf_host_lease_is_expendable (lease)
          && count_leases_of (self, &inf_host_lease_get_tenant (lease)->id) <= share)
        continue;
      /* A submitter that has lost its jobs would otherwise be refused for ever. */
      if (has_too_many
          && !(inf_host_lease_has_tenant (lease, tenant_id) && inf_host_lease_is_saved (lease)
               && inf_host_lease_is_expendable (lease)))
        continue;
      if (inf_host_lease_is_preemptible (lease) && !inf_host_lease_is_in_use (lease)
          && inf_host_lease_get_state (lease) == INF_HOST_LEASE_STOPPED
          && (!oldest
              || inf_host_lease_get_ended_unix_us (lease)
                     < inf_host_lease_get_ended_unix_us (oldest)))
        oldest = lease;
    }
  if (!oldest)
    return FALSE;
  record_deletion (self, oldest, INF_CAUSE_DELETED_FOR_COUNT);
  inf_host_lease_handle (oldest, INF_LEASE_ON_CLOSE);
  return TRUE;
}

static gboolean
make_checkpoint_space (InfLeaseTable *self, const guint8 *lease_id, guint64 size_bytes,
                       GError **error)
{
  return inf_host_disk_make_space (self->disk, inf_lease_table_lookup (self, lease_id), size_bytes,
                                   error);
}

static void
on_sandbox_failed (InfHostLease *lease, InfLeaseTable *self)
{
  g_signal_emit_by_name (self, "sandbox-failed");
}

/* @lease: (transfer full) */
void
inf_lease_table_add (InfLeaseTable *self, InfHostLease *lease)
{
  const InfHostLeaseParts *parts = inf_host_lease_get_parts (lease);

  g_signal_connect_object (lease, "changed", G_CALLBACK (on_lease_changed), self, 0);
  g_signal_connect_object (lease, "sandbox-failed", G_CALLBACK (on_sandbox_failed), self, 0);
  g_signal_connect_object (parts->checkpoints, "make-space", G_CALLBACK (make_checkpoint_space),
                           self, G_CONNECT_SWAPPED);
  g_ptr_array_add (self->all, lease);
  charge_leases (self);
  g_signal_emit_by_name (self, "lease-changed", lease);
  g_signal_emit_by_name (self, "capacity-changed");
}

static void
on_released (GObject *source, GAsyncResult *result, gpointer user_data)
{
  inf_host_lease_handle (INF_HOST_LEASE (source), INF_LEASE_ON_CLOSE);
}

static gboolean
is_unused_lease_of (InfHostLease *lease, const InfPeerId *payer, const guint8 *job_id)
{
  const InfLeaseTerms *terms = inf_host_lease_get_terms (lease);

  return inf_host_lease_is_payer (lease, payer)
         && memcmp (terms->job_id, job_id, sizeof terms->job_id) == 0
         && inf_host_lease_get_state (lease) < INF_HOST_LEASE_RUNNING;
}

void
inf_lease_table_release_unused (InfLeaseTable *self, const InfPeerId *payer, const guint8 *job_id)
{
  g_autoptr (GPtrArray) leases = inf_lease_table_list (self);

  for (guint i = 0; i < leases->len; i++)
    if (is_unused_lease_of (leases->pdata[i], payer, job_id))
      inf_host_lease_end_async (leases->pdata[i], NULL, on_released, NULL);
}

/**
 * inf_lease_table_lookup:
 *
 * Returns: (transfer none) (nullable): the lease with the 16-byte id @lease_id
 */
InfHostLease *
inf_lease_table_lookup (InfLeaseTable *self, const guint8 *lease_id)
{
  for (guint i = 0; i < self->all->len; i++)
    if (memcmp (inf_host_lease_get_terms (self->all->pdata[i])->lease_id, lease_id,
                INF_LEASE_ID_SIZE_BYTES)
        == 0)
      return self->all->pdata[i];
  return NULL;
}

static void
reply_not_found (InfLeaseTable *self, InfRpcCall *call, const guint8 *lease_id)
{
  const InfDeletedLease *deleted
      = inf_deleted_leases_lookup (self->deleted, lease_id, inf_rpc_get_peer_id (call));
  g_autofree char *text = deleted ? inf_deleted_lease_explain (deleted) : NULL;

  inf_rpc_return_new_error (call, INF_ERROR_NOT_FOUND, "%s", text ?: "no such lease");
}

/* Returns the lease if the caller is its payer. Otherwise replies with an error and returns
 * NULL. */
InfHostLease *
inf_lease_table_find_for (InfLeaseTable *self, InfRpcCall *call, const guint8 *lease_id)
{
  InfHostLease *lease = inf_lease_table_lookup (self, lease_id);

  if (lease && inf_host_lease_is_payer (lease, inf_rpc_get_peer_id (call)))
    return lease;
  reply_not_found (self, call, lease_id);
  return NULL;
}

/* Like inf_lease_table_find_for(), but the caller may also be the lease's reader. */
InfHostLease *
inf_lease_table_find_to_read (InfLeaseTable *self, InfRpcCall *call, const guint8 *lease_id)
{
  InfHostLease *lease = inf_lease_table_lookup (self, lease_id);

  if (lease
      && inf_lease_followers_contains (inf_host_lease_get_parts (lease)->followers,
                                       inf_rpc_get_peer_id (call)))
    return lease;
  reply_not_found (self, call, lease_id);
  return NULL;
}

/**
 * inf_lease_table_admit:
 * @ticket: from inf_lease_ticket_verify()
 *
 * Replaces the reader of a prepaid or deleted lease.
 *
 * Returns: whether the ticket's signer has such a lease
 */
gboolean
inf_lease_table_admit (InfLeaseTable *self, const InfLeaseTicket *ticket)
{
  InfHostLease *lease = inf_lease_table_lookup (self, ticket->lease_id);
  InfPeerId payer;

  inf_peer_id_of_key (&ticket->payer, &payer);
  if (!lease || inf_host_lease_get_state (lease) == INF_HOST_LEASE_CLOSED)
    return inf_deleted_leases_admit (self->deleted, ticket->lease_id, &payer, &ticket->reader);
  if (!inf_host_lease_is_payer (lease, &payer)
      || !inf_lease_is_prepaid (inf_host_lease_get_lease (lease)))
    return FALSE;
  const InfHostLeaseParts *parts = inf_host_lease_get_parts (lease);
  inf_lease_followers_admit (parts->followers, &ticket->reader);
  inf_lease_collector_grant (parts->collector);
  return TRUE;
}

/**
 * inf_lease_table_list:
 *
 * Returns: (transfer full) (element-type InfHostLease): all leases, including stopped ones that the
 *   submitter has not closed yet
 */
GPtrArray *
inf_lease_table_list (InfLeaseTable *self)
{
  GPtrArray *leases = g_ptr_array_new_with_free_func (g_object_unref);

  for (guint i = 0; i < self->all->len; i++)
    g_ptr_array_add (leases, g_object_ref (self->all->pdata[i]));
  return leases;
}

/* Returns the number of leases, without those that only keep results for an absent submitter. */
guint
inf_lease_table_count_active (InfLeaseTable *self)
{
  guint n = 0;

  for (guint i = 0; i < self->all->len; i++)
    n += inf_host_lease_is_active (self->all->pdata[i]);
  return n;
}

gboolean
inf_lease_table_has (InfLeaseTable *self, gboolean (*matches) (InfHostLease *))
{
  for (guint i = 0; i < self->all->len; i++)
    if (matches (self->all->pdata[i]))
      return TRUE;
  return FALSE;
}

/**
 * inf_lease_table_is_idle:
 *
 * Returns: whether no job is running and no submitter is downloading output files
 */
gboolean
inf_lease_table_is_idle (InfLeaseTable *self)
{
  return !inf_lease_table_has (self, inf_host_lease_is_in_use);
}

static void
on_one_ended (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  guint *pending = g_task_get_task_data (task);

  if (--*pending == 0)
    g_task_return_boolean (task, TRUE);
}

/* Calls inf_host_lease_withdraw_async() on each of @chosen, which may change meanwhile. */
void
inf_lease_table_withdraw_async (InfLeaseTable *self, GPtrArray *chosen, InfCauseCode code,
                                guint notice_s, GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (self, NULL, callback, user_data);
  g_autoptr (GPtrArray) leases = g_ptr_array_new_with_free_func (g_object_unref);
  guint *pending = g_new0 (guint, 1);

  for (guint i = 0; i < chosen->len; i++)
    g_ptr_array_add (leases, g_object_ref (chosen->pdata[i]));
  g_task_set_task_data (task, pending, g_free);
  *pending = leases->len;
  for (guint i = 0; i < leases->len; i++)
    inf_host_lease_withdraw_async (leases->pdata[i], code, notice_s, on_one_ended,
                                   g_object_ref (task));
  if (leases->len == 0)
    g_task_return_boolean (task, TRUE);
}
