#include "common/inf-object.h"

#include <string.h>

static const InfField id_fields[] = { { "id", INF_FIXED_BYTES (InfObjectId, bytes) } };
const InfRecordType inf_object_id_type = { "object id", INF_FIELDS (InfObjectId, id_fields) };

static const InfField object_fields[] = {
  { "id", INF_FIXED_BYTES (InfObject, id) },
  { "size", INF_UINT64 (InfObject, size_bytes), .max = G_MAXINT64, .unit = INF_UNIT_BYTES },
};
const InfRecordType inf_object_type = { "stored object", INF_FIELDS (InfObject, object_fields) };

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

/* Compares the size too, so that a peer that claims a wrong size cannot block a correct fetch. */
gboolean
inf_object_equal (gconstpointer a, gconstpointer b)
{
  const InfObject *one = a, *other = b;

  return one->size_bytes == other->size_bytes && inf_object_id_equal (&one->id, &other->id);
}

/* Returns: whether the content has been hashed */
gboolean
inf_object_is_known (const InfObject *object)
{
  return !inf_object_id_equal (&object->id, &(InfObjectId){ 0 });
}
