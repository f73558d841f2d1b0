#include "cli/inf-command.h"
#include "cli/inf-copy-call.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-list.h"
#include "cli/inf-older-than.h"
#include "cli/inf-progress.h"
#include "cli/inf-terminal.h"
#include "cli/job/inf-delivery-question.h"
#include "common/inf-display.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-quantity.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/views/inf-result-view.h"

static gboolean opt_verify;
static gboolean opt_deliver;
static gboolean opt_force;
static char *opt_to;

static char *
format_outputs (gconstpointer result)
{
  return g_strdup_printf ("%" G_GUINT64_FORMAT, ((const InfResultView *)result)->n_outputs);
}

static char *
format_missing (gconstpointer result)
{
  guint64 n_missing = ((const InfResultView *)result)->n_missing;

  return n_missing ? g_strdup_printf ("%" G_GUINT64_FORMAT, n_missing) : NULL;
}

static const InfColumn list_columns[] = {
  { "name", "NAME", INF_CELL_TEXT },
  { "program", "PROGRAM", INF_CELL_TEXT, .rank = 2 },
  { "finished-unix", "FINISHED", INF_CELL_TIME, .rank = 1 },
  { "complete", "COMPLETE", INF_CELL_YES_NO },
  { "outputs", "FILES", INF_CELL_NUMBER, .format_record = format_outputs },
  { "size-bytes", "SIZE", INF_CELL_SIZE },
  { "directory", "DIRECTORY", INF_CELL_TEXT, .rank = 3 },
  { "job", "JOB", INF_CELL_ID, .is_extra = TRUE },
  { .row_type = &inf_result_view_type },
};

static const InfColumn record_columns[] = {
  { "name", "Name", INF_CELL_TEXT },
  { "job", "Job", INF_CELL_TEXT },
  { "program", "Program", INF_CELL_TEXT },
  { "finished-unix", "Finished", INF_CELL_TIME },
  { "complete", "Complete", INF_CELL_YES_NO },
  { "missing-count", "Missing", INF_CELL_NUMBER, .format_record = format_missing },
  { "directory", "Directory", INF_CELL_TEXT },
  { .row_type = &inf_result_view_type },
};

static const InfColumn output_columns[] = {
  { "name", "FILE", INF_CELL_TEXT },
  { "size-bytes", "SIZE", INF_CELL_SIZE },
  { "host", "HOST", INF_CELL_TEXT, .rank = 1 },
  { "sha256", "SHA-256", INF_CELL_TEXT, .rank = 2 },
  { .row_type = &inf_output_file_view_type },
};

static const InfColumn missing_columns[] = {
  { "name", "MISSING", INF_CELL_TEXT },
  { "reason", "REASON", INF_CELL_NOTE },
  { "host", "HOST", INF_CELL_TEXT, .rank = 1 },
  { .row_type = &inf_missing_output_view_type },
};

static const InfColumn verified_columns[] = {
  { "name", "FILE", INF_CELL_TEXT },
  { "state", "STATE", INF_CELL_TEXT },
  { .row_type = &inf_output_check_view_type },
};

static const InfColumn export_columns[] = { { .row_type = &inf_export_view_type } };

static int
show_result (InfDBusResults1 *results, const char *name, GError **error)
{
  g_autoptr (GVariant) reply = NULL;
  g_autoptr (InfResultView) result = NULL;

  if (!inf_dbus_results1_call_get_sync (results, name, &reply, NULL, error))
    return INF_EXIT_FAILURE;
  result = inf_record_from_variant (&inf_result_view_type, reply, error);
  if (!result)
    return INF_EXIT_FAILURE;
  if (inf_list_options.is_json)
    return inf_list_print_record (record_columns, reply);
  if (*result->notice)
    inf_terminal_message ("%s", result->notice);
  if (!inf_list_options.is_quiet)
    {
      inf_list_print_record (record_columns, reply);
      inf_list_print_section (missing_columns, result->missing);
      inf_terminal_print ("\n");
    }
  g_autoptr (GVariant) rows = g_variant_ref_sink (
      inf_record_list_to_variant (&inf_output_file_view_type, result->outputs));
  return inf_list_print (output_columns, "name", rows, "The result has no files.", error);
}

static int
verify (InfDBusResults1 *results, const char *name, GError **error)
{
  g_autoptr (GVariant) rows = NULL;
  g_autoptr (GPtrArray) checks = NULL;
  guint n_wrong = 0;

  if (!inf_dbus_results1_call_verify_sync (results, name, &rows, NULL, error))
    return INF_EXIT_FAILURE;
  checks = inf_record_list_from_variant (&inf_output_check_view_type, rows, error);
  if (!checks)
    return INF_EXIT_FAILURE;
  int status = inf_list_print (verified_columns, "name", rows, "The result has no files.", error);
  for (guint i = 0; i < checks->len; i++)
    n_wrong += ((const InfOutputCheckView *)checks->pdata[i])->state != INF_RESULT_VERIFIED;
  if (n_wrong)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_CORRUPT,
                   "%u of %u files in result '%s' are missing or modified", n_wrong, checks->len,
                   name);
      return INF_EXIT_FAILURE;
    }
  return status;
}

static int
export_files (InfDBusResults1 *results, const char *name, char **files, GError **error)
{
  g_autofree char *directory = g_canonicalize_filename (opt_to, NULL);
  GVariant *values = g_variant_new ("(s^assbs)", name, files, directory, opt_force, INF_COPY_ID);
  g_autoptr (GVariant) reply
      = inf_copy_call (results, "Export", values, !inf_list_options.is_quiet, error);
  g_autoptr (GVariant) value = reply ? g_variant_get_child_value (reply, 0) : NULL;
  g_autoptr (InfExportView) report
      = value ? inf_record_from_variant (&inf_export_view_type, value, error) : NULL;

  if (!report)
    return INF_EXIT_FAILURE;
  if (inf_list_options.is_json)
    inf_list_print_record (export_columns, value);
  g_autofree char *shown = inf_display_path (directory);
  if (report->is_complete)
    inf_terminal_message ("Copied the %sfiles of '%s' to %s.", files && *files ? "selected " : "",
                          name, shown);
  if (*report->notice)
    inf_terminal_message ("%s", report->notice);
  return report->is_complete ? INF_EXIT_SUCCESS : INF_EXIT_INFINITY_FAILED;
}

static InfJobView *
fetch_job (const char *name, GError **error)
{
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);

  return jobs ? inf_client_fetch_job (jobs, name, error) : NULL;
}

/* @code: (nullable): of a list that was printed earlier */
static int
deliver (const char *name, const char *code, GError **error)
{
  g_autoptr (InfJobView) job = fetch_job (name, error);

  if (!job)
    return INF_EXIT_FAILURE;
  if (!code)
    return inf_delivery_question_ask (job, error) ? INF_EXIT_SUCCESS : INF_EXIT_FAILURE;

  g_autoptr (GError) local = NULL;
  if (inf_delivery_question_accept (name, code, &local))
    return INF_EXIT_SUCCESS;
  g_autofree char *quoted = inf_hint_quote (name);
  if (g_error_matches (local, INF_ERROR, INF_ERROR_INVALID))
    inf_error_set (error, INF_ERROR_INVALID,
                   "%s" INF_HINT "to list them again, run: infinity results %s --deliver",
                   local->message, quoted);
  else
    g_propagate_error (error, g_steal_pointer (&local));
  return INF_EXIT_FAILURE;
}

/* Shows the result, and then any question that its job waits for. */
static int
show_and_ask (InfDBusResults1 *results, const char *name, GError **error)
{
  int status = show_result (results, name, error);

  if (status != INF_EXIT_SUCCESS || inf_list_options.is_json || inf_list_options.is_quiet)
    return status;
  g_autoptr (InfJobView) job = fetch_job (name, NULL);
  if (!job || !g_str_equal (job->name, name))
    return status;
  inf_terminal_flush ();
  /* A pager may be reading the terminal. */
  if (inf_terminal_is_stdout ())
    status = inf_delivery_question_resolve (&job);
  inf_delivery_question_print (job);
  return status;
}

static gboolean
check_options (char **arguments, GError **error)
{
  const char *problem = NULL;

  if (opt_verify && opt_to)
    problem = "use either --verify or --to";
  else if (opt_deliver && (opt_verify || opt_to || inf_list_options.is_json))
    problem = "--deliver cannot be combined with --verify, --to or --json";
  else if ((opt_verify || opt_to || opt_deliver) && !arguments[0])
    problem = "missing result name; run 'infinity results' for a list";
  else if (opt_force && !opt_to)
    problem = "--force requires --to";
  else if (opt_deliver && g_strv_length (arguments) > 2)
    problem = "--deliver takes a result name, and at most one code";
  else if (!opt_to && !opt_deliver && arguments[0] && arguments[1])
    problem = "FILE arguments require --to";
  if (problem)
    g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED, problem);
  return problem == NULL;
}

static gboolean
has_result (InfDBusResults1 *results, const char *name)
{
  g_autoptr (GVariant) result = NULL;
  g_autoptr (GError) error = NULL;

  return inf_dbus_results1_call_get_sync (results, name, &result, NULL, &error)
         || !inf_error_is_not_found (error);
}

/* Returns the name of the result that @text refers to. @text is a result name, a job name or a
 * job id prefix. An exact result name wins, because its job may have been removed. That check
 * comes last, because it reads the result's whole manifest file. */
static char *
resolve_name (InfDBusResults1 *results, const char *text, GError **error)
{
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  g_autoptr (GError) local = NULL;

  if (!jobs)
    return NULL;
  g_autoptr (InfJobView) job = inf_client_fetch_job (jobs, text, &local);
  const char *name = job ? job->name : text;
  gboolean is_ambiguous = g_error_matches (local, INF_ERROR, INF_ERROR_INVALID);
  if ((is_ambiguous || !g_str_equal (name, text)) && has_result (results, text))
    return g_strdup (text);
  if (!is_ambiguous)
    return g_strdup (name);
  g_propagate_error (error, g_steal_pointer (&local));
  return NULL;
}

static void
print_total (const char *prefix, const GPtrArray *results)
{
  guint64 size_bytes = 0;

  for (guint i = 0; i < results->len; i++)
    size_bytes += ((const InfResultView *)results->pdata[i])->size_bytes;
  g_autofree char *size = inf_quantity_format_size (size_bytes);
  inf_terminal_flush ();
  inf_terminal_message ("%s %u result%s, %s.", prefix, results->len, results->len == 1 ? "" : "s",
                        size);
}

/* The usual table needs no result's files. */
static gboolean
fetch_list (InfDBusResults1 *results, GVariant **ret_list, GError **error)
{
  if (inf_list_options.is_json || inf_list_options.columns)
    return inf_dbus_results1_call_list_sync (results, ret_list, NULL, error);
  return inf_dbus_results1_call_list_summaries_sync (results, ret_list, NULL, error);
}

static int
run_results (char **arguments, GError **error)
{
  const InfColumn *columns = opt_verify     ? verified_columns
                             : arguments[0] ? output_columns
                                            : list_columns;
  g_autoptr (GVariant) list = NULL;
  g_autoptr (GPtrArray) all = NULL;
  g_autofree char *name = NULL;
  InfDBusResults1 *results;
  int status;

  if (!check_options (arguments, error))
    return INF_EXIT_USAGE;
  if (!inf_list_begin (columns, &status, error))
    return status;
  results = inf_client_get_results (inf_daemon_connection_open (error), error);
  if (!results)
    return INF_EXIT_FAILURE;
  if (arguments[0])
    {
      name = resolve_name (results, arguments[0], error);
      if (!name)
        return INF_EXIT_FAILURE;
    }
  if (opt_verify)
    return verify (results, name, error);
  if (opt_to)
    return export_files (results, name, arguments + 1, error);
  if (opt_deliver)
    return deliver (name, arguments[1], error);
  if (name)
    return show_and_ask (results, name, error);
  if (!fetch_list (results, &list, error))
    return INF_EXIT_FAILURE;
  all = inf_record_list_from_variant (&inf_result_view_type, list, error);
  if (!all)
    return INF_EXIT_FAILURE;
  status = inf_list_print (list_columns, "name", list, "No results yet.", error);
  if (status == INF_EXIT_SUCCESS && all->len > 0 && !inf_list_options.is_json
      && !inf_list_options.is_quiet)
    print_total ("Total:", all);
  return status;
}

static void
print_kept (const GPtrArray *kept)
{
  g_autoptr (GString) names = g_string_new (NULL);
  guint n_named = MIN (kept->len, INF_DISPLAY_MAX_NAMES);

  for (guint i = 0; i < n_named; i++)
    g_string_append_printf (names, "%s%s", i > 0 ? ", " : "",
                            ((const InfResultView *)kept->pdata[i])->name);
  if (kept->len > n_named)
    g_string_append_printf (names, " and %u more", kept->len - n_named);
  inf_terminal_message ("Kept %u result%s with original files or undelivered outputs: %s.",
                        kept->len, kept->len == 1 ? "" : "s", names->str);
  inf_terminal_message ("Delete one with 'infinity results rm NAME'.");
}

static int
remove_old (InfDBusResults1 *results, gint64 before_unix_us, GError **error)
{
  g_autoptr (GVariant) list = NULL;
  g_autoptr (GPtrArray) old = NULL;
  g_autoptr (GPtrArray) kept = inf_record_list_new ();

  if (!inf_dbus_results1_call_list_summaries_sync (results, &list, NULL, error))
    return INF_EXIT_FAILURE;
  old = inf_record_list_from_variant (&inf_result_view_type, list, error);
  if (!old)
    return INF_EXIT_FAILURE;
  g_autoptr (InfProgress) progress = inf_progress_new_delayed ();
  for (guint n_all = old->len, i = n_all; i-- > 0;)
    {
      const InfResultView *result = old->pdata[i];

      inf_progress_count (progress, "Deleting", n_all - i, n_all);
      if (result->finished_unix >= before_unix_us)
        g_ptr_array_remove_index_fast (old, i);
      else if (result->has_originals || result->has_undelivered)
        g_ptr_array_add (kept, g_ptr_array_steal_index_fast (old, i));
      else if (!inf_dbus_results1_call_remove_sync (results, result->name, NULL, error))
        return INF_EXIT_FAILURE;
    }
  inf_progress_hide (progress);
  print_total ("Deleted", old);
  if (kept->len > 0)
    print_kept (kept);
  return INF_EXIT_SUCCESS;
}

static int
run_rm (char **arguments, GError **error)
{
  gint64 before_unix_us;

  if (!inf_older_than_parse (arguments, &before_unix_us, error))
    return INF_EXIT_USAGE;
  InfDBusResults1 *results = inf_client_get_results (inf_daemon_connection_open (error), error);
  if (results && !arguments[0])
    return remove_old (results, before_unix_us, error);
  for (guint i = 0; results && arguments[i]; i++)
    if (!inf_dbus_results1_call_remove_sync (results, arguments[i], NULL, error))
      return INF_EXIT_FAILURE;
  return results ? INF_EXIT_SUCCESS : INF_EXIT_FAILURE;
}

static const GOptionEntry options[] = {
  INF_LIST_ENTRIES,
  { "verify", 0, 0, G_OPTION_ARG_NONE, &opt_verify, "Verify the checksums of the result's files",
    NULL },
  { "to", 0, 0, G_OPTION_ARG_FILENAME, &opt_to,
    "Copy the result's files to DIR (default: only list them)", "DIR" },
  { "force", 0, 0, G_OPTION_ARG_NONE, &opt_force, "Overwrite files in DIR that differ", NULL },
  { "deliver", 0, 0, G_OPTION_ARG_NONE, &opt_deliver,
    "Put the files that the job wrote outside its folders there", NULL },
  G_OPTION_ENTRY_NULL,
};

const InfCommand inf_commands_results[] = {
  { .name = "results",
    .arguments = "[NAME [FILE…]]",
    .summary = "List job results, or show, verify or export one",
    .details = "With --verify, the exit status is 1 if a file is missing or modified.\n"
               "\n"
               "--to copies the named files, or all files. The exit status is 125 if any conflict "
               "with existing files. New scripts, hidden files and unsent folders are copied into "
               "an existing directory only if you name the FILE. A symbolic link is disabled "
               "unless you name it. Ctrl+C cancels a copy "
               "and removes the partial output.\n"
               "\n"
               "--deliver lists the files and asks. Without a terminal, it prints a command with "
               "a code in place of FILE, which delivers exactly the listed files.",
    .examples = "infinity results\n"
                "infinity results melt-1 --to out\n"
                "infinity results melt-1 --deliver",
    .options = options,
    .max_arguments = INF_ANY_NUMBER,
    .words = INF_WORDS_RESULTS,
    .run = run_results },
  { .name = "results rm",
    .arguments = "[NAME…]",
    .summary = "Delete results and their files",
    .details = "--older-than keeps results with undelivered outputs, and those with the originals "
               "of files that their jobs replaced. Name such a result to delete it.",
    .examples = "infinity results rm melt-1\n"
                "infinity results rm --older-than 30d",
    .options = inf_older_than_options,
    .max_arguments = INF_ANY_NUMBER,
    .words = INF_WORDS_RESULTS,
    .run = run_rm },
  { NULL },
};
