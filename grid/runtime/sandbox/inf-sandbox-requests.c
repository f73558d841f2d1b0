#include "grid/runtime/sandbox/inf-sandbox-requests.h"

#include "common/inf-error.h"

#define CONNECT_TIMEOUT_S 10

struct _InfSandboxRequests
{
  GHashTable *pending; /* id → Request */
};

typedef struct
{
  InfSandboxRequests *requests;
  guint id;
  GTask *task;
  GSource *timeout; /* only for a connection */
} Request;

static void
request_free (Request *request)
{
  if (request->timeout)
    g_source_destroy (request->timeout);
  g_clear_pointer (&request->timeout, g_source_unref);
  g_object_unref (request->task);
  g_free (request);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Request, request_free)

InfSandboxRequests *
inf_sandbox_requests_new (void)
{
  InfSandboxRequests *self = g_new0 (InfSandboxRequests, 1);

  self->pending = g_hash_table_new_full (NULL, NULL, NULL, (GDestroyNotify)request_free);
  return self;
}

void
inf_sandbox_requests_free (InfSandboxRequests *self)
{
  g_hash_table_unref (self->pending);
  g_free (self);
}

static Request *
add_request (InfSandboxRequests *self, guint id, GTask *task)
{
  Request *request = g_new (Request, 1);

  *request = (Request){ self, id, g_object_ref (task) };
  g_hash_table_insert (self->pending, GUINT_TO_POINTER (id), request);
  return request;
}

static Request *
take_request (InfSandboxRequests *self, guint id)
{
  gpointer request = NULL;

  g_hash_table_steal_extended (self->pending, GUINT_TO_POINTER (id), NULL, &request);
  return request;
}

/* @task returns the command's wait status. */
void
inf_sandbox_requests_add_command (InfSandboxRequests *self, guint id, GTask *task)
{
  add_request (self, id, task);
}

static gboolean
on_timeout (gpointer user_data)
{
  g_autoptr (Request) request = user_data;

  take_request (request->requests, request->id);
  g_task_return_new_error (request->task, INF_ERROR, INF_ERROR_TIMED_OUT,
                           "the sandbox helper did not reply within %d s", CONNECT_TIMEOUT_S);
  return G_SOURCE_REMOVE;
}

/* @task returns the socket, or times out in @context. */
void
inf_sandbox_requests_add_connection (InfSandboxRequests *self, guint id, GTask *task,
                                     GMainContext *context)
{
  Request *request = add_request (self, id, task);

  request->timeout = g_timeout_source_new_seconds (CONNECT_TIMEOUT_S);
  g_source_set_callback (request->timeout, on_timeout, request, NULL);
  g_source_attach (request->timeout, context);
}

/**
 * inf_sandbox_requests_complete:
 * @message: an #InfSandboxReply
 *
 * Returns: %FALSE if the reply violates the protocol; its request then stays pending
 */
gboolean
inf_sandbox_requests_complete (InfSandboxRequests *self, InfSocketMessage *message)
{
  const InfSandboxReply *reply = message->record;
  const Request *pending = g_hash_table_lookup (self->pending, GUINT_TO_POINTER (reply->id));

  if (!pending)
    return TRUE; /* The request has already timed out. */
  gboolean is_connection = pending->timeout != NULL;
  if (is_connection && !reply->problem && message->n_fds != 1)
    return FALSE;

  g_autoptr (Request) request = take_request (self, reply->id);
  InfError code = !is_connection           ? INF_ERROR_FAILED
                  : reply->is_refused      ? INF_ERROR_REFUSED
                  : reply->is_unregistered ? INF_ERROR_DENIED
                                           : INF_ERROR_UNREACHABLE;
  if (reply->problem)
    g_task_return_new_error (request->task, INF_ERROR, code, "%s", reply->problem);
  else
    g_task_return_int (request->task,
                       is_connection ? inf_socket_message_steal_fd (message) : reply->wait_status);
  return TRUE;
}

void
inf_sandbox_requests_fail_all (InfSandboxRequests *self, const GError *error)
{
  g_autoptr (GList) ids = g_hash_table_get_keys (self->pending);

  for (GList *id = ids; id; id = id->next)
    {
      g_autoptr (Request) request = take_request (self, GPOINTER_TO_UINT (id->data));
      if (request)
        g_task_return_error (request->task, g_error_copy (error));
    }
}
