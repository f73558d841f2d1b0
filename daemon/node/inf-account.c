#include "daemon/node/inf-account.h"

#include "common/inf-damaged-file.h"
#include "common/inf-error.h"
#include "grid/credits/inf-grant-source.h"

/**
 * inf_account_open:
 * @state_dir: must outlive the account
 * @resources: records the earnings of the open ledger; must outlive the account
 * @ledger_changed: called when the ledger has new entries
 *
 * Returns: (transfer full) (nullable): the saved identity, without a membership yet
 */
InfAccount *
inf_account_open (const char *state_dir, InfUsageMonitor *resources,
                  void (*ledger_changed) (gpointer user_data), gpointer user_data, GError **error)
{
  const InfAccount account = {
    .identity = inf_identity_load (state_dir, error),
    .state_dir = state_dir,
    .resources = resources,
    .ledger_changed = ledger_changed,
    .user_data = user_data,
  };

  return account.identity ? g_memdup2 (&account, sizeof account) : NULL;
}

void
inf_account_free (InfAccount *self)
{
  inf_account_drop_membership (self);
  g_object_unref (self->identity);
  g_free (self);
}

/**
 * inf_account_drop_membership:
 *
 * Releases the membership and the ledger, which hold the private key. Their files remain.
 */
void
inf_account_drop_membership (InfAccount *self)
{
  inf_usage_monitor_set_ledger (self->resources, NULL);
  g_clear_handle_id (&self->grant_source, g_source_remove);
  g_clear_pointer (&self->membership, inf_membership_unref);
  g_clear_pointer (&self->ledger, inf_ledger_close);
}

static gboolean
adopt_membership (InfAccount *self, InfMembership *membership, gboolean has_just_joined,
                  GError **error)
{
  InfGrid *grid = inf_membership_get_grid (membership);
  g_autofree char *grid_id = inf_grid_id_to_text (&grid->id);
  g_autofree char *name = g_strdup_printf ("ledger-%.16s.db", grid_id);
  g_autofree char *path = g_build_filename (self->state_dir, name, NULL);

  self->ledger = inf_ledger_open (path, inf_identity_get_keypair (self->identity), error);
  if (!self->ledger)
    return FALSE;
  if (has_just_joined)
    inf_ledger_end_rebuild (self->ledger);
  self->membership = inf_membership_ref (membership);
  inf_ledger_set_changed (self->ledger, self->ledger_changed, self->user_data);
  inf_usage_monitor_set_ledger (self->resources, self->ledger);
  self->grant_source = inf_grant_source_add (self->ledger, membership);
  return TRUE;
}

/**
 * inf_account_set_membership:
 * @account: an unlocked account without a membership
 *
 * Adopts @membership and opens its ledger. Each grid has its own ledger file, so a node that
 * rejoins a grid gets its credits back.
 */
gboolean
inf_account_set_membership (InfAccount *self, InfMembership *membership, GError **error)
{
  return adopt_membership (self, membership, TRUE, error);
}

/* Loads the saved membership. Succeeds if there is none. */
gboolean
inf_account_load_membership (InfAccount *self, GError **error)
{
  g_autoptr (GError) local_error = NULL;
  g_autoptr (InfMembership) membership = inf_membership_load (
      self->state_dir, inf_identity_get_keypair (self->identity), &local_error);

  if (membership)
    return adopt_membership (self, membership, FALSE, error);
  if (inf_error_is_not_found (local_error))
    return TRUE;
  if (inf_error_is_malformed (local_error))
    {
      g_autofree char *path = g_build_filename (self->state_dir, "membership", NULL);
      return inf_damaged_file_quarantine (path, local_error->message, error);
    }
  g_propagate_error (error, g_steal_pointer (&local_error));
  return FALSE;
}

/* Returns whether no other node has joined this node's grid. Counts the issued membership
 * certificates, because gossip does not know about members that are switched off. */
gboolean
inf_account_is_only_member (const InfAccount *self)
{
  if (!self->membership || !inf_membership_is_founder (self->membership))
    return FALSE;
  g_autoptr (GPtrArray) members = inf_membership_list (self->membership);
  return members->len <= 1;
}
