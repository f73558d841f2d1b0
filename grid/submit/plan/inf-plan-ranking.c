#include "grid/submit/plan/inf-plan-private.h"

#include "libinfinity/spec/inf-host-slots.h"

/* Orders the usable hosts by preference. */

/* A host must save this much of a download to be preferred to one that is less busy. */
#define EQUAL_DOWNLOAD_BYTES (16 * 1024 * 1024)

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
  guint slots = inf_plan_get_wanted_slots (request, candidate), nodes = MAX (request->nodes, 1);
  guint ranks
      = MIN (inf_plan_get_capacity (request, candidate), (request->ranks + nodes - 1) / nodes);

  if (request->is_exclusive)
    return inf_plan_get_price (candidate);
  if (slots > 0 && !request->all_slots)
    return inf_plan_get_rate (request, candidate, slots);
  slots = slots ?: MAX (ranks, 1) * inf_plan_get_slots_per_rank (request);
  return (inf_plan_get_rate (request, candidate, slots) + slots - 1) / slots;
}

/* Returns how much of @time_us lies after the end of @candidate's sharing hours. */
guint64
inf_plan_count_missing_us (const InfPlanCandidate *candidate, gint64 time_us)
{
  return candidate->stops_jobs ? (guint64)MAX (time_us - candidate->stops_in_us, 0) : 0;
}

/* Orders by availability for the expected time, then lowest cost, then availability for the time
 * limit. */
static int
compare_terms (const InfPlanRequest *request, const InfPlanCandidate *left,
               const InfPlanCandidate *right)
{
  int order = inf_plan_compare_numbers (inf_plan_count_missing_us (left, request->expected_us),
                                        inf_plan_count_missing_us (right, request->expected_us));

  if (order == 0)
    order = inf_plan_compare_numbers (comparable_rate (request, left),
                                      comparable_rate (request, right));
  if (order == 0)
    order = inf_plan_compare_numbers (inf_plan_count_missing_us (left, request->time_limit_us),
                                      inf_plan_count_missing_us (right, request->time_limit_us));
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
    order = inf_plan_compare_numbers (grade_download (ranking, left),
                                      grade_download (ranking, right));
  if (order == 0)
    order = inf_plan_compare_numbers (right->slots_free, left->slots_free);
  if (order == 0)
    order = inf_plan_compare_numbers (load_share (left), load_share (right));
  if (order == 0)
    order = inf_plan_compare_numbers (left_rtt, right_rtt);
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
GPtrArray *
inf_plan_list_usable (const InfPlanRequest *request, const InfPlanCandidate *candidates,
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
        if (inf_plan_is_named (&candidates[i], name) && inf_plan_can_use (request, &candidates[i])
            && !g_ptr_array_find (usable, &candidates[i], NULL))
          g_ptr_array_add (usable, (gpointer)&candidates[i]);
    }
  return usable;
}
