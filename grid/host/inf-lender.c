#include "grid/host/inf-lender.h"

#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "grid/host/inf-host-lease-private.h"
#include "grid/host/inf-input-cache.h"
#include "grid/host/inf-libraries.h"
#include "grid/host/inf-waiting-clients.h"

#include <glib/gstdio.h>
#include <sodium.h>
#include <string.h>
#include <sys/statvfs.h>

/* Requests of one client that is gone, or of a curious one, must not fill the host: signed leases
 * that nobody used yet are bounded. */
#define MAX_LEASES 256
#define MAX_LEASES_OF_ONE_CLIENT 64

/* Kept inputs take a tenth of the free disk at most, and give way as it fills. */
#define CACHE_SHARE 10
#define CACHE_REVIEW_S 3

struct _InfLender
{
  GObject parent;

  InfJobContext *context;
  InfHostPolicy policy;
  char *paused_reason;
  char *arch;
  char *open_mpi_version;
  char **offers;
  char *obstacle; /* NULL when jobs can be contained */
  gboolean is_draining;
  gboolean is_forgetting;
  InfLeaseAskFunc ask; /* NULL: nobody is asked */
  gpointer ask_data;
  GHashTable *leases; /* the id's bytes (a GBytes) → InfHostLease */
  GPtrArray *waiters; /* of GTask: until no lease is left */
  guint patience_timer;
  gboolean has_extended_patience;
  InfWaitingClients *waiting_clients;
  InfInputCache *cache;
  guint cache_timer; /* while it keeps something */
};

G_DEFINE_FINAL_TYPE (InfLender, inf_lender, G_TYPE_OBJECT)

enum
{
  SIGNAL_LEASE_CHANGED,
  SIGNAL_CAPACITY_CHANGED,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

static void
inf_lender_finalize (GObject *object)
{
  InfLender *self = INF_LENDER (object);

  g_clear_handle_id (&self->patience_timer, g_source_remove);
  g_clear_handle_id (&self->cache_timer, g_source_remove);
  inf_input_cache_free (self->cache);
  g_ptr_array_unref (self->waiters);
  inf_waiting_clients_free (self->waiting_clients);
  g_hash_table_unref (self->leases);
  g_free (self->paused_reason);
  g_free (self->arch);
  g_free (self->open_mpi_version);
  g_strfreev (self->offers);
  g_free (self->obstacle);
  g_clear_pointer (&self->context, inf_job_context_unref);
  G_OBJECT_CLASS (inf_lender_parent_class)->finalize (object);
}

static void
inf_lender_class_init (InfLenderClass *klass)
{
  GType type = G_TYPE_FROM_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_lender_finalize;
  signals[SIGNAL_LEASE_CHANGED] = g_signal_new ("lease-changed", type, G_SIGNAL_RUN_LAST, 0, NULL,
                                                NULL, NULL, G_TYPE_NONE, 1, INF_TYPE_HOST_LEASE);
  signals[SIGNAL_CAPACITY_CHANGED] = g_signal_new ("capacity-changed", type, G_SIGNAL_RUN_LAST, 0,
                                                   NULL, NULL, NULL, G_TYPE_NONE, 0);
}

static guint
count_slots_for (const InfPeerId *client, gpointer user_data)
{
  InfLender *self = user_data;
  guint slots = self->policy.slots;
  GHashTableIter iter;
  gpointer lease;

  g_hash_table_iter_init (&iter, self->leases);
  while (g_hash_table_iter_next (&iter, NULL, &lease))
    if (inf_host_lease_holds_slots (lease) && !(client && inf_host_lease_is_client (lease, client)))
      slots -= MIN (slots, inf_lease_get_terms (inf_host_lease_get_lease (lease))->slots);
  return slots;
}

static void
inf_lender_init (InfLender *self)
{
  self->waiting_clients = inf_waiting_clients_new (count_slots_for, self);
  g_signal_connect_swapped (self, "capacity-changed", G_CALLBACK (inf_waiting_clients_offer),
                            self->waiting_clients);
  self->leases = g_hash_table_new_full (g_bytes_hash, g_bytes_equal, (GDestroyNotify)g_bytes_unref,
                                        g_object_unref);
  self->waiters = g_ptr_array_new_with_free_func (g_object_unref);
}

/**
 * inf_lender_lookup:
 * @lease_id: 16 bytes
 *
 * Returns: (transfer none) (nullable): the lease
 */
InfHostLease *
inf_lender_lookup (InfLender *lender, const guint8 *lease_id)
{
  g_autoptr (GBytes) key = g_bytes_new_static (lease_id, INF_LEASE_ID_SIZE_BYTES);

  return g_hash_table_lookup (lender->leases, key);
}

static void
answer_waiters (InfLender *self)
{
  g_autoptr (GPtrArray) waiters = g_steal_pointer (&self->waiters);

  self->waiters = g_ptr_array_new_with_free_func (g_object_unref);
  g_clear_handle_id (&self->patience_timer, g_source_remove);
  for (guint i = 0; i < waiters->len; i++)
    g_task_return_boolean (waiters->pdata[i], TRUE);
}

/* What is closed is forgotten, but not while it is telling of that. */
static void
forget_closed (gpointer user_data)
{
  g_autoptr (InfLender) self = user_data;
  GHashTableIter iter;
  gpointer lease;

  self->is_forgetting = FALSE;
  g_hash_table_iter_init (&iter, self->leases);
  while (g_hash_table_iter_next (&iter, NULL, &lease))
    if (inf_host_lease_get_state (lease) == INF_HOST_LEASE_CLOSED)
      g_hash_table_iter_remove (&iter);
  if (g_hash_table_size (self->leases) == 0)
    answer_waiters (self);
}

static void
on_lease_changed (InfHostLease *lease, gpointer user_data)
{
  InfLender *self = user_data;

  g_signal_emit (self, signals[SIGNAL_LEASE_CHANGED], 0, lease);
  if (!inf_host_lease_holds_slots (lease))
    g_signal_emit (self, signals[SIGNAL_CAPACITY_CHANGED], 0);
  if (inf_host_lease_get_state (lease) != INF_HOST_LEASE_CLOSED || self->is_forgetting)
    return;
  self->is_forgetting = TRUE;
  g_idle_add_once (forget_closed, g_object_ref (self));
}

static guint64
count_disk_bytes (InfLender *self)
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
measure_cache_room (InfLender *self)
{
  guint64 limit_bytes = self->policy.disk_bytes, used_bytes = count_disk_bytes (self);
  struct statvfs disk;

  if (statvfs (self->context->state_dir, &disk) != 0)
    return 0;
  guint64 room_bytes = (guint64)disk.f_bavail * disk.f_frsize / CACHE_SHARE;
  return limit_bytes == 0 ? room_bytes
                          : MIN (room_bytes, limit_bytes - MIN (used_bytes, limit_bytes));
}

static void
review_cache (gpointer user_data)
{
  InfLender *self = user_data;
  gint64 now_us = g_get_monotonic_time ();
  GHashTableIter iter;
  gpointer lease;

  g_clear_handle_id (&self->cache_timer, g_source_remove);
  g_hash_table_iter_init (&iter, self->leases);
  while (g_hash_table_iter_next (&iter, NULL, &lease))
    inf_input_cache_touch (self->cache, inf_endpoint_get_peer_id (INF_HOST_LEASE (lease)->client),
                           now_us);
  if (inf_input_cache_trim (self->cache, measure_cache_room (self), now_us))
    self->cache_timer = g_timeout_add_once (CACHE_REVIEW_S * 1000, review_cache, self);
}

static void
on_inputs_fetched (InfHostLease *lease, const InfFetchedInputs *inputs, gpointer user_data)
{
  InfLender *self = user_data;

  inf_input_cache_offer (self->cache, inputs, measure_cache_room (self), g_get_monotonic_time ());
  review_cache (self);
}

static InfHostState
current_state (InfLender *self)
{
  InfHostState state = {
    .peer_id = *inf_keypair_get_peer_id (self->context->keypair),
    .is_draining = self->is_draining,
    .obstacle = self->obstacle,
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
sign_lease (InfLender *self, const InfLeaseRequest *request, const InfHostState *state,
            const InfPublicKey *client)
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  InfLeaseTerms terms;

  randombytes_buf (lease_id, sizeof lease_id);
  inf_host_policy_make_terms (&self->policy, state, request,
                              inf_keypair_get_public_key (self->context->keypair), client, lease_id,
                              g_get_real_time (), &terms);
  return inf_lease_sign (&terms, self->context->keypair);
}

static void
add_lease (InfLender *self, InfLease *lease, const InfLeaseRequest *request,
           const InfPeerId *client)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->context->gossip, client);
  g_autofree char *shortened = inf_peer_id_to_short (client);
  const char *const nowhere[] = { NULL };
  g_autoptr (InfEndpoint) endpoint
      = inf_endpoint_new (client, info ? (const char *const *)info->addresses : nowhere);
  InfHostLease *held = inf_host_lease_new (self->context, lease, endpoint,
                                           info ? info->name : shortened, self->open_mpi_version);

  inf_host_lease_set_internet (held, request->internet, self->policy.internet);
  g_signal_connect_object (held, "changed", G_CALLBACK (on_lease_changed), self, 0);
  g_signal_connect_object (held, "inputs-fetched", G_CALLBACK (on_inputs_fetched), self, 0);
  g_hash_table_insert (self->leases,
                       g_bytes_new (inf_host_lease_get_id (held), INF_LEASE_ID_SIZE_BYTES), held);
  g_signal_emit (self, signals[SIGNAL_LEASE_CHANGED], 0, held);
  g_signal_emit (self, signals[SIGNAL_CAPACITY_CHANGED], 0);
}

/* The owner's own jobs are not asked about. */
static gboolean
needs_no_asking (InfLender *self, InfLinkCall *call, const InfLeaseRequest *request)
{
  const InfPeerId *client = inf_link_call_get_peer_id (call);
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->context->gossip, client);
  g_autofree char *shortened = inf_peer_id_to_short (client);

  return !self->ask || inf_peer_id_equal (client, inf_keypair_get_peer_id (self->context->keypair))
         || self->ask (call, request, info ? info->name : shortened, self->ask_data);
}

static guint
count_of_client (InfLender *self, const InfPeerId *client)
{
  GHashTableIter iter;
  gpointer lease;
  guint n = 0;

  g_hash_table_iter_init (&iter, self->leases);
  while (g_hash_table_iter_next (&iter, NULL, &lease))
    n += inf_host_lease_is_client (lease, client);
  return n;
}

static void
on_released (GObject *source, GAsyncResult *result, gpointer user_data)
{
  inf_host_lease_set_state (INF_HOST_LEASE (source), INF_HOST_LEASE_CLOSED);
}

static gboolean
is_unused_lease_of (InfHostLease *lease, const InfPeerId *client, const guint8 *job_id)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (inf_host_lease_get_lease (lease));

  return inf_host_lease_is_client (lease, client)
         && memcmp (terms->job_id, job_id, sizeof terms->job_id) == 0
         && inf_host_lease_get_state (lease) < INF_HOST_LEASE_RUNNING;
}

static void
release_unused (InfLender *self, const InfPeerId *client, const guint8 *job_id)
{
  g_autoptr (GPtrArray) leases = inf_lender_list (self);

  for (guint i = 0; i < leases->len; i++)
    if (is_unused_lease_of (leases->pdata[i], client, job_id))
      inf_host_lease_end_async (leases->pdata[i], NULL, on_released, NULL);
}

static void
on_request (InfLinkCall *call, gpointer user_data)
{
  InfLender *self = user_data;
  InfHostState state = current_state (self);
  g_auto (InfLeaseRequest) request = { 0 };
  g_autoptr (GError) error = NULL;

  inf_lease_request_init (&request);
  if (g_hash_table_size (self->leases) >= MAX_LEASES
      || count_of_client (self, inf_link_call_get_peer_id (call)) >= MAX_LEASES_OF_ONE_CLIENT)
    {
      inf_host_lease_refuse (call, INF_ERROR_REFUSED,
                             "lease refused: too many leases are open; close some");
      return;
    }
  if (!inf_lease_request_decode (&request, inf_link_call_get_request (call), &error))
    {
      inf_link_call_return_error (call, error);
      return;
    }
  state.slots_kept
      = inf_waiting_clients_count_ahead (self->waiting_clients, inf_link_call_get_peer_id (call));
  inf_host_policy_complete_request (&self->policy, &request);
  if (!inf_host_policy_decide (&self->policy, &state, &request, inf_link_call_get_peer_id (call),
                               &error))
    {
      inf_link_call_return_error (call, error);
      return;
    }
  const char *missing = inf_libraries_find_missing (request.libraries);
  if (missing)
    {
      inf_host_lease_refuse (call, INF_ERROR_REFUSED,
                             "the program needs %s, which this host lacks; bring it with --input "
                             "and --env LD_LIBRARY_PATH=/job",
                             missing);
      return;
    }
  if (!needs_no_asking (self, call, &request))
    return;
  g_autoptr (InfLease) lease
      = sign_lease (self, &request, &state, inf_link_call_get_public_key (call));
  /* A job has one lease here. The release of an earlier one is lost when its client disconnects. */
  release_unused (self, inf_link_call_get_peer_id (call), request.job_id);
  add_lease (self, lease, &request, inf_link_call_get_peer_id (call));
  inf_link_call_return (call, inf_lease_get_bytes (lease));
}

static void
on_wait (InfLinkCall *call, gpointer user_data)
{
  InfLender *self = user_data;
  InfHostState state = current_state (self);
  gboolean is_admitted
      = inf_host_policy_admits (&self->policy, &state, inf_link_call_get_peer_id (call));

  inf_waiting_clients_serve (self->waiting_clients, call, is_admitted ? self->policy.slots : 0);
}

static void
on_ping (InfLinkCall *call, gpointer user_data)
{
  inf_link_call_return (call, NULL);
}

/* A lease is shown to its client alone. Returns NULL after the call was answered. */
static InfHostLease *
find_for (InfLender *self, InfLinkCall *call, const guint8 *lease_id)
{
  InfHostLease *lease = inf_lender_lookup (self, lease_id);

  if (lease && inf_host_lease_is_client (lease, inf_link_call_get_peer_id (call)))
    return lease;
  inf_host_lease_refuse (call, INF_ERROR_NOT_FOUND, "no such lease");
  return NULL;
}

/* Before anything is fetched. What clients have not taken home yet counts too. */
static gboolean
has_room_for (InfLender *self, const InfLeasePrepare *prepare, GError **error)
{
  guint64 needed_bytes = inf_host_lease_count_files (prepare);
  guint64 limit_bytes = self->policy.disk_bytes, used_bytes = count_disk_bytes (self);

  if (limit_bytes == 0 || (used_bytes <= limit_bytes && needed_bytes <= limit_bytes - used_bytes))
    return TRUE;
  g_autofree char *needed = g_format_size (needed_bytes);
  g_autofree char *free = g_format_size (limit_bytes - MIN (used_bytes, limit_bytes));
  g_autofree char *limit = g_format_size (limit_bytes);
  g_set_error (
      error, INF_ERROR, INF_ERROR_TOO_LARGE,
      "it has %s free of the %s of disk that jobs may use, and the files have %s; try other "
      "hosts or smaller files",
      free, limit, needed);
  return FALSE;
}

static void
on_prepare (InfLinkCall *call, gpointer user_data)
{
  InfLender *self = user_data;
  g_auto (InfLeasePrepare) prepare = { 0 };
  g_autoptr (GError) error = NULL;

  if (!inf_lease_prepare_decode (&prepare, inf_link_call_get_request (call), &error))
    {
      inf_link_call_return_error (call, error);
      return;
    }
  InfHostLease *lease = find_for (self, call, prepare.lease_id);
  if (!lease)
    return;
  if (has_room_for (self, &prepare, &error))
    inf_host_lease_prepare (lease, call);
  else
    inf_link_call_return_error (call, error);
}

static void
with_ref (InfLender *self, InfLinkCall *call, guint8 kind,
          void (*serve) (InfHostLease *, InfLinkCall *))
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  g_autoptr (GError) error = NULL;

  if (!inf_lease_ref_decode (lease_id, inf_link_call_get_request (call), kind, &error))
    {
      inf_link_call_return_error (call, error);
      return;
    }
  InfHostLease *lease = find_for (self, call, lease_id);
  if (lease)
    serve (lease, call);
}

static void
on_check (InfLinkCall *call, gpointer user_data)
{
  with_ref (user_data, call, INF_KIND_LEASE_CHECK, inf_host_lease_check);
}

static void
on_outputs (InfLinkCall *call, gpointer user_data)
{
  with_ref (user_data, call, INF_KIND_LEASE_OUTPUTS_ASKED, inf_host_lease_outputs);
}

static void
on_terminate (InfLinkCall *call, gpointer user_data)
{
  with_ref (user_data, call, INF_KIND_LEASE_TERMINATE, inf_host_lease_terminate);
}

static void
on_notice (InfLinkCall *call, gpointer user_data)
{
  g_autoptr (GPtrArray) leases = inf_lender_list (user_data);
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  g_autoptr (GError) error = NULL;

  if (!inf_lease_ref_decode (job_id, inf_link_call_get_request (call), INF_KIND_LEASE_NOTICE,
                             &error))
    {
      inf_link_call_return_error (call, error);
      return;
    }
  for (guint i = 0; i < leases->len; i++)
    if (inf_host_lease_runs_with (leases->pdata[i], job_id, inf_link_call_get_peer_id (call)))
      {
        inf_host_lease_take_notice (leases->pdata[i], call);
        return;
      }
  inf_host_lease_refuse (call, INF_ERROR_NOT_FOUND, "no such job runs here with you");
}

static void
on_look (InfLinkCall *call, gpointer user_data)
{
  g_auto (InfLeaseLook) look = { 0 };
  g_autoptr (GError) error = NULL;

  if (!inf_lease_look_decode (&look, inf_link_call_get_request (call), &error))
    {
      inf_link_call_return_error (call, error);
      return;
    }
  InfHostLease *lease = find_for (user_data, call, look.lease_id);
  if (lease)
    inf_host_lease_look (lease, call, &look);
}

static void
on_moved_asked (InfLinkCall *call, gpointer user_data)
{
  with_ref (user_data, call, INF_KIND_LEASE_MOVED_ASKED, inf_host_lease_tell_moved);
}

static void
on_stop (InfLinkCall *call, gpointer user_data)
{
  g_auto (InfLeaseStop) stop = { 0 };
  g_autoptr (GError) error = NULL;

  inf_lease_stop_init (&stop);
  if (!inf_lease_stop_decode (&stop, inf_link_call_get_request (call), &error))
    {
      inf_link_call_return_error (call, error);
      return;
    }
  InfHostLease *lease = find_for (user_data, call, stop.lease_id);
  if (lease)
    inf_host_lease_stop (lease, call);
}

static void
on_pay (InfLinkCall *call, gpointer user_data)
{
  g_auto (InfLeasePayload) payload = { 0 };
  g_autoptr (GError) error = NULL;

  inf_lease_payload_init (&payload);
  if (!inf_lease_payload_decode (&payload, inf_link_call_get_request (call), INF_KIND_LEASE_PAY,
                                 &error))
    {
      inf_link_call_return_error (call, error);
      return;
    }
  InfHostLease *lease = find_for (user_data, call, payload.lease_id);
  if (lease)
    inf_host_lease_pay (lease, call, payload.payload);
}

/* What an earlier run of this node recorded bounds the settlement from below, as its bill would. */
static gboolean
settle_claim (InfLender *self, const InfLedgerClaim *claim, GBytes *bytes, GError **error)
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

/* A lease that an earlier run of this node served: the ledger kept the client's promise. When it
 * was closed before, the answer to that was lost, and is given again. */
static gboolean
close_claim (InfLender *self, const InfPeerId *client, const InfLeasePayload *payload,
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
          || !inf_peer_id_equal (&claim->client, client) || !claim->lease)
        continue;
      return settle_claim (self, claim, payload->payload, error);
    }
  if (claims)
    g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "no such lease");
  return FALSE;
}

static void
on_close (InfLinkCall *call, gpointer user_data)
{
  InfLender *self = user_data;
  g_auto (InfLeasePayload) payload = { 0 };
  g_autoptr (GError) error = NULL;

  inf_lease_payload_init (&payload);
  if (!inf_lease_payload_decode (&payload, inf_link_call_get_request (call), INF_KIND_LEASE_CLOSE,
                                 &error))
    {
      inf_link_call_return_error (call, error);
      return;
    }
  InfHostLease *lease = inf_lender_lookup (self, payload.lease_id);
  if (lease && inf_host_lease_is_client (lease, inf_link_call_get_peer_id (call)))
    inf_host_lease_close (lease, call, payload.payload);
  else if (close_claim (self, inf_link_call_get_peer_id (call), &payload, &error))
    {
      inf_link_call_return (call, NULL);
      /* No lease of this run tells that the balance is another now. */
      g_signal_emit (self, signals[SIGNAL_CAPACITY_CHANGED], 0);
    }
  else
    inf_link_call_return_error (call, error);
}

static void
on_release (InfLinkCall *call, gpointer user_data)
{
  InfLender *self = user_data;
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  g_autoptr (GError) error = NULL;

  if (!inf_lease_ref_decode (job_id, inf_link_call_get_request (call), INF_KIND_LEASE_RELEASE,
                             &error))
    {
      inf_link_call_return_error (call, error);
      return;
    }
  release_unused (self, inf_link_call_get_peer_id (call), job_id);
  inf_link_call_return (call, NULL);
}

static void
on_exec (InfLinkIncoming *incoming, gpointer user_data)
{
  InfLender *self = user_data;
  g_auto (InfExecHeader) header = { 0 };
  g_autoptr (GError) error = NULL;
  InfHostLease *lease = NULL;

  inf_exec_header_init (&header);
  if (inf_exec_header_decode (&header, inf_link_incoming_get_header (incoming), &error))
    lease = inf_lender_lookup (self, header.lease_id);
  if (lease && inf_host_lease_is_client (lease, inf_link_incoming_get_peer_id (incoming)))
    {
      inf_host_lease_exec (lease, header.command_line, incoming);
      return;
    }
  if (!error)
    g_set_error (&error, INF_ERROR, INF_ERROR_NOT_FOUND, "no such lease");
  inf_link_incoming_reject (incoming, error);
}

static void
on_client_gone (InfGossip *gossip, const InfPeerId *peer_id, gpointer user_data)
{
  g_autoptr (GPtrArray) leases = inf_lender_list (user_data);

  for (guint i = 0; i < leases->len; i++)
    if (inf_host_lease_is_client (leases->pdata[i], peer_id))
      inf_host_lease_client_gone (leases->pdata[i]);
}

static void
on_link_down (InfLinks *links, const InfPeerId *peer_id, gpointer user_data)
{
  inf_waiting_clients_forget (INF_LENDER (user_data)->waiting_clients, peer_id);
}

/* Job directories that a killed daemon left. */
static void
sweep (InfLender *self)
{
  g_autofree char *dir = g_build_filename (self->context->state_dir, "leases", NULL);
  g_autoptr (GError) error = NULL;

  if (!inf_tree_remove (dir, &error))
    g_warning ("%s", error->message);
}

/**
 * inf_lender_new:
 *
 * Returns: (transfer full): a lender that takes no job before inf_lender_set_policy() lets it
 */
InfLender *
inf_lender_new (InfJobContext *context)
{
  static const struct
  {
    const char *method;
    InfLinkMethodFunc func;
  } methods[] = {
    { INF_METHOD_LEASE_REQUEST, on_request },   { INF_METHOD_LEASE_PREPARE, on_prepare },
    { INF_METHOD_LEASE_CHECK, on_check },       { INF_METHOD_LEASE_PAY, on_pay },
    { INF_METHOD_LEASE_STOP, on_stop },         { INF_METHOD_LEASE_OUTPUTS, on_outputs },
    { INF_METHOD_LEASE_CLOSE, on_close },       { INF_METHOD_LEASE_RELEASE, on_release },
    { INF_METHOD_LEASE_MOVED, on_moved_asked }, { INF_METHOD_LEASE_TERMINATE, on_terminate },
    { INF_METHOD_LEASE_LOOK, on_look },         { INF_METHOD_SLOTS_WAIT, on_wait },
    { INF_METHOD_LEASE_NOTICE, on_notice },     { INF_METHOD_HOST_PING, on_ping },
  };
  InfLender *self = g_object_new (INF_TYPE_LENDER, NULL);

  self->context = inf_job_context_ref (context);
  self->cache = inf_input_cache_new (context->store);
  sweep (self);
  for (guint i = 0; i < G_N_ELEMENTS (methods); i++)
    inf_links_add_method (context->links, methods[i].method, INF_LINK_METHOD_MEMBERS,
                          methods[i].func, self, NULL);
  inf_links_add_service (context->links, INF_SERVICE_EXEC, on_exec, self, NULL);
  g_signal_connect_object (context->links, "link-down", G_CALLBACK (on_link_down), self, 0);
  g_signal_connect_object (context->gossip, "peer-dead", G_CALLBACK (on_client_gone), self, 0);
  g_signal_connect_object (context->gossip, "peer-left", G_CALLBACK (on_client_gone), self, 0);
  return self;
}

/**
 * inf_lender_set_policy:
 * @policy: what the owner wants; everything in it is copied but the allowed clients and what of the
 *   internet is allowed, which must outlive the lender. Leases that were signed keep their terms.
 */
void
inf_lender_set_policy (InfLender *lender, const InfHostPolicy *policy)
{
  g_autofree char *old = g_steal_pointer (&lender->paused_reason);

  lender->policy = *policy;
  lender->paused_reason = g_strdup (policy->paused_reason);
  lender->policy.paused_reason = lender->paused_reason;
}

/**
 * inf_lender_set_machine:
 * @arch: (nullable): its architecture
 * @open_mpi_version: (nullable): its Open MPI's
 * @offers: (nullable) (array zero-terminated=1): programs installed for jobs
 * @obstacle: (nullable): why it can't contain a job; %NULL when it can
 */
void
inf_lender_set_machine (InfLender *lender, const char *arch, const char *open_mpi_version,
                        const char *const *offers, const char *obstacle)
{
  g_free (lender->arch);
  lender->arch = g_strdup (arch);
  g_free (lender->open_mpi_version);
  lender->open_mpi_version = g_strdup (open_mpi_version);
  g_strfreev (lender->offers);
  lender->offers = g_strdupv ((char **)offers);
  g_free (lender->obstacle);
  lender->obstacle = g_strdup (obstacle);
}

/**
 * inf_lender_set_asker:
 * @func: (nullable): asked about each lease that the policy lets pass; %NULL: nobody is
 * @user_data: for @func
 */
void
inf_lender_set_asker (InfLender *lender, InfLeaseAskFunc func, gpointer user_data)
{
  lender->ask = func;
  lender->ask_data = user_data;
}

/**
 * inf_lender_serve_request:
 * @call: (transfer full): a request for a lease that was kept back; decided on as if it had come
 * now
 */
void
inf_lender_serve_request (InfLender *lender, InfLinkCall *call)
{
  on_request (call, lender);
}

void
inf_lender_set_draining (InfLender *lender, gboolean is_draining)
{
  lender->is_draining = is_draining;
}

guint
inf_lender_get_slots_used (InfLender *lender)
{
  return current_state (lender).slots_used;
}

/**
 * inf_lender_list:
 *
 * Returns: (transfer full) (element-type InfHostLease): its leases, those that are over included
 *   until their client has closed them
 */
GPtrArray *
inf_lender_list (InfLender *lender)
{
  GPtrArray *leases = g_ptr_array_new_with_free_func (g_object_unref);
  GHashTableIter iter;
  gpointer lease;

  g_hash_table_iter_init (&iter, lender->leases);
  while (g_hash_table_iter_next (&iter, NULL, &lease))
    g_ptr_array_add (leases, g_object_ref (lease));
  return leases;
}

static gboolean
has_lease_that (InfLender *lender, gboolean (*matches) (InfHostLease *))
{
  GHashTableIter iter;
  gpointer lease;

  g_hash_table_iter_init (&iter, lender->leases);
  while (g_hash_table_iter_next (&iter, NULL, &lease))
    if (matches (lease))
      return TRUE;
  return FALSE;
}

/**
 * inf_lender_is_idle:
 *
 * Returns: whether no job runs here, and no client is taking outputs home
 */
gboolean
inf_lender_is_idle (InfLender *lender)
{
  return !has_lease_that (lender, inf_host_lease_is_in_use);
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
withdraw_all (InfLender *lender, const char *reason, guint notice_s, GAsyncReadyCallback callback,
              gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (lender, NULL, callback, user_data);
  g_autoptr (GPtrArray) leases = inf_lender_list (lender);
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
 * inf_lender_end_all_async:
 * @reason: for the clients
 * @callback: when nothing of any lease runs any more
 * @user_data: for @callback
 */
void
inf_lender_end_all_async (InfLender *lender, const char *reason, GAsyncReadyCallback callback,
                          gpointer user_data)
{
  withdraw_all (lender, reason, lender->policy.notice_s, callback, user_data);
}

/* Gives up the outputs and bills of leases that are over, after as long again if this host itself
 * keeps their clients waiting. */
static gboolean
on_patience_over (gpointer user_data)
{
  InfLender *self = user_data;
  g_autoptr (GPtrArray) leases = inf_lender_list (self);

  self->has_extended_patience
      = !self->has_extended_patience && has_lease_that (self, inf_host_lease_is_collecting);
  if (self->has_extended_patience)
    return G_SOURCE_CONTINUE;
  self->patience_timer = 0;
  for (guint i = 0; i < leases->len; i++)
    if (inf_host_lease_get_state (leases->pdata[i]) == INF_HOST_LEASE_STOPPED)
      inf_host_lease_set_state (leases->pdata[i], INF_HOST_LEASE_CLOSED);
  return G_SOURCE_REMOVE;
}

static void
on_all_ended (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfLender *self = INF_LENDER (source);
  guint patience_ms = GPOINTER_TO_UINT (g_task_get_task_data (task));

  if (g_hash_table_size (self->leases) == 0 || patience_ms == 0)
    {
      g_task_return_boolean (task, TRUE);
      return;
    }
  g_ptr_array_add (self->waiters, g_steal_pointer (&task));
  if (self->patience_timer == 0)
    self->patience_timer = g_timeout_add (patience_ms, on_patience_over, self);
}

/**
 * inf_lender_wind_up_async:
 * @lender: a lender that takes no more leases
 * @reason: for the clients
 * @patience_ms: how long they have to fetch the outputs and to close their leases; 0: they may come
 *   back when this node runs again
 * @callback: when nothing of any lease runs any more, and all are closed or given up
 * @user_data: for @callback
 */
void
inf_lender_wind_up_async (InfLender *lender, const char *reason, guint patience_ms,
                          GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (lender, NULL, callback, user_data);

  g_task_set_task_data (task, GUINT_TO_POINTER (patience_ms), NULL);
  /* a machine that shuts down or goes to sleep does not wait any longer */
  withdraw_all (lender, reason, INF_HOST_POLICY_MIN_NOTICE_S, on_all_ended, task);
}
