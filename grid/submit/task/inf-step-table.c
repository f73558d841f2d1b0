#include "grid/submit/task/inf-step-table.h"

#include "common/inf-sanitize.h"
#include "grid/runtime/mpi/inf-epilogue.h"
#include "grid/runtime/mpi/inf-step-protocol.h"
#include "grid/submit/task/inf-task-lines.h"
#include "grid/submit/task/inf-task-summary.h"

#include <stdio.h>
#include <string.h>

/* The table is saved when an attempt ends, as the only record of the job's task journal. Until
 * then, a restarted node gets the attempt's reports again. */

#define MAX_NAME_BYTES 64
/* Later failures of an attempt keep only their exit status, which bounds the memory. */
#define MAX_ERROR_LINES 10000
#define MAX_ANSWERS 100000

/* The fields of a report; see INF_STEP_REPORT_SEPARATOR. */
enum
{
  NUMBERS,
  HOSTS,
  NAME,
  FIRST_ERROR_LINE,
};

typedef struct
{
  guint id;
  InfArrayTaskState state;
  guint exit_status;
  gint64 run_us;
  const char *hosts;
  const char *name;
  const char *error_line; /* or the answer of a step that is done */
} Step;

static const InfField step_fields[] = {
  { "id", INF_UINT32 (Step, id) },
  { "state", INF_UINT32 (Step, state), .max = INF_ARRAY_TASK_CANCELLED },
  { "exit-status", INF_UINT32 (Step, exit_status), .max = G_MAXUINT8 },
  { "run-us", INF_INT64 (Step, run_us) },
  { "hosts", INF_STRING (Step, hosts) },
  { "name", INF_STRING (Step, name) },
  { "error-line", INF_STRING (Step, error_line) },
};
static const InfRecordType step_type = { "workflow step", INF_FIELDS (Step, step_fields) };

#define STEP_LIST_TYPE G_VARIANT_TYPE ("a(uuuxsss)")

struct _InfStepTable
{
  InfJobStore *store;
  InfJob *job;
  GPtrArray *steps; /* of Step, in the order of submission */
  guint n_error_lines;
  guint n_answers;
  gboolean is_saved;
};

static GPtrArray *
load_steps (InfJobStore *store, const InfJob *job)
{
  g_autoptr (GPtrArray) journal = inf_job_store_list_tasks (store, job, NULL);

  if (!journal || journal->len == 0)
    return NULL;
  const InfTaskRecord *record = journal->pdata[0];
  g_autoptr (GVariant) list
      = g_variant_ref_sink (g_variant_new_from_bytes (STEP_LIST_TYPE, record->rows, FALSE));
  return inf_record_list_from_variant (&step_type, list, NULL);
}

/* Returns: (transfer full): the saved steps of @job, or none if they cannot be read */
InfStepTable *
inf_step_table_load (InfJobStore *store, InfJob *job)
{
  InfStepTable *self = g_new0 (InfStepTable, 1);

  self->store = inf_job_store_ref (store);
  self->job = inf_record_ref (job);
  self->steps = load_steps (store, job) ?: inf_record_list_new ();
  self->is_saved = TRUE;
  return self;
}

void
inf_step_table_free (InfStepTable *self)
{
  g_ptr_array_unref (self->steps);
  inf_record_unref (self->job);
  inf_job_store_unref (self->store);
  g_free (self);
}

gboolean
inf_step_table_is_of_job (const InfStepTable *self, const InfJob *job)
{
  return g_str_equal (self->job->id_text, job->id_text);
}

/* Forgets all steps. The new attempt reports those that it keeps. */
void
inf_step_table_begin_attempt (InfStepTable *self)
{
  g_ptr_array_set_size (self->steps, 0);
  self->n_error_lines = 0;
  self->n_answers = 0;
  self->is_saved = FALSE;
  inf_step_table_summarize (self);
}

/* @ending: what follows the running time in the report
 * Returns: (transfer full) (nullable): as for inf_task_line_for_failure() */
static char *
choose_error_line (const Step *step, const char *ending, char **lines)
{
  g_auto (InfEpilogue) epilogue = { 0 };
  guint64 end_us = G_MAXINT64;
  char *rest;
  guint64 line_age_us = g_ascii_strtoull (ending, &rest, 10);
  guint64 file_age_us = g_ascii_strtoull (rest, &rest, 10);
  const char *last = "";

  for (char **line = lines; *line; line++)
    if (inf_epilogue_is_informative (g_strstrip (*line)))
      last = *line;
  inf_epilogue_set_time (&epilogue, end_us - line_age_us);
  inf_epilogue_add_line (&epilogue, last, TRUE);
  if (*rest == ' ')
    inf_epilogue_set_last_file (&epilogue, rest + 1, strlen (rest + 1), end_us - file_age_us);
  inf_epilogue_set_time (&epilogue, end_us);
  return inf_task_line_for_failure (&epilogue, step->exit_status);
}

/* Returns: (transfer full) (nullable): the answer in the last @lines of a step's output */
static char *
choose_answer (char **lines)
{
  g_autoptr (InfTaskLines) reader = inf_task_lines_new ();
  g_autofree char *text = g_strjoinv ("\n", lines);

  inf_task_lines_add (reader, text, strlen (text), FALSE);
  return inf_task_lines_finish (reader, 0);
}

/* Applies the @text of an %INF_PROGRESS_STEP line, unless it is invalid. */
void
inf_step_table_add_report (InfStepTable *self, const char *text)
{
  g_auto (GStrv) fields = g_strsplit (text, INF_STEP_REPORT_SEPARATOR, -1);
  char state_name[16];
  guint64 run_us;
  guint position;
  int numbers_bytes;
  Step step = { 0 };

  if (g_strv_length (fields) < FIRST_ERROR_LINE)
    return;
  int n_numbers = sscanf (fields[NUMBERS], "%9u %9u %15s %3u %18" G_GUINT64_FORMAT "%n", &position,
                          &step.id, state_name, &step.exit_status, &run_us, &numbers_bytes);
  if (n_numbers != 5 || step.exit_status > G_MAXUINT8)
    return;
  if (position > self->steps->len || position >= INF_STEP_MAX_QUEUED)
    return;
  while (step.state <= INF_ARRAY_TASK_CANCELLED
         && !g_str_equal (inf_array_task_state_names[step.state], state_name))
    step.state++;
  if (step.state > INF_ARRAY_TASK_CANCELLED)
    return;

  g_autofree char *hosts = inf_sanitize_line (fields[HOSTS], -1, MAX_NAME_BYTES);
  g_autofree char *name = inf_sanitize_line (fields[NAME], -1, MAX_NAME_BYTES);
  g_autofree char *error_line
      = step.state == INF_ARRAY_TASK_FAILED
            ? choose_error_line (&step, fields[NUMBERS] + numbers_bytes, fields + FIRST_ERROR_LINE)
            : NULL;
  step.run_us = (gint64)MIN (run_us, INF_JOB_SPEC_MAX_TIME_US);
  step.hosts = hosts;
  step.name = name;
  if (error_line && self->n_error_lines < MAX_ERROR_LINES)
    {
      step.error_line = error_line;
      self->n_error_lines++;
    }
  g_autofree char *answer
      = step.state == INF_ARRAY_TASK_DONE ? choose_answer (fields + FIRST_ERROR_LINE) : NULL;
  if (answer && self->n_answers < MAX_ANSWERS)
    {
      step.error_line = answer;
      self->n_answers++;
    }
  inf_record_list_add (self->steps, &step_type, &step);
  /* This moves the new step into the place of its earlier report. */
  if (position < self->steps->len - 1)
    g_ptr_array_remove_index_fast (self->steps, position);
  self->is_saved = FALSE;
}

/* Cancels the steps that have not ended, and saves the table. It may be called repeatedly. */
void
inf_step_table_end_attempt (InfStepTable *self)
{
  g_autoptr (GError) error = NULL;

  if (self->is_saved)
    return;
  for (guint i = 0; i < self->steps->len; i++)
    {
      Step *step = self->steps->pdata[i];

      if (step->state < INF_ARRAY_TASK_DONE)
        step->state = INF_ARRAY_TASK_CANCELLED;
    }
  inf_step_table_summarize (self);

  g_autoptr (GVariant) list
      = g_variant_ref_sink (inf_record_list_to_variant (&step_type, self->steps));
  g_autoptr (GBytes) rows = g_variant_get_data_as_bytes (list);
  g_assert (g_variant_is_of_type (list, STEP_LIST_TYPE));
  self->is_saved = inf_job_store_remove_tasks (self->store, self->job, &error)
                   && inf_job_store_append_tasks (self->store, self->job,
                                                  &(InfTaskRecord){ .rows = rows }, &error);
  if (error)
    g_warning ("cannot save the steps of job %s: %s", self->job->name, error->message);
}

/* Returns: (transfer full): why @step has failed */
static InfCause *
explain_failure (const Step *step)
{
  InfCause cause
      = { .code = INF_CAUSE_STEP_FAILED, .other = step->name, .status = (gint32)step->exit_status };

  inf_task_line_fill_cause (step->error_line, &cause);
  cause.detail = cause.error_line;
  return inf_cause_copy (&cause);
}

/* Updates the job's summary of its steps, and returns their counts. */
InfStepCounts
inf_step_table_summarize (InfStepTable *self)
{
  g_autoptr (InfTaskSummary) summary = inf_task_summary_new (self->steps->len);
  InfArrayView *view = &self->job->tasks.steps;

  for (guint i = 0; i < self->steps->len; i++)
    {
      const Step *step = self->steps->pdata[i];

      /* Later failures often follow from the first. So each counts as an error of its own, which
       * makes the first one lead. */
      inf_task_summary_add (summary, step->state, i);
    }
  inf_task_summary_fill (summary, view);
  if (view->n_errors > 0)
    {
      const Step *failed = self->steps->pdata[view->error_position];

      view->error = explain_failure (failed);
      view->error_index = failed->id;
    }
  return (InfStepCounts){ .n_ended = view->n_done + view->n_failed + view->n_cancelled,
                          .n_failed = view->n_failed,
                          .n_steps = view->n_tasks };
}

void
inf_step_table_query (const InfStepTable *self, InfTaskQuery *query)
{
  for (guint i = 0; i < self->steps->len; i++)
    {
      const Step *step = self->steps->pdata[i];
      gboolean has_failed = step->state == INF_ARRAY_TASK_FAILED;
      gboolean has_exited = has_failed || step->state == INF_ARRAY_TASK_DONE;

      if (!inf_task_query_count (query, step->state))
        continue;
      g_autoptr (InfCause) cause = has_failed ? explain_failure (step) : NULL;
      g_autofree char *reason = inf_task_line_format_reason (has_failed ? step->error_line : NULL);
      const InfArrayTaskView view = {
        .index = step->id,
        .value = step->name,
        .state = step->state,
        .host = step->hosts,
        .run_us = step->run_us,
        .exit_status = has_exited ? (int)step->exit_status : -1,
        .answer = step->state == INF_ARRAY_TASK_DONE ? step->error_line : NULL,
        .reason = reason,
        .cause = cause,
      };
      query->func (&view, query->user_data);
    }
}

/**
 * inf_step_table_read_error:
 * @error: #INF_ERROR_NOT_FOUND
 *
 * Steps write their output to files, so this is all that the submitter has of it.
 *
 * Returns: (transfer full) (nullable): the last error line or the answer of the step with @id, from
 *   @offset on
 */
GBytes *
inf_step_table_read_error (const InfStepTable *self, guint id, guint64 offset, GError **error)
{
  for (guint i = 0; i < self->steps->len; i++)
    {
      const Step *step = self->steps->pdata[i];

      if (step->id != id)
        continue;
      g_autoptr (InfCause) cause = explain_failure (step);
      g_autofree char *text = g_strconcat (cause->error_line, *cause->error_line ? "\n" : "", NULL);
      const char *rest = text + MIN (offset, strlen (text));
      return g_bytes_new (rest, strlen (rest));
    }
  inf_error_set (error, INF_ERROR_NOT_FOUND, "job %s has no step %u", self->job->name, id);
  return NULL;
}
