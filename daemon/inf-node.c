#include "daemon/inf-node-private.h"

#include "common/inf-damaged-file.h"
#include "common/inf-error.h"
#include "common/inf-paths.h"
#include "grid/mpi/inf-open-mpi.h"

G_DEFINE_FINAL_TYPE (InfNode, inf_node, G_TYPE_OBJECT)

enum
{
  SIGNAL_IDENTITY_CHANGED,
  SIGNAL_STATE_CHANGED,
  SIGNAL_GRID_CHANGED,
  SIGNAL_PEER_CHANGED,
  SIGNAL_PEER_GONE,
  SIGNAL_CAPACITY_CHANGED,
  SIGNAL_LEASES_USED,
  SIGNAL_CREDITS_CHANGED,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

static void
close_session (InfNode *self)
{
  inf_departure_end (g_steal_pointer (&self->departure), "this node has left its grid");
  if (!self->session)
    return;
  g_signal_handlers_disconnect_by_data (self->session, self);
  inf_session_close (self->session);
  g_clear_object (&self->session);
}

static void
inf_node_finalize (GObject *object)
{
  InfNode *self = INF_NODE (object);

  close_session (self);
  inf_node_clear_connection (self);
  g_clear_pointer (&self->owner, inf_owner_free);
  g_clear_pointer (&self->absence, inf_absence_free);
  g_clear_pointer (&self->resources, inf_usage_monitor_free);
  g_clear_pointer (&self->requests, inf_approval_free);
  g_clear_pointer (&self->inhibitor, inf_suspend_inhibitor_free);
  inf_node_clear_files (self);
  g_clear_pointer (&self->result_writer, inf_result_writer_free);
  g_clear_pointer (&self->results, inf_results_unref);
  g_clear_pointer (&self->tasks, inf_task_catalog_free);
  g_clear_pointer (&self->software_cache, inf_software_cache_unref);
  g_clear_pointer (&self->software_finder, inf_software_finder_unref);
  g_clear_pointer (&self->job_store, inf_job_store_unref);
  g_clear_pointer (&self->ledger, inf_ledger_close);
  g_clear_pointer (&self->store, inf_store_unref);
  g_clear_pointer (&self->membership, inf_membership_unref);
  g_clear_object (&self->identity);
  g_clear_pointer (&self->report, inf_sandbox_report_free);
  inf_machine_clear (&self->machine);
  g_free (self->blocked_reason);
  g_free (self->state_dir);
  G_OBJECT_CLASS (inf_node_parent_class)->finalize (object);
}

static void
inf_node_class_init (InfNodeClass *klass)
{
  GType type = G_TYPE_FROM_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_node_finalize;
  signals[SIGNAL_IDENTITY_CHANGED] = g_signal_new ("identity-changed", type, G_SIGNAL_RUN_LAST, 0,
                                                   NULL, NULL, NULL, G_TYPE_NONE, 0);
  signals[SIGNAL_STATE_CHANGED] = g_signal_new ("state-changed", type, G_SIGNAL_RUN_LAST, 0, NULL,
                                                NULL, NULL, G_TYPE_NONE, 0);
  signals[SIGNAL_GRID_CHANGED]
      = g_signal_new ("grid-changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  signals[SIGNAL_PEER_CHANGED] = g_signal_new ("peer-changed", type, G_SIGNAL_RUN_LAST, 0, NULL,
                                               NULL, NULL, G_TYPE_NONE, 1, G_TYPE_POINTER);
  signals[SIGNAL_PEER_GONE] = g_signal_new ("peer-gone", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL,
                                            NULL, G_TYPE_NONE, 1, G_TYPE_POINTER);
  signals[SIGNAL_LEASES_USED]
      = g_signal_new ("leases-used", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  signals[SIGNAL_CREDITS_CHANGED] = g_signal_new ("credits-changed", type, G_SIGNAL_RUN_LAST, 0,
                                                  NULL, NULL, NULL, G_TYPE_NONE, 0);
  signals[SIGNAL_CAPACITY_CHANGED] = g_signal_new ("capacity-changed", type, G_SIGNAL_RUN_LAST, 0,
                                                   NULL, NULL, NULL, G_TYPE_NONE, 0);
}

static void
inf_node_init (InfNode *self)
{
  inf_machine_init (&self->machine);
  inf_connection_init (&self->connection);
  inf_node_init_sharing (self);
  self->requests = inf_approval_new (&self->settings);
}

static void
on_identity_changed (InfIdentity *identity, gpointer user_data)
{
  g_signal_emit (user_data, signals[SIGNAL_IDENTITY_CHANGED], 0);
  inf_node_update_state (user_data);
}

/* After an unlock, loads the membership and connects, unless the owner has disconnected the
 * node. If that fails, the identity stays unlocked and the connection state reports the error. */
static void
on_identity_opened (InfIdentity *identity, gpointer user_data)
{
  InfNode *self = user_data;
  g_autoptr (GError) error = NULL;

  if (self->session || self->membership)
    return;
  if (!inf_node_load_membership (self, &error)
      || (self->membership && self->settings.connected && !inf_node_open_session (self, &error)))
    {
      g_warning ("%s", error->message);
      inf_connection_failed (&self->connection, error->message);
    }
  inf_node_update_state (self);
}

static char *
in_state_dir (InfNode *self, const char *name)
{
  return g_build_filename (self->state_dir, name, NULL);
}

static gboolean
open_stores (InfNode *self, GError **error)
{
  g_autofree char *software = g_build_filename (self->state_dir, "software", NULL);
  g_autofree char *local = g_build_filename (self->state_dir, "local-software", NULL);
  g_autofree char *objects = in_state_dir (self, "objects");
  g_autofree char *jobs = in_state_dir (self, "jobs.db");
  g_autofree char *results = in_state_dir (self, "results");
  g_autofree char *tasks = inf_paths_data ("tasks");

  if (!inf_settings_load (&self->settings, self->state_dir, error)
      || !(self->identity = inf_identity_load (self->state_dir, error))
      || !(self->store = inf_store_new (objects, error))
      || !(self->software_cache = inf_software_cache_new (software, error))
      || !(self->job_store = inf_job_store_open (jobs, error))
      || !(self->resources = inf_usage_monitor_new (self->state_dir, error)))
    return FALSE;
  g_signal_connect_object (self->identity, "changed", G_CALLBACK (on_identity_changed), self, 0);
  g_signal_connect_object (self->identity, "opened", G_CALLBACK (on_identity_opened), self, 0);
  self->results = inf_results_new (results);
  self->tasks = inf_task_catalog_load (tasks);
  self->software_finder = inf_software_finder_new (local);
  /* Create the result writer first, so that it protects the stored files that it still needs.
   * inf_node_init_files() removes unused files from the store. */
  self->result_writer = inf_result_writer_new (self->results, self->store, self->job_store);
  inf_node_init_files (self);
  return TRUE;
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

  self->state_dir = g_strdup (state_dir);
  if (!open_stores (self, error))
    return NULL;
  return g_steal_pointer (&self);
}

static void
forward_peer_changed (InfSession *session, const InfPeerId *id, gpointer user_data)
{
  g_signal_emit (user_data, signals[SIGNAL_PEER_CHANGED], 0, id);
  inf_node_update_state_soon (user_data);
}

static void
forward_peer_gone (InfSession *session, const InfPeerId *id, gpointer user_data)
{
  g_signal_emit (user_data, signals[SIGNAL_PEER_GONE], 0, id);
  inf_node_update_state_soon (user_data);
}

static void
forward_capacity (InfSession *session, gpointer user_data)
{
  inf_node_apply_limits (user_data);
  g_signal_emit (user_data, signals[SIGNAL_CAPACITY_CHANGED], 0);
}

static void
on_ledger_changed (gpointer user_data)
{
  InfNode *self = user_data;

  if (self->session)
    inf_session_ledger_changed (self->session);
  g_signal_emit (self, signals[SIGNAL_CREDITS_CHANGED], 0);
}

/* Each grid has its own ledger file, so a node that rejoins a grid gets its credits back. */
static gboolean
open_ledger (InfNode *self, InfMembership *membership, GError **error)
{
  InfGrid *grid = inf_membership_get_grid (membership);
  g_autofree char *grid_id = inf_grid_id_to_text (inf_grid_get_id (grid));
  g_autofree char *name = g_strdup_printf ("ledger-%.16s.db", grid_id);
  g_autofree char *path = in_state_dir (self, name);

  inf_usage_monitor_set_ledger (self->resources, NULL);
  g_clear_pointer (&self->ledger, inf_ledger_close);
  self->ledger = inf_ledger_open (path, inf_identity_get_keypair (self->identity), error);
  if (self->ledger)
    inf_ledger_set_changed (self->ledger, on_ledger_changed, self);
  return self->ledger != NULL;
}

/* Adopts @membership and opens its ledger. Used after creating or joining a grid, and at
 * startup. */
gboolean
inf_node_take_membership (InfNode *self, InfMembership *membership, GError **error)
{
  if (!open_ledger (self, membership, error))
    return FALSE;
  g_clear_pointer (&self->membership, inf_membership_unref);
  self->membership = inf_membership_ref (membership);
  inf_usage_monitor_set_ledger (self->resources, self->ledger);
  g_signal_emit (self, signals[SIGNAL_GRID_CHANGED], 0);
  return TRUE;
}

/* Loads the saved membership. Succeeds if there is none. */
gboolean
inf_node_load_membership (InfNode *self, GError **error)
{
  g_autoptr (GError) local_error = NULL;
  g_autoptr (InfMembership) membership = inf_membership_load (
      self->state_dir, inf_identity_get_keypair (self->identity), &local_error);

  if (membership)
    return inf_node_take_membership (self, membership, error);
  if (inf_error_is_not_found (local_error))
    return TRUE;
  if (inf_error_is_malformed (local_error))
    {
      g_autofree char *path = in_state_dir (self, "membership");
      return inf_damaged_file_quarantine (path, local_error->message, error);
    }
  g_propagate_error (error, g_steal_pointer (&local_error));
  return FALSE;
}

void
inf_node_drop_membership (InfNode *self)
{
  inf_usage_monitor_set_ledger (self->resources, NULL);
  g_clear_pointer (&self->membership, inf_membership_unref);
  g_clear_pointer (&self->ledger, inf_ledger_close);
  g_signal_emit (self, signals[SIGNAL_GRID_CHANGED], 0);
}

static void
announce_absence (InfNode *self)
{
  InfGossip *gossip = inf_node_get_gossip (self);

  if (gossip && self->absence)
    inf_gossip_set_away (gossip, inf_absence_get_until_unix_us (self->absence));
}

static void
on_absence (gint64 until_unix_us, gpointer data)
{
  announce_absence (data);
}

/**
 * inf_node_set_away:
 * @until_unix_us: when the node will be back; 0 ends the absence
 * @error: #INF_ERROR_NOT_FOUND if not connected, #INF_ERROR_INVALID
 */
gboolean
inf_node_set_away (InfNode *node, gint64 until_unix_us, GError **error)
{
  if (node->session)
    return inf_absence_set (node->absence, until_unix_us, error);
  g_set_error_literal (error, INF_ERROR, INF_ERROR_NOT_FOUND,
                       "cannot announce an absence: this node is not connected to a grid");
  return FALSE;
}

gboolean
inf_node_open_session (InfNode *self, GError **error)
{
  InfSessionParts parts = {
    .state_dir = self->state_dir,
    .keypair = inf_identity_get_keypair (self->identity),
    .membership = self->membership,
    .machine = &self->machine,
    .settings = &self->settings,
    .report = self->report,
    .blocked_reason = self->blocked_reason,
    .store = self->store,
    .ledger = self->ledger,
    .job_store = self->job_store,
    .software_finder = self->software_finder,
    .software_cache = self->software_cache,
    .result_writer = self->result_writer,
    .owner_files = self->owner_files,
    .traffic = self->traffic,
    .transfers = self->transfers,
    .requests = self->requests,
    .resources = self->resources,
  };
  g_autoptr (InfSession) session = inf_session_new (&parts);

  if (!inf_session_start (session, error))
    return FALSE;
  g_signal_connect_object (session, "peer-changed", G_CALLBACK (forward_peer_changed), self, 0);
  g_signal_connect_object (session, "peer-gone", G_CALLBACK (forward_peer_gone), self, 0);
  g_signal_connect_object (session, "capacity-changed", G_CALLBACK (forward_capacity), self, 0);
  g_signal_connect_object (session, "removed-changed", G_CALLBACK (inf_node_apply_limits), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (session, "removed-changed", G_CALLBACK (inf_node_update_state), self,
                           G_CONNECT_SWAPPED);
  self->session = g_steal_pointer (&session);
  inf_node_apply_verdict (self);
  inf_node_apply_limits (self);
  inf_node_session_started (self);
  announce_absence (self);
  g_signal_emit (self, signals[SIGNAL_GRID_CHANGED], 0);
  return TRUE;
}

gboolean
inf_node_enter_grid (InfNode *self, InfMembership *membership, GError **error)
{
  InfSettings settings = self->settings;

  settings.connected = TRUE;
  if (!self->settings.connected && !inf_node_set_settings (self, &settings, error))
    return FALSE;
  return inf_node_take_membership (self, membership, error) && inf_node_open_session (self, error);
}

/* Notifies peers and disconnects. The node remains a member of the grid. */
void
inf_node_close_session (InfNode *self)
{
  close_session (self);
  inf_node_apply_limits (self);
  g_signal_emit (self, signals[SIGNAL_GRID_CHANGED], 0);
}

void
inf_node_emit_state_changed (InfNode *self)
{
  g_signal_emit (self, signals[SIGNAL_STATE_CHANGED], 0);
}

void
inf_node_emit_capacity_changed (InfNode *self)
{
  g_signal_emit (self, signals[SIGNAL_CAPACITY_CHANGED], 0);
}

static char *
describe_blocked_reason (const InfSandboxReport *report)
{
  for (guint i = 0; i < report->capabilities->len; i++)
    {
      const InfSandboxCapability *capability = report->capabilities->pdata[i];
      if (capability->needed && !capability->works)
        return g_strdup_printf ("%s: %s%s%s", capability->name, capability->found,
                                *capability->remedy ? "; run: " : "", capability->remedy);
    }
  return g_strdup ("the job sandbox does not work on this machine");
}

/* Logs each missing capability, why it is needed and how to fix it. */
static void
log_missing_capabilities (const InfSandboxReport *report)
{
  for (guint i = 0; i < report->capabilities->len; i++)
    {
      const InfSandboxCapability *each = report->capabilities->pdata[i];
      if (!each->works)
        g_message ("%s: missing (%s); %s%s%s", each->name, each->found, each->purpose,
                   *each->remedy ? "; to fix it, run: " : "", each->remedy);
    }
}

static void
probe (InfNode *self)
{
  self->report = inf_sandbox_probe (self->state_dir);
  inf_open_mpi_probe (self->report);
  log_missing_capabilities (self->report);
  g_clear_pointer (&self->blocked_reason, g_free);
  if (!self->report->can_sandbox)
    self->blocked_reason = describe_blocked_reason (self->report);
  if (self->blocked_reason)
    g_message ("this node cannot host jobs: %s", self->blocked_reason);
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
  probe (node);
  inf_usage_monitor_start (node->resources);
  node->absence = inf_absence_new (NULL, on_absence, node);
  inf_traffic_set_limits (node->traffic, &node->settings.rules.traffic);
  inf_owner_set_rules (node->owner, &node->settings.rules);
  if (!inf_identity_get_keypair (node->identity))
    g_message ("%s", inf_identity_get_state (node->identity) == INF_IDENTITY_UNREGISTERED
                         ? "this node has no identity yet"
                         : "the identity is locked; run 'infinity identity unlock'");
  else if (!inf_node_load_membership (node, error))
    return FALSE;
  if (node->membership && node->settings.connected && !inf_node_open_session (node, error))
    return FALSE;
  inf_node_update_state (node);
  return TRUE;
}

static void
on_session_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;

  close_session (g_task_get_source_object (task));
  g_task_return_boolean (task, TRUE);
}

static void
on_copies_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfNode *node = g_task_get_source_object (task);

  if (!node->session)
    {
      g_task_return_boolean (task, TRUE);
      return;
    }
  /* The output files of hosted jobs do not survive a restart of infinityd, so give submitters
   * time to download them. */
  gboolean has_leases = !inf_host_service_is_idle (inf_session_get_host_service (node->session));
  inf_session_stop_async (node->session, "is shutting down",
                          has_leases ? INF_SESSION_STOP_TIMEOUT_MS : 0, on_session_stopped,
                          g_steal_pointer (&task));
}

/**
 * inf_node_shut_down_async:
 *
 * Stops all copies, jobs and leases, notifies peers, and then calls @callback.
 */
void
inf_node_shut_down_async (InfNode *node, GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (node, NULL, callback, user_data);

  inf_copy_tracker_stop_async (node->copies, on_copies_stopped, g_steal_pointer (&task));
}

gboolean
inf_node_shut_down_finish (InfNode *node, GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

const char *
inf_node_get_state_dir (InfNode *node)
{
  return node->state_dir;
}

/**
 * inf_node_get_name:
 *
 * Returns: (transfer none): the node's name in its grid, or "" if it is not in a grid
 */
const char *
inf_node_get_name (InfNode *node)
{
  if (!node->membership)
    return "";
  return inf_certificate_get_name (inf_membership_get_certificate (node->membership));
}

InfIdentity *
inf_node_get_identity (InfNode *node)
{
  return node->identity;
}

guint16
inf_node_get_port (InfNode *node)
{
  return node->session ? inf_session_get_port (node->session) : 0;
}

/**
 * inf_node_get_report:
 *
 * Returns: (transfer none) (nullable): the report on which sandbox and MPI features work on this
 *   machine; %NULL before inf_node_start()
 */
InfSandboxReport *
inf_node_get_report (InfNode *node)
{
  return node->report;
}

const char *
inf_node_get_blocked_reason (InfNode *node)
{
  return node->blocked_reason;
}

const InfSettings *
inf_node_get_settings (InfNode *node)
{
  return &node->settings;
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
  if (!inf_settings_save (settings, node->state_dir, error))
    return FALSE;
  node->settings = *settings;
  inf_traffic_set_limits (node->traffic, &settings->rules.traffic);
  inf_owner_set_rules (node->owner, &settings->rules);
  inf_node_apply_limits (node);
  if (node->session)
    inf_session_apply (node->session);
  g_signal_emit (node, signals[SIGNAL_CAPACITY_CHANGED], 0);
  return TRUE;
}

InfMembership *
inf_node_get_membership (InfNode *node)
{
  return node->membership;
}

InfGossip *
inf_node_get_gossip (InfNode *node)
{
  return node->session ? inf_session_get_gossip (node->session) : NULL;
}

InfRegistry *
inf_node_get_registry (InfNode *node)
{
  return node->session ? inf_session_get_registry (node->session) : NULL;
}

InfHostService *
inf_node_get_host_service (InfNode *node)
{
  return node->session ? inf_session_get_host_service (node->session) : NULL;
}

InfJobQueue *
inf_node_get_jobs (InfNode *node)
{
  return node->session ? inf_session_get_jobs (node->session) : NULL;
}

InfChat *
inf_node_get_chat (InfNode *node)
{
  return node->session ? inf_session_get_chat (node->session) : NULL;
}

InfLedger *
inf_node_get_ledger (InfNode *node)
{
  return node->ledger;
}

InfDht *
inf_node_get_table (InfNode *node)
{
  return node->session ? inf_session_get_table (node->session) : NULL;
}

InfJobContext *
inf_node_get_context (InfNode *node)
{
  return node->session ? inf_session_get_context (node->session) : NULL;
}

const InfTaskCatalog *
inf_node_get_tasks (InfNode *node)
{
  return node->tasks;
}

InfResults *
inf_node_get_results (InfNode *node)
{
  return node->results;
}

InfUsageMonitor *
inf_node_get_resources (InfNode *node)
{
  return node->resources;
}

const InfMachine *
inf_node_get_machine (InfNode *node)
{
  return &node->machine;
}

void
inf_node_emit_leases_used (InfNode *node)
{
  g_signal_emit (node, signals[SIGNAL_LEASES_USED], 0);
}

InfApproval *
inf_node_get_requests (InfNode *node)
{
  return node->requests;
}
