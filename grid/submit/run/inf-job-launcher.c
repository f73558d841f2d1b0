#include "grid/submit/run/inf-job-launcher.h"

#include "grid/lease/inf-lease-protocol.h"
#include "grid/runtime/mpi/inf-mpiexec-output.h"
#include "grid/runtime/sandbox/inf-sandbox.h"
#include "grid/submit/lease/inf-lease-command.h"
#include "grid/submit/run/inf-lease-follower.h"

#include <string.h>
#include <sys/wait.h>

#define NO_EXIT_STATUS (-1)
#define LOST_HOST_WAIT_STATUS W_EXITCODE (1, 0)
#define MAX_STEP_ERROR_BYTES 4096

struct _InfJobLauncher
{
  GObject parent;

  InfRunDriver *driver;
  InfSoftware *software; /* NULL if the job uses the hosts' software */
  gboolean needs_mpi;

  GTask *run;                /* NULL unless the program is running */
  GCancellable *cancellable; /* cancelled when the run ends */
  InfMpiexecOutput *filter;
  guint n_starting; /* hosts that have not accepted their channel yet */
  int wait_status;
  gboolean has_lost_host;

  GPtrArray *clients;
  GPtrArray *followers;    /* an InfLeaseFollower for each host, once all have started */
  GByteArray *step_errors; /* from the other hosts; shown last, so that the log can be replayed */
  int exit_status;
  gboolean is_paid_time_over;
  guint64 paid_time_us;
  gboolean is_stopping;
  gint64 stop_seen_us; /* when another host was first seen to have ended the job, or 0 */
};

G_DEFINE_FINAL_TYPE (InfJobLauncher, inf_job_launcher, G_TYPE_OBJECT)

static void
inf_job_launcher_finalize (GObject *object)
{
  InfJobLauncher *self = INF_JOB_LAUNCHER (object);

  g_clear_pointer (&self->clients, g_ptr_array_unref);
  g_ptr_array_unref (self->followers);
  g_byte_array_unref (self->step_errors);
  g_object_unref (self->cancellable);
  inf_mpiexec_output_free (self->filter);
  g_clear_pointer (&self->software, inf_record_unref);
  g_object_unref (self->driver);
  G_OBJECT_CLASS (inf_job_launcher_parent_class)->finalize (object);
}

static void
inf_job_launcher_class_init (InfJobLauncherClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_job_launcher_finalize;
  g_signal_new ("output", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 2, G_TYPE_BYTES, G_TYPE_BOOLEAN);
  g_signal_new ("timed", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, G_TYPE_POINTER);
  g_signal_new ("output-lost", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
  g_signal_new ("event", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, G_TYPE_POINTER);
}

static void
inf_job_launcher_init (InfJobLauncher *self)
{
  self->cancellable = g_cancellable_new ();
  self->filter = inf_mpiexec_output_new ();
  self->clients = g_ptr_array_new_with_free_func (g_object_unref);
  self->followers = g_ptr_array_new_with_free_func (g_object_unref);
  self->step_errors = g_byte_array_new ();
  self->exit_status = NO_EXIT_STATUS;
}

/**
 * inf_job_launcher_new:
 * @job: must have hosts
 * @software: (nullable): the job's environment
 * @needs_mpi: whether even a single process may load MPI
 *
 * Returns: (transfer full): a launcher for the job's current attempt
 */
InfJobLauncher *
inf_job_launcher_new (InfRunDriver *driver, InfSoftware *software, gboolean needs_mpi)
{
  InfJobLauncher *self = g_object_new (INF_TYPE_JOB_LAUNCHER, NULL);

  self->driver = g_object_ref (driver);
  self->software = software ? inf_record_ref (software) : NULL;
  self->needs_mpi = needs_mpi;
  return self;
}

static gboolean
has_ended (InfJobLauncher *self)
{
  return g_cancellable_is_cancelled (self->cancellable);
}

static void
complete_later (gpointer user_data)
{
  g_autoptr (InfJobLauncher) self = user_data;
  g_autoptr (GTask) task = g_steal_pointer (&self->run);

  if (task)
    g_task_return_int (task, self->wait_status);
}

/* Stops following the hosts. Only the first call has an effect. */
static void
end_run (InfJobLauncher *self, int wait_status)
{
  if (has_ended (self))
    return;
  self->wait_status = wait_status;
  g_cancellable_cancel (self->cancellable);
  for (guint i = 0; i < self->followers->len; i++)
    inf_lease_follower_stop (self->followers->pdata[i]);
  /* Don't re-enter the caller of inf_job_launcher_stop(). */
  g_timeout_add_once (0, complete_later, g_object_ref (self));
}

/* @data: (transfer full) (nullable) */
static void
emit_output (InfJobLauncher *self, GBytes *data, gboolean is_error)
{
  if (data && g_bytes_get_size (data) > 0)
    g_signal_emit_by_name (self, "output", data, is_error);
  g_bytes_unref (data);
}

static void
on_frame (InfLeaseFollower *follower, const InfSpoolFrame *frame, InfJobLauncher *self)
{
  g_autoptr (GBytes) data = g_bytes_new (frame->data, frame->size_bytes);

  if (frame->type == INF_SPOOL_PAID_TIME_OVER && frame->size_bytes == sizeof self->paid_time_us)
    {
      self->is_paid_time_over = TRUE;
      memcpy (&self->paid_time_us, frame->data, sizeof self->paid_time_us);
      self->paid_time_us = GUINT64_FROM_BE (self->paid_time_us);
    }
  else if (follower != self->followers->pdata[0])
    {
      if (frame->type == INF_SPOOL_STDERR && self->step_errors->len < MAX_STEP_ERROR_BYTES)
        g_byte_array_append (self->step_errors, frame->data, (guint)frame->size_bytes);
    }
  else if (frame->type == INF_SPOOL_STDOUT)
    emit_output (self, g_steal_pointer (&data), FALSE);
  else if (frame->type == INF_SPOOL_STDERR)
    emit_output (self, inf_mpiexec_output_feed (self->filter, data), TRUE);
  else if (frame->type == INF_SPOOL_TIME || frame->type == INF_SPOOL_LAST_FILE)
    g_signal_emit_by_name (self, "timed", frame);
  else if (frame->type == INF_SPOOL_TRUNCATED)
    g_signal_emit_by_name (self, "output-lost");
  else if (frame->type == INF_SPOOL_EXIT && frame->size_bytes == 1)
    self->exit_status = frame->data[0];
}

static void
flush_errors (InfJobLauncher *self)
{
  emit_output (self, inf_mpiexec_output_finish (self->filter), TRUE);
  emit_output (self, g_bytes_new (self->step_errors->data, self->step_errors->len), TRUE);
}

/* Fails the attempt because of the host of @follower, or the one whose failure it reports. */
static void
blame_host (InfJobLauncher *self, InfLeaseFollower *follower)
{
  InfJobEvent event = {
    .type = INF_JOB_EVENT_HOST_LOST,
    .host = inf_lease_client_get_host_id (follower->client),
    .loss = { INF_JOB_LOSS_UNREACHABLE, .is_over_limit = follower->fault.is_over_limit,
              .is_reclaimed = follower->fault.is_reclaimed },
  };
  const InfHostFault *fault = &follower->fault;
  InfCause unknown = { INF_CAUSE_NO_CAUSE_GIVEN };
  guint position = fault->host_index - INF_SANDBOX_FIRST_HOST_INDEX;

  if (follower->has_ended && follower == self->followers->pdata[0]
      && position < self->followers->len)
    {
      event.loss.kind = fault->is_lost ? INF_JOB_LOSS_UNREACHABLE : INF_JOB_LOSS_STOPPED;
      event.host = inf_lease_client_get_host_id (
          INF_LEASE_FOLLOWER (self->followers->pdata[position])->client);
      event.loss.cause = fault->is_lost ? NULL : (fault->cause ?: &unknown);
    }
  else if (follower->is_forgotten)
    {
      event.loss.kind = INF_JOB_LOSS_FORGOTTEN;
      event.loss.cause = follower->end_cause;
    }
  else if (follower->has_ended)
    {
      event.loss.kind = INF_JOB_LOSS_STOPPED;
      event.loss.cause = follower->end_cause ?: &unknown;
    }
  /* The first host's output continues during the grace period. */
  if (follower != self->followers->pdata[0])
    {
      event.loss.has_survivors = TRUE;
      self->is_stopping = TRUE;
      g_signal_emit_by_name (self, "event", &event);
      return;
    }
  flush_errors (self);
  self->has_lost_host = TRUE;
  g_signal_emit_by_name (self, "event", &event);
  end_run (self, LOST_HOST_WAIT_STATUS);
}

static void
end_followed_run (InfJobLauncher *self)
{
  flush_errors (self);
  if (self->is_paid_time_over)
    g_signal_emit_by_name (
        self, "event",
        &(InfJobEvent){ .type = INF_JOB_EVENT_PAID_TIME_OVER, .limit_us = self->paid_time_us });
  end_run (self, self->exit_status == NO_EXIT_STATUS ? SIGKILL : W_EXITCODE (self->exit_status, 0));
}

/* The first host knows best how the job ended. What the others report counts only if it is still
 * running the job and its output so far has been read, or if it is unreachable. */
static void
on_follower_changed (InfJobLauncher *self)
{
  g_autoptr (InfJobLauncher) self_ref = g_object_ref (self);
  InfLeaseFollower *first = self->followers->pdata[0], *stopped = NULL, *lost = NULL;

  if (has_ended (self))
    return;
  for (guint i = 1; i < self->followers->len; i++)
    {
      InfLeaseFollower *other = self->followers->pdata[i];

      if (!stopped && other->has_ended && other->end_cause)
        stopped = other;
      if (!lost && other->is_lost)
        lost = other;
    }
  if (stopped && self->stop_seen_us == 0)
    self->stop_seen_us = g_get_monotonic_time ();
  /* A prepaid job on one host needs no other node, so it continues when that host returns. */
  gboolean can_wait = !first->has_ended && first->may_return && self->followers->len == 1
                      && inf_run_is_detached (self->driver->run);
  if (first->is_lost && can_wait)
    g_signal_emit_by_name (self, "event", &(InfJobEvent){ .type = INF_JOB_EVENT_HOST_OVERDUE });
  else if (first->has_ended
           && ((self->exit_status != NO_EXIT_STATUS && !first->end_cause) || self->is_paid_time_over
               || self->is_stopping))
    end_followed_run (self);
  else if (first->has_ended || first->is_lost || (stopped && first->is_unreachable))
    blame_host (self, first);
  else if (lost && !self->is_stopping)
    blame_host (self, lost);
  else if (stopped && !self->is_stopping && first->current_us >= self->stop_seen_us)
    blame_host (self, stopped);
}

static void
follow (InfJobLauncher *self, GPtrArray *clients, gboolean was_away)
{
  for (guint i = 0; i < clients->len && !has_ended (self); i++)
    {
      InfLeaseFollower *follower
          = inf_lease_follower_new (self->driver->context, clients->pdata[i], was_away);

      g_ptr_array_add (self->followers, follower);
      g_signal_connect_object (follower, "frame", G_CALLBACK (on_frame), self, 0);
      g_signal_connect_object (follower, "changed", G_CALLBACK (on_follower_changed), self,
                               G_CONNECT_SWAPPED);
    }
}

/* The `infinity-step` process on one host. */
typedef struct
{
  InfJobLauncher *launcher;
  InfPeerId host;
} Step;

static void
on_step_opened (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Step *step = user_data;
  g_autoptr (InfJobLauncher) self = step->launcher;
  g_autoptr (GError) error = NULL;
  g_autoptr (InfLinkChannel) channel
      = inf_links_open_channel_finish (INF_LINKS (source), result, &error);

  if (has_ended (self))
    return;
  if (!channel)
    {
      const InfJobEvent event = { .type = INF_JOB_EVENT_LAUNCH_FAILED,
                                  .host = &step->host,
                                  .failure = { inf_job_event_code_for (error), error->message } };

      g_signal_emit_by_name (self, "event", &event);
      end_run (self, LOST_HOST_WAIT_STATUS);
    }
  else if (--self->n_starting == 0)
    {
      g_signal_emit_by_name (self, "event", &(InfJobEvent){ .type = INF_JOB_EVENT_LAUNCHED });
      follow (self, self->clients, FALSE);
    }
}

/* @setup_fd: (transfer full): the standard input of the host's `infinity-step` */
static void
start_step (InfJobLauncher *self, const InfJobHost *host, InfLeaseClient *client, int setup_fd)
{
  g_autoptr (GBytes) header = inf_message_encode (&inf_lease_ref_type, host->lease_id);
  const InfSplice splice = { .in_fd = setup_fd, .out_fd = -1 };
  Step *step = g_new (Step, 1);

  *step = (Step){ g_object_ref (self), host->peer_id };
  g_ptr_array_add (self->clients, g_object_ref (client));
  inf_links_open_channel_async (self->driver->context->links, inf_lease_client_get_host_id (client),
                                INF_SERVICE_EXEC, header, &splice, self->cancellable,
                                on_step_opened, step);
}

/**
 * inf_job_launcher_run_async:
 * @clients: (element-type InfLeaseClient): one for each of the job's hosts, in the same order
 * @has_stdin: whether rank 0 fetches its standard input from %INF_JOB_STDIN_PORT
 *
 * Runs the program. Completes when it has exited or was stopped, and all output has been read.
 */
void
inf_job_launcher_run_async (InfJobLauncher *launcher, GPtrArray *clients, gboolean has_stdin,
                            GAsyncReadyCallback callback, gpointer user_data)
{
  InfJobContext *context = launcher->driver->context;
  g_autoptr (GTask) task = g_task_new (launcher, NULL, callback, user_data);
  g_autoptr (InfPeerInfo) own
      = inf_gossip_lookup (context->gossip, inf_keypair_get_peer_id (context->keypair));
  const InfLeaseCommandOptions options
      = { launcher->software, own->open_mpi_version, launcher->needs_mpi, has_stdin };
  GError *error = NULL;
  g_autoptr (GArray) setups
      = inf_lease_command_open_setups (launcher->driver->run, &options, &error);

  if (!setups)
    {
      g_task_return_error (task, error);
      return;
    }
  launcher->run = g_steal_pointer (&task);
  launcher->n_starting = clients->len;
  for (guint i = 0; i < clients->len; i++)
    start_step (launcher, launcher->driver->run->hosts->pdata[i], clients->pdata[i],
                g_steal_fd (&g_array_index (setups, int, i)));
}

/* Like inf_job_launcher_run_async(), for a prepaid program that was launched before this node
 * restarted. All of its output is emitted again. */
void
inf_job_launcher_attach_async (InfJobLauncher *launcher, GPtrArray *clients,
                               GAsyncReadyCallback callback, gpointer user_data)
{
  launcher->run = g_task_new (launcher, NULL, callback, user_data);
  follow (launcher, clients, TRUE);
}

/**
 * inf_job_launcher_run_finish:
 * @ret_wait_status: (out): the wait status of the job's command; unchanged on failure
 * @error: set if the command could not be sent to the hosts
 */
gboolean
inf_job_launcher_run_finish (InfJobLauncher *launcher, GAsyncResult *result, int *ret_wait_status,
                             GError **error)
{
  gssize status = g_task_propagate_int (G_TASK (result), error);

  if (status >= 0)
    *ret_wait_status = (int)status;
  return status >= 0;
}

/* Returns whether a host has ended the job or has become unreachable. */
gboolean
inf_job_launcher_has_lost_host (InfJobLauncher *launcher)
{
  return launcher->has_lost_host;
}

/* Call this before stopping the leases, in any state. A run completes later, from the main loop,
 * when the output has been read. */
void
inf_job_launcher_stop (InfJobLauncher *launcher)
{
  const InfJobHost *first
      = launcher->followers->len > 0 ? launcher->driver->run->hosts->pdata[0] : NULL;

  launcher->is_stopping = TRUE;
  if (!first || first->contact != INF_JOB_CONTACT_OK)
    end_run (launcher, SIGKILL);
}

/* Ends the run on this node. The program keeps running while it is paid for. */
void
inf_job_launcher_detach (InfJobLauncher *launcher)
{
  end_run (launcher, SIGKILL);
}
