#include "cli/job/inf-report.h"

#include "cli/inf-list.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "cli/job/inf-array-report.h"
#include "cli/job/inf-remedy-hint.h"
#include "common/inf-display.h"
#include "common/inf-hint.h"
#include "common/inf-quantity.h"
#include "common/record/inf-record-json.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/views/inf-standby-text.h"

#include <string.h>

/* Formats jobs and plans as messages and as table columns. */

#define MAX_HOST_ROWS 8

/* Returns: (transfer full): a text such as "1,448 credits" */
char *
inf_job_report_format_credits (guint64 ucredits)
{
  g_autofree char *amount = inf_credits_format ((gint64)MIN (ucredits, (guint64)G_MAXINT64));

  return g_strconcat (amount, " ", inf_credits_get_unit (amount), NULL);
}

/* Formats the job's running time. Returns NULL if it has not started. */
static char *
format_elapsed (gconstpointer record)
{
  gint64 elapsed_us = ((const InfJobView *)record)->elapsed_us;

  return elapsed_us > 0 ? inf_quantity_format_duration (elapsed_us) : NULL;
}

static char *
format_state (gconstpointer record)
{
  return g_strdup (inf_job_view_get_state_name (record));
}

static char *
format_time_limit (gconstpointer record)
{
  const InfJobView *job = record;
  g_autofree char *limit = inf_quantity_format_limit (job->time_limit_us);

  return job->time_limit_us ? g_strconcat (limit, job->is_array ? " per task" : "", NULL) : NULL;
}

static char *
format_progress (gconstpointer record)
{
  const InfJobView *job = record;
  g_autoptr (GVariant) fraction = g_variant_ref_sink (g_variant_new_double (job->progress));

  if (job->is_array && job->array.n_tasks > 0)
    return g_strdup_printf ("%u/%u", job->array.n_done, job->array.n_tasks);
  if (job->workflow.n_steps > 0)
    return inf_step_counts_describe (
        &(InfStepCounts){ job->workflow.n_ended, 0, job->workflow.n_steps }, 0);
  return job->progress > 0 ? inf_table_format_value (INF_CELL_PERCENT, fraction) : NULL;
}

static char *
format_prepaid (gconstpointer record)
{
  const InfJobView *job = record;

  return job->prepaid_us ? inf_quantity_format_limit (job->prepaid_us) : NULL;
}

static char *
format_suspended (gconstpointer record)
{
  const InfJobView *job = record;

  return job->suspended_us > 0 ? inf_quantity_format_duration (job->suspended_us) : NULL;
}

static char *
format_attempt (gconstpointer record)
{
  const InfJobView *job = record;

  return job->attempt > 1 ? g_strdup_printf ("%u", job->attempt) : NULL;
}

static char *
format_answer (gconstpointer record)
{
  const InfJobView *job = record;

  return g_strconcat (job->answer_label, *job->answer_label ? ": " : "", job->answer, NULL);
}

/* Adds to the job's reason that outputs have not reached the user. */
static char *
format_reason (gconstpointer record)
{
  const InfJobView *job = record;

  if (job->awaits_answer)
    return g_strconcat ("outputs await your answer", *job->reason ? "; " : "", job->reason, NULL);
  if (job->delivery != INF_DELIVERY_COMPLETE)
    return g_strconcat (job->delivery == INF_DELIVERY_WITHHELD ? "outputs withheld"
                                                               : "outputs not delivered",
                        *job->reason ? "; " : "", job->reason, NULL);
  if (job->condition == INF_JOB_CONDITION_SUSPENDED)
    return inf_cause_explain_suspension (job->cause, INF_CAUSE_STYLE_MESSAGE);
  if (*job->reason)
    return g_strdup (job->reason);
  if (job->is_blocked)
    return g_strdup (job->progress_text);
  if (job->array.n_failed > 0)
    return g_strdup_printf ("%u failed so far", job->array.n_failed);
  if (job->workflow.n_failed > 0)
    return g_strdup_printf ("%u failed", job->workflow.n_failed);
  return inf_cause_explain (job->restart_cause, INF_CAUSE_STYLE_MESSAGE);
}

/* Returns the most common error of an array's tasks, unless the job's reason has it. */
static char *
format_task_error (const InfJobView *job)
{
  const InfArrayView *array = &job->array;
  g_autofree char *error = inf_cause_explain (array->error, INF_CAUSE_STYLE_MESSAGE);

  if (!error || (job->cause && inf_cause_is (job->cause->then, INF_CAUSE_TASK_FAILED)))
    return NULL;
  return g_strdup_printf ("task %s_%u: %s", job->name, array->error_index, error);
}

/* The list has no space for more than the job that a queued job waits for. */
static char *
format_note (gconstpointer record)
{
  const InfCause *cause = ((const InfJobView *)record)->cause;
  const InfCause *next = cause ? cause->then : NULL;

  if (inf_cause_is (next, INF_CAUSE_AWAITING_JOB))
    return g_strdup_printf ("after %s", next->other);
  if (!inf_cause_is (next, INF_CAUSE_SLOTS_HELD)
      || ((const InfJobView *)record)->state >= INF_JOB_SAVING)
    return format_reason (record);
  if (next->time_unix_us == 0)
    return g_strdup_printf ("after %s's %s, which is suspended", next->other, next->program);
  g_autofree char *time = inf_cause_format_time (next->time_unix_us);
  return g_strdup_printf ("after %s's %s, by %s", next->other, next->program, time);
}

static char *
format_activity (gconstpointer record)
{
  const InfJobView *job = record;
  g_autofree char *steps = inf_step_counts_describe (&job->workflow, 0);

  return (job->is_blocked && !*job->reason) || g_str_equal (job->progress_text, steps)
                 || g_str_equal (job->progress_text, job->reason)
             ? NULL
             : g_strdup (job->progress_text);
}

static char *
format_unusable (gconstpointer record)
{
  return inf_cause_list_unusable (((const InfJobView *)record)->cause, "; ");
}

/* Returns "163 packages (431 MiB)". */
static char *
describe_software (const InfSoftwareView *software)
{
  g_autofree char *size = inf_quantity_format_size (software->size_bytes);

  return g_strdup_printf ("%s (%s)", software->description, size);
}

static char *
format_software (gconstpointer record)
{
  const InfJobView *job = record;

  return job->has_software ? describe_software (&job->software) : NULL;
}

static char *
format_skipped (gconstpointer record)
{
  const InfJobView *job = record;

  return inf_display_paths ((const char *const *)job->skipped, job->n_skipped);
}

/* The hosts of earlier attempts have only a name and a cost. */
static char *
format_slots (gconstpointer record)
{
  const InfUsageView *host = record;

  return host->slots ? g_strdup_printf ("%u", host->slots) : NULL;
}

/* The columns that are not extra, and the id, may use only what #inf_job_summary_type has. */
const InfColumn inf_job_columns[] = {
  { "id", "ID", INF_CELL_ID, .is_extra = TRUE },
  { "name", "NAME", INF_CELL_TEXT },
  { "program", "PROGRAM", INF_CELL_TEXT, .is_extra = TRUE },
  { "state", "STATE", INF_CELL_TEXT, .format_record = format_state },
  { "progress", "PROGRESS", INF_CELL_PERCENT, .format_record = format_progress, .rank = 1 },
  { "elapsed", "TIME", INF_CELL_NUMBER, .format_record = format_elapsed, .rank = 2 },
  { "hosts", "HOSTS", INF_CELL_NODES, .rank = 3 },
  { "spent", "SPENT", INF_CELL_CREDITS, .is_extra = TRUE },
  { "reason", "NOTE", INF_CELL_NOTE, .format_record = format_note },
  { "nodes", "NODES", INF_CELL_NUMBER, .is_extra = TRUE },
  { "attempt", "ATTEMPT", INF_CELL_NUMBER, .is_extra = TRUE },
  { "exit-status", "EXIT", INF_CELL_NUMBER, .is_extra = TRUE },
  { "submitted-unix", "SUBMITTED", INF_CELL_TIME, .is_extra = TRUE },
  { "finished-unix", "FINISHED", INF_CELL_TIME, .is_extra = TRUE },
  { "summary", "SUMMARY", INF_CELL_NOTE, .is_extra = TRUE },
  { "result", "RESULT", INF_CELL_TEXT, .is_extra = TRUE },
  { .row_type = &inf_job_view_type },
};

static const InfColumn detail_columns[] = {
  { "id", "ID", INF_CELL_TEXT },
  { "slurm-job-id", "Slurm ID", INF_CELL_TEXT },
  { "software", "Software", INF_CELL_TEXT, .format_record = format_software },
  { "skipped", "Skipped", INF_CELL_TEXT, .format_record = format_skipped },
  { "unusable-hosts", "Unavailable", INF_CELL_TEXT, .format_record = format_unusable },
  { "progress", "Progress", INF_CELL_PERCENT, .format_record = format_progress },
  { "progress-text", "Activity", INF_CELL_TEXT, .format_record = format_activity },
  { "summary", "Summary", INF_CELL_TEXT },
  { "answer", "Answer", INF_CELL_TEXT, .format_record = format_answer },
  { "exit-status", "Exit status", INF_CELL_NUMBER },
  { "network", "Network", INF_CELL_TEXT },
  { "attempt", "Attempt", INF_CELL_NUMBER, .format_record = format_attempt },
  { "worst-case", "Max. cost", INF_CELL_CREDITS },
  { "submitted-unix", "Submitted", INF_CELL_TIME },
  { "started-unix", "Started", INF_CELL_TIME },
  { "checkpoint-unix", "Checkpoint", INF_CELL_TIME },
  { "checkpoint-warning", "Warning", INF_CELL_TEXT },
  { "finished-unix", "Finished", INF_CELL_TIME },
  { "suspended-us", "Suspended", INF_CELL_TEXT, .format_record = format_suspended },
  { "time-limit-us", "Time limit", INF_CELL_TEXT, .format_record = format_time_limit },
  { "prepaid-us", "Prepaid", INF_CELL_TEXT, .format_record = format_prepaid },
  { "paid-until-unix", "Paid until", INF_CELL_TIME },
  { "result", "Result", INF_CELL_TEXT },
  { .row_type = &inf_job_view_type },
};

static char *
format_charge (gconstpointer record)
{
  const InfUsageView *usage = record;
  g_autofree char *rate
      = inf_credits_format_rate ((gint64)MIN (usage->price, G_MAXINT64), usage->paid_us);

  return usage->paid_us > 0
             ? g_strdup_printf ("%.1f s × %s", (double)usage->paid_us / G_USEC_PER_SEC, rate)
             : g_strdup ("-");
}

static const InfColumn host_columns[] = {
  { "name", "HOST", INF_CELL_TEXT },
  { "address", "ADDRESS", INF_CELL_TEXT, .rank = 4 },
  { "slots", "SLOTS", INF_CELL_NUMBER, .format_record = format_slots },
  { "cpu-milli", "CORES USED", INF_CELL_MILLI, .rank = 2 },
  { "memory-used", "MEMORY USED", INF_CELL_SIZE, .rank = 3 },
  { "paid-us", "CHARGED", INF_CELL_TEXT, .format_record = format_charge, .rank = 1 },
  { "spent", "SPENT", INF_CELL_CREDITS },
  { .row_type = &inf_usage_view_type },
};

/* Returns "at 2 credits per second" for a possible @plan. */
static char *
format_rate (const InfPlanView *plan)
{
  g_autofree char *rate = inf_credits_format_rate ((gint64)MIN (plan->price, G_MAXINT64), 0);
  /* These jobs get whichever hosts become free. */
  gboolean is_estimate = plan->n_tasks > 0 || plan->is_busy;
  gboolean is_each = plan->n_tasks > 1 || plan->lists_tasks_later;

  if (plan->price == 0)
    return g_strdup (is_estimate && plan->worst_case > 0 ? "at the hosts' prices" : "for free");
  return g_strdup_printf ("%sat %s%s %s per second", is_each ? "each " : "",
                          is_estimate ? "about " : "", rate, inf_credits_get_unit (rate));
}

/* Returns "elm and ash, at 2 credits per second", or "9 tasks, each at…" for an array. */
static char *
format_plan (const InfPlanView *plan, gboolean shows_slots)
{
  g_autofree char *rate = format_rate (plan);
  g_auto (GStrv) hosts = g_new0 (char *, plan->hosts->len + 1);

  if (plan->lists_tasks_later)
    return g_strdup_printf ("a task for each file or line that exists by then, %s", rate);
  if (plan->n_tasks > 0)
    return g_strdup_printf ("%u task%s, %s", plan->n_tasks, plan->n_tasks == 1 ? "" : "s", rate);
  for (guint i = 0; i < plan->hosts->len; i++)
    {
      const InfPlanHostView *host = plan->hosts->pdata[i];

      hosts[i] = inf_text_make_safe (host->name);
      if (shows_slots)
        inf_set_string (&hosts[i], g_strdup_printf ("%s (%u slot%s)", hosts[i], host->slots,
                                                    host->slots == 1 ? "" : "s"));
    }
  g_autofree char *names = shows_slots ? g_strjoinv (", ", hosts) : inf_display_strv (hosts);
  return g_strconcat (names, ", ", rate, NULL);
}

/* Returns: (transfer full): why @plan is impossible. It names the hosts, because there is no job
 *   for `job show` */
char *
inf_job_report_explain_plan (const InfPlanView *plan)
{
  return inf_cause_explain (plan->cause, INF_CAUSE_STYLE_DETAILED) ?: g_strdup (plan->reason);
}

/* Prints the limit of a job that has just been extended by @extra_us. */
void
inf_job_report_extension (const InfJobView *job, guint64 extra_us)
{
  g_autofree char *name = inf_text_make_safe (job->name);
  g_autofree char *extra = inf_quantity_format_limit (extra_us);
  g_autofree char *limit = inf_quantity_format_limit (job->time_limit_us);

  inf_terminal_message ("Extended job %s by %s. Its time limit is now %s.", name, extra, limit);
}

/* Prints that the job runs again. */
void
inf_job_report_retry (const InfJobView *job)
{
  g_autofree char *name = inf_text_make_safe (job->name);
  g_autofree char *changed = inf_display_paths ((const char *const *)job->changed, job->n_changed);
  g_autofree char *failed_outputs = inf_job_view_describe_failed_outputs (job);

  if (failed_outputs)
    {
      g_autofree char *safe = inf_text_make_safe (failed_outputs);

      inf_terminal_message ("%s", safe);
    }
  inf_terminal_message ("Retrying %sjob %s.",
                        job->is_array ? "the failed and cancelled tasks of " : "", name);
  g_autofree char *reason = inf_text_make_safe (job->reason);
  if (inf_cause_is (job->cause, INF_CAUSE_DEPENDENCY_FAILED))
    inf_terminal_message ("Warning: %s.", reason);
  else if (inf_cause_is (job->cause, INF_CAUSE_AWAITING_JOB))
    inf_terminal_message ("It starts once its dependencies are met.");
  else if (!job->is_refreshed)
    inf_terminal_message ("It keeps its earlier input files. To change them, submit a new job.");
  else if (!*changed)
    inf_terminal_message ("No input files have changed.");
  else
    inf_terminal_message ("Changed files: %s", changed);
  if (*changed && job->array.n_done > 0)
    inf_terminal_message ("Finished tasks used the old files. No task is added or removed.");
  inf_job_report_skipped (job);
}

static gboolean
has_name (gconstpointer usage, gconstpointer name)
{
  return g_str_equal (((const InfUsageView *)usage)->name, name);
}

/* Prints "heat-2: done in 12m04s on elm and ash, for 1,448 credits". */
static void
print_headline (const InfJobView *job)
{
  g_autoptr (GString) text = g_string_new (NULL);
  g_autofree char *elapsed = format_elapsed (job);
  g_autofree char *spent = inf_job_report_format_credits (job->spent);
  g_autofree char *hosts = inf_display_strv (job->hosts);
  gboolean is_running = job->state == INF_JOB_RUNNING && job->condition == INF_JOB_CONDITION_NONE;
  const char *preposition = job->state == INF_JOB_DONE ? "in" : is_running ? "for" : "after";

  g_string_printf (text, "%s: %s", job->name, inf_job_view_get_state_name (job));
  if (elapsed)
    g_string_append_printf (text, " %s %s", preposition, elapsed);
  if (*hosts)
    g_string_append_printf (text, " on %s", hosts);
  if (job->spent > 0)
    g_string_append_printf (text, job->state < INF_JOB_DONE ? ", %s so far" : ", for %s", spent);
  g_autofree char *safe = inf_text_make_safe (text->str);
  inf_terminal_print (safe);
  inf_terminal_print ("\n");
}

static char *
format_cpu (const InfJobView *job)
{
  g_autofree char *time = inf_quantity_format_duration ((gint64)MIN (job->cpu_us, G_MAXINT64));

  if (job->cpu_us == 0 || job->reserved_cpu_us == 0)
    return job->cpu_us > 0 ? g_steal_pointer (&time) : NULL;
  double percent = 100.0 * job->cpu_us / job->reserved_cpu_us;
  if (job->n_cores == 0)
    return g_strdup_printf ("%s, %.0f%% of the reserved cores", time, percent);
  return g_strdup_printf ("%s, %.0f%% of %u core%s", time, percent, job->n_cores,
                          job->n_cores == 1 ? "" : "s");
}

static char *
format_memory (const InfJobView *job)
{
  g_autofree char *peak = inf_quantity_format_size (job->peak_memory_bytes);
  g_autofree char *limit = inf_quantity_format_size (job->memory_limit_bytes);

  if (job->peak_memory_bytes == 0)
    return NULL;
  if (job->memory_limit_bytes == 0)
    return g_strdup_printf ("%s at most", peak);
  return g_strdup_printf ("%s at most, of %s%s", peak, limit,
                          !job->is_array && job->n_nodes > 1 ? " on each host" : "");
}

static char *
format_gpus (const InfJobView *job)
{
  if (job->n_gpus == 0)
    return NULL;
  return g_strdup_printf ("%u%s%s%s", job->n_gpus, *job->gpu_model ? " × " : "", job->gpu_model,
                          job->is_array ? " for each task" : "");
}

static char *
describe_exact_files (guint n_files, guint64 size_bytes)
{
  g_autofree char *size = inf_quantity_format_size (size_bytes);

  return g_strdup_printf ("%u file%s, %s", n_files, n_files == 1 ? "" : "s", size);
}

static char *
format_outputs (const InfJobView *job, const InfOutputTotals *outputs)
{
  g_autofree char *kept_in = inf_display_path (job->result);
  guint n_files = outputs->n_files;

  if (n_files == 0)
    return g_strdup ("none");
  g_autofree char *all = describe_exact_files (n_files, outputs->size_bytes);
  g_autofree char *folders
      = inf_display_paths ((const char *const *)job->output_folders, job->n_output_folders);
  bool is_copied
      = *job->copied_to && job->delivery == INF_DELIVERY_COMPLETE && job->n_output_folders > 0;
  /* Releases up to 0.12.0 did not count the files that they copied. */
  if (job->n_delivered == 0 && is_copied)
    return g_strdup_printf ("%s, copied to %s", all, folders);
  if (job->n_delivered == 0)
    return g_strdup_printf ("%s, in %s", all, kept_in);

  g_autofree char *copied = describe_exact_files (job->n_delivered, job->delivered_bytes);
  if (job->n_delivered >= n_files)
    return g_strdup_printf ("%s, copied to %s", copied, folders);
  return g_strdup_printf ("%s, copied to %s; %u more in %s", copied, folders,
                          n_files - job->n_delivered, kept_in);
}

/* Returns: (transfer full) (nullable): how to deliver the outputs outside the job's folders */
static char *
format_offered (const InfJobView *job)
{
  if (job->n_offered == 0)
    return NULL;
  g_autofree char *quoted = inf_hint_quote (job->name);
  return g_strdup_printf ("%u file%s not delivered; run 'infinity results %s --deliver'",
                          job->n_offered, job->n_offered == 1 ? "" : "s", quoted);
}

/* Prints and frees @value, which may be NULL or empty. */
static void
print_field (const char *label, char *value)
{
  g_autofree char *safe = inf_text_make_safe (value ?: "");
  g_autofree char *line = g_strdup_printf ("%-10s%s\n", label, safe);

  if (*safe)
    inf_terminal_print (line);
  g_free (value);
}

static char *
format_discarded (const InfArrayView *array)
{
  g_autofree char *time = inf_quantity_format_duration (array->discarded_us);

  if (array->n_discarded == 0)
    return NULL;
  return g_strdup_printf ("%s of discarded work, from %u interrupted or repeated task%s", time,
                          array->n_discarded, array->n_discarded == 1 ? "" : "s");
}

/* A long table would push the outcome off the screen. */
static void
print_hosts (GPtrArray *hosts)
{
  guint n_more = hosts->len > MAX_HOST_ROWS ? hosts->len - INF_DISPLAY_MAX_NAMES : 0;
  g_autofree char *more = g_strdup_printf ("and %u more hosts, which --json lists\n", n_more);

  g_ptr_array_set_size (hosts, hosts->len - n_more);
  inf_list_print_section (host_columns, hosts);
  if (n_more > 0)
    inf_terminal_print (more);
}

/* A notice may end with a command to paste, so each gets lines of its own. */
static void
print_notices (const InfJobView *job)
{
  g_autofree char *software = job->has_software
                                  ? inf_notices_explain (job->software.notices, INF_TOPIC_SOFTWARE,
                                                         INF_CAUSE_STYLE_TERMINAL)
                                  : NULL;
  g_autofree char *all
      = g_strjoin ("\n", job->submission_text ?: "", software ?: "", job->outcome_text, NULL);
  g_auto (GStrv) lines = g_strsplit (all, "\n", -1);
  const char *separator = "\n";

  for (char **line = lines; *line; line++)
    {
      if (!**line)
        continue;
      g_autofree char *safe = inf_text_make_safe (*line);
      g_autofree char *text = g_strconcat (separator, safe, "\n", NULL);
      inf_terminal_print (text);
      separator = "";
    }
}

/* Prints what the job ran and used. Its warnings, its other properties and the hosts of all its
 * attempts follow. @outputs may be %NULL. */
void
inf_job_report_details (const InfJobView *job, const InfOutputTotals *outputs)
{
  g_autofree char *hint = inf_remedy_hint_for_job (job);
  g_autoptr (GPtrArray) hosts = inf_record_list_new ();
  g_autoptr (GVariant) row = g_variant_ref_sink (inf_record_to_variant (&inf_job_view_type, job));

  print_headline (job);
  print_field ("Reason:", format_reason (job));
  print_field ("Remedy:", g_strdup (*hint ? hint + strlen (INF_HINT) : ""));
  print_field ("Tasks:", job->is_array ? inf_array_report_progress (job) : NULL);
  print_field ("Workflow:", inf_job_view_describe_workflow (job));
  print_field ("Error:", format_task_error (job));
  print_field ("Lost:", format_discarded (&job->array));
  print_field ("Command:", g_strdup (*job->command ? job->command : job->program));
  print_field ("Folder:", inf_display_path (job->folder));
  print_field ("Git HEAD:", g_strdup (job->git_head));
  print_field ("CPU:", format_cpu (job));
  print_field ("Memory:", format_memory (job));
  print_field ("GPUs:", format_gpus (job));
  print_field ("Outputs:", outputs ? format_outputs (job, outputs) : NULL);
  print_field ("Outside:", format_offered (job));
  print_notices (job);
  for (guint i = 0; i < job->usage->len; i++)
    g_ptr_array_add (hosts, inf_record_ref (job->usage->pdata[i]));
  for (guint i = 0; i < job->host_costs->len; i++)
    {
      const InfHostCostView *cost = job->host_costs->pdata[i];
      const InfUsageView earlier
          = { .name = cost->host, .spent = cost->spent, .cpu_milli = -1, .memory_used_bytes = -1 };

      if (!g_ptr_array_find_with_equal_func (job->usage, cost->host, has_name, NULL))
        inf_record_list_add (hosts, &inf_usage_view_type, &earlier);
    }
  inf_terminal_print ("\n");
  inf_list_print_record (detail_columns, row);
  print_hosts (hosts);
}

/* Returns: (transfer full): a text such as "3 files, 1.2 KiB". infinityd stops counting early */
char *
inf_job_report_describe_files (guint n_files, guint64 size_bytes)
{
  g_autofree char *size = inf_quantity_format_size (size_bytes);

  if (inf_project_folder_is_large (n_files, 0))
    return g_strdup_printf ("more than %u files, at least %s", n_files - 1, size);
  return describe_exact_files (n_files, size_bytes);
}

/* Returns: (transfer full) (nullable): a text such as "~/heat (3 files, 1 KiB)" */
static char *
describe_inputs (const InfPlanView *plan)
{
  g_autofree char *amount = inf_job_report_describe_files (plan->n_input_files, plan->input_bytes);
  g_autofree char *project = inf_display_path (plan->project ?: "");
  g_autofree char *safe_project = inf_text_make_safe (project);

  if (plan->n_left_out > 0)
    inf_set_string (&amount, g_strdup_printf ("%s; %u left out", amount, plan->n_left_out));
  if (*project)
    return g_strdup_printf ("%s%s (%s)", safe_project,
                            plan->has_outside_inputs ? " and other paths" : "", amount);
  return plan->n_input_files > 0 ? g_steal_pointer (&amount) : NULL;
}

/* @software: (nullable): that of the submitted job. A plan lacks it, because finding it takes time
 *
 * Returns: (transfer full): the end of the plan's line, such as
 *   " Sends ~/heat (3 files, 1 KiB) and 12 MiB of software." */
static char *
format_inputs (const InfPlanView *plan, const InfSoftwareView *software)
{
  g_autofree char *inputs = describe_inputs (plan);
  g_autofree char *size = software ? inf_quantity_format_size (software->size_bytes) : NULL;

  if (plan->sends_no_files)
    return size ? g_strdup_printf (" No input files are sent, only %s of software.", size)
                : g_strdup (" No input files are sent.");
  if (inputs && size)
    return g_strdup_printf (" Sends %s and %s of software.", inputs, size);
  if (size)
    return g_strdup_printf (" Sends %s of software.", size);
  return inputs ? g_strdup_printf (" Sends %s.", inputs) : g_strdup ("");
}

static void
print_prepayment (const InfPlanView *plan)
{
  g_autofree char *covered = inf_quantity_format_duration (plan->funded_us);
  g_autofree char *prepaid = inf_quantity_format_duration (plan->prepaid_us);
  g_autofree char *until = inf_quantity_format_time (g_get_real_time () + plan->prepaid_us);

  inf_terminal_message (
      "Your credits cover %s, which is less than the time limit, so half of them are reserved.\n"
      "The job is paid for %s (until %s if it starts now), and topped up while "
      "this node is online.\n"
      "If the credits run out, a job with checkpoint files waits for more, and "
      "any other job fails.",
      covered, prepaid, until);
}

static void
print_far_hosts (const InfPlanView *plan)
{
  g_autofree char *names = g_strjoinv (" and ", plan->far_hosts);
  g_autofree char *safe_names = inf_text_make_safe (names);
  g_autofree char *rtt = inf_quantity_format_duration (plan->far_rtt_us);

  inf_terminal_message ("Warning: %s are far apart or connected through a relay (round trip: %s), "
                        "so MPI will be slow.",
                        safe_names, plan->far_rtt_us ? rtt : "unknown");
  if (plan->has_slow_folder)
    inf_terminal_message (
        "The shared folder will be slow too. If the ranks share no files, use --separate-folders.");
}

static void
print_plan_warnings (const InfPlanView *plan, gboolean shows_all)
{
  if (plan->prepaid_us > 0 && plan->n_tasks == 0)
    print_prepayment (plan);
  if (plan->far_hosts && plan->far_hosts[0])
    print_far_hosts (plan);
  if (plan->has_separate_folders)
    inf_terminal_message ("The hosts have separate folders: ranks cannot read files written on "
                          "other hosts or share a file with MPI-IO.");
  if (plan->overpriced && plan->overpriced[0])
    {
      g_autofree char *names
          = shows_all ? g_strjoinv (", ", plan->overpriced) : inf_display_strv (plan->overpriced);
      g_autofree char *safe_names = inf_text_make_safe (names);

      inf_terminal_message (
          "Skipping %s: over ten times the usual price. Set --max-price to allow that.",
          safe_names);
    }
}

void
inf_job_report_software_warnings (const InfSoftwareView *software)
{
  g_autofree char *text
      = inf_notices_explain (software->notices, INF_TOPIC_SOFTWARE, INF_CAUSE_STYLE_TERMINAL);

  if (*text)
    inf_terminal_message ("%s", text);
}

/* Prints all of @plan, including its limits. @software may be %NULL. */
void
inf_job_report_dry_run (const InfPlanView *plan, const InfSoftwareView *software)
{
  g_autofree char *text
      = plan->is_possible ? format_plan (plan, TRUE) : inf_job_report_explain_plan (plan);
  g_autofree char *most = inf_job_report_format_credits (plan->worst_case);
  g_autofree char *limit = inf_quantity_format_limit (plan->time_limit_us);
  g_autofree char *inputs = format_inputs (plan, software);
  g_autofree char *description = software ? describe_software (software) : NULL;
  g_autofree char *safe = software ? inf_text_make_safe (description) : NULL;
  g_autofree char *hint = inf_remedy_hint_for_cause (plan->cause, NULL);
  gboolean is_array = plan->n_tasks > 0;

  if (plan->is_possible)
    inf_terminal_message ("Would run %s%s%s.%s", is_array ? "" : "on ", text,
                          plan->is_busy ? ", when other jobs end" : "", inputs);
  else
    inf_terminal_message ("The job cannot start now: %s.%s%s", text, inputs, hint);
  inf_terminal_message ("Time limit: %s%s. It costs at most %s %s.", limit,
                        is_array ? " per task" : "", most,
                        plan->lists_tasks_later ? "per task" : "in total");
  if (software)
    inf_terminal_message ("Software: %s.", safe);
  if (plan->is_on_submitter)
    inf_terminal_message ("This node %s one of the hosts. Keep it on until the job ends.",
                          plan->is_possible ? "is" : "may be");
  print_plan_warnings (plan, TRUE);
}

/* Prints @plan with the hosts that @job actually got. */
void
inf_job_report_running (const InfPlanView *plan, const InfJobView *job)
{
  g_autoptr (GPtrArray) hosts = inf_record_list_new ();
  InfPlanView actual = *plan;
  guint64 price = 0;

  for (guint i = 0; i < job->usage->len; i++)
    {
      const InfUsageView *host = job->usage->pdata[i];
      inf_record_list_add (hosts, &inf_plan_host_view_type,
                           &(InfPlanHostView){ host->name, host->slots, host->price });
      if (!g_uint64_checked_add (&price, price, host->price))
        price = G_MAXUINT64;
    }
  actual.hosts = job->is_array && plan->is_possible ? plan->hosts : hosts;
  actual.price = job->is_array ? plan->price : price;
  actual.worst_case = job->worst_case;
  actual.is_possible = TRUE;
  actual.is_busy = FALSE;
  actual.n_tasks = plan->lists_tasks_later ? job->array.n_tasks : plan->n_tasks;
  actual.lists_tasks_later = FALSE;
  actual.has_separate_folders &= actual.hosts->len > 1;
  g_autofree char *text = format_plan (&actual, FALSE);
  g_autofree char *inputs = format_inputs (plan, job->has_software ? &job->software : NULL);
  inf_terminal_message ("Running %s%s.%s", plan->n_tasks > 0 ? "" : "on ", text, inputs);
  print_plan_warnings (&actual, FALSE);
}

/* Returns whether the hosts of @plan have accepted @job. Another job may have taken them first. */
static gboolean
has_planned_hosts (const InfJobView *job, const InfPlanView *plan)
{
  if (job->state <= INF_JOB_LEASING || job->usage->len != plan->hosts->len)
    return FALSE;
  for (guint i = 0; i < plan->hosts->len; i++)
    {
      const InfPlanHostView *host = plan->hosts->pdata[i];

      if (!g_ptr_array_find_with_equal_func (job->usage, host->name, has_name, NULL))
        return FALSE;
    }
  return TRUE;
}

/* Prints the name and the plan of a job that was just submitted, whether the user can switch off,
 * and how to follow the job. @standby may be %NULL. */
void
inf_job_report_submitted (const InfPlanView *plan, const InfJobView *job,
                          const InfStandbyView *standby, gboolean has_dependencies)
{
  g_autofree char *name = inf_text_make_safe (job->name);
  g_autofree char *reason = inf_text_make_safe (job->reason);
  g_autofree char *text = format_plan (plan, FALSE), *rate = format_rate (plan);
  g_autofree char *hint = inf_remedy_hint_for_cause (plan->cause, job->name);
  g_autofree char *inputs = format_inputs (plan, job->has_software ? &job->software : NULL);
  InfPlanView without_hosts = *plan;

  without_hosts.is_busy = TRUE;
  g_autofree char *estimate = format_rate (&without_hosts);
  if (inf_cause_is (plan->cause, INF_CAUSE_TOO_LARGE))
    inf_terminal_message ("Submitted %s, but %s.%s%s", name, plan->reason, inputs, hint);
  else if (!plan->is_possible)
    inf_terminal_message ("Submitted %s. Waiting for %s: %s.%s%s", name,
                          inf_cause_is (plan->cause, INF_CAUSE_TOO_FEW_CREDITS) ? "credits"
                                                                                : "hosts",
                          plan->reason, inputs, hint);
  else if (has_dependencies || plan->is_busy)
    inf_terminal_message ("Submitted %s to run after %s%s %s.%s", name,
                          has_dependencies ? "its dependencies" : "other jobs",
                          plan->n_tasks > 0 ? ":" : ",", plan->n_tasks > 0 ? text : rate, inputs);
  else if (plan->n_tasks > 0)
    inf_terminal_message ("Submitted %s with %s.%s", name, text, inputs);
  else if (has_planned_hosts (job, plan))
    inf_terminal_message ("Submitted %s to %s.%s", name, text, inputs);
  else
    inf_terminal_message ("Submitted %s, %s.%s", name, estimate, inputs);
  print_plan_warnings (plan, FALSE);
  if (inf_cause_is (job->cause, INF_CAUSE_DEPENDENCY_FAILED))
    inf_terminal_message ("Warning: %s.", reason);
  g_autofree char *advice = standby ? inf_standby_text_format (standby) : NULL;
  if (advice)
    inf_terminal_message ("%s", advice);
  inf_terminal_message ("Follow it with 'infinity job log -f'.");
}

/* Prints @job as JSON. */
void
inf_job_report_json (const InfJobView *job)
{
  g_autofree char *json
      = inf_record_json_write (&inf_job_view_type, inf_record_to_variant (&inf_job_view_type, job));

  inf_terminal_print (json);
}

/* @names: (nullable): of the user's variables that the job reads */
void
inf_job_report_unsent_variables (char **names)
{
  for (; names && *names; names++)
    inf_terminal_message (
        "Warning: the job uses $%s, which is not sent to the hosts. Send it with '-x %s'.", *names,
        *names);
}

/* Prints the skipped inputs and variables that the job names, and a log that has moved. */
void
inf_job_report_skipped (const InfJobView *job)
{
  g_autofree char *names
      = inf_display_names ((const char *const *)job->skipped, job->n_skipped_named);

  if (*names)
    inf_terminal_message (
        "Skipped %s, which the job names; to send a skipped path, add it with --input.", names);
  inf_job_report_unsent_variables (job->unsent_variables);
  if (job->submission_text)
    inf_terminal_message_wrapped (job->submission_text);
  if (job->divided_bytes > 0)
    inf_terminal_message ("The matching files exceed 100 MiB, so a task can read only its own. To "
                          "send some to all tasks, name them or their folder as an argument.");
}
