#include "grid/submit/result/inf-run-outputs.h"

#include "discovery/identity/inf-signed.h"
#include "grid/lease/inf-lease-outputs.h"
#include "grid/lease/inf-lease.h"
#include "grid/submit/inputs/inf-job-snapshot.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"
#include "libinfinity/spec/inf-tools.h"
#include "libinfinity/spec/inf-workflow-files.h"
#include "results/inf-output-rule.h"

#include <string.h>

/* A run downloads a list of outputs from each host, and may download checkpoints or savepoints
 * before that. The job store has those lists as parts. What counts is decided once, when the run
 * has ended or a batch has saved some tasks:
 *
 *   parts ──▶ changes ──▶ the result
 *                └──────▶ the snapshot of later runs, as far as the files carry over
 */

/* In the job's network. */
#define FIRST_HOST_INDEX 2

/* Returns what the final @outputs of a host, with their signed @statement, are good for. */
InfJobPartKind
inf_run_outputs_classify (const InfJobSpec *spec, const InfFileList *outputs, GBytes *statement)
{
  gboolean has_checkpoint = FALSE;

  /* An older copy of some files would not match a workflow's record of its finished steps. */
  if (spec->is_workflow)
    return INF_JOB_PART_COMPLETE;
  for (guint i = 0; i < outputs->files->len; i++)
    has_checkpoint
        |= inf_job_spec_is_checkpoint_file (spec, inf_tree_get (outputs->files, i)->path);
  for (guint i = 0; i < outputs->removed->len; i++)
    has_checkpoint |= inf_job_spec_is_checkpoint_file (spec, outputs->removed->pdata[i]);
  if (!has_checkpoint)
    return INF_JOB_PART_PLAIN;

  g_autoptr (InfLeaseOutputs) stated = inf_signed_decode (&inf_lease_outputs_type, statement, NULL);
  return stated && !stated->is_interrupted ? INF_JOB_PART_COMPLETE : INF_JOB_PART_INTERRUPTED;
}

static InfJobSnapshot *
load_snapshot (InfJobStore *store, const char *id, GError **error)
{
  g_autoptr (GBytes) bytes = inf_job_store_get_inputs (store, id, error);

  return bytes ? inf_job_snapshot_decode (bytes, error) : NULL;
}

/* Returns: (transfer full): the files that the run of @first_host has started with */
static InfFileList *
list_inputs (const InfJobSnapshot *snapshot, const InfJobHost *first_host)
{
  if (!snapshot->claim)
    return inf_file_list_ref (snapshot->files);
  g_autoptr (GBytes) encoded = inf_job_snapshot_encode (snapshot);
  g_autoptr (InfJobSnapshot) copy = inf_job_snapshot_decode (encoded, NULL);
  bool is_claimed = copy && inf_job_snapshot_apply_claim (copy, first_host->lease_id);
  return inf_file_list_ref (is_claimed ? copy->files : snapshot->files);
}

typedef gboolean (*PathFilter) (const InfJobSpec *spec, const char *path);

/* Returns: (transfer full): the written and removed files of @list that @is_kept accepts */
static InfFileList *
filter_list (const InfFileList *list, const InfJobSpec *spec, PathFilter is_kept)
{
  InfFileList *kept = inf_file_list_new ();

  for (guint i = 0; i < list->files->len; i++)
    {
      const InfTreeEntry *file = list->files->pdata[i];

      if (!is_kept (spec, file->path))
        continue;
      inf_tree_add (kept->files, file);
      inf_file_list_copy_parent_times (kept, list, file->path);
    }
  for (guint i = 0; i < list->removed->len; i++)
    if (is_kept (spec, list->removed->pdata[i]))
      g_ptr_array_add (kept->removed, g_strdup (list->removed->pdata[i]));
  for (guint i = 0; i < list->missing->len; i++)
    {
      const InfMissingFile *file = list->missing->pdata[i];

      inf_file_list_add_missing (kept, file->path, file->reason);
    }
  kept->n_missing = list->n_missing;
  return kept;
}

static gboolean
is_incomplete_marker (const char *path)
{
  for (const char *const *folder = inf_tools_get (INF_TOOL_INCOMPLETE_MARKERS); *folder; folder++)
    if (strstr (path, *folder))
      return TRUE;
  return FALSE;
}

/* Removes what would mislead the next attempt of a workflow. */
static void
drop_stale_records (const InfJobPart *part, InfFileList *list)
{
  for (guint i = list->files->len; i-- > 0;)
    if (inf_tools_match (INF_TOOL_LOCKS, inf_tree_get (list->files, i)->path))
      g_ptr_array_remove_index (list->files, i);
  /* A copy may lack the finished version of a file that an earlier attempt left incomplete. */
  for (guint i = list->removed->len; part->kind == INF_JOB_PART_COPY && i-- > 0;)
    if (is_incomplete_marker (list->removed->pdata[i]))
      g_ptr_array_remove_index (list->removed, i);
}

/* The downloads of one run. */
typedef struct
{
  const InfJobSpec *spec;
  GPtrArray *parts;
  GPtrArray *hosts; /* of InfJobHost, starting with the first */
  const InfJobPart *copy;
} Downloads;

static void
downloads_clear (Downloads *self)
{
  g_clear_pointer (&self->parts, g_ptr_array_unref);
  g_clear_pointer (&self->hosts, g_ptr_array_unref);
}

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (Downloads, downloads_clear)

/* @hosts: (element-type InfJobHost): may include those of other runs */
static gboolean
downloads_load (Downloads *self, InfJobStore *store, const InfJob *job, const char *run_id,
                guint run_number, const GPtrArray *hosts, GError **error)
{
  self->spec = job->spec;
  self->hosts = g_ptr_array_new ();
  for (guint i = 0; i < hosts->len; i++)
    if (((InfJobHost *)hosts->pdata[i])->run_number == run_number)
      g_ptr_array_add (self->hosts, hosts->pdata[i]);

  self->parts = inf_job_store_list_parts (store, run_id, error);
  if (!self->parts)
    return FALSE;
  for (guint i = self->parts->len; i-- > 0;)
    {
      const InfJobPart *part = self->parts->pdata[i];

      if (part->run_number != run_number)
        g_ptr_array_remove_index (self->parts, i);
      else if (part->kind == INF_JOB_PART_COPY)
        self->copy = part;
    }
  return TRUE;
}

/* Returns: (nullable): the final outputs of the host at @index */
static const InfJobPart *
find_outputs (const Downloads *self, guint index)
{
  const InfJobHost *host = self->hosts->pdata[index];

  for (guint i = 0; i < self->parts->len; i++)
    {
      const InfJobPart *part = self->parts->pdata[i];

      if (part != self->copy && inf_peer_id_equal (&part->host, &host->peer_id))
        return part;
    }
  return NULL;
}

/* Adds a change with all files of @part, which is from the host at @index.
 * Returns: (transfer none) (nullable): that change */
static InfChange *
add_change (const Downloads *self, const InfJobPart *part, guint index, GPtrArray *changes,
            GError **error)
{
  const InfJobHost *host = self->hosts->pdata[index];
  g_autoptr (InfFileList) files = inf_file_list_decode (part->outputs, error);

  if (!files)
    return NULL;
  if (self->spec->is_workflow)
    drop_stale_records (part, files);

  InfChange *change = inf_change_new (files);
  change->attempt = host->attempt;
  change->run_number = host->run_number;
  change->host = host->peer_id;
  inf_set_string (&change->host_name, g_strdup (host->name));
  change->is_first_host = host->index == FIRST_HOST_INDEX;
  change->statement = g_bytes_ref (part->statement);
  g_ptr_array_add (changes, change);
  return change;
}

static gboolean
is_no_checkpoint_file (const InfJobSpec *spec, const char *path)
{
  return !inf_job_spec_is_checkpoint_file (spec, path);
}

/* Which version of the first host's checkpoint files is used. */
typedef enum
{
  USE_OUTPUTS,
  USE_COPY, /* if there is none, the files that the run started with */
} Checkpoint;

/* Returns: (transfer full) (nullable) (element-type InfChange): the downloads, in host order */
static GPtrArray *
list_changes (const Downloads *self, Checkpoint checkpoint, GError **error)
{
  g_autoptr (GPtrArray) changes = inf_record_list_new ();

  if (checkpoint == USE_COPY && self->copy && self->hosts->len > 0
      && !add_change (self, self->copy, 0, changes, error))
    return NULL;
  for (guint i = 0; i < self->hosts->len; i++)
    {
      const InfJobPart *part = find_outputs (self, i);

      if (!part)
        continue;
      InfChange *change = add_change (self, part, i, changes, error);
      if (!change)
        return NULL;
      if (i == 0 && checkpoint == USE_COPY)
        {
          g_autoptr (InfFileList) all = change->files;

          change->files = filter_list (all, self->spec, is_no_checkpoint_file);
        }
    }
  return g_steal_pointer (&changes);
}

/* Chooses the checkpoint files that the next run starts from. Files that may be half-written are
 * used only if the job has never had complete ones.
 * @has_complete: (inout): whether it has had those */
static Checkpoint
choose_checkpoint (const Downloads *self, gboolean *has_complete)
{
  const InfJobPart *first = self->hosts->len > 0 ? find_outputs (self, 0) : NULL;

  /* A copy would not match the files in the other hosts' separate folders. */
  for (guint i = 1; self->spec->separate_folders && i < self->hosts->len; i++)
    {
      const InfJobPart *other = find_outputs (self, i);

      if (other && other->kind != INF_JOB_PART_PLAIN)
        return USE_OUTPUTS;
    }
  if (first && first->kind == INF_JOB_PART_COMPLETE)
    {
      *has_complete = TRUE;
      return USE_OUTPUTS;
    }
  if (self->copy)
    *has_complete = TRUE;
  return *has_complete ? USE_COPY : USE_OUTPUTS;
}

static gboolean
shows_progress (const InfJobSpec *spec, const InfTreeEntry *file, const InfTree *inputs)
{
  const InfTreeEntry *input = inf_tree_lookup (inputs, file->path);

  if (file->kind != INF_ENTRY_FILE || (input && inf_object_equal (&input->object, &file->object)))
    return FALSE;
  /* A workflow tool writes a new log in every attempt. */
  if (spec->is_workflow && inf_workflow_file_classify (file->path))
    return FALSE;
  if (spec->checkpoint_files[0])
    return inf_job_spec_is_checkpoint_file (spec, file->path);
  return !inf_job_spec_is_script_log (spec, file->path);
}

/* Returns: how long the program had run at @unix_ns on @host's clock, or 0. That clock may differ
 *   from this node's, but the lease was signed at a time that is known on both. */
static gint64
get_run_us (const InfRun *run, const InfJobHost *host, gint64 unix_ns)
{
  g_autoptr (InfLease) lease
      = host->signed_lease ? inf_lease_from_bytes (host->signed_lease, NULL) : NULL;
  gint64 setup_us = run->state_times[INF_JOB_RUNNING].began_unix_us
                    - run->state_times[INF_JOB_LEASING].ended_unix_us;
  gint64 unix_us = MAX (unix_ns / 1000, 0);

  if (!lease || setup_us < 0)
    return 0;
  return MAX (unix_us - CLAMP (inf_lease_get_terms (lease)->signed_unix_us, 0, unix_us) - setup_us,
              0);
}

/* Tells the active @run whether its downloads include a newer checkpoint. Files that a retry would
 * not use don't count, nor do files that were written again with the same contents. */
gboolean
inf_run_outputs_review (InfJobStore *store, InfRun *run, GError **error)
{
  const InfJobSpec *spec = run->job->spec;
  g_autoptr (InfJobSnapshot) snapshot = load_snapshot (store, run->id_text, error);
  g_auto (Downloads) downloads = { 0 };
  gboolean is_newer = FALSE;
  gint64 run_us = 0;

  if (!snapshot
      || !downloads_load (&downloads, store, run->job, run->id_text, run->number, run->hosts,
                          error))
    return FALSE;
  Checkpoint checkpoint = choose_checkpoint (&downloads, &snapshot->has_complete_checkpoint);
  g_autoptr (GPtrArray) changes = list_changes (&downloads, checkpoint, error);
  if (!changes)
    return FALSE;

  g_autoptr (InfFileList) inputs = list_inputs (snapshot, run->hosts->pdata[0]);
  for (guint i = 0; i < changes->len; i++)
    {
      const InfChange *change = changes->pdata[i];
      gint64 unix_ns = 0;

      for (guint k = 0; k < change->files->files->len; k++)
        {
          const InfTreeEntry *file = change->files->files->pdata[k];

          if (!shows_progress (spec, file, inputs->files))
            continue;
          is_newer = TRUE;
          unix_ns = MAX (unix_ns, file->mtime_unix_ns);
        }
      gint64 host_us = get_run_us (run, inf_run_get_host (run, &change->host), unix_ns);
      run_us = MAX (run_us, host_us);
    }
  /* Many scripts with --requeue ignore their old files, and need the whole time limit again. */
  inf_run_set_newer_checkpoint (run, is_newer, spec->checkpoint_files[0] ? run_us : 0);
  return TRUE;
}

static gboolean
is_any_file (const InfJobSpec *spec, const char *path)
{
  return TRUE;
}

/* Returns whether @job_path is in /scratch, and in none of the job's folders. Unlike
 * inf_result_folders_is_spare(), this does not block, and so includes folders that exist here. */
gboolean
inf_run_outputs_is_unsent_scratch (const InfJob *job, const char *job_path)
{
  if (!inf_path_is_within (job_path, INF_JOB_PATH_SCRATCH))
    return FALSE;
  const char *path = job_path + strlen (INF_JOB_FOLDER_OUTSIDE);
  return !inf_job_spec_sends_path (job->spec, job->findings, path);
}

/* Removes the scratch files that earlier runs have left from @snapshot. */
static void
drop_scratch (const InfJob *job, InfJobSnapshot *snapshot)
{
  g_autoptr (InfFileList) change = inf_file_list_new ();

  for (guint i = 0; i < snapshot->files->files->len; i++)
    {
      const InfTreeEntry *file = snapshot->files->files->pdata[i];

      if (!inf_output_rule_is_submitted (file)
          && inf_run_outputs_is_unsent_scratch (job, file->path))
        g_ptr_array_add (change->removed, g_strdup (file->path));
    }
  inf_job_snapshot_add_outputs (snapshot, change);
}

/* Adds the files of @changes that @carries accepts to the job's @snapshot, and that to @commit. */
static void
carry_over (InfJobCommit *commit, InfJobSnapshot *snapshot, const GPtrArray *changes,
            PathFilter carries)
{
  /* The first host's files come last, so that they win. */
  for (guint i = changes->len; i-- > 0;)
    {
      const InfChange *change = changes->pdata[i];
      g_autoptr (InfFileList) carried = filter_list (change->files, commit->job->spec, carries);

      inf_job_snapshot_add_outputs (snapshot, carried);
    }
  if (snapshot->files->files->len > INF_FILE_LIST_MAX_FILES)
    drop_scratch (commit->job, snapshot);
  if (snapshot->files->files->len > INF_FILE_LIST_MAX_FILES)
    commit->has_too_many_files = TRUE;
  else
    commit->snapshot = inf_job_snapshot_encode (snapshot);
}

/* @is_last: whether the run has ended @job, instead of being repeated */
static InfChangeKind
judge_end (const InfJob *job, gboolean is_last)
{
  if (!is_last)
    return INF_CHANGE_INTERRUPTED;
  if (job->outcome == INF_JOB_OUTCOME_DONE)
    return INF_CHANGE_FINISHED;
  if (job->ending.has_failed_exit || job->error_code == INF_ERROR_BAD_DATA)
    return INF_CHANGE_FAILED;
  return inf_job_spec_resumes (job->spec) ? INF_CHANGE_INTERRUPTED : INF_CHANGE_FAILED;
}

/* Returns: the number of the job's earliest ended run that has parts, or 0 */
static guint
find_ended_run (const InfJob *job, const GPtrArray *parts)
{
  const InfRun *current = inf_job_get_run (job);
  guint found = 0;

  for (guint i = 0; i < parts->len; i++)
    {
      guint number = ((const InfJobPart *)parts->pdata[i])->run_number;
      gboolean has_ended = !current || number < current->number;

      if (has_ended && (found == 0 || number < found))
        found = number;
    }
  return found;
}

static gboolean
decide_run (InfJobCommit *commit, InfJobStore *store, GError **error)
{
  const InfJob *job = commit->job;
  gboolean is_last = commit->run_number == job->ending.run_number;
  /* If the list of inputs is lost, the outputs are still saved. */
  g_autoptr (InfJobSnapshot) snapshot = load_snapshot (store, job->id_text, NULL);
  gboolean has_complete = snapshot && snapshot->has_complete_checkpoint;
  g_auto (Downloads) downloads = { 0 };

  if (!downloads_load (&downloads, store, job, job->id_text, commit->run_number, job->past_hosts,
                       error))
    return FALSE;
  /* A run that is repeated from the start leaves nothing. */
  if (downloads.hosts->len == 0 || (!is_last && !inf_job_spec_resumes (job->spec)))
    return TRUE;

  Checkpoint resumed = choose_checkpoint (&downloads, &has_complete);
  /* The user gets the last files of a job even if they may be half-written. */
  Checkpoint last = find_outputs (&downloads, 0) ? USE_OUTPUTS : USE_COPY;
  g_autoptr (GPtrArray) changes = list_changes (&downloads, is_last ? last : resumed, error);
  if (!changes)
    return FALSE;
  g_autoptr (InfFileList) inputs
      = snapshot ? list_inputs (snapshot, downloads.hosts->pdata[0]) : NULL;
  for (guint i = 0; i < changes->len; i++)
    {
      InfChange *change = changes->pdata[i];

      change->kind = judge_end (job, is_last);
      inf_change_set_start (change, inputs ? inputs->files : NULL, NULL);
      g_ptr_array_add (commit->changes, inf_record_ref (change));
    }

  /* All that a failed program wrote stays for a retry, even if the project does not send it. */
  gboolean has_failed = is_last && job->ending.has_failed_exit;
  if (!snapshot || job->outcome == INF_JOB_OUTCOME_DONE)
    return TRUE;
  if (!has_failed && !inf_job_spec_resumes (job->spec))
    return TRUE;
  g_autoptr (GPtrArray) carried = list_changes (&downloads, resumed, error);
  if (!carried)
    return FALSE;
  snapshot->has_complete_checkpoint = has_complete;
  snapshot->has_lost_run |= !is_last;
  carry_over (commit, snapshot, carried, has_failed ? is_any_file : inf_job_spec_carries_over);
  return TRUE;
}

/**
 * inf_run_outputs_decide_ended:
 * @ret_commit: (out) (transfer full): %NULL if nothing is left to decide
 *
 * Decides about the earliest ended run that has downloaded files under the id of @job.
 */
gboolean
inf_run_outputs_decide_ended (InfJobStore *store, const InfJob *job, InfJobCommit **ret_commit,
                              GError **error)
{
  g_autoptr (GPtrArray) parts = inf_job_store_list_parts (store, job->id_text, error);
  g_autoptr (InfJobCommit) commit = NULL;

  if (!parts)
    return FALSE;
  guint run_number = find_ended_run (job, parts);
  if (run_number > 0)
    commit = inf_job_commit_new (job, job->id_text, run_number);
  if (commit && !decide_run (commit, store, error))
    return FALSE;
  *ret_commit = g_steal_pointer (&commit);
  return TRUE;
}

static gboolean
is_same_version (const InfTreeEntry *one, const InfTreeEntry *other)
{
  if (!other || one->mtime_unix_ns != other->mtime_unix_ns || one->mode != other->mode)
    return FALSE;
  return inf_object_equal (&one->object, &other->object)
         && g_strcmp0 (one->target, other->target) == 0;
}

/* Adds to @changes the inputs and the files of @base that are gone in @all. */
static void
subtract_removed (const InfFileList *all, const InfFileList *base, const InfTree *inputs,
                  InfFileList *changes)
{
  g_autoptr (GHashTable) absent = g_hash_table_new (g_str_hash, g_str_equal);

  for (guint i = 0; i < base->removed->len; i++)
    g_hash_table_add (absent, base->removed->pdata[i]);
  for (guint i = 0; i < all->removed->len; i++)
    if (inf_tree_lookup (inputs, all->removed->pdata[i])
        && g_hash_table_add (absent, all->removed->pdata[i]))
      g_ptr_array_add (changes->removed, g_strdup (all->removed->pdata[i]));

  for (guint i = 0; i < base->files->len && changes->removed->len < INF_FILE_LIST_MAX_FILES; i++)
    {
      const char *path = inf_tree_get (base->files, i)->path;

      if (!inf_tree_lookup (all->files, path) && !g_hash_table_contains (all->parent_times, path)
          && !inf_tree_lookup (inputs, path))
        g_ptr_array_add (changes->removed, g_strdup (path));
    }
}

static void
subtract_missing (const InfFileList *all, const InfFileList *base, InfFileList *changes)
{
  g_autoptr (GHashTable) known = g_hash_table_new (g_str_hash, g_str_equal);

  for (guint i = 0; i < base->missing->len; i++)
    g_hash_table_add (known, ((InfMissingFile *)base->missing->pdata[i])->path);
  for (guint i = 0; i < all->missing->len; i++)
    {
      const InfMissingFile *file = all->missing->pdata[i];

      if (!g_hash_table_contains (known, file->path))
        inf_file_list_add_missing (changes, file->path, file->reason);
    }
  changes->n_missing
      = MAX (changes->n_missing, all->n_missing - MIN (base->n_missing, all->n_missing));
}

/* Leaves in @change only what has happened since @base, an earlier savepoint of its batch. */
static void
subtract (InfChange *change, const InfFileList *base, const InfTree *inputs)
{
  g_autoptr (InfFileList) all = change->files;

  change->files = inf_file_list_new ();
  for (guint i = 0; i < all->files->len; i++)
    {
      const InfTreeEntry *file = all->files->pdata[i];

      if (is_same_version (file, inf_tree_lookup (base->files, file->path)))
        continue;
      inf_tree_add (change->files->files, file);
      inf_file_list_copy_parent_times (change->files, all, file->path);
    }
  subtract_removed (all, base, inputs, change->files);
  subtract_missing (all, base, change->files);
}

/* Adds the removals of @change that failed tasks may have made to its writers. */
static void
add_failed_removals (InfChange *change, const GPtrArray *writers)
{
  g_autoptr (GHashTable) failed = g_hash_table_new (g_str_hash, g_str_equal);

  for (guint i = 0; i < writers->len; i++)
    {
      const InfFileWriters *file = writers->pdata[i];

      if (file->has_failed)
        g_hash_table_add (failed, file->path);
    }
  for (guint i = 0; i < change->files->removed->len; i++)
    {
      const InfFileWriters file = { change->files->removed->pdata[i], .has_failed = TRUE };
      g_autofree char *reported = g_strdup (file.path);
      char *slash;

      /* A folder that was renamed is reported without its files. */
      while (!g_hash_table_contains (failed, reported) && (slash = strrchr (reported, '/')))
        *slash = '\0';
      if (g_hash_table_contains (failed, reported))
        inf_record_list_add (change->writers, &inf_file_writers_type, &file);
    }
}

/* Completes a @change of @batch, which has all of a host's files so far.
 * @base: (nullable): the first host's files at the batch's last change */
static void
describe_tasks (InfChange *change, const InfRun *batch, const InfTree *inputs,
                const InfFileList *base, const GPtrArray *writers)
{
  /* Two batches on one host need different folders for their conflicting files. */
  char *name = g_strdup_printf ("%s-%u", change->host_name, batch->batch.number);

  if (!inf_job_name_is_safe (name))
    inf_set_string (&name, g_strdup_printf ("host-%u", batch->batch.number));
  inf_set_string (&change->host_name, name);
  change->attempt = batch->job->attempt;
  change->run_number = batch->batch.number;
  if (!change->is_first_host)
    {
      inf_change_set_start (change, inputs, NULL);
      return;
    }

  if (base)
    subtract (change, base, inputs);
  inf_change_set_start (change, inputs, base ? base->files : NULL);
  for (guint i = 0; i < writers->len; i++)
    {
      InfFileWriters *file = writers->pdata[i];

      if (inf_tree_lookup (change->files->files, file->path))
        g_ptr_array_add (change->writers, inf_record_ref (file));
    }
  add_failed_removals (change, writers);
}

/**
 * inf_run_outputs_decide_tasks:
 * @savepoint: (nullable): the files of the tasks that are being committed, or %NULL for the final
 *   outputs. It must outlive the result
 * @writers: (element-type InfFileWriters): from the batch's report
 * @carries_over: whether later batches start with these outputs
 *
 * Returns: (transfer full) (nullable): what @batch has changed since its last commit
 */
InfJobCommit *
inf_run_outputs_decide_tasks (InfJobStore *store, const InfRun *batch, const InfJobPart *savepoint,
                              GPtrArray *writers, gboolean carries_over, GError **error)
{
  g_autoptr (InfJobCommit) commit = inf_job_commit_new (batch->job, batch->id_text, batch->number);
  g_autoptr (InfJobSnapshot) inputs = load_snapshot (store, batch->id_text, error);
  g_autoptr (InfFileList) base = NULL;
  g_auto (Downloads) downloads = { 0 };

  if (!inputs
      || !downloads_load (&downloads, store, batch->job, batch->id_text, batch->number,
                          batch->hosts, error))
    return NULL;
  if (downloads.copy)
    {
      base = inf_file_list_decode (downloads.copy->outputs, error);
      if (!base)
        return NULL;
    }

  g_autoptr (GPtrArray) changes
      = savepoint ? inf_record_list_new () : list_changes (&downloads, USE_OUTPUTS, error);
  if (!changes || (savepoint && !add_change (&downloads, savepoint, 0, changes, error)))
    return NULL;
  for (guint i = 0; i < changes->len; i++)
    {
      InfChange *change = changes->pdata[i];

      describe_tasks (change, batch, inputs->files->files, base, writers);
      /* Each statement lists all files so far, so keeping all would take quadratic space. */
      if (savepoint)
        g_clear_pointer (&change->statement, g_bytes_unref);
      g_ptr_array_add (commit->changes, inf_record_ref (change));
    }
  commit->savepoint = savepoint;

  if (!carries_over)
    return g_steal_pointer (&commit);
  g_autoptr (InfJobSnapshot) snapshot = load_snapshot (store, batch->job->id_text, error);
  if (!snapshot)
    return NULL;
  carry_over (commit, snapshot, changes, is_any_file);
  return g_steal_pointer (&commit);
}
