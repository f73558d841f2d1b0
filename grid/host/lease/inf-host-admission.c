#include "grid/host/lease/inf-host-admission.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-owned-id.h"
#include "grid/host/plan/inf-host-reservations.h"

#include <string.h>

#define STOPPED_JOB_DELAY_US (10 * G_TIME_SPAN_MINUTE)

typedef struct
{
  guint8 id[INF_JOB_ID_SIZE_BYTES];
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

/* Returns whether the slots of @lease are unavailable to @submitter, or to everyone if it is NULL.
 * A submitter that must yield its own slots cannot preempt a lease. */
static gboolean
withholds_slots (InfHostAdmission *self, InfHostLease *lease, const InfPeerId *submitter)
{
  return inf_host_lease_holds_slots (lease)
         && (!inf_host_lease_is_preemptible (lease)
             || (submitter
                 && inf_quotas_must_yield (self->leases->quotas, submitter,
                                           g_get_monotonic_time ())));
}

static guint
count_slots_for (const InfPeerId *submitter, gpointer user_data)
{
  InfHostAdmission *self = user_data;
  const InfPeerId *own_id = inf_keypair_get_peer_id (self->context->keypair);
  guint slots = inf_host_policy_count_slots (&self->policy, own_id, submitter);

  for (guint i = 0; i < self->leases->all->len; i++)
    if (withholds_slots (self, self->leases->all->pdata[i], submitter)
        && !(submitter && inf_host_lease_is_submitter (self->leases->all->pdata[i], submitter)))
      slots -= MIN (slots, inf_host_lease_get_terms (self->leases->all->pdata[i])->slots);
  return slots;
}

/* Returns: (transfer none) (nullable): the cards of @lease, if @submitter may take them
 * @submitter: (nullable): see withholds_slots() */
static InfGpuClaim *
get_preemptible_gpus (InfHostAdmission *self, InfHostLease *lease, const InfPeerId *submitter)
{
  /* The program may have started since the lease became preemptible. */
  if (withholds_slots (self, lease, submitter)
      || inf_host_lease_get_state (lease) >= INF_HOST_LEASE_RUNNING)
    return NULL;
  return inf_lease_sandbox_get_gpus (inf_host_lease_get_parts (lease)->sandbox);
}

/* @submitter: (nullable): see withholds_slots() */
static InfHostState
current_state (InfHostAdmission *self, const InfPeerId *submitter)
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
    if (withholds_slots (self, self->leases->all->pdata[i], submitter))
      {
        const InfLeaseTerms *terms = inf_host_lease_get_terms (self->leases->all->pdata[i]);
        state.slots_used += terms->slots;
        state.memory_used_bytes += terms->memory_bytes;
      }
  for (guint i = 0; i < self->leases->all->len; i++)
    {
      InfGpuClaim *claim = get_preemptible_gpus (self, self->leases->all->pdata[i], submitter);

      if (claim)
        inf_gpu_claim_mark_free (claim, &state.gpus);
    }
  return state;
}

static InfLease *
sign_lease (InfHostAdmission *self, const InfLeaseRequest *request, const InfHostState *state,
            const InfPublicKey *submitter, GError **error)
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  InfLeaseTerms terms;

  inf_owned_id_generate (&state->peer_id, lease_id);
  inf_host_policy_make_terms (&self->policy, state, request,
                              inf_keypair_get_public_key (self->context->keypair), submitter,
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

/* Fails if the programs of @submitter have run unpaid for too long. */
gboolean
inf_host_admission_check_pays (InfHostAdmission *self, const InfPeerId *submitter, GError **error)
{
  gint64 blocked_us = inf_quotas_get_blocked_us (self->leases->quotas, submitter,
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
inf_host_admission_refuse_job (InfHostAdmission *self, const guint8 *job_id)
{
  StoppedJob job = { .until_us = g_get_monotonic_time () + STOPPED_JOB_DELAY_US };

  memcpy (job.id, job_id, sizeof job.id);
  g_array_append_val (self->stopped_jobs, job);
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
check_not_stopped (InfHostAdmission *self, const InfPeerId *submitter,
                   const InfLeaseRequest *request, GError **error)
{
  g_autofree char *array = request->array_id ? name_array (submitter, request->array_id) : NULL;

  if (array && g_hash_table_contains (self->stopped_arrays, array))
    return inf_error_set (error, INF_ERROR_REFUSED, "lease refused: its owner stopped this array");
  for (guint i = self->stopped_jobs->len; i-- > 0;)
    {
      const StoppedJob *job = &g_array_index (self->stopped_jobs, StoppedJob, i);

      if (g_get_monotonic_time () >= job->until_us)
        g_array_remove_index (self->stopped_jobs, i);
      else if (memcmp (job->id, request->job_id, sizeof job->id) == 0)
        return inf_error_set (
            error, INF_ERROR_REFUSED,
            "lease refused: its owner stopped this job less than ten minutes ago");
    }
  return TRUE;
}

static void
add_lease (InfHostAdmission *self, InfLease *lease, const InfLeaseRequest *request,
           const InfPeerId *submitter)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->context->gossip, submitter);
  g_autofree char *shortened = inf_peer_id_to_short (submitter);
  InfHostLease *held
      = inf_host_lease_new (self->context, lease, submitter, info ? info->name : shortened,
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
serve_request (InfHostAdmission *self, InfRpcCall *call)
{
  InfHostState state = current_state (self, inf_rpc_get_peer_id (call));
  InfLeaseRequest request = *(InfLeaseRequest *)inf_rpc_get_request (call);
  g_autoptr (GError) error = NULL;

  state.slots_reserved = inf_host_reservations_count_ahead (self->reservations,
                                                            inf_rpc_get_peer_id (call), &request);
  inf_host_policy_complete_request (&self->policy, &request);
  if (!inf_host_admission_check_pays (self, inf_rpc_get_peer_id (call), &error)
      || !check_not_stopped (self, inf_rpc_get_peer_id (call), &request, &error)
      || !inf_host_policy_decide (&self->policy, &state, &request, inf_rpc_get_peer_id (call),
                                  &error))
    {
      inf_rpc_return_error (call, error);
      return;
    }
  if (!inf_lease_table_make_room (self->leases, inf_rpc_get_peer_id (call), self->policy.slots))
    {
      inf_rpc_return_new_error (
          call, INF_ERROR_BUSY,
          "lease refused: too many open leases; wait for other jobs to finish");
      return;
    }
  g_autoptr (InfLease) lease
      = sign_lease (self, &request, &state, inf_rpc_get_public_key (call), &error);
  if (!lease)
    {
      inf_rpc_return_error (call, error);
      return;
    }
  preempt_gpus_for (self, &request);
  preempt_for (self, &request);
  /* Allow only one lease per job, so end any earlier unused lease. The submitter's lease.release
   * for it may have been lost in a disconnect. */
  inf_lease_table_release_unused (self->leases, inf_rpc_get_peer_id (call), request.job_id);
  add_lease (self, lease, &request, inf_rpc_get_peer_id (call));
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
  const InfPeerId *submitter = inf_rpc_get_peer_id (call);
  InfHostLease *lease = inf_lease_table_find_for (self->leases, call, extension->lease_id);
  InfHostState state = current_state (self, submitter);
  g_autoptr (GError) error = NULL;

  if (!lease)
    return;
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
    inf_host_policy_decide_extension (&self->policy, &state, &request, submitter, &error);
  if (error)
    {
      inf_rpc_return_error (call, error);
      return;
    }
  inf_host_lease_extend (lease, extension->duration_us);
  inf_rpc_return (call, &(InfLeaseData){ inf_lease_get_bytes (inf_host_lease_get_lease (lease)) });
}

static void
serve (InfHostAdmission *self, InfRpcCall *call)
{
  if (inf_rpc_get_method (call) == &inf_method_lease_extend)
    serve_extension (self, call);
  else
    serve_request (self, call);
}

/* A lease request that waits for the submitter's balance. */
typedef struct
{
  InfHostAdmission *admission;
  InfRpcCall *call;
} Unchecked;

static void check_balance (InfHostAdmission *self, InfRpcCall *call);

static void
retry_balance_check (gpointer user_data)
{
  g_autofree Unchecked *unchecked = user_data;

  if (g_cancellable_is_cancelled (inf_rpc_get_cancellable (unchecked->call)))
    inf_rpc_return_new_error (unchecked->call, INF_ERROR_CANCELLED, "the request was withdrawn");
  else
    check_balance (unchecked->admission, unchecked->call);
}

static void
check_balance (InfHostAdmission *self, InfRpcCall *call)
{
  const InfPeerId *submitter = inf_rpc_get_peer_id (call);
  const Unchecked unchecked = { self, call };
  InfHostState state = current_state (self, submitter);
  guint64 price_ucredits
      = inf_peer_id_equal (submitter, &state.peer_id) ? 0 : self->policy.price_ucredits;
  InfBalanceVerdict verdict = INF_BALANCE_ACCEPTED;
  g_autoptr (GError) error = NULL;

  /* The policy refuses other submitters, whatever their balance. */
  if (inf_host_policy_admits (&self->policy, &state, submitter))
    verdict = inf_balance_checker_poll (self->context->balances, submitter, price_ucredits, TRUE,
                                        &error);
  if (verdict == INF_BALANCE_ACCEPTED)
    serve (self, call);
  else if (verdict == INF_BALANCE_PENDING)
    inf_balance_checker_wait (self->context->balances, retry_balance_check,
                              g_memdup2 (&unchecked, sizeof unchecked));
  else
    inf_rpc_return_error (call, error);
}

static void
on_request (InfRpcCall *call, gpointer request, gpointer user_data)
{
  check_balance (user_data, call);
}

static void
on_extend (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfHostAdmission *self = user_data;
  const InfLeaseExtension *extension = request;
  InfHostLease *lease = inf_lease_table_find_for (self->leases, call, extension->lease_id);

  if (lease && is_longer (lease, extension))
    check_balance (self, call);
  else if (lease)
    serve_extension (self, call);
}

static void
on_wait (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfHostAdmission *self = user_data;
  InfHostState state = current_state (self, NULL);
  gboolean is_admitted = inf_host_policy_admits (&self->policy, &state, inf_rpc_get_peer_id (call));

  inf_host_reservations_serve (self->reservations, call, is_admitted ? self->policy.slots : 0);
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
