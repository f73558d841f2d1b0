#include "daemon/node/inf-connector.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/record/inf-field.h"
#include "daemon/node/inf-connection.h"
#include "daemon/node/inf-peer-census.h"
#include "daemon/node/inf-sleep-watch.h"
#include "libinfinity/views/inf-node-view.h"

#define STATE_INTERVAL_MS 1000
#define STATE_DELAY_MS 100
#define DEPARTURE_INTERVAL_MS 250

/* A disconnect in progress. */
typedef struct
{
  InfDisconnecting stage;
  gboolean is_stopping; /* the disconnect can no longer be cancelled */
  gboolean locks;       /* lock the identity once disconnected */
  gboolean is_leaving_grid;
  GSList *waiters; /* of GTask */
  guint timer;
} Departure;

struct _InfConnector
{
  GObject parent;

  InfAccount *account;
  InfSessionParts parts;
  InfSession *session; /* NULL while disconnected or not in a grid */
  InfSleepWatch *sleep_watch;
  Departure departure;
  InfConnection connection;
  InfPeerCensus census; /* all zero without a session */
  guint state_timer;
  guint n_unsaved_keys; /* from the last disconnect */
};

G_DEFINE_FINAL_TYPE (InfConnector, inf_connector, G_TYPE_OBJECT)

static void update_state (InfConnector *self);
static void on_cloned (InfConnector *self, const char *address);

static gboolean
is_reachable (InfConnector *self)
{
  g_auto (GStrv) addresses = inf_gossip_dup_own_addresses (self->session->gossip);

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
  InfConnector *self = user_data;

  self->state_timer = 0;
  update_state (self);
  return G_SOURCE_REMOVE;
}

static void
update_later (InfConnector *self, guint wait_ms)
{
  if (self->state_timer == 0)
    self->state_timer = g_timeout_add (wait_ms, on_state_timer, self);
}

/* Most changes of a peer, such as its free slots, don't concern the state. This node's own record
 * has its addresses. The delay batches updates, because many peers often join or leave together. */
static void
on_peer_changed (InfConnector *self, const InfPeerId *id)
{
  gboolean has_changed = inf_peer_census_update (&self->census, id);

  if (has_changed || inf_peer_id_equal (id, inf_gossip_get_self_id (self->session->gossip)))
    update_later (self, STATE_DELAY_MS);
}

/* Recomputes the connection state and emits `state-changed`. Call this whenever a value in
 * #InfConnectionInputs may have changed. */
static void
update_state (InfConnector *self)
{
  InfConnectionInputs inputs = {
    .identity = inf_identity_get_state (self->account->identity),
    .is_member = self->account->membership != NULL,
    .is_cloned = inf_identity_is_cloned (self->account->identity),
    .is_up = self->session != NULL,
    .is_alone = inf_account_is_only_member (self->account),
    .disconnecting = self->departure.stage,
    .n_found = self->census.n_found,
  };

  inputs.has_network = !inputs.is_up || inputs.n_found > 0 || is_reachable (self);
  inf_connection_update (&self->connection, &inputs, g_get_monotonic_time ());
  if (g_str_equal (self->connection.state, "connecting"))
    update_later (self, STATE_INTERVAL_MS);
  g_signal_emit_by_name (self, "state-changed");
}

const char *
inf_connector_get_state (InfConnector *self)
{
  return self->connection.state;
}

/**
 * inf_connector_describe_state:
 *
 * Returns: (transfer floating): the value of Node1.StateDetail
 */
GVariant *
inf_connector_describe_state (InfConnector *self)
{
  const InfConnection *connection = &self->connection;
  gboolean is_going = self->departure.stage != INF_DISCONNECTING_NOT;
  g_autofree char *newer_peer = inf_peer_census_find_incompatible (&self->census, 1);
  g_autofree char *older_peer = inf_peer_census_find_incompatible (&self->census, -1);
  g_autofree char *other_arch = inf_peer_census_find_other_arch (&self->census);
  const InfConnectionView view = {
    .reason = connection->reason,
    .message = connection->error,
    .is_removed = self->session && self->session->network->is_removed,
    .newer_peer = newer_peer,
    .older_peer = older_peer,
    .other_arch = other_arch,
    .since_unix = connection->since_unix_us,
    .n_peers_found = self->census.n_found,
    .n_peers_known = self->census.n_known,
    .n_leases_left = is_going ? inf_session_count_leases (self->session) : 0,
    .n_jobs_left = is_going ? inf_job_queue_count_active (self->session->jobs) : 0,
  };

  return inf_record_to_variant (&inf_connection_view_type, &view);
}

/**
 * inf_connector_get_session:
 *
 * Returns: (transfer none) (nullable): the session, which also exists while disconnecting
 */
InfSession *
inf_connector_get_session (InfConnector *self)
{
  return self->session;
}

/**
 * inf_connector_require_session:
 * @error: #INF_ERROR_NOT_FOUND if not in a grid, #INF_ERROR_DENIED if locked, #INF_ERROR_REFUSED if
 *   disconnected or disconnecting
 *
 * Returns: whether the node is connected to its grid
 */
gboolean
inf_connector_require_session (InfConnector *self, GError **error)
{
  if (self->session && !self->departure.stage)
    return TRUE;
  if (self->account->membership && inf_identity_is_cloned (self->account->identity))
    g_set_error_literal (error, INF_ERROR, INF_ERROR_REFUSED,
                         "this node is a copy of another node; join with a new invite to enroll it "
                         "as a new node" INF_HINT "run 'infinity grid join'");
  else if (self->session)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_REFUSED,
                         "this node is disconnecting from its grid" INF_HINT
                         "to stay connected, run 'infinity connect'");
  else if (self->account->membership)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_REFUSED,
                         "this node is disconnected from its grid" INF_HINT
                         "run 'infinity connect'");
  else if (inf_identity_get_state (self->account->identity) != INF_IDENTITY_UNREGISTERED
           && !inf_identity_require_unlocked (self->account->identity, error))
    ;
  else
    g_set_error_literal (error, INF_ERROR, INF_ERROR_NOT_FOUND,
                         "this node is not in a grid" INF_HINT
                         "run 'infinity grid create NAME' or 'infinity "
                         "grid join'");
  return FALSE;
}

/* Peers close their links to a node that is away, so submitters must learn first why their jobs are
 * suspended. The length of a sleep is unknown. After a day, peers treat the node as dead. */
static void
on_sleep (InfSleepStage stage, gpointer user_data)
{
  InfSession *session = INF_CONNECTOR (user_data)->session;

  if (!session)
    return;
  inf_suspender_set_asleep (session->suspender, stage != INF_SLEEP_OVER);
  inf_standby_client_set_asleep (session->standby, stage != INF_SLEEP_OVER);
  if (stage == INF_SLEEP_NOW)
    inf_gossip_set_away (session->gossip, g_get_real_time () + G_TIME_SPAN_DAY);
  else if (stage == INF_SLEEP_OVER)
    inf_gossip_set_away (session->gossip, 0);
}

/* Completes the waiting tasks, with an error if @problem is set. */
static void
end_departure (Departure departure, const char *problem)
{
  g_clear_handle_id (&departure.timer, g_source_remove);
  for (GSList *waiter = departure.waiters; waiter; waiter = waiter->next)
    if (problem)
      g_task_return_new_error (waiter->data, INF_ERROR, INF_ERROR_CANCELLED, "%s", problem);
    else
      g_task_return_boolean (waiter->data, TRUE);
  g_slist_free_full (departure.waiters, g_object_unref);
}

static Departure
steal_departure (InfConnector *self)
{
  Departure departure = self->departure;

  self->departure = (Departure){ 0 };
  return departure;
}

static gboolean
open_session (InfConnector *self, GError **error)
{
  InfSessionParts parts = self->parts;
  GError *local_error = NULL;

  parts.keypair = inf_identity_get_keypair (self->account->identity);
  parts.membership = self->account->membership;
  parts.ledger = self->account->ledger;
  self->session = inf_session_open (&parts, &local_error);
  if (self->session)
    {
      inf_peer_census_init (&self->census, self->session->gossip, parts.machine->arch);
      g_signal_connect_swapped (self->session->network, "peer-changed",
                                G_CALLBACK (on_peer_changed), self);
      g_signal_connect_swapped (self->session->network, "peer-gone", G_CALLBACK (on_peer_changed),
                                self);
      g_signal_connect_swapped (self->session->network, "removed-changed",
                                G_CALLBACK (update_state), self);
      g_signal_connect_object (self->session->gossip, "cloned", G_CALLBACK (on_cloned), self,
                               G_CONNECT_SWAPPED);
      g_signal_emit_by_name (self, "session-opened", self->session);
      inf_connection_started (&self->connection, g_get_monotonic_time ());
    }
  else
    {
      inf_set_string (&self->connection.error, inf_hint_remove (local_error->message));
      g_propagate_error (error, local_error);
    }
  update_state (self);
  g_signal_emit_by_name (self, "grid-changed");
  return self->session != NULL;
}

/**
 * inf_connector_resume:
 * @connector: a connector whose account is unlocked and has no membership
 * @connects: whether to connect if a membership was saved
 *
 * Loads the saved membership. The connection state also reports a failure.
 */
gboolean
inf_connector_resume (InfConnector *self, gboolean connects, GError **error)
{
  GError *local_error = NULL;
  gboolean is_loaded = inf_account_load_membership (self->account, &local_error);

  if (self->account->membership && connects && !inf_identity_is_cloned (self->account->identity))
    return open_session (self, error);
  if (!is_loaded)
    {
      inf_set_string (&self->connection.error, inf_hint_remove (local_error->message));
      g_propagate_error (error, local_error);
    }
  g_signal_emit_by_name (self, "grid-changed");
  update_state (self);
  return is_loaded;
}

/**
 * inf_connector_connect:
 * @connector: a connector whose account has a membership
 * @error: #INF_ERROR_REFUSED if it is too late to cancel a disconnect
 *
 * Connects to the grid, or cancels a disconnect in progress. The search for peers continues in the
 * background.
 */
gboolean
inf_connector_connect (InfConnector *self, GError **error)
{
  if (!self->session)
    return inf_identity_set_cloned (self->account->identity, FALSE, error)
           && open_session (self, error);
  if (!self->departure.stage)
    return TRUE;
  if (self->departure.is_stopping)
    return inf_error_set (
        error, INF_ERROR_REFUSED,
        "this node is stopping its jobs and handing over its DHT keys; wait until it has "
        "disconnected, then connect again");
  end_departure (steal_departure (self), "the disconnect was cancelled");
  inf_capacity_set_draining (self->session->capacity, FALSE);
  update_state (self);
  return TRUE;
}

/**
 * inf_connector_close:
 *
 * Closes the session immediately and emits no signal. Use it when the node shuts down.
 */
void
inf_connector_close (InfConnector *self)
{
  end_departure (steal_departure (self), "this node has left its grid");
  if (!self->session)
    return;
  g_signal_handlers_disconnect_by_data (self->session->network, self);
  inf_peer_census_clear (&self->census);
  inf_session_close (self->session);
  g_clear_object (&self->session);
}

/**
 * inf_connector_drop_membership:
 *
 * Closes the session immediately and releases the account's membership.
 */
void
inf_connector_drop_membership (InfConnector *self)
{
  inf_connector_close (self);
  inf_account_drop_membership (self->account);
  g_signal_emit_by_name (self, "grid-changed");
  update_state (self);
}

static void
disconnect_now (InfConnector *self, gboolean locks)
{
  inf_connector_close (self);
  /* Release the membership before locking, because it holds the private key. */
  if (locks)
    inf_account_drop_membership (self->account);
  g_signal_emit_by_name (self, "grid-changed");
  if (locks)
    inf_identity_lock (self->account->identity);
  update_state (self);
}

static void
on_session_stopped (GObject *session, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfConnector) self = user_data;

  if (INF_SESSION (session) != self->session)
    return;
  Departure departure = steal_departure (self);
  self->n_unsaved_keys = inf_session_stop_finish (result);
  disconnect_now (self, departure.locks);
  end_departure (departure, NULL);
}

static void
stop_session (InfConnector *self)
{
  if (self->departure.is_stopping)
    return;
  self->departure.is_stopping = TRUE;
  inf_session_stop_async (self->session, INF_CAUSE_HOST_DISCONNECTED, INF_SESSION_STOP_TIMEOUT_MS,
                          self->departure.is_leaving_grid, on_session_stopped, g_object_ref (self));
}

static void
on_cloned (InfConnector *self, const char *address)
{
  g_autoptr (GError) error = NULL;

  g_message ("this node is a copy of the node at %s; disconnecting", address);
  if (!inf_identity_set_cloned (self->account->identity, TRUE, &error))
    g_warning ("%s", error->message);
  if (self->departure.is_stopping)
    return;
  self->departure.stage = INF_DISCONNECTING_STOPPING;
  self->departure.is_stopping = TRUE;
  inf_session_stop_clone_async (self->session, on_session_stopped, g_object_ref (self));
  update_state (self);
}

/* Reports the number of remaining jobs, and stops the session as soon as none are left. */
static gboolean
on_departure_timer (gpointer user_data)
{
  InfConnector *self = user_data;

  /* A suspended job might not finish for a day. */
  inf_suspender_stop_frozen (self->session->suspender, INF_CAUSE_HOST_DISCONNECTED);
  if (inf_session_is_idle (self->session, TRUE))
    stop_session (self);
  g_signal_emit_by_name (self, "state-changed");
  return G_SOURCE_CONTINUE;
}

/**
 * inf_connector_check_mode:
 * @mode: as for inf_connector_disconnect_async()
 * @error: #INF_ERROR_INVALID; #INF_ERROR_REFUSED if @mode is "" and jobs are active
 */
gboolean
inf_connector_check_mode (InfConnector *self, const char *mode, GError **error)
{
  if (!self->session || g_str_equal (mode, "finish") || g_str_equal (mode, "stop"))
    return TRUE;
  if (*mode)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "invalid disconnect mode '%s'; use 'finish' or 'stop'", mode);
  guint leases = inf_session_count_leases (self->session);
  guint jobs = inf_job_queue_count_active (self->session->jobs);
  if (leases + jobs == 0)
    return TRUE;
  return inf_error_set (
      error, INF_ERROR_REFUSED,
      "jobs are still active (%u hosted here, %u submitted from here); let them finish or "
      "stop them",
      leases, jobs);
}

static void
depart (InfConnector *self, const char *mode, gboolean locks, GAsyncReadyCallback callback,
        gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (self, NULL, callback, user_data);
  Departure *departure = &self->departure;
  GError *error = NULL;

  if (!inf_connector_check_mode (self, mode, &error))
    {
      g_task_return_error (task, error);
      return;
    }
  if (!self->session)
    {
      disconnect_now (self, locks);
      g_task_return_boolean (task, TRUE);
      return;
    }
  if (!departure->stage)
    {
      departure->stage = INF_DISCONNECTING_FINISHING;
      departure->timer = g_timeout_add (DEPARTURE_INTERVAL_MS, on_departure_timer, self);
      inf_capacity_set_draining (self->session->capacity, TRUE);
    }
  departure->locks |= locks;
  if (g_str_equal (mode, "finish"))
    g_task_return_boolean (task, TRUE);
  else
    {
      departure->stage = INF_DISCONNECTING_STOPPING;
      departure->waiters = g_slist_append (departure->waiters, g_steal_pointer (&task));
      stop_session (self);
    }
  update_state (self);
}

/**
 * inf_connector_disconnect_async:
 * @mode: "" to refuse if jobs are active, "finish" to wait for them, or "stop" to stop them
 * @callback: called once the node has disconnected, or immediately for "finish"
 *
 * Submitters get a limited time to download their output files.
 */
void
inf_connector_disconnect_async (InfConnector *self, const char *mode, GAsyncReadyCallback callback,
                                gpointer user_data)
{
  depart (self, mode, FALSE, callback, user_data);
}

/**
 * inf_connector_lock_async:
 * @connector: a connector whose identity is unlocked and has a passphrase
 * @mode: as for inf_connector_disconnect_async()
 * @callback: called once the identity is locked, or immediately for "finish"
 */
void
inf_connector_lock_async (InfConnector *self, const char *mode, GAsyncReadyCallback callback,
                          gpointer user_data)
{
  GError *error = NULL;

  if (!inf_identity_require_unlocked (self->account->identity, &error))
    {
      g_task_report_error (self, callback, user_data, NULL, error);
      return;
    }
  if (!inf_identity_is_sealed (self->account->identity))
    {
      g_task_report_new_error (self, callback, user_data, NULL, INF_ERROR, INF_ERROR_REFUSED,
                               "cannot lock an identity that has no passphrase" INF_HINT
                               "set one with "
                               "'infinity identity passphrase'");
      return;
    }
  depart (self, mode, TRUE, callback, user_data);
}

/**
 * inf_connector_leave_async:
 * @connector: a connector that is connected, not disconnecting, and has no jobs or leases
 *
 * Disconnects, and tells peers that this node will not return. The membership stays.
 */
void
inf_connector_leave_async (InfConnector *self, GAsyncReadyCallback callback, gpointer user_data)
{
  self->departure.is_leaving_grid = TRUE;
  depart (self, "stop", FALSE, callback, user_data);
}

/* Returns: the number of DHT keys that no other online node had at the last disconnect */
guint
inf_connector_get_n_unsaved_keys (InfConnector *self)
{
  return self->n_unsaved_keys;
}

gboolean
inf_connector_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

static void
inf_connector_finalize (GObject *object)
{
  InfConnector *self = INF_CONNECTOR (object);

  inf_connector_close (self);
  inf_sleep_watch_free (self->sleep_watch);
  g_clear_handle_id (&self->state_timer, g_source_remove);
  inf_connection_clear (&self->connection);
  G_OBJECT_CLASS (inf_connector_parent_class)->finalize (object);
}

static void
inf_connector_class_init (InfConnectorClass *klass)
{
  GType type = G_TYPE_FROM_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_connector_finalize;
  g_signal_new ("session-opened", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                INF_TYPE_SESSION);
  g_signal_new ("grid-changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  g_signal_new ("state-changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
}

static void
inf_connector_init (InfConnector *self)
{
  inf_connection_init (&self->connection);
  self->sleep_watch = inf_sleep_watch_new (NULL, on_sleep, self);
}

/**
 * inf_connector_new:
 * @account: supplies each session's key pair, membership and ledger
 * @parts: the other parts of each session
 *
 * Call inf_connector_close() before freeing @account or the parts.
 *
 * Returns: (transfer full): a connector without a session
 */
InfConnector *
inf_connector_new (InfAccount *account, const InfSessionParts *parts)
{
  InfConnector *self = g_object_new (INF_TYPE_CONNECTOR, NULL);

  self->account = account;
  self->parts = *parts;
  g_signal_connect_object (account->identity, "changed", G_CALLBACK (update_state), self,
                           G_CONNECT_SWAPPED);
  update_state (self);
  return self;
}
