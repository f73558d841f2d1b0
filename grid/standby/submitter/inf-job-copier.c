#include "grid/standby/submitter/inf-job-copier.h"

#include "common/inf-blocking.h"
#include "common/inf-portable.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/standby/submitter/inf-unexported.h"
#include "grid/submit/inputs/inf-file-gate.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-dependency.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <string.h>

/* Makes the #InfCopiedJob of one job:
 *
 *   a held job: read a draft ─┐
 *                             ├─▶ describe the job ─▶ store it all, in a thread
 *   another: load its inputs ─┘ */

#define MAX_SCRIPT_BYTES (1024 * 1024)
#define MAX_WATCHED_FOLDERS 200

static void
clear_files (gpointer data)
{
  InfCopiedFiles *self = data;

  inf_record_unref (self->software);
  inf_store_pins_free (self->pins);
}

InfCopiedFiles *
inf_copied_files_ref (InfCopiedFiles *self)
{
  return g_atomic_rc_box_acquire (self);
}

void
inf_copied_files_unref (gpointer files)
{
  if (files)
    g_atomic_rc_box_release_full (files, clear_files);
}

static void
copied_job_free (gpointer data)
{
  g_autofree InfCopiedJob *self = data;

  inf_copied_files_unref (self->files);
  inf_object_set_free (self->objects);
  g_clear_pointer (&self->draft, inf_job_reader_free);
  inf_store_pins_free (self->pins);
}

/* The lists that a batch's dependents need. */
typedef struct
{
  InfSharedRun *run;
  GBytes *snapshot;
  GBytes *saved; /* or NULL */
} BatchLists;

static void
batch_lists_free (gpointer data)
{
  g_autofree BatchLists *lists = data;

  g_bytes_unref (lists->snapshot);
  g_bytes_unref (lists->saved);
}

typedef struct
{
  InfJobQueue *queue;
  InfJobContext *context;
  InfQueueSurvey *survey;
  InfSurveyedJob *surveyed;
  InfStamp stamp;
  InfPeerId standby;
  GHashTable *known_files;
  InfCopiedJob *result;

  /* These are for the thread. */
  InfJobCopy *copy;
  GBytes *snapshot;
  GPtrArray *batches;
  bool lists_unexported;
  GPtrArray *folders; /* NULL unless the job is held */
} Copier;

static void
copier_free (gpointer data)
{
  g_autofree Copier *self = data;

  g_clear_pointer (&self->folders, g_ptr_array_unref);
  g_ptr_array_unref (self->batches);
  g_bytes_unref (self->snapshot);
  inf_record_unref (self->copy);
  g_clear_pointer (&self->result, copied_job_free);
  inf_surveyed_job_unref (self->surveyed);
  inf_job_context_unref (self->context);
}

/* The drafts of its dependents have the outputs that it has committed, so it must say which. */
static guint64
get_full_stamp (const InfSurveyedJob *job)
{
  return job->stamp.full + (job->has_dependents ? job->progress_stamp : 0);
}

/* Returns whether the last copy of @job needs no successor. */
bool
inf_job_copier_is_current (const InfSurveyedJob *job)
{
  const InfCopiedJob *copied = job->copy;

  return copied && (job->is_changing || copied->full_stamp == get_full_stamp (job));
}

static bool
names_dht (InfStore *store, const InfObject *program)
{
  if (!inf_object_is_known (program) || program->size_bytes > MAX_SCRIPT_BYTES)
    return false;
  g_autoptr (GBytes) content = inf_stored_bytes_get (store, program, NULL);
  const char *name = "INFINITY_DHT";
  return content && program->size_bytes > 0
         && memmem (g_bytes_get_data (content, NULL), g_bytes_get_size (content), name,
                    strlen (name));
}

/* The standby may have another release, and must not use a file of its own. */
static gboolean
add_builtin (const Copier *self, InfJobSnapshot *snapshot, InfStorePins *pins, GError **error)
{
  g_autofree char *path = inf_portable_find_builtin (self->copy->spec->program);
  InfObject *program = snapshot->programs->pdata[0];

  if (!path)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "the built-in program is not installed");
  if (!inf_store_add_file (self->context->store, path, NULL, &program->id, &program->size_bytes,
                           error))
    return FALSE;
  inf_store_pins_take (pins, &program->id);
  return TRUE;
}

static gboolean
store_files (const Copier *self, InfCopiedFiles *files, GError **error)
{
  const InfJobContext *context = self->context;
  const InfJobCopy *copy = self->copy;
  g_autoptr (InfJobSnapshot) snapshot = inf_job_snapshot_decode (self->snapshot, error);

  if (!snapshot || !inf_job_snapshot_load_software (snapshot, context->store, error))
    return FALSE;
  if (!copy->findings->has_passed_gate
      && !inf_file_gate_check_snapshot (copy->spec, copy->findings, context, snapshot, error))
    return FALSE;
  if (!inf_job_snapshot_copy_large_files (snapshot, context, files->pins, NULL, error))
    return FALSE;
  if (copy->spec->kind == INF_PROGRAM_BUILTIN && !add_builtin (self, snapshot, files->pins, error))
    return FALSE;
  files->uses_dht = names_dht (context->store, snapshot->programs->pdata[0]);
  files->software = g_steal_pointer (&snapshot->software);
  if (!inf_job_snapshot_detach (snapshot, NULL, error))
    return FALSE;
  files->manifest = snapshot->manifest;
  g_autoptr (GBytes) detached = inf_job_snapshot_encode (snapshot);
  return inf_stored_bytes_put (context->store, files->pins, detached, &files->snapshot, error);
}

static InfCopiedFiles *
find_files (const Copier *self, GError **error)
{
  const InfJobSpec *spec = self->copy->spec;
  g_autoptr (InfSha256) hash = inf_sha256_new ();
  InfObjectId key;

  inf_sha256_update (hash, g_bytes_get_data (self->snapshot, NULL),
                     g_bytes_get_size (self->snapshot));
  if (spec->kind == INF_PROGRAM_BUILTIN)
    inf_sha256_update (hash, spec->program, strlen (spec->program));
  inf_sha256_finish (hash, key.bytes);
  InfCopiedFiles *files = g_hash_table_lookup (self->known_files, &key);
  if (files && self->copy->findings->has_passed_gate)
    return inf_copied_files_ref (files);

  files = g_atomic_rc_box_new0 (InfCopiedFiles);
  files->key = key;
  files->pins = inf_store_pins_new (self->context->store);
  if (store_files (self, files, error))
    return files;
  inf_copied_files_unref (files);
  return NULL;
}

static gboolean
store_batch_lists (const Copier *self, const BatchLists *lists, GError **error)
{
  InfStore *store = self->context->store;
  InfCopiedJob *result = self->result;
  g_autoptr (InfJobSnapshot) snapshot = inf_job_snapshot_decode (lists->snapshot, error);

  if (!snapshot
      || !inf_stored_list_put (store, result->pins, snapshot->files, &lists->run->inputs, error))
    return FALSE;
  if (lists->saved
      && !inf_stored_bytes_put (store, result->pins, lists->saved, &lists->run->saved, error))
    return FALSE;
  inf_object_set_add (result->objects, &lists->run->inputs);
  inf_object_set_add (result->objects, &lists->run->saved);
  return TRUE;
}

static void
list_folders (Copier *self)
{
  const char *project = inf_job_spec_get_project_dir (self->copy->spec);
  g_autoptr (InfJobSnapshot) snapshot = inf_job_snapshot_decode (self->snapshot, NULL);
  g_autoptr (GHashTable) seen = g_hash_table_new (g_str_hash, g_str_equal);
  const InfTree *files = snapshot ? snapshot->files->files : NULL;

  for (guint i = 0; files && i < files->len && self->folders->len < MAX_WATCHED_FOLDERS; i++)
    {
      g_autofree char *path = inf_job_path_to_absolute (project, inf_tree_get (files, i)->path);
      g_autofree char *folder = g_path_get_dirname (path);

      if (g_hash_table_contains (seen, folder))
        continue;
      g_hash_table_add (seen, folder);
      g_ptr_array_add (self->folders, g_steal_pointer (&folder));
    }
}

/* Removes what only the submitter needs. Some of that is private. */
static void
encode_description (InfJobCopy *copy)
{
  InfJobSpec *spec = copy->spec;
  g_autoptr (InfJobFindings) findings = inf_job_findings_new ();
  char ***private_lists[]
      = { &spec->tool_env, &spec->withheld_env, &spec->search_paths, &spec->own_paths };

  for (guint i = 0; i < G_N_ELEMENTS (private_lists); i++)
    inf_set_strv (private_lists[i], g_new0 (char *, 1));
  g_clear_pointer (&spec->job_file, g_free);
  findings->n_tasks = copy->findings->n_tasks;
  findings->divided_bytes = copy->findings->divided_bytes;
  findings->software = copy->findings->software ? g_variant_ref (copy->findings->software) : NULL;
  findings->user = spec->is_script ? g_strdup (g_get_user_name ()) : NULL;
  inf_set_strv (&findings->chosen_inputs, g_strdupv (copy->findings->chosen_inputs));

  g_bytes_unref (copy->encoded_spec);
  g_bytes_unref (copy->encoded_findings);
  copy->encoded_spec = inf_message_encode (&inf_job_spec_stored_type, spec);
  copy->encoded_findings = inf_message_encode (&inf_job_findings_type, findings);
}

static void
store_in_thread (gpointer data, GError **error)
{
  Copier *self = data;
  InfCopiedJob *result = self->result;
  InfJobCopy *copy = self->copy;

  result->files = find_files (self, error);
  if (!result->files)
    return;
  copy->snapshot = result->files->snapshot;
  copy->manifest = result->files->manifest;
  if (self->folders)
    list_folders (self);
  for (guint i = 0; i < self->batches->len; i++)
    if (!store_batch_lists (self, self->batches->pdata[i], error))
      return;
  if (self->lists_unexported
      && !inf_unexported_store (self->context, copy->name, self->snapshot, result->pins,
                                result->objects, &copy->unexported, error))
    return;
  encode_description (copy);
  if (!inf_stored_record_put (self->context->store, result->pins, &inf_job_copy_type, copy,
                              &result->record, error))
    return;
  inf_object_set_add (result->objects, &result->record);
  result->import_bytes = inf_job_copy_count_import_bytes (copy, &result->record);
}

static void
fail (GTask *task, InfStandbyNeed need, const GError *error)
{
  Copier *self = g_task_get_task_data (task);

  if (error)
    g_debug ("job %s needs this node: %s", self->surveyed->job->name, error->message);
  inf_surveyed_job_fail (self->surveyed, need, self->stamp.essential);
  if (self->surveyed->copy)
    copied_job_free (g_steal_pointer (&self->surveyed->copy));
  g_task_return_boolean (task, TRUE);
}

static void
on_stored (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  Copier *self = g_task_get_task_data (task);
  InfSurveyedJob *surveyed = self->surveyed;
  g_autoptr (GError) error = NULL;

  if (!g_task_propagate_boolean (G_TASK (result), &error) || self->result->files->uses_dht)
    {
      fail (task, error ? INF_NEED_UNREADABLE : INF_NEED_DHT, error);
      return;
    }
  if (self->folders)
    {
      g_ptr_array_add (self->folders, NULL);
      inf_folder_watch_add (self->survey->folders, (const char *const *)self->folders->pdata);
    }
  g_hash_table_replace (self->known_files, &self->result->files->key,
                        inf_copied_files_ref (self->result->files));
  if (surveyed->copy)
    copied_job_free (surveyed->copy);
  surveyed->copy = g_steal_pointer (&self->result);
  surveyed->copy_free = copied_job_free;
  g_task_return_boolean (task, TRUE);
}

static InfSharedRun *
share_run (Copier *self, const InfRun *run)
{
  const InfKeypair *keypair = self->context->keypair;
  InfSharedRun *shared = inf_run_can_be_shared (run, inf_keypair_get_peer_id (keypair))
                             ? inf_shared_run_new (run, keypair, &self->standby)
                             : NULL;

  if (shared)
    g_ptr_array_add (self->copy->runs, shared);
  return shared;
}

static void
note_batch_lists (Copier *self, const InfBatch *batch, InfSharedRun *shared)
{
  InfJobStore *store = inf_job_queue_get_store (self->queue);
  g_autoptr (GPtrArray) parts = inf_job_store_list_parts (store, batch->run->id_text, NULL);
  BatchLists lists = { shared, inf_job_store_get_inputs (store, batch->run->id_text, NULL) };

  if (!lists.snapshot)
    return;
  for (guint i = 0; parts && i < parts->len && !lists.saved; i++)
    {
      const InfJobPart *part = parts->pdata[i];

      if (part->kind == INF_JOB_PART_COPY)
        lists.saved = g_bytes_ref (part->outputs);
    }
  g_ptr_array_add (self->batches, g_memdup2 (&lists, sizeof lists));
}

static void
describe_batch (Copier *self, const InfBatch *batch, guint8 group, guint8 *states)
{
  InfAnnouncement *announcement = inf_surveyed_job_get_announcement (self->surveyed, batch);
  InfSharedRun *shared = batch->verdict == INF_BATCH_OPEN ? share_run (self, batch->run) : NULL;

  announcement->n_copied = announcement->n_wanted;
  for (guint i = batch->n_committed; i < MIN (announcement->n_wanted, batch->report.ended->len);
       i++)
    {
      guint8 *state = &states[inf_batch_get_ended (batch, i)->position];

      if (*state < INF_COPIED_TASK_DONE)
        *state = group;
    }
  if (!shared)
    return;
  shared->n_prior = batch->n_committed;
  if (self->surveyed->has_dependents)
    note_batch_lists (self, batch, shared);
}

static gboolean
describe_tasks (Copier *self, GError **error)
{
  static const guint8 copied_states[] = { [INF_ARRAY_TASK_DONE] = INF_COPIED_TASK_DONE,
                                          [INF_ARRAY_TASK_FAILED] = INF_COPIED_TASK_FAILED,
                                          [INF_ARRAY_TASK_CANCELLED] = INF_COPIED_TASK_CANCELLED };
  const InfJob *job = self->surveyed->job;
  InfJobCopy *copy = self->copy;
  guint n_tasks = copy->findings->n_tasks;
  guint8 *states = g_malloc0 (n_tasks);

  copy->tasks = g_bytes_new_take (states, n_tasks);
  if (inf_array_awaits_tasks (job))
    {
      GBytes *values = self->result->draft->task_values;

      copy->task_values = values ? g_bytes_ref (values) : NULL;
      return TRUE;
    }
  InfArray *array = inf_job_queue_lookup_array (self->queue, job);
  const InfTaskTable *table = array ? inf_array_get_table (array) : NULL;
  if (!table || table->n_tasks != n_tasks)
    return inf_error_set (error, INF_ERROR_CORRUPT, "cannot read the array's tasks");
  copy->task_values = table->value_bytes ? g_bytes_ref (table->value_bytes) : NULL;
  for (guint i = 0; i < n_tasks; i++)
    states[i] = copied_states[table->rows[i].state];
  const GPtrArray *batches = inf_array_get_batches (array);
  for (guint i = 0; i < batches->len; i++)
    describe_batch (self, batches->pdata[i], 1 + i % (INF_COPIED_TASK_DONE - 1), states);
  self->lists_unexported = self->surveyed->has_dependents && job->n_merged_outputs > 0;
  return TRUE;
}

/* Returns: (transfer full): those dependencies of the job that it still waits for */
static char **
list_dependencies (const Copier *self)
{
  g_autoptr (GStrvBuilder) items = g_strv_builder_new ();
  const InfJob *job = self->surveyed->job;

  for (char **item = job->spec->after; *item && self->result->draft; item++)
    if (inf_queue_survey_lookup (self->survey, inf_dependency_get_job (*item)))
      g_strv_builder_add (items, *item);
  return g_strv_builder_end (items);
}

static gboolean
describe_job (Copier *self, GError **error)
{
  InfJob *job = self->surveyed->job;
  const InfJobReader *draft = self->result->draft;
  InfJobCopy *copy = self->copy = inf_record_new (&inf_job_copy_type);

  memcpy (copy->id, job->id, sizeof copy->id);
  inf_set_string (&copy->name, g_strdup (job->name));
  copy->spec = inf_job_spec_copy (draft ? draft->spec : job->spec);
  copy->spec->time_limit_us = job->spec->time_limit_us;
  inf_set_strv (&copy->spec->after, list_dependencies (self));
  copy->findings = inf_job_findings_copy (draft ? draft->findings : job->findings);
  copy->submitted_unix_us = MAX (job->submitted_unix_us, 0);
  copy->attempt = job->attempt;
  copy->n_failures = job->retries.n_failures;
  copy->kept_us = job->kept_us;
  copy->max_cost_ucredits = inf_job_get_unspent_ucredits (job);
  if (inf_array_awaits_tasks (job) && !job->spec->has_max_cost)
    copy->max_cost_ucredits = inf_job_queue_quote (self->queue, copy->spec, copy->findings, NULL);

  if (draft)
    self->snapshot = g_bytes_ref (draft->snapshot);
  else if (inf_result_writer_prepare_run (inf_job_queue_get_result_writer (self->queue), job,
                                          error))
    self->snapshot
        = inf_job_store_get_inputs (inf_job_queue_get_store (self->queue), job->id_text, error);
  if (!self->snapshot)
    return FALSE;
  if (inf_job_is_array (job))
    return describe_tasks (self, error);
  if (inf_job_get_run (job))
    share_run (self, inf_job_get_run (job));
  return TRUE;
}

/* @task: (transfer full) */
static void
store_job (GTask *task)
{
  g_autoptr (GTask) owned = task;
  Copier *self = g_task_get_task_data (task);
  const InfJob *job = self->surveyed->job;
  g_autoptr (GError) error = NULL;

  /* The next survey finds what has happened since the last. */
  bool has_changed = self->surveyed->active->driver->is_suspended
                     || job->stage > INF_JOB_STAGE_ACTIVE
                     || job->awaits_release != (self->result->draft != NULL);
  if (has_changed)
    g_task_return_boolean (task, TRUE);
  else if (!describe_job (self, &error))
    fail (task, INF_NEED_UNREADABLE, error);
  else
    inf_blocking_run (store_in_thread, self, NULL, on_stored, g_steal_pointer (&owned));
}

static void
on_drafted (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  g_autoptr (GError) error = NULL;

  if (inf_job_reader_read_finish (result, &error))
    store_job (g_steal_pointer (&task));
  else if (g_error_matches (error, INF_ERROR, INF_ERROR_BAD_DATA))
    fail (task, INF_NEED_LATER_FILES, error);
  else if (g_error_matches (error, INF_ERROR, INF_ERROR_NEEDS_APPROVAL))
    fail (task, INF_NEED_ANSWER, error);
  else
    fail (task, INF_NEED_UNREADABLE, error);
}

/* @task: (transfer full) */
static void
read_draft (GTask *task)
{
  Copier *self = g_task_get_task_data (task);
  InfSurveyedJob *surveyed = self->surveyed;
  InfCopiedJob *last = surveyed->copy;
  const InfJobSpec *spec = surveyed->job->spec;
  g_autoptr (GError) error = NULL;

  self->result->draft_stamp = surveyed->draft_stamp;
  if (last && last->draft && last->draft_stamp == surveyed->draft_stamp)
    {
      self->result->draft = g_steal_pointer (&last->draft);
      store_job (task);
      return;
    }
  if (spec->working_dir)
    {
      self->folders = g_ptr_array_new_with_free_func (g_free);
      inf_folder_watch_add (
          self->survey->folders,
          (const char *const[]){ inf_job_spec_get_project_dir (spec), spec->working_dir, NULL });
    }
  self->result->draft = inf_job_reader_new_for_draft (
      self->context, inf_job_queue_get_store (self->queue), surveyed->job, &error);
  if (self->result->draft)
    {
      inf_job_reader_read_async (self->result->draft, on_drafted, task);
      return;
    }
  fail (task, INF_NEED_UNREADABLE, error);
  g_object_unref (task);
}

/**
 * inf_job_copier_run_async:
 * @known_files: #InfObjectId → #InfCopiedFiles. It gains the job's
 * @callback: until it runs, the first arguments must stay valid, and @known_files unchanged
 *
 * Sets the `copy` or the `failure` of @job, unless the job changes too much meanwhile.
 */
void
inf_job_copier_run_async (InfJobQueue *queue, InfQueueSurvey *survey, InfSurveyedJob *job,
                          const InfPeerId *standby, GHashTable *known_files,
                          GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (NULL, NULL, callback, user_data);
  Copier *self = g_new (Copier, 1);

  *self = (Copier){ .queue = queue,
                    .context = inf_job_context_ref (inf_job_queue_get_context (queue)),
                    .survey = survey,
                    .surveyed = inf_surveyed_job_ref (job),
                    .stamp = job->stamp,
                    .standby = *standby,
                    .known_files = known_files,
                    .result = g_new0 (InfCopiedJob, 1),
                    .batches = g_ptr_array_new_with_free_func (batch_lists_free) };
  self->result->full_stamp = get_full_stamp (job);
  self->result->objects = inf_object_set_new ();
  self->result->pins = inf_store_pins_new (self->context->store);
  g_task_set_task_data (task, self, copier_free);
  if (job->job->stage == INF_JOB_STAGE_HELD)
    read_draft (task);
  else
    store_job (task);
}
