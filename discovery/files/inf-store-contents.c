#include "discovery/files/inf-store-private.h"

#include "common/inf-error.h"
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
  g_autofree char *path = inf_store_get_path (store, id);
  InfObjectState state = inf_store_get_state (store, id);
  struct stat info;

  if (state.visibility == INF_OBJECT_HIDDEN || stat (path, &info) != 0
      || !inf_store_is_current (path, &info))
    return FALSE;
  ret_object->id = *id;
  ret_object->size_bytes = (guint64)info.st_size;
  ret_object->added_unix_us
      = (gint64)info.st_mtim.tv_sec * G_USEC_PER_SEC + info.st_mtim.tv_nsec / 1000;
  ret_object->n_pins = state.n_pins;
  return TRUE;
}

/* Returns: (transfer full) (element-type InfObjectId): the ids of all objects, including links
 *   to shared files that have changed or disappeared */
static GArray *
list_ids (InfStore *store)
{
  GArray *ids = g_array_new (FALSE, FALSE, sizeof (InfObjectId));

  for (guint first = 0; first <= G_MAXUINT8; first++)
    {
      g_autofree char *path = g_strdup_printf ("%s/%02x", store->dir, first);
      g_autoptr (GDir) dir = g_dir_open (path, 0, NULL);
      const char *rest;

      while (dir && (rest = g_dir_read_name (dir)))
        {
          g_autofree char *hex = g_strdup_printf ("%02x%s", first, rest);
          InfObjectId id;

          if (strlen (hex) == HEX_LENGTH && inf_sha256_from_hex (hex, id.bytes))
            g_array_append_val (ids, id);
        }
    }
  return ids;
}

/* Copies an object, unless @to has it or it is shared in place. The copy has no state, like an
 * object from an earlier run. */
gboolean
inf_store_mirror (InfStore *from, InfStore *to, const InfObjectId *id, GError **error)
{
  g_autofree char *path = inf_store_get_path (from, id);
  InfObjectId copied;

  if (inf_store_owns (to, id) || g_file_test (path, G_FILE_TEST_IS_SYMLINK))
    return TRUE;
  if (!inf_store_add_file (to, path, NULL, &copied, NULL, error))
    return FALSE;
  g_mutex_lock (&to->lock);
  g_hash_table_remove (to->states, &copied);
  g_mutex_unlock (&to->lock);
  /* A restored object need not be synced, because the backup remains. */
  return to != from->backup || inf_store_sync (to, id, error);
}

/* Protects a new store whose disk may be wiped. Restores the objects that only @backup has, and
 * makes inf_store_sync() copy objects there. Blocks. */
gboolean
inf_store_set_backup (InfStore *store, InfStore *backup, GError **error)
{
  g_autoptr (GArray) ids = list_ids (backup);

  for (guint i = 0; i < ids->len; i++)
    if (!inf_store_mirror (backup, store, &g_array_index (ids, InfObjectId, i), error))
      return FALSE;
  store->backup = inf_store_ref (backup);
  return TRUE;
}

/* Unlike list_ids(), this doesn't read the directories, which the cache can make very large. */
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
  g_autoptr (GArray) ids = store->is_swept ? list_known_ids (store) : list_ids (store);
  InfStoreObject object;

  for (guint i = 0; i < ids->len; i++)
    if (inf_store_stat (store, &g_array_index (ids, InfObjectId, i), &object))
      g_array_append_val (objects, object);
  return objects;
}

/**
 * inf_store_remove_unneeded:
 * @error: #INF_ERROR_NOT_FOUND, or #INF_ERROR_REFUSED if the object is in use (pinned)
 *
 * Removes an object that nothing uses, such as one left behind by a crash.
 */
gboolean
inf_store_remove_unneeded (InfStore *store, const InfObjectId *id, GError **error)
{
  g_autofree char *hex = inf_sha256_to_hex (id->bytes);
  gboolean was_present = inf_store_has (store, id);
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&store->lock);

  if (inf_store_get_state_locked (store, id).n_pins > 0)
    return inf_error_set (error, INF_ERROR_REFUSED, "file %.12s… is in use", hex);
  inf_store_delete_detached (inf_store_release_locked (store, id));
  return was_present
         || inf_error_set (error, INF_ERROR_NOT_FOUND, "file %.12s… is not on this node", hex);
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
  g_autoptr (GArray) ids = list_ids (store);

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
  while (
      inf_store_evict_partial (store, g_get_real_time () / G_USEC_PER_SEC - PARTIAL_MAX_AGE_S, 0))
    ;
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
  return link (temporary, path) == 0 && g_unlink (temporary) == 0;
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

  g_ptr_array_remove_fast (store->sending, (gpointer)id);
  g_cond_broadcast (&store->sent);
}

static gboolean
has_one_user_locked (InfStore *store, const InfObjectId *id)
{
  InfObjectState state = inf_store_get_state_locked (store, id);

  return state.n_pins == 1 && !state.is_cached && !store->defers_removal;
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
  g_autofree char *stored = inf_store_get_path (store, id);
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&store->lock);
  struct stat info;

  while (g_ptr_array_find_with_equal_func (store->sending, id, inf_object_id_equal, NULL))
    if (!has_one_user_locked (store, id)
        || !g_cond_wait_until (&store->sent, &store->lock, deadline_us))
      return FALSE;
  if (!has_one_user_locked (store, id) || !inf_store_get_state_locked (store, id).is_verified
      || lstat (stored, &info) != 0 || !S_ISREG (info.st_mode) || info.st_nlink != 1
      || info.st_uid != geteuid () || !inf_path_remove_extended_attributes (stored)
      || !name_without_replacing (stored, path))
    return FALSE;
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
  guint64 size_bytes;
  int from, to;
  gboolean ok;

  from = inf_store_open_object (store, id, &size_bytes, error);
  if (from < 0)
    return FALSE;
  inf_copy_expect (copy, size_bytes);
  to = g_mkstemp_full (temporary, O_RDWR | O_CLOEXEC, 0666);
  ok = to >= 0
       && copy_verified (store, from, to, &(InfObject){ *id, size_bytes }, path, copy, error);
  if (to < 0)
    inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write '%s'", path);
  if (ok && !name_without_replacing (temporary, path))
    {
      inf_error_set_errno (error, errno == EEXIST ? INF_ERROR_EXISTS : INF_ERROR_FAILED, "%s",
                           path);
      ok = FALSE;
    }
  if (to >= 0)
    close (to);
  if (to >= 0 && !ok)
    g_unlink (temporary);
  close (from);
  return ok;
}
