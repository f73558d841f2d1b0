#include "cli/job/inf-array-report.h"

#include "common/inf-quantity.h"

static char *
format_run_time (gconstpointer record)
{
  const InfArrayTaskView *task = record;

  return task->run_us > 0 ? inf_quantity_format_duration (task->run_us) : NULL;
}

const InfColumn inf_array_task_columns[] = {
  { "index", "INDEX", INF_CELL_NUMBER },
  { "state", "STATE", INF_CELL_TEXT },
  { "host", "HOST", INF_CELL_TEXT, .rank = 2 },
  { "run-us", "TIME", INF_CELL_NUMBER, .format_record = format_run_time, .rank = 1 },
  { "exit-status", "EXIT", INF_CELL_NUMBER },
  { "value", "VALUE", INF_CELL_TEXT },
  { "answer", "ANSWER", INF_CELL_NOTE },
  { "reason", "REASON", INF_CELL_NOTE },
  { .row_type = &inf_array_task_view_type },
};

/* Returns: (transfer full): a text such as "812 of 1000 done, 3 failed, 20 s left" */
char *
inf_array_report_progress (const InfJobView *job)
{
  const InfArrayView *array = &job->array;
  GString *text = g_string_new (NULL);
  g_autofree char *left = inf_quantity_format_duration (MAX (array->left_us, G_USEC_PER_SEC));

  if (array->n_tasks == 0)
    g_string_assign (text, "none yet; they are listed after the job's dependencies");
  else
    g_string_printf (text, "%u of %u done", array->n_done, array->n_tasks);
  if (array->n_failed > 0)
    g_string_append_printf (text, ", %u failed", array->n_failed);
  if (array->n_cancelled > 0)
    g_string_append_printf (text, ", %u cancelled", array->n_cancelled);
  if (job->state == INF_JOB_RUNNING && array->left_us > 0)
    g_string_append_printf (text, ", %s left", left);
  return g_string_free (text, FALSE);
}
