#include "cli/job/inf-job-report.h"

#include "cli/inf-list.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "cli/job/inf-array-report.h"
#include "common/inf-quantity.h"
#include "common/record/inf-record-json.h"
#include "libinfinity/spec/inf-job-name.h"
#include "libinfinity/spec/inf-project-folder.h"

#include <string.h>

/* Formats jobs and plans as messages and as table columns. */

#define MAX_PLAN_HOSTS 8
#define MAX_SKIPPED 30

static char *
format_credits (guint64 ucredits)
{
  return inf_credits_format ((gint64)MIN (ucredits, (guint64)G_MAXINT64));
}

/* Formats the job's running time. Returns NULL if it has not started. */
static char *
format_elapsed (gconstpointer record)
{
  const InfJobView *job = record;
  gint64 end_unix = job->finished_unix > 0 ? job->finished_unix : g_get_real_time ();
  gint64 elapsed_us
      = (job->is_array ? 0 : inf_job_view_get_run_us (job)) ?: end_unix - job->started_unix;

  return job->started_unix > 0 ? inf_quantity_format_duration (elapsed_us) : NULL;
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

  return job->is_array ? g_strdup_printf ("%u/%u", job->array.n_done, job->array.n_tasks)
                       : inf_table_format_value (INF_CELL_PERCENT, fraction);
}

static char *
format_tasks (gconstpointer record)
{
  return ((const InfJobView *)record)->is_array ? inf_array_report_progress (record) : NULL;
}

static char *
format_prepaid (gconstpointer record)
{
  const InfJobView *job = record;

  return job->prepaid_us ? inf_quantity_format_limit (job->prepaid_us) : NULL;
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

  if (job->is_blocked && !*job->reason)
    return g_strdup (job->progress_text);
  if (job->delivery == INF_DELIVERY_COMPLETE && !*job->reason && job->array.n_failed > 0)
    return g_strdup_printf ("%u failed so far", job->array.n_failed);
  if (job->delivery == INF_DELIVERY_COMPLETE)
    return g_strdup (job->reason);
  return g_strconcat (job->delivery == INF_DELIVERY_WITHHELD ? "outputs withheld"
                                                             : "outputs not delivered",
                      *job->reason ? "; " : "", job->reason, NULL);
}

static char *
format_activity (gconstpointer record)
{
  const InfJobView *job = record;

  return (job->is_blocked && !*job->reason) || g_str_equal (job->progress_text, job->reason)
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
format_step_duration (gconstpointer record)
{
  const InfStepView *step = record;
  gint64 end_unix = step->end_unix > 0 ? step->end_unix : g_get_real_time ();

  return inf_quantity_format_duration (MAX (end_unix - step->begin_unix, 0));
}

/* The hosts of earlier attempts have only a name and a cost. */
static char *
format_slots (gconstpointer record)
{
  const InfUsageView *host = record;

  return host->slots ? g_strdup_printf ("%u", host->slots) : NULL;
}

const InfColumn inf_job_columns[] = {
  { "id", "ID", INF_CELL_ID },
  { "name", "NAME", INF_CELL_TEXT },
  { "program", "PROGRAM", INF_CELL_TEXT },
  { "state", "STATE", INF_CELL_TEXT },
  { "progress", "PROGRESS", INF_CELL_PERCENT, .format_record = format_progress },
  { "elapsed", "ELAPSED", INF_CELL_NUMBER, .format_record = format_elapsed },
  { "hosts", "HOSTS", INF_CELL_TEXT },
  { "spent", "SPENT", INF_CELL_CREDITS },
  { "reason", "REASON", INF_CELL_TEXT, .format_record = format_reason },
  { "nodes", "NODES", INF_CELL_NUMBER, .is_extra = TRUE },
  { "attempt", "ATTEMPT", INF_CELL_NUMBER, .is_extra = TRUE },
  { "exit-status", "EXIT", INF_CELL_NUMBER, .is_extra = TRUE },
  { "submitted-unix", "SUBMITTED", INF_CELL_TIME, .is_extra = TRUE },
  { "finished-unix", "FINISHED", INF_CELL_TIME, .is_extra = TRUE },
  { "summary", "SUMMARY", INF_CELL_TEXT, .is_extra = TRUE },
  { "result", "RESULT", INF_CELL_TEXT, .is_extra = TRUE },
  { .row_type = &inf_job_view_type },
};

const InfColumn inf_job_record_columns[] = {
  { "id", "ID", INF_CELL_TEXT },
  { "name", "Name", INF_CELL_TEXT },
  { "slurm-job-id", "Slurm ID", INF_CELL_TEXT },
  { "program", "Program", INF_CELL_TEXT },
  { "software", "Software", INF_CELL_TEXT, .format_record = format_software },
  { "skipped", "Skipped", INF_CELL_TEXT },
  { "state", "State", INF_CELL_TEXT },
  { "reason", "Reason", INF_CELL_TEXT, .format_record = format_reason },
  { "unusable-hosts", "Unavailable", INF_CELL_TEXT, .format_record = format_unusable },
  { "array", "Tasks", INF_CELL_TEXT, .format_record = format_tasks },
  { "progress", "Progress", INF_CELL_PERCENT },
  { "progress-text", "Activity", INF_CELL_TEXT, .format_record = format_activity },
  { "summary", "Summary", INF_CELL_TEXT },
  { "answer", "Answer", INF_CELL_TEXT, .format_record = format_answer },
  { "exit-status", "Exit status", INF_CELL_NUMBER },
  { "nodes", "Nodes", INF_CELL_NUMBER },
  { "hosts", "Hosts", INF_CELL_TEXT },
  { "network", "Network", INF_CELL_TEXT },
  { "attempt", "Attempt", INF_CELL_NUMBER, .format_record = format_attempt },
  { "spent", "Spent", INF_CELL_CREDITS },
  { "worst-case", "Max. cost", INF_CELL_CREDITS },
  { "submitted-unix", "Submitted", INF_CELL_TIME },
  { "started-unix", "Started", INF_CELL_TIME },
  { "checkpoint-unix", "Checkpoint", INF_CELL_TIME },
  { "checkpoint-warning", "Warning", INF_CELL_TEXT },
  { "finished-unix", "Finished", INF_CELL_TIME },
  { "elapsed", "Elapsed", INF_CELL_TEXT, .format_record = format_elapsed },
  { "time-limit-us", "Time limit", INF_CELL_TEXT, .format_record = format_time_limit },
  { "prepaid-us", "Prepaid", INF_CELL_TEXT, .format_record = format_prepaid },
  { "paid-until-unix", "Paid until", INF_CELL_TIME },
  { "result", "Outputs", INF_CELL_TEXT },
  { "copied-to", "Copied to", INF_CELL_TEXT },
  { .row_type = &inf_job_view_type },
};

static const InfColumn step_columns[] = {
  { "step", "STEP", INF_CELL_TEXT },
  { "begin-unix", "STARTED", INF_CELL_TIME },
  { "took", "DURATION", INF_CELL_RTT, .format_record = format_step_duration },
  { .row_type = &inf_step_view_type },
};

static char *
format_charge (gconstpointer record)
{
  const InfUsageView *usage = record;
  g_autofree char *rate = inf_credits_format_exact ((gint64)MIN (usage->price, G_MAXINT64));

  return usage->paid_us > 0
             ? g_strdup_printf ("%.1f s × %s", (double)usage->paid_us / G_USEC_PER_SEC, rate)
             : g_strdup ("-");
}

static const InfColumn host_columns[] = {
  { "name", "HOST", INF_CELL_TEXT },
  { "address", "ADDRESS", INF_CELL_TEXT },
  { "slots", "SLOTS", INF_CELL_NUMBER, .format_record = format_slots },
  { "cpu-milli", "CORES USED", INF_CELL_MILLI },
  { "memory-used", "MEMORY USED", INF_CELL_SIZE },
  { "paid-us", "CHARGED", INF_CELL_TEXT, .format_record = format_charge },
  { "spent", "SPENT", INF_CELL_CREDITS },
  { .row_type = &inf_usage_view_type },
};

/* Returns the hosts of a possible @plan, its software, the price per second and the maximum cost.
 */
static char *
format_plan (const InfPlanView *plan, const char *software, const char *verb)
{
  g_autoptr (GString) names = g_string_new (NULL);
  g_autofree char *worst_case = format_credits (plan->worst_case);
  guint64 total_price = 0;

  for (guint i = 0; i < plan->hosts->len; i++)
    {
      const InfPlanHostView *host = plan->hosts->pdata[i];
      g_autofree char *safe = inf_text_make_safe (host->name);

      if (!g_uint64_checked_add (&total_price, total_price, host->price))
        total_price = G_MAXUINT64;
      if (i < MAX_PLAN_HOSTS)
        g_string_append_printf (names, "%s%s (%u slot%s)", i > 0 ? ", " : "", safe, host->slots,
                                host->slots == 1 ? "" : "s");
    }
  if (plan->hosts->len > MAX_PLAN_HOSTS)
    g_string_append_printf (names, " and %u more", plan->hosts->len - MAX_PLAN_HOSTS);
  g_autofree char *per_second
      = inf_credits_format_exact ((gint64)MIN (total_price, (guint64)G_MAXINT64));
  g_autofree char *cost
      = plan->worst_case == 0                   ? g_strdup ("free")
        : total_price == 0 && plan->n_tasks > 0 ? g_strdup_printf (
              "at most %s %s in total", worst_case, inf_credits_get_unit (worst_case))
        : total_price == 0
            ? g_strdup_printf ("free, or at most %s %s on other hosts", worst_case,
                               inf_credits_get_unit (worst_case))
            : g_strdup_printf ("%s %s per second%s, at most %s in total", per_second,
                               inf_credits_get_unit (per_second),
                               plan->n_tasks > 0 ? " for each task" : "", worst_case);
  /* An array uses whichever hosts are free. */
  if (plan->n_tasks > 0)
    return g_strdup_printf ("%s %u task%s%s%s.\nPrice: %s", verb, plan->n_tasks,
                            plan->n_tasks == 1 ? "" : "s", software ? " with " : "", software ?: "",
                            cost);
  if (!software)
    return g_strdup_printf ("%s on %s for %s", verb, names->str, cost);
  return g_strdup_printf ("%s on %s with %s.\nPrice: %s", verb, names->str, software, cost);
}

/* Returns: (transfer full): why @plan is impossible. It names the hosts, because there is no job
 *   for `job show` */
char *
inf_job_report_explain_plan (const InfPlanView *plan)
{
  return inf_cause_explain (plan->cause, INF_CAUSE_STYLE_DETAILED) ?: g_strdup (plan->reason);
}

static void
end_sentence (GString *text)
{
  if (!strchr (".!?", text->str[text->len - 1]))
    g_string_append_c (text, '.');
}

static const char *
choose_verb (InfJobState state)
{
  if (state == INF_JOB_FAILED)
    return "failed";
  if (state == INF_JOB_CANCELLED)
    return "was cancelled";
  return state == INF_JOB_DONE ? "finished" : "is still active";
}

/* Checks whether a result folder has files other than the manifest and the log. An unreadable
 * folder is assumed to have some. */
static gboolean
has_outputs (const char *result)
{
  static const char *const own[] = { "manifest.json", "manifest.sha256", "log.txt", NULL };
  g_autoptr (GDir) dir = g_dir_open (result, 0, NULL);
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    if (!g_strv_contains (own, name) && !g_str_has_prefix (name, INF_JOB_PATH_OWN_PREFIX))
      return TRUE;
  return !dir;
}

static void
append_result (GString *text, const InfJobView *job)
{
  gboolean has_files = has_outputs (job->result);
  g_autofree char *result
      = inf_text_make_safe (*job->copied_to && has_files ? job->copied_to : job->result);
  g_autofree char *name = inf_text_make_safe (job->name);
  g_autofree char *save_error = inf_text_make_safe (job->save_error);

  if (*save_error)
    g_string_append_printf (
        text,
        " The output files were received but not saved. To retry, run 'infinity job retry %s'.%s",
        name, job->exit_status != 0 ? " That also runs the job again." : "");
  else if (*result && has_files)
    g_string_append_printf (text, " Output files are in %s", result);
  else if (*result)
    g_string_append_printf (text, " No output files. The log is in %s", result);
  if (*save_error && !inf_cause_is (job->cause, INF_CAUSE_SAVING_FAILED))
    g_string_append_printf (text, "\nAnother error occurred: %s", save_error);
  if (*job->notice)
    g_string_append_printf (text, "\n%s", job->notice);
}

/* Returns the end of the line of @printed with which @text starts, or NULL. Advice may follow that
 * line in @text, after a semicolon. */
static const char *
find_quote_end (const char *text, const char *printed)
{
  for (const char *end = text + strlen (text); end; end = g_strrstr_len (text, end - text, "; "))
    {
      g_autofree char *line = g_strdup_printf ("\n%.*s\n", (int)(end - text), text);

      if (strstr (printed, line))
        return end;
    }
  return NULL;
}

/* Returns why the job ended. The reason may quote the program's last output line; that quote is
 * removed if the line occurs in @printed, the error output that the user has just seen. */
static char *
remove_quote (const char *reason, const char *printed)
{
  static const char label[] = "; last output";

  for (const char *colon = strstr (reason, ": "); colon; colon = strstr (colon + 1, ": "))
    {
      const char *end = find_quote_end (colon + 2, printed);

      if (!end)
        continue;
      g_autofree char *start = g_strndup (reason, (gsize)(colon - reason));
      if (g_str_has_suffix (start, label))
        start[strlen (start) - strlen (label)] = '\0';
      return g_strconcat (start, end, NULL);
    }
  return g_strdup (reason);
}

/**
 * inf_job_report_end:
 * @job: a job in a final state
 * @printed: the program's error output that was just shown, so that it is not repeated
 *
 * Returns: (transfer full): one line with the job's outcome, time, cost, summary and output
 * location, followed by a line for each warning
 */
char *
inf_job_report_end (const InfJobView *job, const char *printed)
{
  GString *text = g_string_new (NULL);
  g_autofree char *elapsed = format_elapsed (job);
  g_autofree char *spent = format_credits (job->spent);
  g_autofree char *new_part = remove_quote (job->reason, printed);
  /* Escape newlines too, so that untrusted text cannot imitate Infinity's own lines. */
  g_autofree char *name = inf_text_make_safe (job->name);
  g_autofree char *reason = inf_text_make_safe (new_part);
  g_autofree char *summary = inf_text_make_safe (job->summary);

  g_string_append_printf (text, "Job %s %s", name, choose_verb (job->state));
  if (elapsed)
    g_string_append_printf (text, " after %s", elapsed);
  else
    g_string_append (text, " before it started");
  if (job->spent > 0)
    g_string_append_printf (text, " and cost %s %s", spent, inf_credits_get_unit (spent));
  else
    g_string_append (text, " and cost nothing");
  if (*reason)
    g_string_append_printf (text, ": %s", reason);
  end_sentence (text);
  if (*summary)
    g_string_append_printf (text, " Summary: %s", summary);
  end_sentence (text);
  append_result (text, job);
  g_autofree char *skipped = inf_job_view_join_skipped (job->skipped, job->n_skipped, MAX_SKIPPED);
  if (skipped && job->state == INF_JOB_FAILED && job->started_unix > 0)
    g_string_append_printf (text, "\nThe job ran without %s. If it needs one of them, use --input.",
                            skipped);
  return g_string_free (text, FALSE);
}

/* Prints the part of the outcome that --quiet keeps: the warnings, and the location of output files
 * that had no destination. */
void
inf_job_report_quiet_end (const InfJobView *job)
{
  g_autofree char *result = inf_text_make_safe (job->result);

  if (!*job->to && *result && has_outputs (job->result))
    inf_terminal_message ("Output files are in %s", result);
  if (*job->notice)
    inf_terminal_message ("%s", job->notice);
}

/* Prints the limit and the maximum cost of a job that has just been extended by @extra_us. */
void
inf_job_report_extension (const InfJobView *job, guint64 extra_us)
{
  g_autofree char *name = inf_text_make_safe (job->name);
  g_autofree char *extra = inf_quantity_format_limit (extra_us);
  g_autofree char *limit = inf_quantity_format_limit (job->time_limit_us);
  g_autofree char *worst_case = format_credits (job->worst_case);
  g_autofree char *cost = job->worst_case == 0
                              ? g_strdup ("It is free")
                              : g_strdup_printf ("It costs at most %s %s in total", worst_case,
                                                 inf_credits_get_unit (worst_case));

  inf_terminal_message ("Extended job %s by %s. Its time limit is now %s. %s.", name, extra, limit,
                        cost);
}

/* Prints that the job runs again, and its new maximum cost. */
void
inf_job_report_retry (const InfJobView *job)
{
  g_autofree char *name = inf_text_make_safe (job->name);
  g_autofree char *worst_case = format_credits (job->worst_case);

  inf_terminal_message ("Retrying %sjob %s. It costs at most %s %s in total, for all attempts.\n"
                        "It uses your files as they were at submission.",
                        job->is_array ? "the failed and cancelled tasks of " : "", name, worst_case,
                        inf_credits_get_unit (worst_case));
}

static gboolean
has_name (gconstpointer usage, gconstpointer name)
{
  return g_str_equal (((const InfUsageView *)usage)->name, name);
}

/* Prints the job's warnings, its steps, and the hosts of all its attempts. */
void
inf_job_report_details (const InfJobView *job)
{
  g_auto (GStrv) warnings = g_strsplit (job->notice, "\n", -1);
  g_autoptr (GPtrArray) hosts = inf_record_list_new ();

  /* Each warning may end with a command to paste, so it gets a line of its own. */
  for (guint i = 0; warnings[i]; i++)
    {
      g_autofree char *safe = inf_text_make_safe (warnings[i]);
      g_autofree char *line = g_strconcat (i == 0 ? "\n" : "", safe, "\n", NULL);
      inf_terminal_print (line);
    }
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
  inf_list_print_section (step_columns, job->steps);
  inf_list_print_section (host_columns, hosts);
}

/* Returns: (transfer full): a text such as "3 files (1.2 KiB)" */
char *
inf_job_report_describe_inputs (const InfPlanView *plan)
{
  g_autofree char *size = inf_quantity_format_size (plan->input_bytes);
  guint n = plan->n_input_files;

  if (inf_project_folder_is_large (n, 0))
    return g_strdup_printf ("more than %u files (at least %s)", n - 1, size);
  return g_strdup_printf ("%u file%s (%s)", n, n == 1 ? "" : "s", size);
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
print_plan (const InfPlanView *plan, const InfSoftwareView *software, InfJobStart start)
{
  gboolean is_dry_run = start == INF_JOB_START_DRY_RUN;
  const char *verb = is_dry_run                   ? "Would run"
                     : start == INF_JOB_START_RUN ? "Running"
                     : start == INF_JOB_START_SUBMIT_AFTER
                         ? "Queued until its dependencies are met. It could then run"
                         : "Queued to run";
  g_autofree char *reason
      = is_dry_run ? inf_job_report_explain_plan (plan) : g_strdup (plan->reason);
  g_autofree char *description = software ? describe_software (software) : NULL;
  g_autofree char *safe = software ? inf_text_make_safe (description) : NULL;
  g_autofree char *limit = inf_quantity_format_limit (plan->time_limit_us);
  g_autofree char *text = plan->is_possible
                              ? format_plan (plan, safe, verb)
                              : g_strconcat (is_dry_run ? "The job cannot start now"
                                             : inf_cause_is (plan->cause, INF_CAUSE_TOO_FEW_CREDITS)
                                                 ? "Waiting for credits"
                                                 : "Waiting for hosts",
                                             ": ", reason, NULL);
  g_autofree char *inputs = plan->n_input_files ? inf_job_report_describe_inputs (plan) : NULL;
  g_autofree char *most = format_credits (plan->worst_case);

  inf_terminal_message ("%s. Time limit: %s%s%s%s%s.", text, limit,
                        plan->n_tasks > 0 ? " per task" : "", inputs ? ". Sends " : "",
                        inputs ?: "", inputs && plan->n_tasks > 0 ? " to all tasks" : "");
  if (!plan->is_possible)
    inf_terminal_message ("Price: at most %s %s in total.", most, inf_credits_get_unit (most));
  if (plan->prepaid_us > 0 && plan->n_tasks == 0)
    print_prepayment (plan);
  if (!plan->is_possible && software)
    inf_terminal_message ("Software: %s.", safe);
  if (plan->is_busy)
    inf_terminal_message (plan->n_tasks > 0
                              ? "The hosts are busy, so the job waits."
                              : "These hosts are busy, so the job waits and may get others.");
  if (plan->far_hosts && plan->far_hosts[0])
    print_far_hosts (plan);
  if (plan->has_separate_folders)
    inf_terminal_message ("The hosts have separate folders: ranks cannot read files written on "
                          "other hosts or share a file with MPI-IO.");
  if (plan->is_on_submitter)
    inf_terminal_message ("This node %s one of the hosts. Keep it on until the job ends.",
                          plan->is_possible ? "is" : "may be");
  if (plan->overpriced && plan->overpriced[0])
    {
      g_autofree char *names = g_strjoinv (", ", plan->overpriced);
      g_autofree char *safe_names = inf_text_make_safe (names);

      inf_terminal_message (
          "Skipping %s: over ten times the usual price. Set --max-price to allow that.",
          safe_names);
    }
}

/**
 * inf_job_report_start:
 * @plan: (nullable): %NULL prints only the warnings
 * @software: (nullable): %NULL omits the software
 *
 * Prints a job's plan, and the warnings about its software.
 */
void
inf_job_report_start (const InfPlanView *plan, const InfSoftwareView *software, InfJobStart start)
{
  if (plan)
    print_plan (plan, software, start);
  for (guint i = 0; software && software->warnings[i]; i++)
    {
      g_autofree char *safe = inf_text_make_safe (software->warnings[i]);
      inf_terminal_message ("Warning: %s", safe);
    }
}

/* Prints @plan with the hosts that @job actually got. */
void
inf_job_report_running (const InfPlanView *plan, const InfJobView *job, gboolean shows_software)
{
  g_autoptr (GPtrArray) hosts = inf_record_list_new ();
  InfPlanView actual = *plan;

  for (guint i = 0; i < job->usage->len; i++)
    {
      const InfUsageView *host = job->usage->pdata[i];
      inf_record_list_add (hosts, &inf_plan_host_view_type,
                           &(InfPlanHostView){ host->name, host->slots, host->price });
    }
  actual.hosts = job->is_array && plan->is_possible ? plan->hosts : hosts;
  actual.worst_case = job->worst_case;
  actual.is_possible = TRUE;
  actual.is_busy = FALSE;
  actual.has_separate_folders &= actual.hosts->len > 1;
  print_plan (&actual, shows_software && job->has_software ? &job->software : NULL,
              INF_JOB_START_RUN);
}

/* Prints the names by which commands find a job that was just submitted. */
void
inf_job_report_submitted (const InfJobView *job)
{
  g_autofree char *name = inf_text_make_safe (job->name);

  if (*job->slurm_job_id)
    inf_terminal_message ("Submitted job %s with id %s and SLURM_JOB_ID %s.", name, job->id,
                          job->slurm_job_id);
  else
    inf_terminal_message ("Submitted job %s with id %s.", name, job->id);
  g_autofree char *reason = inf_text_make_safe (job->reason);
  if (inf_cause_is (job->cause, INF_CAUSE_DEPENDENCY_FAILED))
    inf_terminal_message ("Warning: %s.", reason);
}

/* Prints @job as JSON. */
void
inf_job_report_json (const InfJobView *job)
{
  g_autofree char *json
      = inf_record_json_write (&inf_job_view_type, inf_record_to_variant (&inf_job_view_type, job));

  inf_terminal_print (json);
}

/* Prints the inputs that were skipped. With --quiet, those are only the visible ones. */
void
inf_job_report_skipped (const InfJobView *job)
{
  g_autofree char *names = inf_job_view_join_skipped (
      job->skipped, inf_list_options.is_quiet ? job->n_skipped_visible : job->n_skipped,
      MAX_SKIPPED);

  if (names)
    inf_terminal_message (
        "Skipped %s (to send a skipped path, name it and its folder with --input).", names);
}
