#include "grid/submit/plan/inf-plan.h"

#include "common/inf-name-list.h"
#include "discovery/identity/inf-node-name.h"
#include "grid/lease/inf-lease-request.h"
#include "grid/lease/inf-price.h"
#include "grid/submit/plan/inf-plan-nearby.h"
#include "libinfinity/spec/inf-host-slots.h"
#include "libinfinity/spec/inf-job-spec.h"

#include <string.h>

/* The most unusable nodes that a cause names, unless the request is for all. */
#define MAX_NAMED 4
/* Limits the search for better hosts in a grid with many different prices or sharing hours. */
#define MAX_ALTERNATIVES 8
/* A submitted job waits for reserved credits if the others pay for less than this. Otherwise the
 * jobs of a long queue would get ever smaller halves of the balance, and run out. */
#define MIN_SHARED_RUN_MS (G_TIME_SPAN_HOUR / 1000)
/* Limits the search in a grid with many sites. */
#define MAX_GROUPS 16
/* The default price limit, as a multiple of the usual price. */
#define MAX_PRICE_FACTOR 10
/* A host with this share of another's speed counts as equally fast. */
#define EQUAL_SPEED_PERCENT 80
/* A host must save this much of a download to be preferred to one that is less busy. */
#define EQUAL_DOWNLOAD_BYTES (16 * 1024 * 1024)

static void
host_free (gpointer data)
{
  InfPlanHost *host = data;

  g_free (host->name);
  g_free (host);
}

static guint64
price_of (const InfPlanCandidate *candidate)
{
  return candidate->is_self ? 0 : candidate->price_ucredits;
}

static guint
slots_per_rank (const InfPlanRequest *request)
{
  return MAX (request->cpus_per_rank, 1);
}

/* Returns how many ranks fit on @candidate. */
static guint
capacity_of (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  guint64 slots = MIN (candidate->slots_free, INF_JOB_SPEC_MAX_SLOTS);

  if (request->memory_per_slot_bytes > 0 && candidate->memory_bytes > 0)
    slots = MIN (slots, candidate->memory_bytes / request->memory_per_slot_bytes);
  return (guint)slots / slots_per_rank (request);
}

/* Returns: the memory that @request needs with @slots slots of a host; 0 for any */
guint64
inf_plan_request_get_memory_bytes (const InfPlanRequest *request, guint slots)
{
  return request->memory_bytes + request->memory_per_slot_bytes * slots;
}

static guint64
rate_of (const InfPlanRequest *request, const InfPlanCandidate *candidate, guint slots)
{
  guint64 rate_ucredits = inf_price_rate (price_of (candidate), slots, candidate->slots_total,
                                          inf_plan_request_get_memory_bytes (request, slots),
                                          candidate->memory_bytes);

  return inf_price_add_gpus (rate_ucredits, price_of (candidate), request->gpus,
                             candidate->gpus.n_cards);
}

/* A full id never matches a name, which could imitate it. */
static gboolean
is_named (const InfPlanCandidate *candidate, const char *text)
{
  InfPeerId id;

  if (strlen (text) > sizeof id.bytes && inf_peer_id_from_text (text, &id))
    return inf_peer_id_equal (&id, &candidate->id);
  return g_str_equal (candidate->name, text);
}

/* Works like inf_host_slots_lookup(), for the name or the id of @candidate. */
static gboolean
is_listed (const char *const *entries, const InfPlanCandidate *candidate, guint *ret_slots)
{
  if (!entries || !entries[0])
    return FALSE;
  g_autofree char *id = inf_peer_id_to_text (&candidate->id);
  return inf_host_slots_lookup (entries, id, ret_slots)
         || (is_named (candidate, candidate->name)
             && inf_host_slots_lookup (entries, candidate->name, ret_slots));
}

/* Returns the number of slots that @request needs on @candidate, or 0 if that depends on how the
 * ranks are spread. */
static guint
get_wanted_slots (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  guint slots = 0;

  if (request->all_slots)
    return capacity_of (request, candidate) * slots_per_rank (request);
  is_listed (request->hosts, candidate, &slots);
  return slots > 0 ? slots : request->slots_per_node;
}

static gboolean
is_among (const InfPlanCandidate *candidate, const char *const *names)
{
  for (const char *const *text = names; text && *text; text++)
    if (is_named (candidate, *text))
      return TRUE;
  return FALSE;
}

static gboolean
is_excluded (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  return is_among (candidate, request->excluded) || is_among (candidate, request->dropped);
}

static gboolean
is_allowed (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  return !request->hosts || !request->hosts[0] || is_listed (request->hosts, candidate, NULL);
}

static InfCause
find_platform_mismatch (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  if (request->arch && g_strcmp0 (candidate->arch, request->arch) != 0)
    return (InfCause){ INF_CAUSE_WRONG_ARCHITECTURE, .arch = candidate->arch,
                       .needed = request->arch };
  if (request->open_mpi_series && (!candidate->open_mpi_version || !*candidate->open_mpi_version))
    return (InfCause){ INF_CAUSE_NO_OPEN_MPI };
  if (request->open_mpi_series
      && !inf_open_mpi_is_of_series (candidate->open_mpi_version, request->open_mpi_series))
    return (InfCause){ INF_CAUSE_WRONG_OPEN_MPI, .version = candidate->open_mpi_version,
                       .needed = request->open_mpi_series };
  if (request->program
      && (!candidate->offers || !g_strv_contains (candidate->offers, request->program)))
    return (InfCause){ INF_CAUSE_NOT_OFFERED, .program = request->program };
  if (request->internet && candidate->internet == INF_PEER_INTERNET_NONE)
    return (InfCause){ INF_CAUSE_NO_INTERNET };
  if (request->internet && candidate->internet == INF_PEER_INTERNET_SOME
      && inf_name_list_has_all (request->internet))
    return (InfCause){ INF_CAUSE_RESTRICTED_INTERNET };
  return (InfCause){ INF_CAUSE_NONE };
}

static InfCause
find_gpu_mismatch (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  guint n_suitable = inf_gpu_offer_count (&candidate->gpus, request->gpu_memory_bytes);
  guint n_free = n_suitable - MIN (candidate->gpus_taken, n_suitable);

  if (n_free >= request->gpus)
    return (InfCause){ INF_CAUSE_NONE };
  if (n_suitable == 0 && candidate->gpus.n_cards > 0)
    return (InfCause){ INF_CAUSE_TOO_LITTLE_GPU_MEMORY,
                       .memory_bytes = inf_gpu_offer_get_max_memory_bytes (&candidate->gpus),
                       .requested_bytes = request->gpu_memory_bytes };
  return (InfCause){ INF_CAUSE_TOO_FEW_GPUS, .free_slots = n_free, .total_slots = n_suitable,
                     .requested = request->gpus };
}

static InfCause
find_capacity_mismatch (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  guint slots = MAX (get_wanted_slots (request, candidate), slots_per_rank (request));
  guint64 memory_bytes = inf_plan_request_get_memory_bytes (request, slots);
  gboolean needs_others
      = request->nodes > 0 ? request->nodes > 1 : capacity_of (request, candidate) < request->ranks;

  if (request->max_price_ucredits > 0 && price_of (candidate) > request->max_price_ucredits)
    return (InfCause){ INF_CAUSE_TOO_EXPENSIVE, .price_ucredits = price_of (candidate),
                       .max_price_ucredits = request->max_price_ucredits };
  if (request->max_price_ucredits == 0 && request->default_max_price_ucredits > 0
      && price_of (candidate) > request->default_max_price_ucredits)
    return (InfCause){ INF_CAUSE_OVERPRICED, .price_ucredits = price_of (candidate) };
  if (request->is_exclusive)
    slots = MAX (slots, candidate->slots_total);
  if (candidate->slots_free < slots)
    return (InfCause){ INF_CAUSE_TOO_FEW_SLOTS, .free_slots = candidate->slots_free,
                       .total_slots = candidate->slots_total, .requested = slots };
  if (candidate->memory_bytes > 0 && candidate->memory_bytes < memory_bytes)
    return (InfCause){ INF_CAUSE_TOO_LITTLE_MEMORY, .memory_bytes = candidate->memory_bytes,
                       .requested_bytes = memory_bytes };
  if (request->shares_folder && needs_others && !candidate->can_share_folder)
    return (InfCause){ INF_CAUSE_NO_SHARED_FOLDER };
  return (InfCause){ INF_CAUSE_NONE };
}

/**
 * inf_plan_find_mismatch:
 *
 * Returns: why @candidate cannot be used, or %INF_CAUSE_NONE. The cause borrows from the arguments
 */
InfCause
inf_plan_find_mismatch (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  if (is_excluded (request, candidate))
    return (InfCause){ INF_CAUSE_EXCLUDED };
  if (candidate->has_overbilled && !is_listed (request->hosts, candidate, NULL))
    return (InfCause){ INF_CAUSE_OVERBILLED };
  if (candidate->has_failed)
    return (InfCause){ INF_CAUSE_FAILED_BEFORE };
  if (candidate->unreachable)
    return (InfCause){ INF_CAUSE_CANNOT_REACH, .other = candidate->unreachable };
  if (!candidate->is_alive)
    return (InfCause){ INF_CAUSE_OFFLINE };
  if (candidate->lacks_address)
    return (InfCause){ INF_CAUSE_OFFLINE, .detail = "has no network address yet" };
  if (!candidate->is_hosting)
    return (InfCause){ INF_CAUSE_NOT_HOSTING, .phase = candidate->is_paused ? "paused" : "" };
  if (candidate->is_self && request->avoids_submitter)
    return (InfCause){ INF_CAUSE_OWN_NODE };
  if (candidate->release_order < 0)
    return (InfCause){ INF_CAUSE_OLDER_RELEASE };
  if (candidate->release_order > 0)
    return (InfCause){ INF_CAUSE_NEWER_RELEASE };
  InfCause mismatch = find_platform_mismatch (request, candidate);
  if (!mismatch.code)
    mismatch = find_gpu_mismatch (request, candidate);
  return mismatch.code ? mismatch : find_capacity_mismatch (request, candidate);
}

static int
compare_numbers (guint64 a, guint64 b)
{
  return (a > b) - (a < b);
}

/* Returns the load per slot, so that machines of different sizes are comparable. */
static guint64
load_share (const InfPlanCandidate *candidate)
{
  return (guint64)candidate->load_milli * 1000 / MAX (candidate->slots_total, 1);
}

/* Returns what the job would pay @candidate. If the number of slots depends on the host, this is
 * the rate per slot, or a host would look cheap because it does little of the work. */
static guint64
comparable_rate (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  guint slots = get_wanted_slots (request, candidate), nodes = MAX (request->nodes, 1);
  guint ranks = MIN (capacity_of (request, candidate), (request->ranks + nodes - 1) / nodes);

  if (request->is_exclusive)
    return price_of (candidate);
  if (slots > 0 && !request->all_slots)
    return rate_of (request, candidate, slots);
  slots = slots ?: MAX (ranks, 1) * slots_per_rank (request);
  return (rate_of (request, candidate, slots) + slots - 1) / slots;
}

/* Returns how much of @time_us lies after the end of @candidate's sharing hours. */
static guint64
count_missing_us (const InfPlanCandidate *candidate, gint64 time_us)
{
  return candidate->stops_jobs ? (guint64)MAX (time_us - candidate->stops_in_us, 0) : 0;
}

/* Orders by availability for the expected time, then lowest cost, then availability for the time
 * limit. */
static int
compare_terms (const InfPlanRequest *request, const InfPlanCandidate *left,
               const InfPlanCandidate *right)
{
  int order = compare_numbers (count_missing_us (left, request->expected_us),
                               count_missing_us (right, request->expected_us));

  if (order == 0)
    order = compare_numbers (comparable_rate (request, left), comparable_rate (request, right));
  if (order == 0)
    order = compare_numbers (count_missing_us (left, request->time_limit_us),
                             count_missing_us (right, request->time_limit_us));
  return order;
}

typedef struct
{
  const InfPlanRequest *request;
  guint64 most_cached_bytes; /* among the hosts with the best terms */
} Ranking;

/* Returns how much more @candidate must download than the best host, in whole steps. Comparing
 * pairs of hosts with a tolerance would not give a consistent order. */
static guint64
grade_download (const Ranking *ranking, const InfPlanCandidate *candidate)
{
  guint64 cached_bytes = MIN (candidate->cached_bytes, ranking->most_cached_bytes);

  return (ranking->most_cached_bytes - cached_bytes) / EQUAL_DOWNLOAD_BYTES;
}

/* Returns whether the job would take cores that a GPU job needs for an idle card. */
static gboolean
blocks_gpu (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  return request->gpus == 0 && candidate->gpus.free_mask != 0;
}

/* Orders by the terms, then hosts without an idle card, smallest download, most free slots, lowest
 * load and lowest latency. The id breaks ties, so that the same grid always gives the same plan. */
static int
compare_candidates (gconstpointer a, gconstpointer b, gpointer user_data)
{
  const InfPlanCandidate *left = *(const InfPlanCandidate *const *)a;
  const InfPlanCandidate *right = *(const InfPlanCandidate *const *)b;
  guint64 left_rtt = left->is_self ? 0 : (guint64)left->rtt_us;
  guint64 right_rtt = right->is_self ? 0 : (guint64)right->rtt_us;
  const Ranking *ranking = user_data;
  int order = compare_terms (ranking->request, left, right);

  if (order == 0)
    order = blocks_gpu (ranking->request, left) - blocks_gpu (ranking->request, right);
  if (order == 0)
    order = compare_numbers (grade_download (ranking, left), grade_download (ranking, right));
  if (order == 0)
    order = compare_numbers (right->slots_free, left->slots_free);
  if (order == 0)
    order = compare_numbers (load_share (left), load_share (right));
  if (order == 0)
    order = compare_numbers (left_rtt, right_rtt);
  return order != 0 ? order : inf_peer_id_compare (&left->id, &right->id);
}

static void
sort_candidates (const InfPlanRequest *request, GPtrArray *candidates)
{
  if (candidates->len == 0)
    return;
  const InfPlanCandidate *best = candidates->pdata[0];
  for (guint i = 1; i < candidates->len; i++)
    {
      const InfPlanCandidate *next = candidates->pdata[i];
      int order = compare_terms (request, next, best);

      if (order < 0 || (order == 0 && next->cached_bytes > best->cached_bytes))
        best = next;
    }
  g_ptr_array_sort_with_data (candidates, compare_candidates,
                              &(Ranking){ request, best->cached_bytes });
}

/* Returns: (transfer container): the usable candidates, in order of preference */
static GPtrArray *
filter_usable (const InfPlanRequest *request, const InfPlanCandidate *candidates,
               guint n_candidates)
{
  GPtrArray *usable = g_ptr_array_new ();

  if (!request->hosts || !request->hosts[0])
    {
      for (guint i = 0; i < n_candidates; i++)
        if (inf_plan_can_use (request, &candidates[i]))
          g_ptr_array_add (usable, (gpointer)&candidates[i]);
      sort_candidates (request, usable);
      return usable;
    }
  for (const char *const *entry = request->hosts; *entry; entry++)
    {
      guint slots;
      g_autofree char *name = inf_host_slots_parse (*entry, &slots);

      for (guint i = 0; i < n_candidates; i++)
        if (is_named (&candidates[i], name) && inf_plan_can_use (request, &candidates[i])
            && !g_ptr_array_find (usable, &candidates[i], NULL))
          g_ptr_array_add (usable, (gpointer)&candidates[i]);
    }
  return usable;
}

/* Returns the highest number of slots per node, below the requested number, for which there
 * would be enough hosts. Returns 0 if there is none. */
static guint
find_slots_that_satisfy (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                         guint n_candidates)
{
  InfPlanRequest relaxed = *request;

  while (relaxed.slots_per_node-- > slots_per_rank (request))
    {
      g_autoptr (GPtrArray) usable = filter_usable (&relaxed, candidates, n_candidates);
      if (usable->len >= request->nodes)
        return relaxed.slots_per_node;
    }
  return 0;
}

static int
compare_prices (gconstpointer a, gconstpointer b)
{
  return compare_numbers (price_of (*(const InfPlanCandidate *const *)a),
                          price_of (*(const InfPlanCandidate *const *)b));
}

/* Returns the lowest price limit that would give enough hosts, or 0 if none. */
static guint64
find_price_that_satisfies (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                           guint n_candidates)
{
  InfPlanRequest relaxed = *request;

  relaxed.max_price_ucredits = G_MAXUINT64;
  g_autoptr (GPtrArray) usable = filter_usable (&relaxed, candidates, n_candidates);
  g_ptr_array_sort (usable, compare_prices);
  return usable->len < request->nodes ? 0 : price_of (usable->pdata[request->nodes - 1]);
}

static int
compare_memory (gconstpointer a, gconstpointer b)
{
  const InfPlanCandidate *left = *(const InfPlanCandidate *const *)a;
  const InfPlanCandidate *right = *(const InfPlanCandidate *const *)b;

  return compare_numbers (right->memory_bytes, left->memory_bytes);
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
  g_autoptr (GPtrArray) usable = filter_usable (&relaxed, candidates, n_candidates);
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
  return most_slots > 0 && most_slots < slots_per_rank (request);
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

static void
set_impossible (InfPlan *plan, InfError code, const InfCause *cause)
{
  plan->code = code;
  plan->cause = inf_cause_copy (cause);
  plan->reason = inf_cause_explain (plan->cause, INF_CAUSE_STYLE_DETAILED);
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
  return request->gpus == 0 || node->gpus.n_cards > 0 || is_listed (request->hosts, node, NULL);
}

/* Makes @plan impossible for lack of hosts or slots. Adds the unusable nodes to @cause. */
static void
set_shortage (InfPlan *plan, InfCause cause, const InfPlanRequest *request,
              const InfPlanCandidate *candidates, guint n_candidates)
{
  g_autoptr (GArray) rejections = g_array_new (FALSE, FALSE, sizeof (Rejection));
  g_autoptr (GPtrArray) names = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GPtrArray) unusable = g_ptr_array_new ();

  for (const InfPlanCandidate *node = candidates; node < candidates + n_candidates; node++)
    if (is_allowed (request, node) && is_worth_naming (request, node)
        && inf_plan_find_mismatch (request, node).code)
      g_array_append_vals (rejections, &(Rejection){ node->name, node }, 1);
  for (const char *const *entry = request->hosts; entry && *entry; entry++)
    {
      guint i = 0, slots;
      char *name = inf_host_slots_parse (*entry, &slots);

      g_ptr_array_add (names, name);
      while (i < n_candidates && !is_named (&candidates[i], name))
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
  set_impossible (plan, INF_ERROR_NO_HOSTS, &cause);
}

/* Returns the most suitable cards of any host that the job may use, even if it is offline. */
static guint
count_most_gpus (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                 guint n_candidates)
{
  guint most = 0;

  for (const InfPlanCandidate *node = candidates; node < candidates + n_candidates; node++)
    if (is_allowed (request, node) && !is_excluded (request, node))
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

static void
explain_missing_hosts (InfPlan *plan, const InfPlanRequest *request,
                       const InfPlanCandidate *candidates, guint n_candidates, guint n_usable)
{
  InfPlanRequest least = *request;
  guint most_gpus = count_most_gpus (request, candidates, n_candidates);

  if (most_gpus < request->gpus)
    {
      set_shortage (plan,
                    (InfCause){ INF_CAUSE_NO_GPUS, .found = most_gpus, .requested = request->gpus },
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
  set_shortage (plan, cause, request, candidates, n_candidates);
  if (waits)
    plan->code = INF_ERROR_BUSY;
}

static void
add_host (InfPlan *plan, const InfPlanRequest *request, const InfPlanCandidate *candidate,
          guint slots)
{
  InfPlanHost *host = g_new0 (InfPlanHost, 1);

  host->id = candidate->id;
  host->name = g_strdup (candidate->name);
  host->slots = slots;
  host->price_ucredits = rate_of (request, candidate, slots);
  g_ptr_array_add (plan->hosts, host);
  plan->uses_submitter |= candidate->is_self;
}

static int
compare_capacity (gconstpointer a, gconstpointer b, gpointer request)
{
  return compare_numbers (capacity_of (request, *(const InfPlanCandidate *const *)b),
                          capacity_of (request, *(const InfPlanCandidate *const *)a));
}

static guint
capacity_of_first (const InfPlanRequest *request, GPtrArray *candidates, guint n)
{
  guint capacity = 0;

  for (guint i = 0; i < MIN (n, candidates->len); i++)
    capacity += capacity_of (request, candidates->pdata[i]);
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
  spread.capacity = capacity_of_first (request, largest, request->nodes ?: INF_JOB_SPEC_MAX_NODES);
  if (spread.capacity < request->ranks || nodes > MIN (usable->len, INF_JOB_SPEC_MAX_NODES))
    return spread;
  while (capacity_of_first (request, largest, nodes) < request->ranks)
    nodes++;

  for (guint i = 0, capacity = 0; spread.n_hosts < nodes; i++)
    {
      InfPlanCandidate *candidate = usable->pdata[i];

      g_ptr_array_remove (largest, candidate);
      if (capacity + capacity_of (request, candidate)
              + capacity_of_first (request, largest, nodes - spread.n_hosts - 1)
          < request->ranks)
        continue;
      capacity += capacity_of (request, candidate);
      spread.hosts[spread.n_hosts++] = candidate;
    }

  for (guint i = 0, n_placed = 0; n_placed < request->ranks; i = (i + 1) % nodes)
    if (spread.slots[i] < capacity_of (request, spread.hosts[i]) * slots_per_rank (request))
      {
        spread.slots[i] += slots_per_rank (request);
        n_placed++;
      }
  for (guint i = 0; i < nodes; i++)
    {
      const InfPlanCandidate *host = spread.hosts[i];

      if (request->is_exclusive)
        spread.slots[i] = MIN (host->slots_total, INF_JOB_SPEC_MAX_SLOTS);
      spread.rate_ucredits
          = inf_ucredits_add (spread.rate_ucredits, rate_of (request, host, spread.slots[i]));
      spread.price_ucredits = MAX (spread.price_ucredits, price_of (host));
      spread.missing_us = MAX (spread.missing_us, count_missing_us (host, request->expected_us));
    }
  return spread;
}

/* Like spread_over(), without the hosts that exceed either limit. */
static Spread
spread_within (const InfPlanRequest *request, GPtrArray *usable, guint64 missing_us,
               guint64 price_ucredits)
{
  g_autoptr (GPtrArray) within = g_ptr_array_new ();

  for (guint i = 0; i < usable->len; i++)
    if (count_missing_us (usable->pdata[i], request->expected_us) <= missing_us
        && price_of (usable->pdata[i]) <= price_ucredits)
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

static void
spread_ranks (InfPlan *plan, const InfPlanRequest *request, const InfPlanCandidate *candidates,
              guint n_candidates, GPtrArray *usable)
{
  Spread spread = spread_over (request, usable);

  if (spread.n_hosts == 0)
    {
      const InfCause cause
          = { INF_CAUSE_TOO_MANY_RANKS, .found = spread.capacity * slots_per_rank (request),
              .requested = request->ranks * slots_per_rank (request),
              .remedy = spread.capacity > 0 ? INF_REMEDY_RANKS : INF_REMEDY_NONE,
              .value = spread.capacity };

      set_shortage (plan, cause, request, candidates, n_candidates);
      return;
    }
  if (!request->hosts || !request->hosts[0])
    improve_spread (&spread, request, usable);
  for (guint i = 0; i < spread.n_hosts; i++)
    add_host (plan, request, spread.hosts[i], spread.slots[i]);
}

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

static void
fund (InfPlan *plan, const InfPlanRequest *request)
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
    set_impossible (plan, INF_ERROR_BUSY,
                    &(InfCause){ INF_CAUSE_ABOVE_MAX_COST,
                                 .free_ucredits = request->budget_ucredits,
                                 .needed_ucredits = plan->worst_case_ucredits });
  else if (affordable_ms < least_ms)
    set_impossible (plan, if_refunded_ms >= least_ms ? INF_ERROR_BUSY : INF_ERROR_NO_CREDITS,
                    &(InfCause){ INF_CAUSE_TOO_FEW_CREDITS, .then = request->credits_forecast,
                                 .free_ucredits = request->balance_ucredits,
                                 .needed_ucredits = cost_of_all (plan->hosts, least_ms),
                                 .price_ucredits = plan->price_per_second_ucredits });
}

static InfPlan *
make_plan (const InfPlanRequest *request, const InfPlanCandidate *candidates, guint n_candidates)
{
  InfPlan *plan = g_rc_box_new0 (InfPlan);

  plan->hosts = g_ptr_array_new_with_free_func (host_free);
  if (request->launch_blocked_reason)
    {
      set_impossible (
          plan, INF_ERROR_UNSUPPORTED,
          &(InfCause){ INF_CAUSE_CANNOT_LAUNCH, .detail = request->launch_blocked_reason });
      return plan;
    }
  g_autoptr (GPtrArray) usable = filter_usable (request, candidates, n_candidates);
  if (usable->len < MAX (request->nodes, 1))
    explain_missing_hosts (plan, request, candidates, n_candidates, usable->len);
  else if (request->is_exclusive || get_wanted_slots (request, usable->pdata[0]) == 0)
    spread_ranks (plan, request, candidates, n_candidates, usable);
  else
    for (guint i = 0; i < request->nodes; i++)
      add_host (plan, request, usable->pdata[i], get_wanted_slots (request, usable->pdata[i]));
  if (inf_plan_is_possible (plan))
    fund (plan, request);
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

static int
compare_amounts (gconstpointer a, gconstpointer b)
{
  return compare_numbers (*(const guint64 *)a, *(const guint64 *)b);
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
  return CLAMP (median, INF_DEFAULT_PRICE_UCREDITS, INF_UCREDITS_MAX / MAX_PRICE_FACTOR);
}

/* Returns: ten times the usual price */
guint64
inf_plan_get_default_max_price (const InfPlanCandidate *candidates, guint n_candidates)
{
  return MAX_PRICE_FACTOR * inf_plan_get_usual_price (candidates, n_candidates);
}

static char **
list_overpriced (const InfPlanRequest *request, const InfPlanCandidate *candidates,
                 guint n_candidates)
{
  g_autoptr (GStrvBuilder) names = g_strv_builder_new ();

  for (guint i = 0; i < n_candidates; i++)
    if (is_allowed (request, &candidates[i])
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
  return price_of (host) <= request->default_max_price_ucredits / MAX_PRICE_FACTOR
         && count_missing_us (host, request->expected_us) == 0 && inf_plan_can_use (request, host);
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
  return spread_over (request, usable).n_hosts > 0;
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

static void
keep_best_processors (const InfPlanRequest *request, InfPlanCandidate *hosts, guint n_hosts)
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

static void
keep_best_gpus (const InfPlanRequest *request, InfPlanCandidate *hosts, guint n_hosts)
{
  guint64 best = 0;

  for (guint i = 0; i < n_hosts; i++)
    if (may_be_preferred (request, &hosts[i]))
      best = MAX (best, grade_gpus (request, &hosts[i]));
  for (guint i = 0; i < n_hosts; i++)
    if (grade_gpus (request, &hosts[i]) < best)
      hosts[i].slots_free = 0;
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
    keep_best_gpus (request, hosts, n_candidates);
  else
    keep_best_processors (request, hosts, n_candidates);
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
  g_autoptr (GPtrArray) usable = filter_usable (&chosen, candidates, n_candidates);
  return choose_nearby (plan, &chosen, usable);
}

/* Returns: (transfer full): a plan that is impossible until other jobs end */
InfPlan *
inf_plan_new_busy (const InfCause *cause)
{
  InfPlan *plan = g_rc_box_new0 (InfPlan);

  plan->hosts = g_ptr_array_new ();
  set_impossible (plan, INF_ERROR_BUSY, cause);
  return plan;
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
  return compare_numbers (((const Rates *)b)->rate_ucredits, ((const Rates *)a)->rate_ucredits);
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
  g_autoptr (GPtrArray) usable = filter_usable (request, candidates, n_candidates);
  g_autoptr (GArray) hosts = g_array_new (FALSE, FALSE, sizeof (Rates));
  g_autoptr (GArray) ranks = g_array_new (FALSE, FALSE, sizeof (Rates));
  guint capacity = capacity_of_first (request, usable, usable->len);
  guint n_missing = request->ranks - MIN (capacity, request->ranks);
  gboolean is_spread = !request->is_exclusive && usable->len >= MAX (request->nodes, 1)
                       && get_wanted_slots (request, usable->pdata[0]) == 0;

  for (guint i = 0; i < usable->len; i++)
    {
      const InfPlanCandidate *node = usable->pdata[i];
      guint n_ranks = MIN (capacity_of (request, node), request->ranks);
      guint slots = request->is_exclusive
                        ? node->slots_total
                        : get_wanted_slots (request, node) ?: n_ranks * slots_per_rank (request);

      g_array_append_vals (hosts, &(Rates){ rate_of (request, node, slots), 1 }, 1);
      g_array_append_vals (
          ranks, &(Rates){ rate_of (request, node, slots_per_rank (request)), n_ranks }, 1);
    }
  guint64 by_hosts
      = sum_highest (hosts, request->nodes ?: MIN (request->ranks, usable->len + n_missing),
                     missing_price_ucredits);
  guint64 by_ranks = sum_highest (ranks, request->ranks, missing_price_ucredits);
  return is_spread ? MIN (by_hosts, by_ranks) : by_hosts;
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
  fund (costliest, request);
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

/**
 * inf_plan_can_use:
 *
 * Returns: whether @candidate meets the requirements of @request
 */
gboolean
inf_plan_can_use (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  return is_allowed (request, candidate)
         && inf_plan_find_mismatch (request, candidate).code == INF_CAUSE_NONE;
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
