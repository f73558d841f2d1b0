#pragma once

#include "discovery/files/inf-store.h"

/* An object's chunk list has 32 bytes for each chunk: the state of SHA-256 when it has read the
 * object up to that chunk's end, and for the last chunk the object's name. So a chunk can be
 * checked by itself, from the state before it to its own. And when every chunk has passed, in
 * whatever order, SHA-256 has been computed from the first byte to the name: nothing is hashed
 * twice. */

#define INF_CHUNK_BYTES (1024 * 1024)
/* Smaller objects have no list, and travel whole. */
#define INF_CHUNKED_MIN_BYTES (4 * INF_CHUNK_BYTES)
#define INF_CHUNKED_MAX_BYTES ((guint64)1 << 42)

gboolean inf_object_is_chunked (guint64 size_bytes);
guint inf_chunk_count (guint64 size_bytes);
gsize inf_chunk_get_size (guint64 size_bytes, guint index);

gboolean inf_chunk_list_is_for (GBytes *list, const InfObject *object);
gboolean inf_chunk_list_check (GBytes *list, guint index, const guint8 *data, gsize n_bytes);
gboolean inf_chunk_list_agree (GBytes *one, GBytes *other, guint index);
guint inf_chunk_list_find_dispute (GBytes *one, GBytes *other);
