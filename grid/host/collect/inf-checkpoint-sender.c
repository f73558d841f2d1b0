#include "grid/host/collect/inf-checkpoint-sender.h"

#include "common/inf-blocking.h"
#include "discovery/identity/inf-signed.h"
#include "grid/host/collect/inf-checkpoint-dir.h"
#include "grid/host/collect/inf-checkpoint-scan.h"
#include "grid/host/run/inf-participants.h"
#include "grid/lease/inf-lease-protocol.h"
#include "grid/lease/inf-stored-list.h"

#include <string.h>

/* One generation is in progress at a time. Each step holds a reference to the sender.
 *
 *   idle ──due──▶ scan ──▶ copy ──▶ confirm ──▶ save ──▶ offer ──▶ idle
 *     ▲             │
 *     └─────────────┘ the files are unchanged, or are being written
 *
 * The files of a job that loses a host are closed half-written. Therefore a copy counts only if all
 * hosts confirm afterwards that they still run the job. */

/* The shortest pause between two generations, however often the program requests one. */
#define MIN_PAUSE_US G_TIME_SPAN_SECOND
#define RESCAN_US (250 * G_TIME_SPAN_MILLISECOND)
/* Repeated scans take at most this fraction of the time. */
#define SCAN_DUTY_DIVISOR 10
/* After a request, other hosts may still be closing their files. */
#define REQUEST_WAIT_US (2 * G_TIME_SPAN_SECOND)
/* Files that changed this recently may be the first of several. */
#define SETTLE_US G_TIME_SPAN_SECOND
#define MAX_SETTLE_WAIT_US (10 * G_TIME_SPAN_SECOND)
#define MAX_RETRY_US G_TIME_SPAN_MINUTE
#define FAILURES_BEFORE_WARNING 2
#define MIN_OFFER_TIMEOUT_S 120
#define MIN_BYTES_PER_S (64 * 1024)

struct _InfCheckpointSender
{
  GObject parent;

  InfJobContext *context;
  InfLeaseFiles *files;
  InfLeaseFollowers *followers;
  InfLeasePrepare *prepare;
  InfCheckpointSpaceFunc make_space;
  gpointer user_data;
  gint64 began_us;
  guint timer;
  gboolean is_busy;
  gboolean is_stopped;
  GCancellable *cancellable; /* of the current calls */
  InfCopy *copy;

  gint64 due_us;         /* when the next generation is wanted */
  gint64 next_scan_us;   /* not before that */
  gint64 requested_us;   /* when the program last requested one, or 0 */
  gboolean is_requested; /* the current scans began right after a request */
  guint n_open_min;      /* the fewest open files in a scan since @due_us */
  guint n_always_open;   /* that number, when it last stayed above 0 for a whole interval */
  guint n_failures;

  /* The generation in progress. */
  InfCheckpointScan *scan;
  InfCheckpointFiles *next;
  gint64 scanned_us;
  guint64 reserved_bytes;
  void (*then) (InfCheckpointSender *self); /* follows the step that runs in a thread */
  guint n_confirming;
  GError *unconfirmed;

  /* The last complete one. */
  InfCheckpointScan *latest_scan;
  InfCheckpointFiles *latest;
  InfCause *notice;
  gint64 next_offer_us; /* G_MAXINT64 if the latest follower is up to date */
  guint n_refusals;
  guint receiver;        /* the position in the participants of the node that is being asked */
  InfPeerId receiver_id; /* that node; a reader takes the submitter's position */
  gboolean is_replicated;
};

G_DEFINE_FINAL_TYPE (InfCheckpointSender, inf_checkpoint_sender, G_TYPE_OBJECT)

static void
inf_checkpoint_sender_finalize (GObject *object)
{
  InfCheckpointSender *self = INF_CHECKPOINT_SENDER (object);

  g_clear_handle_id (&self->timer, g_source_remove);
  inf_checkpoint_scan_free (self->latest_scan);
  inf_checkpoint_files_free (self->latest);
  inf_record_unref (self->notice);
  g_clear_object (&self->cancellable);
  inf_copy_unref (self->copy);
  g_object_unref (self->files);
  g_object_unref (self->followers);
  inf_job_context_unref (self->context);
  G_OBJECT_CLASS (inf_checkpoint_sender_parent_class)->finalize (object);
}

static void
inf_checkpoint_sender_class_init (InfCheckpointSenderClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_checkpoint_sender_finalize;
}

static void
inf_checkpoint_sender_init (InfCheckpointSender *self)
{
  self->copy = inf_copy_new ();
  self->cancellable = g_cancellable_new ();
  self->next_offer_us = G_MAXINT64;
}

static void wake (gpointer user_data);

static void
schedule (InfCheckpointSender *self)
{
  gint64 wait_us = MIN (self->next_scan_us, self->next_offer_us) - g_get_monotonic_time ();

  g_clear_handle_id (&self->timer, g_source_remove);
  if (!self->is_busy && !self->is_stopped)
    self->timer = g_timeout_add_once ((guint)CLAMP (wait_us / 1000 + 1, 0, G_MAXINT32), wake, self);
}

static void
become_idle (InfCheckpointSender *self)
{
  g_clear_pointer (&self->scan, inf_checkpoint_scan_free);
  g_clear_pointer (&self->next, inf_checkpoint_files_free);
  self->reserved_bytes = 0;
  self->is_busy = FALSE;
  schedule (self);
}

static gint64
get_retry_time_us (guint n_failures)
{
  return g_get_monotonic_time () + MIN (G_TIME_SPAN_SECOND << MIN (n_failures, 10), MAX_RETRY_US);
}

/* @notice: (nullable) */
static void
set_notice (InfCheckpointSender *self, const InfCause *notice)
{
  g_autoptr (InfCause) old = self->notice;

  self->notice = inf_cause_copy (notice);
  if (!inf_cause_equal (self->notice, old))
    self->next_offer_us = 0;
}

static void
fail (InfCheckpointSender *self, const GError *error)
{
  if (++self->n_failures >= FAILURES_BEFORE_WARNING)
    set_notice (self, &(InfCause){ INF_CAUSE_CHECKPOINT_NOT_COPIED, .detail = error->message });
  self->next_scan_us = get_retry_time_us (self->n_failures);
  self->is_requested = FALSE;
  become_idle (self);
}

/* Offering */

static void offer (InfCheckpointSender *self);

static void
on_offered (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfCheckpointSender) self = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_rpc_call_finish (result, NULL, &error))
    g_info ("cannot send a job's checkpoint: %s", error->message);
  else if (self->receiver > 0)
    self->is_replicated = TRUE;
  else
    {
      gboolean is_latest = inf_peer_id_equal (&self->receiver_id,
                                              inf_lease_followers_get_latest (self->followers));

      self->next_offer_us = is_latest ? G_MAXINT64 : get_retry_time_us (0);
      self->n_refusals = 0;
      self->is_replicated = TRUE;
      become_idle (self);
      return;
    }
  self->receiver++;
  offer (self);
}

/* Asks the next node. The latest follower is asked again later until it has the checkpoint. */
static void
offer (InfCheckpointSender *self)
{
  GPtrArray *participants = self->prepare->participants;
  InfCheckpointOffer body
      = { .statement = self->latest ? self->latest->statement : NULL, .notice = self->notice };
  guint64 timeout_s
      = MIN_OFFER_TIMEOUT_S + inf_checkpoint_sender_get_disk_bytes (self) / MIN_BYTES_PER_S;

  memcpy (body.job_id, self->prepare->job_id, sizeof body.job_id);
  for (; !self->is_stopped && self->receiver < participants->len; self->receiver++)
    {
      InfParticipant other = *(InfParticipant *)participants->pdata[self->receiver];

      if (self->receiver == 0)
        other.peer_id = *inf_lease_followers_get_latest (self->followers);
      if (other.index == self->prepare->own_index
          || (self->receiver > 0 && (self->is_replicated || !self->latest)))
        continue;
      if (!inf_participant_is_live (self->context, &other))
        continue;
      if (self->latest)
        inf_store_pins_grant (self->latest->pins, &other.peer_id);
      self->receiver_id = other.peer_id;
      g_object_unref (self->cancellable);
      self->cancellable = g_cancellable_new ();
      inf_rpc_call_with_timeout_async (self->context->links, &other.peer_id,
                                       self->receiver == 0 ? &inf_method_checkpoint_submit
                                                           : &inf_method_checkpoint_replicate,
                                       &body, (guint)MIN (timeout_s * 1000, G_MAXINT32),
                                       self->cancellable, on_offered, g_object_ref (self));
      return;
    }
  self->next_offer_us = get_retry_time_us (++self->n_refusals);
  become_idle (self);
}

/* A job holds its links open during an outage, so the offer would not fail for a long time. */
static void
on_peer_gone (InfGossip *gossip, const InfPeerId *peer_id, InfCheckpointSender *self)
{
  if (self->is_busy && inf_peer_id_equal (&self->receiver_id, peer_id))
    g_cancellable_cancel (self->cancellable);
}

/* The delay limits the offers while both nodes follow. */
static void
on_follower_changed (InfLeaseFollowers *followers, InfCheckpointSender *self)
{
  if (!self->latest && !self->notice)
    return;
  self->n_refusals = 0;
  self->next_offer_us = MIN (self->next_offer_us, get_retry_time_us (0));
  schedule (self);
}

/* Copying */

static void
on_worked (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfCheckpointSender) self = user_data;
  g_autoptr (GError) error = NULL;

  if (!g_task_propagate_boolean (G_TASK (result), &error))
    fail (self, error);
  else if (self->is_stopped)
    become_idle (self);
  else
    self->then (self);
}

static void
run_step (InfCheckpointSender *self, InfBlockingFunc work, void (*then) (InfCheckpointSender *))
{
  self->then = then;
  inf_blocking_run (work, self, NULL, on_worked, g_object_ref (self));
}

/* The size of an offer is limited, so it names only one of them. */
static void
report_open_files (InfCheckpointSender *self, const InfCheckpointScan *scan)
{
  GHashTableIter iter;
  gpointer path;

  g_hash_table_iter_init (&iter, scan->open_paths);
  if (!g_hash_table_iter_next (&iter, &path, NULL))
    {
      set_notice (self, NULL);
      return;
    }
  set_notice (self, &(InfCause){ INF_CAUSE_CHECKPOINT_FILES_OPEN, .paths = (char *[]){ path, NULL },
                                 .n_more_paths = g_hash_table_size (scan->open_paths) - 1 });
}

static void
plan_next_generation (InfCheckpointSender *self, const InfCheckpointScan *scan)
{
  gint64 earliest_us = g_get_monotonic_time () + MIN_PAUSE_US;

  if (self->requested_us <= self->scanned_us)
    self->requested_us = 0;
  self->due_us = self->scanned_us + (gint64)self->prepare->checkpoint_interval_us;
  self->due_us = self->requested_us ? earliest_us : MAX (self->due_us, earliest_us);
  self->next_scan_us = self->due_us;
  self->is_requested = FALSE;
  self->n_open_min = G_MAXUINT;
  self->n_failures = 0;
  report_open_files (self, scan);
}

static void
save (gpointer data, GError **error)
{
  InfCheckpointSender *self = data;

  if (inf_store_pins_sync (self->next->pins, error))
    inf_checkpoint_dir_save (inf_lease_files_get_dir (self->files), self->context->store,
                             self->next, error);
}

static void
after_save (InfCheckpointSender *self)
{
  inf_checkpoint_scan_free (self->latest_scan);
  inf_checkpoint_files_free (self->latest);
  self->latest_scan = g_steal_pointer (&self->scan);
  self->latest = g_steal_pointer (&self->next);
  self->is_replicated = FALSE;
  self->next_offer_us = 0;
  plan_next_generation (self, self->latest_scan);
  become_idle (self);
}

static void
end_confirmation (InfCheckpointSender *self)
{
  if (--self->n_confirming > 0)
    return;
  g_autoptr (GError) error = g_steal_pointer (&self->unconfirmed);
  if (error)
    fail (self, error);
  else if (self->is_stopped)
    become_idle (self);
  else
    run_step (self, save, after_save);
}

static void
on_confirmed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfCheckpointSender) self = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_rpc_call_finish (result, NULL, &error) && !self->unconfirmed)
    g_propagate_prefixed_error (&self->unconfirmed, g_steal_pointer (&error),
                                "another host may have stopped: ");
  end_confirmation (self);
}

static void
confirm (InfCheckpointSender *self)
{
  GPtrArray *participants = self->prepare->participants;

  self->n_confirming = 1;
  for (guint i = self->prepare->own_index; i < participants->len; i++)
    {
      const InfParticipant *other = participants->pdata[i];

      if (inf_participant_is_live (self->context, other))
        {
          self->n_confirming++;
          inf_rpc_call_async (self->context->links, &other->peer_id, &inf_method_checkpoint_confirm,
                              self->prepare->job_id, NULL, on_confirmed, g_object_ref (self));
        }
      else if (!self->unconfirmed)
        inf_error_set (&self->unconfirmed, INF_ERROR_UNREACHABLE, "another host is unreachable");
    }
  end_confirmation (self);
}

static void
copy_files (gpointer data, GError **error)
{
  InfCheckpointSender *self = data;
  InfStore *store = self->context->store;
  InfCheckpointFiles *next = self->next = g_new0 (InfCheckpointFiles, 1);
  InfCheckpoint *checkpoint = next->checkpoint = inf_record_new (&inf_checkpoint_type);

  next->list = inf_file_list_ref (self->scan->list);
  next->pins = inf_store_pins_new (store);
  if (!inf_checkpoint_scan_copy (self->scan, inf_lease_files_get_dir (self->files), store,
                                 next->pins, self->copy, error)
      || !inf_stored_list_put (store, next->pins, next->list, &checkpoint->list, error))
    return;
  memcpy (checkpoint->lease_id, self->prepare->lease_id, sizeof checkpoint->lease_id);
  checkpoint->host = *inf_keypair_get_public_key (self->context->keypair);
  checkpoint->generation = self->latest ? self->latest->checkpoint->generation + 1 : 1;
  checkpoint->run_us = (guint64)(self->scanned_us - self->began_us);
  checkpoint->disk_bytes = inf_checkpoint_count_bytes (next->list);
  next->statement = inf_signed_encode (&inf_checkpoint_type, checkpoint, self->context->keypair);
}

static void
scan_files (gpointer data, GError **error)
{
  InfCheckpointSender *self = data;

  self->scan = inf_checkpoint_scan_new (inf_lease_files_get_dir (self->files),
                                        self->prepare->checkpoint_files, self->latest_scan, error);
}

/* Files that belong together must come from the same moment, so this waits until all are closed.
 * It gives up after a whole interval, or soon if the program says that its checkpoint is complete.
 */
static gboolean
should_wait (InfCheckpointSender *self)
{
  guint n_open = g_hash_table_size (self->scan->open_paths);
  gint64 interval_us = (gint64)self->prepare->checkpoint_interval_us;
  gint64 waited_us = self->scanned_us - self->due_us;

  self->n_open_min = MIN (self->n_open_min, n_open);
  self->n_always_open
      = waited_us >= interval_us ? self->n_open_min : MIN (self->n_always_open, n_open);
  if (!self->scan->is_stable)
    return TRUE;
  if (self->is_requested)
    return n_open > self->n_always_open && waited_us < REQUEST_WAIT_US;
  return n_open > self->n_always_open
         || (g_get_real_time () - self->scan->newest_unix_ns / 1000 < SETTLE_US
             && waited_us < MIN (interval_us / 4, MAX_SETTLE_WAIT_US));
}

static void
after_scan (InfCheckpointSender *self)
{
  const InfCheckpointScan *scan = self->scan;
  gint64 now_us = g_get_monotonic_time ();
  g_autoptr (GError) error = NULL;

  if (should_wait (self))
    {
      if (now_us - self->due_us > 2 * (gint64)self->prepare->checkpoint_interval_us)
        set_notice (self, &(InfCause){ INF_CAUSE_CHECKPOINT_KEEPS_CHANGING });
      self->next_scan_us
          = now_us + MAX (RESCAN_US, SCAN_DUTY_DIVISOR * (now_us - self->scanned_us));
      become_idle (self);
    }
  /* A program may delete its checkpoint just before it writes the next one. */
  else if (scan->list->files->len == 0
           || (self->latest_scan && scan->new_bytes == 0
               && g_str_equal (scan->fingerprint, self->latest_scan->fingerprint)))
    {
      plan_next_generation (self, scan);
      become_idle (self);
    }
  else if (self->make_space (self->user_data, scan->new_bytes, &error))
    {
      self->reserved_bytes = scan->new_bytes;
      run_step (self, copy_files, confirm);
    }
  else
    fail (self, error);
}

static void
wake (gpointer user_data)
{
  InfCheckpointSender *self = user_data;
  gint64 now_us = g_get_monotonic_time ();

  self->timer = 0;
  self->is_busy = now_us >= MIN (self->next_offer_us, self->next_scan_us);
  if (!self->is_busy)
    schedule (self);
  else if (self->next_offer_us <= self->next_scan_us)
    {
      self->receiver = 0;
      offer (self);
    }
  else
    {
      /* After an older request, the program may be writing its next checkpoint already. */
      if (self->requested_us > self->scanned_us && now_us - self->requested_us < REQUEST_WAIT_US
          && !self->is_requested)
        {
          self->is_requested = TRUE;
          self->due_us = now_us;
        }
      self->scanned_us = now_us;
      run_step (self, scan_files, after_scan);
    }
}

/**
 * inf_checkpoint_sender_start:
 * @files: of a lease whose program has just started
 *
 * Returns: (transfer full): the sender; call inf_checkpoint_sender_stop() before dropping it
 */
InfCheckpointSender *
inf_checkpoint_sender_start (InfJobContext *context, InfLeaseFiles *files,
                             InfLeaseFollowers *followers, InfCheckpointSpaceFunc make_space,
                             gpointer user_data)
{
  InfCheckpointSender *self = g_object_new (INF_TYPE_CHECKPOINT_SENDER, NULL);

  self->context = inf_job_context_ref (context);
  self->files = g_object_ref (files);
  self->followers = g_object_ref (followers);
  self->prepare = inf_lease_files_get_prepare (files);
  self->make_space = make_space;
  self->user_data = user_data;
  self->began_us = g_get_monotonic_time ();
  self->next_scan_us
      = self->began_us + MAX ((gint64)self->prepare->checkpoint_interval_us, MIN_PAUSE_US);
  self->due_us = self->next_scan_us;
  self->n_open_min = G_MAXUINT;
  g_signal_connect_object (context->gossip, "peer-dead", G_CALLBACK (on_peer_gone), self, 0);
  g_signal_connect_object (context->gossip, "peer-left", G_CALLBACK (on_peer_gone), self, 0);
  g_signal_connect_object (followers, "latest-changed", G_CALLBACK (on_follower_changed), self, 0);
  schedule (self);
  return self;
}

/* Copies the files soon, because the program has printed `@infinity checkpoint`. */
void
inf_checkpoint_sender_request (InfCheckpointSender *self)
{
  self->requested_us = g_get_monotonic_time ();
  if (self->n_failures > 0 || self->due_us <= self->requested_us)
    return;
  self->due_us = MIN (self->due_us, MAX (self->requested_us, self->scanned_us + MIN_PAUSE_US));
  self->next_scan_us = self->due_us;
  schedule (self);
}

/* Discards the generation in progress. The last complete one stays in the lease's directory. */
void
inf_checkpoint_sender_stop (InfCheckpointSender *self)
{
  self->is_stopped = TRUE;
  inf_copy_cancel (self->copy);
  g_cancellable_cancel (self->cancellable);
  schedule (self);
}

guint64
inf_checkpoint_sender_get_disk_bytes (InfCheckpointSender *self)
{
  return self->reserved_bytes + (self->latest ? self->latest->checkpoint->disk_bytes : 0);
}
