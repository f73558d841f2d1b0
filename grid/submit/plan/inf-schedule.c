#include "grid/submit/plan/inf-schedule.h"

/* One scheduling pass over a submitter's queue, without I/O. The caller adds hosts and leases,
 * then places the jobs, oldest first. Each job gets either hosts or a reason to wait.
 *
 * A job that must wait reserves slots from the earliest time at which it could start. A later
 * job starts only if it ends before then or does not use those slots. This is backfilling (Lifka
 * 1995, "The ANL/IBM SP scheduling system"). All times are relative to now. */

/* Limits the cost of one scheduler run. Once this many different jobs are waiting, the jobs
 * behind them that wait for hosts are not considered. */
#define MAX_WAITERS 16
/* A job joins the waitlists of the hosts it needs, plus at most this many others. The limit
 * exists because each waitlist entry needs an open connection. */
#define MAX_SPARE_HOSTS 32

typedef struct
{
  guint slots;
  guint64 memory_bytes;
  guint gpus;
  gint64 time_us;             /* when a lease ends, or a reservation begins */
  const InfScheduleJob *heir; /* may use the slots of this lease; or NULL */
} Booking;

typedef struct
{
  const InfPlanCandidate *candidate;
  guint share;    /* slots that other submitters have not leased or reserved */
  guint own_gpus; /* of the leases from before this pass */
  gboolean has_offered;
  InfCause *holder;             /* may be NULL */
  GArray *leases;               /* the Booking entries on this host */
  GArray *reservations;         /* the Booking entries on this host */
  GPtrArray *unreachable_hosts; /* each Host that this host cannot reach */
  const InfScheduleJob *waiter;
  guint wanted_slots;
  guint64 cached_bytes; /* of the schedule's @sample */
} Host;

/* A job that cannot start, with the plan to reuse for identical jobs. */
typedef struct
{
  const InfScheduleJob *job;
  InfPlan *plan;
} CachedPlan;

struct _InfSchedule
{
  Host *hosts;
  guint n_hosts;
  GHashTable *by_id;    /* InfPeerId → Host */
  GArray *cached_plans; /* CachedPlan for each job that cannot start */
  InfPlan *behind_earlier_jobs;
  guint n_waiters;
  gboolean awaits_offers;         /* whether a job waits for a host that may in fact be free */
  guint64 escrow_ucredits;        /* credits to reserve for the jobs placed so far */
  const InfSentFiles *sent_files; /* or NULL */
  gint64 now_unix_us;
  GBytes *sample; /* of the job that was last placed, or NULL */
};

/**
 * inf_schedule_new:
 * @candidates: (array length=n_candidates): every known node; must outlive the schedule
 *
 * Returns: (transfer full): an empty schedule
 */
InfSchedule *
inf_schedule_new (const InfPlanCandidate *candidates, guint n_candidates)
{
  InfSchedule *self = g_new0 (InfSchedule, 1);

  self->hosts = g_new0 (Host, n_candidates);
  self->n_hosts = n_candidates;
  self->by_id = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);
  self->cached_plans = g_array_new (FALSE, FALSE, sizeof (CachedPlan));
  self->behind_earlier_jobs = inf_plan_new_busy (&(InfCause){ INF_CAUSE_BEHIND_EARLIER_JOBS });
  for (guint i = 0; i < n_candidates; i++)
    {
      self->hosts[i] = (Host){
        .candidate = &candidates[i],
        .share = candidates[i].slots_free,
        .leases = g_array_new (FALSE, FALSE, sizeof (Booking)),
        .reservations = g_array_new (FALSE, FALSE, sizeof (Booking)),
        .unreachable_hosts = g_ptr_array_new (),
      };
      g_hash_table_insert (self->by_id, (gpointer)&candidates[i].id, &self->hosts[i]);
    }
  return self;
}

void
inf_schedule_free (InfSchedule *schedule)
{
  if (!schedule)
    return;
  for (guint i = 0; i < schedule->n_hosts; i++)
    {
      inf_record_unref (schedule->hosts[i].holder);
      g_array_unref (schedule->hosts[i].leases);
      g_array_unref (schedule->hosts[i].reservations);
      g_ptr_array_unref (schedule->hosts[i].unreachable_hosts);
    }
  for (guint i = 0; i < schedule->cached_plans->len; i++)
    inf_plan_unref (g_array_index (schedule->cached_plans, CachedPlan, i).plan);
  inf_plan_unref (schedule->behind_earlier_jobs);
  g_array_unref (schedule->cached_plans);
  g_hash_table_unref (schedule->by_id);
  g_free (schedule->hosts);
  g_free (schedule);
}

/* Lets jobs prefer the hosts that have their files. @sent_files must outlive @schedule. */
void
inf_schedule_set_sent_files (InfSchedule *schedule, const InfSentFiles *sent_files,
                             gint64 now_unix_us)
{
  schedule->sent_files = sent_files;
  schedule->now_unix_us = now_unix_us;
}

/**
 * inf_schedule_set_share:
 * @share: the number of slots that @host has offered to this node (see #InfSlotOffer)
 * @holder: (nullable): the job there that must end first
 *
 * Records a host's offer, which is more recent than the free slots known from gossip. Must be
 * called before any job is placed.
 */
void
inf_schedule_set_share (InfSchedule *schedule, const InfPeerId *host, guint share, InfCause *holder)
{
  Host *found = g_hash_table_lookup (schedule->by_id, host);

  if (!found)
    return;
  found->share = MIN (share, found->candidate->slots_total);
  found->has_offered = TRUE;
  inf_record_unref (found->holder);
  found->holder = holder ? inf_record_ref (holder) : NULL;
}

/* Adds a lease or reservation to @bookings. A job without a memory request gets a share of the
 * host's memory in proportion to its slots. */
static void
add_booking (Host *host, GArray *bookings, guint slots, guint64 memory_bytes, guint gpus,
             gint64 time_us)
{
  Booking booking = { slots, memory_bytes, gpus, time_us };

  if (memory_bytes == 0)
    booking.memory_bytes
        = host->candidate->memory_bytes / MAX (host->candidate->slots_total, 1) * slots;
  g_array_append_val (bookings, booking);
}

/**
 * inf_schedule_add_lease:
 * @memory_bytes: 0 for a share in proportion to @slots
 * @left_us: the expected remaining time; an overdue lease is assumed to end at any moment
 *
 * Adds a lease that this submitter holds or has requested. Must be called before any job is placed.
 */
void
inf_schedule_add_lease (InfSchedule *schedule, const InfPeerId *host, guint slots,
                        guint64 memory_bytes, guint gpus, gint64 left_us)
{
  Host *found = g_hash_table_lookup (schedule->by_id, host);

  if (!found)
    return;
  add_booking (found, found->leases, slots, memory_bytes, gpus, MAX (left_us, 1));
  found->own_gpus += gpus;
  if (!found->has_offered)
    found->share = MIN (found->share + slots, found->candidate->slots_total);
}

/* Lets @job, and no other, use the slots of the lease that was last added on @host. */
void
inf_schedule_yield_lease (InfSchedule *schedule, const InfPeerId *host, const InfScheduleJob *job)
{
  Host *found = g_hash_table_lookup (schedule->by_id, host);

  if (!found)
    return;
  g_assert (found->leases->len > 0);
  g_array_index (found->leases, Booking, found->leases->len - 1).heir = job;
}

/**
 * inf_schedule_add_unreachable_pair:
 *
 * Prevents any job from getting both hosts, because they cannot reach each other. Must be called
 * before any job is placed.
 */
void
inf_schedule_add_unreachable_pair (InfSchedule *schedule, const InfPeerId *one,
                                   const InfPeerId *other)
{
  Host *left = g_hash_table_lookup (schedule->by_id, one);
  Host *right = g_hash_table_lookup (schedule->by_id, other);

  if (!left || !right)
    return;
  g_ptr_array_add (left->unreachable_hosts, right);
  g_ptr_array_add (right->unreachable_hosts, left);
}

/* Returns the number of slots on @host that are available to @job at the time @taken.time_us.
 * The slots and memory in @taken, and those of leases that are still active then, are
 * unavailable. */
static guint
count_free_slots (const Host *host, const InfScheduleJob *job, Booking taken)
{
  guint64 total_bytes = host->candidate->memory_bytes;
  guint64 slot_bytes = total_bytes / MAX (host->candidate->slots_total, 1);

  for (guint i = 0; i < host->leases->len; i++)
    {
      const Booking *lease = &g_array_index (host->leases, Booking, i);

      if (lease->time_us <= taken.time_us || lease->heir == job)
        continue;
      taken.slots += lease->slots;
      taken.memory_bytes += lease->memory_bytes;
    }
  guint slots = host->share - MIN (host->share, taken.slots);
  guint64 free_bytes = total_bytes - MIN (total_bytes, taken.memory_bytes);
  if (slot_bytes == 0 || job->request.is_exclusive)
    return slots;
  if (job->request.memory_bytes > 0)
    return job->request.memory_bytes <= free_bytes ? slots : 0;
  return (guint)MIN (slots, free_bytes / (job->request.memory_per_slot_bytes ?: slot_bytes));
}

/* Likewise returns how many of the cards that suit @job are unavailable. Gossip does not say who
 * has a card, so this node's own leases explain as many of the busy ones as they can. */
static guint
count_taken_gpus (const Host *host, const InfScheduleJob *job, Booking taken)
{
  const InfGpuOffer *offer = &host->candidate->gpus;
  guint n_busy = inf_gpu_offer_count (offer, job->request.gpu_memory_bytes)
                 - inf_gpu_offer_count_free (offer, job->request.gpu_memory_bytes);

  for (guint i = 0; i < host->leases->len; i++)
    {
      const Booking *lease = &g_array_index (host->leases, Booking, i);

      if (lease->time_us > taken.time_us && lease->heir != job)
        taken.gpus += lease->gpus;
    }
  return taken.gpus + n_busy - MIN (n_busy, host->own_gpus);
}

typedef enum
{
  SLOTS_UNRESERVED, /* free now, and not reserved while this job runs */
  SLOTS_FREE,       /* free at a given time, if this node's leases end as expected */
  SLOTS_ALL,
} Slots;

static InfPlanCandidate
view_host (const Host *host, const InfScheduleJob *job, Slots which, gint64 time_us)
{
  InfPlanCandidate view = *host->candidate;

  view.cached_bytes = host->cached_bytes;
  view.slots_free = which == SLOTS_ALL
                        ? view.slots_total
                        : count_free_slots (host, job, (Booking){ .time_us = time_us });
  if (which != SLOTS_ALL && job->request.gpus > 0)
    view.gpus_taken = count_taken_gpus (host, job, (Booking){ .time_us = time_us });
  for (guint i = 0; which == SLOTS_UNRESERVED && i < host->reservations->len; i++)
    {
      Booking reserved = g_array_index (host->reservations, Booking, i);

      if (reserved.time_us >= job->expected_us)
        continue;
      /* An array's leases never all end at once, so it must leave the slots that are free now. */
      if (job->is_array)
        reserved.time_us = 0;
      view.slots_free = MIN (view.slots_free, count_free_slots (host, job, reserved));
      if (job->request.gpus > 0)
        view.gpus_taken = MAX (view.gpus_taken, count_taken_gpus (host, job, reserved));
    }
  int refusal = job->refusers ? GPOINTER_TO_INT (g_hash_table_lookup (job->refusers, &view.id)) : 0;
  view.has_failed = refusal == INF_ERROR_REFUSED;
  if (refusal == INF_ERROR_BUSY && which != SLOTS_ALL)
    view.slots_free = 0;
  return view;
}

static guint
count_planned_slots (const InfPlan *plan, const Host *host)
{
  for (guint i = 0; i < plan->hosts->len; i++)
    {
      const InfPlanHost *planned = plan->hosts->pdata[i];

      if (inf_peer_id_equal (&planned->id, &host->candidate->id))
        return planned->slots;
    }
  return 0;
}

/* Gossip can be seconds out of date, so only a host's offer proves that its slots are taken. */
static gboolean
may_have_more_slots (const Host *host)
{
  return !host->has_offered && host->share < host->candidate->slots_total;
}

/* If some hosts of @plan cannot reach each other, excludes the one with the most unreachable
 * peers. Returns whether a host was excluded. */
static gboolean
exclude_unreachable (InfSchedule *self, const InfPlan *plan, InfPlanCandidate *views)
{
  const Host *worst = NULL, *other = NULL;

  for (guint i = 0; i < plan->hosts->len; i++)
    {
      const Host *host
          = g_hash_table_lookup (self->by_id, &((InfPlanHost *)plan->hosts->pdata[i])->id);

      for (guint k = 0; k < host->unreachable_hosts->len; k++)
        if (count_planned_slots (plan, host->unreachable_hosts->pdata[k]) > 0
            && (!worst || host->unreachable_hosts->len >= worst->unreachable_hosts->len))
          {
            worst = host;
            other = host->unreachable_hosts->pdata[k];
          }
    }
  if (worst)
    views[worst - self->hosts].unreachable = other->candidate->name;
  return worst != NULL;
}

/* Chooses among @views, and marks those that it had to leave out as unreachable. */
static InfPlan *
plan_reachable (InfSchedule *self, const InfPlanRequest *request, InfPlanCandidate *views)
{
  while (TRUE)
    {
      g_autoptr (InfPlan) plan = inf_plan_new (request, views, self->n_hosts);

      if (!exclude_unreachable (self, plan, views))
        return g_steal_pointer (&plan);
    }
}

static InfPlan *
plan_with (InfSchedule *self, const InfScheduleJob *job, Slots which, gint64 time_us)
{
  g_autofree InfPlanCandidate *views = g_new (InfPlanCandidate, self->n_hosts);
  InfPlanRequest request = job->request;

  request.expected_us = job->expected_us;
  /* Nobody sees the causes from the search for the earliest start. */
  request.lists_all_unusable &= which != SLOTS_FREE;
  request.balance_ucredits -= MIN (request.balance_ucredits, self->escrow_ucredits);
  request.reserved_ucredits += self->escrow_ucredits;
  for (guint i = 0; i < self->n_hosts; i++)
    views[i] = view_host (&self->hosts[i], job, which, time_us);
  if (job->prefers_others && which == SLOTS_UNRESERVED && !request.needs_submitter)
    {
      InfPlanRequest elsewhere = request;
      g_autofree InfPlanCandidate *others = g_memdup2 (views, self->n_hosts * sizeof *views);

      elsewhere.avoids_submitter = TRUE;
      g_autoptr (InfPlan) plan = plan_reachable (self, &elsewhere, others);
      if (inf_plan_is_possible (plan))
        return g_steal_pointer (&plan);
    }
  return plan_reachable (self, &request, views);
}

static int
compare_bookings (gconstpointer a, gconstpointer b)
{
  const Booking *left = a, *right = b;

  return (left->time_us > right->time_us) - (left->time_us < right->time_us);
}

/* Returns: (nullable): the hosts on which @job can start earliest, assuming that this
 *   submitter's leases end as expected; %NULL if @job needs slots that other submitters hold */
static InfPlan *
plan_earliest (InfSchedule *self, const InfScheduleJob *job, gint64 *ret_time_us)
{
  g_autoptr (GArray) ends = g_array_new (FALSE, TRUE, sizeof (Booking));
  InfPlan *earliest = NULL;

  for (guint i = 0; i < self->n_hosts; i++)
    g_array_append_vals (ends, self->hosts[i].leases->data, self->hosts[i].leases->len);
  g_array_sort (ends, compare_bookings);
  for (guint low = 0, high = ends->len; low < high;)
    {
      guint middle = low + (high - low) / 2;
      gint64 time_us = g_array_index (ends, Booking, middle).time_us;
      g_autoptr (InfPlan) plan = plan_with (self, job, SLOTS_FREE, time_us);

      if (!inf_plan_is_possible (plan))
        {
          low = middle + 1;
          continue;
        }
      high = middle;
      inf_plan_unref (earliest);
      earliest = g_steal_pointer (&plan);
      *ret_time_us = time_us;
    }
  return earliest;
}

static gboolean
is_busy_refusal (gpointer host, gpointer code, gpointer user_data)
{
  return GPOINTER_TO_INT (code) == INF_ERROR_BUSY;
}

/* Reserves slots for a waiting job. @ideal is the choice of hosts that the job would get in an
 * idle grid. If other submitters occupy those hosts, this node cannot predict when they will be
 * free. In that case, the reservation starts immediately and covers every usable host. */
static void
reserve (InfSchedule *self, const InfScheduleJob *job, const InfPlan *ideal)
{
  gint64 time_us = 0;
  gboolean has_lost_race
      = job->refusers && g_hash_table_find (job->refusers, is_busy_refusal, NULL);
  g_autoptr (InfPlan) earliest = has_lost_race ? NULL : plan_earliest (self, job, &time_us);
  guint usual_slots = ((InfPlanHost *)ideal->hosts->pdata[0])->slots, n_spare = 0;

  self->n_waiters++;
  for (guint i = 0; i < self->n_hosts; i++)
    {
      Host *host = &self->hosts[i];
      InfPlanCandidate view = view_host (host, job, SLOTS_ALL, 0);
      guint wanted = count_planned_slots (earliest ? earliest : ideal, host);
      gboolean is_spare = wanted == 0;

      if (is_spare && (!inf_plan_can_use (&job->request, &view) || n_spare++ >= MAX_SPARE_HOSTS))
        continue;
      if (is_spare)
        wanted = MIN (usual_slots, view.slots_total);
      if (!is_spare || !earliest)
        add_booking (host, host->reservations, wanted,
                     inf_plan_request_get_memory_bytes (&job->request, wanted), job->request.gpus,
                     time_us);
      self->awaits_offers |= may_have_more_slots (host);
      if (host->waiter)
        continue;
      host->waiter = job;
      host->wanted_slots = wanted;
    }
}

static InfPlan *
assign_hosts (InfSchedule *self, const InfScheduleJob *job, InfPlan *plan)
{
  for (guint i = 0; i < plan->hosts->len; i++)
    {
      const InfPlanHost *planned = plan->hosts->pdata[i];
      Host *host = g_hash_table_lookup (self->by_id, &planned->id);

      add_booking (host, host->leases, planned->slots,
                   inf_plan_request_get_memory_bytes (&job->request, planned->slots),
                   job->request.gpus, MAX (job->expected_us, 1));
      self->escrow_ucredits += planned->escrow_ucredits;
    }
  return inf_plan_ref (plan);
}

/* Returns the plan of an identical job that could not start, or NULL. This saves time, because
 * long queues mostly repeat the same job. */
static InfPlan *
find_cached_plan (InfSchedule *self, const InfScheduleJob *job)
{
  for (guint i = 0; i < self->cached_plans->len; i++)
    {
      const CachedPlan *cached = &g_array_index (self->cached_plans, CachedPlan, i);

      if (job->expected_us >= cached->job->expected_us
          && inf_plan_request_equal (&job->request, &cached->job->request))
        return cached->plan;
    }
  return job->waits_for_hosts && self->n_waiters >= MAX_WAITERS ? self->behind_earlier_jobs : NULL;
}

static gboolean
lacks_offer (InfSchedule *self, const InfPlan *plan)
{
  for (guint i = 0; i < self->n_hosts; i++)
    if (may_have_more_slots (&self->hosts[i]) && count_planned_slots (plan, &self->hosts[i]) > 0)
      return TRUE;
  return FALSE;
}

/* A suspended job has no end. */
static gint64
get_end_unix_us (const InfCause *holder)
{
  return holder->time_unix_us ?: G_MAXINT64;
}

/* Returns: (nullable): the job that must end first on the hosts that @job waits for */
static InfCause *
find_first_holder (InfSchedule *self, const InfScheduleJob *job)
{
  InfCause *first = NULL;

  for (const Host *host = self->hosts; host < self->hosts + self->n_hosts; host++)
    if (host->waiter == job && host->holder
        && (!first || get_end_unix_us (host->holder) < get_end_unix_us (first)))
      first = host->holder;
  return first;
}

/* An array is placed once for each slot, so the result is kept for the next call. */
static void
count_cached_bytes (InfSchedule *self, GBytes *sample)
{
  if (!self->sent_files || sample == self->sample)
    return;
  self->sample = sample;
  for (Host *host = self->hosts; host < self->hosts + self->n_hosts; host++)
    host->cached_bytes = inf_sent_files_count_bytes (self->sent_files, &host->candidate->id, sample,
                                                     self->now_unix_us);
}

static InfPlan *
place (InfSchedule *self, const InfScheduleJob *job)
{
  count_cached_bytes (self, job->sample);
  g_autoptr (InfPlan) plan = plan_with (self, job, SLOTS_UNRESERVED, 0);
  if (inf_plan_is_possible (plan) && !(job->request.all_slots && job->can_defer))
    return assign_hosts (self, job, plan);

  g_autoptr (InfPlan) ideal = plan_with (self, job, SLOTS_ALL, 0);
  if (inf_plan_is_possible (plan))
    {
      if (!lacks_offer (self, plan) && !lacks_offer (self, ideal))
        return assign_hosts (self, job, plan);
      reserve (self, job, plan);
      return NULL;
    }

  gboolean is_busy = inf_plan_is_possible (ideal);
  InfPlan *verdict = is_busy ? self->behind_earlier_jobs : ideal;
  if (is_busy)
    reserve (self, job, ideal);
  if (!job->refusers)
    g_array_append_vals (self->cached_plans, &(CachedPlan){ job, inf_plan_ref (verdict) }, 1);
  if (!is_busy || self->n_waiters > 1)
    return inf_plan_ref (verdict);
  const InfCause *shortage = plan->cause;
  return inf_plan_new_busy (&(InfCause){
      job->request.gpus > 0 ? INF_CAUSE_GPUS_BUSY : INF_CAUSE_HOSTS_BUSY, .found = shortage->found,
      .requested = shortage->requested, .unusable = shortage->unusable,
      .n_more_unusable = shortage->n_more_unusable, .then = find_first_holder (self, job) });
}

/**
 * inf_schedule_place:
 * @job: the next job in the queue; must outlive the schedule
 *
 * Places one job. A job that could not run even in an idle grid does not block later ones.
 *
 * Returns: (transfer full) (nullable): the hosts to lease now, or the reason why @job cannot start,
 *   with %INF_ERROR_BUSY if it could once other jobs end; %NULL if the decision is deferred
 */
InfPlan *
inf_schedule_place (InfSchedule *schedule, const InfScheduleJob *job)
{
  InfPlan *known = find_cached_plan (schedule, job);
  g_autoptr (InfPlan) plan = known ? inf_plan_ref (known) : place (schedule, job);

  if (plan && plan->code == INF_ERROR_BUSY && job->can_defer && schedule->awaits_offers)
    return NULL;
  return g_steal_pointer (&plan);
}

/**
 * inf_schedule_get_waiter:
 * @schedule: all jobs must have been placed
 * @host: one of its candidates
 * @ret_slots: (out): the number of slots that the job is waiting for
 *
 * Returns: (transfer none) (nullable): the first job that is waiting for @host
 */
const InfScheduleJob *
inf_schedule_get_waiter (InfSchedule *schedule, const InfPeerId *host, guint *ret_slots)
{
  const Host *found = g_hash_table_lookup (schedule->by_id, host);

  *ret_slots = found->wanted_slots;
  return found->waiter;
}
