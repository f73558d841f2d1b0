#include "grid/standby/submitter/inf-queue-copier.h"

#include "common/inf-blocking.h"
#include "grid/submit/stage/inf-tree-upload.h"

#include <string.h>

/* A pass copies the jobs that have changed, one at a time. It then finds out in a thread which of
 * them fit into the standby's quota. */

/* The rest of the quota is left for outputs. */
#define COPY_SHARE(quota_bytes) ((quota_bytes) / 4 * 3)

G_DEFINE_FINAL_TYPE (InfQueueCopier, inf_queue_copier, G_TYPE_OBJECT)

static void
inf_queue_copier_finalize (GObject *object)
{
  InfQueueCopier *self = INF_QUEUE_COPIER (object);

  inf_queue_copier_forget (self);
  g_ptr_array_unref (self->jobs);
  g_array_unref (self->snapshots);
  g_hash_table_unref (self->uploads);
  g_hash_table_unref (self->known_files);
  inf_queue_survey_free (self->survey);
  g_object_unref (self->queue);
  G_OBJECT_CLASS (inf_queue_copier_parent_class)->finalize (object);
}

static void
inf_queue_copier_class_init (InfQueueCopierClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_queue_copier_finalize;
}

static void
inf_queue_copier_init (InfQueueCopier *self)
{
  self->jobs = g_ptr_array_new_with_free_func (inf_surveyed_job_unref);
  self->snapshots = g_array_new (FALSE, FALSE, sizeof (InfObject));
  self->known_files = g_hash_table_new_full (inf_object_id_hash, inf_object_id_equal, NULL,
                                             inf_copied_files_unref);
  self->uploads = g_hash_table_new_full (NULL, NULL, inf_copied_files_unref, g_object_unref);
}

InfQueueCopier *
inf_queue_copier_new (InfJobQueue *queue)
{
  InfQueueCopier *self = g_object_new (INF_TYPE_QUEUE_COPIER, NULL);

  self->queue = g_object_ref (queue);
  self->survey = inf_queue_survey_new (queue);
  return self;
}

/* Ends the standby's access to the last copy. No pass may be running. */
void
inf_queue_copier_forget (InfQueueCopier *self)
{
  inf_queue_copier_end_upload (self, false);
  /* The runs' tickets name the standby. */
  for (guint i = 0; i < self->survey->jobs->len; i++)
    {
      InfSurveyedJob *job = self->survey->jobs->pdata[i];

      job->failure = INF_NEED_NONE;
      if (job->copy)
        job->copy_free (g_steal_pointer (&job->copy));
    }
  g_ptr_array_set_size (self->jobs, 0);
  g_array_set_size (self->snapshots, 0);
  g_hash_table_remove_all (self->known_files);
  g_clear_pointer (&self->record_pins, inf_store_pins_free);
  g_clear_pointer (&self->file_pins, inf_store_pins_free);
  self->files_bytes = 0;
  self->copy = (InfObject){ 0 };
}

/* What the thread knows about a job. */
typedef struct
{
  InfSurveyedJob *job;
  guint64 essential_stamp;
  const InfCopiedJob *copied; /* or NULL */
  bool fits;
} Item;

typedef struct
{
  InfStore *store;
  guint64 limit_bytes;
  InfStamp stamp;
  bool is_exact; /* no job has changed while it was being copied */
  GArray *items;
  guint next;
  InfQueueCopy *copy;
  InfObject stored;
  InfStorePins *record_pins;
  InfStorePins *file_pins; /* NULL if those of the last copy stay */
  GArray *snapshots;
  guint64 files_bytes;
} Pass;

static void
clear_item (gpointer data)
{
  Item *item = data;

  inf_surveyed_job_unref (item->job);
}

static void
pass_free (gpointer data)
{
  g_autofree Pass *pass = data;

  g_array_unref (pass->snapshots);
  inf_store_pins_free (pass->file_pins);
  inf_store_pins_free (pass->record_pins);
  inf_record_unref (pass->copy);
  g_array_unref (pass->items);
}

static void
pin_all (InfStorePins *pins, const InfObjectSet *objects)
{
  for (guint i = 0; i < objects->objects->len; i++)
    inf_store_pins_add (pins, &g_array_index (objects->objects, InfObject, i).id);
}

/* Returns what the standby counts for a job besides its files; see inf-copy-download.c. */
static guint64
count_job_bytes (const InfCopiedJob *copied)
{
  return copied->objects->size_bytes + copied->import_bytes;
}

/* Returns whether the pass has the same snapshots as the last one, and they still fit. */
static bool
has_same_files (const Pass *pass)
{
  g_autoptr (InfObjectSet) snapshots = inf_object_set_new ();
  guint64 size_bytes = pass->files_bytes;

  for (guint i = 0; i < pass->items->len; i++)
    {
      const InfCopiedJob *copied = g_array_index (pass->items, Item, i).copied;

      if (!copied)
        continue;
      inf_object_set_add (snapshots, &copied->files->snapshot);
      size_bytes += count_job_bytes (copied);
    }
  return size_bytes <= pass->limit_bytes && snapshots->objects->len == pass->snapshots->len
         && pass->snapshots->len > 0
         && memcmp (snapshots->objects->data, pass->snapshots->data,
                    pass->snapshots->len * sizeof (InfObject))
                == 0;
}

/* The files of the jobs that fit so far. Only @inputs must be in the store. */
typedef struct
{
  InfObjectSet *snapshots;
  InfObjectSet *inputs;
  InfObjectSet *software;
} Files;

static guint64
count_files_bytes (const Files *files)
{
  return files->snapshots->size_bytes + files->inputs->size_bytes + files->software->size_bytes;
}

/* Adds @added to @files, unless they would then exceed @limit_bytes. */
static bool
add_files (Files *files, InfStore *store, const InfCopiedFiles *added, guint64 limit_bytes)
{
  guint n_snapshots = files->snapshots->objects->len;
  guint n_inputs = files->inputs->objects->len;
  guint n_software = files->software->objects->len;
  bool is_readable = true;

  if (inf_object_set_add (files->snapshots, &added->snapshot))
    {
      g_autoptr (InfJobSnapshot) snapshot
          = inf_job_copy_load_snapshot (store, &added->snapshot, NULL);

      is_readable = snapshot != NULL;
      if (snapshot)
        inf_job_copy_list_inputs (snapshot, files->inputs);
      if (added->software && inf_object_set_add (files->inputs, &added->manifest))
        inf_object_set_add_tree (files->software, added->software->manifest->entries);
    }
  if (is_readable && count_files_bytes (files) <= limit_bytes)
    return true;
  inf_object_set_truncate (files->snapshots, n_snapshots);
  inf_object_set_truncate (files->inputs, n_inputs);
  inf_object_set_truncate (files->software, n_software);
  return false;
}

static void
fit_files (Pass *pass)
{
  g_autoptr (InfObjectSet) snapshots = inf_object_set_new ();
  g_autoptr (InfObjectSet) inputs = inf_object_set_new ();
  g_autoptr (InfObjectSet) software = inf_object_set_new ();
  Files files = { snapshots, inputs, software };
  guint64 left_bytes = pass->limit_bytes;

  for (guint i = 0; i < pass->items->len; i++)
    {
      Item *item = &g_array_index (pass->items, Item, i);

      if (!item->copied)
        continue;
      guint64 job_bytes = count_job_bytes (item->copied);
      item->fits = job_bytes <= left_bytes
                   && add_files (&files, pass->store, item->copied->files, left_bytes - job_bytes);
      if (item->fits)
        left_bytes -= job_bytes;
    }
  pass->file_pins = inf_store_pins_new (pass->store);
  pin_all (pass->file_pins, snapshots);
  pin_all (pass->file_pins, inputs);
  pass->files_bytes = count_files_bytes (&files);
  g_array_unref (pass->snapshots);
  pass->snapshots = g_array_ref (snapshots->objects);
}

static void
assemble_in_thread (gpointer data, GError **error)
{
  Pass *pass = data;

  if (!has_same_files (pass))
    fit_files (pass);
  for (guint i = 0; i < pass->items->len; i++)
    {
      const Item *item = &g_array_index (pass->items, Item, i);

      if (!item->copied || !item->fits)
        continue;
      inf_record_list_add (pass->copy->jobs, &inf_object_type, &item->copied->record);
      pin_all (pass->record_pins, item->copied->objects);
    }
  inf_stored_record_put (pass->store, pass->record_pins, &inf_queue_copy_type, pass->copy,
                         &pass->stored, error);
}

static void
adopt_pass (InfQueueCopier *self, Pass *pass)
{
  g_hash_table_remove_all (self->known_files);
  g_ptr_array_set_size (self->jobs, 0);
  for (guint i = 0; i < pass->items->len; i++)
    {
      const Item *item = &g_array_index (pass->items, Item, i);

      if (!item->copied)
        continue;
      InfCopiedFiles *files = item->copied->files;
      g_hash_table_replace (self->known_files, &files->key, inf_copied_files_ref (files));
      if (item->fits)
        g_ptr_array_add (self->jobs, inf_surveyed_job_ref (item->job));
      else
        inf_surveyed_job_fail (item->job, INF_NEED_SPACE, item->essential_stamp);
    }
  if (pass->file_pins)
    {
      inf_store_pins_grant (pass->file_pins, &self->standby);
      inf_store_pins_free (self->file_pins);
      self->file_pins = g_steal_pointer (&pass->file_pins);
      g_array_unref (self->snapshots);
      self->snapshots = g_array_ref (pass->snapshots);
      self->files_bytes = pass->files_bytes;
    }
  inf_store_pins_grant (pass->record_pins, &self->standby);
  inf_store_pins_free (self->record_pins);
  self->record_pins = g_steal_pointer (&pass->record_pins);
  self->copy = pass->stored;
  bool is_complete = pass->is_exact && self->jobs->len == pass->items->len;
  self->stamp = is_complete ? pass->stamp : (InfStamp){ G_MAXUINT64, G_MAXUINT64 };
}

static void
on_assembled (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  GError *error = NULL;

  if (!g_task_propagate_boolean (G_TASK (result), &error))
    {
      g_task_return_error (task, error);
      return;
    }
  if (!g_cancellable_is_cancelled (g_task_get_cancellable (task)))
    adopt_pass (g_task_get_source_object (task), g_task_get_task_data (task));
  g_task_return_boolean (task, TRUE);
}

/* An array's copy must describe the same committed tasks as the drafts of its dependents. So no
 * pass may start while this is true, and no commit starts while a pass `is_reading`. */
bool
inf_queue_copier_awaits_commit (InfQueueCopier *self)
{
  for (guint i = 0; i < self->survey->jobs->len; i++)
    {
      const InfSurveyedJob *job = self->survey->jobs->pdata[i];
      InfArray *array
          = job->has_dependents ? inf_job_queue_lookup_array (self->queue, job->job) : NULL;

      if (array && inf_array_is_accepting (array))
        return true;
    }
  return false;
}

static void copy_next (GTask *task);

static void
on_job_copied (GObject *source, GAsyncResult *result, gpointer task)
{
  copy_next (task);
}

/* @task: (transfer full) */
static void
copy_next (GTask *task)
{
  InfQueueCopier *self = g_task_get_source_object (task);
  Pass *pass = g_task_get_task_data (task);

  while (pass->next < pass->items->len
         && !g_cancellable_is_cancelled (g_task_get_cancellable (task)))
    {
      InfSurveyedJob *job = g_array_index (pass->items, Item, pass->next).job;

      pass->next++;
      if (inf_job_copier_is_current (job) || job->is_changing || job->is_ending)
        continue;
      inf_job_copier_run_async (self->queue, self->survey, job, &self->standby, self->known_files,
                                on_job_copied, task);
      return;
    }

  self->is_reading = false;
  for (guint i = 0; i < pass->items->len; i++)
    {
      Item *item = &g_array_index (pass->items, Item, i);

      item->copied = item->job->copy;
      item->fits = true;
      pass->is_exact &= inf_job_copier_is_current (item->job)
                        && item->job->stamp.essential == item->essential_stamp;
    }
  inf_blocking_run (assemble_in_thread, pass, NULL, on_assembled, task);
}

/**
 * inf_queue_copier_run_async:
 * @standby: the same as last time, unless the copier has forgotten that
 * @callback: gets a boolean #GTask
 *
 * Copies the wanted jobs of the survey, which must have just been updated. Only one pass may run.
 */
void
inf_queue_copier_run_async (InfQueueCopier *self, const InfPeerId *standby, guint64 quota_bytes,
                            GCancellable *cancellable, GAsyncReadyCallback callback,
                            gpointer user_data)
{
  GTask *task = g_task_new (self, cancellable, callback, user_data);
  const InfQueueSurvey *survey = self->survey;
  Pass *pass = g_new (Pass, 1);

  *pass = (Pass){ .store = inf_job_queue_get_context (self->queue)->store,
                  .limit_bytes = COPY_SHARE (quota_bytes),
                  .stamp = survey->stamp,
                  .is_exact = true,
                  .items = g_array_new (FALSE, FALSE, sizeof (Item)),
                  .copy = inf_record_new (&inf_queue_copy_type),
                  .snapshots = g_array_ref (self->snapshots),
                  .files_bytes = self->files_bytes };
  pass->record_pins = inf_store_pins_new (pass->store);
  g_array_set_clear_func (pass->items, clear_item);
  g_task_set_task_data (task, pass, pass_free);
  for (guint i = 0; i < survey->leases->len; i++)
    g_ptr_array_add (pass->copy->leases, inf_record_ref (survey->leases->pdata[i]));
  for (guint i = 0; i < survey->jobs->len; i++)
    {
      InfSurveyedJob *job = survey->jobs->pdata[i];

      if (!inf_surveyed_job_is_wanted (job))
        continue;
      const Item item = { inf_surveyed_job_ref (job), job->stamp.essential };
      g_array_append_val (pass->items, item);
    }
  self->standby = *standby;
  self->is_reading = true;
  copy_next (task);
}

/* The software has changed since it was submitted. A run would repair that. */
static void
on_upload_failed (InfTreeUpload *upload, const GError *error, InfQueueCopier *self)
{
  const InfObject *manifest = g_object_get_data (G_OBJECT (upload), "manifest");

  g_message ("cannot send a job's software to the standby: %s", error->message);
  for (guint i = 0; i < self->jobs->len; i++)
    {
      InfSurveyedJob *job = self->jobs->pdata[i];
      const InfCopiedJob *copied = job->copy;

      if (copied && inf_object_equal (&copied->files->manifest, manifest))
        inf_surveyed_job_fail (job, INF_NEED_UNREADABLE, job->stamp.essential);
    }
}

static InfTreeUpload *
ensure_upload (InfQueueCopier *self, InfCopiedFiles *files)
{
  InfTreeUpload *upload = g_hash_table_lookup (self->uploads, files);
  const InfPackFiles source = { files->software->manifest->entries,
                                inf_job_queue_get_context (self->queue)->store, files->software };

  if (upload)
    return upload;
  if (!self->packing)
    self->packing = inf_copy_new ();
  upload = inf_tree_upload_new (&source, self->packing);
  inf_tree_upload_add_host (upload, &self->standby);
  g_object_set_data_full (G_OBJECT (upload), "manifest",
                          g_memdup2 (&files->manifest, sizeof files->manifest), g_free);
  g_signal_connect_object (upload, "failed", G_CALLBACK (on_upload_failed), self, 0);
  g_hash_table_insert (self->uploads, inf_copied_files_ref (files), upload);
  return upload;
}

/* Handles a `job.pack` @call if its job id is the start of the hash of a manifest in the copy. */
gboolean
inf_queue_copier_serve_pack (InfQueueCopier *self, InfRpcCall *call)
{
  const InfPackRequest *request = inf_rpc_get_request (call);

  if (request->kind != INF_PACK_SOFTWARE
      || !inf_peer_id_equal (inf_rpc_get_peer_id (call), &self->standby))
    return FALSE;
  for (guint i = 0; i < self->jobs->len; i++)
    {
      const InfCopiedJob *copied = ((InfSurveyedJob *)self->jobs->pdata[i])->copy;

      if (copied && copied->files->software
          && memcmp (copied->files->manifest.id.bytes, request->job_id, sizeof request->job_id)
                 == 0)
        {
          inf_tree_upload_serve (ensure_upload (self, copied->files), call);
          return TRUE;
        }
    }
  return FALSE;
}

static void
confirm_announcement (gpointer number, gpointer value, gpointer user_data)
{
  InfAnnouncement *announcement = value;

  announcement->n_confirmed = announcement->n_copied;
}

/* Removes the packs. @is_confirmed: whether the standby has the last copy */
void
inf_queue_copier_end_upload (InfQueueCopier *self, bool is_confirmed)
{
  if (self->packing)
    inf_copy_cancel (self->packing);
  g_clear_pointer (&self->packing, inf_copy_unref);
  g_hash_table_remove_all (self->uploads);
  for (guint i = 0; is_confirmed && i < self->jobs->len; i++)
    g_hash_table_foreach (((InfSurveyedJob *)self->jobs->pdata[i])->announcements,
                          confirm_announcement, NULL);
}
