#include "cli/job/inf-array-report.h"

#include "cli/inf-daemon-connection.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "common/inf-quantity.h"

#define MAX_NAMED_FAILURES 5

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

/* If a finished @job has failed or cancelled tasks, prints the first failures, the counts and what
 * to do next. */
void
inf_array_report_failures (const InfJobView *job)
{
  if (job->array.n_failed + job->array.n_cancelled == 0)
    return;
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (NULL), NULL);
  g_autofree char *name = inf_text_make_safe (job->name);
  g_autoptr (GVariant) rows = NULL;
  g_autoptr (GPtrArray) tasks = NULL;

  /* The job's outcome has been printed, so an error here only shortens the message. */
  if (jobs
      && inf_dbus_jobs1_call_list_array_tasks_sync (jobs, job->id, "failed", 0, MAX_NAMED_FAILURES,
                                                    NULL, &rows, NULL, NULL))
    tasks = inf_record_list_from_variant (&inf_array_task_view_type, rows, NULL);
  for (guint i = 0; tasks && i < tasks->len; i++)
    {
      const InfArrayTaskView *task = tasks->pdata[i];
      g_autofree char *value = inf_text_make_safe (task->value);
      g_autofree char *reason = *task->reason
                                    ? inf_text_make_safe (task->reason)
                                    : g_strdup_printf ("exit status %d", task->exit_status);

      inf_terminal_message ("  %s_%u%s%s%s: %s", name, task->index, *value ? " (" : "", value,
                            *value ? ")" : "", reason);
    }
  g_autofree char *counts = inf_array_report_progress (job);
  inf_terminal_message ("Tasks: %s. See 'infinity job tasks %s%s'.", counts, name,
                        job->array.n_failed > 0 ? " --failed" : "");
  inf_terminal_message ("Run the %s tasks with 'infinity job retry %s'.",
                        job->array.n_failed == 0      ? "cancelled"
                        : job->array.n_cancelled == 0 ? "failed"
                                                      : "failed and cancelled",
                        name);
}
