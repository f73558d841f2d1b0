#include "grid/host/inf-lease-calls.h"

#include "common/inf-fd.h"
#include "grid/host/collect/inf-live-files.h"
#include "grid/host/run/inf-participants.h"
#include "grid/lease/inf-price.h"
#include "grid/runtime/gpu/inf-gpu-driver-check.h"

#include <string.h>

#define GOSSIP_POLL_MS 20

/* A call that waits for one of the lease's parts. It keeps the lease, and so all parts, alive. */
typedef struct
{
  InfHostLease *lease;
  InfRpcCall *call;
  int folder_fd; /* for a call that works on the files of a running job; otherwise -1 */
} Pending;

static Pending *
pending_new (InfHostLease *lease, InfRpcCall *call)
{
  return g_memdup2 (&(Pending){ g_object_ref (lease), call, -1 }, sizeof (Pending));
}

static void
pending_free (Pending *pending)
{
  g_object_unref (pending->lease);
  inf_fd_clear (&pending->folder_fd);
  g_free (pending);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Pending, pending_free)

static void
reply_or_fail (InfRpcCall *call, gconstpointer reply, const GError *error)
{
  if (error)
    inf_rpc_return_error (call, error);
  else
    inf_rpc_return (call, reply);
}

/* If this host has ended the lease, replaces @error with the reason and returns %FALSE. */
static gboolean
check_not_ended (InfHostLease *lease, GError **error)
{
  g_autofree char *reason
      = inf_cause_explain (inf_host_lease_get_end_cause (lease), INF_CAUSE_STYLE_MESSAGE);

  if (!reason)
    return TRUE;
  g_clear_error (error);
  return inf_error_set (
      error, inf_host_lease_get_fault (lease)->is_reclaimed ? INF_ERROR_BUSY : INF_ERROR_DECLINED,
      "%s", reason);
}

static InfLeaseDir *
get_dir (InfHostLease *lease)
{
  return inf_lease_files_get_dir (inf_host_lease_get_parts (lease)->files);
}

static InfSandbox *
get_sandbox (InfHostLease *lease)
{
  return inf_lease_sandbox_get_sandbox (inf_host_lease_get_parts (lease)->sandbox);
}

static gboolean
is_ready (InfHostLease *lease)
{
  return inf_host_lease_get_state (lease) == INF_HOST_LEASE_READY
         && !inf_host_lease_is_stopping (lease);
}

/* Checks that the job's list of nodes (participants) names the same submitter and host as the
 * lease. Whether the other nodes belong to the grid is checked later, before connecting to them. */
static gboolean
is_for_this_lease (const InfLeasePrepare *prepare, const InfLeaseTerms *terms, GError **error)
{
  const InfParticipant *submitter = prepare->participants->pdata[0];
  const InfParticipant *own = prepare->participants->pdata[prepare->own_index - 1];
  const char *problem = NULL;

  if (memcmp (prepare->job_id, terms->job_id, sizeof terms->job_id) != 0)
    problem = "the lease is for a different job";
  else if (memcmp (&submitter->public_key, &terms->submitter, sizeof terms->submitter) != 0)
    problem = "the job's first participant is not the lease's submitter";
  else if (memcmp (&own->public_key, &terms->host, sizeof terms->host) != 0)
    problem = "the participant index of this host belongs to a different node";
  else if (own->slots > terms->slots)
    problem = "the job uses more slots than the lease grants";
  /* Another host could suspend the job, which would then hold its cards unpaid. */
  else if (terms->gpus > 0 && prepare->participants->len > INF_SANDBOX_FIRST_HOST_INDEX)
    problem = "a job with GPUs runs on one host";
  if (problem)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED, problem);
  return !problem;
}

static void
end_prepare (Pending *pending, GError **error)
{
  if (*error)
    check_not_ended (pending->lease, error);
  inf_host_lease_handle (pending->lease,
                         *error ? INF_LEASE_ON_STAGING_FAILED : INF_LEASE_ON_STAGED);
  reply_or_fail (pending->call, NULL, *error);
}

static void
on_gpus_tested (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Pending) pending = user_data;
  g_autoptr (GError) error = NULL;

  inf_lease_sandbox_test_gpus_finish (result, &error);
  end_prepare (pending, &error);
}

static void
on_staged (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Pending) pending = user_data;
  InfLeaseSandbox *sandbox = inf_host_lease_get_parts (pending->lease)->sandbox;
  g_autoptr (GError) error = NULL;

  if (inf_lease_files_stage_finish (result, &error)
      && inf_host_lease_get_terms (pending->lease)->gpus > 0)
    inf_lease_sandbox_test_gpus_async (sandbox, on_gpus_tested, g_steal_pointer (&pending));
  else
    end_prepare (pending, &error);
}

/* @leader: (nullable): see inf_lease_files_stage_async() */
void
inf_lease_serve_prepare (InfHostLease *lease, InfRpcCall *call, const InfSoftwareLimits *limits,
                         InfLeaseFiles *leader)
{
  const InfHostLeaseParts *parts = inf_host_lease_get_parts (lease);
  InfLeasePrepare *prepare = inf_rpc_get_request (call);
  g_autoptr (GError) error = NULL;

  if (check_not_ended (lease, &error)
      && (inf_host_lease_get_state (lease) != INF_HOST_LEASE_SIGNED || get_dir (lease)))
    inf_error_set (&error, INF_ERROR_INVALID, "the lease is already prepared");
  if (error
      || !is_for_this_lease (prepare, inf_lease_get_terms (inf_host_lease_get_lease (lease)),
                             &error)
      || !inf_lease_files_open (parts->files, prepare, &error))
    {
      inf_rpc_return_error (call, error);
      return;
    }
  inf_lease_spool_prepare (parts->spool, inf_lease_dir_get_path (get_dir (lease)),
                           prepare->streams_output && !inf_host_lease_runs_tasks (lease));
  inf_host_payments_set_program (parts->payments, prepare->program_name);
  inf_host_lease_handle (lease, INF_LEASE_ON_PREPARE);
  inf_lease_files_stage_async (parts->files, limits, leader, inf_rpc_get_cancellable (call),
                               on_staged, pending_new (lease, call));
}

void
inf_lease_serve_progress (InfHostLease *lease, InfRpcCall *call)
{
  const InfHostLeaseParts *parts = inf_host_lease_get_parts (lease);
  InfLeaseProgress progress = inf_lease_files_get_progress (parts->files);

  /* If this host is not downloading inputs, a progress request means that other nodes are
   * transferring files. That counts as activity, so the lease does not time out. */
  if (inf_host_lease_get_state (lease) == INF_HOST_LEASE_STAGING)
    inf_lease_files_note_progress (parts->files);
  else
    inf_meter_host_note_progress (parts->meter, g_get_monotonic_time ());
  inf_lease_collector_get_progress (parts->collector, &progress);
  progress.size_bytes = MAX (progress.size_bytes, progress.done_bytes);
  inf_rpc_return (call, &progress);
}

/* A `lease.check` in progress. It starts the sandbox and pings the other nodes in parallel. */
typedef struct
{
  InfHostLease *lease;
  InfRpcCall *call;
  gint64 gossip_deadline_us;
  guint n_steps;
  InfLeaseChecked *reply;
  GError *error; /* the first local failure */
} Check;

static void
end_check_step (Check *check)
{
  if (--check->n_steps > 0)
    return;
  if (inf_error_is_cancelled (check->error))
    check_not_ended (check->lease, &check->error);
  reply_or_fail (check->call, check->reply, check->error);
  inf_record_unref (check->reply);
  g_clear_error (&check->error);
  g_object_unref (check->lease);
  g_free (check);
}

static void
on_driver_checked (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Check *check = user_data;

  inf_gpu_driver_check_finish (result, check->error ? NULL : &check->error);
  end_check_step (check);
}

static void
on_sandbox_started (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Check *check = user_data;
  g_autoptr (GError) error = NULL;
  gboolean has_started = inf_sandbox_start_finish (INF_SANDBOX (source), result, &error);

  if (g_error_matches (error, INF_ERROR, INF_ERROR_FAILED))
    g_signal_emit_by_name (check->lease, "sandbox-failed");
  if (!has_started && !check->error)
    g_propagate_prefixed_error (&check->error, g_steal_pointer (&error),
                                "cannot start the sandbox: ");
  if (has_started && inf_host_lease_get_terms (check->lease)->gpus > 0)
    inf_gpu_driver_check_async (INF_SANDBOX (source), on_driver_checked, check);
  else
    end_check_step (check);
}

static void
on_pinged (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Check *check = user_data;

  check->reply = inf_participants_ping_finish (result);
  if (!check->reply && !check->error)
    inf_error_set (&check->error, INF_ERROR_CANCELLED, "the lease was stopped");
  end_check_step (check);
}

/* Starts the check once gossip has supplied the addresses of all of the job's nodes, or after a
 * short timeout. The submitter may learn about a new node before this host does. */
static gboolean
start_check (gpointer user_data)
{
  Check *check = user_data;
  const InfHostLeaseParts *parts = inf_host_lease_get_parts (check->lease);
  const InfLeasePrepare *prepare = inf_lease_files_get_prepare (parts->files);
  GCancellable *cancellable = inf_lease_sandbox_get_cancellable (parts->sandbox);
  gboolean can_start = is_ready (check->lease) && !get_sandbox (check->lease);

  if (can_start && g_get_monotonic_time () < check->gossip_deadline_us
      && !inf_participants_have_addresses (parts->context, prepare->participants))
    return G_SOURCE_CONTINUE;
  if (check_not_ended (check->lease, &check->error) && !can_start)
    inf_error_set (&check->error, INF_ERROR_INVALID, "the lease is not ready to be checked");
  if (!check->error
      && inf_participants_check_known (parts->context, prepare->participants, &check->error)
      && inf_lease_sandbox_create (parts->sandbox, &check->error))
    {
      /* All of the job's hosts have their software now, so none needs this host's packs. */
      inf_lease_files_release_packs (parts->files);
      inf_meter_host_note_progress (parts->meter, g_get_monotonic_time ());
      check->n_steps += 2;
      inf_participants_ping_async (parts->context->links, prepare, cancellable, on_pinged, check);
      inf_sandbox_start_async (get_sandbox (check->lease), cancellable, on_sandbox_started, check);
    }
  end_check_step (check);
  return G_SOURCE_REMOVE;
}

void
inf_lease_serve_check (InfHostLease *lease, InfRpcCall *call)
{
  gint64 deadline_us = g_get_monotonic_time () + INF_LEASE_GOSSIP_TIMEOUT_MS * 1000;
  Check *check = g_new (Check, 1);

  *check = (Check){ g_object_ref (lease), call, deadline_us, .n_steps = 1 };
  if (start_check (check) == G_SOURCE_CONTINUE)
    g_timeout_add (GOSSIP_POLL_MS, start_check, check);
}

static void
on_program_exited (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostLease) lease = user_data;

  inf_host_lease_note_exit (lease, INF_LEASE_ON_EXIT);
}

void
inf_lease_serve_exec (InfHostLease *lease, InfLinkIncoming *incoming)
{
  const InfHostLeaseParts *parts = inf_host_lease_get_parts (lease);
  g_autoptr (GError) error = NULL;

  if (check_not_ended (lease, &error) && !(is_ready (lease) && get_sandbox (lease)))
    inf_error_set (&error, INF_ERROR_INVALID, "the lease is not ready to run");
  g_autoptr (InfLeaseTasks) tasks = NULL;
  if (!error && inf_host_lease_runs_tasks (lease))
    tasks = inf_lease_tasks_new (parts->context, parts->files, parts->checkpoints, parts->spool,
                                 &error);
  if (error
      || !inf_lease_sandbox_exec (parts->sandbox, incoming, parts->spool, tasks, on_program_exited,
                                  lease, &error))
    {
      inf_link_incoming_reject (incoming, error);
      return;
    }
  g_object_ref (lease); /* for on_program_exited() */
  if (!tasks)
    inf_lease_checkpoints_start (parts->checkpoints);
  inf_meter_host_launched (parts->meter, g_get_monotonic_time ());
  inf_lease_heartbeat_start (parts->heartbeat);
  inf_host_lease_handle (lease, INF_LEASE_ON_LAUNCH);
}

void
inf_lease_serve_pay (InfHostLease *lease, InfRpcCall *call)
{
  g_autofree char *reason
      = inf_cause_explain (inf_host_lease_get_end_cause (lease), INF_CAUSE_STYLE_MESSAGE);
  g_autoptr (GError) error = NULL;

  if (!inf_host_lease_holds_slots (lease) || (reason && inf_host_lease_is_stopping (lease)))
    inf_error_set (&error, INF_ERROR_REFUSED, "the lease has ended: %s",
                   reason ?: "it was stopped");
  else if (inf_host_payments_accept_voucher (inf_host_lease_get_parts (lease)->payments,
                                             inf_rpc_get_request (call), &error))
    inf_host_lease_handle (lease, INF_LEASE_ON_VOUCHER);
  reply_or_fail (call, NULL, error);
}

/* A `lease.follow` that waits for output or for the end of the lease. */
typedef struct
{
  InfHostLease *lease;
  InfRpcCall *call;
  GSource *timer;
  /* Both as of the start of the read, so that the end is never reported before the last output. */
  guint64 size_bytes;
  gboolean is_stopped;
} Follow;

static void
on_spool_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Follow *follow = user_data;
  g_autoptr (InfHostLease) lease = follow->lease;
  const InfHostLeaseParts *parts = inf_host_lease_get_parts (lease);
  guint64 offset = ((InfLeaseFollow *)inf_rpc_get_request (follow->call))->offset;
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) data = inf_lease_spool_read_finish (result, &error);
  gsize size_bytes = data ? g_bytes_get_size (data) : 0;
  const InfLeaseFollowed reply = {
    .data = data,
    /* After a power failure, the spool can end with an incomplete frame. */
    .has_more = size_bytes > 0 && offset + size_bytes < follow->size_bytes,
    .is_stopped = follow->is_stopped,
    .cause = inf_host_lease_get_end_cause (lease),
    .fault = *inf_host_lease_get_fault (lease),
    .network = inf_host_lease_get_network_use (lease),
    .is_contended = inf_host_lease_is_contended (lease),
    .suspension = inf_host_lease_get_suspension (lease),
    .suspended_ms
    = MIN ((guint64)inf_host_lease_get_suspended_us (lease) / 1000, INF_SERVED_MS_MAX),
    .served_ms = inf_meter_host_get_served_ms (parts->meter, g_get_monotonic_time ()),
  };

  reply_or_fail (follow->call, &reply, error);
}

static gboolean
reply_to_follow (gpointer user_data)
{
  Follow *follow = user_data;
  InfLeaseSpool *spool = inf_host_lease_get_parts (follow->lease)->spool;
  const InfLeaseFollow *request = inf_rpc_get_request (follow->call);

  g_signal_handlers_disconnect_by_data (spool, follow);
  g_signal_handlers_disconnect_by_data (follow->lease, follow);
  g_source_unref (follow->timer);
  follow->size_bytes = inf_lease_spool_get_size_bytes (spool);
  follow->is_stopped = !inf_host_lease_holds_slots (follow->lease);
  inf_lease_spool_read_async (spool, request->offset, on_spool_read, follow);
  return G_SOURCE_REMOVE;
}

static void
wake_follow (Follow *follow)
{
  g_source_set_ready_time (follow->timer, 0);
}

void
inf_lease_serve_follow (InfHostLease *lease, InfRpcCall *call)
{
  InfLeaseSpool *spool = inf_host_lease_get_parts (lease)->spool;
  const InfLeaseFollow *request = inf_rpc_get_request (call);
  gboolean has_news = !inf_host_lease_holds_slots (lease)
                      || request->offset < inf_lease_spool_get_size_bytes (spool);
  Follow *follow = g_new (Follow, 1);

  inf_lease_followers_note_follow (inf_host_lease_get_parts (lease)->followers,
                                   inf_rpc_get_peer_id (call));
  inf_lease_spool_acknowledge (spool, request->offset);
  *follow = (Follow){ g_object_ref (lease), call,
                      g_timeout_source_new (has_news ? 0 : INF_LEASE_FOLLOW_WAIT_MS) };
  g_signal_connect_swapped (spool, "grew", G_CALLBACK (wake_follow), follow);
  g_signal_connect_swapped (lease, "changed", G_CALLBACK (wake_follow), follow);
  g_source_set_callback (follow->timer, reply_to_follow, follow, NULL);
  g_source_attach (follow->timer, NULL);
}

static void
browse_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  const Pending *pending = task_data;
  const InfLeaseBrowse *browse = inf_rpc_get_request (pending->call);
  InfLeaseFiles *files = inf_host_lease_get_parts (pending->lease)->files;
  g_autofree char *folder = g_strdup_printf ("/proc/self/fd/%d/.", pending->folder_fd);
  const char *working_dir = inf_lease_files_get_prepare (files)->working_dir;
  GError *error = NULL;
  GBytes *found = browse->path ? inf_live_files_read (folder, working_dir, browse->path,
                                                      browse->offset, &error)
                               : inf_live_files_list (folder, working_dir, &error);

  if (found)
    g_task_return_pointer (task, found, (GDestroyNotify)g_bytes_unref);
  else
    g_task_return_error (task, error);
}

static void
on_browsed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Pending) pending = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) found = g_task_propagate_pointer (G_TASK (result), &error);

  reply_or_fail (pending->call, &(InfLeaseData){ found }, error);
}

void
inf_lease_serve_browse (InfHostLease *lease, InfRpcCall *call)
{
  if (!inf_lease_files_is_staged (inf_host_lease_get_parts (lease)->files))
    {
      inf_rpc_return_new_error (call, INF_ERROR_NOT_FOUND, "the lease has no files");
      return;
    }
  Pending *pending = pending_new (lease, call);
  pending->folder_fd = inf_host_lease_open_folder (lease);
  g_autoptr (GTask) task = g_task_new (NULL, NULL, on_browsed, pending);
  g_task_set_task_data (task, pending, NULL);
  g_task_run_in_thread (task, browse_in_thread);
}

void
inf_lease_serve_lookups (InfHostLease *lease, InfRpcCall *call)
{
  g_autoptr (GBytes) lookups = inf_host_lease_dup_lookups (lease);

  inf_rpc_return (call, &(InfLeaseData){ lookups });
}

static void
on_checkpoint_inspected (GObject *source, GAsyncResult *result, gpointer call)
{
  inf_rpc_return (call, NULL);
}

static void
on_terminated (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Pending) pending = user_data;

  inf_lease_checkpoints_inspect_async (inf_host_lease_get_parts (pending->lease)->checkpoints,
                                       on_checkpoint_inspected, pending->call);
}

void
inf_lease_serve_notice (InfHostLease *lease, InfRpcCall *call)
{
  /* The checkpoint would lack the part of a silent host. */
  if (!inf_lease_heartbeat_is_overdue (inf_host_lease_get_parts (lease)->heartbeat))
    inf_lease_checkpoints_note_sigterm (inf_host_lease_get_parts (lease)->checkpoints,
                                        inf_rpc_get_cancellable (call));
  if (get_sandbox (lease) && !inf_host_lease_is_stopping (lease))
    inf_sandbox_terminate_async (get_sandbox (lease), on_terminated, pending_new (lease, call));
  else
    inf_rpc_return (call, NULL);
}

void
inf_lease_serve_terminate (InfHostLease *lease, InfRpcCall *call)
{
  const InfLeaseTerminate *request = inf_rpc_get_request (call);

  inf_host_lease_note_interruption (lease, inf_rpc_get_peer_id (call));
  inf_host_lease_handle (lease, INF_LEASE_ON_SIGNAL);
  /* The submitter may notice a lost host before this host has missed a heartbeat. */
  if (request->has_lost_host)
    inf_lease_checkpoints_stop (inf_host_lease_get_parts (lease)->checkpoints);
  inf_lease_serve_notice (lease, call);
}

static void
on_stopped (GObject *source, GAsyncResult *result, gpointer call)
{
  InfHostLease *lease = INF_HOST_LEASE (source);
  g_autoptr (GBytes) bill
      = inf_host_payments_make_bill (inf_host_lease_get_parts (lease)->payments);

  inf_rpc_return (call, &(InfLeaseStopped){ bill, inf_host_lease_get_end_cause (lease),
                                            inf_host_lease_get_fault (lease)->is_over_limit,
                                            inf_host_lease_get_network_use (lease),
                                            inf_host_lease_get_resource_use (lease),
                                            inf_host_lease_get_fault (lease)->is_reclaimed });
}

void
inf_lease_serve_stop (InfHostLease *lease, InfRpcCall *call)
{
  inf_host_lease_check_free_space (lease);
  inf_host_lease_note_interruption (lease, inf_rpc_get_peer_id (call));
  inf_host_lease_end_async (lease, NULL, on_stopped, call);
}

static void
on_collected (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Pending) pending = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) outputs = inf_lease_collector_run_finish (result, &error);

  reply_or_fail (pending->call, &(InfLeaseData){ outputs }, error);
}

static void
on_stopped_to_collect (GObject *source, GAsyncResult *result, gpointer call)
{
  InfHostLease *lease = INF_HOST_LEASE (source);

  if (inf_lease_files_is_staged (inf_host_lease_get_parts (lease)->files))
    inf_lease_collector_run_async (
        inf_host_lease_get_parts (lease)->collector, inf_host_lease_get_discarded (lease),
        inf_host_lease_is_end_confirmed (lease), inf_host_lease_has_only_savepoint (lease),
        on_collected, pending_new (lease, call));
  else
    inf_rpc_return_new_error (call, INF_ERROR_NOT_FOUND, "the lease has no files");
}

void
inf_lease_serve_outputs (InfHostLease *lease, InfRpcCall *call)
{
  inf_host_lease_end_async (lease, NULL, on_stopped_to_collect, call);
}

void
inf_lease_serve_savepoint (InfHostLease *lease, InfRpcCall *call)
{
  InfLeaseCollector *collector = inf_host_lease_get_parts (lease)->collector;

  if (inf_host_lease_get_state (lease) == INF_HOST_LEASE_RUNNING
      && !inf_lease_collector_is_running (collector))
    inf_lease_collector_run_async (collector, NULL, FALSE, TRUE, on_collected,
                                   pending_new (lease, call));
  else
    inf_rpc_return_new_error (call, INF_ERROR_REFUSED, "the job is not running on this host");
}

static void
on_stopped_to_close (GObject *source, GAsyncResult *result, gpointer call)
{
  InfHostLease *lease = INF_HOST_LEASE (source);
  g_autoptr (GError) error = NULL;

  inf_host_payments_collect (inf_host_lease_get_parts (lease)->payments, &error);
  reply_or_fail (call, NULL, error);
  if (error)
    return;
  inf_host_lease_handle (lease, INF_LEASE_ON_CLOSE);
  inf_lease_collector_cache_outputs (inf_host_lease_get_parts (lease)->collector);
}

void
inf_lease_serve_close (InfHostLease *lease, InfRpcCall *call)
{
  inf_host_lease_end_async (lease, NULL, on_stopped_to_close, call);
}
