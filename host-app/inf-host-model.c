#include "host-app/inf-host-model-private.h"

#include "host-app/jobs/inf-lease-list.h"
#include "host-app/inf-request-item.h"

#include <glib/gi18n.h>

/**
 * InfHostModel:
 *
 * The node's state as a host, mirrored from infinityd, and the commands that the pages send. The
 * model survives restarts of infinityd.
 *
 * Signals:
 * - "changed": anything other than the lists has changed
 * - "failed": a command failed; passes the error message
 * - "request-added", "request-removed": pass an #InfRequestItem
 * - "lease-ended": passes an #InfLeaseItem
 */
struct _InfHostModel
{
  GObject parent_instance;

  InfService *service;
  GCancellable *cancellable; /* cancels all pending calls when infinityd stops */
  InfLeaseList *leases;
  InfConversationList *rooms;
  GListStore *requests;
  guint64 earned_today;
  guint n_watchers;
  gboolean holds_samples;
};

enum
{
  CHANGED,
  FAILED,
  REQUEST_ADDED,
  REQUEST_REMOVED,
  LEASE_ENDED,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

G_DEFINE_FINAL_TYPE (InfHostModel, inf_host_model, G_TYPE_OBJECT)

static void
emit_changed (InfHostModel *self)
{
  g_signal_emit (self, signals[CHANGED], 0);
}

static void
report_error (InfHostModel *self, GError *error)
{
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  g_dbus_error_strip_remote_error (error);
  g_signal_emit (self, signals[FAILED], 0, error->message);
}

/* Handles the reply to any D-Bus call that has no return value. */
static void
on_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostModel) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = g_dbus_proxy_call_finish (G_DBUS_PROXY (source), result, &error);

  if (!reply)
    report_error (self, error);
  /* Make the pages reread the state, which resets their controls if the call failed. */
  emit_changed (self);
}

/**
 * inf_host_model_call:
 * @proxy: (nullable): a proxy for infinityd, or %NULL if it is not running
 * @method: a method without return values
 * @arguments: (nullable): a tuple; consumed if floating
 *
 * Calls @method. Emits "changed" on completion, preceded by "failed" on error.
 */
void
inf_host_model_call (InfHostModel *self, gpointer proxy, const char *method, GVariant *arguments)
{
  if (proxy)
    g_dbus_proxy_call (proxy, method, arguments, G_DBUS_CALL_FLAGS_NONE, -1, self->cancellable,
                       on_reply, g_object_ref (self));
  else if (arguments)
    g_variant_unref (g_variant_ref_sink (arguments));
}

static void
add_request (InfHostModel *self, GVariant *request)
{
  g_autoptr (InfRequestItem) item = inf_request_item_new (request);

  g_list_store_append (self->requests, item);
  g_signal_emit (self, signals[REQUEST_ADDED], 0, item);
}

static void
on_request_added (InfDBusHost1 *host, GVariant *request, gpointer user_data)
{
  add_request (user_data, request);
}

static void
remove_request (InfHostModel *self, guint position)
{
  g_autoptr (InfRequestItem) item = g_list_model_get_item (G_LIST_MODEL (self->requests), position);

  g_list_store_remove (self->requests, position);
  g_signal_emit (self, signals[REQUEST_REMOVED], 0, item);
}

static void
on_request_removed (InfDBusHost1 *host, const char *id, const char *outcome, gpointer user_data)
{
  InfHostModel *self = user_data;

  for (guint i = g_list_model_get_n_items (G_LIST_MODEL (self->requests)); i > 0; i--)
    {
      g_autoptr (InfRequestItem) item
          = g_list_model_get_item (G_LIST_MODEL (self->requests), i - 1);
      if (g_str_equal (inf_request_item_get_id (item), id))
        remove_request (self, i - 1);
    }
}

static void
on_sample (InfDBusResources1 *resources, GVariant *sample, gpointer user_data)
{
  InfHostModel *self = user_data;
  guint64 earned = self->earned_today;

  g_variant_lookup (sample, "earned-today", "t", &earned);
  if (earned == self->earned_today)
    return;
  self->earned_today = earned;
  emit_changed (self);
}

static void
on_leases_loaded (InfLeaseList *leases, const char *problem, gpointer user_data)
{
  if (problem)
    g_signal_emit (user_data, signals[FAILED], 0, problem);
  else
    emit_changed (user_data);
}

static void
on_lease_ended (InfLeaseList *leases, InfLeaseItem *item, gpointer user_data)
{
  g_signal_emit (user_data, signals[LEASE_ENDED], 0, item);
}

static void
on_requests (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostModel) self = user_data;
  g_autoptr (GVariant) requests = NULL;

  if (!inf_dbus_host1_call_list_requests_finish (INF_DBUS_HOST1 (source), &requests, result, NULL))
    return;
  for (gsize i = 0; i < g_variant_n_children (requests); i++)
    {
      g_autoptr (GVariant) request = g_variant_get_child_value (requests, i);
      add_request (self, request);
    }
}

static void
on_earnings (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostModel) self = user_data;
  g_autoptr (GVariant) earnings = NULL;
  gsize n_days;

  if (!inf_dbus_resources1_call_get_earnings_finish (INF_DBUS_RESOURCES1 (source), &earnings,
                                                     result, NULL))
    return;
  n_days = g_variant_n_children (earnings);
  if (n_days)
    g_variant_get_child (earnings, n_days - 1, "(xtu)", NULL, &self->earned_today, NULL);
  emit_changed (self);
}

static void
request_earnings (InfHostModel *self)
{
  inf_dbus_resources1_call_get_earnings (inf_service_get_resources (self->service), 1,
                                         self->cancellable, on_earnings, g_object_ref (self));
}

static void
on_lease_changed (InfDBusHost1 *host, GVariant *lease, gpointer user_data)
{
  InfHostModel *self = user_data;

  inf_lease_list_take (self->leases, lease);
  /* While the app is subscribed to usage samples, those already include the earnings. */
  if (!self->holds_samples)
    request_earnings (self);
  emit_changed (self);
}

static void
on_properties (GDBusProxy *proxy, GVariant *changed, const char *const *gone, gpointer user_data)
{
  emit_changed (user_data);
}

static void
on_service_up (InfHostModel *self)
{
  InfDBusHost1 *host = inf_service_get_host (self->service);
  InfDBusResources1 *resources = inf_service_get_resources (self->service);
  gpointer followed[]
      = { host, inf_service_get_node (self->service), inf_service_get_credits (self->service),
          inf_service_get_identity (self->service) };

  self->cancellable = g_cancellable_new ();
  for (guint i = 0; i < G_N_ELEMENTS (followed); i++)
    g_signal_connect_object (followed[i], "g-properties-changed", G_CALLBACK (on_properties), self,
                             0);
  g_signal_connect_object (host, "lease-changed", G_CALLBACK (on_lease_changed), self, 0);
  g_signal_connect_object (host, "request-added", G_CALLBACK (on_request_added), self, 0);
  g_signal_connect_object (host, "request-removed", G_CALLBACK (on_request_removed), self, 0);
  g_signal_connect_object (resources, "sample", G_CALLBACK (on_sample), self, 0);
  inf_lease_list_load (self->leases, host, self->cancellable);
  inf_dbus_host1_call_list_requests (host, self->cancellable, on_requests, g_object_ref (self));
  request_earnings (self);
}

static void
on_service_state (InfService *service, GParamSpec *pspec, gpointer user_data)
{
  InfHostModel *self = user_data;
  gboolean is_up = inf_service_get_state (service) == INF_SERVICE_UP;

  if (is_up && !self->cancellable)
    on_service_up (self);
  if (!is_up && self->cancellable)
    {
      g_cancellable_cancel (self->cancellable);
      g_clear_object (&self->cancellable);
      inf_lease_list_forget_running (self->leases);
      while (g_list_model_get_n_items (G_LIST_MODEL (self->requests)))
        remove_request (self, 0);
    }
  emit_changed (self);
}

/* Subscribes to resource usage samples while a page shows running jobs. infinityd reports the
 * usage and earnings of jobs only while a client is subscribed. */
static void
update_hold (InfHostModel *self)
{
  gboolean wants = self->n_watchers && inf_host_model_get_n_running (self);

  if (wants == self->holds_samples)
    return;
  self->holds_samples = wants;
  if (wants)
    inf_service_hold_samples (self->service);
  else
    inf_service_release_samples (self->service);
}

static void
inf_host_model_dispose (GObject *object)
{
  InfHostModel *self = INF_HOST_MODEL (object);

  self->n_watchers = 0;
  if (self->leases)
    {
      g_signal_handlers_disconnect_by_data (inf_lease_list_get_running (self->leases), self);
      g_signal_handlers_disconnect_by_data (self->leases, self);
      update_hold (self);
    }
  if (self->service)
    g_signal_handlers_disconnect_by_data (self->service, self);
  if (self->cancellable)
    g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  g_clear_object (&self->service);
  g_clear_object (&self->leases);
  g_clear_object (&self->rooms);
  g_clear_object (&self->requests);
  G_OBJECT_CLASS (inf_host_model_parent_class)->dispose (object);
}

static void
inf_host_model_class_init (InfHostModelClass *klass)
{
  G_OBJECT_CLASS (klass)->dispose = inf_host_model_dispose;

  signals[CHANGED] = g_signal_new ("changed", INF_TYPE_HOST_MODEL, G_SIGNAL_RUN_LAST, 0, NULL, NULL,
                                   NULL, G_TYPE_NONE, 0);
  signals[FAILED] = g_signal_new ("failed", INF_TYPE_HOST_MODEL, G_SIGNAL_RUN_LAST, 0, NULL, NULL,
                                  NULL, G_TYPE_NONE, 1, G_TYPE_STRING);
  signals[REQUEST_ADDED] = g_signal_new ("request-added", INF_TYPE_HOST_MODEL, G_SIGNAL_RUN_LAST, 0,
                                         NULL, NULL, NULL, G_TYPE_NONE, 1, INF_TYPE_REQUEST_ITEM);
  signals[REQUEST_REMOVED]
      = g_signal_new ("request-removed", INF_TYPE_HOST_MODEL, G_SIGNAL_RUN_LAST, 0, NULL, NULL,
                      NULL, G_TYPE_NONE, 1, INF_TYPE_REQUEST_ITEM);
  signals[LEASE_ENDED] = g_signal_new ("lease-ended", INF_TYPE_HOST_MODEL, G_SIGNAL_RUN_LAST, 0,
                                       NULL, NULL, NULL, G_TYPE_NONE, 1, INF_TYPE_LEASE_ITEM);
}

static void
inf_host_model_init (InfHostModel *self)
{
  self->leases = inf_lease_list_new ();
  self->requests = g_list_store_new (INF_TYPE_REQUEST_ITEM);
}

InfHostModel *
inf_host_model_new (InfService *service)
{
  InfHostModel *self = g_object_new (INF_TYPE_HOST_MODEL, NULL);

  self->service = g_object_ref (service);
  self->rooms = inf_conversation_list_new (service);
  g_signal_connect_swapped (inf_lease_list_get_running (self->leases), "items-changed",
                            G_CALLBACK (update_hold), self);
  g_signal_connect (self->leases, "ended", G_CALLBACK (on_lease_ended), self);
  g_signal_connect (self->leases, "loaded", G_CALLBACK (on_leases_loaded), self);
  g_signal_connect (service, "notify::state", G_CALLBACK (on_service_state), self);
  on_service_state (service, NULL, self);
  return self;
}

InfService *
inf_host_model_get_service (InfHostModel *self)
{
  return self->service;
}

InfConversationList *
inf_host_model_get_rooms (InfHostModel *self)
{
  return self->rooms;
}

gboolean
inf_host_model_is_up (InfHostModel *self)
{
  return self->cancellable != NULL;
}

/* Returns (transfer none) the active leases as a list of #InfLeaseItem, newest first. */
GListModel *
inf_host_model_get_leases (InfHostModel *self)
{
  return inf_lease_list_get_running (self->leases);
}

/* Returns (transfer none) the ended leases as a list of #InfLeaseItem, newest first. */
GListModel *
inf_host_model_get_past_leases (InfHostModel *self)
{
  return inf_lease_list_get_past (self->leases);
}

/* Returns (transfer none) the requests awaiting approval as a list of #InfRequestItem. */
GListModel *
inf_host_model_get_requests (InfHostModel *self)
{
  return G_LIST_MODEL (self->requests);
}

guint64
inf_host_model_get_earned_today (InfHostModel *self)
{
  return self->earned_today;
}

/* Returns the total income from running jobs in microcredits per second. */
guint64
inf_host_model_get_earning_rate (InfHostModel *self)
{
  return inf_lease_list_get_rate (self->leases);
}

/* Returns (transfer none) the sharing policy as an `a{sv}`, or %NULL if it is unknown. */
GVariant *
inf_host_model_get_policy (InfHostModel *self)
{
  InfDBusHost1 *host = inf_service_get_host (self->service);

  return host ? inf_dbus_host1_get_policy (host) : NULL;
}

/* Returns Node1.State, or "" if it is unknown. */
const char *
inf_host_model_get_node_state (InfHostModel *self)
{
  InfDBusNode1 *node = inf_service_get_node (self->service);
  const char *state = node ? inf_dbus_node1_get_state (node) : NULL;

  return state ? state : "";
}

static GVariant *
get_host_state (InfHostModel *self)
{
  InfDBusHost1 *host = inf_service_get_host (self->service);

  return host ? inf_dbus_host1_get_state (host) : NULL;
}

/**
 * inf_host_model_describe:
 *
 * Fills in @status with the current status. The caller must clear it.
 */
void
inf_host_model_describe (InfHostModel *self, InfHostStatus *status)
{
  InfDBusNode1 *node = inf_service_get_node (self->service);
  InfDBusHost1 *host = inf_service_get_host (self->service);
  GVariant *detail = node ? inf_dbus_node1_get_state_detail (node) : NULL;
  GVariant *state = get_host_state (self);
  InfHostSnapshot snapshot
      = { .node_state = inf_host_model_get_node_state (self),
          .blocked_reason = host ? inf_dbus_host1_get_blocked_reason (host) : "" };

  if (detail)
    {
      g_variant_lookup (detail, "reason", "&s", &snapshot.node_reason);
      g_variant_lookup (detail, "message", "&s", &snapshot.node_message);
      g_variant_lookup (detail, "peers-found", "u", &snapshot.peers);
      g_variant_lookup (detail, "leases-left", "u", &snapshot.leases_left);
    }
  if (state)
    {
      g_variant_lookup (state, "state", "&s", &snapshot.host_state);
      g_variant_lookup (state, "reason", "&s", &snapshot.host_reason);
      g_variant_lookup (state, "until-unix", "x", &snapshot.until_unix);
      g_variant_lookup (state, "leases", "u", &snapshot.leases);
      g_variant_lookup (state, "running", "&s", &snapshot.running);
    }
  inf_host_status_describe (status, &snapshot, g_get_real_time ());
}

/* Returns whether the node is connected or connecting. */
gboolean
inf_host_model_is_connected (InfHostModel *self)
{
  const char *state = inf_host_model_get_node_state (self);

  return g_str_equal (state, "connected") || g_str_equal (state, "connecting");
}

/* Returns whether sharing was paused manually rather than by a rule. */
gboolean
inf_host_model_is_snoozed (InfHostModel *self)
{
  GVariant *state = get_host_state (self);
  const char *reason = "";

  return state && g_variant_lookup (state, "reason", "&s", &reason)
         && g_str_equal (reason, "snoozed");
}

guint
inf_host_model_get_n_running (InfHostModel *self)
{
  return g_list_model_get_n_items (inf_lease_list_get_running (self->leases));
}

/**
 * inf_host_model_watch:
 *
 * Enables live updates of running jobs while a page shows them. Balance each call with
 * inf_host_model_unwatch().
 */
void
inf_host_model_watch (InfHostModel *self)
{
  self->n_watchers++;
  update_hold (self);
}

void
inf_host_model_unwatch (InfHostModel *self)
{
  g_return_if_fail (self->n_watchers > 0);

  self->n_watchers--;
  update_hold (self);
}
