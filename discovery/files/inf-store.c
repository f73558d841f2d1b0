#include "discovery/files/inf-store-private.h"

#include "common/inf-error.h"
#include "common/inf-sparse.h"
#include "discovery/files/inf-chunk-list.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <linux/fs.h>
#include <linux/openat2.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Objects lie at DIR/ab/cdef…, named by their hash; what is being written lies in DIR/tmp and gets
 * its name when it is complete and hashed, so that an object is there whole or not at all.
 *
 * Several jobs and leases often need one object at a time: each pins it, and it is removed when the
 * last of them has let go of it. Several threads may use one store: a name is given and taken away
 * only under its lock.
 *
 * After the machine has lost its power a name may stand for anything. So what only jobs and leases
 * needed is swept when the node starts, as they are gone too; what the owner keeps was made lasting
 * before it was written down, and is hashed before its first use in each run.
 *
 * Beside a large object lies its chunk list. A reference is a symbolic link to a file of the
 * owner's, in an object's place: its own time is the file's change time when it was hashed, and it
 * is as good as gone once the two differ. */

/* So much of the disk is left to its owner, whatever comes in: this, or a twentieth of a small one.
 */
#define KEPT_FREE_BYTES ((guint64)1 << 30)
#define KEPT_FREE_SHARE 20

guint
inf_object_id_hash (gconstpointer key)
{
  guint hash;

  memcpy (&hash, key, sizeof hash);
  return hash;
}

gboolean
inf_object_id_equal (gconstpointer a, gconstpointer b)
{
  return memcmp (a, b, sizeof (InfObjectId)) == 0;
}

/* Who states another length means another object, or lies; neither shall be in the other's way. */
gboolean
inf_object_equal (gconstpointer a, gconstpointer b)
{
  const InfObject *one = a, *other = b;

  return one->size_bytes == other->size_bytes && inf_object_id_equal (&one->id, &other->id);
}

/* What a killed node was writing, and what was put there to be removed. */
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
 * @dir: the directory of the objects, made when it is missing; this process's alone
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): the store
 */
InfStore *
inf_store_new (const char *dir, GError **error)
{
  g_autofree char *tmp_dir = g_build_filename (dir, "tmp", NULL);

  if (g_mkdir_with_parents (tmp_dir, 0700) != 0)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "%s: %s", tmp_dir, g_strerror (errno));
      return NULL;
    }
  InfStore *store = g_new0 (InfStore, 1);
  g_atomic_ref_count_init (&store->ref_count);
  store->dir = g_strdup (dir);
  store->tmp_dir = g_steal_pointer (&tmp_dir);
  g_mutex_init (&store->lock);
  store->pins = g_hash_table_new_full (inf_object_id_hash, inf_object_id_equal, g_free, NULL);
  store->verified = g_hash_table_new_full (inf_object_id_hash, inf_object_id_equal, g_free, NULL);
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
  g_hash_table_unref (store->pins);
  g_hash_table_unref (store->verified);
  g_ptr_array_unref (store->grants);
  g_ptr_array_unref (store->sending);
  g_cond_clear (&store->sent);
  g_mutex_clear (&store->lock);
  g_free (store->dir);
  g_free (store->tmp_dir);
  g_free (store);
}

/**
 * inf_store_get_path:
 * @id: an object
 *
 * Returns: (transfer full): where the object lies, or would
 */
char *
inf_store_get_path (InfStore *store, const InfObjectId *id)
{
  g_autofree char *hex = inf_sha256_to_hex (id->bytes);
  g_autofree char *first = g_strndup (hex, 2);

  return g_build_filename (store->dir, first, hex + 2, NULL);
}

static char *
make_temporary_path (InfStore *store)
{
  g_autofree char *name = g_strdup_printf ("%d", g_atomic_int_add (&store->next_tmp, 1));

  return g_build_filename (store->tmp_dir, name, NULL);
}

/**
 * inf_store_has_room:
 * @size_bytes: a file's length
 * @data_bytes: how much of it is no hole
 * @error: #INF_ERROR_TOO_LARGE, with the numbers
 *
 * A file longer than the whole disk is refused whatever its holes are, as it would be hashed for
 * ever. What interrupted transfers left gives way, the least recently used first.
 *
 * Returns: whether the disk has room for that and for what is always left to its owner; what takes
 * none has room on a full disk too
 */
gboolean
inf_store_has_room (InfStore *store, guint64 size_bytes, guint64 data_bytes, GError **error)
{
  struct statvfs disk;

  if (statvfs (store->tmp_dir, &disk) != 0)
    return TRUE;
  guint64 free_bytes = (guint64)disk.f_bavail * disk.f_frsize;
  guint64 disk_bytes = (guint64)disk.f_blocks * disk.f_frsize;
  guint64 kept_bytes = MIN (KEPT_FREE_BYTES, disk_bytes / KEPT_FREE_SHARE);
  gboolean fits
      = data_bytes == 0 || (data_bytes <= free_bytes && kept_bytes <= free_bytes - data_bytes);
  if (size_bytes <= disk_bytes && fits)
    return TRUE;
  if (size_bytes <= disk_bytes
      && inf_store_evict_partial (store, G_MAXINT64, data_bytes + kept_bytes - free_bytes))
    return inf_store_has_room (store, size_bytes, data_bytes, error);
  g_autofree char *needed = g_format_size (size_bytes <= disk_bytes ? data_bytes : size_bytes);
  g_autofree char *there = g_format_size (free_bytes);
  g_autofree char *kept = g_format_size (kept_bytes);
  g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
               "no room for %s: this node's disk has %s free, and %s of it are never filled",
               needed, there, kept);
  return FALSE;
}

/**
 * inf_store_create_temporary:
 * @ret_path: (out) (transfer full): its name
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full): an empty file open for reading and writing, to become an object with
 *   inf_store_adopt(), or to be removed with inf_store_discard(); -1 on failure
 */
int
inf_store_create_temporary (InfStore *store, char **ret_path, GError **error)
{
  g_autofree char *path = make_temporary_path (store);
  int fd = open (path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0400);

  if (fd < 0)
    g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "%s: %s", path, g_strerror (errno));
  else
    *ret_path = g_steal_pointer (&path);
  return fd;
}

/**
 * inf_store_discard:
 * @path: (transfer full): what inf_store_create_temporary() gave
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
  g_autofree char *path = inf_store_get_path (store, id);

  return g_strconcat (path, ".chunks", NULL);
}

/* A list that is missing or cut short is made again when somebody wants it. */
static void
write_list (InfStore *store, const InfObjectId *id, GBytes *list)
{
  g_autofree char *path = list ? get_list_path (store, id) : NULL;

  if (list)
    g_file_set_contents_full (path, g_bytes_get_data (list, NULL), (gssize)g_bytes_get_size (list),
                              G_FILE_SET_CONTENTS_NONE, 0600, NULL);
}

/* inf_sparse_copy(), with the chunk list as well: %NULL for a small object. */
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

/* Whether @file, which @path leads to, is still what was hashed, as far as its times tell. */
gboolean
inf_store_is_current (const char *path, const struct stat *file)
{
  struct stat name;

  return S_ISREG (file->st_mode) && lstat (path, &name) == 0
         && (!S_ISLNK (name.st_mode) || is_same_time (&name.st_mtim, &file->st_ctim));
}

/**
 * inf_store_adopt:
 * @path: (transfer full): what inf_store_create_temporary() gave, written to its end
 * @id: the hash of its content, which the caller has verified
 * @list: (nullable): its chunk list
 * @error: #INF_ERROR_FAILED
 */
gboolean
inf_store_adopt (InfStore *store, char *path, const InfObjectId *id, GBytes *list, GError **error)
{
  g_autofree char *from = path;
  g_autofree char *to = inf_store_get_path (store, id);
  g_autofree char *to_dir = g_path_get_dirname (to);
  gboolean is_new, is_there;

  g_mutex_lock (&store->lock);
  is_new = !inf_store_has (store, id);
  /* a reference takes the place of nothing that is good */
  if (!is_new && g_file_test (from, G_FILE_TEST_IS_SYMLINK))
    {
      g_mutex_unlock (&store->lock);
      g_unlink (from);
      return TRUE;
    }
  is_there = g_rename (from, to) == 0
             || (errno == ENOENT && g_mkdir (to_dir, 0700) == 0 && g_rename (from, to) == 0);
  if (is_there)
    g_hash_table_add (store->verified, g_memdup2 (id, sizeof *id));
  else
    g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "%s: %s", to, g_strerror (errno));
  g_mutex_unlock (&store->lock);
  /* Where both were names of one file already, the first stays. */
  if (!is_new || !is_there)
    g_unlink (from);
  if (is_there)
    write_list (store, id, list);
  if (is_there && is_new)
    inf_store_tell (store, id, TRUE);
  return is_there;
}

static void
pin_locked (InfStore *store, const InfObjectId *id)
{
  guint n = GPOINTER_TO_UINT (g_hash_table_lookup (store->pins, id));

  g_hash_table_insert (store->pins, g_memdup2 (id, sizeof *id), GUINT_TO_POINTER (n + 1));
}

/**
 * inf_store_pin:
 * @id: an object, here already or about to be fetched
 *
 * Keeps it until as many calls of inf_store_unpin().
 */
void
inf_store_pin (InfStore *store, const InfObjectId *id)
{
  g_mutex_lock (&store->lock);
  pin_locked (store, id);
  g_mutex_unlock (&store->lock);
}

/* Returns whether that was the last one. */
static gboolean
let_go_locked (InfStore *store, const InfObjectId *id)
{
  guint n = GPOINTER_TO_UINT (g_hash_table_lookup (store->pins, id));

  if (n > 1)
    g_hash_table_insert (store->pins, g_memdup2 (id, sizeof *id), GUINT_TO_POINTER (n - 1));
  else
    g_hash_table_remove (store->pins, id);
  return n <= 1;
}

/* Takes away an object's name, which is quick; to give back the room of a large file may take
 * seconds, and is for inf_store_remove_aside(). Returns %NULL when it is not here. */
char *
inf_store_set_aside_locked (InfStore *store, const InfObjectId *id)
{
  g_autofree char *path = inf_store_get_path (store, id);
  g_autofree char *aside = make_temporary_path (store);
  g_autofree char *list_path = get_list_path (store, id);

  g_hash_table_remove (store->verified, id);
  g_unlink (list_path);
  if (g_rename (path, aside) != 0)
    return NULL;
  inf_store_tell (store, id, FALSE);
  return g_steal_pointer (&aside);
}

static gpointer
remove_in_thread (gpointer path)
{
  g_unlink (path);
  g_free (path);
  return NULL;
}

/* @path: (transfer full) (nullable) */
void
inf_store_remove_aside (char *path)
{
  if (path)
    g_thread_unref (g_thread_new ("remove", remove_in_thread, path));
}

/**
 * inf_store_unpin:
 * @id: an object that was pinned
 *
 * Removes the object when nobody needs it any more.
 */
void
inf_store_unpin (InfStore *store, const InfObjectId *id)
{
  char *aside = NULL;

  g_mutex_lock (&store->lock);
  if (let_go_locked (store, id))
    aside = inf_store_set_aside_locked (store, id);
  g_mutex_unlock (&store->lock);
  inf_store_remove_aside (aside);
}

typedef struct
{
  InfStore *store;
  GArray *ids; /* of InfObjectId */
} Unneeded;

/* Who has pinned one of them meanwhile keeps it. */
static gpointer
remove_unneeded_in_thread (gpointer data)
{
  Unneeded *unneeded = data;
  InfStore *store = unneeded->store;

  for (guint i = 0; i < unneeded->ids->len; i++)
    {
      const InfObjectId *id = &g_array_index (unneeded->ids, InfObjectId, i);
      g_autofree char *aside = NULL;

      g_mutex_lock (&store->lock);
      if (!g_hash_table_contains (store->pins, id))
        aside = inf_store_set_aside_locked (store, id);
      g_mutex_unlock (&store->lock);
      if (aside)
        g_unlink (aside);
    }
  g_array_unref (unneeded->ids);
  inf_store_unref (store);
  g_free (unneeded);
  return NULL;
}

/**
 * inf_store_unpin_all:
 * @ids: (element-type InfObjectId) (transfer full): objects that were pinned
 *
 * As inf_store_unpin(), of thousands perhaps: they are gone a moment later, as a thread removes
 * them.
 */
void
inf_store_unpin_all (InfStore *store, GArray *ids)
{
  Unneeded *unneeded = g_new0 (Unneeded, 1);

  unneeded->store = inf_store_ref (store);
  unneeded->ids = g_array_new (FALSE, FALSE, sizeof (InfObjectId));
  g_mutex_lock (&store->lock);
  for (guint i = 0; i < ids->len; i++)
    if (let_go_locked (store, &g_array_index (ids, InfObjectId, i)))
      g_array_append_val (unneeded->ids, g_array_index (ids, InfObjectId, i));
  g_mutex_unlock (&store->lock);
  g_array_unref (ids);
  g_thread_unref (g_thread_new ("remove", remove_unneeded_in_thread, unneeded));
}

/* @path: (transfer full): hashed, to become the object @id, which is pinned for the caller */
static gboolean
adopt_pinned (InfStore *store, char *path, const InfObjectId *id, GBytes *list, GError **error)
{
  inf_store_pin (store, id);
  if (inf_store_adopt (store, path, id, list, error))
    return TRUE;
  inf_store_unpin (store, id);
  return FALSE;
}

/* @path: (transfer full): becomes the object that @from_fd has; it is @to_fd, or with -1 has the
 * content already */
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
 * @fd: a regular file, read from its beginning
 *
 * As inf_store_add_file(), but the caller announces the size to @copy. Where the file system can
 * (Btrfs, XFS), the copy shares the file's blocks.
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
           || inf_store_has_room (store, 0, MIN (info.st_size, info.st_blocks * 512), error))
    is_added = hash_and_adopt (store, path, fd, to, copy, ret_id, ret_size_bytes, error);
  else
    inf_store_discard (store, path);
  close (to);
  return is_added;
}

/**
 * inf_store_add_reference:
 * @path: the absolute path of a regular file, without links
 * @copy: (nullable): told how far it is
 * @ret_id: (out): the object, pinned for the caller; left alone on failure
 * @error: #INF_ERROR_CANCELLED by @copy, #INF_ERROR_FAILED
 *
 * Hashes the file and leaves it where it is. The store has the object until the file changes, which
 * it may have by now.
 */
gboolean
inf_store_add_reference (InfStore *store, const char *path, InfCopy *copy, InfObjectId *ret_id,
                         GError **error)
{
  char *link = make_temporary_path (store);
  /* others may write in the folder, and put a link in the place of a part of the path */
  struct open_how how
      = { .flags = O_RDONLY | O_CLOEXEC | O_NONBLOCK, .resolve = RESOLVE_NO_SYMLINKS };
  int fd = (int)syscall (SYS_openat2, AT_FDCWD, path, &how, sizeof how);
  gboolean is_added = FALSE;
  struct stat info;

  if (fd >= 0 && fstat (fd, &info) == 0 && symlink (path, link) == 0
      && utimensat (AT_FDCWD, link, (struct timespec[]){ info.st_ctim, info.st_ctim },
                    AT_SYMLINK_NOFOLLOW)
             == 0)
    is_added = hash_and_adopt (store, link, fd, -1, copy, ret_id, NULL, error);
  else
    {
      g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "%s: %s", path, g_strerror (errno));
      inf_store_discard (store, link);
    }
  if (fd >= 0)
    close (fd);
  return is_added;
}

/**
 * inf_store_add_linked:
 * @fd: a regular file to which nobody writes any more; it may lose its mode
 * @copy: (nullable): told how far it is
 * @ret_id: (out): the object; left alone on failure
 * @ret_size_bytes: (out): its length
 * @error: #INF_ERROR_TOO_LARGE for a full disk, #INF_ERROR_FAILED
 *
 * Hashes the file and gives it one more name, in the store; where that can't be, copies it. The
 * object is pinned for the caller.
 */
gboolean
inf_store_add_linked (InfStore *store, int fd, InfCopy *copy, InfObjectId *ret_id,
                      guint64 *ret_size_bytes, GError **error)
{
  g_autofree char *file = g_strdup_printf ("/proc/self/fd/%d", fd);
  g_autofree char *path = make_temporary_path (store);

  if (fchmod (fd, 0400) != 0 || linkat (AT_FDCWD, file, AT_FDCWD, path, AT_SYMLINK_FOLLOW) != 0)
    return inf_store_add_fd (store, fd, copy, ret_id, ret_size_bytes, error);
  return hash_and_adopt (store, g_steal_pointer (&path), fd, -1, copy, ret_id, ret_size_bytes,
                         error);
}

/**
 * inf_store_add_bytes:
 * @bytes: not many: they are hashed at once
 * @ret_id: (out): the object; left alone on failure
 * @error: #INF_ERROR_FAILED, or a #GFileError
 *
 * The object is pinned for the caller.
 */
gboolean
inf_store_add_bytes (InfStore *store, GBytes *bytes, InfObjectId *ret_id, GError **error)
{
  g_autofree char *path = make_temporary_path (store);
  gsize size;
  const char *data = g_bytes_get_data (bytes, &size);
  InfObjectId id;

  if (!g_file_set_contents_full (path, data, (gssize)size, G_FILE_SET_CONTENTS_NONE, 0400, error))
    return FALSE;
  inf_sha256_of_data (data, size, id.bytes);
  if (!adopt_pinned (store, g_steal_pointer (&path), &id, NULL, error))
    return FALSE;
  *ret_id = id;
  return TRUE;
}

/**
 * inf_store_add_file:
 * @path: a regular file
 * @copy: (nullable): told how far it is
 * @ret_id: (out): the object; left alone on failure
 * @ret_size_bytes: (out) (optional): its length
 * @error: #INF_ERROR_NOT_FOUND, #INF_ERROR_INVALID for anything but a regular file,
 *   #INF_ERROR_TOO_LARGE without room, #INF_ERROR_CANCELLED by @copy, #INF_ERROR_FAILED
 *
 * The object is pinned for the caller.
 */
gboolean
inf_store_add_file (InfStore *store, const char *path, InfCopy *copy, InfObjectId *ret_id,
                    guint64 *ret_size_bytes, GError **error)
{
  struct stat info;
  int fd = open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

  if (fd < 0)
    {
      g_set_error (error, INF_ERROR, errno == ENOENT ? INF_ERROR_NOT_FOUND : INF_ERROR_FAILED,
                   "%s: %s", path, g_strerror (errno));
      return FALSE;
    }
  if (fstat (fd, &info) != 0 || !S_ISREG (info.st_mode))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "%s is not a regular file", path);
      close (fd);
      return FALSE;
    }
  inf_copy_expect (copy, (guint64)info.st_size);
  gboolean added = inf_store_add_fd (store, fd, copy, ret_id, ret_size_bytes, error);
  close (fd);
  if (!added)
    g_prefix_error (error, "%s: ", path);
  return added;
}

/**
 * inf_store_has:
 * @id: an object
 *
 * Returns: whether it is here, whole
 */
gboolean
inf_store_has (InfStore *store, const InfObjectId *id)
{
  g_autofree char *path = inf_store_get_path (store, id);
  struct stat info;

  return stat (path, &info) == 0 && inf_store_is_current (path, &info);
}

/* Returns: whether it is here and no reference, so that it stays as long as it is pinned: what jobs
 * need */
gboolean
inf_store_owns (InfStore *store, const InfObjectId *id)
{
  g_autofree char *path = inf_store_get_path (store, id);
  struct stat info;

  return lstat (path, &info) == 0 && S_ISREG (info.st_mode);
}

/* Has an object hashed before its next use. */
void
inf_store_doubt (InfStore *store, const InfObjectId *id)
{
  g_mutex_lock (&store->lock);
  g_hash_table_remove (store->verified, id);
  g_mutex_unlock (&store->lock);
}

/* Once in each run of the node, as nobody knows what became of the disk meanwhile. What is damaged
 * is removed, so that it can be fetched anew. */
static gboolean
verify (InfStore *store, const InfObjectId *id, int fd, InfCopy *copy, GError **error)
{
  g_autoptr (GBytes) list = NULL;
  char *aside = NULL;
  InfObject found;

  g_mutex_lock (&store->lock);
  gboolean is_verified = g_hash_table_contains (store->verified, id);
  g_mutex_unlock (&store->lock);
  if (is_verified)
    return TRUE;
  if (!hash_file (fd, -1, copy, &found, &list, error))
    return FALSE;
  gboolean is_whole = inf_object_id_equal (&found.id, id);
  if (is_whole && inf_store_has (store, id))
    write_list (store, id, list);
  g_mutex_lock (&store->lock);
  if (is_whole)
    g_hash_table_add (store->verified, g_memdup2 (id, sizeof *id));
  else if (!g_hash_table_contains (store->verified, id))
    aside = inf_store_set_aside_locked (store, id);
  g_mutex_unlock (&store->lock);
  inf_store_remove_aside (aside);
  lseek (fd, 0, SEEK_SET);
  if (is_whole)
    return TRUE;
  g_autofree char *hex = inf_sha256_to_hex (id->bytes);
  g_set_error (error, INF_ERROR, INF_ERROR_CORRUPT,
               "file %.12s… was damaged on this disk, and is removed", hex);
  return FALSE;
}

/**
 * inf_store_check:
 * @copy: (nullable): told how far it is
 * @error: as of inf_store_open_object(); #INF_ERROR_CANCELLED by @copy
 *
 * Hashes an object now, and removes it if it is damaged; blocks.
 */
gboolean
inf_store_check (InfStore *store, const InfObjectId *id, InfCopy *copy, GError **error)
{
  guint64 size_bytes;
  int fd = inf_store_open_unchecked (store, id, &size_bytes, error);

  if (fd < 0)
    return FALSE;
  inf_store_doubt (store, id);
  gboolean is_whole = verify (store, id, fd, copy, error);
  close (fd);
  return is_whole;
}

/**
 * inf_store_get_chunk_list:
 * @object: a chunked object
 * @error: as of inf_store_open_object()
 *
 * Blocks while it hashes an object whose list is lost.
 *
 * Returns: (transfer full) (nullable): see inf-chunk-list.h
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
    g_set_error_literal (error, INF_ERROR, INF_ERROR_NOT_FOUND, "the file has another length");
  return NULL;
}

/**
 * inf_store_open_unchecked:
 * @id: an object
 * @ret_size_bytes: (out): its length; left alone on failure
 * @error: #INF_ERROR_NOT_FOUND, #INF_ERROR_FAILED
 *
 * As inf_store_open_object(), at once: for who hands it to somebody who hashes it.
 */
int
inf_store_open_unchecked (InfStore *store, const InfObjectId *id, guint64 *ret_size_bytes,
                          GError **error)
{
  g_autofree char *path = inf_store_get_path (store, id);
  g_autofree char *hex = inf_sha256_to_hex (id->bytes);
  struct stat info;
  int fd = open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);

  if (fd >= 0 && fstat (fd, &info) == 0 && inf_store_is_current (path, &info))
    {
      *ret_size_bytes = (guint64)info.st_size;
      return fd;
    }
  if (fd >= 0)
    errno = ENOENT;
  g_set_error (error, INF_ERROR, errno == ENOENT ? INF_ERROR_NOT_FOUND : INF_ERROR_FAILED,
               "object %.12s…: %s", hex, errno == ENOENT ? "not here" : g_strerror (errno));
  if (fd >= 0)
    close (fd);
  return -1;
}

/**
 * inf_store_open_object:
 * @id: an object
 * @ret_size_bytes: (out): its length; left alone on failure
 * @error: #INF_ERROR_NOT_FOUND; #INF_ERROR_CORRUPT when it was damaged; #INF_ERROR_FAILED
 *
 * Blocks while it hashes what was there before this node started and was not used since.
 *
 * Returns: (transfer full): the object open for reading, which stays valid when it is removed; -1
 * on failure
 */
int
inf_store_open_object (InfStore *store, const InfObjectId *id, guint64 *ret_size_bytes,
                       GError **error)
{
  guint64 size_bytes;
  int fd = inf_store_open_unchecked (store, id, &size_bytes, error);

  if (fd >= 0 && verify (store, id, fd, NULL, error))
    {
      *ret_size_bytes = size_bytes;
      return fd;
    }
  if (fd >= 0)
    close (fd);
  return -1;
}

static gboolean
sync_path (const char *path, int flags)
{
  int fd = open (path, O_RDONLY | O_CLOEXEC | flags);
  gboolean is_synced = fd >= 0 && fsync (fd) == 0;

  if (fd >= 0)
    close (fd);
  return is_synced;
}

/**
 * inf_store_make_lasting:
 * @id: an object that is to be here after a restart, and is pinned meanwhile
 * @error: #INF_ERROR_FAILED
 *
 * Blocks until the disk has it, and its name. Comes before it is written down anywhere.
 */
gboolean
inf_store_make_lasting (InfStore *store, const InfObjectId *id, GError **error)
{
  g_autofree char *path = inf_store_get_path (store, id);
  g_autofree char *dir = g_path_get_dirname (path);

  if (sync_path (path, 0) && sync_path (dir, O_DIRECTORY) && sync_path (store->dir, O_DIRECTORY))
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_FAILED, "%s: %s", path, g_strerror (errno));
  return FALSE;
}
