#include "discovery/files/inf-store-private.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-sparse.h"
#include "common/inf-thread-pool.h"
#include "discovery/files/inf-chunk-list.h"
#include "discovery/files/inf-store-batch.h"
#include "discovery/files/inf-store-watch.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <linux/fs.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The store holds files (objects) at DIR/ab/cdef…, named by their hash. A new object is written
 * in DIR/tmp and renamed once it is complete and hashed, so it appears atomically.
 *
 * Each job or lease that needs an object pins it, which increments a use count. The object is
 * removed when its last pin is released. The store is thread-safe: objects are added and removed
 * only under its lock.
 *
 * A cached object stays after its last pin, but is hidden: it is not listed and counts as missing,
 * so that knowing its hash is not enough to get it. It reappears when it is added again, or when
 * the cache recalls it for a peer that is known to have it.
 *
 * After a power failure, a file's content may not match its name. The objects of jobs and
 * leases, which do not survive a restart, are therefore deleted at startup. The owner's files
 * are synced before they are listed. All objects are verified before their first use in each run.
 *
 * Small objects that arrive in large numbers share their files; see inf-bundles.c. If an object
 * also has a file of its own, that one is used.
 *
 * A large object has its list of chunk hashes in a file next to it.
 *
 * A file that the owner shares in place is stored as a "reference": a symbolic link at the
 * object's path. The link's mtime is the file's ctime when it was hashed. If the two differ, the
 * object counts as missing. */

/* The store always leaves this much free disk space, or 1/20 of the disk if that is less. */
#define RESERVED_BYTES ((guint64)1 << 30)
#define RESERVED_DIVISOR 20
/* The unit of st_blocks. */
#define STAT_BLOCK_BYTES 512

typedef struct
{
  InfStore *store;
  InfObjectId id;
  gboolean is_present;
} Change;

static gboolean
notify_in_main_context (gpointer user_data)
{
  Change *change = user_data;

  if (change->store->changed)
    change->store->changed (&change->id, change->is_present, change->store->changed_data);
  return G_SOURCE_REMOVE;
}

static void
change_free (gpointer data)
{
  Change *change = data;

  inf_store_unref (change->store);
  g_free (change);
}

/* Schedules the change callback in the main context. Any thread may call this, with or without
 * the lock. */
void
inf_store_notify (InfStore *store, const InfObjectId *id, gboolean is_present)
{
  Change *change;

  if (!store->changed)
    return;
  change = g_new (Change, 1);
  *change = (Change){ .store = inf_store_ref (store), .id = *id, .is_present = is_present };
  g_idle_add_full (G_PRIORITY_DEFAULT, notify_in_main_context, change, change_free);
}

/**
 * inf_store_set_changed:
 * @changed: (nullable): called in the main context when a watched object is added or removed
 *
 * Replaces the change callback. Call this before other threads use the store.
 */
void
inf_store_set_changed (InfStore *store, InfStoreChanged changed, gpointer user_data)
{
  store->changed = changed;
  store->changed_data = user_data;
}

/* Removes the least recently written partial download that is not in use (locked). Does nothing
 * unless that download is older than @before_unix_s, and removing all unused partial downloads
 * would free at least @lacking_bytes. Returns whether a download was removed. */
gboolean
inf_store_evict_partial (InfStore *store, gint64 before_unix_s, guint64 lacking_bytes)
{
  g_autofree char *dir_path = g_build_filename (store->dir, "partial", NULL);
  g_autoptr (GDir) dir = g_dir_open (dir_path, 0, NULL);
  g_autofree char *oldest = NULL;
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    {
      struct stat info;

      if (g_str_has_suffix (name, INF_STORE_RESUME_SUFFIX))
        continue;
      g_autofree char *path = g_build_filename (dir_path, name, NULL);
      inf_autofd int fd = open (path, O_RDONLY | O_CLOEXEC);
      if (fd < 0 || flock (fd, LOCK_EX | LOCK_NB) != 0 || fstat (fd, &info) != 0)
        continue;
      lacking_bytes -= MIN (lacking_bytes, (guint64)info.st_blocks * STAT_BLOCK_BYTES);
      if (info.st_mtime < before_unix_s)
        {
          before_unix_s = info.st_mtime;
          g_free (oldest);
          oldest = g_steal_pointer (&path);
        }
    }
  if (!oldest || lacking_bytes > 0)
    return FALSE;
  g_autofree char *resume = g_strconcat (oldest, INF_STORE_RESUME_SUFFIX, NULL);
  g_unlink (resume);
  return g_unlink (oldest) == 0;
}

/* Removes incomplete files and pending deletions that an earlier run left behind. */
static void
empty_tmp (InfStore *store)
{
  g_autoptr (GDir) dir = g_dir_open (store->tmp_dir, 0, NULL);
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    {
      g_autofree char *path = g_build_filename (store->tmp_dir, name, NULL);
      g_unlink (path);
    }
}

/**
 * inf_store_new:
 * @dir: created if missing; no other process may use it
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): the store
 */
InfStore *
inf_store_new (const char *dir, GError **error)
{
  g_autofree char *tmp_dir = g_build_filename (dir, "tmp", NULL);
  g_autofree char *bundles_dir = g_build_filename (dir, "bundles", NULL);

  if (g_mkdir_with_parents (tmp_dir, 0700) != 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "%s", tmp_dir);
      return NULL;
    }
  InfStore *store = g_new0 (InfStore, 1);
  g_atomic_ref_count_init (&store->ref_count);
  store->dir = g_strdup (dir);
  store->tmp_dir = g_steal_pointer (&tmp_dir);
  store->bundles = inf_bundles_new (bundles_dir);
  g_mutex_init (&store->lock);
  store->states = g_hash_table_new_full (inf_object_id_hash, inf_object_id_equal, g_free, NULL);
  store->grants = g_ptr_array_new ();
  store->sending = g_ptr_array_new ();
  g_cond_init (&store->sent);
  empty_tmp (store);
  return store;
}

InfStore *
inf_store_ref (InfStore *store)
{
  g_atomic_ref_count_inc (&store->ref_count);
  return store;
}

void
inf_store_unref (InfStore *store)
{
  if (!store || !g_atomic_ref_count_dec (&store->ref_count))
    return;
  /* Each set of pins and each upload holds a reference. */
  g_assert (store->grants->len == 0 && store->sending->len == 0);
  inf_store_unref (store->backup);
  inf_bundles_free (store->bundles);
  g_hash_table_unref (store->states);
  g_ptr_array_unref (store->grants);
  g_ptr_array_unref (store->sending);
  g_cond_clear (&store->sent);
  g_mutex_clear (&store->lock);
  g_free (store->dir);
  g_free (store->tmp_dir);
  g_free (store);
}

const char *
inf_store_get_dir (InfStore *store)
{
  return store->dir;
}

/* Returns: (transfer full): the object's path in the store at @dir, whether or not it exists */
char *
inf_store_build_path (const char *dir, const InfObjectId *id)
{
  g_autofree char *hex = inf_sha256_to_hex (id->bytes);
  const char subdir[] = { '/', hex[0], hex[1], '/', '\0' };

  return g_strconcat (dir, subdir, hex + 2, NULL);
}

static gboolean
is_bundled (InfStore *store, const InfObjectId *id)
{
  return inf_bundles_find (store->bundles, id, NULL, NULL);
}

InfObjectState
inf_store_get_state_locked (InfStore *store, const InfObjectId *id)
{
  const InfObjectState *state = g_hash_table_lookup (store->states, id);

  if (state)
    return *state;
  return (InfObjectState){ .id = *id,
                           .visibility = store->is_swept ? INF_OBJECT_HIDDEN : INF_OBJECT_LISTED };
}

InfObjectState
inf_store_get_state (InfStore *store, const InfObjectId *id)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&store->lock);

  return inf_store_get_state_locked (store, id);
}

static InfObjectState *
ensure_state_locked (InfStore *store, const InfObjectId *id)
{
  InfObjectState *state = g_hash_table_lookup (store->states, id);

  if (!state)
    {
      state = g_new (InfObjectState, 1);
      *state = inf_store_get_state_locked (store, id);
      g_hash_table_add (store->states, state);
    }
  return state;
}

/* Reports the changes of a pinned object, until it is removed after its last pin. */
void
inf_store_watch (InfStore *store, const InfObjectId *id)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&store->lock);

  ensure_state_locked (store, id)->is_watched = TRUE;
}

static char *
make_temporary_path (InfStore *store)
{
  g_autofree char *name = g_strdup_printf ("%d", g_atomic_int_add (&store->next_tmp, 1));

  return g_build_filename (store->tmp_dir, name, NULL);
}

/* Returns: the space that the node keeps free on a disk of @disk_bytes */
guint64
inf_store_get_reserved_bytes (guint64 disk_bytes)
{
  return MIN (RESERVED_BYTES, disk_bytes / RESERVED_DIVISOR);
}

/**
 * inf_store_has_space:
 * @size_bytes: the file's length
 * @data_bytes: its length without holes
 * @error: #INF_ERROR_TOO_LARGE
 *
 * Checks that a file fits without using the reserved free space. Evicts partial downloads if
 * necessary, least recently used first. A file with no data always fits, unless it is longer than
 * the whole disk: such a file would take too long to hash.
 */
gboolean
inf_store_has_space (InfStore *store, guint64 size_bytes, guint64 data_bytes, GError **error)
{
  struct statvfs disk;

  if (statvfs (store->tmp_dir, &disk) != 0)
    return TRUE;
  guint64 free_bytes = (guint64)disk.f_bavail * disk.f_frsize;
  guint64 disk_bytes = (guint64)disk.f_blocks * disk.f_frsize;
  guint64 reserved_bytes = inf_store_get_reserved_bytes (disk_bytes);
  gboolean fits
      = data_bytes == 0 || (data_bytes <= free_bytes && reserved_bytes <= free_bytes - data_bytes);
  if (size_bytes <= disk_bytes && fits)
    return TRUE;
  if (size_bytes <= disk_bytes
      && inf_store_evict_partial (store, G_MAXINT64, data_bytes + reserved_bytes - free_bytes))
    return inf_store_has_space (store, size_bytes, data_bytes, error);
  g_autofree char *needed = g_format_size (size_bytes <= disk_bytes ? data_bytes : size_bytes);
  g_autofree char *available = g_format_size (free_bytes);
  g_autofree char *reserved = g_format_size (reserved_bytes);
  return inf_error_set (
      error, INF_ERROR_TOO_LARGE,
      "not enough disk space for %s: the node has %s free and keeps %s in reserve", needed,
      available, reserved);
}

/**
 * inf_store_create_temporary:
 * @ret_path: (out) (transfer full): the file's path
 * @error: #INF_ERROR_TOO_LARGE if the disk is full, #INF_ERROR_FAILED
 *
 * Creates an empty file, to be passed to inf_store_adopt() or inf_store_discard().
 *
 * Returns: (transfer full): a read-write descriptor, or -1 on failure
 */
int
inf_store_create_temporary (InfStore *store, char **ret_path, GError **error)
{
  g_autofree char *path = make_temporary_path (store);
  int fd = open (path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0400);

  if (fd < 0)
    inf_error_set_errno (error, inf_error_code_for_write (errno), "%s", path);
  else
    *ret_path = g_steal_pointer (&path);
  return fd;
}

/**
 * inf_store_discard:
 * @path: (transfer full): from inf_store_create_temporary()
 *
 * Deletes a temporary file that will not become an object.
 */
void
inf_store_discard (InfStore *store, char *path)
{
  g_unlink (path);
  g_free (path);
}

static char *
get_list_path (InfStore *store, const InfObjectId *id)
{
  g_autofree char *path = inf_store_build_path (store->dir, id);

  return g_strconcat (path, ".chunks", NULL);
}

/* Saves an object's list of chunk hashes. Errors are ignored, because a missing or truncated
 * list is rebuilt on demand. */
static void
write_list (InfStore *store, const InfObjectId *id, GBytes *list)
{
  if (!list)
    return;

  g_autofree char *path = get_list_path (store, id);
  g_file_set_contents_full (path, g_bytes_get_data (list, NULL), (gssize)g_bytes_get_size (list),
                            G_FILE_SET_CONTENTS_NONE, 0600, NULL);
}

/* Like inf_sparse_copy(), but also returns the chunk list, or %NULL for a small object. */
static gboolean
hash_file (int from_fd, int to_fd, InfCopy *copy, InfObject *ret_object, GBytes **ret_list,
           GError **error)
{
  g_autoptr (GByteArray) states = g_byte_array_new ();
  g_autoptr (InfSha256) hash = inf_sha256_new_recording (INF_CHUNK_BYTES, states);

  if (!inf_sparse_copy_hashing (from_fd, to_fd, G_MAXUINT64, copy, hash, &ret_object->size_bytes,
                                error))
    return FALSE;
  inf_sha256_finish (hash, ret_object->id.bytes);
  *ret_list = inf_object_is_chunked (ret_object->size_bytes)
                  ? g_bytes_new (states->data, states->len)
                  : NULL;
  return TRUE;
}

static gboolean
is_same_time (const struct timespec *one, const struct timespec *other)
{
  return one->tv_sec == other->tv_sec && one->tv_nsec == other->tv_nsec;
}

/* Returns whether @file, the result of stat() on @path, is unchanged since it was hashed,
 * judging by its timestamps. */
gboolean
inf_store_is_current (const char *path, const struct stat *file)
{
  struct stat name;

  if (!S_ISREG (file->st_mode) || lstat (path, &name) != 0)
    return FALSE;
  return !S_ISLNK (name.st_mode) || is_same_time (&name.st_mtim, &file->st_ctim);
}

static void
mark_verified_locked (InfStore *store, const InfObjectId *id)
{
  g_autofree char *path = inf_store_build_path (store->dir, id);
  struct stat info = { 0 };

  stat (path, &info);
  InfObjectState *state = ensure_state_locked (store, id);
  state->is_verified = TRUE;
  state->mtime = info.st_mtim;
  state->ctime = info.st_ctim;
}

/* Returns: whether the object @id, open as @fd, was verified and has not been written since */
gboolean
inf_store_is_verified (InfStore *store, const InfObjectId *id, int fd)
{
  InfObjectState state = inf_store_get_state (store, id);
  struct stat info;

  return state.is_verified && fstat (fd, &info) == 0 && is_same_time (&state.mtime, &info.st_mtim);
}

/* Returns: whether the object was verified, and not even its attributes or links have changed */
gboolean
inf_store_is_untouched (InfStore *store, const InfObjectId *id)
{
  g_autofree char *path = inf_store_build_path (store->dir, id);
  InfObjectState state = inf_store_get_state (store, id);
  struct stat info;

  if (stat (path, &info) != 0)
    return inf_bundles_is_verified (store->bundles, id);
  return state.is_verified && is_same_time (&state.ctime, &info.st_ctim);
}

/* Keeps inf_store_is_untouched() true after the caller has removed a hard link to the object. */
void
inf_store_note_unlinked (InfStore *store, const InfObjectId *id)
{
  g_autofree char *path = inf_store_build_path (store->dir, id);
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&store->lock);
  InfObjectState *state = g_hash_table_lookup (store->states, id);
  struct stat info;

  if (state && stat (path, &info) == 0 && is_same_time (&state->mtime, &info.st_mtim))
    state->ctime = info.st_ctim;
}

/* Returns whether an existing object stays, instead of being replaced by the file @path. */
static gboolean
is_better_copy (const InfObjectState *state, const struct stat *existing, const char *path)
{
  /* A symbolic link to a shared file never replaces a valid object. */
  if (g_file_test (path, G_FILE_TEST_IS_SYMLINK))
    return TRUE;
  /* The cache's trees may have hard links to an intact cached object. */
  return state->is_cached && state->is_verified && is_same_time (&state->mtime, &existing->st_mtim);
}

/* Renames @path to the object's path @to, and creates the folder of that if necessary. */
static gboolean
rename_to_object (const char *path, const char *to)
{
  if (g_rename (path, to) == 0)
    return TRUE;
  if (errno != ENOENT)
    return FALSE;

  g_autofree char *dir = g_path_get_dirname (to);
  if (g_mkdir (dir, 0700) != 0)
    return FALSE;
  return g_rename (path, to) == 0;
}

static void
list_locked (InfStore *store, InfObjectState *state)
{
  state->visibility = INF_OBJECT_LISTED;
  if (state->is_watched)
    inf_store_notify (store, &state->id, TRUE);
}

/* Lists an object that a bundle has just received, or has had while it was hidden. */
void
inf_store_reveal (InfStore *store, const InfObjectId *id)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&store->lock);

  list_locked (store, ensure_state_locked (store, id));
}

/* @ret_existed: (out): whether the store had the object already */
static gboolean
adopt_locked (InfStore *store, const char *path, const InfObjectId *id, gboolean is_for_cache,
              gboolean *ret_existed, GError **error)
{
  g_autofree char *to = inf_store_build_path (store->dir, id);
  InfObjectState *state = ensure_state_locked (store, id);
  struct stat info;
  gboolean exists = stat (to, &info) == 0 && inf_store_is_current (to, &info);
  gboolean is_kept = exists && is_better_copy (state, &info, path);

  if (!exists && is_bundled (store, id))
    {
      exists = TRUE;
      is_kept = g_file_test (path, G_FILE_TEST_IS_SYMLINK);
    }
  if (!is_kept)
    {
      if (!rename_to_object (path, to))
        return inf_error_set_errno (error, INF_ERROR_FAILED, "%s", to);
      mark_verified_locked (store, id);
    }
  if (is_for_cache)
    {
      state->is_cached = TRUE;
      if (!exists)
        state->visibility = INF_OBJECT_HIDDEN;
    }
  else if (!exists || state->visibility != INF_OBJECT_LISTED)
    list_locked (store, state);
  *ret_existed = exists;
  return TRUE;
}

/* Takes @path, and leaves no file there. */
static gboolean
adopt (InfStore *store, char *path, const InfObjectId *id, gboolean is_for_cache, GError **error)
{
  gboolean existed = FALSE;

  g_mutex_lock (&store->lock);
  gboolean is_stored = adopt_locked (store, path, id, is_for_cache, &existed, error);
  g_mutex_unlock (&store->lock);
  /* rename() leaves the source in place if both paths are hard links to the same file. */
  if (existed || !is_stored)
    g_unlink (path);
  g_free (path);
  return is_stored;
}

/**
 * inf_store_adopt:
 * @path: (transfer full): a complete file from inf_store_create_temporary()
 * @id: the file's hash, which the caller has verified
 * @list: (nullable): the file's chunk hashes; see inf-chunk-list.h
 * @error: #INF_ERROR_FAILED
 *
 * Turns a temporary file into an object of the store.
 */
gboolean
inf_store_adopt (InfStore *store, char *path, const InfObjectId *id, GBytes *list, GError **error)
{
  if (!adopt (store, path, id, FALSE, error))
    return FALSE;
  write_list (store, id, list);
  return TRUE;
}

/* Gives a bundled object its own file @path too. That is synced, as the bundle may be. */
static gboolean
unbundle (InfStore *store, const InfObjectId *id, const char *path, GError **error)
{
  g_autoptr (GBytes) content = inf_bundles_read (store->bundles, id, error);
  g_autofree char *temporary = NULL;

  if (!content)
    return FALSE;
  inf_autofd int fd = inf_store_create_temporary (store, &temporary, error);
  if (fd < 0)
    return FALSE;
  gboolean is_written
      = inf_fd_write_all (fd, g_bytes_get_data (content, NULL), g_bytes_get_size (content))
        && fsync (fd) == 0;

  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&store->lock);
  if (!is_written || !is_bundled (store, id) || !rename_to_object (temporary, path))
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "%s", path);
      g_unlink (temporary);
      return FALSE;
    }
  mark_verified_locked (store, id);
  return TRUE;
}

/* Blocks to give a bundled object its own file, so prefer inf_store_open_object().
 *
 * Returns: (transfer full): the path of the object's file, whether or not it exists */
char *
inf_store_get_path (InfStore *store, const InfObjectId *id)
{
  char *path = inf_store_build_path (store->dir, id);
  g_autoptr (GError) error = NULL;

  if (!is_bundled (store, id) || g_file_test (path, G_FILE_TEST_EXISTS))
    return path;
  if (!unbundle (store, id, path, &error))
    g_message ("cannot extract a stored file: %s", error->message);
  return path;
}

/* Like inf_store_adopt(), but the object is cached, and hidden if it is new. */
gboolean
inf_store_adopt_cached (InfStore *store, char *path, const InfObjectId *id, GError **error)
{
  return adopt (store, path, id, TRUE, error);
}

/* Marks an existing object as cached, or ends that and deletes it unless it is in use. Blocks. */
void
inf_store_set_cached (InfStore *store, const InfObjectId *id, gboolean is_cached)
{
  g_mutex_lock (&store->lock);
  ensure_state_locked (store, id)->is_cached = is_cached;
  g_autofree char *detached = inf_store_release_locked (store, id);
  g_mutex_unlock (&store->lock);
  if (detached)
    g_unlink (detached);
}

/* Makes a cached object, which the caller has pinned, available until its last pin is released. */
void
inf_store_recall (InfStore *store, const InfObjectId *id)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&store->lock);
  InfObjectState *state = ensure_state_locked (store, id);

  g_assert (state->n_pins > 0);
  if (state->visibility == INF_OBJECT_HIDDEN)
    state->visibility = INF_OBJECT_RECALLED;
}

gboolean
inf_store_is_pinned (InfStore *store, const InfObjectId *id)
{
  return inf_store_get_state (store, id).n_pins > 0;
}

/**
 * inf_store_pin:
 *
 * Keeps an object in the store until the matching inf_store_unpin(). The object does not have to
 * exist yet.
 */
void
inf_store_pin (InfStore *store, const InfObjectId *id)
{
  g_mutex_lock (&store->lock);
  ensure_state_locked (store, id)->n_pins++;
  g_mutex_unlock (&store->lock);
}

/* Decrements the object's use count. Returns whether nothing uses the object any more. */
static gboolean
unpin_locked (InfStore *store, const InfObjectId *id)
{
  InfObjectState *state = g_hash_table_lookup (store->states, id);

  /* A pinned object keeps its state, even if its file is lost. */
  g_assert (state != NULL && state->n_pins > 0);
  state->n_pins--;
  return state->n_pins == 0;
}

/* Releases a pin, but keeps the object. After its last pin, it counts as one from an earlier run.
 */
void
inf_store_unpin_and_forget (InfStore *store, const InfObjectId *id)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&store->lock);
  gboolean is_unused = unpin_locked (store, id);

  if (is_unused)
    g_hash_table_remove (store->states, id);
}

static void
hide_locked (InfStore *store, const InfObjectId *id, gboolean existed)
{
  InfObjectState *state = ensure_state_locked (store, id);

  if (existed && state->is_watched && state->visibility == INF_OBJECT_LISTED)
    inf_store_notify (store, id, FALSE);
  if (state->n_pins == 0)
    state->is_watched = FALSE;
  state->visibility = INF_OBJECT_HIDDEN;
  if (state->n_pins == 0 && !state->is_cached)
    g_hash_table_remove (store->states, id);
}

/* Moves an object to a temporary path and returns the path, or %NULL if the object is missing.
 * Renaming is fast, whereas deleting a large file can take seconds, so that is left to
 * inf_store_delete_detached().
 * @keeps_bundled: whether a copy in a bundle takes the place of the object's own file */
static char *
detach_locked (InfStore *store, const InfObjectId *id, gboolean keeps_bundled)
{
  g_autofree char *path = inf_store_build_path (store->dir, id);
  g_autofree char *detached = make_temporary_path (store);
  g_autofree char *list_path = get_list_path (store, id);

  ensure_state_locked (store, id)->is_verified = FALSE;
  /* A bundled object is too small to have a list. */
  if (!is_bundled (store, id))
    g_unlink (list_path);
  gboolean existed = g_rename (path, detached) == 0;
  gboolean was_bundled
      = keeps_bundled ? is_bundled (store, id) : inf_bundles_remove (store->bundles, id);
  if (!was_bundled || !keeps_bundled)
    hide_locked (store, id, existed || was_bundled);
  return existed ? g_steal_pointer (&detached) : NULL;
}

/* Detaches an object unless it is pinned. Only hides it if it is cached, or may turn out to be. */
char *
inf_store_release_locked (InfStore *store, const InfObjectId *id)
{
  InfObjectState state = inf_store_get_state_locked (store, id);

  if (state.n_pins > 0)
    return NULL;
  if (state.is_cached || store->defers_removal)
    {
      hide_locked (store, id, TRUE);
      return NULL;
    }
  if (store->backup)
    inf_store_remove_unneeded (store->backup, id, NULL);
  return detach_locked (store, id, FALSE);
}

static InfThreadPool removers = { .name = "remove", .max_threads = 4 };

static void
remove_in_thread (gpointer path)
{
  g_unlink (path);
  g_free (path);
}

/* @path: (transfer full) (nullable): from inf_store_release_locked()
 *
 * Deletes the file in a background thread. */
void
inf_store_delete_detached (char *path)
{
  if (path)
    inf_thread_pool_push (&removers, remove_in_thread, path);
}

/**
 * inf_store_unpin:
 *
 * Releases a pin, and removes the object if that was the last one.
 */
void
inf_store_unpin (InfStore *store, const InfObjectId *id)
{
  char *detached = NULL;

  g_mutex_lock (&store->lock);
  gboolean is_unused = unpin_locked (store, id);
  if (is_unused)
    detached = inf_store_release_locked (store, id);
  g_mutex_unlock (&store->lock);
  inf_store_delete_detached (detached);
}

typedef struct
{
  InfStore *store;
  GArray *ids; /* of InfObjectId */
} Unneeded;

/* Deletes objects whose use count reached zero. Skips those that have come into use (been
 * pinned) again in the meantime. */
static void
remove_unneeded_in_thread (gpointer data)
{
  Unneeded *unneeded = data;
  InfStore *store = unneeded->store;

  for (guint i = 0; i < unneeded->ids->len; i++)
    {
      const InfObjectId *id = &g_array_index (unneeded->ids, InfObjectId, i);
      g_autofree char *detached = NULL;

      g_mutex_lock (&store->lock);
      detached = inf_store_release_locked (store, id);
      g_mutex_unlock (&store->lock);
      if (detached)
        g_unlink (detached);
    }
  g_array_unref (unneeded->ids);
  inf_store_unref (store);
  g_free (unneeded);
}

/**
 * inf_store_unpin_all:
 * @ids: (element-type InfObjectId) (transfer full): pinned objects
 *
 * Like inf_store_unpin(), but for many objects. A thread removes them asynchronously.
 */
void
inf_store_unpin_all (InfStore *store, GArray *ids)
{
  Unneeded *unneeded = g_new0 (Unneeded, 1);

  unneeded->store = inf_store_ref (store);
  unneeded->ids = g_array_new (FALSE, FALSE, sizeof (InfObjectId));
  g_mutex_lock (&store->lock);
  for (guint i = 0; i < ids->len; i++)
    {
      const InfObjectId *id = &g_array_index (ids, InfObjectId, i);
      gboolean is_unused = unpin_locked (store, id);

      if (is_unused)
        g_array_append_val (unneeded->ids, *id);
    }
  g_mutex_unlock (&store->lock);
  g_array_unref (ids);
  inf_thread_pool_push (&removers, remove_unneeded_in_thread, unneeded);
}

/* @path: (transfer full): a temporary file whose hash is @id
 *
 * Adds @path as the object @id, and pins it for the caller so that it is not removed. */
static gboolean
adopt_pinned (InfStore *store, char *path, const InfObjectId *id, GBytes *list, GError **error)
{
  inf_store_pin (store, id);
  if (inf_store_adopt (store, path, id, list, error))
    return TRUE;
  inf_store_unpin (store, id);
  return FALSE;
}

/* Hashes @from_fd and adds @path (transfer full) to the store. @to_fd is open on @path and
 * receives a copy, or is -1 if @path already has the content. */
static gboolean
hash_and_adopt (InfStore *store, char *path, int from_fd, int to_fd, InfCopy *copy,
                InfObjectId *ret_id, guint64 *ret_size_bytes, GError **error)
{
  g_autoptr (GBytes) list = NULL;
  InfObject object;

  if (!hash_file (from_fd, to_fd, copy, &object, &list, error))
    {
      inf_store_discard (store, path);
      return FALSE;
    }
  if (!adopt_pinned (store, path, &object.id, list, error))
    return FALSE;
  *ret_id = object.id;
  if (ret_size_bytes)
    *ret_size_bytes = object.size_bytes;
  return TRUE;
}

/**
 * inf_store_add_fd:
 * @fd: a regular file, which is read from the start
 *
 * Like inf_store_add_file(), but does not add the file's size to the progress total: the caller
 * must call inf_copy_expect(). Uses a reflink if the file system supports it (Btrfs, XFS).
 */
gboolean
inf_store_add_fd (InfStore *store, int fd, InfCopy *copy, InfObjectId *ret_id,
                  guint64 *ret_size_bytes, GError **error)
{
  char *path = NULL;
  int to = inf_store_create_temporary (store, &path, error);
  gboolean is_added = FALSE;
  struct stat info;

  if (to < 0)
    return FALSE;
  if (ioctl (to, FICLONE, fd) == 0)
    is_added = hash_and_adopt (store, path, to, -1, copy, ret_id, ret_size_bytes, error);
  else if (fstat (fd, &info) != 0
           || inf_store_has_space (store, 0, MIN (info.st_size, info.st_blocks * STAT_BLOCK_BYTES),
                                   error))
    is_added = hash_and_adopt (store, path, fd, to, copy, ret_id, ret_size_bytes, error);
  else
    inf_store_discard (store, path);
  close (to);
  return is_added;
}

/* Creates the symbolic link @link to @path, which is open as @fd. Sets errno on failure. */
static gboolean
create_reference (const char *link, const char *path, int fd)
{
  struct stat info;

  if (fstat (fd, &info) != 0 || symlink (path, link) != 0)
    return FALSE;

  const struct timespec times[] = { info.st_ctim, info.st_ctim };
  return utimensat (AT_FDCWD, link, times, AT_SYMLINK_NOFOLLOW) == 0;
}

/**
 * inf_store_add_reference:
 * @path: the absolute path of a regular file, without symbolic links
 * @copy: (nullable): receives progress
 * @ret_id: (out): the object, which the caller must release with inf_store_unpin(); unchanged on
 *   failure
 * @error: #INF_ERROR_CANCELLED, #INF_ERROR_FAILED
 *
 * Hashes a file and adds a symbolic link to it to the store, without copying. The object disappears
 * when the file changes, which may happen before this function returns.
 */
gboolean
inf_store_add_reference (InfStore *store, const char *path, InfCopy *copy, InfObjectId *ret_id,
                         GError **error)
{
  char *link = make_temporary_path (store);
  /* Another user with write access could replace a path component with a symbolic link. */
  struct open_how how
      = { .flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK, .resolve = RESOLVE_NO_SYMLINKS };
  inf_autofd int fd = (int)syscall (SYS_openat2, AT_FDCWD, path, &how, sizeof how);

  if (fd < 0 || !create_reference (link, path, fd))
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "%s", path);
      inf_store_discard (store, link);
      return FALSE;
    }
  return hash_and_adopt (store, link, fd, -1, copy, ret_id, NULL, error);
}

/**
 * inf_store_add_linked:
 * @fd: a regular file that is no longer being written
 * @copy: (nullable): receives progress
 * @ret_id: (out): the object, which the caller must release with inf_store_unpin(); unchanged on
 *   failure
 * @error: #INF_ERROR_TOO_LARGE if the disk is full, #INF_ERROR_FAILED
 *
 * Hashes a file and hard-links it into the store. Falls back to copying.
 */
gboolean
inf_store_add_linked (InfStore *store, int fd, InfCopy *copy, InfObjectId *ret_id,
                      guint64 *ret_size_bytes, GError **error)
{
  g_autofree char *file = g_strdup_printf ("/proc/self/fd/%d", fd);
  g_autofree char *path = make_temporary_path (store);

  if (linkat (AT_FDCWD, file, AT_FDCWD, path, AT_SYMLINK_FOLLOW) != 0)
    return inf_store_add_fd (store, fd, copy, ret_id, ret_size_bytes, error);
  return hash_and_adopt (store, g_steal_pointer (&path), fd, -1, copy, ret_id, ret_size_bytes,
                         error);
}

static gboolean
has_intact_copy (InfStore *store, const InfObjectId *id, const void *data, gsize size_bytes)
{
  g_autofree char *path = inf_store_build_path (store->dir, id);
  g_autofree char *stored = NULL;
  gsize stored_bytes;

  if (inf_store_get_state (store, id).visibility != INF_OBJECT_LISTED
      || !inf_store_owns (store, id))
    return FALSE;
  if (!g_file_get_contents (path, &stored, &stored_bytes, NULL) || stored_bytes != size_bytes)
    return FALSE;
  return size_bytes == 0 || memcmp (stored, data, size_bytes) == 0;
}

/* Makes sure that the store has the object @id, whose content is @data. */
gboolean
inf_store_write_object (InfStore *store, const InfObjectId *id, const void *data, gsize size_bytes,
                        GError **error)
{
  /* An existing copy may be synced already, which a new one would have to be again. */
  if (has_intact_copy (store, id, data, size_bytes))
    return TRUE;

  g_autofree char *path = make_temporary_path (store);
  if (!g_file_set_contents_full (path, data, (gssize)size_bytes, G_FILE_SET_CONTENTS_NONE, 0400,
                                 error))
    return FALSE;
  return inf_store_adopt (store, g_steal_pointer (&path), id, NULL, error);
}

/**
 * inf_store_add_bytes:
 * @bytes: the content to store; should be small, because it is hashed synchronously
 * @ret_id: (out): the object, which the caller must release with inf_store_unpin(); unchanged on
 *   failure
 * @error: #INF_ERROR_FAILED or a #GFileError
 */
gboolean
inf_store_add_bytes (InfStore *store, GBytes *bytes, InfObjectId *ret_id, GError **error)
{
  gsize size;
  const char *data = g_bytes_get_data (bytes, &size);
  InfObjectId id;

  inf_sha256_of_data (data, size, id.bytes);
  inf_store_pin (store, &id);
  if (!inf_store_write_object (store, &id, data, size, error))
    {
      inf_store_unpin (store, &id);
      return FALSE;
    }
  *ret_id = id;
  return TRUE;
}

/**
 * inf_store_add_file:
 * @copy: (nullable): receives progress
 * @ret_id: (out): the object, pinned for the caller; unchanged on failure
 * @ret_size_bytes: (out) (optional)
 * @error: #INF_ERROR_NOT_FOUND, #INF_ERROR_INVALID if @path is not a regular file,
 *   #INF_ERROR_TOO_LARGE if the disk is full, #INF_ERROR_CANCELLED, #INF_ERROR_FAILED
 *
 * Copies a file into the store.
 */
gboolean
inf_store_add_file (InfStore *store, const char *path, InfCopy *copy, InfObjectId *ret_id,
                    guint64 *ret_size_bytes, GError **error)
{
  struct stat info;
  inf_autofd int fd = open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

  if (fd < 0)
    return inf_error_set_errno (error, inf_error_code_for_read (errno), "%s", path);
  if (fstat (fd, &info) != 0 || !S_ISREG (info.st_mode))
    return inf_error_set (error, INF_ERROR_INVALID, "'%s' is not a regular file", path);
  inf_copy_expect (copy, (guint64)info.st_size);
  gboolean added = inf_store_add_fd (store, fd, copy, ret_id, ret_size_bytes, error);
  if (!added)
    g_prefix_error (error, "%s: ", path);
  return added;
}

/**
 * inf_store_has:
 *
 * Returns: whether the complete object is in the store and is not hidden
 */
gboolean
inf_store_has (InfStore *store, const InfObjectId *id)
{
  g_autofree char *path = inf_store_build_path (store->dir, id);
  struct stat info;

  if (inf_store_get_state (store, id).visibility == INF_OBJECT_HIDDEN)
    return FALSE;
  return is_bundled (store, id) || (stat (path, &info) == 0 && inf_store_is_current (path, &info));
}

/* Returns: whether the store has its own copy of the object, rather than a symbolic link to a
 *   file that the owner shares. Jobs need a copy, because a shared file can change while it is
 *   in use. */
gboolean
inf_store_owns (InfStore *store, const InfObjectId *id)
{
  g_autofree char *path = inf_store_build_path (store->dir, id);
  struct stat info;

  if (inf_store_get_state (store, id).visibility == INF_OBJECT_HIDDEN)
    return FALSE;
  return lstat (path, &info) == 0 ? S_ISREG (info.st_mode) : is_bundled (store, id);
}

/* Like inf_store_is_verified(), for the store's own copy of @object, and without opening it. */
gboolean
inf_store_owns_verified (InfStore *store, const InfObject *object)
{
  g_autofree char *path = inf_store_build_path (store->dir, &object->id);
  InfObjectState state = inf_store_get_state (store, &object->id);
  struct stat info;

  if (!state.is_verified && !inf_store_has_bundled (store, object))
    return FALSE;
  if (lstat (path, &info) != 0)
    return inf_store_has_bundled (store, object)
           && inf_bundles_is_verified (store->bundles, &object->id);
  if (!state.is_verified || !S_ISREG (info.st_mode))
    return FALSE;
  return (guint64)info.st_size == object->size_bytes && is_same_time (&state.mtime, &info.st_mtim);
}

/* Marks an object for verification before its next use. */
void
inf_store_mark_unverified (InfStore *store, const InfObjectId *id)
{
  g_mutex_lock (&store->lock);
  ensure_state_locked (store, id)->is_verified = FALSE;
  g_mutex_unlock (&store->lock);
}

/* Verifies an object once per run of the node, because the disk may have changed in between.
 * Removes a corrupt object so that it can be downloaded again. */
static gboolean
verify (InfStore *store, const InfObjectId *id, int fd, InfCopy *copy, GError **error)
{
  g_autoptr (GBytes) list = NULL;
  char *detached = NULL;
  InfObject found;

  if (inf_store_get_state (store, id).is_verified)
    return TRUE;
  if (!hash_file (fd, -1, copy, &found, &list, error))
    return FALSE;
  gboolean is_whole = inf_object_id_equal (&found.id, id);
  if (is_whole && inf_store_has (store, id))
    write_list (store, id, list);
  g_mutex_lock (&store->lock);
  if (is_whole)
    mark_verified_locked (store, id);
  else if (!inf_store_get_state_locked (store, id).is_verified)
    detached = detach_locked (store, id, TRUE);
  g_mutex_unlock (&store->lock);
  inf_store_delete_detached (detached);
  lseek (fd, 0, SEEK_SET);
  if (is_whole)
    return TRUE;
  g_autofree char *hex = inf_sha256_to_hex (id->bytes);
  return inf_error_set (error, INF_ERROR_CORRUPT, "file %.12s… is corrupt on disk and was removed",
                        hex);
}

/* Returns: (transfer full): the object's own file, or -1 with errno set */
static int
open_own_file (InfStore *store, const InfObjectId *id, guint64 *ret_size_bytes)
{
  g_autofree char *path = inf_store_build_path (store->dir, id);
  struct stat info;
  inf_autofd int fd = open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

  if (fd < 0)
    return -1;
  if (fstat (fd, &info) != 0 || !inf_store_is_current (path, &info))
    {
      errno = ENOENT;
      return -1;
    }
  *ret_size_bytes = (guint64)info.st_size;
  return g_steal_fd (&fd);
}

/* Returns: (transfer full): a verified copy of a bundled object in memory, or -1 */
static int
open_bundled (InfStore *store, const InfObjectId *id, guint64 *ret_size_bytes, GError **error)
{
  g_autoptr (GBytes) content = inf_bundles_read (store->bundles, id, error);
  gsize size_bytes;

  if (!content)
    return -1;
  gconstpointer data = g_bytes_get_data (content, &size_bytes);
  inf_autofd int fd = memfd_create ("object", MFD_CLOEXEC);
  if (fd < 0 || !inf_fd_pwrite_all (fd, data, size_bytes, 0))
    {
      inf_error_set (error, INF_ERROR_FAILED, "%s", g_strerror (errno));
      return -1;
    }
  *ret_size_bytes = size_bytes;
  return g_steal_fd (&fd);
}

typedef enum
{
  VERIFY_NEVER,
  VERIFY_ONCE,
  VERIFY_AGAIN,
} Verification;

/* @verification: applies to the object's own file. A bundled object is always verified */
static int
open_object (InfStore *store, const InfObjectId *id, Verification verification, InfCopy *copy,
             guint64 *ret_size_bytes, GError **error)
{
  g_autoptr (GError) local = NULL;
  guint64 size_bytes = 0;
  inf_autofd int fd = open_own_file (store, id, &size_bytes);

  if (fd < 0 && errno != ENOENT)
    inf_error_set (&local, inf_error_code_for_read (errno), "%s", g_strerror (errno));
  if (fd >= 0 && verification == VERIFY_AGAIN)
    inf_store_mark_unverified (store, id);
  if (fd >= 0 && verification != VERIFY_NEVER && !verify (store, id, fd, copy, &local))
    {
      inf_fd_clear (&fd);
      if (local->code != INF_ERROR_CORRUPT || !is_bundled (store, id))
        {
          g_propagate_error (error, g_steal_pointer (&local));
          return -1;
        }
      g_clear_error (&local);
    }
  if (fd < 0 && !local)
    fd = open_bundled (store, id, &size_bytes, &local);
  if (fd < 0)
    {
      g_autofree char *hex = inf_sha256_to_hex (id->bytes);

      g_propagate_prefixed_error (error, g_steal_pointer (&local),
                                  "cannot open object %.12s…: ", hex);
      return -1;
    }
  *ret_size_bytes = size_bytes;
  return g_steal_fd (&fd);
}

/**
 * inf_store_check:
 * @copy: (nullable): receives progress
 * @error: as for inf_store_open_object(), or #INF_ERROR_CANCELLED
 *
 * Verifies an object now and removes it if it is corrupt. Blocks.
 */
gboolean
inf_store_check (InfStore *store, const InfObjectId *id, InfCopy *copy, GError **error)
{
  guint64 size_bytes;
  inf_autofd int fd = open_object (store, id, VERIFY_AGAIN, copy, &size_bytes, error);

  return fd >= 0;
}

/**
 * inf_store_get_chunk_list:
 * @object: an object that is large enough to be transferred in chunks
 * @error: as for inf_store_open_object()
 *
 * Blocks to rebuild the list if it is missing.
 *
 * Returns: (transfer full) (nullable): the list of the object's chunk hashes; see inf-chunk-list.h
 */
GBytes *
inf_store_get_chunk_list (InfStore *store, const InfObject *object, GError **error)
{
  g_autofree char *path = get_list_path (store, &object->id);
  g_autoptr (GFile) file = g_file_new_for_path (path);
  g_autoptr (GBytes) list = g_file_load_bytes (file, NULL, NULL, NULL);
  InfObject found;

  if (list && inf_chunk_list_is_for (list, object))
    return g_steal_pointer (&list);
  g_clear_pointer (&list, g_bytes_unref);
  int fd = inf_store_open_unchecked (store, &object->id, &found.size_bytes, error);
  if (fd < 0)
    return NULL;
  gboolean is_hashed = hash_file (fd, -1, NULL, &found, &list, error);
  close (fd);
  if (is_hashed && inf_object_equal (&found, object))
    {
      write_list (store, &object->id, list);
      return g_steal_pointer (&list);
    }
  if (is_hashed && inf_store_check (store, &object->id, NULL, error))
    g_set_error_literal (error, INF_ERROR, INF_ERROR_NOT_FOUND,
                         "the file does not have the requested size");
  return NULL;
}

/**
 * inf_store_open_unchecked:
 * @ret_size_bytes: (out): unchanged on failure
 * @error: #INF_ERROR_NOT_FOUND, #INF_ERROR_FAILED
 *
 * Like inf_store_open_object(), but skips verification. Use it when the recipient verifies the
 * data.
 */
int
inf_store_open_unchecked (InfStore *store, const InfObjectId *id, guint64 *ret_size_bytes,
                          GError **error)
{
  return open_object (store, id, VERIFY_NEVER, NULL, ret_size_bytes, error);
}

/**
 * inf_store_open_object:
 * @ret_size_bytes: (out): unchanged on failure
 * @error: #INF_ERROR_NOT_FOUND, #INF_ERROR_CORRUPT, #INF_ERROR_FAILED
 *
 * Opens an object. Blocks to verify it if this is its first use since the node started.
 *
 * Returns: (transfer full): a read-only descriptor that stays valid if the object is removed, or -1
 *   on failure
 */
int
inf_store_open_object (InfStore *store, const InfObjectId *id, guint64 *ret_size_bytes,
                       GError **error)
{
  return open_object (store, id, VERIFY_ONCE, NULL, ret_size_bytes, error);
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
  if (!was_present)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "file %.12s… is not on this node", hex);
  return TRUE;
}
