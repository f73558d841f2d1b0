#include "discovery/files/inf-file-request-message.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"

#include <string.h>

#define MAX_SIZE_BYTES 128
#define TYPE G_VARIANT_TYPE ("(ay)")

/* Encodes a message of type @kind whose body is only an object id. */
GBytes *
inf_file_id_encode (guint8 kind, const InfObjectId *id)
{
  return inf_wire_encode (
      kind, g_variant_new ("(@ay)", inf_wire_variant_from_data (id->bytes, sizeof id->bytes)));
}

gboolean
inf_file_id_decode (guint8 kind, InfObjectId *ret_id, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body = inf_wire_decode (bytes, kind, TYPE, MAX_SIZE_BYTES, error);
  gsize size;

  if (!body)
    return FALSE;
  g_autoptr (GVariant) id = g_variant_get_child_value (body, 0);
  const void *data = g_variant_get_fixed_array (id, &size, 1);
  if (size != sizeof ret_id->bytes)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "invalid object id length: %zu bytes",
                   size);
      return FALSE;
    }
  memcpy (ret_id->bytes, data, size);
  return TRUE;
}

/**
 * inf_file_request_encode:
 * @objects: (array length=n_objects): in the order in which to send them
 * @n_objects: 1 to %INF_FILE_REQUEST_MAX_OBJECTS
 *
 * Returns: (transfer full): the header of an `infinity-objects` channel, which holds the
 *   concatenated ids. inf-object-stream.c describes the response.
 */
GBytes *
inf_file_request_encode (const InfObject *objects, guint n_objects)
{
  g_autoptr (GByteArray) ids = g_byte_array_new ();

  for (guint i = 0; i < n_objects; i++)
    g_byte_array_append (ids, objects[i].id.bytes, sizeof objects[i].id.bytes);
  return inf_wire_encode (
      INF_KIND_FILE_REQUEST,
      g_variant_new ("(@ay)", inf_wire_variant_from_data (ids->data, ids->len)));
}

/**
 * inf_file_request_decode:
 * @bytes: untrusted
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (element-type InfObjectId) (nullable): the requested objects
 */
GArray *
inf_file_request_decode (GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_FILE_REQUEST, TYPE,
                         INF_FILE_REQUEST_MAX_OBJECTS * sizeof (InfObjectId) + 64, error);
  gsize size;

  if (!body)
    return NULL;
  g_autoptr (GVariant) ids = g_variant_get_child_value (body, 0);
  const void *data = g_variant_get_fixed_array (ids, &size, 1);
  if (size == 0 || size % sizeof (InfObjectId) != 0
      || size / sizeof (InfObjectId) > INF_FILE_REQUEST_MAX_OBJECTS)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "invalid file request length: %zu bytes",
                   size);
      return NULL;
    }
  GArray *wanted = g_array_new (FALSE, FALSE, sizeof (InfObjectId));
  g_array_append_vals (wanted, data, (guint)(size / sizeof (InfObjectId)));
  return wanted;
}
