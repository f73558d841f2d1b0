#include "grid/submit/plan/inf-schedule.h"

/* One pass over a submitter's queue, without I/O: hosts and leases go in, then the jobs, oldest
 * first, and each gets its hosts or the reason why it waits.
 *
 * A job that has to wait reserves slots from the earliest time at which it could start. A later one
 * starts only if it ends before then, or leaves those slots alone: backfilling (Lifka 1995, "The
 * ANL/IBM SP scheduling system"). Times count from now. */

/* Plans take time. Behind so many different jobs that wait, none is looked at. */
#define MAX_WAITERS 16
/* Waiting for a host takes a link to it. A job waits for those it needs, and so many more. */
#define MAX_SPARE_HOSTS 32

typedef struct
{
  guint slots;
  guint64 memory_bytes;
  gint64 time_us; /* when a lease ends, or a reservation begins */
} Booking;

typedef struct
{
  const InfPlanCandidate *candidate;
  guint share; /* slots that other submitters leave to this one */
  gboolean has_offered;
  GArray *leases;       /* of Booking */
  GArray *reservations; /* of Booking */
  GPtrArray *apart;     /* of Host: those that it can't reach */
  const InfScheduleJob *waiter;
  guint wished_slots;
} Host;

/* A job that can't start, and what others like it are told. */
typedef struct
{
  const InfScheduleJob *job;
  InfPlan *plan;
} Precedent;

struct _InfSchedule
{
  Host *hosts;
  guint n_hosts;
  GHashTable *by_id;  /* InfPeerId → Host */
  GArray *precedents; /* of Precedent */
  InfPlan *not_its_turn;
  guint n_waiters;
  guint64 escrow_ucredits; /* of the jobs that were placed */
};

/**
 * inf_schedule_new:
 * @candidates: (array length=n_candidates): every peer known; they outlive the schedule
 * @n_candidates: their number
 *
 * Returns: (transfer full): a schedule without jobs
 */
InfSchedule *
inf_schedule_new (const InfPlanCandidate *candidates, guint n_candidates)
{
  InfSchedule *self = g_new0 (InfSchedule, 1);

  self->hosts = g_new0 (Host, n_candidates);
  self->n_hosts = n_candidates;
  self->by_id = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);
  self->precedents = g_array_new (FALSE, FALSE, sizeof (Precedent));
  self->not_its_turn = inf_plan_new_impossible (
      "not-its-turn", "jobs that were submitted earlier get the next free slots");
  for (guint i = 0; i < n_candidates; i++)
    {
      self->hosts[i] = (Host){
        .candidate = &candidates[i],
        .share = candidates[i].slots_free,
        .leases = g_array_new (FALSE, FALSE, sizeof (Booking)),
        .reservations = g_array_new (FALSE, FALSE, sizeof (Booking)),
        .apart = g_ptr_array_new (),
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
      g_array_unref (schedule->hosts[i].leases);
      g_array_unref (schedule->hosts[i].reservations);
      g_ptr_array_unref (schedule->hosts[i].apart);
    }
  for (guint i = 0; i < schedule->precedents->len; i++)
    inf_plan_unref (g_array_index (schedule->precedents, Precedent, i).plan);
  inf_plan_unref (schedule->not_its_turn);
  g_array_unref (schedule->precedents);
  g_hash_table_unref (schedule->by_id);
  g_free (schedule->hosts);
  g_free (schedule);
}

/**
 * inf_schedule_set_share:
 * @schedule: a schedule without jobs
 * @host: a peer
 * @share: what it offers (#InfSlotOffer), which is later news than its free slots
 */
void
inf_schedule_set_share (InfSchedule *schedule, const InfPeerId *host, guint share)
{
  Host *found = g_hash_table_lookup (schedule->by_id, host);

  if (!found)
    return;
  found->share = MIN (share, found->candidate->slots_total);
  found->has_offered = TRUE;
}

/* Without a wish of its own a job gets its slots' share of the memory. */
static void
book (Host *host, GArray *bookings, guint slots, guint64 memory_bytes, gint64 time_us)
{
  Booking booking = { slots, memory_bytes, time_us };

  if (memory_bytes == 0)
    booking.memory_bytes
        = host->candidate->memory_bytes / MAX (host->candidate->slots_total, 1) * slots;
  g_array_append_val (bookings, booking);
}

/**
 * inf_schedule_add_lease:
 * @schedule: a schedule without jobs
 * @host: where one of this submitter's jobs holds a lease, or has asked for one
 * @memory_bytes: its memory; 0: the slots' share
 * @left_us: how much longer it is expected to last; one that is overdue may end any moment
 */
void
inf_schedule_add_lease (InfSchedule *schedule, const InfPeerId *host, guint slots,
                        guint64 memory_bytes, gint64 left_us)
{
  Host *found = g_hash_table_lookup (schedule->by_id, host);

  if (!found)
    return;
  book (found, found->leases, slots, memory_bytes, MAX (left_us, 1));
  if (!found->has_offered)
    found->share = MIN (found->share + slots, found->candidate->slots_total);
}

/**
 * inf_schedule_keep_apart:
 * @schedule: a schedule without jobs
 * @one: a host
 * @other: one that it can't reach: no job gets both
 */
void
inf_schedule_keep_apart (InfSchedule *schedule, const InfPeerId *one, const InfPeerId *other)
{
  Host *left = g_hash_table_lookup (schedule->by_id, one);
  Host *right = g_hash_table_lookup (schedule->by_id, other);

  if (!left || !right)
    return;
  g_ptr_array_add (left->apart, right);
  g_ptr_array_add (right->apart, left);
}

/* The slots that @job can have at the time of @taken, beside that and the leases left by then. */
static guint
count_room (const Host *host, const InfScheduleJob *job, Booking taken)
{
  guint64 lent_bytes = host->candidate->memory_bytes;
  guint64 slot_bytes = lent_bytes / MAX (host->candidate->slots_total, 1);

  for (guint i = 0; i < host->leases->len; i++)
    {
      const Booking *lease = &g_array_index (host->leases, Booking, i);

      if (lease->time_us <= taken.time_us)
        continue;
      taken.slots += lease->slots;
      taken.memory_bytes += lease->memory_bytes;
    }
  guint slots = host->share - MIN (host->share, taken.slots);
  guint64 free_bytes = lent_bytes - MIN (lent_bytes, taken.memory_bytes);
  if (slot_bytes == 0)
    return slots;
  if (job->request.memory_bytes > 0)
    return job->request.memory_bytes <= free_bytes ? slots : 0;
  return (guint)MIN (slots, free_bytes / slot_bytes);
}

typedef enum
{
  SLOTS_UNRESERVED, /* free now, and needed by no earlier job while this one runs */
  SLOTS_FREE,       /* at some time, as far as this submitter's leases tell */
  SLOTS_ALL,
} Slots;

static InfPlanCandidate
view_host (const Host *host, const InfScheduleJob *job, Slots which, gint64 time_us)
{
  InfPlanCandidate view = *host->candidate;

  view.slots_free = which == SLOTS_ALL ? view.slots_total
                                       : count_room (host, job, (Booking){ .time_us = time_us });
  for (guint i = 0; which == SLOTS_UNRESERVED && i < host->reservations->len; i++)
    {
      Booking reserved = g_array_index (host->reservations, Booking, i);

      if (reserved.time_us < job->expected_us)
        view.slots_free = MIN (view.slots_free, count_room (host, job, reserved));
    }
  if (job->refusers && g_hash_table_contains (job->refusers, &view.id)
      && !(which == SLOTS_ALL && job->waits_for_refusers))
    view.exclusion = "it refused this job or failed it before";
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

/* Of the hosts of @plan that can't reach each other, the one that reaches the fewest has to go.
 * Returns: whether there was one */
static gboolean
exclude_unreachable (InfSchedule *self, const InfPlan *plan, InfPlanCandidate *views)
{
  const Host *worst = NULL, *other = NULL;

  for (guint i = 0; i < plan->hosts->len; i++)
    {
      const Host *host
          = g_hash_table_lookup (self->by_id, &((InfPlanHost *)plan->hosts->pdata[i])->id);

      for (guint k = 0; k < host->apart->len; k++)
        if (count_planned_slots (plan, host->apart->pdata[k]) > 0
            && (!worst || host->apart->len >= worst->apart->len))
          {
            worst = host;
            other = host->apart->pdata[k];
          }
    }
  if (worst)
    views[worst - self->hosts].unreachable = other->candidate->name;
  return worst != NULL;
}

static InfPlan *
plan_with (InfSchedule *self, const InfScheduleJob *job, Slots which, gint64 time_us)
{
  g_autofree InfPlanCandidate *views = g_new (InfPlanCandidate, self->n_hosts);
  InfPlanRequest request = job->request;

  request.balance_ucredits -= MIN (request.balance_ucredits, self->escrow_ucredits);
  for (guint i = 0; i < self->n_hosts; i++)
    views[i] = view_host (&self->hosts[i], job, which, time_us);
  while (TRUE)
    {
      g_autoptr (InfPlan) plan = inf_plan_new (&request, views, self->n_hosts);

      if (!exclude_unreachable (self, plan, views))
        return g_steal_pointer (&plan);
    }
}

static int
compare_bookings (gconstpointer a, gconstpointer b)
{
  const Booking *left = a, *right = b;

  return (left->time_us > right->time_us) - (left->time_us < right->time_us);
}

/* Returns: (nullable): the hosts of @job once enough of this submitter's leases have ended; %NULL
 * when it needs slots that others hold */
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

/* @ideal: the plan of @job in an idle grid. Nobody knows when the jobs of others end: a job that
 * waits for those reserves from now on, wherever it could run. */
static void
reserve (InfSchedule *self, const InfScheduleJob *job, const InfPlan *ideal)
{
  gint64 time_us = 0;
  gboolean has_lost_race = job->refusers && job->waits_for_refusers;
  g_autoptr (InfPlan) earliest = has_lost_race ? NULL : plan_earliest (self, job, &time_us);
  guint usual_slots = ((InfPlanHost *)ideal->hosts->pdata[0])->slots, n_spare = 0;

  self->n_waiters++;
  for (guint i = 0; i < self->n_hosts; i++)
    {
      Host *host = &self->hosts[i];
      InfPlanCandidate view = view_host (host, job, SLOTS_ALL, 0);
      guint wished = count_planned_slots (earliest ? earliest : ideal, host);
      gboolean is_spare = wished == 0;

      if (is_spare && (!inf_plan_can_use (&job->request, &view) || n_spare++ >= MAX_SPARE_HOSTS))
        continue;
      if (is_spare)
        wished = MIN (usual_slots, view.slots_total);
      if (!is_spare || !earliest)
        book (host, host->reservations, wished, job->request.memory_bytes, time_us);
      if (host->waiter)
        continue;
      host->waiter = job;
      host->wished_slots = wished;
    }
}

static InfPlan *
assign_hosts (InfSchedule *self, const InfScheduleJob *job, InfPlan *plan)
{
  for (guint i = 0; i < plan->hosts->len; i++)
    {
      const InfPlanHost *planned = plan->hosts->pdata[i];
      Host *host = g_hash_table_lookup (self->by_id, &planned->id);

      book (host, host->leases, planned->slots, job->request.memory_bytes,
            MAX (job->expected_us, 1));
      self->escrow_ucredits += planned->escrow_ucredits;
    }
  return inf_plan_ref (plan);
}

/* Long queues are mostly one job many times over. */
static InfPlan *
find_precedent (InfSchedule *self, const InfScheduleJob *job)
{
  for (guint i = 0; i < self->precedents->len; i++)
    {
      const Precedent *precedent = &g_array_index (self->precedents, Precedent, i);

      if (job->expected_us >= precedent->job->expected_us
          && inf_plan_request_equal (&job->request, &precedent->job->request))
        return precedent->plan;
    }
  return self->n_waiters >= MAX_WAITERS ? self->not_its_turn : NULL;
}

/**
 * inf_schedule_place:
 * @job: the next in the queue; outlives the schedule
 *
 * A job that even an idle grid could not run holds up no other.
 *
 * Returns: (transfer full): the hosts that @job is to ask now, or why it can't start
 */
InfPlan *
inf_schedule_place (InfSchedule *schedule, const InfScheduleJob *job)
{
  InfPlan *known = job->can_wait ? find_precedent (schedule, job) : NULL;

  if (known)
    return inf_plan_ref (known);
  g_autoptr (InfPlan) plan = plan_with (schedule, job, SLOTS_UNRESERVED, 0);
  if (inf_plan_is_possible (plan))
    return assign_hosts (schedule, job, plan);

  g_autoptr (InfPlan) ideal = plan_with (schedule, job, SLOTS_ALL, 0);
  gboolean lacks_slots = inf_plan_is_possible (ideal);
  gboolean is_first = schedule->n_waiters == 0;
  /* Gossip may be seconds late. Rather than fail on its word, the job asks the hosts. */
  if (lacks_slots && is_first && !job->can_wait)
    return assign_hosts (schedule, job, ideal);
  if (lacks_slots && job->can_wait)
    reserve (schedule, job, ideal);

  InfPlan *verdict = lacks_slots ? schedule->not_its_turn : ideal;
  if (job->can_wait && !job->refusers)
    {
      Precedent precedent = { job, inf_plan_ref (verdict) };
      g_array_append_val (schedule->precedents, precedent);
    }
  return inf_plan_ref (lacks_slots && is_first ? plan : verdict);
}

/**
 * inf_schedule_get_waiter:
 * @schedule: a schedule in which all jobs were placed
 * @host: one of its candidates
 * @ret_slots: (out): how many slots are waited for there
 *
 * Returns: (transfer none) (nullable): the first job that waits for @host
 */
const InfScheduleJob *
inf_schedule_get_waiter (InfSchedule *schedule, const InfPeerId *host, guint *ret_slots)
{
  const Host *found = g_hash_table_lookup (schedule->by_id, host);

  *ret_slots = found->wished_slots;
  return found->waiter;
}
