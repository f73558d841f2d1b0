#include "grid/submit/array/inf-array-placer.h"

#include "common/inf-backoff.h"
#include "grid/lease/inf-lease-times.h"
#include "grid/lease/inf-price.h"
#include "grid/submit/plan/inf-job-planner.h"

/* How long a slot starts new tasks while the submitter is off. */
#define MAX_UNATTENDED_US (12 * G_TIME_SPAN_HOUR)
/* A lost host keeps its reservation for a week, so leases allow only for tasks that take this many
 * times as long as the longest so far. */
#define LEASE_PER_LONGEST 4
/* A host also needs space for its cached copy of each input, and for the outputs. */
#define DISK_PER_INPUT 3
#define UNKNOWN_DISK_MIB 4096

static const InfBackoff busy_backoff
    = { .first_us = 250 * G_TIME_SPAN_MILLISECOND, .factor = 2, .max_us = 15 * G_TIME_SPAN_SECOND };
static const InfBackoff failure_backoff
    = { .first_us = 2 * G_TIME_SPAN_SECOND, .factor = 2, .max_us = 10 * G_TIME_SPAN_MINUTE };

/* A host that is avoided for now. */
typedef struct
{
  InfError code; /* as in #InfScheduleJob */
  guint n_retries;
  gint64 until_us;
} Refusal;

/* @array and its @batches (of #InfBatch) must outlive @self. */
void
inf_array_placer_init (InfArrayPlacer *self, InfJob *array, GPtrArray *batches)
{
  *self = (InfArrayPlacer){ .array = array, .batches = batches };
  self->bad_hosts = inf_bad_hosts_new (array, batches);
  self->refusals = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
}

void
inf_array_placer_clear (InfArrayPlacer *self)
{
  inf_bad_hosts_free (self->bad_hosts);
  g_hash_table_unref (self->refusals);
  inf_record_unref (self->setback);
}

/* Keeps new batches off @host for a while. Returns whether @host was not being avoided yet. */
static gboolean
avoid (InfArrayPlacer *self, const InfPeerId *host, InfError code)
{
  const InfBackoff *backoff = code == INF_ERROR_BUSY ? &busy_backoff : &failure_backoff;
  Refusal *refusal = g_hash_table_lookup (self->refusals, host);
  gint64 now_us = g_get_monotonic_time ();

  /* The first failure of a host that was only busy starts the count again. */
  if (!refusal || (refusal->code == INF_ERROR_BUSY && code != INF_ERROR_BUSY))
    {
      refusal = g_new0 (Refusal, 1);
      g_hash_table_insert (self->refusals, inf_peer_id_copy (host), refusal);
    }
  /* All batches on a host tend to fail together. */
  if (now_us < refusal->until_us)
    return FALSE;
  refusal->code = code;
  refusal->until_us = now_us + inf_backoff_get_delay_us (backoff, refusal->n_retries);
  refusal->n_retries++;
  return TRUE;
}

static gboolean
is_failed_transfer_or_check (const InfCause *cause)
{
  return inf_cause_is (cause, INF_CAUSE_STAGING_FAILED)
         || inf_cause_is (cause, INF_CAUSE_CHECKING_FAILED)
         || inf_cause_is (cause, INF_CAUSE_COLLECTING_FAILED);
}

/* Avoids the hosts that made @batch end without a result, for longer each time. */
void
inf_array_placer_note_end (InfArrayPlacer *self, const InfBatch *batch)
{
  const GPtrArray *hosts = batch->run->hosts;
  const InfCause *cause = inf_retry_policy_get_setback (batch->run);
  gboolean has_committed = batch->n_committed > 0 && !batch->report.is_invalid;

  if (has_committed)
    self->n_failures = 0;
  if (inf_cause_is (cause, INF_CAUSE_OUT_OF_CREDITS))
    self->unfunded_us = MAX (self->unfunded_us, batch->report.interrupted_us);
  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];
      InfJobFault fault = inf_retry_policy_judge_host (batch->run, host);

      if (has_committed)
        g_hash_table_remove (self->refusals, &host->peer_id);
      else if (batch->report.is_invalid)
        avoid (self, &host->peer_id, INF_ERROR_REFUSED);
      else if (fault == INF_JOB_FAULT_FAILED)
        {
          gboolean is_new_failure = avoid (self, &host->peer_id, INF_ERROR_REFUSED);

          if (is_new_failure && is_failed_transfer_or_check (cause))
            self->n_failures++;
          inf_record_unref (self->setback);
          self->setback = inf_cause_copy (cause);
        }
      else if (fault == INF_JOB_FAULT_BUSY)
        avoid (self, &host->peer_id, INF_ERROR_BUSY);
    }
}

/* Returns the length of a lease in which one task can reach its time limit, before the lease's own
 * grace period begins. */
gint64
inf_array_get_task_lease_us (const InfJobSpec *spec)
{
  gint64 limit_us = (gint64)spec->time_limit_us;

  return MIN (limit_us + 2 * inf_job_grace_us (limit_us) + 2 * G_TIME_SPAN_SECOND,
              (gint64)INF_JOB_SPEC_MAX_TIME_US);
}

/* Returns the shortest time for which a batch may be funded. It must be able to finish a task, or
 * it would only waste credits. */
static gint64
get_min_funded_us (const InfArrayPlacer *self)
{
  gint64 task_us = MAX (self->mean_us, self->unfunded_us);
  gint64 wanted_us = MAX (INF_PLAN_MIN_FUNDED_US, 2 * task_us);

  return MIN (wanted_us, inf_array_get_task_lease_us (self->array->spec));
}

static guint64
get_cost_ucredits (const InfPlan *plan, gint64 time_us)
{
  guint64 sum = 0;

  for (guint i = 0; i < plan->hosts->len; i++)
    {
      const InfPlanHost *host = plan->hosts->pdata[i];
      guint64 cost = inf_price_cost (host->price_ucredits, inf_price_served_ms (time_us));

      sum = inf_ucredits_add (sum, cost);
    }
  return sum;
}

/* Returns the unspent credits of the batches' leases that are in the state @lease. Adds the prices
 * of those that are working to @rate_ucredits (nullable). */
static guint64
sum_funded_ucredits (const InfArrayPlacer *self, InfJobLease lease, guint64 *rate_ucredits)
{
  guint64 sum = 0;

  for (guint i = 0; i < self->batches->len; i++)
    {
      const InfBatch *batch = self->batches->pdata[i];

      for (guint k = 0; k < batch->run->hosts->len; k++)
        {
          const InfJobHost *host = batch->run->hosts->pdata[k];
          guint64 funded
              = inf_price_cost (host->price_ucredits, inf_price_served_ms (batch->run->funded_us));

          if (host->lease != lease)
            continue;
          sum = inf_ucredits_add (sum, funded - MIN (host->spent_ucredits, funded));
          if (rate_ucredits && inf_batch_is_working (batch))
            *rate_ucredits = inf_ucredits_add (*rate_ucredits, host->price_ucredits);
        }
    }
  return sum;
}

static void
add_refuser (InfScheduleJob *job, const InfPeerId *host, InfError code)
{
  g_hash_table_insert (job->refusers, inf_peer_id_copy (host), GINT_TO_POINTER (code));
}

/* A host that resumes or returns offers its free slots before its batches have reported. It must
 * not be given their tasks again. */
static void
avoid_silent_hosts (InfArrayPlacer *self, InfScheduleJob *job)
{
  for (guint i = 0; i < self->batches->len; i++)
    {
      const InfBatch *batch = self->batches->pdata[i];
      const InfJobHost *host
          = inf_run_get_suspended_host (batch->run) ?: inf_run_get_silent_host (batch->run);

      if (host)
        add_refuser (job, &host->peer_id, INF_ERROR_BUSY);
    }
}

/* Replaces the refusers of @job with the hosts that are silent, avoided or suspect. */
static void
set_refusers (InfArrayPlacer *self, InfScheduleJob *job)
{
  const GPtrArray *hosts = self->array->tasks.hosts;
  GHashTableIter iter;
  gpointer peer_id;
  Refusal *refusal;

  g_clear_pointer (&job->refusers, g_hash_table_unref);
  job->refusers = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, NULL);
  avoid_silent_hosts (self, job);
  g_hash_table_iter_init (&iter, self->refusals);
  while (g_hash_table_iter_next (&iter, &peer_id, (gpointer *)&refusal))
    if (g_get_monotonic_time () < refusal->until_us)
      add_refuser (job, peer_id, refusal->code);
  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];

      if (inf_bad_hosts_is_suspect (self->bad_hosts, i + 1))
        add_refuser (job, &host->peer_id, INF_ERROR_REFUSED);
    }
}

/**
 * inf_array_placer_place:
 * @job: has the request for one task; the rest is filled in
 * @ret_refusal: (out) (transfer full) (nullable): why there are fewer plans than @pool could use
 *
 * Returns: (transfer full) (element-type InfPlan): the hosts of each batch that can start now
 */
GPtrArray *
inf_array_placer_place (InfArrayPlacer *self, InfSchedule *schedule, InfScheduleJob *job,
                        const InfTaskPool *pool, InfPlan **ret_refusal)
{
  GPtrArray *plans = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_plan_unref);
  guint64 budget_ucredits = inf_job_get_budget_ucredits (self->array);
  guint64 requested_ucredits = MIN (job->request.balance_ucredits,
                                    sum_funded_ucredits (self, INF_JOB_LEASE_REQUESTED, NULL));

  job->is_array = TRUE;
  job->prefers_others = inf_job_is_prepaid (self->array);
  job->expected_us = G_TIME_SPAN_MINUTE + (self->longest_us ?: job->request.time_limit_us);
  job->request.min_run_us = get_min_funded_us (self);
  job->request.time_limit_us = job->request.min_run_us;
  job->request.balance_ucredits -= requested_ucredits;
  job->request.reserved_ucredits += requested_ucredits;
  set_refusers (self, job);

  while (plans->len < pool->n_wanted + pool->n_repeats)
    {
      /* The remaining plans repeat overdue tasks, which is no use on the slow hosts themselves. */
      if (plans->len == pool->n_wanted)
        for (guint i = 0; i < pool->slow_hosts->len; i++)
          add_refuser (job, pool->slow_hosts->pdata[i], INF_ERROR_REFUSED);
      g_autoptr (InfPlan) plan = inf_schedule_place (schedule, job);
      /* A new array waits for the hosts' offers, so that its first shares are even. */
      if (!plan)
        g_ptr_array_set_size (plans, 0);
      if (!plan || !inf_plan_is_possible (plan))
        {
          *ret_refusal = g_steal_pointer (&plan);
          break;
        }
      guint64 cost_ucredits
          = get_cost_ucredits (plan, inf_array_get_task_lease_us (self->array->spec));
      /* The submitter's own slots cost nothing. */
      if (cost_ucredits > budget_ucredits && job->prefers_others)
        {
          job->prefers_others = FALSE;
          continue;
        }
      if (cost_ucredits > budget_ucredits)
        {
          *ret_refusal = inf_plan_new_busy (&(InfCause){ .code = INF_CAUSE_ABOVE_MAX_COST,
                                                         .other = self->array->name,
                                                         .free_ucredits = budget_ucredits,
                                                         .needed_ucredits = cost_ucredits });
          break;
        }
      budget_ucredits -= cost_ucredits;
      g_ptr_array_add (plans, g_steal_pointer (&plan));
    }
  return plans;
}

/* Returns whether @submitter is one of the hosts of @plan. */
gboolean
inf_array_plan_is_own (const InfPlan *plan, const InfPeerId *submitter)
{
  for (guint i = 0; i < plan->hosts->len; i++)
    if (inf_peer_id_equal (&((const InfPlanHost *)plan->hosts->pdata[i])->id, submitter))
      return TRUE;
  return FALSE;
}

static int
compare_own_first (gconstpointer a, gconstpointer b, gpointer submitter)
{
  return inf_array_plan_is_own (*(InfPlan *const *)b, submitter)
         - inf_array_plan_is_own (*(InfPlan *const *)a, submitter);
}

/* Returns whether tasks that fit on the submitter would also fit on other nodes, even if those are
 * now busy, paused or offline. */
static gboolean
fits_other_host (const InfArrayPlacer *self, const InfJobContext *context)
{
  g_auto (InfJobPlanner) planner = { 0 };

  inf_job_planner_init (&planner, context);
  InfPlanRequest request
      = inf_job_planner_make_request (&planner, self->array->spec, self->array->findings);
  if (request.hosts && request.hosts[0])
    return request.hosts[1] != NULL;
  /* A submitted job avoids the submitter whenever it fits elsewhere. */
  request.is_prepaid = TRUE;
  return inf_plan_should_avoid_submitter (&request, planner.candidates, planner.n_candidates);
}

/**
 * inf_array_placer_share:
 * @plans: from inf_array_placer_place(), and not empty
 *
 * Prepares @plans and @pool so that a submitted array continues while the submitter is off. The
 * plans on the submitter come first, and the others then divide all remaining tasks.
 *
 * Returns: whether the plans on the submitter must use inf_task_pool_take_few()
 */
gboolean
inf_array_placer_share (InfArrayPlacer *self, const InfJobContext *context, GPtrArray *plans,
                        InfTaskPool *pool)
{
  const InfPeerId *submitter = inf_keypair_get_peer_id (context->keypair);

  if (!inf_job_is_prepaid (self->array))
    return FALSE;
  g_ptr_array_sort_with_data (plans, compare_own_first, (gpointer)submitter);
  if (!inf_array_plan_is_own (plans->pdata[plans->len - 1], submitter))
    {
      /* With a limit of one, the other batch is about to be discarded. */
      if (pool->max_running != 1)
        inf_task_pool_reclaim (pool, submitter);
      return TRUE;
    }
  for (guint i = 0; i < self->batches->len; i++)
    {
      const InfBatch *batch = self->batches->pdata[i];

      if (inf_batch_is_working (batch) && !inf_run_get_host (batch->run, submitter))
        return TRUE;
    }
  /* A host that becomes free takes over the backlog. But under a limit of running tasks, it can
   * start a batch only when another one has ended. */
  return pool->max_running > 0 && fits_other_host (self, context);
}

/* Returns for how long @ucredits pay @rate_ucredits per second. The result is in whole seconds,
 * which avoids the rounding of each host's cost. */
static gint64
get_affordable_us (guint64 ucredits, guint64 rate_ucredits)
{
  const guint64 max_s = INF_JOB_SPEC_MAX_TIME_US / G_USEC_PER_SEC;
  guint64 time_s = max_s;

  if (rate_ucredits > 0)
    time_s = MIN (ucredits / rate_ucredits, max_s);
  return (gint64)time_s * G_USEC_PER_SEC;
}

/* Returns how long a batch of @n_tasks may take, if the first of them needs @first_us. */
static gint64
get_batch_limit_us (const InfArrayPlacer *self, guint n_tasks, gint64 first_us)
{
  gint64 next_us = first_us;

  g_assert (n_tasks > 0);
  if (self->longest_us > 0)
    next_us = MIN (LEASE_PER_LONGEST * self->longest_us + G_TIME_SPAN_SECOND, first_us);
  gint64 others_us = MIN ((n_tasks - 1) * next_us, MAX_UNATTENDED_US);
  return MIN (first_us + others_us, (gint64)INF_JOB_SPEC_MAX_TIME_US);
}

/**
 * inf_array_placer_fund:
 * @plans: from inf_array_placer_place(). Those before @index have become batches, or were dropped
 * @n_tasks: the length of the list for the plan at @index
 *
 * Sets the maximum cost and the reservation of that plan. The array reserves at most half of the
 * credits, and pays all its slots for the same time.
 *
 * Returns: the batch's time limit
 */
gint64
inf_array_placer_fund (InfArrayPlacer *self, GPtrArray *plans, guint index, guint n_tasks,
                       guint64 balance_ucredits)
{
  InfPlan *plan = plans->pdata[index];
  gint64 first_us = inf_array_get_task_lease_us (self->array->spec);
  gint64 limit_us = get_batch_limit_us (self, n_tasks, first_us);
  guint64 new_rate = 0;

  plan->funded_us = limit_us;
  if (plan->price_per_second_ucredits == 0)
    return limit_us;
  for (guint i = index; i < plans->len; i++)
    {
      const InfPlan *unfunded = plans->pdata[i];

      new_rate = inf_ucredits_add (new_rate, unfunded->price_per_second_ucredits);
    }
  guint64 total_rate = new_rate;
  guint64 held = sum_funded_ucredits (self, INF_JOB_LEASE_HELD, &total_rate);
  guint64 requested = sum_funded_ucredits (self, INF_JOB_LEASE_REQUESTED, &total_rate);
  guint64 half_ucredits = inf_ucredits_add (balance_ucredits, held) / 2;
  guint64 free_ucredits = balance_ucredits - MIN (requested, balance_ucredits);
  gint64 share_us = MIN (get_affordable_us (half_ucredits, total_rate),
                         get_affordable_us (free_ucredits, new_rate));
  /* Half of the budget is left for hosts that join, or that replace lost ones. */
  gint64 budget_us = get_affordable_us (inf_job_get_budget_ucredits (self->array) / 2, new_rate);

  limit_us = CLAMP (budget_us, first_us, limit_us);
  plan->worst_case_ucredits = get_cost_ucredits (plan, limit_us);
  plan->funded_us = CLAMP (share_us, get_min_funded_us (self), limit_us);
  for (guint i = 0; i < plan->hosts->len; i++)
    {
      InfPlanHost *host = plan->hosts->pdata[i];

      host->escrow_ucredits
          = inf_price_cost (host->price_ucredits, inf_price_served_ms (plan->funded_us));
    }
  return limit_us;
}

/* Returns how much of the tasks' own files @slots of @host (nullable) can hold. */
static guint64
get_space_bytes (const InfPeerInfo *host, guint slots)
{
  if (!host)
    return 0;
  guint64 disk_mib = host->disk_mib ?: UNKNOWN_DISK_MIB;
  guint64 usable_bytes = (disk_mib << 20) / DISK_PER_INPUT;
  return usable_bytes / MAX (host->slots_total, slots) * slots;
}

/* Returns how much of the tasks' own files the first host of @plan can hold. Its disk may be fuller
 * than its limit suggests, so it gets less after each failure. */
guint64
inf_array_placer_get_space_bytes (InfArrayPlacer *self, InfGossip *gossip, const InfPlan *plan)
{
  const InfPlanHost *first = plan->hosts->pdata[0];
  const Refusal *refusal = g_hash_table_lookup (self->refusals, &first->id);
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (gossip, &first->id);
  guint64 space_bytes = get_space_bytes (info, first->slots);

  if (!refusal || refusal->code == INF_ERROR_BUSY)
    return space_bytes;
  /* Each failure divides it by 4. A shift by 64 bits would be undefined. */
  return space_bytes >> MIN (2 * refusal->n_retries, 63);
}

/* Returns whether the submitter's own slots could take part in @request if they were idle. */
static gboolean
can_use_submitter (const InfJobPlanner *planner, const InfPlanRequest *request)
{
  for (guint i = 0; i < planner->n_candidates; i++)
    {
      InfPlanCandidate node = planner->candidates[i];

      node.slots_free = node.slots_total;
      if (node.is_self)
        return inf_plan_can_use (request, &node);
    }
  return FALSE;
}

/* Estimates in @plan, which is for one task, how much of the array runs while this node is off. */
void
inf_array_estimate_absence (const InfJobContext *context, const InfJobSpec *spec,
                            const InfJobFindings *findings, InfPlan *plan)
{
  g_auto (InfJobPlanner) planner = { 0 };
  g_auto (InfArrayRange) range = { 0 };
  guint64 task_slots = 0;
  guint64 n_other_slots = 0;
  guint64 rate_ucredits = 0;

  if (!inf_array_range_parse_or_all (&range, spec->array, findings->n_tasks, NULL))
    return;
  for (guint i = 0; i < plan->hosts->len; i++)
    task_slots += ((InfPlanHost *)plan->hosts->pdata[i])->slots;
  guint64 n_slots = task_slots * MIN (range.max_running ?: G_MAXUINT, findings->n_tasks);
  inf_job_planner_init (&planner, context);
  InfPlanRequest request = inf_job_planner_make_request (&planner, spec, findings);
  /* Tasks that run on the submitter's slots don't show that a busy host has got its share. */
  gboolean counts_busy_slots = !can_use_submitter (&planner, &request);
  for (guint i = 0; i < planner.n_candidates; i++)
    {
      InfPlanCandidate *node = &planner.candidates[i];

      if (counts_busy_slots)
        node->slots_free = node->slots_total;
      guint slots = (guint)MIN (MIN (node->slots_free, node->slots_total), n_slots);
      if (slots == 0 || node->is_self || !inf_plan_can_use (&request, node))
        continue;
      n_slots -= slots;
      n_other_slots += slots;
      rate_ucredits
          = inf_ucredits_add (rate_ucredits, node->price_ucredits / node->slots_total * slots);
      plan->unattended_bytes += get_space_bytes (planner.peers->pdata[i], slots);
      plan->unattended_us = MIN (get_affordable_us (request.balance_ucredits / 2, rate_ucredits),
                                 MAX_UNATTENDED_US);
    }
  if (n_other_slots < task_slots)
    plan->unattended_us = 0;
}
