#include "grid/submit/job/inf-job-private.h"

#include "common/inf-credits.h"
#include "grid/lease/inf-lease-times.h"

/* Computes a job's cost, and keeps it within the maximum that the user accepted. An attempt starts
 * only if its whole remaining time fits into what the earlier attempts have left. */

/* The most hosts that a job remembers although it never ran on them. A queued job may choose hosts
 * many times in a week. */
#define MAX_UNUSED_HOSTS 512
#define MAX_TOP_UP_INTERVAL_US (10 * G_TIME_SPAN_MINUTE)
#define MIN_TOP_UP_US (100 * G_TIME_SPAN_MILLISECOND)

__extension__ typedef unsigned __int128 Wide;

/* Returns @amount times @factor divided by @divisor, rounded up and capped. */
static guint64
scale (guint64 amount, guint64 factor, guint64 divisor)
{
  return (guint64)MIN (((Wide)amount * factor + divisor - 1) / divisor, G_MAXINT64);
}

static guint64
add (guint64 a, guint64 b)
{
  return (guint64)MIN ((Wide)a + b, G_MAXINT64);
}

/**
 * inf_job_get_spent_ucredits:
 *
 * Returns: the total paid to all hosts in all attempts
 */
guint64
inf_job_get_spent_ucredits (const InfJob *job)
{
  g_autoptr (GPtrArray) hosts = inf_job_list_leased_hosts (job);
  guint64 sum = 0;

  for (guint i = 0; i < hosts->len; i++)
    sum += ((const InfJobHost *)hosts->pdata[i])->spent_ucredits;
  return sum;
}

/* Returns the total paid to @peer_id in all attempts. */
guint64
inf_job_get_spent_on_ucredits (const InfJob *job, const InfPeerId *peer_id)
{
  g_autoptr (GPtrArray) hosts = inf_job_list_leased_hosts (job);
  guint64 sum = 0;

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];

      if (inf_peer_id_equal (&host->peer_id, peer_id))
        sum += host->spent_ucredits;
    }
  return sum;
}

/* Returns what a standby has paid to @peer_id, or to all hosts if that is %NULL. This node's ledger
 * has only the sum for all jobs. */
guint64
inf_job_get_repaid_ucredits (const InfJob *job, const InfPeerId *peer_id)
{
  guint64 sum = 0;

  for (guint i = 0; i < job->past_hosts->len; i++)
    {
      const InfJobHost *host = job->past_hosts->pdata[i];

      if (!peer_id || inf_peer_id_equal (&host->peer_id, peer_id))
        sum += host->repaid_ucredits;
    }
  for (guint i = 0; i < job->runs->len; i++)
    {
      const InfRun *run = job->runs->pdata[i];

      for (guint k = 0; run->is_foreign && k < run->hosts->len; k++)
        {
          const InfJobHost *host = run->hosts->pdata[k];

          if (!peer_id || inf_peer_id_equal (&host->peer_id, peer_id))
            sum += host->spent_ucredits;
        }
    }
  return sum;
}

/* Returns the rate of @host, or its mean over the paid time if other attempts had other rates. */
guint64
inf_job_get_mean_rate_ucredits (const InfJob *job, const InfJobHost *host)
{
  g_autoptr (GPtrArray) hosts = inf_job_list_leased_hosts (job);
  double paid_s = 0;

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *other = hosts->pdata[i];

      if (other->price_ucredits > 0 && inf_peer_id_equal (&other->peer_id, &host->peer_id))
        paid_s += (double)other->spent_ucredits / (double)other->price_ucredits;
    }
  if (paid_s <= 0)
    return host->price_ucredits;
  return (guint64)((double)inf_job_get_spent_on_ucredits (job, &host->peer_id) / paid_s + 0.5);
}

/**
 * inf_job_spec_quote:
 * @rate_ucredits: the highest cost per second of any hosts that the job may get
 * @time_us: the running time of an attempt
 *
 * Returns: the maximum cost of all attempts, including those that end just in time to be retried
 *   with added software or a copy of the inputs
 */
guint64
inf_job_spec_quote (const InfJobSpec *spec, guint64 rate_ucredits, gint64 time_us)
{
  /* Even without retries, a job that resumes repeats the work since its checkpoint. */
  guint n_retries = MAX (spec->retries, inf_job_spec_resumes (spec) ? 1u : 0u);
  /* An array repeats the tasks of lost hosts for as long as its maximum cost allows. */
  guint n_attempts
      = 1 + MAX (n_retries, inf_job_spec_is_array (spec) ? INF_JOB_SPEC_DEFAULT_RETRIES : 0u);
  guint64 time_s = scale ((guint64)time_us, 1, G_USEC_PER_SEC), total_s = time_s * n_attempts;

  if (spec->kind != INF_PROGRAM_BUILTIN)
    total_s += MIN (time_s, INF_JOB_MAX_SOFTWARE_RUN_US / G_USEC_PER_SEC)
               * INF_JOB_MAX_SOFTWARE_RETRIES;
  return inf_credits_round_up (scale (rate_ucredits, total_s, 1));
}

/* Returns the bills of @hosts, and the vouchers of those that have sent no bill. */
static guint64
sum_owed (GPtrArray *hosts)
{
  guint64 sum = 0;

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      sum = add (sum, MAX (host->spent_ucredits, host->promised_ucredits));
    }
  return sum;
}

/* The batches of an array share its budget, so each one claims its whole time limit. */
static guint64
get_claim_ucredits (const InfRun *run, const InfJobHost *host)
{
  gboolean is_open = host->lease != INF_JOB_LEASE_NONE && host->lease != INF_JOB_LEASE_CLOSED;

  if (is_open && inf_run_is_batch (run))
    return inf_job_host_get_cost_ucredits (host, run->limit_us);
  return MAX (host->spent_ucredits, host->promised_ucredits);
}

static guint64
get_owed_ucredits (const InfJob *job)
{
  guint64 sum = sum_owed (job->past_hosts);

  for (guint i = 0; i < job->runs->len; i++)
    {
      const InfRun *run = job->runs->pdata[i];

      for (guint k = 0; k < run->hosts->len; k++)
        sum = add (sum, get_claim_ucredits (run, run->hosts->pdata[k]));
    }
  return sum;
}

/* Allows the job to cost @quote_ucredits more than it already owes. */
void
inf_job_renew_quote (InfJob *job, guint64 quote_ucredits)
{
  job->max_cost_ucredits = inf_credits_round_up (add (get_owed_ucredits (job), quote_ucredits));
}

/* Returns the part of the maximum cost that is neither paid nor promised. */
guint64
inf_job_get_budget_ucredits (const InfJob *job)
{
  guint64 owed_ucredits = get_owed_ucredits (job);

  return job->max_cost_ucredits - MIN (owed_ucredits, job->max_cost_ucredits);
}

/* Returns what the ended runs have left of the maximum cost. */
guint64
inf_job_get_unspent_ucredits (const InfJob *job)
{
  return job->max_cost_ucredits - MIN (sum_owed (job->past_hosts), job->max_cost_ucredits);
}

/* Returns the cost of the hosts until the time limit. */
guint64
inf_run_get_max_cost_ucredits (const InfRun *run)
{
  guint64 sum = 0;

  for (guint i = 0; i < run->hosts->len; i++)
    sum = add (sum, inf_job_host_get_cost_ucredits (run->hosts->pdata[i], run->limit_us));
  return sum;
}

/* Raises the maximum cost in proportion to the time limit, or further if the hosts need that. */
void
inf_job_scale_quote (InfJob *job, guint64 old_limit_us)
{
  guint64 scaled = scale (job->max_cost_ucredits, job->spec->time_limit_us, old_limit_us);
  guint64 needed = sum_owed (job->past_hosts);

  for (guint i = 0; i < job->runs->len; i++)
    needed = add (needed, inf_run_get_max_cost_ucredits (job->runs->pdata[i]));
  job->max_cost_ucredits = inf_credits_round_up (MAX (scaled, needed));
}

/**
 * inf_run_find_top_up_us:
 * @available_ucredits: the credits that no job has reserved
 *
 * Replaces the running time that the job has used. If the balance has grown, the job again takes
 * half of it, or all that it needs if the balance covers that.
 *
 * Returns: the new funded time, or 0 if no top-up is due or possible
 */
gint64
inf_run_find_top_up_us (const InfRun *run, guint64 available_ucredits)
{
  gint64 limit_us = run->limit_us, funded_us = run->funded_us;
  guint64 rate_ucredits = inf_job_host_sum_prices (run->hosts);

  if (run->state != INF_JOB_RUNNING || run->outcome != INF_JOB_OUTCOME_NONE || funded_us >= limit_us
      || rate_ucredits == 0 || available_ucredits <= run->hosts->len)
    return 0;
  gint64 served_us = ((InfJobHost *)run->hosts->pdata[0])->served_us;
  /* After a restart the time is unknown, and after SIGTERM it is too late. */
  if (served_us == 0 || served_us >= funded_us - inf_job_grace_us (funded_us))
    return 0;

  /* The cost of each host is rounded up. */
  Wide spare_ms = (Wide)(available_ucredits - run->hosts->len) * 1000 / rate_ucredits;
  gint64 affordable_us = funded_us + (gint64)MIN (spare_ms * 1000, (Wide)limit_us);
  /* A batch keeps the share that its array gave it. */
  if (inf_run_is_batch (run))
    affordable_us = MIN (affordable_us, served_us + run->top_up_us + inf_job_grace_us (served_us));
  if (affordable_us >= limit_us)
    return limit_us;
  gint64 ahead_us
      = MAX (run->top_up_us + inf_job_grace_us (served_us), (affordable_us - served_us) / 2);
  gint64 wanted_us = MIN (served_us + ahead_us, limit_us), new_us = MIN (wanted_us, affordable_us);
  gboolean is_due = wanted_us == limit_us
                    || wanted_us - funded_us >= MIN (ahead_us / 8, MAX_TOP_UP_INTERVAL_US);

  return is_due && new_us >= MIN (funded_us + MIN_TOP_UP_US, limit_us) ? new_us : 0;
}

static void
prune_past_hosts (InfJob *job)
{
  guint n_unused = 0;

  for (guint i = job->past_hosts->len; i-- > 0;)
    {
      const InfJobHost *host = job->past_hosts->pdata[i];
      if (host->spent_ucredits == 0 && host->promised_ucredits == 0 && host->run_us == 0
          && ++n_unused > MAX_UNUSED_HOSTS)
        g_ptr_array_remove_index (job->past_hosts, i);
    }
}

void
inf_job_remove_missing_bill (InfJob *job, const InfJobHost *host)
{
  for (guint i = job->notices->len; i-- > 0;)
    {
      const InfCause *notice = job->notices->pdata[i];

      if (notice->code == INF_CAUSE_BILL_MISSING && g_str_equal (notice->host, host->name))
        g_ptr_array_remove_index (job->notices, i);
    }
}

/* Warns once for all leases of the node of @host that have no bill. */
static void
warn_of_missing_bill (InfJob *job, const InfJobHost *host)
{
  guint64 reserved_ucredits = 0;

  for (guint i = 0; i < job->past_hosts->len; i++)
    {
      const InfJobHost *other = job->past_hosts->pdata[i];

      if (inf_peer_id_equal (&other->peer_id, &host->peer_id))
        reserved_ucredits
            += other->promised_ucredits - MIN (other->spent_ucredits, other->promised_ucredits);
    }
  inf_job_remove_missing_bill (job, host);
  inf_notices_add (job->notices, &(InfCause){ INF_CAUSE_BILL_MISSING, .host = host->name,
                                              .needed_ucredits = reserved_ucredits });
}

/* An array has too many runs to list all their hosts. It has one entry for each node, and one for
 * each lease that has no bill yet. */
static void
add_batch_host (InfJob *job, const InfJobHost *host, guint batch)
{
  if (host->promised_ucredits > 0)
    {
      InfJobHost *unbilled = inf_record_copy (&inf_job_host_type, host);

      unbilled->run_number = batch;
      g_ptr_array_add (job->past_hosts, unbilled);
    }
  else if (host->spent_ucredits > 0)
    {
      InfJobHost *total = inf_job_host_get_total (job->past_hosts, host);

      total->spent_ucredits += host->spent_ucredits;
      total->repaid_ucredits += host->repaid_ucredits;
      total->price_ucredits = host->price_ucredits;
    }
}

/* Adds the cost and resource use of @run, which is leaving the job's runs, to the past ones. */
void
inf_job_take_cost (InfJob *job, InfRun *run)
{
  inf_resource_use_add (&job->resources, &run->resources);
  for (guint i = 0; i < run->hosts->len; i++)
    {
      InfJobHost *host = run->hosts->pdata[i];

      /* Only a held lease is needed, and these would fill the record after many runs. */
      g_clear_pointer (&host->signed_lease, g_bytes_unref);
      g_clear_pointer (&host->ticket, g_bytes_unref);
      if (run->is_foreign)
        host->repaid_ucredits = host->spent_ucredits;
      if (inf_run_is_batch (run))
        add_batch_host (job, host, run->batch.number);
      else
        g_ptr_array_add (job->past_hosts, inf_record_ref (host));
      if (host->promised_ucredits > 0)
        warn_of_missing_bill (job, host);
    }
  prune_past_hosts (job);
}

/* Adds what @host has cost in a run that the job does not use. */
void
inf_job_add_cost (InfJob *job, const InfJobHost *host)
{
  add_batch_host (job, host, 0);
}
