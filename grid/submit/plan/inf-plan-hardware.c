#include "grid/submit/plan/inf-plan-private.h"

/* Narrows the hosts to the fastest processors or the best GPUs on which a job fits. */

/* A host with this share of another's speed counts as equally fast. */
#define EQUAL_SPEED_PERCENT 80

/* Returns @host with only the free slots that meet @least. Its `physical_cores` is per slot. */
static InfPlanCandidate
restrict_slots (InfPlanCandidate host, InfProcessor least)
{
  guint cores = host.processor.physical_cores;
  guint n_busy = host.slots_total - MIN (host.slots_free, host.slots_total);

  if (host.processor.level < least.level || host.processor.speed < least.speed)
    host.slots_free = 0;
  else if (least.physical_cores > 0 && cores > 0)
    host.slots_free = MIN (host.slots_free, cores - MIN (n_busy, cores));
  return host;
}

/* A host must stay available and cost at most the usual price. It therefore cannot earn a higher
 * price by claiming better hardware. */
static gboolean
may_be_preferred (const InfPlanRequest *request, const InfPlanCandidate *host)
{
  return inf_plan_get_price (host)
             <= request->default_max_price_ucredits / INF_PLAN_MAX_PRICE_FACTOR
         && inf_plan_count_missing_us (host, request->expected_us) == 0
         && inf_plan_can_use (request, host);
}

/* Returns whether the job fits on slots that meet @least. */
static gboolean
fits_on_processors (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                    guint n_candidates, InfProcessor least)
{
  g_autofree InfPlanCandidate *hosts = g_new (InfPlanCandidate, n_candidates);
  g_autoptr (GPtrArray) usable = g_ptr_array_new ();

  for (guint i = 0; i < n_candidates; i++)
    {
      hosts[i] = restrict_slots (candidates[i], least);
      if (may_be_preferred (request, &hosts[i]))
        g_ptr_array_add (usable, &hosts[i]);
    }
  return inf_plan_can_spread (request, usable);
}

/* Returns the highest demands with which the job fits: first the submitter's level, then a physical
 * core for each slot, then speed. A job is as fast as its slowest host, so one minimum applies to
 * all. Comparing pairs of hosts with a tolerance would not give a consistent order. */
static InfProcessor
choose_processor (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                  guint n_candidates)
{
  InfProcessor least = { .level = request->level };
  guint low = G_MAXUINT16, high = 0;

  while (least.level > 0 && !fits_on_processors (request, candidates, n_candidates, least))
    least.level--;
  least.physical_cores = !request->all_slots && !request->is_exclusive;
  if (!fits_on_processors (request, candidates, n_candidates, least))
    least.physical_cores = 0;
  for (guint i = 0; i < n_candidates; i++)
    {
      low = MIN (low, candidates[i].processor.speed);
      high = MAX (high, candidates[i].processor.speed);
    }
  while (low < high)
    {
      least.speed = (low + high + 1) / 2;
      if (fits_on_processors (request, candidates, n_candidates, least))
        low = least.speed;
      else
        high = least.speed - 1;
    }
  least.speed = low * EQUAL_SPEED_PERCENT / 100;
  return least;
}

void
inf_plan_keep_best_processors (const InfPlanRequest *request, InfPlanCandidate *hosts,
                               guint n_hosts)
{
  InfProcessor least = choose_processor (request, hosts, n_hosts);

  for (guint i = 0; i < n_hosts; i++)
    hosts[i] = restrict_slots (hosts[i], least);
}

/* The preferred model is best, and otherwise more memory is better. */
static guint64
grade_gpus (const InfPlanRequest *request, const InfPlanCandidate *host)
{
  if (request->gpu_type && inf_gpu_model_is_of_type (host->gpus.model, request->gpu_type))
    return G_MAXUINT64;
  return inf_gpu_offer_get_max_memory_bytes (&host->gpus);
}

void
inf_plan_keep_best_gpus (const InfPlanRequest *request, InfPlanCandidate *hosts, guint n_hosts)
{
  guint64 best = 0;

  for (guint i = 0; i < n_hosts; i++)
    if (may_be_preferred (request, &hosts[i]))
      best = MAX (best, grade_gpus (request, &hosts[i]));
  for (guint i = 0; i < n_hosts; i++)
    if (grade_gpus (request, &hosts[i]) < best)
      hosts[i].slots_free = 0;
}
