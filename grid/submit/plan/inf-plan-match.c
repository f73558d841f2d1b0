#include "grid/submit/plan/inf-plan-private.h"

#include "common/inf-name-list.h"
#include "grid/lease/inf-lease-request.h"
#include "grid/lease/inf-price.h"
#include "libinfinity/spec/inf-host-slots.h"
#include "libinfinity/spec/inf-job-spec.h"

#include <string.h>

/* Compares a request with one node: whether it can be a host, with how many ranks, and at what
 * rate. */

guint64
inf_plan_get_price (const InfPlanCandidate *candidate)
{
  return candidate->is_self ? 0 : candidate->price_ucredits;
}

guint
inf_plan_get_slots_per_rank (const InfPlanRequest *request)
{
  return MAX (request->cpus_per_rank, 1);
}

/* Returns how many ranks fit on @candidate. */
guint
inf_plan_get_capacity (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  guint64 slots = MIN (candidate->slots_free, INF_JOB_SPEC_MAX_SLOTS);

  if (request->memory_per_slot_bytes > 0 && candidate->memory_bytes > 0)
    slots = MIN (slots, candidate->memory_bytes / request->memory_per_slot_bytes);
  return (guint)slots / inf_plan_get_slots_per_rank (request);
}

/* Returns: the memory that @request needs with @slots slots of a host; 0 for any */
guint64
inf_plan_request_get_memory_bytes (const InfPlanRequest *request, guint slots)
{
  return request->memory_bytes + request->memory_per_slot_bytes * slots;
}

guint64
inf_plan_get_rate (const InfPlanRequest *request, const InfPlanCandidate *candidate, guint slots)
{
  guint64 rate_ucredits = inf_price_rate (
      inf_plan_get_price (candidate), slots, candidate->slots_total,
      inf_plan_request_get_memory_bytes (request, slots), candidate->memory_bytes);

  return inf_price_add_gpus (rate_ucredits, inf_plan_get_price (candidate), request->gpus,
                             candidate->gpus.n_cards);
}

/* A full id never matches a name, which could imitate it. */
gboolean
inf_plan_is_named (const InfPlanCandidate *candidate, const char *text)
{
  InfPeerId id;

  if (strlen (text) > sizeof id.bytes && inf_peer_id_from_text (text, &id))
    return inf_peer_id_equal (&id, &candidate->id);
  return g_str_equal (candidate->name, text);
}

/* Works like inf_host_slots_lookup(), for the name or the id of @candidate. */
gboolean
inf_plan_is_listed (const char *const *entries, const InfPlanCandidate *candidate, guint *ret_slots)
{
  if (!entries || !entries[0])
    return FALSE;
  g_autofree char *id = inf_peer_id_to_text (&candidate->id);
  return inf_host_slots_lookup (entries, id, ret_slots)
         || (inf_plan_is_named (candidate, candidate->name)
             && inf_host_slots_lookup (entries, candidate->name, ret_slots));
}

/* Returns the number of slots that @request needs on @candidate, or 0 if that depends on how the
 * ranks are spread. */
guint
inf_plan_get_wanted_slots (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  guint slots = 0;

  if (request->all_slots)
    return inf_plan_get_capacity (request, candidate) * inf_plan_get_slots_per_rank (request);
  inf_plan_is_listed (request->hosts, candidate, &slots);
  return slots > 0 ? slots : request->slots_per_node;
}

static gboolean
is_among (const InfPlanCandidate *candidate, const char *const *names)
{
  for (const char *const *text = names; text && *text; text++)
    if (inf_plan_is_named (candidate, *text))
      return TRUE;
  return FALSE;
}

gboolean
inf_plan_is_excluded (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  return is_among (candidate, request->excluded) || is_among (candidate, request->dropped);
}

gboolean
inf_plan_is_allowed (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  return !request->hosts || !request->hosts[0]
         || inf_plan_is_listed (request->hosts, candidate, NULL);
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
  guint slots
      = MAX (inf_plan_get_wanted_slots (request, candidate), inf_plan_get_slots_per_rank (request));
  guint64 memory_bytes = inf_plan_request_get_memory_bytes (request, slots);
  gboolean needs_others = request->nodes > 0
                              ? request->nodes > 1
                              : inf_plan_get_capacity (request, candidate) < request->ranks;

  if (request->max_price_ucredits > 0
      && inf_plan_get_price (candidate) > request->max_price_ucredits)
    return (InfCause){ INF_CAUSE_TOO_EXPENSIVE, .price_ucredits = inf_plan_get_price (candidate),
                       .max_price_ucredits = request->max_price_ucredits };
  if (request->max_price_ucredits == 0 && request->default_max_price_ucredits > 0
      && inf_plan_get_price (candidate) > request->default_max_price_ucredits)
    return (InfCause){ INF_CAUSE_OVERPRICED, .price_ucredits = inf_plan_get_price (candidate) };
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
  if (inf_plan_is_excluded (request, candidate))
    return (InfCause){ INF_CAUSE_EXCLUDED };
  if (candidate->has_overbilled && !inf_plan_is_listed (request->hosts, candidate, NULL))
    return (InfCause){ INF_CAUSE_OVERBILLED };
  if (candidate->has_failed)
    return (InfCause){ INF_CAUSE_FAILED_BEFORE };
  if (candidate->unreachable)
    return (InfCause){ INF_CAUSE_CANNOT_REACH, .other = candidate->unreachable };
  if (!candidate->is_alive)
    return (InfCause){ INF_CAUSE_OFFLINE };
  if (candidate->lacks_address)
    return (InfCause){ INF_CAUSE_NO_ADDRESS };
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

/**
 * inf_plan_can_use:
 *
 * Returns: whether @candidate meets the requirements of @request
 */
gboolean
inf_plan_can_use (const InfPlanRequest *request, const InfPlanCandidate *candidate)
{
  return inf_plan_is_allowed (request, candidate)
         && inf_plan_find_mismatch (request, candidate).code == INF_CAUSE_NONE;
}
