#include "discovery/files/inf-store-private.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-sparse.h"
#include "common/inf-tree-writer.h"
#include "discovery/files/inf-chunk-list.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Lists a store's objects and copies them out. */

#define PARTIAL_MAX_AGE_S (7 * 24 * 3600)
#define HEX_LENGTH (2 * INF_SHA256_SIZE_BYTES)

/**
 * inf_store_stat:
 * @ret_object: (out): unchanged if the object is missing
 *
 * Returns: whether the object is in the store
 */
gboolean
inf_store_stat (InfStore *store, const InfObjectId *id, InfStoreObject *ret_object)
{
  g_autofree char *path = inf_store_build_path (store->dir, id);
  InfObjectState state = inf_store_get_state (store, id);
  struct stat info;

  if (state.visibility == INF_OBJECT_HIDDEN)
    return FALSE;
  if (!inf_bundles_find (store->bundles, id, &ret_object->size_bytes, &ret_object->added_unix_us))
    {
      if (stat (path, &info) != 0 || !inf_store_is_current (path, &info))
        return FALSE;
      ret_object->size_bytes = (guint64)info.st_size;
      ret_object->added_unix_us
          = (gint64)info.st_mtim.tv_sec * G_USEC_PER_SEC + info.st_mtim.tv_nsec / 1000;
    }
  ret_object->id = *id;
  ret_object->n_pins = state.n_pins;
  return TRUE;
}

/* Returns: (transfer full) (element-type InfObjectId): the ids of all objects, including links
 *   to shared files that have changed or disappeared */
GArray *
inf_store_list_ids (InfStore *store)
{
  GArray *ids = g_array_new (FALSE, FALSE, sizeof (InfObjectId));

  inf_bundles_list (store->bundles, ids);
  for (guint first = 0; first <= G_MAXUINT8; first++)
    {
      g_autofree char *path = g_strdup_printf ("%s/%02x", store->dir, first);
      g_autoptr (GDir) dir = g_dir_open (path, 0, NULL);
      const char *rest;

      while (dir && (rest = g_dir_read_name (dir)))
        {
          g_autofree char *hex = g_strdup_printf ("%02x%s", first, rest);
          InfObjectId id;

          if (strlen (hex) != HEX_LENGTH || !inf_sha256_from_hex (hex, id.bytes))
            continue;
          if (!inf_bundles_find (store->bundles, &id, NULL, NULL))
            g_array_append_val (ids, id);
        }
    }
  return ids;
}

/* Unlike inf_store_list_ids(), this doesn't read the directories, which the cache can make very
 * large. */
static GArray *
list_known_ids (InfStore *store)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&store->lock);
  GArray *ids = g_array_new (FALSE, FALSE, sizeof (InfObjectId));
  GHashTableIter iter;
  InfObjectState *state;

  g_hash_table_iter_init (&iter, store->states);
  while (g_hash_table_iter_next (&iter, (gpointer *)&state, NULL))
    if (state->visibility == INF_OBJECT_LISTED)
      g_array_append_val (ids, state->id);
  return ids;
}

/**
 * inf_store_list:
 *
 * Returns: (transfer full) (element-type InfStoreObject): all objects but the cache's, unsorted
 */
GArray *
inf_store_list (InfStore *store)
{
  GArray *objects = g_array_new (FALSE, FALSE, sizeof (InfStoreObject));
  g_autoptr (GArray) ids = store->is_swept ? list_known_ids (store) : inf_store_list_ids (store);
  InfStoreObject object;

  for (guint i = 0; i < ids->len; i++)
    if (inf_store_stat (store, &g_array_index (ids, InfObjectId, i), &object))
      g_array_append_val (objects, object);
  return objects;
}

/* Returns: (transfer full): the path of the object's resumable partial download */
char *
inf_store_get_partial_path (InfStore *store, const InfObject *object)
{
  g_autofree char *dir = g_build_filename (store->dir, "partial", NULL);
  g_autofree char *hex = inf_sha256_to_hex (object->id.bytes);

  g_mkdir (dir, 0700);
  return g_strdup_printf ("%s/%s-%" G_GUINT64_FORMAT, dir, hex, object->size_bytes);
}

static void
remove_leftovers (InfStore *store)
{
  g_autoptr (GArray) ids = inf_store_list_ids (store);

  for (guint i = 0; i < ids->len; i++)
    {
      const InfObjectId *id = &g_array_index (ids, InfObjectId, i);
      g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&store->lock);

      if (inf_store_get_state_locked (store, id).visibility == INF_OBJECT_HIDDEN)
        inf_store_delete_detached (inf_store_release_locked (store, id));
    }
}

/* Makes a new store hide objects instead of deleting them, until the cache has marked its own. */
void
inf_store_defer_removal (InfStore *store)
{
  store->defers_removal = TRUE;
}

/* Ends inf_store_defer_removal(), and completes inf_store_sweep() if that was called. Blocks. */
void
inf_store_resume_removal (InfStore *store)
{
  g_mutex_lock (&store->lock);
  store->defers_removal = FALSE;
  g_mutex_unlock (&store->lock);
  remove_leftovers (store);
}

/**
 * inf_store_sweep:
 * @store: a store to which nothing has been added in this run
 *
 * Removes all unpinned objects, which are left over from earlier jobs and leases. They disappear
 * immediately, and a thread frees the disk space.
 */
void
inf_store_sweep (InfStore *store)
{
  store->is_swept = TRUE;
  if (!store->defers_removal)
    remove_leftovers (store);

  gint64 oldest_unix_s = g_get_real_time () / G_USEC_PER_SEC - PARTIAL_MAX_AGE_S;
  gboolean has_evicted = TRUE;
  while (has_evicted)
    has_evicted = inf_store_evict_partial (store, oldest_unix_s, 0);
}

/* Renames @temporary to @path, unless @path exists. */
static gboolean
name_without_replacing (const char *temporary, const char *path)
{
  if (renameat2 (AT_FDCWD, temporary, AT_FDCWD, path, RENAME_NOREPLACE) == 0)
    return TRUE;
  /* Some file systems do not support RENAME_NOREPLACE. */
  if (errno != EINVAL && errno != ENOSYS)
    return FALSE;
  if (link (temporary, path) != 0)
    return FALSE;
  return g_unlink (temporary) == 0;
}

/**
 * inf_store_begin_sending:
 * @id: a complete or partial object; borrowed until the same pointer is passed to
 *   inf_store_end_sending()
 *
 * Marks an object as being uploaded. Call this before opening the object for a peer.
 *
 * The mark holds off inf_store_move_out(), because the peer would otherwise read data that a job
 * writes to the moved file. The object can still be removed.
 */
void
inf_store_begin_sending (InfStore *store, const InfObjectId *id)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&store->lock);

  g_ptr_array_add (store->sending, (gpointer)id);
}

void
inf_store_end_sending (InfStore *store, const InfObjectId *id)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&store->lock);

  gboolean was_sending = g_ptr_array_remove_fast (store->sending, (gpointer)id);
  g_assert (was_sending);
  g_cond_broadcast (&store->sent);
}

gboolean
inf_store_has_one_user_locked (InfStore *store, const InfObjectId *id)
{
  InfObjectState state = inf_store_get_state_locked (store, id);

  return state.n_pins == 1 && !state.is_cached && !store->defers_removal;
}

/* Returns whether @path is a regular file of this user's that has no other name. */
static gboolean
is_own_single_file (const char *path)
{
  struct stat info;

  if (lstat (path, &info) != 0)
    return FALSE;
  return S_ISREG (info.st_mode) && info.st_nlink == 1 && info.st_uid == geteuid ();
}

/**
 * inf_store_move_out:
 * @id: an object that the caller has pinned once, and must still unpin
 * @path: a new path on the store's file system
 * @timeout_us: how long to wait for uploads of the object to finish
 *
 * Moves the object's file out of the store if nothing else uses it.
 *
 * Returns: whether it was moved. If not, nothing has changed and the caller should copy it.
 */
gboolean
inf_store_move_out (InfStore *store, const InfObjectId *id, const char *path, gint64 timeout_us)
{
  gint64 deadline_us = g_get_monotonic_time () + timeout_us;
  g_autofree char *stored = inf_store_build_path (store->dir, id);
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&store->lock);

  while (g_ptr_array_find_with_equal_func (store->sending, id, inf_object_id_equal, NULL))
    if (!inf_store_has_one_user_locked (store, id)
        || !g_cond_wait_until (&store->sent, &store->lock, deadline_us))
      return FALSE;
  if (!inf_store_has_one_user_locked (store, id)
      || !inf_store_get_state_locked (store, id).is_verified)
    return FALSE;
  if (!is_own_single_file (stored))
    return FALSE;
  if (!inf_path_remove_extended_attributes (stored) || !name_without_replacing (stored, path))
    return FALSE;
  if (inf_store_get_state_locked (store, id).is_watched)
    inf_store_notify (store, id, FALSE);
  return TRUE;
}

/* A large object is not hashed again if the store has verified it, and it has not been written
 * since. Files that are shared in place can be written without a change to their timestamps. */
static gboolean
copy_verified (InfStore *store, int from, int to, const InfObject *object, const char *path,
               InfCopy *copy, GError **error)
{
  const InfObjectId *id = &object->id;
  gboolean is_trusted = inf_object_is_chunked (object->size_bytes) && inf_store_owns (store, id)
                        && inf_store_is_verified (store, id, from);
  InfObjectId copied = *id;

  if (!inf_sparse_copy (from, to, G_MAXUINT64, copy, is_trusted ? NULL : copied.bytes, NULL, error))
    return FALSE;
  /* If the object was written or replaced meanwhile, only the copy's hash can tell. */
  if (is_trusted && !inf_store_is_verified (store, id, from)
      && !inf_sparse_copy (to, -1, G_MAXUINT64, NULL, copied.bytes, NULL, error))
    return FALSE;
  if (!inf_object_id_equal (&copied, id))
    return inf_error_set (error, INF_ERROR_CORRUPT, "cannot write '%s': the stored copy is corrupt",
                          path);
  if (fsync (to) == 0)
    return inf_copy_advance (copy, 0, error);
  return inf_error_set_errno (error, INF_ERROR_FAILED, "%s", path);
}

/* Copies @object from @from to the open file @temporary, and renames that to @path. */
static gboolean
copy_and_rename (InfStore *store, int from, int to, const InfObject *object, const char *temporary,
                 const char *path, InfCopy *copy, GError **error)
{
  if (!copy_verified (store, from, to, object, path, copy, error))
    return FALSE;
  if (name_without_replacing (temporary, path))
    return TRUE;
  return inf_error_set_errno (error, errno == EEXIST ? INF_ERROR_EXISTS : INF_ERROR_FAILED, "%s",
                              path);
}

/**
 * inf_store_save:
 * @path: the absolute destination path
 * @copy: (nullable): receives progress
 * @error: #INF_ERROR_EXISTS, #INF_ERROR_NOT_FOUND, #INF_ERROR_CORRUPT, #INF_ERROR_CANCELLED,
 *   #INF_ERROR_FAILED
 *
 * Copies an object out of the store and verifies it. The file appears atomically. Blocks.
 */
gboolean
inf_store_save (InfStore *store, const InfObjectId *id, const char *path, InfCopy *copy,
                GError **error)
{
  g_autofree char *folder = g_path_get_dirname (path);
  g_autofree char *temporary = g_build_filename (folder, ".infinity-XXXXXX", NULL);
  InfObject object = { .id = *id };
  inf_autofd int from = inf_store_open_object (store, id, &object.size_bytes, error);

  if (from < 0)
    return FALSE;
  inf_copy_expect (copy, object.size_bytes);
  inf_autofd int to = g_mkstemp_full (temporary, O_RDWR | O_CLOEXEC, 0666);
  if (to < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write '%s'", path);
  if (!copy_and_rename (store, from, to, &object, temporary, path, copy, error))
    {
      g_unlink (temporary);
      return FALSE;
    }
  return TRUE;
}
