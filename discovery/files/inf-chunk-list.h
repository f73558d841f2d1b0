#pragma once

#include "common/inf-object.h"

/* Large objects (files identified by their SHA-256 hash) are transferred in chunks of this size.
 *
 * A chunk list has 32 bytes per chunk: the intermediate SHA-256 state at the end of that chunk
 * or, for the last chunk, the object's hash. A chunk is verified by hashing it from the previous
 * state and comparing the result with its own entry. Once all chunks are verified, in any order,
 * the whole object is verified too, so no byte is hashed twice. */

#define INF_CHUNK_BYTES (1024 * 1024)
/* Files below this size are transferred whole instead of in chunks. */
#define INF_CHUNKED_MIN_BYTES (4 * INF_CHUNK_BYTES)
#define INF_CHUNKED_MAX_BYTES ((guint64)1 << 42)

gboolean inf_object_is_chunked (guint64 size_bytes);
guint inf_chunk_count (guint64 size_bytes);
gsize inf_chunk_get_size (guint64 size_bytes, guint index);

gboolean inf_chunk_list_is_for (GBytes *list, const InfObject *object);
gboolean inf_chunk_list_check (GBytes *list, guint index, const guint8 *data, gsize n_bytes);
gboolean inf_chunk_list_agree (GBytes *one, GBytes *other, guint index);
guint inf_chunk_list_find_dispute (GBytes *one, GBytes *other);
