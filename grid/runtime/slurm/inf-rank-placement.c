#include "grid/runtime/slurm/inf-rank-placement.h"

#include "grid/runtime/slurm/inf-step-request.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-text.h"

#include <assert.h>
#include <string.h>
#include <sys/param.h>

/* Decides how many ranks of srun or sbatch run on each of the job's hosts. */

/* Returns whether --nodelist and --exclude allow @host. */
bool
inf_rank_placement_allows (const InfSlurmOptions *options, const InfStepHost *host)
{
  size_t length = strlen (host->name);

  if (options->node_list && !inf_step_is_listed (options->node_list, host->name, length))
    return false;
  return !options->excluded || !inf_step_is_listed (options->excluded, host->name, length);
}

/* Returns how many ranks the host at @position can take. */
static unsigned
count_capacity (const InfStepHosts *hosts, unsigned position, const InfSlurmOptions *options,
                const unsigned *n_free)
{
  const InfStepHost *host = &hosts->items[position];
  unsigned capacity;

  if (!inf_rank_placement_allows (options, host))
    return 0;
  if (n_free)
    capacity = n_free[position] / options->cpus_per_rank;
  else if (options->overcommits)
    capacity = options->n_ranks;
  else
    capacity = host->n_cpus / options->cpus_per_rank;
  if (options->ranks_per_node > 0)
    return MIN (capacity, options->ranks_per_node);
  return capacity;
}

/* Gives one rank to each of the @max_hosts hosts with the highest capacity. Returns how many hosts
 * got one. */
static unsigned
choose_hosts (unsigned n_hosts, const unsigned *capacities, unsigned max_hosts, unsigned *counts)
{
  unsigned n_chosen = 0;

  for (; n_chosen < max_hosts; n_chosen++)
    {
      unsigned best = 0;
      unsigned best_capacity = 0;

      for (unsigned i = 0; i < n_hosts; i++)
        if (counts[i] == 0 && capacities[i] > best_capacity)
          {
            best = i;
            best_capacity = capacities[i];
          }
      if (best_capacity == 0)
        break;
      counts[best] = 1;
    }
  return n_chosen;
}

/* Adds @n_left ranks to the chosen hosts in turn. Returns whether they all fit. */
static bool
deal_ranks (unsigned n_hosts, const unsigned *capacities, unsigned n_left, unsigned *counts)
{
  while (n_left > 0)
    {
      unsigned n_before = n_left;

      for (unsigned i = 0; i < n_hosts && n_left > 0; i++)
        if (counts[i] > 0 && counts[i] < capacities[i])
          {
            counts[i]++;
            n_left--;
          }
      if (n_left == n_before)
        return false;
    }
  return true;
}

/* Spreads the ranks evenly over the hosts with the most free slots, as srun does. Returns whether
 * they fit. */
bool
inf_rank_placement_spread (const InfStepHosts *hosts, const InfSlurmOptions *options,
                           const unsigned *n_free, unsigned *counts)
{
  unsigned capacities[INF_STEP_MAX_HOSTS];

  assert (options->cpus_per_rank > 0);
  assert (options->max_nodes <= options->n_ranks);
  for (unsigned i = 0; i < hosts->n; i++)
    {
      counts[i] = 0;
      capacities[i] = count_capacity (hosts, i, options, n_free);
    }
  unsigned n_chosen = choose_hosts (hosts->n, capacities, options->max_nodes, counts);
  if (n_chosen == 0 || n_chosen < options->min_nodes)
    return false;
  return deal_ranks (hosts->n, capacities, options->n_ranks - n_chosen, counts);
}

/* Returns how many of the @n_free slots of @host suit --mem, --mem-per-cpu and --exclusive. */
static unsigned
count_usable_slots (const InfSlurmOptions *options, const InfStepHost *host, unsigned n_free)
{
  unsigned memory_mib = inf_step_request_get_memory_mib (options);

  if (options->is_exclusive == INF_SLURM_YES && n_free < host->n_cpus)
    return 0;
  if (memory_mib == 0 || host->memory_mib == 0)
    return n_free;
  if (options->is_memory_per_cpu)
    return MIN (n_free, host->memory_mib / memory_mib);
  return host->memory_mib >= memory_mib ? n_free : 0;
}

/* Places the ranks on as few hosts as possible, as sbatch does. Returns whether they fit. */
bool
inf_rank_placement_pack (const InfStepHosts *hosts, const InfSlurmOptions *options,
                         const unsigned *n_free, unsigned *counts)
{
  unsigned n_usable[INF_STEP_MAX_HOSTS];
  unsigned max_nodes = MIN (options->max_nodes, hosts->n);
  InfSlurmOptions narrowed = *options;

  for (unsigned i = 0; i < hosts->n; i++)
    {
      const InfStepHost *host = &hosts->items[i];

      n_usable[i] = count_usable_slots (options, host, n_free ? n_free[i] : host->n_cpus);
    }
  for (unsigned n_nodes = options->min_nodes; n_nodes <= max_nodes; n_nodes++)
    {
      narrowed.max_nodes = n_nodes;
      if (inf_rank_placement_spread (hosts, &narrowed, n_usable, counts))
        return true;
    }
  return false;
}

/* Returns the slots that a step of sbatch takes for @n_ranks on @host. */
unsigned
inf_rank_placement_count_slots (const InfSlurmOptions *options, const InfStepHost *host,
                                unsigned n_ranks)
{
  if (options->is_exclusive == INF_SLURM_YES && n_ranks > 0)
    return host->n_cpus;
  return n_ranks * options->cpus_per_rank;
}

/* Returns the position of the first host that has a rank. @counts: of a successful placement */
unsigned
inf_rank_placement_find_first_host (const InfStepHosts *hosts, const unsigned *counts)
{
  unsigned position = 0;

  while (position < hosts->n && counts[position] == 0)
    position++;
  assert (position < hosts->n);
  return position;
}
