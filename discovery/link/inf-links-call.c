#include "discovery/link/inf-links-private.h"

#include "common/inf-error.h"

#include <string.h>

/* Incoming and outgoing remote procedure calls between nodes. This is the part that runs in the
 * main context. */

struct _InfLinkCall
{
  InfPeerId peer_id;
  InfPublicKey public_key;
  gboolean is_enrollment;
  GBytes *request;
  GCancellable *cancellable; /* created on first use */
  InfLinkSession *session;   /* set for a call over a link */
  InfLinkExchange *exchange;
  InfLinksOp *local_op; /* set for a call from this node to itself */
};

static void
call_free (InfLinkCall *call)
{
  if (call->exchange)
    call->exchange->handler_data = NULL;
  if (call->local_op)
    call->local_op->local_call = NULL;
  g_clear_pointer (&call->exchange, inf_link_exchange_unref);
  g_clear_pointer (&call->session, inf_link_session_unref);
  g_clear_pointer (&call->local_op, inf_links_op_unref);
  g_bytes_unref (call->request);
  g_clear_object (&call->cancellable);
  g_free (call);
}

static InfLinkCall *
call_new (GBytes *request, const InfPublicKey *key, const InfPeerId *peer_id)
{
  InfLinkCall *call = g_new0 (InfLinkCall, 1);

  call->request = g_bytes_ref (request);
  call->public_key = *key;
  call->peer_id = *peer_id;
  return call;
}

static GError *
check_method_access (InfLinks *links, const char *name, gboolean is_enrollment)
{
  const InfLinksMethod *method = g_hash_table_lookup (links->methods, name);

  if (method && (method->flags == INF_LINK_METHOD_ENROLLMENT) == is_enrollment)
    return NULL;
  /* Do not reveal to a non-member which methods exist. */
  if (is_enrollment || method)
    return g_error_new (INF_ERROR, INF_ERROR_DENIED, "permission denied for method '%s'", name);
  return g_error_new (INF_ERROR, INF_ERROR_NOT_FOUND, "the peer does not support method '%s'",
                      name);
}

static void
dispatch (InfLinks *links, const char *name, InfLinkCall *call)
{
  const InfLinksMethod *method = g_hash_table_lookup (links->methods, name);
  g_autoptr (GError) error = check_method_access (links, name, call->is_enrollment);

  if (error)
    inf_link_call_return_error (call, error);
  else
    method->func (call, method->user_data);
}

/**
 * inf_links_handle_call:
 * @exchange: (transfer full): this node's end of the incoming call
 *
 * Dispatches a call that arrived on @session to its handler.
 */
void
inf_links_handle_call (InfLinkSession *session, InfLinkExchange *exchange, GBytes *request)
{
  InfLinkCall *call = call_new (request, inf_link_session_get_public_key (session),
                                inf_link_session_get_peer_id (session));

  call->is_enrollment = inf_link_session_get_mode (session) == INF_LINK_SESSION_ENROLLMENT;
  if (call->is_enrollment)
    {
      memset (&call->peer_id, 0, sizeof call->peer_id);
      memset (&call->public_key, 0, sizeof call->public_key);
    }
  call->session = inf_link_session_ref (session);
  call->exchange = exchange;
  exchange->handler_data = call;
  InfLinks *links = inf_link_session_get_owner (session);
  if (!call->is_enrollment && inf_links_handle_idle_call (links, session, exchange))
    call_free (call);
  else
    dispatch (links, exchange->method, call);
}

void
inf_links_abandon_call (InfLinkSession *session, InfLinkExchange *exchange)
{
  InfLinkCall *call = exchange->handler_data;

  if (call)
    g_cancellable_cancel (inf_link_call_get_cancellable (call));
}

/**
 * inf_link_call_get_peer_id:
 *
 * Returns: (transfer none): the calling peer's id; all zero if the caller is joining the grid, and
 *   has authenticated with an invite instead of a key
 */
const InfPeerId *
inf_link_call_get_peer_id (InfLinkCall *call)
{
  return &call->peer_id;
}

const InfPublicKey *
inf_link_call_get_public_key (InfLinkCall *call)
{
  return &call->public_key;
}

/**
 * inf_link_call_get_request:
 *
 * Returns: (transfer none): the untrusted request
 */
GBytes *
inf_link_call_get_request (InfLinkCall *call)
{
  return call->request;
}

GCancellable *
inf_link_call_get_cancellable (InfLinkCall *call)
{
  if (!call->cancellable)
    call->cancellable = g_cancellable_new ();
  return call->cancellable;
}

static void
return_local (InfLinksOp *op, GBytes *reply, const GError *error)
{
  g_autoptr (GTask) task = inf_links_op_take_task (op);

  if (task && error)
    g_task_return_error (task, g_error_copy (error));
  else if (task)
    g_task_return_pointer (task, reply ? g_bytes_ref (reply) : g_bytes_new (NULL, 0),
                           (GDestroyNotify)g_bytes_unref);
}

static void
complete_call (InfLinkCall *call, GBytes *reply, const GError *error)
{
  if (call->local_op)
    return_local (call->local_op, reply, error);
  else
    inf_link_session_reply (call->session, call->exchange, reply, error);
  call_free (call);
}

/**
 * inf_link_call_return:
 * @call: (transfer full): the call to complete
 * @reply: (nullable): at most 4 MiB; %NULL sends an empty reply
 */
void
inf_link_call_return (InfLinkCall *call, GBytes *reply)
{
  complete_call (call, reply, NULL);
}

/**
 * inf_link_call_return_error:
 * @call: (transfer full): the call to complete
 * @error: the error whose code and message are sent to the caller
 */
void
inf_link_call_return_error (InfLinkCall *call, const GError *error)
{
  complete_call (call, NULL, error);
}

static void
call_finished (InfLinkExchange *exchange, GBytes *reply, const GError *error, gpointer user_data)
{
  InfLinksOp *op = user_data;

  /* A session that was opened to join the grid carries only one call, so close it now. */
  if (inf_link_session_get_mode (op->session) == INF_LINK_SESSION_ENROLLMENT)
    inf_link_session_close (op->session, "enrolled");
  return_local (op, reply, error);
  inf_links_op_unref (op);
}

static void
call_start_local (InfLinksOp *op)
{
  InfLinkCall *call = call_new (op->request, inf_keypair_get_public_key (op->links->keypair),
                                inf_keypair_get_peer_id (op->links->keypair));

  call->local_op = inf_links_op_ref (op);
  op->local_call = call;
  dispatch (op->links, op->name, call);
}

static void
call_start (InfLinksOp *op)
{
  op->exchange
      = inf_link_exchange_new (op->name, op->request, call_finished, inf_links_op_ref (op));
  inf_link_session_send (op->session, op->exchange);
}

static void
call_abandon (InfLinksOp *op)
{
  if (op->local_call)
    g_cancellable_cancel (inf_link_call_get_cancellable (op->local_call));
  if (op->exchange)
    inf_link_session_abandon (op->session, op->exchange);
}

static const InfLinksOpFuncs call_funcs = { call_start, call_start_local, call_abandon };

static InfLinksOp *
call_op_new (InfLinks *links, InfEndpoint *endpoint, const char *method, GBytes *request,
             guint timeout_ms, GTask *task)
{
  gsize size = request ? g_bytes_get_size (request) : 0;

  if (size > INF_LINK_CALL_MAX_BYTES || strlen (method) > INF_LINK_NAME_MAX_BYTES)
    {
      g_task_return_new_error (task, INF_ERROR, INF_ERROR_TOO_LARGE,
                               "cannot call '%s': the request is too large (%" G_GSIZE_FORMAT
                               " bytes; the limit is %d)",
                               method, size, INF_LINK_CALL_MAX_BYTES);
      g_object_unref (task);
      return NULL;
    }
  InfLinksOp *op = inf_links_op_new (links, &call_funcs, endpoint, timeout_ms, task, method);
  op->request = request ? g_bytes_ref (request) : g_bytes_new (NULL, 0);
  return op;
}

/**
 * inf_links_call_async:
 * @peer_id: the peer to call; a call to this node itself needs no link
 * @request: (nullable): at most 4 MiB
 * @timeout_ms: the timeout, including the time to connect; 0 waits forever
 * @cancellable: (nullable): also cancels the handler on the peer
 */
void
inf_links_call_async (InfLinks *links, const InfPeerId *peer_id, const char *method,
                      GBytes *request, guint timeout_ms, GCancellable *cancellable,
                      GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (InfEndpoint) endpoint = inf_links_locate (links, peer_id);
  GTask *task = g_task_new (links, cancellable, callback, user_data);
  InfLinksOp *op = call_op_new (links, endpoint, method, request, timeout_ms, task);

  if (!op)
    return;
  if (op->task) /* not cancelled already */
    inf_links_submit (links, op);
  inf_links_op_unref (op);
}

/**
 * inf_links_call_bulk_async:
 *
 * Like inf_links_call_async(), but the timeout restarts while the link transfers data. The call
 * takes at most eight times @timeout_ms, which must not be 0.
 */
void
inf_links_call_bulk_async (InfLinks *links, const InfPeerId *peer_id, const char *method,
                           GBytes *request, guint timeout_ms, GCancellable *cancellable,
                           GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (InfEndpoint) endpoint = inf_links_locate (links, peer_id);
  GTask *task = g_task_new (links, cancellable, callback, user_data);
  InfLinksOp *op = call_op_new (links, endpoint, method, request, 0, task);

  if (!op)
    return;
  inf_links_op_set_stall_timeout (op, timeout_ms);
  inf_links_submit (links, op);
  inf_links_op_unref (op);
}

/**
 * inf_links_call_finish:
 * @error: #INF_ERROR_TIMED_OUT, #INF_ERROR_CANCELLED, #INF_ERROR_UNREACHABLE, #INF_ERROR_TOO_LARGE,
 *   #INF_ERROR_DENIED, #INF_ERROR_NOT_FOUND if the peer lacks the method, or the handler's error
 *
 * Returns: (transfer full) (nullable): the reply
 */
GBytes *
inf_links_call_finish (InfLinks *links, GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}

/**
 * inf_links_enroll_async:
 * @endpoint: the invite's issuer
 * @secret: the invite's secret
 * @method: a method that is registered with %INF_LINK_METHOD_ENROLLMENT
 *
 * Calls @method over a dedicated session that authenticates with @secret as its password.
 * inf_links_call_finish() fails with #INF_ERROR_DENIED if the secret is unknown.
 */
void
inf_links_enroll_async (InfLinks *links, InfEndpoint *endpoint, GBytes *secret, const char *method,
                        GBytes *request, guint timeout_ms, GCancellable *cancellable,
                        GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (links, cancellable, callback, user_data);
  InfLinksOp *op = call_op_new (links, endpoint, method, request, timeout_ms, task);

  if (!op)
    return;
  inf_links_dial_to_enroll (links, op, secret);
  inf_links_op_unref (op);
}

/**
 * inf_links_add_method:
 * @method: the method's name, at most 64 bytes
 * @func: called in the main context for each call
 * @destroy: (nullable): frees @user_data
 *
 * Registers a method, replacing any method with the same name.
 */
void
inf_links_add_method (InfLinks *links, const char *method, InfLinkMethodFlags flags,
                      InfLinkMethodFunc func, gpointer user_data, GDestroyNotify destroy)
{
  InfLinksMethod *added = g_new (InfLinksMethod, 1);

  *added = (InfLinksMethod){ flags, func, user_data, destroy };
  g_hash_table_insert (links->methods, g_strdup (method), added);
}
