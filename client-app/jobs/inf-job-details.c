#include "client-app/jobs/inf-job-details.h"

#include "client-app/jobs/inf-job-cause.h"
#include "common/inf-error.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>

/* The remaining time is estimated only within these limits. */
#define MIN_PROGRESS 0.01
#define MIN_RUN_US (2 * G_TIME_SPAN_SECOND)
#define MAX_REMAINING_US (365 * G_TIME_SPAN_DAY)

/* Longer answers get a smaller font. */
#define MAX_LARGE_ANSWER_CHARS 20

/**
 * InfJobDetails:
 *
 * The texts of a job's page, derived from an #InfJobItem and the current time.
 */
struct _InfJobDetails
{
  InfItem parent_instance;

  InfJobItem *job; /* set only during an update */
  gint64 now_unix;
};

G_DEFINE_FINAL_TYPE (InfJobDetails, inf_job_details, INF_TYPE_ITEM)

static const struct
{
  const char *label;
  const char *states;
} steps[] = {
  /* Translators: this and the next three are the steps of a job */
  { NC_ ("step", "Reserve"), "queued planning leasing" },
  { NC_ ("step", "Upload"), "staging" },
  { NC_ ("step", "Run"), "checking launching running" },
  { NC_ ("step", "Download"), "collecting settling saving" },
};

typedef struct
{
  InfError failure;
  const char *action;
  const char *advice;
} Remedy;

static const Remedy remedies[] = {
  { INF_ERROR_NO_HOSTS, "job.edit",
    N_ ("Request fewer nodes or slots, raise the maximum price, or let the job wait for free "
        "nodes.") },
  { INF_ERROR_NO_CREDITS, "job.edit",
    N_ ("Request fewer nodes or a shorter time limit, or earn credits by sharing this node.") },
  { INF_ERROR_BAD_DATA, "job.edit", N_ ("Correct the input file, or choose another one.") },
  { INF_ERROR_JOB_FAILED, "job.edit", N_ ("Check the end of the output for error messages.") },
  { INF_ERROR_TOO_LARGE, "job.edit", N_ ("Use smaller input files, or nodes with higher limits.") },
  { INF_ERROR_UNSUPPORTED, "job.edit", N_ ("Choose different nodes or a different program.") },
  { INF_ERROR_NOT_FOUND, "job.edit", N_ ("A file or program no longer exists. Select it again.") },
  { INF_ERROR_EXPIRED, "job.edit", N_ ("Increase the time limit or the number of nodes.") },
  { INF_ERROR_INVALID, "job.edit", N_ ("Correct the job’s settings.") },
};

static InfJobItem *
get_job (InfItem *details)
{
  return INF_JOB_DETAILS (details)->job;
}

/* Returns (transfer none) the text @key of a failed job's cause, or "". */
static const char *
get_cause_text (InfJobItem *job, const char *key)
{
  const char *text = "";

  if (inf_job_item_has_state (job, "failed"))
    g_variant_lookup (inf_item_get (job, "cause"), key, "&s", &text);
  return text;
}

/* Returns the one action to offer for a job that has ended. */
static Remedy
find_remedy (InfJobItem *job)
{
  InfError failure = INF_ERROR_FAILED;

  if (inf_item_get_boolean (job, "removed"))
    return (Remedy){ failure, "", N_ ("The job was removed, but its output files were kept.") };
  if (*inf_item_get_string (job, "save-error"))
    return (Remedy){
      failure, "job.retry-save",
      N_ ("The output files are not lost. Free some disk space, then press Save Result.")
    };
  if (g_str_equal (get_cause_text (job, "code"), "host-stopped"))
    return (Remedy){ failure, "job.run-again", NULL };
  if (inf_job_item_has_state (job, "failed"))
    inf_error_code_parse (inf_item_get_string (job, "failure"), &failure);
  for (guint i = 0; i < G_N_ELEMENTS (remedies); i++)
    if (remedies[i].failure == failure)
      return remedies[i];
  return (Remedy){ failure, "job.run-again", NULL };
}

static GVariant *
derive_title (InfItem *details)
{
  return g_variant_ref (inf_item_get (get_job (details), "title"));
}

static GVariant *
derive_state_label (InfItem *details)
{
  return g_variant_new_string (inf_job_item_get_state_label (get_job (details)));
}

/* "Running · 3 nodes" or "Finished in 0.8 s" */
static GVariant *
derive_subtitle (InfItem *details)
{
  InfJobItem *job = get_job (details);
  const char *state = inf_job_item_get_state_label (job);
  guint n_nodes = g_variant_n_children (inf_item_get (job, "hosts"));
  gint64 took_us
      = inf_item_get_integer (job, "finished-unix") - inf_item_get_integer (job, "submitted-unix");
  g_autofree char *took = inf_ui_format_run_time (took_us);

  if (inf_job_item_has_state (job, "done") && took_us > 0)
    /* Translators: %s is a duration */
    return g_variant_new_printf (_ ("Finished in %s"), took);
  if (n_nodes == 0)
    return g_variant_new_string (state);
  /* Translators: %s is the state of a job, such as “Running” */
  return g_variant_new_printf (ngettext ("%s · %u node", "%s · %u nodes", n_nodes), state, n_nodes);
}

static GVariant *
derive_headline (InfItem *details)
{
  double fraction = inf_item_get_double (get_job (details), "fraction");

  if (fraction < 0)
    return derive_state_label (details);
  return g_variant_new_take_string (inf_ui_format_percent (fraction * 100));
}

/* Returns (transfer full) (nullable) why a job failed, without the details. */
static char *
summarize_failure (InfJobItem *job)
{
  return inf_job_item_has_state (job, "failed")
             ? inf_job_cause_summarize (inf_item_get (job, "cause"))
             : NULL;
}

/* An answer takes the place of the summary. */
static GVariant *
derive_message (InfItem *details)
{
  InfJobItem *job = get_job (details);

  if (inf_job_item_has_state (job, "done") && *inf_item_get_string (job, "answer"))
    return g_variant_new_string ("");
  char *failure = summarize_failure (job);

  return g_variant_new_take_string (failure ? failure : inf_job_item_format_reason (job));
}

static GVariant *
derive_spent (InfItem *details)
{
  return g_variant_new_take_string (
      inf_ui_format_balance (inf_item_get_integer (get_job (details), "spent")));
}

/* Lists the steps before the current one (@side is -1), the current one (0), or those after it. */
static GVariant *
list_steps (InfItem *details, int side, const char *mark)
{
  const char *state = inf_item_get_string (get_job (details), "state");
  GString *text = g_string_new (NULL);
  int current = 0;

  while (current + 1 < (int)G_N_ELEMENTS (steps) && !strstr (steps[current].states, state))
    current++;
  for (int i = 0; i < (int)G_N_ELEMENTS (steps); i++)
    if (CLAMP (i - current, -1, 1) == side)
      g_string_append_printf (text, "%s%s\u00a0%s", text->len ? "   " : "", mark,
                              g_dpgettext2 (NULL, "step", steps[i].label));
  return g_variant_new_take_string (g_string_free (text, FALSE));
}

static GVariant *
derive_past_steps (InfItem *details)
{
  return list_steps (details, -1, "✓");
}

static GVariant *
derive_current_step (InfItem *details)
{
  return list_steps (details, 0, "●");
}

static GVariant *
derive_next_steps (InfItem *details)
{
  return list_steps (details, 1, "○");
}

/* "4 seconds elapsed · about 2 seconds left" */
static GVariant *
derive_time (InfItem *details)
{
  InfJobItem *job = get_job (details);
  gint64 now_unix = INF_JOB_DETAILS (details)->now_unix;
  gint64 started_unix = inf_item_get_integer (job, "started-unix");
  gint64 ran_us = now_unix - started_unix;
  double fraction = inf_item_get_double (job, "fraction");
  double remaining_us = ran_us * (1 - fraction) / MAX (fraction, MIN_PROGRESS);
  g_autofree char *elapsed
      = inf_ui_format_duration (now_unix - inf_item_get_integer (job, "submitted-unix"));
  g_autofree char *remaining = NULL;

  if (!inf_job_item_has_state (job, "running") || started_unix <= 0 || ran_us < MIN_RUN_US
      || fraction < MIN_PROGRESS || remaining_us < G_TIME_SPAN_SECOND
      || remaining_us > MAX_REMAINING_US)
    /* Translators: %s is a duration */
    return g_variant_new_printf (_ ("%s elapsed"), elapsed);
  remaining = inf_ui_format_duration (remaining_us);
  /* Translators: both are durations */
  return g_variant_new_printf (_ ("%s elapsed · about %s left"), elapsed, remaining);
}

static GVariant *
derive_answer (InfItem *details)
{
  InfJobItem *job = get_job (details);

  if (!inf_job_item_has_state (job, "done"))
    return g_variant_new_string ("");
  return g_variant_new_take_string (inf_job_item_format_answer (job));
}

static GVariant *
derive_answer_label (InfItem *details)
{
  gboolean has_answer = *inf_item_get_string (details, "answer");

  return g_variant_new_string (has_answer ? inf_item_get_string (get_job (details), "answer-label")
                                          : "");
}

static GVariant *
derive_answer_classes (InfItem *details)
{
  gboolean is_long
      = g_utf8_strlen (inf_item_get_string (details, "answer"), -1) > MAX_LARGE_ANSWER_CHARS;

  return g_variant_new_strv (&(const char *){ is_long ? "long-answer" : "answer" }, 1);
}

/* The details of a failure, and what to do about it. */
static GVariant *
derive_advice (InfItem *details)
{
  InfJobItem *job = get_job (details);
  const char *advice = find_remedy (job).advice;
  g_autofree char *failure = summarize_failure (job);
  const char *detail = failure ? get_cause_text (job, "detail") : "";
  GString *text = g_string_new (NULL);

  if (*detail)
    /* Translators: %s is the error from a host or program */
    g_string_printf (text, _ ("Details: %s"), detail);
  if (advice)
    g_string_append_printf (text, "%s%s", text->len ? "\n" : "", _ (advice));
  return g_variant_new_take_string (g_string_free (text, FALSE));
}

static GVariant *
derive_action (InfItem *details)
{
  return g_variant_new_string (find_remedy (get_job (details)).action);
}

static GVariant *
derive_action_label (InfItem *details)
{
  const char *action = inf_item_get_string (details, "action");

  if (g_str_equal (action, "job.retry-save"))
    return g_variant_new_string (_ ("Sa_ve Result"));
  return g_variant_new_string (g_str_equal (action, "job.edit") ? _ ("_Edit Job")
                                                                : _ ("_Run Again"));
}

/* Download is the suggested action of a job that succeeded. */
static GVariant *
derive_action_classes (InfItem *details)
{
  static const char *const classes[] = { "pill", "suggested-action" };

  return g_variant_new_strv (classes, inf_job_item_has_state (get_job (details), "failed") ? 2 : 1);
}

static GVariant *
derive_offers_download (InfItem *details)
{
  InfJobItem *job = get_job (details);

  return g_variant_new_boolean (inf_job_item_has_state (job, "done")
                                || inf_item_get_boolean (job, "removed"));
}

static GVariant *
derive_nodes_heading (InfItem *details)
{
  InfJobItem *job = get_job (details);
  const char *cost = inf_item_get_string (job, "cost");

  if (inf_item_get_boolean (job, "active") || !*cost)
    return g_variant_new_string (_ ("Nodes"));
  /* Translators: %s is a cost, such as “2.4 credits” */
  return g_variant_new_printf (_ ("Nodes · %s"), cost);
}

static GVariant *
derive_has_log (InfItem *details)
{
  InfJobItem *job = get_job (details);

  return g_variant_new_boolean (
      !inf_item_get_boolean (job, "removed")
      && (inf_item_get_boolean (job, "active") || inf_item_get_integer (job, "log-bytes") > 0));
}

static GVariant *
derive_footer (InfItem *details)
{
  InfJobItem *job = get_job (details);
  gint64 worst_case = inf_item_get_integer (job, "worst-case");
  guint attempt = inf_item_get_integer (job, "attempt");
  g_autoptr (GDateTime) time = g_date_time_new_from_unix_local (
      inf_item_get_integer (job, "submitted-unix") / G_USEC_PER_SEC);
  g_autofree char *date = time ? g_date_time_format (time, "%c") : g_strdup ("");
  g_autofree char *amount = inf_ui_format_credits (worst_case);
  GString *text = g_string_new (NULL);

  /* Translators: a program, a date and an ID */
  g_string_printf (text, _ ("%s · %s · Job ID %s"), inf_item_get_string (job, "program"), date,
                   inf_job_item_get_id (job));
  if (attempt > 1)
    g_string_append_printf (g_string_append (text, " · "), _ ("Attempt %u"), attempt);
  if (worst_case > 0 && inf_item_get_boolean (job, "active"))
    g_string_append_printf (g_string_append (text, " · "), _ ("Costs at most %s credits"), amount);
  return g_variant_new_take_string (g_string_free (text, FALSE));
}

static const InfItemField fields[] = {
  { "title", "s", NULL, derive_title },
  { "subtitle", "s", NULL, derive_subtitle },
  { "state-label", "s", NULL, derive_state_label },
  { "headline", "s", NULL, derive_headline },
  { "message", "s", NULL, derive_message },
  { "spent", "s", NULL, derive_spent },
  { "past-steps", "s", NULL, derive_past_steps },
  { "current-step", "s", NULL, derive_current_step },
  { "next-steps", "s", NULL, derive_next_steps },
  { "time", "s", NULL, derive_time },
  { "answer", "s", NULL, derive_answer },
  { "answer-label", "s", NULL, derive_answer_label },
  { "answer-classes", "as", NULL, derive_answer_classes },
  { "advice", "s", NULL, derive_advice },
  { "action", "s", "'job.run-again'", derive_action },
  { "action-label", "s", NULL, derive_action_label },
  { "action-classes", "as", NULL, derive_action_classes },
  { "offers-download", "b", NULL, derive_offers_download },
  { "nodes-heading", "s", NULL, derive_nodes_heading },
  { "has-log", "b", NULL, derive_has_log },
  { "footer", "s", NULL, derive_footer },
};

static void
inf_job_details_class_init (InfJobDetailsClass *klass)
{
  inf_item_class_set_fields (INF_ITEM_CLASS (klass), fields, G_N_ELEMENTS (fields));
}

static void
inf_job_details_init (InfJobDetails *self)
{
}

void
inf_job_details_update (InfJobDetails *self, InfJobItem *job, gint64 now_unix)
{
  self->job = job;
  self->now_unix = now_unix;
  inf_item_update (self, NULL);
  self->job = NULL;
}
