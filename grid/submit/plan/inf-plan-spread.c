#include "grid/submit/plan/inf-plan-private.h"

#include "grid/lease/inf-price.h"
#include "libinfinity/spec/inf-job-spec.h"

/* Places the ranks of a job that leaves the slots of each host open. */

/* Limits the search for better hosts in a grid with many different prices or sharing hours. */
#define MAX_ALTERNATIVES 8

static int
compare_capacity (gconstpointer a, gconstpointer b, gpointer request)
{
  return inf_plan_compare_numbers (
      inf_plan_get_capacity (request, *(const InfPlanCandidate *const *)b),
      inf_plan_get_capacity (request, *(const InfPlanCandidate *const *)a));
}

guint
inf_plan_sum_capacity (const InfPlanRequest *request, GPtrArray *candidates, guint n)
{
  guint capacity = 0;

  for (guint i = 0; i < MIN (n, candidates->len); i++)
    capacity += inf_plan_get_capacity (request, candidates->pdata[i]);
  return capacity;
}

/* One way to place a job's ranks. */
typedef struct
{
  guint n_hosts;  /* 0 if the ranks don't fit */
  guint capacity; /* the most ranks that would fit */
  const InfPlanCandidate *hosts[INF_JOB_SPEC_MAX_NODES];
  guint slots[INF_JOB_SPEC_MAX_NODES];
  guint64 rate_ucredits;  /* of all hosts */
  guint64 price_ucredits; /* the highest of any host */
  guint64 missing_us;     /* the most of the expected time that any host is unavailable */
} Spread;

/* Spreads the ranks over as few hosts as possible. The largest hosts determine how many are
 * needed. Hosts are then taken in order of preference, skipping any that would leave too few
 * slots for the remaining ranks. */
static Spread
spread_over (const InfPlanRequest *request, GPtrArray *usable)
{
  g_autoptr (GPtrArray) largest = g_ptr_array_copy (usable, NULL, NULL);
  guint nodes = MAX (request->nodes, 1);
  Spread spread = { 0 };

  g_ptr_array_sort_with_data (largest, compare_capacity, (gpointer)request);
  spread.capacity
      = inf_plan_sum_capacity (request, largest, request->nodes ?: INF_JOB_SPEC_MAX_NODES);
  if (spread.capacity < request->ranks || nodes > MIN (usable->len, INF_JOB_SPEC_MAX_NODES))
    return spread;
  while (inf_plan_sum_capacity (request, largest, nodes) < request->ranks)
    nodes++;

  for (guint i = 0, capacity = 0; spread.n_hosts < nodes; i++)
    {
      InfPlanCandidate *candidate = usable->pdata[i];

      g_ptr_array_remove (largest, candidate);
      if (capacity + inf_plan_get_capacity (request, candidate)
              + inf_plan_sum_capacity (request, largest, nodes - spread.n_hosts - 1)
          < request->ranks)
        continue;
      capacity += inf_plan_get_capacity (request, candidate);
      spread.hosts[spread.n_hosts++] = candidate;
    }

  for (guint i = 0, n_placed = 0; n_placed < request->ranks; i = (i + 1) % nodes)
    if (spread.slots[i]
        < inf_plan_get_capacity (request, spread.hosts[i]) * inf_plan_get_slots_per_rank (request))
      {
        spread.slots[i] += inf_plan_get_slots_per_rank (request);
        n_placed++;
      }
  for (guint i = 0; i < nodes; i++)
    {
      const InfPlanCandidate *host = spread.hosts[i];

      if (request->is_exclusive)
        spread.slots[i] = MIN (host->slots_total, INF_JOB_SPEC_MAX_SLOTS);
      spread.rate_ucredits = inf_ucredits_add (spread.rate_ucredits,
                                               inf_plan_get_rate (request, host, spread.slots[i]));
      spread.price_ucredits = MAX (spread.price_ucredits, inf_plan_get_price (host));
      spread.missing_us
          = MAX (spread.missing_us, inf_plan_count_missing_us (host, request->expected_us));
    }
  return spread;
}

/* Returns whether the ranks of @request fit on @usable. */
bool
inf_plan_can_spread (const InfPlanRequest *request, GPtrArray *usable)
{
  return spread_over (request, usable).n_hosts > 0;
}

/* Like spread_over(), without the hosts that exceed either limit. */
static Spread
spread_within (const InfPlanRequest *request, GPtrArray *usable, guint64 missing_us,
               guint64 price_ucredits)
{
  g_autoptr (GPtrArray) within = g_ptr_array_new ();

  for (guint i = 0; i < usable->len; i++)
    if (inf_plan_count_missing_us (usable->pdata[i], request->expected_us) <= missing_us
        && inf_plan_get_price (usable->pdata[i]) <= price_ucredits)
      g_ptr_array_add (within, usable->pdata[i]);
  return spread_over (request, within);
}

/* Tries to do without the hosts of @best that stop first, and then without those with the highest
 * price. That may take more hosts. Among hosts of one price, a job is never split further to save
 * credits, because the network would slow it down. */
static void
improve_spread (Spread *best, const InfPlanRequest *request, GPtrArray *usable)
{
  Spread next;

  for (guint i = 0; i < MAX_ALTERNATIVES && best->missing_us > 0; i++)
    {
      next = spread_within (request, usable, best->missing_us - 1, G_MAXUINT64);
      if (next.n_hosts == 0)
        break;
      *best = next;
    }
  next = *best;
  for (guint i = 0; i < MAX_ALTERNATIVES && next.price_ucredits > 0; i++)
    {
      next = spread_within (request, usable, best->missing_us, next.price_ucredits - 1);
      if (next.n_hosts > 0 && next.rate_ucredits < best->rate_ucredits)
        *best = next;
    }
}

void
inf_plan_spread_ranks (InfPlan *plan, const InfPlanRequest *request,
                       const InfPlanCandidate *candidates, guint n_candidates, GPtrArray *usable)
{
  Spread spread = spread_over (request, usable);

  if (spread.n_hosts == 0)
    {
      const InfCause cause = { INF_CAUSE_TOO_MANY_RANKS,
                               .found = spread.capacity * inf_plan_get_slots_per_rank (request),
                               .requested = request->ranks * inf_plan_get_slots_per_rank (request),
                               .remedy = spread.capacity > 0 ? INF_REMEDY_RANKS : INF_REMEDY_NONE,
                               .value = spread.capacity };

      inf_plan_set_shortage (plan, cause, request, candidates, n_candidates);
      return;
    }
  if (!request->hosts || !request->hosts[0])
    improve_spread (&spread, request, usable);
  for (guint i = 0; i < spread.n_hosts; i++)
    inf_plan_add_host (plan, request, spread.hosts[i], spread.slots[i]);
}
