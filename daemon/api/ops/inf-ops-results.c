#include "daemon/api/ops/inf-ops.h"
#include "grid/submit/result/inf-job-delivery.h"
#include "results/inf-output-folders.h"

#include "results/inf-export-notices.h"
#include <sys/statvfs.h>

/* These operations read or delete whole files, so they run in a thread. */

typedef struct
{
  const char *name;
  const char *to;             /* the target folder */
  const char *const *outputs; /* the output files to copy */
  gboolean force;
  InfExportSummary *report;
} Request;

/* A request to describe results. */
typedef struct
{
  const char *name; /* NULL for a list */
  guint limit;
  bool has_files;
  char **undelivered; /* the names of the jobs with undelivered outputs */
} Query;

static gboolean
query_in_thread (InfOp *op, GError **error)
{
  const Query *query = op->data;

  if (query->name)
    return inf_op_set_value (
        op, inf_view_describe_result (op->node, query->name, query->undelivered, error));
  return inf_op_set_value (op, inf_view_list_results (op->node, query->limit, query->has_files,
                                                      query->undelivered, error));
}

static void
run_query (InfOp *op, Query query, GError **error)
{
  char **undelivered
      = inf_job_store_list_undelivered (inf_node_get_storage (op->node)->job_store, error);

  if (!undelivered)
    return;
  inf_op_own (op, undelivered, (GDestroyNotify)g_strfreev);
  query.undelivered = undelivered;
  inf_op_set_data (op, &query, sizeof query);
  inf_op_run_in_thread (op, query_in_thread, NULL);
}

/* Lists the newest @limit results. */
void
inf_ops_list_results (InfOp *op, guint limit, GError **error)
{
  run_query (op, (Query){ .limit = limit, .has_files = true }, error);
}

/* Lists all results without their files. */
void
inf_ops_summarize_results (InfOp *op, GError **error)
{
  run_query (op, (Query){ .limit = G_MAXUINT }, error);
}

void
inf_ops_get_result (InfOp *op, const char *name, GError **error)
{
  run_query (op, (Query){ .name = name }, error);
}

static gboolean
verify_in_thread (InfOp *op, GError **error)
{
  g_autoptr (GPtrArray) files
      = inf_results_verify (inf_node_get_storage (op->node)->results, op->data, error);

  return files
         && inf_op_set_value (op, inf_record_list_to_variant (&inf_output_check_view_type, files));
}

void
inf_ops_verify_result (InfOp *op, const char *name, GError **error)
{
  op->data = (gpointer)name;
  inf_op_run_in_thread (op, verify_in_thread, NULL);
}

static gboolean
export_in_thread (InfOp *op, GError **error)
{
  Request *request = op->data;

  request->report
      = inf_results_export (inf_node_get_storage (op->node)->results, request->name,
                            request->outputs, request->to, request->force, op->copy, error);
  return request->report && inf_op_set_value (op, inf_export_summary_to_variant (request->report));
}

/* Returns: (transfer full) (nullable): the finished job whose result is @name */
static InfJob *
find_finished_job (InfOp *op, const char *name, GError **error)
{
  g_autoptr (InfJob) job
      = inf_job_store_get (inf_node_get_storage (op->node)->job_store, name, NULL);

  if (!job || !g_str_equal (job->name, name))
    inf_error_set (error, INF_ERROR_NOT_FOUND, "no such job '%s'", name);
  else if (!inf_job_is_finished (job))
    inf_error_set (error, INF_ERROR_INVALID, "job %s has not finished", name);
  else
    return g_steal_pointer (&job);
  return NULL;
}

static gboolean
save_job (InfOp *op, InfJob *job, GError **error)
{
  InfJobQueue *jobs = inf_node_get_jobs (op->node);

  if (!inf_job_store_put (inf_node_get_storage (op->node)->job_store, job, error))
    return FALSE;
  if (jobs)
    g_signal_emit_by_name (jobs, "job-changed", job);
  return TRUE;
}

/* Records in the result's job, if that still exists, which outputs have now been delivered. */
static gboolean
update_job (InfOp *op, GError **error)
{
  g_autoptr (InfExportSummary) report = ((Request *)op->data)->report;
  InfJobStore *store = inf_node_get_storage (op->node)->job_store;
  g_autoptr (InfJob) job = inf_job_store_get (store, report->job_id, NULL);

  /* Earlier releases have renamed the result of a retried job to NAME.attemptN. */
  if (job && g_str_equal (job->name, report->name) && inf_job_delivery_update (report, job, FALSE))
    {
      if (!save_job (op, job, error))
        return FALSE;
    }
  gboolean has_copied_all = !report->is_partial && inf_export_summary_is_complete (report)
                            && !report->withholds_data
                            && report->paths[INF_EXPORT_OUTSIDE]->len == 0;
  if (!job && has_copied_all)
    inf_results_set_undelivered (inf_node_get_storage (op->node)->results, report->name, FALSE,
                                 NULL);
  inf_op_return (op, NULL, NULL);
  return TRUE;
}

void
inf_ops_export_result (InfOp *op, const char *name, const char *const *outputs,
                       const char *directory, gboolean force, const char *copy_id, GError **error)
{
  inf_op_set_data (op, &(Request){ name, directory, outputs, force }, sizeof (Request));
  if (inf_op_begin_copy (op, copy_id, error))
    inf_op_run_in_thread (op, export_in_thread, update_job);
}

/* A request about the outputs that a job wrote outside its folders. */
typedef struct
{
  const char *name;
  const char *code; /* of the offer to deliver; NULL only to list it */
  const InfJobSpec *spec;
  guint attempt;
  guint n_left; /* how many files are offered afterwards */
  InfExportSummary *report;
} OfferRequest;

static GVariant *
describe_delivery (const InfExportSummary *report)
{
  g_auto (GStrv) folders = inf_output_folders_list (report);
  const InfOutputDeliveryView view = {
    .n_delivered = report->n_delivered,
    .folders = folders,
    .n_replaced = report->paths[INF_EXPORT_REPLACED]->len,
    .backup_directory = report->backup_directory,
    .n_failed = report->paths[INF_EXPORT_FAILED]->len,
    .error = report->error ? report->error->message : "",
  };

  return inf_record_to_variant (&inf_output_delivery_view_type, &view);
}

static gboolean
offer_in_thread (InfOp *op, GError **error)
{
  OfferRequest *request = op->data;
  const InfStorage *storage = inf_node_get_storage (op->node);
  g_autoptr (InfResultManifest) manifest
      = inf_results_load (storage->results, request->name, error);

  if (!manifest)
    return FALSE;
  g_autoptr (InfOutputOffer) offer = inf_job_delivery_make_offer (
      storage->results, storage->state_dir, manifest, request->spec, op->copy, error);
  if (!offer)
    return FALSE;
  const InfOutputOfferView *view = inf_output_offer_get_view (offer);
  request->n_left = view->files->len;
  if (!request->code)
    return inf_op_set_value (op, inf_record_to_variant (&inf_output_offer_view_type, view));

  request->report = inf_output_offer_deliver (offer, request->code, error);
  if (!request->report)
    return FALSE;
  request->n_left -= request->report->n_delivered;
  return inf_op_set_value (op, describe_delivery (request->report));
}

/* The job may have been removed or retried meanwhile. */
static gboolean
note_offer (InfOp *op, GError **error)
{
  const OfferRequest *request = op->data;
  g_autoptr (InfExportSummary) report = request->report;
  g_autoptr (InfJob) job = find_finished_job (op, request->name, NULL);
  gboolean is_current = job && job->attempt == request->attempt;

  /* A delivered file stays settled, even if the user changes or deletes it later. */
  if (is_current && request->n_left < job->delivery.n_offered)
    {
      if (report)
        inf_job_delivery_add_accepted (job, report);
      inf_job_delivery_set_offered (job, request->n_left);
      if (!save_job (op, job, error))
        return FALSE;
    }
  inf_op_return (op, NULL, NULL);
  return TRUE;
}

/* @code: (nullable): %NULL only lists the files */
void
inf_ops_deliver_outputs (InfOp *op, const char *name, const char *code, const char *copy_id,
                         GError **error)
{
  g_autoptr (InfJob) job = find_finished_job (op, name, error);

  if (!job)
    return;
  const OfferRequest request = {
    .name = name,
    .code = code,
    .spec = inf_op_own (op, (gpointer)inf_job_spec_ref (job->spec), inf_record_unref),
    .attempt = job->attempt,
  };
  inf_op_set_data (op, &request, sizeof request);
  if (inf_op_begin_copy (op, copy_id, error))
    inf_op_run_in_thread (op, offer_in_thread, note_offer);
}

void
inf_ops_get_output_offer (InfOp *op, const char *name, const char *copy_id, GError **error)
{
  inf_ops_deliver_outputs (op, name, NULL, copy_id, error);
}

void
inf_ops_decline_outputs (InfOp *op, const char *name, GError **error)
{
  g_autoptr (InfJob) job = find_finished_job (op, name, error);

  if (!job)
    return;
  inf_job_delivery_decline (job);
  if (save_job (op, job, error))
    inf_op_return (op, NULL, NULL);
}

static gboolean
check_disk_in_thread (InfOp *op, GError **error)
{
  const InfStorage *storage = inf_node_get_storage (op->node);
  g_autoptr (GHashTable) seen = g_hash_table_new (inf_object_id_hash, inf_object_id_equal);
  const GArray *retained = op->data;
  guint64 jobs_bytes = 0;
  struct statvfs disk;

  if (statvfs (storage->state_dir, &disk) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot read '%s'", storage->state_dir);
  for (guint i = 0; i < retained->len; i++)
    {
      InfObjectId *id = &g_array_index (retained, InfObjectId, i);
      InfStoreObject object;

      if (g_hash_table_add (seen, id) && inf_store_stat (storage->store, id, &object))
        jobs_bytes += object.size_bytes;
    }
  return inf_op_set_value (op,
                           g_variant_new ("(ttt)", inf_results_get_total_bytes (storage->results),
                                          jobs_bytes, (guint64)disk.f_blocks * disk.f_frsize));
}

void
inf_ops_check_disk (InfOp *op, GError **error)
{
  GArray *retained
      = inf_result_writer_list_retained (inf_node_get_storage (op->node)->result_writer);

  op->data = inf_op_own (op, retained, (GDestroyNotify)g_array_unref);
  inf_op_run_in_thread (op, check_disk_in_thread, NULL);
}

static gboolean
remove_in_thread (InfOp *op, GError **error)
{
  return inf_results_remove (inf_node_get_storage (op->node)->results, op->data, error);
}

/* A job without a result has nothing left to ask about. */
static gboolean
withdraw_offer (InfOp *op, GError **error)
{
  g_autoptr (InfJob) job = find_finished_job (op, op->data, NULL);

  if (job && job->delivery.n_offered > 0)
    {
      inf_job_delivery_set_offered (job, 0);
      if (!save_job (op, job, error))
        return FALSE;
    }
  inf_op_return (op, NULL, NULL);
  return TRUE;
}

void
inf_ops_remove_result (InfOp *op, const char *name, GError **error)
{
  g_autoptr (InfJob) job
      = inf_job_store_get (inf_node_get_storage (op->node)->job_store, name, NULL);

  op->data = (gpointer)name;
  if (job && g_str_equal (job->name, name) && !inf_job_is_finished (job))
    inf_error_set (error, INF_ERROR_INVALID,
                   "job %s is still adding to its result; wait for it or cancel it first", name);
  else
    inf_op_run_in_thread (op, remove_in_thread, withdraw_offer);
}
