#include "grid/standby/guest/inf-run-recorder.h"

#include "common/inf-base32.h"
#include "common/inf-blocking.h"
#include "discovery/identity/inf-signed.h"
#include "grid/lease/inf-lease-protocol.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/submit/collect/inf-job-checkpoints.h"
#include "grid/submit/task/inf-task-table.h"
#include "libinfinity/spec/inf-array-tasks.h"

#include <string.h>

#define RUN_KEY "recorded-run"

struct _InfRunRecorder
{
  GObject parent;

  InfJobContext *context;
  InfKeptRuns *runs;
  GHashTable *awaited; /* the ids of the jobs that have dependents */
  guint64 quota_bytes;
  guint64 pending_bytes;
  bool is_stopped;
};

G_DEFINE_FINAL_TYPE (InfRunRecorder, inf_run_recorder, G_TYPE_OBJECT)

static void
inf_run_recorder_finalize (GObject *object)
{
  InfRunRecorder *self = INF_RUN_RECORDER (object);

  g_hash_table_unref (self->awaited);
  g_object_unref (self->runs);
  inf_job_context_unref (self->context);
  G_OBJECT_CLASS (inf_run_recorder_parent_class)->finalize (object);
}

static void
inf_run_recorder_class_init (InfRunRecorderClass *klass)
{
  GType type = G_TYPE_FROM_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_run_recorder_finalize;
  g_signal_new ("run-ended", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  g_signal_new ("failed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
}

static void
inf_run_recorder_init (InfRunRecorder *self)
{
  self->awaited = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
}

InfRunRecorder *
inf_run_recorder_new (InfJobContext *context, InfKeptRuns *runs)
{
  InfRunRecorder *self = g_object_new (INF_TYPE_RUN_RECORDER, NULL);

  self->context = inf_job_context_ref (context);
  self->runs = g_object_ref (runs);
  return self;
}

void
inf_run_recorder_set_quota (InfRunRecorder *self, guint64 quota_bytes)
{
  self->quota_bytes = quota_bytes;
}

/* Returns what is left of the quota. */
guint64
inf_run_recorder_get_free_bytes (InfRunRecorder *self)
{
  guint64 used_bytes = inf_standby_store_count_bytes (self->runs->store, &self->runs->guest, NULL)
                       + self->pending_bytes;

  return self->quota_bytes - MIN (used_bytes, self->quota_bytes);
}

/* Ignores the replies that are still arriving. */
void
inf_run_recorder_stop (InfRunRecorder *self)
{
  self->is_stopped = true;
}

static void
fail (InfRunRecorder *self, const char *reason)
{
  g_message ("cannot keep the results of a job for its submitter: %s", reason);
  self->is_stopped = true;
  g_signal_emit_by_name (self, "failed");
}

static void
save (InfRunRecorder *self, const InfKeptRun *kept)
{
  g_autoptr (GError) error = NULL;

  if (!self->is_stopped && !inf_kept_runs_save (self->runs, kept, &error))
    fail (self, error->message);
}

static InfKeptRun *
find (InfRunRecorder *self, const InfRun *run)
{
  return self->is_stopped ? NULL : inf_kept_runs_lookup (self->runs, run->public_id);
}

static guint
find_position (const InfKeptRun *kept, const InfPeerId *host)
{
  for (guint i = 1; i < kept->leases->len; i++)
    {
      const InfLeaseName name = inf_lease_name_of (&kept->shared, i);

      if (inf_peer_id_equal (&name.host, host))
        return i;
    }
  return 0;
}

static void
set_bytes (GBytes **member, GBytes *bytes)
{
  g_bytes_unref (*member);
  *member = bytes && g_bytes_get_size (bytes) > 0 ? g_bytes_ref (bytes) : NULL;
}

/* Stores the list of the files that a run has started with, in a thread. */
typedef struct
{
  InfRunRecorder *recorder;
  InfKeptRuns *runs;
  InfKeptRun *kept;
  InfStore *store;
  GBytes *job_snapshot;
  GBytes *run_snapshot;
  InfStorePins *pins;
  InfObject list;
  guint first_attempt;
} Listing;

static void
list_in_thread (gpointer data, GError **error)
{
  Listing *self = data;
  g_autoptr (InfJobSnapshot) job = inf_job_snapshot_decode (self->job_snapshot, error);
  g_autoptr (InfJobSnapshot) run = job ? inf_job_snapshot_decode (self->run_snapshot, error) : NULL;

  if (!run)
    return;
  g_autoptr (InfFileList) copied = inf_job_snapshot_list_project (job);
  for (guint i = 0; i < run->files->files->len; i++)
    {
      InfTreeEntry *entry = run->files->files->pdata[i];
      const InfTreeEntry *original = inf_tree_lookup (copied->files, entry->path);
      bool is_copied = original && inf_object_equal (&original->object, &entry->object)
                       && g_strcmp0 (original->target, entry->target) == 0;

      entry->write_mode = is_copied ? INF_WRITE_UNKNOWN : INF_WRITE_UPDATED;
    }
  if (*run->program_path && !inf_tree_lookup (run->files->files, run->program_path))
    inf_file_list_add (run->files, run->program_path, INF_ENTRY_FILE)->object
        = *(InfObject *)run->programs->pdata[0];
  self->first_attempt = job->first_attempt;
  if (inf_stored_list_put (self->store, self->pins, run->files, &self->list, error))
    inf_store_pins_sync (self->pins, error);
}

static gboolean
keep_list (Listing *self, GError **error)
{
  g_autoptr (InfObjectSet) objects = inf_object_set_new ();
  g_autofree char *name = inf_sha256_to_hex (self->list.id.bytes);

  inf_object_set_add (objects, &self->list);
  if (!inf_standby_store_hold (self->runs->store, &self->runs->guest, name, objects, error))
    return FALSE;
  self->kept->shared.inputs = self->list;
  self->kept->shared.first_attempt = self->first_attempt;
  return inf_kept_runs_save (self->runs, self->kept, error);
}

/* The guest cannot start a handback before this, so the kept runs are still the current ones. */
static void
on_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Listing *self = user_data;
  g_autoptr (GError) error = NULL;

  if (!g_task_propagate_boolean (G_TASK (result), &error) || !keep_list (self, &error))
    fail (self->recorder, error->message);
  self->runs->n_busy--;
  inf_store_pins_free (self->pins);
  g_bytes_unref (self->job_snapshot);
  g_bytes_unref (self->run_snapshot);
  g_object_unref (self->recorder);
}

static void
list_inputs (InfRunRecorder *self, InfRunDriver *driver, InfKeptRun *kept)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) job
      = inf_job_store_get_inputs (driver->job_store, driver->job->id_text, &error);
  g_autoptr (GBytes) run
      = job ? inf_job_store_get_inputs (driver->job_store, driver->run->id_text, &error) : NULL;

  if (!run)
    {
      fail (self, error->message);
      return;
    }
  Listing *listing = g_new (Listing, 1);
  *listing = (Listing){ .recorder = g_object_ref (self),
                        .runs = self->runs,
                        .kept = kept,
                        .store = self->context->store,
                        .job_snapshot = g_steal_pointer (&job),
                        .run_snapshot = g_steal_pointer (&run),
                        .pins = inf_store_pins_new (self->context->store) };
  self->runs->n_busy++;
  inf_blocking_run (list_in_thread, listing, NULL, on_listed, listing);
}

static void
hash_task_values (InfRunRecorder *self, InfRunDriver *driver, InfObjectId *ret_id)
{
  /* Loading the table is slow, and an earlier batch has the same hash. The last run is the new one.
   */
  for (guint i = self->runs->all->len - 1; i-- > 0;)
    {
      const InfSharedRun *earlier = &((InfKeptRun *)self->runs->all->pdata[i])->shared;

      if (memcmp (earlier->job_id, driver->job->id, sizeof earlier->job_id) == 0)
        {
          *ret_id = earlier->task_values;
          return;
        }
    }
  g_autoptr (InfTaskTable) table = inf_task_table_load (driver->job_store, driver->job, NULL);
  if (table)
    *ret_id = inf_task_table_hash_values (table);
}

static InfKeptRun *
begin (InfRunRecorder *self, InfRunDriver *driver)
{
  g_autoptr (InfSharedRun) shared
      = inf_shared_run_new (driver->run, self->context->keypair, &self->runs->guest);

  if (!shared)
    return NULL;
  InfKeptRun *kept = inf_kept_runs_add (self->runs, shared);
  memcpy (kept->id, driver->run->id, sizeof kept->id);
  kept->number = driver->run->number;
  if (inf_array_has_values (driver->job->spec))
    hash_task_values (self, driver, &kept->shared.task_values);
  save (self, kept);
  list_inputs (self, driver, kept);
  return kept;
}

static void
on_handled (InfRunDriver *driver, const InfJobEvent *event, InfRunRecorder *self)
{
  const InfRun *run = driver->run;

  if (self->is_stopped)
    return;
  InfKeptRun *kept = find (self, run) ?: begin (self, driver);
  if (!kept)
    return;
  InfSharedRun *shared = &kept->shared;
  const InfKeptRun before = *kept;
  const InfKeptLease *first = kept->leases->pdata[0];
  bool needs_submitter = inf_cause_is (run->cause, INF_CAUSE_STANDBY_ENDED);

  if (needs_submitter || (run->outcome != INF_JOB_OUTCOME_NONE && !first->has_stopped))
    kept->is_given_up = TRUE;
  kept->uses_retry = run->uses_retry && !run->is_reclaimed;
  kept->is_silent = inf_run_get_silent_host (run) != NULL;
  /* The checkpoint of a run that is repeated would be lost if the guest did not ask its host. */
  bool is_repeated
      = run->outcome == INF_JOB_OUTCOME_RETRY && !inf_job_spec_resumes (run->job->spec);
  shared->has_ended = run->state >= INF_JOB_SETTLING || is_repeated;
  shared->funded_us = MAX (shared->funded_us, run->funded_us);
  shared->n_allowed = run->batch.n_allowed;
  for (guint i = 0; i < MIN (shared->leases->len, run->hosts->len); i++)
    ((InfSharedLease *)shared->leases->pdata[i])->spent_ucredits
        = ((InfJobHost *)run->hosts->pdata[i])->spent_ucredits;

  bool has_changed = kept->is_given_up != before.is_given_up || kept->is_silent != before.is_silent
                     || shared->funded_us != before.shared.funded_us
                     || shared->n_allowed != before.shared.n_allowed;
  if (has_changed || shared->has_ended)
    save (self, kept);
}

static void
record_followed (InfRunRecorder *self, InfKeptRun *kept, guint position, guint64 offset,
                 const InfLeaseFollowed *reply)
{
  InfKeptLease *lease = kept->leases->pdata[position];
  guint64 end = offset + g_bytes_get_size (reply->data);
  InfLeaseFollowed state = *reply;
  g_autoptr (GError) error = NULL;

  /* After a restart, the spool is read again from its start. */
  if (offset <= lease->spool_bytes && end > lease->spool_bytes)
    {
      g_autofree char *spool = inf_kept_run_dup_item (kept, "spool", position);
      g_autoptr (GBytes) added = g_bytes_new_from_bytes (reply->data, lease->spool_bytes - offset,
                                                         end - lease->spool_bytes);

      if (!inf_standby_store_append_spool (self->runs->store, &self->runs->guest, spool,
                                           lease->spool_bytes, added, &error))
        {
          fail (self, error->message);
          return;
        }
      lease->spool_bytes = end;
    }
  state.data = NULL;
  g_bytes_unref (lease->followed);
  lease->followed = inf_message_encode (&inf_lease_followed_type, &state);
  lease->has_stopped = reply->is_stopped && !reply->has_more;
  if (lease->has_stopped)
    save (self, kept);
}

/* A client may outlive its runner, so it refers to the run by its id. */
static InfKeptRun *
find_for_client (InfRunRecorder *self, InfLeaseClient *client, guint *ret_position)
{
  InfKeptRun *kept
      = self->is_stopped
            ? NULL
            : inf_kept_runs_lookup (self->runs, g_object_get_data (G_OBJECT (client), RUN_KEY));

  if (kept)
    *ret_position = find_position (kept, inf_lease_client_get_host_id (client));
  return kept;
}

static void
on_replied (InfLeaseClient *client, const InfRpcMethod *method, gpointer request, gpointer reply,
            InfRunRecorder *self)
{
  guint position;
  InfKeptRun *kept = find_for_client (self, client, &position);

  if (!kept)
    return;
  InfKeptLease *lease = kept->leases->pdata[position];
  if (method == &inf_method_lease_follow)
    record_followed (self, kept, position, ((InfLeaseFollow *)request)->offset, reply);
  else if (method == &inf_method_lease_lookups)
    set_bytes (&lease->lookups, ((InfLeaseData *)reply)->data);
  else if (method == &inf_method_lease_stop)
    {
      g_bytes_unref (lease->stopped);
      lease->stopped = inf_message_encode (&inf_lease_stopped_type, reply);
      save (self, kept);
    }
}

static void
set_pending (InfRunRecorder *self, guint64 *download_bytes, guint64 size_bytes)
{
  self->pending_bytes -= MIN (*download_bytes, self->pending_bytes);
  self->pending_bytes += size_bytes;
  *download_bytes = size_bytes;
}

static gboolean
on_outputs_listed (InfLeaseClient *client, const InfTree *files, InfRunRecorder *self)
{
  g_autoptr (InfObjectSet) objects = inf_object_set_new ();
  guint position;
  InfKeptRun *kept = find_for_client (self, client, &position);

  if (!kept)
    return TRUE;
  InfKeptLease *lease = kept->leases->pdata[position];
  inf_object_set_add_tree (objects, files);
  set_pending (self, &lease->pending_bytes, 0);
  if (objects->size_bytes > inf_run_recorder_get_free_bytes (self))
    {
      fail (self, "they exceed the quota");
      return TRUE;
    }
  set_pending (self, &lease->pending_bytes, objects->size_bytes);
  return FALSE;
}

/* The run goes on without it, and keeps its last one. */
static gboolean
on_checkpoint_offered (InfJobCheckpoints *checkpoints, const InfRun *run,
                       const InfCheckpoint *checkpoint, InfRunRecorder *self)
{
  guint64 size_bytes = checkpoint->disk_bytes + inf_object_count_space (&checkpoint->list);
  InfKeptRun *kept = find (self, run);

  if (!kept)
    return TRUE;
  InfKeptLease *first = kept->leases->pdata[0];
  set_pending (self, &first->pending_checkpoint_bytes, 0);
  if (size_bytes > inf_run_recorder_get_free_bytes (self))
    {
      g_message ("job %s: its checkpoint exceeds the quota of its submitter", run->job->name);
      return TRUE;
    }
  set_pending (self, &first->pending_checkpoint_bytes, size_bytes);
  return FALSE;
}

static void
on_client_added (InfLeaseClients *hosts, InfLeaseClient *client, InfRunRecorder *self)
{
  const InfRun *run = hosts->driver->run;

  g_object_set_data_full (G_OBJECT (client), RUN_KEY,
                          g_memdup2 (run->public_id, sizeof run->public_id), g_free);
  g_signal_connect_object (client, "replied", G_CALLBACK (on_replied), self, 0);
  g_signal_connect_object (client, "refuses-outputs", G_CALLBACK (on_outputs_listed), self, 0);
}

static void
on_run_added (InfActiveJob *active, InfJobRunner *runner, InfRunRecorder *self)
{
  InfKeptRun *kept = find (self, runner->driver->run);

  g_signal_connect_object (runner->hosts, "added", G_CALLBACK (on_client_added), self, 0);
  g_signal_connect_object (runner->checkpoints, "refuses", G_CALLBACK (on_checkpoint_offered), self,
                           0);
  g_signal_connect_object (runner->driver, "handled", G_CALLBACK (on_handled), self, 0);
  if (!kept && !self->is_stopped)
    begin (self, runner->driver);
  else if (kept && !inf_object_is_known (&kept->shared.inputs))
    list_inputs (self, runner->driver, kept);
}

static void
on_run_removed (InfActiveJob *active, InfJobRunner *runner, InfRunRecorder *self)
{
  const InfRun *run = runner->driver->run;
  InfKeptRun *kept = find (self, run);

  if (kept)
    {
      /* Other batches run those tasks again, and must not be lost as duplicates. */
      for (guint i = 0; inf_run_is_batch (run) && !kept->is_accepted && i < kept->leases->len; i++)
        set_bytes (&((InfKeptLease *)kept->leases->pdata[i])->statement, NULL);
      set_pending (self, &((InfKeptLease *)kept->leases->pdata[0])->pending_checkpoint_bytes, 0);
      kept->shared.has_ended = TRUE;
      save (self, kept);
    }
  g_signal_emit_by_name (self, "run-ended");
}

void
inf_run_recorder_watch (InfRunRecorder *self, InfActiveJob *active, bool has_dependents)
{
  if (has_dependents)
    g_hash_table_add (self->awaited, g_strdup (active->job->id_text));
  g_signal_connect_object (active, "run-added", G_CALLBACK (on_run_added), self, 0);
  g_signal_connect_object (active, "run-removed", G_CALLBACK (on_run_removed), self, 0);
}

/* Holds the files of @part, and the stored list that its statement names. */
static bool
hold_part (InfRunRecorder *self, InfKeptRun *kept, const InfJobPart *part, const InfObject *list)
{
  guint position = find_position (kept, &part->host);
  g_autofree char *name = inf_kept_run_dup_item (
      kept, part->kind == INF_JOB_PART_COPY ? "copy" : "outputs", position);
  g_autoptr (InfObjectSet) objects = inf_object_set_new ();
  g_autoptr (GError) error = NULL;
  g_autoptr (InfFileList) files = inf_file_list_decode (part->outputs, &error);
  InfKeptLease *lease = kept->leases->pdata[position];
  bool is_checkpoint = part->kind == INF_JOB_PART_COPY && !kept->shared.positions;

  set_pending (self, is_checkpoint ? &lease->pending_checkpoint_bytes : &lease->pending_bytes, 0);
  if (files)
    {
      inf_object_set_add (objects, list);
      inf_object_set_add_tree (objects, files->files);
      inf_standby_store_hold (self->runs->store, &self->runs->guest, name, objects, &error);
    }
  if (error)
    fail (self, error->message);
  return error == NULL;
}

static bool
hold_outputs (InfRunRecorder *self, InfKeptRun *kept, const InfJobPart *part)
{
  g_autoptr (InfLeaseOutputs) outputs
      = inf_signed_decode (&inf_lease_outputs_type, part->statement, NULL);

  return outputs && hold_part (self, kept, part, &outputs->list);
}

static void
add_part (gpointer recorder, const InfRun *run, const InfJobPart *part)
{
  InfRunRecorder *self = recorder;
  InfKeptRun *kept = find (self, run);

  if (!kept)
    return;
  if (part->kind == INF_JOB_PART_COPY)
    {
      g_autoptr (InfCheckpoint) checkpoint
          = inf_signed_decode (&inf_checkpoint_type, part->statement, NULL);

      if (checkpoint && hold_part (self, kept, part, &checkpoint->list))
        set_bytes (&kept->shared.checkpoint, part->statement);
    }
  else if (hold_outputs (self, kept, part))
    {
      InfKeptLease *lease = kept->leases->pdata[find_position (kept, &part->host)];

      set_bytes (&lease->statement, part->statement);
    }
  save (self, kept);
}

static InfKeptRun *
find_for_commit (InfRunRecorder *self, const InfJobCommit *commit)
{
  for (guint i = self->runs->all->len; !self->is_stopped && i-- > 0;)
    {
      InfKeptRun *kept = self->runs->all->pdata[i];
      g_autofree char *id = inf_base32_encode (kept->id, sizeof kept->id);

      if (kept->number == commit->run_number && g_str_equal (id, commit->run_id))
        return kept;
    }
  return NULL;
}

/* Adds the files of @commit to those that the job's dependents get. The first host's win. */
static void
count_changes (InfKeptRun *kept, const InfJobCommit *commit)
{
  g_autoptr (InfFileList) old = kept->counted ? inf_file_list_decode (kept->counted, NULL) : NULL;
  g_autoptr (InfFileList) all = inf_file_list_new ();
  g_autoptr (GHashTable) decided = g_hash_table_new (g_str_hash, g_str_equal);

  for (guint i = 0; i < commit->changes->len; i++)
    {
      const InfFileList *files = ((InfChange *)commit->changes->pdata[i])->files;

      for (guint k = 0; k < files->files->len; k++)
        if (g_hash_table_add (decided, (char *)inf_tree_get (files->files, k)->path))
          inf_tree_add (all->files, files->files->pdata[k]);
      for (guint k = 0; k < files->removed->len; k++)
        g_hash_table_add (decided, files->removed->pdata[k]);
    }
  for (guint i = 0; old && i < old->files->len; i++)
    {
      const InfTreeEntry *entry = old->files->pdata[i];

      if (entry->kind != INF_ENTRY_DIRECTORY && !g_hash_table_contains (decided, entry->path))
        inf_tree_add (all->files, entry);
    }
  g_bytes_unref (kept->counted);
  kept->counted = inf_file_list_encode (all);
}

static void
add_commit (gpointer recorder, const InfJobCommit *commit)
{
  InfRunRecorder *self = recorder;
  InfKeptRun *kept = find_for_commit (self, commit);

  if (!kept)
    return;
  if (!commit->savepoint)
    kept->is_accepted = TRUE;
  else if (hold_outputs (self, kept, commit->savepoint))
    set_bytes (&kept->savepoint, commit->savepoint->statement);
  if (g_hash_table_contains (self->awaited, commit->job->id_text))
    count_changes (kept, commit);
  save (self, kept);
}

/* The recorder must outlive the writer that gets this. */
InfOutputSink
inf_run_recorder_get_sink (InfRunRecorder *self)
{
  return (InfOutputSink){ add_part, add_commit, self };
}
