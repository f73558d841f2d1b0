#include "cli/job/inf-job-report.h"

#include "common/inf-quantity.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"

#include <string.h>

/* Formats jobs and plans as messages and as table columns. */

#define MAX_PLAN_HOSTS 8

static const char *
lookup_text (GVariant *row, const char *key)
{
  const char *text = "";

  g_variant_lookup (row, key, "&s", &text);
  return text;
}

static char *
lookup_credits (GVariant *row, const char *key)
{
  guint64 ucredits = 0;

  g_variant_lookup (row, key, "t", &ucredits);
  return inf_credits_format ((gint64)MIN (ucredits, (guint64)G_MAXINT64));
}

/* Formats the job's running time. Returns NULL if it has not started. */
static char *
format_elapsed (GVariant *row)
{
  gint64 started_us = 0, finished_us = 0;

  g_variant_lookup (row, "started-unix", "x", &started_us);
  g_variant_lookup (row, "finished-unix", "x", &finished_us);
  if (started_us <= 0)
    return NULL;
  return inf_quantity_format_duration ((finished_us > 0 ? finished_us : g_get_real_time ())
                                       - started_us);
}

static char *
format_exit_status (GVariant *row)
{
  gint32 status = -1;

  g_variant_lookup (row, "exit-status", "i", &status);
  return status < 0 ? NULL : g_strdup_printf ("%d", status);
}

static char *
format_attempt (GVariant *row)
{
  guint32 attempt = 1;

  g_variant_lookup (row, "attempt", "u", &attempt);
  return attempt > 1 ? g_strdup_printf ("%u", attempt) : NULL;
}

static char *
format_answer (GVariant *row)
{
  const char *answer = lookup_text (row, "answer"), *label = lookup_text (row, "answer-label");

  return *label ? g_strdup_printf ("%s: %s", label, answer) : g_strdup (answer);
}

/* Returns "163 packages (431 MiB)", or NULL if the job sends no software. */
static char *
format_software (GVariant *row)
{
  g_autoptr (GVariant) software = g_variant_lookup_value (row, "software", G_VARIANT_TYPE_VARDICT);
  guint64 size_bytes = 0;

  if (!software)
    return NULL;
  g_variant_lookup (software, "size-bytes", "t", &size_bytes);
  g_autofree char *size = inf_quantity_format_size (size_bytes);
  return g_strdup_printf ("%s (%s)", lookup_text (software, "description"), size);
}

const InfColumn inf_job_columns[] = {
  { "id", "ID", INF_CELL_ID },
  { "name", "NAME", INF_CELL_TEXT },
  { "program", "PROGRAM", INF_CELL_TEXT },
  { "state", "STATE", INF_CELL_TEXT },
  { "progress", "PROGRESS", INF_CELL_PERCENT },
  { "elapsed", "ELAPSED", INF_CELL_NUMBER, .format = format_elapsed },
  { "hosts", "HOSTS", INF_CELL_TEXT },
  { "spent", "SPENT", INF_CELL_CREDITS },
  { "reason", "REASON", INF_CELL_TEXT },
  { "nodes", "NODES", INF_CELL_NUMBER, .is_extra = TRUE },
  { "attempt", "ATTEMPT", INF_CELL_NUMBER, .is_extra = TRUE },
  { "exit-status", "EXIT", INF_CELL_NUMBER, .is_extra = TRUE },
  { "submitted-unix", "SUBMITTED", INF_CELL_TIME, .is_extra = TRUE },
  { "finished-unix", "FINISHED", INF_CELL_TIME, .is_extra = TRUE },
  { "summary", "SUMMARY", INF_CELL_TEXT, .is_extra = TRUE },
  { "result", "RESULT", INF_CELL_TEXT, .is_extra = TRUE },
  { NULL },
};

const InfColumn inf_job_record_columns[] = {
  { "id", "ID", INF_CELL_TEXT },
  { "name", "Name", INF_CELL_TEXT },
  { "program", "Program", INF_CELL_TEXT },
  { "software", "Software", INF_CELL_TEXT, .format = format_software },
  { "state", "State", INF_CELL_TEXT },
  { "reason", "Reason", INF_CELL_TEXT },
  { "progress", "Progress", INF_CELL_PERCENT },
  { "progress-text", "Activity", INF_CELL_TEXT },
  { "summary", "Summary", INF_CELL_TEXT },
  { "answer", "Answer", INF_CELL_TEXT, .format = format_answer },
  { "exit-status", "Exit status", INF_CELL_NUMBER, .format = format_exit_status },
  { "nodes", "Nodes", INF_CELL_NUMBER },
  { "hosts", "Hosts", INF_CELL_TEXT },
  { "attempt", "Attempt", INF_CELL_NUMBER, .format = format_attempt },
  { "spent", "Spent", INF_CELL_CREDITS },
  { "submitted-unix", "Submitted", INF_CELL_TIME },
  { "started-unix", "Started", INF_CELL_TIME },
  { "finished-unix", "Finished", INF_CELL_TIME },
  { "elapsed", "Elapsed", INF_CELL_TEXT, .format = format_elapsed },
  { "result", "Outputs", INF_CELL_TEXT },
  { "copied-to", "Copied to", INF_CELL_TEXT },
  { NULL },
};

const InfColumn inf_job_step_columns[] = {
  { "step", "STEP", INF_CELL_TEXT },
  { "begin-unix", "STARTED", INF_CELL_TIME },
  { "took", "DURATION", INF_CELL_RTT },
  { NULL },
};

const InfColumn inf_job_host_columns[] = {
  { "name", "HOST", INF_CELL_TEXT },
  { "address", "ADDRESS", INF_CELL_TEXT },
  { "slots", "SLOTS", INF_CELL_NUMBER },
  { "cpu-milli", "CORES USED", INF_CELL_MILLI },
  { "memory-used", "MEMORY USED", INF_CELL_SIZE },
  { "spent", "SPENT", INF_CELL_CREDITS },
  { NULL },
};

/* Returns a sentence that states the time limit of @plan. */
static char *
format_time_limit (GVariant *plan)
{
  guint64 limit_us = 0;

  g_variant_lookup (plan, "time-limit-us", "t", &limit_us);
  g_autofree char *limit = inf_quantity_format_limit (limit_us);
  return g_strdup_printf ("Time limit: %s.", limit);
}

/**
 * inf_job_report_plan:
 * @plan: the reply of Jobs1.Plan
 * @job: (nullable): the job or the reply of Jobs1.Preview, to name its software
 * @verb: the start of the text, such as "Running"
 *
 * Returns: (transfer full): the hosts, the software, the price per second, the maximum cost and the
 *   time limit, or the reason why the job cannot run
 */
char *
inf_job_report_plan (GVariant *plan, GVariant *job, const char *verb)
{
  g_autoptr (GVariant) hosts = g_variant_lookup_value (plan, "hosts", G_VARIANT_TYPE ("a(sut)"));
  g_autoptr (GString) names = g_string_new (NULL);
  g_autofree char *worst_case = lookup_credits (plan, "worst-case");
  gboolean possible = FALSE;
  const char *name;
  guint32 slots;
  guint64 price, total_price = 0;
  GVariantIter iter;

  g_variant_lookup (plan, "possible", "b", &possible);
  if (!possible || !hosts)
    {
      const char *reason = lookup_text (plan, "reason");
      return g_strdup (*reason ? reason : "no hosts match");
    }
  g_variant_iter_init (&iter, hosts);
  gsize n_hosts = g_variant_n_children (hosts);
  for (guint i = 0; g_variant_iter_next (&iter, "(&sut)", &name, &slots, &price); i++)
    {
      g_autofree char *safe = inf_text_make_safe (name);

      if (!g_uint64_checked_add (&total_price, total_price, price))
        total_price = G_MAXUINT64;
      if (i < MAX_PLAN_HOSTS)
        g_string_append_printf (names, "%s%s (%u slot%s)", i > 0 ? ", " : "", safe, slots,
                                slots == 1 ? "" : "s");
    }
  if (n_hosts > MAX_PLAN_HOSTS)
    g_string_append_printf (names, " and %" G_GSIZE_FORMAT " more", n_hosts - MAX_PLAN_HOSTS);
  g_autofree char *per_second
      = inf_credits_format_exact ((gint64)MIN (total_price, (guint64)G_MAXINT64));
  g_autofree char *limit = format_time_limit (plan);
  g_autofree char *cost
      = g_strdup_printf ("%s credit%s per second, at most %s in total. %s", per_second,
                         g_str_equal (per_second, "1") ? "" : "s", worst_case, limit);
  g_autofree char *software = job ? format_software (job) : NULL;
  if (!software)
    return g_strdup_printf ("%s on %s for %s", verb, names->str, cost);
  g_autofree char *safe_software = inf_text_make_safe (software);
  return g_strdup_printf ("%s on %s with %s.\nPrice: %s", verb, names->str, safe_software, cost);
}

static void
end_sentence (GString *text)
{
  if (!strchr (".!?", text->str[text->len - 1]))
    g_string_append_c (text, '.');
}

static const char *
choose_verb (const char *state)
{
  if (g_str_equal (state, "failed"))
    return "failed";
  if (g_str_equal (state, "cancelled"))
    return "was cancelled";
  return g_str_equal (state, "done") ? "finished" : "is still active";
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
    if (!g_strv_contains (own, name))
      return TRUE;
  return !dir;
}

static void
append_result (GString *text, GVariant *job)
{
  const char *path = lookup_text (job, "result");
  const char *copied_to = lookup_text (job, "copied-to");
  gboolean has_files = has_outputs (path);
  g_autofree char *result = inf_text_make_safe (*copied_to && has_files ? copied_to : path);
  const char *notice = lookup_text (job, "notice");
  g_autofree char *name = inf_text_make_safe (lookup_text (job, "name"));
  g_autofree char *save_error = inf_text_make_safe (lookup_text (job, "save-error"));
  g_autoptr (GVariant) cause = g_variant_lookup_value (job, "cause", G_VARIANT_TYPE_VARDICT);
  gboolean is_the_reason = cause && g_str_equal (lookup_text (cause, "code"), "saving-failed");

  if (*save_error)
    g_string_append_printf (
        text,
        " The output files were received but not saved. To retry, run 'infinity job save %s'.",
        name);
  else if (*result && has_files)
    g_string_append_printf (text, " Output files are in %s", result);
  else if (*result)
    g_string_append_printf (text, " No output files. The log is in %s", result);
  if (*save_error && !is_the_reason)
    g_string_append_printf (text, "\nAnother error occurred: %s", save_error);
  if (*notice)
    g_string_append_printf (text, "\n%s", notice);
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
remove_quote (GVariant *job, const char *printed)
{
  static const char label[] = "; last output";
  const char *reason = "";

  g_variant_lookup (job, "reason", "&s", &reason);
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
inf_job_report_end (GVariant *job, const char *printed)
{
  GString *text = g_string_new (NULL);
  g_autofree char *elapsed = format_elapsed (job);
  g_autofree char *spent = lookup_credits (job, "spent");
  g_autofree char *new_part = remove_quote (job, printed);
  /* Escape newlines too, so that untrusted text cannot imitate Infinity's own lines. */
  g_autofree char *name = inf_text_make_safe (lookup_text (job, "name"));
  g_autofree char *reason = inf_text_make_safe (new_part);
  g_autofree char *summary = inf_text_make_safe (lookup_text (job, "summary"));

  g_string_append_printf (text, "Job %s %s", name, choose_verb (lookup_text (job, "state")));
  if (elapsed)
    g_string_append_printf (text, " after %s", elapsed);
  else
    g_string_append (text, " before it started");
  g_string_append_printf (text, " and cost %s credits", spent);
  if (*reason)
    g_string_append_printf (text, ": %s", reason);
  end_sentence (text);
  if (*summary)
    g_string_append_printf (text, " Summary: %s", summary);
  end_sentence (text);
  append_result (text, job);
  return g_string_free (text, FALSE);
}

/**
 * inf_job_report_steps:
 *
 * Returns: (transfer full): the job's steps as rows for %inf_job_step_columns, `aa{sv}`
 */
GVariant *
inf_job_report_steps (GVariant *job)
{
  g_autoptr (GVariant) steps = g_variant_lookup_value (job, "steps", G_VARIANT_TYPE ("a(sxx)"));
  gsize n_steps = steps ? g_variant_n_children (steps) : 0;
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  for (gsize i = 0; i < n_steps; i++)
    {
      const char *step;
      gint64 begin_us, end_us;

      g_variant_get_child (steps, i, "(&sxx)", &step, &begin_us, &end_us);
      if (end_us <= 0)
        end_us = g_get_real_time ();
      if (begin_us > 0)
        g_variant_builder_add_parsed (&builder, "{'step': <%s>, 'begin-unix': <%x>, 'took': <%x>}",
                                      step, begin_us, MAX (end_us - begin_us, 0));
    }
  return g_variant_ref_sink (g_variant_builder_end (&builder));
}

/* Returns: (transfer floating): @host without the measurements that are unknown */
static GVariant *
remove_unknown_usage (GVariant *host)
{
  static const char *const keys[] = { "cpu-milli", "memory-used" };
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (host);
  gint64 value;

  for (guint i = 0; i < G_N_ELEMENTS (keys); i++)
    if (g_variant_lookup (host, keys[i], "x", &value) && value < 0)
      g_variant_dict_remove (&dict, keys[i]);
  return g_variant_dict_end (&dict);
}

/**
 * inf_job_report_hosts:
 *
 * Returns: (transfer full): the job's hosts as rows for %inf_job_host_columns, `aa{sv}`. Hosts of
 *   earlier attempts have only a name and a cost
 */
GVariant *
inf_job_report_hosts (GVariant *job)
{
  g_autoptr (GVariant) usage = g_variant_lookup_value (job, "usage", G_VARIANT_TYPE ("aa{sv}"));
  g_autoptr (GHashTable) listed = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GVariant) costs = g_variant_lookup_value (job, "host-spent", G_VARIANT_TYPE ("a(st)"));
  gsize n_hosts = costs ? g_variant_n_children (costs) : 0;
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  for (gsize i = 0; usage && i < g_variant_n_children (usage); i++)
    {
      g_autoptr (GVariant) host = g_variant_get_child_value (usage, i);

      g_hash_table_add (listed, g_strdup (lookup_text (host, "name")));
      g_variant_builder_add_value (&builder, remove_unknown_usage (host));
    }
  for (gsize i = 0; i < n_hosts; i++)
    {
      const char *host;
      guint64 ucredits;

      g_variant_get_child (costs, i, "(&st)", &host, &ucredits);
      if (!g_hash_table_contains (listed, host))
        g_variant_builder_add_parsed (&builder, "{'name': <%s>, 'spent': <%t>}", host, ucredits);
    }
  return g_variant_ref_sink (g_variant_builder_end (&builder));
}

static void
print_plan (GVariant *plan, GVariant *job, gboolean is_dry_run)
{
  g_autofree char *text = inf_job_report_plan (plan, job, is_dry_run ? "Would run" : "Running");
  g_autofree char *limit = format_time_limit (plan);
  g_autofree char *software = job ? format_software (job) : NULL;
  gboolean possible = FALSE, has_separate_folders = FALSE;

  g_variant_lookup (plan, "possible", "b", &possible);
  g_variant_lookup (plan, "separate-folders", "b", &has_separate_folders);
  if (possible)
    inf_terminal_message ("%s", text);
  else
    inf_terminal_message (
        "%s: %s. %s", is_dry_run ? "The job cannot start now" : "Waiting for hosts", text, limit);
  if (!possible && software)
    {
      g_autofree char *safe = inf_text_make_safe (software);
      inf_terminal_message ("Software: %s.", safe);
    }
  if (has_separate_folders)
    inf_terminal_message ("The hosts have separate folders: ranks cannot read files written on "
                          "other hosts or share a file with MPI-IO.");
}

/**
 * inf_job_report_start:
 * @plan: (nullable): the reply of Jobs1.Plan; %NULL prints only the warnings
 * @job: (nullable): a job or the reply of Jobs1.Preview; %NULL omits the software
 * @is_dry_run: whether the job was not submitted
 *
 * Prints a job's plan, and the warnings about its software.
 */
void
inf_job_report_start (GVariant *plan, GVariant *job, gboolean is_dry_run)
{
  g_autoptr (GVariant) software
      = job ? g_variant_lookup_value (job, "software", G_VARIANT_TYPE_VARDICT) : NULL;
  g_autofree const char **warnings = NULL;

  if (plan)
    print_plan (plan, job, is_dry_run);
  if (!software)
    return;
  g_variant_lookup (software, "warnings", "^a&s", &warnings);
  for (const char **warning = warnings; warning && *warning; warning++)
    {
      g_autofree char *safe = inf_text_make_safe (*warning);
      inf_terminal_message ("Warning: %s", safe);
    }
}

/**
 * inf_job_report_skipped:
 * @reply: the reply of Jobs1.Submit
 *
 * Prints the inputs that were skipped, if there are any.
 */
void
inf_job_report_skipped (GVariant *reply)
{
  const guint max_named = 10;
  g_autofree const char **paths = NULL;
  g_autoptr (GString) text = g_string_new (NULL);
  guint n_skipped, n_named;

  g_variant_get (reply, "(&s^a&su)", NULL, &paths, &n_skipped);
  for (n_named = 0; paths[n_named] && n_named < max_named; n_named++)
    g_string_append_printf (text, "%s%s", n_named > 0 ? ", " : "", paths[n_named]);
  if (n_skipped > n_named)
    g_string_append_printf (text, " and %u more", n_skipped - n_named);
  if (n_skipped > 0)
    inf_terminal_message ("Skipped %s (to send a skipped path, name it with --input).", text->str);
}
