#include "results/inf-results-private.h"

#include "common/inf-fd.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-workflow-files.h"
#include "results/inf-result-file.h"
#include "results/inf-result-path.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Repeats a job's deletions in the user's folder, so that stale outputs do not mix with new ones.
 * A host can claim any deletion, so only files that were never the user's are deleted. */

typedef struct
{
  const InfResultManifest *manifest;
  InfProvenance *provenance;
  char *real_directory;
  int result_fd;
  int to_fd;
} Deletion;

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
  g_autofree char *path = g_build_filename (self->real_directory, input->path, NULL);
  struct stat info;

  return inf_tree_stat (self->to_fd, input->path, &info) && S_ISREG (info.st_mode)
         && (guint64)info.st_size == input->object.size_bytes
         && inf_file_time_from_timespec (&info.st_mtim) <= input->mtime_unix_ns
         && inf_provenance_is_created (self->provenance, path, &input->object);
}

/* Copies the local file into the result, and lists it in @backups. Fails if it is not @input. */
static gboolean
back_up (const Deletion *self, const InfTreeEntry *input, InfTree *backups)
{
  g_autofree char *path = g_build_filename (INF_RESULTS_BACKUP, input->path, NULL);
  const InfTreeEntry backup
      = { path, .object = input->object, .mtime_unix_ns = input->mtime_unix_ns };
  inf_autofd int fd = inf_result_file_open (self->to_fd, input->path, NULL);

  return fd >= 0
         && inf_tree_write (self->result_fd, INF_TREE_RESULT, &backup, &(InfTreeSource){ fd }, NULL)
         && inf_tree_add (backups, &backup);
}

static gboolean
unlink_local (const Deletion *self, const char *path, int flags)
{
  const char *name;
  inf_autofd int parent = inf_tree_open_parent (self->to_fd, path, 0, &name);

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
      g_autofree char *path = g_build_filename (self->real_directory, folder, NULL);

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
  g_autofree char *real = manifest->removed[0] ? realpath (report->directory, NULL) : NULL;

  if (!real)
    return;
  inf_autofd int result_fd = inf_results_open_folder (results, report->name, NULL);
  inf_autofd int to_fd = open (real, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  const Deletion self = { manifest, inf_results_get_provenance (results), real, result_fd, to_fd };
  gboolean is_success = g_str_equal (manifest->state, "done")
                        && inf_export_report_is_complete (report) && !report->withholds_data
                        && manifest->n_missing <= manifest->n_harmless;
  g_autoptr (InfTree) backups = inf_tree_new ();
  g_autoptr (GPtrArray) stale = g_ptr_array_new ();
  struct stat info;

  for (char **path = manifest->removed; *path; path++)
    {
      InfTreeEntry *input = inf_tree_lookup (manifest->inputs, *path);
      /* Otherwise, the job may have renamed the file to one that was not copied back. */
      gboolean is_selected = !manifest->output_patterns[0]
                             || inf_job_patterns_match (manifest->output_patterns, *path);

      inf_tree_stat (to_fd, *path, &info);
      if (info.st_mode == 0 || S_ISDIR (info.st_mode) || has_output (manifest, *path))
        continue;
      if (is_success && is_selected && input && is_stale_output (&self, input)
          && back_up (&self, input, backups))
        g_ptr_array_add (stale, input);
      else
        report_path (&self, report->not_deleted, *path);
    }
  is_success = is_success && inf_result_file_sync (result_fd, backups, NULL);

  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&inf_results_destination_lock);
  for (guint i = 0; i < stale->len; i++)
    {
      const InfTreeEntry *input = stale->pdata[i];
      gboolean is_deleted
          = is_success && is_stale_output (&self, input) && unlink_local (&self, input->path, 0);

      report_path (&self, is_deleted ? report->deleted : report->not_deleted, input->path);
    }
  for (char **path = manifest->removed; is_success && *path; path++)
    remove_folders (&self, *path);
}
