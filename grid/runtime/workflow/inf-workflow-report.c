#include "grid/runtime/workflow/inf-workflow-report.h"

#include "grid/runtime/mpi/inf-step-protocol.h"
#include "grid/runtime/step/inf-step-error.h"

#include <stdlib.h>
#include <string.h>

/* Writes the lines that INF_STEP_REPORT_SEPARATOR describes. With these limits, a line stays below
 * the 4096 bytes that the submitter reads, even if each byte of its texts is a newline. */

#define MAX_ERROR_BYTES 1000
#define MAX_NAME_BYTES 48

/* Keeps the end of a failed step's error output for its next report. */
void
inf_workflow_report_keep_errors (InfQueuedStep *step, const char *lines,
                                 const InfStepEnding *ending)
{
  size_t size_bytes = strlen (lines);

  if (size_bytes > MAX_ERROR_BYTES)
    lines += size_bytes - MAX_ERROR_BYTES;
  step->error_lines = inf_step_need (strdup (lines));
  step->ending = inf_step_need (malloc (sizeof *ending));
  *step->ending = *ending;
}

/* Writes a separator and up to @max_bytes of @text (nullable). @newline replaces line breaks. */
static void
write_field (FILE *stream, const char *text, size_t max_bytes, const char *newline)
{
  fputs (INF_STEP_REPORT_SEPARATOR, stream);
  for (size_t i = 0; text && text[i] && i < max_bytes; i++)
    {
      if (text[i] == '\n')
        fputs (newline, stream);
      else
        fputc (text[i], stream);
    }
}

static void
write_step (FILE *stream, const InfQueuedStep *step, unsigned position)
{
  static const char *const state_names[] = {
    [INF_QUEUED_PENDING] = "queued", [INF_QUEUED_RUNNING] = "running",
    [INF_QUEUED_COMPLETED] = "done", [INF_QUEUED_CANCELLED] = "cancelled",
    [INF_QUEUED_FAILED] = "failed",  [INF_QUEUED_TIMEOUT] = "failed",
  };
  const InfSlurmOptions *options = &step->submission->options;
  long long run_us = step->run_us;

  /* Only whole seconds are left of a step that has ended in an earlier attempt. */
  if (run_us == 0 && step->start_s != 0 && step->end_s > step->start_s)
    run_us = (step->end_s - step->start_s) * 1000000LL;
  fprintf (stream, "@infinity step %u %u %s %d %lld", position, step->job_id,
           state_names[step->state], step->status, run_us);
  if (step->ending)
    fprintf (stream, " %lld %lld %.*s", step->ending->line_age_us, step->ending->file_age_us,
             INF_LAST_FILE_MAX_BYTES, step->ending->file);
  write_field (stream, step->nodes, MAX_NAME_BYTES, " ");
  write_field (stream, options->name, MAX_NAME_BYTES, " ");
  if (options->array)
    fprintf (stream, "_%u", step->index);
  if (step->error_lines)
    write_field (stream, step->error_lines, MAX_ERROR_BYTES, INF_STEP_REPORT_SEPARATOR);
  fputc ('\n', stream);
}

/* Writes a line for each step that is new or has changed its state since the last call. */
void
inf_workflow_report_changes (FILE *stream)
{
  const InfQueueTotals *totals = inf_workflow_queue_get_totals ();

  for (unsigned i = 0; i < totals->n_steps; i++)
    {
      InfQueuedStep *step = inf_workflow_queue_get (totals->first_id + i);

      if (step->is_reported)
        continue;
      write_step (stream, step, i);
      step->is_reported = true;
      free (step->error_lines);
      step->error_lines = NULL;
      free (step->ending);
      step->ending = NULL;
    }
  fflush (stream);
}
