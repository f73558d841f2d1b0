#include "client-app/jobs/inf-details.h"

#include "client-app/submit/inf-offer-text.h"
#include "common/inf-display.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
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

  char *title;
  char *subtitle;
  char *state_label;
  char *headline;
  char *message;
  char *warning;
  char *command;
  char *folder;
  char *cpu;
  char *memory;
  char *computing;
  char *spent;
  char *prepayment;
  char *past_states;
  char *current_state;
  char *next_states;
  char *time;
  char *time_limit;
  char *checkpoint;
  char *network;
  char *answer;
  char *answer_label;
  char **answer_classes;
  char *unusable;
  char *advice;
  char *action;
  char *action_label;
  char **action_classes;
  gboolean offers_edit;
  char *delivery;
  gboolean offers_download;
  gboolean offers_folder;
  char *nodes_heading;
  gboolean has_log;
  char *footer;
};

G_DEFINE_FINAL_TYPE (InfJobDetails, inf_job_details, INF_TYPE_ITEM)

static const struct
{
  const char *label;
  InfJobState last;
} states[] = {
  /* Translators: this and the next three are the states of a job */
  { NC_ ("state", "Reserve"), INF_JOB_LEASING },
  { NC_ ("state", "Upload"), INF_JOB_STAGING },
  { NC_ ("state", "Run"), INF_JOB_RUNNING },
  { NC_ ("state", "Download"), INF_JOB_CANCELLED },
};

typedef struct
{
  InfError failure;
  const char *action;
  const char *advice;
  gboolean offers_edit; /* besides the action, because the mistake may be in the command */
} Remedy;

static const Remedy remedies[] = {
  { INF_ERROR_NO_HOSTS, "job.edit",
    N_ ("Request fewer nodes or cores, or raise the maximum price.") },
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

/* @cause: the job has exceeded its memory or time limit */
static Remedy
find_limit_remedy (InfJobItem *job, const InfCause *cause)
{
  InfJobLimits limits = inf_job_item_get_higher_limits (job);
  gboolean can_raise = limits.memory_bytes > 0 || limits.time_limit_us > 0;
  Remedy remedy
      = { .action = can_raise && job->view.can_retry ? "job.retry-with-more" : "job.edit" };

  if (!can_raise && cause->code == INF_CAUSE_OUT_OF_MEMORY)
    remedy.advice = N_ ("No node offers more memory. Use smaller inputs, or more nodes.");
  return remedy;
}

/* Returns whether the job's own code has failed, as after a typo. */
static gboolean
is_program_error (const InfCause *cause)
{
  return inf_cause_is (cause, INF_CAUSE_EXITED) || inf_cause_is (cause, INF_CAUSE_KILLED)
         || inf_cause_is (cause, INF_CAUSE_STEP_FAILED);
}

/* Returns the one action to offer for a job that has ended. */
static Remedy
find_remedy (InfJobItem *job)
{
  InfError failure = INF_ERROR_FAILED;
  const InfCause *first = inf_job_item_get_first_cause (job);
  const char *again = job->view.can_retry ? "job.retry" : "job.run-again";

  if (job->is_removed)
    return (Remedy){ failure, "", N_ ("The job was removed, but its output files were kept.") };
  if (*job->view.save_error)
    return (Remedy){
      failure, "job.retry",
      N_ ("The output files are not lost. Free some disk space, then press Save Result.")
    };
  if (inf_cause_is (job->view.cause, INF_CAUSE_DEPENDENCY_FAILED))
    return (Remedy){ failure, again, N_ ("Check the outcome of that job first.") };
  for (const InfCause *cause = job->view.cause; cause; cause = cause->then)
    if (cause->remedy == INF_REMEDY_NETWORK)
      return (Remedy){ failure, again,
                       N_ ("A router or firewall probably blocks the connection. Open or forward "
                           "the port of one node and set its public address, or use a VPN.") };
  if (inf_cause_is (first, INF_CAUSE_OUT_OF_MEMORY) || inf_cause_is (first, INF_CAUSE_TIME_LIMIT))
    return find_limit_remedy (job, first);
  if (is_program_error (first) && job->view.can_retry)
    return (Remedy){ failure, "job.retry", N_ ("Fix your files and retry, or edit the command."),
                     .offers_edit = TRUE };
  if (inf_job_item_get_lost_host (job) || (job->view.is_array && job->view.can_retry))
    return (Remedy){ failure, again, NULL };
  if (job->view.state == INF_JOB_FAILED)
    inf_error_code_parse (job->view.failure, &failure);
  if (failure == INF_ERROR_JOB_FAILED && job->view.cause && *job->view.cause->error_line)
    return (Remedy){ failure, "job.edit", NULL };
  for (guint i = 0; i < G_N_ELEMENTS (remedies); i++)
    if (remedies[i].failure == failure)
      return remedies[i];
  return (Remedy){ failure, again, NULL };
}

/* "Running · 3 nodes" or "Finished in 0.8 s" */
static char *
format_subtitle (const InfJobView *job, const char *state)
{
  guint n_nodes = g_strv_length (job->hosts);
  gint64 took_us = inf_job_view_get_elapsed_us (job);
  g_autofree char *took = inf_ui_format_run_time (took_us);

  if (job->state == INF_JOB_DONE && job->delivery == INF_DELIVERY_COMPLETE && took_us > 0)
    /* Translators: %s is a duration */
    return g_strdup_printf (_ ("Finished in %s"), took);
  if (n_nodes == 0)
    return g_strdup (state);
  /* Translators: %s is the state of a job, such as “Running” */
  return g_strdup_printf (ngettext ("%s · %u node", "%s · %u nodes", n_nodes), state, n_nodes);
}

/* Lists the states before the current one (@side is -1), the current one (0), or those after it.
 * An array is in all states at once, so it lists none. */
static char *
list_states (const InfJobView *job, int side, const char *mark)
{
  GString *text = g_string_new (NULL);
  int current = 0;

  while (job->state > states[current].last)
    current++;
  for (int i = 0; i < (int)G_N_ELEMENTS (states); i++)
    if (!job->is_array && CLAMP (i - current, -1, 1) == side)
      g_string_append_printf (text, "%s%s\u00a0%s", text->len ? "   " : "", mark,
                              g_dpgettext2 (NULL, "state", states[i].label));
  return g_string_free (text, FALSE);
}

/* "4 seconds elapsed · about 2 seconds left" */
static char *
format_time (const InfJobView *job, double fraction, gint64 now_unix)
{
  gint64 ran_us = now_unix - job->started_unix - job->suspended_us;
  double remaining_us
      = job->is_array ? job->array.left_us : ran_us * (1 - fraction) / MAX (fraction, MIN_PROGRESS);
  g_autofree char *elapsed = inf_ui_format_duration (now_unix - job->submitted_unix);

  if (job->state != INF_JOB_RUNNING || job->is_blocked || job->started_unix <= 0
      || inf_cause_is (job->cause, INF_CAUSE_SUSPENDED) || ran_us < MIN_RUN_US
      || (fraction < MIN_PROGRESS && !job->is_array) || remaining_us < G_TIME_SPAN_SECOND
      || remaining_us > MAX_REMAINING_US)
    /* Translators: %s is a duration */
    return g_strdup_printf (_ ("%s elapsed"), elapsed);
  g_autofree char *remaining = inf_ui_format_duration (remaining_us);
  /* Translators: both are durations */
  return g_strdup_printf (_ ("%s elapsed · about %s left"), elapsed, remaining);
}

/* Returns "" unless the job is running and does not need this node. Until it runs, hosts may still
 * be downloading its files. */
static char *
format_prepayment (const InfJobView *job)
{
  g_autofree char *price = inf_ui_format_price (job->price);
  g_autofree char *duration = inf_ui_format_duration ((gint64)MIN (job->prepaid_us, G_MAXINT64));

  if (job->prepaid_us == 0 || job->price == 0 || job->is_array || job->state != INF_JOB_RUNNING)
    return g_strdup ("");
  if (job->paid_until_unix > 0)
    {
      g_autoptr (GDateTime) time
          = g_date_time_new_from_unix_local (job->paid_until_unix / G_USEC_PER_SEC);
      g_autofree char *date = time ? g_date_time_format (time, "%c") : g_strdup ("");

      /* Translators: %s is a date and time */
      return g_strdup_printf (_ ("Paid until %s, and topped up while this node is online."), date);
    }
  /* Translators: a price per second, and a duration */
  return g_strdup_printf (_ ("Costs %s. Prepaid for %s; unused time is refunded."), price,
                          duration);
}

/* "1 hour · 12 minutes left" */
static char *
format_time_limit (const InfJobView *job, gint64 now_unix)
{
  gint64 limit_us = (gint64)MIN (job->time_limit_us, G_MAXINT64 / 2);
  gint64 ran_us = now_unix - job->started_unix - job->suspended_us;
  gint64 left_us = limit_us - job->kept_us - ran_us;
  g_autofree char *limit = inf_ui_format_duration (limit_us);
  g_autofree char *left = inf_ui_format_duration (
      left_us > 2 * G_TIME_SPAN_MINUTE ? left_us - left_us % G_TIME_SPAN_MINUTE : left_us);

  if (job->state != INF_JOB_RUNNING)
    return g_steal_pointer (&limit);
  /* Translators: a time limit, and the part of it that remains */
  return g_strdup_printf (_ ("%s · %s left"), limit, left);
}

/* Returns "" for a job that has neither a checkpoint nor a problem with one. */
static char *
format_checkpoint (const InfJobView *job, gint64 now_unix)
{
  g_autofree char *age = inf_ui_format_age (MAX (now_unix - job->checkpoint_unix, 0) / 1000);

  if (job->checkpoint_unix <= 0)
    return g_strdup (job->checkpoint_warning);
  return g_strconcat (age, *job->checkpoint_warning ? " · " : "", job->checkpoint_warning, NULL);
}

/* Returns "" unless a running job needs attention. */
static char *
format_warning (const InfJobView *job)
{
  g_autoptr (GString) idle = g_string_new (NULL);
  /* A running array can be out of hosts or credits for a while. */
  g_autofree char *cause = job->is_array && job->state == INF_JOB_RUNNING
                               ? inf_cause_explain (job->cause, INF_CAUSE_STYLE_SENTENCE)
                               : NULL;

  if (cause)
    return inf_hint_remove (cause);
  g_autoptr (GString) text = g_string_new (NULL);

  if (inf_cause_is (job->cause, INF_CAUSE_HOST_SILENT))
    /* Translators: %s is a node name */
    g_string_printf (text, _ ("%s is not responding."), job->cause->host);
  else if (job->is_array && job->is_blocked)
    /* Translators: %s is the reason */
    g_string_printf (text, _ ("No task is running: %s."), job->progress_text);
  if (job->attempt > 1)
    g_string_append_printf (g_string_append_c (text, ' '),
                            _ ("The job is being retried (attempt %u)."), job->attempt);
  if (job->is_near_time_limit)
    g_string_append_printf (text, " %s", _ ("The job is near its time limit."));
  for (guint i = 0; i < job->usage->len; i++)
    {
      const InfUsageView *usage = job->usage->pdata[i];

      if (usage->is_idle)
        g_string_append_printf (idle, "%s%s", idle->len ? ", " : "", usage->name);
    }
  if (idle->len > 0)
    g_string_append_printf (g_string_append_c (text, ' '),
                            /* Translators: %s is a list of node names */
                            _ ("Almost no processor time on %s for over a minute. A node may be "
                               "busy, or the program may be waiting."),
                            idle->str);
  return inf_hint_remove (g_strchug (text->str));
}

/* "1 h 31 min, 94 % of 8 cores", or "" if unknown */
static char *
format_cpu (const InfJobView *job)
{
  if (job->cpu_us == 0 || job->reserved_cpu_us == 0)
    return g_strdup ("");
  g_autofree char *time = inf_ui_format_run_time (MIN (job->cpu_us, G_MAXINT64));
  g_autofree char *share = inf_ui_format_percent (100.0 * job->cpu_us / job->reserved_cpu_us);

  if (job->n_cores == 0)
    /* Translators: a duration and a percentage */
    return g_strdup_printf (_ ("%s, %s of the reserved cores"), time, share);
  return g_strdup_printf (ngettext ("%s, %s of %u core", "%s, %s of %u cores", job->n_cores), time,
                          share, job->n_cores);
}

/* Returns "" if the peak is unknown. */
static char *
format_memory (const InfJobView *job)
{
  g_autofree char *peak = inf_ui_format_size (job->peak_memory_bytes);
  g_autofree char *limit = inf_ui_format_size (job->memory_limit_bytes);

  if (job->peak_memory_bytes == 0 || job->memory_limit_bytes == 0)
    return g_strdup (job->peak_memory_bytes ? peak : "");
  /* Translators: both are amounts of memory */
  return g_strdup_printf (_ ("%s at most, of %s reserved"), peak, limit);
}

static char *
format_rounded (gint64 duration_us)
{
  gint64 unit_us = duration_us < 2 * G_TIME_SPAN_MINUTE ? G_TIME_SPAN_SECOND : G_TIME_SPAN_MINUTE;

  return inf_ui_format_duration (MAX ((duration_us + unit_us / 2) / unit_us, 1) * unit_us);
}

/* "38 minutes of computing in 5 minutes, on 4 nodes", or "" unless that is a gain */
static char *
format_computing (const InfJobView *job)
{
  guint n_nodes = job->usage->len;

  if (job->state != INF_JOB_DONE || job->cpu_us < G_TIME_SPAN_SECOND || n_nodes == 0)
    return g_strdup ("");
  g_autofree char *cpu = format_rounded (MIN (job->cpu_us, G_MAXINT64 / 2));
  gint64 took_us = inf_job_view_get_elapsed_us (job);
  /* The subtitle rounds seconds down too. */
  g_autofree char *took = format_rounded (took_us - took_us % G_TIME_SPAN_SECOND);
  if (job->cpu_us <= (guint64)MAX (took_us, 0) || g_str_equal (cpu, took))
    return g_strdup ("");
  /* Translators: the CPU time, the elapsed time, and a number */
  return g_strdup_printf (
      ngettext ("%s of computing in %s, on %u node", "%s of computing in %s, on %u nodes", n_nodes),
      cpu, took, n_nodes);
}

/* Returns "" unless the job's output files belong in a folder of the user. */
static char *
format_delivery (const InfJobView *job)
{
  g_autofree char *to = inf_display_path (job->to);
  g_autofree char *folders
      = inf_display_paths ((const char *const *)job->output_folders, job->n_output_folders);

  if (*job->to && job->delivery != INF_DELIVERY_COMPLETE)
    return g_strdup_printf (_ ("Some output files were not copied to %s"), to);
  if (!*job->copied_to || !*folders)
    return g_strdup ("");
  return g_strdup_printf (_ ("The output files were copied to %s"), folders);
}

/* A host has made this list, so the page offers no button that would send @paths. */
static void
append_missed (GString *text, char **paths)
{
  if (!paths || !paths[0])
    return;
  g_autoptr (GPtrArray) names = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  for (char **path = paths; *path; path++)
    g_ptr_array_add (names, inf_offer_text_format_path (*path));
  g_autofree char *line = g_strjoinv (", ", (char **)names->pdata);
  if (text->len > 0)
    g_string_append_c (text, '\n');
  /* Translators: %s is a list of paths or commands */
  g_string_append_printf (text,
                          ngettext ("The job looked for %s, which was not sent",
                                    "The job looked for %s, which were not sent",
                                    g_strv_length (paths)),
                          line);
}

/* Takes @line, which may be %NULL or empty. */
static void
append_line (GString *text, char *line)
{
  if (line && *line)
    g_string_append_printf (text, "%s%s", text->len ? "\n" : "", line);
  g_free (line);
}

/* @cause: from inf_job_item_get_first_cause() */
static char *
format_failure (const InfCause *cause)
{
  InfCause alone = *cause;

  if (*cause->error_line)
    return g_strdup (cause->error_line);
  alone.then = NULL;
  /* The detail of a step is its error line. */
  return inf_cause_explain (&alone, cause->code == INF_CAUSE_STEP_FAILED ? INF_CAUSE_STYLE_SENTENCE
                                                                         : INF_CAUSE_STYLE_SUMMARY);
}

/* Says which tasks have the error in the headline, and what became of the others. */
static void
append_task_errors (GString *text, InfJobItem *job)
{
  const InfArrayView *array = &job->view.array;
  const InfCause *cause = job->view.cause;
  g_autofree char *count = inf_ui_format_count (array->n_errors);

  if (array->n_errors == 1)
    append_line (text, g_strdup_printf (_ ("Task %u failed this way."), array->error_index));
  else
    append_line (text,
                 g_strdup_printf (ngettext ("%s task failed this way, starting with task %u.",
                                            "%s tasks failed this way, starting with task %u.",
                                            array->n_errors),
                                  count, array->error_index));
  if (!inf_cause_is (cause, INF_CAUSE_FIRST_TASKS_FAILED))
    append_line (text, inf_job_item_format_reason (job));
  else if (*cause->host)
    /* Translators: %s is a node name */
    append_line (text,
                 g_strdup_printf (_ ("Stopped because no task succeeded on %s."), cause->host));
  else
    append_line (text, g_strdup (_ ("Stopped because no task succeeded.")));
}

/* The parts of the job's cause that the headline for @first leaves out. */
static void
append_cause (GString *text, InfJobItem *job, const InfCause *first)
{
  const char *detail = *first->advice ? first->advice : first->detail;
  gboolean has_line = *first->error_line != '\0';
  gboolean is_in_headline = first->code == INF_CAUSE_STEP_FAILED
                            || (has_line && g_str_has_suffix (detail, first->error_line));

  if (first == job->view.array.error)
    append_task_errors (text, job);
  else if (has_line || first != job->view.cause || first->then)
    append_line (text, inf_cause_explain (job->view.cause, INF_CAUSE_STYLE_SUMMARY));
  if (!*detail || is_in_headline)
    return;
  g_autofree char *adapted = inf_hint_remove (detail);
  /* Translators: %s is the error from a host or program */
  append_line (text, g_strdup_printf (_ ("Details: %s"), adapted));
}

/* Says what Retry with More Memory or More Time requests, in the terms of the headline. */
static char *
format_higher_limit (InfJobItem *job)
{
  InfJobLimits limits = inf_job_item_get_higher_limits (job);

  if (!limits.memory_bytes && limits.time_limit_us < INF_JOB_SPEC_MAX_TIME_US)
    return g_strdup (_ ("The retry will get twice as long."));
  g_autofree char *amount
      = limits.memory_bytes
            ? g_strdup_printf ("%" G_GUINT64_FORMAT " MiB", limits.memory_bytes >> 20)
            : inf_ui_format_duration ((gint64)limits.time_limit_us);

  /* Translators: %s is an amount of memory or a duration */
  return g_strdup_printf (_ ("The retry will get %s."), amount);
}

/* The details of a failure that its headline leaves out, and what to do about it.
 * @first: (nullable): the cause in the headline */
static char *
format_advice (InfJobItem *item, const InfCause *first, const Remedy *remedy)
{
  const InfJobView *job = &item->view;
  GString *text = g_string_new (NULL);

  if (first)
    append_cause (text, item, first);
  /* Otherwise, the page's message has the counts. */
  if (job->state >= INF_JOB_DONE && (job->state != INF_JOB_DONE || *job->summary || *job->answer))
    append_line (text, inf_job_item_format_steps (item));
  if (remedy->advice)
    append_line (text, g_strdup (_ (remedy->advice)));
  if (g_str_equal (remedy->action, "job.retry-with-more"))
    append_line (text, format_higher_limit (item));
  append_line (text, inf_hint_remove (job->script_notice));
  append_missed (text, job->missed_paths);
  if (inf_job_view_has_failure (job))
    append_missed (text, job->missed_software);
  return g_string_free (text, FALSE);
}

static const char *
get_action_label (InfJobItem *job, const char *action)
{
  if (*job->view.save_error)
    return _ ("Sa_ve Result");
  if (g_str_equal (action, "job.edit"))
    return _ ("_Edit Job");
  if (g_str_equal (action, "job.retry"))
    return job->view.array.n_failed > 0 ? _ ("Re_try Failed") : _ ("Re_try");
  if (!g_str_equal (action, "job.retry-with-more"))
    return _ ("_Run Again");
  InfJobLimits limits = inf_job_item_get_higher_limits (job);
  return limits.memory_bytes > 0 ? _ ("Re_try with More Memory") : _ ("Re_try with More Time");
}

static char *
format_footer (const InfJobView *job)
{
  g_autoptr (GDateTime) time
      = g_date_time_new_from_unix_local (job->submitted_unix / G_USEC_PER_SEC);
  g_autofree char *date = time ? g_date_time_format (time, "%c") : g_strdup ("");
  g_autofree char *amount = inf_ui_format_cost (MIN (job->worst_case, G_MAXINT64));
  GString *text = g_string_new (NULL);

  /* Translators: a program, a date and an ID */
  g_string_printf (text, _ ("%s · %s · Job ID %s"), job->program, date, job->id);
  if (job->attempt > 1)
    g_string_append_printf (g_string_append (text, " · "), _ ("Attempt %u"), job->attempt);
  if (job->worst_case > 0 && job->state < INF_JOB_DONE)
    g_string_append_printf (g_string_append (text, " · "), _ ("Costs at most %s"), amount);
  return g_string_free (text, FALSE);
}

/* Sets the answer or the message, and the action that the page offers. */
static void
derive_outcome (InfJobDetails *self, InfJobItem *job)
{
  gboolean has_failed = job->view.state == INF_JOB_FAILED && !job->is_incomplete;
  gboolean has_answer = job->view.state == INF_JOB_DONE && *job->view.answer;
  const InfCause *first = has_failed ? inf_job_item_get_first_cause (job) : NULL;
  /* The counts of an array say more than this cause. */
  const InfCause *cause = inf_cause_is (first, INF_CAUSE_TASKS_FAILED) ? NULL : first;
  char *failure = cause ? format_failure (cause) : NULL;
  Remedy remedy = find_remedy (job);

  self->advice = format_advice (job, cause, &remedy);
  self->unusable = inf_cause_list_unusable (
      cause || job->view.state == INF_JOB_QUEUED ? job->view.cause : NULL, "\n");
  /* An answer takes the place of the summary. */
  self->message = failure ? failure : has_answer ? g_strdup ("") : inf_job_item_format_reason (job);
  self->answer = has_answer ? inf_ui_format_integer (job->view.answer) : g_strdup ("");
  self->answer_label = g_strdup (has_answer ? job->view.answer_label : "");
  self->answer_classes = g_strsplit (
      g_utf8_strlen (self->answer, -1) > MAX_LARGE_ANSWER_CHARS ? "long-answer" : "answer", " ",
      -1);
  self->action = g_strdup (remedy.action);
  self->action_label = g_strdup (get_action_label (job, remedy.action));
  self->offers_edit = remedy.offers_edit;
  /* Open Folder or Download is the suggested action of a job that succeeded. */
  self->action_classes = g_strsplit (has_failed ? "pill suggested-action" : "pill", " ", -1);
  gboolean offers_files = job->view.state == INF_JOB_DONE || job->is_removed;
  self->offers_folder
      = offers_files && *job->view.copied_to && job->view.delivery == INF_DELIVERY_COMPLETE;
  self->offers_download = offers_files && !self->offers_folder;
  self->delivery = format_delivery (&job->view);
}

static void
derive (gpointer item)
{
  InfJobDetails *self = item;
  InfJobItem *job = self->job;
  const char *state = inf_job_item_get_state_label (job);

  self->title = g_strdup (job->title);
  self->subtitle = format_subtitle (&job->view, state);
  self->state_label = g_strdup (state);
  if (job->is_active && inf_cause_is (job->view.cause, INF_CAUSE_SUSPENDED))
    self->headline = g_strdup (C_ ("job", "Suspended"));
  else
    self->headline
        = job->fraction < 0 ? g_strdup (state) : inf_ui_format_percent (job->fraction * 100);
  self->warning = job->is_active ? format_warning (&job->view) : g_strdup ("");
  self->command = g_strdup (job->view.command);
  self->folder = job->view.git_head && *job->view.git_head
                     ? g_strdup_printf ("%s (Git HEAD %.12s)", job->view.folder, job->view.git_head)
                     : g_strdup (job->view.folder);
  self->cpu = format_cpu (&job->view);
  self->memory = format_memory (&job->view);
  self->computing = format_computing (&job->view);
  self->spent = inf_ui_format_balance (MIN (job->view.spent, G_MAXINT64));
  self->prepayment = format_prepayment (&job->view);
  self->past_states = list_states (&job->view, -1, "✓");
  self->current_state = list_states (&job->view, 0, "●");
  self->next_states = list_states (&job->view, 1, "○");
  self->time = format_time (&job->view, job->fraction, self->now_unix);
  self->time_limit = format_time_limit (&job->view, self->now_unix);
  g_autofree char *checkpoint = format_checkpoint (&job->view, self->now_unix);
  self->checkpoint = inf_hint_remove (checkpoint);
  g_autofree char *network = inf_network_use_describe (job->view.usage, job->view.is_unencrypted);
  self->network = inf_hint_remove (job->view.uses_mpi ? network : "");
  self->nodes_heading = job->is_active || !*job->cost
                            ? g_strdup (_ ("Nodes"))
                            /* Translators: %s is a cost, such as “2.4 credits” */
                            : g_strdup_printf (_ ("Nodes · %s"), job->cost);
  self->has_log = !job->is_removed && (job->is_active || job->view.log_bytes > 0);
  self->footer = format_footer (&job->view);
  derive_outcome (self, job);
}

static const InfField derived[] = {
  { "title", INF_STRING (InfJobDetails, title) },
  { "subtitle", INF_STRING (InfJobDetails, subtitle) },
  { "state-label", INF_STRING (InfJobDetails, state_label) },
  { "headline", INF_STRING (InfJobDetails, headline) },
  { "message", INF_STRING (InfJobDetails, message) },
  { "warning", INF_STRING (InfJobDetails, warning) },
  { "command", INF_STRING (InfJobDetails, command) },
  { "folder", INF_STRING (InfJobDetails, folder) },
  { "cpu", INF_STRING (InfJobDetails, cpu) },
  { "memory", INF_STRING (InfJobDetails, memory) },
  { "computing", INF_STRING (InfJobDetails, computing) },
  { "spent", INF_STRING (InfJobDetails, spent) },
  { "prepayment", INF_STRING (InfJobDetails, prepayment) },
  { "past-states", INF_STRING (InfJobDetails, past_states) },
  { "current-state", INF_STRING (InfJobDetails, current_state) },
  { "next-states", INF_STRING (InfJobDetails, next_states) },
  { "time", INF_STRING (InfJobDetails, time) },
  { "time-limit", INF_STRING (InfJobDetails, time_limit) },
  { "checkpoint", INF_STRING (InfJobDetails, checkpoint) },
  { "answer", INF_STRING (InfJobDetails, answer) },
  { "answer-label", INF_STRING (InfJobDetails, answer_label) },
  { "answer-classes", INF_STRV (InfJobDetails, answer_classes) },
  { "unusable", INF_STRING (InfJobDetails, unusable) },
  { "advice", INF_STRING (InfJobDetails, advice) },
  { "action", INF_STRING (InfJobDetails, action), .initial_text = "job.run-again" },
  { "action-label", INF_STRING (InfJobDetails, action_label) },
  { "action-classes", INF_STRV (InfJobDetails, action_classes) },
  { "offers-edit", INF_BOOLEAN (InfJobDetails, offers_edit) },
  { "offers-download", INF_BOOLEAN (InfJobDetails, offers_download) },
  { "offers-folder", INF_BOOLEAN (InfJobDetails, offers_folder) },
  { "delivery", INF_STRING (InfJobDetails, delivery) },
  { "network", INF_STRING (InfJobDetails, network) },
  { "nodes-heading", INF_STRING (InfJobDetails, nodes_heading) },
  { "has-log", INF_BOOLEAN (InfJobDetails, has_log) },
  { "footer", INF_STRING (InfJobDetails, footer) },
};

static void
inf_job_details_class_init (InfJobDetailsClass *klass)
{
  inf_item_class_set_derived (klass, derived, G_N_ELEMENTS (derived), derive);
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
