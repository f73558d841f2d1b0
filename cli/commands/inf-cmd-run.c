#include "cli/inf-command.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-help.h"
#include "cli/inf-list.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "cli/job/inf-cluster-options.h"
#include "cli/job/inf-delivery-question.h"
#include "cli/job/inf-dry-run.h"
#include "cli/job/inf-input-options.h"
#include "cli/job/inf-inspection.h"
#include "cli/job/inf-outcome.h"
#include "cli/job/inf-remedy-hint.h"
#include "cli/job/inf-report.h"
#include "cli/job/inf-request.h"
#include "cli/job/inf-submission.h"
#include "cli/job/inf-watch.h"
#include "common/inf-base32.h"
#include "common/inf-error.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/spec/inf-builtin.h"
#include "libinfinity/spec/inf-job-file.h"
#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/views/inf-peer-view.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define LEASES_TIMEOUT_US (5 * G_TIME_SPAN_SECOND)
#define LEASES_POLL_US (10 * G_TIME_SPAN_MILLISECOND)
#define HOSTS_TIMEOUT_US (15 * G_TIME_SPAN_MINUTE)
#define ARRAY_INPUT_REASON "the tasks of an array cannot read it; use --each-line FILE for a list"

/* Looks up the built-in task named @program. If there is none, succeeds without setting
 * @ret_builtin. */
static gboolean
find_builtin (const char *program, InfBuiltin **ret_builtin, GError **error)
{
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  g_autoptr (GVariant) reply = NULL;
  g_autoptr (GPtrArray) builtins = NULL;

  if (!jobs || !inf_dbus_jobs1_call_list_tasks_sync (jobs, "", &reply, NULL, error))
    return FALSE;
  builtins = inf_record_list_from_variant (&inf_builtin_type, reply, error);
  if (!builtins)
    return FALSE;
  InfBuiltin *builtin = inf_builtin_find (builtins, program);
  if (builtin)
    *ret_builtin = inf_record_ref (builtin);
  return TRUE;
}

/* A name without a slash refers to an installed program. Prints a hint if the user may have meant
 * an executable of that name in the current directory. */
static void
hint_at_file (const char *program)
{
  if (g_file_test (program, G_FILE_TEST_IS_REGULAR)
      && g_file_test (program, G_FILE_TEST_IS_EXECUTABLE))
    inf_terminal_message ("Using the installed '%s'. To run the local file instead, write './%s'.",
                          program, program);
}

/* Builds the job specification for a program that is not a built-in task. */
static InfJobSpec *
build_program_spec (char **arguments, GError **error)
{
  g_autoptr (InfJobSpec) spec = inf_job_request_build (&inf_job_options, NULL, arguments, error);
  if (!spec || !inf_job_inspection_check (spec, error))
    return NULL;
  if (!strchr (arguments[0], '/') && !spec->is_script)
    hint_at_file (arguments[0]);
  return g_steal_pointer (&spec);
}

/* Like build_spec(), for the job file in @arguments. */
static InfJobSpec *
build_file_spec (char **arguments, InfBuiltin **ret_builtin, GError **error)
{
  if (arguments[1])
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
                   "unexpected '%s' after the job file; write options before the file, and the "
                   "program's arguments in it",
                   arguments[1]);
      return NULL;
    }
  g_autoptr (InfJobSpec) spec = inf_job_file_read (arguments[0], error);
  if (!spec)
    return NULL;
  if (!strchr (spec->program, '/') && (!spec->has_kind || spec->kind == INF_PROGRAM_BUILTIN)
      && !find_builtin (spec->program, ret_builtin, error))
    return NULL;
  if (!inf_job_request_override (&inf_job_options, spec, *ret_builtin != NULL, error)
      || !inf_job_inspection_check (spec, error))
    return NULL;
  /* The command line does not show this. That of a job script is reported later. */
  g_autofree char *domains = spec->internet ? inf_text_make_safe (spec->internet) : NULL;
  if (domains && *domains && !spec->is_script && !inf_list_options.is_quiet)
    inf_terminal_message ("The job requests internet access to %s.",
                          g_str_equal (domains, "*") ? "any domain" : domains);
  /* The user has not typed these arguments. */
  spec->gets_named_files = FALSE;
  return g_steal_pointer (&spec);
}

/* Builds the job specification. A local program needs no connection, so that a wrong path does
 * not start infinityd.
 *
 * @ret_builtin: (out) (nullable): set if the program is a built-in task */
static InfJobSpec *
build_spec (char **arguments, InfBuiltin **ret_builtin, GError **error)
{
  g_autoptr (InfBuiltin) builtin = NULL;

  inf_job_options.is_literal = g_str_equal (arguments[0], "--");
  if (inf_job_options.is_literal)
    arguments++;
  if (g_str_has_suffix (arguments[0], INF_JOB_FILE_SUFFIX))
    return build_file_spec (arguments, ret_builtin, error);
  if (strchr (arguments[0], '/'))
    return build_program_spec (arguments, error);
  if (!find_builtin (arguments[0], &builtin, error))
    return NULL;
  if (builtin && inf_job_inputs_is_builtin_help (builtin, arguments + 1))
    {
      inf_help_exec_builtin (arguments[0], error);
      return NULL;
    }
  if (!builtin)
    return build_program_spec (arguments, error);
  *ret_builtin = inf_record_ref (builtin);
  return inf_job_request_build (&inf_job_options, builtin, arguments, error);
}

/* Warns or fails if standard input has data that the job will not read. In a "while read" loop
 * the data belongs to the shell, so it is an error only if the data is certainly meant for this
 * command. */
static gboolean
check_unread_input (const char *reason, GError **error)
{
  InfRunInputState state = inf_run_input_probe ();

  if (state == INF_RUN_INPUT_GIVEN)
    g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
                 "standard input would be ignored: %s; to run without it, add '</dev/null'",
                 reason);
  else if (state == INF_RUN_INPUT_PENDING
           || (state == INF_RUN_INPUT_POSSIBLE && !inf_list_options.is_quiet))
    inf_terminal_message ("Standard input is not passed to the job: %s.", reason);
  return state != INF_RUN_INPUT_GIVEN;
}

static InfBuiltinSource
find_builtin_source (const InfBuiltin *builtin, const InfJobSpec *spec)
{
  InfBuiltinSource source = inf_builtin_find_source (builtin, spec->args, NULL);

  /* If the task's arguments name no input, infinityd uses the --input file. */
  for (guint i = 0; source == INF_BUILTIN_SOURCE_MISSING && i < spec->inputs->len; i++)
    if (!inf_builtin_names_file (builtin, spec->args,
                                 ((InfJobInput *)spec->inputs->pdata[i])->name))
      return INF_BUILTIN_SOURCE_FILE;
  return source;
}

/* Passes redirected standard input to a task that has no other input. A terminal is passed only
 * if the arguments request standard input.
 *
 * @ret_reads: (out): whether the task reads standard input */
static gboolean
connect_builtin_input (const InfBuiltin *builtin, InfJobSpec *spec, gboolean *ret_reads,
                       GError **error)
{
  InfBuiltinSource source = find_builtin_source (builtin, spec);
  gboolean has_other = source == INF_BUILTIN_SOURCE_FILE || source == INF_BUILTIN_SOURCE_OTHER;

  *ret_reads = source == INF_BUILTIN_SOURCE_STDIN || (!has_other && inf_run_input_is_redirected ());
  if (has_other)
    return check_unread_input ("the task does not read it with these arguments", error);
  if (source == INF_BUILTIN_SOURCE_MISSING && *ret_reads)
    inf_set_strv (&spec->args, inf_builtin_add_input (builtin, spec->args, "-"));
  return TRUE;
}

/* A submitted job outlives this command, so it cannot read the command's standard input. */
static gboolean
check_submit_input (const InfBuiltin *builtin, const InfJobSpec *spec, GError **error)
{
  static const char reason[]
      = "only 'infinity run' forwards it; use that command, or send a file with --input";
  InfBuiltinSource source
      = builtin ? find_builtin_source (builtin, spec) : INF_BUILTIN_SOURCE_OTHER;
  gboolean may_lack_input
      = source == INF_BUILTIN_SOURCE_MISSING || source == INF_BUILTIN_SOURCE_UNKNOWN;

  /* Without its input, the task would silently generate random data. So fail even if the data on
   * standard input might be intended for the calling script instead. */
  if (source == INF_BUILTIN_SOURCE_STDIN
      || (may_lack_input && inf_run_input_probe () != INF_RUN_INPUT_NONE))
    {
      g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
                   "standard input would be ignored: %s", reason);
      return FALSE;
    }
  return check_unread_input (inf_job_spec_is_array (spec) ? ARRAY_INPUT_REASON : reason, error);
}

/* Only infinityd can look into an image. This command has checked the job's other files, so a file
 * that infinityd did not find is the program. */
static int
fail_submission (const InfJobSpec *spec, GError **error)
{
  if (spec->image && inf_error_is_not_found (*error))
    {
      (*error)->domain = INF_EXIT_ERROR;
      (*error)->code = INF_EXIT_NO_PROGRAM;
    }
  return INF_EXIT_FAILURE;
}

/* Lists what the job would send, and where. Having no hosts is not an error here. */
static int
run_dry (const InfJobSpec *spec, GError **error)
{
  g_autoptr (InfPlanView) plan = inf_submission_fetch_plan (spec, error);

  return plan && inf_submission_check_inputs (plan, error)
                 && inf_job_preview_print (spec, plan, error)
             ? INF_EXIT_SUCCESS
             : fail_submission (spec, error);
}

static InfJobWatchFlags
choose_flags (gboolean is_builtin)
{
  InfJobWatchFlags flags = INF_JOB_WATCH_STREAMS | INF_JOB_WATCH_CANCEL;

  if (inf_list_options.is_json)
    flags |= INF_JOB_WATCH_LOG_TO_MESSAGES;
  if (!inf_list_options.is_quiet)
    flags |= INF_JOB_WATCH_PROGRESS;
  if (!is_builtin)
    flags |= INF_JOB_WATCH_SOFTWARE;
  return flags;
}

/* @errors: as from inf_job_watch_get_errors()
 * @number: the signal that has cancelled the job, or 0 */
static int
report_job (const InfJobView *job, const char *errors, int number, gboolean is_builtin)
{
  if (inf_list_options.is_json)
    inf_job_report_json (job);
  if (!inf_list_options.is_quiet || job->state != INF_JOB_DONE)
    {
      InfJobView shown = *job;

      /* A built-in task prints its summary itself. */
      if (is_builtin)
        shown.summary = "";
      inf_job_outcome_print (&shown, errors);
    }
  else
    inf_job_outcome_print_quietly (job);
  /* Follow the shell's convention for a process that was killed by a signal. */
  return number && job->state != INF_JOB_DONE ? 128 + number : inf_exit_from_job (job);
}

/* Returns 0 unless @fd is a terminal. */
static guint
count_columns (int fd)
{
  return isatty (fd) ? (guint)inf_terminal_get_width (fd) ?: INF_JOB_SPEC_DEFAULT_COLUMNS : 0;
}

static int
run_run (char **arguments, GError **error)
{
  g_autoptr (InfJobWatch) watch = NULL;
  g_autoptr (InfRunInput) input = NULL;
  g_autoptr (InfBuiltin) builtin = NULL;
  g_autoptr (InfPlanView) plan = NULL;
  g_autoptr (InfJobView) job = NULL;
  g_autoptr (InfJobSpec) spec = build_spec (arguments, &builtin, error);
  gboolean reads_input = spec && !inf_job_spec_is_array (spec);

  if (!spec || !inf_daemon_connection_open (error))
    return INF_EXIT_FAILURE;
  spec->is_attached = TRUE;
  spec->stdout_columns = count_columns (inf_list_options.is_json ? STDERR_FILENO : STDOUT_FILENO);
  spec->stderr_columns = count_columns (STDERR_FILENO);
  if (!builtin)
    inf_submission_print_warnings (spec);
  if (inf_job_options.is_dry_run)
    return run_dry (spec, error);
  if ((!reads_input && !check_unread_input (ARRAY_INPUT_REASON, error))
      || (builtin && !connect_builtin_input (builtin, spec, &reads_input, error)))
    return fail_submission (spec, error);
  plan = inf_submission_check_plan (spec, error);
  if (!plan)
    return fail_submission (spec, error);
  while (TRUE)
    {
      watch = inf_job_watch_new (choose_flags (builtin != NULL), error);
      if (!watch)
        return INF_EXIT_FAILURE;
      input = reads_input ? inf_run_input_new () : NULL;
      if (inf_job_watch_submit (watch, spec, inf_list_options.is_quiet ? NULL : plan, input, error))
        break;
      /* They would take the user's answer and Ctrl+C. */
      g_clear_pointer (&watch, inf_job_watch_free);
      g_clear_pointer (&input, inf_run_input_free);
      if (!inf_submission_approve (spec, plan, error))
        return fail_submission (spec, error);
    }
  job = inf_job_watch_wait (watch, error);
  if (!job)
    return INF_EXIT_FAILURE;

  g_autofree char *errors = g_strdup (inf_job_watch_get_errors (watch));
  int number = inf_job_watch_get_signal (watch);
  int delivery_status = INF_EXIT_SUCCESS;
  g_clear_pointer (&watch, inf_job_watch_free);
  g_clear_pointer (&input, inf_run_input_free);
  if (number == 0)
    delivery_status = inf_delivery_question_resolve (&job);
  return report_job (job, errors, number, builtin != NULL) ?: delivery_status;
}

/* Waits until a job has hosts, and fails if it gets none. A plan can be out of date. */
static gboolean
await_hosts (InfDBusJobs1 *jobs, const char *id, GError **error)
{
  gint64 deadline_us = g_get_monotonic_time () + HOSTS_TIMEOUT_US;

  while (g_get_monotonic_time () < deadline_us)
    {
      g_autoptr (InfJobView) job = inf_client_fetch_job (jobs, id, error);

      if (!job)
        return FALSE;
      if (job->started_unix != 0 || (job->state >= INF_JOB_STAGING && job->state <= INF_JOB_RUNNING)
          || job->state == INF_JOB_DONE)
        return TRUE;
      g_autofree char *hint = inf_remedy_hint_for_job (job);
      if (*job->failure)
        return inf_error_set (error, INF_ERROR_NO_HOSTS, "%s%s", job->reason, hint);
      g_usleep (100 * G_TIME_SPAN_MILLISECOND);
    }
  return inf_dbus_jobs1_call_cancel_sync (jobs, id, NULL, error)
         && inf_error_set (error, INF_ERROR_NO_HOSTS,
                           "no host accepted the job in time; omit --no-wait to queue it");
}

/* Gives the hosts of a new @job (nullable) a moment to accept it, so that they can be named.
 * Returns its latest state, and takes over @job. */
static InfJobView *
await_leases (InfDBusJobs1 *jobs, InfJobView *job)
{
  gint64 deadline_us = g_get_monotonic_time () + LEASES_TIMEOUT_US;

  while (job && (job->state == INF_JOB_PLANNING || job->state == INF_JOB_LEASING)
         && g_get_monotonic_time () < deadline_us)
    {
      g_usleep (LEASES_POLL_US);
      InfJobView *latest = inf_client_fetch_job (jobs, job->id, NULL);
      if (!latest)
        break;
      inf_record_unref (job);
      job = latest;
    }
  return job;
}

static gboolean is_parsable;

static int
run_submit (char **arguments, GError **error)
{
  g_autoptr (InfBuiltin) builtin = NULL;
  g_autoptr (InfJobSpec) spec = NULL;
  g_autoptr (InfPlanView) plan = NULL;
  g_autoptr (InfJobView) job = NULL;
  g_autofree char *id = NULL, *line = NULL;
  InfDBusJobs1 *jobs;

  /* A submitted job waits for hosts, because no user is watching to retry it. */
  inf_job_options.is_waiting = TRUE;
  inf_list_options.is_quiet |= is_parsable;
  spec = build_spec (arguments, &builtin, error);
  if (!spec || !inf_daemon_connection_open (error))
    return INF_EXIT_FAILURE;
  if (!builtin)
    inf_submission_print_warnings (spec);
  if (inf_job_options.is_dry_run)
    return run_dry (spec, error);
  jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  if (!jobs || !check_submit_input (builtin, spec, error))
    return fail_submission (spec, error);
  plan = inf_submission_check_plan (spec, error);
  if (!plan)
    return fail_submission (spec, error);
  id = inf_submission_send (spec, error);
  while (!id && inf_submission_approve (spec, plan, error))
    id = inf_submission_send (spec, error);
  if (!id)
    return fail_submission (spec, error);
  if (spec->no_wait && !await_hosts (jobs, id, error))
    return INF_EXIT_FAILURE;
  plan->is_busy &= !spec->no_wait;
  /* The job exists, so its id must be printed even if this call fails. */
  job = inf_client_fetch_job (jobs, id, NULL);
  if (!inf_list_options.is_quiet && plan->n_tasks == 0)
    job = await_leases (jobs, job);
  if (job)
    inf_job_report_skipped (job);
  if (job && !builtin && job->has_software)
    inf_job_report_software_warnings (&job->software);
  if (job && !inf_list_options.is_quiet)
    {
      g_autoptr (InfStandbyView) standby = inf_client_fetch_standby (jobs);

      inf_job_report_submitted (plan, job, standby, spec->after[0] != NULL);
    }
  if (!inf_list_options.is_json || is_parsable)
    {
      /* Callers of sbatch use the number to find files such as slurm-%j.out. */
      line = g_strconcat (is_parsable && job && *job->slurm_job_id ? job->slurm_job_id : id, "\n",
                          NULL);
      /* People use the job's name; the id is for scripts. */
      bool prints_id = !job || inf_list_options.is_quiet || !inf_terminal_is_stdout ();
      if (prints_id && !inf_list_options.is_quiet)
        inf_terminal_message ("The job's id is on standard output, for scripts.");
      if (prints_id)
        inf_terminal_print (line);
      return INF_EXIT_SUCCESS;
    }
  if (!job)
    {
      job = inf_client_fetch_job (jobs, id, error);
      if (!job)
        return INF_EXIT_FAILURE;
    }
  inf_job_report_json (job);
  return INF_EXIT_SUCCESS;
}

static const GOptionEntry run_options[] = {
  INF_JSON_ENTRY,
  { "wait", 0, 0, G_OPTION_ARG_NONE, &inf_job_options.is_waiting,
    "Also wait if the grid has too few suitable hosts", NULL },
  { "quiet", 'q', 0, G_OPTION_ARG_NONE, &inf_list_options.is_quiet,
    "Print only the program's output, warnings and errors", NULL },
  G_OPTION_ENTRY_NULL,
};

static const GOptionEntry submit_options[] = {
  INF_JSON_ENTRY,
  { "quiet", 'q', 0, G_OPTION_ARG_NONE, &inf_list_options.is_quiet, "Print only the job id", NULL },
  { "parsable", 0, 0, G_OPTION_ARG_NONE, &is_parsable,
    "Print only the job id, which for a job script is its SLURM_JOB_ID", NULL },
  G_OPTION_ENTRY_NULL,
};

#define PROGRAM_DETAILS                                                                            \
  "PROGRAM is a path, a built-in task (see 'infinity help tasks'), or a name in your PATH. Its "   \
  "packages and libraries, and your active conda environment or venv, are sent with it. "          \
  "Arguments after PROGRAM are passed to it unchanged, except that the FILE argument of a "        \
  "built-in task names a local file, which is sent with the job.\n"                                \
  "\n"                                                                                             \
  "Ranks are placed on as few hosts as possible. Without -n, there is one rank per slot. "         \
  "'--slots all' leases every free slot. -np, --ntasks, -host, -J and --cpus-per-task work as in " \
  "mpirun and Slurm. "                                                                             \
  "To run two programs in one job, write '-n 1 ./master : -n 7 ./worker'.\n"                       \
  "\n"                                                                                             \
  "If the command names a file of the project, or this directory has .git, a makefile or the "     \
  "like, the job runs in a copy of the project, and what it changes there is copied back. The "    \
  "project is the nearest folder with .git or .infinityignore, or else this directory. From your " \
  "home directory, /tmp or a folder such as Downloads, it gets only the files there that the "     \
  "command names. --input adds paths. You are asked about any other path that an argument or a "   \
  "script names. Folders are sent without hidden files, small files that only you can read, "      \
  "venvs, and paths listed in .infinityignore.\n"                                                  \
  "\n"                                                                                             \
  "A job script has #SBATCH or #INFINITY lines, or calls mpirun, mpiexec or srun. It runs once, "  \
  "and always gets the project. Options override its directives.\n"                                \
  "\n"                                                                                             \
  "--array, --each and --each-line run many tasks, each with the given size and time limit. In "   \
  "the arguments, {} is the task's number, file or line, {.} omits the extension, {/} the "        \
  "directory, and {/.} both. {#} is always the task's index, a whole number.\n"                    \
  "\n"                                                                                             \
  "A job file, NAME.infinity-job, can take the place of PROGRAM and its arguments. Options "       \
  "override the file. It gets the visible files that it names in its own folder, and you are "     \
  "asked about any other path."

static const char common_options[]
    = "Resources:\n"
      "  -n N               Run N processes (default: one per slot)\n"
      "  -N N               Use N hosts (default: as few as possible)\n"
      "  -c N               Give each process N cores (default: 1)\n"
      "  --memory SIZE      Reserve memory on each host, such as 512M or 2G\n"
      "  --time-limit TIME  Stop after TIME, such as 90s or 2h (default: 1 hour)\n"
      "  --host NAME,…      Run on these hosts (default: any)\n"
      "\nFiles (by default, the project):\n"
      "  --input FILE       Also send a file or folder\n"
      "  --no-project       Send only the inputs and the named files in this folder\n"
      "  --to DIR           Copy the output files to DIR\n"
      "  --with PACKAGE     Also send an installed package or a folder of software\n"
      "\nMany tasks, where {} in the arguments stands for:\n"
      "  --array NUMBERS    Each number, such as 1-100 or 0.1-1.0:0.1\n"
      "  --each PATTERN     Each matching file\n"
      "  --each-line FILE   Each line of FILE\n"
      "\nMany tasks, where {NAME} stands for:\n"
      "  --sweep NAME=LIST  Each value, such as 1,2,5 or 0.1-1.0:0.1; may be repeated\n"
      "  --each-row FILE    Each cell in the column NAME of a CSV file\n"
      "\nThe job:\n"
      "  --name NAME        Name the job (default: after its program)\n"
      "  --after JOB        Start when JOB has succeeded, with its output files\n"
      "  --workflow         Run a tool that calls sbatch, such as Snakemake\n"
      "  --env NAME=VALUE   Set an environment variable; may be repeated\n"
      "  --internet         Request internet access\n"
      "  --dry-run          Show what would be sent and the maximum cost; run nothing\n"
      "  --quiet            Print no plan and no progress\n";

const InfCommand inf_commands_run[] = {
  { .name = "run",
    .arguments = "PROGRAM [ARGUMENT…]",
    .summary = "Run a program on the grid and wait for it to finish",
    .details = PROGRAM_DETAILS
    "\n"
    "\n"
    "If other jobs are using the hosts, the job waits for them to end.\n"
    "\n"
    "Rank 0 reads standard input. The program's output goes to standard output. With --json, it "
    "goes to standard error, and the finished job is printed on standard output. Ctrl+C cancels "
    "the job.\n"
    "\n"
    "The exit status is the program's, or 123 if tasks of an array failed, "
    "124 at the time limit, 125 if Infinity failed or outputs "
    "conflict with existing files, 126 if the program cannot be run, and 127 if it is not found.",
    .examples = "infinity run -n 4 ./hello\n"
                "infinity run -n 8 --no-project --to out ./solver mesh.dat\n"
                "infinity run -n 4 python3 sim.py\n"
                "infinity run --array 1-100 ./sim --seed {}\n"
                "infinity run -N 4 taskadd --generate 1000000\n"
                "infinity run --time-limit 10m solver.infinity-job",
    .record_options = &inf_job_options.fields,
    .shared_options = inf_job_option_entries,
    .options = run_options,
    .common_options = common_options,
    .foreign_options = inf_cluster_options,
    .command_line = &inf_job_options.command_line,
    .min_arguments = 1,
    .max_arguments = INF_ANY_NUMBER,
    .is_strict = TRUE,
    .gives_program_status = TRUE,
    .words = INF_WORDS_PROGRAMS,
    .run = run_run },
  { .name = "submit",
    .arguments = "PROGRAM [ARGUMENT…]",
    .summary = "Queue a job and return at once",
    .details = PROGRAM_DETAILS "\n"
                               "\n"
                               "The job waits in the queue until enough hosts are available. "
                               "Its id is printed if standard output is not a terminal.",
    .examples = "infinity submit job.sh\n"
                "infinity submit --array 1-1000 ./sim --seed {}\n"
                "infinity submit -n 8 --name melt --time-limit 2h ./solver",
    .record_options = &inf_job_options.fields,
    .shared_options = inf_job_option_entries,
    .options = submit_options,
    .common_options = common_options,
    .foreign_options = inf_cluster_options,
    .command_line = &inf_job_options.command_line,
    .min_arguments = 1,
    .max_arguments = INF_ANY_NUMBER,
    .is_strict = TRUE,
    .words = INF_WORDS_PROGRAMS,
    .run = run_submit },
  { NULL },
};
