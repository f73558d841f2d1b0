#include "grid/submit/inf-lease-client-private.h"

#include "common/inf-error.h"

/* Calls that wait for a file transfer may take hours, so they have no timeout. Instead, the host
 * is polled for progress, and the job's state machine times out if there is none. */

#define POLL_INTERVAL_S 2
#define KEEPALIVE_INTERVAL_US (10 * G_TIME_SPAN_SECOND)
/* The timeout of a progress request. It is long, because on a slow link the reply is queued
 * behind file data. */
#define POLL_TIMEOUT_MS 60000

static void
on_polled (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfLeaseClient) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) reply = inf_links_call_finish (INF_LINKS (source), result, &error);
  InfLeaseProgress progress;

  self->is_polling = FALSE;
  if (!reply || !inf_lease_progress_decode (&progress, reply, &error))
    {
      g_info ("cannot get the transfer progress from %s: %s", self->host_name, error->message);
      return;
    }
  if (self->poll_timer > 0 && progress.done_bytes != self->progress.done_bytes)
    inf_lease_client_set_progress (self, &progress);
}

static gboolean
poll_progress (gpointer user_data)
{
  InfLeaseClient *self = user_data;

  if (self->is_polling)
    return G_SOURCE_CONTINUE;
  g_autoptr (GBytes) bytes = inf_lease_ref_encode (inf_lease_client_get_lease_id (self),
                                                   INF_KIND_LEASE_PROGRESS_REQUEST);
  self->is_polling = TRUE;
  inf_links_call_async (self->context->links, self->endpoint, INF_METHOD_LEASE_PROGRESS, bytes,
                        POLL_TIMEOUT_MS, NULL, on_polled, g_object_ref (self));
  return G_SOURCE_CONTINUE;
}

/**
 * inf_lease_client_send_keepalive:
 *
 * Keeps the lease alive while the job's inputs are being hashed or sent to other hosts, or other
 * hosts wait for their owners. A host drops a lease after a minute without activity.
 */
void
inf_lease_client_send_keepalive (InfLeaseClient *client)
{
  gint64 now_us = g_get_monotonic_time ();

  if (!client->lease || now_us < client->keepalive_us + KEEPALIVE_INTERVAL_US)
    return;
  client->keepalive_us = now_us;
  poll_progress (client);
}

/* Like inf_lease_client_call(), but polls for progress instead of timing out. Finish the call
 * with inf_lease_client_take_long_reply(). */
void
inf_lease_client_call_long (InfLeaseClient *self, const char *method, GBytes *request,
                            GCancellable *cancellable, GAsyncReadyCallback callback, GTask *task)
{
  self->progress = (InfLeaseProgress){ 0 };
  g_clear_handle_id (&self->poll_timer, g_source_remove);
  self->poll_timer = g_timeout_add_seconds (POLL_INTERVAL_S, poll_progress, self);
  inf_lease_client_call (self, method, request, G_MAXINT32, cancellable, callback, task);
}

/* Stops polling, then behaves like inf_lease_client_take_reply(). */
GBytes *
inf_lease_client_take_long_reply (GObject *source, GAsyncResult *result, GTask *task)
{
  InfLeaseClient *self = g_task_get_source_object (task);

  g_clear_handle_id (&self->poll_timer, g_source_remove);
  /* The last poll came before the end. */
  self->progress.done_bytes = self->progress.size_bytes;
  return inf_lease_client_take_reply (source, result, task);
}
