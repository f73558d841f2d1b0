#include "daemon/api/views/inf-views.h"

#include "common/inf-credits.h"
#include "common/record/inf-message.h"
#include "grid/submit/inputs/inf-held-spec.h"
#include "grid/submit/job/inf-job-status.h"
#include "grid/submit/result/inf-job-delivery.h"
#include "libinfinity/spec/inf-job-folder.h"

/* Returns: (transfer container): @state_times, filled with the states that have begun */
static GPtrArray *
list_state_times (const InfJobStatus *status,
                  InfStateTimesView state_times[INF_JOB_N_ACTIVE_STATES])
{
  GPtrArray *list = g_ptr_array_sized_new (INF_JOB_N_ACTIVE_STATES);

  for (InfJobState i = 0; i < INF_JOB_N_ACTIVE_STATES; i++)
    {
      state_times[i] = (InfStateTimesView){ i, status->state_times[i].began_unix_us,
                                            status->state_times[i].ended_unix_us };
      /* Later states than the current one belong to an earlier attempt. */
      if (state_times[i].begin_unix && i <= status->state)
        g_ptr_array_add (list, &state_times[i]);
    }
  return list;
}

/* Returns what the job has cost on @host, or on all hosts if that is %NULL. The ledger's @shares
 * decide. The job's own estimate is for a locked node, a lost ledger or a former grid. */
static guint64
get_spent_ucredits (const InfJob *job, const GArray *shares, const InfPeerId *host)
{
  guint64 sum = inf_job_get_repaid_ucredits (job, host);

  if (shares->len == 0)
    return host ? inf_job_get_spent_on_ucredits (job, host) : inf_job_get_spent_ucredits (job);
  for (guint i = 0; i < shares->len; i++)
    {
      const InfTransactionShare *share = &g_array_index (shares, InfTransactionShare, i);

      if (!host || inf_peer_id_equal (&share->peer, host))
        sum += (guint64)-share->amount_ucredits;
    }
  return sum;
}

static gboolean
has_peer_id (gconstpointer host, gconstpointer id)
{
  return inf_peer_id_equal (&((const InfJobHost *)host)->peer_id, id);
}

static GPtrArray *
list_costs (InfNode *node, InfJob *job, const GArray *shares)
{
  g_autoptr (GPtrArray) hosts = inf_job_list_paid_hosts (job);
  GPtrArray *costs = inf_record_list_new ();

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      InfHostCostView cost = { host->name, get_spent_ucredits (job, shares, &host->peer_id) };

      inf_record_list_add (costs, &inf_host_cost_view_type, &cost);
    }
  /* After a crash, the job may not know that it paid a host. */
  for (guint i = 0; i < shares->len; i++)
    {
      const InfTransactionShare *share = &g_array_index (shares, InfTransactionShare, i);

      if (share->amount_ucredits == 0
          || g_ptr_array_find_with_equal_func (hosts, &share->peer, has_peer_id, NULL))
        continue;
      g_autofree char *name = inf_view_get_peer_name (node, &share->peer);
      inf_record_list_add (costs, &inf_host_cost_view_type,
                           &(InfHostCostView){ name, (guint64)-share->amount_ucredits });
    }
  return costs;
}

static void
usage_free (gpointer usage)
{
  g_free ((char *)((InfUsageView *)usage)->id);
  g_free (usage);
}

/* The list borrows from @hosts. Deep copies would slow down long listings. */
static GPtrArray *
list_usage (InfJob *job, const InfJobStatus *status, const GPtrArray *hosts, const GArray *shares)
{
  GPtrArray *list = g_ptr_array_new_with_free_func (usage_free);

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      InfUsageView usage = {
        .id = inf_peer_id_to_text (&host->peer_id),
        .name = host->name,
        .address = host->address,
        .slots = host->slots,
        .cores = host->cores,
        .price = inf_job_get_mean_rate_ucredits (job, host),
        .spent = get_spent_ucredits (job, shares, &host->peer_id),
        .cpu_milli = host->in_state.cpu_milli,
        .is_idle = host->in_state.is_idle,
        .memory_used_bytes = host->in_state.memory_used_bytes,
        .network_bytes_s = host->in_state.network_bytes_s,
        .network = host->network,
        .run_us = status->state == INF_JOB_RUNNING ? status->running_us : host->run_us,
      };

      usage.paid_us = inf_credits_get_paid_us (usage.spent, usage.price);
      g_ptr_array_add (list, g_memdup2 (&usage, sizeof usage));
    }
  return list;
}

static char *
result_dir (InfNode *node, InfJob *job)
{
  g_autofree char *path = inf_results_get_path (inf_node_get_storage (node)->results, job->name);
  g_autofree char *manifest = g_build_filename (path, INF_RESULTS_MANIFEST, NULL);

  return g_strdup (g_file_test (manifest, G_FILE_TEST_EXISTS) ? path : "");
}

/* Reports a finished job as still saving until its final state is synced to disk, so that a
 * power failure cannot undo what a client saw. */
static InfJobState
get_reported_state (InfJobQueue *jobs, InfJob *job)
{
  return jobs && inf_job_queue_is_finishing (jobs, job) ? INF_JOB_SAVING : inf_job_get_state (job);
}

/* Returns the longest time for which a run of @job goes on without this node. */
static guint64
get_prepaid_us (InfNode *node, const InfJob *job)
{
  InfKeypair *keypair = inf_identity_get_keypair (inf_node_get_account (node)->identity);
  gint64 funded_us = 0;

  for (guint i = 0; inf_job_is_prepaid (job) && i < job->runs->len; i++)
    {
      const InfRun *run = job->runs->pdata[i];
      gboolean is_on_node = keypair && inf_run_get_host (run, inf_keypair_get_peer_id (keypair));

      if (inf_run_uses_leases (run) && !is_on_node)
        funded_us = MAX (funded_us, run->funded_us);
    }
  return (guint64)funded_us;
}

static void
append_word (GString *line, const char *word)
{
  static const char plain[] = G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "+-./_=:@%{}";
  gboolean is_range = strchr (word, '{') && strstr (word, "..");
  g_autofree char *quoted
      = !*word || word[strspn (word, plain)] || is_range ? g_shell_quote (word) : NULL;

  g_string_append_printf (line, "%s%s", line->len > 0 ? " " : "", quoted ?: word);
}

/* Returns: (transfer full): @program as the user would type it, instead of its absolute path */
static char *
shorten_program (const InfJobSpec *spec, const char *program)
{
  const char *below = inf_path_get_below (program, inf_job_spec_get_working_dir (spec));
  g_auto (GStrv) path
      = g_strsplit (g_environ_getenv (spec->software_env, "PATH") ?: "/usr/bin:/bin", ":", -1);
  g_autofree char *dir = g_path_get_dirname (program);

  if (g_strv_contains ((const char *const *)path, dir))
    return g_path_get_basename (program);
  return below ? g_build_filename (".", below, NULL) : g_strdup (program);
}

static char *
format_command (const InfJobSpec *spec)
{
  GString *line = g_string_new (NULL);

  for (guint i = 0; i <= spec->commands->len; i++)
    {
      g_autofree char *program = shorten_program (spec, inf_job_spec_get_program (spec, i));

      if (i > 0)
        g_string_append_printf (line, " : -n %u",
                                ((InfJobCommand *)spec->commands->pdata[i - 1])->ranks);
      append_word (line, program);
      for (char **arg = inf_job_spec_get_args (spec, i); *arg; arg++)
        append_word (line, *arg);
    }
  return g_string_free (line, FALSE);
}

static guint
count_slots (const GPtrArray *usage)
{
  guint n_slots = 0;

  for (guint i = 0; i < usage->len; i++)
    n_slots += ((const InfUsageView *)usage->pdata[i])->slots;
  return n_slots;
}

static GVariant *
describe_job (InfNode *node, InfJob *job, const InfRecordType *type, GPtrArray *notice_lists)
{
  const InfJobSpec *spec = job->spec;
  /* The node may have disconnected since the job was submitted. */
  InfJobQueue *jobs = inf_node_get_jobs (node);
  const InfJobFindings *findings = job->findings;
  g_auto (InfJobStatus) status = { 0 };

  inf_job_status_init (&status, job, g_get_real_time ());
  InfJobState state = get_reported_state (jobs, job);
  gboolean failed = state == INF_JOB_FAILED || state == INF_JOB_CANCELLED;
  /* Only a finished job can have a result, so skip the file system check for others. */
  g_autofree char *result = inf_job_is_finished (job) ? result_dir (node, job) : NULL;
  const InfJobDelivery *delivery = &job->delivery;
  guint n_folders;
  g_auto (GStrv) folders = inf_job_delivery_list_folders (job, &n_folders);
  char *kept_in[] = { job->delivery.has_outputs ? result : NULL, NULL };
  g_autofree char *slurm_id
      = spec->is_script || inf_job_is_array (job) ? inf_job_id_to_slurm (job->id_text) : NULL;
  InfStateTimesView state_views[INF_JOB_N_ACTIVE_STATES];
  g_autoptr (GPtrArray) state_times = list_state_times (&status, state_views);
  g_autoptr (GArray) shares = inf_ledger_list_job_shares (inf_node_get_account (node)->ledger,
                                                          job->id, g_get_monotonic_time ());
  g_autoptr (GPtrArray) last_hosts = inf_job_list_last_hosts (job);
  g_autoptr (GPtrArray) usage = list_usage (job, &status, last_hosts, shares);
  g_autoptr (GPtrArray) costs = list_costs (node, job, shares);
  g_autoptr (InfSoftwareView) software
      = findings->software
            ? inf_record_from_variant (&inf_software_view_type, findings->software, NULL)
            : NULL;
  g_auto (GStrv) missed_software = inf_view_list_missed_software (job);
  /* The finished tasks of an array exist only in its result. */
  gboolean has_lost_tasks = result && !*result && !job->save_error && job->tasks.counts.n_done > 0;
  gboolean can_retry = state != INF_JOB_SAVING && !inf_job_check_retry (job) && !has_lost_tasks;
  g_autoptr (InfRemedy) remedy = inf_view_choose_remedy (node, job, status.cause, can_retry);
  g_autoptr (GPtrArray) notices = inf_view_list_notices (node, job, &status, remedy, shares);
  if (software)
    inf_notices_add_all (notices, software->notices);
  g_autofree char *outcome_text
      = inf_notices_explain (notices, INF_TOPIC_OUTCOME, INF_CAUSE_STYLE_TERMINAL);
  g_autofree char *submission_text
      = inf_notices_explain (notices, INF_TOPIC_SUBMISSION, INF_CAUSE_STYLE_TERMINAL);
  g_autofree char *checkpoint_text
      = inf_notices_explain (notices, INF_TOPIC_CHECKPOINT, INF_CAUSE_STYLE_MESSAGE);
  g_autofree char *unusable = inf_cause_list_unusable (status.cause, "\n");
  g_autofree char *network = inf_network_use_describe (usage, spec->is_unencrypted);
  g_autofree char *command = format_command (spec);
  g_autofree char *gpu_model = inf_view_dup_gpu_model (job);
  g_autoptr (InfCause) step_error = inf_cause_copy_for_view (job->tasks.steps.error);
  InfArrayView steps = job->tasks.steps;
  steps.error = step_error;
  InfJobView view = {
    .program = spec->program,
    .remedy = *remedy,
    .failure = failed ? inf_error_code_name (job->error_code) : "",
    .transfer_progress = status.transfer_progress,
    .unusable_hosts = unusable,
    .summary = status.program.summary,
    .answer = status.program.answer,
    .answer_label = status.program.answer_label,
    .exit_status = inf_program_status_get_exit_code (&status.program),
    .n_nodes = spec->nodes > 0 ? spec->nodes : status.hosts->len,
    .usage = usage,
    .network = network,
    .is_unencrypted = spec->is_unencrypted,
    .price = status.price_ucredits,
    .spent = get_spent_ucredits (job, shares, NULL),
    .host_costs = costs,
    .worst_case = job->max_cost_ucredits,
    .paid_until_unix = status.paid_until_unix_us,
    .time_limit_us = spec->time_limit_us,
    .kept_us = job->kept_us,
    .earlier_us = job->earlier_us,
    .suspended_us = status.suspended_us,
    .is_near_time_limit = inf_job_is_near_time_limit (job),
    .can_retry = can_retry,
    .can_extend = inf_job_can_extend (job),
    .prepaid_us = get_prepaid_us (node, job),
    .software = software ? *software : (InfSoftwareView){ 0 },
    .has_software = software != NULL,
    .is_workflow = spec->is_workflow,
    .steps = steps,
    .submitted_unix = job->submitted_unix_us,
    .started_unix = status.state_times[INF_JOB_RUNNING].began_unix_us,
    .state_times = state_times,
    .attempt = job->attempt,
    .checkpoint_unix = job->checkpoint_unix_us,
    .checkpoint_text = checkpoint_text,
    .result = result,
    .save_error = job->save_error,
    .to = spec->to,
    .copied_to = job->delivery.copied_to,
    .output_folders = n_folders > 0 ? folders : kept_in,
    .n_output_folders = n_folders > 0 ? n_folders : g_strv_length (kept_in),
    .notices = notices,
    .outcome_text = outcome_text,
    .notice_lists = notice_lists,
    .submission_text = *submission_text ? submission_text : NULL,
    .unsent_variables = findings->unsent_variables,
    .slurm_job_id = slurm_id,
    .n_delivered = (delivery->copied_to ? delivery->n_copied : 0) + delivery->n_accepted,
    .delivered_bytes
    = (delivery->copied_to ? delivery->copied_bytes : 0) + delivery->accepted_bytes,
    .n_offered = delivery->n_offered,
    .log_bytes = jobs ? inf_job_queue_get_log_size_bytes (jobs, job) : 0,
    .skipped = findings->skipped,
    .missed_paths = inf_job_is_finished (job) && !job->save_error ? job->misses.paths : NULL,
    .missed_software = missed_software,
    .divided_bytes = findings->divided_bytes,
    .is_refreshed = findings->is_refreshed,
    .changed = findings->changed,
    .n_changed = findings->n_changed,
    .failed_outputs = findings->failed_outputs,
    .n_failed_outputs = findings->n_failed_outputs,
    .n_skipped = findings->n_skipped,
    .n_skipped_named = findings->n_skipped_named,
    .command = command,
    .folder = spec->working_dir,
    .git_head = findings->git_head,
    .project = spec->working_dir ? inf_job_spec_get_project_dir (spec) : NULL,
    .uses_mpi = job->uses_mpi || !inf_job_spec_is_one_process (spec),
    .n_cores = inf_job_is_array (job) ? 0 : count_slots (usage),
    .cpu_us = status.resources.cpu_us,
    .reserved_cpu_us = status.resources.reserved_cpu_us,
    .n_gpus = spec->gpus,
    .gpu_model = gpu_model,
    .peak_memory_bytes = status.resources.peak_memory_bytes,
    .memory_limit_bytes = status.resources.memory_limit_bytes,
  };
  g_autoptr (InfCause) task_error = inf_cause_copy_for_view (job->tasks.counts.error);

  inf_job_status_summarize (&status, job, &view);
  view.state = state;
  view.array.error = task_error;
  return inf_record_to_variant (type, &view);
}

/* Returns: (transfer full) (nullable): a message of #inf_job_summary_type for the job in row
 *   @index, or %NULL if the row is corrupt */
GBytes *
inf_view_summarize_job (InfJobQueue *jobs, const InfJobRows *rows, guint index)
{
  gboolean is_active = inf_job_queue_lookup_row (jobs, rows, index) != NULL;
  g_autoptr (InfJobView) stored = is_active ? NULL : inf_job_rows_read_summary (rows, index);

  if (stored)
    return inf_message_encode (&inf_job_summary_type, stored);
  g_autoptr (InfJob) job = inf_job_queue_read (jobs, rows, index);
  if (!job)
    return NULL;
  g_auto (InfJobStatus) status = { 0 };
  InfJobView view = { 0 };

  inf_job_status_init (&status, job, g_get_real_time ());
  inf_job_status_summarize (&status, job, &view);
  view.state = get_reported_state (jobs, job);
  return inf_message_encode (&inf_job_summary_type, &view);
}

GVariant *
inf_view_describe_job (InfNode *node, InfJob *job)
{
  return describe_job (node, job, &inf_job_view_type, NULL);
}

/* @type: has some of the fields of #inf_job_view_type */
GVariant *
inf_view_describe_job_in_part (InfNode *node, InfJob *job, const InfRecordType *type)
{
  return describe_job (node, job, type, NULL);
}

/* Also has the job's notice lists, which are too long for events and for lists of jobs. */
GVariant *
inf_view_describe_job_in_full (InfNode *node, InfJob *job)
{
  InfResults *results = inf_node_get_storage (node)->results;
  g_autoptr (GPtrArray) notices
      = inf_job_is_finished (job) ? inf_results_load_notices (results, job->name) : NULL;
  g_autoptr (GPtrArray) notice_lists = notices ? inf_notice_list_views_new (notices) : NULL;

  return describe_job (node, job, &inf_job_view_type, notice_lists);
}

GVariant *
inf_view_describe_plan (const InfPlan *plan, const InfJobSpec *spec, const InfJobFindings *findings,
                        const InfInputCheck *inputs)
{
  const char *project = inf_job_spec_get_project_dir (spec);
  g_autoptr (GPtrArray) hosts = inf_record_list_new ();
  /* If the job cannot start now, it may later run on several hosts. */
  gboolean may_span_hosts = plan->cause ? spec->nodes != 1 : plan->hosts->len > 1;
  g_autofree char *reason = inf_cause_explain (plan->cause, INF_CAUSE_STYLE_MESSAGE);
  g_autofree char *unusable = inf_cause_list_unusable (plan->cause, "\n");
  const InfPlanView view = {
    .is_possible = inf_plan_is_possible (plan),
    .is_busy = inf_plan_is_possible (plan) && plan->cause,
    .reason = reason,
    .unusable_hosts = unusable,
    .cause = plan->cause,
    .hosts = hosts,
    .price = plan->price_per_second_ucredits,
    .worst_case = plan->quote_ucredits,
    .time_limit_us = spec->time_limit_us,
    .funded_us = plan->affordable_us,
    .prepaid_us = inf_plan_is_possible (plan) && plan->is_underfunded && !spec->is_attached
                      ? plan->funded_us
                      : 0,
    .is_underfunded = inf_plan_is_possible (plan) && plan->is_underfunded,
    .has_separate_folders
    = spec->separate_folders && spec->kind != INF_PROGRAM_BUILTIN && may_span_hosts,
    .is_on_submitter = plan->uses_submitter && !spec->is_attached && !inf_job_spec_is_array (spec),
    .overpriced = plan->overpriced,
    .far_hosts = plan->far_hosts,
    .far_rtt_us = plan->far_rtt_us,
    .has_slow_folder
    = plan->far_hosts && !spec->separate_folders && spec->kind != INF_PROGRAM_BUILTIN,
    .n_tasks = findings->n_tasks,
    .lists_tasks_later = inf_held_spec_lists_tasks_later (spec),
    .unattended_us = plan->unattended_us,
    .unattended_bytes = plan->unattended_bytes,
    .first_file = inputs->first_file,
    .n_input_files = inputs->n_files,
    .input_bytes = inputs->size_bytes,
    .project = spec->working_dir && inf_job_spec_has_input (spec, project) ? project : NULL,
    .n_left_out = inputs->n_left_out,
    .has_outside_inputs = inputs->has_outside_inputs,
    .sends_no_files = spec->kind != INF_PROGRAM_BUILTIN && spec->inputs->len == 0
                      && inputs->n_files == 0 && !spec->each && !spec->after[0],
    .large_result_bytes = inputs->large_result_bytes,
  };
  g_autofree char *refusal = inf_cause_explain (inputs->refusal, INF_CAUSE_STYLE_MESSAGE);

  if (refusal)
    return inf_record_to_variant (
        &inf_plan_view_type,
        &(InfPlanView){ .reason = refusal, .cause = inputs->refusal, .hosts = hosts });
  for (guint i = 0; i < plan->hosts->len; i++)
    {
      const InfPlanHost *host = plan->hosts->pdata[i];

      inf_record_list_add (hosts, &inf_plan_host_view_type,
                           &(InfPlanHostView){ host->name, host->slots, host->price_ucredits });
    }
  return inf_record_to_variant (&inf_plan_view_type, &view);
}
