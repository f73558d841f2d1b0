#include "results/inf-results-private.h"

#include "common/inf-fd.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-workflow-files.h"
#include "results/inf-export-lock.h"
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
  InfExportSummary *report;
  InfProvenance *provenance;
  int result_fd;
  gboolean may_delete; /* otherwise the files are only reported */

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
  g_autofree char *moved = inf_result_path_from_job_path (job_path);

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

  if (!inf_tree_stat (self->to_fd, below, &info))
    return FALSE;
  if (inf_file_time_from_timespec (&info.st_mtim) > input->mtime_unix_ns)
    return FALSE;

  g_autofree char *disabled = inf_result_file_read_disabled_link (self->to_fd, below);
  if (disabled)
    return TRUE;
  if (!S_ISREG (info.st_mode) || (guint64)info.st_size != input->object.size_bytes)
    return FALSE;
  return inf_provenance_is_created (self->provenance, path, &input->object);
}

/* Copies the local file or disabled link into the result, and lists it in @backups. Fails if a file
 * is not @input. */
static gboolean
back_up (const Deletion *self, const InfTreeEntry *input, InfTree *backups)
{
  const char *below = get_below (self, input->path);
  g_autofree char *target = inf_result_file_read_disabled_link (self->to_fd, below);
  const InfTreeEntry link = { .path = input->path, .target = target, .kind = INF_ENTRY_LINK };

  if (target)
    return inf_result_backup_save (self->result_fd, &link, FALSE, -1, NULL, backups, NULL);

  inf_autofd int fd = inf_result_file_open (self->to_fd, below, NULL);
  if (fd < 0)
    return FALSE;
  return inf_result_backup_save (self->result_fd, input, FALSE, fd, NULL, backups, NULL);
}

static gboolean
unlink_local (const Deletion *self, const char *path, int flags)
{
  return inf_result_file_unlink (self->to_fd, get_below (self, path), flags);
}

/* Removes the folder @removed and its parents, as far as they are empty and jobs created them. */
static void
remove_folders (const Deletion *self, const char *removed)
{
  g_autofree char *folder = g_strconcat (removed, "/", NULL);
  char *slash;

  while ((slash = strrchr (folder, '/')))
    {
      *slash = '\0';
      if (self->input_folder && g_str_equal (folder, self->input_folder->job_path))
        return;
      /* An empty folder that the job kept is an output. */
      if (has_output (self->manifest, folder))
        continue;
      g_autofree char *path
          = g_build_filename (self->real_directory, get_below (self, folder), NULL);
      if (g_file_test (path, G_FILE_TEST_IS_DIR)
          && inf_provenance_is_delivered (self->provenance, path))
        unlink_local (self, folder, AT_REMOVEDIR);
    }
}

/* Adds @path to a list for the user, unless it is a workflow tool's own file. */
static void
report_path (const Deletion *self, GPtrArray *list, const char *path)
{
  if (!self->manifest->is_workflow || inf_workflow_file_classify (path) == INF_WORKFLOW_FILE_OTHER)
    g_ptr_array_add (list, g_strdup (path));
}

/* Returns whether the directory still has a file or link at @path, which the job no longer had. */
static gboolean
is_left_over (const Deletion *self, const char *path)
{
  struct stat info;

  inf_tree_stat (self->to_fd, get_below (self, path), &info);
  if (info.st_mode == 0 || S_ISDIR (info.st_mode))
    return FALSE;
  return !has_output (self->manifest, path);
}

/* @input: (nullable): the submitted version of a file that the job removed */
static gboolean
is_deletable (const Deletion *self, const InfTreeEntry *input)
{
  char **patterns = self->manifest->output_patterns;

  if (!self->may_delete || !input)
    return FALSE;
  /* The job may have renamed such a file to one that was not copied back. */
  if (patterns[0] && !inf_job_patterns_match (patterns, input->path))
    return FALSE;
  return is_stale_output (self, input);
}

/* Backs up the files in @removed that can be deleted, and reports the others.
 * @backups: receives the copies, which are not synced yet
 * Returns: (transfer container): the inputs that have a backup */
static InfTree *
back_up_deletable (const Deletion *self, const GPtrArray *removed, InfTree *backups)
{
  InfTree *saved = g_ptr_array_new ();

  for (guint i = 0; i < removed->len; i++)
    {
      const char *path = removed->pdata[i];
      InfTreeEntry *input = inf_tree_lookup (self->manifest->inputs, path);
      gboolean is_saved = FALSE;

      if (!is_left_over (self, path))
        continue;
      if (is_deletable (self, input))
        is_saved = back_up (self, input, backups);
      if (is_saved)
        g_ptr_array_add (saved, input);
      else
        report_path (self, self->report->not_deleted, path);
    }
  return saved;
}

/* @removed: (element-type utf8): the paths in this directory that the job removed */
static void
delete_in_directory (const Deletion *self, const GPtrArray *removed)
{
  InfExportSummary *report = self->report;
  g_autoptr (InfTree) backups = inf_tree_new ();
  g_autoptr (InfTree) saved = back_up_deletable (self, removed, backups);

  if (!self->may_delete)
    return;
  gboolean is_synced = inf_result_file_sync (self->result_fd, backups, NULL);

  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&inf_export_destination_lock);
  for (guint i = 0; i < saved->len; i++)
    {
      const InfTreeEntry *input = saved->pdata[i];
      gboolean is_deleted = FALSE;

      /* The file may have changed since its backup was made. */
      if (is_synced && is_stale_output (self, input))
        is_deleted = unlink_local (self, input->path, 0);
      report_path (self, is_deleted ? report->deleted : report->not_deleted, input->path);
    }
  if (!is_synced)
    return;
  for (guint i = 0; i < removed->len; i++)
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
group_removed (const InfResultManifest *manifest, const InfExportSummary *report)
{
  GHashTable *groups = g_hash_table_new_full (NULL, NULL, NULL, (GDestroyNotify)g_ptr_array_unref);

  for (char **path = manifest->removed; *path; path++)
    {
      const InfResultFolder *folder = NULL;

      if (report->is_project)
        folder = inf_result_folders_find_input (manifest->folders, *path);
      if (!g_hash_table_contains (groups, folder))
        g_hash_table_insert (groups, (gpointer)folder, g_ptr_array_new ());
      g_ptr_array_add (g_hash_table_lookup (groups, folder), *path);
    }
  return groups;
}

/* Returns whether the job succeeded and all its data is in the destination. Otherwise a file that
 * it deleted may be the only copy of some data. */
static gboolean
has_delivered_everything (const InfResultManifest *manifest, const InfExportSummary *report)
{
  if (!g_str_equal (manifest->state, "done") || manifest->n_missing > manifest->n_harmless)
    return FALSE;
  return inf_export_summary_is_complete (report) && !report->withholds_data;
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
                             InfExportSummary *report)
{
  g_autoptr (GHashTable) groups = group_removed (manifest, report);
  inf_autofd int result_fd = inf_results_open_folder (results, report->name, NULL);
  Deletion self = {
    .manifest = manifest,
    .report = report,
    .provenance = inf_results_get_provenance (results),
    .result_fd = result_fd,
    .may_delete = has_delivered_everything (manifest, report),
  };
  GHashTableIter iter;
  gpointer key, removed;

  g_hash_table_iter_init (&iter, groups);
  while (g_hash_table_iter_next (&iter, &key, &removed))
    {
      const InfResultFolder *folder = key;
      const char *path = folder ? folder->path : report->directory;
      g_autofree char *real = inf_path_resolve (path);

      self.input_folder = folder;
      self.real_directory = real;
      self.to_fd = open_directory (&self, path);
      if (self.to_fd >= 0)
        delete_in_directory (&self, removed);
      inf_fd_clear (&self.to_fd);
    }
}
