#include "grid/host/inf-host-lease-private.h"

#include "common/inf-clock.h"
#include "common/inf-error.h"
#include "grid/host/inf-host-policy.h"

#include <string.h>
#include <sys/statvfs.h>

/* The life cycle of a lease on the host:
 *
 *  SIGNED ──prepare──▶ STAGING ──files here──▶ READY ──check, exec──▶ RUNNING
 *    │                    │                      │                      │ stop, reclaim,
 *    │                    │                      │                      ▼ unpaid or expired
 *    └────────────────────┴──────────────────────┴───────────────▶ STOPPED ──close──▶ CLOSED
 *
 * A stopped lease retains its outputs and its bill for a day, in case the submitter reconnects. */

G_DEFINE_FINAL_TYPE (InfHostLease, inf_host_lease, G_TYPE_OBJECT)

enum
{
  SIGNAL_CHANGED,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

static void
release_software (InfHostLease *self)
{
  g_clear_object (&self->download);
  g_clear_pointer (&self->software, inf_cached_software_free);
  g_clear_pointer (&self->manifest, inf_manifest_unref);
}

static void
inf_host_lease_finalize (GObject *object)
{
  InfHostLease *self = INF_HOST_LEASE (object);

  g_clear_handle_id (&self->timer, g_source_remove);
  g_clear_handle_id (&self->grace_timer, g_source_remove);
  g_clear_handle_id (&self->notice_timer, g_source_remove);
  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  g_clear_pointer (&self->net_member, inf_job_net_member_leave);
  g_clear_slist (&self->holds, (GDestroyNotify)inf_link_hold_release);
  inf_host_lease_close_internet (self);
  g_clear_object (&self->sandbox);
  inf_host_lease_close_log (self);
  g_clear_pointer (&self->log, inf_lease_log_free);
  release_software (self);
  inf_host_lease_drop_files (self);
  inf_record_unref (self->prepare);
  g_ptr_array_unref (self->stop_waiters);
  g_clear_pointer (&self->meter, inf_meter_host_free);
  g_clear_pointer (&self->last_voucher, g_bytes_unref);
  g_clear_pointer (&self->lease, inf_lease_unref);
  g_clear_pointer (&self->submitter, inf_endpoint_unref);
  g_free (self->submitter_name);
  g_free (self->end_reason);
  g_free (self->progress_text);
  g_clear_pointer (&self->context, inf_job_context_unref);
  G_OBJECT_CLASS (inf_host_lease_parent_class)->finalize (object);
}

static void
inf_host_lease_class_init (InfHostLeaseClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_host_lease_finalize;
  signals[SIGNAL_CHANGED] = g_signal_new ("changed", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST,
                                          0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  g_signal_new ("inputs-fetched", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, G_TYPE_POINTER);
}

static void
inf_host_lease_init (InfHostLease *self)
{
  self->cancellable = g_cancellable_new ();
  self->log_fd = -1;
  self->progress_fraction = -1;
  self->stop_waiters = g_ptr_array_new_with_free_func (g_object_unref);
  self->prepare = inf_record_new (&inf_lease_prepare_type);
}

/**
 * inf_host_lease_new:
 * @lease: a lease that this node has signed
 * @submitter: the endpoint from which input files are downloaded
 * @submitter_name: shown to the owner
 *
 * Returns: (transfer full): a lease that ends automatically if it is not used or not paid
 */
InfHostLease *
inf_host_lease_new (InfJobContext *context, InfLease *lease, InfEndpoint *submitter,
                    const char *submitter_name)
{
  InfHostLease *self = g_object_new (INF_TYPE_HOST_LEASE, NULL);

  self->context = inf_job_context_ref (context);
  self->staged = inf_store_pins_new (context->store);
  self->lease = inf_lease_ref (lease);
  self->submitter = inf_endpoint_ref (submitter);
  self->submitter_name = g_strdup (submitter_name);
  self->granted_boottime_us = inf_clock_get_boottime_us ();
  self->boot_unix_us = inf_clock_get_boot_unix_us ();
  self->since_unix_us = inf_lease_get_terms (lease)->signed_unix_us;
  self->meter = inf_meter_host_new (lease);
  inf_meter_host_expect (self->meter, g_get_monotonic_time (), 0);
  inf_host_lease_arm_timer (self);
  return self;
}

InfLease *
inf_host_lease_get_lease (InfHostLease *lease)
{
  return lease->lease;
}

const guint8 *
inf_host_lease_get_id (InfHostLease *lease)
{
  return inf_lease_get_terms (lease->lease)->lease_id;
}

InfHostLeaseState
inf_host_lease_get_state (InfHostLease *lease)
{
  return lease->state;
}

const char *
inf_host_lease_get_submitter_name (InfHostLease *lease)
{
  return lease->submitter_name;
}

/**
 * inf_host_lease_get_program:
 *
 * Returns: (transfer none): the program's name, or "" before `lease.prepare`
 */
const char *
inf_host_lease_get_program (InfHostLease *lease)
{
  return lease->prepare->program_name;
}

/**
 * inf_host_lease_list_hosts:
 *
 * Returns: (transfer container) (element-type InfPeerId): all hosts of the job, starting with the
 *   host of rank 0; empty before `lease.prepare`
 */
GPtrArray *
inf_host_lease_list_hosts (InfHostLease *lease)
{
  GPtrArray *participants = lease->prepare->participants;
  GPtrArray *hosts = g_ptr_array_new ();

  for (guint i = 0; participants && i < participants->len; i++)
    {
      InfLeaseParticipant *each = participants->pdata[i];

      if (each->index != INF_SANDBOX_SUBMITTER_INDEX)
        g_ptr_array_add (hosts, &each->peer_id);
    }
  return hosts;
}

/* Returns the job's progress from 0 to 1, or -1 if it is unknown. */
double
inf_host_lease_get_progress (InfHostLease *lease)
{
  return lease->progress_fraction;
}

const char *
inf_host_lease_get_progress_text (InfHostLease *lease)
{
  return lease->progress_text ? lease->progress_text : "";
}

/* Records the job's progress. It changes too often to emit `changed`. */
void
inf_host_lease_set_status (InfHostLease *lease, const InfLeaseStatus *status)
{
  lease->progress_fraction = status->progress;
  g_free (lease->progress_text);
  lease->progress_text = g_strdup (status->text);
}

guint64
inf_host_lease_get_earned_ucredits (InfHostLease *lease)
{
  return inf_meter_host_get_earned_ucredits (lease->meter, g_get_monotonic_time ());
}

/**
 * inf_host_lease_get_end_reason:
 *
 * Returns: (transfer none): why this host ended the lease, or "" if it did not
 */
const char *
inf_host_lease_get_end_reason (InfHostLease *lease)
{
  return lease->end_reason ? lease->end_reason : "";
}

gint64
inf_host_lease_get_ended_unix_us (InfHostLease *lease)
{
  return lease->ended_unix_us;
}

/* Returns when the lease was granted, corrected for clock steps that occurred before it ended. */
gint64
inf_host_lease_get_since_unix_us (InfHostLease *lease)
{
  if (lease->ended_unix_us == 0)
    lease->since_unix_us += inf_clock_take_step_us (&lease->boot_unix_us);
  return lease->since_unix_us;
}

/**
 * inf_host_lease_dup_job_path:
 *
 * Returns: (transfer full) (nullable): the job directory, or %NULL if there is none
 */
char *
inf_host_lease_dup_job_path (InfHostLease *lease)
{
  return lease->dir ? g_strdup (inf_lease_dir_get_job_path (lease->dir)) : NULL;
}

/**
 * inf_host_lease_get_disk_bytes:
 *
 * Returns: the disk usage at the last scan, or the expected usage while files are being staged
 */
guint64
inf_host_lease_get_disk_bytes (InfHostLease *lease)
{
  return lease->disk_bytes
         + (lease->download ? inf_software_download_get_disk_bytes (lease->download) : 0);
}

/* Records the lease's measured disk usage. The value is ignored until the input files are in
 * place, because until then the size that the submitter declared is the better estimate. */
void
inf_host_lease_set_disk_bytes (InfHostLease *lease, guint64 disk_bytes)
{
  if (lease->state > INF_HOST_LEASE_STAGING)
    lease->disk_bytes = disk_bytes;
}

/**
 * inf_host_lease_get_pid:
 *
 * Returns: the id of the process that is the ancestor of all of the lease's processes, or 0 if
 *   there is none
 */
gint64
inf_host_lease_get_pid (InfHostLease *lease)
{
  return lease->sandbox ? inf_sandbox_get_pid (lease->sandbox) : 0;
}

gboolean
inf_host_lease_holds_slots (InfHostLease *lease)
{
  return lease->state < INF_HOST_LEASE_STOPPED;
}

/**
 * inf_host_lease_is_collecting:
 *
 * Returns: whether the submitter is waiting for the list of output files
 */
gboolean
inf_host_lease_is_collecting (InfHostLease *lease)
{
  return lease->n_collecting > 0;
}

/**
 * inf_host_lease_submitter_gone:
 *
 * Handles a submitter that has left the grid or died. A running job continues for as long as it is
 * paid. A job that has not started is ended.
 */
void
inf_host_lease_submitter_gone (InfHostLease *lease)
{
  if (lease->state < INF_HOST_LEASE_STOPPED && !inf_meter_host_is_started (lease->meter))
    inf_host_lease_end_async (lease, "the submitter is no longer in the grid", NULL, NULL);
}

gboolean
inf_host_lease_is_submitter (InfHostLease *lease, const InfPeerId *peer_id)
{
  return inf_peer_id_equal (inf_endpoint_get_peer_id (lease->submitter), peer_id);
}

/**
 * inf_host_lease_runs_with:
 *
 * Returns: whether @lease is running the job @job_id and @peer_id is a participant of that job
 */
gboolean
inf_host_lease_runs_with (InfHostLease *lease, const guint8 *job_id, const InfPeerId *peer_id)
{
  if (lease->state != INF_HOST_LEASE_RUNNING
      || memcmp (lease->prepare->job_id, job_id, sizeof lease->prepare->job_id) != 0)
    return FALSE;
  for (guint i = 0; i < lease->prepare->participants->len; i++)
    {
      const InfLeaseParticipant *each = lease->prepare->participants->pdata[i];

      if (inf_peer_id_equal (&each->peer_id, peer_id))
        return TRUE;
    }
  return FALSE;
}

void
inf_host_lease_set_state (InfHostLease *lease, InfHostLeaseState state)
{
  lease->state = state;
  inf_host_lease_accrue (lease);
  inf_meter_host_note_progress (lease->meter, g_get_monotonic_time ());
  g_signal_emit (lease, signals[SIGNAL_CHANGED], 0);
}

/* If this host has ended the lease, answers @call with the reason and returns %TRUE. */
gboolean
inf_host_lease_refuse_if_ended (InfHostLease *lease, InfRpcCall *call)
{
  if (lease->end_reason)
    inf_rpc_return_new_error (call, INF_ERROR_DECLINED, "%s", lease->end_reason);
  return lease->end_reason != NULL;
}

static void
finish_stop (InfHostLease *self)
{
  g_autoptr (GPtrArray) waiters = g_steal_pointer (&self->stop_waiters);

  self->stop_waiters = g_ptr_array_new_with_free_func (g_object_unref);
  self->is_stopping = FALSE;
  release_software (self);
  if (self->state < INF_HOST_LEASE_STOPPED)
    self->offered_us = g_get_monotonic_time ();
  inf_meter_host_finish (self->meter, g_get_monotonic_time ());
  if (self->ended_unix_us == 0)
    {
      self->since_unix_us += inf_clock_take_step_us (&self->boot_unix_us);
      self->ended_unix_us = g_get_real_time ();
    }
  if (self->state < INF_HOST_LEASE_STOPPED)
    inf_host_lease_set_state (self, INF_HOST_LEASE_STOPPED);
  inf_host_lease_arm_timer (self);
  for (guint i = 0; i < waiters->len; i++)
    g_task_return_boolean (waiters->pdata[i], TRUE);
}

static void
on_sandbox_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostLease) self = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_sandbox_stop_finish (INF_SANDBOX (source), result, &error))
    g_warning ("cannot stop the sandbox of a lease: %s", error->message);
  finish_stop (self);
}

/**
 * inf_host_lease_end_async:
 * @reason: (nullable): why this host ends the lease; %NULL if the submitter requested it
 * @callback: called after all of the lease's processes have ended
 */
void
inf_host_lease_end_async (InfHostLease *lease, const char *reason, GAsyncReadyCallback callback,
                          gpointer user_data)
{
  if (reason && !lease->end_reason && lease->state < INF_HOST_LEASE_STOPPED)
    lease->end_reason = g_strdup (reason);
  g_ptr_array_add (lease->stop_waiters, g_task_new (lease, NULL, callback, user_data));
  if (lease->is_stopping)
    return;
  lease->is_stopping = TRUE;
  g_clear_handle_id (&lease->grace_timer, g_source_remove);
  g_clear_handle_id (&lease->notice_timer, g_source_remove);
  inf_meter_host_stop_clock (lease->meter, g_get_monotonic_time ());
  inf_host_lease_accrue (lease);
  g_cancellable_cancel (lease->cancellable);
  if (lease->download)
    inf_software_download_cancel (lease->download);
  g_clear_pointer (&lease->net_member, inf_job_net_member_leave);
  g_clear_slist (&lease->holds, (GDestroyNotify)inf_link_hold_release);
  inf_host_lease_close_internet (lease);
  /* Closing a channel without an exit status shows the submitter that the host ended the job. */
  if (reason && lease->channel)
    inf_link_channel_close (lease->channel);
  if (lease->sandbox)
    inf_sandbox_stop_async (lease->sandbox, NULL, on_sandbox_stopped, g_object_ref (lease));
  else
    finish_stop (lease);
}

gboolean
inf_host_lease_end_finish (InfHostLease *lease, GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

static gboolean
on_grace_over (gpointer user_data)
{
  InfHostLease *self = user_data;

  self->grace_timer = 0;
  inf_host_lease_end_async (self, self->end_reason, NULL, NULL);
  return G_SOURCE_REMOVE;
}

/* Called when one host has finished checkpointing. An error counts as finished too, because
 * there is no point in waiting for an unreachable host. */
static void
on_host_saved (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostLease) self = user_data;

  if (--self->n_saving == 0 && !self->is_stopping && self->state < INF_HOST_LEASE_STOPPED)
    inf_host_lease_end_async (self, self->end_reason, NULL, NULL);
}

/* Sends SIGTERM to the job's ranks on this host, and asks the other hosts to do the same. The
 * job cannot continue without this host, and all ranks must take part in a checkpoint. */
static void
terminate_on_all_hosts (InfHostLease *self)
{
  const InfLeasePrepare *prepare = self->prepare;

  self->n_saving = 1;
  for (guint i = 0; self->state == INF_HOST_LEASE_RUNNING && i < prepare->participants->len; i++)
    {
      const InfLeaseParticipant *other = prepare->participants->pdata[i];

      if (other->index == prepare->own_index || other->index == INF_SANDBOX_SUBMITTER_INDEX)
        continue;
      g_autoptr (InfEndpoint) endpoint
          = inf_endpoint_new (&other->peer_id, (const char *const *)other->addresses);
      self->n_saving++;
      inf_rpc_call_async (self->context->links, endpoint, &inf_method_lease_notice, prepare->job_id,
                          self->cancellable, on_host_saved, g_object_ref (self));
    }
  inf_sandbox_terminate_async (self->sandbox, on_host_saved, g_object_ref (self));
}

/**
 * inf_host_lease_withdraw_async:
 * @reason: why the owner reclaims the machine; sent to the submitter
 * @notice_s: the grace period; if called repeatedly, the earliest deadline applies
 * @callback: called after all of the lease's processes have ended; finish with
 *   inf_host_lease_end_finish()
 *
 * Ends the lease like inf_host_lease_end_async(), but first sends SIGTERM on all of the job's
 * hosts, so that the program can write a checkpoint.
 */
void
inf_host_lease_withdraw_async (InfHostLease *lease, const char *reason, guint notice_s,
                               GAsyncReadyCallback callback, gpointer user_data)
{
  gint64 end_us = g_get_monotonic_time () + (gint64)notice_s * G_USEC_PER_SEC;

  /* The program has already exited, so do not report a reason that would fail the attempt. */
  if (lease->state == INF_HOST_LEASE_RUNNING && !lease->channel)
    {
      inf_host_lease_end_async (lease, NULL, callback, user_data);
      return;
    }
  if (!lease->sandbox || lease->is_stopping || lease->state >= INF_HOST_LEASE_STOPPED)
    {
      inf_host_lease_end_async (lease, reason, callback, user_data);
      return;
    }
  g_ptr_array_add (lease->stop_waiters, g_task_new (lease, NULL, callback, user_data));
  if (lease->grace_timer == 0)
    terminate_on_all_hosts (lease);
  else if (lease->grace_end_us <= end_us)
    return;
  if (!lease->end_reason)
    lease->end_reason = g_strdup (reason);
  g_clear_handle_id (&lease->grace_timer, g_source_remove);
  lease->grace_timer = g_timeout_add (notice_s * 1000, on_grace_over, lease);
  lease->grace_end_us = end_us;
}

static void
on_terminated (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfRpcCall *call = user_data;

  inf_sandbox_terminate_finish (INF_SANDBOX (source), result, NULL);
  inf_rpc_return (call, NULL);
}

/**
 * inf_host_lease_terminate:
 * @call: (transfer full): the request, which is answered after the program has exited, or at once
 *   if the program is not running
 *
 * Sends SIGTERM to the program.
 */
void
inf_host_lease_terminate (InfHostLease *lease, InfRpcCall *call)
{
  if (lease->sandbox && !lease->is_stopping)
    inf_sandbox_terminate_async (lease->sandbox, on_terminated, call);
  else
    inf_rpc_return (call, NULL);
}

static void
on_stopped_for_call (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfHostLease *self = INF_HOST_LEASE (source);
  InfRpcCall *call = user_data;
  InfLeaseStopped stopped = { .bill = inf_host_lease_make_bill (self), .reason = self->end_reason };

  inf_rpc_return (call, &stopped);
  g_bytes_unref (stopped.bill);
}

/**
 * inf_host_lease_stop:
 * @call: (transfer full): the `lease.stop` request, which is answered with the bill after all
 *   processes have ended
 */
void
inf_host_lease_stop (InfHostLease *lease, InfRpcCall *call)
{
  struct statvfs disk;

  /* A full disk is the host's fault, not the program's, so the job may be retried elsewhere. */
  if (lease->dir && !lease->end_reason
      && statvfs (inf_lease_dir_get_job_path (lease->dir), &disk) == 0 && disk.f_blocks > 0
      && disk.f_bavail == 0)
    lease->end_reason = g_strdup ("its disk is full");
  inf_host_lease_end_async (lease, NULL, on_stopped_for_call, call);
}

const char *
inf_host_lease_state_to_text (InfHostLeaseState state)
{
  static const char *const texts[]
      = { "leased", "staging", "ready", "running", "stopping", "closed" };

  return texts[state];
}

static gboolean
on_notice_over (gpointer user_data)
{
  InfHostLease *self = user_data;

  self->notice_timer = 0;
  inf_host_lease_end_async (
      self, "another host of the job announced that it would stop, but did not", NULL, NULL);
  return G_SOURCE_REMOVE;
}

/**
 * inf_host_lease_handle_notice:
 * @call: (transfer full): a notice from another host of the job, saying that its owner is stopping
 *   the job there
 *
 * Sends SIGTERM to the program, like inf_host_lease_terminate(). From then on, infinity-tee (the
 * wrapper around each rank) hides the exit of this host's ranks from mpiexec. The job could
 * therefore hang if the other host does not stop, so a timer ends the lease.
 */
void
inf_host_lease_handle_notice (InfHostLease *lease, InfRpcCall *call)
{
  if (!lease->notice_timer && !lease->is_stopping && lease->state < INF_HOST_LEASE_STOPPED)
    {
      g_autofree char *name
          = inf_links_dup_peer_name (lease->context->links, inf_rpc_get_peer_id (call));

      g_message ("terminating a job because another of its hosts (%s) is stopping", name);
      lease->notice_timer
          = g_timeout_add_seconds (2 * INF_HOST_POLICY_MAX_NOTICE_S, on_notice_over, lease);
    }
  inf_host_lease_terminate (lease, call);
}
