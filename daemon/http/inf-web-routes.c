#include "daemon/http/inf-http-body.h"
#include "daemon/http/inf-web-private.h"
#include "daemon/http/inf-web-upload.h"

#include "daemon/inf-node-grid.h"
#include "common/inf-db.h"
#include "common/inf-activation.h"
#include "common/inf-error.h"
#include "common/inf-job-file.h"
#include "daemon/views/inf-views.h"
#include "grid/job/inf-job-defaults.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define MAX_LISTED 1000
/* The health response is cached, so that unauthenticated clients cannot keep the main loop busy. */
#define HEALTH_CACHE_MS 100

static InfNode *
node_of (gpointer web)
{
  return ((InfWeb *)web)->node;
}

/* Responds with @value, or with @error if @value is %NULL. Consumes a floating @value and takes
 * @error. */
static void
respond_with_value (InfHttpCall *call, const InfRecordType *type, GVariant *value, GError *error)
{
  if (value)
    inf_http_call_respond_record (call, 200, type, value);
  else
    inf_http_call_respond_error (call, error);
}

/* This route is public, so it reveals only that the main loop is running. */
static void
handle_health (InfHttpCall *call, gpointer web)
{
  static const char text[] = "{\"status\": \"ok\"}\n";

  inf_http_call_respond_text (call, 200, "application/json",
                              g_bytes_new_static (text, strlen (text)));
}

static void
handle_node (InfHttpCall *call, gpointer web)
{
  inf_http_call_respond_record (call, 200, &inf_node_view_type,
                                inf_view_describe_node (node_of (web)));
}

static void
handle_metrics (InfHttpCall *call, gpointer web)
{
  char *text = inf_web_metrics_to_text (node_of (web));

  inf_http_call_respond_text (call, 200, "text/plain; version=0.0.4; charset=utf-8",
                              g_bytes_new_take (text, strlen (text)));
}

static void
handle_peers (InfHttpCall *call, gpointer web)
{
  GError *error = NULL;
  GVariant *peers = inf_view_list_peers (node_of (web), &error);

  respond_with_value (call, NULL, peers, error);
}

static void
handle_peer (InfHttpCall *call, gpointer web)
{
  GError *error = NULL;
  g_autoptr (InfPeerInfo) info
      = inf_node_find_peer (node_of (web), inf_http_call_get_name (call), &error);

  respond_with_value (call, NULL, info ? inf_view_describe_peer (info) : NULL, error);
}

static void
handle_leases (InfHttpCall *call, gpointer web)
{
  inf_http_call_respond (call, 200, inf_view_list_leases (node_of (web)));
}

static void
on_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfHttpCall *call = user_data;
  GError *error = NULL;
  guint total;
  g_autoptr (GVariant) jobs = inf_view_list_jobs_finish (result, &total, &error);

  if (jobs)
    {
      g_autofree char *count = g_strdup_printf ("%u", total);
      inf_http_call_set_header (call, "X-Total-Count", count);
    }
  respond_with_value (call, &inf_job_view_type, jobs, error);
}

static gboolean
read_paging (InfHttpCall *call, guint *offset, guint *limit, GError **error)
{
  return inf_http_call_get_number (call, "offset", offset, error)
         && inf_http_call_get_number (call, "limit", limit, error);
}

static void
handle_jobs (InfHttpCall *call, gpointer web)
{
  const char *state = inf_http_call_get_query (call, "state");
  guint offset = 0, limit = MAX_LISTED;
  GError *error = NULL;

  if (read_paging (call, &offset, &limit, &error))
    inf_view_list_jobs_async (node_of (web), state ? state : "", offset, limit, on_listed, call);
  else
    inf_http_call_respond_error (call, error);
}

static InfJob *
find_job (InfHttpCall *call, InfNode *node, GError **error)
{
  return inf_view_require_grid (node, error)
             ? inf_job_queue_get (inf_node_get_jobs (node), inf_http_call_get_name (call), error)
             : NULL;
}

static void
handle_job (InfHttpCall *call, gpointer web)
{
  GError *error = NULL;
  g_autoptr (InfJob) job = find_job (call, node_of (web), &error);

  respond_with_value (call, &inf_job_view_type,
                      job ? inf_view_describe_job (node_of (web), job, NULL) : NULL, error);
}

static void
handle_tasks (InfHttpCall *call, gpointer web)
{
  inf_http_call_respond (call, 200,
                         inf_task_catalog_describe (inf_node_get_tasks (node_of (web)), ""));
}

typedef struct
{
  InfHttpCall *call;
  InfNode *node;
  InfCopy *copy;
  InfWebUpload *upload; /* nullable */
  GVariant *job;
} Submission;

static void
on_submission_saved (gboolean is_saved, gpointer user_data)
{
  g_autofree Submission *submission = user_data;
  g_autoptr (GVariant) job = submission->job;

  if (is_saved)
    inf_http_call_respond_record (submission->call, 201, &inf_job_view_type, job);
  else
    inf_http_call_respond_error (
        submission->call,
        g_error_new_literal (
            INF_ERROR, INF_ERROR_FAILED,
            "cannot save the job to disk; check the free disk space and daemon.log"));
}

/* Responds only after the job is synced to disk, so that it survives a power failure. */
static void
on_submitted (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Submission *submission = user_data;
  g_autoptr (InfNode) node = submission->node;
  GError *error = NULL;
  g_autoptr (GPtrArray) skipped = NULL;
  g_autoptr (InfJob) job = inf_job_queue_submit_finish (result, &skipped, &error);

  inf_copy_tracker_end (inf_node_get_storage (node)->copies, submission->copy);
  g_clear_pointer (&submission->upload, inf_web_upload_free);
  if (!job)
    {
      inf_http_call_respond_error (submission->call, error);
      return;
    }
  g_autofree char *location = g_strconcat ("/api/jobs/", job->id_text, NULL);
  inf_http_call_set_header (submission->call, "Location", location);
  submission->job = g_variant_ref_sink (inf_view_describe_job (node, job, skipped));
  inf_db_when_saved (on_submission_saved, g_steal_pointer (&submission));
}

static Submission *
submission_new (InfHttpCall *call, gpointer web)
{
  Submission *submission = g_new0 (Submission, 1);

  submission->call = call;
  submission->node = g_object_ref (node_of (web));
  return submission;
}

/* Looks program names up, as the other clients do before they submit. The daemon's own
 * environment is never passed on: the request has `software-env`, or gets the default PATH. The
 * token's holder can send any of the user's files as an input, so software paths are not
 * restricted either. */
static gboolean
complete_spec (InfJobSpec *spec, const InfTaskCatalog *tasks, GError **error)
{
  static const char *const empty[] = { NULL };
  g_autoptr (GError) missing = NULL;

  if (inf_activation_is_used (spec) && !inf_task_catalog_find (tasks, spec->program))
    {
      if (spec->activate && !inf_activation_put (spec, empty, error))
        return FALSE;
      if (!inf_activation_resolve_programs (spec, &missing))
        return inf_error_set (error, INF_ERROR_INVALID,
                              "%s; set 'no-software' for a program that is installed on the hosts",
                              missing->message);
    }
  return inf_job_spec_complete (spec, tasks, error);
}

/* Submits @spec, or responds with @error if it is %NULL. Takes @submission and @error. */
static void
submit (Submission *submission, InfJobSpec *spec, GError *error)
{
  InfNode *node = submission->node;
  gboolean is_valid = spec && inf_node_ensure_grid (node, &error)
                      && complete_spec (spec, inf_node_get_tasks (node), &error);

  submission->copy
      = is_valid ? inf_copy_tracker_begin (inf_node_get_storage (node)->copies, NULL, "", &error)
                 : NULL;
  if (submission->copy)
    {
      inf_job_queue_submit_async (inf_node_get_jobs (node), spec, NULL, submission->copy,
                                  on_submitted, submission);
      return;
    }
  inf_web_upload_free (submission->upload);
  inf_http_call_respond_error (submission->call, error);
  g_object_unref (node);
  g_free (submission);
}

static void
handle_submit (InfHttpCall *call, gpointer web)
{
  JsonObject *object = inf_http_call_get_object (call);
  GError *error = NULL;
  gsize size_bytes;
  const char *text = g_bytes_get_data (inf_http_call_get_body (call), &size_bytes);
  g_autoptr (InfJobSpec) spec
      = object ? inf_http_body_read_job (object, &error)
               : inf_job_file_parse (text ? text : "", size_bytes, "/", &error);

  submit (submission_new (call, web), spec, error);
}

static void
on_upload_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Submission *submission = user_data;
  GError *error = NULL;

  submission->upload = inf_web_upload_read_finish (result, &error);
  submit (submission, submission->upload ? submission->upload->spec : NULL, error);
}

static void
handle_upload (InfHttpCall *call, gpointer web)
{
  inf_web_upload_read_async (inf_http_call_get_header (call, "content-type"),
                             inf_http_call_get_body (call), on_upload_read,
                             submission_new (call, web));
}

static void
on_cancelled (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GError *error = NULL;

  if (inf_job_queue_cancel_finish (INF_JOB_QUEUE (source), result, &error))
    inf_http_call_respond_text (user_data, 204, "text/plain", g_bytes_new (NULL, 0));
  else
    inf_http_call_respond_error (user_data, error);
}

static void
handle_cancel (InfHttpCall *call, gpointer web)
{
  GError *error = NULL;
  g_autoptr (InfJob) job = find_job (call, node_of (web), &error);

  if (job)
    inf_job_queue_cancel_async (inf_node_get_jobs (node_of (web)), job, NULL, on_cancelled, call);
  else
    inf_http_call_respond_error (call, error);
}

static void
handle_log (InfHttpCall *call, gpointer web)
{
  InfNode *node = node_of (web);
  GError *error = NULL;
  g_autoptr (InfJob) job = find_job (call, node, &error);
  struct stat status;

  if (!job)
    {
      inf_http_call_respond_error (call, error);
      return;
    }
  g_autofree char *path = inf_job_runner_dup_log_path (inf_node_get_context (node), job);
  int fd = open (path, O_RDONLY | O_CLOEXEC);
  if (fd >= 0 && fstat (fd, &status) == 0)
    inf_http_call_respond_file (call, "text/plain; charset=utf-8", fd, (guint64)status.st_size);
  else
    inf_http_call_respond_text (call, 200, "text/plain; charset=utf-8", g_bytes_new (NULL, 0));
}

static void
handle_results (InfHttpCall *call, gpointer web)
{
  guint limit = MAX_LISTED;
  GError *error = NULL;
  GVariant *results = inf_http_call_get_number (call, "limit", &limit, &error)
                          ? inf_view_list_results (node_of (web), limit, &error)
                          : NULL;

  respond_with_value (call, &inf_result_view_type, results, error);
}

static void
handle_result (InfHttpCall *call, gpointer web)
{
  GError *error = NULL;
  GVariant *result
      = inf_view_describe_result (node_of (web), inf_http_call_get_name (call), &error);

  respond_with_value (call, &inf_result_view_type, result, error);
}

/* Sends the file as an attachment, so that a browser never renders a job's output as one of our
 * pages. */
void
inf_web_send_attachment (InfHttpCall *call, const char *name, int fd, guint64 size_bytes)
{
  g_autofree char *base = g_path_get_basename (name);
  g_autofree char *escaped = g_uri_escape_string (base, NULL, FALSE);
  g_autofree char *disposition = g_strconcat ("attachment; filename*=UTF-8''", escaped, NULL);

  inf_http_call_set_header (call, "Content-Disposition", disposition);
  inf_http_call_respond_file (call, INF_WEB_BYTES_TYPE, fd, size_bytes);
}

static void
handle_output (InfHttpCall *call, gpointer web)
{
  const char *path = inf_http_call_get_query (call, "name");
  GError *error = NULL;
  guint64 size_bytes = 0;
  int fd = inf_results_open_output (inf_node_get_storage (node_of (web))->results,
                                    inf_http_call_get_name (call), path ? path : "", &size_bytes,
                                    &error);

  if (fd >= 0)
    inf_web_send_attachment (call, path, fd, size_bytes);
  else
    inf_http_call_respond_error (call, error);
}

static void
handle_credits (InfHttpCall *call, gpointer web)
{
  InfCreditsView credits = inf_view_get_credits (node_of (web));

  inf_http_call_respond (call, 200, inf_record_to_variant (&inf_credits_view_type, &credits));
}

static void
handle_credit_history (InfHttpCall *call, gpointer web)
{
  guint offset = 0, limit = MAX_LISTED;
  GError *error = NULL;
  GVariant *entries = read_paging (call, &offset, &limit, &error)
                          ? inf_view_list_transactions (node_of (web), offset, limit, &error)
                          : NULL;

  respond_with_value (call, NULL, entries, error);
}

/* The first matching route is used. A test checks this list against openapi.json. */
const InfHttpRoute inf_web_routes[] = {
  { "GET", "/", INF_WEB_CALLER_ANONYMOUS, NULL, inf_web_handle_page },
  { "GET", "/page/{part}", INF_WEB_CALLER_ANONYMOUS, NULL, inf_web_handle_asset },
  { "GET", "/metrics", INF_WEB_CALLER_OWNER, NULL, handle_metrics },
  { "GET", "/api/openapi.json", INF_WEB_CALLER_OWNER, NULL, inf_web_handle_openapi },
  { "GET", "/api/node", INF_WEB_CALLER_OWNER, NULL, handle_node },
  { "GET", "/api/node/health", INF_WEB_CALLER_ANONYMOUS, NULL, handle_health, HEALTH_CACHE_MS },
  { "GET", "/api/node/resources", INF_WEB_CALLER_OWNER, NULL, inf_web_handle_resources },
  { "GET", "/api/node/resources/find", INF_WEB_CALLER_OWNER, NULL, inf_web_handle_find_resources },
  { "GET", "/api/node/resources/{hash}", INF_WEB_CALLER_OWNER, NULL, inf_web_handle_resource },
  { "GET", "/api/peers", INF_WEB_CALLER_OWNER, NULL, handle_peers },
  { "GET", "/api/peers/{peer}", INF_WEB_CALLER_OWNER, NULL, handle_peer },
  { "GET", "/api/leases", INF_WEB_CALLER_OWNER, NULL, handle_leases },
  { "GET", "/api/tasks", INF_WEB_CALLER_OWNER, NULL, handle_tasks },
  { "POST", "/api/uploads", INF_WEB_CALLER_OWNER, INF_WEB_UPLOAD_TYPE, handle_upload, 0,
    INF_WEB_UPLOAD_MAX_BYTES },
  { "GET", "/api/jobs", INF_WEB_CALLER_OWNER, NULL, handle_jobs },
  { "POST", "/api/jobs", INF_WEB_CALLER_OWNER, "application/x-infinity-job", handle_submit },
  { "GET", "/api/jobs/{job}", INF_WEB_CALLER_OWNER, NULL, handle_job },
  { "DELETE", "/api/jobs/{job}", INF_WEB_CALLER_OWNER, NULL, handle_cancel },
  { "GET", "/api/jobs/{job}/log", INF_WEB_CALLER_OWNER, NULL, handle_log },
  { "GET", "/api/results", INF_WEB_CALLER_OWNER, NULL, handle_results },
  { "GET", "/api/results/{result}", INF_WEB_CALLER_OWNER, NULL, handle_result },
  { "GET", "/api/results/{result}/output", INF_WEB_CALLER_OWNER, NULL, handle_output },
  { "GET", "/api/credits", INF_WEB_CALLER_OWNER, NULL, handle_credits },
  { "GET", "/api/credits/history", INF_WEB_CALLER_OWNER, NULL, handle_credit_history },
  { "GET", "/api/table", INF_WEB_CALLER_OWNER, NULL, inf_web_handle_table },
  { "GET", "/api/table/keys", INF_WEB_CALLER_OWNER, NULL, inf_web_handle_keys },
  { "GET", "/api/table/{+key}", INF_WEB_CALLER_OWNER, NULL, inf_web_handle_entry },
  { "PUT", "/api/table/{+key}", INF_WEB_CALLER_OWNER, INF_WEB_BYTES_TYPE, inf_web_handle_put },
  { "DELETE", "/api/table/{+key}", INF_WEB_CALLER_OWNER, NULL, inf_web_handle_delete },
  { "POST", "/api/supernode/register", INF_WEB_CALLER_NODE, NULL, inf_web_handle_register },
  { "GET", "/api/supernode/search", INF_WEB_CALLER_NODE, NULL, inf_web_handle_search },
  { "GET", "/api/supernode/search/{hash}", INF_WEB_CALLER_NODE, NULL, inf_web_handle_search_hash },
  { "GET", "/api/supernode/alive", INF_WEB_CALLER_NODE, NULL, inf_web_handle_list_alive },
  { "POST", "/api/supernode/alive", INF_WEB_CALLER_NODE, NULL, inf_web_handle_check_alive },
  { NULL },
};
