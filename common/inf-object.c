#include "common/inf-object.h"

#include <string.h>

static const InfField id_fields[] = { { "id", INF_FIXED_BYTES (InfObjectId, bytes) } };
const InfRecordType inf_object_id_type = { "object id", INF_FIELDS (InfObjectId, id_fields) };

static const InfField object_fields[] = {
  { "id", INF_FIXED_BYTES (InfObject, id) },
  { "size", INF_UINT64 (InfObject, size_bytes), .max = G_MAXINT64, .unit = INF_UNIT_BYTES },
};
const InfRecordType inf_object_type = { "stored object", INF_FIELDS (InfObject, object_fields) };

/* Peers choose ids and sizes, so all bytes count and the key is secret. This is multilinear
 * hashing, which is strongly universal (Lemire and Kaser, 2014, section 3). */
guint
inf_object_hash (gconstpointer object)
{
  guint32 words[sizeof (InfObject) / sizeof (guint32) + 1] = { 1 };
  static guint64 key[G_N_ELEMENTS (words)];
  static gsize has_key;
  guint64 sum = 0;

  if (g_once_init_enter (&has_key))
    {
      g_autoptr (GRand) rand = g_rand_new (); /* peers see numbers from the global generator */

      for (guint i = 0; i < G_N_ELEMENTS (key); i++)
        key[i] = (guint64)g_rand_int (rand) << 32 | g_rand_int (rand);
      g_once_init_leave (&has_key, 1);
    }
  memcpy (words + 1, object, sizeof (InfObject));
  for (guint i = 0; i < G_N_ELEMENTS (words); i++)
    sum += key[i] * words[i];
  return (guint)(sum >> 32);
}

guint
inf_object_id_hash (gconstpointer key)
{
  return inf_object_hash (&(InfObject){ *(const InfObjectId *)key });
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
