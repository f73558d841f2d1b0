#include "daemon/bus/inf-bus-views.h"

#include "inf-dbus.h"

static gboolean
handle_list (InfDBusResults1 *skeleton, GDBusMethodInvocation *invocation, InfNode *node)
{
  GError *error = NULL;
  GVariant *results = inf_view_list_results (node, G_MAXUINT, &error);

  if (results)
    inf_dbus_results1_complete_list (skeleton, invocation, results);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

static gboolean
handle_get (InfDBusResults1 *skeleton, GDBusMethodInvocation *invocation, const char *name,
            InfNode *node)
{
  GError *error = NULL;
  GVariant *result = inf_view_describe_result (node, name, &error);

  if (result)
    inf_dbus_results1_complete_get (skeleton, invocation, result);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

/* Verifying, exporting and archiving read whole files, so they run in a thread to keep the node
 * responsive. */
typedef struct
{
  InfResults *results;
  InfCopyTracker *copies; /* borrowed; the node outlives the copy */
  InfCopy *copy;          /* progress of the copy; NULL for Verify and Remove */
  char *name;
  char **outputs; /* the output files to copy; NULL for all */
  char *to;       /* target folder or archive; NULL for Verify and Remove */
  gboolean force;
} Request;

static void
request_free (gpointer data)
{
  Request *request = data;

  inf_results_unref (request->results);
  g_free (request->name);
  g_strfreev (request->outputs);
  g_free (request->to);
  g_free (request);
}

static void
serve_in_thread (InfNode *node, GDBusMethodInvocation *invocation, const char *name,
                 const char *const *outputs, const char *to, gboolean force, InfCopy *copy,
                 GTaskThreadFunc func, GAsyncReadyCallback callback)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, invocation);
  Request *request = g_new0 (Request, 1);

  request->copies = inf_node_get_storage (node)->copies;
  request->copy = copy;
  request->results = inf_results_ref (inf_node_get_storage (node)->results);
  request->name = g_strdup (name);
  request->outputs = g_strdupv ((char **)outputs);
  request->to = g_strdup (to);
  request->force = force;
  g_task_set_task_data (task, request, request_free);
  g_task_run_in_thread (task, func);
}

static void
verify_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  Request *request = task_data;
  GError *error = NULL;
  GPtrArray *files = inf_results_verify (request->results, request->name, &error);

  if (files)
    g_task_return_pointer (task, files, (GDestroyNotify)g_ptr_array_unref);
  else
    g_task_return_error (task, error);
}

static void
on_verified (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GDBusMethodInvocation *invocation = user_data;
  GError *error = NULL;
  g_autoptr (GPtrArray) files = g_task_propagate_pointer (G_TASK (result), &error);
  GVariantBuilder builder;

  if (!files)
    {
      g_dbus_method_invocation_take_error (invocation, error);
      return;
    }
  g_variant_builder_init (&builder, G_VARIANT_TYPE ("a(ss)"));
  for (guint i = 0; i < files->len; i++)
    {
      const InfResultFile *file = files->pdata[i];
      g_variant_builder_add_value (
          &builder, inf_record_to_variant (&inf_output_check_view_type,
                                           &(InfOutputCheckView){ file->path, file->check }));
    }
  g_dbus_method_invocation_return_value (
      invocation, g_variant_new ("(@a(ss))", g_variant_builder_end (&builder)));
}

static gboolean
handle_verify (InfDBusResults1 *skeleton, GDBusMethodInvocation *invocation, const char *name,
               InfNode *node)
{
  serve_in_thread (node, invocation, name, NULL, NULL, FALSE, NULL, verify_in_thread, on_verified);
  return TRUE;
}

static void
export_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  Request *request = task_data;
  GError *error = NULL;
  g_autoptr (InfExportReport) report
      = inf_results_export (request->results, request->name, (const char *const *)request->outputs,
                            request->to, request->force, request->copy, &error);

  if (report)
    g_task_return_pointer (
        task,
        g_variant_ref_sink (g_variant_new ("(@a{sv})", inf_export_report_to_variant (report))),
        (GDestroyNotify)g_variant_unref);
  else
    g_task_return_error (task, error);
}

static void
on_written (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GDBusMethodInvocation *invocation = user_data;
  Request *request = g_task_get_task_data (G_TASK (result));
  GError *error = NULL;
  g_autoptr (GVariant) reply = g_task_propagate_pointer (G_TASK (result), &error);

  inf_copy_tracker_end (request->copies, g_steal_pointer (&request->copy));
  if (!error)
    g_dbus_method_invocation_return_value (invocation, reply);
  else
    g_dbus_method_invocation_take_error (invocation, error);
}

static gboolean
handle_export (InfDBusResults1 *skeleton, GDBusMethodInvocation *invocation, const char *name,
               const char *const *outputs, const char *directory, gboolean force,
               const char *copy_id, InfNode *node)
{
  InfCopy *copy = inf_bus_begin_copy (node, invocation, copy_id);

  if (copy)
    serve_in_thread (node, invocation, name, outputs, directory, force, copy, export_in_thread,
                     on_written);
  return TRUE;
}

static void
archive_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  Request *request = task_data;
  GError *error = NULL;

  if (inf_results_archive (request->results, request->name, request->to, request->copy, &error))
    g_task_return_pointer (task, NULL, NULL);
  else
    g_task_return_error (task, error);
}

static gboolean
handle_archive (InfDBusResults1 *skeleton, GDBusMethodInvocation *invocation, const char *name,
                const char *file, const char *copy_id, InfNode *node)
{
  InfCopy *copy = inf_bus_begin_copy (node, invocation, copy_id);

  if (copy)
    serve_in_thread (node, invocation, name, NULL, file, FALSE, copy, archive_in_thread,
                     on_written);
  return TRUE;
}

static void
remove_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  Request *request = task_data;
  GError *error = NULL;

  if (inf_results_remove (request->results, request->name, &error))
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_error (task, error);
}

static void
on_removed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GDBusMethodInvocation *invocation = user_data;
  GError *error = NULL;

  if (g_task_propagate_boolean (G_TASK (result), &error))
    g_dbus_method_invocation_return_value (invocation, NULL);
  else
    g_dbus_method_invocation_take_error (invocation, error);
}

static gboolean
handle_remove (InfDBusResults1 *skeleton, GDBusMethodInvocation *invocation, const char *name,
               InfNode *node)
{
  serve_in_thread (node, invocation, name, NULL, NULL, FALSE, NULL, remove_in_thread, on_removed);
  return TRUE;
}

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
  g_signal_connect (skeleton, "handle-list", G_CALLBACK (handle_list), node);
  g_signal_connect (skeleton, "handle-get", G_CALLBACK (handle_get), node);
  g_signal_connect (skeleton, "handle-verify", G_CALLBACK (handle_verify), node);
  g_signal_connect (skeleton, "handle-export", G_CALLBACK (handle_export), node);
  g_signal_connect (skeleton, "handle-remove", G_CALLBACK (handle_remove), node);
  g_signal_connect (skeleton, "handle-archive", G_CALLBACK (handle_archive), node);
  g_signal_connect_object (node, "grid-changed", G_CALLBACK (on_grid_changed), skeleton, 0);
  on_grid_changed (node, skeleton);
  watch_folders (node, skeleton);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
