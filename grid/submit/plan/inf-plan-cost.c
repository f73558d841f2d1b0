#include "grid/submit/plan/inf-plan-private.h"

#include "common/inf-credits.h"
#include "grid/lease/inf-price.h"

/* What a plan costs, how long the balance pays for it, and which prices are usual. */

/* A submitted job waits for reserved credits if the others pay for less than this. Otherwise the
 * jobs of a long queue would get ever smaller halves of the balance, and run out. */
#define MIN_SHARED_RUN_MS (G_TIME_SPAN_HOUR / 1000)

static guint64
cost_of_all (GPtrArray *hosts, guint64 served_ms)
{
  guint64 total_ucredits = 0;

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfPlanHost *host = g_ptr_array_index (hosts, i);
      total_ucredits
          = inf_ucredits_add (total_ucredits, inf_price_cost (host->price_ucredits, served_ms));
    }
  return total_ucredits;
}

/* Returns the longest time for which the balance covers all hosts. Each host's cost is rounded
 * up separately, so plain division can overshoot; bisection finds the exact bound. */
static guint64
find_funded_ms (const InfPlan *plan, guint64 limit_ms, guint64 balance_ucredits)
{
  guint64 low = 0, high = limit_ms;

  while (low < high)
    {
      guint64 middle = low + (high - low + 1) / 2;
      if (cost_of_all (plan->hosts, middle) <= balance_ucredits)
        low = middle;
      else
        high = middle - 1;
    }
  return low;
}

void
inf_plan_fund (InfPlan *plan, const InfPlanRequest *request)
{
  guint64 limit_ms = inf_price_served_ms (request->time_limit_us);
  guint64 least_ms = MIN (limit_ms, (guint64)INF_PLAN_MIN_FUNDED_US / 1000);
  guint64 affordable_ms = find_funded_ms (plan, limit_ms, request->balance_ucredits);
  guint64 funded_ms = affordable_ms == limit_ms ? limit_ms : MAX (affordable_ms / 2, least_ms);
  guint64 if_refunded_ms = find_funded_ms (
      plan, limit_ms, inf_ucredits_add (request->balance_ucredits, request->reserved_ucredits));
  guint64 shared_ms = MIN (limit_ms, MIN_SHARED_RUN_MS);

  least_ms = CLAMP ((guint64)request->min_run_us / 1000, least_ms, limit_ms);
  if (request->is_prepaid && if_refunded_ms >= shared_ms)
    least_ms = MAX (least_ms, shared_ms);
  plan->price_per_second_ucredits = cost_of_all (plan->hosts, 1000);
  plan->worst_case_ucredits = cost_of_all (plan->hosts, limit_ms);
  plan->is_underfunded = affordable_ms < limit_ms;
  plan->affordable_us = (gint64)affordable_ms * 1000;
  plan->funded_us = MIN ((gint64)funded_ms * 1000, MAX (request->time_limit_us, 0));
  for (guint i = 0; i < plan->hosts->len; i++)
    {
      InfPlanHost *host = g_ptr_array_index (plan->hosts, i);
      host->escrow_ucredits = inf_price_cost (host->price_ucredits, funded_ms);
    }
  if (request->has_budget && plan->worst_case_ucredits > request->budget_ucredits)
    inf_plan_set_impossible (plan, INF_ERROR_BUSY,
                             &(InfCause){ INF_CAUSE_ABOVE_MAX_COST,
                                          .free_ucredits = request->budget_ucredits,
                                          .needed_ucredits = plan->worst_case_ucredits });
  else if (affordable_ms < least_ms)
    inf_plan_set_impossible (
        plan, if_refunded_ms >= least_ms ? INF_ERROR_BUSY : INF_ERROR_NO_CREDITS,
        &(InfCause){ INF_CAUSE_TOO_FEW_CREDITS, .then = request->credits_forecast,
                     .free_ucredits = request->balance_ucredits,
                     .needed_ucredits = cost_of_all (plan->hosts, least_ms),
                     .price_ucredits = plan->price_per_second_ucredits });
}

static int
compare_amounts (gconstpointer a, gconstpointer b)
{
  return inf_plan_compare_numbers (*(const guint64 *)a, *(const guint64 *)b);
}

/**
 * inf_plan_get_usual_price:
 *
 * The submitter's price counts even if it is not a host, and the lower of two middle prices is the
 * median. A single host therefore never sets its own limit.
 *
 * Returns: the median price of the hosts, or the default price if that is higher
 */
guint64
inf_plan_get_usual_price (const InfPlanCandidate *candidates, guint n_candidates)
{
  g_autoptr (GArray) prices = g_array_new (FALSE, FALSE, sizeof (guint64));

  for (guint i = 0; i < n_candidates; i++)
    if (candidates[i].is_self || candidates[i].slots_total > 0)
      g_array_append_val (prices, candidates[i].price_ucredits);
  g_array_sort (prices, compare_amounts);
  guint64 median = prices->len > 0 ? g_array_index (prices, guint64, (prices->len - 1) / 2) : 0;
  return CLAMP (median, INF_DEFAULT_PRICE_UCREDITS, INF_UCREDITS_MAX / INF_PLAN_MAX_PRICE_FACTOR);
}

/* Returns: ten times the usual price */
guint64
inf_plan_get_default_max_price (const InfPlanCandidate *candidates, guint n_candidates)
{
  return INF_PLAN_MAX_PRICE_FACTOR * inf_plan_get_usual_price (candidates, n_candidates);
}

/* A number of hosts or ranks with the same rate each. */
typedef struct
{
  guint64 rate_ucredits;
  guint count;
} Rates;

static int
compare_rates (gconstpointer a, gconstpointer b)
{
  return inf_plan_compare_numbers (((const Rates *)b)->rate_ucredits,
                                   ((const Rates *)a)->rate_ucredits);
}

/* Returns the sum of the @n highest @rates. If there are too few, adds @missing_ucredits for each
 * of the others. */
static guint64
sum_highest (GArray *rates, guint n, guint64 missing_ucredits)
{
  guint64 sum = 0;

  g_array_sort (rates, compare_rates);
  g_array_append_vals (rates, &(Rates){ missing_ucredits, n }, 1);
  for (const Rates *next = &g_array_index (rates, Rates, 0); n > 0; next++)
    for (guint i = 0; i < next->count && n > 0; i++, n--)
      sum = inf_ucredits_add (sum, next->rate_ucredits);
  return sum;
}

/**
 * inf_plan_find_max_rate:
 * @missing_price_ucredits: the price of the nodes that must join before the job fits
 *
 * Returns: an upper bound for the cost per second of any plan with some of @candidates
 */
guint64
inf_plan_find_max_rate (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                        guint n_candidates, guint64 missing_price_ucredits)
{
  g_autoptr (GPtrArray) usable = inf_plan_list_usable (request, candidates, n_candidates);
  g_autoptr (GArray) hosts = g_array_new (FALSE, FALSE, sizeof (Rates));
  g_autoptr (GArray) ranks = g_array_new (FALSE, FALSE, sizeof (Rates));
  guint capacity = inf_plan_sum_capacity (request, usable, usable->len);
  guint n_missing = request->ranks - MIN (capacity, request->ranks);
  gboolean is_spread = !request->is_exclusive && usable->len >= MAX (request->nodes, 1)
                       && inf_plan_get_wanted_slots (request, usable->pdata[0]) == 0;

  for (guint i = 0; i < usable->len; i++)
    {
      const InfPlanCandidate *node = usable->pdata[i];
      guint n_ranks = MIN (inf_plan_get_capacity (request, node), request->ranks);
      guint slots = request->is_exclusive
                        ? node->slots_total
                        : inf_plan_get_wanted_slots (request, node) ?: n_ranks * inf_plan_get_slots_per_rank (request);

      g_array_append_vals (hosts, &(Rates){ inf_plan_get_rate (request, node, slots), 1 }, 1);
      g_array_append_vals (
          ranks,
          &(Rates){ inf_plan_get_rate (request, node, inf_plan_get_slots_per_rank (request)),
                    n_ranks },
          1);
    }
  guint64 by_hosts
      = sum_highest (hosts, request->nodes ?: MIN (request->ranks, usable->len + n_missing),
                     missing_price_ucredits);
  guint64 by_ranks = sum_highest (ranks, request->ranks, missing_price_ucredits);
  return is_spread ? MIN (by_hosts, by_ranks) : by_hosts;
}
