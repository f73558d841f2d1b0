#include "results/inf-result-backup.h"

#include "results/inf-result-file.h"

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
  for (guint n = 1;; n++)
    {
      g_autofree char *top = n == 1 ? g_strdup (INF_RESULTS_BACKUP)
                                    : g_strdup_printf (INF_RESULTS_BACKUP "/version-%u", n);
      g_autofree char *path = g_build_filename (top, old->path, NULL);
      InfTreeEntry backup = *old;
      struct stat info;

      backup.path = path;
      inf_tree_stat (result_fd, top, &info);
      if (info.st_mode == 0)
        return g_steal_pointer (&path);
      gboolean is_reachable = inf_tree_stat (result_fd, path, &info);
      if (is_reachable && info.st_mode == 0)
        return g_steal_pointer (&path);
      if (inf_result_file_check (result_fd, &backup, NULL) == INF_RESULT_VERIFIED)
        return g_steal_pointer (&path);
    }
}

/**
 * inf_result_backup_save:
 * @old: a file or link, with its job path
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
  const InfTreeSource source = { fd, copy };
  InfTreeEntry backup = *old;

  backup.path = path;
  if (old->kind == INF_ENTRY_LINK)
    return inf_result_file_write_link (result_fd, &backup, error);
  inf_copy_expect (copy, old->object.size_bytes);
  if (!inf_tree_write (result_fd, INF_TREE_RESULT, &backup, &source, error))
    return FALSE;
  inf_tree_add (unsynced, &backup);
  return TRUE;
}
