#include "daemon/api/ops/inf-ops.h"

#include "daemon/node/inf-node-grid.h"
#include "grid/submit/task/inf-job-diff.h"
#include "libinfinity/views/inf-difference-view.h"

#include <string.h>

/* The table names a task as in "sim-2_1". All tasks of a job have the same code. */
static InfJob *
find_job_of_row (InfNode *node, const char *text, GError **error)
{
  g_autofree char *name = g_regex_match_simple ("-\\d+_\\d+$", text, 0, 0)
                              ? g_strndup (text, (gsize)(strrchr (text, '_') - text))
                              : g_strdup (text);

  return inf_ops_find_job (node, name, error);
}

static gboolean
compare (InfOp *op, GError **error)
{
  g_autoptr (GPtrArray) differences = inf_job_diff_run (op->data, error);

  return differences
         && inf_op_set_value (op,
                              inf_record_list_to_variant (&inf_difference_view_type, differences));
}

void
inf_ops_diff (InfOp *op, const char *first, const char *second, GError **error)
{
  g_autoptr (InfJob) one = find_job_of_row (op->node, first, error);
  g_autoptr (InfJob) other = one ? find_job_of_row (op->node, second, error) : NULL;

  if (!other)
    return;
  InfJobStore *store = inf_job_queue_get_store (inf_node_get_jobs (op->node));
  op->data
      = inf_op_own (op, inf_job_diff_new (store, one, other), (GDestroyNotify)inf_job_diff_free);
  inf_op_run_in_thread (op, compare, NULL);
}
