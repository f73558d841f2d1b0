#include "daemon/api/ops/inf-ops.h"
#include "grid/submit/result/inf-job-delivery.h"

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

static gboolean
list_in_thread (InfOp *op, GError **error)
{
  return inf_op_set_value (op,
                           inf_view_list_results (op->node, GPOINTER_TO_UINT (op->data), error));
}

/* Lists the newest @limit results. */
void
inf_ops_list_results (InfOp *op, guint limit, GError **error)
{
  op->data = GUINT_TO_POINTER (limit);
  inf_op_run_in_thread (op, list_in_thread, NULL);
}

static gboolean
get_in_thread (InfOp *op, GError **error)
{
  return inf_op_set_value (op, inf_view_describe_result (op->node, op->data, error));
}

void
inf_ops_get_result (InfOp *op, const char *name, GError **error)
{
  op->data = (gpointer)name;
  inf_op_run_in_thread (op, get_in_thread, NULL);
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

/* Records in the result's job, if that still exists, which outputs have now been delivered. */
static gboolean
update_job (InfOp *op, GError **error)
{
  g_autoptr (InfExportSummary) report = ((Request *)op->data)->report;
  InfJobStore *store = inf_node_get_storage (op->node)->job_store;
  InfJobQueue *jobs = inf_node_get_jobs (op->node);
  g_autoptr (InfJob) job = inf_job_store_get (store, report->job_id, NULL);

  /* Earlier releases have renamed the result of a retried job to NAME.attemptN. */
  if (job && g_str_equal (job->name, report->name) && inf_job_delivery_update (report, job, FALSE))
    {
      if (!inf_job_store_put (store, job, error))
        return FALSE;
      if (jobs)
        g_signal_emit_by_name (jobs, "job-changed", job);
    }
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
    inf_op_run_in_thread (op, remove_in_thread, NULL);
}
