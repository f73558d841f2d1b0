#include "daemon/api/views/inf-views.h"

#include "grid/software/inf-missing.h"

/* Lists a job's notices: those that it has stored, and those that follow from its state. */

/* Returns: (transfer full): the names or paths of the missed software, once the job has ended */
char **
inf_view_list_missed_software (const InfJob *job)
{
  g_autoptr (GStrvBuilder) names = g_strv_builder_new ();
  gboolean is_listed = inf_job_is_finished (job) && inf_job_spec_can_add_software (job->spec);

  for (char **item = job->misses.software; *item && is_listed; item++)
    {
      InfMissing missing;

      if (inf_missing_from_text (*item, &missing))
        g_strv_builder_add (names, missing.name);
    }
  return g_strv_builder_end (names);
}

/* PyTorch and others use the processor if they find no card, and exit with 0. */
static void
add_idle_gpus (GPtrArray *notices, const InfJob *job, const InfResourceUse *use)
{
  InfCause notice = { INF_CAUSE_GPU_UNUSED };

  if (job->spec->gpus == 0 || use->n_idle_gpu_leases == 0)
    return;
  if (use->n_idle_gpu_leases < use->n_gpu_leases)
    notice.code
        = inf_job_is_array (job) ? INF_CAUSE_GPU_UNUSED_BY_TASKS : INF_CAUSE_GPU_UNUSED_BY_ATTEMPT;
  inf_notices_add (notices, &notice);
}

/* The type is only a preference. */
static void
add_other_gpu (GPtrArray *notices, const InfJob *job)
{
  const char *type = job->spec->gpu_type;
  g_autofree char *model = inf_view_dup_gpu_model (job);

  if (model && type && !inf_gpu_model_is_of_type (model, type))
    inf_notices_add (notices, &(InfCause){ INF_CAUSE_OTHER_GPU, .needed = type, .other = model });
}

static void
add_suspended_time (GPtrArray *notices, const InfJob *job)
{
  InfCauseCode code
      = inf_job_is_array (job) ? INF_CAUSE_TASKS_WERE_SUSPENDED : INF_CAUSE_WAS_SUSPENDED;

  if (job->ending.suspended_us >= G_TIME_SPAN_SECOND)
    inf_notices_add (notices, &(InfCause){ code, .duration_us = job->ending.suspended_us });
}

static void
add_names (GPtrArray *notices, InfCauseCode code, char **names)
{
  if (names[0])
    inf_notices_add (notices, &(InfCause){ code, .paths = names });
}

/* Adds the misses that are not the subject of the job's @remedy. A missed path gets no remedy here,
 * because only the question may send what a host has named. */
static void
add_misses (GPtrArray *notices, const InfJob *job, const InfJobStatus *status,
            const InfRemedy *remedy)
{
  bool has_failure = status->state == INF_JOB_FAILED || job->tasks.counts.n_failed > 0
                     || status->program.workflow.n_failed > 0;
  g_auto (GStrv) software = inf_view_list_missed_software (job);

  if (remedy->code != INF_REMEDY_REQUEST_INTERNET)
    add_names (notices, INF_CAUSE_MISSED_HOSTS, job->misses.hosts);
  if (remedy->code != INF_REMEDY_SEND_FILES)
    add_names (notices, INF_CAUSE_MISSED_PATHS, job->misses.paths);
  /* Healthy programs look for optional software too. */
  if (has_failure && remedy->code != INF_REMEDY_SEND_SOFTWARE)
    add_names (notices, INF_CAUSE_MISSED_PATHS, software);
}

static void
add_high_bills (GPtrArray *notices, InfNode *node, const InfJob *job, const GArray *shares)
{
  for (guint i = 0; i < shares->len; i++)
    {
      const InfPeerId *host = &g_array_index (shares, InfTransactionShare, i).peer;
      InfOverbill bill;

      if (!inf_ledger_find_overbill (inf_node_get_account (node)->ledger, host, job->id, &bill))
        continue;
      g_autofree char *name = inf_view_get_peer_name (node, host);
      inf_notices_add (notices,
                       &(InfCause){ INF_CAUSE_BILL_TOO_HIGH, .host = name,
                                    .limit_us = bill.billed_us, .duration_us = bill.age_us });
    }
}

/**
 * inf_view_list_notices:
 * @shares: (element-type InfTransactionShare): what the job has paid to each host
 *
 * Returns: (transfer full): the notices, each with only its first paths
 */
GPtrArray *
inf_view_list_notices (InfNode *node, const InfJob *job, const InfJobStatus *status,
                       const InfRemedy *remedy, const GArray *shares)
{
  g_autoptr (GPtrArray) all = inf_record_list_new ();
  GPtrArray *abridged = inf_record_list_new ();
  bool has_ended = inf_job_is_finished (job) && !job->save_error;

  inf_notices_add_all (all, job->findings->notices);
  add_other_gpu (all, job);
  if (has_ended && job->outcome != INF_JOB_OUTCOME_CANCELLED)
    {
      add_idle_gpus (all, job, &status->resources);
      add_suspended_time (all, job);
    }
  inf_notices_add_all (all, status->notices);
  if (has_ended)
    add_misses (all, job, status, remedy);
  add_high_bills (all, node, job, shares);
  inf_notices_add_abridged (abridged, all);
  return abridged;
}
