#include "cli/job/inf-submission.h"

#include "cli/inf-copy-call.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-list.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"
#include "cli/job/inf-question.h"
#include "cli/job/inf-remedy-hint.h"
#include "cli/job/inf-report.h"
#include "cli/job/inf-submit-options.h"
#include "common/inf-error.h"
#include "common/inf-quantity.h"
#include "libinfinity/spec/inf-arguments.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-script.h"
#include "libinfinity/spec/inf-project-folder.h"

/* The steps between a finished spec and a job, which `run`, `submit` and sbatch share. */

/* Asks for confirmation if the balance does not cover the time limit. An endless loop on an
 * expensive host could empty the account in seconds. */
static gboolean
confirm_low_balance (const InfJobSpec *spec, const InfPlanView *plan, GError **error)
{
  gboolean has_max_price = inf_record_options_get (&inf_job_options.fields, "max-price") != nullptr;
  /* A workflow's long default is no reason to stop a user whose credits suffice for other jobs. */
  gboolean covers_usual_limit
      = !spec->has_time_limit && plan->funded_us >= (gint64)INF_JOB_SPEC_DEFAULT_TIME_US;
  gboolean needs_answer = !has_max_price && !covers_usual_limit;

  if (!plan->is_underfunded)
    return TRUE;
  g_autofree char *last = inf_quantity_format_duration (plan->funded_us);
  if (needs_answer && !inf_list_options.is_quiet)
    inf_job_report_dry_run (plan, nullptr);
  if (needs_answer || !inf_list_options.is_quiet)
    inf_terminal_message ("Your credits %s only %s, which is less than the time limit.",
                          plan->is_busy ? "may cover" : "cover", last);
  if (!needs_answer || inf_terminal_confirm ("Run the job anyway?"))
    return TRUE;
  return inf_error_set (error, INF_ERROR_NO_CREDITS,
                        "the job could use up all your credits; set a shorter --time-limit, or set "
                        "--max-price to accept the risk");
}

/* Refuses a task's unsuitable input, and warns about its large result. */
gboolean
inf_submission_check_inputs (const InfPlanView *plan, GError **error)
{
  g_autofree char *result_size = inf_quantity_format_size (plan->large_result_bytes);

  if (inf_cause_is (plan->cause, INF_CAUSE_UNSUITABLE_INPUT))
    return inf_error_set (error, INF_ERROR_INVALID, "%s", plan->reason);
  if (plan->large_result_bytes > 0)
    inf_terminal_message ("Warning: the result will need about %s of disk space.", result_size);
  return TRUE;
}

/* An array's plan describes one task. If that runs for free, as on this node, the rate that matters
 * is that of the next host. */
static void
find_paid_rate (InfDBusJobs1 *jobs, const InfJobSpec *spec, InfPlanView *plan)
{
  g_autoptr (GStrvBuilder) excluded = g_strv_builder_new ();
  g_autoptr (GVariant) reply = nullptr;
  InfJobSpec elsewhere = *spec;

  g_strv_builder_addv (excluded, (const char **)spec->excluded);
  for (guint i = 0; i < plan->hosts->len; i++)
    g_strv_builder_add (excluded, ((InfPlanHostView *)plan->hosts->pdata[i])->name);
  elsewhere.excluded = g_strv_builder_end (excluded);
  if (inf_dbus_jobs1_call_plan_sync (jobs, inf_job_spec_to_dictionary (&elsewhere), &reply, nullptr,
                                     nullptr))
    g_variant_lookup (reply, "price", "t", &plan->price);
  g_strfreev (elsewhere.excluded);
}

/* Only Preview reads an image, whose architecture limits the hosts. */
InfPlanView *
inf_submission_fetch_plan (const InfJobSpec *spec, GError **error)
{
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  g_autoptr (InfPreviewView) preview = nullptr;
  g_autoptr (GVariant) plan = nullptr;

  if (!jobs)
    return nullptr;
  if (spec->image)
    {
      preview = inf_job_preview_fetch (spec, error);
      if (!preview)
        return nullptr;
    }
  if (preview)
    return inf_record_copy (&inf_plan_view_type, &preview->plan);
  if (!inf_dbus_jobs1_call_plan_sync (jobs, inf_job_spec_to_dictionary (spec), &plan, nullptr,
                                      error))
    return nullptr;
  InfPlanView *view = inf_record_from_variant (&inf_plan_view_type, plan, error);
  if (view && view->is_possible && view->n_tasks > 0 && view->price == 0 && view->worst_case > 0)
    find_paid_rate (jobs, spec, view);
  return view;
}

static gboolean
lacks_cores (const InfCause *cause)
{
  for (; cause; cause = cause->then)
    if (inf_cause_is (cause, INF_CAUSE_TOO_MANY_RANKS)
        || inf_cause_is (cause, INF_CAUSE_EXCESS_CORES))
      return TRUE;
  return FALSE;
}

/* Returns the job's plan. Fails if the job can never fit and may not wait for more hosts. Sets
 * the maximum cost of @spec, so that the planned one binds even if prices change meanwhile. */
InfPlanView *
inf_submission_check_plan (InfJobSpec *spec, GError **error)
{
  g_autoptr (InfPlanView) plan = inf_submission_fetch_plan (spec, error);

  if (!plan || !inf_submission_check_inputs (plan, error))
    return nullptr;
  /* With whole hosts, only the plan shows that the job is too small for its script. */
  if (!plan->is_possible && inf_cause_is (plan->cause, INF_CAUSE_TOO_MANY_RANKS)
      && plan->cause->requested > inf_job_spec_count_ranks (spec) * MAX (spec->cpus_per_rank, 1)
      && spec->step_slots > plan->cause->found && spec->is_exclusive)
    {
      inf_error_set (error, INF_ERROR_INVALID,
                     "the script calls srun or mpirun with tasks for %u slots, but the job's hosts "
                     "have at most %u; raise --nodes, or lower the -n of that call",
                     spec->step_slots, (guint)plan->cause->found);
      return nullptr;
    }
  if (spec->gpus > 0 && lacks_cores (plan->cause))
    inf_terminal_message ("A job with GPUs runs on one host, so only that host's cores count.");
  /* Hosts come and go, but a grid without cards is unlikely to get one while the job waits. */
  gboolean may_wait
      = spec->wait_for_hosts && !spec->no_wait && !inf_cause_is (plan->cause, INF_CAUSE_NO_GPUS);
  if (!plan->is_possible && !may_wait)
    {
      g_autofree char *reason = inf_job_report_explain_plan (plan);
      g_autofree char *hint = inf_remedy_hint_for_cause (plan->cause, nullptr);

      inf_error_set (error, INF_ERROR_NO_HOSTS, "%s%s", reason, hint);
      return nullptr;
    }
  if (spec->is_attached && !confirm_low_balance (spec, plan, error))
    return nullptr;
  /* The maximum cost is for this limit, although the hosts may allow another by now. */
  if (spec->is_workflow && !spec->has_time_limit)
    inf_job_spec_set_time_limit (spec, plan->time_limit_us);
  spec->has_max_cost = !plan->lists_tasks_later;
  spec->max_cost_ucredits = spec->has_max_cost ? plan->worst_case : 0;
  return g_steal_pointer (&plan);
}

/* Returns: whether an argument is the relative name of a local file, but not of an input */
static gboolean
names_unsent_file (const InfJobSpec *spec)
{
  for (guint i = 0; i <= spec->commands->len; i++)
    for (char **arg = inf_job_spec_get_args (spec, i); *arg; arg++)
      {
        g_auto (GStrv) values = inf_argument_list_values (*arg);

        for (char **value = values; *value; value++)
          {
            g_autofree char *input = inf_job_spec_find_local_path (spec, nullptr, *value);

            if (!input && **value != '/' && g_file_test (*value, G_FILE_TEST_EXISTS))
              return TRUE;
          }
      }
  return FALSE;
}

static void
print_unsent_variables (const InfJobSpec *spec)
{
  g_auto (GStrv) env = g_get_environ ();
  g_auto (GStrv) names = inf_job_script_list_unsent_variables (spec, env);

  inf_job_report_unsent_variables (names);
}

/* Warns if the job won't have the working directory, or a variable that its script uses. @spec is
 * not a built-in task. */
void
inf_submission_print_warnings (const InfJobSpec *spec)
{
  /* infinityd cannot report such files as skipped, and a program may ignore their absence. */
  gboolean lacks_files = !spec->working_dir && names_unsent_file (spec);

  if (!spec->working_dir && (lacks_files || !inf_list_options.is_quiet))
    inf_terminal_message ("The job starts in " INF_JOB_FOLDER_DEFAULT_DIR ", because the working "
                          "directory is a system directory or has an unprintable name.");
  if (lacks_files)
    inf_terminal_message (
        "Warning: the command names files here, which are sent only with --input.");
  if (inf_project_folder_sends_history (spec))
    inf_terminal_message ("Warning: .git sends the project's whole history to the hosts.");
  /* A directive can request this, so the command line may not show it. */
  g_autofree char *domains = spec->internet ? inf_text_make_safe (spec->internet) : nullptr;
  if (spec->is_script && domains && !inf_list_options.is_quiet)
    inf_terminal_message ("The job script requests internet access to %s.", domains);
  if (spec->is_script || spec->is_workflow)
    print_unsent_variables (spec);
}

/* Asks for the approval whose lack has caused @error, and counts the files of @plan again.
 * Returns: whether to submit the job again */
gboolean
inf_submission_approve (const InfJobSpec *spec, InfPlanView *plan, GError **error)
{
  if (!inf_job_question_resolve (spec, error))
    return FALSE;
  g_autoptr (InfPlanView) current = inf_submission_fetch_plan (spec, error);
  if (!current)
    return FALSE;
  plan->n_input_files = current->n_input_files;
  plan->has_outside_inputs = current->has_outside_inputs;
  plan->n_left_out = current->n_left_out;
  plan->input_bytes = current->input_bytes;
  plan->sends_no_files = current->sends_no_files;
  return TRUE;
}

/* Returns: (transfer full) (nullable): the id of the new job, whose files have been copied */
char *
inf_submission_send (const InfJobSpec *spec, GError **error)
{
  InfDBusJobs1 *jobs = inf_client_get_jobs (inf_daemon_connection_open (error), error);
  char *id = nullptr;

  if (!jobs)
    return nullptr;
  GVariant *arguments = g_variant_new ("(@a{sv}s)", inf_job_spec_to_dictionary (spec), INF_COPY_ID);
  g_autoptr (GVariant) reply
      = inf_copy_call (jobs, "Submit", arguments, !inf_list_options.is_quiet, error);
  if (reply)
    g_variant_get_child (reply, 0, "s", &id);
  return id;
}
