#include "grid/host/inf-host-lease-private.h"

#include "common/inf-error.h"
#include "grid/host/inf-input-cache.h"
#include "grid/host/inf-live-files.h"
#include "grid/lease/inf-stored-list.h"

#include <glib/gstdio.h>
#include <string.h>

/* Stages a lease's software and input files, collects its output files and removes its directory.
 *
 * Each worker task holds a reference to the lease and drops it in the main thread, so that the
 * lease is never finalized in a worker thread. */

typedef struct
{
  InfHostLease *lease;
  InfRpcCall *call;
  InfFiles *files;
  gint64 inputs_began_us;
  GArray *objects; /* InfObject of each file to download; NULL until known */
  InfCopy *copy;   /* progress of the copy to the job directory, or NULL */
} Staging;

static void
staging_free (Staging *staging)
{
  if (staging->lease->copying == staging->copy)
    staging->lease->copying = NULL;
  inf_copy_unref (staging->copy);
  g_clear_pointer (&staging->objects, g_array_unref);
  g_object_unref (staging->files);
  g_object_unref (staging->lease);
  g_free (staging);
}

/* Replies to `lease.prepare` and frees @staging. The lease moves to @state, unless it was
 * stopped while its input files were being downloaded. */
static void
staging_ended (Staging *staging, InfHostLeaseState state, const GError *error)
{
  staging->lease->staged_us = g_get_monotonic_time () - staging->lease->staging_began_us;
  staging->lease->progress = (InfFetchProgress){ 0 };
  if (staging->lease->state == INF_HOST_LEASE_STAGING)
    inf_host_lease_set_state (staging->lease, state);
  inf_host_lease_arm_timer (staging->lease);
  if (error && staging->lease->end_reason)
    inf_host_lease_refuse_if_ended (staging->lease, staging->call);
  else if (error)
    inf_rpc_return_error (staging->call, error);
  else
    inf_rpc_return (staging->call, NULL);
  staging_free (staging);
}

static void
staging_failed (Staging *staging, const GError *error)
{
  staging_ended (staging, INF_HOST_LEASE_SIGNED, error);
}

static void
staging_cancelled (Staging *staging)
{
  g_autoptr (GError) error
      = g_error_new_literal (INF_ERROR, INF_ERROR_CANCELLED, "the lease was stopped");

  staging_failed (staging, error);
}

static gboolean
is_cancelled (Staging *staging)
{
  return staging->lease->state != INF_HOST_LEASE_STAGING
         || g_cancellable_is_cancelled (inf_rpc_get_cancellable (staging->call));
}

static void
fill_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  Staging *staging = task_data;
  InfHostLease *self = staging->lease;
  GError *error = NULL;

  if (inf_lease_dir_fill (self->dir, self->context->store, self->prepare, staging->copy, &error))
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_error (task, error);
}

static void
on_filled (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Staging *staging = user_data;
  g_autoptr (GError) error = NULL;

  /* Let the store delete the input files, because the job directory has its own copies now. */
  g_clear_pointer (&staging->lease->staged, inf_store_pins_free);
  if (!g_task_propagate_boolean (G_TASK (result), &error))
    staging_failed (staging, error);
  else if (is_cancelled (staging))
    staging_cancelled (staging);
  else
    staging_ended (staging, INF_HOST_LEASE_READY, NULL);
}

static void
on_fetched (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Staging *staging = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_files_fetch_finish (INF_FILES (source), result, &error))
    staging_failed (staging, error);
  else if (is_cancelled (staging))
    staging_cancelled (staging);
  else
    {
      g_autoptr (GTask) task = g_task_new (NULL, NULL, on_filled, staging);
      const InfFetchedInputs inputs = {
        .submitter = inf_endpoint_get_peer_id (staging->lease->submitter),
        .objects = staging->objects,
        .fetched_bytes = staging->lease->progress.size_bytes,
        .took_us = g_get_monotonic_time () - staging->inputs_began_us,
      };

      g_signal_emit_by_name (staging->lease, "inputs-fetched", &inputs);
      staging->copy = staging->lease->copying = inf_copy_new ();
      inf_copy_expect (staging->copy, inf_lease_prepare_count_bytes (staging->lease->prepare));
      g_task_set_task_data (task, staging, NULL);
      g_task_run_in_thread (task, fill_in_thread);
    }
}

static void
on_progress (const InfFetchProgress *progress, gpointer user_data)
{
  Staging *staging = user_data;

  staging->lease->progress = *progress;
}

static void
add_object (GArray *objects, InfStorePins *pins, const InfJobObject *added)
{
  InfObject object = { .size_bytes = added->size_bytes };

  memcpy (object.id.bytes, added->sha256, sizeof object.id.bytes);
  inf_store_pins_add (pins, &object.id);
  g_array_append_val (objects, object);
}

/* Downloads the program and the input files from the submitter. */
static void
fetch (Staging *staging)
{
  InfHostLease *self = staging->lease;
  const InfLeasePrepare *prepare = self->prepare;
  GArray *objects = staging->objects = g_array_new (FALSE, FALSE, sizeof (InfObject));

  if (inf_job_object_is_known (&prepare->program))
    add_object (objects, self->staged, &prepare->program);
  for (guint i = 0; i < prepare->files->files->len; i++)
    {
      const InfListedFile *file = prepare->files->files->pdata[i];
      if (file->kind == INF_LISTED_FILE)
        add_object (objects, self->staged, &file->object);
    }
  inf_files_fetch_async (staging->files, self->submitter, (const InfObject *)objects->data,
                         objects->len, self->cancellable, on_progress, staging, on_fetched,
                         staging);
}

static void
read_list_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  const InfHostLease *self = ((Staging *)task_data)->lease;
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
  Staging *staging = user_data;
  InfLeasePrepare *prepare = staging->lease->prepare;
  g_autoptr (GError) error = NULL;
  g_autoptr (InfFileList) files = g_task_propagate_pointer (G_TASK (result), &error);

  if (files && inf_file_list_count_bytes (files) > prepare->list_content_bytes)
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_INVALID,
                         "the job's files are larger than the submitter declared");
  if (error)
    staging_failed (staging, error);
  else if (is_cancelled (staging))
    staging_cancelled (staging);
  else
    {
      inf_file_list_unref (prepare->files);
      prepare->files = g_steal_pointer (&files);
      fetch (staging);
    }
}

static void
on_list_fetched (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Staging *staging = user_data;
  g_autoptr (GTask) task = NULL;
  g_autoptr (GError) error = NULL;

  if (!inf_files_fetch_finish (INF_FILES (source), result, &error))
    {
      staging_failed (staging, error);
      return;
    }
  task = g_task_new (NULL, NULL, on_list_read, staging);
  g_task_set_task_data (task, staging, NULL);
  g_task_run_in_thread (task, read_list_in_thread);
}

/* Downloads the file list first, when it was too large to be included in the message. */
static void
fetch_list (Staging *staging)
{
  InfHostLease *self = staging->lease;
  g_autoptr (GArray) objects = g_array_new (FALSE, FALSE, sizeof (InfObject));

  add_object (objects, self->staged, &self->prepare->list);
  inf_files_fetch_async (staging->files, self->submitter, (const InfObject *)objects->data, 1,
                         self->cancellable, on_progress, staging, on_list_fetched, staging);
}

static void
on_software_ready (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Staging *staging = user_data;
  InfHostLease *self = staging->lease;
  g_autoptr (InfCachedSoftware) software = NULL;
  g_autoptr (InfManifest) manifest = NULL;
  g_autoptr (GError) error = NULL;

  if (!inf_software_download_run_finish (INF_SOFTWARE_DOWNLOAD (source), result, &manifest,
                                         &software, &error))
    {
      g_clear_object (&self->download);
      staging_failed (staging, error);
      return;
    }
  if (is_cancelled (staging))
    {
      staging_cancelled (staging);
      return;
    }
  self->software = g_steal_pointer (&software);
  self->manifest = g_steal_pointer (&manifest);
  staging->inputs_began_us = g_get_monotonic_time ();
  /* Other hosts may lack all of the software, and this one has to wait for them. */
  inf_meter_host_expect (self->meter, staging->inputs_began_us,
                         self->disk_bytes + (self->manifest ? self->manifest->content_bytes : 0));
  if (inf_job_object_is_known (&self->prepare->list))
    fetch_list (staging);
  else
    fetch (staging);
}

/* Checks that the job's list of nodes (participants) names the same submitter and host as the
 * lease. Whether the other nodes belong to the grid is checked later, before connecting to them. */
static gboolean
is_for_this_lease (InfHostLease *self, GError **error)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);
  const InfLeasePrepare *prepare = self->prepare;
  const InfLeaseParticipant *submitter = prepare->participants->pdata[0];
  const InfLeaseParticipant *own = prepare->participants->pdata[prepare->own_index - 1];
  const char *problem = NULL;

  if (memcmp (prepare->job_id, terms->job_id, sizeof terms->job_id) != 0)
    problem = "the lease is for a different job";
  else if (memcmp (&submitter->public_key, &terms->submitter, sizeof terms->submitter) != 0)
    problem = "the job's first participant is not the lease's submitter";
  else if (memcmp (&own->public_key, &terms->host, sizeof terms->host) != 0)
    problem = "the participant index of this host belongs to a different node";
  else if (own->slots > terms->slots)
    problem = "the job uses more slots than the lease grants";
  if (problem)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED, problem);
  return !problem;
}

static gboolean
make_dir (InfHostLease *self, GError **error)
{
  g_autofree char *id = g_uuid_string_random ();
  g_autofree char *path = g_build_filename (self->context->state_dir, "leases", id, NULL);

  self->dir = inf_lease_dir_new (path, error);
  return self->dir != NULL;
}

/**
 * inf_host_lease_prepare:
 * @call: (transfer full): the `lease.prepare` request, answered once the program and all input
 *   files are in the job directory, and the software is in the cache
 * @leader: (nullable): see inf_software_download_run_async()
 */
void
inf_host_lease_prepare (InfHostLease *lease, InfRpcCall *call, const InfSoftwareLimits *limits,
                        InfSoftwareDownload *leader)
{
  g_autoptr (GError) error = NULL;

  if (inf_host_lease_refuse_if_ended (lease, call))
    return;
  if (lease->state != INF_HOST_LEASE_SIGNED || lease->dir)
    {
      inf_rpc_return_new_error (call, INF_ERROR_INVALID, "the lease is already prepared");
      return;
    }
  inf_record_unref (lease->prepare);
  lease->prepare = inf_record_ref (inf_rpc_get_request (call));
  if (!is_for_this_lease (lease, &error) || !make_dir (lease, &error))
    {
      inf_rpc_return_error (call, error);
      return;
    }
  Staging *staging = g_new0 (Staging, 1);
  staging->lease = g_object_ref (lease);
  staging->call = call;
  staging->files
      = inf_files_ref_for_peer (lease->context->files, inf_endpoint_get_peer_id (lease->submitter));
  inf_host_lease_set_state (lease, INF_HOST_LEASE_STAGING);
  lease->staging_began_us = g_get_monotonic_time ();
  lease->disk_bytes = inf_lease_prepare_count_bytes (lease->prepare);
  inf_meter_host_expect (lease->meter, lease->staging_began_us, lease->disk_bytes);
  inf_host_lease_arm_timer (lease);
  lease->download
      = inf_software_download_new (lease->context, lease->submitter, lease->prepare, limits);
  inf_software_download_run_async (lease->download, leader, on_software_ready, staging);
}

typedef struct
{
  InfHostLease *lease;
  InfRpcCall *call;
  InfLeaseOutputs *outputs;
  InfStorePins *pins;
  InfCopy *copy;
} Collecting;

static void
collecting_free (Collecting *collecting)
{
  collecting->lease->n_collecting--;
  collecting->lease->offered_us = g_get_monotonic_time ();
  if (collecting->lease->copying == collecting->copy)
    collecting->lease->copying = NULL;
  inf_copy_unref (collecting->copy);
  g_object_unref (collecting->lease);
  inf_record_unref (collecting->outputs);
  inf_store_pins_free (collecting->pins);
  g_free (collecting);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Collecting, collecting_free)

static void
collect_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  Collecting *collecting = task_data;
  InfHostLease *self = collecting->lease;
  GError *error = NULL;
  gboolean has_inputs_only
      = self->prepare->shares_folder && self->prepare->own_index != INF_SANDBOX_FIRST_HOST_INDEX;

  if (has_inputs_only
      || inf_lease_dir_collect (self->dir, self->context->store, collecting->pins, collecting->copy,
                                collecting->outputs, &error))
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_error (task, error);
}

static void
on_collected (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Collecting) collecting = user_data;
  InfHostLease *self = collecting->lease;
  g_autoptr (GError) error = NULL;

  if (!g_task_propagate_boolean (G_TASK (result), &error))
    {
      inf_rpc_return_error (collecting->call, error);
      return;
    }
  g_clear_pointer (&self->collected, inf_store_pins_free);
  self->collected = g_steal_pointer (&collecting->pins);
  inf_store_pins_grant (self->collected, inf_endpoint_get_peer_id (self->submitter));
  g_autoptr (GBytes) reply = inf_lease_outputs_sign (collecting->outputs, self->context->keypair);
  inf_rpc_return (collecting->call, &(InfLeaseData){ reply });
}

static void
on_stopped_to_collect (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfHostLease *self = INF_HOST_LEASE (source);
  InfRpcCall *call = user_data;

  if (!self->dir)
    {
      inf_rpc_return_new_error (call, INF_ERROR_NOT_FOUND, "the lease has no files");
      return;
    }
  Collecting *collecting = g_new0 (Collecting, 1);
  g_autoptr (GTask) task = g_task_new (NULL, NULL, on_collected, collecting);
  collecting->lease = g_object_ref (self);
  self->n_collecting++;
  collecting->call = call;
  collecting->pins = inf_store_pins_new (self->context->store);
  collecting->copy = self->copying = inf_copy_new ();
  collecting->outputs = inf_record_new (&inf_lease_outputs_type);
  const char *const *discarded = self->sandbox ? inf_sandbox_get_discarded (self->sandbox) : NULL;
  for (; discarded && *discarded; discarded++)
    inf_file_list_add_missing (collecting->outputs->files, *discarded, INF_MISSING_TEMPORARY);
  memcpy (collecting->outputs->lease_id, inf_host_lease_get_id (self),
          sizeof collecting->outputs->lease_id);
  g_task_set_task_data (task, collecting, NULL);
  g_task_run_in_thread (task, collect_in_thread);
}

/**
 * inf_host_lease_outputs:
 * @call: (transfer full): the request, which is answered with the signed list of output files
 *
 * Stops the lease and collects its output files.
 */
void
inf_host_lease_outputs (InfHostLease *lease, InfRpcCall *call)
{
  inf_host_lease_end_async (lease, NULL, on_stopped_to_collect, call);
}

typedef struct
{
  char *job_path;
  char *working_dir;
  char *path;
  guint64 offset;
} Browse;

static void
browse_free (gpointer data)
{
  Browse *browse = data;

  g_free (browse->job_path);
  g_free (browse->working_dir);
  g_free (browse->path);
  g_free (browse);
}

static void
browse_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  const Browse *browse = task_data;
  GError *error = NULL;
  GBytes *found = browse->path
                      ? inf_live_files_read (browse->job_path, browse->working_dir, browse->path,
                                             browse->offset, &error)
                      : inf_live_files_list (browse->job_path, browse->working_dir, &error);

  if (found)
    g_task_return_pointer (task, found, (GDestroyNotify)g_bytes_unref);
  else
    g_task_return_error (task, error);
}

static void
on_browsed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfRpcCall *call = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) found = g_task_propagate_pointer (G_TASK (result), &error);

  if (found)
    inf_rpc_return (call, &(InfLeaseData){ found });
  else
    inf_rpc_return_error (call, error);
}

/**
 * inf_host_lease_browse:
 * @call: (transfer full): the request, which is answered with a list of the job's files or with
 *   part of one
 */
void
inf_host_lease_browse (InfHostLease *lease, InfRpcCall *call, const InfLeaseBrowse *browse)
{
  g_autoptr (GTask) task = NULL;

  if (!lease->dir)
    {
      inf_rpc_return_new_error (call, INF_ERROR_NOT_FOUND, "the lease has no files");
      return;
    }
  Browse *copy = g_new0 (Browse, 1);
  copy->job_path = g_strdup (inf_lease_dir_get_job_path (lease->dir));
  copy->working_dir = g_strdup (lease->prepare->working_dir);
  copy->path = g_strdup (browse->path);
  copy->offset = browse->offset;
  task = g_task_new (NULL, NULL, on_browsed, call);
  g_task_set_task_data (task, copy, browse_free);
  g_task_run_in_thread (task, browse_in_thread);
}

/**
 * inf_host_lease_report_progress:
 * @call: (transfer full): the request, which is answered with the progress of the current file
 *   transfer
 */
void
inf_host_lease_report_progress (InfHostLease *lease, InfRpcCall *call)
{
  InfFetchProgress progress = lease->progress;

  if (lease->download && inf_software_download_is_running (lease->download))
    inf_software_download_get_progress (lease->download, &progress);
  InfLeaseProgress progress_reply = {
    .done_bytes = progress.got_bytes,
    .size_bytes = progress.size_bytes,
    .rate = progress.rate,
  };

  /* If this host is not downloading inputs, a progress request means that other nodes are
   * transferring files. That counts as activity, so the lease does not time out. */
  if (lease->state == INF_HOST_LEASE_STAGING)
    inf_host_lease_note_progress (lease);
  else
    inf_meter_host_note_progress (lease->meter, g_get_monotonic_time ());
  if (lease->copying)
    inf_copy_get_progress (lease->copying, &progress_reply.done_bytes, &progress_reply.size_bytes);
  progress_reply.size_bytes = MAX (progress_reply.size_bytes, progress_reply.done_bytes);
  inf_rpc_return (call, &progress_reply);
}

static void
remove_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  inf_lease_dir_free (task_data);
}

/**
 * inf_host_lease_drop_files:
 *
 * Lets the store delete the files of a finished lease, and removes the lease's directory. The
 * removal runs in a thread, because the directory may be large.
 */
void
inf_host_lease_drop_files (InfHostLease *lease)
{
  g_clear_pointer (&lease->staged, inf_store_pins_free);
  g_clear_pointer (&lease->collected, inf_store_pins_free);
  if (!lease->dir)
    return;
  g_autoptr (GTask) task = g_task_new (NULL, NULL, NULL, NULL);
  g_task_set_task_data (task, g_steal_pointer (&lease->dir), NULL);
  g_task_run_in_thread (task, remove_in_thread);
}
