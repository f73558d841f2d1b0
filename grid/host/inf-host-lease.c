#include "grid/host/inf-host-lease.h"

#include "common/inf-clock.h"
#include "common/inf-fd.h"
#include "common/inf-quantity.h"
#include "grid/host/collect/inf-checkpoint-dir.h"
#include "grid/host/lease/inf-host-policy.h"
#include "grid/host/lease/inf-saved-lease.h"

#include <fcntl.h>
#include <string.h>
#include <sys/statvfs.h>

struct _InfHostLease
{
  GObject parent;

  InfLease *lease;
  InfHostLeaseParts parts;
  InfTenant tenant;
  char *submitter_name;
  char *array_id;
  char *job_name;
  double progress_fraction; /* as reported by the submitter; -1 if unknown */
  char *progress_text;      /* as reported by the submitter, or NULL */

  InfLeaseMachine machine;
  guint timer;             /* fires at the machine's deadline */
  GQueue stop_waiters;     /* GTasks that finish when the lease has stopped */
  gboolean is_preemptible; /* as of the last charge */
  gboolean is_contended;   /* see #InfLeaseFollowed */
  gboolean drops_folder;   /* only the savepoint of a batch is kept */
  InfSavedLease *restored; /* NULL unless the lease is from before a restart */

  gint64 granted_us;
  gint64 granted_boottime_us;
  gint64 boot_unix_us;  /* boot time, used to detect wall clock changes */
  gint64 since_unix_us; /* when the lease was granted */
  gint64 ended_unix_us; /* when all processes had ended, or 0 */
};

G_DEFINE_FINAL_TYPE (InfHostLease, inf_host_lease, G_TYPE_OBJECT)

static void update_timer (InfHostLease *self);
static void handle (InfHostLease *lease, InfLeaseEvent event);
static void carry_out (InfHostLease *self, InfLeaseActions actions);

static void
inf_host_lease_finalize (GObject *object)
{
  InfHostLease *self = INF_HOST_LEASE (object);

  g_clear_handle_id (&self->timer, g_source_remove);
  inf_record_unref (self->restored);
  inf_lease_heartbeat_free (self->parts.heartbeat);
  inf_lease_log_set_func (inf_lease_sandbox_get_log (self->parts.sandbox), NULL, NULL);
  g_object_unref (self->parts.checkpoints);
  g_object_unref (self->parts.sandbox);
  g_object_unref (self->parts.spool);
  inf_lease_collector_free (self->parts.collector);
  g_object_unref (self->parts.files);
  inf_host_payments_free (self->parts.payments);
  g_object_unref (self->parts.followers);
  inf_lease_unref (self->lease);
  g_free (self->submitter_name);
  g_free (self->array_id);
  g_free (self->job_name);
  inf_lease_machine_clear (&self->machine);
  g_free (self->progress_text);
  g_clear_pointer (&self->parts.context, inf_job_context_unref);
  G_OBJECT_CLASS (inf_host_lease_parent_class)->finalize (object);
}

static void
inf_host_lease_class_init (InfHostLeaseClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_host_lease_finalize;
  g_signal_new ("changed", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
  g_signal_new ("sandbox-failed", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
}

static void
inf_host_lease_init (InfHostLease *self)
{
  self->progress_fraction = -1;
}

static void
on_part_failed (InfHostLease *self, const InfCause *cause)
{
  inf_host_lease_end_async (self, cause, NULL, NULL);
}

static void
on_sandbox_ended (InfHostLease *self, const InfCause *cause, const InfHostFault *fault)
{
  handle (self, (InfLeaseEvent){ INF_LEASE_ON_END, cause, .fault = fault });
}

static void
on_ended_elsewhere (const InfHostFault *fault, gpointer user_data)
{
  InfHostLease *self = user_data;

  if (!fault)
    {
      inf_host_lease_note_exit (self, INF_LEASE_ON_FIRST_HOST_EXIT);
      return;
    }
  const InfParticipant *host
      = inf_lease_files_get_prepare (self->parts.files)->participants->pdata[fault->host_index - 1];
  g_autofree char *name = inf_links_dup_peer_name (self->parts.context->links, &host->peer_id);
  bool is_first = fault->host_index == INF_SANDBOX_FIRST_HOST_INDEX;
  InfCause cause = { .other = name };

  if (fault->is_lost)
    cause.code = is_first ? INF_CAUSE_FIRST_HOST_LOST : INF_CAUSE_OTHER_HOST_LOST;
  else
    {
      cause.code = is_first ? INF_CAUSE_FIRST_HOST_STOPPED : INF_CAUSE_OTHER_HOST_STOPPED;
      cause.because = fault->cause;
    }
  /* From now on, a checkpoint would lack that host's part. */
  inf_lease_checkpoints_stop (self->parts.checkpoints);
  handle (self, (InfLeaseEvent){ INF_LEASE_ON_HOST_FAULT, &cause, .fault = fault });
}

static void
on_suspended_elsewhere (gpointer user_data)
{
  InfHostLease *self = user_data;
  guint own_index = inf_lease_files_get_prepare (self->parts.files)->own_index;
  const InfSuspension other = inf_lease_heartbeat_get_suspension (self->parts.heartbeat, own_index);

  handle (self, (InfLeaseEvent){ INF_LEASE_ON_OTHER_SUSPENSION,
                                 .waits_for_others = other.reason != INF_SUSPENSION_NONE });
}

/* Tells the job's other hosts how it has ended here. */
static void
stop_heartbeat (InfHostLease *self)
{
  const InfHostFault own
      = { inf_lease_files_get_prepare (self->parts.files)->own_index,
          .cause = self->machine.end_cause, .is_over_limit = self->machine.fault.is_over_limit,
          .is_reclaimed = self->machine.fault.is_reclaimed };
  const InfHostFault *fault = NULL;

  if (self->machine.fault.host_index)
    fault = &self->machine.fault;
  else if (self->machine.end_cause)
    fault = &own;
  inf_lease_heartbeat_stop (self->parts.heartbeat, fault,
                            inf_lease_sandbox_has_succeeded (self->parts.sandbox));
}

static void
on_overdrawn (const char *message, gpointer user_data)
{
  const InfCause cause = { INF_CAUSE_SYSTEM_MESSAGE, .detail = message };

  handle (user_data, (InfLeaseEvent){ INF_LEASE_ON_OVERDRAWN, &cause });
}

/**
 * inf_host_lease_new:
 * @lease: a lease that this node has signed
 * @submitter_name: the name of the principal of @tenant, which is shown to the owner
 * @array_id: (nullable): as in #InfLeaseRequest
 * @job_name: (nullable): likewise
 *
 * Returns: (transfer full): a lease that ends automatically if it is not used or not paid
 */
InfHostLease *
inf_host_lease_new (InfJobContext *context, InfLease *lease, const InfTenant *tenant,
                    const char *submitter_name, const char *array_id, const char *job_name)
{
  InfHostLease *self = g_object_new (INF_TYPE_HOST_LEASE, NULL);
  InfHostLeaseParts *parts = &self->parts;

  self->lease = inf_lease_ref (lease);
  parts->context = inf_job_context_ref (context);
  parts->followers = inf_lease_followers_new (&tenant->payer);
  parts->payments = inf_host_payments_new (context, lease, on_overdrawn, self);
  parts->meter = inf_host_payments_get_meter (parts->payments);
  parts->files = inf_lease_files_new (context, tenant, parts->meter);
  parts->sandbox = inf_lease_sandbox_new (context, lease, parts->files);
  parts->spool = inf_lease_spool_new ();
  g_signal_connect_object (parts->spool, "failed", G_CALLBACK (on_part_failed), self,
                           G_CONNECT_SWAPPED);
  parts->checkpoints = inf_lease_checkpoints_new (context, parts->files, parts->followers);
  inf_lease_log_set_func (inf_lease_sandbox_get_log (parts->sandbox), inf_lease_checkpoints_feed,
                          parts->checkpoints);
  parts->collector = inf_lease_collector_new (context, lease, parts->files, parts->followers);
  parts->heartbeat = inf_lease_heartbeat_new (context, lease, parts->files, on_ended_elsewhere,
                                              on_suspended_elsewhere, self);
  g_signal_connect_object (parts->sandbox, "ended", G_CALLBACK (on_sandbox_ended), self,
                           G_CONNECT_SWAPPED);
  self->tenant = *tenant;
  self->submitter_name = g_strdup (submitter_name);
  self->array_id = g_strdup (array_id);
  self->job_name = g_strdup (job_name);
  self->granted_us = g_get_monotonic_time ();
  self->granted_boottime_us = inf_clock_get_boottime_us ();
  self->boot_unix_us = inf_clock_get_boot_unix_us ();
  self->since_unix_us = inf_lease_get_terms (lease)->signed_unix_us;
  update_timer (self);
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

static gboolean
write_state (InfHostLease *self)
{
  g_autoptr (GBytes) lookups = inf_host_lease_dup_lookups (self);
  const InfSavedLease saved = {
    .lease_bytes = inf_lease_get_bytes (self->lease),
    .prepare_bytes = inf_lease_files_get_request (self->parts.files),
    .submitter_name = self->submitter_name,
    .array_id = self->array_id,
    .since_unix_us = self->since_unix_us,
    .ended_unix_us = self->ended_unix_us,
    .served_ms = inf_meter_host_get_served_ms (self->parts.meter, g_get_monotonic_time ()),
    .end_cause = self->machine.end_cause,
    .fault = self->machine.fault,
    .network = inf_host_lease_get_network_use (self),
    .is_over_disk_limit = inf_host_lease_is_over_disk_limit (self),
    .is_end_confirmed = inf_host_lease_is_end_confirmed (self),
    .discarded = (char **)inf_host_lease_get_discarded (self),
    .resources = inf_host_lease_get_resource_use (self),
    .lookups = lookups,
    .has_standby = inf_tenant_has_standby (&self->tenant),
    .principal = self->tenant.principal,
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
  const InfPeerId *payer = &((InfParticipant *)saved->prepare->participants->pdata[0])->peer_id;
  const InfTenant tenant = inf_tenant_make (payer, saved->has_standby ? &saved->principal : payer);
  InfHostLease *self = inf_host_lease_new (context, saved->lease, &tenant, saved->submitter_name,
                                           saved->array_id, NULL);
  self->restored = inf_record_ref (saved);
  self->since_unix_us = saved->since_unix_us;
  self->ended_unix_us = saved->ended_unix_us ? saved->ended_unix_us : now_unix_us;
  gint64 age_us = MAX (now_unix_us - self->ended_unix_us, 0);
  self->machine = (InfLeaseMachine){
    .phase = INF_LEASE_PHASE_STOPPED,
    .stopped = { .since_us = g_get_monotonic_time () - age_us, .sync_us = G_MAXINT64 },
    .storage = INF_LEASE_SAVED,
    .retention = saved->is_over_disk_limit ? INF_LEASE_RETAIN_BRIEFLY : INF_LEASE_RETAIN_FULLY,
    .end_cause = inf_cause_copy (saved->end_cause),
    .fault = inf_host_fault_copy (&saved->fault),
  };
  inf_lease_files_restore (self->parts.files, path, saved->prepare);
  inf_lease_spool_restore (self->parts.spool, path);
  inf_lease_checkpoints_restore (self->parts.checkpoints, saved->is_interrupted);
  inf_host_payments_restore (self->parts.payments, saved->served_ms, age_us);
  if (saved->is_interrupted && !saved->end_cause)
    self->machine.end_cause = inf_cause_copy (&(InfCause){
        saved->ended_unix_us ? INF_CAUSE_HOST_WENT_DOWN_UNSYNCED : INF_CAUSE_HOST_WENT_DOWN });
  stop_heartbeat (self);
  carry_out (self, saved->is_synced ? 0 : INF_LEASE_DO_SAVE);
  return self;
}

const InfTenant *
inf_host_lease_get_tenant (InfHostLease *lease)
{
  return &lease->tenant;
}

/* Returns: (nullable): the array that the job is a batch of. Another submitter can claim that id.
 */
const char *
inf_host_lease_get_array_id (InfHostLease *lease)
{
  return lease->array_id;
}

/* Returns whether the lease is for the task runner of a batch. */
gboolean
inf_host_lease_runs_tasks (InfHostLease *lease)
{
  return lease->array_id
         && inf_lease_files_get_prepare (lease->parts.files)->own_index
                == INF_SANDBOX_FIRST_HOST_INDEX;
}

/* Returns whether the outputs of a stopped lease are those of its task runner's last savepoint. */
gboolean
inf_host_lease_has_only_savepoint (InfHostLease *lease)
{
  return inf_host_lease_runs_tasks (lease)
         && (lease->drops_folder
             || !inf_checkpoint_dir_is_complete (get_dir (lease), (char *[]){ NULL }));
}

void
inf_host_lease_set_contended (InfHostLease *lease, gboolean is_contended)
{
  lease->is_contended = is_contended;
}

gboolean
inf_host_lease_is_contended (InfHostLease *lease)
{
  return lease->is_contended;
}

/* Returns: (nullable): the name that the submitter claims; %NULL for a restored lease */
const char *
inf_host_lease_get_job_name (InfHostLease *lease)
{
  return lease->job_name;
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
  return inf_lease_machine_get_state (&lease->machine);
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
      InfParticipant *each = participants->pdata[i];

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
  if (status->controls)
    inf_lease_sandbox_set_controls (lease->parts.sandbox, status->controls);
}

guint64
inf_host_lease_get_earned_ucredits (InfHostLease *lease)
{
  return inf_meter_host_get_earned_ucredits (lease->parts.meter, g_get_monotonic_time ());
}

/* Returns: (transfer none) (nullable): why this host ended the lease, if it did */
InfCause *
inf_host_lease_get_end_cause (InfHostLease *lease)
{
  return lease->machine.end_cause;
}

/* Returns: (transfer none): the other host whose failure ended the lease; all zero if none */
const InfHostFault *
inf_host_lease_get_fault (InfHostLease *lease)
{
  return &lease->machine.fault;
}

/* Returns how the ranks have reached the other hosts, also after a restart. */
InfNetworkUse
inf_host_lease_get_network_use (InfHostLease *lease)
{
  return lease->restored ? lease->restored->network
                         : inf_lease_sandbox_get_network_use (lease->parts.sandbox);
}

/* Returns what a stopped lease has used, also after a restart. */
InfResourceUse
inf_host_lease_get_resource_use (InfHostLease *lease)
{
  guint64 served_ms = inf_meter_host_get_served_ms (lease->parts.meter, g_get_monotonic_time ());

  if (lease->restored)
    return lease->restored->resources;
  if (!get_sandbox (lease) || served_ms == 0)
    return (InfResourceUse){ 0 };
  InfResourceUse use = inf_lease_sandbox_get_resource_use (lease->parts.sandbox);
  use.reserved_cpu_us = served_ms * 1000 * inf_lease_get_terms (lease->lease)->slots;
  return use;
}

/* Returns: (transfer full): the paths that the job did not find, also after a restart */
GBytes *
inf_host_lease_dup_lookups (InfHostLease *lease)
{
  if (lease->restored && lease->restored->lookups)
    return g_bytes_ref (lease->restored->lookups);
  return inf_lease_sandbox_dup_lookups (lease->parts.sandbox);
}

/* See inf_lease_heartbeat_is_end_confirmed(). The value is saved across restarts. */
gboolean
inf_host_lease_is_end_confirmed (InfHostLease *lease)
{
  return lease->restored ? lease->restored->is_end_confirmed
                         : inf_lease_heartbeat_is_end_confirmed (lease->parts.heartbeat);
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
    lease->since_unix_us += inf_clock_take_jump_us (&lease->boot_unix_us);
  return lease->since_unix_us;
}

/* Returns: (transfer none) (nullable): the files that were lost with the sandbox's /tmp */
const char *const *
inf_host_lease_get_discarded (InfHostLease *lease)
{
  if (lease->restored)
    return (const char *const *)lease->restored->discarded;
  return get_sandbox (lease) ? inf_sandbox_get_discarded (get_sandbox (lease)) : NULL;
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

/* Returns: (transfer full): the job folder as the job sees it, or -1. Once the sandbox has ended,
 * it lacks the inputs that were mounted */
int
inf_host_lease_open_folder (InfHostLease *lease)
{
  int overlay_fd = get_sandbox (lease) ? inf_sandbox_get_overlay_fd (get_sandbox (lease)) : -1;

  if (overlay_fd >= 0)
    return fcntl (overlay_fd, F_DUPFD_CLOEXEC, 0);
  return get_dir (lease) ? open (inf_lease_dir_get_job_path (get_dir (lease)), O_PATH | O_CLOEXEC)
                         : -1;
}

guint64
inf_host_lease_get_disk_bytes (InfHostLease *lease)
{
  if (lease->machine.retention == INF_LEASE_RETAIN_NOTHING
      || lease->machine.phase == INF_LEASE_PHASE_CLOSED)
    return 0;
  return (lease->drops_folder ? 0 : inf_lease_files_get_disk_bytes (lease->parts.files))
         + inf_lease_sandbox_get_saved_bytes (lease->parts.sandbox)
         + inf_lease_spool_get_disk_bytes (lease->parts.spool)
         + inf_lease_checkpoints_get_disk_bytes (lease->parts.checkpoints);
}

/* Returns: the size of the inputs that the lease keeps in the cache, and may share with others */
guint64
inf_host_lease_get_mounted_bytes (InfHostLease *lease)
{
  return inf_lease_files_get_mounted_bytes (lease->parts.files);
}

/* Records the lease's measured disk usage. The value is ignored until the input files are in
 * place, because until then the size that the submitter declared is the better estimate. */
void
inf_host_lease_set_disk_bytes (InfHostLease *lease, guint64 disk_bytes)
{
  if (lease->machine.phase <= INF_LEASE_PHASE_STAGING)
    return;
  inf_lease_files_set_disk_bytes (lease->parts.files, disk_bytes);
  if (lease->machine.phase == INF_LEASE_PHASE_STOPPED)
    g_signal_emit_by_name (lease, "changed");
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
  return lease->machine.phase < INF_LEASE_PHASE_STOPPED;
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
  if (lease->machine.phase < INF_LEASE_PHASE_STOPPED
      && !inf_meter_host_is_started (lease->parts.meter))
    inf_host_lease_end_async (lease, &(InfCause){ INF_CAUSE_SUBMITTER_GONE }, NULL, NULL);
}

gboolean
inf_host_lease_is_payer (InfHostLease *lease, const InfPeerId *peer_id)
{
  return inf_peer_id_equal (&lease->tenant.payer, peer_id);
}

gboolean
inf_host_lease_has_tenant (InfHostLease *lease, const InfPeerId *tenant_id)
{
  return inf_peer_id_equal (&lease->tenant.id, tenant_id);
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

  if (inf_host_lease_get_state (lease) != INF_HOST_LEASE_RUNNING
      || memcmp (prepare->job_id, job_id, sizeof prepare->job_id) != 0)
    return FALSE;
  for (guint i = 0; i < prepare->participants->len; i++)
    {
      const InfParticipant *each = prepare->participants->pdata[i];

      if (inf_peer_id_equal (&each->peer_id, peer_id))
        return TRUE;
    }
  return FALSE;
}

/* Returns whether the lease's processes are being killed. */
gboolean
inf_host_lease_is_stopping (InfHostLease *lease)
{
  return lease->machine.phase == INF_LEASE_PHASE_STOPPING;
}

/* See inf_lease_log_read(). */
GBytes *
inf_host_lease_read_log (InfHostLease *lease, guint64 offset, gsize max_bytes, guint64 *ret_start)
{
  return inf_lease_log_read (inf_lease_sandbox_get_log (lease->parts.sandbox), offset, max_bytes,
                             ret_start);
}

/* Returns whether the job is running or about to run, its outputs are being synced, or the
 * submitter has worked on retrieving them within the last minute. */
gboolean
inf_host_lease_is_in_use (InfHostLease *lease)
{
  InfLeaseCollector *collector = lease->parts.collector;
  gint64 used_us = inf_lease_collector_get_served_us (collector);

  if (lease->machine.phase != INF_LEASE_PHASE_STOPPED)
    return lease->machine.phase < INF_LEASE_PHASE_STOPPED;
  if (get_sandbox (lease))
    used_us = MAX (MAX (used_us, lease->machine.stopped.since_us),
                   inf_lease_collector_get_listed_us (collector));
  return inf_lease_collector_is_running (collector) || lease->machine.storage == INF_LEASE_SYNCING
         || (used_us > 0 && g_get_monotonic_time () - used_us < INF_LEASE_FETCHING_US);
}

/* Returns whether the lease survives a restart. */
gboolean
inf_host_lease_is_saved (InfHostLease *lease)
{
  return lease->machine.storage != INF_LEASE_UNSAVED;
}

/* Returns %FALSE if the lease is closed, or only keeps results for an absent submitter. */
gboolean
inf_host_lease_is_active (InfHostLease *lease)
{
  return inf_host_lease_is_saved (lease) ? inf_host_lease_is_in_use (lease)
                                         : lease->machine.phase != INF_LEASE_PHASE_CLOSED;
}

static InfLeaseReadings
take_readings (InfHostLease *self)
{
  const InfHostLeaseParts *parts = &self->parts;
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);
  gint64 now_us = g_get_monotonic_time ();
  /* Neither sleep nor the download of input files counts toward the lease's duration. */
  gint64 awake_us = now_us - self->granted_us;
  gint64 age_us = awake_us - inf_lease_files_get_staging_us (parts->files);
  gint64 slept_us = inf_clock_get_boottime_us () - self->granted_boottime_us - awake_us;

  return (InfLeaseReadings){
    .now_us = now_us,
    .expiry_us = now_us - age_us + (terms->expires_unix_us - terms->signed_unix_us),
    .slept_us = MAX (slept_us, 0),
    .unpaid_us = inf_meter_host_get_deadline_us (parts->meter),
    .has_voucher = inf_meter_host_is_started (parts->meter),
    .is_first_host
    = inf_lease_files_get_prepare (parts->files)->own_index == INF_SANDBOX_FIRST_HOST_INDEX,
    .funded_us = (gint64)inf_meter_host_get_funded_ms (parts->meter) * 1000,
    .funded_end_us = now_us + inf_meter_host_get_funded_for_us (parts->meter, now_us),
    .retention_us = inf_meter_host_get_retention_us (parts->meter),
    .fetched_us = inf_lease_collector_get_served_us (parts->collector),
    .disk_bytes = inf_host_lease_get_disk_bytes (self),
  };
}

/**
 * inf_host_lease_suspend:
 * @reason: %INF_SUSPENSION_NONE to resume
 * @until_unix_us: when @reason is expected to end, or 0 if that is unknown
 *
 * Freezes the job on all of its hosts, now or as soon as it runs. It continues once no host has a
 * reason any more.
 */
void
inf_host_lease_suspend (InfHostLease *lease, InfSuspensionReason reason, gint64 until_unix_us)
{
  inf_lease_heartbeat_set_suspension (lease->parts.heartbeat, reason, until_unix_us);
  if (reason != lease->machine.suspension.own_reason)
    handle (lease, (InfLeaseEvent){ INF_LEASE_ON_OWN_SUSPENSION, .own_reason = reason });
}

/* Returns the reason that inf_host_lease_suspend() got last. */
InfSuspensionReason
inf_host_lease_get_own_suspension (InfHostLease *lease)
{
  return lease->machine.suspension.own_reason;
}

/* Returns why the job is frozen; all zero if it is not. */
InfSuspension
inf_host_lease_get_suspension (InfHostLease *lease)
{
  if (!lease->machine.suspension.is_frozen)
    return (InfSuspension){ 0 };
  return inf_lease_heartbeat_get_suspension (lease->parts.heartbeat, 0);
}

/* Returns how long the job has been frozen, or this machine asleep, in total. */
gint64
inf_host_lease_get_suspended_us (InfHostLease *lease)
{
  const InfLeaseReadings readings = take_readings (lease);

  return inf_lease_machine_get_suspended_us (&lease->machine, &readings);
}

/* Returns whether the lease is among the first to be deleted when space is short. That is any but
 * one with a paid result of the last week. */
gboolean
inf_host_lease_is_expendable (InfHostLease *lease)
{
  return inf_host_lease_is_over_disk_limit (lease)
         || !inf_meter_host_is_started (lease->parts.meter)
         || (lease->ended_unix_us > 0
             && g_get_real_time () - lease->ended_unix_us > INF_RETENTION_US
             && !inf_host_lease_is_in_use (lease));
}

/* Returns when the retention of a stopped lease ends; 0 in other states. */
gint64
inf_host_lease_get_kept_until_unix_us (InfHostLease *lease)
{
  if (lease->machine.phase != INF_LEASE_PHASE_STOPPED)
    return 0;
  const InfLeaseReadings readings = take_readings (lease);
  return g_get_real_time () + inf_lease_machine_get_retention_end_us (&lease->machine, &readings)
         - readings.now_us;
}

/* Returns whether nothing has begun to end the lease. */
gboolean
inf_host_lease_can_extend (InfHostLease *lease)
{
  return lease->machine.phase <= INF_LEASE_PHASE_RUNNING;
}

/* Signs the lease again with another time limit. */
void
inf_host_lease_extend (InfHostLease *lease, gint64 time_limit_us)
{
  const InfLeaseTerms terms = inf_lease_make_extended_terms (lease->lease, time_limit_us);
  g_autoptr (InfLease) extended = inf_lease_sign (&terms, lease->parts.context->keypair);

  inf_lease_extend (lease->lease, extended, time_limit_us, NULL);
  update_timer (lease);
  g_signal_emit_by_name (lease, "changed");
}

/* Call this when the job ends. A full disk is the host's fault, not the program's, so the job may
 * be retried elsewhere. */
void
inf_host_lease_check_free_space (InfHostLease *lease)
{
  struct statvfs disk;

  if (lease->machine.phase < INF_LEASE_PHASE_STOPPED && get_dir (lease)
      && statvfs (inf_lease_dir_get_job_path (get_dir (lease)), &disk) == 0 && disk.f_blocks > 0
      && disk.f_bavail == 0)
    handle (lease, (InfLeaseEvent){ INF_LEASE_ON_FAILURE, &(InfCause){ INF_CAUSE_DISK_FULL } });
}

/* Stops the meter after the program's exit, and with it everything in the sandbox. The lease stops
 * by itself once it has its first voucher.
 * @type: %INF_LEASE_ON_EXIT or %INF_LEASE_ON_FIRST_HOST_EXIT */
void
inf_host_lease_note_exit (InfHostLease *lease, InfLeaseEventType type)
{
  inf_lease_heartbeat_check_links (lease->parts.heartbeat);
  if (lease->machine.phase < INF_LEASE_PHASE_EXITING)
    inf_host_lease_check_free_space (lease);
  inf_host_lease_handle (lease, type);
}

/* @caller: is about to end the program. If that is a standby, the submitter must not take the exit
 * status for the program's own. */
void
inf_host_lease_note_interruption (InfHostLease *lease, const InfPeerId *caller)
{
  if (lease->machine.phase != INF_LEASE_PHASE_RUNNING
      || inf_lease_files_get_prepare (lease->parts.files)->own_index != INF_SANDBOX_FIRST_HOST_INDEX
      || inf_peer_id_equal (caller, &inf_host_lease_get_tenant (lease)->principal))
    return;
  handle (lease, (InfLeaseEvent){ INF_LEASE_ON_FAILURE, &(InfCause){ INF_CAUSE_STANDBY_ENDED } });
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
inf_host_lease_charge (InfHostLease *lease, InfQuotas *quotas, gint64 now_us)
{
  gboolean was_preemptible = lease->is_preemptible;

  if (lease->machine.phase == INF_LEASE_PHASE_STAGING)
    inf_lease_files_note_progress (lease->parts.files);
  const InfUsedTime used = inf_meter_host_take_used_time (lease->parts.meter, now_us);
  inf_quotas_charge (quotas, &lease->tenant.id, &used, now_us);
  if (lease->machine.phase >= INF_LEASE_PHASE_STOPPED)
    lease->is_preemptible
        = inf_host_lease_is_expendable (lease)
          || inf_quotas_get_blocked_us (quotas, &lease->tenant.id, INF_UNPAID_STORING, now_us) > 0;
  else if (lease->machine.suspension.is_frozen)
    lease->is_preemptible = inf_lease_machine_has_waited_for_others (&lease->machine, now_us);
  else
    lease->is_preemptible = !inf_lease_sandbox_is_running_program (lease->parts.sandbox)
                            && inf_quotas_must_yield (quotas, &lease->tenant.id, now_us);
  return lease->is_preemptible != was_preemptible;
}

/* Returns whether other jobs may take the lease's slots and disk space, because it runs no program
 * and its submitter has used up its quota. They may also take the slots of a job that has long been
 * frozen for another host. */
gboolean
inf_host_lease_is_preemptible (InfHostLease *lease)
{
  return lease->is_preemptible;
}

/* Ensures that a preemptible lease never starts or continues a program. */
void
inf_host_lease_preempt (InfHostLease *lease)
{
  if (lease->machine.suspension.is_frozen)
    inf_host_lease_withdraw_async (lease, INF_CAUSE_PREEMPTED_WHILE_WAITING,
                                   INF_HOST_POLICY_NOTICE_S, NULL, NULL);
  else if (inf_host_lease_get_state (lease) < INF_HOST_LEASE_RUNNING)
    inf_host_lease_end_async (lease, &(InfCause){ INF_CAUSE_PREEMPTED_WHILE_STARTING }, NULL, NULL);
}

/* Ends and closes the lease, which deletes its files. Its disk usage counts as 0 at once. */
void
inf_host_lease_discard (InfHostLease *lease)
{
  g_message ("deleting the files of a job of %s to free disk space", lease->submitter_name);
  handle (lease, (InfLeaseEvent){ INF_LEASE_ON_DISCARD, &(InfCause){ INF_CAUSE_DISK_NEEDED } });
}

static void
drop_folder_in_thread (GTask *task, gpointer files, gpointer data, GCancellable *cancellable)
{
  InfLeaseDir *dir = inf_lease_files_get_dir (files);

  inf_checkpoint_dir_mark_torn (dir);
  inf_fd_sync_path (inf_lease_dir_get_path (dir));
  g_task_return_boolean (task, inf_tree_remove (inf_lease_dir_get_job_path (dir), NULL));
}

static void
on_stopped_to_drop_folder (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (INF_HOST_LEASE (source)->parts.files, NULL, NULL, NULL);

  g_task_run_in_thread (task, drop_folder_in_thread);
}

/* Ends the lease. Its files are retained briefly, and only while no other job needs the space.
 * A batch first gives up its folder instead, and keeps its savepoint. */
void
inf_host_lease_exceed_disk_limit (InfHostLease *lease, guint64 limit_bytes)
{
  const InfCause cause = { INF_CAUSE_OVER_DISK_LIMIT, .memory_bytes = limit_bytes };
  guint64 copy_bytes = inf_lease_files_get_cache_copy_bytes (lease->parts.files);
  /* A job that only lacks the space of other jobs, or of its kept cache, is worth a retry. */
  const InfHostFault fault
      = { .is_over_limit = inf_host_lease_get_disk_bytes (lease) > limit_bytes + copy_bytes };

  if (!lease->drops_folder && inf_host_lease_runs_tasks (lease)
      && !inf_lease_collector_needs_folder (lease->parts.collector)
      && inf_checkpoint_dir_read_disk_bytes (get_dir (lease)) > 0)
    {
      lease->drops_folder = TRUE;
      inf_host_lease_end_async (lease, &cause, on_stopped_to_drop_folder, NULL);
      return;
    }
  lease->is_preemptible |= lease->machine.phase == INF_LEASE_PHASE_STOPPED;
  handle (lease, (InfLeaseEvent){ INF_LEASE_ON_OVER_DISK_LIMIT, &cause, .fault = &fault });
}

gboolean
inf_host_lease_is_over_disk_limit (InfHostLease *lease)
{
  return lease->machine.retention != INF_LEASE_RETAIN_FULLY;
}

/**
 * inf_host_lease_end_async:
 * @cause: (nullable): why this host ends the lease; %NULL if the submitter requested it
 * @callback: called after all of the lease's processes have ended
 */
void
inf_host_lease_end_async (InfHostLease *lease, const InfCause *cause, GAsyncReadyCallback callback,
                          gpointer user_data)
{
  g_queue_push_tail (&lease->stop_waiters, g_task_new (lease, NULL, callback, user_data));
  handle (lease, (InfLeaseEvent){ INF_LEASE_ON_END, cause });
}

/**
 * inf_host_lease_withdraw_async:
 * @code: why the owner reclaims the machine; sent to the submitter
 * @notice_s: the grace period; if called repeatedly, the earliest deadline applies
 * @callback: called after all of the lease's processes have ended, with a boolean #GTask
 *
 * Ends the lease like inf_host_lease_end_async(), but first sends SIGTERM on all of the job's
 * hosts, so that the program can write a checkpoint.
 */
void
inf_host_lease_withdraw_async (InfHostLease *lease, InfCauseCode code, guint notice_s,
                               GAsyncReadyCallback callback, gpointer user_data)
{
  g_queue_push_tail (&lease->stop_waiters, g_task_new (lease, NULL, callback, user_data));
  handle (lease,
          (InfLeaseEvent){ INF_LEASE_ON_WITHDRAW, &(InfCause){ code }, .notice_s = notice_s });
}

/* @sender: another host of the job, whose owner is stopping the job there */
void
inf_host_lease_note_notice (InfHostLease *lease, const InfPeerId *sender)
{
  g_autofree char *name = inf_links_dup_peer_name (lease->parts.context->links, sender);

  if (lease->machine.phase == INF_LEASE_PHASE_RUNNING)
    g_message ("terminating a job because another of its hosts (%s) is stopping", name);
  inf_host_lease_handle (lease, INF_LEASE_ON_NOTICE);
}

static void
on_checkpoint_inspected (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostLease) self = user_data;

  inf_host_lease_handle (self, INF_LEASE_ON_END);
}

static void
on_all_hosts_saved (GObject *source, GAsyncResult *result, gpointer user_data)
{
  inf_lease_checkpoints_inspect_async (INF_HOST_LEASE (user_data)->parts.checkpoints,
                                       on_checkpoint_inspected, user_data);
}

static void
on_sandbox_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostLease) self = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_sandbox_stop_finish (INF_SANDBOX (source), result, &error))
    g_warning ("cannot stop the sandbox of a lease: %s", error->message);
  inf_host_lease_handle (self, INF_LEASE_ON_SANDBOX_STOPPED);
}

static void
on_spool_finished (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostLease) self = user_data;

  inf_host_lease_handle (self, INF_LEASE_ON_SPOOL_FINISHED);
}

static void
on_synced (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostLease) self = user_data;
  g_autoptr (GError) error = NULL;

  inf_host_lease_handle (self, INF_LEASE_ON_SYNCED);
  if (!inf_saved_lease_sync_finish (result, &error))
    g_message ("the results of a job may not survive a reboot: %s", error->message);
}

static void
on_timer (gpointer user_data)
{
  InfHostLease *self = user_data;

  self->timer = 0;
  if (self->machine.phase == INF_LEASE_PHASE_STAGING)
    inf_lease_files_note_progress (self->parts.files);
  inf_host_lease_handle (self, INF_LEASE_ON_TIMER);
}

static void
update_timer (InfHostLease *self)
{
  const InfLeaseReadings readings = take_readings (self);
  gint64 left_us = inf_lease_machine_get_deadline_us (&self->machine, &readings) - readings.now_us;

  g_clear_handle_id (&self->timer, g_source_remove);
  self->timer = g_timeout_add_once ((guint)((CLAMP (left_us, 0, G_TIME_SPAN_DAY) + 999) / 1000),
                                    on_timer, self);
}

static InfLeaseOutcome
get_outcome (InfHostLease *self)
{
  if (inf_host_lease_is_over_disk_limit (self) || self->drops_folder)
    return INF_LEASE_OUT_OF_SPACE;
  if (inf_lease_heartbeat_has_succeeded (self->parts.heartbeat))
    return INF_LEASE_SUCCEEDED;
  if (self->machine.end_cause || !inf_meter_host_is_started (self->parts.meter))
    return INF_LEASE_UNDECIDED;
  return INF_LEASE_FAILED;
}

static void
settle (InfHostLease *self)
{
  inf_lease_files_end_cache (self->parts.files, get_outcome (self));
  inf_lease_files_release_software (self->parts.files);
  inf_lease_sandbox_release_gpus (self->parts.sandbox);
  inf_meter_host_finish (self->parts.meter, g_get_monotonic_time ());
  if (self->ended_unix_us == 0)
    {
      self->since_unix_us += inf_clock_take_jump_us (&self->boot_unix_us);
      self->ended_unix_us = g_get_real_time ();
    }
  /* A failure is retried, and reported when the submitter closes the lease. */
  inf_host_payments_collect (self->parts.payments, NULL);
}

static void
carry_out (InfHostLease *self, InfLeaseActions actions)
{
  const InfHostLeaseParts *parts = &self->parts;

  if (self->machine.end_cause)
    inf_lease_sandbox_withhold_status (parts->sandbox);
  if (actions & (INF_LEASE_DO_FREEZE | INF_LEASE_DO_THAW))
    {
      gboolean is_frozen = (actions & INF_LEASE_DO_FREEZE) != 0;

      inf_meter_host_set_suspended (parts->meter, is_frozen, g_get_monotonic_time ());
      inf_lease_sandbox_set_frozen (parts->sandbox, is_frozen);
    }
  if (actions & INF_LEASE_DO_NOTE_TIME_OVER)
    inf_lease_spool_note_paid_time_over (parts->spool, inf_meter_host_get_funded_ms (parts->meter));
  if (actions & INF_LEASE_DO_TERMINATE)
    {
      inf_lease_checkpoints_note_sigterm (parts->checkpoints, NULL);
      inf_lease_sandbox_terminate_all_async (parts->sandbox, self->machine.fault.host_index,
                                             on_all_hosts_saved, g_object_ref (self));
    }
  /* The reason for an unexpected exit is known only when the lease has stopped. */
  if (actions & (self->machine.is_exit_unexpected ? INF_LEASE_DO_SETTLE : INF_LEASE_DO_STOP_CLOCK))
    stop_heartbeat (self);
  if (actions & INF_LEASE_DO_STOP_CLOCK)
    inf_host_payments_stop_clock (parts->payments);
  if (actions & INF_LEASE_DO_NOTE_EXIT)
    inf_lease_checkpoints_note_exit (parts->checkpoints);
  if (actions & INF_LEASE_DO_DISCONNECT)
    {
      inf_lease_files_cancel (parts->files);
      inf_lease_checkpoints_stop (parts->checkpoints);
      inf_lease_sandbox_disconnect (parts->sandbox);
    }
  if ((actions & INF_LEASE_DO_STOP_SANDBOX) && get_sandbox (self))
    inf_sandbox_stop_async (get_sandbox (self), on_sandbox_stopped, g_object_ref (self));
  else if (actions & INF_LEASE_DO_STOP_SANDBOX)
    inf_host_lease_handle (self, INF_LEASE_ON_SPOOL_FINISHED);
  if (actions & INF_LEASE_DO_FINISH_SPOOL)
    inf_lease_spool_finish_async (parts->spool, on_spool_finished, g_object_ref (self));
  if (actions & INF_LEASE_DO_SETTLE)
    settle (self);
  if ((actions & INF_LEASE_DO_SAVE) && write_state (self))
    {
      inf_lease_dir_set_kept (get_dir (self), TRUE);
      inf_host_lease_handle (self, INF_LEASE_ON_SAVED);
    }
  if (actions & INF_LEASE_DO_SYNC)
    {
      /* The confirmations often arrive just after the lease has stopped. */
      if (inf_lease_heartbeat_is_end_confirmed (parts->heartbeat))
        write_state (self);
      inf_saved_lease_sync_async (inf_lease_dir_get_path (get_dir (self)), on_synced,
                                  g_object_ref (self));
    }
  if (self->machine.phase == INF_LEASE_PHASE_CLOSED)
    inf_lease_collector_cancel (parts->collector);
  if (actions & INF_LEASE_DO_FORGET)
    {
      inf_saved_lease_forget (inf_lease_dir_get_path (get_dir (self)));
      inf_lease_dir_set_kept (get_dir (self), FALSE);
    }
  if (actions & INF_LEASE_DO_REPORT_STATE)
    {
      inf_host_payments_accrue (parts->payments);
      inf_meter_host_note_progress (parts->meter, g_get_monotonic_time ());
      g_signal_emit_by_name (self, "changed");
    }
  update_timer (self);
}

static void
handle (InfHostLease *lease, InfLeaseEvent event)
{
  g_autoptr (InfHostLease) self = g_object_ref (lease);
  const InfLeaseReadings readings = take_readings (self);

  carry_out (self, inf_lease_machine_handle (&self->machine, &readings, &event));
  /* A waiter may close the lease, so it must not run between saving and reporting the stop. */
  while (event.type != INF_LEASE_ON_SAVED && !inf_host_lease_holds_slots (self)
         && self->stop_waiters.length > 0)
    {
      g_autoptr (GTask) task = g_queue_pop_head (&self->stop_waiters);

      g_task_return_boolean (task, TRUE);
    }
}

/* @type: an event without data */
void
inf_host_lease_handle (InfHostLease *lease, InfLeaseEventType type)
{
  handle (lease, (InfLeaseEvent){ type });
}
