#include "grid/host/inf-host-lease.h"

#include "common/inf-clock.h"
#include "grid/host/inf-host-policy.h"
#include "grid/host/inf-saved-lease.h"
#include "grid/job/inf-job.h"

#include <string.h>
#include <sys/statvfs.h>

/* The life cycle of a lease on the host:
 *
 *  SIGNED ──prepare──▶ STAGING ──files here──▶ READY ──check, exec──▶ RUNNING
 *    │                    │                      │                      │ stop, reclaim,
 *    │                    │                      │                      ▼ unpaid or expired
 *    └────────────────────┴──────────────────────┴───────────────▶ STOPPED ──close──▶ CLOSED
 *
 * A stopped lease retains its outputs and its bill until the submitter returns. A paid lease is
 * saved in its directory, and is STOPPED after a restart of this node.
 */

/* A submitter counts as active for this long after it last downloaded a file. */
#define FETCHING_US (60 * (gint64)G_USEC_PER_SEC)
/* The time to start downloading the files of a job that has exceeded the disk limit. */
#define OVER_LIMIT_RETENTION_US (10 * G_TIME_SPAN_MINUTE)
/* The longest time by which a download delays the end of the retention. */
#define MAX_DOWNLOAD_S (24 * 3600)
/* Most leases are closed sooner than this, so their files need never be written to disk. */
#define SYNC_DELAY_MS 3000

struct _InfHostLease
{
  GObject parent;

  InfLease *lease;
  InfHostLeaseParts parts;
  InfPeerId submitter;
  char *submitter_name;
  double progress_fraction; /* as reported by the submitter; -1 if unknown */
  char *progress_text;      /* as reported by the submitter, or NULL */

  InfHostLeaseState state;
  char *end_reason;        /* why this host ended the lease, or NULL */
  InfHostFault fault;      /* the other host that is the cause of @end_reason, if any */
  GPtrArray *stop_waiters; /* GTasks that finish when all processes have ended */
  gboolean is_stopping;
  gboolean is_sandbox_stopping;
  gboolean is_preemptible;
  gboolean is_over_disk_limit;
  gboolean is_discarded;
  gboolean is_saved;
  gboolean is_syncing;
  gboolean is_end_confirmed; /* of a restored lease */
  char **discarded;          /* of a restored lease; see inf_host_lease_get_discarded() */
  guint sync_timer;
  gboolean has_exited;
  gboolean is_paid_time_over; /* the program was told to end */
  guint timer;                /* fires at the next payment deadline or at expiry */
  guint notice_timer;         /* ends the lease after another host's stop notice */
  guint grace_timer;          /* runs from SIGTERM until the forced stop */
  gint64 grace_end_us;

  gint64 granted_boottime_us;
  gint64 stopped_us;    /* monotonic */
  gint64 boot_unix_us;  /* boot time, used to detect wall clock changes */
  gint64 since_unix_us; /* when the lease was granted */
  gint64 ended_unix_us; /* when all processes had ended, or 0 */
};

G_DEFINE_FINAL_TYPE (InfHostLease, inf_host_lease, G_TYPE_OBJECT)

enum
{
  SIGNAL_CHANGED,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

static void
inf_host_lease_finalize (GObject *object)
{
  InfHostLease *self = INF_HOST_LEASE (object);

  g_clear_handle_id (&self->timer, g_source_remove);
  g_clear_handle_id (&self->grace_timer, g_source_remove);
  g_clear_handle_id (&self->notice_timer, g_source_remove);
  g_clear_handle_id (&self->sync_timer, g_source_remove);
  g_strfreev (self->discarded);
  inf_lease_heartbeat_free (self->parts.heartbeat);
  inf_lease_log_set_func (inf_lease_sandbox_get_log (self->parts.sandbox), NULL, NULL);
  g_object_unref (self->parts.checkpoints);
  g_object_unref (self->parts.sandbox);
  g_object_unref (self->parts.spool);
  inf_lease_collector_free (self->parts.collector);
  g_object_unref (self->parts.files);
  inf_host_payments_free (self->parts.payments);
  g_ptr_array_unref (self->stop_waiters);
  inf_lease_unref (self->lease);
  g_free (self->submitter_name);
  g_free (self->end_reason);
  g_free (self->fault.reason);
  g_free (self->progress_text);
  g_clear_pointer (&self->parts.context, inf_job_context_unref);
  G_OBJECT_CLASS (inf_host_lease_parent_class)->finalize (object);
}

static void
inf_host_lease_class_init (InfHostLeaseClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_host_lease_finalize;
  signals[SIGNAL_CHANGED] = g_signal_new ("changed", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST,
                                          0, NULL, NULL, NULL, G_TYPE_NONE, 0);
}

static void
inf_host_lease_init (InfHostLease *self)
{
  self->progress_fraction = -1;
  self->stop_waiters = g_ptr_array_new_with_free_func (g_object_unref);
}

static void
on_sandbox_ended (InfLeaseSandbox *sandbox, const char *reason, gpointer user_data)
{
  inf_host_lease_end_async (user_data, reason, NULL, NULL);
}

static void
on_spool_failed (InfHostLease *self, const char *reason)
{
  inf_host_lease_end_async (self, reason, NULL, NULL);
}

static void
on_ended_elsewhere (const InfHostFault *fault, gpointer user_data)
{
  InfHostLease *self = user_data;

  if (!fault)
    {
      inf_host_lease_note_exit (self);
      return;
    }
  const InfLeaseParticipant *host
      = inf_lease_files_get_prepare (self->parts.files)->participants->pdata[fault->host_index - 1];
  g_autofree char *name = inf_links_dup_peer_name (self->parts.context->links, &host->peer_id);
  const char *role = fault->host_index == INF_SANDBOX_FIRST_HOST_INDEX ? "the job's first host"
                                                                       : "the job's host";
  g_autofree char *reason
      = fault->is_lost ? g_strdup_printf ("%s %s was lost", role, name)
                       : g_strdup_printf ("%s %s stopped the job: %s", role, name,
                                          fault->reason ? fault->reason : "no reason given");
  if (!self->end_reason)
    self->fault = (InfHostFault){ fault->host_index, fault->is_lost, g_strdup (fault->reason) };
  inf_host_lease_end_async (self, reason, NULL, NULL);
}

/* Tells the job's other hosts how it has ended here. */
static void
stop_heartbeat (InfHostLease *self)
{
  const InfHostFault own
      = { inf_lease_files_get_prepare (self->parts.files)->own_index, .reason = self->end_reason };

  inf_lease_heartbeat_stop (self->parts.heartbeat, self->fault.host_index ? &self->fault
                                                   : self->end_reason     ? &own
                                                                          : NULL);
}

static void
on_overdrawn (const char *reason, gpointer user_data)
{
  InfHostLease *self = user_data;

  if (!self->is_stopping && !self->grace_timer)
    inf_host_lease_withdraw_async (self, reason, INF_HOST_POLICY_MIN_NOTICE_S, NULL, NULL);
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
  InfHostLeaseParts *parts = &self->parts;

  self->lease = inf_lease_ref (lease);
  parts->context = inf_job_context_ref (context);
  parts->payments = inf_host_payments_new (context, lease, on_overdrawn, self);
  parts->meter = inf_host_payments_get_meter (parts->payments);
  parts->files = inf_lease_files_new (context, submitter, parts->meter);
  parts->sandbox = inf_lease_sandbox_new (context, lease, parts->files);
  parts->spool = inf_lease_spool_new ();
  g_signal_connect_object (parts->spool, "failed", G_CALLBACK (on_spool_failed), self,
                           G_CONNECT_SWAPPED);
  parts->checkpoints = inf_lease_checkpoints_new (context, parts->files);
  inf_lease_log_set_func (inf_lease_sandbox_get_log (parts->sandbox), inf_lease_checkpoints_feed,
                          parts->checkpoints);
  parts->collector = inf_lease_collector_new (context, lease, parts->files);
  parts->heartbeat
      = inf_lease_heartbeat_new (context, lease, parts->files, on_ended_elsewhere, self);
  g_signal_connect_object (parts->sandbox, "ended", G_CALLBACK (on_sandbox_ended), self, 0);
  self->submitter = *inf_endpoint_get_peer_id (submitter);
  self->submitter_name = g_strdup (submitter_name);
  self->granted_boottime_us = inf_clock_get_boottime_us ();
  self->boot_unix_us = inf_clock_get_boot_unix_us ();
  self->since_unix_us = inf_lease_get_terms (lease)->signed_unix_us;
  inf_host_lease_update_deadline (self);
  return self;
}

const InfHostLeaseParts *
inf_host_lease_get_parts (InfHostLease *lease)
{
  return &lease->parts;
}

static InfSandbox *
get_sandbox (InfHostLease *self)
{
  return inf_lease_sandbox_get_sandbox (self->parts.sandbox);
}

static InfLeaseDir *
get_dir (InfHostLease *self)
{
  return inf_lease_files_get_dir (self->parts.files);
}

static void
on_synced (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostLease) self = user_data;
  g_autoptr (GError) error = NULL;

  self->is_syncing = FALSE;
  if (!inf_saved_lease_sync_finish (result, &error))
    g_message ("the results of a job may not survive a reboot: %s", error->message);
}

static gboolean
write_state (InfHostLease *self)
{
  const InfSavedLease saved = {
    .lease_bytes = inf_lease_get_bytes (self->lease),
    .prepare_bytes = inf_lease_files_get_request (self->parts.files),
    .submitter_name = self->submitter_name,
    .since_unix_us = self->since_unix_us,
    .ended_unix_us = self->ended_unix_us,
    .served_ms = inf_meter_host_get_served_ms (self->parts.meter, g_get_monotonic_time ()),
    .end_reason = self->end_reason,
    .fault = self->fault,
    .is_over_disk_limit = self->is_over_disk_limit,
    .is_end_confirmed = inf_host_lease_is_end_confirmed (self),
    .discarded = (char **)inf_host_lease_get_discarded (self),
  };
  g_autoptr (GError) error = NULL;

  if (!inf_saved_lease_write (self->parts.context, inf_lease_dir_get_path (get_dir (self)), &saved,
                              &error))
    {
      g_message ("the results of a job may not survive a restart: %s", error->message);
      return FALSE;
    }
  return TRUE;
}

static void
on_sync_timer (gpointer user_data)
{
  InfHostLease *self = user_data;

  self->sync_timer = 0;
  self->is_syncing = TRUE;
  /* The confirmations often arrive just after the lease has stopped. */
  if (inf_lease_heartbeat_is_end_confirmed (self->parts.heartbeat))
    write_state (self);
  inf_saved_lease_sync_async (inf_lease_dir_get_path (get_dir (self)), on_synced,
                              g_object_ref (self));
}

static gboolean
save (InfHostLease *self)
{
  if (!write_state (self))
    return FALSE;
  if (self->ended_unix_us != 0)
    self->sync_timer = g_timeout_add_once (SYNC_DELAY_MS, on_sync_timer, self);
  return TRUE;
}

/* Call this after each voucher. From the first one on, the lease survives a restart. */
void
inf_host_lease_note_paid (InfHostLease *lease)
{
  if (!lease->is_saved && lease->state == INF_HOST_LEASE_RUNNING && save (lease))
    {
      lease->is_saved = TRUE;
      inf_lease_dir_set_kept (get_dir (lease), TRUE);
    }
  inf_host_lease_update_deadline (lease);
}

static void
forget (InfHostLease *self)
{
  self->is_saved = FALSE;
  g_clear_handle_id (&self->sync_timer, g_source_remove);
  inf_saved_lease_forget (inf_lease_dir_get_path (get_dir (self)));
  inf_lease_dir_set_kept (get_dir (self), FALSE);
}

/**
 * inf_host_lease_restore:
 * @path: the directory of a lease from before a restart
 * @error: as for inf_saved_lease_read()
 *
 * Returns: (transfer full) (nullable): a stopped lease
 */
InfHostLease *
inf_host_lease_restore (InfJobContext *context, const char *path, GError **error)
{
  g_autoptr (InfSavedLease) saved = inf_saved_lease_read (context, path, error);
  gint64 now_unix_us = g_get_real_time ();

  if (!saved)
    return NULL;
  const InfLeaseParticipant *submitter = saved->prepare->participants->pdata[0];
  g_autoptr (InfEndpoint) endpoint = inf_endpoint_new (&submitter->peer_id, NULL);
  InfHostLease *self = inf_host_lease_new (context, saved->lease, endpoint, saved->submitter_name);
  self->state = INF_HOST_LEASE_STOPPED;
  self->is_saved = TRUE;
  self->is_over_disk_limit = saved->is_over_disk_limit;
  self->is_end_confirmed = saved->is_end_confirmed;
  self->end_reason = g_strdup (saved->end_reason);
  self->fault = saved->fault;
  self->fault.reason = g_strdup (saved->fault.reason);
  self->discarded = g_strdupv (saved->discarded);
  self->since_unix_us = saved->since_unix_us;
  self->ended_unix_us = saved->ended_unix_us ? saved->ended_unix_us : now_unix_us;
  gint64 age_us = MAX (now_unix_us - self->ended_unix_us, 0);
  self->stopped_us = g_get_monotonic_time () - age_us;
  inf_lease_files_restore (self->parts.files, path, saved->prepare);
  inf_lease_spool_restore (self->parts.spool, path);
  inf_lease_checkpoints_restore (self->parts.checkpoints, saved->is_interrupted);
  inf_host_payments_restore (self->parts.payments, saved->served_ms, age_us);
  if (saved->is_interrupted)
    inf_host_lease_set_end_reason (
        self, saved->ended_unix_us ? "the host went down before the output files were on disk"
                                   : INF_HOST_LEASE_WENT_DOWN);
  stop_heartbeat (self);
  if (!saved->is_synced)
    save (self);
  inf_host_lease_update_deadline (self);
  return self;
}

const InfPeerId *
inf_host_lease_get_submitter (InfHostLease *lease)
{
  return &lease->submitter;
}

InfLease *
inf_host_lease_get_lease (InfHostLease *lease)
{
  return lease->lease;
}

const InfLeaseTerms *
inf_host_lease_get_terms (InfHostLease *lease)
{
  return inf_lease_get_terms (lease->lease);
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
  return inf_lease_files_get_prepare (lease->parts.files)->program_name;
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
  GPtrArray *participants = inf_lease_files_get_prepare (lease->parts.files)->participants;
  GPtrArray *hosts = g_ptr_array_new ();

  for (guint i = 0; i < participants->len; i++)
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
  inf_set_string (&lease->progress_text, g_strdup (status->text));
}

guint64
inf_host_lease_get_earned_ucredits (InfHostLease *lease)
{
  return inf_meter_host_get_earned_ucredits (lease->parts.meter, g_get_monotonic_time ());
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

/* Returns: (transfer none): the other host whose failure ended the lease; all zero if none */
const InfHostFault *
inf_host_lease_get_fault (InfHostLease *lease)
{
  return &lease->fault;
}

/* See inf_lease_heartbeat_is_end_confirmed(). The value is saved across restarts. */
gboolean
inf_host_lease_is_end_confirmed (InfHostLease *lease)
{
  return lease->is_end_confirmed || inf_lease_heartbeat_is_end_confirmed (lease->parts.heartbeat);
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

/* Returns: (transfer none) (nullable): the files that were lost with the sandbox's /tmp */
const char *const *
inf_host_lease_get_discarded (InfHostLease *lease)
{
  return get_sandbox (lease) ? inf_sandbox_get_discarded (get_sandbox (lease))
                             : (const char *const *)lease->discarded;
}

/**
 * inf_host_lease_dup_job_path:
 *
 * Returns: (transfer full) (nullable): the job directory, or %NULL if there is none
 */
char *
inf_host_lease_dup_job_path (InfHostLease *lease)
{
  return get_dir (lease) ? g_strdup (inf_lease_dir_get_job_path (get_dir (lease))) : NULL;
}

guint64
inf_host_lease_get_disk_bytes (InfHostLease *lease)
{
  if (lease->is_discarded || lease->state == INF_HOST_LEASE_CLOSED)
    return 0;
  return inf_lease_files_get_disk_bytes (lease->parts.files)
         + inf_lease_spool_get_disk_bytes (lease->parts.spool)
         + inf_lease_checkpoints_get_disk_bytes (lease->parts.checkpoints);
}

/* Records the lease's measured disk usage. The value is ignored until the input files are in
 * place, because until then the size that the submitter declared is the better estimate. */
void
inf_host_lease_set_disk_bytes (InfHostLease *lease, guint64 disk_bytes)
{
  if (lease->state <= INF_HOST_LEASE_STAGING)
    return;
  inf_lease_files_set_disk_bytes (lease->parts.files, disk_bytes);
  if (lease->state == INF_HOST_LEASE_STOPPED)
    g_signal_emit (lease, signals[SIGNAL_CHANGED], 0);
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
  return get_sandbox (lease) ? inf_sandbox_get_pid (get_sandbox (lease)) : 0;
}

gboolean
inf_host_lease_holds_slots (InfHostLease *lease)
{
  return lease->state < INF_HOST_LEASE_STOPPED;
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
  if (lease->state < INF_HOST_LEASE_STOPPED && !inf_meter_host_is_started (lease->parts.meter))
    inf_host_lease_end_async (lease, "the submitter is no longer in the grid", NULL, NULL);
}

gboolean
inf_host_lease_is_submitter (InfHostLease *lease, const InfPeerId *peer_id)
{
  return inf_peer_id_equal (&lease->submitter, peer_id);
}

/**
 * inf_host_lease_runs_with:
 *
 * Returns: whether @lease is running the job @job_id and @peer_id is a participant of that job
 */
gboolean
inf_host_lease_runs_with (InfHostLease *lease, const guint8 *job_id, const InfPeerId *peer_id)
{
  const InfLeasePrepare *prepare = inf_lease_files_get_prepare (lease->parts.files);

  if (lease->state != INF_HOST_LEASE_RUNNING
      || memcmp (prepare->job_id, job_id, sizeof prepare->job_id) != 0)
    return FALSE;
  for (guint i = 0; i < prepare->participants->len; i++)
    {
      const InfLeaseParticipant *each = prepare->participants->pdata[i];

      if (inf_peer_id_equal (&each->peer_id, peer_id))
        return TRUE;
    }
  return FALSE;
}

/* Returns whether the lease's processes are being killed. */
gboolean
inf_host_lease_is_stopping (InfHostLease *lease)
{
  return lease->is_stopping;
}

/* See inf_lease_log_read(). */
GBytes *
inf_host_lease_read_log (InfHostLease *lease, guint64 offset, gsize max_bytes, guint64 *ret_start)
{
  return inf_lease_log_read (inf_lease_sandbox_get_log (lease->parts.sandbox), offset, max_bytes,
                             ret_start);
}

/* Returns the time until the lease expires. The time spent downloading input files does not
 * count toward the lease's duration. A stalled download has its own timeout. */
static gint64
count_left_us (InfHostLease *self)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);
  gint64 elapsed_us = inf_clock_get_boottime_us () - self->granted_boottime_us;

  if (self->state == INF_HOST_LEASE_STAGING)
    return FETCHING_US;
  return terms->expires_unix_us - terms->signed_unix_us
         + inf_lease_files_get_staging_us (self->parts.files) - elapsed_us;
}

static gboolean
is_being_fetched (InfHostLease *self)
{
  gint64 served_us = inf_lease_collector_get_served_us (self->parts.collector);

  return served_us > 0 && g_get_monotonic_time () - served_us < FETCHING_US;
}

/* Returns whether the job is running or about to run, its outputs are being synced, or the
 * submitter has worked on retrieving them within the last minute. */
gboolean
inf_host_lease_is_in_use (InfHostLease *lease)
{
  InfLeaseCollector *collector = lease->parts.collector;
  gint64 offered_us = MAX (lease->stopped_us, inf_lease_collector_get_listed_us (collector));

  if (lease->state != INF_HOST_LEASE_STOPPED)
    return lease->state < INF_HOST_LEASE_STOPPED;
  return inf_lease_collector_is_running (collector) || is_being_fetched (lease) || lease->is_syncing
         || (get_sandbox (lease) && g_get_monotonic_time () - offered_us < FETCHING_US);
}

/* Returns whether the lease survives a restart. */
gboolean
inf_host_lease_is_saved (InfHostLease *lease)
{
  return lease->is_saved;
}

/* Returns %FALSE if the lease is closed, or only keeps results for an absent submitter. */
gboolean
inf_host_lease_is_active (InfHostLease *lease)
{
  return lease->is_saved ? inf_host_lease_is_in_use (lease) : lease->state != INF_HOST_LEASE_CLOSED;
}

/* Returns when a stopped lease is closed. A download delays that, but only for as long as a slow
 * link needs for the files. */
static gint64
get_retention_end_us (InfHostLease *self)
{
  gint64 end_us
      = self->stopped_us
        + (self->is_over_disk_limit ? OVER_LIMIT_RETENTION_US
                                    : inf_meter_host_get_retention_us (self->parts.meter));
  guint64 download_s
      = MIN (inf_host_lease_get_disk_bytes (self) / INF_UNPAID_MIN_BYTES_PER_S, MAX_DOWNLOAD_S);
  gint64 fetching_until_us
      = inf_lease_collector_get_served_us (self->parts.collector) + FETCHING_US;

  if (!is_being_fetched (self))
    return end_us;
  return CLAMP (fetching_until_us, end_us, end_us + (gint64)download_s * G_USEC_PER_SEC);
}

/* Returns when the files of a stopped lease are deleted at the latest; 0 in other states. */
gint64
inf_host_lease_get_kept_until_unix_us (InfHostLease *lease)
{
  if (lease->state != INF_HOST_LEASE_STOPPED)
    return 0;
  return g_get_real_time () + get_retention_end_us (lease) - g_get_monotonic_time ();
}

static gint64
expiry_us (InfHostLease *self)
{
  return self->state == INF_HOST_LEASE_STOPPED ? get_retention_end_us (self)
                                               : g_get_monotonic_time () + count_left_us (self);
}

/* Returns when this host must next act to end the program, or G_MAXINT64. The first host
 * sends SIGTERM on all hosts, early enough for the program to exit within the funded time. */
static gint64
get_program_deadline_us (InfHostLease *self, gint64 now_us)
{
  InfMeterHost *meter = self->parts.meter;
  gint64 end_us = now_us + inf_meter_host_get_funded_for_us (meter, now_us);

  if (self->state != INF_HOST_LEASE_RUNNING || !inf_meter_host_is_started (meter))
    return G_MAXINT64;
  if (self->has_exited)
    return now_us;
  if (self->is_paid_time_over
      || inf_lease_files_get_prepare (self->parts.files)->own_index != INF_SANDBOX_FIRST_HOST_INDEX)
    return end_us;
  return end_us - inf_job_grace_us ((gint64)inf_meter_host_get_funded_ms (meter) * 1000);
}

static void on_all_hosts_saved (GObject *source, GAsyncResult *result, gpointer user_data);

static void
end_program (InfHostLease *self, gint64 now_us)
{
  gboolean is_first
      = inf_lease_files_get_prepare (self->parts.files)->own_index == INF_SANDBOX_FIRST_HOST_INDEX;

  /* The first host was paid for longer, and must not take the loss of this one for success. */
  if (!self->has_exited && !is_first && !self->notice_timer)
    inf_host_lease_set_end_reason (self, "its paid time ended before that of the first host");
  else if (!self->has_exited && !self->is_paid_time_over)
    {
      self->is_paid_time_over = TRUE;
      inf_lease_spool_note_paid_time_over (self->parts.spool);
    }
  if (self->has_exited || inf_meter_host_get_funded_for_us (self->parts.meter, now_us) == 0)
    {
      inf_host_lease_end_async (self, NULL, NULL, NULL);
      return;
    }
  inf_lease_checkpoints_note_sigterm (self->parts.checkpoints, NULL);
  inf_lease_sandbox_terminate_all_async (self->parts.sandbox, on_all_hosts_saved,
                                         g_object_ref (self));
  inf_host_lease_update_deadline (self);
}

static gboolean
on_timer (gpointer user_data)
{
  g_autoptr (InfHostLease) self = g_object_ref (user_data);
  gint64 now_us = g_get_monotonic_time ();

  self->timer = 0;
  if (self->state == INF_HOST_LEASE_STAGING)
    inf_lease_files_note_progress (self->parts.files);
  /* Ignore deadlines while the lease is stopping. That can take seconds on a busy machine, and
   * the submitter no longer pays meanwhile. */
  if (self->is_stopping)
    return G_SOURCE_REMOVE;
  if (self->state == INF_HOST_LEASE_STOPPED && now_us < get_retention_end_us (self))
    inf_host_lease_update_deadline (self);
  else if (self->state == INF_HOST_LEASE_STOPPED)
    inf_host_lease_set_state (self, INF_HOST_LEASE_CLOSED);
  else if (now_us >= get_program_deadline_us (self, now_us))
    end_program (self, now_us);
  else if (count_left_us (self) <= 0)
    inf_host_lease_end_async (self, "the lease expired", NULL, NULL);
  else if (inf_meter_host_poll (self->parts.meter, now_us) == INF_METER_HOST_STOP_UNPAID)
    inf_host_lease_end_async (self,
                              self->state < INF_HOST_LEASE_RUNNING
                                  ? "the submitter did not start the program in time"
                                  : "the lease was not paid",
                              NULL, NULL);
  else
    inf_host_lease_update_deadline (self);
  return G_SOURCE_REMOVE;
}

/* Schedules the timer for the lease's next deadline. */
void
inf_host_lease_update_deadline (InfHostLease *lease)
{
  gint64 deadline_us = expiry_us (lease);

  g_clear_handle_id (&lease->timer, g_source_remove);
  if (lease->state == INF_HOST_LEASE_CLOSED)
    return;
  if (lease->state < INF_HOST_LEASE_STOPPED)
    deadline_us = MIN (deadline_us, inf_meter_host_get_deadline_us (lease->parts.meter));
  deadline_us = MIN (deadline_us, get_program_deadline_us (lease, g_get_monotonic_time ()));
  gint64 left_us = deadline_us - g_get_monotonic_time ();
  gint64 wait_ms = (MAX (left_us, 0) + 999) / 1000;
  lease->timer = g_timeout_add ((guint)MIN (wait_ms, G_MAXINT32), on_timer, lease);
}

/* Use inf_host_lease_end_async() to reach %INF_HOST_LEASE_STOPPED. */
void
inf_host_lease_set_state (InfHostLease *lease, InfHostLeaseState state)
{
  lease->state = state;
  /* A failure is retried, and reported when the submitter closes the lease. */
  if (state >= INF_HOST_LEASE_STOPPED)
    inf_host_payments_collect (lease->parts.payments, NULL);
  if (lease->is_saved && state == INF_HOST_LEASE_STOPPED)
    save (lease);
  else if (lease->is_saved && state == INF_HOST_LEASE_CLOSED)
    forget (lease);
  inf_host_payments_accrue (lease->parts.payments);
  inf_meter_host_note_progress (lease->parts.meter, g_get_monotonic_time ());
  inf_host_lease_update_deadline (lease);
  g_signal_emit (lease, signals[SIGNAL_CHANGED], 0);
}

/* Returns whether nothing has begun to end the lease. */
gboolean
inf_host_lease_can_extend (InfHostLease *lease)
{
  return lease->state < INF_HOST_LEASE_STOPPED && !lease->is_stopping && !lease->grace_timer
         && !lease->notice_timer && !lease->is_paid_time_over;
}

/* Signs the lease again with another time limit. */
void
inf_host_lease_extend (InfHostLease *lease, gint64 time_limit_us)
{
  const InfLeaseTerms terms = inf_lease_make_extended_terms (lease->lease, time_limit_us);
  g_autoptr (InfLease) extended = inf_lease_sign (&terms, lease->parts.context->keypair);

  inf_lease_extend (lease->lease, extended, time_limit_us, NULL);
  inf_host_lease_update_deadline (lease);
  g_signal_emit (lease, signals[SIGNAL_CHANGED], 0);
}

/* Records that this host, not the program or the submitter, ends the job. Only the first reason is
 * kept. */
void
inf_host_lease_set_end_reason (InfHostLease *lease, const char *reason)
{
  if (!lease->end_reason)
    lease->end_reason = g_strdup (reason);
  inf_lease_sandbox_withhold_status (lease->parts.sandbox);
}

/* Call this when the job ends. A full disk is the host's fault, not the program's, so the job may
 * be retried elsewhere. */
void
inf_host_lease_check_free_space (InfHostLease *lease)
{
  struct statvfs disk;

  if (lease->state < INF_HOST_LEASE_STOPPED && get_dir (lease)
      && statvfs (inf_lease_dir_get_job_path (get_dir (lease)), &disk) == 0 && disk.f_blocks > 0
      && disk.f_bavail == 0)
    inf_host_lease_set_end_reason (lease, "its disk is full");
}

static void
finish_stop (InfHostLease *self)
{
  g_autoptr (GPtrArray) waiters = g_steal_pointer (&self->stop_waiters);
  self->stop_waiters = g_ptr_array_new_with_free_func (g_object_unref);
  self->is_stopping = FALSE;
  inf_lease_files_release_software (self->parts.files);
  if (self->state < INF_HOST_LEASE_STOPPED)
    self->stopped_us = g_get_monotonic_time ();
  inf_meter_host_finish (self->parts.meter, g_get_monotonic_time ());
  if (self->ended_unix_us == 0)
    {
      self->since_unix_us += inf_clock_take_step_us (&self->boot_unix_us);
      self->ended_unix_us = g_get_real_time ();
    }
  if (self->state < INF_HOST_LEASE_STOPPED)
    inf_host_lease_set_state (self, INF_HOST_LEASE_STOPPED);
  else
    inf_host_lease_update_deadline (self);
  for (guint i = 0; i < waiters->len; i++)
    g_task_return_boolean (waiters->pdata[i], TRUE);
}

static void
on_spool_finished (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostLease) self = user_data;

  finish_stop (self);
}

static void
on_sandbox_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostLease) self = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_sandbox_stop_finish (INF_SANDBOX (source), result, &error))
    g_warning ("cannot stop the sandbox of a lease: %s", error->message);
  self->is_sandbox_stopping = FALSE;
  if (self->is_stopping)
    inf_lease_spool_finish_async (self->parts.spool, on_spool_finished, g_object_ref (self));
}

static void
stop_sandbox (InfHostLease *self)
{
  if (self->is_sandbox_stopping)
    return;
  self->is_sandbox_stopping = TRUE;
  inf_sandbox_stop_async (get_sandbox (self), NULL, on_sandbox_stopped, g_object_ref (self));
}

/* Stops the meter after the program's exit, and with it everything in the sandbox. The lease stops
 * by itself once it has its first voucher. */
void
inf_host_lease_note_exit (InfHostLease *lease)
{
  inf_lease_heartbeat_check_links (lease->parts.heartbeat);
  if (lease->is_stopping || lease->state != INF_HOST_LEASE_RUNNING)
    return;
  inf_host_lease_check_free_space (lease);
  lease->has_exited = TRUE;
  stop_heartbeat (lease);
  inf_lease_checkpoints_note_exit (lease->parts.checkpoints);
  inf_host_payments_stop_clock (lease->parts.payments);
  stop_sandbox (lease);
  inf_host_lease_update_deadline (lease);
}

/**
 * inf_host_lease_charge:
 * @now_us: monotonic time, the same for all leases
 *
 * Charges the lease's time since the last call to its submitter.
 *
 * Returns: whether inf_host_lease_is_preemptible() has changed
 */
gboolean
inf_host_lease_charge (InfHostLease *lease, InfAllowances *allowances, gint64 now_us)
{
  gboolean was_preemptible = lease->is_preemptible;

  if (lease->state == INF_HOST_LEASE_STAGING)
    inf_lease_files_note_progress (lease->parts.files);
  const InfUsedTime used = inf_meter_host_take_used_time (lease->parts.meter, now_us);
  inf_allowances_charge (allowances, &lease->submitter, &used, now_us);
  if (lease->state >= INF_HOST_LEASE_STOPPED)
    lease->is_preemptible = lease->is_over_disk_limit
                            || !inf_meter_host_is_started (lease->parts.meter)
                            || inf_allowances_get_blocked_us (allowances, &lease->submitter,
                                                              INF_UNPAID_STORING, now_us)
                                   > 0;
  else
    lease->is_preemptible = !inf_lease_sandbox_is_running_program (lease->parts.sandbox)
                            && inf_allowances_must_yield (allowances, &lease->submitter, now_us);
  return lease->is_preemptible != was_preemptible;
}

/* Returns whether other jobs may take the lease's slots and disk space, because it runs no program
 * and its submitter has used up its allowance. */
gboolean
inf_host_lease_is_preemptible (InfHostLease *lease)
{
  return lease->is_preemptible;
}

/* Ensures that a preemptible lease never starts a program. */
void
inf_host_lease_preempt (InfHostLease *lease)
{
  if (lease->state < INF_HOST_LEASE_RUNNING)
    inf_host_lease_end_async (
        lease, "the job took too long to start, and another job needs the host", NULL, NULL);
}

static void
on_stopped_to_discard (GObject *source, GAsyncResult *result, gpointer user_data)
{
  if (INF_HOST_LEASE (source)->state == INF_HOST_LEASE_STOPPED)
    inf_host_lease_set_state (INF_HOST_LEASE (source), INF_HOST_LEASE_CLOSED);
}

/* Ends and closes the lease, which deletes its files. Its disk usage counts as 0 at once. */
void
inf_host_lease_discard (InfHostLease *lease)
{
  g_message ("deleting the files of a job of %s to free disk space", lease->submitter_name);
  lease->is_discarded = TRUE;
  inf_host_lease_end_async (lease, "another job needs the disk space", on_stopped_to_discard, NULL);
}

/* Ends the lease. Its files are retained briefly, and only while no other job needs the space. */
void
inf_host_lease_exceed_disk_limit (InfHostLease *lease, guint64 limit_bytes)
{
  g_autofree char *limit = g_format_size_full (limit_bytes, G_FORMAT_SIZE_IEC_UNITS);
  g_autofree char *reason = g_strdup_printf ("exceeded the host's disk limit of %s", limit);

  lease->is_over_disk_limit = TRUE;
  lease->is_preemptible |= lease->state == INF_HOST_LEASE_STOPPED;
  inf_host_lease_end_async (lease, reason, NULL, NULL);
}

gboolean
inf_host_lease_is_over_disk_limit (InfHostLease *lease)
{
  return lease->is_over_disk_limit;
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
  if (reason && lease->state < INF_HOST_LEASE_STOPPED)
    inf_host_lease_set_end_reason (lease, reason);
  g_ptr_array_add (lease->stop_waiters, g_task_new (lease, NULL, callback, user_data));
  if (lease->is_stopping)
    return;
  lease->is_stopping = TRUE;
  g_clear_handle_id (&lease->grace_timer, g_source_remove);
  g_clear_handle_id (&lease->notice_timer, g_source_remove);
  stop_heartbeat (lease);
  inf_host_payments_stop_clock (lease->parts.payments);
  inf_lease_files_cancel (lease->parts.files);
  inf_lease_checkpoints_stop (lease->parts.checkpoints);
  inf_lease_sandbox_disconnect (lease->parts.sandbox);
  if (get_sandbox (lease))
    stop_sandbox (lease);
  else
    finish_stop (lease);
}

static gboolean
on_grace_over (gpointer user_data)
{
  InfHostLease *self = user_data;

  self->grace_timer = 0;
  inf_host_lease_end_async (self, self->end_reason, NULL, NULL);
  return G_SOURCE_REMOVE;
}

static void
on_checkpoint_inspected (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostLease) self = user_data;

  if (!self->is_stopping && self->state < INF_HOST_LEASE_STOPPED)
    inf_host_lease_end_async (self, self->end_reason, NULL, NULL);
}

static void
on_all_hosts_saved (GObject *source, GAsyncResult *result, gpointer user_data)
{
  inf_lease_checkpoints_inspect_async (INF_HOST_LEASE (user_data)->parts.checkpoints,
                                       on_checkpoint_inspected, user_data);
}

/**
 * inf_host_lease_withdraw_async:
 * @reason: why the owner reclaims the machine; sent to the submitter
 * @notice_s: the grace period; if called repeatedly, the earliest deadline applies
 * @callback: called after all of the lease's processes have ended, with a boolean #GTask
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
  if (lease->state == INF_HOST_LEASE_RUNNING
      && !inf_lease_sandbox_is_running_program (lease->parts.sandbox))
    {
      inf_host_lease_end_async (lease, NULL, callback, user_data);
      return;
    }
  if (!get_sandbox (lease) || lease->is_stopping || lease->state >= INF_HOST_LEASE_STOPPED)
    {
      inf_host_lease_end_async (lease, reason, callback, user_data);
      return;
    }
  g_ptr_array_add (lease->stop_waiters, g_task_new (lease, NULL, callback, user_data));
  inf_lease_checkpoints_note_sigterm (lease->parts.checkpoints, NULL);
  if (lease->grace_timer == 0)
    inf_lease_sandbox_terminate_all_async (lease->parts.sandbox, on_all_hosts_saved,
                                           g_object_ref (lease));
  else if (lease->grace_end_us <= end_us)
    return;
  inf_host_lease_set_end_reason (lease, reason);
  g_clear_handle_id (&lease->grace_timer, g_source_remove);
  lease->grace_timer = g_timeout_add (notice_s * 1000, on_grace_over, lease);
  lease->grace_end_us = end_us;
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
 * inf_host_lease_note_notice:
 * @sender: another host of the job, whose owner is stopping the job there
 *
 * The notice sends SIGTERM to the program. From then on, infinity-tee (the wrapper around each
 * rank) hides the exit of this host's ranks from mpiexec. The job could therefore hang if the other
 * host does not stop, so this starts a timer that ends the lease.
 */
void
inf_host_lease_note_notice (InfHostLease *lease, const InfPeerId *sender)
{
  if (lease->notice_timer || lease->is_stopping)
    return;
  g_autofree char *name = inf_links_dup_peer_name (lease->parts.context->links, sender);
  g_message ("terminating a job because another of its hosts (%s) is stopping", name);
  lease->notice_timer
      = g_timeout_add_seconds (2 * INF_HOST_POLICY_MAX_NOTICE_S, on_notice_over, lease);
}
