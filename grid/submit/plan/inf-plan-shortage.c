#include "grid/submit/plan/inf-plan-private.h"

#include "discovery/identity/inf-node-name.h"
#include "libinfinity/spec/inf-host-slots.h"

#include <string.h>

/* Explains why a request has too few hosts now, and finds a remedy. */

/* The most unusable nodes that a cause names, unless the request is for all. */
#define MAX_NAMED 4

/* Returns the highest number of slots per node, below the requested number, for which there
 * would be enough hosts. Returns 0 if there is none. */
static guint
find_slots_that_satisfy (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                         guint n_candidates)
{
  InfPlanRequest relaxed = *request;

  while (relaxed.slots_per_node-- > inf_plan_get_slots_per_rank (request))
    {
      g_autoptr (GPtrArray) usable = inf_plan_list_usable (&relaxed, candidates, n_candidates);
      if (usable->len >= request->nodes)
        return relaxed.slots_per_node;
    }
  return 0;
}

static int
compare_prices (gconstpointer a, gconstpointer b)
{
  return inf_plan_compare_numbers (inf_plan_get_price (*(const InfPlanCandidate *const *)a),
                                   inf_plan_get_price (*(const InfPlanCandidate *const *)b));
}

/* Returns the lowest price limit that would give enough hosts, or 0 if none. */
static guint64
find_price_that_satisfies (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                           guint n_candidates)
{
  InfPlanRequest relaxed = *request;

  relaxed.max_price_ucredits = G_MAXUINT64;
  g_autoptr (GPtrArray) usable = inf_plan_list_usable (&relaxed, candidates, n_candidates);
  g_ptr_array_sort (usable, compare_prices);
  return usable->len < request->nodes ? 0 : inf_plan_get_price (usable->pdata[request->nodes - 1]);
}

static int
compare_memory (gconstpointer a, gconstpointer b)
{
  const InfPlanCandidate *left = *(const InfPlanCandidate *const *)a;
  const InfPlanCandidate *right = *(const InfPlanCandidate *const *)b;

  return inf_plan_compare_numbers (right->memory_bytes, left->memory_bytes);
}

/* Returns the largest memory size that would give enough hosts, or 0 if none. */
static guint64
find_memory_that_satisfies (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                            guint n_candidates)
{
  InfPlanRequest relaxed = *request;
  const InfPlanCandidate *last;

  relaxed.memory_bytes = 0;
  relaxed.memory_per_slot_bytes = 0;
  g_autoptr (GPtrArray) usable = inf_plan_list_usable (&relaxed, candidates, n_candidates);
  if (usable->len < request->nodes)
    return 0;
  g_ptr_array_sort (usable, compare_memory);
  last = usable->pdata[request->nodes - 1];
  return last->memory_bytes;
}

static gboolean
do_separate_folders_help (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                          guint n_candidates)
{
  InfPlanRequest relaxed = *request;

  if (!request->shares_folder)
    return FALSE;
  relaxed.shares_folder = FALSE;
  relaxed.lists_all_unusable = FALSE;
  g_autoptr (InfPlan) plan = inf_plan_new (&relaxed, candidates, n_candidates);
  return plan->hosts->len > 0;
}

static gboolean
is_program_missing (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                    guint n_candidates)
{
  InfPlanRequest relaxed = *request;

  relaxed.program = NULL;
  for (guint i = 0; request->program && i < n_candidates; i++)
    if (inf_plan_can_use (&relaxed, &candidates[i]))
      return TRUE;
  return FALSE;
}

static gboolean
lacks_cpus_for_a_rank (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                       guint n_candidates)
{
  guint most_slots = 0;

  for (guint i = 0; i < n_candidates; i++)
    most_slots = MAX (most_slots, candidates[i].slots_total);
  return most_slots > 0 && most_slots < inf_plan_get_slots_per_rank (request);
}

static void
advise (InfCause *cause, InfRemedyCode remedy, guint64 value)
{
  cause->remedy = remedy;
  cause->value = value;
}

/* Suggests a single change that would give enough hosts, or else the setting to look at. */
static void
find_remedy (InfCause *cause, const InfPlanRequest *request, const InfPlanCandidate *candidates,
             guint n_candidates)
{
  guint slots = find_slots_that_satisfy (request, candidates, n_candidates);
  guint64 price_ucredits = find_price_that_satisfies (request, candidates, n_candidates);
  guint64 memory_bytes = find_memory_that_satisfies (request, candidates, n_candidates) >> 20 << 20;

  if (slots > 0)
    advise (cause, INF_REMEDY_SLOTS, slots);
  else if (price_ucredits > 0)
    advise (cause, INF_REMEDY_MAX_PRICE, price_ucredits);
  else if (memory_bytes > 0)
    advise (cause, INF_REMEDY_MEMORY, memory_bytes);
  else if (cause->found > 0 && inf_host_slots_count (request->hosts) == 0)
    advise (cause, INF_REMEDY_NODES, cause->found);
  else if (is_program_missing (request, candidates, n_candidates))
    {
      cause->remedy = INF_REMEDY_PROGRAM;
      cause->program = request->program;
    }
  else if (lacks_cpus_for_a_rank (request, candidates, n_candidates))
    cause->remedy = INF_REMEDY_CPUS_PER_RANK;
  else if (request->hosts && request->hosts[0])
    cause->remedy = INF_REMEDY_HOSTS;
  else if (request->internet)
    cause->remedy = INF_REMEDY_INTERNET;
}

typedef struct
{
  const char *name;
  const InfPlanCandidate *candidate; /* NULL if gossip does not know the node */
  gboolean is_member;
} Rejection;

static const InfMember *
find_member (const InfMembership *membership, const char *text)
{
  InfPeerId id;

  if (!membership || !inf_node_name_resolve (membership, text, &id, NULL))
    return NULL;
  return inf_membership_lookup (membership, &id);
}

static gboolean
has_failed (const Rejection *rejection)
{
  return rejection->candidate && rejection->candidate->has_failed;
}

/* Only the first few hosts are named, so those that refused or failed the job come first. */
static int
compare_rejections (gconstpointer a, gconstpointer b)
{
  const Rejection *left = a, *right = b;
  int order = has_failed (right) - has_failed (left) ?: strcmp (left->name, right->name);

  return order != 0 || !left->candidate
             ? order
             : inf_peer_id_compare (&left->candidate->id, &right->candidate->id);
}

/* Most nodes have no card, and would crowd out those that do. */
static gboolean
is_worth_naming (const InfPlanRequest *request, const InfPlanCandidate *node)
{
  return request->gpus == 0 || node->gpus.n_cards > 0
         || inf_plan_is_listed (request->hosts, node, NULL);
}

/* Makes @plan impossible for lack of hosts or slots. Adds the unusable nodes to @cause. */
void
inf_plan_set_shortage (InfPlan *plan, InfCause cause, const InfPlanRequest *request,
                       const InfPlanCandidate *candidates, guint n_candidates)
{
  g_autoptr (GArray) rejections = g_array_new (FALSE, FALSE, sizeof (Rejection));
  g_autoptr (GPtrArray) names = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GPtrArray) unusable = g_ptr_array_new ();

  for (const InfPlanCandidate *node = candidates; node < candidates + n_candidates; node++)
    if (inf_plan_is_allowed (request, node) && is_worth_naming (request, node)
        && inf_plan_find_mismatch (request, node).code)
      g_array_append_vals (rejections, &(Rejection){ node->name, node }, 1);
  for (const char *const *entry = request->hosts; entry && *entry; entry++)
    {
      guint i = 0, slots;
      char *name = inf_host_slots_parse (*entry, &slots);

      g_ptr_array_add (names, name);
      while (i < n_candidates && !inf_plan_is_named (&candidates[i], name))
        i++;
      if (i < n_candidates)
        continue;
      const InfMember *member = find_member (request->membership, name);
      g_array_append_vals (
          rejections,
          &(Rejection){ member ? member->name : name, NULL, member && !member->is_removed }, 1);
    }
  g_array_sort (rejections, compare_rejections);

  guint n_named = request->lists_all_unusable ? rejections->len : MIN (rejections->len, MAX_NAMED);
  g_autofree InfUnusableHost *named = g_new (InfUnusableHost, n_named);
  g_autofree InfCause *mismatches = g_new (InfCause, n_named);
  for (guint i = 0; i < n_named; i++)
    {
      const Rejection *rejection = &g_array_index (rejections, Rejection, i);

      mismatches[i] = rejection->candidate ? inf_plan_find_mismatch (request, rejection->candidate)
                      : rejection->is_member ? (InfCause){ INF_CAUSE_OFFLINE }
                                             : (InfCause){ INF_CAUSE_UNKNOWN_HOST };
      named[i] = (InfUnusableHost){ rejection->name, &mismatches[i] };
      g_ptr_array_add (unusable, &named[i]);
    }
  cause.unusable = unusable;
  cause.n_more_unusable = rejections->len - unusable->len;
  if (do_separate_folders_help (request, candidates, n_candidates))
    advise (&cause, INF_REMEDY_SEPARATE_FOLDERS, 1);
  for (guint i = 0; i < n_candidates; i++)
    if (candidates[i].unreachable)
      advise (&cause, INF_REMEDY_NETWORK, 0);
  inf_plan_set_impossible (plan, INF_ERROR_NO_HOSTS, &cause);
}

/* Returns the most suitable cards of any host that the job may use, even if it is offline. */
static guint
count_most_gpus (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                 guint n_candidates)
{
  guint most = 0;

  for (const InfPlanCandidate *node = candidates; node < candidates + n_candidates; node++)
    if (inf_plan_is_allowed (request, node) && !inf_plan_is_excluded (request, node))
      most = MAX (most, inf_gpu_offer_count (&node->gpus, request->gpu_memory_bytes));
  return most;
}

/* Returns whether a host that is offline or paused would do. A grid has few hosts with GPUs, so a
 * job waits for one of those instead of failing. */
static gboolean
has_absent_host (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                 guint n_candidates)
{
  for (guint i = 0; i < n_candidates; i++)
    {
      InfPlanCandidate back = candidates[i];

      if (back.is_alive && back.is_hosting)
        continue;
      back.is_alive = TRUE;
      back.is_hosting = back.slots_total > 0;
      back.slots_free = back.slots_total;
      back.gpus_taken = 0;
      if (inf_plan_can_use (request, &back))
        return TRUE;
    }
  return FALSE;
}

void
inf_plan_explain_missing_hosts (InfPlan *plan, const InfPlanRequest *request,
                                const InfPlanCandidate *candidates, guint n_candidates,
                                guint n_usable)
{
  InfPlanRequest least = *request;
  guint most_gpus = count_most_gpus (request, candidates, n_candidates);

  if (most_gpus < request->gpus)
    {
      inf_plan_set_shortage (
          plan, (InfCause){ INF_CAUSE_NO_GPUS, .found = most_gpus, .requested = request->gpus },
          request, candidates, n_candidates);
      return;
    }
  least.nodes = MAX (request->nodes, 1);
  InfCause cause = { INF_CAUSE_TOO_FEW_HOSTS, .found = n_usable, .requested = least.nodes };
  gboolean waits = request->gpus > 0 && has_absent_host (request, candidates, n_candidates);
  if (waits)
    cause.code = INF_CAUSE_GPUS_BUSY;
  else
    find_remedy (&cause, &least, candidates, n_candidates);
  inf_plan_set_shortage (plan, cause, request, candidates, n_candidates);
  if (waits)
    plan->code = INF_ERROR_BUSY;
}
