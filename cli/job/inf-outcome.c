#include "cli/job/inf-outcome.h"

#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "cli/job/inf-array-report.h"
#include "cli/job/inf-delivery-question.h"
#include "cli/job/inf-remedy-hint.h"
#include "cli/job/inf-report.h"
#include "common/inf-credits.h"
#include "common/inf-display.h"
#include "common/inf-quantity.h"

#include <string.h>

/* The lines that 'run' and 'job wait' print when a job has ended. All text from the job is escaped,
 * also its newlines, so that it cannot imitate Infinity's own lines. */

#define OUTPUTS_FORMAT "Output files are in %s"

static const char *
choose_verb (InfJobState state)
{
  if (state == INF_JOB_FAILED)
    return "failed";
  if (state == INF_JOB_CANCELLED)
    return "was cancelled";
  return state == INF_JOB_DONE ? "finished" : "is still active";
}

static char *
format_output_folders (const InfJobView *job)
{
  g_autofree char *folders
      = inf_display_paths ((const char *const *)job->output_folders, job->n_output_folders);

  return inf_text_make_safe (folders);
}

/* Returns @text, which is untrusted, after @label and with a final period. */
static char *
format_sentence (const char *label, const char *text)
{
  g_autofree char *safe = inf_text_make_safe (text);
  gboolean has_end = strchr (".!?", safe[strlen (safe) - 1]) != NULL;

  return g_strconcat (label, safe, has_end ? "" : ".", NULL);
}

static gboolean
was_printed (const char *line, const char *printed)
{
  g_autofree char *with_end = g_strconcat (line, "\n", NULL);

  return strstr (printed, with_end) != NULL;
}

/* Returns the job's reason, without an error line that the user has just seen. */
static char *
explain_end (const InfJobView *job, const char *printed)
{
  if (!job->cause || !*job->cause->error_line || !was_printed (job->cause->error_line, printed))
    return g_strdup (job->reason);
  InfCause cause = *job->cause;

  cause.error_line = "";
  return inf_cause_explain (&cause, INF_CAUSE_STYLE_MESSAGE);
}

/* Appends "Job heat-1 failed after 2 s and cost 3 credits", and the cause. */
static void
append_headline (GString *text, const InfJobView *job, const char *printed)
{
  g_autofree char *elapsed = inf_quantity_format_duration (job->elapsed_us);
  g_autofree char *spent = inf_job_report_format_credits (job->spent);
  g_autofree char *name = inf_text_make_safe (job->name);
  g_autofree char *cause = explain_end (job, printed);

  g_string_append_printf (text, "Job %s %s", name, choose_verb (job->state));
  if (job->elapsed_us > 0)
    g_string_append_printf (text, " after %s", elapsed);
  else
    g_string_append (text, " before it started");
  g_string_append_printf (text, " and cost %s", job->spent > 0 ? spent : "nothing");
  g_autofree char *sentence = *cause ? format_sentence (": ", cause) : g_strdup (".");
  g_string_append (text, sentence);
}

static void
append_labeled (GString *text, const char *label, const char *value)
{
  if (!*value)
    return;
  g_autofree char *sentence = format_sentence (label, value);
  g_string_append_printf (text, " %s", sentence);
}

/**
 * inf_job_outcome_print:
 * @job: a job in a final state
 * @printed: the program's error output that was just shown, so that it is not repeated
 *
 * Prints the job's warnings, and then one line for its outcome and one for its remedy. These come
 * last, so that the warnings don't bury them.
 */
void
inf_job_outcome_print (const InfJobView *job, const char *printed)
{
  g_autoptr (GString) text = g_string_new (NULL);
  g_autofree char *steps = inf_job_view_describe_workflow (job);
  g_autofree char *tasks = inf_array_report_progress (job);
  g_autofree char *hint = inf_remedy_hint_for_job (job);
  g_autofree char *folders = format_output_folders (job);
  gboolean has_outputs = *folders && !*job->save_error;

  if (*job->outcome_text)
    g_string_append_printf (text, "%s\n", job->outcome_text);
  if (has_outputs && job->state != INF_JOB_DONE)
    g_string_append_printf (text, OUTPUTS_FORMAT "\n", folders);
  append_headline (text, job, printed);
  /* The cause of a failure has its own count. */
  if (job->state == INF_JOB_CANCELLED && job->array.n_tasks > 0)
    append_labeled (text, "Tasks: ", tasks);
  append_labeled (text, "Workflow: ", steps);
  append_labeled (text, "Summary: ", job->summary);
  if (!inf_cause_is (job->cause, INF_CAUSE_SAVING_FAILED))
    append_labeled (text, "The result was not saved: ", job->save_error);
  if (has_outputs && job->state == INF_JOB_DONE)
    g_string_append_printf (text, "\n" OUTPUTS_FORMAT, folders);
  g_string_append (text, hint);
  inf_terminal_message_wrapped (text->str);
  inf_delivery_question_print (job);
}

/* Prints the part of the outcome that --quiet keeps: the warnings, the remedy, and the location of
 * output files that had no destination. */
void
inf_job_outcome_print_quietly (const InfJobView *job)
{
  g_autofree char *folders = format_output_folders (job);
  g_autofree char *steps = inf_job_view_describe_workflow (job);
  g_autofree char *hint = inf_remedy_hint_for_job (job);

  if (job->is_workflow && (job->workflow.n_failed > 0 || job->attempt > 1))
    inf_terminal_message ("Workflow: %s.", steps);
  if (!*job->to && *folders)
    inf_terminal_message (OUTPUTS_FORMAT, folders);
  if (*job->outcome_text)
    inf_terminal_message ("%s", job->outcome_text);
  if (*hint && (job->state == INF_JOB_DONE || inf_remedy_sends_more (&job->remedy)))
    inf_terminal_message ("%s", hint + strlen ("\n"));
  inf_delivery_question_print (job);
}
