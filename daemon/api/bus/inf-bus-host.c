#include "daemon/api/bus/inf-bus-views.h"

static void
export_properties (InfNode *node, gpointer user_data)
{
  InfDBusHost1 *skeleton = user_data;
  const char *blocked_reason = inf_node_get_blocked_reason (node);

  inf_dbus_host1_set_policy (
      skeleton, inf_record_to_variant (&inf_settings_type, inf_node_get_settings (node)));
  inf_dbus_host1_set_blocked_reason (skeleton, blocked_reason ? blocked_reason : "");
  inf_dbus_host1_set_gpus (skeleton, inf_view_list_gpus (node));
  inf_dbus_host1_set_state (skeleton, inf_sharing_describe (inf_node_get_sharing (node)));
}

static void
export_guests (InfNode *node, gpointer user_data)
{
  inf_dbus_host1_set_held_jobs (user_data, inf_view_list_guests (node));
}

static void
on_job_changed (InfHostedJobs *jobs, InfHostedJob *job, gpointer user_data)
{
  InfNode *node = g_object_get_data (user_data, "node");

  inf_dbus_host1_emit_lease_changed (user_data, inf_view_describe_lease (node, job));
}

static void
on_leases_used (InfNode *node, gpointer user_data)
{
  InfHostedJobs *jobs = inf_usage_monitor_get_jobs (inf_node_get_resources (node));

  for (guint i = 0; i < jobs->all->len; i++)
    if (((InfHostedJob *)jobs->all->pdata[i])->state == INF_HOST_LEASE_RUNNING)
      on_job_changed (jobs, jobs->all->pdata[i], user_data);
}

static GVariant *
handle_get_sensors (InfNode *node)
{
  return inf_sharing_describe_sensors (inf_node_get_sharing (node));
}

static const InfBusMethod methods[] = {
  { "SetPolicy", G_CALLBACK (inf_ops_set_policy) },
  { "ListLeases", G_CALLBACK (inf_view_list_leases) },
  { "StopLease", G_CALLBACK (inf_ops_stop_lease), INF_BUS_OP },
  { "CallNodes", G_CALLBACK (inf_ops_call_nodes), INF_BUS_OP },
  { "ListChanges", G_CALLBACK (inf_ops_list_changes) },
  { "ReadLeaseLog", G_CALLBACK (inf_ops_read_lease_log) },
  { "Pause", G_CALLBACK (inf_ops_pause) },
  { "Resume", G_CALLBACK (inf_ops_resume) },
  { "GetSensors", G_CALLBACK (handle_get_sensors) },
  { "TestGpus", G_CALLBACK (inf_ops_test_gpus), INF_BUS_OP },
  { "ListPastLeases", G_CALLBACK (inf_view_list_past_leases) },
  { "ListCache", G_CALLBACK (inf_ops_list_cache), INF_BUS_OP },
  { "ClearCache", G_CALLBACK (inf_ops_clear_cache), INF_BUS_OP },
  { NULL },
};

GDBusInterfaceSkeleton *
inf_bus_host_new (InfNode *node)
{
  InfDBusHost1 *skeleton = inf_dbus_host1_skeleton_new ();

  inf_bus_add_methods (skeleton, methods, node, NULL);
  g_object_set_data (G_OBJECT (skeleton), "node", node);
  g_signal_connect_object (node, "leases-used", G_CALLBACK (on_leases_used), skeleton, 0);
  g_signal_connect_object (node, "state-changed", G_CALLBACK (export_properties), skeleton, 0);
  g_signal_connect_object (node, "capacity-changed", G_CALLBACK (export_properties), skeleton, 0);
  g_signal_connect_object (node, "grid-changed", G_CALLBACK (export_properties), skeleton, 0);
  g_signal_connect_object (node, "grid-changed", G_CALLBACK (export_guests), skeleton, 0);
  g_signal_connect_object (node, "standby-changed", G_CALLBACK (export_guests), skeleton, 0);
  g_signal_connect_object (inf_usage_monitor_get_jobs (inf_node_get_resources (node)), "changed",
                           G_CALLBACK (on_job_changed), skeleton, 0);
  export_properties (node, skeleton);
  export_guests (node, skeleton);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
