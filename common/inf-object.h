#pragma once

#include "common/inf-sha256.h"
#include "common/record/inf-record.h"

/**
 * InfObjectId:
 * @bytes: the SHA-256 of the object's content
 */
typedef struct
{
  guint8 bytes[INF_SHA256_SIZE_BYTES];
} InfObjectId;

/**
 * InfObject:
 *
 * The hash and size of a file's content. The id is all zero until the file has been hashed.
 */
typedef struct
{
  InfObjectId id;
  guint64 size_bytes;
} InfObject;

extern const InfRecordType inf_object_id_type, inf_object_type;

guint inf_object_hash (gconstpointer object);
guint inf_object_id_hash (gconstpointer key);
gboolean inf_object_id_equal (gconstpointer a, gconstpointer b);
gboolean inf_object_equal (gconstpointer a, gconstpointer b);
gboolean inf_object_is_known (const InfObject *object);
