#include "daemon/api/bus/inf-bus-views.h"

static void
handle_list (InfOp *op, GError **error)
{
  inf_ops_list_results (op, G_MAXUINT, error);
}

static const InfBusMethod methods[] = {
  { "List", G_CALLBACK (handle_list), INF_BUS_OP },
  { "ListSummaries", G_CALLBACK (inf_ops_summarize_results), INF_BUS_OP },
  { "Get", G_CALLBACK (inf_ops_get_result), INF_BUS_OP },
  { "Verify", G_CALLBACK (inf_ops_verify_result), INF_BUS_OP },
  { "Export", G_CALLBACK (inf_ops_export_result), INF_BUS_OP },
  { "GetOffer", G_CALLBACK (inf_ops_get_output_offer), INF_BUS_OP },
  { "Deliver", G_CALLBACK (inf_ops_deliver_outputs), INF_BUS_OP },
  { "Decline", G_CALLBACK (inf_ops_decline_outputs), INF_BUS_OP },
  { "Remove", G_CALLBACK (inf_ops_remove_result), INF_BUS_OP },
  { NULL },
};

static gboolean
has_result (InfNode *node, InfJob *job)
{
  g_autofree char *folder = inf_results_get_path (inf_node_get_storage (node)->results, job->name);
  g_autofree char *manifest = g_build_filename (folder, INF_RESULTS_MANIFEST, NULL);

  return g_file_test (manifest, G_FILE_TEST_EXISTS);
}

/* Emits ResultChanged once a finished job's result has been saved. */
static void
on_job_changed (InfJobQueue *jobs, InfJob *job, gpointer user_data)
{
  InfNode *node = g_object_get_data (user_data, "node");

  if (inf_job_is_finished (job) && !inf_job_queue_is_finishing (jobs, job)
      && has_result (node, job))
    inf_dbus_results1_emit_result_changed (user_data, job->name);
}

static void
on_grid_changed (InfNode *node, gpointer user_data)
{
  InfJobQueue *jobs = inf_node_get_jobs (node);

  if (jobs)
    g_signal_connect_object (jobs, "job-changed", G_CALLBACK (on_job_changed), user_data, 0);
}

/* Notifies clients when a job's result disappears. Results are ordinary folders, which the user
 * can delete or move at any time. */
static void
on_folder_changed (GFileMonitor *monitor, GFile *file, GFile *other, GFileMonitorEvent event,
                   gpointer user_data)
{
  g_autofree char *name = g_file_get_basename (file);

  if (event == G_FILE_MONITOR_EVENT_DELETED || event == G_FILE_MONITOR_EVENT_MOVED_OUT
      || event == G_FILE_MONITOR_EVENT_RENAMED)
    inf_dbus_results1_emit_result_changed (user_data, name);
}

static void
watch_folders (InfNode *node, InfDBusResults1 *skeleton)
{
  g_autofree char *path = inf_results_get_path (inf_node_get_storage (node)->results, "");
  g_autoptr (GFile) file = g_file_new_for_path (path);
  g_autoptr (GError) error = NULL;
  GFileMonitor *monitor = g_file_monitor_directory (file, G_FILE_MONITOR_WATCH_MOVES, NULL, &error);

  if (!monitor)
    {
      g_info ("cannot watch the results folder for removals: %s", error->message);
      return;
    }
  g_signal_connect_object (monitor, "changed", G_CALLBACK (on_folder_changed), skeleton, 0);
  g_object_set_data_full (G_OBJECT (skeleton), "monitor", monitor, g_object_unref);
}

GDBusInterfaceSkeleton *
inf_bus_results_new (InfNode *node)
{
  InfDBusResults1 *skeleton = inf_dbus_results1_skeleton_new ();

  g_object_set_data (G_OBJECT (skeleton), "node", node);
  inf_bus_add_methods (skeleton, methods, node, NULL);
  g_signal_connect_object (node, "grid-changed", G_CALLBACK (on_grid_changed), skeleton, 0);
  on_grid_changed (node, skeleton);
  watch_folders (node, skeleton);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
