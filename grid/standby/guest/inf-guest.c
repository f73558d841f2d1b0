#include "grid/standby/guest/inf-guest.h"

#include "common/inf-blocking.h"
#include "common/inf-db.h"
#include "grid/lease/inf-kept-lease.h"
#include "grid/lease/inf-lease-protocol.h"
#include "grid/standby/guest/inf-guest-account.h"
#include "grid/standby/guest/inf-guest-extension.h"
#include "grid/standby/guest/inf-guest-jobs.h"

#include <string.h>

/* One node whose jobs this node holds as its standby:
 *
 *             90 s without a sync, or a sync that says "leaving"
 *   HOLDING ────────────────────────────────────────────────────▶ ACTING
 *      ▲                                                          │    ▲
 *      │ a copy with the last epoch                          sync │    │ as above
 *      │                                                          ▼    │
 *      └───────────────────────────────────────────────────── HANDING BACK
 *
 * It also stops acting while it is not welcome, cannot be paid, or has no space. */

/* After a restart, gossip needs a moment to find the hosts, and the guest to call. */
#define START_DELAY_US (3 * G_TIME_SPAN_SECOND)
/* How long the outputs wait for the guest after its lease has expired. */
#define RETENTION_US (30 * G_TIME_SPAN_DAY)
#define RETRY_US G_TIME_SPAN_MINUTE
#define SETTLE_INTERVAL_US (10 * G_TIME_SPAN_SECOND)
#define MIN_FREE_BYTES (1024 * 1024)

static const InfField record_fields[] = {
  { "id", INF_FIXED_BYTES (InfGuestRecord, id) },
  { "grid", INF_FIXED_BYTES (InfGuestRecord, grid) },
  { "lease", INF_BYTES (InfGuestRecord, lease), .flags = INF_FIELD_NULLABLE },
  { "next-lease", INF_BYTES (InfGuestRecord, next_lease), .flags = INF_FIELD_NULLABLE },
  { "note", INF_BYTES (InfGuestRecord, note), .flags = INF_FIELD_NULLABLE },
  { "copy", INF_RECORD (InfGuestRecord, copy, inf_object_type) },
  { "jobs", INF_UINT32 (InfGuestRecord, n_jobs) },
  { "files-key", INF_FIXED_BYTES (InfGuestRecord, files_key) },
  { "leases", INF_LIST (InfGuestRecord, leases, inf_lease_name_type), .max = G_MAXINT32 },
  { "first-epoch", INF_INT64 (InfGuestRecord, first_epoch) },
  { "epoch", INF_INT64 (InfGuestRecord, epoch) },
  { "away", INF_BOOLEAN (InfGuestRecord, is_away) },
};

const InfRecordType inf_guest_record_type
    = { "guest", INF_FIELDS (InfGuestRecord, record_fields), .max_size_bytes = 1024 * 1024 };

struct _InfGuest
{
  GObject parent;

  InfGuestServices services;
  InfGuestTerms terms;
  InfGuestRecord *record;
  InfGuestAccount account;
  InfKeptRuns *runs;
  InfJobStore *job_store; /* stays open until the work is deleted */
  InfGuestQueue *queue;   /* exists while this node acts */
  InfCopyDownload *download;
  GCancellable *cancellable; /* of @download */
  InfStorePins *listed;      /* the last InfRunList */
  GHashTable *read_jobs;     /* of the last download, or NULL */
  bool is_importing;
  bool is_stopped;
  bool is_gone;
  gint64 contact_us;
  gint64 next_start_us;
  gint64 settled_us;
};

G_DEFINE_FINAL_TYPE (InfGuest, inf_guest, G_TYPE_OBJECT)

static void
inf_guest_finalize (GObject *object)
{
  InfGuest *self = INF_GUEST (object);

  inf_store_pins_free (self->listed);
  g_clear_pointer (&self->read_jobs, g_hash_table_unref);
  inf_job_store_unref (self->job_store);
  g_object_unref (self->runs);
  inf_guest_account_clear (&self->account);
  inf_record_unref (self->record);
  g_clear_object (&self->services.settlements);
  g_clear_object (&self->services.jobs);
  inf_standby_store_unref (self->services.store);
  inf_job_context_unref (self->services.context);
  G_OBJECT_CLASS (inf_guest_parent_class)->finalize (object);
}

static void
inf_guest_class_init (InfGuestClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_guest_finalize;
}

static void
inf_guest_init (InfGuest *self)
{
  self->contact_us = g_get_monotonic_time ();
  self->next_start_us = self->contact_us + START_DELAY_US;
}

InfGuest *
inf_guest_new (const InfGuestServices *services, InfGuestRecord *record)
{
  InfGuest *self = g_object_new (INF_TYPE_GUEST, NULL);

  self->services
      = (InfGuestServices){ inf_job_context_ref (services->context),
                            inf_standby_store_ref (services->store), g_object_ref (services->jobs),
                            g_object_ref (services->settlements) };
  self->record = inf_record_ref (record);
  inf_guest_account_init (&self->account, self->services.context, &record->id, record->lease,
                          record->next_lease);
  self->runs = inf_kept_runs_load (services->store, &record->id);
  return self;
}

const InfPeerId *
inf_guest_get_id (InfGuest *self)
{
  return &self->record->id;
}

/* Returns whether nothing is left of it. */
bool
inf_guest_is_gone (InfGuest *self)
{
  return self->is_gone;
}

static void
set_lease (GBytes **member, InfLease *lease)
{
  g_bytes_unref (*member);
  *member = lease ? g_bytes_ref (inf_lease_get_bytes (lease)) : NULL;
}

static gboolean
save (InfGuest *self, GError **error)
{
  InfGuestRecord *record = self->record;

  set_lease (&record->lease, self->account.lease);
  set_lease (&record->next_lease, self->account.next_lease);
  return inf_standby_store_put (self->services.store, &record->id, INF_STANDBY_ITEM_GUEST,
                                &inf_guest_record_type, record, error);
}

/* Returns: (transfer full): that of the folder in `standby/` with the guest's job store and logs */
char *
inf_guest_record_dup_folder_name (const InfGuestRecord *record)
{
  g_autofree char *id = inf_peer_id_to_text (&record->id);

  return g_strdup_printf ("%s-%" G_GINT64_FORMAT, id, record->first_epoch);
}

static char *
dup_folder (InfGuest *self)
{
  g_autofree char *name = inf_guest_record_dup_folder_name (self->record);

  return g_build_filename (self->services.context->state_dir, "standby", name, NULL);
}

static guint64
count_bytes (InfGuest *self)
{
  return inf_standby_store_count_bytes (self->services.store, &self->record->id, NULL);
}

/* Closes the leases that are no longer needed, and bills what has been paid. */
static void
settle (InfGuest *self)
{
  self->settled_us = g_get_monotonic_time ();
  if (!self->account.lease)
    return;
  if (!self->queue)
    inf_settlement_sender_settle_guest (self->services.settlements, self->account.lease);
  inf_guest_account_bill (&self->account);
}

static void
stop_acting (InfGuest *self)
{
  g_autoptr (InfGuestQueue) queue = g_steal_pointer (&self->queue);

  if (!queue)
    return;
  g_signal_handlers_disconnect_by_data (queue->recorder, self);
  inf_guest_queue_stop (queue);
  if (!self->is_stopped)
    settle (self);
}

static gboolean
stop_after_failure (gpointer guest)
{
  stop_acting (guest);
  return G_SOURCE_REMOVE;
}

/* This comes from inside a job's event. The high priority stops the job before any reply arrives.
 */
static void
on_failed (InfGuest *self)
{
  self->next_start_us = g_get_monotonic_time () + RETRY_US;
  g_idle_add_full (G_PRIORITY_HIGH, stop_after_failure, g_object_ref (self), g_object_unref);
}

static InfJobContext *
make_context (InfGuest *self, const char *folder)
{
  InfJobContext parts = *self->services.context;

  parts.state_dir = folder;
  parts.note = self->record->note;
  parts.principal = self->record->id;
  parts.standby_lease = self->account.lease;
  return inf_job_context_new (&parts);
}

static void
start_queue (InfGuest *self, GPtrArray *copies)
{
  g_autofree char *folder = dup_folder (self);
  InfJobContext *context = make_context (self, folder);

  self->queue = inf_guest_queue_new (context, self->job_store, self->runs, copies);
  inf_job_context_unref (context);
  InfRunRecorder *recorder = self->queue->recorder;
  inf_run_recorder_set_quota (recorder, self->terms.quota_bytes);
  g_signal_connect_swapped (recorder, "failed", G_CALLBACK (on_failed), self);
  g_signal_connect_swapped (recorder, "run-ended", G_CALLBACK (settle), self);
  inf_job_queue_add_guest (self->services.jobs, self->queue->jobs);
  inf_settlement_sender_watch (self->services.settlements, self->queue->jobs);
  inf_guest_queue_start (self->queue, self->record->leases);
}

static bool
lacks_space (InfGuest *self)
{
  return inf_db_is_disk_full ()
         || !inf_store_has_space (self->services.context->store, 0, MIN_FREE_BYTES, NULL)
         || count_bytes (self) > self->terms.quota_bytes;
}

/* Returns whether this node may spend credits and disk space for the guest now. */
static bool
may_act (InfGuest *self)
{
  const InfGuestRecord *record = self->record;
  const InfJobContext *context = self->services.context;
  InfPeerId signer;

  if (self->is_stopped || !record->is_away || record->n_jobs == 0 || !self->terms.is_welcome)
    return false;
  if (lacks_space (self))
    return false;
  return inf_standby_note_verify (record->note, inf_keypair_get_peer_id (context->keypair),
                                  g_get_real_time (), &signer, NULL)
         && inf_guest_account_is_covered (&self->account, self->terms.price_ucredits, !self->queue);
}

typedef struct
{
  InfGuest *guest;
  InfStore *store;
  char *folder;
  InfObject copy;
  bool has_imported; /* the job store is open, and the last queue may still be using it */
  InfJobStore *job_store;
  GPtrArray *copies;
} Import;

static void
import_in_thread (gpointer data, GError **error)
{
  Import *self = data;
  g_autofree char *path = g_build_filename (self->folder, "jobs.db", NULL);

  if (g_mkdir_with_parents (self->folder, 0700) != 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", self->folder);
      return;
    }
  if (!self->has_imported)
    self->job_store = inf_job_store_open (path, error);
  if (self->has_imported || self->job_store)
    self->copies = inf_guest_jobs_import (self->job_store, self->store, &self->copy, error);
}

static void
on_imported (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Import *import = user_data;
  g_autoptr (InfGuest) self = import->guest;
  g_autoptr (GPtrArray) copies = import->copies;
  g_autoptr (GError) error = NULL;

  g_free (import->folder);
  if (copies && import->job_store)
    self->job_store = g_steal_pointer (&import->job_store);
  inf_job_store_unref (import->job_store);
  self->is_importing = false;
  if (!g_task_propagate_boolean (G_TASK (result), &error))
    {
      g_message ("cannot take over a submitter's jobs: %s", error->message);
      self->next_start_us = g_get_monotonic_time () + RETRY_US;
    }
  else if (may_act (self))
    start_queue (self, copies);
}

static void
take_over (InfGuest *self)
{
  InfGuestRecord *record = self->record;

  record->epoch = MAX (g_get_real_time (), record->epoch + 1);
  record->first_epoch = record->first_epoch ?: record->epoch;
  if (!save (self, NULL))
    return;
  Import *import = g_new (Import, 1);
  *import = (Import){ g_object_ref (self), self->services.context->store, dup_folder (self),
                      record->copy, self->job_store != NULL };
  self->is_importing = true;
  inf_blocking_run (import_in_thread, import, NULL, on_imported, import);
}

/* Returns whether a thread is using the work, so that it must not be listed or deleted. */
static bool
is_busy (InfGuest *self)
{
  return self->is_importing || self->runs->n_busy > 0;
}

static void
remove_in_thread (gpointer folder, GError **error)
{
  inf_tree_remove (folder, NULL);
}

/* Replaces the copy with the one in @download, or with none if that is %NULL. */
static gboolean
replace_copy (InfGuest *self, const InfCopyDownload *download, const InfStandbyPut *put,
              GError **error)
{
  g_autoptr (InfObjectSet) none = inf_object_set_new ();
  g_autofree char *folder = self->record->first_epoch != 0 ? dup_folder (self) : NULL;
  InfGuestRecord *record = inf_record_new (&inf_guest_record_type);

  record->id = self->record->id;
  record->grid = self->record->grid;
  record->epoch = self->record->epoch;
  set_lease (&record->lease, self->account.lease);
  set_lease (&record->next_lease, self->account.next_lease);
  if (download)
    {
      record->note = g_bytes_ref (put->note);
      record->copy = put->copy;
      record->n_jobs = download->copy->jobs->len;
      record->files_key = download->files_key;
      record->is_away = self->record->is_away;
      /* The guest must not be able to name a lease of this node's own jobs. */
      for (guint i = 0; i < download->copy->leases->len; i++)
        {
          InfLeaseName *name = download->copy->leases->pdata[i];

          if (inf_lease_names_contain (self->record->leases, name)
              || inf_kept_runs_find_own_lease (self->runs, name))
            g_ptr_array_add (record->leases, inf_record_ref (name));
        }
    }
  g_autoptr (GBytes) encoded = inf_message_encode (&inf_guest_record_type, record);
  if (!inf_standby_store_replace_copy (self->services.store, &record->id, encoded,
                                       download ? download->jobs : none,
                                       download ? download->files : none, error))
    {
      inf_record_unref (record);
      return FALSE;
    }

  inf_record_unref (self->record);
  self->record = record;
  g_object_unref (self->runs);
  self->runs = inf_kept_runs_load (self->services.store, &record->id);
  g_clear_pointer (&self->listed, inf_store_pins_free);
  g_clear_pointer (&self->read_jobs, g_hash_table_unref);
  if (download)
    self->read_jobs = g_hash_table_ref (download->read_jobs);
  g_clear_pointer (&self->job_store, inf_job_store_unref);
  if (folder)
    inf_blocking_run (remove_in_thread, g_steal_pointer (&folder), g_free, NULL, NULL);
  settle (self);
  return TRUE;
}

/* @keeps_work: whether to do nothing if there are results or leases that the guest needs */
void
inf_guest_drop_copy (InfGuest *self, bool keeps_work)
{
  bool has_work = self->record->first_epoch != 0 || self->record->leases->len > 0;

  g_cancellable_cancel (self->cancellable);
  if (!inf_object_is_known (&self->record->copy) || (keeps_work && has_work))
    return;
  self->record->is_away = FALSE;
  stop_acting (self);
  if (!is_busy (self))
    replace_copy (self, NULL, NULL, NULL);
}

/* Deletes the copy and makes the final bill. Returns %FALSE if that must wait for a host. */
static bool
dismiss (InfGuest *self)
{
  inf_guest_drop_copy (self, false);
  if (inf_object_is_known (&self->record->copy) || self->download
      || !inf_guest_account_close (&self->account))
    return false;
  self->is_gone = inf_standby_store_remove (self->services.store, &self->record->id, NULL);
  return true;
}

void
inf_guest_set_terms (InfGuest *self, const InfGuestTerms *terms)
{
  if (self->terms.is_welcome && !terms->is_welcome)
    inf_rpc_call_async (self->services.context->links, &self->record->id,
                        &inf_method_standby_withdraw, NULL, NULL, NULL, NULL);
  self->terms = *terms;
  if (self->queue)
    inf_run_recorder_set_quota (self->queue->recorder, terms->quota_bytes);
}

static bool
is_missing (InfGuest *self)
{
  g_autoptr (InfPeerInfo) info
      = inf_gossip_lookup (self->services.context->gossip, &self->record->id);

  return g_get_monotonic_time () - self->contact_us > INF_STANDBY_TAKEOVER_US
         && (!info || info->state != INF_PEER_ALIVE);
}

/* Call this every second. */
void
inf_guest_tick (InfGuest *self)
{
  gint64 now_us = g_get_monotonic_time ();
  gint64 overdue_us = g_get_real_time () - inf_guest_account_get_expiry_unix_us (&self->account);
  bool has_work = self->record->first_epoch != 0;

  if (overdue_us > (has_work ? RETENTION_US : 0))
    {
      dismiss (self);
      return;
    }
  if (!self->record->is_away && is_missing (self))
    self->record->is_away = TRUE;
  if (!may_act (self))
    stop_acting (self);
  else if (!self->queue && !self->is_importing && !self->download && now_us >= self->next_start_us)
    take_over (self);
  if (now_us - self->settled_us >= SETTLE_INTERVAL_US)
    settle (self);
}

/* Returns whether this node's lease @name must stay open for the guest. */
bool
inf_guest_uses_lease (InfGuest *self, const InfLeaseName *name)
{
  const InfKeptRun *run = inf_kept_runs_find_own_lease (self->runs, name);

  return run ? !run->shared.has_ended : inf_lease_names_contain (self->record->leases, name);
}

/* Returns whether there is anything to show. The name is left to the caller. */
bool
inf_guest_describe (InfGuest *self, InfGuestView *ret_view)
{
  InfStandbyFunds funds = inf_guest_account_get_funds (&self->account);

  *ret_view = (InfGuestView){ .n_jobs = self->record->n_jobs,
                              .size_bytes = count_bytes (self),
                              .prepaid_ucredits = funds.prepaid_ucredits,
                              .spent_ucredits = funds.spent_ucredits,
                              .is_acting = self->queue != NULL };
  return self->record->n_jobs > 0;
}

/* Call this before releasing it. */
void
inf_guest_stop (InfGuest *self)
{
  self->is_stopped = true;
  g_cancellable_cancel (self->cancellable);
  stop_acting (self);
  g_clear_object (&self->services.settlements);
  g_clear_object (&self->services.jobs);
}

static void
return_status (InfGuest *self, InfRpcCall *call)
{
  InfStandbyFunds funds = inf_guest_account_get_funds (&self->account);
  InfStandbyStatus status = {
    .is_willing = self->terms.is_welcome,
    .has_acted = self->record->first_epoch != 0,
    .copy = self->record->copy,
    .left_bytes = self->download ? inf_copy_download_get_left_bytes (self->download) : 0,
    .quota_bytes = self->terms.quota_bytes,
    .spent_ucredits = funds.spent_ucredits,
    .reserved_ucredits = funds.reserved_ucredits,
    .lacks_space = lacks_space (self),
  };

  if (inf_guest_account_is_covered (&self->account, self->terms.price_ucredits, false))
    status.available_ucredits
        = inf_standby_lease_get_available (self->services.context->ledger, self->account.lease);
  inf_rpc_return (call, &status);
}

static void
serve_sync (InfGuest *self, InfRpcCall *call)
{
  const InfStandbySync *request = inf_rpc_get_request (call);

  self->contact_us = g_get_monotonic_time ();
  if (self->record->is_away != request->is_leaving)
    {
      self->record->is_away = request->is_leaving;
      self->next_start_us = self->contact_us;
      save (self, NULL);
    }
  if (request->is_leaving)
    g_cancellable_cancel (self->cancellable);
  inf_guest_tick (self);
  return_status (self, call);
}

static void
serve_lease (InfGuest *self, InfRpcCall *call)
{
  g_autoptr (GError) error = NULL;

  if (inf_guest_account_grant (&self->account, inf_rpc_get_public_key (call), &error)
      && save (self, &error))
    inf_rpc_return (call, &(InfLeaseData){ inf_lease_get_bytes (self->account.next_lease) });
  else
    inf_rpc_return_error (call, error);
}

static void
serve_pay (InfGuest *self, InfRpcCall *call)
{
  const InfLeaseData *request = inf_rpc_get_request (call);
  g_autoptr (GError) error = NULL;

  /* A running queue spends under the lease that it has started with. */
  if (self->queue)
    inf_error_set (&error, INF_ERROR_BUSY, "the standby is running the jobs");
  else if (inf_guest_account_pay (&self->account, request->data, &error))
    save (self, &error);
  if (error)
    inf_rpc_return_error (call, error);
  else
    return_status (self, call);
}

static gboolean
check_put (InfGuest *self, const InfStandbyPut *put, GError **error)
{
  const InfGuestRecord *record = self->record;
  InfPeerId signer;

  if (self->is_stopped || !self->account.lease)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "there is no standby lease");
  if (self->queue || is_busy (self) || (record->first_epoch != 0 && put->epoch != record->epoch))
    return inf_error_set (error, INF_ERROR_BUSY, "the standby has results to hand back");
  if (!inf_object_is_known (&put->copy)
      || put->copy.size_bytes > inf_queue_copy_type.max_size_bytes)
    return inf_error_set (error, INF_ERROR_INVALID, "the list of jobs has an invalid size");
  if (!inf_standby_note_verify (put->note,
                                inf_keypair_get_peer_id (self->services.context->keypair),
                                g_get_real_time (), &signer, error))
    return FALSE;
  if (!inf_peer_id_equal (&signer, &record->id))
    return inf_error_set (error, INF_ERROR_DENIED, "the note is from another node");
  return TRUE;
}

static void
on_downloaded (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree gpointer *pair = user_data;
  g_autoptr (InfGuest) self = pair[0];
  InfRpcCall *call = pair[1];
  const InfStandbyPut *put = inf_rpc_get_request (call);
  g_autoptr (InfCopyDownload) download = g_steal_pointer (&self->download);
  g_autoptr (GError) error = NULL;

  g_signal_handlers_disconnect_by_data (inf_rpc_get_cancellable (call), self->cancellable);
  g_clear_object (&self->cancellable);
  if (g_task_propagate_boolean (G_TASK (result), &error) && check_put (self, put, &error)
      && replace_copy (self, download, put, &error))
    return_status (self, call);
  else
    inf_rpc_return_error (call, error);
}

static void
serve_put (InfGuest *self, InfRpcCall *call)
{
  const InfStandbyPut *put = inf_rpc_get_request (call);
  const InfGuestRecord *record = self->record;
  g_autoptr (GError) error = NULL;

  if (self->download)
    {
      g_cancellable_cancel (self->cancellable);
      inf_error_set (&error, INF_ERROR_BUSY, "the standby is downloading another copy");
    }
  if (error || !check_put (self, put, &error))
    {
      inf_rpc_return_error (call, error);
      return;
    }
  /* Even a guest that is not welcome must be able to say which leases it still reads. */
  const InfCopyRequest request = {
    .guest = record->id,
    .copy = put->copy,
    .quota_bytes = MAX (self->terms.is_welcome ? self->terms.quota_bytes : 0,
                        inf_object_count_space (&put->copy)),
    .files_key = record->files_key,
    .files_bytes
    = inf_standby_store_count_bytes (self->services.store, &record->id, INF_STANDBY_ITEM_FILES),
    .read_jobs = self->read_jobs,
  };
  gpointer pair[] = { g_object_ref (self), call };
  self->cancellable = g_cancellable_new ();
  g_signal_connect_swapped (inf_rpc_get_cancellable (call), "cancelled",
                            G_CALLBACK (g_cancellable_cancel), self->cancellable);
  self->download = inf_copy_download_start (self->services.context, &request, self->cancellable,
                                            on_downloaded, g_memdup2 (pair, sizeof pair));
}

static void
serve_runs (InfGuest *self, InfRpcCall *call)
{
  InfStore *store = self->services.context->store;
  InfStandbyRuns reply = { .epoch = MAX (self->record->epoch, 1) };
  g_autoptr (GError) error = NULL;

  if (self->queue || is_busy (self))
    {
      inf_rpc_return_new_error (call, INF_ERROR_BUSY, "the standby is running the jobs");
      return;
    }
  g_autoptr (InfRunList) list = inf_kept_runs_list (self->runs);
  inf_store_pins_free (self->listed);
  self->listed = inf_store_pins_new (store);
  if (!inf_stored_record_put (store, self->listed, &inf_run_list_type, list, &reply.list, &error))
    {
      inf_rpc_return_error (call, error);
      return;
    }
  inf_store_pins_grant (self->listed, &self->record->id);
  inf_rpc_return (call, &reply);
}

static void serve_extend (InfGuest *self, InfRpcCall *call);

/* @pair: (transfer full): the guest and its call */
static void
retry_extend (gpointer pair)
{
  g_autofree gpointer *items = pair;
  g_autoptr (InfGuest) self = items[0];

  if (self->is_stopped)
    inf_rpc_return_new_error (items[1], INF_ERROR_BUSY, "your standby is stopping; try again");
  else
    serve_extend (self, items[1]);
}

static void
serve_extend (InfGuest *self, InfRpcCall *call)
{
  const InfLeaseExtension *request = inf_rpc_get_request (call);
  const GPtrArray *names = self->record->leases;

  for (guint i = 0; i < names->len && self->account.lease && self->record->first_epoch == 0; i++)
    {
      const InfLeaseName *name = names->pdata[i];

      if (memcmp (name->id, request->lease_id, sizeof name->id) != 0)
        continue;
      /* The host checks only this node's balance. */
      InfBalanceVerdict verdict
          = inf_guest_account_poll (&self->account, self->terms.price_ucredits, true);
      if (verdict == INF_BALANCE_ACCEPTED)
        inf_guest_extension_serve (self->services.context, self->account.lease, name, call);
      else if (verdict == INF_BALANCE_PENDING)
        {
          gpointer pair[] = { g_object_ref (self), call };

          inf_balance_checker_wait (self->services.context->balances, retry_extend,
                                    g_memdup2 (pair, sizeof pair));
        }
      else
        inf_rpc_return_new_error (call, INF_ERROR_NO_CREDITS,
                                  "your standby pays for this attempt, and cannot confirm that you "
                                  "have the credits; try again later");
      return;
    }
  inf_rpc_return_new_error (call, INF_ERROR_BUSY,
                            "your standby is still handing back the jobs; try again");
}

static void
serve_close (InfGuest *self, InfRpcCall *call)
{
  const InfLeaseRef *request = inf_rpc_get_request (call);

  if (inf_guest_account_is_last (&self->account, request->lease_id) && !dismiss (self))
    {
      inf_rpc_return_new_error (call, INF_ERROR_BUSY, "the standby has yet to pay some hosts");
      return;
    }
  if (inf_guest_account_withdraw (&self->account, request->lease_id))
    save (self, NULL);
  inf_guest_account_return_bill (self->services.context, call);
}

/* @call: (transfer full): any call from the guest except `standby.offer` */
void
inf_guest_serve (InfGuest *self, InfRpcCall *call)
{
  const InfRpcMethod *method = inf_rpc_get_method (call);

  if (method == &inf_method_standby_sync)
    serve_sync (self, call);
  else if (method == &inf_method_standby_lease)
    serve_lease (self, call);
  else if (method == &inf_method_standby_pay)
    serve_pay (self, call);
  else if (method == &inf_method_standby_put)
    serve_put (self, call);
  else if (method == &inf_method_standby_runs)
    serve_runs (self, call);
  else if (method == &inf_method_standby_extend)
    serve_extend (self, call);
  else if (method == &inf_method_standby_close)
    serve_close (self, call);
  else
    inf_kept_runs_serve (self->runs, call);
}
