#include "grid/submit/plan/inf-plan.h"

#include "grid/submit/plan/inf-plan-nearby.h"
#include "grid/submit/plan/inf-plan-private.h"

/* Chooses the hosts of one job, with the steps that inf-plan-private.h lists. */

/* Limits the search in a grid with many sites. */
#define MAX_GROUPS 16

static void
host_free (gpointer data)
{
  InfPlanHost *host = data;

  g_free (host->name);
  g_free (host);
}

int
inf_plan_compare_numbers (guint64 a, guint64 b)
{
  return (a > b) - (a < b);
}

void
inf_plan_set_impossible (InfPlan *plan, InfError code, const InfCause *cause)
{
  plan->code = code;
  plan->cause = inf_cause_copy (cause);
  plan->reason = inf_cause_explain (plan->cause, INF_CAUSE_STYLE_DETAILED);
}

void
inf_plan_add_host (InfPlan *plan, const InfPlanRequest *request, const InfPlanCandidate *candidate,
                   guint slots)
{
  InfPlanHost *host = g_new0 (InfPlanHost, 1);

  host->id = candidate->id;
  host->name = g_strdup (candidate->name);
  host->slots = slots;
  host->price_ucredits = inf_plan_get_rate (request, candidate, slots);
  g_ptr_array_add (plan->hosts, host);
  plan->uses_submitter |= candidate->is_self;
}

static InfPlan *
make_plan (const InfPlanRequest *request, const InfPlanCandidate *candidates, guint n_candidates)
{
  InfPlan *plan = g_rc_box_new0 (InfPlan);

  plan->hosts = g_ptr_array_new_with_free_func (host_free);
  if (request->lacks_open_mpi)
    {
      inf_plan_set_impossible (plan, INF_ERROR_UNSUPPORTED,
                               &(InfCause){ INF_CAUSE_CANNOT_LAUNCH,
                                            .because = &(InfCause){ INF_CAUSE_OPEN_MPI_NEEDED } });
      return plan;
    }
  g_autoptr (GPtrArray) usable = inf_plan_list_usable (request, candidates, n_candidates);
  if (usable->len < MAX (request->nodes, 1))
    inf_plan_explain_missing_hosts (plan, request, candidates, n_candidates, usable->len);
  else if (request->is_exclusive || inf_plan_get_wanted_slots (request, usable->pdata[0]) == 0)
    inf_plan_spread_ranks (plan, request, candidates, n_candidates, usable);
  else
    for (guint i = 0; i < request->nodes; i++)
      inf_plan_add_host (plan, request, usable->pdata[i],
                         inf_plan_get_wanted_slots (request, usable->pdata[i]));
  if (inf_plan_is_possible (plan))
    inf_plan_fund (plan, request);
  return plan;
}

/**
 * inf_plan_should_avoid_submitter:
 *
 * Returns: whether @request is prepaid, names no hosts, and would fit on the other nodes if they
 *   were all online, idle and not paused. Only hosts that the job has lost don't count. Credits
 *   don't matter, because the job can wait for them
 */
gboolean
inf_plan_should_avoid_submitter (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                                 guint n_candidates)
{
  if (!request->is_prepaid || (request->hosts && request->hosts[0]))
    return FALSE;
  g_autofree InfPlanCandidate *nodes = g_memdup2 (candidates, n_candidates * sizeof *nodes);
  for (guint i = 0; i < n_candidates; i++)
    {
      nodes[i].has_failed &= !nodes[i].is_alive;
      nodes[i].is_alive = !nodes[i].is_self;
      nodes[i].lacks_address = FALSE;
      nodes[i].is_hosting = nodes[i].slots_total > 0;
      nodes[i].slots_free = nodes[i].slots_total;
      nodes[i].gpus_taken = 0;
    }
  g_autoptr (InfPlan) plan = make_plan (request, nodes, n_candidates);
  return plan->hosts->len > 0;
}

static char **
list_overpriced (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                 guint n_candidates)
{
  g_autoptr (GStrvBuilder) names = g_strv_builder_new ();

  for (guint i = 0; i < n_candidates; i++)
    if (inf_plan_is_allowed (request, &candidates[i])
        && inf_plan_find_mismatch (request, &candidates[i]).code == INF_CAUSE_OVERPRICED)
      g_strv_builder_add (names, candidates[i].name);
  return g_strv_builder_end (names);
}

/* Returns 2 if the credits cover all of @plan, 1 if they let it start, and otherwise 0. */
static int
grade_funding (const InfPlan *plan)
{
  return inf_plan_is_possible (plan) ? 2 - plan->is_underfunded : 0;
}

/* Like make_plan(), but prefers better hardware if the credits and the user's choice allow. */
static InfPlan *
make_fast_plan (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                guint n_candidates)
{
  g_autoptr (InfPlan) any = make_plan (request, candidates, n_candidates);

  if (!inf_plan_is_possible (any) || (request->hosts && request->hosts[0]))
    return g_steal_pointer (&any);
  g_autofree InfPlanCandidate *hosts = g_memdup2 (candidates, n_candidates * sizeof *hosts);
  if (request->gpus > 0)
    inf_plan_keep_best_gpus (request, hosts, n_candidates);
  else
    inf_plan_keep_best_processors (request, hosts, n_candidates);
  g_autoptr (InfPlan) fast = make_plan (request, hosts, n_candidates);
  return inf_plan_ref (grade_funding (fast) >= grade_funding (any) ? fast : any);
}

/**
 * choose_nearby:
 * @plan: a possible plan for @request that ignores distances
 * @usable: (element-type InfPlanCandidate): the usable hosts, best first
 *
 * Distance never makes a job wait, fail or run out of credits, and never overrides the user's list
 * of hosts.
 *
 * Returns: (transfer full): a plan whose hosts are near each other, or else @plan with its
 *   `far_hosts` set
 */
static InfPlan *
choose_nearby (InfPlan *plan, const InfPlanRequest *request, GPtrArray *usable)
{
  inf_plan_find_far_hosts (plan, usable);
  if (!plan->far_hosts || (request->hosts && request->hosts[0]))
    return inf_plan_ref (plan);

  g_autofree gboolean *is_grouped = g_new0 (gboolean, usable->len);
  for (guint i = 0, n_groups = 0; i < usable->len && n_groups < MAX_GROUPS; i++)
    {
      if (is_grouped[i])
        continue;
      g_autoptr (GArray) group = inf_plan_gather_group (usable, i, is_grouped);
      /* Without distances to compare, the planner does not search again. */
      for (guint k = 0; k < group->len; k++)
        g_array_index (group, InfPlanCandidate, k).info = NULL;
      g_autoptr (InfPlan) nearby
          = inf_plan_new (request, &g_array_index (group, InfPlanCandidate, 0), group->len);
      if (inf_plan_is_possible (nearby) && (plan->is_underfunded || !nearby->is_underfunded))
        {
          inf_set_strv (&nearby->overpriced, g_strdupv (plan->overpriced));
          return g_steal_pointer (&nearby);
        }
      n_groups++;
    }
  return inf_plan_ref (plan);
}

/**
 * inf_plan_new:
 * @candidates: (array length=n_candidates): every known node, including the submitter
 *
 * Chooses hosts. This reserves nothing, and each host may still refuse. If only credits are
 * lacking, the plan still lists the hosts and their prices.
 *
 * Returns: (transfer full): the plan, which may be impossible
 */
InfPlan *
inf_plan_new (const InfPlanRequest *request, const InfPlanCandidate *candidates, guint n_candidates)
{
  InfPlanRequest chosen = *request;

  if (!chosen.avoids_submitter && !chosen.needs_submitter)
    chosen.avoids_submitter = inf_plan_should_avoid_submitter (request, candidates, n_candidates);
  g_autoptr (InfPlan) lasting = make_fast_plan (&chosen, candidates, n_candidates);
  /* The hosts that stay available may cost more than the job can pay. */
  chosen.expected_us = 0;
  g_autoptr (InfPlan) cheapest = lasting->hosts->len > 0 && grade_funding (lasting) < 2
                                     ? make_plan (&chosen, candidates, n_candidates)
                                     : NULL;
  InfPlan *plan
      = cheapest && grade_funding (cheapest) > grade_funding (lasting) ? cheapest : lasting;

  plan->overpriced = list_overpriced (request, candidates, n_candidates);
  for (guint i = 0; plan->hosts->len == 0 && i < n_candidates; i++)
    plan->uses_submitter |= candidates[i].is_self && inf_plan_can_use (&chosen, &candidates[i]);
  if (plan->hosts->len < 2 || !inf_plan_is_possible (plan))
    return inf_plan_ref (plan);
  chosen.expected_us = request->expected_us;
  g_autoptr (GPtrArray) usable = inf_plan_list_usable (&chosen, candidates, n_candidates);
  return choose_nearby (plan, &chosen, usable);
}

static InfPlan *
new_impossible (InfError code, const InfCause *cause)
{
  InfPlan *plan = g_rc_box_new0 (InfPlan);

  plan->hosts = g_ptr_array_new ();
  inf_plan_set_impossible (plan, code, cause);
  return plan;
}

/* Returns: (transfer full): a plan that is impossible until other jobs end */
InfPlan *
inf_plan_new_busy (const InfCause *cause)
{
  return new_impossible (INF_ERROR_BUSY, cause);
}

/* Returns: (transfer full): a plan that is impossible until the grid grows */
InfPlan *
inf_plan_new_too_large (const InfCause *cause)
{
  return new_impossible (INF_ERROR_NO_HOSTS, cause);
}

/* Like inf_plan_new(), for a job that will get whichever hosts become free first. The funded time
 * is therefore that of the most expensive ones. */
InfPlan *
inf_plan_new_estimate (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                       guint n_candidates)
{
  InfPlan *plan = inf_plan_new (request, candidates, n_candidates);
  InfPlanHost all
      = { .price_ucredits = inf_plan_find_max_rate (request, candidates, n_candidates, 0) };
  g_autoptr (InfPlan) costliest = g_rc_box_new0 (InfPlan);

  costliest->hosts = g_ptr_array_new ();
  g_ptr_array_add (costliest->hosts, &all);
  inf_plan_fund (costliest, request);
  plan->affordable_us = costliest->affordable_us;
  plan->funded_us = costliest->funded_us;
  plan->is_underfunded = costliest->is_underfunded;
  return plan;
}

InfPlan *
inf_plan_ref (InfPlan *plan)
{
  return g_rc_box_acquire (plan);
}

static void
plan_clear (gpointer data)
{
  InfPlan *plan = data;

  g_ptr_array_unref (plan->hosts);
  g_strfreev (plan->overpriced);
  g_strfreev (plan->far_hosts);
  g_free (plan->reason);
  inf_record_unref (plan->cause);
}

void
inf_plan_unref (InfPlan *plan)
{
  if (plan)
    g_rc_box_release_full (plan, plan_clear);
}

gboolean
inf_plan_is_possible (const InfPlan *plan)
{
  return plan->reason == NULL;
}

static gboolean
are_same_names (const char *const *one, const char *const *other)
{
  return one && other ? g_strv_equal (one, other) : one == other;
}

/**
 * inf_plan_request_equal:
 *
 * Compares two requests that the same submitter made at the same time.
 *
 * Returns: whether they would get the same plan in any grid
 */
gboolean
inf_plan_request_equal (const InfPlanRequest *one, const InfPlanRequest *other)
{
  return one->nodes == other->nodes && one->slots_per_node == other->slots_per_node
         && one->all_slots == other->all_slots && one->is_exclusive == other->is_exclusive
         && one->ranks == other->ranks && one->cpus_per_rank == other->cpus_per_rank
         && one->memory_bytes == other->memory_bytes
         && one->memory_per_slot_bytes == other->memory_per_slot_bytes && one->gpus == other->gpus
         && one->gpu_memory_bytes == other->gpu_memory_bytes
         && g_strcmp0 (one->gpu_type, other->gpu_type) == 0
         && one->time_limit_us == other->time_limit_us
         && one->max_price_ucredits == other->max_price_ucredits
         && one->has_budget == other->has_budget && one->budget_ucredits == other->budget_ucredits
         && one->min_run_us == other->min_run_us && are_same_names (one->hosts, other->hosts)
         && are_same_names (one->excluded, other->excluded)
         && are_same_names (one->dropped, other->dropped)
         && g_strcmp0 (one->program, other->program) == 0 && g_strcmp0 (one->arch, other->arch) == 0
         && g_strcmp0 (one->open_mpi_series, other->open_mpi_series) == 0
         && g_strcmp0 (one->internet, other->internet) == 0
         && one->shares_folder == other->shares_folder && one->is_prepaid == other->is_prepaid
         && one->avoids_submitter == other->avoids_submitter
         && one->needs_submitter == other->needs_submitter
         && one->lists_all_unusable == other->lists_all_unusable;
}
