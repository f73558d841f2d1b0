#include "grid/standby/guest/inf-copy-download.h"

#include "grid/lease/inf-stored-list.h"
#include "grid/lease/inf-tree-download.h"

#include <string.h>

/* Each step reads what the one before has downloaded, in a thread, and adds what that refers to:
 *
 *   the copy ─▶ its jobs ─▶ their snapshots and lists ─▶ the inputs ─▶ each environment ─▶ sync
 *
 * The guest must send every object that this node does not hold for it already. */

#define MAX_PACK_BYTES (256 * 1024 * 1024)

typedef struct
{
  InfCopyDownload results;
  InfJobContext *context;
  InfCopyRequest request;
  GTask *task;
  InfTreeDownload *download;
  guint step;
  GPtrArray *jobs;         /* of Job */
  InfObjectSet *manifests; /* in the order in which they are downloaded */
  guint n_manifests_begun;
  GPtrArray *environments; /* of Environment */
  InfStorePins *pins;
  guint64 software_bytes; /* of the environments that have not begun */
} Download;

/* What the later steps need of an #InfJobCopy. It is constant and reference-counted. */
typedef struct
{
  InfObject record;
  InfObject snapshot;
  InfObject manifest;
  InfObject unexported;
  guint64 import_bytes;
} Job;

/* The files of a manifest that the guest has yet to send. */
typedef struct
{
  InfObjectId id;
  InfManifest *manifest;
  GArray *indexes;
} Environment;

static void
environment_free (gpointer data)
{
  g_autofree Environment *environment = data;

  inf_manifest_unref (environment->manifest);
  g_array_unref (environment->indexes);
}

void
inf_copy_download_free (InfCopyDownload *results)
{
  g_autofree Download *self = (Download *)results;

  g_clear_object (&self->download);
  inf_store_pins_free (self->pins);
  g_ptr_array_unref (self->environments);
  inf_object_set_free (self->manifests);
  g_ptr_array_unref (self->jobs);
  g_clear_pointer (&self->request.read_jobs, g_hash_table_unref);
  g_hash_table_unref (results->read_jobs);
  inf_object_set_free (results->files);
  inf_object_set_free (results->jobs);
  inf_record_unref (results->copy);
  inf_job_context_unref (self->context);
}

static gboolean
check_quota (const Download *self, GError **error)
{
  const InfCopyDownload *results = &self->results;
  guint64 files_bytes = results->files ? results->files->size_bytes : 0;
  guint64 quota_bytes = self->request.quota_bytes;

  if (files_bytes <= quota_bytes && results->jobs->size_bytes <= quota_bytes - files_bytes)
    return TRUE;
  return inf_error_set (error, INF_ERROR_TOO_LARGE, "the jobs exceed the standby's quota");
}

/* Adds the objects of @set from @start on to the next run. */
static void
add_objects (Download *self, const InfObjectSet *set, guint start)
{
  for (guint i = start; i < set->objects->len; i++)
    inf_tree_download_add (self->download, &g_array_index (set->objects, InfObject, i));
}

static gboolean
read_copy (gpointer data, InfCopy *progress, GError **error)
{
  Download *self = data;
  InfCopyDownload *results = &self->results;
  guint start = results->jobs->objects->len;

  results->copy = inf_stored_record_get (self->context->store, &inf_queue_copy_type,
                                         &self->request.copy, error);
  if (!results->copy)
    return FALSE;
  for (guint i = 0; i < results->copy->jobs->len; i++)
    if (!inf_object_set_add (results->jobs, results->copy->jobs->pdata[i]))
      return inf_error_set (error, INF_ERROR_INVALID, "the copy lists a job twice");
  add_objects (self, results->jobs, start);
  return check_quota (self, error);
}

static void
remember_job (Download *self, Job *job)
{
  g_hash_table_replace (self->results.read_jobs, &job->record.id, g_atomic_rc_box_acquire (job));
}

/* Also adds the lists of the job's runs. A job without runs is read only once, because most copies
 * differ from the last one in a few jobs.
 *
 * Returns: (transfer full) (nullable) */
static Job *
read_job (Download *self, const InfObject *record, GError **error)
{
  GHashTable *known = self->request.read_jobs;
  Job *job = known ? g_hash_table_lookup (known, &record->id) : NULL;

  if (job && inf_object_equal (&job->record, record))
    {
      remember_job (self, job);
      return g_atomic_rc_box_acquire (job);
    }
  g_autoptr (InfJobCopy) copy
      = inf_stored_record_get (self->context->store, &inf_job_copy_type, record, error);
  if (!copy)
    return NULL;
  job = g_atomic_rc_box_new (Job);
  *job = (Job){ *record, copy->snapshot, copy->manifest, copy->unexported,
                inf_job_copy_count_import_bytes (copy, record) };
  for (guint i = 0; i < copy->runs->len; i++)
    {
      const InfSharedRun *run = copy->runs->pdata[i];

      inf_object_set_add (self->results.jobs, &run->inputs);
      inf_object_set_add (self->results.jobs, &run->saved);
    }
  if (copy->runs->len == 0)
    remember_job (self, job);
  return job;
}

static gboolean
read_jobs (gpointer data, InfCopy *progress, GError **error)
{
  Download *self = data;
  InfCopyDownload *results = &self->results;
  guint start = results->jobs->objects->len;

  for (guint i = 0; i < results->copy->jobs->len; i++)
    {
      const InfObject *object = results->copy->jobs->pdata[i];
      Job *job = read_job (self, object, error);

      if (!job)
        return FALSE;
      g_ptr_array_add (self->jobs, job);
      inf_object_set_add (results->jobs, &job->snapshot);
      inf_object_set_add (results->jobs, &job->manifest);
      inf_object_set_add (results->jobs, &job->unexported);
      results->jobs->size_bytes += job->import_bytes;
      if (!check_quota (self, error))
        return FALSE;
    }
  add_objects (self, results->jobs, start);
  return TRUE;
}

static gboolean
add_unexported (Download *self, GError **error)
{
  InfObjectSet *objects = self->results.jobs;
  guint start = objects->objects->len;

  for (guint i = 0; i < self->jobs->len; i++)
    {
      const Job *job = self->jobs->pdata[i];

      if (!inf_object_is_known (&job->unexported))
        continue;
      g_autoptr (InfFileList) list
          = inf_stored_list_get (self->context->store, &job->unexported, error);
      if (!list)
        return FALSE;
      inf_object_set_add_tree (objects, list->files);
      if (!check_quota (self, error))
        return FALSE;
    }
  add_objects (self, objects, start);
  return TRUE;
}

/* A file without a hash could not be checked, and would make this node look for one of its own. */
static gboolean
check_hashes (const InfTree *tree, GError **error)
{
  for (guint i = 0; i < tree->len; i++)
    {
      const InfTreeEntry *entry = tree->pdata[i];

      if (entry->kind == INF_ENTRY_FILE && !inf_object_is_known (&entry->object))
        return inf_error_set (error, INF_ERROR_INVALID, "the copy has a file without a hash");
    }
  return TRUE;
}

static gboolean
add_inputs (Download *self, const Job *job, GError **error)
{
  g_autoptr (InfJobSnapshot) snapshot
      = inf_job_copy_load_snapshot (self->context->store, &job->snapshot, error);

  if (!snapshot || !check_hashes (snapshot->files->files, error))
    return FALSE;
  if (!inf_object_equal (&snapshot->manifest, &job->manifest))
    return inf_error_set (error, INF_ERROR_INVALID, "the copy lacks the software of a job");
  inf_job_copy_list_inputs (snapshot, self->results.files);
  inf_object_set_add (self->manifests, &job->manifest);
  return check_quota (self, error);
}

static bool
is_held (const Download *self, const InfObject *object)
{
  InfStore *store = self->context->store;
  InfStoreObject stored;

  return inf_store_is_granted (store, &object->id, &self->request.guest)
         && inf_store_stat (store, &object->id, &stored) && stored.size_bytes == object->size_bytes;
}

static gboolean
add_environment (Download *self, const InfObject *object, GError **error)
{
  InfManifest *manifest = inf_stored_manifest_get (self->context->store, object, error);

  if (!manifest)
    return FALSE;
  Environment *environment = g_new (Environment, 1);
  *environment
      = (Environment){ object->id, manifest, g_array_new (FALSE, FALSE, sizeof (guint32)) };
  g_ptr_array_add (self->environments, environment);
  for (guint32 i = 0; i < manifest->entries->len; i++)
    {
      const InfTreeEntry *entry = manifest->entries->pdata[i];

      if (entry->kind != INF_ENTRY_FILE
          || !inf_object_set_add (self->results.files, &entry->object))
        continue;
      inf_store_pins_add (self->pins, &entry->object.id);
      if (!is_held (self, &entry->object))
        g_array_append_val (environment->indexes, i);
    }
  return check_hashes (manifest->entries, error) && check_quota (self, error);
}

static gboolean
read_snapshots (gpointer data, InfCopy *progress, GError **error)
{
  Download *self = data;
  InfCopyDownload *results = &self->results;
  g_autoptr (InfObjectSet) snapshots = inf_object_set_new ();
  g_autoptr (GPtrArray) distinct = g_ptr_array_new ();

  if (!add_unexported (self, error))
    return FALSE;
  for (guint i = 0; i < self->jobs->len; i++)
    if (inf_object_set_add (snapshots, &((Job *)self->jobs->pdata[i])->snapshot))
      g_ptr_array_add (distinct, self->jobs->pdata[i]);
  inf_sha256_of_data (snapshots->objects->data, snapshots->objects->len * sizeof (InfObject),
                      results->files_key.bytes);
  if (inf_object_id_equal (&results->files_key, &self->request.files_key))
    {
      self->request.quota_bytes -= MIN (self->request.files_bytes, self->request.quota_bytes);
      return check_quota (self, error);
    }

  results->files = inf_object_set_new ();
  for (guint i = 0; i < distinct->len; i++)
    if (!add_inputs (self, distinct->pdata[i], error) || !inf_copy_advance (progress, 0, error))
      return FALSE;
  add_objects (self, results->files, 0);
  for (guint i = 0; i < self->manifests->objects->len; i++)
    if (!add_environment (self, &g_array_index (self->manifests->objects, InfObject, i), error))
      return FALSE;
  return TRUE;
}

static gboolean
sync_files (gpointer data, InfCopy *progress, GError **error)
{
  return inf_store_pins_sync (((Download *)data)->pins, error);
}

static guint64
get_pack_space (gpointer data)
{
  return MAX_PACK_BYTES;
}

/* Keeps the objects of the current download, and starts another. @job_id is as for its packs. */
static void
renew_download (Download *self, const guint8 *job_id)
{
  const InfPackSwarm swarm = { self->context->links, job_id, g_ptr_array_new (), get_pack_space };

  if (self->download)
    {
      g_autoptr (InfStorePins) pins = inf_tree_download_steal_pins (self->download);
      const GArray *ids = inf_store_pins_get_ids (pins);

      for (guint i = 0; i < ids->len; i++)
        inf_store_pins_add (self->pins, &g_array_index (ids, InfObjectId, i));
      g_object_unref (self->download);
    }
  self->download = inf_tree_download_new (self->context->files, self->context->store,
                                          &self->request.guest, &swarm, self);
}

static void
begin_environment (Download *self)
{
  const Environment *environment = self->environments->pdata[self->n_manifests_begun++];
  const InfPackFiles files = { environment->manifest->entries, self->context->store };

  renew_download (self, environment->id.bytes);
  if (environment->indexes->len > 0)
    inf_tree_download_add_packs (self->download, INF_PACK_SOFTWARE, &files, environment->indexes);
}

static void
count_software (Download *self)
{
  self->software_bytes = 0;
  for (guint i = self->n_manifests_begun; i < self->environments->len; i++)
    {
      const Environment *environment = self->environments->pdata[i];

      self->software_bytes
          += inf_pack_count_content (environment->manifest->entries, environment->indexes);
    }
}

enum
{
  STEP_COPY,
  STEP_JOBS,
  STEP_SNAPSHOTS,
  STEP_INPUTS,
  STEP_SOFTWARE,
  STEP_DONE,
};

static void on_step_ended (GObject *source, GAsyncResult *result, gpointer user_data);

static void
take_step (Download *self)
{
  static const InfTreeDownloadFinisher readers[] = {
    [STEP_COPY] = read_copy,
    [STEP_JOBS] = read_jobs,
    [STEP_SNAPSHOTS] = read_snapshots,
    [STEP_INPUTS] = NULL,
  };
  InfTreeDownloadFinisher finisher = NULL;

  if (self->step < STEP_SOFTWARE)
    finisher = readers[self->step++];
  else if (self->n_manifests_begun < self->environments->len)
    begin_environment (self);
  else
    {
      renew_download (self, NULL);
      finisher = sync_files;
      self->step = STEP_DONE;
    }
  count_software (self);
  inf_tree_download_run_async (self->download, finisher, g_task_get_cancellable (self->task),
                               on_step_ended, self);
}

static void
on_step_ended (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Download *self = user_data;
  GError *error = NULL;

  if (inf_tree_download_run_finish (result, &error) && self->step != STEP_DONE)
    {
      take_step (self);
      return;
    }
  g_autoptr (GTask) task = g_steal_pointer (&self->task);
  if (error)
    g_task_return_error (task, error);
  else
    g_task_return_boolean (task, TRUE);
}

/**
 * inf_copy_download_start:
 * @request: its copy must be no larger than #inf_queue_copy_type allows
 * @callback: gets a boolean #GTask. It fails with #INF_ERROR_TOO_LARGE if the quota or the disk is
 *   too small
 *
 * Returns: (transfer full): the download, which must not be freed before @callback runs
 */
InfCopyDownload *
inf_copy_download_start (InfJobContext *context, const InfCopyRequest *request,
                         GCancellable *cancellable, GAsyncReadyCallback callback,
                         gpointer user_data)
{
  Download *self = g_new0 (Download, 1);

  self->context = inf_job_context_ref (context);
  self->request = *request;
  if (request->read_jobs)
    g_hash_table_ref (request->read_jobs);
  self->task = g_task_new (NULL, cancellable, callback, user_data);
  self->results.jobs = inf_object_set_new ();
  self->results.read_jobs = g_hash_table_new_full (inf_object_id_hash, inf_object_id_equal, NULL,
                                                   g_atomic_rc_box_release);
  self->jobs = g_ptr_array_new_with_free_func (g_atomic_rc_box_release);
  self->manifests = inf_object_set_new ();
  self->environments = g_ptr_array_new_with_free_func (environment_free);
  self->pins = inf_store_pins_new (context->store);
  renew_download (self, NULL);
  inf_object_set_add (self->results.jobs, &request->copy);
  add_objects (self, self->results.jobs, 0);
  take_step (self);
  return &self->results;
}

guint64
inf_copy_download_get_left_bytes (InfCopyDownload *results)
{
  Download *self = (Download *)results;
  InfFetchProgress progress;

  if (inf_tree_download_get_progress (self->download, &progress))
    return self->software_bytes;
  return self->software_bytes + progress.size_bytes - MIN (progress.got_bytes, progress.size_bytes);
}
