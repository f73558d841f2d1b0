#include "discovery/files/inf-store-private.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"

#include <stdint.h>
#include <string.h>

/* Makes objects durable. A store whose disk may be wiped also copies them to its backup. */

/* Returns whether @to lacks an object of @from that is not shared in place. */
static gboolean
needs_copy (InfStore *from, InfStore *to, const InfObjectId *id)
{
  g_autofree char *path = inf_store_build_path (from->dir, id);

  return !inf_store_owns (to, id) && !g_file_test (path, G_FILE_TEST_IS_SYMLINK);
}

/* The copy has no pin and no state, like an object from before the node started. */
static gboolean
copy_object (InfStore *from, InfStore *to, const InfObjectId *id, GError **error)
{
  guint64 size_bytes;
  inf_autofd int fd = inf_store_open_unchecked (from, id, &size_bytes, error);
  InfObjectId copied;

  if (fd < 0 || !inf_store_add_fd (to, fd, NULL, &copied, NULL, error))
    return FALSE;
  inf_store_unpin_and_forget (to, &copied);
  return TRUE;
}

/* Protects a new store whose disk may be wiped. Restores the objects that only @backup has, and
 * makes inf_store_sync() copy objects there. Blocks. */
gboolean
inf_store_set_backup (InfStore *store, InfStore *backup, GError **error)
{
  g_autoptr (GArray) ids = inf_store_list_ids (backup);

  g_assert (store != backup && !store->backup);
  for (guint i = 0; i < ids->len; i++)
    {
      const InfObjectId *id = &g_array_index (ids, InfObjectId, i);

      /* A restored object need not be synced, because the backup remains. */
      if (needs_copy (backup, store, id) && !copy_object (backup, store, id, error))
        return FALSE;
    }
  store->backup = inf_store_ref (backup);
  return TRUE;
}

static gboolean
back_up (InfStore *store, const InfObjectId *id, GError **error)
{
  if (!store->backup || !needs_copy (store, store->backup, id))
    return TRUE;
  if (!copy_object (store, store->backup, id, error))
    return FALSE;
  return inf_store_sync (store->backup, id, error);
}

/**
 * inf_store_sync:
 * @id: a pinned object
 * @error: #INF_ERROR_FAILED
 *
 * Syncs an object and its directory entry to disk. Call this before saving any record that refers
 * to the object. Blocks.
 */
gboolean
inf_store_sync (InfStore *store, const InfObjectId *id, GError **error)
{
  g_autofree char *path = inf_store_build_path (store->dir, id);
  g_autofree char *dir = g_path_get_dirname (path);
  struct stat info;

  gboolean is_bundled = stat (path, &info) != 0;
  if (is_bundled && !inf_bundles_find (store->bundles, id, NULL, NULL))
    return inf_error_set_errno (error, INF_ERROR_FAILED, "%s", path);
  if (!back_up (store, id, error))
    return FALSE;
  if (is_bundled)
    return inf_bundles_sync (store->bundles, id, error);
  /* Jobs in a series sync the same software manifest, so the last synced file is skipped. */
  g_autofree char *version
      = g_strdup_printf ("%s %ju %jd.%ld", path + strlen (store->dir), (uintmax_t)info.st_ino,
                         (intmax_t)info.st_ctime, info.st_ctim.tv_nsec);
  g_mutex_lock (&store->lock);
  gboolean is_synced = g_str_equal (version, store->last_synced);
  g_mutex_unlock (&store->lock);
  if (is_synced)
    return TRUE;
  if (!inf_fd_sync_path (path) || !inf_fd_sync_path (dir) || !inf_fd_sync_path (store->dir))
    return inf_error_set_errno (error, INF_ERROR_FAILED, "%s", path);
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&store->lock);
  g_strlcpy (store->last_synced, version, sizeof store->last_synced);
  return TRUE;
}
