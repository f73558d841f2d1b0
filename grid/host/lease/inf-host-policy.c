#include "grid/host/lease/inf-host-policy.h"

#include "common/inf-error.h"
#include "common/inf-quantity.h"
#include "discovery/identity/inf-owned-id.h"
#include "grid/lease/inf-price.h"

#include <string.h>

/* Each check returns NULL, or the reason for refusing followed by a suggestion.
 * inf_host_policy_decide() adds the prefix "lease refused: ". */
typedef char *(*Check) (const InfHostPolicy *policy, const InfHostState *state,
                        const InfLeaseRequest *request, const InfTenant *tenant);

static char *
check_hosting (const InfHostPolicy *policy, const InfHostState *state,
               const InfLeaseRequest *request, const InfTenant *tenant)
{
  if (policy->hosting)
    return NULL;
  return g_strdup ("the host is not accepting jobs; its owner can start sharing");
}

/* The jobs that this node starts as a standby are not its owner's, and neither are those that its
 * standby starts here. */
static gboolean
is_owner (const InfHostState *state, const InfTenant *tenant)
{
  return inf_peer_id_equal (&tenant->id, &state->peer_id);
}

static gboolean
is_paused_for (const InfHostPolicy *policy, const InfHostState *state, const InfTenant *tenant)
{
  return policy->paused_reason && !(policy->admits_own_jobs && is_owner (state, tenant));
}

static char *
check_paused (const InfHostPolicy *policy, const InfHostState *state,
              const InfLeaseRequest *request, const InfTenant *tenant)
{
  if (state->is_draining)
    return g_strdup ("the host is about to leave the grid or restart; try other hosts");
  if (is_paused_for (policy, state, tenant))
    return g_strdup_printf ("%s; try again later or use other hosts", policy->paused_reason);
  return NULL;
}

static char *
check_containment (const InfHostPolicy *policy, const InfHostState *state,
                   const InfLeaseRequest *request, const InfTenant *tenant)
{
  if (!state->blocked_reason)
    return NULL;
  return g_strdup_printf ("the host cannot sandbox jobs: %s", state->blocked_reason);
}

/**
 * inf_host_policy_admits:
 *
 * Returns: whether the owner accepts jobs from the principal of @tenant
 */
gboolean
inf_host_policy_admits (const InfHostPolicy *policy, const InfHostState *state,
                        const InfTenant *tenant)
{
  return !policy->allowed_submitters || inf_peer_id_equal (&tenant->principal, &state->peer_id)
         || g_hash_table_contains (policy->allowed_submitters, &tenant->principal);
}

static char *
check_submitter (const InfHostPolicy *policy, const InfHostState *state,
                 const InfLeaseRequest *request, const InfTenant *tenant)
{
  if (inf_host_policy_admits (policy, state, tenant))
    return NULL;
  return g_strdup ("the host accepts jobs only from listed submitters; ask its owner to add you");
}

/* A job's hosts name it only by its id when they call each other. */
static char *
check_job_id (const InfHostPolicy *policy, const InfHostState *state,
              const InfLeaseRequest *request, const InfTenant *tenant)
{
  if (inf_owned_id_belongs_to (request->job_id, &tenant->payer))
    return NULL;
  return g_strdup ("the job's id belongs to another node; submit the job again");
}

static char *
check_machine (const InfHostPolicy *policy, const InfHostState *state,
               const InfLeaseRequest *request, const InfTenant *tenant)
{
  if (request->arch && g_strcmp0 (state->arch, request->arch) != 0)
    return g_strdup_printf (
        "the host is %s, but the program needs %s; build it for both or use other hosts",
        state->arch ? state->arch : "of unknown architecture", request->arch);
  if (request->open_mpi_series && (!state->open_mpi_version || !*state->open_mpi_version))
    return g_strdup_printf (
        "Open MPI is not installed, but the job needs %s; the owner can install openmpi-bin",
        request->open_mpi_series);
  if (request->open_mpi_series
      && !inf_open_mpi_is_of_series (state->open_mpi_version, request->open_mpi_series))
    return g_strdup_printf ("the host has Open MPI %s, but the job needs %s; try other hosts",
                            state->open_mpi_version, request->open_mpi_series);
  return NULL;
}

static char *
check_program (const InfHostPolicy *policy, const InfHostState *state,
               const InfLeaseRequest *request, const InfTenant *tenant)
{
  if (!request->program
      || (state->offers && g_strv_contains ((const char *const *)state->offers, request->program)))
    return NULL;
  return g_strdup_printf (
      "the host does not offer the program '%s'; give the path of your own executable",
      request->program);
}

static char *
check_internet (const InfHostPolicy *policy, const InfHostState *state,
                const InfLeaseRequest *request, const InfTenant *tenant)
{
  const char *allowed = policy->internet ? policy->internet->names : "";
  g_autofree char *missing
      = request->internet ? inf_name_list_find_missing (allowed, request->internet) : NULL;

  if (!missing)
    return NULL;
  if (!*allowed)
    return g_strdup ("the host does not allow internet access; try other hosts");
  if (g_str_equal (missing, INF_NAME_LIST_ALL))
    return g_strdup_printf (
        "the host allows internet access only to %s; request only those names, or try other hosts",
        allowed);
  return g_strdup_printf ("the host does not allow access to %s; try other hosts", missing);
}

static char *
check_rate (const InfHostPolicy *policy, const InfHostState *state, const InfLeaseRequest *request,
            const InfTenant *tenant)
{
  guint64 rate_ucredits = inf_host_policy_get_rate (policy, state, request, tenant);

  if (rate_ucredits <= request->max_price_ucredits)
    return NULL;
  g_autofree char *rate = inf_ucredits_to_text ((gint64)rate_ucredits);
  g_autofree char *most = inf_ucredits_to_text ((gint64)request->max_price_ucredits);
  return g_strdup_printf ("the job would now cost %s per second, but %s was planned; try again",
                          rate, most);
}

static char *
check_duration (const InfHostPolicy *policy, const InfHostState *state,
                const InfLeaseRequest *request, const InfTenant *tenant)
{
  if (policy->max_duration_us == 0 || request->duration_us <= policy->max_duration_us)
    return NULL;
  return g_strdup_printf ("the host limits jobs to %" G_GINT64_FORMAT " s, but %" G_GINT64_FORMAT
                          " s were requested; try a shorter time limit",
                          policy->max_duration_us / G_USEC_PER_SEC,
                          (request->duration_us + G_USEC_PER_SEC - 1) / G_USEC_PER_SEC);
}

static char *
check_slots (const InfHostPolicy *policy, const InfHostState *state, const InfLeaseRequest *request,
             const InfTenant *tenant)
{
  if (request->slots <= policy->slots)
    return NULL;
  return g_strdup_printf ("%u slots requested, but the host shares %u; request at most %u",
                          request->slots, policy->slots, MAX (policy->slots, 1));
}

static char *
check_memory (const InfHostPolicy *policy, const InfHostState *state,
              const InfLeaseRequest *request, const InfTenant *tenant)
{
  if (request->memory_bytes == 0)
    return g_strdup ("the host has no memory available for jobs; try other hosts");
  if (request->memory_bytes <= policy->memory_bytes)
    return NULL;
  return g_strdup_printf ("%" G_GUINT64_FORMAT
                          " MiB of memory requested, but the host shares %" G_GUINT64_FORMAT
                          "; request less memory",
                          request->memory_bytes >> 20, policy->memory_bytes >> 20);
}

static char *
check_gpus (const InfHostPolicy *policy, const InfHostState *state, const InfLeaseRequest *request,
            const InfTenant *tenant)
{
  guint n_suitable = inf_gpu_offer_count (&state->gpus, request->gpu_memory_bytes);

  if (request->gpus <= n_suitable)
    return NULL;
  return g_strdup_printf (
      "%u GPUs requested, but the host shares %u that are suitable; try other hosts", request->gpus,
      n_suitable);
}

static const Check checks[] = {
  check_hosting, check_containment, check_paused,   check_submitter, check_job_id,
  check_machine, check_program,     check_internet, check_duration,  check_slots,
  check_memory,  check_gpus,        check_rate,
};

/**
 * inf_host_policy_complete_request:
 *
 * Sets the amount of memory in @request if the submitter did not specify one. Each slot gets an
 * equal share of the host's memory, so that all slots can be leased at the same time.
 * Shortens a batch to the longest time that the host allows, as far as its tasks permit.
 */
void
inf_host_policy_complete_request (const InfHostPolicy *policy, InfLeaseRequest *request)
{
  if (request->memory_bytes == 0)
    request->memory_bytes = policy->memory_bytes / MAX (policy->slots, 1) * request->slots;
  if (request->min_duration_us > 0 && policy->max_duration_us > 0)
    request->duration_us
        = MIN (request->duration_us, MAX (policy->max_duration_us, request->min_duration_us));
}

/**
 * inf_host_policy_count_slots:
 * @tenant_id: (nullable): %NULL for any node other than @host
 *
 * Returns: how many slots may be leased in total after a request of that tenant
 */
guint
inf_host_policy_count_slots (const InfHostPolicy *policy, const InfPeerId *host,
                             const InfPeerId *tenant_id)
{
  if (tenant_id && inf_peer_id_equal (tenant_id, host))
    return policy->slots;
  return policy->slots - MIN (policy->slots_withheld, policy->slots);
}

/**
 * inf_host_policy_decide:
 * @request: already completed by inf_host_policy_complete_request()
 * @tenant: from inf_tenant_identify()
 * @error: #INF_ERROR_REFUSED, with the first reason that applies, or else #INF_ERROR_BUSY
 *
 * Returns: whether to grant the lease
 */
gboolean
inf_host_policy_decide (const InfHostPolicy *policy, const InfHostState *state,
                        const InfLeaseRequest *request, const InfTenant *tenant, GError **error)
{
  for (guint i = 0; i < G_N_ELEMENTS (checks); i++)
    {
      g_autofree char *reason = checks[i](policy, state, request, tenant);
      if (reason)
        return inf_error_set (error, INF_ERROR_REFUSED, "lease refused: %s", reason);
    }
  if (state->slots_used + state->slots_reserved + request->slots > policy->slots
      || state->memory_used_bytes > policy->memory_bytes - request->memory_bytes)
    return inf_error_set (error, INF_ERROR_BUSY, "lease refused: the host is busy with other jobs");
  if (state->slots_used + state->slots_reserved + request->slots
      > inf_host_policy_count_slots (policy, &state->peer_id, &tenant->id))
    return inf_error_set (error, INF_ERROR_BUSY,
                          "lease refused: the host is busy with its owner's programs");
  if (request->gpus > inf_gpu_offer_count_free (&state->gpus, request->gpu_memory_bytes))
    return inf_error_set (error, INF_ERROR_BUSY, "lease refused: the host's GPUs are in use");
  return TRUE;
}

/**
 * inf_host_policy_decide_extension:
 * @request: has the lease's rate as its maximum, and the new total duration
 * @error: #INF_ERROR_REFUSED, with the first reason that applies
 *
 * Returns: whether to extend a lease, which keeps its slots, memory and rate
 */
gboolean
inf_host_policy_decide_extension (const InfHostPolicy *policy, const InfHostState *state,
                                  const InfLeaseRequest *request, const InfTenant *tenant,
                                  GError **error)
{
  g_autofree char *limit = inf_quantity_format_limit ((guint64)policy->max_duration_us);

  if (!policy->hosting || state->is_draining)
    return inf_error_set (error, INF_ERROR_REFUSED, "the host is no longer accepting jobs");
  if (!inf_host_policy_admits (policy, state, tenant))
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "the host now accepts jobs only from listed submitters");
  if (policy->max_duration_us > 0 && request->duration_us > policy->max_duration_us)
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "the host limits jobs to %s in total; its owner can raise that limit",
                          limit);
  if (inf_host_policy_get_rate (policy, state, request, tenant) > request->max_price_ucredits)
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "the host has raised its price since the job started");
  if (is_paused_for (policy, state, tenant))
    return inf_error_set (error, INF_ERROR_REFUSED, "%s; try again later", policy->paused_reason);
  return TRUE;
}

/**
 * inf_host_policy_get_rate:
 *
 * Returns: the cost per second of @request, which is 0 for the host's own jobs
 */
guint64
inf_host_policy_get_rate (const InfHostPolicy *policy, const InfHostState *state,
                          const InfLeaseRequest *request, const InfTenant *tenant)
{
  if (is_owner (state, tenant))
    return 0;
  guint64 rate_ucredits = inf_price_rate (policy->price_ucredits, request->slots, policy->slots,
                                          request->memory_bytes, policy->memory_bytes);
  return inf_price_add_gpus (rate_ucredits, policy->price_ucredits, request->gpus,
                             state->gpus.n_cards);
}

/**
 * inf_host_policy_make_terms:
 * @request: already accepted by inf_host_policy_decide()
 * @lease_id: a new id that belongs to the host
 * @ret_terms: (out): the terms to sign with inf_lease_sign()
 */
void
inf_host_policy_make_terms (const InfHostPolicy *policy, const InfHostState *state,
                            const InfLeaseRequest *request, const InfPublicKey *host,
                            const InfPublicKey *payer, const InfTenant *tenant,
                            const guint8 lease_id[INF_LEASE_ID_SIZE_BYTES], gint64 now_unix_us,
                            InfLeaseTerms *ret_terms)
{
  InfLeaseTerms terms = {
    .submitter = *payer,
    .host = *host,
    .slots = request->slots,
    .memory_bytes = request->memory_bytes,
    .gpus = request->gpus,
    .advance_us = request->advance_us,
    .grace_us = policy->grace_us > 0 ? policy->grace_us : INF_PAY_GRACE_US,
    .signed_unix_us = now_unix_us,
    .expires_unix_us = now_unix_us + request->duration_us + INF_LEASE_MARGIN_US,
  };

  terms.price_ucredits = inf_host_policy_get_rate (policy, state, request, tenant);
  memcpy (terms.lease_id, lease_id, sizeof terms.lease_id);
  memcpy (terms.job_id, request->job_id, sizeof terms.job_id);
  *ret_terms = terms;
}
