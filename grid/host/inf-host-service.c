#include "grid/host/inf-host-service.h"

#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "grid/host/inf-host-lease-private.h"
#include "grid/host/inf-input-cache.h"
#include "grid/host/inf-libraries.h"
#include "grid/host/inf-host-reservations.h"

#include <glib/gstdio.h>
#include <sodium.h>
#include <string.h>
#include <sys/statvfs.h>

/* Limits the number of leases, so that a dead or malicious submitter cannot exhaust the host. */
#define MAX_LEASES 256
#define MAX_LEASES_PER_SUBMITTER 64

/* Cached inputs use at most a tenth of the free disk space, and are evicted as the disk fills. */
#define CACHE_SHARE 10
#define CACHE_REVIEW_S 3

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
  gboolean is_trimming; /* a thread is evicting software */
  gboolean is_draining;
  gboolean is_removal_pending;
  InfLeaseApprovalFunc approve; /* NULL if no approval is needed */
  gpointer approve_data;
  InfLeaseUsageFunc report_usage; /* NULL if leases are not measured */
  gpointer report_usage_data;
  GHashTable *leases; /* lease id as GBytes → InfHostLease */
  GPtrArray *waiters; /* GTasks that finish when no lease is left */
  guint close_timer;
  gboolean has_extended_timeout;
  InfHostReservations *reservations;
  InfInputCache *cache;
  guint cache_timer; /* runs while the cache is not empty */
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
  g_clear_handle_id (&self->cache_timer, g_source_remove);
  inf_input_cache_free (self->cache);
  g_ptr_array_unref (self->waiters);
  inf_host_reservations_free (self->reservations);
  g_hash_table_unref (self->leases);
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

static guint
count_slots_for (const InfPeerId *submitter, gpointer user_data)
{
  InfHostService *self = user_data;
  guint slots = self->policy.slots;
  GHashTableIter iter;
  gpointer lease;

  g_hash_table_iter_init (&iter, self->leases);
  while (g_hash_table_iter_next (&iter, NULL, &lease))
    if (inf_host_lease_holds_slots (lease)
        && !(submitter && inf_host_lease_is_submitter (lease, submitter)))
      slots -= MIN (slots, inf_lease_get_terms (inf_host_lease_get_lease (lease))->slots);
  return slots;
}

static void
inf_host_service_init (InfHostService *self)
{
  self->reservations = inf_host_reservations_new (count_slots_for, self);
  g_signal_connect_swapped (self, "capacity-changed", G_CALLBACK (inf_host_reservations_offer),
                            self->reservations);
  self->leases = g_hash_table_new_full (g_bytes_hash, g_bytes_equal, (GDestroyNotify)g_bytes_unref,
                                        g_object_unref);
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
  g_autoptr (GBytes) key = g_bytes_new_static (lease_id, INF_LEASE_ID_SIZE_BYTES);

  return g_hash_table_lookup (service->leases, key);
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
  GHashTableIter iter;
  gpointer lease;

  self->is_removal_pending = FALSE;
  g_hash_table_iter_init (&iter, self->leases);
  while (g_hash_table_iter_next (&iter, NULL, &lease))
    if (inf_host_lease_get_state (lease) == INF_HOST_LEASE_CLOSED)
      g_hash_table_iter_remove (&iter);
  if (g_hash_table_size (self->leases) == 0)
    complete_waiters (self);
}

static void
on_lease_changed (InfHostLease *lease, gpointer user_data)
{
  InfHostService *self = user_data;

  g_signal_emit (self, signals[SIGNAL_LEASE_CHANGED], 0, lease);
  if (!inf_host_lease_holds_slots (lease))
    g_signal_emit (self, signals[SIGNAL_CAPACITY_CHANGED], 0);
  if (inf_host_lease_get_state (lease) != INF_HOST_LEASE_CLOSED || self->is_removal_pending)
    return;
  self->is_removal_pending = TRUE;
  g_idle_add_once (remove_closed, g_object_ref (self));
}

static guint64
count_disk_bytes (InfHostService *self)
{
  guint64 used_bytes = 0;
  GHashTableIter iter;
  gpointer lease;

  g_hash_table_iter_init (&iter, self->leases);
  while (g_hash_table_iter_next (&iter, NULL, &lease))
    used_bytes += inf_host_lease_get_disk_bytes (lease);
  return used_bytes;
}

static guint64
get_cache_limit (InfHostService *self)
{
  guint64 limit_bytes = self->policy.disk_bytes,
          used_bytes = count_disk_bytes (self)
                       + inf_software_cache_get_used_bytes (self->context->software_cache);
  struct statvfs disk;

  if (statvfs (self->context->state_dir, &disk) != 0)
    return 0;
  guint64 space_bytes = (guint64)disk.f_bavail * disk.f_frsize / CACHE_SHARE;
  return limit_bytes == 0 ? space_bytes
                          : MIN (space_bytes, limit_bytes - MIN (used_bytes, limit_bytes));
}

static void
review_cache (gpointer user_data)
{
  InfHostService *self = user_data;
  gint64 now_us = g_get_monotonic_time ();
  GHashTableIter iter;
  gpointer lease;

  g_clear_handle_id (&self->cache_timer, g_source_remove);
  g_hash_table_iter_init (&iter, self->leases);
  while (g_hash_table_iter_next (&iter, NULL, &lease))
    inf_input_cache_touch (self->cache,
                           inf_endpoint_get_peer_id (INF_HOST_LEASE (lease)->submitter), now_us);
  if (inf_input_cache_trim (self->cache, get_cache_limit (self), now_us))
    self->cache_timer = g_timeout_add_once (CACHE_REVIEW_S * 1000, review_cache, self);
}

static void
on_inputs_fetched (InfHostLease *lease, const InfFetchedInputs *inputs, gpointer user_data)
{
  InfHostService *self = user_data;

  inf_input_cache_offer (self->cache, inputs, get_cache_limit (self), g_get_monotonic_time ());
  review_cache (self);
}

typedef struct
{
  InfHostService *service;
  guint64 space_bytes;
} Trim;

static void
trim_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  const Trim *trim = task_data;

  inf_software_cache_trim (trim->service->context->software_cache, trim->space_bytes);
  g_task_return_boolean (task, TRUE);
}

static void
on_trimmed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Trim *trim = user_data;

  trim->service->is_trimming = FALSE;
  g_object_unref (trim->service);
}

/* Runs inf_software_cache_trim() in a thread, unless it is running already. */
void
inf_host_service_trim_software (InfHostService *service, guint64 space_bytes)
{
  if (service->is_trimming)
    return;
  Trim *trim = g_memdup2 (&(Trim){ g_object_ref (service), space_bytes }, sizeof *trim);
  g_autoptr (GTask) task = g_task_new (NULL, NULL, on_trimmed, trim);
  service->is_trimming = TRUE;
  g_task_set_task_data (task, trim, NULL);
  g_task_run_in_thread (task, trim_in_thread);
}

static InfHostState
current_state (InfHostService *self)
{
  InfHostState state = {
    .peer_id = *inf_keypair_get_peer_id (self->context->keypair),
    .is_draining = self->is_draining,
    .blocked_reason = self->blocked_reason,
    .arch = self->arch,
    .open_mpi_version = self->open_mpi_version,
    .offers = (const char *const *)self->offers,
  };
  GHashTableIter iter;
  gpointer lease;

  g_hash_table_iter_init (&iter, self->leases);
  while (g_hash_table_iter_next (&iter, NULL, &lease))
    if (inf_host_lease_holds_slots (lease))
      {
        const InfLeaseTerms *terms = inf_lease_get_terms (inf_host_lease_get_lease (lease));
        state.slots_used += terms->slots;
        state.memory_used_bytes += terms->memory_bytes;
      }
  return state;
}

static InfLease *
sign_lease (InfHostService *self, const InfLeaseRequest *request, const InfHostState *state,
            const InfPublicKey *submitter)
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  InfLeaseTerms terms;

  randombytes_buf (lease_id, sizeof lease_id);
  inf_host_policy_make_terms (&self->policy, state, request,
                              inf_keypair_get_public_key (self->context->keypair), submitter,
                              lease_id, g_get_real_time (), &terms);
  return inf_lease_sign (&terms, self->context->keypair);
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

  inf_host_lease_set_internet (held, request->internet, self->policy.internet);
  g_signal_connect_object (held, "changed", G_CALLBACK (on_lease_changed), self, 0);
  g_signal_connect_object (held, "inputs-fetched", G_CALLBACK (on_inputs_fetched), self, 0);
  g_hash_table_insert (self->leases,
                       g_bytes_new (inf_host_lease_get_id (held), INF_LEASE_ID_SIZE_BYTES), held);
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
  GHashTableIter iter;
  gpointer lease;
  guint n = 0;

  g_hash_table_iter_init (&iter, self->leases);
  while (g_hash_table_iter_next (&iter, NULL, &lease))
    n += inf_host_lease_is_submitter (lease, submitter);
  return n;
}

static void
on_released (GObject *source, GAsyncResult *result, gpointer user_data)
{
  inf_host_lease_set_state (INF_HOST_LEASE (source), INF_HOST_LEASE_CLOSED);
}

static gboolean
is_unused_lease_of (InfHostLease *lease, const InfPeerId *submitter, const guint8 *job_id)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (inf_host_lease_get_lease (lease));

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
  InfHostState state = current_state (self);
  /* A copy, because a request that waits for approval is completed again afterward. */
  InfLeaseRequest request = *(InfLeaseRequest *)inf_rpc_get_request (call);
  g_autoptr (GError) error = NULL;

  if (g_hash_table_size (self->leases) >= MAX_LEASES
      || count_leases_of (self, inf_rpc_get_peer_id (call)) >= MAX_LEASES_PER_SUBMITTER)
    {
      inf_rpc_return_new_error (
          call, INF_ERROR_REFUSED,
          "lease refused: too many open leases; wait for other jobs to finish");
      return;
    }
  state.slots_reserved
      = inf_host_reservations_count_ahead (self->reservations, inf_rpc_get_peer_id (call));
  inf_host_policy_complete_request (&self->policy, &request);
  if (!inf_host_policy_decide (&self->policy, &state, &request, inf_rpc_get_peer_id (call), &error))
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
  if (!is_approved (self, call, &request, can_wait))
    return;
  g_autoptr (InfLease) lease = sign_lease (self, &request, &state, inf_rpc_get_public_key (call));
  /* Allow only one lease per job, so end any earlier unused lease. The submitter's lease.release
   * for it may have been lost in a disconnect. */
  release_unused (self, inf_rpc_get_peer_id (call), request.job_id);
  add_lease (self, lease, &request, inf_rpc_get_peer_id (call));
  inf_rpc_return (call, &(InfLeaseData){ inf_lease_get_bytes (lease) });
}

static void
on_request (InfRpcCall *call, gpointer request, gpointer user_data)
{
  serve_request (user_data, call, FALSE);
}

static void
on_ask_owner (InfRpcCall *call, gpointer request, gpointer user_data)
{
  serve_request (user_data, call, TRUE);
}

static void
on_wait (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfHostService *self = user_data;
  InfHostState state = current_state (self);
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

/* Checks the disk limit before downloading. Output files that have not been retrieved count too. */
static gboolean
has_space_for (InfHostService *self, const InfLeasePrepare *prepare, GError **error)
{
  guint64 needed_bytes = inf_lease_prepare_count_bytes (prepare);
  guint64 limit_bytes = self->policy.disk_bytes, used_bytes = count_disk_bytes (self);

  if (limit_bytes == 0 || (used_bytes <= limit_bytes && needed_bytes <= limit_bytes - used_bytes))
    return TRUE;
  g_autofree char *needed = g_format_size (needed_bytes);
  g_autofree char *free = g_format_size (limit_bytes - MIN (used_bytes, limit_bytes));
  g_autofree char *limit = g_format_size (limit_bytes);
  g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
               "not enough disk space: %s of the %s allowed for jobs is free, but the files need "
               "%s; try other hosts or smaller files",
               free, limit, needed);
  return FALSE;
}

/* Returns: (transfer none) (nullable): another lease's download of the same software */
static InfSoftwareDownload *
find_leader (InfHostService *self, InfHostLease *lease, const InfLeasePrepare *prepare)
{
  GHashTableIter iter;
  InfHostLease *other;

  g_hash_table_iter_init (&iter, self->leases);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&other))
    if (other->download
        && inf_software_download_is_leading (
            other->download, inf_endpoint_get_peer_id (lease->submitter), &prepare->manifest))
      return other->download;
  return NULL;
}

static guint64
get_software_space (GObject *service)
{
  InfHostService *self = INF_HOST_SERVICE (service);
  guint64 limit_bytes = self->policy.disk_bytes;

  return limit_bytes == 0 ? G_MAXUINT64 : limit_bytes - MIN (count_disk_bytes (self), limit_bytes);
}

static void
on_prepare (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfHostService *self = user_data;
  const InfLeasePrepare *prepare = request;
  g_autoptr (GError) error = NULL;

  InfHostLease *lease = find_for (self, call, prepare->lease_id);
  if (!lease)
    return;
  if (!has_space_for (self, prepare, &error))
    {
      inf_rpc_return_error (call, error);
      return;
    }
  const InfSoftwareLimits limits = {
    .can_overlay = self->can_overlay,
    .service = G_OBJECT (self),
    .get_space_bytes = get_software_space,
    .input_bytes = inf_lease_prepare_count_bytes (prepare),
    .memory_bytes = inf_lease_get_terms (lease->lease)->memory_bytes,
  };
  inf_host_lease_prepare (lease, call, &limits, find_leader (self, lease, prepare));
}

static void
with_ref (InfHostService *self, InfRpcCall *call, void (*serve) (InfHostLease *, InfRpcCall *))
{
  const InfLeaseRef *ref = inf_rpc_get_request (call);
  InfHostLease *lease = find_for (self, call, ref->lease_id);

  if (lease)
    serve (lease, call);
}

static void
on_check (InfRpcCall *call, gpointer request, gpointer user_data)
{
  with_ref (user_data, call, inf_host_lease_check);
}

static void
on_outputs (InfRpcCall *call, gpointer request, gpointer user_data)
{
  with_ref (user_data, call, inf_host_lease_outputs);
}

static void
on_terminate (InfRpcCall *call, gpointer request, gpointer user_data)
{
  with_ref (user_data, call, inf_host_lease_terminate);
}

static void
on_notice (InfRpcCall *call, gpointer request, gpointer user_data)
{
  g_autoptr (GPtrArray) leases = inf_host_service_list (user_data);
  const guint8 *job_id = ((InfJobRef *)request)->job_id;

  for (guint i = 0; i < leases->len; i++)
    if (inf_host_lease_runs_with (leases->pdata[i], job_id, inf_rpc_get_peer_id (call)))
      {
        inf_host_lease_handle_notice (leases->pdata[i], call);
        return;
      }
  inf_rpc_return_new_error (call, INF_ERROR_NOT_FOUND,
                            "the sender is not a participant of a job with this id on this host");
}

static void
on_browse (InfRpcCall *call, gpointer request, gpointer user_data)
{
  const InfLeaseBrowse *browse = request;

  InfHostLease *lease = find_for (user_data, call, browse->lease_id);
  if (lease)
    inf_host_lease_browse (lease, call, browse);
}

static void
on_progress_request (InfRpcCall *call, gpointer request, gpointer user_data)
{
  with_ref (user_data, call, inf_host_lease_report_progress);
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
  /* Evict unused software before a running job fills the disk. */
  if (!inf_store_has_space (self->context->store, 0, 1, NULL))
    inf_host_service_trim_software (self, G_MAXUINT64);
  if (self->report_usage)
    self->report_usage (lease, call, self->report_usage_data);
  else
    inf_rpc_return_new_error (call, INF_ERROR_UNSUPPORTED, "this host does not measure its jobs");
}

static void
on_stop (InfRpcCall *call, gpointer request, gpointer user_data)
{
  const InfLeaseStop *stop = request;

  InfHostLease *lease = find_for (user_data, call, stop->lease_id);
  if (lease)
    inf_host_lease_stop (lease, call);
}

static void
on_pay (InfRpcCall *call, gpointer request, gpointer user_data)
{
  const InfLeasePayload *payload = request;
  g_autoptr (GError) error = NULL;

  InfHostLease *lease = find_for (user_data, call, payload->lease_id);
  if (lease)
    inf_host_lease_pay (lease, call, payload->payload);
}

/* Verifies and records the submitter's final payment (settlement) for a lease from before this
 * node restarted. The payment must cover at least the running time recorded before the restart. */
static gboolean
settle_claim (InfHostService *self, const InfLedgerClaim *claim, GBytes *bytes, GError **error)
{
  g_autoptr (InfLease) lease = inf_lease_from_bytes (claim->lease, error);
  InfSettlement settlement;
  InfVoucher last;

  if (!lease || !inf_settlement_verify (&settlement, bytes, lease, error)
      || (claim->voucher && !inf_voucher_verify (&last, claim->voucher, lease, error)))
    return FALSE;
  g_autoptr (InfMeterHost) meter
      = inf_meter_host_restore (lease, claim->voucher ? &last : NULL, claim->served_ms);
  return inf_meter_host_accept (meter, &settlement, error)
         && inf_ledger_close_earned (self->context->ledger, claim->lease_id,
                                     settlement.amount_ucredits, bytes, g_get_real_time (), error);
}

/* Accepts the final payment for a lease from before this node restarted, using the last partial
 * payment (voucher) saved in the ledger. If the lease is already closed, the earlier reply was
 * lost, so this succeeds again. */
static gboolean
close_claim (InfHostService *self, const InfPeerId *submitter, const InfLeasePayload *payload,
             GError **error)
{
  g_autoptr (GPtrArray) claims = inf_ledger_list_claims (self->context->ledger, error);
  guint64 earned_ucredits;

  if (inf_ledger_get_closed_earned (self->context->ledger, payload->lease_id, &earned_ucredits))
    return TRUE;
  for (guint i = 0; claims && i < claims->len; i++)
    {
      const InfLedgerClaim *claim = claims->pdata[i];
      if (memcmp (claim->lease_id, payload->lease_id, sizeof claim->lease_id) != 0
          || !inf_peer_id_equal (&claim->client, submitter) || !claim->lease)
        continue;
      return settle_claim (self, claim, payload->payload, error);
    }
  if (claims)
    g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "no such lease");
  return FALSE;
}

static void
on_close (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfHostService *self = user_data;
  const InfLeasePayload *payload = request;
  g_autoptr (GError) error = NULL;

  InfHostLease *lease = inf_host_service_lookup (self, payload->lease_id);
  if (lease && inf_host_lease_is_submitter (lease, inf_rpc_get_peer_id (call)))
    inf_host_lease_close (lease, call, payload->payload);
  else if (close_claim (self, inf_rpc_get_peer_id (call), payload, &error))
    {
      inf_rpc_return (call, NULL);
      /* The balance changed, and there is no lease object that could signal it. */
      g_signal_emit (self, signals[SIGNAL_CAPACITY_CHANGED], 0);
    }
  else
    inf_rpc_return_error (call, error);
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
  if (lease && inf_host_lease_is_submitter (lease, inf_link_incoming_get_peer_id (incoming)))
    {
      inf_host_lease_exec (lease, incoming);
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

/* Removes job directories left behind by a killed daemon. */
static void
sweep (InfHostService *self)
{
  g_autofree char *dir = g_build_filename (self->context->state_dir, "leases", NULL);
  g_autoptr (GError) error = NULL;

  if (!inf_tree_remove (dir, &error))
    g_warning ("%s", error->message);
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
    { &inf_method_lease_request, on_request },
    { &inf_method_lease_ask_owner, on_ask_owner },
    { &inf_method_lease_prepare, on_prepare },
    { &inf_method_lease_check, on_check },
    { &inf_method_lease_pay, on_pay },
    { &inf_method_lease_stop, on_stop },
    { &inf_method_lease_outputs, on_outputs },
    { &inf_method_lease_close, on_close },
    { &inf_method_lease_release, on_release },
    { &inf_method_lease_progress, on_progress_request },
    { &inf_method_lease_terminate, on_terminate },
    { &inf_method_lease_browse, on_browse },
    { &inf_method_slots_wait, on_wait },
    { &inf_method_lease_notice, on_notice },
    { &inf_method_host_ping, on_ping },
    { &inf_method_job_status, on_status },
  };
  InfHostService *self = g_object_new (INF_TYPE_HOST_SERVICE, NULL);

  self->context = inf_job_context_ref (context);
  self->cache = inf_input_cache_new (context->store);
  sweep (self);
  for (guint i = 0; i < G_N_ELEMENTS (methods); i++)
    inf_rpc_add_handler (context->links, methods[i].method, methods[i].func, self, NULL);
  inf_links_add_service (context->links, INF_SERVICE_EXEC, on_exec, self, NULL);
  g_signal_connect_object (context->links, "link-down", G_CALLBACK (on_link_down), self, 0);
  g_signal_connect_object (context->gossip, "peer-dead", G_CALLBACK (on_submitter_gone), self, 0);
  g_signal_connect_object (context->gossip, "peer-left", G_CALLBACK (on_submitter_gone), self, 0);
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
  g_free (service->arch);
  service->arch = g_strdup (arch);
  g_free (service->open_mpi_version);
  service->open_mpi_version = g_strdup (open_mpi_version);
  g_strfreev (service->offers);
  service->offers = g_strdupv ((char **)offers);
  service->can_overlay = can_overlay;
  g_free (service->blocked_reason);
  service->blocked_reason = g_strdup (blocked_reason);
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
 * @call: (transfer full): a lease request that was held for approval
 *
 * Processes @call as if it had just arrived.
 */
void
inf_host_service_serve_request (InfHostService *service, InfRpcCall *call)
{
  serve_request (service, call, TRUE);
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

guint
inf_host_service_get_slots_used (InfHostService *service)
{
  return current_state (service).slots_used;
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
  GHashTableIter iter;
  gpointer lease;

  g_hash_table_iter_init (&iter, service->leases);
  while (g_hash_table_iter_next (&iter, NULL, &lease))
    g_ptr_array_add (leases, g_object_ref (lease));
  return leases;
}

static gboolean
has_lease_that (InfHostService *service, gboolean (*matches) (InfHostLease *))
{
  GHashTableIter iter;
  gpointer lease;

  g_hash_table_iter_init (&iter, service->leases);
  while (g_hash_table_iter_next (&iter, NULL, &lease))
    if (matches (lease))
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

/* Abandons the outputs and bills of stopped leases. The timeout is extended once if this host is
 * still hashing output files. */
static gboolean
on_close_timeout (gpointer user_data)
{
  InfHostService *self = user_data;
  g_autoptr (GPtrArray) leases = inf_host_service_list (self);

  self->has_extended_timeout
      = !self->has_extended_timeout && has_lease_that (self, inf_host_lease_is_collecting);
  if (self->has_extended_timeout)
    return G_SOURCE_CONTINUE;
  self->close_timer = 0;
  for (guint i = 0; i < leases->len; i++)
    if (inf_host_lease_get_state (leases->pdata[i]) == INF_HOST_LEASE_STOPPED)
      inf_host_lease_set_state (leases->pdata[i], INF_HOST_LEASE_CLOSED);
  return G_SOURCE_REMOVE;
}

static void
on_all_ended (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfHostService *self = INF_HOST_SERVICE (source);
  guint timeout_ms = GPOINTER_TO_UINT (g_task_get_task_data (task));

  if (g_hash_table_size (self->leases) == 0 || timeout_ms == 0)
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
 * @callback: called after all processes have ended and all leases are closed or abandoned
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
