#include "client-app/jobs/inf-details.h"

#include "client-app/submit/inf-remedy-text.h"
#include "common/inf-display.h"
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
  char *gpus;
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
  gboolean has_remedy;
  gboolean offers_edit;
  char *delivery;
  char *offer;
  gboolean awaits_answer;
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

/* "Running · 3 nodes" or "Done in 0.8 s" */
static char *
format_subtitle (const InfJobView *job, const char *state)
{
  guint n_nodes = g_strv_length (job->hosts);
  gint64 took_us = job->elapsed_us;
  g_autofree char *took = inf_ui_format_run_time (took_us);

  if (job->state == INF_JOB_DONE && job->delivery == INF_DELIVERY_COMPLETE && took_us > 0)
    /* Translators: %s is a duration */
    return g_strdup_printf (_ ("Done in %s"), took);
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

/* "4 seconds elapsed · about 2 seconds left", or "" until the job has run */
static char *
format_time (const InfJobView *job, double fraction)
{
  gint64 ran_us = inf_job_view_get_attempt_us (job);
  double remaining_us
      = job->is_array ? job->array.left_us : ran_us * (1 - fraction) / MAX (fraction, MIN_PROGRESS);
  g_autofree char *elapsed = inf_ui_format_duration (job->elapsed_us);
  gboolean is_advancing = job->state == INF_JOB_RUNNING && !job->is_blocked
                          && job->condition == INF_JOB_CONDITION_NONE;
  gboolean has_estimate = ran_us >= MIN_RUN_US && (fraction >= MIN_PROGRESS || job->is_array)
                          && remaining_us >= G_TIME_SPAN_SECOND && remaining_us <= MAX_REMAINING_US;

  if (job->elapsed_us == 0)
    return g_strdup ("");
  if (!is_advancing || !has_estimate)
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
      g_autofree char *date = inf_ui_format_time (job->paid_until_unix);

      /* Translators: %s is a date and time */
      return g_strdup_printf (_ ("Paid until %s, and topped up while this node is online."), date);
    }
  /* Translators: a price per second, and a duration */
  return g_strdup_printf (_ ("Costs %s. Prepaid for %s; unused time is refunded."), price,
                          duration);
}

/* "1 hour · 12 minutes left" */
static char *
format_time_limit (const InfJobView *job)
{
  gint64 limit_us = (gint64)MIN (job->time_limit_us, G_MAXINT64 / 2);
  gint64 left_us = limit_us - job->kept_us - inf_job_view_get_attempt_us (job);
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
  g_autofree char *notice
      = inf_notices_explain (job->notices, INF_TOPIC_CHECKPOINT, INF_CAUSE_STYLE_SENTENCE);

  if (job->checkpoint_unix <= 0)
    return g_steal_pointer (&notice);
  return g_strconcat (age, *notice ? " · " : "", notice, NULL);
}

/* Takes @line, which may be %NULL or empty. */
static void
append_line (GString *text, char *line)
{
  if (line && *line)
    g_string_append_printf (text, "%s%s", text->len ? "\n" : "", line);
  g_free (line);
}

static char *
format_idle_nodes (const InfJobView *job)
{
  g_autoptr (GPtrArray) idle = g_ptr_array_new_null_terminated (1, NULL, TRUE);

  for (guint i = 0; i < job->usage->len; i++)
    {
      const InfUsageView *usage = job->usage->pdata[i];

      if (usage->is_idle)
        g_ptr_array_add (idle, (char *)usage->name);
    }
  if (idle->len == 0)
    return NULL;
  g_autofree char *names = inf_display_strv ((char **)idle->pdata);
  /* Translators: %s is a list of node names */
  return g_strdup_printf (_ ("Almost no processor time on %s for over a minute. A node may be "
                             "busy, or the program may be waiting."),
                          names);
}

/* Returns "" unless an active job needs attention. */
static char *
format_warning (const InfJobView *job)
{
  GString *text = g_string_new (NULL);
  /* The message of a running array has its counts. It can lack hosts or credits for a while. */
  gboolean is_running_array
      = job->is_array && job->state == INF_JOB_RUNNING && job->condition == INF_JOB_CONDITION_NONE;

  if (is_running_array && job->cause)
    append_line (text, inf_cause_explain (job->cause, INF_CAUSE_STYLE_SENTENCE));
  else if (is_running_array && job->is_blocked)
    /* Translators: %s is the reason */
    g_string_printf (text, _ ("No task is running: %s."), job->progress_text);
  append_line (text, inf_cause_explain (job->restart_cause, INF_CAUSE_STYLE_SUMMARY));
  if (job->is_near_time_limit)
    append_line (text, g_strdup (_ ("The job is near its time limit.")));
  append_line (text, format_idle_nodes (job));
  append_line (text, inf_remedy_text_describe (&job->remedy));
  return g_string_free (text, FALSE);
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

/* Returns "" for a job without cards. */
static char *
format_gpus (const InfJobView *job)
{
  if (job->n_gpus == 0)
    return g_strdup ("");
  /* The model is unknown until the job has a host. */
  g_autofree char *cards = job->gpu_model && *job->gpu_model
                               ? g_strdup_printf ("%u × %s", job->n_gpus, job->gpu_model)
                               : g_strdup_printf ("%u", job->n_gpus);

  /* Translators: %s is a text such as “2 × NVIDIA A100” */
  return job->is_array ? g_strdup_printf (_ ("%s for each task"), cards) : g_steal_pointer (&cards);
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
  gint64 took_us = job->elapsed_us;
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
format_folder (const InfJobView *job)
{
  g_autofree char *folder = inf_display_path (job->folder);

  return *job->git_head ? g_strdup_printf ("%s (Git HEAD %.12s)", folder, job->git_head)
                        : g_steal_pointer (&folder);
}

static char *
format_delivery (const InfJobView *job)
{
  g_autofree char *to = inf_display_path (job->to);
  g_autofree char *folders
      = inf_display_paths ((const char *const *)job->output_folders, job->n_output_folders);

  /* format_offer() describes the outputs outside the job's folders. */
  if (job->delivery == INF_DELIVERY_WITHHELD && job->n_offered > 0)
    return job->n_delivered == 0
               ? g_strdup ("")
               /* Translators: %s is a list of folders */
               : g_strdup_printf (ngettext ("%u output file was copied to %s",
                                            "%u output files were copied to %s", job->n_delivered),
                                  job->n_delivered, folders);
  if (*job->to && job->delivery != INF_DELIVERY_COMPLETE)
    return g_strdup_printf (_ ("Some output files were not copied to %s"), to);
  if (!*job->copied_to || !*folders || g_str_equal (job->output_folders[0], job->result))
    return g_strdup ("");
  return g_strdup_printf (_ ("The output files were copied to %s"), folders);
}

static char *
format_unsent_variables (const InfJobView *job)
{
  guint n_names = job->unsent_variables ? g_strv_length (job->unsent_variables) : 0;

  if (n_names == 0)
    return NULL;
  g_autofree char *names = inf_display_strv (job->unsent_variables);
  /* Translators: %s is a list of environment variables */
  return g_strdup_printf (ngettext ("The job uses the variable %s, which was not sent.",
                                    "The job uses the variables %s, which were not sent.", n_names),
                          names);
}

static char *
format_offer (InfJobItem *job)
{
  guint n_files = job->view.n_offered;

  if (n_files == 0 || job->is_removed)
    return g_strdup ("");
  return g_strdup_printf (ngettext ("The job wrote %u file outside its folders",
                                    "The job wrote %u files outside its folders", n_files),
                          n_files);
}

/* What the message of a job that has ended leaves out, and what to do about it.
 * @error_line: (nullable): the part of its cause that is the message */
static char *
format_advice (InfJobItem *item, const char *error_line)
{
  const InfJobView *job = &item->view;
  GString *text = g_string_new (NULL);

  if (error_line)
    append_line (text, inf_cause_explain (job->cause, INF_CAUSE_STYLE_SUMMARY));
  /* Otherwise, the page's message has the counts. */
  if (job->state >= INF_JOB_DONE && (job->state != INF_JOB_DONE || *job->summary || *job->answer))
    append_line (text, inf_job_item_format_steps (item));
  if (item->is_removed)
    append_line (text, g_strdup (_ ("The job was removed, but its output files were kept.")));
  append_line (text, inf_remedy_text_describe (&job->remedy));
  append_line (text,
               inf_notices_explain (job->notices, INF_TOPIC_SUBMISSION, INF_CAUSE_STYLE_SENTENCE));
  if (job->has_software)
    append_line (text, inf_notices_explain (job->software.notices, INF_TOPIC_SOFTWARE,
                                            INF_CAUSE_STYLE_SENTENCE));
  append_line (text, format_unsent_variables (job));
  return g_string_free (text, FALSE);
}

static char *
format_footer (const InfJobView *job)
{
  g_autofree char *date = inf_ui_format_time (job->submitted_unix);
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
  const InfRemedy *remedy = &job->view.remedy;
  const InfCause *root = has_failed ? inf_cause_get_root (job->view.cause) : NULL;
  /* The program's own words lead, in large type. */
  const char *error_line = root && *root->error_line ? root->error_line : NULL;

  self->advice = format_advice (job, error_line);
  self->unusable = inf_cause_list_unusable (
      has_failed || job->view.state == INF_JOB_QUEUED ? job->view.cause : NULL, "\n");
  /* An answer takes the place of the summary. */
  if (error_line || has_answer)
    self->message = g_strdup (error_line ?: "");
  else
    self->message = inf_job_item_format_reason (job);
  self->answer = has_answer ? inf_ui_format_integer (job->view.answer) : g_strdup ("");
  self->answer_label = g_strdup (has_answer ? job->view.answer_label : "");
  self->answer_classes = g_strsplit (
      g_utf8_strlen (self->answer, -1) > MAX_LARGE_ANSWER_CHARS ? "long-answer" : "answer", " ",
      -1);
  /* For an active job, other remedies are only advice. */
  self->has_remedy = remedy->is_retry || inf_remedy_needs_edit (remedy);
  self->action = g_strdup (job->is_removed ? "" : "job.remedy");
  self->action_label = inf_remedy_text_format_label (remedy);
  /* The mistake may be in the command. */
  self->offers_edit = remedy->code == INF_REMEDY_FIX;
  /* Open Folder or Download is the suggested action of a job that succeeded. */
  self->action_classes = g_strsplit (has_failed ? "pill suggested-action" : "pill", " ", -1);
  gboolean offers_files = job->view.state == INF_JOB_DONE || job->is_removed;
  offers_files &= job->is_removed || !job->view.awaits_answer;
  self->offers_folder
      = offers_files && *job->view.copied_to && job->view.delivery == INF_DELIVERY_COMPLETE;
  self->offers_download = offers_files && !self->offers_folder;
  self->delivery = format_delivery (&job->view);
  self->offer = format_offer (job);
  self->awaits_answer = job->view.awaits_answer;
}

static void
derive (gpointer item)
{
  InfJobDetails *self = item;
  InfJobItem *job = self->job;
  g_autofree char *state = inf_job_item_format_state (job);

  self->title = g_strdup (job->title);
  self->subtitle = format_subtitle (&job->view, state);
  self->state_label = g_strdup (state);
  gboolean shows_fraction = job->fraction >= 0 && job->view.condition == INF_JOB_CONDITION_NONE;
  self->headline = shows_fraction ? inf_ui_format_percent (job->fraction * 100) : g_strdup (state);
  self->warning = job->is_active ? format_warning (&job->view) : g_strdup ("");
  self->command = g_strdup (job->view.command);
  self->folder = format_folder (&job->view);
  self->cpu = format_cpu (&job->view);
  self->memory = format_memory (&job->view);
  self->gpus = format_gpus (&job->view);
  self->computing = format_computing (&job->view);
  self->spent = inf_ui_format_balance (MIN (job->view.spent, G_MAXINT64));
  self->prepayment = format_prepayment (&job->view);
  self->past_states = list_states (&job->view, -1, "✓");
  self->current_state = list_states (&job->view, 0, "●");
  self->next_states = list_states (&job->view, 1, "○");
  self->time = format_time (&job->view, job->fraction);
  self->time_limit = format_time_limit (&job->view);
  g_autofree char *checkpoint = format_checkpoint (&job->view, self->now_unix);
  self->checkpoint = g_steal_pointer (&checkpoint);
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
  { "gpus", INF_STRING (InfJobDetails, gpus) },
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
  { "action", INF_STRING (InfJobDetails, action), .initial_text = "job.remedy" },
  { "action-label", INF_STRING (InfJobDetails, action_label) },
  { "action-classes", INF_STRV (InfJobDetails, action_classes) },
  { "has-remedy", INF_BOOLEAN (InfJobDetails, has_remedy) },
  { "offers-edit", INF_BOOLEAN (InfJobDetails, offers_edit) },
  { "offers-download", INF_BOOLEAN (InfJobDetails, offers_download) },
  { "offers-folder", INF_BOOLEAN (InfJobDetails, offers_folder) },
  { "delivery", INF_STRING (InfJobDetails, delivery) },
  { "offer", INF_STRING (InfJobDetails, offer) },
  { "awaits-answer", INF_BOOLEAN (InfJobDetails, awaits_answer) },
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
