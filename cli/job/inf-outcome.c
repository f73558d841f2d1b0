#include "cli/job/inf-outcome.h"

#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "cli/job/inf-array-report.h"
#include "cli/job/inf-report.h"
#include "common/inf-credits.h"
#include "common/inf-display.h"
#include "common/inf-quantity.h"

#include <string.h>

/* The lines that 'run' and 'job wait' print when a job has ended. All text from the job is escaped,
 * also its newlines, so that it cannot imitate Infinity's own lines. */

#define LINE_WIDTH 80
/* In the detail of a cause, this follows what happened to the process; see inf_epilogue_explain().
 */
#define QUOTE_LABEL "; last output: "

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

/* Appends @part to the last line of @text, or starts a line with @indent if it does not fit. */
static void
append_part (GString *text, const char *part, const char *indent)
{
  const char *line = strrchr (text->str, '\n');
  gsize width
      = inf_text_get_width (line ? line + 1 : text->str) + strlen (" ") + inf_text_get_width (part);

  if (width <= LINE_WIDTH)
    g_string_append_printf (text, " %s", part);
  else
    g_string_append_printf (text, "\n%s%s", indent, part);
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

static gboolean
is_exit (const InfCause *cause)
{
  return inf_cause_is (cause, INF_CAUSE_EXITED) || inf_cause_is (cause, INF_CAUSE_BAD_DATA)
         || inf_cause_is (cause, INF_CAUSE_IO_ERROR);
}

/* Returns the most telling one of a program's crash or abort, its last error line and its exit
 * status. 'job show' has all of them. */
static char *
explain_exit (const InfCause *cause, const char *printed)
{
  const char *separator = *cause->advice ? "; " : "";
  const char *quote = strstr (cause->detail, QUOTE_LABEL);
  g_autofree char *event = quote ? g_strndup (cause->detail, quote - cause->detail) : NULL;
  gboolean is_line_new = *cause->error_line && !was_printed (cause->error_line, printed);
  InfCause status = *cause;

  /* Only the detail can then name an abort, or quote the standard output. */
  if (!*cause->error_line)
    return inf_cause_explain (cause, INF_CAUSE_STYLE_MESSAGE);
  /* The error line is then the name of a signal, which the detail explains. */
  if (*cause->detail && !strstr (cause->detail, cause->error_line))
    return g_strconcat (cause->detail, separator, cause->advice, NULL);
  /* A plain failure says no more than the status, but an abort does. */
  if (event && !g_str_has_suffix (event, " failed"))
    return g_strconcat (is_line_new ? cause->detail : event, separator, cause->advice, NULL);
  if (is_line_new)
    return g_strconcat (cause->error_line, separator, cause->advice, NULL);
  status.detail = "";
  return inf_cause_explain (&status, INF_CAUSE_STYLE_MESSAGE);
}

/* Returns the one cause of the job's end, or "". */
static char *
explain_end (const InfJobView *job, const char *printed)
{
  if (is_exit (job->cause) && !job->cause->then)
    return explain_exit (job->cause, printed);
  /* After the loss of a host, the exit status only shows how the program reacted. */
  if (job->cause && is_exit (job->cause->then) && job->cause->code != INF_CAUSE_NO_OTHER_HOSTS)
    {
      InfCause first = *job->cause;

      first.then = NULL;
      return inf_cause_explain (&first, INF_CAUSE_STYLE_MESSAGE);
    }
  return g_strdup (job->reason);
}

/* Appends "Job heat-1 failed after 2 s and cost 3 credits", and the cause. */
static void
append_headline (GString *text, const InfJobView *job, const char *printed)
{
  gint64 elapsed_us = inf_job_view_get_elapsed_us (job);
  g_autofree char *elapsed = inf_quantity_format_duration (elapsed_us);
  g_autofree char *spent = inf_job_report_format_credits (job->spent);
  g_autofree char *name = inf_text_make_safe (job->name);
  g_autofree char *cause = explain_end (job, printed);

  g_string_append_printf (text, "Job %s %s", name, choose_verb (job->state));
  if (elapsed_us > 0)
    g_string_append_printf (text, " after %s", elapsed);
  else
    g_string_append (text, " before it started");
  g_string_append_printf (text, " and cost %s", job->spent > 0 ? spent : "nothing");
  g_string_append_c (text, *cause ? ':' : '.');
  if (!*cause)
    return;
  g_autofree char *sentence = format_sentence ("", cause);
  append_part (text, sentence, "  ");
}

static void
append_labeled (GString *text, const char *label, const char *value)
{
  if (!*value)
    return;
  g_autofree char *sentence = format_sentence (label, value);
  append_part (text, sentence, "");
}

static void
append_result (GString *text, const InfJobView *job)
{
  g_autofree char *name = inf_text_make_safe (job->name);
  g_autofree char *save_error = inf_text_make_safe (job->save_error);

  if (*save_error)
    {
      g_string_append_printf (text,
                              "\nThe output files were received but not saved.\n"
                              "To retry, run 'infinity job retry %s'.%s",
                              name, job->exit_status != 0 ? " That also runs the job again." : "");
      if (!inf_cause_is (job->cause, INF_CAUSE_SAVING_FAILED))
        g_string_append_printf (text, "\nAnother error occurred: %s", save_error);
    }
  else if (job->n_output_folders > 0)
    {
      g_autofree char *folders = format_output_folders (job);

      g_string_append_printf (text, "\nOutput files are in %s", folders);
    }
}

/**
 * inf_job_outcome_print:
 * @job: a job in a final state
 * @printed: the program's error output that was just shown, so that it is not repeated
 *
 * Prints the job's outcome, time, cost, summary and output location, followed by its warnings.
 */
void
inf_job_outcome_print (const InfJobView *job, const char *printed)
{
  g_autoptr (GString) text = g_string_new (NULL);
  g_autofree char *steps = inf_job_view_describe_workflow (job);

  append_headline (text, job, printed);
  append_labeled (text, "Workflow: ", steps);
  append_labeled (text, "Summary: ", job->summary);
  append_result (text, job);
  if (*job->notice)
    g_string_append_printf (text, "\n%s", job->notice);
  inf_job_report_append_missed (text, job, inf_job_view_has_failure (job));
  inf_terminal_message_wrapped (text->str);
  inf_array_report_failures (job);
}

/* Prints the part of the outcome that --quiet keeps: the warnings, and the location of output files
 * that had no destination. */
void
inf_job_outcome_print_quietly (const InfJobView *job)
{
  g_autofree char *folders = format_output_folders (job);
  g_autofree char *steps = inf_job_view_describe_workflow (job);
  g_autoptr (GString) missed = g_string_new (NULL);

  if (job->is_workflow && (job->workflow.n_failed > 0 || job->attempt > 1))
    inf_terminal_message ("Workflow: %s.", steps);
  if (!*job->to && *folders)
    inf_terminal_message ("Output files are in %s", folders);
  if (*job->notice)
    inf_terminal_message ("%s", job->notice);
  inf_job_report_append_missed (missed, job, inf_job_view_has_failure (job));
  if (missed->len > 0)
    inf_terminal_message ("%s", missed->str);
}
