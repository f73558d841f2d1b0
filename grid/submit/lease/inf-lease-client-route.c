#include "grid/submit/lease/inf-lease-client-private.h"

#include "grid/lease/inf-kept-lease.h"
#include "grid/lease/inf-lease-protocol.h"
#include "grid/lease/inf-lease-ticket.h"

/* Decides where a call about a lease goes:
 *
 *  - A call about this node's own lease goes to the host.
 *  - So does one about a foreign lease. The host knows its readers only until it restarts, so the
 *    client shows its ticket whenever the host does not know the lease, and then repeats the call.
 *  - A call about a kept lease goes to the standby that keeps it.
 *  - A lease that its host no longer has may be kept by a standby that has not said so yet. The
 * call then waits for that. */

#define KEEPER_POLL_MS 200

typedef struct
{
  const InfRpcMethod *method;
  gpointer request;
  guint timeout_ms;
  gboolean has_shown_ticket;
  gboolean is_for_keeper;
} Call;

static void
call_free (gpointer data)
{
  Call *call = data;

  inf_record_unref (call->request);
  g_free (call);
}

/* @ticket: (nullable): from the node that pays the lease */
void
inf_lease_client_set_foreign (InfLeaseClient *client, GBytes *ticket)
{
  client->is_foreign = TRUE;
  client->ticket = ticket ? g_bytes_ref (ticket) : NULL;
}

void
inf_lease_client_set_keeper (InfLeaseClient *client, const InfPeerId *keeper)
{
  client->is_kept = TRUE;
  client->keeper = *keeper;
}

/* Returns the node that has the lease's output and files. */
const InfPeerId *
inf_lease_client_get_source_id (InfLeaseClient *client)
{
  return client->is_kept ? &client->keeper : &client->host_id;
}

/* A host repeats to a standby that it has given up the run. That is no fault of the host. */
static void
forget_own_cause (const InfRpcMethod *method, gpointer reply)
{
  InfCause **cause = NULL;

  if (method == &inf_method_lease_follow)
    cause = &((InfLeaseFollowed *)reply)->cause;
  else if (method == &inf_method_lease_stop)
    cause = &((InfLeaseStopped *)reply)->cause;
  if (cause && inf_cause_is (*cause, INF_CAUSE_STANDBY_ENDED))
    g_clear_pointer (cause, inf_record_unref);
}

static void send_call (GTask *task);

static gboolean
awaits_keeper (InfLeaseClient *self, const InfRpcMethod *method)
{
  gboolean is_awaited = FALSE;

  if (!self->is_kept && inf_kept_lease_find_method (method))
    g_signal_emit_by_name (self, "awaits-keeper", &is_awaited);
  return is_awaited;
}

static void
send_again (gpointer user_data)
{
  g_autoptr (GTask) task = user_data;

  send_call (task);
}

/* @error: (transfer full) */
static void
fail (GTask *task, GError *error)
{
  InfLeaseClient *self = g_task_get_source_object (task);
  const Call *call = g_task_get_task_data (task);
  gboolean has_new_keeper = self->is_kept && !call->is_for_keeper;

  if (inf_error_is_not_found (error) && (has_new_keeper || awaits_keeper (self, call->method)))
    {
      g_error_free (error);
      g_timeout_add_once (KEEPER_POLL_MS, send_again, g_object_ref (task));
    }
  else
    g_task_return_error (task, error);
}

static void
on_admitted (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  GError *error = NULL;

  if (inf_rpc_call_finish (result, NULL, &error))
    send_call (task);
  else
    fail (task, error);
}

static void
on_replied (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfLeaseClient *self = g_task_get_source_object (task);
  Call *call = g_task_get_task_data (task);
  g_autoptr (GError) error = NULL;
  gpointer reply = NULL;

  if (inf_rpc_call_finish (result, &reply, &error))
    {
      g_signal_emit_by_name (self, "replied", call->method, call->request, reply);
      if (inf_job_context_is_guest (self->context))
        forget_own_cause (call->method, reply);
      g_task_return_pointer (task, reply, inf_record_unref);
      return;
    }
  if (!inf_error_is_not_found (error) || !self->ticket || self->is_kept || call->has_shown_ticket)
    {
      fail (task, g_steal_pointer (&error));
      return;
    }
  call->has_shown_ticket = TRUE;
  inf_rpc_call_async (self->context->links, &self->host_id, &inf_method_lease_admit,
                      &(InfLeaseData){ self->ticket }, g_task_get_cancellable (task), on_admitted,
                      g_object_ref (task));
}

static void
send_call (GTask *task)
{
  InfLeaseClient *self = g_task_get_source_object (task);
  Call *call = g_task_get_task_data (task);
  const InfRpcMethod *method
      = self->is_kept ? inf_kept_lease_find_method (call->method) : call->method;

  if (!method)
    {
      g_task_return_new_error (task, INF_ERROR, INF_ERROR_NOT_FOUND,
                               "the job is no longer running on %s", self->host_name);
      return;
    }
  call->is_for_keeper = self->is_kept;
  inf_rpc_call_with_timeout_async (self->context->links, inf_lease_client_get_source_id (self),
                                   method, call->request, call->timeout_ms,
                                   g_task_get_cancellable (task), on_replied, g_object_ref (task));
}

/* Like inf_rpc_call_async() for a call about the lease. Finish it with inf_rpc_call_finish().
 * @extra_timeout_ms: how much longer than usual to wait, if @method has a timeout */
void
inf_lease_client_rpc_async (InfLeaseClient *client, const InfRpcMethod *method,
                            gconstpointer request, guint extra_timeout_ms,
                            GCancellable *cancellable, GAsyncReadyCallback callback,
                            gpointer user_data)
{
  guint timeout_ms = method->timeout_ms + extra_timeout_ms;
  gboolean is_direct = !client->is_foreign && !client->is_kept
                       && !inf_job_context_is_guest (client->context)
                       && !awaits_keeper (client, method);

  if (is_direct)
    {
      inf_rpc_call_with_timeout_async (client->context->links, &client->host_id, method, request,
                                       timeout_ms, cancellable, callback, user_data);
      return;
    }
  g_autoptr (GTask) task = g_task_new (client, cancellable, callback, user_data);
  const Call call = { method, inf_record_copy (method->request, request), timeout_ms };
  g_task_set_task_data (task, g_memdup2 (&call, sizeof call), call_free);
  send_call (task);
}
