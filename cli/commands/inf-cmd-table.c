#include "cli/inf-command.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-list.h"
#include "cli/inf-terminal.h"
#include "cli/job/inf-array-report.h"
#include "cli/job/inf-job-listing.h"
#include "cli/job/inf-local-path.h"
#include "cli/job/inf-sheet-text.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/inf-sheet.h"

#include <unistd.h>

#define TASKS_PER_PAGE 1000

static gboolean opt_failed;
static gboolean opt_csv;
static char *opt_sort;

static gboolean
print_task_table (InfDBusJobs1 *jobs, const char *name, const char *state, GError **error)
{
  g_autoptr (GUnixFDList) files = NULL;

  if (!inf_dbus_jobs1_call_open_task_table_sync (jobs, name, state, NULL, NULL, &files, NULL,
                                                 error))
    return FALSE;
  g_autoptr (GBytes) csv = inf_reply_map_file (files, error);
  if (!csv)
    return FALSE;
  inf_terminal_write (g_bytes_get_data (csv, NULL), g_bytes_get_size (csv));
  return TRUE;
}

/* Prints each page as it arrives. */
static int
print_tasks (InfDBusJobs1 *jobs, const char *name, const char *state, GError **error)
{
  g_autoptr (InfListPrinter) printer
      = inf_list_printer_new (inf_array_task_columns, "index", error);
  guint offset = 0;
  guint total = 0;

  if (!printer)
    return INF_EXIT_USAGE;
  do
    {
      g_autoptr (GVariant) page = NULL;

      if (!inf_dbus_jobs1_call_list_array_tasks_sync (jobs, name, state, offset, TASKS_PER_PAGE,
                                                      &total, &page, NULL, error))
        return INF_EXIT_FAILURE;
      if (g_variant_n_children (page) == 0)
        break;
      offset += (guint)g_variant_n_children (page);
      inf_list_printer_add (printer, page);
      /* The reader may have gone, as in "| head". The error is reported at exit. */
      if (!inf_list_printer_flush (printer))
        return INF_EXIT_FAILURE;
    }
  while (offset < total);
  inf_list_printer_finish (printer, opt_failed ? "No task has failed."
                                               : "No tasks are recorded for this job.");
  return INF_EXIT_SUCCESS;
}

static int
run_tasks (char **arguments, GError **error)
{
  const char *state = opt_failed ? "failed" : "";

  if (opt_csv
      && (inf_list_options.is_json || inf_list_options.columns || inf_list_options.is_quiet))
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
                   "--csv cannot be combined with --json, --columns or --quiet");
      return INF_EXIT_USAGE;
    }
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  g_autofree char *name = jobs ? inf_job_listing_choose_job (arguments[0], error) : NULL;
  if (!name)
    return INF_EXIT_FAILURE;
  if (opt_csv)
    return print_task_table (jobs, name, state, error) ? INF_EXIT_SUCCESS : INF_EXIT_FAILURE;
  return print_tasks (jobs, name, state, error);
}

static InfSheetFormat
choose_format (void)
{
  if (opt_csv)
    return INF_SHEET_CSV;
  return inf_list_options.is_json ? INF_SHEET_JSON : INF_SHEET_TSV;
}

static GBytes *
fetch_table (const char *project, char **names, GError **error)
{
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  g_autoptr (GUnixFDList) files = NULL;

  if (!jobs
      || !inf_dbus_jobs1_call_open_table_sync (
          jobs, project, (const char *const *)names, opt_sort ? opt_sort : "",
          inf_sheet_format_names[choose_format ()], NULL, NULL, &files, NULL, error))
    return NULL;
  return inf_reply_map_file (files, error);
}

static int
run_table (char **arguments, GError **error)
{
  if (opt_csv && inf_list_options.is_json)
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED, "use either --csv or --json");
      return INF_EXIT_USAGE;
    }
  g_autofree char *project = arguments[0] ? g_strdup ("") : inf_local_path_dup_project ();
  if (!inf_local_path_check_encoding (project, error))
    return INF_EXIT_FAILURE;
  g_autoptr (GBytes) table = fetch_table (project, arguments, error);
  if (!table)
    return INF_EXIT_FAILURE;
  if (choose_format () != INF_SHEET_TSV)
    {
      inf_terminal_write (g_bytes_get_data (table, NULL), g_bytes_get_size (table));
      return INF_EXIT_SUCCESS;
    }

  g_autoptr (GDateTime) now = g_date_time_new_now_local ();
  g_autofree char *text
      = inf_sheet_text_render (table, now, inf_terminal_get_width (STDOUT_FILENO));
  if (text)
    inf_terminal_print (text);
  else
    inf_terminal_message ("This project has no jobs. For those of all projects, run: "
                          "infinity table '*'");
  return INF_EXIT_SUCCESS;
}

static const GOptionEntry task_options[] = {
  { "failed", 0, 0, G_OPTION_ARG_NONE, &opt_failed, "List only the tasks that failed", NULL },
  { "csv", 0, 0, G_OPTION_ARG_NONE, &opt_csv,
    "Print a CSV table, with a column for each named answer", NULL },
  INF_LIST_ENTRIES,
  G_OPTION_ENTRY_NULL,
};
static const GOptionEntry table_options[] = {
  { "sort", 0, 0, G_OPTION_ARG_STRING, &opt_sort,
    "Sort by COLUMN, or by -COLUMN for the largest first (default: the oldest first)", "COLUMN" },
  { "csv", 0, 0, G_OPTION_ARG_NONE, &opt_csv, "Print a CSV table, with all columns", NULL },
  INF_JSON_ENTRY,
  G_OPTION_ENTRY_NULL,
};

const InfCommand inf_commands_table[] = {
  { .name = "table",
    .arguments = "[JOB…]",
    .summary = "Compare the arguments and answers of jobs",
    .details = "Prints a row for each job, task and step of this project, or of the jobs that you "
               "name. The columns are the arguments and variables that differ, the version of "
               "the code, and the answers in the last line of output, such as 'energy = 4.2 eV'.",
    .examples = "infinity table --sort -amplitude\n"
                "infinity table sim-2 'night-*'\n"
                "infinity table --csv >runs.csv",
    .options = table_options,
    .max_arguments = INF_ANY_NUMBER,
    .words = INF_WORDS_JOBS,
    .run = run_table },
  { .name = "job tasks",
    .arguments = "[JOB]",
    .summary = "List a job's tasks and their answers (default: the newest)",
    .details = "A task's answer is its '@infinity answer', or else its last line of output. "
               "A workflow's steps are listed like tasks.",
    .examples = "infinity job tasks sim-1 --failed",
    .options = task_options,
    .max_arguments = 1,
    .words = INF_WORDS_JOBS,
    .columns = inf_array_task_columns,
    .run = run_tasks },
  { NULL },
};
