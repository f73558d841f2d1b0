#include "discovery/files/inf-bundles.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-little-endian.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

/* A bundle has a random name, and never changes once it is written. Numbers are little-endian:
 *
 *   count (4 bytes) | count × { id (32 bytes), size (4 bytes) } | the contents, back to back
 *
 * Removing an object only forgets it, and the file is deleted with its last object. So removed
 * objects can reappear after a restart, where the store takes them for leftovers.
 *
 * Each read verifies the content, so a kill or a power failure may leave any part of a bundle
 * unwritten. */

#define NUMBER_BYTES 4
#define ENTRY_BYTES (sizeof (InfObjectId) + NUMBER_BYTES)
#define MAX_INDEX_BYTES (NUMBER_BYTES + INF_BUNDLE_MAX_OBJECTS * ENTRY_BYTES)

typedef struct _Bundle Bundle;

typedef struct
{
  InfObjectId id;
  Bundle *bundle;
  guint32 offset;
  guint16 size_bytes;
  bool is_verified; /* in this run */
} Member;

/* Each member that is in use holds a reference. */
struct _Bundle
{
  char *path;
  struct timespec ctime;
  guint size_bytes; /* of the members and their entries */
  guint used_bytes; /* likewise, of those that are in use */
  guint n_members;
  Member members[];
};

struct _InfBundles
{
  char *dir;
  GMutex lock;
  GHashTable *members; /* the set of the Member that is in use for each id */
};

static void
bundle_clear (gpointer data)
{
  g_free (((Bundle *)data)->path);
}

static void
bundle_unref (gpointer bundle)
{
  g_atomic_rc_box_release_full (bundle, bundle_clear);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Bundle, bundle_unref)

static void
member_release (gpointer data)
{
  bundle_unref (((Member *)data)->bundle);
}

/* Returns: (transfer full) (nullable): the bundle at @path that starts with the untrusted @index */
static Bundle *
decode_index (const char *path, const struct stat *info, const guint8 *index, gsize size_bytes)
{
  guint64 n_members = size_bytes >= NUMBER_BYTES ? inf_le_read (index, NUMBER_BYTES) : 0;

  if (n_members == 0 || n_members > INF_BUNDLE_MAX_OBJECTS)
    return NULL;
  gsize offset = NUMBER_BYTES + n_members * ENTRY_BYTES;
  if (offset > size_bytes)
    return NULL;

  g_autoptr (Bundle) bundle
      = g_atomic_rc_box_alloc0 (sizeof (Bundle) + n_members * sizeof (Member));
  bundle->path = g_strdup (path);
  bundle->ctime = info->st_ctim;
  bundle->n_members = (guint)n_members;
  for (guint i = 0; i < n_members; i++)
    {
      const guint8 *entry = index + NUMBER_BYTES + i * ENTRY_BYTES;
      guint64 content_bytes = inf_le_read (entry + sizeof (InfObjectId), NUMBER_BYTES);
      Member *member = &bundle->members[i];

      if (content_bytes > INF_BUNDLE_MAX_OBJECT_BYTES)
        return NULL;
      memcpy (member->id.bytes, entry, sizeof member->id.bytes);
      member->bundle = bundle;
      member->offset = (guint32)offset;
      member->size_bytes = (guint16)content_bytes;
      offset += content_bytes;
    }
  bundle->size_bytes = (guint)(offset - NUMBER_BYTES);
  return g_steal_pointer (&bundle);
}

static GByteArray *
encode_index (const GArray *objects)
{
  GByteArray *index = g_byte_array_new ();
  guint8 number[NUMBER_BYTES];

  inf_le_write (number, sizeof number, objects->len);
  g_byte_array_append (index, number, sizeof number);
  for (guint i = 0; i < objects->len; i++)
    {
      const InfObject *object = &g_array_index (objects, InfObject, i);

      inf_le_write (number, sizeof number, object->size_bytes);
      g_byte_array_append (index, object->id.bytes, sizeof object->id.bytes);
      g_byte_array_append (index, number, sizeof number);
    }
  return index;
}

static void
delete_if_unused (const Bundle *bundle)
{
  if (bundle->used_bytes == 0)
    unlink (bundle->path);
}

/* Does nothing if another bundle has the object. That one may be on disk already. */
static void
use_locked (InfBundles *self, Member *member)
{
  if (g_hash_table_contains (self->members, member))
    return;
  member->bundle = g_atomic_rc_box_acquire (member->bundle);
  member->bundle->used_bytes += ENTRY_BYTES + member->size_bytes;
  g_hash_table_add (self->members, member);
}

/* Returns whether @member was in use. */
static gboolean
forget_locked (InfBundles *self, Member *member)
{
  if (g_hash_table_lookup (self->members, member) != member)
    return FALSE;
  member->bundle->used_bytes -= ENTRY_BYTES + member->size_bytes;
  delete_if_unused (member->bundle);
  return g_hash_table_remove (self->members, member);
}

static void
load_bundle (InfBundles *self, const char *path)
{
  inf_autofd int fd = open (path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  g_autofree guint8 *index = g_malloc (MAX_INDEX_BYTES);
  gssize size_bytes = fd >= 0 ? pread (fd, index, MAX_INDEX_BYTES, 0) : -1;
  struct stat info;

  if (size_bytes < 0 || fstat (fd, &info) != 0)
    {
      g_warning ("cannot read '%s': %s", path, g_strerror (errno));
      return;
    }
  g_autoptr (Bundle) bundle = decode_index (path, &info, index, (gsize)size_bytes);
  if (!bundle)
    {
      g_message ("removing the damaged bundle '%s'", path);
      unlink (path);
      return;
    }
  gboolean has_duplicate = FALSE;
  for (guint i = 0; i < bundle->n_members; i++)
    {
      Member *member = &bundle->members[i];

      /* Reading another copy removes it if it is corrupt, so that this one takes its place. */
      g_autoptr (GBytes) other = inf_bundles_read (self, &member->id, NULL);
      has_duplicate |= other != NULL;
      use_locked (self, member);
    }
  /* After a kill during a compaction, this bundle may be the only one that was synced. */
  if (has_duplicate && syncfs (fd) == 0)
    delete_if_unused (bundle);
}

/* Reads the indexes of the bundles in @dir, which is created when it is first needed. */
InfBundles *
inf_bundles_new (const char *dir)
{
  InfBundles *self = g_new0 (InfBundles, 1);
  g_autoptr (GDir) entries = g_dir_open (dir, 0, NULL);
  const char *name;

  self->dir = g_strdup (dir);
  g_mutex_init (&self->lock);
  self->members
      = g_hash_table_new_full (inf_object_id_hash, inf_object_id_equal, member_release, NULL);
  while (entries && (name = g_dir_read_name (entries)))
    {
      g_autofree char *path = g_build_filename (dir, name, NULL);

      load_bundle (self, path);
    }
  return self;
}

void
inf_bundles_free (InfBundles *self)
{
  g_hash_table_unref (self->members);
  g_mutex_clear (&self->lock);
  g_free (self->dir);
  g_free (self);
}

/* Returns: (transfer full) (nullable): a new bundle, of which nothing is in use yet */
static Bundle *
write_bundle (InfBundles *self, const GArray *objects, const GByteArray *contents, GError **error)
{
  g_autofree char *name = g_uuid_string_random ();
  g_autofree char *path = g_build_filename (self->dir, name, NULL);
  g_autoptr (GByteArray) index = encode_index (objects);
  struct stat info;

  mkdir (self->dir, 0700);
  inf_autofd int fd = open (path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0400);
  if (fd < 0 || !inf_fd_write_all (fd, index->data, index->len)
      || !inf_fd_write_all (fd, contents->data, contents->len) || fstat (fd, &info) != 0
      || close (g_steal_fd (&fd)) != 0)
    {
      inf_error_set_errno (error, inf_error_code_for_write (errno), "cannot write '%s'", path);
      unlink (path);
      return NULL;
    }

  Bundle *bundle = decode_index (path, &info, index->data, index->len);
  g_assert (bundle != NULL);
  for (guint i = 0; i < bundle->n_members; i++)
    bundle->members[i].is_verified = true;
  return bundle;
}

/**
 * inf_bundles_add:
 * @objects: (element-type InfObject): at least one, within the limits of a bundle
 * @contents: those of @objects, back to back. The caller has verified them
 * @error: #INF_ERROR_TOO_LARGE if the disk is full, #INF_ERROR_FAILED
 *
 * Writes a bundle, but does not sync it.
 */
gboolean
inf_bundles_add (InfBundles *self, const GArray *objects, const GByteArray *contents,
                 GError **error)
{
  g_autoptr (Bundle) bundle = write_bundle (self, objects, contents, error);

  if (!bundle)
    return FALSE;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  for (guint i = 0; i < bundle->n_members; i++)
    use_locked (self, &bundle->members[i]);
  delete_if_unused (bundle);
  return TRUE;
}

/* Returns: whether a bundle had the object */
gboolean
inf_bundles_remove (InfBundles *self, const InfObjectId *id)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  Member *member = g_hash_table_lookup (self->members, id);

  return member && forget_locked (self, member);
}

/**
 * inf_bundles_find:
 * @ret_size_bytes: (out) (optional)
 * @ret_added_unix_us: (out) (optional): when its bundle was written
 *
 * Returns: whether a bundle has the object. Doesn't read the disk
 */
gboolean
inf_bundles_find (InfBundles *self, const InfObjectId *id, guint64 *ret_size_bytes,
                  gint64 *ret_added_unix_us)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  const Member *member = g_hash_table_lookup (self->members, id);

  if (!member)
    return FALSE;
  const struct timespec *ctime = &member->bundle->ctime;
  if (ret_size_bytes)
    *ret_size_bytes = member->size_bytes;
  if (ret_added_unix_us)
    *ret_added_unix_us = (gint64)ctime->tv_sec * G_USEC_PER_SEC + ctime->tv_nsec / 1000;
  return TRUE;
}

/* Returns: whether the object was verified in this run, and its bundle has not changed */
gboolean
inf_bundles_is_verified (InfBundles *self, const InfObjectId *id)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  const Member *member = g_hash_table_lookup (self->members, id);
  struct stat info;

  if (!member || !member->is_verified || stat (member->bundle->path, &info) != 0)
    return FALSE;
  return info.st_ctim.tv_sec == member->bundle->ctime.tv_sec
         && info.st_ctim.tv_nsec == member->bundle->ctime.tv_nsec;
}

/* Opens the bundle of an object before another thread can delete it.
 * @ret_fd: (out) (transfer full): -1 with errno set if the file cannot be opened
 * Returns: (nullable): the object, with a reference to its bundle */
static Member *
open_member (InfBundles *self, const InfObjectId *id, int *ret_fd, GError **error)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  Member *member = g_hash_table_lookup (self->members, id);

  if (!member)
    {
      inf_error_set (error, INF_ERROR_NOT_FOUND, "not in the store");
      return NULL;
    }
  member->bundle = g_atomic_rc_box_acquire (member->bundle);
  *ret_fd = open (member->bundle->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  return member;
}

/**
 * inf_bundles_read:
 * @error: #INF_ERROR_NOT_FOUND, #INF_ERROR_FAILED
 *
 * Reads and verifies an object. Removes it if it is corrupt, after which it counts as not found.
 *
 * Returns: (transfer full) (nullable): the content
 */
GBytes *
inf_bundles_read (InfBundles *self, const InfObjectId *id, GError **error)
{
  inf_autofd int fd = -1;
  Member *member = open_member (self, id, &fd, error);
  InfObjectId found;

  if (!member)
    return NULL;
  g_autoptr (Bundle) bundle = member->bundle;
  g_autofree guint8 *content = g_malloc (member->size_bytes + 1);
  gssize n = fd >= 0 ? pread (fd, content, member->size_bytes, member->offset) : -1;
  if (n < 0 && errno != ENOENT)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "%s", bundle->path);
      return NULL;
    }
  inf_sha256_of_data (content, (gsize)MAX (n, 0), found.bytes);

  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  member->is_verified = n == member->size_bytes && inf_object_id_equal (&found, id);
  if (member->is_verified)
    return g_bytes_new_take (g_steal_pointer (&content), member->size_bytes);
  forget_locked (self, member);
  inf_error_set (error, INF_ERROR_NOT_FOUND, "it is corrupt on disk and was removed");
  return NULL;
}

/* Syncs the bundle that is open as @fd, and the directory entries that lead to it. */
static gboolean
sync_bundle (InfBundles *self, int fd)
{
  g_autofree char *parent = g_path_get_dirname (self->dir);

  return fd >= 0 && fsync (fd) == 0 && inf_fd_sync_path (self->dir) && inf_fd_sync_path (parent);
}

/* @error: #INF_ERROR_NOT_FOUND, #INF_ERROR_FAILED */
gboolean
inf_bundles_sync (InfBundles *self, const InfObjectId *id, GError **error)
{
  inf_autofd int fd = -1;
  const Member *member = open_member (self, id, &fd, error);

  if (!member)
    return FALSE;
  g_autoptr (Bundle) bundle = member->bundle;
  if (!sync_bundle (self, fd))
    return inf_error_set_errno (error, INF_ERROR_FAILED, "%s", bundle->path);
  return TRUE;
}

/* Appends the #InfObjectId of each object to @ids. */
void
inf_bundles_list (InfBundles *self, GArray *ids)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  const Member *member;
  GHashTableIter iter;

  g_hash_table_iter_init (&iter, self->members);
  while (g_hash_table_iter_next (&iter, (gpointer *)&member, NULL))
    g_array_append_val (ids, member->id);
}

static gboolean
is_in_use (InfBundles *self, const Member *member)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);

  return g_hash_table_lookup (self->members, member) == member;
}

/* Moves the remaining objects of @old to a new bundle. That is synced first, because they may have
 * been synced in the old one. After an error, they stay where they are. */
static void
rewrite_bundle (InfBundles *self, Bundle *old)
{
  g_autoptr (GArray) objects = g_array_new (FALSE, FALSE, sizeof (InfObject));
  g_autoptr (GByteArray) contents = g_byte_array_new ();

  for (guint i = 0; i < old->n_members; i++)
    {
      const Member *member = &old->members[i];
      g_autoptr (GBytes) content
          = is_in_use (self, member) ? inf_bundles_read (self, &member->id, NULL) : NULL;

      if (!content)
        continue;
      const InfObject object = { member->id, g_bytes_get_size (content) };
      g_array_append_val (objects, object);
      g_byte_array_append (contents, g_bytes_get_data (content, NULL), (guint)object.size_bytes);
    }
  g_autoptr (Bundle) new = objects->len > 0 ? write_bundle (self, objects, contents, NULL) : NULL;
  if (!new)
    return;
  inf_autofd int fd = open (new->path, O_RDONLY | O_CLOEXEC);
  gboolean is_synced = sync_bundle (self, fd);

  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  for (guint i = 0; is_synced && i < new->n_members; i++)
    {
      Member *current = g_hash_table_lookup (self->members, &new->members[i]);

      if (!current || current->bundle != old)
        continue;
      forget_locked (self, current);
      use_locked (self, &new->members[i]);
    }
  delete_if_unused (new);
}

/* Returns: (transfer full): the set of the bundles of which less than half is in use */
static GHashTable *
list_wasteful (InfBundles *self)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  GHashTable *wasteful = g_hash_table_new_full (NULL, NULL, bundle_unref, NULL);
  const Member *member;
  GHashTableIter iter;

  g_hash_table_iter_init (&iter, self->members);
  while (g_hash_table_iter_next (&iter, (gpointer *)&member, NULL))
    {
      Bundle *bundle = member->bundle;

      if (bundle->used_bytes < bundle->size_bytes / 2 && !g_hash_table_contains (wasteful, bundle))
        g_hash_table_add (wasteful, g_atomic_rc_box_acquire (bundle));
    }
  return wasteful;
}

/* Frees the disk space of the bundles that consist mostly of removed objects. */
void
inf_bundles_compact (InfBundles *self)
{
  g_autoptr (GHashTable) wasteful = list_wasteful (self);
  GHashTableIter iter;
  gpointer bundle;

  g_hash_table_iter_init (&iter, wasteful);
  while (g_hash_table_iter_next (&iter, &bundle, NULL))
    rewrite_bundle (self, bundle);
}
