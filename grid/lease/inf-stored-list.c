#include "grid/lease/inf-stored-list.h"

#include <unistd.h>

gboolean
inf_stored_bytes_put (InfStore *store, InfStorePins *pins, GBytes *bytes, InfObject *ret_object,
                      GError **error)
{
  InfObjectId id;

  if (!inf_store_add_bytes (store, bytes, &id, error))
    return FALSE;
  inf_store_pins_take (pins, &id);
  ret_object->id = id;
  ret_object->size_bytes = g_bytes_get_size (bytes);
  return TRUE;
}

/* Returns: (transfer full) (nullable): the content of @object */
GBytes *
inf_stored_bytes_get (InfStore *store, const InfObject *object, GError **error)
{
  guint64 size_bytes;

  int fd = inf_store_open_object (store, &object->id, &size_bytes, error);
  if (fd < 0)
    return NULL;
  g_autoptr (GMappedFile) file = g_mapped_file_new_from_fd (fd, FALSE, error);
  close (fd);
  return file ? g_mapped_file_get_bytes (file) : NULL;
}

/**
 * inf_stored_list_put:
 * @ret_object: (out): the hash and size of the stored list; unchanged on failure
 *
 * Adds the encoded @list to @store. @pins keeps it from being deleted.
 */
gboolean
inf_stored_list_put (InfStore *store, InfStorePins *pins, InfFileList *list, InfObject *ret_object,
                     GError **error)
{
  g_autoptr (GBytes) bytes = inf_file_list_encode (list);

  return inf_stored_bytes_put (store, pins, bytes, ret_object, error);
}

/**
 * inf_stored_list_get:
 * @object: an untrusted list that is already in @store
 * @error: an error from the store or from inf_file_list_decode()
 *
 * Returns: (transfer full) (nullable): the list
 */
InfFileList *
inf_stored_list_get (InfStore *store, const InfObject *object, GError **error)
{
  g_autoptr (GBytes) bytes = inf_stored_bytes_get (store, object, error);

  return bytes ? inf_file_list_decode (bytes, error) : NULL;
}

/* Like inf_stored_list_put(), for the list of files of a software environment. */
gboolean
inf_stored_manifest_put (InfStore *store, InfStorePins *pins, const InfManifest *manifest,
                         InfObject *ret_object, GError **error)
{
  g_autoptr (GBytes) bytes = inf_manifest_encode (manifest);

  return inf_stored_bytes_put (store, pins, bytes, ret_object, error);
}

/* Like inf_stored_list_get(), with the errors of inf_manifest_decode(). */
InfManifest *
inf_stored_manifest_get (InfStore *store, const InfObject *object, GError **error)
{
  g_autoptr (GBytes) bytes = inf_stored_bytes_get (store, object, error);

  return bytes ? inf_manifest_decode_shared (bytes, object->id.bytes, error) : NULL;
}

/* Adds the regular files of @tree to @pins. */
void
inf_stored_tree_pin (InfStorePins *pins, const InfTree *tree)
{
  for (guint i = 0; i < tree->len; i++)
    if (inf_tree_get (tree, i)->kind == INF_ENTRY_FILE)
      inf_store_pins_add (pins, &inf_tree_get (tree, i)->object.id);
}
