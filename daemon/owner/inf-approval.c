#include "daemon/owner/inf-approval.h"

#include "common/inf-clock.h"
#include "common/inf-error.h"

/* How long a lease request waits for the owner's decision before the submitter is told to retry.
 * Must be shorter than the submitter's timeout of 10 s. */
#define HOLD_MS 7000

/* A submitter's call that is held until the owner decides. */
typedef struct
{
  InfApproval *requests;
  guint64 id;
  InfLinkCall *call;
  GCancellable *cancellable;
  gulong cancelled_handler;
  guint timer;
} Waiting;

struct _InfApproval
{
  const InfSettings *settings;
  InfRequestQueue *queue;
  InfHostService *host; /* grants the leases; NULL while disconnected */
  GPtrArray *waiting;   /* of Waiting */
  guint expiry_timer;
  InfApprovalFuncs funcs;
  gpointer user_data;
};

/* Does not free waiting->call. The caller must have taken ownership of it. */
static void
waiting_free (gpointer data)
{
  Waiting *waiting = data;

  g_clear_handle_id (&waiting->timer, g_source_remove);
  g_clear_signal_handler (&waiting->cancelled_handler, waiting->cancellable);
  g_object_unref (waiting->cancellable);
  g_free (waiting);
}

static InfLinkCall *
stop_waiting (Waiting *waiting)
{
  InfLinkCall *call = waiting->call;

  g_ptr_array_remove_fast (waiting->requests->waiting, waiting);
  return call;
}

static void
refuse (InfLinkCall *call, const char *reason)
{
  g_autoptr (GError) error
      = g_error_new (INF_ERROR, INF_ERROR_REFUSED, "lease refused: %s", reason);

  inf_link_call_return_error (call, error);
}

static Waiting *
find_waiting (InfApproval *self, guint64 id)
{
  for (guint i = 0; i < self->waiting->len; i++)
    if (((Waiting *)self->waiting->pdata[i])->id == id)
      return self->waiting->pdata[i];
  return NULL;
}

static void
close_request (InfApproval *self, guint64 id, const char *outcome)
{
  const InfRequest *request = inf_request_queue_get (self->queue, id);

  if (!request)
    return;
  if (self->funcs.removed)
    self->funcs.removed (request, outcome, self->user_data);
  inf_request_queue_remove (self->queue, id);
}

static gboolean
on_hold_timeout (gpointer user_data)
{
  Waiting *waiting = user_data;

  waiting->timer = 0;
  refuse (stop_waiting (waiting), "waiting for the owner's approval; try again in a moment");
  return G_SOURCE_REMOVE;
}

static gboolean
on_withdrawn (gpointer user_data)
{
  Waiting *waiting = user_data;
  InfApproval *self = waiting->requests;
  guint64 id = waiting->id;

  waiting->timer = 0;
  refuse (stop_waiting (waiting), "the submitter withdrew the request");
  if (!find_waiting (self, id))
    close_request (self, id, "withdrawn");
  return G_SOURCE_REMOVE;
}

/* Withdraws the request from an idle callback, because the call cannot be freed inside its own
 * "cancelled" handler. */
static void
on_cancelled (GCancellable *cancellable, gpointer user_data)
{
  Waiting *waiting = user_data;

  g_clear_handle_id (&waiting->timer, g_source_remove);
  waiting->timer = g_idle_add (on_withdrawn, waiting);
}

static void
hold_call (InfApproval *self, InfLinkCall *call, guint64 id)
{
  Waiting *waiting = g_new0 (Waiting, 1);

  waiting->requests = self;
  waiting->id = id;
  waiting->call = call;
  waiting->cancellable = g_object_ref (inf_link_call_get_cancellable (call));
  waiting->timer = g_timeout_add (HOLD_MS, on_hold_timeout, waiting);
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
    {
      guint64 id = ((InfRequest *)open->pdata[0])->id;
      Waiting *waiting;
      while ((waiting = find_waiting (self, id)))
        refuse (stop_waiting (waiting), "the owner did not respond in time");
      close_request (self, id, "expired");
    }
  arm_expiry (self);
  return G_SOURCE_REMOVE;
}

/* Returns %TRUE if the lease needs no approval or is already approved. Otherwise takes ownership
 * of @call, and holds or refuses it. */
static gboolean
on_lease_requested (InfLinkCall *call, const InfLeaseRequest *lease, const char *submitter_name,
                    gpointer user_data)
{
  InfApproval *self = user_data;
  const InfPeerId *submitter = inf_link_call_get_peer_id (call);
  const InfRequest incoming = {
    .submitter = *submitter,
    .submitter_name = (char *)submitter_name,
    .program = lease->program ? lease->program : (char *)"",
    .slots = lease->slots,
    .memory_bytes = lease->memory_bytes,
    .duration_us = lease->duration_us,
    .price_ucredits = self->settings->price_ucredits,
  };
  const InfRequest *request = NULL;
  gboolean is_new;

  if (self->settings->submitters != INF_ADMIT_ASK
      || inf_settings_allows (self->settings, submitter))
    return TRUE;
  switch (inf_request_queue_submit (self->queue, &incoming, inf_clock_get_boottime_us (), &request,
                                    &is_new))
    {
    case INF_REQUEST_APPROVED:
      inf_request_queue_consume_approval (self->queue, submitter);
      return TRUE;
    case INF_REQUEST_DECLINED:
      refuse (call, "the owner declined; try other hosts");
      return FALSE;
    case INF_REQUEST_TOO_MANY:
      refuse (call, "too many requests are waiting for the owner; try later or use other hosts");
      return FALSE;
    default:
      hold_call (self, call, request->id);
      if (is_new && self->funcs.added)
        self->funcs.added (request, self->user_data);
      arm_expiry (self);
      return FALSE;
    }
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

  while (requests->waiting->len > 0)
    refuse (stop_waiting (requests->waiting->pdata[0]), "the host is disconnecting from the grid");
  while (open->len > 0)
    close_request (requests, ((InfRequest *)open->pdata[0])->id, "withdrawn");
  g_clear_handle_id (&requests->expiry_timer, g_source_remove);
  if (requests->host)
    inf_host_service_set_approval_func (requests->host, NULL, NULL);
  requests->host = host;
  if (host)
    inf_host_service_set_approval_func (host, on_lease_requested, requests);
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
 * Records the owner's decision. A submitter that is still waiting gets its lease or refusal
 * immediately.
 */
gboolean
inf_approval_decide (InfApproval *requests, guint64 id, gboolean accepts, GError **error)
{
  Waiting *waiting;

  if (!inf_request_queue_decide (requests->queue, id, accepts, inf_clock_get_boottime_us ()))
    {
      g_set_error_literal (
          error, INF_ERROR, INF_ERROR_NOT_FOUND,
          "the request was already accepted, declined or withdrawn, or has expired");
      return FALSE;
    }
  close_request (requests, id, accepts ? "accepted" : "declined");
  while ((waiting = find_waiting (requests, id)))
    {
      InfLinkCall *call = stop_waiting (waiting);
      if (accepts)
        inf_host_service_serve_request (requests->host, call);
      else
        refuse (call, "the owner declined; try other hosts");
    }
  arm_expiry (requests);
  return TRUE;
}
