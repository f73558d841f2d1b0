#include "daemon/node/inf-node.h"

#include "common/inf-hint.h"
#include "common/inf-paths.h"
#include "daemon/node/inf-settings-file.h"
#include "discovery/identity/inf-node-name.h"

struct _InfNode
{
  GObject parent;

  InfSettings settings;
  InfMachine machine;
  InfBuiltinCatalog *builtins;
  InfStorage *storage;
  InfUsageMonitor *resources;
  InfGpuPool *gpus;
  InfAccount *account;
  InfConnector *connector;
  InfSharing *sharing;
  gboolean is_draining;
};

G_DEFINE_FINAL_TYPE (InfNode, inf_node, G_TYPE_OBJECT)

static void
inf_node_finalize (GObject *object)
{
  InfNode *self = INF_NODE (object);

  if (self->connector)
    inf_connector_close (self->connector);
  g_clear_pointer (&self->sharing, inf_sharing_free);
  g_clear_object (&self->connector);
  g_clear_object (&self->gpus);
  g_clear_pointer (&self->account, inf_account_free);
  g_clear_pointer (&self->resources, inf_usage_monitor_free);
  g_clear_pointer (&self->storage, inf_storage_free);
  g_clear_pointer (&self->builtins, inf_builtin_catalog_free);
  inf_machine_clear (&self->machine);
  G_OBJECT_CLASS (inf_node_parent_class)->finalize (object);
}

static void
inf_node_class_init (InfNodeClass *klass)
{
  static const char *const plain_signals[]
      = { "state-changed",    "grid-changed",       "leases-used",    "credits-changed",
          "capacity-changed", "membership-changed", "standby-changed" };
  GType type = G_TYPE_FROM_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_node_finalize;
  for (guint i = 0; i < G_N_ELEMENTS (plain_signals); i++)
    g_signal_new (plain_signals[i], type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  g_signal_new ("peer-changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_POINTER);
  g_signal_new ("peer-gone", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_POINTER);
  g_signal_new ("file-added", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_POINTER);
}

static void
inf_node_init (InfNode *self)
{
  inf_machine_init (&self->machine);
  self->gpus = inf_gpu_pool_new ();
}

static InfSession *
get_session (InfNode *self)
{
  return inf_connector_get_session (self->connector);
}

/* After an unlock, loads the membership and connects, unless the owner has disconnected the
 * node. If that fails, the identity stays unlocked and the connection state reports the error. */
static void
on_identity_opened (InfIdentity *identity, InfNode *self)
{
  g_autoptr (GError) error = NULL;

  if (!self->account->membership
      && !inf_connector_resume (self->connector, self->settings.connected, &error))
    g_warning ("%s", error->message);
}

static void
on_ledger_changed (gpointer user_data)
{
  g_signal_emit_by_name (user_data, "credits-changed");
}

/* Otherwise, this node would begin to host unnoticed as soon as the other one stops. */
static void
remember_refusal (InfNode *self)
{
  g_autoptr (GError) error = NULL;

  g_message ("another node shares this machine; start sharing when it has stopped");
  self->settings.rules.was_refused = TRUE;
  if (!inf_settings_save (&self->settings, self->storage->state_dir, &error))
    g_warning ("%s", error->message);
  inf_sharing_apply_settings (self->sharing);
}

static void
on_capacity_changed (gpointer user_data)
{
  InfNode *self = user_data;

  if (self->sharing && inf_sharing_is_refused (self->sharing) && !self->settings.rules.was_refused)
    remember_refusal (self);
  g_signal_emit_by_name (user_data, "capacity-changed");
}

/* Emits the node's signal that has the same name as the one being handled. */
static void
forward (GObject *source, InfNode *self)
{
  g_signal_emit_by_name (self, g_signal_name (g_signal_get_invocation_hint (source)->signal_id));
}

static void
forward_peer (GObject *source, const InfPeerId *id, InfNode *self)
{
  g_signal_emit_by_name (self, g_signal_name (g_signal_get_invocation_hint (source)->signal_id),
                         id);
}

static void
on_session_opened (InfConnector *connector, InfSession *session, InfNode *self)
{
  g_signal_connect_object (session->network, "peer-changed", G_CALLBACK (forward_peer), self, 0);
  g_signal_connect_object (session->network, "peer-gone", G_CALLBACK (forward_peer), self, 0);
  g_signal_connect_object (session->gossip, "membership-changed", G_CALLBACK (forward), self, 0);
  g_signal_connect_object (session, "standby-changed", G_CALLBACK (forward), self, 0);
}

/**
 * inf_node_new:
 * @state_dir: an existing directory that no other process uses
 *
 * Returns: (transfer full) (nullable): a node that has not started
 */
InfNode *
inf_node_new (const char *state_dir, GError **error)
{
  g_autoptr (InfNode) self = g_object_new (INF_TYPE_NODE, NULL);
  g_autofree char *builtins = inf_paths_data ("tasks");

  if (!inf_settings_load (&self->settings, state_dir, error))
    return NULL;
  self->storage = inf_storage_open (state_dir, error);
  if (!self->storage)
    return NULL;
  self->resources = inf_usage_monitor_new (state_dir, error);
  if (!self->resources)
    return NULL;
  self->account = inf_account_open (self->storage->state_dir, self->resources, on_ledger_changed,
                                    self, error);
  if (!self->account)
    return NULL;
  const InfSessionParts parts = {
    .storage = self->storage,
    .machine = &self->machine,
    .settings = &self->settings,
    .resources = self->resources,
    .gpus = self->gpus,
  };
  self->builtins = inf_builtin_catalog_load (builtins);
  self->connector = inf_connector_new (self->account, &parts);
  self->sharing
      = inf_sharing_new (self->connector, self->account, &parts, on_capacity_changed, self);
  g_signal_connect_object (self->account->identity, "opened", G_CALLBACK (on_identity_opened), self,
                           0);
  g_signal_connect_object (self->connector, "session-opened", G_CALLBACK (on_session_opened), self,
                           0);
  g_signal_connect_object (self->connector, "state-changed", G_CALLBACK (forward), self, 0);
  g_signal_connect_object (self->connector, "grid-changed", G_CALLBACK (forward), self, 0);
  return g_steal_pointer (&self);
}

/**
 * inf_node_start:
 *
 * Probes the machine's capabilities. Then connects to the node's grid, unless the identity is
 * locked or the owner has disconnected the node.
 */
gboolean
inf_node_start (InfNode *node, GError **error)
{
  InfIdentityState identity = inf_identity_get_state (node->account->identity);

  inf_machine_probe (&node->machine, node->storage->local_dir);
  inf_usage_monitor_start (node->resources);
  inf_sharing_apply_settings (node->sharing);
  if (identity == INF_IDENTITY_UNLOCKED)
    return inf_connector_resume (node->connector, node->settings.connected, error);
  g_message ("%s", identity == INF_IDENTITY_UNREGISTERED ? "this node has no identity yet"
                                                         : "the identity is locked" INF_HINT
                                                           "run 'infinity identity unlock'");
  return TRUE;
}

/**
 * inf_node_set_settings:
 * @error: #INF_ERROR_FAILED if the settings cannot be saved
 *
 * Saves and applies @settings.
 */
gboolean
inf_node_set_settings (InfNode *node, const InfSettings *settings, GError **error)
{
  if (!inf_settings_save (settings, node->storage->state_dir, error))
    return FALSE;
  node->settings = *settings;
  inf_sharing_apply_settings (node->sharing);
  return TRUE;
}

static gboolean
want_connected (InfNode *self, gboolean connected, GError **error)
{
  InfSettings settings = self->settings;

  settings.connected = connected;
  return self->settings.connected == connected || inf_node_set_settings (self, &settings, error);
}

/**
 * inf_node_enter_grid:
 * @node: an unlocked node that is not in a grid
 *
 * Saves @membership and connects to its grid.
 */
gboolean
inf_node_enter_grid (InfNode *node, InfMembership *membership, GError **error)
{
  return inf_membership_save (membership, node->storage->state_dir, error)
         && want_connected (node, TRUE, error)
         && inf_account_set_membership (node->account, membership, error)
         && inf_connector_connect (node->connector, error);
}

/**
 * inf_node_connect:
 * @error: as inf_connector_require_session() or inf_connector_connect()
 *
 * Connects now and at each start of the node.
 */
gboolean
inf_node_connect (InfNode *node, GError **error)
{
  if (!node->account->membership)
    return inf_connector_require_session (node->connector, error);
  return want_connected (node, TRUE, error) && inf_connector_connect (node->connector, error);
}

/**
 * inf_node_disconnect_async:
 *
 * Like inf_connector_disconnect_async(), but the node also stays disconnected after a restart.
 */
void
inf_node_disconnect_async (InfNode *node, const char *mode, GAsyncReadyCallback callback,
                           gpointer user_data)
{
  GError *error = NULL;

  if (inf_identity_require_unlocked (node->account->identity, &error)
      && (node->account->membership || inf_connector_require_session (node->connector, &error))
      && inf_connector_check_mode (node->connector, mode, &error)
      && want_connected (node, FALSE, &error))
    inf_connector_disconnect_async (node->connector, mode, callback, user_data);
  else
    g_task_report_error (node->connector, callback, user_data, NULL, error);
}

/**
 * inf_node_drain:
 * @counts_detached: as for inf_job_queue_is_idle()
 *
 * Stops accepting jobs, in preparation for a restart.
 *
 * Returns: whether the node is idle, with no leases and no running jobs of its own
 */
gboolean
inf_node_drain (InfNode *node, gboolean counts_detached)
{
  InfSession *session = get_session (node);

  if (!session)
    return TRUE;
  node->is_draining = TRUE;
  inf_capacity_set_draining (session->capacity, TRUE);
  return inf_session_is_idle (session, counts_detached);
}

/* Returns: (transfer none) (nullable): why the node cannot host jobs, whatever its settings are */
const char *
inf_node_get_blocked_reason (InfNode *node)
{
  return node->is_draining
             ? "Infinity was updated or removed, and waits for this node's jobs to end"
             : node->machine.blocked_reason;
}

static void
on_session_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfNode *node = g_task_get_source_object (task);

  inf_connector_close (node->connector);
  g_task_return_boolean (task, TRUE);
}

static void
on_copies_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfSession *session = get_session (g_task_get_source_object (task));

  if (!session)
    {
      g_task_return_boolean (task, TRUE);
      return;
    }
  /* This node may stay away for long, so give submitters time to download their output files. */
  gboolean has_leases = !inf_lease_table_is_idle (session->host->leases);
  inf_session_stop_async (session, INF_CAUSE_HOST_SHUTTING_DOWN,
                          has_leases ? INF_SESSION_STOP_TIMEOUT_MS : 0, FALSE, on_session_stopped,
                          g_steal_pointer (&task));
}

/**
 * inf_node_shut_down_async:
 *
 * Stops all copies, jobs and leases, hands over the DHT keys, notifies peers,
 * and then calls @callback.
 */
void
inf_node_shut_down_async (InfNode *node, GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (node, NULL, callback, user_data);

  inf_copy_tracker_stop_async (node->storage->copies, on_copies_stopped, g_steal_pointer (&task));
}

const InfSettings *
inf_node_get_settings (InfNode *node)
{
  return &node->settings;
}

const InfStorage *
inf_node_get_storage (InfNode *node)
{
  return node->storage;
}

const InfAccount *
inf_node_get_account (InfNode *node)
{
  return node->account;
}

InfConnector *
inf_node_get_connector (InfNode *node)
{
  return node->connector;
}

InfSharing *
inf_node_get_sharing (InfNode *node)
{
  return node->sharing;
}

const InfMachine *
inf_node_get_machine (InfNode *node)
{
  return &node->machine;
}

const InfBuiltinCatalog *
inf_node_get_builtins (InfNode *node)
{
  return node->builtins;
}

InfUsageMonitor *
inf_node_get_resources (InfNode *node)
{
  return node->resources;
}

InfGpuPool *
inf_node_get_gpus (InfNode *node)
{
  return node->gpus;
}

/**
 * inf_node_get_name:
 *
 * Returns: (transfer none): the node's name in its grid, or "" if it is not in a grid
 */
const char *
inf_node_get_name (InfNode *node)
{
  if (!node->account->membership)
    return "";
  return inf_node_name_get (node->account->membership,
                            inf_membership_get_certificate (node->account->membership));
}

guint16
inf_node_get_port (InfNode *node)
{
  return get_session (node) ? inf_links_get_port (get_session (node)->links) : 0;
}

InfDht *
inf_node_get_dht (InfNode *node)
{
  return get_session (node) ? get_session (node)->dht : NULL;
}

InfGossip *
inf_node_get_gossip (InfNode *node)
{
  return get_session (node) ? get_session (node)->gossip : NULL;
}

InfRegistry *
inf_node_get_registry (InfNode *node)
{
  return get_session (node) ? get_session (node)->registry : NULL;
}

InfHostService *
inf_node_get_host_service (InfNode *node)
{
  return get_session (node) ? get_session (node)->host : NULL;
}

InfJobQueue *
inf_node_get_jobs (InfNode *node)
{
  return get_session (node) ? get_session (node)->jobs : NULL;
}

InfChat *
inf_node_get_chat (InfNode *node)
{
  return get_session (node) ? get_session (node)->chat : NULL;
}

InfJobContext *
inf_node_get_context (InfNode *node)
{
  return get_session (node) ? get_session (node)->context : NULL;
}
