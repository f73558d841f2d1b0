#include "grid/host/collect/inf-lease-checkpoints.h"

#include "common/inf-blocking.h"
#include "grid/host/collect/inf-checkpoint-dir.h"
#include "grid/host/collect/inf-checkpoint-scan.h"
#include "grid/host/collect/inf-checkpoint-sender.h"
#include "grid/host/run/inf-participants.h"
#include "grid/lease/inf-lease-protocol.h"
#include "grid/runtime/sandbox/inf-sandbox.h"
#include "libinfinity/views/inf-report-filter.h"

#include <string.h>

#define MARKER INF_REPORT_PREFIX "checkpoint\n"
#define MARKER_BYTES (sizeof MARKER - 1)
#define FORWARD_INTERVAL_MS 500
/* How long to wait after SIGTERM for the files to be closed. */
#define INSPECTION_TIMEOUT_US (2 * G_TIME_SPAN_SECOND)
#define INSPECTION_PAUSE_US (200 * G_TIME_SPAN_MILLISECOND)

struct _InfLeaseCheckpoints
{
  GObject parent;

  InfJobContext *context;
  InfLeaseFiles *files;
  InfLeaseFollowers *followers;
  gboolean is_running;
  guint8 tail[MARKER_BYTES]; /* the end of the output so far */
  guint64 restored_bytes;    /* the size of a copy from before a restart */

  /* On the first host. */
  InfCheckpointSender *sender;
  GCancellable *grace; /* NULL before SIGTERM */

  /* On the others. */
  guint forward_timer;
  gboolean must_forward;
  InfCheckpointFiles *replica;
  InfCheckpointFiles *incoming;
  InfRpcCall *call; /* the `checkpoint.replicate` in progress, or NULL */
  guint64 reserved_bytes;
};

G_DEFINE_FINAL_TYPE (InfLeaseCheckpoints, inf_lease_checkpoints, G_TYPE_OBJECT)

static void
inf_lease_checkpoints_finalize (GObject *object)
{
  InfLeaseCheckpoints *self = INF_LEASE_CHECKPOINTS (object);

  inf_lease_checkpoints_stop (self);
  g_clear_object (&self->sender);
  g_clear_object (&self->grace);
  inf_checkpoint_files_free (self->replica);
  g_object_unref (self->files);
  g_object_unref (self->followers);
  inf_job_context_unref (self->context);
  G_OBJECT_CLASS (inf_lease_checkpoints_parent_class)->finalize (object);
}

static void
inf_lease_checkpoints_class_init (InfLeaseCheckpointsClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_lease_checkpoints_finalize;
  g_signal_new ("make-space", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_BOOLEAN, 3, G_TYPE_POINTER, G_TYPE_UINT64, G_TYPE_POINTER);
}

static void
inf_lease_checkpoints_init (InfLeaseCheckpoints *self)
{
}

InfLeaseCheckpoints *
inf_lease_checkpoints_new (InfJobContext *context, InfLeaseFiles *files,
                           InfLeaseFollowers *followers)
{
  InfLeaseCheckpoints *self = g_object_new (INF_TYPE_LEASE_CHECKPOINTS, NULL);

  self->context = inf_job_context_ref (context);
  self->files = g_object_ref (files);
  self->followers = g_object_ref (followers);
  return self;
}

/**
 * inf_lease_checkpoints_restore:
 * @is_interrupted: whether the job's files may not have reached the disk
 *
 * Call this after inf_lease_files_restore().
 */
void
inf_lease_checkpoints_restore (InfLeaseCheckpoints *self, gboolean is_interrupted)
{
  InfLeaseDir *dir = inf_lease_files_get_dir (self->files);

  self->restored_bytes = inf_checkpoint_dir_read_disk_bytes (dir);
  if (is_interrupted)
    inf_checkpoint_dir_mark_torn (dir);
}

static const InfParticipant *
get_first_host (InfLeaseCheckpoints *self)
{
  return inf_lease_files_get_prepare (self->files)
      ->participants->pdata[INF_SANDBOX_FIRST_HOST_INDEX - 1];
}

/* Emits `make-space`. @error must not be %NULL. */
gboolean
inf_lease_checkpoints_make_space (gpointer user_data, guint64 size_bytes, GError **error)
{
  InfLeaseCheckpoints *self = user_data;
  gboolean has_space = FALSE;

  g_signal_emit_by_name (self, "make-space", inf_lease_files_get_prepare (self->files)->lease_id,
                         size_bytes, error, &has_space);
  if (!has_space && !*error)
    inf_error_set (error, INF_ERROR_REFUSED, "the host is shutting down");
  return has_space;
}

/* Call this when the program starts. */
void
inf_lease_checkpoints_start (InfLeaseCheckpoints *self)
{
  const InfLeasePrepare *prepare = inf_lease_files_get_prepare (self->files);

  self->is_running = prepare->checkpoint_files[0] != NULL;
  if (self->is_running && prepare->own_index == INF_SANDBOX_FIRST_HOST_INDEX)
    self->sender = inf_checkpoint_sender_start (self->context, self->files, self->followers,
                                                inf_lease_checkpoints_make_space, self);
}

/* Call this before the program is killed. */
void
inf_lease_checkpoints_stop (InfLeaseCheckpoints *self)
{
  self->is_running = FALSE;
  g_clear_handle_id (&self->forward_timer, g_source_remove);
  if (self->sender)
    inf_checkpoint_sender_stop (self->sender);
}

/* Returns: the space for the copies, which is not part of the job folder */
guint64
inf_lease_checkpoints_get_disk_bytes (InfLeaseCheckpoints *self)
{
  if (self->sender)
    return inf_checkpoint_sender_get_disk_bytes (self->sender);
  return self->reserved_bytes
         + (self->replica ? self->replica->checkpoint->disk_bytes : self->restored_bytes);
}

static void
forward_request (gpointer user_data)
{
  InfLeaseCheckpoints *self = user_data;

  self->forward_timer = 0;
  if (!self->must_forward)
    return;
  if (inf_participant_is_live (self->context, get_first_host (self)))
    inf_rpc_call_async (self->context->links, &get_first_host (self)->peer_id,
                        &inf_method_checkpoint_request,
                        inf_lease_files_get_prepare (self->files)->job_id, NULL, NULL, NULL);
  self->must_forward = FALSE;
  self->forward_timer = g_timeout_add_once (FORWARD_INTERVAL_MS, forward_request, self);
}

/* Looks for `@infinity checkpoint` in the next piece of the output of this host's ranks. Their
 * lines are interleaved, so it need not start a line. */
void
inf_lease_checkpoints_feed (const guint8 *output, gsize size_bytes, gpointer checkpoints)
{
  InfLeaseCheckpoints *self = checkpoints;
  gsize head_bytes = MIN (size_bytes, MARKER_BYTES);
  guint8 seam[2 * MARKER_BYTES];

  if (!self->is_running)
    return;
  memcpy (seam, self->tail, MARKER_BYTES);
  memcpy (seam + MARKER_BYTES, output, head_bytes);
  memcpy (self->tail,
          size_bytes > head_bytes ? output + size_bytes - head_bytes : seam + head_bytes,
          MARKER_BYTES);
  if (!memmem (seam + 1, MARKER_BYTES - 1 + head_bytes, MARKER, MARKER_BYTES)
      && !memmem (output, size_bytes, MARKER, MARKER_BYTES))
    return;
  self->must_forward = !self->sender;
  if (self->sender)
    inf_checkpoint_sender_request (self->sender);
  else if (!self->forward_timer)
    forward_request (self);
}

/* These three take ownership of @call, which comes from a participant of the lease's job. */
void
inf_lease_checkpoints_serve_request (InfLeaseCheckpoints *self, InfRpcCall *call)
{
  if (self->sender)
    inf_checkpoint_sender_request (self->sender);
  inf_rpc_return (call, NULL);
}

void
inf_lease_checkpoints_serve_confirm (InfLeaseCheckpoints *self, InfRpcCall *call)
{
  if (self->is_running)
    inf_rpc_return (call, NULL);
  else
    inf_rpc_return_new_error (call, INF_ERROR_REFUSED, "the job has ended on that host");
}

static void
end_replication (InfLeaseCheckpoints *self, const GError *error)
{
  g_clear_pointer (&self->incoming, inf_checkpoint_files_free);
  self->reserved_bytes = 0;
  if (error)
    inf_rpc_return_error (g_steal_pointer (&self->call), error);
  else
    inf_rpc_return (g_steal_pointer (&self->call), NULL);
}

static void
save_in_thread (gpointer data, GError **error)
{
  const InfLeaseCheckpoints *self = data;

  inf_checkpoint_dir_save (inf_lease_files_get_dir (self->files), self->context->store,
                           self->incoming, error);
}

static void
on_replica_saved (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfLeaseCheckpoints) self = user_data;
  g_autoptr (GError) error = NULL;

  if (g_task_propagate_boolean (G_TASK (result), &error))
    {
      inf_checkpoint_files_free (self->replica);
      self->replica = g_steal_pointer (&self->incoming);
    }
  end_replication (self, error);
}

static void
on_replica_fetched (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfLeaseCheckpoints) self = user_data;
  g_autoptr (GError) error = NULL;

  self->incoming = inf_checkpoint_fetch_finish (result, &error);
  if (!self->incoming)
    {
      end_replication (self, error);
      return;
    }
  inf_blocking_run (save_in_thread, self, NULL, on_replica_saved, g_object_ref (self));
}

void
inf_lease_checkpoints_serve_replicate (InfLeaseCheckpoints *self, InfRpcCall *call)
{
  const InfCheckpointOffer *offer = inf_rpc_get_request (call);
  const InfParticipant *first = get_first_host (self);
  g_autoptr (GError) error = NULL;

  if (!self->is_running || self->sender || self->call
      || !inf_participant_is_live (self->context, first) || !offer->statement
      || !inf_peer_id_equal (inf_rpc_get_peer_id (call), &first->peer_id))
    {
      inf_rpc_return_new_error (call, INF_ERROR_REFUSED, "this host does not expect a checkpoint");
      return;
    }
  g_autoptr (InfCheckpoint) checkpoint
      = inf_checkpoint_verify (offer->statement, &first->peer_id, &error);
  guint64 size_bytes = checkpoint ? checkpoint->disk_bytes + checkpoint->list.size_bytes : 0;
  self->call = call;
  if (!checkpoint
      || (self->replica && checkpoint->generation <= self->replica->checkpoint->generation)
      || !inf_lease_checkpoints_make_space (self, size_bytes, &error))
    {
      end_replication (self, error);
      return;
    }
  self->reserved_bytes = size_bytes;
  inf_checkpoint_fetch_async (
      self->context->files, self->context->store, &first->peer_id, offer->statement, checkpoint,
      inf_lease_files_get_prepare (self->files)->checkpoint_files, inf_rpc_get_cancellable (call),
      NULL, on_replica_fetched, g_object_ref (self));
}

/* @grace: (nullable): cancelled if the host that asked for SIGTERM stops waiting for the program */
void
inf_lease_checkpoints_note_sigterm (InfLeaseCheckpoints *self, GCancellable *grace)
{
  if (!self->grace)
    self->grace = grace ? g_object_ref (grace) : g_cancellable_new ();
}

static gboolean
is_in_grace (InfLeaseCheckpoints *self)
{
  return self->is_running && self->sender && self->grace
         && !g_cancellable_is_cancelled (self->grace);
}

/* A program that exits in its grace period has finished its checkpoint. At any other time, mpiexec
 * may have killed the ranks. */
void
inf_lease_checkpoints_note_exit (InfLeaseCheckpoints *self)
{
  if (is_in_grace (self))
    inf_checkpoint_dir_mark_complete (inf_lease_files_get_dir (self->files), "");
  inf_lease_checkpoints_stop (self);
}

static void
inspect_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  InfLeaseFiles *files = task_data;
  gint64 deadline_us = g_get_monotonic_time () + INSPECTION_TIMEOUT_US;
  g_autofree char *fingerprint = NULL;

  /* Ranks on other hosts may finish later, so the files must be unchanged after a pause. */
  while (g_get_monotonic_time () < deadline_us)
    {
      InfCheckpointScan *scan = inf_checkpoint_scan_new (
          inf_lease_files_get_dir (files), inf_lease_files_get_prepare (files)->checkpoint_files,
          NULL, NULL);
      gboolean is_closed = scan && scan->is_stable && g_hash_table_size (scan->open_paths) == 0;
      gboolean is_same = is_closed && g_strcmp0 (fingerprint, scan->fingerprint) == 0;

      inf_set_string (&fingerprint, is_closed ? g_strdup (scan->fingerprint) : NULL);
      inf_checkpoint_scan_free (scan);
      if (is_same)
        break;
      g_usleep (INSPECTION_PAUSE_US);
    }
  g_task_return_pointer (task, g_steal_pointer (&fingerprint), g_free);
}

static void
on_inspected (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfLeaseCheckpoints *self = g_task_get_source_object (task);
  g_autofree char *fingerprint = g_task_propagate_pointer (G_TASK (result), NULL);

  if (fingerprint && is_in_grace (self))
    inf_checkpoint_dir_mark_complete (inf_lease_files_get_dir (self->files), fingerprint);
  g_task_return_boolean (task, TRUE);
}

/**
 * inf_lease_checkpoints_inspect_async:
 * @callback: called when the remaining processes may be killed; it need not finish the result
 *
 * Records whether the checkpoint files are closed. Call this when the processes that handle SIGTERM
 * have exited.
 */
void
inf_lease_checkpoints_inspect_async (InfLeaseCheckpoints *self, GAsyncReadyCallback callback,
                                     gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (self, NULL, callback, user_data);

  if (!is_in_grace (self))
    {
      g_task_return_boolean (task, TRUE);
      return;
    }
  g_autoptr (GTask) worker = g_task_new (NULL, NULL, on_inspected, g_steal_pointer (&task));
  g_task_set_task_data (worker, self->files, NULL);
  g_task_run_in_thread (worker, inspect_in_thread);
}
