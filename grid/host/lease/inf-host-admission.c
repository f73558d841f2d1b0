#include "grid/host/lease/inf-host-admission.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-owned-id.h"
#include "grid/host/plan/inf-host-reservations.h"

#include <string.h>

#define STOPPED_JOB_DELAY_US (10 * G_TIME_SPAN_MINUTE)

typedef struct
{
  guint8 id[INF_JOB_ID_SIZE_BYTES];
  InfTenant tenant;
  char *name; /* nullable */
  gint64 until_us;
} StoppedJob;

struct _InfHostAdmission
{
  InfJobContext *context;
  InfLeaseTable *leases;
  InfHostReservations *reservations;
  GArray *stopped_jobs;       /* of StoppedJob */
  GHashTable *stopped_arrays; /* a set of the results of name_array() */
  InfHostPolicy policy;
  char *paused_reason;
  char *arch;
  char *open_mpi_version;
  char **offers;
  char *blocked_reason; /* NULL if jobs can be sandboxed */
  gboolean can_overlay;
  gboolean can_mount_inputs;
  gboolean is_draining;
};

/* Returns whether the slots of @lease are unavailable to @tenant_id, or to everyone if it is NULL.
 * A tenant that must yield its own slots cannot preempt a lease. */
static gboolean
withholds_slots (InfHostAdmission *self, InfHostLease *lease, const InfPeerId *tenant_id)
{
  return inf_host_lease_holds_slots (lease)
         && (!inf_host_lease_is_preemptible (lease)
             || (tenant_id
                 && inf_quotas_must_yield (self->leases->quotas, tenant_id,
                                           g_get_monotonic_time ())));
}

static guint
count_slots_for (const InfPeerId *tenant_id, gpointer user_data)
{
  InfHostAdmission *self = user_data;
  const InfPeerId *own_id = inf_keypair_get_peer_id (self->context->keypair);
  guint slots = inf_host_policy_count_slots (&self->policy, own_id, tenant_id);

  for (guint i = 0; i < self->leases->all->len; i++)
    if (withholds_slots (self, self->leases->all->pdata[i], tenant_id)
        && !(tenant_id && inf_host_lease_has_tenant (self->leases->all->pdata[i], tenant_id)))
      slots -= MIN (slots, inf_host_lease_get_terms (self->leases->all->pdata[i])->slots);
  return slots;
}

/* Returns: (transfer none) (nullable): the cards of @lease, if @tenant_id may take them
 * @tenant_id: (nullable): see withholds_slots() */
static InfGpuClaim *
get_preemptible_gpus (InfHostAdmission *self, InfHostLease *lease, const InfPeerId *tenant_id)
{
  /* The program may have started since the lease became preemptible. */
  if (withholds_slots (self, lease, tenant_id)
      || inf_host_lease_get_state (lease) >= INF_HOST_LEASE_RUNNING)
    return NULL;
  return inf_lease_sandbox_get_gpus (inf_host_lease_get_parts (lease)->sandbox);
}

/* @tenant_id: (nullable): see withholds_slots() */
static InfHostState
current_state (InfHostAdmission *self, const InfPeerId *tenant_id)
{
  InfHostState state = {
    .peer_id = *inf_keypair_get_peer_id (self->context->keypair),
    .is_draining = self->is_draining,
    .blocked_reason = self->blocked_reason,
    .arch = self->arch,
    .open_mpi_version = self->open_mpi_version,
    .offers = (const char *const *)self->offers,
    .gpus = inf_gpu_pool_get_offer (self->context->gpus),
  };

  for (guint i = 0; i < self->leases->all->len; i++)
    if (withholds_slots (self, self->leases->all->pdata[i], tenant_id))
      {
        const InfLeaseTerms *terms = inf_host_lease_get_terms (self->leases->all->pdata[i]);
        state.slots_used += terms->slots;
        state.memory_used_bytes += terms->memory_bytes;
      }
  for (guint i = 0; i < self->leases->all->len; i++)
    {
      InfGpuClaim *claim = get_preemptible_gpus (self, self->leases->all->pdata[i], tenant_id);

      if (claim)
        inf_gpu_claim_mark_free (claim, &state.gpus);
    }
  return state;
}

static InfLease *
sign_lease (InfHostAdmission *self, const InfLeaseRequest *request, const InfHostState *state,
            const InfPublicKey *payer, const InfTenant *tenant, GError **error)
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  InfLeaseTerms terms;

  inf_owned_id_generate (&state->peer_id, lease_id);
  inf_host_policy_make_terms (&self->policy, state, request,
                              inf_keypair_get_public_key (self->context->keypair), payer, tenant,
                              lease_id, g_get_real_time (), &terms);
  if (terms.price_ucredits > 0
      && !inf_ledger_open_claim (self->context->ledger, &self->context->grid_id, &terms,
                                 request->array_id, error))
    return NULL;
  return inf_lease_sign (&terms, self->context->keypair);
}

/* Ends preemptible leases, newest first, until the cards for @request are free. */
static void
preempt_gpus_for (InfHostAdmission *self, const InfLeaseRequest *request)
{
  g_autoptr (GPtrArray) leases = inf_lease_table_list (self->leases);

  for (guint i = leases->len; i-- > 0;)
    {
      const InfGpuOffer offer = inf_gpu_pool_get_offer (self->context->gpus);

      if (inf_gpu_offer_count_free (&offer, request->gpu_memory_bytes) >= request->gpus)
        return;
      if (!get_preemptible_gpus (self, leases->pdata[i], NULL))
        continue;
      inf_host_lease_preempt (leases->pdata[i]);
      inf_lease_sandbox_release_gpus (inf_host_lease_get_parts (leases->pdata[i])->sandbox);
    }
}

/* Ends the preemptible leases that do not fit beside @request. Older leases have priority. */
static void
preempt_for (InfHostAdmission *self, const InfLeaseRequest *request)
{
  g_autoptr (GPtrArray) excess = g_ptr_array_new ();
  InfHostState state = current_state (self, NULL);

  state.slots_used += request->slots;
  state.memory_used_bytes += request->memory_bytes;
  for (guint i = 0; i < self->leases->all->len; i++)
    {
      InfHostLease *lease = self->leases->all->pdata[i];

      if (!inf_host_lease_holds_slots (lease) || !inf_host_lease_is_preemptible (lease))
        continue;
      state.slots_used += inf_host_lease_get_terms (lease)->slots;
      state.memory_used_bytes += inf_host_lease_get_terms (lease)->memory_bytes;
      if (state.slots_used > self->policy.slots
          || state.memory_used_bytes > self->policy.memory_bytes)
        g_ptr_array_add (excess, lease);
    }
  for (guint i = 0; i < excess->len; i++)
    inf_host_lease_preempt (excess->pdata[i]);
}

/* Fails if the programs of @tenant have run unpaid for too long. */
gboolean
inf_host_admission_check_pays (InfHostAdmission *self, const InfTenant *tenant, GError **error)
{
  gint64 blocked_us = inf_quotas_get_blocked_us (self->leases->quotas, &tenant->id,
                                                 INF_UNPAID_RUNNING, g_get_monotonic_time ());

  if (blocked_us != 0)
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "lease refused: your jobs ran unpaid on this host for too long; "
                          "try other hosts, or again in %d min",
                          (int)(blocked_us / G_TIME_SPAN_MINUTE + 1));
  return TRUE;
}

/* Refuses a job that the owner has stopped for a while. Its retry would otherwise return at once.
 */
void
inf_host_admission_refuse_job (InfHostAdmission *self, InfHostLease *lease)
{
  StoppedJob job = { .tenant = *inf_host_lease_get_tenant (lease),
                     .name = g_strdup (inf_host_lease_get_job_name (lease)),
                     .until_us = g_get_monotonic_time () + STOPPED_JOB_DELAY_US };

  memcpy (job.id, inf_host_lease_get_terms (lease)->job_id, sizeof job.id);
  g_array_append_val (self->stopped_jobs, job);
}

static void
stopped_job_clear (gpointer job)
{
  g_free (((StoppedJob *)job)->name);
}

/* A submitter and its standby run the same job under different ids. */
static gboolean
is_same_job (const StoppedJob *job, const InfTenant *tenant, const InfLeaseRequest *request)
{
  gboolean is_taken_over = inf_peer_id_equal (&job->tenant.principal, &tenant->principal)
                           && !inf_peer_id_equal (&job->tenant.payer, &tenant->payer);

  if (is_taken_over)
    return job->name && g_strcmp0 (job->name, request->job_name) == 0;
  return memcmp (job->id, request->job_id, sizeof job->id) == 0;
}

static char *
name_array (const InfPeerId *submitter, const char *array_id)
{
  g_autofree char *peer = g_base64_encode (submitter->bytes, sizeof submitter->bytes);

  return g_strconcat (peer, array_id, NULL);
}

/* Refuses all further batches of an array, until this node disconnects. */
void
inf_host_admission_refuse_array (InfHostAdmission *self, const InfPeerId *submitter,
                                 const char *array_id)
{
  g_hash_table_add (self->stopped_arrays, name_array (submitter, array_id));
}

static gboolean
check_not_stopped (InfHostAdmission *self, const InfTenant *tenant, const InfLeaseRequest *request,
                   GError **error)
{
  g_autofree char *array
      = request->array_id ? name_array (&tenant->principal, request->array_id) : NULL;

  if (array && g_hash_table_contains (self->stopped_arrays, array))
    return inf_error_set (error, INF_ERROR_REFUSED, "lease refused: its owner stopped this array");
  for (guint i = self->stopped_jobs->len; i-- > 0;)
    {
      const StoppedJob *job = &g_array_index (self->stopped_jobs, StoppedJob, i);

      if (g_get_monotonic_time () >= job->until_us)
        g_array_remove_index (self->stopped_jobs, i);
      else if (is_same_job (job, tenant, request))
        return inf_error_set (
            error, INF_ERROR_REFUSED,
            "lease refused: its owner stopped this job less than ten minutes ago");
    }
  return TRUE;
}

static InfMembership *
get_membership (InfHostAdmission *self)
{
  return inf_gossip_get_membership (self->context->gossip);
}

static void
add_lease (InfHostAdmission *self, InfLease *lease, const InfLeaseRequest *request,
           const InfTenant *tenant)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->context->gossip, &tenant->principal);
  const InfMember *member = inf_membership_lookup (get_membership (self), &tenant->principal);
  g_autofree char *shortened = inf_peer_id_to_short (&tenant->principal);
  /* Gossip may not know a principal that is away. */
  const char *known_name = member ? member->name : shortened;
  InfHostLease *held
      = inf_host_lease_new (self->context, lease, tenant, info ? info->name : known_name,
                            request->array_id, request->job_name);
  const InfHostLeaseParts *parts = inf_host_lease_get_parts (held);

  inf_lease_sandbox_set_forward_reason (parts->sandbox, self->policy.forward_reason);
  if (request->gpus > 0)
    inf_lease_sandbox_claim_gpus (parts->sandbox, request->gpu_memory_bytes);
  if (request->internet)
    inf_lease_sandbox_allow_internet (parts->sandbox, self->policy.internet, request->internet,
                                      inf_host_lease_get_submitter_name (held));
  inf_lease_table_add (self->leases, held);
}

static void
serve_request (InfHostAdmission *self, InfRpcCall *call, const InfTenant *tenant)
{
  InfHostState state = current_state (self, &tenant->id);
  InfLeaseRequest request = *(InfLeaseRequest *)inf_rpc_get_request (call);
  g_autoptr (GError) error = NULL;

  state.slots_reserved
      = inf_host_reservations_count_ahead (self->reservations, &tenant->id, &request);
  inf_host_policy_complete_request (&self->policy, &request);
  if (!inf_host_admission_check_pays (self, tenant, &error)
      || !check_not_stopped (self, tenant, &request, &error)
      || !inf_host_policy_decide (&self->policy, &state, &request, tenant, &error))
    {
      inf_rpc_return_error (call, error);
      return;
    }
  if (!inf_lease_table_make_room (self->leases, &tenant->id, self->policy.slots))
    {
      inf_rpc_return_new_error (
          call, INF_ERROR_BUSY,
          "lease refused: too many open leases; wait for other jobs to finish");
      return;
    }
  g_autoptr (InfLease) lease
      = sign_lease (self, &request, &state, inf_rpc_get_public_key (call), tenant, &error);
  if (!lease)
    {
      inf_rpc_return_error (call, error);
      return;
    }
  preempt_gpus_for (self, &request);
  preempt_for (self, &request);
  /* Allow only one lease per job, so end any earlier unused lease. The submitter's lease.release
   * for it may have been lost in a disconnect. */
  inf_lease_table_release_unused (self->leases, &tenant->payer, request.job_id);
  add_lease (self, lease, &request, tenant);
  inf_rpc_return (call, &(InfLeaseData){ inf_lease_get_bytes (lease) });
}

static gboolean
is_longer (InfHostLease *lease, const InfLeaseExtension *extension)
{
  return extension->duration_us > inf_lease_get_time_limit_us (inf_host_lease_get_lease (lease));
}

static void
serve_extension (InfHostAdmission *self, InfRpcCall *call)
{
  const InfLeaseExtension *extension = inf_rpc_get_request (call);
  InfHostLease *lease = inf_lease_table_find_for (self->leases, call, extension->lease_id);
  g_autoptr (GError) error = NULL;

  if (!lease)
    return;
  const InfTenant *tenant = inf_host_lease_get_tenant (lease);
  InfHostState state = current_state (self, &tenant->id);
  InfLeaseRequest request = {
    .slots = inf_host_lease_get_terms (lease)->slots,
    .memory_bytes = inf_host_lease_get_terms (lease)->memory_bytes,
    .gpus = inf_host_lease_get_terms (lease)->gpus,
    .max_price_ucredits = inf_host_lease_get_terms (lease)->price_ucredits,
    .duration_us = extension->duration_us,
    .program = (char *)inf_host_lease_get_program (lease),
  };
  if (!inf_host_lease_can_extend (lease))
    inf_error_set (&error, INF_ERROR_REFUSED, "the job is already ending on this host");
  else if (is_longer (lease, extension))
    inf_host_policy_decide_extension (&self->policy, &state, &request, tenant, &error);
  if (error)
    {
      inf_rpc_return_error (call, error);
      return;
    }
  inf_host_lease_extend (lease, extension->duration_us);
  inf_rpc_return (call, &(InfLeaseData){ inf_lease_get_bytes (inf_host_lease_get_lease (lease)) });
}

static void
serve (InfHostAdmission *self, InfRpcCall *call, const InfTenant *tenant)
{
  if (inf_rpc_get_method (call) == &inf_method_lease_extend)
    serve_extension (self, call);
  else
    serve_request (self, call, tenant);
}

/* A lease request that waits for the submitter's balance. */
typedef struct
{
  InfHostAdmission *admission;
  InfRpcCall *call;
  InfTenant tenant;
} Unchecked;

static void check_balance (InfHostAdmission *self, InfRpcCall *call, const InfTenant *tenant);

static void
retry_balance_check (gpointer user_data)
{
  g_autofree Unchecked *unchecked = user_data;

  if (g_cancellable_is_cancelled (inf_rpc_get_cancellable (unchecked->call)))
    inf_rpc_return_new_error (unchecked->call, INF_ERROR_CANCELLED, "the request was withdrawn");
  else
    check_balance (unchecked->admission, unchecked->call, &unchecked->tenant);
}

static void
check_balance (InfHostAdmission *self, InfRpcCall *call, const InfTenant *tenant)
{
  const Unchecked unchecked = { self, call, *tenant };
  InfHostState state = current_state (self, &tenant->id);
  /* A standby that pays itself cannot be overdrawn by that. */
  guint64 price_ucredits
      = inf_peer_id_equal (&tenant->payer, &state.peer_id) ? 0 : self->policy.price_ucredits;
  InfBalanceVerdict verdict = INF_BALANCE_ACCEPTED;
  g_autoptr (GError) error = NULL;

  /* The policy refuses other submitters, whatever their balance. */
  if (inf_host_policy_admits (&self->policy, &state, tenant))
    verdict = inf_balance_checker_poll (self->context->balances, &tenant->payer, price_ucredits,
                                        TRUE, &error);
  if (verdict == INF_BALANCE_ACCEPTED)
    serve (self, call, tenant);
  else if (verdict == INF_BALANCE_PENDING)
    inf_balance_checker_wait (self->context->balances, retry_balance_check,
                              g_memdup2 (&unchecked, sizeof unchecked));
  else
    inf_rpc_return_error (call, error);
}

/* Replies with an error if @note is not valid for the caller. */
static gboolean
identify (InfHostAdmission *self, InfRpcCall *call, GBytes *note, InfTenant *ret_tenant)
{
  g_autoptr (GError) error = NULL;

  if (inf_tenant_identify (get_membership (self), inf_rpc_get_peer_id (call), note, ret_tenant,
                           &error))
    return TRUE;
  inf_rpc_return_error (call, error);
  return FALSE;
}

static void
on_request (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfTenant tenant;

  if (identify (user_data, call, ((InfLeaseRequest *)request)->note, &tenant))
    check_balance (user_data, call, &tenant);
}

static void
on_extend (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfHostAdmission *self = user_data;
  const InfLeaseExtension *extension = request;
  InfHostLease *lease = inf_lease_table_find_for (self->leases, call, extension->lease_id);

  if (lease && is_longer (lease, extension))
    check_balance (self, call, inf_host_lease_get_tenant (lease));
  else if (lease)
    serve_extension (self, call);
}

static void
on_wait (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfHostAdmission *self = user_data;
  InfHostState state = current_state (self, NULL);
  InfTenant tenant;

  if (!identify (self, call, ((InfSlotReservation *)request)->note, &tenant))
    return;
  gboolean is_admitted = inf_host_policy_admits (&self->policy, &state, &tenant);
  inf_host_reservations_serve (self->reservations, call, &tenant,
                               is_admitted ? self->policy.slots : 0);
}

static void
on_link_down (InfLinks *links, const InfPeerId *peer_id, InfHostAdmission *self)
{
  inf_host_reservations_forget (self->reservations, peer_id);
}

/* Refuses all jobs until inf_host_admission_set_policy() is called. The arguments must outlive the
 * result. */
InfHostAdmission *
inf_host_admission_new (InfJobContext *context, InfLeaseTable *leases)
{
  InfHostAdmission *self = g_new (InfHostAdmission, 1);

  *self = (InfHostAdmission){ context, leases };
  self->reservations = inf_host_reservations_new (leases, count_slots_for, self);
  g_signal_connect_swapped (leases, "capacity-changed", G_CALLBACK (inf_host_reservations_offer),
                            self->reservations);
  g_signal_connect (context->links, "link-down", G_CALLBACK (on_link_down), self);
  self->stopped_jobs = g_array_new (FALSE, FALSE, sizeof (StoppedJob));
  g_array_set_clear_func (self->stopped_jobs, stopped_job_clear);
  self->stopped_arrays = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  inf_rpc_add_handler (context->links, &inf_method_lease_request, on_request, self, NULL);
  inf_rpc_add_handler (context->links, &inf_method_lease_extend, on_extend, self, NULL);
  inf_rpc_add_handler (context->links, &inf_method_slots_wait, on_wait, self, NULL);
  return self;
}

void
inf_host_admission_free (InfHostAdmission *self)
{
  g_signal_handlers_disconnect_by_data (self->context->links, self);
  g_signal_handlers_disconnect_by_data (self->leases, self->reservations);
  inf_host_reservations_free (self->reservations);
  g_array_unref (self->stopped_jobs);
  g_hash_table_unref (self->stopped_arrays);
  g_free (self->paused_reason);
  g_free (self->arch);
  g_free (self->open_mpi_version);
  g_strfreev (self->offers);
  g_free (self->blocked_reason);
  g_free (self);
}

/**
 * inf_host_admission_set_policy:
 *
 * Copies @policy. Its set of allowed submitters and its internet policy are borrowed and must
 * outlive @self. Existing leases keep their terms.
 */
void
inf_host_admission_set_policy (InfHostAdmission *self, const InfHostPolicy *policy)
{
  g_autofree char *old = g_steal_pointer (&self->paused_reason);
  const InfPeerId *own_id = inf_keypair_get_peer_id (self->context->keypair);

  self->policy = *policy;
  /* The owner's jobs must not wait behind jobs that the owner's load keeps out. */
  inf_host_reservations_set_exempt (self->reservations, policy->slots_withheld > 0 ? own_id : NULL);
  inf_host_disk_set_limit (self->leases->disk, policy->disk_bytes);
  self->paused_reason = g_strdup (policy->paused_reason);
  self->policy.paused_reason = self->paused_reason;
}

/**
 * inf_host_admission_set_machine:
 *
 * Sets the machine's properties. All of them may be %NULL; see #InfHostState.
 */
void
inf_host_admission_set_machine (InfHostAdmission *self, const char *arch,
                                const char *open_mpi_version, const char *const *offers,
                                gboolean can_overlay, gboolean can_mount_inputs,
                                const char *blocked_reason)
{
  inf_set_string (&self->arch, g_strdup (arch));
  inf_set_string (&self->open_mpi_version, g_strdup (open_mpi_version));
  inf_set_strv (&self->offers, g_strdupv ((char **)offers));
  self->can_overlay = can_overlay;
  self->can_mount_inputs = can_mount_inputs;
  inf_set_string (&self->blocked_reason, g_strdup (blocked_reason));
}

void
inf_host_admission_set_draining (InfHostAdmission *self, gboolean is_draining)
{
  self->is_draining = is_draining;
}

/* Returns the number of leased slots, without those that another job could preempt. */
guint
inf_host_admission_get_slots_used (InfHostAdmission *self)
{
  return current_state (self, NULL).slots_used;
}

/* Returns the shared cards. Those that another job could preempt count as free. */
InfGpuOffer
inf_host_admission_get_gpus (InfHostAdmission *self)
{
  return current_state (self, NULL).gpus;
}

const InfHostPolicy *
inf_host_admission_get_policy (InfHostAdmission *self)
{
  return &self->policy;
}

gboolean
inf_host_admission_can_overlay (InfHostAdmission *self)
{
  return self->can_overlay;
}

gboolean
inf_host_admission_can_mount_inputs (InfHostAdmission *self)
{
  return self->can_mount_inputs;
}
