#include "daemon/api/views/inf-views.h"

#include "grid/submit/job/inf-job-status.h"
#include "grid/submit/plan/inf-job-planner.h"

#include <sysexits.h>

/* Chooses a job's one remedy. It starts from that of the cause, and adds what the job has reported
 * and what the grid offers now. */

#define EARLY_FAILURE_US (5 * G_TIME_SPAN_MINUTE)
/* The exit statuses of shells, Python and most tools for a wrong command. */
#define USAGE_STATUS 2
#define NOT_EXECUTABLE_STATUS 126
#define NOT_FOUND_STATUS 127

/* Takes @names, which may be %NULL for none. */
static void
replace (InfRemedy *remedy, InfRemedyCode code, char **names)
{
  remedy->code = code;
  remedy->value = 0;
  inf_set_strv (&remedy->names, names ?: g_new0 (char *, 1));
}

static void
fit_memory (InfRemedy *remedy, const InfJobContext *context, const InfJob *job,
            const InfCause *exceeded)
{
  remedy->value = inf_job_planner_fit_memory (context, job->spec, job->findings,
                                              exceeded->memory_bytes, remedy->value);
  if (remedy->value == 0)
    replace (remedy, INF_REMEDY_SMALLER_JOB, NULL);
}

static void
fit_time_limit (InfRemedy *remedy, const InfJob *job)
{
  remedy->value = MIN (remedy->value, INF_JOB_SPEC_MAX_TIME_US);
  if (remedy->value <= job->spec->time_limit_us)
    replace (remedy, INF_REMEDY_SMALLER_JOB, NULL);
}

/* Returns whether the suspended @job would move to another host, if it had retries. */
static gboolean
needs_retries_to_move (const InfJobContext *context, const InfJob *job, const InfCause *suspension)
{
  if (job->spec->retries > 0 || inf_job_is_array (job) || inf_job_needs_stdin (job))
    return FALSE;
  return inf_job_planner_fits_without (context, job->spec, job->findings, suspension->first->host);
}

/* Uses the reports of a program that has succeeded, or has failed by itself. */
static void
add_reports (InfRemedy *remedy, const InfJob *job, gboolean may_send)
{
  if (job->misses.remedy == INF_REMEDY_REQUEST_INTERNET)
    replace (remedy, INF_REMEDY_REQUEST_INTERNET, g_strdupv (job->misses.hosts));
  else if (job->misses.remedy != INF_REMEDY_NONE)
    replace (remedy, job->misses.remedy, NULL);
  else if (may_send && job->delivery.unsent_folders[0])
    replace (remedy, INF_REMEDY_SEND_FOLDERS, g_strdupv (job->delivery.unsent_folders));
  else if (may_send && job->misses.paths[0])
    replace (remedy, INF_REMEDY_SEND_FILES, g_strdupv (job->misses.paths));
  /* This comes last, because programs also look for updates, and do without them. */
  else if (job->misses.hosts[0])
    replace (remedy, INF_REMEDY_REQUEST_INTERNET, g_strdupv (job->misses.hosts));
}

/* Returns whether the program has exited as it would for wrong arguments. A retry reads the files
 * again, and so gets a corrected job script, but it keeps the command. */
static bool
has_wrong_command (const InfJob *job, const InfCause *root)
{
  if (!inf_cause_is (root, INF_CAUSE_EXITED) || job->spec->is_script)
    return false;
  if (inf_job_is_array (job) && job->tasks.counts.n_done > 0)
    return false;
  return root->status == USAGE_STATUS || root->status == EX_USAGE
         || root->status == NOT_EXECUTABLE_STATUS || root->status == NOT_FOUND_STATUS;
}

static bool
needs_earlier_retry (const InfCause *root)
{
  return inf_cause_is (root, INF_CAUSE_DEPENDENCY_FAILED)
         && (inf_cause_is (root->because, INF_CAUSE_EARLIER_FAILED)
             || inf_cause_is (root->because, INF_CAUSE_EARLIER_CANCELLED));
}

static void
adapt_to_ended_job (InfRemedy *remedy, const InfJob *job, const InfCause *root)
{
  gboolean has_work_to_keep = inf_job_is_array (job) || inf_job_spec_resumes (job->spec);
  gboolean has_reports = remedy->code == INF_REMEDY_FIX || job->outcome == INF_JOB_OUTCOME_DONE
                         || remedy->code == INF_REMEDY_NAME_SOFTWARE;
  gboolean may_send = inf_job_spec_may_ask (job->spec);

  if (job->save_error)
    replace (remedy, INF_REMEDY_SAVE, NULL);
  else if (job->outcome == INF_JOB_OUTCOME_CANCELLED && !has_work_to_keep)
    replace (remedy, INF_REMEDY_NONE, NULL);
  else if (inf_remedy_sends_more (remedy) && !may_send)
    replace (remedy, INF_REMEDY_NAME_SOFTWARE, NULL);
  else if (remedy->code == INF_REMEDY_REPEAT && job->ending.is_over_limit)
    replace (remedy, INF_REMEDY_SMALLER_JOB, NULL);
  else if (inf_cause_is (root, INF_CAUSE_TIME_LIMIT))
    fit_time_limit (remedy, job);
  else if (needs_earlier_retry (root))
    replace (remedy, INF_REMEDY_FIX, g_strdupv ((char *[]){ (char *)root->other, NULL }));
  else if (has_reports)
    add_reports (remedy, job, may_send);
  if (remedy->code == INF_REMEDY_FIX && has_wrong_command (job, root))
    replace (remedy, INF_REMEDY_COMMAND, NULL);
}

/* Returns: (transfer full) (nullable): the model of the cards on the job's last host */
char *
inf_view_dup_gpu_model (const InfJob *job)
{
  g_autoptr (GPtrArray) hosts = job->spec->gpus > 0 ? inf_job_list_last_hosts (job) : NULL;

  if (!hosts || hosts->len == 0)
    return NULL;
  return g_strdup (((InfJobHost *)hosts->pdata[hosts->len - 1])->gpu_model);
}

/* No self-test shows that a card or its driver is too old for the program, which then fails early.
 */
static void
offer_other_gpu (InfRemedy *remedy, const InfJobContext *context, const InfJob *job)
{
  const InfResourceUse *use = &job->resources;
  g_autofree char *used_model = inf_view_dup_gpu_model (job);
  g_autofree char *model = NULL;

  if (use->n_gpu_leases > 0 && job->ending.run_us < EARLY_FAILURE_US)
    model = inf_job_planner_find_other_gpu (context, job->spec, job->findings, used_model);
  if (!model)
    return;
  replace (remedy, INF_REMEDY_OTHER_GPU, g_strsplit (model, "\n", 1));
  remedy->value = job->spec->gpus;
}

/* Returns whether tasks of @job have succeeded that may have lacked the paths of @remedy. A retry
 * would keep their outputs. */
static gboolean
has_doubtful_tasks (const InfRemedy *remedy, const InfJob *job)
{
  if (!inf_remedy_sends_more (remedy) || !inf_job_is_array (job) || job->tasks.counts.n_done == 0)
    return FALSE;
  return remedy->code != INF_REMEDY_SEND_FILES || inf_misses_is_tolerated (&job->misses);
}

/**
 * inf_view_choose_remedy:
 * @cause: (nullable): the one that users see
 * @can_retry: whether the user can retry @job now
 *
 * Returns: (transfer full): the remedy, whose code may be %INF_REMEDY_NONE
 */
InfRemedy *
inf_view_choose_remedy (InfNode *node, const InfJob *job, const InfCause *cause, gboolean can_retry)
{
  /* The node may have disconnected since the job was submitted. */
  const InfJobContext *context = inf_node_get_jobs (node) ? inf_node_get_context (node) : NULL;
  gboolean is_ending = inf_job_get_state (job) > INF_JOB_RUNNING && !inf_job_is_finished (job);
  /* A job that is ending may yet be retried by itself. */
  InfRemedy *remedy = inf_cause_dup_remedy (is_ending && !can_retry ? NULL : cause);
  const InfCause *root = inf_cause_get_root (cause);

  if (context && remedy->code == INF_REMEDY_MEMORY && inf_cause_is (root, INF_CAUSE_OUT_OF_MEMORY))
    fit_memory (remedy, context, job, root);
  if (context && remedy->code == INF_REMEDY_TIME_LIMIT && inf_cause_is (root, INF_CAUSE_TIME_LIMIT))
    remedy->value
        = inf_job_planner_fit_time_limit (context, job->spec, job->findings, remedy->value);
  if (context && inf_cause_is (cause, INF_CAUSE_SUSPENDED)
      && needs_retries_to_move (context, job, cause))
    {
      replace (remedy, INF_REMEDY_RETRIES, NULL);
      remedy->value = INF_JOB_SPEC_DEFAULT_RETRIES;
    }

  if (inf_job_is_finished (job))
    adapt_to_ended_job (remedy, job, root);
  else if (remedy->code == INF_REMEDY_FIX || remedy->code == INF_REMEDY_REPEAT)
    replace (remedy, INF_REMEDY_NONE, NULL); /* a waiting job tries again by itself */
  if (context && remedy->code == INF_REMEDY_FIX && inf_cause_is (root, INF_CAUSE_EXITED)
      && !inf_job_is_array (job))
    offer_other_gpu (remedy, context, job);

  remedy->is_retry = can_retry && remedy->code != INF_REMEDY_NONE;
  if (inf_remedy_needs_edit (remedy) || has_doubtful_tasks (remedy, job))
    remedy->is_retry = FALSE;
  if (inf_remedy_sends_more (remedy) && !remedy->is_retry)
    inf_set_strv (&remedy->repeated, g_strdupv (job->delivery.appended));
  return remedy;
}
