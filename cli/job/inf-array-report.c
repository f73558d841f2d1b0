#include "cli/job/inf-array-report.h"

#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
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

/* Returns: (transfer full) (nullable): the most common error of an array's tasks, such as "3 tasks
 *   failed like sim-1_7: no such file". It is not safe to print yet */
char *
inf_array_report_error (const InfJobView *job)
{
  const InfArrayView *array = &job->array;

  if (!job->is_array || !array->error)
    return NULL;
  g_autofree char *error = inf_cause_explain (array->error, INF_CAUSE_STYLE_MESSAGE);
  if (array->n_errors == 1)
    return g_strdup_printf ("%s_%u failed: %s", job->name, array->error_index, error);
  return g_strdup_printf ("%u tasks failed like %s_%u: %s", array->n_errors, job->name,
                          array->error_index, error);
}

/* If a finished @job has failed or cancelled tasks, prints their most common error, the counts and
 * what to do next. */
void
inf_array_report_failures (const InfJobView *job)
{
  if (job->array.n_failed + job->array.n_cancelled == 0)
    return;
  g_autofree char *name = inf_text_make_safe (job->name);
  g_autofree char *error = inf_array_report_error (job);
  g_autofree char *counts = inf_array_report_progress (job);
  g_autoptr (GString) text = g_string_new (NULL);

  if (error)
    {
      g_autofree char *safe = inf_text_make_safe (error);

      g_string_append_printf (text, "%s\n", safe);
    }
  g_string_append_printf (text, "Tasks: %s. See 'infinity job tasks %s%s'.", counts, name,
                          job->array.n_failed > 0 ? " --failed" : "");
  /* These errors end with the command that raises their limit. */
  if (!inf_cause_is (job->array.error, INF_CAUSE_OUT_OF_MEMORY)
      && !inf_cause_is (job->array.error, INF_CAUSE_TIME_LIMIT))
    g_string_append_printf (text, "\nRun the %s tasks with 'infinity job retry %s'.",
                            job->array.n_failed == 0      ? "cancelled"
                            : job->array.n_cancelled == 0 ? "failed"
                                                          : "failed and cancelled",
                            name);
  inf_terminal_message_wrapped (text->str);
}
