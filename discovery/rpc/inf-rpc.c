#include "discovery/rpc/inf-rpc.h"

#include "common/inf-db.h"

#define SAVE_ERROR "cannot save state to disk"

/* The caller's side of a call. It is the data of the caller's task. */
typedef struct
{
  const InfRpcMethod *method;
  InfPeerId peer_id;
  GBytes *request;
  guint timeout_ms;    /* 0 for none */
  GSource *sync_watch; /* fails the call if it times out or is cancelled before it is sent */
} Outgoing;

static void
outgoing_free (gpointer data)
{
  Outgoing *outgoing = data;

  g_bytes_unref (outgoing->request);
  g_clear_pointer (&outgoing->sync_watch, g_source_unref);
  g_free (outgoing);
}

/* Returns: (transfer none): the new data of @task */
static Outgoing *
attach_outgoing (GTask *task, const InfPeerId *peer_id, const InfRpcMethod *method,
                 gconstpointer request)
{
  Outgoing *outgoing = g_new0 (Outgoing, 1);

  outgoing->method = method;
  outgoing->peer_id = *peer_id;
  outgoing->request = method->request ? inf_message_encode (method->request, request) : NULL;
  g_task_set_task_data (task, outgoing, outgoing_free);
  return outgoing;
}

static void
on_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  const InfRecordType *type = ((Outgoing *)g_task_get_task_data (task))->method->reply;
  GError *error = NULL;
  g_autoptr (GBytes) bytes = inf_links_call_finish (INF_LINKS (source), result, &error);
  gpointer reply = bytes && type ? inf_message_decode (type, bytes, &error) : NULL;

  if (error)
    g_task_return_error (task, error);
  else
    g_task_return_pointer (task, reply, inf_record_unref);
}

static void
send_request (GTask *task)
{
  Outgoing *outgoing = g_task_get_task_data (task);
  typeof (inf_links_call_async) *call_async
      = outgoing->method->flags & INF_RPC_BULK ? inf_links_call_bulk_async : inf_links_call_async;

  call_async (g_task_get_source_object (task), &outgoing->peer_id, outgoing->method->name,
              outgoing->request, outgoing->timeout_ms, g_task_get_cancellable (task), on_reply,
              g_object_ref (task));
}

static gboolean
on_sync_interrupted (GCancellable *cancellable, gpointer user_data)
{
  GTask *task = user_data;

  if (g_cancellable_is_cancelled (cancellable))
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_CANCELLED, "cancelled");
  else
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_TIMED_OUT,
                             "timed out while saving state to disk");
  return G_SOURCE_REMOVE;
}

static void
on_request_saved (gboolean is_saved, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  Outgoing *outgoing = g_task_get_task_data (task);

  if (g_source_is_destroyed (outgoing->sync_watch))
    return;
  g_source_destroy (outgoing->sync_watch);
  if (is_saved)
    send_request (task);
  else
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_FAILED, SAVE_ERROR);
}

/**
 * inf_rpc_call_with_timeout_async:
 *
 * Like inf_rpc_call_async(), for a call whose timeout depends on the request.
 */
void
inf_rpc_call_with_timeout_async (InfLinks *links, const InfPeerId *peer_id,
                                 const InfRpcMethod *method, gconstpointer request,
                                 guint timeout_ms, GCancellable *cancellable,
                                 GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (links, cancellable, callback, user_data);
  Outgoing *outgoing = attach_outgoing (task, peer_id, method, request);

  outgoing->timeout_ms = timeout_ms;
  /* The link reports cancellation itself, in the project's error domain. */
  g_task_set_check_cancellable (task, FALSE);
  if (!(method->flags & INF_RPC_DURABLE))
    {
      send_request (task);
      return;
    }
  outgoing->sync_watch = g_cancellable_source_new (cancellable);
  if (timeout_ms)
    {
      g_autoptr (GSource) timer = g_timeout_source_new (timeout_ms);

      g_source_set_dummy_callback (timer);
      g_source_add_child_source (outgoing->sync_watch, timer);
    }
  g_task_attach_source (task, outgoing->sync_watch, G_SOURCE_FUNC (on_sync_interrupted));
  inf_db_when_saved (on_request_saved, g_steal_pointer (&task));
}

/**
 * inf_rpc_call_async:
 * @peer_id: the peer to call, which may be this node
 * @request: (nullable): a record of the method's request type; it is encoded before this returns
 * @cancellable: (nullable): also cancels the handler on the peer
 * @callback: (nullable): its source object is @links
 */
void
inf_rpc_call_async (InfLinks *links, const InfPeerId *peer_id, const InfRpcMethod *method,
                    gconstpointer request, GCancellable *cancellable, GAsyncReadyCallback callback,
                    gpointer user_data)
{
  inf_rpc_call_with_timeout_async (links, peer_id, method, request, method->timeout_ms, cancellable,
                                   callback, user_data);
}

/**
 * inf_rpc_enroll_async:
 * @secret: an invite's secret
 * @method: has %INF_RPC_ENROLLMENT
 *
 * Like inf_rpc_call_async(), for a node that is not a member yet. inf_rpc_call_finish() fails with
 * #INF_ERROR_DENIED if the peer does not accept @secret.
 */
void
inf_rpc_enroll_async (InfLinks *links, InfEndpoint *endpoint, GBytes *secret,
                      const InfRpcMethod *method, gconstpointer request,
                      GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (links, NULL, callback, user_data);
  Outgoing *outgoing = attach_outgoing (task, inf_endpoint_get_peer_id (endpoint), method, request);

  inf_links_enroll_async (links, endpoint, secret, method->name, outgoing->request,
                          method->timeout_ms, NULL, on_reply, task);
}

/**
 * inf_rpc_call_finish:
 * @ret_reply: (out) (optional) (transfer full): the address of a pointer, which receives the
 *   validated reply; release it with inf_record_unref()
 * @error: as for inf_links_call_finish(), or as for inf_message_decode() if the reply is invalid
 */
gboolean
inf_rpc_call_finish (GAsyncResult *result, gpointer ret_reply, GError **error)
{
  gboolean has_failed = g_task_had_error (G_TASK (result));
  gpointer reply = g_task_propagate_pointer (G_TASK (result), error);

  if (ret_reply && !has_failed)
    *(gpointer *)ret_reply = reply;
  else
    inf_record_unref (reply);
  return !has_failed;
}

typedef struct
{
  const InfRpcMethod *method;
  InfRpcHandler handler;
  gpointer user_data;
  GDestroyNotify destroy;
} Registration;

struct _InfRpcCall
{
  const InfRpcMethod *method;
  InfLinkCall *link_call;
  gpointer request;
  GBytes *reply;
  GError *error;
};

static void
registration_free (gpointer data)
{
  Registration *registration = data;

  if (registration->destroy)
    registration->destroy (registration->user_data);
  g_free (registration);
}

static void
dispatch (InfLinkCall *link_call, gpointer user_data)
{
  const Registration *registration = user_data;
  const InfRecordType *type = registration->method->request;
  g_autoptr (GError) error = NULL;
  gpointer request
      = type ? inf_message_decode (type, inf_link_call_get_request (link_call), &error) : NULL;

  if (type && !request)
    {
      inf_link_call_return_error (link_call, error);
      return;
    }
  InfRpcCall *call = g_new0 (InfRpcCall, 1);
  call->method = registration->method;
  call->link_call = link_call;
  call->request = request ? inf_record_ref (request) : NULL;
  registration->handler (call, request, registration->user_data);
  inf_record_unref (request);
}

/**
 * inf_rpc_add_handler:
 * @destroy: (nullable): frees @user_data when the handler is replaced or @links is freed
 *
 * Serves @method. An invalid request gets an error, and never reaches @handler.
 */
void
inf_rpc_add_handler (InfLinks *links, const InfRpcMethod *method, InfRpcHandler handler,
                     gpointer user_data, GDestroyNotify destroy)
{
  Registration registration = { method, handler, user_data, destroy };

  inf_links_add_method (
      links, method->name,
      method->flags & INF_RPC_ENROLLMENT ? INF_LINK_METHOD_ENROLLMENT : INF_LINK_METHOD_MEMBERS,
      dispatch, g_memdup2 (&registration, sizeof registration), registration_free);
}

/* Returns: (transfer none): the request that the handler received */
gpointer
inf_rpc_get_request (InfRpcCall *call)
{
  return call->request;
}

const InfRpcMethod *
inf_rpc_get_method (InfRpcCall *call)
{
  return call->method;
}

/* Returns: (transfer none): the caller's id; all zero in an enrollment call */
const InfPeerId *
inf_rpc_get_peer_id (InfRpcCall *call)
{
  return inf_link_call_get_peer_id (call->link_call);
}

const InfPublicKey *
inf_rpc_get_public_key (InfRpcCall *call)
{
  return inf_link_call_get_public_key (call->link_call);
}

/* Returns: (transfer none): cancelled when the caller cancels the call or its link fails */
GCancellable *
inf_rpc_get_cancellable (InfRpcCall *call)
{
  return inf_link_call_get_cancellable (call->link_call);
}

static void
send_reply (gboolean is_saved, gpointer user_data)
{
  InfRpcCall *call = user_data;

  if (!is_saved && !call->error)
    call->error = g_error_new_literal (INF_ERROR, INF_ERROR_FAILED, SAVE_ERROR);
  if (call->error)
    inf_link_call_return_error (call->link_call, call->error);
  else
    inf_link_call_return (call->link_call, call->reply);
  inf_record_unref (call->request);
  g_bytes_unref (call->reply);
  g_clear_error (&call->error);
  g_free (call);
}

static void
complete (InfRpcCall *call)
{
  if (call->method->flags & INF_RPC_DURABLE)
    inf_db_when_saved (send_reply, call);
  else
    send_reply (TRUE, call);
}

/**
 * inf_rpc_return:
 * @call: (transfer full): the call to complete
 * @reply: (nullable): a record of the method's reply type; it is encoded before this returns
 */
void
inf_rpc_return (InfRpcCall *call, gconstpointer reply)
{
  if (call->method->reply)
    call->reply = inf_message_encode (call->method->reply, reply);
  complete (call);
}

/* Completes @call. The caller receives the code and message of @error. */
void
inf_rpc_return_error (InfRpcCall *call, const GError *error)
{
  call->error = g_error_copy (error);
  complete (call);
}

void
inf_rpc_return_new_error (InfRpcCall *call, InfError code, const char *format, ...)
{
  va_list arguments;

  va_start (arguments, format);
  call->error = g_error_new_valist (INF_ERROR, code, format, arguments);
  va_end (arguments);
  complete (call);
}
