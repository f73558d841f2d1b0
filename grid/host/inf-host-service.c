#include "grid/host/inf-host-service.h"

#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "discovery/identity/inf-owned-id.h"
#include "grid/host/inf-disk-watch.h"
#include "grid/host/inf-lease-calls.h"
#include "grid/host/inf-libraries.h"
#include "grid/host/inf-host-reservations.h"

#include <string.h>

/* Limits the number of leases, so that a dead or malicious submitter cannot exhaust the host. */
#define MAX_LEASES 256
#define MAX_LEASES_PER_SUBMITTER 64
#define CHARGE_INTERVAL_S 1

struct _InfHostService
{
  GObject parent;

  InfJobContext *context;
  InfHostPolicy policy;
  char *paused_reason;
  char *arch;
  char *open_mpi_version;
  char **offers;
  char *blocked_reason; /* NULL if jobs can be sandboxed */
  gboolean can_overlay;
  gboolean is_draining;
  gboolean is_removal_pending;
  InfLeaseApprovalFunc approve; /* NULL if no approval is needed */
  gpointer approve_data;
  InfLeaseUsageFunc report_usage; /* NULL if leases are not measured */
  gpointer report_usage_data;
  GPtrArray *leases;  /* of InfHostLease */
  GPtrArray *waiters; /* GTasks that finish when no lease is active */
  guint close_timer;
  gboolean has_extended_timeout;
  InfAllowances *allowances;
  guint charge_timer; /* runs while there are leases */
  InfHostReservations *reservations;
  InfHostDisk *disk;
  InfDiskWatch *disk_watch;
};

G_DEFINE_FINAL_TYPE (InfHostService, inf_host_service, G_TYPE_OBJECT)

enum
{
  SIGNAL_LEASE_CHANGED,
  SIGNAL_CAPACITY_CHANGED,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

static void
inf_host_service_finalize (GObject *object)
{
  InfHostService *self = INF_HOST_SERVICE (object);

  g_clear_handle_id (&self->close_timer, g_source_remove);
  inf_disk_watch_free (self->disk_watch);
  g_object_unref (self->disk);
  g_ptr_array_unref (self->waiters);
  inf_host_reservations_free (self->reservations);
  g_clear_handle_id (&self->charge_timer, g_source_remove);
  inf_allowances_free (self->allowances);
  g_ptr_array_unref (self->leases);
  g_free (self->paused_reason);
  g_free (self->arch);
  g_free (self->open_mpi_version);
  g_strfreev (self->offers);
  g_free (self->blocked_reason);
  g_clear_pointer (&self->context, inf_job_context_unref);
  G_OBJECT_CLASS (inf_host_service_parent_class)->finalize (object);
}

static void
inf_host_service_class_init (InfHostServiceClass *klass)
{
  GType type = G_TYPE_FROM_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_host_service_finalize;
  signals[SIGNAL_LEASE_CHANGED] = g_signal_new ("lease-changed", type, G_SIGNAL_RUN_LAST, 0, NULL,
                                                NULL, NULL, G_TYPE_NONE, 1, INF_TYPE_HOST_LEASE);
  signals[SIGNAL_CAPACITY_CHANGED] = g_signal_new ("capacity-changed", type, G_SIGNAL_RUN_LAST, 0,
                                                   NULL, NULL, NULL, G_TYPE_NONE, 0);
}

static const InfLeaseTerms *
get_terms (InfHostLease *lease)
{
  return inf_lease_get_terms (inf_host_lease_get_lease (lease));
}

/* Returns whether the slots of @lease are unavailable to @submitter, or to everyone if it is NULL.
 * A submitter that must yield its own slots cannot preempt a lease. */
static gboolean
withholds_slots (InfHostService *self, InfHostLease *lease, const InfPeerId *submitter)
{
  return inf_host_lease_holds_slots (lease)
         && (!inf_host_lease_is_preemptible (lease)
             || (submitter
                 && inf_allowances_must_yield (self->allowances, submitter,
                                               g_get_monotonic_time ())));
}

static guint
count_slots_for (const InfPeerId *submitter, gpointer user_data)
{
  InfHostService *self = user_data;
  guint slots = self->policy.slots;

  for (guint i = 0; i < self->leases->len; i++)
    if (withholds_slots (self, self->leases->pdata[i], submitter)
        && !(submitter && inf_host_lease_is_submitter (self->leases->pdata[i], submitter)))
      slots -= MIN (slots, get_terms (self->leases->pdata[i])->slots);
  return slots;
}

static void
inf_host_service_init (InfHostService *self)
{
  self->leases = g_ptr_array_new_with_free_func (g_object_unref);
  self->waiters = g_ptr_array_new_with_free_func (g_object_unref);
}

/**
 * inf_host_service_lookup:
 *
 * Returns: (transfer none) (nullable): the lease with the 16-byte id @lease_id
 */
InfHostLease *
inf_host_service_lookup (InfHostService *service, const guint8 *lease_id)
{
  for (guint i = 0; i < service->leases->len; i++)
    if (memcmp (get_terms (service->leases->pdata[i])->lease_id, lease_id, INF_LEASE_ID_SIZE_BYTES)
        == 0)
      return service->leases->pdata[i];
  return NULL;
}

static void
complete_waiters (InfHostService *self)
{
  g_autoptr (GPtrArray) waiters = g_steal_pointer (&self->waiters);

  self->waiters = g_ptr_array_new_with_free_func (g_object_unref);
  g_clear_handle_id (&self->close_timer, g_source_remove);
  for (guint i = 0; i < waiters->len; i++)
    g_task_return_boolean (waiters->pdata[i], TRUE);
}

/* Runs from an idle callback, so that a lease is not freed during its own signal emission. */
static void
remove_closed (gpointer user_data)
{
  g_autoptr (InfHostService) self = user_data;

  self->is_removal_pending = FALSE;
  for (guint i = self->leases->len; i-- > 0;)
    if (inf_host_lease_get_state (self->leases->pdata[i]) == INF_HOST_LEASE_CLOSED)
      g_ptr_array_remove_index (self->leases, i);
  if (inf_host_service_count_active (self) == 0)
    complete_waiters (self);
}

static gboolean on_charge_timer (gpointer user_data);

static void
charge_leases (InfHostService *self)
{
  gint64 now_us = g_get_monotonic_time ();
  gboolean has_changed = FALSE;

  for (guint i = 0; i < self->leases->len; i++)
    has_changed |= inf_host_lease_charge (self->leases->pdata[i], self->allowances, now_us);
  if (self->leases->len > 0 && self->charge_timer == 0)
    self->charge_timer = g_timeout_add_seconds (CHARGE_INTERVAL_S, on_charge_timer, self);
  if (has_changed)
    g_signal_emit (self, signals[SIGNAL_CAPACITY_CHANGED], 0);
}

/* A prepaid job would otherwise run on, although nobody can cancel it or fetch its results. */
static void
end_leases_of_removed_nodes (InfHostService *self)
{
  InfMembership *membership = inf_gossip_get_membership (self->context->gossip);
  g_autoptr (GPtrArray) leases = inf_host_service_list (self);

  for (guint i = 0; i < leases->len; i++)
    {
      InfHostLease *lease = leases->pdata[i];
      const InfMember *submitter
          = inf_membership_lookup (membership, inf_host_lease_get_submitter (lease));

      if (submitter && submitter->is_removed && get_terms (lease)->is_prepaid
          && inf_host_lease_holds_slots (lease) && !inf_host_lease_is_stopping (lease))
        inf_host_lease_end_async (lease, "the submitter was removed from the grid", NULL, NULL);
    }
}

static gboolean
on_charge_timer (gpointer user_data)
{
  INF_HOST_SERVICE (user_data)->charge_timer = 0;
  end_leases_of_removed_nodes (user_data);
  charge_leases (user_data);
  return G_SOURCE_REMOVE;
}

static void
on_lease_changed (InfHostLease *lease, gpointer user_data)
{
  InfHostService *self = user_data;

  charge_leases (self);
  inf_disk_watch_note_lease (self->disk_watch, lease);
  g_signal_emit (self, signals[SIGNAL_LEASE_CHANGED], 0, lease);
  if (!inf_host_lease_holds_slots (lease))
    g_signal_emit (self, signals[SIGNAL_CAPACITY_CHANGED], 0);
  if (inf_host_lease_get_state (lease) != INF_HOST_LEASE_CLOSED || self->is_removal_pending)
    return;
  self->is_removal_pending = TRUE;
  g_idle_add_once (remove_closed, g_object_ref (self));
}

/* @submitter: (nullable): see withholds_slots() */
static InfHostState
current_state (InfHostService *self, const InfPeerId *submitter)
{
  InfHostState state = {
    .peer_id = *inf_keypair_get_peer_id (self->context->keypair),
    .is_draining = self->is_draining,
    .blocked_reason = self->blocked_reason,
    .arch = self->arch,
    .open_mpi_version = self->open_mpi_version,
    .offers = (const char *const *)self->offers,
  };

  for (guint i = 0; i < self->leases->len; i++)
    if (withholds_slots (self, self->leases->pdata[i], submitter))
      {
        const InfLeaseTerms *terms = get_terms (self->leases->pdata[i]);
        state.slots_used += terms->slots;
        state.memory_used_bytes += terms->memory_bytes;
      }
  return state;
}

static InfLease *
sign_lease (InfHostService *self, const InfLeaseRequest *request, const InfHostState *state,
            const InfPublicKey *submitter, GError **error)
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  InfLeaseTerms terms;

  inf_owned_id_generate (&state->peer_id, lease_id);
  inf_host_policy_make_terms (&self->policy, state, request,
                              inf_keypair_get_public_key (self->context->keypair), submitter,
                              lease_id, g_get_real_time (), &terms);
  if (terms.price_ucredits > 0
      && !inf_ledger_open_claim (self->context->ledger, &self->context->grid_id, &terms, error))
    return NULL;
  return inf_lease_sign (&terms, self->context->keypair);
}

/* Ends the preemptible leases that do not fit beside @request. Older leases have priority. */
static void
preempt_for (InfHostService *self, const InfLeaseRequest *request)
{
  g_autoptr (GPtrArray) excess = g_ptr_array_new ();
  InfHostState state = current_state (self, NULL);

  state.slots_used += request->slots;
  state.memory_used_bytes += request->memory_bytes;
  for (guint i = 0; i < self->leases->len; i++)
    {
      InfHostLease *lease = self->leases->pdata[i];

      if (!inf_host_lease_holds_slots (lease) || !inf_host_lease_is_preemptible (lease))
        continue;
      state.slots_used += get_terms (lease)->slots;
      state.memory_used_bytes += get_terms (lease)->memory_bytes;
      if (state.slots_used > self->policy.slots
          || state.memory_used_bytes > self->policy.memory_bytes)
        g_ptr_array_add (excess, lease);
    }
  for (guint i = 0; i < excess->len; i++)
    inf_host_lease_preempt (excess->pdata[i]);
}

/* Fails if the programs of @submitter have run unpaid for too long. */
static gboolean
check_pays (InfHostService *self, const InfPeerId *submitter, GError **error)
{
  gint64 blocked_us = inf_allowances_get_blocked_us (self->allowances, submitter,
                                                     INF_UNPAID_RUNNING, g_get_monotonic_time ());

  return blocked_us == 0
         || inf_error_set (error, INF_ERROR_REFUSED,
                           "lease refused: your jobs ran unpaid on this host for too long; "
                           "try other hosts, or again in %d min",
                           (int)(blocked_us / G_TIME_SPAN_MINUTE + 1));
}

static gboolean
make_checkpoint_space (InfHostService *self, const guint8 *lease_id, guint64 size_bytes,
                       GError **error)
{
  return inf_host_disk_make_space (self->disk, inf_host_service_lookup (self, lease_id), size_bytes,
                                   error);
}

static void
add_lease (InfHostService *self, InfLease *lease, const InfLeaseRequest *request,
           const InfPeerId *submitter)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->context->gossip, submitter);
  g_autofree char *shortened = inf_peer_id_to_short (submitter);
  const char *const nowhere[] = { NULL };
  g_autoptr (InfEndpoint) endpoint
      = inf_endpoint_new (submitter, info ? (const char *const *)info->addresses : nowhere);
  InfHostLease *held
      = inf_host_lease_new (self->context, lease, endpoint, info ? info->name : shortened);
  const InfHostLeaseParts *parts = inf_host_lease_get_parts (held);

  if (request->internet)
    inf_lease_sandbox_allow_internet (parts->sandbox, self->policy.internet, request->internet,
                                      inf_host_lease_get_submitter_name (held));
  g_signal_connect_object (held, "changed", G_CALLBACK (on_lease_changed), self, 0);
  g_signal_connect_object (parts->files, "inputs-fetched", G_CALLBACK (inf_host_disk_cache_inputs),
                           self->disk, G_CONNECT_SWAPPED);
  g_signal_connect_object (parts->checkpoints, "make-space", G_CALLBACK (make_checkpoint_space),
                           self, G_CONNECT_SWAPPED);
  g_ptr_array_add (self->leases, held);
  charge_leases (self);
  g_signal_emit (self, signals[SIGNAL_LEASE_CHANGED], 0, held);
  g_signal_emit (self, signals[SIGNAL_CAPACITY_CHANGED], 0);
}

/* The owner's own jobs never need approval. */
static gboolean
is_approved (InfHostService *self, InfRpcCall *call, const InfLeaseRequest *request,
             gboolean can_wait)
{
  const InfPeerId *submitter = inf_rpc_get_peer_id (call);
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->context->gossip, submitter);
  g_autofree char *shortened = inf_peer_id_to_short (submitter);

  return !self->approve
         || inf_peer_id_equal (submitter, inf_keypair_get_peer_id (self->context->keypair))
         || self->approve (call, request, info ? info->name : shortened, can_wait,
                           self->approve_data);
}

static guint
count_leases_of (InfHostService *self, const InfPeerId *submitter)
{
  guint n = 0;

  for (guint i = 0; i < self->leases->len; i++)
    n += inf_host_lease_is_submitter (self->leases->pdata[i], submitter);
  return n;
}

static void
on_released (GObject *source, GAsyncResult *result, gpointer user_data)
{
  inf_host_lease_set_state (INF_HOST_LEASE (source), INF_HOST_LEASE_CLOSED);
}

/* Makes room for a new lease, if necessary by deleting the oldest results that may be evicted. */
static gboolean
make_room (InfHostService *self)
{
  InfHostLease *oldest = NULL;

  if (self->leases->len < MAX_LEASES)
    return TRUE;
  for (guint i = 0; i < self->leases->len; i++)
    {
      InfHostLease *lease = self->leases->pdata[i];

      if (inf_host_lease_is_preemptible (lease) && !inf_host_lease_is_in_use (lease)
          && inf_host_lease_get_state (lease) == INF_HOST_LEASE_STOPPED
          && (!oldest
              || inf_host_lease_get_ended_unix_us (lease)
                     < inf_host_lease_get_ended_unix_us (oldest)))
        oldest = lease;
    }
  if (oldest)
    inf_host_lease_set_state (oldest, INF_HOST_LEASE_CLOSED);
  return oldest != NULL;
}

static gboolean
is_unused_lease_of (InfHostLease *lease, const InfPeerId *submitter, const guint8 *job_id)
{
  const InfLeaseTerms *terms = get_terms (lease);

  return inf_host_lease_is_submitter (lease, submitter)
         && memcmp (terms->job_id, job_id, sizeof terms->job_id) == 0
         && inf_host_lease_get_state (lease) < INF_HOST_LEASE_RUNNING;
}

static void
release_unused (InfHostService *self, const InfPeerId *submitter, const guint8 *job_id)
{
  g_autoptr (GPtrArray) leases = inf_host_service_list (self);

  for (guint i = 0; i < leases->len; i++)
    if (is_unused_lease_of (leases->pdata[i], submitter, job_id))
      inf_host_lease_end_async (leases->pdata[i], NULL, on_released, NULL);
}

static void
serve_request (InfHostService *self, InfRpcCall *call, gboolean can_wait)
{
  InfHostState state = current_state (self, inf_rpc_get_peer_id (call));
  /* Fill in the defaults on a copy, because the policy may change while the request waits for
   * approval. */
  InfLeaseRequest request = *(InfLeaseRequest *)inf_rpc_get_request (call);
  g_autoptr (GError) error = NULL;

  state.slots_reserved
      = inf_host_reservations_count_ahead (self->reservations, inf_rpc_get_peer_id (call));
  inf_host_policy_complete_request (&self->policy, &request);
  if (!check_pays (self, inf_rpc_get_peer_id (call), &error)
      || !inf_host_policy_decide (&self->policy, &state, &request, inf_rpc_get_peer_id (call),
                                  &error))
    {
      inf_rpc_return_error (call, error);
      return;
    }
  const char *missing = inf_libraries_find_missing (request.libraries);
  if (missing)
    {
      inf_rpc_return_new_error (call, INF_ERROR_REFUSED,
                                "the program needs %s, which this host lacks; run it without "
                                "--no-software",
                                missing);
      return;
    }
  if (count_leases_of (self, inf_rpc_get_peer_id (call)) >= MAX_LEASES_PER_SUBMITTER
      || !make_room (self))
    {
      inf_rpc_return_new_error (
          call, INF_ERROR_BUSY,
          "lease refused: too many open leases; wait for other jobs to finish");
      return;
    }
  if (!is_approved (self, call, &request, can_wait))
    return;
  g_autoptr (InfLease) lease
      = sign_lease (self, &request, &state, inf_rpc_get_public_key (call), &error);
  if (!lease)
    {
      inf_rpc_return_error (call, error);
      return;
    }
  preempt_for (self, &request);
  /* Allow only one lease per job, so end any earlier unused lease. The submitter's lease.release
   * for it may have been lost in a disconnect. */
  release_unused (self, inf_rpc_get_peer_id (call), request.job_id);
  add_lease (self, lease, &request, inf_rpc_get_peer_id (call));
  inf_rpc_return (call, &(InfLeaseData){ inf_lease_get_bytes (lease) });
}

static InfHostLease *find_for (InfHostService *self, InfRpcCall *call, const guint8 *lease_id);

static gboolean
is_longer (InfHostLease *lease, const InfLeaseExtension *extension)
{
  return extension->duration_us > inf_lease_get_time_limit_us (inf_host_lease_get_lease (lease));
}

static void
serve_extension (InfHostService *self, InfRpcCall *call)
{
  const InfLeaseExtension *extension = inf_rpc_get_request (call);
  const InfPeerId *submitter = inf_rpc_get_peer_id (call);
  InfHostLease *lease = find_for (self, call, extension->lease_id);
  InfHostState state = current_state (self, submitter);
  g_autoptr (GError) error = NULL;

  if (!lease)
    return;
  InfLeaseRequest request = {
    .slots = get_terms (lease)->slots,
    .memory_bytes = get_terms (lease)->memory_bytes,
    .max_price_ucredits = get_terms (lease)->price_ucredits,
    .duration_us = extension->duration_us,
    .program = (char *)inf_host_lease_get_program (lease),
    .is_extension = TRUE,
  };
  memcpy (request.job_id, get_terms (lease)->job_id, sizeof request.job_id);
  if (!inf_host_lease_can_extend (lease))
    inf_error_set (&error, INF_ERROR_REFUSED, "the job is already ending on this host");
  else if (is_longer (lease, extension)
           && inf_host_policy_decide_extension (&self->policy, &state, &request, submitter, &error)
           && !is_approved (self, call, &request, extension->can_wait))
    return;
  if (error)
    {
      inf_rpc_return_error (call, error);
      return;
    }
  inf_host_lease_extend (lease, extension->duration_us);
  inf_rpc_return (call, &(InfLeaseData){ inf_lease_get_bytes (inf_host_lease_get_lease (lease)) });
}

static void
serve (InfHostService *self, InfRpcCall *call, gboolean can_wait)
{
  if (inf_rpc_get_method (call) == &inf_method_lease_extend)
    serve_extension (self, call);
  else
    serve_request (self, call, can_wait);
}

/* A lease request that waits for the submitter's balance. */
typedef struct
{
  InfHostService *service;
  InfRpcCall *call;
  gboolean can_wait;
} Unchecked;

static void check_balance (InfHostService *self, InfRpcCall *call, gboolean can_wait);

static void
retry_balance_check (gpointer user_data)
{
  g_autofree Unchecked *unchecked = user_data;

  if (g_cancellable_is_cancelled (inf_rpc_get_cancellable (unchecked->call)))
    inf_rpc_return_new_error (unchecked->call, INF_ERROR_CANCELLED, "the request was withdrawn");
  else
    check_balance (unchecked->service, unchecked->call, unchecked->can_wait);
}

static void
check_balance (InfHostService *self, InfRpcCall *call, gboolean can_wait)
{
  const InfPeerId *submitter = inf_rpc_get_peer_id (call);
  const Unchecked unchecked = { self, call, can_wait };
  InfHostState state = current_state (self, submitter);
  guint64 price_ucredits = inf_host_policy_price_for (&self->policy, &state, submitter);
  InfBalanceVerdict verdict = INF_BALANCE_ACCEPTED;
  g_autoptr (GError) error = NULL;

  /* The policy refuses other submitters, whatever their balance. */
  if (inf_host_policy_admits (&self->policy, &state, submitter))
    verdict = inf_balance_checker_poll (self->context->balances, submitter, price_ucredits, TRUE,
                                        &error);
  if (verdict == INF_BALANCE_ACCEPTED)
    serve (self, call, can_wait);
  else if (verdict == INF_BALANCE_PENDING)
    inf_balance_checker_wait (self->context->balances, retry_balance_check,
                              g_memdup2 (&unchecked, sizeof unchecked));
  else
    inf_rpc_return_error (call, error);
}

static void
on_request (InfRpcCall *call, gpointer request, gpointer user_data)
{
  check_balance (user_data, call, FALSE);
}

static void
on_ask_owner (InfRpcCall *call, gpointer request, gpointer user_data)
{
  check_balance (user_data, call, TRUE);
}

static void
on_extend (InfRpcCall *call, gpointer request, gpointer user_data)
{
  const InfLeaseExtension *extension = request;
  InfHostLease *lease = find_for (user_data, call, extension->lease_id);

  if (lease && is_longer (lease, extension))
    check_balance (user_data, call, extension->can_wait);
  else if (lease)
    serve_extension (user_data, call);
}

static void
on_wait (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfHostService *self = user_data;
  InfHostState state = current_state (self, NULL);
  gboolean is_admitted = inf_host_policy_admits (&self->policy, &state, inf_rpc_get_peer_id (call));

  inf_host_reservations_serve (self->reservations, call, is_admitted ? self->policy.slots : 0);
}

static void
on_ping (InfRpcCall *call, gpointer request, gpointer user_data)
{
  inf_rpc_return (call, NULL);
}

/* Returns the lease if the caller is its submitter. Otherwise replies with an error and returns
 * NULL. */
static InfHostLease *
find_for (InfHostService *self, InfRpcCall *call, const guint8 *lease_id)
{
  InfHostLease *lease = inf_host_service_lookup (self, lease_id);

  if (lease && inf_host_lease_is_submitter (lease, inf_rpc_get_peer_id (call)))
    return lease;
  inf_rpc_return_new_error (call, INF_ERROR_NOT_FOUND, "no such lease");
  return NULL;
}

/* Returns: (transfer none) (nullable): another lease's download of the same software */
static InfSoftwareDownload *
find_leader (InfHostService *self, InfHostLease *lease, const InfLeasePrepare *prepare)
{
  for (guint i = 0; i < self->leases->len; i++)
    {
      InfSoftwareDownload *other
          = inf_lease_files_get_download (inf_host_lease_get_parts (self->leases->pdata[i])->files);

      if (other
          && inf_software_download_is_leading (other, inf_host_lease_get_submitter (lease),
                                               &prepare->manifest))
        return other;
    }
  return NULL;
}

static void
on_prepare (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfHostService *self = user_data;
  const InfLeasePrepare *prepare = request;
  guint64 input_bytes = inf_lease_prepare_count_bytes (prepare);
  g_autoptr (GError) error = NULL;
  InfHostLease *lease = find_for (self, call, prepare->lease_id);

  if (!lease)
    return;
  if (!inf_host_disk_make_space (self->disk, lease, input_bytes, &error))
    {
      inf_rpc_return_error (call, error);
      return;
    }
  const InfSoftwareLimits limits = {
    .can_overlay = self->can_overlay,
    .service = G_OBJECT (self->disk),
    .get_space_bytes = inf_host_disk_get_software_space,
    .input_bytes = input_bytes,
    .memory_bytes = get_terms (lease)->memory_bytes,
  };
  inf_lease_serve_prepare (lease, call, &limits, find_leader (self, lease, prepare));
}

static void
on_put (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfHostService *self = user_data;
  InfHostLease *lease = find_for (self, call, ((InfLeasePut *)request)->lease_id);

  if (lease)
    inf_lease_serve_put (lease, call, self->disk);
}

/* A method that concerns only the lease that its request names. */
typedef struct
{
  const InfRpcMethod *method;
  void (*serve) (InfHostLease *lease, InfRpcCall *call);
  InfHostService *service;
} LeaseMethod;

static void
on_lease_call (InfRpcCall *call, gpointer request, gpointer user_data)
{
  const LeaseMethod *method = user_data;
  InfHostLease *lease = find_for (method->service, call, ((InfLeaseRef *)request)->lease_id);

  if (lease)
    method->serve (lease, call);
}

static void
on_notice (InfRpcCall *call, gpointer request, gpointer user_data)
{
  g_autoptr (GPtrArray) leases = inf_host_service_list (user_data);
  const guint8 *job_id = ((InfJobRef *)request)->job_id;

  for (guint i = 0; i < leases->len; i++)
    if (inf_host_lease_runs_with (leases->pdata[i], job_id, inf_rpc_get_peer_id (call)))
      {
        inf_host_lease_note_notice (leases->pdata[i], inf_rpc_get_peer_id (call));
        inf_lease_serve_terminate (leases->pdata[i], call);
        return;
      }
  inf_rpc_return_new_error (call, INF_ERROR_NOT_FOUND,
                            "the sender is not a participant of a job with this id on this host");
}

/* The last lease of a job belongs to its latest attempt. */
static void
on_heartbeat (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfHostService *self = user_data;
  const InfHeartbeat *heartbeat = request;

  for (guint i = self->leases->len; i-- > 0;)
    {
      InfHostLease *lease = self->leases->pdata[i];

      if (inf_host_lease_is_submitter (lease, &heartbeat->submitter)
          && memcmp (get_terms (lease)->job_id, heartbeat->job_id, sizeof heartbeat->job_id) == 0)
        {
          inf_lease_heartbeat_serve (inf_host_lease_get_parts (lease)->heartbeat, call);
          return;
        }
    }
  inf_rpc_return_new_error (call, INF_ERROR_NOT_FOUND, "no such job");
}

/* A method that another host of a running job calls. Its request starts with the job's id. */
typedef struct
{
  const InfRpcMethod *method;
  void (*serve) (InfLeaseCheckpoints *checkpoints, InfRpcCall *call);
  InfHostService *service;
} CheckpointMethod;

static void
on_checkpoint_call (InfRpcCall *call, gpointer request, gpointer user_data)
{
  const CheckpointMethod *method = user_data;
  GPtrArray *leases = method->service->leases;

  for (guint i = 0; i < leases->len; i++)
    if (inf_host_lease_runs_with (leases->pdata[i], ((InfJobRef *)request)->job_id,
                                  inf_rpc_get_peer_id (call)))
      {
        method->serve (inf_host_lease_get_parts (leases->pdata[i])->checkpoints, call);
        return;
      }
  inf_rpc_return_new_error (call, INF_ERROR_NOT_FOUND, "the job is not running on that host");
}

static void
on_status (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfHostService *self = user_data;
  const InfLeaseStatus *status = request;
  InfHostLease *lease = find_for (self, call, status->lease_id);

  if (!lease)
    return;
  inf_host_lease_set_status (lease, status);
  if (self->report_usage)
    self->report_usage (lease, call, self->report_usage_data);
  else
    inf_rpc_return_new_error (call, INF_ERROR_UNSUPPORTED, "this host does not measure its jobs");
}

static void
on_close (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfHostLease *lease = inf_host_service_lookup (user_data, ((InfLeaseRef *)request)->lease_id);

  /* An unknown lease is closed already, or was not paid before this node restarted. */
  if (lease && inf_host_lease_is_submitter (lease, inf_rpc_get_peer_id (call)))
    inf_lease_serve_close (lease, call);
  else
    inf_rpc_return (call, NULL);
}

static void
on_release (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfHostService *self = user_data;
  const guint8 *job_id = ((InfJobRef *)request)->job_id;

  release_unused (self, inf_rpc_get_peer_id (call), job_id);
  inf_rpc_return (call, NULL);
}

static void
on_exec (InfLinkIncoming *incoming, gpointer user_data)
{
  InfHostService *self = user_data;
  g_autoptr (GError) error = NULL;
  InfLeaseRef *header
      = inf_message_decode (&inf_lease_ref_type, inf_link_incoming_get_header (incoming), &error);
  InfHostLease *lease = header ? inf_host_service_lookup (self, header->lease_id) : NULL;

  inf_record_unref (header);
  if (lease && inf_host_lease_is_submitter (lease, inf_link_incoming_get_peer_id (incoming))
      && check_pays (self, inf_host_lease_get_submitter (lease), &error))
    {
      inf_lease_serve_exec (lease, incoming);
      return;
    }
  if (!error)
    g_set_error (&error, INF_ERROR, INF_ERROR_NOT_FOUND, "no such lease");
  inf_link_incoming_reject (incoming, error);
}

static void
on_submitter_gone (InfGossip *gossip, const InfPeerId *peer_id, gpointer user_data)
{
  g_autoptr (GPtrArray) leases = inf_host_service_list (user_data);

  for (guint i = 0; i < leases->len; i++)
    if (inf_host_lease_is_submitter (leases->pdata[i], peer_id))
      inf_host_lease_submitter_gone (leases->pdata[i]);
}

static void
on_link_down (InfLinks *links, const InfPeerId *peer_id, gpointer user_data)
{
  inf_host_reservations_forget (INF_HOST_SERVICE (user_data)->reservations, peer_id);
}

/* Restores the saved leases, and removes the other directories that a killed daemon left behind. */
static void
restore_leases (InfHostService *self)
{
  g_autofree char *parent = g_build_filename (self->context->state_dir, "leases", NULL);
  g_autoptr (GDir) dir = g_dir_open (parent, 0, NULL);
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    {
      g_autofree char *path = g_build_filename (parent, name, NULL);
      g_autoptr (GError) error = NULL;
      InfHostLease *lease = inf_host_lease_restore (self->context, path, &error);

      if (lease)
        {
          g_signal_connect_object (lease, "changed", G_CALLBACK (on_lease_changed), self, 0);
          g_ptr_array_add (self->leases, lease);
          inf_disk_watch_note_lease (self->disk_watch, lease);
          continue;
        }
      if (!inf_error_is_not_found (error))
        g_message ("cannot restore the results of a job: %s", error->message);
      g_clear_error (&error);
      if (!inf_tree_remove (path, &error))
        g_warning ("%s", error->message);
    }
  charge_leases (self);
}

/* Deletes the results that a host keeps for absent submitters. No service may exist. */
gboolean
inf_host_service_delete_saved (const char *state_dir, GError **error)
{
  g_autofree char *path = g_build_filename (state_dir, "leases", NULL);

  return inf_tree_remove (path, error);
}

/**
 * inf_host_service_new:
 *
 * Returns: (transfer full): a service that refuses all jobs until inf_host_service_set_policy() is
 * called
 */
InfHostService *
inf_host_service_new (InfJobContext *context)
{
  static const struct
  {
    const InfRpcMethod *method;
    InfRpcHandler func;
  } methods[] = {
    { &inf_method_lease_request, on_request }, { &inf_method_lease_ask_owner, on_ask_owner },
    { &inf_method_lease_prepare, on_prepare }, { &inf_method_lease_close, on_close },
    { &inf_method_lease_release, on_release }, { &inf_method_slots_wait, on_wait },
    { &inf_method_lease_notice, on_notice },   { &inf_method_host_ping, on_ping },
    { &inf_method_job_status, on_status },     { &inf_method_lease_heartbeat, on_heartbeat },
    { &inf_method_lease_extend, on_extend },   { &inf_method_lease_put, on_put },
  };
  InfHostService *self = g_object_new (INF_TYPE_HOST_SERVICE, NULL);
  const LeaseMethod lease_methods[] = {
    { &inf_method_lease_progress, inf_lease_serve_progress, self },
    { &inf_method_lease_check, inf_lease_serve_check, self },
    { &inf_method_lease_pay, inf_lease_serve_pay, self },
    { &inf_method_lease_follow, inf_lease_serve_follow, self },
    { &inf_method_lease_browse, inf_lease_serve_browse, self },
    { &inf_method_lease_terminate, inf_lease_serve_terminate, self },
    { &inf_method_lease_stop, inf_lease_serve_stop, self },
    { &inf_method_lease_outputs, inf_lease_serve_outputs, self },
  };
  const CheckpointMethod checkpoint_methods[] = {
    { &inf_method_checkpoint_request, inf_lease_checkpoints_serve_request, self },
    { &inf_method_checkpoint_confirm, inf_lease_checkpoints_serve_confirm, self },
    { &inf_method_checkpoint_replicate, inf_lease_checkpoints_serve_replicate, self },
  };

  self->context = inf_job_context_ref (context);
  self->allowances = inf_allowances_new (inf_keypair_get_peer_id (context->keypair));
  self->reservations = inf_host_reservations_new (self->allowances, count_slots_for, self);
  g_signal_connect_swapped (self, "capacity-changed", G_CALLBACK (inf_host_reservations_offer),
                            self->reservations);
  self->disk = inf_host_disk_new (context, self->leases);
  self->disk_watch = inf_disk_watch_new (context, self->disk);
  for (guint i = 0; i < G_N_ELEMENTS (methods); i++)
    inf_rpc_add_handler (context->links, methods[i].method, methods[i].func, self, NULL);
  for (guint i = 0; i < G_N_ELEMENTS (lease_methods); i++)
    inf_rpc_add_handler (context->links, lease_methods[i].method, on_lease_call,
                         g_memdup2 (&lease_methods[i], sizeof (LeaseMethod)), g_free);
  for (guint i = 0; i < G_N_ELEMENTS (checkpoint_methods); i++)
    inf_rpc_add_handler (context->links, checkpoint_methods[i].method, on_checkpoint_call,
                         g_memdup2 (&checkpoint_methods[i], sizeof (CheckpointMethod)), g_free);
  inf_links_add_service (context->links, INF_SERVICE_EXEC, on_exec, self, NULL);
  g_signal_connect_object (context->links, "link-down", G_CALLBACK (on_link_down), self, 0);
  g_signal_connect_object (context->gossip, "peer-dead", G_CALLBACK (on_submitter_gone), self, 0);
  g_signal_connect_object (context->gossip, "peer-left", G_CALLBACK (on_submitter_gone), self, 0);
  restore_leases (self);
  return self;
}

/**
 * inf_host_service_set_policy:
 *
 * Copies @policy. Its set of allowed submitters and its internet policy are borrowed and must
 * outlive @service. Existing leases keep their terms.
 */
void
inf_host_service_set_policy (InfHostService *service, const InfHostPolicy *policy)
{
  g_autofree char *old = g_steal_pointer (&service->paused_reason);

  service->policy = *policy;
  inf_host_disk_set_limit (service->disk, policy->disk_bytes);
  service->paused_reason = g_strdup (policy->paused_reason);
  service->policy.paused_reason = service->paused_reason;
}

/**
 * inf_host_service_set_machine:
 *
 * Sets the machine's properties. All of them may be %NULL; see #InfHostState.
 */
void
inf_host_service_set_machine (InfHostService *service, const char *arch,
                              const char *open_mpi_version, const char *const *offers,
                              gboolean can_overlay, const char *blocked_reason)
{
  inf_set_string (&service->arch, g_strdup (arch));
  inf_set_string (&service->open_mpi_version, g_strdup (open_mpi_version));
  inf_set_strv (&service->offers, g_strdupv ((char **)offers));
  service->can_overlay = can_overlay;
  inf_set_string (&service->blocked_reason, g_strdup (blocked_reason));
}

/**
 * inf_host_service_set_approval_func:
 * @func: (nullable): called to approve each request that the policy accepts; %NULL approves all
 */
void
inf_host_service_set_approval_func (InfHostService *service, InfLeaseApprovalFunc func,
                                    gpointer user_data)
{
  service->approve = func;
  service->approve_data = user_data;
}

/**
 * inf_host_service_serve_request:
 * @call: (transfer full): a request for a lease or an extension that was held for approval
 *
 * Processes @call as if it had just arrived.
 */
void
inf_host_service_serve_request (InfHostService *service, InfRpcCall *call)
{
  serve (service, call, TRUE);
}

/* @func: (nullable): measures a lease for its submitter */
void
inf_host_service_set_usage_func (InfHostService *service, InfLeaseUsageFunc func,
                                 gpointer user_data)
{
  service->report_usage = func;
  service->report_usage_data = user_data;
}

void
inf_host_service_set_draining (InfHostService *service, gboolean is_draining)
{
  service->is_draining = is_draining;
}

/* Returns the number of leased slots, without those that another job could preempt. */
guint
inf_host_service_get_slots_used (InfHostService *service)
{
  return current_state (service, NULL).slots_used;
}

/**
 * inf_host_service_list:
 *
 * Returns: (transfer full) (element-type InfHostLease): all leases, including stopped ones that the
 *   submitter has not closed yet
 */
GPtrArray *
inf_host_service_list (InfHostService *service)
{
  GPtrArray *leases = g_ptr_array_new_with_free_func (g_object_unref);

  for (guint i = 0; i < service->leases->len; i++)
    g_ptr_array_add (leases, g_object_ref (service->leases->pdata[i]));
  return leases;
}

/* Returns the number of leases, without those that only keep results for an absent submitter. */
guint
inf_host_service_count_active (InfHostService *service)
{
  guint n = 0;

  for (guint i = 0; i < service->leases->len; i++)
    n += inf_host_lease_is_active (service->leases->pdata[i]);
  return n;
}

static gboolean
has_lease_that (InfHostService *service, gboolean (*matches) (InfHostLease *))
{
  for (guint i = 0; i < service->leases->len; i++)
    if (matches (service->leases->pdata[i]))
      return TRUE;
  return FALSE;
}

/**
 * inf_host_service_is_idle:
 *
 * Returns: whether no job is running and no submitter is downloading output files
 */
gboolean
inf_host_service_is_idle (InfHostService *service)
{
  return !has_lease_that (service, inf_host_lease_is_in_use);
}

static void
on_one_ended (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  guint *pending = g_task_get_task_data (task);

  if (--*pending == 0)
    g_task_return_boolean (task, TRUE);
}

static void
withdraw_all (InfHostService *service, const char *reason, guint notice_s,
              GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (service, NULL, callback, user_data);
  g_autoptr (GPtrArray) leases = inf_host_service_list (service);
  guint *pending = g_new0 (guint, 1);

  g_task_set_task_data (task, pending, g_free);
  *pending = leases->len;
  for (guint i = 0; i < leases->len; i++)
    inf_host_lease_withdraw_async (leases->pdata[i], reason, notice_s, on_one_ended,
                                   g_object_ref (task));
  if (leases->len == 0)
    g_task_return_boolean (task, TRUE);
}

/**
 * inf_host_service_end_all_async:
 * @reason: sent to the submitters
 * @callback: called after the processes of all leases have ended
 */
void
inf_host_service_end_all_async (InfHostService *service, const char *reason,
                                GAsyncReadyCallback callback, gpointer user_data)
{
  withdraw_all (service, reason, service->policy.notice_s, callback, user_data);
}

static gboolean
is_collecting (InfHostLease *lease)
{
  return inf_lease_collector_is_running (inf_host_lease_get_parts (lease)->collector);
}

/* Stops waiting for submitters, and abandons the leases that are not saved. The timeout is extended
 * once if this host is still hashing output files. */
static gboolean
on_close_timeout (gpointer user_data)
{
  InfHostService *self = user_data;
  g_autoptr (GPtrArray) leases = inf_host_service_list (self);

  self->has_extended_timeout = !self->has_extended_timeout && has_lease_that (self, is_collecting);
  if (self->has_extended_timeout)
    return G_SOURCE_CONTINUE;
  self->close_timer = 0;
  for (guint i = 0; i < leases->len; i++)
    if (inf_host_lease_get_state (leases->pdata[i]) == INF_HOST_LEASE_STOPPED
        && !inf_host_lease_is_saved (leases->pdata[i]))
      inf_host_lease_set_state (leases->pdata[i], INF_HOST_LEASE_CLOSED);
  complete_waiters (self);
  return G_SOURCE_REMOVE;
}

static void
on_all_ended (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfHostService *self = INF_HOST_SERVICE (source);
  guint timeout_ms = GPOINTER_TO_UINT (g_task_get_task_data (task));

  if (inf_host_service_count_active (self) == 0 || timeout_ms == 0)
    {
      g_task_return_boolean (task, TRUE);
      return;
    }
  g_ptr_array_add (self->waiters, g_steal_pointer (&task));
  if (self->close_timer == 0)
    self->close_timer = g_timeout_add (timeout_ms, on_close_timeout, self);
}

/**
 * inf_host_service_shutdown_async:
 * @service: must no longer be granting leases
 * @reason: sent to the submitters
 * @timeout_ms: how long submitters have to download outputs and close their leases; 0 does not
 *   wait, and they can settle after a restart
 * @callback: called after all processes have ended and all leases are closed, saved or abandoned
 */
void
inf_host_service_shutdown_async (InfHostService *service, const char *reason, guint timeout_ms,
                                 GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (service, NULL, callback, user_data);

  g_task_set_task_data (task, GUINT_TO_POINTER (timeout_ms), NULL);
  /* Give programs the shortest grace period, because a system shutdown or suspend will not wait
   * longer. */
  withdraw_all (service, reason, INF_HOST_POLICY_MIN_NOTICE_S, on_all_ended, task);
}
