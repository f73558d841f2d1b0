#include "grid/submit/lease/inf-lease-client-private.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-owned-id.h"
#include "grid/lease/inf-kept-lease.h"
#include "grid/submit/plan/inf-job-planner.h"

#include <string.h>

#define POLL_INTERVAL_S 2
#define KEEPALIVE_INTERVAL_US (10 * G_TIME_SPAN_SECOND)

G_DEFINE_FINAL_TYPE (InfLeaseClient, inf_lease_client, G_TYPE_OBJECT)

static void
inf_lease_client_finalize (GObject *object)
{
  InfLeaseClient *self = INF_LEASE_CLIENT (object);

  g_clear_handle_id (&self->poll_timer, g_source_remove);
  g_clear_handle_id (&self->payments.timer, g_source_remove);
  g_clear_pointer (&self->lease, inf_lease_unref);
  g_clear_pointer (&self->bill, g_bytes_unref);
  g_clear_pointer (&self->ticket, g_bytes_unref);
  g_clear_pointer (&self->statement, g_bytes_unref);
  g_clear_pointer (&self->host_name, g_free);
  g_clear_pointer (&self->fault.cause, inf_record_unref);
  inf_record_unref (self->request);
  g_clear_pointer (&self->context, inf_job_context_unref);
  G_OBJECT_CLASS (inf_lease_client_parent_class)->finalize (object);
}

static void
inf_lease_client_class_init (InfLeaseClientClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_lease_client_finalize;
  g_signal_new ("progress", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
  g_signal_new ("usage", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, G_TYPE_POINTER);
  g_signal_new ("payment-failed", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, G_TYPE_STRING);
  g_signal_new ("replied", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 3, G_TYPE_POINTER, G_TYPE_POINTER, G_TYPE_POINTER);
  g_signal_new ("awaits-keeper", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_BOOLEAN, 0);
  g_signal_new ("refuses-outputs", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL,
                NULL, G_TYPE_BOOLEAN, 1, G_TYPE_POINTER);
}

static void
inf_lease_client_init (InfLeaseClient *self)
{
}

/**
 * inf_lease_client_new:
 * @host_key: verifies the host's signatures
 * @host_name: the host's name, for error messages
 *
 * Returns: (transfer full): a client without a lease
 */
InfLeaseClient *
inf_lease_client_new (InfJobContext *context, const InfPublicKey *host_key, const char *host_name)
{
  InfLeaseClient *self = g_object_new (INF_TYPE_LEASE_CLIENT, NULL);

  self->context = inf_job_context_ref (context);
  inf_peer_id_of_key (host_key, &self->host_id);
  self->host_key = *host_key;
  self->host_name = g_strdup (host_name);
  return self;
}

/**
 * inf_lease_client_new_held:
 * @lease: a lease from before this node restarted
 * @signed_ucredits: the highest amount that this node may have promised to the host before the
 *   restart
 *
 * Returns: (transfer full): a client that holds @lease
 */
InfLeaseClient *
inf_lease_client_new_held (InfJobContext *context, const InfPublicKey *host_key,
                           const char *host_name, InfLease *lease, guint64 signed_ucredits)
{
  InfLeaseClient *self = inf_lease_client_new (context, host_key, host_name);

  self->lease = inf_lease_ref (lease);
  self->is_restored = TRUE;
  self->signed_ucredits = signed_ucredits;
  return self;
}

const InfPeerId *
inf_lease_client_get_host_id (InfLeaseClient *client)
{
  return &client->host_id;
}

const InfPublicKey *
inf_lease_client_get_host_key (InfLeaseClient *client)
{
  return &client->host_key;
}

const char *
inf_lease_client_get_host_name (InfLeaseClient *client)
{
  return client->host_name;
}

/**
 * inf_lease_client_get_lease:
 *
 * Returns: (transfer none) (nullable): the signed lease, or %NULL until the host has granted it
 */
InfLease *
inf_lease_client_get_lease (InfLeaseClient *client)
{
  return client->lease;
}

/**
 * inf_lease_client_get_progress:
 *
 * Returns: (transfer none): the progress of the current upload or download; all zero before it
 *   starts
 */
const InfLeaseProgress *
inf_lease_client_get_progress (InfLeaseClient *client)
{
  return &client->progress;
}

/* Forgets a finished transfer, without emitting `progress`. */
void
inf_lease_client_reset_progress (InfLeaseClient *client)
{
  client->progress = (InfLeaseProgress){ 0 };
}

void
inf_lease_client_set_progress (InfLeaseClient *self, const InfLeaseProgress *progress)
{
  self->progress = *progress;
  g_signal_emit_by_name (self, "progress");
}

/* Returns: (transfer none): the id, which also serves as an #InfLeaseRef */
const guint8 *
inf_lease_client_get_lease_id (InfLeaseClient *self)
{
  return inf_lease_get_terms (self->lease)->lease_id;
}

/* Calls the host on behalf of @task, whose source is the client. @callback receives @task. */
void
inf_lease_client_call (GTask *task, const InfRpcMethod *method, gconstpointer request,
                       GAsyncReadyCallback callback)
{
  InfLeaseClient *self = g_task_get_source_object (task);

  inf_lease_client_rpc_async (self, method, request, 0, g_task_get_cancellable (task), callback,
                              task);
}

/* Like inf_rpc_call_finish(), but completes @task with the error if the call failed. */
gboolean
inf_lease_client_take_reply (GTask *task, GAsyncResult *result, gpointer ret_reply)
{
  GError *error = NULL;

  if (inf_rpc_call_finish (result, ret_reply, &error))
    return TRUE;
  g_task_return_error (task, error);
  return FALSE;
}

/* Completes a task, and stores the reply as its data. */
static void
on_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  gpointer reply;

  if (!inf_lease_client_take_reply (task, result, &reply))
    return;
  g_task_set_task_data (task, reply, inf_record_unref);
  g_task_return_boolean (task, TRUE);
}

static void
on_polled (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfLeaseClient) self = user_data;
  g_autoptr (InfLeaseProgress) progress = NULL;
  g_autoptr (GError) error = NULL;

  self->is_polling = FALSE;
  if (!inf_rpc_call_finish (result, &progress, &error))
    g_info ("cannot get the transfer progress from %s: %s", self->host_name, error->message);
  else if (self->poll_timer > 0 && progress->done_bytes != self->progress.done_bytes)
    inf_lease_client_set_progress (self, progress);
}

static gboolean
poll_progress (gpointer user_data)
{
  InfLeaseClient *self = user_data;

  if (!self->is_polling && !self->is_kept)
    inf_lease_client_rpc_async (self, &inf_method_lease_progress,
                                inf_lease_client_get_lease_id (self), 0, NULL, on_polled,
                                g_object_ref (self));
  self->is_polling = TRUE;
  return G_SOURCE_CONTINUE;
}

/* Polls the host's progress during a call that has no timeout. The job's state machine times out if
 * there is no progress. */
void
inf_lease_client_start_polling (InfLeaseClient *self)
{
  self->progress = (InfLeaseProgress){ 0 };
  g_clear_handle_id (&self->poll_timer, g_source_remove);
  self->poll_timer = g_timeout_add_seconds (POLL_INTERVAL_S, poll_progress, self);
}

void
inf_lease_client_stop_polling (InfLeaseClient *self)
{
  g_clear_handle_id (&self->poll_timer, g_source_remove);
  /* The last poll came before the end. */
  self->progress.done_bytes = self->progress.size_bytes;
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

/* With another id, the vouchers could be redeemed by another host or in another grid, and a free
 * lease could be mistaken for another host's lease in the ledger. */
static gboolean
check_lease_id (InfLeaseClient *self, const InfLeaseTerms *terms, GError **error)
{
  const InfPair pair = inf_pair_of_lease (&self->context->grid_id, terms);
  guint8 id[INF_LEASE_ID_SIZE_BYTES];

  if (terms->price_ucredits == 0)
    {
      if (!inf_owned_id_belongs_to (terms->lease_id, inf_lease_client_get_host_id (self)))
        return inf_error_set (error, INF_ERROR_INVALID, "the lease's id belongs to another node");
      return TRUE;
    }
  inf_pair_make_lease_id (&pair, terms->number, id);
  if (memcmp (id, terms->lease_id, sizeof id) != 0)
    return inf_error_set (error, INF_ERROR_INVALID, "the lease's id does not match its number");
  return TRUE;
}

static void
on_requested (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfLeaseClient *self = g_task_get_source_object (task);
  GError *error = NULL;
  g_autoptr (InfLeaseData) reply = NULL;

  inf_rpc_call_finish (result, &reply, &error);
  /* The host knows of payments that this node's ledger lacks. */
  if (g_error_matches (error, INF_ERROR, INF_ERROR_NO_CREDITS))
    inf_pair_sync_refresh (self->context->pair_sync);
  g_autoptr (InfLease) lease = reply ? inf_lease_from_bytes (reply->data, &error) : NULL;
  gboolean valid = lease
                   && inf_lease_verify (lease, &self->host_key,
                                        inf_keypair_get_public_key (self->context->keypair),
                                        self->request, &error)
                   && check_lease_id (self, inf_lease_get_terms (lease), &error);
  if (!valid)
    {
      g_task_return_error (task, error);
      return;
    }
  self->lease = g_steal_pointer (&lease);
  g_task_return_boolean (task, TRUE);
}

/**
 * inf_lease_client_request_async:
 * @request: from inf_record_new(); the client keeps a reference
 * @cancellable: (nullable)
 *
 * Requests a lease. Succeeds if the host signs terms that match @request.
 */
void
inf_lease_client_request_async (InfLeaseClient *client, InfLeaseRequest *request,
                                GCancellable *cancellable, GAsyncReadyCallback callback,
                                gpointer user_data)
{
  inf_record_unref (client->request);
  client->request = inf_record_ref (request);
  inf_lease_client_call (g_task_new (client, cancellable, callback, user_data),
                         &inf_method_lease_request, request, on_requested);
}

/* Finishes any call that has no finish function of its own. */
gboolean
inf_lease_client_call_finish (InfLeaseClient *client, GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

static void
on_duration_set (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfLeaseClient *self = g_task_get_source_object (task);
  InfLeaseExtension *extension = g_task_get_task_data (task);
  g_autoptr (InfLeaseData) reply = NULL;
  GError *error = NULL;

  inf_rpc_call_finish (result, &reply, &error);
  g_autoptr (InfLease) extended = reply ? inf_lease_from_bytes (reply->data, &error) : NULL;
  if (extended && inf_lease_extend (self->lease, extended, extension->duration_us, &error))
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_error (task, error);
}

/**
 * inf_lease_client_set_duration_async:
 * @client: a client that holds a lease
 * @duration_us: how long the program may run in total
 * @cancellable: (nullable)
 *
 * Asks the host to sign the lease with another duration.
 * Payments are not affected; see inf_lease_client_extend_payment().
 */
void
inf_lease_client_set_duration_async (InfLeaseClient *client, gint64 duration_us,
                                     GCancellable *cancellable, GAsyncReadyCallback callback,
                                     gpointer user_data)
{
  GTask *task = g_task_new (client, cancellable, callback, user_data);
  InfLeaseExtension *extension = g_new0 (InfLeaseExtension, 1);

  memcpy (extension->lease_id, inf_lease_client_get_lease_id (client), sizeof extension->lease_id);
  extension->duration_us = duration_us;
  g_task_set_task_data (task, extension, g_free);
  if (!client->is_foreign)
    {
      inf_lease_client_call (task, &inf_method_lease_extend, extension, on_duration_set);
      return;
    }
  InfPeerId payer;
  inf_peer_id_of_key (&inf_lease_get_terms (client->lease)->submitter, &payer);
  inf_rpc_call_async (client->context->links, &payer, &inf_method_standby_extend, extension,
                      cancellable, on_duration_set, task);
}

static void
on_prepared (GObject *source, GAsyncResult *result, gpointer user_data)
{
  inf_lease_client_stop_polling (g_task_get_source_object (user_data));
  on_reply (source, result, user_data);
}

/**
 * inf_lease_client_prepare_async:
 * @client: a client that holds a lease
 * @prepare: has all files, even if their list is stored; its `list_content_bytes` is 0
 * @cancellable: (nullable)
 *
 * Sends the job's file list, participants and limits. Completes when the host has every file.
 */
void
inf_lease_client_prepare_async (InfLeaseClient *client, const InfLeasePrepare *prepare,
                                GCancellable *cancellable, GAsyncReadyCallback callback,
                                gpointer user_data)
{
  InfLeasePrepare sent = *prepare;

  if (inf_object_is_known (&sent.list))
    sent.list_content_bytes = inf_tree_count_bytes (g_steal_pointer (&sent.files)->files);
  inf_lease_client_start_polling (client);
  inf_lease_client_call (g_task_new (client, cancellable, callback, user_data),
                         &inf_method_lease_prepare, &sent, on_prepared);
}

/**
 * inf_lease_client_check_async:
 * @client: a client whose host has received the input files
 * @cancellable: (nullable)
 *
 * Runs the pre-launch check, in which the host starts its sandbox and pings the job's other nodes.
 */
void
inf_lease_client_check_async (InfLeaseClient *client, GCancellable *cancellable,
                              GAsyncReadyCallback callback, gpointer user_data)
{
  inf_lease_client_call (g_task_new (client, cancellable, callback, user_data),
                         &inf_method_lease_check, inf_lease_client_get_lease_id (client), on_reply);
}

/* Returns: (transfer none) (nullable): the host's reply, valid as long as @result */
const InfLeaseChecked *
inf_lease_client_check_finish (InfLeaseClient *client, GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error) ? g_task_get_task_data (G_TASK (result))
                                                           : NULL;
}

/**
 * inf_lease_client_terminate_async:
 * @cancellable: (nullable)
 *
 * Asks the host to send SIGTERM to the running program. Completes when the program has exited
 * there, or fails if the host is unreachable.
 */
void
inf_lease_client_terminate_async (InfLeaseClient *client, gboolean has_lost_host,
                                  GCancellable *cancellable, GAsyncReadyCallback callback,
                                  gpointer user_data)
{
  InfLeaseTerminate request = { .has_lost_host = has_lost_host };

  memcpy (request.lease_id, inf_lease_client_get_lease_id (client), sizeof request.lease_id);
  inf_lease_client_call (g_task_new (client, cancellable, callback, user_data),
                         &inf_method_lease_terminate, &request, on_reply);
}

/* Returns what the host has reported to this client. */
InfNetworkUse
inf_lease_client_get_network_use (InfLeaseClient *client)
{
  return client->network;
}

/* Returns zeros until the host has confirmed that the lease has stopped. */
InfResourceUse
inf_lease_client_get_resource_use (InfLeaseClient *client)
{
  return client->resources;
}

static void
on_status_sent (GObject *source, GAsyncResult *result, gpointer user_data)
{
  static const InfLeaseUsage unknown = { -1, -1, -1 };
  g_autoptr (InfLeaseClient) self = user_data;
  g_autoptr (InfLeaseUsage) usage = NULL;
  g_autoptr (GError) error = NULL;
  InfLeaseStatus *next = g_steal_pointer (&self->next_status);

  self->is_sending_status = FALSE;
  if (next)
    inf_lease_client_send_status (self, next->progress, next->text, next->controls);
  inf_record_unref (next);
  if (!inf_rpc_call_finish (result, &usage, &error))
    g_debug ("cannot get a job's resource use from %s: %s", self->host_name, error->message);
  g_signal_emit_by_name (self, "usage", usage ? usage : &unknown);
}

/**
 * inf_lease_client_send_status:
 * @progress: 0 to 1, or -1 if unknown
 * @text: (nullable): the program's progress message
 * @controls: (nullable): for the task runner of a batch
 *
 * Sends the job's progress to the host, and emits `usage` with the reply. While an earlier call is
 * pending, only the latest status with @controls is kept, and sent afterwards.
 */
void
inf_lease_client_send_status (InfLeaseClient *client, double progress, const char *text,
                              GBytes *controls)
{
  InfLeaseStatus status = { .progress = progress, .text = (char *)text, .controls = controls };

  if (client->is_sending_status && controls)
    {
      inf_record_unref (client->next_status);
      client->next_status = inf_record_copy (&inf_lease_status_type, &status);
    }
  if (client->is_sending_status)
    return;
  client->is_sending_status = TRUE;
  memcpy (status.lease_id, inf_lease_client_get_lease_id (client), sizeof status.lease_id);
  inf_lease_client_rpc_async (client, &inf_method_job_status, &status, 0, NULL, on_status_sent,
                              g_object_ref (client));
}

static void
on_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfLeaseClient *self = g_task_get_source_object (task);
  g_autoptr (InfLeaseStopped) stopped = NULL;

  if (!inf_lease_client_take_reply (task, result, &stopped))
    return;
  /* A keeper without a bill has lost the host, which may still send one. */
  self->is_stopped = stopped->bill || !self->is_kept;
  inf_network_use_merge (&self->network, stopped->network);
  self->resources = stopped->resources;
  if (stopped->bill)
    {
      g_bytes_unref (self->bill);
      self->bill = g_steal_pointer (&stopped->bill);
    }
  if (stopped->cause)
    {
      inf_cause_set (&self->fault.cause, stopped->cause);
      self->fault.is_over_limit = stopped->is_over_limit;
      self->fault.is_reclaimed = stopped->is_reclaimed;
    }
  g_task_return_boolean (task, TRUE);
}

/**
 * inf_lease_client_stop_async:
 * @client: a client that holds a lease
 * @reason: a one-line message for the host's owner
 * @extra_timeout_us: how much longer than usual to wait for the host
 *
 * Stops the job on the host. Completes when no process is left there and the bill has arrived.
 */
void
inf_lease_client_stop_async (InfLeaseClient *client, const char *reason, gint64 extra_timeout_us,
                             GAsyncReadyCallback callback, gpointer user_data)
{
  InfLeaseStop stop = { .reason = (char *)reason };

  inf_lease_client_stop_paying (client);
  memcpy (stop.lease_id, inf_lease_client_get_lease_id (client), sizeof stop.lease_id);
  inf_lease_client_rpc_async (client, &inf_method_lease_stop, &stop, extra_timeout_us / 1000, NULL,
                              on_stopped, g_task_new (client, NULL, callback, user_data));
}

gboolean
inf_lease_client_is_stopped (InfLeaseClient *client)
{
  return client->is_stopped;
}

/* Returns why the host ended the job, according to its stop reply. */
const InfHostFault *
inf_lease_client_get_fault (InfLeaseClient *client)
{
  return &client->fault;
}
