#include "grid/submit/plan/inf-job-fit.h"

#include "grid/submit/plan/inf-plan-private.h"
#include "libinfinity/spec/inf-host-slots.h"

/* Recognizes a job that is too large even if all hosts are online and idle, and finds the largest
 * settings with which it fits. */

#define MIB ((guint64)1 << 20)
#define MAX_EXCESSES 6

/* If not all amounts fit together, the earlier ones are kept. */
typedef enum
{
  GPUS,
  GPU_MEMORY,
  NODES,
  TIME,
  CPUS_PER_RANK,
  RANKS_PER_NODE,
  RANKS,
  MEMORY,
  MEMORY_PER_SLOT,
  N_RESOURCES
} Resource;

/* A reduced amount is a multiple of this. */
static const guint64 units[N_RESOURCES] = {
  [GPUS] = 1,  [GPU_MEMORY] = MIB,  [TIME] = G_USEC_PER_SEC,
  [NODES] = 1, [CPUS_PER_RANK] = 1, [RANKS_PER_NODE] = 1,
  [RANKS] = 1, [MEMORY] = MIB,      [MEMORY_PER_SLOT] = MIB,
};

/* What a job requests. An amount of 0 is no demand. */
typedef struct
{
  guint64 of[N_RESOURCES];
  guint spare_slots; /* on each host, which are too few for another rank */
} Size;

static Size
get_size (const InfJobSpec *spec)
{
  guint cpus = MAX (spec->cpus_per_rank, 1);

  return (Size){
    .of = { [GPUS] = spec->gpus,
            [GPU_MEMORY] = spec->gpus > 0 ? spec->gpu_memory_bytes : 0,
            [TIME] = spec->time_limit_us,
            [NODES] = spec->gpus > 0 ? 1 : spec->nodes,
            [CPUS_PER_RANK] = cpus,
            [RANKS_PER_NODE] = spec->slots / cpus,
            [RANKS] = spec->slots == 0 ? inf_job_spec_count_ranks (spec) : 0,
            [MEMORY] = spec->memory_bytes,
            [MEMORY_PER_SLOT] = spec->memory_bytes > 0 ? 0 : spec->memory_per_slot_bytes },
    .spare_slots = spec->slots % cpus,
  };
}

static guint
get_slots_per_node (const Size *size)
{
  return (size->of[RANKS_PER_NODE] * size->of[CPUS_PER_RANK]) + size->spare_slots;
}

/* Returns how many ranks fit on the idle @host. */
static guint
count_ranks (const Size *size, const InfPlanCandidate *host)
{
  guint64 max_time_us = host->info ? (guint64)host->info->max_time_s * G_USEC_PER_SEC : 0;
  guint64 memory_bytes = host->memory_bytes ?: G_MAXUINT64;
  guint64 slots = MIN (host->slots_total, INF_JOB_SPEC_MAX_SLOTS);

  if (max_time_us > 0 && max_time_us < size->of[TIME])
    return 0;
  if (inf_gpu_offer_count (&host->gpus, size->of[GPU_MEMORY]) < size->of[GPUS])
    return 0;
  if (memory_bytes < size->of[MEMORY])
    return 0;
  if (size->of[MEMORY_PER_SLOT] > 0)
    slots = MIN (slots, memory_bytes / size->of[MEMORY_PER_SLOT]);
  return slots < get_slots_per_node (size) ? 0 : slots / MAX (size->of[CPUS_PER_RANK], 1);
}

static int
compare_descending (gconstpointer a, gconstpointer b)
{
  return inf_plan_compare_numbers (*(const guint *)b, *(const guint *)a);
}

/* Returns how many ranks fit on the largest @hosts that the job may take, or 0 if there are too
 * few of them. */
static guint64
count_all_ranks (const Size *size, const GPtrArray *hosts)
{
  g_autoptr (GArray) counts = g_array_sized_new (FALSE, FALSE, sizeof (guint), hosts->len);
  guint64 sum = 0;

  for (guint i = 0; i < hosts->len; i++)
    {
      guint count = count_ranks (size, hosts->pdata[i]);

      if (count > 0)
        g_array_append_val (counts, count);
    }
  if (counts->len < size->of[NODES])
    return 0;
  g_array_sort (counts, compare_descending);
  guint n_taken = size->of[NODES] ?: MIN (counts->len, INF_JOB_SPEC_MAX_NODES);
  for (guint i = 0; i < n_taken; i++)
    sum += g_array_index (counts, guint, i);
  return sum;
}

static bool
fits (const Size *size, const GPtrArray *hosts)
{
  return count_all_ranks (size, hosts) >= MAX (size->of[RANKS], 1);
}

/* Raises one amount of @size, which fits, as far as it can towards @wanted. */
static void
raise_amount (Size *size, Resource resource, guint64 wanted, const GPtrArray *hosts)
{
  guint64 low = size->of[resource] / units[resource];
  guint64 high = wanted / units[resource];

  size->of[resource] = wanted;
  if (fits (size, hosts))
    return;
  while (low < high)
    {
      guint64 middle = high - ((high - low) / 2);

      size->of[resource] = middle * units[resource];
      if (fits (size, hosts))
        low = middle;
      else
        high = middle - 1;
    }
  size->of[resource] = low * units[resource];
}

/* Returns the largest part of @wanted that fits on @hosts, which must not be empty. */
static Size
shrink (const Size *wanted, const GPtrArray *hosts)
{
  Size size = { .of = { [NODES] = MIN (wanted->of[NODES], 1), [CPUS_PER_RANK] = 1 } };

  /* An amount that fits must not be reduced in favor of one that is reduced anyway. The memory of
   * each slot is the exception, because the user could not tell that it costs cores. */
  for (Resource i = 0; i < MEMORY_PER_SLOT; i++)
    {
      Size trial = size;

      trial.of[i] = wanted->of[i];
      bool needs_fewer_gpus = i == GPUS && !fits (&trial, hosts);
      if (needs_fewer_gpus)
        raise_amount (&size, GPUS, wanted->of[GPUS], hosts);
      else if (fits (&trial, hosts))
        size = trial;
    }
  for (Resource i = 0; i < N_RESOURCES; i++)
    raise_amount (&size, i, wanted->of[i], hosts);
  return size;
}

/* Lists the hosts of @request, whatever their size.
 * Returns: whether one of them would take a small enough job, once it is online */
static bool
list_hosts (const InfPlanRequest *request, const InfPlanCandidate *candidates, guint n_candidates,
            GPtrArray *all, GPtrArray *usable)
{
  InfPlanRequest least = *request;
  bool has_match = false;

  least.slots_per_node = least.ranks = least.cpus_per_rank = least.gpus = 0;
  least.memory_bytes = least.memory_per_slot_bytes = 0;
  least.avoids_submitter = FALSE;
  for (guint i = 0; i < n_candidates; i++)
    {
      InfPlanCandidate idle = candidates[i];

      if (idle.slots_total == 0 || !inf_plan_is_allowed (request, &idle)
          || inf_plan_is_excluded (request, &idle))
        continue;
      g_ptr_array_add (all, (gpointer)&candidates[i]);
      idle.slots_free = idle.slots_total;
      if (inf_plan_can_use (&least, &idle))
        g_ptr_array_add (usable, (gpointer)&candidates[i]);
      idle.is_alive = idle.is_hosting = TRUE;
      has_match |= inf_plan_can_use (&least, &idle);
    }
  return has_match;
}

/* Gossip may not have reported a member that is offline, and that could be of any size. */
static bool
knows_all_members (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                   guint n_candidates)
{
  if (!request->membership)
    return true;
  g_autoptr (GPtrArray) members = inf_membership_list (request->membership);
  g_autoptr (GHashTable) known = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);

  for (guint i = 0; i < n_candidates; i++)
    g_hash_table_add (known, (gpointer)&candidates[i].id);
  for (guint i = 0; i < members->len; i++)
    {
      const InfMember *member = members->pdata[i];

      if (!member->is_removed && !g_hash_table_contains (known, &member->id))
        return false;
    }
  return true;
}

/* Returns the ranks of a job with @spec, once it has @size; 0 for one per slot. */
static guint
get_ranks (const InfJobSpec *spec, const Size *size)
{
  if (spec->slots == 0)
    return size->of[RANKS];
  guint ranks = spec->ranks > 0 ? inf_job_spec_count_ranks (spec) : 0;
  return MIN (ranks, size->of[NODES] * size->of[RANKS_PER_NODE]);
}

/* Returns the slots of all its hosts together. */
static guint64
count_slots (const InfJobSpec *spec, const Size *size, const GPtrArray *hosts)
{
  if (spec->all_slots || spec->is_exclusive)
    return count_all_ranks (size, hosts) * size->of[CPUS_PER_RANK];
  if (spec->slots > 0)
    return size->of[NODES] * get_slots_per_node (size);
  return size->of[RANKS] * size->of[CPUS_PER_RANK];
}

/* No option sets the memory per slot, so the memory per host replaces it. */
static guint64
get_memory_bytes (const InfJobSpec *spec, Size size, const GPtrArray *hosts)
{
  Size wanted = get_size (spec);

  if (size.of[MEMORY_PER_SLOT] == wanted.of[MEMORY_PER_SLOT])
    return size.of[MEMORY];
  guint64 slots = MIN (count_slots (spec, &size, hosts), INF_JOB_SPEC_MAX_SLOTS);
  size.of[MEMORY_PER_SLOT] = 0;
  raise_amount (&size, MEMORY, wanted.of[MEMORY_PER_SLOT] * slots, hosts);
  return size.of[MEMORY];
}

/* Returns: (transfer full): the fields of @spec that differ for @size, as an `a{sv}` */
static GVariant *
list_settings (const InfJobSpec *spec, const Size *size, const GPtrArray *hosts)
{
  g_auto (GVariantDict) settings = G_VARIANT_DICT_INIT (NULL);
  Size wanted = get_size (spec);
  guint ranks = get_ranks (spec, size);
  guint slots = get_slots_per_node (size);
  guint cpus = size->of[CPUS_PER_RANK];
  guint64 memory_bytes = get_memory_bytes (spec, *size, hosts);
  bool has_fewer_ranks = ranks != get_ranks (spec, &wanted);
  /* A script's --cpus-per-gpu would be divided among the remaining ranks. */
  bool may_derive_cpus = spec->is_script && spec->gpus > 0 && cpus > 1
                         && (has_fewer_ranks || size->of[GPUS] != spec->gpus);

  if (size->of[NODES] != wanted.of[NODES])
    g_variant_dict_insert (&settings, "nodes", "u", (guint)size->of[NODES]);
  if (has_fewer_ranks)
    g_variant_dict_insert (&settings, "ranks", "u", ranks);
  if (slots != spec->slots)
    g_variant_dict_insert (&settings, "slots", "u", slots);
  if (cpus != wanted.of[CPUS_PER_RANK] || may_derive_cpus)
    g_variant_dict_insert (&settings, "cpus-per-rank", "u", cpus);
  if (memory_bytes != spec->memory_bytes)
    g_variant_dict_insert (&settings, "memory-bytes", "t", memory_bytes);
  if (size->of[GPUS] != spec->gpus)
    g_variant_dict_insert (&settings, "gpus", "u", (guint)size->of[GPUS]);
  if (size->of[GPUS] == 0 && spec->gpus > 0)
    g_variant_dict_insert (&settings, "ignore-gpus", "b", TRUE);
  if (size->of[GPU_MEMORY] != wanted.of[GPU_MEMORY])
    g_variant_dict_insert (&settings, "gpu-memory-bytes", "t", size->of[GPU_MEMORY]);
  /* The client app's form takes whole minutes. */
  guint64 whole_minutes_us = size->of[TIME] - (size->of[TIME] % G_TIME_SPAN_MINUTE);
  if (size->of[TIME] != wanted.of[TIME])
    g_variant_dict_insert (&settings, "time-limit-us", "t", whole_minutes_us ?: size->of[TIME]);
  return g_variant_ref_sink (g_variant_dict_end (&settings));
}

/* A chain of causes, one for each resource. */
typedef struct
{
  InfCause causes[MAX_EXCESSES];
  guint n_causes;
} Excesses;

static void
add_excess (Excesses *excesses, const InfCause *cause)
{
  g_assert (excesses->n_causes < MAX_EXCESSES);
  InfCause *added = &excesses->causes[excesses->n_causes++];

  *added = *cause;
  if (excesses->n_causes > 1)
    added[-1].then = added;
}

static void
compare_counts (Excesses *excesses, InfCauseCode code, guint64 requested, guint64 found)
{
  if (found < requested)
    add_excess (excesses, &(InfCause){ code, .requested = requested, .found = found });
}

static void
compare_bytes (Excesses *excesses, InfCauseCode code, guint64 requested, guint64 found)
{
  if (found < requested)
    add_excess (excesses, &(InfCause){ code, .requested_bytes = requested, .memory_bytes = found });
}

/* Leaves out the number of GPUs, which %INF_CAUSE_NO_GPUS reports. */
static void
list_excesses (Excesses *excesses, const Size *wanted, const Size *most)
{
  guint64 cpus = wanted->of[CPUS_PER_RANK];

  compare_counts (excesses, INF_CAUSE_EXCESS_HOSTS, wanted->of[NODES], most->of[NODES]);
  if (most->of[CPUS_PER_RANK] < cpus)
    compare_counts (excesses, INF_CAUSE_EXCESS_RANK_CORES, cpus, most->of[CPUS_PER_RANK]);
  else if (wanted->of[RANKS_PER_NODE] > 0)
    compare_counts (excesses, INF_CAUSE_EXCESS_HOST_CORES, get_slots_per_node (wanted),
                    get_slots_per_node (most));
  else
    compare_counts (excesses, INF_CAUSE_EXCESS_CORES, wanted->of[RANKS] * cpus,
                    most->of[RANKS] * cpus);
  compare_bytes (excesses, INF_CAUSE_EXCESS_MEMORY, wanted->of[MEMORY], most->of[MEMORY]);
  compare_bytes (excesses, INF_CAUSE_EXCESS_CORE_MEMORY, wanted->of[MEMORY_PER_SLOT],
                 most->of[MEMORY_PER_SLOT]);
  if (most->of[GPUS] > 0)
    compare_bytes (excesses, INF_CAUSE_EXCESS_GPU_MEMORY, wanted->of[GPU_MEMORY],
                   most->of[GPU_MEMORY]);
  if (most->of[TIME] < wanted->of[TIME])
    add_excess (excesses, &(InfCause){ INF_CAUSE_EXCESS_TIME, .duration_us = wanted->of[TIME],
                                       .limit_us = most->of[TIME] });
}

/* Returns whether more hosts of the same size would do. */
static bool
lacks_only_hosts (const Size *wanted, const GPtrArray *hosts)
{
  Size on_one_host = *wanted;

  on_one_host.of[NODES] = 1;
  on_one_host.of[RANKS]
      = wanted->of[NODES] > 0 ? (wanted->of[RANKS] + wanted->of[NODES] - 1) / wanted->of[NODES] : 0;
  return fits (&on_one_host, hosts);
}

/* Gives @cause the remedy that makes the job fit. @settings must outlive it. */
static void
set_remedy (InfCause *cause, GVariant *settings)
{
  bool changes_one_count
      = g_variant_n_children (settings) == 1
        && (cause->remedy == INF_REMEDY_NODES || cause->remedy == INF_REMEDY_RANKS);

  cause->settings = settings;
  if (changes_one_count)
    return;
  cause->value = 0;
  cause->remedy
      = g_variant_lookup (settings, "ignore-gpus", "b", NULL) ? INF_REMEDY_NO_GPUS : INF_REMEDY_FIT;
}

/**
 * inf_job_fit_explain:
 * @request: that of @spec
 * @shortage: (nullable): why the job has too few hosts now
 *
 * A job that lacks only more hosts or GPUs keeps the code of @shortage, and so does any job while
 * the size of a member is unknown.
 *
 * Returns: (transfer full) (nullable): what the job has too much of, with the settings that fit;
 *   %NULL if it fits once the hosts are online and idle, or if @shortage would remain at any size
 */
InfCause *
inf_job_fit_explain (const InfJobSpec *spec, const InfPlanRequest *request,
                     const InfPlanCandidate *candidates, guint n_candidates,
                     const InfCause *shortage)
{
  g_autoptr (GPtrArray) all = g_ptr_array_new ();
  g_autoptr (GPtrArray) usable = g_ptr_array_new ();
  Size wanted = get_size (spec);
  Excesses excesses = {};

  /* The shortage already compares each host of such a list with its own count. */
  if (inf_host_slots_count (request->hosts) > 0)
    return NULL;
  bool may_size_help = list_hosts (request, candidates, n_candidates, all, usable) || !shortage;
  if (!may_size_help || all->len == 0 || fits (&wanted, all))
    return NULL;

  Size most = shrink (&wanted, all);
  bool is_certain = knows_all_members (request, candidates, n_candidates);
  if (!is_certain && !shortage)
    return NULL;
  list_excesses (&excesses, &wanted, &most);

  /* The new job should start now, but not give up a GPU that is only away. */
  bool can_start_now = usable->len > 0 && shrink (&wanted, usable).of[GPUS] == most.of[GPUS];
  const GPtrArray *hosts = can_start_now ? usable : all;
  Size size = shrink (&wanted, hosts);
  bool has_large_step = spec->step_slots > count_slots (spec, &size, hosts);
  bool has_fixed_ranks
      = spec->commands->len > 0 && get_ranks (spec, &size) < inf_job_spec_count_ranks (spec);
  if (has_large_step)
    add_excess (&excesses, &(InfCause){ INF_CAUSE_EXCESS_STEP, .requested = spec->step_slots });

  bool keeps_code
      = shortage
        && (!is_certain || shortage->code == INF_CAUSE_NO_GPUS || lacks_only_hosts (&wanted, all));
  InfCause cause = { INF_CAUSE_TOO_LARGE };
  if (keeps_code)
    cause = *shortage;
  else if (most.of[GPUS] < spec->gpus)
    cause = (InfCause){ INF_CAUSE_NO_GPUS, .found = most.of[GPUS], .requested = spec->gpus };
  g_autoptr (GVariant) settings = list_settings (spec, &size, hosts);

  cause.then = excesses.n_causes > 0 ? excesses.causes : NULL;
  if (has_large_step || has_fixed_ranks)
    {
      cause.remedy = INF_REMEDY_SMALLER_JOB;
      cause.value = 0;
    }
  else
    set_remedy (&cause, settings);
  return inf_cause_copy (&cause);
}
