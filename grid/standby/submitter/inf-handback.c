#include "grid/standby/submitter/inf-handback.h"

#include "common/inf-base32.h"
#include "grid/lease/inf-tree-download.h"
#include "grid/standby/inf-standby-protocol.h"
#include "grid/standby/submitter/inf-run-check.h"
#include "grid/submit/array/inf-array.h"
#include "libinfinity/spec/inf-dependency.h"

#include <string.h>

/* The runs of each job are handled one at a time, in the order of their start:
 *
 *   NEW ─┬─ the job has it already ─────────────────┬─▶ REPLAYING ─▶ done
 *        ├─ the job can take it ─▶ CHECKING ─▶ adopt ┘   (unless it is still running)
 *        ├─ the job was cancelled ─▶ salvage ────────┘
 *        └─ otherwise ─▶ drop
 *
 * A replay is an ordinary run whose calls go to the standby; see inf-kept-lease.h. So the job's own
 * state machine decides what counts, and nothing that the standby has concluded is used. */

#define POLL_MS 25
#define MAX_IN_FLIGHT 8
/* If nothing has happened for this long, a job that is not ready for its run never will be. */
#define STALL_US (3 * G_TIME_SPAN_SECOND)
#define MAX_WAIT_US G_TIME_SPAN_MINUTE
#define BUSY_RETRY_MS 100
#define MAX_BUSY_RETRIES 100

typedef enum
{
  STEP_NEW,
  STEP_CHECKING,
  STEP_REPLAYING,
} Step;

/* One job, with its runs that are not handled yet. */
typedef struct
{
  InfHandback *handback;
  InfJob *job; /* a private copy, unless it is active */
  GQueue runs; /* of InfSharedRun; borrowed */
  Step step;   /* of the first */
  GPtrArray *older;
} Return;

struct _InfHandback
{
  GObject parent;

  InfJobQueue *queue;
  InfJobContext *context;
  InfPeerId standby;
  GHashTable *job_ids;
  GCancellable *cancellable;
  InfStandbyRuns listed;
  InfTreeDownload *download;
  InfRunList *list;
  GPtrArray *returns;
  GHashTable *by_id; /* job id → Return */
  gint64 listed_us;
  guint n_retries;
  guint timer;
  gint64 active_us; /* when something last happened */
};

G_DEFINE_FINAL_TYPE (InfHandback, inf_handback, G_TYPE_OBJECT)

static void
return_free (gpointer data)
{
  g_autofree Return *item = data;

  inf_record_unref (item->job);
  g_queue_clear (&item->runs);
  g_clear_pointer (&item->older, g_ptr_array_unref);
}

static void
inf_handback_finalize (GObject *object)
{
  InfHandback *self = INF_HANDBACK (object);

  g_hash_table_unref (self->by_id);
  g_ptr_array_unref (self->returns);
  inf_record_unref (self->list);
  g_clear_object (&self->download);
  g_object_unref (self->cancellable);
  g_hash_table_unref (self->job_ids);
  g_object_unref (self->queue);
  G_OBJECT_CLASS (inf_handback_parent_class)->finalize (object);
}

static void
inf_handback_class_init (InfHandbackClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_handback_finalize;
  g_signal_new ("ended", INF_TYPE_HANDBACK, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_POINTER);
}

static void
inf_handback_init (InfHandback *self)
{
  self->cancellable = g_cancellable_new ();
  self->returns = g_ptr_array_new_with_free_func (return_free);
  self->by_id = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
}

/* The runs that it has begun go on. */
void
inf_handback_stop (InfHandback *self)
{
  g_cancellable_cancel (self->cancellable);
  g_clear_handle_id (&self->timer, g_source_remove);
}

static bool
is_stopped (InfHandback *self)
{
  return g_cancellable_is_cancelled (self->cancellable);
}

static void
end (InfHandback *self, const GError *error)
{
  g_autoptr (InfHandback) self_ref = g_object_ref (self);

  if (is_stopped (self))
    return;
  inf_handback_stop (self);
  g_signal_emit_by_name (self, "ended", error);
}

/* Returns whether another try would get the same from the standby. */
bool
inf_handback_error_is_final (const GError *error)
{
  static const InfError codes[] = { INF_ERROR_INVALID, INF_ERROR_CORRUPT, INF_ERROR_EXPIRED,
                                    INF_ERROR_NOT_FOUND, INF_ERROR_DENIED };

  for (guint i = 0; i < G_N_ELEMENTS (codes); i++)
    if (g_error_matches (error, INF_ERROR, codes[i]))
      return true;
  return false;
}

/* Brings the job of @item up to date. Returns: (nullable): that as an active job */
static InfActiveJob *
refresh (Return *item)
{
  InfJobQueue *queue = item->handback->queue;
  InfActiveJob *active = inf_job_queue_lookup (queue, item->job);
  InfJob *job
      = active ? inf_record_ref (active->job) : inf_job_queue_get (queue, item->job->id_text, NULL);

  if (job)
    {
      inf_record_unref (item->job);
      item->job = job;
    }
  else
    g_queue_clear (&item->runs);
  return active;
}

static InfJobRunner *
find_runner (InfActiveJob *active, const InfSharedRun *shared)
{
  for (guint i = 0; active && i < active->runners->len; i++)
    if (inf_shared_run_is (shared, INF_JOB_RUNNER (active->runners->pdata[i])->driver->run))
      return active->runners->pdata[i];
  return NULL;
}

static bool
is_own (InfHandback *self, const InfSharedRun *shared)
{
  return inf_shared_run_is_paid_by (shared, inf_keypair_get_peer_id (self->context->keypair));
}

static void
pass_on (Return *item)
{
  g_queue_pop_head (&item->runs);
  item->step = STEP_NEW;
  item->handback->active_us = g_get_monotonic_time ();
}

/* The job does not use the first run, but has paid for it. */
static void
drop (Return *item, const char *reason)
{
  InfHandback *self = item->handback;
  const InfSharedRun *shared = g_queue_peek_head (&item->runs);
  const guint8 *lease_id = inf_shared_run_get_terms (shared, 0)->lease_id;

  if (!is_own (self, shared) && !inf_job_has_adopted (item->job, lease_id))
    {
      g_message ("job %s: a run of the standby does not count: %s", item->job->name, reason);
      for (guint i = 0; i < shared->leases->len; i++)
        {
          g_autoptr (InfJobHost) host = inf_shared_run_make_host (
              shared, i, inf_gossip_get_membership (self->context->gossip));

          host->repaid_ucredits = host->spent_ucredits;
          inf_job_add_cost (item->job, host);
        }
      inf_job_note_adopted (item->job, lease_id);
      inf_job_store_put (inf_job_queue_get_store (self->queue), item->job, NULL);
    }
  pass_on (item);
}

/* Lets the standby reply for the hosts of a run that the job has already. */
static void
continue_run (Return *item, InfJobRunner *runner)
{
  const InfSharedRun *shared = g_queue_peek_head (&item->runs);
  InfRun *run = runner->driver->run;

  if (!shared->has_ended)
    {
      pass_on (item);
      return;
    }
  if (item->job->outcome == INF_JOB_OUTCOME_CANCELLED)
    inf_job_note_salvaged (item->job);
  if (!run->is_kept && run->state <= INF_JOB_COLLECTING)
    {
      /* The standby's next attempt did not have this node's checkpoint. */
      if (!inf_run_is_batch (run) && !shared->checkpoint && item->runs.length > 1)
        inf_job_store_remove_last_parts (runner->driver->job_store, run, NULL);
      inf_lease_clients_set_keeper (runner->hosts, &item->handback->standby, shared->checkpoint);
    }
  item->step = STEP_REPLAYING;
}

static InfRun *
make_run (Return *item)
{
  InfHandback *self = item->handback;
  const InfSharedRun *shared = g_queue_peek_head (&item->runs);
  InfRun *run = inf_shared_run_adopt (
      shared, item->job, inf_keypair_get_peer_id (self->context->keypair),
      inf_gossip_get_membership (self->context->gossip), g_get_real_time ());

  if (!run)
    return NULL;
  /* A standby must not make this node pay or close a lease. */
  run->is_foreign = TRUE;
  if (shared->has_ended)
    inf_run_set_keeper (run, &self->standby, shared->checkpoint);
  return run;
}

static bool
has_same_tasks (const InfTaskTable *table, const InfSharedRun *shared)
{
  const InfObjectId values = table ? inf_task_table_hash_values (table) : (InfObjectId){ 0 };

  return table && inf_object_id_equal (&values, &shared->task_values);
}

/* Saves the outputs of the first run in the result of a job that has been cancelled. */
static void
salvage (Return *item, InfActiveJob *active)
{
  InfHandback *self = item->handback;
  InfJobStore *store = inf_job_queue_get_store (self->queue);
  const InfSharedRun *shared = g_queue_peek_head (&item->runs);
  InfJob *job = item->job;
  g_autoptr (InfRun) run = make_run (item);
  g_autoptr (GBytes) encoded = inf_job_store_get_inputs (store, job->id_text, NULL);
  g_autoptr (InfJobSnapshot) snapshot = encoded ? inf_job_snapshot_decode (encoded, NULL) : NULL;
  bool is_array = inf_job_is_array (job);
  g_autoptr (InfTaskTable) table
      = is_array && !inf_array_awaits_tasks (job) ? inf_task_table_load (store, job, NULL) : NULL;

  /* Only the last attempt of a plain job has its outputs. */
  if (!run || !snapshot || (is_array ? !has_same_tasks (table, shared) : item->runs.length > 1))
    {
      drop (item, "the job was cancelled");
      return;
    }
  if (!active)
    {
      inf_job_queue_activate (self->queue, job, NULL, INF_JOB_EVENT_TICK);
      active = inf_job_queue_lookup (self->queue, job);
    }
  inf_job_note_salvaged (job);
  if (inf_job_queue_adopt (self->queue, active, run, snapshot, NULL) && !shared->has_ended
      && !is_array)
    inf_active_job_cancel (active, INF_CAUSE_NONE);
  item->step = STEP_REPLAYING;
}

static void
note_older (Return *item, const GPtrArray *older)
{
  GPtrArray *notices = item->job->notices;

  if (older->len > 0)
    {
      g_clear_pointer (&item->older, g_ptr_array_unref);
      item->older = g_ptr_array_ref ((GPtrArray *)older);
    }
  for (guint i = 0; i < notices->len; i++)
    if (inf_cause_is (notices->pdata[i], INF_CAUSE_OLDER_INPUTS))
      return;
  if (item->older)
    inf_notices_add_with_paths (notices, &(InfCause){ INF_CAUSE_OLDER_INPUTS },
                                (const char *const *)item->older->pdata, item->older->len);
}

static bool
save_claim (Return *item, const InfJobSnapshot *snapshot)
{
  InfHandback *self = item->handback;
  g_autoptr (GBytes) encoded = inf_job_snapshot_encode (snapshot);

  if (!inf_job_store_put_inputs (inf_job_queue_get_store (self->queue), item->job->id_text, encoded,
                                 NULL))
    return false;
  InfStorePins *pins = inf_store_pins_new (self->context->store);
  inf_job_snapshot_pin (snapshot, pins);
  inf_result_writer_set_inputs (inf_job_queue_get_result_writer (self->queue), item->job->id_text,
                                pins);
  return true;
}

static bool
can_adopt (InfActiveJob *active)
{
  if (!active || active->job->outcome != INF_JOB_OUTCOME_NONE)
    return false;
  if (inf_job_driver_wants_hosts (active->driver))
    return true;
  return inf_job_is_array (active->job) && active->job->stage == INF_JOB_STAGE_ACTIVE
         && !inf_job_driver_is_waiting (active->driver);
}

static void
adopt (Return *item, InfActiveJob *active, const InfRunCheck *check)
{
  const InfSharedRun *shared = g_queue_peek_head (&item->runs);
  g_autoptr (InfRun) run = make_run (item);

  if (!run)
    {
      drop (item, "it does not fit the job");
      return;
    }
  g_ptr_array_unref (run->rebases);
  run->rebases = g_ptr_array_ref (check->rebases);
  note_older (item, check->older);
  bool has_inputs
      = inf_run_is_batch (run) || !check->with_claim || save_claim (item, check->with_claim);
  if (!has_inputs
      || !inf_job_queue_adopt (item->handback->queue, active, run, check->snapshot, NULL))
    drop (item, "it cannot be saved");
  else if (shared->has_ended)
    item->step = STEP_REPLAYING;
  else
    pass_on (item);
}

static void
on_checked (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Return *item = user_data;
  g_autoptr (InfHandback) self = item->handback;
  g_autoptr (GError) error = NULL;
  const InfRunCheck *check = inf_run_check_finish (result, &error);

  if (is_stopped (self))
    return;
  InfActiveJob *active = refresh (item);
  item->step = STEP_NEW;
  if (error && !inf_handback_error_is_final (error))
    end (self, error);
  else if (!can_adopt (active))
    return;
  else if (error)
    drop (item, error->message);
  else
    adopt (item, active, check);
}

static void
check_run (Return *item)
{
  InfHandback *self = item->handback;
  const InfSharedRun *shared = g_queue_peek_head (&item->runs);
  InfArray *array = inf_job_queue_lookup_array (self->queue, item->job);

  if (array && !has_same_tasks (inf_array_get_table (array), shared))
    {
      drop (item, "it has had other tasks");
      return;
    }
  g_autoptr (GPtrArray) returned = g_ptr_array_new ();
  for (guint i = 0; i < self->returns->len; i++)
    g_ptr_array_add (returned, ((Return *)self->returns->pdata[i])->job);
  item->step = STEP_CHECKING;
  g_object_ref (self);
  inf_run_check_async (self->queue, item->job, shared, &self->standby, returned, self->cancellable,
                       on_checked, item);
}

/* Returns whether the user has cancelled the job, or one without which it has never started. */
static bool
was_cancelled (InfHandback *self, const InfJob *job)
{
  if (job->outcome == INF_JOB_OUTCOME_CANCELLED || job->is_salvaged)
    return true;
  if (!inf_job_is_finished (job) || !job->awaits_release)
    return false;
  for (char **name = job->findings->predecessors; *name; name++)
    {
      g_autoptr (InfJob) earlier = inf_job_queue_get (self->queue, *name, NULL);

      if (earlier && earlier->outcome == INF_JOB_OUTCOME_CANCELLED)
        return true;
    }
  return false;
}

/* Returns whether the job has ended one of its own runs without getting the outputs. */
static bool
has_abandoned (const InfJob *job, const InfSharedRun *shared)
{
  const guint8 *lease_id = inf_shared_run_get_terms (shared, 0)->lease_id;

  for (guint i = 0; i < job->past_hosts->len; i++)
    {
      const InfJobHost *host = job->past_hosts->pdata[i];

      if (memcmp (host->lease_id, lease_id, sizeof host->lease_id) == 0)
        return !host->has_sent_outputs;
    }
  return false;
}

/* Takes the next step with the first run of @item, unless its job is not ready for that. */
static void
advance (Return *item)
{
  InfHandback *self = item->handback;
  InfActiveJob *active = refresh (item);
  const InfSharedRun *shared = g_queue_peek_head (&item->runs);

  if (!shared)
    return;
  const InfJob *job = item->job;
  InfJobRunner *runner = find_runner (active, shared);
  bool is_handled = inf_job_has_adopted (job, inf_shared_run_get_terms (shared, 0)->lease_id);
  bool is_at_rest = !active || (inf_job_is_array (job) && job->stage == INF_JOB_STAGE_ACTIVE);

  if (item->step == STEP_REPLAYING)
    {
      if (!runner)
        pass_on (item);
    }
  else if (runner)
    continue_run (item, runner);
  else if (is_handled
           || (is_own (self, shared) && !(shared->has_ended && has_abandoned (job, shared))))
    pass_on (item);
  else if (is_at_rest && was_cancelled (self, job))
    salvage (item, active);
  else if (!active || (is_own (self, shared) && job->outcome == INF_JOB_OUTCOME_NONE))
    drop (item, "the job has ended here");
  else if (can_adopt (active))
    check_run (item);
}

/* Returns whether the job will soon change by itself, and so may release others. */
static bool
is_changing (InfHandback *self, InfActiveJob *active)
{
  const InfJob *job = active->job;
  const InfRun *run = inf_job_get_run (job);
  InfArray *array = inf_job_queue_lookup_array (self->queue, job);

  if (job->stage > INF_JOB_STAGE_ACTIVE)
    return true;
  if (job->stage == INF_JOB_STAGE_HELD)
    return job->cause && inf_cause_is (job->cause->because, INF_CAUSE_READING_INPUTS);
  if (inf_job_driver_is_waiting (active->driver))
    return !inf_job_driver_wants_hosts (active->driver);
  if (array)
    return inf_array_is_ending (array) && !job->is_salvaged;
  return run && run->state >= INF_JOB_SETTLING && !inf_run_is_blocked (run);
}

static bool
has_changing_job (InfHandback *self)
{
  g_autoptr (GPtrArray) list = inf_job_queue_list_active (self->queue);

  for (guint i = 0; i < list->len; i++)
    {
      InfActiveJob *active = list->pdata[i];

      if (g_hash_table_contains (self->job_ids, active->job->id_text) && is_changing (self, active))
        return true;
    }
  return false;
}

static gboolean
on_timer (gpointer user_data)
{
  g_autoptr (InfHandback) self = g_object_ref (user_data);
  guint n_in_flight = 0;
  Return *waiting = NULL;

  for (guint i = 0; i < self->returns->len; i++)
    n_in_flight += ((Return *)self->returns->pdata[i])->step != STEP_NEW;
  for (guint i = 0; i < self->returns->len && !is_stopped (self); i++)
    {
      Return *item = self->returns->pdata[i];
      bool was_in_flight = item->step != STEP_NEW;

      if (item->runs.length > 0 && item->step != STEP_CHECKING
          && (was_in_flight || n_in_flight < MAX_IN_FLIGHT))
        advance (item);
      n_in_flight += (item->step != STEP_NEW) - was_in_flight;
      if (item->runs.length > 0 && !waiting)
        waiting = item;
    }

  gint64 now_us = g_get_monotonic_time ();
  if (n_in_flight > 0 || has_changing_job (self))
    self->active_us = now_us;
  else if (!waiting)
    end (self, NULL);
  else if (now_us - self->active_us > STALL_US)
    {
      drop (waiting, "the job, or one that it depends on, has run here too");
      self->active_us = now_us - STALL_US;
    }
  return G_SOURCE_CONTINUE;
}

/* Returns whether the standby has followed @run, so that it has not repeated its tasks. */
bool
inf_handback_knows_run (InfHandback *self, const InfRun *run)
{
  for (guint i = 0; self->timer != 0 && i < self->list->runs->len; i++)
    if (inf_shared_run_is (self->list->runs->pdata[i], run))
      return true;
  return false;
}

/* Returns whether the job @id must start no run. Until the standby has a new copy, it would repeat
 * such a run, so even jobs without runs wait, unless others take long. */
bool
inf_handback_withholds (InfHandback *self, const char *id)
{
  const Return *item = g_hash_table_lookup (self->by_id, id);

  return self->timer == 0 || (item && item->runs.length > 0)
         || g_get_monotonic_time () - self->listed_us < MAX_WAIT_US;
}

/* One task of a batch that the standby has not followed could spoil a whole batch of its own. */
static void
discard_unknown_batches (Return *item)
{
  InfHandback *self = item->handback;
  InfArray *array = inf_job_queue_lookup_array (self->queue, item->job);
  const GPtrArray *batches = array ? inf_array_get_batches (array) : NULL;
  bool has_new_batch = false;

  for (GList *run = item->runs.head; batches && run; run = run->next)
    has_new_batch
        |= !is_own (self, run->data)
           && !inf_job_has_adopted (item->job, inf_shared_run_get_terms (run->data, 0)->lease_id);
  for (guint i = 0; has_new_batch && i < batches->len; i++)
    if (!inf_handback_knows_run (self, ((InfBatch *)batches->pdata[i])->run))
      inf_batch_discard (batches->pdata[i]);
}

static void
add_run (InfHandback *self, InfSharedRun *shared)
{
  g_autofree char *id = inf_base32_encode (shared->job_id, sizeof shared->job_id);
  Return *item = g_hash_table_lookup (self->by_id, id);

  /* A standby gets no say about other jobs. */
  if (!g_hash_table_contains (self->job_ids, id)
      || !(is_own (self, shared) || inf_shared_run_is_paid_by (shared, &self->standby)))
    return;
  InfJob *job = item ? NULL : inf_job_queue_get (self->queue, id, NULL);
  if (job)
    {
      item = g_memdup2 (&(Return){ self, job }, sizeof *item);
      g_ptr_array_add (self->returns, item);
      g_hash_table_insert (self->by_id, g_steal_pointer (&id), item);
    }
  if (item)
    g_queue_push_tail (&item->runs, shared);
}

static gboolean
read_list (gpointer data, InfCopy *copy, GError **error)
{
  InfHandback *self = data;

  self->list
      = inf_stored_record_get (self->context->store, &inf_run_list_type, &self->listed.list, error);
  return self->list != NULL;
}

static void
on_downloaded (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHandback) self = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_tree_download_run_finish (result, &error) || is_stopped (self))
    {
      end (self, error);
      return;
    }
  for (guint i = 0; i < self->list->runs->len; i++)
    add_run (self, self->list->runs->pdata[i]);
  self->active_us = g_get_monotonic_time ();
  self->listed_us = self->active_us;
  self->timer = g_timeout_add (POLL_MS, on_timer, self);
  for (guint i = 0; i < self->returns->len; i++)
    discard_unknown_batches (self->returns->pdata[i]);
}

static void ask (gpointer handback);

static void
on_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHandback) self = user_data;
  g_autoptr (InfStandbyRuns) reply = NULL;
  g_autoptr (GError) error = NULL;

  if (inf_rpc_call_finish (result, &reply, &error)
      && reply->list.size_bytes > inf_run_list_type.max_size_bytes)
    inf_error_set (&error, INF_ERROR_INVALID, "the standby's list of runs is too long");
  if (g_error_matches (error, INF_ERROR, INF_ERROR_BUSY) && self->n_retries++ < MAX_BUSY_RETRIES)
    g_timeout_add_once (BUSY_RETRY_MS, ask, g_steal_pointer (&self));
  else if (error)
    end (self, error);
  else
    {
      self->listed = *reply;
      self->download = inf_tree_download_new (self->context->files, self->context->store,
                                              &self->standby, NULL, self);
      inf_tree_download_add (self->download, &self->listed.list);
      inf_tree_download_run_async (self->download, read_list, self->cancellable, on_downloaded,
                                   g_object_ref (self));
    }
}

/* @handback: (transfer full) */
static void
ask (gpointer handback)
{
  InfHandback *self = handback;

  inf_rpc_call_async (self->context->links, &self->standby, &inf_method_standby_runs, NULL,
                      self->cancellable, on_listed, self);
}

/* @job_ids: the set of the jobs that @standby was given */
InfHandback *
inf_handback_start (InfJobQueue *queue, const InfPeerId *standby, GHashTable *job_ids)
{
  InfHandback *self = g_object_new (INF_TYPE_HANDBACK, NULL);

  self->queue = g_object_ref (queue);
  self->context = inf_job_queue_get_context (queue);
  self->standby = *standby;
  self->job_ids = g_hash_table_ref (job_ids);
  ask (g_object_ref (self));
  return self;
}

/* Returns the epoch of the takeover that has been handed back. */
gint64
inf_handback_get_epoch (InfHandback *self)
{
  return self->listed.epoch;
}

/* Returns: (transfer full) (element-type InfJob): the jobs with a run that are now finished */
GPtrArray *
inf_handback_list_finished (InfHandback *self)
{
  GPtrArray *jobs = inf_record_list_new ();

  for (guint i = 0; i < self->returns->len; i++)
    {
      Return *item = self->returns->pdata[i];

      refresh (item);
      if (inf_job_is_finished (item->job))
        g_ptr_array_add (jobs, inf_record_ref (item->job));
    }
  return jobs;
}
