#include "grid/host/inf-host-service.h"

#include "common/inf-error.h"
#include "grid/host/inf-lease-calls.h"

#include <string.h>

G_DEFINE_FINAL_TYPE (InfHostService, inf_host_service, G_TYPE_OBJECT)

static void
inf_host_service_finalize (GObject *object)
{
  InfHostService *self = INF_HOST_SERVICE (object);

  inf_host_admission_free (self->admission);
  g_object_unref (self->leases);
  G_OBJECT_CLASS (inf_host_service_parent_class)->finalize (object);
}

static void
inf_host_service_class_init (InfHostServiceClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_host_service_finalize;
}

static void
inf_host_service_init (InfHostService *self)
{
}

static void
on_ping (InfRpcCall *call, gpointer request, gpointer user_data)
{
  inf_rpc_return (call, NULL);
}

/* Returns: (transfer none) (nullable): the last other lease that began to get the same files */
static InfLeaseFiles *
find_leader (InfHostService *self, InfHostLease *lease, const InfLeasePrepare *prepare)
{
  InfLeaseFiles *leader = NULL;

  for (guint i = 0; i < self->leases->all->len; i++)
    {
      InfLeaseFiles *other = inf_host_lease_get_parts (self->leases->all->pdata[i])->files;

      if (inf_lease_files_is_leading (other, inf_host_lease_get_tenant (lease), prepare)
          && (!leader || inf_lease_files_began_after (other, leader)))
        leader = other;
    }
  return leader;
}

static void
on_prepare (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfHostService *self = user_data;
  const InfLeasePrepare *prepare = request;
  guint64 input_bytes = inf_lease_prepare_count_bytes (prepare);
  g_autoptr (GError) error = NULL;
  InfHostLease *lease = inf_lease_table_find_for (self->leases, call, prepare->lease_id);

  if (!lease)
    return;
  gboolean mounts_inputs
      = prepare->mounts_inputs && inf_host_admission_can_mount_inputs (self->admission);
  /* Inputs that are shared with a leader must not count twice. */
  if (!(mounts_inputs && input_bytes <= inf_host_disk_get_job_limit (self->leases->disk)
        && find_leader (self, lease, prepare))
      && !inf_host_disk_make_space (self->leases->disk, lease, input_bytes, &error))
    {
      inf_rpc_return_error (call, error);
      return;
    }
  const InfSoftwareLimits limits = {
    .can_overlay = inf_host_admission_can_overlay (self->admission),
    .mounts_inputs = mounts_inputs,
    .service = G_OBJECT (self->leases->disk),
    .get_space_bytes = inf_host_disk_get_software_space,
    .input_bytes = input_bytes,
    .memory_bytes = inf_host_lease_get_terms (lease)->memory_bytes,
    .may_roll_back = inf_host_lease_get_array_id (lease) != NULL,
  };
  inf_lease_serve_prepare (lease, call, &limits, find_leader (self, lease, prepare));
}

typedef enum
{
  PAYER_ONLY,
  PAYER_OR_READER,
} Callers;

/* A method that concerns only the lease that its request names. */
typedef struct
{
  const InfRpcMethod *method;
  void (*serve) (InfHostLease *lease, InfRpcCall *call);
  Callers callers;
  InfHostService *service;
} LeaseMethod;

static void
on_lease_call (InfRpcCall *call, gpointer request, gpointer user_data)
{
  const LeaseMethod *method = user_data;
  InfLeaseTable *leases = method->service->leases;
  const guint8 *id = ((InfLeaseRef *)request)->lease_id;
  const InfDeletedLease *deleted
      = method->method == &inf_method_lease_stop
            ? inf_deleted_leases_lookup (leases->deleted, id, inf_rpc_get_peer_id (call))
            : NULL;

  if (deleted)
    {
      inf_rpc_return (call, &deleted->stopped);
      return;
    }
  InfHostLease *lease = method->callers == PAYER_OR_READER
                            ? inf_lease_table_find_to_read (leases, call, id)
                            : inf_lease_table_find_for (leases, call, id);
  if (lease)
    method->serve (lease, call);
}

/* All failures look alike, so that outsiders cannot learn which leases exist. */
static void
on_admit (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfHostService *self = user_data;
  g_autoptr (InfLeaseTicket) ticket
      = inf_lease_ticket_verify (((InfLeaseData *)request)->data, inf_rpc_get_peer_id (call), NULL);
  gboolean is_admitted = FALSE;

  if (ticket)
    is_admitted = inf_lease_table_admit (self->leases, ticket);
  if (is_admitted)
    inf_rpc_return (call, NULL);
  else
    inf_rpc_return_new_error (call, INF_ERROR_NOT_FOUND, "no such lease");
}

static void
on_notice (InfRpcCall *call, gpointer request, gpointer user_data)
{
  g_autoptr (GPtrArray) leases = inf_lease_table_list (INF_HOST_SERVICE (user_data)->leases);
  const guint8 *job_id = ((InfJobRef *)request)->job_id;

  for (guint i = 0; i < leases->len; i++)
    if (inf_host_lease_runs_with (leases->pdata[i], job_id, inf_rpc_get_peer_id (call)))
      {
        inf_host_lease_note_notice (leases->pdata[i], inf_rpc_get_peer_id (call));
        inf_lease_serve_notice (leases->pdata[i], call);
        return;
      }
  inf_rpc_return_new_error (call, INF_ERROR_NOT_FOUND,
                            "the sender is not a participant of a job with this id on this host");
}

/* The last lease of a job belongs to its latest attempt. */
static void
on_heartbeat (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfHostService *self = user_data;
  const InfJobHeartbeat *heartbeat = request;

  for (guint i = self->leases->all->len; i-- > 0;)
    {
      InfHostLease *lease = self->leases->all->pdata[i];

      if (inf_host_lease_is_payer (lease, &heartbeat->submitter)
          && memcmp (inf_host_lease_get_terms (lease)->job_id, heartbeat->job_id,
                     sizeof heartbeat->job_id)
                 == 0)
        {
          inf_lease_heartbeat_serve (inf_host_lease_get_parts (lease)->heartbeat, call);
          return;
        }
    }
  inf_rpc_return_new_error (call, INF_ERROR_NOT_FOUND, "no such job");
}

/* A method that another host of a running job calls. Its request starts with the job's id. */
typedef struct
{
  const InfRpcMethod *method;
  void (*serve) (InfLeaseCheckpoints *checkpoints, InfRpcCall *call);
  InfHostService *service;
} CheckpointMethod;

static void
on_checkpoint_call (InfRpcCall *call, gpointer request, gpointer user_data)
{
  const CheckpointMethod *method = user_data;
  GPtrArray *leases = method->service->leases->all;

  for (guint i = 0; i < leases->len; i++)
    if (inf_host_lease_runs_with (leases->pdata[i], ((InfJobRef *)request)->job_id,
                                  inf_rpc_get_peer_id (call)))
      {
        method->serve (inf_host_lease_get_parts (leases->pdata[i])->checkpoints, call);
        return;
      }
  inf_rpc_return_new_error (call, INF_ERROR_NOT_FOUND, "the job is not running on that host");
}

static void
on_status (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfHostService *self = user_data;
  const InfLeaseStatus *status = request;
  InfHostLease *lease = inf_lease_table_find_to_read (self->leases, call, status->lease_id);

  if (!lease)
    return;
  inf_host_lease_set_status (lease, status);
  if (self->report_usage)
    self->report_usage (lease, call, self->report_usage_data);
  else
    inf_rpc_return_new_error (call, INF_ERROR_UNSUPPORTED, "this host does not measure its jobs");
}

static void
on_close (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfHostLease *lease = inf_lease_table_lookup (INF_HOST_SERVICE (user_data)->leases,
                                                ((InfLeaseRef *)request)->lease_id);

  /* An unknown lease is closed already, or was not paid before this node restarted. */
  if (lease && inf_host_lease_is_payer (lease, inf_rpc_get_peer_id (call)))
    inf_lease_serve_close (lease, call);
  else
    inf_rpc_return (call, NULL);
}

static void
on_release (InfRpcCall *call, gpointer request, gpointer user_data)
{
  InfHostService *self = user_data;
  const guint8 *job_id = ((InfJobRef *)request)->job_id;

  inf_lease_table_release_unused (self->leases, inf_rpc_get_peer_id (call), job_id);
  inf_rpc_return (call, NULL);
}

static void
on_exec (InfLinkIncoming *incoming, gpointer user_data)
{
  InfHostService *self = user_data;
  g_autoptr (GError) error = NULL;
  InfLeaseRef *header
      = inf_message_decode (&inf_lease_ref_type, inf_link_incoming_get_header (incoming), &error);
  InfHostLease *lease = header ? inf_lease_table_lookup (self->leases, header->lease_id) : NULL;

  inf_record_unref (header);
  if (lease && inf_host_lease_is_payer (lease, inf_link_incoming_get_peer_id (incoming))
      && inf_host_admission_check_pays (self->admission, inf_host_lease_get_tenant (lease), &error))
    {
      inf_lease_serve_exec (lease, incoming);
      return;
    }
  if (!error)
    g_set_error (&error, INF_ERROR, INF_ERROR_NOT_FOUND, "no such lease");
  inf_link_incoming_reject (incoming, error);
}

/**
 * inf_host_service_new:
 *
 * Returns: (transfer full): a service that refuses all jobs until inf_host_admission_set_policy()
 * is called
 */
InfHostService *
inf_host_service_new (InfJobContext *context)
{
  static const struct
  {
    const InfRpcMethod *method;
    InfRpcHandler func;
  } methods[] = {
    { &inf_method_lease_prepare, on_prepare }, { &inf_method_lease_admit, on_admit },
    { &inf_method_lease_close, on_close },     { &inf_method_lease_release, on_release },
    { &inf_method_lease_notice, on_notice },   { &inf_method_host_ping, on_ping },
    { &inf_method_job_status, on_status },     { &inf_method_lease_heartbeat, on_heartbeat },
  };
  InfHostService *self = g_object_new (INF_TYPE_HOST_SERVICE, NULL);
  const LeaseMethod lease_methods[] = {
    { &inf_method_lease_progress, inf_lease_serve_progress, PAYER_OR_READER, self },
    { &inf_method_lease_check, inf_lease_serve_check, PAYER_ONLY, self },
    { &inf_method_lease_pay, inf_lease_serve_pay, PAYER_ONLY, self },
    { &inf_method_lease_follow, inf_lease_serve_follow, PAYER_OR_READER, self },
    { &inf_method_lease_browse, inf_lease_serve_browse, PAYER_OR_READER, self },
    { &inf_method_lease_terminate, inf_lease_serve_terminate, PAYER_OR_READER, self },
    { &inf_method_lease_stop, inf_lease_serve_stop, PAYER_OR_READER, self },
    { &inf_method_lease_outputs, inf_lease_serve_outputs, PAYER_OR_READER, self },
    { &inf_method_lease_lookups, inf_lease_serve_lookups, PAYER_OR_READER, self },
    { &inf_method_lease_savepoint, inf_lease_serve_savepoint, PAYER_OR_READER, self },
  };
  const CheckpointMethod checkpoint_methods[] = {
    { &inf_method_checkpoint_request, inf_lease_checkpoints_serve_request, self },
    { &inf_method_checkpoint_confirm, inf_lease_checkpoints_serve_confirm, self },
    { &inf_method_checkpoint_replicate, inf_lease_checkpoints_serve_replicate, self },
  };

  self->gpus = context->gpus;
  self->leases = inf_lease_table_new (context);
  self->admission = inf_host_admission_new (context, self->leases);
  for (guint i = 0; i < G_N_ELEMENTS (methods); i++)
    inf_rpc_add_handler (context->links, methods[i].method, methods[i].func, self, NULL);
  for (guint i = 0; i < G_N_ELEMENTS (lease_methods); i++)
    inf_rpc_add_handler (context->links, lease_methods[i].method, on_lease_call,
                         g_memdup2 (&lease_methods[i], sizeof (LeaseMethod)), g_free);
  for (guint i = 0; i < G_N_ELEMENTS (checkpoint_methods); i++)
    inf_rpc_add_handler (context->links, checkpoint_methods[i].method, on_checkpoint_call,
                         g_memdup2 (&checkpoint_methods[i], sizeof (CheckpointMethod)), g_free);
  inf_links_add_service (context->links, INF_SERVICE_EXEC, on_exec, self, NULL);
  return self;
}

/* @func: (nullable): measures a lease for its submitter */
void
inf_host_service_set_usage_func (InfHostService *service, InfLeaseUsageFunc func,
                                 gpointer user_data)
{
  service->report_usage = func;
  service->report_usage_data = user_data;
}

/**
 * inf_host_service_end_all_async:
 * @code: sent to the submitters
 * @callback: called after the processes of all leases have ended
 */
void
inf_host_service_end_all_async (InfHostService *service, InfCauseCode code,
                                GAsyncReadyCallback callback, gpointer user_data)
{
  inf_lease_table_withdraw_async (service->leases, service->leases->all, code,
                                  inf_host_admission_get_policy (service->admission)->notice_s,
                                  callback, user_data);
}

/* A shutdown that waits for submitters to close their leases. */
typedef struct
{
  GTask *task;
  InfLeaseTable *leases;
  guint timeout_ms;
  guint timer;
  gboolean has_extended_timeout;
} Shutdown;

static void
complete_shutdown (Shutdown *self)
{
  g_autoptr (GTask) task = self->task;

  g_clear_handle_id (&self->timer, g_source_remove);
  g_signal_handlers_disconnect_by_data (self->leases, self);
  g_free (self);
  g_task_return_boolean (task, TRUE);
}

static void
check_shutdown (Shutdown *self)
{
  if (inf_lease_table_count_active (self->leases) == 0 || self->timeout_ms == 0)
    complete_shutdown (self);
}

static gboolean
is_collecting (InfHostLease *lease)
{
  return inf_lease_collector_is_running (inf_host_lease_get_parts (lease)->collector);
}

/* Stops waiting for submitters, and abandons the leases that are not saved. The timeout is extended
 * once if this host is still hashing output files. */
static gboolean
on_close_timeout (gpointer user_data)
{
  Shutdown *self = user_data;
  g_autoptr (GPtrArray) leases = inf_lease_table_list (self->leases);

  self->has_extended_timeout
      = !self->has_extended_timeout && inf_lease_table_has (self->leases, is_collecting);
  if (self->has_extended_timeout)
    return G_SOURCE_CONTINUE;
  self->timer = 0;
  for (guint i = 0; i < leases->len; i++)
    if (inf_host_lease_get_state (leases->pdata[i]) == INF_HOST_LEASE_STOPPED
        && !inf_host_lease_is_saved (leases->pdata[i]))
      inf_host_lease_handle (leases->pdata[i], INF_LEASE_ON_CLOSE);
  complete_shutdown (self);
  return G_SOURCE_REMOVE;
}

static void
on_all_ended (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Shutdown *self = user_data;

  self->timer = g_timeout_add (self->timeout_ms, on_close_timeout, self);
  g_signal_connect_swapped (self->leases, "removed", G_CALLBACK (check_shutdown), self);
  check_shutdown (self);
}

/**
 * inf_host_service_shutdown_async:
 * @service: must no longer be granting leases
 * @code: sent to the submitters
 * @timeout_ms: how long submitters have to download outputs and close their leases; 0 does not
 *   wait, and they can settle after a restart
 * @callback: called after all processes have ended and all leases are closed, saved or abandoned
 */
void
inf_host_service_shutdown_async (InfHostService *service, InfCauseCode code, guint timeout_ms,
                                 GAsyncReadyCallback callback, gpointer user_data)
{
  const Shutdown shutdown
      = { g_task_new (service, NULL, callback, user_data), service->leases, timeout_ms };

  /* Give programs the shortest grace period, because a system shutdown or suspend will not wait
   * longer. */
  inf_lease_table_withdraw_async (service->leases, service->leases->all, code,
                                  INF_HOST_POLICY_MIN_NOTICE_S, on_all_ended,
                                  g_memdup2 (&shutdown, sizeof shutdown));
}
