#include "daemon/bus/inf-bus-views.h"

#include "daemon/inf-node-grid.h"
#include "common/inf-db.h"
#include "common/inf-error.h"
#include "grid/job/inf-job-defaults.h"
#include "inf-dbus.h"
#include "grid/submit/inf-job-files.h"
#include "grid/submit/inf-job-log.h"

#include <errno.h>
#include <fcntl.h>
#include <gio/gunixfdlist.h>
#include <string.h>
#include <unistd.h>

#define READ_SIZE_BYTES 65536
#define MAX_LANGUAGE_BYTES 64

/* Completes @invocation with an error if @dictionary is not a valid job spec. */
static InfJobSpec *
take_spec (InfNode *node, GDBusMethodInvocation *invocation, GVariant *dictionary)
{
  GError *error = NULL;
  g_autoptr (InfJobSpec) spec = NULL;

  if (inf_node_ensure_grid (node, &error)
      && (spec = inf_job_spec_from_dictionary (dictionary, &error))
      && inf_job_spec_complete (spec, inf_node_get_tasks (node), &error))
    return g_steal_pointer (&spec);
  g_dbus_method_invocation_take_error (invocation, error);
  return NULL;
}

static gboolean
handle_plan (InfDBusJobs1 *skeleton, GDBusMethodInvocation *invocation, GVariant *dictionary,
             InfNode *node)
{
  g_autoptr (InfJobSpec) spec = take_spec (node, invocation, dictionary);

  if (!spec)
    return TRUE;
  g_autoptr (InfPlan) plan = inf_job_queue_plan (inf_node_get_jobs (node), spec);
  inf_dbus_jobs1_complete_plan (skeleton, invocation, inf_view_describe_plan (plan, spec));
  return TRUE;
}

typedef struct
{
  InfNode *node;
  InfSoftwareFinder *finder;
  InfJobSpec *spec;
  GDBusMethodInvocation *invocation;
  InfCopy *copy;
  gulong closed_handler;
} Preview;

static void
preview_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  const Preview *preview = task_data;
  GError *error = NULL;
  InfPreviewView *value
      = inf_view_describe_preview (preview->finder, preview->spec, preview->copy, &error);

  if (value)
    g_task_return_pointer (task, value, inf_record_unref);
  else
    g_task_return_error (task, error);
}

/* Returns: (transfer floating): @value with the plan, which needs the software's architecture */
static GVariant *
add_plan (InfNode *node, InfJobSpec *spec, InfPreviewView *value)
{
  g_clear_pointer (&spec->software, g_variant_unref);
  if (value->has_software)
    spec->software
        = g_variant_ref_sink (inf_record_to_variant (&inf_software_view_type, &value->software));
  g_autoptr (InfPlan) plan = inf_job_queue_plan (inf_node_get_jobs (node), spec);
  inf_record_update (&inf_plan_view_type, &value->plan, inf_view_describe_plan (plan, spec), NULL);
  return inf_record_to_variant (&inf_preview_view_type, value);
}

static void
on_previewed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Preview *preview = user_data;
  g_autoptr (InfNode) node = preview->node;
  g_autoptr (InfJobSpec) spec = preview->spec;
  GError *error = NULL;
  g_autoptr (InfPreviewView) value = g_task_propagate_pointer (G_TASK (result), &error);

  g_signal_handler_disconnect (g_dbus_method_invocation_get_connection (preview->invocation),
                               preview->closed_handler);
  inf_copy_tracker_end (inf_node_get_storage (node)->copies, preview->copy);
  if (value)
    g_dbus_method_invocation_return_value (
        preview->invocation, g_variant_new ("(@a{sv})", add_plan (node, spec, value)));
  else
    g_dbus_method_invocation_take_error (preview->invocation, error);
}

static gboolean
handle_preview (InfDBusJobs1 *skeleton, GDBusMethodInvocation *invocation, GVariant *dictionary,
                const char *copy_id, InfNode *node)
{
  g_autoptr (InfJobSpec) spec = take_spec (node, invocation, dictionary);
  InfCopy *copy = spec ? inf_bus_begin_copy (node, invocation, copy_id) : NULL;

  if (!copy)
    return TRUE;
  Preview *preview = g_new (Preview, 1);
  *preview = (Preview){
    .node = g_object_ref (node),
    .finder = inf_node_get_storage (node)->software_finder,
    .spec = g_steal_pointer (&spec),
    .invocation = invocation,
    .copy = copy,
    .closed_handler
    = g_signal_connect_swapped (g_dbus_method_invocation_get_connection (invocation), "closed",
                                G_CALLBACK (inf_copy_cancel), copy),
  };
  g_autoptr (GTask) task = g_task_new (NULL, NULL, on_previewed, preview);
  g_task_set_task_data (task, preview, NULL);
  g_task_run_in_thread (task, preview_in_thread);
  return TRUE;
}

static void
on_submission_saved (gboolean is_saved, gpointer user_data)
{
  GDBusMethodInvocation *invocation = user_data;

  if (is_saved)
    g_dbus_method_invocation_return_value (invocation,
                                           g_object_get_data (G_OBJECT (invocation), "reply"));
  else
    g_dbus_method_invocation_return_error_literal (
        invocation, INF_ERROR, INF_ERROR_FAILED,
        "cannot save the job to disk; check the free disk space and daemon.log");
}

typedef struct
{
  InfNode *node;
  GDBusMethodInvocation *invocation;
  InfCopy *copy;
  gulong closed_handler;
} Submission;

/* Replies only after the job is synced to disk, so that it survives a power failure. */
static void
on_submitted (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Submission *submission = user_data;
  g_autoptr (InfNode) node = submission->node;
  GDBusMethodInvocation *invocation = submission->invocation;
  GError *error = NULL;
  g_autoptr (GPtrArray) skipped = NULL;
  g_autoptr (InfJob) job = inf_job_queue_submit_finish (result, &skipped, &error);

  g_signal_handler_disconnect (g_dbus_method_invocation_get_connection (invocation),
                               submission->closed_handler);
  inf_copy_tracker_end (inf_node_get_storage (node)->copies, submission->copy);
  if (!job)
    {
      g_dbus_method_invocation_take_error (invocation, error);
      return;
    }
  g_autofree char **paths = inf_view_list_skipped (skipped);
  GVariant *reply
      = g_variant_ref_sink (g_variant_new ("(s^asu)", job->id_text, paths, skipped->len));
  g_object_set_data_full (G_OBJECT (invocation), "reply", reply, (GDestroyNotify)g_variant_unref);
  inf_db_when_saved (on_submission_saved, invocation);
}

/* Submits the job. Takes ownership of @in, the job's standard input, which may be %NULL. */
static void
submit (GDBusMethodInvocation *invocation, InfNode *node, InfJobSpec *spec, InfJobStdin *in,
        const char *copy_id)
{
  g_autoptr (InfJobStdin) owned = in;
  InfCopy *copy = inf_bus_begin_copy (node, invocation, copy_id);

  if (!copy)
    return;
  Submission *submission = g_new0 (Submission, 1);
  submission->node = g_object_ref (node);
  submission->invocation = invocation;
  submission->copy = copy;
  /* Cancel the submission if the client disconnects. Otherwise a killed client would leave a job
   * that costs credits without the user knowing. */
  submission->closed_handler
      = g_signal_connect_swapped (g_dbus_method_invocation_get_connection (invocation), "closed",
                                  G_CALLBACK (inf_copy_cancel), copy);
  inf_job_queue_submit_async (inf_node_get_jobs (node), spec, g_steal_pointer (&owned), copy,
                              on_submitted, submission);
}

static gboolean
handle_submit (InfDBusJobs1 *skeleton, GDBusMethodInvocation *invocation, GVariant *dictionary,
               const char *copy_id, InfNode *node)
{
  g_autoptr (InfJobSpec) spec = take_spec (node, invocation, dictionary);

  if (spec)
    submit (invocation, node, spec, NULL, copy_id);
  return TRUE;
}

static gboolean
handle_submit_with_input (InfDBusJobs1 *skeleton, GDBusMethodInvocation *invocation,
                          GUnixFDList *fds, GVariant *dictionary, GVariant *handle,
                          gboolean is_needed, const char *copy_id, InfNode *node)
{
  g_autoptr (InfJobSpec) spec = take_spec (node, invocation, dictionary);
  int index = g_variant_get_handle (handle);
  GError *error = NULL;

  if (!spec)
    return TRUE;
  if (!fds || index < 0 || index >= g_unix_fd_list_get_length (fds))
    {
      g_dbus_method_invocation_return_error_literal (
          invocation, INF_ERROR, INF_ERROR_INVALID,
          "the request has no file descriptor for standard input");
      return TRUE;
    }
  int fd = g_unix_fd_list_get (fds, index, &error);
  if (fd < 0)
    {
      g_dbus_method_invocation_take_error (invocation, error);
      return TRUE;
    }
  spec->needs_stdin = is_needed;
  submit (invocation, node, spec, inf_job_stdin_new (fd), copy_id);
  return TRUE;
}

static gboolean
handle_list_tasks (InfDBusJobs1 *skeleton, GDBusMethodInvocation *invocation, const char *language,
                   InfNode *node)
{
  if (strlen (language) > MAX_LANGUAGE_BYTES)
    g_dbus_method_invocation_return_error (invocation, INF_ERROR, INF_ERROR_INVALID,
                                           "the language code is too long");
  else
    inf_dbus_jobs1_complete_list_tasks (
        skeleton, invocation, inf_task_catalog_describe (inf_node_get_tasks (node), language));
  return TRUE;
}

/* The reply to List or ListRange. It is serialized in a thread, because it can hold 1000 jobs. */
typedef struct
{
  GDBusMethodInvocation *invocation;
  gboolean has_total; /* include the total number of jobs (ListRange) */
  GVariant *value;
} ListReply;

static void
reply_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  ListReply *reply_data = task_data;

  g_dbus_method_invocation_return_value (reply_data->invocation, reply_data->value);
  g_task_return_boolean (task, TRUE);
}

static void
on_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree ListReply *reply_data = user_data;
  g_autoptr (GTask) task = g_task_new (NULL, NULL, NULL, NULL);
  GError *error = NULL;
  guint total;
  g_autoptr (GVariant) jobs = inf_view_list_jobs_finish (result, &total, &error);

  if (!jobs)
    {
      g_dbus_method_invocation_take_error (reply_data->invocation, error);
      return;
    }
  reply_data->value = reply_data->has_total ? g_variant_new ("(u@aa{sv})", total, jobs)
                                            : g_variant_new ("(@aa{sv})", jobs);
  g_task_set_task_data (task, g_steal_pointer (&reply_data), g_free);
  g_task_run_in_thread (task, reply_in_thread);
}

static void
list_jobs (GDBusMethodInvocation *invocation, InfNode *node, const char *filter, guint offset,
           guint limit, gboolean has_total)
{
  ListReply *reply_data = g_new0 (ListReply, 1);

  reply_data->invocation = invocation;
  reply_data->has_total = has_total;
  inf_view_list_jobs_async (node, filter, offset, limit, on_listed, reply_data);
}

static gboolean
handle_list (InfDBusJobs1 *skeleton, GDBusMethodInvocation *invocation, const char *filter,
             InfNode *node)
{
  list_jobs (invocation, node, filter, 0, G_MAXUINT, FALSE);
  return TRUE;
}

static gboolean
handle_list_range (InfDBusJobs1 *skeleton, GDBusMethodInvocation *invocation, const char *filter,
                   guint offset, guint limit, InfNode *node)
{
  list_jobs (invocation, node, filter, offset, limit, TRUE);
  return TRUE;
}

/* Completes @invocation with an error if there is no such job. */
static InfJob *
find_job (InfNode *node, GDBusMethodInvocation *invocation, const char *text)
{
  GError *error = NULL;

  if (!inf_bus_require_grid (node, invocation))
    return NULL;
  InfJob *job = inf_job_queue_get (inf_node_get_jobs (node), text, &error);
  if (!job)
    g_dbus_method_invocation_take_error (invocation, error);
  return job;
}

static gboolean
handle_get (InfDBusJobs1 *skeleton, GDBusMethodInvocation *invocation, const char *text,
            InfNode *node)
{
  g_autoptr (InfJob) job = find_job (node, invocation, text);

  if (job)
    inf_dbus_jobs1_complete_get (skeleton, invocation, inf_view_describe_job (node, job, NULL));
  return TRUE;
}

static gboolean
handle_get_spec (InfDBusJobs1 *skeleton, GDBusMethodInvocation *invocation, const char *text,
                 InfNode *node)
{
  g_autoptr (InfJob) job = find_job (node, invocation, text);

  if (job)
    inf_dbus_jobs1_complete_get_spec (skeleton, invocation, inf_job_spec_to_dictionary (job->spec));
  return TRUE;
}

static void
on_cancelled (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GDBusMethodInvocation *invocation = user_data;
  GError *error = NULL;

  if (inf_job_queue_cancel_finish (INF_JOB_QUEUE (source), result, &error))
    g_dbus_method_invocation_return_value (invocation, NULL);
  else
    g_dbus_method_invocation_take_error (invocation, error);
}

static gboolean
handle_cancel (InfDBusJobs1 *skeleton, GDBusMethodInvocation *invocation, const char *text,
               InfNode *node)
{
  g_autoptr (InfJob) job = find_job (node, invocation, text);

  if (job)
    inf_job_queue_cancel_async (inf_node_get_jobs (node), job, NULL, on_cancelled, invocation);
  return TRUE;
}

static gboolean
handle_retry_save (InfDBusJobs1 *skeleton, GDBusMethodInvocation *invocation, const char *text,
                   InfNode *node)
{
  g_autoptr (InfJob) job = find_job (node, invocation, text);
  GError *error = NULL;

  if (!job)
    return TRUE;
  if (inf_job_queue_retry_save (inf_node_get_jobs (node), job, &error))
    inf_dbus_jobs1_complete_retry_save (skeleton, invocation);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

static void
on_files_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GDBusMethodInvocation *invocation = user_data;
  GError *error = NULL;
  g_autoptr (GVariant) files = inf_job_files_list_finish (result, &error);

  if (files)
    g_dbus_method_invocation_return_value (invocation, g_variant_new ("(@a(sts))", files));
  else
    g_dbus_method_invocation_take_error (invocation, error);
}

static void
on_file_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GDBusMethodInvocation *invocation = user_data;
  GError *error = NULL;
  g_autoptr (GBytes) bytes = inf_job_files_read_finish (result, &error);

  if (bytes)
    g_dbus_method_invocation_return_value (
        invocation,
        g_variant_new ("(@ay)", g_variant_new_from_bytes (G_VARIANT_TYPE_BYTESTRING, bytes, TRUE)));
  else
    g_dbus_method_invocation_take_error (invocation, error);
}

/* Completes @invocation with an error if the job does not exist or is not running. */
static InfJobRunner *
find_runner (InfNode *node, GDBusMethodInvocation *invocation, const char *text)
{
  g_autoptr (InfJob) job = find_job (node, invocation, text);
  GError *error = NULL;
  InfJobRunner *runner
      = job ? inf_job_queue_find_runner (inf_node_get_jobs (node), job, &error) : NULL;

  if (error)
    g_dbus_method_invocation_take_error (invocation, error);
  return runner;
}

static gboolean
handle_list_files (InfDBusJobs1 *skeleton, GDBusMethodInvocation *invocation, const char *text,
                   InfNode *node)
{
  InfJobRunner *runner = find_runner (node, invocation, text);

  if (runner)
    inf_job_files_list_async (runner->hosts, on_files_listed, invocation);
  return TRUE;
}

static gboolean
handle_read_file (InfDBusJobs1 *skeleton, GDBusMethodInvocation *invocation, const char *text,
                  const char *host, const char *file, guint64 offset, InfNode *node)
{
  InfJobRunner *runner = find_runner (node, invocation, text);

  if (runner)
    inf_job_files_read_async (runner->hosts, host, file, offset, on_file_read, invocation);
  return TRUE;
}

static gboolean
handle_remove (InfDBusJobs1 *skeleton, GDBusMethodInvocation *invocation, const char *text,
               InfNode *node)
{
  g_autoptr (InfJob) job = find_job (node, invocation, text);
  GError *error = NULL;

  if (!job)
    return TRUE;
  if (inf_job_queue_remove (inf_node_get_jobs (node), job, &error))
    {
      inf_dbus_jobs1_emit_job_removed (skeleton, job->id_text);
      inf_dbus_jobs1_complete_remove (skeleton, invocation);
    }
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

static GVariant *
read_log (const char *path, guint64 offset, GError **error)
{
  g_autofree guint8 *data = g_malloc (READ_SIZE_BYTES);
  int fd = open (path, O_RDONLY | O_CLOEXEC);
  gssize n = 0;

  if (fd >= 0)
    {
      n = offset <= G_MAXINT64 ? pread (fd, data, READ_SIZE_BYTES, (off_t)offset) : 0;
      close (fd);
    }
  else if (errno != ENOENT)
    n = -1;
  if (n < 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "%s", path);
      return NULL;
    }
  return g_variant_new_fixed_array (G_VARIANT_TYPE_BYTE, data, (gsize)n, 1);
}

static gboolean
handle_open_log (InfDBusJobs1 *skeleton, GDBusMethodInvocation *invocation, GUnixFDList *received,
                 const char *text, InfNode *node)
{
  g_autoptr (InfJob) job = find_job (node, invocation, text);
  GError *error = NULL;

  if (!job)
    return TRUE;
  g_autofree char *path = inf_job_runner_dup_log_path (inf_node_get_context (node), job);
  g_autoptr (GUnixFDList) fds = inf_job_log_open_files (path, &error);
  if (fds)
    inf_dbus_jobs1_complete_open_log (
        skeleton, invocation, fds,
        g_variant_new_parsed (g_unix_fd_list_get_length (fds) ? "@ah [0, 1]" : "@ah []"));
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

static gboolean
handle_read_log (InfDBusJobs1 *skeleton, GDBusMethodInvocation *invocation, const char *text,
                 guint64 offset, InfNode *node)
{
  g_autoptr (InfJob) job = find_job (node, invocation, text);
  GError *error = NULL;

  if (!job)
    return TRUE;
  g_autofree char *path = inf_job_runner_dup_log_path (inf_node_get_context (node), job);
  GVariant *data = read_log (path, offset, &error);
  if (data)
    inf_dbus_jobs1_complete_read_log (skeleton, invocation, data);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

static void
on_job_changed (InfJobQueue *jobs, InfJob *job, gpointer user_data)
{
  InfDBusJobs1 *skeleton = user_data;
  InfNode *node = g_object_get_data (G_OBJECT (skeleton), "node");

  if (!g_dbus_interface_skeleton_get_connection (user_data))
    return;
  inf_dbus_jobs1_emit_job_changed (skeleton, job->id_text, inf_view_describe_job (node, job, NULL));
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
  g_signal_connect (skeleton, "handle-plan", G_CALLBACK (handle_plan), node);
  g_signal_connect (skeleton, "handle-preview", G_CALLBACK (handle_preview), node);
  g_signal_connect (skeleton, "handle-submit", G_CALLBACK (handle_submit), node);
  g_signal_connect (skeleton, "handle-submit-with-input", G_CALLBACK (handle_submit_with_input),
                    node);
  g_signal_connect (skeleton, "handle-list-tasks", G_CALLBACK (handle_list_tasks), node);
  g_signal_connect (skeleton, "handle-list", G_CALLBACK (handle_list), node);
  g_signal_connect (skeleton, "handle-list-range", G_CALLBACK (handle_list_range), node);
  g_signal_connect (skeleton, "handle-get-spec", G_CALLBACK (handle_get_spec), node);
  g_signal_connect (skeleton, "handle-get", G_CALLBACK (handle_get), node);
  g_signal_connect (skeleton, "handle-cancel", G_CALLBACK (handle_cancel), node);
  g_signal_connect (skeleton, "handle-retry-save", G_CALLBACK (handle_retry_save), node);
  g_signal_connect (skeleton, "handle-list-files", G_CALLBACK (handle_list_files), node);
  g_signal_connect (skeleton, "handle-read-file", G_CALLBACK (handle_read_file), node);
  g_signal_connect (skeleton, "handle-remove", G_CALLBACK (handle_remove), node);
  g_signal_connect (skeleton, "handle-read-log", G_CALLBACK (handle_read_log), node);
  g_signal_connect (skeleton, "handle-open-log", G_CALLBACK (handle_open_log), node);
  g_signal_connect_object (node, "grid-changed", G_CALLBACK (on_grid_changed), skeleton, 0);
  on_grid_changed (node, skeleton);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
