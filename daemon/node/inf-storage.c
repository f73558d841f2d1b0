#include "daemon/node/inf-storage.h"

#include "common/inf-error.h"
#include "common/inf-paths.h"
#include "common/inf-tree.h"
#include "results/inf-old-links.h"

#include <sys/file.h>
#include <sys/stat.h>

/* Any user could now create a directory of that name, so even an orderly shutdown is unsafe. */
static void
exit_if_deleted (InfStorage *self)
{
  struct stat info;

  if (fstat (self->local_fd, &info) == 0 && info.st_nlink > 0)
    return;
  g_message ("'%s' was deleted; start the node again to replace it", self->local_dir);
  _exit (EXIT_FAILURE);
}

/* Replaces the store with one on the local disk, for which it becomes the backup.
 *
 * The directory's name is random, so that no other user can take it first. It is hidden, so that
 * no shared folder includes it. Its prefix keeps a copy of the state directory from using it. */
static gboolean
use_local_disk (InfStorage *self, const char *link, GError **error)
{
  g_autofree char *prefix
      = g_strdup_printf (INF_PATHS_LOCAL_PREFIX "%08x-", g_str_hash (self->state_dir));
  g_autofree char *dir = inf_paths_local_dir (self->state_dir);
  g_autofree char *old_leases = g_build_filename (self->state_dir, "leases", NULL);
  g_autofree char *old_cache = g_build_filename (self->state_dir, "software", NULL);
  struct stat info;

  if (rmdir (old_leases) != 0 && errno != ENOENT)
    return inf_error_set (error, INF_ERROR_BUSY, "'%s' still has results of jobs", old_leases);
  if (!dir || !g_str_has_prefix (dir, prefix) || lstat (dir, &info) != 0 || !S_ISDIR (info.st_mode)
      || info.st_uid != geteuid () || (info.st_mode & 077))
    {
      inf_set_string (&dir, g_strconcat (prefix, "XXXXXX", NULL));
      unlink (link);
      if (!g_mkdtemp (dir) || symlink (dir, link) != 0)
        return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", dir);
    }
  /* systemd-tmpfiles does not delete old files in a locked directory. */
  self->local_fd = open (dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  flock (self->local_fd, LOCK_SH | LOCK_NB);

  g_autofree char *objects = g_build_filename (dir, "objects", NULL);
  g_autoptr (InfStore) store = inf_store_new (objects, error);
  if (!store || !inf_store_set_backup (store, self->store, error))
    {
      /* Results for absent submitters have no other copy. */
      g_autofree char *leases = g_build_filename (dir, "leases", NULL);

      if (rmdir (leases) == 0 || errno == ENOENT)
        inf_tree_remove (dir, NULL);
      return FALSE;
    }
  inf_tree_remove (old_cache, NULL);
  inf_store_unref (self->store);
  self->store = g_steal_pointer (&store);
  inf_set_string (&self->local_dir, g_strdup (dir));
  g_autoptr (GFile) file = g_file_new_for_path (dir);
  self->local_monitor = g_file_monitor_file (file, G_FILE_MONITOR_NONE, NULL, NULL);
  if (self->local_monitor)
    g_signal_connect_swapped (self->local_monitor, "changed", G_CALLBACK (exit_if_deleted), self);
  return TRUE;
}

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
  g_autofree char *link = g_build_filename (state_dir, INF_PATHS_LOCAL_LINK, NULL);
  g_autoptr (GError) reason = NULL;
  g_autofree char *local_software = g_build_filename (state_dir, "local-software", NULL);
  g_autofree char *jobs = g_build_filename (state_dir, "jobs.db", NULL);
  g_autofree char *provenance = g_build_filename (state_dir, "provenance.db", NULL);
  g_autofree char *standby = g_build_filename (state_dir, "standby.db", NULL);
  g_autofree char *results = g_build_filename (state_dir, "results", NULL);
  g_autofree char *traffic = g_build_filename (state_dir, "traffic", NULL);
  g_autofree char *files = g_build_filename (state_dir, "files", NULL);

  self->state_dir = g_strdup (state_dir);
  self->local_dir = g_strdup (state_dir);
  self->local_fd = -1;
  self->store = inf_store_new (objects, error);
  if (!self->store)
    return NULL;
  if (!inf_paths_should_use_local_disk (state_dir) || !use_local_disk (self, link, &reason))
    {
      if (reason && g_file_test (link, G_FILE_TEST_IS_DIR))
        {
          g_propagate_error (error, g_steal_pointer (&reason));
          return NULL;
        }
      unlink (link);
    }
  if (reason)
    g_message ("the cache and job folders stay on the network file system: %s", reason->message);
  g_autofree char *software = g_build_filename (self->local_dir, "software", NULL);
  self->file_cache = inf_file_cache_new (software, self->store, error);
  if (!self->file_cache)
    return NULL;
  self->provenance = inf_provenance_open (provenance, error);
  if (!self->provenance)
    return NULL;
  self->job_store = inf_job_store_open (jobs, error);
  if (!self->job_store)
    return NULL;
  self->standby = inf_standby_store_open (standby, self->store, error);
  if (!self->standby)
    return NULL;
  inf_store_defer_removal (self->store);
  self->software_finder = inf_software_finder_new (local_software, self->file_cache);
  inf_old_links_disable (results);
  self->results = inf_results_new (results, self->provenance);
  /* Create the result writer first, so that it protects the stored files that it still needs.
   * Loading the owner's files removes unused files from the store. */
  self->result_writer
      = inf_result_writer_new (self->results, self->store, self->job_store, self->state_dir);
  self->traffic = inf_traffic_new (traffic);
  self->folders = inf_shared_folders_new (state_dir, self->store);
  self->owner_files = inf_owner_files_new (files, self->store);
  inf_file_cache_start (self->file_cache);
  inf_shared_folders_start (self->folders, self->owner_files);
  self->transfers = inf_transfer_queue_new (self->store, self->owner_files);
  self->copies = g_object_new (INF_TYPE_COPY_TRACKER, NULL);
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
  g_clear_pointer (&self->standby, inf_standby_store_unref);
  g_clear_pointer (&self->results, inf_results_unref);
  g_clear_pointer (&self->file_cache, inf_file_cache_unref);
  g_clear_pointer (&self->software_finder, inf_software_finder_unref);
  g_clear_pointer (&self->provenance, inf_provenance_unref);
  g_clear_pointer (&self->job_store, inf_job_store_unref);
  g_clear_pointer (&self->store, inf_store_unref);
  g_clear_object (&self->local_monitor);
  if (self->local_fd >= 0)
    close (self->local_fd);
  g_free (self->local_dir);
  g_free (self->state_dir);
  g_free (self);
}
