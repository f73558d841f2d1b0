#include "results/inf-export-session.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-tree-writer.h"
#include "common/inf-umask.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"
#include "results/inf-export-lock.h"
#include "results/inf-results-private.h"

#include <errno.h>
#include <fcntl.h>

/* Another export of a large result can take this long. */
#define RESULT_LOCK_TIMEOUT_US G_TIME_SPAN_HOUR

/* Returns: (transfer full): an empty report for copying the result @name to @to_dir */
InfExportSummary *
inf_results_new_summary (InfResults *results, const char *name, const char *to_dir)
{
  g_autofree char *folder = inf_results_get_path (results, name);
  g_autofree char *backup = g_build_filename (folder, INF_RESULTS_BACKUP, NULL);

  return inf_export_summary_new (name, to_dir, backup);
}

/* Returns: the descriptor of the result's folder, which holds its lock, or -1 */
static int
lock_result (InfResults *results, const char *name, InfCopy *copy, GError **error)
{
  inf_autofd int fd = inf_results_open_folder (results, name, error);

  if (fd < 0)
    return -1;
  if (inf_export_lock_directory (fd, RESULT_LOCK_TIMEOUT_US, copy))
    return g_steal_fd (&fd);
  /* The wait has ended either by a cancellation or by the timeout. */
  if (!inf_copy_advance (copy, 0, error))
    return -1;
  inf_error_set (error, INF_ERROR_FAILED, "another copy of '%s' is in progress", name);
  return -1;
}

/* Messages show the files in an input folder by their absolute paths, so those are names too.
 * Returns: (transfer full): the job paths for @names (nullable) */
static char **
list_requested_paths (const char *const *names)
{
  g_autoptr (GStrvBuilder) paths = g_strv_builder_new ();

  for (const char *const *name = names; name && *name; name++)
    {
      const char *prefix = g_path_is_absolute (*name) ? INF_JOB_FOLDER_OUTSIDE : "";
      g_autofree char *path = g_strconcat (prefix, *name, NULL);

      g_strv_builder_add (paths, path);
    }
  return g_strv_builder_end (paths);
}

/**
 * inf_export_session_open:
 *
 * Locks the result and reads its append journal. Blocks while another export has the lock. The
 * @results, the @manifest and the members of @request, must outlive the session.
 *
 * Returns: (transfer full) (nullable): the session
 */
InfExportSession *
inf_export_session_open (InfResults *results, const InfResultManifest *manifest,
                         const InfExportRequest *request, GError **error)
{
  int result_fd = lock_result (results, manifest->job_name, request->copy, error);

  if (result_fd < 0)
    return NULL;

  g_autoptr (InfExportSession) self = g_new0 (InfExportSession, 1);
  self->request = *request;
  self->manifest = *manifest;
  if (request->merged_outputs)
    self->manifest.outputs = request->merged_outputs;
  self->names = list_requested_paths (request->names);
  self->result_fd = result_fd;
  self->staging_name = g_strconcat (INF_JOB_PATH_OWN_PREFIX, manifest->job_id, NULL);
  g_strdelimit (self->staging_name, "/", '-');
  self->provenance = inf_results_get_provenance (results);
  self->writable = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  for (char **path = manifest->sent_paths; *path; path++)
    g_hash_table_add (self->writable, g_strdup (*path));

  guint own_umask;
  if (manifest->has_umask && inf_umask_read (&own_umask))
    self->corrects_modes = own_umask != manifest->umask;

  self->report = inf_results_new_summary (results, manifest->job_name, request->to_dir);
  self->report->job_id = g_strdup (manifest->job_id);
  self->report->is_partial = self->names[0] != NULL;

  g_autofree char *folder = inf_results_get_path (results, manifest->job_name);
  self->journal = inf_append_journal_open (folder, self->staging_name, self->provenance, error);
  if (!self->journal)
    return NULL;
  return g_steal_pointer (&self);
}

void
inf_export_session_free (InfExportSession *self)
{
  g_strfreev (self->names);
  g_free (self->staging_name);
  g_clear_pointer (&self->journal, inf_record_unref);
  g_hash_table_unref (self->writable);
  inf_export_summary_free (self->report);
  inf_fd_clear (&self->result_fd);
  g_free (self);
}

/* Gives a file or folder that the export has just created the mode that the user's shell would have
 * given it. Some file systems have no modes, so a failure is ignored.
 * @path: below @dir_fd, or "." */
void
inf_export_session_apply_umask (const InfExportSession *self, int dir_fd, const char *path)
{
  const char *name = path;
  inf_autofd int parent_fd = -1;
  struct stat info;

  if (!self->corrects_modes)
    return;
  if (!g_str_equal (path, "."))
    {
      parent_fd = inf_tree_open_parent (dir_fd, path, 0, &name);
      dir_fd = parent_fd;
    }
  if (fstatat (dir_fd, name, &info, AT_SYMLINK_NOFOLLOW) != 0 || S_ISLNK (info.st_mode))
    return;
  mode_t allowed = info.st_mode & S_IXUSR ? 0777 : 0666;
  mode_t mode = (allowed & ~self->manifest.umask) | (info.st_mode & S_ISGID);
  if (fchmodat (dir_fd, name, mode, AT_SYMLINK_NOFOLLOW) != 0)
    g_debug ("cannot set the mode of '%s': %s", path, g_strerror (errno));
}
