#include "discovery/files/inf-store-batch.h"

#include "common/inf-error.h"
#include "discovery/files/inf-store-private.h"

#include <errno.h>
#include <unistd.h>

struct _InfStoreBatch
{
  InfStore *store;
  GArray *objects; /* InfObject of each that is not written yet */
  GByteArray *contents;
  GHashTable *ids; /* the set of their InfObjectId */
};

InfStoreBatch *
inf_store_batch_new (InfStore *store)
{
  InfStoreBatch *self = g_new (InfStoreBatch, 1);

  self->store = inf_store_ref (store);
  self->objects = g_array_new (FALSE, FALSE, sizeof (InfObject));
  self->contents = g_byte_array_new ();
  self->ids = g_hash_table_new_full (inf_object_id_hash, inf_object_id_equal, g_free, NULL);
  return self;
}

/* Discards the objects that were not flushed. */
void
inf_store_batch_free (InfStoreBatch *self)
{
  g_hash_table_unref (self->ids);
  g_byte_array_unref (self->contents);
  g_array_unref (self->objects);
  inf_store_unref (self->store);
  g_free (self);
}

/* @error: #INF_ERROR_TOO_LARGE if the disk is full, #INF_ERROR_FAILED */
gboolean
inf_store_batch_flush (InfStoreBatch *self, GError **error)
{
  if (self->objects->len == 0)
    return TRUE;
  if (!inf_store_has_space (self->store, 0, self->contents->len, error)
      || !inf_bundles_add (self->store->bundles, self->objects, self->contents, error))
    return FALSE;
  for (guint i = 0; i < self->objects->len; i++)
    inf_store_reveal (self->store, &g_array_index (self->objects, InfObject, i).id);
  g_array_set_size (self->objects, 0);
  g_byte_array_set_size (self->contents, 0);
  g_hash_table_remove_all (self->ids);
  return TRUE;
}

static gboolean
has_own_file (InfStore *store, const InfObjectId *id)
{
  g_mutex_lock (&store->lock);
  InfObjectState state = inf_store_get_state_locked (store, id);
  gboolean is_new
      = state.visibility == INF_OBJECT_HIDDEN && !state.is_cached && !store->defers_removal;
  g_mutex_unlock (&store->lock);
  if (is_new)
    return FALSE;

  g_autofree char *path = inf_store_build_path (store->dir, id);
  struct stat info;
  return lstat (path, &info) == 0;
}

/**
 * inf_store_batch_add:
 * @object: pinned, and at most %INF_BUNDLE_MAX_OBJECT_BYTES long
 * @content: that of @object, which the caller has verified
 * @error: as for inf_store_batch_flush()
 */
gboolean
inf_store_batch_add (InfStoreBatch *self, const InfObject *object, const guint8 *content,
                     GError **error)
{
  InfStore *store = self->store;

  g_assert (object->size_bytes <= INF_BUNDLE_MAX_OBJECT_BYTES);
  if (g_hash_table_contains (self->ids, &object->id))
    return TRUE;
  /* Such a file would hide the bundled copy, and may be damaged or shared in place. */
  if (has_own_file (store, &object->id))
    return inf_store_write_object (store, &object->id, content, object->size_bytes, error);

  g_autoptr (GBytes) existing = inf_store_read_bundled (store, &object->id);
  if (existing)
    {
      inf_store_reveal (store, &object->id);
      return TRUE;
    }

  gboolean is_full = self->objects->len == INF_BUNDLE_MAX_OBJECTS
                     || self->contents->len + object->size_bytes > INF_BUNDLE_MAX_BYTES;
  if (is_full && !inf_store_batch_flush (self, error))
    return FALSE;
  g_array_append_val (self->objects, *object);
  g_byte_array_append (self->contents, content, (guint)object->size_bytes);
  g_hash_table_add (self->ids, g_memdup2 (&object->id, sizeof object->id));
  return TRUE;
}

/* Returns: how many bytes of @fd fit into @buffer, or -1 with errno set */
static gssize
read_start (int fd, guint8 *buffer, gsize size_bytes)
{
  gsize done_bytes = 0;

  while (done_bytes < size_bytes)
    {
      gssize n = pread (fd, buffer + done_bytes, size_bytes - done_bytes, (off_t)done_bytes);

      if (n == 0)
        break;
      if (n < 0 && errno != EINTR)
        return -1;
      done_bytes += (gsize)MAX (n, 0);
    }
  return (gssize)done_bytes;
}

/* Like inf_store_add_fd(), which it calls for a file that is too large for a bundle. */
gboolean
inf_store_batch_add_fd (InfStoreBatch *self, int fd, InfCopy *copy, InfObject *ret_object,
                        GError **error)
{
  guint8 content[INF_BUNDLE_MAX_OBJECT_BYTES + 1];
  gssize size_bytes = read_start (fd, content, sizeof content);

  if (size_bytes < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot read the file");
  if (size_bytes == sizeof content)
    return inf_store_add_fd (self->store, fd, copy, &ret_object->id, &ret_object->size_bytes,
                             error);

  InfObject object = { .size_bytes = (guint64)size_bytes };
  if (!inf_copy_advance (copy, object.size_bytes, error))
    return FALSE;
  inf_sha256_of_data (content, object.size_bytes, object.id.bytes);
  inf_store_pin (self->store, &object.id);
  if (!inf_store_batch_add (self, &object, content, error))
    {
      inf_store_unpin (self->store, &object.id);
      return FALSE;
    }
  *ret_object = object;
  return TRUE;
}

/* Returns: whether a bundle has @object, even if that is hidden */
gboolean
inf_store_has_bundled (InfStore *store, const InfObject *object)
{
  guint64 size_bytes;

  return inf_bundles_find (store->bundles, &object->id, &size_bytes, NULL)
         && size_bytes == object->size_bytes;
}

/* Returns: (transfer full) (nullable): the verified content, if a bundle has the object */
GBytes *
inf_store_read_bundled (InfStore *store, const InfObjectId *id)
{
  if (!inf_bundles_find (store->bundles, id, NULL, NULL))
    return NULL;
  return inf_bundles_read (store->bundles, id, NULL);
}

/**
 * inf_store_drop_bundled:
 * @id: an object that the caller has pinned once, and must still unpin
 *
 * Removes the object from its bundle if nothing else uses it. An object cannot move out of a
 * bundle, so call this after copying it.
 */
void
inf_store_drop_bundled (InfStore *store, const InfObjectId *id)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&store->lock);

  if (inf_store_has_one_user_locked (store, id))
    inf_bundles_remove (store->bundles, id);
}

/* Frees the disk space of objects that were removed from bundles. Blocks. */
void
inf_store_compact (InfStore *store)
{
  inf_bundles_compact (store->bundles);
}
