#include "discovery/files/inf-chunk-list.h"

#include <string.h>

gboolean
inf_object_is_chunked (guint64 size_bytes)
{
  return size_bytes >= INF_CHUNKED_MIN_BYTES && size_bytes <= INF_CHUNKED_MAX_BYTES;
}

/* Returns: how many chunks an object of that length has */
guint
inf_chunk_count (guint64 size_bytes)
{
  return (guint)((size_bytes + INF_CHUNK_BYTES - 1) / INF_CHUNK_BYTES);
}

/* Returns: the length of one of them */
gsize
inf_chunk_get_size (guint64 size_bytes, guint index)
{
  return (gsize)MIN (size_bytes - (guint64)index * INF_CHUNK_BYTES, INF_CHUNK_BYTES);
}

static const guint8 *
get_state (GBytes *list, guint index)
{
  return (const guint8 *)g_bytes_get_data (list, NULL) + (gsize)index * INF_SHA256_SIZE_BYTES;
}

static gboolean
has_state (GBytes *list, guint index, const guint8 *state)
{
  return memcmp (get_state (list, index), state, INF_SHA256_SIZE_BYTES) == 0;
}

static guint
get_last_index (GBytes *list)
{
  return (guint)(g_bytes_get_size (list) / INF_SHA256_SIZE_BYTES) - 1;
}

/**
 * inf_chunk_list_is_for:
 * @list: from anyone
 * @object: a chunked object
 *
 * Returns: whether the list has the right length and ends in the name. The functions below take
 * only such lists. Whether it is true, the chunks tell.
 */
gboolean
inf_chunk_list_is_for (GBytes *list, const InfObject *object)
{
  guint n_chunks = inf_chunk_count (object->size_bytes);

  return g_bytes_get_size (list) == (gsize)n_chunks * INF_SHA256_SIZE_BYTES
         && has_state (list, n_chunks - 1, object->id.bytes);
}

/* Returns: whether @data, as long as inf_chunk_get_size() says, is chunk @index by this list */
gboolean
inf_chunk_list_check (GBytes *list, guint index, const guint8 *data, gsize n_bytes)
{
  guint64 offset = (guint64)index * INF_CHUNK_BYTES;
  g_autoptr (InfSha256) hash = index == 0
                                   ? inf_sha256_new ()
                                   : inf_sha256_new_resumed (get_state (list, index - 1), offset);
  guint8 state[INF_SHA256_SIZE_BYTES];

  inf_sha256_update (hash, data, n_bytes);
  if (index == get_last_index (list))
    inf_sha256_finish (hash, state);
  else
    inf_sha256_get_state (hash, state);
  return has_state (list, index, state);
}

/* Returns: whether what passes as chunk @index by one list of an object does so by the other */
gboolean
inf_chunk_list_agree (GBytes *one, GBytes *other, guint index)
{
  return has_state (one, index, get_state (other, index))
         && (index == 0 || has_state (one, index - 1, get_state (other, index - 1)));
}

/**
 * inf_chunk_list_find_dispute:
 * @one: a list
 * @other: a different one for the same object
 *
 * Returns: the last chunk that they disagree on. It leads from two states to one, so bytes for both
 *   lists would be a collision of SHA-256: whoever sends it has proved the other list false.
 */
guint
inf_chunk_list_find_dispute (GBytes *one, GBytes *other)
{
  guint index = get_last_index (one);

  while (index > 0 && inf_chunk_list_agree (one, other, index))
    index--;
  return index;
}
