#include "daemon/api/bus/inf-bus-views.h"
#include "daemon/api/ops/inf-ops-table.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-node-name.h"
#include "grid/submit/job/inf-job-status.h"
#include "grid/submit/run/inf-job-log.h"
#include "libinfinity/spec/inf-host-slots.h"

#include <gio/gunixfdlist.h>
#include <sys/socket.h>

#define MAX_LANGUAGE_BYTES 64

static GVariant *
describe_submission (InfNode *node, InfJob *job)
{
  const InfJobFindings *findings = job->findings;
  gssize n_listed = MIN (findings->n_skipped_named, g_strv_length (findings->skipped));

  return g_variant_new ("(s@asu)", job->id_text,
                        g_variant_new_strv ((const char *const *)findings->skipped, n_listed),
                        findings->n_skipped_named);
}

static void
handle_submit (InfOp *op, GVariant *dictionary, const char *copy_id, GError **error)
{
  g_autoptr (InfJobSpec) spec = inf_ops_read_spec (op->node, dictionary, error);

  if (spec)
    inf_ops_submit (op, spec, NULL, FALSE, copy_id, describe_submission, error);
}

static void
handle_submit_with_input (InfOp *op, GUnixFDList *fds, GVariant *dictionary, GVariant *handle,
                          gboolean is_needed, const char *copy_id, GError **error)
{
  g_autoptr (InfJobSpec) spec = inf_ops_read_spec (op->node, dictionary, error);
  int index = g_variant_get_handle (handle), fd;

  if (!spec)
    return;
  spec->is_attached = TRUE;
  if (!fds || index < 0 || index >= g_unix_fd_list_get_length (fds))
    inf_error_set (error, INF_ERROR_INVALID,
                   "the request has no file descriptor for standard input");
  else if ((fd = g_unix_fd_list_get (fds, index, error)) >= 0)
    inf_ops_submit (op, spec, inf_job_stdin_new (fd), is_needed, copy_id, describe_submission,
                    error);
}

static GVariant *
handle_list_tasks (InfNode *node, const char *language, GError **error)
{
  if (strlen (language) <= MAX_LANGUAGE_BYTES)
    return inf_builtin_catalog_describe (inf_node_get_builtins (node), language);
  inf_error_set (error, INF_ERROR_INVALID, "the language code is too long");
  return NULL;
}

/* A job stores its hosts by id. Restores each name that still refers to the same member. */
static void
restore_names (const InfMembership *membership, char **entries)
{
  for (char **entry = entries; *entry; entry++)
    {
      guint slots;
      g_autofree char *text = inf_host_slots_parse (*entry, &slots);
      InfPeerId id;
      const InfMember *member
          = inf_peer_id_from_text (text, &id) ? inf_membership_lookup (membership, &id) : NULL;

      if (member && !member->is_removed && !strchr (member->name, ':')
          && inf_node_name_resolve (membership, member->name, &id, NULL)
          && inf_peer_id_equal (&id, &member->id))
        inf_set_string (entry, g_strconcat (member->name, *entry + strlen (text), NULL));
    }
}

static GVariant *
handle_get_spec (InfNode *node, const char *text, GError **error)
{
  g_autoptr (InfJob) job = inf_ops_find_job (node, text, error);

  if (!job)
    return NULL;
  /* A client that repeats the job does not wait for it as 'infinity run' did, and needs a new
   * quote. --unencrypted applies to one job only. */
  g_autoptr (InfJobSpec) spec = inf_job_spec_copy (job->spec);
  spec->is_attached = FALSE;
  spec->stdout_columns = 0;
  spec->stderr_columns = 0;
  spec->has_max_cost = FALSE;
  spec->max_cost_ucredits = 0;
  spec->is_unencrypted = FALSE;
  spec->needs_stdin = inf_job_needs_stdin (job);
  /* These have been met, and their jobs may have been removed since. */
  if (inf_job_get_state (job) == INF_JOB_DONE)
    inf_set_strv (&spec->after, g_new0 (char *, 1));
  restore_names (inf_node_get_account (node)->membership, spec->hosts);
  return inf_job_spec_to_dictionary (spec);
}

static gboolean
remove_jobs (InfOp *op, const GPtrArray *jobs, GError **error)
{
  if (!inf_job_queue_remove (inf_node_get_jobs (op->node), jobs, error))
    return FALSE;
  for (guint i = 0; i < jobs->len; i++)
    inf_dbus_jobs1_emit_job_removed (op->context, ((InfJob *)jobs->pdata[i])->id_text);
  return TRUE;
}

static void
handle_remove (InfOp *op, const char *text, GError **error)
{
  g_autoptr (GPtrArray) jobs = inf_record_list_new ();
  InfJob *job = inf_ops_find_job (op->node, text, error);

  if (!job)
    return;
  g_ptr_array_add (jobs, job);
  if (remove_jobs (op, jobs, error))
    inf_op_return (op, NULL, NULL);
}

static void
handle_remove_many (InfOp *op, const char *const *texts, GError **error)
{
  g_autoptr (GPtrArray) jobs = inf_record_list_new ();
  g_autoptr (GHashTable) ids = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);

  if (!inf_view_require_grid (op->node, error))
    return;
  if (g_strv_length ((char **)texts) > INF_JOBS_MAX_REMOVED)
    {
      inf_error_set (error, INF_ERROR_TOO_LARGE, "cannot remove more than %d jobs at once",
                     INF_JOBS_MAX_REMOVED);
      return;
    }
  for (; *texts; texts++)
    {
      g_autoptr (GError) problem = NULL;
      g_autoptr (InfJob) job = inf_ops_find_job (op->node, *texts, &problem);

      if (!job && !inf_error_is_not_found (problem))
        {
          g_propagate_error (error, g_steal_pointer (&problem));
          return;
        }
      /* The name of a removed job, such as sim-1, may be the prefix of another. */
      bool is_exact
          = job && (g_str_equal (*texts, job->name) || g_str_equal (*texts, job->id_text));
      if (!is_exact || g_hash_table_contains (ids, job->id_text))
        continue;
      g_hash_table_add (ids, g_strdup (job->id_text));
      g_ptr_array_add (jobs, g_steal_pointer (&job));
    }
  if (remove_jobs (op, jobs, error))
    inf_op_return (op, g_variant_new_uint32 (jobs->len), NULL);
}

static void
handle_open_log (InfOp *op, GUnixFDList *received, const char *text, GError **error)
{
  g_autofree char *path = inf_ops_find_job_log (op->node, text, error);
  g_autoptr (GUnixFDList) fds = path ? inf_job_log_open_files (path, error) : NULL;

  op->fds = fds;
  if (fds)
    inf_op_return (
        op, g_variant_new_parsed (g_unix_fd_list_get_length (fds) ? "@ah [0, 1]" : "@ah []"), NULL);
}

static void
on_channel_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOp *op = user_data;
  GError *error = NULL;
  g_autoptr (InfLinkChannel) channel = inf_job_net_member_access_finish (result, &error);
  int ends[2];

  if (channel && socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0)
    {
      inf_error_set_errno (&error, INF_ERROR_FAILED, "cannot create a socket");
      inf_link_channel_close (channel);
    }
  else if (channel)
    {
      inf_link_channel_attach (channel, &(InfSplice){ ends[0], ends[0] });
      /* An end of file would wait behind input that the command does not read. */
      g_signal_connect_object (g_dbus_method_invocation_get_connection (op->call), "closed",
                               G_CALLBACK (inf_link_channel_close), channel, G_CONNECT_SWAPPED);
      op->fds = inf_op_own (op, g_unix_fd_list_new_from_array (&ends[1], 1), g_object_unref);
    }
  inf_op_return (op, error ? NULL : g_variant_new_handle (0), error);
}

static void
handle_open_channel (InfOp *op, GUnixFDList *received, const char *text, GError **error)
{
  g_autoptr (InfJob) job = inf_ops_find_job (op->node, text, error);
  InfActiveJob *active
      = job ? inf_job_queue_find_active (inf_node_get_jobs (op->node), job, error) : NULL;

  if (!active)
    return;
  InfJobRunner *runner = inf_active_job_get_runner (active);
  InfJobNetMember *member = runner ? inf_job_program_get_net_member (runner->program) : NULL;
  const InfRun *run = inf_job_get_run (job);
  InfJobState state = inf_job_get_state (job);
  g_autoptr (InfCause) suspension = inf_job_describe_suspension (job, g_get_real_time ());
  g_autofree char *suspension_text = inf_cause_explain (suspension, INF_CAUSE_STYLE_MESSAGE);
  if (suspension)
    inf_error_set (error, INF_ERROR_BUSY, "job %s is %s", job->name, suspension_text);
  else if (state < INF_JOB_LAUNCHING)
    inf_error_set (error, INF_ERROR_BUSY,
                   "job %s has not started yet; try again when it is running", job->name);
  else if (state == INF_JOB_RUNNING && run && run->is_foreign && !run->is_kept)
    inf_job_net_access_async (inf_node_get_context (op->node)->net, run->public_id,
                              &((InfJobHost *)run->hosts->pdata[0])->peer_id, NULL,
                              on_channel_opened, op);
  else if (state > INF_JOB_RUNNING || !member)
    inf_error_set (error, INF_ERROR_BUSY, "job %s is no longer running", job->name);
  else
    inf_job_net_member_access_async (member, on_channel_opened, op);
}

static void
handle_open_task_table (InfOp *op, GUnixFDList *received, const char *text, const char *state,
                        GError **error)
{
  inf_ops_open_task_table (op, text, state, error);
}

static void
handle_open_table (InfOp *op, GUnixFDList *received, const char *project, const char *const *jobs,
                   const char *sort, const char *format, GError **error)
{
  inf_ops_open_table (op, &(InfTableRequest){ project, jobs, sort, format, G_MAXUINT }, error);
}

static const InfBusMethod methods[] = {
  { "Plan", G_CALLBACK (inf_ops_plan), INF_BUS_OP },
  { "Diff", G_CALLBACK (inf_ops_diff), INF_BUS_OP },
  { "Inspect", G_CALLBACK (inf_ops_inspect), INF_BUS_OP },
  { "Preview", G_CALLBACK (inf_ops_preview), INF_BUS_OP },
  { "ListMissing", G_CALLBACK (inf_ops_list_missing), INF_BUS_OP },
  { "Approve", G_CALLBACK (inf_ops_approve), INF_BUS_OP },
  { "ListPlaces", G_CALLBACK (inf_ops_list_places), INF_BUS_OP },
  { "AddPlaces", G_CALLBACK (inf_ops_add_places), INF_BUS_OP },
  { "RemovePlaces", G_CALLBACK (inf_ops_remove_places), INF_BUS_OP },
  { "Submit", G_CALLBACK (handle_submit), INF_BUS_OP },
  { "SubmitWithInput", G_CALLBACK (handle_submit_with_input), INF_BUS_OP },
  { "ListTasks", G_CALLBACK (handle_list_tasks) },
  { "List", G_CALLBACK (inf_ops_list_jobs), INF_BUS_LARGE_OP },
  { "ListRange", G_CALLBACK (inf_ops_list_job_range), INF_BUS_LARGE_OP },
  { "ListFields", G_CALLBACK (inf_ops_list_job_fields), INF_BUS_LARGE_OP },
  { "ListSummaries", G_CALLBACK (inf_ops_list_job_summaries), INF_BUS_LARGE_OP },
  { "GetSpec", G_CALLBACK (handle_get_spec) },
  { "Get", G_CALLBACK (inf_ops_get_job) },
  { "GetSummary", G_CALLBACK (inf_ops_summarize_job), INF_BUS_OP },
  { "GetStandby", G_CALLBACK (inf_view_describe_standby) },
  { "Cancel", G_CALLBACK (inf_ops_cancel_job), INF_BUS_OP },
  { "Extend", G_CALLBACK (inf_ops_extend_job), INF_BUS_OP },
  { "Retry", G_CALLBACK (inf_ops_retry_job), INF_BUS_OP },
  { "OpenLog", G_CALLBACK (handle_open_log), INF_BUS_OP },
  { "ListFiles", G_CALLBACK (inf_ops_list_job_files), INF_BUS_OP },
  { "ReadFile", G_CALLBACK (inf_ops_read_job_file), INF_BUS_OP },
  { "OpenChannel", G_CALLBACK (handle_open_channel), INF_BUS_OP },
  { "ListArrayTasks", G_CALLBACK (inf_ops_list_array_tasks), INF_BUS_LARGE_OP },
  { "OpenTaskTable", G_CALLBACK (handle_open_task_table), INF_BUS_OP },
  { "OpenTable", G_CALLBACK (handle_open_table), INF_BUS_OP },
  { "ReadTaskLog", G_CALLBACK (inf_ops_read_task_log) },
  { "CancelTasks", G_CALLBACK (inf_ops_cancel_tasks), INF_BUS_OP },
  { "Remove", G_CALLBACK (handle_remove), INF_BUS_OP },
  { "RemoveMany", G_CALLBACK (handle_remove_many), INF_BUS_OP },
  { NULL },
};

static void
on_job_changed (InfJobQueue *jobs, InfJob *job, gpointer user_data)
{
  InfDBusJobs1 *skeleton = user_data;
  InfNode *node = g_object_get_data (G_OBJECT (skeleton), "node");

  if (!g_dbus_interface_skeleton_get_connection (user_data))
    return;
  inf_dbus_jobs1_emit_job_changed (skeleton, job->id_text, inf_view_describe_job (node, job));
}

static void
on_log_grew (InfJobQueue *jobs, InfJob *job, guint64 size_bytes, gpointer user_data)
{
  inf_dbus_jobs1_emit_log_appended (user_data, job->id_text, size_bytes);
}

static void
on_grid_changed (InfNode *node, gpointer user_data)
{
  InfJobQueue *jobs = inf_node_get_jobs (node);

  if (!jobs)
    return;
  g_signal_connect_object (jobs, "job-changed", G_CALLBACK (on_job_changed), user_data, 0);
  g_signal_connect_object (jobs, "log-grew", G_CALLBACK (on_log_grew), user_data, 0);
}

GDBusInterfaceSkeleton *
inf_bus_jobs_new (InfNode *node)
{
  InfDBusJobs1 *skeleton = inf_dbus_jobs1_skeleton_new ();

  g_object_set_data (G_OBJECT (skeleton), "node", node);
  inf_bus_add_methods (skeleton, methods, node, skeleton);
  g_signal_connect_object (node, "grid-changed", G_CALLBACK (on_grid_changed), skeleton, 0);
  on_grid_changed (node, skeleton);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
