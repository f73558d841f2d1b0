#include "results/inf-result-backup.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "libinfinity/spec/inf-job-name.h"
#include "results/inf-result-file.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

/* This file exists while all old versions are outputs of earlier jobs. Without it they count as
 * originals, which is also the safe choice for the results of earlier releases. */
#define NO_ORIGINALS INF_JOB_PATH_OWN_PREFIX "no-originals"
#define VERSION_PREFIX "version-"

/* Returns: (transfer full): the folder for the old versions with this number, counted from 1 */
static char *
get_folder (guint version)
{
  if (version == 1)
    return g_strdup (INF_RESULTS_BACKUP);
  return g_strdup_printf (INF_RESULTS_BACKUP "/" VERSION_PREFIX "%u", version);
}

/* Returns whether nothing is at @path, and no file or link is in the place of a parent. */
static gboolean
is_unused (int result_fd, const char *path)
{
  struct stat info;
  gboolean is_reachable = inf_tree_stat (result_fd, path, &info);

  return is_reachable && info.st_mode == 0;
}

/**
 * inf_result_backup_find:
 * @old: a file or link, with its job path
 *
 * A result can be exported many times, so one path can have several old versions. Blocks.
 *
 * Returns: (transfer full): the path in the result that has @old, or else an unused one
 */
char *
inf_result_backup_find (int result_fd, const InfTreeEntry *old)
{
  for (guint version = 1;; version++)
    {
      g_autofree char *folder = get_folder (version);
      g_autofree char *path = g_build_filename (folder, old->path, NULL);
      InfTreeEntry backup = *old;

      backup.path = path;
      if (!inf_result_file_exists (result_fd, folder) || is_unused (result_fd, path))
        return g_steal_pointer (&path);
      if (inf_result_file_check (result_fd, &backup, NULL) == INF_RESULT_VERIFIED)
        return g_steal_pointer (&path);
    }
}

/* Returns whether the result has a version of a file that the user wrote. Blocks. */
gboolean
inf_result_backup_has_originals (int result_fd)
{
  return inf_result_file_exists (result_fd, INF_RESULTS_BACKUP)
         && !inf_result_file_exists (result_fd, NO_ORIGINALS);
}

static gboolean
note_original (int result_fd, GError **error)
{
  gboolean is_noted
      = unlinkat (result_fd, NO_ORIGINALS, 0) == 0 ? fsync (result_fd) == 0 : errno == ENOENT;

  return is_noted || inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write to the result");
}

static void
note_output (int result_fd)
{
  /* After a failure, the result is only kept for longer. */
  int fd = openat (result_fd, NO_ORIGINALS, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
  inf_fd_clear (&fd);
}

/* Also creates the folder, so that no other thread can take the result for one without backups. */
static gboolean
note_backup (int result_fd, gboolean is_original, GError **error)
{
  static GMutex lock;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&lock);
  struct stat info;
  gboolean is_first = fstatat (result_fd, INF_RESULTS_BACKUP, &info, AT_SYMLINK_NOFOLLOW) != 0;

  if (is_original && !note_original (result_fd, error))
    return FALSE;
  if (!is_first)
    return TRUE;
  if (!is_original)
    note_output (result_fd);
  if (mkdirat (result_fd, INF_RESULTS_BACKUP, 0777) != 0 && errno != EEXIST)
    return inf_error_set_errno (error, inf_error_code_for_write (errno),
                                "cannot write to the result");
  return TRUE;
}

/**
 * inf_result_backup_save:
 * @old: a file or link, with its job path. The copy of a link is disabled
 * @is_original: %FALSE if @old is the output of a job
 * @fd: the content of a file
 * @copy: (nullable): receives the progress
 * @unsynced: receives the backup, for inf_result_file_sync()
 * @error: #INF_ERROR_CORRUPT if @fd differs from @old, or as for inf_tree_write()
 *
 * Several threads may save different paths at once.
 */
gboolean
inf_result_backup_save (int result_fd, const InfTreeEntry *old, gboolean is_original, int fd,
                        InfCopy *copy, InfTree *unsynced, GError **error)
{
  static GMutex versions_lock;
  g_autoptr (GMutexLocker) locker = NULL;
  g_autofree char *path = inf_result_backup_find (result_fd, old);
  /* After a kill, an incomplete copy would pass for another version. */
  const InfTreeSource source = { .fd = fd, .copy = copy, .appears_complete = TRUE };
  InfTreeEntry backup = *old;

  /* A later version of "a" and the first of "version-2/a" compete for one path. */
  if (g_str_has_prefix (path, INF_RESULTS_BACKUP "/" VERSION_PREFIX))
    {
      locker = g_mutex_locker_new (&versions_lock);
      inf_set_string (&path, inf_result_backup_find (result_fd, old));
    }
  if (!note_backup (result_fd, is_original, error))
    return FALSE;
  backup.path = path;
  inf_copy_expect (copy, old->object.size_bytes);
  if (!inf_tree_write (result_fd, INF_TREE_RESULT, &backup, &source, error))
    return FALSE;
  inf_tree_add (unsynced, &backup);
  return TRUE;
}
