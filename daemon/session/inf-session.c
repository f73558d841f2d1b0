#include "daemon/session/inf-session.h"

#include "common/inf-error.h"
#include "daemon/session/inf-capacity.h"
#include "daemon/session/inf-disk-watch.h"
#include "daemon/session/inf-enrollment-service.h"
#include "daemon/session/inf-gossip-carrier.h"
#include "daemon/session/inf-head-publisher.h"
#include "daemon/session/inf-port-check.h"
#include "daemon/session/inf-service-stack.h"
#include "grid/submit/inf-settlement-sender.h"

#include <string.h>

struct _InfSession
{
  GObject parent;

  InfSessionParts parts;
  InfServiceStack *services;
  gboolean is_removed;
};

G_DEFINE_FINAL_TYPE (InfSession, inf_session, G_TYPE_OBJECT)

enum
{
  SIGNAL_PEER_CHANGED,
  SIGNAL_PEER_GONE,
  SIGNAL_CAPACITY_CHANGED,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

static void
inf_session_dispose (GObject *object)
{
  inf_session_close (INF_SESSION (object));
  G_OBJECT_CLASS (inf_session_parent_class)->dispose (object);
}

static void
inf_session_finalize (GObject *object)
{
  InfSession *self = INF_SESSION (object);

  inf_service_stack_unref (self->services);
  G_OBJECT_CLASS (inf_session_parent_class)->finalize (object);
}

static void
inf_session_class_init (InfSessionClass *klass)
{
  GObjectClass *object_class = G_OBJECT_CLASS (klass);
  GType type = G_TYPE_FROM_CLASS (klass);

  object_class->dispose = inf_session_dispose;
  object_class->finalize = inf_session_finalize;
  signals[SIGNAL_PEER_CHANGED] = g_signal_new ("peer-changed", type, G_SIGNAL_RUN_LAST, 0, NULL,
                                               NULL, NULL, G_TYPE_NONE, 1, G_TYPE_POINTER);
  signals[SIGNAL_PEER_GONE] = g_signal_new ("peer-gone", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL,
                                            NULL, G_TYPE_NONE, 1, G_TYPE_POINTER);
  g_signal_new ("removed-changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  signals[SIGNAL_CAPACITY_CHANGED] = g_signal_new ("capacity-changed", type, G_SIGNAL_RUN_LAST, 0,
                                                   NULL, NULL, NULL, G_TYPE_NONE, 0);
}

static InfLinks *
get_links (InfSession *self)
{
  return inf_service_stack_find (self->services, "links");
}

InfGossip *
inf_session_get_gossip (InfSession *session)
{
  return inf_service_stack_find (session->services, "gossip");
}

InfDht *
inf_session_get_table (InfSession *session)
{
  return inf_service_stack_find (session->services, "table");
}

InfJobContext *
inf_session_get_context (InfSession *session)
{
  return inf_service_stack_find (session->services, "context");
}

InfHostService *
inf_session_get_host_service (InfSession *session)
{
  return inf_service_stack_find (session->services, "host");
}

InfJobQueue *
inf_session_get_jobs (InfSession *session)
{
  return inf_service_stack_find (session->services, "jobs");
}

InfChat *
inf_session_get_chat (InfSession *session)
{
  return inf_service_stack_find (session->services, "chat");
}

InfRegistry *
inf_session_get_registry (InfSession *session)
{
  return inf_service_stack_find (session->services, "registry");
}

guint16
inf_session_get_port (InfSession *session)
{
  return inf_links_get_port (get_links (session));
}

/* The "links" service: SSH connections to peers. */

static gboolean
authorize (const InfPublicKey *key, GBytes *bytes, gpointer user_data, GError **error)
{
  InfSession *self = user_data;
  g_autoptr (InfCertificate) certificate
      = inf_membership_check (self->parts.membership, bytes, g_get_real_time (), error);

  if (!certificate)
    return FALSE;
  if (memcmp (inf_certificate_get_subject (certificate), key, sizeof *key) == 0)
    return TRUE;
  g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED,
                       "the certificate belongs to a different key");
  return FALSE;
}

/* TCP and UDP use the same port number. If it is in use, any free port works, because peers
 * learn it from gossip. */
static gboolean
listen_somewhere (InfLinks *links, guint16 port, GError **error)
{
  g_autoptr (GError) local_error = NULL;

  if (inf_links_listen (links, port, &local_error))
    return TRUE;
  g_message ("cannot listen on port %u (%s); using another port", port, local_error->message);
  return inf_links_listen (links, 0, error);
}

static char *
find_peer_name (const InfPeerId *peer_id, gpointer user_data)
{
  InfGossip *gossip = inf_session_get_gossip (user_data);
  g_autoptr (InfPeerInfo) info = gossip ? inf_gossip_lookup (gossip, peer_id) : NULL;

  return info ? g_strdup (info->name) : NULL;
}

static gpointer
start_links (gpointer owner, GError **error)
{
  InfSession *self = owner;
  InfCertificate *certificate = inf_membership_get_certificate (self->parts.membership);
  g_autoptr (InfLinks) links = inf_links_new (self->parts.keypair);

  inf_links_set_certificate (links, inf_certificate_get_bytes (certificate));
  inf_links_set_authorize (links, authorize, self, NULL);
  inf_links_set_name_func (links, find_peer_name, self);
  return listen_somewhere (links, self->parts.settings->port, error) ? g_steal_pointer (&links)
                                                                     : NULL;
}

static void
drop_links (gpointer links)
{
  /* Unset the callback, because pending operations may keep the #InfLinks object alive longer
   * than the session. */
  inf_links_set_name_func (links, NULL, NULL);
  inf_links_stop (links);
  g_object_unref (links);
}

/* The "gossip" service: peer discovery. It sends nothing until the "contact" service starts. */

static void
on_peer_gone (InfGossip *gossip, const InfPeerId *id, gpointer user_data)
{
  InfSession *self = user_data;

  inf_links_disconnect (get_links (self), id);
  g_signal_emit (self, signals[SIGNAL_PEER_GONE], 0, id);
}

static void
on_last_peer_dialed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree GWeakRef *session = user_data;
  g_autoptr (InfSession) self = g_weak_ref_get (session);
  g_autoptr (GError) error = NULL;

  g_weak_ref_clear (session);
  inf_links_connect_finish (INF_LINKS (source), result, &error);
  if (!self || !g_error_matches (error, INF_ERROR, INF_ERROR_DENIED))
    return;
  self->is_removed = TRUE;
  g_signal_emit_by_name (self, "removed-changed");
}

/* Checks whether this node was removed from the grid. Peers ignore gossip from a removed member,
 * which looks like a network outage. An SSH connection tells the two cases apart, because it
 * fails with DENIED for a removed member. */
static void
check_whether_removed (InfSession *self, InfGossip *gossip, const InfPeerId *id)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (gossip, id);

  if (!info || (info->state != INF_PEER_SUSPECT && info->state != INF_PEER_DEAD)
      || inf_gossip_has_alive_peers (gossip))
    return;
  g_autoptr (InfEndpoint) endpoint = inf_endpoint_new (id, (const char *const *)info->addresses);
  /* Use a weak reference, because the session must not outlive the objects that it borrows. */
  GWeakRef *session = g_new (GWeakRef, 1);
  g_weak_ref_init (session, self);
  inf_links_connect_async (get_links (self), endpoint, NULL, on_last_peer_dialed, session);
}

static void
on_peer_changed (InfGossip *gossip, const InfPeerId *id, gpointer user_data)
{
  InfSession *self = user_data;

  if (!inf_gossip_has_alive_peers (gossip))
    check_whether_removed (self, gossip, id);
  else if (self->is_removed)
    {
      self->is_removed = FALSE;
      g_signal_emit_by_name (self, "removed-changed");
    }
  g_signal_emit (user_data, signals[SIGNAL_PEER_CHANGED], 0, id);
}

/**
 * inf_session_is_removed:
 *
 * The `removed-changed` signal is emitted when this value changes.
 *
 * Returns: whether this node appears to have been removed from the grid: no peer responds, and the
 *   last peer tried rejected this node's certificate
 */
gboolean
inf_session_is_removed (InfSession *session)
{
  return session->is_removed;
}

/* Gossip declares a peer dead after a few seconds. Running jobs tolerate longer outages, so a
 * connection that a job uses stays open. */
static void
on_peer_dead (InfGossip *gossip, const InfPeerId *id, gpointer user_data)
{
  if (inf_links_is_held (get_links (user_data), id))
    g_signal_emit (user_data, signals[SIGNAL_PEER_GONE], 0, id);
  else
    on_peer_gone (gossip, id, user_data);
  check_whether_removed (user_data, gossip, id);
}

static void
on_membership_changed (InfGossip *gossip, gpointer user_data)
{
  InfSession *self = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_membership_save (self->parts.membership, self->parts.state_dir, &error))
    g_warning ("%s", error->message);
}

static gpointer
start_gossip (gpointer owner, GError **error)
{
  InfSession *self = owner;
  InfGossip *gossip
      = inf_gossip_new (self->parts.membership, inf_session_get_port (self), self->parts.state_dir);

  g_signal_connect_object (gossip, "peer-joined", G_CALLBACK (on_peer_changed), self, 0);
  g_signal_connect_object (gossip, "peer-changed", G_CALLBACK (on_peer_changed), self, 0);
  g_signal_connect_object (gossip, "peer-dead", G_CALLBACK (on_peer_dead), self, 0);
  g_signal_connect_object (gossip, "peer-left", G_CALLBACK (on_peer_gone), self, 0);
  g_signal_connect_object (gossip, "membership-changed", G_CALLBACK (on_membership_changed), self,
                           0);
  inf_port_check_serve (get_links (self), gossip);
  return gossip;
}

static gpointer
start_carrier (gpointer owner, GError **error)
{
  return inf_gossip_carrier_new (inf_session_get_gossip (owner), get_links (owner));
}

/* The "context" service: the objects that leases and jobs share. */

static InfEndpoint *
locate_member (const InfPeerId *peer_id, gpointer gossip)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (gossip, peer_id);

  if (!info || info->is_self || info->state != INF_PEER_ALIVE)
    return NULL;
  return inf_endpoint_new (&info->id, (const char *const *)info->addresses);
}

static gboolean
is_shared_file (const InfObjectId *id, gpointer owner_files)
{
  return inf_owner_files_lookup (owner_files, id) != NULL;
}

static gpointer
start_context (gpointer owner, GError **error)
{
  InfSession *self = owner;
  InfLinks *links = get_links (self);
  const InfFilesConfig files_owner = {
    .traffic = self->parts.traffic,
    .is_shared = is_shared_file,
    .is_shared_data = self->parts.owner_files,
    .locate = locate_member,
    .locate_data = g_object_ref (inf_session_get_gossip (self)),
    .destroy = g_object_unref,
  };
  g_autoptr (InfFiles) files = inf_files_new (links, self->parts.store, &files_owner);
  g_autoptr (InfJobNet) net = inf_job_net_new (links);
  const InfJobContext parts = {
    .state_dir = self->parts.state_dir,
    .keypair = self->parts.keypair,
    .gossip = inf_session_get_gossip (self),
    .links = links,
    .store = self->parts.store,
    .files = files,
    .net = net,
    .ledger = self->parts.ledger,
    .job_store = self->parts.job_store,
    .software_finder = self->parts.software_finder,
    .software_cache = self->parts.software_cache,
    .blocked_reason = self->parts.blocked_reason,
  };

  return inf_job_context_new (&parts);
}

static gpointer
start_table (gpointer owner, GError **error)
{
  InfSession *self = owner;

  return inf_dht_new (get_links (self), inf_session_get_gossip (self), self->parts.membership,
                      self->parts.state_dir);
}

static gpointer
start_heads (gpointer owner, GError **error)
{
  InfSession *self = owner;

  return inf_head_publisher_new (inf_session_get_table (self), self->parts.ledger,
                                 inf_keypair_get_peer_id (self->parts.keypair));
}

static gpointer
start_enrollment (gpointer owner, GError **error)
{
  InfSession *self = owner;

  if (!inf_membership_is_founder (self->parts.membership))
    return NULL;
  return inf_enrollment_service_new (get_links (self), inf_session_get_gossip (self),
                                     self->parts.membership, self->parts.state_dir, error);
}

/* The "host" service runs the leases on this node. The services that monitor the leases are
 * defined below it. */

static gpointer
start_host (gpointer owner, GError **error)
{
  InfSession *self = owner;

  return inf_host_service_new (inf_session_get_context (self));
}

static void
stop_host (gpointer host, const char *cause, guint timeout_ms, GAsyncReadyCallback callback,
           gpointer user_data)
{
  g_autofree char *reason = g_strconcat ("the host ", cause, NULL);

  inf_host_service_shutdown_async (host, reason, timeout_ms, callback, user_data);
}

static void
on_capacity_changed (gpointer user_data)
{
  g_signal_emit (user_data, signals[SIGNAL_CAPACITY_CHANGED], 0);
}

static gpointer
start_capacity (gpointer owner, GError **error)
{
  InfSession *self = owner;
  InfCapacity *capacity
      = inf_capacity_new (self->parts.machine, inf_session_get_host_service (self),
                          inf_session_get_gossip (self), on_capacity_changed, self);

  inf_capacity_apply (capacity, self->parts.settings, self->parts.report,
                      self->parts.blocked_reason);
  return capacity;
}

static gpointer
start_disk_watch (gpointer owner, GError **error)
{
  InfSession *self = owner;
  InfDiskWatch *watch
      = inf_disk_watch_new (inf_session_get_host_service (self), self->parts.software_cache);

  inf_disk_watch_set_limit (watch, self->parts.settings->disk_bytes);
  return watch;
}

static gpointer
start_requests (gpointer owner, GError **error)
{
  InfSession *self = owner;

  inf_approval_set_host (self->parts.requests, inf_session_get_host_service (self));
  return self->parts.requests;
}

static void
drop_requests (gpointer requests)
{
  inf_approval_set_host (requests, NULL);
}

static gpointer
start_resources (gpointer owner, GError **error)
{
  InfSession *self = owner;

  inf_usage_monitor_set_host (self->parts.resources, inf_session_get_host_service (self));
  return self->parts.resources;
}

static void
drop_resources (gpointer resources)
{
  inf_usage_monitor_set_host (resources, NULL);
}

/* The services for the jobs submitted from this node. */

static gpointer
start_result_writer (gpointer owner, GError **error)
{
  InfSession *self = owner;

  inf_result_writer_set_table (self->parts.result_writer, inf_session_get_table (self));
  return self->parts.result_writer;
}

static void
drop_result_writer (gpointer result_writer)
{
  inf_result_writer_set_table (result_writer, NULL);
}

static gpointer
start_jobs (gpointer owner, GError **error)
{
  InfSession *self = owner;
  const InfJobResultStore result_store = inf_result_writer_get_store (self->parts.result_writer);
  InfJobQueue *jobs = inf_job_queue_new (inf_session_get_context (self), &result_store);

  inf_job_queue_watch_peers (jobs);
  return jobs;
}

static void
stop_jobs (gpointer jobs, const char *cause, guint timeout_ms, GAsyncReadyCallback callback,
           gpointer user_data)
{
  g_autofree char *reason = g_strconcat ("the submitter's node ", cause, NULL);

  inf_job_queue_stop_async (jobs, reason, callback, user_data);
}

static gpointer
start_settlements (gpointer owner, GError **error)
{
  return inf_settlement_sender_new (inf_session_get_context (owner), inf_session_get_jobs (owner));
}

/* The "transfers" service: the owner's file downloads. */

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
      g_autoptr (InfEndpoint) endpoint
          = inf_endpoint_new (&info->id, (const char *const *)info->addresses);
      g_ptr_array_add (peers, inf_transfer_peer_new (endpoint, info->name));
    }
  return peers;
}

static gpointer
start_transfers (gpointer owner, GError **error)
{
  InfSession *self = owner;
  InfJobContext *context = inf_session_get_context (self);

  inf_transfer_queue_open (self->parts.transfers, context->links, context->files, list_peers,
                           context->gossip);
  return self->parts.transfers;
}

static void
drop_transfers (gpointer transfers)
{
  inf_transfer_queue_close (transfers, "this node was disconnected from its grid");
}

/* The "chat" service: the chat rooms served here, and sessions in other nodes' rooms. A chat
 * failure does not stop the node. */

static gpointer
start_chat (gpointer owner, GError **error)
{
  InfSession *self = owner;
  g_autoptr (GError) reason = NULL;
  InfChat *chat = inf_chat_new (inf_session_get_context (self), self->parts.membership,
                                inf_session_get_table (self), &reason);

  if (!chat)
    g_warning ("chat is unavailable: %s", reason->message);
  return chat;
}

static void
drop_chat (gpointer chat)
{
  inf_chat_stop (chat);
  inf_chat_unref (chat);
}

/* The "registry" service: the search index of shared files. */

static gpointer
start_registry (gpointer owner, GError **error)
{
  InfSession *self = owner;
  InfRegistry *registry
      = inf_registry_new (inf_session_get_gossip (self), get_links (self), self->parts.owner_files);

  inf_registry_set_supernode_mode (registry, self->parts.settings->supernode);
  return registry;
}

static void
drop_registry (gpointer registry)
{
  inf_registry_stop (registry);
  g_object_unref (registry);
}

/* The "contact" service starts gossip, which makes this node visible to peers. */

static gpointer
start_contact (gpointer owner, GError **error)
{
  return inf_gossip_start (inf_session_get_gossip (owner), error) ? owner : NULL;
}

/* Announces that this node is leaving, so that peers do not have to wait for a timeout. */
static void
drop_contact (gpointer session)
{
  InfGossip *gossip = inf_session_get_gossip (session);

  inf_gossip_leave (gossip);
  inf_gossip_stop (gossip);
  inf_links_stop (get_links (session));
}

/* The services in start order. Each may use those above it. They are stopped and released in
 * reverse order. Keep "contact" last, so that peers never see a partly started or partly
 * released node. */
static const InfSessionService services[] = {
  { "links", start_links, NULL, drop_links },
  { "gossip", start_gossip, NULL, g_object_unref },
  { "carrier", start_carrier, NULL, (GDestroyNotify)inf_gossip_carrier_free },
  { "table", start_table, NULL, (GDestroyNotify)inf_dht_stop },
  { "heads", start_heads, NULL, (GDestroyNotify)inf_head_publisher_stop },
  { "context", start_context, NULL, (GDestroyNotify)inf_job_context_unref },
  { "enrollment", start_enrollment, NULL, (GDestroyNotify)inf_enrollment_service_free },
  { "host", start_host, stop_host, g_object_unref },
  { "capacity", start_capacity, NULL, (GDestroyNotify)inf_capacity_free },
  { "disk-watch", start_disk_watch, NULL, (GDestroyNotify)inf_disk_watch_free },
  { "requests", start_requests, NULL, drop_requests },
  { "resources", start_resources, NULL, drop_resources },
  { "result writer", start_result_writer, NULL, drop_result_writer },
  { "jobs", start_jobs, stop_jobs, g_object_unref },
  { "settlements", start_settlements, NULL, g_object_unref },
  { "transfers", start_transfers, NULL, drop_transfers },
  { "registry", start_registry, NULL, drop_registry },
  { "chat", start_chat, NULL, drop_chat },
  { "contact", start_contact, NULL, drop_contact },
};

static void
inf_session_init (InfSession *self)
{
  self->services = inf_service_stack_new (services, G_N_ELEMENTS (services), self);
}

/**
 * inf_session_new:
 *
 * Returns: (transfer full): a session that has not started
 */
InfSession *
inf_session_new (const InfSessionParts *parts)
{
  InfSession *self = g_object_new (INF_TYPE_SESSION, NULL);

  self->parts = *parts;
  return self;
}

/* Adds a new member's starting credits, stated in its membership certificate, to the ledger. The
 * ledger applies them only once. */
static gboolean
take_grant (InfSession *self, GError **error)
{
  InfCertificate *certificate = inf_membership_get_certificate (self->parts.membership);
  InfGrid *grid = inf_membership_get_grid (self->parts.membership);

  return inf_ledger_grant (
      self->parts.ledger, inf_grid_get_id (grid)->bytes, inf_certificate_get_serial (certificate),
      inf_certificate_get_grant_ucredits (certificate), g_get_real_time (), error);
}

gboolean
inf_session_start (InfSession *session, GError **error)
{
  if (!take_grant (session, error) || !inf_service_stack_start (session->services, error))
    return FALSE;
  if (inf_job_queue_resume (inf_session_get_jobs (session)))
    inf_settlement_sender_settle_orphans (inf_service_stack_find (session->services, "settlements"),
                                          inf_session_get_jobs (session));
  return TRUE;
}

/**
 * inf_session_apply:
 *
 * Applies the node's changed settings to a started session.
 */
void
inf_session_apply (InfSession *session)
{
  const InfSessionParts *parts = &session->parts;

  inf_capacity_apply (inf_service_stack_find (session->services, "capacity"), parts->settings,
                      parts->report, parts->blocked_reason);
  inf_disk_watch_set_limit (inf_service_stack_find (session->services, "disk-watch"),
                            parts->settings->disk_bytes);
  inf_registry_set_supernode_mode (inf_session_get_registry (session), parts->settings->supernode);
}

/**
 * inf_session_ledger_changed:
 *
 * Call this when the ledger has new entries. The session need not be started.
 */
void
inf_session_ledger_changed (InfSession *session)
{
  InfHeadPublisher *publisher = inf_service_stack_find (session->services, "heads");

  if (publisher)
    inf_head_publisher_update (publisher);
}

/**
 * inf_session_set_paused:
 * @reason: (nullable): a static string that says why sharing is paused; %NULL to resume
 *
 * Existing leases are not affected.
 */
void
inf_session_set_paused (InfSession *session, const char *reason)
{
  inf_capacity_set_paused (inf_service_stack_find (session->services, "capacity"), reason);
}

/**
 * inf_session_set_draining:
 * @is_draining: whether to refuse new jobs because the session is about to end
 */
void
inf_session_set_draining (InfSession *session, gboolean is_draining)
{
  inf_capacity_set_draining (inf_service_stack_find (session->services, "capacity"), is_draining);
}

/**
 * inf_session_stop_async:
 * @cause: tells peers why, as a phrase that follows this node's name, such as "is shutting down"
 * @timeout_ms: how long submitters have to download their output files
 *
 * Stops every job and lease, and completes the payments with the peers that respond.
 */
void
inf_session_stop_async (InfSession *session, const char *cause, guint timeout_ms,
                        GAsyncReadyCallback callback, gpointer user_data)
{
  inf_session_set_draining (session, TRUE);
  inf_service_stack_stop_async (session->services, cause, timeout_ms, callback, user_data);
}

/**
 * inf_session_close:
 *
 * Notifies peers and closes all connections immediately. If jobs are running, call
 * inf_session_stop_async() first.
 */
void
inf_session_close (InfSession *session)
{
  inf_service_stack_drop (session->services);
}

/**
 * inf_session_is_idle:
 *
 * Returns: whether no lease or job is running and no submitter has output files left to download.
 *   Queued jobs do not count.
 */
gboolean
inf_session_is_idle (InfSession *session)
{
  return inf_host_service_is_idle (inf_session_get_host_service (session))
         && inf_job_queue_is_idle (inf_session_get_jobs (session));
}

/**
 * inf_session_count_leases:
 *
 * Returns: the number of leases on this node, including those that have ended but are not closed
 *   yet
 */
guint
inf_session_count_leases (InfSession *session)
{
  g_autoptr (GPtrArray) leases = inf_host_service_list (inf_session_get_host_service (session));

  return leases->len;
}
