#include "daemon/owner/inf-approval.h"

#include "common/inf-clock.h"
#include "common/inf-error.h"

#include <string.h>

/* Asks the owner to accept or decline lease requests. A request is pending exactly as long as the
 * submitter's call is held, so the owner never sees a request that has no job behind it. */

/* A submitter's call that is held until the owner decides. */
typedef struct
{
  InfApproval *requests;
  guint64 id;
  InfRpcCall *call;
  GCancellable *cancellable;
  gulong cancelled_handler;
  guint withdraw_source;
} Waiting;

struct _InfApproval
{
  const InfSettings *settings;
  InfRequestQueue *queue;
  InfHostService *host; /* grants the leases; NULL while disconnected */
  gulong lease_handler;
  GPtrArray *waiting; /* of Waiting */
  guint expiry_timer;
  InfApprovalFuncs funcs;
  gpointer user_data;
};

/* Does not free waiting->call. The caller must have taken ownership of it. */
static void
waiting_free (gpointer data)
{
  Waiting *waiting = data;

  g_clear_handle_id (&waiting->withdraw_source, g_source_remove);
  g_clear_signal_handler (&waiting->cancelled_handler, waiting->cancellable);
  g_object_unref (waiting->cancellable);
  g_free (waiting);
}

static gboolean
has_calls (InfApproval *self, guint64 id)
{
  for (guint i = 0; i < self->waiting->len; i++)
    if (((Waiting *)self->waiting->pdata[i])->id == id)
      return TRUE;
  return FALSE;
}

/* Removes the pending request @id, and answers its calls.
 * @refusal: (nullable): the error message for them; %NULL to serve them */
static void
close_request (InfApproval *self, guint64 id, const char *outcome, InfError code,
               const char *refusal)
{
  g_autoptr (GPtrArray) calls = g_ptr_array_new ();

  for (guint i = self->waiting->len; i-- > 0;)
    if (((Waiting *)self->waiting->pdata[i])->id == id)
      {
        g_ptr_array_add (calls, ((Waiting *)self->waiting->pdata[i])->call);
        g_ptr_array_remove_index (self->waiting, i);
      }
  if (self->funcs.removed)
    self->funcs.removed (inf_request_queue_get (self->queue, id), outcome, self->user_data);
  inf_request_queue_remove (self->queue, id);
  for (guint i = calls->len; i-- > 0;)
    if (refusal)
      inf_rpc_return_new_error (calls->pdata[i], code, "%s", refusal);
    else
      inf_host_admission_serve_request (self->host->admission, calls->pdata[i]);
}

static gboolean
on_withdrawn (gpointer user_data)
{
  const Waiting waiting = *(Waiting *)user_data;

  g_ptr_array_remove (waiting.requests->waiting, user_data);
  if (!has_calls (waiting.requests, waiting.id))
    close_request (waiting.requests, waiting.id, "withdrawn", INF_ERROR_CANCELLED, NULL);
  inf_rpc_return_new_error (waiting.call, INF_ERROR_CANCELLED,
                            "the submitter withdrew the request");
  return G_SOURCE_REMOVE;
}

/* Withdraws the request from an idle callback, because the call cannot be freed inside its own
 * "cancelled" handler. */
static void
on_cancelled (GCancellable *cancellable, gpointer user_data)
{
  Waiting *waiting = user_data;

  waiting->withdraw_source = g_idle_add (on_withdrawn, waiting);
}

static void
hold_call (InfApproval *self, InfRpcCall *call, guint64 id)
{
  Waiting *waiting = g_new0 (Waiting, 1);

  waiting->requests = self;
  waiting->id = id;
  waiting->call = call;
  waiting->cancellable = g_object_ref (inf_rpc_get_cancellable (call));
  waiting->cancelled_handler
      = g_signal_connect (waiting->cancellable, "cancelled", G_CALLBACK (on_cancelled), waiting);
  g_ptr_array_add (self->waiting, waiting);
}

static gboolean on_expiry (gpointer user_data);

static void
arm_expiry (InfApproval *self)
{
  gint64 expiry_us = inf_request_queue_next_expiry_us (self->queue);
  gint64 wait_ms = (expiry_us - inf_clock_get_boottime_us ()) / 1000 + 1;

  g_clear_handle_id (&self->expiry_timer, g_source_remove);
  if (expiry_us > 0)
    self->expiry_timer = g_timeout_add ((guint)CLAMP (wait_ms, 0, G_MAXINT32), on_expiry, self);
}

static gboolean
on_expiry (gpointer user_data)
{
  InfApproval *self = user_data;
  GPtrArray *open = inf_request_queue_list (self->queue);

  self->expiry_timer = 0;
  while (open->len > 0
         && ((InfRequest *)open->pdata[0])->expires_us <= inf_clock_get_boottime_us ())
    close_request (self, ((InfRequest *)open->pdata[0])->id, "expired", INF_ERROR_EXPIRED,
                   "the owner did not accept the job in time");
  arm_expiry (self);
  return G_SOURCE_REMOVE;
}

static void
ask_owner (InfApproval *self, InfRpcCall *call, const InfRequest *incoming)
{
  const InfRequest *request
      = inf_request_queue_add (self->queue, incoming, inf_clock_get_boottime_us ());

  if (!request)
    {
      inf_rpc_return_new_error (
          call, INF_ERROR_REFUSED,
          "lease refused: too many requests are waiting for the owner; try later or use other "
          "hosts");
      return;
    }
  gboolean is_new = !has_calls (self, request->id);
  hold_call (self, call, request->id);
  if (is_new && self->funcs.added)
    self->funcs.added (request, self->user_data);
  arm_expiry (self);
}

/* Returns %TRUE if the lease needs no approval or is already approved. Otherwise takes ownership
 * of @call, and holds or refuses it. */
static gboolean
on_lease_requested (InfRpcCall *call, const InfLeaseRequest *lease, const char *submitter_name,
                    gboolean can_wait, gpointer user_data)
{
  InfApproval *self = user_data;
  const InfPeerId *submitter = inf_rpc_get_peer_id (call);
  InfRequest incoming = {
    .submitter = *submitter,
    .submitter_name = (char *)submitter_name,
    .array_id = lease->array_id,
    .program = lease->program ?: lease->task ?: (char *)"",
    .internet = lease->internet,
    .slots = lease->slots,
    .memory_bytes = lease->memory_bytes,
    .duration_us = lease->duration_us,
    .is_extension = lease->is_extension,
    .price_ucredits = lease->max_price_ucredits,
  };

  if (self->settings->submitters != INF_ADMIT_ASK
      || inf_allow_list_has (&self->settings->allowed, submitter->bytes))
    return TRUE;
  memcpy (incoming.job_id, lease->job_id, sizeof incoming.job_id);
  InfRequestVerdict verdict
      = inf_request_queue_check (self->queue, &incoming, inf_clock_get_boottime_us ());
  if (verdict == INF_REQUEST_APPROVED)
    return TRUE;
  if (verdict == INF_REQUEST_DECLINED)
    inf_rpc_return_new_error (call, INF_ERROR_DECLINED,
                              "the owner declined a job from this node in the last five minutes");
  else if (can_wait)
    ask_owner (self, call, &incoming);
  else
    inf_rpc_return_new_error (call, INF_ERROR_NEEDS_APPROVAL, "the owner must accept the job");
  return FALSE;
}

static void
on_lease_changed (InfLeaseTable *table, InfHostLease *lease, gpointer user_data)
{
  InfApproval *self = user_data;
  const InfLeaseTerms *terms = inf_lease_get_terms (inf_host_lease_get_lease (lease));
  InfPeerId submitter;

  if (inf_host_lease_get_state (lease) != INF_HOST_LEASE_RUNNING)
    return;
  inf_peer_id_of_key (&terms->submitter, &submitter);
  inf_request_queue_consume_approval (self->queue, &submitter, terms->job_id);
}

/**
 * inf_approval_new:
 * @settings: the node's settings; not copied, so later changes take effect
 *
 * Returns: (transfer full): a new #InfApproval
 */
InfApproval *
inf_approval_new (const InfSettings *settings)
{
  InfApproval *requests = g_new0 (InfApproval, 1);

  requests->settings = settings;
  requests->queue = inf_request_queue_new ();
  requests->waiting = g_ptr_array_new_with_free_func (waiting_free);
  return requests;
}

void
inf_approval_free (InfApproval *requests)
{
  if (!requests)
    return;
  requests->funcs = (InfApprovalFuncs){ 0 };
  inf_approval_set_host (requests, NULL);
  g_ptr_array_unref (requests->waiting);
  inf_request_queue_free (requests->queue);
  g_free (requests);
}

void
inf_approval_set_funcs (InfApproval *requests, const InfApprovalFuncs *funcs, gpointer user_data)
{
  requests->funcs = *funcs;
  requests->user_data = user_data;
}

/**
 * inf_approval_set_host:
 * @host: (nullable): the host service whose lease requests need approval
 *
 * Withdraws all pending requests and switches to @host.
 */
void
inf_approval_set_host (InfApproval *requests, InfHostService *host)
{
  GPtrArray *open = inf_request_queue_list (requests->queue);

  while (open->len > 0)
    close_request (requests, ((InfRequest *)open->pdata[0])->id, "withdrawn", INF_ERROR_REFUSED,
                   "lease refused: the host is disconnecting from the grid");
  if (requests->host)
    g_clear_signal_handler (&requests->lease_handler, requests->host->leases);
  g_clear_handle_id (&requests->expiry_timer, g_source_remove);
  if (requests->host)
    inf_host_admission_set_approval_func (requests->host->admission, NULL, NULL);
  requests->host = host;
  if (!host)
    return;
  inf_host_admission_set_approval_func (host->admission, on_lease_requested, requests);
  requests->lease_handler
      = g_signal_connect (host->leases, "lease-changed", G_CALLBACK (on_lease_changed), requests);
}

/**
 * inf_approval_list:
 *
 * Returns: (transfer none) (element-type InfRequest): the pending requests, oldest first
 */
GPtrArray *
inf_approval_list (InfApproval *requests)
{
  return inf_request_queue_list (requests->queue);
}

const InfRequest *
inf_approval_get (InfApproval *requests, guint64 id)
{
  return inf_request_queue_get (requests->queue, id);
}

/**
 * inf_approval_decide:
 * @error: #INF_ERROR_NOT_FOUND if the request is no longer pending
 *
 * Records the owner's decision. The submitter gets its lease or refusal immediately.
 */
gboolean
inf_approval_decide (InfApproval *requests, guint64 id, gboolean accepts, GError **error)
{
  if (!inf_request_queue_decide (requests->queue, id, accepts, inf_clock_get_boottime_us ()))
    return inf_error_set (
        error, INF_ERROR_NOT_FOUND,
        "the request was already accepted, declined or withdrawn, or has expired");
  const InfRequest *request = inf_request_queue_get (requests->queue, id);
  if (!accepts && request->array_id)
    inf_host_admission_decline_array (requests->host->admission, &request->submitter,
                                      request->array_id);
  close_request (requests, id, accepts ? "accepted" : "declined", INF_ERROR_DECLINED,
                 accepts ? NULL : "the owner declined the job");
  arm_expiry (requests);
  return TRUE;
}
