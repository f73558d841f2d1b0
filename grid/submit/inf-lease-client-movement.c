#include "grid/submit/inf-lease-client-private.h"

#include "common/inf-error.h"

/* Calls that wait for files to move may take hours, so they have no time-out. Instead the host is
 * polled for progress, and the job's core gives up when there is none. */

#define LOOK_INTERVAL_S 2
#define REASSURE_INTERVAL_US (10 * G_TIME_SPAN_SECOND)
/* Behind the bytes that move, on a slow link */
#define LOOK_TIMEOUT_MS 60000

static void
on_looked (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfLeaseClient) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) reply = inf_links_call_finish (INF_LINKS (source), result, &error);
  InfLeaseMoved moved;

  self->is_looking = FALSE;
  if (!reply || !inf_lease_moved_decode (&moved, reply, &error))
    {
      g_info ("%s does not say how far it is: %s", self->host_name, error->message);
      return;
    }
  if (self->look_timer > 0 && moved.done_bytes != self->moved.done_bytes)
    inf_lease_client_tell_moved (self, &moved);
}

static gboolean
ask_for_progress (gpointer user_data)
{
  InfLeaseClient *self = user_data;

  if (self->is_looking)
    return G_SOURCE_CONTINUE;
  g_autoptr (GBytes) bytes
      = inf_lease_ref_encode (inf_lease_client_get_lease_id (self), INF_KIND_LEASE_MOVED_ASKED);
  self->is_looking = TRUE;
  inf_links_call_async (self->context->links, self->endpoint, INF_METHOD_LEASE_MOVED, bytes,
                        LOOK_TIMEOUT_MS, NULL, on_looked, g_object_ref (self));
  return G_SOURCE_CONTINUE;
}

/**
 * inf_lease_client_reassure:
 * @client: a client whose job's inputs have moved, here or to any of its hosts
 *
 * A host gives a lease up when it sees nothing move for a minute.
 */
void
inf_lease_client_reassure (InfLeaseClient *client)
{
  gint64 now_us = g_get_monotonic_time ();

  if (!client->lease || now_us < client->reassured_us + REASSURE_INTERVAL_US)
    return;
  client->reassured_us = now_us;
  ask_for_progress (client);
}

/* As inf_lease_client_ask(), without a time-out; inf_lease_client_take_late_reply() ends it. */
void
inf_lease_client_ask_patiently (InfLeaseClient *self, const char *method, GBytes *request,
                                GCancellable *cancellable, GAsyncReadyCallback callback,
                                GTask *task)
{
  self->moved = (InfLeaseMoved){ 0 };
  g_clear_handle_id (&self->look_timer, g_source_remove);
  self->look_timer = g_timeout_add_seconds (LOOK_INTERVAL_S, ask_for_progress, self);
  inf_lease_client_ask (self, method, request, G_MAXINT32, cancellable, callback, task);
}

/* Returns: the reply, or NULL after the task was given the error. */
GBytes *
inf_lease_client_take_late_reply (GObject *source, GAsyncResult *result, GTask *task)
{
  InfLeaseClient *self = g_task_get_source_object (task);

  g_clear_handle_id (&self->look_timer, g_source_remove);
  return inf_lease_client_take_reply (source, result, task);
}
