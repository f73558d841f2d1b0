#include "host-app/inf-host-model.h"

#include "host-app/inf-host-status.h"
#include "host-app/jobs/inf-lease-item.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/host/inf-host-views.h"

#define PAST_PAGE_SIZE 1000 /* the limit of ListPastLeases */

static const InfField fields[] = {
  { "title", INF_STRING (InfHostModel, title) },
  { "description", INF_STRING (InfHostModel, description) },
  { "offer", INF_STRING (InfHostModel, offer) },
  { "connected", INF_BOOLEAN (InfHostModel, is_connected) },
  { "alone", INF_BOOLEAN (InfHostModel, is_alone) },
  { "n-peers", INF_UINT32 (InfHostModel, n_peers) },
  { "snoozed", INF_BOOLEAN (InfHostModel, is_snoozed) },
  { "can-pause", INF_BOOLEAN (InfHostModel, can_pause) },
  { "sharing-off", INF_BOOLEAN (InfHostModel, is_sharing_off) },
  { "policy", INF_RECORD (InfHostModel, policy, inf_settings_type) },
  { "cores", INF_UINT32 (InfHostModel, cores) },
  { "memory-total", INF_UINT64 (InfHostModel, memory_total_bytes) },
  { "disk-total", INF_UINT64 (InfHostModel, disk_total_bytes) },
  { "n-leases", INF_UINT32 (InfHostModel, n_leases) },
  { "guests", INF_LIST (InfHostModel, guests, inf_guest_view_type) },
  { "past-loaded", INF_BOOLEAN (InfHostModel, is_past_loaded) },
  { "past-error", INF_STRING (InfHostModel, past_error) },
};

G_DEFINE_FINAL_TYPE (InfHostModel, inf_host_model, INF_TYPE_ITEM)

/* Replaces each 0 that stands for a default by the amount that is really shared. */
static void
read_policy (InfHostModel *self, InfDBusHost1 *host)
{
  InfDBusResources1 *resources = inf_service_get_resources (self->service);
  InfSettings *policy = &self->policy;

  self->cores = inf_dbus_resources1_get_cores (resources);
  self->memory_total_bytes = inf_dbus_resources1_get_memory_total (resources);
  self->disk_total_bytes = inf_dbus_resources1_get_disk_total (resources);
  inf_reply_decode_policy (policy, inf_dbus_host1_get_policy (host));
  policy->slots = inf_settings_get_slots (policy, self->cores);
  policy->memory_bytes = inf_settings_get_memory_bytes (policy, self->memory_total_bytes);
  if (!policy->disk_bytes)
    policy->disk_bytes = inf_settings_get_default_disk_bytes (self->disk_total_bytes);
}

static void
read_state (InfHostModel *self, InfDBusHost1 *host)
{
  InfDBusNode1 *node = inf_service_get_node (self->service);
  g_autoptr (InfConnectionView) detail = inf_client_read_connection (node);
  g_autoptr (InfSharingView) sharing = inf_sharing_view_new (inf_dbus_host1_get_state (host));
  InfHostStatus status = { NULL };
  InfHostSnapshot snapshot = {
    .node_state = inf_dbus_node1_get_state (node),
    .node_reason = detail->reason,
    .node_message = detail->message,
    .leases_left = detail->n_leases_left,
    .sharing = *sharing,
    .blocked_reason = inf_dbus_host1_get_blocked_reason (host),
    .slots = self->policy.slots,
    .cores = self->cores,
    .memory_bytes = self->policy.memory_bytes,
    .price = self->policy.price_ucredits,
  };

  inf_host_status_describe (&status, &snapshot, g_get_real_time ());
  self->title = status.title;
  self->description = status.description;
  self->offer = status.offer;
  self->is_connected = g_strcmp0 (snapshot.node_state, "connected") == 0
                       || g_strcmp0 (snapshot.node_state, "connecting") == 0;
  self->is_alone = g_strcmp0 (detail->reason, "alone") == 0;
  self->n_peers = inf_dbus_node1_get_peers_alive (node);
  self->is_snoozed = self->is_connected && g_str_equal (sharing->reason, "snoozed");
  self->is_sharing_off = self->is_connected && g_str_equal (sharing->state, "off");
  self->can_pause = self->is_connected && !self->is_snoozed && !self->is_sharing_off;
}

static void
derive (gpointer item)
{
  InfHostModel *self = item;
  InfDBusHost1 *host = inf_service_get_host (self->service);

  self->n_leases = 0;
  for (guint i = 0; i < g_list_model_get_n_items (G_LIST_MODEL (self->leases)); i++)
    {
      g_autoptr (GObject) lease = g_list_model_get_item (G_LIST_MODEL (self->leases), i);

      self->n_leases += ((InfLeaseItem *)lease)->can_stop;
    }
  self->past_error = self->past_failure ? g_strdup (self->past_failure->message) : NULL;
  self->is_connected = FALSE;
  self->guests = host ? inf_client_read_guests (host) : inf_record_list_new ();
  if (!host)
    return;
  read_policy (self, host);
  read_state (self, host);
}

static void
update_fields (InfHostModel *self)
{
  inf_item_update (self, NULL);
}

static void
set_past_state (InfHostModel *self, gboolean is_loaded, const GError *error)
{
  g_clear_error (&self->past_failure);
  self->past_failure = error ? g_error_copy (error) : NULL;
  self->is_past_loaded = is_loaded;
  update_fields (self);
}

/* Emits "failed", unless the call was cancelled. */
void
inf_host_model_report_error (InfHostModel *self, GError *error)
{
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  g_dbus_error_strip_remote_error (error);
  g_signal_emit_by_name (self, "failed", error->message);
}

static void
on_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostModel) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) reply = g_dbus_proxy_call_finish (G_DBUS_PROXY (source), result, &error);

  if (!reply)
    inf_host_model_report_error (self, error);
}

/* Calls a method without return values, unless @proxy is NULL because infinityd is not running. */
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
update_lease (InfHostModel *self, GVariant *lease)
{
  g_autoptr (InfLeaseView) view = inf_reply_decode (&inf_lease_view_type, lease);
  InfLeaseItem *item;

  if (!view)
    return;
  if (view->state != INF_HOST_LEASE_CLOSED)
    {
      inf_keyed_list_update (self->leases, lease, INF_LIST_FIRST);
      /* An array can return to this host. */
      if (view->state < INF_HOST_LEASE_STOPPED)
        inf_keyed_list_remove (self->past_leases, view->id);
      if (view->state == INF_HOST_LEASE_STOPPED)
        update_fields (self);
      return;
    }
  if (self->wants_past)
    inf_keyed_list_update (self->past_leases, lease, INF_LIST_FIRST);
  item = inf_keyed_list_find (self->leases, view->id);
  if (!item)
    return;
  inf_item_update (item, lease);
  g_signal_emit_by_name (self, "lease-ended", item);
  inf_keyed_list_remove (self->leases, view->id);
}

static void
on_leases (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostModel) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) leases = NULL;

  if (!inf_dbus_host1_call_list_leases_finish (INF_DBUS_HOST1 (source), &leases, result, &error))
    {
      inf_host_model_report_error (self, error);
      return;
    }
  for (gsize i = g_variant_n_children (leases); i > 0; i--)
    {
      g_autoptr (GVariant) lease = g_variant_get_child_value (leases, i - 1);
      update_lease (self, lease);
    }
}

static void request_past_leases (InfHostModel *self, guint offset);

static void
on_past_leases (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostModel) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) leases = NULL;

  inf_dbus_host1_call_list_past_leases_finish (INF_DBUS_HOST1 (source), &leases, result, &error);
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  if (error)
    g_dbus_error_strip_remote_error (error);
  else
    inf_keyed_list_update_all (self->past_leases, leases, INF_LIST_LAST);
  set_past_state (self, TRUE, error);
  if (leases && g_variant_n_children (leases) == PAST_PAGE_SIZE)
    request_past_leases (self, self->past_offset + PAST_PAGE_SIZE);
}

static void
request_past_leases (InfHostModel *self, guint offset)
{
  self->past_offset = offset;
  inf_dbus_host1_call_list_past_leases (inf_service_get_host (self->service), offset,
                                        PAST_PAGE_SIZE, self->cancellable, on_past_leases,
                                        g_object_ref (self));
}

static void
on_service_up (InfHostModel *self)
{
  InfDBusHost1 *host = inf_service_get_host (self->service);
  gpointer proxies[]
      = { host, inf_service_get_node (self->service), inf_service_get_resources (self->service) };

  self->cancellable = g_cancellable_new ();
  for (guint i = 0; i < G_N_ELEMENTS (proxies); i++)
    g_signal_connect_object (proxies[i], "g-properties-changed", G_CALLBACK (update_fields), self,
                             G_CONNECT_SWAPPED | G_CONNECT_AFTER);
  g_signal_connect_object (host, "lease-changed", G_CALLBACK (update_lease), self,
                           G_CONNECT_SWAPPED);
  inf_dbus_host1_call_list_leases (host, self->cancellable, on_leases, g_object_ref (self));
  if (self->wants_past)
    request_past_leases (self, 0);
  update_fields (self);
}

static void
on_service_down (InfHostModel *self)
{
  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  inf_keyed_list_replace (self->leases, NULL);
  inf_keyed_list_replace (self->past_leases, NULL);
  set_past_state (self, FALSE, NULL);
}

static void
on_service_state (InfHostModel *self)
{
  gboolean is_up = inf_service_get_state (self->service) == INF_SERVICE_UP;

  if (is_up && !self->cancellable)
    on_service_up (self);
  else if (!is_up && self->cancellable)
    on_service_down (self);
}

static void
inf_host_model_finalize (GObject *object)
{
  InfHostModel *self = INF_HOST_MODEL (object);

  g_clear_object (&self->cancellable);
  g_object_unref (self->service);
  g_object_unref (self->rooms);
  g_clear_error (&self->past_failure);
  g_object_unref (self->leases);
  g_object_unref (self->past_leases);
  G_OBJECT_CLASS (inf_host_model_parent_class)->finalize (object);
}

static void
add_signal (const char *name, GType parameter)
{
  g_signal_new (name, INF_TYPE_HOST_MODEL, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                parameter);
}

static void
inf_host_model_class_init (InfHostModelClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_host_model_finalize;
  inf_item_class_set_derived (klass, fields, G_N_ELEMENTS (fields), derive);
  add_signal ("failed", G_TYPE_STRING);
  add_signal ("lease-ended", INF_TYPE_LEASE_ITEM);
}

static void
inf_host_model_init (InfHostModel *self)
{
  self->leases
      = inf_keyed_list_new (INF_TYPE_LEASE_ITEM, "id", inf_lease_item_new, inf_item_update);
  self->past_leases
      = inf_keyed_list_new (INF_TYPE_LEASE_ITEM, "id", inf_lease_item_new, inf_item_update);
  g_signal_connect_object (self->leases, "items-changed", G_CALLBACK (update_fields), self,
                           G_CONNECT_SWAPPED);
}

InfHostModel *
inf_host_model_new (InfService *service)
{
  InfHostModel *self = g_object_new (INF_TYPE_HOST_MODEL, NULL);

  self->service = g_object_ref (service);
  self->rooms = inf_conversation_list_new (service);
  g_signal_connect_object (service, "notify::state", G_CALLBACK (on_service_state), self,
                           G_CONNECT_SWAPPED);
  on_service_state (self);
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

/* Returns (transfer none) the active leases as a list of #InfLeaseItem, newest first. */
GListModel *
inf_host_model_get_leases (InfHostModel *self)
{
  return G_LIST_MODEL (self->leases);
}

/* Returns (transfer none) the ended leases as a list of #InfLeaseItem, newest first. It is empty
 * until inf_host_model_load_past_leases() is called. */
GListModel *
inf_host_model_get_past_leases (InfHostModel *self)
{
  return G_LIST_MODEL (self->past_leases);
}

/* Loads the ended leases and keeps them up to date. Later calls only retry after an error. */
void
inf_host_model_load_past_leases (InfHostModel *self)
{
  if (self->cancellable && (!self->wants_past || self->past_failure))
    {
      set_past_state (self, FALSE, NULL);
      request_past_leases (self, 0);
    }
  self->wants_past = TRUE;
}
