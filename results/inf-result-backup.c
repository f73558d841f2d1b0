#include "results/inf-result-backup.h"

#include "results/inf-result-file.h"

/* Returns: (transfer full): the folder for the old versions with this number, counted from 1 */
static char *
get_folder (guint version)
{
  if (version == 1)
    return g_strdup (INF_RESULTS_BACKUP);
  return g_strdup_printf (INF_RESULTS_BACKUP "/version-%u", version);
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

/**
 * inf_result_backup_save:
 * @old: a file or link, with its job path. The copy of a link is disabled
 * @fd: the content of a file
 * @copy: (nullable): receives the progress
 * @unsynced: receives the backup, for inf_result_file_sync()
 * @error: #INF_ERROR_CORRUPT if @fd differs from @old, or as for inf_tree_write()
 */
gboolean
inf_result_backup_save (int result_fd, const InfTreeEntry *old, int fd, InfCopy *copy,
                        InfTree *unsynced, GError **error)
{
  g_autofree char *path = inf_result_backup_find (result_fd, old);
  const InfTreeSource source = { .fd = fd, .copy = copy };
  InfTreeEntry backup = *old;

  backup.path = path;
  inf_copy_expect (copy, old->object.size_bytes);
  if (!inf_tree_write (result_fd, INF_TREE_RESULT, &backup, &source, error))
    return FALSE;
  inf_tree_add (unsynced, &backup);
  return TRUE;
}
