#include "libinfinity/client/inf-service.h"

#include "common/inf-autostart.h"
#include "common/inf-backoff.h"
#include "common/inf-error.h"
#include "libinfinity/client/inf-contract.h"

#include <glib/gi18n.h>

/* After this long, the app reports that infinityd is not responding, and tries again. */
#define CONNECT_TIMEOUT_MS 5000

/* If nothing is listening after WATCH_AFTER_RETRIES, the attempts stop until the socket changes, so
 * that an app in the background has no timer. */
#define WATCH_AFTER_RETRIES 3
static const InfBackoff backoff
    = { .first_us = 100 * G_TIME_SPAN_MILLISECOND, .factor = 2, .max_us = 2 * G_TIME_SPAN_SECOND };

/* State transitions:
 *
 *   CONNECTING ──▶ UP          connected
 *   CONNECTING ──▶ DOWN        nothing is listening, or no response
 *   UP         ──▶ DOWN        the connection was closed
 *   DOWN       ──▶ UP          a retry succeeded
 *   DOWN       ──▶ STARTING    inf_service_start(), inf_service_autostart()
 *   STARTING   ──▶ CONNECTING  infinityd has started
 *   STARTING   ──▶ DOWN        infinityd failed to start */
struct _InfService
{
  GObject parent_instance;

  InfServiceState state;
  char *error_message;
  GCancellable *attempt; /* cancels the current connection attempt */
  guint timeout_id;
  guint retry_id;
  guint n_retries;
  GFileMonitor *socket_monitor;
  guint n_pending;           /* proxies still being initialized */
  gboolean should_autostart; /* start infinityd if it is not running */
  guint n_holds;             /* active inf_service_hold_samples() subscriptions */
  guint n_peer_holds;

  GDBusConnection *connection;
  gpointer proxies[INF_CONTRACT_N_PARTS];
};

G_DEFINE_FINAL_TYPE (InfService, inf_service, G_TYPE_OBJECT)

static void try_to_connect (InfService *self);

static void
emit_node_changed (InfService *self)
{
  g_signal_emit_by_name (self, "node-changed");
}

static void
set_state (InfService *self, InfServiceState state, const char *error_message)
{
  gboolean is_same = self->state == state && g_strcmp0 (self->error_message, error_message) == 0;

  if (error_message != self->error_message)
    {
      g_free (self->error_message);
      self->error_message = g_strdup (error_message);
    }
  self->state = state;
  if (is_same)
    return;
  g_object_notify (G_OBJECT (self), "state");
  emit_node_changed (self);
}

static void on_closed (GDBusConnection *connection, gboolean remote_vanished, GError *error,
                       gpointer user_data);

static void
drop_connection (InfService *self)
{
  g_clear_handle_id (&self->timeout_id, g_source_remove);
  g_cancellable_cancel (self->attempt);
  g_clear_object (&self->attempt);
  for (guint i = 0; i < INF_CONTRACT_N_PARTS; i++)
    g_clear_object (&self->proxies[i]);
  if (self->connection)
    {
      g_signal_handlers_disconnect_by_func (self->connection, on_closed, self);
      g_dbus_connection_close (self->connection, NULL, NULL, NULL);
    }
  g_clear_object (&self->connection);
  self->n_pending = 0;
}

static gboolean
on_retry (gpointer user_data)
{
  InfService *self = user_data;

  self->retry_id = 0;
  try_to_connect (self);
  return G_SOURCE_REMOVE;
}

static void
retry_later (InfService *self)
{
  if (!self->retry_id)
    self->retry_id = inf_backoff_add_timeout (&backoff, &self->n_retries, on_retry, self);
}

static void
on_socket_changed (InfService *self)
{
  self->n_retries = 0;
  if (self->state == INF_SERVICE_DOWN && !self->attempt)
    retry_later (self);
}

/* Returns whether changes to the socket are reported. */
static gboolean
watch_socket (InfService *self)
{
  if (self->socket_monitor)
    return TRUE;

  g_autofree char *path = inf_contract_dup_socket_path ();
  g_autoptr (GFile) file = g_file_new_for_path (path);

  self->socket_monitor = g_file_monitor_file (file, G_FILE_MONITOR_NONE, NULL, NULL);
  if (self->socket_monitor)
    g_signal_connect_object (self->socket_monitor, "changed", G_CALLBACK (on_socket_changed), self,
                             G_CONNECT_SWAPPED);
  return self->socket_monitor != NULL;
}

static void
go_down (InfService *self, const char *error_message)
{
  gboolean is_starting = self->state == INF_SERVICE_STARTING;

  drop_connection (self);
  /* While infinityd is being started, leave the state alone: on_started() sets the next one. */
  if (!is_starting)
    set_state (self, INF_SERVICE_DOWN, error_message);
  retry_later (self);
}

static void
on_closed (GDBusConnection *connection, gboolean remote_vanished, GError *error, gpointer user_data)
{
  InfService *self = user_data;

  self->n_retries = 0;
  go_down (self, NULL);
}

static void
on_proxy_made (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;
  gboolean is_made = g_async_initable_init_finish (G_ASYNC_INITABLE (source), result, &error);
  InfService *self;

  /* If the call was cancelled, the service may have been freed. */
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  self = user_data;
  if (!is_made)
    {
      go_down (self, error->message);
      return;
    }
  if (--self->n_pending > 0)
    return;
  g_clear_handle_id (&self->timeout_id, g_source_remove);
  self->n_retries = 0;
  self->should_autostart = FALSE;
  g_clear_object (&self->socket_monitor);
  if (self->n_holds)
    inf_dbus_resources1_call_subscribe (self->proxies[INF_CONTRACT_RESOURCES], NULL, NULL, NULL);
  if (self->n_peer_holds)
    inf_dbus_node1_call_subscribe_peers (self->proxies[INF_CONTRACT_NODE], NULL, NULL, NULL);
  g_signal_connect_object (self->proxies[INF_CONTRACT_NODE], "g-properties-changed",
                           G_CALLBACK (emit_node_changed), self, G_CONNECT_SWAPPED);
  g_signal_connect_object (self->proxies[INF_CONTRACT_IDENTITY], "g-properties-changed",
                           G_CALLBACK (emit_node_changed), self, G_CONNECT_SWAPPED);
  set_state (self, INF_SERVICE_UP, NULL);
}

static void
make_proxies (InfService *self)
{
  for (InfContractPart part = 0; part < INF_CONTRACT_N_PARTS; part++)
    {
      /* No graphical app uses these D-Bus interfaces, so don't create proxies for them. */
      if (part == INF_CONTRACT_DHT || part == INF_CONTRACT_WEB)
        continue;
      self->n_pending++;
      self->proxies[part]
          = inf_contract_new_proxy (self->connection, part, G_DBUS_PROXY_FLAGS_NONE);
      g_async_initable_init_async (self->proxies[part], G_PRIORITY_DEFAULT, self->attempt,
                                   on_proxy_made, self);
    }
}

static void
on_connected (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GError) error = NULL;
  GDBusConnection *connection = g_dbus_connection_new_for_address_finish (result, &error);
  InfService *self;

  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  self = user_data;
  if (!connection)
    {
      gboolean is_absent = g_error_matches (error, G_IO_ERROR, G_IO_ERROR_NOT_FOUND)
                           || g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CONNECTION_REFUSED);

      if (is_absent && self->should_autostart)
        inf_service_start (self);
      else if (!is_absent)
        go_down (self, error->message);
      else if (watch_socket (self) && self->n_retries >= WATCH_AFTER_RETRIES)
        drop_connection (self);
      else /* Keep the error from a failed start. */
        go_down (self, self->error_message);
      return;
    }
  self->connection = connection;
  g_signal_connect (connection, "closed", G_CALLBACK (on_closed), self);
  make_proxies (self);
}

static gboolean
on_timeout (gpointer user_data)
{
  InfService *self = user_data;

  self->timeout_id = 0;
  go_down (self, _ ("Infinity is running but not responding."));
  return G_SOURCE_REMOVE;
}

static void
try_to_connect (InfService *self)
{
  g_autofree char *address = inf_contract_dup_address ();

  drop_connection (self);
  self->attempt = g_cancellable_new ();
  self->timeout_id = g_timeout_add (CONNECT_TIMEOUT_MS, on_timeout, self);
  g_dbus_connection_new_for_address (address, G_DBUS_CONNECTION_FLAGS_AUTHENTICATION_CLIENT, NULL,
                                     self->attempt, on_connected, self);
}

/* Tests whether infinityd is ready by connecting to it. Runs in a thread. The connection is not
 * used for anything else. */
static gpointer
probe (gpointer user_data, GError **error)
{
  g_autoptr (GError) reason = NULL;
  GDBusConnection *connection = g_dbus_connection_new_for_address_sync (
      user_data, G_DBUS_CONNECTION_FLAGS_AUTHENTICATION_CLIENT, NULL, NULL, &reason);

  if (!connection)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_UNREACHABLE, reason->message);
  return connection;
}

static void
start_in_thread (GTask *task, gpointer source, gpointer data, GCancellable *cancellable)
{
  g_autofree char *address = inf_contract_dup_address ();
  GError *error = NULL;
  g_autoptr (GDBusConnection) connection = inf_autostart (probe, address, &error);

  if (!connection)
    {
      g_task_return_error (task, error);
      return;
    }
  g_dbus_connection_close_sync (connection, NULL, NULL);
  g_task_return_boolean (task, TRUE);
}

static void
on_started (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfService *self = INF_SERVICE (source);
  g_autoptr (GError) error = NULL;
  gboolean is_started = g_task_propagate_boolean (G_TASK (result), &error);

  if (self->state != INF_SERVICE_STARTING)
    return;
  if (!is_started)
    {
      set_state (self, INF_SERVICE_DOWN, error->message);
      self->n_retries = 0;
      retry_later (self);
      return;
    }
  set_state (self, INF_SERVICE_CONNECTING, NULL);
  inf_service_open (self);
}

static void
inf_service_dispose (GObject *object)
{
  InfService *self = INF_SERVICE (object);

  g_clear_handle_id (&self->retry_id, g_source_remove);
  g_clear_object (&self->socket_monitor);
  drop_connection (self);
  g_clear_pointer (&self->error_message, g_free);
  G_OBJECT_CLASS (inf_service_parent_class)->dispose (object);
}

static void
inf_service_get_property (GObject *object, guint id, GValue *value, GParamSpec *pspec)
{
  g_value_set_uint (value, INF_SERVICE (object)->state);
}

static void
inf_service_class_init (InfServiceClass *klass)
{
  GObjectClass *object_class = G_OBJECT_CLASS (klass);

  object_class->dispose = inf_service_dispose;
  object_class->get_property = inf_service_get_property;

  /* An #InfServiceState. It is also notified when the error message changes. */
  g_object_class_install_property (
      object_class, 1,
      g_param_spec_uint ("state", NULL, NULL, 0, INF_SERVICE_UP, 0, G_PARAM_READABLE));
  /* Follows a change of the state, or of a property of the node or its identity. */
  g_signal_new ("node-changed", INF_TYPE_SERVICE, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
}

static void
inf_service_init (InfService *self)
{
}

/**
 * inf_service_new:
 *
 * Returns: (transfer full): an unopened connection to this user's infinityd
 */
InfService *
inf_service_new (void)
{
  return g_object_new (INF_TYPE_SERVICE, NULL);
}

InfServiceState
inf_service_get_state (InfService *self)
{
  return self->state;
}

/**
 * inf_service_get_error_message:
 *
 * Returns: (nullable): a user-visible reason why the service is down, if one is known
 */
const char *
inf_service_get_error_message (InfService *self)
{
  return self->error_message;
}

/* This getter and the following ones return a D-Bus proxy (transfer none), or %NULL unless the
 * state is %INF_SERVICE_UP. */

InfDBusNode1 *
inf_service_get_node (InfService *self)
{
  return self->state == INF_SERVICE_UP ? self->proxies[INF_CONTRACT_NODE] : NULL;
}

InfDBusHost1 *
inf_service_get_host (InfService *self)
{
  return self->state == INF_SERVICE_UP ? self->proxies[INF_CONTRACT_HOST] : NULL;
}

InfDBusCredits1 *
inf_service_get_credits (InfService *self)
{
  return self->state == INF_SERVICE_UP ? self->proxies[INF_CONTRACT_CREDITS] : NULL;
}

InfDBusIdentity1 *
inf_service_get_identity (InfService *self)
{
  return self->state == INF_SERVICE_UP ? self->proxies[INF_CONTRACT_IDENTITY] : NULL;
}

InfDBusResources1 *
inf_service_get_resources (InfService *self)
{
  return self->state == INF_SERVICE_UP ? self->proxies[INF_CONTRACT_RESOURCES] : NULL;
}

InfDBusJobs1 *
inf_service_get_jobs (InfService *self)
{
  return self->state == INF_SERVICE_UP ? self->proxies[INF_CONTRACT_JOBS] : NULL;
}

InfDBusResults1 *
inf_service_get_results (InfService *self)
{
  return self->state == INF_SERVICE_UP ? self->proxies[INF_CONTRACT_RESULTS] : NULL;
}

InfDBusFiles1 *
inf_service_get_files (InfService *self)
{
  return self->state == INF_SERVICE_UP ? self->proxies[INF_CONTRACT_FILES] : NULL;
}

InfDBusCopies1 *
inf_service_get_copies (InfService *self)
{
  return self->state == INF_SERVICE_UP ? self->proxies[INF_CONTRACT_COPIES] : NULL;
}

InfDBusChat1 *
inf_service_get_chat (InfService *self)
{
  return self->state == INF_SERVICE_UP ? self->proxies[INF_CONTRACT_CHAT] : NULL;
}

/**
 * inf_service_hold_samples:
 *
 * Subscribes to resource usage updates: the "sample" signal and the usage of each job. The
 * subscription lasts until the matching inf_service_release_samples(), and is renewed if infinityd
 * restarts. Only visible widgets should subscribe.
 */
void
inf_service_hold_samples (InfService *self)
{
  self->n_holds++;
  if (self->n_holds == 1 && self->state == INF_SERVICE_UP)
    inf_dbus_resources1_call_subscribe (self->proxies[INF_CONTRACT_RESOURCES], NULL, NULL, NULL);
}

void
inf_service_release_samples (InfService *self)
{
  g_return_if_fail (self->n_holds > 0);

  self->n_holds--;
  if (self->n_holds == 0 && self->state == INF_SERVICE_UP)
    inf_dbus_resources1_call_unsubscribe (self->proxies[INF_CONTRACT_RESOURCES], NULL, NULL, NULL);
}

/**
 * inf_service_hold_peers:
 *
 * Subscribes to peer updates until the matching inf_service_release_peers(). The subscription is
 * renewed if infinityd restarts. Updates are frequent, so only visible widgets should subscribe.
 */
void
inf_service_hold_peers (InfService *self)
{
  self->n_peer_holds++;
  if (self->n_peer_holds == 1 && self->state == INF_SERVICE_UP)
    inf_dbus_node1_call_subscribe_peers (self->proxies[INF_CONTRACT_NODE], NULL, NULL, NULL);
}

void
inf_service_release_peers (InfService *self)
{
  g_return_if_fail (self->n_peer_holds > 0);

  self->n_peer_holds--;
  if (self->n_peer_holds == 0 && self->state == INF_SERVICE_UP)
    inf_dbus_node1_call_unsubscribe_peers (self->proxies[INF_CONTRACT_NODE], NULL, NULL, NULL);
}

/**
 * inf_service_open:
 * @self: must not be connected
 *
 * Connects to infinityd now, or as soon as it is running. Does not start it.
 */
void
inf_service_open (InfService *self)
{
  g_clear_handle_id (&self->retry_id, g_source_remove);
  self->n_retries = 0;
  try_to_connect (self);
}

/**
 * inf_service_start:
 *
 * Starts infinityd and connects to it. The "state" property reports the progress.
 */
void
inf_service_start (InfService *self)
{
  g_autoptr (GTask) task = NULL;

  if (self->state == INF_SERVICE_STARTING || self->state == INF_SERVICE_UP)
    return;
  g_clear_handle_id (&self->retry_id, g_source_remove);
  drop_connection (self);
  self->should_autostart = FALSE;
  set_state (self, INF_SERVICE_STARTING, NULL);
  task = g_task_new (self, NULL, on_started, NULL);
  g_task_run_in_thread (task, start_in_thread);
}

/**
 * inf_service_autostart:
 * @self: an open service
 *
 * Starts infinityd if it is not running, unless its owner has stopped it. Call this when the user
 * opens the app.
 */
void
inf_service_autostart (InfService *self)
{
  if (self->state == INF_SERVICE_UP || self->state == INF_SERVICE_STARTING
      || !inf_autostart_is_wanted ())
    return;
  if (self->state == INF_SERVICE_DOWN)
    inf_service_start (self);
  else
    self->should_autostart = TRUE;
}

/**
 * inf_service_close:
 *
 * Disconnects and stops retrying.
 */
void
inf_service_close (InfService *self)
{
  g_clear_handle_id (&self->retry_id, g_source_remove);
  g_clear_object (&self->socket_monitor);
  /* Closing would discard calls that are not written yet. */
  if (self->connection)
    g_dbus_connection_flush_sync (self->connection, NULL, NULL);
  drop_connection (self);
  set_state (self, INF_SERVICE_CONNECTING, NULL);
}
