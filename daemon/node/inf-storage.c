#include "daemon/node/inf-storage.h"

/**
 * inf_storage_open:
 * @state_dir: an existing directory that no other process uses
 *
 * Returns: (transfer full) (nullable): the storage
 */
InfStorage *
inf_storage_open (const char *state_dir, GError **error)
{
  g_autoptr (InfStorage) self = g_new0 (InfStorage, 1);
  g_autofree char *objects = g_build_filename (state_dir, "objects", NULL);
  g_autofree char *software = g_build_filename (state_dir, "software", NULL);
  g_autofree char *local_software = g_build_filename (state_dir, "local-software", NULL);
  g_autofree char *jobs = g_build_filename (state_dir, "jobs.db", NULL);
  g_autofree char *provenance = g_build_filename (state_dir, "provenance.db", NULL);
  g_autofree char *results = g_build_filename (state_dir, "results", NULL);
  g_autofree char *traffic = g_build_filename (state_dir, "traffic", NULL);
  g_autofree char *files = g_build_filename (state_dir, "files", NULL);
  gboolean has_provenance = g_file_test (provenance, G_FILE_TEST_EXISTS);

  self->state_dir = g_strdup (state_dir);
  if (!(self->store = inf_store_new (objects, error))
      || !(self->file_cache = inf_file_cache_new (software, self->store, error))
      || !(self->provenance = inf_provenance_open (provenance, error))
      || !(self->job_store = inf_job_store_open (jobs, error)))
    return NULL;
  inf_store_defer_removal (self->store);
  self->software_finder
      = inf_software_finder_new (local_software, self->file_cache, self->provenance);
  self->results = inf_results_new (results, self->provenance);
  if (!has_provenance && !inf_results_record_all (self->results, error))
    return NULL;
  /* Create the result writer first, so that it protects the stored files that it still needs.
   * Loading the owner's files removes unused files from the store. */
  self->result_writer = inf_result_writer_new (self->results, self->store, self->job_store);
  self->traffic = inf_traffic_new (traffic);
  self->folders = inf_shared_folders_new (state_dir, self->store);
  self->owner_files = inf_owner_files_new (files, self->store);
  inf_file_cache_start (self->file_cache);
  inf_shared_folders_start (self->folders, self->owner_files);
  self->transfers = inf_transfer_queue_new (self->store, self->owner_files);
  self->copies = inf_copy_tracker_new ();
  return g_steal_pointer (&self);
}

void
inf_storage_free (InfStorage *self)
{
  g_clear_object (&self->transfers);
  g_clear_object (&self->copies);
  if (self->traffic)
    inf_traffic_save (self->traffic);
  g_clear_pointer (&self->traffic, inf_traffic_unref);
  g_clear_pointer (&self->folders, inf_shared_folders_free);
  g_clear_pointer (&self->owner_files, inf_owner_files_free);
  g_clear_pointer (&self->result_writer, inf_result_writer_free);
  g_clear_pointer (&self->results, inf_results_unref);
  g_clear_pointer (&self->file_cache, inf_file_cache_unref);
  g_clear_pointer (&self->software_finder, inf_software_finder_unref);
  g_clear_pointer (&self->provenance, inf_provenance_unref);
  g_clear_pointer (&self->job_store, inf_job_store_unref);
  g_clear_pointer (&self->store, inf_store_unref);
  g_free (self->state_dir);
  g_free (self);
}
