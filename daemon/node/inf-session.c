#include "daemon/node/inf-session.h"

#include "daemon/owner/inf-sensors.h"
#include "grid/submit/inf-queue-shutdown.h"

#include <string.h>

#define MONTHLY_LIMIT_POLL_MS 10000

G_DEFINE_FINAL_TYPE (InfSession, inf_session, G_TYPE_OBJECT)

static const InfDhtNamespace dht_namespaces[] = {
  { INF_PAIR_KEY_PREFIX, inf_pair_record_rank },
  { NULL },
};

static void
inf_session_dispose (GObject *object)
{
  inf_session_close (INF_SESSION (object));
  g_clear_object (&INF_SESSION (object)->network);
  G_OBJECT_CLASS (inf_session_parent_class)->dispose (object);
}

static void
inf_session_class_init (InfSessionClass *klass)
{
  GObjectClass *object_class = G_OBJECT_CLASS (klass);
  GType type = G_TYPE_FROM_CLASS (klass);

  object_class->dispose = inf_session_dispose;
  g_signal_new ("capacity-changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  g_signal_new ("standby-changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
}

static void
inf_session_init (InfSession *self)
{
}

static gboolean
is_peer_alive (const InfPeerId *peer_id, gpointer gossip)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (gossip, peer_id);

  return info && !info->is_self && info->state == INF_PEER_ALIVE;
}

static gboolean
is_shared_file (const InfObjectId *id, gpointer owner_files)
{
  return inf_owner_files_lookup (owner_files, id) != NULL;
}

static InfJobContext *
create_context (InfSession *self)
{
  const InfStorage *storage = self->parts.storage;
  const InfFilesConfig files_owner = {
    .traffic = storage->traffic,
    .is_shared = is_shared_file,
    .is_shared_data = storage->owner_files,
    .is_alive = is_peer_alive,
    .is_alive_data = g_object_ref (self->gossip),
    .destroy = g_object_unref,
  };
  g_autoptr (InfFiles) files = inf_files_new (self->links, storage->store, &files_owner);
  g_autoptr (InfJobNet) net = inf_job_net_new (self->links);
  const InfJobContext parts = {
    .state_dir = storage->state_dir,
    .local_dir = storage->local_dir,
    .keypair = self->parts.keypair,
    .gossip = self->gossip,
    .links = self->links,
    .store = storage->store,
    .files = files,
    .net = net,
    .ledger = self->parts.ledger,
    .grid_id = inf_membership_get_grid (self->parts.membership)->id,
    .pair_sync = self->pair_sync,
    .balances = self->balances,
    .results = storage->results,
    .software_finder = storage->software_finder,
    .file_cache = storage->file_cache,
    .gpus = self->parts.gpus,
    .blocked_reason = self->parts.machine->blocked_reason,
  };

  return inf_job_context_new (&parts);
}

static void
on_capacity_changed (gpointer user_data)
{
  g_signal_emit_by_name (user_data, "capacity-changed");
}

/* Starts the services that run and monitor the leases on this node. */
static void
start_hosting (InfSession *self)
{
  const InfSessionParts *parts = &self->parts;

  self->host = inf_host_service_new (self->context);
  self->capacity = inf_capacity_new (parts->machine, parts->settings, self->host, self->gossip,
                                     on_capacity_changed, self);
  inf_usage_monitor_set_host (parts->resources, self->host);
  self->suspender = inf_suspender_new (parts->machine, parts->resources, self->host, self->capacity,
                                       on_capacity_changed, self);
}

static void
start_jobs (InfSession *self)
{
  InfResultWriter *writer = self->parts.storage->result_writer;
  InfJobStore *store = self->parts.storage->job_store;

  self->jobs = inf_job_queue_new (self->context, store, writer);
  inf_job_queue_watch_peers (self->jobs);
  self->notifier
      = inf_notifier_new (self->jobs, self->parts.settings, self->parts.storage->state_dir);
  self->settlements = inf_settlement_sender_new (self->context, store, self->jobs);
}

static void
on_standby_changed (InfSession *self)
{
  g_signal_emit_by_name (self, "standby-changed");
}

/* Starts both roles: that of a standby, and that of a submitter who has one. */
static void
start_standby (InfSession *self)
{
  InfStandbyStore *store = self->parts.storage->standby;
  const InfGuestServices services = { self->context, store, self->jobs, self->settlements };
  gboolean has_battery;

  inf_power_read (INF_POWER_SUPPLIES, &has_battery);
  self->guests = inf_standby_service_new (&services, self->host, has_battery);
  self->standby = inf_standby_client_new (self->jobs, store);
  g_signal_connect_object (self->guests, "changed", G_CALLBACK (on_standby_changed), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (self->standby, "changed", G_CALLBACK (on_standby_changed), self,
                           G_CONNECT_SWAPPED);
}

static GPtrArray *
list_peers (gpointer gossip)
{
  g_autoptr (GPtrArray) infos = inf_gossip_list (gossip);
  GPtrArray *peers = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_transfer_peer_free);

  for (guint i = 0; i < infos->len; i++)
    {
      const InfPeerInfo *info = infos->pdata[i];
      if (info->is_self || info->state != INF_PEER_ALIVE)
        continue;
      g_ptr_array_add (peers, inf_transfer_peer_new (&info->id, info->name));
    }
  return peers;
}

static void
update_relay_role (gpointer user_data)
{
  InfSession *self = user_data;
  gboolean is_willing
      = self->parts.settings->relays && inf_reachability_is_dialable (self->reachability);

  /* No signal reports that the monthly limit was reached, or that a new month began. */
  g_clear_handle_id (&self->relay_timer, g_source_remove);
  if (is_willing)
    self->relay_timer = g_timeout_add_once (MONTHLY_LIMIT_POLL_MS, update_relay_role, self);
  inf_registry_set_can_relay (
      self->registry, is_willing && inf_traffic_check_month (self->parts.storage->traffic, NULL));
}

/**
 * inf_session_open:
 *
 * Starts all services. If one fails, releases those already started.
 *
 * Returns: (transfer full) (nullable): the session
 */
InfSession *
inf_session_open (const InfSessionParts *parts, GError **error)
{
  g_autoptr (InfSession) self = g_object_new (INF_TYPE_SESSION, NULL);
  const InfStorage *storage = parts->storage;
  g_autoptr (GError) chat_error = NULL;

  self->parts = *parts;
  self->network
      = inf_peer_network_new (parts->membership, parts->settings->port, storage->state_dir, error);
  if (!self->network)
    return NULL;
  self->links = self->network->links;
  self->gossip = self->network->gossip;
  self->dht = inf_dht_new (self->links, self->gossip, parts->membership, dht_namespaces,
                           storage->state_dir);
  self->pair_sync
      = inf_pair_sync_new (parts->ledger, parts->membership, self->dht, self->links, self->gossip);
  self->balances
      = inf_balance_checker_new (parts->ledger, parts->membership, self->dht, self->links);
  self->context = create_context (self);
  start_hosting (self);
  start_jobs (self);
  start_standby (self);
  inf_transfer_queue_open (storage->transfers, self->links, self->context->files, list_peers,
                           self->gossip);
  self->registry = inf_registry_new (self->gossip, self->links, storage->owner_files);
  self->reachability = inf_reachability_new (self->gossip, self->links, update_relay_role, self);
  self->chat = inf_chat_new (self->context, parts->membership, &chat_error);
  if (!self->chat)
    g_warning ("chat is unavailable: %s", chat_error->message);
  inf_session_apply_settings (self);

  /* Start gossip last, so that peers never see a partly started node. */
  if (!inf_peer_network_start (self->network, error))
    return NULL;
  if (inf_job_queue_resume (self->jobs))
    inf_settlement_sender_settle_orphans (self->settlements, self->jobs);
  return g_steal_pointer (&self);
}

/**
 * inf_session_close:
 *
 * Notifies peers and releases the services immediately, in reverse start order. If jobs are
 * running, call inf_session_stop_async() first.
 */
void
inf_session_close (InfSession *self)
{
  if (!self->network)
    return;
  /* This refuses the lease requests that wait for a check, so the host must still exist. */
  g_clear_pointer (&self->balances, inf_balance_checker_stop);
  g_clear_handle_id (&self->relay_timer, g_source_remove);
  g_clear_pointer (&self->reachability, inf_reachability_free);
  inf_peer_network_stop (self->network);
  if (self->chat)
    inf_chat_stop (self->chat);
  g_clear_pointer (&self->chat, inf_chat_unref);
  /* Nothing can fail between the start of the host service and that of the registry. */
  if (self->host)
    {
      inf_registry_stop (self->registry);
      g_clear_object (&self->registry);
      inf_transfer_queue_close (self->parts.storage->transfers,
                                "this node was disconnected from its grid");
      inf_standby_client_stop (self->standby);
      g_clear_object (&self->standby);
      inf_standby_service_stop (self->guests);
      g_clear_object (&self->guests);
      g_clear_object (&self->settlements);
      inf_notifier_stop (self->notifier);
      g_clear_object (&self->notifier);
      g_clear_object (&self->jobs);
      inf_usage_monitor_set_host (self->parts.resources, NULL);
      g_clear_pointer (&self->suspender, inf_suspender_free);
      g_clear_pointer (&self->capacity, inf_capacity_free);
      g_clear_object (&self->host);
    }
  g_clear_pointer (&self->context, inf_job_context_unref);
  g_clear_pointer (&self->pair_sync, inf_pair_sync_stop);
  g_clear_pointer (&self->dht, inf_dht_stop);
  self->gossip = NULL;
  self->links = NULL;
  inf_peer_network_close (self->network);
}

/* Most tests switch a submitter off to see what its jobs do without a standby. */
static const char *
get_standby_choice (InfSession *self)
{
  const char *setting = self->parts.settings->standby;

  return g_str_equal (setting, INF_STANDBY_AUTO) && g_getenv ("INFINITY_NO_STANDBY")
             ? INF_STANDBY_NONE
             : setting;
}

/**
 * inf_session_apply_settings:
 *
 * Call this whenever the settings change.
 */
void
inf_session_apply_settings (InfSession *self)
{
  inf_capacity_apply (self->capacity);
  inf_suspender_apply_policy (self->suspender);
  inf_standby_service_set_enabled (self->guests, self->parts.settings->stands_by);
  inf_standby_client_set_choice (self->standby, get_standby_choice (self));
  inf_registry_set_supernode_mode (self->registry, self->parts.settings->supernode);
  inf_gossip_set_public_address (self->gossip, self->parts.settings->address);
  /* This does not wait for the election, so that a relay serves right after a restart. */
  inf_links_set_relay_policy (self->links,
                              self->parts.settings->relays ? self->parts.storage->traffic : NULL);
  update_relay_role (self);
}

typedef struct
{
  InfCauseCode cause;
  guint timeout_ms;
  gboolean is_leaving_grid;
} Stop;

static void
on_handed_over (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;

  g_task_return_int (task, result ? inf_dht_hand_over_finish (result) : 0);
}

static void
on_host_stopped (GObject *source, GAsyncResult *result, gpointer task)
{
  InfSession *self = g_task_get_source_object (task);
  const Stop *stop = g_task_get_task_data (task);

  if (self->pair_sync && !self->is_cloned)
    inf_pair_sync_flush (self->pair_sync);
  if (self->dht && !self->is_cloned)
    inf_dht_hand_over_async (self->dht, stop->is_leaving_grid, on_handed_over, task);
  else
    on_handed_over (NULL, NULL, task);
}

static void
on_standby_told (GObject *source, GAsyncResult *result, gpointer task)
{
  InfSession *self = g_task_get_source_object (task);
  const Stop *stop = g_task_get_task_data (task);

  /* The session may have been closed in the meantime. */
  if (self->host)
    inf_host_service_shutdown_async (self->host, stop->cause, stop->timeout_ms, on_host_stopped,
                                     task);
  else
    on_host_stopped (NULL, NULL, task);
}

static void
on_jobs_stopped (GObject *source, GAsyncResult *result, gpointer task)
{
  InfSession *self = g_task_get_source_object (task);
  const Stop *stop = g_task_get_task_data (task);

  if (self->standby && !self->is_cloned)
    inf_standby_client_leave_async (self->standby, !stop->is_leaving_grid, on_standby_told, task);
  else
    on_standby_told (NULL, NULL, task);
}

/* Returns the counterpart of a host's @cause for this node's own jobs. */
static InfCauseCode
get_cause_for_jobs (InfCauseCode cause)
{
  if (cause == INF_CAUSE_HOST_DISCONNECTED)
    return INF_CAUSE_SUBMITTER_DISCONNECTED;
  return cause == INF_CAUSE_HOST_IS_COPY ? INF_CAUSE_SUBMITTER_IS_COPY
                                         : INF_CAUSE_SUBMITTER_SHUTTING_DOWN;
}

static void
on_flushed (GObject *source, GAsyncResult *result, gpointer task)
{
  InfSession *self = g_task_get_source_object (task);
  const Stop *stop = g_task_get_task_data (task);

  if (self->jobs)
    inf_queue_shutdown_async (self->jobs, get_cause_for_jobs (stop->cause), on_jobs_stopped, task);
  else
    on_jobs_stopped (NULL, NULL, task);
}

/**
 * inf_session_stop_async:
 * @cause: why this node stops, for the submitters of its leases
 * @timeout_ms: how long submitters have to download their output files
 * @is_leaving_grid: whether this node will not return
 *
 * Stops every job and lease, and completes the payments with the peers that respond. Then hands
 * over the DHT keys, which takes up to a minute. This cannot be undone: close the session next.
 */
void
inf_session_stop_async (InfSession *session, InfCauseCode cause, guint timeout_ms,
                        gboolean is_leaving_grid, GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (session, NULL, callback, user_data);
  const Stop stop = { cause, timeout_ms, is_leaving_grid };

  g_task_set_task_data (task, g_memdup2 (&stop, sizeof stop), g_free);
  inf_capacity_set_draining (session->capacity, TRUE);
  if (is_leaving_grid)
    inf_capacity_withdraw (session->capacity);
  inf_standby_service_stop (session->guests);
  if (is_leaving_grid || session->is_cloned)
    inf_standby_client_stop (session->standby);
  if (!inf_standby_client_prepare_stop (session->standby))
    inf_standby_client_flush_async (session->standby, on_flushed, task);
  else
    on_flushed (NULL, NULL, task);
}

/**
 * inf_session_stop_clone_async:
 *
 * Like inf_session_stop_async(), but contacts no peer, because peers would take this node for the
 * original. Queued jobs are cancelled too, because the original has the same ones.
 */
void
inf_session_stop_clone_async (InfSession *session, GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (InfJobRows) rows
      = inf_job_queue_select (session->jobs, INF_JOB_FILTER_ACTIVE, 0, G_MAXINT, NULL, NULL);

  session->is_cloned = TRUE;
  inf_links_stop (session->links);
  for (guint i = 0; rows && i < inf_job_rows_get_n (rows); i++)
    {
      g_autoptr (InfJob) job = inf_job_queue_read (session->jobs, rows, i);
      if (job)
        inf_job_queue_cancel_async (session->jobs, job, INF_CAUSE_SUBMITTER_IS_COPY, NULL, NULL);
    }
  inf_session_stop_async (session, INF_CAUSE_HOST_IS_COPY, 0, FALSE, callback, user_data);
}

/* Returns: the number of DHT keys that no other online node is known to have */
guint
inf_session_stop_finish (GAsyncResult *result)
{
  return g_task_propagate_int (G_TASK (result), NULL);
}

/**
 * inf_session_is_idle:
 * @counts_detached: as for inf_job_queue_is_idle()
 *
 * Returns: whether no lease or job is running and no submitter has output files left to download.
 *   Queued jobs do not count.
 */
gboolean
inf_session_is_idle (InfSession *session, gboolean counts_detached)
{
  return inf_lease_table_is_idle (session->host->leases)
         && inf_job_queue_is_idle (session->jobs, counts_detached);
}

/**
 * inf_session_count_leases:
 *
 * Returns: the number of leases on this node, including those that have ended but whose
 *   submitter is still retrieving the results
 */
guint
inf_session_count_leases (InfSession *session)
{
  GPtrArray *jobs = inf_usage_monitor_get_jobs (session->parts.resources)->all;
  guint n = 0;

  /* The leases of an array count as one. */
  for (guint i = 0; i < jobs->len; i++)
    {
      GPtrArray *leases = ((InfHostedJob *)jobs->pdata[i])->leases;
      gboolean is_active = FALSE;

      for (guint k = 0; k < leases->len; k++)
        is_active |= inf_host_lease_is_active (leases->pdata[k]);
      n += is_active;
    }
  return n;
}

/* Returns: (transfer full): whether this node's jobs would go on without it */
InfStandbyView *
inf_session_describe_standby (InfSession *session)
{
  return session->standby ? inf_standby_client_describe (session->standby)
                          : inf_record_new (&inf_standby_view_type);
}

/* Returns: (transfer full) (element-type InfGuestView): the submitters that it stands by for */
GPtrArray *
inf_session_list_guests (InfSession *session)
{
  return session->guests ? inf_standby_service_list_guests (session->guests)
                         : inf_record_list_new ();
}
