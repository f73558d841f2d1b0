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

static guint64
sum_spent (GPtrArray *hosts)
{
  guint64 sum = 0;

  for (guint i = 0; i < hosts->len; i++)
    sum += ((InfJobHost *)hosts->pdata[i])->spent_ucredits;
  return sum;
}

/**
 * inf_job_get_spent_ucredits:
 *
 * Returns: the total paid to all hosts in all attempts
 */
guint64
inf_job_get_spent_ucredits (const InfJob *job)
{
  return sum_spent (job->run.hosts) + sum_spent (job->past_hosts);
}

static gboolean
is_listed (GPtrArray *listed, const InfJobHost *host)
{
  for (guint i = 0; i < listed->len; i++)
    if (inf_peer_id_equal (&((InfJobHost *)listed->pdata[i])->peer_id, &host->peer_id))
      return TRUE;
  return FALSE;
}

static guint64
sum_spent_on (GPtrArray *hosts, const InfPeerId *peer_id)
{
  guint64 sum = 0;

  for (guint i = 0; i < hosts->len; i++)
    if (inf_peer_id_equal (&((InfJobHost *)hosts->pdata[i])->peer_id, peer_id))
      sum += ((InfJobHost *)hosts->pdata[i])->spent_ucredits;
  return sum;
}

/* Returns the total paid to @peer_id in all attempts. */
guint64
inf_job_get_spent_on_ucredits (const InfJob *job, const InfPeerId *peer_id)
{
  return sum_spent_on (job->run.hosts, peer_id) + sum_spent_on (job->past_hosts, peer_id);
}

/* Returns the rate of @host, or its mean over the paid time if other attempts had other rates. */
guint64
inf_job_get_mean_rate_ucredits (const InfJob *job, const InfJobHost *host)
{
  double paid_s = 0;

  for (guint i = 0; i < job->run.hosts->len + job->past_hosts->len; i++)
    {
      const InfJobHost *other = i < job->run.hosts->len
                                    ? job->run.hosts->pdata[i]
                                    : job->past_hosts->pdata[i - job->run.hosts->len];

      if (other->price_ucredits > 0 && inf_peer_id_equal (&other->peer_id, &host->peer_id))
        paid_s += (double)other->spent_ucredits / (double)other->price_ucredits;
    }
  if (paid_s <= 0)
    return host->price_ucredits;
  return (guint64)((double)inf_job_get_spent_on_ucredits (job, &host->peer_id) / paid_s + 0.5);
}

/**
 * inf_job_list_paid_hosts:
 *
 * Returns: (transfer container) (element-type InfJobHost): each current host, and each earlier host
 *   that was paid. Their inf_job_get_spent_on_ucredits() add up to inf_job_get_spent_ucredits()
 */
GPtrArray *
inf_job_list_paid_hosts (const InfJob *job)
{
  GPtrArray *listed = g_ptr_array_new ();

  for (guint i = 0; i < job->run.hosts->len; i++)
    g_ptr_array_add (listed, job->run.hosts->pdata[i]);
  for (guint i = 0; i < job->past_hosts->len; i++)
    {
      InfJobHost *host = job->past_hosts->pdata[i];
      if (host->spent_ucredits > 0 && !is_listed (listed, host))
        g_ptr_array_add (listed, host);
    }
  return listed;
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

/* Allows the job to cost @quote_ucredits more than it already owes. */
void
inf_job_renew_quote (InfJob *job, guint64 quote_ucredits)
{
  job->max_cost_ucredits = inf_credits_round_up (
      add (add (sum_owed (job->past_hosts), sum_owed (job->run.hosts)), quote_ucredits));
}

/* Returns the part of the maximum cost that is neither paid nor promised. */
guint64
inf_job_get_budget_ucredits (const InfJob *job)
{
  guint64 owed_ucredits = add (sum_owed (job->past_hosts), sum_owed (job->run.hosts));

  return job->max_cost_ucredits - MIN (owed_ucredits, job->max_cost_ucredits);
}

/* Vouchers count whole milliseconds. */
guint64
inf_job_host_get_cost_ucredits (const InfJobHost *host, gint64 time_us)
{
  return scale (host->price_ucredits, scale ((guint64)time_us, 1, 1000), 1000);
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
  guint64 needed = add (sum_owed (job->past_hosts), inf_run_get_max_cost_ucredits (&job->run));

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
  guint64 rate_ucredits = inf_run_get_price_ucredits (run);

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

/* Returns whether the job waits for more credits when they run out, instead of failing. */
gboolean
inf_job_pauses_for_credits (const InfJob *job)
{
  return inf_job_is_prepaid (job) && inf_job_spec_resumes (job->spec);
}

/**
 * inf_run_get_price_ucredits:
 *
 * Returns: the combined price of the leased hosts, in micro-credits per second
 */
guint64
inf_run_get_price_ucredits (const InfRun *run)
{
  guint64 price_ucredits = 0;

  for (guint i = 0; i < run->hosts->len; i++)
    {
      const InfJobHost *host = run->hosts->pdata[i];
      if (host->lease >= INF_JOB_LEASE_HELD
          && !g_uint64_checked_add (&price_ucredits, price_ucredits, host->price_ucredits))
        return G_MAXUINT64;
    }
  return price_ucredits;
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

/* Keeps the lease of @host, which has no bill yet, and warns once for all those of its node. */
static void
add_unbilled (InfJob *job, const InfJobHost *host, guint batch)
{
  InfJobHost *unbilled = inf_record_copy (&inf_job_host_type, host);
  guint64 reserved_ucredits = host->spent_ucredits;

  unbilled->run_number = batch;
  g_ptr_array_add (job->past_hosts, unbilled);
  for (guint i = 0; i < job->past_hosts->len; i++)
    {
      const InfJobHost *other = job->past_hosts->pdata[i];

      if (inf_peer_id_equal (&other->peer_id, &host->peer_id))
        reserved_ucredits
            += other->promised_ucredits - MIN (other->spent_ucredits, other->promised_ucredits);
    }
  inf_run_remove_missing_bill (&job->run, host);
  inf_run_add_missing_bill (&job->run, host, reserved_ucredits);
}

/* An array has too many runs to list all their hosts. */
static void
add_to_totals (InfJob *job, InfJobHost *host, guint batch)
{
  if (host->promised_ucredits > 0)
    add_unbilled (job, host, batch);
  else if (host->spent_ucredits > 0)
    {
      InfJobHost *total = inf_job_host_get_total (job->past_hosts, host);

      total->spent_ucredits += host->spent_ucredits;
      total->price_ucredits = host->price_ucredits;
    }
  inf_job_host_set_paid (host, 0);
}

/* Adds the time for which the job's ended run has run to that of the earlier ones. */
void
inf_job_take_running_time (InfJob *job)
{
  gint64 run_us = 0;

  for (guint i = 0; i < job->run.hosts->len; i++)
    {
      const InfJobHost *host = job->run.hosts->pdata[i];

      run_us = MAX (run_us, host->run_us);
    }
  job->earlier_us = MIN (job->earlier_us + run_us, (gint64)INF_JOB_SPEC_MAX_TIME_US);
}

/* Moves the cost and resource use of the ended @run to @job. A second call has no effect. */
void
inf_job_take_cost (InfJob *job, InfRun *run)
{
  if (!inf_run_is_batch (run))
    inf_job_take_running_time (job);
  inf_resource_use_add (&job->resources, &run->resources);
  run->resources = (InfResourceUse){ 0 };
  for (guint i = 0; i < run->hosts->len; i++)
    {
      InfJobHost *host = run->hosts->pdata[i];

      /* Only a held lease is needed, and these would fill the record after many runs. */
      g_clear_pointer (&host->signed_lease, g_bytes_unref);
      if (inf_run_is_batch (run))
        add_to_totals (job, host, run->batch.number);
      else
        g_ptr_array_add (job->past_hosts, g_ptr_array_steal_index (run->hosts, i--));
    }
  prune_past_hosts (job);
}
