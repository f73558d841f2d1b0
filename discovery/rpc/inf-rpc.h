#pragma once

#include "common/inf-error.h"
#include "common/record/inf-message.h"
#include "discovery/link/inf-links.h"

/**
 * InfRpcFlags:
 * @INF_RPC_DURABLE: the request and the reply are each sent only when all earlier database commits
 *   of their sender are on disk. Their order is preserved.
 * @INF_RPC_ENROLLMENT: the caller authenticates with an invite, and is not a member yet
 * @INF_RPC_BULK: the timeout restarts while a slow link is transferring data; see
 *   inf_links_call_bulk_async()
 */
typedef enum
{
  INF_RPC_DURABLE = 1 << 0,
  INF_RPC_ENROLLMENT = 1 << 1,
  INF_RPC_BULK = 1 << 2,
} InfRpcFlags;

/**
 * InfRpcMethod:
 * @name: such as "lease.pay"
 * @request: (nullable): the type of the request; %NULL if it is empty
 * @reply: (nullable): the type of the reply; %NULL if it is empty
 * @timeout_ms: includes the time to connect, and applies separately to the sync of a durable call;
 *   0 if the call lasts until it is cancelled or its link fails
 *
 * The declaration of a call between nodes, which the caller and the handler share.
 */
typedef struct
{
  const char *name;
  const InfRecordType *request;
  const InfRecordType *reply;
  guint timeout_ms;
  InfRpcFlags flags;
} InfRpcMethod;

typedef struct _InfRpcCall InfRpcCall;

/**
 * InfRpcHandler:
 * @call: (transfer full): complete it exactly once, now or later, with inf_rpc_return() or
 *   inf_rpc_return_error()
 * @request: the decoded and validated request. It is valid until the handler has returned and @call
 *   is complete; inf_record_ref() keeps it longer.
 */
typedef void (*InfRpcHandler) (InfRpcCall *call, gpointer request, gpointer user_data);

void inf_rpc_call_async (InfLinks *links, const InfPeerId *peer_id, const InfRpcMethod *method,
                         gconstpointer request, GCancellable *cancellable,
                         GAsyncReadyCallback callback, gpointer user_data);
void inf_rpc_call_with_timeout_async (InfLinks *links, const InfPeerId *peer_id,
                                      const InfRpcMethod *method, gconstpointer request,
                                      guint timeout_ms, GCancellable *cancellable,
                                      GAsyncReadyCallback callback, gpointer user_data);
void inf_rpc_enroll_async (InfLinks *links, InfEndpoint *endpoint, GBytes *secret,
                           const InfRpcMethod *method, gconstpointer request,
                           GAsyncReadyCallback callback, gpointer user_data);
gboolean inf_rpc_call_finish (GAsyncResult *result, gpointer ret_reply, GError **error);

void inf_rpc_add_handler (InfLinks *links, const InfRpcMethod *method, InfRpcHandler handler,
                          gpointer user_data, GDestroyNotify destroy);
const InfRpcMethod *inf_rpc_get_method (InfRpcCall *call);
gpointer inf_rpc_get_request (InfRpcCall *call);
const InfPeerId *inf_rpc_get_peer_id (InfRpcCall *call);
const InfPublicKey *inf_rpc_get_public_key (InfRpcCall *call);
GCancellable *inf_rpc_get_cancellable (InfRpcCall *call);
void inf_rpc_return (InfRpcCall *call, gconstpointer reply);
void inf_rpc_return_error (InfRpcCall *call, const GError *error);
void inf_rpc_return_new_error (InfRpcCall *call, InfError code, const char *format, ...)
    G_GNUC_PRINTF (3, 4);
