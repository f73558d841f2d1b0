#include "daemon/inf-node-private.h"

#include "common/inf-error.h"

/* Connects the node to its grid or disconnects it, and reports the state. The states are drawn in
 * inf-connection.c. */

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

/* Time alone changes a state only while others are looked for. */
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

/* Many peers often come or go together. */
void
inf_node_update_state_soon (InfNode *self)
{
  update_later (self, STATE_DELAY_MS);
}

/* Looks at everything and tells what changed. Called whenever something may have. */
void
inf_node_update_state (InfNode *self)
{
  InfConnectionFacts facts = {
    .identity = inf_identity_get_state (self->identity),
    .is_member = self->membership != NULL,
    .is_up = self->session != NULL,
    .is_alone = inf_node_is_only_member (self),
    .disconnecting = inf_departure_get_stage (self->departure),
  };
  guint known;

  facts.n_found = count_found (self, &known);
  facts.has_network = !facts.is_up || facts.n_found > 0 || is_reachable (self);
  inf_connection_update (&self->connection, &facts, g_get_monotonic_time ());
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
 * Returns: (transfer floating): Node1.StateDetail, as the contract has it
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
                         node->session && inf_session_is_disowned (node->session));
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
inf_node_came_up (InfNode *self)
{
  inf_connection_came_up (&self->connection, g_get_monotonic_time ());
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
 * @error: #INF_ERROR_NOT_FOUND in no grid, #INF_ERROR_DENIED when locked, #INF_ERROR_REFUSED when
 *   disconnected: with the way out
 *
 * Returns: whether it takes part in its grid
 */
gboolean
inf_node_require_session (InfNode *node, GError **error)
{
  if (node->session && !node->departure)
    return TRUE;
  if (node->session)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_REFUSED,
                         "this node is disconnecting from its grid; “infinity connect” ends that");
  else if (node->membership)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_REFUSED,
                         "this node is disconnected from its grid; run “infinity connect”");
  else if (inf_identity_get_state (node->identity) != INF_IDENTITY_UNREGISTERED
           && !inf_identity_require_unlocked (node->identity, error))
    ;
  else
    g_set_error_literal (error, INF_ERROR, INF_ERROR_NOT_FOUND,
                         "this node is in no grid; run “infinity grid create NAME” or “infinity "
                         "grid join TOKEN”");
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
stay_up (InfNode *self, GError **error)
{
  if (!inf_departure_can_be_called_off (self->departure))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_REFUSED,
                           "this node is stopping what runs; connect when it has disconnected");
      return FALSE;
    }
  inf_departure_end (g_steal_pointer (&self->departure), "the owner connected again");
  inf_session_set_draining (self->session, FALSE);
  inf_node_update_state (self);
  return TRUE;
}

/**
 * inf_node_connect:
 * @node: an unlocked node that is a member of a grid
 * @error: why it can't take part
 *
 * Returns: whether it takes part in its grid from now on; finding the others goes on
 */
gboolean
inf_node_connect (InfNode *node, GError **error)
{
  if (!node->membership)
    return inf_node_require_session (node, error);
  if (!want_connected (node, TRUE, error))
    return FALSE;
  if (node->session)
    return !node->departure || stay_up (node, error);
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
 * @node: a node that is about to start again
 *
 * It takes no more jobs of others.
 *
 * Returns: whether nothing runs any more, neither here for others nor elsewhere for this node
 */
gboolean
inf_node_drain (InfNode *node)
{
  if (!node->session)
    return TRUE;
  inf_session_set_draining (node->session, TRUE);
  return inf_session_is_idle (node->session);
}

/* Nothing that was done with the key goes on. */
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
check_how (InfNode *self, const char *how, GError **error)
{
  if (g_str_equal (how, "finish") || g_str_equal (how, "stop"))
    return TRUE;
  if (*how)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "“%s” is no way to disconnect; “finish” and “stop” are", how);
      return FALSE;
    }
  guint leases = inf_session_count_leases (self->session);
  guint jobs = inf_job_queue_count_active (inf_session_get_jobs (self->session));
  if (leases + jobs == 0)
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_REFUSED,
               "%u jobs of others run here and %u of this node's are under way; finish them first "
               "or stop them",
               leases, jobs);
  return FALSE;
}

static void
go_down (InfNode *self, const char *how, gboolean locks, GAsyncReadyCallback callback,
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
  if (!check_how (self, how, &error))
    {
      g_task_return_error (task, error);
      return;
    }
  if (!self->departure)
    self->departure = inf_departure_new (self->session, &funcs, self);
  if (locks)
    inf_departure_set_locks (self->departure, TRUE);
  if (g_str_equal (how, "finish"))
    g_task_return_boolean (task, TRUE);
  else
    {
      inf_departure_wait (self->departure, g_steal_pointer (&task));
      inf_departure_stop (self->departure);
    }
  inf_node_update_state (self);
}

/* HOW as in the contract; the callback comes when the node is down, but with "finish" at once. */
void
inf_node_go_down_async (InfNode *self, const char *how, GAsyncReadyCallback callback,
                        gpointer user_data)
{
  go_down (self, how, FALSE, callback, user_data);
}

/**
 * inf_node_disconnect_async:
 * @how: "" when nothing runs, "finish", "stop"
 * @callback: when it is out of contact; with "finish" at once
 * @user_data: for @callback
 */
void
inf_node_disconnect_async (InfNode *node, const char *how, GAsyncReadyCallback callback,
                           gpointer user_data)
{
  GError *error = NULL;
  gboolean may = inf_identity_require_unlocked (node->identity, &error);

  if (may && !node->membership)
    may = inf_node_require_session (node, &error);
  if (may && node->session)
    may = check_how (node, how, &error);
  if (!may || !want_connected (node, FALSE, &error))
    {
      g_task_report_error (node, callback, user_data, NULL, error);
      return;
    }
  inf_node_go_down_async (node, how, callback, user_data);
}

/**
 * inf_node_lock_async:
 * @node: an unlocked node with a passphrase
 * @how: as for inf_node_disconnect_async()
 * @callback: when the key is forgotten; with "finish" at once
 * @user_data: for @callback
 */
void
inf_node_lock_async (InfNode *node, const char *how, GAsyncReadyCallback callback,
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
                               "this identity has no passphrase to unlock it with; set one first: "
                               "infinity identity passwd");
      return;
    }
  go_down (node, how, TRUE, callback, user_data);
}

gboolean
inf_node_down_finish (InfNode *node, GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}
