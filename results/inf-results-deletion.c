#include "results/inf-results-private.h"

#include "common/inf-fd.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-workflow-files.h"
#include "results/inf-result-backup.h"
#include "results/inf-result-file.h"
#include "results/inf-result-path.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* Repeats a job's deletions in the user's folders, so that stale outputs do not mix with new ones.
 * A host can claim any deletion, so only files that were never the user's are deleted. */

/* The deletions in one directory. All paths are job paths. */
typedef struct
{
  const InfResultManifest *manifest;
  InfExportReport *report;
  InfProvenance *provenance;
  int result_fd;
  gboolean is_success;

  const InfResultFolder *input_folder; /* NULL for the report's directory */
  char *real_directory;
  int to_fd;
} Deletion;

static const char *
get_below (const Deletion *self, const char *path)
{
  return inf_result_folder_get_below (self->input_folder, path);
}

static gboolean
has_output (const InfResultManifest *manifest, const char *job_path)
{
  g_autofree char *moved = inf_result_path_for_array (job_path);

  return inf_result_manifest_find_output (manifest, job_path)
         || inf_result_manifest_find_output (manifest, moved);
}

/* Returns whether jobs created the local copy of @input, and nobody has written it since. */
static gboolean
is_stale_output (const Deletion *self, const InfTreeEntry *input)
{
  const char *below = get_below (self, input->path);
  g_autofree char *path = g_build_filename (self->real_directory, below, NULL);
  struct stat info;

  return inf_tree_stat (self->to_fd, below, &info) && S_ISREG (info.st_mode)
         && (guint64)info.st_size == input->object.size_bytes
         && inf_file_time_from_timespec (&info.st_mtim) <= input->mtime_unix_ns
         && inf_provenance_is_created (self->provenance, path, &input->object);
}

/* Copies the local file into the result, and lists it in @backups. Fails if it is not @input. */
static gboolean
back_up (const Deletion *self, const InfTreeEntry *input, InfTree *backups)
{
  inf_autofd int fd = inf_result_file_open (self->to_fd, get_below (self, input->path), NULL);

  return fd >= 0 && inf_result_backup_save (self->result_fd, input, fd, NULL, backups, NULL);
}

static gboolean
unlink_local (const Deletion *self, const char *path, int flags)
{
  const char *name;
  inf_autofd int parent = inf_tree_open_parent (self->to_fd, get_below (self, path), 0, &name);

  return parent >= 0 && unlinkat (parent, name, flags) == 0;
}

/* Removes the empty folders in @removed that jobs created. One that the job kept is an output. */
static void
remove_folders (const Deletion *self, const char *removed)
{
  g_autofree char *folder = g_strconcat (removed, "/", NULL);

  for (char *slash; (slash = strrchr (folder, '/'));)
    {
      *slash = '\0';
      if (self->input_folder && g_str_equal (folder, self->input_folder->job_path))
        return;
      g_autofree char *path
          = g_build_filename (self->real_directory, get_below (self, folder), NULL);
      if (!has_output (self->manifest, folder) && g_file_test (path, G_FILE_TEST_IS_DIR)
          && inf_provenance_is_delivered (self->provenance, path))
        unlink_local (self, folder, AT_REMOVEDIR);
    }
}

/* Adds @path to a list for the user, unless it is a workflow tool's own file. */
static void
report_path (const Deletion *self, GPtrArray *list, const char *path)
{
  if (!self->manifest->is_workflow || !inf_workflow_file_classify (path, FALSE))
    g_ptr_array_add (list, g_strdup (path));
}

/* @removed: (element-type utf8): the paths in this directory that the job removed */
static void
delete_in_directory (const Deletion *self, const GPtrArray *removed)
{
  const InfResultManifest *manifest = self->manifest;
  InfExportReport *report = self->report;
  g_autoptr (InfTree) backups = inf_tree_new ();
  g_autoptr (GPtrArray) stale = g_ptr_array_new ();
  struct stat info;

  for (guint i = 0; i < removed->len; i++)
    {
      const char *path = removed->pdata[i];
      InfTreeEntry *input = inf_tree_lookup (manifest->inputs, path);
      /* Otherwise, the job may have renamed the file to one that was not copied back. */
      gboolean is_selected = !manifest->output_patterns[0]
                             || inf_job_patterns_match (manifest->output_patterns, path);

      inf_tree_stat (self->to_fd, get_below (self, path), &info);
      if (info.st_mode == 0 || S_ISDIR (info.st_mode) || has_output (manifest, path))
        continue;
      if (self->is_success && is_selected && input && is_stale_output (self, input)
          && back_up (self, input, backups))
        g_ptr_array_add (stale, input);
      else
        report_path (self, report->not_deleted, path);
    }
  gboolean is_success = self->is_success && inf_result_file_sync (self->result_fd, backups, NULL);

  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&inf_results_destination_lock);
  for (guint i = 0; i < stale->len; i++)
    {
      const InfTreeEntry *input = stale->pdata[i];
      gboolean is_deleted
          = is_success && is_stale_output (self, input) && unlink_local (self, input->path, 0);

      report_path (self, is_deleted ? report->deleted : report->not_deleted, input->path);
    }
  for (guint i = 0; is_success && i < removed->len; i++)
    remove_folders (self, removed->pdata[i]);
}

/* Returns: the descriptor of the directory, or -1 if it is not the one that got the outputs */
static int
open_directory (const Deletion *self, const char *path)
{
  const GPtrArray *folders = self->manifest->folders;

  if (self->input_folder && inf_result_folder_is_protected (self->input_folder))
    return -1;
  if (self->input_folder)
    return inf_result_folder_open (self->input_folder, NULL);
  if (self->report->is_project
      && !inf_result_folder_is_at (inf_result_folders_get_project (folders), path))
    return -1;
  return open (path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
}

/* Returns: (transfer full): an input folder, or %NULL → the removed paths in that directory */
static GHashTable *
group_removed (const InfResultManifest *manifest, const InfExportReport *report)
{
  GHashTable *groups = g_hash_table_new_full (NULL, NULL, NULL, (GDestroyNotify)g_ptr_array_unref);

  for (char **path = manifest->removed; *path; path++)
    {
      const InfResultFolder *folder
          = report->is_project ? inf_result_folders_find_input (manifest->folders, *path) : NULL;

      if (!g_hash_table_contains (groups, folder))
        g_hash_table_insert (groups, (gpointer)folder, g_ptr_array_new ());
      g_ptr_array_add (g_hash_table_lookup (groups, folder), *path);
    }
  return groups;
}

/**
 * inf_results_apply_deletions:
 * @manifest: of a finished result
 * @report: of an export of all its outputs; receives the deleted and the remaining files
 *
 * Deletes nothing unless the job and the export succeeded. Blocks.
 */
void
inf_results_apply_deletions (InfResults *results, const InfResultManifest *manifest,
                             InfExportReport *report)
{
  g_autoptr (GHashTable) groups = group_removed (manifest, report);
  inf_autofd int result_fd = inf_results_open_folder (results, report->name, NULL);
  gboolean is_success = g_str_equal (manifest->state, "done")
                        && inf_export_report_is_complete (report) && !report->withholds_data
                        && manifest->n_missing <= manifest->n_harmless;
  Deletion self = { manifest, report, inf_results_get_provenance (results), result_fd, is_success };
  GHashTableIter iter;
  gpointer folder, removed;

  g_hash_table_iter_init (&iter, groups);
  while (g_hash_table_iter_next (&iter, &folder, &removed))
    {
      self.input_folder = folder;
      const char *path = folder ? self.input_folder->path : report->directory;
      g_autofree char *real = inf_path_resolve (path);
      inf_autofd int to_fd = open_directory (&self, path);

      self.real_directory = real;
      self.to_fd = to_fd;
      if (to_fd >= 0)
        delete_in_directory (&self, removed);
    }
}
