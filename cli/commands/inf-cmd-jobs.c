#include "cli/inf-command.h"
#include "cli/inf-copy-call.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-list.h"
#include "cli/inf-older-than.h"
#include "cli/inf-paged-question.h"
#include "cli/inf-progress.h"
#include "cli/inf-remote-call.h"
#include "cli/inf-terminal.h"
#include "cli/job/inf-array-report.h"
#include "cli/job/inf-delivery-question.h"
#include "cli/job/inf-exec.h"
#include "cli/job/inf-forward.h"
#include "cli/job/inf-job-listing.h"
#include "cli/job/inf-log-output.h"
#include "cli/job/inf-log-reader.h"
#include "cli/job/inf-outcome.h"
#include "cli/job/inf-question.h"
#include "cli/job/inf-remedy-hint.h"
#include "cli/job/inf-report.h"
#include "cli/job/inf-watch.h"
#include "common/inf-display.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-quantity.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/spec/inf-job-name.h"
#include "libinfinity/views/inf-standby-text.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define MIN_ID_LENGTH 6
#define MAX_NAMED_UNDELIVERED 3
#define EXPLAIN_AFTER_S 3 /* delay before explaining a slow request */

static gboolean opt_all;
static gboolean opt_grid;
static char *opt_state;
static gboolean opt_follow;
static char *opt_tail;
static gboolean opt_send_missing;
static InfRecordOptions limit_options = { &inf_job_limits_type };

/* The list shows a job's condition as its state, but infinityd selects only by the state. */
static gboolean
selects_condition (void)
{
  return opt_state && g_strv_contains (inf_job_condition_names + 1, opt_state);
}

static const char *
choose_filter (GError **error)
{
  if (opt_all + opt_grid + (opt_state != NULL) > 1)
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                           opt_grid ? "--grid lists only running jobs; omit --all and --state"
                                    : "use either --all or --state");
      return NULL;
    }
  if (selects_condition ())
    return "active";
  if (opt_state && !g_strv_contains (inf_job_state_names, opt_state))
    {
      g_autofree char *states = g_strjoinv (", ", (char **)inf_job_state_names);
      g_autofree char *conditions = g_strjoinv (", ", (char **)inf_job_condition_names + 1);
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                   "unknown job state '%s'; valid states: %s, %s", opt_state, states, conditions);
      return NULL;
    }
  if (opt_state)
    return opt_state;
  return opt_all ? "" : "active";
}

/* A job leaves the list of active jobs when it ends, so this could otherwise go unnoticed. */
static gboolean
warn_of_undelivered (InfDBusJobs1 *jobs, GError **error)
{
  g_autoptr (GVariant) rows = NULL;
  g_autoptr (GPtrArray) newest = NULL;
  g_autoptr (GString) names = g_string_new (NULL);
  guint32 total;

  if (!inf_dbus_jobs1_call_list_range_sync (jobs, "undelivered", 0, MAX_NAMED_UNDELIVERED, &total,
                                            &rows, NULL, error))
    return FALSE;
  newest = inf_record_list_from_variant (&inf_job_view_type, rows, error);
  if (!newest)
    return FALSE;
  for (guint i = 0; i < newest->len; i++)
    g_string_append_printf (names, "%s%s", i > 0 ? ", " : "",
                            ((InfJobView *)newest->pdata[i])->name);
  if (total > newest->len)
    g_string_append_printf (names, " and %u more", total - newest->len);
  if (total > 0)
    inf_terminal_message ("Warning: some outputs of %s were not delivered. Run 'infinity job show "
                          "JOB' for details, or 'infinity job rm JOB' to dismiss this.",
                          names->str);
  for (guint i = 0; i < newest->len; i++)
    {
      const InfJobView *job = newest->pdata[i];
      g_autofree char *quoted = inf_hint_quote (job->name);

      if (job->awaits_answer)
        inf_terminal_message ("%s waits for your answer. Run 'infinity results %s --deliver'.",
                              job->name, quoted);
    }
  return TRUE;
}

static void
add_page (GVariant *jobs, gpointer printer)
{
  inf_list_printer_add (printer, jobs);
}

static void
add_summary (InfJobView *job, gpointer printer)
{
  inf_list_printer_add_record (printer, job);
}

static gboolean
add_jobs (InfDBusJobs1 *jobs, const char *filter, InfListPrinter *printer, GError **error)
{
  const InfJobListing listing = { filter, .condition = selects_condition () ? opt_state : NULL };

  if (inf_list_options.is_json || inf_list_options.columns)
    return inf_job_listing_read (jobs, &listing, add_page, printer, error);
  return inf_job_listing_read_summaries (jobs, &listing, add_summary, printer, error);
}

static int
run_rows (char **arguments, GError **error)
{
  const char *filter = choose_filter (error);
  InfDBusJobs1 *jobs;
  int status;

  if (!filter)
    return INF_EXIT_USAGE;
  if (opt_grid)
    return inf_remote_call_list (INF_REMOTE_JOBS, error);
  if (!inf_list_begin (inf_job_columns, &status, error))
    return status;
  g_autoptr (InfListPrinter) printer = inf_list_printer_new (inf_job_columns, "id", error);
  if (!printer)
    return INF_EXIT_USAGE;
  jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  if (!jobs || !add_jobs (jobs, filter, printer, error))
    return INF_EXIT_FAILURE;

  gboolean is_for_script = inf_list_options.is_quiet || inf_list_options.is_json;
  g_autoptr (InfStandbyView) standby = is_for_script ? NULL : inf_client_fetch_standby (jobs);
  g_autofree char *absence = standby ? inf_standby_text_format_absence (standby) : NULL;
  g_autofree char *advice = standby ? inf_standby_text_format (standby) : NULL;
  if (absence)
    inf_terminal_message ("%s", absence);
  inf_list_printer_finish (printer, opt_all ? "This node has no jobs."
                                    : opt_state
                                        ? "No jobs are in that state."
                                        : "No active jobs. Use --all to include finished jobs.");
  if (advice)
    {
      inf_terminal_flush ();
      inf_terminal_message ("%s", advice);
    }
  if (opt_all || opt_state || is_for_script)
    return INF_EXIT_SUCCESS;
  return warn_of_undelivered (jobs, error) ? INF_EXIT_SUCCESS : INF_EXIT_FAILURE;
}

static int
show_json (InfDBusJobs1 *jobs, const char *name, GError **error)
{
  g_autoptr (GVariant) reply = NULL;

  if (!inf_dbus_jobs1_call_get_sync (jobs, name, &reply, NULL, error))
    return INF_EXIT_FAILURE;
  g_autoptr (InfJobView) job = inf_record_from_variant (&inf_job_view_type, reply, error);
  return job ? inf_list_print_record (inf_job_columns, reply) : INF_EXIT_FAILURE;
}

static int
run_show (char **arguments, GError **error)
{
  g_autoptr (GVariant) reply = NULL;
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  g_autofree char *name = jobs ? inf_job_listing_choose_job (arguments[0], error) : NULL;
  InfOutputTotals outputs;
  gboolean has_result;

  if (!name)
    return INF_EXIT_FAILURE;
  if (inf_list_options.is_json)
    return show_json (jobs, name, error);
  if (!inf_dbus_jobs1_call_get_summary_sync (jobs, name, &reply, &has_result, &outputs.n_files,
                                             &outputs.size_bytes, NULL, error))
    return INF_EXIT_FAILURE;
  g_autoptr (InfJobView) job = inf_record_from_variant (&inf_job_view_type, reply, error);
  if (!job)
    return INF_EXIT_FAILURE;
  inf_job_report_details (job, has_result && *job->result ? &outputs : NULL);
  return INF_EXIT_SUCCESS;
}

/* Reads JOB_INDEX or JOB_[INDICES], as in Slurm. JOB cannot be the prefix of a name, because
 * "run_1" abbreviates "run_1-1".
 *
 * Returns: (transfer full) (nullable): the job, if @text names some of its tasks */
static InfJobView *
find_array (InfDBusJobs1 *jobs, const char *text, const char **ret_indices)
{
  if (!g_regex_match_simple ("._(\\d+|\\[[^_]*\\])$", text, G_REGEX_RAW, 0))
    return NULL;
  *ret_indices = strrchr (text, '_') + 1;
  g_autofree char *name = g_strndup (text, (gsize)(*ret_indices - 1 - text));
  g_autoptr (InfJobView) job = inf_client_fetch_job (jobs, name, NULL);

  return job
                 && (g_str_equal (job->name, name) || g_str_equal (job->slurm_job_id, name)
                     || (strlen (name) >= MIN_ID_LENGTH && g_str_has_prefix (job->id, name)))
             ? g_steal_pointer (&job)
             : NULL;
}

/* The matches of a pattern that a command applies to.
 * @lack: completes "no job that matches 'x' …" */
typedef struct
{
  gboolean (*includes) (const InfJobView *job);
  const char *lack;
} Selection;

static gboolean
is_active (const InfJobView *job)
{
  return job->state < INF_JOB_DONE;
}

static gboolean
is_finished (const InfJobView *job)
{
  return !is_active (job);
}

static gboolean
can_retry (const InfJobView *job)
{
  return job->can_retry || *job->save_error;
}

static gboolean
is_pattern (InfDBusJobs1 *jobs, const char *text)
{
  const char *indices;

  if (!inf_job_name_is_pattern (text))
    return FALSE;
  g_autoptr (InfJobView) array = find_array (jobs, text, &indices);
  return !array || !array->is_array;
}

/* Appends the names of the jobs that match @pattern to @names, oldest first.
 * @selection: (nullable): without one, all matches count */
static gboolean
add_matches (InfDBusJobs1 *jobs, const char *pattern, const Selection *selection, GPtrArray *names,
             GError **error)
{
  static const char *const keys[] = { "id", "name", "state", "can-retry", "save-error", NULL };
  g_autoptr (GVariant) rows
      = inf_job_listing_fetch (jobs, &(InfJobListing){ pattern, .keys = keys }, error);
  g_autoptr (GPtrArray) matches
      = rows ? inf_record_list_from_variant (&inf_job_view_type, rows, error) : NULL;
  guint n_before = names->len;

  if (!matches)
    return FALSE;
  if (matches->len == 0)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "no job matches '%s'", pattern);
  for (guint i = matches->len; i > 0; i--)
    {
      const InfJobView *job = matches->pdata[i - 1];

      if (!selection || selection->includes (job))
        g_ptr_array_add (names, g_strdup (job->name));
    }
  if (selection && names->len == n_before)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "no job that matches '%s' %s", pattern,
                          selection->lack);
  return TRUE;
}

/* Returns: (transfer full) (nullable): @arguments with each pattern replaced by its matches, and
 *   without repetitions */
static char **
expand_patterns (InfDBusJobs1 *jobs, char **arguments, const Selection *selection, GError **error)
{
  g_autoptr (GPtrArray) names = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GHashTable) seen = g_hash_table_new (g_str_hash, g_str_equal);
  g_autoptr (GStrvBuilder) unique = g_strv_builder_new ();

  for (char **text = arguments; *text; text++)
    {
      if (!is_pattern (jobs, *text))
        g_ptr_array_add (names, g_strdup (*text));
      else if (!add_matches (jobs, *text, selection, names, error))
        return NULL;
    }
  for (guint i = 0; i < names->len; i++)
    if (g_hash_table_add (seen, names->pdata[i]))
      g_strv_builder_add (unique, names->pdata[i]);
  return g_strv_builder_end (unique);
}

static int
print_task_log (InfDBusJobs1 *jobs, const char *id, const char *index_text, int n_lines,
                InfLogOutput *output, GError **error)
{
  g_autoptr (GString) log = g_string_new (NULL);
  guint64 index;

  if (opt_follow || !g_ascii_string_to_unsigned (index_text, 10, 0, G_MAXUINT32, &index, NULL))
    {
      g_set_error_literal (
          error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
          opt_follow ? "cannot follow a single task; name the whole array, or omit --follow"
                     : "name one task, as in 'sim-1_7'");
      return INF_EXIT_USAGE;
    }
  for (;;)
    {
      g_autoptr (GVariant) data = NULL;

      if (!inf_dbus_jobs1_call_read_task_log_sync (jobs, id, (guint)index, log->len, &data, NULL,
                                                   error))
        return INF_EXIT_FAILURE;
      if (g_variant_get_size (data) == 0)
        break;
      g_string_append_len (log, g_variant_get_data (data), (gssize)g_variant_get_size (data));
    }
  gsize start = n_lines < 0 ? 0 : inf_log_find_tail (log->str, log->len, n_lines);
  g_autoptr (GBytes) bytes = g_bytes_new_static (log->str + start, log->len - start);
  return inf_log_output_write (output, bytes, error) && inf_log_output_finish (output, error)
             ? INF_EXIT_SUCCESS
             : INF_EXIT_FAILURE;
}

static int
follow_log (const char *job, int n_lines, GError **error)
{
  g_autoptr (InfJobWatch) watch = inf_job_watch_new (INF_JOB_WATCH_LOG, error);
  g_autoptr (InfJobView) info = NULL;

  if (!watch || !inf_job_watch_attach (watch, job, error))
    return INF_EXIT_FAILURE;
  inf_job_watch_set_tail (watch, n_lines);
  info = inf_job_watch_wait (watch, error);
  if (info && inf_job_watch_get_signal (watch))
    return 128 + inf_job_watch_get_signal (watch);
  return info ? INF_EXIT_SUCCESS : INF_EXIT_FAILURE;
}

static int
run_log (char **arguments, GError **error)
{
  g_autoptr (InfLogOutput) output = inf_log_output_new (STDOUT_FILENO);
  gboolean is_error;
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  const char *index;
  gint64 n_lines = -1;

  if (jobs && opt_tail && !g_ascii_string_to_signed (opt_tail, 10, 0, G_MAXINT, &n_lines, NULL))
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                   "--tail needs a number of lines, not '%s'", opt_tail);
      return INF_EXIT_USAGE;
    }
  g_autofree char *name = jobs ? inf_job_listing_choose_job (arguments[0], error) : NULL;
  if (!name)
    return INF_EXIT_FAILURE;
  g_autoptr (InfJobView) array = find_array (jobs, name, &index);
  if (array)
    return print_task_log (jobs, array->id, index, (int)n_lines, output, error);
  if (opt_follow)
    return follow_log (name, (int)n_lines, error);
  g_autoptr (InfJobView) job = inf_client_fetch_job (jobs, name, NULL);
  if (job && job->is_workflow)
    inf_log_output_drop_reports (output);
  g_autoptr (InfLogReader) reader = inf_log_reader_new (jobs, name);
  inf_log_reader_set_tail (reader, (int)n_lines);
  for (;;)
    {
      g_autoptr (GBytes) bytes = inf_log_reader_next (reader, &is_error, error);

      if (!bytes || !inf_log_output_write (output, bytes, error))
        return INF_EXIT_FAILURE;
      if (g_bytes_get_size (bytes) == 0)
        return inf_log_output_finish (output, error) ? INF_EXIT_SUCCESS : INF_EXIT_FAILURE;
    }
}

/* Jobs are cancelled in parallel, because each program may take a while to exit. */
typedef struct
{
  guint n_waiting; /* the number of Cancel calls that await a reply */
  GError *error;   /* the first error */
} Cancellation;

typedef struct
{
  Cancellation *all;
  const char *job;
} CancelledJob;

/* Prints the job's state. The job may have ended already, or been too far along to cancel. */
static void
print_cancel_outcome (InfDBusJobs1 *jobs, const char *name, GError **error)
{
  g_autoptr (InfJobView) job = inf_client_fetch_job (jobs, name, error);

  if (!job)
    return;
  g_autofree char *tasks = inf_array_report_progress (job);
  g_autofree char *hint = inf_remedy_hint_for_job (job);
  if (job->state != INF_JOB_CANCELLED)
    inf_terminal_message ("Job %s was not cancelled: its state is '%s'.", name,
                          inf_job_view_get_state_name (job));
  else if (job->array.n_tasks > 0)
    inf_terminal_message ("Cancelled job %s. Tasks: %s.%s", name, tasks, hint);
  else
    inf_terminal_message ("Cancelled job %s.%s", name, hint);
  if (*job->outcome_text)
    inf_terminal_message ("%s", job->outcome_text);
}

/* Warns if the job's output files cannot be downloaded now. Returns whether to go on, which a
 * user at a terminal decides in that case. */
static gboolean
confirm_discard (InfDBusJobs1 *jobs, const char *name, gboolean is_retry)
{
  g_autoptr (InfJobView) job = inf_client_fetch_job (jobs, name, NULL);

  if (!job || !job->is_blocked || (is_retry && !job->can_retry)
      || (job->state != INF_JOB_RUNNING && job->state != INF_JOB_COLLECTING))
    return TRUE;
  inf_terminal_message ("Warning: job %s is blocked: %s. %s it now can discard its output "
                        "files, even if the program has finished.",
                        name, job->progress_text, is_retry ? "Retrying" : "Cancelling");
  return !isatty (STDIN_FILENO) || !inf_terminal_is_stderr ()
         || inf_terminal_confirm (is_retry ? "Retry the job anyway?" : "Cancel the job anyway?");
}

static void
on_cancelled (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree CancelledJob *cancelled = user_data;
  Cancellation *all = cancelled->all;
  g_autoptr (GError) error = NULL;

  all->n_waiting--;
  if (inf_dbus_jobs1_call_cancel_finish (INF_DBUS_JOBS1 (source), result, &error))
    print_cancel_outcome (INF_DBUS_JOBS1 (source), cancelled->job, &error);
  if (!all->error)
    all->error = g_steal_pointer (&error);
}

static gboolean
on_still_waiting (gpointer user_data)
{
  inf_terminal_message (
      "Waiting up to 30 seconds for the program to exit. Cancel the job again to kill it now.");
  return G_SOURCE_REMOVE;
}

static int
cancel_jobs (InfDBusJobs1 *jobs, char **arguments, GError **error)
{
  Cancellation all = { 0 };

  for (guint i = 0; arguments[i]; i++)
    {
      const char *indices;
      g_autoptr (InfJobView) array = find_array (jobs, arguments[i], &indices);

      if (array)
        {
          if (inf_dbus_jobs1_call_cancel_tasks_sync (jobs, array->id, indices, NULL,
                                                     all.error ? NULL : &all.error))
            inf_terminal_message ("Cancelled %s.", arguments[i]);
          continue;
        }
      if (!confirm_discard (jobs, arguments[i], FALSE))
        {
          if (!all.error)
            inf_error_set (&all.error, INF_ERROR_REFUSED, "job %s was not cancelled", arguments[i]);
          continue;
        }
      CancelledJob *cancelled = g_new0 (CancelledJob, 1);
      *cancelled = (CancelledJob){ &all, arguments[i] };
      all.n_waiting++;
      inf_dbus_jobs1_call_cancel (jobs, arguments[i], NULL, on_cancelled, cancelled);
    }
  g_timeout_add_seconds (EXPLAIN_AFTER_S, on_still_waiting, NULL);
  while (all.n_waiting > 0)
    g_main_context_iteration (NULL, TRUE);
  if (!all.error)
    return INF_EXIT_SUCCESS;
  g_propagate_error (error, all.error);
  return INF_EXIT_FAILURE;
}

/* The newest match comes first. Otherwise its dependents would fail, and queued jobs would start.
 */
static int
cancel_matches (InfDBusJobs1 *jobs, char **arguments, GError **error)
{
  const Selection active = { is_active, "is active" };
  g_auto (GStrv) names = expand_patterns (jobs, arguments, &active, error);

  if (!names)
    return INF_EXIT_FAILURE;
  if (g_strv_equal ((const char *const *)names, (const char *const *)arguments))
    return cancel_jobs (jobs, names, error);
  guint n_names = g_strv_length (names);
  g_autofree char **reversed = g_new0 (char *, n_names + 1);
  for (guint i = 0; i < n_names; i++)
    reversed[i] = names[n_names - 1 - i];
  return cancel_jobs (jobs, reversed, error);
}

static void
add_name (InfJobView *job, gpointer names)
{
  g_strv_builder_add (names, job->name);
}

static int
run_cancel (char **arguments, GError **error)
{
  if (opt_all == (arguments[0] != NULL))
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
                           "give either the names of jobs or --all");
      return INF_EXIT_USAGE;
    }
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  if (jobs && !opt_all)
    return cancel_matches (jobs, arguments, error);

  /* The newest job comes first, so queued jobs don't start on the hosts that become free. */
  g_autoptr (GStrvBuilder) active = g_strv_builder_new ();
  if (!jobs
      || !inf_job_listing_read_summaries (jobs, &(InfJobListing){ "active" }, add_name, active,
                                          error))
    return INF_EXIT_FAILURE;
  g_auto (GStrv) names = g_strv_builder_end (active);
  if (!names[0])
    inf_terminal_message ("No active jobs.");
  return cancel_jobs (jobs, names, error);
}

static int
run_extend (char **arguments, GError **error)
{
  g_autoptr (GVariant) reply = NULL;
  const char *duration = arguments[1] + (arguments[1][0] == '+');
  guint64 extra_s;

  /* A number without a unit is refused, because not every user expects Slurm's minutes. */
  if (!(strpbrk (duration, ":-") ? inf_quantity_parse_slurm_time (duration, &extra_s, error)
                                 : inf_quantity_parse_duration (duration, &extra_s, error)))
    return INF_EXIT_USAGE;
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  if (!jobs)
    return INF_EXIT_FAILURE;
  g_dbus_proxy_set_default_timeout (G_DBUS_PROXY (jobs), G_MAXINT);
  if (!inf_dbus_jobs1_call_extend_sync (
          jobs, arguments[0], MIN (extra_s, G_MAXUINT32) * G_USEC_PER_SEC, &reply, NULL, error))
    return INF_EXIT_FAILURE;
  g_autoptr (InfJobView) job = inf_record_from_variant (&inf_job_view_type, reply, error);
  if (!job)
    return INF_EXIT_FAILURE;
  inf_job_report_extension (job, extra_s * G_USEC_PER_SEC);
  return INF_EXIT_SUCCESS;
}

/* Waits for a job to end and prints its outcome.
 * @ret_is_interrupted: (nullable): set if a signal has ended the wait */
static int
wait_for_job (const char *name, gboolean *ret_is_interrupted, GError **error)
{
  g_autoptr (InfJobWatch) watch
      = inf_job_watch_new (inf_list_options.is_quiet ? 0 : INF_JOB_WATCH_PROGRESS, error);
  g_autoptr (InfJobView) job = NULL;

  if (!watch || !inf_job_watch_attach (watch, name, error))
    return INF_EXIT_FAILURE;
  job = inf_job_watch_wait (watch, error);
  if (!job)
    return INF_EXIT_FAILURE;
  if (ret_is_interrupted)
    *ret_is_interrupted = inf_job_watch_get_signal (watch) != 0;
  if (inf_job_watch_get_signal (watch))
    return 128 + inf_job_watch_get_signal (watch);
  /* It would take Ctrl+C during the question. */
  g_clear_pointer (&watch, inf_job_watch_free);
  int delivery_status = inf_delivery_question_resolve (&job);
  if (inf_list_options.is_json)
    inf_job_report_json (job);
  if (!inf_list_options.is_quiet)
    inf_job_outcome_print (job, "");
  else
    inf_job_outcome_print_quietly (job);
  return inf_exit_from_job (job) ?: delivery_status;
}

/* Saves the job's result if that had failed, because another attempt would discard it. Returns
 * whether the job must also run again. */
static gboolean
retry_saving (InfDBusJobs1 *jobs, const char *name, int *ret_status, GError **error)
{
  g_autoptr (InfJobView) before = inf_client_fetch_job (jobs, name, NULL);
  g_autoptr (GVariant) reply = NULL;

  if (!before || !*before->save_error)
    return TRUE;
  *ret_status = inf_dbus_jobs1_call_retry_sync (jobs, name, g_variant_new ("a{sv}", NULL), "",
                                                &reply, NULL, error)
                    ? wait_for_job (name, NULL, error)
                    : INF_EXIT_FAILURE;
  g_autoptr (InfJobView) after = *error ? NULL : inf_client_fetch_job (jobs, name, error);
  return after && after->can_retry && !*after->save_error;
}

static InfJobSpec *
fetch_spec (InfDBusJobs1 *jobs, const char *job, GError **error)
{
  g_autoptr (GVariant) dictionary = NULL;

  if (!inf_dbus_jobs1_call_get_spec_sync (jobs, job, &dictionary, NULL, error))
    return NULL;
  return inf_job_spec_from_dictionary (dictionary, error);
}

/* Like inf_job_question_resolve(), for the failed retry of @job. */
static gboolean
approve_retry (InfDBusJobs1 *jobs, const char *job, GError **error)
{
  if (!g_error_matches (*error, INF_ERROR, INF_ERROR_NEEDS_APPROVAL))
    return FALSE;
  g_autoptr (InfJobSpec) spec = fetch_spec (jobs, job, NULL);
  return spec && inf_job_question_resolve (spec, error);
}

/* A user who has pasted the hint of 'run' expects to see the outcome. */
static void
advise_to_wait (const InfJobView *job)
{
  g_autofree char *quoted = inf_hint_quote (job->name);

  if (inf_terminal_is_stderr ())
    inf_terminal_message ("For its outcome, run 'infinity job wait %s'.", quoted);
}

static gboolean
submit_again (InfDBusJobs1 *jobs, InfJobSpec *spec, GVariant *limits, GError **error)
{
  g_autoptr (GVariant) reply = NULL;
  const char *id;

  if (spec->needs_stdin)
    return inf_error_set (
        error, INF_ERROR_INVALID,
        "your answer is saved, but the job's standard input was not stored" INF_HINT
        "run the job's command again");
  g_variant_lookup (limits, "time-limit-us", "t", &spec->time_limit_us);
  g_variant_lookup (limits, "memory-bytes", "t", &spec->memory_bytes);
  spec->wait_for_hosts = TRUE;
  do
    reply = inf_copy_call (
        jobs, "Submit", g_variant_new ("(@a{sv}s)", inf_job_spec_to_dictionary (spec), INF_COPY_ID),
        TRUE, error);
  while (!reply && inf_job_question_resolve (spec, error));
  if (!reply)
    return FALSE;

  g_variant_get_child (reply, 0, "&s", &id);
  g_autoptr (InfJobView) job = inf_client_fetch_job (jobs, id, error);
  if (!job)
    return FALSE;
  inf_terminal_message ("Submitted the job again, as %s.", job->name);
  advise_to_wait (job);
  return TRUE;
}

/* Returns whether the ended @job may be submitted again. The user decides if that would repeat
 * rows, or tasks that a retry would leave out. */
static gboolean
confirm_repetition (const InfJobView *job, GError **error)
{
  g_autofree char *tables = inf_remedy_list_repeated (&job->remedy);
  gboolean could_retry_tasks = job->is_array && job->can_retry;

  if (!tables && !could_retry_tasks)
    return TRUE;
  const char *heading = job->is_array ? "Tasks that succeeded may have lacked these paths too."
                                      : "The job can get these paths only as a new job.";
  g_autofree char *effect
      = tables ? g_strdup_printf (
            "A new job would add its rows to %s again, so delete the old rows first.", tables)
               : g_strdup ("A new job would replace their outputs.");
  const char *question = job->is_array ? "Run all tasks again?" : "Run the job again?";
  if (inf_paged_question_ask (heading, (char *[]){ effect, NULL }, question) == INF_ANSWER_YES)
    return TRUE;
  g_autofree char *quoted = inf_hint_quote (job->name);
  if (could_retry_tasks)
    return inf_error_set (
        error, INF_ERROR_CANCELLED,
        "job %s was not submitted again" INF_HINT
        "to run only its failed tasks with the paths, run 'infinity job retry %s'",
        job->name, quoted);
  return inf_error_set (error, INF_ERROR_CANCELLED,
                        "job %s was not submitted again" INF_HINT "later jobs will get the paths",
                        job->name);
}

/* Asks about the paths that the job @name has missed. A job that cannot be retried, as after its
 * success, is submitted again.
 *
 * Returns: whether to go on with the retry */
static gboolean
send_missing (InfDBusJobs1 *jobs, const char *name, GVariant *limits, int *ret_status,
              GError **error)
{
  g_autoptr (InfJobView) job = inf_client_fetch_job (jobs, name, error);
  g_autoptr (InfJobSpec) spec = job ? fetch_spec (jobs, job->id, error) : NULL;

  *ret_status = INF_EXIT_FAILURE;
  if (!spec || !inf_job_question_approve_missing (spec, job->id, error))
    return FALSE;
  if (job->remedy.is_retry)
    return TRUE;
  if (confirm_repetition (job, error) && submit_again (jobs, spec, limits, error))
    *ret_status = INF_EXIT_SUCCESS;
  return FALSE;
}

static int
retry_job (InfDBusJobs1 *jobs, const char *name, GVariant *limits, gboolean is_alone,
           GError **error)
{
  const char *indices;
  g_autoptr (InfJobView) array = find_array (jobs, name, &indices);

  if (array && array->is_array)
    {
      g_autofree char *quoted = inf_hint_quote (array->name);

      inf_error_set (error, INF_ERROR_INVALID,
                     "cannot retry single tasks; run 'infinity job retry %s' for all failed and "
                     "cancelled tasks, or submit again with --array '%s'",
                     quoted, indices);
      return INF_EXIT_FAILURE;
    }
  int status;
  if (opt_send_missing && !send_missing (jobs, name, limits, &status, error))
    return status;
  if (!retry_saving (jobs, name, &status, error))
    return status;
  if (!confirm_discard (jobs, name, TRUE))
    {
      inf_error_set (error, INF_ERROR_CANCELLED, "job %s was not retried", name);
      return INF_EXIT_FAILURE;
    }
  g_autoptr (GVariant) reply = NULL;
  do
    reply = inf_copy_call (jobs, "Retry", g_variant_new ("(s@a{sv}s)", name, limits, INF_COPY_ID),
                           TRUE, error);
  while (!reply && approve_retry (jobs, name, error));
  if (!reply)
    return INF_EXIT_FAILURE;
  g_autoptr (GVariant) info = g_variant_get_child_value (reply, 0);
  g_autoptr (InfJobView) job = inf_record_from_variant (&inf_job_view_type, info, error);
  if (!job)
    return INF_EXIT_FAILURE;
  inf_job_report_retry (job);
  if (is_alone)
    advise_to_wait (job);
  return INF_EXIT_SUCCESS;
}

/* The oldest job comes first, because a job can depend only on older ones. One job that cannot be
 * retried does not stop the others. */
static int
retry_matches (InfDBusJobs1 *jobs, char *pattern, GVariant *limits, GError **error)
{
  const Selection retriable = { can_retry, "can be retried" };
  g_auto (GStrv) names = expand_patterns (jobs, (char *[]){ pattern, NULL }, &retriable, error);
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  if (!names)
    return INF_EXIT_FAILURE;
  if (!names[1])
    return retry_job (jobs, names[0], limits, TRUE, error);
  for (char **name = names; *name; name++)
    {
      g_autoptr (GError) problem = NULL;
      int status = retry_job (jobs, *name, limits, FALSE, &problem);

      /* The user has interrupted the command, or declined a question. */
      if (g_error_matches (problem, INF_ERROR, INF_ERROR_CANCELLED) || (!problem && status > 128))
        {
          if (problem)
            g_propagate_error (error, g_steal_pointer (&problem));
          return status;
        }
      if (problem)
        {
          g_dbus_error_strip_remote_error (problem);
          inf_terminal_message ("%s: %s", *name, problem->message);
        }
      if (status != INF_EXIT_SUCCESS)
        g_strv_builder_add (builder, *name);
    }
  g_auto (GStrv) failed = g_strv_builder_end (builder);
  if (!failed[0])
    return INF_EXIT_SUCCESS;
  g_autofree char *shown = inf_display_strv (failed);
  inf_error_set (error, INF_ERROR_FAILED, "could not retry %s", shown);
  return INF_EXIT_FAILURE;
}

static int
run_retry (char **arguments, GError **error)
{
  g_autoptr (GVariant) limits = inf_record_options_parse (&limit_options, error);

  if (!limits)
    return INF_EXIT_USAGE;
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  g_autofree char *name = jobs ? inf_job_listing_choose_job (arguments[0], error) : NULL;
  if (!name)
    return INF_EXIT_FAILURE;
  if (arguments[0] && is_pattern (jobs, name))
    return retry_matches (jobs, name, limits, error);
  return retry_job (jobs, name, limits, TRUE, error);
}

/* Skips jobs that another command has removed since they were listed.
 * @ret_n_removed: (out) (optional) */
static gboolean
remove_listed (InfDBusJobs1 *jobs, const GPtrArray *names, guint *ret_n_removed, GError **error)
{
  g_autoptr (InfProgress) progress = inf_progress_new_delayed ();
  guint n_removed = 0;

  for (guint start = 0; start < names->len; start += INF_JOBS_MAX_REMOVED)
    {
      guint n_names = MIN (names->len - start, INF_JOBS_MAX_REMOVED);
      const char *part[INF_JOBS_MAX_REMOVED + 1] = { NULL };
      guint n_found;

      memcpy (part, names->pdata + start, n_names * sizeof *part);
      if (!inf_dbus_jobs1_call_remove_many_sync (jobs, part, &n_found, NULL, error))
        return FALSE;
      n_removed += n_found;
      inf_progress_count (progress, "Removing", start + n_names, names->len);
    }
  if (ret_n_removed)
    *ret_n_removed = n_removed;
  return TRUE;
}

typedef struct
{
  gint64 before_unix_us;
  GPtrArray *ids;
} OldJobs;

static void
add_if_old (InfJobView *job, gpointer user_data)
{
  OldJobs *old = user_data;

  if (is_finished (job) && job->finished_unix < old->before_unix_us)
    g_ptr_array_add (old->ids, g_strdup (job->id));
}

static int
remove_old (InfDBusJobs1 *jobs, gint64 before_unix_us, GError **error)
{
  g_autoptr (GPtrArray) ids = g_ptr_array_new_with_free_func (g_free);
  OldJobs old = { before_unix_us, ids };
  guint n_removed;

  if (!inf_job_listing_read_summaries (jobs, &(InfJobListing){ "" }, add_if_old, &old, error)
      || !remove_listed (jobs, ids, &n_removed, error))
    return INF_EXIT_FAILURE;
  inf_terminal_message ("Removed %u job%s.", n_removed, n_removed == 1 ? "" : "s");
  return INF_EXIT_SUCCESS;
}

static int
run_rm (char **arguments, GError **error)
{
  gint64 before_unix_us;

  if (!inf_older_than_parse (arguments, &before_unix_us, error))
    return INF_EXIT_USAGE;
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  if (jobs && !arguments[0])
    return remove_old (jobs, before_unix_us, error);
  const Selection finished = { is_finished, "has finished" };
  g_auto (GStrv) names = jobs ? expand_patterns (jobs, arguments, &finished, error) : NULL;
  if (!names)
    return INF_EXIT_FAILURE;
  /* A job that the user has named must exist. */
  g_autoptr (GPtrArray) matches = g_ptr_array_new ();
  for (char **name = names; *name; name++)
    {
      if (!g_strv_contains ((const char *const *)arguments, *name))
        g_ptr_array_add (matches, *name);
      else if (!inf_dbus_jobs1_call_remove_sync (jobs, *name, NULL, error))
        return INF_EXIT_FAILURE;
    }
  return remove_listed (jobs, matches, NULL, error) ? INF_EXIT_SUCCESS : INF_EXIT_FAILURE;
}

static gboolean
check_jobs_exist (InfDBusJobs1 *jobs, char **names, GError **error)
{
  for (; *names; names++)
    {
      if (is_pattern (jobs, *names))
        continue;
      g_autoptr (InfJobView) job = inf_client_fetch_job (jobs, *names, error);
      if (!job)
        return FALSE;
    }
  return TRUE;
}

/* Returns the status of the first job in @names that has failed. */
static int
wait_for_jobs (char **names, GError **error)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  gboolean is_interrupted = FALSE;
  int status = 0;

  for (guint i = 0; names[i]; i++)
    {
      /* An outcome can start with lines that don't name their job. */
      if (i > 0 && !inf_list_options.is_quiet)
        inf_terminal_message ("\nWaiting for job %s.", names[i]);
      int own_status = wait_for_job (names[i], &is_interrupted, error);
      if (status == 0 || is_interrupted)
        status = own_status;
      if (*error || is_interrupted)
        return status;
      if (own_status != 0)
        g_strv_builder_add (builder, names[i]);
    }

  g_auto (GStrv) failed = g_strv_builder_end (builder);
  g_autofree char *shown = inf_display_strv (failed);
  if (failed[0] && names[1] && !inf_list_options.is_quiet)
    inf_terminal_message ("\n%u of %u jobs did not succeed: %s.", g_strv_length (failed),
                          g_strv_length (names), shown);
  return status;
}

static int
run_wait (char **arguments, GError **error)
{
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);

  /* A mistyped name would otherwise be reported only when the jobs before it have ended. */
  if (!jobs || !check_jobs_exist (jobs, arguments, error))
    return INF_EXIT_FAILURE;
  if (!arguments[0])
    {
      g_autofree char *newest = inf_job_listing_choose_job (NULL, error);

      return newest ? wait_for_job (newest, NULL, error) : INF_EXIT_FAILURE;
    }
  g_auto (GStrv) names = expand_patterns (jobs, arguments, NULL, error);
  return names ? wait_for_jobs (names, error) : INF_EXIT_FAILURE;
}

static const GOptionEntry list_options[] = {
  { "all", 'a', 0, G_OPTION_ARG_NONE, &opt_all, "Include finished jobs", NULL },
  { "grid", 0, 0, G_OPTION_ARG_NONE, &opt_grid,
    "List the jobs of all members that are running in the grid", NULL },
  { "state", 0, 0, G_OPTION_ARG_STRING, &opt_state,
    "Show only jobs in STATE, such as running or failed (default: all active states)", "STATE" },
  INF_LIST_ENTRIES,
  G_OPTION_ENTRY_NULL,
};
static const GOptionEntry log_options[] = {
  { "follow", 'f', 0, G_OPTION_ARG_NONE, &opt_follow, "Keep printing new output until the job ends",
    NULL },
  { "tail", 0, 0, G_OPTION_ARG_STRING, &opt_tail, "Start with the last N lines (default: all)",
    "N" },
  G_OPTION_ENTRY_NULL,
};
static const GOptionEntry cancel_options[] = {
  { "all", 0, 0, G_OPTION_ARG_NONE, &opt_all, "Cancel all active jobs of this node", NULL },
  G_OPTION_ENTRY_NULL,
};
static const GOptionEntry retry_options[] = {
  { "send-missing", 0, 0, G_OPTION_ARG_NONE, &opt_send_missing,
    "Ask whether to send the paths that the job lacked; a successful job is submitted again",
    NULL },
  G_OPTION_ENTRY_NULL,
};
static const GOptionEntry wait_options[] = {
  INF_JSON_ENTRY,
  { "quiet", 'q', 0, G_OPTION_ARG_NONE, &inf_list_options.is_quiet,
    "Print only warnings about output files", NULL },
  G_OPTION_ENTRY_NULL,
};

#define JOB_ARGUMENT .min_arguments = 1, .max_arguments = 1, .words = INF_WORDS_JOBS
#define OPTIONAL_JOB_ARGUMENT .arguments = "[JOB]", .max_arguments = 1, .words = INF_WORDS_JOBS

const InfCommand inf_commands_jobs[] = {
  { .name = "jobs",
    .summary = "List the active jobs submitted from this node",
    .examples = "infinity jobs\n"
                "infinity jobs --grid\n"
                "infinity jobs --all --columns name,state,spent",
    .options = list_options,
    .run = run_rows },
  { .name = "job show",
    .summary = "Show what a job ran and used (default: the newest)",
    .examples = "infinity job show melt-1",
    .options = inf_json_entries,
    OPTIONAL_JOB_ARGUMENT,
    .run = run_show },
  { .name = "job log",
    .summary = "Print a job's output (default: the newest)",
    .details = "JOB_INDEX names one task of an array.",
    .examples = "infinity job log --follow --tail 20\n"
                "infinity job log sim-1_7",
    .options = log_options,
    OPTIONAL_JOB_ARGUMENT,
    .run = run_log },
  { .name = "job cancel",
    .arguments = "[JOB…]",
    .summary = "Cancel jobs",
    .details = "A pattern cancels all active jobs whose names match. "
               "JOB_INDEX or JOB_[INDICES] cancels only those tasks of an array.",
    .examples = "infinity job cancel melt-1 melt-2\n"
                "infinity job cancel 'night-*'\n"
                "infinity job cancel sim-1_7 'sim-1_[10-20]'",
    .options = cancel_options,
    .max_arguments = INF_ANY_NUMBER,
    .words = INF_WORDS_JOBS,
    .run = run_cancel },
  { .name = "job retry",
    .summary = "Resume a failed or cancelled job, or one with a silent host",
    .details
    = "The default is the newest job. "
      "A pattern retries all matching jobs that can be retried, oldest first. "
      "A job that has ended uses your files as they are now, including its earlier outputs. "
      "It starts from its last checkpoint, if it has one. It gets a new maximum cost at the "
      "current prices, so this also starts a job that waits because a price has risen. "
      "An array runs only its failed and cancelled tasks again.\n"
      "A result that could not be saved is saved first. If only saving had failed, the job does "
      "not run again.",
    .examples = "infinity job retry melt-1\n"
                "infinity job retry 'night-*'\n"
                "infinity job retry --time-limit 2h --memory 8G sim-1",
    .options = retry_options,
    .record_options = &limit_options,
    OPTIONAL_JOB_ARGUMENT,
    .run = run_retry },
  { .name = "job extend",
    .arguments = "JOB DURATION",
    .summary = "Add DURATION to a job's time limit, if its hosts agree",
    .examples = "infinity job extend melt-1 4h\n"
                "infinity job extend melt-1 00:30:00",
    .min_arguments = 2,
    .max_arguments = 2,
    .words = INF_WORDS_JOBS,
    .run = run_extend },
  { .name = "job exec",
    .arguments = "JOB COMMAND [ARG…]",
    .summary = "Run a command in a running job",
    .details = "COMMAND runs on the first host, with the job's software, variables and working "
               "directory. It gets a terminal unless you redirect its input or output. "
               "Files that it writes count as the job's outputs.",
    .examples = "infinity job exec melt-1 bash\n"
                "infinity job exec melt-1 touch STOP",
    .min_arguments = 2,
    .max_arguments = INF_ANY_NUMBER,
    .is_strict = TRUE,
    .gives_program_status = TRUE,
    .words = INF_WORDS_JOBS,
    .run = inf_job_exec_run },
  { .name = "job forward",
    .arguments = "JOB [LOCAL:]PORT",
    .summary = "Forward a local port to a server in a job",
    .details = "Your own connections to port LOCAL of localhost (default: PORT) reach PORT on the "
               "job's first host. The command waits for the job to start, and ends with it.",
    .examples = "infinity job forward nb-1 8888\n"
                "infinity job forward sweep-1 9000:8787",
    .min_arguments = 2,
    .max_arguments = 2,
    .words = INF_WORDS_JOBS,
    .run = inf_job_forward_run },
  { .name = "job rm",
    .arguments = "[JOB…]",
    .summary = "Remove finished jobs and their logs, but keep their results",
    .details = "A removed job cannot be retried, because its saved inputs are deleted. "
               "A pattern removes all finished jobs whose names match.",
    .examples = "infinity job rm melt-1\n"
                "infinity job rm --older-than 30d",
    .options = inf_older_than_options,
    .max_arguments = INF_ANY_NUMBER,
    .words = INF_WORDS_JOBS,
    .run = run_rm },
  { .name = "job wait",
    .arguments = "[JOB…]",
    .summary = "Wait for jobs to end and exit with their status, like 'run'",
    .details = "The default is the newest job. A pattern stands for all jobs whose names match, "
               "oldest first. "
               "The status is that of the first job in the list that fails.",
    .examples = "infinity job wait melt-1 melt-2\n"
                "infinity job wait 'night-*'",
    .options = wait_options,
    .max_arguments = INF_ANY_NUMBER,
    .words = INF_WORDS_JOBS,
    .gives_program_status = TRUE,
    .run = run_wait },
  { NULL },
};
