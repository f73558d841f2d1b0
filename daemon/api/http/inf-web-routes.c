#include "daemon/api/http/inf-http-body.h"
#include "daemon/api/http/inf-web-private.h"
#include "daemon/api/http/inf-web-upload.h"

#include "common/inf-error.h"
#include "daemon/api/ops/inf-ops-table.h"
#include "daemon/node/inf-node-grid.h"
#include "libinfinity/spec/inf-activation.h"
#include "libinfinity/spec/inf-job-file.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define MAX_LISTED 1000
/* The health response is cached, so that unauthenticated clients cannot keep the main loop busy. */
#define HEALTH_CACHE_MS 100

/* Responds with @value, unless it is %NULL because of an error. */
static void
respond (InfHttpCall *call, const InfRecordType *type, GVariant *value)
{
  if (value)
    inf_http_call_respond_record (call, 200, type, value);
}

/* This route is public, so it reveals only that the main loop is running. */
static void
handle_health (InfHttpCall *call, InfWeb *web, GError **error)
{
  static const char text[] = "{\"status\": \"ok\"}\n";

  inf_http_call_respond_text (call, 200, "application/json",
                              g_bytes_new_static (text, strlen (text)));
}

static void
handle_node (InfHttpCall *call, InfWeb *web, GError **error)
{
  inf_http_call_respond_record (call, 200, &inf_node_view_type, inf_view_describe_node (web->node));
}

static void
handle_metrics (InfHttpCall *call, InfWeb *web, GError **error)
{
  char *text = inf_web_metrics_to_text (web->node);

  inf_http_call_respond_text (call, 200, "text/plain; version=0.0.4; charset=utf-8",
                              g_bytes_new_take (text, strlen (text)));
}

static void
handle_peers (InfHttpCall *call, InfWeb *web, GError **error)
{
  respond (call, &inf_peer_view_type, inf_view_list_peers (web->node, error));
}

static void
handle_peer (InfHttpCall *call, InfWeb *web, GError **error)
{
  respond (call, &inf_peer_view_type,
           inf_ops_get_peer (web->node, inf_http_call_get_name (call), error));
}

static void
handle_leases (InfHttpCall *call, InfWeb *web, GError **error)
{
  inf_http_call_respond (call, 200, inf_view_list_leases (web->node));
}

static void
send_page (InfOp *op, const InfRecordType *type, GVariant *value)
{
  g_autoptr (GVariant) rows = NULL;
  guint total;

  g_variant_get (value, "(u@aa{sv})", &total, &rows);
  g_autofree char *count = g_strdup_printf ("%u", total);
  inf_http_call_set_header (op->call, "X-Total-Count", count);
  respond (op->call, type, rows);
}

static void
send_jobs (InfOp *op, GVariant *value)
{
  send_page (op, &inf_job_view_type, value);
}

static gboolean
read_paging (InfHttpCall *call, guint *offset, guint *limit, GError **error)
{
  return inf_http_call_get_number (call, "offset", offset, error)
         && inf_http_call_get_number (call, "limit", limit, error);
}

static void
handle_jobs (InfHttpCall *call, InfWeb *web, GError **error)
{
  const char *state = inf_http_call_get_query (call, "state");
  guint offset = 0, limit = MAX_LISTED;

  if (read_paging (call, &offset, &limit, error))
    inf_ops_list_job_range (inf_http_call_begin_op (call, web->node, send_jobs), state ? state : "",
                            offset, limit, error);
}

static void
handle_job (InfHttpCall *call, InfWeb *web, GError **error)
{
  respond (call, &inf_job_view_type,
           inf_ops_get_job (web->node, inf_http_call_get_name (call), error));
}

static void
handle_builtins (InfHttpCall *call, InfWeb *web, GError **error)
{
  inf_http_call_respond (call, 200,
                         inf_builtin_catalog_describe (inf_node_get_builtins (web->node), ""));
}

static void
send_new_job (InfOp *op, GVariant *job)
{
  const char *id = "";

  g_variant_lookup (job, "id", "&s", &id);
  g_autofree char *location = g_strconcat ("/api/jobs/", id, NULL);
  inf_http_call_set_header (op->call, "Location", location);
  inf_http_call_respond_record (op->call, 201, &inf_job_view_type, job);
}

/* Looks program names up, as the other clients do before they submit. The daemon's own
 * environment is never passed on: the request has `software-env`, or gets the default PATH. The
 * token's holder can send any of the user's files as an input, so software paths are not
 * restricted either. */
static gboolean
find_programs (InfNode *node, InfJobSpec *spec, GError **error)
{
  static const char *const empty[] = { NULL };
  const InfBuiltinCatalog *builtins = inf_node_get_builtins (node);
  g_autoptr (GError) missing = NULL;

  if (inf_activation_is_used (spec) && !inf_builtin_catalog_find (builtins, spec->program))
    {
      if (spec->activate && !inf_activation_put (spec, empty, error))
        return FALSE;
      if (!inf_activation_resolve_programs (spec, &missing))
        return inf_error_set (error, INF_ERROR_INVALID,
                              "%s; set 'no-software' for a program that is installed on the hosts",
                              missing->message);
    }
  return TRUE;
}

static void
submit (InfOp *op, InfJobSpec *spec, GError **error)
{
  spec->never_asks = TRUE;
  spec->is_project_implied = FALSE;
  if (inf_node_ensure_grid (op->node, error) && find_programs (op->node, spec, error))
    inf_ops_submit (op, spec, NULL, FALSE, "", inf_view_describe_job, error);
}

static void
handle_submit (InfHttpCall *call, InfWeb *web, GError **error)
{
  JsonObject *object = inf_http_call_get_object (call);
  gsize size_bytes;
  const char *text = g_bytes_get_data (inf_http_call_get_body (call), &size_bytes);
  g_autoptr (InfJobSpec) spec = object
                                    ? inf_http_body_read_job (object, error)
                                    : inf_job_file_read_data (text ? text : "", size_bytes, error);

  if (spec)
    submit (inf_http_call_begin_op (call, web->node, send_new_job), spec, error);
}

static void
send_plan (InfOp *op, GVariant *plan)
{
  respond (op->call, &inf_plan_view_type, plan);
}

static void
handle_plan (InfHttpCall *call, InfWeb *web, GError **error)
{
  g_autoptr (InfJobSpec) spec = inf_http_body_read_job (inf_http_call_get_object (call), error);

  /* Unlike a submission, a query must not create a grid. */
  if (!spec || !inf_view_require_grid (web->node, error) || !find_programs (web->node, spec, error))
    return;
  spec->never_asks = TRUE;
  g_autoptr (GVariant) dictionary = g_variant_ref_sink (inf_job_spec_to_dictionary (spec));
  inf_ops_plan (inf_http_call_begin_op (call, web->node, send_plan), dictionary, error);
}

static gboolean
read_upload (InfOp *op, GError **error)
{
  InfWebUpload *upload = inf_web_upload_read (inf_http_call_get_form_parts (op->call), error);

  op->data = inf_op_own (op, upload, (GDestroyNotify)inf_web_upload_free);
  return upload != NULL;
}

static gboolean
submit_upload (InfOp *op, GError **error)
{
  submit (op, ((InfWebUpload *)op->data)->spec, error);
  return *error == NULL;
}

static void
handle_upload (InfHttpCall *call, InfWeb *web, GError **error)
{
  inf_op_run_in_thread (inf_http_call_begin_op (call, web->node, send_new_job), read_upload,
                        submit_upload);
}

static void
handle_cancel (InfHttpCall *call, InfWeb *web, GError **error)
{
  inf_ops_cancel_job (inf_http_call_begin_op (call, web->node, NULL), inf_http_call_get_name (call),
                      error);
}

static void
send_job (InfOp *op, GVariant *job)
{
  respond (op->call, &inf_job_view_type, job);
}

static void
handle_extend (InfHttpCall *call, InfWeb *web, GError **error)
{
  g_autoptr (InfJobExtension) request
      = inf_record_json_read (&inf_job_extension_type, inf_http_call_get_object (call), error);

  if (request)
    inf_ops_extend_job (inf_http_call_begin_op (call, web->node, send_job),
                        inf_http_call_get_name (call), request->extra_us, error);
}

static void
handle_retry (InfHttpCall *call, InfWeb *web, GError **error)
{
  g_autoptr (InfJobLimits) request
      = inf_record_json_read (&inf_job_limits_type, inf_http_call_get_object (call), error);

  if (!request)
    return;
  g_autoptr (GVariant) limits
      = g_variant_ref_sink (inf_record_to_variant (&inf_job_limits_type, request));
  inf_ops_retry_job (inf_http_call_begin_op (call, web->node, send_job),
                     inf_http_call_get_name (call), limits, "", error);
}

static void
handle_log (InfHttpCall *call, InfWeb *web, GError **error)
{
  g_autofree char *path = inf_ops_find_job_log (web->node, inf_http_call_get_name (call), error);
  struct stat status;

  if (!path)
    return;
  int fd = open (path, O_RDONLY | O_CLOEXEC);
  if (fd >= 0 && fstat (fd, &status) == 0)
    inf_http_call_respond_file (call, "text/plain; charset=utf-8", fd, (guint64)status.st_size);
  else
    inf_http_call_respond_text (call, 200, "text/plain; charset=utf-8", g_bytes_new (NULL, 0));
}

static void
send_array_builtins (InfOp *op, GVariant *value)
{
  send_page (op, &inf_array_task_view_type, value);
}

static void
handle_array_builtins (InfHttpCall *call, InfWeb *web, GError **error)
{
  guint offset = 0, limit = MAX_LISTED;

  if (read_paging (call, &offset, &limit, error))
    inf_ops_list_array_tasks (inf_http_call_begin_op (call, web->node, send_array_builtins),
                              inf_http_call_get_name (call),
                              inf_http_call_get_query (call, "state") ?: "", offset, limit, error);
}

static const char *
get_table_format (InfHttpCall *call)
{
  const char *format = inf_http_call_get_query (call, "format");

  return format ? format : "json";
}

static void
send_table (InfOp *op, GVariant *value)
{
  gboolean is_json = g_str_equal (get_table_format (op->call), "json");
  guint n_rows;
  GBytes *text = inf_ops_get_table (op, &n_rows);
  g_autofree char *count = g_strdup_printf ("%u", n_rows);

  inf_http_call_set_header (op->call, "X-Total-Count", count);
  inf_http_call_respond_text (
      op->call, 200, is_json ? "application/json" : "text/csv; charset=utf-8", g_bytes_ref (text));
}

static void
handle_table (InfHttpCall *call, InfWeb *web, GError **error)
{
  InfTableRequest request = { .project = inf_http_call_get_query (call, "project") ?: "",
                              .jobs = inf_http_call_get_query_list (call, "job"),
                              .sort = inf_http_call_get_query (call, "sort") ?: "",
                              .format = get_table_format (call),
                              .max_rows = G_MAXUINT };

  if (!g_str_equal (request.format, "json") && !g_str_equal (request.format, "csv"))
    inf_error_set (error, INF_ERROR_INVALID, "unknown format '%s'; use json or csv",
                   request.format);
  else if (inf_http_call_get_number (call, "limit", &request.max_rows, error))
    inf_ops_make_table (inf_http_call_begin_op (call, web->node, send_table), &request, error);
}

static gboolean
require_query (InfHttpCall *call, const char *key, GError **error)
{
  if (!inf_http_call_get_query (call, key))
    return inf_error_set (error, INF_ERROR_INVALID, "the parameter '%s' is missing", key);
  return TRUE;
}

static void
handle_cancel_builtins (InfHttpCall *call, InfWeb *web, GError **error)
{
  if (require_query (call, "indices", error))
    inf_ops_cancel_tasks (inf_http_call_begin_op (call, web->node, NULL),
                          inf_http_call_get_name (call), inf_http_call_get_query (call, "indices"),
                          error);
}

static void
handle_builtin_log (InfHttpCall *call, InfWeb *web, GError **error)
{
  guint index = 0;
  guint64 offset = 0;

  if (!require_query (call, "index", error)
      || !inf_http_call_get_number (call, "index", &index, error)
      || !inf_http_call_get_number64 (call, "offset", &offset, error))
    return;
  g_autoptr (GVariant) data
      = inf_ops_read_task_log (web->node, inf_http_call_get_name (call), index, offset, error);
  if (data)
    inf_http_call_respond_text (call, 200, "text/plain; charset=utf-8",
                                g_variant_get_data_as_bytes (data));
}

static void
send_results (InfOp *op, GVariant *value)
{
  respond (op->call, &inf_result_view_type, value);
}

static void
handle_results (InfHttpCall *call, InfWeb *web, GError **error)
{
  guint limit = MAX_LISTED;

  if (inf_http_call_get_number (call, "limit", &limit, error))
    inf_ops_list_results (inf_http_call_begin_op (call, web->node, send_results), limit, error);
}

static void
handle_result (InfHttpCall *call, InfWeb *web, GError **error)
{
  inf_ops_get_result (inf_http_call_begin_op (call, web->node, send_results),
                      inf_http_call_get_name (call), error);
}

typedef struct
{
  const char *result, *path;
  int fd;
  guint64 size_bytes;
} Output;

static gboolean
open_output (InfOp *op, GError **error)
{
  Output *output = op->data;

  output->fd = inf_results_open_output (inf_node_get_storage (op->node)->results, output->result,
                                        output->path, &output->size_bytes, error);
  return output->fd >= 0;
}

static void
send_output (InfOp *op, GVariant *value)
{
  const Output *output = op->data;

  inf_http_call_respond_attachment (op->call, output->path, output->fd, output->size_bytes);
}

static void
handle_output (InfHttpCall *call, InfWeb *web, GError **error)
{
  const char *path = inf_http_call_get_query (call, "name");
  InfOp *op = inf_http_call_begin_op (call, web->node, send_output);

  inf_op_set_data (op, &(Output){ inf_http_call_get_name (call), path ? path : "" },
                   sizeof (Output));
  inf_op_run_in_thread (op, open_output, NULL);
}

static void
handle_credits (InfHttpCall *call, InfWeb *web, GError **error)
{
  InfCreditsView credits = inf_view_get_credits (web->node);

  inf_http_call_respond (call, 200, inf_record_to_variant (&inf_credits_view_type, &credits));
}

static void
handle_credit_history (InfHttpCall *call, InfWeb *web, GError **error)
{
  guint offset = 0, limit = MAX_LISTED;

  if (read_paging (call, &offset, &limit, error))
    respond (call, NULL, inf_view_list_transactions (web->node, offset, limit, error));
}

static const char *const hash_filter[] = { "hash_ids", NULL };
static const char *const job_filter[] = { "job", NULL };
static const char *const search_filters[] = { "hash_ids", "file_name", "node_name", NULL };

/* The first matching route is used. A test checks this list against openapi.json. */
const InfHttpRoute inf_web_routes[] = {
  { "GET", "/", INF_WEB_CALLER_ANONYMOUS, NULL, inf_web_handle_page },
  { "GET", "/page/{part}", INF_WEB_CALLER_ANONYMOUS, NULL, inf_web_handle_asset },
  { "GET", "/metrics", INF_WEB_CALLER_OWNER, NULL, handle_metrics },
  { "GET", "/api/openapi.json", INF_WEB_CALLER_NODE, NULL, inf_web_handle_openapi },
  { "GET", "/api/node", INF_WEB_CALLER_OWNER, NULL, handle_node },
  { "GET", "/api/node/health", INF_WEB_CALLER_ANONYMOUS, NULL, handle_health, HEALTH_CACHE_MS },
  { "GET", "/api/node/resources", INF_WEB_CALLER_OWNER, NULL, inf_web_handle_resources },
  { "GET", "/api/node/resources/find", INF_WEB_CALLER_OWNER, NULL, inf_web_handle_find_resources,
    .repeatable = hash_filter },
  { "GET", "/api/node/resources/{hash}", INF_WEB_CALLER_NODE, NULL, inf_web_handle_resource },
  { "GET", "/api/peers", INF_WEB_CALLER_OWNER, NULL, handle_peers },
  { "GET", "/api/peers/{peer}", INF_WEB_CALLER_OWNER, NULL, handle_peer },
  { "GET", "/api/leases", INF_WEB_CALLER_OWNER, NULL, handle_leases },
  { "GET", "/api/tasks", INF_WEB_CALLER_OWNER, NULL, handle_builtins },
  { "POST", "/api/plan", INF_WEB_CALLER_OWNER, NULL, handle_plan },
  { "POST", "/api/uploads", INF_WEB_CALLER_OWNER, INF_HTTP_FORM_TYPE, handle_upload, 0,
    INF_WEB_UPLOAD_MAX_BYTES },
  { "GET", "/api/jobs", INF_WEB_CALLER_OWNER, NULL, handle_jobs },
  { "POST", "/api/jobs", INF_WEB_CALLER_OWNER, "application/x-infinity-job", handle_submit },
  { "GET", "/api/jobs/{job}", INF_WEB_CALLER_OWNER, NULL, handle_job },
  { "DELETE", "/api/jobs/{job}", INF_WEB_CALLER_OWNER, NULL, handle_cancel },
  { "POST", "/api/jobs/{job}/extend", INF_WEB_CALLER_OWNER, NULL, handle_extend },
  { "POST", "/api/jobs/{job}/retry", INF_WEB_CALLER_OWNER, NULL, handle_retry },
  { "GET", "/api/jobs/{job}/log", INF_WEB_CALLER_OWNER, NULL, handle_log },
  { "GET", "/api/jobs/{job}/tasks", INF_WEB_CALLER_OWNER, NULL, handle_array_builtins },
  { "DELETE", "/api/jobs/{job}/tasks", INF_WEB_CALLER_OWNER, NULL, handle_cancel_builtins },
  { "GET", "/api/jobs/{job}/tasks/log", INF_WEB_CALLER_OWNER, NULL, handle_builtin_log },
  { "GET", "/api/table", INF_WEB_CALLER_OWNER, NULL, handle_table, .repeatable = job_filter },
  { "GET", "/api/results", INF_WEB_CALLER_OWNER, NULL, handle_results },
  { "GET", "/api/results/{result}", INF_WEB_CALLER_OWNER, NULL, handle_result },
  { "GET", "/api/results/{result}/output", INF_WEB_CALLER_OWNER, NULL, handle_output },
  { "GET", "/api/credits", INF_WEB_CALLER_OWNER, NULL, handle_credits },
  { "GET", "/api/credits/history", INF_WEB_CALLER_OWNER, NULL, handle_credit_history },
  { "GET", "/api/node/dht", INF_WEB_CALLER_OWNER, NULL, inf_web_handle_dht_stats },
  { "GET", "/api/dht", INF_WEB_CALLER_OWNER, NULL, inf_web_handle_keys },
  { "GET", "/api/dht/{+key}", INF_WEB_CALLER_OWNER, NULL, inf_web_handle_entry },
  { "PUT", "/api/dht/{+key}", INF_WEB_CALLER_OWNER, INF_WEB_BYTES_TYPE, inf_web_handle_put },
  { "DELETE", "/api/dht/{+key}", INF_WEB_CALLER_OWNER, NULL, inf_web_handle_delete },
  { "POST", "/api/supernode/register", INF_WEB_CALLER_NODE, NULL, inf_web_handle_register },
  { "GET", "/api/supernode/search", INF_WEB_CALLER_NODE, NULL, inf_web_handle_search,
    .repeatable = search_filters },
  { "GET", "/api/supernode/search/{hash}", INF_WEB_CALLER_NODE, NULL, inf_web_handle_search,
    .repeatable = search_filters },
  { "GET", "/api/supernode/alive", INF_WEB_CALLER_NODE, NULL, inf_web_handle_list_alive },
  { "POST", "/api/supernode/alive", INF_WEB_CALLER_NODE, NULL, inf_web_handle_check_alive },
  { NULL },
};
