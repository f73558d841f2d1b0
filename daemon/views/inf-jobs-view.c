#include "daemon/views/inf-views.h"

#include "common/inf-error.h"

#include <sys/wait.h>

#define MAX_LISTED 1000

static GVariant *
describe_steps (InfJob *job)
{
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("a(sxx)"));
  for (InfJobState state = 0; state < INF_JOB_N_STEPS; state++)
    {
      const InfJobStep *step = &job->steps[state];
      if (step->began_unix_us)
        g_variant_builder_add (&builder, "(sxx)", inf_job_state_to_text (state),
                               step->began_unix_us, step->ended_unix_us);
    }
  return g_variant_builder_end (&builder);
}

static GVariant *
describe_hosts (InfJob *job)
{
  GPtrArray *hosts = job->hosts;
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("as"));
  for (guint i = 0; i < hosts->len; i++)
    g_variant_builder_add (&builder, "s", ((InfJobHost *)hosts->pdata[i])->name);
  return g_variant_builder_end (&builder);
}

static int
exit_status (InfJob *job)
{
  int status = job->exit_status;

  if (status < 0)
    return -1;
  return WIFEXITED (status) ? WEXITSTATUS (status) : 128 + WTERMSIG (status);
}

static const char *
text_or_empty (const char *text)
{
  return text ? text : "";
}

static GVariant *
describe_usage (InfJob *job)
{
  g_autoptr (GPtrArray) hosts = inf_job_list_last_hosts (job);
  gboolean is_running = job->state == INF_JOB_RUNNING;
  gint64 running_us = g_get_real_time () - job->steps[INF_JOB_RUNNING].began_unix_us;
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
      g_autofree char *id = inf_peer_id_to_text (&host->peer_id);

      g_variant_dict_insert (&dict, "id", "s", id);
      g_variant_dict_insert (&dict, "name", "s", host->name);
      g_variant_dict_insert (&dict, "address", "s", text_or_empty (host->address));
      g_variant_dict_insert (&dict, "slots", "u", host->slots);
      g_variant_dict_insert (&dict, "cores", "u", host->cores);
      g_variant_dict_insert (&dict, "price", "t", host->price_ucredits);
      g_variant_dict_insert (&dict, "spent", "t",
                             inf_job_get_spent_on_ucredits (job, &host->peer_id));
      g_variant_dict_insert (&dict, "cpu-milli", "x", host->cpu_milli);
      g_variant_dict_insert (&dict, "memory-used", "x", host->memory_used_bytes);
      g_variant_dict_insert (&dict, "run-us", "x", is_running ? MAX (running_us, 0) : host->run_us);
      g_variant_builder_add_value (&builder, g_variant_dict_end (&dict));
    }
  return g_variant_builder_end (&builder);
}

static GVariant *
cause_or_none (GVariant *cause)
{
  return cause ? cause : g_variant_new_array (G_VARIANT_TYPE ("{sv}"), NULL, 0);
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
get_reported_state (InfNode *node, InfJob *job)
{
  InfJobQueue *jobs = inf_node_get_jobs (node);

  return jobs && inf_job_queue_is_finishing (jobs, job) ? INF_JOB_SAVING : job->state;
}

GVariant *
inf_view_describe_job (InfNode *node, InfJob *job)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  InfJobSpec *spec = job->spec;
  InfJobState state = get_reported_state (node, job);
  gboolean failed = state == INF_JOB_FAILED || state == INF_JOB_CANCELLED;
  /* Only a finished job can have a result, so skip the file system check for others. */
  g_autofree char *result = inf_job_is_finished (job) ? result_dir (node, job) : g_strdup ("");

  g_variant_dict_insert (&dict, "id", "s", job->id_text);
  g_variant_dict_insert (&dict, "name", "s", job->name);
  g_variant_dict_insert (&dict, "program", "s", spec->program);
  g_variant_dict_insert (&dict, "state", "s", inf_job_state_to_text (state));
  g_variant_dict_insert (&dict, "reason", "s", text_or_empty (job->reason));
  g_variant_dict_insert_value (&dict, "cause", cause_or_none (job->cause));
  g_variant_dict_insert (&dict, "failure", "s",
                         failed ? inf_error_code_name (job->error_code) : "");
  g_variant_dict_insert (&dict, "progress", "d", job->progress);
  g_variant_dict_insert (&dict, "progress-text", "s",
                         text_or_empty (inf_job_get_progress_text (job)));
  g_variant_dict_insert (&dict, "transfer-progress", "d", inf_job_get_transfer_progress (job));
  g_variant_dict_insert (&dict, "blocked", "b", inf_job_is_blocked (job));
  g_variant_dict_insert (&dict, "summary", "s", text_or_empty (job->summary));
  g_variant_dict_insert (&dict, "answer", "s", text_or_empty (job->answer));
  g_variant_dict_insert (&dict, "answer-label", "s", text_or_empty (job->answer_label));
  g_variant_dict_insert (&dict, "exit-status", "i", exit_status (job));
  g_variant_dict_insert (&dict, "nodes", "u", spec->nodes > 0 ? spec->nodes : job->hosts->len);
  g_variant_dict_insert_value (&dict, "hosts", describe_hosts (job));
  g_variant_dict_insert_value (&dict, "usage", describe_usage (job));
  g_variant_dict_insert_value (&dict, "host-spent", inf_job_describe_spent (job));
  g_variant_dict_insert (&dict, "spent", "t", inf_job_get_spent_ucredits (job));
  g_variant_dict_insert (&dict, "price", "t", inf_job_get_price_ucredits (job));
  if (job->spec->software)
    g_variant_dict_insert_value (&dict, "software", job->spec->software);
  g_variant_dict_insert (&dict, "worst-case", "t", inf_job_get_worst_case_ucredits (job));
  g_variant_dict_insert (&dict, "submitted-unix", "x", job->submitted_unix_us);
  g_variant_dict_insert (&dict, "started-unix", "x", job->steps[INF_JOB_RUNNING].began_unix_us);
  g_variant_dict_insert (&dict, "finished-unix", "x", job->ended_unix_us);
  g_variant_dict_insert_value (&dict, "steps", describe_steps (job));
  g_variant_dict_insert (&dict, "attempt", "u", job->attempt);
  g_variant_dict_insert (&dict, "result", "s", result);
  g_variant_dict_insert (&dict, "save-error", "s", text_or_empty (job->save_error));
  g_variant_dict_insert (&dict, "copied-to", "s", text_or_empty (job->copied_to));
  g_variant_dict_insert (&dict, "lost-outputs", "b", job->has_lost_outputs);
  g_variant_dict_insert (&dict, "to", "s", text_or_empty (job->spec->to));
  g_variant_dict_insert (&dict, "notice", "s", text_or_empty (job->notice));
  g_variant_dict_insert (&dict, "log-bytes", "t",
                         inf_job_queue_get_log_size_bytes (inf_node_get_jobs (node), job));
  return g_variant_dict_end (&dict);
}

/**
 * inf_view_describe_skipped:
 * @skipped: (element-type utf8): the input files that a submission skipped
 *
 * Returns: (transfer floating): the first 100 of them, as `as`
 */
GVariant *
inf_view_describe_skipped (GPtrArray *skipped)
{
  return g_variant_new_strv ((const char *const *)skipped->pdata, MIN (skipped->len, 100));
}

GVariant *
inf_view_describe_plan (const InfPlan *plan, const InfJobSpec *spec)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  GVariantBuilder hosts;

  g_variant_builder_init (&hosts, G_VARIANT_TYPE ("a(sut)"));
  for (guint i = 0; i < plan->hosts->len; i++)
    {
      const InfPlanHost *host = plan->hosts->pdata[i];
      g_variant_builder_add (&hosts, "(sut)", host->name, host->slots, host->price_ucredits);
    }
  g_variant_dict_insert (&dict, "possible", "b", inf_plan_is_possible (plan));
  g_variant_dict_insert (&dict, "reason", "s", text_or_empty (plan->reason));
  g_variant_dict_insert_value (&dict, "cause", cause_or_none (plan->cause));
  g_variant_dict_insert_value (&dict, "hosts", g_variant_builder_end (&hosts));
  g_variant_dict_insert (&dict, "price", "t", plan->price_per_second_ucredits);
  g_variant_dict_insert (&dict, "worst-case", "t",
                         inf_job_spec_get_worst_case_ucredits (spec, plan->worst_case_ucredits));
  g_variant_dict_insert (&dict, "time-limit-us", "t", spec->time_limit_us);
  if (inf_plan_is_possible (plan) && plan->is_underfunded)
    g_variant_dict_insert (&dict, "funded-us", "x", plan->funded_us);
  /* If the job cannot start now, the plan has no hosts, but the job may later run on several. */
  gboolean may_span_hosts = inf_plan_is_possible (plan) ? plan->hosts->len > 1 : spec->nodes != 1;
  g_variant_dict_insert (&dict, "separate-folders", "b",
                         spec->separate_folders && spec->kind != INF_PROGRAM_BUILTIN
                             && may_span_hosts);
  return g_variant_dict_end (&dict);
}

/* Jobs are listed in batches, because 1000 at once would block the main loop for too long. */

#define JOBS_PER_BATCH 20

typedef struct
{
  InfNode *node;
  InfJobRows *rows; /* the selected jobs; NULL if the node is not connected */
  guint next;
  guint total;
  GVariantBuilder builder;
} Listing;

static void
listing_free (gpointer data)
{
  Listing *listing = data;

  g_object_unref (listing->node);
  inf_job_rows_free (listing->rows);
  g_variant_builder_clear (&listing->builder);
  g_free (listing);
}

static gboolean
describe_some (gpointer user_data)
{
  GTask *task = user_data;
  Listing *listing = g_task_get_task_data (task);
  InfJobQueue *jobs = inf_node_get_jobs (listing->node);
  /* The node may have disconnected since the last batch. */
  guint n_rows = jobs && listing->rows ? inf_job_rows_get_n (listing->rows) : 0;
  guint end = MIN (listing->next + JOBS_PER_BATCH, n_rows);

  for (; listing->next < end; listing->next++)
    {
      g_autoptr (InfJob) job = inf_job_queue_read (jobs, listing->rows, listing->next);
      if (job)
        g_variant_builder_add_value (&listing->builder, inf_view_describe_job (listing->node, job));
    }
  if (listing->next < n_rows)
    return G_SOURCE_CONTINUE;
  g_task_return_pointer (task, g_variant_ref_sink (g_variant_builder_end (&listing->builder)),
                         (GDestroyNotify)g_variant_unref);
  return G_SOURCE_REMOVE;
}

/* Selects the jobs to list. A node that is not in a grid returns an empty list, not an error, so
 * that status commands work. */
static gboolean
select_rows (Listing *listing, const char *filter, guint offset, guint limit, GError **error)
{
  InfJobQueue *jobs = inf_node_get_jobs (listing->node);
  InfJobState state;

  if (!g_str_equal (filter, INF_JOB_FILTER_ALL) && !g_str_equal (filter, INF_JOB_FILTER_ACTIVE)
      && !inf_job_state_from_text (filter, &state))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "unknown job state '%s'", filter);
      return FALSE;
    }
  if (jobs)
    listing->rows = inf_job_queue_select (jobs, filter, offset, MIN (limit, MAX_LISTED),
                                          &listing->total, error);
  return !jobs || listing->rows;
}

/**
 * inf_view_list_jobs_async:
 * @filter: "" for all jobs, "active", or the name of a state
 * @offset: the number of newest jobs to skip
 * @limit: the maximum number of jobs to list, capped at 1000
 */
void
inf_view_list_jobs_async (InfNode *node, const char *filter, guint offset, guint limit,
                          GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, user_data);
  Listing *listing = g_new0 (Listing, 1);
  GError *error = NULL;

  listing->node = g_object_ref (node);
  g_variant_builder_init (&listing->builder, G_VARIANT_TYPE ("aa{sv}"));
  g_task_set_task_data (task, listing, listing_free);
  if (select_rows (listing, filter, offset, limit, &error))
    g_idle_add_full (G_PRIORITY_DEFAULT, describe_some, g_steal_pointer (&task), g_object_unref);
  else
    g_task_return_error (task, error);
}

/**
 * inf_view_list_jobs_finish:
 * @ret_total: (out) (optional): the number of jobs that match the filter
 * @error: #INF_ERROR_INVALID for an unknown filter, or an error from the job store
 *
 * Returns: (transfer full) (nullable): `aa{sv}`
 */
GVariant *
inf_view_list_jobs_finish (GAsyncResult *result, guint *ret_total, GError **error)
{
  GVariant *jobs = g_task_propagate_pointer (G_TASK (result), error);
  const Listing *listing = g_task_get_task_data (G_TASK (result));

  if (jobs && ret_total)
    *ret_total = listing->total;
  return jobs;
}
