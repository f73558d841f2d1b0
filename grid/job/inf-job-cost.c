#include "grid/job/inf-job-private.h"

/* Computes a job's actual and worst-case cost. */

static guint64
sum_spent (GPtrArray *hosts)
{
  guint64 sum = 0;

  for (guint i = 0; i < hosts->len; i++)
    sum += ((InfJobHost *)hosts->pdata[i])->spent_ucredits;
  return sum;
}

static void
set_paid (GPtrArray *hosts, guint round, const InfPeerId *peer_id, guint64 ucredits)
{
  for (guint i = 0; i < hosts->len; i++)
    {
      InfJobHost *host = hosts->pdata[i];
      if (host->round == round && inf_peer_id_equal (&host->peer_id, peer_id))
        host->spent_ucredits = ucredits;
    }
}

/**
 * inf_job_set_paid:
 * @round: the number of the plan (choice of hosts) in which @peer_id was leased
 * @ucredits: the amount last promised to the host, which may exceed the cost of the time used
 *
 * Records the final payment for a lease that was closed without the host's confirmation. The job
 * may already be finished.
 */
void
inf_job_set_paid (InfJob *job, guint round, const InfPeerId *peer_id, guint64 ucredits)
{
  set_paid (job->hosts, round, peer_id, ucredits);
  set_paid (job->past_hosts, round, peer_id, ucredits);
}

/**
 * inf_job_get_spent_ucredits:
 *
 * Returns: the total paid to all hosts in all attempts
 */
guint64
inf_job_get_spent_ucredits (const InfJob *job)
{
  return sum_spent (job->hosts) + sum_spent (job->past_hosts);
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
  return sum_spent_on (job->hosts, peer_id) + sum_spent_on (job->past_hosts, peer_id);
}

/* Returns the rate of @host, or its mean over the paid time if other attempts had other rates. */
guint64
inf_job_get_mean_rate_ucredits (const InfJob *job, const InfJobHost *host)
{
  double paid_s = 0;

  for (guint i = 0; i < job->hosts->len + job->past_hosts->len; i++)
    {
      const InfJobHost *other = i < job->hosts->len ? job->hosts->pdata[i]
                                                    : job->past_hosts->pdata[i - job->hosts->len];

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

  for (guint i = 0; i < job->hosts->len; i++)
    g_ptr_array_add (listed, job->hosts->pdata[i]);
  for (guint i = 0; i < job->past_hosts->len; i++)
    {
      InfJobHost *host = job->past_hosts->pdata[i];
      if (host->spent_ucredits > 0 && !is_listed (listed, host))
        g_ptr_array_add (listed, host);
    }
  return listed;
}

/* Returns: the cost of @n_attempts that reach the time limit, and of @n_software_retries that end
 * just in time to be retried */
static guint64
sum_attempts (const InfJobSpec *spec, guint64 attempt_ucredits, guint n_attempts,
              guint n_software_retries)
{
  __extension__ typedef unsigned __int128 Wide;
  Wide limit_us = (Wide)MAX (spec->time_limit_us, INF_JOB_MAX_SOFTWARE_RUN_US);
  Wide sum = (Wide)attempt_ucredits * n_attempts;

  if (inf_job_spec_can_add_software (spec))
    sum += ((Wide)attempt_ucredits * INF_JOB_MAX_SOFTWARE_RUN_US + limit_us - 1) / limit_us
           * n_software_retries;
  return (guint64)MIN (sum, G_MAXINT64);
}

/**
 * inf_job_spec_get_worst_case_ucredits:
 * @attempt_ucredits: the cost of the planned hosts for the whole time limit
 *
 * Returns: the maximum total cost of a job that has not started, including all its retries
 */
guint64
inf_job_spec_get_worst_case_ucredits (const InfJobSpec *spec, guint64 attempt_ucredits)
{
  return sum_attempts (spec, attempt_ucredits, spec->retries + 1, INF_JOB_MAX_SOFTWARE_RETRIES);
}

/**
 * inf_job_get_worst_case_ucredits:
 *
 * Returns: the maximum total cost of all past and remaining attempts, or 0 before the first plan
 */
guint64
inf_job_get_worst_case_ucredits (const InfJob *job)
{
  guint attempt = job->attempt - job->n_software_retries;
  guint n_left = job->spec->retries + 2 - MIN (attempt, job->spec->retries + 1);
  guint n_software_left
      = INF_JOB_MAX_SOFTWARE_RETRIES - MIN (job->n_software_retries, INF_JOB_MAX_SOFTWARE_RETRIES);
  guint64 left = sum_attempts (job->spec, job->worst_case_ucredits, n_left, n_software_left), all;

  if (job->state >= INF_JOB_SAVING)
    return inf_job_get_spent_ucredits (job);
  return g_uint64_checked_add (&all, left, sum_spent (job->past_hosts)) ? all : G_MAXUINT64;
}

/**
 * inf_job_get_price_ucredits:
 *
 * Returns: the combined price of the leased hosts, in micro-credits per second
 */
guint64
inf_job_get_price_ucredits (const InfJob *job)
{
  guint64 price_ucredits = 0;

  for (guint i = 0; i < job->hosts->len; i++)
    {
      const InfJobHost *host = job->hosts->pdata[i];
      if (host->lease >= INF_JOB_LEASE_HELD
          && !g_uint64_checked_add (&price_ucredits, price_ucredits, host->price_ucredits))
        return G_MAXUINT64;
    }
  return price_ucredits;
}
