#include "grid/host/inf-lease-files.h"

#include "common/inf-error.h"
#include "grid/host/inf-disk-usage.h"
#include "grid/lease/inf-stored-list.h"

#include <string.h>

/* The steps of staging:
 *
 *   get the software ─▶ download and read the file list ─▶ download the files ─▶ fill the directory
 *                       (only if the list is stored)
 *
 * The worker tasks hold no reference, so the object is never finalized in a worker thread. */

struct _InfLeaseFiles
{
  GObject parent;

  InfJobContext *context;
  InfEndpoint *submitter;
  InfMeterHost *meter;
  InfLeasePrepare *prepare;
  GBytes *request; /* @prepare as it arrived, or NULL */
  InfLeaseDir *dir;
  guint64 disk_bytes; /* current or expected disk usage */
  InfSoftwareDownload *download;
  InfCachedSoftware *software;
  InfManifest *manifest;
  GCancellable *cancellable; /* cancelled when the lease stops */
  gint64 staging_us;         /* how long staging took; 0 until it has ended */
  gboolean is_staged;

  /* These are set only during staging. */
  GTask *task; /* keeps this object alive */
  InfFiles *transfers;
  InfStorePins *pins; /* keeps the inputs in the store until they are in the directory */
  GArray *objects;    /* InfObject of each file to download */
  InfCopy *copy;      /* progress of the copy to the directory, or NULL */
  InfFetchProgress progress;
  guint64 noted_bytes; /* bytes downloaded at the last progress check */
  gint64 began_us, inputs_began_us;
};

G_DEFINE_FINAL_TYPE (InfLeaseFiles, inf_lease_files, G_TYPE_OBJECT)

static void
remove_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  inf_lease_dir_free (task_data);
}

static void
inf_lease_files_finalize (GObject *object)
{
  InfLeaseFiles *self = INF_LEASE_FILES (object);

  inf_lease_files_release_software (self);
  /* The directory may be large, so remove it in a thread. */
  if (self->dir)
    {
      g_autoptr (GTask) task = g_task_new (NULL, NULL, NULL, NULL);

      g_task_set_task_data (task, self->dir, NULL);
      g_task_run_in_thread (task, remove_in_thread);
    }
  g_clear_pointer (&self->pins, inf_store_pins_free);
  g_object_unref (self->cancellable);
  g_bytes_unref (self->request);
  inf_record_unref (self->prepare);
  inf_endpoint_unref (self->submitter);
  inf_job_context_unref (self->context);
  G_OBJECT_CLASS (inf_lease_files_parent_class)->finalize (object);
}

static void
inf_lease_files_class_init (InfLeaseFilesClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_lease_files_finalize;
  g_signal_new ("inputs-fetched", G_TYPE_FROM_CLASS (klass), G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, G_TYPE_POINTER);
}

static void
inf_lease_files_init (InfLeaseFiles *self)
{
  self->prepare = inf_record_new (&inf_lease_prepare_type);
  self->cancellable = g_cancellable_new ();
}

/* Staging extends the deadlines of @meter, which must exist until staging has ended. */
InfLeaseFiles *
inf_lease_files_new (InfJobContext *context, InfEndpoint *submitter, InfMeterHost *meter)
{
  InfLeaseFiles *self = g_object_new (INF_TYPE_LEASE_FILES, NULL);

  self->context = inf_job_context_ref (context);
  self->submitter = inf_endpoint_ref (submitter);
  self->meter = meter;
  return self;
}

/* Creates the lease's directory, which must not exist yet. Keeps a reference to @prepare. */
gboolean
inf_lease_files_open (InfLeaseFiles *self, InfLeasePrepare *prepare, GError **error)
{
  g_autofree char *id = g_uuid_string_random ();
  g_autofree char *path = g_build_filename (self->context->state_dir, "leases", id, NULL);

  self->dir = inf_lease_dir_new (path, error);
  if (!self->dir)
    return FALSE;
  inf_record_unref (self->prepare);
  self->prepare = inf_record_ref (prepare);
  self->request = inf_message_encode (&inf_lease_prepare_type, prepare);
  self->disk_bytes = inf_lease_prepare_count_bytes (prepare);
  return TRUE;
}

/* Like inf_lease_files_open(), for a directory that was staged before a restart. */
void
inf_lease_files_restore (InfLeaseFiles *self, const char *path, InfLeasePrepare *prepare)
{
  self->dir = inf_lease_dir_restore (path, prepare);
  inf_record_unref (self->prepare);
  self->prepare = inf_record_ref (prepare);
  self->request = inf_message_encode (&inf_lease_prepare_type, prepare);
  self->is_staged = TRUE;
}

/* Extends the time to start the program. Cached files count too, because the job's other hosts may
 * lack them. */
static void
note_present (InfLeaseFiles *self, guint64 input_bytes)
{
  inf_meter_host_expect (self->meter, g_get_monotonic_time (),
                         input_bytes + (self->manifest ? self->manifest->content_bytes : 0));
}

/* @error: (transfer full) (nullable) */
static void
end_staging (InfLeaseFiles *self, GError *error)
{
  g_autoptr (GTask) task = g_steal_pointer (&self->task);

  self->staging_us = g_get_monotonic_time () - self->began_us;
  self->is_staged = !error;
  self->progress = (InfFetchProgress){ 0 };
  g_clear_pointer (&self->copy, inf_copy_unref);
  g_clear_pointer (&self->objects, g_array_unref);
  g_clear_object (&self->transfers);
  if (error)
    g_task_return_error (task, error);
  else
    g_task_return_boolean (task, TRUE);
}

/* Ends staging if a step failed with @error (transfer full) or the lease was stopped. Returns
 * whether staging continues. */
static gboolean
end_step (InfLeaseFiles *self, GError *error)
{
  if (!error
      && (g_cancellable_is_cancelled (self->cancellable)
          || g_cancellable_is_cancelled (g_task_get_cancellable (self->task))))
    error = g_error_new_literal (INF_ERROR, INF_ERROR_CANCELLED, "the lease was stopped");
  if (!error)
    return TRUE;
  end_staging (self, error);
  return FALSE;
}

static void
run_in_thread (InfLeaseFiles *self, GTaskThreadFunc func, GAsyncReadyCallback callback)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, self);

  g_task_set_task_data (task, self, NULL);
  g_task_run_in_thread (task, func);
}

static void
fill_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  InfLeaseFiles *self = task_data;
  GError *error = NULL;

  if (inf_lease_dir_fill (self->dir, self->context->store, self->prepare, self->copy, &error))
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_error (task, error);
}

static void
on_filled (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfLeaseFiles *self = user_data;
  GError *error = NULL;

  /* Let the store delete the input files, because the job directory has its own copies now. */
  g_clear_pointer (&self->pins, inf_store_pins_free);
  g_task_propagate_boolean (G_TASK (result), &error);
  if (end_step (self, error))
    end_staging (self, NULL);
}

static void
on_fetched (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfLeaseFiles *self = user_data;
  GError *error = NULL;

  inf_files_fetch_finish (INF_FILES (source), result, &error);
  if (!end_step (self, error))
    return;
  const InfFetchedInputs inputs = {
    .submitter = inf_endpoint_get_peer_id (self->submitter),
    .objects = self->objects,
    .fetched_bytes = self->progress.size_bytes,
    .took_us = g_get_monotonic_time () - self->inputs_began_us,
  };
  g_signal_emit_by_name (self, "inputs-fetched", &inputs);
  note_present (self, inf_lease_prepare_count_bytes (self->prepare));
  self->copy = inf_copy_new ();
  inf_copy_expect (self->copy, inf_lease_prepare_count_bytes (self->prepare));
  run_in_thread (self, fill_in_thread, on_filled);
}

static void
on_progress (const InfFetchProgress *progress, gpointer user_data)
{
  INF_LEASE_FILES (user_data)->progress = *progress;
}

static void
add_object (InfLeaseFiles *self, const InfObject *object)
{
  inf_store_pins_add (self->pins, &object->id);
  g_array_append_val (self->objects, *object);
}

static void
fetch_objects (InfLeaseFiles *self, GAsyncReadyCallback callback)
{
  inf_files_fetch_async (self->transfers, self->submitter, (const InfObject *)self->objects->data,
                         self->objects->len, self->cancellable, on_progress, self, callback, self);
}

/* Adds the space for directories and small files, which the declared size leaves out. */
static gboolean
reserve_overhead (InfLeaseFiles *self, GError **error)
{
  guint64 overhead_bytes = inf_disk_usage_predict_overhead (self->prepare);

  if (overhead_bytes > inf_software_download_get_space (self->download))
    {
      g_autofree char *needed = g_format_size (self->disk_bytes + overhead_bytes);

      return inf_error_set (error, INF_ERROR_TOO_LARGE,
                            "not enough disk space: the job's files and folders need %s, which "
                            "exceeds the host's disk limit; try other hosts or fewer files",
                            needed);
    }
  self->disk_bytes += overhead_bytes;
  return inf_store_has_space (self->context->store, 0, overhead_bytes, error);
}

static void
fetch_inputs (InfLeaseFiles *self)
{
  const GPtrArray *files = self->prepare->files->files;
  GError *error = NULL;

  if (!reserve_overhead (self, &error))
    {
      end_staging (self, error);
      return;
    }
  g_array_set_size (self->objects, 0);
  if (inf_object_is_known (&self->prepare->program))
    add_object (self, &self->prepare->program);
  for (guint i = 0; i < files->len; i++)
    {
      const InfTreeEntry *file = files->pdata[i];
      if (file->kind == INF_ENTRY_FILE)
        add_object (self, &file->object);
    }
  fetch_objects (self, on_fetched);
}

static void
read_list_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  const InfLeaseFiles *self = task_data;
  GError *error = NULL;
  InfFileList *files = inf_stored_list_get (self->context->store, &self->prepare->list, &error);

  if (files)
    g_task_return_pointer (task, files, (GDestroyNotify)inf_file_list_unref);
  else
    g_task_return_error (task, error);
}

/* Rejects a file list whose files are larger in total than the submitter declared, because the
 * disk limit was checked against the declared size. */
static void
on_list_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfLeaseFiles *self = user_data;
  GError *error = NULL;
  g_autoptr (InfFileList) files = g_task_propagate_pointer (G_TASK (result), &error);

  if (files && inf_tree_count_bytes (files->files) > self->prepare->list_content_bytes)
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_INVALID,
                         "the job's files are larger than the submitter declared");
  if (!end_step (self, error))
    return;
  inf_file_list_unref (self->prepare->files);
  self->prepare->files = g_steal_pointer (&files);
  fetch_inputs (self);
}

static void
on_list_fetched (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GError *error = NULL;

  inf_files_fetch_finish (INF_FILES (source), result, &error);
  if (end_step (user_data, error))
    run_in_thread (user_data, read_list_in_thread, on_list_read);
}

static void
on_software_ready (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfLeaseFiles *self = user_data;
  g_autoptr (InfCachedSoftware) software = NULL;
  g_autoptr (InfManifest) manifest = NULL;
  GError *error = NULL;

  if (!inf_software_download_run_finish (INF_SOFTWARE_DOWNLOAD (source), result, &manifest,
                                         &software, &error))
    g_clear_object (&self->download);
  if (!end_step (self, error))
    return;
  self->software = g_steal_pointer (&software);
  self->manifest = g_steal_pointer (&manifest);
  self->inputs_began_us = g_get_monotonic_time ();
  note_present (self, 0);
  if (!inf_object_is_known (&self->prepare->list))
    {
      fetch_inputs (self);
      return;
    }
  add_object (self, &self->prepare->list);
  fetch_objects (self, on_list_fetched);
}

/**
 * inf_lease_files_stage_async:
 * @leader: (nullable): see inf_software_download_run_async()
 * @cancellable: (nullable): takes effect between two steps
 *
 * Puts the program and the input files into the directory, and the software into the cache. Call
 * this once, after inf_lease_files_open().
 */
void
inf_lease_files_stage_async (InfLeaseFiles *self, const InfSoftwareLimits *limits,
                             InfSoftwareDownload *leader, GCancellable *cancellable,
                             GAsyncReadyCallback callback, gpointer user_data)
{
  self->task = g_task_new (self, cancellable, callback, user_data);
  g_task_set_check_cancellable (self->task, FALSE);
  self->transfers
      = inf_files_ref_for_peer (self->context->files, inf_endpoint_get_peer_id (self->submitter));
  self->pins = inf_store_pins_new (self->context->store);
  self->objects = g_array_new (FALSE, FALSE, sizeof (InfObject));
  self->began_us = g_get_monotonic_time ();
  self->download
      = inf_software_download_new (self->context, self->submitter, self->prepare, limits);
  inf_software_download_run_async (self->download, leader, on_software_ready, self);
}

gboolean
inf_lease_files_stage_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_boolean (G_TASK (result), error);
}

/* Resets the meter's idle timeout if staging has made progress since the last call. */
void
inf_lease_files_note_progress (InfLeaseFiles *self)
{
  InfFetchProgress software;

  /* The submitter may need a long time to pack software, so only the total wait limits this step.
   */
  if (self->download && inf_software_download_is_running (self->download))
    {
      inf_software_download_get_progress (self->download, &software);
      inf_meter_host_expect (self->meter, g_get_monotonic_time (), software.got_bytes);
    }
  if (self->copy || self->progress.got_bytes != self->noted_bytes)
    note_present (self, self->progress.got_bytes);
  self->noted_bytes = self->progress.got_bytes;
}

void
inf_lease_files_cancel (InfLeaseFiles *self)
{
  g_cancellable_cancel (self->cancellable);
  if (self->copy)
    inf_copy_cancel (self->copy);
  if (self->download)
    inf_software_download_cancel (self->download);
}

/* Drops the packs of software that were kept for the job's other hosts. */
void
inf_lease_files_release_packs (InfLeaseFiles *self)
{
  g_clear_object (&self->download);
}

/* Lets the cache evict the software. No process of the lease may be left. */
void
inf_lease_files_release_software (InfLeaseFiles *self)
{
  g_clear_object (&self->download);
  g_clear_pointer (&self->software, inf_cached_software_free);
  g_clear_pointer (&self->manifest, inf_manifest_unref);
}

/* Returns: (transfer none): the job's description; empty before inf_lease_files_open() */
InfLeasePrepare *
inf_lease_files_get_prepare (InfLeaseFiles *self)
{
  return self->prepare;
}

/* Returns: (transfer none) (nullable): the encoded request of inf_lease_files_open() */
GBytes *
inf_lease_files_get_request (InfLeaseFiles *self)
{
  return self->request;
}

/* Returns: (transfer none) (nullable): %NULL before inf_lease_files_open() */
InfLeaseDir *
inf_lease_files_get_dir (InfLeaseFiles *self)
{
  return self->dir;
}

/* Returns: whether staging has succeeded. Until then, a worker thread may be changing the
 * directory, even after inf_lease_files_cancel(). */
gboolean
inf_lease_files_is_staged (InfLeaseFiles *self)
{
  return self->is_staged;
}

/* Returns: (transfer none) (nullable): %NULL before staging, and once its packs are released */
InfSoftwareDownload *
inf_lease_files_get_download (InfLeaseFiles *self)
{
  return self->download;
}

/* Returns: (transfer none) (nullable): the job's software environment, if it has one */
InfCachedSoftware *
inf_lease_files_get_software (InfLeaseFiles *self, InfManifest **ret_manifest)
{
  *ret_manifest = self->manifest;
  return self->software;
}

/* Returns: the progress of the current step of staging; otherwise all zero */
InfLeaseProgress
inf_lease_files_get_progress (InfLeaseFiles *self)
{
  InfFetchProgress fetch = self->progress;

  if (self->download && inf_software_download_is_running (self->download))
    inf_software_download_get_progress (self->download, &fetch);
  InfLeaseProgress progress = { fetch.got_bytes, fetch.size_bytes, fetch.rate };
  if (self->copy)
    inf_copy_get_progress (self->copy, &progress.done_bytes, &progress.size_bytes);
  return progress;
}

gint64
inf_lease_files_get_staging_us (InfLeaseFiles *self)
{
  return self->staging_us;
}

/**
 * inf_lease_files_get_disk_bytes:
 *
 * Returns: the disk usage at the last scan, or the expected usage while files are being staged
 */
guint64
inf_lease_files_get_disk_bytes (InfLeaseFiles *self)
{
  return self->disk_bytes
         + (self->download ? inf_software_download_get_disk_bytes (self->download) : 0);
}

void
inf_lease_files_set_disk_bytes (InfLeaseFiles *self, guint64 disk_bytes)
{
  self->disk_bytes = disk_bytes;
}
