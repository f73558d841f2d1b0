#include "daemon/inf-node-private.h"

#include "common/inf-error.h"

/* Connects the node to its grid, disconnects it, and reports the state. See inf-connection.c for
 * the state diagram. */

#define STATE_INTERVAL_MS 1000
#define STATE_DELAY_MS 100

static guint
count_found (InfNode *self, guint *ret_known)
{
  g_autoptr (GPtrArray) peers = self->session
                                    ? inf_gossip_list (inf_session_get_gossip (self->session))
                                    : g_ptr_array_new ();
  guint n = 0;

  *ret_known = 0;
  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerInfo *info = peers->pdata[i];
      *ret_known += !info->is_self && info->state != INF_PEER_LEFT;
      n += !info->is_self && (info->state == INF_PEER_ALIVE || info->state == INF_PEER_SUSPECT);
    }
  return n;
}

static gboolean
is_reachable (InfNode *self)
{
  g_auto (GStrv) addresses = inf_gossip_dup_own_addresses (inf_session_get_gossip (self->session));

  for (guint i = 0; addresses[i]; i++)
    if (!g_str_has_prefix (addresses[i], "127.") && !g_str_has_prefix (addresses[i], "[::1]"))
      return TRUE;
  return FALSE;
}

/* Recomputes the connection state. The timer is restarted only in the "connecting" state,
 * because only there does the reported reason change with time, from "searching" to
 * "no-response". */
static gboolean
on_state_timer (gpointer user_data)
{
  InfNode *self = user_data;

  self->state_timer = 0;
  inf_node_update_state (self);
  return G_SOURCE_REMOVE;
}

static void
update_later (InfNode *self, guint wait_ms)
{
  if (self->state_timer == 0)
    self->state_timer = g_timeout_add (wait_ms, on_state_timer, self);
}

/* Calls inf_node_update_state() after a short delay. This batches updates, because many peers
 * often join or leave together. */
void
inf_node_update_state_soon (InfNode *self)
{
  update_later (self, STATE_DELAY_MS);
}

/* Recomputes the connection state and emits `state-changed`. Call this whenever a value in
 * #InfConnectionInputs may have changed. */
void
inf_node_update_state (InfNode *self)
{
  InfConnectionInputs inputs = {
    .identity = inf_identity_get_state (self->identity),
    .is_member = self->membership != NULL,
    .is_up = self->session != NULL,
    .is_alone = inf_node_is_only_member (self),
    .disconnecting = inf_departure_get_stage (self->departure),
  };
  guint known;

  inputs.n_found = count_found (self, &known);
  inputs.has_network = !inputs.is_up || inputs.n_found > 0 || is_reachable (self);
  inf_connection_update (&self->connection, &inputs, g_get_monotonic_time ());
  if (g_str_equal (self->connection.state, "connecting"))
    update_later (self, STATE_INTERVAL_MS);
  inf_node_emit_state_changed (self);
}

const char *
inf_node_get_state (InfNode *node)
{
  return node->connection.state;
}

/**
 * inf_node_describe_state:
 *
 * Returns: (transfer floating): the value of Node1.StateDetail
 */
GVariant *
inf_node_describe_state (InfNode *node)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  const InfConnection *connection = &node->connection;
  gboolean is_going = node->departure != NULL;
  guint known;
  guint found = count_found (node, &known);

  g_variant_dict_insert (&dict, "reason", "s", connection->reason);
  g_variant_dict_insert (&dict, "message", "s", connection->error ? connection->error : "");
  g_variant_dict_insert (&dict, "removed", "b",
                         node->session && inf_session_is_removed (node->session));
  g_variant_dict_insert (&dict, "since-unix", "x", connection->since_unix_us);
  g_variant_dict_insert (&dict, "peers-found", "u", found);
  g_variant_dict_insert (&dict, "peers-known", "u", known);
  g_variant_dict_insert (&dict, "leases-left", "u",
                         is_going ? inf_session_count_leases (node->session) : 0);
  g_variant_dict_insert (
      &dict, "jobs-left", "u",
      is_going ? inf_job_queue_count_active (inf_session_get_jobs (node->session)) : 0);
  return g_variant_dict_end (&dict);
}

void
inf_node_session_started (InfNode *self)
{
  inf_connection_started (&self->connection, g_get_monotonic_time ());
  inf_node_update_state (self);
}

void
inf_node_clear_connection (InfNode *self)
{
  g_clear_handle_id (&self->state_timer, g_source_remove);
  inf_connection_clear (&self->connection);
}

/**
 * inf_node_require_session:
 * @error: #INF_ERROR_NOT_FOUND if not in a grid, #INF_ERROR_DENIED if locked, #INF_ERROR_REFUSED if
 *   disconnected or disconnecting
 *
 * Returns: whether the node is connected to its grid
 */
gboolean
inf_node_require_session (InfNode *node, GError **error)
{
  if (node->session && !node->departure)
    return TRUE;
  if (node->session)
    g_set_error_literal (
        error, INF_ERROR, INF_ERROR_REFUSED,
        "this node is disconnecting from its grid; to stay connected, run 'infinity connect'");
  else if (node->membership)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_REFUSED,
                         "this node is disconnected from its grid; run 'infinity connect'");
  else if (inf_identity_get_state (node->identity) != INF_IDENTITY_UNREGISTERED
           && !inf_identity_require_unlocked (node->identity, error))
    ;
  else
    g_set_error_literal (error, INF_ERROR, INF_ERROR_NOT_FOUND,
                         "this node is not in a grid; run 'infinity grid create NAME' or 'infinity "
                         "grid join TOKEN'");
  return FALSE;
}

static gboolean
want_connected (InfNode *self, gboolean connected, GError **error)
{
  InfSettings settings = self->settings;

  settings.connected = connected;
  return self->settings.connected == connected || inf_node_set_settings (self, &settings, error);
}

static gboolean
cancel_disconnect (InfNode *self, GError **error)
{
  if (!inf_departure_can_cancel (self->departure))
    {
      g_set_error_literal (
          error, INF_ERROR, INF_ERROR_REFUSED,
          "this node is stopping its jobs; wait until it has disconnected, then connect again");
      return FALSE;
    }
  inf_departure_end (g_steal_pointer (&self->departure), "the disconnect was cancelled");
  inf_session_set_draining (self->session, FALSE);
  inf_node_update_state (self);
  return TRUE;
}

/**
 * inf_node_connect:
 * @node: an unlocked node that is a member of a grid
 *
 * Connects the node to its grid, or cancels a disconnect in progress. The search for peers
 * continues in the background.
 */
gboolean
inf_node_connect (InfNode *node, GError **error)
{
  if (!node->membership)
    return inf_node_require_session (node, error);
  if (!want_connected (node, TRUE, error))
    return FALSE;
  if (node->session)
    return !node->departure || cancel_disconnect (node, error);
  g_autoptr (GError) local_error = NULL;
  if (inf_node_open_session (node, &local_error))
    return TRUE;
  inf_connection_failed (&node->connection, local_error->message);
  inf_node_update_state (node);
  g_propagate_error (error, g_steal_pointer (&local_error));
  return FALSE;
}

/**
 * inf_node_drain:
 *
 * Stops accepting jobs, in preparation for a restart.
 *
 * Returns: whether the node is idle, with no leases and no running jobs of its own
 */
gboolean
inf_node_drain (InfNode *node)
{
  if (!node->session)
    return TRUE;
  inf_session_set_draining (node->session, TRUE);
  return inf_session_is_idle (node->session);
}

/* Locks the identity. Releases the grid membership object first, because it holds the private
 * key. */
static void
lock (InfNode *self)
{
  inf_node_drop_membership (self);
  inf_identity_lock (self->identity);
  inf_node_update_state (self);
}

static void
on_progressed (gpointer user_data)
{
  inf_node_emit_state_changed (user_data);
}

static void
on_departed (gpointer user_data)
{
  g_autoptr (InfNode) self = g_object_ref (user_data);
  InfDeparture *departure = g_steal_pointer (&self->departure);

  inf_node_close_session (self);
  if (inf_departure_get_locks (departure))
    lock (self);
  inf_node_update_state (self);
  inf_departure_end (departure, NULL);
}

static gboolean
check_mode (InfNode *self, const char *mode, GError **error)
{
  if (g_str_equal (mode, "finish") || g_str_equal (mode, "stop"))
    return TRUE;
  if (*mode)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "invalid disconnect mode '%s'; use 'finish' or 'stop'", mode);
      return FALSE;
    }
  guint leases = inf_session_count_leases (self->session);
  guint jobs = inf_job_queue_count_active (inf_session_get_jobs (self->session));
  if (leases + jobs == 0)
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_REFUSED,
               "jobs are still active (%u hosted here, %u submitted from here); let them finish or "
               "stop them",
               leases, jobs);
  return FALSE;
}

static void
go_down (InfNode *self, const char *mode, gboolean locks, GAsyncReadyCallback callback,
         gpointer user_data)
{
  static const InfDepartureFuncs funcs = { on_progressed, on_departed };
  g_autoptr (GTask) task = g_task_new (self, NULL, callback, user_data);
  GError *error = NULL;

  if (!self->session)
    {
      if (locks)
        lock (self);
      g_task_return_boolean (task, TRUE);
      return;
    }
  if (!check_mode (self, mode, &error))
    {
      g_task_return_error (task, error);
      return;
    }
  if (!self->departure)
    self->departure = inf_departure_new (self->session, &funcs, self);
  if (locks)
    inf_departure_set_locks (self->departure, TRUE);
  if (g_str_equal (mode, "finish"))
    g_task_return_boolean (task, TRUE);
  else
    {
      inf_departure_wait (self->departure, g_steal_pointer (&task));
      inf_departure_stop (self->departure);
    }
  inf_node_update_state (self);
}

/* Like inf_node_disconnect_async(), but does not change the `connected` setting. */
void
inf_node_go_down_async (InfNode *self, const char *mode, GAsyncReadyCallback callback,
                        gpointer user_data)
{
  go_down (self, mode, FALSE, callback, user_data);
}

/**
 * inf_node_disconnect_async:
 * @mode: "" to refuse if jobs are active, "finish" to wait for them, or "stop" to stop them
 * @callback: called once the node has disconnected, or immediately for "finish"
 */
void
inf_node_disconnect_async (InfNode *node, const char *mode, GAsyncReadyCallback callback,
                           gpointer user_data)
{
  GError *error = NULL;
  gboolean may = inf_identity_require_unlocked (node->identity, &error);

  if (may && !node->membership)
    may = inf_node_require_session (node, &error);
  if (may && node->session)
    may = check_mode (node, mode, &error);
  if (!may || !want_connected (node, FALSE, &error))
    {
      g_task_report_error (node, callback, user_data, NULL, error);
      return;
    }
  inf_node_go_down_async (node, mode, callback, user_data);
}

/**
 * inf_node_lock_async:
 * @node: an unlocked node whose identity has a passphrase
 * @mode: as for inf_node_disconnect_async()
 * @callback: called once the identity is locked, or immediately for "finish"
 */
void
inf_node_lock_async (InfNode *node, const char *mode, GAsyncReadyCallback callback,
                     gpointer user_data)
{
  GError *error = NULL;

  if (!inf_identity_require_unlocked (node->identity, &error))
    {
      g_task_report_error (node, callback, user_data, NULL, error);
      return;
    }
  if (!inf_identity_is_sealed (node->identity))
    {
      g_task_report_new_error (node, callback, user_data, NULL, INF_ERROR, INF_ERROR_REFUSED,
                               "cannot lock an identity that has no passphrase; set one with "
                               "'infinity identity passphrase'");
      return;
    }
  go_down (node, mode, TRUE, callback, user_data);
}

gboolean
inf_node_down_finish (InfNode *node, GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}
