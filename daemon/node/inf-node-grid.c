#include "daemon/node/inf-node-grid.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "discovery/identity/inf-invite.h"
#include "discovery/identity/inf-name.h"
#include "discovery/identity/inf-node-name.h"
#include "libinfinity/views/inf-dht-view.h"

#include <string.h>

/* Returns the identity's name, else the short host name if that is valid, else "node". */
static char *
default_name (InfIdentity *identity)
{
  if (*inf_identity_get_name (identity) && !inf_identity_is_cloned (identity))
    return g_strdup (inf_identity_get_name (identity));
  g_autofree char *name = g_ascii_strdown (g_get_host_name (), -1);
  char *dot = strchr (name, '.');

  if (dot)
    *dot = '\0';
  return inf_name_is_valid (name) ? g_steal_pointer (&name) : g_strdup ("node");
}

/* Leaves the current grid if no other node has joined it. Fails for any other grid. */
static gboolean
leave_if_alone (InfNode *self, GError **error)
{
  const InfAccount *account = inf_node_get_account (self);

  if (!account->membership)
    return TRUE;
  if (!inf_node_get_gossip (self) || !inf_account_is_only_member (account))
    {
      InfGrid *grid = inf_membership_get_grid (account->membership);
      return inf_error_set (error, INF_ERROR_EXISTS,
                            "this node is already in the grid '%s'; leave it first" INF_HINT
                            "run 'infinity grid leave'",
                            grid->name);
    }
  return inf_node_leave_grid (self, error);
}

/**
 * inf_node_create_grid:
 * @node: a node that is not in a grid, or is its only member
 * @node_name: this node's name in the grid; "" for the default
 * @recovery: (nullable): the public half of the recovery key
 * @error: #INF_ERROR_EXISTS, #INF_ERROR_INVALID; #INF_ERROR_DENIED while the identity is locked
 */
gboolean
inf_node_create_grid (InfNode *node, const InfPublicKey *recovery, const char *grid_name,
                      const char *node_name, const InfGridCredits *credits, GError **error)
{
  const InfAccount *account = inf_node_get_account (node);
  g_autofree char *name = *node_name ? g_strdup (node_name) : default_name (account->identity);
  if (!inf_identity_ensure (account->identity, error))
    return FALSE;
  g_autoptr (InfMembership) membership
      = inf_membership_create_grid (inf_identity_get_keypair (account->identity), recovery,
                                    grid_name, name, credits, g_get_real_time (), error);

  return membership && leave_if_alone (node, error)
         && inf_node_enter_grid (node, membership, error);
}

/**
 * inf_node_ensure_grid:
 * @error: as inf_node_create_grid(), or #INF_ERROR_REFUSED if the node is disconnected or removed
 *
 * Creates a single-node grid if the node is not in a grid, so that jobs can run without any setup.
 */
gboolean
inf_node_ensure_grid (InfNode *node, GError **error)
{
  const InfGridCredits credits
      = { INF_NODE_DEFAULT_GRANT_UCREDITS, INF_NODE_DEFAULT_GRANT_UCREDITS };
  InfConnector *connector = inf_node_get_connector (node);

  if (inf_node_get_account (node)->membership)
    return inf_connector_require_session (connector, error)
           && inf_peer_network_check_not_removed (inf_connector_get_session (connector)->network,
                                                  error);
  return inf_node_create_grid (node, NULL, "solo", "", &credits, error);
}

static gboolean
check_can_leave (InfNode *node, GError **error)
{
  InfSession *session = inf_connector_get_session (inf_node_get_connector (node));

  if (!inf_node_get_account (node)->membership)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "this node is not in a grid");
  /* Stopped leases count too, because they may still be hashing their output files. */
  if (session
      && inf_job_queue_count_active (session->jobs) + inf_session_count_leases (session) > 0)
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "cannot create, join or leave a grid while jobs or leases are active; "
                          "cancel them or wait for them to finish");
  return TRUE;
}

/**
 * inf_node_leave_grid:
 * @error: #INF_ERROR_NOT_FOUND if not in a grid; #INF_ERROR_REFUSED while jobs or leases are active
 *
 * Leaves immediately, without handing over the DHT keys.
 */
gboolean
inf_node_leave_grid (InfNode *node, GError **error)
{
  if (!check_can_leave (node, error))
    return FALSE;
  /* The owner has consented only to this grid's administrators. */
  InfSettings settings = *inf_node_get_settings (node);
  settings.is_managed = FALSE;
  if (inf_node_get_settings (node)->is_managed && !inf_node_set_settings (node, &settings, error))
    return FALSE;
  /* The session saves the membership when it closes. */
  inf_connector_drop_membership (inf_node_get_connector (node));
  const char *state_dir = inf_node_get_storage (node)->state_dir;
  return inf_membership_delete (state_dir, error)
         && inf_lease_table_delete_saved (inf_node_get_storage (node)->local_dir, error);
}

typedef struct
{
  gboolean is_forced;
  guint n_user_keys;
} Leave;

/* Infinity's own keys do not count, because their writers publish them again. */
static guint
count_user_keys (InfDht *dht)
{
  guint n_keys = inf_dht_count_local_keys (dht, "");

  for (const char *const *prefix = inf_dht_reserved_prefixes; *prefix; prefix++)
    n_keys -= inf_dht_count_local_keys (dht, *prefix);
  return n_keys;
}

static void
refuse_to_lose_keys (GTask *task, guint n_keys)
{
  g_task_return_new_error (task, INF_ERROR, INF_ERROR_NEEDS_APPROVAL,
                           "leaving may lose %u DHT key%s that no other online node has; wait for "
                           "other nodes" INF_HINT "to save a copy, run 'infinity dht export'",
                           n_keys, n_keys == 1 ? "" : "s");
}

static void
clear_cache_in_thread (GTask *task, gpointer node, gpointer data, GCancellable *cancellable)
{
  inf_file_cache_trim (inf_node_get_storage (node)->file_cache, 0);
  g_task_return_boolean (task, TRUE);
}

static void
complete_leave (GTask *task)
{
  GError *error = NULL;

  if (inf_node_leave_grid (g_task_get_source_object (task), &error))
    g_task_run_in_thread (task, clear_cache_in_thread);
  else
    g_task_return_error (task, error);
}

static void
on_handed_over (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfNode *self = g_task_get_source_object (task);
  InfConnector *connector = INF_CONNECTOR (source);
  const Leave *leave = g_task_get_task_data (task);
  guint n_keys = MIN (leave->n_user_keys, inf_connector_get_n_unsaved_keys (connector));
  GError *error = NULL;

  if (!inf_connector_finish (result, &error))
    g_task_return_error (task, error);
  else if (n_keys == 0 || leave->is_forced)
    complete_leave (task);
  else
    {
      /* The connection state reports a failure to reconnect. */
      if (inf_node_get_account (self)->membership && inf_node_get_settings (self)->connected)
        inf_connector_connect (connector, NULL);
      refuse_to_lose_keys (task, n_keys);
    }
}

static void
on_dht_ready (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfNode *self = g_task_get_source_object (task);
  InfConnector *connector = inf_node_get_connector (self);
  Leave *leave = g_task_get_task_data (task);
  GError *error = NULL;
  InfDhtStats stats;

  if (!inf_connector_require_session (connector, &error) || !check_can_leave (self, &error))
    {
      g_task_return_error (task, error);
      return;
    }
  inf_dht_get_stats (inf_node_get_dht (self), &stats);
  leave->n_user_keys = count_user_keys (inf_node_get_dht (self));
  if (stats.n_nodes <= 1 && leave->n_user_keys > 0 && !leave->is_forced)
    refuse_to_lose_keys (task, leave->n_user_keys);
  else
    inf_connector_leave_async (connector, on_handed_over, g_steal_pointer (&task));
}

/**
 * inf_node_leave_grid_async:
 * @is_forced: whether to leave even if DHT keys may be lost
 * @callback: the task returns a boolean. It fails as inf_node_leave_grid() does, or with
 *   #INF_ERROR_NEEDS_APPROVAL if keys may be lost. The node then stays in its grid.
 *
 * Hands over the DHT keys, leaves the grid, and clears the cache of its members' files.
 */
void
inf_node_leave_grid_async (InfNode *node, gboolean is_forced, GAsyncReadyCallback callback,
                           gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (node, NULL, callback, user_data);
  InfDht *dht = inf_node_get_dht (node);

  g_task_set_task_data (task, g_memdup2 (&(Leave){ is_forced }, sizeof (Leave)), g_free);
  if (dht)
    inf_dht_wait_ready_async (dht, on_dht_ready, g_steal_pointer (&task));
  else if (is_forced || !inf_node_get_account (node)->membership)
    complete_leave (task);
  else
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_NEEDS_APPROVAL,
                             "leaving may lose DHT keys, because a disconnected node cannot hand "
                             "them over; connect first" INF_HINT "run 'infinity connect'");
}

/* A request to create or join a grid, which replaces a grid that has no other members. */
typedef struct
{
  char *grid_name; /* NULL when joining */
  char *token;     /* NULL when creating */
  char *node_name;
  InfPublicKey recovery;
  InfGridCredits credits;
  gboolean is_forced;
} Entry;

static void
entry_free (gpointer data)
{
  Entry *entry = data;

  g_free (entry->grid_name);
  g_free (entry->token);
  g_free (entry->node_name);
  g_free (entry);
}

/* Seeds gossip with the invite's addresses, because multicast does not reach every network. */
static void
seed_gossip (InfNode *self, const char *const *addresses)
{
  InfGossip *gossip = inf_node_get_gossip (self);

  for (guint i = 0; addresses[i]; i++)
    inf_gossip_add_invited_address (gossip, addresses[i], NULL);
}

/* Ends the current membership. A clone also replaces its identity with that of @next. */
static gboolean
prepare_to_enter (InfNode *self, InfMembership *next, GError **error)
{
  InfIdentity *identity = inf_node_get_account (self)->identity;
  InfKeypair *keypair = inf_membership_get_keypair (next);

  if (!inf_identity_require_unlocked (identity, error))
    return FALSE;
  if (inf_peer_id_equal (inf_keypair_get_peer_id (keypair),
                         inf_keypair_get_peer_id (inf_identity_get_keypair (identity))))
    return leave_if_alone (self, error);
  if (!inf_identity_is_cloned (identity))
    return inf_error_set (error, INF_ERROR_EXISTS,
                          "this node has connected to a grid in the meantime");
  inf_connector_drop_membership (inf_node_get_connector (self));
  return inf_identity_replace_cloned (identity, keypair, error);
}

static void
on_joined (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfNode *self = g_task_get_source_object (task);
  g_auto (GStrv) addresses = NULL;
  GError *error = NULL;
  g_autoptr (InfMembership) membership = inf_enrollment_join_finish (result, &addresses, &error);

  if (!membership || !prepare_to_enter (self, membership, &error)
      || !inf_node_enter_grid (self, membership, &error))
    {
      g_task_return_error (task, error);
      return;
    }
  seed_gossip (self, (const char *const *)addresses);
  g_task_return_boolean (task, TRUE);
}

static void
start_join (GTask *task, const char *token, const char *node_name)
{
  InfNode *node = g_task_get_source_object (task);
  const InfAccount *account = inf_node_get_account (node);
  g_autofree char *name = *node_name ? g_strdup (node_name) : default_name (account->identity);

  GError *error = NULL;
  if (!inf_identity_ensure (account->identity, &error))
    {
      g_task_return_error (task, error);
      return;
    }
  if (inf_identity_is_cloned (account->identity))
    {
      inf_enrollment_join_async (inf_identity_get_successor (account->identity), token, name,
                                 on_joined, g_object_ref (task));
      return;
    }
  InfSession *session = inf_connector_get_session (inf_node_get_connector (node));
  if (session && !inf_peer_network_check_not_removed (session->network, &error))
    {
      g_task_return_error (task, error);
      return;
    }
  g_autoptr (InfInvite) invite = inf_invite_from_text (token, NULL);
  if (invite && account->membership && inf_membership_is_founder (account->membership)
      && inf_grid_id_equal (&invite->grid_id, &inf_membership_get_grid (account->membership)->id))
    {
      g_task_return_new_error (task, INF_ERROR, INF_ERROR_EXISTS,
                               "this node created that grid; use the invite on another machine");
      return;
    }
  if (account->membership && !(inf_node_get_gossip (node) && inf_account_is_only_member (account)))
    {
      g_task_return_new_error (task, INF_ERROR, INF_ERROR_EXISTS,
                               "this node is already in a grid; leave it first" INF_HINT
                               "run 'infinity grid leave'");
      return;
    }
  /* Refuse before the invite is used up. */
  if (account->membership && !check_can_leave (node, &error))
    g_task_return_error (task, error);
  else
    inf_enrollment_join_async (inf_identity_get_keypair (account->identity), token, name, on_joined,
                               g_object_ref (task));
}

static gboolean
check_no_keys_are_lost (InfNode *self, GError **error)
{
  const InfAccount *account = inf_node_get_account (self);
  InfDht *dht = inf_node_get_dht (self);

  if (!dht || !account->membership || !inf_account_is_only_member (account))
    return TRUE;
  guint n_keys = count_user_keys (dht);
  if (n_keys != 0)
    return inf_error_set (error, INF_ERROR_NEEDS_APPROVAL,
                          "leaving the grid '%s' deletes its %u DHT key%s" INF_HINT
                          "run 'infinity dht export' first to save a copy",
                          inf_membership_get_grid (account->membership)->name, n_keys,
                          n_keys == 1 ? "" : "s");
  return TRUE;
}

static void
continue_entry (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfNode *self = g_task_get_source_object (task);
  const Entry *entry = g_task_get_task_data (task);
  GError *error = NULL;

  if (!entry->is_forced && !check_no_keys_are_lost (self, &error))
    g_task_return_error (task, error);
  else if (entry->token)
    start_join (task, entry->token, entry->node_name);
  else if (inf_node_create_grid (self, &entry->recovery, entry->grid_name, entry->node_name,
                                 &entry->credits, &error))
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_error (task, error);
}

/* Takes the strings in @entry. The keys can only be counted once the DHT has loaded them. */
static void
start_entry (InfNode *self, const Entry *entry, GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (self, NULL, callback, user_data);
  InfDht *dht = inf_node_get_dht (self);

  g_task_set_task_data (task, g_memdup2 (entry, sizeof *entry), entry_free);
  if (dht && !entry->is_forced)
    inf_dht_wait_ready_async (dht, continue_entry, task);
  else
    continue_entry (NULL, NULL, task);
}

/**
 * inf_node_create_grid_async:
 * @is_forced: whether to delete the DHT keys of the current grid
 * @callback: the task returns a boolean. It fails as inf_node_create_grid() does, or with
 *   #INF_ERROR_NEEDS_APPROVAL if keys would be deleted.
 */
void
inf_node_create_grid_async (InfNode *node, const InfPublicKey *recovery, const char *grid_name,
                            const char *node_name, const InfGridCredits *credits,
                            gboolean is_forced, GAsyncReadyCallback callback, gpointer user_data)
{
  const Entry entry = { .grid_name = g_strdup (grid_name),
                        .node_name = g_strdup (node_name),
                        .recovery = *recovery,
                        .credits = *credits,
                        .is_forced = is_forced };

  start_entry (node, &entry, callback, user_data);
}

/**
 * inf_node_join_async:
 * @node: a node that is not in a grid, is its only member, or is a clone, which gets a new key
 * @token: an untrusted invite token
 * @node_name: this node's name in the grid; "" for the default
 * @is_forced: whether to delete the DHT keys of the current grid, instead of failing with
 *   #INF_ERROR_NEEDS_APPROVAL
 */
void
inf_node_join_async (InfNode *node, const char *token, const char *node_name, gboolean is_forced,
                     GAsyncReadyCallback callback, gpointer user_data)
{
  const Entry entry
      = { .token = g_strdup (token), .node_name = g_strdup (node_name), .is_forced = is_forced };

  start_entry (node, &entry, callback, user_data);
}

gboolean
inf_node_join_finish (InfNode *node, GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

/**
 * inf_node_find_peer:
 * @text: as for inf_node_name_resolve()
 * @error: #INF_ERROR_NOT_FOUND, #INF_ERROR_INVALID, or #INF_ERROR_UNREACHABLE if it is long offline
 *
 * Returns: (transfer full) (nullable): the peer
 */
InfPeerInfo *
inf_node_find_peer (InfNode *node, const char *text, GError **error)
{
  InfMembership *membership = inf_node_get_account (node)->membership;
  InfPeerId id;

  if (!inf_connector_require_session (inf_node_get_connector (node), error)
      || !inf_node_name_resolve (membership, text, &id, error))
    return NULL;
  InfPeerInfo *peer = inf_gossip_lookup (inf_node_get_gossip (node), &id);
  const InfMember *member = inf_membership_lookup (membership, &id);
  if (!peer && member && !member->is_removed)
    inf_error_set (error, INF_ERROR_UNREACHABLE, "%s is offline", member->name);
  else if (!peer)
    inf_error_set (error, INF_ERROR_NOT_FOUND, "'%s' is not a member of this grid", text);
  return peer;
}
