#include "cli/inf-command.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-list.h"
#include "cli/inf-terminal.h"
#include "cli/job/inf-live-copy.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"

#include <errno.h>

/* The commands for the files of a running job. */

static char *opt_host;
static char *opt_to;

static const InfColumn file_columns[] = {
  { "name", "FILE", INF_CELL_TEXT },
  { "size-bytes", "SIZE", INF_CELL_SIZE },
  { "host", "HOST", INF_CELL_TEXT, .rank = 2 },
  { "modified-unix", "MODIFIED", INF_CELL_TIME, .rank = 1 },
  { .row_type = &inf_job_file_view_type },
};

static int
run_ls (char **arguments, GError **error)
{
  g_autoptr (GVariant) files = NULL;
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);

  if (!jobs || !inf_dbus_jobs1_call_list_files_sync (jobs, arguments[0], &files, NULL, error))
    return INF_EXIT_FAILURE;
  return inf_list_print (file_columns, "name", files, "The job has no files yet.", error);
}

static gboolean
write_all (const char *data, gsize size_bytes, GError **error)
{
  if (inf_terminal_write (data, size_bytes))
    return TRUE;
  int saved = errno;
  g_set_error (error, G_FILE_ERROR, g_file_error_from_errno (saved),
               "cannot write to standard output: %s", g_strerror (saved));
  return FALSE;
}

/* @ret_printed_bytes: (out): also set on failure
 * Returns: an #InfExit */
static int
print_file (InfDBusJobs1 *jobs, const char *job, const char *path, guint64 *ret_printed_bytes,
            GError **error)
{
  gsize size_bytes = 1;

  *ret_printed_bytes = 0;
  while (size_bytes > 0)
    {
      g_autoptr (GVariant) data = NULL;

      if (!inf_dbus_jobs1_call_read_file_sync (jobs, job, opt_host ?: "", path, *ret_printed_bytes,
                                               &data, NULL, error))
        return INF_EXIT_FAILURE;
      const char *part = g_variant_get_fixed_array (data, &size_bytes, 1);
      if (size_bytes > 0 && !write_all (part, size_bytes, error))
        return INF_EXIT_IO;
      *ret_printed_bytes += size_bytes;
    }
  return INF_EXIT_SUCCESS;
}

static int
run_get (char **arguments, GError **error)
{
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  const char *job = arguments[0];
  const char *path = arguments[1];
  g_autoptr (InfLiveCopy) copy = NULL;
  guint64 printed_bytes;

  if (!jobs)
    return INF_EXIT_FAILURE;
  if (opt_to)
    {
      copy = inf_live_copy_new (jobs, job, path, opt_host, error);
      return copy ? inf_live_copy_run (copy, opt_to, error) : INF_EXIT_FAILURE;
    }

  int status = print_file (jobs, job, path, &printed_bytes, error);
  bool is_no_file = status == INF_EXIT_FAILURE && printed_bytes == 0;
  if (!is_no_file || !*path)
    return status;
  /* Otherwise the first error says what is wrong. */
  copy = inf_live_copy_new (jobs, job, path, opt_host, NULL);
  if (!copy || inf_live_copy_is_one_named_file (copy))
    return status;
  /* A host decides what is a folder, and its code may go only into one that the user has chosen. */
  g_clear_error (error);
  inf_error_set (error, INF_ERROR_INVALID,
                 "'%s' is a folder or a pattern" INF_HINT
                 "to copy its files, add --to and a new folder",
                 path);
  return INF_EXIT_FAILURE;
}

static const GOptionEntry get_options[] = {
  { "host", 0, 0, G_OPTION_ARG_STRING, &opt_host,
    "Read from host NAME (default: the first host that has the file)", "NAME" },
  { "to", 0, 0, G_OPTION_ARG_FILENAME, &opt_to,
    "Copy to the new folder DIR (default: print a single file)", "DIR" },
  G_OPTION_ENTRY_NULL,
};

const InfCommand inf_commands_job_files[] = {
  { .name = "job ls",
    .arguments = "JOB",
    .summary = "List the files of a running job",
    .examples = "infinity job ls melt-1",
    .options = inf_list_entries,
    .min_arguments = 1,
    .max_arguments = 1,
    .words = INF_WORDS_JOBS,
    .columns = file_columns,
    .run = run_ls },
  { .name = "job get",
    .arguments = "JOB PATH",
    .summary = "Print a file from a running job, or copy several",
    .details = "With --to, PATH may be a folder or a quoted pattern. "
               "Links and files that tools would run, such as Git's, are left out.",
    .examples = "infinity job get melt-1 solver.log | tail\n"
                "infinity job get melt-1 frames --to so-far\n"
                "infinity job get melt-1 '*.png' --to pictures",
    .options = get_options,
    .min_arguments = 2,
    .max_arguments = 2,
    .words = INF_WORDS_JOBS,
    .run = run_get },
  { NULL },
};
