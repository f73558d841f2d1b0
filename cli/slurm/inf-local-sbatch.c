#include "cli/slurm/inf-local-sbatch.h"

#include "cli/inf-daemon-connection.h"
#include "cli/inf-list.h"
#include "cli/inf-terminal.h"
#include "cli/job/inf-inspection.h"
#include "cli/job/inf-local-path.h"
#include "cli/job/inf-outcome.h"
#include "cli/job/inf-report.h"
#include "cli/job/inf-request.h"
#include "cli/job/inf-submission.h"
#include "cli/job/inf-watch.h"
#include "cli/slurm/inf-job-rows.h"
#include "cli/slurm/inf-slurm-folder.h"
#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-limited-file.h"
#include "libinfinity/spec/inf-script-text.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* sbatch on the user's machine. A host may have written the launcher that calls it, so its options
 * are read as one more #SBATCH line, and never as options of `infinity submit`. */

/* Slurm names such a job "sbatch", but a program of that name would be taken for the command. */
#define PIPED_NAME "stdin"

/* Returns: (transfer full) (nullable): the options of the SBATCH_* variables, and then of @args.
 * @ret_given: (out): what @args request; it points into them */
static char **
read_options (char **args, InfSlurmOptions *ret_given, GError **error)
{
  InfSlurmReader reader = { .context = INF_SLURM_IN_JOB, .is_sbatch = true };
  g_autoptr (GStrvBuilder) words = g_strv_builder_new ();

  if (!inf_slurm_read_arguments (&reader, args))
    {
      g_autofree char *problem = g_utf8_make_valid (reader.problem, -1);

      inf_error_set (error, INF_ERROR_INVALID, "%s", problem);
      return nullptr;
    }
  g_auto (GStrv) variables = inf_job_request_read_variables (true, error);
  if (!variables)
    return nullptr;
  g_strv_builder_addv (words, (const char **)variables);
  for (char **word = args; word < reader.options.command; word++)
    if (word + 1 < reader.options.command || !g_str_equal (*word, "--"))
      g_strv_builder_add (words, *word);
  *ret_given = reader.options;
  return g_strv_builder_end (words);
}

/* @path: NULL for the standard input */
static char *
read_script (const char *path, GError **error)
{
  const char *name = path ?: "/dev/stdin";
  size_t size_bytes;
  g_autofree char *text = inf_limited_file_read (name, INF_SCRIPT_MAX_MIB, &size_bytes, error);

  if (!text)
    return nullptr;
  const char *problem = inf_script_check_first_line (text);
  if (problem)
    inf_error_set (error, INF_ERROR_INVALID, "'%s' %s", name, problem);
  else if (!g_str_has_prefix (text, "#!"))
    inf_error_set (
        error, INF_ERROR_INVALID,
        "'%s' does not start with a line such as '#!/bin/sh'; use --wrap to run a program", name);
  else if (strlen (text) != size_bytes)
    inf_error_set (error, INF_ERROR_INVALID, "'%s' must be text", name);
  else
    return g_steal_pointer (&text);
  return nullptr;
}

/* Returns: (transfer full) (nullable): the path of the script. infinityd copies a file before the
 *   job exists, so the launcher may change or delete it after sbatch */
static char *
find_script (const InfSlurmOptions *given, GError **error)
{
  const char *path = given->command[0];

  if (given->wrapped && path)
    {
      inf_error_set (error, INF_ERROR_INVALID, "give either --wrap or a script");
      return nullptr;
    }
  if (given->wrapped)
    {
      g_autofree char *wrap = g_strdup_printf (INF_SLURM_WRAP_FORMAT, given->wrapped);

      return inf_slurm_folder_save_script ("wrap", wrap, error);
    }

  /* As in Slurm, a name is looked up in the current directory, and then in PATH. */
  bool is_in_path = path && !strchr (path, '/') && !g_file_test (path, G_FILE_TEST_EXISTS);
  g_autofree char *found = is_in_path ? g_find_program_in_path (path) : nullptr;
  if (found)
    path = found;
  g_autofree char *text = read_script (path, error);
  if (!text)
    return nullptr;
  bool is_descriptor
      = !path || g_str_has_prefix (path, "/dev/") || g_str_has_prefix (path, "/proc/");
  if (is_descriptor || !g_file_test (path, G_FILE_TEST_IS_REGULAR))
    return inf_slurm_folder_save_script (PIPED_NAME, text, error);
  return inf_local_path_make_absolute (path);
}

/* Returns: (transfer full) (nullable): the id of the job */
static char *
send_job (const InfJobSpec *spec, InfPlanView *plan, GError **error)
{
  char *id = inf_submission_send (spec, error);

  if (id || !g_error_matches (*error, INF_ERROR, INF_ERROR_NEEDS_APPROVAL))
    return id;
  /* Calls that run side by side ask one at a time. One answer may serve them all. */
  inf_autofd int lock_fd = inf_slurm_folder_lock ();
  g_clear_error (error);
  id = inf_submission_send (spec, error);
  while (!id && inf_submission_approve (spec, plan, error))
    id = inf_submission_send (spec, error);
  return id;
}

static InfJobView *
submit (InfDBusJobs1 *jobs, InfJobSpec *spec, GError **error)
{
  g_autoptr (InfPlanView) plan = inf_submission_check_plan (spec, error);
  g_autofree char *id = plan ? send_job (spec, plan, error) : nullptr;
  InfJobView *job = id ? inf_client_fetch_job (jobs, id, error) : nullptr;

  if (!job)
    return nullptr;
  inf_job_report_skipped (job);
  if (job->has_software)
    inf_job_report_software_warnings (&job->software);
  /* Slurm would refuse such a job, but a suitable host may still join. */
  if (!plan->is_possible)
    {
      g_autofree char *reason = inf_job_report_explain_plan (plan);

      inf_terminal_message ("Warning: %s waits for other hosts: %s", job->name, reason);
    }
  return job;
}

/* Like Slurm's, this is 1 for a job that did not exit by itself, and the highest of an array. */
static int
get_status (const GPtrArray *rows)
{
  int highest = 0;

  for (guint i = 0; i < rows->len; i++)
    {
      const InfSlurmRow *row = &((const InfJobRow *)rows->pdata[i])->row;
      int status = row->signal == 0 && row->status > 0 ? row->status : 1;

      if (row->state != INF_SLURM_COMPLETED)
        highest = MAX (highest, status);
    }
  return rows->len > 0 ? highest : 1;
}

static int
await_job (InfDBusJobs1 *jobs, const InfJobView *submitted, GError **error)
{
  g_autoptr (InfJobWatch) watch = inf_job_watch_new (0, error);

  if (!watch || !inf_job_watch_attach (watch, submitted->id, error))
    return EXIT_FAILURE;
  g_autoptr (InfJobView) job = inf_job_watch_wait (watch, error);
  if (!job)
    return EXIT_FAILURE;

  const char *id = job->slurm_job_id;
  const InfSlurmQuery query = { INF_SLURM_SACCT, .selects_ids = true, .ids = &id, .n_ids = 1 };
  g_autoptr (GPtrArray) rows = inf_job_rows_fetch (jobs, &query, nullptr, error);
  if (!rows)
    return EXIT_FAILURE;
  int status = get_status (rows);
  if (status != 0)
    inf_job_outcome_print (job, "");
  else
    inf_job_outcome_print_quietly (job);
  return status;
}

static InfJobSpec *
build_spec (InfSbatchCall *call, const InfSlurmOptions *given, GError **error)
{
  g_autofree char *path = find_script (given, error);
  char **args = given->command[0] ? given->command + 1 : given->command;

  if (!path)
    return nullptr;
  g_autoptr (InfJobSpec) spec = inf_job_request_build_for_sbatch (call, path, args, error);
  if (!spec || !inf_job_inspection_check (spec, error))
    return nullptr;
  if (!spec->name && !given->wrapped && !given->command[0])
    spec->name = g_strdup ("sbatch");
  inf_submission_print_warnings (spec);
  return g_steal_pointer (&spec);
}

/* @args: without the command's name
 * Returns: the exit status */
int
inf_local_sbatch_run (char **args, GError **error)
{
  InfSlurmOptions given;
  g_auto (GStrv) words = read_options (args, &given, error);

  if (!words)
    return EXIT_FAILURE;
  inf_slurm_folder_remove_from_path ();
  InfSbatchCall call = { words, .is_command = true, .is_wrapped = given.wrapped != nullptr };
  g_autoptr (InfJobSpec) spec = build_spec (&call, &given, error);
  if (!spec)
    return EXIT_FAILURE;

  /* A progress bar for each call would clutter the launcher's output. */
  inf_list_options.is_quiet = TRUE;
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  g_autoptr (InfJobView) job = jobs ? submit (jobs, spec, error) : nullptr;
  if (!job)
    return EXIT_FAILURE;
  if (call.is_parsable)
    printf ("%s\n", job->slurm_job_id);
  else if (!call.is_quiet)
    printf (INF_SLURM_SUBMITTED_FORMAT, job->slurm_job_id);
  fflush (stdout);
  return call.waits ? await_job (jobs, job, error) : EXIT_SUCCESS;
}
