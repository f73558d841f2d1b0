#include "daemon/bus/inf-bus-views.h"

#include "common/inf-clock.h"
#include "common/inf-error.h"
#include "daemon/owner/inf-owner-rules.h"
#include "inf-dbus.h"

#define READ_SIZE_BYTES 65536

static GVariant *
describe_past_lease (InfNode *node, const InfPastLease *lease)
{
  g_autofree char *title = inf_task_catalog_dup_title (inf_node_get_tasks (node), lease->program);
  const InfLeaseView view = {
    .id = lease->id,
    .job = lease->job,
    .submitter = lease->submitter,
    .submitter_name = lease->submitter_name,
    .program = lease->program,
    .title = title,
    .progress = -1.0,
    .slots = lease->slots,
    .state = INF_HOST_LEASE_CLOSED,
    .since_unix = lease->since_unix_us,
    .ended_unix = lease->ended_unix_us,
    .end_reason = lease->end_reason,
    .price = lease->price_ucredits,
    .earned = lease->earned_ucredits,
    .cpu_milli = -1,
    .memory_used_bytes = -1,
  };

  return inf_record_to_variant (&inf_lease_view_type, &view);
}

static void
export_properties (InfNode *node, gpointer user_data)
{
  InfDBusHost1 *skeleton = user_data;
  const char *blocked_reason = inf_node_get_machine (node)->blocked_reason;

  inf_dbus_host1_set_policy (
      skeleton, inf_record_to_variant (&inf_settings_type, inf_node_get_settings (node)));
  inf_dbus_host1_set_blocked_reason (skeleton, blocked_reason ? blocked_reason : "");
  inf_dbus_host1_set_state (skeleton, inf_sharing_describe (inf_node_get_sharing (node)));
}

static void
on_lease_changed (InfHostService *host, InfHostLease *lease, gpointer user_data)
{
  InfNode *node = g_object_get_data (user_data, "node");

  inf_dbus_host1_emit_lease_changed (user_data, inf_view_describe_lease (node, lease));
}

static void
on_leases_used (InfNode *node, gpointer user_data)
{
  InfHostService *host = inf_node_get_host_service (node);
  g_autoptr (GPtrArray) leases = host ? inf_host_service_list (host) : g_ptr_array_new ();

  for (guint i = 0; i < leases->len; i++)
    if (inf_host_lease_get_state (leases->pdata[i]) == INF_HOST_LEASE_RUNNING)
      inf_dbus_host1_emit_lease_changed (user_data,
                                         inf_view_describe_lease (node, leases->pdata[i]));
}

static void
on_grid_changed (InfNode *node, gpointer user_data)
{
  InfHostService *host = inf_node_get_host_service (node);

  if (host)
    g_signal_connect_object (host, "lease-changed", G_CALLBACK (on_lease_changed), user_data, 0);
  export_properties (node, user_data);
}

static gboolean
enables_hosting (GVariant *policy)
{
  gboolean hosting = FALSE;

  return g_variant_lookup (policy, "hosting", "b", &hosting) && hosting;
}

static gboolean
handle_set_policy (InfDBusHost1 *skeleton, GDBusMethodInvocation *invocation, GVariant *policy,
                   InfNode *node)
{
  InfSettings settings = *inf_node_get_settings (node);
  GError *error = NULL;

  /* A node that cannot host still accepts other settings, but turning hosting on is an error. */
  if (enables_hosting (policy) && inf_node_get_machine (node)->blocked_reason)
    g_set_error (&error, INF_ERROR, INF_ERROR_UNSUPPORTED, "this node cannot host jobs: %s",
                 inf_node_get_machine (node)->blocked_reason);
  if (!error && inf_record_update (&inf_settings_type, &settings, policy, &error)
      && inf_node_set_settings (node, &settings, &error))
    inf_dbus_host1_complete_set_policy (skeleton, invocation);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

/* Converts the arguments of Host1.Pause to the time at which the pause ends. */
static gboolean
read_until (const char *until, guint seconds, gint64 *ret_unix_us, GError **error)
{
  g_autoptr (GDateTime) now = g_date_time_new_now_local ();

  if (g_str_equal (until, "resumed"))
    *ret_unix_us = INF_OWNER_SNOOZED_UNTIL_RESUMED;
  else if (g_str_equal (until, "tomorrow"))
    *ret_unix_us = inf_owner_rules_tomorrow_unix_us (now);
  else if (g_str_equal (until, "time") && seconds > 0)
    *ret_unix_us = g_get_real_time () + (gint64)seconds * G_USEC_PER_SEC;
  else
    {
      g_set_error (
          error, INF_ERROR, INF_ERROR_INVALID,
          "invalid end of pause; use 'tomorrow', 'resumed', or 'time' with at least 1 second");
      return FALSE;
    }
  return TRUE;
}

/* Sets the owner's manual pause, which overrides all rules. 0 resumes now. */
static gboolean
set_pause (InfNode *node, gint64 until_unix_us, gboolean stops, GError **error)
{
  InfSettings settings = *inf_node_get_settings (node);

  settings.rules.snoozed_until_unix_us = until_unix_us;
  settings.snooze_stops = stops;
  return inf_node_set_settings (node, &settings, error);
}

static gboolean
handle_pause (InfDBusHost1 *skeleton, GDBusMethodInvocation *invocation, const char *until,
              guint seconds, const char *running, InfNode *node)
{
  gboolean stops = *running ? g_str_equal (running, "stop")
                            : inf_node_get_settings (node)->when_paused == INF_PAUSE_STOP;
  gint64 until_unix_us;
  GError *error = NULL;

  if (*running && !stops && !g_str_equal (running, "finish"))
    g_set_error (&error, INF_ERROR, INF_ERROR_INVALID,
                 "invalid action '%s' for running jobs; use 'finish' or 'stop'", running);
  if (!error && read_until (until, seconds, &until_unix_us, &error)
      && set_pause (node, until_unix_us, stops, &error))
    inf_dbus_host1_complete_pause (skeleton, invocation);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

static gboolean
handle_resume (InfDBusHost1 *skeleton, GDBusMethodInvocation *invocation, InfNode *node)
{
  GError *error = NULL;

  if (set_pause (node, 0, FALSE, &error))
    inf_dbus_host1_complete_resume (skeleton, invocation);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

static gboolean
handle_get_sensors (InfDBusHost1 *skeleton, GDBusMethodInvocation *invocation, InfNode *node)
{
  inf_dbus_host1_complete_get_sensors (skeleton, invocation,
                                       inf_sharing_describe_sensors (inf_node_get_sharing (node)));
  return TRUE;
}

static gboolean
handle_list_leases (InfDBusHost1 *skeleton, GDBusMethodInvocation *invocation, InfNode *node)
{
  inf_dbus_host1_complete_list_leases (skeleton, invocation, inf_view_list_leases (node));
  return TRUE;
}

static gboolean
handle_list_past_leases (InfDBusHost1 *skeleton, GDBusMethodInvocation *invocation, guint offset,
                         guint limit, InfNode *node)
{
  GError *error = NULL;
  g_autoptr (GPtrArray) leases = inf_history_list_leases (
      inf_usage_monitor_get_history (inf_node_get_resources (node)), offset, limit, &error);
  GVariantBuilder builder;

  if (!leases)
    {
      g_dbus_method_invocation_take_error (invocation, error);
      return TRUE;
    }
  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; i < leases->len; i++)
    g_variant_builder_add_value (&builder, describe_past_lease (node, leases->pdata[i]));
  inf_dbus_host1_complete_list_past_leases (skeleton, invocation, g_variant_builder_end (&builder));
  return TRUE;
}

static GVariant *
describe_request (const InfRequest *request)
{
  g_autofree char *id = g_strdup_printf ("%" G_GUINT64_FORMAT, request->id);
  g_autofree char *submitter = inf_peer_id_to_text (&request->submitter);
  guint64 seconds = (guint64)((request->duration_us + G_USEC_PER_SEC - 1) / G_USEC_PER_SEC);
  gint64 boot_unix_us = inf_clock_get_boot_unix_us ();
  const InfRequestView view = {
    .id = id,
    .submitter = submitter,
    .submitter_name = request->submitter_name,
    .program = request->program,
    .slots = request->slots,
    .memory_bytes = request->memory_bytes,
    .duration_s = MIN (seconds, G_MAXUINT32),
    .price_ucredits = request->price_ucredits,
    .max_earnings_ucredits = request->price_ucredits * seconds,
    .requested_unix_us = boot_unix_us + request->requested_us,
    .expires_unix_us = boot_unix_us + request->expires_us,
  };

  return inf_record_to_variant (&inf_request_view_type, &view);
}

static gboolean
handle_list_requests (InfDBusHost1 *skeleton, GDBusMethodInvocation *invocation, InfNode *node)
{
  GPtrArray *requests = inf_approval_list (inf_node_get_requests (node));
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; i < requests->len; i++)
    g_variant_builder_add_value (&builder, describe_request (requests->pdata[i]));
  inf_dbus_host1_complete_list_requests (skeleton, invocation, g_variant_builder_end (&builder));
  return TRUE;
}

/* The response "always" accepts the request and adds its submitter to the allow list. */
static gboolean
respond (InfNode *node, guint64 id, const char *response, GError **error)
{
  const InfRequest *request = inf_approval_get (inf_node_get_requests (node), id);
  InfSettings settings = *inf_node_get_settings (node);

  if (!g_str_equal (response, "accept") && !g_str_equal (response, "decline")
      && !g_str_equal (response, "always"))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "invalid response '%s'; use accept, decline or always", response);
      return FALSE;
    }
  if (request && g_str_equal (response, "always")
      && (!inf_allow_list_add (&settings.allowed, request->submitter.bytes, error)
          || !inf_node_set_settings (node, &settings, error)))
    return FALSE;
  return inf_approval_decide (inf_node_get_requests (node), id, !g_str_equal (response, "decline"),
                              error);
}

static gboolean
handle_respond_to_request (InfDBusHost1 *skeleton, GDBusMethodInvocation *invocation,
                           const char *id, const char *response, InfNode *node)
{
  GError *error = NULL;
  guint64 number = 0;

  /* No request has id 0, so invalid text is reported as not found. */
  g_ascii_string_to_unsigned (id, 10, 1, G_MAXUINT64, &number, NULL);
  if (respond (node, number, response, &error))
    inf_dbus_host1_complete_respond_to_request (skeleton, invocation);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

static void
on_request_added (const InfRequest *request, gpointer user_data)
{
  inf_dbus_host1_emit_request_added (user_data, describe_request (request));
}

static void
on_request_removed (const InfRequest *request, const char *outcome, gpointer user_data)
{
  g_autofree char *id = g_strdup_printf ("%" G_GUINT64_FORMAT, request->id);

  inf_dbus_host1_emit_request_removed (user_data, id, outcome);
}

static void
on_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GDBusMethodInvocation *invocation = user_data;
  GError *error = NULL;

  if (inf_host_lease_end_finish (INF_HOST_LEASE (source), result, &error))
    g_dbus_method_invocation_return_value (invocation, NULL);
  else
    g_dbus_method_invocation_take_error (invocation, error);
}

/* Finds the lease whose id starts with @prefix. Completes @invocation with an error unless
 * exactly one matches.
 *
 * Returns: (transfer full) (nullable): the lease */
static InfHostLease *
find_lease (InfNode *node, GDBusMethodInvocation *invocation, const char *prefix)
{
  InfHostService *host = inf_node_get_host_service (node);
  g_autoptr (GPtrArray) leases
      = host ? inf_host_service_list (host) : g_ptr_array_new_with_free_func (g_object_unref);
  InfHostLease *found = NULL;
  guint n_found = 0;

  for (guint i = 0; i < leases->len; i++)
    {
      g_autofree char *id = inf_view_get_lease_id (leases->pdata[i]);
      if (!g_str_has_prefix (id, prefix))
        continue;
      found = leases->pdata[i];
      n_found++;
    }
  if (n_found == 1)
    return g_object_ref (found);
  g_dbus_method_invocation_return_error (
      invocation, INF_ERROR, n_found ? INF_ERROR_INVALID : INF_ERROR_NOT_FOUND,
      n_found ? "'%s' matches several leases; use a longer id" : "no lease id starts with '%s'",
      prefix);
  return NULL;
}

static gboolean
handle_stop_lease (InfDBusHost1 *skeleton, GDBusMethodInvocation *invocation, const char *prefix,
                   InfNode *node)
{
  g_autoptr (InfHostLease) lease = find_lease (node, invocation, prefix);

  if (lease)
    inf_host_lease_withdraw_async (lease, "the owner stopped it",
                                   inf_node_get_settings (node)->grace_s, on_stopped, invocation);
  return TRUE;
}

static gboolean
handle_read_lease_log (InfDBusHost1 *skeleton, GDBusMethodInvocation *invocation,
                       const char *prefix, guint64 offset, InfNode *node)
{
  g_autoptr (InfHostLease) lease = find_lease (node, invocation, prefix);
  g_autoptr (GBytes) bytes = NULL;
  guint64 start;
  gsize size;

  if (!lease)
    return TRUE;
  bytes = inf_host_lease_read_log (lease, offset, READ_SIZE_BYTES, &start);
  const void *data = g_bytes_get_data (bytes, &size);
  inf_dbus_host1_complete_read_lease_log (
      skeleton, invocation, start, g_variant_new_fixed_array (G_VARIANT_TYPE_BYTE, data, size, 1));
  return TRUE;
}

GDBusInterfaceSkeleton *
inf_bus_host_new (InfNode *node)
{
  InfDBusHost1 *skeleton = inf_dbus_host1_skeleton_new ();
  const InfApprovalFuncs funcs = { .added = on_request_added, .removed = on_request_removed };

  inf_approval_set_funcs (inf_node_get_requests (node), &funcs, skeleton);
  g_signal_connect (skeleton, "handle-set-policy", G_CALLBACK (handle_set_policy), node);
  g_signal_connect (skeleton, "handle-list-leases", G_CALLBACK (handle_list_leases), node);
  g_signal_connect (skeleton, "handle-stop-lease", G_CALLBACK (handle_stop_lease), node);
  g_signal_connect (skeleton, "handle-read-lease-log", G_CALLBACK (handle_read_lease_log), node);
  g_object_set_data (G_OBJECT (skeleton), "node", node);
  g_signal_connect (skeleton, "handle-list-past-leases", G_CALLBACK (handle_list_past_leases),
                    node);
  g_signal_connect (skeleton, "handle-list-requests", G_CALLBACK (handle_list_requests), node);
  g_signal_connect (skeleton, "handle-respond-to-request", G_CALLBACK (handle_respond_to_request),
                    node);
  g_signal_connect (skeleton, "handle-pause", G_CALLBACK (handle_pause), node);
  g_signal_connect (skeleton, "handle-resume", G_CALLBACK (handle_resume), node);
  g_signal_connect (skeleton, "handle-get-sensors", G_CALLBACK (handle_get_sensors), node);
  g_signal_connect_object (node, "leases-used", G_CALLBACK (on_leases_used), skeleton, 0);
  g_signal_connect_object (node, "state-changed", G_CALLBACK (export_properties), skeleton, 0);
  g_signal_connect_object (node, "capacity-changed", G_CALLBACK (export_properties), skeleton, 0);
  g_signal_connect_object (node, "grid-changed", G_CALLBACK (on_grid_changed), skeleton, 0);
  inf_bus_cache_watch (node, G_DBUS_INTERFACE_SKELETON (skeleton));
  on_grid_changed (node, skeleton);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
